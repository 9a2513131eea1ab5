//! Starts the clusters of provision/tests/test_lab.py, and makes an image of a real guest.

use std::{path::Path, process::Command, time::Duration};

use eventually::Wait;
use novacron_lab::{Cluster, ClusterOptions, Guest, Hosts};
use tokio::task::JoinHandle;

use crate::{
    compute::{guest_access::User, real::type_at_console},
    harness::{cluster, cluster_of, get, guest, options, programs, start},
    ticking_guest::can_run,
};

/// The exit code of `provision/dev/run` if a tool is missing.
const UNAVAILABLE: i32 = 69;

fn start_pytest(cluster: &Cluster, test: &str) -> JoinHandle<()> {
    let store = tempfile::tempdir().unwrap();
    let mut pytest =
        Command::new(Path::new(env!("CARGO_MANIFEST_DIR")).join("../provision/dev/run"));
    pytest.args(["test", &format!("tests/test_lab.py::{test}")]).env("PROGRAMS", programs());
    pytest.env("TEST_CLUSTER_ACCESS", cluster.access_file());
    tokio::task::spawn_blocking(move || {
        let status = pytest.env("TEST_BACKUP_URL", store.path()).status().unwrap();
        assert!(matches!(status.code(), Some(0 | UNAVAILABLE)), "{status}");
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn apply_and_watch_outlast_the_leader() {
    if !novacron_lab::isolate_test() {
        return;
    }
    let mut cluster = cluster(Hosts::Simulated).await;
    cluster.await_voters(3).await.unwrap();
    let (client, pytest) =
        (cluster.client().unwrap(), start_pytest(&cluster, "test_leader_is_killed"));

    // Poll often, to kill the leader before the apply ends.
    let wait = Wait::start().every(Duration::from_millis(20));
    while get(&client, "many-20").await.is_err() && !pytest.is_finished() {
        wait.pause("many-20 does not exist").await;
    }

    let leader = cluster.leader().await.unwrap().unwrap();
    cluster.kill(leader).unwrap();
    tokio::time::sleep(Duration::from_secs(3)).await;
    cluster.start_node(leader).unwrap();
    pytest.await.unwrap();
}

/// Runs a test on one real host that has the image `python`.
async fn check_with_real_guests(test: &str) {
    if !can_run(test) {
        return;
    }
    let cluster = start(ClusterOptions { nodes: 1, networks: true, ..options(Hosts::Real) }).await;
    let initrd = guest().initrd.with_file_name("initrd-python.cpio");
    if !initrd.exists() {
        return println!("SKIPPED {test}: run provision/dev/run install");
    }
    Guest { initrd, ..guest().clone() }.import(&cluster, "python").unwrap();
    start_pytest(&cluster, test).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn example_is_applied_and_configured() {
    check_with_real_guests("test_example_with_real_guests").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn ansible_connects_by_agent_and_ssh() {
    check_with_real_guests("test_both_connections_reach_a_real_guest").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn image_of_a_vm_has_what_its_guest_wrote() {
    const SECTOR: &str = "/dev/vda bs=512 count=1";
    if !can_run("an image of a VM") {
        return;
    }
    let cluster = cluster_of(1, Hosts::Real).await;
    let user = User::new(&cluster);
    let boot = |vm: &str, image: &str, command: &str| {
        let options = "--memory 128 --root-disk 200 --nic none --no-ssh-keys";
        user.check(&format!("novacron vm create {vm} --image {image} {options}"), 0, &[]);
        let prints = |_| type_at_console(&cluster, vm, &format!("{command}\n")).contains("mark-42");
        user.until(&format!("novacron vm logs {vm}"), "GUEST-UP");
        assert!((0..20).any(prints), "{vm}: {command}");
    };
    user.check(&format!("novacron image create disk --raw {}", guest().disk.display()), 0, &[]);
    boot(
        "first",
        "disk",
        &format!(
            "echo mark-$((40 + 2)) | dd of={SECTOR} seek=400000 && sync && dd if={SECTOR} skip=400000"
        ),
    );
    user.check(
        "novacron image create golden --from-vm first",
        0,
        &["warning: VM first is running"],
    );
    assert_eq!(user.run("novacron snapshot list first -o json"), (0, "[]\n".to_owned()));
    user.check("novacron vm delete first --now", 0, &[]);
    boot("second", "golden", &format!("dd if={SECTOR} skip=400000"));
}
