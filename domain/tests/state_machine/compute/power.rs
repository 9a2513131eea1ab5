//! Hosts that sleep. Host 4 has a node of its own and both programs; the hosts 1 to 3 are on node 1.

use novacron_domain::{
    envelope::Command,
    host::{Capability, Host, HostCommand, PowerCommand, Schedule, Wakeability},
    id::{Digest, NodeId},
    image::ImageCommand,
    instance::{InstanceCommand, ObservedState, PlacementProposal, Report},
    node::NodeCommand,
    principal::{Access, Principal},
    rejected::Rejected,
    setting::{Key, SettingCommand},
    token::TokenCommand,
    vm::{Failover, VmCommand, VmSpec},
};
use proptest::prelude::*;

use Step::*;

use crate::{
    compute::{
        disks::{add_running_vms, attach, detach, volume},
        duplicate::after_restore,
    },
    world::{World, create_image, grant, id, join, name, spec},
};

#[derive(Clone, Copy, Debug)]
enum Step {
    Sleep,
    Wake,
    /// The leader wakes it for a VM.
    Need,
    Test,
    TestPasses,
    TestFails,
    PowerOff,
    OffFails,
    WakeFails,
    /// Its node requests a lease in the current boot.
    Claim,
    Reboot,
    Set(Schedule),
    Vote,
    AddVm,
    DeleteVms,
    Remove,
    /// Advances the time by this many seconds, and renews leases.
    Wait(u64),
    LoseLease,
}

const ASLEEP: &[Step] = &[Sleep, TestPasses, PowerOff];

struct Site {
    world: World,
    node: NodeId,
    boot: u128,
}

impl Site {
    fn new() -> Site {
        let (mut world, secret_sha256) = (World::new(), Digest::sha256(b"n2"));
        let expires_wall_ms = world.state.last_wall_ms + 60_000;
        let token =
            TokenCommand::Create { token: id(2), secret_sha256, node: None, expires_wall_ms };
        world.apply_as_admin(Command::Token(token)).unwrap();
        let join =
            NodeCommand::Join(Box::new(join(2, secret_sha256, world.state.protocol_version)));
        world.apply(Principal::Joiner, None, Command::Node(join)).reply.unwrap();
        let mut site = Site { node: world.state.index, world, boot: 4 };
        site.take(Claim).unwrap();
        site.power(PowerCommand::OffProgram(true)).unwrap();
        site.power(PowerCommand::Wakeability(Wakeability::Wakeable)).unwrap();
        site
    }

    fn host(&self) -> &Host {
        &self.world.state.hosts[&id(4)]
    }

    /// Applies a command as host 4's node, or as the admin.
    fn apply(&mut self, command: Command) -> Result<(), Rejected> {
        match command.access() == Access::Node {
            true => self.world.apply(Principal::Node(self.node), None, command).reply.map(drop),
            false => self.world.apply_as_admin(command).map(drop),
        }
    }

    fn power(&mut self, command: PowerCommand) -> Result<(), Rejected> {
        self.apply(Command::Host(HostCommand::Power(id(4), command)))
    }

    fn claim(&mut self, host: u128) -> Result<(), Rejected> {
        let Command::Host(HostCommand::Grant(mut grant)) = grant(host) else { unreachable!() };
        grant.boot = id(self.boot);
        self.apply(Command::Host(HostCommand::Grant(grant)))
    }

    fn add_vm(&mut self, n: u128) -> Result<(), Rejected> {
        let (vm, project, name) = (id(n), name("default"), name(&format!("vm{n}")));
        let (spec, operation) = (spec().into(), id(n));
        self.apply(Command::Vm(VmCommand::Create {
            vm,
            project,
            name,
            spec,
            start: true,
            operation,
        }))?;
        let place = PlacementProposal { vm, instance: id(n), host: id(4) };
        self.apply(Command::Instance(InstanceCommand::Place(vec![place])))?;
        self.report(ObservedState::Running)
    }

