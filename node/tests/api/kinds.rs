//! Injects every fault into every driver call of every kind of operation. Afterwards the cluster and the hosts must
//! look as if the operation had completed or had never started.

use std::{
    collections::BTreeSet,
    sync::{Arc, Mutex},
};

use client::{Client, Error, v1};
use domain::operation::Kind;
use v1::vms_client::VmsClient;

use crate::{
    alerts, disks, drains,
    failover::failover_of,
    fault_env::{
        DELETED, Expected, FAULTS, FaultEnv, NODES, PAUSED, RUNNING, STOPPED, TIMEOUT, all,
        host_name,
    },
    harness::{Lab, create, spec, wait_done},
    migration::{cancel, migrate},
    probes,
    scripted::{Fault, Script, until},
    tally::Tally,
};

/// A kind of operation, and its VM's state before and after it succeeds.
struct Case {
    kind: Kind,
    before: Expected,
    after: Expected,
    /// Whether the VM's disks are in a pool.
    pool: bool,
}

const fn case(kind: Kind, before: Expected, after: Expected) -> Case {
    Case { kind, before, after, pool: false }
}

/// The operations that a user requests for one VM. Failovers start when a host is lost. Drains, restores and probes
/// have their own modules.
const CASES: &[Case] = &[
    case(Kind::Create, DELETED, RUNNING),
    case(Kind::Start, STOPPED, RUNNING),
    case(Kind::Stop, RUNNING, STOPPED),
    case(Kind::Kill, RUNNING, STOPPED),
    case(Kind::Reboot, RUNNING, RUNNING),
    case(Kind::Pause, RUNNING, PAUSED),
    case(Kind::Resume, PAUSED, RUNNING),
    case(Kind::Delete, RUNNING, DELETED),
    case(Kind::Migrate, RUNNING, RUNNING),
    case(Kind::Migrate, STOPPED, STOPPED),
    case(Kind::Migrate, PAUSED, PAUSED),
    Case { pool: true, ..case(Kind::Delete, RUNNING, DELETED) },
    case(Kind::Snapshot, RUNNING, RUNNING),
    case(Kind::Rollback, RUNNING, RUNNING),
    case(Kind::Attach, STOPPED, STOPPED),
    case(Kind::Detach, RUNNING, RUNNING),
];

impl Case {
    /// The kind's name, with a suffix if the VM is stopped, paused or in a pool.
    fn name(&self) -> &'static str {
        match (self.kind, self.before, self.pool) {
            (Kind::Migrate, STOPPED, _) => "migrate-stopped",
            (Kind::Migrate, PAUSED, _) => "migrate-paused",
            (Kind::Delete, _, true) => "delete-pooled",
            (kind, ..) => kind.as_str(),
        }
    }

    fn spec(&self) -> v1::VmSpec {
        let pool = if self.pool { "shared" } else { "" };
        v1::VmSpec { pool: pool.to_owned(), ..spec() }
    }
}

/// The test cluster, and the cases that were rolled back at least once.
struct Suite {
    env: FaultEnv,
    rolled_back: Mutex<BTreeSet<&'static str>>,
}

/// One operation on a dedicated VM.
struct Trial<'a> {
    case: &'a Case,
    vm: String,
    at: usize,
    fault: Fault,
    operation: String,
}

pub async fn act(client: &Client, kind: Kind, vm: &str, to: &str) -> Result<v1::Outcome, Error> {
    let mutation = client.mutation().await?;
    let (vm, project) = (vm.to_owned(), String::new());
    let action = v1::VmActionRequest {
        mutation: mutation.clone(),
        project: project.clone(),
        vm: vm.clone(),
    };
    let reboot = v1::RebootVmRequest {
        mutation: mutation.clone(),
        project: project.clone(),
        vm: vm.clone(),
        force: false,
    };
    let stop = v1::StopVmRequest { mutation, project, vm: vm.clone(), force: kind == Kind::Kill };
    macro_rules! call {
        ($method:ident, $request:expr) => {
            client
                .call($request, async |channel, request| {
                    VmsClient::new(channel).$method(request).await
                })
                .await
        };
    }
    let outcome = match kind {
        Kind::Create => return create(client, &vm, spec()).await,
        Kind::Migrate => return migrate(client, &vm, to, 0).await,
        Kind::Start => call!(start_vm, action),
        Kind::Stop | Kind::Kill => call!(stop_vm, stop),
        Kind::Reboot => call!(reboot_vm, reboot),
        Kind::Pause => call!(pause_vm, action),
        Kind::Resume => call!(resume_vm, action),
        Kind::Delete => {
            let mutation = client.mutation().await?;
            call!(delete_vm, v1::DeleteVmRequest { mutation, vm: vm.clone(), ..Default::default() })
        }
        Kind::Snapshot => disks::snapshot(client, &vm).await,
        Kind::Rollback => disks::roll_back(client, &vm).await,
        Kind::Attach => disks::attach(client, &vm).await,
        Kind::Detach => disks::detach(client, &vm).await,
        Kind::Failover
        | Kind::Drain
        | Kind::Restore
        | Kind::Probe
        | Kind::Notify
        | Kind::Batch
        | Kind::Move => {
            panic!("{kind:?} is not an operation that users request for one VM")
        }
    };
    client.record_revision(outcome.as_ref().map(|outcome| outcome.revision).unwrap_or_default());
    outcome
}

