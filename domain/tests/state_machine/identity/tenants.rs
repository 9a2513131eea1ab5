//! Project isolation: a member of one project can neither change other projects nor learn whether they exist.
//!
//! Credentials 11 to 13 are the viewer, operator and admin of project `red`. Credentials 1 and 2 are the admin and an
//! operator of the whole cluster; `apply_as_admin` uses 1. Image 1, `tiny`, belongs to the cluster. An empty project
//! name means the cluster. Id 777 and project `none` do not exist.

use novacron_domain::{
    Applier, Fence,
    alert::{AlertCommand, Subject},
    credential::CredentialCommand,
    envelope::Command,
    host::{HostCommand, Schedule},
    id::Digest,
    image::ImageCommand,
    limit,
    lock::LockCommand,
    migration_policy::MigrationPolicyCommand,
    operation::{CopyOverrides, MigrationOptions, OperationCommand},
    principal::{Access, Principal, Role},
    project::{Offers, ProjectCommand, Quota},
    rejected::{Reason, Rejected},
    scope::Scope,
    setting::{Key, SettingCommand},
    vm::{Network, Nic, PlacementRules, SpecPatch, VmCommand, VmSpec},
};

use crate::{
    sample::commands,
    world::{World, apply_as, id, name, spec},
};

const VIEWER: u128 = 11;
const OPERATOR: u128 = 12;
const ADMIN: u128 = 13;

fn project(object_name: &str) -> Command {
    Command::Project(ProjectCommand::Create { name: name(object_name) })
}

fn credential(n: u128, object_name: &str, role: Role, project_name: &str) -> Command {
    Command::Credential(CredentialCommand::Create {
        credential: id(n),
        name: name(object_name),
        role,
        scope: if project_name.is_empty() {
            Scope::Cluster
        } else {
            Scope::Project(name(project_name))
        },
        secret_sha256: Digest::sha256(&n.to_be_bytes()),
        expires_wall_ms: 0,
        only: None,
        is_invitation: false,
    })
}

fn image(n: u128, object_name: &str, project_name: &str) -> Command {
    Command::Image(ImageCommand::Create {
        image: id(n),
        name: name(object_name),
        project: (!project_name.is_empty()).then(|| name(project_name)),
        files: Vec::new(),
        disk_mib: 0,
        origin: String::new(),
        holder: None,
        os: Default::default(),
    })
}

fn vm(n: u128, project_name: &str, spec: VmSpec) -> Command {
    let (vm, project, name, operation) =
        (id(n), name(project_name), name(&format!("vm{n}")), id(n));
    Command::Vm(VmCommand::Create { vm, project, name, spec: spec.into(), start: true, operation })
}

fn update(n: u128, patch: SpecPatch) -> Command {
    Command::Vm(VmCommand::Update { vm: id(n), patch: Box::new(patch), etag: None })
}

fn update_project(project_name: &str, isolated: Option<bool>, offers: Option<Offers>) -> Command {
    let (name, quota, etag) = (name(project_name), Some(Quota::default()), None);
    Command::Project(ProjectCommand::Update {
        name,
        quota,
        offers: offers.map(Box::new),
        isolated,
        etag,
        budget_micros: Default::default(),
        cost_label: Default::default(),
        description: None,
        advice: None,
        requires_encryption: None,
        device_quota: Default::default(),
        disk_limits: None,
    })
}

fn send(world: &mut World, caller: u128, command: Command) -> Result<(), Rejected> {
    world.apply(Principal::Credential(id(caller)), None, command).reply.map(drop)
}

/// A cluster with projects red and blue. Red has a credential for each role. Blue has one object of each kind, all with
/// id 100.
fn world() -> World {
    let mut world = World::new();
    let roles = [(VIEWER, Role::Viewer), (OPERATOR, Role::Operator), (ADMIN, Role::Admin)];
    let members = roles.map(|(n, role)| credential(n, role.as_str(), role, "red"));
    let blue = [
        vm(100, "blue", spec()),
        image(100, "mine", "blue"),
        credential(100, "them", Role::Admin, "blue"),
        lock("blue", "disk"),
    ];
    let setup_commands = [project("red"), project("blue")].into_iter().chain(members).chain(blue);
    setup_commands.for_each(|command| drop(world.apply_as_admin(command).unwrap()));
    world
}

