//! The Ceph clients that have an image open.
//!
//! RBD's exclusive lock is cooperative: two clients take it in turn. So before a guest starts, the image's earlier
//! clients are put on Ceph's blocklist. An entry names one process and not its host, which may serve Ceph or other
//! guests.

use drivers::{DriverError, ErrorKind, pool::ceph};
use serde::Deserialize;

use super::Rbd;
use crate::store::disk::Disk;

/// How long a client stays on the blocklist, seconds. Ceph's default of an hour is shorter than a suspended host sleeps.
const BLOCKLIST_S: &str = "604800";

#[derive(Deserialize)]
struct Client {
    address: String,
}

#[derive(Deserialize)]
struct Status {
    watchers: Vec<Client>,
}

impl Rbd {
    /// The addresses of the clients that have an image open. Ceph drops a client after 30 s of silence.
    pub(super) fn watchers(&self, image: &str) -> Result<Vec<String>, DriverError> {
        let Status { watchers } = self.query(&["status"], image)?;
        Ok(watchers.into_iter().map(|client| client.address).collect())
    }

    pub(super) fn blocklist_clients(
        &self,
        disk: &Disk,
        may_exclude: &dyn Fn() -> Result<(), DriverError>,
    ) -> Result<(), DriverError> {
        let list = || {
            let image = self.written_image(disk)?.1;
            let lockers: Vec<Client> = self.query(&["lock", "ls"], &image)?;
            let mut clients = self.watchers(&image)?;
            clients.extend(lockers.into_iter().map(|client| client.address));
            clients.sort_unstable();
            clients.dedup();
            Ok(clients)
        };
        let waits = |error: DriverError| match error.kind.is_permanent() {
            true => error,
            false => {
                let message =
                    format!("cannot cut off the disk's earlier clients: {}", error.message);
                DriverError::new(ErrorKind::Locked, message)
            }
        };
        let clients = list().map_err(waits)?;
        if !clients.is_empty() {
            may_exclude()?;
        }
        for client in &clients {
            let add = self.ceph().run(
                "ceph",
                &["osd", "blocklist", "add", client, BLOCKLIST_S],
                ceph::TIMEOUT,
            );
            add.map_err(|error| waits(self.failed(&error)))?;
            tracing::warn!(disk = %disk.first, what = client, "blocklisted an earlier client of the disk");
            self.forget_answers();
        }
        Ok(())
    }
}
