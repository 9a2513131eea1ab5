//! The provider's own attributes of VMs and VM groups. For other kinds, these functions change nothing.

use std::time::Duration;

use anyhow::{Context, Result};
use client::v1::{self, consoles_client::ConsolesClient};
use futures_util::{StreamExt, stream};
use serde_json::{Value, json};

use super::{
    plan::Warning,
    schema::Field,
    value::{has_unknown, unknown},
};
use crate::{
    Attribute, Call, Change, Cluster, Invalid, Kind, Shape, Unfinished, Values, get, text,
};

/// The label that keeps the cluster from applying advice automatically, which the next run would reverse.
const MANAGED_BY: (&str, &str) = ("managed-by", "terraform");
/// The attributes that a rebuild changes.
const REBUILT: [&str; 3] = ["image", "user_data", "user_data_bytes"];
const PROBE_TIMEOUT: Duration = Duration::from_secs(10);

fn is_vm(kind: &Kind) -> bool {
    kind.name == "vm"
}

pub(super) fn fields(kind: &Kind) -> Vec<Field> {
    let text = |name, description| Field::local(name, Shape::Text, description);
    match kind.name.as_str() {
        "vm" => vec![
            Field::local(
                "ssh_keys",
                Shape::List(Shape::Text.into()),
                "Public keys for the image's default user. They become its user data.",
            ),
            text(
                "on_image_change",
                "replace, rebuild or ignore: the effect of a new image or new user data. Default: replace.",
            ),
            Field::local("restart", Shape::Bool, "Reboot the guest if a change needs that."),
            text("wait_for", "agent or ssh: wait until that responds in the running guest."),
        ],
        "vm-group" => vec![text(
            "wait_for",
            "healthy: wait until the group has all its VMs, and they are healthy.",
        )],
        _ => Vec::new(),
    }
}

pub(super) fn validate(kind: &Kind, config: &Values) -> Result<(), Invalid> {
    let choices = [
        ("wait_for", if is_vm(kind) { "agent or ssh" } else { "healthy" }),
        ("on_image_change", "replace, rebuild or ignore"),
        ("power", "running, paused or stopped"),
    ];
    let is_set = |name: &str| !get(config, name).is_null() && !has_unknown(get(config, name));
    for (name, words) in choices.into_iter().filter(|(name, _)| is_set(name)) {
        if !words.replace(" or ", ", ").split(", ").any(|word| word == text(config, name)) {
            return Err(Invalid(format!("`{name}`: use {words}")));
        }
    }
    let data = ["user_data", "user_data_wo", "user_data_bytes", "user_data_bytes_wo"];
    if is_set("ssh_keys") && data.into_iter().any(is_set) {
        return Err(Invalid(
            "`ssh_keys` conflicts with user data; put the keys there, as `ssh_authorized_keys`"
                .into(),
        ));
    }
    Ok(())
}

/// Adds the label and the user data that a plan stands for.
pub(super) fn wanted(kind: &Kind, mut values: Values) -> Values {
    if !is_vm(kind) {
        return values;
    }
    let keys = get(&values, "ssh_keys").clone();
    if has_unknown(&keys) {
        values.insert("user_data".to_owned(), unknown());
    } else if let Some(keys) = keys.as_array().filter(|it| !it.is_empty()) {
        // A JSON string is a YAML string too.
        let lines = keys
            .iter()
            .filter_map(Value::as_str)
            .map(|key| format!("  - {}\n", Value::from(key.trim())));
        let data = format!("#cloud-config\nssh_authorized_keys:\n{}", lines.collect::<String>());
        values.insert("user_data".to_owned(), data.into());
    }
    let labels = values.entry("labels").or_insert(Value::Null);
    if !labels.is_string() && labels[MANAGED_BY.0].is_null() {
        labels[MANAGED_BY.0] = MANAGED_BY.1.into();
    }
    values
}

/// Hides the provider's label, and gives every NIC an item in `nic_addresses`, so that their positions are known.
pub(super) fn as_state(kind: &Kind, mut vm: Values) -> Values {
    if !is_vm(kind) {
        return vm;
    }
    if let Some(Value::Object(labels)) = vm.get_mut("labels") {
        labels.retain(|key, value| key != MANAGED_BY.0 || *value != MANAGED_BY.1);
    }
    let items = |name| get(&vm, name).as_array().into_iter().flatten();
    let addresses = items("nics").enumerate().map(|(index, nic)| {
        let plain =
            || json!({"nic": index, "network": nic["network"], "mac": get(&vm, "macs")[index]});
        items("nic_addresses").find(|it| it["nic"] == index).cloned().unwrap_or_else(plain)
    });
    let addresses = addresses.collect();
    vm.insert("nic_addresses".to_owned(), addresses);
    vm
}

/// Returns the attribute `labels` if the VM lacks the provider's label, as after an import.
pub(super) fn missing_label<'a>(kind: &'a Kind, current: &Values) -> Option<&'a Attribute> {
    let is_missing = is_vm(kind) && get(current, "labels")[MANAGED_BY.0].is_null();
    kind.inputs().find(|it| is_missing && it.name == "labels")
}

pub(super) fn is_ignored(state: &Values, attribute: &Attribute) -> bool {
    text(state, "on_image_change") == "ignore" && REBUILT.contains(&attribute.name.as_str())
}

