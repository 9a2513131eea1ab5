//! Receivers of alerts.

use std::path::PathBuf;

use anyhow::{Context, Result, bail};
use clap::{Args, Subcommand};
use client::v1::{self, alerts_client::AlertsClient, receivers_client::ReceiversClient};

use crate::{
    Session, all_pages, call, change,
    output::{Column, at, column, list, wide},
    read_certificates,
    text::read_secret,
};

/// Subcommands for receivers.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Send alerts by mail, to a webhook or to an Alertmanager.
    ///
    /// A password, a token or a URL with a path is a secret, and needs `novacron secret init` first.
    #[command(
        group = clap::ArgGroup::new("address").args(["url", "url_file"]).required(true),
        after_help = "Examples:\n  novacron receiver create ops --url smtp://mail.example.com --from novacron@example.com --to ops@example.com --user novacron --password-file password.txt\n  novacron receiver create chat --url-file hook.txt --min-severity warning\n  novacron receiver create pager --kind alertmanager --url http://10.0.0.5:9093"
    )]
    Create {
        /// The name of the receiver.
        name: String,
        /// Its kind. The default is mail for a URL that begins with `smtp`, and otherwise webhook.
        #[arg(long, value_parser = ["mail", "webhook", "alertmanager"])]
        kind: Option<String>,
        #[command(flatten)]
        options: Options,
    },
    /// Show a receiver.
    Get {
        /// The name of the receiver.
        name: String,
    },
    /// List receivers, with those in the `cluster.toml` of the responding node.
    List,
    /// Change a receiver. Options that are not given keep their values.
    Update {
        /// The name of the receiver.
        name: String,
        #[command(flatten)]
        options: Options,
    },
    /// Send a test message, and show whether it is accepted.
    Test {
        /// The name of the receiver. The default is all.
        name: Option<String>,
    },
    /// Delete a receiver.
    Delete {
        /// The name of the receiver.
        name: String,
    },
}

/// The settings of a receiver.
#[derive(Clone, Debug, Args)]
#[group(skip)]
pub struct Options {
    /// For mail smtp://HOST (STARTTLS, port 587), smtps://HOST (TLS, 465) or smtp+plain://HOST (25). Otherwise the
    /// webhook's or Alertmanager's URL.
    #[arg(long)]
    url: Option<String>,
    /// A file with the URL, or `-` for standard input. Use it if the URL has a key, as those of chats do.
    #[arg(long, value_name = "FILE", conflicts_with = "url")]
    url_file: Option<PathBuf>,
    /// The sender of mail.
    #[arg(long, value_name = "ADDRESS")]
    from: Option<String>,
    /// All recipients of mail. Repeat it, or separate them by commas.
    #[arg(long, value_name = "ADDRESS", value_delimiter = ',')]
    to: Vec<String>,
    /// The login at the mail server. An empty one means none.
    #[arg(long, value_name = "NAME")]
    user: Option<String>,
    /// A file with the password of `--user`, or `-` for standard input.
    #[arg(long, value_name = "FILE")]
    password_file: Option<PathBuf>,
    /// A file with the token for a webhook or an Alertmanager, or `-` for standard input. An empty one means none.
    #[arg(long, value_name = "FILE")]
    bearer_token_file: Option<PathBuf>,
    /// A file with the CA of the server's certificate, if the nodes' machines do not trust it. An empty name means none.
    #[arg(long, value_name = "FILE")]
    ca_file: Option<String>,
    /// The lowest severity that it gets. A new receiver gets all.
    #[arg(long, value_name = "SEVERITY", value_parser = ["info", "warning", "critical"])]
    min_severity: Option<String>,
}

