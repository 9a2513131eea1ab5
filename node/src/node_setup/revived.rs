//! The access that a restore brings back. A backup knows nothing of later revocations.

use std::path::Path;

use anyhow::Result;
use proto::convert::format_time;
use raft_store::offline;

use super::FETCHED_STATE;
use crate::clock::wall_ms;

/// Returns warnings about the credentials and members of a backup, and about a theft that it has not finished with.
///
/// # Errors
/// If the backup cannot be read.
pub fn revived_access(backup: &Path) -> Result<Vec<String>> {
    let file = if backup.is_dir() { backup.join(FETCHED_STATE) } else { backup.to_owned() };
    let saved = offline::read_backup(&file)?;
    let since = match saved.last_wall_ms {
        0 => "the backup".to_owned(),
        wall_ms => format_time(wall_ms),
    };

    // The restore revokes the credentials of nodes.
    let mut names = Vec::new();
    for row in saved
        .credentials
        .values()
        .filter(|row| row.node.is_none() && row.is_valid(wall_ms()) && !row.is_invitation())
    {
        let project = row.scope.project().map(|name| format!("{name}/")).unwrap_or_default();
        names.push(format!("{project}{} ({})", row.name, row.role.as_str()));
    }
    names.sort();

    let mut warnings = Vec::new();
    if !names.is_empty() {
        warnings.push(format!(
            "these credentials are valid, even if you revoked them after {since}: {}. Repeat those revocations with \
             `novacron credential revoke`. If a node was stolen since, run `novacron cluster rotate-ca --compromised`",
            names.join(", ")
        ));
    }
    if !saved.members.is_empty() {
        warnings.push(format!(
            "members that you removed after {since} have their roles again; check `novacron member list`"
        ));
    }
    if saved.rotation().is_some_and(|row| row.theft.is_some()) {
        let text = "a thief may have this backup's data key; after `novacron secret unlock`, run \
                    `novacron cluster rotate-ca --compromised`";
        warnings.push(text.to_owned());
    }
    Ok(warnings)
}
