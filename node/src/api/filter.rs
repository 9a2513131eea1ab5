//! Filtering and ordering of lists. A filter is a [`Selector`], and applies to rows as the API shows them.
//!
//! Fields may be written as in the .proto files or as in JSON; `labels` is short for `spec.labels`.

use domain::rejected::Rejected;
use proto::{
    convert::invalid,
    field::{Order, resolve, resolve_comparable, text_at},
    selector::{self, Comparison, Selector},
};
use serde::Serialize;
use serde_json::Value;

mod hint;

pub(super) use hint::nearest;

const TERMS_MAX: usize = 16;
const BYTES_MAX: usize = 1_024;

/// A parsed filter.
#[derive(Debug, Default)]
pub(super) struct Filter(Vec<Term>);

#[derive(Debug)]
struct Term {
    path: Vec<String>,
    /// The field's schema in the OpenAPI document.
    schema: &'static Value,
    comparison: Comparison,
    value: String,
}

impl Term {
    /// JSON leaves out false and 0, so these equal an absent value.
    fn equals(&self, found: &str) -> bool {
        let omitted = match (self.schema["type"].as_str(), self.schema["format"].as_str()) {
            (Some("boolean"), _) => "false",
            (Some("integer"), _) | (_, Some("uint64" | "int64")) => "0",
            _ => "",
        };
        found == self.value || (found.is_empty() && self.value == omitted)
    }
}

impl Filter {
    /// Reads a page's filter for rows of `message`.
    pub(super) fn parse(text: &str, message: &str) -> Result<Filter, Rejected> {
        Filter::parse_field("page.filter", text, message)
    }

    /// Like [`Filter::parse`], for the request's field `source`.
    pub(super) fn parse_field(source: &str, text: &str, message: &str) -> Result<Filter, Rejected> {
        if text.len() > BYTES_MAX {
            return Err(invalid(source, format!("is longer than {BYTES_MAX} bytes")));
        }
        let Selector(terms) = text.parse().map_err(|problem| invalid(source, problem))?;
        if terms.len() > TERMS_MAX {
            return Err(invalid(source, format!("has more than {TERMS_MAX} terms")));
        }

        let resolve = |selector::Term { key, comparison, value }| {
            let (path, schema) = resolve_comparable(&key, message)
                .ok_or_else(|| invalid_field(source, &key, message))?;
            Ok(Term { path, schema, comparison, value: value.unwrap_or_default() })
        };
        terms.into_iter().map(resolve).collect::<Result<_, _>>().map(Filter)
    }

    /// Reads the field `filter` of a change, and refuses what is probably a slip.
    pub(super) fn parse_for_change(text: &str, message: &str) -> Result<Filter, Rejected> {
        let filter = Filter::parse_field("filter", text, message)?;
        filter.check_values("filter")?;

        let complete = text.parse().and_then(|selector: Selector| selector.ensure_complete());
        complete.map_err(|problem| invalid("filter", problem))?;
        Ok(filter)
    }

    /// Refuses a comparison with a value that its field never has.
    pub(super) fn check_values(&self, source: &str) -> Result<(), Rejected> {
        let mut exact = self.0.iter().filter(|term| term.comparison != Comparison::Contains);
        let problem =
            exact.find_map(|term| hint::for_value(term.path.last()?, term.schema, &term.value));
        problem.map_or(Ok(()), |problem| Err(invalid(source, problem)))
    }

    /// Returns the values that a top-level field must differ from.
    pub(super) fn excluded<'a>(&'a self, field: &'a str) -> impl Iterator<Item = &'a str> {
        let excludes =
            move |term: &&Term| term.comparison == Comparison::Differs && term.path == [field];
        self.0.iter().filter(excludes).map(|term| term.value.as_str())
    }

    /// Returns the keys of the labels that must differ from a value.
    pub(super) fn excluded_labels(&self) -> impl Iterator<Item = &str> {
        self.0.iter().filter_map(|term| match &term.path[..] {
            [.., parent, key] if parent == "labels" && term.comparison == Comparison::Differs => {
                Some(key.as_str())
            }
            _ => None,
        })
    }

