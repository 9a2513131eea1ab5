//! Turns policies and stores into the commands that the leader proposes.

use std::collections::{BTreeMap, BTreeSet};

use newtype_uuid::{GenericUuid, TypedUuid, TypedUuidKind};
use uuid::Uuid;

use super::due::{Due, due_tests, due_vms};
use crate::{
    Revision, State,
    backup::{self, BackupCommand, CopyState},
    backup_store::{Job, PendingJob, StoreCommand},
    envelope::Command,
    id::{BackupId, HostId, VmId},
    limit,
    name::Name,
    operation::Kind,
    restore::{RestoreCommand, RestoreRequest, RestoreTarget},
    snapshot::{self, SnapshotCommand},
    time::DAY_MS,
};

/// The most backups and snapshots that one run begins.
const BEGUN_PER_RUN_MAX: usize = 64;
/// The snapshots that one host takes at a time before scheduled ones wait.
const SNAPSHOTS_PER_HOST_MAX: usize = 2;
/// The delay before the first retry. It grows fourfold with each further one, up to a day.
const RETRY_MS: u64 = 60_000;
/// Retention reads every backup and snapshot, so its interval grows by a millisecond for this many of them.
const ROWS_PER_MS: usize = 4;
/// The part of a store's data that a scheduled check reads.
const CHECK_READ_PERCENT: u8 = 5;

/// Work that is retried with a growing delay for as long as it stays due.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Work {
    /// A VM's backup or snapshot, for the policy with this revision, in the period with this start.
    Take(VmId, Revision, u64),
    Test(BackupId),
    Job(Name, Job),
}

#[derive(Clone, Copy, Debug, Default)]
struct Backoff {
    attempts: u32,
    /// Lease time, milliseconds.
    not_before_ms: u64,
}

/// Decides what policies and stores need next. It remembers only its own attempts, since a refused proposal and a failed
/// snapshot leave no row. A new leader therefore retries once without a delay.
#[derive(Debug, Default)]
pub struct Scheduler {
    backoffs: BTreeMap<Work, Backoff>,
    /// For each policy, the start of its last window that the cluster did not miss. Unix milliseconds.
    attended: BTreeMap<Name, u64>,
    /// The next search for expired backups and snapshots: lease time, milliseconds.
    next_retention_ms: u64,
}

/// One run of the scheduler.
struct Run<'a> {
    state: &'a State,
    new_id: &'a mut dyn FnMut() -> Uuid,
    backoffs: &'a mut BTreeMap<Work, Backoff>,
    due: BTreeSet<Work>,
    commands: Vec<Command>,
}

impl Scheduler {
    /// Whether the cluster has any store, policy or backup.
    #[must_use]
    pub fn is_needed(state: &State) -> bool {
        !(state.backup_stores.is_empty()
            && state.backup_policies.is_empty()
            && state.backups.is_empty())
    }

    /// Returns the commands to propose now, in order, with ids from `new_id`. Each command is recorded as an attempt.
    pub fn plan(&mut self, state: &State, mut new_id: impl FnMut() -> Uuid) -> Vec<Command> {
        let (backoffs, due, commands) = (&mut self.backoffs, BTreeSet::new(), Vec::new());
        let mut run = Run { state, new_id: &mut new_id, backoffs, due, commands };
        let mut stores_in_use = BTreeSet::new();
        if !state.backup_policies.is_empty() {
            stores_in_use = run.take(due_vms(state, &mut self.attended));
        }
        if state.backup_policies.values().any(|policy| policy.rules.test_every_s > 0) {
            stores_in_use.extend(run.test());
        }
        run.run_jobs(&stores_in_use);
        let Run { due, mut commands, .. } = run;
        self.backoffs.retain(|work, _| due.contains(work) || is_running(state, work));
        if state.now_ms >= self.next_retention_ms && state.is_wall_time_confirmed() {
            let rows = state.backups.len() + state.snapshots.len();
            self.next_retention_ms = state.now_ms + (rows / ROWS_PER_MS) as u64;
            for batch in state.expired_backups().chunks(limit::BATCH_MAX) {
                commands.push(Command::Backup(BackupCommand::Expire(batch.to_vec())));
            }
            for batch in state.expired_snapshots().chunks(limit::BATCH_MAX) {
                commands.push(Command::Snapshot(SnapshotCommand::Expire(batch.to_vec())));
            }
        }
        commands
    }
}

/// Whether an attempt may still fail without leaving a delay in the state.
fn is_running(state: &State, work: &Work) -> bool {
    let Work::Take(vm, ..) = work else { return false };
    state.upload_of(*vm).is_some() || state.snapshots_of(*vm).any(|row| !row.taken)
}

impl<'a> Run<'a> {
    fn id<K: TypedUuidKind>(&mut self) -> TypedUuid<K> {
        TypedUuid::from_untyped_uuid((self.new_id)())
    }

    /// Records that `work` is due, and returns whether its delay has passed.
    fn is_ready(&mut self, work: &Work) -> bool {
        self.due.insert(work.clone());
        self.backoffs.get(work).is_none_or(|it| it.not_before_ms <= self.state.now_ms)
    }

