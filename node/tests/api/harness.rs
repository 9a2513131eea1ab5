//! `Lab`, an in-process test cluster with simulated hosts, and helpers for its clients.
//!
//! Nodes are `n1`, `n2`, … (index 0, 1, …). Hosts are `host-0001`, … and are assigned to the nodes in turn. Each has
//! 256 CPUs, 1 TiB of memory and the storage pool `shared`. The cluster `dev` starts with the project `default` (an
//! empty project in a request) and the credential `admin`.

use std::{path::Path, time::Duration};

use actors::{AlertReceiver, FencingAgent};
use client::{Client, Error, Options, v1};
use eventually::{LIMIT, eventually};
use novacron::dev::{Access, DevCluster, DevOptions, HostHook};
use raft_store::Timing;
use tempfile::TempDir;
use v1::{
    clusters_client::ClustersClient, credentials_client::CredentialsClient,
    images_client::ImagesClient, vms_client::VmsClient,
};

pub struct Lab {
    pub cluster: DevCluster,
    directory: TempDir,
}

impl Lab {
    /// Starts a cluster. Of 1,000 driver calls, `failures_per_mille` fail at random.
    pub async fn start(nodes: usize, hosts: usize, failures_per_mille: u64) -> Lab {
        Lab::launch(nodes, hosts, |options| {
            options.simulator.failures_per_mille = failures_per_mille
        })
        .await
    }

    /// Like `start`, with fencing agents.
    pub async fn start_with_fencing(nodes: usize, hosts: usize, agents: Vec<FencingAgent>) -> Lab {
        Lab::launch(nodes, hosts, |options| options.fencing_agents = agents.into()).await
    }

    /// Like `start`, with alert receivers.
    pub async fn start_with_receivers(
        nodes: usize,
        hosts: usize,
        receivers: Vec<AlertReceiver>,
    ) -> Lab {
        Lab::launch(nodes, hosts, |options| options.receivers = receivers.into()).await
    }

    /// Like `start`, with a hook that can change each host, for example to wrap its driver.
    pub async fn start_with_hook(nodes: usize, hosts: usize, hook: HostHook) -> Lab {
        Lab::launch(nodes, hosts, |options| options.host_hook = Some(hook)).await
    }

    /// Like `start`, with hosts that have networks. Host n has the address 198.18.0.n.
    pub async fn start_with_networks(nodes: usize, hosts: usize) -> Lab {
        Lab::launch(nodes, hosts, |options| options.has_networks = true).await
    }

    /// Starts a cluster with the options as `change` leaves them.
    pub async fn launch(nodes: usize, hosts: usize, change: impl FnOnce(&mut DevOptions)) -> Lab {
        let directory = tempfile::tempdir().unwrap();
        let mut options = Lab::options(nodes, hosts, directory.path());
        change(&mut options);

        let cluster = Box::pin(DevCluster::start(options)).await.unwrap();
        Lab { cluster, directory }
    }

    /// Restores a cluster on one node without hosts. The hosts that it rents have networks.
    pub async fn restore(backup: &Path) -> Lab {
        let directory = tempfile::tempdir().unwrap();
        let options = DevOptions { has_networks: true, ..Lab::options(1, 0, directory.path()) };

        let cluster = Box::pin(DevCluster::restore(options, backup)).await.unwrap();
        Lab { cluster, directory }
    }

    fn options(nodes: usize, hosts: usize, directory: &Path) -> DevOptions {
        DevOptions {
            upkeep: Default::default(),
            api: Default::default(),
            name: "dev",
            nodes,
            hosts,
            directory: directory.to_owned(),
            simulator: Default::default(),
            has_networks: false,
            timing: Timing::relaxed(),
            host_hook: None,
            receivers: [].into(),
            fencing_agents: [].into(),
            power_programs: [].into(),
            standby_program: None,
        }
    }

    /// The cluster's directory, with a subdirectory for each node.
    pub fn directory(&self) -> &Path {
        self.directory.path()
    }

    /// The leader's index, from 0.
    pub async fn leader(&self) -> usize {
        let client = self.client();
        let call = client.call(v1::GetClusterRequest::default(), async |channel, request| {
            ClustersClient::new(channel).get_cluster(request).await
        });
        let leader = call.await.unwrap().leader;
        leader.trim_start_matches('n').parse::<usize>().unwrap() - 1
    }

    /// A client with the credential `admin`, which knows all nodes.
    pub fn client(&self) -> Client {
        client(&self.cluster.access)
    }

