//! Row 16: rented machines. Measures starts and stops on the cluster's own hosts and at a healthy provider while
//! another provider is failing, and the cost of sweeping a zone.

mod openstack;
mod sweep;

use std::{
    path::PathBuf,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use anyhow::{Result, ensure};
use async_trait::async_trait;
use client::{
    Client,
    v1::{
        self, projects_client::ProjectsClient, providers_client::ProvidersClient,
        secrets_client::SecretsClient, vms_client::VmsClient,
    },
};

use self::openstack::{Fault, OpenStack, REGION};
use crate::{
    book::{Aim, Book},
    field::Extent,
    load::{Asker, Askers, pace},
    ours::{IMAGE, Ours},
    row::{lists::PATIENCE, writes::spec},
};

/// Names of the healthy and the failing provider.
const WELL: &str = "well";
const SICK: &str = "sick";
/// VMs on the cluster's own hosts, and operations on them per second.
const OWN: (usize, u32) = (16, 40);
/// VMs and operations per second at the healthy provider. A cloud gets at most ten requests a second.
const RENTED: (usize, u32) = (4, 1);
/// VMs at the failing provider: more than there are workers.
const WAITING: usize = 16;
/// Price limits per machine and in total, millionths of a US dollar per hour.
const PRICES: (u64, u64) = (1_000, 1_000_000);

/// Measures the row, on a cluster of its own.
pub(crate) async fn measure(extent: &Extent, programs: PathBuf, book: &mut Book) -> Result<()> {
    sweep::measure(extent, book).await?;
    let scene = Scene::set(programs).await?;
    let mut seen: [[Vec<f64>; 2]; 2] = Default::default();
    // A smoke test uses only one fault.
    let faults = if extent.rounds > 1 { Fault::ALL.len() } else { 1 };
    for fault in Fault::ALL.into_iter().take(faults) {
        for (turn, fault) in [None, Some(fault)].into_iter().enumerate() {
            let p99_ms = scene.play(fault, extent.lasting.counted * 4).await?;
            seen.iter_mut().zip(p99_ms).for_each(|(whose, p99_ms)| whose[turn].push(p99_ms));
        }
    }
    for (whose, [without, with]) in ["on own hosts", "at another provider"].into_iter().zip(seen) {
        let case = format!("start and stop {whose} while a provider is ill");
        book.beside(16, &case, "ms, p99", (with, without), "all well", Aim::TimesAtMost(1.25));
    }
    Ok(())
}

/// A cluster with VMs on its own hosts and at two providers.
struct Scene {
    ours: Ours,
    own: Vec<Arc<Vm>>,
    rented: Vec<Arc<Vm>>,
    /// The VMs at the failing provider.
    waiting: Vec<Arc<Vm>>,
    sick: OpenStack,
    _well: OpenStack,
}

impl Scene {
    async fn set(programs: PathBuf) -> Result<Scene> {
        let ours = Ours::start(programs).await?;
        let client = ours.clients(1).await?.remove(0);
        let (well, sick) = (OpenStack::start().await?, OpenStack::start().await?);
        create_data_key(&client).await?;
        for (name, cloud) in [(WELL, &well), (SICK, &sick)] {
            add(&client, name, cloud).await?;
        }
        offer(&client).await?;
        let own = create(&ours, OWN.0, None).await?;
        let rented = create(&ours, RENTED.0, Some(WELL)).await?;
        let waiting = create(&ours, WAITING, Some(SICK)).await?;
        Ok(Scene { ours, own, rented, waiting, sick, _well: well })
    }

    /// Injects `fault`, if any, at the failing provider and reboots its VMs. Returns the p99 latency of starts and
    /// stops meanwhile, on the cluster's own hosts and at the healthy provider, ms.
    async fn play(&self, fault: Option<Fault>, lasting: Duration) -> Result<[f64; 2]> {
        self.ours.settled(PATIENCE).await?;
        self.sick.suffer(fault);
        for vm in &self.waiting {
            vm.reboot().await?;
        }
        let (own, rented) = tokio::try_join!(
            pace(switches(&self.own), OWN.1, lasting),
            pace(switches(&self.rented), RENTED.1, lasting)
        )?;
        self.sick.suffer(None);
        Ok([own.p99_ms, rented.p99_ms])
    }
}

async fn create_data_key(client: &Client) -> Result<()> {
    let asked =
        v1::CreateDataKeyRequest { mutation: client.mutation().await?, ..Default::default() };
    let call = async |channel, request| SecretsClient::new(channel).create_data_key(request).await;
    client.call(asked, call).await?;
    Ok(())
}

/// Adds a cloud as a provider, and maps the VMs' image.
async fn add(client: &Client, name: &str, cloud: &OpenStack) -> Result<()> {
    let asked = v1::CreateProviderRequest {
        mutation: client.mutation().await?,
        name: name.to_owned(),
        kind: "openstack".to_owned(),
        credentials: cloud.openrc().into(),
        vcpus_max: 1_000,
        price_max_micros_per_hour: PRICES.1,
        ..Default::default()
    };
    let call =
        async |channel, request| ProvidersClient::new(channel).create_provider(request).await;
    client.call(asked, call).await?;
    let asked = v1::MapImageRequest {
        mutation: client.mutation().await?,
        provider: name.to_owned(),
        region: REGION.to_owned(),
        image: IMAGE.to_owned(),
        called: IMAGE.to_owned(),
    };
    let call = async |channel, request| ProvidersClient::new(channel).map_image(request).await;
    client.call(asked, call).await?;
    Ok(())
}

/// Allows the default project to rent from both providers.
async fn offer(client: &Client) -> Result<()> {
    let providers = [WELL, SICK].map(|provider| v1::RentOffer {
        provider: provider.to_owned(),
        vm_price_max_micros_per_hour: PRICES.0,
        price_max_micros_per_hour: PRICES.1,
    });
    let asked = v1::UpdateProjectRequest {
        mutation: client.mutation().await?,
        project: "default".to_owned(),
        offers: Some(v1::Offers { providers: providers.into(), ..Default::default() }),
        ..Default::default()
    };
    let call = async |channel, request| ProjectsClient::new(channel).update_project(request).await;
    client.call(asked, call).await?;
    Ok(())
}

/// Creates `count` running VMs at a provider, or on the cluster's own hosts.
async fn create(ours: &Ours, count: usize, provider: Option<&str>) -> Result<Vec<Arc<Vm>>> {
    let spec = match provider {
        None => spec(0),
        Some(name) => v1::VmSpec {
            rent: Some(v1::Rent { price_max_micros_per_hour: PRICES.0, ..Default::default() }),
            placement: Some(v1::PlacementRules {
                host_labels: [("provider".to_owned(), name.to_owned())].into(),
                ..Default::default()
            }),
            ..spec(0)
        },
    };
    let (mut vms, mut made) = (Vec::new(), Vec::new());
    for (number, client) in ours.many_clients(count).await?.into_iter().enumerate() {
        let name = format!("{}-{number}", provider.unwrap_or("own"));
        let asked = v1::CreateVmRequest {
            mutation: client.mutation().await?,
            name: name.clone(),
            spec: Some(spec.clone()),
            ..Default::default()
        };
        let call = async |channel, request| VmsClient::new(channel).create_vm(request).await;
        made.push(client.call(asked, call).await?);
        vms.push(Arc::new(Vm { client, name, runs: AtomicBool::new(true) }));
    }
    for (vm, made) in vms.iter().zip(&made) {
        vm.wait(made).await?;
    }
    Ok(vms)
}

/// A VM and the client that controls it.
struct Vm {
    client: Client,
    name: String,
    runs: AtomicBool,
}

impl Vm {
    /// Requests a reboot without waiting for it.
    async fn reboot(&self) -> Result<()> {
        let (mutation, vm) = (self.client.mutation().await?, self.name.clone());
        let asked = v1::RebootVmRequest { mutation, vm, ..Default::default() };
        let call = async |channel, request| VmsClient::new(channel).reboot_vm(request).await;
        self.client.call(asked, call).await?;
        Ok(())
    }

    async fn wait(&self, asked: &v1::Outcome) -> Result<()> {
        let ended = self.client.wait(&asked.operation, PATIENCE, |_| ()).await?;
        ensure!(ended.status == "done", "VM {}: {} {}", self.name, ended.status, ended.message);
        Ok(())
    }
}

/// Alternately stops and starts a VM, waiting for each operation.
struct Switch(Arc<Vm>);

fn switches(vms: &[Arc<Vm>]) -> Askers {
    vms.iter().map(|vm| Box::new(Switch(vm.clone())) as _).collect()
}

#[async_trait]
impl Asker for Switch {
    async fn ask(&mut self) -> Result<()> {
        let Vm { client, name, runs } = &*self.0;
        let (mutation, vm) = (client.mutation().await?, name.clone());
        let asked = if runs.fetch_not(Ordering::Relaxed) {
            let asked = v1::StopVmRequest { mutation, vm, force: true, ..Default::default() };
            let call = async |channel, request| VmsClient::new(channel).stop_vm(request).await;
            client.call(asked, call).await?
        } else {
            let asked = v1::VmActionRequest { mutation, vm, ..Default::default() };
            let call = async |channel, request| VmsClient::new(channel).start_vm(request).await;
            client.call(asked, call).await?
        };
        self.0.wait(&asked).await
    }
}
