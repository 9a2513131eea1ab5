//! Ethernet frames for ARP, DHCP and ping. IPv4 headers have no options.

use core::net::Ipv4Addr;

pub(super) type Mac = [u8; 6];

const BROADCAST: Mac = [0xff; 6];
const FRAME_BYTES_MAX: u16 = 1_514;
/// Large enough to need most of a tunnel's MTU.
const PING_DATA_BYTES: usize = 1_172;

const ARP: [u8; 2] = [0x08, 0x06];
const IPV4: [u8; 2] = [0x08, 0x00];
const ICMP: u8 = 1;
const UDP: u8 = 17;
const ECHO_REPLY: u8 = 0;
const ECHO_REQUEST: u8 = 8;

/// The offsets of the IPv4 header, of its payload, and of a DHCP message and its options.
const IP: usize = 14;
const PAYLOAD: usize = IP + 20;
const DHCP: usize = PAYLOAD + 8;
const DHCP_OPTIONS: usize = DHCP + 240;

pub(super) struct Frame {
    pub(super) bytes: [u8; FRAME_BYTES_MAX as usize],
    pub(super) length: u16,
}

/// The content of a DHCP server's offer or confirmation.
#[derive(Clone, Copy)]
pub(super) struct Lease {
    pub(super) address: Ipv4Addr,
    pub(super) router: Ipv4Addr,
    mask: Ipv4Addr,
    server: Ipv4Addr,
}

impl Lease {
    pub(super) const NONE: Lease = Lease {
        address: Ipv4Addr::UNSPECIFIED,
        router: Ipv4Addr::UNSPECIFIED,
        mask: Ipv4Addr::UNSPECIFIED,
        server: Ipv4Addr::UNSPECIFIED,
    };

    pub(super) fn next_hop(&self, to: Ipv4Addr) -> Ipv4Addr {
        if to & self.mask == self.address & self.mask { to } else { self.router }
    }
}

impl Frame {
    pub(super) const fn received(bytes: [u8; FRAME_BYTES_MAX as usize]) -> Frame {
        Frame { bytes, length: FRAME_BYTES_MAX }
    }

    fn of(parts: &[&[u8]]) -> Frame {
        let mut frame = Frame { bytes: [0; _], length: 0 };
        frame.append(parts);
        frame
    }

    fn append(&mut self, parts: &[&[u8]]) {
        for byte in parts.iter().copied().flatten() {
            self.bytes[usize::from(self.length)] = *byte;
            self.length += 1;
        }
    }

    fn at<const N: usize>(&self, offset: usize) -> [u8; N] {
        core::array::from_fn(|index| self.bytes[offset + index])
    }

    fn address_at(&self, offset: usize) -> Ipv4Addr {
        self.at::<4>(offset).into()
    }

    fn set(&mut self, offset: usize, value: u16) {
        self.bytes[offset..offset + 2].copy_from_slice(&value.to_be_bytes());
    }

    /// Fills in the lengths and checksums of a complete IPv4 packet. UDP needs no checksum.
    fn sealed(mut self) -> Frame {
        let ip_length = self.length - 14;
        self.set(IP + 2, ip_length);
        self.set(IP + 10, checksum(&self.bytes[IP..PAYLOAD]));

        if self.carries(UDP) {
            self.set(PAYLOAD + 4, ip_length - 20);
        } else {
            self.set(PAYLOAD + 2, checksum(&self.bytes[PAYLOAD..usize::from(self.length)]));
        }
        self
    }

    fn carries(&self, protocol: u8) -> bool {
        self.at(12) == IPV4 && self.bytes[IP] == 0x45 && self.bytes[IP + 9] == protocol
    }

    /// The sender's MAC address, if this is an ARP message from that address.
    pub(super) fn mac_of(&self, address: Ipv4Addr) -> Option<Mac> {
        (self.at(12) == ARP && self.address_at(28) == address).then(|| self.at(22))
    }

    pub(super) fn is_pong(&self, from: Ipv4Addr, id: [u8; 4]) -> bool {
        self.carries(ICMP)
            && self.address_at(IP + 12) == from
            && self.bytes[PAYLOAD] == ECHO_REPLY
            && self.at(PAYLOAD + 4) == id
    }

    fn dhcp_option(&self, wanted: u8) -> Option<&[u8]> {
        let mut rest = &self.bytes[DHCP_OPTIONS..];
        loop {
            rest = match rest {
                [0, rest @ ..] => rest,
                [255, ..] | [_] | [] => return None,
                [code, length, rest @ ..] => {
                    let (value, rest) = rest.split_at_checked(usize::from(*length))?;
                    if *code == wanted {
                        return Some(value);
                    }
                    rest
                }
            };
        }
    }
}

