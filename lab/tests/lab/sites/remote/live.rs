//! Live migrations between two clusters. The guest writes numbers, and continues after the last one on its disk when it
//! boots. So a lost write shows as a number that is written twice.

use std::time::Duration;

use eventually::{Wait, blocking::eventually};
use novacron_lab::{Cluster, ClusterOptions, Guest, Hosts};
use tokio::sync::watch;

use super::{add_peer, await_output, faults::check_one_site_at_a_time, run, try_run};
use crate::{
    harness::{guest, programs, start},
    ticking_guest::can_run,
};

struct Sites {
    sites: [Cluster; 2],
    link: watch::Sender<bool>,
    vm: String,
}

impl Sites {
    /// Site 0 gets this number of hosts, and the VM `db`.
    async fn start(hosts: usize, options: &str) -> Sites {
        let of = |nodes| start(ClusterOptions::new(nodes, Hosts::Real, programs()));
        let (sites, link) = ([of(hosts).await, of(1).await], watch::Sender::new(true));
        for at in 0..2 {
            add_peer(&sites[at], "other", &sites[1 - at], link.subscribe());
            run(&sites[at], "setting set live-from-clusters 1");
        }
        // UEFI cannot boot an ELF file.
        let kernel = guest().kernel.with_file_name("vmlinuz");
        Guest { kernel, ..guest().clone() }.import(&sites[0], "tiny").unwrap();
        run(
            &sites[0],
            &format!("vm create db --image tiny --disk 24 --cmdline g.numbers=1 {options}"),
        );
        await_output(&sites[0], "vm logs db", "numbers written");
        let vm = run(&sites[0], "vm list -o csv --no-headers --columns id");
        Sites { sites, link, vm }
    }

    /// The numbers after this text on both consoles, sorted.
    fn printed(&self, prefix: &str) -> Vec<u64> {
        let logs = self
            .sites
            .each_ref()
            .map(|site| std::fs::read(site.console_file("h1", &self.vm)).unwrap_or_default());
        let text = String::from_utf8_lossy(&logs.join(&b'|')).into_owned();
        let lines = text.split("\r\n").filter_map(|line| line.strip_prefix(prefix)?.parse().ok());
        let mut numbers: Vec<_> = lines.collect();
        numbers.sort_unstable();
        numbers
    }

    /// Waits until one site runs the guest, and may migrate it again. Returns that site.
    fn await_one_guest(&self) -> usize {
        let owner = eventually(|| {
            let results = self
                .sites
                .each_ref()
                .map(|site| try_run(site, "vm migrate db --to other --live --dry-run"));
            let guests = self.sites.each_ref().map(|site| site.guest_pids(0).len());
            let is_owner =
                |at: &usize| results[*at].is_ok() && (guests[*at], guests[1 - at]) == (1, 0);
            (0..2).find(is_owner).ok_or(format!("{results:?} {guests:?}"))
        });
        let before = self.printed("numbers written ").len();
        eventually(|| {
            (self.printed("numbers written ").len() > before + 3)
                .then_some(())
                .ok_or("it does not write".to_owned())
        });
        owner
    }

    fn boots(&self) -> usize {
        self.printed("numbers found ").len()
    }

    fn check_nothing_is_lost(&self) {
        let owner = self.await_one_guest();
        let (boots, last) = (self.boots(), self.printed("numbers written ").pop());
        run(&self.sites[owner], "vm stop db --force");
        run(&self.sites[owner], "vm start db");
        eventually(|| (self.boots() > boots).then_some(()).ok_or("it does not boot".to_owned()));
        let (found, written) = (self.printed("numbers found "), self.printed("numbers written "));
        assert!(found.last().copied() >= last, "{found:?}, not {last:?}");
        // A line that a migration has cut in two can look like any one number, but no run of them.
        let twice: Vec<_> = written
            .windows(2)
            .filter(|it| it[0] == it[1] && found.contains(&(it[0] - 1)))
            .collect();
        assert!(twice.is_empty(), "{twice:?}");
        println!("{} numbers, {boots} boots", written.len());
        check_one_site_at_a_time(&self.sites);
    }

