//! The list-append workload. A list is stored in the labels of a VM that never starts. Clients append by reading it and
//! writing it back with its etag. A full list is replaced by a new one.

use std::{
    collections::BTreeMap,
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
};

use client::{Client, Error, v1};
use serde_json::{Value, json};
use tokio::task::JoinSet;

use super::{Load, think, vms};
use crate::history::Process;

pub(crate) const MODEL: &str = "list";

/// The length of a full list. Each element is a label: `e00`, `e01` and so on. A VM may have 64 labels, and
/// `vms::create` already gives it one, named `value`.
const ELEMENTS_MAX: usize = 60;

/// The state that all clients share. They all use one list, until it is full.
pub(crate) struct Lists {
    /// The name of the VM that stores the current list: `l0`, `l1` and so on.
    name: Mutex<String>,
    /// The number in the next list's name.
    created: AtomicU64,
    /// The next value to append. Values are unique across all lists.
    next_element: AtomicU64,
}

impl Lists {
    /// Creates the first list.
    ///
    /// # Errors
    /// If a request fails.
    pub(crate) async fn create(load: &Load) -> Result<Arc<Lists>, Error> {
        let lists = Lists {
            name: Mutex::default(),
            created: AtomicU64::new(0),
            next_element: AtomicU64::new(1),
        };
        lists.start_new_list(&load.long_wait_client).await?;
        Ok(Arc::new(lists))
    }

    /// Starts clients that read and append until the load stops.
    pub(crate) fn spawn_clients(
        self: &Arc<Lists>,
        load: &Load,
        clients: u64,
        seed: u64,
    ) -> JoinSet<()> {
        let mut all = JoinSet::new();
        for number in 0..clients {
            let (lists, load) = (self.clone(), load.clone());
            let mut random = fastrand::Rng::with_seed(seed ^ (number << 48));
            all.spawn(async move {
                let mut process = load.history.process(MODEL);
                while !load.is_stopped() {
                    lists.step(&load, &mut process, &mut random).await;
                    think(&mut random, 50..300).await;
                }
            });
        }
        all
    }

    async fn step(&self, load: &Load, process: &mut Process, random: &mut fastrand::Rng) {
        let name = self.name.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let Some((spec, etag)) = read(load.read_client(random), process, &name).await else {
            return;
        };
        let count = elements(&spec).len();
        if count >= ELEMENTS_MAX {
            // If this fails, the next client tries again.
            let _ = self.start_new_list(&load.long_wait_client).await;
        } else if random.bool() {
            let element = self.next_element.fetch_add(1, Ordering::Relaxed);
            let mut spec = spec;
            spec.labels.insert(format!("e{count:02}"), element.to_string());
            let transport = load.transport(random);
            // A request that is never sent is not recorded.
            let Ok(Some(mutation)) = transport.client().new_mutation().await else { return };
            let arguments = json!({ "element": element, "at": count });
            let call = process.invoke("append", &name, arguments);
            let request = v1::UpdateVmRequest {
                mutation: Some(mutation),
                vm: name,
                spec: Some(spec),
                etag,
                ..Default::default()
            };
            let response = vms::update(transport, request).await;
            call.record_write(&response, |done| json!({ "etag": done.revision }));
        }
    }

    async fn start_new_list(&self, client: &Client) -> Result<(), Error> {
        let name = format!("l{}", self.created.fetch_add(1, Ordering::Relaxed));
        vms::create(client, &name).await?;
        *self.name.lock().unwrap_or_else(PoisonError::into_inner) = name;
        Ok(())
    }
}

async fn read(client: &Client, process: &mut Process, name: &str) -> Option<(v1::VmSpec, u64)> {
    let call = process.invoke("read", name, Value::Null);
    let request = v1::GetVmRequest { vm: name.to_owned(), ..Default::default() };
    let response = vms::get(client, request).await;
    let to_json = |vm: &v1::Vm| json!(elements(&vm.spec.clone().unwrap_or_default()));
    call.record_read(&response, to_json);
    let vm = response.ok()?;
    Some((vm.spec?, vm.etag))
}

/// Returns the elements in order.
fn elements(spec: &v1::VmSpec) -> Vec<u64> {
    let by_label: BTreeMap<&String, u64> = spec
        .labels
        .iter()
        .filter(|(label, _)| label.starts_with('e'))
        .filter_map(|(label, element)| Some((label, element.parse().ok()?)))
        .collect();
    by_label.into_values().collect()
}
