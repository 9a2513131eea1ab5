//! The list of how well each VM is backed up: the worst state first, then by project and name.
//!
//! Counting reads every VM. So only the first page counts, and its token carries the counts to the others.

use domain::{backup::Coverage, name::Name};
use proto::v1;
use tonic::Status;

use crate::api::{
    list::{LazyRow, page_after, remaining},
    visible::CallerView,
};

/// The number of VMs in each state of [`Coverage::ALL`].
type Counts = [u64; Coverage::ALL.len()];

pub(super) fn list(
    view: &CallerView,
    message: v1::ListBackupStatusesRequest,
) -> Result<v1::ListBackupStatusesResponse, Status> {
    let projects = &view.projects_of(&message.project)?;
    // With `order_by`, keys must be stable, so they carry no counts.
    let has_default_order = message.page.as_ref().is_none_or(|page| page.order_by.is_empty());
    let mut counts = Counts::default();
    let rows = |after: Option<&str>| {
        let carried = after.and_then(|key| serde_json::from_str(key.split('\0').nth(3)?).ok());
        counts = carried.unwrap_or_else(|| count(view, projects));
        let suffix = if has_default_order { format!("\0{counts:?}") } else { String::new() };
        let cursor = after.and_then(|key| key.split_once('\0'));
        let last_state = cursor.and_then(|(state, _)| state.parse().ok()).unwrap_or(0);
        // A state that was empty on the first page may have VMs now.
        let states = (last_state..counts.len()).filter(|it| carried.is_some() || counts[*it] > 0);
        let parts = states.flat_map(|state| {
            let after = cursor.filter(|_| state == last_state).map(|(_, key)| key);
            remaining(projects, after).into_iter().map(move |part| (state, part))
        });
        let found = parts.collect::<Vec<_>>().into_iter().flat_map(|(state, (project, first))| {
            let vms = view.vms_from(project, first).filter(|vm| !vm.deleting);
            let statuses = vms.map(|vm| (vm, view.backup_status(vm)));
            statuses.filter(move |(_, status)| status.state as usize == state)
        });
        found.map(move |(vm, status)| {
            let key = format!("{}\0{}\0{}{suffix}", status.state as u8, vm.project, vm.name);
            LazyRow::new(key, move || view.show_backup_status(vm, status))
        })
    };
    let (statuses, next_page_token) =
        page_after(message.page, "novacron.v1.BackupStatus", &message.project, rows)?;
    let counts = Coverage::ALL.map(|state| (state.as_str().to_owned(), counts[state as usize]));
    let (revision, counts) = (view.revision(), counts.into());
    Ok(v1::ListBackupStatusesResponse { statuses, next_page_token, revision, counts })
}

fn count(view: &CallerView, projects: &[&Name]) -> Counts {
    let mut counts = Counts::default();
    let vms = projects.iter().flat_map(|project| view.vms_from(project, None));
    vms.filter(|vm| !vm.deleting).for_each(|vm| counts[view.backup_status(vm).state as usize] += 1);
    counts
}
