//! Replicas. `replicated()` has VM 1 on host 1 with failover `restart`, and its replica on host 2. The policy updates it
//! every minute and allows 120 s.

mod failovers;
mod random;
mod volumes;

use novacron_domain::{
    disk::Layer,
    instance::PlacementProposal,
    replica::{Replica, ReplicaCommand, ReplicaState, TransferFailure},
    vm::{Failover, SpecPatch, Vm},
    volume::VolumeCommand,
};

use super::backups::*;
use crate::{
    compute::{
        disks::{attach, detach, roll_back, snapshot, volume},
        undelete::set_opt_ins,
    },
    world::grant,
};

const CAPABLE: &[Capability] =
    &[Capability::Replicas, Capability::MigrateLayers, Capability::ReplicaVolumes];

fn every_minute() -> Rules {
    Rules {
        store: None,
        replica: true,
        every_s: 60,
        max_age_s: 120,
        keep: Retention::default(),
        ..daily()
    }
}

fn with_policy(failover: Failover) -> World {
    let mut world = World::new();
    for host in [1, 2, 3] {
        set_opt_ins(&mut world, host, CAPABLE);
    }
    set_policy(&mut world, every_minute());
    let mut world = add_running_vms(world, &[(1, 1)], &VmSpec { failover, ..vm_spec() });
    apply_policies(&mut world);
    world
}

fn replicated() -> World {
    let mut world = with_policy(Failover::Restart);
    update(&mut world, 2);
    world
}

fn command(world: &mut World, command: ReplicaCommand) -> Result<(), String> {
    send(world, Command::Replica(command)).map(drop).map_err(|error| error.message)
}

fn apply_policies(world: &mut World) {
    command(world, ReplicaCommand::ApplyPolicies(vec![id(1)])).unwrap();
}

fn vm(world: &World) -> &Vm {
    &world.state.vms[&id(1)]
}

fn row(world: &World) -> &Replica {
    &world.state.replicas[&id(1)]
}

fn kept(world: &World) -> Vec<Layer> {
    world.state.disks_of(vm(world)).kept_layers
}

fn state_and_age(world: &World) -> (ReplicaState, Option<u64>) {
    let status = world.state.replica_status(vm(world)).unwrap();
    (status.state, status.age_s)
}

fn begin(world: &mut World, host: u128) -> Layer {
    command(world, ReplicaCommand::Update(id(1))).unwrap();
    command(world, ReplicaCommand::Begin { vm: id(1), host: id(host) }).unwrap();
    row(world).update.as_ref().unwrap().layer
}

fn complete(world: &mut World, goal: Layer) {
    let instance = world.state.instance_of(id(1)).unwrap().id;
    command(world, ReplicaCommand::Complete { vm: id(1), instance, goal, sent_bytes: 5 }).unwrap();
}

fn update(world: &mut World, host: u128) -> Layer {
    let layer = begin(world, host);
    run_hosts(world);
    complete(world, layer);
    layer
}

fn fail_with(world: &mut World, goal: Layer, cause: TransferFailure) {
    let (vm, goal, message) = (id(1), Some(goal), "broken".to_owned());
    command(world, ReplicaCommand::Failed { vm, goal, cause, message }).unwrap();
}

fn take_snapshot(world: &mut World, snapshot_name: &str) -> Layer {
    snapshot(world, 1, snapshot_name).unwrap();
    run_hosts(world);
    world.state.snapshots[&(id(1), name(snapshot_name))].layer
}

fn set_failover(world: &mut World, failover: Failover) -> Result<Outcome, Rejected> {
    let patch = Box::new(SpecPatch { failover: Some(failover), ..SpecPatch::default() });
    send(world, Command::Vm(VmCommand::Update { vm: id(1), patch, etag: None }))
}

fn delete_policy(world: &mut World) {
    send(world, Command::BackupPolicy(BackupPolicyCommand::Delete { name: name("all") })).unwrap();
}

