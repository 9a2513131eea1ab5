//! Checks the cluster through the API: backups, quorum, hosts, nodes, versions, receivers, operations, providers,
//! secrets and clock skew.

use std::time::Duration;

use cli::{CheckStatus, Finding};
use client::{Client, v1};
use domain::vm::CPU_DEFAULT;
use v1::{
    clusters_client::ClustersClient, hosts_client::HostsClient,
    operations_client::OperationsClient, providers_client::ProvidersClient,
    secrets_client::SecretsClient,
};

use super::backups::{self, Programs};

pub(super) async fn check(client: &Client, programs: Programs) -> Vec<Finding> {
    const TIMEOUT: Duration = Duration::from_secs(5);
    if let Err(error) = client.discover(TIMEOUT).await {
        let remedy = "start its nodes, or use an access file (--access FILE) with the address of a running one";
        let remedy = error.certificate_remedy().unwrap_or(remedy);
        return vec![Finding::bad("cluster", error.to_string(), remedy)];
    }
    let call = client.call(v1::GetClusterRequest::default(), async |channel, request| {
        ClustersClient::new(channel).get_cluster(request).await
    });
    let cluster = match call.await {
        Ok(cluster) => cluster,
        Err(error) => {
            return vec![Finding::bad(
                "cluster",
                error.to_string(),
                "start its nodes; `novacron cluster status` needs only one of them",
            )];
        }
    };
    // Without a leader the lists would only time out.
    let mut findings = match cluster.leader.is_empty() {
        true => Vec::new(),
        false => backups::check(client, programs).await,
    };
    findings.extend([check_quorum(&cluster), check_hosts(&cluster)]);
    findings.extend(super::power::check_upgrade(&cluster.nodes));
    for node in cluster.nodes.iter().filter(|node| !node.asleep) {
        findings.extend(check_node_health(node));
        findings.extend(check_undriven_hosts(node));
        findings.extend(check_problems(node));
    }
    findings.extend(check_activities(&cluster));
    findings.extend(check_versions(&cluster));
    findings.extend(check_receivers(&cluster));
    for host in list_hosts(client).await {
        findings.extend(check_default_cpu(&host));
        findings.extend(check_baseline(&host));
        findings.extend(super::power::check_failure(&host));
    }
    findings.extend(check_stuck_operations(client).await);
    findings.extend(check_providers(client).await);
    findings.extend(check_secrets(client).await);
    if !cluster.leader.is_empty() {
        findings.extend(super::stored_disks::check(client).await);
        findings.extend(super::rented_hosts::check(client).await);
    }
    findings.extend(super::places::check(client, &cluster.nodes).await);
    findings.extend(check_clock(client).await);
    findings
}

fn check_quorum(cluster: &v1::Cluster) -> Finding {
    const CHECK: &str = "cluster.votes";
    if cluster.leader.is_empty() {
        let remedy = "start a majority of the voters and check the network between them; if they are lost for good, see `novacron node recover`";
        return Finding::bad(CHECK, "the cluster has no leader: it accepts no changes", remedy);
    }
    if !cluster.from_leader && cluster.answered_by != cluster.leader {
        let found =
            format!("{} got no answer from the leader, {}", cluster.answered_by, cluster.leader);
        let remedy = "only the leader knows which nodes lag behind: retry in a moment";
        return Finding::skipped(CHECK, found, remedy);
    }
    let (leader, tolerance) = (&cluster.leader, cluster.losable);
    let found =
        format!("{leader} is the leader; voters that can fail without loss of quorum: {tolerance}");
    let near_count = cluster.nodes.iter().filter(|node| node.far.is_none()).count();
    if cluster.losable == 0 && near_count > 1 {
        return Finding::warning(CHECK, found, "restart the nodes that are down, or join new ones");
    }
    if near_count == 1 {
        return Finding::warning(
            CHECK,
            found,
            "three nodes survive the loss of one: run `novacron token create` here and `novacron join` on two more machines",
        );
    }
    Finding::good(CHECK, found)
}

/// Reports a shutdown, and a maintenance or a rotation that needs an admin.
fn check_activities(cluster: &v1::Cluster) -> Vec<Finding> {
    let mut findings = Vec::new();
    for activity in &cluster.activities {
        let check = format!("cluster.{}", activity.kind);
        let found = format!("step {}: {}", activity.step, activity.message);

        if !activity.problems.is_empty() {
            findings.push(Finding::warning(&check, found, activity.problems.join("; ")));
        } else if activity.kind == "shutdown" {
            let remedy = "boot all machines, or run `novacron cluster start`";
            findings.push(Finding::warning(&check, found, remedy));
        }
    }
    findings
}

