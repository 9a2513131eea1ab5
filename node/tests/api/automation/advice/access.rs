//! Roles, the isolation of projects, and REST, with advice that exists. REST calls go to the second node.

use http::{Method, StatusCode};
use serde_json::{Value, json};

use super::{advise, json, next_month, start_nodes};
use crate::{
    call::{list, ok},
    harness::Lab,
    openapi,
    shell::Shell,
    transports::rest_as,
};

/// A shell with a new credential, which is cluster-wide if `project` is empty.
pub(super) async fn shell_as(lab: &Lab, project: &str, role: &str, name: &str) -> Shell {
    let (shell, mut access) = (Shell::new(lab), lab.cluster.access.clone());
    access.bearer = lab.credential(project, role, name).await.bearer;
    shell.write("access.json", &serde_json::to_string(&access).unwrap());
    shell
}

#[tokio::test(flavor = "multi_thread")]
async fn project_sees_and_changes_only_its_own_advice() {
    let (lab, admin) = start_nodes(2, "advice-of-two-projects").await;
    admin.ok("project create blue --rent cloud=0.05/h,1.00/h");
    advise(&admin, &["web -p blue", "xenon-1", "xenon-2"]);
    admin.check(&[("advice list", 0, "PROJECT"), ("advice apply 3", 0, "")]);
    let viewer = shell_as(&lab, "blue", "viewer", "looker").await;
    let operator = shell_as(&lab, "blue", "operator", "doer").await;
    let owner = shell_as(&lab, "blue", "admin", "owner").await;
    for shell in [&viewer, &operator, &owner] {
        for (verb, id) in [("get", "2"), ("apply", "2"), ("dismiss", "2"), ("undo", "3")] {
            let [foreign, missing] = [id, "99"].map(|id| shell.run(&format!("advice {verb} {id}")));
            assert_eq!((foreign.code, foreign.err.replace(id, "99")), (Some(4), missing.err));
        }
        for line in ["advice list --all", "advice list -p -", "advice savings", "event list"] {
            assert!(!json(shell, line).to_string().contains("xenon"), "{line}");
        }
        assert_eq!(json(shell, "advice savings")["savedMicros"], Value::Null);
        shell.check(&[
            ("advice list", 0, "saves 4.38 of at most 4.38 USD"),
            ("advice list", 0, "note: 1 VM gets"),
            ("advice list -p default", 4, "there is no project default"),
            ("advice savings -p default", 4, "there is no project default"),
            ("advice refresh", 6, ""),
            ("commitment list", 6, ""),
            ("project update blue --advice apply", 6, ""),
        ]);
    }
    // The CLI reads advice before it changes it; other clients need not.
    let (_, bearer) = lab.client_in("blue", "admin", "script").await;
    for path in ["/v1/advice/2:apply", "/v1/advice/2:dismiss", "/v1/advice/3:undo"] {
        let (status, _) = rest_as(&lab, &bearer, Method::POST, path, Some(json!({}))).await;
        assert_eq!(status, StatusCode::NOT_FOUND, "{path}");
    }
    viewer.check(&[("advice apply 1", 6, ""), ("advice dismiss 1", 6, "")]);
    operator.check(&[("advice apply 1", 0, "applied"), ("advice savings", 0, "web")]);
    viewer.check(&[("advice undo 1", 6, "")]);
    operator.ok("advice undo 1");

    // A later project with the same name inherits nothing.
    for line in ["vm delete web -p blue", "project delete blue", "project create blue"] {
        admin.ok(line);
    }
    assert_eq!(json(&admin, "advice list --all -p blue"), json!([]));
    assert_eq!(json(&admin, "advice savings -p blue")["savings"], Value::Null);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn rest_follows_the_schema_and_a_retry_applies_once() {
    let (lab, shell) = start_nodes(2, "advice-over-rest").await;
    advise(&shell, &["a", "b", "c"]);
    let (client, mut token, mut ids) = (lab.client(), json!(""), Vec::new());
    while !token.is_null() {
        let page =
            ok(&client, "ListAdvice", json!({"page": {"pageSize": 2, "pageToken": token}})).await;
        assert_eq!(page["savesMicrosPerMonth"], "13140000");
        ids.extend(list(&page["advice"]).iter().map(|row| row["id"].clone()));
        token = page["nextPageToken"].clone();
    }
    assert_eq!(ids, ["1", "2", "3"]);
    let once = json!({"mutation": client.new_mutation().await.unwrap()});
    let terms = json!({"vcpus": 4, "until": next_month() + "T00:00:00Z"});
    let commitment = "/v1/commitments/cloud/sim-2/large";
    // The request, the type of its response, and a part of the response.
    for (method, path, body, schema, part) in [
        (Method::POST, "/v1/advice/1:apply", Some(once.clone()), "Outcome", "advice"),
        (Method::POST, "/v1/advice/1:apply", Some(once), "Outcome", "advice"),
        (Method::POST, "/v1/advice/2:dismiss", Some(json!({})), "Outcome", "advice"),
        (Method::GET, "/v1/advice/2", None, "Advice", "dismissed"),
        (Method::GET, "/v1/advice?all=true", None, "ListAdviceResponse", "dismissed"),
        (Method::GET, "/v1/savings", None, "ListSavingsResponse", "medium-2"),
        (Method::PUT, commitment, Some(terms), "Outcome", "cloud/sim-2/large"),
        (Method::GET, "/v1/commitments", None, "ListCommitmentsResponse", "cloud/sim-2/large"),
        (Method::DELETE, commitment, None, "Outcome", "cloud/sim-2/large"),
    ] {
        let (status, response) =
            rest_as(&lab, &lab.cluster.access.bearer, method, path, body).await;
        assert!(
            status == StatusCode::OK && response.to_string().contains(part),
            "{path}: {response}"
        );
        openapi::check(schema, &response);
    }
    lab.cluster.stop().await;
}
