//! `host sleep` and `host wake`.

use std::time::{Duration, Instant};

use anyhow::Result;
use client::v1::{self, hosts_client::HostsClient};
use indicatif::ProgressBar;

use crate::{Session, call, change, exit::Exit, output::plain};

/// The default of `--timeout`. Servers boot slowly, and the cluster has its own deadlines.
const TIMEOUT: Duration = Duration::from_secs(3_600);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// A change of a host's power, with the values of `Host.power` during and after it.
struct Change {
    during: &'static str,
    after: &'static str,
    success: &'static str,
    failure: &'static str,
}

const SLEEP: Change =
    Change { during: "emptying", after: "asleep", success: "is asleep", failure: "does not sleep" };
const WAKE: Change =
    Change { during: "waking", after: "awake", success: "is awake", failure: "did not wake" };
const TEST: Change = Change {
    during: "testing",
    after: "awake",
    success: "passed the test of its wake program",
    failure: "failed the test",
};

pub(super) async fn sleep(session: &Session, name: &str) -> Result<()> {
    let request = v1::SleepHostRequest { mutation: None, host: name.to_owned() };
    let outcome = change!(session, HostsClient, sleep_host, request).await?;
    follow(session, name, &outcome, &SLEEP).await
}

pub(super) async fn wake(session: &Session, name: &str, test: bool) -> Result<()> {
    let request = v1::WakeHostRequest { mutation: None, host: name.to_owned(), test };
    let outcome = change!(session, HostsClient, wake_host, request).await?;
    follow(session, name, &outcome, if test { &TEST } else { &WAKE }).await
}

/// Waits for the end of a change, and prints its result.
async fn follow(
    session: &Session,
    name: &str,
    outcome: &v1::Outcome,
    change: &Change,
) -> Result<()> {
    session.client.record_revision(outcome.revision);
    let pending =
        format!("host {name} is {}; `novacron host get {name}` shows the result", change.during);
    if session.no_wait {
        return session.report(&pending, outcome);
    }
    session.pending.add(name, pending.clone());
    let timeout = if session.has_timeout { session.timeout } else { TIMEOUT };
    let (started, bar) = (Instant::now(), ProgressBar::new_spinner());
    bar.enable_steady_tick(Duration::from_millis(100));
    let host = loop {
        let request = v1::GetHostRequest { host: name.to_owned(), freshness: None };
        let host = call!(session, HostsClient, get_host, request).await?;
        if host.power != change.during || started.elapsed() > timeout {
            break host;
        }
        bar.set_message(match host.vms {
            vms @ 1.. if host.power == SLEEP.during => {
                format!("host {name}: VMs left on it: {vms}")
            }
            _ => format!("host {name}: {}", host.power),
        });
        tokio::time::sleep(POLL_INTERVAL).await;
    };
    bar.finish_and_clear();
    session.pending.remove(name);
    if host.power == change.during {
        return Err(Exit::Timeout(pending).into());
    }
    let is_done = match change.during == WAKE.during {
        // A host that was on already may have an earlier failure.
        true => host.status != "asleep" && host.status != "lost",
        false => host.power == change.after && host.power_failure.is_empty(),
    };
    if !is_done {
        let reasons = [&host.power_failure, &host.power_reason];
        let reason = reasons.into_iter().find(|it| !it.is_empty()).unwrap_or(&host.power);
        return Err(
            Exit::Stuck(format!("host {name} {}: {}", change.failure, plain(reason))).into()
        );
    }
    let mut result = serde_json::to_value(outcome)?;
    result["status"] = "done".into();
    session.report(&format!("host {name} {}", change.success), result)
}
