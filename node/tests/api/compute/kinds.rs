//! Injects every fault into every driver call of every kind of operation. Afterwards the cluster and the hosts must
//! look as if the operation had completed or had never started.
//! `FaultEnv` is a cluster of 3 nodes with simulated hosts. Its `script` injects a `Fault` into the n-th driver call;
//! `Holds` blocks that call until `release()`. Its `tally` counts the faults that were survived. A state such as
//! `RUNNING` is a VM's phase and its number of instances on hosts. A step is a case and the index of one of its driver
//! calls.

use std::{
    collections::BTreeSet,
    sync::{Arc, Mutex},
};

use client::{Client, Error, v1};
use domain::operation::Kind;
use eventually::{LIMIT, until};
use v1::vms_client::VmsClient;

use crate::{
    compute::{
        disks, drains,
        failover::failover_of,
        migration::{cancel, migrate},
        probes,
    },
    fault_env::{
        DELETED, ExpectedState, FAULTS, FaultEnv, NODES, PAUSED, RUNNING, STOPPED, host_name,
        run_concurrently,
    },
    harness::{Lab, create_vm, spec, wait_done},
    monitoring::alerts,
    scripted::{Fault, Script},
    tally::FaultTally,
};

/// A kind of operation, and its VM's state before and after it succeeds.
struct Case {
    kind: Kind,
    before: ExpectedState,
    after: ExpectedState,
    /// Whether the VM's disks are in a pool.
    pool: bool,
}

const fn case(kind: Kind, before: ExpectedState, after: ExpectedState) -> Case {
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
    case(Kind::Rebuild, RUNNING, RUNNING),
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
    call_index: usize,
    fault: Fault,
    operation: String,
}

/// Requests an operation for a VM. `to` is the target host of a migration; if it is empty, the cluster chooses.
pub async fn request_vm_action(
    client: &Client,
    kind: Kind,
    vm: &str,
    to: &str,
) -> Result<v1::Outcome, Error> {
    let mutation = client.new_mutation().await?;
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
        Kind::Create => return create_vm(client, &vm, spec()).await,
        Kind::Migrate => return migrate(client, &vm, to, 0).await,
        Kind::Start => call!(start_vm, action),
        Kind::Stop | Kind::Kill => call!(stop_vm, stop),
        Kind::Reboot => call!(reboot_vm, reboot),
        Kind::Pause => call!(pause_vm, action),
        Kind::Resume => call!(resume_vm, action),
        Kind::Delete => {
            let mutation = client.new_mutation().await?;
            call!(delete_vm, v1::DeleteVmRequest { mutation, vm: vm.clone(), ..Default::default() })
        }
        Kind::Snapshot => disks::snapshot(client, &vm).await,
        Kind::Rollback => disks::roll_back(client, &vm).await,
        Kind::Rebuild => {
            let (mutation, name) = (client.new_mutation().await?, vm.clone());
            call!(rebuild_vm, v1::RebuildVmRequest { mutation, name, ..Default::default() })
        }
        Kind::Attach => disks::attach(client, &vm).await,
        Kind::Detach => disks::detach(client, &vm).await,
        Kind::Failover
        | Kind::RemoteMigrate
        | Kind::Maintain
        | Kind::RotateCa
        | Kind::ShutDown
        | Kind::Drain
        | Kind::Restore
        | Kind::Probe
        | Kind::Notify
        | Kind::Batch
        | Kind::Move
        | Kind::Backup
        | Kind::RestoreBackup
        | Kind::StoreJob => {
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
        let outcome = create_vm(&self.env.client, vm, spec).await.unwrap();
        assert_eq!(wait_done(&self.env.client, &outcome).await.status, "done");
        let first = match (case.before.0, case.kind) {
            ("stopped", _) => Kind::Kill,
            ("paused", _) => Kind::Pause,
            (_, Kind::Rollback) => Kind::Snapshot,
            (_, Kind::Detach) => Kind::Attach,
            _ => return,
        };
        let outcome = request_vm_action(&self.env.client, first, vm, "").await.unwrap();
        assert_eq!(wait_done(&self.env.client, &outcome).await.status, "done");
    }

    /// Schedules the fault for one driver call, and requests the operation.
    async fn request_operation<'a>(
        &self,
        case: &'a Case,
        vm: String,
        call_index: usize,
        fault: Fault,
    ) -> Trial<'a> {
        self.request_to(case, vm, call_index, fault, "").await
    }

    async fn request_to<'a>(
        &self,
        case: &'a Case,
        vm: String,
        call_index: usize,
        fault: Fault,
        to: &str,
    ) -> Trial<'a> {
        self.env.script.arm(&vm, call_index, fault);
        let operation =
            request_vm_action(&self.env.client, case.kind, &vm, to).await.unwrap().operation;
        if fault == Fault::Holds {
            until("the held call", async || self.env.script.injected_call(&vm).is_some()).await;
        }
        Trial { case, vm, call_index, fault, operation }
    }

    async fn begin<'a>(
        &self,
        case: &'a Case,
        vm: String,
        call_index: usize,
        fault: Fault,
    ) -> Trial<'a> {
        self.prepare_vm(case, &vm, case.spec()).await;
        self.request_operation(case, vm, call_index, fault).await
    }

    /// Checks that the operation is done or rolled back, and that the cluster's state and the hosts agree with that.
    async fn check(&self, trial: &Trial<'_>, label: &str) {
        let Trial { case, vm, operation, .. } = trial;
        let what = format!("{} at call {} {label}", case.name(), trial.call_index);
        let ended = self.env.client.wait(operation, LIMIT, |_| ()).await.unwrap();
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
            let fault_name = format!("{fault:?}");
            for (case, _) in steps {
                let name = case.name();
                let calls = steps.iter().filter(|(other, _)| other.name() == name).count();
                assert_eq!(
                    self.env.tally.injected_calls(name, &fault_name).len(),
                    calls,
                    "{name} {fault_name}"
                );
            }
        }
        let rolled_back = self.rolled_back.lock().unwrap();
        for (case, _) in steps.iter().filter(|(case, _)| is_undoable(case.kind)) {
            assert!(rolled_back.contains(case.name()), "{} was never rolled back", case.name());
        }
    }
}

