//! Live migrations between two state machines. The guest writes whenever it runs, and `Walk` does what the drivers do.

use novacron_domain::{
    remote::Content,
    setting::{Key, SettingCommand},
};

use super::*;

/// A planted error, which the random walks must find.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Bug {
    TargetResumesWithoutAnOrder,
    TargetGivesUpWaiting,
    SourceRollsBackAfterTheSwitch,
    SourceEndsTheGuestWithoutProof,
}

#[derive(Clone)]
struct Walk {
    sites: Sites,
    bug: Option<Bug>,
    /// The source whose guest is paused, because the target has all of it.
    paused: Option<usize>,
    /// The number of writes on each cluster's disk.
    disks: [u32; 2],
    acknowledged: u32,
}

impl Walk {
    fn new() -> Walk {
        let mut sites =
            Sites { live: Some(Live { downtime_ms: 300, auto_converge: false }), ..Sites::new() };
        for world in &mut sites.worlds {
            send(
                world,
                Command::Setting(SettingCommand::Set { key: Key::LiveFromClusters, value: 1 }),
            )
            .unwrap();
        }
        sites.migrate(0).unwrap();
        sites.finish();
        Walk { sites, bug: None, paused: None, disks: [1, 0], acknowledged: 1 }
    }

    fn guest(&self, at: usize) -> Option<Phase> {
        self.sites.worlds[at]
            .state
            .instance_of(id(1))
            .map(|it| it.phase)
            .filter(|it| it.is_in_memory())
    }

    fn step_of(&self, at: usize) -> Option<Step> {
        Some(vm(&self.sites.worlds[at])?.outgoing()?.step)
    }

