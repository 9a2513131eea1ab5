//! The data key, which encrypts (seals) stored secrets: only one exists, its version only grows, and a rotation reseals
//! every secret.
//!
//! The key is stored twice: wrapped for the certificate authority (`by_authority`) and for the admins' recovery key
//! (`by_recovery`). `World::new()` has no key and no secret.
//! `EtagMismatch` is the refusal for a command that is based on an outdated state.

use novacron_domain::{
    Revision,
    backup_store::{NewStore, StoreCommand},
    cluster::PROTOCOL_VERSION,
    codec,
    data_key::{DataKeyCommand, Resealed},
    envelope::{Command, Outcome},
    id::ProviderId,
    issuer::{Issuer, IssuerCommand},
    limit,
    name::Name,
    provider::{NewZone, ProviderCommand},
    rejected::{Reason, Rejected},
    rental::Spend,
    sealed::Sealed,
};

use crate::{
    protection::backups::new_store,
    world::{World, id, name},
};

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
    Resealed { seen: world.state.revision(), providers, ..Resealed::default() }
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
        regions: None,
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

fn issuer(client_secret: Option<Sealed>) -> Issuer {
    Issuer {
        name: name("corp"),
        url: "https://id.example".to_owned(),
        client_id: "novacron".to_owned(),
        client_secret,
        groups_claim: "groups".to_owned(),
        scopes: String::new(),
        revision: Revision::ZERO,
    }
}

/// A cluster with data key 1, and one provider, issuer and store that have `secret`.
fn world_with(protocol: u32, secret: &Sealed) -> World {
    let mut world = World::at_protocol(protocol);
    create(&mut world, 1, None).unwrap();
    provider(&mut world, 1, secret.clone()).unwrap();
    let issuer = IssuerCommand::Create(issuer(Some(secret.clone())).into());
    world.apply_as_admin(Command::Issuer(issuer)).unwrap();
    let store =
        StoreCommand::Create(NewStore { secret: secret.clone(), ..new_store("nas") }.into());
    world.apply_as_admin(Command::BackupStore(store)).unwrap();
    world
}

/// Replaces every secret with `secret`, as a node reseals them.
fn reseal_all(world: &World, secret: &Sealed) -> Resealed {
    let mut resealed = resealed_now(world, []);
    world.state.secrets().for_each(|(owner, _)| resealed.insert(owner, secret.clone()));
    resealed
}

#[test]
fn rotation_never_undoes_a_concurrent_change() {
    let update = |secret| {
        let revision = world_with(7, &sealed(1, 1)).state.issuers[&name("corp")].revision;
        Command::Issuer(IssuerCommand::Update(Issuer { revision, ..issuer(secret) }.into()))
    };
    let delete = || Command::Issuer(IssuerCommand::Delete { name: name("corp") });
    let recreate = |secret| Command::Issuer(IssuerCommand::Create(issuer(secret).into()));
    let update_store = Command::BackupStore(StoreCommand::Update {
        store: name("nas"),
        access: Some(("/srv/nas".to_owned(), sealed(1, 9))),
        append_only: None,
        labels: None,
        cluster_backups: None,
        max_uploads: None,
        object_lock: None,
        as_of: None,
    });
    // Protocol 6 brings a removed secret back.
    let new = PROTOCOL_VERSION;
    let old = 6;
    let (all, others) = ("provider p1, issuer corp, store nas", "provider p1, store nas");
    // The changes between reading the secrets and the new key. Then the owners of secrets, or the one that refuses it.
    for (protocol, changes, expected) in [
        (new, vec![], Ok(all)),
        (new, vec![update(None)], Ok(others)),
        (new, vec![delete()], Ok(others)),
        (new, vec![delete(), recreate(None)], Ok(others)),
        (old, vec![delete(), recreate(None)], Ok(all)),
        (new, vec![update(Some(sealed(1, 9)))], Err("issuer corp")),
        (new, vec![delete(), recreate(Some(sealed(1, 9)))], Err("issuer corp")),
        (new, vec![update_store], Err("store nas")),
    ] {
        let mut world = world_with(protocol, &sealed(1, 1));
        let resealed = reseal_all(&world, &sealed(2, 2));
        for change in changes.clone() {
            world.apply_as_admin(change).unwrap();
        }
        match (create(&mut world, 2, Some(resealed)), expected) {
            (Ok(_), Ok(expected)) => {
                let owners = world.state.secrets().map(|(owner, _)| owner.to_string());
                assert_eq!(owners.collect::<Vec<_>>().join(", "), expected, "{changes:?}");
                assert!(world.state.secrets().all(|(_, secret)| *secret == sealed(2, 2)));
            }
            (Err(refused), Err(owner)) => {
                assert!(refused.message.starts_with(owner), "{refused:?}")
            }
            (result, _) => panic!("{changes:?}: {result:?}"),
        }
    }
}

