//! The rotation of the cluster's CA. Each step begins when every node has reached the one before it.
//!
//! | step | a node trusts | shows to nodes | shows to clients |
//! |---|---|---|---|
//! | trust | both | old | old |
//! | issue | both | new | old |
//! | wait | new | new | old, and offers the new CA |
//! | retire | new | new | new |
//!
//! The new key is not in the state. Each node fetches it from another one.

mod theft;

pub use theft::Theft;
pub(crate) use theft::node_removed;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Revision, State,
    credential::Credential,
    data_key::DataKey,
    hooks,
    id::{CredentialId, Digest, NodeId, OperationId},
    node::Node,
    operation::{self, Kind, Status, Steering, StepName},
    principal::Principal,
    rejected::{Reason, Rejected},
    resource::{Facts, ResourceCommand},
    resting::Automation,
    scope::CommandScope,
    table::{Resource, identify},
    variants::variants,
};

/// A step of a rotation; see the module's table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename = "RotationStep", rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum Step {
    /// The nodes get the new CA.
    Trust,
    /// The nodes use it among themselves.
    Issue,
    /// The clients get it.
    Wait,
    /// The nodes drop the old CA.
    Retire,
}

variants!(Step: as_str);

/// The rotation in progress. There is one at most.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rotation {
    /// The operation that shows it.
    pub operation: OperationId,
    /// The current step.
    pub step: Step,
    /// The new CA's certificate, PEM. Empty until the leader has created it.
    pub certificate: String,
    /// The step that each node with the new key has reached. `None` for its creator, before it has reported one.
    pub holders: BTreeMap<NodeId, Option<Step>>,
    /// The credentials with which a client has stored the new CA.
    pub informed: BTreeSet<CredentialId>,
    /// When the old CA may be dropped, Unix milliseconds. `None`: when an admin says so.
    pub finish_wall_ms: Option<u64>,
    /// The entry that changed it last.
    pub revision: Revision,
    /// Set if a node's disk was stolen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub theft: Option<Theft>,
}

/// A command about the rotation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum RotationCommand {
    /// Begins a rotation.
    Begin {
        /// The operation's id.
        operation: OperationId,
        /// How long the clients have to get the new CA, milliseconds. `None`: until an admin resumes the operation.
        after_ms: Option<u64>,
        /// Whether a node's disk was stolen. A rotation in progress is then taken over.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        compromised: bool,
        /// With `compromised`: whether the caller's credential was created to replace an initial one, and stays valid.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        replaces_initial: bool,
    },
    /// The proposing node has created the new CA with this certificate.
    Publish(String),
    /// The proposing node has reached a step with the CA whose PEM has this SHA-256.
    Reached(Step, Digest),
    /// Wraps the data key for the new CA.
    Rewrap {
        /// See [`DataKey::version`].
        version: u32,
        /// See [`DataKey::by_authority`].
        #[serde(with = "serde_bytes")]
        by_authority: Vec<u8>,
    },
    /// A client with this credential, its own, has stored the new CA.
    Confirm(CredentialId),
    /// After a theft: a client has shown the recovery key of the data key with this version.
    KeyShown(u32),
}

impl Resource for Rotation {
    identify! { "rotation", |row| key: u32 = 0, name: "", project: None }

    fn text_bytes(&self) -> usize {
        self.certificate.len() + 16 * (self.holders.len() + self.informed.len())
    }
}

impl State {
    /// The rotation in progress.
    #[must_use]
    pub fn rotation(&self) -> Option<&Rotation> {
        self.rotations.get(&0).map(|row| &**row)
    }
}

impl Rotation {
    /// Whether no member has a new key, so that the leader must create one.
    #[must_use]
    pub fn needs_key(&self, state: &State) -> bool {
        !self.holders.keys().any(|node| state.nodes.contains_key(node))
    }

