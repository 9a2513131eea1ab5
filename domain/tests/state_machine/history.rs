//! Long random histories. A `RandomCluster` applies one pseudo-random sequence of commands and faults for each seed.
//! The effect of an entry at a given protocol must never change. A history's hash (`chain`) covers every row that an
//! entry changed. The snapshot has the hashes of the releases: 1233af9 for protocol 4, a5b2af1b for 5, 7dfe8d85
//! for 6 and 805f2c5b for 7. If one of these lines (protocol, seed, hash) changes, nodes of that release would diverge
//! from this one.
//!
//! To run more: `HISTORY_SEEDS=300 HISTORY_STEPS=600 scripts/cargo-all test --test state_machine history::`

use std::{collections::BTreeMap, fmt::Write as _};

use novacron_domain::{
    State,
    cluster::{PROTOCOL_OLDEST, PROTOCOL_VERSION},
    invariant,
};

use crate::{cases::cases, random_cluster::RandomCluster};

fn env_u64(variable: &str, default: u64) -> u64 {
    std::env::var(variable).map_or(default, |text| text.parse().unwrap())
}

#[test]
fn hashes_of_long_histories_are_stable() {
    let (seeds, steps) =
        (env_u64("HISTORY_SEEDS", cases(24).into()), env_u64("HISTORY_STEPS", 600));
    let mut table = String::new();
    let mut accepted: BTreeMap<&str, u32> = BTreeMap::new();
    let mut operation_counts: BTreeMap<String, u32> = BTreeMap::new();
    for protocol in PROTOCOL_OLDEST..=PROTOCOL_VERSION {
        for seed in 0..seeds {
            let mut cluster = RandomCluster::new(seed, protocol);
            for step in 0..steps {
                cluster.step();
                if step % 50 == 0 {
                    invariant::check(cluster.state()).unwrap();
                }
            }
            cluster.accepted.iter().for_each(|(label, n)| *accepted.entry(label).or_default() += n);
            for row in cluster.state().operations.values() {
                *operation_counts
                    .entry(format!("{} {}", row.kind.as_str(), row.status.as_str()))
                    .or_default() += 1;
            }
            let _ = writeln!(table, "{protocol} {seed} {}", cluster.state().chain);
        }
    }
    println!("{accepted:#?}\n{operation_counts:#?}");
    // The snapshot exists only for the default sizes.
    if seeds == 24 && steps == 600 {
        insta::assert_snapshot!(table);
    } else if seeds < 24 && steps == 600 {
        let recorded = include_str!(
            "snapshots/state_machine__history__hashes_of_long_histories_are_stable.snap"
        );
        let is_recorded = |line: &&str| recorded.lines().any(|it| it == *line);
        assert_eq!(table.lines().find(|line| !is_recorded(line)), None, "a hash has changed");
    } else {
        println!("{table}");
    }
}

/// From protocol 6 on, each rented machine has one charge, with the VM's end and at least the machine's price.
fn assert_charges_match_rentals(state: &State, what: &str) {
    let instances = state.instances.values().filter(|_| state.protocol_version >= 6);
    let rented: Vec<_> = instances.filter_map(|it| Some((it, it.rental.as_ref()?))).collect();
    assert_eq!(state.charges.values().filter(|it| !it.is_hold()).count(), rented.len(), "{what}");
    for (instance, rental) in rented {
        let charge = &state.charges[&(instance.vm, instance.id)];
        assert_eq!(charge.until_wall_ms, state.vms[&instance.vm].expires_wall_ms(), "{what}");
        let price = rental.price_micros_per_hour.max(charge.micros_per_hour);
        assert!(charge.reserved_micros_per_hour >= price, "{what}: {charge:?}");
    }
}

/// Every third cluster starts at the oldest protocol and is upgraded halfway.
#[test]
fn invariants_hold_in_random_histories() {
    let (seeds, steps) =
        (env_u64("HISTORY_SEEDS", cases(12).into()), env_u64("HISTORY_STEPS", 600));
    let mut accepted: BTreeMap<&str, u32> = BTreeMap::new();
    for seed in 0..seeds {
        let is_old = seed % 3 == 1;
        let protocol = if is_old { PROTOCOL_OLDEST } else { PROTOCOL_VERSION };
        let mut cluster = RandomCluster::with_all_commands(seed, protocol);
        for step in 1..=steps {
            if is_old && step == steps / 2 {
                cluster.upgrade();
            }
            if !is_old && step % 250 == 0 {
                cluster.restore();
            }
            cluster.step();
            if step % 10 == 0 {
                let last = cluster.entries.last().map(|entry| &entry.envelope.command);
                let checked = invariant::check(cluster.state());
                checked.unwrap_or_else(|broken| {
                    panic!("seed {seed}, step {step}: {broken} after {last:?}")
                });
                assert_charges_match_rentals(cluster.state(), &format!("seed {seed}, step {step}"));
            }
        }
        cluster.accepted.iter().for_each(|(label, n)| *accepted.entry(label).or_default() += n);
    }
    println!("{accepted:#?}");
}

#[test]
fn nothing_hangs_once_all_faults_are_healed() {
    let (seeds, steps) =
        (env_u64("HISTORY_SEEDS", cases(24).into()), env_u64("HISTORY_STEPS", 300));
    for seed in 0..seeds {
        let mut cluster = RandomCluster::with_all_commands(seed, PROTOCOL_VERSION);
        for step in 1..=steps {
            if seed % 4 == 0 && step == steps / 2 {
                cluster.restore();
            }
            cluster.step();
        }
        // Heals all faults and runs for at most 20 simulated minutes.
        cluster.recover();
        let unfinished = cluster.unfinished();
        assert!(unfinished.is_empty(), "seed {seed}:\n{}", unfinished.join("\n"));
    }
}
