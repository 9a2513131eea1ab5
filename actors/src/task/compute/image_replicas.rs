//! Keeps copies of images on enough nodes, and removes files that no image uses.

use std::{io, time::Duration};

use domain::{envelope::Command, image::ImageCommand};
use raft_store::{Consistency, Store};

use crate::{context::NodeContext, files::ImageFiles, periodic::PeriodicTask};

#[derive(Default)]
pub(crate) struct ImageReplicas;

impl PeriodicTask for ImageReplicas {
    const NAME: &str = "keeper";
    const EVERY: Duration = Duration::from_secs(5);

    async fn run(&mut self, context: &NodeContext) {
        let (store, files) = (&context.store, &context.images);
        // A removed node gets no more messages, so it learns of its removal only through a request like this.
        let Ok(view) = store.read(Consistency::Linearizable).await else { return };
        let (state, me) = (&view.state, store.node());
        if !state.nodes.contains_key(&me) {
            return;
        }
        let removed = remove_unused(store, files).await;
        context.problems.task(Self::NAME, "remove unused image files").report(removed);

        let keepers: Vec<_> =
            state.nodes.keys().copied().filter(|it| state.is_dependable(*it)).collect();
        for image in state.images.values().filter(|image| !image.files.is_empty()) {
            let has_files = image.files.iter().all(|file| files.path(file.sha256).is_some());
            let is_holder = image.holders.contains(&me);
            // An image from a backup has no holder until a restore has extracted it.
            let is_keeper = !state.is_far(me) && image.is_kept_by(me, keepers.iter().copied());
            let wanted = is_holder || !image.holders.is_empty() && is_keeper;
            if has_files != is_holder || wanted && !has_files {
                let fetched = files.fetch_missing(store, image, None).await;
                let activity = format!("copy image {} to this node", image.name);
                context.problems.task(Self::NAME, &activity).report(fetched);
            }
            if let Some(disk_mib) = files.measure_disk_mib(image) {
                // Each command updates some of the image's VMs. The image gets its size once all are done.
                let measured = ImageCommand::Measured { image: image.id, disk_mib };
                if let Err(error) = store.propose_as_node(Command::Image(measured)).await {
                    tracing::debug!(%error, image = %image.name, "cannot report the image's size");
                }
            }
        }
    }
}

/// Removes files that no image has used for an hour.
async fn remove_unused(store: &Store, files: &ImageFiles) -> io::Result<()> {
    if files.unused(&store.view().state)?.is_empty() {
        return Ok(());
    }
    // This node's view may be stale, and lack the image that uses them.
    let Ok(newest) = store.read(Consistency::Linearizable).await else { return Ok(()) };
    for file in files.unused(&newest.state)? {
        tracing::info!(file = %file.display(), "removing an image file that no image uses");
        std::fs::remove_file(file)?;
    }
    Ok(())
}