/// Lets 60 s pass, in which only the other hosts renew their leases.
fn lose(world: &mut World, host: u128) {
    for _ in 0..6 {
        let others = world.state.hosts.values().filter(|it| it.id != id(host) && it.is_reachable());
        let renew = HostCommand::Renew(others.map(|it| (it.id, it.fence)).collect());
        send(world, Command::Host(renew)).unwrap();
        world.tick(10_000);
    }
}

fn reboot(world: &mut World, host: u128) {
    let Command::Host(HostCommand::Grant(mut grant)) = grant(host) else { unreachable!() };
    grant.boot = new_id();
    send(world, Command::Host(HostCommand::Grant(grant))).unwrap();
    set_opt_ins(world, host, CAPABLE);
}

fn confirm_dead(world: &mut World, host: u128) {
    let boot = world.state.hosts[&id(host)].boot().unwrap();
    send(world, Command::Host(HostCommand::ConfirmDead { host: id(host), boot })).unwrap();
}

/// Proposes a failover and then each host. Returns whether the VM has left its host.
fn fail_over(world: &mut World) -> bool {
    send(world, Command::Instance(InstanceCommand::FailOver(vec![(id(1), new_id())]))).unwrap();
    let has_left = world.state.instance_of(id(1)).is_none();
    [3, 1, 2].into_iter().for_each(|host| place(world, id(1), host));
    has_left
}

#[test]
fn update_is_due_before_the_interval_ends_and_keeps_two_layers_at_most() {
    let mut world = with_policy(Failover::Restart);
    assert_eq!(state_and_age(&world), (ReplicaState::Copying, None));
    assert_eq!([1, 2].map(|host| world.state.is_replica_due(vm(&world), id(host))), [false, true]);
    let mut base = update(&mut world, 2);
    for _ in 0..3 {
        pass(&mut world, 40_000);
        assert!(!world.state.is_replica_due(vm(&world), id(2)));
        pass(&mut world, 10_000);
        assert!(world.state.is_replica_due(vm(&world), id(2)));
        let next = begin(&mut world, 2);
        assert_eq!(
            (run_hosts(&mut world), vm(&world).operation),
            (vec![Action::Reconfigure], None)
        );
        complete(&mut world, base);
        assert_eq!(
            (kept(&world), state_and_age(&world)),
            (vec![base, next], (ReplicaState::Ok, Some(50)))
        );
        complete(&mut world, next);
        assert_eq!((kept(&world), state_and_age(&world).1), (vec![next], Some(0)));
        base = next;
    }
    assert_eq!([1, 2, 3].map(|host| world.state.holds_replica(id(host))), [false, true, false]);
}

#[test]
fn new_snapshots_are_sent_in_order_even_if_they_are_deleted_meanwhile() {
    let mut world = replicated();
    let base = kept(&world)[0];
    let [first, second] = ["b", "a"].map(|name| take_snapshot(&mut world, name));
    let goal = begin(&mut world, 2);
    send(&mut world, Command::Snapshot(SnapshotCommand::Delete { vm: id(1), name: name("b") }))
        .unwrap();
    let transfers = row(&world).transfers_to(&world.state, id(2));
    let steps: Vec<_> = transfers.iter().map(|it| (it.since, it.until)).collect();
    assert_eq!(steps, [(base, first), (first, second), (second, goal)]);
    assert_eq!(kept(&world), [base, first, second, goal]);
}

#[test]
fn failure_keeps_what_is_still_usable() {
    // The cause; whether the replica and the update stay, and whether the next update is a full copy.
    for (cause, expected) in [
        (TransferFailure::Interrupted, (true, true, false)),
        (TransferFailure::ReceiverFull, (true, true, false)),
        (TransferFailure::LayerNotBegun, (true, false, false)),
        (TransferFailure::SenderLacksLayer, (true, false, true)),
        (TransferFailure::ReceiverLacksBase, (false, false, true)),
    ] {
        let mut world = replicated();
        let goal = begin(&mut world, 2);
        fail_with(&mut world, goal, cause);
        let found = row(&world);
        let is_full = found.needs_full_copy(&world.state, id(2));
        assert_eq!(
            (found.complete.is_some(), found.update.is_some(), is_full),
            expected,
            "{cause:?}"
        );
        assert_eq!(world.state.replica_status(vm(&world)).unwrap().message, "broken");
    }
}

