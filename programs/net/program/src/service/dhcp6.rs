//! DHCPv6 (RFC 8415). A NIC always gets its own address. Guests use the DNS server that DHCPv4 names.

use std::net::{Ipv6Addr, SocketAddr};

use dhcproto::{
    Decodable, Encodable,
    v6::{
        DhcpOption, DhcpOptions, IAAddr, IANA, Message, MessageType, OptionCode, Status, StatusCode,
    },
};
use domain::network::GATEWAY_MAC;

use super::{LEASE_SECONDS, Views, contain_panic, current, socket::Datagrams};

/// The start of a server id that is made of an Ethernet address.
const DUID_LINK_LAYER: [u8; 4] = [0, 3, 0, 1];

pub async fn serve(socket: Datagrams, views: Views) {
    loop {
        let packet = socket.receive().await;
        let view = current(&views);
        if let Some((_, nic)) = view.nic(packet.device)
            && let Some(SocketAddr::V6(client)) = packet.from
            && client.ip().is_unicast_link_local()
            && let Some(response) = contain_panic(|| {
                respond(&Message::from_bytes(&packet.bytes).ok()?, nic.ipv6)?.to_vec().ok()
            })
        {
            socket.send6(&response, packet.device, *client.ip(), client.port());
        }
    }
}

fn respond(request: &Message, address: Ipv6Addr) -> Option<Message> {
    // The id is the same on every host, so a lease is renewed after a migration.
    let server = DhcpOption::ServerId([&DUID_LINK_LAYER[..], &GATEWAY_MAC.bytes()].concat());
    if request.opts().get(OptionCode::ServerId).is_some_and(|named| *named != server) {
        return None;
    }
    let association = match request.opts().get(OptionCode::IANA) {
        Some(DhcpOption::IANA(association)) => Some(association),
        _ => None,
    };
    let lease = association.map(|association| lease(association, address));
    let status = |status| DhcpOption::StatusCode(StatusCode { status, msg: String::new() });
    let is_rapid = request.opts().get(OptionCode::RapidCommit).is_some();
    let (kind, options) = match Some(request.msg_type()) {
        Some(MessageType::Solicit) if is_rapid => {
            (MessageType::Reply, vec![lease?, DhcpOption::RapidCommit])
        }
        // With the highest preference, the client does not wait for other servers.
        Some(MessageType::Solicit) => {
            (MessageType::Advertise, vec![lease?, DhcpOption::Preference(u8::MAX)])
        }
        Some(MessageType::Request | MessageType::Renew | MessageType::Rebind) => {
            (MessageType::Reply, vec![lease?])
        }
        Some(MessageType::Confirm) if other_addresses(association?, address).next().is_some() => {
            (MessageType::Reply, vec![status(Status::NotOnLink)])
        }
        Some(MessageType::Confirm | MessageType::Release | MessageType::Decline) => {
            (MessageType::Reply, vec![status(Status::Success)])
        }
        Some(MessageType::InformationRequest) => (MessageType::Reply, Vec::new()),
        _ => return None,
    };
    let mut response = Message::new_with_id(kind, request.xid());
    let client = request.opts().get(OptionCode::ClientId).cloned();
    for option in options.into_iter().chain(client).chain([server]) {
        response.opts_mut().insert(option);
    }
    Some(response)
}

/// Leases the address, and ends the lease of any other that the client has.
fn lease(request: &IANA, address: Ipv6Addr) -> DhcpOption {
    let mut opts = DhcpOptions::new();
    let ended = other_addresses(request, address).map(|other| (other, 0));
    for (addr, seconds) in ended.chain([(address, LEASE_SECONDS)]) {
        let (preferred_life, valid_life) = (seconds, seconds);
        let leased = IAAddr { addr, preferred_life, valid_life, opts: DhcpOptions::new() };
        opts.insert(DhcpOption::IAAddr(leased));
    }
    DhcpOption::IANA(IANA {
        id: request.id,
        t1: LEASE_SECONDS / 2,
        t2: LEASE_SECONDS / 5 * 4,
        opts,
    })
}

fn other_addresses(request: &IANA, address: Ipv6Addr) -> impl Iterator<Item = Ipv6Addr> {
    let named = request.opts.iter().filter_map(|option| {
        if let DhcpOption::IAAddr(named) = option { Some(named.addr) } else { None }
    });
    named.filter(move |named| *named != address)
}
