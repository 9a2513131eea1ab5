//! The operator commands: `novacron NOUN VERB`. A command waits until its operation has ended; `--async` prints the
//! operation instead.
//!
//! Exit codes: 0 done, 1 error, 2 wrong usage, 3 the VM is unplaceable, its operation is stuck or a connection would
//! not pass, 4 not found, 5 changed concurrently or exists already, 6 not allowed, 7 `--timeout` expired, 130 Ctrl-C.
#![allow(clippy::print_stdout, clippy::print_stderr, reason = "this crate prints the CLI's output")]

mod access;
mod bare_size;
mod budget;
mod command;
mod complete;
mod confirm;
mod differences;
mod everywhere;
mod exit;
mod finding;
mod grammar;
mod help;
mod loss;
mod manifest;
mod metrics;
mod output;
mod partial_file;
mod pem;
mod price;
mod progress;
mod report;
mod rpc;
mod scrape;
mod selector;
mod signals;
mod source;
mod spec;
pub mod store_secret;
mod text;
mod unit;
mod usage;
mod wait;
mod when;

pub use access::{Access, AccessOptions, NewAccessFile};
pub use command::{
    Command,
    automation::recovery::{
        Action as RecoveryAction, StartFlags as RecoveryFlags, Verb as RecoveryVerb,
    },
    cluster::far::{FarOptions, describe_far},
    cluster::{
        other_receiver_failures,
        shutdown::{ShutdownEnd, shut_down},
    },
};
pub use complete::name_completion;
pub use exit::{Exit, exit_code, is_reported};
pub use finding::{CheckStatus, Finding, report};
pub use grammar::add_synonyms;
pub use help::TOPICS;
pub use pem::{read_certificates, read_private_key};
pub use report::reason_in_brackets;
pub use text::read_text;
pub use usage::parse;
pub use when::moment;

pub(crate) use rpc::{all_pages, call, change, existing};

use std::{collections::BTreeSet, sync::OnceLock, time::Duration};

use anyhow::Result;
use clap::Args;
use client::Client;
use parking_lot::{Mutex, MutexGuard};
use proto::convert::WHOLE_CLUSTER;
use serde_json::Value;

use confirm::Confirm;
use output::Output;
use progress::PendingOperations;

/// The default of `--timeout`.
const TIMEOUT: Duration = Duration::from_secs(300);
/// The default of `--timeout` for commands that use a backup store.
const STORE_TIMEOUT: Duration = Duration::from_secs(86_400);

/// The options of every operator command.
#[derive(Clone, Debug, Args)]
pub struct GlobalOptions {
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    access: AccessOptions,
    /// How long to wait for operations: seconds, or with a unit as in 10m. For a node that does not respond, at most
    /// 5s. Default: 5m, and a day for backups, restores, the jobs of stores and maintenance.
    #[arg(long, global = true, value_name = "TIME", value_parser = when::duration)]
    timeout: Option<Duration>,
    /// Let any node answer lists with the data it has, which may be outdated. This works without a quorum.
    #[arg(long, global = true)]
    stale: bool,
    /// Do not wait for the operation; print its id.
    #[arg(long = "async", global = true)]
    no_wait: bool,
    /// Do not ask for confirmation, and accept every loss.
    #[arg(short, long, global = true)]
    yes: bool,
    /// Accept these losses, such as firewall or backups. A change with a loss that cannot be undone is otherwise refused,
    /// unless you confirm it on a terminal.
    #[arg(
        long,
        global = true,
        env = "NOVACRON_ACCEPT_LOSSES",
        value_name = "LOSS,…",
        value_delimiter = ','
    )]
    accept_loss: Vec<String>,
    #[command(flatten)]
    everywhere: everywhere::Everywhere,
}

impl GlobalOptions {
    /// Returns a client for the selected cluster.
    ///
    /// # Errors
    /// If no cluster is selected, or its access file cannot be read.
    pub fn client(&self) -> Result<Client> {
        self.access.client()
    }

    /// Returns the access file of the selected cluster.
    ///
    /// # Errors
    /// If no cluster is selected.
    pub fn access_file(&self) -> Result<std::path::PathBuf> {
        self.access.path()
    }

    /// Returns the server name of the cluster that `--access` or `--context` selects. Variables do not count.
    ///
    /// # Errors
    /// If the context cannot be read.
    pub fn typed_cluster(&self) -> Result<Option<String>> {
        self.access.typed_cluster()
    }

    /// Returns these options with another access file.
    #[must_use]
    pub fn with_access(&self, file: &std::path::Path) -> GlobalOptions {
        GlobalOptions { access: AccessOptions::of_file(file), ..self.clone() }
    }

    /// Returns each context's name with the options that select it, sorted by name.
    ///
    /// # Errors
    /// If there is no context, or their directory cannot be read.
    pub fn contexts(&self) -> Result<Vec<(String, GlobalOptions)>> {
        let contexts = AccessOptions::contexts()?.into_iter();
        Ok(contexts
            .map(|(name, access)| (name, GlobalOptions { access, ..self.clone() }))
            .collect())
    }

