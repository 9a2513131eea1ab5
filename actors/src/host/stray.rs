//! Orphans: VMs on a host that has no instance for them. They may hold the only copy of a user's data, so they are
//! never deleted. Their guests are ended only if the VM continues elsewhere.

use domain::{
    State,
    envelope::Command,
    id::InstanceId,
    instance::{Found, InstanceCommand, StrayAction},
    limit,
};
use drivers::{Aside, Observation};
use newtype_uuid::GenericUuid;
use raft_store::Consistency;

use super::{HostState, instance::within};

/// The reason recorded for orphaned disks that a sweep found.
const FOUND: &str = "the VM is not placed on this host";

impl HostState {
    /// Reconciles VMs that the state does not place on this host. Uses a linearizable read, since the sweep's view may
    /// be stale.
    pub(super) async fn settle_strays(&mut self, strays: &[&Observation]) {
        let mut staying = 0;
        if !strays.is_empty() {
            let Ok(view) = self.tools.store.read(Consistency::Linearizable).await else { return };
            let mut found = Vec::new();
            for stray in strays {
                if self.belongs_here(&view.state, stray.vm) {
                    continue;
                }
                match view.state.stray_action(stray.vm, stray.observed) {
                    StrayAction::Keep => staying += 1,
                    StrayAction::Claim => found.push(*stray),
                    StrayAction::SetAside => self.set_aside(&view.state, stray).await,
                }
            }
            self.claim_strays(&view.state, &found).await;
        }
        let host = &self.tools.host.name;
        if staying > self.staying {
            tracing::warn!(%host, count = staying, "found VMs that do not belong on this host; leaving them as they are, see `novacron host orphans`");
        }
        self.staying = staying;
    }

    /// Reports VMs that came to this host after the backup from which the cluster was restored. The next sweep retries.
    async fn claim_strays(&self, state: &State, strays: &[&Observation]) {
        let Some(host) = state.hosts.get(&self.tools.host.id) else { return };
        let found = |stray: &&Observation| Found {
            vm: stray.vm,
            instance: InstanceId::from_untyped_uuid(uuid::Uuid::now_v7()),
            host: host.id,
            fence: host.fence,
            observed: stray.observed,
            starts: stray.starts,
        };
        for strays in strays.chunks(limit::BATCH_MAX) {
            tracing::info!(host = %host.name, count = strays.len(), "found VMs that the restored state has on other hosts; keeping them here");
            let command = InstanceCommand::Found(strays.iter().map(found).collect());
            if let Err(error) = self.tools.store.propose_as_node(Command::Instance(command)).await {
                tracing::warn!(host = %host.name, %error, "cannot report the VMs that were found; retrying");
            }
        }
    }

    async fn set_aside(&self, state: &State, stray: &Observation) {
        let vm = state.vms.get(&stray.vm);
        let aside = Aside {
            vm: stray.vm,
            project: vm.map(|vm| vm.project.to_string()).unwrap_or_default(),
            name: vm.map(|vm| vm.name.to_string()).unwrap_or_default(),
            why: FOUND.to_owned(),
        };
        tracing::warn!(vm = %stray.vm, "setting aside an instance that does not belong on this host");
        if let Err(error) = within(self.tools.host.driver.set_aside(&aside, stray.fence)).await {
            tracing::warn!(vm = %stray.vm, %error, "cannot set aside an instance that does not belong on this host; retrying");
        }
    }
}
