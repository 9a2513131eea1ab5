//! Object Lock and old versions, in moto, which `programs/backup/stores` starts.

use std::{
    assert_matches,
    io::{BufRead, BufReader, Write},
    net::TcpListener,
    process::Command,
};

use backup_job::{BucketLock, FailureKind, Output, Task};
use rustic_core::jiff::Timestamp;

use crate::{fixture::*, s3::store};

const DAY_MS: u64 = 86_400_000;

/// A bucket in moto, with a store below `vault/`.
struct Bucket {
    name: String,
    url: String,
}

impl Bucket {
    /// `None` without moto.
    fn new(retention: &str) -> Option<Bucket> {
        let Ok(moto) = std::env::var("CLOUDS_AWS") else {
            println!("SKIPPED S3: run programs/backup/stores");
            return None;
        };

        let name = format!("bucket-{}", fastrand::u32(..));
        let bucket = Bucket { url: format!("s3:{moto}/{name}/vault"), name };
        bucket.run(&format!("create {retention}"));
        Some(bucket)
    }

    fn run(&self, action: &str) -> String {
        let mut command = Command::new(std::env::var("CLOUDS_PYTHON").unwrap());
        command.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/../test-bucket"));
        let output = command.arg(&self.name).args(action.split_whitespace()).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap()
    }
}

/// Gives the next change a later time than all before it. Versions are dated in whole seconds.
fn pass_time() {
    std::thread::sleep(std::time::Duration::from_secs(2));
}

/// The time that a message recommends.
#[track_caller]
fn advised_time(message: &str) -> &str {
    message.split_once("--as-of ").expect(message).1.split('`').next().unwrap()
}

fn wall_ms(time: Timestamp) -> u64 {
    time.as_millisecond().try_into().unwrap()
}

/// The keys of the versions whose locks end within `days`, without restic's own locks.
fn expiring(bucket: &Bucket, since_ms: u64, days: u64) -> Vec<String> {
    let listing = bucket.run("locks");
    let locks = listing.lines().map(|line| line.split_once(' ').unwrap());
    let short =
        locks.filter(|(_, end)| end.parse::<u64>().unwrap() + 1_000 < since_ms + days * DAY_MS);
    short.map(|(key, _)| key.to_owned()).filter(|key| !key.starts_with("vault/locks/")).collect()
}

#[test]
fn renewal_gives_every_current_file_in_a_bucket_the_full_period() {
    let Some(bucket) = Bucket::new("COMPLIANCE 30") else { return };
    let mut vault = store(bucket.url.clone());
    vault.create();
    let disk = vault.disk("disk", 8 * MIB, None, &[(0, 2 << 10)]);
    vault.save(backup("old", &disk));
    // A page of a listing has 1,000 versions.
    bucket.run("fill vault/data/ 1010");
    bucket.run("fill vault-of-others/data/ 1");

    // The new backup needs files whose locks began earlier.
    vault.save(backup("new", &disk));
    assert_eq!(vault.run(Task::Forget(vec!["old".into()])), Ok(Output::Done));
    pass_time();
    let began_ms = wall_ms(Timestamp::now());
    let renewed = vault.run(Task::RenewLocks);
    assert_matches!(renewed, Ok(Output::Lock(BucketLock { days: 30, .. })));

    let left = expiring(&bucket, began_ms, 30);
    let mut directories: Vec<_> = left.iter().map(|key| &key[..15]).collect();
    directories.sort_unstable();
    assert_eq!(directories, ["vault-of-others", "vault/snapshots"]);
}

#[test]
fn renewal_in_a_bucket_locks_and_reports_deleted_files_that_backups_need() {
    for directories in [&["data"][..], &["index"], &["data", "index"]] {
        let Some(bucket) = Bucket::new("COMPLIANCE 30") else { return };
        let mut vault = store(bucket.url.clone());
        vault.create();
        let disk = vault.disk("disk", 8 * MIB, None, &[(0, 2 << 10)]);
        vault.save(backup("a", &disk));

        pass_time();
        for directory in directories {
            bucket.run(&format!("delete vault/{directory}/"));
        }
        let began_ms = wall_ms(Timestamp::now());
        let message = vault.run(Task::RenewLocks).unwrap_err().message;
        assert_eq!(expiring(&bucket, began_ms, 30), [""; 0], "{directories:?}");

        let mut past = store(bucket.url.clone());
        past.store.as_of_wall_ms = Some(wall_ms(advised_time(&message).parse().unwrap()));
        past.assert_restores("a", &disk);
        past.run(Task::RenewLocks).unwrap();
    }
}