    /// Builds an HTTP request to one node, for paths outside the API. It carries no credential.
    ///
    /// # Errors
    /// If no cluster is selected, or the address cannot be resolved.
    pub async fn http_get(&self, address: &str, path: &str) -> Result<reqwest::RequestBuilder> {
        scrape::request(&self.access, reqwest::Method::GET, address, path).await
    }

    /// Scrapes every node. Returns each one's address with its metrics or the error.
    pub async fn scrape_metrics(&self, client: &Client) -> Vec<(String, Result<String>)> {
        let response =
            client.call(client::v1::GetClusterRequest::default(), async |channel, request| {
                client::v1::clusters_client::ClustersClient::new(channel).get_cluster(request).await
            });
        let nodes = response.await.map(|cluster| cluster.nodes).unwrap_or_default();
        let mut scraped = Vec::new();
        for node in nodes {
            let text = scrape::metrics(&self.access, &node.api_address).await;
            scraped.push((node.api_address, text));
        }
        scraped
    }

    /// Returns the version of NovaCron that the responding node runs.
    ///
    /// # Errors
    /// If no cluster is selected or no node responds.
    pub async fn cluster_version(&self) -> Result<client::v1::Version> {
        let client = self.access.connect(self.timeout.unwrap_or(TIMEOUT)).await?;
        let response = client.call(client::v1::GetVersionRequest {}, async |channel, request| {
            client::v1::clusters_client::ClustersClient::new(channel).get_version(request).await
        });
        Ok(response.await?)
    }
}

/// The context of a command.
struct Session {
    client: Client,
    access: AccessOptions,
    /// The credential's project; `None` for a cluster-wide credential.
    own_project: Option<String>,
    /// The project that the command works in, once it has chosen one.
    chosen_project: OnceLock<String>,
    output: Output,
    timeout: Duration,
    /// Whether the user chose the timeout.
    has_timeout: bool,
    no_wait: bool,
    stale: bool,
    confirm: Confirm,
    /// The project and the message of each loss and warning that has been printed.
    known_losses: Mutex<BTreeSet<(String, String)>>,
    /// The object whose differences the command prints.
    tracked: Mutex<Option<differences::Tracked>>,
    /// The operations that would continue if the command ended now.
    pending: PendingOperations,
    /// The JSON that the command prints when it ends.
    results: Mutex<Vec<Value>>,
}

impl Session {
    /// Connects to the selected cluster. `timeout` is that of the whole command.
    async fn connect(common: GlobalOptions, timeout: Duration) -> Result<Session> {
        let own_project = common.access.read()?.project;
        let client = common.access.connect(timeout).await?;
        client.accept_losses(common.accept_loss.into_iter().filter(|loss| !loss.is_empty()));
        client.accept_losses(common.yes.then(|| client::ALL_LOSSES.to_owned()));

        // With JSON, programs parse standard error too.
        let on_wait: fn() = match common.output.is_structured() {
            true => || (),
            false => || eprintln!("waiting for an automatic snapshot, backup or check"),
        };

        Ok(Session {
            own_project,
            client: client.with_background_timeout(timeout, on_wait),
            chosen_project: OnceLock::new(),
            access: common.access,
            output: common.output,
            timeout,
            has_timeout: common.timeout.is_some(),
            stale: common.stale,
            no_wait: common.no_wait,
            confirm: Confirm { yes: common.yes },
            known_losses: Mutex::default(),
            tracked: Mutex::default(),
            pending: PendingOperations::default(),
            results: Mutex::default(),
        })
    }

    /// Connects again, which reads the access file again. The new session prints no results.
    async fn reconnect(&self) -> Result<Session> {
        let (output, access, timeout) =
            (self.output.clone(), self.access.clone(), Some(self.timeout));
        let (stale, no_wait, yes, everywhere) =
            (false, false, self.confirm.yes, Default::default());
        Session::connect(
            GlobalOptions {
                output,
                access,
                timeout,
                stale,
                no_wait,
                yes,
                accept_loss: Vec::new(),
                everywhere,
            },
            self.timeout,
        )
        .await
    }

    /// Returns the default project.
    fn project(&self) -> &str {
        self.own_project.as_deref().unwrap_or("default")
    }

    /// Returns the project of a new object that may also belong to the whole cluster. Empty if none is chosen.
    fn project_of_new() -> String {
        std::env::var("NOVACRON_PROJECT").unwrap_or_default()
    }

