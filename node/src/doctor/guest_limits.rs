//! Compares the kernel's limits with the guests that would fit on a host. Placement knows only CPUs, memory and disks,
//! so a failover could otherwise be the first to meet one.

use std::path::Path;

use cli::Finding;
use client::v1;
use drivers::{AIO_REQUESTS_MIN, AIO_REQUESTS_PER_GUEST};

/// A small guest has one vCPU and this much memory, MiB.
const SMALL_GUEST_MIB: u64 = 32;

/// A setting of the kernel that guests use up.
struct Limit {
    name: &'static str,
    per_guest: u64,
    /// The least value to propose.
    proposal_min: u64,
}

const LIMITS: [Limit; 4] = [
    Limit {
        name: "fs.aio-max-nr",
        per_guest: AIO_REQUESTS_PER_GUEST,
        proposal_min: AIO_REQUESTS_MIN,
    },
    Limit { name: "fs.file-max", per_guest: 128, proposal_min: 1 << 20 },
    Limit { name: "kernel.pid_max", per_guest: 16, proposal_min: 1 << 22 },
    Limit { name: "kernel.threads-max", per_guest: 16, proposal_min: 1 << 18 },
];

/// Checks a host of this machine. `None` if its guests are not this kernel's.
pub(crate) fn check(host: &v1::Host) -> Option<Finding> {
    (host.driver == "libvirt").then(|| check_in(Path::new("/proc/sys"), host))
}

fn check_in(settings: &Path, host: &v1::Host) -> Finding {
    let check = format!("host.{}.limits", host.name);
    let fitting = (host.cpu_millicores / 1_000).min(host.memory_mib / SMALL_GUEST_MIB);

    let allowed_by = |limit: &'static Limit| {
        let text = std::fs::read_to_string(settings.join(limit.name.replace('.', "/"))).ok()?;
        let value: u64 = text.trim().parse().ok()?;
        Some((value / limit.per_guest, value, limit))
    };
    let Some((allowed, value, limit)) =
        LIMITS.iter().filter_map(allowed_by).min_by_key(|(allowed, ..)| *allowed)
    else {
        return Finding::skipped(&check, "the kernel's limits cannot be read", "mount /proc");
    };

    let Limit { name, per_guest, proposal_min } = limit;
    if allowed >= fitting {
        return Finding::good(
            check,
            format!("the kernel allows {allowed} guests, and {fitting} would fit"),
        );
    }

    let proposal = (2 * fitting * per_guest).max(*proposal_min);
    Finding::bad(
        &check,
        format!("{name} is {value}, which allows {allowed} guests, but {fitting} would fit"),
        format!("sysctl -w {name}={proposal}, and put that in a file in /etc/sysctl.d"),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lowest_limit_is_compared_with_the_guests_that_fit() {
        for (aio, cpus, found, remedy) in [
            (65_536, 32, "the kernel allows 32 guests, and 32 would fit", ""),
            (
                65_536,
                33,
                "fs.aio-max-nr is 65536, which allows 32 guests, but 33",
                "-w fs.aio-max-nr=4194304",
            ),
            (4_194_304, 256, "the kernel allows 2048 guests, and 256 would fit", ""),
        ] {
            let settings = tempfile::tempdir().unwrap();
            std::fs::create_dir(settings.path().join("fs")).unwrap();
            std::fs::write(settings.path().join("fs/aio-max-nr"), format!("{aio}\n")).unwrap();
            std::fs::write(settings.path().join("fs/file-max"), "9223372036854775807\n").unwrap();

            let host =
                v1::Host { cpu_millicores: cpus * 1_000, memory_mib: 65_536, ..Default::default() };
            let finding = check_in(settings.path(), &host);
            assert!(
                finding.found.starts_with(found) && finding.remedy.contains(remedy),
                "{finding:?}"
            );
        }
    }
}
