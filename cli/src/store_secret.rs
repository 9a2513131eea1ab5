//! The password and the credentials of a backup store. They are never arguments, since all local users can read those.

use std::{
    io::{self, IsTerminal},
    path::{Path, PathBuf},
};

use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use client::v1;
use rustix::termios::{self, LocalModes, OptionalActions, SpecialCodeIndex};

use crate::{exit::Exit, text};

const KEY_ID: &str = "AWS_ACCESS_KEY_ID";
const SECRET_KEY: &str = "AWS_SECRET_ACCESS_KEY";
const SESSION_TOKEN: &str = "AWS_SESSION_TOKEN";
/// Ctrl-C.
const INTERRUPT: u8 = 3;

/// The options that name the secrets of a store.
#[derive(Args, Clone, Debug, Default)]
pub struct SecretOptions {
    /// The file with the repository's password, or `-` for standard input.
    #[arg(long, value_name = "FILE")]
    password_file: Option<PathBuf>,
    /// For S3: a file with the lines `AWS_ACCESS_KEY_ID=…` and `AWS_SECRET_ACCESS_KEY=…`.
    #[arg(long, value_name = "FILE")]
    s3_keys: Option<PathBuf>,
    /// For S3: the bucket's region. Default: the one in the file of --s3-keys, or us-east-1.
    #[arg(long, value_name = "NAME")]
    region: Option<String>,
    /// For S3: certificates to trust besides those of the nodes, PEM.
    #[arg(long, value_name = "FILE")]
    ca_file: Option<PathBuf>,
    /// For SFTP: a private key without a passphrase.
    #[arg(long, value_name = "FILE")]
    ssh_key: Option<PathBuf>,
    /// For SFTP: the server's public keys, as `ssh-keyscan` prints them.
    #[arg(long, value_name = "FILE")]
    ssh_host_keys: Option<PathBuf>,
}

impl SecretOptions {
    /// Reads the named files. Without a password file it asks on the terminal, twice if `confirm` is set.
    ///
    /// # Errors
    /// If a file cannot be read, there is no password, or the two entries differ.
    pub fn read(&self, confirm: bool) -> Result<v1::StoreSecret> {
        with_password(self.read_files()?, confirm)
    }

    /// Like [`SecretOptions::read`]. For an `s3:` address without `--s3-keys` it also takes the keys and the region from
    /// the `AWS_*` variables.
    ///
    /// # Errors
    /// As [`SecretOptions::read`], and if the address needs credentials that are not given.
    pub fn read_for(&self, url: &str, confirm: bool) -> Result<v1::StoreSecret> {
        let mut secret = self.read_files()?;
        if url.starts_with("s3:") && self.s3_keys.is_none() {
            add_s3_variables(&mut secret, |name| std::env::var(name).ok())?;
        }
        if url.starts_with("sftp:") && (self.ssh_key.is_none() || self.ssh_host_keys.is_none()) {
            let text = "an SFTP store needs --ssh-key FILE and --ssh-host-keys FILE";
            return Err(Exit::Usage(text.to_owned()).into());
        }
        with_password(secret, confirm)
    }

    /// Returns only what the options name. The other fields are empty.
    pub(crate) fn read_files(&self) -> Result<v1::StoreSecret> {
        let read = |path: &Option<PathBuf>| path.as_deref().map(read_file).transpose();
        let keys = read(&self.s3_keys)?.map(|text| parse_s3_keys(&text)).transpose()?;
        let [access_key_id, secret_access_key, region] = keys.unwrap_or_default();
        Ok(v1::StoreSecret {
            // restic trims it too, so one file works for both.
            password: read(&self.password_file)?.unwrap_or_default().trim().to_owned(),
            access_key_id,
            secret_access_key,
            region: self.region.clone().unwrap_or(region),
            ca_pem: self.ca_file.as_deref().map(read_ca_file).transpose()?.unwrap_or_default(),
            ssh_key: read(&self.ssh_key)?.unwrap_or_default(),
            ssh_host_keys: read(&self.ssh_host_keys)?.unwrap_or_default(),
        })
    }
}

/// Like [`read_file`], but a file may also be DER, or joined from several.
fn read_ca_file(path: &Path) -> Result<String> {
    if !path.is_file() {
        return read_file(path);
    }

    let failed = |problem: String| Exit::Usage(format!("{}: {problem}", path.display()));
    let pem = crate::read_certificates(path).map_err(|error| failed(error.to_string()))?;
    anyhow::ensure!(!pem.is_empty(), failed("it is empty".to_owned()));
    Ok(pem)
}

