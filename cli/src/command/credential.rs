//! Credentials.

use std::path::PathBuf;

use anyhow::Result;
use clap::Subcommand;
use client::v1::{self, credentials_client::CredentialsClient};

use super::project::Owner;
use crate::{
    Session,
    access::NewAccessFile,
    all_pages, call,
    output::{Column, at, column, wide},
    when,
};

/// Subcommands for credentials.
#[derive(Clone, Debug, Subcommand)]
pub enum CredentialVerb {
    /// Create a credential, and print its secret. The secret is shown only once.
    #[command(
        after_help = "Examples:\n  novacron credential create alice --role operator --ttl 90d --access-out alice.json\n  novacron credential create ci --role operator --project red --access-out ci.json\n\nWith the file, alice runs `novacron context add NAME alice.json`."
    )]
    #[command(mut_arg(
        "project",
        Owner::help(
            "The only project in which it holds the role: a service account. Default: the whole cluster or, with a project's credential, that project"
        )
    ))]
    Create {
        /// The name of the credential.
        name: String,
        /// Write an access file for the user instead of printing the secret.
        #[arg(long, value_name = "FILE")]
        access_out: Option<PathBuf>,
        /// The role: viewer, operator or admin.
        #[arg(long, default_value = "viewer")]
        role: String,
        #[command(flatten)]
        owner: Owner,
        /// How long the credential is valid: seconds, or with a unit as in 90d; 0 for 90 days.
        #[arg(long, value_name = "TIME", default_value = "0", value_parser = when::seconds)]
        ttl: u32,
    },
    /// List credentials, without their secrets.
    #[command(visible_alias = "ls")]
    List,
    /// Revoke a credential. This cannot be undone.
    #[command(visible_alias = "rm")]
    Revoke {
        /// The name or id of the credential.
        name: String,
        #[command(flatten)]
        owner: Owner,
    },
}

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    column("ROLE", |row| at(row, "role")),
    column("EXPIRES", |row| at(row, "expiresAt")),
    column("REVOKED", |row| if at(row, "revoked") == "true" { "yes" } else { "no" }.to_owned()),
    wide("ID", |row| at(row, "id")),
    column("PROJECT", |row| at(row, "project")),
    wide("ISSUER", |row| at(row, "issuer")),
    wide("SUBJECT", |row| at(row, "subject")),
    wide("EMERGENCY", |row| at(row, "emergency")),
];

pub(crate) async fn run(session: &Session, verb: CredentialVerb) -> Result<()> {
    let mutation = session.client.new_mutation().await?;
    match verb {
        CredentialVerb::Create { name, access_out, role, owner: Owner { project }, ttl } => {
            session.ensure_project_option(&project).await?;
            let file = access_out.map(NewAccessFile::prepare).transpose()?;
            let what = format!("credential {name} created");
            let scope = Some(project.clone()).filter(|project| !project.is_empty());
            let scope = scope.or_else(|| session.own_project.clone());
            let request =
                v1::CreateCredentialRequest { mutation, name, role, ttl_seconds: ttl, project };
            let response = call!(session, CredentialsClient<_>, create_credential, request).await?;
            ensure_secret("credential", &response.bearer)?;
            if let Some(file) = file {
                let path =
                    file.write(&session.access.read()?.with_bearer(&response.bearer, scope))?;
                let path = path.display();
                let text = format!(
                    "{what}. Give {path} to its user, who runs `novacron context add NAME {path}`"
                );
                return session.report(&text, response.outcome);
            }
            if session.output.is_structured() {
                return session.report("", response);
            }
            println!("{}", response.bearer);
            eprintln!(
                "This secret is shown only once. Clients send it as `Authorization: Bearer …`."
            );
            Ok(())
        }
        CredentialVerb::List => {
            let request = v1::ListCredentialsRequest::default();
            let (rows, _) =
                all_pages!(session, CredentialsClient<_>, list_credentials, request, credentials);
            session.output.rows(&rows, COLUMNS)
        }
        CredentialVerb::Revoke { name, owner: Owner { project } } => {
            session.ensure_project_option(&project).await?;
            let what = format!("credential {name} revoked");
            let request = v1::RevokeCredentialRequest { mutation, credential: name, project };
            let outcome = call!(session, CredentialsClient<_>, revoke_credential, request).await?;
            session.finish(&what, Some(outcome)).await
        }
    }
}

/// Fails if the secret is missing. The response to a retried request has the object, but not its secret.
pub(crate) fn ensure_secret(noun: &str, secret: &str) -> Result<()> {
    let remedy = format!("find it with `novacron {noun} list`, revoke it and create another");
    anyhow::ensure!(!secret.is_empty(), "the {noun} was created, but its secret is lost: {remedy}");
    Ok(())
}
