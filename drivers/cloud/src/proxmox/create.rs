//! Creates a machine in steps: clone the template, set size, disk and user data, start, and tag.
//!
//! The tags come last, so a machine is listed as ours only when it is complete. A retry resumes: it finds the clone by
//! its number, and the notes hold the key from the first step on.

use std::time::Duration;

use drivers::{DriverError, ErrorKind};
use http::Method;
use tokio::time::Instant;

use super::{
    Proxmox,
    disk::{self, Config, number, option},
    guest::{initial_notes, notes, read_key, tags, vmid_of},
    index::ResourceList,
    network, seed,
    session::{Change, encode},
};
use crate::{MachineRequest, size::Size};

/// Timeout for all steps together, after which the caller retries. Below the 45 s timeout of a change.
const CREATE_TIMEOUT: Duration = Duration::from_secs(40);

pub(super) fn size(machine_type: &str) -> Result<Size, DriverError> {
    Size::parse(machine_type).ok_or_else(|| {
        let message = format!("{machine_type} is not a size; use one such as 2x4096");
        DriverError::new(ErrorKind::Permanent, message)
    })
}

/// The options that give a VM with this configuration exactly this size.
pub(super) fn size_options(size: Size, config: &Config) -> Vec<(&'static str, String)> {
    let (cores, memory) = (size.vcpus.to_string(), size.memory_mib.to_string());
    let mut options = vec![("sockets", "1".to_owned()), ("cores", cores), ("memory", memory)];
    // `vcpus` limits how many of the cores are plugged in.
    if config.contains_key("vcpus") {
        options.push(("delete", "vcpus".to_owned()));
    }
    // `balloon` is the guest's minimum memory, and Proxmox VE refuses a VM with less than that.
    if number(config, "balloon") > 0 {
        options.push(("balloon", "0".to_owned()));
    }
    options
}

/// The path of a VM.
pub(super) fn path(node: &str, vmid: u64) -> String {
    format!("/nodes/{}/qemu/{vmid}", encode(node))
}

impl Proxmox {
    /// Creates a machine, or finishes an interrupted creation.
    pub(super) async fn create_vm(&self, wanted: &MachineRequest) -> Result<(), DriverError> {
        let until = Instant::now() + CREATE_TIMEOUT;
        let size = size(&wanted.machine_type)?;
        let mut options = seed::options(&wanted.user_data)?;
        // Start it again when its node boots.
        options.push(("onboot", "1".to_owned()));
        // A clone inherits the protection of its template, and could not be deleted.
        options.push(("protection", "0".to_owned()));
        let vmid = vmid_of(&wanted.key);
        self.untagged.touch(vmid);
        let index = self.index().await?;
        let node = match index.find(vmid) {
            Some(existing) => existing.node.clone(),
            None => {
                self.clone_template(wanted, &index, until).await?;
                wanted.zone.clone()
            }
        };
        self.finish_creation(wanted, &node, size, options, until).await.map_err(make_ambiguous)
    }

    /// Runs the steps after cloning, unless the VM is tagged already.
    async fn finish_creation(
        &self,
        wanted: &MachineRequest,
        node: &str,
        size: Size,
        mut options: Vec<(&str, String)>,
        until: Instant,
    ) -> Result<(), DriverError> {
        let vmid = vmid_of(&wanted.key);
        let (path, config) = (path(node, vmid), self.config(node, vmid).await?);
        check_ours(wanted, vmid, &config)?;
        if read_key(option(&config, "tags")) == Some(wanted.key) {
            return Ok(());
        }
        options.extend(size_options(size, &config));
        let nic = network::first_nic(&self.options, option(&config, "net0"));
        options.extend(nic.map(|nic| ("net0", nic)));
        self.set_options(&path, &options).await?;
        self.grow_boot_disk(&path, &config, wanted.disk_mib, until).await?;
        self.power_on(&path, until).await?;
        let final_options = [("tags", tags(&wanted.key)), ("description", notes(wanted))];
        self.set_options(&path, &final_options).await
    }

