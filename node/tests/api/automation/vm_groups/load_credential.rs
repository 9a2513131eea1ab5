//! A credential with `only` posts the load of its group, and can do nothing else that needs a credential.

use http::{Method, StatusCode};
use novacron::dev::Access;
use proto::Needs;
use serde_json::json;
use tonic::Code;

use super::group;
use crate::{
    call::{Call, Reply, check_refusals, ok},
    harness::{Lab, client},
    identity::isolation::{Caller, Target, methods, project},
    transports::rest_as,
};

#[tokio::test(flavor = "multi_thread")]
async fn every_other_call_and_route_is_refused() {
    let lab = Lab::start_with_networks(2, 2).await;
    lab.await_voters(2).await;
    lab.create_image("tiny").await;
    let admin = lab.client();
    project(&admin, "shop").await;
    for (project, name) in [("shop", "web"), ("shop", "other"), ("default", "web")] {
        ok(&admin, "CreateVmGroup", group(project, name, &json!({}))).await;
    }
    let request = json!({"name": "queue", "project": "shop", "only": "load:web"});
    let bearer =
        ok(&admin, "CreateCredential", request).await["bearer"].as_str().unwrap().to_owned();
    // The node that applies the revocation below.
    let endpoints = lab.cluster.access.endpoints[..1].to_vec();
    let access = Access { endpoints, ..lab.cluster.access.clone() };
    let (admin, client) = (client(&access), client(&Access { bearer: bearer.clone(), ..access }));
    let queue = Caller { role: "load:web".to_owned(), client, bearer };

    let (target, mut refusals) = (Target::named("shop", "web"), 0);
    for method in methods() {
        let name = format!("{}/{}", method.parent_service().name(), method.name());
        // The other calls are open to everyone, or carry their own secret.
        if !matches!(proto::Method::named(&name).unwrap().needs, Needs::Role(..)) {
            continue;
        }
        let mut replies = queue.responses(&lab, &method, &target).await;
        if let Some(call) = Call::from_method(&method).filter(|_| method.is_server_streaming()) {
            replies.push(
                call.over_rest(&lab, &queue.bearer, &target.message(&method.input())).await.1,
            );
        }
        assert!(!replies.is_empty(), "{name}");
        for reply in replies {
            if name == "VmGroups/PostVmGroupLoad" {
                assert_eq!(reply, Reply::Done(json!({})));
                continue;
            }
            let is_denied = matches!(&reply, Reply::Refused { code, message, .. }
                if *code == Code::PermissionDenied as i64 && message.contains("load of VM group web"));
            assert!(is_denied, "{name}: {reply:?}");
            refusals += 1;
        }
    }
    println!("{refusals} requests were refused");
    for (verb, path) in [
        (Method::GET, "/v1/prometheus/sd?of=vms"),
        (Method::GET, "/v1/projects/shop/vm-groups/web:load"),
        (Method::GET, "/v1/unknown"),
        (Method::POST, "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo"),
    ] {
        let (status, body) = rest_as(&lab, &queue.bearer, verb, path, None).await;
        assert_eq!(status, StatusCode::FORBIDDEN, "{path}: {body}");
    }

    let post = |project: &str, name: &str, part| {
        ("PostVmGroupLoad", json!({"project": project, "vmGroup": name, "load": 1}), part)
    };
    let cases = [
        ("CreateSession", json!({"secret": queue.bearer}), "PERMISSION_DENIED"),
        post("shop", "other", "PERMISSION_DENIED"),
        post("shop", "none", "PERMISSION_DENIED"),
        post("default", "web", "there is no project default"),
    ];
    check_refusals(&queue.client, &cases).await;
    ok(&admin, "RevokeCredential", json!({"project": "shop", "credential": "queue"})).await;
    ok(&admin, "ListCredentials", json!({})).await;
    check_refusals(&queue.client, &[post("shop", "web", "the credential was revoked")]).await;
    lab.cluster.stop().await;
}
