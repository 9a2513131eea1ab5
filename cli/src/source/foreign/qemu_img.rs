//! Runs `qemu-img` to convert other hypervisors' disks. It is never allowed to guess a format or open another file.

use std::{
    fs::File,
    io::{self, Read, Seek},
    os::unix::fs::FileTypeExt,
    process::{Command, Stdio},
    time::Duration,
};

use anyhow::{Context, Result, bail};
use plumbing::{COPY_TIMEOUT, Running};
use serde_json::json;
use tempfile::NamedTempFile;

use super::{extent::Extent, format::Format};
use crate::progress::TransferBar;

const PROGRAM: &str = "qemu-img";
/// The largest file that nodes accept, bytes (1 TiB).
const BYTES_MAX: u64 = 1 << 40;
const VERSION_TIMEOUT: Duration = Duration::from_secs(60);
/// The most bytes to read of its error output.
const STDERR_BYTES_MAX: u64 = 4 << 10;

/// Whether `qemu-img` can be run.
pub(super) fn is_installed() -> bool {
    let mut version = Command::new(PROGRAM);
    plumbing::run(version.arg("--version").stdin(Stdio::null()), VERSION_TIMEOUT).is_ok()
}

/// Returns the `json:` file name with which `qemu-img` opens the disk.
fn source(disk: &Extent, format: Format) -> Result<String> {
    let path = disk.path.to_str().context("its path is not UTF-8 text; rename the file")?;
    let is_device = disk.path.metadata().is_ok_and(|it| it.file_type().is_block_device());
    let driver = if is_device { "host_device" } else { "file" };
    let mut file = json!({ "driver": driver, "filename": path });
    if let Some(offset) = disk.offset {
        // QEMU needs whole sectors, and tar pads its members to them.
        let size = disk.size.next_multiple_of(512);
        file = json!({ "driver": "raw", "offset": offset, "size": size, "file": file });
    }
    // No backing file is opened, whatever the disk says.
    let mut source = json!({ "driver": format.driver(), "backing": null, "file": file });
    if matches!(format, Format::DynamicVhd | Format::FixedVhd) {
        // Otherwise QEMU before 10.0 takes the size from the geometry, and truncates disks from Azure and VirtualBox.
        source["force_size_calc"] = "current_size".into();
    }
    Ok(format!("json:{source}"))
}

/// Converts a disk to a temporary qcow2 file. `check_cancelled` is polled, and its error cancels the work.
pub(super) fn convert(
    name: &str,
    disk: &Extent,
    format: Format,
    check_cancelled: &dyn Fn() -> io::Result<()>,
) -> Result<NamedTempFile> {
    let source = source(disk, format).with_context(|| format!("cannot convert {name}"))?;
    let to = NamedTempFile::new().context("cannot create a temporary file")?;
    let mut stderr = tempfile::tempfile().context("cannot create a temporary file")?;
    let mut command = Command::new(PROGRAM);
    command.args(["convert", "-q", "-O", "qcow2"]).arg(source).arg(to.path());
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(stderr.try_clone()?);
    let mut running = match Running::start(&mut command, COPY_TIMEOUT) {
        Ok(running) => running,
        Err(error) if error.kind() == io::ErrorKind::NotFound => bail!(
            "{name} has to be converted to qcow2, and {PROGRAM} is not installed here: install the package qemu-utils \
             (Debian, Ubuntu) or qemu-img (Fedora, RHEL), and try again"
        ),
        Err(error) => return Err(error).with_context(|| format!("cannot run {PROGRAM}")),
    };
    let transfer = TransferBar::start(&format!("converting {name}"), None);
    let mut reported = 0;
    let status = loop {
        check_cancelled()?;
        if let Some(output) = running.poll()? {
            break output.status;
        }
        let bytes = to.path().metadata()?.len();
        if bytes > BYTES_MAX {
            bail!("{name} has more than 1 TiB of data; larger images are not supported");
        }
        transfer.advance(bytes.saturating_sub(reported));
        reported = reported.max(bytes);
    };
    if !status.success() {
        bail!(
            "cannot convert {name}: {}; check that the file is complete and that TMPDIR has free space",
            error_output(&mut stderr).context("cannot read the output of qemu-img")?
        );
    }
    Ok(to)
}

/// Returns the error output, without the `json:` file name that it repeats.
fn error_output(stderr: &mut File) -> io::Result<String> {
    let mut error_output = Vec::new();
    stderr.rewind()?;
    stderr.take(STDERR_BYTES_MAX).read_to_end(&mut error_output)?;
    let error_output = String::from_utf8_lossy(&error_output);
    let error_output = error_output.rsplit("}': ").next().unwrap_or_default();
    Ok(error_output
        .lines()
        .map(str::trim)
        .collect::<Vec<_>>()
        .join(" ")
        .trim_end_matches('.')
        .to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn source_fixes_the_format_and_has_no_backing_file() {
        let path = "/tmp/a,b\"c.ova";
        let file = json!({ "driver": "file", "filename": path });
        let part = json!({ "driver": "raw", "offset": 512, "size": 1024, "file": file });
        let table = [
            (None, Format::Vhdx, json!({ "driver": "vhdx", "backing": null, "file": file })),
            (Some(512), Format::Vmdk, json!({ "driver": "vmdk", "backing": null, "file": part })),
        ];
        for (offset, format, expected) in table {
            let source = source(&Extent { path: path.into(), offset, size: 1000 }, format).unwrap();
            let json = source.strip_prefix("json:").unwrap();
            assert_eq!(serde_json::from_str::<serde_json::Value>(json).unwrap(), expected);
        }
    }
}