    /// Clones the template: a linked clone where the storage supports it, else a full one.
    async fn clone_template(
        &self,
        wanted: &MachineRequest,
        index: &ResourceList,
        until: Instant,
    ) -> Result<(), DriverError> {
        if !index.nodes().any(|node| node.node == wanted.zone && node.status == "online") {
            // `Capacity` makes the cluster place the VM on another node.
            let message = format!("Proxmox VE's node {} is off", wanted.zone);
            return Err(DriverError::new(ErrorKind::Capacity, message));
        }
        let template = index.template(&wanted.image, &wanted.zone)?;
        let config = self.config(&template.node, template.vmid).await?;
        check_template(&template.name, &config, wanted)?;
        let mut fields = vec![
            ("newid", vmid_of(&wanted.key).to_string()),
            ("name", wanted.machine_name()),
            ("description", initial_notes(wanted)),
        ];
        if template.node != wanted.zone {
            fields.push(("target", wanted.zone.clone()));
        }
        let clone = async |fields: &[(&str, String)]| {
            let path = format!("{}/clone", path(&template.node, template.vmid));
            let change = Change { name: "clone-vm", method: Method::POST, path, fields };
            self.session.send_and_wait(change, until).await
        };
        match clone(&fields).await {
            Err(error) if error.message.contains("Linked clone") => {
                fields.push(("full", "1".to_owned()));
                clone(&fields).await
            }
            response => response,
        }
    }

    /// Sets options of a VM.
    pub(super) async fn set_options(
        &self,
        path: &str,
        fields: &[(&str, String)],
    ) -> Result<(), DriverError> {
        let path = format!("{path}/config");
        let change = Change { name: "set-vm-config", method: Method::PUT, path, fields };
        self.session.change(change).await.map(drop)
    }

    /// Grows the boot disk to `disk_mib`. Never shrinks it.
    async fn grow_boot_disk(
        &self,
        path: &str,
        config: &Config,
        disk_mib: u32,
        until: Instant,
    ) -> Result<(), DriverError> {
        let Some((disk, size)) = disk::boot_disk(config) else { return Ok(()) };
        if size.unwrap_or_default() >= u64::from(disk_mib) {
            return Ok(());
        }
        let fields = [("disk", disk.to_owned()), ("size", format!("{disk_mib}M"))];
        let path = format!("{path}/resize");
        let change = Change { name: "resize-disk", method: Method::PUT, path, fields: &fields };
        self.session.send_and_wait(change, until).await
    }

    /// Starts a VM, unless it runs.
    pub(super) async fn power_on(&self, path: &str, until: Instant) -> Result<(), DriverError> {
        let path = format!("{path}/status/start");
        let change = Change { name: "start-vm", method: Method::POST, path, fields: &[] };
        match self.session.send_and_wait(change, until).await {
            Err(error) if error.message.contains("already running") => Ok(()),
            response => response,
        }
    }
}

/// Makes a retryable error after cloning `Ambiguous`, since the machine exists although the step failed.
fn make_ambiguous(error: DriverError) -> DriverError {
    match error.kind {
        ErrorKind::Transient | ErrorKind::Throttled | ErrorKind::NotFound | ErrorKind::Locked => {
            DriverError::new(ErrorKind::Ambiguous, error.message)
        }
        ErrorKind::Ambiguous
        | ErrorKind::Permanent
        | ErrorKind::Conflict
        | ErrorKind::Quota
        | ErrorKind::Capacity
        | ErrorKind::Auth
        | ErrorKind::Fenced
        | ErrorKind::Protocol => error,
    }
}

/// Refuses a template that cannot become this machine.
fn check_template(name: &str, config: &Config, wanted: &MachineRequest) -> Result<(), DriverError> {
    let refused = |reason: &str| {
        Err(DriverError::new(
            ErrorKind::Permanent,
            format!("Proxmox VE's template {name} {reason}"),
        ))
    };
    // A clone would inherit the tags, and be mistaken for that machine.
    if read_key(option(config, "tags")).is_some() {
        return refused(
            "was a machine of NovaCron, and has its tags: remove those that begin with `novacron-`",
        );
    }
    if !wanted.user_data.is_empty() && !disk::has_cloud_init_drive(config) {
        return refused(
            "has no drive for cloud-init, so that user data cannot be passed on: add one",
        );
    }
    Ok(())
}

/// Builds the error for a VM that is locked while it is being cloned.
pub(super) fn still_cloning_error(vmid: u64) -> DriverError {
    let message = format!(
        "Proxmox VE is still copying a template to VM {vmid}; if it has given up, run `qm destroy {vmid} --skiplock 1 \
         --destroy-unreferenced-disks 1` on its node"
    );
    DriverError::new(ErrorKind::Conflict, message)
}

/// Checks that the VM with our number has our key, and that cloning has finished.
fn check_ours(wanted: &MachineRequest, vmid: u64, config: &Config) -> Result<(), DriverError> {
    if matches!(option(config, "lock"), "clone" | "create") {
        return Err(still_cloning_error(vmid));
    }
    if read_key(option(config, "description")) == Some(wanted.key) {
        return Ok(());
    }
    let message = format!("Proxmox VE has another VM with the number {vmid}");
    Err(DriverError::new(ErrorKind::Capacity, message))
}
