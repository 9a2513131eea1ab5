//! The disks of protected and kept members. A group's failover `rebuild` is no consent to lose them.

use novacron_domain::{
    backup::Coverage,
    snapshot,
    vm::{self, Failover},
};

use super::{Step::*, *};
use crate::protection::backups as stores;

fn rebuilt(spec: VmSpec) -> VmSpec {
    VmSpec { failover: Failover::Rebuild, ..spec }
}

fn upgrade() -> Step {
    With(|it| it.world.raise_protocol(PROTOCOL_VERSION))
}

/// Expects the failover of the first member after these steps, and whether it keeps data.
#[track_caller]
fn check_member(protocol: u32, spec: VmSpec, steps: Vec<Step>, expected: (Failover, bool)) {
    let (is_rented, keeps_data) = (spec.rent.is_some(), expected.1);
    let mut cluster = Cluster { world: with_cloud(protocol), ..check([]) };
    cluster.run([Do(create(rebuilt(spec), rules(1, 1)))].into_iter().chain(steps));
    let (state, member) = (&cluster.world.state, &cluster.world.state.vms[&id(1)]);
    assert_eq!((member.spec.failover, !member.keeps_no_data(state)), expected);
    assert_eq!(state.backup_status(member).state != Coverage::Exempt, keeps_data);
    if is_rented {
        assert!(!keeps_data || !state.may_recreate(member));
        return;
    }
    assert_eq!(snapshot::ensure_can_take(state, member, false).is_ok(), keeps_data);
    let host = state.host_of(member).unwrap().clone();
    cluster.cut_off = Some(host.id.as_untyped_uuid().as_u128());
    cluster.task_is_down = true;
    cluster.tick(600);
    cluster.apply(Command::Host(HostCommand::ConfirmDead {
        host: host.id,
        boot: host.boot().unwrap(),
    }));
    let state = &cluster.world.state;
    assert_eq!(vm::awaits_failover(state, &state.vms[&id(1)]), !keeps_data);
}

#[test]
fn only_a_users_choice_gives_up_the_disks_of_a_protected_or_kept_vm() {
    use Failover::{Rebuild, Stay};
    for spec in [own("a"), rented("a")] {
        let choose = || Do(cost_steps::update(1, rebuilt(spec.clone())));
        for (protocol, steps, expected) in [
            (7, vec![], (Rebuild, false)),
            (7, vec![Do(protect(1, true))], (Rebuild, true)),
            (7, vec![Do(protect(1, true)), Do(protect(1, false))], (Rebuild, false)),
            (7, vec![Do(delete(true))], (Stay, true)),
            (7, vec![Do(protect(1, true)), Do(delete(true))], (Stay, true)),
            (7, vec![Do(delete(true)), choose()], (Rebuild, false)),
            (6, vec![Do(protect(1, true))], (Rebuild, false)),
            (6, vec![Do(delete(true))], (Rebuild, false)),
            (6, vec![upgrade()], (Rebuild, false)),
            (6, vec![Do(protect(1, true)), upgrade()], (Rebuild, true)),
            (6, vec![Do(delete(true)), upgrade()], (Stay, true)),
            (6, vec![Do(delete(true)), Do(rename()), upgrade()], (Stay, true)),
            (6, vec![Do(delete(true)), upgrade(), choose()], (Rebuild, false)),
        ] {
            println!("{protocol} {steps:?}");
            check_member(protocol, spec.clone(), steps, expected);
        }
    }
}

fn rename() -> Command {
    Command::Vm(VmCommand::Rename { vm: id(1), name: name("db") })
}

#[test]
fn upgrade_leaves_the_failover_of_a_single_vm() {
    let mut world = with_cloud(6);
    cost_steps::create(&mut world, 1, "shop", rebuilt(spec()));
    world.raise_protocol(PROTOCOL_VERSION);
    assert!(world.state.vms[&id(1)].keeps_no_data(&world.state));
}

#[test]
fn protected_member_is_backed_up_with_a_spec_that_can_be_restored() {
    let mut world = stores::cluster_with(&[], &spec());
    stores::set_policy(&mut world, stores::daily());
    let mut group = create(rebuilt(stores::vm_spec()), Rules::new(1, 1));
    if let Command::VmGroup(VmGroupCommand::Create { project, .. }) = &mut group {
        *project = name("default");
    }
    stores::send(&mut world, group).unwrap();
    let group = world.state.vm_groups[&id(1)].clone();
    let scale = world.state.next_step(&group, 1).unwrap().command(&group, || (id(1), id(101)));
    stores::send(&mut world, scale).unwrap();
    stores::run_hosts(&mut world);
    stores::send(&mut world, protect(1, true)).unwrap();
    let backup = stores::back_up(&mut world);
    assert_eq!(world.state.backup_status(&world.state.vms[&id(1)]).state, Coverage::Recent);
    assert_eq!(
        world.state.backups[&backup].manifest.spec_for_restore(true).failover,
        Failover::Stay
    );
}
