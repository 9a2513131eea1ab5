//! A volume group on a LUN that several hosts share, reached through `lvm` and `sg_persist`.

pub mod device;
mod search;

use std::{
    collections::BTreeMap,
    fmt,
    fs::File,
    io::{Error, ErrorKind, Result},
    path::{Path, PathBuf},
    str::FromStr,
    time::Duration,
};

use domain::{host::FileSystemUsage, id::PoolId};
use newtype_uuid::GenericUuid;
use serde_json::Value;

use super::with_deadline;

/// The prefix of a volume group's location.
pub const SCHEME: &str = "lvm:";
/// The directory with a host's links and markers for each group. A reboot empties it.
pub const ROOT: &str = "/run/novacron/lvm";
const TIMEOUT: Duration = Duration::from_secs(60);
const ATTEMPTS: usize = 5;
/// The group's tag that has the pool's id.
const ID_TAG: &str = "novacron-pool=";
/// A raw volume's tag that has the size of its content, bytes.
pub const CONTENT_TAG: &str = "content-bytes=";
/// device-mapper's name for a volume has at most 127 characters. It contains the group's, with hyphens doubled.
const NAME_MAX: usize = 20;

/// A volume group with one physical volume.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VolumeGroup {
    /// Its name in LVM.
    pub name: String,
}

/// A group's metadata, as it is on the LUN.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Metadata {
    /// The group's tags.
    pub tags: Vec<String>,
    /// Its size and free space.
    pub usage: FileSystemUsage,
    /// The LUN on this host.
    pub device: PathBuf,
    /// The end of the group's last extent on the LUN.
    pub end_bytes: u64,
    /// The logical volumes, by name.
    pub volumes: BTreeMap<String, Volume>,
}

/// A logical volume.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Volume {
    /// Its size.
    pub bytes: u64,
    /// Its UUID, without hyphens.
    pub uuid: String,
    /// The size in its [`CONTENT_TAG`].
    pub content_bytes: Option<u64>,
}

impl FromStr for VolumeGroup {
    type Err = String;

    fn from_str(text: &str) -> std::result::Result<VolumeGroup, String> {
        let name = text.strip_prefix(SCHEME).unwrap_or_default();
        if !super::is_name(name) {
            return Err(
                "an invalid volume group; use lvm:GROUP, with letters, digits, `.`, `_` and `-`"
                    .into(),
            );
        }
        if name.len() + name.matches('-').count() > NAME_MAX {
            return Err(format!(
                "a volume group with a long name; `vgrename` it to at most {NAME_MAX} characters, where `-` counts twice"
            ));
        }
        Ok(VolumeGroup { name: name.to_owned() })
    }
}

impl fmt::Display for VolumeGroup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{SCHEME}{}", self.name)
    }
}

/// Runs `lvm`, `dmsetup` or `sg_persist`, and returns its output. The child keeps `lock` open, even if this process dies.
///
/// # Errors
/// If it fails. [`ErrorKind::PermissionDenied`] is a reservation conflict, and [`ErrorKind::Unsupported`] a request
/// that the LUN does not know.
pub fn run(program: &str, arguments: &[&str], lock: Option<&File>) -> Result<String> {
    let is_scsi = program == "sg_persist";
    let mut command = with_deadline(program, TIMEOUT);
    if is_scsi {
        // udev examines a device again each time that it was opened for writing.
        command.args(["--no-inquiry", "--readonly"]);
    }
    command.args(arguments).env("LC_ALL", "C").env("LVM_SUPPRESS_FD_WARNINGS", "1");
    if let Some(lock) = lock {
        command.stdin(lock.try_clone()?);
    }
    let execute = if lock.is_some() { super::output_under_lock } else { super::output };
    let mut output = execute(&mut command, TIMEOUT)?;
    // A LUN answers with a "unit attention" once for each event that the host has missed.
    for _ in 1..ATTEMPTS {
        if is_scsi && output.status.code() == Some(6) {
            output = execute(&mut command, TIMEOUT)?;
        }
    }
    let stderr = String::from_utf8_lossy(&output.stderr);
    let reason = stderr
        .lines()
        .map(str::trim)
        .rev()
        .take(2)
        .fold(String::new(), |rest, line| format!("{line} {rest}"));
    let (kind, message) = match output.status.code() {
        Some(0) => return Ok(String::from_utf8_lossy(&output.stdout).into_owned()),
        Some(127) => {
            (ErrorKind::Other, format!("{program} is missing; run `apt install lvm2 sg3-utils`"))
        }
        None | Some(124 | 137) => {
            (ErrorKind::TimedOut, "the SAN does not respond; check `multipath -ll`".to_owned())
        }
        Some(24) if is_scsi => {
            (ErrorKind::PermissionDenied, "the LUN refuses this host's key".to_owned())
        }
        Some(5 | 9) if is_scsi => (ErrorKind::Unsupported, reason.trim().to_owned()),
        Some(_) => (ErrorKind::Other, format!("{program}: {}", reason.trim())),
    };
    Err(Error::new(kind, message))
}

