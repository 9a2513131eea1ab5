//! The jobs that a store needs, and its problems.

use newtype_uuid::GenericUuid;

use super::{BackupStore, Job, StoreUsage, versions::RENEWAL_INTERVAL_MS};
use crate::{
    Feature, State,
    backup::CopyState,
    hooks,
    id::Digest,
    name::Name,
    time::{DAY_MS, HOUR_MS},
    vm::Desired,
};

/// The delay after a failed scan that a restored cluster waits for.
const RESCAN_MS: u64 = 10_000;

/// The least time between two backups of the cluster that follow changes.
const CLUSTER_BACKUP_PAUSE_MS: u64 = 60_000;

impl Job {
    /// The name in messages.
    pub(super) fn noun(self) -> String {
        match self {
            Job::Renew => "renewal of locks".to_owned(),
            Job::Scan | Job::Check | Job::Prune | Job::ClusterBackup => {
                self.as_str().replace('_', " ")
            }
        }
    }

    const fn interval_ms(self) -> u64 {
        match self {
            Job::Scan | Job::Prune | Job::ClusterBackup => DAY_MS,
            Job::Check => 7 * DAY_MS,
            Job::Renew => RENEWAL_INTERVAL_MS,
        }
    }
}

impl StoreUsage {
    /// The used share of the space that the store can have, 0 to 100. `None` if its free space is unknown.
    #[must_use]
    pub fn used_percent(self) -> Option<u8> {
        let (used, free) = (u128::from(self.used_bytes), u128::from(self.free_bytes?));
        u8::try_from((used * 100).checked_div(used + free)?).ok()
    }
}

impl State {
    pub(crate) fn has_pending_prune(&self, store: &Name) -> bool {
        let pending = self.backup_stores.get(store).and_then(|store| store.job);
        pending.is_some_and(|pending| pending.job == Job::Prune)
    }

    /// Whether the store gets this job regularly.
    fn is_scheduled(&self, store: &BackupStore, job: Job) -> bool {
        match job {
            Job::Scan | Job::Check => true,
            Job::Prune => self.ensure_store_prunes(&store.name).is_ok(),
            // The backup of a drill would pass for the newest state of the cluster.
            Job::ClusterBackup if self.is_store_on_hold(store) && self.may_be_drill() => false,
            Job::ClusterBackup => store.cluster_backups && store.as_of_wall_ms.is_none(),
            Job::Renew => store.object_lock.is_some(),
        }
    }

    /// Returns the jobs that are due in an idle store, most urgent first. `will_be_used`: a backup or a restore is about
    /// to begin in it.
    pub(crate) fn due_jobs(&self, store: &BackupStore, will_be_used: bool) -> Vec<Job> {
        if store.deleting || store.job.is_some() {
            return Vec::new();
        }
        if self.needs_scan(store) {
            let failed = store.results.get(&Job::Scan).filter(|it| it.failure.is_some());
            let is_due =
                failed.is_none_or(|it| self.last_wall_ms.abs_diff(it.wall_ms) >= RESCAN_MS);
            return Vec::from_iter(is_due.then_some(Job::Scan));
        }
        let has = |copy| self.backups_at(&store.name, copy).next().is_some();
        let is_in_use = || {
            will_be_used
                || has(CopyState::Uploading)
                || self.restores().any(|(_, restore)| restore.store == store.name)
        };
        let is_due = |job: &Job| {
            let last = store.results.get(job);
            let last_wall_ms = last.map_or(store.created_wall_ms, |it| it.wall_ms);
            let age_ms = self.last_wall_ms.abs_diff(last_wall_ms);
            let has_failed = last.is_some_and(|it| it.failure.is_some());
            let interval_ms = if has_failed { HOUR_MS } else { job.interval_ms() };
            match job {
                Job::ClusterBackup | Job::Renew if last.is_none() => true,
                // A VM's backup is of no use without its networks. A round that never ends holds this up for an hour.
                Job::ClusterBackup if (CLUSTER_BACKUP_PAUSE_MS..interval_ms).contains(&age_ms) => {
                    let is_round_over =
                        !is_in_use() && !has(CopyState::Copying) || age_ms >= HOUR_MS;
                    let follows_round =
                        is_round_over && self.has_backups_since(store, last_wall_ms);
                    !has_failed && (follows_round || self.would_recover_wrong_vms(store))
                }
                // Damage does not go away within an hour, and each check reads much data.
                Job::Check if has(CopyState::Damaged) => age_ms >= DAY_MS,
                // A prune holds up backups, so it waits up to a day for a moment without any.
                Job::Prune if age_ms < interval_ms + DAY_MS => {
                    age_ms >= interval_ms && !is_in_use()
                }
                Job::Scan | Job::Check | Job::Prune | Job::ClusterBackup | Job::Renew => {
                    age_ms >= interval_ms
                }
            }
        };
        let jobs = [Job::Renew, Job::ClusterBackup, Job::Scan, Job::Prune, Job::Check].into_iter();
        jobs.filter(|job| self.is_scheduled(store, *job)).filter(is_due).collect()
    }

