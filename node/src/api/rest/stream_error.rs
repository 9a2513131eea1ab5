//! Ends a failed event stream with its reason. The transcoder would only break the connection.

use std::convert::Infallible;

use axum::{
    body::{Body, Bytes},
    response::Response,
};
use futures_util::StreamExt;
use http::header::CONTENT_TYPE;
use serde_json::json;

/// A watch is left as it is, since its clients take every message for an event.
pub(super) fn add(path: &str, response: Response) -> Response {
    let is_event_stream = response
        .headers()
        .get(CONTENT_TYPE)
        .is_some_and(|kind| kind.as_bytes().starts_with(b"text/event-stream"));
    if !is_event_stream || path.ends_with(":watch") {
        return response;
    }

    response.map(|body| {
        let frames = body.into_data_stream().scan(false, |has_failed, frame| {
            let is_over = std::mem::replace(has_failed, frame.is_err());
            let frame = frame.unwrap_or_else(|error| event(&error.to_string()));
            std::future::ready((!is_over).then_some(Ok::<_, Infallible>(frame)))
        });
        Body::from_stream(frames)
    })
}

/// The transcoder's error has only a text: `server-streaming response failed: MESSAGE (CODE)`.
fn event(error: &str) -> Bytes {
    let text = error.strip_prefix("server-streaming response failed: ").unwrap_or(error);
    let (message, status) =
        text.strip_suffix(')').and_then(|it| it.rsplit_once(" (")).unwrap_or((text, "UNKNOWN"));
    format!("event: error\ndata: {}\n\n", json!({ "status": status, "message": message })).into()
}
