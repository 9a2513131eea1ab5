//! The data key, which encrypts (seals) stored secrets: only one exists, its version only grows, and a rotation reseals
//! every secret.
//!
//! The key is stored twice: wrapped for the certificate authority (`by_authority`) and for the admins' recovery key
//! (`by_recovery`). The secrets here are providers' credentials. `World::new()` has no key and no provider.
//! `EtagMismatch` is the refusal for a command that is based on an outdated state.

use novacron_domain::{
    Revision,
    data_key::{DataKeyCommand, Resealed},
    envelope::{Command, Outcome},
    id::ProviderId,
    provider::{NewZone, ProviderCommand},
    rejected::{Reason, Rejected},
    rental::Spend,
    sealed::Sealed,
};

use crate::world::{World, id, name};

/// A stand-in for a secret that is sealed with key version `key`. `text` tells the secrets apart.
fn sealed(key: u32, text: u8) -> Sealed {
    Sealed { key, bytes: vec![text] }
}

/// Creates a data key. Without `resealed`, the existing secrets are abandoned.
fn create(
    world: &mut World,
    version: u32,
    resealed: Option<Resealed>,
) -> Result<Outcome, Rejected> {
    let (by_authority, by_recovery) = (vec![1], vec![2]);
    let create = DataKeyCommand::Create { version, by_authority, by_recovery, resealed };
    world.apply_as_admin(Command::DataKey(create))
}

/// These resealed credentials, marked as read from the current state.
fn resealed_now(
    world: &World,
    providers: impl IntoIterator<Item = (ProviderId, Sealed)>,
) -> Resealed {
    let providers = providers.into_iter().collect();
    Resealed {
        seen: world.state.revision(),
        providers,
        issuers: Default::default(),
        stores: Default::default(),
    }
}

/// Creates provider `n` with these credentials.
fn provider(world: &mut World, n: u128, credentials: Sealed) -> Result<Outcome, Rejected> {
    let zone = NewZone {
        host: id(100 + n),
        name: name(&format!("zone-{n}")),
        region: "r".into(),
        zone: "a".into(),
    };
    let create = ProviderCommand::Create {
        provider: id(n),
        name: name(&format!("p{n}")),
        kind: name("simulator"),
        endpoint: String::new(),
        account: format!("account {n}"),
        credentials,
        limit: Spend::default(),
        zones: vec![zone],
        options: Default::default(),
    };
    world.apply_as_admin(Command::Provider(create))
}

fn key_versions(world: &World) -> Vec<u32> {
    world.state.data_keys.keys().copied().collect()
}

#[test]
fn there_is_one_key_and_its_version_grows() {
    let mut world = World::new();
    assert_eq!(world.state.data_key(), None);
    // The requested version, whether it is accepted, and the versions that exist afterwards.
    for (version, is_accepted, expected) in [
        (0, false, vec![]),
        (2, false, vec![]),
        (1, true, vec![1]),
        (1, false, vec![1]),
        (3, false, vec![1]),
        (0, false, vec![1]),
        (2, true, vec![2]),
        (1, false, vec![2]),
        (u32::MAX, false, vec![2]),
    ] {
        let result = create(&mut world, version, None);
        let refused = result.as_ref().err().map(|refused| refused.reason);
        assert_eq!(refused, (!is_accepted).then_some(Reason::EtagMismatch), "{version}");
        assert_eq!(key_versions(&world), expected, "{version}");
    }
}

#[test]
fn rewrapping_the_key_changes_nothing_else() {
    let mut world = World::new();
    let wrap = |version| Command::DataKey(DataKeyCommand::Wrap { version, by_authority: vec![9] });
    assert_eq!(world.apply_as_admin(wrap(1)).unwrap_err().reason, Reason::EtagMismatch);
    create(&mut world, 1, None).unwrap();
    let old = world.state.data_key().unwrap().clone();
    assert_eq!(world.apply_as_admin(wrap(2)).unwrap_err().reason, Reason::EtagMismatch);
    world.apply_as_admin(wrap(1)).unwrap();
    let new = world.state.data_key().unwrap();
    assert_eq!(new.by_authority, [9]);
    assert_eq!((new.version, &new.by_recovery), (old.version, &old.by_recovery));
    assert_eq!(new.created_wall_ms, old.created_wall_ms);
}

#[test]
fn rotation_must_reseal_every_secret() {
    let mut world = World::new();
    create(&mut world, 1, None).unwrap();
    provider(&mut world, 1, sealed(1, 1)).unwrap();
    let before = resealed_now(&world, [(id(1), sealed(2, 11))]);
    provider(&mut world, 2, sealed(1, 2)).unwrap();
    // Refused if a secret was added or changed after the secrets were read, or if one was omitted.
    assert_eq!(create(&mut world, 2, Some(before)).unwrap_err().reason, Reason::EtagMismatch);
    let both = [(id(1), sealed(2, 11)), (id(2), sealed(2, 12))];
    let early = Resealed { seen: Revision::ZERO, ..resealed_now(&world, both.clone()) };
    assert_eq!(create(&mut world, 2, Some(early)).unwrap_err().reason, Reason::EtagMismatch);
    let partial = resealed_now(&world, [both[0].clone()]);
    assert_eq!(create(&mut world, 2, Some(partial)).unwrap_err().reason, Reason::EtagMismatch);

    // A resealed secret whose provider no longer exists is ignored.
    let deleted = (id(3), sealed(2, 13));
    let complete = resealed_now(&world, both.clone().into_iter().chain([deleted]));
    create(&mut world, 2, Some(complete)).unwrap();
    let credentials = |world: &World| {
        let rows = world.state.providers.values();
        rows.map(|row| row.credentials.clone()).collect::<Vec<_>>()
    };
    assert_eq!(credentials(&world), [sealed(2, 11), sealed(2, 12)]);

    // A secret sealed with the replaced key is refused, because it could never be opened.
    let late = provider(&mut world, 4, sealed(1, 4));
    assert_eq!(late.unwrap_err().reason, Reason::EtagMismatch);
    let (provider, stale) = (id(1), Some(sealed(1, 1)));
    let update = ProviderCommand::Update {
        provider,
        credentials: stale,
        limit: None,
        etag: None,
        budget_micros: Default::default(),
        options: None,
    };
    let late = world.apply_as_admin(Command::Provider(update));
    assert_eq!(late.unwrap_err().reason, Reason::EtagMismatch);

    // Secrets that cannot be opened are abandoned and do not block later rotations.
    create(&mut world, 3, None).unwrap();
    assert_eq!(credentials(&world), [sealed(2, 11), sealed(2, 12)]);
    let none = resealed_now(&world, []);
    create(&mut world, 4, Some(none)).unwrap();
    assert_eq!(key_versions(&world), [4]);
}
