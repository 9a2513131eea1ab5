//! The test fixture: a small cluster with three hosts and one image, and helpers for names and ids.
//!
//! Each kind of object has its own ids, so `id(1)` is the cluster, the admin's credential, host `h1` or image `tiny`,
//! depending on the expected type. A host is reachable while its lease lasts. Nothing here renews leases, so a long
//! `tick` makes all hosts unreachable. Prices are in micros (millionths of the currency) per hour: 10,000 is 0.01/h.

use std::{cell::RefCell, io::Write, path::PathBuf};

use newtype_uuid::{GenericUuid, TypedUuid, TypedUuidKind};
use novacron_domain::{
    Applied, Applier, Revision, State,
    cluster::{Cluster, ClusterCommand, ClusterInit, HistoryHash, PROTOCOL_VERSION},
    codec::encode,
    credential::CredentialCommand,
    envelope::{Command, Envelope, Outcome, Request},
    event::Change,
    host::{Capacity, Fencing, Grant, Host, HostCommand, Kind, Zone},
    id::{Digest, RequestId},
    image::{File, FileKind, ImageCommand},
    invariant,
    name::Name,
    node::{HealthReport, Join},
    principal::{Access, Principal, Role},
    project::{Offers, ProjectCommand},
    provider::{NewZone, ProviderCommand},
    region::Offer,
    rejected::Rejected,
    rental::{Allowance, RentalPolicy, Spend},
    sealed::Sealed,
    state::{Loader, Record},
    vm::VmSpec,
};
use uuid::Uuid;

/// The wall time at lease time 0, Unix milliseconds: 14 November 2023.
pub const FIRST_WALL_MS: u64 = 1_700_000_000_000;

/// The n-th UUID of a kind, so that tests are deterministic.
pub fn id<K: TypedUuidKind>(n: u128) -> TypedUuid<K> {
    TypedUuid::from_untyped_uuid(Uuid::from_u128(n))
}

pub fn name(text: &str) -> Name {
    Name::new(text).unwrap()
}

/// A VM with the image `tiny`, 1 CPU and 256 MiB of memory.
pub fn spec() -> VmSpec {
    VmSpec::new(name("tiny"), 1, 256)
}

/// The command that creates a cluster at this protocol.
pub fn create_cluster(protocol_version: u32) -> Command {
    Command::Cluster(ClusterCommand::Create(Box::new(ClusterInit {
        cluster: Cluster { id: id(1), name: name("test") },
        protocol_version,
        node: 1,
        node_name: name("n1"),
        peer_address: "127.0.0.1:1".into(),
        api_address: "127.0.0.1:2".into(),
        store: id(1),
        key_sha256: Digest::sha256(b"key"),
        admin: id(1),
        admin_sha256: Digest::sha256(b"admin"),
        tokens: Vec::new(),
    })))
}

/// The command that registers host `h{n}` (4 CPUs, 1,024 MiB of memory), or gives it a new lease. Its boot id is `n`.
pub fn grant(n: u128) -> Command {
    Command::Host(HostCommand::Grant(Box::new(Grant {
        host: id(n),
        name: name(&format!("h{n}")),
        driver: name("simulator"),
        capacity: Capacity { cpu_millicores: 4000, memory_mib: 1024, disk_mib: 10_000 },
        reserved: Capacity::default(),
        boot: id(n),
        foreign: 0,
    })))
}

/// The command that creates image 1, `tiny`: a kernel without a disk, for all projects.
pub fn create_image() -> Command {
    Command::Image(ImageCommand::Create {
        image: id(1),
        name: name("tiny"),
        project: None,
        files: vec![File { kind: FileKind::Kernel, sha256: Digest::sha256(b"k"), size_bytes: 1 }],
        disk_mib: 0,
        origin: "test".into(),
        holder: Some(1),
        os: Default::default(),
    })
}

/// The spec of a VM that may rent a machine up to this price.
pub fn rented_spec(price_max_micros_per_hour: u64) -> VmSpec {
    VmSpec {
        rent: Some(RentalPolicy { price_max_micros_per_hour, ..RentalPolicy::default() }),
        ..spec()
    }
}

/// A provider limited to 16 CPUs and 0.20/h in total, with these hosts as its zones.
pub fn create_provider(n: u128, provider_name: &str, hosts: &[u128]) -> ProviderCommand {
    let zone = |host: &u128| NewZone {
        host: id(*host),
        name: name(&format!("z{host}")),
        region: "north".to_owned(),
        zone: format!("north-{host}"),
    };
    ProviderCommand::Create {
        provider: id(n),
        name: name(provider_name),
        kind: name("simulator"),
        endpoint: String::new(),
        account: "1234".to_owned(),
        credentials: Sealed { key: 1, bytes: vec![7; 40] },
        limit: Spend { vcpus: 16, price_micros_per_hour: 200_000 },
        zones: hosts.iter().map(zone).collect(),
        options: Default::default(),
    }
}

