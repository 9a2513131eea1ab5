//! The first copies of many replicas.

use eventually::until;

use crate::{compute::vm_changes::get, harness::Lab, shell::Shell};

#[tokio::test(flavor = "multi_thread")]
async fn host_copies_more_replicas_than_it_can_start_at_once() {
    const VMS: usize = 14;
    let lab = Lab::start(2, 2, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    for number in 0..VMS {
        shell.ok(&format!("vm create db-{number} --image tiny --memory 64"));
    }
    shell.ok("backup-policy set mirror --replica --max-age 10m");
    until("all replicas", async || {
        let page = get(&lab, "/v1/projects/default/replicas").await;
        let replicas = page["replicas"].as_array().unwrap();
        replicas.iter().filter(|it| it["state"] == "ok").count() == VMS
    })
    .await;
    lab.cluster.stop().await;
}
