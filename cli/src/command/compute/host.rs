//! Hosts.

mod check;
mod columns;
mod devices;
mod drain;
mod foreign;
mod label;
mod power;
mod problems;
pub(super) mod rented;
pub(crate) mod selection;
mod why;

use anyhow::Result;
use clap::Subcommand;
use client::v1::{self, hosts_client::HostsClient, operations_client::OperationsClient};

use crate::{
    Session, all_pages, call, change,
    command::cluster,
    confirm::Confirm,
    metrics,
    output::{Column, at, bytes, column, showing_used, wide},
};
pub(crate) use columns::COLUMNS;
use columns::columns;

/// Subcommands for hosts.
#[derive(Clone, Debug, Subcommand)]
pub enum HostVerb {
    /// Show one host.
    Get {
        /// The name or id of the host.
        name: String,
    },
    /// List hosts.
    List {
        /// A filter, such as `status=lost` or `labels.disk=ssd`.
        #[arg(short = 'l', long, value_name = "FILTER", default_value = "")]
        selector: String,
    },
    /// Show what hosts use now, the busiest first.
    Top(metrics::TopOptions),
    /// Show what a host used over time, up to 30 days back.
    Metrics {
        /// The name or id of the host.
        name: String,
        #[command(flatten)]
        window: metrics::TimeRange,
    },
    /// Show what a host is expected to use in the next 1, 4 and 24 hours, and how yesterday's forecast held.
    Forecast {
        /// The name or id of the host.
        name: String,
    },
    /// Show how many CPUs a host needs, which VMs balancing moves away from it, and why each other VM stays.
    Why {
        /// The name or id of the host.
        name: String,
    },
    /// List the VMs on a host, or the machines in a provider's zone, that NovaCron does not manage. It changes them
    /// only if you adopt them: see `novacron vm adopt`.
    Foreign {
        /// The name or id of the host.
        name: String,
    },
    /// List a host's PCI and USB devices: who has each, why one is unusable, and how to offer it to guests.
    Devices {
        /// The name or id of the host.
        name: String,
        /// Confirm that you have erased the device with this address, so that another project may get it.
        #[arg(long, value_name = "ADDRESS")]
        cleaned: Option<String>,
    },
    /// List orphaned disks on a host.
    ///
    /// Their VMs were started elsewhere without them, or are unknown to the cluster. They are kept until you delete
    /// them. `novacron orphan list` also shows volumes and the disks in pools.
    Orphans {
        /// The name or id of the host.
        name: String,
    },
    /// Delete an orphaned disk for good.
    DeleteOrphan {
        /// The name or id of the host.
        name: String,
        /// The id of the disk, as `host orphans` shows it.
        orphan: String,
        /// Delete it even if a guest still runs with it, and kill the guest.
        #[arg(long)]
        end_guest: bool,
        #[command(flatten)]
        confirm: Confirm,
    },
    /// Cordon a host: no more VMs are placed on it, and those on it keep running.
    Cordon {
        /// The name or id of the host.
        name: String,
    },
    /// Drain a host: cordon it and migrate its VMs to other hosts.
    ///
    /// The command first names the VMs that cannot leave, and then waits until all others have left.
    Drain {
        /// The name or id of the host.
        name: String,
        /// Only show where each VM would go, and which ones cannot leave.
        #[arg(long)]
        dry_run: bool,
        /// Shut down the VMs that have devices of the host, move them, and start them again.
        #[arg(long, conflicts_with = "dry_run")]
        restart_unmovable: bool,
    },
    /// Allow VMs on a host again.
    ///
    /// This also stops a drain. VMs that are not being migrated yet stay.
    Uncordon {
        /// The name or id of the host.
        name: String,
    },
    /// Drain a host and power it off until the cluster needs it.
    ///
    /// The host needs a section `[[power]]` in cluster.toml, and its node must not vote.
    Sleep {
        /// The name or id of the host.
        name: String,
    },
    /// Wake a sleeping host, or keep one from falling asleep.
    Wake {
        /// The name or id of the host.
        name: String,
        /// Only check that the wake program succeeds, while the host is on.
        #[arg(long)]
        test: bool,
    },
    /// Rent a machine that becomes a host, so that VMs can migrate there live. Experimental.
    ///
    /// The command shows the price and asks first. The host is returned at its end, or when it has been empty for 30
    /// minutes. The provider needs `provider update --trust-hosts` once.
    #[command(
        after_help = "Example:\n  novacron host rent aws --vcpus 16 --memory 64G --disk 500G --for shop --until 14d"
    )]
    Rent(Box<rented::RentFlags>),
    /// List the rented hosts with their cost and end, and the last that were returned.
    Rentals,
    /// Migrate the VMs away from a rented host, and delete its machine.
    ///
    /// The machine stays, and is billed, for as long as it has any disk.
    Return {
        /// The name or id of the host.
        name: String,
        /// Delete the machine at once, with its orphaned disks, its replicas, and its deleted VMs and volumes. It must have
        /// no VMs and no volumes.
        #[arg(long)]
        discard_disks: bool,
        /// Only check that it would be accepted, and show what it would delete. `host drain --dry-run` shows where its VMs
        /// would go.
        #[arg(long)]
        dry_run: bool,
    },
    /// Change the end of a rented host, or cancel its return.
    Keep {
        /// The name or id of the host.
        name: String,
        /// When its return begins: a time from now such as 14d, a date, or `none`.
        #[arg(long, value_name = "TIME", value_parser = crate::when::until)]
        until: Option<String>,
    },
    /// Set or remove labels of a host.
    ///
    /// `rack=a` sets a label, `rack-` removes it. Placement rules of VMs refer to labels.
    ///
    /// `country=DE` is the host's country, for `vm create --where`. `hipaa=2027-12-31` is an agreement with its last
    /// day, for `vm create --attested`.
    #[command(
        override_usage = "novacron host label [OPTIONS] <NAME> <LABELS>...\n       novacron host label [OPTIONS] -l <SELECTOR> <LABELS>...",
        after_help = "Examples:\n  novacron host label h1 rack=a country=DE\n  novacron host label -l provider=aws hipaa=2027-12-31"
    )]
    Label(label::LabelFlags),
    /// Change the description of a host.
    Update {
        /// The name or id of the host.
        name: String,
        /// Free text, which `host get` shows. Empty for none.
        #[arg(long, value_name = "TEXT")]
        description: String,
    },
    /// Prove hosts with a tiny built-in guest.
    ///
    /// On each host the guest boots, gets snapshots and a volume, is backed up and restored, sends packets, and migrates
    /// to each other host and back. Nothing is downloaded. All that the check creates is in the project `canary`, and is
    /// deleted at the end, also after Ctrl-C.
    Check(check::Check),
    /// Check whether the drivers of hosts respond, and how fast.
    Probe {
        /// Names or ids of hosts. Default: all reachable hosts.
        names: Vec<String>,
        /// The class of operations whose workers do it: `monitoring-alerts` or `cost-analysis`.
        #[arg(long, default_value = "monitoring-alerts")]
        class: String,
    },
    /// Allow VMs on a host again, and bring back those that a drain moved away.
    Restore {
        /// The name or id of the host.
        name: String,
    },
    /// Confirm that a lost host is powered off, so that its VMs can fail over.
    ///
    /// Make sure that it really is off: otherwise VMs could run twice. Its VMs then start on other hosts if their
    /// failover policy allows it, and those that are being deleted are removed. Reboot the host before it comes back.
    ConfirmDead {
        /// The name or id of the host.
        name: String,
    },
    /// Remove a lost host that has no VMs.
    Remove {
        /// The name or id of the host.
        name: String,
    },
}

