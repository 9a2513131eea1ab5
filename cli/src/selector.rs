//! Reads what users type after `-l`.

use proto::selector::Selector;

use crate::exit::Exit;

/// Reads a selector for a list.
pub(crate) fn parse(text: &str) -> Result<Selector, Exit> {
    text.parse().map_err(|problem| Exit::Usage(format!("the selector is not valid: {problem}")))
}

/// Reads a selector for a change, which an unset shell variable must not widen.
pub(crate) fn parse_for_change(text: &str) -> Result<Selector, Exit> {
    let selector = parse(text)?;
    selector.ensure_complete().map_err(|problem| Exit::Usage(format!("the selector {problem}")))?;
    Ok(selector)
}
