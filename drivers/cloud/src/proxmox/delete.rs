//! Deletes a VM with its disks.

use std::time::Duration;

use drivers::{DriverError, ErrorKind};
use http::Method;
use tokio::time::Instant;

use super::{
    Proxmox, STEP_TIMEOUT,
    create::{path, still_cloning_error},
    disk::{Config, number, option},
    guest::{is_unfinished, read_key, vmid_of},
    session::Change,
};
use crate::{Cloud, Key, State, adoption::is_adopted};

/// How long to wait for a VM to stop. The HA manager acts every 10 s, and so does its agent on the node.
const STOP_TIMEOUT: Duration = Duration::from_secs(25);
const POLL_INTERVAL: Duration = Duration::from_secs(1);

impl Proxmox {
    /// Deletes the VM with this key. A VM with the same VMID but without the key is not touched.
    pub(super) async fn destroy(&self, key: &Key, id: Option<&str>) -> Result<(), DriverError> {
        let id = id.map_or_else(|| vmid_of(key).to_string(), str::to_owned);
        let guest = match self.find(&id).await {
            Err(error) if error.kind == ErrorKind::NotFound => return Ok(()),
            guest => guest?,
        };
        let config = self.config(&guest.node, guest.vmid).await?;
        if option(&config, "lock") == "clone" {
            return Err(still_cloning_error(guest.vmid));
        }
        if !["tags", "description"].iter().any(|of| read_key(option(&config, of)) == Some(*key)) {
            return Ok(());
        }
        let path = path(&guest.node, guest.vmid);
        self.check_unprotected(&path, &id, &config).await?;
        self.power_off(&id).await?;
        // Unreferenced disks with this number are leftovers of an interrupted clone. For an adopted VM they may instead
        // belong to another cluster on shared storage.
        let destroy_unreferenced = if is_adopted(key.vm) { "0" } else { "1" };
        let fields = [
            ("purge", "1".to_owned()),
            ("destroy-unreferenced-disks", destroy_unreferenced.to_owned()),
        ];
        let change = Change { name: "delete-vm", method: Method::DELETE, path, fields: &fields };
        self.session.send_and_wait(change, Instant::now() + STEP_TIMEOUT).await
    }

    /// Refuses to delete a protected VM, before it is stopped. An unfinished clone has only inherited the protection
    /// from its template, so there it is removed.
    async fn check_unprotected(
        &self,
        path: &str,
        id: &str,
        config: &Config,
    ) -> Result<(), DriverError> {
        if number(config, "protection") == 0 {
            return Ok(());
        }
        if is_unfinished(option(config, "description")) {
            return self.set_options(path, &[("protection", "0".to_owned())]).await;
        }
        let message = format!(
            "VM {id} is protected in Proxmox VE; to allow deletion, run `qm set {id} --protection 0` on its node"
        );
        Err(DriverError::new(ErrorKind::Permanent, message))
    }

    /// Stops a VM and waits for that. Under HA the task only asks the HA manager, and ends while the VM still runs.
    async fn power_off(&self, id: &str) -> Result<(), DriverError> {
        if self.machine(id).await?.state == State::Stopped {
            return Ok(());
        }
        let until = Instant::now() + STOP_TIMEOUT;
        self.stop(id, true).await?;
        while self.machine(id).await?.state != State::Stopped {
            if Instant::now() >= until {
                let message = format!("Proxmox VE has not stopped VM {id} yet");
                return Err(DriverError::new(ErrorKind::Conflict, message));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }
}
