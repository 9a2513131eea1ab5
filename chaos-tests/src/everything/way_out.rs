//! Checks that the remedies which a site names lead out, while the other clusters are silent for ever.

use std::{collections::BTreeSet, time::Duration};

use anyhow::Result;
use guard::since_boot;
use serde_json::json;
use tokio::time::sleep;

use super::{
    actor::{Actor, RETRY_DELAY},
    api::{rows, text},
    copies::PROJECTS,
    hosts,
};

/// The time for each of the two goals.
const TIMEOUT: Duration = Duration::from_secs(180);
const FAIL_OVER: &str = r#"FailOverStandby {"sourceIsOff":true}"#;

/// Starts all these VMs at the site. Then deletes its standbys, providers and projects.
pub(super) async fn find(mut actor: Actor<'_>, site: &str, vms: &BTreeSet<String>) -> Result<()> {
    actor.set("site", site);
    actor.busy_timeout = Duration::ZERO;
    for is_teardown in [false, true] {
        let end = since_boot() + TIMEOUT;
        loop {
            let left = match is_teardown {
                false => start_vms(&mut actor, site, vms).await?,
                true => tear_down(&mut actor).await?,
            };
            let refusals: BTreeSet<_> = actor.refusals.drain(..).collect();
            if left.is_empty() {
                break;
            }
            if since_boot() > end {
                let refusals: BTreeSet<_> = refusals.into_iter().map(|(_, it)| it).collect();
                actor.run.violation(format!("{site} has no way out: {left:?}; {refusals:?}"));
                return Ok(());
            }
            for (variables, message) in refusals {
                let mut user = actor.fork();
                variables.iter().for_each(|(name, value)| user.set(name, value));
                follow(&mut user, &message).await?;
                actor.refusals.append(&mut user.refusals);
            }
            for project in PROJECTS {
                actor.set("project", project);
                let standby = actor.fetch("GetStandby").await?;
                let problems = format!("{} {}", standby["message"], standby["outbound"]["problem"]);
                follow(&mut actor, &problems).await?;
            }
            sleep(RETRY_DELAY * 2).await;
        }
    }
    Ok(())
}

/// Tries to start the VMs that no host of the site runs, and describes them.
async fn start_vms(
    actor: &mut Actor<'_>,
    site: &str,
    vms: &BTreeSet<String>,
) -> Result<Vec<String>> {
    let (running, mut left) = (hosts::running(actor.run, site)?, Vec::new());
    for project in PROJECTS {
        actor.set("project", project);
        let listed = actor.fetch("ListVms").await?;
        left.extend(listed.is_null().then(|| format!("the VMs of {project} are not listed")));
        for vm in rows(&listed) {
            let [id, name, phase, message] =
                ["id", "name", "phase", "message"].map(|it| text(&vm[it]));
            if vms.contains(&id) && !running.contains(&id) {
                left.push(format!("VM {project}/{name} is {phase}: {message}"));
                actor.set("vm", &name);
                follow(actor, &message).await?;
                // A copy of a VM that the other site ran waits for nothing. The manual has two ways to take it over.
                if phase == "passive"
                    && !message.contains('`')
                    && actor.call(FAIL_OVER, false).await?.is_none()
                {
                    actor.call("ActivateVm", false).await?;
                }
                actor.call("StartVm &", false).await?;
            }
        }
    }
    Ok(left)
}

/// Tries to delete everything, and describes what is left.
async fn tear_down(actor: &mut Actor<'_>) -> Result<Vec<String>> {
    actor.section("teardown").await?;
    let mut left = Vec::new();
    let projects = PROJECTS.map(|it| ("GetProject", "project", it.to_owned()));
    let providers = ["ham".to_owned(), actor.get("other").unwrap_or_default()];
    let providers = providers.map(|it| ("GetProvider", "provider", it));
    for (call, kind, name) in projects.into_iter().chain(providers) {
        if !actor.send(call, json!({kind: name})).await?.has_reason("NOT_FOUND") {
            left.push(format!("{kind} {name} exists"));
        }
    }
    Ok(left)
}

/// Runs the remedies that a text names in backticks.
async fn follow(actor: &mut Actor<'_>, message: &str) -> Result<()> {
    for command in message.split('`').skip(1).step_by(2) {
        let words = command.trim_start_matches("novacron ").split(' ');
        let words: Vec<_> = words.take_while(|it| !it.starts_with('-')).collect();
        let [noun, verb, names @ ..] = &words[..] else { continue };
        if let ("vm" | "provider", Some(name)) = (*noun, names.first()) {
            actor.set(noun, name);
        } else if *noun == "provider" {
            actor.set(noun, &actor.get("other").unwrap_or_default());
        }
        let call = match (*noun, *verb) {
            ("standby", "confirm") => "ConfirmStandby",
            ("standby", "cancel") => "CancelStandby",
            ("standby", "set") => r#"SetStandby {"spec":{"to":"$other/$project"}}"#,
            ("vm", "activate") => "ActivateVm",
            ("provider", "confirm") => "ConfirmProvider",
            _ => continue,
        };
        actor.call(call, false).await?;
    }
    Ok(())
}
