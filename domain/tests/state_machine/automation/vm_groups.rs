//! The fixture for VM groups: a test is a list of steps, after each of which the leader and the hosts do their work.
//!
//! The cluster is that of `cost_steps.rs`. Group 1 is `web` in project `shop`. Its members run on the own hosts 1 to 3,
//! or, if they may be rented, in the cloud for 1.00/h. A guest fails its check if its user data is `broken`.

mod budgets;
mod commands;
mod disks;
mod random;
mod rollouts;
mod scaling;

use std::{collections::BTreeSet, sync::Arc};

use newtype_uuid::GenericUuid;
use novacron_domain::{
    cluster::PROTOCOL_VERSION,
    envelope::Command,
    host::HostCommand,
    instance::{Action, InstanceCommand, ObservedState, PlacementProposal},
    project::{ProjectCommand, Quota},
    vm::{Crowding, Vm, VmCommand, VmSpec},
    vm_group::{HealthCheck, HealthReport, Rules, VmGroup, VmGroupCommand},
};

use crate::{
    money::cost_steps::{self, NORTH, apply, new_id, report, report_started, with_cloud},
    world::{World, id, name, spec},
};

/// An action or an expectation.
#[derive(Clone, Debug)]
enum Step {
    Do(Command),
    /// A command that must be refused, with a part of the message.
    Refused(Command, &'static str),
    /// The load calls for this many VMs from now on.
    Needs(u32),
    /// These seconds pass, with a tick at least every 10 minutes.
    Wait(u64),
    /// This many of the serving members fail their checks from now on.
    Fail(usize),
    With(fn(&mut Cluster)),
    /// Expects the members by template and status: `2 v1 healthy, 1 v2 starting`.
    Has(&'static str),
    /// Expects a part of the group's problem.
    Problem(&'static str),
}

struct Cluster {
    world: World,
    needed: u32,
    /// The members that fail their checks.
    failing: BTreeSet<u128>,
    /// The host whose lease is not renewed.
    cut_off: Option<u128>,
    /// Whether the leader's task is not running.
    task_is_down: bool,
    /// The number of `Scale` entries.
    entries: usize,
    /// The number of ids that were proposed for members. Member n has the id n.
    created: u128,
}

#[track_caller]
fn check(steps: impl IntoIterator<Item = Step>) -> Cluster {
    let mut cluster = Cluster {
        world: with_cloud(PROTOCOL_VERSION),
        needed: 0,
        failing: BTreeSet::new(),
        cut_off: None,
        task_is_down: false,
        entries: 0,
        created: 0,
    };
    cluster.run(steps);
    cluster
}

impl Cluster {
    #[track_caller]
    fn run(&mut self, steps: impl IntoIterator<Item = Step>) {
        for (number, step) in steps.into_iter().enumerate() {
            let what = format!("step {number}: {step:?}");
            match step {
                Step::Do(command) => drop(apply(&mut self.world, command).expect(&what)),
                Step::Refused(command, part) => {
                    let message = apply(&mut self.world, command).expect_err(&what).message;
                    assert!(message.contains(part), "{what}: {message}");
                }
                Step::Needs(count) => self.needed = count,
                Step::Wait(seconds) => {
                    for passed in (0..seconds).step_by(600) {
                        self.tick((seconds - passed).min(600));
                        self.work();
                    }
                }
                Step::Fail(count) => self.failing.extend(self.serving().into_iter().take(count)),
                Step::With(action) => action(self),
                Step::Has(expected) => assert_eq!(self.summary(), expected, "{what}"),
                Step::Problem(part) => {
                    let problem = self.world.state.group_problem(&self.group()).expect(&what);
                    assert!(problem.contains(part), "{what}: {problem}");
                }
            }
            self.work();
        }
    }

    fn group(&self) -> Arc<VmGroup> {
        self.world.state.vm_groups[&id(1)].clone()
    }

    fn serving(&self) -> Vec<u128> {
        self.world.state.serving_members(id(1)).map(|vm| number(vm)).collect()
    }

    fn summary(&self) -> String {
        let state = &self.world.state;
        let members = state.group_members(id(1)).map(|vm| {
            let (member, instance) = (vm.group.as_ref().unwrap(), state.instance_of(vm.id));
            let spot = instance.and_then(|it| it.rental.as_ref()?.spot).map_or("", |_| " spot");
            format!(
                "v{} {}{spot}",
                member.version,
                instance.map_or("waiting", |_| state.member_status(vm, member).0)
            )
        });
        let mut members: Vec<_> = members.collect();
        members.sort();
        let counts = members.chunk_by(|a, b| a == b).map(|it| format!("{} {}", it.len(), it[0]));
        counts.collect::<Vec<_>>().join(", ")
    }

    /// The summary of a rule's alert, if it fires.
    fn alert(&self, rule: &str) -> Option<String> {
        let mut alerts = self.world.state.alerts.values();
        let alert = alerts.find(|it| it.rule == name(rule) && it.state.as_str() == "firing")?;
        Some(self.world.state.alert_summary(alert))
    }

    fn apply(&mut self, command: Command) {
        apply(&mut self.world, command).unwrap();
    }

    fn tick(&mut self, seconds: u64) {
        self.world.now_ms += seconds * 1_000;
        let hosts = self.world.state.hosts.values();
        let hosts = hosts.filter(|it| it.is_reachable() && Some(it.id) != self.cut_off.map(id));
        let leases = hosts.map(|host| (host.id, host.fence)).collect();
        self.apply(Command::Host(HostCommand::Renew(leases)));
        self.world.tick(0);
    }

    /// The command for the group's next step.
    fn next_scale(&mut self) -> Option<Command> {
        let group = self.world.state.vm_groups.get(&id(1))?;
        let step = self.world.state.next_step(group, self.needed)?;
        Some(step.command(group, || {
            self.created += 1;
            (id(self.created), id(1_000_000 + self.created))
        }))
    }

    /// Runs the leader and the hosts until they have nothing to do.
    fn work(&mut self) {
        for _ in 0..200 {
            let before = self.world.state.index;
            if let Some(scale) = (!self.task_is_down).then(|| self.next_scale()).flatten() {
                self.entries += 1;
                self.apply(scale);
            }
            self.world.state.vms.clone().values().for_each(|vm| self.advance(vm));
            if self.world.state.index == before {
                return;
            }
        }
        panic!("the group does not come to rest: {}", self.summary());
    }

    /// Takes a VM's next step, as the planner or its host would.
    fn advance(&mut self, vm: &Vm) {
        let (state, n) = (&self.world.state, number(vm));
        let Some(instance) = state.instance_of(vm.id) else { return self.place(vm) };
        let fails = self.failing.contains(&n) || vm.spec.user_data.as_bytes() == b"broken";
        let (starts, problem) = (instance.starts, fails.then(|| "status 503".to_owned()));
        let result = HealthReport { vm: vm.id, instance: instance.id, starts, problem };
        match state.next_action(instance) {
            Action::Prepare | Action::Start => report_started(&mut self.world, n),
            Action::Release | Action::ReleaseRetaining => {
                report(&mut self.world, n, ObservedState::Absent, |it| it.released = true);
            }
            _ if state.is_reachable(instance) && state.is_health_news(&result) => {
                self.apply(Command::VmGroup(VmGroupCommand::ReportHealth(vec![result])));
            }
            _ => {}
        }
    }

    fn place(&mut self, vm: &Vm) {
        let state = &self.world.state;
        let host = if vm.spec.rent.is_some() {
            state.rental(vm, &state.hosts[&id(NORTH)]).map(|_| id(NORTH))
        } else {
            let crowding = Crowding::of(state, vm, &[]);
            let own = state.hosts.values().filter(|it| it.zone().is_none() && it.is_schedulable());
            let own = own.filter(|host| state.instances_on(host.id).count() < 4);
            own.min_by_key(|host| crowding.at(host)).map(|it| it.id).ok_or("full".to_owned())
        };
        match host {
            Ok(host) => {
                let place = PlacementProposal { vm: vm.id, instance: new_id(&self.world), host };
                self.apply(Command::Instance(InstanceCommand::Place(vec![place])));
            }
            Err(_) if vm.placement_failure.is_some() => {}
            Err(reason) => {
                self.apply(Command::Vm(VmCommand::Unplaceable([(vm.id, reason)].into())))
            }
        }
    }
}

fn number(vm: &Vm) -> u128 {
    vm.id.as_untyped_uuid().as_u128()
}

/// Rules with a health check, 300 s of grace and 30 s to drain.
fn rules(min: u32, max: u32) -> Rules {
    Rules { health_check: Some(HealthCheck::Tcp { port: 80 }), ..Rules::new(min, max) }
}

fn own(user_data: &str) -> VmSpec {
    VmSpec { user_data: user_data.to_owned().into(), ..spec() }
}

fn rented(user_data: &str) -> VmSpec {
    VmSpec { rent: cost_steps::vm(1).rent, ..own(user_data) }
}

fn spot(user_data: &str) -> VmSpec {
    let mut spec = rented(user_data);
    spec.rent.as_mut().unwrap().spot = true;
    spec
}

fn create(template: VmSpec, rules: Rules) -> Command {
    let (project, name, template, rules) =
        (name("shop"), name("web"), template.into(), rules.into());
    Command::VmGroup(VmGroupCommand::Create { group: id(1), project, name, template, rules })
}

fn roll_out(template: VmSpec) -> Command {
    let template = Some(template.into());
    Command::VmGroup(VmGroupCommand::Update {
        rollout: Default::default(),
        group: id(1),
        template,
        rules: None,
        etag: None,
    })
}

fn set_rules(rules: Rules) -> Command {
    let rules = Some(rules.into());
    Command::VmGroup(VmGroupCommand::Update {
        rollout: Default::default(),
        group: id(1),
        template: None,
        rules,
        etag: None,
    })
}

fn pause(paused: bool) -> Command {
    Command::VmGroup(VmGroupCommand::SetPaused { group: id(1), paused })
}

fn protect(n: u128, protected: bool) -> Command {
    Command::VmGroup(VmGroupCommand::Protect { vm: id(n), protected })
}

fn delete(keep_vms: bool) -> Command {
    Command::VmGroup(VmGroupCommand::Delete { group: id(1), keep_vms, etag: None })
}

fn vm_quota(vms: u64) -> Command {
    let mut command = cost_steps::allow_cloud("shop");
    if let Command::Project(ProjectCommand::Update { quota, .. }) = &mut command {
        *quota = Some(Quota { vms: Some(vms), ..Quota::default() });
    }
    command
}
