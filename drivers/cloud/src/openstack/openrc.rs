//! Parses an `openrc` file, the script of `export OS_…=…` lines from OpenStack's dashboard. It is never executed.

use std::{collections::BTreeMap, iter::Peekable, str::Chars};

use super::credentials::Parsed;
use crate::InputError;

/// Whether a text sets one of OpenStack's variables.
pub(super) fn is_openrc(text: &str) -> bool {
    text.lines().any(|line| parse_assignment(line).is_some())
}

/// Reads all variables.
pub(super) fn read(text: &str) -> Result<Parsed, InputError> {
    let mut fields = BTreeMap::new();
    let assignments = text.lines().filter_map(parse_assignment);
    // The path is unused, and may need a shell: `$HOME/ca.pem`.
    for (name, value) in assignments.filter(|(name, _)| *name != "CACERT") {
        // Projects were called tenants.
        let field = name.to_ascii_lowercase().replace("tenant_", "project_");
        let value = unquote(value)
            .map_err(|reason| InputError(format!("{} {reason}", variable_name(&field))))?;
        fields.insert(field, value);
    }
    let region = fields.remove("region_name").filter(|region| !region.is_empty());
    Ok(Parsed { fields, region, field_spelling: variable_name })
}

fn variable_name(field: &str) -> String {
    format!("OS_{}", field.to_ascii_uppercase())
}

/// Splits an assignment into the variable's name, without `OS_`, and its raw value.
fn parse_assignment(line: &str) -> Option<(&str, &str)> {
    let line = line.trim();
    let line = line.strip_prefix("export ").unwrap_or(line).trim_start();
    line.strip_prefix("OS_")?.split_once('=')
}

/// Parses one word with shell quoting.
fn unquote(text: &str) -> Result<String, &'static str> {
    let (mut word, mut rest) = (String::new(), text.chars().peekable());
    while let Some(ch) = rest.next_if(|ch| !ch.is_whitespace() && *ch != ';') {
        match ch {
            '\'' => read_single_quoted(&mut word, &mut rest)?,
            '"' => read_double_quoted(&mut word, &mut rest)?,
            '\\' => word.extend(rest.next()),
            _ => word.push(reject_expansion(ch)?),
        }
    }
    Ok(word)
}

const UNCLOSED_QUOTE: &str = "has a quote that is not closed";

fn read_single_quoted(word: &mut String, rest: &mut Peekable<Chars>) -> Result<(), &'static str> {
    loop {
        match rest.next().ok_or(UNCLOSED_QUOTE)? {
            '\'' => return Ok(()),
            ch => word.push(ch),
        }
    }
}

fn read_double_quoted(word: &mut String, rest: &mut Peekable<Chars>) -> Result<(), &'static str> {
    loop {
        match rest.next().ok_or(UNCLOSED_QUOTE)? {
            '"' => return Ok(()),
            // Before any other character, a backslash is literal.
            '\\' => word.push(rest.next_if(|ch| "\"\\$`".contains(*ch)).unwrap_or('\\')),
            ch => word.push(reject_expansion(ch)?),
        }
    }
}

/// Accepts a literal character. Refuses `$` and backquotes, which only a shell can expand, as for a password prompt.
fn reject_expansion(ch: char) -> Result<char, &'static str> {
    if matches!(ch, '$' | '`') {
        return Err(
            "gets its value only when a shell runs the file: write the value itself there, in single quotes",
        );
    }
    Ok(ch)
}
