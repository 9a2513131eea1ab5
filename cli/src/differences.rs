//! The changes made by a `set` or an `update`. The object is read before and after the change, so the lines show what the
//! cluster has stored, not what the command has sent.

use domain::rental::{format_micros, format_per_hour};
use parking_lot::MutexGuard;
use provision::{Attribute, Kind, Role, Shape, Source, Values, get};
use serde::Serialize;
use serde_json::Value;

use crate::{
    Session,
    output::{Format, plain},
    unit::{format_mib, format_ms},
};

/// The attributes that commands change although manifests cannot, each with its kind.
const FURTHER_INPUTS: [(&str, &str); 4] =
    [("host", "labels"), ("host", "description"), ("project", "paused"), ("provider", "prices")];

/// For a longer list or map, only the items that differ are printed.
const ITEMS_MAX: usize = 5;

/// An object as it was before the command's change.
pub(crate) struct Tracked {
    kind: &'static Kind,
    key: Values,
    before: Values,
    /// Lines for the changes that reading the object does not show.
    notes: Vec<String>,
}

/// The differences between two versions of an object.
pub(crate) struct Differences {
    /// Such as `migration policy careful`.
    pub(crate) object: String,
    /// Such as `memory: 1G → 2G`.
    pub(crate) lines: Vec<String>,
}

impl Differences {
    pub(crate) fn print(&self) {
        for line in &self.lines {
            eprintln!("  {}", plain(line));
        }
    }
}

impl Tracked {
    fn compare(self, after: &Values) -> Differences {
        let mut lines = compare_objects(self.kind, &self.before, after);
        lines.extend(self.notes);

        let noun = self.kind.name.replace('-', " ").replace("vm", "VM");
        Differences { object: format!("{noun} {}", self.kind.short_name(after)), lines }
    }
}

impl Session {
    /// Reads an object before a change. [`Session::finish`] then prints its differences, or that it is unchanged.
    pub(crate) async fn track(&self, kind: &str, key: &[(&str, &str)]) {
        let Some(kind) = Kind::named(kind).filter(|_| self.has_messages()) else { return };
        let key: Values =
            key.iter().map(|&(name, value)| (name.to_owned(), value.into())).collect();

        let before = self.read_object(kind, &key).await;
        *self.tracked() = before.map(|before| Tracked { kind, key, before, notes: Vec::new() });
    }

    /// Prints a changed value that [`Session::track`] cannot read.
    pub(crate) fn print_difference(&self, label: &str, old: &str, new: &str) {
        if old != new && self.has_messages() {
            eprintln!("  {}", plain(&format!("{label}: {old} → {new}")));
        }
    }

    fn has_messages(&self) -> bool {
        !self.output.is_structured() && self.output.format != Format::Name
    }

    /// Adds a line to the differences, for a change that reading the object does not show.
    pub(crate) fn note_difference(&self, line: &str) {
        if let Some(tracked) = self.tracked().as_mut() {
            tracked.notes.push(line.to_owned());
        }
    }

    /// Reads the tracked object again. `None` if there is none, or if it is new.
    pub(crate) async fn differences(&self) -> Option<Differences> {
        let tracked = self.tracked().take()?;
        let after = self.read_object(tracked.kind, &tracked.key).await?;
        Some(tracked.compare(&after))
    }

    /// Prints the differences that a request would cause in the tracked object, which must have no secrets.
    pub(crate) async fn print_planned_differences(&self, request: &impl Serialize) {
        let Some(tracked) = self.tracked().take() else { return };
        let Ok(Value::Object(request)) = serde_json::to_value(request) else { return };

        // The dry run has passed, so this only adds to its report.
        let cluster = self.cluster();
        let planned = Box::pin(cluster.preview(tracked.kind, &tracked.key, request)).await;
        let Ok(Some(after)) = planned else { return };

        let differences = tracked.compare(&after);
        if differences.lines.is_empty() {
            eprintln!("{} would stay unchanged", differences.object);
        }
        differences.print();
    }

    /// Ignores errors: the change itself reports a wrong name, and must not fail for the sake of its report.
    async fn read_object(&self, kind: &Kind, key: &Values) -> Option<Values> {
        Box::pin(self.cluster().read(kind, key)).await.ok().flatten()
    }

    fn tracked(&self) -> MutexGuard<'_, Option<Tracked>> {
        self.tracked.lock()
    }
}

fn is_compared(kind: &Kind, attribute: &Attribute) -> bool {
    (attribute.role == Role::Input && attribute.source == Source::Object)
        || FURTHER_INPUTS.contains(&(kind.name.as_str(), attribute.name.as_str()))
}

fn compare_objects(kind: &Kind, old: &Values, new: &Values) -> Vec<String> {
    let mut lines = Vec::new();
    for attribute in kind.attributes.iter().filter(|attribute| is_compared(kind, attribute)) {
        // The unit of a setting's value is in the setting's name.
        let unit = match kind.name.as_str() {
            "setting" => Unit::of(provision::text(new, "name")),
            _ => Unit::of(&attribute.name),
        };
        let field = Field { attribute, label: label(&attribute.name), unit };
        lines.extend(field.compare(kind, get(old, &attribute.name), get(new, &attribute.name)));
    }
    lines
}

/// An attribute as it is printed.
struct Field<'a> {
    attribute: &'a Attribute,
    /// With the labels of its parents, such as `quota.memory`.
    label: String,
    unit: Unit,
}

