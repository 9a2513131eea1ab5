//! Row 3: linearizable and stale reads.

use anyhow::{Result, ensure};
use async_trait::async_trait;
use client::{
    Client,
    v1::{self, locks_client::LocksClient},
};
use tonic::transport::Channel;

use crate::{
    api::{RangeRequest, kv_client::KvClient},
    load::LoadClient,
    results::Results,
    row::writes::{EtcdPut, LockToggle, Writer},
    test_bed::TestBed,
};

/// Whether reads are stale, their name, and the targets for 1 and for 64 clients as multiples of etcd's throughput.
const TARGETS: [(bool, &str, [f64; 2]); 2] =
    [(false, "linearizable", [2.0, 3.5]), (true, "stale", [2.0, 2.0])];

pub(crate) async fn measure(bed: &TestBed, results: &mut Results) -> Result<()> {
    let writer = Writer::unary(bed.clients(1).await?.remove(0));
    LockToggle::named(writer, KEY).request().await?;
    EtcdPut::new(bed.channels(1).await?.remove(0)).put(KEY.to_owned()).await?;
    for (stale, name, targets) in TARGETS {
        for clients in &bed.config.clients {
            let ours = async |_| {
                let clients = bed.clients(*clients).await?.into_iter();
                Ok(clients.map(|client| Box::new(GetLock::new(client, stale)) as _).collect())
            };
            let etcd = async |_| {
                let channels = bed.channels(*clients).await?.into_iter();
                Ok(channels.map(|channel| Box::new(EtcdGet::new(channel, stale)) as _).collect())
            };
            let both = bed.run_on_both(ours, etcd).await?;
            let target = targets[usize::from(*clients >= 64)];
            both.record(results, 3, &format!("{name}, {clients} clients"), target)?;
        }
    }
    Ok(())
}

/// Gets a value from etcd.
pub(crate) struct EtcdGet {
    channel: KvClient<Channel>,
    stale: bool,
}

impl EtcdGet {
    pub(crate) fn new(channel: Channel, stale: bool) -> EtcdGet {
        EtcdGet { channel: KvClient::new(channel), stale }
    }
}

/// The etcd key and the lock that are read.
pub(crate) const KEY: &str = "read";

#[async_trait]
impl LoadClient for EtcdGet {
    async fn request(&mut self) -> Result<()> {
        let request =
            RangeRequest { key: KEY.into(), serializable: self.stale, ..Default::default() };
        let response = self.channel.range(request).await?.into_inner();
        ensure!(!response.kvs.is_empty(), "there is no {KEY}");
        Ok(())
    }
}

pub(crate) struct GetLock {
    client: Client,
    stale: bool,
}

impl GetLock {
    pub(crate) fn new(client: Client, stale: bool) -> GetLock {
        GetLock { client, stale }
    }
}

#[async_trait]
impl LoadClient for GetLock {
    async fn request(&mut self) -> Result<()> {
        let freshness = v1::Freshness { stale: self.stale, ..Default::default() };
        let request = v1::GetLockRequest {
            lock: KEY.to_owned(),
            freshness: Some(freshness),
            ..Default::default()
        };
        let call = async |channel, request| LocksClient::new(channel).get_lock(request).await;
        self.client.call(request, call).await?;
        Ok(())
    }
}
