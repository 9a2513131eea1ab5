//! Rents 200 VMs from five clouds at once, through their real drivers: `make five-clouds`.
//!
//! The cluster consists of real processes. Mocks on this machine replace AWS, Azure, Google, Hetzner and Proxmox VE. A
//! proxy in front of each injects every kind of cloud fault, and gives the responses in `scene`.
#![allow(clippy::unwrap_used, clippy::panic, reason = "tests fail by panicking")]
#![allow(clippy::print_stdout, reason = "it takes minutes, and says how far it is")]

mod cloud;
#[path = "../../../drivers/cloud/tests/aws/ec2.rs"]
mod ec2;
#[path = "../../../drivers/cloud/tests/hetzner/project.rs"]
mod project;
mod proxy;
#[path = "../../../drivers/cloud/tests/proxmox/pve.rs"]
mod pve;
mod run;
mod scene;
mod script;
mod vendor;

use std::time::{Duration, Instant};

use cloud::Cloud;
use run::Run;
use vendor::VENDORS;

/// The number of waves, and of VMs for each cloud in a wave: 200 in all.
const WAVES: usize = 10;
const VMS: usize = 4;
/// The interval between waves.
const PAUSE: Duration = Duration::from_secs(3);

#[tokio::test(flavor = "multi_thread")]
async fn five_clouds_bill_exactly_the_desired_machines() {
    let mut clouds = Vec::new();
    for vendor in &VENDORS {
        let Some(cloud) = Cloud::open(vendor).await else {
            println!("SKIPPED: renting from five clouds at once: run `make five-clouds`");
            return;
        };
        clouds.push(cloud);
    }
    let run = Run::start(clouds).await;
    let spot_prices = scene::aws::refuse_spot_prices(&run);
    run.offer().await;
    assert!(spot_prices.count() > 0, "spot prices were not requested");
    drop(spot_prices);
    scene::aws::profile_with_role(&run);
    run.misbehave().await;
    for wave in 0..WAVES {
        run.make(wave);
        // Delete two running VMs and, in every other wave, one whose machine is still being created.
        if wave % 2 == 1 {
            run.delete(wave, wave % VMS);
        }
        if let Some(before) = wave.checked_sub(2) {
            run.delete(before, (before + 1) % VMS);
            run.delete(before, (before + 2) % VMS);
        }
        let until = Instant::now() + PAUSE;
        while Instant::now() < until {
            run.look().await;
        }
    }
    run.settle("the billed machines match the VMs").await;
    run.expect_all_faults();
    scene::play(&run).await;
    run.settle("the billed machines match the VMs").await;
    run.expect_none_was_closed();
    scene::refused_for_long(&run).await;
    // The zones have new drivers, which read the prices again.
    scene::aws::preempted_without_tags(&run).await;
    run.settle("the billed machines match the VMs").await;
    run.delete_all();
    run.settle("nothing is billed").await;
    run.expect_no_twins();
}
