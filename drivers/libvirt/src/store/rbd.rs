//! Disks on Ceph: raw RBD images, whose snapshots are the boundaries. **The guest writes the highest image that exists.**
//!
//! ```text
//!  novacron-vm-ID_root     @4  @8        snapshots 4 and 8
//!  novacron-vm-ID_root.9   @12           a rollback to 4: a clone of @4, which is written from now on
//! ```
//!
//! A rollback only adds an image, so a crash or a late call destroys nothing. The driver refers to an image by QEMU's
//! name for it, `rbd:POOL/IMAGE`. A *directory* is the common beginning of the names of one owner's images.

mod clients;
mod disks;
mod encrypted;
mod images;
mod import;
mod ledger;
mod listing;
mod marker;
mod snapshots;
mod tidy;

use std::{
    collections::BTreeMap,
    ops::Range,
    path::PathBuf,
    sync::{Arc, atomic::AtomicBool},
    time::{Duration, Instant},
};

use domain::disk::{DiskOwner, Layer};
use drivers::{
    DriverError, ErrorKind,
    pool::ceph::{self, CephPool},
};
use parking_lot::Mutex;
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::{Value, json};

use super::{State, allocation};
use crate::{
    disk::layer::missing_layer,
    store::{
        disk::Disk,
        path::{DiskPath, Kind},
    },
};

const VOLUME_PREFIX: &str = "novacron-volume-";
/// Separates a directory from a disk's name.
pub(super) const SEPARATOR: char = '_';
/// The time limit of a command that visits every object of an image.
const LONG_TIMEOUT: Duration = Duration::from_secs(12 * 3_600);

/// Splits `rbd:POOL/IMAGE`. `None` for a file.
pub(super) fn split(path: &DiskPath) -> Option<(&str, &str)> {
    let Kind::Rbd(spec) = &path.0 else { return None };
    spec.split_once('/')
}

/// The inverse of [`split`], for `POOL/IMAGE`.
pub(super) fn path(spec: &str) -> DiskPath {
    DiskPath(Kind::Rbd(spec.to_owned()))
}

pub(super) fn directory(ceph: &CephPool, owner: DiskOwner, copy: u64) -> DiskPath {
    path(&ceph.spec(&match owner {
        DiskOwner::Vm(vm) => format!("novacron-vm-{vm}.{copy}"),
        DiskOwner::Volume(volume) => format!("{VOLUME_PREFIX}{volume}.{copy}"),
    }))
}

pub(super) fn is_volume(path: &DiskPath) -> bool {
    image_name(path).starts_with(VOLUME_PREFIX)
}

pub(super) fn image_name(path: &DiskPath) -> &str {
    split(path).map_or("", |(_, image)| image)
}

/// The state of a pool that outlives a call.
pub(crate) struct SharedPool {
    pub(crate) ceph: CephPool,
    /// The user's key, and when it was read.
    key: Mutex<Option<(Option<String>, Instant)>>,
    /// Held while an image is imported, so that VMs which are created together import it once.
    importing: Mutex<()>,
    /// Set while an image is flattened or removed in the background.
    is_tidying: AtomicBool,
}

impl SharedPool {
    pub(super) fn new(ceph: CephPool) -> SharedPool {
        SharedPool {
            ceph,
            key: Mutex::default(),
            importing: Mutex::default(),
            is_tidying: AtomicBool::new(false),
        }
    }
}

/// The output of `rbd` during one call, by its arguments. Each query takes a process, so none is repeated until the
/// call changes something.
pub(crate) type Answers = Arc<Mutex<BTreeMap<String, String>>>;

#[derive(Clone)]
pub(crate) struct Rbd {
    pool: Arc<SharedPool>,
    answers: Answers,
    /// See [`HostFiles::socket_directory`](crate::context::HostFiles::socket_directory).
    sockets: PathBuf,
}

impl Rbd {
    pub(super) const fn new(pool: Arc<SharedPool>, answers: Answers, sockets: PathBuf) -> Rbd {
        Rbd { pool, answers, sockets }
    }

    pub(crate) fn ceph(&self) -> &CephPool {
        &self.pool.ceph
    }

