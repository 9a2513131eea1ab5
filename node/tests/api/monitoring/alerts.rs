//! Alert delivery: to Debian's Alertmanager, and to a webhook while the webhook or the leader fails.
//!
//! A rule compares a signal with a value and fires an alert. The leader notifies each receiver in turn. An alert's
//! `told` is what the receivers know: `firing`, or `nothing` once they have the resolution. `Lab` is an in-process
//! cluster named `dev`; its `start` functions take the numbers of nodes and simulated hosts first.

use std::{
    collections::BTreeMap,
    path::Path,
    process::{Child, Command, Stdio},
    sync::{Arc, Mutex},
    time::Duration,
};

use actors::{AlertReceiver, ReceiverKind};
use axum::{Router, body::Bytes, http::StatusCode, routing::post};
use client::{Client, v1};
use domain::{alert::Severity, name::Name, operation::Kind};
use eventually::{LIMIT, until};
use serde_json::Value;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};
use v1::{alerts_client::AlertsClient, operations_client::OperationsClient};

use crate::{
    compute::kinds::request_vm_action,
    fault_env::NODES,
    harness::{Lab, create_vm, spec},
    monitoring::doctor::free_address,
    scripted::Fault,
    tally::FaultTally,
};

/// A received alert: its rule, subject and state.
type Received = (String, String, String);

/// A webhook receiver that records notifications and can inject faults.
#[derive(Clone, Default)]
struct Webhook(Arc<Mutex<WebhookState>>);

#[derive(Default)]
struct WebhookState {
    received: Vec<Received>,
    /// By rule, the fault for the next notification about it.
    faults: BTreeMap<String, Fault>,
    injected_count: u32,
    has_held_call: bool,
}

impl Webhook {
    async fn start() -> (Webhook, String) {
        let hook = Webhook::default();
        let handler = hook.clone();
        let router = Router::new().route(
            "/told",
            post(move |body: Bytes| {
                let hook = handler.clone();
                async move { hook.receive(&body).await }
            }),
        );
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/told", listener.local_addr().unwrap());
        tokio::spawn(async move { axum::serve(listener, router).await });
        (hook, url)
    }

    async fn receive(&self, body: &[u8]) -> StatusCode {
        let notification: Value = serde_json::from_slice(body).unwrap();
        assert_eq!(
            (&notification["version"], &notification["cluster"]),
            (&1.into(), &"dev".into()),
            "{notification}"
        );
        let text = |alert: &Value, field: &str| alert[field].as_str().unwrap().to_owned();
        let reported = notification["alerts"].as_array().unwrap().iter();
        let reported = reported.map(|it| (text(it, "rule"), text(it, "name"), text(it, "state")));
        let reported: Vec<Received> = reported.collect();
        let fault = {
            let mut shared = self.0.lock().unwrap();
            let fault = reported.iter().find_map(|(rule, ..)| shared.faults.remove(rule));
            shared.injected_count += u32::from(fault.is_some());
            shared.has_held_call |= fault == Some(Fault::Holds);
            if !matches!(fault, Some(Fault::Fails)) {
                shared.received.extend(reported);
            }
            fault
        };
        match fault {
            Some(Fault::Fails) => StatusCode::SERVICE_UNAVAILABLE,
            // The panic drops the connection.
            Some(Fault::ResponseLost) => panic!("injected fault: the response is lost"),
            Some(Fault::Holds) => {
                tokio::time::sleep(Duration::from_secs(60)).await;
                StatusCode::OK
            }
            Some(Fault::None | Fault::Twice | Fault::Panics) | None => StatusCode::OK,
        }
    }

    /// The states received for a rule, in order.
    fn received(&self, rule: &str) -> Vec<String> {
        let shared = self.0.lock().unwrap();
        let of = shared.received.iter().filter(|(of, ..)| of == rule);
        of.map(|(.., state)| state.clone()).collect()
    }
}

fn receiver(name: &str, kind: ReceiverKind, url: String) -> AlertReceiver {
    let name = Name::new(name).unwrap();
    AlertReceiver {
        name,
        kind,
        url,
        bearer_token: None,
        client_files: None,
        ca_pem: None,
        min_severity: Severity::Info,
        failure: Arc::default(),
    }
}

async fn set_rule(client: &Client, name: &str, rule: v1::AlertRule) {
    let mutation = client.new_mutation().await.unwrap();
    let request = v1::SetAlertRuleRequest {
        etag: 0,
        create_only: false,
        mutation,
        alert_rule: name.to_owned(),
        rule: Some(rule),
    };
    let call = client.call(request, async |channel, request| {
        AlertsClient::new(channel).set_alert_rule(request).await
    });
    call.await.unwrap();
}

