//! Migrations to and from clouds.

use std::time::Duration;

use actors::DiskAgents;
use cloud::ImageFilter;
use disk_agent::script;
use domain::{
    cloud_migration::{Place, Role, Target},
    name::Name,
    rejected::{Reason, Rejected},
    remote::CLUSTER_KIND,
    vm::Vm,
};
use proto::{convert, v1};

use super::CallerView;
use crate::{
    api::{change::not_found, errors::Refused},
    clouds,
    sealing::Sealer,
};

/// A user waits for the provider.
const PROVIDER_TIMEOUT: Duration = Duration::from_secs(8);

impl CallerView {
    /// Resolves the target of a migration. `None` unless it is a cloud, or takes a rented VM to an own host.
    pub(in crate::api) fn cloud_place(
        &self,
        vm: &Vm,
        text: &str,
        options: Option<&v1::CloudOptions>,
    ) -> Result<Option<Place>, Refused> {
        let (state, options) = (self.state(), options.cloned().unwrap_or_default());
        let host = state.hosts.values().find(|host| host.name.as_str() == text);
        let is_rented = state.host_of(vm).is_some_and(|host| host.zone().is_some());
        let own = host
            .filter(|host| is_rented && host.zone().is_none() && self.caller_project().is_none());
        if text == "own:" || own.is_some() {
            return match options.rent {
                Some(_) => {
                    Err(convert::invalid("cloud.rent", "is only for a migration to a cloud").into())
                }
                None => Ok(Some(Place::Own(own.map(|host| host.id)))),
            };
        }
        let explicit = text.strip_prefix("cloud:");
        let name = Name::new(explicit.unwrap_or(text)).ok().filter(|_| host.is_none());
        let offers = state.projects.get(&vm.project).map(|project| &project.offers.providers);
        let allowance = name.as_ref().and_then(|name| offers?.get(name));
        let provider = name
            .and_then(|name| state.provider_named(&name))
            .filter(|it| it.kind.as_str() != CLUSTER_KIND);
        match (
            provider.filter(|_| allowance.is_some() || self.caller_project().is_none()),
            explicit,
        ) {
            (Some(provider), _) => {
                // Admission explains a missing allowance.
                let price_max = allowance.map_or(1, |it| it.vm_price_micros_per_hour);
                Ok(Some(Place::Cloud(convert::vm::read_cloud_rent(
                    &options,
                    &provider.name,
                    price_max,
                )?)))
            }
            (None, Some(name)) => Err(not_found("provider", name).into()),
            (None, None) => Ok(None),
        }
    }

    /// Asks the provider whether the machine that a migration would rent boots by UEFI. `None` if that is unknown; the
    /// machine itself reports it later.
    pub(in crate::api) async fn is_target_uefi(
        &self,
        sealer: &Sealer,
        vm: &Vm,
        wanted: Target<'_>,
    ) -> Option<bool> {
        let state = self.state();
        let estimate = state.estimate(vm, wanted).ok()?;
        let (zone, rental) = (state.hosts.get(&estimate.host)?.zone()?, estimate.rental?);
        let provider = state.providers.get(&zone.provider)?;
        let cloud = clouds::open(sealer, state, provider, &zone.region).ok()?;
        let call = async {
            let image = match ImageFilter::parse(&rental.image)? {
                Some(filter) => cloud.newest_image(&filter).await?,
                None => rental.image.clone(),
            };
            cloud.boots_by_uefi(&image, &rental.machine_type).await
        };
        let result = tokio::time::timeout(PROVIDER_TIMEOUT, call).await.ok()?;
        result
            .inspect_err(|error| tracing::warn!(%error, "cannot read an image's firmware"))
            .ok()?
    }

    pub(in crate::api) async fn estimate(
        &self,
        sealer: &Sealer,
        message: &v1::EstimateMigrationRequest,
    ) -> Result<v1::MigrationEstimate, Refused> {
        let (state, vm, options) =
            (self.state(), self.vm(&message.project, &message.vm)?, message.cloud.as_ref());
        let Some(to) = self.cloud_place(vm, &message.host, options)? else {
            return Ok(v1::MigrationEstimate::default());
        };
        let image = options.map(convert::vm::read_cloud_image).transpose()?.flatten();
        let keeps_nic = convert::vm::read_keeps_nic(options, vm);
        let wanted = Target { to: &to, image: image.as_ref(), keeps_nic };
        let estimate = state.estimate(vm, wanted)?;
        let is_uefi = self.is_target_uefi(sealer, vm, wanted).await;

        let networks = vm.spec.named_networks().filter(|_| !keeps_nic).map(str::to_owned);
        let place = script::Place { kind: state.kind_at(&to), is_uefi, nic_script: "" };
        let zone = state.hosts.get(&estimate.host).and_then(|host| host.zone());
        Ok(v1::MigrationEstimate {
            region: zone.map(|zone| zone.region.clone()).unwrap_or_default(),
            price_micros_per_hour: estimate
                .rental
                .as_ref()
                .map_or(0, |it| it.price_micros_per_hour),
            machine: estimate.rental.map(|it| it.machine_type).unwrap_or_default(),
            disk_mib: estimate.disk_mib,
            egress_micros: estimate.egress_micros,
            check_script: script::check(place),
            keeps_nic,
            networks_left: networks.collect(),
            firmware: is_uefi
                .map_or("", |is_uefi| if is_uefi { "uefi" } else { "bios" })
                .to_owned(),
        })
    }

    pub(in crate::api) fn migration_script(
        &self,
        vm: &Vm,
        agents: &DiskAgents,
        sealer: &Sealer,
    ) -> Result<String, Refused> {
        let row = self
            .state()
            .cloud_migration_of(vm)
            .filter(|row| row.source == vm.id && row.needs_agent(Role::Source));
        let message = || {
            format!("no migration waits for the guest of VM {}; see `novacron vm migrate`", vm.name)
        };
        let row = row.ok_or_else(|| Rejected::new(Reason::VmState, message()))?;
        let script = agents.source_script(self.state(), row, sealer);
        Ok(script.map_err(|reason| Rejected::new(Reason::VmState, reason))?)
    }
}
