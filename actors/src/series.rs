//! A usage time series in a file of fixed size: one sample every 10 s for an hour, every minute for a day, and every 10
//! minutes for a month.
//!
//! ```text
//!  header │ 360 slots of 10 s │ 1440 slots of 1 min │ 4320 slots of 10 min
//! ```
//!
//! Each section is a ring buffer. A slot stores its number (time divided by the step), which also determines its
//! position. New samples overwrite old ones, and a slot with an unexpected number is a gap. Nothing is synced, so a
//! power loss leaves a gap too.

use std::{
    fs::{File, OpenOptions},
    io,
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};

/// Resource usage at one time, or averaged over a step.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Sample {
    /// The number of busy CPUs, such as 1.5.
    pub cpus: f32,
    /// Memory, bytes.
    pub memory_bytes: f32,
    /// Read from disks, bytes/s.
    pub disk_read: f32,
    /// Written to disks, bytes/s.
    pub disk_written: f32,
    /// Received over NICs, bytes/s.
    pub network_received: f32,
    /// Sent over NICs, bytes/s.
    pub network_sent: f32,
}

/// The resolution of a series.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// Ten seconds, for an hour.
    Seconds10,
    /// A minute, for a day.
    Minute,
    /// Ten minutes, for a month of 30 days.
    Minutes10,
}

impl Step {
    /// Every step, the finest first.
    pub const ALL: [Step; 3] = [Step::Seconds10, Step::Minute, Step::Minutes10];

    /// Returns the interval between samples.
    #[must_use]
    pub const fn seconds(self) -> u64 {
        match self {
            Step::Seconds10 => 10,
            Step::Minute => 60,
            Step::Minutes10 => 600,
        }
    }

    /// Returns the number of samples kept.
    #[must_use]
    pub const fn slots(self) -> u64 {
        match self {
            Step::Seconds10 => 360,
            Step::Minute => 1_440,
            Step::Minutes10 => 4_320,
        }
    }

    /// Returns the finest step that covers `seconds` of history, or else the coarsest.
    #[must_use]
    pub fn covering(seconds: u64) -> Step {
        let reaches = |step: &Step| step.seconds() * step.slots() >= seconds;
        Step::ALL.into_iter().find(reaches).unwrap_or(Step::Minutes10)
    }

    /// Returns the next finer step, from which this one is averaged.
    #[must_use]
    pub const fn finer(self) -> Option<Step> {
        match self {
            Step::Seconds10 => None,
            Step::Minute => Some(Step::Seconds10),
            Step::Minutes10 => Some(Step::Minute),
        }
    }

    /// Returns the file offset of its slots.
    const fn start_offset(self) -> u64 {
        match self {
            Step::Seconds10 => HEADER_BYTES,
            Step::Minute => Step::Seconds10.start_offset() + Step::Seconds10.slots() * SLOT_BYTES,
            Step::Minutes10 => Step::Minute.start_offset() + Step::Minute.slots() * SLOT_BYTES,
        }
    }

    fn offset(self, number: u64) -> u64 {
        self.start_offset() + number % self.slots() * SLOT_BYTES
    }
}

const MAGIC: &[u8; 16] = b"novacron-series1";
const HEADER_BYTES: u64 = 32;
const SLOT_LEN: usize = 32;
const SLOT_BYTES: u64 = SLOT_LEN as u64;
/// Size of every file.
const FILE_BYTES: u64 = Step::Minutes10.start_offset() + Step::Minutes10.slots() * SLOT_BYTES;

impl Sample {
    fn values(self) -> [f32; 6] {
        let Sample { cpus, memory_bytes, disk_read, disk_written, network_received, network_sent } =
            self;
        [cpus, memory_bytes, disk_read, disk_written, network_received, network_sent]
    }

    fn from_values(values: [f32; 6]) -> Sample {
        let [cpus, memory_bytes, disk_read, disk_written, network_received, network_sent] = values;
        Sample { cpus, memory_bytes, disk_read, disk_written, network_received, network_sent }
    }

