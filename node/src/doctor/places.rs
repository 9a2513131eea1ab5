//! Checks where VMs' data is: misplaced VMs, nodes in other countries, agreements that end soon, and standbys beyond
//! their projects' offers.

use std::{collections::BTreeSet, time::Duration};

use cli::Finding;
use client::{Client, Code, Error, v1};
use domain::{host::COUNTRY_LABEL, territory::country_code, vm::agreement_last_day};
use jiff::{Timestamp, ToSpan, civil::Date, tz::Offset};
use v1::{
    deleted_vms_client::DeletedVmsClient, hosts_client::HostsClient, places_client::PlacesClient,
    standbys_client::StandbysClient, vms_client::VmsClient,
};

/// Timeout for listing all hosts and VMs.
const TIMEOUT: Duration = Duration::from_secs(30);
/// An agreement is reported from this many days before its end.
const WARNING_DAYS: i32 = 30;

#[derive(Default)]
struct Places {
    territories: Vec<v1::Territory>,
    hosts: Vec<v1::Host>,
    /// The VMs that have rules for places.
    vms: Vec<RestrictedVm>,
    /// The deleted VMs that are misplaced.
    deleted: Vec<v1::DeletedVm>,
    /// The standbys that use something which is not offered.
    standbys: Vec<v1::Standby>,
}

struct RestrictedVm {
    /// `PROJECT/NAME`.
    name: String,
    rules: v1::PlacementRules,
    /// Empty if all places with its data meet the rules.
    misplacement: String,
}

/// Finds nothing for a project's credential, which may not list hosts.
pub(super) async fn check(client: &Client, nodes: &[v1::Node]) -> Vec<Finding> {
    let places = match tokio::time::timeout(TIMEOUT, Places::read(client)).await {
        Ok(Ok(places)) => places,
        Ok(Err(error)) => {
            if error.code() == Some(Code::PermissionDenied) {
                return Vec::new();
            }
            let found = format!("the hosts and VMs could not be listed: {error}");
            return vec![Finding::skipped("cluster.places", found, "retry in a moment")];
        }
        Err(_) => {
            let found = format!("the hosts and VMs were not listed within {TIMEOUT:?}");
            return vec![Finding::skipped("cluster.places", found, "retry under less load")];
        }
    };
    let mut findings = Vec::from_iter(places.check_vms());
    findings.extend(places.standbys.iter().map(check_standby));
    findings.extend(nodes.iter().filter_map(|node| places.check_node(&node.name)));
    findings.extend(places.check_agreements(Offset::UTC.to_datetime(Timestamp::now()).date()));
    findings
}

impl Places {
    async fn read(client: &Client) -> Result<Places, Error> {
        let call = client.call(v1::ListTerritoriesRequest::default(), async |channel, request| {
            PlacesClient::new(channel).list_territories(request).await
        });
        let mut places = Places { territories: call.await?.territories, ..Places::default() };
        let mut page = Some(page_at(String::new()));
        while page.is_some() {
            let request = v1::ListHostsRequest { page, ..Default::default() };
            let call = client.call(request, async |channel, request| {
                HostsClient::new(channel).list_hosts(request).await
            });
            let response = call.await?;
            places.hosts.extend(response.hosts);
            page = next_page(response.next_page_token);
        }
        let mut page = Some(page_at(String::new()));
        while page.is_some() {
            let request = v1::ListVmsRequest {
                project: "-".to_owned(),
                page,
                omit_secrets: true,
                ..Default::default()
            };
            let call = client.call(request, async |channel, request| {
                VmsClient::new(channel).list_vms(request).await
            });
            let response = call.await?;
            places.vms.extend(response.vms.into_iter().filter_map(restricted));
            page = next_page(response.next_page_token);
        }
        places.read_copies(client).await?;
        Ok(places)
    }

    async fn read_copies(&mut self, client: &Client) -> Result<(), Error> {
        let mut page = Some(page_at(String::new()));
        while page.is_some() {
            let request =
                v1::ListDeletedVmsRequest { project: "-".to_owned(), page, freshness: None };
            let call = client.call(request, async |channel, request| {
                DeletedVmsClient::new(channel).list_deleted_vms(request).await
            });
            let response = call.await?;
            self.deleted
                .extend(response.deleted_vms.into_iter().filter(|it| !it.misplacement.is_empty()));
            page = next_page(response.next_page_token);
        }
        let mut page = Some(page_at(String::new()));
        while page.is_some() {
            let request = v1::ListStandbysRequest { page, freshness: None };
            let call = client.call(request, async |channel, request| {
                StandbysClient::new(channel).list_standbys(request).await
            });
            let response = call.await?;
            self.standbys
                .extend(response.standbys.into_iter().filter(|it| !it.unoffered.is_empty()));
            page = next_page(response.next_page_token);
        }
        Ok(())
    }

