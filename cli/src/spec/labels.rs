//! Labels and selectors from flags.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use proto::selector::{Comparison, LABEL_PREFIX};

use crate::{exit::Exit, selector};

type Labels = BTreeMap<String, String>;

/// Adds labels of the form `key=value`.
pub(crate) fn read_labels(texts: &[String], labels: &mut Labels) -> Result<()> {
    ensure!(texts.iter().all(|text| text.contains('=')), "a label is KEY=VALUE");
    change_labels(texts, labels)
}

/// Applies changes to labels: `key=value` sets one, `key` sets it to `true`, and `key-` removes it.
pub(crate) fn change_labels(texts: &[String], labels: &mut Labels) -> Result<()> {
    if let Some(key) = key_with_two_values(texts) {
        eprintln!("warning: the label {key} is given two values, and keeps the last");
    }
    for text in texts {
        if let Some((key, value)) = text.split_once('=') {
            if has_several_labels(text) {
                eprintln!(
                    "warning: the label {key} gets the value {value:?}; for several labels, repeat the option"
                );
            }
            labels.insert(key.to_owned(), value.to_owned());
        } else if let Some(key) = text.strip_suffix('-') {
            ensure!(!key.is_empty(), "a label is KEY=VALUE, or KEY- to remove it");
            labels.remove(key);
        } else {
            ensure!(!text.is_empty(), "a label is KEY=VALUE, or KEY- to remove it");
            labels.insert(text.clone(), "true".to_owned());
        }
    }
    Ok(())
}

/// Adds labels that an object must all have.
pub(crate) fn read_selector(texts: &[String], labels: &mut Labels) -> Result<()> {
    let mut given = Labels::new();

    for text in texts {
        for term in selector::parse_for_change(text)?.0 {
            let problem = format!("`{term}` cannot select here; use KEY=VALUE, or a tag");
            ensure!(term.comparison == Comparison::Equals, Exit::Usage(problem));

            let key = term.key.strip_prefix(LABEL_PREFIX).unwrap_or(&term.key);
            let value = term.value.unwrap_or_default();
            let problem = format!(
                "nothing has two values of the label {key}, so this would select nothing; name one value"
            );
            let other = given.insert(key.to_owned(), value.clone());
            ensure!(other.is_none_or(|other| other == value), Exit::Usage(problem));
        }
    }

    labels.extend(given);
    Ok(())
}

/// Reads the labels of a `set`. If any is given, they replace the old ones; `KEY-` only removes that one.
pub(crate) fn replace_selector(typed: &[String], labels: &mut Labels) -> Result<()> {
    let is_removal = |label: &String| label.ends_with('-') && !label.contains('=');
    if typed.iter().any(is_removal) {
        return change_selector(typed, labels);
    }

    if !typed.is_empty() {
        labels.clear();
    }
    read_selector(typed, labels)
}

/// Like [`read_selector`], but `key-` removes a label.
pub(crate) fn change_selector(texts: &[String], labels: &mut Labels) -> Result<()> {
    let (removals, selectors): (Vec<_>, Vec<_>) =
        texts.iter().cloned().partition(|text| text.ends_with('-') && !text.contains('='));

    change_labels(&removals, labels)?;
    read_selector(&selectors, labels)
}

/// Whether a value seems to have further labels, as in `a=1,b=2`.
fn has_several_labels(text: &str) -> bool {
    selector::parse(text).is_ok_and(|selector| selector.0.len() > 1)
}

fn key_with_two_values(texts: &[String]) -> Option<&str> {
    let mut seen = BTreeMap::new();
    let mut pairs = texts.iter().filter_map(|text| text.split_once('='));
    pairs
        .find(|(key, value)| seen.insert(*key, *value).is_some_and(|it| it != *value))
        .map(|it| it.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn selector_has_one_value_for_each_key() {
        let table: [(&[&str], Option<&str>); _] = [
            (&["prod"], Some("prod:true")),
            (&["tier=gold", "app=db"], Some("app:db tier:gold")),
            (&["tier=gold, app=db"], Some("app:db tier:gold")),
            (&["tier=gold AND app=db"], Some("app:db tier:gold")),
            (&["labels.tier=gold"], Some("tier:gold")),
            (&["ports=\"80,443\""], Some("ports:80,443")),
            (&["ports=80,443"], None),
            (&["tier!=gold"], None),
            (&["tier="], None),
            (&[""], None),
            (&["tier=gold", "tier=gold"], Some("tier:gold")),
            (&["tier=gold", "tier=silver"], None),
            (&["tier=gold,tier=silver"], None),
            (&["tier-"], None),
        ];
        for (texts, expected) in table {
            let texts: Vec<_> = texts.iter().map(|text| (*text).to_owned()).collect();
            let mut labels = Labels::new();
            let found = read_selector(&texts, &mut labels).ok().map(|()| {
                labels
                    .iter()
                    .map(|(key, value)| format!("{key}:{value}"))
                    .collect::<Vec<_>>()
                    .join(" ")
            });
            assert_eq!(found.as_deref(), expected, "{texts:?}");
        }
    }
}
