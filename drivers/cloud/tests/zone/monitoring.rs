//! Tests the reading of CPU usage, against scripted responses and the simulator.

use std::sync::Arc;

use cloud::{Cloud, Credentials, Kind, MachineUsage, Options};
use drivers::{Driver, DriverError, ErrorKind, Market};
use serde_json::json;

use super::{
    mock_api::MockApi,
    node::{driver, id, launch_spec, region, rent},
    vendor_api::{GOOGLE_KEY, SUBSCRIPTION, VendorApi, accept, aws_refusal},
};

/// A cloud with one machine, which used 7 % of its CPUs, and a minute later 42.5 %.
struct Vendor {
    kind: Kind,
    file: String,
    machine: &'static str,
    /// Parts of the request for usage. No other request has the first.
    request: &'static [&'static str],
    response: String,
    price_nanos: u64,
    /// The response without the permission, and the remedy that the error must name.
    denial: ((u16, String), &'static str),
}

fn aws() -> Vendor {
    Vendor {
        kind: Kind::Aws,
        file: "aws_access_key_id=A\naws_secret_access_key=s".to_owned(),
        machine: "i-1",
        request: &[
            "Action=GetMetricData&Version=2010-08-01",
            "/us-east-1/monitoring/aws4_request",
            "MetricDataQueries.member.1.MetricStat.Metric.Dimensions.member.1.Value=i-1",
            "ScanBy=TimestampDescending",
        ],
        response: "<R><GetMetricDataResult><MetricDataResults><member><Id>m1</Id><Values/></member>\
            <member><Id>m0</Id><Values><member>42.5</member><member>7.0</member></Values>\
            <Timestamps><member>2027-01-04T00:01:00Z</member><member>2027-01-04T00:00:00Z</member></Timestamps>\
            <StatusCode>Complete</StatusCode></member></MetricDataResults></GetMetricDataResult></R>"
            .to_owned(),
        price_nanos: 10_000,
        denial: (aws_refusal(403, "AccessDenied", "denied"), "cloudwatch:GetMetricData"),
    }
}

fn google() -> Vendor {
    let series = json!({
        "metric": { "labels": { "instance_name": "web" } },
        "resource": { "labels": { "zone": "a" } },
        "points": [
            { "interval": { "endTime": "2027-01-04T00:01:00Z" }, "value": { "doubleValue": 0.425 } },
            { "interval": { "endTime": "2027-01-04T00:00:00Z" }, "value": { "doubleValue": 0.07 } },
        ],
    });
    let denial = json!({ "error": { "code": 403, "message": "Permission denied" } });
    Vendor {
        kind: Kind::Google,
        file: GOOGLE_KEY.to_owned(),
        machine: "zones/a/instances/web",
        request: &["/timeSeries?", "GET /v3/projects/", "one_of%28%22web%22%29"],
        response: json!({ "timeSeries": [series] }).to_string(),
        price_nanos: 500,
        denial: ((403, denial.to_string()), "Monitoring Viewer"),
    }
}

fn azure() -> Vendor {
    let file =
        json!({ "appId": "a", "tenant": "t", "password": "s", "subscription": SUBSCRIPTION });
    let data = json!([
        { "timeStamp": "2027-01-04T00:00:00Z", "average": 7 },
        { "timeStamp": "2027-01-04T00:01:00Z", "average": 42.5 },
        { "timeStamp": "2027-01-04T00:02:00Z" },
    ]);
    let message = "no authorization to perform action 'Microsoft.Insights/metrics/read' over scope";
    let denial = json!({ "error": { "code": "AuthorizationFailed", "message": message } });
    Vendor {
        kind: Kind::Azure,
        file: file.to_string(),
        machine: "/virtualmachines/web",
        request: &["/providers/Microsoft.Insights/metrics?", "/web/", "=Percentage%20CPU"],
        response: json!({ "value": [{ "timeseries": [{ "data": data }] }] }).to_string(),
        price_nanos: 10_000,
        denial: ((403, denial.to_string()), "Microsoft.Insights/metrics/read"),
    }
}

fn hetzner() -> Vendor {
    let values = json!([[1.0, "28"], [61.0, "170"], [121.0, "NaN"]]);
    let denial = json!({ "error": { "code": "unauthorized", "message": "unknown token" } });
    Vendor {
        kind: Kind::Hetzner,
        file: "a".repeat(64),
        machine: "7",
        request: &["/servers/7/metrics?type=cpu&start="],
        response: json!({ "metrics": { "time_series": { "cpu": { "values": values } } } })
            .to_string(),
        price_nanos: 0,
        denial: ((401, denial.to_string()), "credentials"),
    }
}