    /// Reports this state for all instances of the host, with all changes done.
    fn report(&mut self, observed: ObservedState) -> Result<(), Rejected> {
        let state = &self.world.state;
        let reports = state.instances_on(id(4)).map(|row| Report {
            released: observed == ObservedState::Absent,
            generation: Some(state.vms[&row.vm].generation),
            changes: state.vms[&row.vm].changes,
            ..Report::new(row.id, row.fence, observed)
        });
        let reports = reports.collect();
        self.apply(Command::Instance(InstanceCommand::Report(reports)))
    }

    fn take(&mut self, step: Step) -> Result<(), Rejected> {
        let (host, unique) = (id(4), 1_000 + u128::from(self.world.state.index));
        let row = self.world.state.hosts.get(&host);
        let (power, fence) = row.map(|row| (row.power().clone(), row.fence)).unwrap_or_default();
        let (requested_ms, failure) =
            (power.test_ms.unwrap_or(power.since_ms), "broken".to_owned());
        match step {
            Sleep => self.power(PowerCommand::Sleep { operation: id(unique) }),
            Wake => self.power(PowerCommand::Wake),
            Need => self.power(PowerCommand::WakeFor("a VM waits".to_owned())),
            Test => self.power(PowerCommand::Test),
            TestPasses => self.power(PowerCommand::Tested { requested_ms, failure: None }),
            TestFails => self.power(PowerCommand::Tested { requested_ms, failure: Some(failure) }),
            PowerOff => self.power(PowerCommand::PoweringOff(fence)),
            OffFails => self.power(PowerCommand::OffFailed(fence, failure)),
            WakeFails => self.power(PowerCommand::WakeFailed { requested_ms, failure }),
            Vote => self.power(PowerCommand::Wakeability(Wakeability::Voter)),
            Claim => self.claim(4),
            Reboot => {
                self.boot = unique;
                self.claim(4)
            }
            Set(schedule) => {
                self.apply(Command::Host(HostCommand::Schedule { host, schedule, operation: None }))
            }
            Remove => self.apply(Command::Host(HostCommand::Remove { host })),
            AddVm => self.add_vm(unique),
            DeleteVms => {
                let vms: Vec<_> = self.world.state.instances_on(host).map(|row| row.vm).collect();
                for (n, vm) in (unique..).zip(vms) {
                    let operation = id(n);
                    self.apply(Command::Vm(VmCommand::Delete {
                        vm,
                        etag: None,
                        operation,
                        now: false,
                    }))?;
                }
                self.report(ObservedState::Absent)
            }
            Wait(seconds) => {
                self.world.now_ms += seconds * 1_000;
                let leases = self.world.state.hosts.values().map(|it| (it.id, it.fence)).collect();
                self.apply(Command::Host(HostCommand::Renew(leases)))?;
                self.world.tick(0);
                Ok(())
            }
            LoseLease => {
                self.world.tick(21_000);
                Ok(())
            }
        }
    }

    /// Takes the steps. Returns the first refusal, or the host's status, power, schedule, failure or reason, and alerts.
    fn run(&mut self, steps: &[Step]) -> String {
        if let Err(refused) = steps.iter().try_for_each(|step| self.take(*step)) {
            return refused.message;
        }
        let (host, power) = (self.host(), self.host().power());
        let alerts: Vec<_> = self.world.state.alerts.values().map(|it| it.rule.as_str()).collect();
        let why = power.failure.as_ref().unwrap_or(&power.reason);
        format!(
            "{} {} {} ({why}) {alerts:?}",
            host.status.as_str(),
            power.as_str(),
            host.schedule.as_str()
        )
    }
}

fn check(before: &[Step], table: &[(&[Step], &str)]) {
    for (steps, expected) in table {
        let found = Site::new().run(&[before, steps].concat());
        assert!(found.contains(expected), "{steps:?}: {found}");
    }
}