    /// Whether this cluster has completed a VM's backup in a store since the cluster's own was written.
    fn has_backups_since(&self, store: &BackupStore, wall_ms: u64) -> bool {
        // Ids begin with their time, so the newest come last.
        let newest = self.backups_at(&store.name, CopyState::Complete).next_back();
        let taken = store
            .records
            .cluster_backups
            .iter()
            .filter(|it| !it.is_foreign)
            .map(|it| it.taken_wall_ms);
        let since_ms = taken.max().unwrap_or(wall_ms);

        newest.is_some_and(|row| {
            row.manifest.layer.revision().epoch() == self.epoch
                && row.manifest.taken_wall_ms > since_ms
                && !self.is_future(row.manifest.taken_wall_ms)
        })
    }

    /// Whether a recovery from the cluster's last backup in a store would run a VM twice, miss one, or bring a deleted
    /// one back.
    fn would_recover_wrong_vms(&self, store: &BackupStore) -> bool {
        store.records.inventory != self.inventory()
    }

    /// See [`Records::inventory`](super::Records::inventory).
    pub(super) fn inventory(&self) -> Option<Digest> {
        if !self.has(Feature::Recoveries) {
            return None;
        }

        // A restored cluster has other keys, and a history of its own.
        let mut bytes = if self.epoch > 1 { self.epoch.to_le_bytes().to_vec() } else { Vec::new() };

        for vm in self.vms.values().filter(|vm| !vm.deleting && !self.is_temporary(vm)) {
            // A group replaces its members all day.
            if !hooks::is_from_template(vm) {
                let comes_from_image = vm.keeps_no_data(self);
                let is_on = matches!(vm.desired, Desired::Running | Desired::Paused);
                bytes.extend(vm.id.as_untyped_uuid().as_bytes());
                bytes.extend([comes_from_image, comes_from_image && is_on].map(u8::from));
            }
        }

        bytes.extend(hooks::creators_of_vms(self).flat_map(uuid::Uuid::into_bytes));

        // These guests outlive the site.
        let far_hosts = self.hosts.values().filter(|host| self.far_of(host).is_some());
        for instance in far_hosts.flat_map(|host| self.instances_on(host.id)) {
            if self.vms.get(&instance.vm).is_some_and(|vm| !self.is_temporary(vm)) {
                bytes.extend(instance.id.as_untyped_uuid().as_bytes());
            }
        }

        (!bytes.is_empty()).then(|| Digest::sha256(&bytes))
    }

    /// The number of backups of VMs and clusters that have this state in a store.
    #[must_use]
    pub fn count_in_store(&self, store: &BackupStore, copy: CopyState) -> usize {
        self.backups_at(&store.name, copy).count() + store.cluster_backups_in(copy).count()
    }

    /// Describes a store's missing backups, with the remedies.
    #[must_use]
    pub fn loss_of(&self, store: &BackupStore) -> Option<String> {
        let (name, count) = (&store.name, self.count_in_store(store, CopyState::Missing));
        let backups = if count == 1 { "backup is" } else { "backups are" };
        let versions = if store.object_lock.is_some() {
            ". If an attacker has deleted them, read the store with --as-of instead"
        } else {
            ""
        };

        // At an earlier time, a store lacks all later backups.
        (count > 0 && store.as_of_wall_ms.is_none()).then(|| {
            format!(
                "{count} {backups} missing; put the files back and run `novacron store scan {name}`, or run `novacron \
                 store accept-loss {name}`{versions}"
            )
        })
    }

    /// Describes the worst problem of a store, with the remedy if there is one.
    #[must_use]
    pub fn store_problem(&self, store: &BackupStore) -> Option<String> {
        let name = &store.name;
        if store.deleting {
            return None;
        }

        let urgent = store
            .overwrite_problem()
            .or_else(|| store.renewal_problem(self.last_wall_ms))
            .or_else(|| self.loss_of(store));
        if urgent.is_some() {
            return urgent;
        }

        if store.records.is_full && store.as_of_wall_ms.is_none() {
            return Some(format!(
                "it is full; enlarge it, or delete backups and run `novacron store prune {name}`"
            ));
        }
        if store.cluster_backups_in(CopyState::Damaged).next().is_some() {
            return Some(format!(
                "it has damaged backups of the cluster; `novacron store get {name}` shows them"
            ));
        }
        if self.backups_at(name, CopyState::Damaged).next().is_some() {
            return Some("it has damaged backups; `novacron backup list` shows them".to_owned());
        }
        let results = store.results.iter().filter(|(job, _)| self.is_scheduled(store, **job));
        let mut failures = results.filter_map(|(job, it)| Some((job, it.failure.as_ref()?)));
        if let Some((job, reason)) = failures.next() {
            return Some(format!("its last {} failed: {reason}", job.noun()));
        }
        if let Some(problem) = self.read_only_problem(store) {
            return Some(problem);
        }
        if let Some(reason) = &store.failure {
            return Some(format!("backups cannot be copied or removed: {reason}"));
        }
        (self.is_store_on_hold(store) && store.allows_deletions()).then(|| {
            format!(
                "no backups expire, since another cluster may still use it; if none does, run `novacron store confirm {name}`"
            )
        })
    }
}
