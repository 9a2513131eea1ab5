//! Jobs beside restic, which removes data.

use std::{
    fs,
    process::{Command, Stdio},
};

use backup_job::{FailureKind, Task};
use eventually::blocking::until;

use crate::fixture::*;

fn restic(it: &Fixture, arguments: &[&str]) -> Command {
    let mut restic = Command::new("restic");
    restic.env("RESTIC_PASSWORD", &it.store.secret.password).arg("-r").arg(it.path("store"));
    restic.arg("--no-cache").args(arguments).stdout(Stdio::null()).stderr(Stdio::null());
    restic
}

fn complete_files(it: &Fixture, directory: &str) -> usize {
    let all = files(&it.path("store").join(directory));
    all.keys().filter(|path| !path.to_string_lossy().contains("-tmp-")).count()
}

#[test]
fn a_prune_by_restic_never_leaves_a_damaged_backup() {
    for append_only in [false, true] {
        let Some(mut it) = Fixture::new() else { return };
        it.store.append_only = append_only;
        let disk = it.disk("disk", 24 * MIB, None, &[(0, 24 << 10)]);
        let job = it.start_slowly(Task::Save(Box::new(backup("a", &disk))));
        until("a pack is written", || complete_files(&it, "data") > 0);
        let signal =
            |name: &str| output(Command::new("kill").args([name, &job.process.id().to_string()]));
        signal("-STOP");
        let has_pruned = restic(&it, &["prune"]).status().unwrap().success();
        signal("-CONT");
        // Only the store without locks lets restic remove the pack.
        assert_eq!((has_pruned, job.result().is_err()), (append_only, append_only));
        assert_eq!(it.ids().len(), usize::from(!append_only));
        assert_eq!((it.check(100), complete_files(&it, "locks")), ((vec![], vec![]), 0));
    }
}

#[test]
fn a_lock_of_restic_holds_up_a_prune_but_no_backup() {
    let Some(it) = Fixture::new() else { return };
    let mut writer = restic(&it, &["backup", "--stdin"]).stdin(Stdio::piped()).spawn().unwrap();
    until("restic has its lock", || complete_files(&it, "locks") > 0);
    it.fails(Task::Prune, FailureKind::Transient, "has locked the store");
    it.save(backup("a", &it.disk("disk", MIB, None, &[(0, 64)])));
    writer.wait().unwrap();
    it.run(Task::Prune).unwrap();
}

#[test]
fn an_exclusive_lock_holds_up_backups_until_its_job_is_killed() {
    let Some(mut it) = Fixture::new() else { return };
    let disk = it.disk("disk", 8 * MIB, None, &[(0, 8 << 10)]);
    it.save(backup("a", &disk));
    it.save(backup("b", &it.disk("part", 8 * MIB, Some(&disk), &[(0, 1 << 10)])));
    // The prune blocks when it reads this index file.
    let pipe = it.path("store/index").join("0".repeat(64));
    output(Command::new("mkfifo").arg(&pipe));
    let prune = it.start(Task::Prune);
    until("the prune has its lock", || complete_files(&it, "locks") > 0);
    for append_only in [true, false] {
        it.store.append_only = append_only;
        let save = Task::Save(Box::new(backup("c", &disk)));
        it.fails(save, FailureKind::Transient, "novacron-backup on");
    }
    drop(prune);
    fs::remove_file(pipe).unwrap();
    it.save(backup("c", &disk));
    assert_eq!(complete_files(&it, "locks"), 0);
}
