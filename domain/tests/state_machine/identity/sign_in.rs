//! Sign-in: a user gets a member's role in the chosen scope, for as long as the member has that role.
//!
//! A member gives a user or group of an issuer (an identity provider, here `corp`) a role in a project or in the whole
//! cluster. A sign-in creates a login, a credential that expires; logins have ids from 100. Credential 1 is the
//! cluster's permanent admin. An empty project name means the cluster, or at a sign-in that no project was chosen.

use novacron_domain::{
    Revision,
    credential::{Credential, CredentialCommand, Emergency, SignIn},
    envelope::Command,
    id::{CredentialId, Digest},
    issuer::{Issuer, IssuerCommand},
    limit::{EMERGENCY_TTL_MS, LOGIN_TTL_MS, LOGINS_PER_USER_MAX},
    member::{MemberCommand, MemberIdentity, MemberKey},
    principal::{Principal, Role},
    project::ProjectCommand,
    rejected::Reason,
    scope::Scope,
};

use crate::world::{World, id, name};

const ADMIN: Role = Role::Admin;
const OPERATOR: Role = Role::Operator;
const VIEWER: Role = Role::Viewer;

fn scope(project: &str) -> Scope {
    if project.is_empty() { Scope::Cluster } else { Scope::Project(name(project)) }
}

/// A group if the name begins with `#`, otherwise a user.
fn member(project: &str, identity: &str) -> MemberKey {
    let identity = match identity.strip_prefix('#') {
        Some(group) => MemberIdentity::Group(group.to_owned()),
        None => MemberIdentity::User(identity.to_owned()),
    };
    (scope(project), name("corp"), identity)
}

fn set_member(world: &mut World, project: &str, identity: &str, role: Role) {
    let member = member(project, identity);
    world
        .apply_as_admin(Command::Member(MemberCommand::Set { member, role, grant: None }))
        .unwrap();
}

fn issuer(issuer_name: &str) -> Command {
    Command::Issuer(IssuerCommand::Create(Box::new(Issuer {
        name: name(issuer_name),
        url: format!("https://{issuer_name}.example.com"),
        client_id: "novacron".to_owned(),
        client_secret: None,
        groups_claim: "groups".to_owned(),
        scopes: String::new(),
        revision: Revision::ZERO,
    })))
}

/// A cluster with projects red and blue, and an issuer whose users and groups have roles in them and in the cluster.
fn world() -> World {
    let mut world = World::new();
    for project in ["red", "blue"] {
        let name = name(project);
        world.apply_as_admin(Command::Project(ProjectCommand::Create { name })).unwrap();
    }
    world.apply_as_admin(issuer("corp")).unwrap();
    set_member(&mut world, "", "root", ADMIN);
    set_member(&mut world, "", "#staff", VIEWER);
    set_member(&mut world, "red", "ann", VIEWER);
    set_member(&mut world, "red", "#red-team", OPERATOR);
    set_member(&mut world, "blue", "#blue-team", ADMIN);
    world
}

/// Signs a user in with the n-th token. Returns the credential, or the reason for the refusal.
fn sign_in(
    world: &mut World,
    n: u128,
    subject: &str,
    groups: &[&str],
    project: &str,
) -> Result<Credential, Reason> {
    let credential: CredentialId = id(n);
    let command = SignIn {
        credential,
        name: name(&format!("login-{n}")),
        issuer: name("corp"),
        subject: subject.to_owned(),
        groups: groups.iter().map(|group| (*group).to_owned()).collect(),
        project: (!project.is_empty()).then(|| name(project)),
        secret_sha256: Digest::sha256(b"secret"),
        token_sha256: Digest::sha256(&n.to_be_bytes()),
    };
    let command = Command::Credential(CredentialCommand::SignIn(Box::new(command)));
    let applied = world.apply(Principal::Node(1), None, command);
    applied.reply.map_err(|refused| refused.reason)?;
    Ok(Credential::clone(&world.state.credentials[&credential]))
}

fn is_valid(world: &World, n: u128) -> bool {
    let row = &world.state.credentials[&id(n)];
    row.is_valid(1_700_000_000_000 + world.now_ms)
}

#[test]
fn user_gets_the_highest_role_in_the_chosen_scope() {
    let mut world = world();
    let denied = Err(Reason::PermissionDenied);
    // The user, their groups, the chosen project, and the resulting scope and role.
    for (n, (subject, groups, project, expected)) in (100..).zip([
        ("root", vec![], "", Ok(("", ADMIN))),
        ("root", vec![], "red", Ok(("red", ADMIN))),
        ("ann", vec![], "", Ok(("red", VIEWER))),
        ("ann", vec!["red-team"], "", Ok(("red", OPERATOR))),
        ("ann", vec!["staff", "red-team"], "", Ok(("", VIEWER))),
        ("ann", vec!["staff", "red-team"], "red", Ok(("red", OPERATOR))),
        ("ann", vec!["staff"], "blue", Ok(("blue", VIEWER))),
        // She has roles in two projects, so she must choose one.
        ("ann", vec!["blue-team"], "", Err(Reason::Invalid)),
        ("ann", vec!["blue-team"], "blue", Ok(("blue", ADMIN))),
        ("ann", vec![], "blue", denied),
        ("eve", vec![], "", denied),
        // A group does not get the role of a user with the same name, nor the reverse.
        ("eve", vec!["ann", "root"], "", denied),
        ("staff", vec![], "", denied),
        ("root", vec![], "green", Err(Reason::NotFound)),
    ]) {
        let found = sign_in(&mut world, n, subject, &groups, project);
        let found = found.map(|row| (row.scope, row.role));
        let expected = expected.map(|(project, role)| (scope(project), role));
        assert_eq!(found, expected, "{subject} {groups:?} {project}");
    }
}