fn lock(project_name: &str, object_name: &str) -> Command {
    let (lock, ticket, owner) = ((name(project_name), name(object_name)), id(1), "me".to_owned());
    Command::Lock(LockCommand::Acquire { lock, ticket, owner, ttl_ms: 5_000, wait_ms: 0 })
}

/// Every command on project `project_name` or on its objects with id `n`.
fn commands_on(n: u128, project_name: &str) -> Vec<Command> {
    let (vm_id, operation, lock_key) = (id(n), id(n + 5_000), (name(project_name), name("disk")));
    let vms = [
        VmCommand::Start { vm: vm_id, operation },
        VmCommand::Stop { vm: vm_id, force: false, operation },
        VmCommand::Stop { vm: vm_id, force: true, operation },
        VmCommand::Reboot { vm: vm_id, force: false, operation },
        VmCommand::Pause { vm: vm_id, operation },
        VmCommand::Resume { vm: vm_id, operation },
        VmCommand::Migrate {
            vm: vm_id,
            to: None,
            overrides: CopyOverrides::default(),
            priority: 0,
            operation,
        },
        VmCommand::Migrate {
            vm: vm_id,
            to: Some(id(1)),
            overrides: CopyOverrides::default(),
            priority: 0,
            operation,
        },
        VmCommand::Delete { vm: vm_id, etag: None, operation, now: false },
    ];
    let operation = id(n);
    let operations = [
        OperationCommand::Cancel { operation },
        OperationCommand::Retry { operation },
        OperationCommand::Resume { operation },
        OperationCommand::Abandon { operation },
    ];
    let fence = Fence::ZERO;
    let others = [
        update(n, SpecPatch { memory_mib: Some(64), ..SpecPatch::default() }),
        vm(5_000, project_name, spec()),
        lock(project_name, "disk"),
        lock(project_name, "other"),
        Command::Lock(LockCommand::Renew { lock: lock_key.clone(), fence }),
        Command::Lock(LockCommand::Release { lock: lock_key, fence }),
        image(5_000, "mine", project_name),
        Command::Image(ImageCommand::Delete { image: id(n) }),
        credential(5_000, "them", Role::Viewer, project_name),
        Command::Credential(CredentialCommand::Revoke { credential: id(n) }),
        update_project(project_name, Some(true), None),
        Command::Project(ProjectCommand::Delete { name: name(project_name) }),
        Command::MigrationPolicy(MigrationPolicyCommand::Set {
            name: name("p"),
            project: Some(name(project_name)),
            labels: Default::default(),
            options: MigrationOptions::default(),
        }),
        Command::Alert(AlertCommand::Acknowledge { alert: (name("r"), Subject::Vm(id(n))) }),
    ];
    let vms = vms.into_iter().map(Command::Vm);
    vms.chain(operations.into_iter().map(Command::Operation)).chain(others).collect()
}

#[test]
fn objects_of_other_projects_look_like_missing_ones() {
    let mut world = world();
    // Masks the id and the project in a refusal, so that the two refusals can be compared.
    let text = |refused: Rejected, n: u128, project_name: &str| {
        let id = id::<novacron_domain::id::VmKind>(n).to_string();
        (refused.reason, refused.message.replace(&id, "ID").replace(project_name, "PROJECT"))
    };
    for caller in [VIEWER, OPERATOR, ADMIN] {
        for (existing, missing) in
            commands_on(100, "blue").into_iter().zip(commands_on(777, "none"))
        {
            let context = format!("{caller}: {existing:?}");
            let existing =
                text(send(&mut world, caller, existing).expect_err(&context), 100, "blue");
            let missing = text(send(&mut world, caller, missing).expect_err(&context), 777, "none");
            assert_eq!(existing, missing, "{context}");
            let reasons = [Reason::NotFound, Reason::PermissionDenied];
            assert!(reasons.contains(&existing.0), "{context}: {existing:?}");
        }
    }
}

/// The samples concern the default project or the cluster. They cover every command, including future ones.
#[test]
fn no_command_reaches_outside_the_callers_project() {
    let mut world = world();
    for command in commands().into_iter().filter(|it| matches!(it.access(), Access::Role(_))) {
        let refused = send(&mut world, ADMIN, command.clone()).expect_err(&format!("{command:?}"));
        let reasons = [Reason::NotFound, Reason::PermissionDenied];
        assert!(reasons.contains(&refused.reason), "{command:?}: {refused}");
    }
}

