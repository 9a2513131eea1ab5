//! The support bundle: one archive with the doctor's findings, the configuration, the cluster's state, metrics and the
//! journal. Secrets are removed before anything is written. The admin should review it before sending it.

mod network;
mod redact;

use std::{fs::OpenOptions, io::Write, os::unix::fs::OpenOptionsExt, path::Path, time::Duration};

use anyhow::{Context, Result};
use cli::{Finding, GlobalOptions};
use client::{Client, v1};
use serde::Serialize;
use v1::{
    clusters_client::ClustersClient, events_client::EventsClient, hosts_client::HostsClient,
    images_client::ImagesClient, operations_client::OperationsClient,
    settings_client::SettingsClient, vms_client::VmsClient,
};

use crate::config::{Config, problems};
use redact::redacted;

/// Number of newest events to include.
const EVENTS_MAX: u32 = 1_000;
/// Most VMs, operations, hosts and images to include, of each.
const ROWS_MAX: u32 = 1_000;
const JOURNAL_LINES: &str = "20000";
const ZSTD_LEVEL: i32 = 9;

/// One file of a bundle.
#[derive(Clone, Debug)]
pub struct Part {
    /// Its name in the bundle.
    pub name: String,
    /// Its content, with secrets redacted.
    pub text: String,
}

impl Part {
    fn new(name: &str, text: &str) -> Part {
        Part { name: name.to_owned(), text: redacted(text) }
    }

    fn json(name: &str, value: &impl Serialize) -> Part {
        let value = serde_json::to_value(value).map(redact::without_secrets);
        let text = value.and_then(|value| serde_json::to_string_pretty(&value));
        let text = text.unwrap_or_else(|error| error.to_string());
        Part { name: name.to_owned(), text }
    }
}

/// Collects all parts. A part that cannot be collected contains the error instead.
pub async fn collect(file: &Path, common: &GlobalOptions) -> Vec<Part> {
    let client = common.client().map_err(|error| format!("{error:#}"));
    let findings: Vec<Finding> = crate::doctor::check_all(file, client.clone()).await;
    let mut parts = vec![
        Part::new("version.txt", &format!("novacron {}\n", env!("CARGO_PKG_VERSION"))),
        Part::json("doctor.json", &findings),
        Part::new("cluster.toml", &redacted_config(file)),
        Part::new("machine.txt", &machine_info()),
        Part::new("journal.txt", &read_journal().await),
    ];
    for host in Config::read(file).map(|config| config.host).unwrap_or_default() {
        if let Some(socket) = &host.network_socket {
            let name = format!("network/{}.txt", host.name.get_ref());
            parts.push(Part::new(&name, &network::describe(socket).await));
        }
    }
    match client {
        Ok(client) => {
            parts.extend(fetch_cluster_parts(&client).await);
            for (endpoint, metrics) in common.scrape_metrics(&client).await {
                let text = metrics.unwrap_or_else(|error| format!("# {error:#}\n"));
                parts
                    .push(Part::new(&format!("metrics/{}.txt", endpoint.replace(':', "_")), &text));
            }
        }
        Err(reason) => parts.push(Part::new("cluster.json", &reason)),
    }
    parts
}

fn read_or_error(file: &Path) -> String {
    std::fs::read_to_string(file).unwrap_or_else(|error| read_error(file, &error))
}

fn read_error(file: &Path, reason: &dyn std::fmt::Display) -> String {
    format!("# {}: {reason}\n", file.display())
}

/// Returns the parsed configuration, without comments and with secret fields redacted. If it does not parse, returns
/// only the error, since secrets cannot be located then.
fn redacted_config(file: &Path) -> String {
    let text = match cli::read_text(file) {
        Ok(text) => text,
        Err(error) => return read_error(file, &error),
    };
    match toml::from_str::<serde_json::Value>(&text) {
        Ok(value) => toml::to_string_pretty(&redact::without_secrets(value))
            .unwrap_or_else(|error| read_error(file, &error)),
        Err(error) => read_error(file, &problems::toml_error(&error, &text).trim_start()),
    }
}

