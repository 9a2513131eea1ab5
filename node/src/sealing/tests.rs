//! Tests of sealing, key rotation and recovery.

use domain::{
    Revision, data_key::DataKeyCommand, id::ProviderId, issuer::Issuer, name::Name,
    provider::Provider, rental::Spend,
};
use newtype_uuid::{GenericUuid, TypedUuid};

use super::*;

const TEXT: &[u8] = b"hunter2";

fn sealer() -> Sealer {
    Sealer::new(&CertAuthority::create("c").unwrap().into())
}

/// Returns the state that the state machine would have after the command.
fn after(state: &State, command: DataKeyCommand) -> State {
    let (mut state, revision) = (state.clone(), Revision::ZERO);
    match command {
        DataKeyCommand::Create { version, by_authority, by_recovery, resealed } => {
            let (created_wall_ms, disk_secret) =
                (1, resealed.as_ref().and_then(|it| it.disk_secret.clone()));
            let row = DataKey {
                version,
                by_authority,
                by_recovery,
                created_wall_ms,
                revision,
                disk_secret,
            };
            state.data_keys = Default::default();
            state.data_keys.insert(version, row.into());
            let (providers, issuers) =
                resealed.map(|all| (all.providers, all.issuers)).unwrap_or_default();
            for (id, credentials) in providers {
                let row = Provider { credentials, ..Provider::clone(&state.providers[&id]) };
                state.providers.insert(id, row.into());
            }
            for (name, secret) in issuers {
                let client_secret = Some(secret);
                let row = Issuer { client_secret, ..Issuer::clone(&state.issuers[&name]) };
                state.issuers.insert(name, row.into());
            }
        }
        DataKeyCommand::Wrap { version, by_authority } => {
            let row = DataKey { by_authority, ..DataKey::clone(&state.data_keys[&version]) };
            state.data_keys.insert(version, row.into());
        }
    }
    state
}

fn provider(state: &mut State, id: ProviderId, credentials: Sealed) {
    let row = Provider {
        trusts_hosts: false,
        id,
        name: Name::new("p").unwrap(),
        kind: Name::new("simulator").unwrap(),
        endpoint: String::new(),
        account: String::new(),
        credentials,
        credentials_wall_ms: 0,
        limit: Spend::default(),
        images: Default::default(),
        prices: Default::default(),
        epoch: 1,
        refusal: None,
        updated: Revision::ZERO,
        budget_micros: None,
        options: Default::default(),
        revision: Revision::ZERO,
    };
    state.providers.insert(id, row.into());
}

#[test]
fn secret_opens_only_for_its_object_and_key() {
    let sealer = sealer();
    let (create, _) = sealer.create_key(&State::default(), 0, false).unwrap();
    let state = after(&State::default(), create);
    let sealed = sealer.seal(&state, TEXT, "a").unwrap();
    let again = sealer.seal(&state, TEXT, "a").unwrap();
    assert_ne!(sealed, again, "equal secrets look equal");
    let corrupted = |at: usize| {
        let mut sealed = sealed.clone();
        sealed.bytes[at] ^= 1;
        sealed
    };
    let short = |length: usize| Sealed { key: 1, bytes: sealed.bytes[..length].to_vec() };
    let check = |what: &str, sealed: &Sealed, bound_to: &str, expected: Result<&[u8], &str>| match (
        sealer.open(&state, sealed, bound_to),
        expected,
    ) {
        (Ok(text), Ok(expected)) => assert_eq!(text, expected, "{what}"),
        (Err(error), Err(expected)) => assert!(error.contains(expected), "{what}: {error}"),
        (opened, _) => panic!("{what}: {opened:?}"),
    };
    check("itself", &sealed, "a", Ok(TEXT));
    check("another binding", &sealed, "b", Err("belongs to something else"));
    check("another version", &Sealed { key: 2, ..sealed.clone() }, "a", Err("discarded"));
    (0..sealed.bytes.len()).for_each(|at| check("bent", &corrupted(at), "a", Err("is damaged")));
    (0..sealed.bytes.len()).for_each(|length| check("cut", &short(length), "a", Err("is damaged")));

    let long = vec![0; limit::SECRET_BYTES_MAX + 1];
    assert_eq!(sealer.seal(&state, &long, "a").unwrap_err().reason, Reason::Invalid);
    let early = sealer.seal(&State::default(), TEXT, "a").unwrap_err();
    assert_eq!(early.reason, Reason::SecretsLocked);
    assert!(early.message.contains("novacron secret init"), "{}", early.message);
}

