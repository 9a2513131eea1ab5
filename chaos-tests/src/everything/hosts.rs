//! Checks what the simulated hosts have run and hold: no guest runs twice, and no disk is deleted unasked.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use anyhow::Result;
use drivers::simulator::DiskRole;
use guard::since_boot;
use serde_json::json;
use tokio::time::sleep;

use super::{
    Run,
    actor::{Actor, RETRY_DELAY},
    api::{rows, text},
    sites::SITES,
};

/// The time in which a source must end its guests once it reaches the site that took over: the interval of its plan,
/// 10 s, and a margin for a slow driver on a busy machine.
pub(super) const YIELD_TIME: Duration = Duration::from_secs(10 + 25);
const WATCH_INTERVAL: Duration = Duration::from_secs(2);
/// How the names of the members of the stories' groups begin. The cluster deletes them by itself.
const MEMBERS: &str = "jobs";

/// All that users have agreed to.
#[derive(Default)]
pub(super) struct Consent {
    pub(super) overlaps: Vec<Overlap>,
    /// The ids of the VMs and orphans whose deletion they have asked for.
    pub(super) deleted: BTreeSet<String>,
}

/// A time in which these VMs may run at both sites. Times count from the machine's boot.
pub(super) struct Overlap {
    pub(super) story: u64,
    pub(super) vms: BTreeSet<String>,
    pub(super) begun: Duration,
    pub(super) end: Duration,
}

/// An interval in which a host ran a guest.
struct Execution {
    site: &'static str,
    host: String,
    begun: Duration,
    /// `None` while it runs.
    end: Option<Duration>,
}

/// Returns the executions at both sites, by the VM's id.
fn executions(run: &Run<'_>) -> Result<BTreeMap<String, Vec<Execution>>> {
    let mut all = BTreeMap::<_, Vec<_>>::new();
    for site in SITES {
        for record in run.sites.get(site)?.records.read()? {
            all.entry(record.vm).or_default().extend(record.executions.iter().map(|it| {
                Execution {
                    site,
                    host: record.host.clone(),
                    begun: Duration::from_nanos(it.begun_ns),
                    end: it.ended_ns.map(Duration::from_nanos),
                }
            }));
        }
    }
    Ok(all)
}

/// Returns the ids of the VMs whose guests run at a site.
pub(super) fn running(run: &Run<'_>, site: &str) -> Result<BTreeSet<String>> {
    let records = run.sites.get(site)?.records.read()?.into_iter();
    let running = records.filter(|it| it.executions.iter().any(|it| it.ended_ns.is_none()));
    Ok(running.map(|record| record.vm).collect())
}

/// Waits until a story's guests run once again, so that the next fault gives them no more time.
pub(super) async fn await_overlap_end(run: &Run<'_>, story: u64) -> Result<()> {
    let end = run.consent.borrow().overlaps.iter().find(|it| it.story == story).map(|it| it.end);
    while end.is_some_and(|end| since_boot() < end)
        && !running(run, SITES[0])?.is_disjoint(&running(run, SITES[1])?)
    {
        sleep(RETRY_DELAY).await;
    }
    Ok(())
}

/// Reports each time in which two hosts ran one VM without consent.
pub(super) fn check_executions(run: &Run<'_>) -> Result<()> {
    // The hosts are read one after the other, so only the time before counts.
    let now = since_boot();
    let (all, consent) = (executions(run)?, run.consent.borrow());
    let mut names = BTreeMap::new();
    for site in SITES {
        let disks = run.sites.get(site)?.records.stored_disks()?.into_iter();
        names.extend(disks.filter(|it| !it.name.is_empty()).map(|it| (it.vm, it.name)));
    }
    for (vm, executions) in &all {
        for (at, one) in executions.iter().enumerate() {
            for other in &executions[at + 1..] {
                let begun = one.begun.max(other.begun);
                let end = [one.end, other.end].into_iter().flatten().fold(now, Duration::min);
                let covers =
                    |it: &Overlap| it.vms.contains(vm) && it.begun <= begun && end <= it.end;
                if begun < end && (one.site == other.site || !consent.overlaps.iter().any(covers)) {
                    let name = names.get(vm).map_or("", String::as_str);
                    let [one, other] = [one, other].map(|it| format!("{}/{}", it.site, it.host));
                    let [begun, end] = [begun, end].map(|it| run.seconds(it));
                    run.violation(format!(
                        "VM {name} {vm} ran on {one} and {other} from {begun:.1} s to {end:.1} s"
                    ));
                }
            }
        }
    }
    Ok(())
}

/// Watches for nodes that exit and disks that disappear. It ends only with an error.
///
/// A site that has run a VM must keep disks of it, and a host must keep each orphan, until a user deletes them.
pub(super) async fn watch(run: &Run<'_>) -> Result<()> {
    // The name of each VM or orphan, by site and id.
    let mut expected = BTreeMap::new();
    let mut missing = BTreeSet::new();
    loop {
        sleep(WATCH_INTERVAL).await;
        run.sites.exits().into_iter().for_each(|exit| run.violation(exit));
        let mut stored = BTreeSet::new();
        for site in SITES {
            let running = running(run, site)?;
            for disks in run.sites.get(site)?.records.stored_disks()? {
                if disks.name.starts_with(MEMBERS) {
                    continue;
                }
                if running.contains(&disks.vm) && disks.role == DiskRole::Instance {
                    expected.insert((site, disks.vm.clone()), format!("VM {}", disks.name));
                }
                if let DiskRole::Orphan(id) = &disks.role {
                    expected.insert((site, id.clone()), format!("the orphan of {}", disks.name));
                    stored.insert((site, id.clone()));
                }
                stored.insert((site, disks.vm));
            }
        }
        expected.retain(|(_, id), _| !run.consent.borrow().deleted.contains(id));
        // Disks that move can be missing from one reading.
        let before = std::mem::take(&mut missing);
        for (key @ (site, id), name) in expected.iter().filter(|(it, _)| !stored.contains(*it)) {
            if before.contains(key) {
                match is_test_copy(run, site, id).await? {
                    Some(true) => drop(run.consent.borrow_mut().deleted.insert(id.clone())),
                    Some(false) => {
                        run.violation(format!(
                            "{site} has deleted the disks of {name} {id} unasked"
                        ));
                    }
                    None => {}
                }
            }
            missing.insert(key.clone());
        }
    }
}

/// Whether a VM was that of a boot test or a rehearsal, which its host knows under the original's name. `None` if the
/// site does not respond.
async fn is_test_copy(run: &Run<'_>, site: &str, vm: &str) -> Result<Option<bool>> {
    let mut actor = Actor::new(run, 0);
    actor.set("site", site);
    let events = actor.send("ListEvents", json!({"object": vm})).await?.accepted();
    Ok(events.map(|events| {
        let mut changes = rows(&events).iter().flat_map(rows);
        changes.any(|change| {
            text(&change["name"]).starts_with("boot-test-")
                || text(&change["project"]).starts_with("rehearsal-")
        })
    }))
}
