//! Faults of a node's disk and log.

use anyhow::Result;

use super::{
    damage::{self, BitFlip},
    syncs::{SyncFault, SyncFaultInjector},
};
use crate::{cluster::Cluster, disk::BlockedWrite};

impl Cluster {
    /// Makes every sync of a node fail or take longer.
    ///
    /// # Errors
    /// If the node is not running, or strace cannot attach to it.
    pub fn inject_sync_fault(&self, node: usize, fault: SyncFault) -> Result<SyncFaultInjector> {
        SyncFaultInjector::begin(self.nodes[node].pid()?, fault, &self.nodes[node].directory)
    }

    /// Flips one synced bit in a stopped node's log. The result can undo that; `None` if the log is too short.
    ///
    /// # Errors
    /// If there is no log.
    pub fn flip_bit(&self, node: usize) -> Result<Option<BitFlip>> {
        BitFlip::flip(&self.nodes[node].data().join("log"))
    }

    /// Leaves a torn write at the end of a stopped node's log, as a crash does. Returns its size in bytes.
    ///
    /// # Errors
    /// If there is no log.
    pub fn tear_tail(&self, node: usize) -> Result<usize> {
        damage::tear_tail(&self.nodes[node].data().join("log"))
    }

    /// Cuts and restores the power of a killed node's disk. Returns how many unsynced bytes are known to be lost.
    ///
    /// # Errors
    /// If the node has no disk of its own or is running, or if nothing was lost.
    pub fn cut_power(&self, node: usize) -> Result<u64> {
        self.nodes[node].cut_power()
    }

    /// Fills a node's disk up to `percent`; 100 writes until it is full. Returns whether a write failed for lack of
    /// space.
    ///
    /// # Errors
    /// If the node has no disk of its own.
    pub fn fill_disk(&self, node: usize, percent: u64) -> Result<bool> {
        self.nodes[node].disk()?.fill(percent)
    }

    /// Frees the space that [`Cluster::fill_disk`] took.
    ///
    /// # Errors
    /// If the disk was not filled.
    pub fn free_disk(&self, node: usize) -> Result<()> {
        self.nodes[node].disk()?.free()
    }

    /// Blocks all writes to a node's disk, as if it hung. Returns a blocked write, as evidence.
    ///
    /// # Errors
    /// If the node has no disk of its own.
    pub fn freeze_disk(&self, node: usize) -> Result<BlockedWrite> {
        self.nodes[node].disk()?.freeze()
    }

    /// Unblocks a frozen disk.
    ///
    /// # Errors
    /// If the disk is not frozen.
    pub fn thaw_disk(&self, node: usize) -> Result<()> {
        self.nodes[node].disk()?.thaw()
    }
}
