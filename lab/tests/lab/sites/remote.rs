//! A real guest that moves between two clusters, each with one host in its own network. A relay is their only link.

mod clouds;
mod faults;
mod live;
mod witness;

use std::time::{Duration, Instant};

use eventually::blocking::eventually;
use novacron_lab::{COLLECTOR, Cluster, ClusterOptions, Hosts};
use tokio::{
    net::{TcpListener, TcpStream},
    sync::watch,
    task::JoinSet,
};

use crate::{
    compute::real::type_at_console,
    harness::{guest, programs, start},
    protection::replicas::last_number,
    ticking_guest::can_run,
};

pub(crate) fn try_run(cluster: &Cluster, line: &str) -> Result<String, String> {
    let output = cluster.novacron(0, &line.split(' ').collect::<Vec<_>>());
    output.map(|text| text.trim().to_owned()).map_err(|error| format!("{line}: {error:#}"))
}

#[track_caller]
pub(crate) fn run(cluster: &Cluster, line: &str) -> String {
    try_run(cluster, line).unwrap()
}

#[track_caller]
fn await_output(cluster: &Cluster, line: &str, expected: &str) -> String {
    eventually(|| {
        try_run(cluster, line).and_then(|it| if it.contains(expected) { Ok(it) } else { Err(it) })
    })
}

/// Makes `other` a provider of `cluster`, behind a relay that drops all connections while `is_up` is false.
pub(crate) fn add_peer(
    cluster: &Cluster,
    name: &str,
    other: &Cluster,
    mut is_up: watch::Receiver<bool>,
) {
    let listener = cluster.listen(0).unwrap();
    let address = std::net::SocketAddr::new(COLLECTOR.ip(), listener.local_addr().unwrap().port());
    listener.set_nonblocking(true).unwrap();
    let (listener, target) =
        (TcpListener::from_std(listener).unwrap(), other.access.endpoints[0].clone());
    tokio::spawn(async move {
        let mut connections = JoinSet::new();
        loop {
            tokio::select! {
                Ok(()) = is_up.changed() => {}
                Ok((mut from, _)) = listener.accept() => if *is_up.borrow() {
                    let Ok(mut to) = TcpStream::connect(&target).await else { continue };
                    from.set_nodelay(true).and(to.set_nodelay(true)).unwrap();
                    let mut is_up = is_up.clone();
                    connections.spawn(async move {
                        // A link that is cut closes nothing, so both sides must notice the silence.
                        let is_cut = tokio::select! {
                            _ = tokio::io::copy_bidirectional(&mut from, &mut to) => false,
                            Ok(()) = is_up.changed() => true,
                        };
                        if is_cut {
                            std::future::pending::<()>().await;
                        }
                    });
                },
            }
        }
    });
    let file = other.access_file();
    // It fails from the second peer on.
    _ = try_run(cluster, "secret init");
    let limits = "--vcpus-max 8 --price-max 1.00/h";
    let access = format!("--credentials {} --endpoint https://{address}", file.display());
    run(cluster, &format!("provider create {name} --kind novacron {access} {limits}"));
}

/// The volume's device, as a shell expression. It is the writable disk after the VM's own two.
const VOLUME: &str = "/dev/$(grep -l 0 /sys/block/vd[c-z]/ro | cut -d/ -f4)";

/// Continues the numbers on the disk and on the volume, and prints each once both have it.
fn start_writer(cluster: &Cluster) {
    // The volume is written last, so it can lack the disk's last number.
    let next = "$(($(strings -n 1 $v | wc -l) + 1))";
    let write = "echo $n | dd of=$d bs=4k seek=$((2*n)) conv=sync,fsync 2>/dev/null";
    let each = format!("for d in /dev/vdb $v; do {write}; done");
    let repeat = format!("while {each}; do echo wrote=$n.; n=$((n+1)); sleep 0.25; done");
    // The first command waits for the shell. `vm console` ends only when the guest is silent.
    ask(cluster, "echo 1");
    type_at_console(cluster, "db", &format!("(sleep 5; v={VOLUME} n={next}; {repeat}) &\n"));
}

/// Types a command until the guest's log has a number after `MARK=`, and returns that.
fn ask(cluster: &Cluster, command: &str) -> u64 {
    let mark = format!("mark{}=", fastrand::u32(..));
    eventually(|| {
        type_at_console(cluster, "db", &format!("echo {mark}$({command}).\n"));
        let log = try_run(cluster, "vm logs db")?;
        last_number(&log, &mark).ok_or(log)
    })
}

