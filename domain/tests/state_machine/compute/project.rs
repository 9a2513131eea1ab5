//! Which objects block the deletion of a project.
//!
//! Each case starts with a new cluster and an empty project `p`.

use novacron_domain::{
    Revision,
    alert::{AlertCommand, Rule, RuleCondition, Severity, Signal, Silence},
    envelope::Command,
    lock::LockCommand,
    migration_policy::MigrationPolicyCommand,
    operation::MigrationOptions,
    principal::Principal,
    project::ProjectCommand,
    vm::VmCommand,
};

use crate::world::{World, id, name, spec};

/// Applies the commands, deletes the project, and returns the error message, if any.
fn deletion_error(commands: Vec<Command>) -> Option<String> {
    let mut world = World::new();
    world.apply_as_admin(Command::Project(ProjectCommand::Create { name: name("p") })).unwrap();
    commands.into_iter().for_each(|command| drop(world.apply_as_admin(command).unwrap()));
    let delete = Command::Project(ProjectCommand::Delete { name: name("p") });
    world.apply_as_admin(delete).err().map(|refused| refused.message)
}

#[test]
fn only_an_empty_project_can_be_deleted() {
    let create = Command::Vm(VmCommand::Create {
        vm: id(1),
        project: name("p"),
        name: name("web"),
        spec: spec().into(),
        start: true,
        operation: id(2),
    });
    let delete =
        Command::Vm(VmCommand::Delete { vm: id(1), etag: None, operation: id(3), now: false });
    let lock = Command::Lock(LockCommand::Acquire {
        lock: (name("p"), name("deploy")),
        ticket: id(1),
        owner: "ci".into(),
        ttl_ms: 9_000,
        wait_ms: 0,
    });
    let policy = Command::MigrationPolicy(MigrationPolicyCommand::Set {
        name: name("slow"),
        project: Some(name("p")),
        labels: Default::default(),
        options: MigrationOptions::default(),
    });
    let rule = Command::Alert(AlertCommand::SetRule(Box::new(Rule {
        name: name("down"),
        signal: Signal::VmDown,
        condition: RuleCondition::Above(0),
        for_ms: 0,
        project: Some(name("p")),
        labels: Default::default(),
        severity: Severity::Info,
        summary: String::new(),
        revision: Revision::ZERO,
    })));
    let silence = Command::Alert(AlertCommand::SetSilence(Box::new(Silence {
        name: name("night"),
        rule: None,
        project: Some(name("p")),
        subject: None,
        until_wall_ms: 1_700_000_100_000,
        reason: "cleaning".into(),
        author: Principal::Founder,
        revision: Revision::ZERO,
    })));
    // The commands applied first, and the error of the deletion. `None`: the project is deleted.
    let cases = [
        (vec![create.clone()], Some("project p has 1 VMs; delete them first")),
        (vec![lock], Some("project p has 1 held locks; release them first")),
        (vec![policy], Some("migration policy slow applies to project p; delete the policy first")),
        (vec![rule], Some("alert rule down applies to project p; delete the rule first")),
        // A VM's operations outlive both the VM and the project.
        (vec![create, delete], None),
        (vec![silence], None),
    ];
    for (commands, expected) in cases {
        assert_eq!(deletion_error(commands).as_deref(), expected);
    }
}
