//! Samples of the commands for VM groups and schedules.

use novacron_domain::{
    Revision,
    credential::CredentialCommand,
    envelope::Command,
    id::Digest,
    principal::Role,
    schedule::{Edge, Schedule, VmScheduleCommand},
    scope::Scope,
    vm_group::{HealthReport, ManualCount, Rules, Scale, VmGroupCommand},
};

use crate::world::{id, name, spec};

pub fn commands() -> Vec<Command> {
    let (group, vm, seen) = (id(1), id(2), Revision::new(1, 2));
    let schedule = |text| Some(Schedule::parse(text, "UTC", 0).unwrap());
    let rules = |target: &str, check: &str| Rules {
        target: Some(target.parse().unwrap()),
        schedule: schedule("mon-fri 7-20=2"),
        publish: ["8443:443".parse().unwrap()].into(),
        health_check: Some(check.parse().unwrap()),
        ..Rules::new(1, 3)
    };
    let report = HealthReport { vm, instance: id(4), starts: 1, problem: Some("503".to_owned()) };
    let groups = [
        VmGroupCommand::Create {
            group,
            project: name("default"),
            name: name("web"),
            template: spec().into(),
            rules: rules("cpu=90", "http:80/health").into(),
        },
        VmGroupCommand::Update {
            rollout: Default::default(),
            group,
            template: Some(spec().into()),
            rules: Some(rules("load=2.5", "tcp:22").into()),
            etag: Some(seen),
        },
        VmGroupCommand::SetCount {
            group,
            manual: Some(ManualCount { count: 2, until_wall_ms: 9 }),
        },
        VmGroupCommand::SetPaused { group, paused: true },
        VmGroupCommand::Protect { vm, protected: true },
        VmGroupCommand::Delete { group, keep_vms: true, etag: Some(seen) },
        VmGroupCommand::Scale(Scale {
            group,
            seen,
            desired: 2,
            ids: vec![(vm, id(3))],
            comes_home: Some(vm),
        }),
        VmGroupCommand::ReportHealth(vec![report]),
    ];
    let schedules = [
        VmScheduleCommand::Set { vm, schedule: schedule("mon-fri 7-20") },
        VmScheduleCommand::Apply(vec![(vm, Edge { wall_ms: 9, on: true }, id(3))]),
    ];
    let credential = Command::Credential(CredentialCommand::Create {
        credential: id(9),
        name: name("queue"),
        role: Role::Viewer,
        scope: Scope::Project(name("default")),
        secret_sha256: Digest::ZERO,
        expires_wall_ms: 0,
        only: Some("load:web".parse().unwrap()),
        is_invitation: false,
    });
    let groups = groups.into_iter().map(Command::VmGroup);
    groups.chain(schedules.map(Command::VmSchedule)).chain([credential]).collect()
}