async fn delete_rule(client: &Client, name: &str) {
    let mutation = client.new_mutation().await.unwrap();
    let request = v1::DeleteAlertRuleRequest { mutation, alert_rule: name.to_owned() };
    let call = client.call(request, async |channel, request| {
        AlertsClient::new(channel).delete_alert_rule(request).await
    });
    call.await.unwrap();
}

async fn alerts(client: &Client, rule: &str) -> Vec<v1::Alert> {
    let page = Some(v1::Page { filter: format!("rule={rule}"), ..Default::default() });
    let request = v1::ListAlertsRequest { page, freshness: None };
    let call = client.call(request, async |channel, request| {
        AlertsClient::new(channel).list_alerts(request).await
    });
    call.await.unwrap().alerts
}

async fn notifications(client: &Client) -> Vec<v1::Operation> {
    let page = Some(v1::Page { filter: "kind=notify".to_owned(), ..Default::default() });
    let request = v1::ListOperationsRequest { page, ..Default::default() };
    let call = client.call(request, async |channel, request| {
        OperationsClient::new(channel).list_operations(request).await
    });
    call.await.unwrap().operations
}

/// Debian's Alertmanager.
struct Alertmanager {
    process: Child,
    address: String,
}

impl Drop for Alertmanager {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

impl Alertmanager {
    fn start(directory: &Path) -> Alertmanager {
        std::fs::write(
            directory.join("alertmanager.yml"),
            "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n",
        )
        .unwrap();
        let address = free_address();
        let process = Command::new("prometheus-alertmanager")
            .current_dir(directory)
            .args(["--config.file=alertmanager.yml", "--storage.path=told", "--log.level=warn"])
            .args([&format!("--web.listen-address={address}"), "--cluster.listen-address="])
            .stdout(Stdio::null())
            .stderr(std::fs::File::create(directory.join("alertmanager.log")).unwrap())
            .spawn()
            .unwrap();
        Alertmanager { process, address }
    }

