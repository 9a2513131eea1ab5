//! The sending end of a stream.

use std::{os::unix::net::UnixStream, pin::pin};

use domain::instance::{EndReason, ObservedState};
use drivers::{
    DriverError, LaunchSpec,
    stream::{Frame, Message, Source, broken},
};
use tokio::sync::oneshot;

use super::{
    Channels, Link, MEMORY, conflict,
    hardware::Hardware,
    qemu::{self, Sending},
};
use crate::{
    calls::CallKind,
    disk::snapshot::top_and_target,
    host::{CallContext, LibvirtHost},
    libvirt::block_graph::BlockGraph,
    record::HoldReason,
};

/// Sends the guest and ends it. Returns the stream's last message.
pub(super) async fn send(
    host: &LibvirtHost,
    launch: LaunchSpec,
    source: Source,
    link: &mut Link,
) -> Result<Message, DriverError> {
    let (vm, spec) = (launch.vm, launch.clone());
    let (hardware, disks) = host.with_lock(vm, move |ctx| ctx.begin_stream(&spec, source)).await?;
    link.send(Message::Offer(serde_json::to_value(hardware).map_err(broken)?)).await?;
    Message::Ready.expect(&mut link.from).await?;

    let pairs = (0..=disks.len()).map(|_| UnixStream::pair());
    let (ours, theirs): (Vec<_>, Vec<_>) = pairs.collect::<Result<_, _>>().map_err(broken)?;
    let mut channels = Channels::connect(link, MEMORY, ours)?;
    let ((cancelled, keep_sending), to) = (oneshot::channel(), link.to.clone());
    let mut sending = pin!(host.call(CallKind::Transfer, None, move |ctx| {
        Sending { domain: ctx.libvirt().require_domain(vm)?, source, disks, to, cancelled }
            .run(theirs)
    }));
    let mut arrival = pin!(async move {
        loop {
            match Frame::read(&mut link.from).await? {
                Frame::Data(channel, data) => channels.deliver(channel, &data).await?,
                Frame::Message(Message::Arrived) => {
                    return Ok::<_, DriverError>((channels, keep_sending));
                }
                Frame::Message(_) => {}
            }
        }
    });
    tokio::select! {
        sent = &mut sending => {
            sent?;
            arrival.await?;
        }
        arrived = &mut arrival => {
            // After a failure QEMU must get no further command, or the guest could be paused again.
            let sent = sending.await;
            arrived.and(sent)?;
        }
    }
    host.with_lock(vm, move |ctx| ctx.hand_over(&launch)).await?;
    Ok(Message::HandedOver)
}

impl CallContext {
    /// Returns the guest's hardware, and QEMU's name for the top layer of each disk.
    fn begin_stream(
        &self,
        launch: &LaunchSpec,
        source: Source,
    ) -> Result<(Hardware, Vec<String>), DriverError> {
        let mut record = self.records.claim(launch.vm, launch.fence)?;
        let attached = self.settle_disks(launch, &mut record)?.unwrap_or_default();
        if self.inspect(launch.vm, &mut record)? != ObservedState::Running
            || record.held.is_some()
            || record.sending
        {
            return Err(conflict("the guest is not running, or is busy"));
        }
        let domain = self.libvirt().require_domain(launch.vm)?;
        let (graph, mut disks) = (BlockGraph::read(&domain)?, Vec::new());
        for disk in self.stores().disks_by_id(launch)?.values() {
            let top = self
                .live_disks()
                .guest_top(&attached, disk)?
                .filter(|(top, _)| *top == source.since);
            let written = top.and_then(|_| top_and_target(&attached, disk));
            let node = written.and_then(|(layer, _)| graph.node_name(&disk.path(layer)));
            disks.push(
                node.ok_or_else(|| conflict("a disk has changed its layers since the checkpoint"))?,
            );
        }
        let definition = domain.xml_desc(0).map_err(|error| self.libvirt().failed(&error))?;
        let hardware = Hardware::of(&definition, launch.spec.cpu == domain::vm::CPU_BASELINE)?;
        record.held = Some(HoldReason::Stream);
        self.records.write(launch.vm, &record)?;
        Ok((hardware, disks))
    }

    /// Ends a guest that has not run since it was sent.
    fn hand_over(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        let mut record = self.records.claim(launch.vm, launch.fence)?;
        let domain = self.libvirt().require_domain(launch.vm)?;
        if !qemu::is_sent_and_paused(&domain)? {
            return Err(conflict("the guest has resumed after it was sent"));
        }
        // QEMU has flushed and released its disks. If the driver dies before the record is written, the guest counts as
        // crashed and restarts here.
        record.process.inspect(|process| process.kill());
        self.end_guest(launch.vm, Some(&domain), &mut record)?;
        (record.ended, record.held) = (Some(EndReason::HandedOver), None);
        self.records.write(launch.vm, &record)?;
        let _ = self.events.changes.send(launch.vm);
        Ok(())
    }
}
