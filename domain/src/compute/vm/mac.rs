//! MAC addresses of NICs. The state machine allocates them, so they are unique in the cluster.

use imbl::OrdSet;
use newtype_uuid::GenericUuid;
use serde::{Deserialize, Serialize};

use super::{Network, Nic, Vm};
use crate::{
    State,
    id::{Digest, VmId},
    rejected::{Rejected, Violation},
};

/// The first byte of allocated addresses: unicast and locally administered.
const PREFIX: u8 = 0x62;

/// A MAC address.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Mac(#[serde(with = "serde_bytes")] [u8; 6]);

impl Mac {
    /// Wraps the six bytes.
    #[must_use]
    pub const fn from_bytes(bytes: [u8; 6]) -> Mac {
        Mac(bytes)
    }

    /// The six bytes.
    #[must_use]
    pub const fn bytes(self) -> [u8; 6] {
        self.0
    }

    /// Whether a NIC can have it: it is neither zero nor a multicast address.
    pub(crate) fn is_unicast(self) -> bool {
        self.0[0] & 1 == 0 && self.0 != [0; 6]
    }

    /// The name of the host's device for a NIC on a network that spans hosts: `nvt` and 12 hexadecimal digits.
    #[must_use]
    pub fn tap_name(self) -> String {
        format!("nvt{}", self.to_string().replace(':', ""))
    }

    /// Derives the address of a NIC for a VM from before protocol 5, which has no stored addresses.
    #[must_use]
    pub fn legacy(vm: VmId, number: u8) -> Mac {
        let [.., a, b, c] = vm.into_untyped_uuid().into_bytes();
        Mac([0x52, 0x54, 0x00, a, b, c.wrapping_add(number)])
    }

    /// The candidate addresses for a VM's NICs, in the order in which they are tried.
    #[doc(hidden)]
    pub fn candidates(vm: VmId) -> impl Iterator<Item = Mac> {
        (0_u64..).map(move |attempt| {
            let id = vm.into_untyped_uuid();
            let parts: [&[u8]; 2] = [id.as_bytes(), &attempt.to_be_bytes()];
            let digest = Digest::of(&parts);
            let [a, b, c, d, e, ..] = *digest.as_bytes();
            Mac([PREFIX, a, b, c, d, e])
        })
    }
}

impl std::fmt::Display for Mac {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let [a, b, c, d, e, g] = self.0;
        write!(f, "{a:02x}:{b:02x}:{c:02x}:{d:02x}:{e:02x}:{g:02x}")
    }
}

impl std::fmt::Debug for Mac {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{self}")
    }
}

impl std::str::FromStr for Mac {
    type Err = InvalidMac;

    fn from_str(text: &str) -> Result<Mac, InvalidMac> {
        let mut bytes = [0; 6];
        let mut parts = text.split(':');
        for byte in &mut bytes {
            let part = parts.next().filter(|part| part.len() == 2).ok_or(InvalidMac)?;
            *byte = u8::from_str_radix(part, 16).map_err(|_| InvalidMac)?;
        }
        if parts.next().is_some() { Err(InvalidMac) } else { Ok(Mac(bytes)) }
    }
}

/// The error for a string that is not a valid [`Mac`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a MAC address is six pairs of hexadecimal digits, separated by colons")]
pub struct InvalidMac;

impl Vm {
    /// The MAC addresses of its NICs, in order.
    #[must_use]
    pub fn nic_macs(&self) -> Vec<Mac> {
        if self.macs.is_empty() {
            return self.spec.nics.iter().zip(0..).map(|(_, n)| Mac::legacy(self.id, n)).collect();
        }
        self.macs.clone()
    }
}

/// Allocates addresses for a VM's new list of NICs. Existing NICs keep theirs.
pub(super) fn allocate(state: &State, id: VmId, vm: Option<&Vm>, nics: &[Nic]) -> Vec<Mac> {
    let previous = vm.map(|vm| {
        let networks = vm.spec.nics.iter().map(|nic| nic.network.clone());
        networks.zip(vm.nic_macs()).collect()
    });
    let is_taken = |mac: Mac| state.has_mac(mac);
    assign(id, previous.unwrap_or_default(), nics, is_taken)
}