    /// Whether every row passes.
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether the row passes every term.
    pub(super) fn matches<T: Serialize>(&self, row: &T) -> bool {
        self.0.iter().all(|term| {
            let found = text_at(row, &term.path);
            match term.comparison {
                Comparison::Equals => term.equals(&found),
                Comparison::Differs => !term.equals(&found),
                Comparison::Contains => found.contains(&term.value),
            }
        })
    }
}

/// Reads a page's order for rows of `message`.
pub(super) fn parse_order(text: &str, message: &str) -> Result<Option<Order>, Rejected> {
    Order::parse(text, message).map_err(|field| {
        if field.contains(' ') || field.starts_with('-') {
            invalid("page.order_by", format!("{text:?} is not `FIELD` or `FIELD desc`"))
        } else {
            invalid_field("page.order_by", field, message)
        }
    })
}

/// For `lab/fuzz/`: reads a filter and an order of VMs, and applies them to one.
#[doc(hidden)]
pub fn fuzz(text: &str) {
    const ROWS: &str = "novacron.v1.Vm";
    let row = proto::v1::Vm::default();
    if let Ok(filter) = Filter::parse(text, ROWS) {
        filter.matches(&row);
    }
    if let Ok(Some(order)) = parse_order(text, ROWS) {
        order.key(&row);
    }
}

