//! Operations.

use std::cmp::Reverse;

use anyhow::Result;
use clap::Subcommand;
use client::v1::{self, operations_client::OperationsClient};
use jiff::Timestamp;

use crate::{
    Session, all_pages, call, change,
    output::{Column, at, column, number, showing, wide},
};

/// Subcommands for operations.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Show one operation.
    Get {
        /// The id of the operation.
        id: String,
    },
    /// List operations. The table has the newest first.
    List {
        /// A filter, such as `status=stuck` or `vm=web`.
        #[arg(short = 'l', long, value_name = "FILTER", default_value = "")]
        selector: String,
        /// List only the operations of this project.
        #[arg(short, long, value_name = "NAME")]
        project: Option<String>,
    },
    /// Wait for an operation to end.
    Wait {
        /// The id of the operation.
        id: String,
    },
    /// Cancel an operation and undo what it has done.
    Cancel {
        /// The id of the operation.
        id: String,
    },
    /// Retry a stuck operation from its first step.
    Retry {
        /// The id of the operation.
        id: String,
    },
    /// Resume a stuck operation at the step where it stopped, or end a turn of a manual maintenance.
    Resume {
        /// The id of the operation.
        id: String,
    },
    /// Give up a stuck operation. Its VM returns to its previous desired state.
    Abandon {
        /// The id of the operation.
        id: String,
    },
    /// Show for each class of operations how many workers it has, and how many operations run and wait.
    Queues,
}

pub(crate) const COLUMNS: &[Column] = &[
    column("ID", |row| at(row, "id")),
    column("KIND", |row| at(row, "kind")),
    column("VM", |row| at(row, "vm")),
    wide("HOST", |row| at(row, "host")),
    wide("VOLUME", |row| at(row, "volume")),
    wide("CLASS", |row| at(row, "class")),
    column("STATUS", |row| at(row, "status")),
    column("STEP", |row| at(row, "step")),
    wide("PROJECT", |row| at(row, "project")),
    wide("CREATED", |row| at(row, "createdAt")),
    wide("ENDED", |row| at(row, "endedAt")),
    wide("FAILURES", |row| at(row, "failures")),
    wide("PARENT", |row| at(row, "parent")),
    wide("POLICY", |row| at(row, "migrationPolicy")),
    column("MESSAGE", |row| at(row, "message")),
    wide("STORE", |row| at(row, "store")),
];

const QUEUE_COLUMNS: &[Column] = &[
    column("CLASS", |row| at(row, "class")),
    column("URGENCY", |row| at(row, "urgency")),
    column("WORKERS", |row| at(row, "workers")),
    column("MIN", |row| at(row, "workersMin")),
    column("MAX", |row| at(row, "workersMax")),
    column("RUNNING", |row| number(row, "running")),
    column("WAITING", |row| number(row, "waiting")),
    column("NEXT WAITED", |row| format_as_seconds(&at(row, "nextWaitedMs"))),
    wide("NEXT", |row| at(row, "next")),
];

/// Formats milliseconds as seconds; empty for 0.
fn format_as_seconds(text: &str) -> String {
    match text.parse::<u64>() {
        Ok(0) | Err(_) => String::new(),
        Ok(ms) => format!("{}.{} s", ms / 1_000, ms % 1_000 / 100),
    }
}

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    match verb {
        Verb::Get { id } => {
            let request = v1::GetOperationRequest { operation: id, freshness: None };
            let operation = call!(session, OperationsClient, get_operation, request).await?;
            session.output.row(&operation, COLUMNS)
        }
        Verb::List { selector, project } => {
            let page = v1::Page { filter: selector, page_size: 1000, ..Default::default() };
            let request = v1::ListOperationsRequest { page: Some(page), freshness: None };
            let (mut operations, _) =
                all_pages!(session, OperationsClient, list_operations, request, operations);
            operations.retain(|it| project.as_ref().is_none_or(|own| *own == it.project));
            if session.output.is_table() {
                operations
                    .sort_by_cached_key(|it| Reverse(it.created_at.parse::<Timestamp>().ok()));
            }
            session
                .output
                .of("novacron.v1.Operation")
                .rows(&operations, &showing(COLUMNS, "CREATED", true))
        }
        Verb::Wait { id } => {
            session.await_operation(&format!("operation {id} completed"), &id).await
        }
        Verb::Cancel { id } => {
            let request = v1::CancelOperationRequest { mutation: None, operation: id.clone() };
            let outcome = change!(session, OperationsClient, cancel_operation, request).await?;

            let request = v1::GetOperationRequest { operation: id.clone(), ..Default::default() };
            let effect = match call!(session, OperationsClient, get_operation, request).await {
                Ok(it) if it.kind == "maintain" => {
                    "a host whose turn has begun stays cordoned until `novacron host restore`"
                }
                Ok(_) | Err(_) => "its changes are being undone",
            };
            session.report(&format!("operation {id} cancelled; {effect}"), outcome)
        }
        Verb::Retry { id } => {
            let request = v1::RetryOperationRequest { mutation: None, operation: id.clone() };
            let outcome = change!(session, OperationsClient, retry_operation, request).await?;
            session.finish(&format!("operation {id} completed"), Some(outcome)).await
        }
        Verb::Resume { id } => {
            let request = v1::ResumeOperationRequest { mutation: None, operation: id.clone() };
            let outcome = change!(session, OperationsClient, resume_operation, request).await?;
            session.finish(&format!("operation {id} completed"), Some(outcome)).await
        }
        Verb::Abandon { id } => {
            let request = v1::AbandonOperationRequest { mutation: None, operation: id.clone() };
            let outcome = change!(session, OperationsClient, abandon_operation, request).await?;
            session.report(&format!("operation {id} abandoned"), outcome)
        }
        Verb::Queues => {
            let request = v1::ListQueuesRequest { freshness: None };
            let queues = call!(session, OperationsClient, list_queues, request).await?.queues;
            session.output.rows(&queues, QUEUE_COLUMNS)
        }
    }
}