    /// Refuses a change of a policy, rule or silence of another project than the chosen one. All projects share their
    /// names, so two scripts may use the same.
    async fn ensure_in_chosen_project(&self, kind: &str, name: &str) -> Result<()> {
        let chosen = Session::project_of_new();
        if ["", WHOLE_CLUSTER].contains(&chosen.as_str()) {
            return Ok(());
        }

        let Some(kind) = provision::Kind::named(kind) else { return Ok(()) };
        let key = provision::Values::from_iter([("name".to_owned(), name.into())]);
        let Some(object) = Box::pin(self.cluster().read(kind, &key)).await? else { return Ok(()) };
        let owner = provision::text(&object, "project");
        if ["", WHOLE_CLUSTER].contains(&owner) || owner.eq_ignore_ascii_case(&chosen) {
            return Ok(());
        }

        let problem = format!(
            "{} {name} belongs to project {owner}, not to {chosen}; use another name, or set NOVACRON_PROJECT={owner}",
            kind.name.replace('-', " ")
        );
        Err(Exit::Usage(problem).into())
    }

    /// Returns the freshness that `--stale` asks for.
    fn freshness(&self) -> Option<client::v1::Freshness> {
        self.stale.then(|| client::v1::Freshness { stale: true, ..Default::default() })
    }

    /// Returns a new mutation. With `dry_run` the cluster only checks the change.
    async fn mutation(&self, dry_run: bool) -> Result<Option<client::v1::Mutation>> {
        let mutation = self.client.new_mutation().await?;
        Ok(mutation.map(|mutation| client::v1::Mutation { validate_only: dry_run, ..mutation }))
    }

    fn results(&self) -> MutexGuard<'_, Vec<Value>> {
        self.results.lock()
    }
}

/// Runs a command. With `-o json` it prints errors itself; see [`is_reported`].
///
/// # Errors
/// If the command fails. [`exit_code`] maps the error to an exit code.
pub async fn run(command: Command, common: GlobalOptions) -> Result<()> {
    let (is_structured, is_everywhere) = (common.output.is_structured(), common.everywhere.0);
    let failure_code = command.failure_code();
    let Err(error) = execute(command, common).await else { return Ok(()) };
    report_failure(error, is_structured, is_everywhere, failure_code)
}

/// Prints a command's error, unless `main` can print it as usual.
fn report_failure(
    error: anyhow::Error,
    is_structured: bool,
    is_everywhere: bool,
    failure_code: Option<u8>,
) -> Result<()> {
    match error.downcast_ref::<Exit>() {
        // The guest's command has failed.
        Some(Exit::Reported(_)) if failure_code.is_some() => return Err(error),
        // No operation continues, so there is nothing to print.
        Some(Exit::Interrupted(message)) if message.is_empty() => {}
        Some(Exit::Reported(_)) if is_everywhere => {}
        _ if is_structured => eprintln!("{}", report::error_json(&error)),
        Some(Exit::Interrupted(message)) => eprintln!("\n{message}"),
        _ if failure_code.is_some() => eprintln!("error: {error:#}{}", reason_in_brackets(&error)),
        _ => return Err(error),
    }
    Err(Exit::Reported(failure_code.unwrap_or_else(|| exit_code(&error))).into())
}

async fn execute(command: Command, common: GlobalOptions) -> Result<()> {
    // Disks are unpacked and converted in temporary files, and on Debian 13 /tmp is a tmpfs.
    let var_tmp = std::path::Path::new("/var/tmp");
    if std::env::var_os("TMPDIR").is_none() && var_tmp.is_dir() {
        let _ = tempfile::env::override_temp_dir(var_tmp);
    }
    if let Some(done) = command.run_offline(&common.output) {
        return done;
    }
    if let Command::Terraform(verb) = &command {
        return command::terraform::run(verb, common).await;
    }
    let default_timeout = if command.waits_for_long_work() { STORE_TIMEOUT } else { TIMEOUT };
    let timeout = common.timeout.unwrap_or(default_timeout);
    if common.stale {
        eprintln!("--stale: lists show the data of one node, which may be outdated");
    }
    if common.everywhere.0 {
        return everywhere::run(&command, &common).await;
    }
    common.access.ensure_unambiguous()?;
    if let Some(import) = command.dry_import() {
        return Box::pin(command::compute::vm::import::dry_run(import, common, timeout)).await;
    }

    let mut session = Session::connect(common, timeout).await?;
    if matches!(command, Command::Orphan(_)) {
        // These calls wait for every host and pool, or for the removal of a large disk.
        session.client = session.client.with_timeout(timeout);
    }
    let (changes_many, owns_terminal) = (command.changes_many(), command.owns_terminal());
    let work = command::dispatch(&session, command);
    let done = if owns_terminal {
        work.await
    } else {
        tokio::select! {
            // Poll the work first: while it blocks on a piped manifest, Ctrl-C still has its default action.
            biased;
            done = work => done,
            Ok(()) = tokio::signal::ctrl_c() => Err(Exit::Interrupted(session.pending.summary()).into()),
        }
    };
    let done = match done {
        Err(error) => Err(command::explain_not_found(&session, error).await),
        done => done,
    };
    // After an error, still print the results of what succeeded.
    let is_empty = session.results().is_empty();
    if done.is_ok() || !is_empty {
        session.print_results(changes_many)?;
    }
    done
}
