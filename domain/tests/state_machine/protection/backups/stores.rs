//! Stores: who may delete in them, their jobs, and scans.

use novacron_domain::{
    backup_store::{Job, PendingJob},
    limit,
};

use super::*;
use crate::compute::duplicate::after_restore;

fn store_command(world: &mut World, command: StoreCommand) -> Result<Outcome, Reason> {
    send(world, Command::BackupStore(command)).map_err(|it| it.reason)
}

pub(super) fn request(world: &mut World, job: Job) -> Result<Outcome, Reason> {
    let job = PendingJob::new(job, new_id());
    store_command(world, StoreCommand::Run { store: name("vault"), job })
}

fn make_append_only(mut world: World) -> World {
    let update = StoreCommand::Update {
        store: name("vault"),
        access: None,
        append_only: Some(true),
        labels: None,
        cluster_backups: None,
        max_uploads: None,
        object_lock: None,
        as_of: None,
    };
    store_command(&mut world, update).unwrap();
    world
}

fn runnable(world: &World) -> Option<Job> {
    world.state.runnable_job(&world.state.backup_stores[&name("vault")]).map(|it| it.job)
}

#[test]
fn backups_are_deleted_only_where_nothing_forbids_it() {
    type Change = fn(World, BackupId) -> World;
    // The change, and whether a backup can then be deleted, and the store be pruned.
    let cases: [(&str, Change, bool, bool); 5] = [
        ("nothing", |world, _| world, true, true),
        ("append-only", |world, _| make_append_only(world), false, false),
        ("restored", |world, _| after_restore(world), false, false),
        (
            "restored and confirmed",
            |world, _| {
                let mut world = after_restore(world);
                request(&mut world, Job::Scan).unwrap();
                finish_job(&mut world, "vault");
                store_command(&mut world, StoreCommand::Confirm { store: name("vault") }).unwrap();
                world
            },
            true,
            true,
        ),
        (
            "protected",
            |mut world, backup| {
                let protect = BackupCommand::Protect { backup, protected: true };
                send(&mut world, Command::Backup(protect)).unwrap();
                world
            },
            false,
            true,
        ),
    ];
    for (case, change, is_deleted, is_pruned) in cases {
        for is_by_user in [false, true] {
            let mut world = cluster();
            set_policy(&mut world, daily());
            let [backup, _] = [(); 2].map(|()| back_up(&mut world));
            let mut world = change(world, backup);
            let command = match is_by_user {
                true => BackupCommand::Delete { backup },
                false => BackupCommand::Expire(vec![backup]),
            };
            let reply = send(&mut world, Command::Backup(command));
            assert_eq!(reply.is_ok(), is_deleted || !is_by_user, "{case}");
            let expected = if is_deleted { CopyState::Deleting } else { CopyState::Complete };
            assert_eq!(copies(&world, backup), [expected], "{case}");
            assert_eq!(request(&mut world, Job::Prune).is_ok(), is_pruned, "{case}");
        }
    }
}

#[test]
fn manual_and_newest_backups_never_expire() {
    let mut world = cluster();
    let manual = back_up(&mut world);
    set_policy(&mut world, daily());
    let newest = back_up(&mut world);
    send(&mut world, Command::Backup(BackupCommand::Expire(vec![manual, newest]))).unwrap();
    assert!(world.state.backups.values().all(|row| row.is_complete()));
}

#[test]
fn prune_waits_for_earlier_uploads_and_later_ones_wait_for_it() {
    let mut world = cluster_with(&[(1, 1), (2, 2)], &vm_spec());
    let (earlier, _) = begin_backup(&mut world);
    request(&mut world, Job::Prune).unwrap();
    assert_eq!(request(&mut world, Job::Check), Err(Reason::BackupState));
    send(&mut world, create_backup(2, None)).unwrap();
    run_hosts(&mut world);
    let work = |world: &World| {
        (runnable(world), [1, 2].map(|host| world.state.upload_tasks(id(host)).len()))
    };
    assert_eq!(work(&world), (None, [1, 0]));
    report_upload(&mut world, earlier);
    assert_eq!(work(&world), (Some(Job::Prune), [0, 0]));
    finish_job(&mut world, "vault");
    assert_eq!(work(&world), (None, [0, 1]));
}

#[test]
fn prune_that_may_no_longer_run_does_not_block_uploads() {
    for change in [make_append_only, after_restore] {
        let mut world = cluster();
        request(&mut world, Job::Prune).unwrap();
        let mut world = change(world);
        run_hosts(&mut world);
        begin_backup(&mut world);
        run_hosts(&mut world);
        assert_eq!((runnable(&world), world.state.upload_tasks(id(1)).len()), (None, 1));
    }
}

#[test]
fn scan_brings_the_catalogue_in_line_with_the_store() {
    let mut world = cluster();
    let before = world.state.revision();
    let backup = back_up(&mut world);
    let (late, operation) = begin_backup(&mut world);
    fail(&mut world, operation);
    let found = [backup, late].map(|it| ((*world.state.backups[&it].manifest).clone(), 5));
    // A scan that began before the upload ended cannot know of it.
    for (seen, state) in
        [(before, CopyState::Complete), (world.state.revision(), CopyState::Missing)]
    {
        let absent = BackupCommand::Absent { store: name("vault"), seen, backups: vec![backup] };
        send(&mut world, Command::Backup(absent)).unwrap();
        assert_eq!(copies(&world, backup), [state]);
    }
    let found = BackupCommand::Found { store: name("vault"), backups: found.into() };
    send(&mut world, Command::Backup(found)).unwrap();
    assert_eq!([backup, late].map(|it| copies(&world, it)), [[CopyState::Complete]; 2]);
}

