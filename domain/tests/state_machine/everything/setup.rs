//! The clusters at the beginning of a walk. Cluster n has the id 70 + n, and is provider 20 + n of the others.

use novacron_domain::{
    backup_policy::{BackupPolicyCommand, Retention, Rules as PolicyRules},
    backup_store::{NewStore, StoreCommand},
    cluster::ClusterCommand,
    data_key::DataKeyCommand,
    id::{ClusterId, Digest},
    image::{File, FileKind, ImageCommand},
    network::{NetworkCommand, NetworkSpec, Prefix},
    node::{HealthReport, NodeCommand},
    project::Offers,
    provider::ProviderCommand,
    remote::Destination,
    standby::{Rules, StandbyCommand, Witness},
    vm_group::HealthCheck,
};

use super::*;
use crate::{
    protection::backups::{daily, new_store, update_project},
    sites::remote::other_site,
    world::{World, create_provider, health},
};

pub const SITE_LEASE_S: u32 = 40;
const NAMES: [&str; 3] = ["ber", "muc", "ham"];

pub fn cluster_id(at: usize) -> ClusterId {
    id(70 + at as u128)
}

/// The other site, as a site's provider.
pub fn destination(at: usize, keep_s: u32) -> Destination {
    Destination { provider: id(21 - at as u128), keep_s, ..other_site() }
}

pub fn set_standby(at: usize, has_witness: bool) -> Command {
    let (check, checks) = (Some(HealthCheck::Agent), [].into());
    let rules = Rules { rpo_s: 60, rto_s: 600, check, checks, timeout_s: 30, rehearsals: None };
    let witness =
        has_witness.then(|| Witness { provider: id(22), project: project(), ttl_s: SITE_LEASE_S });
    Command::Standby(StandbyCommand::Set(project(), destination(at, 3_600), rules.into(), witness))
}

pub fn add_peer(to: usize) -> Command {
    let mut provider = create_provider(20 + to as u128, NAMES[to], &[20 + to as u128]);
    if let ProviderCommand::Create { kind, account, zones, .. } = &mut provider {
        (*kind, *account) = (name("novacron"), cluster_id(to).to_string());
        zones[0].region = project().to_string();
    }
    Command::Provider(provider)
}

/// Backups, snapshots, and replicas that are as often older than a standby's checkpoint as newer.
pub fn set_policies() -> [Command; 3] {
    let backups = PolicyRules { every_s: 240, max_age_s: 600, ..daily() };
    let keep = Retention::default();
    let replicas = PolicyRules { store: None, replica: true, every_s: 60, keep, ..backups.clone() };
    let keep = Retention { last: 1, ..Retention::default() };
    let snapshots = PolicyRules { store: None, keep, ..backups.clone() };
    [("backups", backups), ("replicas", replicas), ("snapshots", snapshots)].map(
        |(policy, rules)| {
            let (name, labels, rules) = (name(policy), Default::default(), rules.into());
            Command::BackupPolicy(BackupPolicyCommand::Set { name, project: None, labels, rules })
        },
    )
}

fn site(at: usize) -> Site {
    let mut world = World::at_protocol(6);
    let cluster = world.state.cluster.as_mut().unwrap();
    (cluster.id, cluster.name) = (cluster_id(at), name(NAMES[at]));
    let (by_authority, by_recovery) = (vec![1], vec![2]);
    let key = DataKeyCommand::Create { version: 1, by_authority, by_recovery, resealed: None };
    world.apply_as_admin(Command::DataKey(key)).unwrap();
    if at != WITNESS {
        world.add_provider();
        let offers = world.state.projects[&project()].offers.clone();
        update_project(&mut world, None, Some(Offers { pools: [name("fast")].into(), ..offers }));
    }
    Site {
        state: world.state,
        saved: None,
        is_off: false,
        has_quorum: true,
        is_store_down: false,
        boots: BTreeMap::new(),
        guests: BTreeMap::new(),
        reported: BTreeMap::new(),
        deadline_ms: 0,
    }
}

impl Walk {
    /// `ber` runs three VMs, and each site is the other's standby.
    pub(super) fn new(seed: u64, protocol: u32) -> Walk {
        let mut walk = Walk {
            rng: Rng(seed),
            now_ms: 1_000,
            last_id: 0,
            sites: [0, 1, 2].map(site),
            is_cut: [false; 3],
            is_careful: seed.is_multiple_of(2),
            trusted: BTreeSet::new(),
            terms: BTreeMap::new(),
            steps_twice: BTreeMap::new(),
            kinds: BTreeMap::new(),
            violations: BTreeMap::new(),
        };
        for at in 0..3 {
            let report = HealthReport { protocol_max: protocol, ..health(1) };
            walk.try_send(at, Command::Node(NodeCommand::Report(report.into())));
            walk.try_send(at, Command::Cluster(ClusterCommand::Raise { to: protocol }));
            walk.heal(at);
        }
        walk.step(1);
        for at in 0..2 {
            let store = NewStore { operation: walk.new_id(), ..new_store("vault") };
            let spec = NetworkSpec {
                prefix: Some(Prefix::around([10, 201, 0, 0], 24)),
                ..Default::default()
            };
            let first = [
                add_peer(1 - at),
                add_peer(WITNESS),
                Command::BackupStore(StoreCommand::Create(store.into())),
                Command::Network(NetworkCommand::Create {
                    network: (project(), name("lan")),
                    spec,
                }),
                image(2, "disk2"),
                image(3, "disk3"),
                image(4, "canary"),
                placeholder(5, "adopted"),
                // The cluster would give it the id 1, which `tiny` has here.
                placeholder(6, novacron_domain::vm::EMPTY_IMAGE),
                set_standby(at, seed % 4 >= 2),
            ];
            for command in first.into_iter().chain(set_policies()) {
                walk.send(at, command).unwrap();
            }
        }
        (0..3).for_each(|_| walk.create_vm(0));
        walk.create_group(usize::from(seed.is_multiple_of(3)));
        (0..4).for_each(|_| walk.step(6));
        if seed % 4 == 3 && protocol > 6 {
            walk.rescue(0);
        }
        walk
    }
}

/// An image without files, which an imported VM names.
fn placeholder(number: u128, image_name: &str) -> Command {
    let (image, name, origin) = (id(number), name(image_name), String::new());
    Command::Image(ImageCommand::Create {
        image,
        name,
        project: None,
        files: Vec::new(),
        disk_mib: 0,
        origin,
        holder: None,
        os: Default::default(),
    })
}

fn image(n: u8, text: &str) -> Command {
    let files = vec![File { kind: FileKind::Qcow2, sha256: Digest::sha256(&[n]), size_bytes: 1 }];
    let (image, name, origin) = (id(n.into()), name(text), String::new());
    let holder = Some(1);
    Command::Image(ImageCommand::Create {
        image,
        name,
        project: None,
        files,
        disk_mib: 8,
        origin,
        holder,
        os: Default::default(),
    })
}
