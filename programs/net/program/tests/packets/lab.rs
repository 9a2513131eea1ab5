//! Hosts and guests whose plans come from a [`Model`], which a test can change freely.

use std::{collections::BTreeMap, process::Child};

use domain::network::Peer;

use crate::{
    machine::{
        add_nic, await_carrier, client, create_lan, create_namespace, guests_of, host_address,
        plug, sh, spawn, start_host,
    },
    model::{Guest, Model},
    world::name,
};

pub struct Lab {
    pub model: Model,
    /// The host that [`Lab::apply`] leaves out.
    pub cut_off: Option<u16>,
    processes: BTreeMap<u16, Child>,
}

impl Lab {
    /// Starts hosts, and guests given by name, network and host. They are numbered from 11.
    pub fn start(encrypted: bool, hosts: u16, guests: &[(&str, u32, u16)]) -> Lab {
        create_lan();
        let model = Model { encrypted, ..Model::default() };
        let mut lab = Lab { model, cut_off: None, processes: BTreeMap::new() };
        for host in 1..=hosts {
            plug(&format!("h{host}"), &host_address(host).to_string());
            lab.add_host(host);
        }
        for (&(name, network, host), number) in guests.iter().zip(11..) {
            let guest = Guest { network, number, host: Some(host), ..Guest::default() };
            lab.model.guests.insert(name.to_owned(), guest);
        }
        lab.apply();
        guests.iter().for_each(|(name, ..)| lab.boot(name));
        lab
    }

    /// Starts the process of a host whose namespace exists.
    pub fn add_host(&mut self, host: u16) {
        let (process, link) = start_host(host);
        self.processes.insert(host, process);
        let endpoint = Some((host_address(host), link.port).into());
        let peer = Peer { name: name(&format!("h{host}")), key: link.key, endpoint, mtu: link.mtu };
        self.model.hosts.insert(host, peer);
    }

    pub fn spawn(&mut self, host: u16) {
        self.processes.insert(host, spawn(host));
    }

    pub fn kill(&mut self, host: u16) {
        let mut process = self.processes.remove(&host).unwrap();
        assert_eq!(process.try_wait().unwrap(), None, "the process has ended by itself");
        process.kill().unwrap();
        process.wait().unwrap();
    }

    pub fn guest(&mut self, name: &str) -> &mut Guest {
        self.model.guests.get_mut(name).unwrap()
    }

    /// Sends every host its plan.
    pub fn apply(&self) {
        let hosts = self.model.hosts.keys().filter(|host| Some(**host) != self.cut_off);
        hosts.for_each(|host| self.apply_on(*host));
    }

    pub fn apply_on(&self, host: u16) {
        assert_eq!(client(host).apply(&self.model.plan(host)).unwrap(), [""; 0], "h{host}");
    }

    /// Creates a guest with its addresses, and with its device in the host's namespace.
    pub fn create(&self, name: &str) {
        let guest = &self.model.guests[name];
        let host = guest.host.unwrap();
        create_namespace(name);
        add_nic(
            (name, "eth0"),
            host,
            guest.mac(),
            self.model.mtu(),
            &self.model.nic(host, name, guest),
        );
    }

    pub fn boot(&self, name: &str) {
        self.create(name);
        let guest = &self.model.guests[name];
        client(guest.host.unwrap()).attach(guest.vm(), guest.mac()).unwrap();
        await_carrier(name, "eth0");
    }

    /// Moves a guest's device to the target of a migration. No host has the plan of the switch yet.
    pub fn begin_migration(&mut self, name: &str, target: u16) {
        self.guest(name).target = Some(target);
        self.apply();
        let guest = &self.model.guests[name];
        let source = guests_of(guest.host.unwrap(), guest.namespace());
        sh(&source, &format!("ip link set {} netns h{target}", guest.mac().tap_name()));
        client(target).attach(guest.vm(), guest.mac()).unwrap();
        await_carrier(name, "eth0");
    }

    /// Switches to the target in the model only.
    pub fn switch(&mut self, name: &str) {
        let guest = self.guest(name);
        guest.earlier.insert(0, guest.host.unwrap());
        guest.host = guest.target.take();
        guest.earlier.retain(|earlier| Some(*earlier) != guest.host);
    }

    pub fn migrate(&mut self, name: &str, target: u16) {
        self.begin_migration(name, target);
        self.switch(name);
        self.apply();
    }
}
