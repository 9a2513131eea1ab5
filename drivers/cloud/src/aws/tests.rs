//! Tests of EC2 request building and response parsing, without a server.

use std::collections::BTreeMap;

use domain::{
    Revision,
    id::{ClusterId, VmId},
};
use drivers::ErrorKind;
use newtype_uuid::GenericUuid;
use uuid::Uuid;

use super::{
    error,
    network::Nic,
    query::{self, Query},
    response::{Images, Reservations, SpotPrices, Types, Zones},
};
use crate::{Cause, Key, Machine, MachineRequest, Reason, State, http::Response};

const INSTANCES: &str = include_str!("tests/instances.xml");
const IMAGE: &str = r"<DescribeImagesResponse><imagesSet><item><imageId>ami-1</imageId>
    <rootDeviceName>/dev/xvda</rootDeviceName><blockDeviceMapping>
    <item><deviceName>/dev/xvda</deviceName><ebs><snapshotId>snap-1</snapshotId><volumeSize>8</volumeSize>
        <deleteOnTermination>false</deleteOnTermination></ebs></item>
    <item><deviceName>/dev/sdb</deviceName><virtualName>ephemeral0</virtualName></item>
    <item><deviceName>/dev/sdc</deviceName><ebs><volumeSize>1</volumeSize></ebs></item>
    </blockDeviceMapping></item></imagesSet></DescribeImagesResponse>";

fn key() -> Key {
    Key {
        cluster: ClusterId::from_untyped_uuid(Uuid::from_u128(1)),
        vm: VmId::from_untyped_uuid(Uuid::from_u128(2)),
        since: Revision::from_u64(7),
    }
}

fn wanted(machine: &str, disk_mib: u32) -> MachineRequest {
    MachineRequest {
        key: key(),
        name: "web".to_owned(),
        zone: "eu-central-1a".to_owned(),
        machine_type: machine.to_owned(),
        image: "ami-1".to_owned(),
        disk_mib,
        user_data: b"#cloud-config".to_vec(),
        labels: BTreeMap::from([("team".to_owned(), "a & b".to_owned())]),
        spot_max_micros: None,
        nested: false,
        startup_script: String::new(),
    }
}

fn run(machine: &str, disk_mib: u32) -> Query {
    let images: Images = quick_xml::de::from_str(IMAGE).unwrap();
    query::run_instances(&wanted(machine, disk_mib), &images.images_set.item[0], None)
}

fn run_spot() -> Query {
    let images: Images = quick_xml::de::from_str(IMAGE).unwrap();
    let wanted = MachineRequest { spot_max_micros: Some(1_050_000), ..wanted("m5.large", 1024) };
    let groups = ["sg-1".to_owned()];
    let nic = Nic { subnet: "subnet-1", security_groups: &groups, has_public_address: false };
    query::run_instances(&wanted, &images.images_set.item[0], Some(nic))
}

fn run_nested(machine_type: &str) -> Query {
    let images: Images = quick_xml::de::from_str(IMAGE).unwrap();
    let wanted = MachineRequest { nested: true, ..wanted(machine_type, 1024) };
    query::run_instances(&wanted, &images.images_set.item[0], None)
}

#[test]
fn launch_request_has_a_client_token_and_deletes_disks_on_termination() {
    let actual = run("t3a.small", 8 * 1024 + 1).parameters;
    let actual: Vec<String> =
        actual.iter().map(|(name, value)| format!("{name}={value}")).collect();
    let key = key().to_string();
    let name = format!("web-{}", &key[..16]);
    let tags = [
        ("Name", name.as_str()),
        ("novacron-cluster", "00000000-0000-0000-0000-000000000001"),
        ("novacron-fence", "7"),
        ("novacron-vm", "00000000-0000-0000-0000-000000000002"),
        ("team", "a & b"),
    ];
    let mut expected = vec![
        format!("ClientToken={key}"),
        "MinCount=1".to_owned(),
        "MaxCount=1".to_owned(),
        "ImageId=ami-1".to_owned(),
        "InstanceType=t3a.small".to_owned(),
        "Placement.AvailabilityZone=eu-central-1a".to_owned(),
        "MetadataOptions.HttpTokens=required".to_owned(),
        "InstanceInitiatedShutdownBehavior=stop".to_owned(),
        "CreditSpecification.CpuCredits=standard".to_owned(),
        "UserData=I2Nsb3VkLWNvbmZpZw==".to_owned(),
        "BlockDeviceMapping.1.DeviceName=/dev/xvda".to_owned(),
        "BlockDeviceMapping.1.Ebs.DeleteOnTermination=true".to_owned(),
        "BlockDeviceMapping.1.Ebs.VolumeSize=9".to_owned(),
        "BlockDeviceMapping.2.DeviceName=/dev/sdc".to_owned(),
        "BlockDeviceMapping.2.Ebs.DeleteOnTermination=true".to_owned(),
    ];
    for (resource, number) in ["instance", "volume"].iter().zip(1..) {
        expected.push(format!("TagSpecification.{number}.ResourceType={resource}"));
        for ((name, value), at) in tags.iter().zip(1..) {
            let tag = format!("TagSpecification.{number}.Tag.{at}");
            expected.extend([format!("{tag}.Key={name}"), format!("{tag}.Value={value}")]);
        }
    }
    assert_eq!(actual, expected);

    let non_burstable = run("m5.large", 1024).body();
    assert!(
        !non_burstable.contains("Credit") && !non_burstable.contains("VolumeSize"),
        "{non_burstable}"
    );
    assert!(
        non_burstable.starts_with("Action=RunInstances&Version=2016-11-15&ClientToken="),
        "{non_burstable}"
    );
    assert!(
        non_burstable.ends_with("Key=team&TagSpecification.2.Tag.5.Value=a%20%26%20b"),
        "{non_burstable}"
    );
}

