//! The API calls of the tests for budgets and bills.

use anyhow::{Result, ensure};
use client::{Client, v1};
use eventually::LIMIT;

use super::wait_for;
use crate::workload::rentals::IMAGE;

/// Makes a call: `call!(client, vms_client::VmsClient, get_vm, request)`.
macro_rules! call {
    ($client:expr, $module:ident :: $service:ident, $method:ident, $request:expr) => {{
        let method =
            async |channel, request| v1::$module::$service::new(channel).$method(request).await;
        Box::pin($client.call($request, method)).await
    }};
}
pub(super) use call;

/// The most that a machine may cost, millionths of a dollar an hour. Every simulated type costs less.
const PRICE_MAX: u64 = 1_000_000;
/// The machine type whose price shows whether the cluster has read a region's prices.
pub(super) const SMALL_TYPE: &str = "small-1";

/// Returns the spec of a VM for the smallest machine at `provider`.
pub(super) fn rented_spec(provider: &str) -> v1::VmSpec {
    let host_labels = [("provider".to_owned(), provider.to_owned())].into();
    v1::VmSpec {
        vcpus: 1,
        memory_mib: 1_024,
        image: IMAGE.to_owned(),
        placement: Some(v1::PlacementRules { host_labels, ..Default::default() }),
        rent: Some(v1::Rent { price_max_micros_per_hour: PRICE_MAX, ..Default::default() }),
        ..Default::default()
    }
}

/// Returns offers whose hourly limits are never reached.
pub(super) fn offers(providers: &[&str]) -> v1::Offers {
    let offer = |provider: &&str| v1::RentOffer {
        provider: (*provider).to_owned(),
        vm_price_max_micros_per_hour: PRICE_MAX,
        price_max_micros_per_hour: 1_000 * PRICE_MAX,
        regions: None,
    };
    v1::Offers { providers: providers.iter().map(offer).collect(), ..Default::default() }
}

pub(super) fn budget(micros: u64) -> Option<v1::BudgetChange> {
    Some(v1::BudgetChange { budget_micros: Some(micros) })
}

/// Whether no host can take the VM.
pub(super) fn is_unplaceable(vm: &v1::Vm) -> bool {
    vm.phase == "pending" && !vm.message.is_empty()
}

/// Describes a VM's state for a failure message.
pub(super) fn describe(vm: &v1::Vm) -> String {
    let v1::Vm { project, name, phase, host, operation, message, .. } = vm;
    format!("VM {project}/{name} is {phase} (host {host:?}, operation {operation:?}): {message:?}")
}

/// A client of all nodes. It repeats each call until a node responds.
pub(super) struct Api(pub(super) Client);

impl Api {
    pub(super) async fn mutation(&self) -> Result<Option<v1::Mutation>> {
        Ok(self.0.new_mutation().await?)
    }

    /// Returns the VMs of all projects.
    pub(super) async fn vms(&self) -> Result<Vec<v1::Vm>> {
        let page = Some(v1::Page { page_size: 1_000, ..Default::default() });
        let mut request =
            v1::ListVmsRequest { project: "-".to_owned(), page, ..Default::default() };
        let mut vms = Vec::new();
        loop {
            let response = call!(self.0, vms_client::VmsClient, list_vms, request.clone())?;
            vms.extend(response.vms);
            if response.next_page_token.is_empty() {
                return Ok(vms);
            }
            request.page.get_or_insert_default().page_token = response.next_page_token;
        }
    }

    pub(super) async fn hosts(&self) -> Result<Vec<v1::Host>> {
        let request = v1::ListHostsRequest::default();
        Ok(call!(self.0, hosts_client::HostsClient, list_hosts, request)?.hosts)
    }

    /// Returns the costs of all projects. An empty `month` is the current one.
    pub(super) async fn costs(&self, month: &str, by: &str) -> Result<v1::ListCostsResponse> {
        let (project, month, by) = ("-".to_owned(), month.to_owned(), by.to_owned());
        let request = v1::ListCostsRequest { project, month, by, ..Default::default() };
        Ok(call!(self.0, costs_client::CostsClient, list_costs, request)?)
    }

    /// Creates a VM, and returns its id without waiting for a host.
    pub(super) async fn create(
        &self,
        project: &str,
        name: &str,
        spec: v1::VmSpec,
    ) -> Result<String> {
        let request = v1::CreateVmRequest {
            mutation: self.mutation().await?,
            project: project.to_owned(),
            name: name.to_owned(),
            spec: Some(spec),
            ..Default::default()
        };
        Ok(call!(self.0, vms_client::VmsClient, create_vm, request)?.object)
    }

    /// Requests the deletion of a VM.
    pub(super) async fn delete(&self, vm: &v1::Vm) -> Result<()> {
        let (mutation, project, vm) = (self.mutation().await?, vm.project.clone(), vm.id.clone());
        let request = v1::DeleteVmRequest { mutation, project, vm, ..Default::default() };
        call!(self.0, vms_client::VmsClient, delete_vm, request)?;
        Ok(())
    }

    pub(super) async fn start(&self, vm: &v1::Vm) -> Result<()> {
        let (mutation, project, vm) = (self.mutation().await?, vm.project.clone(), vm.id.clone());
        let request = v1::VmActionRequest { mutation, project, vm };
        self.wait(call!(self.0, vms_client::VmsClient, start_vm, request)?).await
    }

    pub(super) async fn stop(&self, vm: &v1::Vm) -> Result<()> {
        let (mutation, project, vm) = (self.mutation().await?, vm.project.clone(), vm.id.clone());
        let request = v1::StopVmRequest { mutation, project, vm, force: false };
        self.wait(call!(self.0, vms_client::VmsClient, stop_vm, request)?).await
    }

    pub(super) async fn update(&self, vm: &v1::Vm, spec: v1::VmSpec) -> Result<()> {
        let (mutation, project, vm) = (self.mutation().await?, vm.project.clone(), vm.id.clone());
        let spec = Some(spec);
        let request = v1::UpdateVmRequest { mutation, project, vm, spec, ..Default::default() };
        self.wait(call!(self.0, vms_client::VmsClient, update_vm, request)?).await
    }

    async fn wait(&self, outcome: v1::Outcome) -> Result<()> {
        if !outcome.operation.is_empty() {
            let operation = self.0.wait(&outcome.operation, LIMIT, |_| ()).await?;
            ensure!(operation.status == "done", "an operation has not succeeded: {operation:?}");
        }
        Ok(())
    }

    /// Changes a project. Returns the change's revision.
    pub(super) async fn update_project(&self, change: v1::UpdateProjectRequest) -> Result<u64> {
        let request = v1::UpdateProjectRequest { mutation: self.mutation().await?, ..change };
        Ok(call!(self.0, projects_client::ProjectsClient, update_project, request)?.revision)
    }

    /// Waits until the cluster has this price for [`SMALL_TYPE`] in a region.
    pub(super) async fn await_price(
        &self,
        provider: &str,
        region: &str,
        micros: u64,
    ) -> Result<()> {
        let check = async || {
            let (provider, region) = (provider.to_owned(), region.to_owned());
            let request = v1::ListOffersRequest { provider, region, ..Default::default() };
            let listed = call!(self.0, providers_client::ProvidersClient, list_offers, request)?;
            let offer = listed.offers.iter().find(|offer| offer.machine == SMALL_TYPE);
            let price = offer.map(|offer| offer.price_micros_per_hour);
            ensure!(price == Some(micros), "{SMALL_TYPE} costs {price:?} instead of {micros}");
            Ok(())
        };
        wait_for(&format!("the prices of {provider}/{region}"), check).await
    }
}
