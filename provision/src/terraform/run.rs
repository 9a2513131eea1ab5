//! The objects that one run of Terraform has read and planned so far. It plans a resource after those that it depends on,
//! but tells the provider of each alone, while the cluster has none of their changes yet.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, bail};
use client::Error;
use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};

use super::{journal::Journal, scope, snapshots::Destroyed};
use crate::{Invalid, Kind, Values, get, mentions, text};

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

/// Something that all processes of the run must know.
#[derive(Serialize, Deserialize)]
enum Fact {
    /// The apply has reached an object.
    Applied,
    Fate(Key, Fate),
    Need(Need),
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
    /// Whether Terraform has `-replace`.
    has_replace: bool,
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
    has_applied: bool,
    objects: BTreeMap<Key, Fate>,
    needs: Vec<Need>,
    given_up: BTreeSet<Key>,
    configured: BTreeSet<Key>,
    snapshots: Vec<Destroyed>,
}

impl Facts {
    fn add(&mut self, fact: Fact) {
        match fact {
            Fact::Applied => self.has_applied = true,
            // Another resource may take the name of a deleted one.
            Fact::Fate(key, Fate::Deleted(_)) if self.objects.contains_key(&key) => {}
            Fact::Fate(key, fate) => drop(self.objects.insert(key, fate)),
            Fact::Need(need) => self.needs.push(need),
            Fact::GivenUp(key) => drop(self.given_up.insert(key)),
            Fact::Configured(key) => drop(self.configured.insert(key)),
            Fact::Snapshot(snapshot) => self.snapshots.push(snapshot),
            Fact::SnapshotsTaken(keys) => self.snapshots.retain(|row| !keys.contains(&row.key)),
        }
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
}

impl Memory {
    fn read_journal(&mut self) {
        match self.journal.read() {
            Ok(facts) => facts.into_iter().for_each(|fact| self.facts.add(fact)),
            Err(error) => self.failure = Some(error.to_string()),
        }
    }

    fn share(&mut self, fact: Fact) {
        if let Err(error) = self.journal.write(fact) {
            self.failure = Some(error.to_string());
        }
        self.read_journal();
    }
}

/// Like [`key`], but a snapshot's name has that of its VM. A project counts only if the name is unique within it.
fn whole_key(kind: &Kind, object: &Values) -> Key {
    let has_project = kind.key.iter().any(|name| name == "project");
    let project = if has_project { text(object, "project") } else { "" };
    (kind.name.clone(), kind.short_name(object).to_lowercase(), project.to_lowercase())
}

fn key(kind: &Kind, object: &Values) -> Key {
    let last = kind.key.last().map_or("", |name| text(object, name));
    (kind.name.clone(), last.to_owned(), text(object, "project").to_owned())
}

/// Returns the options with which Terraform plans or applies, without their dashes. Its protocol does not have them.
fn options() -> Vec<String> {
    let path = format!("/proc/{}/cmdline", std::os::unix::process::parent_id());
    let line = std::fs::read_to_string(path).unwrap_or_default();
    let command = line.split('\0').find(|word| ["plan", "apply"].contains(word));
    let Some(command) = command else { return Vec::new() };

    let variable = |name: &str| std::env::var(name).unwrap_or_default();
    let more = [variable("TF_CLI_ARGS"), variable(&format!("TF_CLI_ARGS_{command}"))].join(" ");
    let words = line.split('\0').chain(more.split_whitespace());
    words
        .filter(|word| word.starts_with('-'))
        .map(|word| word.trim_start_matches('-').to_owned())
        .collect()
}

impl Run {
    pub(super) fn new(journal: Journal) -> Run {
        let options = options();
        let memory = Memory {
            journal,
            failure: None,
            facts: Facts::default(),
            plans_without_refresh: options.iter().any(|option| option == "refresh=false"),
            ended: BTreeMap::new(),
            refreshed: BTreeSet::new(),
            encrypted: BTreeSet::new(),
        };
        let has_replace = options.iter().any(|option| option.split('=').next() == Some("replace"));
        Run { memory: Mutex::new(memory), has_replace }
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

    pub(super) fn record_refresh(&self, kind: &Kind, state: &Values) {
        self.memory().refreshed.insert(whole_key(kind, state));
    }

    /// Whether the user has asked for the replacement of some resource.
    pub(super) const fn has_forced_replacements(&self) -> bool {
        self.has_replace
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

    pub(super) fn record_applied(&self) {
        self.memory().share(Fact::Applied);
    }

    /// Whether the apply has reached an object. It plans a deletion again only under `create_before_destroy`, after the
    /// successor's creation.
    pub(super) fn has_applied(&self) -> bool {
        self.memory().facts.has_applied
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

    /// Refuses a run in which the plans of two resources conflict. Terraform may plan the two in any order.
    pub(super) fn ensure_no_conflict(&self) -> Result<()> {
        let mut memory = self.memory();
        if let Some(failure) = &memory.failure {
            bail!("cannot share the plan through a temporary file: {failure}");
        }

        // One error is enough to fail the plan.
        memory.facts.take_unmet_need().map_or(Ok(()), |problem| Err(Invalid(problem).into()))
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
