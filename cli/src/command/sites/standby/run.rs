//! Rehearsals, failovers and switchovers, and their reports.

use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use client::v1::{self, standbys_client::StandbysClient};
use serde_json::Value;

use super::{Asking, duration, get, seconds};
use crate::{
    Session, call,
    exit::Exit,
    output::{Column, at, column, count, plain, wide},
};

pub(super) const COLUMNS: &[Column] = &[
    column("RUN", |row| at(row, "number")),
    column("KIND", |row| at(row, "kind")),
    column("BEGUN", |row| at(row, "begunAt")),
    column("RESULT", |row| at(row, "result")),
    column("UP", |row| {
        let vms =
            || row["vms"].as_array().into_iter().flatten().filter(|vm| vm["state"] != "stopped");
        format!("{} of {}", vms().filter(|vm| vm["state"] == "up").count(), vms().count())
    }),
    column("TOOK", |row| milliseconds(row, "recoveryMs")),
    column("RTO", |row| seconds(row, "rtoSeconds")),
    wide("RPO", |row| seconds(row, "rpoSeconds")),
    wide("PROGRAM", |row| at(row, "program")),
];

const VM_COLUMNS: &[Column] = &[
    column("VM", |row| at(row, "vm")),
    column("STATE", |row| at(row, "state")),
    column("DATA AGE", |row| seconds(row, "ageSeconds")),
    column("STARTED", |row| milliseconds(row, "startedMs")),
    column("UP", |row| milliseconds(row, "upMs")),
    column("CHECK", |row| at(row, "check")),
];

fn milliseconds(row: &Value, field: &str) -> String {
    at(row, field).parse::<u32>().map_or_else(|_| "-".to_owned(), |ms| duration(ms.div_ceil(1_000)))
}

/// Polls until `result` has one.
async fn wait_for<T>(
    session: &Session,
    project: &str,
    result: impl Fn(v1::Standby) -> Option<T>,
) -> Result<T> {
    const POLL_INTERVAL: Duration = Duration::from_millis(250);
    let begun = Instant::now();
    loop {
        if let Some(result) = result(get(session, project).await?) {
            return Ok(result);
        }
        if begun.elapsed() > session.timeout {
            let text =
                format!("it has not ended yet; follow it with `novacron standby get {project}`");
            return Err(Exit::Timeout(text).into());
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

fn show(session: &Session, run: &v1::StandbyRun) -> Result<()> {
    session.output.row(run, COLUMNS)?;
    session.output.details(&run.vms, VM_COLUMNS)?;
    session.output.note(&run.findings.join("\n"));
    Ok(())
}

/// Waits for the newest run and prints its report. Fails if `is_success` returns false for it.
async fn finish(
    session: &Session,
    project: &str,
    outcome: v1::Outcome,
    is_success: fn(&v1::StandbyRun) -> bool,
) -> Result<()> {
    let begun = get(session, project).await?.runs.into_iter().next().unwrap_or_default();
    let what = format!("{} of project {project}", plain(&begun.kind));
    if session.no_wait {
        return session.report(&format!("{what} begun"), outcome);
    }
    session.hint(&format!("{what} begun: starting {}", count(begun.vms.len(), "VM")));
    let has_ended = |run: &v1::StandbyRun| {
        run.number == begun.number && run.result != "running" && run.program != "pending"
    };
    let run = wait_for(session, project, |it| it.runs.into_iter().find(has_ended)).await?;
    show(session, &run)?;
    if !is_success(&run) {
        bail!("the {what} has {}", count(run.findings.len(), "finding"));
    }
    Ok(())
}

pub(super) async fn report(session: &Session, project: &str, number: Option<u32>) -> Result<()> {
    let mut runs = get(session, project).await?.runs.into_iter();
    let missing = || {
        format!(
            "this cluster has no such report of project {project}; reports are at the standby site"
        )
    };
    show(
        session,
        &runs
            .find(|run| number.is_none_or(|it| it == run.number))
            .ok_or_else(|| Exit::NotFound(missing()))?,
    )
}

pub(super) async fn rehearse(session: &Session, project: String) -> Result<()> {
    let request = v1::RehearseStandbyRequest {
        mutation: session.mutation(false).await?,
        project: project.clone(),
    };
    let outcome = call!(session, StandbysClient, rehearse_standby, request).await?;
    finish(session, &project, outcome, |run| run.result == "passed").await
}

pub(super) async fn fail_over(
    session: &Session,
    Asking { project, confirm }: Asking,
    force: bool,
) -> Result<()> {
    let request = |mutation| v1::FailOverStandbyRequest {
        mutation,
        project: project.clone(),
        source_is_off: true,
        force,
    };
    let check = request(session.mutation(true).await?);
    session.warn_of(&call!(session, StandbysClient, fail_over_standby, check).await?);
    let inbound = get(session, &project).await?.inbound.unwrap_or_default();
    let oldest = inbound.copies.iter().filter_map(|copy| copy.age_seconds).max().unwrap_or(0);
    let (cluster, age) = (plain(&inbound.cluster), duration(oldest.try_into().unwrap_or(u32::MAX)));
    confirm
        .warn(&format!(
            "all hosts of cluster {cluster} must be off; the VMs lose up to {age} of writes"
        ))
        .await?;
    let request = request(session.mutation(false).await?);
    let outcome = call!(session, StandbysClient, fail_over_standby, request).await?;
    // Old data and a long time are no reason to fail here: the project runs.
    finish(session, &project, outcome, |run| {
        run.program != "failed" && run.vms.iter().all(|vm| vm.state != "failed")
    })
    .await
}

pub(super) async fn switch_over(
    session: &Session,
    Asking { project, confirm }: Asking,
) -> Result<()> {
    let request = |mutation| v1::SwitchOverStandbyRequest { mutation, project: project.clone() };
    let check = request(session.mutation(true).await?);
    session.warn_of(&call!(session, StandbysClient, switch_over_standby, check).await?);
    let outbound = get(session, &project).await?.outbound.unwrap_or_default();
    let (cluster, vms) = (plain(&outbound.cluster), count(outbound.copies.len(), "VM"));
    confirm
        .ask(&format!("Shut down {vms} of project {project}, and start them in cluster {cluster}?"))
        .await?;
    let request = request(session.mutation(false).await?);
    let outcome = call!(session, StandbysClient, switch_over_standby, request).await?;
    if session.no_wait {
        return session.report(&format!("switchover of project {project} begun"), outcome);
    }
    let ended =
        wait_for(session, &project, |it| it.outbound.filter(|_| it.state != "switchover")).await?;
    if !ended.rolled_back.is_empty() {
        bail!("the switchover was rolled back: {}", plain(&ended.rolled_back));
    }
    session.report(&format!("project {project} handed over to cluster {cluster}"), outcome)?;
    session.hint(&format!(
        "the guests start there; see `novacron standby report {project}` in that cluster"
    ));
    Ok(())
}
