//! The admission of a cloud migration, and the creation of its target.

use std::{collections::BTreeSet, sync::Arc};

use super::{BootDisk, CloudMigration, Options, Place, Role, Rounds, Step, Target};
use crate::{
    Draft, Feature, Revision, State,
    admission::{self, Admitted},
    conflicts::Act,
    health_check::HealthCheck,
    host::{Capability, Host},
    id::{HostId, ImageId, OperationId, VmId},
    image::FileKind,
    instance::{self, Phase},
    limit,
    name::Name,
    operation::{self, Kind},
    project,
    provider::{Extra, Tariff},
    reconcile::Effect,
    rejected::{Reason, Rejected, Violation},
    remote::{self, CLUSTER_KIND, Content},
    rental::Rental,
    snapshot,
    standby::EXEMPT_LABEL,
    vm::{self, Desired, Failover, Firmware, Network, NewVm, Nic, Origin, Vm, VmSpec},
};

/// The expected result of a cloud migration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Estimate {
    /// The cheapest host or zone that can take the VM.
    pub host: HostId,
    /// `None` on an own host.
    pub rental: Option<Rental>,
    /// The size of the disk, MiB.
    pub disk_mib: u32,
    /// The price of sending the whole disk once, millionths of the cluster's currency.
    pub egress_micros: u64,
}

fn refusal(vm: &Vm, to: &Place, reason: &str) -> Rejected {
    let place = if to.rent().is_some() { to.name() } else { "own hosts" };
    Rejected::new(Reason::VmState, format!("VM {} cannot migrate to {place}: {reason}", vm.name))
}

pub(super) fn begin(
    draft: &mut Draft,
    source: VmId,
    options: Options,
    id: OperationId,
    (target, creation): (VmId, OperationId),
) -> Result<(), Rejected> {
    let (vm, state) = (vm::find_vm(draft, source, None)?, draft.state());
    let end = vm.expires_wall_ms().filter(|_| state.has(Feature::EndsCancelMigrations));
    validate(&options, draft.wall_ms(), end)?;
    let unfinished =
        state.cloud_migrations.values().filter(|row| !matches!(row.step, Step::Keep(..)));
    let projects: Vec<_> = unfinished.map(|row| &row.project).collect();
    let (what, max) = ("migrations to and from clouds", limit::CLOUD_MIGRATIONS_MAX);
    draft.ensure_below_limit(what, projects.len(), max)?;
    let own = projects.iter().filter(|project| ***project == vm.project);
    project::check_count(draft, &vm.project, what, own.count(), max)?;
    state.estimate(&vm, options.target())?;
    let is_from_cloud = state.host_of(&vm).is_some_and(|host| host.zone().is_some());
    if !is_from_cloud {
        snapshot::ensure_can_take(state, &vm, false)?;
        snapshot::check_limits(draft, &vm)?;
    }
    let (opened, now_ms) = (operation::open(draft, id, Kind::RemoteMigrate, &vm)?, state.now_ms);
    draft.put(CloudMigration {
        id,
        project: vm.project.clone(),
        name: vm.name.clone(),
        source,
        target,
        creation,
        options: Arc::new(options),
        is_from_cloud,
        step: Step::Prepare,
        since_ms: now_ms,
        advanced_ms: now_ms,
        disk: BootDisk::default(),
        receiver: None,
        job: 0,
        rounds: Rounds::default(),
        relatives: first_relatives(state, source, target),
        nic: None,
        revision: Revision::ZERO,
    });
    draft.put(vm.with_remote(|remote| remote.cloud = Some((id, Role::Source))));
    draft.add_effect(Effect::BeginOperation(Box::new(opened)));
    draft.reply_operation(id);
    draft.reply_object("vm", source);
    Ok(())
}

/// The two VMs of a new migration, and those that had the guest in its earlier ones.
fn first_relatives(state: &State, source: VmId, target: VmId) -> Vec<VmId> {
    if !state.has(Feature::RecordedSuccessors) {
        return Vec::new();
    }

    let earlier =
        state.cloud_migrations.values().filter(|row| row.lineage().any(|id| id == source));
    state.relatives(target, [source].into_iter().chain(earlier.flat_map(|row| row.lineage())))
}