impl Suite {
    /// Creates a VM in the case's initial state.
    async fn prepare_vm(&self, case: &Case, vm: &str, spec: v1::VmSpec) {
        if case.before == DELETED {
            return;
        }
        let outcome = create(&self.env.client, vm, spec).await.unwrap();
        assert_eq!(wait_done(&self.env.client, &outcome).await.status, "done");
        let first = match (case.before.0, case.kind) {
            ("stopped", _) => Kind::Kill,
            ("paused", _) => Kind::Pause,
            (_, Kind::Rollback) => Kind::Snapshot,
            (_, Kind::Detach) => Kind::Attach,
            _ => return,
        };
        let outcome = act(&self.env.client, first, vm, "").await.unwrap();
        assert_eq!(wait_done(&self.env.client, &outcome).await.status, "done");
    }

    /// Schedules the fault for one driver call, and requests the operation.
    async fn request_operation<'a>(
        &self,
        case: &'a Case,
        vm: String,
        at: usize,
        fault: Fault,
    ) -> Trial<'a> {
        self.request_to(case, vm, at, fault, "").await
    }

    async fn request_to<'a>(
        &self,
        case: &'a Case,
        vm: String,
        at: usize,
        fault: Fault,
        to: &str,
    ) -> Trial<'a> {
        self.env.script.arm(&vm, at, fault);
        let operation = act(&self.env.client, case.kind, &vm, to).await.unwrap().operation;
        if fault == Fault::Holds {
            until("the held call", async || self.env.script.injected_call(&vm).is_some()).await;
        }
        Trial { case, vm, at, fault, operation }
    }

    async fn begin<'a>(&self, case: &'a Case, vm: String, at: usize, fault: Fault) -> Trial<'a> {
        self.prepare_vm(case, &vm, case.spec()).await;
        self.request_operation(case, vm, at, fault).await
    }

    /// Checks that the operation is done or rolled back, and that the cluster's state and the hosts agree with that.
    async fn check(&self, trial: &Trial<'_>, label: &str) {
        let Trial { case, vm, operation, .. } = trial;
        let what = format!("{} at call {} {label}", case.name(), trial.at);
        let ended = self.env.client.wait(operation, TIMEOUT, |_| ()).await.unwrap();
        let expected = match ended.status.as_str() {
            "done" => case.after,
            "rolled_back" => {
                self.rolled_back.lock().unwrap().insert(case.name());
                case.before
            }
            other => panic!("{what}: {other}: {}", ended.message),
        };
        self.env.await_vm(vm, expected, |_| true, &format!("{what}, {}", ended.status)).await;
        if trial.fault != Fault::None
            && let Some(call) = self.env.script.injected_call(vm)
        {
            self.env.tally.record(case.name(), call, label);
        }
    }

    /// The driver calls that a case makes without faults.
    async fn calls(&self, case: &Case) -> Vec<String> {
        let vm = format!("plain-{}", case.name());
        let trial = self.begin(case, vm, 0, Fault::None).await;
        self.check(&trial, "plain").await;
        self.env.script.calls(&trial.vm)
    }

    /// Checks that every fault hit every call, and that every kind that supports it was rolled back at least once.
    fn assert_coverage(&self, steps: &[(&Case, usize)]) {
        for fault in FAULTS {
            let way = format!("{fault:?}");
            for (case, _) in steps {
                let name = case.name();
                let calls = steps.iter().filter(|(other, _)| other.name() == name).count();
                assert_eq!(self.env.tally.injected_calls(name, &way).len(), calls, "{name} {way}");
            }
        }
        let rolled_back = self.rolled_back.lock().unwrap();
        for (case, _) in steps.iter().filter(|(case, _)| undoable(case.kind)) {
            assert!(rolled_back.contains(case.name()), "{} was never rolled back", case.name());
        }
    }
}