fn proxmox() -> Vendor {
    let now = jiff::Timestamp::now().as_second();
    let data = json!([{ "time": now - 120, "cpu": 0.07 }, { "time": now - 60, "cpu": 0.425 }, { "time": now }]);
    let denial =
        json!({ "success": 0, "status": 403, "message": "check failed (/vms/7, VM.Audit)" });
    Vendor {
        kind: Kind::Proxmox,
        file: format!("novacron@pve!rent={SUBSCRIPTION}"),
        machine: "7",
        request: &["/nodes/pve1/qemu/7/rrddata?timeframe=hour"],
        response: json!({ "success": 1, "data": data }).to_string(),
        price_nanos: 0,
        denial: ((200, denial.to_string()), "VM.Audit"),
    }
}

fn vendors() -> [Vendor; 5] {
    [aws(), google(), azure(), hetzner(), proxmox()]
}

impl Vendor {
    fn credentials(&self) -> Credentials {
        cloud::read(self.kind, self.file.as_bytes(), "").unwrap()
    }

    /// Starts a server that returns `usage` to requests for usage.
    async fn open(&self, usage: (u16, String)) -> (VendorApi, Arc<dyn Cloud>) {
        let marker = self.request[0];
        let api = VendorApi::start(move |request| {
            if request.contains(marker) {
                usage.clone()
            } else if request.contains("/servers/7") {
                (200, json!({ "server": { "server_type": { "cores": 4 } } }).to_string())
            } else if request.contains("/cluster/resources") {
                let guest = json!({ "type": "qemu", "node": "pve1", "vmid": 7 });
                (200, json!({ "success": 1, "data": [guest] }).to_string())
            } else {
                accept(request)
            }
        })
        .await;
        let cloud = api.open(self.kind, &self.credentials(), Options::default());
        (api, cloud)
    }

    async fn read(&self, cloud: &dyn Cloud) -> Result<MachineUsage, DriverError> {
        cloud.monitoring().unwrap().cpu_usage(&[self.machine.to_owned()]).await
    }
}

#[tokio::test]
async fn reading_has_the_newest_value_and_its_price() {
    for vendor in vendors() {
        let (api, cloud) = vendor.open((200, vendor.response.clone())).await;
        let permille = [(vendor.machine.to_owned(), 425)].into();
        let expected = MachineUsage { permille, price_nanos: vendor.price_nanos };
        assert_eq!(vendor.read(&*cloud).await, Ok(expected), "{:?}", vendor.kind);
        let request = api.requests(vendor.request[0]).concat();
        assert!(vendor.request.iter().all(|part| request.contains(part)), "{request}");
    }
}

#[tokio::test]
async fn history_has_all_values_with_their_times() {
    for vendor in vendors() {
        let (api, cloud) = vendor.open((200, vendor.response.clone())).await;
        let ids = [vendor.machine.to_owned()];
        let read = cloud.monitoring().unwrap().cpu_history(&ids, 0..3_600).await.unwrap();
        let values = Vec::from_iter(read[vendor.machine].clone());
        assert_eq!(values, [(values[0].0, 70), (values[0].0 + 60, 425)], "{:?}", vendor.kind);
        let request = api.requests(vendor.request[0]).concat();
        assert!(vendor.kind == Kind::Proxmox || request.contains("1970-01-01T01"), "{request}");
    }
}

