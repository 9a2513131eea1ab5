//! Orphaned disks: disks on a host that belong to no VM there. They are kept until an admin deletes them.

use actors::LocalHost;
use domain::{State, id::VmId};
use drivers::Orphan;
use proto::{convert, v1};
use tonic::{Code, Status};

use crate::api::{change::not_found, errors, relay::call_driver};

pub(super) async fn list(
    state: &State,
    host: &LocalHost,
) -> Result<v1::ListOrphansResponse, Status> {
    let orphans =
        call_driver(host.driver.orphans(&state.vms_in_region(host.id))).await?.into_iter();
    let orphans = orphans.map(|orphan| v1::Orphan {
        orphan: orphan.id,
        vm: orphan.vm,
        project: orphan.project,
        name: orphan.name,
        size_bytes: orphan.size_bytes,
        since: match orphan.since_wall_ms {
            0 => String::new(),
            since => convert::format_time(since),
        },
        reason: orphan.reason,
        running: orphan.running,
    });
    Ok(v1::ListOrphansResponse { orphans: orphans.collect() })
}

pub(super) async fn delete(
    state: &State,
    host: &LocalHost,
    request: &v1::DeleteOrphanRequest,
) -> Result<v1::DeleteOrphanResponse, Status> {
    let all = call_driver(host.driver.orphans(&state.vms_in_region(host.id))).await?;
    let found = all.into_iter().find(|orphan| orphan.id == request.orphan);
    let Orphan { id, vm, running, .. } =
        found.ok_or_else(|| errors::rejected(not_found("orphan", &request.orphan)))?;
    if running && !request.end_guest {
        let message =
            format!("the guest of orphan {id} is running; stop it first, or set end_guest");
        return Err(errors::status(Code::FailedPrecondition, &message, "ORPHAN_RUNS"));
    }
    match vm.parse::<VmId>() {
        // An orphan whose id is its VM's id is still a regular instance for the driver, so release it like one.
        Ok(vm) if id == vm.to_string() => {
            let fence = call_driver(host.driver.observe(vm)).await?.fence;
            call_driver(host.driver.release(vm, fence)).await?;
        }
        Ok(_) | Err(_) => call_driver(host.driver.delete_orphan(&id)).await?,
    }
    tracing::info!(host = %host.name, orphan = id, "an orphaned disk was deleted");
    Ok(v1::DeleteOrphanResponse {})
}
