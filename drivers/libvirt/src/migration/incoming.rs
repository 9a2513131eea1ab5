//! Prepares the target of a migration, and answers the source's requests about layers.
//!
//! ```text
//!  incoming/VM/expected.json     the disks that the VM has on this host
//!  incoming/VM/mailbox/          the source's requests, and the responses
//!  incoming/VM/layers/           the staged layers
//! ```
//!
//! The directory is outside the instance's, because a rollback releases the instance and a retry needs the layers.

use std::{
    collections::BTreeMap,
    fs::{File, OpenOptions},
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use domain::{
    id::VmId,
    image::FileKind,
    instance::{MigrationEndpoint, ObservedState},
    vm::Firmware,
};
use drivers::{Connection, DriverError, ErrorKind, LaunchSpec};
use plumbing::{Durability, Replacement};
use tokio::task::JoinHandle;

use super::{
    message::{
        self, Call, MAILBOX, PAYLOAD_FILE, PAYLOAD_OFFSET, REQUEST_FILE, RESPONSE_FILE, Reply,
        Request, Response, transient,
    },
    staging::{self, BackingFile, ExpectedDisks, Session, Staging},
    target_paths::TargetPaths,
};
use crate::{
    calls::CallKind,
    disk::{self, volume},
    guest::firmware_disk,
    host::{CallContext, Host, LibvirtHost},
    libvirt::error::io,
    network::{interface::Attachment, vlan},
    problems::Step,
    store::{disk::Disk, lvm::Access},
};

const EXPECTED_FILE: &str = "expected.json";
const LAYERS: &str = "layers";
/// How long the layers of a failed migration are kept for a retry.
const RETENTION: Duration = Duration::from_secs(3_600);
/// Interval at which the driver looks for new and for finished migrations.
const SCAN_INTERVAL: Duration = Duration::from_millis(500);
/// Interval at which a mailbox is read during a session, and otherwise.
const BUSY_INTERVAL: Duration = Duration::from_millis(5);
const IDLE_INTERVAL: Duration = Duration::from_millis(200);
/// A session without a request for this long is polled like an idle mailbox.
const BUSY_TIME: Duration = Duration::from_secs(20);

impl Host {
    fn incoming_root(&self) -> PathBuf {
        self.instances_dir.with_file_name("incoming")
    }

    fn incoming_directory(&self, vm: VmId) -> PathBuf {
        self.incoming_root().join(vm.to_string())
    }
}

impl CallContext {
    pub(super) fn receive(&self, launch: &LaunchSpec) -> Result<MigrationEndpoint, DriverError> {
        let Some(address) = self.migration_address.clone() else {
            let message = "the host has no migration_uri; set managed_tls = true in its section of cluster.toml";
            return Err(DriverError::new(ErrorKind::Permanent, message));
        };
        let mut record = self.records.claim_to_create(launch.vm, launch.fence)?;
        if self.libvirt().find_domain(launch.vm)?.is_some() {
            let message = "the host already has an instance of the VM";
            return Err(DriverError::new(ErrorKind::Conflict, message));
        }
        let open_vswitch = self.check_connections(launch)?;
        let expected = self.expected_disks(launch)?;
        let local_disks =
            expected.all.iter().map(|first| self.files().state_directory().join(first));
        let directory = self.incoming_directory(launch.vm);
        let is_repeated = read_expected(&directory).is_ok_and(|it| it.fence == expected.fence);
        // Reset any record and disks from an earlier stay of the VM on this host, or from an earlier migration.
        if !is_repeated || !record.receiving || record.sending || record.offline {
            self.merges().stop_merging(launch.vm)?;
            let mut disks = local_disks.clone().map(Disk::from_first_file);
            disks.try_for_each(|disk| staging::remove_layers(&disk))?;
            record.begin_receiving(launch);
            self.records.write(launch.vm, &record)?;
        }
        self.nics().create_incoming_networks(launch, &mut record)?;
        launch.disks.keys().try_for_each(|key| self.libvirt().define_key(key))?;
        // Volumes on the host come only from the source. An empty file in their place could be taken for their data.
        let mut launch = launch.clone();
        launch.disks.volumes.retain(|attachment| attachment.pool.is_some());
        let volumes =
            launch.disks.volumes.iter().map(|it| self.stores().files_directory(&it.files()));
        for directory in volumes.chain([self.stores().disk_directory(&launch)]) {
            self.stores().volumes(&directory?, Access::Incoming)?;
        }
        let files = self.instance_files(&launch, false)?;
        self.firmware().claim_firmware(&launch)?;
        self.stores().forget_claims(launch.vm)?;
        self.stores().expect_qemu(&self.disks().opened_by_qemu(&launch)?)?;
        self.disks().record_merge_work(&launch, &mut record)?;
        self.records.write(launch.vm, &record)?;
        create_mailbox(&directory, &expected).map_err(io("the directory for incoming layers"))?;
        let is_firmware =
            |first: &Path| first.file_stem().is_some_and(|it| it == firmware_disk::NAME);
        let sent = local_disks.filter(|first| volume::is_volume(first) || is_firmware(first));
        let image = launch.image_file(&[FileKind::Qcow2, FileKind::Raw])?;
        let sent = sent.chain(image.map(|(file, _)| file.to_owned()));
        let paths = TargetPaths::of(&launch, &files, sent, directory.join(MAILBOX), open_vswitch);
        Ok(MigrationEndpoint { address, definition: paths.to_json()? })
    }

    /// Fails if the guest's taps could not be connected here. Returns the bridges of its VLANs that are Open vSwitch's.
    fn check_connections(&self, launch: &LaunchSpec) -> Result<Vec<String>, DriverError> {
        let mut open_vswitch = Vec::new();
        for connection in launch.connections.values() {
            self.nics().require_net()?;
            if let Connection::Vlan(vlan) = connection
                && let Attachment::OpenVswitch { bridge, .. } = vlan::tagged(vlan)?
            {
                open_vswitch.push(bridge);
            }
        }
        Ok(open_vswitch)
    }

    fn expected_disks(&self, launch: &LaunchSpec) -> Result<ExpectedDisks, DriverError> {
        // Disks in pools are outside the state directory.
        let relative = |first: &Path| {
            first.strip_prefix(self.files().state_directory()).ok().map(Path::to_owned)
        };
        let (mut all, mut required) = (Vec::new(), Vec::new());
        if launch.spec.pool.is_none() {
            let directory = self.files().own_directory(launch.vm, launch.disks.copy);
            let mut own = disk::own_disks(launch, &directory);
            // A guest of version 1 has a firmware disk too if its VM has got version 2 meanwhile.
            if launch.spec.tpm || launch.spec.firmware != Firmware::Bios {
                own.push(Disk::named(&directory, firmware_disk::NAME));
            }
            all.extend(own.iter().filter_map(|disk| relative(&disk.first)));
        }
        for attachment in launch.disks.volumes.iter().filter(|it| it.pool.is_none()) {
            let directory = self.stores().files_directory(&attachment.files())?;
            let first = relative(&volume::disk_in(directory.require_path()?).first);
            required.extend(first.clone().filter(|_| attachment.created));
            all.extend(first);
        }
        let image = launch.image_file(&[FileKind::Qcow2, FileKind::Raw])?.map(|(path, kind)| {
            let format = if kind == FileKind::Raw { "raw" } else { "qcow2" };
            BackingFile { path: path.to_owned(), format: format.to_owned() }
        });
        Ok(ExpectedDisks { fence: launch.fence.as_u64(), all, required, image })
    }

    /// Executes a request, and writes the response into the mailbox.
    fn respond(
        &self,
        vm: VmId,
        session: &mut Option<Session>,
        request: Request,
    ) -> Result<(), DriverError> {
        let id = request.id;
        let result = self.execute_request(vm, session, request).map_err(|error| error.message);
        let response = message::encode(&Response { id, result })?;
        let path = self.incoming_directory(vm).join(MAILBOX).join(RESPONSE_FILE);
        // Overwrite in place, which needs no new block on a full disk.
        let file = OpenOptions::new().write(true).open(path);
        file.and_then(|file| file.write_all_at(&response, 0)).map_err(io("the mailbox"))
    }

    fn execute_request(
        &self,
        vm: VmId,
        session: &mut Option<Session>,
        request: Request,
    ) -> Result<Reply, DriverError> {
        let changes_disks = matches!(request.call, Call::Begin(_) | Call::Finish);
        let _lock = changes_disks.then(|| self.locks.take_blocking(vm));
        let Some(mut record) = self.records.read(vm)?.filter(|record| record.receiving) else {
            return Err(transient("the host no longer expects the VM"));
        };
        if changes_disks && self.libvirt().find_domain(vm)?.is_some() {
            return Err(transient("the host already has an instance of the VM"));
        }
        let directory = self.incoming_directory(vm);
        let expected = read_expected(&directory).map_err(io("the list of expected disks"))?;
        let root = self.files().state_directory().to_owned();
        let staging = Staging { root, directory: directory.join(LAYERS), expected };
        let reply = staging.execute(session, request, |payload| {
            File::open(directory.join(MAILBOX).join(PAYLOAD_FILE))?
                .read_exact_at(payload, PAYLOAD_OFFSET)
        });
        // A dead driver process on the source may have requested a migration that began only now. Its QEMU may have
        // opened files that were just removed, because an incoming QEMU does not lock them at first.
        if changes_disks && let Some(domain) = self.libvirt().find_domain(vm)? {
            self.end_guest(vm, Some(&domain), &mut record)?;
            return Err(transient("an earlier attempt interfered; migrate again"));
        }
        reply
    }

    /// Whether a VM's incoming directory is no longer needed. `idle_time` is the time since its last request.
    fn is_incoming_over(&self, vm: VmId, idle_time: Duration) -> Result<bool, DriverError> {
        match self.records.read(vm)? {
            Some(record) if record.receiving => {
                Ok(self.observe_read_only(vm, &record)? == ObservedState::Arrived)
            }
            // The VM is here. Its layers are not merged while the staged hard links exist.
            Some(record) if !record.released => Ok(true),
            Some(_) | None => {
                Ok(idle_time > RETENTION || !self.incoming_directory(vm).join(LAYERS).exists())
            }
        }
    }

    /// Removes a VM's incoming directory and its pool if they are no longer needed. Returns whether it did.
    fn remove_incoming(&self, vm: VmId, idle_time: Duration) -> Result<bool, DriverError> {
        if !self.is_incoming_over(vm, idle_time)? {
            return Ok(false);
        }
        let (directory, name) = (self.incoming_directory(vm), message::pool_name(vm));
        // libvirt may lack a storage driver. When it restarts, it forgets a transient pool without a directory.
        let pools = self.libvirt().connect().ok().and_then(|it| it.list_all_storage_pools(0).ok());
        for pool in pools.into_iter().flatten() {
            if pool.name().is_ok_and(|it| it == name)
                && let Err(error) = pool.destroy()
            {
                tracing::warn!(%vm, %error, "cannot remove the pool for incoming layers");
            }
        }
        match std::fs::remove_dir_all(directory) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                Err(io("the directory for incoming layers")(error))
            }
            Ok(()) | Err(_) => Ok(true),
        }
    }
}

