//! The host's own namespace: NAT, and the veth pair and routes that lead to the shared namespace.

use std::{collections::BTreeSet, net::Ipv4Addr, path::PathBuf};

use anyhow::{Context, Result, bail};
use domain::network::{HostNetwork, Prefix, SHARED};

use super::{
    external::{self, Announcer},
    flows,
    guests::{Guests, LIBERAL_TCP, namespace},
};
use crate::{
    Options,
    layout::{self, DOWNLINK, UPLINK},
    netlink::{
        Netlink,
        device::Devices,
        entry::{Entries, Entry, Hop, MAIN_TABLE},
    },
    netns::Netns,
    nft::{self, Rules},
};

/// Higher than other programs' metrics, so that no route of theirs is replaced.
const METRIC: u32 = 47_900;

pub struct Host {
    pub netns: Netns,
    pub rules: Rules,
    pub entries: Entries,
    pub announcer: Announcer,
    port: u16,
    translations_file: PathBuf,
}

impl Host {
    pub fn open(options: &Options) -> Result<Host> {
        let netns = Netns::host()?;
        Ok(Host {
            rules: Rules::open(&netns)?,
            netns,
            entries: Entries::default(),
            announcer: Announcer::open()?,
            port: options.port,
            translations_file: options.run_directory().join("translations"),
        })
    }

    /// Installs the rules, and only then lets packets pass.
    pub fn update(&mut self, plan: &HostNetwork, shared: &mut Guests) -> Result<()> {
        self.rules.update(&self.netns, nft::host::table(plan, self.port))?;
        let devices = self.connect(plan, shared)?;
        let device = devices.get(DOWNLINK).context("the device nvo was deleted")?.index;
        let addresses = self.netns.netlink.addresses().context("cannot list the addresses")?;
        let is_foreign = |prefix: &Prefix| addresses.iter().any(|own| own.subnet.overlaps(*prefix));
        let prefixes = namespace(plan, SHARED).prefixes.iter().filter(|prefix| prefix.is_ipv4());
        let (foreign, mut routed): (Vec<Prefix>, Vec<Prefix>) =
            prefixes.copied().partition(is_foreign);
        if !routed.is_empty() || !plan.rented.is_empty() {
            self.netns.set(&[("ipv4/ip_forward", "1"), LIBERAL_TCP])?;
        }
        let held: BTreeSet<Ipv4Addr> = external::held(plan, &shared.devices).collect();
        // The kernel answers ARP for an address only if its route leads to another device.
        routed.extend(held.iter().map(|address| Prefix::from(*address)));
        let (address, mac) = (layout::VETH_NEXT_HOP.into(), layout::UPLINK_MAC);
        let hop = Hop::Gateway { device, address, mtu: None };
        let route = |prefix| Entry::Route { table: MAIN_TABLE, prefix, metric: METRIC, hop };
        let mut wanted: BTreeSet<Entry> = routed.into_iter().map(route).collect();
        wanted.insert(Entry::Neighbour { device, address, mac });
        // An address on none of the host's subnets needs no ARP: a router must send it here.
        let on_link = held.into_iter().filter_map(|address| {
            Some((addresses.iter().find(|own| own.subnet.contains(address))?.device, address))
        });
        let on_link: BTreeSet<(u32, Ipv4Addr)> = on_link.collect();
        let proxy = |&(device, to): &(u32, Ipv4Addr)| Entry::Proxy { device, address: to.into() };
        wanted.extend(on_link.iter().map(proxy));
        self.entries.retain_devices(&devices);
        self.entries.update(&self.netns.netlink, wanted, Netlink::host_entries)?;
        self.announcer.update(&self.netns, &devices, on_link)?;
        flows::delete_outdated(plan, &self.translations_file)?;
        if let Some(prefix) = foreign.first() {
            bail!(
                "the prefix {prefix} overlaps a subnet of this host, so its guests cannot reach the outside from \
                 here; change the subnet or the network"
            );
        }
        Ok(())
    }

    /// Ensures the veth pair. Returns the host's devices as they were before, when one that was down had no routes.
    fn connect(&self, plan: &HostNetwork, shared: &mut Guests) -> Result<Devices> {
        let netlink = &self.netns.netlink;
        if !shared.devices.contains_key(UPLINK) {
            if let Some(stale) = netlink.devices()?.get(DOWNLINK) {
                netlink.delete_device(stale).context("cannot delete the device nvo")?;
            }
            netlink.create_uplink(&shared.netns).context("cannot create the device nvo")?;
            shared.read_devices()?;
        }
        // With the guests' MTU, the host reports packets that are too large before it has translated them.
        let mtu = layout::mtu(plan);
        let devices = netlink.devices()?;
        if let Some(downlink) = devices.get(DOWNLINK) {
            netlink.update_device(downlink, &downlink.up(mtu)).context("cannot configure nvo")?;
        }
        let was_up = shared.devices.get(UPLINK).is_some_and(|uplink| uplink.is_up);
        shared.update_device(UPLINK, |uplink| uplink.up(mtu))?;
        if !was_up {
            shared.update_routes(plan)?;
        }
        Ok(devices)
    }

    pub fn clear(&mut self) -> Result<()> {
        self.announcer.update(&self.netns, &Devices::new(), BTreeSet::new())?;
        self.entries.forget();
        self.entries.update(&self.netns.netlink, BTreeSet::new(), Netlink::host_entries)?;
        self.rules.remove(&self.netns)
    }
}
