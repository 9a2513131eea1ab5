//! The details of each kind of cloud: its settings, how to classify its requests, its error responses, and how to list
//! what it bills.

/// A kind of cloud.
#[derive(Debug)]
pub struct Vendor {
    /// The kind, which is also the provider's name here.
    pub name: &'static str,
    pub region: &'static str,
    /// The image's id in this cloud.
    pub image: &'static str,
    /// The method and a part of the request that creates a machine.
    pub create_request: (&'static str, &'static str),
    /// Parts of the requests that list machines and their resources.
    list_requests: &'static [&'static str],
    /// The field that links to a list's next page, if lists have pages.
    pub next_page: Option<&'static str>,
    /// The template of a refusal, with `CODE` and `MESSAGE` in it.
    refusal_body: &'static str,
    /// The status and error code for each `Refusal`, in its order: throttled, quota, capacity, expired. With an empty
    /// code, the response has no body.
    refusal_codes: [(u16, &'static str); 4],
    /// The JSON pointer to a request's machine type, and a type for which the mock has no capacity. The mock then fails
    /// as the real cloud does: later, and with leftover resources.
    pub no_capacity: Option<(&'static str, &'static str)>,
    /// The request that lists the billed machines.
    pub machine_list_request: &'static str,
    /// The requests that list other billed resources.
    pub other_resources: &'static [&'static str],
    /// A string that occurs once for each resource in their responses.
    pub resource_marker: &'static str,
}

/// The kind of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestKind {
    Create,
    Change,
    List,
}

/// Why a cloud refuses something.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refusal {
    Throttled,
    Quota,
    Capacity,
    Expired,
}

const XML: &str = "<Response><Errors><Error><Code>CODE</Code><Message>MESSAGE</Message></Error></Errors></Response>";
const JSON: &str = r#"{"error": {"code": "CODE", "message": "MESSAGE",
    "errors": [{"domain": "global", "reason": "CODE", "message": "MESSAGE"}]}}"#;
const EXTJS: &str = r#"{"success": 0, "data": null, "status": 500, "message": "CODE"}"#;

