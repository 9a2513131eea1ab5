//! Creates the disk files of an instance, on its host or in a pool (a directory that several hosts share).
//!
//! A VM's *own* disks are its root disk and the data disks in its spec, as opposed to attached volumes.

mod backup;
mod clone;
pub(crate) mod commit;
pub(crate) mod copy;
pub(crate) mod definition;
pub(crate) mod disk_space;
mod freeze;
mod hold;
pub(crate) mod in_use;
pub(crate) mod layer;
mod marker;
mod merge;
pub(crate) mod mirror;
pub(crate) mod pool;
pub(crate) mod qcow2;
mod rebuild;
pub(crate) mod reconcile;
mod relocate;
pub(crate) mod removals;
pub(crate) mod repair;
mod retain;
pub(crate) mod snapshot;
mod space;
pub(crate) mod storage;
pub(crate) mod user;
pub(crate) mod volume;

use std::{
    fs::File,
    io::Read,
    path::{Path, PathBuf},
    process::Command,
};

use domain::image::{FileKind, content};
use drivers::{DriverError, ErrorKind, LaunchSpec};

use crate::{adopt, libvirt::error::io};
use layer::Disk;

/// Name of the hard link to the image file that backs the first disk.
const BASE_IMAGE_LINK: &str = "base";

/// Creates missing disks on the host: an overlay on the image, then the empty data disks. `offline` is false for a
/// running or incoming guest. For an incoming guest whose disks were once in a pool, the root disk is created empty
/// too, because it no longer has a backing file.
pub(crate) fn ensure_on_host(
    launch: &LaunchSpec,
    directory: &Path,
    base: Option<(&Path, FileKind)>,
    offline: bool,
) -> Result<(), DriverError> {
    std::fs::create_dir_all(directory).map_err(io("the VM's directory"))?;
    if let Some((base, kind)) = base.filter(|_| !offline && launch.disks.copy > 0)
        && !root_disk_path(directory).exists()
    {
        let size_mib = size_mib(base, kind)?.max(launch.spec.root_disk_mib);
        create_empty(launch, &root_disk_path(directory), size_mib)?;
    }
    if let Some((base, kind)) = base {
        let path = root_disk_path(directory);
        if !path.exists() {
            let image_mib = size_mib(base, kind)?;
            let partial_path = partial_path(launch, &path);
            let mut create = qemu_img_create();
            create.args(["-F", qemu_format(kind), "-b"]).arg(base).arg(&partial_path);
            if launch.spec.root_disk_mib > image_mib {
                create.arg(format!("{}M", launch.spec.root_disk_mib));
            }
            run_command(create)?;
            finalize(&partial_path, &path)?;
            if let Err(error) = link_base_image(directory) {
                tracing::debug!(vm = %launch.vm, %error, "cannot hard-link the backing image");
            }
        }
    }
    if base.is_none() && launch.disks.adopted && !root_disk_path(directory).exists() {
        // Only for a guest that migrates here or is restored. A guest that was adopted here already has its first disk.
        create_empty(launch, &root_disk_path(directory), launch.spec.root_disk_mib)?;
    }
    ensure_data_disks(launch, directory)
}

/// Creates the disks in a pool, once in the VM's life: a full copy of the image, because other hosts cannot read this
/// host's image file, then the empty disks. Disks that were created and are now missing are an error, and are never
/// recreated.
pub(crate) fn ensure_in_pool(
    launch: &LaunchSpec,
    directory: &Path,
    base: Option<(&Path, FileKind)>,
) -> Result<(), DriverError> {
    if launch.disks_created {
        return check_complete(&own_disks(launch, directory));
    }
    std::fs::create_dir_all(directory).map_err(io("the VM's directory in its pool"))?;
    if let Some((base, kind)) = base {
        let path = self::root_disk_path(directory);
        if !path.exists() {
            let image_mib = size_mib(base, kind)?;
            let partial_path = partial_path(launch, &path);
            let mut convert = Command::new("qemu-img");
            convert.args(["convert", "-q", "-O", "qcow2", "-f", qemu_format(kind)]);
            convert.arg(base).arg(&partial_path);
            run_command(convert)?;
            if launch.spec.root_disk_mib > image_mib {
                let mut resize = Command::new("qemu-img");
                resize.args(["resize", "-q", "-f", "qcow2"]).arg(&partial_path);
                resize.arg(format!("{}M", launch.spec.root_disk_mib));
                run_command(resize)?;
            }
            finalize(&partial_path, &path)?;
        }
    }
    if base.is_none() && launch.disks.restored && !root_disk_path(directory).exists() {
        create_empty(launch, &root_disk_path(directory), launch.spec.root_disk_mib)?;
    }
    ensure_data_disks(launch, directory)
}

