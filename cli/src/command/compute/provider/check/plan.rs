//! The checks that are free, and the VM that they lead to.

use std::{collections::BTreeSet, time::Duration};

use anyhow::{Result, bail};
use client::v1::{
    self, images_client::ImagesClient, projects_client::ProjectsClient,
    providers_client::ProvidersClient, vms_client::VmsClient,
};
use domain::rental::format_micros;
use tokio::time::Instant;
use tonic::Code;

use super::{
    Check, LIFETIME, guest, nesting,
    report::{Observation, Report, Step, Summary},
};
use crate::{
    Exit, Session, call,
    command::compute::provider,
    output::{count, plain},
    spec::nic,
    wait::Wait,
    when,
};

/// Enough for the distributions' cloud images.
const MEMORY_MIB: u32 = 1_024;
/// How long the nodes may take to claim the zones of a new provider, and to read its prices.
const NEW_PROVIDER_TIMEOUT: Duration = Duration::from_secs(30);

/// A machine that the cluster would rent.
pub(super) struct Machine {
    pub(super) machine_type: String,
    /// The memory that the VM asks for to get it.
    pub(super) memory_mib: u32,
    pub(super) price_micros_per_hour: u64,
    /// The price with disk and address.
    cost_micros_per_hour: u64,
    region: String,
    /// The host that represents its zone.
    host: String,
}

/// The VM that the check rents.
pub(super) struct Plan {
    pub(super) provider: v1::Provider,
    pub(super) project: String,
    pub(super) name: String,
    /// Without an end, which counts from the VM's creation.
    pub(super) spec: v1::VmSpec,
    /// The random word with which the guest answers.
    pub(super) word: String,
    pub(super) first: Machine,
    /// The machine after the resize, or why there is none.
    pub(super) larger: Result<Machine, Observation>,
}

impl Plan {
    pub(super) fn is_for_host(&self) -> bool {
        self.spec.rent.as_ref().is_some_and(|rent| rent.nested)
    }

    fn machines(&self) -> impl Iterator<Item = &Machine> {
        std::iter::once(&self.first).chain(&self.larger)
    }

    /// Counts a full hour of each type, since a cloud may bill every started hour and begin a new one at a resize.
    fn cost_max_micros(&self) -> u64 {
        self.machines().map(|machine| machine.cost_micros_per_hour).fold(0, u64::saturating_add)
    }

    /// Formats the highest cost, rounded up to cents.
    pub(super) fn format_cost_max(&self) -> String {
        const CENT_MICROS: u64 = 10_000;
        let micros = self.cost_max_micros().div_ceil(CENT_MICROS).saturating_mul(CENT_MICROS);
        format!("{} {}", format_micros(micros), plain(&self.provider.currency))
    }

    fn machine_types(&self) -> Vec<String> {
        self.machines().map(|machine| machine.machine_type.clone()).collect()
    }

    pub(super) fn describe(&self) -> String {
        format!(
            "The check rents VM {} of project {} in {}, on {}. The cluster deletes it after {} minutes at the latest.\n\
             It costs up to {}: a full hour of each type, with disk and address, without traffic and taxes.",
            self.name,
            self.project,
            plain(&self.first.region),
            plain(&self.machine_types().join(" and then ")),
            LIFETIME.as_secs() / 60,
            self.format_cost_max(),
        )
    }

    /// The zones in which the VM may get a machine.
    pub(super) fn zones(&self) -> impl Iterator<Item = &v1::Zone> {
        let zones = self.provider.zones.iter().filter(|zone| zone.region == self.first.region);
        zones.filter(|zone| zone.status == "ready" || zone.host == self.first.host)
    }

    fn summary(&self) -> Summary {
        let others = self.provider.regions.iter().filter(|region| **region != self.first.region);
        Summary {
            region: self.first.region.clone(),
            other_regions: others.cloned().collect(),
            machine_types: self.machine_types(),
            cost_max_micros: self.cost_max_micros(),
            currency: self.provider.currency.clone(),
        }
    }
}

/// Returns the end of a VM that is created now.
pub(super) async fn end_of_vm(session: &Session) -> Result<String, client::Error> {
    Ok(format!("{:.0}", when::cluster_time(session).await? + LIFETIME))
}

