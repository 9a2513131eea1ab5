//! The log's content in memory. Entries stay here until they are purged.

use std::collections::BTreeMap;

use super::Record;
use crate::{
    ack_tracker::Acks,
    types::{Ballot, LogEntry, Position},
};

/// The log's content.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Index {
    pub(crate) ballot: Option<Ballot>,
    pub(crate) purged: Option<Position>,
    pub(crate) committed: Option<Position>,
    /// The known acknowledgements of the voters.
    pub(crate) remembered: Acks,
    entries: BTreeMap<u64, LogEntry>,
    /// Approximate size of all entries.
    bytes: usize,
}

impl Index {
    /// Applies one record.
    pub(crate) fn apply(&mut self, record: &Record) {
        match record {
            Record::Checkpoint { ballot, purged, committed, remembered } => {
                self.remembered.clone_from(remembered);
                self.ballot = *ballot;
                self.committed = *committed;
                if let Some(purged) = purged {
                    self.purge(*purged);
                }
            }
            // A checkpoint may include a purge whose own record comes after these entries.
            Record::Entry(entry) if self.purged.is_some_and(|p| entry.at.index <= p.index) => {}
            Record::Entry(entry) => {
                self.bytes += entry.bytes();
                let before = self.entries.insert(entry.at.index, entry.clone());
                self.subtract_size(before);
            }
            Record::Ballot(ballot) => self.ballot = Some(*ballot),
            Record::Truncate(last) => {
                let gone = self.entries.split_off(&last.map_or(0, |last| last.index + 1));
                self.subtract_size(gone.into_values());
            }
            Record::Purge(upto) => self.purge(*upto),
            Record::Committed(at) => self.committed = Some(*at),
            Record::Remembered(peer_acks) => self.remembered.clone_from(peer_acks),
        }
    }

    fn purge(&mut self, upto: Position) {
        let left = self.entries.split_off(&(upto.index + 1));
        let gone = std::mem::replace(&mut self.entries, left);
        self.subtract_size(gone.into_values());
        self.purged = self.purged.max(Some(upto));
    }

    fn subtract_size(&mut self, gone: impl IntoIterator<Item = LogEntry>) {
        self.bytes -= gone.into_iter().map(|entry| entry.bytes()).sum::<usize>();
    }

    /// Returns the approximate size of all entries.
    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }

    /// Returns the index to purge up to, so that at most `bytes_max` remain. `None` if all entries fit.
    pub(crate) fn purge_index(&self, bytes_max: usize) -> Option<u64> {
        let mut bytes = 0;
        let newest_first = self.entries.values().rev();
        let mut purge_index = newest_first.skip_while(|entry| {
            bytes += entry.bytes();
            bytes <= bytes_max
        });
        purge_index.next().map(|entry| entry.at.index)
    }

    /// Returns the position of the last entry, or of the last purged one if the log is empty.
    pub(crate) fn last(&self) -> Option<Position> {
        self.entries.values().next_back().map(|entry| entry.at).or(self.purged)
    }

    /// Whether the log contains an unpurged entry with exactly this log id.
    pub(crate) fn has(&self, at: Position) -> bool {
        self.entries.get(&at.index).is_some_and(|entry| entry.at == at)
    }

    /// The entries from `from` up to but not including `upto`.
    pub(crate) fn range(&self, from: u64, upto: u64) -> impl Iterator<Item = &LogEntry> {
        self.entries.range(from..upto.max(from)).map(|(_, entry)| entry)
    }

    /// Returns the first missing index between the last purged entry (or the start) and the last entry.
    pub(crate) fn first_gap(&self) -> Option<u64> {
        let first = self.purged.map_or(0, |purged| purged.index + 1);
        (first..)
            .zip(self.entries.keys())
            .find(|(expected, index)| expected != *index)
            .map(|it| it.0)
    }
}