pub static VENDORS: [Vendor; 5] = [
    Vendor {
        name: "aws",
        region: "eu-central-1",
        // An image that moto has.
        image: "ami-12c6146b",
        create_request: ("POST", "Action=RunInstances&"),
        list_requests: &["MaxResults="],
        next_page: Some("nextToken"),
        refusal_body: XML,
        refusal_codes: [
            (503, "RequestLimitExceeded"),
            (400, "VcpuLimitExceeded"),
            (500, "InsufficientInstanceCapacity"),
            (400, "RequestExpired"),
        ],
        no_capacity: None,
        machine_list_request: "Action=DescribeInstances&Filter.1.Name=instance-state-name&Filter.1.Value.1=pending&Filter.1.Value.2=running\
                   &Filter.1.Value.3=stopping&Filter.1.Value.4=stopped",
        // NICs are not listed: unlike EC2, moto keeps those of terminated machines.
        other_resources: &["Action=DescribeVolumes", "Action=DescribeAddresses"],
        resource_marker: "<item>",
    },
    Vendor {
        name: "azure",
        region: "westeurope",
        image: "Debian:debian-12:12-gen2:latest",
        create_request: ("PUT", "/virtualMachines/"),
        list_requests: &["virtualMachines?", "networkInterfaces?", "publicIPAddresses?", "disks?"],
        next_page: Some("nextLink"),
        refusal_body: JSON,
        refusal_codes: [
            (429, "TooManyRequests"),
            (409, "OperationNotAllowed"),
            (409, "SkuNotAvailable"),
            (401, "ExpiredAuthenticationToken"),
        ],
        no_capacity: Some(("/properties/hardwareProfile/vmSize", "Standard_D96as_v5")),
        machine_list_request: "/subscriptions/00000000-0000-4000-8000-000000000001/providers/Microsoft.Compute/virtualMachines\
                   ?api-version=2025-04-01",
        other_resources: &[
            "/subscriptions/00000000-0000-4000-8000-000000000001/resourceGroups/novacron/providers/Microsoft.Network\
             /networkInterfaces?api-version=2024-07-01",
            "/subscriptions/00000000-0000-4000-8000-000000000001/resourceGroups/novacron/providers/Microsoft.Network\
             /publicIPAddresses?api-version=2024-07-01",
            "/subscriptions/00000000-0000-4000-8000-000000000001/resourceGroups/novacron/providers/Microsoft.Compute\
             /disks?api-version=2025-01-02",
        ],
        resource_marker: "\"provisioningState\"",
    },
    Vendor {
        name: "google",
        region: "europe-west4",
        image: "projects/debian-cloud/global/images/debian-12-bookworm-v20261201",
        create_request: ("POST", "/instances?"),
        list_requests: &["/aggregated/"],
        next_page: Some("nextPageToken"),
        refusal_body: JSON,
        refusal_codes: [
            (403, "rateLimitExceeded"),
            (403, "quotaExceeded"),
            (400, "ZONE_RESOURCE_POOL_EXHAUSTED"),
            (401, "authError"),
        ],
        no_capacity: Some(("/machineType", "zones/europe-west4-a/machineTypes/n2d-standard-48")),
        machine_list_request: "/compute/v1/projects/shop-1/aggregated/instances",
        other_resources: &["/compute/v1/projects/shop-1/aggregated/disks"],
        resource_marker: "\"sizeGb\"",
    },
    Vendor {
        name: "hetzner",
        region: "eu-central",
        image: "debian-13",
        create_request: ("POST", "/v1/servers {"),
        list_requests: &["sort=id:asc"],
        next_page: Some("next_page"),
        refusal_body: JSON,
        refusal_codes: [
            (429, "rate_limit_exceeded"),
            (403, "resource_limit_exceeded"),
            (412, "resource_unavailable"),
            (401, "unauthorized"),
        ],
        no_capacity: None,
        machine_list_request: "/v1/servers",
        other_resources: &["/v1/servers"],
        resource_marker: "\"server_type\"",
    },
    Vendor {
        name: "proxmox",
        region: "fakecluster",
        image: "debian-12",
        create_request: ("POST", "/clone "),
        list_requests: &["/cluster/resources ", "/qemu "],
        next_page: None,
        refusal_body: EXTJS,
        // Proxmox VE has no rate limit, but a proxy in front of it may. Its refusal of a token has no body.
        refusal_codes: [
            (429, ""),
            (200, "disk quota exceeded"),
            (200, "no space left on device"),
            (401, ""),
        ],
        no_capacity: None,
        machine_list_request: "/api2/json/cluster/resources",
        other_resources: &[
            "/api2/json/cluster/resources",
            "/api2/json/nodes/pve1/storage/local-lvm/content",
            "/api2/json/nodes/pve2/storage/local-lvm/content",
        ],
        resource_marker: "\"vmid\"",
    },
];

impl Vendor {
    /// Classifies a request that changes or lists something. `line` has its method, path and body.
    pub fn classify(&self, line: &str) -> Option<RequestKind> {
        const READS: [&str; 4] = ["GET ", "/token ", "Action=Describe", "Action=Get"];
        let has = |part: &&str| line.contains(part);
        if line.starts_with(self.create_request.0) && has(&self.create_request.1) {
            Some(RequestKind::Create)
        } else if !READS.iter().any(has) {
            Some(RequestKind::Change)
        } else {
            self.list_requests.iter().any(has).then_some(RequestKind::List)
        }
    }

    /// Returns the status and body of a refusal.
    pub fn refusal_response(&self, reason: Refusal) -> (u16, String) {
        match self.refusal_codes[reason as usize] {
            (status, "") => (status, String::new()),
            (status, code) => {
                (status, self.refusal_body(code, "The test refuses this: quota or not."))
            }
        }
    }

    /// The body of a refusal. Proxmox VE has no codes: `code` is its message.
    pub fn refusal_body(&self, code: &str, message: &str) -> String {
        self.refusal_body.replace("CODE", code).replace("MESSAGE", message)
    }
}
