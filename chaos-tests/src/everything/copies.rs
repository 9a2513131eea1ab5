//! Checks that every VM runs, and that its backup, replica and standby copy become current, once the faults have ended.

use std::{
    collections::BTreeSet,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use anyhow::Result;
use domain::disk::Layer;
use drivers::simulator::DiskRole;
use serde_json::Value;
use tokio::time::sleep;

use super::{
    Run,
    actor::{Actor, RETRY_DELAY},
    api::{rows, text},
    hosts,
    sites::{SITES, other},
};

/// The projects with a standby.
pub(super) const PROJECTS: [&str; 2] = ["shop", "blog"];
/// Each copy is due once a minute, but the delays after failures grow.
const TIMEOUT: Duration = Duration::from_secs(360);

/// A layer that a site holds: the site, the VM's id, whether it is in a replica, and the layer.
type StoredLayer = (&'static str, String, bool, Layer);

fn stored_layers(run: &Run<'_>) -> Result<BTreeSet<StoredLayer>> {
    let mut all = BTreeSet::new();
    for site in SITES {
        for disks in run.sites.get(site)?.records.stored_disks()? {
            let is_replica = disks.role == DiskRole::Replica;
            all.extend(disks.layers.iter().map(|it| (site, disks.vm.clone(), is_replica, *it)));
        }
    }
    Ok(all)
}

/// The end of the faults.
struct Calm {
    since: SystemTime,
    layers: BTreeSet<StoredLayer>,
}

/// Waits for that, and returns the ids of the VMs that have a standby copy.
pub(super) async fn await_current(run: &Run<'_>) -> Result<BTreeSet<String>> {
    let calm = Calm { since: SystemTime::now(), layers: stored_layers(run)? };
    loop {
        let (mut vms, mut problems) = (BTreeSet::new(), Vec::new());
        for project in PROJECTS {
            let (mut active, mut passive) = (BTreeSet::new(), BTreeSet::new());
            for site in SITES {
                let mut actor = Actor::new(run, 0);
                actor.set("site", site);
                actor.set("project", project);
                let listed = actor.fetch("ListVms").await?;
                problems.extend(listed.is_null().then(|| format!("{site} does not respond")));
                for vm in rows(&listed) {
                    let (id, name) = (text(&vm["id"]), text(&vm["name"]));
                    if vm["phase"] == "passive" {
                        passive.insert((id, name));
                    } else if vm["spec"]["labels"].get("no-standby").is_none() {
                        actor.set("vm", &name);
                        let found = calm.problems(&actor, site, vm).await?.into_iter();
                        problems
                            .extend(found.map(|it| format!("{site}: VM {project}/{name} {it}")));
                        active.insert(id);
                    }
                }
            }
            let deleted = &run.consent.borrow().deleted;
            let lost =
                passive.iter().filter(|(id, _)| !active.contains(id) && !deleted.contains(id));
            problems.extend(lost.map(|(_, name)| format!("VM {project}/{name} is active nowhere")));
            vms.extend(active);
        }
        if problems.is_empty() || calm.since.elapsed()? > TIMEOUT {
            problems.into_iter().for_each(|it| run.violation(format!("after the faults, {it}")));
            return Ok(vms);
        }
        sleep(RETRY_DELAY * 3).await;
    }
}

impl Calm {
    /// A copy is current if its cluster says that it is from after the faults, and its host or store has got new data.
    async fn problems(&self, actor: &Actor<'_>, site: &str, vm: &Value) -> Result<Vec<String>> {
        let (run, id, mut problems) = (actor.run, text(&vm["id"]), Vec::new());
        if !hosts::running(run, site)?.contains(&id) {
            problems.push(format!("does not run: {} {}", vm["phase"], vm["message"]));
        }
        let layers = stored_layers(run)?;
        let has_new_layer = |site: &str, is_replica: bool| {
            layers.difference(&self.layers).any(|it| (it.0, &it.1, it.2) == (site, &id, is_replica))
        };
        let calm_s = self.since.elapsed()?.as_secs();
        let is_new = |it: &Value| text(&it["ageSeconds"]).parse().is_ok_and(|it: u64| it < calm_s);
        let of_vm = |rows: &[Value]| rows.iter().find(|it| it["vm"] == vm["name"]).cloned();

        let standby = actor.fetch("GetStandby").await?;
        let copy = of_vm(rows(&standby["outbound"])).unwrap_or_default();
        if !is_new(&copy) || !has_new_layer(other(site), false) {
            let problem = &standby["outbound"]["problem"];
            problems.push(format!("has no current standby copy: {copy} {problem}"));
        }
        if vm["spec"]["labels"].get("replica").is_some() {
            let replica = actor.fetch("GetReplica").await?;
            if !is_new(&replica) || !has_new_layer(site, true) {
                problems.push(format!("has no current replica: {replica}"));
            }
        }
        if vm["spec"]["labels"].get("backup").is_some() {
            let status = of_vm(rows(&actor.fetch("ListBackupStatuses").await?)).unwrap_or_default();
            let newest = text(&status["newestAt"]).parse::<jiff::Timestamp>();
            let snapshots = run.sites.stores.path().join(format!("{site}-nas/snapshots"));
            let files = std::fs::read_dir(snapshots)?.flatten();
            let mut written = files.filter_map(|file| file.metadata().ok()?.modified().ok());
            let newest = newest.ok().and_then(|it| it.as_duration().try_into().ok());
            let newest = newest.map(|it: Duration| UNIX_EPOCH + it).filter(|it| *it > self.since);
            if !newest.is_some_and(|newest| written.any(|it| it > newest)) {
                problems.push(format!("has no current backup: {status}"));
            }
        }
        Ok(problems)
    }
}
