//! The intervals in which each host ran a guest, as QEMU itself recorded them. A start is written before the guest's
//! first instruction, and a stop after its last. So intervals are never too short, and if they do not overlap, the
//! executions did not. A killed QEMU's interval ends when it was reaped.

use std::{collections::BTreeMap, path::Path};

use anyhow::{Context, Result, bail, ensure};

use crate::qemu;

/// An interval in which one process ran a guest. Times are microseconds since 1970 on this machine's clock, which all
/// hosts of a lab share.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Interval {
    /// The earliest possible start.
    pub begun_us: u64,
    /// The latest possible end; `None` if no end is known.
    pub ended_us: Option<u64>,
    /// The number of its host, from 0.
    pub host: usize,
    /// The pid of the QEMU process.
    pub pid: i32,
}

impl Interval {
    /// Returns the length of the overlap, microseconds, if there is one. An interval without an end lasts forever.
    #[must_use]
    pub fn overlap_us(&self, other: &Interval) -> Option<u64> {
        let exit_time = |interval: &Interval| interval.ended_us.unwrap_or(u64::MAX);
        let (begun, ended) =
            (self.begun_us.max(other.begun_us), exit_time(self).min(exit_time(other)));
        ended.checked_sub(begun).filter(|time| *time > 0)
    }
}

/// All intervals in which a VM's guest ran.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ExecutionHistory {
    /// The intervals, sorted by their start.
    pub intervals: Vec<Interval>,
    /// All QEMU processes for the VM, even those that never ran it: each one's host and start time, as in [`Interval`].
    pub processes: Vec<(usize, u64)>,
}

/// A recorded change of the run state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct RunStateChange {
    at_us: u64,
    runs: bool,
}

/// The record of one process.
struct ProcessRecord {
    host: usize,
    pid: i32,
    started_us: u64,
    changes: Vec<RunStateChange>,
}

impl ExecutionHistory {
    /// Reads one VM's records from these host directories.
    pub(crate) fn read(hosts: &[&Path], vm: &str) -> Result<ExecutionHistory> {
        Ok(ExecutionHistory::read_matching(hosts, |of| of == vm)?.remove(vm).unwrap_or_default())
    }

    /// Reads the records of all VMs from these host directories, by VM.
    pub(crate) fn read_all(hosts: &[&Path]) -> Result<BTreeMap<String, ExecutionHistory>> {
        ExecutionHistory::read_matching(hosts, |_| true)
    }

    fn read_matching(
        hosts: &[&Path],
        wanted: impl Fn(&str) -> bool,
    ) -> Result<BTreeMap<String, ExecutionHistory>> {
        let mut all: BTreeMap<String, ExecutionHistory> = BTreeMap::new();
        for (host, directory) in hosts.iter().enumerate() {
            let exits = std::fs::read_to_string(qemu::exits_file(directory))?;
            for file in std::fs::read_dir(qemu::records_directory(directory))? {
                let path = file?.path();
                let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
                let Some((vm, pid, started_us)) = parse_name(name) else { continue };
                if !wanted(vm) {
                    continue;
                }
                // A record that is just being created reads as empty.
                let text = std::fs::read_to_string(&path)?;
                let changes =
                    changes(&text).with_context(|| format!("{} is damaged", path.display()))?;
                let history = all.entry(vm.to_owned()).or_default();
                history.processes.push((host, started_us));
                let record = ProcessRecord { host, pid, started_us, changes };
                history.intervals.extend(record.intervals(exit_time(&exits, pid, started_us)?)?);
            }
        }
        all.values_mut().for_each(|history| history.intervals.sort_unstable());
        Ok(all)
    }

    /// Returns the pairs of overlapping intervals. Any pair is a violation.
    #[must_use]
    pub fn overlaps(&self) -> Vec<(Interval, Interval)> {
        let pairs =
            self.intervals.iter().enumerate().flat_map(|(at, one)| {
                self.intervals[at + 1..].iter().map(move |other| (*one, *other))
            });
        pairs.filter(|(one, other)| one.overlap_us(other).is_some()).collect()
    }

    /// Returns the last interval, which is the current one if the guest runs.
    #[must_use]
    pub fn last(&self) -> Option<Interval> {
        self.intervals.last().copied()
    }

    /// Returns a host's first interval that began at or after `since_us`.
    #[must_use]
    pub fn first_since(&self, host: usize, since_us: u64) -> Option<Interval> {
        let on_host = |interval: &&Interval| interval.host == host && interval.begun_us >= since_us;
        self.intervals.iter().find(on_host).copied()
    }