const PROBE_COLUMNS: &[Column] = &[
    column("HOST", |row| at(row, "host")),
    column("STATUS", |row| at(row, "status")),
    column("ANSWER", |row| at(row, "message")),
    wide("OPERATION", |row| at(row, "id")),
];

const ORPHAN_COLUMNS: &[Column] = &[
    column("ORPHAN", |row| at(row, "orphan")),
    column("PROJECT", |row| at(row, "project")),
    column("VM", |row| at(row, "name")),
    column("SIZE", |row| bytes(row, "sizeBytes")),
    column("SINCE", |row| at(row, "since")),
    column("RUNNING", |row| if row["running"] == true { "yes" } else { "no" }.to_owned()),
    column("REASON", |row| at(row, "reason")),
];

pub(crate) async fn run(session: &Session, verb: HostVerb) -> Result<()> {
    match verb {
        HostVerb::Get { name } => {
            let request = v1::GetHostRequest { host: name, freshness: None };
            let host = call!(session, HostsClient, get_host, request).await?;
            let columns = columns(session, host.bridges_known);
            session.output.row(
                &host,
                &showing_used(&columns, &["DEVICES", "TUNNEL", "MTU", "POWER REASON"], &[&host]),
            )?;
            session.output.note(&host.description);
            problems::warn(session, &host);
            Ok(())
        }
        HostVerb::List { selector } => {
            let page = v1::Page { filter: selector, page_size: 1000, ..Default::default() };
            let request = v1::ListHostsRequest { page: Some(page), freshness: None };
            let (hosts, _) = all_pages!(session, HostsClient, list_hosts, request, hosts);
            session.output.of("novacron.v1.Host").rows(&hosts, &columns(session, false))?;
            hosts.iter().for_each(|host| problems::warn(session, host));
            // This only adds hints, so errors are ignored.
            if let Ok(cluster) = cluster::stale_view(session).await {
                cluster::undriven_hosts(&cluster)
                    .iter()
                    .for_each(|host| session.output.remark(host));
            }
            Ok(())
        }
        HostVerb::Top(top) => metrics::top_hosts(session, &top).await,
        HostVerb::Metrics { name, window } => metrics::show_host(session, name, &window).await,
        HostVerb::Forecast { name } => metrics::forecast_host(session, name).await,
        HostVerb::Why { name } => why::show(session, name).await,
        HostVerb::Foreign { name } => foreign::list(session, name).await,
        HostVerb::Orphans { name } => {
            let request = v1::ListOrphansRequest { host: name };
            let found = call!(session, HostsClient, list_orphans, request).await?;
            session.output.rows(&found.orphans, ORPHAN_COLUMNS)
        }
        HostVerb::DeleteOrphan { name, orphan, end_guest, confirm } => {
            confirm.ask(&format!("Delete orphaned disk {orphan} on host {name}?")).await?;
            let request = v1::DeleteOrphanRequest { host: name, orphan: orphan.clone(), end_guest };
            call!(session, HostsClient, delete_orphan, request).await?;
            session.finish(&format!("orphaned disk {orphan} deleted"), None).await
        }
        HostVerb::Cordon { name } => {
            let request = v1::ScheduleHostRequest { mutation: None, host: name.clone() };
            let outcome = change!(session, HostsClient, cordon_host, request).await?;
            session.finish(&format!("host {name} cordoned"), Some(outcome)).await
        }
        HostVerb::Uncordon { name } => {
            let request = v1::ScheduleHostRequest { mutation: None, host: name.clone() };
            let outcome = change!(session, HostsClient, uncordon_host, request).await?;
            session.finish(&format!("host {name} uncordoned"), Some(outcome)).await
        }
        HostVerb::Restore { name } => {
            let request = v1::ScheduleHostRequest { mutation: None, host: name.clone() };
            let outcome = change!(session, HostsClient, restore_host, request).await?;
            session.finish(&format!("host {name} restored"), Some(outcome)).await
        }
        HostVerb::Drain { name, dry_run: true, .. } => drain::dry_run(session, &name).await,
        HostVerb::Drain { name, restart_unmovable, .. } => {
            drain::run(session, &name, restart_unmovable).await
        }
        HostVerb::Devices { name, cleaned } => devices::run(session, name, cleaned).await,
        HostVerb::Sleep { name } => power::sleep(session, &name).await,
        HostVerb::Wake { name, test } => power::wake(session, &name, test).await,
        HostVerb::Rent(flags) => Box::pin(rented::rent(session, *flags)).await,
        HostVerb::Rentals => rented::show_all(session).await,
        HostVerb::Return { name, discard_disks, dry_run } => {
            Box::pin(rented::give_back(session, name, discard_disks, dry_run)).await
        }
        HostVerb::Keep { name, until } => rented::keep(session, name, until).await,
        HostVerb::Label(flags) => label::run(session, flags).await,
        HostVerb::Update { name, description } => {
            let what = format!("host {name} updated");
            session.track("host", &[("name", &name)]).await;
            let request = v1::UpdateHostRequest {
                mutation: None,
                host: name,
                description: Some(description),
                ..Default::default()
            };
            let outcome = change!(session, HostsClient, update_host, request).await?;
            session.finish(&what, Some(outcome)).await
        }
        HostVerb::Check(options) => Box::pin(check::run(session, options)).await,
        HostVerb::Probe { names, class } => probe(session, names, class).await,
        HostVerb::ConfirmDead { name } => {
            let what = format!("host {name} confirmed dead");
            let request = v1::ConfirmHostDeadRequest { mutation: None, host: name };
            let outcome = change!(session, HostsClient, confirm_host_dead, request).await?;
            session.finish(&what, Some(outcome)).await
        }
        HostVerb::Remove { name } => {
            let what = format!("host {name} removed");
            let request = v1::RemoveHostRequest { mutation: None, host: name };
            let outcome = change!(session, HostsClient, remove_host, request).await?;
            session.finish(&what, Some(outcome)).await
        }
    }
}

/// Probes hosts, waits for the results, and shows a row for each.
async fn probe(session: &Session, hosts: Vec<String>, class: String) -> Result<()> {
    let mutation = session.client.new_mutation().await?;
    let request = v1::ProbeHostsRequest { mutation, hosts, class };
    let outcome = call!(session, OperationsClient, probe_hosts, request).await?;
    session.client.record_revision(outcome.revision);
    if session.no_wait {
        return session.print_accepted(&outcome.operation, &outcome);
    }
    let ended = session.watch_operation("probe completed", &outcome.operation).await;
    let filter = format!("parent={}", outcome.operation);
    let page = v1::Page { filter, page_size: 1000, ..Default::default() };
    let request = v1::ListOperationsRequest { page: Some(page), freshness: None };
    let (children, _) = all_pages!(session, OperationsClient, list_operations, request, operations);
    session.output.rows(&children, PROBE_COLUMNS)?;
    let (text, _) = ended?;
    if !session.output.is_structured() {
        eprintln!("{text}");
    }
    Ok(())
}
