//! Reads a file with a cloud-init network configuration. The cluster checks it.

use std::path::Path;

use anyhow::{Context, Result};
use serde_json::Value;

use crate::text::read_text;

pub(super) fn read(path: &Path) -> Result<String> {
    let text = read_text(path).with_context(|| format!("cannot read {}", path.display()))?;
    Ok(without_outer_key(&text).unwrap_or(text))
}

fn parse(text: &str) -> Value {
    drivers::config_drive::load(text).unwrap_or_default()
}

/// Whether it is of version 2 and under `network:`, as in netplan's files. cloud-init before 22.2 fails on that.
fn has_outer_key(config: &Value) -> bool {
    config["network"]["version"] == 2
}

/// Blanks the line `network:`. The rest keeps its indentation and line numbers, and no value is rewritten.
fn without_outer_key(text: &str) -> Option<String> {
    let config = parse(text);
    let lines = text.lines().map(|line| if line.trim_end() == "network:" { "" } else { line });
    let inner = lines.collect::<Vec<_>>().join("\n") + "\n";
    (has_outer_key(&config) && parse(&inner) == config["network"]).then_some(inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn netplan_files_lose_their_outer_key() {
        for (text, expected) in [
            (
                "# a\nnetwork:\n  version: 2\n  vlans: {}\n",
                Some("# a\n\n  version: 2\n  vlans: {}\n"),
            ),
            ("network:\n  version: 1\n", None),
            ("network: {version: 2}\n", None),
            ("version: 2\n", None),
        ] {
            assert_eq!(without_outer_key(text).as_deref(), expected, "{text}");
        }
    }
}
