//! Tests how the zone driver handles the responses that EC2 documents.
//!
//! The real AWS driver calls a scripted server on loopback, which has at most one machine, `i-1`. `launch_spec(1, 2,
//! 3)` orders a `small-1` machine for VM 1, placed at log index 2, by a node whose lease on the zone dates from index
//! 3. Each `.driver()` has an empty cache.

use cloud::Kind;
use domain::{
    host::Shortage,
    instance::{EndReason, ObservedState},
};
use drivers::{Driver, ErrorKind, ExpectedMachine, LaunchSpec, Market};

use super::{
    mock_api::{MockApi, key},
    node::{ZONE, launch_spec, resized},
};

fn web_launch() -> LaunchSpec {
    launch_spec(1, 2, 1)
}

/// Builds EC2's XML for the test VM's machine.
fn instance(machine_type: &str, state: &str, reason: &str, has_tags: bool) -> String {
    let key = key(&web_launch());
    let tags = key
        .tags()
        .map(|(name, value)| format!("<item><key>{name}</key><value>{value}</value></item>"));
    let tags = if has_tags { tags.concat() } else { String::new() };
    format!(
        "<instancesSet><item><instanceId>i-1</instanceId><instanceType>{machine_type}</instanceType>\
         <instanceState><name>{state}</name></instanceState><clientToken>{key}</clientToken>\
         <placement><availabilityZone>{ZONE}</availabilityZone></placement><tagSet>{tags}</tagSet>\
         <stateReason><code>{reason}</code><message>{reason}: details</message></stateReason></item></instancesSet>"
    )
}

fn listing(instance: &str) -> (u16, String) {
    (200, format!("<R><reservationSet><item>{instance}</item></reservationSet></R>"))
}

fn refusal(status: u16, code: &str, message: &str) -> (u16, String) {
    let error = format!("<Error><Code>{code}</Code><Message>{message}</Message></Error>");
    (status, format!("<Response><Errors>{error}</Errors></Response>"))
}

/// Starts a mock EC2 that responds to `RunInstances` with `launch`, and lists `machine`.
async fn ec2(launch: (u16, String), machine: String) -> MockApi {
    MockApi::start(Kind::Aws, move |request, _| {
        if request.contains("=DescribeImages") {
            (200, "<R><imagesSet><item><blockDeviceMapping/></item></imagesSet></R>".to_owned())
        } else if request.contains("=RunInstances") {
            launch.clone()
        } else {
            listing(&machine)
        }
    })
    .await
}

async fn ec2_listing(machine: String) -> MockApi {
    ec2((200, format!("<R>{}</R>", instance("small-1", "pending", "pending", true))), machine).await
}

#[tokio::test]
async fn failed_launch_is_an_auth_error_only_for_bad_credentials() {
    use ErrorKind::{Auth, Capacity, Permanent, Quota, Transient};
    let invalid = "AWS was not able to validate the provided access credentials";
    let no_role = "AuthFailure.ServiceLinkedRoleCreationNotPermitted";
    // Columns: EC2's HTTP status, error code and message; then the expected error kind, a part of the driver's message,
    // and the shortage that the driver reports.
    for (status, code, message, kind, part, shortage) in [
        (403, no_role, "", Permanent, "create-service-linked-role", None),
        (400, "PendingVerification", "in minutes", Transient, "in minutes", None),
        (400, "AuthFailure", "Not authorized for images: [ami-1]", Permanent, "ami-1", None),
        (403, "SomeNewCode", "forbidden", Permanent, "forbidden", None),
        (400, "RequestExpired", "", Transient, "RequestExpired", None),
        (400, "AuthFailure", invalid, Auth, "credentials", None),
        (403, "InvalidClientTokenId", "", Auth, "credentials", None),
        (403, "SignatureDoesNotMatch", "", Auth, "credentials", None),
        (400, "ExpiredToken", "", Auth, "credentials", None),
        (400, "Blocked", "", Auth, "credentials", None),
        (500, "InsufficientInstanceCapacity", "", Capacity, "Capacity", None),
        (400, "VcpuLimitExceeded", "", Quota, "Vcpu", Some(Shortage::Quota)),
        (400, "InsufficientFreeAddressesInSubnet", "", Capacity, "Subnet", Some(Shortage::Zone)),
    ] {
        let node = ec2(refusal(status, code, message), String::new()).await.driver();
        let error = node.prepare(&web_launch()).await.unwrap_err();
        assert_eq!((error.kind, node.shortage(&error)), (kind, shortage), "{code}: {error}");
        assert!(error.message.contains(part), "{code}: {error}");
    }
}

