//! WebSockets to guests' consoles and screens: tickets, relaying through any node, and close reasons.

use std::{
    collections::BTreeMap,
    process::{Command, Stdio},
    sync::Arc,
    time::Duration,
};

use base64::{Engine, engine::general_purpose::STANDARD};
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
    escape::project,
    faces::{connect, rest_as},
    harness::{Lab, create, done, get, spec},
    migration::migrate,
    scripted::Script,
};

const PATIENCE: Duration = Duration::from_secs(60);
/// The node that the client connects to. It drives one of the two hosts.
const NODE: usize = 1;

type Socket = WebSocketStream<TlsStream<TcpStream>>;

/// Two nodes with one host each. Their guests' consoles and screens send their name and then echo their input.
struct House {
    lab: Lab,
    directory: TempDir,
    /// By VM name. Sending `false` ends the guest's connections.
    guests: BTreeMap<&'static str, watch::Sender<bool>>,
}

impl House {
    async fn open() -> House {
        let directory = tempfile::tempdir().unwrap();
        let script = Script::with_sockets(Some(directory.path()));
        let lab = Lab::start_over(2, 2, Arc::new(move |host| script.wrap(host))).await;
        lab.await_voters(2).await;
        lab.image("tiny").await;
        let mut house = House { lab, directory, guests: BTreeMap::new() };
        for (vm, host) in [("near", "host-0002"), ("far", "host-0001")] {
            house.create(vm, host).await;
        }
        house
    }

    async fn create(&mut self, vm: &'static str, host: &str) {
        let client = self.lab.client();
        let made = create(&client, vm, spec()).await.unwrap();
        done(&client, &made).await;
        if get(&client, vm).await.unwrap().host != host {
            let moved = migrate(&client, vm, host, 0).await.unwrap();
            assert_eq!(done(&client, &moved).await.status, "done");
        }
        let (lives, _) = watch::channel(true);
        for of in ["console", "screen"] {
            let socket = self.directory.path().join(format!("{}.{of}", made.object));
            let listener = UnixListener::bind(socket).unwrap();
            tokio::spawn(answer(listener, format!("{of} of {vm}"), lives.subscribe()));
        }
        self.guests.insert(vm, lives);
    }

    /// Requests a ticket with this credential.
    async fn ask(&self, bearer: &str, vm: &str, to: &str) -> (u16, Value) {
        let path = format!("/v1/projects/default/vms/{vm}:ticket");
        let body = Some(json!({"to": to}));
        let (status, answer) = rest_as(&self.lab, bearer, Method::POST, &path, body).await;
        (status.as_u16(), answer)
    }

    async fn ticket(&self, vm: &str, to: &str) -> String {
        let (status, answer) = self.ask(&self.lab.cluster.access.bearer, vm, to).await;
        assert_eq!(status, 200, "{answer}");
        assert_eq!(answer["address"], self.lab.cluster.access.endpoints[NODE]);
        answer["ticket"].as_str().unwrap().to_owned()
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
            Ok((socket, answer)) => {
                assert_eq!(answer.headers()["sec-websocket-protocol"], "binary");
                Ok(socket)
            }
            Err(Error::Http(answer)) => Err(answer.status().as_u16()),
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
        let mut said = Vec::new();
        while !said.ends_with(b"\n") {
            let read = child.stdout.as_mut().unwrap().read_buf(&mut said);
            assert!(tokio::time::timeout(PATIENCE, read).await.unwrap().unwrap() > 0);
        }
        (child, String::from_utf8(said).unwrap().trim().to_owned())
    }

    /// Connects to a guest's console or screen and checks its greeting.
    async fn enter(&self, vm: &str, to: &str) -> Socket {
        let mut socket = self.connect(NODE, &self.ticket(vm, to).await, "").await.unwrap();
        assert_eq!(hear(&mut socket).await, Ok(format!("{to} of {vm}")));
        socket
    }
}

