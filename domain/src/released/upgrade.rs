//! Converts the rows when the protocol is raised to 6 or later.

use super::{Feature, protocol5, protocol6, wording::reword_alert_rules};
use crate::{Draft, alert, cost, reconcile::Effect, reference, territory};

/// A conversion of rows that the command for the cluster may not write itself.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Conversion {
    /// Snapshots list their volumes, and cleanup instances end.
    Disks,
    /// The machines that are already rented get their charges.
    FirstCharges,
    /// Rebalancing only advises.
    Rebalancing,
    /// The VMs that were kept from groups get failover `stay`.
    KeptVms,
    /// Charges name their group, and sleeping hosts save power.
    Costs,
}

impl Conversion {
    pub(crate) fn apply(self, draft: &mut Draft) {
        match self {
            Conversion::Disks => protocol5::disks::convert(draft),
            Conversion::FirstCharges => cost::recheck_charges(draft, None),
            Conversion::Rebalancing => protocol5::keep_rebalancing_manual(draft),
            Conversion::KeptVms => protocol6::convert_kept_vms(draft),
            Conversion::Costs => protocol6::convert_costs(draft),
        }
    }
}

/// Converts the rows of a cluster whose protocol was just raised from `old_protocol`. One entry can pass several
/// protocols. The steps keep the order in which the releases took them.
pub(crate) fn convert_rows(draft: &mut Draft, old_protocol: u32) {
    let new_protocols = old_protocol + 1..=draft.state().protocol_version;

    if new_protocols.contains(&7) {
        draft.add_effect(Effect::Convert(Conversion::KeptVms));
        draft.add_effect(Effect::Convert(Conversion::Costs));
    }
    reference::repair_all(draft);

    if new_protocols.contains(&6) {
        draft.add_effect(Effect::Convert(Conversion::Rebalancing));
        territory::add_first(draft);
        reword_alert_rules(draft, Feature::CommonWords);
        alert::add_default_rules(draft, 6);
    }
    if new_protocols.contains(&7) {
        alert::add_default_rules(draft, 7);
    }
    if new_protocols.contains(&8) {
        reword_alert_rules(draft, Feature::PlainWords);
        alert::add_default_rules(draft, 8);
    }
    if new_protocols.contains(&9) {
        alert::add_default_rules(draft, 9);
    }

    if new_protocols.contains(&6) {
        draft.add_effect(Effect::Convert(Conversion::FirstCharges));
        draft.add_effect(Effect::Convert(Conversion::Disks));
    }
}