    /// Returns the mean; `None` for no samples.
    #[expect(clippy::cast_precision_loss, reason = "the number of samples is small")]
    fn mean(samples: &[Sample]) -> Option<Sample> {
        let sum = samples.iter().fold([0.0; 6], |mut sum, sample| {
            sum.iter_mut().zip(sample.values()).for_each(|(sum, value)| *sum += value);
            sum
        });
        (!samples.is_empty())
            .then(|| Sample::from_values(sum.map(|sum| sum / samples.len() as f32)))
    }

    /// Adds two samples, field by field.
    #[must_use]
    pub fn plus(self, other: Sample) -> Sample {
        let mut sum = self.values();
        sum.iter_mut().zip(other.values()).for_each(|(sum, value)| *sum += value);
        Sample::from_values(sum)
    }
}

/// The file of one subject.
pub struct Series {
    path: PathBuf,
}

impl Series {
    /// Returns the series at `path`. The file need not exist.
    #[must_use]
    pub fn at(path: PathBuf) -> Series {
        Series { path }
    }

    /// Writes samples, oldest first, and the means of the coarser steps that they complete. `last_s` is the time of the
    /// previous sample, if known.
    ///
    /// # Errors
    /// If the file cannot be opened, read or written.
    pub fn write(&self, samples: &[(u64, Sample)], last_s: Option<u64>) -> io::Result<()> {
        let file = self.open()?;
        let mut last_s = match last_s {
            Some(last_s) => Some(last_s),
            None => newest_sample_time(&file)?,
        };
        for (at_s, sample) in samples {
            end(&file, last_s, *at_s)?;
            write_slot(&file, Step::Seconds10, at_s / Step::Seconds10.seconds(), *sample)?;
            last_s = Some(*at_s);
        }
        Ok(())
    }

    /// Writes the means of the incomplete steps, when no sample will follow `last_s`.
    ///
    /// # Errors
    /// If the file cannot be opened, read or written.
    pub fn close(&self, last_s: Option<u64>) -> io::Result<()> {
        let file = self.open()?;
        end(&file, last_s, u64::MAX)
    }

    /// Returns the samples from `from_s` to `to_s`, each with the start of its step, Unix seconds. Gaps are left out. A
    /// missing or invalid file reads as empty.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub fn read(&self, step: Step, from_s: u64, to_s: u64) -> io::Result<Vec<(u64, Sample)>> {
        let file = match File::open(&self.path) {
            Ok(file) if is_valid(&file) => file,
            Ok(_) => return Ok(Vec::new()),
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            Err(error) => return Err(error),
        };
        let upto = to_s / step.seconds() + 1;
        let from = from_s.div_ceil(step.seconds()).max(upto.saturating_sub(step.slots()));
        let found = slots(&file, step, from, upto.saturating_sub(from))?;
        Ok(found.into_iter().map(|(number, sample)| (number * step.seconds(), sample)).collect())
    }

    fn open(&self) -> io::Result<File> {
        let mut options = OpenOptions::new();
        options.read(true).write(true).create(true).truncate(false);
        let file = options.open(&self.path)?;
        if !is_valid(&file) {
            file.set_len(0)?;
            file.write_all_at(MAGIC, 0)?;
            file.set_len(FILE_BYTES)?;
        }
        Ok(file)
    }
}

/// Writes the 1-minute and 10-minute means of the steps that ended between `last_s` and `at_s`.
fn end(file: &File, last_s: Option<u64>, at_s: u64) -> io::Result<()> {
    for [fine, coarse] in [[Step::Seconds10, Step::Minute], [Step::Minute, Step::Minutes10]] {
        let Some(ended) = last_s.map(|last_s| last_s / coarse.seconds()) else { break };
        if ended >= at_s / coarse.seconds() {
            break;
        }
        let slots_per_mean = coarse.seconds() / fine.seconds();
        let parts = slots(file, fine, ended * slots_per_mean, slots_per_mean)?;
        let parts: Vec<Sample> = parts.into_iter().map(|(_, sample)| sample).collect();
        if let Some(mean) = Sample::mean(&parts) {
            write_slot(file, coarse, ended, mean)?;
        }
    }
    Ok(())
}