impl Field<'_> {
    /// Returns a line for each nested field that differs, or else one for the whole field.
    fn compare(&self, kind: &Kind, old: &Value, new: &Value) -> Vec<String> {
        let mut lines = Vec::new();
        if let Shape::Object(nested) = &self.attribute.shape
            && !self.attribute.input.secret
        {
            for attribute in nested.iter().filter(|attribute| is_compared(kind, attribute)) {
                let name = &attribute.name;
                let field =
                    Field { attribute, label: self.nested_label(name), unit: Unit::of(name) };

                // The fields of an absent object have their defaults.
                let default = attribute.default_beside(&Values::new());
                let [old, new] = [&old[name], &new[name]]
                    .map(|value| if value.is_null() { &default } else { value });
                lines.extend(field.compare(kind, old, new));
            }
        }

        if lines.is_empty() && self.attribute.normalize(old) != self.attribute.normalize(new) {
            lines.push(self.line(old, new));
        }
        lines
    }

    fn nested_label(&self, name: &str) -> String {
        match label(name) {
            same if same == self.label => same,
            nested => format!("{}.{nested}", self.label),
        }
    }

    fn line(&self, old: &Value, new: &Value) -> String {
        if self.attribute.input.secret {
            return format!("{}: changed", self.label);
        }

        let mut old = self.items(old);
        let mut new = self.items(new);
        if old.len().max(new.len()) > ITEMS_MAX {
            omit_common(&mut old, &mut new);
        }

        let separator = if self.attribute.shape.fields().is_empty() { "," } else { "; " };
        let join = |items: &[String]| {
            if items.is_empty() { "-".to_owned() } else { items.join(separator) }
        };
        format!("{}: {} → {}", self.label, join(&old), join(&new))
    }

    fn items(&self, value: &Value) -> Vec<String> {
        let shape = &self.attribute.shape;
        let normalized = self.attribute.normalize(value);

        // With a unit, 0 stands for no limit or for the default. Without one it is a count.
        let is_count = value.is_number() && self.unit == Unit::None;
        format_items(shape, self.unit, if is_count { value } else { &normalized })
    }
}

/// Replaces the items that both lists have by `…`, unless they differ only in their order.
fn omit_common(old: &mut Vec<String>, new: &mut Vec<String>) {
    let common: Vec<String> = old.iter().filter(|item| new.contains(item)).cloned().collect();
    if common.is_empty() || old.iter().chain(new.iter()).all(|item| common.contains(item)) {
        return;
    }

    for items in [old, new] {
        items.retain(|item| !common.contains(item));
        items.push("…".to_owned());
    }
}

/// Formats a value as one text, or as one for each item of a list or map.
fn format_items(shape: &Shape, unit: Unit, value: &Value) -> Vec<String> {
    match (shape, value) {
        (Shape::Bool, _) => vec![if *value == true { "yes" } else { "no" }.to_owned()],
        (Shape::List(item), Value::Array(items)) => {
            items.iter().flat_map(|value| format_items(item, unit, value)).collect()
        }
        (Shape::Map(item), Value::Object(entries)) => entries
            .iter()
            .map(|(key, value)| format!("{key}={}", format_items(item, unit, value).concat()))
            .collect(),
        (Shape::Object(fields), Value::Object(_)) => vec![format_object(fields, value)],
        (_, Value::Number(number)) => {
            vec![number.as_u64().map_or_else(|| number.to_string(), |amount| unit.format(amount))]
        }
        (_, Value::String(text)) => vec![text.clone()],
        _ => Vec::new(),
    }
}

/// Formats the fields that are set, such as `lab,address=10.0.0.5`. The first field needs no label.
fn format_object(fields: &[Attribute], object: &Value) -> String {
    let mut parts = Vec::new();
    for (position, field) in fields.iter().enumerate() {
        let value = &object[&field.name];
        if value.is_null() || field.input.secret {
            continue;
        }

        let text = format_items(&field.shape, Unit::of(&field.name), value).join(",");
        parts.push(if position == 0 { text } else { format!("{}={text}", label(&field.name)) });
    }

    // Only a selector means something without any field.
    if parts.is_empty() { "all".to_owned() } else { parts.join(",") }
}

/// Returns an attribute's name without its unit, which the values have.
fn label(name: &str) -> String {
    let units =
        ["_mib_per_second", "_micros_per_hour", "_mib", "_mbit", "_micros", "_ms", "_seconds"];
    units.iter().fold(name.to_owned(), |name, unit| name.replace(unit, "")).replace('_', " ")
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Unit {
    None,
    Mib,
    MibPerSecond,
    Mbit,
    Iops,
    Milliseconds,
    Seconds,
    Micros,
    MicrosPerHour,
}

impl Unit {
    /// Finds the unit in the name of an attribute or a setting.
    fn of(name: &str) -> Unit {
        let has = |word: &str| name.split(['_', '-']).any(|part| part == word);
        let units = [
            (has("mib") && has("second"), Unit::MibPerSecond),
            (has("micros") && has("hour"), Unit::MicrosPerHour),
            (has("mib"), Unit::Mib),
            (has("mbit"), Unit::Mbit),
            (has("iops"), Unit::Iops),
            (has("ms"), Unit::Milliseconds),
            (has("seconds"), Unit::Seconds),
            (has("micros"), Unit::Micros),
        ];
        units.into_iter().find(|(applies, _)| *applies).map_or(Unit::None, |(_, unit)| unit)
    }

    /// Formats an amount as options take it.
    fn format(self, amount: u64) -> String {
        match self {
            Unit::None | Unit::Iops => amount.to_string(),
            Unit::Mib => format_mib(amount),
            Unit::MibPerSecond => format!("{}/s", format_mib(amount)),
            Unit::Mbit => format!("{amount}mbit"),
            Unit::Milliseconds => format_ms(amount),
            Unit::Seconds => format_ms(amount.saturating_mul(1_000)),
            Unit::Micros => format_micros(amount),
            Unit::MicrosPerHour => format_per_hour(amount),
        }
    }
}
