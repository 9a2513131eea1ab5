//! The IP addresses of guests, as their hosts report them.

use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use super::{Instance, Phase, report::accepts_reports};
use crate::{
    Draft, Fence,
    id::{InstanceId, NodeId},
    limit,
};

/// A host's report of the IP addresses of a guest's NICs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AddressReport {
    /// The instance.
    pub instance: InstanceId,
    /// The instance's fence when the addresses were read.
    pub fence: Fence,
    /// Only the first [`ADDRESSES_MAX`](limit::ADDRESSES_MAX) are kept.
    pub addresses: Vec<IpAddr>,
}

/// Records the addresses, unless the report is stale or the guest has ended.
pub(super) fn record(draft: &mut Draft, node: NodeId, mut row: AddressReport) {
    let Some(instance) = draft.state().instances.get(&row.instance).cloned() else { return };
    row.addresses.truncate(limit::ADDRESSES_MAX);
    if instance.fence == row.fence
        && accepts_reports(draft, node, &instance)
        && instance.phase.is_in_memory()
        && instance.addresses != row.addresses
    {
        draft.put(Instance { addresses: row.addresses, ..Instance::clone(&instance) });
    }
}

impl Phase {
    /// Whether a guest is in memory: running or paused.
    #[must_use]
    pub const fn is_in_memory(self) -> bool {
        matches!(self, Phase::Running | Phase::Paused)
    }
}
