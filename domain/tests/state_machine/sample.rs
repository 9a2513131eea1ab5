//! A sample of every command, with every field that the first release wrote. `encoding.rs` checks that none is missing.
//!
//! The samples do not form a scenario, and most values are arbitrary. Usually the host, image and provider have id 1,
//! the VM 2, the operation 3, the instance 4 and the volume 8. Each function returns the samples of one resource.

// Benchmarks and other crates include this file by its path, which changes where submodules are looked for.
#[path = "sample/administration.rs"]
pub mod administration;
#[path = "sample/advice.rs"]
mod advice;
#[path = "sample/backups.rs"]
pub mod backups;
#[path = "sample/networks.rs"]
pub mod networks;
#[path = "sample/orphans.rs"]
pub mod orphans;
#[path = "sample/power.rs"]
mod power;
#[path = "sample/recoveries.rs"]
pub mod recoveries;
#[path = "sample/remote.rs"]
pub mod remote;
#[path = "sample/rented_hosts.rs"]
pub mod rented_hosts;
#[path = "sample/upkeep.rs"]
mod upkeep;
#[path = "sample/vm_groups.rs"]
mod vm_groups;

use std::{net::Ipv6Addr, sync::Arc};

use novacron_domain::{
    Fence, Revision,
    alert::{AlertCommand, AlertState, Rule, RuleCondition, Severity, Signal, Silence, Subject},
    canary::CanaryCommand,
    cluster::{ClusterCommand, HistoryHash},
    cost::{CostCommand, Extra, HostPricePatch, StoppedBilling, Tariff},
    credential::{CredentialCommand, Emergency, NodeCredential, SignIn},
    data_key::{DataKeyCommand, Resealed},
    device::Stock,
    disk::{CopyReport, DiskFiles, DiskOwner},
    envelope::Command,
    host::{Capability, DiskUsage, Fencing, FileSystemUsage, HostCommand, Schedule},
    id::Digest,
    image::ImageCommand,
    instance::{
        AddressReport, EndReason, Failure, InstanceCommand, ObservedState, PlacementProposal,
        Report, StrayReport,
    },
    issuer::{Issuer, IssuerCommand},
    location::{LocationCommand, Origin, Position},
    lock::LockCommand,
    member::{MemberCommand, MemberIdentity},
    migration_policy::MigrationPolicyCommand,
    node::{Far, Join, NodeCommand},
    operation::{Class, CopyOverrides, MigrationOptions, OnNoResponse, OperationCommand},
    patch::Patch,
    principal::{Principal, Role},
    project::{Offers, ProjectCommand, Quota},
    provider::{NewZone, ProviderCommand, RegionChange},
    region::Offer,
    rental::Spend,
    scope::Scope,
    sealed::Sealed,
    session::SessionCommand,
    setting::{Key, SettingCommand},
    snapshot::SnapshotCommand,
    territory::TerritoryCommand,
    token::TokenCommand,
    vm::{Adoption, BatchAction, Cpus, Desired, Disk, Mac, Network, Nic, SpecPatch, VmCommand},
    volume::VolumeCommand,
};

use crate::world::{
    create_cluster, create_image, create_provider, grant, health, id, join, name, spec,
};

