//! Row 16: machines rented at cloud providers. Measures starts and stops on the cluster's own hosts and at a healthy
//! provider while another provider is failing, and the cost of checking all machines of a zone (a sweep).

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
    load::{LoadClient, LoadClients, run_fixed_rate},
    novacron::{IMAGE, NovaCron},
    results::{Results, Target},
    row::{lists::TIMEOUT, writes::spec},
    test_bed::RunConfig,
};

/// Names of the healthy and the failing provider.
const HEALTHY: &str = "well";
const FAILING: &str = "sick";
/// VMs on the cluster's own hosts, and operations on them per second.
const OWN_HOST_LOAD: (usize, u32) = (16, 40);
/// VMs and operations per second at the healthy provider. The rate is low, since the driver sends a cloud at most ten
/// requests a second.
const HEALTHY_LOAD: (usize, u32) = (4, 1);
/// VMs at the failing provider: more than there are operation workers, so that their calls could block all of them.
const FAILING_VM_COUNT: usize = 16;
/// Price limits per machine and in total, millionths of a US dollar per hour.
const PRICE_LIMITS: (u64, u64) = (1_000, 1_000_000);

/// Measures the row, on a cluster of its own.
pub(crate) async fn measure(
    config: &RunConfig,
    programs: PathBuf,
    results: &mut Results,
) -> Result<()> {
    sweep::measure(config, results).await?;
    let scenario = Scenario::start(programs).await?;
    let mut latencies: [[Vec<f64>; 2]; 2] = Default::default();
    // A smoke test uses only one fault.
    let faults = if config.rounds > 1 { Fault::ALL.len() } else { 1 };
    for fault in Fault::ALL.into_iter().take(faults) {
        for (index, fault) in [None, Some(fault)].into_iter().enumerate() {
            let p99_ms = scenario.run(fault, config.duration.measured * 4).await?;
            latencies
                .iter_mut()
                .zip(p99_ms)
                .for_each(|(location, p99_ms)| location[index].push(p99_ms));
        }
    }
    for (location, [without, with]) in
        ["on own hosts", "at another provider"].into_iter().zip(latencies)
    {
        let case = format!("start and stop {location} while a provider is ill");
        results.add_with_baseline(
            16,
            &case,
            "ms, p99",
            (with, without),
            "all well",
            Target::TimesAtMost(1.25),
        );
    }
    Ok(())
}

/// A cluster with VMs on its own hosts and at two providers.
struct Scenario {
    ours: NovaCron,
    own: Vec<Arc<Vm>>,
    rented: Vec<Arc<Vm>>,
    /// The VMs at the failing provider.
    failing_vms: Vec<Arc<Vm>>,
    failing: OpenStack,
    _healthy: OpenStack,
}

impl Scenario {
    async fn start(programs: PathBuf) -> Result<Scenario> {
        let ours = NovaCron::start(programs).await?;
        let client = ours.clients(1).await?.remove(0);
        let (healthy, failing) = (OpenStack::start().await?, OpenStack::start().await?);
        create_data_key(&client).await?;
        for (name, cloud) in [(HEALTHY, &healthy), (FAILING, &failing)] {
            add_provider(&client, name, cloud).await?;
        }
        allow_providers(&client).await?;
        let own = create_running_vms(&ours, OWN_HOST_LOAD.0, None).await?;
        let rented = create_running_vms(&ours, HEALTHY_LOAD.0, Some(HEALTHY)).await?;
        let failing_vms = create_running_vms(&ours, FAILING_VM_COUNT, Some(FAILING)).await?;
        Ok(Scenario { ours, own, rented, failing_vms, failing, _healthy: healthy })
    }

    /// Injects `fault`, if any, at the failing provider and reboots its VMs. Returns the p99 latency of starts and
    /// stops meanwhile, on the cluster's own hosts and at the healthy provider, ms.
    async fn run(&self, fault: Option<Fault>, duration: Duration) -> Result<[f64; 2]> {
        self.ours.wait_until_idle(TIMEOUT).await?;
        self.failing.inject(fault);
        for vm in &self.failing_vms {
            vm.reboot().await?;
        }
        let (own, rented) = tokio::try_join!(
            run_fixed_rate(toggles(&self.own), OWN_HOST_LOAD.1, duration),
            run_fixed_rate(toggles(&self.rented), HEALTHY_LOAD.1, duration)
        )?;
        self.failing.inject(None);
        Ok([own.p99_ms, rented.p99_ms])
    }
}

