//! Stores whose files are damaged or missing.

use std::{
    fs,
    path::{Path, PathBuf},
};

use backup_job::{FailureKind, Task};

use crate::fixture::*;

/// A store with the independent backups `a` and `b`.
struct TwoBackups {
    it: Fixture,
    disk_b: PathBuf,
    /// The files that `b` added, largest first.
    files_b: Vec<PathBuf>,
}

impl TwoBackups {
    fn new() -> Option<TwoBackups> {
        let it = Fixture::new()?;
        let [disk_a, disk_b] = ["a", "b"].map(|name| it.disk(name, 4 * MIB, None, &[(0, 4 << 10)]));
        it.save(backup("a", &disk_a));
        let before = files(&it.path("store"));
        it.save(backup("b", &disk_b));
        let mut added = Vec::from_iter(files(&it.path("store")));
        added.retain(|(path, _)| !before.contains_key(path));
        added.sort_by_key(|(_, size)| std::cmp::Reverse(*size));
        Some(TwoBackups { it, disk_b, files_b: added.into_iter().map(|(path, _)| path).collect() })
    }

    fn file(&self, directory: &str, rank: usize) -> &Path {
        let directory = self.it.path("store").join(directory);
        self.files_b.iter().filter(|path| path.starts_with(&directory)).nth(rank).unwrap()
    }
}

fn flip_bit(path: &Path) {
    let mut content = fs::read(path).unwrap();
    let position = content.len() / 4;
    content[position] ^= 1;
    fs::write(path, content).unwrap();
}

fn remove(path: &Path) {
    fs::remove_file(path).unwrap();
}

pub fn truncate(path: &Path) {
    fs::write(path, &fs::read(path).unwrap()[..100]).unwrap();
}

#[test]
fn damage_is_found_and_never_restored() {
    let Some(store) = TwoBackups::new() else { return };
    let it = &store.it;
    let target = it.disk("target", 4 * MIB, None, &[]);
    let (data, trees) = (store.file("data", 0), store.file("data", 1));
    for (file, damage, read_percent, damaged) in [
        (data, flip_bit as fn(&Path), 100, &["b"][..]),
        (data, remove, 0, &["b"]),
        (data, truncate, 0, &["b"]),
        (trees, flip_bit, 0, &["b"]),
        (store.file("index", 0), flip_bit, 0, &["b"]),
        // The backup's id is lost with its snapshot.
        (store.file("snapshots", 0), flip_bit, 0, &[]),
    ] {
        let intact = fs::read(file).unwrap();
        damage(file);
        let (found, problems) = it.check(read_percent);
        assert_eq!(found, damaged, "{file:?}");
        let name = file.file_name().unwrap().to_str().unwrap();
        assert!(problems.iter().any(|problem| problem.contains(name)), "{name}: {problems:?}");
        it.fails(restore("b", &target), FailureKind::Damaged, "store");
        fs::write(file, intact).unwrap();
    }
    flip_bit(store.file("index", 0));
    it.assert_restores("a", &it.path("a"));
}

#[test]
fn the_next_backup_replaces_a_lost_pack() {
    let Some(store) = TwoBackups::new() else { return };
    let it = &store.it;
    remove(store.file("data", 0));
    it.fails(Task::Prune, FailureKind::Damaged, "does not exist");
    let top = it.disk("top", 4 * MIB, Some(&store.disk_b), &[]);
    assert_eq!(it.save(incremental("c", &top, "b", &top)).0, 4 * MIB);
    it.assert_restores("c", &top);
}