/// A sample of every command, grouped by resource.
pub fn commands() -> Vec<Command> {
    // A fixed protocol, so that a new one does not change the golden bytes.
    let mut all = vec![create_cluster(7)];
    all.extend(cluster().map(Command::Cluster));
    all.extend(node().map(Command::Node));
    all.extend(token().map(Command::Token));
    all.extend(credential().map(Command::Credential));
    all.extend(session().map(Command::Session));
    all.extend(issuer().map(Command::Issuer));
    all.extend(member().map(Command::Member));
    all.extend(setting().map(Command::Setting));
    all.extend(migration_policy().map(Command::MigrationPolicy));
    all.extend(data_key().map(Command::DataKey));
    all.extend(project().map(Command::Project));
    all.extend(provider().map(Command::Provider));
    all.push(grant(1));
    all.extend(host().map(Command::Host));
    all.push(create_image());
    all.extend(images().map(Command::Image));
    all.extend(vm().map(Command::Vm));
    all.extend(volume().map(Command::Volume));
    all.extend(snapshot().map(Command::Snapshot));
    all.extend(instance().map(Command::Instance));
    all.extend(operation().map(Command::Operation));
    all.extend(lock().map(Command::Lock));
    all.extend(alert().map(Command::Alert));
    all.push(Command::Canary(CanaryCommand::Turn { host: id(1), vm: id(2), operation: id(3) }));
    all.extend(costs());
    all.extend(places());
    all.extend(backups::commands());
    all.extend(vm_changes());
    all.extend(networks::commands());
    all.extend(vm_groups::commands());
    all.extend(advice::commands());
    all.extend(power::commands());
    all.extend(remote::commands());
    all.extend(conditional());
    all.push(import());
    all.extend(any_guest());
    all.extend(upkeep::commands());
    all.extend(kept_data());
    all.extend(orphans::commands());
    all.extend(networks::of_gates());
    all.extend(far_nodes().map(Command::Node));
    all.extend(rented_hosts::commands());
    all.extend(recoveries::commands());
    all.extend(administration::commands());
    all.extend(administration::weekly_tasks());
    all
}

fn far_nodes() -> [NodeCommand; 2] {
    let far =
        Far { projects: [name("default")].into(), holds_replicas: true, publishes_ports: true };
    [
        NodeCommand::SetFar { node: 3, far: Some(far) },
        NodeCommand::ReachedStores([name("vault")].into()),
    ]
}

/// The commands that change an object in place, or keep its data.
fn kept_data() -> [Command; 6] {
    let volume = id(5);
    let zone = NewZone {
        host: id(13),
        name: name("z13"),
        region: "south".to_owned(),
        zone: "south-a".to_owned(),
    };
    let regions = RegionChange { added: vec![zone], removed: ["west".to_owned()].into() };

    [
        Command::Volume(VolumeCommand::Rename { volume, name: name("logs") }),
        Command::Volume(VolumeCommand::SoftDelete { volume, etag: Some(Revision::new(1, 2)) }),
        Command::Volume(VolumeCommand::Undelete { volume, name: Some(name("found")) }),
        Command::Volume(VolumeCommand::Purge { volume }),
        Command::Image(ImageCommand::Retire { image: id(1) }),
        Command::Provider(ProviderCommand::Update {
            provider: id(1),
            credentials: None,
            limit: None,
            etag: None,
            budget_micros: Default::default(),
            options: None,
            regions: Some(Box::new(regions)),
        }),
    ]
}

fn conditional() -> [Command; 2] {
    use novacron_domain::{conditional::Conditional, event::RowKey};
    let row = || Box::new(RowKey::Project(name("conditional")));
    let create = Command::Project(ProjectCommand::Create { name: name("conditional") });
    let delete = Command::Project(ProjectCommand::Delete { name: name("conditional") });
    [
        Conditional::IfAbsent(row(), create.into()),
        Conditional::IfUnchanged(row(), fence(), delete.into()),
    ]
    .map(Command::Conditional)
}

fn import() -> Command {
    Command::Vm(VmCommand::Import(Box::new(novacron_domain::vm::Import {
        vm: id(2),
        project: name("default"),
        name: name("old"),
        spec: novacron_domain::vm::VmSpec {
            pool: Some(name("fast")),
            root_disk_mib: 8,
            image: name("adopted"),
            ..spec()
        }
        .into(),
        disks: vec!["vm-100-disk-0".to_owned()],
        start: true,
        operation: id(3),
        images: Vec::new(),
    })))
}

/// An arbitrary revision, used as fencing token and as etag.
fn any_guest() -> [Command; 2] {
    let stock = Stock { units: 2, used_by: [("red@1".to_owned(), 1)].into(), is_usb: true };
    let devices = [(name("dongle"), stock)].into();
    [
        Command::Host(HostCommand::Devices { host: id(1), fence: fence(), devices }),
        Command::Vm(VmCommand::Rescue { vm: id(1), operation: id(2) }),
    ]
}

fn fence() -> Fence {
    Revision::new(1, 5)
}

fn secret() -> Digest {
    Digest::sha256(b"secret")
}

fn cluster() -> [ClusterCommand; 2] {
    let hash = HistoryHash { index: 8, chain: secret() };
    [ClusterCommand::Tick(hash), ClusterCommand::Raise { to: 2 }]
}

