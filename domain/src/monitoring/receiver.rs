//! Receivers: the mail addresses, webhooks and Alertmanagers that the leader notifies of alerts.
//!
//! A node's `cluster.toml` can name further receivers. Those are not in the state.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Revision, State,
    alert::Severity,
    limit::{self, EXTERNAL_NAME_BYTES_MAX},
    name::Name,
    rejected::{Rejected, Violation},
    resource::{Facts, ResourceCommand},
    sealed::Sealed,
    table::{Resource, identify},
    variants::variants,
};

/// A receiver of notifications about alerts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Receiver {
    /// Unique in the cluster; also the receiver's key.
    pub name: Name,
    /// It never changes.
    pub kind: ReceiverKind,
    /// The scheme, host and port of its URL.
    pub server: String,
    /// The whole URL, which is the key to many a webhook, with the password or token. `None` if the URL is only
    /// `server`, and needs no login.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret: Option<Sealed>,
    /// The sender of mail.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub from: String,
    /// The recipients of mail.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub to: Vec<String>,
    /// The login at the mail server. Empty: none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub user: String,
    /// The CAs of the server's certificate, PEM. Empty: those that the leader's machine trusts.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub ca_pem: String,
    /// Alerts below this severity are not sent.
    pub min_severity: Severity,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// The protocol of a receiver.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "snake_case")]
pub enum ReceiverKind {
    /// SMTP.
    Mail,
    /// JSON over HTTP.
    Webhook,
    /// Prometheus' Alertmanager, API version 2.
    Alertmanager,
}

variants!(ReceiverKind: as_str, ALL);

impl Receiver {
    /// The context to which the sealed secret of a receiver is bound.
    #[must_use]
    pub fn secret_context(name: &Name) -> String {
        format!("receiver {name}")
    }

    /// Checks sizes. The node that proposes the row has parsed its addresses.
    fn check(&self) -> Result<(), Rejected> {
        let mut texts = vec![
            ("url", &self.server, EXTERNAL_NAME_BYTES_MAX),
            ("from", &self.from, EXTERNAL_NAME_BYTES_MAX),
            ("user", &self.user, EXTERNAL_NAME_BYTES_MAX),
            ("ca_pem", &self.ca_pem, limit::RECEIVER_CA_BYTES_MAX),
        ];
        texts.extend(self.to.iter().map(|address| ("to", address, EXTERNAL_NAME_BYTES_MAX)));

        let mut violations = Vec::new();
        for (field, text, max) in texts {
            if text.len() > max {
                violations.push(Violation::new(field, format!("must have at most {max} bytes")));
            }
        }
        if self.to.len() > limit::RECIPIENTS_MAX {
            let message =
                format!("has more than {} addresses; use a mailing list", limit::RECIPIENTS_MAX);
            violations.push(Violation::new("to", message));
        }
        Rejected::check_violations(violations)
    }
}

/// A command for receivers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum ReceiverCommand {
    /// Adds a receiver.
    Create(Box<Receiver>),
    /// Replaces a receiver, if it still has the given revision. Its kind does not change.
    Update(Box<Receiver>),
    /// Deletes a receiver.
    Delete {
        /// The receiver's name.
        name: Name,
    },
}

impl Resource for Receiver {
    identify! { "receiver", |row| key: Name = row.name.clone(), name: row.name.as_str(), project: None }

    fn text_bytes(&self) -> usize {
        let secret = self.secret.as_ref().map_or(0, |secret| secret.bytes.len());
        let texts = [&self.server, &self.from, &self.user, &self.ca_pem].into_iter();
        texts.chain(&self.to).map(String::len).sum::<usize>() + secret
    }
}

impl ResourceCommand for ReceiverCommand {
    fn facts(&self) -> Facts {
        match self {
            ReceiverCommand::Create(_) => Facts::ADMIN.grows(),
            ReceiverCommand::Update(_) | ReceiverCommand::Delete { .. } => Facts::ADMIN,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        let state = draft.state();
        match self {
            ReceiverCommand::Create(new) => {
                if state.receivers.contains_key(&new.name) {
                    return Err(Rejected::name_taken(Receiver::KIND, &new.name));
                }
                draft.ensure_below_limit(
                    "receivers",
                    state.receivers.len(),
                    limit::RECEIVERS_MAX,
                )?;
                put(draft, *new, None)
            }
            ReceiverCommand::Update(new) => {
                let old = find(state, &new.name)?.clone();
                Rejected::check_etag(Receiver::KIND, &old.name, old.revision, Some(new.revision))?;
                put(draft, Receiver { kind: old.kind, ..*new }, old.secret.as_ref())
            }
            ReceiverCommand::Delete { name } => {
                find(state, &name)?;
                draft.reply_object(Receiver::KIND, &name);
                draft.delete::<Receiver>(name);
                Ok(())
            }
        }
    }
}

fn find<'a>(state: &'a State, name: &Name) -> Result<&'a Arc<Receiver>, Rejected> {
    state.receivers.get(name).ok_or_else(|| Rejected::not_found(Receiver::KIND, name))
}

fn put(draft: &mut Draft, new: Receiver, old_secret: Option<&Sealed>) -> Result<(), Rejected> {
    new.check()?;
    // Do not check an unchanged secret: it may have been abandoned with its key.
    if let Some(secret) = new.secret.as_ref().filter(|secret| Some(*secret) != old_secret) {
        secret.check(draft.state())?;
    }

    draft.reply_object(Receiver::KIND, &new.name);
    draft.put(new);
    Ok(())
}

/// Replaces the secrets with those sealed with a new data key. A secret that was removed meanwhile stays removed.
pub(crate) fn reseal(draft: &mut Draft, sealed: BTreeMap<Name, Sealed>) {
    for (name, secret) in sealed {
        if let Some(row) = draft.state().receivers.get(&name).filter(|row| row.secret.is_some()) {
            let row = Receiver { secret: Some(secret), ..Receiver::clone(row) };
            draft.put(row);
        }
    }
}
