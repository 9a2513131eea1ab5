//! Networks, firewalls and external addresses through the API, on simulated hosts.
//!
//! Members of the project `blue` make the calls. The project `red` belongs to others.

use client::{Client, v1};
use serde_json::{Value, json};
use v1::consoles_client::ConsolesClient;

use crate::{
    call::{Reply, call, check_refusals, list, ok},
    harness::{Lab, wait_done},
};

/// The spec of a small VM with further fields.
fn spec(mut fields: Value) -> Value {
    (fields["vcpus"], fields["memoryMib"], fields["image"]) = (json!(1), json!(64), json!("tiny"));
    fields
}

/// Makes a change, and waits for its operation if it has one.
async fn done(client: &Client, name: &str, message: Value) {
    let outcome: v1::Outcome = serde_json::from_value(ok(client, name, message).await).unwrap();
    if !outcome.operation.is_empty() {
        let operation = wait_done(client, &outcome).await;
        assert_eq!(operation.status, "done", "{name}: {}", operation.message);
    }
}

async fn vm(client: &Client, name: &str) -> Value {
    ok(client, "GetVm", json!({"project": "blue", "vm": name})).await
}

async fn create_vm(client: &Client, name: &str, fields: Value) -> Value {
    done(client, "CreateVm", json!({"name": name, "spec": spec(fields)})).await;
    vm(client, name).await
}

fn db_spec() -> Value {
    let nic = json!({"network": "lab", "address": "10.200.0.10", "mac": "52:54:00:00:00:0a",
        "allowed": ["10.200.0.64/30"], "bandwidthMbit": 100});
    json!({"nics": [nic], "publish": ["8443:443", "53/udp"], "labels": {"role": "db"}})
}

#[tokio::test(flavor = "multi_thread")]
async fn networks_are_managed_through_the_api() {
    let lab = Lab::start_with_networks(2, 2).await;
    lab.create_image("tiny").await;
    let admin = lab.client();
    for name in ["blue", "red"] {
        ok(&admin, "CreateProject", json!({"name": name})).await;
    }
    let (blue, _) = lab.client_in("blue", "admin", "blue").await;
    for client in [&admin, &blue] {
        client.accept_losses(["firewall".to_owned(), "scope".to_owned()]);
    }
    ok(&blue, "CreateNetwork", json!({"name": "lab", "prefix": "10.200.0.0/24"})).await;
    ok(&admin, "CreateNetwork", json!({"project": "red", "name": "back"})).await;
    create_vm(&blue, "db", db_spec()).await;
    create_vm(&blue, "web", json!({"nics": [{"network": "lab"}], "labels": {"role": "web"}})).await;

    one_of_two_networks_with_the_same_prefix_is_created(&admin).await;
    mistakes_are_refused(&blue).await;
    firewalls_show_their_vms_and_explain_connections(&admin, &blue).await;
    external_addresses_follow_the_offers(&admin, &blue).await;
    other_projects_are_joined_only_by_the_cluster(&admin, &blue).await;
    plans_know_new_networks_and_every_change_of_a_nic(&blue).await;
    private_networks_have_no_ssh(&blue).await;
    addresses_stay_with_their_vm(&blue).await;
    searches_and_events_have_the_new_kinds(&admin, &blue).await;
    lab.cluster.stop().await;
}

async fn one_of_two_networks_with_the_same_prefix_is_created(admin: &Client) {
    let [one, two] = ["default", "red"]
        .map(|project| json!({"project": project, "name": "race", "prefix": "10.71.0.0/24"}));
    let replies =
        tokio::join!(call(admin, "CreateNetwork", &one), call(admin, "CreateNetwork", &two));
    let ((Reply::Done(_), Reply::Refused { fields, .. })
    | (Reply::Refused { fields, .. }, Reply::Done(_))) = &replies
    else {
        panic!("{replies:?}");
    };
    assert_eq!(fields, &["prefix"]);
}

