//! Sign-in through an identity provider, in a browser and with the CLI, and emergency access.
//!
//! `MockIssuer` is a local OpenID Connect provider, known to the in-process cluster as `corp`. The group `ops` is
//! operator of the cluster, the group `red-team` is admin of project `red`, and user 7 (the claim `sub`) is viewer of
//! `default`. User 8 has no role of their own.

use std::{path::Path, process::Stdio};

use http::{Method, StatusCode};
use serde_json::{Value, json};
use tokio::{
    io::{AsyncBufReadExt, BufReader},
    process::Command,
};

use crate::{
    dashboard::{HttpResponse, fetch},
    harness::Lab,
    identity::secrets::create_key,
    identity_provider::{MockIssuer, SECRET},
    transports::{rest, rest_as},
};

/// A cluster with an issuer, and roles for two of its groups and one user.
async fn start() -> (Lab, MockIssuer) {
    let lab = Lab::start(2, 1, 0).await;
    lab.await_voters(2).await;
    let provider = MockIssuer::start().await;
    create_key(&lab.client(), 0).await.unwrap();
    let issuer = json!({
        // A trailing slash is tolerated.
        "name": "corp", "url": format!("{}/", provider.url), "clientId": "novacron", "clientSecret": SECRET,
    });
    let member = |who: &str, name: &str, role: &str, project: &str| json!({"issuer": "corp", who: name, "role": role, "project": project});
    for (path, body) in [
        ("/v1/issuers", issuer),
        ("/v1/projects", json!({"name": "red"})),
        ("/v1/members", member("group", "ops", "operator", "-")),
        ("/v1/members", member("group", "red-team", "admin", "red")),
        ("/v1/members", member("user", "7", "viewer", "default")),
    ] {
        let (status, response) = rest(&lab, Method::POST, path, Some(body)).await;
        assert_eq!(status, StatusCode::OK, "{path}: {response}");
    }
    (lab, provider)
}

/// Begins a browser sign-in at the first node. Returns the redirect URL and the cookie header.
async fn begin_sign_in(lab: &Lab, project: &str) -> (String, String) {
    let body = json!({"issuer": "corp", "origin": "https://n1:7400", "project": project});
    let response = fetch(lab, 0, (Method::POST, "/v1/session:begin"), "", Some(body)).await;
    assert_eq!(response.status, 200, "{}", response.json());
    let cookie = response.header("set-cookie").split(';').next().unwrap().to_owned();
    (response.json()["url"].as_str().unwrap().to_owned(), format!("cookie: {cookie}\r\n"))
}

