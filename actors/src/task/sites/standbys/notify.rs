//! Calls the user's program after a failover or switchover, with the VMs' new addresses.

use std::time::Duration;

use domain::{
    State,
    envelope::Command,
    standby::{Run, RunVm, Standby, StandbyCommand, VmProgress},
};
use serde_json::{Value, json};

use crate::{context::NodeContext, jitter::with_jitter, program, remote};

const ATTEMPTS: u32 = 5;
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Runs the program and reports the result. A new leader may run it again.
pub(super) fn call(
    context: &NodeContext,
    state: &State,
    row: &Standby,
    run: &Run,
) -> impl Future<Output = ()> + use<> {
    let (store, configured) = (context.store.clone(), context.standby_program.clone());
    let (project, number, input) =
        (row.project.clone(), run.number, input(state, row, run).to_string());
    async move {
        let mut result = None;
        for (attempt, (call, timeout)) in (1..=ATTEMPTS).zip(configured.iter().cycle()) {
            let variable = ("NOVACRON_PROJECT", &project);
            let ran =
                program::run(&call.program, &call.arguments, variable, input.as_bytes(), *timeout)
                    .await;
            if result.insert(ran).is_ok() || attempt == ATTEMPTS {
                break;
            }
            tokio::time::sleep(with_jitter(RETRY_DELAY * attempt)).await;
        }
        if let Some(Err(why)) = &result {
            tracing::error!(%project, why, "the program of the section [standby] failed");
        }
        remote::propose(
            &store,
            Command::Standby(StandbyCommand::Notified(project, number, result)),
        )
        .await;
    }
}

fn input(state: &State, row: &Standby, run: &Run) -> Value {
    let describe = |entry: &RunVm| {
        let vm = state.vms.get(&entry.id).filter(|vm| vm.passive().is_none())?;
        Some(json!({
            "name": vm.name,
            "up": matches!(entry.progress, VmProgress::Up(..)),
            "labels": vm.spec.labels,
            "addresses": state.addresses_of(vm),
            "external_address": state.external_address_of(vm.id).map(|it| it.ip),
        }))
    };
    json!({
        "version": 1,
        "kind": run.kind.as_str(),
        "cluster": state.cluster.as_ref().map(|it| &it.name),
        "project": row.project,
        "vms": run.vms.iter().filter_map(describe).collect::<Vec<_>>(),
    })
}
