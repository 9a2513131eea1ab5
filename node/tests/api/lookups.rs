//! Search, events of one object, and the messages for a misspelt project, filter or certificate authority.
//!
//! `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts and no driver failures.

use std::time::Duration;

use client::v1;
use eventually::until;
use http::Method;
use novacron::dev::Access;
use serde_json::{Value, json};

use crate::{
    compute::vm_changes::{change, get},
    harness::{Lab, client, create_vm, get_vm, spec, wait_done},
    shell::Shell,
    transports::{rest_as, rest_at},
};

/// Describes each hit as `KIND NAME FIELD`.
fn hits(response: &Value) -> Vec<String> {
    let describe = |hit: &Value| {
        let parts = ["kind", "name", "field"].map(|field| hit[field].as_str().unwrap_or_default());
        parts.join(" ").trim_end().to_owned()
    };
    response["hits"].as_array().into_iter().flatten().map(describe).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn search_finds_what_the_caller_may_see_by_any_field() {
    let lab = Lab::start(2, 1, 0).await;
    lab.await_voters(2).await;
    lab.create_image("tiny").await;
    let admin = lab.client();
    let spec = v1::VmSpec {
        nics: vec![v1::Nic { network: "nat".to_owned(), ..Default::default() }],
        labels: [("tier".to_owned(), "Gold".to_owned())].into(),
        description: "Takes orders.\nAsk Zoë.".to_owned(),
        ..spec()
    };
    wait_done(&admin, &create_vm(&admin, "shop-web", spec).await.unwrap()).await;
    let snapshots = "/v1/projects/default/vms/shop-web/snapshots";
    change(&lab, Method::POST, snapshots, json!({"name": "pre-upgrade"})).await;
    change(&lab, Method::PATCH, "/v1/hosts/host-0001", json!({"description": "Upstairs"})).await;
    change(&lab, Method::POST, "/v1/projects", json!({"name": "red"})).await;
    until("the address", async || !get_vm(&admin, "shop-web").await.unwrap().addresses.is_empty())
        .await;
    let vm = get_vm(&admin, "shop-web").await.unwrap();
    let (_, outsider) = lab.client_in("red", "admin", "outsider").await;
    // A search reads the node's own state. This read waits until that is current.
    get(&lab, "/v1/projects").await;
    for (text, expected) in [
        ("shop", "vm shop-web"),
        ("p-web", "vm shop-web"),
        (vm.id.as_str(), "vm shop-web"),
        (vm.addresses[0].as_str(), "vm shop-web address"),
        (vm.macs[0].to_uppercase().as_str(), "vm shop-web mac"),
        ("tier%3Dgold", "vm shop-web label"),
        ("zo%C3%AB", "vm shop-web description"),
        ("pre-up", "snapshot pre-upgrade"),
        ("upstairs", "host host-0001 description"),
        ("oters-max", "setting voters-max"),
    ] {
        let path = format!("/v1/search?q={text}&anywhere=true");
        assert_eq!(hits(&get(&lab, &path).await), [expected], "{text}");
        let (status, hidden) = rest_as(&lab, &outsider, Method::GET, &path, None).await;
        assert!(status.is_success() && hits(&hidden).is_empty(), "{text}: {hidden}");
    }
    let line = &get(&lab, "/v1/search?q=ask%20zo&anywhere=true").await["hits"][0]["value"];
    assert_eq!(line, "Ask Zoë.");
    assert!(hits(&get(&lab, "/v1/search?q=p-web").await).is_empty(), "only with `anywhere`");
    lab.cluster.stop().await;
}

fn changes(response: &Value) -> Vec<&Value> {
    let events = response["events"].as_array().into_iter().flatten();
    events.flat_map(|event| event["changes"].as_array().unwrap()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn events_of_one_vm_show_it_before_each_change() {
    let lab = Lab::start(2, 1, 0).await;
    lab.await_voters(2).await;
    lab.create_image("tiny").await;
    let vms = "/v1/projects/default/vms";
    let sized =
        |mib: u32| json!({"vcpus": 1, "memoryMib": mib, "image": "tiny", "userData": "#!s3cret"});
    let created = change(&lab, Method::POST, vms, json!({"name": "web", "spec": sized(64)})).await;
    change(&lab, Method::POST, vms, json!({"name": "other", "spec": sized(64)})).await;
    let web = format!("{vms}/web");
    let updated = change(&lab, Method::PATCH, &web, json!({"spec": sized(96)})).await;
    change(&lab, Method::POST, &format!("{web}:rename"), json!({"newName": "www"})).await;
    Shell::new(&lab).ok("vm delete www --yes");

    let path = format!("/v1/events?before=true&object={}", created["object"].as_str().unwrap());
    let all = get(&lab, &path).await;
    assert!(changes(&all).iter().all(|change| change["name"] != "other"), "{all}");
    assert!(changes(&all).iter().any(|change| change["kind"] == "operation"), "{all}");
    let of_vm: Vec<&Value> = changes(&all).into_iter().filter(|it| it["kind"] == "vm").collect();
    assert_eq!((&of_vm[0]["verb"], &of_vm[0]["vmBefore"]), (&json!("created"), &Value::Null));
    for pair in of_vm.windows(2) {
        assert_eq!(pair[0]["vm"], pair[1]["vmBefore"]);
    }
    let deletion = of_vm.last().unwrap();
    assert_eq!(
        (&deletion["deleted"], &deletion["vmBefore"]["name"]),
        (&json!(true), &json!("www"))
    );

    // The previous event need not be in the response.
    let revision = updated["revision"].as_str().unwrap();
    let one = get(&lab, &format!("{path}&untilRevision={revision}&limit=1")).await;
    let update = changes(&one).into_iter().find(|change| change["kind"] == "vm").unwrap();
    let memory = ["vmBefore", "vm"].map(|side| update[side]["spec"]["memoryMib"].as_u64());
    assert_eq!(memory, [Some(64), Some(96)]);

    let at = one["events"][0]["at"].as_str().unwrap();
    let period = get(&lab, &format!("{path}&since={at}&until={at}")).await;
    let events = period["events"].as_array().unwrap();
    assert!(!events.is_empty() && events.iter().all(|event| event["at"] == at), "{period}");
    assert!(changes(&get(&lab, &format!("{path}&project=red")).await).is_empty());

    let (_, viewer) = lab.client_as("viewer", "looker").await;
    let (_, redacted) = rest_as(&lab, &viewer, Method::GET, &path, None).await;
    let redacted = redacted.to_string();
    assert!(redacted.contains("vmBefore") && !redacted.contains("s3cret"), "{redacted}");
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn messages_name_the_real_cause() {
    let (lab, other) = tokio::join!(Lab::start(1, 1, 0), Lab::start(1, 1, 0));
    let shell = Shell::new(&lab);
    for (line, message) in [
        ("vm get web", "there is no VM web in project default"),
        ("vm get web -p rde", "there is no project rde"),
        ("vm list -p rde", "there is no project rde"),
        ("volume list -p rde", "there is no project rde"),
        ("vm list -l phase=runing", "did you mean \"running\"?"),
        ("vm list -l phse=running", "did you mean \"phase\"?"),
        ("volume list -l state=atached", "did you mean \"attached\"?"),
    ] {
        let output = shell.run(line);
        assert!(output.code != Some(0) && output.err.contains(message), "{line}: {}", output.err);
    }
    // Without `strict`, these lists are empty.
    for path in ["/v1/projects/rde/vms", "/v1/projects/default/vms?page.filter=phase%3Druning"] {
        let (status, response) = rest_at(&lab, 0, Method::GET, path, None).await;
        assert!(status.is_success(), "{path}: {response}");
    }
    // `doctor` would report a leader that has not heard from itself.
    let (_, cluster) = rest_at(&lab, 0, Method::GET, "/v1/cluster", None).await;
    assert_eq!(cluster["nodes"][0]["role"], "leader");
    assert_eq!(cluster["nodes"][0]["silentMs"], Value::Null);

    let authority = other.cluster.access.authority.clone();
    let outdated = client(&Access { authority, ..lab.cluster.access.clone() });
    let error = outdated.discover(Duration::from_secs(2)).await.unwrap_err();
    assert!(error.to_string().contains("its certificate is not trusted"), "{error}");
    assert!(error.certificate_remedy().unwrap().contains("new access file"));
    lab.cluster.stop().await;
    other.cluster.stop().await;
}
