//! Replicas on simulated and real hosts, with the commands that a user types. Node index 0 has host `h1`.

use std::time::{Duration, Instant};

use client::v1;
use eventually::blocking::eventually;
use novacron_lab::{Cluster, ClusterOptions, Fencing, Hosts, InjectedBug};

use crate::{
    compute::real::type_at_console,
    harness::{cluster, create, guest, options, spec, start},
    ticking_guest::{can_run, real_cluster},
};

fn try_run(cluster: &Cluster, line: &str) -> Result<String, String> {
    let output = cluster.novacron(2, &line.split(' ').collect::<Vec<_>>());
    output.map(|text| text.trim().to_owned()).map_err(|error| format!("{line}: {error:#}"))
}

#[track_caller]
fn run(cluster: &Cluster, line: &str) -> String {
    try_run(cluster, line).unwrap()
}

#[track_caller]
fn await_output(cluster: &Cluster, line: &str, expected: &str) -> String {
    eventually(|| {
        try_run(cluster, line).and_then(|it| if it.contains(expected) { Ok(it) } else { Err(it) })
    })
}

fn replicas(cluster: &Cluster) -> Vec<v1::Replica> {
    serde_json::from_str(&eventually(|| try_run(cluster, "replica list -o json"))).unwrap()
}

#[track_caller]
fn await_replica(cluster: &Cluster, is_wanted: impl Fn(&v1::Replica) -> bool) -> v1::Replica {
    eventually(|| {
        let replica = replicas(cluster).remove(0);
        if is_wanted(&replica) { Ok(replica) } else { Err(format!("{replica:?}")) }
    })
}

/// Creates `db` on `h1`, with its replica on `h2`.
fn create_db(cluster: &Cluster, flags: &str) {
    run(cluster, "host cordon h2");
    run(cluster, "host cordon h3");
    run(cluster, &format!("vm create db --memory 128 --nic none --failover restart {flags}"));
    await_replica(cluster, |it| it.message.contains("no other host"));
    run(cluster, "host uncordon h2");
    await_replica(cluster, |it| it.host == "h2" && it.state == "ok");
    run(cluster, "host uncordon h3");
}

const PLACE: &str = "vm list -o csv --no-headers --columns phase,host";
const SNAPSHOTS: &str = "snapshot list db -o csv --no-headers --columns name";

#[tokio::test(flavor = "multi_thread")]
async fn replica_follows_its_vm_and_an_old_one_waits_for_a_user() {
    if !novacron_lab::isolate_test() {
        return;
    }
    let mut cluster = cluster(Hosts::Simulated).await;
    cluster.await_voters(3).await.unwrap();
    run(&cluster, "image create none");
    run(&cluster, "backup-policy set mirror --replica --max-age 1m");
    create_db(&cluster, "--image none --disk 8");
    run(&cluster, "volume create data --size 8M");
    run(&cluster, "vm attach db data");
    run(&cluster, "snapshot create db before");
    run(&cluster, "vm migrate db --to h2");
    await_replica(&cluster, |it| it.state == "ok" && it.host != "h2");
    run(&cluster, "host cordon h3");
    run(&cluster, "vm migrate db --to h1");
    await_replica(&cluster, |it| it.state == "ok" && it.host == "h2");

    // The host has no guard, so its guest may be writing until an admin confirms that it is off.
    run(&cluster, "setting set failover-by-guard 0");
    cluster.kill(0).unwrap();
    await_replica(&cluster, |it| it.state == "overdue");
    assert!(
        try_run(&cluster, "replica accept db").unwrap_err().contains("not known to have ended")
    );
    eventually(|| try_run(&cluster, "host confirm-dead h1"));
    await_output(&cluster, "vm get db", "novacron replica accept db");
    await_output(&cluster, "alert list", "vm-replica-overdue");
    run(&cluster, "replica accept db");
    await_output(&cluster, PLACE, "running,h2");
    assert!(replicas(&cluster)[0].lost_seconds > 60);
    assert_eq!(run(&cluster, SNAPSHOTS), "before");
}