    fn failed(&self, error: &std::io::Error) -> DriverError {
        let is_unknown = error.kind() == std::io::ErrorKind::TimedOut;
        let kind = if is_unknown { ErrorKind::Ambiguous } else { ErrorKind::Transient };
        DriverError::new(kind, format!("Ceph pool {}: {error}", self.ceph().name))
    }

    /// Runs a command that only reads. `image` follows the arguments.
    fn query<T: DeserializeOwned>(
        &self,
        arguments: &[&str],
        image: &str,
    ) -> Result<T, DriverError> {
        let spec =
            if image.is_empty() { self.ceph().name.clone() } else { self.ceph().spec(image) };
        let arguments = [arguments, &["--format=json", &spec]].concat();
        let known = self.answers.lock().get(&arguments.join(" ")).cloned();
        let answer =
            known.map_or_else(|| self.ceph().rbd(&arguments), Ok).map_err(|it| self.failed(&it))?;
        // Some lists are printed as nothing if they are empty.
        let parsed = ceph::parse(if answer.trim().is_empty() { "null" } else { &answer })
            .map_err(|error| self.failed(&error));
        self.answers.lock().insert(arguments.join(" "), answer);
        parsed
    }

    /// See [`CephPool::key`]. A changed keyring takes effect within a minute.
    pub(crate) fn user_key(&self) -> Result<Option<String>, DriverError> {
        const MAX_AGE: Duration = Duration::from_secs(60);
        if let Some((key, _)) =
            self.pool.key.lock().as_ref().filter(|(_, at)| at.elapsed() < MAX_AGE)
        {
            return Ok(key.clone());
        }
        let key = self.ceph().key().map_err(|error| self.failed(&error))?;
        *self.pool.key.lock() = Some((key.clone(), Instant::now()));
        Ok(key)
    }

    fn try_change(&self, arguments: &[&str], timeout: Duration) -> std::io::Result<()> {
        let result = self.ceph().run("rbd", arguments, timeout);
        self.forget_answers();
        result.map(drop)
    }

    fn change(&self, arguments: &[&str]) -> Result<(), DriverError> {
        self.try_change(arguments, ceph::TIMEOUT).map_err(|error| self.failed(&error))
    }

    fn forget_answers(&self) {
        self.answers.lock().clear();
    }

    fn all_images(&self) -> Result<Vec<String>, DriverError> {
        self.query(&["ls"], "")
    }

    fn has_image(&self, image: &str) -> Result<bool, DriverError> {
        Ok(self.all_images()?.iter().any(|other| other == image))
    }

    /// A disk's images, by the layer that began each.
    fn images(&self, disk: &Disk) -> Result<BTreeMap<Layer, String>, DriverError> {
        let of_disk = |image: String| {
            let (first, layer) = path(&self.ceph().spec(&image)).split_layer();
            (first == disk.first).then_some((layer, image))
        };
        Ok(self.all_images()?.into_iter().filter_map(of_disk).collect())
    }

    fn written_image(&self, disk: &Disk) -> Result<(Layer, String), DriverError> {
        self.images(disk)?.pop_last().ok_or_else(|| disk.first.missing_error())
    }

    /// The image with a state's content, and its snapshot.
    fn find(&self, disk: &Disk, state: State) -> Result<(String, Option<u64>), DriverError> {
        let State::Below(layer) = state else { return Ok((self.written_image(disk)?.1, None)) };
        for image in self.images(disk)?.into_values().rev() {
            if self.snapshots(&image)?.contains(&layer) {
                return Ok((image, Some(layer.as_u64())));
            }
        }
        Err(missing_layer(disk, layer))
    }

    /// `IMAGE` or `IMAGE@SNAPSHOT`.
    fn name(&self, disk: &Disk, state: State) -> Result<String, DriverError> {
        let (image, snapshot) = self.find(disk, state)?;
        Ok(snapshot.map_or_else(|| image.clone(), |snapshot| format!("{image}@{snapshot}")))
    }

    /// QEMU's options for an image. It reads the user's key from the keyring.
    fn options(&self, image: &str, snapshot: Option<u64>) -> Value {
        let CephPool { name, user, conf, .. } = self.ceph();
        let mut options =
            json!({ "driver": "rbd", "pool": name, "image": image, "user": user, "conf": conf });
        if let Some(snapshot) = snapshot {
            options["snapshot"] = snapshot.to_string().into();
        }
        options
    }

