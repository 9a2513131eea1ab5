//! `vm screen`: forwards a guest's screen to a local port for a VNC viewer, or saves a screenshot.

use std::{
    net::{IpAddr, Ipv4Addr, SocketAddr},
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    process::Stdio,
};

use anyhow::{Context, Result, anyhow};
use clap::Args;
use client::v1::{self, consoles_client::ConsolesClient, vms_client::VmsClient};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
    process::{Child, Command},
    sync::mpsc,
    task::JoinSet,
};
use tokio_stream::wrappers::ReceiverStream;
use tonic::Streaming;

use super::Project;
use crate::Session;

/// The viewers to look for, in order of preference.
const VIEWERS: [&str; 3] = ["remote-viewer", "vncviewer", "gvncviewer"];
/// The value of `--viewer` that starts none.
const NO_VIEWER: &str = "none";
/// The port of VNC display 0. Some viewers take a display number instead of a port.
const FIRST_PORT: i32 = 5_900;

/// The options of `vm screen`.
#[derive(Clone, Debug, Args)]
pub struct Screen {
    /// The name or id of the VM.
    name: String,
    #[command(flatten)]
    project: Project,
    /// The VNC viewer to start; `none` starts none. Default: the first that is installed of remote-viewer, vncviewer
    /// and gvncviewer.
    #[arg(long, value_name = "PROGRAM")]
    viewer: Option<PathBuf>,
    /// The port of this machine for the screen. Default: any free one.
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    port: u16,
    /// Save a picture of the screen to this file as PNG, and start no viewer.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["viewer", "port"])]
    picture: Option<PathBuf>,
}

pub(crate) async fn run(session: &Session, screen: Screen) -> Result<()> {
    let (project, vm) = (screen.project.resolve(session), screen.name);
    if let Some(file) = screen.picture {
        return save_screenshot(session, project, vm, &file).await;
    }
    // Connect before a viewer does, so that errors show at once.
    let connection = Connection::open(session, &project, &vm).await?;
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, screen.port)).await;
    let listener = listener.with_context(|| format!("cannot use port {}", screen.port))?;
    let address = listener.local_addr()?;
    println!("vnc://{address}");
    let viewer = start_viewer(screen.viewer, address)?;
    serve(session, &project, &vm, connection, &listener, viewer).await
}

async fn save_screenshot(
    session: &Session,
    project: String,
    vm: String,
    file: &Path,
) -> Result<()> {
    let request = v1::GetPictureRequest { project, vm };
    let response = session.client.call(request, async |channel, request| {
        VmsClient::new(channel)
            .max_decoding_message_size(client::MESSAGE_BYTES_MAX)
            .get_picture(request)
            .await
    });
    let picture = response.await?.png;
    std::fs::write(file, picture).with_context(|| format!("cannot write {}", file.display()))
}

/// Starts a viewer. The port stays open even without one.
fn start_viewer(wanted: Option<PathBuf>, address: SocketAddr) -> Result<Option<Child>> {
    let is_wanted = wanted.is_some();
    let program = match wanted {
        Some(program) if program.as_os_str() == NO_VIEWER => None,
        Some(program) => Some(program),
        None => first_installed(&VIEWERS),
    };
    let Some(program) = program else {
        if !is_wanted {
            eprintln!("No VNC viewer is installed, such as {}.", VIEWERS[0]);
        }
        eprintln!("Connect a VNC viewer to this address. Ctrl-C ends the connection.");
        return Ok(None);
    };
    let viewer = Command::new(&program)
        .arg(viewer_address(&program, address))
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .kill_on_drop(true)
        .spawn();
    viewer.map(Some).with_context(|| format!("cannot start {}", program.display()))
}

/// Returns the first of these programs that is in PATH.
fn first_installed(programs: &[&str]) -> Option<PathBuf> {
    let path = std::env::var_os("PATH")?;
    let directories: Vec<PathBuf> = std::env::split_paths(&path).collect();
    let found = |program: &&str| directories.iter().any(|it| it.join(program).is_file());
    programs.iter().find(|program| found(program)).map(PathBuf::from)
}

/// Formats the address as this viewer expects it.
fn viewer_address(viewer: &Path, address: SocketAddr) -> String {
    let (ip, port) = (address.ip(), address.port());
    match viewer.file_name().and_then(|name| name.to_str()) {
        Some("remote-viewer") => format!("vnc://{address}"),
        Some("gvncviewer") => format!("{ip}:{}", i32::from(port) - FIRST_PORT),
        Some(_) | None => format!("{ip}::{port}"),
    }
}

/// Forwards each connection to the screen, until the viewer that was started is closed.
async fn serve(
    session: &Session,
    project: &str,
    vm: &str,
    first: Connection,
    listener: &TcpListener,
    mut viewer: Option<Child>,
) -> Result<()> {
    let (mut first, mut connections) = (Some(first), JoinSet::new());
    let (mut has_connected, mut is_closed) = (false, false);
    loop {
        let closed = async {
            match &mut viewer {
                Some(viewer) if !is_closed => drop(viewer.wait().await),
                Some(_) | None => std::future::pending().await,
            }
        };
        tokio::select! {
            accepted = listener.accept() => {
                let (tcp, peer) = accepted.context("cannot accept connections")?;
                if !is_own_user(peer, listener.local_addr()?) {
                    eprintln!("A connection of another user was refused.");
                    continue;
                }

                has_connected = true;
                let connection = match first.take() {
                    Some(connection) => Ok(connection),
                    None => Connection::open(session, project, vm).await,
                };
                match connection {
                    Ok(connection) => drop(connections.spawn(connection.forward(tcp))),
                    Err(error) => eprintln!("{error:#}"),
                }
            }
            Some(ended) = connections.join_next() => {
                if let Err(error) = ended? {
                    eprintln!("{error:#}");
                }
            }
            () = closed => {
                is_closed = true;
                if !has_connected {
                    eprintln!("The viewer ended without connecting. Connect another one, or press Ctrl-C.");
                }
            }
        }
        // The viewer's process may exit and leave a background process connected, so also wait for the connections.
        if is_closed && has_connected && connections.is_empty() {
            return Ok(());
        }
    }
}

