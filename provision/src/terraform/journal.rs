//! The file through which the provider's processes share what one command of Terraform has planned.
//!
//! Terraform starts a process for each `provider` block, and again for each phase, such as the plan and the apply. A
//! process appends before it reads. So of two that record conflicting facts, at least one sees both.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs::{self, DirBuilder, File},
    io::{Read, Write},
    os::unix::{
        fs::{DirBuilderExt, MetadataExt},
        process::parent_id,
    },
    path::Path,
    process,
};

use anyhow::{Context, Result, ensure};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

/// The position of a process's start time in `/proc/PID/stat`, after its name.
const START_TIME_FIELD: usize = 19;

/// The `provider` block that a process serves.
#[derive(Clone, Serialize, Deserialize)]
struct Block {
    settings: String,
    /// The cluster's id.
    cluster: String,
    phase: u32,
}

#[derive(Serialize, Deserialize)]
enum Line<F> {
    Started { process: u32 },
    Configured { process: u32, block: Block },
    Ended { process: u32 },
    Fact { phase: u32, cluster: String, fact: F },
}

pub(super) struct Journal {
    writer: File,
    reader: File,
    /// The bytes that were read, and not parsed yet.
    unparsed: Vec<u8>,
    /// The latest phase when this process started.
    last_phase: u32,
    /// The settings of the processes that had ended in it.
    ended: BTreeSet<String>,
    /// The processes that have not ended, each with its cluster once it is configured.
    running: BTreeMap<u32, Option<String>>,
    block: Option<Block>,
}

/// Names a running process. The system reuses its id, but not with the same start time.
fn name_of(process: u32) -> String {
    let status = fs::read_to_string(format!("/proc/{process}/stat")).unwrap_or_default();
    let fields = status.rsplit(')').next().unwrap_or_default();
    format!("{process}-{}", fields.split_whitespace().nth(START_TIME_FIELD).unwrap_or_default())
}

/// Removes the journals of commands that have ended. No process knows whether another phase follows it.
fn remove_stale(directory: &Path) -> Result<()> {
    for entry in fs::read_dir(directory)?.flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        let process = name.split('-').next().and_then(|id| id.parse().ok());
        if process.is_some_and(|process| name_of(process) != name) {
            // Another process may be faster.
            let _ = fs::remove_file(entry.path());
        }
    }
    Ok(())
}

impl Journal {
    /// Opens the journal of the parent process, in a directory that only the user with this id can read.
    pub(super) fn open(user: u32) -> Result<Journal> {
        let directory = std::env::temp_dir().join(format!("novacron-terraform-{user}"));
        let created = DirBuilder::new().recursive(true).mode(0o700).create(&directory);
        created.with_context(|| format!("cannot create {}", directory.display()))?;

        let found = fs::symlink_metadata(&directory)?;
        ensure!(
            found.is_dir() && found.uid() == user && found.mode() & 0o777 == 0o700,
            "{} is not a private directory of this user; remove it, or set TMPDIR",
            directory.display()
        );
        remove_stale(&directory)?;

        let path = directory.join(name_of(parent_id()));
        let mut journal = Journal {
            writer: File::options().create(true).append(true).open(&path)?,
            reader: File::open(&path)?,
            unparsed: Vec::new(),
            last_phase: 0,
            ended: BTreeSet::new(),
            running: BTreeMap::new(),
            block: None,
        };
        journal.append(&Line::<()>::Started { process: process::id() })?;
        journal.find_phase()?;
        Ok(journal)
    }

    /// Notes the latest phase and the blocks that have ended in it. The lines stay for [`Journal::read`].
    fn find_phase(&mut self) -> Result<()> {
        self.reader.read_to_end(&mut self.unparsed)?;

        let mut blocks = BTreeMap::new();
        let mut ended = Vec::new();
        for line in parse::<serde::de::IgnoredAny>(whole_lines(&self.unparsed))? {
            match line {
                Line::Configured { process, block } => {
                    self.last_phase = self.last_phase.max(block.phase);
                    blocks.insert(process, block);
                }
                Line::Ended { process } => ended.extend(blocks.remove(&process)),
                Line::Started { .. } | Line::Fact { .. } => {}
            }
        }

        ended.retain(|block| block.phase == self.last_phase);
        self.ended = ended.into_iter().map(|block| block.settings).collect();
        Ok(())
    }

    /// Joins the present phase. If a process with these settings has ended in it, the next one has begun.
    pub(super) fn configure(&mut self, settings: String, cluster: String) -> Result<()> {
        let phase = self.last_phase + u32::from(self.ended.contains(&settings));
        let block = Block { settings, cluster, phase };

        self.block = Some(block.clone());
        self.append(&Line::<()>::Configured { process: process::id(), block })
    }

    pub(super) fn end(&mut self) -> Result<()> {
        self.append(&Line::<()>::Ended { process: process::id() })
    }

    /// Whether no process is left that may change this one's cluster, as of the last read.
    pub(super) fn has_all_ended(&self) -> bool {
        let own = self.block.as_ref().map(|block| &block.cluster);
        self.running.values().all(|cluster| cluster.is_some() && cluster.as_ref() != own)
    }

    pub(super) fn write(&mut self, fact: impl Serialize) -> Result<()> {
        let block = self.block.clone().context("the provider is not configured")?;
        self.append(&Line::Fact { phase: block.phase, cluster: block.cluster, fact })
    }

    fn append(&mut self, line: &Line<impl Serialize>) -> Result<()> {
        let mut bytes = serde_json::to_vec(line)?;
        bytes.push(b'\n');

        // One write, so that the lines of two processes do not mix.
        Ok(self.writer.write_all(&bytes)?)
    }

    /// Returns the facts of this phase and cluster that were written since the last call, including those of this process.
    pub(super) fn read<F: DeserializeOwned>(&mut self) -> Result<Vec<F>> {
        let Some(own) = &self.block else { return Ok(Vec::new()) };
        self.reader.read_to_end(&mut self.unparsed)?;
        let length = whole_lines(&self.unparsed).len();
        let bytes: Vec<_> = self.unparsed.drain(..length).collect();

        let mut facts = Vec::new();
        for line in parse(&bytes)? {
            match line {
                Line::Started { process } => drop(self.running.insert(process, None)),
                Line::Configured { process, block } => {
                    self.running.insert(process, Some(block.cluster));
                }
                Line::Ended { process } => drop(self.running.remove(&process)),
                Line::Fact { phase, cluster, fact } => {
                    facts.extend((phase == own.phase && cluster == own.cluster).then_some(fact));
                }
            }
        }
        Ok(facts)
    }
}

/// Leaves out a last line that another process is still writing.
fn whole_lines(bytes: &[u8]) -> &[u8] {
    &bytes[..bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |index| index + 1)]
}

fn parse<F: DeserializeOwned>(bytes: &[u8]) -> serde_json::Result<Vec<Line<F>>> {
    serde_json::Deserializer::from_slice(bytes).into_iter().collect()
}
