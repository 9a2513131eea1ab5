//! Validates a configuration, and plans the change of one resource.

use std::time::Duration;

use anyhow::Result;
use client::{Code, Error, v1};
use serde_json::Value;

use super::{
    private::Private,
    refresh::without_secrets,
    schema::{SECRETS_VERSION, is_defaulted, shown},
    value::{at, has_unknown, set_at, unknown},
    vm,
};
use crate::{
    Attribute, Call, Change, Cluster, Invalid, Kind, Role, Source, Values, get, mentions, text,
};

/// A warning's summary and detail.
pub(super) type Warning = (String, String);

/// The planned change of a resource.
#[derive(Default)]
pub(super) struct Plan {
    /// `None` for a deletion.
    pub(super) state: Option<Values>,
    /// The attributes whose change needs a new object.
    pub(super) replaces: Vec<String>,
    pub(super) warnings: Vec<Warning>,
}

/// Returns the write-only form of the secret at `path`.
fn write_only<'a>(config: &'a Values, path: &[&str]) -> &'a Value {
    let Some((name, parents)) = path.split_last() else { return &Value::Null };
    at(config, &[parents, &[&format!("{name}_wo")]].concat())
}

/// Returns the timeout for `create`, `update` or `delete`, if the user has set one.
pub(super) fn timeout(state: &Values, action: &str) -> Result<Option<Duration>, Invalid> {
    let value = &get(state, "timeouts")[action];
    let Some(text) = value.as_str().filter(|_| !has_unknown(value)) else { return Ok(None) };
    let parsed = text.parse::<jiff::SignedDuration>().ok().and_then(|it| it.try_into().ok());
    parsed
        .map(Some)
        .ok_or_else(|| Invalid(format!("`timeouts.{action}`: use a time such as 90s or 1h")))
}

/// Checks a configuration without a cluster.
pub(super) fn validate(kind: &Kind, config: &Values) -> Result<(), Invalid> {
    for (path, _) in kind.inputs().flat_map(Attribute::secrets) {
        if [at(config, &path), write_only(config, &path)]
            .iter()
            .all(|it| !it.is_null() && !has_unknown(it))
        {
            let name = path.join(".");
            return Err(Invalid(format!("`{name}` conflicts with `{name}_wo`; use one of them")));
        }
    }
    ["create", "update", "delete"]
        .into_iter()
        .try_for_each(|action| timeout(config, action).map(drop))?;
    vm::validate(kind, config)?;
    let mut known = with_secrets(kind, config, config);
    known.retain(|_, value| !has_unknown(value));
    kind.check(&known)
}

fn with_secrets(kind: &Kind, state: &Values, config: &Values) -> Values {
    let mut values = state.clone();
    for (path, _) in kind.inputs().flat_map(Attribute::secrets) {
        let secret = write_only(config, &path);
        if !secret.is_null() {
            set_at(&mut values, &path, secret.clone());
        }
    }
    values
}

/// Returns the [complete](Kind::complete) values that a plan stands for, with the configuration's write-only secrets.
pub(super) fn wanted(kind: &Kind, state: &Values, config: &Values) -> Values {
    let mut values = with_secrets(kind, state, config);
    // The cluster chooses these.
    values.retain(|name, value| !(has_unknown(value) && get(config, name).is_null()));
    kind.complete(&vm::wanted(kind, values))
}

/// The difference between a resource's state and its plan.
pub(super) struct Difference<'a> {
    pub(super) kind: &'static Kind,
    pub(super) prior: &'a Values,
    pub(super) state: &'a Values,
    pub(super) wanted: &'a Values,
    pub(super) private: &'a Private,
}

