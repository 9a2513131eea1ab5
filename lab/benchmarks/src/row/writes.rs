//! Rows 1 and 2: writes that are synced on a majority before they are acknowledged, as unary calls and over streams.

use std::path::Path;

use anyhow::{Result, bail};
use async_trait::async_trait;
use client::{
    ChangeStream, Client,
    v1::{
        self, locks_client::LocksClient, make_changes_request::Change,
        make_changes_response::Answer, vms_client::VmsClient,
    },
};
use tonic::transport::Channel;

use crate::{
    api::{PutRequest, kv_client::KvClient},
    load::{LoadClient, LoadClients},
    novacron::IMAGE,
    results::Results,
    row::lists::TIMEOUT,
    test_bed::{PairedStats, RunConfig, TestBed},
};

/// The targets for each kind of write with 1 and with 64 clients, as multiples of etcd's throughput.
const TARGETS: [(&str, [f64; 2]); 3] =
    [("lock", [1.75, 3.0]), ("label", [1.75, 2.5]), ("create", [1.5, 2.0])];
/// The target multiple for streams.
const STREAM_TARGET: f64 = 5.0;
/// Number of streams that the clients share.
const STREAMS: usize = 8;

/// Measures row 1.
pub(crate) async fn measure(
    programs: &Path,
    config: &RunConfig,
    results: &mut Results,
) -> Result<()> {
    let bed = TestBed::start(programs.to_owned(), config.clone()).await?;
    for kind in ["lock", "label"] {
        for clients in &config.clients {
            measure_calls(&bed, kind, *clients, results).await?;
        }
    }
    drop(bed);
    for clients in &config.clients {
        // Use a new cluster each time: the VMs of earlier loads would exhaust its limits and its hosts' capacity.
        let bed = TestBed::start(programs.to_owned(), config.clone()).await?;
        measure_calls(&bed, "create", *clients, results).await?;
    }
    Ok(())
}

async fn measure_calls(
    bed: &TestBed,
    kind: &str,
    clients: usize,
    results: &mut Results,
) -> Result<()> {
    let targets = TARGETS.iter().find(|(of, _)| *of == kind);
    let target = targets.map_or(1.0, |(_, targets)| targets[usize::from(clients >= 64)]);
    let ours = async |round: usize| {
        let writers = bed.clients(clients).await?.into_iter().map(Writer::unary);
        workers(kind, &format!("{kind}-{clients}-{round}"), writers).await
    };
    let both = compare_with_puts(bed, clients, ours).await?;
    both.record_with_log_bytes(results, 1, &format!("{kind}, {clients} clients"), target)
}

/// Measures row 2: many clients that share a few streams, compared with as many etcd clients that make unary puts.
pub(crate) async fn measure_streams(bed: &mut TestBed, results: &mut Results) -> Result<()> {
    let clients = bed.config.clients.iter().copied().max().unwrap_or(1);
    for kind in ["lock", "label", "create"] {
        if kind == "create" {
            // Shorten the load, to stay within the limits of unplaced VMs and of VMs per cluster.
            bed.config.duration = bed.config.duration.divided_by(3);
        }
        let bed = &*bed;
        let ours = async |round: usize| {
            bed.ours.wait_until_idle(TIMEOUT).await?;
            let streams = bed.ours.clients(STREAMS.min(clients)).await?;
            let streams: Vec<Writer> = streams.into_iter().map(Writer::stream).collect();
            let writers = streams.into_iter().cycle().take(clients);
            workers(kind, &format!("{kind}-streamed-{round}"), writers).await
        };
        let both = compare_with_puts(bed, clients, ours).await?;
        both.record_with_log_bytes(
            results,
            2,
            &format!("{kind}, {clients} at a time"),
            STREAM_TARGET,
        )?;
    }
    Ok(())
}

