//! A usage time series in a file of fixed size: one sample every 10 s for an hour, every minute for a day, and every 10
//! minutes for a month.
//!
//! ```text
//!  header │ 360 slots of 10 s │ 1440 means of 1 min │ 4320 means of 10 min │ 1440 peaks │ 4320 peaks
//! ```
//!
//! Each section is a ring buffer. A slot stores its number (time divided by the step), which also determines its
//! position. New samples overwrite old ones, and a slot with an unexpected number is a gap. Nothing is synced, so a
//! power loss leaves a gap too.
//!
//! Files from before protocol 6 end after the means. They are converted by extending them, which moves no data, so a
//! crash leaves a valid file of either length. Where a peak is missing, the mean stands in for it.
//!
//! A slot has a number of four bytes, the needed memory, and the six other values. Releases before protocol 6 read the
//! first eight bytes as the number, so their files always have 0 for the needed memory.

mod sample;

use std::{
    fs::{File, OpenOptions},
    io,
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};

pub use sample::{Sample, Statistic};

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

    /// Returns the file offset of its means.
    const fn start_offset(self) -> u64 {
        match self {
            Step::Seconds10 => HEADER_BYTES,
            Step::Minute => Step::Seconds10.start_offset() + Step::Seconds10.slots() * SLOT_BYTES,
            Step::Minutes10 => Step::Minute.start_offset() + Step::Minute.slots() * SLOT_BYTES,
        }
    }

    fn offset(self, statistic: Statistic, number: u64) -> u64 {
        // A 10 s sample is its own peak.
        let is_peak = statistic == Statistic::Peak && self != Step::Seconds10;
        let start = self.start_offset() + if is_peak { PEAKS_BYTES } else { 0 };
        start + number % self.slots() * SLOT_BYTES
    }
}

const MAGIC: &[u8; 16] = b"novacron-series1";
const HEADER_BYTES: u64 = 32;
const SLOT_LEN: usize = 32;
const SLOT_BYTES: u64 = SLOT_LEN as u64;
/// Size of a file without peaks.
const OLD_FILE_BYTES: u64 = Step::Minutes10.start_offset() + Step::Minutes10.slots() * SLOT_BYTES;
/// Size of the peaks, which is also the distance from a mean to its peak.
const PEAKS_BYTES: u64 = OLD_FILE_BYTES - Step::Minute.start_offset();
const FILE_BYTES: u64 = OLD_FILE_BYTES + PEAKS_BYTES;

/// The file of one subject.
pub struct Series {
    path: PathBuf,
    keeps_old_format: bool,
}

impl Series {
    /// Returns the series at `path`. The file need not exist.
    #[must_use]
    pub fn at(path: PathBuf) -> Series {
        Series { path, keeps_old_format: false }
    }

    /// Sets whether a file without peaks stays so. Older releases would discard one that has them.
    #[must_use]
    pub fn keeping_old_format(self, keeps_old_format: bool) -> Series {
        Series { keeps_old_format, ..self }
    }

    /// Writes samples, oldest first, and the coarser steps that they complete. `last_s` is the time of the previous
    /// sample, if known.
    ///
    /// # Errors
    /// If the file cannot be opened, read or written.
    pub fn write(&self, samples: &[(u64, Sample)], last_s: Option<u64>) -> io::Result<()> {
        let file = self.open()?;
        let mut last_s = match last_s {
            Some(last_s) => Some(last_s),
            None => newest_sample_time(&file.file)?,
        };
        for (at_s, sample) in samples {
            file.end_steps(last_s, *at_s)?;
            let number = at_s / Step::Seconds10.seconds();
            let mut sample = *sample;
            if file.length == OLD_FILE_BYTES {
                sample.memory_needed_bytes = 0.0;
            }
            write_slot(&file.file, Statistic::Mean, Step::Seconds10, number, sample)?;
            last_s = Some(*at_s);
        }
        Ok(())
    }

