//! The memory that a hypervisor needs for each guest.

use super::*;

const FULL: &str = "1 without enough memory beside the overhead of its guests";

fn report_overhead(state: &mut State, overhead_mib: u32) {
    let hosts: Vec<_> = state.hosts.values().map(|host| (host.id, host.fence)).collect();
    for (host, fence) in hosts {
        let models = ["x86-64-v2".to_owned()].into();
        let cpus = Cpus { models, overhead_mib, ..Cpus::UNKNOWN };
        apply(state, Principal::Node(1), Command::Host(HostCommand::Cpus { host, fence, cpus }));
    }
}

#[test]
fn new_vms_leave_the_overhead_of_other_guests_free() {
    // The host has 1,000 MiB. Only the last VM may fail to fit.
    let check = |overhead_mib, vms: &[&str], fits: bool| {
        // The others are part of the same plan, or run already.
        for running in [0, vms.len() - 1] {
            let mut state = build_state(&["8/1000"], vms);
            report_overhead(&mut state, overhead_mib);
            (1..).take(running).for_each(|n| place_and_start(&mut state, id(n), id(1)));
            let reasons: Vec<_> = place(&state, 10).unplaceable.into_values().collect();
            let expected = (!fits).then(|| format!("no host of 1 can run it: {FULL}").into());
            assert_eq!(reasons, Vec::from_iter(expected), "{overhead_mib} {vms:?} {running}");
        }
    };
    check(0, &["1/400", "1/400", "1/200"], true);
    check(50, &["1/1000"], true);
    check(50, &["1/400", "1/400", "1/100"], true);
    check(50, &["1/400", "1/400", "1/101"], false);
}

#[test]
fn hosts_that_were_filled_without_an_overhead_still_take_existing_vms() {
    let mut state = build_state(&["8/500", "8/1000"], &["1/500", "1/500", "1/500"]);
    change_spec(&mut state, |spec| spec.failover = Failover::Rebuild);
    place_and_start(&mut state, id(1), id(1));
    place_and_start(&mut state, id(2), id(2));
    report_overhead(&mut state, 50);
    assert!(place(&state, 10).unplaceable[&id(3)].contains(FULL));
    assert_eq!(plan_drain(&state, id(1)), [(id(1), DrainOutcome::MigratesTo(id(2)))]);

    let host = state.hosts[&id(1)].clone();
    let off =
        HostCommand::PoweredOff { host: host.id, boot: host.boot().unwrap(), fence: host.fence };
    apply(&mut state, Principal::Node(1), Command::Host(off));
    assert_eq!(outcome(&state, &failover(&state)), "h2");
    let fail_over = InstanceCommand::FailOver(vec![(id(1), id(9))]);
    apply(&mut state, Principal::Node(1), Command::Instance(fail_over));
    assert_eq!(outcome(&state, &place(&state, 10)), "h2");
}
