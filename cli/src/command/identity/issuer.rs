//! Issuers: identity providers with which users sign in.

use std::path::PathBuf;

use anyhow::{Result, ensure};
use clap::Subcommand;
use client::v1::{self, issuers_client::IssuersClient};

use crate::{
    Session,
    access::NewAccessFile,
    all_pages, call, change,
    output::{Column, at, column, wide},
    text::read_secret,
};

/// Subcommands for issuers.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Add an identity provider with which people can sign in.
    ///
    /// Register the cluster there first, with https://NODE:7400/signed-in as a redirect URI for each node.
    #[command(
        after_help = "Examples:\n  novacron issuer create corp --url https://login.example.com --client-id novacron\n  novacron issuer create corp --url https://login.example.com --client-id novacron --client-secret-file secret.txt --scopes \"profile groups\""
    )]
    Create {
        /// The name of the issuer, as people see it when they sign in.
        name: String,
        /// The issuer URL.
        #[arg(long)]
        url: String,
        /// The cluster's client id at the issuer.
        #[arg(long, value_name = "ID")]
        client_id: String,
        /// A file with the client secret, or `-` for standard input. Not needed for a public client.
        #[arg(long, value_name = "FILE")]
        client_secret_file: Option<PathBuf>,
        /// The claim with the groups of a person, such as `groups` or `realm_access.roles`.
        #[arg(long, value_name = "CLAIM", default_value = "groups")]
        groups_claim: String,
        /// The scopes to ask for besides `openid`, separated by spaces.
        #[arg(long, default_value = "profile")]
        scopes: String,
    },
    /// Show an issuer.
    Get {
        /// The name of the issuer.
        name: String,
    },
    /// List issuers.
    List,
    /// Change an issuer. Options that are not given keep their values.
    Update {
        /// The name of the issuer.
        name: String,
        /// The cluster's client id at the issuer.
        #[arg(long, value_name = "ID")]
        client_id: Option<String>,
        /// A file with the new client secret, or `-` for standard input. An empty one removes the secret.
        #[arg(long, value_name = "FILE")]
        client_secret_file: Option<PathBuf>,
        /// The claim with the groups of a person.
        #[arg(long, value_name = "CLAIM")]
        groups_claim: Option<String>,
        /// The scopes to ask for besides `openid`, separated by spaces.
        #[arg(long)]
        scopes: Option<String>,
    },
    /// Delete an issuer and all its members, and sign out its users.
    Delete {
        /// The name of the issuer.
        name: String,
    },
    /// Write an access file without a credential, for everybody who signs in with `novacron login`.
    Access {
        /// The file to write.
        file: PathBuf,
    },
}

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    column("URL", |row| at(row, "url")),
    column("CLIENT", |row| at(row, "clientId")),
    wide("SECRET", |row| if row["hasClientSecret"] == true { "yes" } else { "no" }.to_owned()),
    wide("GROUPS", |row| at(row, "groupsClaim")),
    wide("SCOPES", |row| at(row, "scopes")),
];

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    match verb {
        Verb::Create { name, url, client_id, client_secret_file, groups_claim, scopes } => {
            let what =
                format!("issuer {name} created; `novacron member add` gives its people roles");
            let client_secret = read_secret(client_secret_file.as_deref())?.unwrap_or_default();
            let scopes = Some(scopes);
            #[rustfmt::skip]
            let request = v1::CreateIssuerRequest {
                mutation: None, name, url, client_id, client_secret, groups_claim, scopes,
            };
            let outcome = change!(session, IssuersClient, create_issuer, request).await?;
            session.finish(&what, Some(outcome)).await
        }
        Verb::Get { name } => {
            let request = v1::GetIssuerRequest { issuer: name, freshness: None };
            let issuer = call!(session, IssuersClient, get_issuer, request).await?;
            session.output.row(&issuer, COLUMNS)
        }
        Verb::List => {
            let request = v1::ListIssuersRequest::default();
            let (rows, _) = all_pages!(session, IssuersClient, list_issuers, request, issuers);
            session.output.rows(&rows, COLUMNS)
        }
        Verb::Update { name, client_id, client_secret_file, groups_claim, scopes } => {
            let what = format!("issuer {name} updated");
            session.track("issuer", &[("name", &name)]).await;
            if client_secret_file.is_some() {
                session.note_difference("client secret: replaced");
            }

            let request = v1::UpdateIssuerRequest {
                mutation: None,
                issuer: name,
                client_id,
                client_secret: read_secret(client_secret_file.as_deref())?,
                groups_claim,
                scopes,
                etag: 0,
                ..Default::default()
            };
            let outcome = change!(session, IssuersClient, update_issuer, request).await?;
            session.finish(&what, Some(outcome)).await
        }
        Verb::Delete { name } => {
            let what = format!("issuer {name} deleted, with its members");
            let request = v1::DeleteIssuerRequest { mutation: None, issuer: name };
            let outcome = change!(session, IssuersClient, delete_issuer, request).await?;
            session.finish(&what, Some(outcome)).await
        }
        Verb::Access { file } => {
            let access = session.access.read()?.with_bearer("", None);
            ensure!(!access.endpoints.is_empty(), "no node of the cluster is known");
            let path = NewAccessFile::prepare(file)?.write(&access)?;
            let path = path.display();
            let text = format!(
                "{path} has no secret. Its users run `novacron context add NAME {path}`, then `novacron login`"
            );
            session.report(&text, serde_json::json!({ "file": path.to_string() }))
        }
    }
}