    /// Combines samples, oldest first, to steps of ten minutes, and writes only those. A step that exists gets the new
    /// mean, and keeps a higher peak.
    ///
    /// # Errors
    /// If the file cannot be opened, read or written.
    pub fn write_coarse(&self, samples: &[(u64, Sample)]) -> io::Result<()> {
        let (file, step) = (self.open()?, Step::Minutes10);
        for statistic in
            [Statistic::Peak, Statistic::Mean].into_iter().filter(|it| file.stores(*it))
        {
            for (at_s, mut sample) in statistic.by_step(step, samples) {
                let number = at_s / step.seconds();
                if statistic == Statistic::Peak
                    && let Some(old) = slots(&file.file, statistic, step, number, 1)?.pop()
                {
                    sample = statistic.of(&[old, (number, sample)]).unwrap_or(sample);
                }
                write_slot(&file.file, statistic, step, number, sample)?;
            }
        }
        Ok(())
    }

    /// Writes consecutive means of one step, the first of which begins at `first_s`.
    ///
    /// # Errors
    /// If the file cannot be opened or written.
    pub fn write_means(&self, step: Step, first_s: u64, samples: &[Sample]) -> io::Result<()> {
        let file = self.open()?.file;
        let slots: Vec<_> = (first_s / step.seconds()..).zip(samples).collect();
        // The ring wraps before each multiple of its length.
        slots.chunk_by(|_, (next, _)| next % step.slots() != 0).try_for_each(|run| {
            let bytes: Vec<_> = run.iter().map(|(number, it)| encode(*number, **it)).collect();
            file.write_all_at(bytes.as_flattened(), step.offset(Statistic::Mean, run[0].0))
        })
    }

    /// Writes the incomplete steps, when no sample will follow `last_s`.
    ///
    /// # Errors
    /// If the file cannot be opened, read or written.
    pub fn close(&self, last_s: Option<u64>) -> io::Result<()> {
        let file = self.open()?;
        file.end_steps(last_s, u64::MAX)
    }

    /// Returns the samples from `from_s` to `to_s`, each with the start of its step, Unix seconds. Gaps are left out. A
    /// missing or invalid file reads as empty.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub fn read(
        &self,
        statistic: Statistic,
        step: Step,
        from_s: u64,
        to_s: u64,
    ) -> io::Result<Vec<(u64, Sample)>> {
        let file = match File::open(&self.path) {
            Ok(file) => file,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            Err(error) => return Err(error),
        };
        let Some(length) = valid_length(&file)? else { return Ok(Vec::new()) };
        let upto = to_s / step.seconds() + 1;
        let from = from_s.div_ceil(step.seconds()).max(upto.saturating_sub(step.slots()));
        let found =
            SeriesFile { file, length }.read(statistic, step, from, upto.saturating_sub(from))?;
        Ok(found.into_iter().map(|(number, sample)| (number * step.seconds(), sample)).collect())
    }

    fn open(&self) -> io::Result<SeriesFile> {
        let mut options = OpenOptions::new();
        options.read(true).write(true).create(true).truncate(false);
        let file = options.open(&self.path)?;
        let found = valid_length(&file)?;
        if found.is_none() {
            file.set_len(0)?;
            file.write_all_at(MAGIC, 0)?;
        }
        let length =
            if self.keeps_old_format { found.unwrap_or(OLD_FILE_BYTES) } else { FILE_BYTES };
        if found != Some(length) {
            file.set_len(length)?;
        }
        Ok(SeriesFile { file, length })
    }
}

/// An open, valid file.
struct SeriesFile {
    file: File,
    length: u64,
}

impl SeriesFile {
    fn stores(&self, statistic: Statistic) -> bool {
        statistic == Statistic::Mean || self.length == FILE_BYTES
    }

