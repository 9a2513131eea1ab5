//! Missing and foreign backups, scans after a restore, and the facts that jobs record.

use novacron_domain::{
    backup::{Manifest, Owner},
    backup_store::{BackupStore, ClusterBackup, Job, PendingJob, Report as Fact, StoreUsage},
    table::Resource,
};

use super::*;
use crate::compute::duplicate::after_restore;

fn vault(world: &World) -> &BackupStore {
    &world.state.backup_stores[&name("vault")]
}

fn problem(world: &World) -> String {
    world.state.store_problem(vault(world)).unwrap_or_default()
}

fn accepts(world: &mut World, command: StoreCommand) -> bool {
    send(world, Command::BackupStore(command)).is_ok()
}

fn run(world: &mut World, job: Job) -> bool {
    accepts(world, StoreCommand::Run { store: name("vault"), job: PendingJob::new(job, new_id()) })
}

fn record(world: &mut World, report: Fact) {
    assert!(accepts(world, StoreCommand::Record { store: name("vault"), report }));
}

fn find(world: &mut World, manifest: Manifest) {
    let found = BackupCommand::Found { store: name("vault"), backups: vec![(manifest, 5)] };
    send(world, Command::Backup(found)).unwrap();
}

#[test]
fn missing_backup_stops_prunes_until_it_returns_or_is_given_up() {
    for returns in [true, false] {
        let mut world = cluster();
        set_policy(&mut world, daily());
        let backup = back_up(&mut world);
        send(&mut world, Command::Backup(BackupCommand::Protect { backup, protected: true }))
            .unwrap();
        let before = world.state.backups[&backup].clone();
        let (store, seen) = (name("vault"), world.state.revision());
        send(
            &mut world,
            Command::Backup(BackupCommand::Absent { store, seen, backups: vec![backup] }),
        )
        .unwrap();
        assert!(problem(&world).starts_with("1 backup is missing") && !run(&mut world, Job::Prune));
        if returns {
            find(&mut world, Manifest::clone(&before.manifest));
            let after = &world.state.backups[&backup];
            assert!(after.is_complete() && after.protected && after.manifest == before.manifest);
        } else {
            send(&mut world, Command::Backup(BackupCommand::AcceptLoss { store: name("vault") }))
                .unwrap();
            assert!(world.state.backups.is_empty());
        }
        assert!(problem(&world).is_empty() && run(&mut world, Job::Prune));
    }
}

#[test]
fn backup_of_another_owner_belongs_to_no_project_until_it_is_assigned() {
    type Change = fn(Owner) -> Option<Owner>;
    // The owner of a backup of an unknown VM, whether the backup is foreign, and whether a hold begins.
    let cases: [(Change, bool, bool); 4] = [
        (Some, false, false),
        (|own| Some(Owner { project: novacron_domain::Revision::new(1, 77), ..own }), true, false),
        (|own| Some(Owner { cluster: id(77), ..own }), true, true),
        (|_| None, true, true),
    ];
    for (change, is_foreign, is_held) in cases {
        let mut world = cluster();
        let own = back_up(&mut world);
        let old = Manifest::clone(&world.state.backups[&own].manifest);
        let (other, owner, taken_wall_ms) =
            (new_id(), change(old.owner.unwrap()), old.taken_wall_ms + 1);
        let vm = old.name.clone();
        find(&mut world, Manifest { id: other, vm: id(88), owner, taken_wall_ms, ..old });
        assert_eq!(world.state.backups[&other].project().is_none(), is_foreign, "{owner:?}");
        assert_eq!(world.state.is_store_on_hold(vault(&world)), is_held, "{owner:?}");
        assert_eq!(
            world.state.newest_backup_named(&name("default"), &vm).unwrap().unwrap().id(),
            own
        );
        let protect = || Command::Backup(BackupCommand::Protect { backup: other, protected: true });
        assert_eq!(send_as_member(&mut world, "default", protect()).is_err(), is_foreign);
        let assign = BackupCommand::Assign { store: name("vault"), project: name("default") };
        send(&mut world, Command::Backup(assign)).unwrap();
        send_as_member(&mut world, "default", protect()).unwrap();
    }
}

#[test]
fn restored_cluster_scans_before_anything_else() {
    let mut world = cluster();
    back_up(&mut world);
    assert!(run(&mut world, Job::ClusterBackup));
    let mut world = after_restore(world);
    let vm = world.state.vms[&id(1)].name.clone();
    let is_usable = |world: &mut World| {
        let is_found = world.state.newest_backup_named(&name("default"), &vm).is_ok();
        [is_found, accepts(world, StoreCommand::Confirm { store: name("vault") })]
    };
    assert_eq!((vault(&world).job, is_usable(&mut world)), (None, [false; 2]));
    run_scheduler(&mut world, &mut Scheduler::default(), |it| {
        matches!(it, Command::BackupStore(_))
    });
    assert_eq!(vault(&world).job.map(|it| it.job), Some(Job::Scan));
    finish_job(&mut world, "vault");
    assert_eq!((is_usable(&mut world), problem(&world)), ([true; 2], String::new()));
}

#[test]
fn store_is_full_until_it_gains_space() {
    let mut world = cluster();
    record(&mut world, Fact::Space { used_bytes: Some(90), free_bytes: Some(2), is_full: true });
    for (free_bytes, is_full) in [(2, true), (50, false)] {
        let usage = Some(StoreUsage { used_bytes: 91, free_bytes: Some(free_bytes) });
        let (store, operation, message) = (name("vault"), new_id(), String::new());
        assert!(accepts(&mut world, StoreCommand::JobDone { store, operation, message, usage }));
        assert_eq!(problem(&world).starts_with("it is full"), is_full);
    }
}

#[test]
fn backup_of_the_cluster_is_missing_unless_it_has_expired() {
    let backup = |day: u64| ClusterBackup {
        revision: novacron_domain::Revision::ZERO,
        id: id(day.into()),
        taken_wall_ms: day,
        is_foreign: false,
        state: CopyState::Complete,
    };
    // The days that the store lists after 1 to 3, and the missing ones.
    for (listed, missing) in [(1..4, 0), (2..5, 1), (4..18, 0), (0..0, 3)] {
        let mut world = cluster();
        for days in [1..4, listed] {
            record(&mut world, Fact::ClusterBackups(days.map(backup).collect()));
        }
        assert_eq!(world.state.count_in_store(vault(&world), CopyState::Missing), missing);
    }
}

#[test]
fn store_limits_the_uploads_of_all_hosts() {
    let mut world = cluster_with(&[(1, 1), (2, 2), (3, 3)], &vm_spec());
    add_store(&mut world, NewStore { max_uploads: 2, ..new_store("box") });
    let backups =
        [1, 2, 3].map(|vm| send(&mut world, create_backup(vm, Some("box"))).unwrap().object);
    run_hosts(&mut world);
    let running = |world: &World| [1, 2, 3].map(|host| world.state.upload_tasks(id(host)).len());
    assert_eq!(running(&world), [1, 1, 0]);
    report_upload(&mut world, backups[0].parse().unwrap());
    assert_eq!(running(&world), [0, 1, 1]);
}
