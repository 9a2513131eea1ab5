//! Lets a guest that AppArmor confines write to a backing layer, for a merge.
//!
//! libvirt before 12.1 writes `deny "FILE" w` into a guest's profile for each backing layer. When a merge begins, it
//! adds a rule that allows the write and loads the profile again, but a denial beats every other rule. So the driver
//! removes the denials of just those layers first. The image and all other layers keep theirs, and libvirt writes them
//! all again when the merge ends.

use std::{
    io::{self, ErrorKind},
    path::{Path, PathBuf},
};

use domain::id::VmId;
use drivers::DriverError;
use plumbing::{Durability, Replacement};

use crate::libvirt::error::io;

const PROFILES: &str = "/etc/apparmor.d/libvirt";

/// Removes the denials of these layers. It takes effect when libvirt next loads the guest's profile.
pub(crate) fn lift_denials(vm: VmId, layers: &[PathBuf]) -> Result<(), DriverError> {
    let file = Path::new(PROFILES).join(format!("libvirt-{vm}.files"));
    lift_denials_in(&file, layers).map_err(io("the guest's AppArmor profile"))
}

/// Names the likely cause of a merge that was denied. The kernel does not log an explicit denial.
pub(crate) fn explain(mut error: DriverError) -> DriverError {
    if error.message.contains("Permission denied") {
        error.message += &format!(
            "; if AppArmor confines the guest, the driver must be able to change its rules in {PROFILES}"
        );
    }
    error
}

fn lift_denials_in(file: &Path, layers: &[PathBuf]) -> io::Result<()> {
    let rules = match std::fs::read_to_string(file) {
        // AppArmor does not confine the guest.
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        rules => rules?,
    };

    // libvirt follows links, such as those to logical volumes.
    let mut denials = Vec::new();
    for layer in layers {
        denials.push(format!("deny \"{}\" w,", layer.canonicalize()?.display()));
    }

    let is_kept = |line: &&str| denials.iter().all(|denial| denial != line.trim());
    let kept: String = rules.split_inclusive('\n').filter(is_kept).collect();
    if kept == rules {
        return Ok(());
    }
    Replacement::new(file, Durability::Volatile).mode(0o644).write(kept.as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_denials_of_the_named_layers_are_removed() {
        let directory = tempfile::tempdir().unwrap();
        let at = directory.path().canonicalize().unwrap();
        let rules_of = |name: &str, is_denied: bool| {
            let path = at.join(name).display().to_string();
            let denial = format!("  deny \"{path}\" w,\n");
            format!("  \"{path}\" rk,\n{}", if is_denied { &denial } else { "" })
        };
        let names = ["root.qcow2", "root.4.qcow2", "dm-7", "image"];
        for name in names {
            std::fs::write(at.join(name), "").unwrap();
        }
        std::os::unix::fs::symlink(at.join("dm-7"), at.join("link")).unwrap();

        let file = at.join("profile.files");
        let merged = [at.join("root.qcow2"), at.join("link")];
        lift_denials_in(&file, &merged).unwrap();
        assert!(!file.exists());

        std::fs::write(&file, names.map(|name| rules_of(name, true)).concat()).unwrap();
        lift_denials_in(&file, &merged).unwrap();
        let expected = names.map(|name| rules_of(name, ["root.4.qcow2", "image"].contains(&name)));
        assert_eq!(std::fs::read_to_string(&file).unwrap(), expected.concat());
    }
}