#[test]
fn repository_is_added_once_and_is_on_hold_if_it_has_backups() {
    let mut world = cluster();
    let same = NewStore { repository: "vault".to_owned(), ..new_store("same") };
    assert_eq!(
        store_command(&mut world, StoreCommand::Create(same.into())),
        Err(Reason::NameTaken)
    );
    add_store(&mut world, NewStore { is_empty: false, ..new_store("used") });
    let holds = world.state.backup_stores.values().map(|it| world.state.is_store_on_hold(it));
    assert_eq!(holds.collect::<Vec<_>>(), [true, false]);
}

#[test]
fn deleted_store_takes_its_backups_and_their_snapshots_along() {
    let mut world = cluster();
    set_policy(&mut world, daily());
    back_up(&mut world);
    let delete = || StoreCommand::Delete { store: name("vault") };
    assert_eq!(store_command(&mut world, delete()), Err(Reason::BackupState));
    let policy = BackupPolicyCommand::Delete { name: name("all") };
    send(&mut world, Command::BackupPolicy(policy)).unwrap();
    store_command(&mut world, delete()).unwrap();
    pass(&mut world, 20_000);
    assert!(!Scheduler::is_needed(&world.state));
    assert!(world.state.snapshots.is_empty());
}

/// Runs the jobs that are due in `vault`, and returns them. `failing` fails.
pub(super) fn run_jobs(world: &mut World, failing: Option<Job>) -> Vec<Job> {
    let (mut jobs, is_job) = (Vec::new(), |it: &Command| matches!(it, Command::BackupStore(_)));
    while !run_scheduler(world, &mut Scheduler::default(), is_job).is_empty() {
        let pending = world.state.backup_stores[&name("vault")].job.unwrap();
        assert_eq!(pending.read_percent, if pending.job == Job::Check { 5 } else { 0 });
        match Some(pending.job) == failing {
            true => fail(world, pending.operation),
            false => finish_job(world, "vault"),
        }
        jobs.push(pending.job);
        assert!(jobs.len() <= limit::BACKUP_STORES_MAX, "{jobs:?}");
    }
    jobs
}

#[test]
fn jobs_run_at_their_intervals_and_failed_ones_after_an_hour() {
    use Job::{Check, ClusterBackup, Prune, Scan};
    let mut world = cluster();
    let (store, access, append_only, labels) = (name("vault"), None, None, None);
    let update = StoreCommand::Update {
        store,
        access,
        append_only,
        labels,
        cluster_backups: Some(true),
        max_uploads: None,
        object_lock: None,
        as_of: None,
    };
    store_command(&mut world, update).unwrap();
    // The time since the previous step, the job that fails, and the jobs that run.
    let steps: [(u64, Option<Job>, &[Job]); 7] = [
        (0, None, &[ClusterBackup]),
        (23 * HOUR_MS, None, &[]),
        (HOUR_MS, Some(Scan), &[ClusterBackup, Scan, Prune]),
        (59 * MINUTE_MS, None, &[]),
        (MINUTE_MS, None, &[Scan]),
        (5 * DAY_MS, None, &[ClusterBackup, Scan, Prune]),
        (DAY_MS, None, &[ClusterBackup, Scan, Prune, Check]),
    ];
    for (step, (ms, failing, expected)) in steps.into_iter().enumerate() {
        jump(&mut world, ms);
        assert_eq!(run_jobs(&mut world, failing), expected, "step {step}");
    }
    let mut world = make_append_only(world);
    jump(&mut world, DAY_MS);
    assert_eq!(run_jobs(&mut world, None), [ClusterBackup, Scan]);
}

#[test]
fn cluster_is_backed_up_after_a_round_of_backups() {
    let mut world = cluster();
    let update = StoreCommand::Update {
        store: name("vault"),
        access: None,
        append_only: None,
        labels: None,
        cluster_backups: Some(true),
        max_uploads: None,
        object_lock: None,
        as_of: None,
    };
    store_command(&mut world, update).unwrap();
    assert_eq!(run_jobs(&mut world, None), [Job::ClusterBackup]);

    jump(&mut world, 2 * MINUTE_MS);
    back_up(&mut world);
    let (second, _) = begin_backup(&mut world);
    run_hosts(&mut world);
    assert_eq!(run_jobs(&mut world, None), [], "the round goes on");

    report_upload(&mut world, second);
    assert_eq!(run_jobs(&mut world, None), [Job::ClusterBackup]);
    jump(&mut world, 2 * MINUTE_MS);
    assert_eq!(run_jobs(&mut world, None), []);
}

#[test]
fn scheduled_prune_waits_a_day_for_a_moment_without_uploads() {
    let mut world = cluster();
    begin_backup(&mut world);
    for expected in [&[Job::Scan][..], &[Job::Scan, Job::Prune]] {
        jump(&mut world, DAY_MS);
        assert_eq!(run_jobs(&mut world, None), expected);
    }
}

#[test]
fn backup_that_a_scan_finds_belongs_to_no_policy() {
    for is_empty in [true, false] {
        let mut world = cluster();
        add_store(&mut world, NewStore { is_empty, ..new_store("other") });
        let manifest = crate::sample::backups::manifest();
        let (backup, backups) = (manifest.id, vec![(manifest, 5)]);
        send(&mut world, Command::Backup(BackupCommand::Found { store: name("other"), backups }))
            .unwrap();
        assert_eq!(world.state.backups[&backup].manifest.policy, None);
    }
}
