//! The flags that say how to reach a cloud account.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use clap::{ArgGroup, Args};
use serde_json::Value;

/// The credentials and options of a cloud account.
#[derive(Args, Clone, Debug)]
#[command(group = ArgGroup::new("login").args(["credentials", "node_role"]))]
pub(super) struct AccessFlags {
    /// The file with the credentials, as the vendor provides it: AWS' credentials file, clouds.yaml, openrc, or an
    /// access file of NovaCron. The cluster stores it encrypted and never shows it.
    #[arg(long, value_name = "FILE")]
    credentials: Option<PathBuf>,
    /// Use no file: each node logs in with the role of the machine that it runs on, at AWS, Azure or Google.
    #[arg(long)]
    pub(super) node_role: bool,
    /// The profile, cloud or subscription to use, if there are several.
    #[arg(long, value_name = "NAME", default_value = "", requires = "login")]
    pub(super) profile: String,
    /// An option; repeat for more: `network`, `subnet`, `security-groups`, `public-address`, `floating-network`,
    /// `routed`, `vlan`, `proxy`, `metadata-address` or `endpoint.SERVICE`. `REGION/` limits it to one region. An empty value
    /// removes it.
    #[arg(long = "option", value_name = "[REGION/]NAME=VALUE", value_parser = parse_option)]
    pub(super) options: Vec<(String, String)>,
    /// The file with the password of the user in `--option proxy=http://USER@HOST:PORT`. The cluster stores it
    /// encrypted and never shows it.
    #[arg(long, value_name = "FILE")]
    proxy_password_file: Option<PathBuf>,
}

fn parse_option(text: &str) -> Result<(String, String), String> {
    let (key, value) = text.split_once('=').ok_or("write it as NAME=VALUE")?;
    Ok((key.to_owned(), value.to_owned()))
}

fn read(path: Option<&Path>) -> Result<Vec<u8>> {
    let Some(path) = path else { return Ok(Vec::new()) };
    crate::text::read_file(path).with_context(|| format!("cannot read {}", path.display()))
}

impl AccessFlags {
    pub(super) fn credentials(&self) -> Result<Vec<u8>> {
        read(self.credentials.as_deref()).inspect(|file| AccessFlags::warn_if_too_wide(file))
    }

    pub(super) fn proxy_password(&self) -> Result<Vec<u8>> {
        read(self.proxy_password_file.as_deref())
    }

    /// Warns of an access file of another cluster that is not limited to one project there.
    fn warn_if_too_wide(credentials: &[u8]) {
        let file: Value = serde_json::from_slice(credentials).unwrap_or_default();
        if file["bearer"].is_string() && file["project"].is_null() {
            eprintln!(
                "warning: the credential has a role in the whole other cluster; use one for each project there: `novacron \
                 credential create NAME --role operator --project PROJECT --access-out FILE`"
            );
        }
    }
}
