//! Locks.

use std::{
    process::Stdio,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, bail};
use clap::{Args, Subcommand};
use client::v1::{self, locks_client::LocksClient};
use tokio::process::{Child, Command};

use crate::{
    Session, all_pages, call,
    command::compute::vm::Project,
    exit::Exit,
    output::{Column, at, column, number, wide},
    when,
};

/// The options of `lock acquire` and `lock run`.
#[derive(Clone, Debug, Args)]
pub struct LockRequest {
    /// The name of the lock. It is created when it is first acquired.
    name: String,
    #[command(flatten)]
    project: Project,
    /// The owner of the lock. Default: this machine's name and the process id.
    #[arg(long, default_value = "")]
    owner: String,
    /// How long the lock is held unless it is renewed: seconds, or with a unit as in 5m.
    #[arg(long = "ttl", value_name = "TIME", default_value = "30s", value_parser = when::seconds_as_ms)]
    ttl_ms: u64,
    /// How long to wait if another owner holds the lock: seconds, or with a unit; 0 to fail at once. Owners take turns
    /// in the order in which they asked.
    #[arg(long = "wait", value_name = "TIME", default_value = "0", value_parser = when::seconds_as_ms)]
    wait_ms: u64,
}

/// A held lock and its fencing token.
#[derive(Clone, Debug, Args)]
pub struct HeldLock {
    /// The name of the lock.
    name: String,
    /// The fencing token that `acquire` printed.
    fence: u64,
    #[command(flatten)]
    project: Project,
}

/// Subcommands for locks.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Acquire a lock, and print its fencing token.
    Acquire(LockRequest),
    /// Renew a lock before it expires.
    Renew(HeldLock),
    /// Release a lock.
    Release(HeldLock),
    /// Run a command while holding a lock.
    ///
    /// The command gets the fencing token in NOVACRON_FENCE. It is killed when the lock is lost. If it fails, the exit
    /// code is 3.
    #[command(after_help = "Example:\n  novacron lock run backup --wait 10m -- ./backup.sh")]
    Run {
        #[command(flatten)]
        wish: LockRequest,
        /// The command to run, with its arguments.
        #[arg(last = true, required = true)]
        command: Vec<String>,
    },
    /// Show one lock.
    Get {
        /// The name of the lock.
        name: String,
        #[command(flatten)]
        project: Project,
    },
    /// List the locks that are held.
    List {
        #[command(flatten)]
        project: Project,
        /// A filter, such as `owner:backup`.
        #[arg(short = 'l', long, value_name = "FILTER", default_value = "")]
        selector: String,
    },
}

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    column("OWNER", |row| at(row, "owner")),
    column("FENCE", |row| number(row, "fence")),
    column("LEFT", |row| {
        let ms = number(row, "leftMs").parse::<u64>().unwrap_or(0);
        format!("{} s", ms / 1_000)
    }),
    column("WAITING", |row| row["waiters"].as_array().map_or(0, Vec::len).to_string()),
    wide("PROJECT", |row| at(row, "project")),
];

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    match verb {
        Verb::Acquire(wish) => {
            let fence = acquire(session, &wish).await?;
            if session.output.is_structured() {
                return session.report(
                    "",
                    serde_json::json!({ "lock": wish.name, "fence": fence.to_string() }),
                );
            }
            println!("{fence}");
            Ok(())
        }
        Verb::Renew(held) => {
            let outcome = renew(session, &held).await?;
            session.finish(&format!("lock {} renewed", held.name), Some(outcome)).await
        }
        Verb::Release(held) => {
            let request = request(session, &held).await?;
            let outcome = call!(session, LocksClient, release_lock, request).await?;
            session.finish(&format!("lock {} released", held.name), Some(outcome)).await
        }
        Verb::Run { wish, command } => run_with_lock(session, wish, command).await,
        Verb::Get { name, project } => {
            let request = v1::GetLockRequest {
                project: project.resolve(session),
                lock: name,
                freshness: None,
            };
            let lock = call!(session, LocksClient, get_lock, request).await?;
            session.output.row(&lock, COLUMNS)
        }
        Verb::List { project, selector } => {
            let page = v1::Page { filter: selector, page_size: 1000, ..Default::default() };
            let request = v1::ListLocksRequest {
                project: project.resolve(session),
                page: Some(page),
                freshness: None,
            };
            let (locks, _) = all_pages!(session, LocksClient, list_locks, request, locks);
            session.output.rows(&locks, COLUMNS)
        }
    }
}

