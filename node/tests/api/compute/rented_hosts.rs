//! Rented hosts at a simulated cloud. Each row is a command, its exit code and a part of its output.

use actors::rented_host::{PROGRAMS_PATH, SETUP_PATH};
use cloud::{Fault, Simulated};
use eventually::{blocking, until};
use http::{Method, StatusCode};
use novacron::dev::RentedNodes;
use serde_json::Value;

use crate::{harness::Lab, money::cost_cli::add_provider, shell::Shell, transports::rest_at};

const RENT: &str = "host rent cloud --vcpus 2 --memory 4G --disk 20G --image tiny --for default";

fn json(shell: &Shell, line: &str) -> Value {
    serde_json::from_str(&shell.ok(&format!("{line} -o json")).out).unwrap()
}

fn status(shell: &Shell) -> String {
    shell.ok("host rentals -o csv --no-headers --columns status,message").out
}

/// Runs the machines' nodes until the host is ready.
async fn await_ready(lab: &Lab, shell: &Shell, nodes: &mut RentedNodes) {
    until("the host is not ready", async || {
        nodes.reconcile(&lab.cluster).await.unwrap();
        status(shell).starts_with("ready") && json(shell, "host get cloud-1")["status"] == "ready"
    })
    .await;
}

async fn with_provider(node_count: usize, account: &str) -> (Lab, Shell) {
    let lab = Lab::start_with_networks(node_count, node_count).await;
    lab.await_voters(node_count).await;
    lab.create_image("tiny").await;

    let shell = Shell::new(&lab);
    Simulated::shared(account, "sim-1").skip_transitions();
    add_provider(&shell, account).await;
    (lab, shell)
}

async fn start(account: &str) -> (Lab, Shell, RentedNodes) {
    let (lab, shell) = with_provider(1, account).await;
    shell.check(&[
        (RENT, 1, "provider update cloud --trust-hosts"),
        ("provider update cloud --trust-hosts", 0, "owns the cluster"),
        (&format!("{RENT} --dry-run"), 0, "costs 0.028/h until it is returned, as a medium-2"),
        (&format!("{RENT} --async"), 0, ""),
    ]);
    let mut nodes = RentedNodes::default();
    await_ready(&lab, &shell, &mut nodes).await;
    (lab, shell, nodes)
}

