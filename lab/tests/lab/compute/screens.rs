//! A guest's screen, in a VNC viewer and as a screenshot.
//!
//! The test guest shows `ID login: ` on its screen, with its VM's id. `Screenshot::text` reads the characters from the
//! pixels. `migrate(client, vm, "", 0)` names no target and no bandwidth limit.

use std::sync::Arc;

use client::{Client, v1, v1::vms_client::VmsClient};
use eventually::{LIMIT, eventually};
use futures_util::{SinkExt, StreamExt};
use novacron_lab::{Cluster, Guest, Hosts};
use tokio::net::TcpStream;
use tokio_rustls::{
    TlsConnector,
    client::TlsStream,
    rustls::{
        ClientConfig, RootCertStore,
        pki_types::{CertificateDer, ServerName, pem::PemObject},
    },
};
use tokio_tungstenite::{WebSocketStream, client_async, tungstenite::Message};

use crate::{
    harness::{await_phase, cluster_of, create, get, guest, spec},
    picture::Screenshot,
    ticking_guest::{can_run, migrate},
};

/// The node that gets the requests.
const NODE: usize = 0;

/// Connects to a node's API as the cluster's own clients do.
async fn connect(cluster: &Cluster) -> TlsStream<TcpStream> {
    let access = &cluster.access;
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_slice(access.authority.as_bytes()).unwrap()).unwrap();
    let provider = plumbing::tls::provider();
    let config = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots)
        .with_no_client_auth();
    let tcp = TcpStream::connect(&access.endpoints[NODE]).await.unwrap();
    let name = ServerName::try_from(access.server_name.clone()).unwrap();
    TlsConnector::from(Arc::new(config)).connect(name, tcp).await.unwrap()
}

/// A VNC client over a websocket, as in a browser.
struct Viewer {
    socket: WebSocketStream<TlsStream<TcpStream>>,
    /// Received bytes that were not read yet.
    buffer: Vec<u8>,
}

impl Viewer {
    async fn open(cluster: &Cluster, client: &Client, vm: &str) -> Viewer {
        let (vm, to) = (vm.to_owned(), "screen".to_owned());
        let request = v1::CreateTicketRequest { vm, to, ..Default::default() };
        let issued = client.call(request, async |channel, request| {
            VmsClient::new(channel).create_ticket(request).await
        });
        let v1::Ticket { ticket, address } = issued.await.unwrap();
        let uri = format!("wss://{address}/v1/relay?ticket={ticket}");
        let (socket, _) = client_async(uri, connect(cluster).await).await.unwrap();
        Viewer { socket, buffer: Vec::new() }
    }

    async fn send(&mut self, bytes: &[u8]) {
        self.socket.send(Message::binary(bytes.to_vec())).await.unwrap();
    }

    async fn receive(&mut self, count: usize) -> Vec<u8> {
        while self.buffer.len() < count {
            let next = tokio::time::timeout(LIMIT, self.socket.next()).await;
            match next.unwrap().unwrap().unwrap() {
                Message::Binary(data) => self.buffer.extend_from_slice(&data),
                Message::Ping(_) => {}
                other @ (Message::Text(_)
                | Message::Pong(_)
                | Message::Close(_)
                | Message::Frame(_)) => panic!("the screen was closed: {other:?}"),
            }
        }
        self.buffer.drain(..count).collect()
    }

    async fn receive_u16(&mut self) -> usize {
        let bytes = self.receive(2).await;
        usize::from(u16::from_be_bytes([bytes[0], bytes[1]]))
    }

    /// Fetches the whole screen (RFC 6143).
    async fn screenshot(mut self) -> Screenshot {
        assert_eq!(self.receive(12).await, b"RFB 003.008\n");
        self.send(b"RFB 003.008\n").await;
        // Choose security type 1, no authentication. Four zero bytes confirm it.
        let kinds = usize::from(self.receive(1).await[0]);
        assert!(self.receive(kinds).await.contains(&1), "it wants a password");
        self.send(&[1]).await;
        assert_eq!(self.receive(4).await, [0; 4]);
        // ClientInit: share the screen with other viewers.
        self.send(&[1]).await;
        let (width, height) = (self.receive_u16().await, self.receive_u16().await);
        let format = self.receive(16).await;
        assert_eq!(format[0], 32, "bits of a pixel");
        let name = self.receive(4).await;
        self.receive(usize::from(name[3])).await;
        // Request the raw encoding and a full update.
        self.send(&[2, 0, 0, 1, 0, 0, 0, 0]).await;
        let [w, h] = [width, height].map(|size| u16::try_from(size).unwrap().to_be_bytes());
        self.send(&[3, 0, 0, 0, 0, 0, w[0], w[1], h[0], h[1]]).await;
        assert_eq!(self.receive(2).await[0], 0, "another message than pixels");
        let mut lit = vec![false; width * height];
        for _ in 0..self.receive_u16().await {
            let [x, y, w, h] = [
                self.receive_u16().await,
                self.receive_u16().await,
                self.receive_u16().await,
                self.receive_u16().await,
            ];
            assert_eq!(self.receive(4).await, [0; 4], "another encoding");
            let pixels = self.receive(w * h * 4).await;
            for (at, pixel) in pixels.chunks(4).enumerate() {
                lit[(y + at / w) * width + x + at % w] = pixel[..3] != [0; 3];
            }
        }
        Screenshot { width, lit }
    }
}

/// Takes a screenshot of a VM through the API.
pub async fn screenshot(client: &Client, vm: &str) -> Screenshot {
    let request = v1::GetPictureRequest { vm: vm.to_owned(), ..Default::default() };
    let taken = client
        .call(request, async |channel, request| VmsClient::new(channel).get_picture(request).await);
    Screenshot::from_png(&taken.await.unwrap().png)
}

#[tokio::test(flavor = "multi_thread")]
async fn screen_shows_the_login_before_and_after_a_migration() {
    if !can_run("a guest's screen") {
        return;
    }
    let cluster = cluster_of(2, Hosts::Real).await;
    let client = cluster.long_wait_client_of(NODE).unwrap();
    // Only a kernel that starts in real mode finds the graphics card in text mode.
    let kernel = guest().kernel.with_file_name("vmlinuz");
    Guest { kernel, ..guest().clone() }.import(&cluster, "tiny").unwrap();
    let cmdline = "g.noshell=1 g.tick=0".to_owned();
    let wanted = v1::VmSpec { memory_mib: 256, cmdline, ..spec("tiny") };
    create(&client, "web", wanted).await.unwrap();
    await_phase(&client, "web", "running").await;
    let before = get(&client, "web").await.unwrap();
    let login = format!("{} login: ", before.id);
    eventually(async || {
        let text = screenshot(&client, "web").await.text();
        if text.contains(&login) {
            return Ok(());
        }
        Err(format!("no login:\n{text}"))
    })
    .await;

    let operation = migrate(&client, "web", "", 0).await;
    let ended = client.wait(&operation, LIMIT, |_| ()).await.unwrap();
    assert_eq!(ended.status, "done", "{}", ended.message);
    assert_ne!(get(&client, "web").await.unwrap().host, before.host);
    let taken = screenshot(&client, "web").await.text();
    assert!(taken.contains(&login), "{taken}");
    let seen = Viewer::open(&cluster, &client, "web").await.screenshot().await.text();
    assert!(seen.contains(&login), "{seen}");
}
