//! Reads one list from all clusters at once, each with the credential of its own context.

use std::{convert::Infallible, time::Duration};

use anyhow::{Context as _, Result};
use axum::{
    body::Body,
    response::{IntoResponse, Response},
};
use client::v1::{
    self, alerts_client::AlertsClient, hosts_client::HostsClient, vms_client::VmsClient,
};
use futures_util::{
    StreamExt as _,
    stream::{self, FuturesUnordered},
};
use http::header::{CACHE_CONTROL, CONTENT_TYPE, X_CONTENT_TYPE_OPTIONS};
use serde::Deserialize;
use serde_json::{Value, json};

/// A cluster is reported as unreachable if no node responds in this time.
pub(super) const CONTACT_TIMEOUT: Duration = Duration::from_secs(3);
/// Timeout for all pages of one cluster's list.
const LIST_TIMEOUT: Duration = Duration::from_secs(20);
const PAGE_SIZE: u32 = 1000;
const PAGES_MAX: usize = 20;

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum List {
    Vms,
    Hosts,
    Alerts,
}

/// Responds with lines of JSON: the clusters' names, then each one's rows or error as soon as it is known.
///
/// With a request for each cluster, six unreachable ones would occupy all of a browser's connections.
pub(super) fn stream(list: List, contexts: Vec<(String, cli::GlobalOptions)>) -> Response {
    let names = json!(contexts.iter().map(|(name, _)| name).collect::<Vec<_>>());
    let results: FuturesUnordered<_> =
        contexts.into_iter().map(|(name, options)| result(list, name, options)).collect();
    let lines = stream::iter([names]).chain(results);
    let body = Body::from_stream(lines.map(|line| Ok::<_, Infallible>(format!("{line}\n"))));
    let headers = [
        (CONTENT_TYPE, "application/x-ndjson"),
        (CACHE_CONTROL, "no-store"),
        (X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    (headers, body).into_response()
}

async fn result(list: List, name: String, options: cli::GlobalOptions) -> Value {
    let listed = tokio::time::timeout(LIST_TIMEOUT, read(list, &options)).await;
    let listed = listed.context("the list took too long").and_then(|listed| listed);
    let mut result = listed.unwrap_or_else(|error| {
        let state = match error.downcast_ref::<client::Error>() {
            Some(client::Error::Unreachable(_)) => "silent",
            Some(client::Error::Refused(_)) => "refused",
            _ => "failed",
        };
        json!({"state": state, "message": format!("{error:#}")})
    });
    result["name"] = name.into();
    result
}

async fn read(list: List, options: &cli::GlobalOptions) -> Result<Value> {
    let client = options.client()?.with_timeout(LIST_TIMEOUT / 2);
    let stale = !client.discover(CONTACT_TIMEOUT).await?.has_leader;
    let (mut rows, mut page_token) = (Vec::new(), String::new());
    // Appends a page to `rows`, and returns the token of the next one.
    macro_rules! read_page {
        ($client:ident, $method:ident, $request:expr, $rows:ident) => {{
            let call = client.call($request, async |channel, request| {
                let node = $client::new(channel);
                node.max_decoding_message_size(client::MESSAGE_BYTES_MAX).$method(request).await
            });
            let response = call.await?;
            for row in response.$rows {
                rows.push(serde_json::to_value(row)?);
            }
            response.next_page_token
        }};
    }
    for _ in 0..PAGES_MAX {
        let page = Some(v1::Page { page_size: PAGE_SIZE, page_token, ..Default::default() });
        let freshness = Some(v1::Freshness { stale, ..Default::default() });
        page_token = match list {
            List::Vms => {
                let project = "-".to_owned();
                let request = v1::ListVmsRequest {
                    project,
                    page,
                    freshness,
                    omit_secrets: true,
                    ..Default::default()
                };
                read_page!(VmsClient, list_vms, request, vms)
            }
            List::Hosts => {
                read_page!(HostsClient, list_hosts, v1::ListHostsRequest { page, freshness }, hosts)
            }
            List::Alerts => {
                let request = v1::ListAlertsRequest { page, freshness };
                read_page!(AlertsClient, list_alerts, request, alerts)
            }
        };
        if page_token.is_empty() {
            break;
        }
    }
    let state = if stale { "stale" } else { "ready" };
    Ok(json!({"state": state, "rows": rows, "truncated": !page_token.is_empty()}))
}
