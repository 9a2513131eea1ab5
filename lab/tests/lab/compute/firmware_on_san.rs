//! The firmware disk on a SAN. The hosts are emulated machines, so one test does everything after one boot.

use std::{sync::Arc, time::Duration};

use domain::{
    Fence,
    disk::{Layer, Rollback},
    instance::ObservedState,
    operation::CopyPolicy,
    vm::{Disk, HardwareVersion},
};
use drivers::{Driver, DriverError, LaunchSpec, OutgoingMigration};
use eventually::{LIMIT, Wait, eventually};
use novacron_lab::SanHost;

use super::driver::{LibvirtFixture, name};
use crate::{harness::programs, ticking_guest::can_run};

type Host = LibvirtFixture<SanHost>;

/// Repeats a call, for which an emulated host may be too slow at first. One attempt can take minutes.
async fn call<T>(call: impl AsyncFn() -> Result<T, DriverError>) -> T {
    let wait = Wait::start().within(2 * LIMIT).every(Duration::from_secs(2));
    loop {
        match call().await {
            Ok(value) => return value,
            Err(error) => wait.pause(error).await,
        }
    }
}

/// Begins the next entry of the log, and returns its layer.
fn next(launch: &mut LaunchSpec) -> Layer {
    launch.fence = Fence::from_u64(launch.fence.as_u64() + 1);
    launch.disks.changes += 1;
    Layer::for_revision(launch.fence)
}

fn tpm_file(launch: &LaunchSpec) -> String {
    format!("/var/lib/libvirt/swtpm/{}/tpm2/tpm2-00.permall", launch.vm)
}

fn tpm(host: &Host, launch: &LaunchSpec) -> String {
    host.host.run(&format!("sha256sum <{}", tpm_file(launch))).unwrap()
}

/// Waits until the firmware disk has the present state of the TPM.
fn await_saved(host: &Host, launch: &LaunchSpec) {
    let (claim, file) =
        (format!("/var/lib/novacron/d/bodies/{}/firmware.json", launch.vm), tpm_file(launch));
    let is_saved = format!("grep -q '\"saved\":[0-9]' {claim} && [ {claim} -nt {file} ]");
    host.host.run(&format!("until {is_saved}; do sleep 2; done")).unwrap();
}

async fn migrate(from: &Host, to: &Host, launch: &mut LaunchSpec) {
    next(launch);
    let (vm, fence, policy, keys) = (launch.vm, launch.fence, CopyPolicy::default(), Vec::new());
    let target = call(async || to.driver.migration()?.receive(launch).await).await;
    let outgoing =
        OutgoingMigration { vm, fence, target, policy, offline: false, pooled: true, keys };
    from.driver.migration().unwrap().send(&outgoing).await.unwrap();
    eventually(async || match to.driver.observe(vm).await {
        Ok(it) if it.observed == ObservedState::Arrived => Ok(()),
        other => Err(format!("{other:?}")),
    })
    .await;
    to.driver.resume(vm, fence, Fence::ZERO).await.unwrap();
    from.driver.release(vm, fence).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn tpm_migrates_fails_over_and_rolls_back() {
    if let Err(reason) = novacron_lab::san_is_possible() {
        assert!(std::env::var_os("REQUIRE_REAL_VMS").is_none(), "{reason}");
        println!("SKIPPED a TPM on a SAN: {reason}");
        return;
    }
    if !can_run("a TPM on a SAN") {
        return;
    }
    let mut hosts = Vec::new();
    for host in SanHost::start(2, &programs(), false).unwrap() {
        hosts.push(LibvirtFixture::connect_at(&host.socket(), host).await);
    }
    let [a, b] = &hosts[..] else { unreachable!() };
    let (mut launch, pool) = (a.new_vm(Fence::new(1, 1)), name(SanHost::POOL));
    let id = async || a.driver.pools().await.ok()?.get(&pool).copied();
    launch.pool = Some(eventually(async || id().await.ok_or("no pool".to_owned())).await);
    let spec = Arc::make_mut(&mut launch.spec);
    (spec.hardware_version, spec.tpm, spec.pool) = (HardwareVersion::V2, true, Some(pool));
    (spec.nics, spec.disks, spec.memory_mib) = (Vec::new(), vec![Disk { size_mib: 16 }], 128);
    spec.cmdline = "g.noshell=1 g.tick=0 no_timer_check quiet".to_owned();
    call(async || a.driver.prepare(&launch).await).await;
    launch.disks_created = true;
    a.driver.start(&launch).await.unwrap();
    // The guest's firmware changes the TPM.
    let console = format!("/var/lib/novacron/d/bodies/{}/console.log", launch.vm);
    a.host.run(&format!("until grep -q GUEST-UP {console}; do sleep 2; done")).unwrap();
    await_saved(a, &launch);

    println!("a snapshot, and a migration");
    let snapshot = next(&mut launch);
    launch.disks.kept_layers.push(snapshot);
    call(async || a.driver.reconfiguring()?.reconfigure(&launch).await).await;
    let at_snapshot = tpm(a, &launch);
    migrate(a, b, &mut launch).await;

    println!("the TPM changes, and its host hangs");
    b.host.run("kill -STOP $(cat /run/libvirt/qemu/*-*.pid)").unwrap();
    // A save of the earlier state must not end after the change, or it would pass for that of the new one.
    await_saved(b, &launch);
    b.host.run(&format!("printf changed >>{}", tpm_file(&launch))).unwrap();
    await_saved(b, &launch);
    let last = tpm(b, &launch);
    b.host.run("kill -STOP $(cat /run/driver.pid)").unwrap();
    next(&mut launch);
    call(async || a.driver.prepare(&launch).await).await;
    assert_eq!(tpm(a, &launch), last);

    println!("a rollback");
    let layer = next(&mut launch);
    launch.disks.rollback = Some(Rollback { layer, to: snapshot, image: None });
    call(async || a.driver.reconfiguring()?.reconfigure(&launch).await).await;
    assert_eq!(tpm(a, &launch), at_snapshot);
    a.driver.start(&launch).await.unwrap();
}
