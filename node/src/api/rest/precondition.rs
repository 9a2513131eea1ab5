//! The headers `If-Match` and `If-None-Match: *`. They become the fields `etag` and `create_only`, so a call that lacks
//! the field refuses the header.

use axum::{
    body::{Body, Bytes},
    extract::Request,
};
use http::{HeaderName, Method, header};
use serde_json::{Map, Value};

/// Returns the request of a change with the fields that its headers stand for, and a copy of its body.
pub(super) fn move_into_message(mut request: Request, body: Bytes) -> (Request, Bytes) {
    let text = |name: HeaderName| request.headers().get(name)?.to_str().ok().map(str::trim);
    let etag = text(header::IF_MATCH).filter(|it| *it != "*");
    let etag = etag.map(|it| it.trim_start_matches("W/").trim_matches('"').to_owned());
    let is_new = text(header::IF_NONE_MATCH) == Some("*");
    if request.method() == Method::GET || (etag.is_none() && !is_new) {
        return (request, body);
    }
    if request.method() == Method::DELETE {
        // Any other text is refused as a number.
        let etag = etag.map(|it| it.replace(|it: char| !it.is_ascii_digit(), "x"));
        let separator = if request.uri().query().is_some() { '&' } else { '?' };
        let uri = etag.and_then(|it| format!("{}{separator}etag={it}", request.uri()).parse().ok());
        if let Some(uri) = uri {
            *request.uri_mut() = uri;
        }
        return (request, body);
    }
    // The handler explains a malformed body.
    let read = if body.is_empty() { Ok(Map::new()) } else { serde_json::from_slice(&body) };
    let Ok(mut fields) = read else { return (request, body) };
    fields.extend(etag.map(|etag| ("etag".to_owned(), Value::from(etag))));
    fields.extend(is_new.then(|| ("createOnly".to_owned(), Value::from(true))));
    let body = Bytes::from(Value::from(fields).to_string());
    request.headers_mut().remove(header::CONTENT_LENGTH);
    *request.body_mut() = Body::from(body.clone());
    (request, body)
}
