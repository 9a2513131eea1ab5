//! The space and the requests that backups need.

use std::{fs, path::PathBuf, process::Command};

use backup_job::{FailureKind, Observation, Task};

use crate::fixture::*;

struct Mount(PathBuf);

impl Drop for Mount {
    fn drop(&mut self) {
        let _ = Command::new("umount").arg("--lazy").arg(&self.0).status();
    }
}

#[test]
fn a_full_store_says_so_and_one_prune_frees_it() {
    let mut it = Fixture::without_repository();
    let mount = Mount(it.path("store"));
    fs::create_dir(&mount.0).unwrap();
    let mut command = Command::new("mount");
    command.args(["-t", "tmpfs", "-o", "size=100m", "store"]).arg(&mount.0);
    if !has(&["qemu-img", "restic"]) || !command.output().unwrap().status.success() {
        assert!(std::env::var_os("REQUIRE_REAL_VMS").is_none(), "cannot mount a file system");
        return println!("SKIPPED full store: run as root");
    }
    it.create();
    let mut disk = it.disk("0", 32 * MIB, None, &[(0, 32 << 10)]);
    let mut done = Vec::new();
    let (failure, observed) = loop {
        let id = done.len().to_string();
        match it.start(Task::Save(Box::new(backup(&id, &disk)))).observed_result() {
            (Ok(_), Some(Observation::Space { is_full: false, .. })) => {
                done.push((id, disk.clone()))
            }
            (result, observed) => break (result.unwrap_err(), observed),
        }
        // The changes are scattered, so every pack stays partly used.
        let count = done.len();
        let ranges: Vec<_> = (0..32).step_by(count + 1).map(|mib| (mib << 10, 4)).collect();
        disk = it.disk(&count.to_string(), 32 * MIB, Some(&disk), &ranges);
    };
    assert!(failure.kind == FailureKind::Permanent && failure.message.contains("is full"));
    let Some(Observation::Space { used_bytes, free_bytes, is_full: true }) = observed else {
        panic!("{observed:?}")
    };
    assert!(used_bytes > Some(80 * MIB) && (4 * MIB..20 * MIB).contains(&free_bytes.unwrap()));

    let (newest, content) = done.pop().unwrap();
    it.run(Task::Forget(done.into_iter().map(|(id, _)| id).collect())).unwrap();
    it.run(Task::Prune).unwrap();
    assert!(files(&mount.0).values().sum::<u64>() < 40 * MIB);
    it.save(backup("new", &disk));
    it.assert_restores(&newest, &content);
    it.restic(&["check", "--read-data"]);
}

#[test]
fn a_backup_reads_no_index_or_snapshot_file_twice() {
    let Some(it) = Fixture::new() else { return };
    let disk = it.disk("disk", MIB, None, &[(0, 1 << 10)]);
    it.save(backup("a", &disk));
    let read_by_b = ["index", "snapshots"].map(|name| files(&it.path("store").join(name)));
    it.save(backup("b", &disk));
    for (path, size) in read_by_b.into_iter().flatten() {
        fs::write(path, vec![0; size.try_into().unwrap()]).unwrap();
    }
    assert_eq!(it.save(backup("a", &disk)).0, 0, "the snapshot is cached");
    assert!(it.save(backup("c", &disk)).1 < MIB, "the index is cached");
    assert_eq!(it.check(0).0, ["b", "c"], "a check reads the store");
}
