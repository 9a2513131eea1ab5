//! Commands about networks, NICs and external addresses. The values are few, so that they often collide.

use std::net::Ipv4Addr;

use novacron_domain::{
    envelope::Command,
    id::HostId,
    network::{
        AddressCommand, AddressPoolCommand, LinkCommand, NetworkCommand, NetworkSpec, Prefix,
        ProjectKey, Protocol, Publish,
    },
    vm::{Mac, Network, Nic, SpecPatch, VmCommand},
};

use super::{LabelledCommand, RandomCluster, TICK};
use crate::{
    sample::networks::link,
    world::{id, name},
};

impl RandomCluster {
    /// The report of one of the hosts 1 to 3 about its link.
    pub(super) fn link(&self, n: u128) -> LabelledCommand {
        let host: HostId = id(n);
        let Some(fence) = self.state().hosts.get(&host).map(|row| row.fence) else { return TICK };
        ("link", Some(Command::Link(LinkCommand::Report { host, fence, report: link(n).into() })))
    }

    fn network_key(&mut self) -> ProjectKey {
        (name("default"), name(self.rng.choose(["nat", "lab", "lab", "tools"]).unwrap()))
    }

    fn random_nic(&mut self) -> Nic {
        let (_, network) = self.network_key();
        let is_nat = network.as_str() == "nat";
        let mut nic = Nic::on(if is_nat { Network::Nat } else { Network::Named(network) });
        let n = u8::try_from(self.rng.below(8)).unwrap();
        match self.rng.below(8) {
            0 => nic.address = Some(Ipv4Addr::new(10, 200, 0, n)),
            1 => nic.mac = Some(Mac::from_bytes([0x52, 0x54, 0, 0, 0, n % 2])),
            2 => nic.allowed.extend([Prefix::from(Ipv4Addr::new(10, 200, 0, n))]),
            _ => {}
        }
        nic
    }

    pub(super) fn network_command(&mut self) -> LabelledCommand {
        let (network, other) = (self.network_key(), self.network_key());
        let vm = self.vm().map(|vm| vm.id);
        let (label, command) = match self.rng.below(16) {
            0..=2 => {
                let prefix = Some(Prefix::around([10, 200, 0, 0], 29));
                let spec =
                    NetworkSpec { private: self.rng.one_in(3), prefix, ..Default::default() };
                ("create network", NetworkCommand::Create { network, spec })
            }
            3 => ("delete network", NetworkCommand::Delete { network, etag: None }),
            4 => ("join", NetworkCommand::Join { network, other }),
            5 => ("convert", NetworkCommand::Convert { project: network.0 }),
            6 => {
                let host = 1 + self.rng.below(3) as u128;
                return self.link(host);
            }
            7..=9 => return self.external_address(network),
            choice => {
                let Some(vm) = vm else { return TICK };
                let port = 80 + u16::from(self.rng.one_in(2));
                let publish = Publish { protocol: Protocol::Tcp, port, to_port: 80 };
                let publish = Some([publish].into_iter().filter(|_| choice == 10).collect());
                let nics = Some((0..=self.rng.below(2)).map(|_| self.random_nic()).collect());
                let patch = Box::new(SpecPatch { nics, publish, ..SpecPatch::default() });
                return ("nics", Some(Command::Vm(VmCommand::Update { vm, patch, etag: None })));
            }
        };
        (label, Some(Command::Network(command)))
    }

    fn external_address(&mut self, address: ProjectKey) -> LabelledCommand {
        let (pool, vm) = (name("office"), self.vm().map(|vm| vm.id));
        if self.state().address_pools.is_empty() {
            let (first, last) = (Ipv4Addr::new(192, 0, 2, 200), Ipv4Addr::new(192, 0, 2, 201));
            let set = AddressPoolCommand::Set { name: pool, first, last, quotas: [].into() };
            return ("address pool", Some(Command::AddressPool(set)));
        }
        let command = match self.state().addresses.contains_key(&address) {
            true => AddressCommand::Update { address, vm, etag: None },
            false => AddressCommand::Create { address, pool, ip: None, vm },
        };
        ("address", Some(Command::Address(command)))
    }
}