#[test]
fn project_roles_allow_only_their_commands() {
    let start = |n| Command::Vm(VmCommand::Start { vm: id(n), operation: id(6_000) });
    let to = |to| {
        let (overrides, operation) = (CopyOverrides::default(), id(6_000));
        Command::Vm(VmCommand::Migrate { vm: id(200), to, overrides, priority: 0, operation })
    };
    let pinned = VmSpec { host: Some(name("h1")), ..spec() };
    let drain =
        HostCommand::Schedule { host: id(1), schedule: Schedule::Cordoned, operation: None };
    let setting = SettingCommand::Set { key: Key::VotersMax, value: 3 };
    let delete_image = |n| Command::Image(ImageCommand::Delete { image: id(n) });
    let revoke = |n| Command::Credential(CredentialCommand::Revoke { credential: id(n) });
    let (denied, ok) = (Some(Reason::PermissionDenied), None);
    // A command, and the replies to a viewer, an operator and an admin of the project. They send it in this order to
    // the same cluster, so the admin may find it done already. VM 200 is busy with its creation; `to` migrates it.
    let table = [
        (start(200), [denied, Some(Reason::VmBusy), Some(Reason::VmBusy)]),
        (to(None), [denied, Some(Reason::VmBusy), Some(Reason::VmBusy)]),
        (to(Some(id(1))), [denied; 3]),
        (vm(201, "red", spec()), [denied, ok, Some(Reason::NameTaken)]),
        (vm(202, "red", pinned), [denied, Some(Reason::Invalid), Some(Reason::Invalid)]),
        (lock("red", "disk"), [denied, ok, Some(Reason::LockHeld)]),
        (image(210, "own", "red"), [denied, ok, Some(Reason::NameTaken)]),
        (image(211, "own", ""), [denied; 3]),
        // A cluster-wide image, which all projects can see.
        (delete_image(1), [denied; 3]),
        (delete_image(210), [denied, ok, Some(Reason::NotFound)]),
        (credential(220, "job", Role::Admin, "red"), [denied, denied, ok]),
        (credential(221, "job", Role::Viewer, ""), [denied; 3]),
        (revoke(220), [denied, denied, ok]),
        (revoke(1), [denied, denied, Some(Reason::NotFound)]),
        (update_project("red", None, None), [denied; 3]),
        (project("green"), [denied; 3]),
        (Command::Host(drain), [denied; 3]),
        (Command::Setting(setting), [denied; 3]),
    ];
    let mut world = world();
    world.apply_as_admin(vm(200, "red", spec())).unwrap();
    for (command, expected) in table {
        for (caller, expected) in [VIEWER, OPERATOR, ADMIN].into_iter().zip(expected) {
            let reply = send(&mut world, caller, command.clone());
            let reason = reply.as_ref().err().map(|refused| refused.reason);
            assert_eq!(reason, expected, "{caller}: {command:?}: {reply:?}");
        }
    }
    // A cluster-wide role applies in every project.
    send(&mut world, 2, vm(203, "red", spec())).unwrap();
}

#[test]
fn recreated_project_has_no_members() {
    let mut world = world();
    let delete = Command::Project(ProjectCommand::Delete { name: name("red") });
    world.apply_as_admin(image(210, "own", "red")).unwrap();
    let refused = world.apply_as_admin(delete.clone()).unwrap_err();
    assert_eq!(refused.message, "project red has 1 image; delete it first");
    world.apply_as_admin(Command::Image(ImageCommand::Delete { image: id(210) })).unwrap();
    world.apply_as_admin(delete).unwrap();
    let deleted_at = world.state.revision();
    world.apply_as_admin(project("red")).unwrap();
    // This revision hides the events of the earlier project from the new one's members.
    assert!(world.state.projects[&name("red")].created_revision > deleted_at);
    let refused = send(&mut world, ADMIN, vm(200, "red", spec())).unwrap_err();
    assert_eq!(refused.reason, Reason::Unauthenticated);
    assert!(world.state.credentials.values().all(|row| row.scope.project() != Some(&name("red"))));
}

