//! The devices of a host. Only its driver knows them one by one.

use actors::LocalHost;
use domain::{
    State,
    host::{Capability, Host},
};
use drivers::{ErrorKind, device::Device};
use proto::v1;
use tonic::{Code, Status};

use crate::api::{change::not_found, errors, relay::call_driver};

pub(super) fn ensure_supported(host: &Host) -> Result<(), Status> {
    host.require(Capability::Hardware).map_err(errors::rejected)
}

pub(super) async fn list(
    state: &State,
    host: &LocalHost,
) -> Result<v1::ListHostDevicesResponse, Status> {
    let show = |device: Device| v1::HostDevice {
        address: device.address,
        id: device.id,
        description: device.description,
        bus: if device.usb.is_some() { "usb" } else { "pci" }.to_owned(),
        kind: device.kind.map(|kind| kind.to_string()).unwrap_or_default(),
        functions: device.functions,
        problem: device.problem.unwrap_or_default(),
        vm: device.vm.map_or_else(String::new, |id| {
            state.vms.get(&id).map_or(id.to_string(), |vm| format!("{}/{}", vm.project, vm.name))
        }),
        used_by: device.used_by.map_or_else(String::new, |owner| {
            let project = state.projects.keys().find(|name| state.device_owner(name) == owner);
            project.map_or_else(|| "a deleted project".to_owned(), ToString::to_string)
        }),
    };
    let devices = call_driver(host.driver.devices(true)).await?;
    Ok(v1::ListHostDevicesResponse { devices: devices.into_iter().map(show).collect() })
}

pub(super) async fn mark_cleaned(
    host: &LocalHost,
    address: &str,
) -> Result<v1::MarkDeviceCleanedResponse, Status> {
    let call = async {
        match host.driver.mark_cleaned(address).await {
            Err(error) if error.kind == ErrorKind::NotFound => {
                Ok(Some(errors::rejected(not_found("device", address))))
            }
            Err(error) if error.kind == ErrorKind::Conflict => {
                Ok(Some(errors::status(Code::FailedPrecondition, &error.message, "DEVICE_IN_USE")))
            }
            marked => marked.map(|()| None),
        }
    };
    if let Some(refusal) = call_driver(call).await? {
        return Err(refusal);
    }
    tracing::info!(host = %host.name, address, "a device was marked as cleaned");
    Ok(v1::MarkDeviceCleanedResponse {})
}
