//! The memory that a real guest reports through its balloon.

use std::time::Duration;

use domain::Fence;
use drivers::{Driver, conformance::Fixture};
use eventually::Wait;
use novacron_lab::DriverHost;

use super::LibvirtFixture;
use crate::{harness::programs, ticking_guest::can_run};

#[tokio::test(flavor = "multi_thread")]
async fn guest_reports_the_memory_that_it_needs() {
    if !can_run("a guest's memory statistics") {
        return;
    }
    let libvirt = LibvirtFixture::connect(DriverHost::start(&programs()).unwrap()).await;
    let (driver, launch) = (&libvirt.driver, libvirt.launch_spec(Fence::from_u64(1)));
    driver.prepare(&launch).await.unwrap();
    driver.start(&launch).await.unwrap();
    let id = launch.vm.to_string();
    let is_polled =
        || libvirt.host.virsh(&["dumpxml", &id]).unwrap().contains("<stats period='10'");
    assert!(is_polled());

    // A guest that an older release has started is not polled.
    libvirt.host.virsh(&["dommemstat", &id, "--period", "0", "--live"]).unwrap();
    assert!(!is_polled());
    let wait = Wait::start().every(Duration::from_secs(1));
    while driver.usage(launch.vm).await.unwrap().memory_needed_mib == 0 {
        wait.pause("the guest reports nothing").await;
    }
    let usage = driver.usage(launch.vm).await.unwrap();
    println!("{usage:?}");
    assert!(is_polled() && (16..96).contains(&usage.memory_needed_mib), "{usage:?}");
}
