//! Injects faults into the migrations of drains and restores (which bring a drained host's VMs back). A drained host
//! ends up empty, a restored host gets its VMs back, and after a cancellation each VM has moved completely or not at
//! all.

mod lost;

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
};

use client::v1;
use domain::operation::Kind;
use v1::operations_client::OperationsClient;

use crate::{
    fault_env::{Expected, FAULTS, FaultEnv, NODES, RUNNING, STOPPED, TIMEOUT, all, host_name},
    harness::{create, get, spec, wait_done},
    kinds::act,
    migration::{cancel, host, migrate, schedule},
    scripted::{Fault, until},
    tally::Tally,
};

/// Enough to give each trial of the largest round its own host.
const HOSTS: usize = 27;
/// The last hosts, one per node. They are never drained and serve as migration targets.
const TARGETS: std::ops::Range<usize> = 24..HOSTS;

const KINDS: [Kind; 2] = [Kind::Drain, Kind::Restore];

/// One of the two VMs on a trial's host: a running and a stopped one.
struct VmSlot {
    suffix: &'static str,
    expected: Expected,
}

const SLOTS: [VmSlot; 2] =
    [VmSlot { suffix: "runs", expected: RUNNING }, VmSlot { suffix: "rests", expected: STOPPED }];

/// A drain or restore of a dedicated host. The fault is injected into the same driver call of each of its VMs.
#[derive(Clone)]
struct Trial {
    kind: Kind,
    number: usize,
    at: usize,
    fault: Fault,
    /// The fault for the next call after a cancellation.
    rollback_fault: Fault,
    label: String,
}

impl Trial {
    fn new(kind: Kind, at: usize, fault: Fault, label: &str) -> Trial {
        Trial { kind, number: 0, at, fault, rollback_fault: Fault::None, label: label.to_owned() }
    }

    fn host(&self) -> String {
        host_name(self.number)
    }

    fn vm(&self, slot: &VmSlot) -> String {
        format!("{}-{}", self.host(), slot.suffix)
    }

