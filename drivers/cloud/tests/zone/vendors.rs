//! Tests networks, images and prices at AWS, Azure and Google against scripted responses.

use std::sync::Arc;

use cloud::{Cloud, ImageFilter, Kind, MachineRequest, Options};
use drivers::ErrorKind;
use serde_json::json;

use super::vendor_api::{
    GOOGLE_KEY, SUBSCRIPTION, VendorApi, accept, aws_refusal, instance_xml, is_launch, wanted,
};

/// Starts a server that returns the response of the first rule whose text is in the request, and else accepts it.
async fn open(
    kind: Kind,
    options: Options,
    rules: &[(&'static str, (u16, String))],
) -> (VendorApi, Arc<dyn Cloud>) {
    let rules = rules.to_vec();
    let api = VendorApi::start(move |request| {
        let rule = rules.iter().find(|(part, _)| request.contains(*part));
        rule.map_or_else(|| accept(request), |(_, response)| response.clone())
    })
    .await;
    let azure =
        json!({ "appId": "a", "tenant": "t", "password": "s", "subscription": SUBSCRIPTION });
    let aws = "aws_access_key_id=A\naws_secret_access_key=s";
    let files = [(Kind::Aws, aws), (Kind::Google, GOOGLE_KEY)];
    let file = files.iter().find(|it| it.0 == kind).map_or(azure.to_string(), |it| it.1.to_owned());
    let cloud = api.open(kind, &cloud::read(kind, file.as_bytes(), "").unwrap(), options);
    (api, cloud)
}

/// Builds EC2's response with a list of items.
fn list(name: &str, items: &[String]) -> (u16, String) {
    (200, format!("<R><{name}><item>{}</item></{name}></R>", items.join("</item><item>")))
}

fn subnets(zones: &[&str]) -> (&'static str, (u16, String)) {
    let items = zones.iter().zip(1..).map(|(zone, number)| {
        format!("<subnetId>subnet-{number}</subnetId><availabilityZone>{zone}</availabilityZone>")
    });
    ("=DescribeSubnets", list("subnetSet", &items.collect::<Vec<_>>()))
}

fn private(subnet: &str, group: &str) -> Options {
    let (subnets, security_groups) = (vec![subnet.to_owned()], vec![group.to_owned()]);
    Options { subnets, security_groups, public_address: false, ..Options::default() }
}

#[tokio::test]
async fn machine_gets_the_users_subnet_and_group_and_no_public_address() {
    let (subnet, group) =
        ("/subscriptions/s/subnets/a", "/subscriptions/s/networkSecurityGroups/b");
    let shared = "projects/host/regions/us-east-1/subnetworks/a";
    // Columns: the cloud, its options, parts of the request, and what the request must lack.
    for (kind, options, parts, absent) in [
        (
            Kind::Aws,
            private("subnet-1", "sg-1"),
            ["1.SubnetId=subnet-1", "1.SecurityGroupId.1=sg-1"],
            "AssociatePublicIpAddress=true",
        ),
        (Kind::Google, private(shared, "ssh"), [shared, r#""items":["ssh"]"#], "accessConfigs"),
        (Kind::Azure, private(subnet, group), [subnet, group], "publicIPAddress"),
    ] {
        let (api, cloud) = open(kind, options, &[subnets(&["us-east-1a"])]).await;
        // The first request of a client includes its login, which a change does not wait for long.
        drop(cloud.machine("/virtualmachines/a").await);
        cloud.create(&wanted(1, "image")).await.unwrap();
        let launch = api.requests("").into_iter().find(|it| is_launch(it)).unwrap();
        assert!(
            parts.iter().all(|it| launch.contains(*it)) && !launch.contains(absent),
            "{launch}"
        );
        assert_eq!(api.requests("PUT ").len(), usize::from(kind == Kind::Azure));
        assert_eq!(cloud.tariff().await.unwrap().address_micros_per_hour, 0);
    }
}

#[tokio::test]
async fn aws_uses_only_zones_with_exactly_one_subnet() {
    let identity = "<R><GetCallerIdentityResult><Account>1</Account></GetCallerIdentityResult></R>";
    let zones = ["a", "b"].map(|zone| format!("<zoneName>us-east-1{zone}</zoneName>"));
    for (subnet_zones, expected) in [
        (vec!["us-east-1b"], "us-east-1b"),
        (vec!["us-east-1b", "us-east-1b"], "subnet-1 and subnet-2 are both in us-east-1b"),
        (vec!["us-east-1-bos-1a"], "no availability zone has a subnet"),
    ] {
        let rules = [
            subnets(&subnet_zones),
            ("=GetCallerIdentity", (200, identity.to_owned())),
            ("=DescribeAvailabilityZones", list("availabilityZoneInfo", &zones)),
        ];
        let options = Options { network: Some("vpc-1".to_owned()), ..Options::default() };
        let (api, cloud) = open(Kind::Aws, options, &rules).await;
        let usable = cloud.account().await.unwrap().zones.join(" ");
        let actual = cloud.check_options().await.err().map_or(usable, |error| error.message);
        assert!(actual.starts_with(expected), "{actual}");
        let error = cloud.create(&wanted(1, "ami-1")).await.unwrap_err();
        assert_eq!(cloud.is_zone_full(&error), subnet_zones.len() == 1, "{error}");
        assert!(api.requests("=RunInstances").is_empty());
    }
}

#[tokio::test]
async fn aws_filter_needs_an_owner_and_finds_the_newest_image() {
    let images = [(1, "2026-01-01"), (2, "2026-03-01"), (3, "2026-02-01")].map(|(id, date)| {
        format!(
            "<imageId>ami-{id}</imageId><creationDate>{date}</creationDate><blockDeviceMapping/>"
        )
    });
    let rules = [
        ("=none", (200, "<R><imagesSet/></R>".to_owned())),
        (
            "Owner.1=123456789012&Filter.1.Name=name&Filter.1.Value.1=d-%2A",
            list("imagesSet", &images),
        ),
    ];
    let (_api, cloud) = open(Kind::Aws, Options::default(), &rules).await;
    for (filter, expected) in [
        ("newest:owner=123456789012,name=d-*", "ami-2"),
        ("newest:owner=self,name=none", "no image matches"),
        ("newest:name=d-*", "the keys owner and name"),
        ("newest:owner=aws-marketplace,name=d-*", "owner must be"),
    ] {
        let filter = ImageFilter::parse(filter).unwrap().unwrap();
        let actual = cloud.newest_image(&filter).await.unwrap_or_else(|error| error.message);
        assert!(actual.contains(expected), "{actual}");
    }
}

#[tokio::test]
async fn aws_retry_with_a_newer_image_returns_the_first_machine() {
    let tags = wanted(1, "").key.tags();
    let tags =
        tags.map(|(key, value)| format!("<item><key>{key}</key><value>{value}</value></item>"));
    for (tags, expected) in
        [(tags.concat(), Ok("i-1".to_owned())), (String::new(), Err(ErrorKind::Ambiguous))]
    {
        let rules = [
            ("=RunInstances", aws_refusal(400, "IdempotentParameterMismatch", "Differs.")),
            ("=DescribeInstances", list("reservationSet", &[instance_xml(&tags)])),
        ];
        let (_api, cloud) = open(Kind::Aws, Options::default(), &rules).await;
        let created = cloud.create(&wanted(1, "ami-2")).await;
        assert_eq!(created.map(|it| it.id).map_err(|error| error.kind), expected);
    }
}

#[tokio::test]
async fn aws_launch_sizes_the_only_disk_and_omits_long_labels() {
    let image = "<rootDeviceName>/dev/sda1</rootDeviceName><blockDeviceMapping><item><deviceName>/dev/sda</deviceName>\
        <ebs><volumeSize>8</volumeSize></ebs></item></blockDeviceMapping>";
    let rules = [("=DescribeImages", list("imagesSet", &[image.to_owned()]))];
    let (api, cloud) = open(Kind::Aws, Options::default(), &rules).await;
    let labels = ["x".repeat(128), "y".repeat(129)].map(|key| (key, String::new())).into();
    cloud
        .create(&MachineRequest { disk_mib: 20 << 10, labels, ..wanted(1, "ami-1") })
        .await
        .unwrap();
    let sent = ["Ebs.VolumeSize=20", "Key=xxx", "Key=yyy"].map(|part| api.requests(part).len());
    assert_eq!(sent, [1, 1, 0]);
}

#[tokio::test]
async fn aws_prices_are_current_or_else_built_in() {
    let page = |machine_type: &str, dollars: &str, next: &str| {
        let rates = json!({ "A.B.C": { "unit": "Hrs", "pricePerUnit": { "USD": dollars } } });
        let product = json!({
            "product": { "attributes": { "instanceType": machine_type } },
            "terms": { "OnDemand": { "A.B": { "priceDimensions": rates } } },
        });
        (200, json!({ "PriceList": [product.to_string()], "NextToken": next }).to_string())
    };
    let types = ["m9i.large", "t3a.large"].map(|name| {
        format!(
            "<instanceType>{name}</instanceType><processorInfo><supportedArchitectures/></processorInfo>\
             <vCpuInfo><defaultVCpus>2</defaultVCpus></vCpuInfo><memoryInfo><sizeInMiB>8192</sizeInMiB></memoryInfo>"
        )
    });
    let denied = (400, json!({ "__type": "AccessDeniedException", "Message": "No." }).to_string());
    // Columns: the first page, the highest and lowest price, whether the built-in list's date is reported.
    for (first, expected, is_built_in) in [
        (page("m9i.large", "0.1234560000", "second"), (Some(123_456), Some(70_000)), false),
        (denied, (Some(75_200), Some(75_200)), true),
    ] {
        let rules = [
            (r#""NextToken":"second""#, page("t3a.large", "0.0700000000", "")),
            ("x-amz-target: AWSPriceListService.GetProducts", first),
            ("=DescribeInstanceTypes", list("instanceTypeSet", &types)),
        ];
        let (_api, cloud) = open(Kind::Aws, Options::default(), &rules).await;
        let offers = cloud.offers().await.unwrap();
        let prices = || offers.iter().map(|offer| offer.price_micros_per_hour);
        assert_eq!((prices().max(), prices().min()), expected);
        assert_eq!(cloud.prices_date_ms().is_some(), is_built_in);
    }
}

#[tokio::test]
async fn google_rents_the_image_that_it_has_found_in_a_family() {
    let (api, cloud) = open(Kind::Google, Options::default(), &[]).await;
    cloud.create(&wanted(1, "projects/os/global/images/family/debian-13")).await.unwrap();
    assert_eq!(api.requests(r#""sourceImage":"projects/os/global/images/v2""#).len(), 1);
}

#[tokio::test]
async fn google_resumes_a_suspended_machine() {
    for (status, action) in [("SUSPENDED", "/a/resume"), ("TERMINATED", "/a/start")] {
        let machine = json!({ "name": "a", "zone": "z", "machineType": "t", "status": status });
        let rules = [("/instances/a?", (200, machine.to_string()))];
        let (api, cloud) = open(Kind::Google, Options::default(), &rules).await;
        cloud.start("zones/z/instances/a").await.unwrap();
        assert_eq!(api.requests(action).len(), 1, "{status}");
    }
}

#[tokio::test]
async fn azure_subscription_that_cannot_rent_is_refused() {
    let locations =
        ("/locations", (200, json!({ "value": [{ "name": "westeurope" }] }).to_string()));
    let unregistered = json!({ "registrationState": "NotRegistered" }).to_string();
    let missing = json!({ "error": { "code": "NotFound", "message": "No subnet a." } }).to_string();
    for (rule, expected) in [
        (("/providers/Microsoft.Network?", (200, unregistered)), "az provider register"),
        (("/subnets/a?", (404, missing)), "No subnet a."),
    ] {
        let subnets = vec!["/subscriptions/s/subnets/a".to_owned()];
        let options = Options { subnets, ..Options::default() };
        let (_api, cloud) = open(Kind::Azure, options, &[locations.clone(), rule]).await;
        let error = cloud.account().await.and(cloud.check_options().await).unwrap_err();
        assert!(error.message.contains(expected), "{error}");
    }
    let api = VendorApi::start(accept).await;
    let options =
        Options { endpoints: [("login".to_owned(), api.url.clone())].into(), ..Options::default() };
    let china = cloud::open(Kind::Azure, &Default::default(), &api.url, "chinanorth3", &options);
    let error = china.unwrap().account().await.unwrap_err();
    assert!(error.kind == ErrorKind::Permanent && error.message.contains("China"), "{error}");
}

#[tokio::test]
async fn firmware_is_read_from_the_image_without_renting() {
    let ami = |mode: &str| {
        ("=DescribeImages", list("imagesSet", &[format!("{mode}<blockDeviceMapping/>")]))
    };
    let mode = |mode: &str| ami(&format!("<bootMode>{mode}</bootMode>"));
    let preferred = |modes: &str| {
        let item = format!(
            "<instanceType>small-1</instanceType><processorInfo><supportedArchitectures/></processorInfo>\
             <vCpuInfo><defaultVCpus>1</defaultVCpus></vCpuInfo><memoryInfo><sizeInMiB>1</sizeInMiB></memoryInfo>\
             <supportedBootModes><item>legacy-bios</item>{modes}</supportedBootModes>"
        );
        vec![mode("uefi-preferred"), ("=DescribeInstanceTypes", list("instanceTypeSet", &[item]))]
    };
    let features = json!([{ "type": "GVNIC" }, { "type": "UEFI_COMPATIBLE" }]);
    let google = json!({ "name": "a", "diskSizeGb": "10", "guestOsFeatures": features });
    let azure = |path, it: &str| {
        (path, (200, json!({ "properties": { "hyperVGeneration": it } }).to_string()))
    };
    let newest = ("/skus/c/versions?", (200, json!([{ "name": "1.2" }]).to_string()));
    for (kind, image, rules, expected) in [
        (Kind::Aws, "ami-1", vec![ami("")], Some(false)),
        (Kind::Aws, "ami-1", vec![mode("legacy-bios")], Some(false)),
        (Kind::Aws, "ami-1", vec![mode("uefi")], Some(true)),
        (Kind::Aws, "ami-1", preferred("<item>uefi</item>"), Some(true)),
        (Kind::Aws, "ami-1", preferred(""), Some(false)),
        (Kind::Google, "a", vec![], Some(false)),
        (
            Kind::Google,
            "family/a",
            vec![("guestOsFeatures", (200, google.to_string()))],
            Some(true),
        ),
        (Kind::Azure, "a:b:c:latest", vec![newest, azure("/versions/1.2?", "V2")], Some(true)),
        (Kind::Azure, "a:b:c:1.1", vec![azure("/skus/c/versions/1.1?", "V1")], Some(false)),
        (Kind::Azure, "/subscriptions/s/images/a", vec![azure("/images/a?", "V2")], Some(true)),
        (
            Kind::Azure,
            "/SharedGalleries/a/Images/b/Versions/1",
            vec![azure("westeurope/SharedGalleries/a/Images/b?", "V2")],
            Some(true),
        ),
        (Kind::Azure, "/subscriptions/s/images/a", vec![], None),
    ] {
        let (api, cloud) = open(kind, Options::default(), &rules).await;
        assert_eq!(cloud.boots_by_uefi(image, "small-1").await.unwrap(), expected, "{rules:?}");
        assert!(!api.requests("").iter().any(|it| is_launch(it)));
    }
}
