//! Verifies a copy of the audit trail against its heads, and against other copies.

use std::{
    collections::BTreeMap,
    fs::File,
    io::{BufRead as _, BufReader},
    path::{Path, PathBuf},
};

use anyhow::{Context, Result};
use clap::Args;
use client::v1;
use domain::{
    audit::{CHAIN_BYTES_MAX, Chain, Head, RETENTION_MS, Record},
    id::Digest,
};

use super::HEADS_FILE;
use crate::{
    Exit, Finding, finding,
    output::{Output, plain},
    text::read_text,
};

/// The copy to verify.
#[derive(Args, Clone, Debug)]
pub struct Options {
    /// An export, or the directory `audit` of a stopped node.
    directory: PathBuf,
    /// The output of `novacron audit heads -o json`, at which the chains must end. Default: the export's.
    #[arg(long, value_name = "FILE")]
    heads: Option<PathBuf>,
    /// An earlier export, or a file with a receiver's records. Records with the same number must be equal.
    #[arg(long, value_name = "PATH")]
    against: Vec<PathBuf>,
    /// Accept a missing chain or start of a chain, as in one node's directory or after a restore.
    #[arg(long)]
    partial: bool,
}

/// The hashes of other copies' records, by chain and number.
type Anchors = BTreeMap<String, BTreeMap<u64, Digest>>;

/// The records of one chain that were read so far.
#[derive(Default)]
struct Walk {
    /// The number and the time of the first one.
    first: (u64, String),
    last: Head,
    /// The time of the last one.
    last_at: String,
    bytes: u64,
    problem: Option<String>,
}

impl Walk {
    fn add(&mut self, record: Record, line: &str, anchors: &Anchors) {
        let (number, head) = (record.number, Head::of(record.number, line));
        let anchor = anchors.get(&record.chain).and_then(|hashes| hashes.get(&number));
        let problem = match self.last.number {
            _ if anchor.is_some_and(|hash| *hash != head.hash) => {
                format!("record {number} differs from the other copy")
            }
            0 => String::new(),
            last if number != last + 1 => format!("record {number} follows record {last}"),
            last if record.predecessor() != Some(self.last) => {
                format!("record {last} or {number} was changed")
            }
            _ => String::new(),
        };
        self.problem = self.problem.take().or(Some(problem).filter(|it| !it.is_empty()));
        if self.last.number == 0 {
            self.first = (number, record.at.clone());
        }
        (self.last, self.last_at, self.bytes) =
            (head, record.at, self.bytes + line.len() as u64 + 1);
    }

    /// Returns what is wrong with the chain. Records before `oldest_kept` may have been deleted for their age.
    fn problem(
        &self,
        head: Option<&v1::AuditHead>,
        is_partial: bool,
        oldest_kept: &str,
    ) -> Option<String> {
        let (last, (first, first_at)) = (self.last.number, &self.first);
        let is_trimmed = first_at.as_str() <= oldest_kept || self.bytes > CHAIN_BYTES_MAX / 10 * 9;
        self.problem.clone().or_else(|| match head {
            None => Some("the heads do not name this chain".to_owned()),
            Some(head) if last < head.number => {
                Some(format!("records {} to {} are missing", last + 1, head.number))
            }
            Some(head) if last > head.number => {
                Some(format!("records {} to {last} are after the head", head.number + 1))
            }
            Some(head) if self.last.hash.to_string() != head.hash => {
                Some("it does not end in the head's hash".to_owned())
            }
            Some(_) if *first > 1 && !is_trimmed && !is_partial => {
                Some(format!("records 1 to {} are missing", first - 1))
            }
            Some(_) => None,
        })
    }
}

pub(super) fn is_of_removed_node(head: &v1::AuditHead) -> bool {
    head.node.is_empty() && head.chain.parse() != Ok(Chain::Changes)
}

/// Calls `visit` with each line of a file, or of the `.jsonl` files below a directory, in the order of their names.
fn each_line(path: &Path, visit: &mut dyn FnMut(&Path, &str)) -> Result<()> {
    let unreadable = || format!("cannot read {}", path.display());
    if !path.is_dir() {
        for line in BufReader::new(File::open(path).with_context(unreadable)?).split(b'\n') {
            let line = line.with_context(unreadable)?;
            visit(
                path,
                String::from_utf8_lossy(&line)
                    .trim_start_matches('\u{feff}')
                    .trim_end_matches('\r'),
            );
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

fn read_anchors(paths: &[PathBuf]) -> Result<Anchors> {
    let mut anchors = Anchors::new();
    for path in paths {
        let mut has_records = false;
        each_line(path, &mut |_, line| {
            // Syslog puts a header before the record.
            let line = line.find("{\"chain\"").map_or(line, |start| &line[start..]);
            if let Some(Record { chain, number, .. }) = Record::parse(line) {
                anchors.entry(chain).or_default().insert(number, Head::of(number, line).hash);
                has_records = true;
            }
        })?;
        anyhow::ensure!(
            has_records,
            Exit::Usage(format!("--against: {} has no audit records", path.display()))
        );
    }
    Ok(anchors)
}

fn check(options: &Options) -> Result<Vec<Finding>> {
    const REMEDY: &str = "compare it with an earlier export, a receiver's copy, or another node's";
    let file = options.heads.clone().unwrap_or_else(|| options.directory.join(HEADS_FILE));
    let text =
        read_text(&file).with_context(|| format!("cannot read {}; see --heads", file.display()))?;
    let heads: Vec<v1::AuditHead> =
        serde_json::from_str(&text).with_context(|| format!("{} has no heads", file.display()))?;
    let (anchors, mut walks) = (read_anchors(&options.against)?, BTreeMap::<String, Walk>::new());
    let mut findings = Vec::new();
    each_line(&options.directory, &mut |path, line| match Record::parse(line) {
        Some(record) => walks.entry(record.chain.clone()).or_default().add(record, line, &anchors),
        None if line.is_empty() || !findings.is_empty() => {}
        None => findings.push(Finding::bad(
            "files",
            format!("{} has a line that is no record", path.display()),
            REMEDY,
        )),
    })?;
    for head in heads.iter().filter(|head| head.number > 0 && !walks.contains_key(&head.chain)) {
        findings.push(match options.partial || is_of_removed_node(head) {
            true => Finding::skipped(
                &head.chain,
                "this copy does not have it",
                "verify its node's directory, or a receiver's copy",
            ),
            false => Finding::bad(&head.chain, "all its records are missing", REMEDY),
        });
    }
    let now_ms = u64::try_from(jiff::Timestamp::now().as_millisecond())?;
    let oldest_kept = Record::time(now_ms.saturating_sub(RETENTION_MS));
    findings.extend(walks.iter().map(|(chain, walk)| {
        let (head, (first, since)) = (heads.iter().find(|head| head.chain == *chain), &walk.first);
        let range =
            format!("records {first} to {}, from {since} to {}", walk.last.number, walk.last_at);
        match walk.problem(head, options.partial, &oldest_kept) {
            Some(problem) => Finding::bad(&plain(chain), problem, REMEDY),
            None => Finding::good(chain, range),
        }
    }));
    Ok(findings)
}

pub(crate) fn run(options: &Options, output: &Output) -> Result<()> {
    finding::print(&check(options)?, output)
}
