//! Random histories. More of them: `ADVICE_SEEDS=500 scripts/cargo-all test --test state_machine advice::random`

use std::collections::BTreeSet;

use novacron_domain::{operation::OperationCommand, rejected::Reason, vm::Desired};

use super::{Fault::*, Step::*, *};
use crate::random_cluster::Rng;

/// Changes the clock, a fault or a guest, or returns a command.
fn disturb(fleet: &mut Fleet, rng: &mut Rng, may_stop: bool) -> Option<Command> {
    let (n, host, vcpus) =
        (rng.choose([1, 2, 3])?, rng.choose([1, NORTH, SOUTH])?, rng.choose([1, 2, 4])?);
    let applied = rng.choose(fleet.state().advice_with(AdviceStatus::Applied).map(|row| row.id));
    match rng.below(24) {
        0..=5 => {
            fleet.plan(&[(n, host, vcpus)]);
            return Some(apply(fleet.state().advice_plan().last_id));
        }
        6 => return Some(undo(applied?)),
        7 => return Some(short(applied?)),
        8 => fleet.pass(rng.choose([HOUR_MS, 8 * DAY_MS, 31 * DAY_MS])?),
        9 => {
            let faults = [SoldOut("m1"), SoldOut("m4"), Broken("m2"), Hangs(host), Mute(SOUTH)];
            fleet.faults = vec![rng.choose(faults)?];
        }
        10 => fleet.faults.clear(),
        11 if rng.one_in(2) => return Some(resize(n, vcpus)),
        12 => fleet.crash(n),
        13 if may_stop => return rng.choose([kill(n), start(n), start(n)]),
        14 if may_stop => {
            let operation = fleet.state().vms[&id(n)].operation?;
            return Some(Command::Operation(OperationCommand::Cancel { operation }));
        }
        _ => drop(fleet.act(rng.below(6))),
    }
    None
}

#[test]
fn every_change_ends_with_one_machine_and_stops_no_vm() {
    let mut seen = BTreeSet::new();
    for seed in 0..std::env::var("ADVICE_SEEDS").map_or(8, |text| text.parse().unwrap()) {
        let (mut rng, may_stop) = (Rng(seed), seed % 2 == 1);
        let mut fleet = check([Run(1, vm(4), NORTH), Run(2, vm(4), NORTH), Run(3, vm(2), 1)]);
        println!("seed {seed}");
        for _ in 0..150 {
            let reply = disturb(&mut fleet, &mut rng, may_stop).map(|command| fleet.send(command));
            assert_ne!(reply.and_then(Result::err).map(|it| it.reason), Some(Reason::Bug));
            seen.extend(fleet.state().advice.values().map(|row| row.status));
        }
        fleet.check([Faults(&[]), Settle, Pass(2 * DAY_MS), Settle, Pass(2 * DAY_MS), Settle]);
        let state = fleet.state();
        assert!(state.advice.values().all(|row| !row.status.is_running()), "{:?}", state.advice);
        assert_eq!((state.instances.len(), state.secondaries().count()), (3, 0));
        assert!(may_stop || state.vms.values().all(|vm| vm.desired == Desired::Running));
    }
    assert!(
        seen.contains(&AdviceStatus::Undone) && seen.contains(&AdviceStatus::Failed),
        "{seen:?}"
    );
}
