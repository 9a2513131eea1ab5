//! Past states are reconstructed from events exactly, or marked as unknown.
//!
//! VM 1 (256 MiB) runs on host 1, whose lease lasts 20 s. A VM's phase is derived from several rows, including its
//! host's. `History::after(event)` is the state just after that event.

use std::sync::Arc;

use novacron_domain::{
    State,
    event::{Change, Event, EventRing, History},
    instance::{EndReason, ObservedState},
    table::Row,
    vm::Phase,
};

use crate::{
    compute::disks::{report, with_running_vms},
    world::{grant, id},
};

fn events(state: &State) -> Vec<&Event> {
    state.events.iter().map(Arc::as_ref).collect()
}

#[test]
fn events_keep_the_phase_of_a_vm_and_the_usage_of_a_host() {
    let mut world = with_running_vms(&[(1, 1)]);
    // The host's lease expires, which makes the VM's phase unknown. `grant` then brings the host back.
    world.tick(21_000);
    world.tick(1_000);
    world.apply_as_node(grant(1)).unwrap();
    report(&mut world, id(1), ObservedState::Stopped(EndReason::Shutdown), 0);

    let events = events(&world.state);
    let history = History::of(&world.state, &events);
    let (mut phases, mut used_mib) = (Vec::new(), Vec::new());
    for event in events {
        let past = history.after(event);
        assert!(past.unknown_phase.is_empty() && past.unknown_spec.is_empty());
        for change in &event.changes {
            match change {
                Change::Vm(_) | Change::Instance(_) => {
                    phases.push(past.state.phase(&past.state.vms[&id(1)]));
                }
                Change::Host(Row::Put(host)) if host.id == id(1) => {
                    used_mib.push(past.state.allocated_on(host.id).memory_mib);
                }
                _ => {}
            }
        }
    }
    phases.dedup();
    use Phase::{Creating, Pending, Running, Starting, Stopped, Unknown};
    assert_eq!(phases, [Pending, Creating, Starting, Running, Unknown, Stopped]);
    // The host's allocated memory when it was added, lost, and granted again.
    assert_eq!(used_mib, [0, 256, 256]);
}

#[test]
fn phase_is_unknown_if_its_events_are_no_longer_kept() {
    let mut world = with_running_vms(&[(1, 1)]);
    world.state.events = EventRing::default();
    report(&mut world, id(1), ObservedState::Stopped(EndReason::Shutdown), 0);
    let is_known = |state: &State| {
        let events = events(state);
        History::of(state, &events).after(events[0]).unknown_phase.is_empty()
    };
    assert!(is_known(&world.state), "the host's row has not changed since");
    world.tick(21_000);
    assert!(!is_known(&world.state), "the host's earlier status is in no event");
}