#[test]
fn spot_request_terminates_on_preemption() {
    let actual = run_spot().body();
    let expected = "&InstanceInitiatedShutdownBehavior=terminate&InstanceMarketOptions.MarketType=spot\
        &InstanceMarketOptions.SpotOptions.MaxPrice=1.050000\
        &InstanceMarketOptions.SpotOptions.SpotInstanceType=one-time\
        &InstanceMarketOptions.SpotOptions.InstanceInterruptionBehavior=terminate&";
    assert!(actual.contains(expected), "{actual}");
}

#[test]
fn nested_virtualisation_is_enabled_only_on_request() {
    let nested = run_nested("m8i.large").body();
    assert!(nested.contains("&CpuOptions.NestedVirtualization=enabled&"), "{nested}");

    for plain in [run("m8i.large", 1024).body(), run_nested("m7i.metal-24xl").body()] {
        assert!(!plain.contains("CpuOptions"), "{plain}");
    }
}

/// Builds every EC2 request, each with all its optional parameters.
fn all_queries() -> Vec<Query> {
    vec![
        query::zones(),
        query::instance_types(&["m5.large", "t3.nano"]).page(Some("next")),
        query::image("ami-1"),
        query::images("self", "debian-*").page(Some("next")),
        query::subnets(&["subnet-1".to_owned()], Some("vpc-1")).page(Some("next")),
        query::security_groups(&["sg-1".to_owned()]),
        query::instances().page(Some("next")),
        query::instance("i-1"),
        query::instances_with_key(&key()),
        run("t3.nano", 1 << 20),
        query::tag("i-1", &key()),
        run_spot(),
        run_nested("m8i.large"),
        query::spot_prices(&["m5.large"], jiff::Timestamp::UNIX_EPOCH).page(Some("next")),
        query::start("i-1"),
        query::stop("i-1", true),
        query::reboot("i-1"),
        query::set_type("i-1", "m5.large"),
        query::set_standard_credits("i-1"),
        query::terminate("i-1"),
        query::console_output("i-1"),
    ]
}

#[test]
fn every_request_agrees_with_the_vendors_description() {
    let model = include_str!("model.txt");
    for query in all_queries() {
        let action = query.action;
        let lines = model.lines().skip_while(|line| *line != action).skip(1);
        let lines = lines.take_while(|line| !line.is_empty()).map(|line| line.split(' ').collect());
        let known: Vec<Vec<&str>> = lines.collect();
        assert!(!known.is_empty(), "{action} is not there");
        let general = |name: &str| {
            let parts =
                name.split('.').map(|part| if part.parse::<u32>().is_ok() { "N" } else { part });
            parts.collect::<Vec<_>>().join(".")
        };
        for (name, value) in &query.parameters {
            let row = known.iter().find(|row| row[0] == general(name));
            let kind = row.unwrap_or_else(|| panic!("{action} has no {name}"))[1];
            let fits = match kind {
                "string" | "blob" => true,
                "boolean" => value.parse::<bool>().is_ok(),
                "integer" => value.parse::<u32>().is_ok(),
                "timestamp" => value.parse::<jiff::Timestamp>().is_ok(),
                values => values.split('|').any(|one| one == value),
            };
            assert!(fits, "{action}: {name}={value} is no {kind}");
        }
        let names: Vec<String> = query.parameters.iter().map(|(name, _)| general(name)).collect();
        for row in known.iter().filter(|row| row.get(2) == Some(&"required")) {
            // A structure's fields are required only if the structure is present.
            let of = row[0].trim_end_matches(".N").rsplit_once('.').map_or("", |(of, _)| of);
            let wanted = names.iter().any(|name| name.starts_with(of));
            let is_present = names.iter().any(|name| name.starts_with(row[0]));
            assert!(is_present || !wanted, "{action} lacks {}", row[0]);
        }
    }
}

