//! Counts the allocations of a call among 10,000 VMs, and the memory of an idle VM. These counts do not depend on the
//! machine. The client and the node share the test's thread, and only that thread is counted.

use allocation_counter::measure;
use client::{
    Client,
    v1::{self, vms_client::VmsClient},
};
use domain::{
    State, codec,
    state::{Loader, Record},
    vm::Phase,
};
use tokio::runtime::Runtime;

use crate::harness::{Lab, create_vm, get_vm, spec};

const VMS: u32 = 10_000;
const CALLS: u32 = 200;

/// Allocations and bytes. Record a new figure when it has fallen, or when a feature is worth its cost.
const RECORDED: [(&str, [u64; 2]); 4] = [
    ("a read", [124, 33_200]),
    ("a label change", [342, 144_900]),
    ("a create", [246, 107_100]),
    ("an idle VM", [9, 3_150]),
];

fn labelled(turn: u32) -> v1::VmSpec {
    let labels = [("turn".to_owned(), turn.to_string())].into();
    v1::VmSpec { image: "seed".to_owned(), labels, ..spec() }
}

fn seeded(turn: u32) -> String {
    format!("seed-{:05}", turn * (VMS / CALLS))
}

async fn change_label(client: &Client, turn: u32) {
    let request = v1::UpdateVmRequest {
        mutation: client.new_mutation().await.unwrap(),
        vm: seeded(turn),
        spec: Some(labelled(turn)),
        ..Default::default()
    };
    let call = async |channel, request| VmsClient::new(channel).update_vm(request).await;
    client.call(request, call).await.unwrap();
}

/// Counts the cheapest of many calls, since periodic tasks add to the others.
fn cost_of(runtime: &Runtime, call: impl AsyncFn(u32)) -> [u64; 2] {
    let counts = (0..CALLS).map(|turn| measure(|| runtime.block_on(call(turn))));
    counts.map(|it| [it.count_total, it.bytes_total]).min().unwrap()
}

/// Counts what stays for each VM when the rows are loaded and indexed. Events and requests have limits of their own.
fn kept_by_each_vm(state: &State) -> [u64; 2] {
    let rows = state.records().filter(|it| matches!(it, Record::Meta(_) | Record::Row(_)));
    let rows: Vec<_> = rows.map(|it| codec::encode(&it)).collect();
    let mut loader = Loader::default();
    let kept =
        measure(|| rows.iter().for_each(|it| loader.push(codec::decode(it).unwrap()).unwrap()));
    [kept.count_current, kept.bytes_current].map(|it| it.unsigned_abs() / state.vms.len() as u64)
}

#[test]
fn no_cost_has_changed_by_a_tenth() {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let lab = runtime.block_on(Lab::start(1, 20, 0));
    let client = runtime.block_on(async { lab.client() });
    let daemon = lab.cluster.daemons[0].as_ref().unwrap();
    let store = &daemon.store;
    runtime.block_on(async {
        novacron::dev::seed(&lab.cluster.access, VMS).await.unwrap();
        let all_run = |state: &State| {
            state.unfinished_operations().next().is_none()
                && state.vms.values().all(|vm| state.phase(vm) == Phase::Running)
        };
        let mut views = store.views();
        let idle = views.wait_for(|view| all_run(&view.state));
        // One thread places and starts all VMs, which takes minutes even on an idle machine.
        tokio::time::timeout(2 * eventually::LIMIT, idle).await.unwrap().unwrap();
    });
    let idle_vm = kept_by_each_vm(&store.view().state);
    let read = cost_of(&runtime, async |turn| drop(get_vm(&client, &seeded(turn)).await.unwrap()));
    // Depending on the machine's speed, the actors would react to an earlier change during every call.
    runtime.block_on(daemon.actors().stop());
    let label = cost_of(&runtime, async |turn| change_label(&client, turn).await);
    let create = cost_of(&runtime, async |turn| {
        create_vm(&client, &format!("new-{turn}"), labelled(turn)).await.unwrap();
    });
    let measured = [read, label, create, idle_vm];
    runtime.block_on(lab.cluster.stop());
    println!("{measured:?}");
    for ((what, recorded), measured) in RECORDED.into_iter().zip(measured) {
        let is_near = |at: usize| measured[at].abs_diff(recorded[at]) * 10 < recorded[at];
        assert!(is_near(0) && is_near(1), "{what} has {measured:?}; recorded: {recorded:?}");
    }
}
