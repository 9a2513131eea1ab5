//! Checks before a provider is deleted. Afterwards nothing would delete the machines that are left in its account.

use domain::{
    State,
    provider::Provider,
    rejected::{Reason, Rejected},
};
use proto::v1;
use tonic::Status;

use super::find_provider;
use crate::api::{Api, errors};

impl Api {
    /// Refuses the deletion while the cloud lists machines of this cluster. Returns whether to abandon unreleased
    /// machines, which leaves them at the cloud.
    pub(super) async fn check_deletion(
        &self,
        request: &v1::DeleteProviderRequest,
    ) -> Result<bool, Status> {
        let view = self.view(None).await?;
        let (state, row) = (view.full_state()?, find_provider(&view, &request.provider)?);
        // The state machine refuses while VMs run there.
        if state.vm_count_at(row.id) > 0 {
            return Ok(false);
        }

        if request.abandon == Some(true) {
            for vm in state.unreleased_vms_at(row.id) {
                tracing::warn!(provider = %row.name, vm, "asked to abandon the machine of a VM; delete it in the cloud's console");
            }
            return Ok(true);
        }

        let remaining = self.remaining_machines(state, row).await;
        state.ensure_released(row).map_err(errors::rejected)?;
        if remaining.is_none() && !row.is_on_hold(state) && has_billed(state, row) {
            let message = format!(
                "provider {} does not respond, so machines of this cluster may be left there, and cost money; try again, \
                 or check its console and add --abandon",
                row.name
            );
            return Err(errors::rejected(Rejected::new(Reason::ProviderInUse, message)));
        }

        let Some(remaining) = remaining.filter(|remaining| *remaining > 0) else {
            return Ok(false);
        };
        let message = format!(
            "machines that this cluster rented are left at provider {}: {remaining}. Those that no VM needs are deleted within 15 \
             minutes; `novacron host orphans` lists them",
            row.name
        );
        Err(errors::rejected(Rejected::new(Reason::ProviderInUse, message)))
    }

    /// Counts this cluster's machines at the cloud. `None` if the cloud does not respond, or if the provider is on hold
    /// after a restore or recovery: another copy of the cluster may own the machines then.
    async fn remaining_machines(&self, state: &State, row: &Provider) -> Option<usize> {
        if row.is_on_hold(state) {
            return None;
        }
        self.count_machines(state, row, &proto::convert::provider::regions(state, row.id)).await
    }
}

/// Whether the cluster has ever paid for a machine of the provider. One with wrong credentials has not.
fn has_billed(state: &State, row: &Provider) -> bool {
    let source = domain::cost::Source::Provider(row.name.clone());
    state.bills.keys().any(|key| key.account.source == source)
}