#[test]
fn another_authority_needs_the_recovery_key() {
    let (old, new) = (sealer(), sealer());
    let (create, recovery_key) = old.create_key(&State::default(), 0, false).unwrap();
    let state = after(&State::default(), create);
    let sealed = old.seal(&state, TEXT, "a").unwrap();
    assert_eq!((old.status(&state), new.status(&state)), ("ready", "locked"));
    assert!(new.open(&state, &sealed, "a").unwrap_err().contains("novacron secret unlock"));
    assert_eq!(new.seal(&state, TEXT, "a").unwrap_err().reason, Reason::SecretsLocked);
    assert_eq!(new.create_key(&state, 1, false).unwrap_err().reason, Reason::SecretsLocked);

    let (_, another) = old.create_key(&state, 1, false).unwrap();
    for wrong in ["", "ncr.", "ncr.AAAA", &recovery_key[4..], &another, &recovery_key[..46]] {
        let refused = new.unlock(&state, wrong).unwrap_err();
        assert_eq!(refused.violations[0].field, "recovery_key", "{wrong}");
        assert!(wrong.len() < 5 || !refused.message.contains(wrong), "{}", refused.message);
    }
    let unlocked = after(&state, new.unlock(&state, &format!(" {recovery_key}\n")).unwrap());
    assert_eq!(new.open(&unlocked, &sealed, "a").unwrap(), TEXT);
    assert_eq!((old.status(&unlocked), new.status(&unlocked)), ("locked", "ready"));
}

#[test]
fn new_key_reseals_all_secrets() {
    let sealer = sealer();
    let (create, first) = sealer.create_key(&State::default(), 0, false).unwrap();
    let mut state = after(&State::default(), create);
    let id: ProviderId = TypedUuid::from_untyped_uuid(uuid::Uuid::from_u128(7));
    let sealed = sealer.seal(&state, TEXT, &id.to_string()).unwrap();
    provider(&mut state, id, sealed);

    let (create, second) = sealer.create_key(&state, 1, false).unwrap();
    let state = after(&state, create);
    let credentials = &state.providers[&id].credentials;
    assert_eq!(credentials.key, 2);
    assert_eq!(sealer.open(&state, credentials, &id.to_string()).unwrap(), TEXT);
    assert!(sealer.unlock(&state, &first).is_err() && sealer.unlock(&state, &second).is_ok());

    // Under another authority, without the recovery key, secrets are lost but do not block later rotations.
    let other = self::sealer();
    let (create, _) = other.create_key(&state, 2, true).unwrap();
    let state = after(&state, create);
    let lost = other.open(&state, &state.providers[&id].credentials, &id.to_string());
    assert!(lost.unwrap_err().contains("enter it again"));
    let (create, _) = other.create_key(&state, 3, false).unwrap();
    assert_eq!(other.status(&after(&state, create)), "ready");
}

#[test]
fn hash_of_a_secret_differs_between_clusters() {
    let (one, other) = (sealer(), sealer());
    assert_eq!(one.keyed_hash(TEXT), one.keyed_hash(TEXT));
    assert_ne!(one.keyed_hash(TEXT), one.keyed_hash(b"hunter3"));
    assert_ne!(one.keyed_hash(TEXT), other.keyed_hash(TEXT));
}

