//! Saves a running guest's memory, and takes the snapshot of its disks at the same moment.
//!
//! QEMU sends the memory while the guest runs, and pauses the guest for the rest. It then waits, with its disks flushed
//! and still open, until they have their new layer.

use std::{
    net::Shutdown,
    os::unix::net::UnixStream,
    sync::atomic::{AtomicU64, Ordering::Relaxed},
    thread,
    time::Instant,
};

use domain::{
    disk::{Layer, MemoryTask, MemoryUse},
    vm::CPU_BASELINE,
};
use drivers::{DriverError, ErrorKind, LaunchSpec};
use serde_json::json;
use virt::domain::Domain;

use super::{
    hardware::Hardware,
    memory_volume::{Description, MemoryVolume},
    qemu::{
        POLL_INTERVAL, PREFIX, STALL_TIMEOUT, is_sent_and_paused, number, run, set_capabilities,
    },
};
use crate::{
    context::LiveDisks,
    libvirt::block_graph::pass_socket,
    progress,
    record::{HoldReason, Record},
    store::disk::Disk,
};

/// QEMU pauses the guest once it can write the rest of its memory in this time.
const DOWNTIME_MS: u32 = 300;

fn failure(reason: impl std::fmt::Display) -> DriverError {
    DriverError::new(ErrorKind::Transient, format!("cannot save the guest's memory: {reason}"))
}

impl LiveDisks<'_> {
    /// Does nothing if the disks have the task's layer already. After a success the caller must write the record, which
    /// then says that the memory is saved. If the driver dies before that, its successor resumes the guest.
    pub(crate) fn save_memory(
        &self,
        launch: &LaunchSpec,
        record: &mut Record,
        domain: &Domain,
        task: &MemoryTask,
    ) -> Result<(), DriverError> {
        let save = |record: &mut Record, disks: &[Disk]| {
            let mut volume = self.disks.open_memory(launch, task)?;
            record.held = Some(HoldReason::Memory(disks.to_vec(), task.layer));
            self.records.write(launch.vm, record)?;
            self.background.add(launch.vm);

            let saved = self.write_memory(launch, domain, &mut volume, (disks, task.layer));
            if saved.is_ok() && task.purpose == MemoryUse::Suspend {
                set_capabilities(domain, false, None)?;
                record.held = None;
            } else {
                self.resume_held_guest(launch.vm, record)?;
            }

            saved.map(|()| record.frozen = task.layer)
        };

        // The moment of a guest without disks begins no layer.
        if self.stores.desired_disks(launch)?.is_empty() && record.frozen < task.layer {
            return save(record, &[]);
        }
        self.with_new_layer(launch, record, (domain, task.layer), save)
    }

    /// Leaves the guest paused.
    fn write_memory(
        &self,
        launch: &LaunchSpec,
        domain: &Domain,
        volume: &mut MemoryVolume,
        (disks, layer): (&[Disk], Layer),
    ) -> Result<(), DriverError> {
        let definition = domain.xml_desc(0).map_err(|error| self.libvirt.failed(&error))?;
        let hardware = Hardware::of(&definition, launch.spec.cpu == CPU_BASELINE)?;
        let has_agent = self.libvirt.has_agent(domain)?;

        let (ours, theirs) = UnixStream::pair().map_err(failure)?;
        let written_bytes = AtomicU64::new(0);
        let stream_bytes = thread::scope(|scope| {
            let writer = scope.spawn(|| {
                let written =
                    volume.write_stream(&ours, |bytes| written_bytes.store(bytes, Relaxed));
                // QEMU must notice a failure.
                _ = ours.shutdown(Shutdown::Both);
                written
            });

            let sent = self.send_memory(domain, theirs, &written_bytes, (disks, layer));
            if sent.is_err() {
                _ = ours.shutdown(Shutdown::Both);
            }

            // The writer's error is the cause of QEMU's.
            let written = writer.join().map_err(|_| failure("its writer has failed"))??;
            sent.map(|()| written)
        })?;

        volume.finish(&Description { hardware, stream_bytes, has_agent })
    }

    fn send_memory(
        &self,
        domain: &Domain,
        socket: UnixStream,
        written_bytes: &AtomicU64,
        (disks, layer): (&[Disk], Layer),
    ) -> Result<(), DriverError> {
        set_capabilities(domain, true, None)?;
        let limits = json!({ "max-bandwidth": 1_u64 << 40, "downtime-limit": DOWNTIME_MS });
        run(domain, "migrate-set-parameters", limits)?;
        pass_socket(domain, PREFIX, &socket)?;
        drop(socket);

        run(domain, "migrate", json!({ "uri": format!("fd:{PREFIX}") }))?;
        await_status(domain, "pre-switchover", written_bytes)?;
        self.cut(domain, disks, layer)?;

        run(domain, "migrate-continue", json!({ "state": "pre-switchover" }))?;
        await_status(domain, "completed", written_bytes)
    }

    fn cut(&self, domain: &Domain, disks: &[Disk], layer: Layer) -> Result<(), DriverError> {
        self.stores.cut_unlayered(disks, layer)??;
        self.switch_to_layer(domain, disks, layer)
    }

    /// Ends a saving at any step, and resumes the guest. Some disks of a paused guest may have the layer, so all get it.
    pub(crate) fn abandon_saving(
        &self,
        domain: &Domain,
        disks: &[Disk],
        layer: Layer,
    ) -> Result<(), DriverError> {
        let is_waiting = run(domain, "query-migrate", json!({}))?["status"] == "pre-switchover";
        if is_waiting && self.stores.cut_unlayered(disks, layer)?.is_ok() {
            self.switch_to_layer(domain, disks, layer)?;
        }
        self.undo_stream(domain)
    }
}

/// Waits until QEMU's migration has a status.
fn await_status(
    domain: &Domain,
    status: &str,
    written_bytes: &AtomicU64,
) -> Result<(), DriverError> {
    let mut advanced = (0, Instant::now());
    let mut is_stopped = false;

    loop {
        let info = run(domain, "query-migrate", json!({}))?;
        if info["status"] == "failed" || info["status"] == "cancelled" {
            return Err(failure(info["error-desc"].as_str().unwrap_or("QEMU has cancelled it")));
        }
        if info["status"] == status && (status != "completed" || is_sent_and_paused(domain)?) {
            return Ok(());
        }

        // A busy guest changes its memory without end, and the volume has room for twice its size.
        let ram = &info["ram"];
        if !is_stopped
            && status != "completed"
            && number(&ram["transferred"]) > number(&ram["total"])
        {
            run(domain, "stop", json!({}))?;
            is_stopped = true;
        }

        let written = written_bytes.load(Relaxed);
        progress::report_memory(written);
        if written > advanced.0 {
            advanced = (written, Instant::now());
        } else if advanced.1.elapsed() > STALL_TIMEOUT {
            return Err(failure("its volume takes no more data"));
        }
        thread::sleep(POLL_INTERVAL);
    }
}
