//! The baseline guest: a copy of the libvirt definition of a NovaCron VM (the "model"), managed with `virsh` on the
//! same host.

use std::{
    fs::Permissions,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use lab::Cluster;
use uuid::Uuid;

/// The baseline guest's name in libvirt.
pub(crate) const DOMAIN_NAME: &str = "foreign";
/// The marker that a guest prints on its console once it is up.
const UP_MARKER: &str = "GUEST-UP";
/// Longest wait for a guest to boot or to finish an action.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(120);
/// Polling interval for a guest's console and location.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(2);

pub(crate) struct BaselineGuest {
    pub(crate) id: String,
    definition: PathBuf,
    console: PathBuf,
    /// Prefix of its files' paths, such as that of its console log.
    path_prefix: String,
}

impl BaselineGuest {
    /// Copies the definition of the VM with the id `model`. Its files are next to that VM's directory.
    pub(crate) fn from_model(cluster: &Cluster, host: usize, model: &str) -> Result<BaselineGuest> {
        let id = Uuid::new_v4().to_string();
        let text = cluster.virsh(host, &["dumpxml", "--migratable", model])?;
        let between = |before: &str, after: &str| text.split(before).nth(1)?.split(after).next();
        let name = between("<name>", "</name>").context("the model has no name")?;
        let console = between("<log file='", "'").context("the model has no console")?;
        let (instances, _) =
            console.split_once(model).context("the model's console is not in its directory")?;
        let path_prefix = format!("{instances}{id}-");
        // QEMU creates the screen's socket itself, so it needs a writable directory.
        let screen = format!("{path_prefix}qemu");
        std::fs::create_dir(&screen)?;
        std::fs::set_permissions(&screen, Permissions::from_mode(0o777))?;
        let named = |name: &str| format!("<name>{name}</name>");
        let relocate = |text: &str| text.replace(&format!("{instances}{model}/"), &path_prefix);
        let definition = cluster.access_file().with_file_name(format!("{id}.xml"));
        let new_text =
            relocate(&text.replace(&named(name), &named(DOMAIN_NAME))).replace(model, &id);
        std::fs::write(&definition, new_text)?;
        Ok(BaselineGuest { id, definition, console: PathBuf::from(relocate(console)), path_prefix })
    }

    /// Returns the path of its counterpart to the model's file `name`.
    pub(crate) fn file(&self, name: &str) -> String {
        format!("{}{name}", self.path_prefix)
    }

    /// Defines and starts the guest, and waits until it is up. Returns the time taken, seconds.
    pub(crate) async fn boot(&self, cluster: &Cluster, host: usize) -> Result<f64> {
        let begun = Instant::now();
        cluster.virsh(host, &["define", &self.definition.to_string_lossy()])?;
        cluster.virsh(host, &["start", DOMAIN_NAME])?;
        await_up(&self.console, begun).await?;
        Ok(begun.elapsed().as_secs_f64())
    }

    pub(crate) fn delete(&self, cluster: &Cluster, host: usize) -> Result<()> {
        cluster.virsh(host, &["destroy", DOMAIN_NAME])?;
        cluster.virsh(host, &["undefine", DOMAIN_NAME]).map(drop)
    }
}

/// Waits until the guest with this console is up.
pub(crate) async fn await_up(console: &Path, begun: Instant) -> Result<()> {
    loop {
        // The file does not exist until the guest has started.
        let output = std::fs::read(console).unwrap_or_default();
        if String::from_utf8_lossy(&output).contains(UP_MARKER) {
            return Ok(());
        }
        ensure!(begun.elapsed() < TIMEOUT, "no guest is up after {TIMEOUT:?}");
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
