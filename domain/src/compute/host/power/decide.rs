//! Handlers of the power commands, and their timeouts.

use super::{Power, PowerCommand, PowerPhase, Wakeability, refusal::NO_WAKE_PROGRAM};
use crate::{
    Draft,
    host::{Host, Schedule, Status, host_of_caller, schedule},
    id::{HostId, OperationId},
    limit,
    reconcile::Effect,
    rejected::{Reason, Rejected},
    setting::Key,
    table::Resource,
};

/// How long an empty host may take to hand over its last files and give up its lease, ms.
const HANDOVER_TIMEOUT_MS: u64 = 300_000;

pub(crate) fn decide(draft: &mut Draft, id: HostId, command: PowerCommand) -> Result<(), Rejected> {
    let host = find(draft, id)?;
    let power = host.power();
    match command {
        PowerCommand::Sleep { operation } => begin_sleep(draft, id, operation)?,
        PowerCommand::Wake => wake(draft, id, "an admin woke it")?,
        PowerCommand::Test => request_test(draft, &host)?,
        PowerCommand::WakeFor(reason) => {
            ensure_current(host.is_on_standby())?;
            wake(draft, id, &reason)?;
        }
        PowerCommand::OffProgram(exists) => {
            host_of_caller(draft, id, host.fence)?;
            update(draft, &host, |power| power.has_off_program = exists);
        }
        PowerCommand::Wakeability(wakeability) => update(draft, &host, |power| {
            power.wakeability = wakeability;
            // Without a program no test could clear the failure.
            if wakeability == Wakeability::NoProgram && !host.is_asleep() {
                power.failure = None;
            }
        }),
        PowerCommand::Tested { requested_ms, failure } => {
            ensure_current(power.test_ms == Some(requested_ms))?;
            match failure {
                Some(failure) => fail(draft, &host, &failure),
                None => update(draft, &host, |power| (power.test_ms, power.failure) = (None, None)),
            }
        }
        PowerCommand::WakeFailed { requested_ms, failure } => {
            ensure_current(host.is_waking() && power.since_ms == requested_ms)?;
            fail(draft, &host, &failure);
        }
        PowerCommand::PoweringOff(fence) => {
            host_of_caller(draft, id, fence)?;
            fall_asleep(draft, host)?;
        }
        PowerCommand::OffFailed(fence, failure) => {
            host_of_caller(draft, id, fence)?;
            ensure_current(power.phase != PowerPhase::Awake)?;
            fail(draft, &host, &failure);
        }
    }
    draft.reply_object(Host::KIND, id);
    Ok(())
}

fn find(draft: &Draft, id: HostId) -> Result<Host, Rejected> {
    let host = draft.state().hosts.get(&id).ok_or_else(|| Rejected::not_found(Host::KIND, id))?;
    Ok(Host::clone(host))
}

fn update(draft: &mut Draft, host: &Host, change: impl FnOnce(&mut Power)) {
    draft.put(host.with_machine(|machine| change(&mut machine.power)));
}

fn ensure_current(is_current: bool) -> Result<(), Rejected> {
    let outdated = || Rejected::new(Reason::Fenced, "the host's power state has changed since");
    is_current.then_some(()).ok_or_else(outdated)
}

fn refuse(host: &Host, action: &str, reason: &str) -> Rejected {
    Rejected::new(Reason::HostUnfit, format!("host {} cannot {action}: {reason}", host.name))
}

/// Starts the drain after which a host sleeps. Does nothing if it sleeps or is being emptied already.
pub(crate) fn begin_sleep(
    draft: &mut Draft,
    id: HostId,
    drain: OperationId,
) -> Result<(), Rejected> {
    let host = find(draft, id)?;
    if host.is_emptying() || host.power().phase == PowerPhase::Asleep {
        return Ok(());
    }
    if let Some(reason) = draft.state().sleep_refusal(&host) {
        return Err(refuse(&host, "sleep", &reason));
    }
    let phase = PowerPhase::Emptying { schedule: host.schedule, empty_since_ms: None };
    schedule::set(draft, id, Schedule::Draining, Some(drain))?;
    let (host, now_ms) = (find(draft, id)?, draft.state().now_ms);
    update(draft, &host, |power| {
        power.enter(phase, now_ms, "");
        (power.test_ms, power.failure) = (Some(now_ms), None);
    });
    Ok(())
}

