//! `cluster rotate-ca --compromised`. The cluster has the steps. This command receives the three things that only a
//! client can keep: a new credential, the new CA, and the new recovery key.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use client::v1::{
    self, credentials_client::CredentialsClient, operations_client::OperationsClient,
    upkeep_client::UpkeepClient,
};
use tokio::time::{Instant, sleep};

use super::authority::authority;
use crate::{Access, Exit, Session, call, command::identity::secret, output::plain};

const UNFINISHED: &str =
    "the thief is not locked out yet; continue with `novacron cluster rotate-ca --compromised`";

pub(super) async fn begin(session: &Session, present: &v1::Authority) -> Result<()> {
    let question = "Revoke the credential of `init`, and lock out all other clients until they get the new CA by hand?";
    session.confirm.ask(question).await?;

    // Without the new CA in its file, this client could not finish.
    let file = session.access.path()?;
    let access = session.access.read()?;
    let unwritable = || format!("cannot write {}; use a copy that you can write", file.display());
    access.save(&file).with_context(unwritable)?;

    // The new credential is in the file before the old one ends. After an interruption it is replaced in turn.
    if present.caller_is_initial {
        let name = format!("admin-{}", jiff::Timestamp::now().strftime("%Y%m%d-%H%M%S-%3f"));
        let bearer = create_admin(session, &name).await?;
        Access { bearer, ..access }.save(&file).with_context(unwritable)?;
        session.hint(&format!("{} has the new credential {name}", file.display()));
    }

    let later = session.reconnect().await?;
    let request = v1::RotateAuthorityRequest {
        mutation: later.mutation(false).await?,
        after_seconds: None,
        compromised: true,
        replaces_initial: present.caller_is_initial,
    };
    let operation = call!(later, UpkeepClient, rotate_authority, request).await?.operation;
    finish(session, v1::Authority { operation, ..authority(&later).await? }).await
}

/// Creates the successor of the caller's initial credential, and returns its bearer text.
async fn create_admin(session: &Session, name: &str) -> Result<String> {
    let request = v1::CreateCredentialRequest {
        mutation: session.mutation(false).await?,
        name: name.to_owned(),
        role: "admin".to_owned(),
        replaces_initial: true,
        ..Default::default()
    };
    let created = call!(session, CredentialsClient, create_credential, request).await;
    let remedy =
        "cannot replace your credential; use the access file of `novacron node emergency-access`";

    let bearer = created.context(remedy)?.bearer;
    ensure!(!bearer.is_empty(), "the new credential was lost on its way; run the command again");
    Ok(bearer)
}

/// Follows the rotation to its end.
pub(super) async fn finish(session: &Session, mut row: v1::Authority) -> Result<()> {
    /// The time after which the command says which nodes it waits for.
    const SLOW: Duration = Duration::from_secs(10);
    let operation = row.operation.clone();

    // The list comes first: none of it has to wait for a node that is off.
    print_instructions(&row);
    if session.no_wait {
        let outcome = v1::Outcome { operation: operation.clone(), ..Default::default() };
        return session.print_accepted(&operation, outcome);
    }

    session.pending.add(&operation, UNFINISHED.to_owned());
    let started = Instant::now();
    let mut has_explained = session.output.is_structured();
    let later = loop {
        match poll(session).await {
            Ok((later, present)) if present.operation != operation => break later,
            Ok((later, present)) if present.awaits_data_key => {
                ensure!(
                    !secret::is_output_discarded(),
                    "nobody would get the new recovery key, since standard output is discarded; {UNFINISHED}"
                );
                secret::rotate_if_any(&later).await?;
                row = present;
            }
            Ok((_, present)) => row = present,
            // The nodes close their connections when their CA changes.
            Err(error) if matches!(error.downcast_ref(), Some(client::Error::Unreachable(_))) => {}
            Err(error) => return Err(error),
        }

        let wait = describe_wait(&row);
        ensure!(started.elapsed() < session.timeout, Exit::Timeout(format!("{wait}{UNFINISHED}")));
        if !has_explained && started.elapsed() >= SLOW && row.step == "trust" && !wait.is_empty() {
            eprintln!("{wait}the rotation continues then");
            has_explained = true;
        }
        sleep(Duration::from_millis(500)).await;
    };
    session.pending.remove(&operation);

    let request = v1::GetOperationRequest { operation, freshness: None };
    let ended = call!(later, OperationsClient, get_operation, request).await?;
    ensure!(ended.status == "done", Exit::Stuck(UNFINISHED.to_owned()));

    // Standard output has the recovery key, and nothing else.
    if !row.uninformed_credentials.is_empty() {
        eprintln!(
            "warning: these credentials need the new CA by hand, from `novacron cluster ca --pem`: {}",
            row.uninformed_credentials.join(", ")
        );
    }
    eprintln!("CA replaced");
    Ok(())
}

/// Connects again, which stores the new CA in the access file, and confirms that.
async fn poll(session: &Session) -> Result<(Session, v1::Authority)> {
    let later = session.reconnect().await?;
    let row = authority(&later).await?;

    // Connecting confirms only a CA that the file lacked. On a node, the file has it already.
    let is_awaited = row.step == "wait" && row.awaited_nodes.is_empty();
    if is_awaited && later.access.read()?.authority.contains(&row.next_certificate) {
        // The next poll repeats a confirmation that has failed.
        let request = v1::ConfirmAuthorityRequest::default();
        let _ = call!(later, UpkeepClient, confirm_authority, request).await;
    }
    Ok((later, row))
}

fn describe_wait(row: &v1::Authority) -> String {
    if row.awaited_nodes.is_empty() {
        return String::new();
    }
    let nodes = row.awaited_nodes.join(", ");
    format!("it waits for node {nodes}: start it, or remove it if it is the stolen one; ")
}

fn print_instructions(row: &v1::Authority) {
    for name in &row.revoked_credentials {
        eprintln!("credential {} revoked", plain(name));
    }

    eprintln!("The stolen machine opens more than the cluster can end. You must:");
    for instruction in &row.exposed {
        eprintln!("- {}", plain(instruction));
    }
}
