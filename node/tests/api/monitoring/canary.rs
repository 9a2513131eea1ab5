//! Canaries, the short-lived VMs that test each host in turn, export their durations as metrics. Failures are tested in
//! `domain/tests`.
//!
//! `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts and no driver failures. Canaries
//! boot from the image `canary`; `set` changes a cluster setting.

use client::{Client, v1};
use eventually::until;
use v1::alerts_client::AlertsClient;

use crate::{compute::migration::set, harness::Lab, monitoring::metrics::scrape};

/// The value of a metric series on the first node; 0 if it is missing.
async fn metric_value(lab: &Lab, series: &str) -> f64 {
    let text = scrape(lab, 0).await;
    let line = text.lines().find_map(|line| line.strip_prefix(series));
    line.map_or(0.0, |value| value.trim().parse().unwrap())
}

async fn failing_hosts(client: &Client) -> Vec<String> {
    let filter = "rule=canary-failing AND state=firing".to_owned();
    let page = Some(v1::Page { filter, ..Default::default() });
    let request = v1::ListAlertsRequest { page, freshness: None };
    let call = client.call(request, async |channel, request| {
        AlertsClient::new(channel).list_alerts(request).await
    });
    call.await.unwrap().alerts.into_iter().map(|alert| alert.name).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn canaries_succeed_on_healthy_hosts() {
    let lab = Lab::start(1, 2, 0).await;
    let client = lab.client();
    set(&client, "canary-interval-ms", 1).await;
    lab.create_image("canary").await;
    for what in ["create", "delete"] {
        let series = format!(
            "novacron_canary_duration_seconds_count{{provider=\"simulator\",what=\"{what}\"}}"
        );
        // The count of the histogram: at least three canaries were created, or deleted.
        until(what, async || metric_value(&lab, &series).await >= 3.0).await;
    }
    for host in ["host-0001", "host-0002"] {
        let series = format!("novacron_canary_failures{{host=\"{host}\"}}");
        assert!(metric_value(&lab, &series).await < 1.0, "{host}");
    }
    assert_eq!(failing_hosts(&client).await, [""; 0]);
    lab.cluster.stop().await;
}
