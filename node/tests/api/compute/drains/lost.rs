//! Loses hosts during drains and restores.
//!
//! Host `n` is driven by node `n % NODES`. A drain migrates from a trial's own host to one in `TARGETS`, and a restore
//! the other way. Each step is a kind of operation and the index of the driver call at which it is blocked.

use domain::operation::Kind;
use eventually::until;

use super::{DrainSuite, HOSTS, RequestedOperation, TARGETS, Trial, targets};
use crate::{
    compute::migration::host,
    fault_env::{NODES, host_name, run_concurrently},
    scripted::Fault,
};

impl DrainSuite {
    /// Stops a node and powers off its hosts while driver calls are blocked. Depending on the trial, that loses the
    /// migration's source, its target, or only the leader.
    pub(super) async fn lose_node(
        &mut self,
        steps: &[(Kind, usize)],
        lost: usize,
        lease_expires: bool,
    ) {
        self.env.lab.await_voters(NODES).await;
        // The side of the migration that is on the lost node.
        let sides: &[&str] =
            if lease_expires { &["from", "to"] } else { &["from", "to", "neither"] };
        // Whether a trial loses its own host, or the hosts in `TARGETS` that it uses.
        let loses_own_host =
            |kind, side| (kind == Kind::Drain) == (side == "from") && side != "neither";
        let loses_target =
            |kind, side| (kind == Kind::Drain) == (side == "to") && side != "neither";
        // Unused hosts: [0] on surviving nodes, [1] on the lost node.
        let mut hosts: [Vec<usize>; 2] = [Vec::new(), Vec::new()];
        for number in (0..TARGETS.start).rev() {
            hosts[usize::from(number % NODES == lost)].push(number);
        }
        let mut trials = Vec::new();
        for ((kind, at), side) in
            steps.iter().flat_map(|step| sides.iter().map(move |w| (*step, *w)))
        {
            let number = hosts[usize::from(loses_own_host(kind, side))]
                .pop()
                .expect("each trial has a host");
            let name = if side == "neither" {
                "leader lost".to_owned()
            } else {
                format!("host lost ({side})")
            };
            let trial = Trial { number, ..Trial::new(kind, at, Fault::Holds, &name) };
            trials.push((trial, loses_target(kind, side)));
        }
        let all_trials: Vec<Trial> = trials.iter().map(|(trial, _)| trial.clone()).collect();
        self.create_vms(&all_trials).await;
        self.env.script.hold();
        let is_lost = |host: &str| {
            (0..HOSTS).any(|number| number % NODES == lost && host_name(number) == host)
        };
        let mut requested = Vec::new();
        // Steers each drain to a target on a surviving node or on the lost one, by cordoning the other targets.
        for on_lost_node in [false, true] {
            self.env.set_schedulable(&targets(), |host| is_lost(host) == on_lost_node).await;
            let matching = |kind| {
                trials.iter().filter(move |(trial, loses_target)| {
                    trial.kind == kind && *loses_target == on_lost_node
                })
            };
            self.drain(matching(Kind::Restore).map(|(trial, _)| trial)).await;
            let drains = matching(Kind::Drain).map(|(trial, _)| trial).collect();
            requested.extend(
                run_concurrently(drains, async |trial| {
                    (trial, self.request_operation(trial).await)
                })
                .await,
            );
        }
        let restores = all_trials.iter().filter(|trial| trial.kind == Kind::Restore).collect();
        requested.extend(
            run_concurrently(restores, async |trial| (trial, self.request_operation(trial).await))
                .await,
        );
        self.env.set_schedulable(&targets(), |_| true).await;
        let requested: Vec<(Trial, RequestedOperation)> =
            requested.into_iter().map(|(trial, before)| (trial.clone(), before)).collect();

        self.env.lab.cluster.stop_node(lost).await;
        for number in (0..HOSTS).filter(|number| number % NODES == lost) {
            self.env.script.power_off(&host_name(number));
        }
        self.env.script.release();
        if lease_expires {
            let name = host_name(lost);
            until("the host is lost", async || {
                host(&self.env.client, &name).await.status == "lost"
            })
            .await;
        }
        self.env.lab.cluster.start_node(lost).await.unwrap();
        let this = &*self;
        run_concurrently(requested, async |(trial, before)| this.check(&trial, &before).await)
            .await;
        this.delete_vms(&all_trials).await;
    }
}
