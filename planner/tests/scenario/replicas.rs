//! The choice of a replica's host. `vm1` is on `h1`.

use domain::{
    backup_policy::{BackupPolicyCommand, Rules},
    host::Schedule,
    replica::{ReplicaCommand, TransferFailure},
};
use novacron_planner::place::replica_host;

use super::*;

fn with_policy(hosts: &[&str]) -> State {
    let mut state = build_state(hosts, &["1/512"]);
    let rules = Box::new(Rules {
        paused: false,
        keep_deleted_s: 0,
        store: None,
        copy_to: None,
        every_s: 60,
        hours: None,
        time_zone: String::new(),
        keep: Default::default(),
        skip_disks: Default::default(),
        bandwidth_mib_s: 0,
        must_freeze: false,
        max_age_s: 120,
        test_every_s: 0,
        test: Default::default(),
        replica: true,
    });
    let set = BackupPolicyCommand::Set {
        name: name("all"),
        project: None,
        labels: Default::default(),
        rules,
    };
    apply(&mut state, Principal::Credential(id(1)), Command::BackupPolicy(set));
    for (host, fence) in state.hosts.values().map(|it| (it.id, it.fence)).collect::<Vec<_>>() {
        let has = [Capability::Replicas, Capability::MigrateLayers].into();
        apply(
            &mut state,
            Principal::Node(1),
            Command::Host(HostCommand::OptIns { host, fence, has }),
        );
    }
    let place = vec![PlacementProposal { vm: id(1), instance: id(1), host: id(1) }];
    apply(&mut state, Principal::Node(1), Command::Instance(InstanceCommand::Place(place)));
    let report = Report::new(id(1), state.instances[&id(1)].fence, ObservedState::Running);
    apply(&mut state, Principal::Node(1), Command::Instance(InstanceCommand::Report(vec![report])));
    apply(
        &mut state,
        Principal::Node(1),
        Command::Replica(ReplicaCommand::ApplyPolicies(vec![id(1)])),
    );
    state
}

/// Each of the `events` happens to `h2`.
#[track_caller]
fn check_host(hosts: &[&str], events: &str, expected: Option<u64>) {
    let (mut state, vm, host) = (with_policy(hosts), id(1), id(2));
    for event in events.split_whitespace() {
        let goal = state.replicas[&vm].update.as_ref().map(|it| it.layer);
        let (cause, message) = (TransferFailure::ReceiverFull, String::new());
        let (principal, command) = match event {
            "begun" => (Principal::Node(1), Command::Replica(ReplicaCommand::Begin { vm, host })),
            "full" => (
                Principal::Node(1),
                Command::Replica(ReplicaCommand::Failed { vm, goal, cause, message }),
            ),
            "same-rack" => {
                for host in [id(1), host] {
                    let labels = [(name("rack").into(), Some("a".to_owned()))].into();
                    apply(
                        &mut state,
                        Principal::Credential(id(1)),
                        Command::Host(HostCommand::Label { host, labels }),
                    );
                }
                continue;
            }
            _ => {
                let cordon =
                    HostCommand::Schedule { host, schedule: Schedule::Cordoned, operation: None };
                (Principal::Credential(id(1)), Command::Host(cordon))
            }
        };
        apply(&mut state, principal, command);
    }
    assert_eq!(replica_host(&state, &state.vms[&vm]), expected.map(id));
}

#[test]
fn replica_goes_where_the_vm_can_run_and_stays_there() {
    let (two, three) = (["4/1024", "4/256"], ["4/1024", "4/256", "4/1024"]);
    check_host(&["4/1024", "4/1024:libvirt"], "", None);
    check_host(&two, "", Some(2));
    check_host(&two, "cordoned", None);
    check_host(&two, "begun cordoned", Some(2));
    check_host(&two, "begun full", Some(2));
    check_host(&three, "", Some(3));
    check_host(&three, "begun", Some(3));
    check_host(&["4/1024"; 3], "begun", Some(2));
    check_host(&three, "begun cordoned", Some(3));
    check_host(&["4/1024", "4/1024", "4/256"], "begun cordoned", Some(2));
    check_host(&three, "begun full", Some(3));
}

#[test]
fn replica_leaves_the_rack_of_its_vm_if_it_can() {
    check_host(&["4/1024"; 3], "same-rack", Some(3));
    check_host(&["4/1024"; 3], "begun same-rack", Some(3));
    check_host(&["4/1024", "4/1024", "4/256"], "begun same-rack", Some(2));
}
