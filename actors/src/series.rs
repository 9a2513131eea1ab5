//! A usage time series in a file of fixed size: one sample every 10 s for an hour, every minute for a day, and every 10
//! minutes for a month.
//!
//! ```text
//!  header │ 360 slots of 10 s │ 1440 means of 1 min │ 4320 means of 10 min │ 1440 peaks │ 4320 peaks │ waits
//! ```
//!
//! Each section is a ring buffer. A slot stores its number (time divided by the step), which also determines its
//! position. New samples overwrite old ones, and a slot with an unexpected number is a gap. Nothing is synced, so a
//! power loss leaves a gap too.
//!
//! Older files are shorter; see [`Format`]. A write converts them by extending them, which moves no data, so a
//! crash leaves a valid file of either length. Where a peak is missing, the mean stands in for it.
//!
//! A slot has a number of four bytes, the needed memory, and the six other values. Files of [`Format::Means`] have 0
//! for the needed memory.
//!
//! The waits have a smaller slot for each mean, with its number, the waiting vCPUs and the three pressures. They have no
//! peaks.

mod sample;

use std::{
    fs::{File, OpenOptions},
    io,
    ops::Range,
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

    fn waits_offset(self, number: u64) -> u64 {
        let position = (self.offset(Statistic::Mean, number) - HEADER_BYTES) / SLOT_BYTES;
        Format::Peaks.file_bytes() + position * WAITS_SLOT_BYTES
    }
}

const MAGIC: &[u8; 16] = b"novacron-series1";
const HEADER_BYTES: u64 = 32;
const SLOT_LEN: usize = 32;
const SLOT_BYTES: u64 = SLOT_LEN as u64;
const WAITS_SLOT_LEN: usize = 20;
const WAITS_SLOT_BYTES: u64 = WAITS_SLOT_LEN as u64;
/// The values of a sample that are in its main slot. The others are its waits.
const MAIN_VALUES: usize = 7;
/// The offset at which the means end.
const MEANS_END: u64 = Step::Minutes10.start_offset() + Step::Minutes10.slots() * SLOT_BYTES;
/// Size of the peaks, which is also the distance from a mean to its peak.
const PEAKS_BYTES: u64 = MEANS_END - Step::Minute.start_offset();

/// The last section of a file. The file's length tells the formats apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Format {
    /// Written before protocol 6.
    Means,
    /// Written under protocols 6 and 7.
    Peaks,
    /// The current format.
    Waits,
}

