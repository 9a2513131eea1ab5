//! VM groups on clusters of real processes, in real time.

use anyhow::{Result, ensure};
use client::v1::{self, events_client::EventsClient, vm_groups_client::VmGroupsClient};
use cloud::Simulated;
use eventually::eventually;
use lab::{Cluster, ClusterOptions, Hosts, SimulatedCloud};

async fn start(nodes: usize) -> Result<Cluster> {
    let programs = lab::built_programs();
    let mut options = ClusterOptions::new(nodes, Hosts::Simulated, programs);
    options.settings.push(("vm-operations-workers", 1_000));
    let cluster = Cluster::start(options, |_| ()).await?;
    cluster.await_voters(nodes).await?;
    run(&cluster, "image create base")?;
    Ok(cluster)
}

fn run(cluster: &Cluster, command: &str) -> Result<String> {
    cluster.novacron(0, &command.split(' ').collect::<Vec<_>>())
}

fn create(cluster: &Cluster, arguments: &str) -> Result<String> {
    run(cluster, &format!("vm-group create {arguments} --image base --vcpus 1 --memory 2G"))
}

fn request(name: &str) -> v1::GetVmGroupRequest {
    v1::GetVmGroupRequest { vm_group: name.to_owned(), ..Default::default() }
}

/// Waits until a node's explanation of a group has all `parts`.
async fn await_why(cluster: &Cluster, node: usize, name: &str, parts: &[&str]) -> Result<()> {
    let client = cluster.client_of(node)?;
    let check = async || {
        let explain = async |channel, it| VmGroupsClient::new(channel).explain_vm_group(it).await;
        let why = format!("{:?}", client.call(request(name), explain).await?);
        ensure!(parts.iter().all(|part| why.contains(part)), "expected {parts:?} in {why}");
        Ok(())
    };
    eventually(check).await;
    Ok(())
}

/// Placements and the hosts' reports take further entries, in batches, as for any VMs.
#[tokio::test]
async fn group_of_200_takes_one_entry_for_each_change_of_its_count() -> Result<()> {
    if !lab::isolate_test() {
        return Ok(());
    }
    let cluster = start(1).await?;
    let client = cluster.client()?;
    create(&cluster, "web --min 0 --max 200 --target load=1 --drain 1h")?;
    // A command, the count after it, and the VMs that one entry must create or drain. An event is one entry.
    let rows = [("load web 150", 150, 150), ("load web 200", 200, 50), ("scale web 20", 20, 180)];
    let get = async |channel, it| VmGroupsClient::new(channel).get_vm_group(it).await;
    let list = async |channel, it| EventsClient::new(channel).list_events(it).await;
    for (command, count, changed) in rows {
        let before = client.call(request("web"), get).await?;
        let since_revision = client.call(v1::ListEventsRequest::default(), list).await?.revision;
        run(&cluster, &format!("vm-group {command}"))?;
        let complete = async || {
            let group = client.call(request("web"), get).await?;
            ensure!(group.counts.unwrap_or_default().healthy == count, "{group:?}");
            Ok(group)
        };
        let after = eventually(complete).await;
        assert_eq!(after.activities[1..], before.activities, "{command}");
        let request = v1::ListEventsRequest { since_revision, limit: 1_000, ..Default::default() };
        let events = client.call(request, list).await?.events;
        let vms = |event: &v1::Event| event.changes.iter().filter(|it| it.kind == "vm").count();
        let of_group = events.iter().filter(|it| it.changes.iter().any(|it| it.kind == "vm group"));
        assert_eq!(of_group.map(vms).find(|vms| *vms > 0), Some(changed), "{command}");
        println!("{command}: {}; {} events in all", after.activities[0].message, events.len());
    }
    Ok(())
}

// The cloud must respond while a command blocks the test's thread.
#[tokio::test(flavor = "multi_thread")]
async fn cpu_usage_comes_from_all_nodes_and_from_the_cloud() -> Result<()> {
    const FOLLOWS_CPU: &str = "--min 3 --max 3 --target cpu=40 --grace 1s";
    const RENTS: &str = "--rent 1.00/h --host-label provider=sky";
    if !lab::isolate_test() {
        return Ok(());
    }
    let cluster = start(3).await?;
    let cloud = SimulatedCloud::serve([("r1".into(), Simulated::new("sky", "r1"))].into()).await?;
    let (region, credentials) = (&cloud.regions()["r1"], tempfile::NamedTempFile::new()?);
    region.set_cpu_usage(|_| Some(600));
    std::fs::write(&credentials, "any text will do")?;
    let (endpoint, file) = (cloud.idempotent_endpoint(), credentials.path().display());
    let provider =
        "provider create sky --kind simulator --region r1 --vcpus-max 99 --price-max 9.00/h";
    run(&cluster, "secret init")?;
    run(&cluster, &format!("{provider} --endpoint {endpoint} --credentials {file}"))?;
    run(&cluster, "project update default --rent sky=1.00/h,9.00/h")?;

    create(&cluster, &format!("own {FOLLOWS_CPU}"))?;
    create(&cluster, &format!("fixed --min 1 {RENTS}"))?;
    run(&cluster, "vm-group wait fixed")?;
    for node in 0..3 {
        // A simulated guest keeps one CPU busy.
        await_why(&cluster, node, "own", &["now 8, max 3", "CPU on 3 VMs"]).await?;
    }
    assert_eq!(region.cpu_read_count(), 0, "no rented group follows its CPU usage");

    run(&cluster, "vm-group update fixed --target cpu=40 --grace 1s")?;
    await_why(&cluster, 1, "fixed", &["now 2", "60 % CPU on 1 VM", "0.09 USD a month"]).await?;
    assert_eq!(region.cpu_read_count(), 1);

    region.set_monitoring_denied(true);
    create(&cluster, &format!("denied {FOLLOWS_CPU} {RENTS}"))?;
    await_why(&cluster, 2, "denied", &["cannot read the cloud's", "only the schedule"]).await
}
