//! The disks of an instance, on its host or in a pool.

pub(crate) mod arrange;
pub(crate) mod commit;
pub(crate) mod copy;
pub(crate) mod definition;
pub(crate) mod disk_space;
mod freeze;
pub(crate) mod in_use;
pub(crate) mod layer;
mod mark;
mod merge;
pub(crate) mod mirror;
mod origin;
pub(crate) mod pool;
pub(crate) mod qcow2;
mod relocate;
pub(crate) mod repair;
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

use domain::image::{Part, content};
use drivers::{DriverError, ErrorKind, Order};

use crate::{adopt, libvirt::error::io};
use layer::Disk;

/// Name of the hard link to the image file that backs the first disk.
const BASE: &str = "base";

/// Creates missing disks: an overlay on the image, then the empty disks. For an incoming guest whose disks were once in
/// a pool, the first disk is created empty too, because it no longer has a backing file.
pub(crate) fn ensure(
    order: &Order,
    directory: &Path,
    base: Option<(&Path, Part)>,
    at_rest: bool,
) -> Result<(), DriverError> {
    std::fs::create_dir_all(directory).map_err(io("the VM's directory"))?;
    if let Some((base, part)) = base.filter(|_| !at_rest && order.disks.copy > 0)
        && !root(directory).exists()
    {
        let size_mib = size_mib(base, part)?.max(order.spec.root_disk_mib);
        make_empty(order, &root(directory), size_mib)?;
    }
    if let Some((base, part)) = base {
        let path = root(directory);
        if !path.exists() {
            let image_mib = size_mib(base, part)?;
            let partial = partial(order, &path);
            let mut create = qemu_img();
            create.args(["-F", format(part), "-b"]).arg(base).arg(&partial);
            if order.spec.root_disk_mib > image_mib {
                create.arg(format!("{}M", order.spec.root_disk_mib));
            }
            run(create)?;
            finish(&partial, &path)?;
            if let Err(error) = keep_base(directory) {
                tracing::debug!(vm = %order.vm, %error, "cannot hard-link the backing image");
            }
        }
    }
    if base.is_none() && order.disks.adopted && !root(directory).exists() {
        // Only for a guest that migrates here. A guest that was adopted here already has its first disk.
        make_empty(order, &root(directory), order.spec.root_disk_mib)?;
    }
    ensure_empty(order, directory)
}

/// Creates the disks in a pool, once in the VM's life: a full copy of the image, because other hosts cannot read this
/// host's image file, then the empty disks. Disks that were created and are now missing are an error, and are never
/// recreated.
pub(crate) fn ensure_in_pool(
    order: &Order,
    directory: &Path,
    base: Option<(&Path, Part)>,
) -> Result<(), DriverError> {
    if order.disks_made {
        return must_be_there(&own(order, directory));
    }
    std::fs::create_dir_all(directory).map_err(io("the VM's directory in its pool"))?;
    if let Some((base, part)) = base {
        let path = self::root(directory);
        if !path.exists() {
            let image_mib = size_mib(base, part)?;
            let partial = partial(order, &path);
            let mut convert = Command::new("qemu-img");
            convert.args(["convert", "-q", "-O", "qcow2", "-f", format(part)]);
            convert.arg(base).arg(&partial);
            run(convert)?;
            if order.spec.root_disk_mib > image_mib {
                let mut resize = Command::new("qemu-img");
                resize.args(["resize", "-q", "-f", "qcow2"]).arg(&partial);
                resize.arg(format!("{}M", order.spec.root_disk_mib));
                run(resize)?;
            }
            finish(&partial, &path)?;
        }
    }
    ensure_empty(order, directory)
}

/// The instance's own disks in a directory: the root disk, if any, then the empty disks.
pub(crate) fn own(order: &Order, directory: &Path) -> Vec<Disk> {
    let root = has_root(order).then(|| root(directory));
    root.into_iter().chain(empty(order, directory)).map(Disk::own).collect()
}

/// Whether a file belongs to one of the instance's own disks.
pub(crate) fn is_own(file: &Path) -> bool {
    let first = layer::of(file).0;
    let (stem, extension) = (first.file_stem(), first.extension());
    let [stem, extension] = [stem, extension].map(|it| it.unwrap_or_default().to_string_lossy());
    match &*extension {
        "qcow2" | adopt::WAS => stem == "root" || stem.starts_with("disk-"),
        _ => stem == BASE,
    }
}

/// Whether the VM has a root disk, from its image or from adoption.
pub(crate) fn has_root(order: &Order) -> bool {
    order.disks.adopted
        || order.image.files.iter().any(|file| matches!(file.part, Part::Qcow2 | Part::Raw))
}

/// Fails if a disk or one of its layers is missing.
pub(crate) fn must_be_there(disks: &[Disk]) -> Result<(), DriverError> {
    disks.iter().try_for_each(|disk| disk.written().map(drop))
}

