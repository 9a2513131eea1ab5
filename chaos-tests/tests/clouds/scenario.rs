//! Scenarios with responses that users of the real clouds have reported, each with the expected outcome for a VM. A
//! scenario ends only once its response was given. The other VMs keep running meanwhile.

pub mod aws;
mod credentials;
mod hetzner;
mod proxmox;
mod refused;

use std::time::Duration;

use eventually::Wait;
use serde_json::Value;

use super::{cloud::Cloud, run::Run, script::Rule};

pub use credentials::refused_for_long;

const POLL_INTERVAL: Duration = Duration::from_secs(3);

/// Runs the scenarios that can overlap.
pub async fn run_all(run: &Run) {
    tokio::join!(
        credentials::refused_once(run),
        refused::launches_refused(run),
        aws::terminated_at_launch(run),
        aws::stopped_and_restarted(run),
        hetzner::resized_and_reset(run),
        proxmox::run_all(run),
    );
}

/// The VM of a scenario.
struct Vm<'a> {
    run: &'a Run,
    cloud: &'a Cloud,
    name: String,
}

impl<'a> Vm<'a> {
    /// Names a VM that does not exist yet.
    fn new(run: &'a Run, cloud: &str, name: &str) -> Vm<'a> {
        Vm { run, cloud: run.cloud(cloud), name: format!("{cloud}-{name}") }
    }

    /// Returns the prefix of its machine's name.
    fn machine_name_prefix(&self) -> String {
        format!("{}-", self.name)
    }

    fn create(&self) {
        self.create_with(&[]);
    }

    fn create_with(&self, options: &[&str]) {
        self.run.create(self.cloud.vendor.name, &self.name, options);
    }

    /// Runs `novacron vm VERB NAME OPTIONS…` and does not wait for the operation.
    fn request(&self, verb: &str, options: &[&str]) {
        self.run.novacron(&[&["vm", verb, &self.name, "--async"], options].concat());
    }

    fn get(&self) -> Value {
        let text = self.run.novacron(&["vm", "get", &self.name, "--output", "json"]);
        serde_json::from_str(&text).unwrap()
    }

    /// Waits until it has this phase and no operation.
    async fn await_phase(&self, phase: &str) -> Value {
        let has_phase = async || {
            let vm = self.get();
            vm["phase"] == phase && vm["operation"].as_str().is_none_or(str::is_empty)
        };
        wait_until(self.run, &format!("{} is {phase}", self.name), has_phase).await;
        self.get()
    }

    /// Waits until a rule has applied.
    async fn await_rule(&self, rule: &Rule, what: &str) {
        wait_until(self.run, &format!("{} gets {what}", self.name), async || rule.count() > 0)
            .await;
    }

    /// Expects the VM to fail with this reason and without a billed machine, and then to start.
    async fn fails_and_recovers(&self, reason: &str) {
        let failed = self.await_phase("failed").await;
        assert!(failed["message"].as_str().unwrap().contains(reason), "{reason}: {failed}");
        assert!(!self.cloud.billed_vms().await.iter().any(|vm| failed["id"] == **vm), "{failed}");
        self.request("start", &[]);
        self.await_phase("running").await;
    }

    async fn delete(&self) {
        self.request("delete", &[]);
        let is_gone =
            async || !self.run.list_resources("vm").iter().any(|vm| vm["name"] == *self.name);
        wait_until(self.run, &format!("{} is deleted", self.name), is_gone).await;
    }
}

async fn wait_until(run: &Run, what: &str, condition: impl AsyncFn() -> bool) {
    let wait = Wait::start().every(POLL_INTERVAL);
    while !condition().await {
        if let Err(error) = wait.try_pause(what).await {
            run.fail(&error.to_string());
        }
    }
    run.log(what);
}
