//! The requests of EC2's query API.

use std::{
    collections::BTreeMap,
    fmt::{Display, Write},
};

use base64::{Engine, prelude::BASE64_STANDARD};
use jiff::Timestamp;

use super::{login::Role, network::Nic, response::Image};
use crate::{Key, MachineRequest, Secret};

/// CloudWatch's name in host names and signatures.
pub(super) const CLOUDWATCH: &str = "monitoring";
/// EC2's limit on tags per machine. The driver uses four.
const TAGS_MAX: usize = 50;
/// EC2's limit on the characters of a tag's key.
const TAG_KEY_CHARS_MAX: usize = 128;

/// One request. It has no `Debug` because it may hold a token.
#[derive(Clone)]
pub(super) struct Query {
    pub service: &'static str,
    pub action: &'static str,
    /// Whether it changes something.
    pub mutates: bool,
    pub parameters: Vec<(String, String)>,
}

impl Query {
    fn read(action: &'static str) -> Query {
        Query { service: "ec2", action, mutates: false, parameters: Vec::new() }
    }

    fn change(action: &'static str) -> Query {
        Query { mutates: true, ..Query::read(action) }
    }

    fn with(mut self, name: impl Into<String>, value: impl Display) -> Query {
        self.parameters.push((name.into(), value.to_string()));
        self
    }

    /// Adds the members of the list `name`.
    fn with_list(self, name: &str, values: &[impl Display]) -> Query {
        let numbered = values.iter().zip(1..);
        numbered.fold(self, |query, (value, at)| query.with(format!("{name}.{at}"), value))
    }

    /// Adds filter `number`: `name` must have one of `values`.
    fn with_filter(self, number: usize, name: &str, values: &[impl Display]) -> Query {
        let filter = self.with(format!("Filter.{number}.Name"), name);
        filter.with_list(&format!("Filter.{number}.Value"), values)
    }

    /// Selects the page for `token`, or the first.
    pub fn page(self, token: Option<&str>) -> Query {
        match token {
            Some(token) => self.with("NextToken", token),
            None => self,
        }
    }

    /// Encodes the request as a form.
    pub fn body(&self) -> String {
        let version = match self.service {
            "sts" => "2011-06-15",
            CLOUDWATCH => "2010-08-01",
            _ => "2016-11-15",
        };
        let start = format!("Action={}&Version={version}", self.action);
        self.parameters.iter().fold(start, |mut body, (name, value)| {
            body.extend(["&", name.as_str(), "="]);
            value.bytes().for_each(|byte| push_encoded(&mut body, byte));
            body
        })
    }
}

/// Asks CloudWatch for a metric of machines. Each result's id is `m` and the machine's position in `ids`.
pub(super) fn metric(name: &str, ids: &[String], (start, end): (Timestamp, Timestamp)) -> Query {
    let query = Query { service: CLOUDWATCH, ..Query::read("GetMetricData") };
    let query =
        query.with("StartTime", start).with("EndTime", end).with("ScanBy", "TimestampDescending");
    ids.iter().enumerate().fold(query, |query, (position, id)| {
        let field = |field: &str| format!("MetricDataQueries.member.{}.{field}", position + 1);
        query
            .with(field("Id"), format!("m{position}"))
            .with(field("MetricStat.Metric.Namespace"), "AWS/EC2")
            .with(field("MetricStat.Metric.MetricName"), name)
            .with(field("MetricStat.Metric.Dimensions.member.1.Name"), "InstanceId")
            .with(field("MetricStat.Metric.Dimensions.member.1.Value"), id)
            .with(field("MetricStat.Period"), 300)
            .with(field("MetricStat.Stat"), "Average")
    })
}

/// Appends a byte, percent-encoded as AWS requires.
fn push_encoded(body: &mut String, byte: u8) {
    if byte.is_ascii_alphanumeric() || b"-_.~".contains(&byte) {
        body.push(char::from(byte));
    } else {
        // Writing to a `String` cannot fail.
        let _ = write!(body, "%{byte:02X}");
    }
}

pub(super) fn identity() -> Query {
    Query { service: "sts", ..Query::read("GetCallerIdentity") }
}

/// Assumes a role with a web identity's token, or without one as the request's signer.
pub(super) fn assume_role(role: &Role, web_identity: Option<&Secret>) -> Query {
    let action = if web_identity.is_some() { "AssumeRoleWithWebIdentity" } else { "AssumeRole" };
    let query = Query { service: "sts", ..Query::read(action) }
        .with("RoleArn", &role.arn)
        .with("RoleSessionName", role.session_name.as_deref().unwrap_or("novacron"));
    match (web_identity, &role.external_id) {
        (Some(token), _) => query.with("WebIdentityToken", token.reveal()),
        (None, Some(id)) => query.with("ExternalId", id),
        (None, None) => query,
    }
}

