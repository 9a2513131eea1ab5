//! A foreign guest is adopted and keeps running.

use std::{path::Path, process::Command, sync::Arc};

use domain::{
    Fence,
    disk::{Disks, Layer},
    id::VmId,
    image::Image,
    instance::Observed,
};
use drivers::{Driver, LaunchSpec, conformance::Fixture};
use novacron_lab::DriverHost;

use super::Libvirt;
use crate::{
    harness::{guest, programs},
    ticking_guest::can_run,
};

/// Starts a guest as an administrator does, with its system on a disk.
fn start(host: &DriverHost, vm: VmId, disk: &Path) {
    std::fs::create_dir_all(disk.parent().unwrap()).unwrap();
    let mut convert = Command::new("qemu-img");
    convert.args(["convert", "-f", "raw", "-O", "qcow2"]).arg(&guest().disk).arg(disk);
    assert!(convert.status().unwrap().success());
    let xml = format!(
        "<domain type='qemu'><name>old</name><uuid>{vm}</uuid><memory unit='MiB'>128</memory>\
         <os><type arch='x86_64' machine='q35'>hvm</type></os><devices><disk type='file' device='disk'>\
         <driver name='qemu' type='qcow2'/><source file='{}'/><target dev='vda' bus='virtio'/></disk></devices></domain>",
        disk.display()
    );
    let definition = disk.with_extension("xml");
    std::fs::write(&definition, xml).unwrap();
    host.virsh(&["define", definition.to_str().unwrap()]).unwrap();
    host.virsh(&["start", "old"]).unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn running_guest_is_adopted_without_a_restart() {
    if !can_run("the adoption of a running guest") {
        return;
    }
    let libvirt = Libvirt::connect(DriverHost::start(&programs()).unwrap()).await;
    let (host, driver) = (&libvirt.host, &libvirt.driver);
    let vm: VmId = "0199aabb-ccdd-7eef-8011-223344556677".parse().unwrap();
    let old = host.state().join("images/old.qcow2");
    start(host, vm, &old);
    let process = || host.guest(&vm.to_string());
    let before = process().unwrap();

    // Before the adoption, calls for the same VM id do not touch the guest.
    driver.release(vm, Fence::new(1, 1)).await.unwrap();
    assert_eq!(driver.observe(vm).await.unwrap().observed, Observed::Absent);
    assert_eq!(driver.foreign().await.unwrap().len(), 1);
    let found = driver.adoptable("old").await.unwrap();
    assert_eq!((process(), &*found.obstacles), (Some(before), &[][..]));

    let order = libvirt.launch_spec(Fence::new(1, 2));
    let order = LaunchSpec {
        vm,
        spec: Arc::new(found.spec),
        image: Arc::new(Image { files: Vec::new(), ..Image::clone(&order.image) }),
        disks: Disks { adopted: true, ..Disks::default() },
        seeded: false,
        isolated: false,
        ..order
    };
    driver.prepare(&order).await.unwrap();
    host.restart_driver().unwrap();
    driver.prepare(&order).await.unwrap();
    assert_eq!(driver.observe(vm).await.unwrap().observed, Observed::Running);
    assert!(driver.foreign().await.unwrap().is_empty());

    // A snapshot works at once, although the disk still has its old name.
    let disks = Disks { changes: 1, kept: vec![Layer::from_u64(8)], ..order.disks.clone() };
    let order = LaunchSpec { disks, fence: Fence::new(1, 3), ..order };
    driver.reconfiguring().unwrap().reconfigure(&order).await.unwrap();
    assert_eq!(process(), Some(before), "the guest was restarted");
    let directory = host.state().join("bodies").join(vm.to_string());
    assert!(directory.join("root.8.qcow2").exists());

    // From its next start it is an ordinary instance, with the same disk.
    driver.kill(vm, order.fence).await.unwrap();
    driver.start(&order).await.unwrap();
    libvirt.await_boots(vm, 1).await;
    assert!(host.virsh(&["list", "--name"]).unwrap().trim().ends_with("223344556677"));
    assert!(old.exists());
    driver.release(vm, order.fence).await.unwrap();
    assert!(!old.exists() && !directory.exists());
    assert_eq!(host.virsh(&["list", "--all", "--name"]).unwrap().trim(), "");
}