fn node() -> [NodeCommand; 3] {
    let join = Join { store: id(5), ..join(2, secret(), 1) };
    [
        NodeCommand::Join(Box::new(join)),
        NodeCommand::Report(Box::new(health(12))),
        NodeCommand::Remove { node: 3 },
    ]
}

fn token() -> [TokenCommand; 2] {
    let (token, secret_sha256) = (id(7), secret());
    let node = Some(name("n2"));
    [
        TokenCommand::Create { token, secret_sha256, node, expires_wall_ms: 9 },
        TokenCommand::Revoke { token },
    ]
}

fn credential() -> [CredentialCommand; 6] {
    let create = CredentialCommand::Create {
        credential: id(6),
        name: name("ops"),
        role: Role::Operator,
        scope: Scope::Cluster,
        secret_sha256: secret(),
        expires_wall_ms: 9,
        only: None,
        is_invitation: false,
    };
    let sign_in = SignIn {
        credential: id(7),
        name: name("alice-1"),
        issuer: name("corp"),
        subject: "42".to_owned(),
        groups: vec!["team".to_owned()],
        project: Some(name("default")),
        secret_sha256: secret(),
        token_sha256: secret(),
    };
    let emergency = Emergency {
        credential: id(8),
        name: name("emergency-1"),
        reason: "the admin is away".to_owned(),
        secret_sha256: secret(),
    };
    [
        create,
        CredentialCommand::Revoke { credential: id(6) },
        CredentialCommand::Emergency(Box::new(emergency)),
        CredentialCommand::SignIn(Box::new(sign_in)),
        CredentialCommand::SignOut { credential: id(7) },
        CredentialCommand::ForNode(NodeCredential { credential: id(9), secret_sha256: secret() }),
    ]
}

fn issuer() -> [IssuerCommand; 3] {
    let issuer = || {
        Box::new(Issuer {
            name: name("corp"),
            url: "https://login.example.com".to_owned(),
            client_id: "novacron".to_owned(),
            client_secret: Some(Sealed { key: 1, bytes: vec![5, 6] }),
            groups_claim: "groups".to_owned(),
            scopes: "profile".to_owned(),
            revision: Revision::ZERO,
        })
    };
    [
        IssuerCommand::Create(issuer()),
        IssuerCommand::Update(issuer()),
        IssuerCommand::Delete { name: name("corp") },
    ]
}

fn member() -> [MemberCommand; 2] {
    let member = (Scope::Cluster, name("corp"), MemberIdentity::Group("team".to_owned()));
    [
        MemberCommand::Set { member: member.clone(), role: Role::Operator, grant: None },
        MemberCommand::Remove { member },
    ]
}

fn session() -> [SessionCommand; 4] {
    let session = (id(6), secret());
    [
        SessionCommand::Invite { session },
        SessionCommand::Open { session, code: Some(secret()) },
        SessionCommand::Renew { session },
        SessionCommand::End { session },
    ]
}

fn data_key() -> [DataKeyCommand; 2] {
    let (by_authority, by_recovery) = (vec![1, 2], vec![3, 4]);
    let sealed = Sealed { key: 1, bytes: vec![5, 6] };
    let (providers, issuers) = ([(id(1), sealed)].into(), Default::default());
    let resealed = Some(Resealed {
        seen: fence(),
        providers,
        issuers,
        stores: Default::default(),
        ..Resealed::default()
    });
    [
        DataKeyCommand::Create { version: 1, by_authority, by_recovery, resealed },
        DataKeyCommand::Wrap { version: 1, by_authority: vec![7] },
    ]
}

fn setting() -> [SettingCommand; 2] {
    let key = Key::VotersMax;
    [SettingCommand::Set { key, value: 3 }, SettingCommand::Reset { key }]
}

fn migration_policy() -> [MigrationPolicyCommand; 2] {
    let options = MigrationOptions {
        deadline_ms: Some(5_000),
        on_no_response: OnNoResponse::Return,
        ..MigrationOptions::default()
    };
    let labels = [(name("tier").into(), "gold".into())].into();
    let project = Some(name("default"));
    [
        MigrationPolicyCommand::Set { name: name("p"), project, labels, options },
        MigrationPolicyCommand::Delete { name: name("p") },
    ]
}

