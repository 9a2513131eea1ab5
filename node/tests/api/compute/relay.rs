//! WebSockets to guests' consoles and screens: single-use tickets, relaying through any node, and close reasons.
//!
//! The client connects to the second node. The VM `near` is on that node's host, and `far` on the first node's, so its
//! bytes are relayed between the nodes. Unix sockets that the test serves stand in for the guests. Close codes: 1000
//! normal, 1008 policy violation, 1011 server error, 1012 service restart.

use std::{
    collections::BTreeMap,
    process::{Command, Stdio},
    sync::Arc,
};

use base64::{Engine, engine::general_purpose::STANDARD};
use eventually::LIMIT;
use futures_util::{SinkExt, StreamExt};
use http::Method;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt},
    net::{TcpStream, UnixListener},
    process::Child,
    sync::watch,
};
use tokio_rustls::client::TlsStream;
use tokio_tungstenite::{
    WebSocketStream, client_async,
    tungstenite::{Error, Message, client::IntoClientRequest},
};

use crate::{
    compute::migration::migrate,
    harness::{Lab, create_vm, get_vm, spec, wait_done},
    identity::isolation::project,
    scripted::Script,
    transports::{connect, rest_as},
};

/// The node that the client connects to. It drives one of the two hosts.
const NODE: usize = 1;

type Socket = WebSocketStream<TlsStream<TcpStream>>;

/// Two nodes with one host each. Their guests' consoles and screens send their name and then echo their input.
struct Fixture {
    lab: Lab,
    directory: TempDir,
    /// By VM name. Sending `false` ends the guest's connections.
    guests: BTreeMap<&'static str, watch::Sender<bool>>,
}

impl Fixture {
    async fn open() -> Fixture {
        let directory = tempfile::tempdir().unwrap();
        let script = Script::with_sockets(Some(directory.path()));
        let lab = Lab::start_with_hook(2, 2, Arc::new(move |host| script.wrap(host))).await;
        lab.await_voters(2).await;
        lab.create_image("tiny").await;
        let mut fixture = Fixture { lab, directory, guests: BTreeMap::new() };
        for (vm, host) in [("near", "host-0002"), ("far", "host-0001")] {
            fixture.create(vm, host).await;
        }
        fixture
    }

    async fn create(&mut self, vm: &'static str, host: &str) {
        let client = self.lab.client();
        let created = create_vm(&client, vm, spec()).await.unwrap();
        wait_done(&client, &created).await;
        if get_vm(&client, vm).await.unwrap().host != host {
            let moved = migrate(&client, vm, host, 0).await.unwrap();
            assert_eq!(wait_done(&client, &moved).await.status, "done");
        }
        let (alive, _) = watch::channel(true);
        for of in ["console", "screen"] {
            let socket = self.directory.path().join(format!("{}.{of}", created.object));
            let listener = UnixListener::bind(socket).unwrap();
            tokio::spawn(serve_guest(listener, format!("{of} of {vm}"), alive.subscribe()));
        }
        self.guests.insert(vm, alive);
    }

    /// Requests a ticket with this credential.
    async fn request_ticket(&self, bearer: &str, vm: &str, to: &str) -> (u16, Value) {
        let path = format!("/v1/projects/default/vms/{vm}:ticket");
        let body = Some(json!({"to": to}));
        let (status, response) = rest_as(&self.lab, bearer, Method::POST, &path, body).await;
        (status.as_u16(), response)
    }

    async fn ticket(&self, vm: &str, to: &str) -> String {
        let (status, response) = self.request_ticket(&self.lab.cluster.access.bearer, vm, to).await;
        assert_eq!(status, 200, "{response}");
        assert_eq!(response["address"], self.lab.cluster.access.endpoints[NODE]);
        response["ticket"].as_str().unwrap().to_owned()
    }

