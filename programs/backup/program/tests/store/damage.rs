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
    it.fails(Task::Prune, FailureKind::Damaged, "damaged backups: 1");
    let top = it.disk("top", 4 * MIB, Some(&store.disk_b), &[]);
    assert_eq!(it.save(incremental("c", &top, "b", &top)).0, 4 * MIB);
    it.assert_restores("c", &top);
    it.run(Task::Forget(vec!["b".into()])).unwrap();
    it.run(Task::Prune).unwrap();
    assert_eq!(it.check(100), (vec![], vec![]));
}

#[test]
fn known_damage_reaches_no_new_backup_and_a_prune_removes_it() {
    // The directory of the damaged file, whether a second backup follows, and whether that repairs the old one.
    for (directory, is_repeated, is_repaired) in
        [("data", true, true), ("data", false, false), ("index", true, false)]
    {
        let Some(mut store) = TwoBackups::new() else { return };
        // This caches the index of `b`.
        store.it.save(backup("a2", &store.it.path("a")));
        flip_bit(store.file(directory, 0));
        let (it, disk) = (&mut store.it, &store.disk_b);
        assert_eq!(it.record_damage(100), ["b"]);
        assert_eq!((it.record_damage(0), it.store.damaged_files.len()), (vec!["b".into()], 1));
        it.fails(Task::Prune, FailureKind::Damaged, "damaged backups: 1");
        if is_repeated {
            it.save(backup("c", disk));
            it.assert_restores("c", disk);
        }
        if !is_repaired {
            it.run(Task::Forget(vec!["b".into()])).unwrap();
        }
        it.run(Task::Prune).unwrap();
        assert_eq!((it.record_damage(100), it.store.damaged_files.len()), (vec![], 0));
        it.restic(&["check", "--read-data"]);
    }
}

#[test]
fn intact_files_are_restored_beside_a_damaged_one() {
    let Some(it) = Fixture::new() else { return };
    let mut save = backup("a", &it.disk("disk", MIB, None, &[]));
    for (name, bytes) in [("large", 3 * MIB), ("small", 100)] {
        fs::write(it.path(name), random(bytes, bytes)).unwrap();
        save.files.insert(format!("images/{name}"), it.path(name));
    }
    it.save(save);
    flip_bit(&files(&it.path("store/data")).into_iter().max_by_key(|it| it.1).unwrap().0);
    let wanted = [("images/".into(), it.path("out"))].into();
    let task = Task::Restore { backup: "a".into(), disks: [].into(), files: wanted };
    it.fails(task, FailureKind::Damaged, "cannot restore large");
    assert_eq!(files(&it.path("out")), [(it.path("out/small"), 100)].into());
}
