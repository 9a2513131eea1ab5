//! Rows 1 and 2: writes that are synced on a majority before they are acknowledged, as unary calls and over streams.

use std::path::Path;

use anyhow::{Result, bail};
use async_trait::async_trait;
use client::{
    Changes, Client,
    v1::{
        self, locks_client::LocksClient, make_changes_request::Change,
        make_changes_response::Answer, vms_client::VmsClient,
    },
};
use tonic::transport::Channel;

use crate::{
    api::{PutRequest, kv_client::KvClient},
    book::Book,
    field::{Both, Extent, Field},
    load::{Asker, Askers},
    ours::IMAGE,
    row::lists::PATIENCE,
};

/// Numbers of clients, and the target as a multiple of etcd's throughput.
const AIMS: [(usize, f64); 4] = [(1, 1.0), (16, 1.3), (64, 1.5), (256, 1.5)];
/// The target multiple for streams.
const STREAMED: f64 = 5.0;
/// Number of streams that the clients share.
const STREAMS: usize = 8;

/// Measures row 1.
pub(crate) async fn measure(programs: &Path, extent: &Extent, book: &mut Book) -> Result<()> {
    let field = Field::start(programs.to_owned(), extent.clone()).await?;
    for kind in ["lock", "label"] {
        for clients in &extent.clients {
            measure_calls(&field, kind, *clients, book).await?;
        }
    }
    drop(field);
    for clients in &extent.clients {
        // Use a new cluster each time: the VMs of earlier loads would exhaust its limits and its hosts' capacity.
        let field = Field::start(programs.to_owned(), extent.clone()).await?;
        measure_calls(&field, "create", *clients, book).await?;
    }
    Ok(())
}

async fn measure_calls(field: &Field, kind: &str, clients: usize, book: &mut Book) -> Result<()> {
    let aim = AIMS.iter().find(|(of, _)| *of >= clients).map_or(1.0, |(_, aim)| *aim);
    let ours = async |round: usize| {
        let makers = field.clients(clients).await?.into_iter().map(Maker::calls);
        askers(kind, &format!("{kind}-{clients}-{round}"), makers).await
    };
    let both = beside_puts(field, clients, ours).await?;
    both.write_changes(book, 1, &format!("{kind}, {clients} clients"), aim)
}

/// Measures row 2: many clients that share a few streams, compared with as many etcd clients that make unary puts.
pub(crate) async fn measure_streams(field: &mut Field, book: &mut Book) -> Result<()> {
    let clients = field.extent.clients.iter().copied().max().unwrap_or(1);
    for kind in ["lock", "label", "create"] {
        if kind == "create" {
            // Shorten the load, to stay within the limits of unplaced VMs and of VMs per cluster.
            field.extent.lasting = field.extent.lasting.divided(3);
        }
        let field = &*field;
        let ours = async |round: usize| {
            field.ours.settled(PATIENCE).await?;
            let streams = field.ours.clients(STREAMS.min(clients)).await?;
            let streams: Vec<Maker> = streams.into_iter().map(Maker::stream).collect();
            let makers = streams.into_iter().cycle().take(clients);
            askers(kind, &format!("{kind}-streamed-{round}"), makers).await
        };
        let both = beside_puts(field, clients, ours).await?;
        both.write_changes(book, 2, &format!("{kind}, {clients} at a time"), STREAMED)?;
    }
    Ok(())
}

pub(crate) async fn askers(
    kind: &str,
    prefix: &str,
    makers: impl Iterator<Item = Maker>,
) -> Result<Askers> {
    let mut askers: Askers = Vec::new();
    for (number, maker) in makers.enumerate() {
        let name = format!("{prefix}-{number}");
        askers.push(match kind {
            "lock" => Box::new(Lock::named(maker, &name)),
            "label" => Box::new(Label::new(maker, name).await?),
            _ => Box::new(Create::new(maker, name)),
        });
    }
    Ok(askers)
}

/// Loads both clusters. etcd's values are as large as each write is in NovaCron's log.
async fn beside_puts(
    field: &Field,
    clients: usize,
    ours: impl AsyncFn(usize) -> Result<Askers>,
) -> Result<Both> {
    let puts = async |bytes| {
        let channels = field.channels(clients).await?.into_iter();
        Ok(channels.map(|channel| Box::new(Put::of_bytes(channel, bytes)) as _).collect())
    };
    field.drive_both(ours, puts).await
}

/// Sends writes, as unary calls or over a stream.
#[derive(Clone)]
pub(crate) struct Maker {
    client: Client,
    stream: Option<Changes>,
}

