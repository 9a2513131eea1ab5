//! Checks user data and network configurations as cloud-init and sshd read them. Both drop in silence what they cannot
//! read, and nobody can then log in to the guest to find the mistake.
//!
//! No message quotes the data, which may have passwords.

mod ssh_key;
mod yaml;

pub use ssh_key::{SshKey, UnusableKey};
pub use yaml::{LineError, find_unusual_space};

use std::io::Read;

use yaml::{Scalar, Step};

/// The beginnings that cloud-init knows, in any letter case and after any white space.
const PREFIXES: [&str; 6] =
    ["#cloud-config", "#!", "#include", "#cloud-boothook", "#part-handler", "## template: jinja"];
/// Keys by which a cloud-config is known without its first line.
const CONFIG_KEYS: [&str; 6] =
    ["packages:", "runcmd:", "bootcmd:", "write_files:", "chpasswd:", "ssh_authorized_keys:"];
/// The most that is checked of packed user data.
const UNPACKED_BYTES_MAX: usize = 1 << 20;

/// The result of a check that has found no certain fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// cloud-init reads it.
    Read,
    /// It works only with some guests, for this reason.
    Doubtful(&'static str),
}

/// Checks user data.
///
/// # Errors
/// If it is meant for cloud-init, which would drop it or one of its SSH keys.
pub fn check_user_data(data: &[u8]) -> Result<Verdict, LineError> {
    const FOREIGN: Verdict = Verdict::Doubtful(
        "cloud-init ignores its user data, which begins with neither `#cloud-config` nor `#!`",
    );

    let mut unpacked = Vec::new();
    let data = if data.starts_with(b"\x1f\x8b") {
        let mut gzip = flate2::read::MultiGzDecoder::new(data).take(UNPACKED_BYTES_MAX as u64);
        match gzip.read_to_end(&mut unpacked) {
            Ok(UNPACKED_BYTES_MAX) => return Ok(Verdict::Read),
            Ok(_) => &unpacked,
            Err(_) => return Err(LineError::new(1, "it cannot be unpacked; pack it again")),
        }
    } else {
        data
    };
    let Ok(text) = std::str::from_utf8(data) else { return Ok(FOREIGN) };

    let head = text.trim_start().chars().take(4_096).collect::<String>().to_lowercase();
    if head.contains("mime-version:") {
        return Ok(Verdict::Read);
    }
    if head.starts_with("#cloud-config") && !head.starts_with("#cloud-config-") {
        return check_cloud_config(text);
    }
    if head.is_empty() || PREFIXES.iter().any(|prefix| head.starts_with(prefix)) {
        return Ok(Verdict::Read);
    }

    // Ignition, Talos and cloudbase-init have formats of their own.
    let is_of_config = |line: &str| {
        let line = line.trim_start_matches('\u{feff}');
        line.replace(' ', "") == "#cloud-config"
            || CONFIG_KEYS.iter().any(|key| line.starts_with(key))
    };
    if text.lines().any(is_of_config) {
        let remedy =
            "cloud-init would ignore it all; begin with `#cloud-config`, and nothing before that";
        return Err(LineError::new(1, remedy));
    }
    Ok(FOREIGN)
}

fn check_cloud_config(text: &str) -> Result<Verdict, LineError> {
    yaml::visit_scalars(text, |Scalar { path, text, line, .. }| {
        let is_keys = |key: &str| key.replace('-', "_") == "ssh_authorized_keys";
        match path {
            [Step::Key(key)] if is_keys(key) && !matches!(text, "" | "~" | "null") => Err(
                LineError::new(line, "ssh_authorized_keys must be a list; put `- ` before the key"),
            ),
            [Step::Key(key), Step::Item] if is_keys(key) => check_keys(text, line),
            [Step::Key(users), _, Step::Key(key), Step::Item]
                if users == "users" && is_keys(key) =>
            {
                check_keys(text, line)
            }
            _ => Ok(()),
        }
    })?;

    // In a script or a file's content, the space may be meant.
    Ok(match find_unusual_space(text) {
        Some(_) => Verdict::Doubtful(
            "its user data has a no-break space, or a similar one, where YAML needs an ordinary space",
        ),
        None => Verdict::Read,
    })
}

fn check_keys(text: &str, line: usize) -> Result<(), LineError> {
    for key in text.lines().map(str::trim).filter(|key| !key.is_empty() && !key.starts_with('#')) {
        key.parse::<SshKey>().map_err(|reason| LineError::new(line, format!("this {reason}")))?;
    }
    Ok(())
}

/// Checks a network configuration.
///
/// # Errors
/// If the guest would have no network.
pub fn check_network_config(text: &str) -> Result<Verdict, LineError> {
    if text.trim().is_empty() {
        return Ok(Verdict::Read);
    }
    if let Some(space) = find_unusual_space(text) {
        return Err(space);
    }

    let mut verdict = None;
    yaml::visit_scalars(text, |Scalar { path, text, line, is_plain }| {
        let is_mac =
            |step: &Step| matches!(step, Step::Key(key) if key.replace('_', "") == "macaddress");
        if is_plain && path.last().is_some_and(is_mac) && yaml::is_base_60(text) {
            return Err(LineError::new(
                line,
                "cloud-init takes this MAC address for a number; put it in quotes",
            ));
        }

        let (key, is_nested) = match path {
            [Step::Key(key)] => (key.as_str(), false),
            [Step::Key(outer), Step::Key(key)] if outer == "network" => (key.as_str(), true),
            _ => return Ok(()),
        };
        match (key, text) {
            ("version", "2") if is_nested => {
                verdict = Some(Verdict::Doubtful(
                    "cloud-init before 22.2 fails on the outer `network:` of its network configuration",
                ));
            }
            ("version", "1" | "2") | ("config", "disabled") => verdict = Some(Verdict::Read),
            _ => {}
        }
        Ok(())
    })?;

    verdict
        .ok_or_else(|| LineError::new(1, "it has neither `version: 1` nor `version: 2`; add one"))
}

#[cfg(test)]
mod tests;
