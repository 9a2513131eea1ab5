//! The text file that describes a VMware disk whose data is in other files, as on a datastore.

/// One file of the disk.
pub(super) struct Part {
    /// Its name, beside the descriptor.
    pub(super) file: String,
    /// Whether it has the guest's bytes as they are, from `offset_bytes` on.
    pub(super) is_flat: bool,
    pub(super) offset_bytes: u64,
    /// The size that the guest sees of it.
    pub(super) size_bytes: u64,
}

const SECTOR_BYTES: u64 = 512;
const UNKNOWN: &str = "describes a VMware disk of an unknown kind; export the VM as .ova";

/// Returns the files of the disk in their order, or why it cannot be read. `None` if the file is not a descriptor.
pub(super) fn parse(head: &[u8]) -> Option<Result<Vec<Part>, &'static str>> {
    // Errors say nothing here: the head may be a disk's data, or end within a character.
    let (text, ..) = encoding_rs::UTF_8.decode(head);
    let text = text.trim_start();
    let lower = text.to_lowercase();
    let first_setting =
        lower.lines().map(str::trim).find(|it| !it.is_empty() && !it.starts_with('#'));
    let lacks_title =
        first_setting.is_some_and(|it| it.starts_with("version=")) && lower.contains("createtype");
    if !lower.starts_with("# disk descriptorfile") && !lacks_title {
        return None;
    }

    let has = |marks: &[&str]| marks.iter().any(|mark| lower.contains(mark));
    Some(if has(&["parentfilenamehint"]) {
        Err(
            "describes a snapshot of a VMware disk; delete the VM's snapshots in VMware, and copy the disk again",
        )
    } else if has(&["\"vmfsraw", "\"vmfspassthroughraw", "\"fulldevice", "\"partitioneddevice"]) {
        Err("is a raw device mapping; attach that LUN to this machine, and give its device")
    } else if has(&["\"vsan://", "\"vvol://"]) {
        Err("is on vSAN or a virtual volume; export the VM as .ova, or move it to an NFS datastore")
    } else if has(&["encryptionkeys", "encryption.keysafe", "vmwarevmcrypt"]) {
        Err("is encrypted; remove the VM's encryption in VMware")
    } else {
        let is_part = |line: &&str| {
            ["RW ", "RDONLY ", "NOACCESS "].iter().any(|it| line.to_uppercase().starts_with(it))
        };
        let parts = text.lines().map(str::trim).filter(is_part).map(parse_part);
        parts.collect::<Option<Vec<_>>>().filter(|it| !it.is_empty()).ok_or(UNKNOWN)
    })
}

/// Parses a line such as `RW 41943040 VMFS "web-flat.vmdk" 0`. QEMU would open any path there, so only names pass.
fn parse_part(line: &str) -> Option<Part> {
    let [before, file, after] = line.split('"').collect::<Vec<_>>()[..] else { return None };
    let [_, sectors, kind] = before.split_whitespace().collect::<Vec<_>>()[..] else { return None };

    let bytes = |sectors: &str| sectors.parse::<u64>().ok()?.checked_mul(SECTOR_BYTES);
    let is_flat = match kind.to_uppercase().as_str() {
        "FLAT" | "VMFS" => true,
        "SPARSE" => false,
        _ => return None,
    };

    let offset_bytes = if after.trim().is_empty() { 0 } else { bytes(after.trim())? };
    let part = Part { file: file.to_owned(), is_flat, offset_bytes, size_bytes: bytes(sectors)? };
    (!file.contains(['/', ':'])).then_some(part)
}

/// The name that the next file of a split disk would have: `web-s003.vmdk` after `web-s002.vmdk`.
pub(super) fn next_file(last: &Part) -> Option<String> {
    let stem = last.file.strip_suffix(".vmdk")?;
    let (start, number) = stem.split_at_checked(stem.len().checked_sub(3)?)?;
    let number: u32 = number.parse().ok()?;
    (start.ends_with("-s") || start.ends_with("-f"))
        .then(|| format!("{start}{:03}.vmdk", number + 1))
}