/// Whether a change of the attribute rebuilds the VM instead of replacing it.
pub(super) fn rebuilds(state: &Values, attribute: &Attribute) -> bool {
    text(state, "on_image_change") == "rebuild" && REBUILT.contains(&attribute.name.as_str())
}

pub(super) fn rebuild(kind: &Kind, current: &Values, wanted: &Values) -> Option<Call> {
    let call = kind.verb("RebuildVm", current)?.with("image", text(wanted, "image"));
    let data =
        if text(wanted, "user_data_bytes").is_empty() { "user_data" } else { "user_data_bytes" };
    Some(call.with(data, text(wanted, data)))
}

/// Warns of the changes that end a guest, or wait for that.
pub(super) fn warnings(
    kind: &Kind,
    state: &Values,
    changed: &[&Attribute],
    is_replaced: bool,
) -> Vec<Warning> {
    let restarts = *get(state, "restart") == true;
    let warn = |effect: &str, is_cause: &dyn Fn(&Attribute) -> bool| {
        let names: Vec<_> =
            changed.iter().filter(|it| is_cause(it)).map(|it| it.name.as_str()).collect();
        let summary = format!("VM {} {effect}", text(state, "name"));
        (is_vm(kind) && !names.is_empty())
            .then(|| (summary, format!("Changed: {}.", names.join(", "))))
    };
    if is_replaced {
        return Vec::from_iter(warn("is replaced, and loses its disks", &|it| {
            it.input.change == Change::Never
        }));
    }
    let restart = warn(if restarts { "is restarted" } else { "needs a restart" }, &|it| {
        it.input.change == Change::NextStart && text(state, "power") != "stopped"
    });
    warn("is rebuilt, and loses its root disk", &|it| rebuilds(state, it))
        .into_iter()
        .chain(restart)
        .collect()
}

/// Makes the outputs unknown that the change can affect. Other resources may be replaced for each.
pub(super) fn forget_addresses(kind: &Kind, prior: &Values, state: &mut Values) {
    if !is_vm(kind) {
        return;
    }
    let [old, new] =
        [prior, &*state].map(|it| kind.complete(it).remove("nics").unwrap_or_default());
    let is_kept = |index: usize| {
        ["network", "address", "mac"].iter().all(|it| old[index][it] == new[index][it])
    };
    let count = |nics: &Value| nics.as_array().map_or(0, Vec::len);
    for name in ["macs", "nic_addresses"] {
        let item = |index| if is_kept(index) { get(prior, name)[index].clone() } else { unknown() };
        let value = if new.is_string() { unknown() } else { (0..count(&new)).map(item).collect() };
        state.insert(name.to_owned(), value);
    }
    if get(prior, "name") != get(state, "name")
        || new.is_string()
        || !(0..count(&old).max(count(&new))).all(is_kept)
    {
        state.insert("dns_name".to_owned(), unknown());
    }
}

/// Reboots a guest that lacks a change, if the user allows that.
pub(super) async fn restart(
    cluster: &Cluster<'_>,
    kind: &Kind,
    vm: &Values,
    state: &Values,
) -> Result<()> {
    let is_due = *get(state, "restart") == true
        && *get(vm, "restart_needed") == true
        && text(vm, "power") == "running";
    cluster.run(kind.verb("RebootVm", vm).filter(|_| is_due).as_slice()).await.map(drop)
}

/// Waits for the condition in `wait_for`.
pub(super) async fn await_ready(
    cluster: &Cluster<'_>,
    kind: &Kind,
    key: &Values,
    state: &Values,
) -> Result<()> {
    let condition = text(state, "wait_for");
    while !condition.is_empty() {
        let object = cluster
            .read(kind, key)
            .await?
            .with_context(|| format!("{} was deleted", kind.describe(key)))?;
        let problem = match (condition, text(&object, "state")) {
            ("healthy", "complete" | "paused") => None,
            ("healthy", "rolled_back") => {
                let reason = get(&object, "rollback")["message"].as_str().unwrap_or_default();
                return Err(Unfinished(format!("the template was rolled back: {reason}")).into());
            }
            ("healthy", _) => {
                Some(format!("{} {}", text(&object, "summary"), text(&object, "message")))
            }
            _ if text(&object, "power") != "running" => None,
            ("ssh", _) => probe_ssh(cluster, &object).await.err().map(|it| it.to_string()),
            _ => probe_agent(cluster, kind, &object).await.err().map(|it| it.to_string()),
        };
        let Some(problem) = problem else { break };
        cluster.pause(|| problem).await?;
    }
    Ok(())
}

async fn probe_agent(cluster: &Cluster<'_>, kind: &Kind, vm: &Values) -> Result<()> {
    let call = kind.verb("RunGuestCommand", vm).context("the API has no RunGuestCommand")?;
    cluster
        .ask(&call.with("command", ["true"]).with("timeout_seconds", PROBE_TIMEOUT.as_secs()))
        .await
        .map(drop)
}

async fn probe_ssh(cluster: &Cluster<'_>, vm: &Values) -> Result<()> {
    let [project, vm] = ["project", "id"].map(|name| text(vm, name).to_owned());
    let messages = stream::iter([v1::AttachConsoleRequest { project, vm, data: Vec::new() }]);
    let (channel, request) = cluster.client().stream(messages.chain(stream::pending()));
    let mut client = ConsolesClient::new(channel);
    let attached = tokio::time::timeout(PROBE_TIMEOUT, client.attach_ssh(request)).await?;
    Ok(attached.map(drop).map_err(|status| client::Error::Refused(status.into()))?)
}
