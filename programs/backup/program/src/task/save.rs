//! Writes a backup. The snapshot comes last, so a job that fails leaves only unused packs.

use std::{
    collections::BTreeSet,
    fs::File,
    ops::Range,
    os::unix::fs::{FileExt, PermissionsExt},
    path::Path,
    sync::{
        OnceLock,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
};

use backup_job::{Entry, Output, Save, SourceDisk, disk_key::Keys};
use rustic_core::{Id, repofile::BlobType};

use crate::{
    disk::{Access, Disk, SEGMENT, Segment, is_zero, zeros},
    failure::{OrTransient, Result, catch_damage, permanent, transient},
    node,
    parallel::{self, DATA_THREADS},
    repository::{
        Repository,
        index::Index,
        packer::Packer,
        snapshot::{self, Backups},
        tree::{self, DISKS, IMAGES, MANIFEST, MAX_DEPTH, Node, is_plain_name, segment_name},
    },
};

/// The size of data blobs, and so the unit of de-duplication. Data does not shift within a disk, so the size is fixed.
const CHUNK: usize = 1 << 20;
const PRIVATE_MODE: u32 = 0o600;

struct Saver<'a> {
    packer: Packer<'a>,
    /// The parent's tree.
    parent: Option<Id>,
    read_bytes: AtomicU64,
}

/// The source of a segment's blobs.
enum Source {
    Zero,
    Parent(Vec<Id>),
    Disk,
}

pub fn run(
    repository: &Repository,
    save: &Save,
    keys: &Keys,
    work_directory: &Path,
) -> Result<Output> {
    validate(save)?;
    let backups = Backups::load(repository)?;
    if let Some(saved) = backups.find(&save.backup) {
        return Ok(Output::Saved { read_bytes: 0, added_bytes: saved.entry.added_bytes });
    }
    // All disks are opened first, because their locks keep the driver from merging their layers.
    let open = |source: &SourceDisk| Disk::open(&source.file, keys, Access::Read, work_directory);
    let disks: Vec<Disk> = save.disks.values().map(open).collect::<Result<_>>()?;
    let saver = Saver {
        packer: Packer::new(Index::load(repository)?),
        parent: save.parent.as_ref().and_then(|parent| backups.find(parent)).map(|it| it.tree),
        read_bytes: AtomicU64::new(0),
    };
    let plans =
        save.disks.iter().zip(&disks).map(|((name, source), disk)| saver.plan(name, source, disk));
    let plans: Vec<_> = plans.collect::<Result<_>>()?;

    let manifest = saver.add_data(save.manifest.as_bytes())?;
    let mut nodes =
        vec![("", Node::file(MANIFEST, PRIVATE_MODE, save.manifest.len() as u64, manifest))];
    for (path, source) in &save.files {
        let (directory, name) = path.rsplit_once('/').unwrap_or(("", path));
        nodes.push((directory, saver.add_file(path, name, source)?));
    }
    for ((name, disk), plan) in save.disks.keys().zip(disks).zip(plans) {
        nodes.push((DISKS, Node::directory(name, saver.add_disk(&disk, &plan)?)));
        disk.close()?;
    }
    let root = tree::write_all(&saver.packer, nodes)?;
    let entry = Entry {
        backup: save.backup.clone(),
        kind: save.kind,
        name: save.name.clone(),
        taken_wall_ms: save.taken_wall_ms,
        manifest: save.manifest.clone(),
        added_bytes: 0,
    };
    let added_bytes = snapshot::commit(saver.packer, root, &entry)?;
    Ok(Output::Saved { read_bytes: saver.read_bytes.into_inner(), added_bytes })
}

fn validate(save: &Save) -> Result<()> {
    if let Some(name) = save.disks.keys().find(|name| !is_plain_name(name)) {
        return Err(permanent(format!("{name:?} cannot be the name of a disk in a backup")));
    }
    let is_valid = |path: &str| {
        let names: Vec<&str> = path.split('/').collect();
        names.iter().all(|name| is_plain_name(name))
            && names.len() <= MAX_DEPTH
            && ![MANIFEST, DISKS].contains(&names[0])
            && !path.match_indices('/').any(|(end, _)| save.files.contains_key(&path[..end]))
    };
    match save.files.keys().find(|path| !is_valid(path)) {
        Some(path) => Err(permanent(format!("{path:?} cannot be the path of a file in a backup"))),
        None => Ok(()),
    }
}

/// The numbers of the segments that overlap these ranges.
fn segments_in(ranges: &[Range<u64>]) -> BTreeSet<u64> {
    const BYTES: u64 = SEGMENT as u64;
    ranges.iter().flat_map(|range| range.start / BYTES..range.end.div_ceil(BYTES)).collect()
}

