//! DHCPv4 (RFC 2131). A NIC always gets its own address.

use std::net::{IpAddr, Ipv4Addr, SocketAddrV4};

use dhcproto::{
    Decodable, Encodable,
    v4::{CLIENT_PORT, DhcpOption, Message, MessageType, Opcode, OptionCode, SERVER_PORT},
};
use domain::{network::LocalNic, vm::Mac};
use ipnet::Ipv4Net;

use super::{LEASE_SECONDS, Views, contain_panic, current, names, socket::Datagrams};
use crate::layout;

/// Some clients drop a message that is shorter than BOOTP's.
const MESSAGE_BYTES_MIN: usize = 300;
/// More would not fit into one packet.
const ROUTES_MAX: usize = 90;

/// Responses leave through `raw`. Those of a UDP socket would reach a guest with an unfinished checksum, which FreeBSD's
/// client takes for a wrong one.
pub async fn serve(socket: Datagrams, raw: Datagrams, views: Views) {
    loop {
        let packet = socket.receive().await;
        let view = current(&views);
        let Some((mac, nic)) = view.nic(packet.device) else { continue };
        let response = contain_panic(|| {
            let request = Message::from_bytes(&packet.bytes).ok()?;
            let response = respond(&request, mac, nic, layout::mtu(&view.plan))?;
            Some((response.to_vec().ok()?, response.ciaddr()))
        });
        let Some((mut bytes, client)) = response else { continue };
        bytes.resize(bytes.len().max(MESSAGE_BYTES_MIN), 0);
        let to = if client == nic.ipv4 { client } else { Ipv4Addr::BROADCAST };
        let response = ip_packet(nic.gateway, to, &bytes);
        raw.send4(&response, packet.device, nic.gateway, SocketAddrV4::new(to, 0));
    }
}

/// Adds the headers of IP and UDP. The kernel fills in the length, id and checksum of IP.
fn ip_packet(from: Ipv4Addr, to: Ipv4Addr, message: &[u8]) -> Vec<u8> {
    const UDP: u8 = 17;
    /// Version 4 without options, and a time to live of 64.
    const IP: [u8; 12] = [0x45, 0, 0, 0, 0, 0, 0, 0, 64, UDP, 0, 0];
    let addresses = [from.octets(), to.octets()].concat();
    let length = u16::try_from(8 + message.len()).unwrap_or(u16::MAX);
    let header = [SERVER_PORT, CLIENT_PORT, length].map(u16::to_be_bytes).concat();
    let covered = [&addresses[..], &[0, UDP], &length.to_be_bytes(), &header, message].concat();
    let words = covered.chunks(2).map(|it| u16::from_be_bytes([it[0], *it.get(1).unwrap_or(&0)]));
    // The one's complement of the sum. It is never 0, which would mean that there is no checksum.
    let sum = words.map(u64::from).sum::<u64>() % 0xffff;
    let checksum = u16::try_from(0xffff - sum).unwrap_or(u16::MAX);
    [&IP[..], &addresses, &header, &checksum.to_be_bytes(), message].concat()
}

fn respond(request: &Message, mac: Mac, nic: &LocalNic, mtu: u16) -> Option<Message> {
    // A container inside the guest must not get the guest's address.
    if request.opcode() != Opcode::BootRequest || request.chaddr() != mac.bytes() {
        return None;
    }
    let wanted = match request.opts().get(OptionCode::RequestedIpAddress) {
        Some(DhcpOption::RequestedIpAddress(address)) => *address,
        _ => request.ciaddr(),
    };
    let none = Ipv4Addr::UNSPECIFIED;
    let (kind, client, leased) = match Some(request.opts().msg_type()?) {
        Some(MessageType::Discover) => (MessageType::Offer, none, nic.ipv4),
        Some(MessageType::Request) if wanted != nic.ipv4 => (MessageType::Nak, none, none),
        Some(MessageType::Request) => (MessageType::Ack, request.ciaddr(), nic.ipv4),
        Some(MessageType::Inform) => (MessageType::Ack, request.ciaddr(), none),
        _ => return None,
    };
    let mut response =
        Message::new_with_id(request.xid(), client, leased, none, none, &mac.bytes());
    response.set_opcode(Opcode::BootReply).set_flags(request.flags());
    let mut options =
        vec![DhcpOption::MessageType(kind), DhcpOption::ServerIdentifier(nic.gateway)];
    options.extend(request.opts().get(OptionCode::ClientIdentifier).cloned());
    options.extend((leased != none).then_some(DhcpOption::AddressLeaseTime(LEASE_SECONDS)));
    if kind != MessageType::Nak {
        options.extend(configuration(nic, mtu)?);
    }
    for option in options {
        response.opts_mut().insert(option);
    }
    Some(response)
}

fn configuration(nic: &LocalNic, mtu: u16) -> Option<Vec<DhcpOption>> {
    let subnet = Ipv4Net::new(nic.ipv4, nic.ipv4_length).ok()?.trunc();
    let mut options = vec![
        DhcpOption::SubnetMask(subnet.netmask()),
        DhcpOption::DomainNameServer(vec![nic.gateway]),
        DhcpOption::Hostname(nic.name.to_string()),
        DhcpOption::DomainName(names::search_domain(nic)),
        DhcpOption::InterfaceMtu(mtu),
    ];
    if nic.default_route {
        options.push(DhcpOption::Router(vec![nic.gateway]));
        return Some(options);
    }
    let others = nic.reachable.iter().filter_map(|prefix| match prefix.first() {
        IpAddr::V4(first) => Ipv4Net::new(first, prefix.length()).ok(),
        IpAddr::V6(_) => None,
    });
    let others = Ipv4Net::aggregate(&others.filter(|other| *other != subnet).collect());
    if !others.is_empty() {
        let routes = others.into_iter().take(ROUTES_MAX).map(|other| (other, nic.gateway));
        options.push(DhcpOption::ClasslessStaticRoute(routes.collect()));
    }
    Some(options)
}
