//! What a host does for a pool between calls: it stays registered, extends layers, and gives up unused folders. Each
//! pool has a thread for this, so one that hangs holds up no other.

use std::{
    collections::{BTreeMap, BTreeSet},
    io::Result,
    path::PathBuf,
    sync::Arc,
    time::{Duration, Instant},
};

use super::{
    Folder, San, Users,
    devices::{Active, attribute},
    holders::{all_holders, holders},
    session::Session,
};
use crate::{disk::encryption::is_layer, problems::Step, store::medium::Room};

const INTERVAL: Duration = Duration::from_secs(2);
/// The interval of the checks that nothing has called for.
const SLOW_INTERVAL: Duration = Duration::from_secs(60);
/// How long a host keeps a folder that nobody wants. The backup program has as long to open the layers that it was given.
const IDLE_TIME: Duration = Duration::from_secs(60);

/// A path, its number since the host has booted, and its count of errors. A path can return under its old name and
/// without its key; one of the two numbers then changes, at the latest when a write is refused.
type PathState = (PathBuf, [Option<String>; 2]);

fn path_states(session: &Session) -> Vec<PathState> {
    let state = |path: PathBuf| {
        let numbers = ["diskseq", "device/ioerr_cnt"].map(|name| attribute(&path, name).ok());
        (path, numbers)
    };
    session.lun().paths.into_iter().map(state).collect()
}

#[derive(Default)]
struct Watcher {
    /// The paths and the host's keys when it was last found registered.
    registered: Option<(Vec<PathState>, Vec<u64>)>,
    /// The sectors that were written to each layer when it last had room.
    written: BTreeMap<PathBuf, String>,
}

impl San {
    /// Never returns.
    pub(super) fn watch(&self) {
        let step = Step::of_host(format!("look after the volumes of the group {}", self.group));
        let (mut watcher, mut slow_at) = (Watcher::default(), Instant::now());
        loop {
            let is_slow = slow_at <= Instant::now();
            if step.report(watcher.run(self, is_slow)).is_some() && is_slow {
                slow_at = Instant::now() + SLOW_INTERVAL;
            }
            std::thread::sleep(INTERVAL);
        }
    }

    /// The time since a folder was used. `None` while a call uses it.
    fn idle_time(&self, folder: &Folder) -> Option<Duration> {
        let mut users = self.users.lock();
        let Users(calls, at) =
            users.entry(folder.clone()).or_insert_with(|| Users(Arc::default(), Instant::now()));
        if Arc::strong_count(calls) > 1 {
            *at = Instant::now();
            return None;
        }
        Some(at.elapsed())
    }
}

impl Watcher {
    fn run(&mut self, san: &San, is_slow: bool) -> Result<()> {
        if self.registered.is_none() {
            // This comes first, since it also works while the LUN does not.
            drop(san.local_session()?);

            // A group that is not a pool must not get a reservation.
            drivers::pool::Location::Lvm(san.group.clone()).read_id()?;
        }
        let session = san.session()?;
        let has_same_paths =
            self.registered.as_ref().is_some_and(|(paths, _)| *paths == path_states(&session));
        let folders = session.folders()?;
        if has_same_paths && folders.is_empty() && !is_slow && san.users.lock().is_empty() {
            return Ok(());
        }
        self.stay_registered(&session, is_slow)?;
        let active = session.active()?;
        let grown = self.extend_layers(&session, folders.iter().filter(|it| active.is_open(it)));
        release_unused(&session, &active, is_slow).and(grown)
    }

    fn stay_registered(&mut self, session: &Session, is_slow: bool) -> Result<()> {
        let lun = session.lun();
        let seen = || lun.own_keys().map(|keys| Some((path_states(session), keys)));
        if is_slow || self.registered != seen()? {
            session.register()?;
            // If another host has preempted this one just now, the next round sees that the list is empty.
            self.registered = seen()?.filter(|(_, keys): &(_, Vec<u64>)| !keys.is_empty());
        }
        session.reconnect()
    }

    fn extend_layers<'a>(
        &mut self,
        session: &Session,
        open: impl Iterator<Item = &'a Folder>,
    ) -> Result<()> {
        const SECTORS_WRITTEN: usize = 6;
        let (before, mut result) = (std::mem::take(&mut self.written), Ok(()));
        for folder in open {
            for entry in session.san.links(folder)? {
                let layer = session.san.directory(folder).join(&entry);
                let Ok(counters) = attribute(&layer, "stat") else { continue };
                let written = counters.split_whitespace().nth(SECTORS_WRITTEN).unwrap_or_default();
                let has_changed = written != before.get(&layer).map_or("0", String::as_str);
                match is_layer(&layer) && has_changed {
                    true => session.make_room(folder, &entry, Room::default()),
                    false => Ok(()),
                }
                .map_or_else(
                    |error| result = Err(error),
                    |()| drop(self.written.insert(layer, written.to_owned())),
                );
            }
        }
        result
    }
}

/// Gives up the folders that a newer holder waits for, and those that have been idle for long.
fn release_unused(session: &Session, active: &Active, is_slow: bool) -> Result<()> {
    let san = session.san;
    let mut folders: BTreeSet<Folder> = session.folders()?;
    folders.extend(san.users.lock().keys().cloned());
    let idle_time = |folder: &Folder| {
        let _user = active.is_open(folder).then(|| san.enter(folder));
        san.idle_time(folder)
    };
    if !is_slow && folders.iter().all(|folder| idle_time(folder).is_none()) {
        return Ok(());
    }
    let metadata = session.read()?;
    // Tags from before the host was restarted.
    folders.extend(
        all_holders(&metadata).filter(|holder| holder.key == san.key).map(|holder| holder.folder),
    );
    let is_unused = |folder: &Folder| {
        let Some(idle_time) = idle_time(folder) else { return false };
        match &holders(&metadata, folder)[..] {
            _ if !session.holds(&metadata, folder) => true,
            [_] => idle_time > IDLE_TIME,
            // The newest of several is the target of a migration, whose QEMU may not have started yet.
            all => all.last().is_some_and(|newest| newest.key != san.key),
        }
    };
    let unused: Vec<Folder> = folders.into_iter().filter(is_unused).collect();
    session.release(&metadata, &unused)?;
    san.users
        .lock()
        .retain(|folder, Users(calls, _)| !unused.contains(folder) || Arc::strong_count(calls) > 1);
    Ok(())
}