#[test]
fn host_sleeps_only_when_it_is_empty_and_can_be_woken() {
    check(
        &[],
        &[
            (&[Sleep, Sleep], "ready emptying draining"),
            (ASLEEP, "asleep asleep open"),
            (&[PowerOff], "it is not being emptied"),
            (&[Sleep, PowerOff], "its wake program is being tested"),
            (&[AddVm, Sleep, TestPasses, PowerOff], "it still has VMs"),
            (&[AddVm, Sleep, TestPasses, Wait(900), DeleteVms, PowerOff], "asleep asleep open"),
            (&[Sleep, TestPasses, AddVm, Claim, PowerOff], "asleep asleep open"),
            (&[Vote, Sleep], "its node votes"),
            (&[Sleep, TestPasses, Vote, PowerOff], "its node votes"),
            (&[Sleep, TestPasses, Wake, PowerOff], "it is not being emptied"),
            (&[Sleep, Need], "ready awake open (a VM waits)"),
            (&[Sleep, Set(Schedule::Cordoned)], "ready awake cordoned"),
            (&[Set(Schedule::Cordoned), Sleep, TestPasses, PowerOff], "asleep asleep cordoned"),
            (&[Sleep, TestFails, Wait(60)], "ready awake open (broken) [\"host-power-failed\"]"),
            (&[Sleep, OffFails], "ready awake open (broken)"),
            (&[Test, TestFails, Test, TestPasses], "ready awake open ()"),
            (
                &[Sleep, TestPasses, Wait(1), Wait(301)],
                "awake open (its node did not power it off)",
            ),
            (&[AddVm, Sleep, TestPasses, Wait(86_401), Wait(1)], "awake open (not all of its VMs"),
            (&[Sleep, LoseLease], "lost awake open"),
            (&[LoseLease, Wake], "it is lost, not asleep"),
        ],
    );
}

#[test]
fn sleeping_host_returns_only_with_a_new_boot() {
    check(
        ASLEEP,
        &[
            (&[Wait(600), Wait(600)], "asleep asleep open () []"),
            (&[Need, Wait(470)], "asleep waking open (a VM waits) []"),
            (&[Need, Reboot], "ready awake open"),
            (&[Reboot], "ready awake open"),
            (&[Wake, Claim], "may still power off; reboot it"),
            (&[OffFails, Claim], "may still power off; reboot it"),
            (&[Remove], "remove its node first"),
            (&[Test], "it must be ready and awake"),
            (&[Need, Wait(481)], "asleep asleep open (it did not come back within 480 s"),
            (&[Need, Wait(481), Reboot], "ready awake open ()"),
            (&[Need, WakeFails, Wait(60)], "(broken) [\"host-power-failed\"]"),
            (&[Need, WakeFails, Need], "has changed since"),
            (&[Need, WakeFails, Wake], "asleep waking open (an admin woke it)"),
            (&[Need, Reboot, WakeFails], "has changed since"),
            (&[Set(Schedule::Cordoned), Need], "has changed since"),
        ],
    );
}

#[test]
fn host_that_others_depend_on_stays_on() {
    let check = |expected: &str, prepare: fn(&mut Site)| {
        let mut site = Site::new();
        prepare(&mut site);
        let found = site.run(ASLEEP);
        assert!(found.contains(expected), "{expected}: {found}");
    };
    check("no off program", |site| site.power(PowerCommand::OffProgram(false)).unwrap());
    check("drives other hosts", |site| site.claim(5).unwrap());
    check("its pool fast", |site| {
        let (fence, pools) = (site.host().fence, [(name("fast"), id(7))].into());
        site.apply(Command::Host(HostCommand::Pools { host: id(4), fence, pools })).unwrap();
    });
    check("the only copy of image rare", |site| {
        let mut command = create_image();
        if let Command::Image(ImageCommand::Create { image, name: text, holder, .. }) = &mut command
        {
            (*image, *text, *holder) = (id(2), name("rare"), Some(site.node));
        }
        site.apply(command).unwrap();
    });
    check("the deleted VM default/vm", |site| {
        let (fence, has) = (site.host().fence, [Capability::Undelete].into());
        site.apply(Command::Host(HostCommand::OptIns { host: id(4), fence, has })).unwrap();
        site.run(&[AddVm, DeleteVms]);
    });
    check("it has volume default/data1", |site| {
        site.add_vm(1).unwrap();
        volume(&mut site.world, 1, None).unwrap();
        attach(&mut site.world, 1, 1).unwrap();
        site.report(ObservedState::Running).unwrap();
        assert_eq!(site.world.state.sleep_refusal(site.host()), None, "it leaves with its VM");
        detach(&mut site.world, 1).unwrap();
        site.report(ObservedState::Running).unwrap();
    });
    check("the failover reserve needs it", |site| {
        let large = VmSpec { memory_mib: 1_000, failover: Failover::Rebuild, ..spec() };
        let world = std::mem::replace(&mut site.world, World::new());
        site.world = add_running_vms(world, &[(1, 1), (2, 2), (3, 3)], &large);
        let reserve = SettingCommand::Set { key: Key::FailoverReserve, value: 1 };
        site.apply(Command::Setting(reserve)).unwrap();
    });
}

