//! Request digests are stored. If one changed, a retry that spans an upgrade would be refused.
//!
//! The cluster remembers each request's id, digest (a hash of its content) and outcome. A retry gets that outcome only
//! if its digest is the same. The test stores a released digest with an unrelated command, then sends the real request
//! under the same id. `Lab::start(1, 1, 0)` is an in-process cluster with one node.

use domain::{
    envelope::{Command, Request},
    id::Digest,
    name::Name,
    principal::Principal,
    project::ProjectCommand,
};
use http::Method;
use serde_json::{Value, json};

use crate::{harness::Lab, transports::rest_at};

/// Path, body and the digest that released versions compute: a generated message, then each hand-written one.
const RELEASED: &[(&str, &str, &str)] = &[
    (
        "/v1/projects",
        r#"{"name": "red"}"#,
        "2131a728329e8c4701da941fb39d7e3b55f85e903fc46967b0454aadd766c96a",
    ),
    (
        "/v1/projects/default/vms/web:start",
        "{}",
        "faffa7a5ffd594518a22f46c5158347c64b8a983ca67c797d772788db2f7220e",
    ),
    (
        "/v1/operations/op:cancel",
        "{}",
        "0d252c3a9f30d32631184adaa83808512f5da39896e2e575d5f40dd37ead826b",
    ),
    (
        "/v1/hosts/h1:cordon",
        "{}",
        "d1d0d210de837b6d328b5526e3f276f771dd02c3e2a9182a0b770d0cbed29082",
    ),
    (
        "/v1/projects/default/locks/deploy:renew",
        r#"{"fence": 7}"#,
        "ae7ae87435d48e8ef4adaebfa7362428392ae460b531b30a4468c575a13c80ed",
    ),
];

#[tokio::test(flavor = "multi_thread")]
async fn retries_match_the_digests_of_released_versions() {
    let lab = Lab::start(1, 1, 0).await;
    let store = &lab.cluster.daemons[0].as_ref().unwrap().store;
    let (_, session) = rest_at(&lab, 0, Method::GET, "/v1/session", None).await;
    let admin = Principal::Credential(session["credentialId"].as_str().unwrap().parse().unwrap());
    for (number, (path, body, digest)) in RELEASED.iter().enumerate() {
        // The first attempt, with the released digest. Only its id, digest and outcome are remembered.
        let id = uuid::Uuid::now_v7().to_string();
        let first = Request {
            id: id.parse().unwrap(),
            digest: Digest::from_hex(digest).unwrap(),
            since: None,
        };
        let name = Name::new(&format!("p{number}")).unwrap();
        let command = Command::Project(ProjectCommand::Create { name });
        let outcome = store.propose(admin.clone(), Some(first), command).await.unwrap();

        let mut body: Value = serde_json::from_str(body).unwrap();
        body["mutation"] = json!({"requestId": id});
        let (_, retried) = rest_at(&lab, 0, Method::POST, path, Some(body)).await;
        // The retry gets the stored outcome, so today's digest equals the released one.
        assert_eq!(retried["object"], outcome.object, "{path}: {retried}");
    }
    lab.cluster.stop().await;
}