fn project() -> [ProjectCommand; 3] {
    let quota = Some(Quota { vms: Some(9), ..Quota::default() });
    let (bridges, pools) = ([name("br0").into()].into(), [name("ceph")].into());
    let offers = Some(Offers { bridges, pools, ..Offers::default() });
    let name = name("p");
    let (isolated, etag) = (Some(true), Some(fence()));
    [
        ProjectCommand::Create { name: name.clone() },
        ProjectCommand::Update {
            name: name.clone(),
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
        },
        ProjectCommand::Delete { name },
    ]
}

fn provider() -> [ProviderCommand; 11] {
    let (provider, region) = (id(1), "north".to_owned());
    let (limit, priced_wall_ms) = (Some(Spend { vcpus: 4, price_micros_per_hour: 9 }), 8);
    let machine_type = "m1".to_owned();
    let (vcpus, memory_mib) = (1, 512);
    let offer = Offer {
        price_micros_per_hour: 7,
        machine_type,
        vcpus,
        memory_mib,
        shared_cpu: true,
        arm: true,
        spot_price_micros_per_hour: 0,
        disk_mib: 0,
    };
    let offers = vec![offer];
    let image_name = Some("ami-1".to_owned());
    [
        create_provider(1, "cloud", &[11]),
        ProviderCommand::Update {
            provider,
            credentials: None,
            limit,
            etag: Some(fence()),
            budget_micros: Default::default(),
            options: None,
            regions: None,
        },
        ProviderCommand::MapImage {
            provider,
            region: region.clone(),
            image: id(1),
            provider_image_id: image_name,
        },
        ProviderCommand::AdjustPrices { provider, percent: -12 },
        ProviderCommand::SetPrice {
            provider,
            region: region.clone(),
            machine_type: "m1".to_owned(),
            price_micros_per_hour: Some(5),
        },
        ProviderCommand::SetCurrency { code: "EUR".to_owned(), dollar_micros: 920_000 },
        ProviderCommand::Confirm { provider },
        ProviderCommand::Delete { provider, abandon: false },
        ProviderCommand::Offers {
            provider,
            region: region.clone(),
            offers,
            priced_wall_ms,
            tariff: Default::default(),
        },
        ProviderCommand::Refused { provider, reason: Some("expired".to_owned()) },
        ProviderCommand::OffersFailed { provider, region, reason: "denied".to_owned() },
    ]
}

fn host() -> [HostCommand; 13] {
    let lacks = [Capability::Pause, Capability::Console].into();
    let (host, boot, fence) = (id(1), id(2), fence());
    let cpus = Cpus { own: "EPYC-1".into(), models: ["x86-64-v2".into()].into(), ..Cpus::UNKNOWN };
    let labels = [(name("rack").into(), Some("a".into())), (name("old").into(), None)].into();
    let schedule = Schedule::Draining;
    let free_space = FileSystemUsage { size_mib: 9, free_mib: 8 };
    let space = DiskUsage {
        disk: Some(free_space),
        pools: [(id(5), free_space)].into(),
        states: Default::default(),
    };
    [
        HostCommand::Renew(vec![(host, fence)]),
        HostCommand::Away { hosts: vec![(host, fence)], for_ms: 9, with_guests: true },
        HostCommand::Schedule { host, schedule, operation: Some(id(3)) },
        HostCommand::Restore { host, operation: id(3), moves: vec![(id(2), id(4))] },
        HostCommand::Label { host, labels },
        HostCommand::Pools { host, fence, pools: [(name("ceph"), id(5))].into() },
        HostCommand::Space { host, fence, space },
        HostCommand::Cpus { host, fence, cpus },
        HostCommand::Capabilities { host, fence, lacks },
        HostCommand::Fencing { host, fence, fencing: Fencing::Watchdog },
        HostCommand::PoweredOff { host, boot, fence },
        HostCommand::ConfirmDead { host, boot },
        HostCommand::Remove { host },
    ]
}

fn images() -> [ImageCommand; 3] {
    let image = id(1);
    [
        ImageCommand::Held { image },
        ImageCommand::Measured { image, disk_mib: 9 },
        ImageCommand::Delete { image },
    ]
}

