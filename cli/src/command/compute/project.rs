//! Projects.

mod columns;

use anyhow::{Context, Error, Result};
use clap::{Arg, Args, Subcommand};
use client::v1::{self, projects_client::ProjectsClient};
use tonic::Code;

use crate::{
    Session, all_pages, budget, call, change,
    command::automation::advice::policy::{self, PolicyFlags},
    price,
    spec::{disk_limits::DiskLimitFlags, hardware, parse_mib, place::replace_names},
};
use columns::{columns, columns_of};

/// The project option of objects that belong either to one project or to the whole cluster.
#[derive(Args, Clone, Debug, Default)]
pub struct Owner {
    /// The project that it is for; `-` for the whole cluster. Default: as for `create`.
    #[arg(
        short,
        long,
        env = "NOVACRON_PROJECT",
        value_name = "NAME",
        default_value = "",
        hide_default_value = true
    )]
    pub(crate) project: String,
}

impl Owner {
    /// Returns the project of a request, or with `is_cluster` the whole cluster, even if NOVACRON_PROJECT is set.
    pub(crate) fn or_cluster(self, is_cluster: bool) -> Result<String> {
        if !is_cluster {
            return Ok(self.project);
        }

        let is_typed = self.project != Session::project_of_new();
        anyhow::ensure!(
            !is_typed,
            crate::Exit::Usage("--cluster conflicts with --project".to_owned())
        );
        Ok(proto::convert::WHOLE_CLUSTER.to_owned())
    }

    /// Replaces the option's help, for `mut_arg`.
    pub(crate) fn help(text: &'static str) -> impl FnOnce(Arg) -> Arg {
        move |option| option.help(text)
    }
}

/// Subcommands for projects.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Create a project.
    #[command(after_help = "Example:\n  novacron project create red --vms 20 --memory 128G")]
    Create {
        /// The name of the project.
        name: String,
        #[command(flatten)]
        change: Box<UpdateFlags>,
    },
    /// Show what a project uses, its quota, and what is committed of its budget.
    Get {
        /// The name of the project.
        name: String,
    },
    /// List projects, with what they use and their quotas.
    List,
    /// Change what a project may use. Options that are not given keep their values.
    ///
    /// A quota below the current usage stops nothing: it only keeps the project from growing. The same holds
    /// for a budget. --disk-iops and --disk-bandwidth apply at once to each of its VMs, except rented ones.
    #[command(
        after_help = "Examples:\n  novacron project update red --vms 20 --memory 128G --bridge br0\n  novacron project update red --vms unlimited --accept-loss scope\n  novacron project update shop --budget 4000 --cost-label team\n  novacron project update shop --advice apply --window \"sat 02:00-05:00\""
    )]
    Update {
        /// The name of the project.
        name: String,
        #[command(flatten)]
        change: Box<UpdateFlags>,
    },
    /// Delete an empty project, with its credentials.
    Delete {
        /// The name of the project.
        name: String,
    },
}

