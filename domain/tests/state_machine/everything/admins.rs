//! The commands of admins that need more than a sample.

use novacron_domain::{
    alert::AlertCommand,
    backup_policy::BackupPolicyCommand,
    cloud_migration::{CloudCommand, Options, Place},
    host::{HostCommand, Schedule},
    id::Digest,
    image::{File, FileKind, ImageCommand},
    operation::{OperationCommand, Status},
    provider::ProviderCommand,
    rental::RentalPolicy,
    replica::ReplicaCommand,
    standby::EXEMPT_LABEL,
    vm::{Adoption, Desired, Failover, HardwareVersion, Os, VmCommand, VmSpec},
    vm_group::{Rules, VmGroupCommand},
};

use super::{setup::add_peer, *};
use crate::{sample::remote::cloud_options, world::rented_spec};

impl Walk {
    pub(super) fn administer(&mut self, at: usize) {
        let (host, to) =
            (id(1 + self.rng.below(3) as u128), self.rng.choose([1 - at, WITNESS]).unwrap());
        let provider = id(20 + to as u128);
        let command = match self.rng.below(12) {
            8 => Command::BackupPolicy(BackupPolicyCommand::Delete { name: name("snapshots") }),
            10 | 11 => return self.migrate_to_cloud(at),
            9 => return self.adopt(at, host),
            0 => Command::Provider(ProviderCommand::Delete { provider, abandon: true }),
            1 => add_peer(to),
            2 | 3 => Command::Provider(ProviderCommand::Confirm { provider }),
            4 | 5 => Command::Host(HostCommand::Schedule {
                host,
                schedule: Schedule::Open,
                operation: None,
            }),
            6 => return self.create_group(at),
            _ => return self.handle_alert(at),
        };
        self.try_send(at, command);
    }

    /// Creates the group `pool`, or changes its size.
    pub(super) fn create_group(&mut self, at: usize) {
        if let Some(group) = self.state(at).vm_groups.keys().next().copied() {
            let rules = Some(Rules::new(0, 1).into());
            return self.try_send(
                at,
                Command::VmGroup(VmGroupCommand::Update {
                    rollout: Default::default(),
                    group,
                    template: None,
                    rules,
                    etag: None,
                }),
            );
        }
        let labels = [(name(EXEMPT_LABEL).into(), String::new())].into();
        let rent = rented_spec(30_000).rent.filter(|_| self.rng.one_in(2));
        let template =
            VmSpec { labels, rent, failover: Failover::Rebuild, ..crate::world::spec() }.into();
        let (group, project, name, rules) =
            (self.new_id(), project(), name("pool"), Rules::new(1, 2).into());
        self.try_send(
            at,
            Command::VmGroup(VmGroupCommand::Create { group, project, name, template, rules }),
        );
    }

    /// No guest runs the script, so the migration waits until it is cancelled.
    fn migrate_to_cloud(&mut self, at: usize) {
        let (vm, operation, project, name) =
            (self.new_id(), self.new_id(), project(), own_name(at, "mover"));
        let labels = [(self::name(EXEMPT_LABEL).into(), String::new())].into();
        let spec = VmSpec { labels, ..VmSpec::new(self::name("disk2"), 1, 64) }.into();
        self.try_send(
            at,
            Command::Vm(VmCommand::Create { vm, project, name, spec, start: true, operation }),
        );
        self.step(6);
        let rent = RentalPolicy {
            provider: Some(self::name("cloud")),
            ..rented_spec(30_000).rent.unwrap()
        };
        let options = Options { to: Place::Cloud(rent), ..cloud_options() }.into();
        let (operation, target) = (self.new_id(), (self.new_id(), self.new_id()));
        self.try_send(
            at,
            Command::CloudMigration(CloudCommand::Begin { vm, options, operation, target }),
        );
    }

    /// Boots a new VM with a TPM from a CD.
    pub(super) fn rescue(&mut self, at: usize) {
        let create = ImageCommand::Create {
            image: self.new_id(),
            name: name("cd"),
            project: None,
            files: vec![File { kind: FileKind::Iso, sha256: Digest::sha256(b"cd"), size_bytes: 1 }],
            disk_mib: 0,
            origin: String::new(),
            holder: Some(1),
            os: Os::Linux,
        };
        self.try_send(at, Command::Image(create));
        let spec = VmSpec {
            hardware_version: HardwareVersion::V2,
            tpm: true,
            cdroms: vec![Some(name("cd"))],
            ..VmSpec::new(name("disk2"), 1, 64)
        };
        let (vm, operation, project, name) =
            (self.new_id(), self.new_id(), project(), own_name(at, "rescued"));
        let create =
            VmCommand::Create { vm, project, name, spec: spec.into(), start: false, operation };
        self.try_send(at, Command::Vm(create));
        self.step(6);
        let operation = self.new_id();
        self.try_send(at, Command::Vm(VmCommand::Rescue { vm, operation }));
    }

    fn adopt(&mut self, at: usize, host: HostId) {
        let (image, files, origin) = (self.new_id(), Vec::new(), String::new());
        let create = ImageCommand::Create {
            image,
            name: name("none"),
            project: None,
            files,
            disk_mib: 0,
            origin,
            holder: None,
            os: Default::default(),
        };
        self.try_send(at, Command::Image(create));
        let (vm, instance, operation) = (self.new_id(), self.new_id(), self.new_id());
        let spec = VmSpec { root_disk_mib: 8, ..VmSpec::new(name("none"), 1, 64) }.into();
        let (project, name, macs, desired) =
            (project(), own_name(at, "adopted"), Vec::new(), Desired::Stopped);
        let adoption =
            Adoption { vm, project, name, spec, macs, desired, host, instance, operation };
        self.try_send(at, Command::Vm(VmCommand::Adopt(adoption.into())));
    }

    /// Responds to stuck operations, and to VMs that wait for an old replica.
    pub(super) fn intervene(&mut self, at: usize) {
        let state = self.state(at);
        for operation in
            state.operations.values().filter(|it| it.status == Status::Stuck).map(|it| it.id)
        {
            let commands =
                [OperationCommand::Retry { operation }, OperationCommand::Resume { operation }];
            let command = self.rng.choose(commands).unwrap();
            self.try_send(at, Command::Operation(command));
        }
        for row in state.replicas.values().filter(|it| it.host_loss.is_some()) {
            self.try_send(at, Command::Replica(ReplicaCommand::Accept(row.vm)));
        }
    }

    fn handle_alert(&mut self, at: usize) {
        for (alert, row) in &self.state(at).alerts {
            let (operation, sent) = (self.new_id(), vec![(alert.clone(), row.state)]);
            for command in [
                AlertCommand::Notify { operation, alerts: vec![alert.clone()] },
                AlertCommand::Notified { operation, result: Ok("pager".to_owned()), sent },
                AlertCommand::Acknowledge { alert: alert.clone() },
            ] {
                self.try_send(at, Command::Alert(command));
            }
        }
    }
}