/// Explains why rows of `message` cannot be compared by `field`.
fn invalid_field(source: &str, field: &str, message: &str) -> Rejected {
    if field.starts_with(selector::LABEL_PREFIX) {
        return invalid(source, "these objects have no labels and no tags; compare a field");
    }
    if resolve(field, message).is_some() {
        return invalid(source, format!("{field:?} is a list; filter or order by another field"));
    }
    let hint = hint::for_field(field, message);
    invalid(source, format!("there is no field {field:?} to filter or order by{hint}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn matches(filter: &str, row: &Value) -> Result<bool, String> {
        let filter = Filter::parse(filter, "novacron.v1.Vm").map_err(|r| r.message)?;
        Ok(filter.matches(row))
    }

    #[test]
    fn invalid_order_is_refused_with_its_cause() {
        for (order, expected) in [
            ("name asc", "`FIELD desc`"),
            ("name DESC", "`FIELD desc`"),
            ("-name", "`FIELD desc`"),
            ("colour desc", "no field \"colour\""),
        ] {
            let Err(refusal) = parse_order(order, "novacron.v1.Vm") else { panic!("{order}") };
            assert!(refusal.message.contains(expected), "{order}: {}", refusal.message);
        }
    }

    #[test]
    fn filters_match_rows_and_invalid_ones_are_refused() {
        let row = json!({"name": "web-1", "phase": "running", "restartNeeded": true,
            "spec": {"vcpus": 2, "labels": {"tier": "gold", "app.kubernetes.io/name": "web",
            "Env": "test", "prod": "true"}}});
        let table = [
            ("", true),
            ("phase=running", true),
            ("phase=stopped", false),
            ("phase!=stopped AND name:web", true),
            ("name:db", false),
            ("labels.tier=gold", true),
            ("spec.labels.tier=gold AND labels.none=", true),
            ("labels.tier!=gold", false),
            ("adopted=false AND restarts=0 AND restart_needed!=false", true),
            ("labels.none=false", false),
            ("labels.app.kubernetes.io/name=web AND spec.labels.Env=test", true),
            ("labels.app.kubernetes=", true),
            ("spec.vcpus=2", true),
            ("restart_needed=true AND restartNeeded=true", true),
            ("host=", true),
            ("name!=\"a and b=c\"", true),
            ("labels.tier!=gold,labels.Env=test", false),
            ("labels.tier!=silver,labels.Env=test", true),
            ("prod", true),
            ("test", false),
        ];
        for (filter, expected) in table {
            assert_eq!(matches(filter, &row), Ok(expected), "{filter}");
        }
        let host = json!({"name": "h1", "labels": {"topology.kubernetes.io/zone": "a"}});
        let zone = Filter::parse("labels.topology.kubernetes.io/zone=a", "novacron.v1.Host");
        assert!(zone.unwrap().matches(&host));
        let joined = ["phase!=running and name:web", "name:web OR name:db", "name=a || phase=b"];
        let error = [
            "name!=salt and pepper",
            "colour=red",
            "phase>running",
            "spec.colour=red",
            "a=1 AND b",
        ];
        for bad in joined.into_iter().chain(error).chain(["addresses!=10.0.0.5"]) {
            assert!(matches(bad, &row).is_err(), "{bad}");
        }
    }

    /// `novacron … list --help` has examples for each resource.
    #[test]
    fn filters_in_help_texts_are_understood() {
        let commands =
            <cli::Command as clap::Subcommand>::augment_subcommands(clap::Command::new("novacron"));
        let mut examples_checked = 0;
        for resource in commands.get_subcommands() {
            let words = resource.get_name().split('-').map(|it| it[..1].to_uppercase() + &it[1..]);
            let message = format!("novacron.v1.{}", words.collect::<String>());
            let options = resource.get_subcommands().flat_map(clap::Command::get_arguments);
            let is_filter = |option: &&clap::Arg| {
                option
                    .get_value_names()
                    .is_some_and(|names| names.iter().any(|it| it.eq_ignore_ascii_case("filter")))
            };
            for option in options.filter(is_filter) {
                let help = option.get_help().map(ToString::to_string).unwrap_or_default();
                // Verbs of other resources select VMs too.
                let selects_vms = help.starts_with("Instead of naming a VM");
                let message = if selects_vms { "novacron.v1.Vm" } else { &message };

                for example in help.split('`').skip(1).step_by(2) {
                    let found = Filter::parse(example, message).map_err(|refused| refused.message);
                    assert!(
                        found.is_ok(),
                        "{} list -l '{example}': {found:?}",
                        resource.get_name()
                    );
                    examples_checked += 1;
                }
            }
        }
        assert!(examples_checked >= 7, "only {examples_checked} examples were found");
    }

    #[test]
    fn strict_filter_refuses_values_that_never_occur() {
        for (filter, expected) in [
            ("phase=running AND phase!=paused AND phase:run AND name=x AND spec.firmware=", ""),
            ("phase=runing", "did you mean \"running\"?"),
            ("phase!=Running", "did you mean \"running\"?"),
            ("spec.failover=off", "use stay, rebuild, restart"),
            ("spec.encrypt!=true AND spec.vcpus!=2 AND spec.memory_mib:2", ""),
            ("spec.deletion_protection!=True", "did you mean \"true\"?"),
            ("spec.encrypt!=yes", "use true, false"),
            ("spec.vcpus!=one", "use a whole number"),
            ("spec.memory_mib!=2G", "without a unit"),
        ] {
            let checked = Filter::parse(filter, "novacron.v1.Vm").unwrap().check_values("filter");
            let message = checked.err().map(|refused| refused.message).unwrap_or_default();
            assert!(message.contains(expected), "{filter}: {message}");
            assert_eq!(message.is_empty(), expected.is_empty(), "{filter}: {message}");
        }
    }

    #[test]
    fn field_without_its_prefix_gets_a_hint() {
        let check = |filter: &str, message: &str, hint: Option<&str>| {
            let refused = Filter::parse(filter, message).unwrap_err().message;
            let found = refused.split_once("did you mean ").map(|(_, hint)| hint);
            assert_eq!(found, hint, "{refused}");
        };
        check("tier=gold", "novacron.v1.Vm", Some("the label \"labels.tier\"?"));
        check("disk=ssd", "novacron.v1.Host", Some("the label \"labels.disk\"?"));
        check("vcpus=2", "novacron.v1.Vm", Some("\"spec.vcpus\"?"));
        check("tier=gold", "novacron.v1.Operation", None);
        check("spec.tier=gold", "novacron.v1.Vm", None);
        check("phse=running", "novacron.v1.Vm", Some("\"phase\"?"));
        check("state=running", "novacron.v1.Vm", Some("\"phase\"?"));
        check("phase=stuck", "novacron.v1.Operation", Some("\"status\"?"));
        check("spec.memory_mb=1", "novacron.v1.Vm", Some("\"spec.memory_mib\"?"));
        check("app=web", "novacron.v1.Vm", Some("the label \"labels.app\"?"));
    }
}
