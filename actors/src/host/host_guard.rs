//! Passes lease renewals to a host's guard, the process that kills its guests when the lease expires. Reports to the
//! cluster whether the host has a working guard.

use std::{sync::Arc, time::Duration};

use domain::{
    Fence, State,
    envelope::Command,
    host::{Fencing, Host, HostCommand},
    id::{HostId, VmId},
    rejected::Reason,
};
use drivers::{DriverError, ErrorKind};
use guard::{FencingLevel, Renewal};
use raft_store::{ProposeError, Store};

use crate::context::LocalHost;

/// Returns the host's row if this node holds its lease.
pub(crate) fn host_if_leased<'a>(
    store: &Store,
    state: &'a State,
    local: &LocalHost,
) -> Option<&'a Host> {
    let host = state.hosts.get(&local.id)?;
    // Use the lease's boot id. A machine's row has it too, but a zone's row does not, since any node may drive it.
    let boot = state.leases.get(&local.id)?.boot;
    let ours = host.node == store.node() && boot == local.boot;
    (ours && host.is_reachable()).then_some(host)
}

/// Returns the hosts whose leases this node holds in its current view and should renew.
pub(crate) fn renewable_leases(
    store: &Store,
    hosts: &[Arc<LocalHost>],
) -> Vec<(Arc<LocalHost>, (HostId, Fence))> {
    /// Another node takes over a zone whose provider this node cannot reach for this long.
    const HANDOVER_AFTER: Duration = Duration::from_secs(120);
    let view = store.view();
    let leases = hosts.iter().filter(|local| !local.is_suspended()).filter_map(|local| {
        let row = host_if_leased(store, &view.state, local)?;
        if row.zone().is_some() && local.lasting_drive_failure(HANDOVER_AFTER).is_some() {
            return None;
        }
        Some((local.clone(), (row.id, row.fence)))
    });
    leases.collect()
}

/// Passes a grant or renewal of `lease` to the guard. `requested_at` is the boot time at which it was requested, and
/// `state` must include the grant. A guard is reported to the cluster only after it has accepted its deadline; its
/// failure is reported at once.
pub(crate) async fn forward_renewal(
    store: &Store,
    state: &State,
    local: &LocalHost,
    lease: Fence,
    requested_at: Duration,
) {
    // Without the lease, this node must not extend the guard's deadline.
    let current = host_if_leased(store, state, local).filter(|host| host.fence == lease);
    let (Some(host), Some(row)) = (current, state.leases.get(&local.id)) else { return };
    let mut ttl = Duration::from_millis(row.ttl_ms);
    local.set_lease_deadline(guard::deadline(requested_at, ttl));
    if guard::InjectedBug::TargetBeforeSource.is_active() {
        ttl *= 4;
    }
    if host.zone().is_some() {
        // A zone has no guard. After the deadline its guests keep running, but this node may make no changes there.
        return local.set_guard_deadline(Some(guard::deadline(requested_at, ttl)));
    }
    let renewal = Renewal { lease: lease.as_u64(), requested_at, ttl };
    let is_far = state.is_far(host.node);
    let sent = match is_far {
        true => lift_deadline(local, renewal).await.map(|()| None),
        false => send_renewal(local, renewal, host.fencing()).await.map(Some),
    };
    let fencing = match sent {
        Ok(None) => Fencing::None,
        Ok(Some(FencingLevel::Guard)) => Fencing::Guard,
        Ok(Some(FencingLevel::Watchdog)) => Fencing::Watchdog,
        Err(error) => {
            // Log only once; every renewal retries.
            if host.fencing() != Fencing::None {
                tracing::warn!(host = %local.name, %error, "the host has no working guard; if it is lost, its VMs start elsewhere only once it is confirmed to be off");
            }
            Fencing::None
        }
    };
    local
        .set_guard_deadline((fencing != Fencing::None).then(|| guard::deadline(requested_at, ttl)));
    // An absence is a lease extension for a node's planned stop. Reporting the fencing level ends it. With a guard, it
    // must not end before the guard has confirmed the shorter deadline.
    let ends_absence = (local.guard.is_none() || is_far) && state.has_inherited_absence(host);
    if fencing != host.fencing() || ends_absence {
        let command = HostCommand::Fencing { host: host.id, fence: lease, fencing };
        if let Err(error) = store.propose_as_node(Command::Host(command)).await {
            tracing::warn!(host = %local.name, %error, "cannot report the state of the host's guard to the cluster; retrying");
        }
    } else if let Some(former) = &local.former_guard {
        // The recorded fencing level no longer depends on the former guard, so it can be dismissed.
        former.dismiss(lease).await;
    }
}

