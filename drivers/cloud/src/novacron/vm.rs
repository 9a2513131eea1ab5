//! Converts between machines and the other cluster's VMs.

use client::v1;
use domain::{limit::LABELS_MAX, vm::Phase};
use drivers::{DriverError, ErrorKind};

use crate::{
    Cause, Reason,
    machine::{Key, Machine, MachineRequest, State},
    size::Size,
};

/// Builds the VM's spec. It does not allow the other cluster to rent a machine in turn.
pub(super) fn spec(wanted: &MachineRequest) -> Result<v1::VmSpec, DriverError> {
    let size = size(&wanted.machine_type)?;
    let (user_data, user_data_bytes) = match String::from_utf8(wanted.user_data.clone()) {
        Ok(text) => (text, Vec::new()),
        Err(error) => (String::new(), error.into_bytes()),
    };
    let tags = wanted.key.tags().map(|(tag, value)| (tag.to_owned(), value));
    // If there are too many labels, drop the VM's last ones to make room for the key.
    let labels = wanted.labels.clone().into_iter().take(LABELS_MAX - tags.len());
    Ok(v1::VmSpec {
        vcpus: size.vcpus,
        memory_mib: size.memory_mib,
        image: wanted.image.clone(),
        root_disk_mib: wanted.disk_mib,
        nics: vec![v1::Nic { network: "nat".to_owned(), ..Default::default() }],
        user_data,
        user_data_bytes,
        // Only our cluster decides whether a stopped guest is restarted.
        run_policy: "manual".to_owned(),
        labels: labels.chain(tags).collect(),
        ..Default::default()
    })
}

/// Parses a machine type such as `2x4096`.
pub(super) fn size(machine_type: &str) -> Result<Size, DriverError> {
    Size::parse(machine_type).ok_or_else(|| {
        let message =
            format!("{machine_type:?} is not a machine type; use vCPUs and MiB, as in 2x4096");
        DriverError::new(ErrorKind::Permanent, message)
    })
}

/// Converts a VM to a machine. With `timed_out`, it has waited too long for a host and counts as broken.
pub(super) fn machine(vm: v1::Vm, timed_out: bool) -> Machine {
    let spec = vm.spec.unwrap_or_default();
    let state = if timed_out { State::Broken } else { state(&vm.phase) };
    let cause = if timed_out { Cause::Capacity } else { Cause::Other };
    Machine {
        // A clone has the labels of its origin.
        key: Key::from_tags(|tag| spec.labels.get(tag).map(String::as_str))
            .and_then(|key| key.unless_copied(|key| vm.name.ends_with(&key.suffix()))),
        zone: vm.project,
        machine_type: Size { vcpus: spec.vcpus, memory_mib: spec.memory_mib }.to_string(),
        state,
        fault: (state == State::Broken).then(|| Reason::new(cause, vm.message)),
        addresses: vm.addresses.iter().filter_map(|address| address.parse().ok()).collect(),
        id: vm.id,
        name: vm.name,
        preempted: false,
        client_token: None,
        disk_mib: 0,
    }
}

