//! The usage history of VMs and hosts, stored on their own node. Every node also stores the history of VM groups and
//! of the cluster's allocation.

mod allocation;
mod group;
mod host_loads;
pub(crate) mod machine_load;
mod peaks;
mod shortage;

pub use allocation::{Allocated, allocations};
pub use group::GroupSample;
pub(crate) use host_loads::hardware_of;
pub(crate) use peaks::{PeaksByVm, summary_day};
pub(crate) use shortage::{downsized_vms, report_shortages};

use std::{
    collections::BTreeMap,
    io,
    ops::Bound,
    path::{Path, PathBuf},
};

use domain::{
    host::Capacity,
    id::{HostId, PoolId, VmGroupId, VmId},
};
use parking_lot::{Mutex, MutexGuard};

use crate::{
    context::wall_ms,
    series::{Sample, Series, Statistic, Step},
};

/// The subject of a time series.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SeriesSubject {
    /// A VM.
    Vm(VmId),
    /// A host.
    Host(HostId),
    /// A VM group. Its samples hold a [`GroupSample`].
    Group(VmGroupId),
    /// The cluster's own hosts together, with samples of [`Allocated`].
    Cluster,
    /// A storage pool, with samples of [`Allocated`].
    Pool(PoolId),
}

impl SeriesSubject {
    fn file_name(self) -> String {
        match self {
            SeriesSubject::Vm(id) => format!("vm-{id}"),
            SeriesSubject::Host(id) => format!("host-{id}"),
            SeriesSubject::Group(id) => format!("group-{id}"),
            SeriesSubject::Cluster => "cluster".to_owned(),
            SeriesSubject::Pool(id) => format!("pool-{id}"),
        }
    }
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the casts saturate")]
fn to_capacity(sample: Sample) -> Capacity {
    let cpu_millicores = (sample.cpus * 1_000.0).round() as u64;
    Capacity { cpu_millicores, memory_mib: sample.memory_bytes as u64 >> 20, disk_mib: 0 }
}

/// Most files written per run, which bounds the disk load regardless of the number of VMs. Other samples wait in
/// memory.
const FILES_PER_BATCH: usize = 128;
/// Most buffered samples per file: one hour.
const BUFFERED_MAX: usize = 360;

/// The usage history of a node's hosts and their VMs.
pub struct Monitor {
    pub(crate) directory: PathBuf,
    buffers: Mutex<Buffers>,
}

#[derive(Default)]
struct Buffers {
    newest: BTreeMap<SeriesSubject, (u64, Sample)>,
    /// The use of each guest's fullest file system, percent. It has no history.
    file_systems: BTreeMap<VmId, u32>,
    /// Unwritten samples, oldest first. An empty list means that the subject is no longer measured and its file must be
    /// closed.
    unwritten: BTreeMap<SeriesSubject, Vec<(u64, Sample)>>,
    /// Time of the last sample in each file, Unix seconds.
    last_written_s: BTreeMap<SeriesSubject, u64>,
    /// The subject written last. The next run continues after it.
    cursor: Option<SeriesSubject>,
    host_windows: BTreeMap<HostId, host_loads::HostWindow>,
    /// A day, counted from 1970, and the peaks before it.
    peaks: (u64, PeaksByVm),
}

impl Buffers {
    fn push(&mut self, subject: SeriesSubject, at_s: u64, sample: Sample) {
        let unwritten = self.unwritten.entry(subject).or_default();
        // Keep one sample for each slot, in order, also when the clock was set back.
        let slot_start_s = at_s - at_s % Step::Seconds10.seconds();
        unwritten.truncate(unwritten.partition_point(|(other_s, _)| *other_s < slot_start_s));
        unwritten.push((at_s, sample));
        // If writes keep failing, buffer no more than the file's finest step holds.
        if unwritten.len() > BUFFERED_MAX {
            unwritten.remove(0);
        }
    }

    /// Records that `samples` were written. An empty list means that the file was closed.
    fn mark_written(&mut self, subject: SeriesSubject, samples: &[(u64, Sample)]) {
        if let Some(unwritten) = self.unwritten.get_mut(&subject) {
            unwritten.retain(|(at_s, _)| samples.iter().all(|(written_s, _)| written_s != at_s));
            if unwritten.is_empty() {
                self.unwritten.remove(&subject);
            }
        }
        match samples.last() {
            Some((at_s, _)) => self.last_written_s.insert(subject, *at_s),
            None => self.last_written_s.remove(&subject),
        };
    }
}

impl Monitor {
    /// Opens the history in the data directory.
    ///
    /// # Errors
    /// If its directory cannot be created.
    pub fn open(data: &Path) -> io::Result<Monitor> {
        let directory = data.join("series");
        std::fs::create_dir_all(&directory)?;
        Ok(Monitor { directory, buffers: Mutex::default() })
    }

    /// Returns each subject's newest sample with its time, Unix seconds, if it is at most 30 s old.
    #[must_use]
    pub fn newest(&self) -> BTreeMap<SeriesSubject, (u64, Sample)> {
        const MAX_AGE_S: u64 = 30;
        let now_s = wall_ms() / 1_000;
        let buffers = self.buffers();
        let fresh = buffers.newest.iter().filter(|(_, (at_s, _))| at_s + MAX_AGE_S >= now_s);
        fresh.map(|(subject, newest)| (*subject, *newest)).collect()
    }