#[test]
fn overwritten_and_emptied_bucket_restores_an_identical_disk() {
    let Some(bucket) = Bucket::new("COMPLIANCE 14") else { return };
    let mut vault = store(bucket.url.clone());
    vault.create();
    vault.exercise();
    assert_eq!(vault.run(Task::FindOverwritten), Ok(Output::Done));

    // The first step looks like an expiry.
    for action in ["delete vault/snapshots/", "overwrite vault/data/"] {
        pass_time();
        bucket.run(action);
    }
    let found = vault.run(Task::FindOverwritten);
    let Ok(Output::Overwritten { intact_wall_ms, .. }) = found else { panic!("{found:?}") };

    pass_time();
    let began_ms = wall_ms(Timestamp::now());
    vault.run(Task::RenewLocks).unwrap();
    let left = expiring(&bucket, began_ms, 14);
    assert!(!left.iter().any(|key| key.starts_with("vault/data/")), "{left:?}");

    for action in ["overwrite vault/", "delete vault/"] {
        bucket.run(action);
        for task in [Task::List, Task::RenewLocks] {
            let message = vault.run(task).unwrap_err().message;
            assert_eq!(wall_ms(advised_time(&message).parse().unwrap()), intact_wall_ms);
        }
    }
    vault.fails(Task::CheckLock, FailureKind::Permanent, "another prefix");

    // Only the address, the keys and the password are left.
    let mut past = store(bucket.url.clone());
    past.store.as_of_wall_ms = Some(intact_wall_ms);
    let disk = vault.path("second");
    past.assert_restores("b", &disk);
    assert_eq!(past.check(100), (vec![], vec![]));
    assert_eq!(past.run(Task::FindOverwritten), Ok(Output::Done));
    for task in [Task::Save(backup("c", &disk).into()), Task::Forget(vec!["b".into()]), Task::Prune]
    {
        past.fails(task, FailureKind::Permanent, "read-only");
    }

    past.store.as_of_wall_ms = Some(intact_wall_ms - DAY_MS);
    past.fails(Task::List, FailureKind::NoRepository, "check the address and the time");
    past.store.as_of_wall_ms = Some(intact_wall_ms + DAY_MS);
    past.fails(Task::List, FailureKind::Permanent, "in the future");
}

/// moto always has this machine's clock.
#[test]
fn end_of_a_lock_follows_from_the_servers_date() {
    const LOCK: &str = "<ObjectLockConfiguration><Rule><DefaultRetention><Mode>GOVERNANCE</Mode><Years>1</Years>\
                        </DefaultRetention></Rule></ObjectLockConfiguration>";
    const VERSIONS: &str =
        "<ListVersionsResult><IsTruncated>false</IsTruncated></ListVersionsResult>";
    let lock = BucketLock { days: 365, is_governance: true, until_wall_ms: 366 * DAY_MS };

    for (date, expected) in [
        ("Date: Fri, 02 Jan 1970 00:00:00 GMT\r\n", Ok(Output::Lock(lock))),
        ("", Err(FailureKind::Permanent)),
    ] {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let vault = store(format!("s3:http://{}/bucket", listener.local_addr().unwrap()));
        std::thread::spawn(move || {
            for mut stream in listener.incoming().flatten() {
                let lines = BufReader::new(&stream).lines().map_while(Result::ok);
                let request: String = lines.take_while(|line| !line.is_empty()).collect();
                let body = if request.contains("?object-lock") { LOCK } else { VERSIONS };
                let head = format!("{date}Connection: close\r\nContent-Length: {}", body.len());
                let _ = write!(stream, "HTTP/1.1 200 OK\r\n{head}\r\n\r\n{body}");
            }
        });
        assert_eq!(vault.run(Task::CheckLock).map_err(|failure| failure.kind), expected);
    }
}
