//! Limits on the number of rows. One project can fill only a share of each table, so that the others can still create
//! rows.

use super::offers::is_project_scoped;
use crate::{
    Draft, Feature, State, limit,
    name::Name,
    rejected::{Reason, Rejected},
    resource::Registered,
};

/// Refuses one more row if the table has `max` rows, or if `project` has its share of them. Callers with a role in the
/// cluster may exceed the share. `what` is the plural for messages.
pub(crate) fn check_row_limit<R: Registered>(
    draft: &Draft,
    project: Option<&Name>,
    what: &str,
    max: usize,
) -> Result<(), Rejected> {
    let state = draft.state();
    draft.ensure_below_limit(what, R::table(state).len(), max)?;
    let project = project.filter(|_| is_project_scoped(draft));
    project.map_or(Ok(()), |project| check_share::<R>(state, project, what, max))
}

/// Refuses one more row if `project` has its share of `max` rows.
pub(crate) fn check_share<R: Registered>(
    state: &State,
    project: &Name,
    what: &str,
    max: usize,
) -> Result<(), Rejected> {
    let share = share_of(max);
    if R::table(state).len() < share || R::count_in(state, project) < share {
        return Ok(());
    }
    let message = format!(
        "project {project} has {share} {what}, which is the most its own credentials can create; delete some, or ask an \
         admin of the cluster"
    );
    Err(Rejected::new(Reason::QuotaExceeded, message))
}

/// Refuses one more of something that is no row, such as a boot test, if `project` has `count` of them and that is its
/// share of `max`. Callers with a role in the cluster may exceed the share.
pub(crate) fn check_count(
    draft: &Draft,
    project: &Name,
    what: &str,
    count: usize,
    max: usize,
) -> Result<(), Rejected> {
    let share = share_of(max);
    if count < share || !is_project_scoped(draft) || !draft.state().has(Feature::MoreShares) {
        return Ok(());
    }
    let message = format!(
        "project {project} would have more {what} than {share}, which is the most that its own credentials can have at \
         a time; wait or remove some, or ask an admin of the cluster"
    );
    Err(Rejected::new(Reason::QuotaExceeded, message))
}

const fn share_of(max: usize) -> usize {
    (max * limit::PROJECT_SHARE_PERCENT).div_ceil(100)
}
