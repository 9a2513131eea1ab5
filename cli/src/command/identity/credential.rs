//! Credentials.

mod can;

use std::{collections::BTreeMap, path::PathBuf};

use anyhow::{Error, Result, ensure};
use clap::{Args, Subcommand, builder::NonEmptyStringValueParser};
use client::v1::{self, credentials_client::CredentialsClient};
use jiff::Timestamp;
use proto::convert::WHOLE_CLUSTER;
use tonic::Code;

use crate::{
    Session,
    access::NewAccessFile,
    all_pages, call, change,
    command::compute::project::Owner,
    exit::Exit,
    output::{Column, at, column, labels, showing_used, wide},
    spec::read_selector,
    when,
};

/// Subcommands for credentials.
#[derive(Clone, Debug, Subcommand)]
pub enum CredentialVerb {
    /// Create a credential, and print its secret. The secret is shown only once.
    #[command(
        after_help = "Examples:\n  novacron credential create bob --role operator --cluster --invite\n  novacron credential create alice --role operator --cluster --ttl 90d --access-out alice.json\n  novacron credential create ci --role operator --project red --access-out ci.json\n  novacron credential create queue --only load:web --project shop\n  novacron credential create support --only power,console -l team=shop --cluster\n\nWith the file, alice runs `novacron context add NAME alice.json`."
    )]
    #[command(mut_arg(
        "project",
        Owner::help(
            "The only project in which it holds the role: a service account. With a project's credential, the default is that project"
        )
    ))]
    Create {
        /// The name of the credential.
        name: String,
        /// Write an access file for the user instead of printing the secret.
        #[arg(long, value_name = "FILE")]
        access_out: Option<PathBuf>,
        /// Print a link instead of the secret. The first who opens it within 7 days is signed in, and gets the secret.
        #[arg(long, conflicts_with = "access_out")]
        invite: bool,
        /// The role: viewer, operator or admin.
        #[arg(long, default_value = "viewer")]
        role: String,
        #[command(flatten)]
        limit: Limit,
        #[command(flatten)]
        owner: Owner,
        /// Give it the role in the whole cluster, instead of a project.
        #[arg(long)]
        cluster: bool,
        /// How long the credential is valid: seconds, or with a unit as in 90d; 0 for 90 days.
        #[arg(long, value_name = "TIME", default_value = "0", value_parser = when::seconds)]
        ttl: u32,
    },
    /// Show whether a credential may do something, and why. The exit code is 6 if it may not.
    #[command(
        after_help = "Examples:\n  novacron credential can support vm reboot web\n  novacron credential can ci Hosts/DrainHost"
    )]
    Can {
        /// The name or id of the credential.
        name: String,
        /// A command and its VM, as NAME or PROJECT/NAME. A call of the API can stand for the command.
        #[arg(required = true, num_args = 1..=3, value_name = "WORD")]
        words: Vec<String>,
        #[command(flatten)]
        owner: Owner,
    },
    /// List credentials, without their secrets.
    List,
    /// Revoke a credential. This cannot be undone.
    Revoke {
        /// The name or id of the credential.
        name: String,
        #[command(flatten)]
        owner: Owner,
    },
}

/// The limit of a credential or a member.
#[derive(Args, Clone, Debug)]
pub struct Limit {
    /// Instead of a role: show only VMs, and allow only these actions: view, power, console, exec, snapshot, backup,
    /// restore. For a credential, `load:GROUP` allows nothing but posting the load of that VM group.
    #[arg(long, value_name = "ACTION,…", conflicts_with = "role", value_parser = NonEmptyStringValueParser::new())]
    pub(super) only: Option<String>,
    /// With --only: show only the VMs with this label. Repeat it for VMs with all of them.
    #[arg(short = 'l', long, value_name = "KEY=VALUE")]
    label: Vec<String>,
}

impl Limit {
    fn is_load(&self) -> bool {
        self.only.as_ref().is_some_and(|only| only.starts_with("load:"))
    }

    /// Returns the fields `role`, `only` and `labels` of a request.
    pub(super) fn read(self, role: String) -> Result<(String, String, BTreeMap<String, String>)> {
        let mut labels = BTreeMap::new();
        let Some(only) = self.only else {
            // clap would waive `requires = "only"` beside --role, which conflicts with it.
            let text = "a role applies to all VMs, so --label cannot narrow it; use --only instead of --role, as in `--only \
                        power,console -l team=shop`, or limit the role to a project with --project";
            ensure!(self.label.is_empty(), Exit::Usage(text.to_owned()));
            return Ok((role, String::new(), labels));
        };

        read_selector(&self.label, &mut labels)?;
        Ok((String::new(), only, labels))
    }
}

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    column("ROLE", |row| at(row, if row["only"].is_string() { "only" } else { "role" })),
    column("EXPIRES", |row| at(row, "expiresAt")),
    column("REVOKED", |row| if at(row, "revoked") == "true" { "yes" } else { "no" }.to_owned()),
    wide("ID", |row| at(row, "id")),
    column("PROJECT", |row| at(row, "project")),
    wide("ISSUER", |row| at(row, "issuer")),
    wide("SUBJECT", |row| at(row, "subject")),
    wide("EMERGENCY", |row| at(row, "emergency")),
    column("EXPIRED", |row| if is_past(&at(row, "expiresAt")) { "yes" } else { "no" }.to_owned()),
    wide("LABELS", labels),
    wide("INVITED UNTIL", |row| at(row, "invitedUntil")),
];

