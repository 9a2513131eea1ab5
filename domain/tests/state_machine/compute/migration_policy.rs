//! Migration policies: which one applies to a VM, and validation.
//!
//! A policy matches VMs by project and labels. The match with the most labels applies; on a tie one with a project,
//! then the first by name.

use novacron_domain::{
    envelope::Command,
    id::VmId,
    label::Labels,
    migration_policy::MigrationPolicyCommand,
    operation::{CopyOverrides, CopyPolicy, MigrationOptions},
    project::ProjectCommand,
    rejected::Reason,
    vm::{VmCommand, VmSpec},
};

use crate::world::{World, id, name, spec};

fn labels(text: &str) -> Labels {
    let pairs = text.split(' ').filter_map(|pair| pair.split_once('='));
    pairs.map(|(label, value)| (name(label).into(), value.to_owned())).collect()
}

/// Sets a policy. An empty `project` matches all projects. `label_text` has the form `a=1 b=2`.
fn set_policy(policy: &str, project: &str, label_text: &str, options: MigrationOptions) -> Command {
    let project = (!project.is_empty()).then(|| name(project));
    let (name, labels) = (name(policy), labels(label_text));
    Command::MigrationPolicy(MigrationPolicyCommand::Set { name, project, labels, options })
}

fn create(world: &mut World, n: u128, project: &str, label_text: &str) -> VmId {
    let create = VmCommand::Create {
        vm: id(n),
        project: name(project),
        name: name(&format!("vm{n}")),
        spec: VmSpec { labels: labels(label_text), ..spec() }.into(),
        start: true,
        operation: id(n + 500),
    };
    world.apply_as_admin(Command::Vm(create)).unwrap();
    id(n)
}

#[test]
fn most_specific_policy_applies() {
    let mut world = World::new();
    world.apply_as_admin(Command::Project(ProjectCommand::Create { name: name("other") })).unwrap();
    // The project and labels of four VMs.
    let vms =
        [("default", ""), ("other", ""), ("default", "tier=gold"), ("other", "tier=gold disk=big")];
    let vms: Vec<_> = (1_u128..)
        .zip(vms)
        .map(|(n, (project, label_text))| create(&mut world, 60 + n, project, label_text))
        .collect();
    // Each row adds a policy and lists the one that then applies to each VM.
    for (policy, project, label_text, expected) in [
        // The policy's name, project and labels, and the result for the four VMs.
        ("m-all", "", "", ["m-all", "m-all", "m-all", "m-all"]),
        ("z-all", "", "", ["m-all", "m-all", "m-all", "m-all"]),
        ("a-all", "", "", ["a-all", "a-all", "a-all", "a-all"]),
        ("other", "other", "", ["a-all", "other", "a-all", "other"]),
        ("gold", "", "tier=gold", ["a-all", "other", "gold", "gold"]),
        ("silver", "", "tier=silver", ["a-all", "other", "gold", "gold"]),
        ("theirs", "other", "tier=gold", ["a-all", "other", "gold", "theirs"]),
        ("big", "", "tier=gold disk=big", ["a-all", "other", "gold", "big"]),
    ] {
        world
            .apply_as_admin(set_policy(policy, project, label_text, MigrationOptions::default()))
            .unwrap();
        let applied = vms.iter().map(|vm| {
            let policy = world.state.migration_policy_of(&world.state.vms[vm]);
            policy.map(|policy| policy.name.to_string()).unwrap_or_default()
        });
        assert_eq!(applied.collect::<Vec<_>>(), expected, "with {policy}");
    }
    let delete =
        |policy| Command::MigrationPolicy(MigrationPolicyCommand::Delete { name: name(policy) });
    world.apply_as_admin(delete("big")).unwrap();
    assert_eq!(world.apply_as_admin(delete("big")).unwrap_err().reason, Reason::NotFound);
    let policy = world.state.migration_policy_of(&world.state.vms[&vms[3]]).unwrap();
    assert_eq!(policy.name, name("theirs"));
    // The options of a single migration override the policy.
    let overrides = CopyOverrides { downtime_ms: Some(50), ..CopyOverrides::default() };
    let merged = overrides.apply_to(CopyPolicy {
        downtime_ms: 900,
        bandwidth_mib_s: 7,
        ..CopyPolicy::default()
    });
    assert_eq!((merged.downtime_ms, merged.bandwidth_mib_s), (50, 7));
}

#[test]
fn invalid_policy_is_refused() {
    let mut world = World::new();
    let copy = CopyPolicy::default();
    let with_copy_policy = |copy| MigrationOptions { copy, ..MigrationOptions::default() };
    // The field that the refusal names, and options with that field out of range.
    for (what, terms) in [
        ("policy.downtime_ms", with_copy_policy(CopyPolicy { downtime_ms: 60_001, ..copy })),
        (
            "policy.stalled_downtime_ms",
            with_copy_policy(CopyPolicy { stalled_downtime_ms: 299, ..copy }),
        ),
        ("policy.connections", with_copy_policy(CopyPolicy { connections: 17, ..copy })),
        ("policy.rounds_max", with_copy_policy(CopyPolicy { rounds_max: 0, ..copy })),
        (
            "policy.deadline_ms",
            MigrationOptions { deadline_ms: Some(999), ..MigrationOptions::default() },
        ),
        (
            "policy.deadline_ms_per_gib",
            MigrationOptions {
                deadline_ms_per_gib: Some(9_999_999),
                ..MigrationOptions::default()
            },
        ),
    ] {
        let refused = world.apply_as_admin(set_policy("p", "", "", terms)).unwrap_err();
        let fields: Vec<_> = refused.violations.iter().map(|violation| &*violation.field).collect();
        assert_eq!(fields, [what]);
    }
    let refused =
        world.apply_as_admin(set_policy("p", "none", "", MigrationOptions::default())).unwrap_err();
    assert_eq!(refused.reason, Reason::NotFound);
    // A project cannot be deleted while a policy applies to it.
    let project = |command| Command::Project(command);
    world.apply_as_admin(project(ProjectCommand::Create { name: name("other") })).unwrap();
    world.apply_as_admin(set_policy("p", "other", "", MigrationOptions::default())).unwrap();
    let refused =
        world.apply_as_admin(project(ProjectCommand::Delete { name: name("other") })).unwrap_err();
    assert_eq!(refused.reason, Reason::ProjectInUse);
}
