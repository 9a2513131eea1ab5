//! Checks the ZFS dataset or the thin volume under a directory of disks.

use std::{path::Path, time::Duration};

use cli::Finding;
use plumbing::with_deadline;

/// The size of a qcow2 cluster. A larger record is read and written whole for each of the guest's writes.
const RECORD_BYTES_MAX: u64 = 64 << 10;
const TIMEOUT: Duration = Duration::from_secs(10);
const THIN_FIELDS: &str = "lv_dm_path,vg_name,lv_name,pool_lv,lv_size,data_percent";

/// Runs a command, whose words are separated by spaces, with a last argument. Returns its output if it succeeds.
type Run<'a> = &'a dyn Fn(&str, &str) -> Option<String>;

/// `reserved_mib` is the memory that VMs leave to the host.
pub(super) fn check_file_system(check: &str, directory: &Path, reserved_mib: u64) -> Vec<Finding> {
    let run = |line: &str, last: &str| {
        let mut words = line.split(' ');
        let mut command = with_deadline(words.next()?, TIMEOUT);
        command.args(words).arg(last).env("LC_ALL", "C");
        let output = plumbing::run(&mut command, TIMEOUT).ok()?;
        output.status.success().then(|| String::from_utf8_lossy(&output.stdout).into_owned())
    };
    findings(check, &directory.to_string_lossy(), reserved_mib, &run)
}

fn findings(check: &str, directory: &str, reserved_mib: u64, run: Run) -> Vec<Finding> {
    let mount = run(
        "findmnt --noheadings --bytes --nofsroot --first-only --output FSTYPE,AVAIL,SOURCE --target",
        directory,
    );
    let words: Vec<&str> = mount.iter().flat_map(|line| line.split_whitespace()).collect();
    let findings = match words[..] {
        ["zfs", _, dataset] => vec![records(check, dataset, run), cache(check, reserved_mib, run)],
        [_, free, device] if device.starts_with("/dev/mapper/") => {
            vec![free.parse().ok().and_then(|free| thin_pool(check, device, free, run))]
        }
        _ => Vec::new(),
    };
    findings.into_iter().flatten().collect()
}

fn records(check: &str, dataset: &str, run: Run) -> Option<Finding> {
    let bytes: u64 = run("zfs get -Hp -o value recordsize", dataset)?.trim().parse().ok()?;
    let (check, found) =
        (format!("{check}.recordsize"), format!("{dataset} has records of {} KiB", bytes >> 10));
    Some(match bytes > RECORD_BYTES_MAX {
        true => Finding::warning(
            &check,
            found,
            format!("zfs set recordsize=64K {dataset}; it applies to new files"),
        ),
        false => Finding::good(check, found),
    })
}

fn cache(check: &str, reserved_mib: u64, run: Run) -> Option<Finding> {
    let statistics = run("cat", "/proc/spl/kstat/zfs/arcstats")?;
    let limit = statistics.lines().find_map(|line| line.strip_prefix("c_max "))?;
    let mib = limit.split_whitespace().last()?.parse::<u64>().ok()? >> 20;
    let (check, found) = (
        format!("{check}.arc"),
        format!("ZFS may cache {mib} MiB, and {reserved_mib} MiB are reserved"),
    );
    Some(match mib > reserved_mib {
        true => Finding::warning(&check, found, "lower zfs_arc_max, or raise reserved_memory_mib"),
        false => Finding::good(check, found),
    })
}

/// `None` unless the device is a thin volume.
fn thin_pool(check: &str, device: &str, free_bytes: u64, run: Run) -> Option<Finding> {
    let volumes =
        run("lvs --noheadings --nosuffix --units b --separator | --options", THIN_FIELDS)?;
    let rows: Vec<Vec<&str>> =
        volumes.lines().map(|line| line.trim().split('|').collect()).collect();
    let [_, group, _, pool, ..] = rows.iter().find(|row| row[0] == device)?[..] else {
        return None;
    };
    let row = rows.iter().find(|row| row.get(1..3) == Some(&[group, pool]))?;
    let [.., size, used] = row[..] else { return None };
    // The percentage has two decimals.
    let (size, used): (u64, u64) = (size.parse().ok()?, used.replace('.', "").parse().ok()?);
    let (pool_mib, free_mib) =
        ((size >> 20) * 10_000_u64.saturating_sub(used) / 10_000, free_bytes >> 20);
    let check = format!("{check}.thin");
    let found = format!(
        "thin pool {group}/{pool} has {pool_mib} MiB free, and the file system shows {free_mib} MiB"
    );
    Some(match pool_mib < free_mib {
        true => Finding::warning(
            &check,
            found,
            format!("lvextend {group}/{pool}; no alert watches the thin pool"),
        ),
        false => Finding::good(check, found),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn large_records_a_large_cache_and_a_fuller_thin_pool_are_warnings() {
        const VOLUMES: &str = "  /dev/mapper/pve-data|pve|data||10737418240|75.00\n  \
                               /dev/mapper/pve-root|pve|root||1073741824|\n  \
                               /dev/mapper/pve-vms|pve|vms|data|21474836480|37.50\n";
        for (mount, record, reserved_mib, expected) in [
            ("ext4 1 /dev/sda1", "", 0, &[][..]),
            ("zfs 1 tank/vms", "131072", 4_096, &[("x.recordsize", false), ("x.arc", true)]),
            ("zfs 1 tank/vms", "65536", 4_095, &[("x.recordsize", true), ("x.arc", false)]),
            ("ext4 9000000000 /dev/mapper/pve-root", "", 0, &[]),
            ("ext4 2684354560 /dev/mapper/pve-vms", "", 0, &[("x.thin", true)]),
            ("ext4 2700000000 /dev/mapper/pve-vms", "", 0, &[("x.thin", false)]),
        ] {
            let run = |line: &str, _: &str| {
                let outputs = [
                    ("findmnt", mount),
                    ("zfs", record),
                    ("cat", "c_min 4 1\nc_max   4   4294967296\n"),
                    ("lvs", VOLUMES),
                ];
                outputs
                    .iter()
                    .find(|(program, _)| line.starts_with(program))
                    .map(|it| it.1.to_owned())
            };
            let found = findings("x", "/vms", reserved_mib, &run);
            let found: Vec<_> = found.iter().map(|it| (&*it.check, it.remedy.is_empty())).collect();
            assert_eq!(found, expected, "{mount}");
        }
    }
}
