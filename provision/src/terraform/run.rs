//! The objects that one run of Terraform has read and planned so far. It plans a resource after those that it depends on,
//! but tells the provider of each alone, while the cluster has none of their changes yet.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, bail};
use client::Error;
use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{
    derived::words_of,
    journal::{Journal, Shared},
    private::short_digest,
    scope,
    snapshots::Destroyed,
    value::has_unknown,
};
use crate::{Invalid, Kind, Role, Shape, Values, get, mentions, text};

/// The shortest value that counts as chosen by the cluster: an IPv4 address.
const GENERATED_CHARS_MIN: usize = 7;

/// What the run does with an object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Fate {
    Created,
    /// It is new, and takes the place of the object with this id.
    Replaced(String),
    /// It keeps this id, even if it gets its name only in this run.
    Changed(String),
    /// The object with this id is deleted.
    Deleted(String),
}

/// An object's kind, name and project.
type Key = (String, String, String);

/// A resource's need for a VM that the run must not take away first.
#[derive(Serialize, Deserialize)]
pub(super) struct Need {
    pub(super) vm_id: String,
    /// Whether the VM's successor serves too.
    pub(super) accepts_successor: bool,
    /// The error otherwise.
    pub(super) problem: String,
}

/// A replacement whose only evidence is new words in user data.
#[derive(Serialize, Deserialize)]
struct Edit {
    subject: String,
    /// The digests of these words, which may be secrets.
    words: BTreeSet<String>,
}

/// Where a value that user data may quote comes from.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum Origin {
    /// The result of a data source, without its key.
    LookedUp,
    /// An id, address, time or bearer that the cluster has given to a resource, or a value that others have changed.
    State,
    /// A name that a resource gets.
    NewName,
    /// The same as `State`, or the name, of an object that the apply has created, changed or deleted.
    Applied,
}

/// Something that all processes of the run must know.
#[derive(Serialize, Deserialize)]
enum Fact {
    Values(Origin, BTreeSet<String>),
    Fate(Key, Fate),
    Need(Need),
    Edit(Edit),
    /// A resource destroys or renames the object with this key.
    GivenUp(Key),
    /// The configuration has an object with this key.
    Configured(Key),
    Snapshot(Destroyed),
    /// These destroyed snapshots are deleted now, or left.
    SnapshotsTaken(Vec<Values>),
}

pub(super) struct Run {
    memory: Mutex<Memory>,
}

struct Memory {
    journal: Journal,
    /// An error of the journal, after which facts may be missing.
    failure: Option<String>,
    facts: Facts,
    /// Whether Terraform has `-refresh=false`, and has applied nothing yet.
    plans_without_refresh: bool,
    /// The credentials and members that others have ended, by kind and name, as the state had them.
    ended: BTreeMap<(&'static str, String), Values>,
    refreshed: BTreeSet<Key>,
    /// The encrypted objects that the apply has deleted.
    encrypted: BTreeSet<Key>,
}

/// The sum of all processes' facts.
#[derive(Default)]
struct Facts {
    values: BTreeMap<Origin, BTreeSet<String>>,
    objects: BTreeMap<Key, Fate>,
    needs: Vec<Need>,
    edits: Vec<Edit>,
    given_up: BTreeSet<Key>,
    configured: BTreeSet<Key>,
    snapshots: Vec<Destroyed>,
}

impl Facts {
    fn add(&mut self, fact: Fact) {
        match fact {
            Fact::Values(origin, values) => self.values.entry(origin).or_default().extend(values),
            // Another resource may take the name of a deleted one.
            Fact::Fate(key, Fate::Deleted(_)) if self.objects.contains_key(&key) => {}
            Fact::Fate(key, fate) => drop(self.objects.insert(key, fate)),
            Fact::Need(need) => self.needs.push(need),
            Fact::Edit(edit) => self.edits.push(edit),
            Fact::GivenUp(key) => drop(self.given_up.insert(key)),
            Fact::Configured(key) => drop(self.configured.insert(key)),
            Fact::Snapshot(snapshot) => self.snapshots.push(snapshot),
            Fact::SnapshotsTaken(keys) => self.snapshots.retain(|row| !keys.contains(&row.key)),
        }
    }

