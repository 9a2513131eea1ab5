//! A standby between two state machines. Cluster 0 begins with VM 1, which has a volume, and VM 2, which starts after it.
//! `Sites::work` does what a cluster's nodes do, and keeps every message, so that tests can deliver it again.

mod witness;

use std::assert_matches;

use novacron_domain::{
    alert::AlertState,
    name::Name,
    remote::{RemoteCommand, Standing},
    standby::{CopyReport, LeaseReport, Rules, Run, StandbyCommand, VmProgress},
    vm::{Phase as VmPhase, SpecPatch, Vm},
    vm_group::HealthCheck,
    volume::VolumeCommand,
};
use proptest::prelude::*;

use super::remote::{next_copy_order, other_site, receive, run_hosts_and_remove_volumes, site};
use crate::{
    compute::{
        disks::{attach, snapshot, volume},
        undelete::set_opt_ins,
    },
    protection::backups::*,
    sample::networks::link,
    world::grant,
};

const RUNNING: Option<VmPhase> = Some(VmPhase::Running);
const PASSIVE: Option<VmPhase> = Some(VmPhase::Passive);

#[derive(Clone)]
struct Sites {
    worlds: [World; 2],
    is_off: [bool; 2],
    is_cut: bool,
    /// The VMs whose guests fail their checks.
    broken: Vec<VmId>,
    /// All messages so far, each with its target.
    messages: Vec<(usize, Command)>,
}

fn project() -> Name {
    name("default")
}

fn rules() -> Box<Rules> {
    let (check, checks) = (Some(HealthCheck::Agent), [].into());
    Box::new(Rules { rpo_s: 60, rto_s: 60, check, checks, timeout_s: 10, rehearsals: None })
}

fn connect_host(world: &mut World) {
    use Capability::{Backup, MigrateLayers, Networks, Replicas};
    set_opt_ins(world, 1, &[Backup, MigrateLayers, Networks, Replicas]);
    if let Some(report) = world.state.link_report(&world.state.hosts[&id(1)], link(1)) {
        send(world, Command::Link(report)).unwrap();
    }
}

impl Sites {
    fn new() -> Sites {
        let mut worlds = [site(0, &[(1, 1), (2, 1)]), site(1, &[])];
        let first = vec![worlds[0].state.vms[&id(1)].name.clone()];
        let patch = Box::new(SpecPatch { failover_after: Some(first), ..SpecPatch::default() });
        send(&mut worlds[0], Command::Vm(VmCommand::Update { vm: id(2), patch, etag: None }))
            .unwrap();
        volume(&mut worlds[0], 1, None).unwrap();
        attach(&mut worlds[0], 1, 1).unwrap();
        worlds.iter_mut().for_each(connect_host);
        let mut sites = Sites {
            worlds,
            is_off: [false; 2],
            is_cut: false,
            broken: Vec::new(),
            messages: Vec::new(),
        };
        for at in [0, 1] {
            sites.ask(at, StandbyCommand::Set(project(), other_site(), rules(), None)).unwrap();
        }
        sites.pass(15);
        sites
    }

    fn ask(&mut self, at: usize, command: StandbyCommand) -> Result<Outcome, Rejected> {
        send(&mut self.worlds[at], Command::Standby(command))
    }

    fn fail_over(&mut self, at: usize) -> Result<Outcome, Rejected> {
        self.ask(at, StandbyCommand::FailOver { project: project(), force: false })
    }

    /// `None` if the message is lost.
    fn deliver(&mut self, to: usize, command: Command) -> Option<Result<Outcome, Rejected>> {
        self.messages.push((to, command.clone()));
        (!self.is_cut && !self.is_off[to]).then(|| send(&mut self.worlds[to], command))
    }