fn read_expected(directory: &Path) -> std::io::Result<ExpectedDisks> {
    Ok(serde_json::from_slice(&std::fs::read(directory.join(EXPECTED_FILE))?)?)
}

fn create_mailbox(directory: &Path, expected: &ExpectedDisks) -> std::io::Result<()> {
    let mailbox = directory.join(MAILBOX);
    std::fs::create_dir_all(&mailbox)?;
    for path in [REQUEST_FILE, PAYLOAD_FILE, RESPONSE_FILE].map(|name| mailbox.join(name)) {
        if !path.try_exists()? {
            std::fs::write(path, "\n")?;
        }
    }
    Replacement::new(&directory.join(EXPECTED_FILE), Durability::Volatile)
        .temporary(directory.join("expected.partial"))
        .write(&serde_json::to_vec(expected)?)
}

impl LibvirtHost {
    /// Serves the mailbox of each incoming VM, until the process exits.
    pub(crate) async fn receive_layers(self) {
        let mut tasks: BTreeMap<VmId, JoinHandle<()>> = BTreeMap::new();
        loop {
            tasks.retain(|_, task| !task.is_finished());
            if let Ok(mut entries) = tokio::fs::read_dir(self.host.incoming_root()).await {
                while let Ok(Some(entry)) = entries.next_entry().await {
                    let Ok(vm) = entry.file_name().to_string_lossy().parse() else { continue };
                    tasks.entry(vm).or_insert_with(|| tokio::spawn(self.clone().serve_mailbox(vm)));
                }
            }
            tokio::time::sleep(SCAN_INTERVAL).await;
        }
    }

