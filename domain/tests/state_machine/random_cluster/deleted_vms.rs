//! Commands about deleted VMs, and the capabilities that let hosts retain and migrate disks.

use novacron_domain::{
    deleted_vm::DeletedVmCommand,
    envelope::Command,
    host::{Capability, HostCommand},
    id::HostId,
    vm::VmCommand,
};

use super::{LabelledCommand, RandomCluster, TICK};
use crate::world::name;

impl RandomCluster {
    /// A host's report that it has all these capabilities, or none. It always has networks.
    pub(super) fn opt_ins(&self, host: HostId, has_all: bool) -> LabelledCommand {
        let row = self.state().hosts.get(&host).filter(|row| row.zone().is_none());
        let Some(fence) = row.map(|row| row.fence) else { return TICK };
        let has = [Capability::Undelete, Capability::MigrateLayers, Capability::Rebuild];
        let has = has.into_iter().filter(|_| has_all).chain([Capability::Networks]).collect();
        ("opt-ins", Some(Command::Host(HostCommand::OptIns { host, fence, has })))
    }

    pub(super) fn deleted_vm_command(&mut self) -> LabelledCommand {
        let operation = self.new_id(1);
        let deleted: Vec<_> = self.state().deleted_vms.keys().copied().collect();
        let (label, command) = match (self.rng.below(8), self.rng.choose(deleted)) {
            (0..=4, Some(vm)) => {
                let name = self.rng.one_in(2).then(|| name("undeleted"));
                let (stopped, instance) = (self.rng.one_in(4), self.new_id(2));
                ("undelete", DeletedVmCommand::Undelete { vm, name, stopped, operation, instance })
            }
            (5, Some(vm)) => ("purge", DeletedVmCommand::Purge { vm }),
            (choice @ (0 | 6), _) => {
                let Some(vm) = self.vm() else { return TICK };
                let delete =
                    VmCommand::Delete { vm: vm.id, etag: None, operation, now: choice == 6 };
                return ("delete", Some(Command::Vm(delete)));
            }
            _ => {
                let (host, has_all) = (self.random_host(), !self.rng.one_in(6));
                return self.opt_ins(host, has_all);
            }
        };
        (label, Some(Command::DeletedVm(command)))
    }
}
