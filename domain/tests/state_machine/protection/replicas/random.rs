//! Random histories with late and repeated reports, against a model of the files on the replicas' hosts.

use std::collections::{BTreeMap, BTreeSet};

use novacron_domain::id::VolumeId;

use super::*;

struct Model {
    world: World,
    /// The checkpoints and snapshots in each copy of the VM's own disks or of a volume.
    files: BTreeMap<(Option<VolumeId>, u64), BTreeSet<Layer>>,
    /// The updates that a receiver has finished. Their reports can arrive at any later time.
    sent: Vec<Layer>,
    failovers: usize,
    moved_volumes: usize,
}

impl Model {
    /// Runs the transfers of the unfinished update, as far as `count`.
    fn transfer(&mut self, count: usize) {
        let (state, disks) = (&self.world.state, self.world.state.disks_of(vm(&self.world)));
        let Some(update) = row(&self.world).update.as_ref() else { return };
        let steps = row(&self.world).transfers_to(state, update.copy.host);
        self.sent.extend((steps.len() <= count).then_some(update.layer));
        for step in steps.into_iter().take(count) {
            let mut kept = disks.kept_layers.clone();
            if let Some(id) = step.volume {
                let volume = disks.volumes.iter().find(|it| it.volume == id).unwrap();
                kept.retain(|layer| *layer > volume.since);
                kept.extend(&volume.earlier_layers);
            }
            let key = (step.volume, step.replica.unwrap());
            let layers = self.files.entry(key).or_insert([Layer::FIRST].into());
            layers.retain(|layer| *layer == Layer::FIRST || kept.contains(layer));
            assert!(layers.contains(&step.since) && kept.contains(&step.until), "{step:?}");
            layers.insert(step.until);
        }
    }

    fn lose_host(&mut self, host: u128, accepts: bool) {
        let world = &mut self.world;
        lose(world, host);
        confirm_dead(world, host);
        if accepts {
            let _ = command(world, ReplicaCommand::Accept(id(1)));
        }
        let before = world.state.clone();
        if fail_over(world) {
            for old in before.volumes_of(id(1)) {
                let new = &world.state.volumes[&old.id];
                if new.attached.is_none() {
                    assert_eq!((new.place, &new.copies), (old.place, &old.copies));
                    assert!(accepts || old.attached.unwrap().detach_change.is_some());
                    continue;
                }
                let layers = self.files.remove(&(Some(new.id), new.copies.current)).unwrap();
                let mut snapshots = world.state.snapshots_of(id(1));
                assert!(layers.contains(&vm(world).rollback.unwrap().to));
                assert!(
                    snapshots.all(|it| layers.contains(&it.layer)
                        || it.volumes.iter().all(|it| it.0 != new.id))
                );
                let mut unused = row(world).unused_volumes.iter();
                assert!(
                    unused
                        .any(|it| (it.volume, it.copy, it.keep)
                            == (old.id, old.copies.current, true))
                );
                self.moved_volumes += 1;
            }
            let layers = self.files.remove(&(None, row(world).promoted.unwrap().number)).unwrap();
            assert!(layers.contains(&vm(world).rollback.unwrap().to));
            assert!(world.state.snapshots_of(id(1)).all(|it| layers.contains(&it.layer)));
            assert!(accepts || row(world).last_failover.unwrap().lost_s <= 120);
            self.failovers += 1;
        }
        reboot(world, host);
    }

    fn step(&mut self, [kind, choice]: [u8; 2]) {
        let (world, host) = (&mut self.world, u128::from(choice % 3 + 1));
        let snapshot_name = format!("s{}", choice % 4);
        let goal =
            self.sent.iter().rev().nth(usize::from(choice % 4 / 3)).copied().unwrap_or_default();
        let number = u128::from(choice % 8 + 1);
        match kind % 20 {
            0 | 1 => command(world, ReplicaCommand::Begin { vm: id(1), host: id(host) }).unwrap(),
            2..=4 => drop(run_hosts(world)),
            5 | 6 => self.transfer(usize::from(choice % 16)),
            7 | 8 => complete(world, goal),
            9 => pass(world, 50_000),
            10 => drop(snapshot(world, 1, &snapshot_name)),
            11 if choice < 64 => drop(roll_back(world, 1, &snapshot_name)),
            11 => drop(send(
                world,
                Command::Snapshot(SnapshotCommand::Delete {
                    vm: id(1),
                    name: name(&snapshot_name),
                }),
            )),
            12 if choice < 128 => fail_with(world, goal, TransferFailure::SenderLacksLayer),
            12 => {
                let rescue = row(world).rescue.as_ref().map(|it| it.layer);
                complete(world, rescue.unwrap_or_default());
            }
            13 => {
                for copy in row(world).unused.clone() {
                    self.files.remove(&(None, copy.number));
                    command(world, ReplicaCommand::Removed(id(1), copy)).unwrap();
                }
                for files in row(world).unused_volumes.clone() {
                    self.files.remove(&(Some(files.volume), files.copy));
                    command(world, ReplicaCommand::Released(id(1), files)).unwrap();
                }
            }
            14 | 15 => {
                if !world.state.volumes.contains_key(&id(number)) {
                    volume(world, number, None).unwrap();
                }
                drop(attach(world, number, 1));
            }
            16 => drop(detach(world, number)),
            17 if choice < 192 => drop(volumes::grow(world, number)),
            17 => drop(volumes::delete(world, number)),
            _ => self.lose_host(host, choice % 2 == 0),
        }
    }

    fn check(&self) {
        let row = row(&self.world);
        if let Some(complete) = &row.complete {
            let volumes = complete.volumes.iter().map(|it| (Some(it.volume), it.copy));
            let mut copies = volumes.chain([(None, complete.copy.number)]);
            assert!(copies.all(|it| self.files[&it].contains(&complete.layer)));
            assert!(kept(&self.world).contains(&complete.layer));
        }
        let checkpoints = row.complete.iter().chain(&row.update);
        let used = checkpoints.clone().map(|it| &it.copy);
        let mut known: Vec<_> = used.chain(&row.unused).map(|copy| (None, copy.number)).collect();
        known.extend(checkpoints.flat_map(|it| &it.volumes).map(|it| (Some(it.volume), it.copy)));
        for files in &row.unused_volumes {
            let current = self.world.state.volumes.get(&files.volume).map(|it| it.copies.current);
            let key = (Some(files.volume), files.copy);
            assert!(current != Some(files.copy) && !known.contains(&key), "{files:?} is in use");
        }
        known.extend(row.unused_volumes.iter().map(|it| (Some(it.volume), it.copy)));
        assert!(self.files.keys().all(|number| known.contains(number)), "a copy is forgotten");
    }
}

#[test]
fn replica_always_has_what_the_state_says() {
    let (mut failovers, mut moved_volumes) = (0, 0);
    for seed in 0..8_u8 {
        let world = with_policy(Failover::Restart);
        let (files, sent) = Default::default();
        let mut model = Model { world, files, sent, failovers: 0, moved_volumes: 0 };
        for step in 0..250 {
            let random = Digest::sha256(&[seed, step]);
            model.step([random.as_bytes()[0], random.as_bytes()[1]]);
            model.check();
        }
        failovers += model.failovers;
        moved_volumes += model.moved_volumes;
    }
    assert!(failovers >= 3 && moved_volumes >= 3, "{failovers} failovers, {moved_volumes} volumes");
}
