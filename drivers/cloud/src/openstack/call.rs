//! Requests to nova, neutron, glance and cinder: reads, lists and actions.

use drivers::{DriverError, ErrorKind};
use http::Method;
use serde::{
    Deserialize,
    de::{DeserializeOwned, IgnoredAny},
};
use serde_json::Value;
use tokio::time::Instant;

use super::{response, session::Session};
use crate::http::Response;

/// The most pages that a list may have. nova's default page has 1,000 servers or flavors.
const PAGES_MAX: usize = 1000;

/// A service of a cloud.
#[derive(Clone, Copy)]
pub(super) enum Service {
    Compute,
    Network,
    Image,
    Volume,
}

/// A request to a service.
pub(super) struct Call {
    /// Its name in logs and metrics.
    pub(super) name: &'static str,
    pub(super) service: Service,
    pub(super) method: Method,
    /// Relative to the service's URL.
    pub(super) path: String,
    pub(super) body: Option<Value>,
    /// For a change, when the driver began it. Its deadline counts from then.
    pub(super) change_started: Option<Instant>,
}

impl Call {
    /// Builds a change that begins now.
    pub(super) fn change(
        name: &'static str,
        service: Service,
        method: Method,
        path: &str,
        body: Option<Value>,
    ) -> Call {
        let (path, change_started) = (path.to_owned(), Some(Instant::now()));
        Call { name, service, method, path, body, change_started }
    }
}

#[derive(Deserialize)]
struct Page<T> {
    #[serde(alias = "servers", alias = "flavors")]
    items: Vec<T>,
    /// Present if more pages follow. Its URL may bypass a proxy, and is not used.
    #[serde(default, alias = "servers_links", alias = "flavors_links")]
    next: Vec<IgnoredAny>,
}

impl Session {
    /// Gets and parses one resource.
    pub(super) async fn get<T: DeserializeOwned>(
        &self,
        name: &'static str,
        service: Service,
        path: impl Into<String>,
    ) -> Result<T, DriverError> {
        let path = path.into();
        let call =
            Call { name, service, method: Method::GET, path, body: None, change_started: None };
        response::parse(&self.send(&call).await?, false)
    }

    /// Deletes a resource, unless it is missing.
    pub(super) async fn delete(
        &self,
        name: &'static str,
        service: Service,
        path: &str,
    ) -> Result<(), DriverError> {
        match self.send(&Call::change(name, service, Method::DELETE, path, None)).await {
            Err(error) if error.kind == ErrorKind::NotFound => Ok(()),
            response => response.map(drop),
        }
    }

    /// Fetches all pages of a nova list.
    ///
    /// nova reports the servers of a cell that is down only if the request has no parameter, not even `limit` or
    /// `marker`. Other pages silently omit them. So after several pages the first one is fetched again, in case a cell
    /// failed meanwhile, and the result may have duplicates.
    pub(super) async fn list<T: DeserializeOwned>(
        &self,
        name: &'static str,
        path: &str,
        id: fn(&T) -> &str,
    ) -> Result<Vec<T>, DriverError> {
        let mut all: Vec<T> = Vec::new();
        for number in 0..PAGES_MAX {
            let marker = all.last().map(|last| format!("?marker={}", id(last)));
            let query = marker.unwrap_or_default();
            let page: Page<T> = self.get(name, Service::Compute, format!("{path}{query}")).await?;
            all.extend(page.items);
            if !page.next.is_empty() {
                continue;
            }
            if number == 0 {
                return Ok(all);
            }
            // Prepend it, since nova lists the newest first.
            let mut first_page: Page<T> = self.get(name, Service::Compute, path).await?;
            first_page.items.extend(all);
            return Ok(first_page.items);
        }
        Err(DriverError::new(
            ErrorKind::Protocol,
            format!("nova's response to {name} has too many pages"),
        ))
    }

    /// Runs an action on a server.
    pub(super) async fn run_action(
        &self,
        name: &'static str,
        id: &str,
        action: Value,
        change_started: Option<Instant>,
    ) -> Result<Response, DriverError> {
        let (service, path) = (Service::Compute, format!("/servers/{id}/action"));
        self.send(&Call {
            name,
            service,
            method: Method::POST,
            path,
            body: Some(action),
            change_started,
        })
        .await
    }
}