/// Serves the guest's side of a console or screen until `lives` is false.
async fn answer(listener: UnixListener, name: String, lives: watch::Receiver<bool>) {
    while let Ok((mut guest, _)) = listener.accept().await {
        let (name, mut lives) = (name.clone(), lives.clone());
        tokio::spawn(async move {
            guest.write_all(name.as_bytes()).await.unwrap();
            let (mut from, mut to) = guest.split();
            tokio::select! {
                _ = tokio::io::copy(&mut from, &mut to) => {}
                _ = lives.wait_for(|lives| !lives) => {}
            }
        });
    }
}

/// The next message, or the code and reason with which the WebSocket was closed.
async fn hear(
    socket: &mut WebSocketStream<impl AsyncRead + AsyncWrite + Unpin>,
) -> Result<String, (u16, String)> {
    loop {
        let heard = tokio::time::timeout(PATIENCE, socket.next()).await.unwrap().unwrap().unwrap();
        match heard {
            Message::Binary(said) if !said.is_empty() => {
                return Ok(String::from_utf8(said.to_vec()).unwrap());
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
    let house = House::open().await;
    let own = format!("https://{}", house.lab.cluster.access.endpoints[NODE]);

    // Bytes flow both ways to the ticket's console or screen, whichever node drives the host.
    for (vm, to) in [("near", "console"), ("near", "screen"), ("far", "console"), ("far", "screen")]
    {
        let mut socket = house.enter(vm, to).await;
        for said in ["hello", "again"] {
            socket.send(Message::binary(said.as_bytes().to_vec())).await.unwrap();
            assert_eq!(hear(&mut socket).await, Ok(said.to_owned()), "{to} of {vm}");
        }
        // A console allows one connection, a screen several.
        let mut second = house.connect(NODE, &house.ticket(vm, to).await, "").await.unwrap();
        let busy = (1011, "another client is attached to the console".to_owned());
        let expected = if to == "console" { Err(busy) } else { Ok(format!("{to} of {vm}")) };
        assert_eq!(hear(&mut second).await, expected);
    }

    // The node, the ticket, the page's origin, and the error status. An attempt from another origin or at another node
    // does not use up the ticket.
    let ticket = house.ticket("near", "screen").await;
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
        let refused = house.connect(node, ticket, origin).await.err();
        assert_eq!(refused, expected, "{ticket:?} at {node} from {origin:?}");
    }

    // The credential, the VM, the kind of connection, and the expected status.
    let theirs = house.lab.client_as("operator", "doer").await.1;
    let viewers = house.lab.client_as("viewer", "looker").await.1;
    project(&house.lab.client(), "blue").await;
    let blue = house.lab.client_in("blue", "admin", "blue").await.1;
    for (bearer, vm, to, expected) in [
        (&theirs, "near", "screen", 200),
        (&theirs, "near", "keyboard", 400),
        (&theirs, "none", "screen", 404),
        (&viewers, "near", "screen", 403),
        (&blue, "near", "screen", 404),
    ] {
        let (status, answer) = house.ask(bearer, vm, to).await;
        assert_eq!(status, expected, "{to} of {vm}: {answer}");
    }

    let bearer = &house.lab.cluster.access.bearer;
    for vm in ["near", "far"] {
        let path = format!("/v1/projects/default/vms/{vm}:picture");
        let picture = rest_as(&house.lab, bearer, Method::GET, &path, None).await.1;
        let id = get(&house.lab.client(), vm).await.unwrap().id;
        assert_eq!(picture, json!({"png": STANDARD.encode(format!("picture of {id}"))}));
    }
    house.lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn close_frame_says_why_the_connection_ended() {
    let house = House::open().await;
    let client = house.lab.client();

    let credential = house.lab.credential("", "operator", "leaver").await;
    let (_, answer) = house.ask(&credential.bearer, "far", "screen").await;
    let ticket = answer["ticket"].as_str().unwrap();
    let mut revoked = house.connect(NODE, ticket, "").await.unwrap();
    assert_eq!(hear(&mut revoked).await, Ok("screen of far".to_owned()));
    let path = format!("/v1/credentials/{}:revoke", credential.outcome.unwrap().object);
    let bearer = &house.lab.cluster.access.bearer;
    let (status, answer) = rest_as(&house.lab, bearer, Method::POST, &path, Some(json!({}))).await;
    assert_eq!(status, 200, "{answer}");
    let expected = "the credential is not valid any more";
    assert_eq!(hear(&mut revoked).await, Err((1008, expected.to_owned())));

    let mut moved = house.enter("far", "screen").await;
    let mut ended = house.enter("near", "console").await;
    let begun = migrate(&client, "far", "host-0002", 0).await.unwrap();
    assert_eq!(done(&client, &begun).await.status, "done");
    // After this read, the node has applied the migration.
    let path = "/v1/projects/default/vms/far";
    assert_eq!(rest_as(&house.lab, bearer, Method::GET, path, None).await.1["host"], "host-0002");
    for lives in house.guests.values() {
        lives.send_replace(false);
    }
    let expected = "the VM has moved to another host; connect again";
    assert_eq!(hear(&mut moved).await, Err((1012, expected.to_owned())));
    assert_eq!(hear(&mut ended).await, Err((1000, "the guest has ended".to_owned())));
    house.lab.cluster.stop().await;
}

/// `vm screen` forwards a local port to the guest's screen, for any number of viewers.
#[tokio::test(flavor = "multi_thread")]
async fn a_viewer_reaches_a_screen_at_a_port() {
    let house = House::open().await;
    let picture = house.command("vm screen far --picture far.png").status().unwrap();
    assert!(picture.success());
    let id = get(&house.lab.client(), "far").await.unwrap().id;
    let saved = std::fs::read_to_string(house.directory.path().join("far.png")).unwrap();
    assert_eq!(saved, format!("picture of {id}"));

    let (mut screen, address) = house.serve("vm screen far --viewer none").await;
    let address = address.strip_prefix("vnc://").unwrap();
    for _ in 0..2 {
        let mut viewer = TcpStream::connect(address).await.unwrap();
        viewer.write_all(b", hello").await.unwrap();
        let mut seen = [0; b"screen of far, hello".len()];
        tokio::time::timeout(PATIENCE, viewer.read_exact(&mut seen)).await.unwrap().unwrap();
        assert_eq!(&seen, b"screen of far, hello");
    }
    screen.kill().await.unwrap();
    house.lab.cluster.stop().await;
}

/// `novacron dashboard` forwards a page's WebSocket to a guest.
#[tokio::test(flavor = "multi_thread")]
async fn dashboard_command_forwards_websockets() {
    let house = House::open().await;
    let (mut dashboard, address) = house.serve("dashboard --print").await;
    let host = address.strip_prefix("http://").unwrap().split('/').next().unwrap();
    let (bearer, body) = (&house.lab.cluster.access.bearer, r#"{"to":"console"}"#);
    let request = format!(
        "POST /v1/projects/default/vms/far:ticket HTTP/1.1\r\nhost: {host}\r\nauthorization: Bearer \
         {bearer}\r\ncontent-type: application/json\r\ncontent-length: {}\r\nconnection: \
         close\r\n\r\n{body}",
        body.len()
    );
    let mut tcp = TcpStream::connect(host).await.unwrap();
    tcp.write_all(request.as_bytes()).await.unwrap();
    let mut answer = String::new();
    tcp.read_to_string(&mut answer).await.unwrap();
    let answer: Value = serde_json::from_str(&answer[answer.find('{').unwrap()..]).unwrap();
    // An attempt from another origin does not use up the ticket.
    for (origin, is_own) in
        [("http://elsewhere".to_owned(), false), (format!("http://{host}"), true)]
    {
        let uri = format!("ws://{host}/v1/relay?ticket={}", answer["ticket"].as_str().unwrap());
        let mut request = uri.into_client_request().unwrap();
        request.headers_mut().insert("origin", origin.parse().unwrap());
        let connected = client_async(request, TcpStream::connect(host).await.unwrap()).await;
        assert_eq!(connected.is_ok(), is_own, "{origin}");
        if let Ok((mut socket, _)) = connected {
            assert_eq!(hear(&mut socket).await, Ok("console of far".to_owned()));
            socket.send(Message::binary(b"hello".to_vec())).await.unwrap();
            assert_eq!(hear(&mut socket).await, Ok("hello".to_owned()));
        }
    }
    dashboard.kill().await.unwrap();
    house.lab.cluster.stop().await;
}