#[test]
fn backup_has_only_the_current_key_and_secrets() {
    let secret = |key, text: &str| Sealed { key, bytes: text.into() };
    let mut world = world_with(PROTOCOL_VERSION, &secret(1, "first secret"));
    for (version, text) in [(2, "second"), (3, "third")] {
        let create = DataKeyCommand::Create {
            version,
            by_authority: format!("{text} key for the authority").into(),
            by_recovery: format!("{text} key for recovery").into(),
            resealed: Some(reseal_all(&world, &secret(version, &format!("{text} secret")))),
        };
        world.apply_as_admin(Command::DataKey(create)).unwrap();
    }
    let backup = world.state.without_past_secrets();
    assert!(backup.rows().eq(world.state.rows()));
    assert_eq!(backup.events.len(), world.state.events.len());
    let bytes: Vec<u8> = backup.records().flat_map(|record| codec::encode(&record)).collect();
    let text = String::from_utf8_lossy(&bytes);
    for (part, count) in [
        ("first secret", 0),
        ("second secret", 0),
        ("second key", 0),
        ("third secret", 3),
        ("third key", 2),
    ] {
        assert_eq!(text.matches(part).count(), count, "{part}");
    }
}

/// A driver that is created again loses its calls in flight and its lease.
#[test]
fn drivers_are_kept_after_a_rotation_but_not_after_new_credentials() {
    #[derive(Clone, Copy, Debug)]
    enum Step {
        Rotate,
        Update,
    }
    use Step::{Rotate, Update};
    for (steps, is_kept) in [
        (&[Rotate][..], true),
        (&[Rotate, Rotate], true),
        (&[Update], false),
        (&[Rotate, Update], false),
        (&[Update, Rotate], false),
    ] {
        let mut world = world_with(PROTOCOL_VERSION, &sealed(1, 1));
        let before = world.state.providers[&id(1)].clone();
        for step in steps {
            world.tick(1);
            let key = world.state.data_key().unwrap().version;
            match step {
                Rotate => {
                    let resealed = reseal_all(&world, &sealed(key + 1, 2));
                    create(&mut world, key + 1, Some(resealed))
                }
                Update => world.apply_as_admin(Command::Provider(ProviderCommand::Update {
                    provider: id(1),
                    credentials: Some(sealed(key, 3)),
                    limit: None,
                    etag: None,
                    budget_micros: Default::default(),
                    options: None,
                    regions: None,
                })),
            }
            .unwrap();
        }
        assert_eq!(world.state.providers[&id(1)].has_same_access(&before), is_kept, "{steps:?}");
    }
}

#[test]
fn largest_rotation_fits_into_a_command() {
    const NONCE_AND_TAG_BYTES: usize = 28;
    let bytes = vec![0xff; limit::SECRET_BYTES_MAX + NONCE_AND_TAG_BYTES];
    let secret = Sealed { key: u32::MAX, bytes };
    let named = |count: usize| {
        (0..count).map(|n| (Name::new(&format!("n{n:062}")).unwrap(), secret.clone())).collect()
    };
    let resealed = Resealed {
        seen: Revision::ZERO,
        providers: (0..).take(limit::PROVIDERS_MAX).map(|n| (id(n), secret.clone())).collect(),
        issuers: named(limit::ISSUERS_MAX),
        stores: named(limit::BACKUP_STORES_MAX),
        receivers: named(limit::RECEIVERS_MAX),
        disk_secret: None,
    };
    assert!(codec::encode(&resealed).len() + 4096 < limit::COMMAND_BYTES_MAX);
}
