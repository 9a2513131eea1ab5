//! The disk agent's process. `script/start.sh` starts it in a running guest, or as the first process once the system has
//! shut down.

use std::{
    io::{Error, Result},
    path::Path,
    process::ExitCode,
};

use disk_agent::{Agent, Exit, PROGRAM};
use rustix::system::{RebootCommand, reboot};

/// The exit code at which the script shuts the guest down.
const SHUT_DOWN: u8 = 3;

#[allow(clippy::print_stderr, reason = "the log is the journal or the console")]
fn log(error: &Error) {
    eprintln!("{PROGRAM}: {error}");
}

fn main() -> ExitCode {
    let is_init = std::process::id() == 1;
    let exit = read_options(is_init).and_then(|agent| agent.run(log)).inspect_err(log);
    if is_init {
        // A source that has failed has sent nothing, so its guest may run again.
        let is_source = std::env::args().nth(1).is_some_and(|side| side == "source");
        let is_reboot = exit.as_ref().map_or(is_source, |exit| *exit == Exit::Run);
        let _ = reboot(if is_reboot { RebootCommand::Restart } else { RebootCommand::PowerOff });
    }
    match exit {
        Ok(Exit::ShutDown) => SHUT_DOWN.into(),
        Ok(Exit::Run | Exit::PowerOff) => ExitCode::SUCCESS,
        Err(_) => ExitCode::FAILURE,
    }
}

fn read_options(is_halted: bool) -> Result<Agent> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [side, disk, address, server_name] = &arguments[..] else {
        return Err(Error::other(
            "only a migration starts this program; see `novacron vm migrate --help`",
        ));
    };
    let mounts = std::fs::read_to_string("/proc/mounts")?;
    let is_written = |line: &&str| {
        line.starts_with("/dev/") && line.split(' ').nth(3).is_some_and(|it| it.starts_with("rw"))
    };
    if let Some(mount) = mounts.lines().find(is_written).filter(|_| is_halted) {
        return Err(Error::other(format!("a file system is still writable: {mount}")));
    }
    Ok(Agent {
        disk: disk.into(),
        is_target: side == "target",
        is_halted,
        is_uefi: Path::new("/sys/firmware/efi").exists(),
        has_both_loaders: std::fs::read_to_string("loaders").is_ok_and(|it| it.contains(" or ")),
        address: address.parse().map_err(Error::other)?,
        server_name: server_name.clone(),
        ca_pem: std::fs::read_to_string("ca.pem")?,
        key: std::fs::read_to_string("key")?.trim().to_owned(),
    })
}