fn undoable(kind: Kind) -> bool {
    kind.definition().is_undoable || kind == Kind::Migrate
}

#[tokio::test(flavor = "multi_thread")]
async fn every_operation_completes_or_rolls_back_under_faults() {
    let tally = Arc::new(Tally::default());
    tokio::join!(
        of_vms(&tally),
        drains::inject_faults(&tally),
        probes::inject_faults(&tally),
        alerts::inject_faults(&tally)
    );
    println!("{}", tally.table());
    let kinds = tally.kinds();
    // A batch only runs child operations, and disk copies bypass the fault injection.
    let of_vms = |kind: &Kind| !matches!(kind, Kind::Batch | Kind::Move);
    for kind in Kind::ALL.into_iter().filter(of_vms) {
        assert!(kinds.contains(kind.as_str()), "no fault was injected into {kind:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_driver_without_volumes_is_asked_to_discard_a_deleted_vms_disks() {
    for (lacks_disks, expected) in [(false, "removevolume"), (true, "discard")] {
        let script = Script::new();
        script.lacks_disks.store(lacks_disks, std::sync::atomic::Ordering::Relaxed);
        let hook = script.clone();
        let lab = Lab::start_with_hook(1, 1, Arc::new(move |host| hook.wrap(host))).await;
        lab.image("tiny").await;
        let env = FaultEnv { client: lab.client(), lab, script, tally: Arc::default() };
        let kinds = Suite { env, rolled_back: Mutex::default() };
        let calls = kinds.calls(&Case { pool: true, ..case(Kind::Delete, RUNNING, DELETED) }).await;
        let removals = calls.iter().filter(|call| ["removevolume", "discard"].contains(&&***call));
        assert_eq!(removals.collect::<BTreeSet<_>>(), [&expected.to_owned()].into(), "{calls:?}");
        kinds.env.lab.cluster.stop().await;
    }
}

async fn of_vms(tally: &Arc<Tally>) {
    let env = FaultEnv::start(NODES, tally).await;
    let mut kinds = Suite { env, rolled_back: Mutex::default() };
    let mut steps = Vec::new();
    for case in CASES {
        let calls = kinds.calls(case).await;
        assert!(!calls.is_empty(), "{:?} makes no driver calls", case.kind);
        println!("{}: {calls:?}", case.name());
        steps.extend((0..calls.len()).map(|at| (case, at)));
    }

    // Injects each fault into each call.
    let trials: Vec<_> =
        steps.iter().flat_map(|(case, at)| FAULTS.map(|fault| (*case, *at, fault))).collect();
    let this = &kinds;
    all(trials, async |(case, at, fault)| {
        let vm = format!("{}-{at}-{fault:?}", case.name()).to_lowercase();
        let trial = this.begin(case, vm, at, fault).await;
        this.check(&trial, &format!("{fault:?}")).await;
    })
    .await;

    // Cancels at each call, and injects faults into the rollback too.
    kinds.env.script.hold();
    let trials: Vec<_> = steps
        .iter()
        .filter(|(case, _)| undoable(case.kind))
        .flat_map(|(case, at)| {
            [Fault::None, Fault::Fails, Fault::ResponseLost, Fault::Twice, Fault::Panics]
                .map(|undo| (*case, *at, undo))
        })
        .collect();
    let trials = all(trials, async |(case, at, undo)| {
        let vm = format!("{}-{at}-off-{undo:?}", case.name()).to_lowercase();
        let trial = this.begin(case, vm, at, Fault::Holds).await;
        // Cancelling may fail: a migration cannot be cancelled after the switch to its target.
        let _ = cancel(&this.env.client, &trial.operation).await;
        this.env.script.add(&trial.vm, undo);
        (trial, undo)
    })
    .await;
    kinds.env.script.release();
    all(trials, async |(trial, undo)| {
        this.check(&trial, &format!("cancelled, {undo:?}")).await;
    })
    .await;

    // Loses the leader while each driver call is blocked.
    kinds.env.script.hold();
    let trials = all(steps.clone(), async |(case, at)| {
        let vm = format!("{}-{at}-leader", case.name());
        this.begin(case, vm, at, Fault::Holds).await
    })
    .await;
    let leader = kinds.env.lab.leader().await;
    kinds.env.lab.cluster.stop_node(leader).await;
    kinds.env.script.release();
    kinds.env.lab.cluster.start_node(leader).await.unwrap();
    let this = &kinds;
    all(trials, async |trial| this.check(&trial, "leader lost").await).await;

    // Loses the host and its guests at each call: briefly, and for longer than its lease.
    for (lost, lease_expires) in [("host-0003", false), ("host-0002", true)] {
        lose_host(&mut kinds, &steps, lost, lease_expires).await;
    }
    kinds.assert_coverage(&steps);
    kinds.env.lab.cluster.stop().await;
}

/// Loses a host while driver calls are blocked. If its lease expires, VMs with the failover policy `rebuild` are
/// recreated, with faults in those calls too.
async fn lose_host(
    kinds: &mut Suite,
    steps: &[(&'static Case, usize)],
    lost: &str,
    lease_expires: bool,
) {
    kinds.env.lab.await_voters(NODES).await;
    let this = &*kinds;
    let hosts: Vec<String> = (0..NODES).map(host_name).collect();
    // A migration is tested both from and to that host.
    let ways =
        |case: &Case| if case.kind == Kind::Migrate { vec!["from", "to"] } else { vec!["on"] };
    let rows: Vec<_> = steps
        .iter()
        .flat_map(|(case, at)| ways(case).into_iter().map(move |way| (*case, *at, way)))
        .map(|(case, at, way)| (case, at, way, format!("{}-{at}-{way}-{lost}", case.name())))
        .collect();
    let create_on = async |on_lost_host: bool| {
        this.env.set_schedulable(&hosts, |host| (host == lost) == on_lost_host).await;
        let here = rows.iter().filter(|(_, _, way, _)| (*way != "to") == on_lost_host).collect();
        all(here, async |(case, _, _, vm)| this.prepare_vm(case, vm, case.spec()).await).await;
    };
    create_on(false).await;
    create_on(true).await;
    let rebuilt = v1::VmSpec { failover: "rebuild".to_owned(), ..spec() };
    let failovers: Vec<_> = (0..2)
        .flat_map(|at| FAULTS.map(|fault| (at, fault)))
        .map(|(at, fault)| (at, fault, format!("failover-{at}-{fault:?}").to_lowercase()))
        .filter(|_| lease_expires)
        .collect();
    let running = &CASES[1];
    all(failovers.iter().collect(), async |(_, _, vm): &(usize, Fault, String)| {
        let outcome = create(&this.env.client, vm, rebuilt.clone()).await.unwrap();
        assert_eq!(wait_done(&this.env.client, &outcome).await.status, "done");
    })
    .await;
    this.env.script.hold();
    // New VMs are placed on that host, the only one that is not cordoned.
    let (creates, others): (Vec<_>, Vec<_>) =
        rows.into_iter().partition(|(case, ..)| case.kind == Kind::Create);
    let ask = async |(case, at, way, vm): (&'static Case, usize, &str, String)| {
        let to = if way == "to" { lost } else { "" };
        let trial = this.request_to(case, vm, at, Fault::Holds, to).await;
        (trial, format!("host lost ({way})"))
    };
    let mut trials = all(creates, ask).await;
    this.env.set_schedulable(&hosts, |_| true).await;
    trials.extend(all(others, ask).await);
    for (at, fault, vm) in &failovers {
        this.env.script.arm(vm, *at, *fault);
    }

    let number = usize::from(lost.as_bytes()[8] - b'1');
    kinds.env.lab.cluster.stop_node(number).await;
    kinds.env.script.power_off(lost);
    kinds.env.script.release();
    let this = &*kinds;
    let again = all(failovers, async |(at, fault, vm)| {
        let mut operation = None;
        until("a failover", async || {
            operation = failover_of(&this.env.client, &vm).await.map(|row| row.id);
            operation.is_some()
        })
        .await;
        let operation = operation.unwrap();
        let case = &Case { kind: Kind::Failover, ..*running };
        this.check(&Trial { case, vm, at, fault, operation }, &format!("{fault:?}")).await;
    });
    again.await;
    kinds.env.lab.cluster.start_node(number).await.unwrap();
    let this = &*kinds;
    all(trials, async |(trial, label)| this.check(&trial, &label).await).await;
}
