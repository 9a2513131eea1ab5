//! A resource's configuration: its checks without a cluster, and the values that it stands for.

use std::time::Duration;

use serde_json::Value;

use super::{
    private::Private,
    schema::{SECRETS_VERSION, is_defaulted, shown},
    value::{at, has_unknown, is_absent, set_at, unknown},
    vm,
};
use crate::{Attribute, Invalid, Kind, Role, Values, get};

/// Returns the write-only form of the secret at `path`.
pub(super) fn write_only<'a>(config: &'a Values, path: &[&str]) -> &'a Value {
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
        let forms = [at(config, &path), write_only(config, &path)];
        if forms.iter().all(|form| !is_absent(form) && !has_unknown(form)) {
            let name = path.join(".");
            return Err(Invalid(format!("`{name}` conflicts with `{name}_wo`; use one of them")));
        }
    }

    for action in ["create", "update", "delete"] {
        timeout(config, action)?;
    }
    vm::validate(kind, config)?;

    let mut known = with_secrets(kind, config, config);
    known.retain(|_, value| !has_unknown(value));
    kind.check(&known)
}

fn with_secrets(kind: &Kind, state: &Values, config: &Values) -> Values {
    let mut values = state.clone();
    for (path, _) in kind.inputs().flat_map(Attribute::secrets) {
        let secret = write_only(config, &path);
        if !is_absent(secret) {
            set_at(&mut values, &path, secret.clone());
        } else if is_absent(at(state, &path)) {
            set_at(&mut values, &path, Value::Null);
        }
    }
    values
}

/// Returns the [complete](Kind::complete) values that a plan stands for, with the configuration's write-only secrets.
pub(super) fn wanted(kind: &Kind, state: &Values, config: &Values) -> Values {
    // The cluster chooses these. Drop them first, or an unknown write-only secret would count as removed.
    let mut values = state.clone();
    values.retain(|name, value| !(has_unknown(value) && get(config, name).is_null()));

    kind.complete(&vm::wanted(kind, with_secrets(kind, &values, config)))
}

/// Whether a successor is encrypted if its predecessor was. The configuration, a snapshot or a cloud may decide instead.
pub(super) fn inherits_encryption(config: &Values) -> bool {
    ["encrypt", "from", "rent"].iter().all(|name| get(config, name).is_null())
}

/// Returns the configuration with the values that the provider sets. `project` is that of a new object which names none.
pub(super) fn with_defaults(
    kind: &Kind,
    prior: Option<(&Values, &Private)>,
    config: &Values,
    project: Option<&str>,
) -> Values {
    let mut state = config.clone();
    let complete = kind.complete(config);
    let kept = |name: &str, new: Value| prior.map_or(new, |(prior, _)| get(prior, name).clone());
    let was_set = |name: &str| prior.is_some_and(|(_, private)| private.sets(name) == Some(true));

    for attribute in kind.attributes.iter().filter(|row| get(config, &row.name).is_null()) {
        let name = &attribute.name;
        let follows_unknown =
            attribute.conditional_defaults().any(|(other, _)| has_unknown(get(config, other)));
        let value = match attribute.role {
            Role::Input if name == "project" && project.is_some() => kept(name, project.into()),
            Role::Input if attribute.input.grants && was_set(name) => unknown(),
            Role::Input if attribute.input.chosen => kept(name, unknown()),
            Role::Input if follows_unknown => unknown(),
            Role::Input if is_defaulted(attribute) => shown(attribute, get(&complete, name)),
            Role::Stable => kept(name, unknown()),
            Role::Input | Role::Output => continue,
        };
        state.insert(name.clone(), value);
    }

    state.insert(SECRETS_VERSION.to_owned(), kept(SECRETS_VERSION, 1.into()));
    state
}
