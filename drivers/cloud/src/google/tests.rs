//! Tests of Google request building and response parsing, without a server.

use std::{collections::BTreeMap, net::IpAddr};

use domain::{
    Revision,
    id::{ClusterId, VmId},
};
use drivers::ErrorKind;
use http::Method;
use newtype_uuid::GenericUuid;
use serde_json::{Value, json};
use tokio::time::Instant;
use uuid::Uuid;

use super::{
    network::Network,
    request::{self, Call, SourceImage},
    response::{AggregatedPage, Disk, Instance, MachineType, Page, Preemption, Zone},
};
use crate::{
    Key, Machine, MachineRequest, Options, State,
    adoption::new_adopted_id,
    api_model::{self, ApiModel},
};

const MODEL: &str = include_str!("model.txt");
const ID: &str = "zones/europe-west3-a/instances/web-1";

fn key() -> Key {
    Key {
        cluster: ClusterId::from_untyped_uuid(Uuid::from_u128(1)),
        vm: VmId::from_untyped_uuid(Uuid::from_u128(2)),
        since: Revision::from_u64(7),
    }
}

fn wanted(name: &str, labels: &[(&str, &str)]) -> MachineRequest {
    let labels = labels.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned()));
    MachineRequest {
        key: key(),
        name: name.to_owned(),
        zone: "europe-west3-a".to_owned(),
        machine_type: "e2-small".to_owned(),
        image: "mine".to_owned(),
        disk_mib: 0,
        user_data: b"#cloud-config".to_vec(),
        labels: labels.collect(),
        spot_max_micros: None,
        nested: false,
        startup_script: String::new(),
    }
}

fn insert_with(wanted: &MachineRequest, options: &Options) -> Call {
    let image = SourceImage { path: "global/images/mine".to_owned(), size_gib: 10 };
    request::insert(wanted, &image, &network(options), Instant::now())
}

fn insert(labels: &[(&str, &str)]) -> Call {
    insert_with(&wanted("web", labels), &Options::default())
}

fn insert_spot() -> Call {
    let wanted = MachineRequest { spot_max_micros: Some(50_000), ..wanted("web", &[]) };
    insert_with(&wanted, &Options::default())
}

fn insert_nested() -> Call {
    let machine_type = "n2-standard-2".to_owned();
    let wanted = MachineRequest { machine_type, nested: true, ..wanted("web", &[]) };
    insert_with(&wanted, &Options::default())
}

fn network(options: &Options) -> Network {
    Network::new(options, "europe-west3").unwrap()
}

fn private() -> Options {
    let (subnets, security_groups) = (vec!["back".to_owned()], vec!["ssh".to_owned()]);
    Options { subnets, security_groups, public_address: false, ..Options::default() }
}

#[test]
fn every_request_agrees_with_the_vendors_description() {
    let page = |call: Call| call.with_query("pageToken", "next");
    let calls = [
        page(request::zones()),
        page(request::machine_types("europe-west3-a")),
        request::image("mine").unwrap(),
        request::image("projects/debian-cloud/global/images/family/debian-12").unwrap(),
        page(request::instances()),
        page(request::disks(&key())),
        page(request::preemptions()),
        request::spot_prices("europe-west3", "e2-small"),
        request::instance(ID),
        request::console(ID),
        insert(&[("tier", "front")]),
        insert_spot(),
        insert_nested(),
        insert_with(&wanted("web", &[]), &private()),
        network(&private()).lookup().unwrap(),
        network(&Options { network: Some("own".to_owned()), ..Options::default() })
            .lookup()
            .unwrap(),
        request::start(ID, false),
        request::start(ID, true),
        request::stop(ID, true),
        request::reset(ID),
        request::set_machine_type(ID, "e2-medium"),
        request::adoption_details(ID),
        request::set_labels(
            ID,
            &key().tags().map(|(name, value)| (name.to_owned(), value)).into(),
            "a",
        ),
        request::delete(ID),
        request::delete_disk("zones/europe-west3-a/disks/web-1"),
        request::operation("zones/europe-west3-a/operations/1"),
    ];
    let mut called = Vec::new();
    for call in calls {
        let path = match call.path.starts_with("projects/") {
            true => format!("/{}", call.path),
            false => format!("/projects/shop-1/{}", call.path),
        };
        let described = ApiModel::find(MODEL, call.method.as_str(), &path);
        for (name, value) in &call.query {
            described.check("?", &json!({ *name: value }));
        }
        described.check("", &call.body.unwrap_or_else(|| json!({})));
        let is_read = call.method == Method::GET || call.name.starts_with("advice.");
        assert_eq!(call.change_started.is_none(), is_read, "{}", call.name);
        called.push(described.call);
    }
    api_model::assert_all_called(MODEL, &called);
}