/// Prints the ages of replicas that get 10 MiB with each update.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "a measurement that takes five minutes"]
async fn age_of_100_replicas() {
    if !novacron_lab::isolate_test() {
        return;
    }
    let cluster = start(ClusterOptions {
        profile: novacron_lab::Profile::Normal,
        ..options(Hosts::Simulated)
    })
    .await;
    cluster.await_voters(3).await.unwrap();
    let client = cluster.client().unwrap();
    // Only an image with a kernel takes the argument that makes a simulated guest write.
    let kernel = tempfile::NamedTempFile::new().unwrap();
    kernel.as_file().set_len(512).unwrap();
    run(&cluster, &format!("image create none --kernel {}", kernel.path().display()));
    for number in 0..100 {
        let spec = v1::VmSpec { cmdline: "simulate.layer_mib=10".to_owned(), ..spec("none") };
        create(&client, &format!("vm-{number}"), spec).await.unwrap();
    }
    run(&cluster, "backup-policy set mirror --replica --every 1m");
    let ages = || replicas(&cluster).iter().map(|it| it.age_seconds).collect::<Option<Vec<_>>>();
    let sent_mib = || replicas(&cluster).iter().map(|it| it.sent_bytes).sum::<u64>() >> 20;
    eventually(|| ages().ok_or_else(|| format!("{:?}", replicas(&cluster))));
    let (begun, before_mib, mut samples) = (Instant::now(), sent_mib(), Vec::new());
    while begun.elapsed() < Duration::from_secs(240) {
        samples.extend(ages().unwrap());
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    samples.sort_unstable();
    let [median, p99, max] =
        [50, 99, 100].map(|percent| samples[(samples.len() - 1) * percent / 100]);
    let (count, mib) = (samples.len(), sent_mib() - before_mib);
    println!("{count} samples: median {median} s, p99 {p99} s, max {max} s; {mib} MiB sent");
    assert!(max <= 120, "a replica was overdue");
}

/// Writes each number to every other block of 4 KiB, and prints it once it is synced.
const WRITER: &str = "mkdir /w && (n=1; while echo $n | dd of=/dev/vdb bs=4k seek=$((2*n)) conv=sync,fsync 2>/dev/null; \
                      do echo wrote=$n.; n=$((n+1)); sleep 0.25; done) &\n";

/// The last number that follows `prefix` and ends with a dot.
pub(crate) fn last_number(text: &str, prefix: &str) -> Option<u64> {
    text.rsplit(prefix).find_map(|rest| rest.split_once('.')?.0.parse().ok())
}

/// Reads the disk in the guest. Returns the highest number, and checks that no lower one is missing.
fn numbers_on_disk(cluster: &Cluster) -> u64 {
    let mark = fastrand::u32(..);
    let read = format!(
        "mkdir /r{mark} && strings -n 1 /dev/vdb >/n && echo top{mark}=$(tail -n 1 /n). all{mark}=$(wc -l </n).\n"
    );
    eventually(|| {
        type_at_console(cluster, "db", &read);
        let log = try_run(cluster, "vm logs db")?;
        let [top, count] = ["top", "all"].map(|name| last_number(&log, &format!("{name}{mark}=")));
        assert!(count.is_none() || top == count, "{log}");
        count.ok_or(log)
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn guest_continues_from_its_replica_and_the_lost_numbers_are_rescued() {
    if !can_run("a failover from a replica") {
        return;
    }
    let mut cluster = real_cluster(Fencing::Guards, InjectedBug::Nothing).await;
    run(&cluster, &format!("image create disk --raw {}", guest().disk.display()));
    run(&cluster, "backup-policy set mirror --replica --every 1m");
    create_db(&cluster, "--image disk --disk 24");
    let id = run(&cluster, "vm list -o csv --no-headers --columns id");
    let console = cluster.console_file("h1", &id);
    let written = || {
        last_number(&String::from_utf8_lossy(&std::fs::read(&console).unwrap()), "wrote=")
            .unwrap_or(0)
    };
    let await_written = |count| {
        eventually(|| (written() >= count).then_some(()).ok_or("it does not write".to_owned()))
    };
    await_output(&cluster, "vm logs db", "GUEST-UP");
    // `vm console` ends only when the guest is silent.
    eventually(|| {
        let printed = type_at_console(&cluster, "db", "echo up-$((40 + 2))\n");
        if printed.contains("up-42") { Ok(()) } else { Err(printed) }
    });
    type_at_console(&cluster, "db", &format!("sleep 5 && {WRITER}"));
    await_written(10);
    run(&cluster, "snapshot create db early");
    let after_snapshot = written();
    for node in [0, 1] {
        run(&cluster, "replica update db --async");
        await_written(written() + 3);
        cluster.kill_real_driver(node).unwrap();
        run(&cluster, "replica update db");
    }
    // The policy begins the last update.
    let requested = replicas(&cluster)[0].updated_revision;
    let mut history = vec![(Instant::now(), written())];
    let replica = eventually(|| {
        let replica = replicas(&cluster).remove(0);
        history.push((Instant::now(), written()));
        if replica.updated_revision > requested { Ok(replica) } else { Err(replica.message) }
    });
    await_written(written() + 10);
    eventually(|| {
        let files = std::fs::read_dir(cluster.instance_directory(0, &id)).unwrap().flatten();
        let layers =
            files.filter(|it| it.file_name().to_string_lossy().starts_with("disk-0.")).count();
        // The first layer, the snapshot's, and those of the last two updates.
        (layers <= 4).then_some(()).ok_or(format!("{layers} layers"))
    });
    cluster.power_off_host(0).unwrap();
    let (lost_at, last) = (Instant::now(), written());

    await_output(&cluster, PLACE, "running,h2");
    let (down, lost_s) = (lost_at.elapsed(), replicas(&cluster)[0].lost_seconds);
    let found = numbers_on_disk(&cluster);
    let covered_at = history.iter().rfind(|(_, number)| *number <= found).unwrap().0;
    let (lost, sent, bytes) = (lost_at - covered_at, replica.sent_bytes, found * 4_096);
    println!(
        "running after {down:?} with {found} of {last} numbers; lost {lost:?}, reported {lost_s} s"
    );
    println!("{sent} bytes sent for {bytes} written");
    assert!(found < last && lost.as_secs() <= lost_s && lost_s <= 120);
    assert!(sent * 10 <= bytes * 11);

    cluster.boot_host(0).unwrap();
    let rescued = await_output(&cluster, SNAPSHOTS, "rescued-").lines().last().unwrap().to_owned();
    assert!(run(&cluster, "host orphans h1").contains("db"));
    for (snapshot, expected) in [(&*rescued, last..=last + 2), ("early", 10..=after_snapshot + 1)] {
        run(&cluster, &format!("vm rollback db {snapshot}"));
        let found = numbers_on_disk(&cluster);
        assert!(expected.contains(&found), "{snapshot} has {found} numbers, not {expected:?}");
        run(&cluster, "replica update db");
    }
    check_migration_and_deletion(&cluster, &id);
}

/// Runs a command in the guest once, and returns the checksum of its data disk and its volume. The seed is between them.
fn checksums(cluster: &Cluster, command: &str) -> String {
    let mark = fastrand::u32(..);
    let line = format!(
        "test -b /dev/vdd && mkdir /m{mark} && {command} && sync && echo sum{mark}=$(cat /dev/vdb /dev/vdd | md5sum)\n"
    );
    eventually(|| {
        type_at_console(cluster, "db", &line);
        let log = try_run(cluster, "vm logs db")?;
        let sums = log
            .split(&format!("sum{mark}="))
            .skip(1)
            .filter_map(|rest| rest.get(..32))
            .collect::<Vec<_>>();
        let sum = sums.into_iter().find(|it| it.bytes().all(|byte| byte.is_ascii_hexdigit()));
        sum.map(str::to_owned).ok_or_else(|| log.clone())
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn volume_fails_over_and_the_old_host_gets_only_what_it_lacks() {
    if !can_run("a failover of a volume") {
        return;
    }
    let mut cluster = real_cluster(Fencing::Guards, InjectedBug::Nothing).await;
    let fill = |disk: &str, mib: u32| {
        format!("dd if=/dev/urandom of=/dev/{disk} bs=64k count={} conv=fsync", mib * 16)
    };
    run(&cluster, &format!("image create disk --raw {}", guest().disk.display()));
    run(&cluster, "backup-policy set mirror --replica --every 10m");
    create_db(&cluster, "--image disk --disk 8");
    await_output(&cluster, "vm logs db", "GUEST-UP");
    run(&cluster, "volume create data --size 8M");
    run(&cluster, "vm attach db data");
    let replicated = checksums(&cluster, &format!("{} && {}", fill("vdb", 8), fill("vdd", 8)));
    await_replica(&cluster, |it| it.state == "ok");
    run(&cluster, "replica update db");
    let lost = checksums(&cluster, &fill("vdd", 1));
    let before = replicas(&cluster)[0].sent_bytes;
    cluster.power_off_host(0).unwrap();

    await_output(&cluster, PLACE, "running,h2");
    assert_eq!(checksums(&cluster, "true"), replicated);
    await_replica(&cluster, |it| it.message.contains("waits for the VM's old host"));
    cluster.boot_host(0).unwrap();
    let replica = await_replica(&cluster, |it| it.state == "ok");
    let sent = replica.sent_bytes - before;
    println!("{before} bytes sent before the failover, and {sent} for the new replica");
    // The orphan differs by the lost MiB.
    assert!(replica.host == "h1" && before > 16 << 20 && sent < 5 << 18, "{replica:?}");

    let rescued = await_output(&cluster, SNAPSHOTS, "rescued-");
    run(&cluster, &format!("vm rollback db {rescued}"));
    assert_eq!(checksums(&cluster, "true"), lost);
    run(&cluster, "replica update db");
    assert!(run(&cluster, "host orphans h1").contains("volume data"));
    let orphans = run(&cluster, "host orphans h1 -o csv --no-headers --columns orphan");
    assert_eq!(orphans.lines().count(), 2);
    for orphan in orphans.lines() {
        run(&cluster, &format!("host delete-orphan h1 {orphan}"));
    }
    cluster.power_off_host(1).unwrap();
    await_output(&cluster, PLACE, "running,h1");
    assert_eq!(checksums(&cluster, "true"), lost);
}

/// After a migration only differences are sent, and a deleted VM leaves no replica.
fn check_migration_and_deletion(cluster: &Cluster, id: &str) {
    let before = replicas(cluster).remove(0);
    let (holder, free) = if before.host == "h1" { (0, "h3") } else { (2, "h1") };
    run(cluster, "vm stop db --force");
    run(cluster, &format!("vm migrate db --to {free}"));
    run(cluster, "replica update db");
    let after = replicas(cluster).remove(0);
    assert!(after.host == before.host && after.sent_bytes < before.sent_bytes + 4_096, "{after:?}");
    assert_eq!(cluster.execution_history(id).unwrap().overlaps(), []);

    let instance = cluster.instance_directory(holder, id);
    let directory = instance.parent().unwrap().with_file_name("replicas");
    let copies = || std::fs::read_dir(&directory).unwrap().count();
    assert_eq!(copies(), 1);
    run(cluster, "vm delete db");
    eventually(|| (copies() == 0).then_some(()).ok_or("the replica stays".to_owned()));
}
