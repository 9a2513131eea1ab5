//! Clouds that refuse good credentials: for a moment, or for minutes.
//!
//! A provider is closed (status `refused`) while its cloud rejects the credentials, and then gets no new VMs. `Vm::new`
//! only names a VM. A rule of the proxy's `script` answers, edits or counts the requests that contain all of its
//! strings, until it is dropped.

use futures_util::future;

use super::{Vm, wait_until};
use crate::{run::Run, script::Action, vendor::Refusal};

/// The refusals of a login by Azure's identity service, Entra, and by Google's.
const ENTRA: &str = r#"{"error":"invalid_client","error_description":"AADSTS7000215: Invalid client secret provided."}"#;
const GOOGLE: &str = r#"{"error":"invalid_grant","error_description":"Invalid JWT Signature."}"#;

/// One read is refused, and so is the login after it. That must not close the provider to new VMs.
pub async fn refused_once(run: &Run) {
    // Columns: cloud, a part of the read request that is refused, status and body of the refused login (if it has one).
    let table = [
        ("proxmox", "/cluster/resources", None),
        ("azure", "virtualMachines?", Some((401, ENTRA))),
        ("google", "/aggregated/", Some((400, GOOGLE))),
    ];
    let scenarios = table.map(async |(cloud, read, login)| {
        let vm = Vm::new(run, cloud, "unauthorized");
        let script = &vm.cloud.proxy.script;
        let login = login.map(|(status, body)| {
            script.once(&["POST", "/token "], Action::Respond(status, body.to_owned()))
        });
        let (status, body) = vm.cloud.vendor.refusal_response(Refusal::Expired);
        let read = script.once(&["GET", read], Action::Respond(status, body));
        vm.await_rule(&read, "401").await;
        if let Some(login) = login {
            vm.await_rule(&login, "a refused login").await;
        }
        vm.create();
        vm.await_phase("running").await;
    });
    future::join_all(scenarios).await;
}

/// All clouds refuse everything until their providers are closed. These must reopen without a command, and carry out
/// the deletions that were requested meanwhile.
pub async fn refused_for_long(run: &Run) {
    let refuse = |cloud: &crate::cloud::Cloud| {
        let (status, body) = cloud.vendor.refusal_response(Refusal::Expired);
        cloud.proxy.script.always(&[], Action::Respond(status, body))
    };
    let rules: Vec<_> = run.clouds.iter().map(refuse).collect();
    run.delete(crate::WAVES - 1, 0);
    let all_are =
        |status: &str| run.list_resources("provider").iter().all(|row| row["status"] == status);
    wait_until(run, "all providers are closed", async || all_are("refused")).await;
    drop(rules);
    wait_until(run, "all providers are open again", async || all_are("ready")).await;
}
