//! Territories, locations, the rules for places and the end of a VM, through the API.
//!
//! `Lab::start(1, 2, 0)` is an in-process cluster with one node and two simulated hosts. `host-0001` is in the USA.
//! `host-0002` is in Germany, under the agreement `hipaa`, and 2 ms from the location `office`.

use std::time::Duration;

use client::{Client, v1};
use eventually::until;
use serde_json::{Value, json};

use crate::{
    call::{check_refusals, list, ok},
    harness::{Lab, get_vm, wait_done},
    identity::isolation::project,
};

async fn start() -> (Lab, Client) {
    let lab = Lab::start(1, 2, 0).await;
    lab.create_image("tiny").await;
    let admin = lab.client();
    label(&admin, "host-0001", json!({"country": "US"})).await;
    label(&admin, "host-0002", json!({"country": "DE", "hipaa": "2999-12-31"})).await;
    let office = json!({"location": "office", "at": "50.1,-8.7", "ms": {"host-0002": 2}});
    ok(&admin, "SetLocation", office).await;
    (lab, admin)
}

async fn label(admin: &Client, host: &str, labels: Value) {
    ok(admin, "LabelHost", json!({"host": host, "set": labels})).await;
}

/// A small VM's spec with further fields.
fn spec(mut fields: Value) -> Value {
    let small = json!({"vcpus": 1, "memoryMib": 64, "image": "tiny"});
    fields.as_object_mut().unwrap().extend(small.as_object().unwrap().clone());
    fields
}

fn in_days(days: u64) -> String {
    format!("{:.3}", jiff::Timestamp::now() + Duration::from_secs(days * 86_400))
}

/// Makes a change, and waits for its operation.
async fn done(client: &Client, name: &str, message: Value) {
    let outcome: v1::Outcome = serde_json::from_value(ok(client, name, message).await).unwrap();
    assert_eq!(wait_done(client, &outcome).await.status, "done", "{name}");
}

async fn spec_of(client: &Client, vm: &str) -> Value {
    ok(client, "GetVm", json!({"vm": vm})).await["spec"].clone()
}

