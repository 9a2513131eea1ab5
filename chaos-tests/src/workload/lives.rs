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

use super::{GUEST, HostKind, Load, think, vms};
use crate::history::Process;

pub(crate) const MODEL: &str = "life";

/// The limit on actions for a VM before it is deleted or, sometimes, left.
const STEPS_MAX: u8 = 6;
/// How long a temporary refusal is retried, with the same request id.
const PERSISTS: Duration = Duration::from_secs(20);
/// The share of VMs that are rebuilt elsewhere when their host is lost. The others wait for it.
const GO_ELSEWHERE_PERCENT: u8 = 70;
/// The share of VMs that are created running.
const RUN_PERCENT: u8 = 75;
/// The share of actions that are migrations.
const MOVE_PERCENT: u8 = 40;
/// The page size for lists.
const PAGE: u32 = 500;
/// How long VMs may take to reach their desired state.
const SETTLE: Duration = Duration::from_secs(60);
/// After this many crashes, a guest's restart backoff is between 30 s and 5 minutes.
const CRASHED_OFTEN: u32 = 6;
/// The polling interval.
const LOOK: Duration = Duration::from_millis(500);

/// A request for a VM.
#[derive(Clone)]
pub(super) enum Ask {
    Create(Box<v1::CreateVmRequest>),
    Start(v1::VmActionRequest),
    Stop(v1::StopVmRequest),
    Migrate(v1::MigrateVmRequest),
    Delete(v1::DeleteVmRequest),
}

/// Counts the VMs that the workload has begun to create.
#[derive(Default)]
pub(crate) struct Lives {
    begun: AtomicU64,
}

impl HostKind {
    /// Returns the share of VMs that are not deleted. They use host capacity until the run ends.
    fn left_percent(self) -> u8 {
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
                let elsewhere = random.u8(..100) < GO_ELSEWHERE_PERCENT;
                let failover = if elsewhere { "rebuild" } else { "stay" }.to_owned();
                v1::VmSpec { failover, ..vms::spec(0) }
            }
            // No failover: the cluster gets no proof that a real host's guests have ended.
            HostKind::Real => v1::VmSpec {
                vcpus: 1,
                memory_mib: 16,
                image: GUEST.to_owned(),
                placement: Some(HostKind::Real.only()),
                ..Default::default()
            },
        }
    }
}

impl Lives {
    /// Starts clients that run VM lifecycles until the load stops.
    pub(crate) fn lead(
        self: &Arc<Lives>,
        load: &Load,
        kind: HostKind,
        clients: u64,
        seed: u64,
    ) -> JoinSet<()> {
        let mut all = JoinSet::new();
        for number in 0..clients {
            let (lives, load) = (self.clone(), load.clone());
            let mut random = fastrand::Rng::with_seed(seed ^ (number << 24) ^ kind as u64);
            all.spawn(async move {
                let mut process = load.history.process(MODEL);
                while !load.is_over() {
                    let name = format!("v{}", lives.begun.fetch_add(1, Ordering::Relaxed));
                    live(&load, kind, &mut process, &name, &mut random).await;
                    think(&mut random, 50..500).await;
                }
            });
        }
        all
    }

    /// Waits until all VMs are at rest, and records their final states in the history. Fails if they do not come to
    /// rest.
    pub(crate) async fn read_outcomes(&self, load: &Load) -> Result<(), String> {
        let begun = Instant::now();
        let (all, resting) = loop {
            let all = list(&load.patient).await.map_err(|error| error.to_string())?;
            let rests = |vm: &&v1::Vm| match vm.phase.as_str() {
                "running" | "stopped" => vm.operation.is_empty(),
                "restarting" => vm.restarts >= CRASHED_OFTEN,
                _ => false,
            };
            let restless = all.values().find(|vm| !rests(vm));
            let told = restless.map(|vm| format!("{} is {}: {}", vm.name, vm.phase, vm.message));
            match told {
                None => break (all, Ok(())),
                told if begun.elapsed() > SETTLE => break (all, Err(told.unwrap_or_default())),
                _ => tokio::time::sleep(LOOK).await,
            }
        };
        let mut process = load.history.process(MODEL);
        for number in 0..self.begun.load(Ordering::Relaxed) {
            let name = format!("v{number}");
            let found = all.get(&name).map(|vm| json!({ "id": vm.id, "phase": vm.phase }));
            let call = process.invoke("found", &name, Value::Null);
            call.ok(found.unwrap_or_else(|| json!({})));
        }
        resting
    }
}

/// Returns this workload's VMs by name.
async fn list(client: &Client) -> Result<BTreeMap<String, v1::Vm>, Error> {
    let all = vms::list(client, PAGE, "").await?;
    let ours = all.into_iter().filter(|vm| vm.name.starts_with('v'));
    Ok(ours.map(|vm| (vm.name.clone(), vm)).collect())
}

