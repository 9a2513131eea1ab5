//! Lists the host's disks and pools after a restore or recovery, so that the state machine can compare them.

use std::time::Duration;

use domain::{State, disk::DiskPlace, envelope::Command, orphan::OrphanCommand};
use futures_util::future::join_all;

use super::{
    HostState,
    instance::{HostContext, with_timeout},
};
use crate::task_set::TaskSet;

/// The copies that are inspected at once, and reported in one command.
const BATCH: usize = 16;

/// One task for each place, so that a pool that hangs delays no other list.
pub(super) type Listings = TaskSet<DiskPlace, ()>;

impl HostState {
    /// Begins the lists that are due, and cancels those that another host has finished.
    pub(super) async fn compare_disks(&mut self, state: &State) {
        let host = self.context.host.id;
        let places: Vec<DiskPlace> = state.uncompared_places(host).collect();
        self.listings.retain(|place| places.contains(place));
        self.listings.finished().await;

        for place in places.into_iter().filter(|place| state.listing_host(*place) == Some(host)) {
            let context = self.context.clone();
            let state = state.clone();
            self.listings.spawn(place, async move {
                let reported = report(&context, &state, place).await;
                if context
                    .step("list the disks, so the host starts no guest")
                    .report(reported)
                    .is_none()
                {
                    tokio::time::sleep(Duration::from_millis(fastrand::u64(2_000..5_000))).await;
                }
            });
        }
    }
}

async fn report(
    context: &HostContext,
    state: &State,
    place: DiskPlace,
) -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
    let Some(host) = state.hosts.get(&context.host.id) else { return Ok(()) };
    let pool = host.pools().iter().find(|(_, id)| DiskPlace::Pool(**id) == place);
    let pool = pool.map(|(name, id)| (name.clone(), *id));
    let propose = |copies, is_last| {
        let command =
            OrphanCommand::Compare { host: host.id, fence: host.fence, place, copies, is_last };
        context.store.propose_as_node(Command::Orphan(command))
    };

    let driver = context.host.driver.listing()?;
    let mut listed = with_timeout(driver.list_copies(pool.as_ref())).await?;
    listed.retain(|copy| copy.set_aside.is_none() && state.has_disk_owner(copy.files.owner));
    // VMs first, so that volumes find their snapshots. Then in the order in which the moves happened.
    listed.sort_by_key(|copy| (std::cmp::Reverse(copy.files.owner), copy.files.copy));

    for batch in listed.chunks(BATCH) {
        let calls: Vec<_> =
            batch.iter().map(|copy| with_timeout(driver.inspect_copy(copy))).collect();
        let mut copies = Vec::new();
        for (copy, inspected) in batch.iter().zip(join_all(calls).await) {
            match inspected {
                Ok(found) => copies.push(found),
                // An interrupted removal can leave an image that nothing opens.
                Err(_) if state.is_given_up(&copy.files) => {}
                Err(error) => {
                    return Err(format!(
                        "{error}; repair the disks of {:?}, or delete their owner with --now",
                        copy.files.owner
                    )
                    .into());
                }
            }
        }
        propose(copies, false).await?;
    }
    propose(Vec::new(), true).await?;
    Ok(())
}