async fn mistakes_are_refused(blue: &Client) {
    let with = |fields: Value| json!({"name": "new", "spec": spec(fields)});
    let nic = |nic: Value| with(json!({"nics": [nic]}));
    let publish = |port: &str| with(json!({"nics": [{"network": "lab"}], "publish": [port]}));
    let why = |from: &str, port: &str| json!({"vm": "db", "from": from, "port": port});
    let cases = [
        (
            "CreateNetwork",
            json!({"name": "new", "prefix": "10.200.0.1/24"}),
            "prefix: \"10.200.0.1/24\" is not",
        ),
        ("CreateNetwork", json!({"name": "new", "routed": ["pods"]}), "routed: \"pods\" is not"),
        (
            "CreateNetwork",
            json!({"name": "new", "vlan": {"bridge": "br0", "id": 7}}),
            "PERMISSION_DENIED",
        ),
        ("UpdateNetwork", json!({"network": "lab", "etag": "1"}), "has changed"),
        ("DeleteNetwork", json!({"network": "lab"}), "NETWORK_IN_USE: VM db has a NIC"),
        ("GetNetwork", json!({"network": "back"}), "there is no network back in project blue"),
        ("JoinNetworks", json!({"network": "lab"}), "other: is missing"),
        ("CreateVm", nic(json!({"network": "back"})), "there is no network back"),
        ("CreateVm", nic(json!({"network": "vlan:7"})), "spec.nics[0].network"),
        (
            "CreateVm",
            nic(json!({"network": "lab", "address": "fd00::1"})),
            "is not an IPv4 address",
        ),
        (
            "CreateVm",
            nic(json!({"network": "lab", "address": "10.200.0.10"})),
            "VM db has 10.200.0.10",
        ),
        ("CreateVm", nic(json!({"network": "lab", "mac": "52:54"})), "spec.nics[0].mac"),
        ("CreateVm", nic(json!({"network": "lab", "allowed": ["all"]})), "spec.nics[0].allowed"),
        ("CreateVm", publish("http"), "\"http\" is not a port to publish"),
        ("CreateVm", publish("8443"), "uses port 8443"),
        ("CreateFirewall", json!({"name": "new"}), "spec: is missing"),
        ("CreateFirewall", json!({"name": "new", "spec": {"ports": ["9-1"]}}), "spec.ports"),
        (
            "CreateAddress",
            json!({"name": "new", "pool": "office"}),
            "is not offered to project blue",
        ),
        ("ExplainConnection", why("", "80"), "from: is missing"),
        ("ExplainConnection", why("web", "80-90"), "port: is a range"),
    ];
    check_refusals(blue, &cases).await;
}

async fn firewalls_show_their_vms_and_explain_connections(admin: &Client, blue: &Client) {
    let rule =
        json!({"to": {"role": "db"}, "from": {"labels": {"role": "web"}}, "ports": ["5432"]});
    ok(blue, "CreateFirewall", json!({"name": "postgres", "spec": rule})).await;
    let firewall = ok(blue, "GetFirewall", json!({"firewall": "postgres"})).await;
    assert_eq!(firewall["spec"], rule);
    assert_eq!(firewall["protectedVms"], json!({"count": 1, "names": ["db"]}));
    assert_eq!(firewall["sourceVms"], json!({"count": 1, "names": ["web"]}));
    assert_eq!(vm(blue, "db").await["firewalls"], json!(["postgres"]));
    for (from, port, answer, sentence) in [
        ("web", "5432", "yes", "firewall postgres lets web in on port 5432"),
        ("web", "", "no", "no firewall opens ICMP"),
        ("192.0.2.7", "8443", "no", "no firewall opens port 443"),
    ] {
        let question = json!({"project": "blue", "vm": "db", "from": from, "port": port});
        for (client, names_hosts) in [(admin, true), (blue, false)] {
            let found = ok(client, "ExplainConnection", question.clone()).await;
            assert_eq!(
                [&found["answer"], &found["destination"]],
                [answer, "10.200.0.10"],
                "{found}"
            );
            assert!(found["sentence"].as_str().unwrap().contains(sentence), "{found}");
            assert_eq!(found.to_string().contains("host-000"), names_hosts, "{found}");
        }
    }
}

