//! Startup recovery: finds the newest intact state that the log can continue.

use std::path::Path;

use crate::{
    copy,
    directory::Directory,
    error::DataDirError,
    snapshot::{self, SnapshotFile},
    types::Position,
    view::View,
    wal::Index,
};

/// The state from which a node starts.
pub(crate) struct RecoveredState {
    pub(crate) view: View,
    /// The newest intact snapshot.
    pub(crate) snapshot: Option<SnapshotFile>,
    /// The view in the sled copy, if the log can continue it.
    pub(crate) copy: Option<View>,
}

/// Chooses the newest state among the snapshots and, if `with_copy`, the sled copy. openraft applies the log from
/// there.
///
/// # Errors
/// If no intact state covers the purged part of the log.
pub(crate) fn recover(
    directory: &Directory,
    log: &Index,
    with_copy: bool,
) -> Result<RecoveredState, DataDirError> {
    remove_unfinished(&directory.snapshots())?;
    let (snapshot, damage) = newest_snapshot(&directory.snapshots())?;
    let copy =
        if with_copy { copy::load(&directory.state_copy()) } else { Err(copy::CopyError::Absent) };
    let copy = match copy {
        Ok(view) if log_continues(view.last_applied, log) => Some(view),
        Ok(_) => {
            tracing::warn!("the copy of the state does not match the log; rebuilding it");
            None
        }
        Err(copy::CopyError::Absent) => None,
        Err(error) => {
            tracing::warn!(%error, "the copy of the state is unusable; rebuilding it");
            None
        }
    };
    let (file, from_snapshot) = snapshot.unzip();
    let view = match (&copy, from_snapshot) {
        (Some(copy), Some(snapshot)) if copy.last_applied >= snapshot.last_applied => copy.clone(),
        (_, Some(snapshot)) => snapshot,
        (Some(copy), None) => copy.clone(),
        (None, None) => View::default(),
    };
    if view.last_applied.map(|at| at.index) < log.purged.map(|purged| purged.index) {
        return Err(damage.unwrap_or_else(|| DataDirError::Inconsistent {
            directory: directory.root().to_owned(),
            what: "no snapshot covers the purged part of the log".to_owned(),
        }));
    }
    // A snapshot older than the start of the log is useless to a peer. Without it, Raft builds a new one.
    let covers_purged = |file: &SnapshotFile| {
        file.header.at.map(|at| at.index) >= log.purged.map(|purged| purged.index)
    };
    Ok(RecoveredState { view, snapshot: file.filter(covers_purged), copy })
}

/// Whether the log can continue a state that ends at `at`: it must contain that entry, or be purged exactly up to it. A
/// copy that is ahead of the log is not used, since its entries were not durable on this node.
fn log_continues(at: Option<Position>, log: &Index) -> bool {
    let Some(at) = at else { return log.last().is_none() };
    log.purged == Some(at) || log.range(at.index, at.index + 1).any(|entry| entry.at == at)
}

type LoadedSnapshot = (SnapshotFile, View);

/// Returns the newest intact snapshot, and the error of a newer damaged one. Damaged snapshots are renamed for an admin
/// to inspect.
fn newest_snapshot(
    directory: &Path,
) -> Result<(Option<LoadedSnapshot>, Option<DataDirError>), DataDirError> {
    let mut damage = None;
    for path in snapshot::list(directory)?.into_iter().rev() {
        match snapshot::read(&path) {
            Ok((file, state)) => {
                let header = file.header.clone();
                let view = View {
                    state,
                    last_applied: header.at,
                    members: header.members,
                    members_at: header.members_at,
                };
                return Ok((Some((file, view)), damage));
            }
            Err(error @ DataDirError::Damaged { .. }) => {
                tracing::error!(%error, "a snapshot is damaged; setting it aside as *.damaged");
                let renamed = path.with_extension("damaged");
                std::fs::rename(&path, &renamed).map_err(DataDirError::io(&path))?;
                damage.get_or_insert(error);
            }
            // The file may be intact, so do not fall back. The cause must be fixed first.
            Err(other) => return Err(other),
        }
    }
    Ok((None, damage))
}

/// Removes temporary files left by a crash.
fn remove_unfinished(directory: &Path) -> Result<(), DataDirError> {
    for file in std::fs::read_dir(directory).map_err(DataDirError::io(directory))? {
        let path = file.map_err(DataDirError::io(directory))?.path();
        if path.extension().is_some_and(|extension| extension == "tmp") {
            std::fs::remove_file(&path).map_err(DataDirError::io(&path))?;
        }
    }
    Ok(())
}