/// Runs the free checks. Returns `None` if one has failed.
pub(super) async fn check(
    session: &Session,
    options: &Check,
    provider: v1::Provider,
    report: &mut Report,
) -> Result<Option<Plan>> {
    let mut checks = FreeChecks::new(session, options, provider).await?;

    let started = Instant::now();
    if !record(report, Step::Login, started, checks.login().await?) {
        return Ok(None);
    }

    let started = Instant::now();
    checks.await_zones().await?;
    let can_rent = record(report, Step::Zones, started, checks.zones())
        && record(report, Step::Prices, Instant::now(), checks.prices());
    if !can_rent {
        return Ok(None);
    }

    // A new provider often lacks both, so one run names both.
    let is_offered = record(report, Step::Project, Instant::now(), checks.project());
    let is_mapped = record(report, Step::Image, Instant::now(), checks.image());
    if !is_offered || !is_mapped {
        return Ok(None);
    }

    let started = Instant::now();
    match checks.plan().await {
        Ok(plan) => {
            let found = format!("they allow a {}", plan.first.machine_type);
            report.record(Step::Limits, started, Observation::passed(found));
            report.set_summary(plan.summary());
            Ok(Some(plan))
        }
        Err(failure) => {
            report.record(Step::Limits, started, failure);
            Ok(None)
        }
    }
}

/// Records a result, and returns whether the check can continue.
fn record(report: &mut Report, step: Step, started: Instant, observation: Observation) -> bool {
    let is_failure = observation.is_failure();
    report.record(step, started, observation);
    !is_failure
}

struct FreeChecks<'a> {
    session: &'a Session,
    options: &'a Check,
    provider: v1::Provider,
    project: v1::Project,
    image: String,
    /// The regions that have passed all checks so far. Never empty.
    regions: Vec<String>,
    /// The name of the VM.
    name: String,
}

impl<'a> FreeChecks<'a> {
    async fn new(
        session: &'a Session,
        options: &'a Check,
        provider: v1::Provider,
    ) -> Result<FreeChecks<'a>> {
        let regions = match &options.region {
            Some(region) if !provider.regions.contains(region) => {
                let known = plain(&provider.regions.join(", "));
                let name = &provider.name;
                bail!(Exit::Usage(format!(
                    "provider {name} has no region {region}; it has {known}"
                )));
            }
            Some(region) => vec![region.clone()],
            None => provider.regions.clone(),
        };

        let request =
            v1::GetProjectRequest { project: options.project.resolve(session), freshness: None };
        let project = call!(session, ProjectsClient, get_project, request).await?;

        let request = v1::GetImageRequest {
            image: options.image.clone(),
            project: project.name.clone(),
            freshness: None,
        };
        let image = call!(session, ImagesClient, get_image, request).await?.name;

