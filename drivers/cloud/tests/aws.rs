//! Tests the EC2 driver against moto, a mock of AWS: `make long NAME=clouds`, or
//! `drivers/cloud/tools/clouds --aws scripts/cargo-all test --test aws`.
//!
//! The script sets `CLOUDS_AWS` to moto's URL and `CLOUDS_PYTHON` to a Python with boto3. The tests use boto3 to read
//! back what the driver has created.
#![allow(clippy::unwrap_used, reason = "a panic fails the test")]
#![allow(clippy::print_stdout, reason = "a skipped test prints the reason")]

#[path = "aws/ec2.rs"]
mod ec2;

use std::{collections::BTreeMap, process::Command, sync::Arc, time::Duration};

use cloud::{
    Cloud, Key, Kind, Machine, MachineRequest, State,
    conformance::{self, Params},
};
use domain::{
    Revision,
    id::{ClusterId, VmId},
};
use drivers::ErrorKind;
use newtype_uuid::GenericUuid;
use uuid::Uuid;

const REGION: &str = "eu-central-1";
/// One of moto's images. Its volume has 15 GiB, and by default outlives the machine.
const IMAGE: &str = "ami-12c6146b";
const CREDENTIALS_FILE: &[u8] =
    b"[default]\naws_access_key_id = any\naws_secret_access_key = any\n";

/// A boto3 script that prints a machine's settings, volume and tags.
const READ_BACK_SCRIPT: &str = r#"
import sys, boto3
url, region, id = sys.argv[1:]
ec2 = boto3.client("ec2", endpoint_url=url, region_name=region, aws_access_key_id="a", aws_secret_access_key="a")
machine = ec2.describe_instances(InstanceIds=[id])["Reservations"][0]["Instances"][0]
disk = machine["BlockDeviceMappings"][0]["Ebs"]
volume = ec2.describe_volumes(VolumeIds=[disk["VolumeId"]])["Volumes"][0]
attribute = lambda name: ec2.describe_instance_attribute(InstanceId=id, Attribute=name)
print(machine["InstanceType"], machine["Placement"]["AvailabilityZone"], machine["MetadataOptions"]["HttpTokens"])
print(volume["Size"], disk["DeleteOnTermination"], attribute("userData")["UserData"]["Value"])
print(attribute("instanceInitiatedShutdownBehavior")["InstanceInitiatedShutdownBehavior"]["Value"])
for tags in machine["Tags"], volume["Tags"]:
    print(*sorted(tag["Key"] + "=" + tag["Value"] for tag in tags))
"#;

/// A boto3 script that creates a machine named `legacy`.
const CREATE_SCRIPT: &str = r#"
import sys, boto3
url, region, image = sys.argv[1:]
ec2 = boto3.client("ec2", endpoint_url=url, region_name=region, aws_access_key_id="a", aws_secret_access_key="a")
tags = [{"ResourceType": "instance", "Tags": [{"Key": "Name", "Value": "legacy"}]}]
ec2.run_instances(ImageId=image, InstanceType="m5a.large", MinCount=1, MaxCount=1, TagSpecifications=tags,
                  Placement={"AvailabilityZone": region + "a"})
"#;

fn wanted(since: u64) -> MachineRequest {
    let cluster = ClusterId::from_untyped_uuid(Uuid::new_v4());
    let key = Key {
        cluster,
        vm: VmId::from_untyped_uuid(Uuid::new_v4()),
        since: Revision::from_u64(since),
    };
    MachineRequest {
        key,
        name: "web".to_owned(),
        zone: format!("{REGION}b"),
        machine_type: "m6a.large".to_owned(),
        image: IMAGE.to_owned(),
        disk_mib: 20 << 10,
        user_data: b"#cloud-config".to_vec(),
        labels: BTreeMap::from([("team".to_owned(), "a & b".to_owned())]),
        spot_max_micros: None,
        nested: false,
        startup_script: String::new(),
    }
}

async fn machines_with_key(cloud: &dyn Cloud, key: &Key) -> Vec<Machine> {
    let machines = cloud.machines().await.unwrap().into_iter();
    machines.filter(|of| of.key.as_ref() == Some(key) && of.state != State::Ended).collect()
}

/// Prints a machine with boto3. It queries moto directly, since the proxy runs on this thread, which is blocked
/// meanwhile.
fn read_back(id: &str) -> String {
    boto3(READ_BACK_SCRIPT, &[REGION, id])
}

fn boto3(program: &str, arguments: &[&str]) -> String {
    let moto = std::env::var("CLOUDS_AWS").unwrap();
    let python = std::env::var("CLOUDS_PYTHON").unwrap_or_else(|_| "python3".to_owned());
    let actual =
        Command::new(python).args(["-c", program, &moto]).args(arguments).output().unwrap();
    let error = String::from_utf8_lossy(&actual.stderr);
    assert!(actual.status.success(), "CLOUDS_PYTHON must be a Python with boto3: {error}");
    String::from_utf8(actual.stdout).unwrap()
}

/// Opens a region, if moto is running.
async fn open(region: &str) -> Option<Arc<dyn Cloud>> {
    let Ok(moto) = std::env::var("CLOUDS_AWS") else {
        println!("SKIPPED: the driver for AWS: run `make long NAME=clouds`");
        return None;
    };
    let url = ec2::start_proxy(moto).await;
    let credentials = cloud::read(Kind::Aws, CREDENTIALS_FILE, "").unwrap();
    Some(cloud::open(Kind::Aws, &credentials, &url, region, &cloud::Options::default()).unwrap())
}

