//! Plans the joins of a manifest's networks. A join belongs to two networks, and either may list it.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use client::v1;
use serde_json::{Value, json};

use super::{Change, show::format_value};
use crate::{
    Session,
    command::networking::network::{get, if_exists, pair_request, split_name},
    exit::Exit,
    manifest::Described,
};

/// A project, and a network in it.
type Key = (String, String);

/// The joins of all networks in a manifest.
pub(super) struct Joins {
    /// The partners of each network; `None` if the file does not mention them.
    wanted: BTreeMap<Key, Option<BTreeSet<Key>>>,
    /// The pairs that have their change already.
    planned: BTreeSet<BTreeSet<Key>>,
}

impl Joins {
    /// Takes the field `joined` out of the networks among `objects`.
    pub(super) fn take_from(objects: &mut [Described]) -> Joins {
        let mut wanted = BTreeMap::new();
        for network in objects.iter_mut().filter(|object| object.kind.name == "network") {
            let partners = network.fields.remove("joined").map(|joined| {
                let names = joined.as_array().into_iter().flatten().filter_map(Value::as_str);
                names.map(|name| split_name(name, network.project())).collect()
            });
            wanted.insert((network.project().to_owned(), network.name()), partners);
        }
        Joins { wanted, planned: BTreeSet::new() }
    }

    /// Returns the checked joins and separations of the network in `row`, and describes them there.
    pub(super) async fn plan(
        &mut self,
        session: &Session,
        row: &mut v1::PlannedVm,
    ) -> Result<Vec<Change>> {
        let key = (row.project.clone(), row.name.clone());
        let Some(Some(wanted)) = self.wanted.get(&key) else { return Ok(Vec::new()) };
        let network = if_exists(get(session, &row.project, &row.name).await)?;
        let joined = network.iter().flat_map(|network| network.joined.clone());
        let joined: BTreeSet<Key> = joined.map(|other| (other.project, other.name)).collect();

        if network.is_some() && joined != *wanted {
            let change = v1::FieldChange {
                field: "joined".to_owned(),
                old: format_names(&joined, &row.project),
                new: format_names(wanted, &row.project),
            };
            row.fields.insert(0, change.field.clone());
            row.changes.insert(0, change);
            "update".clone_into(&mut row.action);
            "live".clone_into(&mut row.takes);
        }
        for other in wanted {
            self.check_partner(session, &key, other, joined.contains(other)).await?;
        }

        let mut changes = Vec::new();
        for other in wanted.symmetric_difference(&joined) {
            let request = pair_request(key.clone(), other.clone());
            let change =
                if wanted.contains(other) { Change::Join(request) } else { Change::Leave(request) };

            // The cluster can check only networks that exist.
            if network.is_some() && get(session, &other.0, &other.1).await.is_ok() {
                change.clone().check(session).await?;
            }
            if self.planned.insert(BTreeSet::from([key.clone(), other.clone()])) {
                changes.push(change);
            }
        }
        Ok(changes)
    }

    /// Fails if the network to join does not exist, or the manifest contradicts itself about it.
    async fn check_partner(
        &self,
        session: &Session,
        key: &Key,
        other: &Key,
        is_joined: bool,
    ) -> Result<()> {
        match self.wanted.get(other) {
            Some(Some(partners)) if !partners.contains(key) => {
                let text =
                    format!("`joined` of network {} lacks {}; add it there too", other.1, key.1);
                Err(Exit::Usage(text).into())
            }
            None if !is_joined => get(session, &other.0, &other.1).await.map(drop),
            Some(_) | None => Ok(()),
        }
    }
}

/// Formats networks by name if they are in the project `own`, and otherwise as `PROJECT/NAME`.
fn format_names(networks: &BTreeSet<Key>, own: &str) -> String {
    let shorten = |(project, name): &Key| {
        if project == own { name.clone() } else { format!("{project}/{name}") }
    };
    let names: BTreeSet<_> = networks.iter().map(shorten).collect();
    format_value(&json!(names))
}
