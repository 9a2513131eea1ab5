//! Creates and changes qcow2 files with `qemu-img`. Every new layer comes from [`create`], because a plain layer on an
//! encrypted one would hold plain text, also of data that the guest has not written again.

use std::{fs::File, path::Path, process::Command, time::Duration};

use backup_job::disk_key;
use domain::{id::DiskKeyId, image::FileKind};
use drivers::DriverError;

use super::{
    commit::die_with_parent,
    encryption::{self, qemu_name},
    qcow2, qemu_format, run_command, run_within,
};
use crate::{libvirt::error::io, store::ImageFile};

/// The time limit of a subcommand that copies no data. It outlasts the restart of a storage server.
const METADATA_TIMEOUT: Duration = Duration::from_secs(3_600);

/// Begins a subcommand that opens the disk with this name. The caller adds the name to the arguments.
pub(crate) fn command(subcommand: &str, name: &Path) -> Result<Command, DriverError> {
    let mut command = Command::new("qemu-img");
    die_with_parent(&mut command).args([subcommand, "-q"]).stdin(std::process::Stdio::null());
    encryption::unlock(&mut command, name).map_err(io("qemu-img"))?;
    Ok(command)
}

/// Creates a file, which has the size of its backing file unless `bytes` is set. A relative backing file is in the same
/// directory. The file is encrypted with the key of its backing layer, or else with `key`.
pub(crate) fn create(
    file: &Path,
    backing: Option<ImageFile>,
    bytes: Option<u64>,
    key: Option<DiskKeyId>,
) -> Result<(), DriverError> {
    repeat_if_too_fast(|| create_once(file, backing, bytes, key))
}

/// QEMU times the derivation of a LUKS key. Some releases give up if that took less than a tick of the kernel's clock,
/// which is a matter of chance on a fast CPU.
fn repeat_if_too_fast(create: impl Fn() -> Result<(), DriverError>) -> Result<(), DriverError> {
    const RETRIES: usize = 20;
    for _ in 0..RETRIES {
        match create() {
            Err(error) if error.message.contains("Unable to get accurate CPU usage") => {}
            result => return result,
        }
    }
    create()
}

fn create_once(
    file: &Path,
    backing: Option<ImageFile>,
    bytes: Option<u64>,
    key: Option<DiskKeyId>,
) -> Result<(), DriverError> {
    let below = backing.map(|(name, kind)| (file.with_file_name("").join(name), kind));
    let layer = below.as_ref().filter(|(path, _)| encryption::is_layer(path));
    let key = layer.map_or(Ok(None), |(path, _)| encryption::key_of(path))?.or(key);
    let mut create = command("create", file)?;
    create.args(["-f", "qcow2"]);
    if let Some((name, kind)) = backing {
        create.args(["-F", qemu_format(kind), "-b"]).arg(name);
    }
    let Some(key) = key else {
        create.arg(file).args(bytes.map(|bytes| bytes.to_string()));
        return run_within(create, METADATA_TIMEOUT);
    };
    // The key is random, so the derivation need not be slow. QEMU could not open an encrypted backing file to ask its size.
    let secret = disk_key::object(&key.to_string());
    create.args([
        "-u",
        "-o",
        &format!("encrypt.format=luks,encrypt.iter-time=10,{}={secret}", disk_key::OPTION),
    ]);
    encryption::give_key(&mut create, key).map_err(io("qemu-img"))?;
    let bytes = match (bytes, below) {
        (None, Some((path, kind))) => size(&path, kind).map_err(io("the backing file"))?,
        (bytes, _) => bytes.unwrap_or_default(),
    };
    create.arg(file).arg(bytes.to_string());
    run_within(create, METADATA_TIMEOUT)?;
    encryption::label(file, key)
}

fn size(file: &Path, kind: FileKind) -> std::io::Result<u64> {
    let file = File::open(file)?;
    if kind == FileKind::Raw { Ok(file.metadata()?.len()) } else { qcow2::size_bytes(&file) }
}

/// Copies a plain disk into the existing qcow2 one with this name. With `is_empty`, zeros are skipped.
pub(crate) fn fill(
    name: &Path,
    (from, kind): ImageFile,
    is_empty: bool,
) -> Result<(), DriverError> {
    let mut convert = command("convert", name)?;
    convert.args(["-n", "-O", "qcow2", "-f", qemu_format(kind)]);
    convert.args(is_empty.then_some("--target-is-zero")).args([from, name]);
    run_command(convert)
}

/// Sets the size of the qcow2 disk with this name, bytes.
pub(crate) fn resize(name: &Path, bytes: u64, may_shrink: bool) -> Result<(), DriverError> {
    let mut resize = command("resize", name)?;
    resize
        .args(["-f", "qcow2"])
        .args(may_shrink.then_some("--shrink"))
        .arg(name)
        .arg(bytes.to_string());
    run_within(resize, METADATA_TIMEOUT)
}

/// Returns the command that merges a layer into its backing layer, and leaves the layer as it is.
pub(crate) fn commit(layer: &Path) -> Result<Command, DriverError> {
    let name = qemu_name(layer)?;
    let mut commit = command("commit", &name)?;
    commit.args(["-d", "-f", "qcow2"]).arg(name);
    Ok(commit)
}

/// Changes a layer's backing file to one that has the same content.
pub(crate) fn set_backing(layer: &Path, (backing, kind): ImageFile) -> Result<(), DriverError> {
    let name = encryption::qemu_name_without_backing(layer)?;
    let mut rebase = command("rebase", &name)?;
    rebase.args(["-u", "-f", "qcow2", "-F", qemu_format(kind), "-b"]).args([backing, &name]);
    run_within(rebase, METADATA_TIMEOUT)
}

/// Gives a layer the data in which its backing file differs from the layer `backing`. Follow it by `set_backing`.
pub(crate) fn rebase(layer: &Path, backing: &Path) -> Result<(), DriverError> {
    let name = qemu_name(layer)?;
    let mut rebase = command("rebase", &name)?;
    rebase.args(["-f", "qcow2", "-F", "qcow2", "-b"]).args([qemu_name(backing)?, name]);
    run_command(rebase)
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use drivers::{DriverError, ErrorKind};

    #[test]
    fn only_a_failed_timing_of_the_key_is_repeated() {
        const TOO_FAST: &str = "qemu-img: root.partial: Unable to get accurate CPU usage";
        for (message, failures, expected) in [
            (TOO_FAST, 3, (true, 4)),
            (TOO_FAST, 99, (false, 21)),
            ("No space left", 3, (false, 1)),
        ] {
            let calls = Cell::new(0);
            let result = super::repeat_if_too_fast(|| {
                calls.set(calls.get() + 1);
                let error = DriverError::new(ErrorKind::Transient, message);
                if calls.get() > failures { Ok(()) } else { Err(error) }
            });
            assert_eq!((result.is_ok(), calls.get()), expected, "{message}");
        }
    }
}