    /// Opens a WebSocket with a ticket, as a page from `origin` would. The error is the HTTP status.
    async fn connect(&self, node: usize, ticket: &str, origin: &str) -> Result<Socket, u16> {
        let address = &self.lab.cluster.access.endpoints[node];
        let uri = format!("wss://{address}/v1/relay?ticket={ticket}");
        let mut request = uri.into_client_request().unwrap();
        request.headers_mut().insert("sec-websocket-protocol", "binary".parse().unwrap());
        if !origin.is_empty() {
            request.headers_mut().insert("origin", origin.parse().unwrap());
        }
        match client_async(request, connect(&self.lab, node).await).await {
            Ok((socket, response)) => {
                assert_eq!(response.headers()["sec-websocket-protocol"], "binary");
                Ok(socket)
            }
            Err(Error::Http(response)) => Err(response.status().as_u16()),
            Err(error) => panic!("{error}"),
        }
    }

    /// A `novacron` command with access to the cluster.
    fn command(&self, line: &str) -> Command {
        let access = self.directory.path().join("access.json");
        std::fs::write(&access, serde_json::to_vec(&self.lab.cluster.access).unwrap()).unwrap();
        let mut command = Command::new(env!("CARGO_BIN_EXE_novacron"));
        command.args(line.split(' ')).current_dir(self.directory.path());
        command.env("NOVACRON_ACCESS", &access).env("XDG_CONFIG_HOME", self.directory.path());
        command
    }

    /// Starts a long-running command. Returns the process and the address that it prints.
    async fn serve(&self, line: &str) -> (Child, String) {
        let mut command = tokio::process::Command::from(self.command(line));
        let mut child = command.stdout(Stdio::piped()).kill_on_drop(true).spawn().unwrap();
        let mut data = Vec::new();
        while !data.ends_with(b"\n") {
            let read = child.stdout.as_mut().unwrap().read_buf(&mut data);
            assert!(tokio::time::timeout(LIMIT, read).await.unwrap().unwrap() > 0);
        }
        (child, String::from_utf8(data).unwrap().trim().to_owned())
    }

    /// Connects to a guest's console or screen and checks its greeting.
    async fn attach(&self, vm: &str, to: &str) -> Socket {
        let mut socket = self.connect(NODE, &self.ticket(vm, to).await, "").await.unwrap();
        assert_eq!(next_message(&mut socket).await, Ok(format!("{to} of {vm}")));
        socket
    }
}

/// Serves the guest's side of a console or screen until `alive` is false.
async fn serve_guest(listener: UnixListener, name: String, alive: watch::Receiver<bool>) {
    while let Ok((mut guest, _)) = listener.accept().await {
        let (name, mut alive) = (name.clone(), alive.clone());
        tokio::spawn(async move {
            // The node may have closed the connection already.
            _ = guest.write_all(name.as_bytes()).await;
            let (mut from, mut to) = guest.split();
            tokio::select! {
                _ = tokio::io::copy(&mut from, &mut to) => {}
                _ = alive.wait_for(|alive| !alive) => {}
            }
        });
    }
}

