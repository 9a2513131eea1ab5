//! Injects faults into the migrations of drains and restores (which bring a drained host's VMs back). A drained host
//! ends up empty, a restored host gets its VMs back, and after a cancellation each VM has moved completely or not at
//! all.
//! `FaultEnv` is a cluster of 3 nodes with simulated hosts. Its `script` injects a `Fault` into the n-th driver call;
//! `Holds` blocks that call until `release()`. Its `tally` counts the faults that were survived. Each trial has a host
//! of its own, with one running and one stopped VM.

mod lost;

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
};

use client::v1;
use domain::operation::Kind;
use eventually::{LIMIT, until};
use v1::operations_client::OperationsClient;

use crate::{
    compute::{
        kinds::request_vm_action,
        migration::{cancel, host, migrate, schedule_host},
    },
    fault_env::{
        ExpectedState, FAULTS, FaultEnv, NODES, RUNNING, STOPPED, host_name, run_concurrently,
    },
    harness::{create_vm, get_vm, spec, wait_done},
    scripted::Fault,
    tally::FaultTally,
};

/// Enough to give each trial of the largest round its own host.
const HOSTS: usize = 27;
/// The last hosts, one per node. They are never drained and serve as migration targets.
const TARGETS: std::ops::Range<usize> = 24..HOSTS;

const KINDS: [Kind; 2] = [Kind::Drain, Kind::Restore];

/// One of the two VMs on a trial's host: a running and a stopped one.
struct VmSlot {
    suffix: &'static str,
    expected: ExpectedState,
}

const SLOTS: [VmSlot; 2] =
    [VmSlot { suffix: "runs", expected: RUNNING }, VmSlot { suffix: "rests", expected: STOPPED }];

/// A drain or restore of a dedicated host. The fault is injected into the same driver call of each of its VMs.
#[derive(Clone)]
struct Trial {
    kind: Kind,
    number: usize,
    call_index: usize,
    fault: Fault,
    /// The fault for the next call after a cancellation.
    rollback_fault: Fault,
    label: String,
}

impl Trial {
    fn new(kind: Kind, call_index: usize, fault: Fault, label: &str) -> Trial {
        Trial {
            kind,
            number: 0,
            call_index,
            fault,
            rollback_fault: Fault::None,
            label: label.to_owned(),
        }
    }

    fn host(&self) -> String {
        host_name(self.number)
    }

    fn vm(&self, slot: &VmSlot) -> String {
        format!("{}-{}", self.host(), slot.suffix)
    }

    /// The name of this VM's rows in the tally.
    fn tally_row(&self, slot: &VmSlot) -> &'static str {
        match (self.kind, slot.expected) {
            (Kind::Drain, STOPPED) => "drain-stopped",
            (Kind::Restore, STOPPED) => "restore-stopped",
            (kind, _) => kind.as_str(),
        }
    }

    fn describe(&self) -> String {
        format!(
            "{} of {} at call {} {}",
            self.kind.as_str(),
            self.host(),
            self.call_index,
            self.label
        )
    }
}

/// Gives each trial a host of its own.
fn assign_hosts(trials: Vec<Trial>) -> Vec<Trial> {
    assert!(trials.len() <= TARGETS.start, "too few hosts for {} trials", trials.len());
    trials.into_iter().enumerate().map(|(number, trial)| Trial { number, ..trial }).collect()
}

fn targets() -> Vec<String> {
    TARGETS.map(host_name).collect()
}

