//! Random histories of one group. More of them: `GROUP_SEEDS=300 scripts/cargo-all test --test state_machine random::`

use novacron_domain::{instance::EndReason, rejected::Reason};

use super::{Step::*, *};
use crate::{
    money::cost_steps::{budget, micros, payer},
    random_cluster::Rng,
    world::{grant, with_rows},
};

/// Two members for the month, and 12 hours of further ones.
const BUDGET: &str = "1500";

/// Changes the load, the clock or a guest, or returns a user's command.
fn disturb(cluster: &mut Cluster, rng: &mut Rng) -> Option<Command> {
    let member = rng.choose(cluster.world.state.group_members(id(1)).map(|vm| number(vm)));
    let [small, large] = [3, 7].map(|bound| u32::try_from(rng.below(bound)).unwrap());
    match rng.below(16) {
        0 | 1 => cluster.needed = large,
        2 => {
            let kind = [own, rented, spot][rng.below(3)];
            return Some(roll_out(kind(rng.choose(["a", "b", "broken"])?)));
        }
        3 => {
            let (drain_s, not_spot) = (rng.choose([0, 30, 3_600])?, rng.choose([0, 2])?);
            let rules = [rules, Rules::new][rng.below(2)](small, large);
            return Some(set_rules(Rules { drain_s, not_spot, ..rules }));
        }
        4 => return Some(protect(member?, rng.one_in(2))),
        5 => return Some(pause(rng.one_in(3))),
        6 => return Some(vm_quota(3 + u64::from(large))),
        7 => cluster.failing.extend(member),
        8 => {
            let ends = [EndReason::Crashed, EndReason::Shutdown].map(ObservedState::Stopped);
            let observed = rng.choose(ends.into_iter().chain([ObservedState::Absent]))?;
            let n = rng.choose(cluster.serving())?;
            report(&mut cluster.world, n, observed, |_| ());
        }
        9 => match cluster.cut_off.take() {
            Some(host) => return Some(grant(host)),
            None => cluster.cut_off = Some(1 + u128::from(small)),
        },
        10 => cluster.task_is_down = rng.one_in(3),
        _ => cluster.tick(rng.choose([1, 60, 600, 600])?),
    }
    None
}

fn protected(cluster: &Cluster) -> Vec<u128> {
    let members = cluster.world.state.group_members(id(1));
    members.filter(|vm| vm.group.as_ref().unwrap().protected).map(|vm| number(vm)).collect()
}

#[test]
fn group_keeps_its_promises_and_recovers() {
    for seed in 0..std::env::var("GROUP_SEEDS").map_or(8, |text| text.parse().unwrap()) {
        println!("seed {seed}");
        let mut rng = Rng(seed);
        let mut cluster = check([Do(budget("shop", BUDGET)), Do(create(rented("a"), rules(2, 6)))]);
        for _ in 0..120 {
            if let Some(command) = disturb(&mut cluster, &mut rng) {
                let refusal = apply(&mut cluster.world, command).err();
                assert!(refusal.is_none_or(|it| it.reason != Reason::Bug));
            }
            let healthy = |it: &Cluster| it.world.state.group_status(&it.group()).healthy;
            let (healthy_before, protected_before) = (healthy(&cluster), protected(&cluster));
            if let Some(scale) = cluster.next_scale().filter(|_| !cluster.task_is_down) {
                cluster.apply(scale);
            }
            // No step takes a needed member out of service.
            assert!(healthy(&cluster) >= healthy_before.min(cluster.group().desired));
            cluster.work();
            assert_eq!(protected(&cluster), protected_before);
            assert!(cluster.world.state.budget_use(&payer("shop")).taken_micros <= micros(BUDGET));
        }
        assert_eq!(with_rows(&cluster.world.state, []), cluster.world.state);
        cluster.task_is_down = false;
        let repairs = protected(&cluster).into_iter().map(|n| protect(n, false));
        let repairs = repairs.chain(cluster.cut_off.take().map(grant));
        let last = [pause(false), vm_quota(100), set_rules(rules(4, 4)), roll_out(own("last"))];
        cluster.run(repairs.chain(last).map(Do).chain([Wait(3 * 3_600)]));
        assert_eq!(cluster.summary(), format!("4 v{} healthy", cluster.group().last_version));
        assert_eq!((cluster.world.state.vms.len(), cluster.world.state.charges.len()), (4, 0));
    }
}