impl Format {
    const fn file_bytes(self) -> u64 {
        match self {
            Format::Means => MEANS_END,
            Format::Peaks => MEANS_END + PEAKS_BYTES,
            Format::Waits => {
                Format::Peaks.file_bytes()
                    + (MEANS_END - HEADER_BYTES) / SLOT_BYTES * WAITS_SLOT_BYTES
            }
        }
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
            file.write(Statistic::Mean, Step::Seconds10, number, *sample)?;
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
        for statistic in [Statistic::Peak, Statistic::Mean] {
            for (at_s, mut sample) in statistic.by_step(step, samples) {
                let number = at_s / step.seconds();
                if statistic == Statistic::Peak
                    && let Some(old) = slots(&file.file, statistic, step, number, 1)?.pop()
                {
                    sample = statistic.of(&[old, (number, sample)]).unwrap_or(sample);
                }
                file.write(statistic, step, number, sample)?;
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
        let Some(format) = format_of(&file)? else { return Ok(Vec::new()) };
        let upto = to_s / step.seconds() + 1;
        let from = from_s.div_ceil(step.seconds()).max(upto.saturating_sub(step.slots()));
        let found =
            SeriesFile { file, format }.read(statistic, step, from, upto.saturating_sub(from))?;
        Ok(found.into_iter().map(|(number, sample)| (number * step.seconds(), sample)).collect())
    }

    fn open(&self) -> io::Result<SeriesFile> {
        let mut options = OpenOptions::new();
        options.read(true).write(true).create(true).truncate(false);
        let file = options.open(&self.path)?;
        let found = format_of(&file)?;
        if found.is_none() {
            file.set_len(0)?;
            file.write_all_at(MAGIC, 0)?;
        }

        let format = Format::Waits;
        if found != Some(format) {
            file.set_len(format.file_bytes())?;
        }
        Ok(SeriesFile { file, format })
    }
}

/// An open, valid file.
struct SeriesFile {
    file: File,
    format: Format,
}

impl SeriesFile {
    fn write(
        &self,
        statistic: Statistic,
        step: Step,
        number: u64,
        sample: Sample,
    ) -> io::Result<()> {
        // A slot with another number reads as no waits, so those of an idle guest need no write.
        let waits = &sample.values()[MAIN_VALUES..];
        if statistic == Statistic::Mean && waits.iter().any(|wait| *wait != 0.0) {
            self.file.write_all_at(
                &encode_slot::<WAITS_SLOT_LEN>(number, waits),
                step.waits_offset(number),
            )?;
        }
        self.file.write_all_at(&encode(number, sample), step.offset(statistic, number))
    }

    /// Adds their waits to samples, which are in order.
    fn add_waits(&self, step: Step, samples: &mut [(u64, Sample)]) -> io::Result<()> {
        let Some(((first, _), (last, _))) = samples.first().zip(samples.last()) else {
            return Ok(());
        };
        let waits = read_ring(
            &self.file,
            step,
            *first..last + 1,
            WAITS_SLOT_LEN,
            &|it| step.waits_offset(it),
            &|values| {
                Sample::from_values([0.0; MAIN_VALUES].into_iter().chain(values.iter().copied()))
            },
        )?;

        for (number, waits) in waits {
            if let Ok(index) = samples.binary_search_by_key(&number, |(number, _)| *number) {
                samples[index].1 = samples[index].1.with_waits_of(waits);
            }
        }
        Ok(())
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
        if statistic == Statistic::Peak && self.format >= Format::Peaks {
            let mut peaks =
                slots(&self.file, statistic, step, first, count)?.into_iter().peekable();
            for slot in &mut found {
                while let Some(peak) = peaks.next_if(|peak| peak.0 <= slot.0) {
                    *slot = if peak.0 == slot.0 { peak } else { *slot };
                }
            }
        }
        if self.format >= Format::Waits {
            self.add_waits(step, &mut found)?;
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
                if let Some(sample) =
                    statistic.of(&self.read(statistic, fine, ended * count, count)?)
                {
                    self.write(statistic, coarse, ended, sample)?;
                }
            }
        }
        Ok(())
    }
}

/// Returns the file's format; `None` if it is not a series.
fn format_of(file: &File) -> io::Result<Option<Format>> {
    let length = file.metadata()?.len();
    let formats = [Format::Means, Format::Peaks, Format::Waits];
    let Some(format) = formats.into_iter().find(|it| it.file_bytes() == length) else {
        return Ok(None);
    };

    let mut magic = [0; MAGIC.len()];
    file.read_exact_at(&mut magic, 0)?;
    Ok((magic == *MAGIC).then_some(format))
}

/// Encodes the main slot of a sample.
fn encode(number: u64, sample: Sample) -> [u8; SLOT_LEN] {
    let values = &mut sample.values()[..MAIN_VALUES];
    values.rotate_right(1);
    encode_slot(number, values)
}

fn encode_slot<const LEN: usize>(number: u64, values: &[f32]) -> [u8; LEN] {
    let mut slot = [0; LEN];
    slot[..4].copy_from_slice(&number.to_le_bytes()[..4]);
    for (at, value) in slot[4..].as_chunks_mut::<4>().0.iter_mut().zip(values) {
        *at = value.to_le_bytes();
    }
    slot
}

/// Reads `count` main slots from number `first`, leaving out gaps.
fn slots(
    file: &File,
    statistic: Statistic,
    step: Step,
    first: u64,
    count: u64,
) -> io::Result<Vec<(u64, Sample)>> {
    let numbers = first..first + count.min(step.slots());
    read_ring(file, step, numbers, SLOT_LEN, &|it| step.offset(statistic, it), &|values| {
        Sample::from_values(values[1..].iter().chain(&values[..1]).copied())
    })
}

/// Reads and decodes the slots with these numbers, leaving out gaps. They are contiguous except where the ring wraps.
fn read_ring(
    file: &File,
    step: Step,
    numbers: Range<u64>,
    slot_len: usize,
    offset: &dyn Fn(u64) -> u64,
    decode: &dyn Fn(&[f32]) -> Sample,
) -> io::Result<Vec<(u64, Sample)>> {
    let mut found = Vec::new();
    let mut values = Vec::new();
    let mut number = numbers.start;
    while number < numbers.end {
        let run_length = (step.slots() - number % step.slots()).min(numbers.end - number);
        let mut bytes = vec![0; usize::try_from(run_length).unwrap_or(0) * slot_len];
        file.read_exact_at(&mut bytes, offset(number))?;

        for (number, slot) in (number..).zip(bytes.chunks_exact(slot_len)) {
            let (head, rest) = slot.split_at(4);
            if *head == number.to_le_bytes()[..4] {
                values.clear();
                values.extend(rest.as_chunks().0.iter().copied().map(f32::from_le_bytes));
                found.push((number, decode(&values)));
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
    let numbers = bytes.as_chunks::<SLOT_LEN>().0.iter().filter_map(|slot| {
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