fn validate(options: &Options, wall_ms: u64, end_wall_ms: Option<u64>) -> Result<(), Rejected> {
    let Options { to, via, check, is_test, at_wall_ms, keeps_nic, .. } = options;
    let is_host = |text: &str| {
        (1..=253).contains(&text.len())
            && text.bytes().all(|it| it.is_ascii_alphanumeric() || b".-".contains(&it))
    };
    let is_address = via
        .split_once(':')
        .is_some_and(|(host, port)| is_host(host) && port.parse::<u16>().is_ok());
    let refuse = |is_wrong: bool, field, message| is_wrong.then(|| Violation::new(field, message));
    let violations = [
        refuse(
            !is_address,
            "cloud.via",
            "must be a name or an IPv4 address with a port, as in vm.example:7400",
        ),
        refuse(
            check.as_ref().is_some_and(|it| !it.is_valid()),
            "cloud.check",
            HealthCheck::EXPECTED,
        ),
        refuse(
            to.rent().is_some() && !*keeps_nic && *check == Some(HealthCheck::Agent),
            "cloud.check",
            "must be tcp or http at a cloud",
        ),
        refuse(*is_test && check.is_none(), "cloud.check", "is required for a test, as in tcp:22"),
        refuse(
            *is_test && *keeps_nic,
            "cloud.keep_nic",
            "is not for a test, whose copy must not reach the network",
        ),
        refuse(*is_test && *at_wall_ms > 0, "cloud.at", "is not for a test"),
        refuse(
            *at_wall_ms > wall_ms + limit::CUT_OVER_WAIT_MS_MAX,
            "cloud.at",
            "must be within 7 days",
        ),
        refuse(
            end_wall_ms.is_some_and(|end| *at_wall_ms >= end),
            "cloud.at",
            "must be before the VM's end; extend that with `novacron vm update --until`",
        ),
        refuse(
            to.rent().is_some_and(|it| it.spot),
            "cloud.rent.spot",
            "must be false: a spot machine can lose its disk",
        ),
        Violation::check_range(
            "cloud.timeout_seconds",
            options.timeout_s,
            1..=limit::BOOT_TEST_S_MAX,
        ),
        Violation::check_range("remote.keep_seconds", options.keep_s, 0..=limit::KEEP_S_MAX),
    ];
    Rejected::check_violations(violations.into_iter().flatten().collect())
}

impl State {
    /// Checks that a VM can migrate to a place, and finds its cheapest machine there.
    ///
    /// # Errors
    /// If the VM cannot migrate now, or nothing there can take it.
    pub fn estimate(&self, vm: &Vm, wanted: Target) -> Result<Estimate, Rejected> {
        let to = wanted.to;
        self.ensure_allowed(vm, Act::CloudMigrate)?;
        if let Some(reason) = self.cloud_obstacle(vm, to).or_else(|| self.nic_obstacle(vm, wanted))
        {
            return Err(refusal(vm, to, &reason));
        }
        let tariff = self.host_of(vm).and_then(|host| self.tariff_at(host));
        let machine = self.instance_of(vm.id).and_then(|it| it.machine.as_ref());
        let disk_mib = match vm.spec.root_disk_mib {
            0 => vm.image_disk_mib.max(tariff.map_or(0, |it| it.image_disk_mib)),
            mib => mib,
        };
        let disk_mib = disk_mib.max(machine.map_or(0, |it| it.disk_mib));
        let disk = BootDisk { size_bytes: u64::from(disk_mib) << 20, ..BootDisk::default() };
        let spec = Arc::new(self.target_spec(vm, wanted, disk));
        let image = admission::admit(self, &vm.project, None, &spec, Admitted::Nothing)?;
        if to.rent().is_none() && !self.boots_on(image, self.hosts_at(to).map(Arc::as_ref)) {
            return Err(refusal(
                vm,
                to,
                &format!(
                    "image {} has no bootable disk; name any that has with --image",
                    spec.image
                ),
            ));
        }
        let addresses = if wanted.keeps_nic { vm.addresses.clone() } else { Vec::new() };
        let target = Vm {
            id: VmId::nil(),
            spec,
            image,
            image_disk_mib: 0,
            adopted: false,
            pool: None,
            origin: None,
            remote: None,
            addresses,
            ..vm.clone()
        };
        project::check_vm_quota(self, &target)?;
        let (host, rental) =
            self.cheapest_place(&target, to).map_err(|reason| refusal(vm, to, &reason))?;
        let provider = self.host_of(vm).and_then(|host| self.providers.get(&host.zone()?.provider));
        let per_gib = tariff.zip(provider).map_or(0, |(it, provider)| {
            provider.prices.extra_price(Extra::Egress, &it, &self.currency())
        });
        Ok(Estimate {
            host,
            rental,
            disk_mib,
            egress_micros: per_gib.saturating_mul(disk_mib.into()) >> 10,
        })
    }

