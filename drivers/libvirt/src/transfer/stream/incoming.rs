//! The receiving end of a stream.

use std::{os::unix::net::UnixStream, path::PathBuf, pin::pin};

use domain::{id::VmId, instance::ObservedState, vm::Firmware};
use drivers::{
    DriverError, LaunchSpec,
    stream::{Frame, Message, broken},
};
use virt::{domain::Domain, sys};

use super::{
    Channels, Link, MEMORY, conflict, hardware::Hardware, saved_guest::SavedGuest, with_remedy,
};
use crate::{
    calls::CallKind,
    guest::xml::{self, InstanceFiles},
    host::{CallContext, LibvirtHost},
    libvirt::{error::io, live},
    network::nics,
    record::Record,
    store::clients::Opened,
    transfer::{
        ensure_space_for,
        export::{Access, Export},
    },
};

/// A stopped VM that is ready for its guest.
struct Prepared {
    saved: SavedGuest,
    exports: Vec<Export>,
    /// A connection to each export, for the source's QEMU.
    disks: Vec<UnixStream>,
}

/// Receives the guest and leaves it paused. Returns the stream's last message.
pub(super) async fn receive(
    host: &LibvirtHost,
    launch: LaunchSpec,
    link: &mut Link,
) -> Result<Message, DriverError> {
    let Message::Offer(offer) = Message::read(&mut link.from).await? else {
        return Err(broken("it does not begin with an offer"));
    };
    let (vm, spec, hardware) =
        (launch.vm, launch.clone(), serde_json::from_value(offer).map_err(broken)?);
    let prepared = host.with_lock(vm, move |ctx| ctx.prepare_for_stream(&spec, &hardware)).await?;
    let pipe = prepared.saved.path.clone();
    let mut restoring = pin!(host.call(CallKind::Transfer, None, move |ctx| {
        let restored = ctx.libvirt().connect()?.restore_domain_flags(
            &pipe.to_string_lossy(),
            None,
            sys::VIR_DOMAIN_SAVE_PAUSED,
        );
        restored.map_err(|error| ctx.libvirt().failed(&error))
    }));
    let mut result = {
        let mut copying = pin!(copy(host, vm, prepared, link));
        tokio::select! {
            restored = &mut restoring => match restored {
                Ok(()) => copying.await,
                failed => failed,
            },
            // The pipe is closed, so QEMU either has the whole guest or exits.
            copied = &mut copying => restoring.await.and(copied),
        }
    };
    if result.is_ok() {
        result = host.with_lock(vm, move |ctx| ctx.confirm_arrival(&launch)).await;
    }
    if result.is_err() {
        host.with_lock(vm, move |ctx| ctx.discard_arrival(vm)).await?;
    }
    result.map(|()| Message::Arrived)
}

/// Passes the stream's data to libvirt and the disks, until the memory has ended.
async fn copy(
    host: &LibvirtHost,
    vm: VmId,
    Prepared { mut saved, exports, disks }: Prepared,
    link: &mut Link,
) -> Result<(), DriverError> {
    let is_active = move |ctx: &CallContext| {
        ctx.libvirt().require_domain(vm)?.is_active().map_err(|error| ctx.libvirt().failed(&error))
    };
    saved.write_headers(|| host.run_read_only(is_active)).await?;
    link.send(Message::Ready).await?;
    let (mut channels, mut exports) = (Channels::connect(link, MEMORY + 1, disks)?, Some(exports));
    loop {
        match Frame::read(&mut link.from).await? {
            Frame::Data(MEMORY, data) if data.is_empty() => {
                return exports.map_or(Ok(()), |_| {
                    Err(broken("it has ended before the disks were complete"))
                });
            }
            Frame::Data(MEMORY, data) => saved.write_memory(&data).await?,
            Frame::Data(channel, data) => channels.deliver(channel, &data).await?,
            // QEMU takes the disks over at the end of the memory, so they must be closed before.
            Frame::Message(Message::DisksComplete) => {
                let mut open = exports.take().into_iter().flatten();
                let close = move || open.try_for_each(|mut export| export.connection.flush());
                tokio::task::spawn_blocking(close)
                    .await
                    .map_err(broken)?
                    .map_err(io("the VM's disk"))?;
            }
            Frame::Message(_) => {}
        }
    }
}

impl CallContext {
    pub(super) fn pipe_path(&self, vm: VmId) -> PathBuf {
        self.files().directory(vm).join("stream")
    }