/// A node's health report.
pub fn health(disk_used_percent: u8) -> HealthReport {
    HealthReport {
        disk_used_percent,
        condition: None,
        version: "0.1.0".into(),
        protocol_max: 1,
        peer_address: "127.0.0.1:1".into(),
        api_address: "127.0.0.1:2".into(),
        refused_hosts: Default::default(),
        problems: Vec::new(),
    }
}

/// The join request of node `n2`, `n3` and so on.
pub fn join(n: u128, secret_sha256: Digest, protocol_max: u32) -> Join {
    Join {
        secret_sha256,
        name: name(&format!("n{n}")),
        peer_address: "127.0.0.1:1".into(),
        api_address: "127.0.0.1:2".into(),
        store: id(n),
        key_sha256: secret_sha256,
        protocol_max,
        far: None,
    }
}

/// Checks that a refused command changed only the index, the time, the history's hash and the audit trail.
pub fn check_refusal(before: &State, applied: &Applied) {
    if applied.reply.is_ok() {
        return;
    }
    let mut expected = before.clone();
    (expected.index, expected.chain) = (applied.state.index, applied.state.chain);
    // Stored request ids may expire, but none is added.
    assert!(applied.state.requests.len() <= before.requests.len());
    (expected.now_ms, expected.requests) = (applied.state.now_ms, applied.state.requests.clone());
    (expected.last_wall_ms, expected.audit_head) =
        (applied.state.last_wall_ms, applied.state.audit_head);
    assert_eq!(expected, applied.state);
}

/// A test cluster: the state machine's state, and the lease time (the cluster's monotonic clock) of the next command.
#[derive(Clone)]
pub struct World {
    pub state: State,
    pub now_ms: u64,
}

impl World {
    /// A new cluster with three hosts, an image, an operator (credential 2) and a viewer (3).
    pub fn new() -> World {
        World::at_protocol(PROTOCOL_VERSION)
    }

    /// Like `new`, at this protocol.
    pub fn at_protocol(protocol: u32) -> World {
        let mut world = World { state: State::default(), now_ms: 1_000 };
        world.apply(Principal::Founder, None, create_cluster(protocol)).reply.unwrap();
        world.apply_as_node(grant(1)).unwrap();
        world.apply_as_node(grant(2)).unwrap();
        world.apply_as_node(grant(3)).unwrap();
        world.apply_as_admin(create_image()).unwrap();
        for (n, role) in [(2, Role::Operator), (3, Role::Viewer)] {
            let create = CredentialCommand::Create {
                credential: id(n),
                name: name(role.as_str()),
                role,
                scope: Default::default(),
                secret_sha256: Digest::sha256(role.as_str().as_bytes()),
                expires_wall_ms: 0,
                only: None,
                is_invitation: false,
            };
            world.apply_as_admin(Command::Credential(create)).unwrap();
        }
        world
    }

    /// Upgrades the only node and raises the protocol.
    pub fn raise_protocol(&mut self, to: u32) {
        let health = Box::new(HealthReport { protocol_max: to, ..health(1) });
        self.apply_as_node(Command::Node(novacron_domain::node::NodeCommand::Report(health)))
            .unwrap();
        self.apply_as_node(Command::Cluster(ClusterCommand::Raise { to })).unwrap();
    }

    /// Applies one command and checks every invariant.
    pub fn apply(
        &mut self,
        principal: Principal,
        request: Option<Request>,
        command: Command,
    ) -> Applied {
        let wall_ms = FIRST_WALL_MS + self.now_ms;
        let envelope = Envelope {
            at_ms: self.now_ms,
            wall_ms,
            principal,
            request,
            origin: None,
            trace: None,
            command,
        };
        let applied = self.state.apply(self.state.index + 1, envelope.clone());
        log_entry(&self.state, &envelope, &applied.state);
        invariant::check(&applied.state).unwrap();
        check_refusal(&self.state, &applied);
        self.state = applied.state.clone();
        applied
    }

    pub fn apply_as_node(&mut self, command: Command) -> Result<Outcome, Rejected> {
        self.apply(Principal::Node(1), None, command).reply
    }

    pub fn apply_as_admin(&mut self, command: Command) -> Result<Outcome, Rejected> {
        self.apply(Principal::Credential(id(1)), None, command).reply
    }

    /// Applies an admin's command under the idempotency key `request`. `body` stands for the client's message, and
    /// `since` is the newest revision that the client had seen.
    pub fn apply_request(
        &mut self,
        request: u128,
        body: &[u8],
        since: Option<Revision>,
        command: Command,
    ) -> Result<Outcome, Rejected> {
        let id: RequestId = id(request);
        let request = Request { id, digest: Digest::sha256(body), since };
        self.apply(Principal::Credential(admin_id()), Some(request), command).reply
    }

