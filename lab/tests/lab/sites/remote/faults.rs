//! A project moves between two sites while their nodes, their hosts and their link fail. The QEMU processes record when
//! they run. The guests have empty disks, since none has to boot.

use std::time::Duration;

use eventually::blocking::eventually;
use novacron_lab::{Cluster, ClusterOptions, Hosts};
use tokio::sync::watch;

use super::{add_peer, run, try_run};
use crate::{
    harness::{programs, start},
    ticking_guest::can_run,
};

#[derive(Clone, Copy, Debug)]
enum Fault {
    CutLink,
    KillSourceNode,
    KillTargetNode,
    /// The user then fails over.
    PowerOffSource,
    PowerOffTarget,
    Cancel,
}

/// The faults that hit each switchover.
const ROUNDS: &[&[Fault]] = &[
    &[Fault::CutLink, Fault::KillSourceNode],
    &[Fault::KillSourceNode, Fault::KillTargetNode],
    &[Fault::CutLink, Fault::PowerOffSource],
    &[Fault::CutLink, Fault::Cancel],
    &[Fault::PowerOffTarget],
    &[Fault::PowerOffSource],
];

/// Waits until one site runs both VMs, and the other has fresh copies. Returns the first.
pub(super) fn await_owner(sites: &[Cluster; 2]) -> usize {
    eventually(|| {
        let list = |line| sites.each_ref().map(|site| try_run(site, line).unwrap_or_default());
        let phases = list("vm list -o csv --no-headers --columns phase");
        let states = list("standby list -o csv --no-headers --columns state,vms,reason");
        let is_owner =
            |at: &usize| phases[*at] == "running\nrunning" && phases[1 - at] == "passive\npassive";
        let owner = (0..2).find(is_owner).filter(|_| states.iter().all(|it| it == "ok,2,-"));
        owner.ok_or(format!("{phases:?} {states:?}"))
    })
}

/// Creates the VMs `db` and `web`.
pub(super) fn create_vms(site: &Cluster) {
    let empty = tempfile::NamedTempFile::new().unwrap();
    empty.as_file().set_len(1 << 20).unwrap();
    run(site, &format!("image create empty --raw {}", empty.path().display()));
    run(site, "vm create db --image empty --memory 64 --nic none");
    run(site, "vm create web --image empty --memory 64 --nic none --failover-after db");
}

pub(super) fn check_one_site_at_a_time(sites: &[Cluster; 2]) {
    let ids = run(&sites[0], "vm list -o csv --no-headers --columns id");
    let [here, there] = sites.each_ref().map(|site| {
        let histories = ids.lines().map(|vm| site.execution_history(vm).unwrap());
        histories.flat_map(|history| history.intervals).collect::<Vec<_>>()
    });
    assert!(!here.is_empty() && !there.is_empty());
    for (one, other) in here.iter().flat_map(|one| there.iter().map(move |other| (one, other))) {
        assert_eq!(one.overlap_us(other), None, "{one:?} and {other:?}");
    }
}

/// `SEED` chooses the moments of the faults.
#[tokio::test(flavor = "multi_thread")]
async fn project_runs_at_one_site_under_faults() {
    if !can_run("faults between two sites") {
        return;
    }
    let seed = novacron_lab::seed();
    let mut random = fastrand::Rng::with_seed(seed);
    let options = || ClusterOptions::new(1, Hosts::Real, programs());
    let mut sites = [start(options()).await, start(options()).await];
    let (link, is_up) = watch::channel(true);
    for at in 0..2 {
        add_peer(&sites[at], "other", &sites[1 - at], is_up.clone());
        run(&sites[at], "setting set stop-grace-ms 1000");
        run(&sites[at], "standby set default --to other --rpo 30s");
    }
    create_vms(&sites[0]);

    for faults in ROUNDS {
        let source = await_owner(&sites);
        let (target, delay) = (1 - source, Duration::from_millis(random.u64(..6_000)));
        println!("site {source} switches over; after {delay:?}: {faults:?}");
        eventually(|| try_run(&sites[source], "standby switchover default --async"));
        tokio::time::sleep(delay).await;
        for fault in *faults {
            match fault {
                Fault::CutLink => _ = link.send_replace(false),
                Fault::KillSourceNode => _ = sites[source].kill(0).unwrap(),
                Fault::KillTargetNode => _ = sites[target].kill(0).unwrap(),
                Fault::PowerOffSource => {
                    sites[source].power_off_host(0).unwrap();
                    // It is refused if the switchover was faster.
                    _ = try_run(&sites[target], "standby failover default --source-is-off --force");
                }
                Fault::PowerOffTarget => _ = sites[target].power_off_host(0).unwrap(),
                Fault::Cancel => _ = try_run(&sites[source], "standby cancel default"),
            }
        }
        for fault in *faults {
            match fault {
                Fault::KillSourceNode => sites[source].start_node(0).unwrap(),
                Fault::KillTargetNode => sites[target].start_node(0).unwrap(),
                Fault::PowerOffSource => sites[source].boot_host(0).unwrap(),
                Fault::PowerOffTarget => sites[target].boot_host(0).unwrap(),
                Fault::CutLink | Fault::Cancel => {}
            }
        }
        for site in &mut sites {
            site.await_ready(0).await.unwrap();
        }
        // A site that is back gets time to start guests that it must not start.
        tokio::time::sleep(Duration::from_secs(8)).await;
        link.send_replace(true);
    }
    await_owner(&sites);
    check_one_site_at_a_time(&sites);
}