/// Creates a layer at `path`, backed by the file name of `on`. It is built next to `on`, so `path` may be in another
/// directory. An existing file is kept.
pub(crate) fn begin(order: &Order, on: &Path, path: &Path) -> Result<(), DriverError> {
    let partial = partial(order, &on.with_file_name(path.file_name().unwrap_or_default()));
    let mut create = qemu_img();
    // A relative backing path refers to a file in the same directory.
    create.args(["-F", "qcow2", "-b"]).arg(on.file_name().unwrap_or_default()).arg(&partial);
    run(create)?;
    finish(&partial, path)
}

/// Grows a disk that no guest has open. Never shrinks it.
pub(crate) fn grow(path: &Path, size_mib: u32) -> Result<(), DriverError> {
    let file = File::open(path).map_err(io("the VM's disk"))?;
    if qcow2::size_bytes(&file).map_err(io("the VM's disk"))? >= u64::from(size_mib) << 20 {
        return Ok(());
    }
    let mut resize = Command::new("qemu-img");
    resize.args(["resize", "-q", "-f", "qcow2"]).arg(path).arg(format!("{size_mib}M"));
    run(resize)
}

/// Hard-links the root disk's backing image next to the disk, so that the link count shows that the image is in use.
pub(crate) fn keep_base(directory: &Path) -> std::io::Result<()> {
    let disk = match File::open(root(directory)) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(()),
        disk => disk?,
    };
    let Some(base) = qcow2::backing(&disk)? else { return Ok(()) };
    match std::fs::hard_link(base, directory.join(BASE)) {
        Err(error) if error.kind() != std::io::ErrorKind::AlreadyExists => Err(error),
        Ok(()) | Err(_) => Ok(()),
    }
}

fn root(directory: &Path) -> PathBuf {
    directory.join("root.qcow2")
}

/// Paths of the disks other than the root disk.
fn empty(order: &Order, directory: &Path) -> Vec<PathBuf> {
    let count = order.spec.disks.len();
    (0..count).map(|number| directory.join(format!("disk-{number}.qcow2"))).collect()
}

fn ensure_empty(order: &Order, directory: &Path) -> Result<(), DriverError> {
    for (disk, path) in order.spec.disks.iter().zip(empty(order, directory)) {
        if !path.exists() {
            make_empty(order, &path, disk.size_mib)?;
        }
    }
    Ok(())
}

pub(crate) fn make_empty(order: &Order, path: &Path, size_mib: u32) -> Result<(), DriverError> {
    let partial = partial(order, path);
    let mut create = qemu_img();
    create.arg(&partial).arg(format!("{size_mib}M"));
    run(create)?;
    finish(&partial, path)
}

const fn format(part: Part) -> &'static str {
    match part {
        Part::Raw => "raw",
        Part::Qcow2 | Part::Kernel | Part::Initrd => "qcow2",
    }
}

/// Virtual size of the image's disk, MiB. A VM's disk is never smaller, or its end would be cut off. An image that
/// refers to another file is refused, because the guest could read that file.
fn size_mib(base: &Path, part: Part) -> Result<u32, DriverError> {
    let mut head = Vec::new();
    let file = File::open(base).map_err(io("the image"))?;
    let size_bytes = file.metadata().map_err(io("the image"))?.len();
    file.take(content::HEAD_BYTES as u64).read_to_end(&mut head).map_err(io("the image"))?;
    content::check(part, &head, size_bytes).map_err(|why| {
        DriverError::new(ErrorKind::Permanent, format!("the image's disk {why}; use another image"))
    })
}

fn qemu_img() -> Command {
    let mut command = Command::new("qemu-img");
    command.args(["create", "-q", "-f", "qcow2"]);
    command
}

/// Temporary name of a file being created, so that an incomplete disk is never mistaken for a complete one. It contains
/// the fence, because in a pool another host may be creating the same file.
pub(crate) fn partial(order: &Order, path: &Path) -> PathBuf {
    path.with_extension(format!("{}.partial", order.fence.as_u64()))
}

pub(crate) fn run(mut command: Command) -> Result<(), DriverError> {
    let program = command.get_program().to_string_lossy().into_owned();
    let output = command.output().map_err(io(&program))?;
    if !output.status.success() {
        let said = String::from_utf8_lossy(&output.stderr).trim().to_owned();
        return Err(DriverError::new(ErrorKind::Transient, format!("{program}: {said}")));
    }
    Ok(())
}

/// Gives a complete file its final name. An existing file is kept, because it may be a disk in use.
pub(crate) fn finish(partial: &Path, path: &Path) -> Result<(), DriverError> {
    // Sync first. Otherwise a power loss could leave an incomplete disk under the final name.
    File::open(partial).and_then(|file| file.sync_all()).map_err(io("a new disk"))?;
    match std::fs::hard_link(partial, path) {
        Err(error) if error.kind() != std::io::ErrorKind::AlreadyExists => {
            return Err(io("a new disk")(error));
        }
        Ok(()) | Err(_) => {}
    }
    std::fs::remove_file(partial).map_err(io("a new disk"))?;
    let directory = path.parent().map_or(Ok(()), |directory| File::open(directory)?.sync_all());
    directory.map_err(io("a new disk"))
}