    fn values(&self, origin: Origin) -> impl Iterator<Item = &String> {
        self.values.get(&origin).into_iter().flatten()
    }

    /// Takes a need that the run does not meet, and returns its error.
    fn take_unmet_need(&mut self) -> Option<String> {
        let is_unmet = |need: &Need| {
            self.objects.values().any(|fate| match fate {
                Fate::Deleted(id) => *id == need.vm_id,
                Fate::Replaced(id) => *id == need.vm_id && !need.accepts_successor,
                Fate::Created | Fate::Changed(_) => false,
            })
        };
        let index = self.needs.iter().position(is_unmet)?;
        Some(self.needs.swap_remove(index).problem)
    }

    /// Takes an edit that names which were planned after it explain, and returns its error.
    fn take_explained_edit(&mut self) -> Option<String> {
        if self.edits.is_empty() {
            return None;
        }

        let words = self.values(Origin::NewName).flat_map(|name| words_of(name));
        let names = words.map(|word| digest(&word)).collect();
        let index = self.edits.iter().position(|edit| edit.words.is_subset(&names))?;
        Some(format!(
            "{} would be replaced only because its user data have the name of a new object. To keep it, first apply \
             that object with `-target`",
            self.edits.swap_remove(index).subject
        ))
    }
}

impl Memory {
    fn read_journal(&mut self) {
        match self.journal.read() {
            Ok(facts) => {
                for shared in facts {
                    match shared {
                        Shared::OfThisCluster(fact)
                        | Shared::OfAnotherCluster(fact @ Fact::Values(..)) => self.facts.add(fact),
                        Shared::OfAnotherCluster(_) => {}
                    }
                }
            }
            Err(error) => self.failure = Some(error.to_string()),
        }
    }

    fn share(&mut self, fact: Fact) {
        if let Err(error) = self.journal.write(fact) {
            self.failure = Some(error.to_string());
        }
        self.read_journal();
    }