impl Difference<'_> {
    /// Returns the inputs that the cluster must get.
    pub(super) async fn attributes(&self, cluster: &Cluster<'_>) -> Vec<&'static Attribute> {
        let Difference { kind, prior, state, wanted, private } = *self;
        let (compared, mut changed) =
            ([prior, state].map(|it| without_secrets(kind, it)), Vec::new());
        for attribute in kind.inputs().filter(|it| !vm::is_ignored(state, it)) {
            let values = compared.each_ref().map(|it| get(it, &attribute.name));
            // An import cannot tell with which options the object was created.
            let is_adopted = private.is_imported
                && attribute.source == Source::Request
                && attribute.input.change == Change::Never;
            if private.has_new_secret(attribute, wanted)
                || !(is_adopted || cluster.is_same(attribute, text(prior, "project"), values).await)
            {
                changed.push(attribute);
            }
        }
        changed
    }

    /// Returns the calls that change these attributes of the object.
    pub(super) async fn calls(
        &self,
        cluster: &Cluster<'_>,
        current: &Values,
        changed: &[&'static Attribute],
    ) -> Vec<Call> {
        let Difference { kind, state, private, .. } = *self;
        let mut wanted = self.wanted.clone();
        for (path, _) in kind.inputs().flat_map(Attribute::secrets) {
            if private.is_foreign(&path) && at(&wanted, &path).is_null() {
                set_at(&mut wanted, &path, at(current, &path).clone());
            }
        }
        let wanted = kind.complete(&wanted);
        let (fixed, mut others): (Vec<&Attribute>, Vec<&Attribute>) =
            changed.iter().partition(|it| it.input.change == Change::Never);
        others.extend(
            vm::missing_label(kind, current)
                .filter(|it| others.iter().all(|other| other.name != it.name)),
        );
        let pending = cluster.pending(kind, (current, &wanted), others).await;
        let rebuild = vm::rebuild(kind, current, &wanted)
            .filter(|_| fixed.iter().any(|it| vm::rebuilds(state, it)));
        kind.changes(current, &wanted, &pending).into_iter().chain(rebuild).collect()
    }
}

/// Returns the configuration with the values that the provider sets.
fn with_defaults(kind: &Kind, prior: Option<&Values>, config: &Values, project: &str) -> Values {
    let (mut state, complete) = (config.clone(), kind.complete(config));
    let kept = |name: &str, new: Value| prior.map_or(new, |prior| get(prior, name).clone());
    for attribute in kind.attributes.iter().filter(|it| get(config, &it.name).is_null()) {
        let name = &attribute.name;
        let value = match attribute.role {
            Role::Input if name == "project" && kind.in_project => kept(name, project.into()),
            Role::Input if attribute.input.chosen => kept(name, unknown()),
            Role::Input
                if attribute.conditional_defaults().any(|(it, _)| has_unknown(get(config, it))) =>
            {
                unknown()
            }
            Role::Input if is_defaulted(attribute) => shown(attribute, get(&complete, name)),
            Role::Stable => kept(name, unknown()),
            Role::Input | Role::Output => continue,
        };
        state.insert(name.clone(), value);
    }
    state.insert(SECRETS_VERSION.to_owned(), kept(SECRETS_VERSION, 1.into()));
    state
}

/// Plans the creation, change or deletion of a resource.
pub(super) async fn plan(
    cluster: &Cluster<'_>,
    kind: &'static Kind,
    (prior, config): (Option<&Values>, Option<&Values>),
    private: &Private,
) -> Result<Plan> {
    let Some(config) = config else { return Ok(deletion(cluster, kind, prior).await) };
    let state = with_defaults(kind, prior, config, cluster.project());
    if let Some(prior) = prior {
        return update(cluster, kind, [prior, config], state, private).await;
    }
    let wanted = wanted(kind, &state, config);
    let call = kind.creation(&wanted).filter(|_| !kind.needs_files(&wanted));
    let warnings = dry_run(cluster, kind, &wanted, call.as_slice()).await;
    Ok(Plan { state: Some(state), replaces: Vec::new(), warnings })
}

async fn deletion(cluster: &Cluster<'_>, kind: &Kind, prior: Option<&Values>) -> Plan {
    let Some(prior) = prior else { return Plan::default() };
    // The objects that keep it from being deleted may go first.
    let checked = cluster.check(&kind.deletion(prior)).await;
    let mut warnings = checked.map(|it| losses(&it)).unwrap_or_default();
    if kind.name == "image" {
        let summary = format!("Deleted VMs from {} cannot be brought back", kind.describe(prior));
        warnings.push((summary, "`novacron vm undelete` needs their image.".to_owned()));
    }
    Plan { warnings, ..Plan::default() }
}

async fn update(
    cluster: &Cluster<'_>,
    kind: &'static Kind,
    [prior, config]: [&Values; 2],
    mut state: Values,
    private: &Private,
) -> Result<Plan> {
    let wanted = wanted(kind, &state, config);
    let changed = Difference { kind, prior, state: &state, wanted: &wanted, private }
        .attributes(cluster)
        .await;
    let (old, new) = (kind.complete(prior), kind.complete(&state));
    let is_changed = |attribute: &Attribute| changed.iter().any(|it| it.name == attribute.name);
    // Another spelling of the same value is no change. Terraform allows that unless one of them is null.
    for attribute in kind.inputs().filter(|it| !is_changed(it)) {
        let has_same_secrets =
            attribute.secrets().iter().all(|(path, _)| at(&old, path) == at(&new, path));
        let has_both = [prior, config].iter().all(|it| !get(it, &attribute.name).is_null());
        let is_adopted = private.is_imported && attribute.source == Source::Request;
        if has_both && ((has_same_secrets && !is_adopted) || vm::is_ignored(&state, attribute)) {
            state.insert(attribute.name.clone(), get(prior, &attribute.name).clone());
        }
    }
    if changed.iter().any(|it| private.has_new_secret(it, &wanted)) {
        let version = get(prior, SECRETS_VERSION).as_u64().unwrap_or(0);
        state.insert(SECRETS_VERSION.to_owned(), (version + 1).into());
    }
    let fixed =
        changed.iter().filter(|it| it.input.change == Change::Never && !vm::rebuilds(&state, it));
    let replaces: Vec<_> = fixed
        .map(|it| if it.input.secret { SECRETS_VERSION } else { &it.name }.to_owned())
        .collect();
    let mut warnings = vm::warnings(kind, &state, &changed, !replaces.is_empty());
    if replaces.is_empty() && !changed.is_empty() {
        for Attribute { name, .. } in changed.iter().filter(|it| it.input.change == Change::Grows) {
            if Attribute::shrinks(get(&old, name), get(&new, name)) {
                let remedy = "to replace the object with its data, taint it";
                return Err(Invalid(format!(
                    "`{name}` can only grow, and keeps its number of items; {remedy}"
                ))
                .into());
            }
        }
        vm::forget_addresses(kind, prior, &mut state);
        if let Some(current) = cluster.read(kind, prior).await? {
            let difference = Difference { kind, prior, state: &state, wanted: &wanted, private };
            let calls = difference.calls(cluster, &current, &changed).await;
            warnings.extend(dry_run(cluster, kind, &wanted, &calls).await);
        }
    }
    Ok(Plan { state: Some(state), replaces, warnings })
}

/// Returns a warning for each loss.
pub(super) fn losses(outcome: &v1::Outcome) -> Vec<Warning> {
    outcome
        .losses
        .iter()
        .map(|it| (it.message.clone(), format!("It is in project {}.", it.project)))
        .collect()
}

/// Returns the losses of the calls, or their refusal. That is only a warning, since other changes may come first.
async fn dry_run(
    cluster: &Cluster<'_>,
    kind: &Kind,
    wanted: &Values,
    calls: &[Call],
) -> Vec<Warning> {
    if wanted.values().any(has_unknown) {
        return Vec::new();
    }
    let error = match cluster.check(calls).await {
        Ok(outcome) => return losses(&outcome),
        Err(error) => error,
    };
    let (code, message) = (error.downcast_ref().and_then(Error::code), error.to_string());
    // A viewer may plan, a replacement has its predecessor's name, and this run may create the objects that it names.
    let is_expected = matches!(code, Some(Code::PermissionDenied | Code::AlreadyExists))
        || kind
            .references(wanted)
            .keys()
            .any(|name| *name != "default" && mentions(&message, name));
    let warning = (format!("The cluster would refuse {} now", kind.describe(wanted)), message);
    (!is_expected).then_some(warning).into_iter().collect()
}