impl Saver<'_> {
    /// Looks something up in the parent. Returns `None` if the parent is missing or damaged.
    fn in_parent<T>(&self, find: impl Fn(&Index, Id) -> Result<Option<T>>) -> Result<Option<T>> {
        let Some(parent) = self.parent else { return Ok(None) };
        Ok(catch_damage(find(&self.packer.index, parent))?.ok().flatten())
    }

    fn is_stored(&self, file: &Node) -> Result<bool> {
        let mut blobs = file.content().iter();
        blobs.try_fold(true, |all, id| Ok(all && self.packer.is_stored((BlobType::Data, *id))?))
    }

    fn plan(&self, name: &str, source: &SourceDisk, disk: &Disk) -> Result<Vec<(Segment, Source)>> {
        let changed_depth = match &source.changed_from {
            Some(layer) => disk.depth_of(layer)?,
            None => None,
        };
        let changed_segments = source.changed.as_deref().map(segments_in);
        let earlier =
            self.in_parent(|index, root| tree::list(index, root, &format!("{DISKS}/{name}")))?;
        let unchanged = |segment: &Segment| {
            let file = earlier.as_ref()?.get(segment.number)?;
            let is_unchanged = match &changed_segments {
                Some(changed) => !changed.contains(&(segment.number as u64)),
                None => segment.depth > changed_depth?,
            };
            let is_same = is_unchanged
                && file.name == segment_name(segment.number)
                && file.size == segment.length as u64;
            is_same.then_some(file)
        };
        let with_source = |segment: Segment| {
            if segment.is_zero && segment.length == SEGMENT {
                Ok((segment, Source::Zero))
            } else if let Some(file) = unchanged(&segment)
                && self.is_stored(file)?
            {
                Ok((segment, Source::Parent(file.content().to_vec())))
            } else {
                node::expect_bytes(segment.length as u64);
                Ok((segment, Source::Disk))
            }
        };
        disk.segments()?.into_iter().map(with_source).collect()
    }

    fn add_disk(&self, disk: &Disk, plan: &[(Segment, Source)]) -> Result<Id> {
        let zero = OnceLock::new();
        let zero = || zero.get_or_init(|| self.packer.add(BlobType::Data, zeros(SEGMENT))).clone();
        let files = parallel::map(DATA_THREADS, plan, |(segment, source)| {
            let content = match source {
                Source::Zero => vec![zero()?],
                Source::Parent(content) => content.clone(),
                Source::Disk => {
                    let data = disk.read(segment)?;
                    let is_empty = data.len() == SEGMENT && is_zero(&data);
                    let content = if is_empty { vec![zero()?] } else { self.add_data(&data)? };
                    self.count_read(data.len());
                    content
                }
            };
            let name = segment_name(segment.number);
            Ok(Node::file(&name, PRIVATE_MODE, segment.length as u64, content))
        })?;
        tree::write(&self.packer, files)
    }

    fn add_file(&self, path: &str, name: &str, source: &Path) -> Result<Node> {
        if path.split_once('/').is_some_and(|(first, _)| first == IMAGES)
            && let Some(file) = self.in_parent(|index, root| tree::find(index, root, path))?
            && file.subtree.is_none()
            && self.is_stored(&file)?
        {
            return Ok(file);
        }
        let action = format!("read {}", source.display());
        let file = File::open(source).or_cannot(&action)?;
        let metadata = file.metadata().or_cannot(&action)?;
        if !metadata.is_file() {
            return Err(permanent(format!("cannot {action}: it is not a plain file")));
        }
        let size = usize::try_from(metadata.len()).or_cannot(&action)?;
        node::expect_bytes(metadata.len());
        let offsets: Vec<usize> = (0..size).step_by(CHUNK).collect();
        let content = parallel::map(DATA_THREADS, &offsets, |&offset| {
            let mut data = vec![0; CHUNK.min(size - offset)];
            file.read_exact_at(&mut data, offset as u64).or_cannot(&action)?;
            self.count_read(data.len());
            self.packer.add(BlobType::Data, &data)
        })?;
        if file.metadata().or_cannot(&action)?.len() != metadata.len() {
            return Err(transient(format!("cannot {action}: its size has changed")));
        }
        Ok(Node::file(name, metadata.permissions().mode() & 0o777, metadata.len(), content))
    }

    fn add_data(&self, data: &[u8]) -> Result<Vec<Id>> {
        data.chunks(CHUNK).map(|chunk| self.packer.add(BlobType::Data, chunk)).collect()
    }

    fn count_read(&self, bytes: usize) {
        self.read_bytes.fetch_add(bytes as u64, Relaxed);
        node::advance(bytes as u64);
    }
}
