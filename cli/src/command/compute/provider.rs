//! Providers: accounts at clouds, in which machines are rented.

mod access;
mod check;
mod details;

use anyhow::{Context, Result};
use clap::{Args, Subcommand, value_parser};
use client::v1::{self, providers_client::ProvidersClient};
use domain::rental::format_per_hour;

use crate::{
    Session, all_pages, budget, call, change,
    output::{Column, amount, at, column, figure, number, wide},
    price,
    spec::parse_mib,
};
use access::AccessFlags;

/// Subcommands for providers.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Add an account. Its credentials are tried first, and its zones become hosts.
    #[command(
        after_help = "Examples:\n  novacron provider create aws --kind aws --region eu-central-1 --credentials ~/.aws/credentials --vcpus-max 32 --price-max 2.00/h\n  novacron provider create lab --kind openstack --credentials clouds.yaml --profile lab --vcpus-max 64 --price-max 500/month\n  novacron provider create aws --kind aws --region eu-central-1 --node-role --option subnet=subnet-0abc --option public-address=no --vcpus-max 32 --price-max 2.00/h"
    )]
    Create(Box<NewProvider>),
    /// Show a provider: what is rented there, what it costs, its budget, its prices and its zones.
    Get {
        /// The name or id of the provider.
        name: String,
    },
    /// List providers, with what is rented and what it costs.
    List,
    /// Change the limits, budget, regions, options or credentials of a provider.
    ///
    /// A limit below the current usage stops nothing: it only keeps more from being rented. Without flags, the
    /// command accepts prices that have changed so much that the cluster still uses the old ones.
    #[command(
        after_help = "Examples:\n  novacron provider update aws --price-max 2.00/h\n  novacron provider update aws --budget 1200\n  novacron provider update aws --option eu-central-1/security-groups=sg-0abc"
    )]
    Update(Box<UpdateFlags>),
    /// Set what an image is called in a region, so that VMs can be rented there from it.
    #[command(
        after_help = "Examples:\n  novacron provider map-image aws debian-12 --region eu-central-1 --id ami-0123456789abcdef0\n  novacron provider map-image lab debian-13 --region RegionOne --id 'newest:name=Debian 13*'"
    )]
    MapImage {
        /// The name or id of the provider.
        name: String,
        /// The name or id of the image in this cluster.
        image: String,
        /// The region, as the provider names it.
        #[arg(long, value_name = "NAME")]
        region: String,
        /// The image's id or name there; `newest:KEY=VALUE,…` for the newest one that matches when a machine is
        /// rented; `none` to remove the mapping.
        #[arg(long, value_name = "ID")]
        id: String,
    },
    /// Upload the disk of an image to a region, so that VMs can be rented there from it.
    ///
    /// This takes as long as the disk needs. If it is interrupted, run it again: no disk is uploaded twice. OpenStack,
    /// Azure, Proxmox VE and other NovaCron clusters take disks; use `map-image` for other clouds.
    #[command(
        after_help = "Example:\n  novacron provider upload-image openstack debian-12 --region RegionOne"
    )]
    UploadImage {
        /// The name or id of the provider.
        name: String,
        /// The name or id of the image in this cluster.
        image: String,
        /// The region, as the provider names it.
        #[arg(long, value_name = "NAME")]
        region: String,
    },
    /// Test an account with a small machine, which costs a few cents.
    ///
    /// The command shows the highest cost and asks first. It creates a VM, reboots, stops, starts, resizes and deletes
    /// it. If the command is killed, the cluster deletes the VM after 30 minutes. The exit code is 1 if a check fails.
    #[command(
        after_help = "Examples:\n  novacron provider check aws --image debian-13 --dry-run\n  novacron provider check aws --image debian-13 --report aws.json"
    )]
    Check(Box<check::Check>),
    /// Confirm, after the cluster was recovered or restored, that no other cluster uses the account.
    ///
    /// Make sure that the old cluster is gone. If both use the account, each may delete machines that the other still
    /// needs.
    Confirm {
        /// The name or id of the provider.
        name: String,
    },
    /// Remove a provider with its credentials and its zones, once nothing is rented there.
    Delete {
        /// The name or id of the provider.
        name: String,
        /// Do not wait for the machines of VMs that are being deleted, as when the account is closed. Machines that
        /// still exist cost money until you delete them in the cloud's console.
        #[arg(long)]
        abandon: bool,
    },
    /// List the machine types of a provider with their prices, the cheapest first.
    Offers {
        /// The name or id of the provider.
        name: String,
        /// Only this region.
        #[arg(long, value_name = "NAME", default_value = "")]
        region: String,
        /// Only types with at least this number of virtual CPUs.
        #[arg(long, value_name = "N", default_value_t = 0)]
        vcpus: u32,
        /// Only types with at least this much memory: MiB, or with a unit as in 4G.
        #[arg(long, value_name = "MIB", default_value = "0", value_parser = parse_mib)]
        memory: u32,
    },
}