    /// Waits until there are `count` voters. Nodes are promoted one at a time, after keeping up with the log for a
    /// while.
    pub async fn await_voters(&self, count: usize) {
        let client = self.client();
        eventually(async || {
            let cluster = client
                .call(v1::GetClusterRequest::default(), async |channel, request| {
                    ClustersClient::new(channel).get_cluster(request).await
                })
                .await
                .unwrap();
            let is_voter = |node: &&v1::Node| matches!(node.role.as_str(), "leader" | "voter");
            if cluster.nodes.iter().filter(is_voter).count() == count {
                return Ok(());
            }
            Err(format!("not {count} voters: {:?}", cluster.nodes))
        })
        .await;
    }

    /// A client with a new cluster-wide credential, and its bearer token.
    pub async fn client_as(&self, role: &str, name: &str) -> (Client, String) {
        self.client_in("", role, name).await
    }

    /// A client with a new credential for one project, and its bearer token.
    pub async fn client_in(&self, project: &str, role: &str, name: &str) -> (Client, String) {
        let bearer = self.credential(project, role, name).await.bearer;
        let access = Access { bearer: bearer.clone(), ..self.cluster.access.clone() };
        (client(&access), bearer)
    }

    /// Creates a credential, which is cluster-wide if `project` is empty.
    pub async fn credential(
        &self,
        project: &str,
        role: &str,
        name: &str,
    ) -> v1::CreateCredentialResponse {
        let admin = self.client();
        let request = v1::CreateCredentialRequest {
            mutation: admin.new_mutation().await.unwrap(),
            name: name.to_owned(),
            role: role.to_owned(),
            project: if project.is_empty() { "-" } else { project }.to_owned(),
            ..Default::default()
        };
        let created = admin.call(request, async |channel, request| {
            CredentialsClient::new(channel).create_credential(request).await
        });
        created.await.unwrap()
    }

    pub async fn create_image(&self, name: &str) {
        self.create_image_in("", name).await;
    }

    /// Creates an image in a project and returns its id.
    pub async fn create_image_in(&self, project: &str, name: &str) -> String {
        let client = self.client();
        let request = v1::CreateImageRequest {
            mutation: client.new_mutation().await.unwrap(),
            name: name.to_owned(),
            project: project.to_owned(),
            ..Default::default()
        };
        let created = client.call(request, async |channel, request| {
            ImagesClient::new(channel).create_image(request).await
        });
        created.await.unwrap().object
    }
}

pub fn client(access: &Access) -> Client {
    let options = Options {
        endpoints: access.endpoints.clone(),
        ca_pem: access.authority.clone(),
        server_name: access.server_name.clone(),
        bearer: access.bearer.clone(),
        deadline: Duration::from_secs(60),
        traceparent: None,
    };
    Client::new(options).unwrap()
}

/// A small VM. The test must create the image `tiny` first.
pub fn spec() -> v1::VmSpec {
    v1::VmSpec { vcpus: 1, memory_mib: 64, image: "tiny".to_owned(), ..Default::default() }
}

/// Requests a VM in the default project, without waiting for it. `new_mutation` supplies the request id that makes
/// retries safe; `record_revision` makes later reads of this client see the change.
pub async fn create_vm(
    client: &Client,
    name: &str,
    spec: v1::VmSpec,
) -> Result<v1::Outcome, Error> {
    let request = v1::CreateVmRequest {
        mutation: client.new_mutation().await?,
        project: String::new(),
        name: name.to_owned(),
        spec: Some(spec),
        stopped: false,
        from: None,
        import_disks: Vec::new(),
        disk_images: Vec::new(),
        awaits_blocks: false,
    };
    let outcome = client
        .call(request, async |channel, request| VmsClient::new(channel).create_vm(request).await)
        .await?;
    client.record_revision(outcome.revision);
    Ok(outcome)
}

pub async fn get_vm(client: &Client, name: &str) -> Result<v1::Vm, Error> {
    let request = v1::GetVmRequest { vm: name.to_owned(), ..Default::default() };
    client
        .call(request, async |channel, request| VmsClient::new(channel).get_vm(request).await)
        .await
}

/// Waits for the operation that a change started. The caller must check its status.
pub async fn wait_done(client: &Client, outcome: &v1::Outcome) -> v1::Operation {
    client.wait(&outcome.operation, LIMIT, |_| ()).await.unwrap()
}

/// Lets the nodes in this process find the backup program. False if that was not built.
pub fn link_backup_program() -> bool {
    let program =
        std::path::Path::new(env!("CARGO_BIN_EXE_novacron")).with_file_name(backup_job::PROGRAM);
    if !program.exists() {
        println!("SKIPPED a test with a store: run `scripts/cargo-all build` first");
        return false;
    }

    // Another test may have made the link.
    _ = std::os::unix::fs::symlink(
        program,
        std::env::current_exe().unwrap().with_file_name(backup_job::PROGRAM),
    );
    true
}
