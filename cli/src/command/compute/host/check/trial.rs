//! The steps that prove one host.

use std::time::Duration;

use client::v1::{
    self, hosts_client::HostsClient, images_client::ImagesClient, projects_client::ProjectsClient,
    snapshots_client::SnapshotsClient, vm_backups_client::VmBackupsClient, vms_client::VmsClient,
    volumes_client::VolumesClient,
};
use jiff::Timestamp;
use tokio::time::{Instant, timeout};
use tonic::Code;

use super::{
    calls::{Calls, Failure, PROJECT, StepResult, apply, finding},
    cleanup::{self, name_check},
    guest::Guest,
};
use crate::{
    CheckStatus, Finding, call, command::compute::image, source::canary, wait::Wait, when,
};

/// The time after which the cluster deletes the VMs, and what each other host adds to it.
const LIFETIME: Duration = Duration::from_mins(30);
const LIFETIME_PER_PEER: Duration = Duration::from_mins(2);
/// A merge takes a second. A host needs longer to report one that keeps failing.
const MERGE_TIMEOUT: Duration = Duration::from_mins(3);
/// How long a request is repeated that may fail for a moment.
const RETRY_TIMEOUT: Duration = Duration::from_secs(30);
const MEMORY_MIB: u32 = 64;
const KVM_SIGNATURE: &str = "KVMKVMKVM";

/// The choices that are the same for all hosts.
pub(super) struct Setup {
    pub(super) nic: Option<v1::Nic>,
    pub(super) store: Option<String>,
}

pub(super) struct Trial<'a> {
    calls: &'a Calls<'a>,
    setup: &'a Setup,
    host: &'a v1::Host,
    /// The hosts to migrate to.
    peers: &'a [&'a v1::Host],
    /// The name of its VM, image and volume.
    name: String,
    end: Timestamp,
    has_created_project: bool,
    has_booted: bool,
    /// The disk and the MiB of each number that the guest has written.
    written: Vec<(&'static str, usize, u64)>,
    /// The address of the guest's copy, which stays on the host.
    neighbour: Option<String>,
}