/// Averages finer samples to `step`. Each mean comes with the start of its step.
pub fn means(step: Step, finer: &[(u64, Sample)]) -> Vec<(u64, Sample)> {
    let slot = |at_s: u64| at_s / step.seconds();
    let parts = finer.chunk_by(|(one, _), (next, _)| slot(*one) == slot(*next));
    let means = parts.filter_map(|part| {
        let samples: Vec<Sample> = part.iter().map(|(_, sample)| *sample).collect();
        Some((slot(part.first()?.0) * step.seconds(), Sample::mean(&samples)?))
    });
    means.collect()
}

fn is_valid(file: &File) -> bool {
    let mut magic = [0; MAGIC.len()];
    let length = file.metadata().map(|metadata| metadata.len());
    length.is_ok_and(|length| length == FILE_BYTES)
        && file.read_exact_at(&mut magic, 0).is_ok()
        && magic == *MAGIC
}

fn write_slot(file: &File, step: Step, number: u64, sample: Sample) -> io::Result<()> {
    let mut slot = [0; SLOT_LEN];
    slot[..8].copy_from_slice(&number.to_le_bytes());
    for (at, value) in slot[8..].chunks_exact_mut(4).zip(sample.values()) {
        at.copy_from_slice(&value.to_le_bytes());
    }
    file.write_all_at(&slot, step.offset(number))
}

/// Reads `count` slots from number `first`, leaving out gaps. They are contiguous except where the ring wraps.
fn slots(file: &File, step: Step, first: u64, count: u64) -> io::Result<Vec<(u64, Sample)>> {
    let mut found = Vec::new();
    let (mut number, end) = (first, first + count.min(step.slots()));
    while number < end {
        let run_length = (step.slots() - number % step.slots()).min(end - number);
        let mut bytes = vec![0; usize::try_from(run_length * SLOT_BYTES).unwrap_or(0)];
        file.read_exact_at(&mut bytes, step.offset(number))?;
        for (number, slot) in (number..).zip(bytes.chunks_exact(SLOT_LEN)) {
            let (head, rest) = slot.split_at(8);
            if head == number.to_le_bytes() {
                let mut values = [0.0; 6];
                for (value, bytes) in values.iter_mut().zip(rest.chunks_exact(4)) {
                    *value = f32::from_le_bytes([bytes[0], bytes[1], bytes[2], bytes[3]]);
                }
                found.push((number, Sample::from_values(values)));
            }
        }
        number += run_length;
    }
    Ok(found)
}

/// Returns the time of the newest 10 s sample.
fn newest_sample_time(file: &File) -> io::Result<Option<u64>> {
    let step = Step::Seconds10;
    let mut bytes = vec![0; usize::try_from(step.slots() * SLOT_BYTES).unwrap_or(0)];
    file.read_exact_at(&mut bytes, step.start_offset())?;
    let numbers = bytes.chunks_exact(SLOT_LEN).filter_map(|slot| {
        slot.first_chunk().map(|number| u64::from_le_bytes(*number)).filter(|number| *number > 0)
    });
    Ok(numbers.max().map(|number| number * step.seconds()))
}