/// Reads a file that is not blank, or standard input for `-`.
fn read_file(path: &Path) -> Result<String> {
    let read = if path.as_os_str() == "-" {
        text::read_standard_input()?
    } else {
        text::read_text(path).with_context(|| format!("cannot read {}", path.display()))?
    };
    if read.trim().is_empty() {
        return Err(Exit::Usage(format!("file {} is empty", path.display())).into());
    }
    Ok(read)
}

/// Parses shell assignments, or an AWS credentials file with one profile. Returns the key id, the secret key and the
/// region, which may be empty. Errors never quote the text.
fn parse_s3_keys(text: &str) -> Result<[String; 3], Exit> {
    let values = |wanted: &str| -> Vec<String> {
        let pairs = text.lines().filter_map(|line| line.split_once('='));
        let is_wanted = |name: &str| {
            name.trim().trim_start_matches("export ").trim().eq_ignore_ascii_case(wanted)
        };
        let found = pairs.filter(|(name, _)| is_wanted(name));
        let words = found.filter_map(|(_, value)| shlex::split(value)).flatten();
        words.filter(|word| !word.is_empty()).collect()
    };
    let regions = ["AWS_REGION", "AWS_DEFAULT_REGION", "region"].map(values).concat();
    let region = regions.into_iter().next().unwrap_or_default();

    match (values(KEY_ID).as_slice(), values(SECRET_KEY).as_slice()) {
        _ if !values(SESSION_TOKEN).is_empty() => Err(temporary_keys_error()),
        ([id], [secret]) => Ok([id.clone(), secret.clone(), region]),
        _ => Err(Exit::Usage(format!(
            "the file of --s3-keys must have one line {KEY_ID}=… and one line {SECRET_KEY}=…, quoted as for a shell"
        ))),
    }
}

fn add_s3_variables(
    secret: &mut v1::StoreSecret,
    variable: impl Fn(&str) -> Option<String>,
) -> Result<(), Exit> {
    let variable = |name: &str| variable(name).filter(|value| !value.is_empty());
    if variable(SESSION_TOKEN).is_some() {
        return Err(temporary_keys_error());
    }
    let missing = || {
        Exit::Usage(format!("an S3 store needs --s3-keys FILE, or {KEY_ID} and {SECRET_KEY} set"))
    };
    (secret.access_key_id, secret.secret_access_key) =
        variable(KEY_ID).zip(variable(SECRET_KEY)).ok_or_else(missing)?;
    if secret.region.is_empty() {
        let region = variable("AWS_REGION").or_else(|| variable("AWS_DEFAULT_REGION"));
        secret.region = region.unwrap_or_default();
    }
    Ok(())
}

fn temporary_keys_error() -> Exit {
    Exit::Usage(format!(
        "S3 keys with {SESSION_TOKEN} expire, and backups would then fail; give permanent ones with --s3-keys FILE"
    ))
}

fn with_password(mut secret: v1::StoreSecret, confirm: bool) -> Result<v1::StoreSecret> {
    if !secret.password.is_empty() {
        return Ok(secret);
    }
    if !(io::stdin().is_terminal() && io::stderr().is_terminal()) {
        let text = "the store needs a password: give --password-file FILE, or use a terminal";
        return Err(Exit::Usage(text.to_owned()).into());
    }
    if confirm {
        eprintln!(
            "The password encrypts the backups. Keep it outside the cluster: without it, no backup can be read once the \
             cluster is lost."
        );
    }
    secret.password = ask_hidden("Password of the store: ")?;
    ensure!(!secret.password.is_empty(), "the password is empty; nothing was changed");
    if confirm && ask_hidden("The same again: ")? != secret.password {
        bail!("the passwords differ; nothing was changed");
    }
    Ok(secret)
}

/// Reads a line from the terminal without showing it.
fn ask_hidden(prompt: &str) -> Result<String> {
    let stdin = io::stdin();
    let usual = termios::tcgetattr(&stdin)?;
    let mut hidden = usual.clone();
    // Ctrl-C ends the line instead of the process, so that echo is always switched on again.
    hidden.local_modes.remove(LocalModes::ECHO | LocalModes::ISIG);
    hidden.special_codes[SpecialCodeIndex::VEOL] = INTERRUPT;
    termios::tcsetattr(&stdin, OptionalActions::Now, &hidden)?;
    eprint!("{prompt}");
    let line = read_line(stdin.lock());
    termios::tcsetattr(&stdin, OptionalActions::Now, &usual)?;
    eprintln!();
    line
}