struct DrainSuite {
    env: FaultEnv,
    /// The number of VMs in cancelled operations, by kind and by whether the VM had moved.
    cancelled: Mutex<BTreeMap<(&'static str, bool), u32>>,
}

pub async fn inject_faults(tally: &Arc<FaultTally>) {
    let env = FaultEnv::start(HOSTS, tally).await;
    let mut drains = DrainSuite { env, cancelled: Mutex::default() };
    let calls = drains.calls().await;

    // Injects each fault into each call.
    for kind in KINDS {
        let trials = (0..calls).flat_map(|call_index| {
            FAULTS.map(|fault| Trial::new(kind, call_index, fault, &format!("{fault:?}")))
        });
        let trials = assign_hosts(trials.collect());
        drains.create_vms(&trials).await;
        drains.drain(trials.iter().filter(|_| kind == Kind::Restore)).await;
        run_concurrently(trials.iter().collect(), async |trial| {
            let before = drains.request_operation(trial).await;
            drains.check(trial, &before).await;
        })
        .await;
        drains.delete_vms(&trials).await;
    }

    let steps: Vec<(Kind, usize)> = KINDS
        .into_iter()
        .flat_map(|kind| (0..calls).map(move |call_index| (kind, call_index)))
        .collect();
    // Cancels at each call. A migration off a drained host continues. One of a restore is rolled back, with faults in
    // the rollback too.
    let trials = steps.iter().flat_map(|(kind, call_index)| {
        const ROLLBACK_FAULTS: [Fault; 5] =
            [Fault::None, Fault::Fails, Fault::ResponseLost, Fault::Twice, Fault::Panics];
        let rollback_faults =
            if *kind == Kind::Restore { &ROLLBACK_FAULTS[..] } else { &ROLLBACK_FAULTS[..1] };
        rollback_faults.iter().map(|rollback_fault| {
            let label = format!("cancelled, {rollback_fault:?}");
            Trial {
                rollback_fault: *rollback_fault,
                ..Trial::new(*kind, *call_index, Fault::Holds, &label)
            }
        })
    });
    let trials = assign_hosts(trials.collect());
    drains.create_vms(&trials).await;
    drains.drain(trials.iter().filter(|trial| trial.kind == Kind::Restore)).await;
    drains.env.script.hold();
    let requested = run_concurrently(trials.iter().collect(), async |trial| {
        let before = drains.request_operation(trial).await;
        drains.cancel_trial(trial, &before.operation).await;
        (trial, before)
    })
    .await;
    drains.env.script.release();
    run_concurrently(requested, async |(trial, before)| drains.check(trial, &before).await).await;
    drains.delete_vms(&trials).await;
    drains.assert_cancelled();

    // Loses a node and its hosts with all their guests: first the leader, briefly, then another node for longer than
    // the lease.
    let leader = drains.env.lab.leader().await;
    drains.lose_node(&steps, leader, false).await;
    drains.lose_node(&steps, (leader + 1) % NODES, true).await;
    for (kind, slot) in KINDS.into_iter().flat_map(|kind| SLOTS.iter().map(move |p| (kind, p))) {
        let tally_row = Trial::new(kind, 0, Fault::None, "").tally_row(slot);
        for label in FAULTS
            .iter()
            .map(|fault| format!("{fault:?}"))
            .chain(["leader lost", "host lost (from)", "host lost (to)"].map(str::to_owned))
        {
            // Every fault has hit every driver call of a migration.
            assert_eq!(
                drains.env.tally.injected_calls(tally_row, &label).len(),
                calls,
                "{tally_row} {label}"
            );
        }
    }
    drains.env.lab.cluster.stop().await;
}

/// The requested operation, and each VM's host before it.
struct RequestedOperation {
    operation: String,
    origins: Vec<String>,
}

impl DrainSuite {
    /// The number of driver calls in one VM's migration without faults.
    async fn calls(&self) -> usize {
        let mut counts = Vec::new();
        for kind in KINDS {
            let trials = assign_hosts(vec![Trial::new(kind, 0, Fault::None, "plain")]);
            self.create_vms(&trials).await;
            self.drain(trials.iter().filter(|_| kind == Kind::Restore)).await;
            let before = self.request_operation(&trials[0]).await;
            self.check(&trials[0], &before).await;
            for slot in &SLOTS {
                let calls = self.env.script.calls(&trials[0].vm(slot));
                println!("{}: {calls:?}", trials[0].tally_row(slot));
                counts.push(calls.len());
            }
            self.delete_vms(&trials).await;
        }
        // Running and stopped VMs need the same number of calls, in drains and in restores.
        assert!(counts[0] > 0 && counts.iter().all(|count| *count == counts[0]), "{counts:?}");
        counts[0]
    }

