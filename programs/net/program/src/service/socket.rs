//! Sockets that serve all devices of a namespace, and say at which one a packet arrived.

use std::{
    io::{self, IoSlice, IoSliceMut},
    net::{Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV4, SocketAddrV6},
    os::fd::AsRawFd,
    time::Duration,
};

use nix::{
    cmsg_space, libc,
    sys::socket::{
        ControlMessage, ControlMessageOwned, MsgFlags, SockaddrIn, SockaddrStorage, recvmsg,
        sendmsg, setsockopt, sockopt,
    },
};
use socket2::{Domain, Protocol, Socket, Type};
use tokio::{
    io::{Interest, unix::AsyncFd},
    net::TcpListener,
};

/// Longer packets are cut. This also limits the nesting of DHCPv6 options, which dhcproto parses recursively.
const PACKET_BYTES_MAX: usize = 1500;

pub struct Datagrams(AsyncFd<Socket>);

pub struct Packet {
    pub bytes: Vec<u8>,
    /// The index of the device.
    pub device: u32,
    /// `None` for ARP.
    pub from: Option<SocketAddr>,
    /// The local address that an IPv4 packet was for.
    pub local: Option<Ipv4Addr>,
}

pub fn tcp4(port: u16) -> io::Result<TcpListener> {
    let socket = tokio::net::TcpSocket::new_v4()?;
    socket.set_reuseaddr(true)?;
    socket.bind((Ipv4Addr::UNSPECIFIED, port).into())?;
    socket.listen(128)
}

impl Datagrams {
    pub fn udp4(port: u16) -> io::Result<Datagrams> {
        let socket = Socket::new(Domain::IPV4, Type::DGRAM, None)?;
        socket.set_broadcast(true)?;
        setsockopt(&socket, sockopt::Ipv4PacketInfo, &true)?;
        socket.bind(&SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, port).into())?;
        Datagrams::new(socket)
    }

    /// A socket that only sends, and takes whole IPv4 packets.
    pub fn raw4() -> io::Result<Datagrams> {
        let socket = Socket::new(Domain::IPV4, Type::RAW, Some(libc::IPPROTO_RAW.into()))?;
        socket.set_broadcast(true)?;
        Datagrams::new(socket)
    }

    pub fn udp6(port: u16) -> io::Result<Datagrams> {
        let socket = Socket::new(Domain::IPV6, Type::DGRAM, None)?;
        socket.set_only_v6(true)?;
        setsockopt(&socket, sockopt::Ipv6RecvPacketInfo, &true)?;
        socket.bind(&SocketAddrV6::new(Ipv6Addr::UNSPECIFIED, port, 0, 0).into())?;
        Datagrams::new(socket)
    }

    pub fn icmp6() -> io::Result<Datagrams> {
        let socket = Socket::new(Domain::IPV6, Type::RAW, Some(Protocol::ICMPV6))?;
        // Guests ignore neighbour discovery with another hop limit.
        socket.set_multicast_hops_v6(255)?;
        socket.set_multicast_loop_v6(false)?;
        setsockopt(&socket, sockopt::Ipv6RecvPacketInfo, &true)?;
        Datagrams::new(socket)
    }

    pub fn arp() -> io::Result<Datagrams> {
        let protocol = i32::from(0x0806_u16.to_be());
        Datagrams::new(Socket::new(Domain::PACKET, Type::DGRAM, Some(protocol.into()))?)
    }

    #[allow(deprecated, reason = "sound for an owned socket; its successor is unsafe")]
    fn new(socket: Socket) -> io::Result<Datagrams> {
        socket.set_nonblocking(true)?;
        // Room for a burst from hundreds of guests or peers. Without the privilege, the default size will do.
        let _ = setsockopt(&socket, sockopt::RcvBufForce, &(1 << 20));
        let _ = setsockopt(&socket, sockopt::SndBufForce, &(2 << 20));
        Ok(Datagrams(AsyncFd::new(socket)?))
    }

    /// Waits for the next packet. Cancelling it loses none.
    pub async fn receive(&self) -> Packet {
        loop {
            // A flood at one socket must not starve the others.
            tokio::task::coop::consume_budget().await;
            match self.0.async_io(Interest::READABLE, receive).await {
                Ok(packet) => return packet,
                Err(_) => tokio::time::sleep(Duration::from_millis(10)).await,
            }
        }
    }

    /// Sends an IPv4 packet through a device. Like a full queue, a failure drops the packet.
    pub fn send4(&self, bytes: &[u8], device: u32, from: Ipv4Addr, to: SocketAddrV4) {
        let info = libc::in_pktinfo {
            ipi_ifindex: device.cast_signed(),
            ipi_spec_dst: libc::in_addr { s_addr: from.to_bits().to_be() },
            ipi_addr: libc::in_addr { s_addr: 0 },
        };
        let (data, control) = ([IoSlice::new(bytes)], [ControlMessage::Ipv4PacketInfo(&info)]);
        let to = SockaddrIn::from(to);
        let _ = sendmsg(self.0.as_raw_fd(), &data, &control, MsgFlags::empty(), Some(&to));
    }

    /// Sends an IPv6 packet to an address with link scope. A failure drops the packet.
    pub fn send6(&self, bytes: &[u8], device: u32, to: Ipv6Addr, port: u16) {
        let _ = self.0.get_ref().send_to(bytes, &SocketAddrV6::new(to, port, 0, device).into());
    }
}

fn receive(socket: &Socket) -> io::Result<Packet> {
    let (mut bytes, mut control) = (vec![0; PACKET_BYTES_MAX], cmsg_space!(libc::in6_pktinfo));
    let mut data = [IoSliceMut::new(&mut bytes)];
    let (descriptor, flags) = (socket.as_raw_fd(), MsgFlags::empty());
    let message = recvmsg::<SockaddrStorage>(descriptor, &mut data, Some(&mut control), flags)?;
    let (length, address) = (message.bytes, message.address.as_ref());
    let link = address.and_then(SockaddrStorage::as_link_addr);
    let mut device = link.and_then(|link| u32::try_from(link.ifindex()).ok()).unwrap_or(0);
    let from4 = address.and_then(|from| Some(SocketAddr::V4((*from.as_sockaddr_in()?).into())));
    let from6 = address.and_then(|from| Some(SocketAddr::V6((*from.as_sockaddr_in6()?).into())));
    let mut local = None;
    for info in message.cmsgs()? {
        if let ControlMessageOwned::Ipv4PacketInfo(info) = info {
            device = info.ipi_ifindex.cast_unsigned();
            local = Some(Ipv4Addr::from_bits(u32::from_be(info.ipi_spec_dst.s_addr)));
        } else if let ControlMessageOwned::Ipv6PacketInfo(info) = info {
            device = info.ipi6_ifindex;
        }
    }
    bytes.truncate(length);
    Ok(Packet { bytes, device, from: from4.or(from6), local })
}