    /// Returns the use of each guest's fullest file system at the last sample, percent.
    pub(crate) fn file_systems(&self) -> BTreeMap<VmId, u32> {
        self.buffers().file_systems.clone()
    }

    pub(crate) fn record_file_systems(&self, percents: BTreeMap<VmId, u32>) {
        self.buffers().file_systems = percents;
    }

    /// Returns a subject's means like [`Series::read`], including those not written yet. Blocks on file I/O.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub fn read(
        &self,
        subject: SeriesSubject,
        step: Step,
        from_s: u64,
        to_s: u64,
    ) -> io::Result<Vec<(u64, Sample)>> {
        self.read_statistic(subject, Statistic::Mean, step, from_s, to_s)
    }

    /// Like [`Monitor::read`], for means or peaks.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub fn read_statistic(
        &self,
        subject: SeriesSubject,
        statistic: Statistic,
        step: Step,
        from_s: u64,
        to_s: u64,
    ) -> io::Result<Vec<(u64, Sample)>> {
        let step_s = step.seconds();
        let mut read = self.series(subject).read(statistic, step, from_s, to_s)?;
        let from_s = read.last().map_or(from_s, |(at_s, _)| at_s + step_s);
        // Newer samples are not in this step's slots yet.
        if let Some(finer) = step.finer() {
            let finer = self.read_statistic(subject, statistic, finer, from_s, to_s)?;
            read.extend(statistic.by_step(step, &finer));
        } else {
            let buffers = self.buffers();
            let unwritten = buffers.unwritten.get(&subject).into_iter().flatten();
            let unwritten = unwritten.map(|(at_s, sample)| (at_s / step_s * step_s, *sample));
            read.extend(unwritten.filter(|(at_s, _)| (from_s..=to_s).contains(at_s)));
        }
        Ok(read)
    }

    /// Stores samples that were measured elsewhere, oldest first, in steps of ten minutes. Blocks on file I/O.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn import(&self, vm: VmId, samples: &[(u64, Sample)]) -> io::Result<()> {
        self.series(SeriesSubject::Vm(vm)).write_coarse(samples)
    }

    /// Stores consecutive, made-up means of one step, for the sample cluster. Blocks on file I/O.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn backfill(
        &self,
        subject: SeriesSubject,
        step: Step,
        first_s: u64,
        samples: &[Sample],
    ) -> io::Result<()> {
        let is_measured = matches!(subject, SeriesSubject::Vm(_) | SeriesSubject::Host(_));
        if let Some(last) = samples.last().filter(|_| is_measured && step == Step::Seconds10) {
            let end_s = first_s + samples.len() as u64 * step.seconds();
            self.buffers().newest.insert(subject, (end_s, *last));
        }
        self.series(subject).write_means(step, first_s, samples)
    }

    /// Writes all buffered samples. Blocks on file I/O.
    pub fn flush(&self) {
        let failed =
            |error: &io::Error| tracing::warn!(%error, "cannot write the usage history to disk");
        while self.write_batch().inspect_err(failed).is_ok_and(|written| written > 0) {}
    }

    fn series(&self, subject: SeriesSubject) -> Series {
        Series::at(self.directory.join(subject.file_name()))
    }

    fn buffers(&self) -> MutexGuard<'_, Buffers> {
        self.buffers.lock()
    }

    /// Writes the next batch of files, and returns the number written before any failure.
    pub(crate) fn write_batch(&self) -> io::Result<usize> {
        let next: Vec<_> = {
            let mut buffers = self.buffers();
            let after = match buffers.cursor {
                Some(last) => (Bound::Excluded(last), Bound::Unbounded),
                None => (Bound::Unbounded, Bound::Unbounded),
            };
            let mut next: Vec<SeriesSubject> = buffers
                .unwritten
                .range(after)
                .map(|(subject, _)| *subject)
                .take(FILES_PER_BATCH)
                .collect();
            if next.len() < FILES_PER_BATCH {
                let others = buffers.unwritten.keys().filter(|subject| !next.contains(subject));
                let others: Vec<_> = others.copied().take(FILES_PER_BATCH - next.len()).collect();
                next.extend(others);
            }
            buffers.cursor = next.last().copied();
            // Keep the samples buffered until they are written, so that a concurrent reader finds them in one place or
            // the other.
            let pending_of = |subject: SeriesSubject| {
                let samples = buffers.unwritten.get(&subject).cloned().unwrap_or_default();
                (subject, buffers.last_written_s.get(&subject).copied(), samples)
            };
            next.into_iter().map(pending_of).collect()
        };
        let mut failed = None;
        for (subject, last_s, samples) in &next {
            let series = self.series(*subject);
            let done = match samples.last() {
                Some(_) => series.write(samples, *last_s),
                None => series.close(*last_s),
            };
            match done {
                Ok(()) => self.buffers().mark_written(*subject, samples),
                Err(error) => failed = Some(error),
            }
        }
        failed.map_or(Ok(next.len()), Err)
    }

    /// Records the samples of all VMs and hosts, and closes the files of subjects that are no longer measured.
    pub(crate) fn record(&self, at_s: u64, samples: BTreeMap<SeriesSubject, Sample>) {
        /// Other subjects are recorded separately. Their files are closed after this time without a sample, seconds.
        const IDLE_S: u64 = 3_600;
        let mut buffers = self.buffers();
        for (subject, sample) in &samples {
            buffers.push(*subject, at_s, *sample);
        }
        let gone = buffers.last_written_s.iter().filter(|(subject, last_s)| match subject {
            SeriesSubject::Vm(_) | SeriesSubject::Host(_) => !samples.contains_key(subject),
            SeriesSubject::Group(_) | SeriesSubject::Cluster | SeriesSubject::Pool(_) => {
                at_s.abs_diff(**last_s) > IDLE_S
            }
        });
        let gone: Vec<SeriesSubject> = gone.map(|(subject, _)| *subject).collect();
        for subject in gone {
            buffers.unwritten.entry(subject).or_default();
        }
        buffers.newest =
            samples.into_iter().map(|(subject, sample)| (subject, (at_s, sample))).collect();
    }
}

