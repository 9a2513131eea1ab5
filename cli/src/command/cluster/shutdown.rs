//! `cluster shutdown` and `cluster start`.

use std::time::Duration;

use anyhow::{Result, anyhow, ensure};
use client::v1::{
    self, clusters_client::ClustersClient, operations_client::OperationsClient,
    upkeep_client::UpkeepClient,
};
use tokio::time::{Instant, sleep, timeout};
use tonic::Code;

use super::Verb;
use crate::{
    Command, Exit, GlobalOptions, Session, call, change, confirm::Confirm, output::plain,
    progress::still_running_text,
};

/// How long the cluster may lack a quorum before the shutdown counts as failed. A battery runs down meanwhile.
const QUORUM_TIMEOUT: Duration = Duration::from_secs(15);
/// The longest wait for one response about the progress.
const POLL_TIMEOUT: Duration = Duration::from_secs(3);
/// The time that the cluster may need beyond `--within`.
const EXTRA_TIME: Duration = Duration::from_secs(60);

/// An end of `cluster shutdown` after which the machines should go down.
#[derive(Clone, Copy, Debug)]
pub enum ShutdownEnd {
    /// The cluster has stopped the guests that it can reach, and its nodes power their machines off.
    GuestsStopped,
    /// The cluster cannot be asked, or cannot finish.
    Failed,
}

/// The result of the command, and its meaning for the machine on which it runs.
pub(super) struct Attempt {
    pub(super) result: Result<()>,
    /// `None`: the machine is left alone.
    end: Option<ShutdownEnd>,
}

impl Attempt {
    fn failed(error: anyhow::Error) -> Attempt {
        let code = error.downcast_ref::<client::Error>().and_then(client::Error::code);
        let end = (code != Some(Code::PermissionDenied)).then_some(ShutdownEnd::Failed);
        Attempt { result: Err(error), end }
    }

    fn abandoned(exit: Exit) -> Attempt {
        Attempt { result: Err(exit.into()), end: None }
    }
}

/// Runs `cluster shutdown`, and then `bring_down`, unless the user has declined or the cluster was started again.
///
/// # Errors
/// As [`crate::run`].
pub async fn shut_down(
    within_seconds: u32,
    common: GlobalOptions,
    bring_down: impl AsyncFnOnce(ShutdownEnd) -> Result<()>,
) -> Result<()> {
    if common.everywhere.0 {
        // This refuses the option, as for every change.
        let command = Command::Cluster(Verb::Shutdown { within: within_seconds });
        return Box::pin(crate::run(command, common)).await;
    }

    let is_structured = common.output.is_structured();
    let work = async {
        let attempt = confirm_and_stop(within_seconds, common).await?;
        if let Some(end) = attempt.end {
            bring_down(end).await?;
        }
        attempt.result
    };
    let result = tokio::select! {
        result = work => result,
        Ok(()) = tokio::signal::ctrl_c() => {
            let text = "a shutdown that has begun continues; `novacron cluster start` ends it";
            Err(Exit::Interrupted(text.to_owned()).into())
        }
    };
    result.or_else(|error| crate::report_failure(error, is_structured, false, None))
}

async fn confirm_and_stop(within_seconds: u32, common: GlobalOptions) -> Result<Attempt> {
    ensure!(within_seconds > 0, Exit::Usage("--within must be at least 1s".to_owned()));
    common.access.ensure_unambiguous()?;

    // Ask before the first call, since its failure powers this machine off.
    if (Confirm { yes: common.yes }).is_interactive() {
        let question = "Stop all guests on the cluster's machines, and power the machines off?";
        ensure!(crate::confirm::prompt(question).await?, "nothing was changed");
    }

    let limit = Duration::from_secs(within_seconds.into()) + EXTRA_TIME;
    let limit = common.timeout.unwrap_or(limit);
    let session = match Session::connect(GlobalOptions { yes: true, ..common }, limit).await {
        Ok(session) => session,
        Err(error) => return Ok(Attempt::failed(error)),
    };

    let mut attempt = stop_guests(&session, within_seconds).await;
    attempt.result = attempt.result.and_then(|()| session.print_results(false));
    Ok(attempt)
}