#[test]
fn own_and_foreign_machines_are_parsed() {
    let page = |token: &str| -> Reservations {
        quick_xml::de::from_str(&INSTANCES.replace("TOKEN", token)).unwrap()
    };
    // A user's copy has the same tags.
    let mut copied = page("theirs").reservation_set.item.remove(0).instances_set.item;
    assert_eq!(Machine::from(copied.remove(0)).key, None);
    let page = page(&key().to_string());
    assert_eq!(page.next_token.as_deref(), Some("eyJ2"));
    let reservations = page.reservation_set.item.into_iter();
    let machines = reservations.flat_map(|of| of.instances_set.item).map(Machine::from);
    let ours = Machine {
        id: "i-0123456789abcdef0".to_owned(),
        name: "web-1".to_owned(),
        key: Some(key()),
        zone: "eu-central-1a".to_owned(),
        machine_type: "m5.large".to_owned(),
        state: State::Running,
        fault: None,
        addresses: vec!["203.0.113.5".parse().unwrap(), "172.31.0.5".parse().unwrap()],
        preempted: false,
        client_token: Some(key().to_string()),
        disk_mib: 0,
    };
    let other = |id: &str, state| Machine {
        id: id.to_owned(),
        name: String::new(),
        key: None,
        client_token: None,
        state,
        addresses: Vec::new(),
        ..ours.clone()
    };
    let full = "Server.InsufficientInstanceCapacity: Insufficient capacity.".to_owned();
    let spot = "Server.SpotInstanceTermination: Spot instance termination.".to_owned();
    let expected = [
        ours.clone(),
        Machine { fault: Some(Reason::new(Cause::Capacity, full)), ..other("i-2", State::Ended) },
        other("i-3", State::Changing),
        Machine {
            fault: Some(Reason::new(Cause::User, "User initiated shutdown")),
            ..other("i-4", State::Stopped)
        },
        Machine {
            fault: Some(Reason::new(Cause::Capacity, spot)),
            preempted: true,
            ..other("i-5", State::Ended)
        },
    ];
    assert_eq!(machines.collect::<Vec<_>>(), expected);
    let none = "<DescribeInstancesResponse><reservationSet/></DescribeInstancesResponse>";
    let none: Reservations = quick_xml::de::from_str(none).unwrap();
    assert!(none.reservation_set.item.is_empty() && none.next_token.is_none());
}

#[test]
fn examination_reports_lost_features_and_obstacles() {
    let instance = |more: &str| {
        let text = format!(
            "<DescribeInstancesResponse><reservationSet><item><instancesSet><item><instanceId>i-1</instanceId>\
             <instanceType>m5.large</instanceType><instanceState><name>running</name></instanceState>\
             <placement><availabilityZone>a</availabilityZone></placement>{more}</item></instancesSet></item>\
             </reservationSet></DescribeInstancesResponse>"
        );
        let page: Reservations = quick_xml::de::from_str(&text).unwrap();
        page.reservation_set.item[0].instances_set.item[0].adoption_info()
    };
    let disk = |deleted: bool| {
        format!(
            "<blockDeviceMapping><item><deviceName>/dev/sdb</deviceName><ebs><volumeId>vol-1</volumeId>\
             <deleteOnTermination>{deleted}</deleteOnTermination></ebs></item></blockDeviceMapping>"
        )
    };
    let group =
        "<tagSet><item><key>aws:autoscaling:groupName</key><value>web</value></item></tagSet>";
    for (more, lost, obstacles) in [
        ("<blockDeviceMapping/>".to_owned(), 0, 0),
        (disk(true), 0, 0),
        (disk(false), 1, 0),
        ("<instanceLifecycle>spot</instanceLifecycle>".to_owned(), 1, 0),
        (group.to_owned(), 0, 1),
    ] {
        let found = instance(&more);
        assert_eq!(
            (found.lost_features.len(), found.obstacles.len()),
            (lost, obstacles),
            "{found:?}"
        );
    }
}

