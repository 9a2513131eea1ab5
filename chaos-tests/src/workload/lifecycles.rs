//! The VM lifecycle workload, on simulated and real hosts. One client creates a VM, then starts, stops, migrates and
//! deletes it, one request at a time. Some acknowledged requests are repeated.

use std::{
    collections::BTreeMap,
    ops::Range,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

use client::{
    Client, Error,
    v1::{self, vms_client::VmsClient},
};
use serde_json::{Value, json};
use tokio::task::JoinSet;

use super::{GUEST_IMAGE, HostKind, Load, think, vms};
use crate::history::Process;

pub(crate) const MODEL: &str = "life";

/// The limit on actions for a VM. After them it is usually deleted.
const STEPS_MAX: u8 = 6;
/// How long a temporary refusal is retried, with the same request id.
const RETRY_TIMEOUT: Duration = Duration::from_secs(20);
/// The share of VMs that are rebuilt elsewhere when their host is lost. The others wait for it.
const FAILOVER_PERCENT: u8 = 70;
/// The share of VMs that are created running.
const RUN_PERCENT: u8 = 75;
/// The share of actions that are migrations.
const MIGRATE_PERCENT: u8 = 40;
/// The page size for lists.
const PAGE_SIZE: u32 = 500;
/// How long VMs may take to reach their desired state.
const CONVERGE_TIMEOUT: Duration = Duration::from_secs(60);
/// After this many crashes, a guest's restart backoff is between 30 s and 5 minutes.
const LONG_BACKOFF_RESTARTS: u32 = 6;
/// The polling interval.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// A request for a VM.
#[derive(Clone)]
pub(super) enum VmCall {
    Create(Box<v1::CreateVmRequest>),
    Start(v1::VmActionRequest),
    Stop(v1::StopVmRequest),
    Migrate(Box<v1::MigrateVmRequest>),
    Delete(v1::DeleteVmRequest),
}

/// Counts the VMs that the workload has begun to create.
#[derive(Default)]
pub(crate) struct Lifecycles {
    begun: AtomicU64,
}

impl HostKind {
    /// Returns the share of VMs that are not deleted. They use host capacity until the run ends.
    fn kept_percent(self) -> u8 {
        match self {
            HostKind::Simulated => 30,
            HostKind::Real => 0,
        }
    }

    /// Returns the time between actions on a VM. Real VMs put more load on this machine.
    fn pause_ms(self) -> Range<u64> {
        match self {
            HostKind::Simulated => 100..3_000,
            HostKind::Real => 2_000..6_000,
        }
    }

    fn spec(self, random: &mut fastrand::Rng) -> v1::VmSpec {
        match self {
            HostKind::Simulated => {
                let fails_over = random.u8(..100) < FAILOVER_PERCENT;
                let failover = if fails_over { "rebuild" } else { "stay" }.to_owned();
                v1::VmSpec { failover, ..vms::spec(0) }
            }
            // No failover: these hosts have no guards, so the cluster gets no proof that their guests have ended.
            HostKind::Real => v1::VmSpec {
                vcpus: 1,
                memory_mib: 16,
                image: GUEST_IMAGE.to_owned(),
                placement: Some(HostKind::Real.placement()),
                ..Default::default()
            },
        }
    }
}

impl Lifecycles {
    /// Starts clients that run VM lifecycles until the load stops.
    pub(crate) fn spawn_clients(
        self: &Arc<Lifecycles>,
        load: &Load,
        kind: HostKind,
        clients: u64,
        seed: u64,
    ) -> JoinSet<()> {
        let mut all = JoinSet::new();
        for number in 0..clients {
            let (lifecycles, load) = (self.clone(), load.clone());
            let mut random = fastrand::Rng::with_seed(seed ^ (number << 24) ^ kind as u64);
            all.spawn(async move {
                let mut process = load.history.process(MODEL);
                while !load.is_stopped() {
                    let name = format!("v{}", lifecycles.begun.fetch_add(1, Ordering::Relaxed));
                    run_lifecycle(&load, kind, &mut process, &name, &mut random).await;
                    think(&mut random, 50..500).await;
                }
            });
        }
        all
    }

    /// Waits until all VMs are in a stable phase, and records their final states in the history. Fails on timeout.
    pub(crate) async fn record_final_states(&self, load: &Load) -> Result<(), String> {
        let begun = Instant::now();
        let (all, result) = loop {
            let all = list(&load.long_wait_client).await.map_err(|error| error.to_string())?;
            let is_stable = |vm: &&v1::Vm| match vm.phase.as_str() {
                "running" | "stopped" => vm.operation.is_empty(),
                "restarting" => vm.restarts >= LONG_BACKOFF_RESTARTS,
                _ => false,
            };
            let unstable = all.values().find(|vm| !is_stable(vm));
            let problem = unstable.map(|vm| format!("{} is {}: {}", vm.name, vm.phase, vm.message));
            match problem {
                None => break (all, Ok(())),
                problem if begun.elapsed() > CONVERGE_TIMEOUT => {
                    break (all, Err(problem.unwrap_or_default()));
                }
                _ => tokio::time::sleep(POLL_INTERVAL).await,
            }
        };
        let mut process = load.history.process(MODEL);
        for number in 0..self.begun.load(Ordering::Relaxed) {
            let name = format!("v{number}");
            let found = all.get(&name).map(|vm| json!({ "id": vm.id, "phase": vm.phase }));
            let call = process.invoke("found", &name, Value::Null);
            call.ok(found.unwrap_or_else(|| json!({})));
        }
        result
    }
}

/// Returns this workload's VMs by name.
async fn list(client: &Client) -> Result<BTreeMap<String, v1::Vm>, Error> {
    let all = vms::list(client, PAGE_SIZE, "").await?;
    let ours = all.into_iter().filter(|vm| vm.name.starts_with('v'));
    Ok(ours.map(|vm| (vm.name.clone(), vm)).collect())
}

/// Runs one VM's lifecycle. It ends early if a create, start or stop does not succeed.
async fn run_lifecycle(
    load: &Load,
    kind: HostKind,
    process: &mut Process,
    name: &str,
    random: &mut fastrand::Rng,
) {
    let mut runs = random.u8(..100) < RUN_PERCENT;
    let args = json!({ "runs": runs });
    let stopped = !runs;
    let spec = kind.spec(random);
    let create = |mutation| {
        VmCall::Create(Box::new(v1::CreateVmRequest {
            mutation: Some(mutation),
            name: name.to_owned(),
            spec: Some(spec),
            stopped,
            ..Default::default()
        }))
    };
    if !submit(load, process, "create", name, args, create, random).await {
        return;
    }
    for _ in 0..random.u8(..STEPS_MAX) {
        think(random, kind.pause_ms()).await;
        if load.is_stopped() {
            return;
        }
        let vm = name.to_owned();
        if random.u8(..100) < MIGRATE_PERCENT {
            let migrate = |mutation| {
                let mutation = Some(mutation);
                VmCall::Migrate(v1::MigrateVmRequest { mutation, vm, ..Default::default() }.into())
            };
            // This may fail for lack of a target host.
            submit(load, process, "migrate", name, Value::Null, migrate, random).await;
            continue;
        }
        let done = if runs {
            let stop = |mutation| {
                let mutation = Some(mutation);
                VmCall::Stop(v1::StopVmRequest { mutation, vm, force: true, ..Default::default() })
            };
            submit(load, process, "stop", name, Value::Null, stop, random).await
        } else {
            let start = |mutation| {
                let mutation = Some(mutation);
                VmCall::Start(v1::VmActionRequest { mutation, vm, ..Default::default() })
            };
            submit(load, process, "start", name, Value::Null, start, random).await
        };
        if !done {
            // Real VMs are always deleted, or they would fill their hosts.
            if kind.kept_percent() == 0 {
                break;
            }
            return;
        }
        runs = !runs;
    }
    // VMs that exist when the load stops are left for the final check.
    if !load.is_stopped() && random.u8(..100) >= kind.kept_percent() {
        let delete = |mutation| {
            let (mutation, vm) = (Some(mutation), name.to_owned());
            VmCall::Delete(v1::DeleteVmRequest { mutation, vm, ..Default::default() })
        };
        submit(load, process, "delete", name, Value::Null, delete, random).await;
    }
}

/// Sends a request, and sometimes repeats it with the same request id. Returns whether it succeeded.
async fn submit(
    load: &Load,
    process: &mut Process,
    f: &'static str,
    name: &str,
    args: Value,
    vm_call: impl FnOnce(v1::Mutation) -> VmCall,
    random: &mut fastrand::Rng,
) -> bool {
    let client = load.write_client(random);
    // A request that is never sent is not recorded.
    let Ok(Some(mutation)) = client.new_mutation().await else { return false };
    let vm_call = vm_call(mutation);
    let call = process.invoke(f, name, args);
    let begun = Instant::now();
    let response = loop {
        let response = send(client, vm_call.clone()).await;
        let is_temporary = matches!(&response, Err(error) if is_temporary(error));
        if !is_temporary || load.is_stopped() || begun.elapsed() > RETRY_TIMEOUT {
            break response;
        }
        think(random, 100..500).await;
    };
    let to_json = |done: &v1::Outcome| json!({ "id": done.object, "etag": done.revision });
    call.record_write(&response, to_json);
    let Ok(done) = response else { return false };
    client.record_revision(done.revision);
    if random.u8(..100) < 20 {
        let call = process.invoke("again", name, json!({ "etag": done.revision }));
        call.record_write(&send(load.write_client(random), vm_call).await, to_json);
    }
    true
}

/// Whether a refusal is temporary: the VM is busy, or a disk is full.
fn is_temporary(error: &Error) -> bool {
    matches!(error.reason().as_str(), "VM_BUSY" | "DISK_FULL")
}

pub(super) async fn send(client: &Client, vm_call: VmCall) -> Result<v1::Outcome, Error> {
    match vm_call {
        VmCall::Create(request) => {
            let call = client.call(*request, async |channel, request| {
                VmsClient::new(channel).create_vm(request).await
            });
            call.await
        }
        VmCall::Start(request) => {
            let call = client.call(request, async |channel, request| {
                VmsClient::new(channel).start_vm(request).await
            });
            call.await
        }
        VmCall::Stop(request) => {
            let call = client.call(request, async |channel, request| {
                VmsClient::new(channel).stop_vm(request).await
            });
            call.await
        }
        VmCall::Migrate(request) => {
            let call = client.call(*request, async |channel, request| {
                VmsClient::new(channel).migrate_vm(request).await
            });
            call.await
        }
        VmCall::Delete(request) => {
            let call = client.call(request, async |channel, request| {
                VmsClient::new(channel).delete_vm(request).await
            });
            call.await
        }
    }
}