#[test]
fn login_ends_when_its_role_changes() {
    let change = |member, role| Command::Member(MemberCommand::Set { member, role, grant: None });
    let remove = |member| Command::Member(MemberCommand::Remove { member });
    let staff = member("", "#staff");
    // An admin's command, and whether it ends ann's login as a viewer of the cluster through the group `staff`.
    for (what, ends) in [
        (remove(staff.clone()), true),
        (change(staff.clone(), OPERATOR), true),
        (change(staff, VIEWER), false),
        (remove(member("red", "ann")), false),
        (Command::Issuer(IssuerCommand::Delete { name: name("corp") }), true),
        (Command::Project(ProjectCommand::Delete { name: name("red") }), false),
        (Command::Credential(CredentialCommand::Revoke { credential: id(100) }), true),
    ] {
        let mut world = world();
        sign_in(&mut world, 100, "ann", &["staff"], "").unwrap();
        world.apply_as_admin(what.clone()).unwrap();
        assert_eq!(is_valid(&world, 100), !ends, "{what:?}");
    }
    // A new project does not inherit the members of a deleted one with the same name.
    let mut world = world();
    sign_in(&mut world, 100, "ann", &[], "red").unwrap();
    for command in
        [ProjectCommand::Delete { name: name("red") }, ProjectCommand::Create { name: name("red") }]
    {
        world.apply_as_admin(Command::Project(command)).unwrap();
    }
    assert!(!world.state.credentials.contains_key(&id(100)));
    assert_eq!(sign_in(&mut world, 101, "ann", &[], "red"), Err(Reason::PermissionDenied));
}

#[test]
fn token_signs_in_once_and_the_login_expires() {
    let mut world = world();
    sign_in(&mut world, 100, "root", &[], "").unwrap();
    assert_eq!(sign_in(&mut world, 100, "root", &[], ""), Err(Reason::Unauthenticated));
    world.tick(LOGIN_TTL_MS - 1_000);
    assert!(is_valid(&world, 100));
    assert_eq!(sign_in(&mut world, 100, "root", &[], ""), Err(Reason::Unauthenticated));
    world.tick(1_000);
    assert!(!is_valid(&world, 100));
    // The expired login still counts towards root's limit. Other users are not affected.
    for n in 1..LOGINS_PER_USER_MAX {
        sign_in(&mut world, 100 + n as u128, "root", &[], "").unwrap();
    }
    assert_eq!(sign_in(&mut world, 999, "root", &[], ""), Err(Reason::LimitReached));
    sign_in(&mut world, 1_000, "ann", &[], "").unwrap();
    // Logins that expired long ago are deleted.
    world.tick(3 * 24 * 3_600_000);
    sign_in(&mut world, 1_001, "root", &[], "").unwrap();
    assert!(!world.state.credentials.contains_key(&id(100)));
}

#[test]
fn users_can_sign_out_only_themselves() {
    let mut world = world();
    sign_in(&mut world, 100, "root", &[], "").unwrap();
    sign_in(&mut world, 101, "ann", &[], "").unwrap();
    let sign_out = |n| Command::Credential(CredentialCommand::SignOut { credential: id(n) });
    let denied = Some(Reason::PermissionDenied);
    // The caller, and the credential to sign out. Credential 1 is not a login.
    for (caller, target, expected) in [(1, 1, denied), (100, 101, denied), (101, 101, None)] {
        let applied = world.apply(Principal::Credential(id(caller)), None, sign_out(target));
        assert_eq!(
            applied.reply.err().map(|refused| refused.reason),
            expected,
            "{caller} {target}"
        );
    }
    assert!(is_valid(&world, 100) && !is_valid(&world, 101));
    // A login does not count as a remaining admin, because its identity provider may be down.
    let revoke = Command::Credential(CredentialCommand::Revoke { credential: id(1) });
    assert_eq!(world.apply_as_admin(revoke).unwrap_err().reason, Reason::LastAdmin);
}

#[test]
fn emergency_access_lasts_an_hour_and_does_not_count_as_an_admin() {
    let mut world = World::new();
    let emergency = Emergency {
        credential: id(100),
        name: name("emergency-1"),
        reason: "nobody is there".to_owned(),
        secret_sha256: Digest::sha256(b"secret"),
    };
    let command = Command::Credential(CredentialCommand::Emergency(Box::new(emergency)));
    // Only a node can verify that a caller is root on it, so even an admin cannot send this command.
    assert_eq!(world.apply_as_admin(command.clone()).unwrap_err().reason, Reason::PermissionDenied);
    world.apply_as_node(command).unwrap();
    let row = &world.state.credentials[&id(100)];
    assert_eq!((row.role, &row.scope), (ADMIN, &Scope::Cluster));
    let revoke = Command::Credential(CredentialCommand::Revoke { credential: id(1) });
    assert_eq!(world.apply_as_admin(revoke).unwrap_err().reason, Reason::LastAdmin);
    world.tick(EMERGENCY_TTL_MS - 1_000);
    assert!(is_valid(&world, 100));
    world.tick(1_000);
    assert!(!is_valid(&world, 100));
}
