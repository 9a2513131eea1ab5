//! The changes of an instance's state. Each changes only the value; the caller writes it at the right moment.

use domain::instance::EndReason;
use drivers::LaunchSpec;

use super::Record;
use crate::guest::process::Process;

impl Record {
    /// Counts a start before QEMU exists. The new guest inherits nothing from an earlier migration.
    pub(crate) fn begin_boot(&mut self, launch: &LaunchSpec, waits_for_driver: bool) {
        self.count_start(launch);
        self.starting = waits_for_driver;
        self.reboots = self.reboots.max(launch.reboots);
        self.ended = None;

        self.end_receiving();
        self.end_sending();
    }

    pub(crate) const fn end_boot(&mut self) {
        self.starting = false;
    }

    /// Uncounts a start whose guest never ran.
    pub(crate) const fn cancel_boot(&mut self) {
        self.starts = self.starts.saturating_sub(1);
        self.end_boot();
    }

    /// Counts the start of a guest that arrives from another cluster. It counts as killed unless it arrives whole.
    pub(crate) fn begin_stream(&mut self, launch: &LaunchSpec) {
        self.count_start(launch);
        self.ended = Some(EndReason::Killed);
    }

    fn count_start(&mut self, launch: &LaunchSpec) {
        self.starts += 1;
        self.generation = Some(launch.generation);
        self.process = None;
        self.mark_written();
    }

    /// Begins a migration to another host. An offline one starts a QEMU only to send the disks.
    pub(crate) const fn begin_sending(&mut self, is_offline: bool) {
        self.sending = true;
        self.offline |= is_offline;
    }

    /// Ends a migration after which the instance is still on this host.
    pub(crate) const fn end_sending(&mut self) {
        self.sending = false;
        self.offline = false;
    }

    /// Expects a guest that was started on another host.
    pub(crate) fn begin_receiving(&mut self, launch: &LaunchSpec) {
        self.reset();
        self.receiving = true;
        self.generation = Some(launch.generation);
        self.starts = 1;
        self.reboots = launch.reboots;
    }

    pub(crate) const fn end_receiving(&mut self) {
        self.receiving = false;
    }

    /// Forgets an earlier stay of the VM on this host. Its QEMU may still exist, so the process is kept.
    pub(crate) fn reset(&mut self) {
        *self = Record { fence: self.fence, process: self.process, ..Record::default() };
    }

    /// From here on, the disks may hold data.
    pub(crate) const fn mark_written(&mut self) {
        self.blank = false;
    }

    /// Takes over existing disks: those of a deleted VM, a replica or a foreign domain.
    pub(crate) const fn take_over_disks(&mut self) {
        self.foreign = false;
        self.mark_written();
    }

    /// Takes over a foreign domain. A guest that is active counts as started.
    pub(crate) fn adopt(&mut self, is_active: bool, process: Option<Process>) {
        self.take_over_disks();
        self.starts = u32::from(is_active);
        self.process = process;
    }

    /// Leaves only what refuses late calls. A retained VM also keeps its project's network, which has the DHCP lease of
    /// its address.
    pub(crate) fn release(&mut self, is_retained: bool) {
        *self = Record {
            fence: self.fence,
            foreign: self.foreign,
            network: self.network.take().filter(|_| is_retained),
            released: true,
            ..Record::default()
        };
    }
}
