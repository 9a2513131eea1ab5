//! Runs `qemu-img` to check and convert other hypervisors' disks. It is never allowed to guess a format or open another file.

use std::{
    fs::File,
    io::{self, Read, Seek},
    ops::Range,
    os::unix::fs::FileTypeExt,
    path::Path,
    process::{Command, Output, Stdio},
    time::Duration,
};

use anyhow::{Context, Result, anyhow, bail, ensure};
use plumbing::{COPY_TIMEOUT, Running};
use serde::Deserialize;
use serde_json::{Value, json};
use tempfile::NamedTempFile;

use super::{extent::Extent, format::Format};
use crate::progress::TransferBar;

const PROGRAM: &str = "qemu-img";
const INSTALL: &str = "which is not installed here: install the package qemu-utils (Debian, Ubuntu) or qemu-img (Fedora, \
                       RHEL), and try again";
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
pub(super) fn source(disk: &Extent, format: Format) -> Result<String> {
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

/// A range of a disk, as `qemu-img map` prints it.
#[derive(Deserialize)]
struct Mapping {
    start: u64,
    length: u64,
    data: bool,
    zero: bool,
    /// Its place in the file, unless it is compressed.
    offset: Option<u64>,
}

/// The size of a sound disk, and the ranges that may have data.
pub(super) struct Layout {
    pub(super) size_bytes: u64,
    pub(super) data: Vec<Range<u64>>,
    /// Whether some of its data is compressed. Damage there shows only when it is read.
    pub(super) is_compressed: bool,
}

/// One of the files of a disk that has several.
pub(super) struct PartSize {
    /// The guest's offset at which the next one begins.
    pub(super) guest_end: u64,
    pub(super) file_bytes: u64,
}

/// Checks a disk by the tables of its format. `parts` is empty for a disk in one file.
pub(super) fn inspect(
    name: &str,
    disk: &Extent,
    format: Format,
    parts: &[PartSize],
) -> Result<Layout> {
    /// The exit codes of `qemu-img check`: sound, space is wasted, and the format has no check.
    const SOUND: [i32; 3] = [0, 3, 63];

    let damaged = |reason: &str| anyhow!("{name} is damaged: {reason}; copy or export it again");
    let checked = query(name, "check", disk, format)?;
    if !checked.status.code().is_some_and(|code| SOUND.contains(&code)) {
        let report: Value = serde_json::from_slice(&checked.stdout).unwrap_or_default();
        return Err(damaged(&match report["corruptions"].as_u64() {
            Some(count) => format!("`qemu-img check` finds {count} errors"),
            None => one_line(&checked.stderr),
        }));
    }

    let mapped = query(name, "map", disk, format)?;
    let mappings = serde_json::from_slice::<Vec<Mapping>>(&mapped.stdout)
        .ok()
        .filter(|_| mapped.status.success());
    let mappings = mappings.ok_or_else(|| damaged(&one_line(&mapped.stderr)))?;

    // QEMU reads zeros beyond a file's end, and its check overlooks a cut within the last cluster.
    let file_end =
        |mapping: &Mapping| match parts.iter().find(|part| mapping.start < part.guest_end) {
            Some(part) => part.file_bytes.next_multiple_of(512),
            None => disk.offset.unwrap_or(0) + disk.size.next_multiple_of(512),
        };
    let is_cut =
        |it: &Mapping| it.data && it.offset.is_some_and(|offset| offset + it.length > file_end(it));
    if mappings.iter().any(is_cut) {
        return Err(damaged("a part of its data is beyond the end of its file"));
    }

    Ok(Layout {
        is_compressed: mappings.iter().any(|it| it.data && it.offset.is_none()),
        size_bytes: mappings.last().map_or(0, |it| it.start + it.length),
        data: mappings
            .iter()
            .filter(|it| !it.zero)
            .map(|it| it.start..it.start + it.length)
            .collect(),
    })
}

/// Returns the size of a disk that may be in use.
pub(super) fn size_bytes(name: &str, disk: &Extent, format: Format) -> Result<u64> {
    let info = query(name, "info", disk, format)?;
    let size = serde_json::from_slice::<Value>(&info.stdout)
        .ok()
        .and_then(|it| it["virtual-size"].as_u64());
    size.ok_or_else(|| anyhow!("cannot read {name}: {}", one_line(&info.stderr)))
}

fn query(name: &str, verb: &str, disk: &Extent, format: Format) -> Result<Output> {
    let source = source(disk, format).with_context(|| format!("cannot read {name}"))?;
    let mut command = Command::new(PROGRAM);
    command.args([verb, "--force-share", "--output=json"]).arg(source).stdin(Stdio::null());
    command.stdout(Stdio::piped()).stderr(Stdio::piped());

    Running::start(&mut command, COPY_TIMEOUT)
        .and_then(|mut it| it.wait())
        .map_err(|error| start_error(name, error))
}

fn start_error(name: &str, error: io::Error) -> anyhow::Error {
    if error.kind() != io::ErrorKind::NotFound {
        return anyhow::Error::new(error).context(format!("cannot run {PROGRAM}"));
    }
    anyhow!("{name} can be read only with {PROGRAM}, {INSTALL}")
}

/// Converts a disk to a temporary qcow2 file. `check_cancelled` is polled, and its error cancels the work.
pub(super) fn convert(
    name: &str,
    disk: &Extent,
    format: Format,
    check_cancelled: &dyn Fn() -> io::Result<()>,
) -> Result<NamedTempFile> {
    // A disk in several files was checked with their sizes when it was opened.
    if !matches!(format, Format::Raw | Format::VmdkParts) {
        inspect(name, disk, format, &[])?;
    }

    let source = source(disk, format).with_context(|| format!("cannot convert {name}"))?;
    let to = NamedTempFile::new().context("cannot create a temporary file")?;
    let mut stderr = tempfile::tempfile().context("cannot create a temporary file")?;
    let mut command = Command::new(PROGRAM);
    command.args(["convert", "-q", "-O", "qcow2"]).arg(source).arg(to.path());
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(stderr.try_clone()?);
    let mut running =
        Running::start(&mut command, COPY_TIMEOUT).map_err(|error| start_error(name, error))?;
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

pub(crate) fn ensure_qemu_img() -> Result<()> {
    ensure!(is_installed(), "an export needs {PROGRAM}, {INSTALL}");
    Ok(())
}

/// Converts a raw disk to `qcow2`, or to the kind of `vmdk` that an OVA file has.
pub(crate) fn export_disk(
    raw: &Path,
    to: &Path,
    format: &str,
    check_cancelled: &dyn Fn() -> io::Result<()>,
) -> Result<()> {
    let mut stderr = tempfile::tempfile().context("cannot create a temporary file")?;
    let mut command = Command::new(PROGRAM);
    command.args(["convert", "-q", "-f", "raw", "-O", format]);
    if format == "vmdk" {
        command.args(["-o", "subformat=streamOptimized,adapter_type=lsilogic"]);
    }

    // QEMU takes what precedes a colon in a relative path for a protocol.
    command.arg(std::path::absolute(raw)?).arg(std::path::absolute(to)?);
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(stderr.try_clone()?);
    let mut running = Running::start(&mut command, COPY_TIMEOUT).context("cannot run qemu-img")?;

    loop {
        check_cancelled()?;
        match running.poll()? {
            Some(output) if output.status.success() => return Ok(()),
            Some(_) => bail!("cannot convert a disk: {}", error_output(&mut stderr)?),
            None => {}
        }
    }
}

fn error_output(stderr: &mut File) -> io::Result<String> {
    let mut error_output = Vec::new();
    stderr.rewind()?;
    stderr.take(STDERR_BYTES_MAX).read_to_end(&mut error_output)?;
    Ok(one_line(&error_output))
}

/// Returns the first lines of an error output as one, without the `json:` file name that it repeats.
fn one_line(output: &[u8]) -> String {
    let output = String::from_utf8_lossy(output);
    let lines = output.rsplit("}': ").next().unwrap_or_default().lines().take(3);
    lines.map(str::trim).collect::<Vec<_>>().join(" ").trim_end_matches('.').to_owned()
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
