//! A standby with a witness, on three state machines. The source's clock runs a tenth slower than the other two.
//! Its guests count as running whenever their guard would allow it.

use novacron_domain::{
    Fence,
    host::Fencing,
    lock::{LockCommand, LockKey},
    provider::ProviderCommand,
    standby::{Grantor, Locks, Witness, WitnessReport},
};

use super::*;
use crate::world::create_provider;

const TTL_S: u32 = 20;
const TTL_MS: u64 = 20_000;

/// A planted error, which the random walks must find.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Bug {
    StandbyIgnoresItsOwnLock,
    WitnessExpiresEarly,
    SourceCountsFromTheResponse,
    SourceIgnoresDrift,
    SourceTrustsAnUnacknowledgedLock,
}

/// The traffic that is lost, and the delay of responses. Plans and locks differ when the source has no leader.
#[derive(Clone, Copy, Debug, Default)]
struct Faults {
    plans: bool,
    standby_lock: bool,
    witness_lock: bool,
    questions: bool,
    delay_s: u64,
}

const NONE: Faults =
    Faults { plans: false, standby_lock: false, witness_lock: false, questions: false, delay_s: 0 };
const ISOLATED: Faults = Faults { plans: true, standby_lock: true, witness_lock: true, ..NONE };

#[derive(Clone)]
enum Response {
    Renewed { requested_ms: u64 },
    Acquired(LeaseReport),
    Expired(Locks),
}

#[derive(Clone)]
struct Trio {
    sites: Sites,
    witness: World,
    bug: Option<Bug>,
    /// Each with its arrival. These times are by the source's clock.
    responses: Vec<(u64, Response)>,
    guests_end_ms: u64,
}

fn lock() -> LockKey {
    (project(), Locks::name(id(70), &project()))
}

fn held(world: &World) -> Option<Fence> {
    world.state.locks.get(&lock()).map(|it| it.holder.fence)
}

impl Trio {
    fn new() -> Trio {
        let (mut sites, mut provider) = (Sites::new(), create_provider(2, "witness", &[12]));
        if let ProviderCommand::Create { kind, account, zones, .. } = &mut provider {
            (*kind, *account, zones[0].region) =
                (name("novacron"), "third".to_owned(), "default".to_owned());
        }
        for world in &mut sites.worlds {
            send(world, Command::Provider(provider.clone())).unwrap();
            let (host, fence) = (id(1), world.state.hosts[&id(1)].fence);
            send(
                world,
                Command::Host(HostCommand::Fencing { host, fence, fencing: Fencing::Watchdog }),
            )
            .unwrap();
        }
        let mut trio = Trio {
            sites,
            witness: World::new(),
            bug: None,
            responses: Vec::new(),
            guests_end_ms: 0,
        };
        trio.set(Some(Witness { provider: id(2), project: project(), ttl_s: TTL_S }));
        trio.pass(6, NONE).unwrap();
        for World { state, .. } in &trio.sites.worlds {
            assert_eq!(state.witness_fault(&state.standbys[&project()]), None);
        }
        trio
    }

    fn set(&mut self, witness: Option<Witness>) {
        self.sites.ask(0, StandbyCommand::Set(project(), other_site(), rules(), witness)).unwrap();
    }

    fn now_ms(&self) -> u64 {
        self.sites.worlds[0].now_ms
    }

    /// Does what the source's leader does for one lock.
    fn renew(&mut self, grantor: Grantor) -> Option<Response> {
        let (row, requested_ms) =
            (self.sites.worlds[0].state.standbys[&project()].clone(), self.now_ms());
        let world =
            if grantor == Grantor::Witness { &mut self.witness } else { &mut self.sites.worlds[1] };
        let fence = row.lease()?.claim.locks.at(grantor);
        if send(world, Command::Lock(LockCommand::Renew { lock: lock(), fence })).is_ok() {
            let is_trusted = fence == row.lease()?.locks.at(grantor)
                || self.bug == Some(Bug::SourceTrustsAnUnacknowledgedLock);
            return is_trusted.then_some(Response::Renewed { requested_ms });
        }
        let (ticket, owner) = (new_id(), "source".to_owned());
        _ = send(
            world,
            Command::Lock(LockCommand::Acquire {
                lock: lock(),
                ticket,
                owner,
                ttl_ms: TTL_MS,
                wait_ms: 0,
            }),
        );
        Some(Response::Acquired(LeaseReport::Acquired(
            row.grantor(grantor)?.0,
            held(world)?,
            TTL_S,
        )))
    }

    /// Does what the standby site's leader does.
    fn ask_witness(&self) -> Option<Response> {
        let inbound = self.sites.worlds[1].state.standbys[&project()].inbound.as_ref()?;
        let locks = inbound.plan.claim.as_ref()?.locks;
        (held(&self.witness) != Some(locks.witness)).then_some(Response::Expired(locks))
    }

