//! Increasing counters, each with one writer. A counter must hold at least its last acknowledged value, and at most its
//! last attempted one.

use std::{
    fmt,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use client::{
    Client, Error,
    v1::{self, images_client::ImagesClient, vms_client::VmsClient},
};
use tokio::task::JoinSet;

const IMAGE: &str = "none";
/// The label of a VM that holds its count.
const LABEL: &str = "value";

#[derive(Debug)]
struct Counter {
    vm: String,
    attempted: AtomicU64,
    acknowledged: AtomicU64,
}

/// Counters of one cluster: labels of VMs that never start.
#[derive(Debug)]
pub struct Counters(Vec<Arc<Counter>>);

/// A counter whose value is out of range.
#[derive(Debug, PartialEq, Eq)]
pub struct OutOfRange {
    /// The name of the counter's VM.
    pub vm: String,
    /// Its value; `None` if it is missing.
    pub value: Option<u64>,
    /// The last value that was acknowledged or seen.
    pub acknowledged: u64,
    /// The last value that was written, acknowledged or not.
    pub attempted: u64,
}

impl fmt::Display for OutOfRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let OutOfRange { vm, value, acknowledged, attempted } = self;
        write!(f, "{vm} holds {value:?}; acknowledged {acknowledged}, attempted {attempted}")
    }
}

/// Running writers, which stop when this is dropped.
#[derive(Debug)]
pub struct Writers(#[expect(dead_code, reason = "kept only to be dropped")] JoinSet<()>);

impl Counters {
    /// Creates counters in a new cluster.
    ///
    /// # Errors
    /// If a request fails.
    pub async fn create(client: &Client, count: usize) -> Result<Counters, Error> {
        let image = v1::CreateImageRequest {
            mutation: client.new_mutation().await?,
            name: IMAGE.to_owned(),
            ..Default::default()
        };
        let created = client.call(image, async |channel, request| {
            ImagesClient::new(channel).create_image(request).await
        });
        client.record_revision(created.await?.revision);
        let mut counters = Vec::new();
        for number in 0..count {
            let vm = format!("counter-{number}");
            let request = v1::CreateVmRequest {
                mutation: client.new_mutation().await?,
                name: vm.clone(),
                spec: Some(spec(0)),
                stopped: true,
                ..Default::default()
            };
            let created = client.call(request, async |channel, request| {
                VmsClient::new(channel).create_vm(request).await
            });
            client.record_revision(created.await?.revision);
            let (attempted, acknowledged) = (AtomicU64::new(0), AtomicU64::new(0));
            counters.push(Arc::new(Counter { vm, attempted, acknowledged }));
        }
        Ok(Counters(counters))
    }

    /// Increments all counters concurrently until the result is dropped.
    #[must_use]
    pub fn spawn_writers(&self, client: &Client) -> Writers {
        let mut writers = JoinSet::new();
        for counter in &self.0 {
            writers.spawn(count_up(client.clone(), counter.clone()));
        }
        Writers(writers)
    }

    /// Returns the sum of the acknowledged values.
    #[must_use]
    pub fn acknowledged(&self) -> u64 {
        self.0.iter().map(|counter| counter.acknowledged.load(Ordering::SeqCst)).sum()
    }

    /// Checks each counter. A value that it reads counts as acknowledged from then on.
    ///
    /// # Errors
    /// If a request fails. The inner error lists the counters that are out of range.
    pub async fn check(&self, client: &Client) -> Result<Result<(), Vec<OutOfRange>>, Error> {
        let mut all = Vec::new();
        for counter in &self.0 {
            let request = v1::GetVmRequest { vm: counter.vm.clone(), ..Default::default() };
            let got = client.call(request, async |channel, request| {
                VmsClient::new(channel).get_vm(request).await
            });
            let value = match got.await {
                Ok(vm) => vm.spec.and_then(|spec| spec.labels.get(LABEL)?.parse().ok()),
                Err(error) if error.reason() == "NOT_FOUND" => None,
                Err(error) => return Err(error),
            };
            all.extend(counter.check(value));
        }
        Ok(if all.is_empty() { Ok(()) } else { Err(all) })
    }
}

impl Counter {
    fn check(&self, value: Option<u64>) -> Option<OutOfRange> {
        let acknowledged = self.acknowledged.load(Ordering::SeqCst);
        let attempted = self.attempted.load(Ordering::SeqCst);
        match value {
            Some(seen) if (acknowledged..=attempted).contains(&seen) => {
                self.acknowledged.store(seen, Ordering::SeqCst);
                None
            }
            _ => Some(OutOfRange { vm: self.vm.clone(), value, acknowledged, attempted }),
        }
    }
}

fn spec(value: u64) -> v1::VmSpec {
    v1::VmSpec {
        vcpus: 1,
        memory_mib: 16,
        image: IMAGE.to_owned(),
        labels: [(LABEL.to_owned(), value.to_string())].into(),
        ..Default::default()
    }
}

async fn count_up(client: Client, counter: Arc<Counter>) {
    loop {
        let Ok(mutation) = client.new_mutation().await else { continue };
        let value = counter.attempted.load(Ordering::SeqCst) + 1;
        counter.attempted.store(value, Ordering::SeqCst);
        let request = v1::UpdateVmRequest {
            mutation,
            vm: counter.vm.clone(),
            spec: Some(spec(value)),
            ..Default::default()
        };
        let done = client.call(request, async |channel, request| {
            VmsClient::new(channel).update_vm(request).await
        });
        // A failed write is indeterminate.
        if done.await.is_ok() {
            counter.acknowledged.store(value, Ordering::SeqCst);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn value_must_be_between_acknowledged_and_attempted() {
        for (acknowledged, attempted, value, good) in [
            (4, 6, Some(4), true),
            (4, 6, Some(6), true),
            (4, 6, Some(3), false),
            (4, 6, Some(7), false),
            (4, 6, None, false),
        ] {
            let (attempted, acknowledged) =
                (AtomicU64::new(attempted), AtomicU64::new(acknowledged));
            let counter = Counter { vm: "counter-0".to_owned(), attempted, acknowledged };
            assert_eq!(counter.check(value).is_none(), good, "{counter:?} {value:?}");
        }
    }
}
