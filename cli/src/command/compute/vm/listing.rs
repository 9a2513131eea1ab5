//! `vm list`.

use std::collections::BTreeSet;

use anyhow::Result;
use clap::Args;
use client::v1::{self, vms_client::VmsClient};
use domain::name::Name;
use proto::field::Order;

use super::{
    COLUMNS, Project, columns::DNS_HEADER, deleted, filter::from_selector, list, show_manifest,
};
use crate::{
    Session, all_pages,
    output::{Format, showing},
};

/// The options of `vm list`.
#[derive(Args, Clone, Debug)]
pub struct List {
    #[command(flatten)]
    project: Project,
    /// List the VMs of all projects.
    #[arg(short = 'A', long)]
    all_projects: bool,
    /// A filter, such as `phase=running AND labels.tier=gold AND name:web`.
    #[arg(short = 'l', long, value_name = "FILTER", default_value = "")]
    selector: String,
    /// List only the VMs of this VM group.
    #[arg(long, value_name = "NAME", conflicts_with = "deleted")]
    group: Option<Name>,
    /// The field to sort by, such as `name` or `created_at desc`.
    #[arg(long, value_name = "FIELD", default_value = "")]
    sort: String,
    /// Keep running, and show changes as they happen.
    #[arg(short, long)]
    watch: bool,
    /// List the deleted VMs that `vm undelete` can bring back.
    #[arg(long, conflicts_with = "watch")]
    deleted: bool,
    /// Leave out user data, network configurations and kernel command lines. Tables never have them.
    #[arg(long)]
    omit_secrets: bool,
}

pub(super) async fn run(session: &Session, options: List) -> Result<()> {
    let List { project, all_projects, selector, group, sort, watch, deleted, omit_secrets } =
        options;
    let project = if all_projects { "-".to_owned() } else { project.resolve(session) };
    let mut terms =
        vec![if deleted { selector } else { from_selector(crate::selector::parse(&selector)?) }];
    if let Some(group) = group {
        if !all_projects && !session.stale {
            // A mistyped name is an error, not an empty list.
            crate::command::automation::vm_group::look_up(session, &project, group.as_str())
                .await?;
        }
        terms.push(format!("group={group}"));
    }
    terms.retain(|term| !term.is_empty());
    let filter = terms.join(" AND ");
    let mut page = v1::Page { filter, order_by: sort, page_size: 1000, ..Default::default() };
    if deleted {
        return deleted::show(session, project, page).await;
    }
    // A node reads all VMs several times for a sorted list, so the sorting happens here. Unknown fields are left to the node,
    // which may be newer.
    let order = Order::parse(&page.order_by, "novacron.v1.Vm").unwrap_or_default();
    if order.is_some() {
        page.order_by.clear();
    }
    let omit_secrets = omit_secrets || !session.output.shows_secrets();
    let request = v1::ListVmsRequest {
        project: project.clone(),
        page: Some(page.clone()),
        omit_secrets,
        ..Default::default()
    };
    let (mut vms, revision) = all_pages!(session, VmsClient, list_vms, request, vms);
    if let Some(order) = order {
        vms.sort_by_cached_key(|vm| order.key(vm));
        if order.descending {
            vms.reverse();
        }
    }

    // Only a caller who may read user data gets its hash.
    let has_hidden_data = |vm: &v1::Vm| !vm.hidden.is_empty() && !vm.user_data_sha256.is_empty();
    if !omit_secrets && vms.iter().any(has_hidden_data) {
        const HIDDEN: &str = "user data is hidden, since the node cannot write its audit trail; free some space on its data disk";
        // Applying such a manifest would remove the user data.
        anyhow::ensure!(session.output.format != Format::Manifest, HIDDEN);
        eprintln!("warning: {HIDDEN}");
    }
    if session.output.format == Format::Manifest {
        // `apply` would recreate the VMs of groups as single VMs.
        vms.retain(|vm| vm.group.is_empty());
    }
    let mut columns = showing(COLUMNS, "PROJECT", all_projects);
    // Scripts may take the last column for the addresses.
    if session.output.is_terminal_table() && vms.iter().any(|vm| !vm.dns_name.is_empty()) {
        columns = showing(&columns, DNS_HEADER, true);
    }
    if session.output.format == Format::Table && vms.iter().any(|vm| !vm.message.is_empty()) {
        columns = showing(&columns, "MESSAGE", true);
        // Last, so that the other columns keep their positions.
        columns.sort_by_key(|column| column.header == "MESSAGE");
    }
    show_manifest(session, &vms)
        .unwrap_or_else(|| session.output.of("novacron.v1.Vm").rows(&vms, &columns))?;
    vms.iter().for_each(|vm| warn_of_problems(session, vm));
    if watch { follow(session, &project, page, &vms, revision).await } else { Ok(()) }
}

/// Warns of the background steps for a VM that keep failing.
pub(super) fn warn_of_problems(session: &Session, vm: &v1::Vm) {
    for problem in &vm.problems {
        session.hint(&format!("warning: VM {}: {}", vm.name, crate::output::plain(problem)));
    }
}

/// Prints changes to the listed VMs, and to VMs that match the filter later.
async fn follow(
    session: &Session,
    project: &str,
    page: v1::Page,
    listed: &[v1::Vm],
    revision: u64,
) -> Result<()> {
    let ids = |vms: &[v1::Vm]| vms.iter().map(|vm| vm.id.clone()).collect::<BTreeSet<_>>();
    let mut listed = ids(listed);
    let project_filter = if project == "-" { String::new() } else { project.to_owned() };
    let kinds = vec!["vm".to_owned()];
    let request = v1::WatchRequest {
        since_revision: revision,
        kinds,
        project: project_filter,
        omit_secrets: true,
        ..Default::default()
    };
    let mut watch = session.client.watch(request);
    loop {
        let mut changes = watch.next().await?.changes;
        if !page.filter.is_empty() && !changes.is_empty() {
            // A watch has no filter. VMs that no longer match stay in the set, or their deletion would be missed.
            listed.extend(ids(&list(session, project, page.clone(), true).await?));
            changes.retain(|it| listed.contains(&it.object));
        }
        for change in changes {
            match change.vm {
                Some(vm) => {
                    let host = if vm.host.is_empty() { "-" } else { &vm.host };
                    println!("{:<24} {:<12} {host}", vm.name, vm.phase);
                }
                None if change.deleted => {
                    let name = if change.name.is_empty() { &change.object } else { &change.name };
                    println!("{name:<24} deleted");
                }
                // An event for its deletion follows.
                None => {}
            }
        }
    }
}
