//! Checks that a host can use its pools.

use std::process::Command;

use cli::Finding;
use drivers::pool::Location;

pub(super) fn check_pool(check: &str, location: &str) -> Vec<Finding> {
    // The check of the configuration reports an invalid one.
    let Ok(location) = location.parse::<Location>() else { return Vec::new() };
    let failed = |check: &str, error: std::io::Error| {
        let message = error.to_string();
        let (found, remedy) = message.split_once("; ").unwrap_or((&message, "check the storage"));
        Finding::bad(check, format!("{location}: {found}"), remedy)
    };
    let id = location.read_id();
    let of_kind = match &location {
        Location::Rbd(_) if !qemu_has_rbd() => Some(Finding::bad(
            &format!("{check}.qemu"),
            "QEMU cannot open Ceph's images",
            "apt install qemu-block-extra",
        )),
        Location::Lvm(group) if id.is_ok() => {
            let check = format!("{check}.reservations");
            Some(match group.check_reservations() {
                Ok(1) => Finding::good(&check, "the LUN has reservations, and one path"),
                Ok(paths) => {
                    Finding::good(&check, format!("the LUN has reservations, and {paths} paths"))
                }
                Err(error) => failed(&check, error),
            })
        }
        Location::Directory(_) | Location::Rbd(_) | Location::Lvm(_) => None,
    };
    let of_lun = match &location {
        Location::Lvm(group) if id.is_ok() => super::san::check_lun(check, group),
        Location::Directory(_) | Location::Rbd(_) | Location::Lvm(_) => Vec::new(),
    };
    let finding = match id {
        Ok(id) => Finding::good(check, format!("{location} is pool {id}")),
        Err(error) => failed(check, error),
    };
    [finding].into_iter().chain(of_kind).chain(of_lun).collect()
}

fn qemu_has_rbd() -> bool {
    // The options of a driver are listed only if its module can be loaded.
    let mut command = Command::new("qemu-img");
    command.args(["create", "-f", "rbd", "-o", "help"]);
    let help = plumbing::run(&mut command, drivers::pool::ceph::TIMEOUT);
    help.is_ok_and(|help| help.status.success())
}
