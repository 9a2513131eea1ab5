//! Warnings about what a configuration leaves out. The cluster cannot give them, since it gets only the values.

use serde_json::Value;

use super::{Warning, config::inherits_encryption, private::Private, value::is_absent};
use crate::{Attribute, Change, Kind, Values, get, text};

/// Warns of a default that differs from that of the command line, or that the command line would refuse.
pub(super) fn of_new_object(kind: &Kind, config: &Values) -> Option<Warning> {
    let lacks = |names: &[&str]| names.iter().all(|name| get(config, name).is_null());
    let (effect, remedy) = match kind.name.as_str() {
        "vm" if text(config, "os") == "windows" && lacks(&["firmware", "tpm"]) => (
            "gets a BIOS and no TPM",
            "Windows 11 needs `firmware = \"uefi-secure\"` and `tpm = true`.",
        ),
        "vm-group" if lacks(&["min", "schedule"]) => {
            ("may have no VM", "`min` is 0 unless you set it.")
        }
        _ => return None,
    };
    Some((format!("{} {effect}", kind.describe(config)), remedy.to_owned()))
}

/// Warns of each change that may open a firewall further. An unchanged file does that after others have narrowed it.
pub(super) fn wider_firewall(
    kind: &Kind,
    current: &Values,
    wanted: &Values,
    pending: &[&Attribute],
) -> Vec<Warning> {
    if kind.name != "firewall" {
        return Vec::new();
    }

    let old = kind.complete(current);
    let accepts_any_source =
        |values: &Values| get(values, "from").is_null() && get(values, "from_prefixes").is_null();
    let adds = |name: &str| match (get(&old, name), get(wanted, name)) {
        (Value::Array(before), Value::Array(after)) => {
            after.iter().any(|item| !before.contains(item))
        }
        (_, after) => !after.is_null(),
    };
    let may_widen = |name: &&str| match *name {
        "ports" => !get(&old, name).is_null() && (adds(name) || get(wanted, name).is_null()),
        "from" | "from_prefixes" => {
            !accepts_any_source(&old) && (adds(name) || accepts_any_source(wanted))
        }
        _ => true,
    };

    let names = pending.iter().map(|attribute| attribute.name.as_str());
    let warnings = names.filter(may_widen).map(|name| {
        let subject = kind.describe(current);
        let summary = format!("{subject} may accept more connections with the file's `{name}`");
        let value = get(&old, name);
        (summary, format!("It is {value} now. If others have narrowed it, put that into the file."))
    });
    warnings.collect()
}

/// Warns of the settings of others that an object has kept, such as a longer retention, and that its successor lacks.
pub(super) fn undone_changes(kind: &Kind, prior: &Values, private: &Private) -> Vec<Warning> {
    let settings = kind.inputs().filter(|attribute| attribute.input.change == Change::Live);
    let warnings = settings.filter_map(|Attribute { name, .. }| {
        let value = private.drift.get(name)?;
        let subject = kind.describe(prior);
        let summary = format!("The successor of {subject} lacks the `{name}` that others have set");
        Some((summary, format!("It is {value}. To keep that, put it into the file.")))
    });
    warnings.collect()
}

/// Warns of the encryption and the sizes that an object has got by other means, and that its successor lacks.
pub(super) fn not_inherited(kind: &Kind, current: &Values, config: &Values) -> Vec<Warning> {
    let current = kind.complete(current);
    let is_kept =
        |name: &String| get(config, name).is_null() || get(config, name) == get(&current, name);
    let stays_encrypted = inherits_encryption(config) && kind.key.iter().all(is_kept);

    let is_lost = |attribute: &&Attribute| {
        let Attribute { name, input, .. } = attribute;
        input.chosen
            && !(name == "encrypt" && stays_encrypted)
            && input.change == Change::Grows
            && get(config, name).is_null()
            && !is_absent(get(&current, name))
    };

    let warnings = kind.inputs().filter(is_lost).map(|Attribute { name, .. }| {
        let value = get(&current, name);
        let summary =
            format!("The successor of {} lacks `{name} = {value}`", kind.describe(&current));
        (summary, "To keep it, add it to the file.".to_owned())
    });
    warnings.collect()
}
