//! Migrations between two clusters with simulated hosts, through the command line. Each cluster has a credential for
//! the project `shop` of the other.

mod clouds;
mod dns_program;
mod rights;
mod standby;

use std::sync::{Arc, OnceLock};

use actors::LocalHost;
use drivers::simulator::{Options, Simulator};
use eventually::eventually;

use crate::{harness::Lab, shell::Shell};

struct Site {
    lab: Lab,
    shell: Shell,
}

impl Site {
    async fn start(nodes: usize) -> Site {
        Site::of(Lab::start(nodes, nodes, 0).await)
    }

    fn of(lab: Lab) -> Site {
        let shell = Shell::new(&lab);
        shell.ok("secret init");
        shell.ok("project create shop");
        Site { lab, shell }
    }

    /// Makes `other` a provider with this name.
    fn add_peer(&self, name: &str, other: &Site) {
        let file = self.lab.directory().join(format!("{name}.json"));
        let file = file.display();
        other.shell.ok(&format!(
            "credential create peer-{} --role operator --project shop --access-out {file}",
            fastrand::u32(..)
        ));
        self.shell.ok(&format!(
            "provider create {name} --kind novacron --credentials {file} --vcpus-max 8 --price-max 1.00/h"
        ));
    }

    async fn await_output(&self, line: &str, part: &str) {
        eventually(async || {
            let output = self.shell.run(line);
            let text = output.out + &output.err;
            text.contains(part).then_some(()).ok_or(format!("{line}: no {part:?} in {text}"))
        })
        .await;
    }

    /// Creates `web`, whose guest writes 3 MiB between two snapshots.
    fn create_busy_vm(&self) {
        self.shell.write("vmlinuz", "\0\x01kernel");
        self.shell.ok("image create busy --kernel vmlinuz");
        self.shell.ok("vm create web -p shop --image busy --disk 8 --cmdline simulate.layer_mib=3");
    }

    /// Begins a migration that takes several seconds. Returns its operation once blocks are being sent.
    async fn begin_slow_migration(&self) -> String {
        let accepted = self.shell.ok("vm migrate web -p shop --to muc --bandwidth 1 --async").out;
        let operation = accepted.trim().to_owned();
        self.await_output(&format!("operation get {operation}"), "sending snapshot").await;
        operation
    }
}

async fn sites(nodes: usize) -> (Site, Site) {
    let (ber, muc) = tokio::join!(Site::start(nodes), Site::start(nodes));
    ber.add_peer("muc", &muc);
    muc.add_peer("ber", &ber);
    ber.lab.create_image("tiny").await;
    (ber, muc)
}

const PHASE: &str = "vm list -p shop -o csv --no-headers --columns name,phase";

#[tokio::test(flavor = "multi_thread")]
async fn vm_migrates_to_another_cluster_and_back() {
    let (ber, muc) = sites(1).await;
    ber.shell.check(&[
        ("vm create web -p shop --image tiny --disk 8 --label tier=web", 0, ""),
        ("vm migrate web -p shop --to cluster:ham", 4, "there is no cluster ham"),
        ("vm migrate web -p shop --to cluster:muc/other", 4, "it has shop"),
        ("snapshot create web bare -p shop", 0, ""),
        ("volume create data --size 8 -p shop", 0, ""),
        ("vm attach web data -p shop", 0, ""),
        ("vm migrate web -p shop --keep 1d", 2, "only for a migration to another cluster"),
        ("vm migrate web -p shop --to muc --keep 400d", 2, "keep_seconds"),
        ("vm migrate web -p shop --to muc --map-network nat=lan", 1, "lan"),
        ("vm migrate web -p shop --to muc --dry-run", 0, "can be migrated"),
    ]);
    muc.shell
        .check(&[("vm get web -p shop", 4, ""), ("volume create data --size 8 -p shop", 0, "")]);
    ber.shell.check(&[("vm migrate web -p shop --to muc", 1, "volume data exists already")]);
    muc.shell.ok("volume delete data -p shop");
    ber.shell.check(&[
        ("vm migrate web -p shop --to muc", 0, "migrated"),
        (PHASE, 0, "web,passive"),
        ("vm get web -p shop", 0, "it is active in cluster muc, and this copy is kept until"),
        ("vm start web -p shop", 1, "is a passive copy"),
        ("vm activate web -p shop", 1, "cluster muc has VM web"),
    ]);
    muc.shell.check(&[
        (PHASE, 0, "web,running"),
        ("snapshot list web -p shop", 0, "bare"),
        ("volume list -p shop -o csv --columns name,vm", 0, "data,web"),
        ("vm update web -p shop --label tier=gold", 0, ""),
        ("vm migrate web -p shop --to ber --keep 0", 0, "migrated"),
    ]);
    ber.shell.check(&[(PHASE, 0, "web,running"), ("vm get web -p shop -o json", 0, "gold")]);
    muc.await_output("vm get web -p shop", "there is no VM").await;
    tokio::join!(ber.lab.cluster.stop(), muc.lab.cluster.stop());
}

