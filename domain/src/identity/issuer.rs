//! Issuers: the OpenID Connect identity providers at which users sign in.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Revision, State,
    limit::{self, EXTERNAL_NAME_BYTES_MAX},
    name::Name,
    reconcile::Effect,
    rejected::{Rejected, Violation},
    resource::{Facts, ResourceCommand},
    sealed::Sealed,
    table::{Resource, identify},
};

/// An OpenID Connect identity provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Issuer {
    /// Unique in the cluster; also the issuer's key.
    pub name: Name,
    /// The issuer URL, as in the `iss` claim of its tokens. It never changes, because users' identities depend on it.
    pub url: String,
    /// The cluster's client id at the issuer.
    pub client_id: String,
    /// The cluster's client secret, if the issuer requires one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_secret: Option<Sealed>,
    /// The name of the claim that lists a user's groups.
    pub groups_claim: String,
    /// The scopes to request besides `openid`, separated by spaces.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub scopes: String,
    /// The entry that changed it last.
    pub revision: Revision,
}

impl Issuer {
    /// The context to which this issuer's sealed client secret is bound.
    #[must_use]
    pub fn secret_context(name: &Name) -> String {
        format!("issuer {name}")
    }

    fn check(&self) -> Result<(), Rejected> {
        let texts = [
            ("url", &self.url, 1),
            ("client_id", &self.client_id, 1),
            ("groups_claim", &self.groups_claim, 1),
            ("scopes", &self.scopes, 0),
        ];
        let invalid = texts
            .into_iter()
            .filter(|(_, text, min)| !(*min..=EXTERNAL_NAME_BYTES_MAX).contains(&text.len()));
        let violations = invalid.map(|(field, _, min)| {
            Violation::new(field, format!("must have {min} to {EXTERNAL_NAME_BYTES_MAX} bytes"))
        });
        Rejected::check_violations(violations.collect())
    }
}

/// A command for issuers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum IssuerCommand {
    /// Adds an issuer.
    Create(Box<Issuer>),
    /// Replaces an issuer, if it still has the given revision. Its URL does not change.
    Update(Box<Issuer>),
    /// Deletes an issuer and its members, and revokes their logins.
    Delete {
        /// The issuer's name.
        name: Name,
    },
}

impl Resource for Issuer {
    identify! { "issuer", |row| key: Name = row.name.clone(), name: row.name.as_str(), project: None }

    fn text_bytes(&self) -> usize {
        let secret = self.client_secret.as_ref().map_or(0, |secret| secret.bytes.len());
        let texts = [&self.url, &self.client_id, &self.groups_claim, &self.scopes];
        texts.map(String::len).iter().sum::<usize>() + secret
    }
}

impl ResourceCommand for IssuerCommand {
    fn facts(&self) -> Facts {
        match self {
            IssuerCommand::Create(_) => Facts::ADMIN.grows(),
            IssuerCommand::Update(_) | IssuerCommand::Delete { .. } => Facts::ADMIN,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            IssuerCommand::Create(new) => {
                let state = draft.state();
                if state.issuers.contains_key(&new.name) {
                    return Err(Rejected::name_taken(Issuer::KIND, &new.name));
                }
                draft.ensure_below_limit("issuers", state.issuers.len(), limit::ISSUERS_MAX)?;
                put(draft, *new, None)
            }
            IssuerCommand::Update(new) => {
                let old = find_issuer(draft.state(), &new.name)?.clone();
                Rejected::check_etag(Issuer::KIND, &old.name, old.revision, Some(new.revision))?;
                put(draft, Issuer { url: old.url.clone(), ..*new }, old.client_secret.as_ref())
            }
            IssuerCommand::Delete { name } => {
                find_issuer(draft.state(), &name)?;
                draft.delete::<Issuer>(name.clone());
                draft.reply_object(Issuer::KIND, &name);
                draft.add_effect(Effect::IssuerDeleted(name));
                Ok(())
            }
        }
    }
}

fn put(draft: &mut Draft, new: Issuer, old_secret: Option<&Sealed>) -> Result<(), Rejected> {
    new.check()?;
    // Do not check an unchanged secret: it may have been abandoned with its key.
    if let Some(secret) = new.client_secret.as_ref().filter(|secret| Some(*secret) != old_secret) {
        secret.check(draft.state())?;
    }
    draft.reply_object(Issuer::KIND, &new.name);
    draft.put(new);
    Ok(())
}

/// Returns the issuer with this name, or a not-found error.
pub(crate) fn find_issuer<'a>(state: &'a State, name: &Name) -> Result<&'a Arc<Issuer>, Rejected> {
    state.issuers.get(name).ok_or_else(|| Rejected::not_found(Issuer::KIND, name))
}

/// Replaces the client secrets with those sealed with a new data key.
pub(crate) fn reseal(draft: &mut Draft, sealed: BTreeMap<Name, Sealed>) {
    for (name, secret) in sealed {
        if let Some(issuer) = draft.state().issuers.get(&name) {
            let issuer = Issuer { client_secret: Some(secret), ..Issuer::clone(issuer) };
            draft.put(issuer);
        }
    }
}
