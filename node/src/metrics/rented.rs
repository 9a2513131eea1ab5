//! Metrics of providers: rented machines, cost and status. The crate `cloud` counts the requests to them.

use domain::State;
use proto::convert::provider::{machine_count, status_and_remedy};
use telemetry::{Gauge, Label, MetricDesc, Number};

const PROVIDER: Label = Label { name: "provider", values: "the provider's name" };

static MACHINES: Gauge<1> =
    Gauge::new("novacron_rented_machines", "Machines that are rented from a provider.", [PROVIDER]);
static VCPUS: Gauge<1> =
    Gauge::new("novacron_rented_vcpus", "Virtual CPUs of the rented machines.", [PROVIDER]);
static COST: Gauge<1> = Gauge::new(
    "novacron_rented_price_per_hour",
    "What the rented machines cost per hour, in the cluster's currency.",
    [PROVIDER],
);
static STATUS: Gauge<2> = Gauge::new(
    "novacron_provider_status",
    "Always 1. The label has the provider's status.",
    [
        PROVIDER,
        Label {
            name: "status",
            values: "`ready`; `refused`, the provider refuses the credentials; `on_hold`, until `novacron provider confirm`",
        },
    ],
);
static UNMANAGED_ZONES: Gauge<1> = Gauge::new(
    "novacron_provider_zones_unattended",
    "Zones of a provider that no node drives. Their VMs keep running.",
    [PROVIDER],
);

pub(super) static INVENTORY: &[MetricDesc] =
    &[MACHINES.desc(), VCPUS.desc(), COST.desc(), STATUS.desc(), UNMANAGED_ZONES.desc()];

pub(super) fn sample(state: &State) {
    for provider in state.providers.values() {
        let name = || [provider.name.to_string()];
        let spend = state.provider_spend(provider.id);
        MACHINES.set(name(), machine_count(state, provider));
        VCPUS.set(name(), spend.vcpus);
        COST.set(name(), spend.price_micros_per_hour.to_f64() / 1e6);
        let (status, _) = status_and_remedy(state, provider);
        STATUS.set([provider.name.to_string(), status.to_owned()], 1_u32);
        let unmanaged = state.zones_of(provider.id).filter(|zone| !zone.is_reachable());
        UNMANAGED_ZONES.set(name(), unmanaged.count());
    }
}