fn volume() -> [VolumeCommand; 10] {
    let (volume, vm, operation) = (id(8), id(2), id(3));
    let (project, pool, etag) = (name("default"), Some(name("ceph")), Some(fence()));
    let (size_mib, delete_with_vm) = (9, true);
    let files = DiskFiles { owner: DiskOwner::Vm(vm), copy: 7, pool: Some((name("fast"), id(7))) };
    let (name, to) = (name("data"), name("fast"));
    [
        VolumeCommand::Create {
            volume,
            project,
            name,
            size_mib,
            pool,
            delete_with_vm,
            encrypt: false,
        },
        VolumeCommand::Update { volume, size_mib: Some(10), delete_with_vm: Some(false), etag },
        VolumeCommand::Delete { volume, etag },
        VolumeCommand::Attach { volume, vm, operation },
        VolumeCommand::Detach { volume, operation },
        VolumeCommand::Move { volume, pool: Some(to), operation, encrypt: false },
        VolumeCommand::Copied {
            owner: DiskOwner::Volume(volume),
            copy: 7,
            copied: CopyReport::Failed("full".into()),
        },
        VolumeCommand::Removed(vec![(DiskOwner::Vm(vm), 7)]),
        VolumeCommand::FilesRemoved { host: id(1), fence: fence(), files: vec![files] },
        VolumeCommand::RemovalFailed { vm, message: "it is read-only".into() },
    ]
}

fn snapshot() -> [SnapshotCommand; 3] {
    let (vm, name, operation) = (id(2), name("before"), id(3));
    [
        SnapshotCommand::Create { vm, name: name.clone(), must_freeze: true, operation },
        SnapshotCommand::RollBack { vm, name: name.clone(), operation },
        SnapshotCommand::Delete { vm, name },
    ]
}

fn vm() -> [VmCommand; 14] {
    let (vm, operation) = (id(2), id(3));
    let mut full = spec();
    full.disks = vec![Disk { size_mib: 7 }];
    full.nics = vec![Nic::on(Network::Nat), Nic::on(Network::Bridge(name("br0").into()))];
    full.labels = [(name("tier").into(), "gold".to_owned())].into();
    full.host = Some(name("h1"));
    let (project, full_spec) = (name("default"), Some(Box::new(spec())));
    let spec = Arc::new(full);
    let patch = Box::new(SpecPatch { vcpus: Some(2), full_spec, ..SpecPatch::default() });
    let overrides = CopyOverrides { downtime_ms: Some(9), ..CopyOverrides::default() };
    [
        VmCommand::Create {
            vm,
            project: project.clone(),
            name: name("web"),
            spec: spec.clone(),
            start: true,
            operation,
        },
        VmCommand::Adopt(Box::new(Adoption {
            vm,
            project: name("default"),
            name: name("web"),
            spec: spec.clone(),
            macs: vec![Mac::legacy(vm, 0)],
            desired: Desired::Running,
            host: id(1),
            instance: id(4),
            operation,
        })),
        VmCommand::Clone {
            vm,
            snapshot: (id(9), name("gold")),
            project,
            name: name("web"),
            spec,
            start: true,
            operation,
        },
        VmCommand::Update { vm, patch, etag: None },
        VmCommand::Start { vm, operation },
        VmCommand::Stop { vm, force: true, operation },
        VmCommand::Reboot { vm, force: false, operation },
        VmCommand::Pause { vm, operation },
        VmCommand::Resume { vm, operation },
        VmCommand::Delete { vm, etag: None, operation, now: false },
        VmCommand::Migrate { vm, to: Some(id(1)), overrides, priority: 7, operation },
        VmCommand::MoveDisks { vm, pool: Some(name("fast")), operation, encrypt: false },
        VmCommand::Batch {
            operation,
            project: Some(name("default")),
            action: BatchAction::Stop,
            vms: vec![(vm, id(4))],
        },
        VmCommand::Unplaceable([(vm, "full".into())].into()),
    ]
}