    /// Returns the downtime before an interval, microseconds; `None` for the first interval and for one that overlaps.
    #[must_use]
    pub fn gap_before_us(&self, interval: &Interval) -> Option<u64> {
        let before = self.intervals.iter().filter(|other| other.begun_us < interval.begun_us);
        let ended = before.map(|other| other.ended_us.unwrap_or(u64::MAX)).max()?;
        interval.begun_us.checked_sub(ended)
    }
}

/// Parses a record's file name into VM, pid and start time.
fn parse_name(name: &str) -> Option<(&str, i32, u64)> {
    let mut parts = name.split('.');
    let (vm, pid, started_ns) = (parts.next()?, parts.next()?, parts.next()?);
    Some((vm, pid.parse().ok()?, started_ns.parse::<u64>().ok()? / 1_000))
}

/// Parses a record. A partial last line can be ignored: if it was a start, the guest never ran, and if it was a stop,
/// the process's exit ends the interval.
fn changes(text: &str) -> Result<Vec<RunStateChange>> {
    let complete_lines = text.rsplit_once('\n').map_or("", |(complete_lines, _)| complete_lines);
    let lines =
        complete_lines.lines().map(|line| change(line).with_context(|| format!("{line:?}")));
    lines.collect()
}

/// `THREAD@SECONDS.MICROSECONDS:vm_state_notify running 1 reason 9 (running)`
fn change(line: &str) -> Result<RunStateChange> {
    let (head, event) = line.split_once(':').context("no time")?;
    let (_, time) = head.split_once('@').context("no time")?;
    let (seconds, micros) = time.split_once('.').context("no time")?;
    ensure!(micros.len() == 6, "the time has no microseconds");
    let at_us = seconds.parse::<u64>()? * 1_000_000 + micros.parse::<u64>()?;
    let rest = event.strip_prefix("vm_state_notify running ").context("unexpected trace event")?;
    let runs = match rest.split(' ').next() {
        Some("1") => true,
        Some("0") => false,
        Some(_) | None => bail!("unknown run state"),
    };
    Ok(RunStateChange { at_us, runs })
}

/// Returns when a process was reaped, if it was. Pids are reused, so this is the first entry after its start.
fn exit_time(exits: &str, pid: i32, started_us: u64) -> Result<Option<u64>> {
    for line in exits.lines() {
        let (of, at) =
            line.split_once(' ').with_context(|| format!("an exit without a time: {line:?}"))?;
        let (of, at): (i32, u64) = (of.parse()?, at.parse()?);
        if of == pid && at >= started_us {
            return Ok(Some(at));
        }
    }
    Ok(None)
}

