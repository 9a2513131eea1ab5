//! `cluster rotate-ca` and `cluster ca`.

use anyhow::{Result, ensure};
use clap::Args;
use client::v1::{self, operations_client::OperationsClient, upkeep_client::UpkeepClient};

use super::theft;
use crate::{Exit, Session, call, output::plain, when};

/// When a rotation ends.
#[derive(Args, Clone, Debug)]
#[group(multiple = false)]
pub struct Options {
    /// Drop the old CA after this time, such as 30d. Default: with --finish.
    #[arg(long, value_name = "TIME", value_parser = when::seconds)]
    after: Option<u32>,
    /// Drop the old CA of the rotation in progress. Clients without the new one are locked out.
    #[arg(long)]
    finish: bool,
    /// A node's disk was stolen: replace the CA at once, the data key, and the credential of `init`. Lists the secrets
    /// that you must replace. If it is interrupted, run it again.
    #[arg(long)]
    compromised: bool,
}

pub(super) async fn authority(session: &Session) -> Result<v1::Authority, client::Error> {
    call!(session, UpkeepClient, get_authority, v1::GetAuthorityRequest::default()).await
}

pub(super) async fn show(session: &Session, is_pem: bool) -> Result<()> {
    let row = authority(session).await?;
    if is_pem {
        print!("{}{}", row.certificate, row.next_certificate);
    } else if session.output.is_structured() {
        session.output.row(&row, &[])?;
    } else if row.operation.is_empty() {
        println!("rotation   none; `novacron cluster ca --pem` prints the CA's certificate");
    } else {
        let list =
            |names: &[String]| if names.is_empty() { "none".to_owned() } else { names.join(", ") };
        let end = if row.compromised {
            "with `novacron cluster rotate-ca --compromised`".to_owned()
        } else if row.finish_at.is_empty() {
            "with `novacron cluster rotate-ca --finish`".to_owned()
        } else {
            when::local(&row.finish_at)
        };
        println!("rotation   step {}, operation {}\nends       {end}", row.step, row.operation);
        println!("nodes that have not reached the step: {}", list(&row.awaited_nodes));
        println!("credentials without the new CA: {}", list(&row.uninformed_credentials));
    }
    Ok(())
}

pub(super) async fn rotate(session: &Session, options: Options) -> Result<()> {
    let present = authority(session).await?;
    if present.compromised && options.finish {
        return theft::finish(session, present).await;
    }

    if options.compromised {
        return theft::begin(session, &present).await;
    }

    let earlier = present.operation;
    ensure!(
        !options.finish || !earlier.is_empty(),
        Exit::NotFound("the CA is not being rotated".to_owned())
    );
    let operation = if options.finish { earlier } else { begin(session, options.after).await? };
    if session.no_wait && !options.finish {
        return session.print_accepted(
            &operation,
            v1::Outcome { operation: operation.clone(), ..Default::default() },
        );
    }
    let next = await_nodes(session, &operation).await?;
    let later = reconnect_with(session, &next).await?;
    let row = authority(&later).await?;
    let without = row.uninformed_credentials.join(", ");
    if !options.finish {
        let missing = if without.is_empty() {
            String::new()
        } else {
            format!(" These credentials have not got it yet: {without}.")
        };
        let text = format!(
            "the nodes use the new CA, and clients store it when they connect.{missing} `novacron cluster ca` shows the end"
        );
        return session.report(&text, row);
    }
    if !without.is_empty() {
        let warning = format!(
            "these credentials need the new CA by hand, from `novacron cluster ca --pem`: {without}"
        );
        session.confirm.warn(&warning).await?;
    }
    let request = v1::ResumeOperationRequest {
        mutation: later.mutation(false).await?,
        operation: operation.clone(),
    };
    call!(later, OperationsClient, resume_operation, request).await?;
    let (text, ended) = later.watch_operation("CA replaced", &operation).await?;
    session.report(&text, ended)
}

async fn begin(session: &Session, after_seconds: Option<u32>) -> Result<String> {
    /// The time that this command needs to get the new CA itself.
    const AFTER_SECONDS_MIN: u32 = 600;
    let is_long = after_seconds.is_none_or(|it| it >= AFTER_SECONDS_MIN);
    ensure!(
        is_long,
        Exit::Usage("--after must be at least 10m; --finish ends a rotation at once".to_owned())
    );
    let request = v1::RotateAuthorityRequest {
        mutation: session.mutation(false).await?,
        after_seconds,
        ..Default::default()
    };
    Ok(call!(session, UpkeepClient, rotate_authority, request).await?.operation)
}

/// Connects again, which stores the new CA in the access file, and confirms it for this credential.
async fn reconnect_with(session: &Session, certificate: &str) -> Result<Session> {
    let later = session.reconnect().await?;
    // Connecting confirms only a CA that the file lacked. On a node, the file has it already.
    if later.access.read()?.authority.contains(certificate) {
        let request = v1::ConfirmAuthorityRequest::default();
        call!(later, UpkeepClient, confirm_authority, request).await?;
    }
    Ok(later)
}

/// Waits until all nodes trust only the new CA, and returns its certificate.
async fn await_nodes(session: &Session, operation: &str) -> Result<String> {
    /// The number of polls after which a step counts as slow.
    const SLOW_POLLS: u32 = 20;
    let mut polls = 0;
    let ended = session.follow("the CA rotated", operation, async || {
        let row = authority(session).await?;
        polls += 1;
        if polls == SLOW_POLLS {
            let request =
                v1::GetOperationRequest { operation: operation.to_owned(), freshness: None };
            eprintln!(
                "{}",
                plain(&call!(session, OperationsClient, get_operation, request).await?.message)
            );
        }
        let is_reached = row.step == "wait" && row.awaited_nodes.is_empty();
        Ok((is_reached || row.step == "retire" || row.operation != operation).then_some(row))
    });
    let row = ended.await?;
    ensure!(
        row.operation == operation,
        Exit::Stuck(format!("operation {operation} has ended meanwhile"))
    );
    Ok(row.next_certificate)
}
