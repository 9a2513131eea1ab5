//! The client does not depend on the first node: any node that responds lists the others and which are unreachable.
//!
//! `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts and no driver failures.
//! `silent_ms` is the time since the leader last heard from a node, `losable` the number of further voters that may
//! fail, and `from_leader` whether both are known. A stale read needs no leader.

use std::{net::TcpListener, time::Duration};

use client::{Client, v1};
use eventually::{LIMIT, Wait, eventually};
use novacron::dev::Access;
use tokio::time::timeout;
use v1::{clusters_client::ClustersClient, vms_client::VmsClient};

use crate::{
    harness::{Lab, client},
    monitoring::doctor::free_address,
    shell::Shell,
};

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
    let discovery = timeout(LIMIT, unreachable.discover(Duration::from_secs(2)));
    let error = discovery.await.unwrap().unwrap_err().to_string();
    for part in [format!("{}: no answer in 2s", hanging.1), format!("{closed}: Connection refused")]
    {
        assert!(error.contains(&part), "{part:?} is missing in {error:?}");
    }

    // The client asks the next endpoint before it has given up on one that hangs.
    let first = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let second = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let addresses = [&first, &second].map(|listener| listener.local_addr().unwrap().to_string());
    let hedging = client_of(&addresses.each_ref());
    let read_first = async {
        let mut connection = first.accept().await.unwrap().0.into_std().unwrap();
        second.accept().await.unwrap();
        std::io::copy(&mut connection, &mut std::io::sink())
    };
    tokio::select! {
        found = hedging.discover(LIMIT) => panic!("the second was not asked: {:?}", found.err()),
        read = read_first => assert_eq!(read.unwrap_err().kind(), std::io::ErrorKind::WouldBlock),
    }

    // The third endpoint responds, and the client learns all nodes from it.
    let user = client_of(&[&hanging.1, &closed, &all[0]]);
    let contact = user.discover(LIMIT).await.unwrap();
    assert!(contact.has_leader);
    let mut known = contact.nodes;
    known.sort();
    let mut sorted = all.clone();
    sorted.sort();
    assert_eq!(known, sorted);
    lab.cluster.stop_node(0).await;
    let patient = user.with_timeout(10 * LIMIT);
    assert_eq!(timeout(LIMIT, cluster(&patient, false)).await.unwrap().nodes.len(), 3);

    // Both remaining nodes report the first as unreachable, although only the leader observes that.
    for node in &all[1..] {
        let one = client_of(&[node]);
        eventually(async || {
            let seen = cluster(&one, false).await;
            let stopped = seen.nodes.iter().find(|node| node.name == "n1").unwrap();
            let is_unreachable = stopped.silent_ms.is_none_or(|ms| ms > 2_000);
            if seen.from_leader && seen.losable == 0 && is_unreachable {
                return Ok(());
            }
            Err(format!("{seen:?}"))
        })
        .await;
    }

    // Without a quorum, the last node still serves stale reads.
    lab.cluster.stop_node(1).await;
    let last = client_of(&[&all[1], &all[2]]);
    let wait = Wait::start();
    while last.discover(LIMIT).await.unwrap().has_leader {
        wait.pause("the node still reports a leader").await;
    }
    assert!(!cluster(&last, true).await.from_leader);
    let probe_errors = last.probe_all(LIMIT).await;
    // `probe_all` maps each endpoint to its error, or to `None` if it responded.
    let responded = |node: &String| probe_errors.get(node).is_some_and(Option::is_none);
    assert_eq!(
        all.iter().map(responded).collect::<Vec<_>>(),
        [false, false, true],
        "{probe_errors:?}"
    );
    let list = async |freshness: Option<v1::Freshness>| {
        let request = v1::ListVmsRequest { freshness, ..Default::default() };
        // Only the read that must fail runs into its timeout.
        let time = if request.freshness.is_some() { LIMIT } else { Duration::from_secs(2) };
        let reader = last.clone().with_timeout(time);
        let call = reader.call(request, async |channel, request| {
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
    shell.ok(
        "--access fixed.json credential create bob --cluster --role viewer --access-out bob.json",
    );
    let one = client(&first).with_fixed_endpoints();
    one.discover(LIMIT).await.unwrap();
    assert_eq!(one.probe_all(LIMIT).await.len(), 1);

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
