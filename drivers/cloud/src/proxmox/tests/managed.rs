//! Tests of options that a clone inherits, VMs under Proxmox VE's HA manager, and nodes that hang.

use super::*;
use crate::proxmox::guest::{initial_notes, notes};

fn config_path() -> String {
    format!("/nodes/pve1/qemu/{}/config", vmid_of(&key(7)))
}

/// Returns the form fields of each request that updated the VM's configuration.
fn config_updates(mock: &MockApi) -> Vec<BTreeMap<String, String>> {
    let requests = mock.requests.lock().unwrap();
    let puts =
        requests.iter().filter(|(method, path, _)| method == Method::PUT && *path == config_path());
    puts.map(|(.., form)| fields(form)).collect()
}

#[tokio::test]
async fn inherited_options_do_not_override_size_or_deletion() {
    for (option, value, field, expected) in [
        ("vcpus", json!(2), "delete", Some("vcpus")),
        ("balloon", json!(2048), "balloon", Some("0")),
        ("balloon", json!("2048"), "balloon", Some("0")),
        // Without a minimum memory the balloon device only reports statistics, so it is not disabled.
        ("cores", json!(4), "balloon", None),
        ("cores", json!(4), "delete", None),
    ] {
        let config =
            json!({ "description": initial_notes(&wanted()), "protection": 1, option: value });
        let mock = MockApi::start(&[(&config_path(), config)]).await;
        let cloud = mock.open();
        let id = cloud.create(&wanted()).await.unwrap().id;
        cloud.resize(&id, "1x1024").await.unwrap();
        let set = config_updates(&mock);
        let [created, _tags, resized] = &set[..] else { panic!("{set:?}") };
        for fields in [created, resized] {
            assert_eq!(fields.get(field).map(String::as_str), expected, "{option}: {fields:?}");
        }
        assert_eq!(created["protection"], "0");
        assert!(!resized.contains_key("protection"), "an admin may have set it since");
    }
}

#[tokio::test]
async fn delete_removes_protection_only_from_an_unfinished_clone() {
    let vm = json!([{ "type": "qemu", "vmid": vmid_of(&key(7)), "node": "pve1" }]);
    for (notes, is_deleted) in [(initial_notes(&wanted()), true), (notes(&wanted()), false)] {
        let config = json!({ "description": notes, "protection": 1 });
        let mock =
            MockApi::start(&[("/cluster/resources", vm.clone()), (&config_path(), config)]).await;
        let deleted = mock.open().delete(&key(7), None).await;
        assert_eq!(deleted.is_ok(), is_deleted, "{deleted:?}");
        assert_eq!(config_updates(&mock).len(), usize::from(is_deleted));
        assert_eq!(mock.received(&Method::POST, "/stop"), is_deleted);
        if let Err(error) = deleted {
            assert!(
                error.kind == ErrorKind::Permanent && error.message.contains("--protection 0"),
                "{error}"
            );
        }
    }
}

#[tokio::test]
async fn vm_under_ha_is_destroyed_once_it_has_stopped() {
    let vm = json!([{ "type": "qemu", "vmid": vmid_of(&key(7)), "node": "pve1" }]);
    let mock = MockApi::start(&[("/cluster/resources", vm)]).await;
    mock.open().delete(&key(7), None).await.unwrap();
    let requests = mock.requests.lock().unwrap();
    let since_stop = requests.iter().skip_while(|(_, path, _)| !path.ends_with("/stop"));
    let before_delete = since_stop.take_while(|(method, ..)| method != Method::DELETE);
    assert_eq!(before_delete.filter(|(_, path, _)| path.ends_with("/current")).count(), 2);
}

#[tokio::test]
async fn node_that_hangs_does_not_hide_the_vms_of_others() {
    let node = |name: &str| json!({ "type": "node", "node": name, "status": "online" });
    let vm = |since: u64, node: &str| {
        let (vmid, tags) = (vmid_of(&key(since)), tags(&key(since)));
        json!({ "type": "qemu", "vmid": vmid, "node": node, "status": "stopped", "tags": tags })
    };
    let all = json!([node("pve1"), node("pve2"), vm(7, "pve1"), vm(8, "pve2")]);
    let both = Ok(vec![(Some(key(7)), State::Running), (Some(key(8)), State::Changing)]);
    for (status, expected) in
        [(595, both.clone()), (596, both.clone()), (599, both), (401, Err(ErrorKind::Auth))]
    {
        let overrides = [("/cluster/resources", all.clone()), ("/nodes/pve2/qemu", json!(status))];
        let found = MockApi::start(&overrides).await.open().machines().await;
        let found = found.map(|all| all.iter().map(|it| (it.key, it.state)).collect::<Vec<_>>());
        assert_eq!(found.map_err(|error| error.kind), expected, "{status}");
    }
}

#[tokio::test]
async fn clone_is_connected_to_the_bridge_of_the_options() {
    let config =
        json!({ "description": initial_notes(&wanted()), "net0": "e1000=AA,bridge=vmbr0" });
    let mock = MockApi::start(&[(&config_path(), config)]).await;
    let options = crate::Options { network: Some("vmbr1".to_owned()), ..Default::default() };
    let cloud = open(&Credentials::default(), &mock.url, "prod", &options).unwrap();
    cloud.create(&wanted()).await.unwrap();
    assert_eq!(config_updates(&mock)[0]["net0"], "e1000=AA,bridge=vmbr1");
}
