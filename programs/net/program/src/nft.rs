//! The nftables table of a namespace. Each update is one transaction, and sends only the differences.

pub mod guests;
pub mod host;

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Display,
};

use anyhow::{Context, Result};
use domain::network::Prefix;
use netlink_packet_core::{
    DefaultMessage, Emitable, NLM_F_REQUEST, NetlinkMessage, NlasIterator, parse_u32_be,
};
use netlink_sys::Socket;
use nix::libc::NETLINK_NETFILTER;

use crate::{log, netlink, netns::Netns, program};

const TABLE: &str = "inet novacron";

/// The content of a table.
#[derive(Default)]
pub struct Table {
    /// The sets and chains that never change.
    fixed: &'static str,
    /// The elements of the sets and maps in `fixed`.
    elements: BTreeMap<&'static str, BTreeSet<String>>,
    /// Further sets of single addresses. Each has at least one, and all of one family.
    groups: BTreeMap<String, BTreeSet<Prefix>>,
    /// Further chains, and their rules. A chain may jump only to those whose names sort before its own.
    chains: BTreeMap<String, Vec<String>>,
}

impl Table {
    fn add(&mut self, set: &'static str, element: impl Display) {
        self.elements.entry(set).or_default().insert(element.to_string());
    }

    /// Returns the commands that replace any table with this one.
    fn replacement(&self) -> String {
        let fixed = format!("table {TABLE} {{\n{}}}\n", self.fixed);
        removal() + &fixed + &self.changes_since(&Table::default())
    }

    /// Returns the commands that turn `old` into this table. Sets and chains exist for as long as anything refers to
    /// them.
    fn changes_since(&self, old: &Table) -> String {
        let mut script = String::new();
        for (name, members) in &self.groups {
            if !old.groups.contains_key(name) {
                let is_ipv4 = members.first().is_some_and(|member| member.is_ipv4());
                let kind = if is_ipv4 { "ipv4_addr" } else { "ipv6_addr" };
                script += &format!("add set {TABLE} {name} {{ type {kind}; }}\n");
            }
            script += &element_changes(name, old.groups.get(name), Some(members));
        }
        for (name, rules) in &self.chains {
            if old.chains.get(name) != Some(rules) {
                script += &format!("add chain {TABLE} {name}\nflush chain {TABLE} {name}\n");
                script.extend(rules.iter().map(|rule| format!("add rule {TABLE} {name} {rule}\n")));
            }
        }
        for name in self.elements.keys().chain(old.elements.keys()).collect::<BTreeSet<_>>() {
            script += &element_changes(name, old.elements.get(name), self.elements.get(name));
        }
        for name in old.chains.keys().rev().filter(|name| !self.chains.contains_key(*name)) {
            script += &format!("flush chain {TABLE} {name}\ndelete chain {TABLE} {name}\n");
        }
        for name in old.groups.keys().filter(|name| !self.groups.contains_key(*name)) {
            script += &format!("delete set {TABLE} {name}\n");
        }
        script
    }
}

fn element_changes<T: Ord + Display>(
    set: &str,
    old: Option<&BTreeSet<T>>,
    new: Option<&BTreeSet<T>>,
) -> String {
    let empty = BTreeSet::new();
    let (old, new) = (old.unwrap_or(&empty), new.unwrap_or(&empty));
    let command = |verb, these: &BTreeSet<T>, without| {
        let elements: Vec<String> = these.difference(without).map(T::to_string).collect();
        match elements.is_empty() {
            true => String::new(),
            false => format!("{verb} element {TABLE} {set} {{ {} }}\n", elements.join(", ")),
        }
    };
    command("delete", old, new) + &command("add", new, old)
}

/// Deleting a missing table is an error, so this adds it first.
fn removal() -> String {
    format!("add table {TABLE}\ndelete table {TABLE}\n")
}

/// Keeps a namespace's table installed.
pub struct Rules {
    socket: Socket,
    /// The last table, and the ruleset's generation after it was installed. Every transaction raises the generation by
    /// one, so another value means that another program has changed rules.
    installed: Option<(Table, u32)>,
}

impl Rules {
    pub fn open(netns: &Netns) -> Result<Rules> {
        Ok(Rules { socket: netns.run(|| netlink::connect(NETLINK_NETFILTER))?, installed: None })
    }

    /// Whether the kernel certainly has the last table.
    pub fn is_intact(&self) -> bool {
        self.installed
            .as_ref()
            .is_some_and(|(_, expected)| self.generation().ok() == Some(*expected))
    }

    /// Whether a table was installed, and another program has changed rules since.
    pub fn has_changed(&self) -> bool {
        self.installed.is_some() && !self.is_intact()
    }

    pub fn update(&mut self, netns: &Netns, table: Table) -> Result<()> {
        let before = self.generation().context("cannot read nftables' generation")?;
        if let Some((old, _)) = self.installed.take().filter(|(_, expected)| *expected == before) {
            let script = table.changes_since(&old);
            let changed =
                if script.is_empty() { Ok(before) } else { commit(netns, &script, before) };
            match changed {
                Ok(generation) => {
                    self.installed = Some((table, generation));
                    return Ok(());
                }
                Err(error) => log(&format!("replacing all rules: {error:#}")),
            }
        }
        let generation = commit(netns, &table.replacement(), before)?;
        self.installed = Some((table, generation));
        Ok(())
    }

    pub fn remove(&mut self, netns: &Netns) -> Result<()> {
        self.installed = None;
        commit(netns, &removal(), 0).map(drop)
    }

    /// Asks the kernel directly, since `nft` does not print it.
    fn generation(&self) -> Result<u32> {
        /// `NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETGEN`.
        const GET_GENERATION: u16 = 0x0a10;
        const NFTA_GEN_ID: u16 = 1;

        // The payload is only netfilter's header.
        let mut message = NetlinkMessage::from(DefaultMessage::new(GET_GENERATION, vec![0; 4]));
        message.header.flags = NLM_F_REQUEST;
        let mut request = Vec::new();
        message.emit(&mut request)?;
        self.socket.send(&request, 0)?;

        let (response, _) = self.socket.recv_from_full()?;
        let attributes = NlasIterator::new(response.get(request.len()..).unwrap_or_default());
        let mut attributes = attributes.into_iter().flatten();
        let id = attributes.find(|attribute| attribute.kind_bare() == NFTA_GEN_ID);
        Ok(parse_u32_be(id.context("the kernel has no nftables")?.value())?)
    }
}

/// Runs one transaction, and returns the generation that follows `before`.
fn commit(netns: &Netns, script: &str, before: u32) -> Result<u32> {
    netns.run(|| program::run("nft", &["-f", "-"], script))?;
    Ok(before.wrapping_add(1))
}
