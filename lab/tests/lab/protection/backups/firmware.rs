//! The UEFI variables and the TPM's state of a VM that is restored or undeleted.

use std::process::Command;

use novacron_lab::Guest;

use super::{Lab, Store, until};
use crate::{
    harness::{console_log, get, guest},
    ticking_guest::can_run,
};

/// Reads both files of a stopped VM, wherever its host keeps them.
async fn firmware_state(lab: &Lab, vm: &str) -> [Vec<u8>; 2] {
    let (id, access) = (get(&lab.client, vm).await.unwrap().id, lab.cluster.access_file());
    ["uefi.nvram", "tpm2-00.permall"].map(|name| {
        let mut find = Command::new("find");
        find.arg(access.parent().unwrap()).args(["-path", &format!("*/{id}/*{name}")]);
        // The copies that a backup has read.
        find.args(["-not", "-path", "*/exported/*"]);
        let found = String::from_utf8(find.output().unwrap().stdout).unwrap();
        let [path] = found.lines().collect::<Vec<_>>()[..] else {
            panic!("{name} of {vm}: {found:?}")
        };
        std::fs::read(path).unwrap()
    })
}

async fn await_boot(lab: &Lab, vm: &str) {
    let look = async || console_log(&lab.client, vm).await;
    let output = until("a boot", look, |output| output.contains("GUEST-UP")).await;
    assert!(output.contains("efi: EFI v") && output.contains("ACPI: TPM2"), "{output}");
}

#[tokio::test(flavor = "multi_thread")]
async fn uefi_variables_and_tpm_survive_a_restore_and_an_undelete() {
    if !can_run("the firmware's state in backups") {
        return;
    }
    let (lab, store) = (Lab::start(1).await, Store::new());
    // UEFI cannot boot an ELF file.
    let kernel = guest().kernel.with_file_name("vmlinuz");
    Guest { kernel, ..guest().clone() }.import(&lab.cluster, "compressed").unwrap();
    lab.run("vm create efi --image compressed --memory 256 --disk 16 --firmware uefi --tpm");
    await_boot(&lab, "efi").await;
    lab.run("vm stop efi --force");
    // A new TPM has random seeds, and the first boot writes UEFI variables.
    let original = firmware_state(&lab, "efi").await;

    lab.run(&format!("store create nas {}", store.arguments()));
    lab.run("backup create efi");
    lab.run("backup restore efi --name copy --stopped");
    assert!(firmware_state(&lab, "copy").await == original, "the restore has another state");
    lab.run("vm delete efi");
    lab.run("vm undelete efi --stopped");
    assert!(firmware_state(&lab, "efi").await == original, "the undelete has another state");
    lab.run("vm start copy");
    await_boot(&lab, "copy").await;
}
