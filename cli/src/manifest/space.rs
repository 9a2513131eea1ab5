//! Detects Unicode spaces in YAML that look like ordinary ones.

use super::tree::LineError;

/// Finds the first unusual space where YAML needs an ordinary one, as in text copied from a web page.
pub(crate) fn find_unusual_space(text: &str) -> Option<LineError> {
    let is_unusual = |c: char| {
        matches!(c, '\u{200b}' | '\u{feff}') || (c.is_whitespace() && !matches!(c, ' ' | '\t'))
    };
    text.lines().enumerate().find_map(|(index, line)| {
        let space = line.chars().find(|c| is_unusual(*c))?;
        let before = line.split(space).next()?.trim();
        let place = match before {
            "" => "at the start of the line".to_owned(),
            before if before.ends_with([':', '-']) => format!("after `{before}`"),
            _ => return None,
        };
        let name = match space {
            '\u{a0}' => "a no-break space".to_owned(),
            space => format!("the unusual space U+{:04X}", u32::from(space)),
        };
        let text = format!("there is {name} {place}; type an ordinary space instead");
        Some(LineError { line: index + 1, text })
    })
}
