//! Adoption through the API of a foreign VM, one that the cluster did not create.
//!
//! `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts and no driver failures. The
//! simulator gives `host-0001` a running foreign VM, `legacy`, whose sound card is lost by adoption.

use client::{Client, Error, v1};
use v1::{hosts_client::HostsClient, vms_client::VmsClient};

use crate::harness::{Lab, get_vm, wait_done};

macro_rules! call {
    ($client:expr, $service:path, $method:ident, $request:expr) => {
        $client
            .call($request, async |channel, request| {
                <$service>::new(channel).$method(request).await
            })
            .await
    };
}

async fn foreign_vm_names(client: &Client) -> Vec<String> {
    let request = v1::ListForeignVmsRequest { host: "host-0001".to_owned() };
    let found = call!(client, HostsClient, list_foreign_vms, request).unwrap();
    found.vms.into_iter().map(|vm| vm.name).collect()
}

async fn adopt(client: &Client, request: &v1::AdoptVmRequest) -> Result<v1::Outcome, Error> {
    call!(client, VmsClient, adopt_vm, request.clone())
}

#[tokio::test(flavor = "multi_thread")]
async fn foreign_vm_is_adopted_on_its_host() {
    // Two of the three nodes do not drive the VM's host.
    let lab = Lab::start(3, 3, 0).await;
    let client = &lab.client();
    assert_eq!(foreign_vm_names(client).await, ["legacy"]);
    let (host, domain) = ("host-0001".to_owned(), "legacy".to_owned());
    let request = v1::GetAdoptableVmRequest { host: host.clone(), domain: domain.clone() };
    let found = call!(client, VmsClient, get_adoptable_vm, request).unwrap();
    // `lost` lists the features that adoption drops: here the sound card.
    assert_eq!((&*found.phase, found.lost.len()), ("running", 1));

    // Features that the VM loses by adoption must be accepted explicitly, and a dry run changes nothing.
    let mutation = client.new_mutation().await.unwrap();
    let request = v1::AdoptVmRequest { mutation, host, domain, ..Default::default() };
    let refused = adopt(client, &request).await.unwrap_err();
    assert!(
        refused.reason() == "INVALID" && refused.to_string().contains("sound card"),
        "{refused}"
    );
    let mutation = client.new_mutation().await.unwrap();
    let request = v1::AdoptVmRequest { mutation, accept_losses: true, ..request };
    let dry_run = request.mutation.clone().map(|it| v1::Mutation { validate_only: true, ..it });
    adopt(client, &v1::AdoptVmRequest { mutation: dry_run, ..request.clone() }).await.unwrap();
    assert_eq!(foreign_vm_names(client).await, ["legacy"]);

    let outcome = adopt(client, &request).await.unwrap();
    let ended = wait_done(client, &outcome).await;
    assert_eq!(ended.status, "done", "{}", ended.message);
    assert_eq!(adopt(client, &request).await.unwrap(), outcome, "a retry gets the same response");
    let vm = get_vm(client, "legacy").await.unwrap();
    // The VM keeps its id and MAC addresses, and keeps running.
    assert_eq!((&vm.id, &vm.macs, &*vm.phase), (&found.uuid, &found.macs, "running"));
    assert!(vm.adopted && vm.restart_needed && vm.host == "host-0001", "{vm:?}");
    assert_eq!(foreign_vm_names(client).await, [""; 0]);

    // After its next start it is like any other VM.
    let reboot = v1::RebootVmRequest {
        mutation: client.new_mutation().await.unwrap(),
        vm: "legacy".to_owned(),
        ..Default::default()
    };
    let rebooted = call!(client, VmsClient, reboot_vm, reboot).unwrap();
    assert_eq!(wait_done(client, &rebooted).await.status, "done");
    let vm = get_vm(client, "legacy").await.unwrap();
    assert!(vm.phase == "running" && !vm.restart_needed, "{vm:?}");
    lab.cluster.stop().await;
}
