//! Project isolation: a member of one project can neither change other projects nor learn whether they exist.

use novacron_domain::{
    Fence,
    alert::{AlertCommand, Subject},
    credential::CredentialCommand,
    envelope::Command,
    host::{HostCommand, Schedule},
    id::Digest,
    image::ImageCommand,
    limit,
    lock::LockCommand,
    migration_policy::MigrationPolicyCommand,
    operation::{CopyWish, OperationCommand, Terms},
    principal::{Access, Principal, Role},
    project::{Offers, ProjectCommand, Quota},
    rejected::{Reason, Rejected},
    scope::Scope,
    setting::{Key, SettingCommand},
    vm::{Network, Nic, PlacementRules, SpecPatch, VmCommand, VmSpec},
};

use crate::{
    sample::commands,
    world::{World, id, name, spec},
};

const VIEWER: u128 = 11;
const OPERATOR: u128 = 12;
const ADMIN: u128 = 13;

fn project(called: &str) -> Command {
    Command::Project(ProjectCommand::Create { name: name(called) })
}

fn credential(n: u128, called: &str, role: Role, of: &str) -> Command {
    Command::Credential(CredentialCommand::Create {
        credential: id(n),
        name: name(called),
        role,
        scope: if of.is_empty() { Scope::Cluster } else { Scope::Project(name(of)) },
        secret_sha256: Digest::sha256(&n.to_be_bytes()),
        expires_wall_ms: 0,
    })
}

fn image(n: u128, called: &str, of: &str) -> Command {
    Command::Image(ImageCommand::Create {
        image: id(n),
        name: name(called),
        project: (!of.is_empty()).then(|| name(of)),
        files: Vec::new(),
        disk_mib: 0,
        origin: String::new(),
        holder: None,
    })
}

fn vm(n: u128, of: &str, spec: VmSpec) -> Command {
    let (vm, project, name, operation) = (id(n), name(of), name(&format!("vm{n}")), id(n));
    Command::Vm(VmCommand::Create { vm, project, name, spec: spec.into(), start: true, operation })
}

fn update(n: u128, patch: SpecPatch) -> Command {
    Command::Vm(VmCommand::Update { vm: id(n), patch: Box::new(patch), etag: None })
}

fn limits(of: &str, isolated: Option<bool>, offers: Option<Offers>) -> Command {
    let (name, quota, etag) = (name(of), Some(Quota::default()), None);
    Command::Project(ProjectCommand::Update { name, quota, offers, isolated, etag })
}

fn ask(world: &mut World, who: u128, command: Command) -> Result<(), Rejected> {
    world.apply(Principal::Credential(id(who)), None, command).reply.map(drop)
}

/// A cluster with projects red and blue. Red has a credential for each role. Blue has one object of each kind, all with
/// id 100.
fn world() -> World {
    let mut world = World::new();
    let roles = [(VIEWER, Role::Viewer), (OPERATOR, Role::Operator), (ADMIN, Role::Admin)];
    let people = roles.map(|(n, role)| credential(n, role.as_str(), role, "red"));
    let blue = [
        vm(100, "blue", spec()),
        image(100, "mine", "blue"),
        credential(100, "them", Role::Admin, "blue"),
        lock("blue", "disk"),
    ];
    let all = [project("red"), project("blue")].into_iter().chain(people).chain(blue);
    all.for_each(|command| drop(world.admin(command).unwrap()));
    world
}

fn lock(of: &str, called: &str) -> Command {
    let (lock, ticket, owner) = ((name(of), name(called)), id(1), "me".to_owned());
    Command::Lock(LockCommand::Acquire { lock, ticket, owner, ttl_ms: 5_000, wait_ms: 0 })
}

