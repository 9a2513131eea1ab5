//! A mock cloud, and what it bills. The test queries it by plain HTTP, bypassing the faulty proxy.

use std::{
    env,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};

use axum::http::StatusCode;
use serde_json::Value;

use super::{ec2, project::ProjectProxy, proxy::Proxy, pve, vendor::Vendor};

pub struct Cloud {
    pub vendor: &'static Vendor,
    /// All of the cluster's requests go through it.
    pub proxy: Arc<Proxy>,
    /// The endpoint that the cluster is given.
    pub endpoint: String,
    pub credentials: String,
    /// The mock's URL without the proxy.
    url: String,
    client: reqwest::Client,
    /// Tracks the addresses of Hetzner's servers.
    project: Option<Arc<ProjectProxy>>,
    /// The number of billed resources at the start.
    baseline: AtomicUsize,
}

impl Cloud {
    /// Puts a proxy in front of the mock; `None` unless `drivers/cloud/tools/clouds` has started it.
    pub async fn open(vendor: &'static Vendor) -> Option<Cloud> {
        let variable = format!("CLOUDS_{}", vendor.name.to_uppercase());
        let mock_url = env::var(&variable).ok()?;
        let file =
            |of: &str| std::fs::read_to_string(env::var(format!("{variable}_{of}")).unwrap());
        let (mut project, mut url) = (None, mock_url.clone());
        // Wrappers add the features that some mocks lack.
        let upstream = match vendor.name {
            "aws" => ec2::start_proxy(mock_url.clone()).await,
            "hetzner" => {
                let wrapper = project.insert(ProjectProxy::start_proxy(&mock_url).await);
                url = wrapper.url.trim_end_matches("/v1").to_owned();
                url.clone()
            }
            "proxmox" => {
                let pve = pve::PveProxy::start_proxy(
                    mock_url.clone(),
                    file("CERTIFICATE").unwrap().as_bytes(),
                )
                .await;
                url = pve.url.clone();
                url.clone()
            }
            _ => mock_url.clone(),
        };
        let proxy = Proxy::start(vendor, upstream).await;
        let credentials = match vendor.name {
            "aws" => "[default]\naws_access_key_id = any\naws_secret_access_key = any\n".to_owned(),
            "azure" => format!(
                r#"{{"appId": "a", "password": "secret", "tenant": "t", "activeDirectoryEndpointUrl": "{}"}}"#,
                proxy.url
            ),
            "google" => file("KEY").unwrap().replace(&mock_url, &proxy.url),
            "proxmox" => pve::TOKEN.to_owned(),
            _ => "any".to_owned(),
        };
        let version = if project.is_some() { "/v1" } else { "" };
        let endpoint = format!("{}{version}", proxy.url);
        let client = reqwest::Client::builder().no_proxy().build().unwrap();
        let baseline = AtomicUsize::new(0);
        Some(Cloud { vendor, proxy, endpoint, credentials, url, client, project, baseline })
    }

    /// Counts the resources that exist already.
    pub async fn count_baseline(&self) {
        self.baseline.store(self.count_resources().await, Ordering::Relaxed);
    }

    /// Records that an existing machine was adopted, and will be deleted with its VM.
    pub fn record_adoption(&self) {
        self.baseline.fetch_sub(1, Ordering::Relaxed);
    }

    /// Returns the VM id of each billed machine, sorted.
    pub async fn billed_vms(&self) -> Vec<String> {
        let tags = self.list(self.vendor.machine_list_request).await;
        let tags = tags.split("novacron-vm").skip(1);
        let is_separator = |letter: char| !letter.is_ascii_hexdigit() && letter != '-';
        // The tag's value is the next UUID, which has 36 characters.
        let id =
            |rest: &str| rest.split(is_separator).find(|word| word.len() == 36).unwrap().to_owned();
        let mut vms: Vec<String> = tags.map(id).collect();
        vms.sort_unstable();
        vms
    }

    /// Whether as many resources are billed as at the start: no disk, NIC or address has leaked.
    pub async fn has_no_leaks(&self) -> bool {
        self.count_resources().await == self.baseline.load(Ordering::Relaxed)
    }

    async fn count_resources(&self) -> usize {
        let mut count = self.project.as_ref().map_or(0, |project| project.addresses());
        for part in self.vendor.other_resources {
            count += self.list(part).await.matches(self.vendor.resource_marker).count();
        }
        count
    }

    /// Fetches all pages of a list.
    async fn list(&self, what: &str) -> String {
        let (mut text, mut next) = (String::new(), Some(what.to_owned()));
        while let Some(what) = next {
            let page = self.query(&what).await;
            let json: Value = serde_json::from_str(&page).unwrap_or_default();
            let path = what.split('?').next().unwrap();
            next = if let Some(link) = json["nextLink"].as_str() {
                Some(link.replace(&self.url, ""))
            } else if let Some(token) = json["nextPageToken"].as_str() {
                Some(format!("{path}?pageToken={token}"))
            } else {
                let number = json["meta"]["pagination"]["next_page"].as_u64();
                number.map(|number| format!("{path}?page={number}"))
            };
            text += &page;
        }
        text
    }

    /// Sends a request that bypasses the proxy: a path to read, or an EC2 action.
    pub async fn query(&self, what: &str) -> String {
        let request = match what.starts_with('/') {
            true => self.client.get(format!("{}{what}", self.url)),
            false => self
                .client
                .post(&self.url)
                .header("content-type", "application/x-www-form-urlencoded")
                .body(format!("{what}&Version=2016-11-15")),
        };
        let response =
            request.header("authorization", self.proxy.authorization()).send().await.unwrap();
        let (status, text) = (response.status(), response.text().await.unwrap());
        if status == StatusCode::NOT_FOUND {
            // On Azure, the resource group is created with the first machine.
            return String::new();
        }
        assert!(status.is_success(), "{} answers {what} with {status}: {text}", self.vendor.name);
        text
    }
}
