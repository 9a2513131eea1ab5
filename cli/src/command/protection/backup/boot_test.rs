//! `backup test`: boots a backup, and waits for the result.

use std::time::{Duration, Instant};

use anyhow::{Result, anyhow};
use clap::Args;
use client::v1::{self, vm_backups_client::VmBackupsClient};
use indicatif::ProgressBar;

use super::{Source, describe, get, short_id};
use crate::{Session, change, exit::Exit, output::plain, when};

/// The options of `backup test`.
#[derive(Args, Clone, Debug)]
pub struct Test {
    #[command(flatten)]
    source: Source,
    /// The text on the serial console that proves a boot. Default: that of the VM's policy, or `login:`.
    #[arg(long, value_name = "TEXT")]
    console_text: Option<String>,
    /// The time from its start in which the guest must respond. Default: that of the VM's policy, or 10m.
    #[arg(long, value_name = "TIME", value_parser = when::seconds)]
    test_timeout: Option<u32>,
}

pub(super) async fn run(session: &Session, test: Test) -> Result<()> {
    let started = Instant::now();
    let backup = test.source.find(session).await?;
    let request = v1::TestBackupRequest {
        mutation: None,
        project: backup.project.clone(),
        backup: backup.id.clone(),
        store: test.source.from.unwrap_or_default(),
        console_text: test.console_text.unwrap_or_default(),
        timeout_seconds: test.test_timeout.unwrap_or_default(),
    };
    let outcome = change!(session, VmBackupsClient, test_backup, request).await?;
    if session.no_wait {
        return session.print_accepted(&outcome.operation, &outcome);
    }
    let restored = format!("backup {} restored", short_id(&backup.id));
    // If the restore fails, the test's result has the reason.
    if let Err(error) = session.watch_operation(&restored, &outcome.operation).await
        && !matches!(error.downcast_ref::<Exit>(), Some(Exit::Stuck(_)))
    {
        return Err(error);
    }
    let tested = wait_for_result(session, &backup, started).await?;
    let what = describe(&tested);
    ensure_passed(&what, &tested.test.clone().unwrap_or_default())?;
    session.report(&format!("{what} booted in {:.1} s", started.elapsed().as_secs_f64()), tested)
}

async fn wait_for_result(
    session: &Session,
    backup: &v1::Backup,
    started: Instant,
) -> Result<v1::Backup> {
    const POLL_INTERVAL: Duration = Duration::from_millis(500);
    let id = short_id(&backup.id);
    let continues = format!("The boot test continues: `novacron backup get {id}` shows its result");
    let bar = ProgressBar::new_spinner().with_finish(indicatif::ProgressFinish::AndClear);
    bar.enable_steady_tick(Duration::from_millis(100));
    session.pending.add(id, continues.clone());
    loop {
        let current = get(session, &backup.project, &backup.id).await?;
        let Some(test) = current.test.as_ref().filter(|test| test.result == "running") else {
            session.pending.remove(id);
            return Ok(current);
        };
        if started.elapsed() > session.timeout {
            return Err(
                Exit::Timeout(format!("backup {id} has not booted yet\n{continues}")).into()
            );
        }
        bar.set_message(format!("backup {id}: waiting for the guest of VM {}", plain(&test.vm)));
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

fn ensure_passed(what: &str, test: &v1::BootTest) -> Result<()> {
    let reason = plain(&test.message);
    match test.result.as_str() {
        "passed" => Ok(()),
        "failed" => Err(anyhow!("{what} failed its boot test: {reason}")),
        _ => Err(Exit::Stuck(format!("{what} could not be tested: {reason}")).into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_passed_test_succeeds() {
        for (result, expected) in
            [("passed", None), ("failed", Some(1)), ("inconclusive", Some(3)), ("", Some(3))]
        {
            let test = v1::BootTest { result: result.to_owned(), ..Default::default() };
            let code = ensure_passed("backup", &test).err().map(|error| crate::exit_code(&error));
            assert_eq!(code, expected, "{result}");
        }
    }
}
