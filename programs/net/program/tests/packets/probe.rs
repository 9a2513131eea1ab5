//! Sends packets, and compares what arrives with a table.

use std::{
    io::{Read, Write},
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener, TcpStream, UdpSocket},
    process::{Command, Stdio},
    time::Duration,
};

use eventually::LIMIT;
use socket2::{Domain, SockRef, Socket, Type};

use crate::{lab::Lab, machine::within};

/// The wait for a packet that must not arrive. Without encryption, the kernel delivers one before `send` returns.
const SILENCE: Duration = Duration::from_millis(40);

/// Checks lines such as `yes web db 5432`, each with:
/// - `yes`, `no`, or the source address that the receiver must see;
/// - the sender, optionally as `NAME@SOURCE`;
/// - the receiver, as `NAME@ADDRESS` or a guest's name for both of its addresses;
/// - `icmp`, or a port such as `80` or `53/udp`. `8080:80` sends to one port and listens at another.
#[track_caller]
pub fn check(lab: &Lab, table: &str) {
    for line in table.lines().map(str::trim).filter(|line| !line.is_empty()) {
        let [expected, from, to, port] = line.split_whitespace().collect::<Vec<_>>()[..] else {
            panic!("{line}");
        };
        let ((from, source), (to, address)) = (split(from), split(to));
        let addresses =
            address.map_or_else(|| lab.model.guests[to].addresses().into(), |one| vec![one]);
        for address in addresses {
            let timeout = if expected == "no" { SILENCE } else { LIMIT };
            let seen = Probe { from, source, to, address, timeout }.send(port);
            match expected {
                "yes" | "no" => assert_eq!(seen.is_some(), expected == "yes", "{line}: {address}"),
                source => assert_eq!(seen, source.parse().ok(), "{line}"),
            }
        }
    }
}

fn split(text: &str) -> (&str, Option<IpAddr>) {
    text.split_once('@').map_or((text, None), |(name, at)| (name, Some(at.parse().unwrap())))
}

fn any_like(address: IpAddr) -> IpAddr {
    if address.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() }
}

struct Probe<'a> {
    from: &'a str,
    source: Option<IpAddr>,
    to: &'a str,
    address: IpAddr,
    timeout: Duration,
}

impl Probe<'_> {
    /// Returns the source address that the receiver saw.
    fn send(&self, port: &str) -> Option<IpAddr> {
        if port == "icmp" {
            return self.ping().then_some(self.address);
        }
        let ports = port.trim_end_matches("/udp");
        let (outer, inner) = ports.split_once(':').unwrap_or((ports, ports));
        let (outer, inner) = (outer.parse().unwrap(), inner.parse().unwrap());
        if port.ends_with("/udp") {
            return self.udp(outer, inner);
        }
        let mut connection = self.tcp(outer, inner)?;
        connection.exchange(true, port);
        Some(connection.server.peer_addr().unwrap().ip())
    }

    fn ping(&self) -> bool {
        let mut ping = Command::new("ping");
        // With a deadline, ping tries until it has a response.
        let wait = if self.timeout == SILENCE { ["-W", "0.04"] } else { ["-w", "30"] };
        ping.args(["-c1", "-i0.2"]).args(wait).arg(self.address.to_string());
        within(self.from, || ping.stderr(Stdio::null()).output().unwrap().status.success())
    }

    fn local(&self) -> SocketAddr {
        (self.source.unwrap_or(any_like(self.address)), 0).into()
    }

    /// A datagram that arrives counts, also without a way back. Where it may arrive, the reply must too.
    fn udp(&self, outer: u16, inner: u16) -> Option<IpAddr> {
        let server = within(self.to, || UdpSocket::bind((any_like(self.address), inner)).unwrap());
        let client = within(self.from, || UdpSocket::bind(self.local()).unwrap());
        client.connect((self.address, outer)).ok()?;
        client.send(b"x").ok()?;
        for socket in [&server, &client] {
            socket.set_read_timeout(Some(self.timeout)).unwrap();
        }
        let (_, sender) = server.recv_from(&mut [0]).ok()?;
        if self.timeout != SILENCE {
            server.send_to(b"y", sender).unwrap();
            client.recv(&mut [0]).ok()?;
        }
        Some(sender.ip())
    }

    fn tcp(&self, outer: u16, inner: u16) -> Option<Connection> {
        let listener =
            within(self.to, || TcpListener::bind((any_like(self.address), inner)).unwrap());
        SockRef::from(&listener).set_read_timeout(Some(self.timeout)).unwrap();
        let domain = Domain::for_address(self.local());
        let client = within(self.from, || Socket::new(domain, Type::STREAM, None).unwrap());
        client.bind(&self.local().into()).unwrap();
        client.connect_timeout(&SocketAddr::new(self.address, outer).into(), self.timeout).ok()?;
        let (client, server) = (TcpStream::from(client), listener.accept().ok()?.0);
        for stream in [&server, &client] {
            stream.set_read_timeout(Some(LIMIT)).unwrap();
        }
        Some(Connection { client, server })
    }
}

pub struct Connection {
    pub client: TcpStream,
    pub server: TcpStream,
}

impl Connection {
    /// Connects to `NAME@ADDRESS` at the port `outer`, where the receiver listens at `inner`.
    pub fn open(from: &str, to: &str, outer: u16, inner: u16) -> Connection {
        let (name, address) = split(to);
        let probe =
            Probe { from, source: None, to: name, address: address.unwrap(), timeout: LIMIT };
        probe.tcp(outer, inner).unwrap_or_else(|| panic!("{from} cannot connect to {to}"))
    }

    /// Sends `text` in one direction, and then in the other.
    #[track_caller]
    pub fn exchange(&mut self, client_first: bool, text: &str) {
        for from_client in [client_first, !client_first] {
            let (mut sender, mut receiver) = self.ends(from_client);
            let mut received = vec![0; text.len()];
            let result = std::thread::scope(|scope| {
                sender.set_write_timeout(Some(LIMIT)).unwrap();
                scope.spawn(move || sender.write_all(text.as_bytes()));
                receiver.read_exact(&mut received)
            });
            let is_intact = result.is_ok() && received == text.as_bytes();
            assert!(is_intact, "{text:.80}, from the client: {from_client}: {result:?}");
        }
    }

    /// Closes one end, which the other must notice.
    #[track_caller]
    pub fn close(&self, from_client: bool, what: &str) {
        let (sender, mut receiver) = self.ends(from_client);
        sender.shutdown(std::net::Shutdown::Write).unwrap();
        assert_eq!(receiver.read(&mut [0]).ok(), Some(0), "{what}, from the client: {from_client}");
    }

    fn ends(&self, from_client: bool) -> (&TcpStream, &TcpStream) {
        if from_client { (&self.client, &self.server) } else { (&self.server, &self.client) }
    }
}