/// A project's quotas and permissions. `unlimited` removes a limit.
#[derive(Args, Clone, Debug, Default, PartialEq)]
pub struct UpdateFlags {
    /// The most VMs, running or not; `unlimited` for no limit, here and below.
    #[arg(long, value_name = "N", value_parser = count, help_heading = "Quotas")]
    vms: Option<Limit>,
    /// The most virtual CPUs of all its VMs.
    #[arg(long, value_name = "N", value_parser = count, help_heading = "Quotas")]
    vcpus: Option<Limit>,
    /// The most memory of all its VMs: MiB, or with a unit as in 128G.
    #[arg(long, value_name = "MIB", value_parser = size, help_heading = "Quotas")]
    memory: Option<Limit>,
    /// The most disk space of all its VMs: MiB, or with a unit as in 2T.
    #[arg(long, value_name = "MIB", value_parser = size, help_heading = "Quotas")]
    disk: Option<Limit>,
    /// The most unfinished operations.
    #[arg(long, value_name = "N", value_parser = count, help_heading = "Quotas")]
    operations: Option<Limit>,
    /// The most snapshots that its users take.
    #[arg(long, value_name = "N", value_parser = count, help_heading = "Quotas")]
    snapshots: Option<Limit>,
    /// The most devices of a kind, such as `l40s=4`; repeat for more kinds. A project has none at first.
    #[arg(long = "device", value_name = "KIND=N", value_parser = hardware::parse_devices, help_heading = "Quotas")]
    devices: Vec<(String, u32)>,
    /// The only ports that the project's own credentials may publish, such as 443,8000-8999; or `any` or `none`.
    #[arg(long, value_name = "PORTS", value_parser = clap::builder::NonEmptyStringValueParser::new(), help_heading = "Permissions")]
    ports: Option<String>,
    /// A bridge that the project's own credentials may connect VMs to; repeat for more. `none` for no bridge.
    #[arg(long = "bridge", value_name = "NAME", help_heading = "Permissions")]
    bridges: Vec<String>,
    /// A storage pool that they may use; repeat for more. `none` for no pool.
    #[arg(long = "pool", value_name = "NAME", help_heading = "Permissions")]
    pools: Vec<String>,
    /// A host label that they may use in placement rules, with any value; repeat for more. `none` for no label.
    #[arg(long = "host-label", value_name = "KEY", help_heading = "Permissions")]
    host_labels: Vec<String>,
    /// Offer a provider to the project, with the most that the machine of one VM may cost, and all of them together:
    /// `aws=0.10/h,1.00/h`; repeat for more. `none` for no provider. `muc/red,blue=…` offers only these regions, or these
    /// projects of another cluster.
    #[arg(long = "rent", value_name = "PROVIDER=VM,ALL", value_parser = rent_offer, help_heading = "Costs")]
    rents: Vec<RentOfferFlag>,
    /// The most that its rented machines may cost in a calendar month (UTC), with their disks and addresses; `none` for
    /// no limit. A machine is rented only if it can be paid for until its VM ends.
    #[arg(long, value_name = "AMOUNT", value_parser = budget::parse_for_project, help_heading = "Costs")]
    budget: Option<v1::BudgetChange>,
    /// Split its bills by this label of its VMs from now on, for `cost list --by label`; `none` to stop.
    #[arg(long, value_name = "KEY", help_heading = "Costs")]
    cost_label: Option<String>,
    /// Whether to isolate its VMs on `nat` from those of other projects on the same host. New projects are isolated.
    #[arg(long, value_name = "BOOL", help_heading = "Permissions")]
    isolated: Option<bool>,
    /// Whether its new VMs and volumes must be encrypted. Those that exist stay as they are.
    #[arg(long, value_name = "BOOL", help_heading = "Permissions")]
    require_encryption: Option<bool>,
    /// Free text, which `project get` shows. Empty for none.
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,
    #[command(flatten)]
    disk_limits: DiskLimitFlags,
    #[command(flatten)]
    advice: PolicyFlags,
}

/// A limit; `None` for unlimited.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Limit(Option<u64>);

fn limit(text: &str, read: impl Fn(&str) -> Result<u64, String>) -> Result<Limit, String> {
    match text {
        "unlimited" => Ok(Limit(None)),
        text => read(text).map(|limit| Limit(Some(limit))),
    }
}

fn count(text: &str) -> Result<Limit, String> {
    limit(text, |text| text.parse().map_err(|_| "use a whole number, or `unlimited`".to_owned()))
}

fn size(text: &str) -> Result<Limit, String> {
    limit(text, |text| {
        parse_mib(text).map(u64::from).map_err(|reason| format!("{reason}, or `unlimited`"))
    })
}

/// A provider with its price limits; `None` for `--rent none`.
#[derive(Clone, Debug, PartialEq)]
struct RentOfferFlag(Option<v1::RentOffer>);

fn rent_offer(text: &str) -> Result<RentOfferFlag, String> {
    if text == "none" {
        return Ok(RentOfferFlag(None));
    }
    let parts = text.split_once('=');
    let parts = parts.and_then(|(provider, prices)| Some((provider, prices.split_once(',')?)));
    let Some((provider, (vm, all))) = parts else {
        return Err(
            "use a provider and two prices, such as aws=0.10/h,1.00/h, or `none`".to_owned()
        );
    };
    let (provider, names) = match provider.split_once('/') {
        Some((provider, regions)) => (provider, regions.split(',').map(str::to_owned).collect()),
        None => (provider, Vec::new()),
    };
    Ok(RentOfferFlag(Some(v1::RentOffer {
        regions: Some(v1::OfferedRegions { names }),
        provider: provider.to_owned(),
        vm_price_max_micros_per_hour: price::parse(vm)?,
        price_max_micros_per_hour: price::parse(all)?,
    })))
}

