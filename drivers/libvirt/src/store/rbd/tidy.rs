//! Removes the snapshots and images of a disk that nothing needs. No step involves the guest.

use std::sync::atomic::Ordering;

use domain::disk::Layer;
use drivers::DriverError;

use super::{LONG_TIMEOUT, Rbd, images::Child};
use crate::{
    background::Recheck,
    problems::Step,
    store::{DiskStore, disk::Disk},
};

impl Rbd {
    /// Performs one step. `horizon` is the highest layer that existed when `kept` was read. A disk with a higher one
    /// has a newer owner, whose snapshots `kept` lacks.
    pub(super) fn remove_unused(
        &self,
        disk: &Disk,
        kept: &[Layer],
        horizon: Layer,
    ) -> Result<Recheck, DriverError> {
        if !self.exists(disk)? || self.top(disk)? > horizon {
            return Ok(Recheck::Never);
        }
        let images: Vec<String> = self.images(disk)?.into_values().rev().collect();
        let mut next = Recheck::Never;
        for (position, image) in images.iter().enumerate() {
            let snapshots = self.snapshots(image)?;
            if let Some(unused) = snapshots.iter().find(|it| !kept.contains(it) && **it <= horizon)
            {
                let snapshot = self.ceph().spec(&format!("{image}@{}", unused.as_u64()));
                return self
                    .change(&["snap", "rm", "--no-progress", &snapshot])
                    .map(|()| Recheck::Soon);
            }
            if position == 0 || self.has_any_snapshot(image)? {
                continue;
            }
            let is_own =
                |child: &Child| child.pool == self.ceph().name && images.contains(&child.image);
            let image = image.clone();
            match self.children(&image)?.as_slice() {
                // The last clone takes over the data that it still reads, which frees the rest.
                [only] if is_own(only) => {
                    let spec = self.ceph().spec(&only.image);
                    self.in_background(move |store| {
                        let flattened =
                            store.try_change(&["flatten", "--no-progress", &spec], LONG_TIMEOUT);
                        flattened.map_err(|error| store.failed(&error))?;
                        store.remove_image(&image)
                    });
                }
                children @ [_, ..] if children.iter().all(is_own) => continue,
                _ => self.in_background(move |store| store.remove_image(&image)),
            }
            next = Recheck::Later;
        }
        Ok(next)
    }

    /// Runs a step that may take hours, unless another one runs in this pool.
    fn in_background(&self, step: impl FnOnce(&Rbd) -> Result<(), DriverError> + Send + 'static) {
        if self.pool.is_tidying.swap(true, Ordering::SeqCst) {
            return;
        }
        let store = Rbd::new(self.pool.clone(), super::Answers::default(), self.sockets.clone());
        std::thread::spawn(move || {
            let activity = format!("remove an unused image of the Ceph pool {}", store.ceph().name);
            Step::of_host(activity).report(step(&store));
            store.pool.is_tidying.store(false, Ordering::SeqCst);
        });
    }
}
