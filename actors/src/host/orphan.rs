//! Orphans: VMs on a host that has no instance for them. They may hold the only copy of a user's data, so they are
//! never deleted. Their guests are ended only if the VM continues elsewhere.

use domain::{
    State,
    envelope::Command,
    id::InstanceId,
    instance::{InstanceCommand, StrayAction, StrayReport},
    limit,
};
use drivers::{Observation, ReleaseRequest};
use newtype_uuid::GenericUuid;
use raft_store::Consistency;

use super::{HostState, instance::with_timeout};

/// The reason recorded for orphaned disks that a sweep found.
const ORPHAN_REASON: &str = "the VM is not placed on this host";

impl HostState {
    /// Reconciles VMs that the state does not place on this host. Uses a linearizable read, since the sweep's view may
    /// be stale.
    pub(super) async fn reconcile_orphans(&mut self, orphans: &[&Observation]) {
        let mut kept = 0;
        if !orphans.is_empty() {
            let Ok(view) = self.context.store.read(Consistency::Linearizable).await else { return };
            let mut found = Vec::new();
            for orphan in orphans {
                if view.state.instance_on(orphan.vm, self.context.host.id).is_some() {
                    continue;
                }
                match view.state.fenced_stray_action(orphan.vm, orphan.observed, orphan.fence) {
                    StrayAction::Keep => kept += 1,
                    StrayAction::Claim => found.push(*orphan),
                    StrayAction::ReleaseKeepingDisks => {
                        self.mark_orphaned(&view.state, orphan).await
                    }
                }
            }
            self.claim_orphans(&view.state, &found).await;
        }
        let host = &self.context.host.name;
        if kept > self.orphans_kept {
            tracing::warn!(%host, count = kept, "found VMs that do not belong on this host; leaving them as they are, see `novacron host orphans`");
        }
        self.orphans_kept = kept;
    }

    /// Reports VMs that came to this host after the backup from which the cluster was restored. The next sweep retries.
    async fn claim_orphans(&self, state: &State, orphans: &[&Observation]) {
        let Some(host) = state.hosts.get(&self.context.host.id) else { return };
        let found = |orphan: &&Observation| StrayReport {
            vm: orphan.vm,
            instance: InstanceId::from_untyped_uuid(uuid::Uuid::now_v7()),
            host: host.id,
            fence: host.fence,
            observed: orphan.observed,
            starts: orphan.starts,
        };
        for orphans in orphans.chunks(limit::BATCH_MAX) {
            tracing::info!(host = %host.name, count = orphans.len(), "found VMs that the restored state has on other hosts; keeping them here");
            let command = InstanceCommand::ClaimStrays(orphans.iter().map(found).collect());
            let result = self.context.store.propose_as_node(Command::Instance(command)).await;
            self.context.step("report the VMs that were found").report_proposal(result);
        }
    }

    async fn mark_orphaned(&self, state: &State, orphan: &Observation) {
        let vm = state.vms.get(&orphan.vm);
        let record = ReleaseRequest {
            vm: orphan.vm,
            project: vm.map(|vm| vm.project.to_string()).unwrap_or_default(),
            name: vm.map(|vm| vm.name.to_string()).unwrap_or_default(),
            reason: ORPHAN_REASON.to_owned(),
        };
        tracing::warn!(vm = %orphan.vm, "setting aside an instance that does not belong on this host");
        let released =
            with_timeout(self.context.host.driver.release_keep_disks(&record, orphan.fence));
        let activity = format!("set aside VM {}, which does not belong on this host", orphan.vm);
        self.context.step(&activity).report(released.await);
    }
}