fn instance() -> [InstanceCommand; 7] {
    let (vm, instance) = (id(2), id(4));
    let place = PlacementProposal { vm, instance, host: id(1) };
    let report = Report {
        generation: Some(2),
        reboots: 1,
        starts: 3,
        failure: Some(Failure { permanent: true, message: "gone".into(), refused: false }),
        ..Report::new(instance, Revision::new(1, 9), ObservedState::Stopped(EndReason::Crashed))
    };
    let addresses = vec![[10, 0, 0, 1].into(), Ipv6Addr::LOCALHOST.into()];
    [
        InstanceCommand::Place(vec![place.clone()]),
        InstanceCommand::Reserve(vec![place]),
        InstanceCommand::FailOver(vec![(vm, id(3))]),
        InstanceCommand::Evacuate(vec![(vm, id(3))]),
        InstanceCommand::Report(vec![report]),
        InstanceCommand::Addresses(vec![AddressReport { instance, fence: fence(), addresses }]),
        InstanceCommand::ClaimStrays(vec![StrayReport {
            vm,
            instance,
            host: id(1),
            fence: fence(),
            observed: ObservedState::Running,
            starts: 1,
        }]),
    ]
}

fn operation() -> [OperationCommand; 6] {
    let operation = id(3);
    let (class, hosts) = (Class::MonitoringAlerts, vec![(id(1), id(4))]);
    [
        OperationCommand::Cancel { operation },
        OperationCommand::Retry { operation },
        OperationCommand::Resume { operation },
        OperationCommand::Abandon { operation },
        OperationCommand::Probe { operation, class, hosts },
        OperationCommand::Probed { operation, result: Err("no answer".into()) },
    ]
}

fn lock() -> [LockCommand; 3] {
    let lock = || (name("default"), name("deploy"));
    let (ticket, owner, fence) = (id(5), "ci".to_owned(), fence());
    [
        LockCommand::Acquire { lock: lock(), ticket, owner, ttl_ms: 9_000, wait_ms: 1 },
        LockCommand::Renew { lock: lock(), fence },
        LockCommand::Release { lock: lock(), fence },
    ]
}

fn alert() -> [AlertCommand; 8] {
    let (operation, alert) = (id(3), (name("full"), Subject::Node(1)));
    let rule = Rule {
        name: name("full"),
        signal: Signal::VmDown,
        condition: RuleCondition::Rises { by: 1, within_ms: 60_000 },
        for_ms: 9,
        project: Some(name("default")),
        labels: [(name("tier").into(), "gold".into())].into(),
        severity: Severity::Warning,
        summary: "it fills up".into(),
        revision: Revision::ZERO,
    };
    let silence = Silence {
        name: name("night"),
        rule: Some(name("full")),
        project: Some(name("default")),
        subject: Some(name("n1")),
        until_wall_ms: 9,
        reason: "cleaning".into(),
        author: Principal::Founder,
        revision: Revision::ZERO,
    };
    let delivered = vec![(alert.clone(), AlertState::Firing)];
    [
        AlertCommand::SetRule(Box::new(rule)),
        AlertCommand::DeleteRule { rule: name("full") },
        AlertCommand::Acknowledge { alert: alert.clone() },
        AlertCommand::SetSilence(Box::new(silence)),
        AlertCommand::DeleteSilence { silence: name("night") },
        AlertCommand::Notify { operation, alerts: vec![alert] },
        AlertCommand::Notified { operation, result: Ok("pager".into()), sent: delivered },
        AlertCommand::Voters { unreachable: 1, failure_tolerance: 0, needed: [1].into() },
    ]
}

/// The commands and fields of protocol 6 about prices and budgets.
fn costs() -> [Command; 7] {
    let (provider, region) = (id(1), || "north".to_owned());
    let patch = Some(HostPricePatch {
        purchase_micros: Some(9_000_000),
        years: Some(3),
        bought_wall_ms: Some(8),
        watts: Some(350),
        monthly_micros: Some(7),
    });
    let tariff = Tariff {
        disk_micros_per_gib_month: 1,
        address_micros_per_hour: 2,
        egress_micros_per_gib: 3,
        image_disk_mib: 4,
        stopped: StoppedBilling::FreeAfterStop,
        keeps_price: true,
    };
    let (offers, reason) = (Vec::new(), "m1 costs ten times as much".to_owned());
    [
        Command::Cost(CostCommand::SetHostPrices { hosts: vec![id(1)], patch }),
        Command::Cost(CostCommand::SetPowerPrice { micros_per_kwh: 300_000 }),
        Command::Project(ProjectCommand::Update {
            name: name("p"),
            quota: None,
            offers: None,
            isolated: None,
            etag: None,
            budget_micros: Patch::Set(9),
            cost_label: Patch::Set(name("tier").into()),
            description: None,
            advice: None,
            requires_encryption: None,
            device_quota: Default::default(),
            disk_limits: None,
        }),
        Command::Provider(ProviderCommand::Update {
            provider,
            credentials: None,
            limit: None,
            etag: None,
            budget_micros: Patch::Clear,
            options: None,
            regions: None,
        }),
        Command::Provider(ProviderCommand::Offers {
            provider,
            region: region(),
            offers,
            priced_wall_ms: 8,
            tariff,
        }),
        Command::Provider(ProviderCommand::OffersDoubted { provider, region: region(), reason }),
        Command::Provider(ProviderCommand::SetExtraPrice {
            provider,
            extra: Extra::Disk,
            micros: Some(5),
        }),
    ]
}

