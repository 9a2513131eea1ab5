//! The receivers of alerts: those of the cluster, and those in this node's `cluster.toml`.

mod http;
mod mail;
mod payload;

use std::{collections::BTreeMap, path::PathBuf, sync::Arc, time::Duration};

use domain::{
    Revision, State,
    alert::Severity,
    name::Name,
    receiver::{self, Receiver},
    rejected::Violation,
};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

pub use self::mail::MailServer;
pub(crate) use self::payload::Payload;
use crate::{backup_program::Secrets, context::wall_ms};

/// Timeout of a delivery, with its response.
const TIMEOUT: Duration = Duration::from_secs(10);

/// A receiver that this node can notify.
#[derive(Clone)]
pub struct AlertReceiver {
    /// Unique among the receivers in `cluster.toml`, or among those of the cluster.
    pub name: Name,
    /// The format that it accepts.
    pub kind: ReceiverKind,
    /// The base URL of an Alertmanager, the full URL of a webhook, or that of a mail server.
    pub url: String,
    /// A token for the `Authorization` header.
    pub bearer_token: Option<String>,
    /// Trusted certificates, PEM. Default: those of the machine.
    pub ca_pem: Option<String>,
    /// The PEM files of this node's client certificate and of its key. Each delivery reads them.
    pub client_files: Option<(PathBuf, PathBuf)>,
    /// Alerts below this severity are not sent.
    pub min_severity: Severity,
    /// Why it did not accept this node's last notification. Shared by all copies; initially `None`.
    pub failure: Arc<Mutex<Option<String>>>,
}

/// The format of notifications.
#[derive(Clone)]
pub enum ReceiverKind {
    /// Prometheus' Alertmanager, API version 2.
    Alertmanager,
    /// Any endpoint that accepts JSON.
    Webhook,
    /// Plain text, by SMTP.
    Mail(Arc<MailServer>),
    /// Nothing can be sent, for this reason: its secret is locked, for example.
    Unusable(String),
}

/// The plaintext of [`Receiver::secret`], as JSON.
#[derive(Default, Serialize, Deserialize)]
pub struct ReceiverSecret {
    /// The whole URL.
    pub url: String,
    /// The password at a mail server, or a bearer token. Empty: none.
    pub credential: String,
}

impl ReceiverSecret {
    /// Opens the secret of a row. A row without one has only its server.
    ///
    /// # Errors
    /// A message for users, if the secret is locked or damaged.
    pub fn of(
        row: &Receiver,
        state: &State,
        secrets: &dyn Secrets,
    ) -> Result<ReceiverSecret, String> {
        let Some(sealed) = &row.secret else {
            return Ok(ReceiverSecret { url: row.server.clone(), credential: String::new() });
        };
        let json = secrets.open(state, sealed, &Receiver::secret_context(&row.name))?;
        serde_json::from_slice(&json)
            .map_err(|_| "the secret is damaged; enter it again".to_owned())
    }
}

impl AlertReceiver {
    /// Builds the receiver of a row.
    ///
    /// # Errors
    /// If its URL, an address or its CA is invalid.
    pub fn new(row: &Receiver, secret: ReceiverSecret) -> Result<AlertReceiver, Violation> {
        let kind = match row.kind {
            receiver::ReceiverKind::Mail => {
                let server = MailServer::new(row, &secret)?;
                return Ok(AlertReceiver::without_login(row, ReceiverKind::Mail(Arc::new(server))));
            }
            receiver::ReceiverKind::Webhook => ReceiverKind::Webhook,
            receiver::ReceiverKind::Alertmanager => ReceiverKind::Alertmanager,
        };

        let receiver = AlertReceiver {
            url: secret.url,
            bearer_token: Some(secret.credential).filter(|token| !token.is_empty()),
            ..AlertReceiver::without_login(row, kind)
        };
        receiver.check_http()?;
        Ok(receiver)
    }

