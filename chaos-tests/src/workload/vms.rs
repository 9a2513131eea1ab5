//! VMs that never start. Their labels hold the values that clients read and write.

use std::time::Duration;

use client::{
    Client, Error,
    v1::{
        self, make_changes_request::Change, make_changes_response::Answer, vms_client::VmsClient,
    },
};

use super::{HostKind, Transport};

pub(super) const IMAGE: &str = "none";
const LABEL: &str = "value";

/// The timeout for creating a stopped VM.
const CREATE_TIMEOUT: Duration = Duration::from_secs(30);

pub(super) async fn get(client: &Client, request: v1::GetVmRequest) -> Result<v1::Vm, Error> {
    let got = client
        .call(request, async |channel, request| VmsClient::new(channel).get_vm(request).await);
    got.await
}

/// Lists all VMs that match a filter, page by page.
pub(super) async fn list(
    client: &Client,
    page_size: u32,
    filter: &str,
) -> Result<Vec<v1::Vm>, Error> {
    let mut page = v1::Page { page_size, filter: filter.to_owned(), ..Default::default() };
    let mut all = Vec::new();
    loop {
        let request = v1::ListVmsRequest { page: Some(page.clone()), ..Default::default() };
        let listed = client
            .call(request, async |channel, request| VmsClient::new(channel).list_vms(request).await)
            .await?;
        all.extend(listed.vms);
        if listed.next_page_token.is_empty() {
            return Ok(all);
        }
        page.page_token = listed.next_page_token;
    }
}

/// Returns the number in the VM's label; 0 without one.
pub(super) fn value(vm: &v1::Vm) -> u64 {
    let label = vm.spec.as_ref().and_then(|spec| spec.labels.get(LABEL)?.parse().ok());
    label.unwrap_or_default()
}

/// Creates a VM and waits for its operation, after which only writes change its etag.
pub(super) async fn create(client: &Client, name: &str) -> Result<v1::Vm, Error> {
    let request = v1::CreateVmRequest {
        mutation: client.new_mutation().await?,
        name: name.to_owned(),
        spec: Some(spec(0)),
        stopped: true,
        ..Default::default()
    };
    let created = client
        .call(request, async |channel, request| VmsClient::new(channel).create_vm(request).await);
    let created = created.await?;
    if !created.operation.is_empty() {
        client.wait(&created.operation, CREATE_TIMEOUT, |_| ()).await?;
    }
    get(client, v1::GetVmRequest { vm: created.object, ..Default::default() }).await
}

pub(super) async fn update(
    transport: Transport<'_>,
    request: v1::UpdateVmRequest,
) -> Result<v1::Outcome, Error> {
    match transport {
        Transport::Call(client) => {
            let done = client.call(request, async |channel, request| {
                VmsClient::new(channel).update_vm(request).await
            });
            done.await
        }
        Transport::Stream(_, changes) => match changes.make(Change::UpdateVm(request)).await? {
            Answer::Outcome(outcome) => Ok(outcome),
            other @ (Answer::Lock(_) | Answer::Refusal(_)) => {
                unreachable!("an update was answered with {other:?}")
            }
        },
    }
}

/// Returns a minimal spec with `value` in its label.
pub(super) fn spec(value: u64) -> v1::VmSpec {
    v1::VmSpec {
        vcpus: 1,
        memory_mib: 16,
        image: IMAGE.to_owned(),
        labels: [(LABEL.to_owned(), value.to_string())].into(),
        placement: Some(HostKind::Simulated.placement()),
        ..Default::default()
    }
}
