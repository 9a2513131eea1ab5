//! Ends streaming responses, such as watches, when the listener stops, so that shutdown does not wait for them.

use std::{
    pin::Pin,
    task::{Context, Poll},
};

use futures_util::{FutureExt, future::BoxFuture};
use http::{HeaderMap, HeaderValue, Response, header::CONTENT_TYPE};
use hyper::body::{Body, Frame, SizeHint};
use tokio::sync::watch;

/// A response body that ends once the listener is stopping and no data is ready.
pub(super) struct StoppableBody<B> {
    body: B,
    stop: watch::Receiver<bool>,
    /// Created when the body is first pending. Most bodies are ready at once.
    stopped: Option<BoxFuture<'static, ()>>,
    is_grpc: bool,
    has_ended: bool,
}

impl<B> StoppableBody<B> {
    pub(super) fn of(
        response: Response<B>,
        stop: watch::Receiver<bool>,
    ) -> Response<StoppableBody<B>> {
        let kind = response.headers().get(CONTENT_TYPE);
        let is_grpc = kind.is_some_and(|kind| kind.as_bytes().starts_with(b"application/grpc"));
        let of = |body| StoppableBody { body, stop, stopped: None, is_grpc, has_ended: false };
        response.map(of)
    }
}

impl<B: Body + Unpin> Body for StoppableBody<B> {
    type Data = B::Data;
    type Error = B::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<B::Data>, B::Error>>> {
        if self.has_ended {
            return Poll::Ready(None);
        }
        if let Poll::Ready(frame) = Pin::new(&mut self.body).poll_frame(context) {
            return Poll::Ready(frame);
        }
        let mut stop = self.stop.clone();
        let stopped = self
            .stopped
            .get_or_insert_with(|| async move { drop(stop.wait_for(|stop| *stop).await) }.boxed());
        if stopped.poll_unpin(context).is_pending() {
            return Poll::Pending;
        }
        self.has_ended = true;
        Poll::Ready(self.is_grpc.then(|| Ok(Frame::trailers(unavailable()))))
    }

    fn is_end_stream(&self) -> bool {
        self.has_ended || self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

/// Returns gRPC trailers with `UNAVAILABLE`, so that the client tries another node.
fn unavailable() -> HeaderMap {
    let code = HeaderValue::from(tonic::Code::Unavailable as i32);
    let message = HeaderValue::from_static("the node is stopping");
    [("grpc-status", code), ("grpc-message", message)]
        .into_iter()
        .map(|(name, value)| (http::HeaderName::from_static(name), value))
        .collect()
}

#[cfg(test)]
mod tests {
    use std::{convert::Infallible, future::poll_fn, sync::Arc};

    use http::Request;
    use hyper::body::Incoming;
    use newtype_uuid::TypedUuid;
    use tokio::{
        io::{AsyncReadExt, AsyncWriteExt},
        net::{TcpListener, TcpStream},
    };
    use tokio_rustls::TlsConnector;

    use super::*;
    use crate::{
        identity::{self, CertAuthority, Identity, Subject, signing_request},
        listener::{Limits, serve},
    };

    /// A body that yields one frame and then stays pending.
    struct Endless(Option<&'static [u8]>);

    impl Body for Endless {
        type Data = &'static [u8];
        type Error = Infallible;

        fn poll_frame(
            mut self: Pin<&mut Self>,
            _: &mut Context<'_>,
        ) -> Poll<Option<Result<Frame<&'static [u8]>, Infallible>>> {
            self.0.take().map_or(Poll::Pending, |data| Poll::Ready(Some(Ok(Frame::data(data)))))
        }
    }

    fn endless(kind: &str) -> Response<Endless> {
        Response::builder().header(CONTENT_TYPE, kind).body(Endless(Some(b"hello"))).unwrap()
    }

    /// Data that is ready is sent first. A gRPC client then gets `UNAVAILABLE`.
    #[tokio::test]
    async fn grpc_stream_ends_with_unavailable_on_stop() {
        for (kind, code) in [("application/grpc", Some("14")), ("text/event-stream", None)] {
            let (stop, stopped) = watch::channel(false);
            let mut body = StoppableBody::of(endless(kind), stopped).into_body();
            stop.send_replace(true);
            let mut next =
                async || poll_fn(|context| Pin::new(&mut body).poll_frame(context)).await;
            assert_eq!(next().await.unwrap().unwrap().into_data().unwrap(), b"hello");
            let trailers = next().await.map(|frame| frame.unwrap().into_trailers().unwrap());
            let received = trailers.map(|trailers| trailers["grpc-status"].clone());
            assert_eq!(received, code.map(HeaderValue::from_static));
            assert!(next().await.is_none());
        }
    }

    #[tokio::test]
    async fn listener_stops_without_waiting_for_endless_streams() {
        let authority = CertAuthority::create("test").unwrap();
        let (request, key) = signing_request().unwrap();
        let (cluster, addresses) = (TypedUuid::nil(), vec!["127.0.0.1:1".to_owned()]);
        let subject = Subject { cluster, node: 1, addresses };
        let certificate = authority.sign(&request, &subject).unwrap();
        let identity = Identity::load(&certificate, &key, authority.certificate_pem()).unwrap();
        let identity = Arc::new(identity);
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let service = tower::service_fn(async |_: Request<Incoming>| {
            Ok::<_, Infallible>(endless("text/event-stream"))
        });
        let (stop, stopped) = watch::channel(false);
        let limits = Limits { drain_timeout: 2 * eventually::LIMIT, ..Limits::default() };
        let (_, tls) = watch::channel(Arc::new(identity.server_config(false).unwrap()));
        let serving = tokio::spawn(serve(listener, tls, service, limits, stopped));
        let mut config = identity.client_config().unwrap();
        config.alpn_protocols.clear();
        let tcp = TcpStream::connect(address).await.unwrap();
        let name = identity::server_name(cluster, 1).unwrap();
        let mut wire = TlsConnector::from(Arc::new(config)).connect(name, tcp).await.unwrap();
        wire.write_all(b"GET / HTTP/1.1\r\nhost: n1\r\n\r\n").await.unwrap();
        wire.flush().await.unwrap();
        let mut received = Vec::new();
        while !received.ends_with(b"hello\r\n") {
            assert!(wire.read_buf(&mut received).await.unwrap() > 0);
        }
        stop.send_replace(true);
        let ended = tokio::time::timeout(eventually::LIMIT, serving).await;
        ended.expect("the listener did not stop").unwrap();
        let _ = wire.read_to_end(&mut received).await;
        assert!(received.ends_with(b"0\r\n\r\n"), "{}", received.escape_ascii());
    }
}