#[test]
fn old_copy_is_removed_only_when_the_new_one_is_complete() {
    let mut world = replicated();
    let old = row(&world).complete.as_ref().unwrap().copy;
    let goal = begin(&mut world, 3);
    assert_eq!(row(&world).unused, []);
    complete(&mut world, goal);
    assert_eq!(row(&world).unused, [old]);
}

#[test]
fn replica_is_removed_with_its_vm_or_policy_unless_the_host_is_lost() {
    type Change = fn(&mut World);
    let cases: [(Change, bool); 3] = [
        (delete_policy, true),
        (|world| drop(send(world, delete_vm(id(1)))), true),
        (
            |world| {
                lose(world, 1);
                delete_policy(world)
            },
            false,
        ),
    ];
    for (change, is_removed) in cases {
        let mut world = with_policy(Failover::Stay);
        update(&mut world, 2);
        change(&mut world);
        apply_policies(&mut world);
        run_hosts(&mut world);
        for copy in row(&world).unused.clone() {
            command(&mut world, ReplicaCommand::Removed(id(1), copy)).unwrap();
        }
        assert_eq!(world.state.replicas.is_empty(), is_removed);
    }
}

#[test]
fn replica_of_a_stopped_vm_does_not_age() {
    let mut world = replicated();
    send(&mut world, kill_vm(id(1))).unwrap();
    run_hosts(&mut world);
    update(&mut world, 2);
    pass(&mut world, 3 * MINUTE_MS);
    assert_eq!(state_and_age(&world), (ReplicaState::Ok, Some(0)));
    assert!(!world.state.is_replica_due(vm(&world), id(2)));
    send(&mut world, Command::Vm(VmCommand::Start { vm: id(1), operation: new_id() })).unwrap();
    pass(&mut world, 130_000);
    assert_eq!(state_and_age(&world), (ReplicaState::Overdue, Some(130)));
}

#[test]
fn migration_waits_for_the_layer_and_no_update_begins_during_it() {
    let mut world = replicated();
    let goal = begin(&mut world, 2);
    let (operation, overrides) = (new_id(), Default::default());
    let migrate = VmCommand::Migrate { vm: id(1), to: None, overrides, priority: 0, operation };
    send(&mut world, Command::Vm(migrate)).unwrap();
    for has_target in [false, true] {
        let target = vec![PlacementProposal { vm: id(1), instance: new_id(), host: id(3) }];
        send(&mut world, Command::Instance(InstanceCommand::Reserve(target))).unwrap();
        assert_eq!(world.state.secondary_of(id(1)).is_some(), has_target);
        run_hosts(&mut world);
    }
    complete(&mut world, goal);
    command(&mut world, ReplicaCommand::Update(id(1))).unwrap();
    assert!(!world.state.is_replica_due(vm(&world), id(2)));
}

