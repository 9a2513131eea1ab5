//! Remote migrations between two state machines. VM 1 begins in cluster 0, and each cluster is provider 1 of the other.
//! `Sites::step` does what the source's node does, and keeps every order, so that tests can deliver it again.

mod live;

use std::sync::Arc;

use novacron_domain::{
    State,
    disk::{DiskOwner, Layer},
    id::VmId,
    operation::OperationCommand,
    provider::ProviderCommand,
    remote::{Destination, Live, Order, RemoteCommand, SourceReport, Step, Term},
    state::NewEpoch,
    vm::{Phase as VmPhase, Vm},
    volume::VolumeCommand,
};
use proptest::prelude::*;

use crate::{
    compute::{
        disks::{attach, snapshot, volume},
        undelete::set_opt_ins,
    },
    protection::backups::*,
    world::{create_provider, grant},
};

#[derive(Clone)]
struct Sites {
    live: Option<Live>,
    worlds: [World; 2],
    /// All orders so far, each with its target and term.
    orders: Vec<(usize, Term, Order)>,
}

pub(crate) fn site(number: u128, vms: &[(u128, u128)]) -> World {
    let mut world = cluster_with(vms, &vm_spec());
    world.state.cluster.as_mut().unwrap().id = id(70 + number);
    for host in [1, 2, 3] {
        let has = [Capability::Backup, Capability::Replicas, Capability::MigrateLayers];
        set_opt_ins(&mut world, host, &has);
    }
    let mut provider = create_provider(1, "other", &[11]);
    if let ProviderCommand::Create { kind, .. } = &mut provider {
        *kind = name("novacron");
    }
    send(&mut world, Command::Provider(provider)).unwrap();
    world
}

pub(crate) fn other_site() -> Destination {
    let (networks, pools, project) = (Vec::new(), Vec::new(), name("default"));
    Destination {
        provider: id(1),
        project,
        networks,
        pools,
        keep_s: 60,
        bandwidth_mib_s: 0,
        live: None,
    }
}

/// The next order that brings a checkpoint to `there`, or `Err` once it has arrived.
pub(crate) fn next_copy_order(
    here: &State,
    own: &Vm,
    checkpoint: Layer,
    there: &State,
) -> Option<Result<Order, ()>> {
    let is_offered =
        |it: &&Arc<Vm>| it.remote_term() == own.remote_term() && it.passive().is_some();
    let Some(copy) = there.vms.get(&own.id).filter(is_offered) else {
        let offer = here.offer(own, &other_site(), own.spec.image.clone());
        return Some(Ok(Order::Offer(Box::new(offer))));
    };
    there.idle_instance(copy)?;
    let received: Vec<_> = there.snapshots_of(own.id).map(|it| there.snapshot_id(it)).collect();
    let row = here.snapshots_of(own.id).find(|it| it.layer == checkpoint && it.taken)?;
    if received.contains(&here.snapshot_id(row)) {
        return Some(Err(()));
    }
    let transfer = here.next_transfer(own, checkpoint, &received)?;
    Some(Ok(match there.receiving(copy).filter(|(it, _)| it.id == transfer.snapshot.id) {
        Some((it, fence)) => Order::Commit { snapshot: it.id, fence },
        None => transfer.begin(),
    }))
}

pub(crate) fn receive(vm: VmId, term: Term, order: Order) -> Command {
    let (project, order, operation) = (name("default"), Box::new(order), new_id());
    Command::Remote(RemoteCommand::Receive {
        project,
        vm,
        term,
        order,
        operation,
        trial_image: None,
    })
}

pub(crate) fn run_hosts_and_remove_volumes(world: &mut World) {
    run_hosts(world);
    let deleting = world.state.volumes.values().filter(|it| it.deleting);
    let copies: Vec<_> = deleting.map(|it| (DiskOwner::Volume(it.id), it.copies.current)).collect();
    if !copies.is_empty() {
        send(world, Command::Volume(VolumeCommand::Removed(copies))).unwrap();
    }
}