/// Every command on project `of` or on its objects with id `n`.
fn all(n: u128, of: &str) -> Vec<Command> {
    let (vm_id, operation, held) = (id(n), id(n + 5_000), (name(of), name("disk")));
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
            wish: CopyWish::default(),
            priority: 0,
            operation,
        },
        VmCommand::Migrate {
            vm: vm_id,
            to: Some(id(1)),
            wish: CopyWish::default(),
            priority: 0,
            operation,
        },
        VmCommand::Delete { vm: vm_id, etag: None, operation },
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
        vm(5_000, of, spec()),
        lock(of, "disk"),
        lock(of, "other"),
        Command::Lock(LockCommand::Renew { lock: held.clone(), fence }),
        Command::Lock(LockCommand::Release { lock: held, fence }),
        image(5_000, "mine", of),
        Command::Image(ImageCommand::Delete { image: id(n) }),
        credential(5_000, "them", Role::Viewer, of),
        Command::Credential(CredentialCommand::Revoke { credential: id(n) }),
        limits(of, Some(true), None),
        Command::Project(ProjectCommand::Delete { name: name(of) }),
        Command::MigrationPolicy(MigrationPolicyCommand::Set {
            name: name("p"),
            project: Some(name(of)),
            labels: Default::default(),
            terms: Terms::default(),
        }),
        Command::Alert(AlertCommand::Acknowledge { alert: (name("r"), Subject::Vm(id(n))) }),
    ];
    let vms = vms.into_iter().map(Command::Vm);
    vms.chain(operations.into_iter().map(Command::Operation)).chain(others).collect()
}

#[test]
fn objects_of_other_projects_look_like_missing_ones() {
    let mut world = world();
    let text = |refused: Rejected, n: u128, of: &str| {
        let id = id::<novacron_domain::id::VmKind>(n).to_string();
        (refused.reason, refused.message.replace(&id, "ID").replace(of, "PROJECT"))
    };
    for who in [VIEWER, OPERATOR, ADMIN] {
        for (theirs, missing) in all(100, "blue").into_iter().zip(all(777, "none")) {
            let asked = format!("{who}: {theirs:?}");
            let theirs = text(ask(&mut world, who, theirs).expect_err(&asked), 100, "blue");
            let missing = text(ask(&mut world, who, missing).expect_err(&asked), 777, "none");
            assert_eq!(theirs, missing, "{asked}");
            let reasons = [Reason::NotFound, Reason::PermissionDenied];
            assert!(reasons.contains(&theirs.0), "{asked}: {theirs:?}");
        }
    }
}

/// The samples concern the default project or the cluster. They cover every command, including future ones.
#[test]
fn no_command_reaches_outside_the_callers_project() {
    let mut world = world();
    for command in commands().into_iter().filter(|it| matches!(it.access(), Access::Role(_))) {
        let refused = ask(&mut world, ADMIN, command.clone()).expect_err(&format!("{command:?}"));
        let reasons = [Reason::NotFound, Reason::PermissionDenied];
        assert!(reasons.contains(&refused.reason), "{command:?}: {refused}");
    }
}

#[test]
fn project_roles_allow_only_their_commands() {
    let start = |n| Command::Vm(VmCommand::Start { vm: id(n), operation: id(6_000) });
    let to = |to| {
        let (wish, operation) = (CopyWish::default(), id(6_000));
        Command::Vm(VmCommand::Migrate { vm: id(200), to, wish, priority: 0, operation })
    };
    let pinned = VmSpec { host: Some(name("h1")), ..spec() };
    let drain =
        HostCommand::Schedule { host: id(1), schedule: Schedule::Cordoned, operation: None };
    let setting = SettingCommand::Set { key: Key::VotersMax, value: 3 };
    let delete_image = |n| Command::Image(ImageCommand::Delete { image: id(n) });
    let revoke = |n| Command::Credential(CredentialCommand::Revoke { credential: id(n) });
    let (denied, ok) = (Some(Reason::PermissionDenied), None);
    // A command, and the replies to a viewer, an operator and an admin of the project.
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
        (limits("red", None, None), [denied; 3]),
        (project("green"), [denied; 3]),
        (Command::Host(drain), [denied; 3]),
        (Command::Setting(setting), [denied; 3]),
    ];
    let mut world = world();
    world.admin(vm(200, "red", spec())).unwrap();
    for (command, expected) in table {
        for (who, expected) in [VIEWER, OPERATOR, ADMIN].into_iter().zip(expected) {
            let reply = ask(&mut world, who, command.clone());
            let reason = reply.as_ref().err().map(|refused| refused.reason);
            assert_eq!(reason, expected, "{who}: {command:?}: {reply:?}");
        }
    }
    // A cluster-wide role applies in every project.
    ask(&mut world, 2, vm(203, "red", spec())).unwrap();
}

