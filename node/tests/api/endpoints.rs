//! The client does not depend on the first node: any node that responds lists the others and which are unreachable.
//!
//! `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts and no driver failures.
//! `silent_ms` is the time since the leader last heard from a node, `losable` the number of further voters that may
//! fail, and `from_leader` whether both are known. A stale read needs no leader.

use std::{
    net::TcpListener,
    time::{Duration, Instant},
};

use client::{Client, v1};
use novacron::dev::Access;
use v1::{clusters_client::ClustersClient, vms_client::VmsClient};

use crate::{
    harness::{Lab, client},
    monitoring::doctor::free_address,
    shell::Shell,
};

const TIMEOUT: Duration = Duration::from_secs(5);

/// Reads the cluster's status.
pub async fn cluster(client: &Client, stale: bool) -> v1::Cluster {
    let freshness = Some(v1::Freshness { stale, ..Default::default() });
    let call = client.call(v1::GetClusterRequest { freshness }, async |channel, request| {
        ClustersClient::new(channel).get_cluster(request).await
    });
    call.await.unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn unreachable_nodes_are_skipped_quickly_and_reported() {
    let mut lab = Lab::start(3, 0, 0).await;
    lab.await_voters(3).await;
    let access = lab.cluster.access.clone();
    let all = access.endpoints.clone();
    let client_of = |endpoints: &[&String]| {
        let endpoints = endpoints.iter().map(|address| (*address).clone()).collect();
        client(&Access { endpoints, ..access.clone() })
    };
    // One endpoint accepts connections and never responds, and the other refuses them.
    let (hanging, closed) = (TcpListener::bind("127.0.0.1:0").unwrap(), free_address());
    let hanging = hanging.local_addr().map(|address| (hanging, address.to_string())).unwrap();
    let unreachable = client_of(&[&hanging.1, &closed]);
    let started = Instant::now();
    let error = unreachable.discover(Duration::from_secs(2)).await.unwrap_err().to_string();
    assert!(started.elapsed() < TIMEOUT, "{:?}", started.elapsed());
    for part in [format!("{}: no answer in 2s", hanging.1), format!("{closed}: Connection refused")]
    {
        assert!(error.contains(&part), "{part:?} is missing in {error:?}");
    }
    // The third endpoint responds, and the client learns all nodes from it.
    let user = client_of(&[&hanging.1, &closed, &all[0]]);
    let started = Instant::now();
    let contact = user.discover(TIMEOUT).await.unwrap();
    assert!(contact.has_leader && started.elapsed() < TIMEOUT, "{:?}", started.elapsed());
    let mut known = contact.nodes;
    known.sort();
    let mut sorted = all.clone();
    sorted.sort();
    assert_eq!(known, sorted);
    lab.cluster.stop_node(0).await;
    let started = Instant::now();
    assert_eq!(cluster(&user, false).await.nodes.len(), 3);
    assert!(started.elapsed() < 2 * TIMEOUT, "{:?}", started.elapsed());

    // Both remaining nodes report the first as unreachable, although only the leader observes that.
    for node in &all[1..] {
        let one = client_of(&[node]);
        let started = Instant::now();
        loop {
            let seen = cluster(&one, false).await;
            let stopped = seen.nodes.iter().find(|node| node.name == "n1").unwrap();
            let is_unreachable = stopped.silent_ms.is_none_or(|ms| ms > 2_000);
            if seen.from_leader && seen.losable == 0 && is_unreachable {
                break;
            }
            assert!(started.elapsed() < 4 * TIMEOUT, "{seen:?}");
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    }

    // Without a quorum, the last node still serves stale reads.
    lab.cluster.stop_node(1).await;
    let last = client_of(&[&all[1], &all[2]]);
    let started = Instant::now();
    while last.discover(TIMEOUT).await.unwrap().has_leader {
        assert!(started.elapsed() < 4 * TIMEOUT, "the node still reports a leader");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    assert!(!cluster(&last, true).await.from_leader);
    let probe_errors = last.probe_all(TIMEOUT).await;
    // `probe_all` maps each endpoint to its error, or to `None` if it responded.
    let responded = |node: &String| probe_errors.get(node).is_some_and(Option::is_none);
    assert_eq!(
        all.iter().map(responded).collect::<Vec<_>>(),
        [false, false, true],
        "{probe_errors:?}"
    );
    let list = async |freshness: Option<v1::Freshness>| {
        let request = v1::ListVmsRequest { freshness, ..Default::default() };
        let short_timeout_client = last.clone().with_timeout(Duration::from_secs(2));
        let call = short_timeout_client.call(request, async |channel, request| {
            VmsClient::new(channel).list_vms(request).await
        });
        call.await
    };
    assert!(list(None).await.is_err());
    list(Some(v1::Freshness { stale: true, ..Default::default() })).await.unwrap();
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn fixed_endpoints_keep_the_cli_from_other_nodes() {
    let mut lab = Lab::start(3, 0, 0).await;
    lab.await_voters(3).await;
    let (shell, all) = (Shell::new(&lab), lab.cluster.access.endpoints.clone());
    let first = Access { endpoints: all[..1].into(), ..lab.cluster.access.clone() };
    let access = |is_fixed: bool| {
        let mut file = serde_json::to_value(&first).unwrap();
        file["fixed_endpoints"] = is_fixed.into();
        file.to_string()
    };
    shell.write("fixed.json", &access(true));
    shell.write("learning.json", &access(false));
    shell.ok("--access learning.json project list");
    shell.ok("--access fixed.json credential create bob --role viewer --access-out bob.json");
    let one = client(&first).with_fixed_endpoints();
    one.discover(TIMEOUT).await.unwrap();
    assert_eq!(one.probe_all(TIMEOUT).await.len(), 1);

    lab.cluster.stop_node(0).await;
    cluster(&client(&lab.cluster.access), false).await;
    shell.ok("--access learning.json project list");
    for file in ["fixed.json", "bob.json"] {
        let error = shell.run(&format!("--access {file} --timeout 1 project list")).err;
        let tried: Vec<_> = all.iter().map(|address| error.contains(address)).collect();
        assert_eq!(tried, [true, false, false], "{error}");
    }
    lab.cluster.stop().await;
}
