//! One of each command about recoveries.

use novacron_domain::{
    envelope::Command,
    id::Digest,
    recovery::{Checks, Cloud, HostIds, NewRecovery, RecoveryCommand, RecoveryRequest},
    vm_group::HealthCheck,
};

use crate::world::{id, name};

/// A recovery from the store `vault`, onto own hosts.
pub fn request() -> RecoveryRequest {
    RecoveryRequest {
        is_rehearsal: false,
        store: name("vault"),
        projects: Vec::new(),
        cloud: None,
        ignores_newer_state: false,
        checks: Checks { default: None, by_name: [].into(), timeout_s: 600 },
        within_s: 7_200,
    }
}

pub fn cloud() -> Cloud {
    Cloud {
        provider: id(1),
        region: None,
        machine_type: None,
        image: name("tiny"),
        ignores_places: false,
    }
}

pub fn commands() -> impl Iterator<Item = Command> {
    let checks = Checks {
        default: Some(HealthCheck::Agent),
        by_name: [(name("db"), HealthCheck::Tcp { port: 5_432 })].into(),
        timeout_s: 60,
    };
    let new = NewRecovery {
        request: RecoveryRequest {
            projects: vec![name("default")],
            cloud: Some(cloud()),
            checks,
            ..request()
        }
        .into(),
        hosts: vec![HostIds {
            vm: id(50),
            operation: id(50),
            token: id(50),
            secret_sha256: Digest::sha256(b"host"),
        }],
        price_max_micros_per_hour: Some(1),
    };

    let commands = [
        RecoveryCommand::Begin(Box::new(new)),
        RecoveryCommand::Checked { vm: id(1), starts: 1, problem: Some("why".to_owned()) },
        RecoveryCommand::Cancel { number: 1 },
    ];
    commands.map(Command::Recovery).into_iter()
}
