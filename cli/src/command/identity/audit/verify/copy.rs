//! Reads a copy of the audit trail: an export, a node's directory, or a receiver's file.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs::File,
    io::{BufRead as _, BufReader},
    path::{Path, PathBuf},
};

use anyhow::{Context, Result};
use domain::{
    audit::{Head, Predecessor, Record},
    id::Digest,
};

/// The records of a copy, by chain.
#[derive(Default)]
pub(super) struct TrailCopy {
    pub(super) chains: BTreeMap<String, Records>,
    /// The records after which restores have continued.
    pub(super) restores: Vec<Predecessor>,
    /// The first file with a line that should be a record, and is none.
    pub(super) damaged_file: Option<PathBuf>,
}

/// The records of one chain.
#[derive(Default)]
pub(super) struct Records {
    /// The first record with each number.
    pub(super) links: BTreeMap<u64, Link>,
    /// The numbers that several different records have.
    pub(super) conflicts: BTreeSet<u64>,
    /// The first record that is repeated or out of order. Only a receiver may have such records.
    pub(super) misplaced: Option<u64>,
    /// The time of the record with the lowest number.
    pub(super) first_at: String,
    /// The time of the record with the highest number.
    pub(super) last_at: String,
    pub(super) bytes: u64,
}

/// The hashes of a record.
pub(super) struct Link {
    pub(super) own: Digest,
    pub(super) previous: Option<Digest>,
}

impl Records {
    pub(super) fn first(&self) -> u64 {
        self.links.keys().next().copied().unwrap_or(u64::MAX)
    }

    pub(super) fn last(&self) -> u64 {
        self.links.keys().next_back().copied().unwrap_or(0)
    }

    fn add(&mut self, record: &Record, line: &str) {
        let number = record.number;
        if number < self.first() {
            self.first_at.clone_from(&record.at);
        }
        if number > self.last() {
            self.last_at.clone_from(&record.at);
        } else {
            self.misplaced.get_or_insert(number);
        }

        let own = Head::of(number, line).hash;
        match self.links.get(&number) {
            Some(known) if known.own == own => {}
            Some(_) => {
                self.conflicts.insert(number);
            }
            None => {
                self.links
                    .insert(number, Link { own, previous: Digest::from_hex(&record.previous) });
                self.bytes += line.len() as u64 + 1;
            }
        }
    }
}

impl TrailCopy {
    /// Reads a copy. A receiver's log can have other messages, and a header before each record.
    pub(super) fn read(path: &Path, is_log: bool) -> Result<TrailCopy> {
        let mut copy = TrailCopy::default();
        each_line(path, &mut |file, line| {
            let start = if is_log { line.find("{\"chain\"").unwrap_or(line.len()) } else { 0 };
            let line = &line[start..];
            if let Some(record) = Record::parse(line) {
                copy.chains.entry(record.chain.clone()).or_default().add(&record, line);
                copy.restores.extend(record.follows.map(|follows| *follows));
            } else if !line.is_empty() {
                copy.damaged_file.get_or_insert_with(|| file.to_owned());
            }
        })?;
        Ok(copy)
    }
}

/// Calls `visit` with each line of a file, or of the `.jsonl` files below a directory, in the order of their names.
fn each_line(path: &Path, visit: &mut dyn FnMut(&Path, &str)) -> Result<()> {
    let unreadable = || format!("cannot read {}", path.display());
    if !path.is_dir() {
        for line in BufReader::new(File::open(path).with_context(unreadable)?).split(b'\n') {
            let line = line.with_context(unreadable)?;

            // Invalid bytes are damage to one record, which its hash reveals. The others can still be checked.
            let (text, ..) = encoding_rs::UTF_8.decode(&line);
            visit(path, text.trim_end_matches('\r'));
        }
        return Ok(());
    }
    let entries = path.read_dir().with_context(unreadable)?.collect::<Result<Vec<_>, _>>()?;
    let is_wanted = |it: &&std::fs::DirEntry| {
        it.file_type().is_ok_and(|it| it.is_dir())
            || it.path().extension().is_some_and(|it| it == "jsonl")
    };
    let mut paths: Vec<PathBuf> = entries.iter().filter(is_wanted).map(|it| it.path()).collect();
    paths.sort();
    paths.iter().try_for_each(|path| each_line(path, visit))
}
