//! Restores plain files. Each replaces its target atomically.

use std::{
    collections::BTreeMap,
    fs::{self, File, Permissions},
    io,
    os::unix::fs::{FileExt, PermissionsExt},
    path::{Path, PathBuf},
};

use rustic_core::{Id, repofile::BlobType};

use crate::{
    disk::is_zero,
    failure::{OrTransient, Result, catch_damage, damaged, permanent},
    node,
    parallel::{self, DATA_THREADS},
    repository::{
        index::Index,
        tree::{self, MAX_DEPTH, Node, NodeType, is_plain_name},
    },
};

/// Begins the name of a file that is still being restored.
const UNFINISHED: &str = ".novacron-restore-";

/// Returns the requested files, each with its target.
pub fn plan(
    index: &Index,
    root: Id,
    requested: &BTreeMap<String, PathBuf>,
) -> Result<Vec<(Node, PathBuf)>> {
    let mut files = Vec::new();
    for (path, target) in requested {
        let target = std::path::absolute(target).or_cannot(format_args!("restore {path}"))?;
        if path.ends_with('/') {
            let nodes = tree::list(index, root, path)?.unwrap_or_default();
            collect(index, nodes, &target, 1, &mut files)?;
        } else {
            let file = tree::find(index, root, path)?.filter(|it| it.node_type == NodeType::File);
            let file = file.ok_or_else(|| permanent(format!("the backup has no file {path}")))?;
            files.push((file, target));
        }
    }
    for (file, _) in &files {
        node::expect_bytes(file.size);
    }
    Ok(files)
}

/// Any holder of the password can write to a store, so its names must not lead out of the target directory.
fn collect(
    index: &Index,
    nodes: Vec<Node>,
    directory: &Path,
    depth: usize,
    files: &mut Vec<(Node, PathBuf)>,
) -> Result<()> {
    for node in nodes {
        let target = directory.join(&node.name);
        let is_allowed = is_plain_name(&node.name) && depth <= MAX_DEPTH;
        match (node.node_type, node.subtree) {
            (NodeType::File, _) if is_allowed => files.push((node, target)),
            (NodeType::Dir, Some(subtree)) if is_allowed => {
                collect(index, tree::read(index, subtree)?, &target, depth + 1, files)?;
            }
            _ => {
                let name = node.name;
                return Err(damaged(format!(
                    "{name:?} in the backup is no plain file or directory"
                )));
            }
        }
    }
    Ok(())
}

/// Fails unless the index has all blobs of a file, and they add up to its size.
pub fn require_complete(index: &Index, file: &Node) -> Result<()> {
    let lengths = file.content().iter().map(|id| index.length((BlobType::Data, *id)));
    if file.node_type != NodeType::File || lengths.sum::<Result<usize>>()? as u64 != file.size {
        return Err(damaged(format!("file {:?} in the backup has the wrong size", file.name)));
    }
    Ok(())
}

/// Writes every file that is intact, and then fails if one is not.
pub fn write_all(index: &Index, files: &[(Node, PathBuf)]) -> Result<()> {
    let mut problems = Vec::new();
    for (file, target) in files {
        if let Err(problem) = catch_damage(write(index, file, target))? {
            problems.push(format!("cannot restore {}: {problem}", file.name));
        }
    }
    if problems.is_empty() { Ok(()) } else { Err(damaged(problems.join("; "))) }
}

fn write(index: &Index, file: &Node, target: &Path) -> Result<()> {
    require_complete(index, file)?;
    let action = format!("write {}", target.display());
    let directory = target.parent().unwrap_or(target);
    let new_directories = directory.ancestors().take_while(|it| !it.exists()).count();
    fs::create_dir_all(directory).or_cannot(&action)?;
    remove_abandoned(directory).or_cannot(&action)?;
    let temporary =
        tempfile::Builder::new().prefix(UNFINISHED).tempfile_in(directory).or_cannot(&action)?;
    let output = temporary.as_file();
    output.try_lock().or_cannot(&action)?;
    output.set_len(file.size).or_cannot(&action)?;

    let mut offset = 0;
    let mut parts = Vec::new();
    for id in file.content() {
        parts.push((offset, (BlobType::Data, *id)));
        offset += index.length((BlobType::Data, *id))? as u64;
    }
    parallel::map(DATA_THREADS, &parts, |&(offset, key)| {
        let data = index.read(key)?;
        if !is_zero(&data) {
            output.write_all_at(&data, offset).or_cannot(&action)?;
        }
        node::advance(data.len() as u64);
        Ok(())
    })?;

    output.set_permissions(Permissions::from_mode(file.mode & 0o777)).or_cannot(&action)?;
    output.sync_all().or_cannot(&action)?;
    temporary.persist(target).or_cannot(&action)?;
    let mut changed = directory.ancestors().take(new_directories + 1);
    changed.try_for_each(|directory| File::open(directory)?.sync_all()).or_cannot(&action)
}

/// Removes the unfinished files of killed jobs. A running job holds the lock of its file.
fn remove_abandoned(directory: &Path) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        if entry.file_name().to_string_lossy().starts_with(UNFINISHED)
            && File::options().write(true).open(entry.path()).is_ok_and(|it| it.try_lock().is_ok())
        {
            let _ = fs::remove_file(entry.path());
        }
    }
    Ok(())
}
