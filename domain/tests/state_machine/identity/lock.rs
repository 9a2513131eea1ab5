//! Locks: holders, waiters, expiry and fences.
//!
//! A client acquires a lock with a ticket, the id of its attempt. Each holder gets a fence, a number higher than all
//! earlier ones, and needs it to renew or release. `world.now_ms` is the time of the next command; `tick(ms)` advances
//! it and also processes expiries.

use novacron_domain::{
    Fence,
    envelope::{Command, Outcome},
    id::TicketId,
    lock::{LockCommand, LockKey},
    rejected::{Reason, Rejected},
};

use crate::world::{World, id, name};

fn lock_key() -> LockKey {
    (name("default"), name("disk"))
}

/// Acquires the lock for `ttl_ms`. If it is held, queues for up to `wait_ms`; 0: fails at once.
fn acquire(
    world: &mut World,
    ticket: u128,
    ttl_ms: u64,
    wait_ms: u64,
) -> Result<Outcome, Rejected> {
    let (lock, ticket, owner) = (lock_key(), id(ticket), format!("owner-{ticket}"));
    world.apply_as_admin(Command::Lock(LockCommand::Acquire {
        lock,
        ticket,
        owner,
        ttl_ms,
        wait_ms,
    }))
}

fn renew(world: &mut World, fence: Fence) -> Result<Outcome, Rejected> {
    world.apply_as_admin(Command::Lock(LockCommand::Renew { lock: lock_key(), fence }))
}

fn release(world: &mut World, fence: Fence) -> Result<Outcome, Rejected> {
    world.apply_as_admin(Command::Lock(LockCommand::Release { lock: lock_key(), fence }))
}

/// The ticket and fence of the current holder.
fn holder(world: &World) -> Option<(TicketId, Fence)> {
    let lock = world.state.locks.get(&lock_key())?;
    Some((lock.holder.ticket, lock.holder.fence))
}

#[test]
fn lock_passes_to_each_waiter_with_a_higher_fence() {
    let mut world = World::new();
    acquire(&mut world, 1, 10_000, 0).unwrap();
    let (ticket, first) = holder(&world).unwrap();
    assert_eq!(ticket, id(1));
    assert_eq!(acquire(&mut world, 2, 10_000, 0).unwrap_err().reason, Reason::LockHeld);
    for waiter in [3, 4, 5] {
        acquire(&mut world, waiter, 10_000, 60_000).unwrap();
    }

    // A renewal extends the lock. On expiry it passes to the first waiter.
    world.now_ms += 9_000;
    renew(&mut world, first).unwrap();
    world.tick(9_000);
    assert_eq!(holder(&world).unwrap().0, id(1));
    world.tick(2_000);
    let (ticket, second) = holder(&world).unwrap();
    assert_eq!(ticket, id(3));
    assert!(second > first);

    // The previous holder can neither renew nor release it.
    assert_eq!(renew(&mut world, first).unwrap_err().reason, Reason::Fenced);
    assert_eq!(release(&mut world, first).unwrap_err().reason, Reason::Fenced);
    assert_eq!(holder(&world).unwrap(), (id(3), second));

    release(&mut world, second).unwrap();
    let (ticket, third) = holder(&world).unwrap();
    assert_eq!(ticket, id(4));
    assert!(third > second);
    // An expired lock cannot be renewed, even before the next tick.
    world.now_ms += 10_001;
    assert_eq!(renew(&mut world, third).unwrap_err().reason, Reason::Fenced);
    world.tick(0);
    assert_eq!(holder(&world).unwrap().0, id(5));
    world.tick(10_001);
    assert_eq!(holder(&world), None);
    acquire(&mut world, 6, 10_000, 0).unwrap();
    assert!(holder(&world).unwrap().1 > third);
}

#[test]
fn waiter_that_timed_out_is_skipped() {
    let mut world = World::new();
    acquire(&mut world, 1, 20_000, 0).unwrap();
    acquire(&mut world, 2, 10_000, 5_000).unwrap();
    acquire(&mut world, 3, 10_000, 60_000).unwrap();
    world.tick(6_000);
    assert_eq!(world.state.locks[&lock_key()].waiters.len(), 1);
    world.tick(15_000);
    assert_eq!(holder(&world).unwrap().0, id(3));
}

#[test]
fn refusal_lists_every_invalid_field() {
    let mut world = World::new();
    let lock = LockCommand::Acquire {
        lock: lock_key(),
        ticket: id(1),
        owner: String::new(),
        ttl_ms: 1,
        wait_ms: u64::MAX,
    };
    let refused = world.apply_as_admin(Command::Lock(lock)).unwrap_err();
    let fields: Vec<&str> = refused.violations.iter().map(|found| found.field.as_str()).collect();
    assert_eq!(fields, ["ttl_ms", "wait_ms", "owner"]);
}