fn vm(world: &World) -> Option<&Vm> {
    world.state.vms.get(&id(1)).map(|vm| &**vm)
}

fn remote(world: &mut World, command: RemoteCommand) -> Result<Outcome, Rejected> {
    send(world, Command::Remote(command))
}

impl Sites {
    /// The VM has the snapshot `bare`, then gets volume 1, and then the snapshot `full`.
    fn new() -> Sites {
        let mut world = site(0, &[(1, 1)]);
        snapshot(&mut world, 1, "bare").unwrap();
        run_hosts(&mut world);
        volume(&mut world, 1, None).unwrap();
        attach(&mut world, 1, 1).unwrap();
        run_hosts(&mut world);
        snapshot(&mut world, 1, "full").unwrap();
        run_hosts(&mut world);
        Sites { worlds: [world, site(1, &[])], orders: Vec::new(), live: None }
    }

    fn migrate(&mut self, from: usize) -> Result<OperationId, Rejected> {
        let (target_term, operation) =
            (vm(&self.worlds[1 - from]).map(Vm::remote_term).unwrap_or_default(), new_id());
        let to = Destination { live: self.live, ..other_site() };
        let migrate = RemoteCommand::Migrate { vm: id(1), to, target_term, operation };
        remote(&mut self.worlds[from], migrate).map(|_| operation)
    }

    fn deliver(&mut self, (to, term, order): (usize, Term, Order)) -> Result<Outcome, Rejected> {
        send(&mut self.worlds[to], receive(id(1), term, order))
    }

    /// The source's next order or report, if it has one.
    fn next(&self, from: usize) -> Option<Result<Order, SourceReport>> {
        let [here, there] = [from, 1 - from].map(|it| &self.worlds[it].state);
        let (own, copy) = (vm(&self.worlds[from])?, vm(&self.worlds[1 - from]));
        let (outgoing, term) = (own.outgoing()?, own.remote_term());
        let checkpoint = here.snapshots_of(own.id).find(|it| it.layer == outgoing.checkpoint);
        let checkpoint = checkpoint.filter(|it| it.taken).map(|it| here.snapshot_id(it));
        let has_taken_over =
            copy.is_some_and(|it| it.passive().is_none() || it.remote_term() > term);
        match outgoing.step {
            Step::Stream if !copy.is_some_and(Vm::expects_stream) => {
                Some(Ok(Order::Expect(checkpoint?)))
            }
            Step::Stop | Step::Stream => None,
            Step::Cancel => Some(Ok(Order::Cancel)),
            Step::Keep(_) => here.is_copy_expired(own).then_some(Err(SourceReport::Expired)),
            Step::Activate if has_taken_over => Some(Err(SourceReport::Activated)),
            Step::Activate => {
                let start = outgoing.has_stopped_guest;
                Some(Ok(Order::Activate { snapshot: checkpoint?, start, keep_s: 60 }))
            }
            Step::Copy | Step::Final => {
                let next = next_copy_order(here, own, outgoing.checkpoint, there)?;
                Some(next.map_err(|()| SourceReport::Copied(outgoing.checkpoint)))
            }
        }
    }

    /// Takes the source's next step. With `is_lost` its order is only kept for later. Returns whether it had one.
    fn step(&mut self, from: usize, is_lost: bool) -> bool {
        let Some(next) = self.next(from) else { return false };
        let own = vm(&self.worlds[from]).unwrap();
        let (term, operation) = (own.remote_term(), own.outgoing().unwrap().operation);
        let report = match next {
            Err(report) => report,
            Ok(order) => {
                let (is_cancel, order) = (order == Order::Cancel, (1 - from, term, order));
                self.orders.push(order.clone());
                match (!is_lost).then(|| self.deliver(order)) {
                    Some(Ok(_)) if is_cancel => SourceReport::Finished,
                    Some(Err(it)) if it.reason != Reason::VmBusy => {
                        SourceReport::Failed(it.message)
                    }
                    Some(_) | None => return true,
                }
            }
        };
        let report = RemoteCommand::Report { vm: id(1), operation, report };
        remote(&mut self.worlds[from], report).unwrap();
        true
    }

