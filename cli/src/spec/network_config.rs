//! Reads a cloud-init network configuration and checks it. A guest with a wrong one has no network, so the user cannot
//! log in to find the mistake.

use std::path::Path;

use anyhow::{Context, Result};
use serde_json::Value;

use super::user_data;
use crate::{
    exit::Exit,
    manifest::{LineError, find_unusual_space},
    text::read_text,
};

/// Reads and checks a file, and prints any warning.
pub(super) fn read_and_check(path: &Path) -> Result<String> {
    let text = read_text(path).with_context(|| format!("cannot read {}", path.display()))?;
    let text = without_outer_key(&text).unwrap_or(text);
    user_data::report(path, check(&text))?;
    Ok(text)
}

/// Refuses a network configuration that the host of a Windows VM could not translate.
pub(crate) fn check_for_windows(spec: &client::v1::VmSpec) -> Result<(), Exit> {
    if spec.os != "windows" || spec.network_config.is_empty() {
        return Ok(());
    }

    let macs = vec![String::new(); spec.nics.len()];
    let translated = drivers::config_drive::network_data(&spec.network_config, &macs);
    translated
        .map(drop)
        .map_err(|reason| Exit::Usage(format!("the network configuration is unusable: {reason}")))
}

fn parse(text: &str) -> Value {
    serde_saphyr::from_str(text).unwrap_or_default()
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

/// Returns a warning if cloud-init would not understand the configuration.
///
/// # Errors
/// If it is not a single valid YAML document.
pub(crate) fn check(text: &str) -> Result<Option<String>, LineError> {
    if text.trim().is_empty() {
        return Ok(None);
    }
    user_data::check_yaml(text)?;
    if let Some(space) = find_unusual_space(text) {
        return Err(space);
    }
    let outer = parse(text);
    let config = outer.get("network").unwrap_or(&outer);
    let warning = if has_outer_key(&outer) {
        "cloud-init before 22.2 fails on the outer `network:`; remove it"
    } else if config["version"] == 1 || config["version"] == 2 || config["config"] == "disabled" {
        return Ok(None);
    } else {
        "it has neither `version: 1` nor `version: 2`, so the guest may have no network"
    };
    Ok(Some(warning.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn configurations_that_leave_the_guest_offline_are_reported() {
        // A configuration, and a part of the warning or the error; empty for neither.
        for (text, part) in [
            ("", ""),
            ("version: 2\nethernets: {}\n", ""),
            ("network:\n  version: 1\n  config: []\n", ""),
            ("network: {config: disabled}\n", ""),
            ("network: {version: 2}\n", "the outer `network:`"),
            ("#cloud-config\npackages: [nginx]\n", "neither `version: 1`"),
            ("auto eth0\niface eth0 inet dhcp\n", "neither `version: 1`"),
            ("version: 2\nethernets:\n  a: {addresses: [192.0.2.1/24}\n", "line "),
            ("version: 2\nethernets:\n\u{a0}\u{a0}a: {}\n", "line 3: there is a no-break space"),
        ] {
            let found = check(text).map_or_else(|it| it.to_string(), Option::unwrap_or_default);
            assert!(found.contains(part) && found.is_empty() == part.is_empty(), "{text}: {found}");
        }
    }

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
