//! Copies a backup between stores. Every copied blob is verified, and encrypted with the target's key.

use std::collections::HashSet;

use backup_job::Output;
use rustic_core::repofile::BlobType;

use super::complete_entry;
use crate::{
    failure::Result,
    node,
    parallel::{self, DATA_THREADS},
    repository::{
        Repository,
        index::Index,
        packer::Packer,
        snapshot::{self, Backups},
        tree,
    },
};

pub fn run(
    target: &Repository,
    backup: &str,
    open_source: impl FnOnce() -> Result<Repository>,
) -> Result<Output> {
    if Backups::load(target)?.find(backup).is_some() {
        return Ok(Output::Done);
    }
    let source = open_source()?;
    let backups = Backups::load(&source)?;
    let backup = backups.find(backup).ok_or_else(|| snapshot::not_found(&source, backup))?;
    let index = Index::load(&source)?;
    let packer = Packer::new(Index::load(target)?);

    // All trees are visited, because a killed copy can leave a tree in the target without its blobs.
    let mut trees = vec![backup.tree];
    let (mut seen, mut missing) = (HashSet::new(), Vec::new());
    while let Some(id) = trees.pop() {
        let json = index.read((BlobType::Tree, id))?;
        for node in tree::parse(id, &json)? {
            trees.extend(node.subtree.filter(|id| seen.insert((BlobType::Tree, *id))));
            for key in node.content().iter().map(|id| (BlobType::Data, *id)) {
                if seen.insert(key) && !packer.is_stored(key)? {
                    node::expect_bytes(index.length(key)? as u64);
                    missing.push(key);
                }
            }
        }
        packer.add(BlobType::Tree, &json)?;
    }
    parallel::map(DATA_THREADS, &missing, |key| {
        let data = index.read(*key)?;
        packer.add(BlobType::Data, &data)?;
        node::advance(data.len() as u64);
        Ok(())
    })?;
    snapshot::commit(packer, backup.tree, &complete_entry(&index, backup)?)?;
    Ok(Output::Done)
}
