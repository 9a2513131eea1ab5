//! A line of `authorized_keys`.

use std::{fmt, str::FromStr};

use base64::{Engine, engine::general_purpose::STANDARD};

/// A public key whose data is whole.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SshKey {
    /// What limits it, such as `no-pty`; often empty.
    pub options: String,
    /// Its type, a space, and its data in Base64.
    pub key: String,
    /// The rest of the line.
    pub comment: String,
}

/// Why sshd would skip a line. The message lacks its subject.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum UnusableKey {
    /// It must not leave its owner's machine.
    #[error("is a private key; use the public one, from the file that ends in .pub")]
    Private,
    /// PuTTY and some appliances write this form, of RFC 4716.
    #[error("is a key in PuTTY's form; convert it with `ssh-keygen -i -f FILE`")]
    Rfc4716,
    /// sshd trusts those through their authority.
    #[error("is a certificate; use its key, or that of its authority after `cert-authority`")]
    Certificate,
    /// Its data is not that of its type.
    #[error("is an SSH key that was cut off or changed; copy it again")]
    Damaged,
    /// Anything else, such as the path of a key.
    #[error("is not an SSH public key; use the content of a file such as ~/.ssh/id_ed25519.pub")]
    Other,
}

impl FromStr for SshKey {
    type Err = UnusableKey;

    fn from_str(line: &str) -> Result<SshKey, UnusableKey> {
        let line = line.trim();
        if (line.starts_with("--") && line.contains("PRIVATE KEY"))
            || line.starts_with("PuTTY-User-Key-File")
        {
            return Err(UnusableKey::Private);
        }
        if line.starts_with("---- BEGIN SSH2 PUBLIC KEY") {
            return Err(UnusableKey::Rfc4716);
        }

        let (options, rest) = if has_key_type(line) { ("", line) } else { split_options(line) };
        if !has_key_type(rest) {
            return Err(UnusableKey::Other);
        }

        let mut words = rest.split_whitespace();
        let kind = words.next().unwrap_or_default();
        let data = words.next().unwrap_or_default();
        if kind.contains("-cert-") || kind.ends_with("-cert") {
            return Err(UnusableKey::Certificate);
        }
        if !STANDARD.decode(data).is_ok_and(|bytes| is_whole(kind, &bytes)) {
            return Err(UnusableKey::Damaged);
        }

        Ok(SshKey {
            options: options.to_owned(),
            key: format!("{kind} {data}"),
            comment: words.collect::<Vec<_>>().join(" "),
        })
    }
}

impl fmt::Display for SshKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(format!("{} {} {}", self.options, self.key, self.comment).trim())
    }
}

fn has_key_type(text: &str) -> bool {
    ["ssh-", "ecdsa-sha2-", "sk-"].iter().any(|start| text.starts_with(start))
}

/// Splits a line at its first blank outside of quotes.
fn split_options(line: &str) -> (&str, &str) {
    let mut is_quoted = false;

    for (at, letter) in line.char_indices() {
        match letter {
            '"' if !line[..at].ends_with('\\') => is_quoted = !is_quoted,
            ' ' | '\t' if !is_quoted => return (&line[..at], line[at..].trim_start()),
            _ => {}
        }
    }
    (line, "")
}

/// Whether the data has the fields of its type, each after its length (RFC 4253). The first one is the type's name.
fn is_whole(kind: &str, mut data: &[u8]) -> bool {
    let mut fields = Vec::new();
    while let Some((length, rest)) = data.split_first_chunk() {
        let Some((field, rest)) = rest.split_at_checked(u32::from_be_bytes(*length) as usize)
        else {
            return false;
        };
        fields.push(field);
        data = rest;
    }

    let count = match kind {
        "ssh-dss" => 5,
        _ if kind.starts_with("sk-ecdsa-") => 4,
        _ if kind == "ssh-rsa" || !kind.starts_with("ssh-") => 3,
        _ => 2,
    };
    data.is_empty() && fields.len() >= count && fields[0] == kind.as_bytes()
}