/// Lists these subnets, or those of a VPC, or without either those of the default VPC.
pub(super) fn subnets(ids: &[String], vpc: Option<&str>) -> Query {
    let query = Query::read("DescribeSubnets").with_list("SubnetId", ids);
    match vpc {
        Some(vpc) => query.with_filter(1, "vpc-id", &[vpc]),
        None if ids.is_empty() => query.with_filter(1, "default-for-az", &[true]),
        None => query,
    }
}

pub(super) fn security_groups(ids: &[String]) -> Query {
    Query::read("DescribeSecurityGroups").with_list("GroupId", ids)
}

/// Lists the regular availability zones. Other zones need an opt-in, and have few machine types.
pub(super) fn zones() -> Query {
    let query = Query::read("DescribeAvailabilityZones").with_filter(
        1,
        "zone-type",
        &["availability-zone"],
    );
    query.with_filter(2, "state", &["available"])
}

/// Lists those of the types that the region has. EC2 refuses a filter with more than 200 values.
pub(super) fn instance_types(names: &[&str]) -> Query {
    Query::read("DescribeInstanceTypes").with_filter(1, "instance-type", names)
}

/// Lists the current spot prices of these types in each zone. Linux in a VPC appears under either product description.
pub(super) fn spot_prices(names: &[&str], now: Timestamp) -> Query {
    let query = Query::read("DescribeSpotPriceHistory")
        .with("StartTime", now.strftime("%Y-%m-%dT%H:%M:%SZ"))
        .with("ProductDescription.1", "Linux/UNIX")
        .with("ProductDescription.2", "Linux/UNIX (Amazon VPC)");
    query.with_filter(1, "instance-type", names)
}

pub(super) fn image(id: &str) -> Query {
    Query::read("DescribeImages").with("ImageId.1", id)
}

/// Lists an owner's images for x86-64 whose name matches a pattern with `*` and `?`.
pub(super) fn images(owner: &str, pattern: &str) -> Query {
    Query::read("DescribeImages")
        .with("Owner.1", owner)
        .with_filter(1, "name", &[pattern])
        .with_filter(2, "architecture", &["x86_64"])
        .with_filter(3, "state", &["available"])
}

pub(super) fn instances() -> Query {
    Query::read("DescribeInstances").with("MaxResults", 1000)
}

pub(super) fn instance(id: &str) -> Query {
    Query::read("DescribeInstances").with("InstanceId.1", id)
}

/// Lists the machines with a key: one, unless a user has copied its tags.
pub(super) fn instances_with_key(key: &Key) -> Query {
    key.tags().iter().zip(1..).fold(instances(), |query, ((name, value), number)| {
        query.with_filter(number, &format!("tag:{name}"), &[value])
    })
}

/// Rents a machine. Its disks are deleted with it, regardless of the image's setting. Without `nic` it is in the
/// default VPC.
pub(super) fn run_instances(wanted: &MachineRequest, image: &Image, nic: Option<Nic<'_>>) -> Query {
    let mut query = Query::change("RunInstances")
        .with("ClientToken", wanted.key)
        .with("MinCount", 1)
        .with("MaxCount", 1)
        .with("ImageId", &wanted.image)
        .with("InstanceType", &wanted.machine_type)
        .with("Placement.AvailabilityZone", &wanted.zone)
        .with("MetadataOptions.HttpTokens", "required");
    query = match wanted.spot_max_micros {
        None => query.with("InstanceInitiatedShutdownBehavior", "stop"),
        Some(micros) => with_spot_options(query, micros),
    };
    if is_burstable(&wanted.machine_type) {
        query = query.with("CreditSpecification.CpuCredits", "standard");
    }
    // A bare-metal machine has the CPU's own virtualisation, and AWS lists this option only for virtual ones.
    if wanted.nested && !wanted.machine_type.contains(".metal") {
        query = query.with("CpuOptions.NestedVirtualization", "enabled");
    }
    if !wanted.user_data.is_empty() {
        query = query.with("UserData", BASE64_STANDARD.encode(&wanted.user_data));
    }
    if let Some(nic) = nic {
        query = query
            .with("NetworkInterface.1.DeviceIndex", 0)
            .with("NetworkInterface.1.DeleteOnTermination", true)
            .with("NetworkInterface.1.SubnetId", nic.subnet)
            .with("NetworkInterface.1.AssociatePublicIpAddress", nic.has_public_address)
            .with_list("NetworkInterface.1.SecurityGroupId", nic.security_groups);
    }
    for (disk, number) in image.disks().zip(1..) {
        let name = |field: &str| format!("BlockDeviceMapping.{number}.{field}");
        query = query
            .with(name("DeviceName"), &disk.device_name)
            .with(name("Ebs.DeleteOnTermination"), true);
        let gib = wanted.disk_mib.div_ceil(1024);
        if image.is_root(disk) && gib > disk.ebs_gib() {
            query = query.with(name("Ebs.VolumeSize"), gib);
        }
    }
    let tags = tags(wanted);
    for (resource, number) in ["instance", "volume"].iter().zip(1..) {
        query = query.with(format!("TagSpecification.{number}.ResourceType"), resource);
        for ((name, value), at) in tags.iter().zip(1..) {
            let tag = format!("TagSpecification.{number}.Tag.{at}");
            query = query.with(format!("{tag}.Key"), name).with(format!("{tag}.Value"), value);
        }
    }
    query
}