    /// Reads like [`slots`], with the mean in place of a missing peak.
    fn read(
        &self,
        statistic: Statistic,
        step: Step,
        first: u64,
        count: u64,
    ) -> io::Result<Vec<(u64, Sample)>> {
        let mut found = slots(&self.file, Statistic::Mean, step, first, count)?;
        if statistic == Statistic::Peak && self.stores(statistic) {
            let mut peaks =
                slots(&self.file, statistic, step, first, count)?.into_iter().peekable();
            for slot in &mut found {
                while let Some(peak) = peaks.next_if(|peak| peak.0 <= slot.0) {
                    *slot = if peak.0 == slot.0 { peak } else { *slot };
                }
            }
        }
        Ok(found)
    }

    /// Writes the minute and the ten minutes of `last_s`, unless `at_s` is in them too. `at_s` is the earlier time if
    /// the clock was set back.
    fn end_steps(&self, last_s: Option<u64>, at_s: u64) -> io::Result<()> {
        for [fine, coarse] in [[Step::Seconds10, Step::Minute], [Step::Minute, Step::Minutes10]] {
            let Some(ended) = last_s.map(|last_s| last_s / coarse.seconds()) else { break };
            if ended == at_s / coarse.seconds() {
                break;
            }
            let count = coarse.seconds() / fine.seconds();
            // The peak comes first, since readers take a step with a mean as complete.
            for statistic in [Statistic::Peak, Statistic::Mean] {
                if self.stores(statistic)
                    && let Some(sample) =
                        statistic.of(&self.read(statistic, fine, ended * count, count)?)
                {
                    write_slot(&self.file, statistic, coarse, ended, sample)?;
                }
            }
        }
        Ok(())
    }
}

/// Returns the file's length; `None` if it is not a series.
fn valid_length(file: &File) -> io::Result<Option<u64>> {
    let (length, mut magic) = (file.metadata()?.len(), [0; MAGIC.len()]);
    if [OLD_FILE_BYTES, FILE_BYTES].contains(&length) {
        file.read_exact_at(&mut magic, 0)?;
    }
    Ok((magic == *MAGIC).then_some(length))
}

fn write_slot(
    file: &File,
    statistic: Statistic,
    step: Step,
    number: u64,
    sample: Sample,
) -> io::Result<()> {
    file.write_all_at(&encode(number, sample), step.offset(statistic, number))
}

fn encode(number: u64, sample: Sample) -> [u8; SLOT_LEN] {
    let mut slot = [0; SLOT_LEN];
    slot[..4].copy_from_slice(&number.to_le_bytes()[..4]);
    let mut values = sample.values();
    values.rotate_right(1);
    for (at, value) in slot[4..].chunks_exact_mut(4).zip(values) {
        at.copy_from_slice(&value.to_le_bytes());
    }
    slot
}

/// Reads `count` slots from number `first`, leaving out gaps. They are contiguous except where the ring wraps.
fn slots(
    file: &File,
    statistic: Statistic,
    step: Step,
    first: u64,
    count: u64,
) -> io::Result<Vec<(u64, Sample)>> {
    let mut found = Vec::new();
    let (mut number, end) = (first, first + count.min(step.slots()));
    while number < end {
        let run_length = (step.slots() - number % step.slots()).min(end - number);
        let mut bytes = vec![0; usize::try_from(run_length * SLOT_BYTES).unwrap_or(0)];
        file.read_exact_at(&mut bytes, step.offset(statistic, number))?;
        for (number, slot) in (number..).zip(bytes.chunks_exact(SLOT_LEN)) {
            let (head, rest) = slot.split_at(4);
            if *head == number.to_le_bytes()[..4] {
                let mut values = [0.0; 7];
                for (value, bytes) in values.iter_mut().zip(rest.chunks_exact(4)) {
                    *value = f32::from_le_bytes([bytes[0], bytes[1], bytes[2], bytes[3]]);
                }
                values.rotate_left(1);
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
        slot.first_chunk().map(|number| u32::from_le_bytes(*number)).filter(|number| *number > 0)
    });
    Ok(numbers.max().map(|number| u64::from(number) * step.seconds()))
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
mod tests;
