//! Reads the table `filter` from the output of `iptables-save`. `nft` shows neither the legacy tables nor the options
//! of iptables' matches.

use super::ruleset::{Condition, Field, Rule, Table, Verdict};

/// `program` is `iptables` or `ip6tables`. Returns `None` if there is no such table.
pub(super) fn parse(program: &'static str, text: &str) -> Option<Table> {
    let family = program.trim_end_matches("tables").to_owned();
    let mut table = Table { program, family, name: "filter".to_owned(), ..Table::default() };
    let lines = text.lines().skip_while(|line| *line != "*filter");
    for line in lines.take_while(|line| *line != "COMMIT") {
        // Only comments and log prefixes are quoted.
        let unquoted: String = line.replace("\\\"", "").split('"').step_by(2).collect();
        match unquoted.split_whitespace().collect::<Vec<_>>()[..] {
            ["-A", chain, ref options @ ..] => {
                table.chains.entry(chain.to_owned()).or_default().rules.extend(rule(options));
            }
            [name, policy, ..] if name.starts_with(':') => {
                let chain = table.chains.entry(name[1..].to_owned()).or_default();
                if policy != "-" {
                    chain.hook = name[1..].to_lowercase();
                    chain.drops_by_default = policy == "DROP";
                }
            }
            _ => {}
        }
    }
    (!table.chains.is_empty()).then_some(table)
}

/// Returns `None` for a rule that only counts.
fn rule(words: &[&str]) -> Option<Rule> {
    let mut conditions = Vec::new();
    for (index, option) in words.iter().enumerate().filter(|(_, word)| word.starts_with('-')) {
        let value = words.get(index + 1).copied().unwrap_or_default();
        let (field, value) = match *option {
            "-j" => return Some(Rule { conditions, verdict: verdict(value) }),
            "-g" => return Some(Rule { conditions, verdict: Verdict::Goto(value.to_owned()) }),
            "-m" | "--comment" => continue,
            "-i" => (Field::InDevice, value.replace('+', "*")),
            "-o" => (Field::OutDevice, value.replace('+', "*")),
            "-s" => (Field::Source, value.to_owned()),
            "-d" => (Field::Destination, value.to_owned()),
            "-p" => (Field::Protocol, value.to_owned()),
            "--dport" | "--dports" => (Field::Port, value.replace(':', "-")),
            "--dst-type" => (Field::DestinationType, value.to_lowercase()),
            "--ctstate" | "--state" => (Field::State, value.to_lowercase()),
            _ => (Field::Unknown, String::new()),
        };
        let values = value.split(',').map(str::to_owned).collect();
        conditions.push(Condition { field, values, is_negated: words[..index].ends_with(&["!"]) });
    }
    None
}

fn verdict(target: &str) -> Verdict {
    match target {
        "ACCEPT" => Verdict::Accept,
        "DROP" | "REJECT" => Verdict::Drop,
        "RETURN" => Verdict::Return,
        chain => Verdict::Jump(chain.to_owned()),
    }
}