impl Maker {
    pub(crate) fn calls(client: Client) -> Maker {
        Maker { client, stream: None }
    }

    pub(crate) fn stream(client: Client) -> Maker {
        Maker { stream: Some(client.changes()), client }
    }

    async fn mutation(&self) -> Result<Option<v1::Mutation>> {
        Ok(self.client.mutation().await?)
    }

    async fn make(&self, change: Change) -> Result<Answer> {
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
            Change::CreateVm(asked) => Answer::Outcome(call!(VmsClient<_>, create_vm, asked)),
            Change::UpdateVm(asked) => Answer::Outcome(call!(VmsClient<_>, update_vm, asked)),
            Change::AcquireLock(asked) => Answer::Lock(call!(LocksClient<_>, acquire_lock, asked)),
            Change::ReleaseLock(asked) => {
                Answer::Outcome(call!(LocksClient<_>, release_lock, asked))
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
pub(crate) struct Put {
    channel: KvClient<Channel>,
    value: Vec<u8>,
}

impl Put {
    pub(crate) fn new(channel: Channel) -> Put {
        Put::of_bytes(channel, VALUE_BYTES)
    }

    fn of_bytes(channel: Channel, bytes: usize) -> Put {
        Put { channel: KvClient::new(channel), value: vec![b'x'; bytes] }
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
impl Asker for Put {
    async fn ask(&mut self) -> Result<()> {
        self.put(format!("key-{:05}", fastrand::usize(..KEYS))).await
    }
}

/// Alternately acquires and releases its own lock.
pub(crate) struct Lock {
    maker: Maker,
    lock: String,
    fence: Option<u64>,
}

impl Lock {
    pub(crate) fn named(maker: Maker, lock: &str) -> Lock {
        Lock { maker, lock: lock.to_owned(), fence: None }
    }
}

#[async_trait]
impl Asker for Lock {
    async fn ask(&mut self) -> Result<()> {
        let mutation = self.maker.mutation().await?;
        let lock = self.lock.clone();
        let Some(fence) = self.fence else {
            let asked = v1::AcquireLockRequest {
                mutation,
                lock,
                owner: "benchmark".to_owned(),
                ttl_ms: TTL_MS,
                ..Default::default()
            };
            let Answer::Lock(granted) = self.maker.make(Change::AcquireLock(asked)).await? else {
                bail!("unexpected response to a lock request");
            };
            self.fence = Some(granted.fence);
            return Ok(());
        };
        let held = v1::HeldLockRequest { mutation, lock, fence, ..Default::default() };
        self.maker.make(Change::ReleaseLock(held)).await?;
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
pub(crate) struct Label {
    maker: Maker,
    vm: String,
    turn: u64,
}

impl Label {
    /// Creates the VM first.
    pub(crate) async fn new(maker: Maker, vm: String) -> Result<Label> {
        create(&maker, &vm, true).await?;
        Ok(Label::of(maker, vm))
    }

    /// Uses an existing VM.
    pub(crate) fn of(maker: Maker, vm: String) -> Label {
        Label { maker, vm, turn: 0 }
    }
}

#[async_trait]
impl Asker for Label {
    async fn ask(&mut self) -> Result<()> {
        self.turn += 1;
        update(&self.maker, &self.vm, self.turn).await
    }
}

/// Changes the label of a VM.
pub(crate) async fn update(maker: &Maker, vm: &str, label: u64) -> Result<()> {
    let asked = v1::UpdateVmRequest {
        mutation: maker.mutation().await?,
        vm: vm.to_owned(),
        spec: Some(spec(label)),
        ..Default::default()
    };
    maker.make(Change::UpdateVm(asked)).await?;
    Ok(())
}

/// Creates a stopped VM with each request.
pub(crate) struct Create {
    maker: Maker,
    prefix: String,
    made: u64,
}

impl Create {
    pub(crate) fn new(maker: Maker, prefix: String) -> Create {
        Create { maker, prefix, made: 0 }
    }
}

#[async_trait]
impl Asker for Create {
    async fn ask(&mut self) -> Result<()> {
        self.made += 1;
        create(&self.maker, &format!("{}-{}", self.prefix, self.made), true).await
    }
}

pub(crate) async fn create(maker: &Maker, name: &str, stopped: bool) -> Result<()> {
    let asked = v1::CreateVmRequest {
        mutation: maker.mutation().await?,
        name: name.to_owned(),
        spec: Some(spec(0)),
        stopped,
        ..Default::default()
    };
    maker.make(Change::CreateVm(asked)).await?;
    Ok(())
}
