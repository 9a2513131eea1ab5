//! The copy in sled: it follows the state, and is rebuilt when damaged.

use std::{assert_matches, path::Path, sync::Arc, time::Duration};

use domain::{
    Revision,
    state::{Loader, Meta, Record},
};
use eventually::blocking::until;
use tokio::sync::watch;

use super::view;
use crate::{
    copy::{Copier, CopyError, load, open},
    view::View,
};

/// Runs the writer thread on these views, in order.
fn run_writer(directory: &Path, views: &[u64], written: Option<View>) {
    run_writer_on(directory, views.iter().map(|count| view(*count)).collect(), written);
}

fn run_writer_on(directory: &Path, views: Vec<View>, written: Option<View>) {
    let mut views = views.into_iter().map(Arc::new);
    let (sender, receiver) = watch::channel(views.next().unwrap());
    let copier =
        Copier::start(directory.to_owned(), (receiver, super::trail()), written, Duration::ZERO)
            .unwrap();

    // The last of several views is not awaited, since `stop` must write it.
    let await_copy = || until("the view is copied", || copier.has_copied(&sender.borrow()));
    await_copy();
    for view in views {
        await_copy();
        sender.send_replace(view);
    }

    copier.stop();
    until("the writer ends", || copier.has_ended());
}

/// Returns `view` without the requests and events of the entries up to `upto`.
fn with_expired(view: &View, upto: u64) -> View {
    let floor = Revision::new(view.state.epoch, upto);
    let mut loader = Loader::default();
    for record in view.state.records() {
        let record = match record {
            Record::Meta(meta) => {
                Record::Meta(Box::new(Meta { requests_floor: upto, events_floor: floor, ..*meta }))
            }
            Record::Request(request) if request.index <= upto => continue,
            Record::Event(event) if event.revision <= floor => continue,
            kept @ (Record::Row(_) | Record::Request(_) | Record::Event(_)) => kept,
        };
        loader.push(record).unwrap();
    }
    View { state: loader.finish().unwrap(), ..view.clone() }
}

/// Requests and events share rows, so only part of a row may have expired.
#[test]
fn expired_requests_and_events_are_not_loaded() {
    for upto in [1, 7, 8, 16, 17, 18, 29, 30, 31, 45, 60] {
        let directory = tempfile::tempdir().unwrap();
        let newest = with_expired(&view(60), upto);
        run_writer_on(directory.path(), vec![view(30), newest.clone()], None);
        let loaded = load(directory.path()).unwrap();
        assert_eq!(loaded, newest, "{upto} forgotten");
        let db = open(directory.path()).unwrap();
        let rows = db.scan_prefix(b"q").keys().map(Result::unwrap);
        let firsts = rows.map(|key| u64::from_be_bytes(key[1..].try_into().unwrap()));
        let useless =
            firsts.collect::<Vec<_>>().windows(2).filter(|two| two[1] <= upto + 1).count();
        // One row may remain until the next batch: its expiry is inferred from the row after it.
        assert!(useless <= 1, "{upto} forgotten, {useless} rows kept");
        drop(db);
        run_writer_on(directory.path(), vec![with_expired(&view(90), upto)], Some(loaded));
        assert_eq!(load(directory.path()).unwrap(), with_expired(&view(90), upto));
    }
}

/// Older releases wrote one event per row.
#[test]
fn copy_in_an_older_format_is_rebuilt() {
    let directory = tempfile::tempdir().unwrap();
    run_writer(directory.path(), &[40], None);
    let db = open(directory.path()).unwrap();
    let key = [b"e".as_slice(), &Revision::new(1, 20).as_u64().to_be_bytes()].concat();
    db.insert(key, b"one event").unwrap();
    drop(db);
    assert_matches!(load(directory.path()).unwrap_err(), CopyError::Invalid(_));
    run_writer(directory.path(), &[40], None);
    assert_eq!(load(directory.path()).unwrap(), view(40));
}

#[test]
fn copy_follows_views_and_resumes_after_loading() {
    let directory = tempfile::tempdir().unwrap();
    run_writer(directory.path(), &[3, 30, 31], None);
    let loaded = load(directory.path()).unwrap();
    assert_eq!(loaded, view(31));
    run_writer(directory.path(), &[31, 60], Some(loaded));
    assert_eq!(load(directory.path()).unwrap(), view(60));
}

#[test]
fn copy_is_continued_after_a_large_write() {
    let directory = tempfile::tempdir().unwrap();
    // A rebuild would remove it.
    let marker = directory.path().join("marker");
    std::fs::write(&marker, "").unwrap();
    let newest = view(990);
    run_writer_on(directory.path(), [vec![view(980); 12], vec![newest.clone()]].concat(), None);
    assert_eq!(load(directory.path()).unwrap(), newest);
    assert!(marker.exists());
}

#[test]
fn copy_that_has_lost_its_last_writes_is_not_continued() {
    let directory = tempfile::tempdir().unwrap();
    run_writer(directory.path(), &[30], None);
    // The writer believes that the copy has ten more entries.
    run_writer(directory.path(), &[60, 60, 60, 60, 60], Some(view(40)));
    assert_eq!(load(directory.path()).unwrap(), view(60));
}

#[test]
fn missing_row_is_detected_and_repaired() {
    let directory = tempfile::tempdir().unwrap();
    run_writer(directory.path(), &[40], None);
    for prefix in [b"r", b"e", b"s"] {
        let db = open(directory.path()).unwrap();
        let (key, _) = db.scan_prefix(prefix).next().unwrap().unwrap();
        db.remove(&key).unwrap();
        drop(db);
        let error = load(directory.path()).unwrap_err();
        assert!(matches!(error, CopyError::Invalid(_) | CopyError::Absent), "{error}");
        run_writer(directory.path(), &[40], None);
        assert_eq!(load(directory.path()).unwrap(), view(40));
    }
}

/// Loading returns an error or the correct state, whatever the bytes are. A damaged copy is rebuilt.
#[test]
fn damaged_copy_is_rebuilt() {
    let directory = tempfile::tempdir().unwrap();
    run_writer(directory.path(), &[40], None);
    let file = directory.path().join("db");
    let good = std::fs::read(&file).unwrap();
    let written: Vec<usize> = (0..good.len()).filter(|at| good[*at] != 0).collect();
    for part in 0..12 {
        let mut corrupted = good.clone();
        corrupted[written[written.len() * part / 12]] ^= 0x10;
        std::fs::write(&file, &corrupted).unwrap();
        if let Ok(loaded) = load(directory.path()) {
            assert_eq!(loaded, view(40), "part {part}");
        }
        std::fs::write(&file, &good).unwrap();
    }
    std::fs::write(&file, vec![0xa5; 100_000]).unwrap();
    assert!(load(directory.path()).is_err());
    // The thread rebuilds the copy after its first error.
    run_writer(directory.path(), &[40], None);
    assert_eq!(load(directory.path()).unwrap(), view(40));
}