#[tokio::test]
async fn machine_without_a_recent_value_is_left_out() {
    for (vendor, response) in [
        (aws(), "<R><GetMetricDataResult><MetricDataResults/></GetMetricDataResult></R>"),
        (google(), "{}"),
        (azure(), r#"{"value":[{"timeseries":[]}]}"#),
        (hetzner(), r#"{"metrics":{"time_series":{}}}"#),
        (proxmox(), r#"{"success":1,"data":[{"time":60,"cpu":0.5}]}"#),
    ] {
        let (_, cloud) = vendor.open((200, response.to_owned())).await;
        assert!(vendor.read(&*cloud).await.unwrap().permille.is_empty(), "{:?}", vendor.kind);
    }
}

#[tokio::test]
async fn missing_permission_is_named() {
    for vendor in vendors() {
        let (response, remedy) = vendor.denial.clone();
        let (_, cloud) = vendor.open(response).await;
        let error = vendor.read(&*cloud).await.unwrap_err();
        assert!(error.kind.is_permanent() && error.message.contains(remedy), "{error}");
    }
}

#[tokio::test]
async fn failing_monitoring_does_not_open_the_circuit_breaker() {
    for vendor in vendors() {
        let (api, cloud) = vendor.open((500, String::new())).await;
        for _ in 0..6 {
            assert_eq!(vendor.read(&*cloud).await.unwrap_err().kind, ErrorKind::Transient);
        }
        let before = api.requests("").len();
        drop(cloud.machine(vendor.machine).await);
        assert!(api.requests("").len() > before, "{:?}", vendor.kind);
    }
}

#[tokio::test]
async fn private_endpoint_does_not_fall_back_to_the_public_one() {
    // Columns: the cloud, the overridden service (none: the provider's endpoint), and the option that the error names.
    for (vendor, service, option) in [
        (aws(), Some("ec2"), "endpoint.cloudwatch"),
        (aws(), Some("sts"), "endpoint.cloudwatch"),
        (google(), Some("compute"), "endpoint.monitoring"),
        (google(), Some("oauth2"), "endpoint.monitoring"),
        (google(), None, "endpoint.monitoring"),
    ] {
        let api = VendorApi::start(|_| (403, String::new())).await;
        // The server is the proxy too, so even a faulty driver reaches nothing else.
        let keys =
            service.map(|it| format!("endpoint.{it}")).into_iter().chain(["proxy".to_owned()]);
        let stored = keys.map(|key| (key, api.url.clone())).collect();
        let (kind, credentials) = (vendor.kind, vendor.credentials());
        let options = Options::parse(kind, &stored, "us-east-1", &credentials).unwrap();
        let endpoint = if service.is_none() { api.url.as_str() } else { "" };
        let cloud = cloud::open(kind, &credentials, endpoint, "us-east-1", &options).unwrap();
        let error = vendor.read(&*cloud).await.unwrap_err();
        assert!(error.message.contains(option) && api.requests("").is_empty(), "{error}");
    }
}

#[tokio::test]
async fn many_machines_take_few_requests() {
    for (vendor, requests, price_nanos) in
        [(aws(), 2, 5_010_000), (google(), 21, 10_500), (azure(), 10, 100_000)]
    {
        let (api, cloud) = vendor.open((200, vendor.response.clone())).await;
        let ids: Vec<String> = (0..501).map(|n| format!("{}{n}", vendor.machine)).collect();
        let usage = cloud.monitoring().unwrap().cpu_usage(&ids).await.unwrap();
        let found = (api.requests(vendor.request[0]).len(), usage.price_nanos);
        assert_eq!(found, (requests, price_nanos), "{:?}", vendor.kind);
        if vendor.kind == Kind::Azure {
            assert_eq!(usage.permille.values().sum::<u32>(), 501 * 425);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn zone_reads_its_running_vms_and_rents_without_the_permission() {
    let (cloud, [first, second, third]) = (region(), [1, 2, 3].map(|vm| launch_spec(vm, 2, 1)));
    let (node, vms) = (driver(&cloud), [first.vm, second.vm, third.vm]);
    assert_eq!((node.cpu_usage(&vms).await.unwrap().price_nanos, cloud.cpu_read_count()), (0, 0));
    rent(&node, &first).await.unwrap();
    rent(&node, &second).await.unwrap();
    node.kill(second.vm, second.fence).await.unwrap();
    cloud.set_cpu_usage(|_| Some(730));
    let reading = node.cpu_usage(&vms).await.unwrap();
    assert_eq!((reading.permille, reading.price_nanos), ([(first.vm, 730)].into(), 20_000));
    let history = node.cpu_history(&vms, 100..1_000).await.unwrap();
    assert_eq!(history, [(first.vm, [(300, 730), (600, 730)].into())].into());
    cloud.set_monitoring_denied(true);
    assert_eq!(node.cpu_usage(&vms).await.unwrap_err().kind, ErrorKind::Permanent);
    rent(&node, &third).await.unwrap();
}

#[tokio::test]
async fn cloud_without_monitoring_suggests_a_posted_load() {
    let api = MockApi::start(Kind::OpenStack, |_, _| (500, String::new())).await;
    let error = api.driver().cpu_usage(&[id(1)]).await.unwrap_err();
    assert!(error.kind == ErrorKind::Permanent && error.message.contains("post a load"), "{error}");
}

#[tokio::test(start_paused = true)]
async fn machine_without_credits_counts_as_fully_used() {
    let (cloud, launch) = (region(), launch_spec(1, 2, 1));
    let (node, vms) = (driver(&cloud), [launch.vm]);
    rent(&node, &launch).await.unwrap();
    node.observe(launch.vm).await.unwrap();
    cloud.set_cpu_usage(|_| Some(200));
    for (credits, expected) in [(1_000, 200), (30, 1_000)] {
        cloud.set_cpu_credits(credits);
        let reading = node.cpu_usage(&vms).await.unwrap();
        assert_eq!((reading.permille[&launch.vm], reading.price_nanos), (expected, 20_000));
        assert_eq!(node.cpu_history(&vms, 100..700).await.unwrap()[&launch.vm][&300], expected);
    }
}

#[tokio::test]
async fn credits_are_read_for_burstable_types() {
    for (vendor, [burstable, other], metric) in [
        (aws(), ["t3.medium", "trn1.2xlarge"], "MetricName=CPUCreditBalance"),
        (azure(), ["Standard_B2s", "Standard_D2s_v5"], "metricnames=CPU%20Credits%20Remaining"),
    ] {
        let (api, cloud) = vendor.open((200, vendor.response.replace("42.5", "0.04"))).await;
        let monitoring = cloud.monitoring().unwrap();
        assert_eq!([burstable, other].map(|it| monitoring.has_credits(it)), [true, false]);
        let credits = monitoring.credits(&[vendor.machine.to_owned()]).await.unwrap();
        assert_eq!((credits.permille[vendor.machine], api.requests(metric).len()), (40, 1));
    }
}