#[test]
fn late_messages_of_an_earlier_sleep_are_refused() {
    let mut site = Site::new();
    let (fence, requested_ms) = (site.host().fence, site.world.now_ms);
    site.run(ASLEEP);
    assert!(site.claim(5).is_err(), "the same boot must not get guests as another host");
    site.run(&[Wait(1), Reboot, Sleep]);
    assert!(site.power(PowerCommand::Tested { requested_ms, failure: None }).is_err());
    site.take(TestPasses).unwrap();
    assert!(site.power(PowerCommand::PoweringOff(fence)).is_err());
    assert!(site.power(PowerCommand::OffFailed(fence, String::new())).is_err());
    site.take(PowerOff).unwrap();
}

#[test]
fn sleeping_host_is_lost_after_a_restore() {
    let mut site = Site::new();
    site.run(ASLEEP);
    site.world = after_restore(site.world);
    assert!(site.run(&[]).starts_with("lost awake open"));
}

proptest! {
    #![proptest_config(crate::cases::config(48))]

    /// The off program may take effect at any time until its boot ends.
    #[test]
    fn boot_that_may_power_off_never_has_guests(
        steps in prop::collection::vec(prop::sample::select(vec![
            ASLEEP, &[Sleep], &[Wake], &[Need], &[TestPasses], &[PowerOff], &[OffFails], &[WakeFails], &[Claim],
            &[Reboot], &[Set(Schedule::Open)], &[AddVm], &[DeleteVms], &[Remove], &[Wait(500)], &[LoseLease],
        ]), 1..25),
    ) {
        let (mut site, mut ending_boot) = (Site::new(), None);
        for step in steps.concat() {
            if site.take(step).is_ok() && matches!(step, PowerOff) {
                ending_boot = Some(site.boot);
            }
            let state = &site.world.state;
            let is_in_use = state.leases.contains_key(&id(4)) || state.instances_on(id(4)).count() > 0;
            prop_assert!(!(is_in_use && ending_boot == Some(site.boot)), "after {step:?}");
        }
    }
}

#[test]
fn sleeping_host_is_not_billed_for_power() {
    use novacron_domain::cost::{CostCommand, HostPricePatch};
    let mut site = Site::new();
    let patch = HostPricePatch {
        watts: Some(1_000),
        monthly_micros: Some(730 * 3_600),
        ..Default::default()
    };
    site.apply(Command::Cost(CostCommand::SetHostPrices {
        hosts: vec![id(4)],
        patch: Some(patch),
    }))
    .unwrap();
    site.apply(Command::Cost(CostCommand::SetPowerPrice { micros_per_kwh: 360_000 })).unwrap();
    // A second costs 1 without power, and 101 with it.
    for (steps, expected) in [(&[][..], 1_010), (ASLEEP, 10), (&[Wake, Reboot], 1_010)] {
        steps.iter().for_each(|step| site.take(*step).unwrap());
        let spent = |state: &novacron_domain::State| {
            state.statement(state.month()).values().map(|it| it.spent.total()).sum::<u64>()
        };
        let before = spent(&site.world.state);
        site.take(Wait(10)).unwrap();
        assert_eq!(spent(&site.world.state) - before, expected, "{steps:?}");
    }
}