    fn receive(&mut self, response: Response) {
        let (at, command) = match response {
            Response::Renewed { requested_ms } => {
                self.guests_end_ms = self.guests_end_ms.max(match self.bug {
                    Some(Bug::SourceCountsFromTheResponse) => self.now_ms() + TTL_MS * 9 / 10,
                    Some(Bug::SourceIgnoresDrift) => requested_ms + TTL_MS,
                    _ => requested_ms + TTL_MS * 9 / 10,
                });
                let state = &self.sites.worlds[0].state;
                if state
                    .vms
                    .values()
                    .all(|vm| state.needs_site_lease(vm) || !state.is_claimable(vm))
                {
                    return;
                }
                let fence = state.hosts[&id(1)].fence;
                (
                    0,
                    StandbyCommand::Lease(
                        project(),
                        LeaseReport::Guarded(id(1), fence, vec![id(1), id(2)]),
                    ),
                )
            }
            Response::Acquired(report) => (0, StandbyCommand::Lease(project(), report)),
            Response::Expired(locks) => {
                if self.bug == Some(Bug::StandbyIgnoresItsOwnLock)
                    && let Some(fence) = held(&self.sites.worlds[1])
                {
                    let mut without = self.sites.worlds[1].clone();
                    send(&mut without, Command::Lock(LockCommand::Release { lock: lock(), fence }))
                        .unwrap();
                    if without.state.awaits_witness(&without.state.standbys[&project()]) {
                        self.sites.worlds[1] = without;
                    }
                }
                (1, StandbyCommand::Witnessed(project(), WitnessReport::Expired(locks)))
            }
        };
        self.sites.ask(at, command).unwrap();
    }

    /// Whether each site may run a guest.
    fn running(&self) -> [bool; 2] {
        let [source, standby] = self.sites.worlds.each_ref().map(|it| &it.state);
        let is_free =
            source.vms.values().any(|vm| vm.passive().is_none() && !source.needs_site_lease(vm));
        [
            self.sites.serves(0) && (is_free || self.now_ms() < self.guests_end_ms),
            standby.vms.values().any(|vm| vm.passive().is_none()),
        ]
    }

    fn pass(&mut self, seconds: u32, faults: Faults) -> Result<(), String> {
        self.sites.is_cut = faults.plans;
        for _ in 0..seconds {
            self.sites.worlds[1].now_ms += 111;
            self.witness.tick(if self.bug == Some(Bug::WitnessExpiresEarly) {
                2_000
            } else {
                1_111
            });
            [1, 0].into_iter().for_each(|at| self.sites.work(at));
            let new = [
                (!faults.standby_lock).then(|| self.renew(Grantor::Standby)),
                (!faults.witness_lock).then(|| self.renew(Grantor::Witness)),
                (!faults.questions).then(|| self.ask_witness()),
            ];
            let now_ms = self.now_ms();
            self.responses.extend(
                new.into_iter().filter_map(|it| Some((now_ms + faults.delay_s * 1_000, it??))),
            );
            for (_, response) in
                self.responses.extract_if(.., |it| it.0 <= now_ms).collect::<Vec<_>>()
            {
                self.receive(response);
            }
            if self.running() == [true; 2] {
                return Err(format!("the project runs at both sites under {faults:?}"));
            }
        }
        Ok(())
    }
}

#[test]
fn project_runs_at_the_site_that_reaches_another_cluster() {
    let start = Trio::new();
    for (faults, expected) in [
        (Faults { witness_lock: false, ..ISOLATED }, [true, false]),
        (Faults { witness_lock: true, questions: true, ..NONE }, [true, false]),
        (Faults { standby_lock: false, ..ISOLATED }, [true, false]),
        (ISOLATED, [false, true]),
        (Faults { questions: true, ..ISOLATED }, [false, false]),
    ] {
        let mut trio = start.clone();
        trio.pass(TTL_S + 2, faults).unwrap();
        assert_eq!(trio.running(), expected, "{faults:?}");
        trio.pass(10, NONE).unwrap();
        assert_eq!(trio.running(), [!expected[1], expected[1]], "after {faults:?}");
    }
}

#[test]
fn removed_witness_counts_until_the_standby_site_knows() {
    for (seconds_with_link, expected) in [(0, [false, true]), (2, [true, false])] {
        let mut trio = Trio::new();
        trio.set(None);
        trio.pass(seconds_with_link, NONE).unwrap();
        trio.pass(TTL_S + 2, ISOLATED).unwrap();
        assert_eq!(trio.running(), expected);
    }
}

#[test]
#[ignore = "long: many random walks"]
fn random_walks_find_two_running_sites_only_with_a_planted_error() {
    let lost = [0.85, 0.65, 0.65, 0.15].map(proptest::bool::weighted);
    let faults = (lost, prop_oneof![Just(0), 0..12_u64]).prop_map(
        |([plans, standby_lock, witness_lock, questions], delay_s)| Faults {
            plans,
            standby_lock,
            witness_lock,
            questions,
            delay_s,
        },
    );
    let (start, phases) = (Trio::new(), proptest::collection::vec((8..28_u32, faults), 4));
    let search = |bug| {
        first_violation(24, &phases, |phases| {
            let mut trio = Trio { bug, ..start.clone() };
            phases.into_iter().try_for_each(|(seconds, faults)| trio.pass(seconds, faults))?;
            trio.pass(8, NONE)?;
            assert!(bug.is_some() || trio.running().contains(&true), "the project runs nowhere");
            Ok(())
        })
    };
    assert_eq!(search(None), None);
    for bug in [
        Bug::StandbyIgnoresItsOwnLock,
        Bug::WitnessExpiresEarly,
        Bug::SourceCountsFromTheResponse,
        Bug::SourceIgnoresDrift,
        Bug::SourceTrustsAnUnacknowledgedLock,
    ] {
        assert!(search(Some(bug)).is_some(), "{bug:?}");
    }
}