#[test]
fn recreated_project_has_no_members() {
    let mut world = world();
    let delete = Command::Project(ProjectCommand::Delete { name: name("red") });
    world.admin(image(210, "own", "red")).unwrap();
    let refused = world.admin(delete.clone()).unwrap_err();
    assert_eq!(refused.message, "project red has 1 image; delete it first");
    world.admin(Command::Image(ImageCommand::Delete { image: id(210) })).unwrap();
    world.admin(delete).unwrap();
    let gone = world.state.revision();
    world.admin(project("red")).unwrap();
    // This revision hides the events of the earlier project from the new one's members.
    assert!(world.state.projects[&name("red")].made > gone);
    let refused = ask(&mut world, ADMIN, vm(200, "red", spec())).unwrap_err();
    assert_eq!(refused.reason, Reason::Unauthenticated);
    assert!(world.state.credentials.values().all(|row| row.scope.project() != Some(&name("red"))));
}

#[test]
fn project_gets_only_its_share_of_images_and_credentials() {
    let mut world = world();
    type Make = fn(u128, &str) -> Command;
    let image: Make = |n, of| image(n, &format!("i{n}"), of);
    let credential: Make = |n, of| credential(n, &format!("c{n}"), Role::Viewer, of);
    for (make, max) in [(image, limit::IMAGES_MAX), (credential, limit::CREDENTIALS_MAX)] {
        let share = (max * limit::PROJECT_SHARE_PERCENT / 100) as u128;
        let mut numbers = 10_000..=10_000 + share;
        let refused = numbers.find_map(|n| ask(&mut world, ADMIN, make(n, "red")).err()).unwrap();
        assert_eq!(refused.reason, Reason::QuotaExceeded);
        world.admin(make(20_000, "red")).unwrap();
        world.admin(make(20_001, "blue")).unwrap();
    }
}

#[test]
fn project_credentials_require_an_isolated_project() {
    let mut world = World::speaking(4);
    world.admin(project("old")).unwrap();
    world.state.protocol_version = 5;
    world.admin(project("new")).unwrap();
    let member = |n, of| credential(n, "ops", Role::Viewer, of);
    world.admin(member(20, "default")).unwrap();
    world.admin(member(21, "new")).unwrap();
    let refused = world.admin(member(22, "old")).unwrap_err();
    assert!(refused.message.contains("`novacron project update old --isolated true`"), "{refused}");
    world.admin(limits("old", Some(true), None)).unwrap();
    world.admin(member(22, "old")).unwrap();
    let refused = world.admin(limits("old", Some(false), None)).unwrap_err();
    assert_eq!(refused.message, "project old has 1 credentials; revoke them first");
    world.admin(Command::Credential(CredentialCommand::Revoke { credential: id(22) })).unwrap();
    world.admin(limits("old", Some(false), None)).unwrap();
    // A project's admin does not count as a remaining admin of the cluster.
    world.admin(credential(23, "boss", Role::Admin, "new")).unwrap();
    let last = world.admin(Command::Credential(CredentialCommand::Revoke { credential: id(1) }));
    assert_eq!(last.unwrap_err().reason, Reason::LastAdmin);
}