    /// The members that have not reached the current step.
    pub fn awaited<'a>(&'a self, state: &'a State) -> impl Iterator<Item = &'a Node> {
        let nodes = state.nodes.values().map(|node| &**node);
        nodes.filter(|node| self.holders.get(&node.id).copied().flatten() < Some(self.step))
    }

    /// The valid credentials with which no client has stored the new CA. Those of nodes get it from their node.
    pub fn uninformed<'a>(&'a self, state: &'a State) -> impl Iterator<Item = &'a Credential> {
        let rows = state.credentials.values().map(|row| &**row);
        let lasting = rows.filter(|row| row.login.is_none() && row.node.is_none());
        lasting.filter(|row| row.is_valid(state.last_wall_ms) && !self.informed.contains(&row.id))
    }
}

impl ResourceCommand for RotationCommand {
    fn facts(&self) -> Facts {
        match self {
            // None is marked with `grows`: a stolen key must be replaceable while a disk is full.
            RotationCommand::Begin { .. } | RotationCommand::KeyShown(_) => Facts::ADMIN,
            RotationCommand::Confirm(_) => Facts::VIEWER,
            RotationCommand::Publish(_)
            | RotationCommand::Reached(..)
            | RotationCommand::Rewrap { .. } => Facts::NODE,
        }
    }

    fn scope(&self, state: &State) -> CommandScope {
        let RotationCommand::Confirm(id) = self else { return CommandScope::Cluster };
        let project = state.credentials.get(id).and_then(|row| row.project());
        CommandScope::object(Credential::KIND, id, project)
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        if let RotationCommand::Begin { operation, after_ms, compromised, replaces_initial } = self
        {
            return match compromised {
                true => theft::begin(draft, operation, replaces_initial),
                false => begin(draft, operation, after_ms),
            };
        }
        if let RotationCommand::KeyShown(version) = self {
            theft::key_shown(draft, version);
            return Ok(());
        }

        let outdated = || Rejected::new(Reason::Fenced, "the rotation of the CA has moved on");
        let state = draft.state();
        let mut row = state.rotation().ok_or_else(outdated)?.clone();
        match (self, draft.principal().clone()) {
            (RotationCommand::Publish(certificate), Principal::Node(node))
                if row.needs_key(state) =>
            {
                let (holders, informed) = ([(node, None)].into(), BTreeSet::new());
                row = Rotation { step: Step::Trust, certificate, holders, informed, ..row };
            }
            (RotationCommand::Reached(step, hash), Principal::Node(node))
                if step <= row.step && hash == Digest::sha256(row.certificate.as_bytes()) =>
            {
                let reached = row.holders.entry(node).or_default();
                *reached = Some(step).max(*reached);
            }
            (RotationCommand::Rewrap { version, by_authority }, _) if row.step > Step::Trust => {
                let key = state.data_keys.get(&version).ok_or_else(outdated)?;
                draft.put(DataKey { by_authority, ..DataKey::clone(key) });
            }
            (RotationCommand::Confirm(id), Principal::Credential(own)) if id == own => {
                row.informed.insert(id);
            }
            _ => return Err(outdated()),
        }
        draft.put(row);
        advance(draft);
        Ok(())
    }
}

fn begin(draft: &mut Draft, id: OperationId, after_ms: Option<u64>) -> Result<(), Rejected> {
    if draft.state().rotation().is_some() {
        let message =
            "the CA is being rotated already; end that with `novacron cluster rotate-ca --finish`";
        return Err(Rejected::new(Reason::ClusterBusy, message));
    }
    operation::begin_cluster_wide(draft, id, Kind::RotateCa)?;
    draft.put(Rotation {
        operation: id,
        step: Step::Trust,
        certificate: String::new(),
        holders: BTreeMap::new(),
        informed: BTreeSet::new(),
        finish_wall_ms: after_ms.map(|ms| draft.wall_ms().saturating_add(ms)),
        revision: Revision::ZERO,
        theft: None,
    });
    Ok(())
}

