//! The rented hosts of a development cluster. A simulated machine runs no user data, so this process joins a node in its
//! place, and starts and stops that node with the machine.

use std::{
    collections::{BTreeMap, btree_map::Entry},
    sync::Arc,
};

use actors::{LocalHost, LocalNetwork, rented_host::HostSecrets};
use anyhow::{Context, Result, anyhow};
use domain::{
    State,
    host::Capacity,
    id::{HostId, VmId},
    instance::Phase,
    rented_host::{RentedHost, Step},
};
use drivers::simulator::Options as SimulatorOptions;
use newtype_uuid::GenericUuid;

use super::{DevCluster, DevNode, free_address};
use crate::{
    api::join_token,
    daemon::Daemon,
    files::{self, IdentityFiles},
    hosts,
    links::PeerLinks,
    node_setup,
    sealing::Sealer,
};

/// The numbers of the own hosts' links are lower.
const FIRST_LINK: u16 = 0xfe00;

/// The nodes that run in simulated machines.
#[derive(Default)]
pub struct RentedNodes {
    running: BTreeMap<VmId, Daemon>,
}

impl RentedNodes {
    /// Runs a node for each simulated machine of a rented host that runs, and for no other.
    ///
    /// # Errors
    /// If one cannot join or start. The next call tries again.
    pub async fn reconcile(&mut self, cluster: &DevCluster) -> Result<()> {
        let Some(view) = cluster.daemons.iter().flatten().next().map(|it| it.store.view()) else {
            return Ok(());
        };
        let state = &view.state;

        let is_simulated = |row: &RentedHost| {
            state
                .provider_named(&row.provider)
                .is_some_and(|provider| provider.kind.as_str() == "simulator")
        };
        let is_on = |row: &RentedHost| {
            state.instance_of(row.vm).is_some_and(|it| it.phase == Phase::Running)
        };
        let rows = state
            .rented_hosts
            .values()
            .filter(|row| row.step < Step::Deleting && is_simulated(row) && is_on(row));
        let wanted: BTreeMap<_, _> = rows.map(|row| (row.vm, row.clone())).collect();

        for (_, daemon) in
            self.running.extract_if(.., |vm, _| !wanted.contains_key(vm)).collect::<Vec<_>>()
        {
            daemon.stop().await;
        }
        for (vm, row) in wanted {
            if let Entry::Vacant(entry) = self.running.entry(vm) {
                entry.insert(Box::pin(cluster.start_rented_node(state, &row)).await?);
            }
        }
        Ok(())
    }

    /// The hosts of the nodes that run.
    #[must_use]
    pub fn hosts(&self) -> Vec<Arc<LocalHost>> {
        self.running.values().flat_map(|daemon| daemon.hosts.clone()).collect()
    }

    /// Stops all nodes.
    pub async fn stop(self) {
        Daemon::stop_all(self.running.into_values().collect()).await;
    }
}

impl DevCluster {
    async fn start_rented_node(&self, state: &State, row: &RentedHost) -> Result<Daemon> {
        let directory = self.options.directory.join(format!("rented-{}", row.vm));
        let member = match row.node.and_then(|id| state.nodes.get(&id)) {
            Some(node) => DevNode {
                directory,
                peer: node.peer_address.parse()?,
                api: node.api_address.parse()?,
            },
            None => DevNode { directory, peer: free_address()?, api: free_address()? },
        };

        if !files::is_set_up(&member.directory) {
            let files = IdentityFiles::load(&self.members[0].directory)?;
            let secrets = HostSecrets::open(state, &Sealer::new(&files.authority))
                .map_err(|why| anyhow!(why))?;
            let token = join_token(state, &files, &secrets, row).context("the CA is damaged")?;
            member.join(row.name.clone(), &token.to_string()).await?;
            node_setup::finish(&member.directory)?;
        }

        let links = Arc::<PeerLinks>::default();
        let host = self.rented_host(state, row, &links)?;
        self.start_member(&member, vec![host], links).await
    }

    fn rented_host(
        &self,
        state: &State,
        row: &RentedHost,
        links: &Arc<PeerLinks>,
    ) -> Result<Arc<LocalHost>> {
        let spec = &state.vms.get(&row.vm).context("the machine is deleted")?.spec;
        let capacity = Capacity {
            cpu_millicores: u64::from(spec.vcpus) * 1_000,
            memory_mib: spec.memory_mib.into(),
            disk_mib: spec.root_disk_mib.into(),
        };
        let options = SimulatorOptions {
            capacity,
            connector: Some(links.clone()),
            devices: Default::default(),
            ..self.options.simulator.clone()
        };

        // Ids are unique across kinds, since the audit trail finds rows by them.
        let id =
            HostId::from_untyped_uuid(uuid::Uuid::from_u128(!row.vm.as_untyped_uuid().as_u128()));
        let link = self
            .options
            .has_networks
            .then(|| hosts::simulated_link(FIRST_LINK + u16::from(row.number)));
        Ok(hosts::simulated_host(
            id,
            row.name.clone(),
            Capacity::default(),
            options,
            link.map(LocalNetwork::Simulated),
        ))
    }
}