/// The SCSI devices through which this host reaches a LUN now.
#[must_use]
pub fn paths(device: &Path) -> Vec<PathBuf> {
    fn add(block: &Path, paths: &mut Vec<PathBuf>) {
        let Ok(block) = block.canonicalize() else { return };
        if block.join("partition").exists() {
            return add(&block.join(".."), paths);
        }
        for lower in block.join("slaves").read_dir().into_iter().flatten().flatten() {
            add(&lower.path(), paths);
        }
        if std::fs::read_to_string(block.join("device/state"))
            .is_ok_and(|it| it.trim() == "running")
        {
            paths.extend(block.file_name().map(|name| Path::new("/dev").join(name)));
        }
    }
    let mut paths = Vec::new();
    if let Some(name) = device.canonicalize().ok().as_deref().and_then(Path::file_name) {
        add(&Path::new("/sys/class/block").join(name), &mut paths);
    }
    paths.sort();
    paths
}

impl Metadata {
    /// Parses the output of `lvm fullreport`.
    fn parse(output: &str, device: PathBuf) -> Result<Metadata> {
        let output: Value = serde_json::from_str(output).unwrap_or_default();
        let report = &output["report"][0];
        if report["pv"].as_array().is_some_and(|devices| devices.len() > 1) {
            return Err(Error::other(
                "the volume group has several physical volumes; make a group and a pool of each LUN",
            ));
        }

        Metadata::from_report(report, device)
            .ok_or_else(|| Error::other("the output of `lvm fullreport` is unexpected"))
    }

    fn from_report(report: &Value, device: PathBuf) -> Option<Metadata> {
        let number = |value: &Value| value.as_str()?.parse::<u64>().ok();
        let volume = |row: &Value| {
            let mut tags = row["lv_tags"].as_str()?.split(',');
            let volume = Volume {
                bytes: number(&row["lv_size"])?,
                uuid: row["lv_uuid"].as_str()?.replace('-', ""),
                content_bytes: tags.find_map(|tag| tag.strip_prefix(CONTENT_TAG)?.parse().ok()),
            };
            Some((row["lv_name"].as_str()?.to_owned(), volume))
        };

        let group = &report["vg"][0];
        Some(Metadata {
            tags: group["vg_tags"].as_str()?.split_terminator(',').map(str::to_owned).collect(),
            usage: FileSystemUsage {
                size_mib: number(&group["vg_size"])? >> 20,
                free_mib: number(&group["vg_free"])? >> 20,
            },
            device,
            end_bytes: number(&report["pv"][0]["pe_start"])? + number(&group["vg_size"])?,
            volumes: report["lv"].as_array()?.iter().map(volume).collect::<Option<_>>()?,
        })
    }

    /// Whether another host has grown the group beyond the size that this host knows of the LUN.
    #[must_use]
    pub fn exceeds_device(&self) -> bool {
        device::size_bytes(&self.device).is_ok_and(|bytes| bytes < self.end_bytes)
    }

    fn id(&self) -> Option<PoolId> {
        self.tags.iter().filter_map(|tag| tag.strip_prefix(ID_TAG)?.parse().ok()).min()
    }
}

impl VolumeGroup {
    /// Checks that the LUN has SCSI reservations. Returns the number of this host's paths to it.
    ///
    /// # Errors
    /// If it has none. The message has the remedy.
    pub fn check_reservations(&self) -> Result<usize> {
        let device = self.read()?.device;
        let paths = paths(&device);
        let lacking = || {
            Error::other(format!(
                "{} has no SCSI-3 persistent reservations; use an iSCSI or Fibre Channel LUN that has them",
                device.display()
            ))
        };
        for path in &paths {
            match run("sg_persist", &["--read-keys", &path.to_string_lossy()], None) {
                Err(error) if error.kind() == ErrorKind::Unsupported => return Err(lacking()),
                keys => keys?,
            };
        }
        if paths.is_empty() { Err(lacking()) } else { Ok(paths.len()) }
    }

    pub(super) fn create_id(&self) -> Result<PoolId> {
        // Also search devices that are no LUNs, to say what is wrong with a group on one.
        let metadata = self.search(device::candidates()).or_else(|_| self.read())?;
        if let Some(id) = metadata.id() {
            return Ok(id);
        }
        if let Some(name) = metadata.volumes.keys().next() {
            let message = format!("it has the logical volume {name}; use an empty volume group");
            return Err(Error::other(message));
        }
        self.check_reservations()?;
        let tag = format!("{ID_TAG}{}", PoolId::from_untyped_uuid(uuid::Uuid::now_v7()));
        let devices = format!("--devices={}", metadata.device.display());
        let change = ["vgchange", &devices, "--setautoactivation=n", "--addtag", &tag, &self.name];
        run("lvm", &change, None)?;
        self.read_id()
    }

    pub(super) fn read_id(&self) -> Result<PoolId> {
        self.read()?.id().ok_or_else(|| {
            let message = format!(
                "it is not a pool yet; run `novacron node make-pool {self}` on one of its hosts"
            );
            Error::new(ErrorKind::NotFound, message)
        })
    }
}