impl ProcessRecord {
    fn intervals(&self, ended_us: Option<u64>) -> Result<Vec<Interval>> {
        let ProcessRecord { host, pid, started_us, changes } = self;
        let mut intervals: Vec<Interval> = Vec::new();
        let mut before = *started_us;
        for change in changes {
            ensure!(change.at_us >= before, "{pid} on host {host}: the clock was set back");
            before = change.at_us;
            let open = intervals.last_mut().filter(|last| last.ended_us.is_none());
            match (open, change.runs) {
                (None, true) => {
                    let begun_us = change.at_us;
                    intervals.push(Interval { begun_us, ended_us: None, host: *host, pid: *pid });
                }
                (Some(open), false) => open.ended_us = Some(change.at_us),
                (None, false) | (Some(_), true) => {
                    bail!("{pid} on host {host}: the same state twice at {}", change.at_us)
                }
            }
        }
        if let Some(open) = intervals.last_mut().filter(|last| last.ended_us.is_none()) {
            open.ended_us = ended_us;
        }
        Ok(intervals)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Builds a history from rows of host, pid, exit time and changes. A positive time is a start, a negative one a
    /// stop.
    fn history(records: &[(usize, i32, Option<u64>, &[i64])]) -> Result<ExecutionHistory> {
        let mut intervals = Vec::new();
        for (host, pid, ended_us, changes) in records {
            let changes = changes.iter();
            let changes =
                changes.map(|at| RunStateChange { at_us: at.unsigned_abs(), runs: *at > 0 });
            let record =
                ProcessRecord { host: *host, pid: *pid, started_us: 0, changes: changes.collect() };
            intervals.extend(record.intervals(*ended_us)?);
        }
        intervals.sort_unstable();
        Ok(ExecutionHistory { intervals, processes: Vec::new() })
    }

    #[test]
    fn overlapping_executions_are_detected() {
        type Row = (&'static str, &'static [(usize, i32, Option<u64>, &'static [i64])], usize);
        let rows: &[Row] = &[
            ("nothing", &[], 0),
            ("a move", &[(0, 1, Some(60), &[10, -50]), (1, 2, None, &[51])], 0),
            ("ends as the other begins", &[(0, 1, None, &[10, -50]), (1, 2, None, &[50])], 0),
            ("both at the end", &[(0, 1, None, &[10, -50]), (1, 2, None, &[49])], 1),
            ("goes on after a move", &[(0, 1, None, &[10, -50, 90]), (1, 2, None, &[60])], 1),
            (
                "goes on and is stopped",
                &[(0, 1, None, &[10, -50, 90, -95]), (1, 2, None, &[60])],
                1,
            ),
            ("back again", &[(0, 1, None, &[10, -50, 90]), (1, 2, None, &[60, -80])], 0),
            ("killed before", &[(0, 1, Some(40), &[10]), (1, 2, None, &[41])], 0),
            ("killed after", &[(0, 1, Some(42), &[10]), (1, 2, None, &[41])], 1),
            ("no end is known", &[(0, 1, None, &[10]), (1, 2, None, &[9_000])], 1),
            ("two on one host", &[(0, 1, None, &[10]), (0, 2, Some(30), &[20])], 1),
            ("three", &[(0, 1, None, &[10]), (1, 2, None, &[20]), (2, 3, None, &[30])], 3),
            ("it never ran there", &[(0, 1, None, &[10]), (1, 2, Some(30), &[])], 0),
        ];
        for (name, records, count) in rows {
            assert_eq!(history(records).unwrap().overlaps().len(), *count, "{name}");
        }
    }

    #[test]
    fn impossible_records_are_refused() {
        for changes in [&[10, 20][..], &[-10], &[10, -20, -30], &[10, -9]] {
            assert!(history(&[(0, 1, None, changes)]).is_err(), "{changes:?}");
        }
    }

    #[test]
    fn gaps_between_intervals_are_measured() {
        let seen = history(&[(0, 1, None, &[10, -50]), (1, 2, None, &[57, -60, 61])]).unwrap();
        let gaps: Vec<_> = seen.intervals.iter().map(|one| seen.gap_before_us(one)).collect();
        assert_eq!(gaps, [None, Some(7), Some(1)]);
        assert_eq!(seen.first_since(1, 58).unwrap().begun_us, 61);
        assert_eq!(seen.first_since(0, 58), None);
    }

    #[test]
    fn qemu_trace_lines_are_parsed() {
        let text = "21537@1795543896.553563:vm_state_notify running 1 reason 9 (running)\n\
                    21537@1795543898.479972:vm_state_notify running 0 reason 11 (shutdown)\n\
                    21537@17955";
        let at = |at_us, runs| RunStateChange { at_us, runs };
        let wanted = [at(1_795_543_896_553_563, true), at(1_795_543_898_479_972, false)];
        assert_eq!(changes(text).unwrap(), wanted);
        assert_eq!(changes("").unwrap(), []);
        for line in [
            "vm_state_notify running 1 reason 9 (running)",
            "1@2.3:vm_state_notify running 1 reason 9 (running)",
            "1@2.000003:vm_state_notify running 2 reason 9 (running)",
            "1@2.000003:runstate_set current_run_state 6 (prelaunch) new_state 9 (running)",
        ] {
            assert!(changes(&format!("{line}\n")).is_err(), "{line:?}");
        }
    }

    #[test]
    fn exit_of_an_earlier_process_with_the_same_pid_is_ignored() {
        let exits = "7 100\n8 150\n7 200\n7 300\n";
        for (pid, started, wanted) in
            [(7, 0, Some(100)), (7, 101, Some(200)), (9, 0, None), (8, 151, None)]
        {
            assert_eq!(exit_time(exits, pid, started).unwrap(), wanted, "{pid} {started}");
        }
        assert!(exit_time("7\n", 7, 0).is_err());
        assert_eq!(parse_name("vm-1.7.5000000"), Some(("vm-1", 7, 5_000)));
        assert_eq!(parse_name("vm-1.7"), None);
    }
}