    fn run_until(&mut self, is_reached: impl Fn(&Sites) -> bool) {
        for _ in 0..100 {
            self.worlds.iter_mut().for_each(run_hosts_and_remove_volumes);
            if is_reached(self) || !(self.step(0, false) | self.step(1, false)) {
                return;
            }
        }
        panic!("the migration does not end");
    }

    fn finish(&mut self) {
        self.run_until(|_| false);
    }

    fn run_to(&mut self, step: Step) {
        self.run_until(|it| vm(&it.worlds[0]).unwrap().outgoing().unwrap().step == step);
    }

    fn phases(&self) -> [Option<VmPhase>; 2] {
        self.worlds.each_ref().map(|world| vm(world).map(|vm| world.state.phase(vm)))
    }

    fn cancel(&mut self, at: usize) -> Result<Outcome, Rejected> {
        let outgoing = vm(&self.worlds[at]).and_then(Vm::outgoing);
        let operation = outgoing.map_or(id(0), |it| it.operation);
        send(&mut self.worlds[at], Command::Operation(OperationCommand::Cancel { operation }))
    }

    fn recover(&mut self, at: usize) {
        let world = &mut self.worlds[at];
        let (node, epoch) = ((*world.state.nodes[&1]).clone(), world.state.epoch + 1);
        let recovery = NewEpoch { node, epoch, credentials: Vec::new(), tokens: Vec::new() };
        world.state = world.state.with_single_member(recovery, 1);
        (1..=3).for_each(|host| drop(world.apply_as_node(grant(host)).unwrap()));
    }

    /// The users' snapshots, each with the number of its volumes.
    fn snapshots(&self, at: usize) -> Vec<(&str, usize)> {
        let rows = self.worlds[at].state.snapshots_of(id(1));
        let rows = rows.filter(|it| it.purpose.is_none() && it.until_ms == 0);
        rows.map(|it| (it.name.as_str(), it.volumes.len())).collect()
    }
}

const RUNNING: Option<VmPhase> = Some(VmPhase::Running);
const PASSIVE: Option<VmPhase> = Some(VmPhase::Passive);

#[test]
fn vm_takes_its_snapshots_along_and_returns_with_the_differences() {
    let mut sites = Sites::new();
    let (macs, operation) = (vm(&sites.worlds[0]).unwrap().macs.clone(), sites.migrate(0).unwrap());
    sites.finish();
    assert_eq!(sites.phases(), [PASSIVE, RUNNING]);
    assert_eq!(sites.worlds[0].state.operations[&operation].status, Status::Done);
    assert_eq!(sites.snapshots(1), [("bare", 0), ("full", 1)]);
    assert_eq!(vm(&sites.worlds[1]).unwrap().macs, macs);
    assert!(!sites.worlds[1].state.volumes[&id(1)].delete_with_vm);

    let delete = SnapshotCommand::Delete { vm: id(1), name: name("bare") };
    send(&mut sites.worlds[1], Command::Snapshot(delete)).unwrap();
    snapshot(&mut sites.worlds[1], 1, "later").unwrap();
    sites.finish();
    sites.orders.clear();
    sites.migrate(1).unwrap();
    sites.finish();
    assert_eq!(sites.phases(), [RUNNING, PASSIVE]);
    assert_eq!(sites.snapshots(0), [("full", 1), ("later", 1)]);
    assert!(!sites.orders.iter().any(|it| matches!(it.2, Order::Begin { base: None, .. })));

    sites.worlds[1].tick(1_000);
    assert!(sites.next(1).is_none());
    pass(&mut sites.worlds[1], 60_000);
    sites.finish();
    assert_eq!(sites.phases(), [RUNNING, None]);
    assert!(sites.worlds[1].state.volumes.is_empty());
}