/// Turns a request into a one-time spot request. EC2 terminates such a machine on preemption, and cannot stop it. A
/// persistent request would rent a replacement by itself.
fn with_spot_options(query: Query, max_micros: u64) -> Query {
    let (dollars, rest) = (max_micros / 1_000_000, max_micros % 1_000_000);
    query
        .with("InstanceInitiatedShutdownBehavior", "terminate")
        .with("InstanceMarketOptions.MarketType", "spot")
        .with("InstanceMarketOptions.SpotOptions.MaxPrice", format!("{dollars}.{rest:06}"))
        .with("InstanceMarketOptions.SpotOptions.SpotInstanceType", "one-time")
        .with("InstanceMarketOptions.SpotOptions.InstanceInterruptionBehavior", "terminate")
}

/// Returns the key's tags, the name, and as many of the VM's labels as fit.
fn tags(wanted: &MachineRequest) -> BTreeMap<String, String> {
    let key_tags = wanted.key.tags().map(|(name, value)| (name.to_owned(), value));
    let key_tags = key_tags.into_iter().chain([("Name".to_owned(), wanted.machine_name())]);
    let labels = wanted.labels.clone().into_iter();
    let labels = labels.filter(|(key, _)| key.chars().count() <= TAG_KEY_CHARS_MAX);
    labels.take(TAGS_MAX - 4).chain(key_tags).collect()
}

/// Whether a type has shared CPUs. The driver gives it standard credits, since by default EC2 allows extra CPU use and
/// charges for it.
pub(super) fn is_burstable(machine_type: &str) -> bool {
    let mut name = machine_type.chars();
    name.next() == Some('t') && name.next().is_some_and(|c| c.is_ascii_digit())
}

/// Adds a key's tags to a machine, and keeps its other tags.
pub(super) fn tag(id: &str, key: &Key) -> Query {
    let query = Query::change("CreateTags").with("ResourceId.1", id);
    key.tags().iter().zip(1..).fold(query, |query, ((name, value), at)| {
        query.with(format!("Tag.{at}.Key"), name).with(format!("Tag.{at}.Value"), value)
    })
}

pub(super) fn start(id: &str) -> Query {
    Query::change("StartInstances").with("InstanceId.1", id)
}

/// `Force` alone still asks the guest first.
pub(super) fn stop(id: &str, force: bool) -> Query {
    let query = Query::change("StopInstances").with("InstanceId.1", id);
    if force { query.with("Force", true).with("SkipOsShutdown", true) } else { query }
}

pub(super) fn reboot(id: &str) -> Query {
    Query::change("RebootInstances").with("InstanceId.1", id)
}

pub(super) fn set_type(id: &str, machine_type: &str) -> Query {
    let query = Query::change("ModifyInstanceAttribute").with("InstanceId", id);
    query.with("InstanceType.Value", machine_type)
}

/// Sets standard CPU credits, which cost nothing extra: see [`is_burstable`].
pub(super) fn set_standard_credits(id: &str) -> Query {
    Query::change("ModifyInstanceCreditSpecification")
        .with("InstanceCreditSpecification.1.InstanceId", id)
        .with("InstanceCreditSpecification.1.CpuCredits", "standard")
}

pub(super) fn terminate(id: &str) -> Query {
    Query::change("TerminateInstances").with("InstanceId.1", id)
}

pub(super) fn console_output(id: &str) -> Query {
    Query::read("GetConsoleOutput").with("InstanceId", id).with("Latest", true)
}
