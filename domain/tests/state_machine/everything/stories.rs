//! Single histories on the walks' clusters, for results that no general check states. `ber` runs `vm0`.

use std::sync::Arc;

use novacron_domain::{
    provider::ProviderCommand,
    remote::RemoteCommand,
    snapshot::SnapshotCommand,
    standby::{EXEMPT_LABEL, StandbyCommand},
    vm::{Phase, SpecPatch, Vm, VmCommand, VmSpec},
    wait::Remedy,
};

use super::{
    setup::{destination, set_standby},
    *,
};

const BER: usize = 0;
const MUC: usize = 1;
const RUNNING: Option<Phase> = Some(Phase::Running);
const PASSIVE: Option<Phase> = Some(Phase::Passive);

struct Story {
    walk: Walk,
    vm: VmId,
}

impl Story {
    fn new(protocol: u32) -> Story {
        let mut walk = Walk::new(0, protocol);
        (0..14).for_each(|_| walk.step(6));
        let vm = walk.sites[BER]
            .state
            .vms
            .values()
            .find(|it| it.spec.until_wall_ms.is_none())
            .unwrap()
            .id;
        Story { walk, vm }
    }

    fn pass(&mut self, steps: usize) {
        (0..steps).for_each(|_| self.walk.step(6));
    }

    fn vm(&self, at: usize) -> Arc<Vm> {
        self.walk.sites[at].state.vms[&self.vm].clone()
    }

    fn standby(&mut self, at: usize, command: StandbyCommand) {
        self.walk.send(at, Command::Standby(command)).unwrap();
    }

    fn update(&mut self, at: usize, edit: impl FnOnce(&mut VmSpec)) {
        let mut spec = VmSpec::clone(&self.vm(at).spec);
        edit(&mut spec);
        let patch = SpecPatch { full_spec: Some(spec.into()), ..SpecPatch::default() }.into();
        self.walk
            .send(at, Command::Vm(VmCommand::Update { vm: self.vm, patch, etag: None }))
            .unwrap();
    }

    fn fail_over(&mut self) {
        self.walk.power_off(BER);
        self.standby(MUC, StandbyCommand::FailOver { project: project(), force: true });
        self.pass(4);
    }

    /// Fails over, and brings the project back to `ber`, which then has a diverged snapshot.
    fn fail_over_and_return(&mut self) {
        self.fail_over();
        self.walk.heal(BER);
        self.pass(10);
        self.standby(MUC, StandbyCommand::SwitchOver(project()));
        self.pass(14);
        self.check([RUNNING, PASSIVE]);
    }

    fn migrate(&mut self) {
        let (vm, to, operation) = (self.vm, destination(BER, 60), self.walk.new_id());
        let migrate =
            RemoteCommand::Migrate { vm, to, target_term: self.vm(MUC).remote_term(), operation };
        self.walk.send(BER, Command::Remote(migrate)).unwrap();
        self.pass(5);
        self.check([PASSIVE, RUNNING]);
    }

    #[track_caller]
    fn check(&self, expected: [Option<Phase>; 2]) {
        let phase = |state: State| state.vms.get(&self.vm).map(|vm| state.phase(vm));
        assert_eq!([BER, MUC].map(|at| phase(self.walk.state(at))), expected);
        assert_eq!(self.walk.violations, BTreeMap::new());
    }
}

#[test]
fn vm_that_was_deleted_after_a_failover_does_not_return() {
    let mut story = Story::new(PROTOCOL_VERSION);
    story.fail_over();
    let (vm, operation) = (story.vm, story.walk.new_id());
    story
        .walk
        .send(MUC, Command::Vm(VmCommand::Delete { vm, etag: None, operation, now: true }))
        .unwrap();
    story.standby(MUC, StandbyCommand::Delete(project()));
    story.pass(3);
    story.walk.heal(BER);
    story.pass(5);
    story.check([PASSIVE, None]);
}

#[test]
fn label_does_not_end_the_wait_for_the_standby_site() {
    let mut story = Story::new(PROTOCOL_VERSION);
    story.walk.is_cut = [true; 3];
    story.update(BER, |spec| _ = spec.labels.insert(name(EXEMPT_LABEL).into(), String::new()));
    story.pass(2);
    story.fail_over();
    story.walk.heal(BER);
    story.pass(5);
    story.check([Some(Phase::Starting), RUNNING]);
    let wait = story.walk.state(BER).wait_of(&story.vm(BER));
    assert_eq!(wait.unwrap().remedy, Remedy::ConfirmStandby(project()));
    story.walk.is_cut = [false; 3];
    story.pass(3);
    story.check([PASSIVE, RUNNING]);
}