#[test]
fn insert_request_has_a_request_id_and_auto_deletes_its_disk() {
    let call = insert(&[("example.org/Tier", "Front & back"), ("1st", "no letter")]);
    assert_eq!(call.query[0].0, "requestId");
    let id: Uuid = call.query[0].1.parse().unwrap();
    assert_eq!((id.get_version_num(), insert(&[]).query), (4, call.query.clone()));
    let body = call.body.unwrap();
    let labels = json!({
        "example_org_tier": "front___back",
        "novacron-cluster": "00000000-0000-0000-0000-000000000001",
        "novacron-fence": "7",
        "novacron-vm": "00000000-0000-0000-0000-000000000002",
    });
    let disk = &body["disks"][0];
    assert_eq!((&body["labels"], &disk["initializeParams"]["labels"]), (&labels, &labels));
    assert_eq!((&disk["autoDelete"], &disk["boot"]), (&json!(true), &json!(true)));
    let many: Vec<String> = (0..99).map(|number| format!("label-{number}")).collect();
    let many: Vec<_> = many.iter().map(|label| (label.as_str(), "")).collect();
    let labels = insert(&many).body.unwrap()["labels"].clone();
    assert_eq!(labels.as_object().unwrap().len(), 64);
    assert_eq!(labels["novacron-fence"], "7");
}

#[test]
fn scheduling_is_set_only_for_spot_machines() {
    let scheduling = |call: Call| call.body.unwrap()["scheduling"].clone();
    let expected = json!({ "provisioningModel": "SPOT", "instanceTerminationAction": "STOP" });
    assert_eq!((scheduling(insert(&[])), scheduling(insert_spot())), (Value::Null, expected));
}

#[test]
fn nested_virtualisation_is_enabled_only_on_request() {
    let features = |call: Call| call.body.unwrap().get("advancedMachineFeatures").cloned();
    assert_eq!(features(insert_nested()), Some(json!({ "enableNestedVirtualization": true })));
    assert_eq!(features(insert(&[])), None);
}

#[test]
fn a_machines_name_begins_with_a_letter() {
    let digits = &key().to_string()[..16];
    let long = "7".repeat(63);
    for (name, expected) in [
        ("web", "web".to_owned()),
        ("7-web", "vm-7-web".to_owned()),
        ("-web", "vm--web".to_owned()),
        (&long, format!("vm-{}", &long[..43])),
    ] {
        assert_eq!(request::name(&wanted(name, &[])), format!("{expected}-{digits}"));
    }
}

#[test]
fn image_names_and_urls_resolve_to_paths() {
    let debian = "projects/debian-cloud/global/images/debian-12-bookworm-v20260101";
    for (id, expected) in [
        (debian, Some(debian)),
        (&format!("https://www.googleapis.com/compute/v1/{debian}"), Some(debian)),
        ("global/images/mine", Some("global/images/mine")),
        ("mine", Some("global/images/mine")),
        ("family/mine", Some("global/images/family/mine")),
        ("", None),
        ("projects/../mine", None),
        ("mine?alt=media", None),
        ("mine#1", None),
    ] {
        let call = request::image(id).map(|call| call.path).map_err(|error| error.kind);
        let expected = expected.map(str::to_owned).ok_or(ErrorKind::Permanent);
        assert_eq!(call, expected, "{id}");
    }
}

/// Parses a region's machines from an aggregated list.
fn read(response: Value, region: &str) -> Result<Vec<Machine>, String> {
    let page: AggregatedPage = serde_json::from_value(response).unwrap();
    let scopes = page.in_region(region)?;
    Ok(scopes.flat_map(|scope| scope.instances).map(Machine::from).collect())
}

#[test]
fn own_and_foreign_machines_of_the_region_are_parsed() {
    let base = "https://www.googleapis.com/compute/v1/projects/shop-1/zones/europe-west3-a";
    let labels: BTreeMap<_, _> = key().tags().into();
    let machine_type = format!("{base}/machineTypes/e2-small");
    let other = |name: &str, status: &str| json!({ "name": name, "zone": base, "machineType": machine_type, "status": status });
    let name = request::name(&wanted("web", &[]));
    let mut ours = other(&name, "RUNNING");
    ours["labels"] = json!(labels);
    let mut copy = other("web-1", "RUNNING");
    copy["labels"] = json!(labels);
    ours["networkInterfaces"] = json!([{
        "networkIP": "10.156.0.2",
        "accessConfigs": [{ "natIP": "203.0.113.5" }],
        "ipv6AccessConfigs": [{ "externalIpv6": "2001:db8::1" }],
    }]);
    let nothing = json!({ "warning": { "code": "NO_RESULTS_ON_PAGE" } });
    let response = json!({ "items": {
        "regions/europe-west3": nothing,
        "zones/europe-west3-a": {
            "instances": [ours, copy, other("b", "TERMINATED"), other("c", "STAGING")],
        },
        "zones/europe-west3-b": nothing,
        "zones/europe-west31-a": { "instances": [other("d", "RUNNING")] },
        "zones/us-east1-b": { "warning": { "code": "UNREACHABLE" } },
    }});
    let machines = read(response.clone(), "europe-west3").unwrap();
    let seen: Vec<_> = machines.iter().map(|it| (it.id.as_str(), it.key, it.state)).collect();
    let id = format!("zones/europe-west3-a/instances/{name}");
    let expected = [
        (&*id, Some(key()), State::Running),
        (ID, None, State::Running),
        ("zones/europe-west3-a/instances/b", None, State::Stopped),
        ("zones/europe-west3-a/instances/c", None, State::Changing),
    ];
    assert_eq!(seen, expected);
    assert_eq!(
        (machines[0].zone.as_str(), machines[0].machine_type.as_str()),
        ("europe-west3-a", "e2-small")
    );
    let addresses: [IpAddr; 3] =
        ["203.0.113.5", "2001:db8::1", "10.156.0.2"].map(|it| it.parse().unwrap());
    assert_eq!(machines[0].addresses, addresses);
    // A listing with an unreachable zone must fail, or that zone's machines would count as deleted.
    assert_eq!(read(response, "us-east1"), Err("zones/us-east1-b".to_owned()));
    let cut = json!({ "unreachables": ["projects/shop-1/zones/europe-west3-b"] });
    assert!(read(cut.clone(), "europe-west3").is_err());
    assert_eq!(read(cut, "us-east1"), Ok(Vec::new()));
}

