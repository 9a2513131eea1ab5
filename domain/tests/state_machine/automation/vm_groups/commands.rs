//! Bad input, access, and other commands that concern a group or its members.

use novacron_domain::{
    credential::CredentialCommand,
    deleted_vm::DeletedVmCommand,
    host::Capability,
    id::Digest,
    image::ImageCommand,
    principal::{Access, Principal, Role},
    rejected::Reason,
    schedule::{Schedule, VmScheduleCommand},
    scope::Scope,
    vm::{Network, Nic},
    vm_group::Target,
    volume::VolumeCommand,
};

use super::{Step::*, *};
use crate::{compute::undelete::set_opt_ins, sample};

fn schedule(text: &str) -> Option<Schedule> {
    Some(Schedule::parse(text, "", 0).unwrap())
}

/// Creates operator `n` of a project, or of the cluster.
fn credential(n: u128, project: Option<&str>, only: Option<&str>) -> Command {
    Command::Credential(CredentialCommand::Create {
        credential: id(n),
        name: name(&format!("c{n}")),
        role: Role::Operator,
        scope: project.map_or(Scope::Cluster, |project| Scope::Project(name(project))),
        secret_sha256: Digest::ZERO,
        expires_wall_ms: 0,
        only: only.map(|text| text.parse().unwrap()),
        is_invitation: false,
    })
}

#[test]
fn bad_rules_are_refused() {
    let (good, path) = (|| rules(0, 5), "/ HTTP/1.1\r\n".to_owned());
    let cases = [
        (rules(3, 2), "max: is 2, which is below min (3)"),
        (Rules { target: Some(Target::CpuPercent(90)), ..good() }, "min: is 0, and without VMs"),
        (rules(0, 1_001), "max: is 1001; it must be 0 to 1000"),
        (Rules { target: Some(Target::CpuPercent(0)), ..rules(1, 5) }, "target: must be 1 to 99"),
        (Rules { target: Some(Target::LoadMillis(0)), ..good() }, "target: must be 0.001 to"),
        (Rules { schedule: schedule("mon 7-20=6"), ..good() }, "schedule: asks for 6 VMs"),
        (Rules { schedule: schedule("mon 7-20"), ..good() }, "has no number of VMs"),
        (Rules { not_spot: 6, ..good() }, "not_spot: asks for 6 VMs, but max is 5"),
        (Rules { grace_s: 0, ..good() }, "grace_seconds: is 0"),
        (Rules { drain_s: 3_601, ..good() }, "drain_seconds: is 3601"),
        (
            Rules { health_check: Some(HealthCheck::Http { port: 1, path }), ..good() },
            "health_check",
        ),
    ];
    for (bad, message) in cases {
        let first = Refused(create(spec(), bad.clone()), message);
        check([first, Do(create(spec(), good())), Refused(set_rules(bad), message)]);
    }
}

#[test]
fn bad_templates_are_refused() {
    let (with, nat) = (|nic| VmSpec { nics: vec![nic], ..spec() }, || Nic::on(Network::Nat));
    let cases = [
        (VmSpec { image: name("gone"), ..spec() }, "template.image: there is no image gone"),
        (VmSpec { vcpus: 0, ..spec() }, "template.vcpus"),
        (VmSpec { deletion_protection: true, ..spec() }, "template.deletion_protection"),
        (cost_steps::until("2026-12-02T00:00", spec()), "template.until"),
        (VmSpec { publish: ["80".parse().unwrap()].into(), ..spec() }, "template.publish"),
        (with(Nic { address: "10.0.0.9".parse().ok(), ..nat() }), "template.nics[0].address"),
        (with(Nic { mac: "52:54:00:00:00:09".parse().ok(), ..nat() }), "template.nics[0].mac"),
        (with(Nic::on(Network::Named(name("gone")))), "there is no network gone"),
    ];
    for (bad, message) in cases {
        let first = Refused(create(bad.clone(), rules(0, 1)), message);
        check([first, Do(create(spec(), rules(0, 1))), Refused(roll_out(bad), message)]);
    }
}

