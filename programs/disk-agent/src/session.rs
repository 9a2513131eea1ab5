//! Connects to the node again and again, and serves its requests.

use std::{
    io::{Error, Read, Result, Write},
    net::{SocketAddr, TcpStream},
    path::PathBuf,
    sync::Arc,
    time::{Duration, Instant},
};

use rustls::{
    ClientConfig, ClientConnection, RootCertStore, StreamOwned,
    pki_types::{CertificateDer, ServerName, pem::PemObject},
};
use serde::{Deserialize, Serialize};

use crate::{
    Hello, KEY_HEADER, MESSAGE_BYTES_MAX, PATH, PROGRAM, Request, Response, Segments, buffer_for,
    decode, disk::Disk, encode,
};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const IO_TIMEOUT: Duration = Duration::from_secs(40);
/// Without a node the agent gives up after this time. The first applies while a guest waits to boot.
const DOWNTIME_MAX: Duration = Duration::from_secs(120);
const SILENCE_MAX: Duration = Duration::from_secs(3_600);

/// The reason why the agent ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Exit {
    /// The guest must shut down, and start the agent again afterwards.
    ShutDown,
    /// The machine must not boot again.
    PowerOff,
    /// The guest on the disk may run: it continues, or the machine reboots into it.
    Run,
}

/// The agent of one side of a migration.
#[derive(Clone, Debug)]
#[allow(clippy::struct_excessive_bools, reason = "they are independent facts about the machine")]
pub struct Agent {
    /// The device of the whole disk.
    pub disk: PathBuf,
    /// Whether it writes the disk.
    pub is_target: bool,
    /// See [`Hello::is_halted`].
    pub is_halted: bool,
    /// See [`Hello::is_uefi`].
    pub is_uefi: bool,
    /// See [`Hello::has_both_loaders`].
    pub has_both_loaders: bool,
    /// The node's API.
    pub address: SocketAddr,
    /// The name in the node's certificate.
    pub server_name: String,
    /// The cluster's CA.
    pub ca_pem: String,
    /// See [`KEY_HEADER`].
    pub key: String,
}

type Connection = StreamOwned<ClientConnection, TcpStream>;

impl Agent {
    /// Serves the migration until it has ended. `log` gets the errors after which the agent connects again.
    ///
    /// # Errors
    /// If the disk cannot be opened.
    pub fn run(&self, log: impl Fn(&Error)) -> Result<Exit> {
        let mut disk = Disk::open(&self.disk, self.is_target && self.is_halted)?;
        let Agent { is_uefi, is_halted, has_both_loaders, .. } = *self;
        let hello = Hello {
            session: fastrand::u64(..),
            size_bytes: disk.size,
            is_uefi,
            is_halted,
            has_both_loaders,
        };
        let mut heard_at = Instant::now();
        loop {
            match self.connect() {
                Ok(None) => break,
                Ok(Some(mut node)) => match serve(&mut node, &hello, &mut disk, &mut heard_at) {
                    Ok(exit) => return Ok(exit),
                    Err(error) => log(&error),
                },
                Err(error) => log(&error),
            }
            let is_guest_down = is_halted && (disk.is_committed || !self.is_target);
            if heard_at.elapsed() > if is_guest_down { DOWNTIME_MAX } else { SILENCE_MAX } {
                break;
            }
            std::thread::sleep(Duration::from_millis(fastrand::u64(500..1_500)));
        }
        Ok(if self.is_target && !disk.is_committed { Exit::PowerOff } else { Exit::Run })
    }

    /// Returns `None` if the migration needs this agent no more.
    fn connect(&self) -> Result<Option<Connection>> {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(
            CertificateDer::pem_slice_iter(self.ca_pem.as_bytes()).flatten(),
        );
        let config = ClientConfig::builder_with_provider(plumbing::tls::provider());
        let config = config.with_safe_default_protocol_versions().map_err(Error::other)?;
        let config = Arc::new(config.with_root_certificates(roots).with_no_client_auth());
        let Agent { server_name, key, .. } = self;
        let name = ServerName::try_from(server_name.clone()).map_err(Error::other)?;
        let socket = TcpStream::connect_timeout(&self.address, CONNECT_TIMEOUT)?;
        socket.set_nodelay(true)?;
        socket.set_read_timeout(Some(IO_TIMEOUT))?;
        socket.set_write_timeout(Some(IO_TIMEOUT))?;
        let mut node =
            StreamOwned::new(ClientConnection::new(config, name).map_err(Error::other)?, socket);
        let headers = format!(
            "host: {server_name}\r\nconnection: upgrade\r\nupgrade: {PROGRAM}\r\n{KEY_HEADER}: {key}"
        );
        send(&mut node, format!("GET {PATH} HTTP/1.1\r\n{headers}\r\n\r\n").as_bytes())?;
        let (mut head, mut byte) = (String::new(), [0]);
        while !head.ends_with("\r\n\r\n") && head.len() < 8_192 {
            node.read_exact(&mut byte)?;
            head.push(byte[0].into());
        }
        match head.split(' ').nth(1).unwrap_or_default() {
            "101" => Ok(Some(node)),
            "410" => Ok(None),
            status => Err(Error::other(format!("the node responds with status {status}"))),
        }
    }
}

fn send(node: &mut Connection, bytes: &[u8]) -> Result<()> {
    node.write_all(bytes)?;
    node.flush()
}

fn serve(
    node: &mut Connection,
    hello: &Hello,
    disk: &mut Disk,
    heard_at: &mut Instant,
) -> Result<Exit> {
    send(node, &encode(hello)?)?;
    loop {
        let mut length = [0; 4];
        node.read_exact(&mut length)?;
        let mut body = buffer_for(length, MESSAGE_BYTES_MAX)?;
        node.read_exact(&mut body)?;
        let (request, done) = (decode(&body)?, |()| Segments::default());
        let result = match &request {
            Request::Ping | Request::Exit(_) => Ok(Segments::default()),
            Request::Read(offset, known) => disk.read(*offset, known),
            Request::Write(blocks) => disk.write(blocks).map(done),
            Request::Commit => disk.commit().map(done),
        };
        *heard_at = Instant::now();
        let response: Response = result.map_err(|error| error.to_string());
        let sent = send(node, &encode(&response)?);
        if let Request::Exit(exit) = request {
            // The node closes the connection once it has the response. A power-off before that could lose it.
            let _ = node.read_exact(&mut [0]);
            return Ok(exit);
        }
        sent?;
    }
}
