//! Labels and selectors from flags.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};

use crate::exit::Exit;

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
            if conditions(text).len() > 1 {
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
    let texts: Vec<_> = texts.iter().map(|text| with_tag_value(text)).collect();
    read_labels(&split_selector(&texts)?, labels)
}

/// Spells a tag out: `prod` is `prod=true`. Other text is returned as it is.
pub(crate) fn with_tag_value(text: &str) -> String {
    let is_word = text.chars().all(|it| it.is_ascii_alphanumeric() || "._-/".contains(it));
    if is_word && !text.is_empty() && !text.ends_with('-') {
        format!("{text}=true")
    } else {
        text.to_owned()
    }
}

/// Like [`change_labels`], for labels that an object must all have.
pub(crate) fn change_selector(texts: &[String], labels: &mut Labels) -> Result<()> {
    change_labels(&split_selector(texts)?, labels)
}

fn split_selector(texts: &[String]) -> Result<Vec<String>, Exit> {
    let all: Vec<_> = texts.iter().flat_map(|text| conditions(text)).map(str::to_owned).collect();
    match key_with_two_values(&all) {
        Some(key) => Err(Exit::Usage(format!(
            "nothing has two values of the label {key}, so this would select nothing; name one value"
        ))),
        None => Ok(all),
    }
}

/// Splits `a=1,b=2` and `a=1 AND b=2`. A comma in a value stays, as in `a=1,2`.
fn conditions(text: &str) -> Vec<&str> {
    let parts: Vec<_> =
        text.split(" AND ").flat_map(|part| part.split(',')).map(str::trim).collect();
    if parts.len() > 1 && parts.iter().all(|part| part.contains('=')) { parts } else { vec![text] }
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
        let table: [(&[&str], Option<&str>); 9] = [
            (&["prod"], Some("prod:true")),
            (&["tier=gold", "app=db"], Some("app:db tier:gold")),
            (&["tier=gold, app=db"], Some("app:db tier:gold")),
            (&["tier=gold AND app=db"], Some("app:db tier:gold")),
            (&["ports=80,443"], Some("ports:80,443")),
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