/// Finishes the sign-in at the second node.
async fn finish_sign_in(lab: &Lab, cookie: &str, callback: &Value) -> HttpResponse {
    let call = (Method::POST, "/v1/session:finish");
    fetch(lab, 1, call, cookie, Some(callback.clone())).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_browser_signs_in_and_has_the_role_of_a_member() {
    let (lab, provider) = start().await;
    let (_, issuers) = rest_as(&lab, "", Method::GET, "/v1/session/issuers", None).await;
    assert_eq!(issuers, json!({"issuers": ["corp"]}));

    let mut session = String::new();
    // The token's claims, the chosen project, the status, and a part of the response.
    for (claims, project, status, part) in [
        (json!({"sub": "7"}), "", 200, r#""project":"default""#),
        (json!({"sub": "7", "groups": ["red-team"]}), "", 400, "choose one of default, red"),
        (json!({"sub": "7", "groups": ["red-team"]}), "red", 200, r#""role":"admin""#),
        (json!({"sub": "8"}), "", 403, "novacron member add --issuer corp --user 8"),
        (json!({"sub": "8", "group": ["ops"]}), "", 403, "corp sent no claim `groups`, only "),
        (json!({"sub": "8", "groups": ["/ops", "x"]}), "", 403, "the groups /ops, x, and none"),
        (json!({"sub": "8", "groups": [{"name": "ops"}]}), "", 403, "no names of groups"),
        (json!({"sub": "8", "_claim_names": {"groups": "src1"}}), "", 403, "there are too many"),
        // The userinfo endpoint fails.
        (json!({"sub": "8", "access_token": "a"}), "", 403, "/userinfo returned 503"),
        (json!({"sub": "7", "access_token": "a"}), "", 200, r#""role":"viewer""#),
        (json!({"sub": "7", "nonce": "n"}), "", 401, "another sign-in"),
        (json!({"sub": "7", "aud": "other"}), "", 401, "another client"),
        (json!({"sub": "7", "iss": "https://id.example"}), "", 401, "another issuer"),
        (json!({"sub": "8", "groups": ["x", "ops"]}), "", 200, r#""role":"operator""#),
    ] {
        let (url, cookie) = begin_sign_in(&lab, project).await;
        let callback = provider.authorize(&url, claims.clone());
        let response = finish_sign_in(&lab, &cookie, &callback).await;
        let text = String::from_utf8(response.body.clone()).unwrap();
        assert_eq!(response.status, status, "{claims}: {text}");
        assert!(text.contains(part), "{claims}: {text}");
        response.header("set-cookie").split(';').next().unwrap().clone_into(&mut session);
        // A code works only once.
        assert_eq!(finish_sign_in(&lab, &cookie, &callback).await.status, 401);
    }

    // A callback without the cookie, or with that of another sign-in, is refused.
    let (url, cookie) = begin_sign_in(&lab, "").await;
    let (_, other) = begin_sign_in(&lab, "").await;
    let callback = provider.authorize(&url, json!({"sub": "7"}));
    for wrong in ["", &other, "cookie: __Host-novacron-sign-in=x\r\n"] {
        assert_eq!(finish_sign_in(&lab, wrong, &callback).await.status, 401, "{wrong}");
    }
    assert_eq!(finish_sign_in(&lab, &cookie, &callback).await.status, 200);

    // Fetching keys is rate-limited, so not every token with an unknown key triggers it.
    let key_requests = provider.key_requests();
    provider.replace_key();
    for _ in 0..2 {
        let (url, cookie) = begin_sign_in(&lab, "").await;
        let response =
            finish_sign_in(&lab, &cookie, &provider.authorize(&url, json!({"sub": "7"}))).await;
        assert_eq!(response.status, 401);
        assert!(response.json()["message"].as_str().unwrap().contains("does not publish"));
    }
    assert_eq!(provider.key_requests(), key_requests);

    // A session survives an outage of the provider, and ends when its role is removed.
    provider.stop();
    // `session` is from the table's last row: user 8 in the group `ops`.
    let own = format!("cookie: {session}\r\n");
    let get = || fetch(&lab, 0, (Method::GET, "/v1/session"), &own, None);
    assert_eq!(get().await.json()["issuer"], "corp");
    let member = json!({"issuer": "corp", "group": "ops"});
    let (status, _) = rest(&lab, Method::POST, "/v1/members:remove", Some(member)).await;
    assert_eq!((status, get().await.status), (StatusCode::OK, 401));
    lab.cluster.stop().await;
}

/// Runs a command. Returns whether it succeeded, and its stderr.
async fn run(access: &Path, line: &str) -> (bool, String) {
    let output = command(access, line).output().await.unwrap();
    (output.status.success(), String::from_utf8(output.stderr).unwrap())
}

fn command(access: &Path, line: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_novacron"));
    command.args(line.split(' ')).env("NOVACRON_ACCESS", access).kill_on_drop(true);
    command.env("XDG_CONFIG_HOME", access.parent().unwrap()).stdin(Stdio::null());
    command
}

#[tokio::test(flavor = "multi_thread")]
async fn a_command_line_signs_in_and_out() {
    let (lab, provider) = start().await;
    let directory = tempfile::tempdir().unwrap();
    let [admin, users] = ["admin.json", "people.json"].map(|name| directory.path().join(name));
    std::fs::write(&admin, serde_json::to_vec(&lab.cluster.access).unwrap()).unwrap();
    let write = format!("issuer access {}", users.display());
    assert!(run(&admin, &write).await.0);
    // `login` does not overwrite a credential that could not be recovered.
    let (succeeded, stderr) = run(&admin, "login").await;
    assert!(!succeeded && stderr.contains("novacron issuer access"), "{stderr}");

    assert!(!run(&users, "vm list").await.0);
    let mut login = command(&users, "login --project red").stderr(Stdio::piped()).spawn().unwrap();
    let mut stderr = BufReader::new(login.stderr.take().unwrap()).lines();
    let first = stderr.next_line().await.unwrap().unwrap();
    assert!(first.contains("https://id.example/device") && first.contains("ABCD-EFGH"), "{first}");
    // The command keeps polling after a failed request.
    provider.fail_next_request();
    provider.confirm(json!({"sub": "7", "groups": ["red-team"], "preferred_username": "Ann"}));
    assert!(login.wait().await.unwrap().success());

    let access: Value = serde_json::from_slice(&std::fs::read(&users).unwrap()).unwrap();
    assert_eq!(access["project"], "red");
    let bearer = access["bearer"].as_str().unwrap();
    let (_, own) = rest_as(&lab, bearer, Method::GET, "/v1/session", None).await;
    assert!(own["credential"].as_str().unwrap().starts_with("ann-"), "{own}");
    assert!(run(&users, "vm list").await.0);
    assert!(run(&users, "logout").await.0);
    let (status, _) = rest_as(&lab, bearer, Method::GET, "/v1/session", None).await;
    assert_eq!(status, StatusCode::UNAUTHORIZED);
    assert!(!run(&users, "vm list").await.0);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn root_on_a_node_gets_emergency_access() {
    let lab = Lab::start(1, 1, 0).await;
    let directory = tempfile::tempdir().unwrap();
    let [file, out] = ["cluster.toml", "emergency.json"].map(|name| directory.path().join(name));
    let node = lab.directory().join("n1");
    let config = format!(
        "[cluster]\nname = \"c\"\n[node]\nname = \"n1\"\ndata_directory = \"{}\"\n\
         peer_address = \"127.0.0.1:1\"\napi_address = \"{}\"\n",
        node.display(),
        lab.cluster.access.endpoints[0],
    );
    std::fs::write(&file, config).unwrap();
    let (file, out) = (file.display(), out.display());
    let line = format!("node emergency-access --config {file} --access-out {out} --reason away");
    let (succeeded, stderr) = run(directory.path(), &line).await;
    assert!(succeeded, "{stderr}");
    // It does not overwrite an existing access file.
    let (succeeded, stderr) = run(directory.path(), &line).await;
    assert!(!succeeded && stderr.contains("exists already"), "{stderr}");
    let output = command(Path::new(&out.to_string()), "credential list -o json").output().await;
    let list: Value = serde_json::from_slice(&output.unwrap().stdout).unwrap();
    let found = list.as_array().unwrap().iter().find(|row| row["emergency"] == "away").unwrap();
    assert_eq!(found["role"], "admin");
    lab.cluster.stop().await;
}
