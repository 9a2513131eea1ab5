//! Providers that refuse credentials for a while, and providers that are deleted while they still have machines. A
//! provider is closed (not used) while its credentials are refused.
//!
//! `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts and no driver failures.
//! `Simulated::shared` is the provider's in-memory cloud; each fault injected into it fails one call.

use client::{
    Client, Error,
    v1::{self, providers_client::ProvidersClient, vms_client::VmsClient},
};
use cloud::{Fault, Simulated};
use domain::{envelope::Command, provider::ProviderCommand};
use drivers::ErrorKind;
use eventually::{Wait, until};

use crate::{
    compute::clouds_failing::{REGION, add_providers, spec_at},
    harness::{Lab, create_vm, wait_done},
};

const PROVIDER: &str = "cloud";

/// A cluster with one VM, `web`, at the simulated cloud with this endpoint.
async fn with_rented_vm(endpoint: &str) -> Lab {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let client = lab.client();
    add_providers(&client, &[(PROVIDER, endpoint.to_owned())]).await;
    let created = create_vm(&client, "web", spec_at(PROVIDER)).await.unwrap();
    assert_eq!(wait_done(&client, &created).await.status, "done");
    lab
}

async fn delete_vm(client: &Client) -> v1::Outcome {
    let mutation = client.new_mutation().await.unwrap();
    let request = v1::DeleteVmRequest { mutation, vm: "web".to_owned(), ..Default::default() };
    let call = async |channel, request| VmsClient::new(channel).delete_vm(request).await;
    client.call(request, call).await.unwrap()
}

async fn delete_provider(client: &Client, abandon: Option<bool>) -> Result<v1::Outcome, Error> {
    let mutation = client.new_mutation().await.unwrap();
    let request = v1::DeleteProviderRequest { mutation, provider: PROVIDER.to_owned(), abandon };
    let call =
        async |channel, request| ProvidersClient::new(channel).delete_provider(request).await;
    client.call(request, call).await
}

#[tokio::test(flavor = "multi_thread")]
async fn one_refusal_does_not_close_a_provider() {
    let endpoint = "cloud-that-refuses-once";
    let (lab, cloud) = (with_rented_vm(endpoint).await, Simulated::shared(endpoint, REGION));
    let (client, store) = (lab.client(), &lab.cluster.daemons[0].as_ref().unwrap().store);
    let row = || store.view().state.providers.values().next().unwrap().clone();
    let before = row();
    (0..2).for_each(|_| cloud.inject(Fault::Refuse(ErrorKind::Auth)));
    let changes =
        [create_vm(&client, "db", spec_at(PROVIDER)).await.unwrap(), delete_vm(&client).await];
    for change in &changes {
        assert_eq!(wait_done(&client, change).await.status, "done");
    }
    // Both refusals were used up. Only the machine of `db` is left.
    assert_eq!((cloud.pending_faults().len(), cloud.billed_machines().len()), (0, 1));
    assert_eq!(row(), before, "the provider was closed");
    lab.cluster.stop().await;
}

/// The zone is swept while the failed machine waits for its deletion, whose response is then lost.
#[tokio::test(flavor = "multi_thread")]
async fn failed_launch_is_replaced_even_if_its_deletion_is_refused_at_first() {
    let endpoint = "cloud-that-keeps-a-failed-machine";
    let (lab, cloud) = (with_rented_vm(endpoint).await, Simulated::shared(endpoint, REGION));
    let client = lab.client();
    cloud.inject(Fault::FailLaunch);
    let created = create_vm(&client, "db", spec_at(PROVIDER)).await.unwrap();
    let wait = Wait::start().every(std::time::Duration::from_millis(10));
    while cloud.pending_faults() == [Fault::FailLaunch] {
        wait.pause("no launch has failed").await;
    }
    (0..3).for_each(|_| cloud.inject(Fault::Refuse(ErrorKind::Throttled)));
    cloud.inject(Fault::LoseResponse);
    let operation = wait_done(&client, &created).await;
    assert_eq!(operation.status, "done", "{}", operation.message);
    assert_eq!(cloud.billed_machines().len(), 2);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn closed_provider_reopens_when_the_cloud_accepts_the_credentials() {
    let endpoint = "cloud-that-recovers";
    let (lab, cloud) = (with_rented_vm(endpoint).await, Simulated::shared(endpoint, REGION));
    let (client, store) = (lab.client(), &lab.cluster.daemons[0].as_ref().unwrap().store);
    let provider = *store.view().state.providers.keys().next().unwrap();
    // Closes the provider as a node would, although the cloud accepts the credentials.
    let refused = ProviderCommand::Refused { provider, reason: Some("expired".to_owned()) };
    store.propose_as_node(Command::Provider(refused)).await.unwrap();
    let deleted = delete_vm(&client).await;
    until("it reopens", async || store.view().state.providers[&provider].refusal.is_none()).await;
    assert_eq!(wait_done(&client, &deleted).await.status, "done");
    assert_eq!(cloud.billed_machines(), []);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn unreleased_machines_are_abandoned_only_on_request() {
    // Whether the cloud responds, the field `abandon`, and whether the provider is deleted.
    for (responds, abandon, is_deleted) in [
        (true, None, false),
        (true, Some(true), true),
        (false, Some(false), false),
        (false, None, false),
        (false, Some(true), true),
    ] {
        let endpoint =
            format!("cloud-that-keeps-machines-{responds}-{is_deleted}-{}", abandon.is_some());
        let (lab, cloud) = (with_rented_vm(&endpoint).await, Simulated::shared(&endpoint, REGION));
        let client = lab.client();
        // The cloud fails every deletion, so the VM's machine stays.
        (0..1_000).for_each(|_| cloud.inject(Fault::Refuse(ErrorKind::Transient)));
        cloud.set_credentials_expired(!responds);
        delete_vm(&client).await;
        let deleted = delete_provider(&client, abandon).await;
        assert_eq!(deleted.is_ok(), is_deleted, "{responds} {abandon:?}: {deleted:?}");
        if let Err(error) = deleted {
            let error = error.to_string();
            assert!(error.contains("default/web in ") && error.contains("--abandon"), "{error}");
        }
        lab.cluster.stop().await;
    }
}
