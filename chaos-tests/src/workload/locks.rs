//! The lock workload, with a resource that checks fences. Clients acquire, renew and release locks. Some never release
//! theirs, or use them after they have expired.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, PoisonError},
};

use client::{
    Client, Error,
    v1::{self, locks_client::LocksClient},
};
use serde_json::json;
use tokio::task::JoinSet;

use super::{Load, think};
use crate::history::Process;

pub(crate) const MODEL: &str = "lock";
/// The refusal of a renewal or release when the lock is no longer held.
pub(crate) const FENCED: &str = "FENCED";
/// The refusal of an acquisition when another client holds the lock.
const LOCK_HELD: &str = "LOCK_HELD";

const LOCKS: usize = 2;
const TTL_MS: std::ops::Range<u64> = 2_000..4_000;
const WAIT_MS: u64 = 1_000;

/// Extracts the holder from the message of a refusal.
pub(crate) fn parse_holder(refusal: &str) -> Option<&str> {
    let (_, rest) = refusal.split_once(" is held by ")?;
    rest.split_once(" for ").map(|(owner, _)| owner)
}

/// The resource that the locks protect. It keeps the highest fence that it has seen, and refuses lower ones.
#[derive(Default)]
struct Resource(Mutex<BTreeMap<String, u64>>);

impl Resource {
    fn write(&self, lock: &str, fence: u64) -> Result<(), String> {
        let mut seen = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let highest = seen.entry(lock.to_owned()).or_default();
        if fence < *highest {
            return Err(format!("the resource has seen fence {highest}"));
        }
        *highest = fence;
        Ok(())
    }
}

/// Starts clients that acquire locks until the load stops.
pub(crate) fn spawn_clients(load: &Load, clients: u64, seed: u64) -> JoinSet<()> {
    let resource = Arc::new(Resource::default());
    let mut all = JoinSet::new();
    for number in 0..clients {
        let (load, resource) = (load.clone(), resource.clone());
        let mut random = fastrand::Rng::with_seed(seed ^ (number << 32));
        all.spawn(async move {
            let mut process = load.history.process(MODEL);
            let mut attempt = 0_u64;
            while !load.is_stopped() {
                // A new owner name for each attempt, so that a refusal identifies the grant.
                attempt += 1;
                let owner = format!("holder-{number}-{attempt}");
                let lock = format!("lock-{}", random.usize(..LOCKS));
                hold_lock(&load, &mut process, &resource, &lock, &owner, &mut random).await;
                think(&mut random, 50..300).await;
            }
        });
    }
    all
}

/// Acquires a lock if possible, and writes to the resource that it protects.
async fn hold_lock(
    load: &Load,
    process: &mut Process,
    resource: &Resource,
    lock: &str,
    owner: &str,
    random: &mut fastrand::Rng,
) {
    let (client, ttl_ms) = (load.write_client(random), random.u64(TTL_MS));
    let wait_ms = if random.bool() { WAIT_MS } else { 0 };
    let arguments = json!({ "owner": owner, "ttl_ms": ttl_ms, "wait_ms": wait_ms });
    let call = process.invoke("acquire", lock, arguments);
    let granted = acquire(client, lock, owner, ttl_ms, wait_ms).await;
    // A request that is still queued may be granted later, so it is indeterminate.
    let fence = match &granted {
        Ok(granted) if !granted.held => return drop(call),
        Ok(granted) => granted.fence,
        // Record the whole message, which names the holder.
        Err(error @ Error::Refused(_)) if error.reason() == LOCK_HELD => {
            return call.fail(error.to_string());
        }
        Err(_) => 0,
    };
    call.record_write(&granted, |granted| json!({ "fence": granted.fence }));
    if granted.is_err() {
        return;
    }
    for _ in 0..random.u8(1..4) {
        let call = process.invoke("write", lock, json!({ "fence": fence }));
        match resource.write(lock, fence) {
            Ok(()) => call.ok(json!({})),
            Err(reason) => return call.fail(reason),
        }
        if random.u8(..100) < 30 {
            let arguments = json!({ "fence": fence, "ttl_ms": ttl_ms });
            let call = process.invoke("renew", lock, arguments);
            let renewed = renew(load.write_client(random), lock, fence).await;
            call.record_write(&renewed, |_| json!({}));
        }
        // In total, this may exceed the TTL.
        think(random, 20..ttl_ms / 2).await;
    }
    if random.u8(..100) < 80 {
        let call = process.invoke("release", lock, json!({ "fence": fence }));
        let released = release(load.write_client(random), lock, fence).await;
        call.record_write(&released, |_| json!({}));
    }
}

async fn acquire(
    client: &Client,
    lock: &str,
    owner: &str,
    ttl_ms: u64,
    wait_ms: u64,
) -> Result<v1::AcquireLockResponse, Error> {
    let request = v1::AcquireLockRequest {
        mutation: client.new_mutation().await?,
        project: String::new(),
        lock: lock.to_owned(),
        owner: owner.to_owned(),
        ttl_ms,
        wait_ms,
    };
    let call = client.call(request, async |channel, request| {
        LocksClient::new(channel).acquire_lock(request).await
    });
    call.await
}

async fn renew(client: &Client, lock: &str, fence: u64) -> Result<v1::Outcome, Error> {
    let request = held_request(client, lock, fence).await?;
    let call = client.call(request, async |channel, request| {
        LocksClient::new(channel).renew_lock(request).await
    });
    call.await
}

async fn release(client: &Client, lock: &str, fence: u64) -> Result<v1::Outcome, Error> {
    let request = held_request(client, lock, fence).await?;
    let call = client.call(request, async |channel, request| {
        LocksClient::new(channel).release_lock(request).await
    });
    call.await
}

async fn held_request(
    client: &Client,
    lock: &str,
    fence: u64,
) -> Result<v1::HeldLockRequest, Error> {
    let (mutation, lock) = (client.new_mutation().await?, lock.to_owned());
    Ok(v1::HeldLockRequest { mutation, project: String::new(), lock, fence })
}