#[tokio::test]
async fn zone_passes_the_conformance_suite() {
    // Use a separate region, since the other test rents machines concurrently.
    let Some(cloud) = open("eu-west-1").await else { return };
    boto3(CREATE_SCRIPT, &["eu-west-1", IMAGE]);
    let params = Params {
        zone: "eu-west-1a",
        bootable: ("m6a.large", IMAGE),
        unbootable: ("m6a.large", "ami-0123456789abcdef0"),
        foreign_name: Some("legacy"),
        timeout: Duration::from_secs(30),
    };
    conformance::run(cloud.clone(), params).await.unwrap();
    conformance::run_spot(cloud, params).await.unwrap();
}

#[tokio::test]
async fn machine_is_rented_once_and_deleted() {
    let Some(cloud) = open(REGION).await else { return };

    let account = cloud.account().await.unwrap();
    assert_eq!(account.id, "123456789012");
    assert_eq!(account.zones, ["a", "b", "c"].map(|zone| format!("{REGION}{zone}")));
    let offers = cloud.offers().await.unwrap();
    let offer = offers.iter().find(|offer| offer.machine_type == "m6a.large").unwrap();
    assert_eq!(
        (offer.vcpus, offer.memory_mib, offer.shared_cpu, offer.arm),
        (2, 8192, false, false)
    );
    assert_eq!((offer.price_micros_per_hour, offer.spot_price_micros_per_hour), (103_500, 10));
    assert!(offers.len() > 20 && offers.is_sorted(), "{offers:?}");

    // Create more machines than fit on one page. Their disks have the image's size.
    let plain = |since| MachineRequest { disk_mib: 0, ..wanted(since) };
    let others: Vec<MachineRequest> = (1..8).map(plain).collect();
    for other in &others {
        let created = cloud.create(other).await.unwrap();
        assert!(read_back(&created.id).contains("\n15 True "), "{}", read_back(&created.id));
    }
    let wanted = wanted(8);
    let created = cloud.create(&wanted).await.unwrap();
    assert_eq!(created.key, Some(wanted.key));
    assert_eq!(cloud.create(&wanted).await.unwrap().id, created.id);
    let changed = MachineRequest { labels: BTreeMap::new(), ..wanted.clone() };
    assert_eq!(cloud.create(&changed).await.unwrap().id, created.id);
    let found = machines_with_key(&*cloud, &wanted.key).await;
    assert_eq!(found.iter().map(|of| &of.id).collect::<Vec<_>>(), [&created.id]);
    assert_eq!((found[0].state, found[0].zone.as_str()), (State::Running, "eu-central-1b"));
    assert!(found[0].addresses.len() > 1, "{found:?}");

    let key = wanted.key;
    let tags = format!(
        "Name={} novacron-cluster={} novacron-fence=8 novacron-vm={} team=a & b",
        wanted.machine_name(),
        key.cluster,
        key.vm
    );
    let actual = format!(
        "m6a.large eu-central-1b required\n20 True I2Nsb3VkLWNvbmZpZw==\nstop\n{tags}\n{tags}\n"
    );
    assert_eq!(read_back(&created.id), actual);

    let id = created.id.as_str();
    cloud.reboot(id).await.unwrap();
    cloud.console_log(id).await.unwrap();
    cloud.stop(id, false).await.unwrap();
    cloud.stop(id, true).await.unwrap();
    assert_eq!(cloud.machine(id).await.unwrap().state, State::Stopped);
    cloud.resize(id, "r6a.large").await.unwrap();
    cloud.start(id).await.unwrap();
    let machine = cloud.machine(id).await.unwrap();
    assert_eq!((machine.state, machine.machine_type.as_str()), (State::Running, "r6a.large"));

    cloud.delete(&key, Some(id)).await.unwrap();
    cloud.delete(&key, None).await.unwrap();
    assert_eq!(cloud.machine(id).await.unwrap().state, State::Ended);
    assert_eq!(cloud.create(&wanted).await.unwrap_err().kind, ErrorKind::Capacity);
    for other in &others {
        // Delete by key alone, as after a lost create response.
        cloud.delete(&other.key, None).await.unwrap();
        assert_eq!(machines_with_key(&*cloud, &other.key).await, []);
    }
    let unknown = cloud.machine("i-0123456789abcdef0").await.unwrap_err();
    assert_eq!(unknown.kind, ErrorKind::NotFound, "{unknown}");
}

/// A boto3 script that stores CPU usage in CloudWatch. Each value is `MACHINE:AGE_IN_SECONDS:PERCENT`.
const METRICS_SCRIPT: &str = r#"
import sys, time, boto3
url, region, *values = sys.argv[1:]
client = boto3.client("cloudwatch", endpoint_url=url, region_name=region, aws_access_key_id="a", aws_secret_access_key="a")
for machine, age, percent in (value.split(":") for value in values):
    client.put_metric_data(Namespace="AWS/EC2", MetricData=[{
        "MetricName": "CPUUtilization", "Dimensions": [{"Name": "InstanceId", "Value": machine}],
        "Timestamp": int(time.time()) - int(age), "Value": float(percent)}])
"#;

#[tokio::test]
async fn newest_cpu_usage_is_read_from_cloudwatch() {
    let Some(cloud) = open("eu-west-2").await else { return };
    boto3(
        METRICS_SCRIPT,
        &["eu-west-2", "i-a:700:90", "i-a:60:42.5", "i-b:400:7", "i-old:2000:50", "i-other:60:1"],
    );
    let ids = ["i-none", "i-a", "i-old", "i-b"].map(str::to_owned);
    let usage = cloud.monitoring().unwrap().cpu_usage(&ids).await.unwrap();
    assert_eq!(usage.permille, [("i-a".to_owned(), 425), ("i-b".to_owned(), 70)].into());
    assert_eq!(usage.price_nanos, 40_000);
}