/// Returns the kernel and OS versions, memory, load, mounts and limits.
fn machine_info() -> String {
    let files = [
        "/proc/version",
        "/etc/os-release",
        "/proc/meminfo",
        "/proc/loadavg",
        "/proc/mounts",
        "/proc/self/limits",
    ];
    files.map(|file| format!("## {file}\n{}\n", read_or_error(Path::new(file)))).concat()
}

/// Returns the systemd journal of the node, its hosts' guards (self-fencing services) and `novacron-net`, newest last.
async fn read_journal() -> String {
    /// On a broken disk, `journalctl` may hang.
    const TIMEOUT: Duration = Duration::from_secs(30);
    let mut command = tokio::process::Command::new("journalctl");
    command
        .args(["--no-pager", "--output=short-iso-precise", "--lines", JOURNAL_LINES])
        .args(["--unit=novacron.service", "--unit=novacron-guard@*.service"])
        .arg("--unit=novacron-net.service");

    match plumbing::run_async(&mut command, TIMEOUT).await {
        Ok(output) if output.status.success() => {
            String::from_utf8_lossy(&output.stdout).into_owned()
        }
        Ok(output) => format!("# journalctl: {}\n", String::from_utf8_lossy(&output.stderr)),
        Err(error) if error.kind() == std::io::ErrorKind::TimedOut => {
            format!("# journalctl did not finish within {TIMEOUT:?}\n")
        }
        Err(error) => {
            format!("# journalctl: {error}; attach the node's standard error instead\n")
        }
    }
}

macro_rules! query {
    ($client:expr, $name:literal, $service:ident, $method:ident, $request:expr) => {{
        let request = $client.call($request, async |channel, request| {
            $service::new(channel).max_decoding_message_size(64 << 20).$method(request).await
        });
        match request.await {
            Ok(response) => Part::json($name, &response),
            Err(error) => Part::new($name, &format!("{error}\n")),
        }
    }};
}

/// Fetches the cluster's status and resources through the API.
async fn fetch_cluster_parts(client: &Client) -> Vec<Part> {
    let page = || Some(v1::Page { page_size: ROWS_MAX, ..Default::default() });
    let events =
        v1::ListEventsRequest { limit: EVENTS_MAX, omit_secrets: true, ..Default::default() };
    let vms = v1::ListVmsRequest {
        project: "-".to_owned(),
        page: page(),
        omit_secrets: true,
        ..Default::default()
    };
    let newest = page().map(|page| v1::Page { order_by: "created_at desc".to_owned(), ..page });
    let operations = v1::ListOperationsRequest { page: newest, ..Default::default() };
    let hosts = v1::ListHostsRequest { page: page(), ..Default::default() };
    let images = v1::ListImagesRequest { page: page(), ..Default::default() };
    let status = v1::GetClusterRequest::default();
    let settings = v1::ListSettingsRequest::default();
    vec![
        query!(client, "cluster.json", ClustersClient, get_cluster, status),
        query!(client, "settings.json", SettingsClient, list_settings, settings),
        query!(client, "hosts.json", HostsClient, list_hosts, hosts),
        query!(client, "images.json", ImagesClient, list_images, images),
        query!(client, "operations.json", OperationsClient, list_operations, operations),
        query!(client, "vms.json", VmsClient, list_vms, vms),
        query!(client, "events.json", EventsClient, list_events, events),
    ]
}

/// Writes a bundle.
///
/// # Errors
/// If the file exists or cannot be written.
pub fn write(parts: &[Part], out: &Path) -> Result<()> {
    let context = || format!("cannot write {}", out.display());
    let file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(out);
    let file = file.with_context(context)?;
    let encoder = zstd::Encoder::new(file, ZSTD_LEVEL).with_context(context)?;
    let mut archive = tar::Builder::new(encoder);
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
    for part in parts {
        let mut header = tar::Header::new_gnu();
        header.set_size(part.text.len() as u64);
        header.set_mode(0o600);
        header.set_mtime(now.clone().unwrap_or(Duration::ZERO).as_secs());
        let name = Path::new("novacron-bundle").join(&part.name);
        archive.append_data(&mut header, name, part.text.as_bytes()).with_context(context)?;
    }
    let mut file = archive.into_inner().and_then(zstd::Encoder::finish).with_context(context)?;
    file.flush().with_context(context)?;
    file.sync_all().with_context(context)
}