    /// The name by which QEMU's tools open the bytes of an image.
    fn for_qemu(&self, image: &str, snapshot: Option<u64>) -> PathBuf {
        format!("json:{}", json!({ "driver": "raw", "file": self.options(image, snapshot) })).into()
    }

    /// The parts of an image that were written or discarded since one of its snapshots, or else all that exist. They are
    /// in order. Whole objects are much quicker to list than exact ranges.
    fn diff(
        &self,
        name: &str,
        since: Option<Layer>,
        is_exact: bool,
    ) -> Result<Vec<Range<u64>>, DriverError> {
        #[derive(Deserialize)]
        struct Extent {
            offset: u64,
            length: u64,
        }
        let since = since.map(|layer| format!("--from-snap={}", layer.as_u64()));
        let options = [(!is_exact).then_some("--whole-object"), since.as_deref()];
        let arguments: Vec<&str> =
            ["diff"].into_iter().chain(options.into_iter().flatten()).collect();
        let mut extents: Vec<Extent> = self.query(&arguments, name)?;
        extents.sort_unstable_by_key(|extent| extent.offset);
        let mut ranges = Vec::new();
        extents
            .iter()
            .for_each(|it| allocation::append(&mut ranges, it.offset..it.offset + it.length));
        Ok(ranges)
    }

    /// The ranges of a state that may have changed since a boundary of the same image, or else all that may have data.
    fn data(
        &self,
        disk: &Disk,
        state: State,
        since: Option<Layer>,
    ) -> Result<Vec<Range<u64>>, DriverError> {
        let ((image, snapshot), name) = (self.find(disk, state)?, self.name(disk, state)?);
        if self.key_of(&image)?.is_none() {
            return self.diff(&name, since, false);
        }
        let since =
            since.map(|layer| Ok::<_, DriverError>((layer, self.diff(&name, since, true)?)));
        self.clusters(&image, snapshot, since.transpose()?)
    }

    /// The changes from a boundary to a later state of the same image. `None` for other pairs.
    fn objects_since(
        &self,
        disk: &Disk,
        since: Layer,
        state: State,
    ) -> Result<Option<Vec<Range<u64>>>, DriverError> {
        let (image, snapshot) = self.find(disk, state)?;
        let is_earlier = snapshot.is_none_or(|snapshot| since.as_u64() < snapshot);
        let is_known = is_earlier && self.snapshots(&image)?.contains(&since);
        is_known.then(|| self.data(disk, state, Some(since))).transpose()
    }

    /// Preserves the written content of these disks, which a guest may have open. Each takes up to a second, so all are
    /// begun at once.
    pub(crate) fn cut_all(disks: &[(Rbd, &Disk)], layer: Layer) -> Result<(), DriverError> {
        let images = disks.iter().map(|(store, disk)| Ok((store, store.written_image(disk)?.1)));
        let images = images.collect::<Result<Vec<_>, DriverError>>()?;
        std::thread::scope(|scope| {
            let cut = |(store, image): &'_ (&Rbd, String)| store.snapshot(image, layer);
            let threads: Vec<_> = images.iter().map(|it| scope.spawn(move || cut(it))).collect();
            let panicked =
                |_| DriverError::new(ErrorKind::Ambiguous, "the snapshot's thread has panicked");
            let results: Vec<_> =
                threads.into_iter().map(|thread| thread.join().map_err(panicked)?).collect();
            // A snapshot that may exist matters more than one that does not.
            let is_unknown = |it: &&Result<(), DriverError>| {
                it.as_ref().is_err_and(|it| it.kind == ErrorKind::Ambiguous)
            };
            results.iter().find(is_unknown).into_iter().chain(&results).cloned().collect()
        })
    }

    fn snapshot(&self, image: &str, layer: Layer) -> Result<(), DriverError> {
        let spec = self.ceph().spec(&format!("{image}@{}", layer.as_u64()));
        // Quiescing would wait for every client, including dead ones.
        let created = self.try_change(&["snap", "create", "--skip-quiesce", &spec], ceph::TIMEOUT);
        ceph::tolerate(std::io::ErrorKind::AlreadyExists, created)
            .map_err(|error| self.failed(&error))
    }
}