/// The commands and fields of protocol 6 about where a VM may run, and until when.
fn places() -> [Command; 8] {
    let (vm, operation) = (id(2), id(3));
    let mut full = spec();
    full.until_wall_ms = Some(9);
    full.placement.countries = ["CH".to_owned(), "eu".to_owned()].into();
    full.placement.attested = [name("hipaa")].into();
    full.placement.latency_ms = [(name("office"), 30)].into();
    let (project, spec, start) = (name("default"), Arc::new(full), true);
    let (add, remove) = (vec!["CH".to_owned()], vec!["FR".to_owned()]);
    let at = Position { latitude_microdegrees: 50_100_000, longitude_microdegrees: -8_700_000 };
    let (at, address) = (Patch::Set(at), Patch::Set("192.0.2.7:443".to_owned()));
    let ms = vec![(Origin::Host(id(1)), Some(2))];
    let round_trips = vec![(Origin::Region(id(1), "north".to_owned()), None)];
    [
        Command::Vm(VmCommand::Create { vm, project, name: name("web"), spec, start, operation }),
        Command::Vm(VmCommand::Expire(vec![(vm, operation)])),
        Command::Host(HostCommand::ZoneCountries(vec![(id(11), "DE".to_owned())])),
        Command::Territory(TerritoryCommand::Set { name: name("alps"), add, remove }),
        Command::Territory(TerritoryCommand::Delete { name: name("alps") }),
        Command::Location(LocationCommand::Set { name: name("office"), at, address, ms }),
        Command::Location(LocationCommand::Report {
            name: name("office"),
            basis: fence(),
            round_trips,
        }),
        Command::Location(LocationCommand::Delete { name: name("office") }),
    ]
}

/// The commands and fields of protocol 6 for descriptions, bridges, renames and rebuilds.
fn vm_changes() -> [Command; 6] {
    let (vm, operation, description) = (id(2), id(3), "notes".to_owned());
    let mut full = spec();
    full.description.clone_from(&description);
    full.nics = vec![Nic::on(Network::Bridge("br_lan".parse().unwrap()))];
    full.placement.prefer_apart_from = [(name("app").into(), "web".to_owned())].into();
    let patch = Box::new(SpecPatch { full_spec: Some(Box::new(full)), ..SpecPatch::default() });
    let (image, user_data) = (Some(name("tiny")), Some("#cloud-config".to_owned().into()));
    let bridges = Some(["vmbr0.100".parse().unwrap()].into());
    [
        Command::Vm(VmCommand::Update { vm, patch, etag: None }),
        Command::Vm(VmCommand::Rename { vm, name: name("shop") }),
        Command::Vm(VmCommand::Rebuild { vm, image, user_data, etag: Some(fence()), operation }),
        Command::Host(HostCommand::Bridges { host: id(1), fence: fence(), bridges }),
        Command::Host(HostCommand::Describe { host: id(1), description: description.clone() }),
        Command::Project(ProjectCommand::Update {
            name: name("p"),
            quota: None,
            offers: None,
            isolated: None,
            etag: None,
            budget_micros: Patch::Keep,
            cost_label: Patch::Keep,
            description: Some(description),
            advice: None,
            requires_encryption: None,
            device_quota: Default::default(),
            disk_limits: None,
        }),
    ]
}
