//! Drives Raft's timers. openraft ticks 30 times a second on every node to check whether a heartbeat or an election is
//! due, and each tick wakes the machine. This module triggers the leader's heartbeats itself, and enables the tick only
//! on a node that has lost contact with the leader, since no other starts an election.

use std::{sync::Arc, time::Duration};

use openraft::async_runtime::WatchReceiver as _;
use tokio::sync::watch;

use super::{Core, Timing};

/// A node's role, as far as it affects the timers.
#[derive(Clone, Copy, Debug)]
enum Role {
    /// The leader of a group with other members.
    Leader,
    /// The leader and only member.
    SoleMember,
    /// Not the leader. Holds the time since the last message from one.
    Follower(Duration),
}

/// The timer actions for a role.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct TimerActions {
    heartbeat: bool,
    /// Whether to enable openraft's tick.
    ticks: bool,
    /// Time until the next check, unless the role changes first.
    next_check: Duration,
}

/// Triggers heartbeats and switches openraft's tick on and off, until the node stops.
pub(super) async fn drive(core: Arc<Core>, mut stopped: watch::Receiver<bool>) {
    let mut changes = core.raft.server_metrics();
    loop {
        changes.borrow_and_update();
        let due = due(core.role(), &core.timing);
        core.raft.runtime_config().tick(due.ticks);
        // Fails if Raft has stopped.
        if due.heartbeat && core.raft.trigger().heartbeat().await.is_err() {
            return;
        }
        tokio::select! {
            () = tokio::time::sleep(due.next_check) => {}
            changed = changes.changed() => if changed.is_err() { return },
            _ = stopped.wait_for(|stopped| *stopped) => return,
        }
    }
}

fn due(role: Role, timing: &Timing) -> TimerActions {
    let heartbeats = Duration::from_millis(timing.heartbeat_ms);
    match role {
        Role::Leader => TimerActions { heartbeat: true, ticks: false, next_check: heartbeats },
        Role::SoleMember => {
            TimerActions { heartbeat: false, ticks: false, next_check: Duration::MAX }
        }
        Role::Follower(since_contact) => {
            // No election is due sooner.
            let left = Duration::from_millis(timing.election_ms_min).saturating_sub(since_contact);
            let ticks = left.is_zero();
            TimerActions {
                heartbeat: false,
                ticks,
                next_check: if ticks { heartbeats } else { left },
            }
        }
    }
}

impl Core {
    fn role(&self) -> Role {
        let metrics = self.raft.server_metrics();
        let metrics = metrics.borrow_watched();
        let mut nodes = metrics.membership_config.membership().nodes();
        match metrics.state == openraft::ServerState::Leader {
            true if nodes.all(|(node, _)| *node == self.me.node) => Role::SoleMember,
            true => Role::Leader,
            false => Role::Follower(self.since_leader_contact()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn raft_ticks_only_without_leader_contact() {
        let timing = Timing { heartbeat_ms: 100, election_ms_min: 300, ..Timing::default() };
        let silent = |ms| Role::Follower(Duration::from_millis(ms));
        // Role, heartbeat due, tick enabled, and time until the next check.
        for (role, heartbeat, ticks, next_ms) in [
            (Role::Leader, true, false, Some(100)),
            (Role::SoleMember, false, false, None),
            (silent(0), false, false, Some(300)),
            (silent(299), false, false, Some(1)),
            (silent(300), false, true, Some(100)),
            (silent(1_000_000), false, true, Some(100)),
        ] {
            let next_check = next_ms.map_or(Duration::MAX, Duration::from_millis);
            assert_eq!(
                due(role, &timing),
                TimerActions { heartbeat, ticks, next_check },
                "{role:?}"
            );
        }
    }
}