    /// The time between the guest's last two intervals of execution, milliseconds.
    fn last_pause_ms(&self) -> u64 {
        let histories = self.sites.iter().filter_map(|site| site.execution_history(&self.vm).ok());
        let mut all: Vec<_> = histories.flat_map(|it| it.intervals).collect();
        all.sort_by_key(|it| it.begun_us);
        let last = all.windows(2).rfind(|pair| pair[0].pid != pair[1].pid).unwrap();
        (last[1].begun_us - last[0].ended_us.unwrap()) / 1_000
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn guest_with_hotplugged_devices_migrates_there_and_back_without_a_reboot() {
    if !can_run("a live migration to another cluster") {
        return;
    }
    let lab = Sites::start(1, "--memory 256 --nic nat --firmware uefi --tpm").await;
    for line in ["volume create data --size 8", "vm attach db data", "snapshot create db early"] {
        run(&lab.sites[0], line);
    }
    for from in 0..2 {
        run(&lab.sites[from], "vm migrate db --to other --live");
        assert_eq!((lab.await_one_guest(), lab.boots()), (1 - from, 1));
    }
    lab.check_nothing_is_lost();
}

#[derive(Clone, Copy, Debug, PartialEq, PartialOrd)]
enum Moment {
    /// The target's QEMU exists, and the guest runs.
    Streaming,
    Paused,
    SourceEnded,
}

#[derive(Clone, Copy, Debug)]
enum Fault {
    CutLink,
    Cancel,
    /// 0 is the source, 1 the target.
    KillNode(usize),
    KillDriver(usize),
    PowerOff(usize),
}

const FAULTS: &[&[Fault]] = &[
    &[Fault::CutLink],
    &[Fault::Cancel],
    &[Fault::KillNode(0)],
    &[Fault::KillNode(1)],
    &[Fault::KillDriver(0)],
    &[Fault::KillDriver(1)],
    &[Fault::PowerOff(0)],
    &[Fault::PowerOff(1)],
    &[Fault::CutLink, Fault::KillNode(0), Fault::KillNode(1)],
];

fn await_moment([source, target]: [&Cluster; 2], vm: &str, moment: Moment) {
    let is_reached = || match moment {
        Moment::Streaming => true,
        Moment::Paused => source
            .execution_history(vm)
            .is_ok_and(|it| it.intervals.iter().all(|it| it.ended_us.is_some())),
        Moment::SourceEnded => source.guest_pids(0).is_empty(),
    };
    let wait = Wait::start().every(Duration::from_millis(5));
    while target.guest_pids(0).is_empty() || !is_reached() {
        if let Err(error) = wait.try_block("the moment does not come") {
            panic!("{error}\n{}", run(source, "operation list -o wide"));
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "it takes ten minutes; `make long NAME=site-faults` runs it"]
async fn fault_at_any_moment_leaves_one_guest() {
    if !can_run("live migrations between clusters under faults") {
        return;
    }
    let mut lab = Sites::start(1, "--memory 128 --nic none").await;
    let moments = [Moment::Streaming, Moment::Paused, Moment::SourceEnded];
    for (faults, moment) in FAULTS.iter().flat_map(|faults| moments.map(|moment| (*faults, moment)))
    {
        let (source, boots) = (lab.await_one_guest(), lab.boots());
        // The long pause leaves time to hit it.
        let operation = run(
            &lab.sites[source],
            "vm migrate db --to other --live --bandwidth 24 --downtime 1500 --async",
        );
        await_moment([source, 1 - source].map(|at| &lab.sites[at]), &lab.vm, moment);
        for fault in faults {
            match *fault {
                Fault::CutLink => _ = lab.link.send_replace(false),
                Fault::Cancel => {
                    _ = try_run(&lab.sites[source], &format!("operation cancel {operation}"))
                }
                Fault::KillNode(side) => _ = lab.sites[source ^ side].kill(0).unwrap(),
                Fault::KillDriver(side) => lab.sites[source ^ side].kill_real_driver(0).unwrap(),
                Fault::PowerOff(side) => _ = lab.sites[source ^ side].power_off_host(0).unwrap(),
            }
        }
        tokio::time::sleep(Duration::from_secs(2)).await;
        for fault in faults {
            match *fault {
                Fault::CutLink => _ = lab.link.send_replace(true),
                Fault::KillNode(side) => lab.sites[source ^ side].start_node(0).unwrap(),
                Fault::PowerOff(side) => lab.sites[source ^ side].boot_host(0).unwrap(),
                Fault::Cancel | Fault::KillDriver(_) => {}
            }
        }
        let (has_moved, has_rebooted) = (lab.await_one_guest() != source, lab.boots() > boots);
        let result = run(
            &lab.sites[source],
            &format!("operation get {operation} -o csv --no-headers --columns status,message"),
        );
        println!("{moment:?} {faults:?}: moved {has_moved}, rebooted {has_rebooted}; {result}");
        assert!(
            !has_rebooted || moment > Moment::Streaming || matches!(faults, [Fault::PowerOff(0)])
        );
    }
    lab.check_nothing_is_lost();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "it is a measurement; `make long NAME=site-faults` runs it"]
async fn pause_beside_a_migration_inside_one_cluster() {
    if !can_run("the pause of a live migration") {
        return;
    }
    let (lab, mut pauses) =
        (Sites::start(2, "--memory 128 --nic none").await, [Vec::new(), Vec::new()]);
    let turns =
        [(0, 0, ""), (0, 0, ""), (1, 0, " --to other --live"), (1, 1, " --to other --live")];
    for (way, from, options) in turns.repeat(4) {
        tokio::time::sleep(Duration::from_secs(3)).await;
        run(&lab.sites[from], &format!("vm migrate db{options}"));
        pauses[way].push(lab.last_pause_ms());
    }
    pauses.iter_mut().for_each(|it| it.sort_unstable());
    println!("pauses in ms: inside one cluster {:?}, between two {:?}", pauses[0], pauses[1]);
    check_one_site_at_a_time(&lab.sites);
}