    fn without_login(row: &Receiver, kind: ReceiverKind) -> AlertReceiver {
        AlertReceiver {
            name: row.name.clone(),
            kind,
            url: row.server.clone(),
            bearer_token: None,
            ca_pem: Some(row.ca_pem.clone()).filter(|pem| !pem.is_empty()),
            client_files: None,
            min_severity: row.min_severity,
            failure: Arc::default(),
        }
    }

    /// Sends an alert of the rule `test`, which is not in the state.
    ///
    /// # Errors
    /// If the receiver is unreachable, or does not accept it.
    pub async fn send_test(&self, state: &State) -> Result<(), String> {
        self.send(&Payload::test(state, wall_ms()), None).await?;
        self.last_failure().map_or(Ok(()), Err)
    }

    /// Returns why it did not accept this node's last notification.
    #[must_use]
    pub fn last_failure(&self) -> Option<String> {
        self.failure.lock().clone()
    }

    /// Records the result of a delivery.
    pub fn set_failure(&self, failure: Option<String>) {
        *self.failure.lock() = failure;
    }

    /// Sends a payload and records the result. `key` is the idempotency key, which is the same for a retry.
    pub(crate) async fn send(&self, payload: &Payload, key: Option<String>) -> Result<(), String> {
        let result = match &self.kind {
            ReceiverKind::Alertmanager => {
                let url = format!("{}/api/v2/alerts", self.url.trim_end_matches('/'));
                self.post_json(url, &payload.for_alertmanager(wall_ms()).into(), key).await
            }
            ReceiverKind::Webhook => {
                self.post_json(self.url.clone(), &payload.for_webhook(), key).await
            }
            ReceiverKind::Mail(server) => match server.send(payload, key).await {
                Ok(mail::Delivered::ToAll) => Ok(()),
                // A retry would send it to the others again.
                Ok(mail::Delivered::ToSome(refusal)) => {
                    self.set_failure(Some(refusal));
                    return Ok(());
                }
                Err(reason) => Err(reason),
            },
            ReceiverKind::Unusable(reason) => Err(reason.clone()),
        };
        self.set_failure(result.clone().err());
        result
    }
}

/// All receivers that a node notifies while it leads.
pub struct Receivers {
    configured: Arc<[AlertReceiver]>,
    secrets: Arc<dyn Secrets>,
    /// The receivers of rows, each with the revisions of the row and of the data key from which it was built.
    built: Mutex<BTreeMap<Name, ([Revision; 2], AlertReceiver)>>,
}

impl Receivers {
    /// `configured` are those in `cluster.toml`.
    #[must_use]
    pub fn new(configured: Arc<[AlertReceiver]>, secrets: Arc<dyn Secrets>) -> Receivers {
        Receivers { configured, secrets, built: Mutex::default() }
    }

    /// The receivers in this node's `cluster.toml`.
    #[must_use]
    pub fn configured(&self) -> &[AlertReceiver] {
        &self.configured
    }

    /// Returns the cluster's receivers, then those in `cluster.toml`.
    #[must_use]
    pub fn all(&self, state: &State) -> Vec<AlertReceiver> {
        let key_revision = state.data_key().map_or(Revision::ZERO, |key| key.revision);
        let mut built = self.built.lock();
        built.retain(|name, (revisions, _)| {
            state.receivers.get(name).is_some_and(|row| *revisions == [row.revision, key_revision])
        });
        for row in state.receivers.values() {
            let build = || ([row.revision, key_revision], self.build(state, row));
            built.entry(row.name.clone()).or_insert_with(build);
        }

        built.values().map(|(_, receiver)| receiver).chain(&*self.configured).cloned().collect()
    }

    fn build(&self, state: &State, row: &Receiver) -> AlertReceiver {
        let receiver = ReceiverSecret::of(row, state, &*self.secrets)
            .and_then(|secret| AlertReceiver::new(row, secret).map_err(|problem| problem.message));
        receiver.unwrap_or_else(|reason| {
            AlertReceiver::without_login(row, ReceiverKind::Unusable(reason))
        })
    }
}
