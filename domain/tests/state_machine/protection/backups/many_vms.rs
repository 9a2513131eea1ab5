//! The scheduler with many VMs. Commands skip the invariant checks, which are slow in a large state.

use std::collections::BTreeSet;

use novacron_domain::{Applier, instance::PlacementProposal, invariant, limit};

use super::*;
use crate::world::{apply_as, grant};

fn apply(applier: &mut Applier, command: Command) {
    apply_as(applier, 1, command).unwrap();
}

/// Reports that the VM has done all changes of its disks.
fn report(applier: &mut Applier, vm: VmId, observed: ObservedState) {
    let (state, starts) = (applier.state(), u32::from(observed == ObservedState::Running));
    let (row, changes) = (state.instance_of(vm).unwrap(), state.vms[&vm].changes);
    let report = Report { starts, changes, ..Report::new(row.id, row.fence, observed) };
    apply(applier, Command::Instance(InstanceCommand::Report(vec![report])));
}

/// A cluster with a daily policy, and ten running VMs on each host.
fn large_cluster(hosts: u128) -> Applier {
    let mut world = cluster_with(&[], &vm_spec());
    set_policy(&mut world, daily());
    let mut applier = Applier::new(world.state);
    for n in 10..10 + hosts {
        let Command::Host(HostCommand::Grant(mut new)) = grant(n) else { unreachable!() };
        new.capacity.cpu_millicores = 10_000;
        apply(&mut applier, Command::Host(HostCommand::Grant(new)));
        let (host, has) = (id(n), [Capability::Backup, Capability::MigrateLayers].into());
        let fence = applier.state().hosts[&host].fence;
        apply(&mut applier, Command::Host(HostCommand::OptIns { host, fence, has }));
        for n in n * 10..n * 10 + 10 {
            let (vm, project, name) = (id(n), name("default"), name(&format!("vm{n}")));
            let (spec, operation) = (vm_spec().into(), new_id());
            let create = VmCommand::Create { vm, project, name, spec, start: true, operation };
            apply(&mut applier, Command::Vm(create));
            let place = PlacementProposal { vm, instance: new_id(), host };
            apply(&mut applier, Command::Instance(InstanceCommand::Place(vec![place])));
            report(&mut applier, vm, ObservedState::Ready);
            report(&mut applier, vm, ObservedState::Running);
        }
    }
    applier
}

#[test]
fn five_hundred_vms_due_at_once_get_one_backup_each() {
    let (mut applier, mut scheduler) = (large_cluster(50), Scheduler::default());
    // Each round starts the maximum number of uploads on every host.
    for _ in 0..10 / limit::UPLOADS_PER_HOST_MAX {
        for expected in [64, 36, 0] {
            let commands = scheduler.plan(applier.state(), new_uuid);
            assert_eq!(commands.len(), expected);
            commands.into_iter().for_each(|command| apply(&mut applier, command));
        }
        let uploads = applier.state().uploads().map(|row| (row.id(), row.manifest.vm));
        for (backup, vm) in uploads.collect::<Vec<_>>() {
            report(&mut applier, vm, ObservedState::Running);
            let uploaded = BackupCommand::Uploaded { backup, added_bytes: 5, read_bytes: 6 };
            apply(&mut applier, Command::Backup(uploaded));
        }
    }
    let state = applier.finish();
    assert!(scheduler.plan(&state, new_uuid).is_empty());
    let complete = state.backups.values().filter(|row| row.is_complete());
    let vms: BTreeSet<_> = complete.map(|row| row.manifest.vm).collect();
    assert_eq!((vms.len(), state.backups.len()), (500, 500));
    invariant::check(&state).unwrap();
}