/// Checks that both disks have all numbers from 1 to `last`. The guest can have written one more without printing it.
fn check_numbers(cluster: &Cluster, last: u64) {
    for disk in ["/dev/vdb", VOLUME] {
        let [top, count] =
            ["tail -n 1", "wc -l"].map(|it| ask(cluster, &format!("strings -n 1 {disk} | {it}")));
        assert!(
            top == count && (last..=last + 1).contains(&top),
            "{disk}: {count} up to {top}, not {last}; the first gap follows {}",
            ask(
                cluster,
                &format!(
                    "n=0; for it in $(strings -n 1 {disk}); do [ $it = $((n+1)) ] && n=$it; done; echo $n"
                )
            )
        );
    }
}

fn count_numbers(cluster: &Cluster) -> u64 {
    ask(cluster, &format!("strings -n 1 {VOLUME} | wc -l"))
}

fn written(cluster: &Cluster) -> u64 {
    last_number(&try_run(cluster, "vm logs db").unwrap_or_default(), "wrote=").unwrap_or(0)
}

fn await_written(cluster: &Cluster, count: u64) {
    eventually(|| {
        (written(cluster) >= count).then_some(()).ok_or_else(|| run(cluster, "vm logs db"))
    });
}

#[tokio::test(flavor = "multi_thread")]
async fn guest_migrates_to_another_cluster_and_back_with_all_its_numbers() {
    if !can_run("a migration to another cluster") {
        return;
    }
    let options = || ClusterOptions::new(1, Hosts::Real, programs());
    let (ber, muc) = (start(options()).await, start(options()).await);
    let (link, is_up) = watch::channel(true);
    add_peer(&ber, "muc", &muc, is_up.clone());
    add_peer(&muc, "ber", &ber, is_up);
    for cluster in [&ber, &muc] {
        run(cluster, "setting set stop-grace-ms 3000");
    }
    run(&ber, &format!("image create disk --raw {}", guest().disk.display()));
    run(&ber, "vm create db --image disk --memory 128 --nic none --disk 24");
    await_output(&ber, "vm logs db", "GUEST-UP");
    run(&ber, "volume create data --size 24");
    run(&ber, "vm attach db data");
    // Without blocks that take some time to send, no fault could hit the copy.
    ask(
        &ber,
        &format!(
            "dd if=/dev/zero bs=1M count=6 | tr '\\0' '\\1' | dd of={VOLUME} bs=1M seek=16 conv=fsync; echo 1"
        ),
    );
    start_writer(&ber);
    await_written(&ber, 5);
    run(&ber, "snapshot create db early");
    let early = written(&ber);
    await_written(&ber, early + 5);

    let operation =
        format!("operation get {}", run(&ber, "vm migrate db --to muc --bandwidth 1 --async"));
    await_output(&ber, &operation, "sending snapshot early");
    link.send_replace(false);
    tokio::time::sleep(Duration::from_secs(3)).await;
    link.send_replace(true);
    for cluster in [&muc, &ber] {
        tokio::time::sleep(Duration::from_secs(2)).await;
        cluster.kill_real_driver(0).unwrap();
    }
    await_output(&ber, &operation, "done");
    let first = written(&ber);
    assert!(ber.guest_pids(0).is_empty() && first > early + 5);
    check_numbers(&muc, first);

    start_writer(&muc);
    await_written(&muc, first + 10);
    let begun = Instant::now();
    run(&muc, "vm migrate db --to ber");
    let (took, second) = (begun.elapsed(), written(&muc));
    assert!(muc.guest_pids(0).is_empty());
    check_numbers(&ber, second);
    println!("{first} numbers went there and {second} came back, which took {took:.1?}");

    // The snapshot is also whole in the cluster that received it.
    run(&ber, "vm migrate db --to muc");
    run(&muc, "vm rollback db early");
    let in_snapshot = count_numbers(&muc);
    assert!((5..=early + 1).contains(&in_snapshot), "{in_snapshot} numbers, of {early}");
}