/// A new account.
#[derive(Args, Clone, Debug)]
pub struct NewProvider {
    /// The name of the provider. The names of its zones begin with it.
    name: String,
    /// The kind of cloud. `novacron` is another cluster; `simulator` rents nothing.
    #[arg(long, value_name = "KIND", value_parser = ["aws", "azure", "google", "hetzner", "openstack", "proxmox", "novacron", "simulator"])]
    kind: String,
    /// A region to rent in; repeat for more. Default: the one that the credentials name.
    #[arg(long = "region", value_name = "NAME")]
    regions: Vec<String>,
    /// The URL of the cloud's API. Default: the one that the credentials name, or the vendor's own.
    #[arg(long, value_name = "URL", default_value = "")]
    endpoint: String,
    #[command(flatten)]
    access: AccessFlags,
    /// The most virtual CPUs that may be rented at one time.
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(1..))]
    vcpus_max: u32,
    /// The most that all rented machines may cost together: `2.00/h` or `500/month`.
    #[arg(long, value_name = "PRICE", value_parser = price::parse)]
    price_max: u64,
    /// The most that all rented machines may cost in a calendar month (UTC), with their disks and addresses.
    #[arg(long, value_name = "AMOUNT", value_parser = budget::parse_for_provider)]
    budget: Option<v1::BudgetChange>,
}

/// The options of `provider update`.
#[derive(Args, Clone, Debug)]
pub struct UpdateFlags {
    /// The name or id of the provider.
    name: String,
    /// Also rent in this region; repeat for more.
    #[arg(long = "add-region", value_name = "NAME")]
    added_regions: Vec<String>,
    /// Give up a region that has no machines, with its mapped images and prices; repeat for more.
    #[arg(long = "remove-region", value_name = "NAME")]
    removed_regions: Vec<String>,
    #[command(flatten)]
    access: AccessFlags,
    /// The most virtual CPUs that may be rented at one time; 0 to rent nothing more.
    #[arg(long, value_name = "N")]
    vcpus_max: Option<u32>,
    /// The most that all rented machines may cost together: `2.00/h` or `500/month`.
    #[arg(long, value_name = "PRICE", value_parser = price::parse)]
    price_max: Option<u64>,
    /// The most that all rented machines may cost in a calendar month (UTC), with their disks and addresses; `none` for
    /// no limit.
    #[arg(long, value_name = "AMOUNT", value_parser = budget::parse_for_provider)]
    budget: Option<v1::BudgetChange>,
    /// Allow `host rent` there. Whoever can read the disk of a rented host owns the cluster, and can read its backups.
    /// `--trust-hosts=false` forbids further ones.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    trust_hosts: Option<bool>,
}

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    column("KIND", |row| at(row, "kind")),
    column("STATUS", |row| at(row, "status")),
    column("MACHINES", |row| number(row, "machines")),
    column("VCPUS", |row| format!("{} of {}", number(row, "vcpus"), number(row, "vcpusMax"))),
    column("COST", |row| {
        let price = |path| format_per_hour(number(row, path).parse().unwrap_or(0));
        format!("{} of {}", price("priceMicrosPerHour"), price("priceMaxMicrosPerHour"))
    })
    .titled("MACHINE PRICES"),
    wide("FOREIGN", |row| number(row, "foreign")),
    wide("ACCOUNT", |row| at(row, "account")),
    wide("ENDPOINT", |row| at(row, "endpoint")),
    wide("MESSAGE", |row| at(row, "message")),
    wide("ID", |row| at(row, "id")),
];

