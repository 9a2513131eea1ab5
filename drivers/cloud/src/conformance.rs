//! The conformance suite for clouds. Each cloud's test describes its machine types and images in [`Params`] and calls
//! [`run`].

mod adoption;

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use async_trait::async_trait;
use domain::{
    Fence, Revision,
    id::{ClusterId, VmId},
    image::Image,
    name::Name,
    rental::{Rental, Spot},
    vm::VmSpec,
};
use drivers::{
    Driver, DriverError, LaunchSpec,
    conformance::{Failure, Fixture, Renting, run_renting, run_renting_spot},
};
use newtype_uuid::{GenericUuid, TypedUuid, TypedUuidKind};

use crate::{Cloud, RentedRegion, State, ZoneDriver};

/// The suite's parameters. Names are the cloud's own.
#[derive(Clone, Copy, Debug)]
pub struct Params<'a> {
    /// The zone in which all cases run.
    pub zone: &'a str,
    /// A machine type and an image that boot.
    pub good: (&'a str, &'a str),
    /// A machine type and an image that the cloud refuses or fails to launch.
    pub bad: (&'a str, &'a str),
    /// The name of a foreign machine, which the suite adopts and deletes.
    pub foreign: Option<&'a str>,
    /// Timeout for a machine's change of state.
    pub timeout: Duration,
}

/// Runs every case in a zone, in sequence. No other client may rent machines in the region meanwhile.
///
/// # Errors
/// The first case that fails.
pub async fn run(cloud: Arc<dyn Cloud>, params: Params<'_>) -> Result<(), Failure> {
    let cluster = id();
    let driver = new_driver(&cloud, params.zone, cluster);
    let zone = Zone { cloud, params, cluster, driver, spot: None };
    run_renting(&zone).await?;
    let case = "an existing machine is adopted or refused";
    adoption::check_adoption(&zone).await.map_err(|problem| Failure { case, problem })
}

/// Like [`run`], for spot machines.
///
/// # Errors
/// The first case that fails.
pub async fn run_spot(cloud: Arc<dyn Cloud>, params: Params<'_>) -> Result<(), Failure> {
    let cluster = id();
    let driver = new_driver(&cloud, params.zone, cluster);
    let price = Spot { ordinary_micros_per_hour: 1, dollar_max_micros_per_hour: 1_000_000 };
    run_renting_spot(&Zone { cloud, params, cluster, driver, spot: Some(price) }).await
}

struct Zone<'a> {
    cloud: Arc<dyn Cloud>,
    params: Params<'a>,
    cluster: ClusterId,
    driver: ZoneDriver,
    spot: Option<Spot>,
}

fn id<K: TypedUuidKind>() -> TypedUuid<K> {
    TypedUuid::from_untyped_uuid(uuid::Uuid::now_v7())
}

/// Creates a driver with an empty cache. Its lease on the zone never expires.
fn new_driver(cloud: &Arc<dyn Cloud>, zone: &str, cluster: ClusterId) -> ZoneDriver {
    let region = Arc::new(RentedRegion::new(cloud.clone()));
    ZoneDriver::new(region, zone.to_owned(), cluster, Arc::new(|| Duration::MAX))
}

/// Builds the launch spec for a new VM that was placed by log entry `fence`.
fn order(fence: Fence, (machine, image): (&str, &str), spot: Option<Spot>) -> LaunchSpec {
    let name = |text: &str| Name::new(text).expect("the literal is a name");
    let rental = Rental {
        provider: id(),
        project: name("default"),
        since: fence,
        machine: machine.to_owned(),
        image: image.to_owned(),
        vcpus: 1,
        price_micros_per_hour: 1,
        spot,
        until_start: None,
    };
    LaunchSpec {
        vm: id(),
        fence,
        lease: Fence::ZERO,
        project: name("default"),
        isolated: false,
        name: name("conforms"),
        spec: Arc::new(VmSpec::new(name("none"), 1, 64)),
        generation: 7,
        reboots: 0,
        pool: None,
        rental: Some(Arc::new(rental)),
        disks_created: false,
        disks: Default::default(),
        macs: Vec::new(),
        seeded: true,
        image: Arc::new(Image {
            id: id(),
            name: name("none"),
            project: None,
            files: Vec::new(),
            disk_mib: 0,
            origin: String::new(),
            holders: BTreeSet::default(),
            revision: Revision::ZERO,
        }),
        files: Default::default(),
    }
}

#[async_trait]
impl Fixture for Zone<'_> {
    fn driver(&self) -> &dyn Driver {
        &self.driver
    }

    fn launch_spec(&self, fence: Fence) -> LaunchSpec {
        order(fence, self.params.good, self.spot)
    }

    /// Ignores errors: the suite notices if the guest keeps running.
    async fn crash(&self, vm: VmId) {
        let machines = self.cloud.machines().await.unwrap_or_default();
        if let Some(machine) = machines.iter().find(|it| it.key.is_some_and(|key| key.vm == vm)) {
            let _ = self.cloud.stop(&machine.id, true).await;
        }
    }

    /// Does nothing: a machine's disks cannot go missing separately.
    async fn hide_disks(&self, _: VmId, _: bool) {}

    fn timeout(&self) -> Duration {
        self.params.timeout
    }
}

#[async_trait]
impl Renting for Zone<'_> {
    fn another_node(&self) -> Box<dyn Driver> {
        Box::new(new_driver(&self.cloud, self.params.zone, self.cluster))
    }

    fn another_cluster(&self) -> Box<dyn Driver> {
        Box::new(new_driver(&self.cloud, self.params.zone, id()))
    }

    fn impossible_launch(&self) -> LaunchSpec {
        order(Fence::new(1, 1), self.params.bad, self.spot)
    }

    async fn billed(&self) -> Result<BTreeSet<String>, DriverError> {
        let machines = self.cloud.machines().await?.into_iter();
        Ok(machines.filter(|it| it.state != State::Ended).map(|it| it.id).collect())
    }
}