/// Golden bytes, made by an independent implementation. Every later release must open them.
#[test]
fn golden_sealed_secret_still_opens() {
    let by_recovery = hex::decode(
        "010101010101010101010101e861641e6f88906f82b54aa60fddbbd60a30e70c346fa9edb43799d518986d9d0158081dadcce958142647f2e987ad86",
    ).unwrap();
    let bytes =
        hex::decode("0202020202020202020202029a552e81373aadb873da6a09492fb3d6479bc61c08f07e")
            .unwrap();
    let (version, by_authority, revision) = (3, Vec::new(), Revision::ZERO);
    let row = DataKey {
        version,
        by_authority,
        by_recovery,
        created_wall_ms: 1,
        revision,
        disk_secret: None,
    };
    let mut state = State::default();
    state.data_keys.insert(version, row.into());
    let sealer = sealer();
    let unlock = sealer.unlock(&state, "ncr.BwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwc");
    let state = after(&state, unlock.unwrap());
    assert_eq!(sealer.open(&state, &Sealed { key: version, bytes }, "a").unwrap(), TEXT);
}

#[test]
fn new_key_reseals_secrets_of_issuers() {
    let sealer = sealer();
    let (first, _) = sealer.create_key(&State::default(), 0, false).unwrap();
    let mut state = after(&State::default(), first);
    let name = Name::new("corp").unwrap();
    let binding = Issuer::secret_context(&name);
    let issuer = Issuer {
        name: name.clone(),
        url: "https://id.example".to_owned(),
        client_id: "novacron".to_owned(),
        client_secret: Some(sealer.seal(&state, TEXT, &binding).unwrap()),
        groups_claim: "groups".to_owned(),
        scopes: String::new(),
        revision: Revision::ZERO,
    };
    state.issuers.insert(name.clone(), issuer.into());
    let (second, _) = sealer.create_key(&state, 1, false).unwrap();
    let state = after(&state, second);
    let secret = state.issuers[&name].client_secret.as_ref().unwrap();
    assert_eq!(secret.key, 2);
    assert_eq!(sealer.open(&state, secret, &binding).unwrap(), TEXT);
}

#[test]
fn client_token_opens_only_unaltered_and_for_its_purpose() {
    let (ours, others) = (sealer(), sealer());
    let token = ours.seal_token(TEXT, "a");
    let first = if token.starts_with('A') { 'B' } else { 'A' };
    let corrupted = format!("{first}{}", &token[1..]);
    for (sealer, text, purpose, expected) in [
        (&ours, token.as_str(), "a", Some(TEXT)),
        (&ours, token.as_str(), "b", None),
        (&others, token.as_str(), "a", None),
        (&ours, corrupted.as_str(), "a", None),
        (&ours, "", "a", None),
        (&ours, "?", "a", None),
    ] {
        assert_eq!(sealer.open_token(text, purpose).as_deref(), expected, "{text} {purpose}");
    }
}

#[test]
fn disk_keys_outlive_rotations_and_open_with_an_older_backup() {
    let (old, new) = (sealer(), sealer());
    let mut empty = State::default();
    empty.protocol_version = domain::cluster::PROTOCOL_VERSION;
    let (create, recovery_key) = old.create_key(&empty, 0, false).unwrap();
    let backup = after(&empty, create);
    let rotate =
        |state: &State, version| after(state, old.create_key(state, version, false).unwrap().0);
    let rotated = rotate(&rotate(&backup, 1), 2);
    let [one, two] =
        [1, 2].map(|n| format!("00000000-0000-4000-8000-00000000000{n}").parse().unwrap());
    let key = old.disk_key(&rotated, one).unwrap();
    assert_ne!(old.disk_key(&rotated, two).unwrap(), key);
    assert!(new.disk_key(&backup, one).unwrap_err().contains("novacron secret unlock"));
    let restored = after(&backup, new.unlock(&backup, &recovery_key).unwrap());
    assert_eq!(new.disk_key(&restored, one).unwrap(), key);
}
