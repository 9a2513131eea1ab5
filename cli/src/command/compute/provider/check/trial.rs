//! The checks with a rented VM, from its creation to its deletion.

use std::{collections::BTreeSet, time::Duration};

use client::v1::{self, hosts_client::HostsClient, vms_client::VmsClient};
use tokio::time::{Instant, timeout_at};
use tonic::Code;

use super::{
    LIFETIME, guest,
    nesting::Answer,
    plan::{Plan, end_of_vm, join_distinct},
    report::{Observation, Report, Step},
};
use crate::{Session, call, wait::Wait};

/// The end of the VM's lifetime that is kept for its deletion.
const CLEANUP_TIME: Duration = Duration::from_secs(2 * 60);
/// How long a listing of the cloud may lag, or fail.
const LISTING_TIMEOUT: Duration = Duration::from_secs(2 * 60);
const CONSOLE_PAGE_BYTES: u32 = 1 << 20;
const CONSOLE_PAGES_MAX: usize = 16;

/// The remedy for a refusal, whose cause only the cloud's message has.
const REMEDY: &str =
    "remove the cause that the cloud names, such as a missing right or quota, and check again";

/// Both sides are a step's result. `Err` lets `?` end the step early.
type StepResult = Result<Observation, Observation>;

pub(super) struct Trial<'a> {
    session: &'a Session,
    plan: &'a Plan,
    boot_timeout: Duration,
    started: Instant,
    /// The response to the VM's creation, once the cluster has accepted it.
    creation: Option<v1::Outcome>,
    may_exist: bool,
    has_run: bool,
    /// The boots that have answered. Empty if the guest cannot be observed.
    boot_ids: BTreeSet<String>,
}