/// Takes the next step if it is due, or records what the rotation waits for.
pub(crate) fn advance(draft: &mut Draft) {
    theft::follow_nodes(draft);

    let state = draft.state();
    let Some(row) = state.rotation() else { return };
    let is_due = row.finish_wall_ms.is_some_and(|end| end <= draft.wall_ms())
        || theft::is_admin_informed(state, row);
    let awaited: Vec<&str> = row.awaited(state).map(|node| node.name.as_str()).collect();
    let user = hooks::authority_user(state).filter(|_| !is_due && row.theft.is_none());

    let (step, message) = match (row.step, user) {
        (step, _) if !awaited.is_empty() => {
            (step, format!("it waits for node {}", awaited.join(", ")))
        }
        (Step::Trust, Some(vm)) => {
            (Step::Trust, format!("it waits for the cloud migration of VM {vm}"))
        }
        (Step::Trust, None) => (Step::Issue, String::new()),
        (Step::Issue, _) => (Step::Wait, String::new()),
        (Step::Wait, _) if is_due => (Step::Retire, String::new()),
        (Step::Wait, _) => (Step::Wait, "it waits until the clients have the new CA".to_owned()),
        (Step::Retire, _) if row.awaits_data_key(state) => {
            (Step::Retire, "it waits for a new data key".to_owned())
        }
        (Step::Retire, _) => {
            let id = row.operation;
            let message = theft::last_message(state, row);
            draft.delete::<Rotation>(0);
            return operation::end(draft, id, Status::Done, message);
        }
    };
    let name = match step {
        Step::Trust => StepName::Trust,
        Step::Issue => StepName::Issue,
        Step::Wait => StepName::Wait,
        Step::Retire => StepName::Retire,
    };
    let id = row.operation;
    if step != row.step {
        draft.put(Rotation { step, ..row.clone() });
    }
    operation::report_progress(draft, id, name, &message);
}

/// Resuming ends the wait for clients. Cancelling is possible until a node may use the new CA.
pub(crate) fn steer(draft: &mut Draft, steering: Steering) -> Result<(), Rejected> {
    let Some(row) = draft.state().rotation().cloned() else { return Ok(()) };
    match steering {
        Steering::Retry => {
            return Err(Rejected::new(Reason::NotStuck, "a rotation retries by itself"));
        }
        Steering::Resume => draft.put(Rotation { finish_wall_ms: Some(0), ..row }),
        Steering::Cancel if row.theft.is_some() => {
            let message =
                "a thief has the old CA; continue with `novacron cluster rotate-ca --compromised`";
            return Err(Rejected::new(Reason::NotCancellable, message));
        }
        Steering::Cancel if row.step == Step::Trust => abandon(draft, "cancelled"),
        Steering::Cancel => {
            let message = "the nodes use the new CA already; end the rotation with `novacron cluster rotate-ca --finish`";
            return Err(Rejected::new(Reason::NotCancellable, message));
        }
    }
    Ok(())
}

/// Ends a rotation without its remaining steps.
pub(crate) fn abandon(draft: &mut Draft, reason: &str) {
    let Some(id) = draft.state().rotation().map(|row| row.operation) else { return };
    draft.delete::<Rotation>(0);
    operation::end(draft, id, Status::RolledBack, reason.to_owned());
}

/// Refuses a new node during the short steps, in which it could miss one.
pub(crate) fn ensure_joinable(state: &State) -> Result<(), Rejected> {
    if !state.rests(Automation::Joins) {
        return Ok(());
    }
    let message = match state.rotation().is_some_and(|row| row.awaits_data_key(state)) {
        true => {
            "the rotation after a theft waits for a new data key; finish it with `novacron cluster rotate-ca --compromised`, and then join"
        }
        false => {
            "the nodes are changing their CA; join when `novacron cluster ca` shows the step wait, or no rotation"
        }
    };
    Err(Rejected::new(Reason::ClusterBusy, message))
}
