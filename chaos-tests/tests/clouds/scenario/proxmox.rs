//! Scenarios for Proxmox VE: options inherited from a template, a node that hangs, its HA manager, and an edit during
//! an adoption.
//!
//! The mock has the nodes `pve1` and `pve2`, each a zone, the template 9000, and a foreign VM `legacy` with id 101.
//! `Vm::new` only names a VM. A rule of the proxy's `script` answers, edits or counts the requests that contain all of
//! its strings, until it is dropped.

use std::time::Duration;

use super::Vm;
use crate::{run::Run, script::Action};

pub async fn run_all(run: &Run) {
    let (first, second) = (Vm::new(run, "proxmox", "first"), Vm::new(run, "proxmox", "second"));
    first.create_with(&["--zone", "pve1"]);
    second.create_with(&["--zone", "pve2"]);
    inherited_options(&first).await;
    second.await_phase("running").await;
    node_hangs(&first).await;
    under_ha(&second).await;
    edited_while_adopted(run).await;
}

/// The template has `vcpus`, `balloon` and `protection`. A clone that kept them could not be created, restarted or
/// deleted.
async fn inherited_options(vm: &Vm<'_>) {
    let template = vm.cloud.query("/api2/json/nodes/pve1/qemu/9000/config").await;
    for option in ["\"vcpus\"", "\"balloon\"", "\"protection\""] {
        assert!(template.contains(option), "{option}: {template}");
    }
    vm.await_phase("running").await;
    vm.request("stop", &[]);
    vm.await_phase("stopped").await;
    vm.request("start", &[]);
    vm.await_phase("running").await;
}

/// A VM on `pve1` can be deleted while `pve2` hangs. Proxmox VE responds with 596 for a node that it cannot reach.
async fn node_hangs(vm: &Vm<'_>) {
    let timeout_response = Action::Respond(596, String::new());
    let rule = vm.cloud.proxy.script.always(&["GET", "/nodes/pve2/qemu "], timeout_response);
    vm.delete().await;
    assert!(rule.count() > 0, "pve2 was not asked");
}

/// The request to stop only reaches the HA manager, which acts later.
async fn under_ha(vm: &Vm<'_>) {
    let script = &vm.cloud.proxy.script;
    let accepted = r#"{"success": 1, "data": null}"#.to_owned();
    let stop = Action::Defer(Duration::from_secs(18), accepted);
    let stop = script.once(&["POST", "/nodes/pve2/", "/status/stop "], stop);
    let running = vm.cloud.vendor.refusal_body("VM 100 is running - destroy failed\\n", "");
    let running = script.once(&["DELETE", "/nodes/pve2/"], Action::Respond(200, running));
    vm.delete().await;
    // Both rules applied: the stop was delayed, and the first deletion was refused.
    assert_eq!((stop.count(), running.count()), (1, 1));
    let operations = vm.run.novacron(&["operation", "list", "-l", "status=stuck"]);
    assert!(!operations.contains(&vm.name), "{operations}");
}

/// The first write of the VM's configuration conflicts with a user's edit. The adoption must still complete.
async fn edited_while_adopted(run: &Run) {
    let vm = Vm::new(run, "proxmox", "legacy");
    let edited =
        vm.cloud.vendor.refusal_body("checksum mismatch (file change by other user?)\\n", "");
    let rule =
        vm.cloud.proxy.script.once(&["PUT", "/qemu/101/config "], Action::Respond(200, edited));
    run.novacron(&["vm", "adopt", "proxmox-fakecluster-pve2", "legacy", &vm.name, "--async"]);
    vm.await_rule(&rule, "a checksum mismatch").await;
    vm.await_phase("running").await;
    vm.cloud.record_adoption();
}