pub(crate) async fn workers(
    kind: &str,
    prefix: &str,
    writers: impl Iterator<Item = Writer>,
) -> Result<LoadClients> {
    let mut workers: LoadClients = Vec::new();
    for (number, writer) in writers.enumerate() {
        let name = format!("{prefix}-{number}");
        workers.push(match kind {
            "lock" => Box::new(LockToggle::named(writer, &name)),
            "label" => Box::new(LabelUpdater::new(writer, name).await?),
            _ => Box::new(VmCreator::new(writer, name)),
        });
    }
    Ok(workers)
}

/// Loads both clusters. etcd's values are as large as each write is in NovaCron's log.
async fn compare_with_puts(
    bed: &TestBed,
    clients: usize,
    ours: impl AsyncFn(usize) -> Result<LoadClients>,
) -> Result<PairedStats> {
    let puts = async |bytes| {
        let channels = bed.channels(clients).await?.into_iter();
        Ok(channels
            .map(|channel| Box::new(EtcdPut::with_value_size(channel, bytes)) as _)
            .collect())
    };
    bed.run_on_both(ours, puts).await
}

/// Sends writes, as unary calls or over a stream.
#[derive(Clone)]
pub(crate) struct Writer {
    client: Client,
    stream: Option<ChangeStream>,
}

impl Writer {
    pub(crate) fn unary(client: Client) -> Writer {
        Writer { client, stream: None }
    }

    pub(crate) fn stream(client: Client) -> Writer {
        Writer { stream: Some(client.changes()), client }
    }

    async fn mutation(&self) -> Result<Option<v1::Mutation>> {
        Ok(self.client.new_mutation().await?)
    }

    async fn send(&self, change: Change) -> Result<Answer> {
        if let Some(stream) = &self.stream {
            return Ok(stream.make(change).await?);
        }
        macro_rules! call {
            ($client:path, $method:ident, $message:expr) => {{
                let call = async |channel, request| <$client>::new(channel).$method(request).await;
                Box::pin(self.client.call($message, call)).await?
            }};
        }
        Ok(match change {
            Change::CreateVm(request) => Answer::Outcome(call!(VmsClient, create_vm, request)),
            Change::UpdateVm(request) => Answer::Outcome(call!(VmsClient, update_vm, request)),
            Change::AcquireLock(request) => Answer::Lock(call!(LocksClient, acquire_lock, request)),
            Change::ReleaseLock(request) => {
                Answer::Outcome(call!(LocksClient, release_lock, request))
            }
            Change::DeleteVm(_)
            | Change::StartVm(_)
            | Change::StopVm(_)
            | Change::RebootVm(_)
            | Change::PauseVm(_)
            | Change::ResumeVm(_)
            | Change::MigrateVm(_)
            | Change::RenewLock(_) => bail!("no benchmark uses this request"),
        })
    }
}

/// Size of etcd's values outside rows 1 and 2. It is smaller than any write in NovaCron's log.
const VALUE_BYTES: usize = 256;
/// Number of keys, from which each put picks one at random.
const KEYS: usize = 10_000;
/// TTL of the locks.
const TTL_MS: u64 = 3_600_000;

/// Puts values into etcd.
pub(crate) struct EtcdPut {
    channel: KvClient<Channel>,
    value: Vec<u8>,
}

impl EtcdPut {
    pub(crate) fn new(channel: Channel) -> EtcdPut {
        EtcdPut::with_value_size(channel, VALUE_BYTES)
    }

    fn with_value_size(channel: Channel, bytes: usize) -> EtcdPut {
        EtcdPut { channel: KvClient::new(channel), value: vec![b'x'; bytes] }
    }

    /// Puts a value that starts with `stamp`.
    pub(crate) async fn put_stamped(&mut self, key: String, stamp: u64) -> Result<()> {
        self.value[..8].copy_from_slice(&stamp.to_le_bytes());
        self.put(key).await
    }

    pub(crate) async fn put(&mut self, key: String) -> Result<()> {
        let (key, value) = (key.into_bytes(), self.value.clone());
        self.channel.put(PutRequest { key, value }).await?;
        Ok(())
    }
}