fn is_undoable(kind: Kind) -> bool {
    kind.definition().is_undoable || kind == Kind::Migrate
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long: runs operations on a cluster with scripted faults"]
async fn every_operation_completes_or_rolls_back_under_faults() {
    let tally = Arc::new(FaultTally::default());
    // Together these futures would overflow the stack of a debug build.
    tokio::join!(
        Box::pin(inject_vm_faults(&tally)),
        Box::pin(drains::inject_faults(&tally)),
        Box::pin(probes::inject_faults(&tally)),
        Box::pin(alerts::inject_faults(&tally))
    );
    println!("{}", tally.table());
    let injected_kinds = tally.kinds();
    // A batch only runs child operations, and disk copies bypass the fault injection.
    // A remote migration needs a second cluster; remote.rs has its faults.
    // The work of the last three is done by `novacron-backup`, which this cluster does not have.
    let is_injectable = |kind: &Kind| {
        use Kind::{Backup, Batch, Move, RemoteMigrate, RestoreBackup, StoreJob};
        !kind.is_cluster_wide()
            && !matches!(kind, Batch | Move | RemoteMigrate | Backup | RestoreBackup | StoreJob)
    };
    for kind in Kind::ALL.into_iter().filter(is_injectable) {
        assert!(injected_kinds.contains(kind.as_str()), "no fault was injected into {kind:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long: runs operations on a cluster with scripted faults"]
async fn a_driver_without_volumes_is_asked_to_discard_a_deleted_vms_disks() {
    // Whether the driver lacks the capability `disks`, and the only call that may remove the VM's disks from the pool.
    for (lacks_disks, expected) in [(false, "removevolume"), (true, "discard")] {
        let script = Script::new();
        script.lacks_disks.store(lacks_disks, std::sync::atomic::Ordering::Relaxed);
        let hook = script.clone();
        let lab = Lab::start_with_hook(1, 1, Arc::new(move |host| hook.wrap(host))).await;
        lab.create_image("tiny").await;
        let env = FaultEnv { client: lab.client(), lab, script, tally: Arc::default() };
        let suite = Suite { env, rolled_back: Mutex::default() };
        let calls = suite.calls(&Case { pool: true, ..case(Kind::Delete, RUNNING, DELETED) }).await;
        let removals = calls.iter().filter(|call| ["removevolume", "discard"].contains(&&***call));
        assert_eq!(removals.collect::<BTreeSet<_>>(), [&expected.to_owned()].into(), "{calls:?}");
        suite.env.lab.cluster.stop().await;
    }
}

async fn inject_vm_faults(tally: &Arc<FaultTally>) {
    let env = FaultEnv::start(NODES, tally).await;
    let mut suite = Suite { env, rolled_back: Mutex::default() };
    let mut steps = Vec::new();
    for case in CASES {
        let calls = suite.calls(case).await;
        assert!(!calls.is_empty(), "{:?} makes no driver calls", case.kind);
        println!("{}: {calls:?}", case.name());
        steps.extend((0..calls.len()).map(|call_index| (case, call_index)));
    }

    // Injects each fault into each call.
    let trials: Vec<_> = steps
        .iter()
        .flat_map(|(case, call_index)| FAULTS.map(|fault| (*case, *call_index, fault)))
        .collect();
    let this = &suite;
    run_concurrently(trials, async |(case, call_index, fault)| {
        let vm = format!("{}-{call_index}-{fault:?}", case.name()).to_lowercase();
        let trial = this.begin(case, vm, call_index, fault).await;
        this.check(&trial, &format!("{fault:?}")).await;
    })
    .await;

    // Cancels at each call, and injects faults into the rollback too.
    suite.env.script.hold();
    let trials: Vec<_> = steps
        .iter()
        .filter(|(case, _)| is_undoable(case.kind))
        .flat_map(|(case, call_index)| {
            [Fault::None, Fault::Fails, Fault::ResponseLost, Fault::Twice, Fault::Panics]
                .map(|rollback_fault| (*case, *call_index, rollback_fault))
        })
        .collect();
    let trials = run_concurrently(trials, async |(case, call_index, rollback_fault)| {
        let vm = format!("{}-{call_index}-off-{rollback_fault:?}", case.name()).to_lowercase();
        let trial = this.begin(case, vm, call_index, Fault::Holds).await;
        // Cancelling may fail: a migration cannot be cancelled after the switch to its target.
        let _ = cancel(&this.env.client, &trial.operation).await;
        this.env.script.add(&trial.vm, rollback_fault);
        (trial, rollback_fault)
    })
    .await;
    suite.env.script.release();
    run_concurrently(trials, async |(trial, rollback_fault)| {
        this.check(&trial, &format!("cancelled, {rollback_fault:?}")).await;
    })
    .await;

    // Loses the leader while each driver call is blocked.
    suite.env.script.hold();
    let trials = run_concurrently(steps.clone(), async |(case, call_index)| {
        let vm = format!("{}-{call_index}-leader", case.name());
        this.begin(case, vm, call_index, Fault::Holds).await
    })
    .await;
    let leader = suite.env.lab.leader().await;
    suite.env.lab.cluster.stop_node(leader).await;
    suite.env.script.release();
    suite.env.lab.cluster.start_node(leader).await.unwrap();
    let this = &suite;
    run_concurrently(trials, async |trial| this.check(&trial, "leader lost").await).await;

    // Loses the host and its guests at each call: briefly, and for longer than its lease.
    // The host, and whether its lease expires.
    for (lost, lease_expires) in [("host-0003", false), ("host-0002", true)] {
        lose_host(&mut suite, &steps, lost, lease_expires).await;
    }
    suite.assert_coverage(&steps);
    suite.env.lab.cluster.stop().await;
}

/// Loses a host while driver calls are blocked. If its lease expires, VMs with the failover policy `rebuild` are
/// recreated, with faults in those calls too.
async fn lose_host(
    suite: &mut Suite,
    steps: &[(&'static Case, usize)],
    lost: &str,
    lease_expires: bool,
) {
    suite.env.lab.await_voters(NODES).await;
    let this = &*suite;
    let hosts: Vec<String> = (0..NODES).map(host_name).collect();
    // A migration is tested both from and to that host.
    let host_roles =
        |case: &Case| if case.kind == Kind::Migrate { vec!["from", "to"] } else { vec!["on"] };
    let rows: Vec<_> = steps
        .iter()
        .flat_map(|(case, call_index)| {
            host_roles(case).into_iter().map(move |host_role| (*case, *call_index, host_role))
        })
        .map(|(case, call_index, host_role)| {
            (
                case,
                call_index,
                host_role,
                format!("{}-{call_index}-{host_role}-{lost}", case.name()),
            )
        })
        .collect();
    let create_on = async |on_lost_host: bool| {
        this.env.set_schedulable(&hosts, |host| (host == lost) == on_lost_host).await;
        let here = rows
            .iter()
            .filter(|(_, _, host_role, _)| (*host_role != "to") == on_lost_host)
            .collect();
        run_concurrently(here, async |(case, _, _, vm)| {
            this.prepare_vm(case, vm, case.spec()).await
        })
        .await;
    };
    create_on(false).await;
    create_on(true).await;
    let rebuilt = v1::VmSpec { failover: "rebuild".to_owned(), ..spec() };
    // One VM for each fault in each of a failover's first two driver calls.
    let failovers: Vec<_> = (0..2)
        .flat_map(|call_index| FAULTS.map(|fault| (call_index, fault)))
        .map(|(call_index, fault)| {
            (call_index, fault, format!("failover-{call_index}-{fault:?}").to_lowercase())
        })
        .filter(|_| lease_expires)
        .collect();
    // The case of `Start`, which ends with a running VM, as a failover does.
    let running = &CASES[1];
    run_concurrently(failovers.iter().collect(), async |(_, _, vm): &(usize, Fault, String)| {
        let outcome = create_vm(&this.env.client, vm, rebuilt.clone()).await.unwrap();
        assert_eq!(wait_done(&this.env.client, &outcome).await.status, "done");
    })
    .await;
    this.env.script.hold();
    // New VMs are placed on that host, the only one that is not cordoned.
    let (creates, others): (Vec<_>, Vec<_>) =
        rows.into_iter().partition(|(case, ..)| case.kind == Kind::Create);
    let request =
        async |(case, call_index, host_role, vm): (&'static Case, usize, &str, String)| {
            let to = if host_role == "to" { lost } else { "" };
            let trial = this.request_to(case, vm, call_index, Fault::Holds, to).await;
            (trial, format!("host lost ({host_role})"))
        };
    let mut trials = run_concurrently(creates, request).await;
    this.env.set_schedulable(&hosts, |_| true).await;
    trials.extend(run_concurrently(others, request).await);
    for (call_index, fault, vm) in &failovers {
        this.env.script.arm(vm, *call_index, *fault);
    }

    // The index of the host's node, from the last digit of its name: host-0003 gives 2.
    let number = usize::from(lost.as_bytes()[8] - b'1');
    suite.env.lab.cluster.stop_node(number).await;
    suite.env.script.power_off(lost);
    suite.env.script.release();
    let this = &*suite;
    let again = run_concurrently(failovers, async |(call_index, fault, vm)| {
        let mut operation = None;
        until("a failover", async || {
            operation = failover_of(&this.env.client, &vm).await.map(|row| row.id);
            operation.is_some()
        })
        .await;
        let operation = operation.unwrap();
        let case = &Case { kind: Kind::Failover, ..*running };
        this.check(&Trial { case, vm, call_index, fault, operation }, &format!("{fault:?}")).await;
    });
    again.await;
    suite.env.lab.cluster.start_node(number).await.unwrap();
    let this = &*suite;
    run_concurrently(trials, async |(trial, label)| this.check(&trial, &label).await).await;
}