/// The Internet checksum of RFC 1071.
fn checksum(bytes: &[u8]) -> u16 {
    let add = |sum: u16, pair: &[u8]| {
        let word = u16::from_be_bytes([pair[0], pair.get(1).copied().unwrap_or(0)]);
        let (sum, has_carry) = sum.overflowing_add(word);
        sum + u16::from(has_carry)
    };
    !bytes.chunks(2).fold(0, add)
}

/// The guest's own addresses.
#[derive(Clone, Copy)]
pub(super) struct Station {
    pub(super) mac: Mac,
    pub(super) address: Ipv4Addr,
}

impl Station {
    fn arp(self, operation: u8, mac: Mac, address: Ipv4Addr) -> Frame {
        let kind = [0, 1, 0x08, 0, 6, 4, 0, operation];
        let mut frame = Frame::of(&[&mac, &self.mac, &ARP, &kind]);
        frame.append(&[&self.mac, &self.address.octets(), &mac, &address.octets()]);
        frame
    }

    fn ipv4(self, mac: Mac, address: Ipv4Addr, protocol: u8) -> Frame {
        let header = [0x45, 0, 0, 0, 0, 0, 0x40, 0, 64, protocol, 0, 0];
        Frame::of(&[&mac, &self.mac, &IPV4, &header, &self.address.octets(), &address.octets()])
    }

    pub(super) fn who_has(self, address: Ipv4Addr) -> Frame {
        self.arp(1, BROADCAST, address)
    }

    pub(super) fn ping(self, mac: Mac, address: Ipv4Addr, id: [u8; 4]) -> Frame {
        let mut frame = self.ipv4(mac, address, ICMP);
        frame.append(&[&[ECHO_REQUEST, 0, 0, 0], &id, &[0; PING_DATA_BYTES]]);
        frame.sealed()
    }

    /// The response to an ARP request or a ping for this station.
    pub(super) fn respond_to(self, frame: &Frame) -> Option<Frame> {
        if frame.at(12) == ARP && frame.bytes[21] == 1 && frame.address_at(38) == self.address {
            return Some(self.arp(2, frame.at(22), frame.address_at(28)));
        }

        let is_ping = frame.carries(ICMP) && frame.bytes[PAYLOAD] == ECHO_REQUEST;
        if !is_ping || frame.address_at(IP + 16) != self.address {
            return None;
        }
        let end = IP + usize::from(u16::from_be_bytes(frame.at(IP + 2)));
        let mut response = self.ipv4(frame.at(6), frame.address_at(IP + 12), ICMP);
        response.append(&[&[ECHO_REPLY, 0, 0, 0], frame.bytes.get(PAYLOAD + 4..end)?]);
        Some(response.sealed())
    }

    /// A DHCP message that discovers a server, or else requests its offer.
    pub(super) fn dhcp(self, offer: Option<Lease>) -> Frame {
        const PORTS: [u8; 8] = [0, 68, 0, 67, 0, 0, 0, 0];
        const WANTS_BROADCAST: [u8; 4] = [0, 0, 0x80, 0];
        const COOKIE: [u8; 4] = [99, 130, 83, 99];

        let mut frame = self.ipv4(BROADCAST, Ipv4Addr::BROADCAST, UDP);
        frame.append(&[&PORTS, &[1, 1, 6, 0], &self.mac[2..], &WANTS_BROADCAST, &[0; 16]]);
        frame.append(&[&self.mac, &[0; 202], &COOKIE]);

        match offer {
            None => frame.append(&[&[53, 1, 1]]),
            Some(Lease { address, server, .. }) => {
                frame.append(&[&[53, 1, 3, 50, 4], &address.octets(), &[54, 4], &server.octets()]);
            }
        }

        // It asks for the mask and the router. Some servers ignore messages of under 300 bytes.
        frame.append(&[&[55, 2, 1, 3, 255], &[0; 52]]);
        frame.sealed()
    }

    pub(super) fn offer_in(self, frame: &Frame) -> Option<Lease> {
        self.dhcp_reply(frame, 2)
    }

    pub(super) fn lease_in(self, frame: &Frame) -> Option<Lease> {
        self.dhcp_reply(frame, 5)
    }

    fn dhcp_reply(self, frame: &Frame, kind: u8) -> Option<Lease> {
        let is_for_client = frame.carries(UDP) && frame.at(PAYLOAD + 2) == [0, 68];
        if !is_for_client || frame.at(DHCP + 28) != self.mac || frame.dhcp_option(53)? != [kind] {
            return None;
        }

        let address = |code| Some(Ipv4Addr::from(*frame.dhcp_option(code)?.first_chunk::<4>()?));
        Some(Lease {
            address: frame.address_at(DHCP + 16),
            router: address(3)?,
            mask: address(1)?,
            server: address(54)?,
        })
    }
}
