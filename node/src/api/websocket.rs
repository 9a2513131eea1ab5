//! Console and screen connections for browsers: a websocket with raw bytes in both directions, as noVNC and xterm.js
//! expect. A ticket authenticates it.

use std::time::{Duration, Instant};

use axum::{
    body::Bytes,
    extract::{
        Query,
        rejection::QueryRejection,
        ws::{
            CloseFrame, Message, WebSocket, WebSocketUpgrade, close_code,
            rejection::WebSocketUpgradeRejection,
        },
    },
    response::Response,
};
use domain::{id::InstanceId, limit::truncate_to};
use futures_util::{Sink, SinkExt, Stream, StreamExt};
use http::{
    HeaderMap, Uri,
    header::{HOST, ORIGIN},
    uri::Authority,
};
use proto::v1;
use serde::Deserialize;
use tokio::{sync::mpsc, time::MissedTickBehavior};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Status};

use super::{Api, auth, errors, guest_connection::GuestOutput, rest, ticket::Ticket};

pub(super) const PATH: &str = "/v1/relay";
/// The subprotocol that noVNC requests.
const PROTOCOL: &str = "binary";
/// Largest message from a browser, bytes. It must fit in a request forwarded to another node.
const MESSAGE_BYTES_MAX: usize = 512 << 10;
/// Proxies close connections that are idle for a minute.
const PING_INTERVAL: Duration = Duration::from_secs(20);
/// Timeout after which a browser that sends nothing, not even pongs, is disconnected.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);
/// Timeout for the close handshake.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(5);
/// Longest reason that a websocket can be closed with, bytes.
const REASON_BYTES_MAX: usize = 123;

/// The query string.
#[derive(Deserialize)]
pub(super) struct Params {
    ticket: String,
}

/// Redeems a ticket and upgrades to a websocket.
pub(super) async fn open(
    api: Api,
    params: Result<Query<Params>, QueryRejection>,
    upgrade: Result<WebSocketUpgrade, WebSocketUpgradeRejection>,
    headers: HeaderMap,
) -> Response {
    let malformed = |reason: String| rest::response(&Status::invalid_argument(reason));
    let upgrade = match upgrade {
        Ok(upgrade) => upgrade,
        Err(refusal) => return malformed(format!("{PATH} is for websockets: {refusal}")),
    };
    // Checked first, so that another origin cannot use up the ticket.
    if !is_same_origin(&headers) {
        let message = "the page's `Origin` does not match this node's address";
        return rest::response(&errors::denied(message));
    }
    let secret = match params {
        Ok(Query(params)) => params.ticket,
        Err(refusal) => return malformed(format!("ask for {PATH}?ticket=TICKET: {refusal}")),
    };
    let Some(ticket) = api.tickets.redeem(&secret, Instant::now()) else {
        let message = "the ticket has been used, has expired, or is another node's; ask this node for a new one";
        return rest::response(&errors::unauthenticated(message));
    };
    upgrade.protocols([PROTOCOL]).max_message_size(MESSAGE_BYTES_MAX).on_upgrade(move |socket| {
        let (call, caller) = (ticket.call.clone(), ticket.caller.clone());
        call.scope(auth::scope(caller, relay(api, ticket, socket)))
    })
}

/// Whether `Origin` matches `Host`. Clients other than browsers send no origin, and pass.
fn is_same_origin(headers: &HeaderMap) -> bool {
    let Some(origin) = headers.get(ORIGIN) else { return true };
    let origin = origin.to_str().ok().and_then(|text| text.parse::<Uri>().ok());
    let host = headers.get(HOST).and_then(|host| host.to_str().ok()?.parse::<Authority>().ok());
    let (Some(origin), Some(host)) = (origin, host) else { return false };
    let default_port = match origin.scheme_str() {
        Some("https") => 443,
        Some("http") => 80,
        Some(_) | None => return false,
    };
    let same = origin.host().is_some_and(|name| name.eq_ignore_ascii_case(host.host()));
    same && origin.port_u16().unwrap_or(default_port) == host.port_u16().unwrap_or(443)
}