/// The instance's own disks in a directory: the root disk, if any, then the data disks.
pub(crate) fn own_disks(launch: &LaunchSpec, directory: &Path) -> Vec<Disk> {
    let root_disk_path = has_root_disk(launch).then(|| root_disk_path(directory));
    root_disk_path
        .into_iter()
        .chain(data_disk_paths(launch, directory))
        .map(Disk::from_first_file)
        .collect()
}

/// Whether a file belongs to one of the instance's own disks.
pub(crate) fn is_own_disk(file: &Path) -> bool {
    let first = layer::split_path(file).0;
    let (stem, extension) = (first.file_stem(), first.extension());
    let [stem, extension] = [stem, extension].map(|it| it.unwrap_or_default().to_string_lossy());
    match &*extension {
        "qcow2" | adopt::OLD_PATH_EXTENSION => stem == "root" || stem.starts_with("disk-"),
        _ => stem == BASE_IMAGE_LINK,
    }
}

/// Whether the VM has a root disk, from its image or from adoption.
pub(crate) fn has_root_disk(launch: &LaunchSpec) -> bool {
    launch.disks.adopted
        || launch
            .image
            .files
            .iter()
            .any(|file| matches!(file.kind, FileKind::Qcow2 | FileKind::Raw))
}

/// Fails if a disk or one of its layers is missing.
pub(crate) fn check_complete(disks: &[Disk]) -> Result<(), DriverError> {
    disks.iter().try_for_each(|disk| disk.top_file().map(drop))
}

/// Creates a layer at `path`, backed by the file name of `backing`. It is built next to `backing`, so `path` may be in
/// another directory. An existing file is kept.
pub(crate) fn create_layer(
    launch: &LaunchSpec,
    backing: &Path,
    path: &Path,
) -> Result<(), DriverError> {
    let partial_path =
        partial_path(launch, &backing.with_file_name(path.file_name().unwrap_or_default()));
    let mut create = qemu_img_create();
    // A relative backing path refers to a file in the same directory.
    create
        .args(["-F", "qcow2", "-b"])
        .arg(backing.file_name().unwrap_or_default())
        .arg(&partial_path);
    run_command(create)?;
    finalize(&partial_path, path)
}

/// Grows a disk that no guest has open. Never shrinks it.
pub(crate) fn grow(path: &Path, size_mib: u32) -> Result<(), DriverError> {
    let file = File::open(path).map_err(io("the VM's disk"))?;
    if qcow2::size_bytes(&file).map_err(io("the VM's disk"))? >= u64::from(size_mib) << 20 {
        return Ok(());
    }
    let mut resize = Command::new("qemu-img");
    resize.args(["resize", "-q", "-f", "qcow2"]).arg(path).arg(format!("{size_mib}M"));
    run_command(resize)
}

/// Hard-links the root disk's backing image next to the disk, so that the link count shows that the image is in use.
pub(crate) fn link_base_image(directory: &Path) -> std::io::Result<()> {
    let disk = match File::open(root_disk_path(directory)) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(()),
        disk => disk?,
    };
    let Some(base) = qcow2::backing_file(&disk)? else { return Ok(()) };
    match std::fs::hard_link(base, directory.join(BASE_IMAGE_LINK)) {
        Err(error) if error.kind() != std::io::ErrorKind::AlreadyExists => Err(error),
        Ok(()) | Err(_) => Ok(()),
    }
}

