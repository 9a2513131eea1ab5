//! Browser sessions. A one-time code opens a single session. Each session belongs to one credential, and ends with it
//! or when idle.
//!
//! `Invite` stores a code, and `Open` starts a session, with or without one. Both are keyed by a credential and the
//! hash of a secret. Credential 2 is an operator and 3 a viewer. `None` from `send` or `open` means accepted.

use novacron_domain::{
    credential::CredentialCommand,
    envelope::Command,
    id::{CredentialId, Digest},
    limit::{
        SESSION_CODE_TTL_MS, SESSION_IDLE_MS, SESSION_RENEW_INTERVAL_MS,
        SESSIONS_PER_CREDENTIAL_MAX,
    },
    principal::Principal,
    rejected::Reason,
    session::{SessionCommand, SessionKey},
};

use crate::world::{World, id};

const VIEWER: u128 = 3;

fn key(credential: u128, secret: &str) -> SessionKey {
    (id(credential), Digest::sha256(secret.as_bytes()))
}

/// Sends the command with credential `caller`. Returns the reason if it is refused.
fn send(world: &mut World, caller: u128, command: SessionCommand) -> Option<Reason> {
    let caller: CredentialId = id(caller);
    let applied = world.apply(Principal::Credential(caller), None, Command::Session(command));
    applied.reply.err().map(|refused| refused.reason)
}

fn open(world: &mut World, secret: &str, code: Option<&str>) -> Option<Reason> {
    let code = code.map(|code| Digest::sha256(code.as_bytes()));
    send(world, VIEWER, SessionCommand::Open { session: key(VIEWER, secret), code })
}

fn is_open(world: &World, secret: &str) -> bool {
    let wall_ms = 1_700_000_000_000 + world.now_ms;
    world.state.session(&key(VIEWER, secret), false, wall_ms).is_some()
}

#[test]
fn code_opens_one_session_before_it_expires() {
    let mut world = World::new();
    for code in ["a", "b"] {
        assert_eq!(
            send(&mut world, VIEWER, SessionCommand::Invite { session: key(VIEWER, code) }),
            None
        );
        assert!(!is_open(&world, code), "a code is not a session");
    }
    let unknown = Some(Reason::Unauthenticated);
    assert_eq!(open(&mut world, "one", Some("a")), None);
    assert!(is_open(&world, "one"));
    assert_eq!(open(&mut world, "two", Some("a")), unknown, "used");
    assert_eq!(open(&mut world, "two", Some("one")), unknown, "a session is not a code");
    world.tick(SESSION_CODE_TTL_MS);
    assert_eq!(open(&mut world, "two", Some("b")), unknown, "too old");
    assert!(!is_open(&world, "two"));
}

#[test]
fn idle_session_expires() {
    let mut world = World::new();
    for secret in ["used", "left"] {
        assert_eq!(open(&mut world, secret, None), None);
    }
    let renew = || SessionCommand::Renew { session: key(VIEWER, "used") };
    let before = world.state.sessions.clone();
    assert_eq!(send(&mut world, VIEWER, renew()), None);
    assert_eq!(world.state.sessions, before, "an early renewal is not stored");
    world.tick(SESSION_RENEW_INTERVAL_MS + 1);
    assert_eq!(send(&mut world, VIEWER, renew()), None);
    world.tick(SESSION_IDLE_MS - SESSION_RENEW_INTERVAL_MS);
    assert!(is_open(&world, "used") && !is_open(&world, "left"));
    // Opening a session prunes the expired ones.
    assert_eq!(open(&mut world, "new", None), None);
    // `used` and `new` remain.
    assert_eq!(world.state.sessions.len(), 2);
    assert_eq!(
        send(&mut world, VIEWER, SessionCommand::End { session: key(VIEWER, "used") }),
        None
    );
    assert!(!is_open(&world, "used"));
}

#[test]
fn session_belongs_to_one_credential_and_ends_with_it() {
    let mut world = World::new();
    assert_eq!(open(&mut world, "one", None), None);
    for command in [
        SessionCommand::Open { session: key(VIEWER, "two"), code: None },
        SessionCommand::End { session: key(VIEWER, "one") },
    ] {
        assert_eq!(send(&mut world, 2, command), Some(Reason::PermissionDenied));
    }
    for n in 0..SESSIONS_PER_CREDENTIAL_MAX {
        world.tick(1);
        assert_eq!(open(&mut world, &format!("many-{n}"), None), None);
    }
    assert_eq!(world.state.sessions.len(), SESSIONS_PER_CREDENTIAL_MAX);
    assert!(!is_open(&world, "one"), "the session that expires first is evicted");
    world
        .apply_as_admin(Command::Credential(CredentialCommand::Revoke { credential: id(VIEWER) }))
        .unwrap();
    assert_eq!(open(&mut world, "late", None), Some(Reason::Unauthenticated));
    // Storing the operator's code prunes the viewer's sessions, so only that code remains.
    assert_eq!(send(&mut world, 2, SessionCommand::Invite { session: key(2, "c") }), None);
    assert_eq!(world.state.sessions.len(), 1, "the revoked credential has no sessions");
}
