//! QEMU's own execution records reliably detect injected bugs.

use std::time::{Duration, Instant, SystemTime};

use client::Client;
use novacron_lab::{
    Cluster, Fencing, InjectedBug,
    rpc::{Blow, Message, Procedure, Side, Strike},
};

use crate::{
    failover::{act, await_elsewhere, await_hosts},
    harness::await_phase,
    traveller::{PATIENCE, Traveller, migrate, operation_of, possible, real_cluster},
};

/// Whether two executions of a guest overlap before the timeout.
async fn is_doubled(cluster: &Cluster, guest: &mut Traveller, patience: Duration) -> bool {
    let begun = Instant::now();
    while cluster.witness(&guest.id).unwrap().overlaps().is_empty() {
        if begun.elapsed() > patience {
            return false;
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
        guest.consoles.open_new(cluster, &guest.id);
    }
    true
}

/// With this bug, a migrated guest resumes without a request. It runs before the switch is in the log and, if the
/// source never learns that it has arrived, concurrently with the source.
#[tokio::test(flavor = "multi_thread")]
async fn guest_that_resumes_before_the_switch_is_detected() {
    if !possible("a guest that resumes before the switch") {
        return;
    }
    let cluster = real_cluster(Fencing::None, InjectedBug::NoPause).await;
    let client = cluster.client().unwrap();

    let guest = Traveller::create(&client, "hasty", "", vec![]).await;
    let target = (guest.host(&client).await + 1) % 3;
    let operation = migrate(&client, "hasty", &format!("h{}", target + 1), 0).await;
    let begun = Instant::now();
    let noticed = loop {
        let seen = operation_of(&client, &operation).await.unwrap();
        if let Some(noticed) = guest.ran_unasked(&cluster, &seen, target) {
            break noticed;
        }
        assert!(begun.elapsed() < PATIENCE, "nothing was detected: {seen:#?}");
        tokio::time::sleep(Duration::from_millis(5)).await;
    };
    println!("{noticed}");

    let mut guest = Traveller::create(&client, "double", "", vec![]).await;
    assert!(guest.goes_on(&cluster, 5).await);
    let target = (guest.host(&client).await + 1) % 3;
    let message = Message { procedure: Procedure::Finish, side: Side::Reply };
    let proxy = cluster.intercept(target, Strike { blow: Blow::Drop, message }).unwrap();
    migrate(&client, "double", &format!("h{}", target + 1), 0).await;
    assert!(is_doubled(&cluster, &mut guest, PATIENCE).await, "nothing was detected");
    assert!(proxy.struck().unwrap().is_some());
    println!("{:#?}", guest.complaints(&cluster));
}

/// A call from a lost node arrives after the guest has failed over, and the bug skips the checks of fence and lease.
#[tokio::test(flavor = "multi_thread")]
async fn unfenced_late_call_is_detected() {
    if !possible("an unfenced late call") {
        return;
    }
    let cluster = real_cluster(Fencing::Guards, InjectedBug::IgnoresFence).await;
    let mut late = call_late(&cluster).await;
    let doubled = is_doubled(&cluster, &mut late.guest, PATIENCE).await;
    assert!(doubled, "nothing was detected: {:?}", cluster.witness(&late.guest.id).unwrap());
    println!("{:#?}", late.guest.complaints(&cluster));
}

/// The same without the bug: the late call creates a paused QEMU, and is then refused at the check of its lease.
#[tokio::test(flavor = "multi_thread")]
async fn a_late_call_is_refused() {
    if !possible("a late call that is refused") {
        return;
    }
    let cluster = real_cluster(Fencing::Guards, InjectedBug::Nothing).await;
    let mut late = call_late(&cluster).await;
    let begun = Instant::now();
    let is_late =
        |(host, started_us): &(usize, u64)| *host == late.home && *started_us >= late.went_on_us;
    while !cluster.witness(&late.guest.id).unwrap().processes.iter().any(is_late) {
        assert!(begun.elapsed() < PATIENCE, "the late call made no QEMU");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    assert!(late.guest.goes_on(&cluster, 20).await, "it stopped ticking on its new host");
    let witness = cluster.witness(&late.guest.id).unwrap();
    assert_eq!(witness.begun_since(late.home, late.went_on_us), None, "it was started on the old host too");
    assert_eq!(witness.overlaps(), []);
}

/// A start that was requested before its guest failed over, and runs afterwards.
struct LateCall {
    guest: Traveller,
    /// The number of the host on which it was requested.
    home: usize,
    /// When it was unblocked, microseconds since 1970.
    went_on_us: u64,
}

/// Makes a driver start a guest that has failed over by then. The call blocks in libvirt before its QEMU exists, which
/// a guard would kill. It continues only when the host has a lease again, so that no guard interferes. The driver
/// completes the call even though its caller is gone.
async fn call_late(cluster: &Cluster) -> LateCall {
    const NAME: &str = "web";
    let client = cluster.client().unwrap();
    await_guarded(&client).await;
    let mut guest = Traveller::create_rebuilt(&client, NAME).await;
    assert!(guest.goes_on(cluster, 5).await);
    let home = guest.host(&client).await;
    act(&client, NAME, "stop").await;
    await_phase(&client, NAME, "stopped", PATIENCE).await;

    // The start needs the network again.
    cluster.virsh(home, &["net-destroy", "novacron-nat"]).unwrap();
    cluster.hold_networks(home).unwrap();
    act(&client, NAME, "start").await;
    cluster.await_held_network(home).await.unwrap();
    cluster.pause(home).unwrap();
    let others = cluster.client_without(home).unwrap();
    await_elsewhere(&others, NAME, &format!("h{}", home + 1), Instant::now()).await;
    cluster.resume(home).unwrap();
    await_guarded(&client).await;
    let since_1970 = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap();
    cluster.release_networks(home).unwrap();
    LateCall { guest, home, went_on_us: u64::try_from(since_1970.as_micros()).unwrap() }
}

async fn await_guarded(client: &Client) {
    await_hosts(client, "guarded", |host| host.status == "ready" && host.fencing == "guard").await;
}