    /// Creates each trial's VMs on its host, then cordons all hosts except `TARGETS`.
    async fn create_vms(&self, trials: &[Trial]) {
        let client = &self.env.client;
        let hosts: Vec<String> = (0..HOSTS).map(host_name).collect();
        self.env.set_schedulable(&hosts, |_| true).await;
        let slots = trials.iter().flat_map(|trial| SLOTS.iter().map(move |slot| (trial, slot)));
        run_concurrently(slots.collect(), async |(trial, slot)| {
            let vm = trial.vm(slot);
            let outcome = create_vm(client, &vm, spec()).await.unwrap();
            assert_eq!(wait_done(client, &outcome).await.status, "done");
            if slot.expected == STOPPED {
                let outcome = request_vm_action(client, Kind::Kill, &vm, "").await.unwrap();
                assert_eq!(wait_done(client, &outcome).await.status, "done");
            }
            if get_vm(client, &vm).await.unwrap().host != trial.host() {
                let outcome = migrate(client, &vm, &trial.host(), 0).await.unwrap();
                assert_eq!(wait_done(client, &outcome).await.status, "done");
            }
        })
        .await;
        self.env
            .set_schedulable(&hosts, |host| targets().iter().any(|target| target == host))
            .await;
    }

    /// Drains the trials' hosts, in preparation for a restore.
    async fn drain(&self, trials: impl Iterator<Item = &Trial>) {
        run_concurrently(trials.collect(), async |trial| {
            let outcome = schedule_host(&self.env.client, &trial.host(), "drain").await;
            assert_eq!(wait_done(&self.env.client, &outcome).await.status, "done");
        })
        .await;
    }

    /// Schedules the trial's faults and requests the drain or restore.
    async fn request_operation(&self, trial: &Trial) -> RequestedOperation {
        let (client, script) = (&self.env.client, &self.env.script);
        let mut origins = Vec::new();
        for slot in &SLOTS {
            origins.push(get_vm(client, &trial.vm(slot)).await.unwrap().host);
            script.arm(&trial.vm(slot), trial.call_index, trial.fault);
        }
        let verb = if trial.kind == Kind::Drain { "drain" } else { "restore" };
        let operation = schedule_host(client, &trial.host(), verb).await.operation;
        if trial.fault == Fault::Holds {
            for slot in &SLOTS {
                until("the held call", async || script.injected_call(&trial.vm(slot)).is_some())
                    .await;
            }
        }
        RequestedOperation { operation, origins }
    }

    async fn cancel_trial(&self, trial: &Trial, operation: &str) {
        if trial.kind == Kind::Drain {
            schedule_host(&self.env.client, &trial.host(), "uncordon").await;
        } else {
            cancel(&self.env.client, operation).await.unwrap();
        }
        for slot in &SLOTS {
            self.env.script.add(&trial.vm(slot), trial.rollback_fault);
        }
    }

    /// The child operations for this VM.
    async fn children_of(&self, operation: &str, vm: &str) -> Vec<v1::Operation> {
        let filter = format!("vm={vm} AND parent={operation}");
        let page = Some(v1::Page { filter, ..Default::default() });
        let request = v1::ListOperationsRequest { page, ..Default::default() };
        let call = self.env.client.call(request, async |channel, request| {
            OperationsClient::new(channel).list_operations(request).await
        });
        call.await.unwrap().operations
    }

    /// Waits for the VM's child operations to end, and returns whether one of them moved it.
    async fn has_moved(&self, operation: &str, vm: &str) -> bool {
        let mut children = Vec::new();
        until("the child operations end", async || {
            children = self.children_of(operation, vm).await;
            children.iter().all(|child| child.done)
        })
        .await;
        children.iter().any(|child| child.status == "done")
    }

