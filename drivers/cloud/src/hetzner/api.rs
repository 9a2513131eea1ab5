//! Requests to Hetzner's API: reads, lists, changes and server actions.

use std::time::Duration;

use drivers::{DriverError, ErrorKind};
use http::Method;
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::Value;

use super::response::{self, ApiError};
use crate::{
    Kind,
    http::{Http, Request, Response},
};

/// The most pages that a list may have, and the most items that Hetzner puts on one.
const PAGES_MAX: u32 = 1_000;
const PER_PAGE: u32 = 50;
/// Intervals for polling an action, ms. Their sum is below the timeout of a change. A project's rate limit is one
/// request a second.
const POLL_INTERVALS_MS: [u64; 6] = [250, 500, 1_000, 2_000, 4_000, 8_000];

/// The client for a project. It ignores Hetzner's rate limit headers: the limit refills by one request a second, which
/// is how long the HTTP layer waits after throttling.
pub(super) struct Api {
    http: Http,
    url: String,
    authorization: String,
}

#[derive(Deserialize)]
struct Page<T> {
    #[serde(
        alias = "locations",
        alias = "placement_groups",
        alias = "server_types",
        alias = "servers"
    )]
    items: Vec<T>,
    meta: Meta,
}

#[derive(Deserialize)]
struct Meta {
    pagination: Pagination,
}

#[derive(Deserialize)]
struct Pagination {
    next_page: Option<u32>,
}

#[derive(Deserialize)]
struct ActionResponse {
    action: Action,
}

#[derive(Deserialize)]
struct Action {
    id: u64,
    status: String,
    error: Option<ApiError>,
}

impl Api {
    pub(super) fn new(token: &str, endpoint: &str, region: &str) -> Result<Api, DriverError> {
        let (url, authorization) =
            (endpoint.trim_end_matches('/').to_owned(), format!("Bearer {token}"));
        Ok(Api { http: Http::new(Kind::Hetzner, region)?, url, authorization })
    }

    /// Sends one request. All but GET change something.
    pub(super) async fn send(
        &self,
        name: &'static str,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Response, DriverError> {
        let mutates = method != Method::GET;
        let mut headers = vec![("authorization", self.authorization.clone())];
        if body.is_some() {
            headers.push(("content-type", "application/json".to_owned()));
        }
        let request = Request {
            call: name,
            method,
            url: format!("{}{path}", self.url),
            headers,
            body: body.map(Value::to_string).unwrap_or_default().into_bytes(),
            mutates,
        };
        response::check_status(self.http.send(request).await?, mutates)
    }

    pub(super) async fn get<T: DeserializeOwned>(
        &self,
        name: &'static str,
        path: &str,
    ) -> Result<T, DriverError> {
        response::parse(&self.send(name, Method::GET, path, None).await?, false)
    }

    /// Fetches all pages of a list. `filter` has further query parameters, each with a leading `&`.
    pub(super) async fn list<T: DeserializeOwned>(
        &self,
        name: &'static str,
        path: &str,
        filter: &str,
    ) -> Result<Vec<T>, DriverError> {
        let (mut all, mut number) = (Vec::new(), 1);
        for _ in 0..PAGES_MAX {
            let path = format!("{path}?page={number}&per_page={PER_PAGE}{filter}");
            let page: Page<T> = self.get(name, &path).await?;
            all.extend(page.items);
            match page.meta.pagination.next_page {
                Some(next) => number = next,
                None => return Ok(all),
            }
        }
        let message = format!("Hetzner's response to {name} has too many pages");
        Err(DriverError::new(ErrorKind::Protocol, message))
    }

    /// Runs an action on a server and waits up to 16 s for it, since the server accepts no other action meanwhile.
    pub(super) async fn run_action(
        &self,
        name: &'static str,
        server: &str,
        action: &str,
        body: Option<&Value>,
    ) -> Result<(), DriverError> {
        let path = format!("/servers/{server}/actions/{action}");
        let response = self.send(name, Method::POST, &path, body).await?;
        let mut action = response::parse::<ActionResponse>(&response, true)?.action;
        for interval in POLL_INTERVALS_MS.map(Duration::from_millis) {
            match action.status.as_str() {
                "running" => tokio::time::sleep(interval).await,
                "error" => return Err(response::action_error(action.error)),
                _ => return Ok(()),
            }
            match self.get::<ActionResponse>("get-action", &format!("/actions/{}", action.id)).await
            {
                Ok(polled) => action = polled.action,
                // Hetzner has accepted the action. The server's state will show the outcome.
                Err(_) => return Ok(()),
            }
        }
        Ok(())
    }
}
