//! Far nodes. Node `n3` drives `host-0003`. Each row is a command, its exit code and a part of its output.

use eventually::until;
use serde_json::Value;

use crate::{harness::Lab, shell::Shell};

const CREATE: &str = "--image tiny --memory 64";

fn json(shell: &Shell, line: &str) -> Value {
    serde_json::from_str(&shell.ok(&format!("{line} -o json")).out).unwrap()
}

fn fencing(shell: &Shell) -> Value {
    json(shell, "host get host-0003")["fencing"].clone()
}

#[tokio::test(flavor = "multi_thread")]
async fn far_node_loses_its_vote_and_gets_vms_last() {
    let lab = Lab::start(3, 3, 0).await;
    lab.await_voters(3).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    let host_of = |vm: &str| json(&shell, &format!("vm get {vm} --project shop"))["host"].clone();

    shell.check(&[
        ("project create shop", 0, ""),
        ("cluster transfer-leader n3", 0, ""),
        ("cluster mark-far n3 --for shoq", 2, "there is no project shoq"),
        ("cluster mark-far n3 --for shop --replicas", 0, "for project shop, with replicas"),
        ("cluster mark-far n3 --ports", 0, "with replicas and published ports; it was"),
    ]);
    lab.await_voters(2).await;
    assert_eq!(json(&shell, "cluster status")["nodes"][2]["role"], "learner");

    for vm in ["a", "b", "c"] {
        shell.ok(&format!("vm create {vm} {CREATE} --project shop"));
        assert_ne!(host_of(vm), "host-0003", "the site has room");
    }
    shell.check(&[
        ("cluster status", 0, "far        n3, for project shop"),
        ("host list", 0, "none: far"),
        (&format!("vm create other {CREATE}"), 0, ""),
        ("vm migrate other --to host-0003", 1, "far, and not for project default"),
        ("vm migrate a --to host-0003 --project shop", 0, ""),
        ("host cordon host-0001", 0, ""),
        ("host cordon host-0002", 0, ""),
        (&format!("vm create d {CREATE} --project shop"), 0, ""),
        (&format!("vm create e {CREATE} --async"), 0, ""),
        ("vm why e", 0, "far, and not for project default"),
        ("cluster mark-far n3 --for default", 1, "and has VM shop/"),
        ("cluster mark-near n3", 0, ""),
    ]);
    assert_eq!(host_of("d"), "host-0003");

    lab.await_voters(3).await;
    until("the guard has no deadline", async || fencing(&shell) == "watchdog").await;
    lab.cluster.stop().await;
}