fn read_line(input: impl io::BufRead) -> Result<String> {
    let mut line = Vec::new();
    for byte in input.bytes() {
        match byte? {
            b'\n' => break,
            INTERRUPT => return Err(Exit::Interrupted("nothing was changed".to_owned()).into()),
            byte => line.push(byte),
        }
    }
    String::from_utf8(line).ok().context("the password is not UTF-8 text")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn password_files_are_read_as_restic_reads_them() {
        let table: [(&[u8], Option<&str>); 6] = [
            (b"two words", Some("two words")),
            (b"secret\r\n", Some("secret")),
            (b"\xef\xbb\xbf secret\n\n", Some("secret")),
            (b"\xff\xfep\0w\0\r\0\n\0", Some("pw")),
            (b"\r\n", None),
            (b"caf\xe9", None),
        ];
        let file = tempfile::NamedTempFile::new().unwrap();
        let options =
            SecretOptions { password_file: Some(file.path().to_owned()), ..Default::default() };
        for (bytes, expected) in table {
            std::fs::write(file.path(), bytes).unwrap();
            let found = options.read(true).ok().map(|secret| secret.password);
            assert_eq!(found.as_deref(), expected, "{bytes:?}");
        }
    }

    #[test]
    fn s3_keys_are_read_from_shell_and_aws_files() {
        let both = "AWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=hunter2=\n";
        for (text, is_valid) in [
            (both, true),
            ("export AWS_ACCESS_KEY_ID='id'\r\nexport AWS_SECRET_ACCESS_KEY=\"hunter2=\"", true),
            ("[default]\naws_access_key_id = id\naws_secret_access_key = hunter2=", true),
            (&format!("# AWS_ACCESS_KEY_ID=old\n{both}"), true),
            ("AWS_ACCESS_KEY_ID=id # backups\nAWS_SECRET_ACCESS_KEY=\"hunter2=\"\t# 2026", true),
            (&format!("[a]\n{both}[b]\n{both}"), false),
            (&format!("{both}AWS_SESSION_TOKEN=t"), false),
            ("AWS_ACCESS_KEY_ID=\nAWS_SECRET_ACCESS_KEY=hunter2=", false),
            ("id\nhunter2=", false),
            ("AWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=hunter2= and more", false),
            ("AWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY='hunter2=", false),
        ] {
            match parse_s3_keys(text) {
                Ok(keys) => assert!(is_valid && keys[..2] == ["id", "hunter2="], "{text}"),
                Err(error) => assert!(!is_valid && !error.to_string().contains("hunter"), "{text}"),
            }
        }
    }

    #[test]
    fn region_is_read_from_the_file_of_keys() {
        for line in ["export AWS_REGION=eu-1 # home", "AWS_DEFAULT_REGION='eu-1'", "region = eu-1"]
        {
            let text = format!("AWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=a#b\n{line}");
            assert_eq!(parse_s3_keys(&text).unwrap(), ["id", "a#b", "eu-1"], "{line}");
        }
    }

    #[test]
    fn s3_variables_must_be_complete_and_permanent() {
        let keys = "AWS_ACCESS_KEY_ID=id AWS_SECRET_ACCESS_KEY=key";
        // The variables, the value of --region, and the resulting region.
        for (variables, option, expected) in [
            (keys, "", Some("")),
            (&format!("{keys} AWS_DEFAULT_REGION=a"), "", Some("a")),
            (&format!("{keys} AWS_DEFAULT_REGION=a AWS_REGION=b"), "", Some("b")),
            (&format!("{keys} AWS_REGION=b AWS_SESSION_TOKEN="), "c", Some("c")),
            (&format!("{keys} AWS_SESSION_TOKEN=t"), "", None),
            ("AWS_ACCESS_KEY_ID=id", "", None),
        ] {
            let mut secret = v1::StoreSecret { region: option.to_owned(), ..Default::default() };
            let added = add_s3_variables(&mut secret, |name| {
                let mut pairs = variables.split(' ').filter_map(|pair| pair.split_once('='));
                pairs.find(|pair| pair.0 == name).map(|pair| pair.1.to_owned())
            });
            assert_eq!(added.ok().map(|()| secret.region).as_deref(), expected, "{variables}");
        }
    }

    #[test]
    fn typed_passwords_end_at_enter_or_ctrl_c() {
        for (typed, expected) in
            [(" pä ss\nnext", Ok(" pä ss")), ("", Ok("")), ("pa\x03", Err(130))]
        {
            let found = read_line(typed.as_bytes()).map_err(|error| crate::exit_code(&error));
            assert_eq!(found, expected.map(str::to_owned), "{typed:?}");
        }
    }
}