    /// Takes the next step for the copy of an active VM.
    fn copy(&mut self, at: usize, vm: &Vm) -> Option<()> {
        let [here, there] = [at, 1 - at].map(|it| self.worlds[it].state.clone());
        let (term, lease, sending) =
            (vm.remote_term(), here.host_of(vm)?.fence, vm.replication()?.sending);
        let copy = there.vms.get(&vm.id).filter(|it| !it.deleting);
        let standing = copy.map(|it| term.standing(it.remote_term(), it.passive().is_none()));
        let report = match (standing, sending.filter(|_| !here.awaits_standby(vm))) {
            _ if self.is_cut || self.is_off[1 - at] => return None,
            (Some(Standing::Disputed), _) => return None,
            (Some(Standing::Replaced), _) => {
                let snapshots = there.snapshots_of(vm.id).map(|it| there.snapshot_id(it)).collect();
                let (peer, term, operation) = (name("other"), copy?.remote_term(), new_id());
                let command = RemoteCommand::Yield { vm: vm.id, peer, term, snapshots, operation };
                return send(&mut self.worlds[at], Command::Remote(command)).map(drop).ok();
            }
            (_, None) => CopyReport::Confirmed,
            (_, Some(checkpoint)) => match next_copy_order(&here, vm, checkpoint, &there)? {
                Err(()) => CopyReport::Copied,
                Ok(order) => {
                    let refusal = self.deliver(1 - at, receive(vm.id, term, order))?.err();
                    let message = refusal.filter(|it| it.reason != Reason::VmBusy)?.message;
                    CopyReport::Refused(
                        copy.map(|it| it.remote_term()).unwrap_or_default(),
                        message,
                    )
                }
            },
        };
        self.ask(at, StandbyCommand::Report { vm: vm.id, term, lease, report }).map(drop).ok()
    }

    /// Lets one second pass in a cluster.
    fn work(&mut self, at: usize) {
        let world = &mut self.worlds[at];
        if self.is_off[at] {
            return world.now_ms += 1_000;
        }
        let hosts = world.state.hosts.values().map(|host| (host.id, host.fence)).collect();
        send(world, Command::Host(HostCommand::Renew(hosts))).unwrap();
        world.tick(1_000);
        run_hosts_and_remove_volumes(world);
        let state = world.state.clone();
        state.vms.values().for_each(|vm| _ = self.copy(at, vm));
        let row = &state.standbys[&project()];
        for (vm, ..) in row.current_run().iter().flat_map(|run| run.due_checks()) {
            let (starts, problem) =
                (state.instance_of(vm).unwrap().starts, self.broken.contains(&vm));
            self.ask(
                at,
                StandbyCommand::Checked {
                    vm,
                    starts,
                    problem: problem.then(|| "no boot".to_owned()),
                },
            )
            .unwrap();
        }
        let plan = state.plan(row).unwrap();
        let (sent, revision) = (plan.handed_over.clone(), plan.revision);
        let receive = Command::Standby(StandbyCommand::Receive(project(), Box::new(plan)));
        let result = match self.deliver(1 - at, receive) {
            Some(response) => response.map(|_| sent).map_err(|it| it.message),
            None => Err("no link".to_owned()),
        };
        if result.is_ok() && row.lease().is_some_and(|it| it.unacknowledged.is_some()) {
            self.ask(at, StandbyCommand::Lease(project(), LeaseReport::Acknowledged(revision)))
                .unwrap();
        }
        self.ask(at, StandbyCommand::Sent(project(), result)).unwrap();
    }

    fn pass(&mut self, seconds: u32) {
        for _ in 0..seconds {
            (0..2).for_each(|at| self.work(at));
            self.check_invariants();
        }
    }

    /// Starts a cluster again whose hosts were off. All its guests have ended.
    fn power_on(&mut self, at: usize) {
        let world = &mut self.worlds[at];
        self.is_off[at] = false;
        (1..=3).for_each(|host| drop(world.apply_as_node(grant(host)).unwrap()));
        connect_host(world);
        let running = world.state.instances.values().filter(|it| it.phase.is_in_memory());
        let ended = running.map(|it| Report {
            changes: it.changes,
            starts: it.starts,
            ..Report::new(it.id, it.fence, ObservedState::Stopped(EndReason::Crashed))
        });
        let reports = ended.collect();
        send(world, Command::Instance(InstanceCommand::Report(reports))).unwrap();
    }

    /// Whether a cluster runs a guest of the project on its real networks.
    fn serves(&self, at: usize) -> bool {
        let state = &self.worlds[at].state;
        let is_private = |vm: &Vm| {
            vm.addresses.iter().any(|it| state.network_numbered(it.network).unwrap().private)
        };
        let running = state.instances.values().filter(|it| it.phase.is_in_memory());
        !self.is_off[at] && running.into_iter().any(|it| !is_private(&state.vms[&it.vm]))
    }

    fn check_invariants(&self) {
        assert!(!(self.serves(0) && self.serves(1)), "the project runs at both sites");
    }