/// Runs one VM's lifecycle. It ends early if a create, start or stop does not succeed.
async fn live(
    load: &Load,
    kind: HostKind,
    process: &mut Process,
    name: &str,
    random: &mut fastrand::Rng,
) {
    let mut runs = random.u8(..100) < RUN_PERCENT;
    let asked = json!({ "runs": runs });
    let stopped = !runs;
    let spec = kind.spec(random);
    let create = |mutation| {
        Ask::Create(Box::new(v1::CreateVmRequest {
            mutation: Some(mutation),
            name: name.to_owned(),
            spec: Some(spec),
            stopped,
            ..Default::default()
        }))
    };
    if !act(load, process, "create", name, asked, create, random).await {
        return;
    }
    for _ in 0..random.u8(..STEPS_MAX) {
        think(random, kind.pause_ms()).await;
        if load.is_over() {
            return;
        }
        let vm = name.to_owned();
        if random.u8(..100) < MOVE_PERCENT {
            let migrate = |mutation| {
                let mutation = Some(mutation);
                Ask::Migrate(v1::MigrateVmRequest { mutation, vm, ..Default::default() })
            };
            // This may fail for lack of a target host.
            act(load, process, "migrate", name, Value::Null, migrate, random).await;
            continue;
        }
        let done = if runs {
            let stop = |mutation| {
                let mutation = Some(mutation);
                Ask::Stop(v1::StopVmRequest { mutation, vm, force: true, ..Default::default() })
            };
            act(load, process, "stop", name, Value::Null, stop, random).await
        } else {
            let start = |mutation| {
                let mutation = Some(mutation);
                Ask::Start(v1::VmActionRequest { mutation, vm, ..Default::default() })
            };
            act(load, process, "start", name, Value::Null, start, random).await
        };
        if !done {
            // Real VMs are always deleted, or they would fill their hosts.
            if kind.left_percent() == 0 {
                break;
            }
            return;
        }
        runs = !runs;
    }
    // VMs that exist when the load stops are left for the final check.
    if !load.is_over() && random.u8(..100) >= kind.left_percent() {
        let delete = |mutation| {
            let (mutation, vm) = (Some(mutation), name.to_owned());
            Ask::Delete(v1::DeleteVmRequest { mutation, vm, ..Default::default() })
        };
        act(load, process, "delete", name, Value::Null, delete, random).await;
    }
}

/// Sends a request, and sometimes repeats it with the same request id. Returns whether it succeeded.
async fn act(
    load: &Load,
    process: &mut Process,
    f: &'static str,
    name: &str,
    asked: Value,
    ask: impl FnOnce(v1::Mutation) -> Ask,
    random: &mut fastrand::Rng,
) -> bool {
    let client = load.to_change(random);
    // A request that is never sent is not recorded.
    let Ok(Some(mutation)) = client.mutation().await else { return false };
    let ask = ask(mutation);
    let call = process.invoke(f, name, asked);
    let begun = Instant::now();
    let answer = loop {
        let answer = send(client, ask.clone()).await;
        let passes = matches!(&answer, Err(error) if passes(error));
        if !passes || load.is_over() || begun.elapsed() > PERSISTS {
            break answer;
        }
        think(random, 100..500).await;
    };
    let told = |done: &v1::Outcome| json!({ "id": done.object, "etag": done.revision });
    call.hear(&answer, told);
    let Ok(done) = answer else { return false };
    client.note(done.revision);
    if random.u8(..100) < 20 {
        let call = process.invoke("again", name, json!({ "etag": done.revision }));
        call.hear(&send(load.to_change(random), ask).await, told);
    }
    true
}

/// Whether a refusal is temporary: the VM is busy, or a disk is full.
fn passes(error: &Error) -> bool {
    matches!(error.reason().as_str(), "VM_BUSY" | "DISK_FULL")
}

pub(super) async fn send(client: &Client, ask: Ask) -> Result<v1::Outcome, Error> {
    match ask {
        Ask::Create(request) => {
            let call = client.call(*request, async |channel, request| {
                VmsClient::new(channel).create_vm(request).await
            });
            call.await
        }
        Ask::Start(request) => {
            let call = client.call(request, async |channel, request| {
                VmsClient::new(channel).start_vm(request).await
            });
            call.await
        }
        Ask::Stop(request) => {
            let call = client.call(request, async |channel, request| {
                VmsClient::new(channel).stop_vm(request).await
            });
            call.await
        }
        Ask::Migrate(request) => {
            let call = client.call(request, async |channel, request| {
                VmsClient::new(channel).migrate_vm(request).await
            });
            call.await
        }
        Ask::Delete(request) => {
            let call = client.call(request, async |channel, request| {
                VmsClient::new(channel).delete_vm(request).await
            });
            call.await
        }
    }
}
