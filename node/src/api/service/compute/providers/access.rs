//! Reads a request's credentials and options, and combines them with those that a provider has.

use std::collections::{BTreeMap, BTreeSet};

use cloud::{Credentials, Kind, Options, Secret};
use domain::{State, provider::Provider, rejected::Rejected};
use proto::{convert::invalid, v1};
use tonic::Status;

use super::{
    account::{Account, AccountParams},
    read_kind,
};
use crate::{
    api::{Api, errors},
    clouds,
    sealing::Sealer,
};

/// The fields of a request that say how to reach the cloud. It has no `Debug` because it holds secrets.
pub(super) struct AccessChange {
    /// The credentials file, in the vendor's format.
    file: Vec<u8>,
    profile: String,
    node_role: bool,
    proxy_password: Vec<u8>,
    /// An empty value removes an option.
    options: BTreeMap<String, String>,
}

/// Takes a secret out of a request. Its hash stays, so that a retry is recognized.
fn take_secret(sealer: &Sealer, field: &mut Vec<u8>) -> Vec<u8> {
    let hash = if field.is_empty() { Vec::new() } else { sealer.keyed_hash(field) };
    std::mem::replace(field, hash)
}

impl AccessChange {
    pub(super) fn take_from_create(
        sealer: &Sealer,
        message: &mut v1::CreateProviderRequest,
    ) -> AccessChange {
        AccessChange {
            file: take_secret(sealer, &mut message.credentials),
            profile: message.profile.clone(),
            node_role: message.node_role,
            proxy_password: take_secret(sealer, &mut message.proxy_password),
            options: message.options.clone(),
        }
    }

    pub(super) fn take_from_update(
        sealer: &Sealer,
        message: &mut v1::UpdateProviderRequest,
    ) -> AccessChange {
        AccessChange {
            file: take_secret(sealer, &mut message.credentials),
            profile: message.profile.clone(),
            node_role: message.node_role,
            proxy_password: take_secret(sealer, &mut message.proxy_password),
            options: message.options.clone(),
        }
    }

    fn has_credentials(&self) -> bool {
        self.node_role || !self.file.is_empty()
    }

    /// Whether the stored secrets must be replaced.
    pub(super) fn changes_secrets(&self) -> bool {
        self.has_credentials()
            || !self.proxy_password.is_empty()
            || Options::stored_proxy(&self.options).is_some()
    }

    pub(super) fn is_empty(&self) -> bool {
        !self.changes_secrets() && self.options.is_empty()
    }

    /// Returns the credentials and options after the change. `old` is the provider, if it exists.
    pub(super) fn apply(
        &self,
        kind: Kind,
        sealer: &Sealer,
        state: &State,
        old: Option<&Provider>,
    ) -> Result<(Credentials, BTreeMap<String, String>), Rejected> {
        let options = self.merge_options(old)?;
        let stored = |row: &Provider| {
            let opened = clouds::credentials(sealer, state, row);
            opened.map_err(|reason| invalid("credentials", reason))
        };
        let mut credentials = match old.filter(|_| !self.has_credentials()) {
            Some(row) => stored(row)?,
            None => self.read_credentials(kind)?,
        };
        // A password belongs to one proxy. Another one never gets it.
        let proxy = Options::stored_proxy(&options);
        let same_proxy = old.filter(|row| Options::stored_proxy(&row.options) == proxy);
        let password = match (self.read_proxy_password(proxy)?, same_proxy) {
            (None, Some(row)) if proxy.is_some_and(|url| url.contains('@')) => {
                stored(row)?.fields.remove(Credentials::PROXY_PASSWORD)
            }
            (password, _) => password,
        };
        credentials.fields.remove(Credentials::PROXY_PASSWORD);
        credentials.fields.extend(password.map(|it| (Credentials::PROXY_PASSWORD.to_owned(), it)));
        Ok((credentials, options))
    }

    fn merge_options(&self, old: Option<&Provider>) -> Result<BTreeMap<String, String>, Rejected> {
        let mut options = old.map(|row| row.options.clone()).unwrap_or_default();
        for (key, value) in &self.options {
            // Otherwise an admin could have the stored credentials sent to a server, and read them there.
            if Options::directs_credentials(key) && !self.has_credentials() {
                let message = format!(
                    "{key} decides which server gets the credentials; give --credentials or --node-role with it"
                );
                return Err(invalid("options", message));
            }
            if !value.is_empty() {
                options.insert(key.clone(), value.clone());
            } else if options.remove(key).is_none() {
                return Err(invalid("options", format!("{key} is not set; give it a value")));
            }
        }
        Ok(options)
    }

    fn read_credentials(&self, kind: Kind) -> Result<Credentials, Rejected> {
        match (self.node_role, self.file.is_empty()) {
            (true, false) => Err(invalid("node_role", "use either it or credentials")),
            (true, true) => {
                cloud::node_role(kind, &self.profile).map_err(|it| invalid("node_role", it))
            }
            (false, _) => cloud::read(kind, &self.file, &self.profile)
                .map_err(|it| invalid("credentials", it)),
        }
    }

    fn read_proxy_password(&self, proxy: Option<&String>) -> Result<Option<Secret>, Rejected> {
        if self.proxy_password.is_empty() {
            return Ok(None);
        }
        if !proxy.is_some_and(|url| url.contains('@')) {
            return Err(invalid("proxy_password", "needs the option proxy=http://USER@HOST:PORT"));
        }
        let text = str::from_utf8(&self.proxy_password);
        let text = text.map_err(|_| invalid("proxy_password", "is not text; save it as UTF-8"))?;
        Ok(Some(Secret::new(text.trim_end_matches(['\r', '\n']))))
    }
}

impl Api {
    /// Tries a provider's changed credentials, options and regions at the cloud. They must lead to the same account.
    pub(super) async fn verify_change(
        &self,
        state: &State,
        row: &Provider,
        change: &AccessChange,
        new_regions: Option<&BTreeSet<String>>,
    ) -> Result<Account, Status> {
        let kind = read_kind(row.kind.as_str())?;
        let sealer = Sealer::new(&self.files.authority);
        let old_regions = proto::convert::provider::regions(state, row.id);
        let regions = new_regions.unwrap_or(&old_regions).clone();

        let (credentials, options) =
            change.apply(kind, &sealer, state, Some(row)).map_err(errors::rejected)?;
        let params = AccountParams {
            kind,
            cluster: self.files.node.cluster,
            credentials,
            endpoint: &row.endpoint,
            has_new_options: options != row.options || !regions.is_subset(&old_regions),
            regions,
            options,
        };
        let account = params.verify().await?;
        if account.id == row.account {
            return Ok(account);
        }
        let message = format!(
            "are for account {}, and provider {} is account {}; create another provider for it",
            account.id, row.name, row.account
        );
        Err(errors::rejected(invalid("credentials", message)))
    }
}
