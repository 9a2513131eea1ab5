//! The DNS server at each gateway address, over UDP and TCP.

use std::{
    io,
    net::{IpAddr, SocketAddr},
    sync::Arc,
    time::Duration,
};

use domain::network::{LocalNic, SHARED};
use hickory_proto::op::{Message, MessageType, OpCode, ResponseCode};
use tokio::{
    net::{TcpListener, TcpStream},
    time::timeout,
};

use super::{
    View, Views, contain_panic, current,
    forward::{Forwarder, Transport, read_message, write_message},
    names,
    socket::Datagrams,
};

const IDLE_TIMEOUT: Duration = Duration::from_secs(10);

enum Action {
    Respond(Vec<u8>),
    /// `failure` is the response if no upstream server responds.
    Forward {
        failure: Vec<u8>,
    },
}

fn handle(view: &View, nic: &LocalNic, bytes: &[u8]) -> Option<Action> {
    let request = contain_panic(|| Message::from_vec(bytes).ok())?;
    if request.metadata.message_type != MessageType::Query {
        return None;
    }
    let mut response = Message::response(request.metadata.id, request.metadata.op_code);
    response.metadata.recursion_desired = request.metadata.recursion_desired;
    response.metadata.recursion_available = true;
    let ([query], OpCode::Query) = (&request.queries[..], request.metadata.op_code) else {
        response.metadata.response_code = ResponseCode::NotImp;
        return response.to_vec().ok().map(Action::Respond);
    };
    response.add_query(query.clone());
    match names::resolve(view.namespace()?, nic, query) {
        Some((code, records)) => {
            (response.metadata.authoritative, response.metadata.response_code) = (true, code);
            response.add_answers(records);
        }
        None if view.number == SHARED => {
            response.metadata.response_code = ResponseCode::ServFail;
            return Some(Action::Forward { failure: response.to_vec().ok()? });
        }
        // A private network has no way out, not even by DNS.
        None => response.metadata.response_code = ResponseCode::Refused,
    }
    response.to_vec().ok().map(Action::Respond)
}

pub async fn serve_udp(socket: Datagrams, views: Views, forwarder: Arc<Forwarder>) {
    let socket = Arc::new(socket);
    loop {
        let packet = socket.receive().await;
        let (view, device) = (current(&views), packet.device);
        let (Some((mac, nic)), Some(SocketAddr::V4(client)), Some(local)) =
            (view.nic(device), packet.from, packet.local)
        else {
            continue;
        };
        match handle(&view, nic, &packet.bytes) {
            Some(Action::Respond(response)) => socket.send4(&response, device, local, client),
            Some(Action::Forward { failure }) => {
                // Without a permit the query is dropped, and the guest repeats it.
                let Some(permit) = forwarder.permit(mac) else { continue };
                let (socket, forwarder) = (socket.clone(), forwarder.clone());
                tokio::spawn(async move {
                    let response = forwarder.ask(&packet.bytes, Transport::Udp).await;
                    socket.send4(&response.unwrap_or(failure), device, local, client);
                    drop(permit);
                });
            }
            None => {}
        }
    }
}

pub async fn serve_tcp(listener: TcpListener, views: Views, forwarder: Arc<Forwarder>) {
    loop {
        let Ok((stream, client)) = listener.accept().await else {
            tokio::time::sleep(Duration::from_millis(100)).await;
            continue;
        };
        let Some(device) = device_of(&current(&views), client.ip()) else { continue };
        let mac = current(&views).nic(device).map(|(mac, _)| mac);
        let Some(permit) = mac.and_then(|mac| forwarder.permit(mac)) else { continue };
        let (views, forwarder) = (views.clone(), forwarder.clone());
        tokio::spawn(async move {
            // The connection ends with an error or a timeout.
            let _ = serve_connection(stream, device, &views, &forwarder).await;
            drop(permit);
        });
    }
}

/// Finds the NIC that may send from an address. The rules have checked that it did.
fn device_of(view: &View, address: IpAddr) -> Option<u32> {
    let find = |matches: &dyn Fn(&LocalNic) -> bool| {
        view.taps
            .keys()
            .copied()
            .find(|device| view.nic(*device).is_some_and(|(_, nic)| matches(nic)))
    };
    find(&|nic| nic.ipv4 == address)
        .or_else(|| find(&|nic| nic.allowed.iter().any(|prefix| prefix.contains(address))))
}

async fn serve_connection(
    mut stream: TcpStream,
    device: u32,
    views: &Views,
    forwarder: &Forwarder,
) -> io::Result<()> {
    loop {
        let query = timeout(IDLE_TIMEOUT, read_message(&mut stream)).await??;
        let view = current(views);
        let response = match view.nic(device).and_then(|(_, nic)| handle(&view, nic, &query)) {
            Some(Action::Respond(response)) => response,
            Some(Action::Forward { failure }) => {
                forwarder.ask(&query, Transport::Tcp).await.unwrap_or(failure)
            }
            None => return Ok(()),
        };
        timeout(IDLE_TIMEOUT, write_message(&mut stream, &response)).await??;
    }
}