#[cfg(test)]
mod tests {
    use newtype_uuid::GenericUuid;

    use super::*;

    fn vm(number: u128) -> SeriesSubject {
        SeriesSubject::Vm(VmId::from_untyped_uuid(uuid::Uuid::from_u128(number)))
    }

    /// Each run writes a limited number of files, but reads include the buffered samples.
    #[test]
    fn files_are_written_in_batches_and_reads_miss_nothing() {
        const VMS: u128 = 300;
        const BEGIN: u64 = 600 * 3_000_000;
        let data = tempfile::tempdir().unwrap();
        let monitor = Monitor::open(data.path()).unwrap();
        let files = || std::fs::read_dir(data.path().join("series")).unwrap().count();
        let check = |monitor: &Monitor, turns: u64| {
            for subject in (0..VMS).map(vm) {
                let read = monitor.read(subject, Step::Seconds10, BEGIN, BEGIN + 3_599).unwrap();
                let times: Vec<u64> = read.iter().map(|(at_s, _)| *at_s).collect();
                let expected: Vec<u64> = (0..turns).map(|turn| BEGIN + 10 * turn).collect();
                assert_eq!(times, expected, "{subject:?}");
            }
        };
        for (turn, expected) in [(0, 128), (1, 256), (2, 300), (3, 300)] {
            let samples = (0..VMS).map(|number| (vm(number), Sample::default()));
            // 3 s into the 10 s slot.
            monitor.record(BEGIN + 10 * turn + 3, samples.collect());
            assert_eq!(monitor.write_batch().unwrap(), FILES_PER_BATCH);
            assert_eq!(files(), expected, "after turn {turn}");
            check(&monitor, turn + 1);
        }
        // After a restart, buffered samples exist only if they were flushed.
        let again = Monitor::open(data.path()).unwrap();
        let read = again.read(vm(0), Step::Seconds10, BEGIN, BEGIN + 3_599).unwrap();
        assert!(read.len() < 4, "{read:?}");
        monitor.flush();
        check(&Monitor::open(data.path()).unwrap(), 4);
    }

    /// A VM that ran for less than a step appears at that step, both at once and after its file is closed.
    #[test]
    fn short_lived_vm_appears_at_every_step() {
        const BEGIN: u64 = 600 * 3_000_000;
        let data = tempfile::tempdir().unwrap();
        let monitor = Monitor::open(data.path()).unwrap();
        let cpus = |cpus: f32| Sample { cpus, ..Sample::default() };
        for (at_s, busy) in [(0, 1.0), (10, 2.0), (60, 6.0)] {
            monitor.record(BEGIN + at_s, [(vm(0), cpus(busy))].into());
        }
        let read = |step| {
            let read = monitor.read(vm(0), step, BEGIN, BEGIN + 3_000).unwrap();
            read.into_iter().map(|(at_s, it)| (at_s - BEGIN, it.cpus)).collect::<Vec<_>>()
        };
        let check_steps = |when: &str| {
            assert_eq!(read(Step::Seconds10), [(0, 1.0), (10, 2.0), (60, 6.0)], "{when}");
            assert_eq!(read(Step::Minute), [(0, 1.5), (60, 6.0)], "{when}");
            assert_eq!(read(Step::Minutes10), [(0, 3.75)], "{when}");
        };
        check_steps("while it is buffered");
        monitor.write_batch().unwrap();
        check_steps("when it is written");
        monitor.record(BEGIN + 70, BTreeMap::new());
        monitor.write_batch().unwrap();
        check_steps("when it has ended");
        let series = Series::at(data.path().join("series").join(vm(0).file_name()));
        assert_eq!(
            series.read(Statistic::Mean, Step::Minutes10, BEGIN, BEGIN + 600).unwrap(),
            [(BEGIN, cpus(3.75))]
        );
        assert_eq!(monitor.write_batch().unwrap(), 0, "nothing is buffered any more");
    }
}
