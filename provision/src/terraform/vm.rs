//! The provider's own attributes of VMs and VM groups. For other kinds, these functions change nothing.

use std::{collections::BTreeSet, time::Duration};

use anyhow::{Context, Result};
use client::v1::{self, consoles_client::ConsolesClient};
use futures_util::{StreamExt, stream};
use serde_json::{Value, json};

use super::{
    Warning,
    schema::{Field, SECRETS_VERSION},
    value::{has_unknown, unknown},
};
use crate::{
    Attribute, Call, Change, Cluster, Invalid, Kind, Shape, Unfinished, Values, get, text,
};

/// The label that keeps the cluster from applying advice automatically, which the next run would reverse.
const MANAGED_BY: (&str, &str) = ("managed-by", "terraform");
/// The attributes that a rebuild changes.
pub(super) const REBUILT: [&str; 3] = ["image", "user_data", "user_data_bytes"];
/// The two forms of user data.
pub(super) const USER_DATA: [&str; 2] = ["user_data", "user_data_bytes"];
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
                "replace, rebuild or ignore: the effect of a new image or new user data. Without it, the plan fails.",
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
    let conditions: &[&str] = if is_vm(kind) { &["agent", "ssh"] } else { &["healthy"] };
    let choices: [(&str, &[&str]); 3] = [
        ("wait_for", conditions),
        ("on_image_change", &["replace", "rebuild", "ignore"]),
        ("power", &["running", "paused", "stopped"]),
    ];
    let is_set = |name: &str| !get(config, name).is_null() && !has_unknown(get(config, name));
    for (name, words) in choices {
        if is_set(name) && !words.contains(&text(config, name)) {
            return Err(Invalid(format!("`{name}`: use {}", either(words))));
        }
    }

    if text(config, "wait_for") == "agent" && text(config, "os") == "windows" {
        let problem = "`wait_for = \"agent\"` runs /bin/sh in the guest, which Windows lacks; use ssh, or leave it out";
        return Err(Invalid(problem.to_owned()));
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

/// Joins words as in `a, b or c`.
fn either(words: &[&str]) -> String {
    match words {
        [first @ .., last] if !first.is_empty() => format!("{} or {last}", first.join(", ")),
        _ => words.concat(),
    }
}

/// Whether two states have the same SSH keys, in any order. If so, the user data that were made from them stay.
pub(super) fn has_same_keys(old: &Values, new: &Values) -> bool {
    fn keys(state: &Values) -> BTreeSet<&str> {
        let keys = get(state, "ssh_keys").as_array().into_iter().flatten();
        keys.filter_map(Value::as_str).map(str::trim).collect()
    }
    !has_unknown(get(new, "ssh_keys")) && keys(old) == keys(new)
}

/// Plans no change for the same SSH keys in another order.
pub(super) fn keep_order_of_keys(prior: &Values, state: &mut Values) {
    let has_both = [prior, &*state].iter().all(|values| !get(values, "ssh_keys").is_null());
    if has_both && has_same_keys(prior, state) {
        state.insert("ssh_keys".to_owned(), get(prior, "ssh_keys").clone());
    }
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

pub(super) fn label_warning(kind: &Kind, current: &Values) -> Option<Warning> {
    missing_label(kind, current)?;

    let (key, value) = MANAGED_BY;
    let summary = format!("{} lacks the label {key}={value}", kind.describe(current));
    let detail =
        "Advice may change it automatically until it has that label. Its next update adds it.";
    Some((summary, detail.to_owned()))
}

/// Whether each change of the attribute replaces the VMs of a group.
pub(super) fn rolls_out(attribute: &Attribute) -> bool {
    attribute.name == "template"
}

pub(super) fn is_ignored(state: &Values, attribute: &Attribute) -> bool {
    text(state, "on_image_change") == "ignore" && REBUILT.contains(&attribute.name.as_str())
}

/// Whether a change of the attribute rebuilds the VM instead of replacing it.
pub(super) fn rebuilds(state: &Values, attribute: &Attribute) -> bool {
    text(state, "on_image_change") == "rebuild" && REBUILT.contains(&attribute.name.as_str())
}

/// Marks the plan of a rebuild by an unknown version of the secrets.
///
/// Terraform plans again in the apply, without the first plan. It stops if a known value has become unknown, so only a
/// rebuild that the user has seen gets through.
pub(super) fn mark_rebuild(pending: &[&Attribute], planned: &mut Values) {
    if pending.iter().any(|attribute| rebuilds(planned, attribute)) {
        planned.insert(SECRETS_VERSION.to_owned(), unknown());
    }
}

/// Whether the plan has the [mark of a rebuild](mark_rebuild).
pub(super) fn may_rebuild(planned: &Values) -> bool {
    has_unknown(get(planned, SECRETS_VERSION))
}

/// Returns the rebuild that gives a VM the `rebuilt` attributes. User data that are not among them stay.
pub(super) fn rebuild(
    kind: &Kind,
    current: &Values,
    wanted: &Values,
    rebuilt: &[&Attribute],
) -> Option<Call> {
    let call = kind.verb("RebuildVm", current).filter(|_| !rebuilt.is_empty())?;
    let call = call.with("image", text(wanted, "image"));
    let is_rebuilt = |name: &str| rebuilt.iter().any(|attribute| attribute.name == name);

    let bytes = text(wanted, "user_data_bytes");
    Some(if is_rebuilt("user_data_bytes") && !bytes.is_empty() {
        call.with("user_data_bytes", bytes)
    } else if is_rebuilt("user_data") || is_rebuilt("user_data_bytes") {
        call.with("user_data", text(wanted, "user_data"))
    } else {
        call
    })
}

/// Whether the user lets the provider reboot the guest.
pub(super) fn may_restart(state: &Values) -> bool {
    *get(state, "restart") == true
}

/// Whether the plan allows a reboot that was not allowed before. An earlier change may still wait for it.
pub(super) fn allows_restart_now(prior: &Values, state: &Values) -> bool {
    may_restart(state) && !may_restart(prior)
}

/// Announces the provider's own rebuild and reboot. `after` is the object as the cluster has planned it. If the cluster
/// could not, the warnings say what the `pending` attributes may do.
pub(super) fn warnings(
    kind: &Kind,
    state: &Values,
    pending: &[&Attribute],
    (current, after): (&Values, Option<&Values>),
) -> Vec<Warning> {
    let names: Vec<_> = pending.iter().map(|attribute| attribute.name.as_str()).collect();
    let mut effects = Vec::new();

    if pending.iter().any(|attribute| rebuilds(state, attribute)) {
        effects.push("is rebuilt, and loses its root disk");
    }

    let stays_running = text(current, "power") == "running" && text(state, "power") == "running";
    let needs_restart = |vm: &Values| *get(vm, "restart_needed") == true;
    match after {
        _ if !is_vm(kind) || !stays_running => {}
        Some(vm) if may_restart(state) && needs_restart(vm) => effects.push("is restarted"),
        Some(_) => {}
        None if may_restart(state) => effects.push("is restarted if it needs that"),
        None if pending.iter().any(|row| row.input.change == Change::NextStart) => {
            effects.push("may need a restart");
        }
        None => {}
    }

    if after.is_none() && names.contains(&"template") {
        effects.push("may replace its VMs, with their disks");
    }

    let detail = if names.is_empty() {
        "An earlier change waits for that.".to_owned()
    } else {
        format!("Changed: {}.", names.join(", "))
    };
    let subject = kind.describe(state);
    effects.into_iter().map(|effect| (format!("{subject} {effect}"), detail.clone())).collect()
}

/// Makes the outputs unknown that the change can affect. Other resources may be replaced for each.
///
/// A dry run cannot decide this: Terraform fails if a value is known in the plan and unknown in the apply, when the VM
/// may be busy.
pub(super) fn forget_addresses(kind: &Kind, prior: &Values, state: &mut Values) {
    if !is_vm(kind) {
        return;
    }

    let [old, new] =
        [prior, &*state].map(|values| kind.complete(values).remove("nics").unwrap_or_default());
    let count = |nics: &Value| nics.as_array().map_or(0, Vec::len);
    let is_kept = |index| keeps_addresses(prior, [&old, &new], index);

    for name in ["macs", "nic_addresses"] {
        let item = |index| if is_kept(index) { get(prior, name)[index].clone() } else { unknown() };
        let value = if new.is_string() { unknown() } else { (0..count(&new)).map(item).collect() };
        state.insert(name.to_owned(), value);
    }

    // The VM has a DNS name as long as it has an address, and its name decides which.
    let keeps_all = !new.is_string() && (0..count(&old).max(count(&new))).all(is_kept);
    let has_address = |index: usize| {
        get(prior, "nic_addresses")[index]["ipv4"].as_str().is_some_and(|ip| !ip.is_empty())
    };
    let keeps_one = (0..count(&new)).any(|index| is_kept(index) && has_address(index));
    let dns_name = match text(prior, "dns_name").split_once('.') {
        Some((_, domain)) if keeps_one && !has_unknown(get(state, "name")) => {
            format!("{}.{domain}", text(state, "name")).into()
        }
        None if keeps_all => get(prior, "dns_name").clone(),
        Some(_) | None => unknown(),
    };
    state.insert("dns_name".to_owned(), dns_name);
}

/// Whether the NIC at `index` certainly keeps its addresses. The cluster hands those of a network to its NICs in order,
/// unless one asks for them.
fn keeps_addresses(prior: &Values, [old, new]: [&Value; 2], index: usize) -> bool {
    let is_same =
        |at: usize| ["network", "address", "mac"].iter().all(|name| old[at][name] == new[at][name]);
    let network = &new[index]["network"];
    let owned = ["mac", "ipv4"].map(|name| get(prior, "nic_addresses")[index][name].as_str());

    let may_take_them = |at: usize| {
        let nic = &new[at];
        let was_or_is_there = [&old[at], nic].iter().any(|nic| nic["network"] == *network);
        let asks_for_them = ["mac", "address"].iter().any(|name| {
            let asked = nic[name].as_str().map(str::to_lowercase);
            has_unknown(&nic[name]) || (asked.is_some() && owned.contains(&asked.as_deref()))
        });
        asks_for_them || (at < index && (was_or_is_there || has_unknown(nic)))
    };
    let others = 0..new.as_array().map_or(0, Vec::len);
    is_same(index) && !others.filter(|at| !is_same(*at)).any(may_take_them)
}

/// Reboots a guest that lacks a change, if the user allows that.
pub(super) async fn restart(
    cluster: &Cluster<'_>,
    kind: &Kind,
    vm: &Values,
    state: &Values,
) -> Result<()> {
    let is_due =
        may_restart(state) && *get(vm, "restart_needed") == true && text(vm, "power") == "running";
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
