//! Frees the space that no backup uses, and removes damaged files that no backup needs.

use std::collections::HashSet;

use backup_job::Output;
use rustic_core::{ALL_FILE_TYPES, FileType, Id, repofile::IndexFile};

use super::check;
use crate::{
    failure::{Result, catch_damage, damaged},
    repository::{Repository, index::Index, lock::Mode, packer::Packer, path, rustic::Pass},
};

/// The most passes in a store that is short of space. Each can repack more than the one before.
const PASSES_MAX: usize = 64;

pub fn run(repository: &Repository) -> Result<Output> {
    repository.storage.require_deletable()?;
    repository.locked(Mode::Exclusive, || {
        remove_temporary_files(repository)?;
        remove_damaged_files(repository)?;
        free_space(repository)
    })?;
    Ok(Output::Done)
}

fn remove_temporary_files(repository: &Repository) -> Result<()> {
    for file_type in ALL_FILE_TYPES {
        for file in repository.storage.list(file_type.dirname())? {
            if file.is_temporary() {
                repository.storage.remove(&file.path)?;
            }
        }
    }
    Ok(())
}

/// Takes damaged and lost packs out of the index. rustic could otherwise keep the damaged copy of a blob.
fn remove_damaged_files(repository: &Repository) -> Result<()> {
    let index = Index::load(repository)?;
    let lost = index.lost_packs()?;
    let packs = index.packs.iter().enumerate();
    let bad = packs.filter(|(at, pack)| !pack.is_marked && (pack.is_damaged || lost.contains(at)));
    let bad: HashSet<Id> = bad.map(|(_, pack)| pack.id).collect();
    if bad.is_empty() && index.damaged_files.is_empty() {
        return Ok(());
    }
    // An admin may still put intact files back, so nothing changes while a backup needs them.
    let count = check::inspect(repository, 0)?.damaged_backups.len();
    if count > 0 {
        return Err(damaged(format!(
            "the store has damaged backups: {count}; back up their VMs again, check the store, and delete those that \
             stay damaged"
        )));
    }
    let packer = Packer::new(index);
    let index = &packer.index;
    for blob in index.blobs.iter().filter(|blob| bad.contains(&index.packs[blob.pack].id)) {
        if !packer.is_stored(blob.key)?
            && let Ok(content) = catch_damage(index.read(blob.key))?
        {
            packer.add(blob.key.0, &content)?;
        }
    }
    packer.finish()?;
    let loaded = repository.load::<IndexFile>(FileType::Index)?;
    for (id, mut file) in loaded.files {
        if file.packs.iter().any(|pack| bad.contains(&*pack.id)) {
            file.packs.retain(|pack| !bad.contains(&*pack.id));
            repository.write_json(FileType::Index, &file)?;
            repository.storage.remove(&path(FileType::Index, &id))?;
        }
    }
    loaded.damaged.iter().try_for_each(|path| repository.storage.remove(path))
}

/// The first pass needs no room for packs, so it succeeds where repacking would fail.
fn free_space(repository: &Repository) -> Result<()> {
    let (index, storage) = (Index::load(repository)?, &repository.storage);
    let needed = |free| index.packed_bytes() / 10 + 2 * index.reserve(free);
    let (is_short, index_bytes) =
        (storage.free_bytes().is_some_and(|free| free < needed(free)), index.bytes);
    drop(index);
    if !is_short {
        repository.rustic.prune(Pass::Mark)?;
        return repository.rustic.prune(Pass::Repack).map(drop);
    }
    repository.rustic.prune(Pass::Free { repack_bytes: 0 })?;
    for _ in 1..PASSES_MAX {
        let room = storage.free_bytes().unwrap_or(0).saturating_sub(2 * index_bytes);
        if !repository.rustic.prune(Pass::Free { repack_bytes: room / 10 * 9 })? {
            break;
        }
    }
    Ok(())
}
