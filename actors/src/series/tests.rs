use super::*;

fn cpus(cpus: f32) -> Sample {
    Sample { cpus, ..Sample::default() }
}

/// Reads pairs of time and CPU usage.
fn read(series: &Series, step: Step, from_s: u64, to_s: u64) -> Vec<(u64, f32)> {
    let read = series.read(Statistic::Mean, step, from_s, to_s).unwrap();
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
    assert_eq!(std::fs::metadata(&path).unwrap().len(), Format::Waits.file_bytes());
    let end = BEGIN + 7_199;
    let fine = read(&series, Step::Seconds10, BEGIN, end);
    assert_eq!(
        (fine.len(), fine[0]),
        (354, (BEGIN + 3_600, 60.0)),
        "one hour with a gap of one minute"
    );
    let minutes = read(&series, Step::Minute, BEGIN, end);
    assert_eq!(minutes.len(), 118, "the last minute is incomplete, and one has no samples");
    assert!(minutes.iter().all(|(at_s, busy)| f64::from(*busy) == ((at_s - BEGIN) / 60) as f64));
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

/// Returns ten minutes in which 1 CPU is busy, except for ten seconds with 61.
fn spike(from_s: u64) -> Vec<(u64, Sample)> {
    (0..60).map(|slot| (from_s + 10 * slot, cpus(if slot == 8 { 61.0 } else { 1.0 }))).collect()
}

/// Reads the means and the peaks of CPU usage in steps of ten minutes.
fn means_and_peaks(series: &Series) -> [Vec<f32>; 2] {
    [Statistic::Mean, Statistic::Peak].map(|statistic| {
        let read = series.read(statistic, Step::Minutes10, BEGIN, BEGIN + 7_200).unwrap();
        read.iter().map(|(_, sample)| sample.cpus).collect()
    })
}

/// The offsets and the lengths are literal, because releases have written such files.
#[test]
fn old_files_keep_their_means_and_get_peaks() {
    for (what, length) in [("only means", 195_872), ("no waits", 380_192)] {
        let file = tempfile::NamedTempFile::new().unwrap();
        let slot = [&(BEGIN / 600).to_le_bytes()[..], &5_f32.to_le_bytes()].concat();
        file.as_file().write_all_at(b"novacron-series1", 0).unwrap();
        file.as_file().write_all_at(&slot, 57_632 + BEGIN / 600 % 4_320 * 32).unwrap();
        file.as_file().set_len(length).unwrap();
        let series = Series::at(file.path().to_owned());
        assert_eq!(means_and_peaks(&series), [[5.0], [5.0]], "{what}");
        series.write(&spike(BEGIN + 600), None).unwrap();
        series.close(Some(BEGIN + 1_190)).unwrap();
        assert_eq!(means_and_peaks(&series), [[5.0, 2.0], [5.0, 61.0]], "{what}");
        assert_eq!(file.as_file().metadata().unwrap().len(), 502_592, "{what}");
    }
}

#[test]
fn steps_around_a_wrong_clock_are_kept() {
    const YEAR_S: u64 = 365 * 86_400;
    for wrong_s in [BEGIN + YEAR_S, BEGIN - YEAR_S] {
        let file = tempfile::NamedTempFile::new().unwrap();
        let series = Series::at(file.path().to_owned());
        let samples = [BEGIN, wrong_s, BEGIN + 1_200, BEGIN + 1_800].map(spike).concat();
        series.write(&samples, None).unwrap();
        assert_eq!(means_and_peaks(&series), [[2.0, 2.0], [61.0, 61.0]], "{wrong_s}");
    }
}

#[test]
fn needed_memory_has_a_peak() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let series = Series::at(file.path().to_owned());
    let sample = Sample::from_values([1.0, 2.0, 3.0, 4.0, 5.0, 6.0, 7.0]);

    series.write(&[(BEGIN, sample)], None).unwrap();
    series.write(&[(BEGIN + 600, sample)], None).unwrap();

    let read = series.read(Statistic::Peak, Step::Minutes10, BEGIN, BEGIN).unwrap();
    assert_eq!(read, [(BEGIN, sample)]);
}

#[test]
fn overlapping_readings_keep_the_peak() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let series = Series::at(file.path().to_owned());
    series.write_coarse(&[(BEGIN, cpus(9.0))]).unwrap();
    let later = [(300, 1.0), (600, 2.0), (900, 4.0)].map(|(at_s, it)| (BEGIN + at_s, cpus(it)));
    series.write_coarse(&later).unwrap();
    assert_eq!(means_and_peaks(&series), [[1.0, 3.0], [9.0, 4.0]]);
}

#[test]
fn waits_are_averaged_like_usage() {
    let waiting = Sample::from_values([1.0, 0.0, 0.0, 0.0, 0.0, 0.0, 0.0, 4.0, 30.0, 20.0, 10.0]);
    let halved = Sample::from_values([1.0, 0.0, 0.0, 0.0, 0.0, 0.0, 0.0, 2.0, 15.0, 10.0, 5.0]);
    let file = tempfile::NamedTempFile::new().unwrap();
    let series = Series::at(file.path().to_owned());
    let read = |step, at_s| series.read(Statistic::Mean, step, at_s, at_s).unwrap();

    series.write(&[(BEGIN, waiting), (BEGIN + 10, cpus(1.0))], None).unwrap();
    assert_eq!(read(Step::Seconds10, BEGIN), [(BEGIN, waiting)]);

    // An hour later the ring has come round, and the old waits must not appear again.
    series.write(&[(BEGIN + 3_600, cpus(1.0))], None).unwrap();
    assert_eq!(read(Step::Seconds10, BEGIN + 3_600), [(BEGIN + 3_600, cpus(1.0))]);
    assert_eq!(read(Step::Minutes10, BEGIN), [(BEGIN, halved)]);
}
