//! Selects several hosts for a change, by name or by label.

use anyhow::Result;
use client::v1::{self, hosts_client::HostsClient};

use crate::{Exit, Session, all_pages, call};

/// The help of `--selector`.
pub(crate) const HELP: &str = "Select all hosts with a label, such as `model=r760`, or with several: `provider=aws AND \
    region!=us-east-1`. The keys name, node, driver, status and schedule are fields of the host";

/// The fields that a selector can name. Every other key is a label.
const FIELDS: [&str; 5] = ["name", "node", "driver", "status", "schedule"];

/// Returns the hosts that match a selector. Fails if no host matches.
pub(crate) async fn matching(session: &Session, selector: &str) -> Result<Vec<v1::Host>> {
    // An empty variable in a script must not select all hosts.
    if selector.trim().is_empty() {
        return Err(Exit::Usage("the selector is empty; use one such as rack=a".to_owned()).into());
    }
    let page = v1::Page { filter: filter(selector), page_size: 1000, ..Default::default() };
    let request = v1::ListHostsRequest { page: Some(page), freshness: None };
    let (hosts, _) = all_pages!(session, HostsClient, list_hosts, request, hosts);
    if hosts.is_empty() {
        return Err(Exit::NotFound(format!("no host matches {selector}")).into());
    }
    Ok(hosts)
}

/// Returns the hosts with these names or ids.
pub(crate) async fn named(session: &Session, names: &[String]) -> Result<Vec<v1::Host>> {
    let mut hosts = Vec::new();
    for name in names {
        let request = v1::GetHostRequest { host: name.clone(), freshness: None };
        hosts.push(call!(session, HostsClient, get_host, request).await?);
    }
    Ok(hosts)
}

/// Converts a selector to the API's filter, in which labels have the prefix `labels.`.
fn filter(selector: &str) -> String {
    let terms = selector.split(" AND ").map(str::trim).map(|term| {
        let key = term.split(['=', '!', ':']).next().unwrap_or_default().trim();
        let is_complete = FIELDS.contains(&key) || key.starts_with("labels.");
        if is_complete { term.to_owned() } else { format!("labels.{term}") }
    });
    terms.collect::<Vec<_>>().join(" AND ")
}

#[cfg(test)]
mod tests {
    #[test]
    fn keys_are_labels_unless_they_are_fields() {
        for (selector, expected) in [
            ("model=r760", "labels.model=r760"),
            ("labels.status=new", "labels.status=new"),
            ("status=ready AND region!=us", "status=ready AND labels.region!=us"),
            ("name:h", "name:h"),
        ] {
            assert_eq!(super::filter(selector), expected);
        }
    }
}