    /// Answers a VM's requests one at a time, until its incoming directory is removed.
    async fn serve_mailbox(self, vm: VmId) {
        let path = self.host.incoming_directory(vm).join(MAILBOX).join(REQUEST_FILE);
        let (mut session, mut answered): (Option<Session>, _) = (None, None);
        let (mut answered_at, mut checked_at) = (Instant::now(), Instant::now());
        loop {
            let file = tokio::fs::read(&path).await.unwrap_or_default();
            let request = message::decode::<Request>(&file).filter(|it| Some(it.id) != answered);
            if let Some(request) = request {
                answered = Some(request.id);
                let mut current = session.take();
                let respond = move |ctx: &CallContext| {
                    ctx.respond(vm, &mut current, request).map(|()| current)
                };
                match self.call(CallKind::Transfer, None, respond).await {
                    Ok(current) => session = current,
                    Err(error) => tracing::warn!(%vm, %error, "cannot respond to the source host"),
                }
                answered_at = Instant::now();
            } else if checked_at.elapsed() > SCAN_INTERVAL {
                let removed = self.remove_incoming_if_over(vm, answered_at.elapsed()).await;
                let step = Step::of_host(format!("remove the incoming layers of VM {vm}"));
                if step.report(removed) == Some(true) {
                    return;
                }
                checked_at = Instant::now();
            }
            let is_busy = session.is_some() && answered_at.elapsed() < BUSY_TIME;
            tokio::time::sleep(if is_busy { BUSY_INTERVAL } else { IDLE_INTERVAL }).await;
        }
    }

    /// Takes the instance's lock only when the directory seems unneeded.
    async fn remove_incoming_if_over(
        &self,
        vm: VmId,
        idle_time: Duration,
    ) -> Result<bool, DriverError> {
        Ok(self.run_read_only(move |ctx| ctx.is_incoming_over(vm, idle_time)).await?
            && self.with_lock(vm, move |ctx| ctx.remove_incoming(vm, idle_time)).await?)
    }
}