/// The next message, or the code and reason with which the WebSocket was closed.
async fn next_message(
    socket: &mut WebSocketStream<impl AsyncRead + AsyncWrite + Unpin>,
) -> Result<String, (u16, String)> {
    loop {
        let message = tokio::time::timeout(LIMIT, socket.next()).await.unwrap().unwrap().unwrap();
        match message {
            Message::Binary(data) if !data.is_empty() => {
                return Ok(String::from_utf8(data.to_vec()).unwrap());
            }
            Message::Close(Some(frame)) => {
                return Err((frame.code.into(), frame.reason.as_str().to_owned()));
            }
            Message::Binary(_) | Message::Ping(_) => {}
            other @ (Message::Text(_)
            | Message::Pong(_)
            | Message::Close(None)
            | Message::Frame(_)) => {
                panic!("{other:?}")
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn ticket_opens_one_connection_to_one_guest() {
    let fixture = Fixture::open().await;
    let own = format!("https://{}", fixture.lab.cluster.access.endpoints[NODE]);

    // Bytes flow both ways to the ticket's console or screen, whichever node drives the host.
    for (vm, to) in [("near", "console"), ("near", "screen"), ("far", "console"), ("far", "screen")]
    {
        let mut socket = fixture.attach(vm, to).await;
        for data in ["hello", "again"] {
            socket.send(Message::binary(data.as_bytes().to_vec())).await.unwrap();
            assert_eq!(next_message(&mut socket).await, Ok(data.to_owned()), "{to} of {vm}");
        }
        // A console allows one connection, a screen several.
        let mut second = fixture.connect(NODE, &fixture.ticket(vm, to).await, "").await.unwrap();
        let busy = (1011, "another client is attached to the console".to_owned());
        let expected = if to == "console" { Err(busy) } else { Ok(format!("{to} of {vm}")) };
        assert_eq!(next_message(&mut second).await, expected);
    }

    // The node, the ticket, the page's origin, and the error status. An attempt from another origin or at another node
    // does not use up the ticket.
    let ticket = fixture.ticket("near", "screen").await;
    let (ticket, own) = (ticket.as_str(), own.as_str());
    for (node, ticket, origin, expected) in [
        (NODE, "wrong", "", Some(401)),
        (NODE, "", "", Some(401)),
        (0, ticket, "", Some(401)),
        (NODE, ticket, "https://evil.example", Some(403)),
        (NODE, ticket, "null", Some(403)),
        (NODE, ticket, own, None),
        (NODE, ticket, own, Some(401)),
    ] {
        let refused = fixture.connect(node, ticket, origin).await.err();
        assert_eq!(refused, expected, "{ticket:?} at {node} from {origin:?}");
    }

    // The credential, the VM, the kind of connection, and the expected status.
    let operator_token = fixture.lab.client_as("operator", "doer").await.1;
    let viewer_token = fixture.lab.client_as("viewer", "looker").await.1;
    project(&fixture.lab.client(), "blue").await;
    let blue = fixture.lab.client_in("blue", "admin", "blue").await.1;
    for (bearer, vm, to, expected) in [
        (&operator_token, "near", "screen", 200),
        (&operator_token, "near", "keyboard", 400),
        (&operator_token, "none", "screen", 404),
        (&viewer_token, "near", "screen", 403),
        (&blue, "near", "screen", 404),
    ] {
        let (status, response) = fixture.request_ticket(bearer, vm, to).await;
        assert_eq!(status, expected, "{to} of {vm}: {response}");
    }

    // The test driver returns the text "picture of ID" as a screenshot.
    let bearer = &fixture.lab.cluster.access.bearer;
    for vm in ["near", "far"] {
        let path = format!("/v1/projects/default/vms/{vm}:picture");
        let picture = rest_as(&fixture.lab, bearer, Method::GET, &path, None).await.1;
        let id = get_vm(&fixture.lab.client(), vm).await.unwrap().id;
        assert_eq!(picture, json!({"png": STANDARD.encode(format!("picture of {id}"))}));
    }
    fixture.lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn close_frame_says_why_the_connection_ended() {
    let fixture = Fixture::open().await;
    let client = fixture.lab.client();

    let credential = fixture.lab.credential("", "operator", "leaver").await;
    let (_, response) = fixture.request_ticket(&credential.bearer, "far", "screen").await;
    let ticket = response["ticket"].as_str().unwrap();
    let mut revoked = fixture.connect(NODE, ticket, "").await.unwrap();
    assert_eq!(next_message(&mut revoked).await, Ok("screen of far".to_owned()));
    let path = format!("/v1/credentials/{}:revoke", credential.outcome.unwrap().object);
    let bearer = &fixture.lab.cluster.access.bearer;
    let (status, response) =
        rest_as(&fixture.lab, bearer, Method::POST, &path, Some(json!({}))).await;
    assert_eq!(status, 200, "{response}");
    let expected = "the credential is not valid any more";
    assert_eq!(next_message(&mut revoked).await, Err((1008, expected.to_owned())));

    let mut moved = fixture.attach("far", "screen").await;
    let mut ended = fixture.attach("near", "console").await;
    let started = migrate(&client, "far", "host-0002", 0).await.unwrap();
    assert_eq!(wait_done(&client, &started).await.status, "done");
    // After this read, the node has applied the migration.
    let path = "/v1/projects/default/vms/far";
    assert_eq!(rest_as(&fixture.lab, bearer, Method::GET, path, None).await.1["host"], "host-0002");
    for alive in fixture.guests.values() {
        alive.send_replace(false);
    }
    let expected = "the VM has moved to another host; connect again";
    assert_eq!(next_message(&mut moved).await, Err((1012, expected.to_owned())));
    assert_eq!(next_message(&mut ended).await, Err((1000, "the guest has ended".to_owned())));
    fixture.lab.cluster.stop().await;
}

/// `vm screen` forwards a local port to the guest's screen, for any number of viewers.
#[tokio::test(flavor = "multi_thread")]
async fn vnc_viewer_reaches_the_screen_through_a_local_port() {
    let fixture = Fixture::open().await;
    let picture = fixture.command("vm screen far --picture far.png").status().unwrap();
    assert!(picture.success());
    let id = get_vm(&fixture.lab.client(), "far").await.unwrap().id;
    let saved = std::fs::read_to_string(fixture.directory.path().join("far.png")).unwrap();
    assert_eq!(saved, format!("picture of {id}"));

    let (mut screen, address) = fixture.serve("vm screen far --viewer none").await;
    let address = address.strip_prefix("vnc://").unwrap();
    for _ in 0..2 {
        let mut viewer = TcpStream::connect(address).await.unwrap();
        viewer.write_all(b", hello").await.unwrap();
        let mut seen = [0; b"screen of far, hello".len()];
        tokio::time::timeout(LIMIT, viewer.read_exact(&mut seen)).await.unwrap().unwrap();
        assert_eq!(&seen, b"screen of far, hello");
    }
    screen.kill().await.unwrap();
    fixture.lab.cluster.stop().await;
}

/// `novacron dashboard` forwards a page's WebSocket to a guest.
#[tokio::test(flavor = "multi_thread")]
async fn dashboard_command_forwards_websockets() {
    let fixture = Fixture::open().await;
    let (mut dashboard, address) = fixture.serve("dashboard --print").await;
    let host = address.strip_prefix("http://").unwrap().split('/').next().unwrap();
    let (bearer, body) = (&fixture.lab.cluster.access.bearer, r#"{"to":"console"}"#);
    let request = format!(
        "POST /v1/projects/default/vms/far:ticket HTTP/1.1\r\nhost: {host}\r\nauthorization: Bearer \
         {bearer}\r\ncontent-type: application/json\r\ncontent-length: {}\r\nconnection: \
         close\r\n\r\n{body}",
        body.len()
    );
    let mut tcp = TcpStream::connect(host).await.unwrap();
    tcp.write_all(request.as_bytes()).await.unwrap();
    let mut response = String::new();
    tcp.read_to_string(&mut response).await.unwrap();
    let response: Value = serde_json::from_str(&response[response.find('{').unwrap()..]).unwrap();
    // An attempt from another origin does not use up the ticket.
    for (origin, is_own) in
        [("http://elsewhere".to_owned(), false), (format!("http://{host}"), true)]
    {
        let uri = format!("ws://{host}/v1/relay?ticket={}", response["ticket"].as_str().unwrap());
        let mut request = uri.into_client_request().unwrap();
        request.headers_mut().insert("origin", origin.parse().unwrap());
        let connected = client_async(request, TcpStream::connect(host).await.unwrap()).await;
        assert_eq!(connected.is_ok(), is_own, "{origin}");
        if let Ok((mut socket, _)) = connected {
            assert_eq!(next_message(&mut socket).await, Ok("console of far".to_owned()));
            socket.send(Message::binary(b"hello".to_vec())).await.unwrap();
            assert_eq!(next_message(&mut socket).await, Ok("hello".to_owned()));
        }
    }
    dashboard.kill().await.unwrap();
    fixture.lab.cluster.stop().await;
}
