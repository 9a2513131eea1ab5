//! Resource usage of VMs and hosts: measured on each host, and readable through every node.
//!
//! `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts and no driver failures. Node
//! index 0 is `n1` and drives `host-0001`, and so on. A response's `silent` lists the nodes that did not respond; their
//! samples are missing.

use client::{Client, v1};
use domain::operation::Kind;
use eventually::{eventually, until};
use http::Method;
use v1::monitoring_client::MonitoringClient;

use crate::{
    compute::kinds::request_vm_action,
    harness::{Lab, client, create_vm, get_vm, spec, wait_done},
    transports::rest_at,
};

async fn vm_usage(client: &Client) -> v1::ListUseResponse {
    let call = client.call(v1::ListUseRequest::default(), async |channel, request| {
        MonitoringClient::new(channel).list_vm_use(request).await
    });
    call.await.unwrap()
}

async fn host_usage(client: &Client) -> v1::ListUseResponse {
    let call = client.call(v1::ListUseRequest::default(), async |channel, request| {
        MonitoringClient::new(channel).list_host_use(request).await
    });
    call.await.unwrap()
}

async fn series(client: &Client, vm: &str) -> v1::Series {
    let request = v1::GetVmMetricsRequest { vm: vm.to_owned(), ..Default::default() };
    let call = client.call(request, async |channel, request| {
        MonitoringClient::new(channel).get_vm_metrics(request).await
    });
    call.await.unwrap()
}

/// Like `series`, but retries until all nodes have responded.
async fn complete_series(client: &Client, vm: &str) -> v1::Series {
    eventually(async || {
        let series = series(client, vm).await;
        if series.silent.is_empty() {
            return Ok(series);
        }
        Err(format!("{:?} do not respond", series.silent))
    })
    .await
}

