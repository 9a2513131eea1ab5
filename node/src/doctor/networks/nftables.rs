//! Reads the output of `nft --json list ruleset`, which libnftables-json(5) describes.

use std::collections::BTreeMap;

use serde_json::Value;

use super::ruleset::{Condition, Field, Rule, Table, Verdict};

pub(super) fn parse(json: &str) -> serde_json::Result<Vec<Table>> {
    let ruleset: Value = serde_json::from_str(json)?;
    let mut tables = BTreeMap::new();
    for object in items(&ruleset["nftables"]) {
        let Some(entry) = object.get("chain").or(object.get("rule")) else { continue };
        let (family, name) = (text(&entry["family"]), text(&entry["table"]));
        let table = tables.entry((family, name)).or_insert_with(|| {
            let (family, name) = (family.to_owned(), name.to_owned());
            Table { program: "nft", family, name, ..Table::default() }
        });
        let chain = entry.get("chain").unwrap_or(&entry["name"]);
        let chain = table.chains.entry(text(chain).to_owned()).or_default();
        if let Some(hook) = entry["hook"].as_str() {
            chain.hook = hook.to_owned();
            chain.drops_by_default = entry["policy"] == "drop";
        }
        chain.rules.extend(rules(items(&entry["expr"])));
    }
    Ok(tables.into_values().collect())
}

fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// Converts one rule. A verdict map gives a rule for each of its elements.
fn rules(statements: &[Value]) -> Vec<Rule> {
    let mut conditions = Vec::new();
    for statement in statements {
        if let Some(verdict) = verdict(statement) {
            return vec![Rule { conditions, verdict }];
        } else if let Some(map) = statement.get("vmap") {
            let Some(elements) = map["data"]["set"].as_array() else {
                conditions.push(Condition::is(Field::Unknown, ""));
                return vec![Rule { conditions, verdict: Verdict::Accept }];
            };
            let rule = |element: &Value| {
                let conditions = [conditions.clone(), compare(&map["key"], "==", &element[0])];
                Some(Rule { conditions: conditions.concat(), verdict: verdict(&element[1])? })
            };
            return elements.iter().filter_map(rule).collect();
        } else if let Some(it) = statement.get("match") {
            conditions.extend(compare(&it["left"], text(&it["op"]), &it["right"]));
        } else if statement.get("counter").or(statement.get("log")).is_none() {
            conditions.push(Condition::is(Field::Unknown, ""));
        }
    }
    Vec::new()
}

fn verdict(statement: &Value) -> Option<Verdict> {
    let (kind, argument) = statement.as_object()?.iter().next()?;
    let target = text(&argument["target"]).to_owned();
    match kind.as_str() {
        "accept" => Some(Verdict::Accept),
        "drop" | "reject" => Some(Verdict::Drop),
        "return" => Some(Verdict::Return),
        "jump" => Some(Verdict::Jump(target)),
        "goto" => Some(Verdict::Goto(target)),
        _ => None,
    }
}

/// Converts a comparison. One with a header's field also requires that the packet has this header.
fn compare(left: &Value, operator: &str, right: &Value) -> Vec<Condition> {
    let header = match text(&left["payload"]["protocol"]) {
        "" | "th" | "ether" => None,
        "ip" => Some(Condition::is(Field::Family, "ipv4")),
        "ip6" => Some(Condition::is(Field::Family, "ipv6")),
        protocol => Some(Condition::is(Field::Protocol, protocol)),
    };
    let keys = [&left["meta"]["key"], &left["ct"]["key"], &left["payload"]["field"]];
    let field = match keys.map(text) {
        _ if !["==", "!=", "in"].contains(&operator) => Field::Unknown,
        ["iif" | "iifname", ..] => Field::InDevice,
        ["oif" | "oifname", ..] => Field::OutDevice,
        ["nfproto", ..] => Field::Family,
        ["l4proto", ..] | [.., "protocol" | "nexthdr"] => Field::Protocol,
        [_, "state" | "status", _] => Field::State,
        [.., "saddr"] => Field::Source,
        [.., "daddr"] => Field::Destination,
        [.., "dport"] => Field::Port,
        _ => Field::Unknown,
    };
    let comparison = Condition { field, values: values(right), is_negated: operator == "!=" };
    header.into_iter().chain([comparison]).collect()
}

fn values(value: &Value) -> Vec<String> {
    let plain = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    if let Some(elements) = value.get("set").unwrap_or(value).as_array() {
        elements.iter().flat_map(values).collect()
    } else if let Some(prefix) = value.get("prefix") {
        vec![format!("{}/{}", plain(&prefix["addr"]), prefix["len"])]
    } else if let Some(range) = value.get("range") {
        vec![format!("{}-{}", plain(&range[0]), plain(&range[1]))]
    } else if let Some(commented) = value.get("elem") {
        values(&commented["val"])
    } else {
        vec![plain(value)]
    }
}
