//! The secrets that `init` hands to the user. They stay in the data directory until the user has them.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use domain::{id::ClusterId, name::Name};
use serde::{Deserialize, Serialize};

use super::joining::JOIN_DIRECTORY;
use crate::files;

/// A backup's path, and the `--epoch` if one was given.
pub(super) type RestoreSource = (PathBuf, Option<u16>);

/// The result of `init`. It is also saved in the data directory until the setup is [finished](finish).
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct InitResult {
    /// The cluster.
    pub cluster: ClusterId,
    /// The cluster's CA certificate, PEM.
    pub authority: String,
    /// The admin credential. The cluster stores only its hash, so it cannot be shown again.
    pub bearer: String,
    /// One join token for each expected node: the node's name, or `None` for any, and the text for `novacron join`.
    pub tokens: Vec<(Option<Name>, String)>,
    /// When the tokens expire, Unix milliseconds.
    pub tokens_expire_wall_ms: u64,
    /// The backup's path and requested epoch, if the cluster was restored.
    pub restored: Option<RestoreSource>,
}

/// Its file name in the data directory.
pub(super) const INIT_RESULT_FILE: &str = "founded.json";

impl InitResult {
    /// Reads the saved result of an interrupted `init`, if there is one. Expired tokens are omitted.
    ///
    /// # Errors
    /// If it cannot be read.
    pub fn load(data: &Path) -> Result<Option<InitResult>> {
        let file = data.join(INIT_RESULT_FILE);
        if !files::is_set_up(data) || !file.exists() {
            return Ok(None);
        }
        let text = std::fs::read_to_string(&file);
        let text = text.with_context(|| format!("cannot read {}", file.display()))?;
        let mut result: InitResult = serde_json::from_str(&text)
            .with_context(|| format!("{} is damaged; remove it", file.display()))?;
        if result.tokens_expire_wall_ms < crate::clock::wall_ms() {
            result.tokens.clear();
        }
        Ok(Some(result))
    }
}

/// Removes the files with which `init` and `join` resume after an interruption. Call it once the user has the results.
///
/// # Errors
/// If they cannot be removed.
pub fn finish(data: &Path) -> Result<()> {
    remove_if_exists(&data.join(INIT_RESULT_FILE))?;
    remove_if_exists(&data.join(JOIN_DIRECTORY))
}

/// Removes a file or a directory, if it is there.
pub(super) fn remove_if_exists(path: &Path) -> Result<()> {
    let removed =
        if path.is_dir() { std::fs::remove_dir_all(path) } else { std::fs::remove_file(path) };
    match removed {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
            Err(error).with_context(|| format!("cannot remove {}", path.display()))
        }
        Ok(()) | Err(_) => Ok(()),
    }
}