impl<'a> Trial<'a> {
    pub(super) async fn new(
        calls: &'a Calls<'a>,
        setup: &'a Setup,
        host: &'a v1::Host,
        peers: &'a [&'a v1::Host],
    ) -> Result<Trial<'a>, client::Error> {
        let lifetime = LIFETIME + peers.iter().map(|_| LIFETIME_PER_PEER).sum::<Duration>();
        let end = when::cluster_time(calls.session).await? + lifetime;

        Ok(Trial {
            calls,
            setup,
            host,
            peers,
            name: name_check(end),
            end,
            has_created_project: false,
            has_booted: false,
            written: Vec::new(),
            neighbour: None,
        })
    }

    pub(super) const fn has_booted(&self) -> bool {
        self.has_booted
    }

    /// Adds each result as soon as it is known, since Ctrl-C may end this early.
    pub(super) async fn run(&mut self, findings: &mut Vec<Finding>) {
        let check = self.announce("machine");
        let request = v1::ExamineHostRequest { host: self.host.id.clone() };
        match call!(self.calls.session, HostsClient, examine_host, request).await {
            Ok(response) => findings.extend(response.findings.into_iter().map(Finding::from)),
            Err(error) => findings.push(finding(&check, Err(error.into()))),
        }

        let check = self.announce("boot");
        let started = Instant::now();
        let mut guest = match self.boot().await {
            Ok(guest) => guest,
            Err(failure) => return findings.push(finding(&check, Err(failure))),
        };
        self.has_booted = true;
        findings.push(Finding::good(
            check,
            format!("a new VM responds after {:.1?}", started.elapsed()),
        ));
        findings.push(finding(&self.check("accelerator"), accelerator(&guest)));

        findings.push(finding(&self.announce("snapshots"), self.snapshots(&mut guest).await));
        findings.push(finding(&self.announce("backup"), self.backup().await));
        findings.push(finding(&self.announce("volume"), self.volume(&mut guest).await));
        findings.push(finding(&self.announce("packets"), self.packets(&mut guest).await));

        // A console does not follow its guest.
        let boot = guest.boot.clone();
        drop(guest);
        for peer in self.peers {
            let check = self.announce(&format!("migration.{}", peer.name));
            findings.push(finding(&check, self.migrations(peer, &boot).await));
        }
    }

    /// Deletes what the check has created, unless `abort` ends first.
    pub(super) async fn clean_up(&self, abort: impl Future<Output = ()>) -> Finding {
        let check = self.announce("cleanup");
        let delete = async {
            let result = cleanup::run(self.calls, &self.name).await;

            // It is refused if a canary or another check has come to use the project.
            if self.has_created_project {
                let request =
                    v1::DeleteProjectRequest { mutation: None, project: PROJECT.to_owned() };
                _ = apply!(self.calls, ProjectsClient, delete_project, request).await;
            }
            result
        };

        let result = tokio::select! {
            biased;
            result = delete => result,
            () = abort => {
                let found = format!("it was interrupted, so objects named {} can remain in project {PROJECT}", self.name);
                Err(Failure::new(found).with_remedy(cleanup::REMEDY))
            }
        };
        finding(&check, result)
    }

    fn check(&self, step: &str) -> String {
        format!("host.{}.{step}", self.host.name)
    }

    /// Returns the name of the check that begins.
    fn announce(&self, step: &str) -> String {
        let check = self.check(step);
        self.calls.session.hint(&format!("checking: {check}"));
        check
    }

    async fn boot(&mut self) -> StepResult<Guest> {
        self.create_project().await?;
        let Trial { calls, name, .. } = &*self;

        let (project, origin) = (PROJECT.to_owned(), canary::ORIGIN.to_owned());
        let request =
            v1::CreateImageRequest { project, name: name.clone(), origin, ..Default::default() };
        let request = image::upload(calls.session, request, &[canary::disk().await?]).await?;
        apply!(calls, ImagesClient, create_image, request).await?;

        self.create_vm(name).await
    }

    async fn create_project(&mut self) -> StepResult<()> {
        let session = self.calls.session;
        let request = v1::CreateProjectRequest {
            mutation: session.client.new_mutation().await?,
            name: PROJECT.to_owned(),
        };

        let _in_flight = self.calls.in_flight.lock().await;
        match call!(session, ProjectsClient, create_project, request).await {
            Ok(_) => self.has_created_project = true,
            Err(error) if error.code() == Some(Code::AlreadyExists) => {}
            Err(error) => return Err(error.into()),
        }
        Ok(())
    }

    /// The spec that `vm create` would choose, for a small guest on this host.
    async fn spec(&self, image: &str) -> StepResult<v1::VmSpec> {
        let request = v1::GetVmDefaultsRequest { project: PROJECT.to_owned() };
        let defaults = call!(self.calls.session, VmsClient, get_vm_defaults, request).await?;

        Ok(v1::VmSpec {
            vcpus: 1,
            memory_mib: MEMORY_MIB,
            image: image.to_owned(),
            root_disk_mib: ::canary::DISK_MIB,
            nics: self.setup.nic.clone().map_or(defaults.nics, |nic| vec![nic]),
            cpu: defaults.cpu,
            hardware_version: defaults.hardware_version,
            host: self.host.name.clone(),
            // A guest that ends must fail the check.
            run_policy: "manual".to_owned(),
            until: format!("{:.0}", self.end),
            description: "Created by `novacron host check`.".to_owned(),
            ..Default::default()
        })
    }

    /// Creates a VM from the image of the same name.
    async fn create_vm(&self, name: &str) -> StepResult<Guest> {
        let project = PROJECT.to_owned();
        let spec = Some(self.spec(name).await?);

        // A VM that does not fit would wait for room.
        let wanted = v1::WantedVm {
            project: project.clone(),
            name: name.to_owned(),
            spec: spec.clone(),
            from: None,
        };
        let request = v1::PlanVmsRequest { vms: vec![wanted], ..Default::default() };
        let plans = call!(self.calls.session, VmsClient, plan_vms, request).await?.vms;
        if let Some(plan) = plans.into_iter().find(|plan| plan.host.is_empty()) {
            let remedy = format!(
                "remove the cause, and check again; the check needs room for two VMs of {MEMORY_MIB} MiB"
            );
            return Err(Failure::new(plan.message).with_remedy(remedy));
        }

        let request =
            v1::CreateVmRequest { project, name: name.to_owned(), spec, ..Default::default() };
        apply!(self.calls, VmsClient, create_vm, request).await?;
        Guest::connect(self.calls.session, name).await
    }

    /// Writes a unique number to an unused offset of a guest's disk.
    async fn write(&mut self, guest: &mut Guest, disk: &'static str) -> StepResult<()> {
        let mib = self.written.len() + 1;
        let number = Timestamp::now().as_microsecond().unsigned_abs();

        guest.run(&format!("write {disk} {mib} {number}")).await?;
        self.written.push((disk, mib, number));
        Ok(())
    }

    /// Fails unless a guest's disks have all that was written.
    async fn verify(&self, guest: &mut Guest, occasion: &str) -> StepResult<()> {
        for (disk, mib, number) in &self.written {
            if guest.run(&format!("read {disk} {mib}")).await? != number.to_string() {
                let remedy = "keep VMs off this host, and look for errors of its disks in `dmesg`";
                return Err(Failure::new(format!(
                    "data on the guest's {disk} disk is lost {occasion}"
                ))
                .with_remedy(remedy));
            }
        }
        Ok(())
    }

    /// It takes two rounds, since AppArmor protects a layer only after the first merge.
    async fn snapshots(&mut self, guest: &mut Guest) -> StepResult {
        const NAMES: [&str; 2] = ["first", "second"];
        let project = || PROJECT.to_owned();
        let vm = self.name.clone();
        let before = self.layers().await?;

        for _ in 0..2 {
            for name in NAMES.map(str::to_owned) {
                self.write(guest, "root").await?;
                let request = v1::CreateSnapshotRequest {
                    project: project(),
                    vm: vm.clone(),
                    name,
                    ..Default::default()
                };
                apply!(self.calls, SnapshotsClient, create_snapshot, request).await?;
            }
            self.write(guest, "root").await?;

            for snapshot in NAMES.map(str::to_owned) {
                let request = v1::SnapshotRequest {
                    project: project(),
                    vm: vm.clone(),
                    snapshot,
                    ..Default::default()
                };
                apply!(self.calls, SnapshotsClient, delete_snapshot, request).await?;
            }
            self.await_merges(before).await?;
        }

        self.verify(guest, "after its snapshots were merged").await?;
        Ok("4 were taken and merged while the guest ran, and its data is intact".to_owned())
    }

    /// libvirt may not answer while it ends a merge.
    async fn layers(&self) -> StepResult<u32> {
        let wait = Wait::start(RETRY_TIMEOUT);
        loop {
            let request =
                v1::GetVmUsageRequest { project: PROJECT.to_owned(), vm: self.name.clone() };
            match call!(self.calls.session, VmsClient, get_vm_usage, request)
                .await
                .map(|usage| usage.disk_layers)
            {
                Ok(Some(layers)) => return Ok(layers),
                _ if wait.pause().await => {}
                Ok(None) => {
                    return Err(Failure::new("the host does not count the disk's layers")
                        .with_remedy("upgrade its node"));
                }
                Err(error) => return Err(error.into()),
            }
        }
    }

    async fn await_merges(&self, layers_max: u32) -> StepResult<()> {
        let wait = Wait::start(MERGE_TIMEOUT);
        loop {
            let layers = self.layers().await?;
            if layers <= layers_max {
                return Ok(());
            }

            let mut causes = self.calls.get_vm(&self.name).await?.problems;
            if !causes.is_empty() || !wait.pause().await {
                causes.insert(
                    0,
                    format!("the disk still has {layers} layers after its snapshots were deleted"),
                );
                let remedy = "remove the cause, and check again; until then each backup adds a layer, and replicas stop";
                return Err(Failure::new(causes.join(": ")).with_remedy(remedy));
            }
        }
    }

    /// Starts a copy of the guest from a backup, or else from an image, which reads the disk in the same way.
    async fn backup(&mut self) -> StepResult {
        let copy = format!("{}-copy", self.name);
        let mut guest = match &self.setup.store {
            Some(store) => self.copy_through_store(store, &copy).await?,
            None => self.copy_through_image(&copy).await?,
        };
        self.verify(&mut guest, "in its copy").await?;

        // A failure here shows in the next steps.
        self.neighbour = lease(&mut guest).await.ok().map(|(address, _)| address);

        let Some(store) = &self.setup.store else {
            let found = "no store could delete the backup again; a copy through an image has the guest's data";
            let remedy = "add a store with `novacron store create`, or confirm one that is on hold; then check again";
            return Err(Failure::new(found).with_remedy(remedy).with_verdict(CheckStatus::Skipped));
        };
        Ok(format!("a VM that was restored from store {store} has the guest's data"))
    }

    async fn copy_through_store(&self, store: &str, copy: &str) -> StepResult<Guest> {
        let project = || PROJECT.to_owned();
        let vm = || self.name.clone();

        let request = v1::CreateBackupRequest {
            project: project(),
            vm: vm(),
            store: store.to_owned(),
            ..Default::default()
        };
        apply!(self.calls, VmBackupsClient, create_backup, request).await?;

        let spec = Some(self.spec(&self.name).await?);
        let new_vm = Some(v1::RestoreToNewVm { name: copy.to_owned(), spec, ..Default::default() });
        let request = v1::RestoreBackupRequest {
            project: project(),
            backup: vm(),
            new_vm,
            ..Default::default()
        };
        apply!(self.calls, VmBackupsClient, restore_backup, request).await?;

        Guest::connect(self.calls.session, copy).await
    }

    async fn copy_through_image(&self, copy: &str) -> StepResult<Guest> {
        let session = self.calls.session;
        let request = v1::CaptureImageRequest {
            accept_losses: Vec::new(),
            project: PROJECT.to_owned(),
            vm: self.name.clone(),
            name: copy.to_owned(),
        };
        let capture = async {
            // The node finishes the image even if its caller leaves.
            let _in_flight = self.calls.in_flight.lock().await;

            let (channel, request) = session.client.stream(request);
            let mut progress =
                ImagesClient::new(channel).capture_image(request).await?.into_inner();
            while progress.message().await?.is_some() {}
            StepResult::Ok(())
        };
        timeout(session.timeout, capture)
            .await
            .map_err(|_| Failure::new("the disk was not copied in time"))??;

        self.create_vm(copy).await
    }

    async fn volume(&mut self, guest: &mut Guest) -> StepResult {
        let project = || PROJECT.to_owned();
        let name = || self.name.clone();

        let size_mib = ::canary::DISK_MIB;
        let request = v1::CreateVolumeRequest {
            project: project(),
            name: name(),
            size_mib,
            delete_with_vm: true,
            ..Default::default()
        };
        apply!(self.calls, VolumesClient, create_volume, request).await?;

        let request = v1::AttachVolumeRequest {
            mutation: None,
            project: project(),
            volume: name(),
            vm: name(),
        };
        apply!(self.calls, VolumesClient, attach_volume, request).await?;

        // The device may not be ready yet.
        let wait = Wait::start(RETRY_TIMEOUT);
        while let Err(failure) = self.write(guest, "added").await {
            if !wait.pause().await {
                return Err(failure);
            }
        }
        self.verify(guest, "after a volume was attached").await?;
        Ok("the running guest has got one, and has written to it".to_owned())
    }

    async fn packets(&self, guest: &mut Guest) -> StepResult {
        let (address, router) = lease(guest).await?;
        ping(guest, &router, "its router").await?;

        let Some(neighbour) = &self.neighbour else {
            return Ok(format!("the guest has got {address}, and reaches its router"));
        };
        ping(guest, neighbour, "another guest on its host").await?;
        Ok(format!("the guest has got {address}, and reaches its router and another guest"))
    }

    async fn migrations(&self, peer: &v1::Host, boot: &str) -> StepResult {
        let vm = self.unpin().await?;

        let request = v1::ExplainVmRequest {
            project: vm.project,
            vm: vm.id,
            host: peer.id.clone(),
            freshness: None,
        };
        let verdicts = call!(self.calls.session, VmsClient, explain_vm, request).await?.hosts;
        if let Some(verdict) = verdicts.iter().find(|verdict| !verdict.fits) {
            let found = format!("{} cannot take the VM: {}", peer.name, verdict.reasons.join("; "));
            let remedy = "remove the cause if VMs must migrate there, and check again";
            return Err(Failure::new(found).with_remedy(remedy).with_verdict(CheckStatus::Warning));
        }

        // After an earlier failure, the VM may not be at home.
        if vm.host != self.host.name {
            self.migrate(self.host, boot).await?;
        }

        let mut guest = self.migrate(peer, boot).await?;
        let spans_hosts = !vm.nic_addresses.is_empty()
            || self.setup.nic.as_ref().is_some_and(|nic| nic.network != "nat");
        let neighbour = self.neighbour.as_ref().filter(|_| spans_hosts);
        let reached = match neighbour {
            Some(neighbour) => {
                ping(
                    &mut guest,
                    neighbour,
                    &format!("a guest on {} from {}", self.host.name, peer.name),
                )
                .await
            }
            None => Ok(()),
        };
        drop(guest);

        self.migrate(self.host, boot).await?;
        reached?;
        let packets =
            if neighbour.is_some() { ", and its packets pass between the hosts" } else { "" };
        Ok(format!("the guest has moved there and back with its memory and disks{packets}"))
    }

    async fn unpin(&self) -> StepResult<v1::Vm> {
        let request = v1::UpdateVmRequest {
            project: PROJECT.to_owned(),
            vm: self.name.clone(),
            spec: Some(v1::VmSpec::default()),
            update_mask: "spec.host".to_owned(),
            ..Default::default()
        };
        apply!(self.calls, VmsClient, update_vm, request).await?;
        Ok(self.calls.get_vm(&self.name).await?)
    }

    async fn migrate(&self, to: &v1::Host, boot: &str) -> StepResult<Guest> {
        let (project, vm) = (PROJECT.to_owned(), self.name.clone());
        let request =
            v1::MigrateVmRequest { project, vm, host: to.id.clone(), ..Default::default() };
        apply!(self.calls, VmsClient, migrate_vm, request).await.map_err(|failure| {
            // libvirt takes a host's identity from its firmware, and some boards all have the same one.
            let remedy = if failure.found.contains("migrate guest to the same host") {
                "give the hosts different host names; if they have them, set host_uuid_source = \"machine-id\" in \
                 /etc/libvirt/libvirtd.conf on both, and restart libvirtd"
            } else {
                "run `novacron doctor` on both hosts; if it finds nothing, check the TCP ports 16514 and 49152 to 49215"
            };
            Failure::new(format!("to {}: {}", to.name, failure.found)).with_remedy(remedy)
        })?;

        let mut guest = Guest::connect(self.calls.session, &self.name).await?;
        if guest.boot != boot {
            return Err(Failure::new(format!("the guest has booted again on {}", to.name)));
        }
        self.verify(&mut guest, &format!("on {}", to.name)).await?;
        Ok(guest)
    }
}

