//! Devices on simulated hosts, with the commands that a user types.

use domain::name::Name;
use drivers::device::Offer;
use eventually::blocking::eventually;

use crate::{harness::Lab, shell::Shell};

/// Repeats a command until its output has `expected`.
fn await_output(shell: &Shell, line: &str, expected: &str) {
    eventually(|| {
        let output = shell.run(line).out;
        output.contains(expected).then_some(()).ok_or(format!("{line}: {output}"))
    });
}

/// Starts two hosts with one `gpu` each.
async fn start(nodes: usize) -> (Lab, Shell) {
    let offer = Offer { pci: Some("10de:26b9".to_owned()), ..Offer::default() };
    let devices = [(Name::new("gpu").unwrap(), offer)].into();
    let lab = Lab::launch(nodes, 2, |options| options.simulator.devices = devices).await;
    lab.await_voters(nodes).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    (lab, shell)
}

#[tokio::test(flavor = "multi_thread")]
async fn group_that_has_all_devices_of_its_project_can_be_changed() {
    let (_lab, shell) = start(1).await;
    let create = "vm-group create train --image tiny --device gpu --min 1 --max 1";
    shell.check(&[
        (create, 1, "--device gpu=1"),
        ("project update default --device gpu=1", 0, ""),
        (create, 0, ""),
    ]);
    await_output(&shell, "vm list", "running");
    shell.ok("vm-group update train --memory 256M --async");
}

#[tokio::test(flavor = "multi_thread")]
async fn last_free_device_is_kept_for_a_failover() {
    let (mut lab, shell) = start(3).await;
    shell.check(&[
        ("project update default --device gpu=2", 0, ""),
        ("setting set failover-reserve 1", 0, ""),
        ("vm create a --image tiny --device gpu --failover rebuild", 0, ""),
        ("vm create b --image tiny --device gpu --async", 0, ""),
        ("vm why b", 0, "beyond the failover reserve"),
    ]);
    let lost = usize::from(shell.ok("host devices host-0002").out.contains("default/a"));
    lab.cluster.stop_node(lost).await;
    await_output(&shell, &format!("host devices host-000{}", 2 - lost), "default/a");
    await_output(&shell, "vm get a -o csv --columns phase", "running");
}

#[tokio::test(flavor = "multi_thread")]
async fn vm_waits_for_a_device_that_is_free_and_clean() {
    let (_lab, shell) = start(1).await;
    let create = |name: &str| format!("vm create {name} --image tiny --device gpu");
    shell.check(&[
        (&create("a"), 1, "--device gpu=1"),
        ("project update default --device gpu=3", 0, ""),
        ("project create blue --device gpu=1", 0, ""),
        (&create("a"), 0, ""),
        (&create("b"), 0, ""),
        (&create("c --async"), 0, ""),
        ("vm why c", 0, "without a free device gpu"),
        ("vm delete c --now", 0, ""),
        ("vm migrate a", 1, "only while it is stopped"),
    ]);
    let host = |vm| {
        shell.ok(&format!("vm get {vm} -o csv --no-headers --columns host")).out.trim().to_owned()
    };
    let (first, second) = (host("a"), host("b"));
    shell.check(&[
        (&format!("host devices {first}"), 0, "default/a"),
        (&format!("host devices {first} --cleaned gpu-0"), 1, "DEVICE_IN_USE"),
        ("vm delete b --now", 0, ""),
        (&format!("host drain {first} --restart-unmovable"), 0, "VM default/a cannot leave"),
        (&format!("host uncordon {first}"), 0, ""),
        (&create("d --project blue --async"), 0, ""),
    ]);
    assert_eq!(host("a"), second);
    await_output(&shell, "vm why d --project blue", "must be cleaned first");
    shell.ok(&format!("host devices {first} --cleaned gpu-0"));
    await_output(&shell, "vm get d --project blue", "running");
}
