//! Random histories with late and repeated reports, against a model of the files on the replicas' hosts.

use std::collections::{BTreeMap, BTreeSet};

use super::*;

struct Model {
    world: World,
    /// The checkpoints and snapshots in each copy.
    files: BTreeMap<u64, BTreeSet<Layer>>,
    /// The updates that a receiver has finished. Their reports can arrive at any later time.
    sent: Vec<Layer>,
    failovers: usize,
}

impl Model {
    /// Runs the transfers of the unfinished update, as far as `count`.
    fn transfer(&mut self, count: usize) {
        let (state, kept) = (&self.world.state, kept(&self.world));
        let Some(update) = row(&self.world).update.as_ref() else { return };
        for step in row(&self.world).transfers_to(state, update.copy.host).into_iter().take(count) {
            let layers = self.files.entry(update.copy.number).or_insert([Layer::FIRST].into());
            layers.retain(|layer| *layer == Layer::FIRST || kept.contains(layer));
            assert!(layers.contains(&step.since) && kept.contains(&step.until), "{step:?}");
            layers.insert(step.until);
            self.sent.extend((step.until == step.goal).then_some(step.goal));
        }
    }

    fn lose_host(&mut self, host: u128, accepts: bool) {
        let world = &mut self.world;
        lose(world, host);
        confirm_dead(world, host);
        if accepts {
            let _ = command(world, ReplicaCommand::Accept(id(1)));
        }
        if fail_over(world) {
            let layers = self.files.remove(&row(world).promoted.unwrap().number).unwrap();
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
        match kind % 16 {
            0 | 1 => command(world, ReplicaCommand::Begin { vm: id(1), host: id(host) }).unwrap(),
            2..=4 => drop(run_hosts(world)),
            5 | 6 => self.transfer(usize::from(choice % 5)),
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
                    self.files.remove(&copy.number);
                    command(world, ReplicaCommand::Removed(id(1), copy)).unwrap();
                }
            }
            _ => self.lose_host(host, choice % 2 == 0),
        }
    }

    fn check(&self) {
        let row = row(&self.world);
        if let Some(complete) = &row.complete {
            assert!(self.files[&complete.copy.number].contains(&complete.layer));
            assert!(kept(&self.world).contains(&complete.layer));
        }
        let used = row.complete.iter().chain(&row.update).map(|it| &it.copy);
        let known: Vec<u64> = used.chain(&row.unused).map(|copy| copy.number).collect();
        assert!(self.files.keys().all(|number| known.contains(number)), "a copy is forgotten");
    }
}

#[test]
fn replica_always_has_what_the_state_says() {
    let mut failovers = 0;
    for seed in 0..8_u8 {
        let world = with_policy(Failover::Restart);
        let mut model = Model { world, files: BTreeMap::new(), sent: Vec::new(), failovers: 0 };
        for step in 0..200 {
            let random = Digest::sha256(&[seed, step]);
            model.step([random.as_bytes()[0], random.as_bytes()[1]]);
            model.check();
        }
        failovers += model.failovers;
    }
    assert!(failovers >= 3, "only {failovers} failovers");
}
