//! The MAC addresses of NICs.

use newtype_uuid::GenericUuid;
use novacron_domain::{
    id::VmId,
    name::Name,
    vm::{InvalidMac, Mac, Network, Nic, assign_macs},
};

fn nics(networks: &[&str]) -> Vec<Nic> {
    let network = |name: &&str| match *name {
        "nat" => Network::Nat,
        bridge => Network::Bridge(Name::new(bridge).unwrap().into()),
    };
    networks.iter().map(|name| Nic::on(network(name))).collect()
}

fn previous(networks: &[&str], macs: &[Mac]) -> Vec<(Network, Mac)> {
    nics(networks).into_iter().map(|nic| nic.network).zip(macs.iter().copied()).collect()
}

#[test]
fn taken_address_is_skipped() {
    let vm = VmId::from_untyped_uuid(uuid::Uuid::from_u128(7));
    let first: Vec<Mac> = Mac::candidates(vm).take(4).collect();
    let taken = [first[0], first[2]];
    let assigned = assign_macs(vm, Vec::new(), &nics(&["nat", "nat"]), |mac| taken.contains(&mac));
    assert_eq!(assigned, [first[1], first[3]]);
    assert!(assigned.iter().all(|mac| mac.bytes()[0] & 3 == 2), "unicast and locally administered");
}

#[test]
fn nic_keeps_its_address_when_the_nics_change() {
    let vm = VmId::from_untyped_uuid(uuid::Uuid::from_u128(7));
    let [a, b] = [0, 1].map(|number| Mac::legacy(vm, number));
    let new = Mac::candidates(vm).next().unwrap();
    let cases: [(&[&str], &[&str], &[Mac]); 6] = [
        (&["nat"], &["nat", "nat"], &[a, new]),
        (&["nat"], &["br0", "nat"], &[new, a]),
        (&["nat", "br0"], &["br0"], &[b]),
        (&["nat", "br0"], &["br0", "nat"], &[b, a]),
        (&["nat", "br0"], &["nat", "br1"], &[a, b]),
        (&["nat"], &[], &[]),
    ];
    for (before, after, expected) in cases {
        let assigned = assign_macs(vm, previous(before, &[a, b]), &nics(after), |_| false);
        assert_eq!(assigned, expected, "{before:?} to {after:?}");
    }
}

#[test]
fn address_is_formatted_and_parsed() {
    let mac = Mac::from_bytes([0x62, 0, 1, 0xab, 0xcd, 0xff]);
    assert_eq!(mac.to_string(), "62:00:01:ab:cd:ff");
    assert_eq!("62:00:01:ab:cd:ff".parse(), Ok(mac));
    for wrong in
        ["", "62:00:01:ab:cd", "62:00:01:ab:cd:ff:00", "62:00:01:ab:cd:fg", "6200:01:ab:cd:f:f"]
    {
        assert_eq!(wrong.parse::<Mac>(), Err(InvalidMac), "{wrong}");
    }
}
