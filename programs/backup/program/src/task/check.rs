//! Finds damage in a store, and the backups that it affects.

use std::collections::{BTreeSet, HashMap, HashSet};

use parking_lot::Mutex;
use rustic_core::{FileType, Id, repofile::BlobType};

use super::require_unpruned;
use crate::{
    failure::{Result, catch_damage},
    node,
    parallel::{self, DATA_THREADS},
    repository::{
        self, Repository,
        index::{Blob, BlobKey, Index},
        snapshot::Backups,
        tree::{self, MAX_DEPTH},
    },
};

const MAX_PROBLEMS: usize = 20;

pub struct Findings {
    /// The backups that cannot be restored completely.
    pub damaged_backups: Vec<String>,
    /// The paths of the packs and index files whose content is damaged.
    pub damaged_files: BTreeSet<String>,
    /// The first problems, for users.
    pub problems: Vec<String>,
}

struct Checker<'a> {
    index: &'a Index<'a>,
    /// The packs that are missing or truncated, by position.
    lost_packs: HashSet<usize>,
    /// The damaged blobs in other packs, each with its pack.
    lost_blobs: HashSet<(Id, BlobKey)>,
    /// Whether each visited tree is complete.
    trees: Mutex<HashMap<Id, bool>>,
    problems: Mutex<BTreeSet<String>>,
}

pub fn run(repository: &Repository, read_percent: u8) -> Result<Findings> {
    let index_files = repository.list(FileType::Index)?;
    let findings = inspect(repository, read_percent)?;
    if !findings.problems.is_empty() {
        require_unpruned(repository, &index_files)?;
    }
    Ok(findings)
}

/// Reads the packs that are known to be damaged, and a random part of the others.
pub fn inspect(repository: &Repository, read_percent: u8) -> Result<Findings> {
    let backups = Backups::load(repository)?;
    let index = Index::load(repository)?;
    let unreadable = backups.damaged_files.iter().chain(&index.damaged_files);
    let mut checker = Checker {
        index: &index,
        lost_packs: index.lost_packs()?,
        lost_blobs: HashSet::new(),
        trees: Mutex::default(),
        problems: Mutex::new(unreadable.map(|path| problem(path, "damaged")).collect()),
    };
    for pack in checker.lost_packs.iter().map(|pack| &index.packs[*pack]) {
        if !pack.is_marked {
            checker.report_pack(&pack.id, "missing or truncated");
        }
    }
    let mut damaged_files = checker.read_packs(read_percent)?;
    damaged_files.extend(index.damaged_files.iter().cloned());
    let complete = parallel::map(DATA_THREADS, &backups.all, |it| checker.is_complete(it.tree, 0))?;
    let mut damaged_backups: Vec<_> = (backups.all.iter().zip(complete))
        .filter(|(_, is_complete)| !is_complete)
        .map(|(backup, _)| backup.entry.backup.clone())
        .collect();
    damaged_backups.dedup();
    let problems = checker.problems.lock().iter().take(MAX_PROBLEMS).cloned().collect();
    Ok(Findings { damaged_backups, damaged_files, problems })
}

fn problem(path: &str, state: &str) -> String {
    format!("the store's file {path} is {state}")
}

impl Checker<'_> {
    fn report_pack(&self, id: &Id, state: &str) {
        self.problems.lock().insert(problem(&repository::path(FileType::Pack, id), state));
    }

    /// Returns the paths of the damaged packs.
    fn read_packs(&mut self, percent: u8) -> Result<BTreeSet<String>> {
        let index = self.index;
        let (known, mut chosen): (Vec<usize>, Vec<usize>) = (0..index.packs.len())
            .filter(|pack| !index.packs[*pack].is_marked && !self.lost_packs.contains(pack))
            .partition(|pack| index.packs[*pack].is_damaged);
        fastrand::shuffle(&mut chosen);
        chosen.truncate((chosen.len() * usize::from(percent)).div_ceil(100));
        chosen.extend(known);
        node::expect_bytes(chosen.iter().map(|pack| index.packs[*pack].size).sum());
        let mut blobs: HashMap<usize, Vec<&Blob>> =
            chosen.iter().map(|it| (*it, Vec::new())).collect();
        for blob in &index.blobs {
            blobs.entry(blob.pack).and_modify(|blobs| blobs.push(blob));
        }
        let results = parallel::map(DATA_THREADS, &chosen, |position| {
            let pack = &index.packs[*position];
            let lost = index.verify(pack, &blobs[position])?;
            node::advance(pack.size);
            Ok(lost.map(|lost| (pack.id, lost)))
        })?;
        let mut paths = BTreeSet::new();
        for (pack, lost) in results.into_iter().flatten() {
            paths.insert(repository::path(FileType::Pack, &pack));
            self.report_pack(&pack, "damaged");
            self.lost_blobs.extend(lost.into_iter().map(|key| (pack, key)));
        }
        Ok(paths)
    }

    fn has_blob(&self, key: BlobKey) -> bool {
        let is_intact = |blob: &Blob| {
            !self.lost_packs.contains(&blob.pack)
                && !self.lost_blobs.contains(&(self.index.packs[blob.pack].id, key))
        };
        if let Err(failure) = self.index.length(key) {
            self.report(failure.message);
        }
        self.index.copies(key).any(is_intact)
    }

    /// A lost index file can have thousands of blobs.
    fn report(&self, problem: String) {
        let mut problems = self.problems.lock();
        if problems.len() < MAX_PROBLEMS {
            problems.insert(problem);
        }
    }

    fn is_complete(&self, id: Id, depth: usize) -> Result<bool> {
        if let Some(is_complete) = self.trees.lock().get(&id) {
            return Ok(*is_complete);
        }
        let nodes = match catch_damage(tree::read(self.index, id))? {
            Ok(_) if depth > MAX_DEPTH => {
                Err(format!("the store's tree {id} is nested too deeply"))
            }
            nodes => nodes,
        };
        let mut is_complete = nodes.is_ok();
        for node in nodes.map_err(|problem| self.report(problem)).unwrap_or_default() {
            is_complete &= node.content().iter().all(|id| self.has_blob((BlobType::Data, *id)));
            if let Some(subtree) = node.subtree {
                is_complete &= self.is_complete(subtree, depth + 1)?;
            }
        }
        self.trees.lock().insert(id, is_complete);
        Ok(is_complete)
    }
}
