//! Long random histories. A `RandomCluster` applies one pseudo-random sequence of commands and faults for each seed.
//! The effect of an entry at a given protocol must never change. A history's hash (`chain`) covers every row that an
//! entry changed. The snapshot has the hashes of the releases: 1233af9 for protocol 4, a5b2af1b for 5, 7dfe8d85
//! for 6, 805f2c5b for 7 and 907d1eed for 8. If one of these lines (protocol, seed, hash) changes, nodes of that release
//! would diverge from this one.
//!
//! Histories with all commands change with each new command. So those of older protocols are stored as bytes, which
//! 907d1eed has written: 9 histories for each protocol, each in two halves and with an upgrade at its end.
//!
//! To run more: `HISTORY_SEEDS=300 HISTORY_STEPS=600 scripts/cargo-all test --test state_machine history::`

use std::{collections::BTreeMap, fmt::Write as _};

use novacron_domain::{
    State,
    cluster::{PROTOCOL_OLDEST, PROTOCOL_PREVIOUS, PROTOCOL_VERSION},
    codec::decode,
    invariant,
    state::Loader,
};

use crate::{cases::cases, random_cluster::RandomCluster, recorded::history};

const OLD_HISTORIES: &str = "tests/recorded/random-4-to-7.zst";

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
    for protocol in PROTOCOL_OLDEST..=PROTOCOL_PREVIOUS {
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

#[test]
fn hashes_of_old_histories_with_all_commands_are_stable() {
    history::replay!(novacron_domain, OLD_HISTORIES);
}

/// Each rented machine has one charge, with the VM's end and at least the machine's price.
fn assert_charges_match_rentals(state: &State, what: &str) {
    let instances = state.instances.values();
    let rented: Vec<_> = instances.filter_map(|it| Some((it, it.rental.as_ref()?))).collect();
    assert_eq!(state.charges.values().filter(|it| !it.is_hold()).count(), rented.len(), "{what}");
    for (instance, rental) in rented {
        let charge = &state.charges[&(instance.vm, instance.id)];
        assert_eq!(charge.until_wall_ms, state.vms[&instance.vm].expires_wall_ms(), "{what}");
        let price = rental.price_micros_per_hour.max(charge.micros_per_hour);
        assert!(charge.reserved_micros_per_hour >= price, "{what}: {charge:?}");
    }
}

fn check_invariants(cluster: &RandomCluster, what: &str) {
    if let Err(broken) = invariant::check(cluster.state()) {
        let last = cluster.entries.last().map(|entry| &entry.envelope.command);
        panic!("{what}: {broken} after {last:?}");
    }
    assert_charges_match_rentals(cluster.state(), what);
}

#[test]
fn invariants_hold_in_random_histories() {
    let seeds = env_u64("HISTORY_SEEDS", cases(12).into());
    let steps = env_u64("HISTORY_STEPS", 600);
    let mut accepted: BTreeMap<&str, u32> = BTreeMap::new();
    for seed in 0..seeds {
        let mut cluster = RandomCluster::with_all_commands(seed, PROTOCOL_VERSION);
        for step in 1..=steps {
            if step % 250 == 0 {
                cluster.restore();
            }
            cluster.step();
            if step % 10 == 0 {
                check_invariants(&cluster, &format!("seed {seed}, step {step}"));
            }
        }
        for (label, count) in &cluster.accepted {
            *accepted.entry(label).or_default() += count;
        }
    }
    println!("{accepted:#?}");
}

/// Continues the recorded histories of older protocols from their middle, with the newest protocol.
#[test]
fn invariants_hold_after_an_upgrade() {
    let mut histories = history::read(OLD_HISTORIES);
    histories.retain(|history| history.name.ends_with("second half"));
    let count = usize::try_from(cases(16)).unwrap();
    let stride = (histories.len() / count).max(1);

    for (seed, history) in (0..).zip(histories.iter().step_by(stride)) {
        let mut loader = Loader::default();
        for record in &history.records {
            loader.push(decode(record).unwrap()).unwrap();
        }

        let mut cluster = RandomCluster::upgraded(loader.finish().unwrap(), seed);
        for step in 0..300 {
            if step % 10 == 0 {
                check_invariants(&cluster, &format!("{}, step {step}", history.name));
            }
            cluster.step();
        }
    }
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