/// These follow the columns of the budget, whose positions scripts know.
const COST_COLUMNS: &[Column] = &[
    column("WITH DISKS", |row| {
        format_per_hour(number(row, "costMicrosPerHour").parse().unwrap_or(0))
    }),
    figure("RENTED VCPUS", |row| number(row, "vcpus")),
    figure("COST PER HOUR", |row| amount(row, "costMicrosPerHour")),
];

const OFFER_COLUMNS: &[Column] = &[
    column("MACHINE", |row| at(row, "machine")),
    column("REGION", |row| at(row, "region")),
    column("VCPUS", |row| number(row, "vcpus")),
    column("MEMORY", |row| format!("{} MiB", number(row, "memoryMib"))),
    column("PRICE", |row| price::format_at(row, "priceMicrosPerHour")),
    column("A MONTH", |row| price::per_month_at(row, "priceMicrosPerHour")),
    column("SPOT", |row| price::format_at(row, "spotPriceMicrosPerHour")),
    column("CPUS", |row| if row["shared"] == true { "shared" } else { "own" }.to_owned()),
    column("ARCHITECTURE", |row| if row["arm"] == true { "arm64" } else { "x86-64" }.to_owned()),
];

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    let (what, outcome) = match verb {
        Verb::Create(new) => return create(session, *new).await,
        Verb::Get { name } => return details::show(session, &get(session, name).await?),
        Verb::List => {
            let request = v1::ListProvidersRequest::default();
            let (rows, _) =
                all_pages!(session, ProvidersClient, list_providers, request, providers);
            return session.output.rows(&rows, &columns());
        }
        Verb::Update(change) => return update(session, *change).await,
        Verb::MapImage { name, image, region, id } => {
            let what = format!("image {image} mapped at provider {name}");
            let called = if id == "none" { String::new() } else { id };
            let request =
                v1::MapImageRequest { mutation: None, provider: name, region, image, called };
            (what, change!(session, ProvidersClient, map_image, request).await?)
        }
        Verb::UploadImage { name, image, region } => {
            let what = format!("image {image} uploaded to provider {name}");
            let request = v1::UploadImageRequest { provider: name, region, image };
            // Sent like a stream: without a deadline, and to one node only.
            let (channel, request) = session.client.stream(request);
            let response = ProvidersClient::new(channel).upload_image(request).await;
            let refused = |status| client::Error::Refused(Box::new(status));
            (what, response.map_err(refused)?.into_inner())
        }
        Verb::Check(options) => return Box::pin(check::run(session, *options)).await,
        Verb::Confirm { name } => {
            let what = format!("provider {name} confirmed");
            let request = v1::ConfirmProviderRequest { mutation: None, provider: name };
            (what, change!(session, ProvidersClient, confirm_provider, request).await?)
        }
        Verb::Delete { name, abandon } => {
            let what = format!("provider {name} deleted");
            let request = v1::DeleteProviderRequest {
                mutation: None,
                provider: name,
                abandon: Some(abandon),
            };
            (what, change!(session, ProvidersClient, delete_provider, request).await?)
        }
        Verb::Offers { name, region, vcpus, memory } => {
            let request = v1::ListOffersRequest {
                provider: name,
                region,
                vcpus,
                memory_mib: memory,
                freshness: None,
            };
            let offers = call!(session, ProvidersClient, list_offers, request).await?.offers;
            return session.output.rows(&offers, OFFER_COLUMNS);
        }
    };
    session.finish(&what, Some(outcome)).await
}

fn columns() -> Vec<Column> {
    [COLUMNS, budget::COLUMNS, COST_COLUMNS].concat()
}

async fn get(session: &Session, name: String) -> Result<v1::Provider> {
    let request = v1::GetProviderRequest { provider: name, freshness: None };
    Ok(call!(session, ProvidersClient, get_provider, request).await?)
}

