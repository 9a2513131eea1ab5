//! Parses an `openrc` file, the script of `export OS_…=…` lines from OpenStack's dashboard. It is never executed.

use std::{collections::BTreeMap, iter::Peekable, str::Chars};

use super::credentials::Found;
use crate::Problem;

/// Whether a text sets one of OpenStack's variables.
pub(super) fn is_one(text: &str) -> bool {
    text.lines().any(|line| assignment(line).is_some())
}

/// Reads all variables.
pub(super) fn read(text: &str) -> Result<Found, Problem> {
    let mut fields = BTreeMap::new();
    for (name, value) in text.lines().filter_map(assignment) {
        // Projects were called tenants.
        let field = name.to_ascii_lowercase().replace("tenant_", "project_");
        let value = unquote(value).map_err(|why| Problem(format!("{} {why}", spell(&field))))?;
        fields.insert(field, value);
    }
    let region = fields.remove("region_name").filter(|region| !region.is_empty());
    Ok(Found { fields, region, spell })
}

fn spell(field: &str) -> String {
    format!("OS_{}", field.to_ascii_uppercase())
}

/// Splits an assignment into the variable's name, without `OS_`, and its raw value.
fn assignment(line: &str) -> Option<(&str, &str)> {
    let line = line.trim();
    let line = line.strip_prefix("export ").unwrap_or(line).trim_start();
    line.strip_prefix("OS_")?.split_once('=')
}

/// Parses one word with shell quoting.
fn unquote(text: &str) -> Result<String, &'static str> {
    let (mut word, mut rest) = (String::new(), text.chars().peekable());
    while let Some(sign) = rest.next_if(|sign| !sign.is_whitespace() && *sign != ';') {
        match sign {
            '\'' => literal(&mut word, &mut rest)?,
            '"' => quoted(&mut word, &mut rest)?,
            '\\' => word.extend(rest.next()),
            _ => word.push(plain(sign)?),
        }
    }
    Ok(word)
}

const OPEN: &str = "has a quote that is not closed";

fn literal(word: &mut String, rest: &mut Peekable<Chars>) -> Result<(), &'static str> {
    loop {
        match rest.next().ok_or(OPEN)? {
            '\'' => return Ok(()),
            sign => word.push(sign),
        }
    }
}

fn quoted(word: &mut String, rest: &mut Peekable<Chars>) -> Result<(), &'static str> {
    loop {
        match rest.next().ok_or(OPEN)? {
            '"' => return Ok(()),
            // Before any other character, a backslash is literal.
            '\\' => word.push(rest.next_if(|sign| "\"\\$`".contains(*sign)).unwrap_or('\\')),
            sign => word.push(plain(sign)?),
        }
    }
}

/// Accepts a literal character. Refuses `$` and backquotes, which only a shell can expand, as for a password prompt.
fn plain(sign: char) -> Result<char, &'static str> {
    if matches!(sign, '$' | '`') {
        return Err(
            "gets its value only when a shell runs the file: write the value itself there, in single quotes",
        );
    }
    Ok(sign)
}