    fn propose(&mut self, work: Work, first_delay_ms: u64, command: Command) {
        let random = (self.new_id)().as_u64_pair().1;
        let backoff = self.backoffs.entry(work).or_default();
        let delay_ms = (first_delay_ms << (2 * backoff.attempts.min(8))).min(DAY_MS);
        backoff.attempts += 1;
        backoff.not_before_ms = self.state.now_ms + delay_ms + random % (delay_ms / 4 + 1);
        self.commands.push(command);
    }

    /// Begins the backups and snapshots for which their hosts have capacity. Returns the stores of these backups.
    fn take(&mut self, due: Vec<Due<'a>>) -> BTreeSet<&'a Name> {
        let state = self.state;
        let (mut begun, mut stores) = (BTreeSet::new(), BTreeSet::new());
        if due.is_empty() {
            return stores;
        }
        let mut uploads = count_by_host(state, state.uploads().map(|row| row.manifest.vm));
        let mut snapshots = count_by_host(state, vms_taking_snapshots(state));
        for Due { vm, policy, period } in due {
            let work = Work::Take(vm.id, policy.revision, period.start_wall_ms);
            if !self.is_ready(&work) || begun.len() >= BEGUN_PER_RUN_MAX || begun.contains(&vm.id) {
                continue;
            }
            let Some(instance) = state.instance_of(vm.id) else { continue };
            let command = if let Some(store) = &policy.rules.store {
                let count = uploads.entry(instance.host).or_default();
                if *count >= limit::UPLOADS_PER_HOST_MAX
                    || state.has_pending_prune(store)
                    || backup::ensure_can_back_up(state, vm, store).is_err()
                {
                    continue;
                }
                *count += 1;
                stores.insert(store);
                let (backup, operations) = (self.id(), [self.id(), self.id()]);
                Command::Backup(BackupCommand::CreateByPolicy { backup, vm: vm.id, operations })
            } else {
                let count = snapshots.entry(instance.host).or_default();
                if *count >= SNAPSHOTS_PER_HOST_MAX
                    || !(state.is_reachable(instance) && instance.phase.has_disks())
                    || snapshot::ensure_can_take(state, vm, true).is_err()
                {
                    continue;
                }
                *count += 1;
                let operation = self.id();
                Command::Snapshot(SnapshotCommand::CreateByPolicy { vm: vm.id, operation })
            };
            begun.insert(vm.id);
            let quarter_ms = u64::from(policy.rules.every_s) * 1_000 / 4;
            self.propose(work, RETRY_MS.min(quarter_ms), command);
        }
        stores
    }

    /// Begins boot tests, but leaves capacity for one that a user requests. Returns the stores that they read.
    fn test(&mut self) -> BTreeSet<&'a Name> {
        let (state, mut stores) = (self.state, BTreeSet::new());
        let mut running = state.backups_under_test().count();
        for (row, policy) in due_tests(state) {
            let work = Work::Test(row.id());
            if !self.is_ready(&work) || running + 1 >= limit::BOOT_TESTS_MAX {
                continue;
            }
            let mut intact = row.stores(CopyState::Complete);
            let Some(store) = intact.find(|store| !state.has_pending_prune(store)) else {
                continue;
            };
            running += 1;
            stores.insert(store);
            let target = RestoreTarget::Test(policy.rules.test.clone());
            let request =
                RestoreRequest::new(row.id(), Some(store.clone()), target, &mut *self.new_id);
            let command = RestoreCommand::BeginDueTest(Box::new(request));
            self.propose(work, RETRY_MS, Command::Restore(command));
        }
        stores
    }

    /// Begins the next job of each store. This run has begun backups or tests in `stores_in_use`.
    fn run_jobs(&mut self, stores_in_use: &BTreeSet<&Name>) {
        let state = self.state;
        for store in state.backup_stores.values() {
            let mut ready = state.due_jobs(store, stores_in_use.contains(&store.name));
            ready.retain(|job| self.is_ready(&Work::Job(store.name.clone(), *job)));
            let Some(job) = ready.first().copied() else { continue };
            let read_percent = if job == Job::Check { CHECK_READ_PERCENT } else { 0 };
            let pending = PendingJob { job, read_percent, operation: self.id() };
            let command = StoreCommand::RunDue { store: store.name.clone(), job: pending };
            let work = Work::Job(store.name.clone(), job);
            self.propose(work, RETRY_MS, Command::BackupStore(command));
        }
    }
}

fn count_by_host(state: &State, vms: impl Iterator<Item = VmId>) -> BTreeMap<HostId, usize> {
    let mut counts = BTreeMap::new();
    for instance in vms.filter_map(|vm| state.instance_of(vm)) {
        *counts.entry(instance.host).or_default() += 1;
    }
    counts
}

fn vms_taking_snapshots(state: &State) -> impl Iterator<Item = VmId> {
    let open = state.indexes.operations_open.iter().filter_map(|(_, id)| state.operations.get(id));
    open.filter(|operation| operation.kind == Kind::Snapshot).filter_map(|operation| operation.vm())
}
