//! Starting the program, and opening and creating repositories.

use std::{assert_matches, fs, process::Command};

use backup_job::{FailureKind, Output, Task};

use crate::fixture::*;

const CREATE: Task = Task::Open { create: true };

#[test]
fn without_a_job_the_program_says_what_it_is() {
    let version = output(Command::new(PROGRAM).arg("--version"));
    assert_eq!(version, format!("novacron-backup {}\n", env!("CARGO_PKG_VERSION")).as_bytes());
    let by_hand = Command::new(PROGRAM).output().unwrap();
    assert_eq!(by_hand.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&by_hand.stderr).contains("A node starts it"));
}

#[test]
fn only_the_right_password_opens_the_right_repository() {
    let mut it = Fixture::without_repository();
    it.fails(Task::Open { create: false }, FailureKind::NoRepository, "no repository");
    it.create();
    let right = it.store.clone();
    let opened = Output::Opened { repository: right.repository.clone().unwrap(), is_empty: true };
    assert_eq!(it.run(CREATE), Ok(opened));
    it.store.repository = Some("0".repeat(64));
    it.fails(Task::List, FailureKind::NoRepository, "another repository");
    it.store.repository = None;
    it.store.secret.password = "wrong".into();
    it.fails(CREATE, FailureKind::WrongPassword, "password");
    it.store.secret.password.clear();
    it.fails(CREATE, FailureKind::Permanent, "password is required");

    it.store = right;
    fs::remove_dir_all(it.path("store")).unwrap();
    it.fails(CREATE, FailureKind::NoRepository, "mounted");
    assert!(!it.path("store").exists());
}

#[test]
fn a_repository_is_created_only_where_nothing_can_be_lost() {
    let mut it = Fixture::without_repository();
    it.create();
    // A creation that was killed leaves a key without a configuration.
    it.store.repository = None;
    fs::remove_file(it.path("store/config")).unwrap();
    for foreign in ["store/letter", "store/snapshots/one"] {
        fs::write(it.path(foreign), "").unwrap();
        let before = files(&it.path("store"));
        it.fails(CREATE, FailureKind::Permanent, "not empty");
        assert_eq!(files(&it.path("store")), before);
        fs::remove_file(it.path(foreign)).unwrap();
    }
    it.create();
    assert_eq!(files(&it.path("store/keys")).len(), 1);
    assert_eq!(it.list(), []);
}

#[test]
fn repositories_of_restic_are_used_and_its_snapshots_are_kept() {
    if !has(&["qemu-img", "restic"]) {
        return;
    }
    // The first version of the format has no compression.
    let it = Fixture::without_repository();
    it.restic(&["init", "--repository-version", "1"]);
    fs::write(it.path("letter"), "theirs").unwrap();
    it.restic(&["backup", "letter", "--tag", "theirs"]);
    assert_matches!(it.run(CREATE), Ok(Output::Opened { is_empty: false, .. }));
    it.exercise();
    assert_eq!(it.restic(&["dump", "--tag", "theirs", "latest", "/letter"]), b"theirs");
}