#[tokio::test(flavor = "multi_thread")]
async fn vm_goes_to_a_rented_host_and_comes_home_with_its_return() {
    let (lab, shell, nodes) = start("cloud-of-a-host").await;
    let cloud = Simulated::shared("cloud-of-a-host", "sim-1");

    shell.check(&[
        ("network create shop", 0, ""),
        ("vm create erp --image tiny --memory 64 --nic shop", 0, ""),
        ("vm migrate erp --to cloud-1", 0, ""),
        ("vm delete cloud-1 -p rented-hosts", 1, "host return cloud-1"),
        (&format!("{RENT} --name other --until 1h --dry-run"), 0, "host other costs"),
        ("host rentals --columns name,for -o csv", 0, "cloud-1,default"),
        ("host return host-0001", 4, "there is no rented host host-0001"),
        ("host cordon host-0001", 0, ""),
        ("host return cloud-1 --timeout 3s", 7, "it has VM default/erp"),
        ("host return cloud-1 --discard-disks", 1, "cannot be discarded"),
        ("host keep cloud-1 --until 2d", 0, "is kept until"),
        ("host uncordon host-0001", 0, ""),
    ]);
    assert_eq!(cloud.billed_machines().len(), 1);

    shell.check(&[
        ("host return cloud-1", 0, "host cloud-1 returned"),
        ("host get cloud-1", 4, "no host"),
    ]);
    assert_eq!(json(&shell, "vm get erp")["host"], "host-0001");
    assert_eq!(cloud.billed_machines(), []);
    assert!(
        shell.run("doctor").out.contains("returned host cloud-1 had the key of the present CA")
    );
    nodes.stop().await;
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn volume_holds_up_the_idle_return_until_it_is_purged() {
    let (lab, shell, nodes) = start("cloud-of-a-volume").await;
    shell.check(&[
        (&format!("{RENT} --dry-run"), 0, "Host cloud-1 is rented already"),
        ("vm create erp --image tiny --memory 64", 0, ""),
        ("vm migrate erp --to cloud-1", 0, ""),
        ("volume create data --size 16M", 0, ""),
        ("vm attach erp data", 0, ""),
        ("vm detach erp data", 0, ""),
        ("vm reboot cloud-1 -p rented-hosts --force", 1, "lose their power with it: 1"),
        ("vm reboot cloud-1 -p rented-hosts --force --accept-loss power", 0, ""),
        ("vm migrate erp --to host-0001", 0, ""),
        ("setting set rented-host-idle-ms 1", 0, ""),
    ]);

    for (expected, remedy) in [
        ("but it has volume default/data", "volume delete data"),
        ("but it keeps the deleted volume default/data", "volume purge data"),
    ] {
        blocking::until(expected, || status(&shell).contains(expected));
        shell.ok(remedy);
    }
    blocking::until("the host is not returned", || status(&shell).starts_with("ended"));
    nodes.stop().await;
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn discarding_names_the_vms_that_lose_their_replica() {
    let (lab, shell, nodes) = start("cloud-of-a-replica").await;
    shell.check(&[
        ("cluster mark-far cloud-1 --replicas", 0, ""),
        ("vm create db --image tiny --memory 64 --disk 16M", 0, ""),
        ("backup-policy set mirror --replica", 0, ""),
    ]);
    blocking::until("there is no replica", || {
        shell.ok("replica list -o csv --no-headers --columns host,state").out.contains("cloud-1,ok")
    });

    shell.check(&[
        ("host rentals", 0, "stays for the replica of VM default/db"),
        (
            "credential create ci --role operator --project rented-hosts",
            2,
            "has the machines of rented hosts",
        ),
        ("host return cloud-1 --discard-disks --dry-run", 0, "VM default/db loses its replica"),
        ("host return cloud-1 --discard-disks", 1, "`--accept-loss replica`"),
        (
            "host return cloud-1 --discard-disks --accept-loss replica",
            0,
            "VM default/db loses its replica",
        ),
    ]);
    nodes.stop().await;
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn setup_and_programs_need_the_password_of_a_machine() {
    let lab = Lab::start(1, 0, 0).await;
    for path in [SETUP_PATH, PROGRAMS_PATH] {
        assert_eq!(
            rest_at(&lab, 0, Method::GET, path, None).await.0,
            StatusCode::UNAUTHORIZED,
            "{path}"
        );
    }
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn provider_fences_a_silent_host() {
    let (lab, shell, nodes) = start("cloud-of-a-silent-host").await;
    let cloud = Simulated::shared("cloud-of-a-silent-host", "sim-1");
    shell.check(&[
        ("setting set far-fencing-after-ms 10000", 0, ""),
        ("vm create web --image tiny --memory 64 --failover rebuild", 0, ""),
        ("vm migrate web --to cloud-1", 0, ""),
    ]);

    cloud.set_credentials_expired(true);
    nodes.stop().await;
    blocking::until("no stop is requested", || {
        status(&shell).contains("its VMs wait until the provider")
    });
    assert_eq!(json(&shell, "vm get web")["phase"], "unknown");

    cloud.set_credentials_expired(false);
    shell.ok("provider update cloud --credentials token");
    blocking::until("the VM does not fail over", || {
        json(&shell, "vm get web")["host"] == "host-0001"
    });

    let mut nodes = RentedNodes::default();
    await_ready(&lab, &shell, &mut nodes).await;
    assert_eq!(cloud.billed_machines().len(), 1);
    nodes.stop().await;
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long: each step waits for an election and a zone's lease"]
async fn leader_is_lost_at_each_step_and_one_machine_is_rented() {
    let (mut lab, shell) = with_provider(3, "cloud-of-lost-leaders").await;
    let cloud = Simulated::shared("cloud-of-lost-leaders", "sim-1");
    let mut nodes = RentedNodes::default();
    shell.ok("provider update cloud --trust-hosts");
    cloud.inject(Fault::LoseResponse);

    for (command, goal) in [(RENT, "ready"), ("host return cloud-1", "ended")] {
        shell.ok(&format!("{command} --async"));
        let mut last = String::new();
        while !last.starts_with(goal) {
            let leader = lab.leader().await;
            lab.cluster.stop_node(leader).await;
            until("there is no next step", async || {
                _ = nodes.reconcile(&lab.cluster).await;
                assert!(cloud.billed_machines().len() <= 1);
                status(&shell) != last
            })
            .await;

            last = status(&shell);
            lab.cluster.start_node(leader).await.unwrap();
            lab.await_voters(3).await;
        }
    }

    assert_eq!((cloud.billed_machines().len(), cloud.duplicate_count()), (0, 0));
    assert_eq!(json(&shell, "cluster status")["nodes"].as_array().unwrap().len(), 3);
    nodes.stop().await;
    lab.cluster.stop().await;
}
