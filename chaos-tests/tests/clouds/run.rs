//! A cluster that rents from all clouds, driven through the CLI.
//!
//! It has three nodes, and one provider for each mock cloud, named after its kind. A VM's name begins with its cloud's,
//! as in `aws-3-1`: wave 3, number 1.

use std::{
    path::PathBuf,
    time::{Duration, Instant},
};

use lab::{Cluster, ClusterOptions, Hosts};
use serde_json::Value;

use super::{
    VMS,
    cloud::Cloud,
    vendor::{VENDORS, Vendor},
};

const NODES: usize = 3;
/// The polling interval.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// How long the cluster may take to converge. Drivers wait a minute for a machine that may still appear.
const CONVERGE_TIMEOUT: Duration = Duration::from_secs(240);
const IMAGE: &str = "tiny";

pub struct Run {
    cluster: Cluster,
    pub clouds: Vec<Cloud>,
    /// The input files for commands.
    files: tempfile::TempDir,
    /// Where the nodes' logs are saved on failure.
    out: PathBuf,
    begun: Instant,
}

impl Run {
    pub async fn start(clouds: Vec<Cloud>) -> Run {
        let programs = lab::built_programs();
        let out = programs.join("chaos/clouds");
        let options = ClusterOptions {
            // At this level the logs explain each failed request to a cloud.
            json_log: Some("info,novacron_actors::host=debug"),
            ..ClusterOptions::new(NODES, Hosts::Simulated, programs)
        };
        let cluster = Cluster::start(options, |step| println!("{step}")).await.unwrap();
        cluster.await_voters(NODES).await.unwrap();
        Run { cluster, clouds, files: tempfile::tempdir().unwrap(), out, begun: Instant::now() }
    }

    pub fn cloud(&self, name: &str) -> &Cloud {
        self.clouds.iter().find(|cloud| cloud.vendor.name == name).unwrap()
    }

    pub fn novacron(&self, arguments: &[&str]) -> String {
        self.cluster.novacron(0, arguments).unwrap_or_else(|error| self.fail(&format!("{error:#}")))
    }

    pub fn list_resources(&self, resource: &str) -> Vec<Value> {
        serde_json::from_str(&self.novacron(&[resource, "list", "--output", "json"])).unwrap()
    }

    pub fn log(&self, what: &str) {
        println!("{:3.0?} {what}", self.begun.elapsed());
    }

    /// Writes a file, and returns its path.
    fn write_file(&self, name: &str, text: &str) -> String {
        let file = self.files.path().join(name);
        std::fs::write(&file, text).unwrap();
        file.to_str().unwrap().to_owned()
    }

