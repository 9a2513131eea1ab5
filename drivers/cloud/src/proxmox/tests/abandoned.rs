//! Tests of clones whose creation was abandoned, and of which disks are deleted with a VM.

use super::*;
use crate::{
    adoption::new_adopted_id,
    proxmox::{
        guest::{initial_notes, notes},
        untagged::ABANDON_AFTER,
    },
};

/// Cloning a large template can take longer than `ABANDON_AFTER`, but the caller keeps retrying meanwhile.
#[tokio::test]
async fn untagged_vm_is_abandoned_only_if_create_is_not_retried() {
    let vmid = vmid_of(&key(7));
    let config = format!("/nodes/pve1/qemu/{vmid}/config");
    let (unfinished, finished) = (initial_notes(&wanted()), notes(&wanted()));
    for (notes, is_requested, expected) in [
        (&unfinished, true, (None, "1x1024", State::Stopped)),
        (&unfinished, false, (Some(key(7)), "", State::Broken)),
        // The VM is finished, but a user has removed its tags.
        (&finished, false, (Some(key(7)), "1x1024", State::Stopped)),
    ] {
        let clone = json!({
            "type": "qemu", "vmid": vmid, "node": "pve1", "status": "stopped", "maxcpu": 1, "maxmem": 1 << 30,
        });
        let clone_config = json!({ "lock": "clone", "description": notes });
        let overrides = [("/cluster/resources", json!([clone])), (config.as_str(), clone_config)];
        let cloud = MockApi::start(&overrides).await.open();
        let mut found = Vec::new();
        for _ in 0..4 {
            if is_requested {
                let error = cloud.create(&wanted()).await.unwrap_err();
                assert_eq!(error.kind, ErrorKind::Conflict, "{error}");
            }
            found = cloud.machines().await.unwrap();
            tokio::time::pause();
            tokio::time::advance(ABANDON_AFTER / 3).await;
            tokio::time::resume();
        }
        let found: Vec<_> = found.iter().map(|it| (it.key, &*it.machine_type, it.state)).collect();
        assert_eq!(found, [expected], "{notes}, wanted: {is_requested}");
    }
}

/// A VM of another Proxmox VE cluster may have the same VMID as an adopted one, and disks on the same storage.
#[tokio::test]
async fn deleting_an_adopted_vm_keeps_unreferenced_disks() {
    let (rented, adopted) = (key(7), Key { vm: new_adopted_id("100"), ..key(7) });
    for (vm_key, vmid, expected) in [(rented, vmid_of(&rented), "1"), (adopted, 100, "0")] {
        let path = format!("/nodes/pve1/qemu/{vmid}");
        let (config, current) = (format!("{path}/config"), format!("{path}/status/current"));
        let vm = json!({ "type": "qemu", "vmid": vmid, "node": "pve1", "status": "stopped" });
        let overrides = [
            ("/cluster/resources", json!([vm])),
            (config.as_str(), json!({ "tags": tags(&vm_key) })),
            (current.as_str(), vm),
        ];
        let mock = MockApi::start(&overrides).await;
        mock.open().delete(&vm_key, Some(&vmid.to_string())).await.unwrap();
        let requests = mock.requests.lock().unwrap();
        let (.., form) = requests.iter().find(|(method, ..)| method == Method::DELETE).unwrap();
        assert_eq!(fields(form)["destroy-unreferenced-disks"], expected, "VM {vmid}");
    }
}
