//! Tests of response handling, against a scripted server on 127.0.0.1. No other host is contacted.

use std::{
    io,
    pin::Pin,
    sync::{
        Arc, Mutex,
        atomic::{AtomicUsize, Ordering},
    },
};

use jiff::{Timestamp, fmt::rfc2822::DateTimePrinter};
use telemetry::Recorder;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpSocket, TcpStream},
};

use super::*;

#[derive(Clone)]
enum Reply {
    /// Sends this, and closes the connection.
    Sends(Vec<u8>),
    /// Sends nothing until the client times out.
    Hangs,
}

/// Builds a response with a body and a correct `content-length`.
fn reply_with(head: &str, body: &str) -> Reply {
    let length = body.len();
    Reply::Sends(format!("HTTP/1.1 {head}\r\ncontent-length: {length}\r\n\r\n{body}").into_bytes())
}

/// Responds to every request with `reply`. Returns the URL and a request counter.
async fn serve(reply: Reply) -> (String, Arc<AtomicUsize>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    let received = Arc::new(AtomicUsize::new(0));
    let count = Arc::clone(&received);
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            read_request(&mut stream).await.unwrap();
            count.fetch_add(1, Ordering::Relaxed);
            match &reply {
                // The client may close the connection before it has read everything.
                Reply::Sends(bytes) => drop(stream.write_all(bytes).await),
                Reply::Hangs => {
                    tokio::time::pause();
                    tokio::time::advance(TIMEOUT).await;
                    tokio::time::resume();
                    // Until the client has closed it.
                    let _ = stream.read(&mut [0]).await;
                }
            }
        }
    });
    (url, received)
}

/// All requests here have a body of four bytes.
async fn read_request(stream: &mut TcpStream) -> io::Result<()> {
    let mut request = Vec::new();
    while !request.ends_with(b"\r\n\r\nbody") {
        request.push(stream.read_u8().await?);
    }
    Ok(())
}

fn request(url: &str, mutates: bool) -> Request {
    Request {
        call: "AskSomething",
        method: Method::POST,
        url: url.to_owned(),
        headers: vec![("x-auth-token", "hush".to_owned())],
        body: b"body".to_vec(),
        mutates,
    }
}

fn http() -> Http {
    Http::new(Kind::OpenStack, "there", &crate::Options::default()).unwrap()
}

/// Sends a request and returns the error that a driver would get; none on success.
async fn error_of(http: &Http, url: &str, mutates: bool, code: &str) -> Option<DriverError> {
    let codes = [("TooManyCores", ErrorKind::Quota), ("InsufficientCores", ErrorKind::Capacity)];
    // The future must be `Send`.
    let response: Pin<Box<dyn Future<Output = Result<Response, DriverError>> + Send + '_>> =
        Box::pin(http.send(request(url, mutates)));
    match response.await {
        Ok(response) if response.status < 300 => None,
        Ok(response) => Some(response.to_error(mutates, &codes, code, "")),
        Err(error) => Some(error),
    }
}