fn state(phase: &str) -> State {
    let Some(phase) = Phase::ALL.into_iter().find(|known| known.as_str() == phase) else {
        // A phase from a later release.
        return State::Changing;
    };
    match phase {
        Phase::Running | Phase::Migrating => State::Running,
        Phase::Stopped | Phase::Passive => State::Stopped,
        Phase::Failed => State::Broken,
        // `Unknown`: its host is unreachable, but still has the VM.
        Phase::Unknown
        | Phase::Pending
        | Phase::Creating
        | Phase::Starting
        | Phase::Pausing
        | Phase::Paused
        | Phase::Stopping
        | Phase::Restarting
        | Phase::Deleting => State::Changing,
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use domain::{
        Revision,
        id::{ClusterId, VmId},
    };
    use newtype_uuid::GenericUuid;
    use uuid::Uuid;

    use super::*;

    fn wanted() -> MachineRequest {
        let key = Key {
            cluster: ClusterId::from_untyped_uuid(Uuid::from_u128(1)),
            vm: VmId::from_untyped_uuid(Uuid::from_u128(2)),
            since: Revision::from_u64(3),
        };
        MachineRequest {
            key,
            name: "web".to_owned(),
            zone: "red".to_owned(),
            machine_type: "2x4096".to_owned(),
            image: "debian-12".to_owned(),
            disk_mib: 20_480,
            user_data: b"#cloud-config".to_vec(),
            labels: BTreeMap::from([("tier".to_owned(), "gold".to_owned())]),
            spot_max_micros: None,
            nested: false,
            startup_script: String::new(),
        }
    }

    #[test]
    fn machine_request_round_trips_through_a_vm() {
        let many = |count: usize| (0..count).map(|n| (format!("l{n}"), String::new())).collect();
        for labels in [wanted().labels, many(LABELS_MAX), BTreeMap::new()] {
            let wanted = MachineRequest { labels, ..wanted() };
            let spec = spec(&wanted).unwrap();
            assert!(spec.labels.len() <= LABELS_MAX);
            // The other cluster would act on these fields.
            assert!(spec.until.is_empty() && spec.placement.is_none());
            assert_eq!((spec.vcpus, spec.memory_mib, spec.root_disk_mib), (2, 4096, 20_480));
            let vm = v1::Vm {
                id: "id".to_owned(),
                name: wanted.machine_name(),
                project: wanted.zone.clone(),
                phase: "running".to_owned(),
                addresses: vec!["10.0.0.7".to_owned(), "no address".to_owned()],
                spec: Some(spec),
                ..Default::default()
            };
            let expected = Machine {
                id: "id".to_owned(),
                name: wanted.machine_name(),
                key: Some(wanted.key),
                zone: wanted.zone,
                machine_type: wanted.machine_type,
                state: State::Running,
                fault: None,
                addresses: vec!["10.0.0.7".parse().unwrap()],
                preempted: false,
                client_token: None,
                disk_mib: 0,
            };
            let clone = v1::Vm { name: "copy".to_owned(), ..vm.clone() };
            assert_eq!(machine(clone, false).key, None, "a user's copy is foreign");
            assert_eq!(machine(vm, false), expected);
        }
    }

    #[test]
    fn text_and_binary_user_data_are_passed_on() {
        for (data, is_text) in [(&b"#cloud-config"[..], true), (b"", true), (b"\x1f\x8b", false)] {
            let spec = spec(&MachineRequest { user_data: data.to_vec(), ..wanted() }).unwrap();
            let sent = if is_text { spec.user_data.as_bytes() } else { &spec.user_data_bytes };
            assert_eq!(sent, data);
            assert!(spec.user_data.is_empty() || spec.user_data_bytes.is_empty());
        }
        let refused =
            spec(&MachineRequest { machine_type: "m7i.large".to_owned(), ..wanted() }).unwrap_err();
        assert_eq!(refused.kind, ErrorKind::Permanent);
    }

    #[test]
    fn vm_on_an_unreachable_host_counts_as_changing() {
        let check = |phase: &str, timed_out: bool, expected: State, cause: Option<Cause>| {
            let (phase, message) = (phase.to_owned(), "why".to_owned());
            let machine = machine(v1::Vm { phase, message, ..Default::default() }, timed_out);
            let fault = cause.map(|cause| Reason::new(cause, "why"));
            assert_eq!((machine.state, machine.fault), (expected, fault));
            assert_eq!(machine.key, None);
        };
        check("unknown", false, State::Changing, None);
        check("pending", false, State::Changing, None);
        check("pending", true, State::Broken, Some(Cause::Capacity));
        check("migrating", false, State::Running, None);
        check("stopped", false, State::Stopped, None);
        check("failed", false, State::Broken, Some(Cause::Other));
        check("deleting", false, State::Changing, None);
        check("of a later release", false, State::Changing, None);
    }
}