/// Why a websocket ends.
#[derive(Debug)]
enum CloseReason {
    /// The browser disconnected.
    Disconnected,
    /// The browser timed out.
    TimedOut,
    /// The guest has ended.
    GuestEnded,
    /// The guest now runs on another host.
    Moved,
    NodeStopping,
    Refused(Status),
}

async fn relay(api: Api, ticket: Ticket, socket: WebSocket) {
    let (mut to, mut from) = socket.split();
    let first = v1::AttachConsoleRequest {
        project: ticket.project.clone(),
        vm: ticket.vm.to_string(),
        data: Vec::new(),
    };
    let (input, messages) = mpsc::channel(1);
    let input_stream = ReceiverStream::new(messages);
    let mut stopped = api.stopped.clone();
    let close_reason =
        match api.open_connection(ticket.port, first, input_stream, &ticket.metadata).await {
            Ok(output) => {
                // Read after connecting: until then this node's state may have been stale.
                let initial_instance = current_instance(&api, &ticket);
                let close_reason = tokio::select! {
                    close_reason = copy_streams(&mut to, &mut from, &input, output) => close_reason,
                    _ = stopped.wait_for(|stopped| *stopped) => CloseReason::NodeStopping,
                };
                let has_moved = matches!(close_reason, CloseReason::GuestEnded)
                    && has_moved(&api, &ticket, initial_instance);
                if has_moved { CloseReason::Moved } else { close_reason }
            }
            Err(refusal) => CloseReason::Refused(refusal),
        };
    let close = async {
        let _ = to.send(Message::Close(close_frame(close_reason))).await;
        while let Some(Ok(_)) = from.next().await {}
    };
    let _ = tokio::time::timeout(CLOSE_TIMEOUT, close).await;
}

/// Returns the current instance of the ticket's VM.
fn current_instance(api: &Api, ticket: &Ticket) -> Option<InstanceId> {
    let view = api.store.latest().ok()?;
    Some(view.instance(view.vm_by_id(ticket.vm)?)?.id)
}

/// Whether the VM is migrating or has another instance by now.
fn has_moved(api: &Api, ticket: &Ticket, initial_instance: Option<InstanceId>) -> bool {
    let Ok(view) = api.store.latest() else { return false };
    let is_migrating = view.vm_by_id(ticket.vm).is_some_and(|vm| view.is_migrating(vm));
    is_migrating || current_instance(api, ticket).is_some_and(|now| Some(now) != initial_instance)
}

/// Copies bytes in both directions until either side ends.
async fn copy_streams<E>(
    to: &mut (impl Sink<Message> + Unpin),
    from: &mut (impl Stream<Item = Result<Message, E>> + Unpin),
    input: &mpsc::Sender<v1::AttachConsoleRequest>,
    mut output: GuestOutput,
) -> CloseReason {
    let from_browser = async {
        loop {
            let data = match tokio::time::timeout(IDLE_TIMEOUT, from.next()).await {
                Err(_) => return CloseReason::TimedOut,
                Ok(None | Some(Err(_) | Ok(Message::Close(_)))) => {
                    return CloseReason::Disconnected;
                }
                Ok(Some(Ok(Message::Ping(_) | Message::Pong(_)))) => continue,
                Ok(Some(Ok(message @ (Message::Binary(_) | Message::Text(_))))) => {
                    message.into_data().into()
                }
            };
            let message = v1::AttachConsoleRequest { data, ..Default::default() };
            if input.send(message).await.is_err() {
                // The guest's connection has ended; the other direction reports why.
                return std::future::pending().await;
            }
        }
    };
    let to_browser = async {
        let first = tokio::time::Instant::now() + PING_INTERVAL;
        let mut ping = tokio::time::interval_at(first, PING_INTERVAL);
        ping.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            let message = tokio::select! {
                response = output.next() => match response {
                    None => return CloseReason::GuestEnded,
                    Some(Err(refusal)) => return CloseReason::Refused(refusal),
                    Some(Ok(response)) => Message::Binary(response.data.into()),
                },
                _ = ping.tick() => Message::Ping(Bytes::new()),
            };
            if to.send(message).await.is_err() {
                return CloseReason::Disconnected;
            }
        }
    };
    tokio::select! {
        close_reason = from_browser => close_reason,
        close_reason = to_browser => close_reason,
    }
}