#[test]
fn project_gets_only_its_share_of_images_and_credentials() {
    let mut world = world();
    type Make = fn(u128, &str) -> Command;
    let image: Make = |n, project_name| image(n, &format!("i{n}"), project_name);
    let credential: Make =
        |n, project_name| credential(n, &format!("c{n}"), Role::Viewer, project_name);
    for (make, max) in [(image, limit::IMAGES_MAX), (credential, limit::CREDENTIALS_MAX)] {
        let share = (max * limit::PROJECT_SHARE_PERCENT / 100) as u128;
        let mut numbers = 10_000..=10_000 + share;
        let mut applier = Applier::new(world.state);
        let refused = numbers.find_map(|n| apply_as(&mut applier, ADMIN, make(n, "red")).err());
        assert_eq!(refused.unwrap().reason, Reason::QuotaExceeded);
        world.state = applier.finish();

        // The cluster's admin may exceed red's share, and blue is not affected.
        world.apply_as_admin(make(20_000, "red")).unwrap();
        world.apply_as_admin(make(20_001, "blue")).unwrap();
    }
}

#[test]
fn project_credentials_require_an_isolated_project() {
    // A project is isolated by default only if it was created at protocol 5 or later.
    let mut world = World::at_protocol(4);
    world.apply_as_admin(project("old")).unwrap();
    world.state.protocol_version = 5;
    world.apply_as_admin(project("new")).unwrap();
    let member = |n, project_name| credential(n, "ops", Role::Viewer, project_name);
    world.apply_as_admin(member(20, "default")).unwrap();
    world.apply_as_admin(member(21, "new")).unwrap();
    let refused = world.apply_as_admin(member(22, "old")).unwrap_err();
    assert!(refused.message.contains("`novacron project update old --isolated true`"), "{refused}");
    world.apply_as_admin(update_project("old", Some(true), None)).unwrap();
    world.apply_as_admin(member(22, "old")).unwrap();
    let refused = world.apply_as_admin(update_project("old", Some(false), None)).unwrap_err();
    assert_eq!(refused.message, "project old has 1 credentials; revoke them first");
    world
        .apply_as_admin(Command::Credential(CredentialCommand::Revoke { credential: id(22) }))
        .unwrap();
    world.apply_as_admin(update_project("old", Some(false), None)).unwrap();
    // A project's admin does not count as a remaining admin of the cluster.
    world.apply_as_admin(credential(23, "boss", Role::Admin, "new")).unwrap();
    let last =
        world.apply_as_admin(Command::Credential(CredentialCommand::Revoke { credential: id(1) }));
    assert_eq!(last.unwrap_err().reason, Reason::LastAdmin);
}

#[test]
fn members_use_only_offered_bridges_and_pools() {
    let mut world = world();
    let nics_on = |bridges: &[&str]| {
        let bridges = bridges.iter().map(|bridge| Network::Bridge(name(bridge).into()));
        let networks = std::iter::once(Network::Nat).chain(bridges);
        networks.map(Nic::on).collect::<Vec<_>>()
    };
    let (bridges, pools) = ([name("br1").into()].into(), [name("fast")].into());
    let offers = Offers { bridges, pools, ..Offers::default() };
    world.apply_as_admin(update_project("red", None, Some(offers))).unwrap();
    // Bridges, a pool, and the field that is refused for a member.
    let table: [(&[&str], &str, &str); 5] = [
        (&[], "", ""),
        (&["br1"], "fast", ""),
        (&["br1", "br2"], "fast", "spec.nics[2].network"),
        (&["none"], "", "spec.nics[1].network"),
        (&[], "slow", "spec.pool"),
    ];
    for (n, (bridges, pool, invalid_field)) in (300..).zip(table) {
        let pool = (!pool.is_empty()).then(|| name(pool));
        let wanted = VmSpec { nics: nics_on(bridges), pool, ..spec() };
        let reply = send(&mut world, OPERATOR, vm(n, "red", wanted.clone()));
        let field = reply.err().map(|refused| refused.violations[0].field.clone());
        assert_eq!(field.unwrap_or_default(), invalid_field);
        // The cluster's operator is not restricted. This creates VMs 400 to 404; 402 has the third row's spec.
        send(&mut world, 2, vm(n + 100, "red", wanted)).unwrap();
    }
    // A member may keep a bridge that a cluster admin connected, but may not add one that is not offered.
    let nics = |bridges| SpecPatch { nics: Some(nics_on(bridges)), ..SpecPatch::default() };
    let vcpus = SpecPatch { vcpus: Some(2), ..SpecPatch::default() };
    send(&mut world, OPERATOR, update(402, vcpus)).unwrap();
    send(&mut world, OPERATOR, update(402, nics(&["br2"]))).unwrap();
    let refused = send(&mut world, OPERATOR, update(402, nics(&["br2", "br3"]))).unwrap_err();
    assert_eq!(refused.violations[0].field, "spec.nics[2].network");
}

