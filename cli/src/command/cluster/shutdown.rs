//! `cluster shutdown` and `cluster start`.

use anyhow::{Result, ensure};
use client::v1::{self, operations_client::OperationsClient, upkeep_client::UpkeepClient};

use crate::{Exit, Session, call, change, confirm::Question, protocol};

pub(super) async fn shut_down(session: &Session, within_seconds: u32) -> Result<()> {
    ensure!(within_seconds > 0, Exit::Usage("--within must be at least 1s".to_owned()));
    session.ensure_protocol("cluster shutdown", protocol::UPKEEP).await?;
    let question =
        Question::Ask("Stop all guests on the cluster's machines, and power the machines off?");
    let request = v1::ShutDownClusterRequest { mutation: None, within_seconds };
    let outcome = change!(session, UpkeepClient, shut_down_cluster, request, question).await?;
    if session.no_wait {
        return session.finish("", Some(outcome)).await;
    }
    // The quorum goes soon after the guests, so one node's view must do.
    let freshness = Some(v1::Freshness { min_revision: outcome.revision, ..Default::default() });
    let request = v1::GetOperationRequest { operation: outcome.operation.clone(), freshness };
    let ended = session.follow("the cluster stopped", &outcome.operation, async || {
        let operation = call!(session, OperationsClient, get_operation, request.clone()).await?;
        Ok((operation.step != "shut_down" || operation.status != "running").then_some(operation))
    });
    let operation = ended.await?;
    ensure!(operation.step == "wait", Exit::Stuck("the cluster was started again".to_owned()));
    let text = "all guests have ended; they start again when the machines have rebooted, or after `novacron cluster start`";
    session.report(text, operation)
}

pub(super) async fn start(session: &Session) -> Result<()> {
    session.ensure_protocol("cluster start", protocol::UPKEEP).await?;
    let request = v1::StartClusterRequest { mutation: None };
    let outcome = change!(session, UpkeepClient, start_cluster, request).await?;
    session.finish("the cluster started", Some(outcome)).await
}