async fn external_addresses_follow_the_offers(admin: &Client, blue: &Client) {
    for (name, ip, quotas) in [
        ("office", "198.51.100", json!({"blue": 1, "red": 1})),
        ("lobby", "203.0.113", json!({"red": 1})),
    ] {
        let (first, last) = (format!("{ip}.1"), format!("{ip}.9"));
        let pool = json!({"name": name, "first": first, "last": last, "quotas": quotas});
        ok(admin, "SetAddressPool", pool).await;
    }
    ok(admin, "CreateAddress", json!({"project": "red", "name": "www", "pool": "office"})).await;
    ok(blue, "CreateAddress", json!({"name": "www", "pool": "office", "vm": "db"})).await;
    ok(blue, "UpdateAddress", json!({"address": "www", "vm": "web"})).await;
    assert_eq!(vm(blue, "web").await["externalAddress"], "198.51.100.2");
    assert_eq!(ok(blue, "GetAddress", json!({"address": "www"})).await["vm"], "web");
    let office = json!({"name": "office", "first": "198.51.100.1", "last": "198.51.100.9",
        "quotas": {"blue": 1}, "used": 1});
    assert_eq!(ok(blue, "ListAddressPools", json!({})).await["pools"], json!([office]));
    assert_eq!(ok(admin, "ListAddressPools", json!({})).await["pools"][1]["used"], 2);
}

async fn other_projects_are_joined_only_by_the_cluster(admin: &Client, blue: &Client) {
    let pair = |name: &str| json!({"project": "blue", "network": "lab", "other": {"project": "red", "name": name}});
    let why = json!({"vm": "db", "from": "web", "fromProject": "red"});
    let cases = [
        ("JoinNetworks", pair("back"), "PERMISSION_DENIED"),
        ("JoinNetworks", pair("none"), "PERMISSION_DENIED"),
        ("ExplainConnection", why, "there is no project red"),
    ];
    check_refusals(blue, &cases).await;
    ok(admin, "JoinNetworks", pair("back")).await;
    let network = ok(blue, "GetNetwork", json!({"network": "lab"})).await;
    assert_eq!(network["joined"], json!([{"project": "red", "name": "back"}]));
    assert_eq!(network["vms"], json!({"count": 2, "names": ["db", "web"]}));
    ok(blue, "LeaveNetwork", pair("back")).await;
    let back = ok(admin, "GetNetwork", json!({"project": "red", "network": "back"})).await;
    assert!(list(&back["joined"]).is_empty(), "{back}");
}

async fn plans_know_new_networks_and_every_change_of_a_nic(blue: &Client) {
    let mut slower = db_spec();
    slower["nics"][0]["bandwidthMbit"] = json!(10);
    let new = json!({"name": "new", "spec": spec(json!({"nics": [{"network": "next"}]}))});
    let vms = json!([new, {"name": "db", "spec": spec(slower)}]);
    let plan = ok(blue, "PlanVms", json!({"vms": vms, "networks": [{"name": "next"}]})).await;
    assert_eq!(
        [&plan["vms"][0]["action"], &plan["vms"][1]["action"]],
        ["create", "update"],
        "{plan}"
    );
    assert_eq!(plan["vms"][1]["fields"], json!(["nics"]));
    let taken = json!({"networks": [{"name": "next", "prefix": "10.200.0.0/24"}]});
    let cases = [
        ("PlanVms", taken, "network next: "),
        ("GetNetwork", json!({"network": "next"}), "NOT_FOUND"),
    ];
    check_refusals(blue, &cases).await;
}

async fn private_networks_have_no_ssh(blue: &Client) {
    let network = json!({"name": "closed", "private": true, "prefix": "10.200.0.0/24"});
    ok(blue, "CreateNetwork", network).await;
    let inside = create_vm(blue, "inside", json!({"nics": [{"network": "closed"}]})).await;
    assert_eq!(inside["nicAddresses"][0]["private"], true);
    let first = v1::AttachConsoleRequest { vm: "inside".to_owned(), ..Default::default() };
    let (channel, request) = blue.stream(futures_util::stream::iter([first]));
    let status = ConsolesClient::new(channel).attach_ssh(request).await.unwrap_err();
    assert!(status.message().contains("only on private networks"), "{status}");
    done(blue, "DeleteVm", json!({"vm": "inside", "now": true})).await;
}