#[test]
fn members_select_hosts_only_by_offered_labels() {
    let mut world = world();
    let offers = Offers { host_labels: [name("zone").into()].into(), ..Offers::default() };
    world.apply_as_admin(update_project("red", None, Some(offers))).unwrap();
    let rules = |keys: &[&str], value: &str, domain: &str| PlacementRules {
        host_labels: keys.iter().map(|key| (name(key).into(), value.to_owned())).collect(),
        near: [(name("app").into(), "db".to_owned())].into(),
        domain: (!domain.is_empty()).then(|| name(domain).into()),
        ..PlacementRules::default()
    };
    let serial = "spec.placement.host_labels.serial";
    // Host labels, the domain, and the field that is refused for a member.
    let table: [(&[&str], &str, &str); 5] = [
        (&[], "", ""),
        (&["zone"], "zone", ""),
        (&["zone", "serial"], "", serial),
        (&["none"], "", "spec.placement.host_labels.none"),
        (&[], "serial", "spec.placement.domain"),
    ];
    for (n, (keys, domain, invalid_field)) in (300..).zip(table) {
        let wanted = VmSpec { placement: rules(keys, "a", domain), ..spec() };
        let reply = send(&mut world, OPERATOR, vm(n, "red", wanted.clone()));
        let field = reply.err().map(|refused| refused.violations[0].field.clone());
        assert_eq!(field.unwrap_or_default(), invalid_field);
        // The cluster's operator is not restricted. This creates VMs 400 to 404; 402 has the third row's spec.
        send(&mut world, 2, vm(n + 100, "red", wanted)).unwrap();
    }
    // A member may keep a label that a cluster admin set, but not change its value, which would select another host.
    let patch = |value| {
        let whole = VmSpec { placement: rules(&["serial"], value, ""), ..spec() };
        SpecPatch { full_spec: Some(whole.into()), ..SpecPatch::default() }
    };
    send(&mut world, OPERATOR, update(402, patch("a"))).unwrap();
    let refused = send(&mut world, OPERATOR, update(402, patch("b"))).unwrap_err();
    assert_eq!(refused.violations[0].field, serial);
}

#[test]
fn names_are_unique_only_within_their_scope() {
    let mut world = world();
    // Project blue already uses these names.
    send(&mut world, ADMIN, credential(30, "them", Role::Viewer, "red")).unwrap();
    send(&mut world, ADMIN, image(31, "mine", "red")).unwrap();
    world.apply_as_admin(vm(40, "red", spec())).unwrap();
    send(&mut world, ADMIN, image(32, "tiny", "red")).unwrap();
    // A project's own image takes precedence over the cluster's. Columns: the project and the image name of VMs 50 to
    // 53, and the id of the image that each gets.
    let table =
        [("red", "mine", 31), ("blue", "mine", 100), ("red", "tiny", 32), ("blue", "tiny", 1)];
    for (n, (project_name, object_name, expected)) in (50..).zip(table) {
        world.apply_as_admin(vm(n, project_name, VmSpec::new(name(object_name), 1, 64))).unwrap();
        assert_eq!(world.state.vms[&id(n)].image, id(expected), "{project_name} {object_name}");
    }
    let refused =
        world.apply_as_admin(vm(60, "default", VmSpec::new(name("mine"), 1, 64))).unwrap_err();
    assert_eq!(refused.violations[0].field, "spec.image");
    // A VM keeps its image when a newer one takes the name. Only the cluster's `tiny` is a kernel, so VM 40, which has
    // it, accepts a kernel command line, and VM 52 does not.
    let cmdline = || SpecPatch { cmdline: Some("quiet".into()), ..SpecPatch::default() };
    world.apply_as_admin(update(40, cmdline())).unwrap();
    assert_eq!(world.apply_as_admin(update(52, cmdline())).unwrap_err().reason, Reason::Invalid);
}