    fn phases(&self, at: usize) -> [Option<VmPhase>; 2] {
        let state = &self.worlds[at].state;
        [1, 2].map(|vm| state.vms.get(&id(vm)).map(|vm| state.phase(vm)))
    }

    fn last_run(&self, at: usize) -> &Run {
        self.worlds[at].state.standbys[&project()].runs.last().unwrap()
    }

    fn faults(&self, at: usize) -> Vec<String> {
        let state = &self.worlds[at].state;
        state.standby_faults(&state.standbys[&project()])
    }
}

#[test]
fn switchover_waits_for_a_snapshot_only_if_a_policy_takes_it() {
    for has_policy in [true, false] {
        let mut sites = Sites::new();
        if has_policy {
            set_policy(&mut sites.worlds[0], daily());
        }
        begin_backup(&mut sites.worlds[0]);

        let refusal = sites.ask(0, StandbyCommand::SwitchOver(project())).unwrap_err();
        let expected = (Reason::VmState, has_policy);
        assert_eq!((refusal.reason, refusal.is_background), expected, "{refusal}");

        run_hosts(&mut sites.worlds[0]);
        sites.ask(0, StandbyCommand::SwitchOver(project())).unwrap();
    }
}

#[test]
fn failover_agrees_with_the_rehearsal_and_the_project_returns_with_the_differences() {
    let mut sites = Sites::new();
    let before = sites.worlds[1].state.vms[&id(1)].clone();
    sites.ask(1, StandbyCommand::Rehearse(project())).unwrap();
    sites.pass(20);
    let (rehearsal, after) = (sites.last_run(1).clone(), &sites.worlds[1].state.vms[&id(1)]);
    let [VmProgress::Up(0, first_up), VmProgress::Up(second_turn, _)] =
        [0, 1].map(|it| rehearsal.vms[it].progress.clone())
    else {
        panic!("{rehearsal:?}")
    };
    assert_eq!((first_up, rehearsal.findings()), (second_turn, Vec::new()));
    assert_eq!((&after.spec, &after.addresses), (&before.spec, &before.addresses));
    assert!(sites.worlds[1].state.networks.values().all(|it| !it.private));

    assert!(sites.fail_over(1).unwrap_err().message.contains("which loses nothing"));
    snapshot(&mut sites.worlds[0], 1, "unsent").unwrap();
    run_hosts(&mut sites.worlds[0]);
    sites.is_off[0] = true;
    sites.pass(16);
    sites.fail_over(1).unwrap();
    sites.pass(20);
    assert_eq!(sites.phases(1), [RUNNING; 2]);
    assert_eq!(sites.last_run(1).recovery_ms(), rehearsal.recovery_ms());

    sites.is_cut = true;
    sites.power_on(0);
    sites.pass(30);
    sites.is_cut = false;
    sites.messages.clear();
    sites.pass(40);
    assert_eq!((sites.phases(0), sites.faults(1)), ([PASSIVE; 2], Vec::new()));
    sites.ask(1, StandbyCommand::SwitchOver(project())).unwrap();
    sites.pass(30);
    assert_eq!([0, 1].map(|at| sites.phases(at)), [[RUNNING; 2], [PASSIVE; 2]]);
    assert!(!format!("{:?}", sites.messages).contains("base: None"), "it has copied everything");
    let kept: Vec<_> = sites.worlds[0]
        .state
        .diverged_snapshots(id(1))
        .map(|it| (&it.name.as_str()[..6], it.taken))
        .collect();
    assert_eq!(kept, [("diverg", true), ("unsent", true)]);
}

#[test]
fn rehearsal_names_a_broken_guest_and_an_old_copy() {
    let mut sites = Sites::new();
    (sites.is_cut, sites.broken) = (true, vec![id(1)]);
    sites.pass(70);
    sites.ask(1, StandbyCommand::Rehearse(project())).unwrap();
    sites.pass(30);
    let (state, findings) = (&sites.worlds[1].state, sites.last_run(1).findings());
    assert!(findings[0].ends_with("it was not up within 10 s: no boot"), "{findings:?}");
    assert!(
        findings[1..].iter().all(|it| it.ends_with("and the RPO is 60 s")) && findings.len() == 3
    );
    assert_matches!(sites.last_run(1).vms[1].progress, VmProgress::Up(10_000.., _));
    let alert = state.alerts.values().find(|it| it.rule == name("rehearsal-failed")).unwrap();
    assert!(alert.state == AlertState::Firing && state.alert_summary(alert).contains("no boot"));
}

