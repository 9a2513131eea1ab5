//! `alert test`.

use anyhow::{Result, bail};
use client::v1::{self, alerts_client::AlertsClient};

use crate::{Session, call};

pub(super) async fn test(session: &Session, receiver: Option<String>) -> Result<()> {
    let request = v1::TestReceiversRequest { receiver: receiver.unwrap_or_default() };
    let response = call!(session, AlertsClient, test_receivers, request).await?;
    let (node, accepted) = (&response.node, response.accepted.join(", "));
    if response.failures.is_empty() {
        let text = format!("test alert sent by {node}, and accepted by {accepted}");
        return session.report(&text, response);
    }
    let failures = response.failures.iter().map(|(name, reason)| format!("{name}: {reason}"));
    let others = (!accepted.is_empty()).then(|| format!("accepted by {accepted}"));
    let results: Vec<String> = failures.chain(others).collect();
    bail!("not every receiver accepted the test alert from {node}: {}", results.join("; "))
}
