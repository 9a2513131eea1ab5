//! Rented VMs on a network, with simulated gates. Each row is a command, its exit code and a part of its output.

use eventually::until;
use serde_json::Value;

use crate::{harness::Lab, money::cost_cli::add_provider, shell::Shell};

const RENTED: &str = "--image tiny --memory 64 --rent 0.05/h --host-label provider=cloud";

async fn start(account: &str) -> (Lab, Shell) {
    let lab = Lab::start_with_networks(1, 2).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    add_provider(&shell, account).await;
    shell.ok("network create shop");
    (lab, shell)
}

/// Waits until a VM's tunnel is up, and returns its gate.
async fn gate_of(shell: &Shell, vm: &str) -> String {
    let tunnel = || {
        let vm: Value =
            serde_json::from_str(&shell.ok(&format!("vm get {vm} -o json")).out).unwrap();
        vm["tunnel"].clone()
    };
    until("the tunnel is not up", async || tunnel()["status"] == "up").await;
    tunnel()["gate"].as_str().unwrap().to_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn rented_vm_has_a_gate_that_is_drained_like_a_vm() {
    let (lab, shell) = start("cloud-of-a-gate").await;
    shell.ok(&format!("vm create web {RENTED} --nic shop --publish 8080:80 --label app=web"));
    shell.ok(&format!("vm create worker {RENTED} --nic shop"));
    let first = gate_of(&shell, "web").await;
    let second = gate_of(&shell, "worker").await;
    assert_ne!(first, second, "tunnels are spread");

    shell.check(&[
        ("vm create db --image tiny --memory 64 --nic shop --label app=db", 0, ""),
        ("firewall create postgres --to app=db --from app=web --port 5432", 0, ""),
        ("network why web db:5432", 0, "only the cloud's firewall protects its public address"),
        ("network why worker db:5432", 3, "worker has no label app"),
        ("network why 192.0.2.7 web:8080", 0, "YES"),
        ("vm exec web -- true", 1, "carries no packets"),
        (&format!("host cordon {first}"), 0, ""),
    ]);
    assert_eq!(gate_of(&shell, "web").await, first, "a cordon moves nothing");

    shell.ok(&format!("host drain {first}"));
    assert_eq!(gate_of(&shell, "web").await, second);

    shell.ok("vm delete db --now");
    shell.ok(&format!("host drain {second}"));
    assert_eq!(gate_of(&shell, "web").await, second, "the last gate stays");

    shell.ok(&format!("host uncordon {first}"));
    assert_eq!(gate_of(&shell, "worker").await, first);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn nics_that_a_machine_cannot_have_are_refused() {
    let (lab, shell) = start("cloud-of-refused-nics").await;
    shell.ok("network create vault --private");
    shell.ok("network create lab");
    let create = |nics: &str| format!("vm create web {RENTED} {nics}");

    shell.check(&[
        (&create("--nic vault"), 2, "is private, but a rented machine reaches the internet"),
        (&create("--nic shop --nic lab"), 2, "several NICs"),
        (&create("--nic nat --publish 80"), 2, "published ports on `nat`"),
        (&create("--nic shop"), 0, ""),
        ("vm update web --nic lab", 2, "gets its NIC when it is launched"),
        ("vm update web --nic nat", 2, "gets its NIC when it is launched"),
        ("vm update web --publish 80", 0, ""),
        (&format!("vm create plain {RENTED} --nic nat"), 0, ""),
        ("vm update plain --nic shop", 2, "gets its NIC when it is launched"),
    ]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn provider_check_passes_no_tunnel_that_carries_no_packets() {
    let (lab, shell) = start("cloud-of-a-checked-tunnel").await;

    shell.check(&[
        ("provider check cloud --image tiny --nic shop --yes", 0, "its gate is a simulated host"),
        ("provider check cloud --image tiny --nic nat --yes", 2, "has no tunnel to `nat`"),
    ]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn group_bursts_onto_its_network() {
    let (lab, shell) = start("cloud-of-a-burst").await;
    shell.check(&[
        ("vm-group create web --image tiny --nic shop --rent 0.05/h --health agent --publish 8080:80", 0, ""),
        ("vm-group wait web", 0, ""),
        ("host cordon host-0001", 0, ""),
        ("host cordon host-0002", 0, ""),
        ("vm-group update web --min 2 --max 2", 0, ""),
        ("vm-group wait web", 0, "has 2 healthy VMs"),
        ("vm list -o json", 0, "\"tunnel\""),
    ]);

    until("a member does not serve", async || {
        shell.run("network why 192.0.2.7 web:8080").code == Some(0)
    })
    .await;
    lab.cluster.stop().await;
}

/// The NIC of a VM, and everything that leads to it.
fn nic_of(shell: &Shell, vm: &str) -> Value {
    let vm: Value = serde_json::from_str(&shell.ok(&format!("vm get {vm} -o json")).out).unwrap();
    serde_json::json!([vm["nicAddresses"], vm["spec"]["nics"], vm["spec"]["publish"]])
}

#[tokio::test(flavor = "multi_thread")]
async fn vm_takes_its_nic_to_a_cloud_and_home_again() {
    // Without an endpoint, the cloud's machines have no disks to copy.
    let (lab, shell) = start("").await;
    shell.check(&[
        ("network create vault --private", 0, ""),
        ("address pool set public --range 203.0.113.10-203.0.113.19", 0, ""),
        ("vm create db --image tiny --memory 64 --nic shop,bandwidth=10mbit --publish 5432 --label app=db", 0, ""),
        ("address create front --pool public --vm db --accept-loss firewall", 0, ""),
        ("vm create web --image tiny --memory 64 --nic shop --label app=web", 0, ""),
        ("vm create safe --image tiny --memory 64 --nic vault", 0, ""),
        ("vm create twice --image tiny --memory 64 --nic shop --nic vault", 0, ""),
        ("firewall create postgres --to app=db --from app=web --port 5432", 0, ""),
        ("vm migrate safe --to cloud --keep-nic", 1, "its network is private"),
        ("vm migrate twice --to cloud --keep-nic", 1, "with --drop-nic it leaves its networks"),
        ("vm migrate safe --to cloud --dry-run", 0, "VM safe leaves network vault"),
        ("vm migrate db --to cloud --dry-run --drop-nic", 0, "VM db leaves network shop"),
        ("vm migrate db --to cloud --dry-run --keep-nic", 0, "It would keep its NIC"),
    ]);
    let nic = nic_of(&shell, "db");
    let check_holder = |vm: &str| {
        assert_eq!(nic_of(&shell, vm), nic);
        let address: Value =
            serde_json::from_str(&shell.ok("address get front -o json").out).unwrap();
        assert_eq!(address["vm"], vm);
    };

    shell.ok("vm migrate db --to cloud --check agent");
    gate_of(&shell, "db").await;
    check_holder("db");
    shell
        .check(&[("network why web db:5432", 0, "db is rented"), ("network why web db:22", 3, "")]);

    shell.check(&[
        ("vm update db --rent 0.04/h", 0, ""),
        ("vm migrate db --to cloud --dry-run", 0, "rises from 0.04/h to 0.05/h"),
    ]);

    // A rented VM keeps its NIC by default.
    shell.ok("vm migrate db --to-own --check tcp:5432");
    check_holder("db");
    assert!(!shell.ok("vm list -o json").out.contains("\"tunnel\""), "a passive VM has no tunnel");

    shell.check(&[
        ("vm update db --publish 5432 --publish 2222:22", 0, ""),
        ("firewall delete postgres --yes", 0, ""),
        ("vm stop db", 0, ""),
        (
            "vm activate db-before-own --accept-loss firewall",
            0,
            "db.default.internal does not lead to VM db-before-own",
        ),
        ("vm get db -o json", 0, "2222:22"),
    ]);
    check_holder("db-before-own");

    shell.ok("vm delete db db-before-own --now --yes");
    shell.check(&[
        ("vm get db-before-cloud", 0, "the VM that replaced it is gone"),
        ("vm activate db-before-cloud", 0, "does not get external address front and port 5432"),
    ]);
    assert_eq!(nic_of(&shell, "db-before-cloud")[0], nic[0]);
    lab.cluster.stop().await;
}
