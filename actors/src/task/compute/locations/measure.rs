//! Measures a round trip as the time that a TCP handshake takes. No data is sent.

use std::{io, net::SocketAddr, time::Duration};

use tokio::{
    net::{TcpStream, lookup_host},
    time::{Instant, timeout},
};

const LOOKUP_TIMEOUT: Duration = Duration::from_secs(5);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
const ATTEMPTS: usize = 3;
/// The number of a name's IP addresses that are tried.
const ADDRESSES_MAX: usize = 4;

/// Returns the round trip to `HOST:PORT`, rounded up. It uses the first IP address that accepts a connection, and
/// returns the last error if none does.
pub(super) async fn round_trip_ms(address: &str) -> io::Result<u32> {
    let resolved = timeout(LOOKUP_TIMEOUT, lookup_host(address)).await??;
    let mut last_error = io::Error::other("the name has no IP address");
    for address in resolved.take(ADDRESSES_MAX) {
        let mut times = Vec::new();
        for _ in 0..ATTEMPTS {
            match handshake(address).await {
                Ok(time) => times.push(time),
                Err(error) => last_error = error,
            }
        }
        // Queues and lost packets only add time, so the fastest attempt is the most accurate.
        if let Some(time) = times.into_iter().min() {
            return Ok(u32::try_from(time.as_micros().div_ceil(1_000).max(1)).unwrap_or(u32::MAX));
        }
    }
    Err(last_error)
}

async fn handshake(address: SocketAddr) -> io::Result<Duration> {
    let begun = Instant::now();
    timeout(CONNECT_TIMEOUT, TcpStream::connect(address)).await?.map(|_stream| begun.elapsed())
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpSocket;

    use super::*;

    #[tokio::test]
    async fn only_a_listening_port_has_a_round_trip() {
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
        let address = socket.local_addr().unwrap().to_string();
        assert_eq!(
            round_trip_ms(&address).await.unwrap_err().kind(),
            io::ErrorKind::ConnectionRefused
        );
        let _listener = socket.listen(16).unwrap();
        assert!(round_trip_ms(&address).await.is_ok_and(|ms| ms >= 1));
    }
}
