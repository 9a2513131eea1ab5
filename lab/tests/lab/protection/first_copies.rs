//! Measures the first copy of a disk to another host or cluster, beside `nbdcopy` over TLS.

use std::{
    path::Path,
    process::Command,
    time::{Duration, Instant},
};

use eventually::Wait;
use novacron_lab::{Cluster, ClusterOptions, Hosts};
use tokio::sync::watch;

use crate::{
    harness::{programs, start},
    sites::remote::{add_peer, run, try_run},
    ticking_guest::can_run,
};

/// Copies `source` to a new qcow2 file, through a server on loopback.
const NBDCOPY: &str = "qemu-nbd --fork --format=qcow2 --bind=127.0.0.1 --shared=4 --tls-creds=tls \
        --object tls-creds-psk,id=tls,endpoint=server,dir=$PWD $PWD/copy
    nbdcopy --flush --destination-is-zero -- [ qemu-nbd --read-only --format=qcow2 --shared=4 source ] \
        \"nbds://user@127.0.0.1/?tls-psk-file=$PWD/keys.psk\"";

#[track_caller]
fn shell(directory: &Path, script: &str) {
    let status = Command::new("sh").args(["-ec", script]).current_dir(directory).status().unwrap();
    assert!(status.success(), "{script}");
}

/// Waits until a command prints `expected`. It polls seldom, since each command takes CPU time from the copy.
fn await_output(cluster: &Cluster, line: &str, expected: &str) {
    let wait = Wait::start().within(Duration::from_secs(600)).every(Duration::from_millis(500));
    loop {
        match try_run(cluster, line) {
            Ok(output) if output.contains(expected) => return,
            Ok(output) | Err(output) => wait.block(output),
        }
    }
}

fn time(work: impl FnOnce()) -> Duration {
    let begun = Instant::now();
    work();
    begun.elapsed()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "a measurement of five minutes; needs nbdcopy"]
async fn first_copies_are_measured_beside_nbdcopy() {
    if !can_run("the benchmark of first copies") {
        return;
    }
    let ber = start(ClusterOptions::new(2, Hosts::Real, programs())).await;
    let muc = start(ClusterOptions::new(1, Hosts::Real, programs())).await;
    let (_link, is_up) = watch::channel(true);
    add_peer(&ber, "muc", &muc, is_up.clone());
    add_peer(&muc, "ber", &ber, is_up);

    let directory = tempfile::tempdir().unwrap();
    let directory = directory.path();
    let disk_of = |cluster: &Cluster, node| {
        let id = run(cluster, "vm list -o csv --no-headers --columns id");
        cluster.instance_directory(node, &id).join("root.qcow2")
    };
    run(&ber, "host cordon h2");
    run(&ber, "vm create db --image empty --root-disk 4G --memory 128 --nic none");
    run(&ber, "vm stop db --force");
    run(&ber, "host uncordon h2");
    shell(
        directory,
        &format!(
            "head -c 4G /dev/urandom >raw; qemu-img convert -O qcow2 raw source; rm raw
            qemu-img convert -n -O qcow2 source {}; sync; echo user:$(openssl rand -hex 32) >keys.psk",
            disk_of(&ber, 0).display()
        ),
    );

    let measure = |what: &str, copy: &dyn Fn()| {
        shell(directory, "qemu-img create -q -f qcow2 copy 4G");
        let baseline = time(|| shell(directory, NBDCOPY));
        shell(directory, "rm copy; sync");

        let ours = time(copy);
        println!(
            "{what} {ours:.1?}, nbdcopy {baseline:.1?}: {:.2} of its rate",
            baseline.div_duration_f64(ours)
        );
    };
    measure("migration to another host", &|| drop(run(&ber, "vm migrate db --to h2")));
    measure("replica", &|| {
        run(&ber, "backup-policy set mirror --replica --every 1h");
        await_output(&ber, "replica list -o csv --no-headers --columns state", "ok");
    });
    run(&ber, "backup-policy delete mirror --yes");
    measure("migration to another cluster", &|| drop(run(&ber, "vm migrate db --to muc")));
    shell(directory, &format!("qemu-img compare source {}", disk_of(&muc, 0).display()));
    run(&ber, "vm delete db --now");

    measure("standby", &|| {
        run(&muc, "standby set default --to ber --rpo 1h");
        await_output(&ber, "standby get default -o json", "ageSeconds");
    });
}
