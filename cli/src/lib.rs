//! The operator commands: `novacron NOUN VERB`. A command waits until what it asked for is so;
//! `--async` prints the operation instead.
//!
//! Exit codes: 0 done, 1 error, 2 wrong usage, 3 no host takes the VM or its operation is stuck,
//! 4 not found, 5 somebody else changed it first or it exists already, 6 not allowed, 7 it takes
//! longer than `--timeout`, 130 ended by Ctrl-C.
#![allow(clippy::print_stdout, clippy::print_stderr, reason = "this is what speaks to people")]

mod access;
mod ask;
mod command;
mod complete;
mod confirm;
mod exit;
mod finding;
mod manifest;
mod metrics;
mod output;
mod price;
mod progress;
mod report;
mod scrape;
mod source;
mod spec;
mod text;
mod when;

pub use access::{Access, AccessOptions, NewAccess};
pub use command::{Command, TOPICS};
pub use complete::name_completion;
pub use exit::{Exit, exit_code, is_told};
pub use finding::{Finding, Verdict, report};
pub use report::reason_in_brackets;
pub use text::read_text;

pub(crate) use ask::{all_pages, call};

use std::{
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use anyhow::Result;
use clap::Args;
use client::Client;
use serde_json::Value;

use output::Output;
use progress::Pending;

/// What every operator command understands.
#[derive(Clone, Debug, Args)]
pub struct Common {
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    access: AccessOptions,
    /// How long to wait for operations, in seconds. For a node that does not respond, at most 5.
    #[arg(long, global = true, default_value_t = 300, value_name = "SECONDS")]
    timeout: u64,
    /// Let any node answer lists with the data it has, which may be outdated. This works without a quorum.
    #[arg(long, global = true)]
    stale: bool,
    /// Do not wait for the operation; print its id.
    #[arg(long = "async", global = true)]
    no_wait: bool,
}

impl Common {
    /// A client of the cluster that is chosen.
    ///
    /// # Errors
    /// When none is chosen, or its access cannot be read.
    pub fn client(&self) -> Result<Client> {
        self.access.client()
    }

    /// A request to the node at an address, for what is no call of the API. It carries no credential.
    ///
    /// # Errors
    /// When no cluster is chosen, or the address leads nowhere.
    pub async fn get(&self, address: &str, path: &str) -> Result<reqwest::RequestBuilder> {
        scrape::get(&self.access, address, path).await
    }

    /// What each node of the cluster measures: its address, and the text, or why there is none.
    pub async fn metrics(&self, client: &Client) -> Vec<(String, Result<String>)> {
        let asked =
            client.call(client::v1::GetClusterRequest::default(), async |channel, request| {
                client::v1::clusters_client::ClustersClient::new(channel).get_cluster(request).await
            });
        let nodes = asked.await.map(|cluster| cluster.nodes).unwrap_or_default();
        let mut told = Vec::new();
        for node in nodes {
            let text = scrape::metrics(&self.access, &node.api_address).await;
            told.push((node.api_address, text));
        }
        told
    }

    /// The version of the cluster's program.
    ///
    /// # Errors
    /// When no cluster is chosen or none answers.
    pub async fn cluster_version(&self) -> Result<client::v1::Version> {
        let client = self.access.connect(Duration::from_secs(self.timeout)).await?;
        let asked = client.call(client::v1::GetVersionRequest {}, async |channel, request| {
            client::v1::clusters_client::ClustersClient::new(channel).get_version(request).await
        });
        Ok(asked.await?)
    }
}

/// What commands work with.
struct Session {
    client: Client,
    access: AccessOptions,
    /// The one project that the credential is for, if it is for one.
    own_project: Option<String>,
    output: Output,
    timeout: Duration,
    no_wait: bool,
    stale: bool,
    /// What goes on in the cluster when this command ends now.
    pending: Pending,
    /// The JSON that the command prints when it ends.
    answers: Mutex<Vec<Value>>,
}

impl Session {
    /// The project of commands that name none.
    fn project(&self) -> &str {
        self.own_project.as_deref().unwrap_or("default")
    }

    fn answers(&self) -> MutexGuard<'_, Vec<Value>> {
        self.answers.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Runs a command. With `-o json` it has said itself what went wrong; see [`is_told`].
///
/// # Errors
/// What went wrong; [`exit_code`] says how the process is to end.
pub async fn run(command: Command, common: Common) -> Result<()> {
    let is_structured = common.output.is_structured();
    let Err(error) = perform(command, common).await else { return Ok(()) };
    match error.downcast_ref::<Exit>() {
        // Who only looked on wants no word.
        Some(Exit::Interrupted(words)) if words.is_empty() => {}
        _ if is_structured => eprintln!("{}", report::failure(&error)),
        Some(Exit::Interrupted(words)) => eprintln!("\n{words}"),
        _ => return Err(error),
    }
    Err(Exit::Told(exit_code(&error)).into())
}

async fn perform(command: Command, common: Common) -> Result<()> {
    // Disks are unpacked and converted there. On Debian 13 /tmp is memory.
    let large = std::path::Path::new("/var/tmp");
    if std::env::var_os("TMPDIR").is_none() && large.is_dir() {
        let _ = tempfile::env::override_temp_dir(large);
    }
    if let Some(done) = command.run_offline(&common.output) {
        return done;
    }
    let timeout = Duration::from_secs(common.timeout);
    let own_project = common.access.read()?.project;
    let session = Session {
        client: common.access.connect(timeout).await?,
        own_project,
        access: common.access,
        output: common.output,
        timeout,
        stale: common.stale,
        no_wait: common.no_wait,
        pending: Pending::default(),
        answers: Mutex::default(),
    };
    if session.stale {
        eprintln!("--stale: lists show the data of one node, which may be outdated");
    }
    let (changes_many, owns_terminal) = (command.changes_many(), command.owns_terminal());
    let work = command::dispatch(&session, command);
    let done = if owns_terminal {
        work.await
    } else {
        tokio::select! {
            // The work begins first: while it reads a manifest from a pipe, Ctrl-C ends the process as ever.
            biased;
            done = work => done,
            Ok(()) = tokio::signal::ctrl_c() => Err(Exit::Interrupted(session.pending.words()).into()),
        }
    };
    // What was done before something failed was done.
    let is_empty = session.answers().is_empty();
    if done.is_ok() || !is_empty {
        session.print_answers(changes_many)?;
    }
    done
}