fn report(cluster: &Cluster, line: &str) -> serde_json::Value {
    let report = run(cluster, &format!("standby {line} -o json"));
    println!("{}", run(cluster, "standby report default"));
    serde_json::from_str(&report).unwrap()
}

fn number(value: &serde_json::Value) -> u64 {
    value.as_str().unwrap().parse().unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn project_survives_a_lost_site_as_rehearsed_and_returns() {
    if !can_run("a failover to a standby site") {
        return;
    }
    let options =
        || ClusterOptions { networks: true, ..ClusterOptions::new(1, Hosts::Real, programs()) };
    let (mut ber, muc) = (start(options()).await, start(options()).await);
    let (link, is_up) = watch::channel(true);
    add_peer(&ber, "muc", &muc, is_up.clone());
    add_peer(&muc, "ber", &ber, is_up);
    for (cluster, other) in [(&ber, "muc"), (&muc, "ber")] {
        run(cluster, "setting set stop-grace-ms 3000");
        run(cluster, "network create lan");
        run(cluster, &format!("standby set default --to {other} --rpo 40s --check tcp:7"));
    }
    run(&ber, &format!("image create disk --raw {}", guest().disk.display()));
    run(&ber, "vm create db --image disk --memory 128 --nic lan --disk 24");
    let started = Instant::now();
    await_output(&ber, "vm logs db", "GUEST-UP");
    let boot = started.elapsed();
    run(&ber, "volume create data --size 24");
    run(&ber, "vm attach db data");
    start_writer(&ber);
    await_written(&ber, 5);
    let await_update = |cluster: &Cluster| {
        let begun = Instant::now();
        eventually(|| {
            let standby = try_run(cluster, "standby get default -o json")?;
            let json: serde_json::Value = serde_json::from_str(&standby).unwrap();
            let age = Some(&json["inbound"]["copies"][0]["ageSeconds"]).filter(|it| it.is_string());
            age.filter(|it| number(it) + 1 < begun.elapsed().as_secs()).map(drop).ok_or(standby)
        });
    };
    // A copy without a snapshot in common is overwritten. `check_numbers` would find this text in it.
    let write = "dd of=/dev/vdb bs=1M seek=20 count=1 conv=fsync 2>/dev/null; echo 1";
    ask(&ber, &format!("echo stale | {write}"));
    await_update(&muc);
    run(&ber, "standby delete default --yes");
    ask(&ber, &format!("head -c 512 /dev/zero | {write}"));
    eventually(|| {
        let left = run(&ber, "snapshot list db -o csv --no-headers --columns name");
        if left.contains("standby-") { Err(left) } else { Ok(()) }
    });
    run(&ber, "standby set default --to muc --rpo 40s --check tcp:7");
    await_update(&muc);
    let rehearsal = report(&muc, "rehearse default");

    let copied = written(&ber);
    await_update(&muc);
    link.send_replace(false);
    await_written(&ber, written(&ber) + 10);
    let last = written(&ber);
    ber.power_off_host(0).unwrap();
    let confirmed = Instant::now();
    let failover = report(&muc, "failover default --source-is-off --force");
    println!("the failover took {:.1?}, and a boot {boot:.1?}", confirmed.elapsed());
    assert_eq!([&rehearsal, &failover].map(|it| &it["vms"][0]["state"]), ["up"; 2]);
    let survived = count_numbers(&muc);
    assert!(
        (copied..last).contains(&survived),
        "{survived} numbers; {copied} were copied, of {last}"
    );
    check_numbers(&muc, survived);

    ber.boot_host(0).unwrap();
    ber.await_ready(0).await.unwrap();
    await_output(&ber, "vm get db", "it starts when cluster muc responds");
    assert!(ber.guest_pids(0).is_empty());
    link.send_replace(true);
    start_writer(&muc);
    await_written(&muc, survived + 5);
    await_update(&ber);
    await_output(&muc, "standby switchover default", "");
    await_output(&ber, "standby report default", "passed");
    assert!(muc.guest_pids(0).is_empty());
    check_numbers(&ber, written(&muc));

    // The numbers that the failover has lost are in a snapshot.
    let snapshots = run(&ber, "snapshot list db -o csv --no-headers --columns name");
    let diverged = snapshots.lines().find(|name| name.starts_with("diverged-")).unwrap();
    run(&ber, &format!("vm rollback db {diverged}"));
    assert!(count_numbers(&ber) >= last);
}