#[test]
fn reads_zones_and_types() {
    let text = "<DescribeAvailabilityZonesResponse><availabilityZoneInfo>\
        <item><zoneState>available</zoneState><messageSet/><zoneName>us-east-1a</zoneName></item>\
        </availabilityZoneInfo></DescribeAvailabilityZonesResponse>";
    let zones: Zones = quick_xml::de::from_str(text).unwrap();
    assert_eq!(zones.availability_zone_info.item[0].zone_name, "us-east-1a");

    let text = "<DescribeInstanceTypesResponse><instanceTypeSet><item>\
        <instanceType>t4g.small</instanceType><burstablePerformanceSupported>true</burstablePerformanceSupported>\
        <processorInfo><supportedArchitectures><item>arm64</item></supportedArchitectures></processorInfo>\
        <vCpuInfo><defaultVCpus>2</defaultVCpus><defaultCores>2</defaultCores></vCpuInfo>\
        <memoryInfo><sizeInMiB>2048</sizeInMiB></memoryInfo></item></instanceTypeSet></DescribeInstanceTypesResponse>";
    let mut types: Types = quick_xml::de::from_str(text).unwrap();
    let offer = types.instance_type_set.item.remove(0).offer(16_800, 5_000);
    assert_eq!((offer.vcpus, offer.memory_mib, offer.shared_cpu, offer.arm), (2, 2048, true, true));
    assert_eq!((offer.machine_type.as_str(), offer.price_micros_per_hour), ("t4g.small", 16_800));
    assert_eq!(offer.spot_price_micros_per_hour, 5_000);

    let text = "<DescribeSpotPriceHistoryResponse><requestId>1</requestId><spotPriceHistorySet><item>\
        <instanceType>m5.large</instanceType><productDescription>Linux/UNIX</productDescription>\
        <spotPrice>0.041200</spotPrice><timestamp>2026-12-21T08:00:00.000Z</timestamp>\
        <availabilityZone>us-east-1a</availabilityZone></item></spotPriceHistorySet><nextToken/>\
        </DescribeSpotPriceHistoryResponse>";
    let prices: SpotPrices = quick_xml::de::from_str(text).unwrap();
    let price = &prices.spot_price_history_set.item[0];
    assert_eq!((price.instance_type.as_str(), price.spot_price.as_str()), ("m5.large", "0.041200"));
}

#[test]
fn refusals_map_to_error_kinds() {
    let check =
        |query: &Query, status: u16, code: &str, message: &str, kind: ErrorKind, part: &str| {
            let error = format!("<Error><Code>{code}</Code><Message>{message}</Message></Error>");
            let body = match query.service {
                "sts" => format!("<ErrorResponse>{error}<RequestId>1</RequestId></ErrorResponse>"),
                _ => {
                    format!("<Response><Errors>{error}</Errors><RequestID>1</RequestID></Response>")
                }
            };
            let response =
                Response { status, headers: http::HeaderMap::new(), body: body.into_bytes() };
            let error = error::classify(query, &response);
            assert_eq!(error.kind, kind, "{code}: {error}");
            assert!(error.message.contains(part) && !error.message.contains("cipher"), "{error}");
        };
    let (run, start) = (run("m5.large", 0), query::start("i-1"));
    check(&run, 500, "InsufficientInstanceCapacity", "No room.", ErrorKind::Capacity, "No room");
    check(&run, 400, "Unsupported", "Not in this zone.", ErrorKind::Capacity, "Not in this zone");
    check(&run, 400, "VcpuLimitExceeded", "32 is all.", ErrorKind::Quota, "32 is all");
    check(&run, 400, "IdempotentParameterMismatch", "Differs.", ErrorKind::Ambiguous, "Differs");
    check(&run, 400, "IdempotentInstanceTerminated", "Gone.", ErrorKind::Capacity, "Gone");
    check(&run, 400, "InvalidParameterValue", "Odd.", ErrorKind::Permanent, "Odd");
    check(&run, 400, "InvalidAMIID.NotFound", "None.", ErrorKind::Permanent, "map the image");
    check(&run, 400, "VPCIdNotSpecified", "None.", ErrorKind::Permanent, "default network");
    check(&start, 400, "InvalidInstanceID.NotFound", "None.", ErrorKind::NotFound, "None");
    check(&start, 400, "IncorrectInstanceState", "Ending.", ErrorKind::Conflict, "Ending");
    check(&query::instances(), 400, "RequestExpired", "Has expired.", ErrorKind::Auth, "expired");
    check(&start, 401, "AuthFailure", "Not valid.", ErrorKind::Auth, "credentials");
    let identity = query::identity();
    check(&identity, 403, "InvalidClientTokenId", "Not valid.", ErrorKind::Auth, "credentials");
    let denied = "You are not authorized. User: arn:aws:iam::1:user/u is not authorized to perform: \
                  ec2:CreateTags on resource: x. Encoded authorization failure message: cipher";
    check(
        &run,
        403,
        "UnauthorizedOperation",
        denied,
        ErrorKind::Permanent,
        "the permission ec2:CreateTags is",
    );
    let old = "You are not authorized to perform this operation.";
    check(
        &start,
        403,
        "UnauthorizedOperation",
        old,
        ErrorKind::Permanent,
        "the permission ec2:StartInstances is",
    );
    // Without this permission the driver can do nothing, so it is `Auth`.
    let list = query::instances();
    let part = "the permission ec2:DescribeInstances is";
    check(&list, 403, "UnauthorizedOperation", old, ErrorKind::Auth, part);
}
