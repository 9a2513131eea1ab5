//! The SSH public keys that a guest gets as user data.

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    process::Stdio,
    time::Duration,
};

use anyhow::{Context, Result};
use serde_json::Value;

use crate::{exit::Exit, output::plain, read_text};

/// The most keys that are taken without `--ssh-key`. So many RSA keys still fit into the 16 KiB of user data at AWS.
const KEYS_MAX: usize = 16;
/// The longest wait for the SSH agent. One that was forwarded over a lost connection never responds.
const AGENT_TIMEOUT: Duration = Duration::from_secs(3);

/// A public key.
#[derive(Debug)]
pub(crate) struct Key {
    /// Its type and its data in base64.
    key: String,
    comment: String,
    /// The file that it came from, or the agent.
    origin: String,
}

impl Key {
    /// Parses a line of a `.pub` file. Certificates are no keys for `authorized_keys`.
    fn parse(line: &str, origin: &str) -> Option<Key> {
        let mut words = line.split_whitespace();
        let (kind, data) = (words.next()?, words.next()?);
        let is_known = ["ssh-", "ecdsa-sha2-", "sk-"].iter().any(|start| kind.starts_with(start));
        let is_base64 = data.bytes().all(|it| it.is_ascii_alphanumeric() || b"+/=".contains(&it));
        // The data begins with the length of the type's name, in four bytes.
        if !is_known || kind.contains("-cert-") || !is_base64 || !data.starts_with("AAAA") {
            return None;
        }
        let comment = words.collect::<Vec<_>>().join(" ");
        let comment = comment.replace(|it: char| it != ' ' && !it.is_ascii_graphic(), "?");
        Some(Key { key: format!("{kind} {data}"), comment, origin: plain(origin) })
    }
}

/// Reads the keys in the given files. Every line must be a key, a comment or empty.
pub(crate) fn read(files: &[PathBuf]) -> Result<Vec<Key>> {
    let mut keys = Vec::new();
    for file in files {
        let name = file.display().to_string();
        let text = read_text(file).with_context(|| format!("cannot read {name}"))?;
        let lines = text.lines().map(str::trim).filter(|it| !it.is_empty() && !it.starts_with('#'));
        let found: Option<Vec<Key>> = lines.map(|line| Key::parse(line, &name)).collect();
        // The file may be a private key, so the message quotes none of it.
        keys.extend(found.filter(|found| !found.is_empty()).ok_or_else(|| {
            Exit::Usage(format!(
                "{name} is not an SSH public key; give a file such as ~/.ssh/id_ed25519.pub"
            ))
        })?);
    }
    Ok(unique(keys))
}

/// Returns the user's keys: those of `~/.ssh/*.pub`, then those of the SSH agent.
pub(crate) async fn of_user() -> Vec<Key> {
    let home = std::env::var_os("HOME").filter(|home| !home.is_empty());
    let mut keys = home.map(|home| in_folder(&Path::new(&home).join(".ssh"))).unwrap_or_default();
    let agent = list_agent().await.unwrap_or_default();
    keys.extend(agent.lines().filter_map(|line| Key::parse(line, "the SSH agent")));
    unique(keys).into_iter().take(KEYS_MAX).collect()
}

fn in_folder(folder: &Path) -> Vec<Key> {
    let files = std::fs::read_dir(folder).into_iter().flatten().flatten().map(|it| it.path());
    let is_public =
        |file: &PathBuf| file.extension().is_some_and(|it| it == "pub") && file.is_file();
    let mut keys = Vec::new();
    for file in files.filter(is_public).collect::<BTreeSet<_>>() {
        let (text, name) = (read_text(&file).unwrap_or_default(), file.display().to_string());
        keys.extend(text.lines().filter_map(|line| Key::parse(line, &name)));
    }
    keys
}

/// Returns the agent's keys, one per line; `None` without an agent or without `ssh-add`.
async fn list_agent() -> Option<String> {
    std::env::var_os("SSH_AUTH_SOCK").filter(|socket| !socket.is_empty())?;
    let mut command = tokio::process::Command::new("ssh-add");
    command.arg("-L").stdin(Stdio::null());
    let output = plumbing::run_async(&mut command, AGENT_TIMEOUT).await.ok()?;
    Some(String::from_utf8_lossy(&output.stdout).into_owned())
}

fn unique(mut keys: Vec<Key>) -> Vec<Key> {
    let mut seen = BTreeSet::new();
    keys.retain(|it| seen.insert(it.key.clone()));
    keys
}

/// Returns user data that gives the keys to the image's default user. It has no other field, since Proxmox VE passes on
/// only a few.
pub(crate) fn cloud_config(keys: &[Key]) -> String {
    let mut text = "#cloud-config\nssh_authorized_keys:\n".to_owned();
    for Key { key, comment, .. } in keys {
        // A JSON string is a YAML string too.
        text.push_str(&format!("  - {}\n", Value::from(format!("{key} {comment}").trim_end())));
    }
    text
}

/// Names the keys for the user.
pub(crate) fn describe(keys: &[Key]) -> String {
    let names = keys.iter().map(|key| match key.comment.as_str() {
        "" => key.origin.clone(),
        comment => format!("{comment} from {}", key.origin),
    });
    format!("SSH keys for the guest's default user: {}", names.collect::<Vec<_>>().join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_public_keys_become_user_data() {
        // A line, and the entry in `ssh_authorized_keys`.
        for (line, expected) in [
            ("ssh-ed25519 AAAAC3Nz zoe@laptop", Some("ssh-ed25519 AAAAC3Nz zoe@laptop")),
            ("ecdsa-sha2-nistp256\tAAAAE2Vj+/= \r", Some("ecdsa-sha2-nistp256 AAAAE2Vj+/=")),
            ("ssh-rsa AAAAB3Nz \"a\": #b \\ \u{1b}ü", Some("ssh-rsa AAAAB3Nz \"a\": #b \\ ??")),
            ("ssh-ed25519-cert-v01@openssh.com AAAAIHNz zoe", None),
            ("command=\"ls\" ssh-rsa AAAAB3Nz", None),
            ("-----BEGIN OPENSSH PRIVATE KEY-----", None),
            ("The agent has no identities.", None),
            ("ssh-rsa", None),
        ] {
            let found = Key::parse(line, "id.pub").map(|key| cloud_config(&[key]));
            let found = found.map(|text| serde_saphyr::from_str::<Value>(&text).unwrap());
            let expected = expected.map(|key| serde_json::json!({ "ssh_authorized_keys": [key] }));
            assert_eq!(found, expected, "{line}");
        }
    }
}
