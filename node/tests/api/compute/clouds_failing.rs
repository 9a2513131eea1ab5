//! A provider that fails every call does not delay other VMs, even if the cluster has only one worker.
//!
//! `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts and no driver failures. The
//! providers `well` and `sick` are in-memory clouds; each fault injected into one fails one call. Prices are in
//! millionths: 100_000 is 0.10/h.

use client::{
    Client,
    v1::{
        self, projects_client::ProjectsClient, providers_client::ProvidersClient,
        secrets_client::SecretsClient,
    },
};
use cloud::{Fault, Simulated};
use drivers::ErrorKind;
use eventually::until;

use crate::{
    compute::migration::set,
    harness::{Lab, create_vm, get_vm, spec, wait_done},
};

/// The region of the simulated clouds.
pub const REGION: &str = "sim-1";
const HEALTHY: &str = "well";
const FAILING: &str = "sick";

/// An endpoint that no other test uses.
fn endpoint(provider: &str) -> String {
    format!("{provider}-cloud-of-clouds-sick-rs")
}

/// Adds providers by name and endpoint, and offers them to the default project.
pub async fn add_providers(client: &Client, accounts: &[(&str, String)]) {
    let mutation = client.new_mutation().await.unwrap();
    let request = v1::CreateDataKeyRequest { mutation, ..Default::default() };
    let call = async |channel, request| SecretsClient::new(channel).create_data_key(request).await;
    client.call(request, call).await.unwrap();
    for (provider, endpoint) in accounts {
        let request = v1::CreateProviderRequest {
            mutation: client.new_mutation().await.unwrap(),
            name: (*provider).to_owned(),
            kind: "simulator".to_owned(),
            endpoint: endpoint.clone(),
            regions: vec![REGION.to_owned()],
            credentials: "any".into(),
            vcpus_max: 10,
            price_max_micros_per_hour: 1_000_000,
            ..Default::default()
        };
        let call =
            async |channel, request| ProvidersClient::new(channel).create_provider(request).await;
        client.call(request, call).await.unwrap();
    }
    let providers = accounts.iter().map(|(provider, _)| v1::RentOffer {
        provider: (*provider).to_owned(),
        vm_price_max_micros_per_hour: 100_000,
        price_max_micros_per_hour: 1_000_000,
        regions: None,
    });
    let request = v1::UpdateProjectRequest {
        mutation: client.new_mutation().await.unwrap(),
        project: "default".to_owned(),
        offers: Some(v1::Offers { providers: providers.collect(), ..Default::default() }),
        ..Default::default()
    };
    let call = async |channel, request| ProjectsClient::new(channel).update_project(request).await;
    client.call(request, call).await.unwrap();
}

/// The spec of a VM that may run only at this provider.
pub fn spec_at(provider: &str) -> v1::VmSpec {
    v1::VmSpec {
        rent: Some(v1::Rent { price_max_micros_per_hour: 100_000, ..Default::default() }),
        placement: Some(v1::PlacementRules {
            host_labels: [("provider".to_owned(), provider.to_owned())].into(),
            ..Default::default()
        }),
        ..spec()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn failing_provider_does_not_delay_other_vms() {
    let lab = Lab::start(3, 1, 0).await;
    lab.await_voters(3).await;
    let client = lab.client();
    lab.create_image("tiny").await;
    for setting in ["vm-operations-workers", "vm-operations-workers-max"] {
        set(&client, setting, 1).await;
    }
    add_providers(&client, &[HEALTHY, FAILING].map(|name| (name, endpoint(name)))).await;

    let failing = Simulated::shared(&endpoint(FAILING), REGION);
    // More faults than the test makes calls.
    (0..1_000).for_each(|_| failing.inject(Fault::Refuse(ErrorKind::Transient)));
    let mut waiting = Vec::new();
    for name in ["ill-1", "ill-2", "ill-3"] {
        waiting.push(create_vm(&client, name, spec_at(FAILING)).await.unwrap());
        // Placement waits until the provider's prices are read.
        until("a zone", async || !get_vm(&client, name).await.unwrap().host.is_empty()).await;
    }
    // While three VMs wait for the failing provider, a local VM and one at the healthy provider are created.
    for (name, spec) in [("own", spec()), ("rented", spec_at(HEALTHY))] {
        let created = create_vm(&client, name, spec).await.unwrap();
        assert_eq!(wait_done(&client, &created).await.status, "done", "{name}");
    }
    assert_eq!(failing.billed_machines(), []);

    failing.clear_faults();
    for created in &waiting {
        assert_eq!(wait_done(&client, created).await.status, "done");
    }
    assert_eq!(failing.billed_machines().len(), waiting.len());
    lab.cluster.stop().await;
}
