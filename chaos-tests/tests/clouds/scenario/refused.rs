//! Requests for a machine that a cloud refuses although the credentials are good.
//!
//! Each row of `REFUSALS` gets a VM, and the proxy refuses the first request for its machine. A VM that fails must have
//! no billed machine, and must run after `vm start`.

use futures_util::future;

use super::Vm;
use crate::{run::Run, script::Action};

/// Cloud, status, code, message, and a part of the reason if the VM must fail. Otherwise it must run without help.
const REFUSALS: [(&str, u16, &str, &str, Option<&str>); 9] = [
    (
        "aws",
        403,
        "AuthFailure.ServiceLinkedRoleCreationNotPermitted",
        "The provided credentials do not have permission to create the service-linked role for EC2 Spot Instances.",
        Some("create-service-linked-role"),
    ),
    (
        "aws",
        400,
        "PendingVerification",
        "Your request for accessing resources in this region is being validated.",
        None,
    ),
    (
        "aws",
        400,
        "AuthFailure",
        "Not authorized for images: [ami-12c6146b]",
        Some("Not authorized for images"),
    ),
    (
        "aws",
        400,
        "InsufficientFreeAddressesInSubnet",
        "There are not enough free addresses in the subnet.",
        None,
    ),
    (
        "google",
        412,
        "conditionNotMet",
        "Constraint constraints/compute.vmExternalIpAccess violated for project 1.",
        Some("compute.vmExternalIpAccess"),
    ),
    (
        "azure",
        409,
        "SubscriptionNotRegisteredForFeature",
        "The subscription is not registered.",
        Some("is not registered"),
    ),
    (
        "azure",
        409,
        "AzureSpotFeatureNotEnabledForSubscription",
        "Spot is not enabled.",
        Some("is not enabled"),
    ),
    ("azure", 409, "OperationNotAllowed", "The operation is not allowed at this time.", None),
    (
        "azure",
        400,
        "StaticPublicIPCountLimitReached",
        "Cannot create more than 10 public IP addresses.",
        None,
    ),
];

pub async fn launches_refused(run: &Run) {
    let scenarios = REFUSALS.into_iter().enumerate().map(async |(number, refusal)| {
        let (cloud, status, code, message, reason) = refusal;
        let vm = Vm::new(run, cloud, &format!("refused-{number}"));
        let (vendor, name) = (vm.cloud.vendor, vm.machine_name_prefix());
        let response = Action::Respond(status, vendor.refusal_body(code, message));
        let rule = vm
            .cloud
            .proxy
            .script
            .once(&[vendor.create_request.0, vendor.create_request.1, &name], response);
        vm.create();
        vm.await_rule(&rule, code).await;
        match reason {
            Some(reason) => vm.fails_and_recovers(reason).await,
            None => drop(vm.await_phase("running").await),
        }
    });
    future::join_all(scenarios).await;
}
