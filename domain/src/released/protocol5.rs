//! The rules that ended with protocol 5, and the conversion of its rows.

pub(crate) mod disks;
pub(crate) mod fingerprint;

use crate::{
    Draft, Revision,
    setting::{Key, Setting},
};

/// Limits rebalancing to advice, so that an upgraded cluster does not begin to migrate VMs by itself.
pub(super) fn keep_rebalancing_manual(draft: &mut Draft) {
    draft.put(Setting { key: Key::Rebalance, value: 1, revision: Revision::ZERO });
}
