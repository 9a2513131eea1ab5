//! Search over all objects that the caller may see.

use proto::{convert::invalid, v1, v1::searches_server::Searches};
use tonic::{Request, Response, Status};

use crate::api::{Api, Reply, errors};

const LIMIT_DEFAULT: u32 = 5;
const LIMIT_MAX: u32 = 50;
/// The longest name.
const BYTES_MAX: usize = 63;

impl Searches for Api {
    async fn search(&self, request: Request<v1::SearchRequest>) -> Reply<v1::SearchResponse> {
        let v1::SearchRequest { q, limit, anywhere } = request.into_inner();
        let prefix = q.trim().to_lowercase();
        if prefix.is_empty() || prefix.len() > BYTES_MAX {
            let message = format!("must have 1 to {BYTES_MAX} bytes");
            return Err(errors::rejected(invalid("q", message)));
        }
        let limit = if limit == 0 { LIMIT_DEFAULT } else { limit.min(LIMIT_MAX) };
        let max_hits = usize::try_from(limit).unwrap_or(usize::MAX);
        // Use the local state: search as you type must not wait for the leader.
        let view = self.store.latest()?;
        let mut hits = view.search(&prefix, max_hits);
        if anywhere {
            // This visits every VM, which may take long.
            let search = move || view.search_anywhere(&prefix, max_hits, hits);
            let found = tokio::task::spawn_blocking(search).await;
            hits = found.map_err(|_| Status::internal("the search failed unexpectedly"))?;
        }
        Ok(Response::new(v1::SearchResponse { hits }))
    }
}
