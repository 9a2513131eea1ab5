//! The API as a client uses it with only curl and the manual.

use domain::{
    envelope::{Command, Envelope},
    limit::REQUEST_WINDOW_MS,
    name::Name,
    project::ProjectCommand,
};
use http::Method;
use serde_json::{Value, json};

use crate::{
    call::number,
    harness::Lab,
    shell::Shell,
    transports::{rest, rest_at, watch},
};

/// A cluster that has forgotten any request refuses those that it cannot date.
#[tokio::test(flavor = "multi_thread")]
async fn request_id_alone_is_accepted_by_an_old_cluster() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let store = &lab.cluster.daemons[0].as_ref().unwrap().store;
    let before = store.view().state.clone();
    let mutation = json!({"requestId": uuid::Uuid::now_v7().to_string()});
    let body = json!({"name": "x", "mutation": mutation});
    let post = || rest_at(&lab, 0, Method::POST, "/v1/images", Some(body.clone()));
    assert_eq!(post().await, post().await);
    // Replay the request on the earlier state, after its window.
    let state = store.view().state.clone();
    let event = state.events.iter().rfind(|event| event.request.is_some()).unwrap();
    let name = Name::new("late").unwrap();
    let envelope = Envelope {
        at_ms: before.now_ms + 2 * REQUEST_WINDOW_MS,
        wall_ms: event.wall_ms,
        principal: event.principal.clone(),
        request: event.request.clone(),
        origin: None,
        trace: None,
        command: Command::Project(ProjectCommand::Create { name }),
    };
    let late = before.apply(before.index + 1, envelope);
    assert!(late.state.requests.floor() > 0 && late.reply.is_ok(), "{:?}", late.reply);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn watch_refuses_an_unknown_kind_and_takes_both_spellings() {
    let lab = Lab::start(2, 1, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    let created = shell.ok("vm-group create web --image tiny --min 0 --max 1 -o json").out;
    let created: Value = serde_json::from_str(&created).unwrap();
    let since = number(&created["revision"]) - 1;
    for (kind, status, part) in [
        ("vm-group", 200, "vm group"),
        ("vm%20group", 200, "vm group"),
        ("nonsense", 400, "is not a kind"),
    ] {
        let path = format!("/v1/events:watch?kinds={kind}&sinceRevision={since}");
        let (found, body) = match status {
            200 => watch(&lab, &path, 1).await,
            _ => rest(&lab, Method::GET, &path, None).await,
        };
        assert!(found == status && body.to_string().contains(part), "{kind}: {found} {body}");
    }
    shell.check(&[(&format!("vm-group get {}", created["object"].as_str().unwrap()), 0, "web")]);
    lab.cluster.stop().await;
}
