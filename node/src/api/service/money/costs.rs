//! Costs: bills, the prices of own hosts, and comparisons of prices.

use domain::{
    State, cost::CostCommand, envelope::Command, limit, rejected::Rejected, vm::PlacementRules,
};
use planner::compare::{Query, Quote, compare};
use proto::{
    convert::{self, place},
    v1,
    v1::costs_server::Costs,
};
use tonic::{Request, Response, Status};

use crate::api::{Api, Reply, change::not_found, errors, service::compute::hosts::host};

impl Costs for Api {
    async fn list_costs(
        &self,
        request: Request<v1::ListCostsRequest>,
    ) -> Reply<v1::ListCostsResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        respond_blocking(move || view.costs(&message)).await
    }

    async fn list_host_prices(
        &self,
        request: Request<v1::ListHostPricesRequest>,
    ) -> Reply<v1::ListHostPricesResponse> {
        let view = self.view(request.into_inner().freshness.as_ref()).await?;
        let state = view.full_state()?;
        let own = state.hosts_by_name().filter(|host| host.zone().is_none());
        Ok(Response::new(v1::ListHostPricesResponse {
            hosts: own.map(|host| convert::cost::host_price(state, host)).collect(),
            power_micros_per_kwh: state.power_micros_per_kwh(),
            currency: state.currency().code.clone(),
        }))
    }

    async fn set_host_prices(&self, request: Request<v1::SetHostPricesRequest>) -> Reply {
        self.change(request, |message, view, _| {
            if message.hosts.is_empty() {
                return Err(convert::invalid("hosts", "is empty; name at least one host"));
            }
            let (state, patch) = (view.full_state()?, convert::cost::read_host_price(message)?);
            let hosts = message.hosts.iter().map(|text| {
                host(state, text).map(|host| host.id).ok_or_else(|| not_found("host", text))
            });
            let hosts = hosts.collect::<Result<_, _>>()?;
            Ok(Command::Cost(CostCommand::SetHostPrices { hosts, patch }))
        })
        .await
    }

    async fn set_power_price(&self, request: Request<v1::SetPowerPriceRequest>) -> Reply {
        self.change(request, |message, _, _| {
            Ok(Command::Cost(CostCommand::SetPowerPrice { micros_per_kwh: message.micros_per_kwh }))
        })
        .await
    }

    async fn compare_prices(
        &self,
        request: Request<v1::ComparePricesRequest>,
    ) -> Reply<v1::ComparePricesResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        respond_blocking(move || {
            let state = view.full_state()?;
            let comparison = compare(state, &read_query(state, &message)?);
            Ok(v1::ComparePricesResponse {
                quotes: comparison.quotes.into_iter().map(show_quote).collect(),
                omitted: comparison.omitted,
                currency: state.currency().code.clone(),
            })
        })
        .await
    }
}

/// Builds a response that may take long off the async runtime's threads.
async fn respond_blocking<M: Send + 'static>(
    build: impl FnOnce() -> Result<M, Rejected> + Send + 'static,
) -> Reply<M> {
    run_blocking(build).await?.map(Response::new).map_err(errors::rejected)
}

pub(crate) async fn run_blocking<T: Send + 'static>(
    compute: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Status> {
    let result = tokio::task::spawn_blocking(compute).await;
    result.map_err(|_| Status::internal("computing costs failed unexpectedly"))
}

fn read_query(state: &State, message: &v1::ComparePricesRequest) -> Result<Query, Rejected> {
    for (field, value, max) in [
        ("vcpus", message.vcpus, limit::VCPUS_MAX),
        ("memory_mib", message.memory_mib, limit::MEMORY_MIB_MAX),
    ] {
        if !(1..=max).contains(&value) {
            return Err(convert::invalid(field, format!("is {value}; it must be 1 to {max}")));
        }
    }
    let rules = PlacementRules {
        countries: place::read_countries(state, "countries", &message.countries)?,
        attested: place::read_agreements("attested", &message.attested)?,
        latency_ms: place::read_latencies("latency", &message.latency)?,
        ..PlacementRules::default()
    };
    let mut violations = state.demand_violations(&rules, "");
    // The request has no map `latency_ms`, because a URL's query cannot carry one.
    for violation in violations.iter_mut().filter(|it| it.field.starts_with("latency_ms")) {
        "latency".clone_into(&mut violation.field);
    }
    Rejected::check_violations(violations)?;
    Ok(Query {
        vcpus: message.vcpus,
        memory_mib: message.memory_mib,
        disk_mib: message.disk_mib,
        rules,
        allow_shared_cpu: message.shared_cpus,
        spot: message.spot,
        egress_gib: message.egress_gib,
    })
}

fn show_quote(quote: Quote) -> v1::Quote {
    v1::Quote {
        provider: quote.provider,
        region: quote.region,
        hosts: quote.hosts,
        country: quote.country,
        machine: quote.machine,
        vcpus: quote.vcpus,
        memory_mib: quote.memory_mib,
        machine_micros_per_hour: quote.machine_micros_per_hour,
        disk_micros_per_hour: quote.disk_micros_per_hour,
        address_micros_per_hour: quote.address_micros_per_hour,
        egress_micros_per_hour: quote.egress_micros_per_hour,
        micros_per_hour: quote.micros_per_hour,
    }
}