fn root_disk_path(directory: &Path) -> PathBuf {
    directory.join("root.qcow2")
}

/// Paths of the disks other than the root disk.
fn data_disk_paths(launch: &LaunchSpec, directory: &Path) -> Vec<PathBuf> {
    let count = launch.spec.disks.len();
    (0..count).map(|number| directory.join(format!("disk-{number}.qcow2"))).collect()
}

fn ensure_data_disks(launch: &LaunchSpec, directory: &Path) -> Result<(), DriverError> {
    for (disk, path) in launch.spec.disks.iter().zip(data_disk_paths(launch, directory)) {
        if !path.exists() {
            create_empty(launch, &path, disk.size_mib)?;
        }
    }
    Ok(())
}

pub(crate) fn create_empty(
    launch: &LaunchSpec,
    path: &Path,
    size_mib: u32,
) -> Result<(), DriverError> {
    let partial_path = partial_path(launch, path);
    let mut create = qemu_img_create();
    create.arg(&partial_path).arg(format!("{size_mib}M"));
    run_command(create)?;
    finalize(&partial_path, path)
}

pub(crate) const fn qemu_format(kind: FileKind) -> &'static str {
    match kind {
        FileKind::Raw => "raw",
        FileKind::Qcow2 | FileKind::Kernel | FileKind::Initrd => "qcow2",
    }
}

/// Virtual size of the image's disk, MiB. A VM's disk is never smaller, or its end would be cut off. An image that
/// refers to another file is refused, because the guest could read that file.
fn size_mib(base: &Path, kind: FileKind) -> Result<u32, DriverError> {
    let mut head = Vec::new();
    let file = File::open(base).map_err(io("the image"))?;
    let size_bytes = file.metadata().map_err(io("the image"))?.len();
    file.take(content::HEAD_BYTES as u64).read_to_end(&mut head).map_err(io("the image"))?;
    content::check(kind, &head, size_bytes).map_err(|reason| {
        DriverError::new(
            ErrorKind::Permanent,
            format!("the image's disk {reason}; use another image"),
        )
    })
}

pub(crate) fn qemu_img_create() -> Command {
    let mut command = Command::new("qemu-img");
    command.args(["create", "-q", "-f", "qcow2"]);
    command
}

/// Temporary name of a file being created, so that an incomplete disk is never mistaken for a complete one. It contains
/// the fence, because in a pool another host may be creating the same file.
pub(crate) fn partial_path(launch: &LaunchSpec, path: &Path) -> PathBuf {
    path.with_extension(format!("{}.partial", launch.fence.as_u64()))
}

pub(crate) fn run_command(mut command: Command) -> Result<(), DriverError> {
    let program = command.get_program().to_string_lossy().into_owned();
    let output = command.output().map_err(io(&program))?;
    if !output.status.success() {
        let stderr = String::from_utf8_lossy(&output.stderr).trim().to_owned();
        return Err(DriverError::new(ErrorKind::Transient, format!("{program}: {stderr}")));
    }
    Ok(())
}

/// Gives a complete file its final name. An existing file is kept, because it may be a disk in use.
pub(crate) fn finalize(partial_path: &Path, path: &Path) -> Result<(), DriverError> {
    // Sync first. Otherwise a power loss could leave an incomplete disk under the final name.
    File::open(partial_path).and_then(|file| file.sync_all()).map_err(io("a new disk"))?;
    match std::fs::hard_link(partial_path, path) {
        Err(error) if error.kind() != std::io::ErrorKind::AlreadyExists => {
            return Err(io("a new disk")(error));
        }
        Ok(()) | Err(_) => {}
    }
    std::fs::remove_file(partial_path).map_err(io("a new disk"))?;
    let directory = path.parent().map_or(Ok(()), |directory| File::open(directory)?.sync_all());
    directory.map_err(io("a new disk"))
}