#[test]
fn targets_and_checks_are_read_as_they_are_written() {
    let read = |text: &str| match text.contains('=') {
        true => text.parse::<Target>().map(|it| it.to_string()).ok(),
        false => text.parse::<HealthCheck>().map(|it| it.to_string()).ok(),
    };
    for good in ["cpu=90", "load=50", "load=0.025", "tcp:22", "http:80/a/b", "agent"] {
        assert_eq!(read(good).as_deref(), Some(good));
    }
    let loads = ["load=", "load=-1", "load=1000000000000", "load=1.0001", "load=nan"];
    for bad in loads.into_iter().chain(["cpu=0", "cpu=100", "tcp:0", "http:80/a b", "ping"]) {
        assert_eq!(read(bad), None, "{bad}");
    }
}

#[test]
fn group_keeps_its_image_and_project() {
    let image = || Command::Image(ImageCommand::Delete { image: id(1) });
    let mut same_name = crate::world::create_image();
    if let Command::Image(ImageCommand::Create { image, project, .. }) = &mut same_name {
        (*image, *project) = (id(2), Some(name("shop")));
    }
    check([
        Do(create(spec(), rules(0, 1))),
        Refused(create(spec(), rules(0, 1)), "VM group web exists already"),
        Refused(same_name, "VM group web uses the cluster's image tiny"),
        Refused(image(), "template of VM group web in project shop"),
        Refused(Command::Project(ProjectCommand::Delete { name: name("shop") }), "1 VM groups"),
        Do(delete(false)),
        Do(image()),
    ]);
}

#[test]
fn group_keeps_creating_members_from_its_retired_image() {
    let retire = Command::Image(ImageCommand::Retire { image: id(1) });
    check([
        Do(create(spec(), rules(0, 2))),
        Do(retire),
        Do(set_rules(rules(2, 2))),
        Wait(600),
        Has("2 v1 healthy"),
        Do(delete(true)),
        Refused(create(spec(), rules(0, 1)), "template.image: image tiny is retired"),
    ]);
}

#[test]
fn member_cannot_differ_from_its_template_until_it_is_a_single_vm() {
    let resize = || cost_steps::update(1, VmSpec { memory_mib: 128, ..spec() });
    let (vm, operation) = (id(1), id(9));
    let rebuild = VmCommand::Rebuild { vm, image: None, user_data: None, etag: None, operation };
    let at_night = VmScheduleCommand::Set { vm, schedule: schedule("7-20") };
    check([
        Do(create(spec(), rules(1, 1))),
        Refused(resize(), "belongs to VM group web; change the group's template instead"),
        Refused(Command::Vm(rebuild), "belongs to VM group web"),
        Refused(Command::VmSchedule(at_night), "give the group a schedule instead"),
        Do(cost_steps::update(1, VmSpec { description: "slow".to_owned(), ..spec() })),
        Do(Command::Vm(VmCommand::Rename { vm, name: name("odd") })),
        With(|it| assert!(it.world.state.vms[&id(1)].backup_exemption(&it.world.state).is_some())),
        Do(protect(1, true)),
        With(|it| assert!(it.world.state.vms[&id(1)].backup_exemption(&it.world.state).is_none())),
        Do(delete(true)),
        Do(resize()),
        Refused(protect(1, true), "VM odd is in no VM group"),
    ]);
}

/// Rules under which the load decides the count.
fn by_load(min: u32, max: u32) -> Rules {
    Rules { target: Some("cpu=90".parse().unwrap()), ..rules(min, max) }
}

#[test]
fn members_that_an_edit_removes_can_be_undeleted() {
    for (edit, expected) in
        [(set_rules(by_load(1, 2)), 1), (roll_out(own("new")), 3), (delete(false), 3)]
    {
        let cluster = check([
            With(|cluster| {
                for host in 1..=3 {
                    set_opt_ins(&mut cluster.world, host, &[Capability::Undelete]);
                }
            }),
            Do(create(spec(), by_load(1, 3))),
            Needs(3),
            Do(edit),
            Wait(30),
            Wait(30),
            Wait(30),
        ]);
        assert_eq!(cluster.world.state.deleted_vms.len(), expected);
    }
}

