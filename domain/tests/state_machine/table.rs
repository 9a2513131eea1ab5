//! Snapshots of complete tables: state transitions, error codes and settings.
//!
//! Each table is rendered as text and compared with a reviewed file in `snapshots/`, so any change shows in review.

use std::fmt::Write as _;

use novacron_domain::{
    instance::{EndReason, ObservedState, Phase},
    operation::Status,
    rejected::Reason,
    setting::DEFINITIONS,
    vm::{DiskBus, FIELDS, Firmware, HardwareVersion, Os, Scoring, VmSpec},
};

use crate::world::spec;

#[test]
fn instance_phases() {
    let all = [
        ObservedState::Absent,
        ObservedState::Ready,
        ObservedState::Running,
        ObservedState::Paused,
        ObservedState::Stopped(EndReason::Shutdown),
        ObservedState::Stopped(EndReason::Crashed),
    ];
    let mut table = String::new();
    // One line per pair: an instance's phase + the state that its host observes -> its next phase.
    for phase in Phase::ALL {
        for observed in all {
            let _ = writeln!(table, "{phase:?} + {observed:?} -> {:?}", phase.next(observed));
        }
    }
    insta::assert_snapshot!(table);
}

#[test]
fn operation_statuses() {
    let mut table = String::new();
    // One line per status of an operation, with the statuses that may follow it.
    for from in Status::ALL {
        let to: Vec<_> = Status::ALL.iter().filter(|to| from.may_become(**to)).collect();
        let _ = writeln!(table, "{from:?} -> {to:?}");
        // Stuck is the only final status that can be left, by a user's command.
        assert_eq!(to.is_empty(), from.is_final() && from != Status::Stuck, "{from:?}");
    }
    insta::assert_snapshot!(table);
}

/// The compiler cannot check that `FIELDS` is complete, so it is compared with a serialized spec.
#[test]
fn every_field_of_a_spec_is_in_the_table() {
    let mut whole = spec();
    // Default and empty fields are not serialized, so all of them are set here.
    whole.placement.scoring = Scoring::Pack;
    whole.pool = Some(whole.image.clone());
    (whole.rent, whole.until_wall_ms) = (Some(Default::default()), Some(1));
    (whole.cpu, whole.network_config) = ("host".to_owned(), "version: 2".to_owned());
    (whole.firmware, whole.tpm, whole.disk_bus) = (Firmware::Uefi, true, DiskBus::Sata);
    whole.encrypt = true;
    whole.disk_limits.iops = 1;
    whole.start_delay_s = 1;
    (whole.hardware_version, whole.os) = (HardwareVersion::V2, Os::Windows);
    (whole.cdroms, whole.devices) = (vec![None], [(whole.image.clone(), 1)].into());
    for text in [&mut whole.machine_type, &mut whole.time_zone, &mut whole.unattend] {
        text.push('x');
    }
    whole.description = "notes".to_owned();
    whole.publish.insert("80".parse().unwrap());
    let bytes = novacron_domain::codec::encode(&whole);
    let fields: std::collections::BTreeMap<String, serde::de::IgnoredAny> =
        rmp_serde::from_slice(&bytes).unwrap();
    let table_fields: std::collections::BTreeSet<_> =
        FIELDS.iter().map(|f| f.0.to_owned()).collect();
    assert_eq!(fields.into_keys().collect::<std::collections::BTreeSet<_>>(), table_fields);
    let _: VmSpec = spec();
}

#[test]
fn codes_and_settings_are_stable() {
    let mut table = String::new();
    for reason in Reason::ALL {
        let _ = writeln!(table, "{} {:?}", reason.code(), reason.category());
    }
    for setting in DEFINITIONS {
        let _ = writeln!(
            table,
            "{} {}..={} default {}",
            setting.name, setting.min, setting.max, setting.default
        );
        assert!((setting.min..=setting.max).contains(&setting.default), "{}", setting.name);
        assert_eq!(setting.key.definition().name, setting.name);
    }
    insta::assert_snapshot!(table);
}