fn accelerator(guest: &Guest) -> StepResult {
    if guest.hypervisor == KVM_SIGNATURE {
        return Ok("KVM".to_owned());
    }

    let remedy = "enable virtualisation in the firmware, remove virt_type from the host's section, and restart its node";
    let failure = Failure::new("none: QEMU emulates the guests' CPUs, which is slow");
    Err(failure.with_remedy(remedy).with_verdict(CheckStatus::Warning))
}

/// Returns the address and the router that the guest gets by DHCP.
async fn lease(guest: &mut Guest) -> StepResult<(String, String)> {
    let remedy = "run `novacron doctor` on the host; a bridge needs a DHCP server on its network";
    let lease = guest.run("dhcp").await.map_err(|failure| failure.with_remedy(remedy))?;

    let (address, router) = lease.split_once(' ').unwrap_or((&lease, ""));
    Ok((address.to_owned(), router.to_owned()))
}

async fn ping(guest: &mut Guest, address: &str, whom: &str) -> StepResult<()> {
    guest.run(&format!("ping {address}")).await.map(drop).map_err(|failure| {
        let found = format!("the guest does not reach {whom}: {}", failure.found);
        Failure::new(found).with_remedy(
            "run `novacron doctor` on the hosts: it names a firewall that drops the packets",
        )
    })
}
