//! QEMU's own execution records reliably detect injected bugs.
//!
//! An `InjectedBug` is a deliberate defect, which proves that the lab's checks can fail. `execution_history` has the
//! intervals in which each host's QEMU ran a guest; an overlap means that it ran twice at once. There are three real
//! hosts; index 0 is `h1`.

use std::time::{Duration, Instant, SystemTime};

use client::Client;
use eventually::{LIMIT, Wait};
use novacron_lab::{
    Cluster, Fencing, InjectedBug,
    rpc::{Direction, FaultInjection, Message, MessageFault, Procedure},
};

use crate::{
    compute::failover::{await_failover, await_hosts, start_or_stop},
    harness::await_phase,
    ticking_guest::{TickingGuest, can_run, get_operation, migrate, real_cluster},
};

/// Whether two executions of a guest overlap before the timeout.
async fn runs_twice(cluster: &Cluster, guest: &mut TickingGuest, timeout: Duration) -> bool {
    let begun = Instant::now();
    while cluster.execution_history(&guest.id).unwrap().overlaps().is_empty() {
        if begun.elapsed() > timeout {
            return false;
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
        guest.consoles.open_new(cluster, &guest.id);
    }
    true
}

/// With this bug, a migrated guest resumes without a request. It runs before the switch to the target host is in the
/// Raft log and, if the source never learns that it has arrived, concurrently with the source.
#[tokio::test(flavor = "multi_thread")]
async fn guest_that_resumes_before_the_switch_is_detected() {
    if !can_run("a guest that resumes before the switch") {
        return;
    }
    let cluster = real_cluster(Fencing::None, InjectedBug::NoPause).await;
    let client = cluster.client().unwrap();

    let guest = TickingGuest::create(&client, "hasty", "", vec![]).await;
    let target = (guest.host(&client).await + 1) % 3;
    let operation = migrate(&client, "hasty", &format!("h{}", target + 1), 0).await;
    let wait = Wait::start().every(Duration::from_millis(5));
    let detected = loop {
        let seen = get_operation(&client, &operation).await.unwrap();
        if let Some(detected) = guest.ran_before_switch(&cluster, &seen, target) {
            break detected;
        }
        wait.pause(format!("nothing was detected: {seen:#?}")).await;
    };
    println!("{detected}");

    let mut guest = TickingGuest::create(&client, "double", "", vec![]).await;
    assert!(guest.keeps_ticking(&cluster, 5).await);
    let target = (guest.host(&client).await + 1) % 3;
    // Drop the reply by which the target's libvirt confirms the arrival, so that the source resumes its guest too.
    let message = Message { procedure: Procedure::Finish, direction: Direction::Reply };
    let proxy = cluster
        .inject_rpc_fault(target, FaultInjection { fault: MessageFault::Drop, message })
        .unwrap();
    migrate(&client, "double", &format!("h{}", target + 1), 0).await;
    assert!(runs_twice(&cluster, &mut guest, LIMIT).await, "nothing was detected");
    assert!(proxy.injected().unwrap().is_some());
    println!("{:#?}", guest.duplicate_evidence(&cluster));
}

/// A call from a lost node arrives after the guest has failed over, and the bug skips the checks of fence and lease.
#[tokio::test(flavor = "multi_thread")]
async fn unfenced_late_call_is_detected() {
    if !can_run("an unfenced late call") {
        return;
    }
    let cluster = real_cluster(Fencing::Guards, InjectedBug::IgnoresFence).await;
    let mut late = call_late(&cluster).await;
    let duplicated = runs_twice(&cluster, &mut late.guest, LIMIT).await;
    assert!(
        duplicated,
        "nothing was detected: {:?}",
        cluster.execution_history(&late.guest.id).unwrap()
    );
    println!("{:#?}", late.guest.duplicate_evidence(&cluster));
}

/// The same without the bug: the late call creates a paused QEMU, and is then refused at the check of its lease.
#[tokio::test(flavor = "multi_thread")]
async fn a_late_call_is_refused() {
    if !can_run("a late call that is refused") {
        return;
    }
    let cluster = real_cluster(Fencing::Guards, InjectedBug::Nothing).await;
    let mut late = call_late(&cluster).await;
    let is_late = |(host, started_us): &(usize, u64)| {
        *host == late.old_host && *started_us >= late.unblocked_us
    };
    let wait = Wait::start();
    while !cluster.execution_history(&late.guest.id).unwrap().processes.iter().any(is_late) {
        wait.pause("the late call made no QEMU").await;
    }
    assert!(late.guest.keeps_ticking(&cluster, 20).await, "it stopped ticking on its new host");
    let history = cluster.execution_history(&late.guest.id).unwrap();
    assert_eq!(
        history.first_since(late.old_host, late.unblocked_us),
        None,
        "it was started on the old host too"
    );
    assert_eq!(history.overlaps(), []);
}

/// A start that was requested before its guest failed over, and runs afterwards.
struct LateCall {
    guest: TickingGuest,
    /// The number of the host on which it was requested.
    old_host: usize,
    /// When it was unblocked, microseconds since 1970.
    unblocked_us: u64,
}

/// Makes a driver start a guest that has failed over by then. The call blocks in libvirt before its QEMU exists, since
/// the host's guard would kill that when the lease expires. It continues only when the host has a lease again. The
/// driver completes the call even though its caller is gone.
async fn call_late(cluster: &Cluster) -> LateCall {
    const NAME: &str = "web";
    let client = cluster.client().unwrap();
    await_guarded(&client).await;
    let mut guest = TickingGuest::create_with_failover(&client, NAME).await;
    assert!(guest.keeps_ticking(cluster, 5).await);
    let old_host = guest.host(&client).await;
    start_or_stop(&client, NAME, "stop").await;
    await_phase(&client, NAME, "stopped").await;

    // The start needs the network again.
    cluster.virsh(old_host, &["net-destroy", "novacron-nat"]).unwrap();
    cluster.block_networks(old_host).unwrap();
    start_or_stop(&client, NAME, "start").await;
    cluster.await_blocked_network(old_host).await.unwrap();
    cluster.pause(old_host).unwrap();
    let others = cluster.client_without(old_host).unwrap();
    await_failover(&others, NAME, &format!("h{}", old_host + 1), Instant::now()).await;
    cluster.resume(old_host).unwrap();
    await_guarded(&client).await;
    let since_1970 = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap();
    cluster.unblock_networks(old_host).unwrap();
    LateCall { guest, old_host, unblocked_us: u64::try_from(since_1970.as_micros()).unwrap() }
}

async fn await_guarded(client: &Client) {
    await_hosts(client, "guarded", |host| host.status == "ready" && host.fencing == "guard").await;
}
