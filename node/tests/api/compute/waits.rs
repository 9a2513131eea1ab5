//! Operations whose image or disks are slow. Each shows what it waits for, and succeeds at the first attempt.
//!
//! All cases run at once on three nodes. The hosts `HOME` and `DRAINED` have the slow images, and so has `LOST`, whose
//! node stops. `TARGET` lacks them, and is the only host that takes VMs.

mod slow_images;

use std::{path::Path, process::Command, time::Duration};

use domain::{State, envelope, operation::Status, table::Resource as _, vm::Cpus};
use drivers::simulator::DiskSpeed;
use eventually::eventually;
use tokio::sync::watch;

use crate::{harness::Lab, shell::Shell};

#[derive(Clone, Copy, PartialEq, Eq)]
enum Slow {
    Images,
    Disks,
}

const BOTH: &[Slow] = &[Slow::Images, Slow::Disks];
const IMAGES: &[Slow] = &[Slow::Images];
const DISKS: &[Slow] = &[Slow::Disks];

/// The causes of a case's wait, its VM's host and `vm create` arguments, its command, and one that shows the wait.
type Case = (&'static [Slow], &'static str, &'static str, &'static str, &'static str);

#[rustfmt::skip]
const CASES: &[Case] = &[
    (BOTH, "", "", "vm create new --image slow", "operation list -l vm=new"),
    (BOTH, "", "", "vm-group create group --image slow --min 1 --max 1 --label case=group", "vm list -l case=group"),
    (BOTH, "HOME", "live --image slow", "vm migrate live", "operation list -l vm=live"),
    (BOTH, "HOME", "cold --image slow --stopped", "vm migrate cold", "vm get cold"),
    (BOTH, "DRAINED", "evacuee --image slow", "host drain DRAINED", "vm get evacuee"),
    (BOTH, "TARGET", "rebuilt --image small", "vm rebuild rebuilt --image slow", "vm get rebuilt"),
    (BOTH, "TARGET", "player --image small --cdrom none", "vm update player --cdrom cd", "vm get player"),
    (IMAGES, "HOME", "mirrored --image slow --label case=replica", "backup-policy set mirror -l case=replica --replica --every 1h", "replica list"),
    (DISKS, "TARGET", "off --image small --stopped", "vm start off", "vm get off"),
    (DISKS, "TARGET", "frozen --image small", "snapshot create frozen now", "vm get frozen"),
    (DISKS, "TARGET", "user --image small", "vm attach user data", "vm get user"),
    (DISKS, "", "", "vm create twin --from model/base", "vm get twin"),
];

/// These need a lease to expire, the backup program, or a call that outlasts its timeout.
#[rustfmt::skip]
const LONG_CASES: &[Case] = &[
    (BOTH, "LOST", "survivor --image slow --failover rebuild", "", "operation list -l vm=survivor"),
    (DISKS, "", "", "backup restore model --name restored", "vm get restored"),
    (DISKS, "TARGET", "moved --image small", "vm move-disks moved --to shared", ""),
];

struct Cluster {
    lab: Lab,
    shell: Shell,
    disks: watch::Sender<DiskSpeed>,
    /// The index of the node that drives `HOME`.
    home: usize,
}

impl Cluster {
    async fn start(nodes: usize, hosts: usize) -> Cluster {
        let (disks, speed) = watch::channel(DiskSpeed::Fast);
        let lab =
            Lab::launch(nodes, hosts, |options| options.simulator.disk_speed = Some(speed)).await;
        lab.await_voters(nodes).await;

        let shell = Shell::new(&lab);
        shell.write("small.raw", &"\0x".repeat(1 << 19));
        shell.ok("image create small --raw small.raw");
        Cluster { lab, shell, disks, home: 0 }
    }

    /// Runs a command in which hosts are named by their roles.
    fn run(&self, line: &str) -> String {
        let mut line = line.to_owned();
        for (offset, role) in ["HOME", "TARGET", "LOST", "DRAINED"].into_iter().enumerate() {
            line = line.replace(role, &format!("host-000{}", self.home + offset + 1));
        }
        self.shell.ok(&line).out
    }

    fn state(&self) -> State {
        State::clone(&self.lab.cluster.daemons[self.home].as_ref().unwrap().store.view().state)
    }

    async fn await_output(&self, line: &str, part: &str) {
        eventually(async || {
            let output = self.run(&format!("{line} -o json"));
            if output.contains(part) { Ok(()) } else { Err(format!("{line}: {output}")) }
        })
        .await;
    }

    /// Creates the cases' VMs, and leaves only `TARGET` open.
    fn create_vms(&self, cases: &[&Case]) {
        for number in 1..=6 {
            self.run(&format!("host cordon host-000{number}"));
        }
        for role in ["HOME", "DRAINED", "LOST", "TARGET"] {
            self.run(&format!("host uncordon {role}"));
            for (_, _, arguments, ..) in cases.iter().filter(|(_, host, ..)| *host == role) {
                self.run(&format!("vm create {arguments}"));
            }
            if role != "TARGET" {
                self.run(&format!("host cordon {role}"));
            }
        }

        self.run("volume create data --size 1G");
        self.run("vm create model --image small");
        self.run("snapshot create model base");
    }

    fn back_up_model(&self) {
        self.shell.write("password", "only-for-this-test");
        let url = self.shell.path("store");
        self.run("secret init");
        self.run(&format!(
            "store create nas {} --password-file password --no-cluster-backups",
            url.display()
        ));
        self.run("backup create model");
    }

    /// Waits until all work is done, and checks that none has failed.
    async fn assert_success(&self) {
        eventually(async || {
            let state = self.state();
            // A pilot may meet a download of the damaged file.
            for row in state.operations.values().filter(|row| !row.name().starts_with("pilot")) {
                assert!(
                    row.failures == 0 && (row.status == Status::Done || !row.status.is_final()),
                    "{row:?}"
                );
            }
            for row in state.replicas.values() {
                assert_eq!(row.problem, None);
            }

            let unfinished: Vec<_> = state.unfinished_operations().collect();
            let waits: Vec<_> = state.vms.keys().filter_map(|vm| state.awaited(*vm)).collect();
            let has_replicas = state.replicas.values().all(|row| row.complete.is_some());
            match unfinished.is_empty() && waits.is_empty() && has_replicas {
                true => Ok(()),
                false => Err(format!("{unfinished:?} {waits:?} replicas: {has_replicas}")),
            }
        })
        .await;
    }
}

/// Keeps the images or disks slow until each case shows its wait, and for `time` after that.
async fn check(slow: Slow, time: Duration) {
    let is_long = !time.is_zero();
    let cases = CASES.iter().chain(LONG_CASES.iter().filter(|_| is_long));
    let cases: Vec<_> = cases.filter(|(causes, ..)| causes.contains(&slow)).collect();

    let mut cluster = Cluster::start(3, 6).await;
    let mut images = Vec::new();
    match slow {
        Slow::Images => {
            (cluster.home, images) = slow_images::create(&cluster.lab, &cluster.shell).await
        }
        Slow::Disks => {
            cluster.shell.write("cd.iso", &format!("{0}CD001{0}", "\0".repeat(32_769)));
            cluster.run("image create cd --iso cd.iso");
            cluster.run("image create slow --raw small.raw");
        }
    }
    cluster.create_vms(&cases);
    cluster.run("setting set vm-operations-workers 20");
    cluster.run("setting set migrations-per-host 5");
    if is_long {
        cluster.back_up_model();
        cluster.run("setting set operation-deadline-ms 40000");
        cluster.run("setting set migration-deadline-ms 40000");
        cluster.run("setting set migration-deadline-ms-per-gib 0");
    }

    let mut brakes = Vec::new();
    for (image, pilot) in
        images.into_iter().zip(["pilot-1 --image slow", "pilot-2 --image small --cdrom cd"])
    {
        let request = || drop(cluster.run(&format!("vm create {pilot} --async")));
        brakes.push(image.trickle(Duration::from_secs(2), request));
    }
    if slow == Slow::Disks {
        cluster.disks.send_replace(DiskSpeed::Slow);
    }

    for (.., command, _) in cases.iter().filter(|(.., command, _)| !command.is_empty()) {
        cluster.run(&format!("{command} --async"));
    }
    if is_long {
        cluster.lab.cluster.stop_node((cluster.home + 2) % 3).await;
    }
    let reason = match slow {
        Slow::Images => "is being copied to the",
        Slow::Disks => "its disks are being written",
    };
    for (.., shown_by) in cases.iter().filter(|(.., shown_by)| !shown_by.is_empty()) {
        cluster.await_output(shown_by, reason).await;
    }
    tokio::time::sleep(time).await;

    drop(brakes);
    cluster.disks.send_replace(DiskSpeed::Fast);
    cluster.assert_success().await;
    cluster.lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn operations_wait_for_images() {
    check(Slow::Images, Duration::ZERO).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn operations_wait_for_disks() {
    check(Slow::Disks, Duration::ZERO).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long: images and disks outlast the deadlines, and the timeout of a call"]
async fn operations_wait_for_minutes() {
    // The nodes run in this process, so it needs the backup program on its path.
    let programs = Path::new(env!("CARGO_BIN_EXE_novacron")).parent().unwrap().to_str().unwrap();
    let path = std::env::var("PATH").unwrap();
    if !path.starts_with(programs) {
        let mut test = Command::new(std::env::current_exe().unwrap());
        test.args(["--ignored", "--exact", std::thread::current().name().unwrap()]);
        assert!(test.env("PATH", format!("{programs}:{path}")).status().unwrap().success());
        return;
    }

    check(Slow::Images, Duration::from_secs(60)).await;
    check(Slow::Disks, Duration::from_millis(domain::limit::DRIVER_CALL_MS_MAX + 10_000)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn stalled_disks_miss_the_deadline_and_do_not_block_a_deletion() {
    let cluster = Cluster::start(1, 1).await;
    cluster.run("setting set operation-deadline-ms 3000");
    cluster.disks.send_replace(DiskSpeed::Stalled);

    cluster.run("vm create web --image small --async");
    cluster.await_output("operation list -l vm=web", "the deadline passed").await;
    cluster.await_output("vm get web", "its disks are being written, 1 MiB so far").await;

    cluster.run("setting set operation-deadline-ms 100000");
    cluster.run("vm delete web");
    cluster.lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn live_migration_from_a_qemu_that_loses_writes_must_be_accepted() {
    let cluster = Cluster::start(1, 2).await;
    cluster.run("host cordon TARGET");
    cluster.run("vm create on --image small");
    cluster.run("vm create off --image small --stopped");
    cluster.run("host uncordon TARGET");
    let warns = |line: &str| cluster.shell.ok(line).err.contains("can lose writes");
    assert!(!warns("vm migrate on --dry-run"));

    let state = cluster.state();
    let host = state.host_of(state.vms.values().next().unwrap()).unwrap();
    let report = host.cpu_report(Cpus { loses_writes: true, ..host.cpus().clone() });
    let store = &cluster.lab.cluster.daemons[0].as_ref().unwrap().store;
    store.propose_as_node(envelope::Command::Host(report.unwrap())).await.unwrap();

    assert!(warns("vm migrate on --dry-run"));
    assert!(!warns("vm migrate off"));
    cluster.shell.check(&[("host drain host-0001", 1, "`--accept-loss lost_writes`")]);
    assert!(warns("host drain host-0001 --accept-loss lost_writes"));
    cluster.lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long: restarts a node during a download"]
async fn download_resumes_after_a_broken_connection() {
    let mut cluster = Cluster::start(3, 6).await;
    let (home, mut images) = slow_images::create(&cluster.lab, &cluster.shell).await;
    cluster.home = home;

    let create =
        |name| drop(cluster.run(&format!("vm create {name} --image slow --host TARGET --async")));
    let _brake = images.remove(0).trickle(Duration::from_secs(10), || create("pilot"));
    create("web");
    cluster.await_output("vm get web", "is being copied to the").await;

    cluster.lab.cluster.stop_node(home).await;
    cluster.lab.cluster.start_node(home).await.unwrap();
    cluster.await_output("operation list -l vm=web", "\"status\": \"done\"").await;
    cluster.assert_success().await;
    cluster.lab.cluster.stop().await;
}