    /// The active alerts; empty while Alertmanager is not listening.
    async fn firing(&self) -> Vec<Value> {
        let Ok(mut connection) = TcpStream::connect(&self.address).await else { return Vec::new() };
        let request = "GET /api/v2/alerts?active=true HTTP/1.0\r\n\r\n";
        connection.write_all(request.as_bytes()).await.unwrap();
        let mut response = String::new();
        connection.read_to_string(&mut response).await.unwrap();
        let (_, body) = response.split_once("\r\n\r\n").unwrap();
        serde_json::from_str(body).unwrap()
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long: waits for a real Alertmanager"]
async fn a_stopped_guest_is_an_alert_in_alertmanager_until_it_runs_again() {
    let directory = tempfile::tempdir().unwrap();
    let alertmanager = Alertmanager::start(directory.path());
    let (hook, url) = Webhook::start().await;
    let receivers = vec![
        receiver("people", ReceiverKind::Alertmanager, format!("http://{}", alertmanager.address)),
        receiver("chat", ReceiverKind::Webhook, url),
    ];
    let lab = Lab::start_with_receivers(1, 1, receivers).await;
    let client = lab.client();
    lab.create_image("tiny").await;
    let labels = [("role".to_owned(), "db".to_owned())];
    let db = v1::VmSpec { labels: labels.clone().into(), ..spec() };
    let created = create_vm(&client, "db", db).await.unwrap();
    client.wait(&created.operation, LIMIT, |_| ()).await.unwrap();
    // Fires for each VM with the label role=db that does not run (the signal is 0).
    let rule = v1::AlertRule {
        signal: "vm-running".to_owned(),
        test: "below".to_owned(),
        value: 1,
        labels: labels.into(),
        severity: "critical".to_owned(),
        summary: "a database does not run".to_owned(),
        ..Default::default()
    };
    set_rule(&client, "db-down", rule).await;
    request_vm_action(&client, Kind::Kill, "db", "").await.unwrap();
    until("the alert", async || !alertmanager.firing().await.is_empty()).await;
    let firing = alertmanager.firing().await;
    let labels = &firing[0]["labels"];
    let expected = serde_json::json!({
        "alertname": "db-down", "severity": "critical", "cluster": "dev", "vm": "db", "project": "default",
    });
    assert_eq!((firing.len(), labels), (1, &expected), "{firing:?}");
    let runbook = firing[0]["annotations"]["runbook_url"].as_str().unwrap();
    assert!(runbook.ends_with("/docs/operations/alerts.md"), "{runbook}");
    let annotations = serde_json::json!({
        "summary": "a database does not run", "value": "0", "runbook_url": runbook,
    });
    assert_eq!(firing[0]["annotations"], annotations);
    until("the notification", async || {
        alerts(&client, "db-down").await.first().is_some_and(|alert| alert.told == "firing")
    })
    .await;

    request_vm_action(&client, Kind::Start, "db", "").await.unwrap();
    until("the resolution", async || alertmanager.firing().await.is_empty()).await;
    until("the notification of the resolution", async || {
        alerts(&client, "db-down").await.first().is_some_and(|alert| alert.told == "nothing")
    })
    .await;
    assert_eq!(hook.received("db-down"), ["firing", "resolved"]);
    assert!(
        notifications(&client)
            .await
            .iter()
            .all(|notification| notification.message == "notified people, chat")
    );
    lab.cluster.stop().await;
}

/// docs/operations/alerts.md has a row for each rule of a new cluster.
#[tokio::test(flavor = "multi_thread")]
async fn default_rules_are_documented() {
    let page = std::fs::read_to_string(concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../docs/operations/alerts.md"
    ));
    let page = page.unwrap();
    let lab = Lab::start(1, 1, 0).await;
    let request = v1::ListAlertRulesRequest::default();
    let client = lab.client();
    let call = client.call(request, async |channel, request| {
        AlertsClient::new(channel).list_alert_rules(request).await
    });
    let rules = call.await.unwrap().alert_rules;
    assert_eq!(rules.len(), 50);
    for rule in rules {
        assert!(
            page.contains(&format!("| `{}` |", rule.name)),
            "docs/operations/alerts.md lacks {}",
            rule.name
        );
    }
    lab.cluster.stop().await;
}

/// Injects faults into notifications: the receiver refuses, loses its response or hangs, or the leader is lost.
pub async fn inject_faults(tally: &Arc<FaultTally>) {
    let (hook, url) = Webhook::start().await;
    // A healthy receiver, which is notified after the faulty one.
    let (healthy, healthy_url) = Webhook::start().await;
    let receivers = vec![
        receiver("chat", ReceiverKind::Webhook, url),
        receiver("log", ReceiverKind::Webhook, healthy_url),
    ];
    let mut lab = Lab::start_with_receivers(NODES, 1, receivers).await;
    lab.await_voters(NODES).await;
    let client = lab.client();
    // Three voters can never tolerate the loss of 100.
    let always_firing = || v1::AlertRule {
        signal: "losable-voters".to_owned(),
        test: "below".to_owned(),
        value: 100,
        ..Default::default()
    };
    let notified = async |rule: &str, expected: &str| {
        until(&format!("{rule}: {expected}"), async || {
            alerts(&client, rule).await.first().is_some_and(|alert| alert.told == expected)
        })
        .await;
    };
    // The fault for the first notification, and the states that the faulty webhook records. It does not record a
    // refused notification; one that it does not acknowledge is recorded and sent again.
    for (fault, received) in [
        (Fault::Fails, ["firing", "resolved"].as_slice()),
        (Fault::ResponseLost, &["firing", "firing", "resolved"]),
        (Fault::Holds, &["firing", "firing", "resolved"]),
    ] {
        // A distinct name for each case: rule-2, rule-3, rule-4.
        let rule = format!("rule-{}", received.len() + usize::from(fault == Fault::Holds));
        hook.0.lock().unwrap().faults.insert(rule.clone(), fault);
        set_rule(&client, &rule, always_firing()).await;
        notified(&rule, "firing").await;
        delete_rule(&client, &rule).await;
        notified(&rule, "nothing").await;
        assert_eq!(hook.received(&rule), received, "{fault:?}");
        assert_eq!(healthy.received(&rule), ["firing", "resolved"], "{fault:?}: notified once");
        tally.record("notify", "tell".to_owned(), &format!("{fault:?}"));
    }
    assert_eq!(hook.0.lock().unwrap().injected_count, 3);

    // The new leader does not know that the notification was sent, and repeats it.
    hook.0.lock().unwrap().has_held_call = false;
    hook.0.lock().unwrap().faults.insert("lost".to_owned(), Fault::Holds);
    set_rule(&client, "lost", always_firing()).await;
    until("the notification", async || hook.0.lock().unwrap().has_held_call).await;
    let leader = lab.leader().await;
    lab.cluster.stop_node(leader).await;
    notified("lost", "firing").await;
    delete_rule(&client, "lost").await;
    notified("lost", "nothing").await;
    assert_eq!(hook.received("lost"), ["firing", "firing", "resolved"]);
    tally.record("notify", "tell".to_owned(), "leader lost");
    assert_eq!(
        healthy.received("lost"),
        ["firing", "resolved"],
        "the first leader never notified it"
    );
    lab.cluster.stop().await;
}