async fn request(session: &Session, held: &HeldLock) -> Result<v1::HeldLockRequest, client::Error> {
    Ok(v1::HeldLockRequest {
        mutation: session.client.new_mutation().await?,
        project: held.project.resolve(session),
        lock: held.name.clone(),
        fence: held.fence,
    })
}

/// Waits until the lock is acquired, and returns its fencing token.
async fn acquire(session: &Session, options: &LockRequest) -> Result<u64> {
    let owner = match options.owner.as_str() {
        "" => format!(
            "{}:{}",
            rustix::system::uname().nodename().to_string_lossy(),
            std::process::id()
        ),
        owner => owner.to_owned(),
    };
    let request = v1::AcquireLockRequest {
        mutation: session.client.new_mutation().await?,
        project: options.project.resolve(session),
        lock: options.name.clone(),
        owner,
        ttl_ms: options.ttl_ms,
        wait_ms: options.wait_ms,
    };
    // Repeating the same request keeps its position in the queue.
    loop {
        let response = call!(session, LocksClient, acquire_lock, request.clone()).await?;
        if response.held {
            return Ok(response.fence);
        }
    }
}

async fn renew(session: &Session, held: &HeldLock) -> Result<v1::Outcome, client::Error> {
    let request = request(session, held).await?;
    call!(session, LocksClient, renew_lock, request).await
}

async fn run_with_lock(
    session: &Session,
    options: LockRequest,
    command: Vec<String>,
) -> Result<()> {
    let fence = acquire(session, &options).await?;
    let held = HeldLock { name: options.name.clone(), fence, project: options.project.clone() };
    // The lock was granted at an unknown time during the wait, so its expiry is unknown. Renew it, and count the TTL
    // from before that request.
    let mut renewed_at = Instant::now();
    renew(session, &held).await?;
    let (program, arguments) = command.split_first().context("there is no command")?;
    let mut child = Command::new(program)
        .args(arguments)
        .env("NOVACRON_FENCE", fence.to_string())
        .stdin(Stdio::inherit())
        .kill_on_drop(true)
        .spawn()
        .with_context(|| format!("cannot run {program}"))?;
    let ttl = Duration::from_millis(options.ttl_ms);
    let mut renewal = tokio::time::interval(ttl / 3);
    renewal.tick().await;
    let status = loop {
        tokio::select! {
            status = child.wait() => break status?,
            _ = renewal.tick() => {
                let sent_at = Instant::now();
                let left = ttl.saturating_sub(renewed_at.elapsed());
                let renewed = tokio::time::timeout(left, renew(session, &held)).await.ok();
                match renewed {
                    Some(Ok(_)) => renewed_at = sent_at,
                    Some(Err(client::Error::Refused(status))) => {
                        kill(&mut child).await;
                        bail!("the lock was lost, so the command was killed: {}", status.message());
                    }
                    // No response. The lock is still held until its TTL expires.
                    Some(Err(_)) | None if renewed_at.elapsed() < ttl => {}
                    Some(Err(_)) | None => {
                        kill(&mut child).await;
                        bail!("the lock could not be renewed in time, so the command was killed");
                    }
                }
            }
        }
    };
    let request = request(session, &held).await?;
    call!(session, LocksClient, release_lock, request).await?;
    match status.code() {
        Some(0) => Ok(()),
        _ => Err(Exit::Stuck(format!("{program}: {status}")).into()),
    }
}

/// Kills the command, which the lock no longer protects.
async fn kill(child: &mut Child) {
    let _ = child.kill().await;
}
