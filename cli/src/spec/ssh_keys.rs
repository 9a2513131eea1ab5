//! The SSH public keys that a guest gets as user data.

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    process::Stdio,
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use drivers::cloud_init::{SshKey, UnusableKey};
use serde_json::Value;

use crate::{exit::Exit, output::plain, read_text};

/// The most keys that are taken without `--ssh-key`. So many RSA keys still fit into the 16 KiB of user data at AWS.
const KEYS_MAX: usize = 16;
/// The longest wait for the SSH agent. One that was forwarded over a lost connection never responds.
const AGENT_TIMEOUT: Duration = Duration::from_secs(3);

/// A public key, and the file that it came from, or the agent.
#[derive(Debug)]
pub(crate) struct Key {
    line: SshKey,
    origin: String,
}

impl Key {
    fn parse(line: &str, origin: &str) -> Result<Key, UnusableKey> {
        let mut line: SshKey = line.parse()?;
        line.comment =
            line.comment.replace(|letter: char| letter != ' ' && !letter.is_ascii_graphic(), "?");
        Ok(Key { line, origin: plain(origin) })
    }
}

/// Reads the keys in the given files. Every line must be a key, a comment or empty.
pub(crate) fn read(files: &[PathBuf]) -> Result<Vec<Key>> {
    let mut keys = Vec::new();

    for file in files {
        let name = file.display().to_string();
        let text = read_text(file).with_context(|| format!("cannot read {name}"))?;
        let count = keys.len();

        for (number, line) in (1..).zip(text.lines().map(str::trim)) {
            if !line.is_empty() && !line.starts_with('#') {
                let refusal = |reason| Exit::Usage(format!("line {number} of {name} {reason}"));
                keys.push(Key::parse(line, &name).map_err(refusal)?);
            }
        }
        ensure!(keys.len() > count, Exit::Usage(format!("{name} {}", UnusableKey::Other)));
    }
    Ok(unique(keys))
}

/// Returns the user's keys: those of `~/.ssh/*.pub`, then those of the SSH agent.
pub(crate) async fn of_user() -> Vec<Key> {
    let home = std::env::var_os("HOME").filter(|home| !home.is_empty());
    let mut keys = home.map(|home| in_folder(&Path::new(&home).join(".ssh"))).unwrap_or_default();
    let agent = list_agent().await.unwrap_or_default();
    keys.extend(agent.lines().filter_map(|line| Key::parse(line, "the SSH agent").ok()));
    unique(keys).into_iter().take(KEYS_MAX).collect()
}

fn in_folder(folder: &Path) -> Vec<Key> {
    let files = std::fs::read_dir(folder).into_iter().flatten().flatten().map(|it| it.path());
    let is_public =
        |file: &PathBuf| file.extension().is_some_and(|it| it == "pub") && file.is_file();
    let mut keys = Vec::new();
    for file in files.filter(is_public).collect::<BTreeSet<_>>() {
        let (text, name) = (read_text(&file).unwrap_or_default(), file.display().to_string());
        keys.extend(text.lines().filter_map(|line| Key::parse(line, &name).ok()));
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
    keys.retain(|it| seen.insert(it.line.key.clone()));
    keys
}

/// Returns user data that gives the keys to the image's default user. It has no other field, since Proxmox VE passes on
/// only a few.
pub(crate) fn cloud_config(keys: &[Key]) -> String {
    let mut text = "#cloud-config\nssh_authorized_keys:\n".to_owned();
    for key in keys {
        // A JSON string is a YAML string too.
        text.push_str(&format!("  - {}\n", Value::from(key.line.to_string())));
    }
    text
}

/// Names the keys for the user.
pub(crate) fn describe(keys: &[Key]) -> String {
    let names = keys.iter().map(|key| match key.line.comment.as_str() {
        "" => key.origin.clone(),
        comment => format!("{comment} from {}", key.origin),
    });
    format!("SSH keys for the guest's default user: {}", names.collect::<Vec<_>>().join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn line_survives_as_yaml() {
        let key = format!("ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI{}", "A".repeat(43));
        let line = format!("command=\"ls -l\" {key} \"a\": #b \\ ");

        let text = cloud_config(&[Key::parse(&format!("{line}\u{1b}ü"), "id.pub").unwrap()]);
        let expected = serde_json::json!({ "ssh_authorized_keys": [format!("{line}??")] });
        assert_eq!(serde_saphyr::from_str::<Value>(&text).unwrap(), expected);
    }
}
