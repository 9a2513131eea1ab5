//! Merges the qcow2 layers of a stopped guest with `qemu-img commit`. Starting the guest may kill that process at any
//! time. This is safe because the upper layer still hides everything that was written to the lower one.

use std::{
    os::unix::process::CommandExt,
    path::PathBuf,
    process::{Command, Stdio},
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use domain::{disk::Layer, id::VmId, image::FileKind};
use drivers::{DriverError, ErrorKind};
use plumbing::{COPY_TIMEOUT, Running};
use rustix::process::{Signal, set_parent_process_death_signal};

use crate::{
    background::{Recheck, merging},
    context::Merges,
    disk::{
        in_use::is_shared_with_clone,
        layer::{LayerCleanup, LayeredDisk},
        qemu_img,
        reconcile::{remove_synced, sync},
    },
    libvirt::{block_job::MERGE_MIB_PER_S, error::io},
    record::MergeWork,
    store::disk::Disk,
};

/// A running or finished merge.
#[derive(Debug)]
pub(crate) struct OfflineMerge {
    top: PathBuf,
    is_cancelled: AtomicBool,
    /// Set when the process has ended.
    result: OnceLock<Result<(), String>>,
}

const POLL_INTERVAL: Duration = Duration::from_millis(5);

impl OfflineMerge {
    fn start(top_file: PathBuf) -> Result<Arc<OfflineMerge>, DriverError> {
        let mut commit = qemu_img::commit(&top_file)?;
        commit
            .args(["-r", &format!("{MERGE_MIB_PER_S}M")])
            .stdout(Stdio::null())
            .stderr(Stdio::piped());
        let job = Arc::new(OfflineMerge {
            top: top_file,
            is_cancelled: AtomicBool::new(false),
            result: OnceLock::new(),
        });
        let shared = job.clone();
        // The child is killed when the thread that spawned it exits, so this thread lives as long as the child.
        std::thread::Builder::new()
            .name("merge".to_owned())
            .spawn(move || {
                let running = Running::start(&mut commit, COPY_TIMEOUT);
                let running = running.map_err(|error| format!("cannot run qemu-img: {error}"));
                let _ = shared.result.set(running.and_then(|running| shared.wait(running)));
            })
            .map_err(io("the thread of a merge"))?;
        Ok(job)
    }

    fn wait(&self, mut running: Running) -> Result<(), String> {
        loop {
            match running.poll() {
                Ok(Some(output)) if output.status.success() => return Ok(()),
                Ok(Some(output)) => {
                    let stderr = String::from_utf8_lossy(&output.stderr);
                    return Err(format!("{} ({})", stderr.trim(), output.status));
                }
                Ok(None) if !self.is_cancelled.load(Ordering::SeqCst) => {}
                Ok(None) | Err(_) => {
                    // The guest may start once this returns, so the process must be gone.
                    running.kill_and_wait();
                    return Err("qemu-img was ended".to_owned());
                }
            }
        }
    }
}

/// Makes a child process die with this one. Otherwise it would keep the disks locked for the next driver process.
#[allow(unsafe_code, reason = "`pre_exec` runs between fork and exec")]
pub(crate) fn die_with_parent(command: &mut Command) -> &mut Command {
    // SAFETY: the closure makes one system call and does not allocate.
    unsafe {
        command.pre_exec(|| {
            set_parent_process_death_signal(Some(Signal::KILL)).map_err(std::io::Error::from)
        })
    }
}

impl Merges<'_> {
    /// Performs the next cleanup step on the layers of a stopped guest. Skips disks in pools: without a local guest,
    /// the driver cannot know whether another host uses them.
    pub(crate) fn merge_offline(
        &self,
        id: VmId,
        stacks: &MergeWork,
    ) -> Result<Recheck, DriverError> {
        let running = self.offline_merges.lock().get(&id).cloned();
        let merged = match running.as_ref().map(|commit| commit.result.get()) {
            Some(None) => return Ok(Recheck::Soon),
            Some(Some(result)) => {
                self.offline_merges.lock().remove(&id);
                result
                    .clone()
                    .map_err(|message| DriverError::new(ErrorKind::Transient, message))?;
                merging(id).succeeded();
                running.map(|commit| commit.top.clone())
            }
            None => None,
        };
        let mut next = Recheck::Never;
        for disk in stacks
            .disks
            .iter()
            .filter(|disk| !self.files.is_pooled(&disk.first))
            .filter_map(Disk::layered)
        {
            let kept = disk.kept_layers(&stacks.kept);
            let stack = disk.stack()?;
            match stack
                .cleanup_steps(&kept, |layer| is_shared_with_clone(&disk.file(layer)))
                .first()
            {
                None if stack.cleanup_steps(&kept, |_| false).is_empty() => continue,
                None => next = Recheck::Later,
                Some(LayerCleanup::Remove(layer)) => {
                    remove_synced(&disk.file(*layer))?;
                    return Ok(Recheck::Soon);
                }
                Some(LayerCleanup::Merge { top, above, base })
                    if merged == Some(disk.file(*top)) =>
                {
                    sync(&disk.file(*base))?;
                    if let Some(above) = above {
                        set_backing(&disk, *above, *base)?;
                    }
                    remove_synced(&disk.file(*top))?;
                    return Ok(Recheck::Soon);
                }
                Some(LayerCleanup::Merge { top, .. }) => {
                    let commit = OfflineMerge::start(disk.file(*top))?;
                    self.offline_merges.lock().insert(id, commit);
                    return Ok(Recheck::Soon);
                }
            }
        }
        Ok(next)
    }

    /// Cancels the merge of a stopped guest's layers and waits for it to end, so that the disks can be used.
    pub(crate) fn stop_merging(&self, id: VmId) -> Result<(), DriverError> {
        const TIMEOUT: Duration = Duration::from_secs(10);
        let Some(commit) = self.offline_merges.lock().get(&id).cloned() else { return Ok(()) };
        commit.is_cancelled.store(true, Ordering::SeqCst);
        let started = std::time::Instant::now();
        while commit.result.get().is_none() {
            if started.elapsed() > TIMEOUT {
                let message = "timed out cancelling the merge of the VM's disks";
                return Err(DriverError::new(ErrorKind::Transient, message));
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        self.offline_merges.lock().remove(&id);
        Ok(())
    }
}

/// Changes a layer's backing file to `base`, which must have the same content as the old one.
pub(crate) fn set_backing(
    disk: &LayeredDisk,
    layer: Layer,
    base: Layer,
) -> Result<(), DriverError> {
    qemu_img::set_backing(&disk.file(layer), (disk.name(base).as_ref(), FileKind::Qcow2))
}