fn check_hosts(cluster: &v1::Cluster) -> Finding {
    let found = format!("{} of {} hosts are ready", cluster.hosts_ready, cluster.hosts);
    let found = match cluster.hosts_asleep {
        0 => found,
        asleep => format!("{found}, {asleep} asleep"),
    };
    let found = match cluster.zones {
        0 => found,
        zones => format!("{found}, and {} of {zones} zones", cluster.zones_ready),
    };
    let are_zones_ready = cluster.zones_ready == cluster.zones;
    if cluster.hosts_ready + cluster.hosts_asleep < cluster.hosts || !are_zones_ready {
        return Finding::bad(
            "cluster.hosts",
            found,
            "`novacron host list` shows the lost ones; start their nodes",
        );
    }
    Finding::good("cluster.hosts", found)
}

/// Reports a node that is unreachable, behind or short of disk space. Only the leader knows the first two.
fn check_node_health(node: &v1::Node) -> Vec<Finding> {
    let check = format!("node.{}", node.name);
    let mut findings = Vec::new();
    if let Some(silent_ms @ 5_000..) = node.silent_ms {
        let silence = Duration::from_millis(silent_ms);
        findings.push(if node.role == "leader" {
            let found = format!("its log has waited for its disk for {silence:?}");
            Finding::bad(&check, found, "repair its data disk before you stop another voter")
        } else {
            let found = format!("unreachable from the leader for {silence:?}");
            Finding::bad(&check, found, "start the node, or fix its network or its data disk")
        });
    } else if let Some(behind @ 10_000..) = node.behind {
        let found = format!("its log is {behind} entries behind the leader's");
        findings.push(Finding::warning(
            &check,
            found,
            "its disk or network is too slow: run `novacron doctor` on that node",
        ));
    }
    if node.disk_used_percent >= 80 {
        let found = format!("its data disk is {} % full", node.disk_used_percent);
        findings.push(Finding::warning(
            &check,
            found,
            "free space on it: at 90 % the whole cluster refuses requests that add data; see docs/reference/limits.md",
        ));
    }
    findings
}

/// Reports hosts that a node has in its configuration but does not drive.
fn check_undriven_hosts(node: &v1::Node) -> Vec<Finding> {
    let findings = node.hosts_not_taken_up.iter().map(|(host, reason)| {
        let found = format!("{} does not drive it: {reason}", node.name);
        let remedy = "if the name is taken, change it in [[host]]; if the driver does not respond, run `novacron doctor` on that node and read its driver.log";
        Finding::bad(&format!("host.{host}"), found, remedy)
    });
    findings.collect()
}

/// Reports a node's failing tasks and audit receivers.
fn check_problems(node: &v1::Node) -> impl Iterator<Item = Finding> {
    node.problems.iter().map(|problem| {
        let found = format!("{}: {}", node.name, problem.message);
        match problem.kind.as_str() {
            "audit_receiver" => {
                Finding::bad(&format!("receiver.{}", problem.name), found, &problem.remedy)
            }
            kind => Finding::warning(&format!("{kind}.{}", problem.name), found, &problem.remedy),
        }
    })
}

fn check_versions(cluster: &v1::Cluster) -> Option<Finding> {
    let mut distinct: Vec<&str> = cluster.nodes.iter().map(|node| node.version.as_str()).collect();
    distinct.retain(|version| !version.is_empty());
    distinct.sort_unstable();
    distinct.dedup();
    (distinct.len() > 1).then(|| {
        let found = format!("the nodes run different versions: {}", distinct.join(" and "));
        Finding::warning(
            "cluster.versions",
            found,
            "continue the upgrade until all nodes run the newest version",
        )
    })
}

fn check_receivers(cluster: &v1::Cluster) -> impl Iterator<Item = Finding> {
    cli::other_receiver_failures(cluster).map(|(name, reason)| {
let found = format!("it did not accept its last notification: {reason}");
        let remedy = format!(
            "correct the server, or the receiver with `novacron receiver update` or in its [[receiver]]; then run `novacron alert test {name}`"
        );
        Finding::bad(&format!("receiver.{name}"), found, remedy)
    })
}

/// An error is ignored: a project's credential may not list hosts.
pub(super) async fn list_hosts(client: &Client) -> Vec<v1::Host> {
    const TIMEOUT: Duration = Duration::from_secs(5);
    let page = Some(v1::Page { page_size: 1_000, ..Default::default() });
    let request = v1::ListHostsRequest { page, freshness: None };
    let call = client.call(request, async |channel, request| {
        let mut hosts =
            HostsClient::new(channel).max_decoding_message_size(client::MESSAGE_BYTES_MAX);
        hosts.list_hosts(request).await
    });
    let Ok(Ok(response)) = tokio::time::timeout(TIMEOUT, call).await else { return Vec::new() };
    response.hosts
}

/// Reports a host that cannot run a VM with default options. Placement accepts one that reports no CPUs at all.
fn check_default_cpu(host: &v1::Host) -> Option<Finding> {
    let is_known = !host.cpu.is_empty() || !host.cpu_models.is_empty();
    (is_known && !host.cpu_models.iter().any(|model| model == CPU_DEFAULT)).then(|| {
        let found = format!("it lacks the CPU model {CPU_DEFAULT}, which VMs get by default");
        let remedy = "create VMs for it with `--cpu host`; if the machine is a VM itself, give it its host's CPU; or set virt_type = \"qemu\" in its [[host]], which is slow";
        Finding::warning(&format!("host.{}.cpu", host.name), found, remedy)
    })
}