#[test]
fn what_is_not_replicated_is_refused_by_name() {
    #[track_caller]
    fn check<T: std::fmt::Debug>(result: T, text: &str) {
        assert!(format!("{result:?}").contains(text), "{result:?}");
    }
    let mut world = replicated();
    let (host, pools) = (id(1), [(name("fast"), id(9))].into());
    let fence = world.state.hosts[&host].fence;
    send(&mut world, Command::Host(HostCommand::Pools { host, fence, pools })).unwrap();
    volume(&mut world, 1, Some("fast")).unwrap();
    check(attach(&mut world, 1, 1), "volumes in pools are not replicated");
    volumes::add_volume(&mut world, 2);
    let (pool, operation) = (Some(name("fast")), new_id());
    let to_pool = VolumeCommand::Move { volume: id(2), pool, operation, encrypt: false };
    check(send(&mut world, Command::Volume(to_pool)), "set its failover to stay");
    for failover in [Failover::Stay, Failover::Restart, Failover::Stay] {
        set_failover(&mut world, failover).unwrap();
    }
    attach(&mut world, 1, 1).unwrap();
    run_hosts(&mut world);
    check(command(&mut world, ReplicaCommand::Update(id(1))), "detach volume data1");
    check(set_failover(&mut world, Failover::Restart), "not replicated");

    let mut world = with_policy(Failover::Stay);
    let with_tpm = Vm { spec: VmSpec { tpm: true, ..vm_spec() }.into(), ..vm(&world).clone() };
    check(world.state.replica_obstacle(&with_tpm), "TPM");
    set_opt_ins(&mut world, 1, &[]);
    check(command(&mut world, ReplicaCommand::Update(id(1))), "cannot replicate disks");
    delete_policy(&mut world);
    check(set_failover(&mut world, Failover::Restart), "lost with their host");
    for (rules, field) in [
        (Rules { keep: Retention::BACKUPS, ..every_minute() }, "policy.keep"),
        (Rules { store: Some(name("vault")), ..every_minute() }, "policy.store"),
        (Rules { every_s: 59, ..every_minute() }, "policy.every_seconds"),
    ] {
        let (name, labels, rules) = (name("all"), Default::default(), Box::new(rules));
        let set = BackupPolicyCommand::Set { name, project: None, labels, rules };
        check(send(&mut world, Command::BackupPolicy(set)), field);
    }
}

#[test]
fn host_with_the_only_replica_does_not_sleep() {
    use novacron_domain::host::{Host, PowerCommand, Wakeability};
    let mut world = replicated();
    for (host, is_refused) in [(id(2), true), (id(3), false)] {
        for report in
            [PowerCommand::OffProgram(true), PowerCommand::Wakeability(Wakeability::Wakeable)]
        {
            send(&mut world, Command::Host(HostCommand::Power(host, report))).unwrap();
        }
        // Hosts that share a node never sleep.
        let alone = Host { node: 2, ..Host::clone(&world.state.hosts[&host]) };
        let refusal = world.state.sleep_refusal(&alone);
        assert_eq!(refusal.map(|it| it.contains("the only replica")), is_refused.then_some(true));
    }
}

#[test]
fn replica_is_blocked_where_its_vm_could_not_start() {
    use novacron_domain::vm::{Affinity, PlacementRules};
    let labels = || [(name("app").into(), "db".to_owned())].into();
    let apart = VmSpec {
        placement: PlacementRules { apart_from: labels(), ..Default::default() },
        ..vm_spec()
    };
    let free_mib =
        u32::try_from(World::new().state.hosts[&id(2)].allocatable().memory_mib).unwrap();
    for (other, reason) in [
        (apart, "anti-affinity to VM vm2"),
        (VmSpec { memory_mib: free_mib, ..vm_spec() }, "without enough memory"),
    ] {
        let mut world = replicated();
        let patch = Box::new(SpecPatch { labels: Some(labels()), ..SpecPatch::default() });
        send(&mut world, Command::Vm(VmCommand::Update { vm: id(1), patch, etag: None })).unwrap();
        let mut world = add_running_vms(world, &[(2, 2)], &other);
        let status = world.state.replica_status(vm(&world)).unwrap();
        assert!(
            status.state == ReplicaState::Blocked && status.message.contains(reason),
            "{status:?}"
        );
        let affinity = Affinity::of(&world.state, &world.state.vms[&id(2)], &[]);
        let blocks = [2, 3].map(|host| affinity.blocks_replica(&world.state.hosts[&id(host)]));
        assert_eq!(blocks, [other.placement.has_affinity(), false]);
        update(&mut world, 3);
        assert_eq!(state_and_age(&world).0, ReplicaState::Ok);
    }
}
