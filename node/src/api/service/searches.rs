//! Prefix search over all objects that the caller may see.

use proto::{convert::invalid, v1, v1::searches_server::Searches};
use tonic::{Request, Response};

use crate::api::{Api, Reply, errors};

const LIMIT_DEFAULT: u32 = 5;
const LIMIT_MAX: u32 = 50;
/// The longest name.
const BYTES_MAX: usize = 63;

#[tonic::async_trait]
impl Searches for Api {
    async fn search(&self, request: Request<v1::SearchRequest>) -> Reply<v1::SearchResponse> {
        let v1::SearchRequest { q, limit } = request.into_inner();
        let prefix = q.trim().to_lowercase();
        if prefix.is_empty() || prefix.len() > BYTES_MAX {
            let message = format!("must have 1 to {BYTES_MAX} bytes");
            return Err(errors::rejected(invalid("q", message)));
        }
        let limit = if limit == 0 { LIMIT_DEFAULT } else { limit.min(LIMIT_MAX) };
        let max_hits = usize::try_from(limit).unwrap_or(usize::MAX);
        // Use the local state: search as you type must not wait for the leader.
        Ok(Response::new(v1::SearchResponse {
            hits: self.store.latest()?.search(&prefix, max_hits),
        }))
    }
}
