//! Boots an ordinary Debian 12 cloud image.

use std::{
    path::PathBuf,
    process::Command,
    time::{Duration, Instant},
};

use eventually::Wait;
use novacron_lab::Hosts;

use crate::{
    harness::{cluster_of, console_log, get},
    ticking_guest::can_run,
};

/// Without KVM cloud-init alone takes minutes.
const TIMEOUT: Duration = Duration::from_secs(1_200);

#[tokio::test(flavor = "multi_thread")]
#[ignore = "it boots for minutes, from an image that `make long NAME=debian` builds"]
async fn an_ordinary_debian_is_reached_over_ssh() {
    if !can_run("an ordinary Debian") {
        return;
    }
    let image = PathBuf::from(std::env::var_os("DEBIAN_IMAGE").unwrap());
    let directory = tempfile::tempdir().unwrap();
    let (key, user_data) = (directory.path().join("key"), directory.path().join("user-data.yaml"));
    let mut keygen = Command::new("ssh-keygen");
    keygen.args(["-q", "-t", "ed25519", "-N", "", "-f"]).arg(&key);
    assert!(keygen.status().unwrap().success());
    let public = std::fs::read_to_string(key.with_extension("pub")).unwrap();
    std::fs::write(&user_data, format!("#cloud-config\nssh_authorized_keys:\n  - {public}"))
        .unwrap();

    let cluster = cluster_of(1, Hosts::Real).await;
    let client = cluster.client().unwrap();
    let image = image.to_str().unwrap();
    cluster.novacron(0, &["image", "create", "debian", "--qcow2", image]).unwrap();
    let user_data = user_data.to_str().unwrap();
    let create = ["vm", "create", "web", "--image", "debian", "--memory", "768M"];
    cluster
        .novacron(0, &[&create[..], &["--nic", "nat", "--user-data", user_data]].concat())
        .unwrap();
    let begun = Instant::now();
    let wait = Wait::start().within(TIMEOUT).every(Duration::from_secs(5));
    loop {
        let vm = get(&client, "web").await.unwrap();
        if let [address, ..] = vm.addresses.as_slice() {
            let output = cluster
                .host_command(0, "ssh")
                .args(["-i", key.to_str().unwrap(), "-o", "BatchMode=yes"])
                .args(["-o", "ConnectTimeout=30", "-o", "StrictHostKeyChecking=no"])
                .args(["-o", "UserKnownHostsFile=/dev/null"])
                .arg(format!("debian@{address}"))
                .arg("hostname")
                .output()
                .unwrap();
            if output.status.success() {
                assert_eq!(String::from_utf8_lossy(&output.stdout).trim(), "web");
                println!("reached at {address} after {:.0?}", begun.elapsed());
                return;
            }
        }
        wait.pause(format!("{} {}\n{}", vm.phase, vm.message, console_log(&client, "web").await))
            .await;
    }
}