    /// Adds the providers to the cluster, and waits until VMs can be rented everywhere.
    pub async fn add_providers(&self) {
        self.novacron(&["secret", "init"]);
        self.novacron(&["image", "create", IMAGE]);
        for cloud in &self.clouds {
            let Vendor { name, region, image, .. } = cloud.vendor;
            let file = self.write_file(name, &cloud.credentials);
            let create = format!(
                "provider create {name} --kind {name} --region {region} --endpoint {} --credentials {file} \
                 --vcpus-max 100000 --price-max 1000.00/h",
                cloud.endpoint
            );
            let map = format!("provider map-image {name} {IMAGE} --region {region} --id {image}");
            for command in [create, map] {
                self.novacron(&command.split(' ').collect::<Vec<_>>());
            }
        }
        // The project's price limits at each provider: for one machine, and in total.
        let limits = VENDORS.each_ref().map(|vendor| format!("{}=0.50/h,1000.00/h", vendor.name));
        let limits = limits.iter().flat_map(|limit| ["--rent", limit]);
        self.novacron(
            &["project", "update", "default"].into_iter().chain(limits).collect::<Vec<_>>(),
        );
        for Vendor { name, .. } in &VENDORS {
            // The first line is the table's header.
            while self.novacron(&["provider", "offers", name]).lines().count() < 2 {
                assert!(
                    self.begun.elapsed() < CONVERGE_TIMEOUT,
                    "the prices of {name} are not known"
                );
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        }
        self.log("there are offers everywhere");
    }

    /// Runs `provider check`, and returns its report.
    pub fn check_provider(&self, name: &str) -> Value {
        let file = self.write_file(&format!("{name}.json"), "");
        let check = format!(
            "provider check {name} --image {IMAGE} --boot-timeout 5s --yes --report {file}"
        );

        // A failed line makes the command fail, and the report has it.
        let result = self.cluster.novacron(0, &check.split(' ').collect::<Vec<_>>());
        let report = std::fs::read_to_string(file).unwrap();
        serde_json::from_str(&report).unwrap_or_else(|_| panic!("{name}: {result:?}"))
    }

    /// Schedules all faults at each cloud, in a different order.
    pub async fn schedule_faults(&self) {
        for (number, cloud) in self.clouds.iter().enumerate() {
            cloud.count_baseline().await;
            cloud.proxy.schedule_faults(number);
        }
    }

    /// Creates a wave of VMs. Each can run at only one of the clouds.
    pub fn create_wave(&self, wave: usize) {
        let names = VENDORS.iter().map(|vendor| vendor.name);
        let all = names.flat_map(|cloud| (0..VMS).map(move |number| (cloud, number)));
        let manifest = all.map(|(cloud, number)| {
            format!(
                "---\nkind: vm\nname: {cloud}-{wave}-{number}\nspec:\n  image: {IMAGE}\n  memory: 1G\n  \
                 placement: {{hostLabels: {{provider: {cloud}}}}}\n  rent: {{priceMax: 0.50/h, sharedCpus: true}}\n"
            )
        });
        let file = self.write_file("vms.yaml", &manifest.collect::<String>());
        self.novacron(&["apply", "--file", &file, "--async"]);
        self.log(&format!("wave {wave}"));
    }

    /// Creates one VM at a cloud, with further options of `vm create`.
    pub fn create(&self, cloud: &str, name: &str, options: &[&str]) {
        let create = format!(
            "vm create {name} --image {IMAGE} --memory 1G --host-label provider={cloud} --rent 0.50/h --shared-cpus --async"
        );
        self.novacron(&create.split(' ').chain(options.iter().copied()).collect::<Vec<_>>());
    }

    /// Deletes the VM of this number in a wave, at each cloud.
    pub fn delete(&self, wave: usize, number: usize) {
        self.delete_vms(
            &VENDORS.each_ref().map(|vendor| format!("{}-{wave}-{number}", vendor.name)),
        );
    }

    pub fn delete_all(&self) {
        let vms = self.list_resources("vm");
        let names = vms.iter().map(|vm| vm["name"].as_str().unwrap().to_owned());
        self.delete_vms(&names.collect::<Vec<_>>());
    }

    fn delete_vms(&self, names: &[String]) {
        let names = names.iter().map(String::as_str);
        self.novacron(&["vm", "delete", "--async"].into_iter().chain(names).collect::<Vec<_>>());
    }

    /// Lists the differences from the desired state.
    pub async fn differences(&self) -> Vec<String> {
        tokio::time::sleep(POLL_INTERVAL).await;
        let vms = self.list_resources("vm");
        let mut pending = Vec::new();
        for cloud in &self.clouds {
            let name = cloud.vendor.name;
            let cloud_vms = vms.iter().filter(|vm| vm["name"].as_str().unwrap().starts_with(name));
            let mut wanted: Vec<&str> =
                cloud_vms.clone().map(|vm| vm["id"].as_str().unwrap()).collect();
            wanted.sort_unstable();
            let waiting = cloud_vms.filter(|vm| vm["phase"] != "running").count();
            let billed = cloud.billed_vms().await;
            let has_leaks = wanted.is_empty() && !cloud.has_no_leaks().await;
            if billed != wanted || waiting > 0 || has_leaks {
                let (wanted, billed) = (wanted.len(), billed.len());
                pending.push(format!(
                    "{name}: {wanted} VMs, of which {waiting} do not run, and {billed} machines"
                ));
            }
        }
        pending
    }

    /// Replaces a provider's credentials. Its zones get new drivers then.
    pub fn update_credentials(&self, cloud: &Cloud, credentials: &str) -> Result<(), String> {
        let name = cloud.vendor.name;
        let file = self.write_file(name, credentials);
        let updated =
            self.cluster.novacron(0, &["provider", "update", name, "--credentials", &file]);
        updated.map(drop).map_err(|error| format!("{error:#}"))
    }

    /// Waits until the billed machines match the VMs, and all VMs run.
    pub async fn await_billing(&self, description: &str) {
        let (begun, mut reported) = (Instant::now(), Vec::new());
        loop {
            let pending = self.differences().await;
            if pending.is_empty() {
                return self.log(description);
            }
            if pending != reported {
                self.log(&pending.join("\n     "));
                reported = pending;
            }
            if begun.elapsed() > CONVERGE_TIMEOUT {
                self.fail(&format!("waited {CONVERGE_TIMEOUT:?} for: {description}"));
            }
        }
    }

    pub fn expect_all_faults(&self) {
        for cloud in &self.clouds {
            let pending = cloud.proxy.pending_faults();
            assert!(pending.is_empty(), "{} did not get {pending:?}", cloud.vendor.name);
        }
    }

    /// Checks the logs for duplicate machines: nodes delete those, so the clouds do not show them.
    pub fn expect_no_duplicates(&self) {
        if self.was_logged("two machines were rented") {
            self.fail("a machine was rented twice");
        }
    }

    pub fn expect_no_provider_closed(&self) {
        if self.was_logged("the provider refuses the credentials") {
            self.fail("a provider was closed after a temporary refusal");
        }
    }

    fn was_logged(&self, text: &str) -> bool {
        (0..NODES).any(|node| self.cluster.log(node).contains(text))
    }

    /// Saves the nodes' logs, and fails the test.
    pub fn fail(&self, reason: &str) -> ! {
        let vms = self.cluster.novacron(0, &["vm", "list", "--output", "wide"]);
        println!("{}", vms.unwrap_or_default());
        std::fs::create_dir_all(&self.out).unwrap();
        for node in 0..NODES {
            let file = self.out.join(format!("n{}.log", node + 1));
            std::fs::write(file, self.cluster.log(node)).unwrap();
        }
        panic!("{reason}; the nodes' logs are in {}", self.out.display());
    }
}
