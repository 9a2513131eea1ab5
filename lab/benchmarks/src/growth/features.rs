//! The costs of a cluster that uses its features together, at two sizes. One node of `novacron dev` drives all hosts.

use std::{
    path::Path,
    process::Stdio,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use base64::{Engine, prelude::BASE64_STANDARD};
use futures_util::{StreamExt, TryStreamExt, stream};
use reqwest::Method;
use serde_json::{Value, json};
use tokio::process::{Child, Command};

use super::{GrowthConfig, WITH_FEATURES};
use crate::{
    rest::Rest,
    results::{Results, Target},
    row::{
        idle::{IdleUsage, SETTLE_TIME, cpu_seconds},
        lists::TIMEOUT,
    },
};

const REQUESTS: &str = include_str!("features.txt");
const PROJECT: &str = "/v1/projects/default";
const SPEC: &str = r#""image":"none","vcpus":1,"memoryMib":64,"nics":[{"network":"lan-$team"}]"#;
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The measured reads, each with the command that makes it. A list is read to its last page.
const READS: [(&str, &str); 16] = [
    ("vm list", "$project/vms?page.pageSize=1000"),
    ("volume list", "$project/volumes?page.pageSize=100"),
    ("snapshot list", "$project/vms/-/snapshots?page.pageSize=100"),
    ("replica list", "$project/replicas?page.pageSize=100"),
    ("backup list", "$project/backups?page.pageSize=10"),
    ("standby get", "/v1/projects/shop/standby"),
    ("backup status", "$project/backup-statuses?page.pageSize=1000"),
    ("network list", "$project/networks?page.pageSize=1000"),
    ("firewall list", "$project/firewalls?page.pageSize=1000"),
    ("vm-group list", "$project/vm-groups?page.pageSize=1000"),
    ("host list", "/v1/hosts?page.pageSize=1000"),
    ("project get", "$project"),
    ("cost list", "/v1/costs?project=-&by=project"),
    ("cluster capacity", "/v1/capacity"),
    ("vm why", "$project/vms/api-0:explain"),
    ("host drain --dry-run", "/v1/hosts/host-0001:previewDrain"),
];

/// A case, its unit, and its value in each round.
type Figure = (String, &'static str, Vec<f64>);

/// Measures both sizes. No cost should grow faster than the number of VMs.
pub(super) async fn measure(
    config: &GrowthConfig,
    programs: &Path,
    results: &mut Results,
) -> Result<()> {
    let &[few, many] = config.vms.last_chunk().context("two sizes are needed")?;
    let target = Target::TimesAtMost(many as f64 / few as f64);
    let (small, large) =
        (costs(config, programs, few).await?, costs(config, programs, many).await?);
    for ((case, unit, large), (.., small)) in large.into_iter().zip(small) {
        results.add_with_baseline(WITH_FEATURES, &case, unit, (large, small), "a tenth", target);
    }
    Ok(())
}

async fn costs(config: &GrowthConfig, programs: &Path, vms: usize) -> Result<Vec<Figure>> {
    let node = DevNode::start(programs, config.hosts).await?;
    let pid = node.process.id().context("the node has ended")?;
    let site = DevNode::start(programs, 1).await?;
    site.rest.send(Method::POST, "/v1/images", &json!({"name": "none"})).await?;
    node.fill(config, vms, &site).await?;
    let mut figures =
        vec![("create everything".to_owned(), "s of CPU time", vec![cpu_seconds(pid)?])];
    tokio::time::sleep(SETTLE_TIME.min(config.idle * 3)).await;
    let idle = IdleUsage::measure(&[pid], config.idle).await?;
    figures.push(("idle".to_owned(), "% of a core, nothing is asked", idle.busiest_percent()));
    figures.push(("idle".to_owned(), "MiB of memory", idle.memory_mib()));
    for (command, path) in READS {
        let mut times_ms = Vec::new();
        for _ in 0..config.rounds {
            let begun = Instant::now();
            node.read_all_pages(&path.replace("$project", PROJECT)).await?;
            times_ms.push(begun.elapsed().as_secs_f64() * 1_000.0);
        }
        figures.push((format!("`{command}`"), "ms", times_ms));
    }
    Ok(figures)
}

struct DevNode {
    process: Child,
    rest: Rest,
    directory: tempfile::TempDir,
}

impl DevNode {
    async fn start(programs: &Path, hosts: usize) -> Result<DevNode> {
        let directory = tempfile::Builder::new().prefix("nc-features").tempdir_in("/tmp")?;
        let mut process = Command::new(programs.join("novacron"))
            .args(["dev", "--nodes=1", &format!("--hosts={hosts}"), "--directory"])
            .arg(directory.path())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .kill_on_drop(true)
            .spawn()?;
        let begun = Instant::now();
        loop {
            let text = std::fs::read(directory.path().join("access.json")).unwrap_or_default();
            if let Ok(access) = serde_json::from_slice::<cli::Access>(&text) {
                let rest = Rest::with_credential(&access.endpoints[0], &access)?;
                return Ok(DevNode { process, rest, directory });
            }
            let is_starting = process.try_wait()?.is_none() && begun.elapsed() < TIMEOUT;
            ensure!(is_starting, "`novacron dev` did not start");
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Sends the requests of `features.txt`. `site` becomes the standby site.
    async fn fill(&self, config: &GrowthConfig, vms: usize, site: &DevNode) -> Result<()> {
        let access = std::fs::read(site.directory.path().join("access.json"))?;
        let store = site.directory.path().join("nas");
        let hosts: Vec<_> = (1..=config.hosts).map(|number| format!("host-{number:04}")).collect();
        let tomorrow = jiff::Timestamp::now() + Duration::from_secs(86_400);
        let requests = (REQUESTS.replace("$project", PROJECT).replace("$spec", SPEC))
            .replace("$hosts", &json!(hosts).to_string())
            .replace("$site", &BASE64_STANDARD.encode(access))
            .replace("$store", &store.to_string_lossy())
            .replace("$tomorrow", &format!("{tomorrow:.0}"));
        for section in requests.split("\n[").skip(1) {
            let (step, lines) = section.split_once("]\n").context("a section has no heading")?;
            let step = Some(step.parse()?).filter(|step| *step > 0).unwrap_or(vms);
            let repetitions = (0..vms).step_by(step).map(|vm| {
                let lines = lines.replace("$n", &(vm / step).to_string());
                self.send_lines(lines.replace("$team", &(vm / 1_000).to_string()))
            });
            stream::iter(repetitions).buffer_unordered(config.clients).try_collect::<()>().await?;
            self.wait_until_idle().await?;
        }
        Ok(())
    }

    async fn send_lines(&self, lines: String) -> Result<()> {
        for line in lines.lines() {
            let (method, rest) = line.split_once(' ').context("a request has no path")?;
            let (path, body) = rest.split_once(' ').context("a request has no body")?;
            self.rest.send(method.parse()?, path, &serde_json::from_str(body)?).await?;
        }
        Ok(())
    }

    async fn get(&self, path: &str) -> Result<Value> {
        self.rest.send(Method::GET, path, &Value::Null).await
    }

    async fn wait_until_idle(&self) -> Result<()> {
        let begun = Instant::now();
        loop {
            let cluster: client::v1::Cluster =
                serde_json::from_value(self.get("/v1/cluster").await?)?;
            let open = cluster.open_operations;
            if open == 0 {
                return Ok(());
            }
            ensure!(begun.elapsed() < TIMEOUT, "{open} operations have not ended in {TIMEOUT:?}");
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    async fn read_all_pages(&self, path: &str) -> Result<()> {
        let mut page = self.get(path).await?;
        while let Some(token) = page["nextPageToken"].as_str().filter(|token| !token.is_empty()) {
            page = self.get(&format!("{path}&page.pageToken={token}")).await?;
        }
        Ok(())
    }
}