    /// Adds the provider `cloud` with the zones `z11` and `z12` of one region, which the default project may rent from:
    /// one CPU costs 0.01/h, two cost 0.03/h and four 0.05/h.
    pub fn add_provider(&mut self) {
        self.apply_as_admin(Command::Provider(create_provider(1, "cloud", &[11, 12]))).unwrap();
        let offer = |vcpus, price| Offer {
            price_micros_per_hour: price,
            machine_type: format!("m{vcpus}"),
            vcpus,
            memory_mib: vcpus * 512,
            shared_cpu: false,
            arm: false,
            spot_price_micros_per_hour: 0,
            disk_mib: 0,
        };
        let offers = vec![offer(4, 50_000), offer(1, 10_000), offer(2, 30_000)];
        self.apply_as_node(Command::Provider(ProviderCommand::Offers {
            provider: id(1),
            region: "north".to_owned(),
            offers,
            priced_wall_ms: 1,
            tariff: Default::default(),
        }))
        .unwrap();
        self.set_spend_limits(30_000, 100_000);
    }

    /// Sets the default project's spending limits at the provider `cloud`: per VM and in total.
    pub fn set_spend_limits(&mut self, vm_price_micros_per_hour: u64, price_micros_per_hour: u64) {
        let allowance = Allowance { vm_price_micros_per_hour, price_micros_per_hour };
        self.offer("cloud", allowance).unwrap();
    }

    /// Allows the default project to rent from this provider only.
    pub fn offer(&mut self, provider: &str, allowance: Allowance) -> Result<Outcome, Rejected> {
        let providers = [(name(provider), allowance)].into();
        self.apply_as_admin(Command::Project(ProjectCommand::Update {
            name: name("default"),
            quota: None,
            offers: Some(Offers { providers, ..Offers::default() }.into()),
            isolated: None,
            etag: None,
            budget_micros: Default::default(),
            cost_label: Default::default(),
            description: None,
            advice: None,
            requires_encryption: None,
            device_quota: Default::default(),
            disk_limits: None,
        }))
    }

    /// Turns host `n` into a zone of the provider `cloud`. A provider's zone is stored as a host.
    pub fn make_zone(&mut self, n: u128) {
        if self.state.providers.is_empty() {
            self.add_provider();
        }
        let zone = self.state.hosts[&id(11)].zone().unwrap().clone();
        let zone = Zone { zone: format!("north-{n}"), ..zone };
        let host = Host::clone(&self.state.hosts[&id(n)]);
        let host = Host { kind: Kind::Zone(zone), ..host };
        self.state.hosts.insert(host.id, host.into());
    }

    /// Advances the clock and applies a tick, the entry at which leases and deadlines expire.
    pub fn tick(&mut self, ms: u64) {
        self.now_ms += ms;
        let hash = HistoryHash {
            index: self.state.last_tick_hash.index,
            chain: self.state.last_tick_hash.chain,
        };
        self.apply_as_node(Command::Cluster(ClusterCommand::Tick(hash))).unwrap();
    }
}

/// Appends an entry to a log for `recorded::record`, if `RECORD` names a directory. A log is a state and its entries,
/// each with its length before it.
pub fn log_entry(before: &State, envelope: &Envelope, after: &State) {
    // The last state of each log of this test.
    thread_local!(static ENDS: RefCell<Vec<State>> = RefCell::default());

    let Some(directory) = std::env::var_os("RECORD").map(PathBuf::from) else { return };
    ENDS.with_borrow_mut(|ends| {
        let mut values = vec![encode(envelope)];
        let number = ends.iter().rposition(|end| end.chain == before.chain && end == before);
        let number = number.unwrap_or_else(|| {
            values.insert(0, encode(&before.records().collect::<Vec<_>>()));
            ends.push(State::default());
            ends.len() - 1
        });
        ends[number] = after.clone();
        let path = directory.join(format!("{} {number}", std::thread::current().name().unwrap()));
        let mut log = std::fs::File::options().create(true).append(true).open(path).unwrap();
        for value in values {
            log.write_all(&[&value.len().to_le_bytes(), &value[..]].concat()).unwrap();
        }
    });
}

fn admin_id() -> novacron_domain::id::CredentialId {
    id(1)
}

/// The state with these rows added, as if it were loaded from a snapshot.
pub fn with_rows(state: &State, rows: impl IntoIterator<Item = Change>) -> State {
    let mut loader = Loader::default();
    let records = state.records().chain(rows.into_iter().map(Record::Row));
    records.for_each(|record| loader.push(record).unwrap());
    loader.finish().unwrap()
}

/// Applies a command without the invariant checks, which are slow in a large state. Node commands are sent as node 1,
/// all others with this credential.
pub fn apply_as(
    applier: &mut Applier,
    credential: u128,
    command: Command,
) -> Result<Outcome, Rejected> {
    let principal = match command.access() {
        Access::Node => Principal::Node(1),
        Access::Role(_) | Access::Token | Access::Init => Principal::Credential(id(credential)),
    };
    let (index, at_ms) = (applier.state().index + 1, applier.state().now_ms);
    let (wall_ms, request, trace) = (FIRST_WALL_MS + at_ms, None, None);
    applier
        .apply(index, Envelope { at_ms, wall_ms, principal, request, origin: None, trace, command })
}

/// The fencing of a new host under the state's protocol. It is enough for a failover.
pub fn default_fencing(state: &State) -> Fencing {
    if state.protocol_version < 9 { Fencing::Guard } else { Fencing::Watchdog }
}