#[async_trait]
impl LoadClient for EtcdPut {
    async fn request(&mut self) -> Result<()> {
        self.put(format!("key-{:05}", fastrand::usize(..KEYS))).await
    }
}

/// Alternately acquires and releases its own lock.
pub(crate) struct LockToggle {
    writer: Writer,
    lock: String,
    fence: Option<u64>,
}

impl LockToggle {
    pub(crate) fn named(writer: Writer, lock: &str) -> LockToggle {
        LockToggle { writer, lock: lock.to_owned(), fence: None }
    }
}

#[async_trait]
impl LoadClient for LockToggle {
    async fn request(&mut self) -> Result<()> {
        let mutation = self.writer.mutation().await?;
        let lock = self.lock.clone();
        let Some(fence) = self.fence else {
            let request = v1::AcquireLockRequest {
                mutation,
                lock,
                owner: "benchmark".to_owned(),
                ttl_ms: TTL_MS,
                ..Default::default()
            };
            let Answer::Lock(granted) = self.writer.send(Change::AcquireLock(request)).await?
            else {
                bail!("unexpected response to a lock request");
            };
            self.fence = Some(granted.fence);
            return Ok(());
        };
        let held = v1::HeldLockRequest { mutation, lock, fence, ..Default::default() };
        self.writer.send(Change::ReleaseLock(held)).await?;
        // Clear it only after success: until then the lock may still be held.
        self.fence = None;
        Ok(())
    }
}

/// Returns the spec of a tiny VM, so that only the control plane is measured.
pub(crate) fn spec(label: u64) -> v1::VmSpec {
    v1::VmSpec {
        vcpus: 1,
        memory_mib: 16,
        image: IMAGE.to_owned(),
        labels: [("turn".to_owned(), label.to_string())].into(),
        ..Default::default()
    }
}

/// Repeatedly changes a label of its own VM.
pub(crate) struct LabelUpdater {
    writer: Writer,
    vm: String,
    counter: u64,
}

impl LabelUpdater {
    /// Creates the VM first.
    pub(crate) async fn new(writer: Writer, vm: String) -> Result<LabelUpdater> {
        create(&writer, &vm, true).await?;
        Ok(LabelUpdater::for_existing_vm(writer, vm))
    }

    /// Uses an existing VM.
    pub(crate) fn for_existing_vm(writer: Writer, vm: String) -> LabelUpdater {
        LabelUpdater { writer, vm, counter: 0 }
    }
}

#[async_trait]
impl LoadClient for LabelUpdater {
    async fn request(&mut self) -> Result<()> {
        self.counter += 1;
        update_label(&self.writer, &self.vm, self.counter).await
    }
}

/// Changes the label of a VM.
pub(crate) async fn update_label(writer: &Writer, vm: &str, label: u64) -> Result<()> {
    let request = v1::UpdateVmRequest {
        mutation: writer.mutation().await?,
        vm: vm.to_owned(),
        spec: Some(spec(label)),
        ..Default::default()
    };
    writer.send(Change::UpdateVm(request)).await?;
    Ok(())
}

/// Creates a stopped VM with each request.
pub(crate) struct VmCreator {
    writer: Writer,
    prefix: String,
    created: u64,
}

impl VmCreator {
    pub(crate) fn new(writer: Writer, prefix: String) -> VmCreator {
        VmCreator { writer, prefix, created: 0 }
    }
}

#[async_trait]
impl LoadClient for VmCreator {
    async fn request(&mut self) -> Result<()> {
        self.created += 1;
        create(&self.writer, &format!("{}-{}", self.prefix, self.created), true).await
    }
}

pub(crate) async fn create(writer: &Writer, name: &str, stopped: bool) -> Result<()> {
    let request = v1::CreateVmRequest {
        mutation: writer.mutation().await?,
        name: name.to_owned(),
        spec: Some(spec(0)),
        stopped,
        ..Default::default()
    };
    writer.send(Change::CreateVm(request)).await?;
    Ok(())
}