    fn share_values(&mut self, origin: Origin, mut values: BTreeSet<String>) {
        // No file gets a bearer.
        let bearers = values.extract_if(.., |value| value.starts_with("nct.")).collect();
        self.facts.add(Fact::Values(origin, bearers));

        if !values.is_empty() {
            self.share(Fact::Values(origin, values));
        }
    }
}

fn digest(word: &str) -> String {
    short_digest(word, 4)
}

/// Like [`key`], but a snapshot's name has that of its VM. A project counts only if the name is unique within it.
fn whole_key(kind: &Kind, object: &Values) -> Key {
    let has_project = kind.key.iter().any(|name| name == "project");
    let project = if has_project { text(object, "project") } else { "" };
    (kind.name.clone(), kind.short_name(object).to_lowercase(), project.to_lowercase())
}

pub(super) fn add_texts(texts: &mut BTreeSet<String>, value: &Value) {
    match value {
        Value::String(text) => drop(texts.insert(text.clone())),
        Value::Array(items) => items.iter().for_each(|item| add_texts(texts, item)),
        Value::Object(fields) => fields.values().for_each(|field| add_texts(texts, field)),
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

/// Returns the values in which `new` differs from `old`. Numeric outputs are left out, since they match by chance.
fn new_values(kind: &Kind, old: &Values, new: &Values) -> BTreeSet<String> {
    let mut values = BTreeSet::new();
    let differing = kind.attributes.iter().filter(|row| get(old, &row.name) != get(new, &row.name));
    for attribute in differing.filter(|row| !row.input.secret) {
        let value = get(new, &attribute.name);
        add_texts(&mut values, value);
        if let (Shape::Map(_), Value::Object(entries)) = (&attribute.shape, value) {
            values.extend(entries.keys().cloned());
        }

        // As `jsonencode` writes it.
        if value.is_array()
            || value.is_object()
            || (attribute.role == Role::Input && value.is_number())
        {
            let mut value = value.clone();
            value.sort_all_objects();
            values.insert(value.to_string());
        }
    }
    values
}

fn key(kind: &Kind, object: &Values) -> Key {
    let last = kind.key.last().map_or("", |name| text(object, name));
    (kind.name.clone(), last.to_owned(), text(object, "project").to_owned())
}

/// Returns the values of a state that the cluster has chosen, and that no user would type by chance.
fn generated_values(kind: &Kind, state: &Values) -> BTreeSet<String> {
    let mut values = BTreeSet::new();
    for attribute in &kind.attributes {
        let is_chosen = attribute.input.chosen && attribute.input.refers.is_empty();
        if attribute.role == Role::Stable || is_chosen {
            add_texts(&mut values, get(state, &attribute.name));
        }
    }

    values.retain(|value| {
        value.len() >= GENERATED_CHARS_MIN && value.contains(|char: char| char.is_ascii_digit())
    });
    values
}

/// Whether Terraform was started with `-refresh=false`. Its protocol does not say so.
fn skips_refresh() -> bool {
    let path = format!("/proc/{}/cmdline", std::os::unix::process::parent_id());
    let line = std::fs::read_to_string(path).unwrap_or_default();
    let command = line.split('\0').find(|word| ["plan", "apply"].contains(word));
    let Some(command) = command else { return false };

    let variable = |name: &str| std::env::var(name).unwrap_or_default();
    let more = [variable("TF_CLI_ARGS"), variable(&format!("TF_CLI_ARGS_{command}"))].join(" ");
    let mut words = line.split('\0').chain(more.split_whitespace());
    words.any(|word| word.trim_start_matches('-') == "refresh=false")
}

impl Run {
    pub(super) fn new(journal: Journal) -> Run {
        let memory = Memory {
            journal,
            failure: None,
            facts: Facts::default(),
            plans_without_refresh: skips_refresh(),
            ended: BTreeMap::new(),
            refreshed: BTreeSet::new(),
            encrypted: BTreeSet::new(),
        };
        Run { memory: Mutex::new(memory) }
    }

    fn memory(&self) -> MutexGuard<'_, Memory> {
        let mut memory = self.memory.lock();
        memory.read_journal();
        memory
    }

    /// Joins the other processes. `settings` are those of the provider's block, and `cluster` is the id of its cluster.
    pub(super) fn configure(&self, settings: String, cluster: String) -> Result<()> {
        self.memory().journal.configure(settings, cluster)
    }

    /// Records the end of this process. Returns whether it is the last one of its cluster.
    pub(super) fn end(&self) -> Result<bool> {
        self.memory().journal.end()?;

        let memory = self.memory();
        Ok(memory.failure.is_none() && memory.journal.has_all_ended())
    }

    pub(super) fn record_refresh(&self, kind: &Kind, old: &Values, new: &Values) {
        let mut memory = self.memory();
        memory.refreshed.insert(whole_key(kind, new));
        memory.share_values(Origin::State, new_values(kind, old, new));
    }

    /// Whether this is the plan that the user sees. Terraform plans again in the apply, with all values known and
    /// without a refresh.
    pub(super) fn is_first_plan(&self, kind: &Kind, state: &Values) -> bool {
        let memory = self.memory();
        memory.plans_without_refresh || memory.refreshed.contains(&whole_key(kind, state))
    }

    pub(super) fn begin_apply(&self) {
        self.memory().plans_without_refresh = false;
    }

    /// Records the state of a resource. An earlier run may have changed it, and not reached those that quote it.
    pub(super) fn record_state(&self, kind: &Kind, state: &Values) {
        self.memory().share_values(Origin::State, generated_values(kind, state));
    }

    /// Records an object that the apply creates or deletes, or its state before an update.
    pub(super) fn record_applied(&self, kind: &Kind, state: &Values) {
        let mut values = generated_values(kind, state);
        add_texts(&mut values, get(state, "name"));
        self.memory().share_values(Origin::Applied, values);
    }

    /// Returns the names of the objects that the apply has reached, and the values that the cluster has chosen for them.
    pub(super) fn applied(&self) -> BTreeSet<String> {
        self.memory().facts.values(Origin::Applied).cloned().collect()
    }

    /// Whether the apply has reached an object. It plans a deletion again only under `create_before_destroy`, after the
    /// successor's creation.
    pub(super) fn has_applied(&self) -> bool {
        self.memory().facts.values(Origin::Applied).next().is_some()
    }

    /// Records a resource whose object the refresh has not found.
    pub(super) fn record_ended(&self, kind: &'static Kind, state: &Values) {
        if scope::has_rights(kind) {
            self.memory().ended.insert((&kind.name, kind.short_name(state)), state.clone());
        }
    }

    /// Returns the ended credential or member whose place a new one takes.
    pub(super) fn ended(&self, kind: &'static Kind, new: &Values) -> Option<Values> {
        self.memory().ended.get(&(kind.name.as_str(), kind.short_name(new))).cloned()
    }

    pub(super) fn add_need(&self, need: Need) {
        self.memory().share(Fact::Need(need));
    }

    /// Records that these new words in its user data replace an object.
    pub(super) fn record_edit(&self, subject: String, words: &BTreeSet<String>) {
        if !words.is_empty() {
            let words = words.iter().map(|word| digest(word)).collect();
            self.memory().share(Fact::Edit(Edit { subject, words }));
        }
    }

    /// Refuses a run in which the plans of two resources conflict. Terraform may plan the two in any order.
    pub(super) fn ensure_no_conflict(&self) -> Result<()> {
        let mut memory = self.memory();
        if let Some(failure) = &memory.failure {
            bail!("cannot share the plan through a temporary file: {failure}");
        }

        // One error is enough to fail the plan.
        let facts = &mut memory.facts;
        let conflict = facts.take_unmet_need().or_else(|| facts.take_explained_edit());
        conflict.map_or(Ok(()), |problem| Err(Invalid(problem).into()))
    }

    pub(super) fn record_look_up(&self, kind: &Kind, key: &Values, object: &Values) {
        self.memory().share_values(Origin::LookedUp, new_values(kind, key, object));
    }

    pub(super) fn has_data_sources(&self) -> bool {
        self.memory().facts.values(Origin::LookedUp).next().is_some()
    }

    /// Whether a data source has returned this value.
    pub(super) fn has_looked_up(&self, value: &str) -> bool {
        self.memory().facts.values(Origin::LookedUp).any(|other| other == value)
    }

    /// Records the name of a new or renamed object, if it is known.
    pub(super) fn record_new_name(&self, state: &Values) {
        let name = get(state, "name");
        if let Some(name) = name.as_str().filter(|_| !has_unknown(name)) {
            self.memory().share_values(Origin::NewName, BTreeSet::from([name.to_owned()]));
        }
    }

    /// Returns the values that may have reached user data without an edit of them.
    pub(super) fn quotable(&self) -> BTreeSet<String> {
        self.memory().facts.values.values().flatten().cloned().collect()
    }

    pub(super) fn record_deleted(&self, kind: &Kind, object: &Values) {
        if *get(object, "encrypt") == true {
            self.memory().encrypted.insert(whole_key(kind, object));
        }
    }

    /// Whether the apply has deleted an encrypted object of this name.
    pub(super) fn was_encrypted(&self, kind: &Kind, object: &Values) -> bool {
        self.memory().encrypted.contains(&whole_key(kind, object))
    }

    /// Records the object that a resource destroys or renames, and the one that it has afterwards. Refuses if one resource
    /// gives up a name that another has: only an address or index in the configuration has changed.
    pub(super) fn ensure_not_moved(
        &self,
        kind: &Kind,
        old: Option<&Values>,
        new: Option<&Values>,
    ) -> Result<(), Invalid> {
        let key = |object: &Values| whole_key(kind, object);
        let old = old.filter(|old| new.map(key) != Some(key(old)));

        let mut memory = self.memory();
        if let Some(old) = old {
            memory.share(Fact::GivenUp(key(old)));
        }
        if let Some(new) = new {
            memory.share(Fact::Configured(key(new)));
        }

        let facts = &memory.facts;
        let is_moved = |object: &&Values| {
            facts.given_up.contains(&key(object)) && facts.configured.contains(&key(object))
        };
        let Some(object) = old.into_iter().chain(new).find(is_moved) else { return Ok(()) };
        Err(Invalid(format!(
            "{} would be destroyed or renamed, while another resource takes its name. If its address or index has \
             changed, add a `moved` block; `for_each` keeps the addresses when a list changes. If you want another \
             object, free the name in a run of its own",
            kind.describe(object)
        )))
    }

    pub(super) fn record(&self, kind: &Kind, object: &Values, fate: Fate) {
        self.memory().share(Fact::Fate(key(kind, object), fate));
    }

    /// Returns what the run does with the VM that has this name, or gets it.
    pub(super) fn vm(&self, project: &str, name: &str) -> Option<Fate> {
        let key = ("vm".to_owned(), name.to_owned(), project.to_owned());
        self.memory().facts.objects.get(&key).cloned()
    }

    /// Counts the VMs of a project that the run creates or replaces.
    pub(super) fn new_vms(&self, project: &str) -> usize {
        let memory = self.memory();
        let vms = memory
            .facts
            .objects
            .iter()
            .filter(|((kind, _, owner), _)| kind == "vm" && owner == project);
        vms.filter(|(_, fate)| matches!(fate, Fate::Created | Fate::Replaced(_))).count()
    }

    /// Whether the run replaces the object with this id.
    pub(super) fn replaces(&self, id: &str) -> bool {
        let is_it = |fate: &Fate| matches!(fate, Fate::Replaced(old) if old == id);
        !id.is_empty() && self.memory().facts.objects.values().any(is_it)
    }

    /// Whether the run deletes or replaces the object with this id.
    pub(super) fn destroys(&self, id: &str) -> bool {
        let is_it =
            |fate: &Fate| matches!(fate, Fate::Deleted(old) | Fate::Replaced(old) if old == id);
        !id.is_empty() && self.memory().facts.objects.values().any(is_it)
    }

    /// Whether the refusal of a change to `object` names another object that the run changes first.
    pub(super) fn may_cure(&self, kind: &Kind, object: &Values, refusal: &Error) -> bool {
        let mut message = refusal.to_string();
        for (field, problem) in refusal.violations() {
            message += &format!(" {field} {problem}");
        }
        let message = message.to_lowercase();

        let own = key(kind, object);
        self.memory().facts.objects.keys().filter(|other| **other != own).any(|(kind, name, _)| {
            kind.split('-').any(|noun| message.contains(noun)) && mentions(&message, name)
        })
    }

    pub(super) fn add_snapshot(&self, snapshot: Destroyed) {
        self.memory().share(Fact::Snapshot(snapshot));
    }

    /// Whether this destroyed snapshot stays, so that a successor with the same key can take it over.
    pub(super) fn keeps_snapshot(&self, vm_id: &str, name: &str) -> bool {
        let has_key = |key: &Values| text(key, "vm") == vm_id && text(key, "name") == name;
        self.memory().facts.snapshots.iter().any(|row| row.stays && has_key(&row.key))
    }

    /// Takes the keys of the snapshots that wait for their deletion: those of the VM with this id, or all.
    pub(super) fn take_snapshots(&self, vm_id: Option<&str>) -> Vec<Values> {
        let mut memory = self.memory();
        let is_due =
            |row: &&Destroyed| !row.stays && vm_id.is_none_or(|id| text(&row.key, "vm") == id);
        let due = memory.facts.snapshots.iter().filter(is_due);
        let keys: Vec<_> = due.map(|row| row.key.clone()).collect();

        if !keys.is_empty() {
            memory.share(Fact::SnapshotsTaken(keys.clone()));
        }
        keys
    }
}
