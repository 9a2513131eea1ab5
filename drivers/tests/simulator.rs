//! The simulator passes the suite that real drivers pass, is deterministic, and fails on demand.
#![allow(clippy::unwrap_used, reason = "a panic fails the test")]

use std::{
    collections::BTreeSet,
    io,
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use async_trait::async_trait;
use domain::{
    Fence, Revision,
    host::Capability,
    id::{BootId, VmId},
    instance::{EndReason, ObservedState},
    operation::CopyPolicy,
    vm::Failover,
};
use eventually::{LIMIT, until};
use guard::{Renewal, deadline, since_boot};
use newtype_uuid::{GenericUuid, TypedUuid, TypedUuidKind};
use novacron_drivers::{
    Driver, ErrorKind, Guard as _, HaltReason, InstrumentedDriver, LaunchSpec, Migration as _,
    OutgoingMigration,
    conformance::{self, launch_spec},
    protocol::{self, RemoteDriver},
    simulator::{
        ByteStream, Call, Execution, Options, PeerConnector, Simulator, StateDirectories,
        lose_power, receive_guest, records,
    },
};
use tokio::net::TcpListener;
use uuid::Uuid;

fn id<K: TypedUuidKind>(n: u64) -> TypedUuid<K> {
    TypedUuid::from_untyped_uuid(Uuid::from_u128(u128::from(n)))
}

struct SimulatorFixture {
    driver: Simulator,
    next_vm: AtomicU64,
}

#[async_trait]
impl conformance::Fixture for SimulatorFixture {
    fn driver(&self) -> &dyn Driver {
        &self.driver
    }
    fn launch_spec(&self, fence: Fence) -> LaunchSpec {
        launch_spec(self.next_vm.fetch_add(1, Ordering::Relaxed), fence)
    }
    async fn crash(&self, vm: VmId) {
        self.driver.force_state(vm, ObservedState::Stopped(EndReason::Crashed));
    }
    async fn hide_disks(&self, vm: VmId, hidden: bool) {
        self.driver.hide_disks(vm, hidden);
    }
    fn timeout(&self) -> Duration {
        LIMIT
    }
}

fn simulator(options: Options) -> Simulator {
    let boot: BootId = id(1);
    Simulator::new(options, boot)
}

#[tokio::test]
async fn conforms() {
    let driver = simulator(Options::default());
    conformance::run(&SimulatorFixture { driver, next_vm: AtomicU64::new(1) }).await.unwrap();
}

#[tokio::test]
async fn migration_suite_passes_in_process() {
    let fixture = || {
        let driver = simulator(Options::default());
        SimulatorFixture { driver, next_vm: AtomicU64::new(1) }
    };
    conformance::run_migration(&fixture(), &fixture()).await.unwrap();
}

/// A host that stores its instances in files and receives guests over TCP.
async fn persistent_host(directory: &Path) -> Simulator {
    let directories =
        StateDirectories { volatile: directory.join("v"), durable: directory.join("d") };
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = Some(listener.local_addr().unwrap().to_string());
    let driver =
        Simulator::open(Options { address, ..Options::default() }, id(1), directories).unwrap();
    tokio::spawn(driver.receive_guests(listener));
    driver
}

/// A VM's executions (whether each has ended, and its fence), and the fences that the host saw.
fn recorded(directory: &Path, launch: &LaunchSpec) -> (Vec<(bool, Option<u64>)>, Vec<u64>) {
    let record = records(&directory.join("v")).unwrap().remove(&launch.vm).unwrap();
    let summary = |it: &Execution| (it.ended_ns.is_some(), it.fence);
    (record.executions.iter().map(summary).collect(), record.fences)
}

/// Instances survive a driver restart. A power loss ends guests, but fences survive it.
#[tokio::test]
async fn instances_survive_a_restart_and_fences_a_power_loss() {
    let directory = tempfile::tempdir().unwrap();
    let launch = launch_spec(1, Fence::from_u64(5));
    let driver = persistent_host(directory.path()).await;
    driver.prepare(&launch).await.unwrap();
    driver.start(&launch).await.unwrap();
    assert_eq!(recorded(directory.path(), &launch), (vec![(false, Some(5))], vec![5]));
    drop(driver);

    let driver = persistent_host(directory.path()).await;
    assert_eq!(driver.observe(launch.vm).await.unwrap().observed, ObservedState::Running);
    driver.kill(launch.vm, Fence::from_u64(6)).await.unwrap();
    driver.start(&LaunchSpec { fence: Fence::from_u64(6), ..launch.clone() }).await.unwrap();
    drop(driver);
    lose_power(&directory.path().join("v")).unwrap();

    let driver = persistent_host(directory.path()).await;
    let found = driver.observe(launch.vm).await.unwrap();
    assert_eq!(found.observed, ObservedState::Stopped(EndReason::Crashed));
    assert_eq!(driver.start(&launch).await.unwrap_err().kind, ErrorKind::Fenced);
    let ended = vec![(true, Some(5)), (true, Some(6))];
    assert_eq!(recorded(directory.path(), &launch), (ended, vec![5, 6]));
}

/// Starts a guest under a short lease. Also returns the guard's deadline.
async fn start_guarded_guest(directory: &Path) -> (Simulator, LaunchSpec, Duration) {
    let mut launch = launch_spec(1, Fence::from_u64(5));
    Arc::make_mut(&mut launch.spec).failover = Failover::Rebuild;
    launch.lease_fence = Fence::from_u64(4);
    let driver = persistent_host(directory).await;
    let ttl = Duration::from_secs(6);
    let renewal = Renewal { lease: 4, requested_at: since_boot(), ttl };
    driver.renew(renewal).await.unwrap();
    driver.prepare(&launch).await.unwrap();
    driver.start(&launch).await.unwrap();
    (driver, launch, deadline(renewal.requested_at, ttl))
}

/// When the guest's first execution ended.
fn ended_ns(directory: &Path, launch: &LaunchSpec) -> u128 {
    let record = records(&directory.join("v")).unwrap().remove(&launch.vm).unwrap();
    u128::from(record.executions[0].ended_ns.unwrap())
}

/// Guests end exactly at the guard's deadline, even while no driver runs.
#[tokio::test]
async fn guest_ends_at_the_guard_deadline_without_a_driver() {
    let directory = tempfile::tempdir().unwrap();
    let (driver, launch, until) = start_guarded_guest(directory.path()).await;
    drop(driver);
    tokio::time::sleep(until.saturating_sub(since_boot()) + Duration::from_millis(50)).await;
    assert_eq!(ended_ns(directory.path(), &launch), until.as_nanos());
    let driver = persistent_host(directory.path()).await;
    let found = driver.observe(launch.vm).await.unwrap();
    assert_eq!(found.observed, ObservedState::Stopped(EndReason::Crashed));
    assert_eq!(ended_ns(directory.path(), &launch), until.as_nanos());
}

/// Guests end at the deadline even if a power loss follows before any driver has noticed.
#[tokio::test]
async fn guard_deadline_applies_before_a_later_power_loss() {
    let directory = tempfile::tempdir().unwrap();
    let (driver, launch, until) = start_guarded_guest(directory.path()).await;
    drop(driver);
    tokio::time::sleep(until.saturating_sub(since_boot()) + Duration::from_millis(50)).await;
    lose_power(&directory.path().join("v")).unwrap();
    assert_eq!(ended_ns(directory.path(), &launch), until.as_nanos());
}

/// The migration suite between two hosts that are connected only by TCP.
#[tokio::test]
async fn migration_suite_passes_over_tcp() {
    let directories = [tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap()];
    let fixture = async |directory: &tempfile::TempDir| SimulatorFixture {
        driver: persistent_host(directory.path()).await,
        next_vm: AtomicU64::new(1),
    };
    let (from, to) = (fixture(&directories[0]).await, fixture(&directories[1]).await);
    conformance::run_migration(&from, &to).await.unwrap();
}

/// Stands in for the node that connects its simulated hosts to those of other nodes.
#[derive(Debug, Default)]
struct LoopbackConnector(AtomicU64);

#[async_trait]
impl PeerConnector for LoopbackConnector {
    async fn connect(&self, boot: BootId) -> io::Result<Option<Box<dyn ByteStream>>> {
        if boot != id(1) {
            return Err(io::Error::other("it has restarted or no longer exists"));
        }
        self.0.fetch_add(1, Ordering::Relaxed);
        let (local, remote) = tokio::io::duplex(64);
        tokio::spawn(receive_guest(Box::new(remote)));
        Ok(Some(Box::new(local)))
    }
}

/// The migration suite between hosts of two nodes. A missing target gives a clear error.
#[tokio::test]
async fn migration_suite_passes_between_nodes() {
    let node = Arc::new(LoopbackConnector::default());
    let host = |boot: u64| {
        let options = Options { connector: Some(node.clone()), ..Options::default() };
        SimulatorFixture { driver: Simulator::new(options, id(boot)), next_vm: AtomicU64::new(1) }
    };
    let (from, to) = (host(1), host(1));
    conformance::run_migration(&from, &to).await.unwrap();
    assert!(node.0.load(Ordering::Relaxed) > 3, "the guests did not use the links");
    for (boot, expected) in [
        (1, "the target host no longer exists"),
        (2, "cannot reach the target host: it has restarted"),
    ] {
        let launch = launch_spec(100 + boot, Fence::from_u64(1));
        let dropped = host(boot).driver;
        let endpoint = dropped.receive(&launch).await.unwrap();
        drop(dropped);
        from.driver.prepare(&launch).await.unwrap();
        from.driver.start(&launch).await.unwrap();
        let (vm, fence, policy) = (launch.vm, launch.fence, CopyPolicy::default());
        let outgoing = OutgoingMigration {
            vm,
            fence,
            target: endpoint,
            policy,
            offline: false,
            pooled: false,
            keys: Vec::new(),
        };
        let error = from.driver.send(&outgoing).await.unwrap_err();
        assert!(error.message.contains(expected), "{error}");
        assert_eq!(from.driver.observe(vm).await.unwrap().observed, ObservedState::Running);
    }
}

/// The same suite through a socket: both sides of the driver protocol.
#[tokio::test]
async fn conforms_over_the_driver_protocol() {
    use conformance::Fixture as _;

    struct Remote {
        local: Arc<Simulator>,
        remote: InstrumentedDriver,
        next_vm: AtomicU64,
    }
    #[async_trait]
    impl conformance::Fixture for Remote {
        fn driver(&self) -> &dyn Driver {
            &self.remote
        }
        fn launch_spec(&self, fence: Fence) -> LaunchSpec {
            launch_spec(self.next_vm.fetch_add(1, Ordering::Relaxed), fence)
        }
        async fn crash(&self, vm: VmId) {
            self.local.force_state(vm, ObservedState::Stopped(EndReason::Crashed));
        }
        async fn hide_disks(&self, vm: VmId, hidden: bool) {
            self.local.hide_disks(vm, hidden);
        }
        fn timeout(&self) -> Duration {
            LIMIT
        }
    }
    let directory = tempfile::tempdir().unwrap();
    let socket = directory.path().join("driver.sock");
    // A host with files, so that it has an owner.
    let local = Arc::new(persistent_host(directory.path()).await);
    let (served, at) = (local.clone(), socket.clone());
    let serving = tokio::spawn(async move { protocol::serve(served, &at).await });
    until("the driver listens", async || std::os::unix::net::UnixStream::connect(&socket).is_ok())
        .await;
    // The metrics wrapper must not change behaviour.
    let remote = InstrumentedDriver::new("simulator", Arc::new(RemoteDriver::new(&socket)));
    assert_eq!(remote.inventory().await.unwrap(), local.inventory().await.unwrap());
    let lacks = BTreeSet::from([Capability::Console, Capability::Screen, Capability::Networks]);
    assert_eq!(remote.lacks().await.unwrap(), lacks);
    let fixture = Remote { local, remote, next_vm: AtomicU64::new(1) };

    // The stream of changes is opened in the background, and misses earlier ones.
    let driver = fixture.driver();
    let changes = driver.changes();
    until("a change arrives", async || {
        let launch = fixture.launch_spec(Fence::new(1, 1));
        driver.prepare(&launch).await.unwrap();
        driver.start(&launch).await.unwrap();
        fixture.crash(launch.vm).await;
        driver.release(launch.vm, launch.fence).await.unwrap();
        !changes.is_empty()
    })
    .await;

    conformance::run(&fixture).await.unwrap();
    serving.abort();
}

/// Every kind of failure can be injected. Only an ambiguous one takes effect.
#[tokio::test]
async fn every_error_kind_can_be_injected() {
    for kind in ErrorKind::ALL {
        let driver =
            simulator(Options { latency_ms_min: 0, latency_ms_max: 0, ..Options::default() });
        let launch = launch_spec(1, Fence::new(1, 1));
        driver.faults().plan(Call::Prepare, kind);
        assert_eq!(driver.prepare(&launch).await.unwrap_err().kind, kind);
        let expected =
            if kind == ErrorKind::Ambiguous { ObservedState::Ready } else { ObservedState::Absent };
        assert_eq!(driver.observe(launch.vm).await.unwrap().observed, expected, "{kind:?}");
        driver.prepare(&launch).await.unwrap();
        assert_eq!(driver.faults().remaining(), 0);
    }
}

/// The same seed gives the same history, and another seed a different one.
#[tokio::test(start_paused = true)]
async fn is_deterministic() {
    async fn history(seed: u64) -> Vec<(Result<(), ErrorKind>, Duration)> {
        let options = Options { seed, failures_per_mille: 300, ..Options::default() };
        let driver = simulator(options);
        let start = tokio::time::Instant::now();
        let mut history = Vec::new();
        for n in 0..200 {
            let result = driver.prepare(&launch_spec(n, Fence::new(1, 1))).await;
            history.push((result.map_err(|error| error.kind), start.elapsed()));
        }
        history
    }
    assert_eq!(history(1).await, history(1).await);
    assert_ne!(history(1).await, history(2).await);
}

#[tokio::test]
async fn halts_guests_while_there_is_no_space() {
    let simulator = simulator(Options::default());
    let (launch, lease) = (launch_spec(1, Revision::new(1, 1)), Fence::ZERO);
    simulator.prepare(&launch).await.unwrap();
    simulator.start(&launch).await.unwrap();
    for (full, observed, halted) in [
        (true, ObservedState::Paused, Some(HaltReason::NoSpace)),
        (false, ObservedState::Running, None),
    ] {
        simulator.set_disk_full(full);
        simulator.resume(launch.vm, launch.fence, lease).await.unwrap();
        let recorded = simulator.observe(launch.vm).await.unwrap();
        assert_eq!((recorded.observed, recorded.halt_reason), (observed, halted));
        let disk = simulator.space().await.unwrap().disk.unwrap();
        assert_eq!(disk.free_mib == 0, full, "{disk:?}");
    }
}