#[test]
fn restored_cluster_keeps_the_guest_that_has_returned_to_it() {
    let mut story = Story::new(PROTOCOL_VERSION);
    story.walk.sites[BER].saved = Some(story.walk.state(BER));
    story.fail_over_and_return();
    story.walk.restore(BER);
    story.pass(4);
    story.check([RUNNING, PASSIVE]);
    let problem = story.vm(BER).replication().unwrap().problem.clone();
    assert!(problem.unwrap().contains("novacron provider confirm muc"));
    story.walk.send(BER, Command::Provider(ProviderCommand::Confirm { provider: id(21) })).unwrap();
    story.pass(14);
    story.check([RUNNING, PASSIVE]);
    let state = story.walk.state(BER);
    assert_eq!(state.standby_faults(&state.standbys[&project()]), Vec::<String>::new());
}

#[test]
fn passive_copy_expires_only_if_it_is_spare() {
    let mut story = Story::new(PROTOCOL_VERSION);
    story.fail_over_and_return();
    story.standby(MUC, StandbyCommand::Delete(project()));
    let end_ms = FIRST_WALL_MS + story.walk.now_ms + 100_000;
    story.update(BER, |spec| spec.until_wall_ms = Some(end_ms));
    story.migrate();
    story.update(MUC, |spec| spec.until_wall_ms = None);
    story.pass(20);
    story.check([PASSIVE, RUNNING]);

    story.walk.is_cut = [true; 3];
    let name = story.walk.state(BER).diverged_snapshots(story.vm).next().unwrap().name.clone();
    story
        .walk
        .send(BER, Command::Snapshot(SnapshotCommand::Delete { vm: story.vm, name }))
        .unwrap();
    (1..=3).for_each(|host| story.walk.power_off_host(MUC, id(host)));
    story.pass(8);
    story.walk.is_cut = [false; 3];
    story.pass(3);
    assert!(story.walk.state(BER).is_copy_expired(&story.vm(BER)), "the only disks are deleted");
    story.walk.heal(MUC);
    story.pass(8);
    story.check([None, RUNNING]);
}

#[test]
fn old_copy_can_start_until_the_full_copy_has_arrived() {
    let mut story = Story::new(PROTOCOL_VERSION);
    story.standby(BER, StandbyCommand::Delete(project()));
    story.pass(4);
    let checkpoint =
        |story: &Story| story.walk.state(MUC).newest_checkpoint(story.vm).unwrap().layer;
    let old = checkpoint(&story);
    story.walk.send(BER, set_standby(BER, false)).unwrap();
    let layers = (0..10).map(|_| {
        story.walk.step(1);
        checkpoint(&story)
    });
    assert!(layers.max() > Some(old));
}

#[test]
fn rebuilt_vm_arrives_with_its_image() {
    let mut story = Story::new(PROTOCOL_VERSION);
    let (vm, image, operation) = (story.vm, Some(name("disk3")), story.walk.new_id());
    let rebuild = VmCommand::Rebuild { vm, image, user_data: None, etag: None, operation };
    story.walk.send(BER, Command::Vm(rebuild)).unwrap();
    story.pass(3);
    story.migrate();
    let vm = story.vm(MUC);
    assert_eq!((vm.spec.image.as_str(), vm.image, vm.rebuilt_from), ("disk3", id(2), Some(id(3))));
}

#[test]
fn upgrade_and_remedies_repair_what_protocol_6_has_left() {
    let mut story = Story::new(6);
    story.walk.send(BER, set_standby(BER, true)).unwrap();
    story.pass(6);
    let delete = ProviderCommand::Delete { provider: id(21), abandon: false };
    story.walk.send(BER, Command::Provider(delete)).unwrap();
    let mut world = crate::world::World { state: story.walk.state(BER), now_ms: story.walk.now_ms };
    world.raise_protocol(PROTOCOL_VERSION);
    story.walk.sites[BER].state = world.state;
    story.standby(BER, StandbyCommand::Confirm(project()));
    story.standby(BER, StandbyCommand::Delete(project()));
    assert_eq!(story.walk.state(BER).dangling_references().count(), 0);
}
