//! An index of the labels of the hosts that have each pool. It lets a VM's demands be checked against a pool without
//! reading every host.

use std::collections::BTreeSet;

use super::Host;
use crate::{id::PoolId, label::LabelKey, table::Sums};

/// Counts the hosts of each pool: all of them, and those with each label and value.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct PoolLabels {
    hosts: Sums<PoolId, u64>,
    labels: Sums<(PoolId, LabelKey, String), u64>,
}

impl PoolLabels {
    /// Updates the counts; `old` and `new` are a host before and after a change.
    pub(super) fn update(&mut self, old: Option<&Host>, new: Option<&Host>) {
        if old.map(|it| (it.pools(), &it.labels)) == new.map(|it| (it.pools(), &it.labels)) {
            return;
        }
        for (host, is_new) in old.map(|it| (it, false)).into_iter().chain(new.map(|it| (it, true)))
        {
            for pool in host.pools().values().copied().collect::<BTreeSet<_>>() {
                count(&mut self.hosts, pool, is_new);
                for (key, value) in &host.labels {
                    count(&mut self.labels, (pool, key.clone(), value.clone()), is_new);
                }
            }
        }
    }

    /// The distinct values of a label on the hosts of a pool, followed by `None` if one of them lacks it.
    pub(crate) fn values(&self, pool: PoolId, key: &str) -> Vec<Option<&str>> {
        let Ok(key) = LabelKey::new(key) else { return vec![None] };
        let (mut values, mut labelled) = (Vec::new(), 0);
        let from = self.labels.range((pool, key.clone(), String::new())..);
        for ((_, _, value), hosts) in from.take_while(|(it, _)| it.0 == pool && it.1 == key) {
            values.push(Some(value.as_str()));
            labelled += hosts;
        }
        values.extend((labelled < self.hosts.of(&pool)).then_some(None));
        values
    }
}

/// Adds one host to a sum, or subtracts one.
fn count<K: Ord + Clone>(sums: &mut Sums<K, u64>, key: K, is_added: bool) {
    match is_added {
        true => sums.shift(None, Some((key, 1))),
        false => sums.shift(Some((key, 1)), None),
    }
}