#[tokio::test]
async fn launches_are_delayed_while_aws_verifies_the_account() {
    let ec2 = ec2(refusal(400, "PendingVerification", ""), String::new()).await;
    let node = ec2.driver();
    for order in [web_launch(), web_launch(), launch_spec(2, 3, 1)] {
        assert_eq!(node.prepare(&order).await.unwrap_err().kind, ErrorKind::Transient);
    }
    // Only the first call reached EC2, although the third was for another VM.
    assert_eq!(ec2.requests("=RunInstances").len(), 1);
}

#[tokio::test]
async fn failed_launch_is_permanent_unless_capacity_was_lacking() {
    // Columns: EC2's reason for terminating the new machine, expected error kind.
    for (reason, kind) in [
        ("Server.InsufficientInstanceCapacity", ErrorKind::Capacity),
        ("Server.SpotInstanceTermination", ErrorKind::Capacity),
        ("Server.InternalError", ErrorKind::Permanent),
        ("Client.InternalError", ErrorKind::Permanent),
        ("Client.InvalidSnapshot.NotFound", ErrorKind::Permanent),
        ("Client.VolumeLimitExceeded", ErrorKind::Permanent),
    ] {
        let ec2 = ec2_listing(instance("small-1", "terminated", reason, true)).await;
        // The second driver has taken the zone over, and finds the machine in a listing.
        for order in [web_launch(), launch_spec(1, 2, 3)] {
            let node = ec2.driver();
            let error = node.prepare(&order).await.unwrap_err();
            assert_eq!(error.kind, kind, "{error}");
            assert!(error.message.contains(reason), "{error}");
            assert_eq!(node.observe(order.vm).await.unwrap().observed, ObservedState::Absent);
        }
        assert_eq!(ec2.requests("=RunInstances").len(), 1, "{reason}");
    }
}

#[tokio::test]
async fn stop_by_aws_is_not_reported_as_a_guest_shutdown() {
    // Columns: EC2's reason for the stop, the end reason that the driver reports.
    for (reason, ended) in [
        ("Server.ScheduledStop", EndReason::Crashed),
        ("Client.UserInitiatedShutdown", EndReason::Killed),
        ("Client.InstanceInitiatedShutdown", EndReason::Shutdown),
        ("Client.UserInitiatedHibernate", EndReason::Shutdown),
    ] {
        let node = ec2_listing(instance("small-1", "stopped", reason, true)).await.driver();
        assert_eq!(
            node.observe(web_launch().vm).await.unwrap().observed,
            ObservedState::Stopped(ended)
        );
        let mentions_cause =
            node.status_message(web_launch().vm).is_some_and(|notice| notice.contains(reason));
        assert_eq!(mentions_cause, ended != EndReason::Shutdown, "{reason}");
    }
}

#[tokio::test]
async fn a_preempted_machine_is_recognized_without_its_tags() {
    // The cluster may have recorded the machine's id or not. The client token still holds the key.
    for id in [None, Some("i-1".to_owned())] {
        let machine = instance("small-1", "terminated", "Server.SpotInstanceTermination", false);
        let (node, order) = (ec2_listing(machine).await.driver(), web_launch());
        node.expect_machines([(order.vm, ExpectedMachine { since: order.fence, id })].into());
        assert_eq!(node.observe(order.vm).await.unwrap().observed, ObservedState::Absent);
        assert!(node.was_preempted(order.vm));
    }
}

#[tokio::test]
async fn a_graceful_reboot_does_not_stop_the_machine() {
    let ec2 = ec2_listing(instance("small-1", "running", "", true)).await;
    let (node, order) = (ec2.driver(), web_launch());
    node.observe(order.vm).await.unwrap();
    assert!(node.machine(order.vm).unwrap().graceful_reboot);
    node.reboot_gracefully(order.vm, order.fence).await.unwrap();
    let sent = ["=RebootInstances", "=StopInstances"].map(|action| ec2.requests(action).len());
    assert_eq!(sent, [1, 0]);
}