    /// The name of this VM's rows in the tally.
    fn row(&self, slot: &VmSlot) -> &'static str {
        match (self.kind, slot.expected) {
            (Kind::Drain, STOPPED) => "drain-stopped",
            (Kind::Restore, STOPPED) => "restore-stopped",
            (kind, _) => kind.as_str(),
        }
    }

    fn describe(&self) -> String {
        format!("{} of {} at call {} {}", self.kind.as_str(), self.host(), self.at, self.label)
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

struct Drains {
    env: FaultEnv,
    /// The number of VMs in cancelled operations, by kind and by whether the VM had moved.
    cancelled: Mutex<BTreeMap<(&'static str, bool), u32>>,
}

pub async fn inject_faults(tally: &Arc<Tally>) {
    let env = FaultEnv::start(HOSTS, tally).await;
    let mut drains = Drains { env, cancelled: Mutex::default() };
    let calls = drains.calls().await;

    // Injects each fault into each call.
    for kind in KINDS {
        let trials = (0..calls)
            .flat_map(|at| FAULTS.map(|fault| Trial::new(kind, at, fault, &format!("{fault:?}"))));
        let trials = assign_hosts(trials.collect());
        drains.create_vms(&trials).await;
        drains.drain(trials.iter().filter(|_| kind == Kind::Restore)).await;
        all(trials.iter().collect(), async |trial| {
            let before = drains.request_operation(trial).await;
            drains.check(trial, &before).await;
        })
        .await;
        drains.delete_vms(&trials).await;
    }

    let steps: Vec<(Kind, usize)> =
        KINDS.into_iter().flat_map(|kind| (0..calls).map(move |at| (kind, at))).collect();
    // Cancels at each call. A migration off a drained host continues. One of a restore is rolled back, with faults in
    // the rollback too.
    let trials = steps.iter().flat_map(|(kind, at)| {
        const ROLLBACK_FAULTS: [Fault; 5] =
            [Fault::None, Fault::Fails, Fault::ResponseLost, Fault::Twice, Fault::Panics];
        let rollback_faults =
            if *kind == Kind::Restore { &ROLLBACK_FAULTS[..] } else { &ROLLBACK_FAULTS[..1] };
        rollback_faults.iter().map(|rollback_fault| {
            let label = format!("cancelled, {rollback_fault:?}");
            Trial {
                rollback_fault: *rollback_fault,
                ..Trial::new(*kind, *at, Fault::Holds, &label)
            }
        })
    });
    let trials = assign_hosts(trials.collect());
    drains.create_vms(&trials).await;
    drains.drain(trials.iter().filter(|trial| trial.kind == Kind::Restore)).await;
    drains.env.script.hold();
    let requested = all(trials.iter().collect(), async |trial| {
        let before = drains.request_operation(trial).await;
        drains.cancel_trial(trial, &before.operation).await;
        (trial, before)
    })
    .await;
    drains.env.script.release();
    all(requested, async |(trial, before)| drains.check(trial, &before).await).await;
    drains.delete_vms(&trials).await;
    drains.assert_cancelled();

    // Loses a node and its hosts with all their guests: first the leader, briefly, then another node for longer than
    // the lease.
    let leader = drains.env.lab.leader().await;
    drains.lose_node(&steps, leader, false).await;
    drains.lose_node(&steps, (leader + 1) % NODES, true).await;
    for (kind, slot) in KINDS.into_iter().flat_map(|kind| SLOTS.iter().map(move |p| (kind, p))) {
        let row = Trial::new(kind, 0, Fault::None, "").row(slot);
        for label in FAULTS
            .iter()
            .map(|fault| format!("{fault:?}"))
            .chain(["leader lost", "host lost (from)", "host lost (to)"].map(str::to_owned))
        {
            assert_eq!(drains.env.tally.injected_calls(row, &label).len(), calls, "{row} {label}");
        }
    }
    drains.env.lab.cluster.stop().await;
}

/// The requested operation, and each VM's host before it.
struct Before {
    operation: String,
    origins: Vec<String>,
}

impl Drains {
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
                println!("{}: {calls:?}", trials[0].row(slot));
                counts.push(calls.len());
            }
            self.delete_vms(&trials).await;
        }
        assert!(counts[0] > 0 && counts.iter().all(|count| *count == counts[0]), "{counts:?}");
        counts[0]
    }

    /// Creates each trial's VMs on its host, then cordons all hosts except `TARGETS`.
    async fn create_vms(&self, trials: &[Trial]) {
        let client = &self.env.client;
        let hosts: Vec<String> = (0..HOSTS).map(host_name).collect();
        self.env.set_schedulable(&hosts, |_| true).await;
        let slots = trials.iter().flat_map(|trial| SLOTS.iter().map(move |slot| (trial, slot)));
        all(slots.collect(), async |(trial, slot)| {
            let vm = trial.vm(slot);
            let outcome = create(client, &vm, spec()).await.unwrap();
            assert_eq!(wait_done(client, &outcome).await.status, "done");
            if slot.expected == STOPPED {
                let outcome = act(client, Kind::Kill, &vm, "").await.unwrap();
                assert_eq!(wait_done(client, &outcome).await.status, "done");
            }
            if get(client, &vm).await.unwrap().host != trial.host() {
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
        all(trials.collect(), async |trial| {
            let outcome = schedule(&self.env.client, &trial.host(), "drain").await;
            assert_eq!(wait_done(&self.env.client, &outcome).await.status, "done");
        })
        .await;
    }

    /// Schedules the trial's faults and requests the drain or restore.
    async fn request_operation(&self, trial: &Trial) -> Before {
        let (client, script) = (&self.env.client, &self.env.script);
        let mut origins = Vec::new();
        for slot in &SLOTS {
            origins.push(get(client, &trial.vm(slot)).await.unwrap().host);
            script.arm(&trial.vm(slot), trial.at, trial.fault);
        }
        let verb = if trial.kind == Kind::Drain { "drain" } else { "restore" };
        let operation = schedule(client, &trial.host(), verb).await.operation;
        if trial.fault == Fault::Holds {
            for slot in &SLOTS {
                until("the held call", async || script.injected_call(&trial.vm(slot)).is_some())
                    .await;
            }
        }
        Before { operation, origins }
    }

    async fn cancel_trial(&self, trial: &Trial, operation: &str) {
        if trial.kind == Kind::Drain {
            schedule(&self.env.client, &trial.host(), "uncordon").await;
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
    async fn check(&self, trial: &Trial, before: &Before) {
        let (home, what) = (trial.host(), trial.describe());
        let ended = self.env.client.wait(&before.operation, TIMEOUT, |_| ()).await.unwrap();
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
            assert_eq!(host(&self.env.client, &home).await.schedule, "drained", "{what}");
        }
        for (slot, origin) in SLOTS.iter().zip(&before.origins) {
            let vm = trial.vm(slot);
            let moved =
                ended.status != "rolled_back" || self.has_moved(&before.operation, &vm).await;
            let may_be_on = |host: &str| match (moved, trial.kind) {
                (false, _) => host == origin,
                (true, Kind::Drain) => host != home,
                (true, _) => host == home,
            };
            self.env.await_vm(&vm, slot.expected, may_be_on, &what).await;
            if ended.status == "rolled_back" {
                *self.cancelled.lock().unwrap().entry((trial.kind.as_str(), moved)).or_default() +=
                    1;
            }
            if let Some(call) =
                self.env.script.injected_call(&vm).filter(|_| trial.fault != Fault::None)
            {
                self.env.tally.record(trial.row(slot), call, &trial.label);
            }
        }
    }

    /// Checks that the migrations of the VMs that stayed were rolled back, and restores the host again.
    async fn restore_again(&self, trial: &Trial, before: &Before) {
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
            let again = schedule(client, &trial.host(), "restore").await;
            let ended = client.wait(&again.operation, TIMEOUT, |_| ()).await.unwrap();
            assert_eq!(ended.status, "done", "{} again: {}", trial.describe(), ended.message);
            let mut hosts = Vec::new();
            for slot in &SLOTS {
                hosts.push(get(client, &trial.vm(slot)).await.unwrap().host);
            }
            hosts.iter().all(|host| *host == trial.host())
        })
        .await;
    }

    /// Deletes the trials' VMs, which frees their hosts for the next round.
    async fn delete_vms(&self, trials: &[Trial]) {
        let client = &self.env.client;
        let vms = trials.iter().flat_map(|trial| SLOTS.iter().map(|slot| trial.vm(slot)));
        all(vms.collect(), async |vm| {
            let outcome = act(client, Kind::Delete, &vm, "").await.unwrap();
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