        let name = format!("provider-check-{:.8}", guest::random_word());
        Ok(FreeChecks { session, options, provider, project, image, regions, name })
    }

    async fn login(&self) -> Result<Observation, client::Error> {
        let provider = &self.provider;
        if provider.status != "ready" {
            return Ok(Observation::failed("the provider is not ready")
                .with_reason(provider.status.to_uppercase())
                .with_message(&provider.message));
        }

        // A node logs in to each region that an update names, also in a dry run.
        let mutation = self.session.client.new_mutation().await?.unwrap_or_default();
        let request = v1::UpdateProviderRequest {
            mutation: Some(v1::Mutation { validate_only: true, ..mutation }),
            provider: provider.id.clone(),
            regions: provider.regions.clone(),
            ..Default::default()
        };
        let remedy = format!(
            "remove the cause that the message names; `novacron provider update {} --credentials FILE` replaces the \
             credentials",
            provider.name
        );
        Ok(match call!(self.session, ProvidersClient, update_provider, request).await {
            Ok(_) => Observation::passed("the cloud accepts the credentials"),
            Err(error) if error.code() == Some(Code::PermissionDenied) => {
                Observation::not_checked("only an admin of the cluster can try the credentials")
            }
            Err(error) => {
                Observation::failed("a node cannot log in").with_error(&error).with_remedy(remedy)
            }
        })
    }

    fn zones_of_regions(&self) -> impl Iterator<Item = &v1::Zone> {
        self.provider.zones.iter().filter(|zone| self.regions.contains(&zone.region))
    }

    /// Waits until a new provider can be used.
    async fn await_zones(&mut self) -> Result<()> {
        let is_known = |zone: &v1::Zone| {
            zone.status == "ready"
                && (!zone.priced_at.is_empty() || !zone.offers_failure.is_empty())
        };

        let wait = Wait::start(NEW_PROVIDER_TIMEOUT.min(self.session.timeout));
        while !self.zones_of_regions().all(is_known) && wait.pause().await {
            self.provider = provider::get(self.session, self.provider.id.clone()).await?;
        }
        Ok(())
    }

    /// Keeps only these of the regions. Returns false, and keeps all, if none would be left.
    fn narrow(&mut self, usable: &[String]) -> bool {
        let is_any_left = self.regions.iter().any(|region| usable.contains(region));
        if is_any_left {
            self.regions.retain(|region| usable.contains(region));
        }
        is_any_left
    }

    fn zones(&mut self) -> Observation {
        let total = self.zones_of_regions().count();
        let ready = self.zones_of_regions().filter(|zone| zone.status == "ready");
        let usable: Vec<_> = ready.map(|zone| zone.region.clone()).collect();

        if !self.narrow(&usable) {
            return Observation::failed("no node drives a zone").with_remedy(
                "a node must reach the cloud, and must not have `rents = false` in its configuration",
            );
        }
        Observation::passed(format!("nodes drive {} of {}", usable.len(), count(total, "zone")))
    }

    fn prices(&mut self) -> Observation {
        let priced = self.zones_of_regions().filter(|zone| zone.machine_types > 0);
        let usable: Vec<_> = priced.map(|zone| zone.region.clone()).collect();
        if self.narrow(&usable) {
            return Observation::passed(format!("they are known in {}", self.regions.join(", ")));
        }

        let failures = self.zones_of_regions().map(|zone| zone.offers_failure.as_str());
        let name = &self.provider.name;
        Observation::failed("no machine type has a price").with_message(join_distinct(failures)).with_remedy(
            format!("`novacron provider offers {name}` lists the types, and `novacron price set` enters a price"),
        )
    }

    fn offer(&self) -> Option<&v1::RentOffer> {
        let offers = &self.project.offers.as_ref()?.providers;
        offers.iter().find(|offer| offer.provider == self.provider.name)
    }

    fn project(&mut self) -> Observation {
        let remedy = format!(
            "name another with --project, or run `novacron project update {} --rent {}=0.10/h,0.10/h`; repeat --rent \
             for the project's other providers, since it replaces them",
            self.project.name, self.provider.name
        );
        let Some(offer) = self.offer() else {
            return Observation::failed("the provider is not offered to the project")
                .with_remedy(remedy);
        };

        let offered = offer.regions.clone().unwrap_or_default().names;
        if !offered.is_empty() && !self.narrow(&offered) {
            let found = format!("the project may not rent in {}", self.regions.join(", "));
            return Observation::failed(found).with_remedy(remedy);
        }
        Observation::passed("the provider is offered to the project")
    }

    fn image(&mut self) -> Observation {
        let mappings = self.provider.images.iter().filter(|mapped| mapped.image == self.image);
        let usable: Vec<_> = mappings.map(|mapped| mapped.region.clone()).collect();

        if matches!(self.provider.kind.as_str(), "novacron" | "simulator") {
            return Observation::passed("this kind of provider needs no mapping");
        }
        if self.narrow(&usable) {
            return Observation::passed(format!("it is mapped in {}", self.regions.join(", ")));
        }

        let remedy = format!(
            "`novacron provider map-image {} {} --region {} --id ID`",
            self.provider.name,
            self.image,
            self.regions.first().map_or("NAME", String::as_str)
        );
        Observation::failed(format!("it is not mapped in {}", self.regions.join(", ")))
            .with_remedy(remedy)
    }

    /// Returns a VM that can run only at this provider, for any price that its project may pay.
    fn spec(&self, word: &str) -> v1::VmSpec {
        let price_max = self.offer().map_or(0, |offer| offer.vm_price_max_micros_per_hour);
        let rent = v1::Rent {
            price_max_micros_per_hour: price_max.max(1),
            provider: self.provider.name.clone(),
            region: self.options.region.clone().unwrap_or_default(),
            machine: self.options.machine.clone().unwrap_or_default(),
            shared_cpus: !self.options.host,
            nested: self.options.host,
            ..Default::default()
        };
        // Without this label, own hosts would come first.
        let placement = v1::PlacementRules {
            host_labels: [("provider".to_owned(), self.provider.name.clone())].into(),
            ..Default::default()
        };

        let mut user_data = guest::user_data(&self.provider, word);
        if self.options.host {
            user_data.push_str(&nesting::script(word));
        }

        v1::VmSpec {
            vcpus: 1,
            memory_mib: MEMORY_MIB,
            image: self.options.image.clone(),
            nics: vec![nic::on(self.options.nic.as_deref().unwrap_or("nat"))],
            user_data,
            description: "Rented by `novacron provider check`.".to_owned(),
            rent: Some(rent),
            placement: Some(placement),
            ..Default::default()
        }
    }

    async fn plan(self) -> Result<Plan, Observation> {
        let word = guest::random_word();
        let mut spec = self.spec(&word);
        let first = self
            .choose_machine(spec.clone(), Observation::failed("no machine can be rented"))
            .await?;

        spec.rent.get_or_insert_default().region.clone_from(&first.region);
        let larger = match self.options.host {
            true => Err(Observation::not_checked("a host is never resized")),
            false => self.choose_larger(spec.clone(), &first).await,
        };

        // The user agrees to this type and this price.
        let rent = spec.rent.get_or_insert_default();
        rent.machine.clone_from(&first.machine_type);
        rent.price_max_micros_per_hour = first.price_micros_per_hour;

        Ok(Plan {
            provider: self.provider,
            project: self.project.name,
            name: self.name,
            spec,
            word,
            first,
            larger,
        })
    }

    /// Chooses the cheapest machine with more memory than the first.
    async fn choose_larger(
        &self,
        mut spec: v1::VmSpec,
        first: &Machine,
    ) -> Result<Machine, Observation> {
        let request = v1::ListOffersRequest {
            provider: self.provider.id.clone(),
            region: first.region.clone(),
            ..Default::default()
        };
        let offers = call!(self.session, ProvidersClient, list_offers, request).await?.offers;
        let offer = offers.iter().find(|offer| offer.machine == first.machine_type);
        let memory_mib = offer.map_or(MEMORY_MIB, |offer| offer.memory_mib);

        spec.memory_mib = (memory_mib + 1).next_multiple_of(MEMORY_MIB);
        spec.rent.get_or_insert_default().machine.clear();
        self.choose_machine(spec, Observation::not_checked("no larger machine can be rented")).await
    }

    /// Asks the cluster which machine it would rent. If none, returns `refusal` with the cause.
    async fn choose_machine(
        &self,
        spec: v1::VmSpec,
        refusal: Observation,
    ) -> Result<Machine, Observation> {
        let memory_mib = spec.memory_mib;
        let vm = v1::WantedVm {
            project: self.project.name.clone(),
            name: self.name.clone(),
            spec: Some(v1::VmSpec { until: end_of_vm(self.session).await?, ..spec }),
            from: None,
        };
        let request = v1::PlanVmsRequest { vms: vec![vm], exact: true, ..Default::default() };
        let planned = call!(self.session, VmsClient, plan_vms, request).await?.vms;
        let planned = planned.into_iter().next().unwrap_or_default();

        let zone = self.provider.zones.iter().find(|zone| zone.host == planned.host);
        let (Some(zone), Some(rental)) = (zone, &planned.rental) else {
            return Err(self.explain(&planned, refusal));
        };
        Ok(Machine {
            machine_type: rental.machine.clone(),
            memory_mib,
            price_micros_per_hour: rental.price_micros_per_hour,
            cost_micros_per_hour: planned
                .cost_micros_per_hour
                .unwrap_or(rental.price_micros_per_hour),
            region: zone.region.clone(),
            host: zone.host.clone(),
        })
    }

    fn explain(&self, planned: &v1::PlannedVm, refusal: Observation) -> Observation {
        let provider = &self.provider.name;
        let project = &self.project.name;
        if planned.action == "refused" {
            let remedy = format!(
                "name another project with --project, or see `novacron project get {project}`"
            );
            return refusal.with_message(&planned.message).with_remedy(remedy);
        }
        if !planned.host.is_empty() {
            let remedy = format!("remove the label `provider` from host {}", planned.host);
            return refusal.with_message("the VM would run on an own host").with_remedy(remedy);
        }

        // The plan's own message is mostly about other hosts.
        let is_zone =
            |host: &&v1::HostVerdict| self.zones_of_regions().any(|zone| zone.host == host.host);
        let reasons = planned.hosts.iter().filter(is_zone).flat_map(|host| &host.reasons);
        let message = match join_distinct(reasons.map(String::as_str)).as_str() {
            "" => planned.message.clone(),
            reasons => format!("the zones are {reasons}"),
        };
        refusal.with_message(message).with_remedy(format!(
            "name another --machine or --region, or raise the limit: `novacron project update {project}` has --rent \
             and --budget, and `novacron provider update {provider}` has --vcpus-max, --price-max and --budget"
        ))
    }
}

/// Joins the texts that are not empty, each once.
pub(super) fn join_distinct<'a>(texts: impl Iterator<Item = &'a str>) -> String {
    let distinct: BTreeSet<_> = texts.filter(|text| !text.is_empty()).collect();
    Vec::from_iter(distinct).join("; ")
}
