//! An issuer: an identity provider with which people sign in, by OpenID Connect.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Revision, State,
    follow::Consequence,
    limit::{self, PLACE_BYTES_MAX},
    name::Name,
    rejected::{Rejected, Violation},
    resource::{Facts, ResourceCommand},
    sealed::Sealed,
    table::Resource,
};

/// An issuer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Issuer {
    /// Its name and identity.
    pub name: Name,
    /// What it calls itself in its tokens, and where it is. It never changes: people are known by it.
    pub url: String,
    /// What it calls the cluster.
    pub client_id: String,
    /// What the cluster proves that with, if it has to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_secret: Option<Sealed>,
    /// The claim with the groups of a person.
    pub groups_claim: String,
    /// The scopes that it is asked for besides `openid`, with spaces between them.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub scopes: String,
    /// The entry that changed it last.
    pub revision: Revision,
}

impl Issuer {
    /// What the client secret of this issuer is sealed for.
    #[must_use]
    pub fn secret_of(name: &Name) -> String {
        format!("issuer {name}")
    }

    fn check(&self) -> Result<(), Rejected> {
        let texts = [
            ("url", &self.url, 1),
            ("client_id", &self.client_id, 1),
            ("groups_claim", &self.groups_claim, 1),
            ("scopes", &self.scopes, 0),
        ];
        let wrong = texts
            .into_iter()
            .filter(|(_, text, least)| !(*least..=PLACE_BYTES_MAX).contains(&text.len()));
        let violations = wrong.map(|(field, _, least)| {
            Violation::new(field, format!("must have {least} to {PLACE_BYTES_MAX} bytes"))
        });
        Rejected::unless_empty(violations.collect())
    }
}

/// What may be asked of issuers. All of it is known since protocol 5.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum IssuerCommand {
    /// Add one.
    Create(Box<Issuer>),
    /// Replace the row of this revision by a new one. Its URL stays.
    Update(Box<Issuer>),
    /// Forget it, with all roles that its people have, and end their sign-ins.
    Delete {
        /// Its name.
        name: Name,
    },
}

impl Resource for Issuer {
    type Key = Name;
    const KIND: &'static str = "issuer";

    fn key(&self) -> Name {
        self.name.clone()
    }
    fn name(&self) -> &str {
        self.name.as_str()
    }
    fn project(&self) -> Option<&Name> {
        None
    }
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
                    return Err(Rejected::taken(Issuer::KIND, &new.name));
                }
                draft.room_for("issuers", state.issuers.len(), limit::ISSUERS_MAX)?;
                put(draft, *new, None)
            }
            IssuerCommand::Update(new) => {
                let old = existing(draft.state(), &new.name)?.clone();
                Rejected::if_changed(Issuer::KIND, &old.name, old.revision, Some(new.revision))?;
                put(draft, Issuer { url: old.url.clone(), ..*new }, old.client_secret.as_ref())
            }
            IssuerCommand::Delete { name } => {
                existing(draft.state(), &name)?;
                draft.delete::<Issuer>(name.clone());
                draft.reply_object(Issuer::KIND, &name);
                draft.then(Consequence::IssuerGone(name));
                Ok(())
            }
        }
    }
}

fn put(draft: &mut Draft, new: Issuer, old_secret: Option<&Sealed>) -> Result<(), Rejected> {
    new.check()?;
    // One that stays may have been given up with its key.
    if let Some(secret) = new.client_secret.as_ref().filter(|secret| Some(*secret) != old_secret) {
        secret.check(draft.state())?;
    }
    draft.reply_object(Issuer::KIND, &new.name);
    draft.put(new);
    Ok(())
}

/// The issuer of this name.
pub(crate) fn existing<'a>(state: &'a State, name: &Name) -> Result<&'a Arc<Issuer>, Rejected> {
    state.issuers.get(name).ok_or_else(|| Rejected::not_found(Issuer::KIND, name))
}

/// There is a new data key, with which the client secrets are sealed.
pub(crate) fn reseal(draft: &mut Draft, sealed: BTreeMap<Name, Sealed>) {
    for (name, secret) in sealed {
        if let Some(issuer) = draft.state().issuers.get(&name) {
            let issuer = Issuer { client_secret: Some(secret), ..Issuer::clone(issuer) };
            draft.put(issuer);
        }
    }
}