async fn addresses_stay_with_their_vm(blue: &Client) {
    done(blue, "StopVm", json!({"vm": "db", "force": true})).await;
    let stopped = vm(blue, "db").await;
    let nic = &stopped["nicAddresses"][0];
    assert_eq!(stopped["addresses"], json!(["10.200.0.10", nic["ipv6"]]));
    assert_eq!([&nic["gateway"], &stopped["dnsName"]], ["10.200.0.1", "db.blue.internal"]);
    let wanted = db_spec();
    let choices = |spec: &Value| json!([spec["nics"], spec["publish"]]);
    assert_eq!(choices(&stopped["spec"]), choices(&wanted));

    // A NIC with only its network keeps its other values.
    let old = spec(json!({"nics": [{"network": "lab"}]}));
    done(blue, "UpdateVm", json!({"vm": "db", "spec": old})).await;
    assert_eq!(choices(&vm(blue, "db").await["spec"]), choices(&wanted));

    done(blue, "CreateSnapshot", json!({"vm": "db", "name": "one"})).await;
    let from = json!({"vm": "db", "snapshot": "one"});
    done(blue, "CreateVm", json!({"name": "copy", "from": from})).await;
    let copy = vm(blue, "copy").await;
    assert_eq!(choices(&copy["spec"]), json!([[{"network": "lab", "bandwidthMbit": 100}], null]));
    done(blue, "DeleteVm", json!({"vm": "copy", "now": true})).await;

    done(blue, "DeleteVm", json!({"vm": "db"})).await;
    done(blue, "UndeleteVm", json!({"deletedVm": "db"})).await;
    let undeleted = vm(blue, "db").await;
    assert_eq!(choices(&undeleted["spec"]), choices(&wanted));

    done(blue, "UpdateVm", json!({"vm": "db", "spec": old, "exact": true})).await;
    let bare = vm(blue, "db").await;
    assert_eq!(choices(&bare["spec"]), json!([[{"network": "lab"}], null]));
    assert_eq!(bare["addresses"], stopped["addresses"]);
}

async fn searches_and_events_have_the_new_kinds(admin: &Client, blue: &Client) {
    let words = |rows: &Value, fields: [&str; 2]| -> Vec<String> {
        let word = |row: &Value| fields.map(|field| row[field].as_str().unwrap()).join(" ");
        list(rows).iter().map(word).collect()
    };
    for (text, expected) in [
        ("lab", &["network lab"][..]),
        ("gres", &["firewall postgres"]),
        ("offi", &["address pool office"]),
        ("10.200.0.10", &["vm db"]),
        ("198.51.100.2", &["vm web", "address www"]),
        ("lobby", &[]),
        ("198.51.100.1", &[]),
    ] {
        let found = ok(blue, "Search", json!({"q": text, "anywhere": true, "limit": 1})).await;
        assert_eq!(words(&found["hits"], ["kind", "name"]), expected, "{text}");
    }
    ok(blue, "DeleteFirewall", json!({"firewall": "postgres"})).await;
    let changes = async |client: &Client, kind: &str| -> Vec<String> {
        let found = ok(client, "ListEvents", json!({"kinds": [kind]})).await;
        let events = list(&found["events"]).iter();
        events.flat_map(|event| words(&event["changes"], ["name", "verb"])).collect()
    };
    assert_eq!(changes(blue, "firewall").await, ["postgres set", "postgres deleted"]);
    assert!(changes(admin, "host link").await.contains(&"host-0001 changed".to_owned()));
    assert!(changes(blue, "host link").await.is_empty());
    let host = ok(admin, "GetHost", json!({"host": "host-0001"})).await;
    assert_eq!(host["link"]["key"].as_str().unwrap().len(), 44, "{host}");
}