/// Wakes a host, or keeps it from falling asleep. Does nothing if it is ready or being woken.
pub(crate) fn wake(draft: &mut Draft, id: HostId, reason: &str) -> Result<(), Rejected> {
    let (host, now_ms) = (find(draft, id)?, draft.state().now_ms);
    match host.power().phase {
        // A fencing agent may have powered it off, and its VMs rely on that.
        PowerPhase::Awake if !host.is_guest_state_known() => {
            return Err(refuse(&host, "be woken", "it is lost, not asleep; check its machine"));
        }
        PowerPhase::Awake | PowerPhase::Waking => {}
        PowerPhase::Emptying { .. } => stay_awake(draft, host, reason),
        PowerPhase::Asleep => update(draft, &host, |power| {
            power.enter(PowerPhase::Waking, now_ms, reason);
            power.failure = None;
        }),
    }
    Ok(())
}

fn request_test(draft: &mut Draft, host: &Host) -> Result<(), Rejected> {
    if host.power().wakeability == Wakeability::NoProgram {
        return Err(refuse(host, "be tested", NO_WAKE_PROGRAM));
    }
    if !host.is_reachable() || host.is_emptying() {
        return Err(refuse(host, "be tested", "it must be ready and awake"));
    }
    let now_ms = draft.state().now_ms;
    update(draft, host, |power| power.test_ms = power.test_ms.or(Some(now_ms)));
    Ok(())
}

fn fall_asleep(draft: &mut Draft, host: Host) -> Result<(), Rejected> {
    if let Some(reason) = draft.state().power_off_refusal(&host) {
        return Err(refuse(&host, "be powered off", &reason));
    }
    draft.revoke_lease(host.id);
    end_emptying(draft, Host { status: Status::Asleep, ..host }, PowerPhase::Asleep, "");
    Ok(())
}

fn stay_awake(draft: &mut Draft, host: Host, reason: &str) {
    end_emptying(draft, host, PowerPhase::Awake, reason);
}

/// Gives a host its schedule back, which ends its drain.
fn end_emptying(draft: &mut Draft, host: Host, next: PowerPhase, reason: &str) {
    let PowerPhase::Emptying { schedule, .. } = host.power().phase else { return };
    let (id, now_ms) = (host.id, draft.state().now_ms);
    update(draft, &Host { schedule, ..host }, |power| power.enter(next, now_ms, reason));
    draft.add_effect(Effect::ScheduleChanged(id));
}

/// Records a failure, and ends the test, the emptying or the attempt to wake.
fn fail(draft: &mut Draft, host: &Host, failure: &str) {
    let host = host.with_machine(|machine| machine.power.failure = Some(limit::truncate(failure)));
    let now_ms = draft.state().now_ms;
    match host.power().phase {
        PowerPhase::Awake => update(draft, &host, |power| power.test_ms = None),
        PowerPhase::Emptying { .. } => stay_awake(draft, host, failure),
        PowerPhase::Asleep | PowerPhase::Waking => {
            update(draft, &host, |power| power.enter(PowerPhase::Asleep, now_ms, ""));
        }
    }
}

/// Ends the attempts to sleep or wake that take too long. Called at each tick.
pub(crate) fn expire_power_changes(draft: &mut Draft) {
    let hosts: Vec<Host> = draft.state().hosts_changing_power().cloned().collect();
    for host in hosts {
        let timeout_ms = draft.state().setting(Key::HostWakeMs);
        if host.is_waking() && draft.state().now_ms > host.power().since_ms + timeout_ms {
            let failure = format!(
                "it did not come back within {} s; check its machine, then run `novacron host wake {}`",
                timeout_ms / 1_000,
                host.name
            );
            fail(draft, &host, &failure);
        } else {
            check_emptying(draft, host);
        }
    }
}

fn check_emptying(draft: &mut Draft, host: Host) {
    let PowerPhase::Emptying { schedule, empty_since_ms } = host.power().phase else { return };
    let (state, now_ms) = (draft.state(), draft.state().now_ms);
    let is_empty = state.instances_on(host.id).next().is_none();
    let drain = host.drain.and_then(|drain| state.operations.get(&drain));
    if !host.is_reachable() {
        stay_awake(draft, host, "it was lost while it was being emptied");
    } else if !is_empty && drain.is_none_or(|drain| drain.status.is_final()) {
        stay_awake(draft, host, "not all of its VMs have left");
    } else if empty_since_ms.is_some_and(|since_ms| now_ms > since_ms + HANDOVER_TIMEOUT_MS) {
        let reason = state.power_off_refusal(&host);
        stay_awake(draft, host, reason.as_deref().unwrap_or("its node did not power it off"));
    } else if is_empty && empty_since_ms.is_none() && host.power().test_ms.is_none() {
        let phase = PowerPhase::Emptying { schedule, empty_since_ms: Some(now_ms) };
        update(draft, &host, |power| power.phase = phase);
    }
}
