//! Checks that a host can use its pools.

use std::process::Command;

use cli::Finding;
use drivers::pool::Location;

pub(super) fn check_pool(check: &str, location: &str) -> Vec<Finding> {
    // The check of the configuration reports an invalid one.
    let Ok(location) = location.parse::<Location>() else { return Vec::new() };
    let finding = match location.read_id() {
        Ok(id) => Finding::good(check, format!("{location} is pool {id}")),
        Err(error) => {
            let message = error.to_string();
            let (found, remedy) =
                message.split_once("; ").unwrap_or((&message, "check the storage"));
            Finding::bad(check, format!("{location}: {found}"), remedy)
        }
    };
    let needs_module = matches!(location, Location::Rbd(_)) && !qemu_has_rbd();
    let module = needs_module.then(|| {
        Finding::bad(
            &format!("{check}.qemu"),
            "QEMU cannot open Ceph's images",
            "apt install qemu-block-extra",
        )
    });
    [finding].into_iter().chain(module).collect()
}

fn qemu_has_rbd() -> bool {
    // The options of a driver are listed only if its module can be loaded.
    let help = Command::new("qemu-img").args(["create", "-f", "rbd", "-o", "help"]).output();
    help.is_ok_and(|help| help.status.success())
}