fn no_quorum() -> anyhow::Error {
    anyhow!(
        "the cluster has no quorum, so it cannot stop its guests; run this command as root on each of its machines"
    )
}

pub(super) async fn stop_guests(session: &Session, within_seconds: u32) -> Attempt {
    let request = v1::ShutDownClusterRequest { mutation: None, within_seconds };
    let begin = change!(session, UpkeepClient, shut_down_cluster, request);
    let outcome = match timeout(QUORUM_TIMEOUT, begin).await {
        Ok(Ok(outcome)) => outcome,
        Ok(Err(error)) if !matches!(error.downcast_ref(), Some(client::Error::Unreachable(_))) => {
            return Attempt::failed(error);
        }
        Ok(Err(_)) | Err(_) => return Attempt::failed(no_quorum()),
    };
    if session.no_wait {
        return Attempt { result: session.finish("", Some(outcome)).await, end: None };
    }

    let started = Instant::now();
    let mut last_quorum = started;
    loop {
        let mut progress = poll(session, &outcome, None).await;
        if progress.is_some() {
            last_quorum = Instant::now();
        } else {
            // The quorum goes soon after the guests, so one node's view must do.
            let local = v1::Freshness { min_revision: outcome.revision, ..Default::default() };
            progress = poll(session, &outcome, Some(local)).await;
        }
        if let Some(attempt) = progress.and_then(|progress| progress.conclude(session)) {
            return attempt;
        }

        if last_quorum.elapsed() >= QUORUM_TIMEOUT {
            return Attempt::failed(no_quorum());
        }
        if started.elapsed() >= session.timeout {
            let text = still_running_text("the cluster stopped", "running", &outcome.operation);
            return match session.has_timeout {
                true => Attempt::abandoned(Exit::Timeout(text)),
                false => Attempt::failed(Exit::Timeout(text).into()),
            };
        }
        sleep(Duration::from_millis(500)).await;
    }
}

/// The responses of one poll.
struct Progress {
    operation: v1::Operation,
    cluster: v1::Cluster,
}

async fn poll(
    session: &Session,
    outcome: &v1::Outcome,
    freshness: Option<v1::Freshness>,
) -> Option<Progress> {
    let calls = async {
        let request = v1::GetOperationRequest { operation: outcome.operation.clone(), freshness };
        let operation = call!(session, OperationsClient, get_operation, request).await.ok()?;

        let request = v1::GetClusterRequest { freshness };
        let cluster = call!(session, ClustersClient, get_cluster, request).await.ok()?;
        Some(Progress { operation, cluster })
    };
    timeout(POLL_TIMEOUT, calls).await.ok().flatten()
}

impl Progress {
    /// Returns the command's result, or `None` while the guests end.
    fn conclude(self, session: &Session) -> Option<Attempt> {
        let Progress { operation, cluster } = self;
        if operation.status != "running" || operation.step == "start" {
            return Some(Attempt::abandoned(Exit::Stuck(
                "the cluster was started again".to_owned(),
            )));
        }

        // The two responses may come from different nodes.
        let activity = cluster.activities.iter().find(|activity| activity.kind == "shutdown")?;
        if operation.step != "wait" || activity.step != "wait" {
            return None;
        }

        let problems = activity.problems.join("; ");
        let has_far_nodes = cluster.nodes.iter().any(|node| node.far.is_some());
        let place = if has_far_nodes { " at the site" } else { "" };
        let text = format!(
            "all guests{place} have ended; they start again when the machines have rebooted, or after `novacron cluster start`"
        );
        let result = match problems.is_empty() {
            true => session.report(&text, operation),
            false => {
                Err(Exit::Stuck(format!("the cluster is shut down, but {}", plain(&problems)))
                    .into())
            }
        };
        Some(Attempt { result, end: Some(ShutdownEnd::GuestsStopped) })
    }
}

pub(super) async fn start(session: &Session) -> Result<()> {
    let request = v1::StartClusterRequest { mutation: None };
    let outcome = change!(session, UpkeepClient, start_cluster, request).await?;
    session.finish("the cluster started", Some(outcome)).await
}