/// A simulated guest keeps one processor busy.
fn assert_samples(samples: &[v1::Sample]) {
    for sample in samples {
        assert!((0.8..1.2).contains(&sample.cpus), "{sample:?}");
        // The VM's 64 MiB.
        assert!((sample.memory_bytes - 67_108_864.0).abs() < 1.0, "{sample:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_node_serves_the_usage_of_vms_and_hosts() {
    let mut lab = Lab::start(3, 3, 0).await;
    lab.await_voters(3).await;
    lab.create_image("tiny").await;
    let any_node = lab.client();
    let created = create_vm(&any_node, "web", spec()).await.unwrap();
    assert_eq!(wait_done(&any_node, &created).await.status, "done");
    let first = get_vm(&any_node, "web").await.unwrap().host;
    until("a sample", async || vm_usage(&any_node).await.uses.len() == 1).await;
    // Queries each node separately.
    for endpoint in &lab.cluster.access.endpoints {
        let mut access = lab.cluster.access.clone();
        access.endpoints = vec![endpoint.clone()];
        let one = client(&access);
        until("the VM's usage through each node", async || {
            let found = vm_usage(&one).await;
            if !found.silent.is_empty() {
                return false;
            }
            let Some(web) = found.uses.first() else { return false };
            let named = (web.name.as_str(), web.project.as_str(), &web.host);
            assert_eq!((found.uses.len(), named), (1, ("web", "default", &first)));
            assert_samples(std::slice::from_ref(web.sample.as_ref().unwrap()));
            true
        })
        .await;
        until("the host's usage through each node", async || {
            let hosts = host_usage(&one).await;
            let is_listed = hosts.uses.iter().any(|host| host.name == first);
            assert!(is_listed || !hosts.silent.is_empty(), "{hosts:?}");
            is_listed
        })
        .await;
        let series = complete_series(&one, "web").await;
        assert_eq!(series.step_seconds, 10);
        assert!(!series.samples.is_empty());
        assert_samples(&series.samples);
    }

    // These are measured during the next steps.
    for number in 1..=6 {
        let labels = [("tier".to_owned(), "db".to_owned())].into();
        let spec = v1::VmSpec { memory_mib: 128 * number, labels, ..spec() };
        create_vm(&any_node, &format!("db-{number}"), spec).await.unwrap();
    }

    // After a migration the series still has the earlier samples.
    let last_sample_at = complete_series(&any_node, "web").await.samples.last().unwrap().at;
    let to = (1..=3).map(|number| format!("host-{number:04}")).find(|host| *host != first);
    let moved =
        request_vm_action(&any_node, Kind::Migrate, "web", &to.clone().unwrap()).await.unwrap();
    assert_eq!(wait_done(&any_node, &moved).await.status, "done");
    until("a sample from the target", async || {
        let uses = vm_usage(&any_node).await.uses;
        let mut of_web = uses.iter().filter(|row| row.name == "web");
        of_web.any(|row| Some(&row.host) == to.as_ref() && row.sample.is_some())
    })
    .await;
    let both = complete_series(&any_node, "web").await;
    assert!(
        both.samples.iter().any(|sample| sample.at == last_sample_at),
        "the earlier samples are missing"
    );
    let times: Vec<u64> = both.samples.iter().map(|sample| sample.at).collect();
    assert!(
        times.is_sorted_by(|one, other| one < other),
        "times repeat or are unsorted: {times:?}"
    );
    assert!(both.samples.last().unwrap().at > last_sample_at);

    // A period has only its own samples, from whichever node.
    let period = format!("from={last_sample_at}&until={last_sample_at}");
    for node in 0..3 {
        let path = format!("/v1/projects/default/vms/web/metrics?{period}");
        until("the samples of a period", async || {
            let (_, found) = rest_at(&lab, node, Method::GET, &path, None).await;
            found["samples"].as_array().is_some_and(|samples| samples.len() == 1)
        })
        .await;
    }
    many_vms(&lab, &any_node).await;

    // The response names an unreachable node.
    let number = |host: &str| host.rsplit('-').next().unwrap().parse::<usize>().unwrap() - 1;
    let lost = number(&first) % 3;
    lab.cluster.stop_node(lost).await;
    let mut access = lab.cluster.access.clone();
    access.endpoints.remove(lost);
    let others = client(&access);
    until("the node to be listed as unreachable", async || {
        series(&others, "web").await.silent == [format!("n{}", lost + 1)]
    })
    .await;
    lab.cluster.stop().await;
}

/// Checks the sum and the ranking of `db-1` to `db-6`, which have 128 to 768 MiB.
async fn many_vms(lab: &Lab, client: &Client) {
    const MIB: f32 = 1_048_576.0;
    let history = async |group_by: &str| {
        let (filter, group_by) = ("labels.tier=db".to_owned(), group_by.to_owned());
        let request = v1::GetUsageHistoryRequest { filter, group_by, ..Default::default() };
        let call = client.call(request, async |channel, request| {
            MonitoringClient::new(channel).get_usage_history(request).await
        });
        call.await.unwrap()
    };
    let has_all = |samples: &[v1::Sample]| {
        samples.iter().any(|sample| (sample.memory_bytes / MIB - 2_688.0).abs() < 1.0)
    };
    until("the sum of all six", async || {
        let found = history("vm").await;
        let has_largest = found.parts.iter().any(|part| {
            let memory_mib = part.samples.last().map_or(0.0, |last| last.memory_bytes / MIB);
            part.name == "default/db-6" && (memory_mib - 768.0).abs() < 1.0
        });
        found.part_count == 6 && has_largest && has_all(&found.total.unwrap().samples)
    })
    .await;
    until("the sum by project", async || {
        let parts = history("project").await.parts;
        matches!(&parts[..], [only] if only.name == "default" && has_all(&only.samples))
    })
    .await;
    until("the largest VMs", async || {
        let path = "/v1/use/vms?orderBy=memory&limit=2&filter=name!%3Ddb-5";
        let (_, found) = rest_at(lab, 0, Method::GET, path, None).await;
        let uses = found["uses"].as_array().into_iter().flatten();
        uses.map(|row| row["name"].as_str()).eq([Some("db-6"), Some("db-4")])
    })
    .await;
}
