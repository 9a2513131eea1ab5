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

/// The second name of the image's file that the first disk rests on.
const BASE: &str = "base";

/// Makes the disks that are missing: an overlay on the image's disk, then the empty ones. Where a guest is to come whose disks
/// have been in a pool, the first one is empty, too: it rests on nothing any more.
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
                tracing::debug!(vm = %order.vm, %error, "the image cannot be held");
            }
        }
    }
    if base.is_none() && order.disks.adopted && !root(directory).exists() {
        // For one that comes from another host: the first disk of one that is here is there already.
        make_empty(order, &root(directory), order.spec.root_disk_mib)?;
    }
    ensure_empty(order, directory)
}

/// Makes the disks in a pool, once in the VM's life: a copy of the image's disk, since its host's file of it
/// is of no use to another host, then the empty ones. What was made and is not there is not made again.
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

/// The disks that the instance itself has in a directory: the image's own, if it has one, then the empty ones.
pub(crate) fn own(order: &Order, directory: &Path) -> Vec<Disk> {
    let root = has_root(order).then(|| root(directory));
    root.into_iter().chain(empty(order, directory)).map(Disk::own).collect()
}

/// Whether a file belongs to a disk that an instance was made with.
pub(crate) fn is_own(file: &Path) -> bool {
    let first = layer::of(file).0;
    let (stem, extension) = (first.file_stem(), first.extension());
    let [stem, extension] = [stem, extension].map(|it| it.unwrap_or_default().to_string_lossy());
    match &*extension {
        "qcow2" | adopt::WAS => stem == "root" || stem.starts_with("disk-"),
        _ => stem == BASE,
    }
}

/// Whether it has a disk beside the empty ones: the image brings one, or it was adopted with it.
pub(crate) fn has_root(order: &Order) -> bool {
    order.disks.adopted
        || order.image.files.iter().any(|file| matches!(file.part, Part::Qcow2 | Part::Raw))
}

/// Refuses to go on without disks that were written to.
pub(crate) fn must_be_there(disks: &[Disk]) -> Result<(), DriverError> {
    disks.iter().try_for_each(|disk| disk.written().map(drop))
}

/// Begins a layer on a file beside which it lies, under a path that may be in another directory. One that is there already
/// stays.
pub(crate) fn begin(order: &Order, on: &Path, path: &Path) -> Result<(), DriverError> {
    let partial = partial(order, &on.with_file_name(path.file_name().unwrap_or_default()));
    let mut create = qemu_img();
    // By its name alone, which means a file in the same directory.
    create.args(["-F", "qcow2", "-b"]).arg(on.file_name().unwrap_or_default()).arg(&partial);
    run(create)?;
    finish(&partial, path)
}

/// Makes a disk larger that no guest has; never smaller.
pub(crate) fn grow(path: &Path, size_mib: u32) -> Result<(), DriverError> {
    let file = File::open(path).map_err(io("the VM's disk"))?;
    if qcow2::size_bytes(&file).map_err(io("the VM's disk"))? >= u64::from(size_mib) << 20 {
        return Ok(());
    }
    let mut resize = Command::new("qemu-img");
    resize.args(["resize", "-q", "-f", "qcow2"]).arg(path).arg(format!("{size_mib}M"));
    run(resize)
}

/// Gives the image's file that an instance's disk rests on a second name, beside the disk: whoever would drop the file
/// sees that it is in use.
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

/// Where the disks beside the image's own lie.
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

/// Makes a disk without content.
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

/// The size of the disk that the image brings, MiB: a VM's own is never smaller, or its end would be cut off. A base that
/// names another file is refused: it would give the guest that file.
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

/// A file is made under this name first: half a disk must not be taken for one. In a pool another host may
/// be at it too, under another fence.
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

/// Gives a file its name. One that has it already stays: it may be a disk in use.
pub(crate) fn finish(partial: &Path, path: &Path) -> Result<(), DriverError> {
    // After a loss of power a name with half a disk behind it would be taken for one.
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
