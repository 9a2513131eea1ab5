//! Selects several hosts for a change, by name or by label.

use anyhow::Result;
use client::v1::{self, hosts_client::HostsClient};
use proto::selector::Selector;

use crate::{Exit, Session, all_pages, call, selector};

/// The help of `--selector`.
pub(crate) const HELP: &str = "Select all hosts with a label, such as `model=r760`, or with several: `provider=aws AND \
    region!=us-east-1`. The keys name, node, driver, status and schedule are fields of the host";

/// The fields that a selector can name. Every other key is a label.
const FIELDS: [&str; 5] = ["name", "node", "driver", "status", "schedule"];

/// Returns the hosts that match a selector. Fails if no host matches.
pub(crate) async fn matching(session: &Session, text: &str) -> Result<Vec<v1::Host>> {
    let filter = filter(selector::parse_for_change(text)?);
    let page = v1::Page { filter, page_size: 1000, ..Default::default() };
    let request = v1::ListHostsRequest { page: Some(page), freshness: None };
    let (hosts, _) = all_pages!(session, HostsClient, list_hosts, request, hosts);
    if hosts.is_empty() {
        return Err(Exit::NotFound(format!("no host matches {text}")).into());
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
fn filter(mut selector: Selector) -> String {
    for term in selector.0.iter_mut().filter(|term| !FIELDS.contains(&term.key.as_str())) {
        term.qualify();
    }
    selector.to_string()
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
            ("ssd,rack!=a", "labels.ssd=true AND labels.rack!=a"),
        ] {
            assert_eq!(super::filter(selector.parse().unwrap()), expected);
        }
    }
}
