//! The help of [`SpecFlags`](super::SpecFlags) in each command that has them. An option whose use the cluster always
//! refuses is hidden. It is still accepted, and the refusal names the remedy.

use clap::Arg;

use crate::help::{without_default, without_sentences};

const AT_NEXT_START: &str = "Takes effect";
const OF_GROUPS: &str = "The default for a VM group";
const OF_NEW_VMS: &str = "A new VM with";

/// For `vm create`.
pub(crate) fn for_create(option: Arg) -> Arg {
    without_sentences(option, &[AT_NEXT_START, OF_GROUPS])
}

/// For `vm update`.
pub(crate) fn for_update(option: Arg) -> Arg {
    match option.get_id().as_str() {
        "image" | "pool" | "encrypt" | "user_data" | "network_config" => without_default(option).hide(true),
        "root_disk" => option.help("Grow the first disk to this size: MiB, or with a unit as in 20G. Disks never shrink"),
        "disks" => option.help(
            "Grow the further disks that the VM was created with: give a size for each one, in their order. Disks \
             never shrink. --add-disk adds one",
        ),
        _ => without_sentences(without_default(option), &[OF_GROUPS, OF_NEW_VMS]),
    }
}

/// For `vm clone`.
pub(crate) fn for_clone(option: Arg) -> Arg {
    match option.get_id().as_str() {
        "image" | "pool" | "encrypt" => option.hide(true),
        _ if option.get_help_heading() == Some("Rented machines") => option.hide(true),
        "root_disk" => option.help("A larger size for the clone's first disk: MiB, or with a unit as in 20G"),
        "disks" => option.help("Larger sizes for the clone's further disks: give a size for each one, in their order"),
        "failover" => option.hide_possible_values(true).help(
            "What to do when the host is lost: `stay` waits for the host; `restart` starts the clone on another host \
             with its disks, which need a pool or a replica",
        ),
        _ => for_copy(option),
    }
}

/// For `vm import`.
pub(crate) fn for_import(option: Arg) -> Arg {
    match option.get_id().as_str() {
        "image" => {
            option.help("Boot from this image of the cluster instead of uploading the boot disk")
        }
        "name" | "files" => option,
        _ => for_copy(option),
    }
}

/// For `orphan adopt`.
pub(crate) fn for_orphan(option: Arg) -> Arg {
    match option.get_id().as_str() {
        "root_disk" | "disks" | "pool" | "encrypt" => option.hide(true),
        _ if option.get_help_heading() == Some("Rented machines") => option.hide(true),
        "image" => {
            option.help("The VM's old image. It is needed only if the VM boots the image's kernel")
        }
        _ => for_create(option),
    }
}

/// For a new VM that takes its values from another one.
fn for_copy(option: Arg) -> Arg {
    without_sentences(without_default(option), &[AT_NEXT_START, OF_GROUPS, OF_NEW_VMS])
}

/// For `vm-group create`.
pub(crate) fn for_template(option: Arg) -> Arg {
    match option.get_id().as_str() {
        "until" | "deletion_protection" => option.hide(true),
        "publish" => option.help(
            "Spread the connections to a port of every host over the healthy VMs: `443`, `53/udp`, or `8443:443` with \
             the hosts' port first; repeat for more. `none` for no port. It replaces all published ports",
        ),
        _ => without_sentences(option, &[AT_NEXT_START]),
    }
}

/// For `vm-group update`.
pub(crate) fn for_template_update(option: Arg) -> Arg {
    match option.get_id().as_str() {
        "disks" => option.help("An empty disk of this size; repeat for more. It replaces all further disks of the template"),
        _ => without_sentences(without_default(for_template(option)), &[OF_NEW_VMS, OF_GROUPS, "Without one"]),
    }
}
