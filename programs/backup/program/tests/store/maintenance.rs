//! Pruning, copying, and stores that only grow.

use std::{assert_matches, fs};

use backup_job::{FailureKind, Message, Output, Task};

use crate::fixture::*;

#[test]
fn a_directory_keeps_backups_through_forget_and_prune() {
    let Some(it) = Fixture::new() else { return };
    it.exercise();
}

#[test]
fn prune_only_marks_packs_and_later_backups_do_not_use_them() {
    let Some(it) = Fixture::new() else { return };
    let disk = it.disk("disk", 4 * MIB, None, &[(0, 4 << 10)]);
    it.save(backup("a", &disk));
    let packs = files(&it.path("store/data"));
    fs::write(it.path("store/data/0123-tmp-4"), "of a killed job").unwrap();
    it.run(Task::Forget(vec!["a".into()])).unwrap();
    it.run(Task::Prune).unwrap();
    assert_eq!(files(&it.path("store/data")), packs);
    assert!(it.save(backup("b", &disk)).1 > 4 * MIB);
    // A later prune deletes the marked packs.
    packs.keys().for_each(|pack| fs::remove_file(pack).unwrap());
    it.assert_restores("b", &disk);
    assert_eq!(it.check(100), (vec![], vec![]));
    it.restic(&["check", "--read-data"]);
}

#[test]
fn an_append_only_store_loses_no_file() {
    let Some(mut it) = Fixture::new() else { return };
    it.store.append_only = true;
    let disk = it.disk("disk", MIB, None, &[(0, 64)]);
    it.save(backup("a", &disk));
    let before = files(&it.path("store"));
    it.fails(Task::Forget(vec!["a".into()]), FailureKind::Permanent, "append-only");
    it.fails(Task::Prune, FailureKind::Permanent, "append-only");
    it.save(backup("b", &disk));
    let after = files(&it.path("store"));
    assert!(before.iter().all(|(path, size)| after.get(path) == Some(size)));
    assert_eq!(it.ids(), ["a", "b"]);
}

#[test]
fn a_copy_outlives_its_source() {
    let Some(source) = Fixture::new() else { return };
    let disk = source.disk("disk", 16 * MIB, None, &[(0, 3 << 10)]);
    source.save(backup("a", &disk));
    let mut target = Fixture::without_repository();
    target.store.secret.password = "another".into();
    target.create();
    let copy =
        |backup: &str| Task::Copy { backup: backup.into(), from: source.store.clone().into() };
    target.fails(copy("b"), FailureKind::Damaged, "does not have backup b");
    assert_eq!(target.start_slowly(copy("a")).result(), Ok(Output::Done));
    let (mut original, copied) = (source.list(), target.list());
    original[0].added_bytes = copied[0].added_bytes;
    assert_eq!(copied, original);

    fs::remove_dir_all(source.path("store")).unwrap();
    assert_eq!(target.run(copy("a")), Ok(Output::Done));
    target.assert_restores("a", &disk);
    target.restic(&["check", "--read-data"]);
    target.bandwidth_mib_s = 1;
    let message = target.start(Task::Check { read_percent: 100 }).next_message();
    assert_matches!(message, Message::Progress { .. });
}
