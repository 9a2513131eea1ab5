//! Live migration to another cluster. After the last checkpoint the two drivers exchange a stream.
//!
//! ```text
//!  source   running ─► paused ─► ended: `HandedOver` ─► switch ─► Activate
//!  target   Expect ─► receives ─► complete, paused ─────────────────┴► resumed
//! ```
//!
//! The source's driver ends the guest only when the target has all of it, and only that end leads to the switch. See
//! docs/adr/0057-a-live-migration-between-clusters-is-a-stream.md.

use serde::{Deserialize, Serialize};

use super::{
    Content, Step,
    target::{busy, refusal},
};
use crate::{
    Draft, State,
    id::Digest,
    instance::{Action, Instance},
    rejected::Rejected,
    setting::Key,
    vm::{Desired, Vm, VmSpec},
};

/// The options of a live migration to another cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Live {
    /// The guest is paused once the rest of its memory can be sent in this time, milliseconds.
    pub downtime_ms: u32,
    /// Whether to throttle a guest that writes memory faster than it is sent.
    pub auto_converge: bool,
}

impl Live {
    /// The default of `downtime_ms`.
    pub const DEFAULT_DOWNTIME_MS: u32 = 300;
}

impl Vm {
    /// Whether it is a passive copy that accepts the stream of a live migration.
    #[must_use]
    pub fn expects_stream(&self) -> bool {
        self.passive()
            .is_some_and(|it| matches!(it.content, Content::Streaming(_)) && it.incoming.is_some())
    }
}

/// Returns why the target could not build the machine that the guest runs in.
pub(super) fn obstacle(state: &State, vm: &Vm) -> Option<&'static str> {
    let instance = state.instance_of(vm.id).filter(|it| it.phase.is_in_memory())?;
    let machine =
        |it: &VmSpec| (it.vcpus, it.memory_mib, it.cpu.clone(), it.firmware, it.tpm, it.disk_bus);
    let version = |it: &VmSpec| {
        (it.hardware_version, it.os, it.time_zone.clone(), it.unattend.len(), it.cdroms.is_empty())
    };
    if (machine(&instance.spec), version(&instance.spec)) != (machine(&vm.spec), version(&vm.spec))
    {
        return Some("a change of its hardware waits for a reboot");
    }
    if !(instance.spec.devices.is_empty() && vm.spec.devices.is_empty()) {
        return Some("it has a device of its host");
    }
    if instance.spec.cdroms.iter().any(Option::is_some) {
        return Some("it has a CD in a drive");
    }
    (vm.spec.cpu == "host").then_some("its CPU is that of its host")
}

/// Refuses unless an admin has allowed live migrations to this cluster.
pub(super) fn ensure_allowed(state: &State) -> Result<(), Rejected> {
    let message =
        "it accepts no live migrations; run `novacron setting set live-from-clusters 1` there";
    if state.setting(Key::LiveFromClusters) == 1 {
        Ok(())
    } else {
        Err(refusal(message.to_owned()))
    }
}

/// Lets a copy that equals this snapshot accept the stream.
pub(super) fn expect(draft: &mut Draft, vm: &Vm, snapshot: Digest) -> Result<(), Rejected> {
    ensure_allowed(draft.state())?;
    match vm.passive().map(|passive| &passive.content) {
        Some(Content::Streaming(base)) if *base == snapshot => return Ok(()),
        Some(Content::Snapshot(base)) if *base == snapshot => {}
        _ => return Err(refusal(format!("the copy of VM {} lacks the last checkpoint", vm.name))),
    }
    draft.state().idle_instance(vm).ok_or_else(|| busy(vm))?;
    // A paused guest whose VM is only `Stopped` would be resumed, so that it can shut down.
    draft.put(Vm { desired: Desired::Killed, ..vm.with_content(Content::Streaming(snapshot)) });
    Ok(())
}

/// Leaves both ends of a stream to their drivers.
pub(crate) fn next_action(vm: &Vm, instance: &Instance) -> Option<Action> {
    let is_sending = vm.outgoing().is_some_and(|it| it.step == Step::Stream);
    (is_sending || vm.expects_stream() && instance.phase.is_in_memory()).then_some(Action::Idle)
}
