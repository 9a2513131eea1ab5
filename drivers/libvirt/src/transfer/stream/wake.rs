//! Continues a guest from its saved memory.
//!
//! The volume records each wake before the guest's first instruction. A start that finds its wake there boots instead,
//! so the memory never meets disks that the guest has written since.

use std::{
    thread,
    time::{Duration, Instant, SystemTime},
};

use domain::disk::{Layer, MemoryUse};
use drivers::{DriverError, ErrorKind, LaunchSpec, stream::broken};
use serde_json::json;
use tokio::{runtime::Handle, task::spawn_blocking};
use virt::{domain::Domain, sys};

use super::{
    memory_volume::{Description, MemoryVolume},
    saved_guest::SavedGuest,
};
use crate::{guest::xml::InstanceFiles, host::CallContext, progress, record::Record};

/// How long the agent of a guest that has woken may take to respond.
const AGENT_TIMEOUT: Duration = Duration::from_secs(10);

/// Memory that a guest is to continue from.
pub(crate) struct SavedMemory {
    volume: MemoryVolume,
    description: Description,
    layer: Layer,
}

/// The node does not try again after such an error.
fn refusal(launch: &LaunchSpec, reason: &str) -> DriverError {
    let message = format!(
        "the guest cannot continue from its saved memory: {reason}; start the VM again, or boot it with `novacron vm \
         start {} --discard-memory`",
        launch.name
    );
    DriverError::new(ErrorKind::Permanent, message)
}

impl CallContext {
    /// Returns the memory for this start. `None` if the guest must boot.
    pub(crate) fn saved_memory(
        &self,
        launch: &LaunchSpec,
    ) -> Result<Option<SavedMemory>, DriverError> {
        let task = launch.disks.memory.as_ref().filter(|task| task.purpose == MemoryUse::Wake);
        let Some(task) = task else { return Ok(None) };

        let mut volume = self.disks().open_memory(launch, task).map_err(|error| {
            if error.kind == ErrorKind::Permanent { refusal(launch, &error.message) } else { error }
        })?;
        if volume.last_wake()? >= task.layer {
            tracing::info!(vm = %launch.vm, "the guest has run since its memory was saved; booting it");
            return Ok(None);
        }

        let description =
            volume.description()?.ok_or_else(|| refusal(launch, "its volume is damaged"))?;
        Ok(Some(SavedMemory { volume, description, layer: task.layer }))
    }

    /// Starts the guest from the memory, on disks that are as they were at its moment.
    pub(crate) fn wake(
        &self,
        launch: &LaunchSpec,
        instance_files: &InstanceFiles,
        mut record: Record,
        mut memory: SavedMemory,
    ) -> Result<(), DriverError> {
        // A rollback has happened by now, whatever becomes of the memory.
        self.disks().record_changes(launch, &mut record)?;
        self.records.write(launch.vm, &record)?;

        let defined = self.define_for_memory(
            launch,
            instance_files,
            &memory.description.hardware,
            &mut record,
        );
        let (domain, definition) = defined.map_err(|error| refusal(launch, &error.message))?;

        let (has_agent, layer) = (memory.description.has_agent, memory.layer);
        let memory = std::cell::RefCell::new(&mut memory);
        let load = || {
            let loaded = self.load(launch, (&domain, &definition), &mut memory.borrow_mut());
            loaded.map_err(|error| refusal(launch, &error.message))
        };
        let record_wake = || memory.borrow_mut().volume.record_wake(layer);
        self.launch_guest(launch, &domain, record, (&load, Some(&record_wake)))?;

        if has_agent {
            set_clock(launch, &domain);
        }
        Ok(())
    }

    /// Starts a paused QEMU that has the memory.
    fn load(
        &self,
        launch: &LaunchSpec,
        (domain, definition): (&Domain, &str),
        memory: &mut SavedMemory,
    ) -> Result<(), DriverError> {
        let path = self.pipe_path(launch.vm);
        let mut saved = SavedGuest::create(path.clone(), definition).map_err(broken)?;

        let (connect, pipe) = (self.libvirt().connect()?, path.to_string_lossy().into_owned());
        let mut restoring = spawn_blocking(move || {
            connect.restore_domain_flags(&pipe, None, sys::VIR_DOMAIN_SAVE_PAUSED)
        });
        let failed = |error| self.libvirt().failed(&error);

        let feeding = async move {
            saved.write_headers(|| async { domain.is_active().map_err(failed) }).await?;

            let mut offset = 0;
            while let rest @ 1.. = memory.description.stream_bytes - offset {
                let data = memory.volume.read_stream(offset, rest)?;
                saved.write_memory(&data).await?;
                offset += data.len() as u64;
                progress::report_memory(offset);
            }
            Ok(())
        };

        let loaded = Handle::current().block_on(async {
            let fed = tokio::select! {
                restored = &mut restoring => return restored.map_err(broken)?.map_err(failed),
                fed = feeding => fed,
            };
            // The pipe is closed, so QEMU either has the whole guest or exits.
            fed.and(restoring.await.map_err(broken)?.map_err(failed))
        });
        _ = std::fs::remove_file(path);
        loaded
    }
}

/// Sets the guest's clock, which has stood still.
fn set_clock(launch: &LaunchSpec, domain: &Domain) {
    const COMMAND_TIMEOUT_S: i32 = 3;
    const POLL_INTERVAL: Duration = Duration::from_millis(100);

    // The time is read only once the agent responds, since it would be stale after a wait.
    let begun = Instant::now();
    while domain.qemu_agent_command(r#"{"execute":"guest-ping"}"#, COMMAND_TIMEOUT_S, 0).is_err() {
        if begun.elapsed() > AGENT_TIMEOUT {
            return tracing::warn!(vm = %launch.vm, "the guest's agent does not respond, so its clock stays behind");
        }
        thread::sleep(POLL_INTERVAL);
    }

    let now = || SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
    let execute = |command: &str, arguments| {
        let command = json!({ "execute": command, "arguments": arguments });
        domain.qemu_agent_command(&command.to_string(), COMMAND_TIMEOUT_S, 0)
    };

    // The agent refuses its own command without hwclock, which Debian's cloud images lack.
    let set = execute(
        "guest-set-time",
        json!({ "time": u64::try_from(now().as_nanos()).unwrap_or_default() }),
    );
    let set = set.or_else(|_| {
        let time = format!("@{}", (now() + Duration::from_millis(500)).as_secs());
        execute("guest-exec", json!({ "path": "date", "arg": ["-u", "-s", time] }))
    });
    if let Err(error) = set {
        tracing::warn!(vm = %launch.vm, %error, "the guest's agent may not have set its clock");
    }
}