#[tokio::test(flavor = "multi_thread")]
async fn rules_choose_the_host_and_survive_clones_and_older_clients() {
    let (lab, admin) = start().await;
    let (end, latency) = (in_days(1), json!({"office": 30}));
    let rules = json!({"countries": ["EU", "ch"], "attested": ["HIPAA"], "latencyMs": latency});
    let web = spec(json!({"placement": rules, "until": end}));
    done(&admin, "CreateVm", json!({"name": "web", "spec": web})).await;
    let stored = spec_of(&admin, "web").await;
    assert_eq!(
        (&stored["placement"]["countries"], &stored["until"]),
        (&json!(["CH", "eu"]), &json!(end))
    );
    let hosts = &ok(&admin, "ExplainVm", json!({"vm": "web"})).await["hosts"];
    assert_eq!(
        (&hosts[0]["here"], &hosts[0]["country"], &hosts[0]["latencyMs"]),
        (&json!(true), &json!("DE"), &json!({"office": 2}))
    );
    assert!(hosts[1]["reasons"].to_string().contains("in US instead of CH or eu"), "{hosts}");

    done(&admin, "CreateSnapshot", json!({"vm": "web", "name": "one"})).await;
    done(&admin, "CreateVm", json!({"name": "copy", "from": {"vm": "web", "snapshot": "one"}}))
        .await;
    let copy = spec_of(&admin, "copy").await;
    assert_eq!((&copy["placement"], &copy["until"]), (&stored["placement"], &Value::Null));

    // A client writes the spec back without these fields.
    admin.accept_losses(["place".to_owned()]);
    let bare = spec(json!({}));
    for (exact, fields) in [(false, Value::Null), (true, json!(["placement", "until"]))] {
        let plan = json!({"vms": [{"name": "web", "spec": bare}], "exact": exact});
        assert_eq!(ok(&admin, "PlanVms", plan).await["vms"][0]["fields"], fields);
        ok(&admin, "UpdateVm", json!({"vm": "web", "spec": bare, "exact": exact})).await;
        let updated = spec_of(&admin, "web").await;
        for field in ["placement", "until"] {
            assert_eq!(&updated[field], if exact { &Value::Null } else { &stored[field] });
        }
    }

    // An agreement that ran out yesterday leaves a VM where it is, and admits no other.
    let yesterday =
        (jiff::Timestamp::now() - Duration::from_secs(86_400)).strftime("%F").to_string();
    label(&admin, "host-0002", json!({"hipaa": yesterday})).await;
    let reason = format!("without agreement hipaa after {yesterday}");
    let copy = get_vm(&admin, "copy").await.unwrap();
    assert_eq!((&*copy.host, copy.misplacement), ("host-0002", format!("its host is {reason}")));
    ok(&admin, "CreateVm", json!({"name": "late", "spec": web})).await;
    until("the refusal", async || get_vm(&admin, "late").await.unwrap().message.contains(&reason))
        .await;
    check_refusals(
        &admin,
        &[
            ("DeleteTerritory", json!({"territory": "eu"}), "PLACE_IN_USE"),
            ("DeleteLocation", json!({"location": "office"}), "PLACE_IN_USE"),
        ],
    )
    .await;
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn project_can_name_places_but_learns_no_hosts() {
    let (lab, admin) = start().await;
    project(&admin, "blue").await;
    ok(&admin, "SetHostPrices", json!({"hosts": ["host-0002"], "monthlyMicros": "730000000"}))
        .await;
    let server = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = server.local_addr().unwrap().to_string();
    ok(&admin, "SetLocation", json!({"location": "office", "address": address})).await;
    let tenant = lab.client_in("blue", "operator", "doer").await.0;
    let rules = json!({"countries": ["de"], "latencyMs": {"office": 30}});
    let plan = json!({"vms": [{"project": "blue", "name": "web", "spec": spec(json!({"placement": rules}))}]});
    for (client, sees_hosts) in [(&admin, true), (&tenant, false)] {
        let territories = ok(client, "ListTerritories", json!({})).await;
        let names: Vec<_> =
            list(&territories["territories"]).iter().map(|it| &it["name"]).collect();
        assert_eq!(names, ["adequate", "eea", "eu"]);
        let office = &ok(client, "ListLocations", json!({})).await["locations"][0];
        assert_eq!(office["at"], "50.1,-8.7");
        assert_eq!(office["address"].is_string(), sees_hosts, "{office}");
        let planned = &ok(client, "PlanVms", plan.clone()).await["vms"][0];
        assert_eq!(planned["action"], "create", "{planned}");
        assert_eq!(planned["costMicrosPerHour"].is_string(), sees_hosts, "{planned}");
        for shown in [office, planned] {
            assert_eq!(shown.to_string().contains("host-0002"), sees_hosts, "{shown}");
        }
    }
    let events = ok(&admin, "ListEvents", json!({"kinds": ["location"]})).await;
    let change = &events["events"][0]["changes"][0];
    assert_eq!((&change["name"], &change["verb"]), (&json!("office"), &json!("set")));
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn bad_places_and_ends_are_refused() {
    let (lab, admin) = start().await;
    let vm = |fields: Value| json!({"name": "bad", "spec": spec(fields)});
    let rules = |rules: Value| vm(json!({"placement": rules}));
    let compare = |field: &str, value: &str| json!({"vcpus": 1, "memoryMib": 64, field: [value]});
    let office = |field: &str, value: Value| json!({"location": "office", field: value});
    let uk = "countries: there is no country uk; did you mean GB?";
    let paris = "there is no location paris; create it with `novacron location set`";
    check_refusals(
        &admin,
        &[
            ("CreateVm", rules(json!({"countries": ["uk"]})), uk),
            ("CreateVm", rules(json!({"attested": ["soc 2"]})), "spec.placement.attested"),
            ("CreateVm", rules(json!({"latencyMs": {"paris": 20}})), paris),
            ("CreateVm", vm(json!({"until": in_days(60)})), "spec.until: must be at most 28d"),
            ("CreateVm", vm(json!({"until": "2020-01-01T00:00:00Z"})), "spec.until: has passed"),
            ("CreateVm", vm(json!({"until": "soon"})), "spec.until: is not a time"),
            ("ComparePrices", compare("countries", "uk"), uk),
            ("ComparePrices", compare("latency", "paris=20"), paris),
            ("ComparePrices", compare("latency", "office"), "latency: use LOCATION=MILLISECONDS"),
            ("SetTerritory", json!({"territory": "isles", "add": ["uk"]}), "did you mean GB?"),
            ("SetLocation", office("at", json!("91,0")), "at: use a latitude"),
            ("SetLocation", office("at", json!("NaN,0")), "at: use a latitude"),
            ("SetLocation", office("address", json!("no port")), "address: must be HOST:PORT"),
            (
                "SetLocation",
                office("ms", json!({"aws/eu-central-1": 2})),
                "ms: there is no aws/eu-central-1",
            ),
        ],
    )
    .await;
    lab.cluster.stop().await;
}
