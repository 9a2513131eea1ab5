//! At most one piece of advice changes a VM or host, and at most one saving accrues for it. Needs and commitments refer
//! to rows that exist.

use std::collections::BTreeSet;

use crate::State;

pub(super) fn check(state: &State) -> Result<(), String> {
    let (mut changing, last_id) = (BTreeSet::new(), state.advice_plan().last_id);
    for row in state.advice.values() {
        if row.id > last_id || row.run.is_some() != row.status.is_running() {
            return Err(format!("advice {} has an unassigned id, or a wrong status", row.id));
        }
        if row.run.is_some() && !row.proposal.change.affected().all(|it| changing.insert(it)) {
            return Err(format!("advice {} runs beside other advice about {}", row.id, row.name));
        }
    }
    let mut saving = BTreeSet::new();
    if let Some(row) =
        state.savings.values().find(|it| it.end.is_none() && !saving.insert(it.subject))
    {
        return Err(format!("two savings accrue for {}", row.name));
    }
    if let Some(vm) = state.needs.keys().find(|vm| !state.vms.contains_key(*vm)) {
        return Err(format!("needs refer to the missing VM {vm}"));
    }
    match state.commitments.keys().find(|key| !state.providers.contains_key(&key.provider)) {
        Some(key) => Err(format!("a commitment refers to the missing provider {}", key.provider)),
        None => Ok(()),
    }
}