    fn check_vms(&self) -> Option<Finding> {
        let misplaced = self.vms.iter().filter(|vm| !vm.misplacement.is_empty());
        let misplaced = misplaced.map(|vm| format!("{} ({})", vm.name, vm.misplacement));
        let deleted = self
            .deleted
            .iter()
            .map(|vm| format!("{}/{} (deleted; {})", vm.project, vm.name, vm.misplacement));
        let misplaced = some_of(misplaced.chain(deleted))?;
        let remedy = "migrate them, delete those copies, correct the labels of their hosts and stores, or change their rules";
        Some(Finding::bad("cluster.places", format!("misplaced VMs: {misplaced}"), remedy))
    }

    /// Every node stores the user data of all VMs. A node counts as being where its hosts are.
    fn check_node(&self, node: &str) -> Option<Finding> {
        // A provider's zone has no size, and says nothing about the node that drives it.
        let hosts = self.hosts.iter().filter(|host| host.node == node && host.memory_mib > 0);
        let countries: BTreeSet<&str> =
            hosts.filter_map(|host| country_code(host.labels.get(COUNTRY_LABEL)?)).collect();
        let is_outside = |vm: &&RestrictedVm| {
            countries.is_empty() || countries.iter().any(|code| !self.allows(&vm.rules, code))
        };
        let vms = self.vms.iter().filter(|vm| !vm.rules.countries.is_empty()).filter(is_outside);
        let vms =
            some_of(vms.map(|vm| format!("{} ({})", vm.name, vm.rules.countries.join(", "))))?;
        let check = format!("node.{node}.country");
        if countries.is_empty() {
            let found = format!(
                "its country is unknown, and it holds the user data of VMs that are restricted to countries: {vms}"
            );
            let remedy = "label its hosts with `novacron host label HOST country=CODE`; if it has none, check yourself where it is";
            return Some(Finding::warning(&check, found, remedy));
        }
        let found = format!(
            "it is in {}, and holds the user data of VMs that are restricted to other countries: {vms}",
            Vec::from_iter(countries).join(" and ")
        );
        let remedy = "keep personal data out of the user data of these VMs, or replace the node with one in these countries; see docs/reference/limits.md";
        Some(Finding::warning(&check, found, remedy))
    }

    fn allows(&self, rules: &v1::PlacementRules, code: &str) -> bool {
        let territories = self.territories.iter().filter(|it| rules.countries.contains(&it.name));
        territories.flat_map(|it| &it.countries).chain(&rules.countries).any(|it| it == code)
    }

    /// Reports each agreement that a VM requires, and that has ended or ends soon on some hosts.
    fn check_agreements(&self, today: Date) -> Vec<Finding> {
        let required: BTreeSet<&String> =
            self.vms.iter().flat_map(|vm| &vm.rules.attested).collect();
        let limit = today.saturating_add(WARNING_DAYS.days());
        let check = |name: &String| {
            let ends = self.hosts.iter().filter_map(|host| {
                Some((agreement_last_day(host.labels.get(name)?)?, host.name.as_str()))
            });
            let ends: BTreeSet<_> = ends.filter(|(last_day, _)| *last_day <= limit).collect();
            let hosts =
                some_of(ends.iter().map(|(last_day, host)| format!("{host} ({last_day})")))?;
            let found = format!("it has ended or ends within {WARNING_DAYS} days on {hosts}");
            let remedy = format!(
                "renew it and enter the new date with `novacron host label HOST {name}=DATE`, or move the VMs and remove the label"
            );
            Some(Finding::warning(&format!("agreement.{name}"), found, remedy))
        };
        required.into_iter().filter_map(check).collect()
    }
}

fn check_standby(v1::Standby { project, unoffered, .. }: &v1::Standby) -> Finding {
    let found = format!("it uses {unoffered}, which is not offered to project {project}");
    let remedy =
        format!("offer that with `novacron project update {project}`, or delete the standby");
    Finding::warning(&format!("standby.{project}"), found, remedy)
}

fn restricted(vm: v1::Vm) -> Option<RestrictedVm> {
    let rules = vm.spec?.placement?;
    let is_free =
        rules.countries.is_empty() && rules.attested.is_empty() && rules.latency_ms.is_empty();
    let name = format!("{}/{}", vm.project, vm.name);
    (!is_free).then_some(RestrictedVm { name, rules, misplacement: vm.misplacement })
}

fn page_at(page_token: String) -> v1::Page {
    v1::Page { page_size: 1_000, page_token, ..Default::default() }
}

fn next_page(token: String) -> Option<v1::Page> {
    (!token.is_empty()).then(|| page_at(token))
}

/// Lists the first three items and counts the others. `None` if there are no items.
fn some_of(mut items: impl Iterator<Item = String>) -> Option<String> {
    let first = Vec::from_iter(items.by_ref().take(3)).join(", ");
    match items.count() {
        0 => Some(first).filter(|first| !first.is_empty()),
        more => Some(format!("{first} and {more} more")),
    }
}