/// Sends the deadline to the guard. Before the cluster first relies on the guard, checks that the driver uses it too: a
/// driver started before the guard was configured does not.
async fn send_renewal(
    local: &LocalHost,
    renewal: Renewal,
    reported_fencing: Fencing,
) -> Result<FencingLevel, String> {
    let guard = local.guard.as_ref().ok_or("no guard is configured")?;
    let level = guard.renew(renewal).await.map_err(|error| error.to_string())?;
    if reported_fencing == Fencing::None {
        let inventory = with_short_timeout(local.driver.inventory()).await?;
        if inventory.guard_socket != local.guard_socket {
            return Err(
                "the driver was started without this guard; stop the driver, and the node restarts it"
                    .to_owned(),
            );
        }
    }
    Ok(level)
}

/// Gives a far host's guard a deadline that never comes. The guard still refuses older leases, and still ends the
/// guests of a host that was confirmed dead.
async fn lift_deadline(local: &LocalHost, renewal: Renewal) -> Result<(), String> {
    const FOR_EVER: Duration = Duration::from_hours(20 * 365 * 24);

    let Some(guard) = &local.guard else { return Ok(()) };
    let renewed = guard.renew(Renewal { ttl: FOR_EVER, ..renewal }).await;
    renewed.map(drop).map_err(|error| error.to_string())
}

/// Limits a driver call to 2 s, because the next lease renewal for all of this node's hosts waits for it.
async fn with_short_timeout<T>(
    result: impl Future<Output = Result<T, DriverError>>,
) -> Result<T, String> {
    const TIMEOUT: Duration = Duration::from_secs(2);
    match tokio::time::timeout(TIMEOUT, result).await {
        Ok(result) => result.map_err(|error| error.to_string()),
        Err(_) => Err(format!("the driver did not respond within {TIMEOUT:?}")),
    }
}

/// Fails unless the guard has, or soon gets, a deadline for the VM that has not passed.
pub(super) async fn await_vm_deadline(local: &LocalHost, vm: VmId) -> Result<(), DriverError> {
    const TIMEOUT: Duration = Duration::from_secs(1);
    let mut deadlines = local.vm_deadlines.subscribe();
    let valid =
        deadlines.wait_for(|all| all.get(&vm).is_some_and(|until| guard::since_boot() < *until));
    if matches!(tokio::time::timeout(TIMEOUT, valid).await, Ok(Ok(_))) {
        return Ok(());
    }
    Err(DriverError::new(ErrorKind::Locked, domain::wait::NO_SITE_LEASE))
}

/// Whether a claim was refused because the host was confirmed to be off. Its guests may be running elsewhere by now.
pub(super) fn is_confirmed_dead(error: &ProposeError) -> bool {
    matches!(error, ProposeError::Rejected(rejected) if rejected.reason == Reason::HostSaidDead)
}

/// Ends all guests of a host through its guard. Returns whether that succeeded.
pub(super) async fn kill_all_guests(local: &LocalHost) -> bool {
    let ended = match &local.guard {
        Some(guard) => guard.kill_all().await.map_err(|error| error.to_string()),
        None => Err("it has no guard".to_owned()),
    };
    if let Err(error) = ended {
        tracing::error!(host = %local.name, error, "cannot end the host's guests, which may also be running elsewhere; reboot the host");
        return false;
    }
    true
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn hanging_driver_delays_a_renewal_only_briefly() {
        let begun = tokio::time::Instant::now();
        let hangs = with_short_timeout(pending::<Result<(), DriverError>>()).await;
        assert_eq!(hangs.unwrap_err(), "the driver did not respond within 2s");
        assert!(begun.elapsed() < Duration::from_secs(3));
        assert_eq!(with_short_timeout(ready(Ok(7))).await, Ok(7));
    }
}