    /// Whether a disk that is created from an image has a boot loader. Simulated hosts need no bytes for that.
    fn boots_on<'a>(&self, image: ImageId, mut hosts: impl Iterator<Item = &'a Host>) -> bool {
        let Some(image) = self.images.get(&image) else { return false };
        if image.files.is_empty() {
            return self.has(Feature::Gates) && hosts.all(Host::is_simulated);
        }

        let has = |kind| image.files.iter().any(|file| file.kind == kind);
        (has(FileKind::Qcow2) || has(FileKind::Raw)) && !has(FileKind::Kernel)
    }

    fn tariff_at(&self, host: &Host) -> Option<Tariff> {
        Some(self.tariff_of(host.zone()?))
    }

    /// The hosts or zones at a place.
    pub fn hosts_at<'a>(&'a self, to: &'a Place) -> impl Iterator<Item = &'a Arc<Host>> {
        let provider =
            to.rent().and_then(|rent| self.provider_named(rent.provider.as_ref()?)).map(|it| it.id);
        self.hosts.values().filter(move |host| {
            to.admits(host) && host.zone().map(|zone| zone.provider) == provider
        })
    }

    fn cheapest_place(&self, target: &Vm, to: &Place) -> Result<(HostId, Option<Rental>), String> {
        let mut reasons = BTreeSet::new();
        let fitting = self.hosts_at(to).filter_map(|host| {
            let rental = host.zone().map(|_| self.rental(target, host)).transpose();
            let rental = rental
                .and_then(|it| instance::placement_refusal(self, target, host).map_or(Ok(it), Err));
            Some((host.id, rental.map_err(|reason| reasons.insert(reason)).ok()?))
        });
        let cheapest =
            fitting.min_by_key(|(_, rental)| rental.as_ref().map(|it| it.price_micros_per_hour));
        let (kind, reasons) = (
            if to.rent().is_some() { "zones" } else { "hosts" },
            Vec::from_iter(reasons).join(", or "),
        );
        cheapest.ok_or_else(|| {
            format!(
                "there are no {kind}{}{reasons}",
                if reasons.is_empty() { "" } else { " but those " }
            )
        })
    }

    fn cloud_obstacle(&self, vm: &Vm, to: &Place) -> Option<String> {
        let instance = self
            .instance_of(vm.id)
            .filter(|it| it.phase == Phase::Running && self.is_reachable(it));
        let Some(instance) = instance.filter(|_| vm.desired == Desired::Running) else {
            return Some(format!(
                "it is {}, and must run so that its guest can be checked",
                self.phase(vm).as_str()
            ));
        };
        let is_own = instance.rental.is_none();
        let has_loader = !vm.disk_origin().has_image()
            || self.boots_on(vm.image, self.host_of(vm).into_iter().map(|host| &**host));
        let has_standby =
            format!("its standby site could start it; give it the label {EXEMPT_LABEL} first");
        let obstacles = [
            (is_own && to.rent().is_none(), "it is on an own host already"),
            (is_own && !has_loader, "its image is a kernel, so its disk has no boot loader"),
            (
                !vm.spec.disks.is_empty() || self.volumes_of(vm.id).next().is_some(),
                "it has more than one disk",
            ),
            (vm.spec.encrypt, "its disk is encrypted, and would not be at the provider"),
            (vm.spec.tpm, "its TPM cannot go along"),
            (
                !vm.spec.disk_limits.is_unlimited(),
                "a provider would not enforce its disk limits; remove them first",
            ),
            (
                vm.spec.os == crate::vm::Os::Windows,
                "only Linux guests can be prepared for a provider",
            ),
            (
                instance.rental.as_ref().is_some_and(|it| it.spot.is_some()),
                "its spot machine is lost when it stops",
            ),
            (
                vm.spec.failover == Failover::Rebuild,
                "its failover is rebuild, which can replace its disk at any time",
            ),
            (vm.replication().is_some() || self.needs_site_lease(vm), &has_standby),
            (
                self.snapshots_of(vm.id).count() + 3 > limit::SNAPSHOTS_PER_VM_MAX,
                "it has too many snapshots; delete three",
            ),
            (
                matches!(self.kind_at(to), Some("proxmox" | CLUSTER_KIND)),
                "that kind of provider cannot start the disk agent",
            ),
        ];
        let reason = obstacles
            .into_iter()
            .find(|(applies, _)| *applies)
            .map(|(_, reason)| reason.to_owned());
        reason.or_else(|| remote::unfit_reason(self, vm).filter(|_| is_own))
    }

    /// Returns why the target cannot keep the VM's NIC.
    fn nic_obstacle(&self, vm: &Vm, wanted: Target) -> Option<String> {
        let is_rented = wanted.to.rent().is_some();
        let reason = if !wanted.keeps_nic {
            return None;
        } else if self.movable_nic(vm).is_none() {
            "it can keep a NIC only if it has just one, on a routed network of its project"
        } else if is_rented && self.outward_nic(vm).is_none() {
            "its network is private, but a rented machine reaches the internet"
        } else if is_rented && vm.spec.nics.iter().any(|nic| !nic.allowed.is_empty()) {
            "its NIC has allowed addresses, which a rented machine cannot have"
        } else {
            return None;
        };
        Some(format!("{reason}; with --drop-nic it leaves its networks"))
    }

    /// The source's spec without what only its present place has. It gets the rest of a kept NIC at the switch.
    fn target_spec(&self, vm: &Vm, wanted: Target, disk: BootDisk) -> VmSpec {
        let Target { to, image, keeps_nic } = wanted;
        let network = |nic: &Nic| if keeps_nic { nic.network.clone() } else { Network::Nat };
        let (old, image) = (VmSpec::clone(&vm.spec), image.unwrap_or(&vm.spec.image).clone());
        // A disk cannot be smaller than the image from which it is created.
        let least = self.hosts_at(to).filter_map(|host| Some(self.tariff_at(host)?.image_disk_mib));
        let least = least.chain(self.image_in(&vm.project, &image).map(|it| it.disk_mib));
        let disk_mib = u32::try_from(disk.size_bytes.div_ceil(1 << 20)).unwrap_or(u32::MAX);
        let has_uefi = self.hosts_at(to).any(|host| host.supports(Capability::Uefi));
        let is_uefi = disk.is_uefi && to.rent().is_none() && (has_uefi || !disk.boots_by(false));
        VmSpec {
            root_disk_mib: least.fold(disk_mib, u32::max),
            nics: old.nics.iter().take(1).map(|nic| Nic::on(network(nic))).collect(),
            firmware: if is_uefi { Firmware::Uefi } else { Firmware::Bios },
            rent: to.rent().cloned(),
            run_policy: old.run_policy,
            deletion_protection: old.deletion_protection,
            labels: old.labels,
            placement: old.placement,
            until_wall_ms: old.until_wall_ms,
            description: old.description,
            ..VmSpec::new(image, old.vcpus, old.memory_mib)
        }
    }
}

