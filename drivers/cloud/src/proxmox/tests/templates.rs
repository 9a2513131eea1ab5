//! Tests of turning an uploaded disk into templates.

use super::*;

/// The nodes share no storage, so cloning to another node would be refused.
#[tokio::test]
async fn a_disk_becomes_a_template_on_each_node() {
    let mock = MockApi::start(&[]).await;
    upload(&*mock.open()).await.unwrap();
    let requests = mock.requests.lock().unwrap().clone();
    let steps: Vec<(&str, BTreeMap<String, String>)> = requests
        .iter()
        .filter(|(method, ..)| method == Method::POST)
        .map(|(_, path, form)| (path.as_str(), fields(form)))
        .collect();
    let [
        (file, sent),
        (_, first),
        (template_path, _),
        (_, second),
        (migrate_path, migrate_fields),
        (remote_template_path, _),
    ] = &steps[..]
    else {
        panic!("{steps:?}")
    };
    assert_eq!(*file, "/nodes/pve1/storage/local/upload");
    let digest = Digest::sha256(b"hello").to_string();
    assert_eq!((&sent["checksum"], &sent["content"]), (&digest, &"import".to_owned()));
    let disk = format!("lvm:0,import-from=local:import/{}", sent["filename"]);
    for (options, node) in [(first, "pve1"), (second, "pve2")] {
        assert_eq!(
            (&options["scsi0"], &options["ide2"]),
            (&disk, &"lvm:cloudinit".to_owned()),
            "{node}"
        );
    }
    assert_eq!(*template_path, format!("/nodes/pve1/qemu/{}/template", first["vmid"]));
    assert_eq!(*migrate_path, format!("/nodes/pve1/qemu/{}/migrate", second["vmid"]));
    assert_eq!(migrate_fields["target"], "pve2");
    assert_eq!(*remote_template_path, format!("/nodes/pve2/qemu/{}/template", second["vmid"]));

    // A retry resumes: one node's template is finished, and the other's disk is imported.
    let existing_vm = |vmid: &str, template: u8, lock: &str| {
        json!({
            "type": "qemu", "vmid": vmid, "node": "pve1", "template": template, "lock": lock,
        })
    };
    let node = |name: &str| json!({ "type": "node", "node": name, "status": "online" });
    let (one, two) = (&first["vmid"], &second["vmid"]);
    for (partial, expected) in [
        (existing_vm(two, 0, ""), Some(2)),
        (existing_vm(two, 1, ""), Some(0)),
        (existing_vm(two, 0, "create"), None),
    ] {
        let all = json!([node("pve1"), node("pve2"), existing_vm(one, 1, ""), partial]);
        let file = json!([{ "volid": format!("local:import/{}", sent["filename"]), "size": 5 }]);
        let content = "/nodes/pve1/storage/local/content";
        let mock = MockApi::start(&[("/cluster/resources", all), (content, file)]).await;
        let done = upload(&*mock.open()).await;
        assert_eq!(done.is_ok(), expected.is_some(), "{partial}: {done:?}");
        let requests = mock.requests.lock().unwrap();
        let steps = requests.iter().filter(|(method, ..)| method == Method::POST).count();
        assert_eq!(steps, expected.unwrap_or_default(), "{partial}: {requests:?}");
    }
}