impl UpdateFlags {
    /// Returns the request that applies these options to the project.
    fn into_request(self, old: v1::Project) -> v1::UpdateProjectRequest {
        let (quota, offers) = (old.quota.unwrap_or_default(), old.offers.unwrap_or_default());
        let changed = |limit: Option<Limit>, old| limit.map_or(old, |Limit(limit)| limit);
        let device_quota = (!self.devices.is_empty()).then(|| {
            let mut quota = old.device_quota.unwrap_or_default();
            hardware::change_devices(self.devices, &mut quota.kinds);
            quota
        });
        v1::UpdateProjectRequest {
            mutation: None,
            device_quota,
            disk_limits: self.disk_limits.apply_to(old.disk_limits),
            project: old.name,
            quota: Some(v1::Quota {
                vms: changed(self.vms, quota.vms),
                vcpus: changed(self.vcpus, quota.vcpus),
                memory_mib: changed(self.memory, quota.memory_mib),
                disk_mib: changed(self.disk, quota.disk_mib),
                operations: changed(self.operations, quota.operations),
                snapshots: changed(self.snapshots, quota.snapshots),
            }),
            offers: Some(v1::Offers {
                ports: self.ports.unwrap_or_default(),
                bridges: replace_names(self.bridges, offers.bridges),
                pools: replace_names(self.pools, offers.pools),
                host_labels: replace_names(self.host_labels, offers.host_labels),
                providers: match self.rents.is_empty() {
                    true => offers.providers,
                    false => {
                        self.rents.into_iter().filter_map(|RentOfferFlag(offer)| offer).collect()
                    }
                },
            }),
            isolated: self.isolated,
            requires_encryption: self.require_encryption,
            etag: old.etag,
            description: self.description,
            budget: self.budget,
            advice: self.advice.apply_to(old.advice.unwrap_or_default()),
            cost_label: self.cost_label.map(|key| if key == "none" { String::new() } else { key }),
            ..Default::default()
        }
    }
}

async fn get(session: &Session, name: String) -> Result<v1::Project, client::Error> {
    let request = v1::GetProjectRequest { project: name, freshness: None };
    call!(session, ProjectsClient, get_project, request).await
}

/// Names the project in the error for a missing object, since the usual cause is the wrong project.
pub(crate) async fn explain_not_found(session: &Session, error: Error) -> Error {
    let message = error.root_cause().to_string();
    let is_in_project = ["VM", "volume", "lock", "network", "firewall", "address"]
        .iter()
        .any(|noun| message.starts_with(&format!("there is no {noun} ")))
        && !message.starts_with("there is no address pool ");
    match session.chosen_project.get() {
        Some(project) if is_in_project && !message.contains(" project ") => {
            match get(session, project.clone()).await {
                Err(missing) if missing.code() == Some(Code::NotFound) => missing.into(),
                Ok(_) | Err(_) => error.context(format!("in project {project}")),
            }
        }
        Some(_) | None => error,
    }
}

async fn create(session: &Session, name: String, change: UpdateFlags) -> Result<()> {
    let request = v1::CreateProjectRequest { mutation: None, name: name.clone() };
    let outcome = change!(session, ProjectsClient, create_project, request).await?;
    if change == UpdateFlags::default() {
        return session.finish(&format!("project {name} created"), Some(outcome)).await;
    }
    session.client.record_revision(outcome.revision);
    let advice = format!("project {name} was created without its options; use `project update`");
    update(session, name, change, "created").await.context(advice)
}

async fn update(session: &Session, name: String, change: UpdateFlags, done: &str) -> Result<()> {
    let sets_budget = change.budget.is_some();
    let request = change.into_request(get(session, name.clone()).await?);

    let advice = request.advice.as_ref().map(policy::describe);
    let outcome = change!(session, ProjectsClient, update_project, request).await?;
    session.finish(&format!("project {name} {done}"), Some(outcome)).await?;
    if let Some(text) = advice {
        session.hint(&text);
    }
    // This only adds remarks, so errors are ignored.
    if sets_budget && let Ok(project) = get(session, name).await {
        budget::report(session, project.budget);
    }
    Ok(())
}

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    match verb {
        Verb::Create { name, change } => create(session, name, *change).await,
        Verb::Get { name } => {
            let project = get(session, name).await?;
            session.output.row(&project, &columns_of(&project))?;
            session.output.note(&project.description);
            let advice = project.advice.filter(|it| it.mode != "advise" || !it.window.is_empty());
            session.output.note(&advice.as_ref().map(policy::describe).unwrap_or_default());
            Ok(())
        }
        Verb::List => {
            let request = v1::ListProjectsRequest::default();
            let (rows, _) = all_pages!(session, ProjectsClient, list_projects, request, projects);
            session.output.rows(&rows, &columns(false))
        }
        Verb::Update { name, change } => {
            session.track("project", &[("name", &name)]).await;
            update(session, name, *change, "updated").await
        }
        Verb::Delete { name } => {
            let what = format!("project {name} deleted");
            let request = v1::DeleteProjectRequest { mutation: None, project: name };
            let outcome = change!(session, ProjectsClient, delete_project, request).await?;
            session.finish(&what, Some(outcome)).await
        }
    }
}

#[cfg(test)]
mod tests;