/// Creates a provider, and then sets its budget. Nothing is rented in between: no project is offered it yet.
async fn create(session: &Session, new: NewProvider) -> Result<()> {
    let (provider, budget) = (new.name.clone(), new.budget);
    let what = format!("provider {provider} created");
    let mutation = session.client.new_mutation().await?;
    let request = v1::CreateProviderRequest { mutation, ..new.request()? };
    let outcome = call!(session, ProvidersClient, create_provider, request).await?;
    if budget.is_some() {
        let provider = provider.clone();
        let request = v1::UpdateProviderRequest { provider, budget, ..Default::default() };
        let updated = change!(session, ProvidersClient, update_provider, request).await;
        updated
            .with_context(|| format!("{what} without a budget; use `novacron provider update`"))?;
    }
    session.finish(&what, Some(outcome)).await?;
    // This only adds remarks, so errors are ignored.
    if budget.is_some()
        && let Ok(provider) = get(session, provider).await
    {
        budget::report(session, provider.budget);
    }
    Ok(())
}

async fn update(session: &Session, change: UpdateFlags) -> Result<()> {
    let (name, sets_budget) = (change.name.clone(), change.budget.is_some());
    let with_regions = change.with_regions(session).await?;
    let trust = change.trust_hosts;
    let mut request = change.request()?;
    if let Some(provider) = with_regions {
        request.regions = provider.regions;
        request.etag = provider.etag;
    }

    // Without options the call accepts new prices, which are no part of the provider.
    let has_options =
        request != (v1::UpdateProviderRequest { provider: name.clone(), ..Default::default() });
    if let Some(hosts) = trust {
        if has_options {
            let text =
                "--trust-hosts is a change of its own; give the other options in another command";
            return Err(crate::exit::Exit::Usage(text.to_owned()).into());
        }
        return super::host::rented::trust(session, name, hosts).await;
    }
    if has_options {
        session.track("provider", &[("name", &name)]).await;
    }
    if !request.credentials.is_empty() || request.node_role {
        session.note_difference("credentials: replaced");
    }
    if !request.proxy_password.is_empty() {
        session.note_difference("proxy password: replaced");
    }

    let outcome = change!(session, ProvidersClient, update_provider, request).await?;
    session.finish(&format!("provider {name} updated"), Some(outcome)).await?;
    // This only adds remarks, so errors are ignored.
    if sets_budget && let Ok(provider) = get(session, name).await {
        budget::report(session, provider.budget);
    }
    Ok(())
}

impl UpdateFlags {
    /// Returns the provider with its regions after the change, if the options name any.
    async fn with_regions(&self, session: &Session) -> Result<Option<v1::Provider>> {
        if self.added_regions.is_empty() && self.removed_regions.is_empty() {
            return Ok(None);
        }

        let mut provider = get(session, self.name.clone()).await?;
        let refuse =
            |problem: String| Err(crate::Exit::Usage(format!("--remove-region: {problem}")).into());
        for region in &self.removed_regions {
            if self.added_regions.contains(region) {
                return refuse(format!("{region} is also in --add-region; leave one out"));
            }
            if !provider.regions.contains(region) {
                let known = provider.regions.join(", ");
                return refuse(format!(
                    "provider {} has no region {region}; it has {known}",
                    self.name
                ));
            }
        }

        provider.regions.retain(|region| !self.removed_regions.contains(region));
        provider.regions.extend(self.added_regions.iter().cloned());
        if provider.regions.is_empty() {
            return refuse("a provider needs a region; use `novacron provider delete`".to_owned());
        }
        Ok(Some(provider))
    }

    fn request(self) -> Result<v1::UpdateProviderRequest> {
        Ok(v1::UpdateProviderRequest {
            credentials: self.access.credentials()?,
            proxy_password: self.access.proxy_password()?,
            node_role: self.access.node_role,
            options: self.access.options.into_iter().collect(),
            provider: self.name,
            profile: self.access.profile,
            vcpus_max: self.vcpus_max,
            price_max_micros_per_hour: self.price_max,
            budget: self.budget,
            ..Default::default()
        })
    }
}

impl NewProvider {
    fn request(self) -> Result<v1::CreateProviderRequest> {
        Ok(v1::CreateProviderRequest {
            mutation: None,
            credentials: self.access.credentials()?,
            proxy_password: self.access.proxy_password()?,
            node_role: self.access.node_role,
            options: self.access.options.into_iter().collect(),
            name: self.name,
            kind: self.kind,
            endpoint: self.endpoint,
            regions: self.regions,
            profile: self.access.profile,
            vcpus_max: self.vcpus_max,
            price_max_micros_per_hour: self.price_max,
        })
    }
}