/// The driver confirms these with a second request.
#[test]
fn only_stopped_rented_spot_machines_may_be_preempted() {
    let name = request::name(&wanted("web", &[]));
    let machine = |labels: &BTreeMap<&str, String>, scheduling: Value, status: &str| {
        let of = json!({
            "name": name, "zone": "x/europe-west3-a", "machineType": "x/e2-small", "status": status,
            "labels": labels, "scheduling": scheduling,
        });
        Machine::from(serde_json::from_value::<Instance>(of).unwrap())
    };
    let (rented, spot) = (key().tags().into(), json!({ "provisioningModel": "SPOT" }));
    let adopted = Key { vm: new_adopted_id("web"), ..key() }.tags().into();
    for (labels, scheduling, status, expected) in [
        (&rented, &spot, "TERMINATED", true),
        (&rented, &json!({ "preemptible": true }), "TERMINATED", true),
        (&rented, &json!({ "provisioningModel": "STANDARD" }), "TERMINATED", false),
        (&rented, &spot, "STOPPING", false),
        (&rented, &spot, "RUNNING", false),
        (&adopted, &spot, "TERMINATED", false),
        (&BTreeMap::new(), &spot, "TERMINATED", false),
    ] {
        let found = machine(labels, scheduling.clone(), status).preempted;
        assert_eq!(found, expected, "{labels:?} {scheduling} {status}");
    }
    let url = format!("https://www.googleapis.com/compute/v1/projects/shop-1/{ID}");
    let preemption: Preemption = serde_json::from_value(json!({ "targetLink": url })).unwrap();
    assert_eq!(preemption.machine_id().as_deref(), Some(ID));
}

#[test]
fn reads_zones_types_and_disks() {
    let zone = |name: &str, status: &str| json!({ "name": name, "status": status });
    let zones = json!({ "items": [
        zone("us-south1-a", "UP"),
        zone("us-south1-b", "DOWN"),
        zone("us-south1-ai1b", "UP"),
        zone("us-south10-a", "UP"),
    ]});
    let zones: Page<Zone> = serde_json::from_value(zones).unwrap();
    let open = zones.items.iter().filter(|zone| zone.is_general("us-south1"));
    assert_eq!(open.map(|zone| zone.name.as_str()).collect::<Vec<_>>(), ["us-south1-a"]);

    let of = json!({
        "name": "e2-small",
        "guestCpus": 2,
        "memoryMb": 2048,
        "isSharedCpu": true,
        "architecture": "X86_64",
    });
    let offer = serde_json::from_value::<MachineType>(of).unwrap().offer(21_584);
    assert_eq!(
        (offer.vcpus, offer.memory_mib, offer.shared_cpu, offer.arm),
        (2, 2048, true, false)
    );

    let labels: BTreeMap<_, _> = key().tags().into();
    let users = ["https://www.googleapis.com/compute/v1/projects/shop-1/x/web-1"];
    let name: &str = &request::name(&wanted("web", &[]));
    let path: &str = &format!("zones/us-south1-a/disks/{name}");
    for (name, labels, users, expected) in [
        (name, json!(labels), json!([]), Some(path)),
        (name, json!(labels), json!(users), None),
        (name, json!({}), json!([]), None),
        // The disk of a user's copy.
        ("web-1", json!(labels), json!([]), None),
    ] {
        let zone = "x/zones/us-south1-a";
        let disk = json!({ "name": name, "zone": zone, "labels": labels, "users": users });
        let disk: Disk = serde_json::from_value(disk).unwrap();
        assert_eq!(disk.leftover_path(&key()).as_deref(), expected);
    }
}