#[test]
fn guests_wait_for_the_standby_site_after_a_power_cut() {
    for is_confirmed in [false, true] {
        let mut sites = Sites::new();
        sites.is_cut = true;
        sites.power_on(0);
        sites.pass(20);
        assert!(!sites.serves(0));
        match is_confirmed {
            true => drop(sites.ask(0, StandbyCommand::Confirm(project())).unwrap()),
            false => sites.is_cut = false,
        }
        sites.pass(3);
        assert_eq!(sites.phases(0), [RUNNING; 2]);
    }
}

#[test]
fn switchover_without_a_link_is_rolled_back() {
    let mut sites = Sites::new();
    sites.ask(0, StandbyCommand::SwitchOver(project())).unwrap();
    sites.is_cut = true;
    sites.pass(10);
    assert!(!sites.serves(0));
    pass(&mut sites.worlds[0], 900_000);
    sites.pass(3);
    assert_eq!([0, 1].map(|at| sites.phases(at)), [[RUNNING; 2], [PASSIVE; 2]]);
    assert!(!sites.worlds[0].state.volumes[&id(1)].delete_with_vm);
}

#[test]
fn copies_follow_volumes_and_deletions() {
    let mut sites = Sites::new();
    let volumes = |sites: &Sites| {
        sites.worlds[1].state.volumes_of(id(1)).map(|it| (it.id, it.size_mib)).collect::<Vec<_>>()
    };
    let grow = VolumeCommand::Update {
        volume: id(1),
        size_mib: Some(500),
        delete_with_vm: None,
        etag: None,
    };
    send(&mut sites.worlds[0], Command::Volume(grow)).unwrap();
    sites.pass(35);
    assert_eq!(volumes(&sites), [(id(1), 500)]);
    let detach = VolumeCommand::Detach { volume: id(1), operation: new_id() };
    send(&mut sites.worlds[0], Command::Volume(detach)).unwrap();
    let delete = VmCommand::Delete { vm: id(2), etag: None, operation: new_id(), now: true };
    send(&mut sites.worlds[0], Command::Vm(delete)).unwrap();
    sites.pass(50);
    assert_eq!(sites.phases(1), [PASSIVE; 2]);
    sites.pass(40);
    assert_eq!(
        (volumes(&sites), sites.phases(1), sites.faults(1)),
        (Vec::new(), [PASSIVE, None], Vec::new())
    );
    assert!(sites.worlds.iter().all(|it| it.state.snapshots.len() <= 2), "checkpoints pile up");
}

proptest! {
    #![proptest_config(crate::cases::config(4))]

    /// Sites lose power, links are cut and messages come late, while users rehearse, switch over and fail over. They
    /// confirm that a site is off only if it is.
    #[test]
    fn project_runs_at_one_site(
        events in proptest::collection::vec((0..14_u8, 0..2_usize, any::<usize>()), 50)
    ) {
        let mut sites = Sites::new();
        for (event, at, pick) in events {
            match event {
                _ if sites.is_off[at] && event > 10 => sites.power_on(at),
                _ if sites.is_off[at] => {}
                0 => sites.is_off[at] = true,
                1 => sites.is_cut = pick % 3 == 0,
                2 => drop(sites.ask(at, StandbyCommand::Rehearse(project()))),
                3 => drop(sites.ask(at, StandbyCommand::Cancel(project()))),
                4..6 => drop(sites.ask(at, StandbyCommand::SwitchOver(project()))),
                6..9 if sites.is_off[1 - at] => {
                    drop(sites.ask(at, StandbyCommand::FailOver { project: project(), force: true }));
                }
                _ => {
                    let (to, command) = sites.messages[pick % sites.messages.len()].clone();
                    sites.deliver(to, command);
                }
            }
            sites.pass(u32::try_from(pick % 6).unwrap());
        }
        sites.is_cut = false;
        (0..2).for_each(|at| if sites.is_off[at] { sites.power_on(at) });
        sites.pass(60);
        let phases = [0, 1].map(|at| sites.phases(at));
        prop_assert!(phases.contains(&[RUNNING; 2]) && phases.contains(&[PASSIVE; 2]), "{phases:?}");
        prop_assert_eq!([0, 1].map(|at| sites.faults(at)).concat(), Vec::<String>::new());
    }
}