    fn observe(&mut self, at: usize, observed: ObservedState) {
        let world = &mut self.sites.worlds[at];
        let row = world.state.instance_of(id(1)).unwrap();
        let starts = row.starts + u32::from(observed == ObservedState::Paused);
        let report =
            Report { changes: row.changes, starts, ..Report::new(row.id, row.fence, observed) };
        send(world, Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
    }

    fn can_send(&self, from: usize) -> bool {
        self.step_of(from) == Some(Step::Stream)
            && vm(&self.sites.worlds[1 - from]).is_some_and(Vm::expects_stream)
            && self.guest(1 - from).is_none()
    }

    /// Sends the guest, or ends it once it has arrived. The driver does not know whether a user has cancelled.
    fn stream(&mut self, from: usize) {
        if self.paused.take_if(|it| *it == from).is_some() {
            self.observe(from, ObservedState::Stopped(EndReason::HandedOver));
        } else if self.can_send(from) {
            (self.paused, self.disks[1 - from]) = (Some(from), self.disks[from]);
            self.observe(1 - from, ObservedState::Paused);
        }
    }

    /// The node may report the failure after its driver has handed the guest over.
    fn break_stream(&mut self, from: usize) {
        self.paused.take_if(|it| *it == from);
        if let Some(outgoing) = vm(&self.sites.worlds[from]).and_then(Vm::outgoing) {
            let (operation, report) =
                (outgoing.operation, SourceReport::StreamFailed("no link".to_owned()));
            remote(
                &mut self.sites.worlds[from],
                RemoteCommand::Report { vm: id(1), operation, report },
            )
            .unwrap();
        }
    }

    fn crash(&mut self, at: usize) {
        self.paused.take_if(|it| *it == at);
        if self.guest(at).is_some() {
            self.observe(at, ObservedState::Stopped(EndReason::Crashed));
        }
    }

    /// A timeout, at which a correct cluster does nothing.
    fn time_out(&mut self, at: usize) -> Option<()> {
        let own = vm(&self.sites.worlds[at])?.clone();
        let order = match (self.bug?, own.passive().map(|it| &it.content), self.guest(at)) {
            (Bug::TargetResumesWithoutAnOrder, Some(Content::Streaming(base)), Some(_)) => {
                Order::Activate { snapshot: *base, start: true, keep_s: 60 }
            }
            (Bug::TargetGivesUpWaiting, Some(Content::Streaming(_)), Some(_)) => Order::Cancel,
            (Bug::SourceRollsBackAfterTheSwitch, ..)
                if self.step_of(at) == Some(Step::Activate) =>
            {
                remote(&mut self.sites.worlds[at], RemoteCommand::Activate(id(1))).ok()?;
                let start = VmCommand::Start { vm: id(1), operation: new_id() };
                return send(&mut self.sites.worlds[at], Command::Vm(start)).map(drop).ok();
            }
            (Bug::SourceEndsTheGuestWithoutProof, ..) if self.can_send(at) => {
                self.paused = Some(at);
                return Some(());
            }
            _ => return None,
        };
        self.sites.deliver((at, own.remote_term(), order)).map(drop).ok()
    }

    /// Each running guest writes once. Two guests would miss each other's writes.
    fn write(&mut self) -> Result<(), String> {
        for at in [0, 1] {
            if self.guest(at) == Some(Phase::Running) && self.paused != Some(at) {
                if self.disks[at] != self.acknowledged {
                    return Err(format!("the guest in cluster {at} lacks acknowledged writes"));
                }
                self.acknowledged += 1;
                self.disks[at] += 1;
            }
        }
        Ok(())
    }

    fn run(mut self, events: Vec<(u8, usize, usize)>) -> Result<(), String> {
        for (event, at, pick) in events {
            match event {
                0 if pick % 2 == 0 => drop(self.sites.cancel(at)),
                0 => self.crash(at),
                1 => self.break_stream(at),
                2..4 if self.paused.is_none() && self.sites.migrate(at).is_ok() => {
                    self.sites.finish()
                }
                2..5 => _ = self.sites.step(at, true),
                5..8 => drop(
                    self.sites.deliver(self.sites.orders[pick % self.sites.orders.len()].clone()),
                ),
                8..12 => _ = self.time_out(at),
                12..17 => self.stream(at),
                17..21 => _ = self.sites.step(at, false),
                _ => run_hosts_and_remove_volumes(&mut self.sites.worlds[at]),
            }
            self.write()?;
        }
        for at in [0, 1].repeat(3) {
            self.stream(at);
            pass(&mut self.sites.worlds[at], 10_000);
            self.sites.finish();
            self.write()?;
        }
        let phases = self.sites.phases();
        phases.contains(&RUNNING).then_some(()).ok_or(format!("no guest runs: {phases:?}"))
    }
}

#[test]
fn guest_is_resumed_at_the_target_and_not_started() {
    let mut walk = Walk::new();
    for _ in 0..2 {
        walk.stream(0);
        assert_eq!(walk.sites.worlds.each_mut().map(run_hosts).concat(), []);
    }
    walk.sites.step(0, false);
    assert_eq!(run_hosts(&mut walk.sites.worlds[1]), [Action::Resume]);
    assert_eq!(walk.sites.phases(), [PASSIVE, RUNNING]);
}

#[test]
fn random_walks_lose_or_double_the_guest_only_with_a_planted_error() {
    let (start, events) =
        (Walk::new(), proptest::collection::vec((0..25_u8, 0..2_usize, any::<usize>()), 120));
    let search = |bug: Option<Bug>| {
        first_violation(
            if bug.is_some() { 64 } else { crate::cases::cases(64) },
            &events,
            |events| Walk { bug, ..start.clone() }.run(events),
        )
    };
    assert_eq!(search(None), None);
    for bug in [
        Bug::TargetResumesWithoutAnOrder,
        Bug::TargetGivesUpWaiting,
        Bug::SourceRollsBackAfterTheSwitch,
        Bug::SourceEndsTheGuestWithoutProof,
    ] {
        assert!(search(Some(bug)).is_some(), "{bug:?}");
    }
}
