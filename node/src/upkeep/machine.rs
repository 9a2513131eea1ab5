//! The steps of a maintenance that happen on this node's machine.

use std::{sync::Arc, time::Duration};

use anyhow::Result;
use cli::{CheckStatus, Finding};
use domain::{
    State,
    envelope::Command,
    maintenance::{MaintenanceCommand, Next, Step, Turn},
};
use drivers::pool::Location;

use super::{
    Upkeep, failure, next_second,
    program::{Attempt, Progress},
};
use crate::{config::Config, doctor};

/// How long a new problem of the machine may last before its turn fails, ms. Its services may still be starting.
const PROBLEM_MS: u64 = 120_000;
/// The pause between two checks of a machine that is not ready.
const CHECK_DELAY: Duration = Duration::from_secs(5);

pub(super) async fn run(node: Arc<Upkeep>) {
    // A slow check of the machine must not delay its power-off.
    tokio::join!(super::shutdown::follow(&node), maintain(&node));
}

async fn maintain(node: &Upkeep) {
    loop {
        failure::report("take a step of the maintenance", follow_maintenance(node).await);
        next_second().await;
    }
}

/// Returns this node's turn if the node must end its step, and whether the maintenance is manual.
fn own_turn<'a>(node: &Upkeep, state: &'a State) -> Option<(&'a Turn, bool)> {
    let row = state.running_maintenance()?;
    let turn = row.turns.iter().find(|turn| turn.node == node.store.node())?;
    matches!(turn.step, Step::Inspecting | Step::Running | Step::Checking)
        .then_some((turn, row.options.manual))
}

async fn follow_maintenance(node: &Upkeep) -> Result<()> {
    let propose = async |command| node.store.propose_as_node(Command::Maintenance(command)).await;
    let (view, has_program) = (node.store.view(), !node.options.programs.program.is_empty());
    let row = view.state.nodes.get(&node.store.node());
    if row.is_some_and(|row| row.has_maintenance_program != has_program) {
        propose(MaintenanceCommand::HasProgram(has_program)).await?;
    }
    if own_turn(node, &view.state).is_none() {
        return Ok(());
    }
    let view = node.present().await?;
    let Some((turn, is_manual)) = own_turn(node, &view.state) else { return Ok(()) };
    let attempt = Attempt::new(&node.directory, &format!("{:020}", turn.attempt.as_u64()))?;
    let next = match turn.step == Step::Running {
        true => run_program(node, &attempt, is_manual).await,
        false => check(node, &attempt, turn, view.state.now_ms).await,
    };
    let next = next.unwrap_or_else(|error| Next::Fail(format!("{error:#}")));
    if next != Next::Wait(turn.message.clone()) {
        propose(turn.command(next)).await?;
    } else if turn.step != Step::Running {
        tokio::time::sleep(CHECK_DELAY).await;
    }
    Ok(())
}

fn boot(node: &Upkeep) -> Result<String> {
    Ok(match node.hosts.first() {
        Some(host) => host.boot.to_string(),
        None => std::fs::read_to_string("/proc/sys/kernel/random/boot_id")?,
    })
}

async fn run_program(node: &Upkeep, attempt: &Attempt, is_manual: bool) -> Result<Next> {
    let boot = boot(node)?;
    let program = if is_manual { &[][..] } else { &node.options.programs.program };
    match attempt.progress(&boot).await {
        Progress::NotStarted => {
            anyhow::ensure!(
                is_manual || !program.is_empty(),
                "its cluster.toml names no maintenance.program"
            );
            attempt.start(&boot, program).await?;
        }
        Progress::Running => {}
        Progress::Exited(code) if code != "0" => {
            let output = attempt.path("output");
            return Ok(Next::Fail(format!(
                "the program ended with {code}; see {}",
                output.display()
            )));
        }
        Progress::Exited(_) | Progress::Rebooted => return Ok(Next::Continue),
    }
    Ok(Next::Wait(if is_manual { "reboot the machine now" } else { "its program runs" }.to_owned()))
}

/// Checks the machine. Before the program its problems are recorded; after it, there must be no others.
async fn check(node: &Upkeep, attempt: &Attempt, turn: &Turn, now_ms: u64) -> Result<Next> {
    // After a timeout, an admin may have continued. The program could then reboot the machine under its guests.
    if let Some(output) = attempt.any_running(&boot(node)?) {
        return Ok(Next::Wait(format!(
            "a program still runs; wait, or end it; see {}",
            output.display()
        )));
    }
    let Some(file) = &node.options.config_file else { return Ok(Next::Continue) };
    let config = Config::read(file)?.with_cluster_pools();
    if let Some(problem) = tokio::task::spawn_blocking(move || ceph_problem(&config)).await? {
        return Ok(Next::Wait(problem));
    }
    let mut problems = doctor::check_all(file, Err(String::new())).await;
    problems.retain(|finding| finding.verdict == CheckStatus::Bad);
    if turn.step == Step::Inspecting {
        attempt.write(
            "problems",
            &problems.iter().map(|it| it.check.clone() + "\n").collect::<String>(),
        )?;
        attempt.remove_old();
        return Ok(Next::Continue);
    }
    let before = attempt.read("problems").unwrap_or_default();
    let new = problems.into_iter().find(|it| before.lines().all(|check| check != it.check));
    let Some(Finding { check, found, .. }) = new else { return Ok(Next::Continue) };
    Ok(match now_ms < turn.since_ms + PROBLEM_MS {
        true => Next::Wait(format!("`novacron doctor` has a new problem in {check}")),
        false => Next::Fail(format!("`novacron doctor` has a new problem in {check}: {found}")),
    })
}

/// Names a Ceph pool of this machine whose data lacks copies. The machine may hold some of them.
fn ceph_problem(config: &Config) -> Option<String> {
    config.host.iter().flat_map(|host| &host.pools).find_map(|(name, location)| {
        let Ok(Location::Rbd(pool)) = location.parse() else { return None };
        let status = pool.run("ceph", &["status", "--format=json"], Duration::from_secs(30));
        match status.map(|text| unclean_groups(&text)) {
            Ok(Some(0)) => None,
            Ok(Some(count)) => {
                Some(format!("pool {name}: {count} of Ceph's placement groups are not clean"))
            }
            Ok(None) | Err(_) => Some(format!("pool {name}: `ceph status` fails")),
        }
    })
}

/// Counts the placement groups in `ceph status` that are not both active and clean.
fn unclean_groups(status: &str) -> Option<u64> {
    let status: serde_json::Value = serde_json::from_str(status).ok()?;
    let counts = status["pgmap"]["pgs_by_state"].as_array()?.iter().map(|group| {
        let states: Vec<&str> = group["state_name"].as_str()?.split('+').collect();
        let is_clean =
            states.contains(&"active") && states.contains(&"clean") && !states.contains(&"stale");
        if is_clean { Some(0) } else { group["count"].as_u64() }
    });
    counts.sum()
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_active_and_clean_placement_groups_are_healthy() {
        for (state, expected) in [
            ("active+clean", 0),
            ("active+clean+scrubbing+deep", 0),
            ("active+undersized+degraded", 7),
            ("stale+active+clean", 7),
            ("peering", 7),
        ] {
            let status = serde_json::json!({ "pgmap": { "pgs_by_state": [{ "state_name": state, "count": 7 }] } });
            assert_eq!(super::unclean_groups(&status.to_string()), Some(expected), "{state}");
        }
        assert_eq!(super::unclean_groups("{}"), None);
    }
}