/// Whether this process's user has made the connection from `peer`. Every user of the machine can reach a local port, and
/// a screen may have a root shell.
fn is_own_user(peer: SocketAddr, listener: SocketAddr) -> bool {
    // A socket of IPv6 can connect to an address of IPv4.
    let tables = ["/proc/net/tcp", "/proc/net/tcp6"].map(std::fs::read_to_string);
    let owner = tables.iter().flatten().find_map(|table| owner_in(table, peer, listener));

    let own = std::fs::metadata("/proc/self").map(|process| process.uid());
    owner.is_some() && owner == own.ok()
}

/// Finds the user of an established connection in one of the kernel's tables of sockets.
fn owner_in(table: &str, from: SocketAddr, to: SocketAddr) -> Option<u32> {
    const ESTABLISHED: &str = "01";
    let is = |field: &str, address: SocketAddr| {
        let IpAddr::V4(ip) = address.ip() else { return false };
        field.ends_with(&format!("{:08X}:{:04X}", u32::from_ne_bytes(ip.octets()), address.port()))
    };

    table.lines().find_map(|line| {
        let fields: Vec<_> = line.split_whitespace().collect();
        let [_, local, remote, state, _, _, _, user, ..] = fields[..] else { return None };
        (is(local, from) && is(remote, to) && state == ESTABLISHED).then(|| user.parse().ok())?
    })
}

/// A connection to a guest's screen.
struct Connection {
    sender: mpsc::Sender<v1::AttachConsoleRequest>,
    output: Streaming<v1::AttachConsoleResponse>,
}

impl Connection {
    async fn open(session: &Session, project: &str, vm: &str) -> Result<Connection> {
        let (sender, messages) = mpsc::channel(16);
        let (project, vm) = (project.to_owned(), vm.to_owned());
        let first = v1::AttachConsoleRequest { project, vm, data: Vec::new() };
        sender.send(first).await.context("the screen is closed")?;
        let (channel, request) = session.client.stream(ReceiverStream::new(messages));
        let output = ConsolesClient::new(channel).attach_screen(request).await;
        let output = output.map_err(|status| client::Error::Refused(Box::new(status)))?;
        Ok(Connection { sender, output: output.into_inner() })
    }

    /// Copies bytes between the screen and a viewer until either closes.
    async fn forward(self, viewer: TcpStream) -> Result<()> {
        let Connection { sender, mut output } = self;
        let (mut from, mut to) = viewer.into_split();
        let to_guest = async {
            loop {
                let mut data = Vec::with_capacity(16 << 10);
                // Closing the viewer is not an error.
                if !from.read_buf(&mut data).await.is_ok_and(|count| count > 0) {
                    return;
                }
                let message = v1::AttachConsoleRequest { data, ..Default::default() };
                if sender.send(message).await.is_err() {
                    std::future::pending::<()>().await;
                }
            }
        };
        let to_viewer = async {
            loop {
                match output.message().await {
                    Ok(Some(response)) if to.write_all(&response.data).await.is_err() => {
                        return Ok(());
                    }
                    Ok(Some(_)) => {}
                    Ok(None) => return Ok(()),
                    Err(status) => {
                        return Err(anyhow!("the screen was closed: {}", status.message()));
                    }
                }
            }
        };
        tokio::select! {
            () = to_guest => Ok(()),
            output = to_viewer => output,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_viewer_gets_the_address_in_its_format() {
        let check = |viewer: &str, expected: &str| {
            let address = SocketAddr::from((Ipv4Addr::LOCALHOST, 40_123));
            assert_eq!(viewer_address(Path::new(viewer), address), expected);
        };
        check("remote-viewer", "vnc://127.0.0.1:40123");
        check("/usr/bin/vncviewer", "127.0.0.1::40123");
        check("gvncviewer", "127.0.0.1:34223");
        check("xtigervncviewer", "127.0.0.1::40123");
    }

    #[test]
    fn only_connections_of_the_own_user_count() {
        let listener = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let to = listener.local_addr().unwrap();
        let viewer = std::net::TcpStream::connect(to).unwrap();
        assert!(is_own_user(viewer.local_addr().unwrap(), to));
        assert!(!is_own_user((Ipv4Addr::LOCALHOST, 1).into(), to));

        let [from, to] = [40_000, 5_900].map(|port| SocketAddr::from((Ipv4Addr::LOCALHOST, port)));
        let table = "0: 0100007F:170C 0100007F:9C40 01 0:0 0:0 0 1000 0\n1: 0100007F:9C40 0100007F:170C 01 0:0 0:0 0 1001 0";
        assert_eq!(owner_in(table, from, to), Some(1001));
    }

    #[test]
    fn viewer_is_found_in_path() {
        assert_eq!(first_installed(&["no-such-viewer", "sh", "ls"]), Some("sh".into()));
        assert_eq!(first_installed(&["no-such-viewer"]), None);
    }
}
