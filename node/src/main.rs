//! `novacron`: the node and the operator commands in one binary.
#![allow(clippy::print_stdout, clippy::print_stderr, reason = "it prints the CLI's output")]

mod allocator;
mod command;

use std::{
    any::Any,
    io::{IsTerminal as _, Write as _},
    panic::{self, AssertUnwindSafe},
    process::ExitCode,
};

use command::Cli;

fn main() -> ExitCode {
    let cli: Cli = cli::parse();
    let mut runtime = tokio::runtime::Builder::new_multi_thread();
    // Without tokio's LIFO slot, woken tasks queue behind waiting ones and so find larger batches; see docs/adr/0016.
    // `cargo install` ignores this repository's `tokio_unstable` flag, so such builds keep the slot.
    #[cfg(tokio_unstable)]
    runtime.disable_lifo_slot();
    runtime.on_thread_park(allocator::release_free_memory);
    let runtime = match runtime.enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => {
            eprintln!("error: cannot start: {error}");
            return ExitCode::FAILURE;
        }
    };
    let default_hook = panic::take_hook();
    panic::set_hook(Box::new(move |panic| {
        if !is_broken_pipe(panic.payload()) && !is_late_timer(panic.payload()) {
            default_hook(panic);
        }
    }));
    let done = panic::catch_unwind(AssertUnwindSafe(|| runtime.block_on(command::dispatch(cli))));
    novacron::logs::flush();
    let result = done.unwrap_or_else(|panic| {
        if is_broken_pipe(&*panic) { Ok(()) } else { panic::resume_unwind(panic) }
    });
    // A store that hangs on a broken disk must not prevent the exit.
    runtime.shutdown_timeout(std::time::Duration::from_secs(2));
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) if cli::is_reported(&error) => ExitCode::from(exit_code(&error)),
        Err(error) => {
            // Standard error may be a closed pipe.
            let link = std::io::stderr().is_terminal().then(|| manual_hint(&error)).flatten();
            let text = message(&error) + &link.unwrap_or_default();
            let _ = std::io::stderr().write_all(text.as_bytes());
            ExitCode::from(exit_code(&error))
        }
    }
}

/// Formats an error for the user: its causes, each invalid field, and a hint.
fn message(error: &anyhow::Error) -> String {
    let mut text = format!("error: {}{}\n", with_causes(error), cli::reason_in_brackets(error));
    let Some(client_error) = error.downcast_ref::<client::Error>() else { return text };
    for (field, problem) in client_error.violations().iter().skip(1) {
        text.push_str(&format!("       {field}: {problem}\n"));
    }
    if client_error.reason() == "NOT_FRESH" {
        text.push_str(NO_QUORUM_HINT);
    } else if let Some(remedy) = client_error.certificate_remedy() {
        text.push_str(&format!("       {remedy}\n"));
    } else if matches!(client_error, client::Error::Unreachable(_)) {
        text.push_str(UNREACHABLE_HINT);
    }
    text
}

/// Returns the command that shows the page that an error names, or else its reason. A wrong name or value needs neither.
fn manual_hint(error: &anyhow::Error) -> Option<String> {
    let text = with_causes(error);
    let words =
        text.split_whitespace().map(|word| word.trim_end_matches(['.', ',', ';', ':', ')']));
    let page = words.map(str::to_owned).find(|word| word.starts_with("docs/"));

    let reason = error.downcast_ref::<client::Error>().map(client::Error::reason);
    let reason = reason.filter(|it| !it.is_empty() && exit_code(error) == 1);
    Some(format!("       `novacron manual {}` has more.\n", page.or(reason)?))
}

const NO_QUORUM_HINT: &str = "       \
       The cluster has no quorum. `novacron cluster status` shows which nodes are missing;
       with --stale, lists show what one node knows.
";
const UNREACHABLE_HINT: &str = "       \
       Check that the nodes in your access file are running. It is the file of --access or
       NOVACRON_ACCESS, else that of the current context: `novacron context list`.
";

/// Formats an error with its causes, skipping a cause that the previous message already ends with.
fn with_causes(error: &anyhow::Error) -> String {
    let mut text = String::new();
    for cause in error.chain().map(ToString::to_string) {
        if text.is_empty() {
            text = cause;
        } else if !text.ends_with(&cause) {
            text = format!("{text}: {cause}");
        }
    }
    text
}

/// Whether a panic is `println!` failing on a closed pipe, as with `| head`. Only its message identifies it.
fn is_broken_pipe(panic: &(dyn Any + Send)) -> bool {
    let message = panic.downcast_ref::<String>();
    message.is_some_and(|message| message.starts_with("failed printing to stdout: Broken pipe"))
}

/// Whether a panic is that of a task which waits for a timer while the program exits. It would bury the program's error.
fn is_late_timer(panic: &(dyn Any + Send)) -> bool {
    let message = panic.downcast_ref::<String>();
    message.is_some_and(|message| message.ends_with("but it is being shutdown."))
}

/// Returns the exit code: 3 if the data directory is damaged, else the CLI's code.
fn exit_code(error: &anyhow::Error) -> u8 {
    use raft_store::{DataDirError, StoreError};
    let is_damage = |cause: &(dyn std::error::Error + 'static)| {
        let Some(StoreError::Damage(damage)) = cause.downcast_ref() else { return false };
        match damage {
            DataDirError::Damaged { .. }
            | DataDirError::NewerFormat { .. }
            | DataDirError::Inconsistent { .. } => true,
            // A full disk, or another process: starting again may help.
            DataDirError::InUse { .. } | DataDirError::Io { .. } => false,
        }
    };
    if error.chain().any(is_damage) { 3 } else { cli::exit_code(error) }
}

#[cfg(test)]
mod tests {
    use anyhow::{Context, anyhow};

    use super::*;

    #[test]
    fn no_cause_is_printed_twice() {
        let listen = raft_store::StoreError::Listen {
            address: ([127, 0, 0, 1], 7401).into(),
            source: std::io::Error::other("no such address"),
        };
        let expected = "cannot listen for peers on 127.0.0.1:7401: no such address";
        assert_eq!(with_causes(&listen.into()), expected);
        let causes = Err::<(), _>(anyhow!("c")).context("b").context("a").unwrap_err();
        assert_eq!(with_causes(&causes), "a: b: c");
    }

    #[test]
    fn timer_after_the_shutdown_is_recognized() {
        use futures_util::FutureExt as _;

        let runtime = tokio::runtime::Runtime::new().unwrap();
        let handle = runtime.handle().clone();
        drop(runtime);

        let _context = handle.enter();
        let wait = || tokio::time::sleep(std::time::Duration::from_secs(1)).now_or_never();
        assert!(is_late_timer(&*panic::catch_unwind(wait).unwrap_err()));
    }

    /// systemd does not restart the service after exit code 3.
    #[test]
    fn full_disk_does_not_exit_as_damage() {
        use raft_store::{DataDirError, StoreError};
        let (file, what) = (std::path::PathBuf::from("log"), "torn".to_owned());
        let full = std::io::Error::from(std::io::ErrorKind::StorageFull);
        for (damage, expected) in [
            (DataDirError::Io { path: file.clone(), source: full }, 1),
            (DataDirError::InUse { directory: file.clone() }, 1),
            (DataDirError::Damaged { file, offset: 7, what }, 3),
        ] {
            let error = anyhow::Error::from(StoreError::Damage(damage)).context("cannot start");
            assert_eq!(exit_code(&error), expected, "{error:#}");
        }
    }
}