#[tokio::test(flavor = "multi_thread")]
async fn arriving_volume_replaces_its_deleted_older_copy() {
    let (ber, muc) = sites(1).await;
    ber.shell.check(&[
        ("vm create web -p shop --image tiny", 0, ""),
        ("volume create data --size 8 -p shop", 0, ""),
        ("vm attach web data -p shop", 0, ""),
        ("vm migrate web -p shop --to muc", 0, "migrated"),
    ]);
    muc.shell.check(&[
        ("vm delete web -p shop --now", 0, ""),
        ("volume delete data -p shop", 0, "brings it back"),
    ]);

    // The migration is refused until the other cluster has learnt of the activation.
    ber.shell.ok("vm activate web -p shop");
    ber.await_output("vm migrate web -p shop --to muc --dry-run", "can be migrated").await;
    ber.shell.check(&[("vm migrate web -p shop --to muc", 0, "migrated")]);
    muc.shell.check(&[
        ("volume list -p shop -o csv --columns name,vm", 0, "data,web"),
        ("volume undelete data -p shop --name old", 4, "no deleted volume"),
    ]);
    tokio::join!(ber.lab.cluster.stop(), muc.lab.cluster.stop());
}

#[tokio::test(flavor = "multi_thread")]
async fn vm_migrates_live_once_the_target_allows_it() {
    let (ber, muc) = sites(1).await;
    ber.shell.check(&[
        ("vm create web -p shop --image tiny --disk 8", 0, ""),
        ("vm migrate web -p shop --to muc --live", 1, "setting set live-from-clusters 1"),
    ]);
    for (from, to, name) in [(&ber, &muc, "muc"), (&muc, &ber, "ber")] {
        to.shell.ok("setting set live-from-clusters 1");
        from.shell.check(&[
            (&format!("vm migrate web -p shop --to {name} --live"), 0, "migrated"),
            (PHASE, 0, "web,passive"),
        ]);
        to.shell.check(&[(PHASE, 0, "web,running")]);
    }
    ber.shell.check(&[
        ("vm update web -p shop --memory 96", 0, ""),
        ("vm migrate web -p shop --to muc --live", 1, "waits for a reboot"),
    ]);
    tokio::join!(ber.lab.cluster.stop(), muc.lab.cluster.stop());
}

#[tokio::test(flavor = "multi_thread")]
async fn interrupted_migration_continues_or_is_rolled_back() {
    let (mut ber, mut muc) = sites(1).await;
    ber.create_busy_vm();
    let operation = ber.begin_slow_migration().await;
    muc.shell.check(&[
        (PHASE, 0, "web,passive"),
        ("vm activate web -p shop", 1, "cluster ber has VM web"),
    ]);
    ber.shell.check(&[
        ("vm delete web -p shop", 1, "is migrating between clusters"),
        (&format!("operation cancel {operation}"), 0, ""),
    ]);
    muc.await_output("vm get web -p shop", "there is no VM").await;

    ber.await_output("vm migrate web -p shop --to muc --dry-run", "can be migrated").await;
    let operation = ber.begin_slow_migration().await;
    for site in [&mut muc, &mut ber] {
        site.lab.cluster.stop_node(0).await;
        site.lab.cluster.start_node(0).await.unwrap();
    }
    ber.await_output(&format!("operation get {operation}"), "done").await;
    muc.shell.check(&[(PHASE, 0, "web,running")]);

    // The cluster that has the VM is lost.
    muc.lab.cluster.stop().await;
    ber.shell.check(&[
        ("vm activate web -p shop", 0, "must run in no other cluster"),
        ("vm start web -p shop", 0, "started"),
    ]);
    ber.lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn migration_waits_for_space_at_the_target() {
    let simulator = Arc::new(OnceLock::new());
    let cell = simulator.clone();
    let hook = move |host: &mut LocalHost| {
        let driver: &Arc<Simulator> =
            cell.get_or_init(|| Arc::new(Simulator::new(Options::default(), host.boot)));
        host.driver = driver.clone();
        host.guard = Some(driver.clone());
    };
    let (ber, muc) = tokio::join!(Site::start(1), Lab::start_with_hook(1, 1, Arc::new(hook)));
    let (muc, simulator) = (Site::of(muc), simulator.get().unwrap());
    ber.add_peer("muc", &muc);
    ber.create_busy_vm();
    let operation = format!("operation get {}", ber.begin_slow_migration().await);
    simulator.set_disk_full(true);
    ber.await_output(&operation, "disk is full").await;
    simulator.set_disk_full(false);
    muc.await_output(PHASE, "web,running").await;
    tokio::join!(ber.lab.cluster.stop(), muc.lab.cluster.stop());
}

#[tokio::test(flavor = "multi_thread")]
async fn peer_follows_the_manual_to_a_new_ca() {
    let (ber, mut muc) = sites(1).await;
    let file = ber.lab.directory().join("muc.json");
    let file = file.display();
    muc.shell.check(&[("cluster rotate-ca", 0, "peer-")]);
    ber.shell.check(&[
        ("vm create early -p shop --image tiny", 0, ""),
        ("vm create late -p shop --image tiny", 0, ""),
        ("vm migrate early -p shop --to muc", 0, "migrated"),
        (&format!("--access {file} vm list"), 0, "early"),
        (&format!("provider update muc --credentials {file}"), 0, ""),
    ]);
    muc.shell.ok("cluster rotate-ca --finish");
    // A restart ends the connections that began with the old CA.
    muc.lab.cluster.stop_node(0).await;
    muc.lab.cluster.start_node(0).await.unwrap();
    ber.await_output("vm migrate late -p shop --to muc", "migrated").await;
    muc.shell.check(&[(PHASE, 0, "early,running\nlate,running")]);
    tokio::join!(ber.lab.cluster.stop(), muc.lab.cluster.stop());
}