impl Options {
    /// Reads the files, and returns the update that sets what was given.
    fn into_update(self, receiver: String) -> Result<v1::UpdateReceiverRequest> {
        let read_ca = |file: String| match file.as_str() {
            "" => Ok(String::new()),
            _ => read_certificates(file.as_ref()).with_context(|| format!("cannot read {file}")),
        };
        Ok(v1::UpdateReceiverRequest {
            receiver,
            url: self.url.or(read_secret(self.url_file.as_deref())?),
            from: self.from,
            to: self.to.iter().map(|address| address.trim().to_owned()).collect(),
            user: self.user,
            password: read_secret(self.password_file.as_deref())?,
            bearer_token: read_secret(self.bearer_token_file.as_deref())?,
            ca_pem: self.ca_file.map(read_ca).transpose()?,
            min_severity: self.min_severity,
            ..Default::default()
        })
    }
}

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    column("KIND", |row| at(row, "kind")),
    column("SERVER", |row| at(row, "server")),
    column("TO", |row| list(row, "to")),
    column("SEVERITY", |row| at(row, "minSeverity")),
    column("SOURCE", |row| {
        if row["configured"] == true { "cluster.toml" } else { "cluster" }.to_owned()
    }),
    wide("FROM", |row| at(row, "from")),
    wide("USER", |row| at(row, "user")),
];

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    match verb {
        Verb::Create { name, kind, options } => {
            create(session, kind, options.into_update(name)?).await
        }
        Verb::Get { name } => {
            let request = v1::GetReceiverRequest { receiver: name, freshness: None };
            let receiver = call!(session, ReceiversClient, get_receiver, request).await?;
            session.output.row(&receiver, COLUMNS)
        }
        Verb::List => {
            let request = v1::ListReceiversRequest::default();
            let (rows, _) =
                all_pages!(session, ReceiversClient, list_receivers, request, receivers);
            session.output.rows(&rows, COLUMNS)
        }
        Verb::Update { name, options } => update(session, options.into_update(name)?).await,
        Verb::Test { name } => test(session, name).await,
        Verb::Delete { name } => {
            let what = format!("receiver {name} deleted");
            let request = v1::DeleteReceiverRequest { mutation: None, receiver: name };
            let outcome = change!(session, ReceiversClient, delete_receiver, request).await?;
            session.finish(&what, Some(outcome)).await
        }
    }
}

async fn create(
    session: &Session,
    kind: Option<String>,
    given: v1::UpdateReceiverRequest,
) -> Result<()> {
    let name = given.receiver;
    let url = given.url.unwrap_or_default();
    let is_mail = url.to_lowercase().starts_with("smtp") || !given.to.is_empty();
    let what =
        format!("receiver {name} created; `novacron receiver test {name}` sends it a test message");

    let request = v1::CreateReceiverRequest {
        mutation: None,
        name,
        kind: kind.unwrap_or_else(|| if is_mail { "mail" } else { "webhook" }.to_owned()),
        url,
        from: given.from.unwrap_or_default(),
        to: given.to,
        user: given.user.unwrap_or_default(),
        password: given.password.unwrap_or_default(),
        bearer_token: given.bearer_token.unwrap_or_default(),
        ca_pem: given.ca_pem.unwrap_or_default(),
        min_severity: given.min_severity.unwrap_or_default(),
    };
    let outcome = change!(session, ReceiversClient, create_receiver, request).await?;
    session.finish(&what, Some(outcome)).await
}

async fn update(session: &Session, request: v1::UpdateReceiverRequest) -> Result<()> {
    let what = format!("receiver {} updated", request.receiver);
    session.track("receiver", &[("name", &request.receiver)]).await;
    let secrets =
        [("URL", &request.url), ("password", &request.password), ("token", &request.bearer_token)];
    for (label, _) in secrets.into_iter().filter(|(_, secret)| secret.is_some()) {
        session.note_difference(&format!("{label}: replaced"));
    }

    let outcome = change!(session, ReceiversClient, update_receiver, request).await?;
    session.finish(&what, Some(outcome)).await
}

pub(super) async fn test(session: &Session, receiver: Option<String>) -> Result<()> {
    let request = v1::TestReceiversRequest { receiver: receiver.unwrap_or_default() };
    let response = call!(session, AlertsClient, test_receivers, request).await?;
    let node = &response.node;
    let accepted = response.accepted.join(", ");
    if response.failures.is_empty() {
        let text = format!("test alert sent by {node}, and accepted by {accepted}");
        return session.report(&text, response);
    }
    let failures = response.failures.iter().map(|(name, reason)| format!("{name}: {reason}"));
    let others = (!accepted.is_empty()).then(|| format!("accepted by {accepted}"));
    let results: Vec<String> = failures.chain(others).collect();
    bail!("not every receiver accepted the test alert from {node}: {}", results.join("; "))
}