#[test]
fn members_use_only_offered_bridges_and_pools() {
    let mut world = world();
    let plugged = |bridges: &[&str]| {
        let bridges = bridges.iter().map(|bridge| Network::Bridge(name(bridge)));
        let networks = std::iter::once(Network::Nat).chain(bridges);
        networks.map(|network| Nic { network }).collect::<Vec<_>>()
    };
    let (bridges, pools) = ([name("br1")].into(), [name("fast")].into());
    let offers = Offers { bridges, pools, ..Offers::default() };
    world.admin(limits("red", None, Some(offers))).unwrap();
    // Bridges, a pool, and the field that is refused for a member.
    let table: [(&[&str], &str, &str); 5] = [
        (&[], "", ""),
        (&["br1"], "fast", ""),
        (&["br1", "br2"], "fast", "spec.nics[2].network"),
        (&["none"], "", "spec.nics[1].network"),
        (&[], "slow", "spec.pool"),
    ];
    for (n, (bridges, pool, wrong)) in (300..).zip(table) {
        let pool = (!pool.is_empty()).then(|| name(pool));
        let wanted = VmSpec { nics: plugged(bridges), pool, ..spec() };
        let reply = ask(&mut world, OPERATOR, vm(n, "red", wanted.clone()));
        let field = reply.err().map(|refused| refused.violations[0].field.clone());
        assert_eq!(field.unwrap_or_default(), wrong);
        ask(&mut world, 2, vm(n + 100, "red", wanted)).unwrap();
    }
    // A member may keep a bridge that a cluster admin connected, but may not add one that is not offered.
    let nics = |bridges| SpecPatch { nics: Some(plugged(bridges)), ..SpecPatch::default() };
    let vcpus = SpecPatch { vcpus: Some(2), ..SpecPatch::default() };
    ask(&mut world, OPERATOR, update(402, vcpus)).unwrap();
    ask(&mut world, OPERATOR, update(402, nics(&["br2"]))).unwrap();
    let refused = ask(&mut world, OPERATOR, update(402, nics(&["br2", "br3"]))).unwrap_err();
    assert_eq!(refused.violations[0].field, "spec.nics[2].network");
}

#[test]
fn members_narrow_the_hosts_by_offered_labels() {
    let mut world = world();
    let offers = Offers { host_labels: [name("zone").into()].into(), ..Offers::default() };
    world.admin(limits("red", None, Some(offers))).unwrap();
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
    for (n, (keys, domain, wrong)) in (300..).zip(table) {
        let wanted = VmSpec { placement: rules(keys, "a", domain), ..spec() };
        let reply = ask(&mut world, OPERATOR, vm(n, "red", wanted.clone()));
        let field = reply.err().map(|refused| refused.violations[0].field.clone());
        assert_eq!(field.unwrap_or_default(), wrong);
        ask(&mut world, 2, vm(n + 100, "red", wanted)).unwrap();
    }
    // A member may keep a label that a cluster admin set, but not change its value, which would select another host.
    let patch = |value| {
        let whole = VmSpec { placement: rules(&["serial"], value, ""), ..spec() };
        SpecPatch { whole: Some(whole.into()), ..SpecPatch::default() }
    };
    ask(&mut world, OPERATOR, update(402, patch("a"))).unwrap();
    let refused = ask(&mut world, OPERATOR, update(402, patch("b"))).unwrap_err();
    assert_eq!(refused.violations[0].field, serial);
}

#[test]
fn names_are_unique_only_within_their_scope() {
    let mut world = world();
    // Project blue already uses these names.
    ask(&mut world, ADMIN, credential(30, "them", Role::Viewer, "red")).unwrap();
    ask(&mut world, ADMIN, image(31, "mine", "red")).unwrap();
    world.admin(vm(40, "red", spec())).unwrap();
    ask(&mut world, ADMIN, image(32, "tiny", "red")).unwrap();
    // A project's own image takes precedence over the cluster's.
    let table =
        [("red", "mine", 31), ("blue", "mine", 100), ("red", "tiny", 32), ("blue", "tiny", 1)];
    for (n, (of, called, expected)) in (50..).zip(table) {
        world.admin(vm(n, of, VmSpec::new(name(called), 1, 64))).unwrap();
        assert_eq!(world.state.vms[&id(n)].image, id(expected), "{of} {called}");
    }
    let refused = world.admin(vm(60, "default", VmSpec::new(name("mine"), 1, 64))).unwrap_err();
    assert_eq!(refused.violations[0].field, "spec.image");
    // A VM keeps its image when a newer one takes the name. Only the cluster's `tiny` is a kernel.
    let cmdline = || SpecPatch { cmdline: Some("quiet".into()), ..SpecPatch::default() };
    world.admin(update(40, cmdline())).unwrap();
    assert_eq!(world.admin(update(52, cmdline())).unwrap_err().reason, Reason::Invalid);
}