fn is_past(time: &str) -> bool {
    time.parse::<Timestamp>().is_ok_and(|time| time < Timestamp::now())
}

async fn list(session: &Session) -> Result<Vec<v1::Credential>> {
    let request = v1::ListCredentialsRequest::default();
    Ok(all_pages!(session, CredentialsClient, list_credentials, request, credentials).0)
}

/// Adds the remedy to a refusal that other credentials of the same name explain.
async fn explain(session: &Session, error: client::Error, name: &str, project: &str) -> Error {
    if !matches!(error.code(), Some(Code::NotFound | Code::AlreadyExists)) {
        return error.into();
    }
    let mut named = list(session).await.unwrap_or_default();
    named.retain(|it| it.name == name && !it.revoked);
    let project = if ["", WHOLE_CLUSTER].contains(&project) {
        session.own_project.as_deref()
    } else {
        Some(project)
    };
    let (here, elsewhere): (Vec<_>, Vec<_>) =
        named.into_iter().partition(|it| it.project == project.unwrap_or_default());
    let commands = |credentials: &[v1::Credential]| {
        let all =
            credentials
                .iter()
                .map(|credential| {
                    if credential.project.is_empty() { WHOLE_CLUSTER } else { &credential.project }
                })
                .map(|project| format!("`novacron credential revoke {name} -p {project}`"));
        all.collect::<Vec<_>>().join(" or ")
    };
    let advice = match error.code() {
        // A revocation cannot be undone, so the command does not choose another project by itself.
        Some(Code::NotFound) if !elsewhere.is_empty() => {
            format!("credential {name} has another owner; use {}", commands(&elsewhere))
        }
        Some(Code::AlreadyExists) if here.iter().any(|it| is_past(&it.expires_at)) => {
            format!("credential {name} has expired; {} frees its name", commands(&here))
        }
        _ => return error.into(),
    };
    Error::from(error).context(advice)
}

pub(crate) async fn run(session: &Session, verb: CredentialVerb) -> Result<()> {
    match verb {
        CredentialVerb::Create { name, access_out, invite, role, limit, owner, cluster, ttl } => {
            let mut project = owner.or_cluster(cluster)?;
            if limit.is_load() && project.is_empty() {
                session.project().clone_into(&mut project);
            }
            let (role, only, labels) = limit.read(role)?;
            let file = access_out.map(NewAccessFile::prepare).transpose()?;
            let what = format!("credential {name} created");
            let scope =
                Some(project.clone()).filter(|project| !["", WHOLE_CLUSTER].contains(&&**project));
            let scope = scope.or_else(|| session.own_project.clone());
            let request = v1::CreateCredentialRequest {
                mutation: session.mutation(false).await?,
                name: name.clone(),
                role,
                only,
                labels,
                ttl_seconds: ttl,
                project: project.clone(),
                replaces_initial: false,
                invite,
            };
            let created = call!(session, CredentialsClient, create_credential, request).await;
            let response = match created {
                Ok(response) => response,
                Err(error) => return Err(explain(session, error, &name, &project).await),
            };
            ensure_secret("credential", if invite { &response.link } else { &response.bearer })?;
            if let Some(outcome) = &response.outcome {
                session.warn_of(outcome);
            }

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
            if invite {
                println!("{}", response.link);
                eprintln!(
                    "Send this link to {name}. It works once in a browser, until the credential expires and for at most 7 days; `novacron credential revoke {name}` ends it."
                );
                return Ok(());
            }
            println!("{}", response.bearer);
            eprintln!(
                "This secret is shown only once. Clients send it as `Authorization: Bearer …`."
            );
            Ok(())
        }
        CredentialVerb::Can { name, words, owner } => {
            can::run(session, name, owner.project, &words).await
        }
        CredentialVerb::List => {
            let credentials = list(session).await?;
            session
                .output
                .rows(&credentials, &showing_used(COLUMNS, &["INVITED UNTIL"], &credentials))
        }
        CredentialVerb::Revoke { name, owner: Owner { project } } => {
            let what = format!("credential {name} revoked");
            let credential = name.clone();
            let request = v1::RevokeCredentialRequest {
                mutation: None,
                credential,
                project: project.clone(),
            };
            match change!(session, CredentialsClient, revoke_credential, request).await {
                Ok(outcome) => session.finish(&what, Some(outcome)).await,
                Err(error) => Err(explain(session, error.downcast()?, &name, &project).await),
            }
        }
    }
}

/// Fails if the secret is missing. The response to a retried request has the object, but not its secret.
pub(crate) fn ensure_secret(noun: &str, secret: &str) -> Result<()> {
    let remedy = format!("find it with `novacron {noun} list`, revoke it and create another");
    ensure!(!secret.is_empty(), "the {noun} was created, but its secret is lost: {remedy}");
    Ok(())
}
