//! New VMs avoid a host whose node is unreachable, although its lease is still valid.
//!
//! `Lab::start(3, 3, 0)` is an in-process cluster of three nodes, where node index `i` drives the simulated host
//! `host_name(i)`. `silent_ms` is the time since the leader last heard from a node; `None` if it never has.

use eventually::eventually;

use crate::{
    compute::{
        failover::{await_host, await_vm},
        migration::host,
    },
    endpoints::cluster,
    fault_env::host_name,
    harness::{Lab, create_vm, spec},
};

#[tokio::test(flavor = "multi_thread")]
async fn new_vms_avoid_the_host_of_a_dead_leader() {
    let mut lab = Lab::start(3, 3, 0).await;
    lab.await_voters(3).await;
    lab.create_image("tiny").await;
    let client = lab.client();
    let leader = lab.leader().await;
    let dead = host_name(leader);
    await_host(&client, &dead, |host| host.status == "ready").await;
    lab.cluster.stop_node(leader).await;
    // The status shows the node as unreachable seconds before its lease looks stale.
    eventually(async || {
        let seen = cluster(&client, false).await;
        let node = seen.nodes.iter().find(|node| node.name == format!("n{}", leader + 1));
        if seen.from_leader && node.unwrap().silent_ms.is_none_or(|ms| ms > 2_000) {
            return Ok(());
        }
        Err(format!("{seen:?}"))
    })
    .await;
    // More VMs than hosts, so that spreading them would otherwise use the unreachable one.
    let names = ["a", "b", "c", "d"];
    for name in names {
        create_vm(&client, name, spec()).await.unwrap();
    }
    for name in names {
        assert_ne!(await_vm(&client, name, |vm| !vm.host.is_empty()).await.host, dead);
    }
    assert_eq!(host(&client, &dead).await.vms, 0);
    lab.cluster.stop().await;
}