async fn create_data_key(client: &Client) -> Result<()> {
    let asked =
        v1::CreateDataKeyRequest { mutation: client.new_mutation().await?, ..Default::default() };
    let call = async |channel, request| SecretsClient::new(channel).create_data_key(request).await;
    client.call(asked, call).await?;
    Ok(())
}

/// Adds a cloud as a provider, and maps the VMs' image.
async fn add_provider(client: &Client, name: &str, cloud: &OpenStack) -> Result<()> {
    let asked = v1::CreateProviderRequest {
        mutation: client.new_mutation().await?,
        name: name.to_owned(),
        kind: "openstack".to_owned(),
        credentials: cloud.openrc().into(),
        vcpus_max: 1_000,
        price_max_micros_per_hour: PRICE_LIMITS.1,
        ..Default::default()
    };
    let call =
        async |channel, request| ProvidersClient::new(channel).create_provider(request).await;
    client.call(asked, call).await?;
    let asked = v1::MapImageRequest {
        mutation: client.new_mutation().await?,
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
async fn allow_providers(client: &Client) -> Result<()> {
    let providers = [HEALTHY, FAILING].map(|provider| v1::RentOffer {
        provider: provider.to_owned(),
        vm_price_max_micros_per_hour: PRICE_LIMITS.0,
        price_max_micros_per_hour: PRICE_LIMITS.1,
        regions: None,
    });
    let asked = v1::UpdateProjectRequest {
        mutation: client.new_mutation().await?,
        project: "default".to_owned(),
        offers: Some(v1::Offers { providers: providers.into(), ..Default::default() }),
        ..Default::default()
    };
    let call = async |channel, request| ProjectsClient::new(channel).update_project(request).await;
    client.call(asked, call).await?;
    Ok(())
}

/// Creates `count` running VMs at a provider, or on the cluster's own hosts.
async fn create_running_vms(
    ours: &NovaCron,
    count: usize,
    provider: Option<&str>,
) -> Result<Vec<Arc<Vm>>> {
    let spec = match provider {
        None => spec(0),
        Some(name) => v1::VmSpec {
            rent: Some(v1::Rent {
                price_max_micros_per_hour: PRICE_LIMITS.0,
                ..Default::default()
            }),
            placement: Some(v1::PlacementRules {
                host_labels: [("provider".to_owned(), name.to_owned())].into(),
                ..Default::default()
            }),
            ..spec(0)
        },
    };
    let (mut vms, mut outcomes) = (Vec::new(), Vec::new());
    for (number, client) in ours.pooled_clients(count).await?.into_iter().enumerate() {
        let name = format!("{}-{number}", provider.unwrap_or("own"));
        let asked = v1::CreateVmRequest {
            mutation: client.new_mutation().await?,
            name: name.clone(),
            spec: Some(spec.clone()),
            ..Default::default()
        };
        let call = async |channel, request| VmsClient::new(channel).create_vm(request).await;
        outcomes.push(client.call(asked, call).await?);
        vms.push(Arc::new(Vm { client, name, is_running: AtomicBool::new(true) }));
    }
    for (vm, outcomes) in vms.iter().zip(&outcomes) {
        vm.wait(outcomes).await?;
    }
    Ok(vms)
}

/// A VM and the client that controls it.
struct Vm {
    client: Client,
    name: String,
    is_running: AtomicBool,
}

impl Vm {
    /// Requests a reboot without waiting for it.
    async fn reboot(&self) -> Result<()> {
        let (mutation, vm) = (self.client.new_mutation().await?, self.name.clone());
        let asked = v1::RebootVmRequest { mutation, vm, ..Default::default() };
        let call = async |channel, request| VmsClient::new(channel).reboot_vm(request).await;
        self.client.call(asked, call).await?;
        Ok(())
    }

    async fn wait(&self, outcome: &v1::Outcome) -> Result<()> {
        let ended = self.client.wait(&outcome.operation, TIMEOUT, |_| ()).await?;
        ensure!(ended.status == "done", "VM {}: {} {}", self.name, ended.status, ended.message);
        Ok(())
    }
}

/// Alternately stops and starts a VM, waiting for each operation.
struct PowerToggle(Arc<Vm>);

fn toggles(vms: &[Arc<Vm>]) -> LoadClients {
    vms.iter().map(|vm| Box::new(PowerToggle(vm.clone())) as _).collect()
}

#[async_trait]
impl LoadClient for PowerToggle {
    async fn request(&mut self) -> Result<()> {
        let Vm { client, name, is_running } = &*self.0;
        let (mutation, vm) = (client.new_mutation().await?, name.clone());
        let asked = if is_running.fetch_not(Ordering::Relaxed) {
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
