//! Stores the current lease in a file, so that a restarted guard keeps its deadline.

use std::{
    io::{Error, ErrorKind, Result},
    path::{Path, PathBuf},
    time::Duration,
};

use plumbing::{Durability, Replacement};

/// The current lease and the deadline until which guests may run, as time since boot.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct HeldLease {
    pub(crate) lease: u64,
    pub(crate) until: Duration,
    /// Whether every guest must be killed, spared ones too.
    pub(crate) kill_all: bool,
    /// Whether the guard reported to the node that the watchdog resets the machine if the guard hangs.
    pub(crate) has_watchdog: bool,
}

/// The file with the lease. It is not synced: no guest survives a power loss, so the record need not either.
pub(crate) struct LeaseFile {
    path: PathBuf,
    boot: String,
}

pub(crate) fn boot_id() -> Result<String> {
    Ok(std::fs::read_to_string("/proc/sys/kernel/random/boot_id")?.trim().to_owned())
}

impl LeaseFile {
    pub(crate) fn open(path: &Path) -> Result<LeaseFile> {
        Ok(LeaseFile { path: path.to_owned(), boot: boot_id()? })
    }

    /// Reads the record. `None` if none was written since boot.
    pub(crate) fn read(&self) -> Result<Option<HeldLease>> {
        let text = match std::fs::read_to_string(&self.path) {
            Ok(text) => text,
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(error),
        };
        let damaged =
            || Error::new(ErrorKind::InvalidData, format!("{text:?} is not a valid record"));
        let words: Vec<&str> = text.split_ascii_whitespace().collect();
        let (boot, lease, until_ns, kill_all, has_watchdog) = match words[..] {
            [boot, lease, until_ns, kill_all] => (boot, lease, until_ns, kill_all, false),
            [boot, lease, until_ns, kill_all, "watched"] => (boot, lease, until_ns, kill_all, true),
            _ => return Err(damaged()),
        };
        let number = |word: &str| word.parse::<u64>().map_err(|_| damaged());
        let held = HeldLease {
            lease: number(lease)?,
            until: Duration::from_nanos(number(until_ns)?),
            kill_all: kill_all == "over",
            has_watchdog,
        };
        Ok((boot == self.boot).then_some(held))
    }

    /// Removes the record, when the guard is no longer in use.
    pub(crate) fn clear(&self) -> Result<()> {
        match std::fs::remove_file(&self.path) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
            Ok(()) | Err(_) => Ok(()),
        }
    }

    pub(crate) fn write(&self, held: HeldLease) -> Result<()> {
        let kill_all = if held.kill_all { "over" } else { "held" };
        let has_watchdog = if held.has_watchdog { " watched" } else { "" };
        let (boot, lease, until_ns) = (&self.boot, held.lease, held.until.as_nanos());
        let text = format!("{boot} {lease} {until_ns} {kill_all}{has_watchdog}\n");
        Replacement::new(&self.path, Durability::Volatile).write(text.as_bytes())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn record_is_valid_until_reboot() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("guard.state");
        let record = LeaseFile::open(&path).unwrap();
        assert_eq!(record.read().unwrap(), None);
        let until = Duration::from_nanos(7);
        // A guard of another release reads these lines after an upgrade.
        for (kill_all, has_watchdog, line) in [
            (true, true, "5 7 over watched"),
            (false, true, "5 7 held watched"),
            (true, false, "5 7 over"),
        ] {
            let held = HeldLease { lease: 5, until, kill_all, has_watchdog };
            record.write(held).unwrap();
            let written = std::fs::read_to_string(&path).unwrap();
            assert_eq!(written, format!("{} {line}\n", record.boot));
            assert_eq!(LeaseFile::open(&path).unwrap().read().unwrap(), Some(held));
        }
        let later = LeaseFile { boot: "another".into(), path: path.clone() };
        assert_eq!(later.read().unwrap(), None);
        record.clear().unwrap();
        record.clear().unwrap();
        assert_eq!(record.read().unwrap(), None);
        std::fs::write(&path, "5 7").unwrap();
        assert!(record.read().is_err());
    }
}
