//! Nodes log JSON objects with the fields in docs/operations/logging.md, and no secret at any level.

use std::collections::BTreeSet;

use client::{
    Client, Options,
    v1::{self, credentials_client::CredentialsClient, tokens_client::TokensClient},
};
use eventually::{LIMIT, Wait};
use novacron_lab::{Cluster, ClusterOptions, Hosts, status};
use serde_json::Value;

use crate::harness::{await_phase, create, create_simulated_image, options, spec, start};

const USER_DATA: &str = "#cloud-config\npassword: hunter2\n";

/// The expected lines about operations. Words: service, operation, phase, status, and the target host's driver.
const EXPECTED: [&str; 3] = [
    "vm-operations create prepare running simulator",
    "vm-operations create start done simulator",
    "vm-operations stop shut_down done simulator",
];

#[tokio::test(flavor = "multi_thread")]
async fn log_lines_are_json_without_secrets() {
    if !novacron_lab::isolate_test() {
        return;
    }
    let options = ClusterOptions { json_log: Some("trace"), ..options(Hosts::Simulated) };
    let cluster = start(options).await;
    cluster.await_voters(3).await.unwrap();
    let client = cluster.client().unwrap();
    create_simulated_image(&client).await;
    // Create secrets of every kind, and use credentials.
    let vm = v1::VmSpec { user_data: USER_DATA.to_owned(), ..spec("none") };
    create(&client, "web", vm).await.unwrap();
    await_phase(&client, "web", "running").await;
    cluster.novacron(0, &["vm", "stop", "web"]).unwrap();
    let mutation = client.new_mutation().await.unwrap();
    let request = v1::CreateTokenRequest { mutation, ..Default::default() };
    let token = client.call(request, async |channel, request| {
        TokensClient::new(channel).create_token(request).await
    });
    let token = token.await.unwrap().token;
    let request = v1::CreateCredentialRequest {
        mutation: client.new_mutation().await.unwrap(),
        name: "reader".to_owned(),
        role: "viewer".to_owned(),
        project: "-".to_owned(),
        ..Default::default()
    };
    let made = client.call(request, async |channel, request| {
        CredentialsClient::new(channel).create_credential(request).await
    });
    let bearer = made.await.unwrap().bearer;
    let access = cluster.access.clone();
    let reader = Client::new(Options {
        endpoints: access.endpoints,
        ca_pem: access.authority,
        server_name: access.server_name,
        bearer: bearer.clone(),
        deadline: LIMIT,
        traceparent: None,
    });
    status(&reader.unwrap()).await.unwrap();
    // The secret of a token or credential is the part after its last dot.
    let last = |text: &str| text.rsplit('.').next().unwrap().to_owned();
    let admin = last(&cluster.access.bearer);
    let secrets = ["hunter2".to_owned(), last(&token), last(&bearer), admin];
    // An operation is logged a moment after it has ended.
    let wait = Wait::start();
    loop {
        let logged_operations = logged_operations(&cluster, &secrets);
        let missing = EXPECTED.iter().find(|expected| !logged_operations.contains(**expected));
        let Some(missing) = missing else { break };
        wait.pause(format!("{missing:?} is not among {logged_operations:?}")).await;
    }
}

/// Returns the summaries of the operations logged so far, and checks that no line has a secret.
fn logged_operations(cluster: &Cluster, secrets: &[String]) -> BTreeSet<String> {
    let mut logged_operations = BTreeSet::new();
    for node in 0..3 {
        // The last line may be half written.
        for line in cluster.log(node).split_inclusive('\n').filter(|line| line.ends_with('\n')) {
            for secret in secrets {
                assert!(!line.contains(secret.as_str()), "a secret is logged: {line}");
            }
            let line: Value = serde_json::from_str(line).unwrap_or_else(|_| panic!("{line}"));
            // Libraries may log without a message.
            let ours = line["target"].as_str().is_some_and(|target| target.starts_with("novacron"));
            for field in ["timestamp", "level", "target", "message"] {
                assert!(
                    line[field].is_string() || !ours && field == "message",
                    "no {field}: {line}"
                );
            }
            if line["message"] == "operation" {
                logged_operations.insert(summarize(&line));
            }
        }
    }
    logged_operations
}

/// Summarizes a log line about an operation.
fn summarize(line: &Value) -> String {
    let text = |field: &str| line[field].as_str().unwrap_or_else(|| panic!("no {field}: {line}"));
    assert!(line["duration_ms"].is_u64(), "{line}");
    assert!(text("operation_id").len() == 36 && text("vm_id").len() == 36, "{line}");
    assert!(text("node").starts_with('n'), "{line}");
    let (service, operation, status) = (text("service"), text("operation"), text("status"));
    // These operations have no source host.
    assert!(line["source_provider"].is_null(), "{line}");
    let phase = line["phase"].as_str().unwrap_or("none");
    let host = line["dest_provider"].as_str().unwrap_or("nowhere");
    format!("{service} {operation} {phase} {status} {host}")
}