fn check_baseline(host: &v1::Host) -> Option<Finding> {
    (!host.lowers_baseline.is_empty()).then(|| {
        let found = format!(
            "only this host keeps these CPU features out of the baseline: {}",
            host.lowers_baseline.join(", ")
        );
        let remedy =
            "update its microcode and kernel, or keep demanding VMs off it with --host-label";
        Finding::warning(&format!("host.{}.baseline", host.name), found, remedy)
    })
}

async fn check_stuck_operations(client: &Client) -> Option<Finding> {
    let request = v1::ListOperationsRequest {
        page: Some(v1::Page {
            page_size: 1_000,
            filter: "status=stuck".to_owned(),
            ..Default::default()
        }),
        ..Default::default()
    };
    let call = client.call(request, async |channel, request| {
        OperationsClient::new(channel).list_operations(request).await
    });
    let stuck_count = call.await.ok()?.operations.len();
    (stuck_count > 0).then(|| {
        let found = format!("stuck operations: {stuck_count}");
        let remedy =
            "list them with `novacron operation list -l status=stuck`, then retry, resume or abandon them";
        Finding::warning("cluster.operations", found, remedy)
    })
}

/// Reports providers that refuse their credentials, or are on hold until an admin confirms them after a restore or
/// recovery. An error is ignored: a project's credential may not list providers.
async fn check_providers(client: &Client) -> Vec<Finding> {
    let request = v1::ListProvidersRequest::default();
    let call = client.call(request, async |channel, request| {
        ProvidersClient::new(channel).list_providers(request).await
    });
    let Ok(response) = call.await else { return Vec::new() };
    let unusable = response.providers.iter().filter(|provider| provider.status != "ready");
    let findings = unusable.map(|provider| {
        // The message ends with the remedy.
        let parts = provider.message.rsplit_once("; ");
        let (found, remedy) =
            parts.unwrap_or((provider.message.as_str(), "see `novacron provider list`"));
        Finding::bad(&format!("provider.{}", provider.name), found, remedy)
    });
    findings.collect()
}

/// Reports secrets that are locked or were discarded. Needs an admin credential.
async fn check_secrets(client: &Client) -> Option<Finding> {
    let call = client.call(v1::GetDataKeyRequest::default(), async |channel, request| {
        SecretsClient::new(channel).get_data_key(request).await
    });
    let key = call.await.ok()?;
    if key.status == "locked" {
        let found = "secrets are locked, since the cluster was restored from a backup";
        let remedy = "run `novacron secret unlock --recovery-key FILE`";
        return Some(Finding::bad("cluster.secrets", found, remedy));
    }
    (!key.discarded.is_empty()).then(|| {
        let found = format!("these secrets were discarded: {}", key.discarded.join(", "));
        let remedy =
            "enter them with `novacron provider update`, `issuer update`, `receiver update` or `store update`";
        Finding::bad("cluster.secrets", found, remedy)
    })
}

/// Compares this machine's clock with a node's `Date` header, which has a resolution of 1 s.
async fn check_clock(client: &Client) -> Option<Finding> {
    const CHECK: &str = "clock";
    let call = client.call(v1::GetVersionRequest {}, async |channel, request| {
        let response = ClustersClient::new(channel).get_version(request).await?;
        let date = response.metadata().get("date").and_then(|date| date.to_str().ok());
        Ok(tonic::Response::new(date.map(str::to_owned)))
    });
    let date = call.await.ok()??;
    let node_time = jiff::fmt::rfc2822::DateTimeParser::new().parse_timestamp(&date).ok()?;
    let skew = jiff::Timestamp::now().duration_since(node_time).as_secs_f64().abs();
    let remedy = "synchronise the clocks of all machines with chrony or systemd-timesyncd: certificates and credentials expire by them";
    let found = format!("differs by {skew:.0} s from the clock of the node that answered");
    Some(match super::grade(skew, 3.0, 30.0) {
        CheckStatus::Good | CheckStatus::Skipped => Finding::good(CHECK, found),
        CheckStatus::Warning => Finding::warning(CHECK, found, remedy),
        CheckStatus::Bad => Finding::bad(CHECK, found, remedy),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn host_without_the_default_cpu_is_reported() {
        for (cpu, models, is_reported) in [
            ("", vec![], false),
            ("a1", vec!["x86-64-v2", "x86-64-v3"], false),
            ("a1", vec!["qemu64"], true),
            ("a1", vec![], true),
        ] {
            let cpu_models = models.into_iter().map(str::to_owned).collect();
            let host = v1::Host { cpu: cpu.to_owned(), cpu_models, ..Default::default() };
            assert_eq!(check_default_cpu(&host).is_some(), is_reported, "{host:?}");
        }
    }
}