#[test]
fn only_a_migration_before_its_switch_can_be_cancelled() {
    for (step, expected) in [
        (Step::Copy, [RUNNING, None]),
        (Step::Final, [RUNNING, None]),
        (Step::Activate, [PASSIVE, RUNNING]),
    ] {
        let mut sites = Sites::new();
        sites.migrate(0).unwrap();
        sites.step(0, false);
        sites.run_to(step);
        assert_eq!(sites.cancel(0).is_ok(), step != Step::Activate);
        sites.finish();
        assert_eq!(sites.phases(), expected, "{step:?}");
    }
}

#[test]
fn passive_copy_changes_only_when_a_user_activates_it() {
    let mut sites = Sites::new();
    sites.migrate(0).unwrap();
    sites.run_to(Step::Activate);
    let delete = VmCommand::Delete { vm: id(1), etag: None, operation: new_id(), now: false };
    assert_eq!(send(&mut sites.worlds[0], Command::Vm(delete)).unwrap_err().reason, Reason::VmBusy);
    for world in &mut sites.worlds {
        let start = Command::Vm(VmCommand::Start { vm: id(1), operation: new_id() });
        assert!(send(world, start).unwrap_err().message.contains("passive copy"));
        assert!(snapshot(world, 1, "no").is_err());
    }
    remote(&mut sites.worlds[0], RemoteCommand::Activate(id(1))).unwrap();
    sites.finish();
    assert_eq!(sites.phases(), [Some(VmPhase::Stopped), None]);
    assert!(!sites.worlds[0].state.volumes[&id(1)].delete_with_vm);
}

#[test]
fn copy_is_not_activated_before_its_disks_arrive() {
    let mut sites = Sites::new();
    sites.migrate(0).unwrap();
    while vm(&sites.worlds[1]).is_none() {
        sites.step(0, false);
    }
    let target = &mut sites.worlds[1];
    assert_eq!(target.state.possible_sites(vm(target).unwrap()).len(), 1);
    let refusal = remote(target, RemoteCommand::Activate(id(1))).unwrap_err();
    assert!(refusal.message.contains("its disks have not arrived"), "{refusal}");
}

#[test]
fn restored_source_does_not_start_a_guest_that_may_have_left() {
    let mut sites = Sites::new();
    sites.migrate(0).unwrap();
    sites.run_to(Step::Final);
    let saved = sites.worlds[0].state.clone();
    sites.finish();
    sites.worlds[0].state = saved;
    sites.recover(0);
    sites.finish();
    assert_eq!(sites.phases(), [PASSIVE, RUNNING]);
}

proptest! {
    #![proptest_config(crate::cases::config(16))]

    /// Orders are lost, repeated and delivered late, while users migrate back and forth and cancel.
    #[test]
    fn vm_is_active_in_one_cluster_at_most(
        events in proptest::collection::vec((0..40_u8, 0..2_usize, any::<usize>()), 250)
    ) {
        let mut sites = Sites::new();
        for (event, at, pick) in events {
            match event {
                0..4 => drop(sites.migrate(at)),
                4 if pick % 4 == 0 => drop(sites.cancel(at)),
                4..6 => _ = sites.step(at, true),
                6..12 if !sites.orders.is_empty() => {
                    drop(sites.deliver(sites.orders[pick % sites.orders.len()].clone()));
                }
                _ => {
                    run_hosts(&mut sites.worlds[pick % 2]);
                    _ = sites.step(0, false) | sites.step(1, false);
                }
            }
            let may_run = |world: &&World| {
                let instance = world.state.instance_of(id(1));
                vm(world).is_some_and(|vm| vm.passive().is_none())
                    || instance.is_some_and(|it| it.phase.is_in_memory())
            };
            prop_assert!(sites.worlds.iter().filter(may_run).count() <= 1);
        }
        sites.finish();
        prop_assert_eq!(sites.phases().iter().filter(|it| **it == RUNNING).count(), 1, "{:?}", sites.phases());
    }
}