    /// Checks that the result is an allowed one, both in the cluster's state and on the hosts.
    async fn check(&self, trial: &Trial, before: &RequestedOperation) {
        let (trial_host, what) = (trial.host(), trial.describe());
        let ended = self.env.client.wait(&before.operation, LIMIT, |_| ()).await.unwrap();
        let what = format!("{what}, {}", ended.status);
        let cancelled = trial.label.starts_with("cancelled");
        match (trial.kind, ended.status.as_str()) {
            (_, "done") => {}
            (_, "rolled_back") if cancelled => {}
            // One VM did not move. A second restore must move it.
            (Kind::Restore, "stuck") => {
                assert!(ended.message.contains("did not get done"), "{what}: {}", ended.message);
                self.restore_again(trial, before).await;
            }
            _ => panic!("{what}: {}", ended.message),
        }
        if ended.status == "done" && trial.kind == Kind::Drain {
            assert_eq!(host(&self.env.client, &trial_host).await.schedule, "drained", "{what}");
        }
        for (slot, origin) in SLOTS.iter().zip(&before.origins) {
            let vm = trial.vm(slot);
            let moved =
                ended.status != "rolled_back" || self.has_moved(&before.operation, &vm).await;
            // A VM that has not moved is where it was. Otherwise a drain took it off the host, or a restore brought it
            // back.
            let may_be_on = |host: &str| match (moved, trial.kind) {
                (false, _) => host == origin,
                (true, Kind::Drain) => host != trial_host,
                (true, _) => host == trial_host,
            };
            self.env.await_vm(&vm, slot.expected, may_be_on, &what).await;
            if ended.status == "rolled_back" {
                *self.cancelled.lock().unwrap().entry((trial.kind.as_str(), moved)).or_default() +=
                    1;
            }
            if let Some(call) =
                self.env.script.injected_call(&vm).filter(|_| trial.fault != Fault::None)
            {
                self.env.tally.record(trial.tally_row(slot), call, &trial.label);
            }
        }
    }

    /// Checks that the migrations of the VMs that stayed were rolled back, and restores the host again.
    async fn restore_again(&self, trial: &Trial, before: &RequestedOperation) {
        let client = &self.env.client;
        let mut stayed = 0;
        for (slot, origin) in SLOTS.iter().zip(&before.origins) {
            let vm = trial.vm(slot);
            if !self.has_moved(&before.operation, &vm).await {
                stayed += 1;
                self.env
                    .await_vm(&vm, slot.expected, |host| host == origin, &trial.describe())
                    .await;
            }
        }
        assert!(stayed > 0, "{}: stuck, but all VMs have returned", trial.describe());
        // A restore skips a VM whose old instance is still being removed, so it may take several.
        until("the VMs return", async || {
            let again = schedule_host(client, &trial.host(), "restore").await;
            let ended = client.wait(&again.operation, LIMIT, |_| ()).await.unwrap();
            assert_eq!(ended.status, "done", "{} again: {}", trial.describe(), ended.message);
            let mut hosts = Vec::new();
            for slot in &SLOTS {
                hosts.push(get_vm(client, &trial.vm(slot)).await.unwrap().host);
            }
            hosts.iter().all(|host| *host == trial.host())
        })
        .await;
    }

    /// Deletes the trials' VMs, which frees their hosts for the next round.
    async fn delete_vms(&self, trials: &[Trial]) {
        let client = &self.env.client;
        let vms = trials.iter().flat_map(|trial| SLOTS.iter().map(|slot| trial.vm(slot)));
        run_concurrently(vms.collect(), async |vm| {
            let outcome = request_vm_action(client, Kind::Delete, &vm, "").await.unwrap();
            assert_eq!(wait_done(client, &outcome).await.status, "done");
        })
        .await;
    }

    /// Checks that a restore was cancelled in time for some VM, and each kind too late for some VM.
    fn assert_cancelled(&self) {
        let cancelled = self.cancelled.lock().unwrap();
        println!("cancelled, by whether the VM had moved: {cancelled:?}");
        assert!(cancelled.contains_key(&("restore", false)), "{cancelled:?}");
        for kind in KINDS {
            assert!(cancelled.contains_key(&(kind.as_str(), true)), "{cancelled:?}");
        }
    }
}
