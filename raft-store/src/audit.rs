//! The audit trail on one node: the chain of changes, and the node's own chain of accesses.
//!
//! A change is not synced here. Its record follows from the log, and the trail is synced before a copy or a snapshot
//! of the state replaces the log. A node that has skipped entries gets their records from a peer.

mod files;
mod filter;
mod peers;

pub use filter::Filter;
pub(crate) use peers::Query;

use std::{io, path::Path};

use domain::{
    audit::{Chain, Head, Line, Record},
    id::NodeId,
};
use parking_lot::Mutex;

use files::ChainFiles;

/// The most records of changes that wait for the disk. Later ones leave a gap, which a peer can fill.
const PENDING_MAX: usize = 100_000;

/// The files of a node's two chains. Its public methods block.
pub struct Trail {
    node: NodeId,
    pending: Mutex<Vec<Line>>,
    changes: Mutex<ChainFiles>,
    access: Mutex<ChainFiles>,
}

impl Trail {
    /// Opens the trail in a data directory.
    pub(crate) fn open(root: &Path, node: NodeId) -> io::Result<Trail> {
        let open = |chain: Chain| ChainFiles::open(root.join("audit").join(chain.to_string()));
        let (changes, access) = (open(Chain::Changes)?.into(), open(Chain::Access(node))?.into());
        Ok(Trail { node, pending: Mutex::default(), changes, access })
    }

    /// Queues the records of applied entries. It never waits for the disk.
    pub(crate) fn add_changes(&self, lines: Vec<Line>) {
        let mut pending = self.pending.lock();
        let room = PENDING_MAX.saturating_sub(pending.len());
        pending.extend(lines.into_iter().take(room));
    }

    /// Whether records of changes wait to be written.
    #[must_use]
    pub fn has_pending(&self) -> bool {
        !self.pending.lock().is_empty()
    }

    /// Writes the queued records of changes.
    ///
    /// # Errors
    /// If the disk refuses. The records then stay queued.
    pub fn flush(&self) -> io::Result<()> {
        let mut files = self.changes.lock();
        let mut lines = std::mem::take(&mut *self.pending.lock());
        files.append(&lines).inspect_err(|_| {
            let mut pending = self.pending.lock();
            lines.append(&mut pending);
            lines.truncate(PENDING_MAX);
            *pending = lines;
        })
    }

    /// Makes the records of all applied entries durable. A failure must not hold up the state, so it is only logged.
    pub(crate) fn sync(&self) {
        if let Err(error) = self.flush().and_then(|()| self.changes.lock().sync()) {
            tracing::error!(%error, "cannot write the audit trail; free some space on the data disk");
        }
    }

    /// Appends records to this node's chain of accesses, and syncs them.
    ///
    /// # Errors
    /// If the disk refuses.
    pub fn record_accesses(&self, records: Vec<Record>) -> io::Result<()> {
        let mut files = self.access.lock();
        let mut head = files.head();
        let link = |record: Record| {
            let line = record.link(Chain::Access(self.node), head);
            head = line.head;
            line
        };
        files.append(&records.into_iter().map(link).collect::<Vec<_>>())?;
        files.sync()
    }

    /// The head of this node's chain of accesses.
    #[must_use]
    pub fn access_head(&self) -> Head {
        self.access.lock().head()
    }

    /// Checks that the chain of accesses still has the head that the node has reported, and returns whether it has. If
    /// not, `notice` is appended with a link to the lost record, so that later heads do not hide the damage.
    ///
    /// # Errors
    /// If the disk refuses.
    pub fn check_accesses(&self, reported: Head, notice: Record) -> io::Result<bool> {
        let mut files = self.access.lock();
        if reported.number == 0 || files.contains(reported)? {
            return Ok(true);
        }
        let number = reported.number.max(files.head().number);
        files.append(&[notice.link(Chain::Access(self.node), Head { number, ..reported })])?;
        files.sync().map(|()| false)
    }

    /// Deletes the files that are past their retention.
    ///
    /// # Errors
    /// If the disk refuses.
    pub fn trim(&self, wall_ms: u64) -> io::Result<()> {
        [&self.changes, &self.access].into_iter().try_for_each(|files| files.lock().trim(wall_ms))
    }

    /// Answers a query about one of this node's chains.
    fn read(&self, chain: Chain, query: &Query) -> io::Result<Vec<String>> {
        let files = match chain {
            Chain::Changes => {
                // What is written already can be read on a full disk.
                let _ = self.flush();
                &self.changes
            }
            Chain::Access(node) if node == self.node => &self.access,
            Chain::Access(_) => return Ok(Vec::new()),
        };
        // Read without the lock, so that writers do not wait.
        let listing = files.lock().listing();
        match query {
            Query::After(number) => listing.after(*number),
            Query::UpTo(number) => listing.up_to(*number),
            Query::Search(filter) => listing.search(filter),
        }
    }
}
