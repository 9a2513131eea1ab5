//! Detects duplicate guests from the inside. A test guest counts up, and writes each count (a tick) to the first free
//! slot of its ledger, an unlocked disk that all hosts share. So a duplicate guest leaves the same tick twice, wherever
//! it runs and even if its console is lost.

use std::{fs::File, io::Read, path::Path};

use anyhow::{Context, Result, ensure};

/// The size of a record.
const RECORD_BYTES: usize = 4_096;

/// The ticks of one boot, in the order of the disk.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Boot {
    id: String,
    ticks: Vec<u64>,
}

/// The records in disk order, grouped by boot. A boot appears again if another one wrote in between.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Ledger(Vec<Boot>);

impl Ledger {
    pub(crate) fn read(path: &Path) -> Result<Ledger> {
        let mut file = File::open(path).with_context(|| {
            format!("{} is missing; only guests with g.witness=1 have one", path.display())
        })?;
        let mut records = Vec::new();
        let mut bytes = [0; RECORD_BYTES];
        while file.read_exact(&mut bytes).is_ok() && bytes[0] != 0 {
            records.push(String::from_utf8(bytes.to_vec())?);
        }
        Ledger::parse(&records)
    }

    fn parse(records: &[impl AsRef<str>]) -> Result<Ledger> {
        let mut boots: Vec<Boot> = Vec::new();
        for (index, record) in records.iter().enumerate() {
            let mut words = record.as_ref().split_whitespace();
            let (Some(id), Some(tick), None) = (words.next(), words.next(), words.next()) else {
                anyhow::bail!("record {index} is damaged: {:?}", record.as_ref().trim());
            };
            let tick: u64 = tick.parse().with_context(|| format!("record {index}"))?;
            match boots.last_mut().filter(|boot| boot.id == id) {
                Some(boot) => boot.ticks.push(tick),
                None => boots.push(Boot { id: id.to_owned(), ticks: vec![tick] }),
            }
        }
        Ok(Ledger(boots))
    }

    /// How many ticks there are in all.
    #[must_use]
    pub fn ticks(&self) -> usize {
        self.0.iter().map(|boot| boot.ticks.len()).sum()
    }

    /// The number of times that the guest has booted.
    #[must_use]
    pub const fn boots(&self) -> usize {
        self.0.len()
    }

    /// Checks that only one instance wrote at a time: each boot counts from 1 without gaps or repeats, and stops
    /// writing before the next one starts.
    ///
    /// # Errors
    /// If not, with the first anomaly.
    pub fn assert_one_instance(&self) -> Result<()> {
        for (at, boot) in self.0.iter().enumerate() {
            let repeated = self.0[..at].iter().any(|before| before.id == boot.id);
            ensure!(!repeated, "boot {} continues after another one began", boot.id);
            let wrong = boot.ticks.iter().zip(1..).find(|(tick, expected)| *tick != expected);
            if let Some((tick, expected)) = wrong {
                anyhow::bail!("boot {} has tick {tick} instead of {expected}", boot.id);
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn duplicate_guests_are_detected() {
        let rows: &[(&str, &[&str], bool)] = &[
            ("nothing", &[], true),
            ("one boot", &["a 1", "a 2", "a 3"], true),
            ("two boots", &["a 1", "a 2", "b 1", "b 2"], true),
            ("a tick twice", &["a 1", "a 2", "a 2", "a 3"], false),
            ("two lines", &["a 1", "a 2", "a 3", "a 3", "a 4", "a 4"], false),
            ("a lost tick", &["a 1", "a 3"], false),
            ("one that goes on", &["a 1", "b 1", "a 2"], false),
            ("older ticks again", &["a 1", "a 2", "a 1"], false),
        ];
        for (name, records, good) in rows {
            let ledger = Ledger::parse(records).unwrap();
            assert_eq!(ledger.assert_one_instance().is_ok(), *good, "{name}");
            assert_eq!(ledger.ticks(), records.len(), "{name}");
        }
        for damaged in ["a", "a x", "a 1 2", ""] {
            assert!(Ledger::parse(&[damaged]).is_err(), "{damaged:?}");
        }
    }
}