/// Starts a mock EC2 with a stopped `small-1`, and capacity only for the type `available`.
async fn with_capacity_for(available: &'static str) -> MockApi {
    MockApi::start(Kind::Aws, move |request, before| {
        let mut types = before.iter().filter_map(|it| it.split("InstanceType.Value=").nth(1));
        let machine = types.next_back().unwrap_or("small-1");
        let mut since_resize = before.iter().rev().take_while(|it| !it.contains("=Modify"));
        let is_started = since_resize.any(|it| it.contains("=StartInstances"));
        if request.contains("=StartInstances") && machine != available {
            return refusal(500, "InsufficientInstanceCapacity", "none left");
        }
        let state = if is_started && machine == available { "running" } else { "stopped" };
        listing(&instance(machine, state, "", true))
    })
    .await
}

#[tokio::test]
async fn a_machine_starts_with_its_old_type_if_the_new_one_is_sold_out() {
    let (node, order) = (with_capacity_for("small-1").await.driver(), launch_spec(1, 2, 3));
    node.start(&resized(&order, "large-4")).await.unwrap();
    let seen = node.observe(order.vm).await.unwrap();
    // No generation: the guest does not run with the resized spec.
    assert_eq!((seen.observed, seen.generation), (ObservedState::Running, None));
    assert_eq!(node.machine(order.vm).unwrap().machine_type, "small-1");
    assert!(node.status_message(order.vm).unwrap().contains("none left"));
}

#[tokio::test]
async fn a_start_without_capacity_is_not_repeated_at_once() {
    let ec2 = with_capacity_for("none").await;
    let (node, order) = (ec2.driver(), launch_spec(1, 2, 3));
    // Only the first start reaches EC2. The others fall into the backoff.
    for kind in [ErrorKind::Capacity, ErrorKind::Transient, ErrorKind::Transient] {
        assert_eq!(node.start(&order).await.unwrap_err().kind, kind);
    }
    assert_eq!(ec2.requests("=StartInstances").len(), 1);
    // Skip the backoff: 60 s plus up to 25% of jitter.
    tokio::time::pause();
    tokio::time::advance(std::time::Duration::from_secs(76)).await;
    tokio::time::resume();
    assert_eq!(node.start(&order).await.unwrap_err().kind, ErrorKind::Capacity);
}

#[tokio::test]
async fn on_demand_prices_are_read_when_spot_prices_fail() {
    let ec2 = MockApi::start(Kind::Aws, |request, _| {
        if request.contains("=DescribeSpotPriceHistory") {
            return refusal(400, "InvalidParameterValue", "");
        }
        let types = "<R><instanceTypeSet><item><instanceType>t3a.large</instanceType>\
            <processorInfo><supportedArchitectures/></processorInfo><vCpuInfo><defaultVCpus>2</defaultVCpus></vCpuInfo>\
            <memoryInfo><sizeInMiB>8192</sizeInMiB></memoryInfo></item></instanceTypeSet></R>";
        (200, types.to_owned())
    })
    .await;
    let offer = ec2.cloud.offers().await.unwrap().remove(0);
    assert!(offer.price_micros_per_hour > 0 && offer.spot_price_micros_per_hour == 0, "{offer:?}");
    let request = ec2.requests("StartTime").remove(0).replace("%3A", ":");
    let time = request.split('&').find_map(|pair| pair.strip_prefix("StartTime=")).unwrap();
    // The time is sent without fractions of a second.
    assert_eq!(time.len(), "2026-12-22T14:16:30Z".len(), "{time}");
}

#[test]
fn a_profile_that_names_other_credentials_is_refused() {
    let keys = "aws_access_key_id=A\naws_secret_access_key=s";
    for field in ["sso_session", "sso_start_url", "login_session", "credential_process"] {
        let file = format!("[default]\n{keys}\n{field}=hidden\n[plain]\n{keys}");
        let problem = cloud::read(Kind::Aws, file.as_bytes(), "").unwrap_err().to_string();
        let mentions_cause =
            problem.starts_with(&format!("{} is not supported", field.to_lowercase()));
        assert!(mentions_cause && !problem.contains("hidden"), "{problem}");
        cloud::read(Kind::Aws, file.as_bytes(), "plain").unwrap();
    }
}