#[tokio::test]
async fn responses_map_to_error_kinds() {
    use ErrorKind::{
        Ambiguous, Auth, Capacity, Conflict, NotFound, Permanent, Quota, Throttled, Transient,
    };
    let page = "\n<!DOCTYPE html><title>Sorry</title>";
    let slower = "<Error><Code>RequestLimitExceeded</Code></Error>";
    let full = "<Error><Code>InsufficientCores</Code></Error>";
    let unclear = (Some(Transient), Some(Ambiguous));
    let both = |kind| (Some(kind), Some(kind));
    let cut = Reply::Sends(b"HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nhalf".to_vec());
    for (name, reply, code, expected) in [
        ("success", reply_with("200 OK", "{}"), "", (None, None)),
        (
            "an empty page",
            reply_with("202 Accepted\r\ncontent-type: text/html", ""),
            "",
            (None, None),
        ),
        ("closed", Reply::Sends(Vec::new()), "", unclear),
        ("cut", cut, "", unclear),
        ("no HTTP", Reply::Sends(b"220 smtp.example ready\r\n".to_vec()), "", unclear),
        ("silence", Reply::Hangs, "", unclear),
        ("500", reply_with("500 Internal Server Error", "{}"), "", unclear),
        ("503", reply_with("503 Service Unavailable", page), "", unclear),
        ("a web page", reply_with("200 OK", page), "", unclear),
        ("too long", reply_with("200 OK", &" ".repeat(BODY_BYTES_MAX + 1)), "", unclear),
        ("408", reply_with("408 Request Timeout", ""), "", unclear),
        ("401", reply_with("401 Unauthorized", page), "", both(Auth)),
        ("403", reply_with("403 Forbidden", "{}"), "", both(Auth)),
        ("403 by its code", reply_with("403 Forbidden", "{}"), "TooManyCores", both(Quota)),
        (
            "403 for the rate",
            reply_with("403 Forbidden", r#"{"reason": "rateLimitExceeded"}"#),
            "",
            both(Throttled),
        ),
        ("429", reply_with("429 Too Many Requests", ""), "", both(Throttled)),
        ("503 for the rate", reply_with("503 Service Unavailable", slower), "", both(Throttled)),
        (
            "500 for lack of capacity",
            reply_with("500 Internal Server Error", full),
            "InsufficientCores",
            both(Capacity),
        ),
        (
            "500 with an unknown capacity code",
            reply_with("500 Internal Server Error", full),
            "",
            unclear,
        ),
        (
            "a name like a code",
            reply_with("400 Bad Request", r#"{"message": "no \"Throttling\""}"#),
            "",
            both(Permanent),
        ),
        ("404", reply_with("404 Not Found", "{}"), "ResourceNotFound", both(NotFound)),
        ("404 without an API error", reply_with("404 Not Found", "no route"), "", unclear),
        ("409", reply_with("409 Conflict", "{}"), "", both(Conflict)),
        ("423", reply_with("423 Locked", "{}"), "", both(Conflict)),
        ("422", reply_with("422 Unprocessable", "{}"), "", both(Permanent)),
    ] {
        let (url, received) = serve(reply).await;
        let read = error_of(&http(), &url, false, code).await.map(|error| error.kind);
        let change = error_of(&http(), &url, true, code).await.map(|error| error.kind);
        assert_eq!((read, change), expected, "{name}");
        assert_eq!(received.load(Ordering::Relaxed), 2, "{name}: each is sent once");
    }
}

#[tokio::test]
async fn failed_connection_is_transient_even_for_a_change() {
    // Bound to reserve the port, but not listening.
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let url = format!("http://{}/", socket.local_addr().unwrap());
    for mutates in [false, true] {
        let error = error_of(&http(), &url, mutates, "").await.unwrap();
        assert_eq!(error.kind, ErrorKind::Transient);
        assert!(error.message.contains("cannot reach the cloud"), "{error}");
    }
}

#[tokio::test]
async fn a_redirect_is_not_followed() {
    let (elsewhere, received) = serve(reply_with("200 OK", "{}")).await;
    let (url, _) = serve(reply_with(&format!("307 Elsewhere\r\nlocation: {elsewhere}"), "")).await;
    let error = error_of(&http(), &url, false, "").await.unwrap();
    assert_eq!((error.kind, received.load(Ordering::Relaxed)), (ErrorKind::Permanent, 0));
}

#[tokio::test]
async fn nothing_is_sent_after_five_failures_or_while_throttled() {
    let (url, received) = serve(reply_with("500 Internal Server Error", "")).await;
    let failing = http();
    for _ in 0..7 {
        error_of(&failing, &url, false, "").await.unwrap();
    }
    assert_eq!(received.load(Ordering::Relaxed), 5);

    let (url, received) = serve(reply_with("429 Too Many Requests\r\nretry-after: 60", "")).await;
    let busy = http();
    for _ in 0..3 {
        let error = error_of(&busy, &url, false, "").await.unwrap();
        assert_eq!(error.kind, ErrorKind::Throttled);
    }
    assert_eq!(received.load(Ordering::Relaxed), 1);
}

#[tokio::test]
async fn clock_skew_is_reported_and_corrected() {
    let theirs = Timestamp::now() + jiff::SignedDuration::from_hours(1);
    let date = DateTimePrinter::new().timestamp_to_rfc9110_string(&theirs).unwrap();
    let (url, _) = serve(reply_with(&format!("401 Unauthorized\r\ndate: {date}"), "{}")).await;
    let http = http();
    // The first request was signed with the local time, so its refusal says nothing about the credentials.
    for kind in [ErrorKind::Transient, ErrorKind::Auth] {
        let error = error_of(&http, &url, true, "").await.unwrap();
        assert_eq!(error.kind, kind);
        assert!(error.message.contains("s behind the cloud's"), "{error}");
    }
    let ahead = http.now().duration_since(SystemTime::now()).unwrap();
    assert!(ahead.as_secs().abs_diff(3600) < 60, "{ahead:?}");
}

#[tokio::test]
async fn auth_errors_name_a_remedy() {
    for (code, remedy) in [("ExpiredToken", "new credentials"), ("Denied", "what they permit")] {
        let (url, _) = serve(reply_with("403 Forbidden", "{}")).await;
        let error = error_of(&http(), &url, false, code).await.unwrap();
        assert!(error.message.contains(code) && error.message.contains(remedy), "{error}");
    }
}

/// Lines of the log, as JSON.
#[derive(Clone, Default)]
struct Log(Arc<Mutex<Vec<u8>>>);

impl io::Write for Log {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().unwrap().extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[tokio::test]
async fn requests_are_logged_and_counted_without_secrets() {
    static MEASURED: &[&[telemetry::MetricDesc]] = &[INVENTORY];
    let recorder = Recorder::start(MEASURED).unwrap();
    let log = Log::default();
    let lines = log.clone();
    let subscriber = tracing_subscriber::fmt()
        .json()
        .with_max_level(tracing::Level::TRACE)
        .with_writer(move || lines.clone());
    // Global, because tracing caches whether a call site is enabled, from whichever thread reaches it first.
    tracing::subscriber::set_global_default(subscriber.finish()).unwrap();

    let head = "200 OK\r\nx-openstack-request-id: req-7\r\nx-subject-token: hush";
    let (url, _) = serve(reply_with(head, "hush")).await;
    for call in ["ListThings", "DeleteThing"] {
        http().send(Request { call, ..request(&url, false) }).await.unwrap();
    }
    let text = String::from_utf8(log.0.lock().unwrap().clone()).unwrap();
    assert!(!text.contains("hush"), "{text}");
    for call in ["ListThings", "DeleteThing"] {
        let line = text.lines().find(|line| line.contains(&format!(r#""call":"{call}""#))).unwrap();
        for part in [r#""cloud":"openstack""#, r#""provider_request_id":"req-7""#] {
            assert!(line.contains(part), "{part} is not in {line}");
        }
        let count = format!(
            r#"novacron_cloud_calls_total{{provider="openstack",call="{call}",outcome="ok"}} 1"#
        );
        let page = recorder.read(|| ());
        assert!(page.lines().any(|line| line == count), "{count} is not in:\n{page}");
    }
}

#[tokio::test]
async fn server_errors_and_throttling_keep_the_vendors_message() {
    for (head, body, words) in [
        (
            "503 -",
            r#"{"error": {"code": "x", "message": "down for repairs"}}"#,
            ": down for repairs",
        ),
        ("500 -", "<Error><Message>a &amp; b</Message></Error>", "500: a & b"),
        ("429 -", r#"{"message": "slow down"}"#, ": slow down; retrying"),
        ("502 -", "<html>hush</html>", "returned 502"),
    ] {
        let (url, _) = serve(reply_with(head, body)).await;
        let error = error_of(&http(), &url, false, "").await.unwrap();
        assert!(error.message.contains(words) && !error.message.contains("hush"), "{error}");
    }
}

#[tokio::test]
async fn retry_after_of_a_503_delays_the_next_request() {
    let (url, received) = serve(reply_with("503 -\r\nretry-after: 60", "")).await;
    let http = http();
    for kind in [ErrorKind::Ambiguous, ErrorKind::Throttled] {
        assert_eq!(error_of(&http, &url, true, "").await.unwrap().kind, kind);
    }
    assert_eq!(received.load(Ordering::Relaxed), 1);
}

#[tokio::test]
async fn proxy_gets_its_password_and_only_requests_with_tls() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = check_proxy(&format!("http://ann@{}", listener.local_addr().unwrap())).unwrap();
    let proxy = Some(crate::Proxy { url, password: crate::Secret::new("pw") });
    let http = Http::new(Kind::Hetzner, "there", &Options { proxy, ..Options::default() }).unwrap();
    let (plain, received) = serve(reply_with("200 OK", "{}")).await;
    assert_eq!(error_of(&http, &plain, true, "").await, None);

    let refuse = async {
        let (mut stream, mut head) = (listener.accept().await.unwrap().0, Vec::new());
        while !head.ends_with(b"\r\n\r\n") {
            head.push(stream.read_u8().await.unwrap());
        }
        stream.write_all(b"HTTP/1.1 407 -\r\n\r\n").await.unwrap();
        String::from_utf8(head).unwrap()
    };
    let with_tls = plain.replace("http:", "https:");
    let (error, head) = tokio::join!(error_of(&http, &with_tls, true, ""), refuse);
    // `ann:pw` in Base64.
    assert!(head.starts_with("CONNECT 127.0.0.1:") && head.contains("Basic YW5uOnB3"), "{head}");
    assert!(!head.contains("hush"), "{head}");
    assert_eq!((error.unwrap().kind, received.load(Ordering::Relaxed)), (ErrorKind::Transient, 1));
}
