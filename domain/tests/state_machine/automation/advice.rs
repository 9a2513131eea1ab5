//! The fixture of the tests of advice: the cluster of `cost_steps.rs`, with hosts that do what the state asks of them.
//!
//! No step sends a command to continue a change, and each entry's state is compared with one loaded from its snapshot.
//! So every test also shows that a leader can be lost between any two entries.

mod changes;
mod fleet;
mod hosts;
mod ledger;
mod plans;
mod policy;
mod random;

use novacron_domain::{
    advice::*,
    cost::{DAY_MS, HOUR_MS},
    envelope::Command,
    project::ProjectCommand,
    schedule::Schedule,
    setting::{Key, SettingCommand},
    vm::{Failover, SpecPatch, VmCommand, VmSpec},
};

use self::fleet::{Fault, Fleet};

use crate::{
    money::cost_steps::{self, NORTH, SOUTH, micros, new_id, reading, wall_ms},
    world::{id, name},
};

const MINUTE_MS: u64 = 60_000;

/// An action or an expectation.
#[derive(Clone, Debug)]
#[expect(clippy::large_enum_variant, reason = "a test has few steps")]
enum Step {
    /// Runs VM `n` of project `shop` on this host. It has needed half a CPU and 100 MiB.
    Run(u128, VmSpec, u128),
    /// Stores a plan. Each change has a VM, its new host and its new vCPUs.
    Plan(&'static [(u128, u128, u32)]),
    Do(Command),
    /// A command that must be refused, with a part of the message.
    Refused(Command, &'static str),
    /// Hosts take this many actions, a minute apart.
    Act(usize),
    /// Hosts act until nothing is left to do.
    Settle,
    /// Replaces all faults.
    Faults(&'static [Fault]),
    Pass(u64),
    At(&'static str),
    /// Expects the advice that is due, and begins it.
    Due(&'static [AdviceId]),
    /// Expects the beginning of `STATUS: MESSAGE`, or `missing`.
    Is(AdviceId, &'static str),
    /// Expects a VM's vCPUs and all its machines; see [`Fleet::describe`].
    Has(u128, &'static str),
    With(fn(&mut Fleet)),
}

#[track_caller]
fn check(steps: impl IntoIterator<Item = Step>) -> Fleet {
    let mut fleet = Fleet::new();
    fleet.check(steps);
    fleet
}

impl Fleet {
    #[track_caller]
    fn check(&mut self, steps: impl IntoIterator<Item = Step>) {
        for (number, step) in steps.into_iter().enumerate() {
            let what = format!("step {number}: {step:?}");
            match step {
                Step::Run(n, spec, host) => self.run(n, "shop", spec, host),
                Step::Plan(changes) => drop(self.plan(changes)),
                Step::Do(command) => drop(self.send(command).expect(&what)),
                Step::Refused(command, part) => {
                    let message = self.send(command).expect_err(&what).message;
                    assert!(message.contains(part), "{what}: {message}");
                }
                Step::Act(count) => (0..count).for_each(|_| assert!(self.act(0), "{what}")),
                Step::Settle => self.settle(),
                Step::Faults(faults) => self.faults = faults.to_vec(),
                Step::Pass(ms) => self.pass(ms),
                Step::At(time) => self.pass(wall_ms(time) - self.state().last_wall_ms),
                Step::Due(expected) => {
                    assert_eq!(
                        self.state().due_advice(self.state().last_wall_ms),
                        expected,
                        "{what}"
                    );
                    self.send(begin(expected)).unwrap();
                }
                Step::Is(advice, expected) => {
                    let row = self.state().advice.get(&advice);
                    let found = row.map(|row| format!("{}: {}", row.status.as_str(), row.message));
                    assert!(
                        found.as_deref().unwrap_or("missing").starts_with(expected),
                        "{what}: {found:?}"
                    );
                }
                Step::Has(n, expected) => assert_eq!(self.describe(n), expected, "{what}"),
                Step::With(action) => action(self),
            }
        }
    }

    fn run(&mut self, n: u128, project: &str, spec: VmSpec, host: u128) {
        assert!(cost_steps::place(&mut self.world, n, project, spec, host));
        self.send(needs(n, 500, 30)).unwrap();
        self.settle();
    }

    /// Stores a plan, and returns the number of its entries.
    fn plan(&mut self, changes: &[(u128, u128, u32)]) -> usize {
        let changes = changes.iter().filter_map(|(n, host, vcpus)| self.change(*n, *host, *vcpus));
        let commands =
            self.state().plan_commands(changes.map(proposal).collect(), Bounds::default());
        commands.iter().for_each(|it| drop(self.send(Command::Advice(it.clone())).unwrap()));
        commands.len()
    }

    fn change(&self, n: u128, host: u128, vcpus: u32) -> Option<AdviceChange> {
        let from = self.state().shape_of(self.state().vms.get(&id(n))?)?;
        let machine_type = (host >= NORTH).then(|| format!("m{vcpus}"));
        let to = Shape { host: id(host), vcpus, machine_type, ..from };
        Some(AdviceChange::Vm { vm: id(n), from, to })
    }
}

/// A VM that may rent, and may be recreated.
fn vm(vcpus: u32) -> VmSpec {
    VmSpec { vcpus, failover: Failover::Rebuild, ..crate::world::rented_spec(micros("100")) }
}

fn proposal(change: AdviceChange) -> Proposal {
    let (reason, runner_up) = ("it is idle".to_owned(), String::new());
    Proposal { change, saves_micros_per_month: 1, cost_micros: 0, reason, runner_up }
}

// `Fleet::send` replaces the ids of seeds and operations in the following commands.

fn needs(n: u128, cpu_millicores: u64, days: u32) -> Command {
    let needs = Needs { cpu_millicores, memory_mib: Some(100), days, quiet_hour: Some(22) };
    Command::Advice(AdviceCommand::ReportNeeds(vec![(id(n), needs)]))
}

fn apply(advice: AdviceId) -> Command {
    apply_at(&[advice], When::Now)
}

fn apply_at(ids: &[AdviceId], when: When) -> Command {
    Command::Advice(AdviceCommand::Apply { ids: ids.to_vec(), when, seed: id(0) })
}

fn begin(ids: &[AdviceId]) -> Command {
    Command::Advice(AdviceCommand::Begin { ids: ids.to_vec(), seed: id(0) })
}

fn dismiss(advice: AdviceId) -> Command {
    Command::Advice(AdviceCommand::Dismiss(vec![advice]))
}

fn undo(advice: AdviceId) -> Command {
    Command::Advice(AdviceCommand::Undo { id: advice, seed: id(0) })
}

fn short(advice: AdviceId) -> Command {
    Command::Advice(AdviceCommand::ReportShortage {
        id: advice,
        reason: "short".to_owned(),
        seed: id(0),
    })
}

fn patch(n: u128, patch: SpecPatch) -> Command {
    Command::Vm(VmCommand::Update { vm: id(n), patch: Box::new(patch), etag: None })
}

fn resize(n: u128, vcpus: u32) -> Command {
    patch(n, SpecPatch { vcpus: Some(vcpus), ..SpecPatch::default() })
}

fn protect(n: u128) -> Command {
    patch(n, SpecPatch { deletion_protection: Some(true), ..SpecPatch::default() })
}

fn kill(n: u128) -> Command {
    Command::Vm(VmCommand::Stop { vm: id(n), force: true, operation: id(0) })
}

fn start(n: u128) -> Command {
    Command::Vm(VmCommand::Start { vm: id(n), operation: id(0) })
}

fn delete(n: u128) -> Command {
    Command::Vm(VmCommand::Delete { vm: id(n), etag: None, operation: id(0), now: true })
}

fn setting(key: Key, value: u64) -> Command {
    Command::Setting(SettingCommand::Set { key, value })
}

fn set_policy(policy: AdvicePolicy) -> Command {
    let mut command = cost_steps::allow_cloud("shop");
    if let Command::Project(ProjectCommand::Update { advice, .. }) = &mut command {
        *advice = Some(policy);
    }
    command
}

/// Lets `shop` apply advice. An empty window means none.
fn automatic(window: &str, percent_per_day: u32) -> Command {
    let window = (!window.is_empty()).then(|| Schedule::parse(window, "", 0).unwrap());
    set_policy(AdvicePolicy { mode: AdviceMode::Apply, window, percent_per_day, metered: false })
}