/// Removes the files whose names `is_wanted` rejects, and those not written to for 30 days.
///
/// # Errors
/// If the directory cannot be read or a file cannot be removed.
pub fn sweep(directory: &Path, is_wanted: impl Fn(&str) -> bool) -> io::Result<()> {
    for entry in std::fs::read_dir(directory)? {
        let entry = entry?;
        let retention_s = Step::Minutes10.seconds() * Step::Minutes10.slots();
        let age = entry.metadata()?.modified()?.elapsed().unwrap_or_default();
        let is_old = age.as_secs() > retention_s;
        if is_old || !entry.file_name().to_str().is_some_and(&is_wanted) {
            std::fs::remove_file(entry.path())?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cpus(cpus: f32) -> Sample {
        Sample { cpus, ..Sample::default() }
    }

    /// Reads pairs of time and CPU usage.
    fn read(series: &Series, step: Step, from_s: u64, to_s: u64) -> Vec<(u64, f32)> {
        let read = series.read(step, from_s, to_s).unwrap();
        read.into_iter().map(|(at_s, sample)| (at_s, sample.cpus)).collect()
    }

    /// A time at which all three steps begin.
    const BEGIN: u64 = 600 * 3_000_000;

    #[test]
    fn samples_are_averaged_and_old_ones_overwritten() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("vm");
        let series = Series::at(path.clone());
        assert_eq!(read(&series, Step::Seconds10, 0, u64::MAX / 2), []);
        // Two hours in which minute n uses n CPUs. Minute 90 has no samples.
        let mut last = None;
        for at_s in (BEGIN..BEGIN + 7_200).step_by(10) {
            let minute = (at_s - BEGIN) / 60;
            if minute != 90 {
                let busy = u16::try_from(minute).unwrap();
                series.write(&[(at_s, cpus(f32::from(busy)))], last).unwrap();
                last = Some(at_s);
            }
        }
        assert_eq!(std::fs::metadata(&path).unwrap().len(), FILE_BYTES);
        let end = BEGIN + 7_199;
        let fine = read(&series, Step::Seconds10, BEGIN, end);
        assert_eq!(
            (fine.len(), fine[0]),
            (354, (BEGIN + 3_600, 60.0)),
            "one hour with a gap of one minute"
        );
        let minutes = read(&series, Step::Minute, BEGIN, end);
        assert_eq!(minutes.len(), 118, "the last minute is incomplete, and one has no samples");
        assert!(
            minutes.iter().all(|(at_s, busy)| f64::from(*busy) == ((at_s - BEGIN) / 60) as f64)
        );
        let tens = read(&series, Step::Minutes10, BEGIN, end);
        let busy: Vec<f32> = tens.iter().map(|(_, busy)| *busy).collect();
        // The tenth mean lacks minute 90.
        let expected = [4.5, 14.5, 24.5, 34.5, 44.5, 54.5, 64.5, 74.5, 84.5, 95.0, 104.5];
        assert_eq!(busy, expected);

        // After a restart, the time of the last sample is read from the file.
        let next = [(BEGIN + 7_200, cpus(1.0)), (BEGIN + 7_260, cpus(2.0))];
        series.write(&next, None).unwrap();
        assert_eq!(
            read(&series, Step::Minute, BEGIN + 7_200, BEGIN + 7_300),
            [(BEGIN + 7_200, 1.0)],
            "the minute between both has ended"
        );
        assert_eq!(read(&series, Step::Minute, BEGIN + 7_140, end), [(BEGIN + 7_140, 119.0)]);
        assert_eq!(read(&series, Step::Minutes10, BEGIN + 6_600, end).len(), 1);
        // A partial range, and then an invalid file.
        assert_eq!(read(&series, Step::Minute, BEGIN + 60, BEGIN + 180).len(), 3);
        std::fs::write(&path, "something else").unwrap();
        assert_eq!(read(&series, Step::Minute, BEGIN, end), []);
        series.write(&[(BEGIN, cpus(2.0))], None).unwrap();
        assert_eq!(read(&series, Step::Seconds10, BEGIN, BEGIN + 9), [(BEGIN, 2.0)]);
        sweep(directory.path(), |name| name != "vm").unwrap();
        assert!(!path.exists());
    }

    #[test]
    fn finest_step_that_covers_the_range_is_chosen() {
        for (seconds, step) in [
            (60, Step::Seconds10),
            (3_600, Step::Seconds10),
            (3_601, Step::Minute),
            (86_400, Step::Minute),
            (86_401, Step::Minutes10),
            (u64::MAX, Step::Minutes10),
        ] {
            assert_eq!(Step::covering(seconds), step, "{seconds}");
        }
    }
}