/// Returns the close frame: a code for the page and a reason for the user.
fn close_frame(close_reason: CloseReason) -> Option<CloseFrame> {
    let (code, reason) = match close_reason {
        CloseReason::Disconnected => return None,
        CloseReason::TimedOut => {
            (close_code::AWAY, format!("the browser sent nothing for {IDLE_TIMEOUT:?}"))
        }
        CloseReason::Moved => {
            (close_code::RESTART, "the VM has moved to another host; connect again".to_owned())
        }
        CloseReason::GuestEnded => (close_code::NORMAL, "the guest has ended".to_owned()),
        CloseReason::NodeStopping => {
            (close_code::AWAY, "the node is stopping; connect to another one".to_owned())
        }
        CloseReason::Refused(refusal) => {
            let message = refusal.message().to_owned();
            let is_denied =
                matches!(refusal.code(), Code::Unauthenticated | Code::PermissionDenied);
            (if is_denied { close_code::POLICY } else { close_code::ERROR }, message)
        }
    };
    Some(CloseFrame { code, reason: truncate_to(&reason, REASON_BYTES_MAX).into() })
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use futures_util::{sink, stream};

    use super::*;

    #[test]
    fn only_same_origin_pages_connect() {
        let check = |host: &str, origin: Option<&str>, expected: bool| {
            let mut headers = HeaderMap::new();
            headers.insert(HOST, host.parse().unwrap());
            headers.extend(origin.map(|origin| (ORIGIN, origin.parse().unwrap())));
            assert_eq!(is_same_origin(&headers), expected, "{origin:?} at {host}");
        };
        check("n1:7400", None, true);
        check("n1:7400", Some("https://n1:7400"), true);
        check("N1:7400", Some("https://n1:7400"), true);
        check("[fd00::1]:7400", Some("https://[fd00::1]:7400"), true);
        check("n1", Some("https://n1"), true);
        check("n1:443", Some("https://n1"), true);
        // A proxy on the browser's own machine.
        check("127.0.0.1:8080", Some("http://127.0.0.1:8080"), true);
        check("n1", Some("http://n1"), false);
        check("n1:7400", Some("https://n1"), false);
        check("n1:7400", Some("https://n1:7401"), false);
        check("n1:7400", Some("https://n1.example:7400"), false);
        check("n1:7400", Some("https://other/n1:7400"), false);
        check("n1:7400", Some("n1:7400"), false);
        check("n1:7400", Some("null"), false);
        check("n1:7400", Some(""), false);
    }

    /// The connection stays open as long as the browser answers pings.
    #[tokio::test(start_paused = true)]
    async fn browser_is_disconnected_after_a_minute_without_pongs() {
        // Number of pongs, and seconds until the disconnect.
        for (pongs, expected) in [(0, 60), (4, 140)] {
            let started_at = tokio::time::Instant::now();
            let (sent, mut pings) = mpsc::unbounded_channel();
            let send = |sent: mpsc::UnboundedSender<Message>, message| async move {
                sent.send(message).unwrap();
                Ok::<_, ()>(sent)
            };
            let mut to = Box::pin(sink::unfold(sent, send));
            let pongs = stream::iter(0..pongs).then(|_| async {
                tokio::time::sleep(PING_INTERVAL).await;
                Ok::<_, ()>(Message::Pong(Bytes::new()))
            });
            let mut from = Box::pin(pongs.chain(stream::pending()));
            let (input, _messages) = mpsc::channel(1);
            let close_reason =
                copy_streams(&mut to, &mut from, &input, Box::pin(stream::pending())).await;
            assert_matches!(close_reason, CloseReason::TimedOut);
            assert_eq!(started_at.elapsed().as_secs(), expected);
            for _ in 0..2 {
                assert_eq!(pings.try_recv(), Ok(Message::Ping(Bytes::new())));
            }
        }
    }

    #[test]
    fn long_close_reason_is_clipped_to_fit_the_frame() {
        let refusal = Status::unavailable("ä".repeat(100));
        let close_frame = close_frame(CloseReason::Refused(refusal)).unwrap();
        assert_eq!((close_frame.code, close_frame.reason.as_str().len()), (close_code::ERROR, 122));
    }
}