    /// Defines the machine that a guest's memory comes from. Returns the domain, and the definition for the restore.
    pub(super) fn define_for_memory(
        &self,
        launch: &LaunchSpec,
        instance_files: &InstanceFiles,
        hardware: &Hardware,
        record: &mut Record,
    ) -> Result<(Domain, String), DriverError> {
        let (vm, failed) = (launch.vm, |error| self.libvirt().failed(&error));
        let at_start = hardware.plugged.spec_at_start(&launch.spec);
        let at_start =
            at_start.ok_or_else(|| conflict("the guest's size differs from the VM's"))?;
        let at_start = LaunchSpec { spec: at_start.into(), ..launch.clone() };
        let own = xml::grown_domain(
            &at_start,
            instance_files,
            &nics::desired(&at_start)?,
            &self.virt_type,
            &hardware.plugged,
        )?;
        self.rename_domain(launch)?;
        let domain =
            self.libvirt().connect()?.define_domain_xml(&hardware.apply(&own)?).map_err(failed)?;
        let mut definition = domain.xml_desc(sys::VIR_DOMAIN_XML_SECURE).map_err(failed)?;
        hardware.ensure_same(&Hardware::of(&definition, false)?)?;
        self.firmware().install_restored_firmware(vm, &domain)?;
        if launch.spec.firmware != Firmware::Bios {
            // libvirt 9.0 selects the firmware's files for a start, but not for a restore.
            domain.create_with_flags(sys::VIR_DOMAIN_START_PAUSED).map_err(failed)?;
            let completed =
                domain.xml_desc(sys::VIR_DOMAIN_XML_SECURE | sys::VIR_DOMAIN_XML_MIGRATABLE);
            self.end_guest(vm, Some(&domain), record)?;
            definition = completed.map_err(failed)?;
        }

        Ok((domain, definition))
    }

    fn prepare_for_stream(
        &self,
        launch: &LaunchSpec,
        hardware: &Hardware,
    ) -> Result<Prepared, DriverError> {
        let (vm, failed) = (launch.vm, |error| self.libvirt().failed(&error));
        if self.libvirt().require_domain(vm)?.is_active().map_err(failed)? {
            return Err(conflict("the VM has a guest at the target already"));
        }
        let ids: Vec<_> = self.stores().disks_by_id(launch)?.into_keys().collect();
        let files = self.writable_disks(launch, &ids)?;
        let mut record = self.records.claim(vm, launch.fence)?;
        self.nics().create_network(launch, &mut record)?;
        let instance_files = self.instance_files(launch, true)?;
        let (_, definition) = self
            .define_for_memory(launch, &instance_files, hardware, &mut record)
            .map_err(|error| with_remedy(error, "omit --live"))?;

        let (mut exports, mut disks) = (Vec::new(), Vec::new());
        for source @ (file, kind) in files.values() {
            ensure_space_for(source)?;
            let opened =
                Export::open_shared((file, *kind), Access::Write, &self.files().socket_directory());
            let (export, [connection]) = opened.map_err(io("the VM's disk"))?;
            exports.push(export);
            disks.push(connection.map_err(io("the VM's disk"))?);
        }
        let saved = SavedGuest::create(self.pipe_path(vm), &definition).map_err(broken)?;
        record.begin_stream(launch);
        self.records.write(vm, &record)?;
        Ok(Prepared { saved, exports, disks })
    }

    fn confirm_arrival(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        let _ = std::fs::remove_file(self.pipe_path(launch.vm));
        let mut record = self.records.claim(launch.vm, launch.fence)?;
        let has_arrived =
            !record.released && self.inspect(launch.vm, &mut record)? == ObservedState::Paused;
        if !has_arrived {
            return Err(conflict("the target has ended the guest"));
        }

        let domain = self.libvirt().require_domain(launch.vm)?;
        self.stores().record_qemu(&live::storage(&domain)?, Opened::Now)
    }

    /// Ends a guest whose stream has failed. A running guest stays, because a user has started it since.
    fn discard_arrival(&self, vm: VmId) -> Result<(), DriverError> {
        let _ = std::fs::remove_file(self.pipe_path(vm));
        let Some(mut record) = self.records.read(vm)? else { return Ok(()) };
        if self.inspect(vm, &mut record)? == ObservedState::Paused {
            self.kill(vm, record.fence)
        } else {
            Ok(())
        }
    }
}
