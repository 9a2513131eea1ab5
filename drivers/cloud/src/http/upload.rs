//! Streams a file as a request body.

use std::{
    io,
    pin::Pin,
    task::{Context, Poll, ready},
    time::Duration,
};

use domain::limit::UPLOAD_BYTES_PER_S_MIN;
use hyper::body::{Body, Bytes, Frame, SizeHint};
use tokio::io::{AsyncRead, ReadBuf};

use super::TIMEOUT;

/// Size of the read buffer.
const CHUNK_BYTES: usize = 256 << 10;

/// A file's bytes, from any source.
pub type Content = Pin<Box<dyn AsyncRead + Send + Sync>>;

/// A streaming request body.
pub(crate) struct Upload {
    content: Content,
    /// Bytes not sent yet.
    remaining: u64,
    chunk: Vec<u8>,
}

impl Upload {
    /// The request fails if `content` is shorter than `size_bytes`.
    pub(crate) fn new(content: Content, size_bytes: u64) -> Upload {
        Upload { content, remaining: size_bytes, chunk: vec![0; CHUNK_BYTES] }
    }

    /// Returns the timeout for upload and response.
    pub(super) fn timeout(&self) -> Duration {
        TIMEOUT + Duration::from_secs(self.remaining / UPLOAD_BYTES_PER_S_MIN)
    }
}

impl Body for Upload {
    type Data = Bytes;
    type Error = io::Error;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<io::Result<Frame<Bytes>>>> {
        let this = self.get_mut();
        let mut chunk = ReadBuf::new(&mut this.chunk);
        ready!(this.content.as_mut().poll_read(context, &mut chunk))?;
        let read = Bytes::copy_from_slice(chunk.filled());
        this.remaining = this.remaining.saturating_sub(read.len() as u64);
        Poll::Ready((!read.is_empty()).then(|| Ok(Frame::data(read))))
    }

    /// It becomes the request's `content-length`.
    fn size_hint(&self) -> SizeHint {
        SizeHint::with_exact(self.remaining)
    }
}

#[cfg(test)]
mod tests {
    use axum::{Router, http::HeaderMap};
    use drivers::ErrorKind;
    use http::Method;
    use tokio::net::TcpListener;

    use super::*;
    use crate::{
        Kind,
        http::{Http, Request},
    };

    /// Responds with the announced and the received length.
    async fn measure(headers: HeaderMap, body: Bytes) -> String {
        format!("{} {}", headers["content-length"].to_str().unwrap(), body.len())
    }

    #[tokio::test]
    async fn a_file_is_sent_whole_or_fails() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/", listener.local_addr().unwrap());
        tokio::spawn(async move { axum::serve(listener, Router::new().fallback(measure)).await });
        let http = Http::new(Kind::OpenStack, "there", &crate::Options::default()).unwrap();
        let size = 3 * CHUNK_BYTES + 1;
        for (announced, expected) in
            [(size, Ok(format!("{size} {size}"))), (size + 1, Err(ErrorKind::Ambiguous))]
        {
            let request = Request {
                call: "upload",
                method: Method::PUT,
                url: url.clone(),
                headers: Vec::new(),
                body: Vec::new(),
                mutates: true,
            };
            let content = Box::pin(io::Cursor::new(vec![7_u8; size]));
            let response = http.upload(request, Upload::new(content, announced as u64)).await;
            let actual = response.map(|response| String::from_utf8(response.body).unwrap());
            assert_eq!(actual.map_err(|error| error.kind), expected);
        }
    }
}