impl<'a> Trial<'a> {
    pub(super) fn new(session: &'a Session, plan: &'a Plan, boot_timeout: Duration) -> Trial<'a> {
        Trial {
            session,
            plan,
            boot_timeout,
            started: Instant::now(),
            creation: None,
            may_exist: false,
            has_run: false,
            boot_ids: BTreeSet::new(),
        }
    }

    pub(super) const fn may_exist(&self) -> bool {
        self.may_exist
    }

    pub(super) async fn request_vm(&mut self) -> Result<(), Observation> {
        let spec = v1::VmSpec { until: end_of_vm(self.session).await?, ..self.plan.spec.clone() };
        let request = v1::CreateVmRequest {
            mutation: self.session.client.new_mutation().await?,
            project: self.plan.project.clone(),
            name: self.plan.name.clone(),
            spec: Some(spec),
            ..Default::default()
        };

        let response = call!(self.session, VmsClient, create_vm, request).await;
        self.may_exist = !matches!(response, Err(client::Error::Refused(_)));
        self.creation = Some(response?);
        Ok(())
    }

    /// Runs the steps until one leaves the machine in an unknown state.
    pub(super) async fn run_steps(&mut self, report: &mut Report) {
        let deadline = self.started + LIFETIME.saturating_sub(CLEANUP_TIME);
        for &step in Step::WITH_VM.iter().filter(|step| step.applies(self.plan.is_for_host())) {
            let started = self.announce(step);
            let Ok(result) = timeout_at(deadline, self.run_step(step)).await else {
                let late = Observation::failed("it did not finish before the VM's end");
                report.record(step, started, late.with_reason("TIMEOUT"));
                return;
            };

            let (Ok(observation) | Err(observation)) = result;
            let must_end = observation.is_failure() && !step.only_reads();
            report.record(step, started, observation);
            if must_end {
                return;
            }
        }
    }

    /// Deletes the VM, and looks for what it has left behind.
    pub(super) async fn clean_up(&mut self, report: &mut Report) {
        if !self.may_exist {
            return;
        }

        for &step in Step::CLEANUP {
            let started = self.announce(step);
            let (Ok(observation) | Err(observation)) = self.run_step(step).await;
            report.record(step, started, observation);
        }
    }

    fn announce(&self, step: Step) -> Instant {
        self.session.hint(&format!("checking: {}", step.name()));
        Instant::now()
    }

    async fn run_step(&mut self, step: Step) -> StepResult {
        match step {
            Step::Create => self.create().await,
            Step::Tags => self.tags().await,
            Step::UserData => self.user_data().await,
            Step::Tunnel => self.tunnel().await,
            Step::Kvm => Ok(self.nesting().await?.kvm()),
            Step::Cpu => self.cpu().await,
            Step::Reboot => self.reboot().await,
            Step::Stop => self.stop().await,
            Step::Start => self.start().await,
            Step::Resize => self.resize().await,
            Step::Delete => self.delete().await,
            Step::NoOrphan => self.no_orphan().await,
            Step::Login
            | Step::Zones
            | Step::Prices
            | Step::Project
            | Step::Image
            | Step::Limits => Ok(Observation::not_checked("it needs no VM")),
        }
    }

    async fn create(&mut self) -> StepResult {
        let creation = self.creation.clone().unwrap_or_default();
        let vm = self.await_phase(&creation, "running", "the machine was not created").await?;

        let rental = vm.rental.filter(|rental| rental.provider == self.plan.provider.name);
        let rental =
            rental.ok_or_else(|| Observation::failed("the VM does not run at this provider"))?;
        self.has_run = true;
        Ok(Observation::passed(format!("a {} runs", rental.machine)))
    }

    /// The driver takes a guest's addresses from the cloud's listing, where only the tags identify the machine.
    async fn tags(&self) -> StepResult {
        let wait = Wait::start(LISTING_TIMEOUT.min(self.session.timeout));
        loop {
            let vm = self.get_vm().await?;
            let is_from_cluster = |address: &String| {
                *address == vm.external_address
                    || vm
                        .nic_addresses
                        .iter()
                        .any(|nic| nic.ipv4 == *address || nic.ipv6 == *address)
            };
            if !vm.addresses.iter().all(is_from_cluster) {
                return Ok(Observation::passed("the cloud lists the machine with its tags"));
            }

            if self.is_foreign_in(&vm.host).await.unwrap_or(false) {
                return Err(Observation::failed("the cloud lists the machine without its tags")
                    .with_remedy("allow the credentials to set tags"));
            }
            if !wait.pause().await {
                return Ok(Observation::not_checked(
                    "the cloud has listed no address of the machine",
                ));
            }
        }
    }

    async fn user_data(&mut self) -> StepResult {
        if let Some(obstacle) = guest::obstacle(&self.plan.provider) {
            return Ok(Observation::not_checked(obstacle));
        }

        self.await_boot("the guest has not run its user data").await?;
        Ok(Observation::passed("the guest has answered on its console"))
    }

    async fn tunnel(&self) -> StepResult {
        let wait = Wait::start(self.boot_timeout);
        loop {
            let vm = self.get_vm().await?;
            let Some(tunnel) = vm.tunnel else {
                return Ok(Observation::not_checked("the VM is on no network; add --nic"));
            };

            // A gate needs some attempts to find that an agent is missing, so only a response proves it.
            if tunnel.status == "up" && self.agent_responds().await {
                return Ok(Observation::passed("a gate reaches the machine and its guest's agent"));
            }
            if tunnel.status == "up" && self.is_simulated(&tunnel.gate).await {
                return Ok(Observation::not_checked(
                    "its gate is a simulated host, which carries no packets",
                ));
            }
            if !wait.pause().await {
                let found = match tunnel.status.as_str() {
                    "down" => "no gate reaches the machine on UDP port 4792",
                    _ => "a gate reaches the machine, but not its guest's agent",
                };
                return Err(Observation::failed(found)
                    .with_reason("TIMEOUT")
                    .with_remedy(vm.message));
            }
        }
    }

    async fn nesting(&self) -> Result<Answer, Observation> {
        if self.boot_ids.is_empty() {
            return Err(Observation::not_checked("it needs an answer of the guest"));
        }

        let answer = Answer::find(&self.console_log().await?, &self.plan.word);
        answer.ok_or_else(|| {
            Observation::failed("the guest has not tried KVM").with_remedy("use an image of Debian")
        })
    }

    async fn cpu(&self) -> StepResult {
        let answer = self.nesting().await?;

        let page = v1::Page { page_size: 1000, ..Default::default() };
        let request = v1::ListHostsRequest { page: Some(page), freshness: None };
        Ok(answer.cpu(&call!(self.session, HostsClient, list_hosts, request).await?.hosts))
    }

    async fn is_simulated(&self, host: &str) -> bool {
        let request = v1::GetHostRequest { host: host.to_owned(), ..Default::default() };
        let host = call!(self.session, HostsClient, get_host, request).await;
        host.is_ok_and(|host| host.driver == "simulator")
    }

    async fn agent_responds(&self) -> bool {
        let request = v1::GetVmUsageRequest {
            project: self.plan.project.clone(),
            vm: self.plan.name.clone(),
        };
        call!(self.session, VmsClient, get_vm_usage, request).await.is_ok()
    }

    async fn reboot(&mut self) -> StepResult {
        self.reboot_vm("the machine was not rebooted").await?;

        // A machine that reboots in place is listed as running throughout.
        if self.boot_ids.is_empty() {
            let found = "the cloud has accepted it, but only an answer of the guest would prove it";
            return Ok(Observation::not_checked(found));
        }
        self.await_boot("the guest has not booted again").await?;
        Ok(Observation::passed("the guest has booted again"))
    }

    async fn stop(&self) -> StepResult {
        let request = v1::StopVmRequest {
            mutation: self.session.client.new_mutation().await?,
            project: self.plan.project.clone(),
            vm: self.plan.name.clone(),
            force: false,
        };
        let outcome = call!(self.session, VmsClient, stop_vm, request).await?;

        self.await_phase(&outcome, "stopped", "the machine was not stopped").await?;
        Ok(Observation::passed("the cloud reports the machine as stopped"))
    }

    async fn start(&mut self) -> StepResult {
        let request = v1::VmActionRequest {
            mutation: self.session.client.new_mutation().await?,
            project: self.plan.project.clone(),
            vm: self.plan.name.clone(),
        };
        let outcome = call!(self.session, VmsClient, start_vm, request).await?;

        self.await_phase(&outcome, "running", "the machine was not started").await?;
        if !self.boot_ids.is_empty() {
            self.await_boot("the machine runs, but its guest has not booted").await?;
        }
        Ok(Observation::passed("the cloud reports the machine as running"))
    }

    async fn resize(&mut self) -> StepResult {
        let plan = self.plan;
        let larger = plan.larger.as_ref().map_err(Observation::clone)?;

        // The price is fixed, but not the type: the cluster knows which ones the machine's disk allows.
        let mut spec = self.get_vm().await?.spec.unwrap_or_default();
        spec.memory_mib = larger.memory_mib;
        let rent = spec.rent.get_or_insert_default();
        rent.machine.clear();
        rent.price_max_micros_per_hour = larger.price_micros_per_hour;

        let request = v1::UpdateVmRequest {
            mutation: self.session.client.new_mutation().await?,
            project: plan.project.clone(),
            vm: plan.name.clone(),
            spec: Some(spec),
            ..Default::default()
        };
        let outcome = match call!(self.session, VmsClient, update_vm, request).await {
            Err(error @ client::Error::Refused(_)) => {
                let found = "the cluster allows no larger machine";
                return Ok(Observation::not_checked(found).with_error(&error));
            }
            outcome => outcome?,
        };

        let failure = "the machine was not resized";
        self.await_operation(&outcome, failure).await?;
        let vm = self.reboot_vm(failure).await?;

        // If the cloud refuses the new type, the guest starts on the old one.
        let machine_type = vm.rental.unwrap_or_default().machine;
        if vm.restart_needed || machine_type == plan.first.machine_type {
            return Err(Observation::failed(failure).with_message(vm.message).with_remedy(REMEDY));
        }
        if !self.boot_ids.is_empty() {
            self.await_boot("the machine was resized, but its guest has not booted").await?;
        }
        Ok(Observation::passed(format!("the machine runs as a {machine_type}")))
    }

    async fn delete(&mut self) -> StepResult {
        let Plan { name, project, .. } = self.plan;
        let outcome = match self.request_deletion().await {
            Ok(outcome) => outcome,
            Err(error) if error.code() == Some(Code::NotFound) => {
                // A creation without a response may still arrive.
                self.may_exist = self.creation.is_none();
                return Ok(Observation::not_checked("there was no VM to delete"));
            }
            Err(error) => {
                return Err(Observation::from(error).with_remedy(format!(
                    "the machine costs money until the VM's end, or `novacron vm delete {name} --project {project}`"
                )));
            }
        };

        if let Err(failure) = self.await_operation(&outcome, "the machine was not deleted").await {
            return Err(failure.with_remedy(format!(
                "the machine may still cost money: delete {name} at the cloud, or remove the cause and, if the deletion \
                 is stuck, run `novacron operation retry {}`",
                outcome.operation
            )));
        }

        self.may_exist = false;
        Ok(match self.has_run {
            true => Observation::passed("the cloud reports the machine as deleted"),
            false => Observation::not_checked("the VM is deleted, but no machine had run"),
        })
    }

    async fn request_deletion(&self) -> Result<v1::Outcome, client::Error> {
        let request = v1::DeleteVmRequest {
            mutation: self.session.client.new_mutation().await?,
            project: self.plan.project.clone(),
            vm: self.plan.name.clone(),
            etag: 0,
            now: true,
        };
        call!(self.session, VmsClient, delete_vm, request).await
    }

    async fn no_orphan(&self) -> StepResult {
        let Some(creation) = self.creation.as_ref().filter(|_| !self.may_exist) else {
            return Ok(Observation::not_checked("the VM may still exist"));
        };

        let wait = Wait::start(LISTING_TIMEOUT.min(self.session.timeout));
        loop {
            match self.find_leftover(&creation.object).await {
                Ok(Some(leftover)) => return Err(leftover),
                Ok(None) => return Ok(Observation::passed("the cloud lists nothing of the VM")),
                Err(_) if wait.pause().await => {}
                Err(error) => {
                    return Err(
                        Observation::failed("the machines cannot be listed").with_error(&error)
                    );
                }
            }
        }
    }

    /// Looks in all zones, since the VM may have tried several.
    async fn find_leftover(&self, vm_id: &str) -> Result<Option<Observation>, client::Error> {
        for v1::Zone { host, .. } in self.plan.zones() {
            let request = v1::ListOrphansRequest { host: host.clone() };
            let orphans = call!(self.session, HostsClient, list_orphans, request).await?.orphans;
            if let Some(orphan) = orphans.into_iter().find(|orphan| orphan.vm == vm_id) {
                let remedy = format!(
                    "the cluster deletes it after 10 minutes; see `novacron host orphans {host}`"
                );
                let failure = Observation::failed("a part of the machine is left");
                return Ok(Some(failure.with_message(orphan.reason).with_remedy(remedy)));
            }

            if self.is_foreign_in(host).await? {
                let remedy = format!(
                    "it costs money until you delete it at the cloud; see {} in `novacron host foreign {host}`",
                    self.plan.name
                );
                let failure = Observation::failed("a machine without tags is left");
                return Ok(Some(failure.with_remedy(remedy)));
            }
        }
        Ok(None)
    }

    /// Whether a zone has a machine with the VM's name that the cluster does not recognise as its own.
    async fn is_foreign_in(&self, host: &str) -> Result<bool, client::Error> {
        let request = v1::ListForeignVmsRequest { host: host.to_owned() };
        let foreign = call!(self.session, HostsClient, list_foreign_vms, request).await?.vms;
        Ok(foreign.iter().any(|machine| machine.name.contains(&self.plan.name)))
    }

    async fn get_vm(&self) -> Result<v1::Vm, client::Error> {
        let request = v1::GetVmRequest {
            project: self.plan.project.clone(),
            vm: self.plan.name.clone(),
            ..Default::default()
        };
        call!(self.session, VmsClient, get_vm, request).await
    }

    async fn reboot_vm(&self, failure: &str) -> Result<v1::Vm, Observation> {
        let request = v1::RebootVmRequest {
            mutation: self.session.client.new_mutation().await?,
            project: self.plan.project.clone(),
            vm: self.plan.name.clone(),
            force: false,
        };
        let outcome = call!(self.session, VmsClient, reboot_vm, request).await?;
        self.await_phase(&outcome, "running", failure).await
    }

    /// Waits for an operation, and returns the VM if it then has this phase.
    async fn await_phase(
        &self,
        outcome: &v1::Outcome,
        phase: &str,
        failure: &str,
    ) -> Result<v1::Vm, Observation> {
        self.await_operation(outcome, failure).await?;

        let vm = self.get_vm().await?;
        if vm.phase != phase {
            let found = format!("{failure}, and the VM is {}", vm.phase);
            return Err(Observation::failed(found).with_message(vm.message).with_remedy(REMEDY));
        }
        Ok(vm)
    }

    async fn await_operation(
        &self,
        outcome: &v1::Outcome,
        failure: &str,
    ) -> Result<(), Observation> {
        let client = &self.session.client;
        client.record_revision(outcome.revision);
        if outcome.operation.is_empty() {
            return Ok(());
        }

        let mut message = String::new();
        let keep_message = |operation: &v1::Operation| message.clone_from(&operation.message);
        let ended = client.wait(&outcome.operation, self.session.timeout, keep_message).await;
        let observation = match ended {
            Ok(operation) if operation.status == "done" => return Ok(()),
            Ok(operation) => Observation::failed(failure)
                .with_reason(operation.status.to_uppercase())
                .with_remedy(REMEDY),
            Err(client::Error::Timeout(_)) => Observation::failed(format!("{failure} in time"))
                .with_reason("TIMEOUT")
                .with_remedy(format!("{REMEDY}; --timeout waits longer")),
            Err(error) => return Err(error.into()),
        };

        // While a request is repeated, only the VM has the cloud's response.
        let mut cause = self.get_vm().await.map(|vm| vm.message).unwrap_or_default();
        if message.contains(&cause) {
            cause.clear();
        } else if cause.contains(&message) {
            message.clear();
        }
        Err(observation.with_message(join_distinct([message.as_str(), cause.as_str()].into_iter())))
    }

    /// Waits for the answer of a boot that has not answered before.
    async fn await_boot(&mut self, failure: &str) -> Result<(), Observation> {
        let wait = Wait::start(self.boot_timeout);
        loop {
            let log = self.console_log().await;
            if let Ok(log) = &log {
                let known = self.boot_ids.len();
                self.boot_ids.extend(guest::boot_ids(log, &self.plan.word));
                if self.boot_ids.len() > known {
                    return Ok(());
                }
            }
            if wait.pause().await {
                continue;
            }

            return Err(match log {
                Err(error) => Observation::failed("the console log cannot be read")
                    .with_error(&error)
                    .with_remedy(REMEDY),
                Ok(log) if log.trim().is_empty() => Observation::failed("the console log is empty")
                    .with_reason("TIMEOUT")
                    .with_remedy("use an image with a serial console, or a longer --boot-timeout"),
                Ok(_) => Observation::failed(failure)
                    .with_reason("TIMEOUT")
                    .with_remedy("use an image with cloud-init, or a longer --boot-timeout"),
            });
        }
    }

    /// Reads the whole log each time. Clouds keep only its end, so offsets shift.
    async fn console_log(&self) -> Result<String, client::Error> {
        let mut text = String::new();
        let mut offset = 0;
        for _ in 0..CONSOLE_PAGES_MAX {
            let request = v1::GetConsoleLogRequest {
                project: self.plan.project.clone(),
                vm: self.plan.name.clone(),
                offset,
                bytes_max: CONSOLE_PAGE_BYTES,
            };
            let page = call!(self.session, VmsClient, get_console_log, request).await?;

            text.push_str(&page.text);
            if page.next_offset < offset + u64::from(CONSOLE_PAGE_BYTES) {
                break;
            }
            offset = page.next_offset;
        }
        Ok(text)
    }
}