/// Returns a VM's new NICs, each with its MAC address if the order on its network does not tell which one it is.
pub(super) fn recognise(old: &Vm, nics: &[Nic]) -> Result<Vec<Nic>, Rejected> {
    let macs = old.nic_macs();
    let is_held = |nic: &Nic| nic.mac.is_some_and(|mac| macs.contains(&mac));
    let mut new = nics.to_vec();

    for position in 0..new.len() {
        let nic = &new[position];
        let with_address = |at: &usize| {
            old.addresses.iter().any(|held| held.mac == macs[*at] && Some(held.ipv4) == nic.address)
        };
        let found = unclaimed(old, &new, &nic.network).into_iter().find(with_address);
        new[position].mac = nic.mac.or(found.map(|at| macs[at]));
    }

    // The others keep their order. That is ambiguous on a network that loses some NICs, unless only later ones change.
    let mut violations = Vec::new();
    for (position, nic) in nics.iter().enumerate() {
        let candidates = unclaimed(old, &new, &nic.network);
        let open = new.iter().filter(|other| other.network == nic.network && !is_held(other));
        if new[position].mac.is_some() || candidates.len() <= open.count() {
            continue;
        }

        if old.spec.nics.starts_with(&nics[..=position]) && candidates.contains(&position) {
            new[position].mac = Some(macs[position]);
        } else {
            let message = "could be one of several NICs on its network; give it the MAC address or the IP address of \
                           the one that stays";
            violations.push(Violation::new(format!("spec.nics[{position}]"), message));
        }
    }

    Rejected::check_violations(violations)?;
    Ok(new)
}

/// Returns the positions of a VM's NICs on a network whose MAC address none of the `new` ones names.
fn unclaimed(old: &Vm, new: &[Nic], network: &Network) -> Vec<usize> {
    let is_unclaimed = |mac: Mac| new.iter().all(|nic| nic.mac != Some(mac));
    let nics = old.spec.nics.iter().zip(old.nic_macs()).enumerate();
    nics.filter(|(_, (nic, mac))| nic.network == *network && is_unclaimed(*mac))
        .map(|(at, _)| at)
        .collect()
}

/// Allocates addresses for a VM that is undeleted with these NICs. It keeps those that no other VM has asked for since.
pub(super) fn allocate_again(state: &State, old: &Vm, nics: &[Nic]) -> Vec<Mac> {
    let unless_taken = |(nic, mac): (&Nic, Mac)| {
        let kept =
            Some(mac).filter(|mac| old.macs.is_empty() || !state.is_mac_of_other_vm(*mac, old.id));
        Nic { mac: nic.mac.or(kept), ..nic.clone() }
    };
    let nics: Vec<Nic> = nics.iter().zip(old.nic_macs()).map(unless_taken).collect();
    allocate(state, old.id, None, &nics)
}

/// Gives each NIC the address that it had before, or else a new one that is not taken.
pub fn assign(
    id: VmId,
    mut previous: Vec<(Network, Mac)>,
    nics: &[Nic],
    is_taken: impl Fn(Mac) -> bool,
) -> Vec<Mac> {
    let held: Vec<Mac> = previous.iter().map(|(_, mac)| *mac).collect();
    previous.retain(|(_, mac)| nics.iter().all(|nic| nic.mac != Some(*mac)));
    let same = nics.iter().map(|nic| {
        if nic.mac.is_some_and(|mac| held.contains(&mac)) {
            return nic.mac;
        }
        let at = previous.iter().position(|(network, _)| *network == nic.network);
        nic.mac.or(at.map(|at| previous.remove(at).1))
    });
    let same: Vec<Option<Mac>> = same.collect();
    // A NIC that moved to another network keeps its address.
    let mut kept = previous.into_iter().map(|(_, mac)| mac);
    let kept: Vec<Option<Mac>> = same.into_iter().map(|mac| mac.or_else(|| kept.next())).collect();
    let mut free = Mac::candidates(id).filter(|mac| !is_taken(*mac) && !kept.contains(&Some(*mac)));
    kept.iter().filter_map(|mac| mac.or_else(|| free.next())).collect()
}

impl State {
    /// Whether this address is allocated to a NIC.
    pub(crate) fn has_mac(&self, mac: Mac) -> bool {
        self.vms_with_mac(mac).chain(holders(&self.indexes.retained_macs, mac)).next().is_some()
    }

    /// Whether a VM other than `vm` has this address. A deleted VM does not count.
    pub(crate) fn is_mac_of_other_vm(&self, mac: Mac, vm: VmId) -> bool {
        self.vms_with_mac(mac).any(|holder| holder != vm)
    }

    pub(crate) fn vms_with_mac(&self, mac: Mac) -> impl Iterator<Item = VmId> {
        holders(&self.indexes.macs, mac)
    }
}

fn holders(index: &OrdSet<(Mac, VmId)>, mac: Mac) -> impl Iterator<Item = VmId> {
    let from = (mac, VmId::from_untyped_uuid(uuid::Uuid::nil()));
    index.range(from..).take_while(move |(taken, _)| *taken == mac).map(|(_, vm)| *vm)
}