#[test]
fn members_that_a_lower_load_removes_cannot_be_undeleted() {
    let (vm, operation, instance) = (id(1), id(9), id(9));
    let undelete =
        DeletedVmCommand::Undelete { vm, name: None, stopped: false, operation, instance };
    let cluster = check([
        With(|it| (1..=3).for_each(|n| set_opt_ins(&mut it.world, n, &[Capability::Undelete]))),
        Do(create(spec(), by_load(1, 2))),
        Needs(2),
        Needs(1),
        Wait(30),
        Do(delete(false)),
        With(|it| assert_eq!((it.world.state.vms.len(), it.world.state.deleted_vms.len()), (0, 1))),
        Do(Command::DeletedVm(undelete)),
    ]);
    assert_eq!(cluster.world.state.vms[&vm].group, None);
}

#[test]
fn project_role_reaches_only_its_own_groups_and_offers() {
    let operators = [credential(7, Some("shop"), None), credential(8, Some("blog"), None)];
    let mut cluster = check(operators.into_iter().chain([create(spec(), rules(1, 1))]).map(Do));
    let mut send = |n, command| {
        let reply = cluster.world.apply(Principal::Credential(id(n)), None, command).reply;
        reply.err().map(|refusal| refusal.reason)
    };
    let in_pool = roll_out(VmSpec { pool: Some(name("fast")), ..spec() });
    assert_eq!(send(7, in_pool), Some(Reason::Invalid));
    for command in [roll_out(own("b")), pause(true), protect(1, true), delete(true)] {
        assert_eq!([send(8, command.clone()), send(7, command)], [Some(Reason::NotFound), None]);
    }
}

#[test]
fn limited_credential_can_only_post_the_load_of_its_group() {
    let mut cluster = check([
        Refused(credential(7, Some("shop"), Some("load:web")), "shop has no VM group web"),
        Do(create(spec(), rules(0, 1))),
        Refused(credential(7, None, Some("load:web")), "only: needs the project"),
        Do(credential(7, Some("shop"), Some("load:web"))),
        Do(credential(8, Some("blog"), None)),
        Do(credential(9, Some("shop"), Some("load:web"))),
        Do(Command::Credential(CredentialCommand::Revoke { credential: id(9) })),
    ]);
    // Credential 2 is an operator of the cluster, and 3 a viewer.
    let cases = [
        (7, "shop", "web", None),
        (7, "shop", "db", Some(Reason::PermissionDenied)),
        (7, "blog", "web", Some(Reason::PermissionDenied)),
        (8, "shop", "web", Some(Reason::NotFound)),
        (9, "shop", "web", Some(Reason::Unauthenticated)),
        (2, "shop", "web", None),
        (3, "shop", "web", Some(Reason::PermissionDenied)),
    ];
    for (n, project, group, expected) in cases {
        let caller = Principal::Credential(id(n));
        let result = cluster.world.state.authorize_load(&caller, 0, &name(project), &name(group));
        assert_eq!(result.err().map(|it| it.reason), expected, "{n}, {project}, {group}");
    }
    for command in sample::commands().into_iter().filter(|it| it.access() != Access::Token) {
        let reply = cluster.world.apply(Principal::Credential(id(7)), None, command).reply;
        assert_eq!(reply.unwrap_err().reason, Reason::PermissionDenied);
    }
}

#[test]
fn only_protected_members_can_have_volumes_or_be_paused() {
    let (volume, vm, operation, project, name) = (id(1), id(1), id(9), name("shop"), name("data"));
    let new = VolumeCommand::Create {
        volume,
        project,
        name,
        size_mib: 10,
        pool: None,
        delete_with_vm: false,
        encrypt: false,
    };
    let attach = || Command::Volume(VolumeCommand::Attach { volume, vm, operation });
    check([
        Do(create(spec(), rules(1, 1))),
        Do(Command::Volume(new)),
        Refused(attach(), "protect it first"),
        Refused(Command::Vm(VmCommand::Pause { vm, operation }), "protect it first"),
        Do(protect(1, true)),
        Do(attach()),
        Refused(protect(1, false), "has volume data; detach it first"),
    ]);
}
