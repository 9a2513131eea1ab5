//! A driver that dies after each of its changes to a volume group.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use domain::vm::Disk;
use drivers::{DriverError, ErrorKind, LaunchSpec};

use super::{Place, SanBench, start};
use crate::protection::replicas::last_number;

/// Replaces `lvm`. While `/run/seen` exists, it kills the driver after each change that is new. A holder's number
/// does not make a change new.
const LVM: &str = r#"#!/bin/bash
/usr/sbin/lvm "$@" || exit
[ "$1" != fullreport ] || exit 0
if mkdir "/run/seen/$1-$(sed -E 's/=[0-9]+=//g' <<<"$*" | cksum)" 2>/dev/null; then
    kill -KILL $(cat /run/driver.pid) && rm /run/driver.pid
fi"#;

impl SanBench {
    /// Like a node, starts a driver that has died, and repeats a call until it returns something.
    async fn survive<T>(&self, call: impl AsyncFn() -> Result<Option<T>, DriverError>) -> T {
        let begun = Instant::now();
        while begun.elapsed() < Duration::from_secs(900) {
            match call().await {
                Ok(Some(value)) => return value,
                Ok(None) => {}
                Err(error) => assert_ne!(error.kind, ErrorKind::Permanent, "{error}"),
            }
            if self.libvirt.host.run("sleep 1; [ -f /run/driver.pid ]").is_err() {
                self.libvirt.host.start_driver("").unwrap();
            }
        }
        panic!("it does not happen: {:?}", call().await.err());
    }

    /// Waits until the guest has flushed more numbers, and returns one that both disks have.
    async fn await_counts(&self, launch: &LaunchSpec) -> u64 {
        let count = async || {
            let (log, _) = self.driver().console_log(launch.vm, 0, 1 << 20).await?;
            Ok(last_number(&String::from_utf8_lossy(&log), "flushed own "))
        };
        let before = self.survive(count).await;
        self.survive(async || Ok(count().await?.filter(|count| *count > before + 3))).await - 1
    }

    /// Stops killing the driver. It must have died after each of these commands.
    async fn check_deaths(&self, launch: &LaunchSpec, commands: &[&str]) {
        let seen = self.run("mv /run/seen /run/before; ls /run/before; rm -r /run/before");
        println!("{seen}");
        assert!(commands.iter().all(|command| seen.contains(command)), "{seen}");
        self.await_counts(launch).await;
        self.pool(Place::San).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn move_snapshot_and_merge_lose_no_write() {
    let Some([mut bench]) = start("a driver that dies on a SAN", false).await else { return };
    let mut launch = bench.counter(Place::Host).await;
    let spec = Arc::make_mut(&mut launch.spec);
    spec.cmdline = spec.cmdline.replace("g.numbers", "g.write");
    spec.disks = vec![Disk { size_mib: 1 }; 2];
    bench.prepare(&mut launch).await;
    bench.driver().start(&launch).await.unwrap();
    bench.await_counts(&launch).await;
    bench.run(&format!(
        "cat >/usr/local/sbin/lvm <<'END'\n{LVM}\nEND\nchmod +x /usr/local/sbin/lvm"
    ));

    let mut task = bench.move_task(&mut launch, Place::San).await;
    bench.run("mkdir /run/seen");
    let driver = bench.driver().reconfiguring().unwrap();
    let copied = async || {
        Ok(driver.copy_volume(&task, Some(&launch)).await?.filter(|it| it.remaining_bytes == 0))
    };
    bench.survive(copied).await;
    (task.may_pivot, launch.disks.pivot_target) = (true, Some(task.to.clone()));
    let pivoted =
        async || Ok(driver.copy_volume(&task, Some(&launch)).await?.is_none().then_some(()));
    bench.survive(pivoted).await;
    bench.check_deaths(&launch, &["vgchange", "lvcreate", "lvrename", "lvremove"]).await;
    bench.end_move(&mut launch, &task).await;

    // The second snapshot replaces the first, whose layers are merged.
    for last_command in ["lvrename", "lvremove"] {
        let flushed = bench.await_counts(&launch).await;
        launch.disks.kept_layers = vec![bench.next(&mut launch)];
        bench.run("mkdir /run/seen");
        let driver = bench.driver().reconfiguring().unwrap();
        let is_settled = async || {
            driver.reconfigure(&launch).await?;
            Ok((bench.volumes().lines().count() == 4).then_some(()))
        };
        bench.survive(is_settled).await;
        bench.check_deaths(&launch, &["lvcreate", last_command]).await;
        bench.check_one_moment(&launch, flushed).await;
    }
}