/// Returns a free name for a VM that is not the active one, such as `web-before-aws`.
pub(super) fn side_name(state: &State, row: &CloudMigration, word: &str) -> Name {
    let [name, place] = [(row.name.as_str(), 32), (row.options.to.name(), 16)]
        .map(|(it, max)| limit::truncate_to(it, max));
    let wanted = format!("{name}-{word}-{}", place.trim_end_matches('-'));
    Name::unused(&wanted, |name| state.vm_named(&row.project, name).is_some())
}

/// Creates the target as a passive VM. A rented one starts, and runs the disk agent.
pub(super) fn create_target(draft: &mut Draft, row: &CloudMigration) -> Result<(), Rejected> {
    let (source, state) = (vm::find_vm(draft, row.source, None)?, draft.state());
    let spec = Arc::new(state.target_spec(&source, row.options.target(), row.disk));
    let tunnel_keys = state.target_key_label(row).map(Box::new);
    let new = NewVm {
        id: row.target,
        project: row.project.clone(),
        name: side_name(state, row, "at"),
        spec,
        start: row.options.to.rent().is_some(),
        operation: row.creation,
        origin: Origin::Cloud(&source),
    };
    let target = Vm { tunnel_keys, ..new.create(draft)? };
    let target = remote::make_passive(draft, &target, row.name.clone(), Content::Image);
    draft.put(target.with_remote(|remote| remote.cloud = Some((row.id, Role::Target))));
    Ok(())
}
