//! What users are told while they wait: for a host to be lost, for capacity, or for a credential to expire.

use novacron_domain::{
    alert::{AlertCommand, AlertState},
    credential::CredentialCommand,
    envelope::Command,
    host::HostCommand,
    id::Digest,
    instance::ObservedState,
    operation::Status,
    principal::Role,
};

use crate::{
    compute::disks::{create, place, report},
    world::{FIRST_WALL_MS, World, grant, id, name, spec},
};

const DAY_MS: u64 = 86_400_000;

#[test]
fn host_that_is_not_lost_yet_says_when_it_will_be() {
    let confirm = |boot| HostCommand::ConfirmDead { host: id(1), boot: id(boot) };
    let soon = "host h1 does not renew its lease, and counts as lost in 14 s; try again then";
    // The time since the last renewal, the command, and the refusal.
    let cases = [
        (0, confirm(1), "host h1 is ready; only a lost host can be confirmed dead"),
        (6_000, confirm(1), soon),
        (6_000, HostCommand::Remove { host: id(1) }, soon),
        (30_000, confirm(9), "host h1 has rebooted; check its state again"),
    ];
    for (ms, command, expected) in cases {
        let mut world = World::new();
        world.tick(ms);
        assert_eq!(world.apply_as_admin(Command::Host(command)).unwrap_err().message, expected);
    }
}

#[test]
fn create_that_got_stuck_without_a_host_is_done_when_the_vm_runs() {
    for (protocol, expected) in [(5, Status::Stuck), (6, Status::Done)] {
        let mut world = World::at_protocol(protocol);
        create(&mut world, 1, spec());
        world.tick(601_000);
        world.apply_as_node(grant(1)).unwrap();
        place(&mut world, id(1), 1);
        report(&mut world, id(1), ObservedState::Ready, 0);
        assert_eq!(world.state.operations[&id(101)].status, Status::Stuck);
        report(&mut world, id(1), ObservedState::Running, 0);
        assert_eq!(world.state.operations[&id(101)].status, expected, "protocol {protocol}");
    }
}

#[test]
fn alert_fires_before_a_credential_expires() {
    let mut world = World::new();
    for (n, text, days) in [(10, "short", 1), (11, "ci", 20), (12, "long", 90)] {
        let create = CredentialCommand::Create {
            credential: id(n),
            name: name(text),
            role: Role::Viewer,
            scope: Default::default(),
            secret_sha256: Digest::sha256(text.as_bytes()),
            expires_wall_ms: FIRST_WALL_MS + days * DAY_MS,
            only: None,
            is_invitation: false,
        };
        world.apply_as_admin(Command::Credential(create)).unwrap();
    }
    let rule = name("credential-expires");
    world.tick(0);
    for day in 1..=7 {
        world.tick(DAY_MS);
        let firing = world.state.alerts_of(&rule).filter(|it| it.state == AlertState::Firing);
        let firing: Vec<_> = firing.map(|alert| alert.name.as_str()).collect();
        assert_eq!(firing, if day < 6 { vec![] } else { vec!["ci"] }, "day {day}");
    }
    let delete = AlertCommand::DeleteRule { rule: rule.clone() };
    world.apply_as_admin(Command::Alert(delete)).unwrap();
    let resolved = world.state.alerts_of(&rule).next().unwrap();
    assert_eq!(world.state.alert_summary(resolved), "rule credential-expires was deleted");
}

#[test]
fn upgrade_rewords_the_default_alert_rules() {
    let summary = |world: &World| world.state.alert_rules[&name("node-silent")].summary.clone();
    let mut world = World::at_protocol(5);
    assert_eq!(summary(&world), "a node that votes is not heard of");
    world.raise_protocol(6);
    assert_eq!([summary(&world), summary(&World::new())], ["a node that votes is unreachable"; 2]);
}
