//! Carries the stream of a live migration between this node's driver and the other cluster.

use std::pin::pin;

use cloud::PeerError;
use domain::{
    instance::{EndReason, ObservedState},
    remote::{Live, Order},
};
use drivers::{
    DriverError,
    stream::{Frame, Message, Source, TIMEOUT, broken},
};
use futures_util::{StreamExt, stream::BoxStream};
use tokio::{io::AsyncWriteExt, net::UnixStream, sync::mpsc};

use super::{Copier, Round, local_error};
use crate::host::with_timeout;

const ACTIVITY: &str = "sending the running guest";

impl Copier {
    /// Sends the running guest, until its driver has ended it. The inner error is final: the stream has begun and failed.
    pub(crate) async fn stream(
        &self,
        round: &Round<'_>,
        live: Live,
    ) -> Result<Result<(), DriverError>, PeerError> {
        let Round { state, vm, checkpoint, to, peer, .. } = *round;
        if self.is_handed_over(round).await? {
            return Ok(Ok(()));
        }
        let base = state.snapshots_of(vm.id).find(|row| row.layer == checkpoint);
        let base = base.ok_or_else(|| PeerError::Refused("the checkpoint is lost".to_owned()))?;
        round.order(Order::Expect(state.snapshot_id(base))).await?;
        let launch = self.launch(round).await?;
        self.show(round, None, ACTIVITY.to_owned()).await;
        let (to_peer, frames) = mpsc::channel(1);
        let from_peer = peer.open_stream(vm.id, frames).await?;
        let source = Source { since: checkpoint, bandwidth_mib_s: to.bandwidth_mib_s, live };
        let open = async { self.host.driver.transfers()?.open_stream(&launch, Some(source)).await };
        let socket = with_timeout(open).await.map_err(local_error)?;
        let driver =
            UnixStream::connect(socket).await.map_err(|error| local_error(broken(error)))?;
        let result = self.carry(round, driver, to_peer, from_peer).await;
        Ok(if result.is_err() && self.is_handed_over(round).await? { Ok(()) } else { result })
    }

    async fn is_handed_over(&self, round: &Round<'_>) -> Result<bool, PeerError> {
        let seen =
            with_timeout(self.host.driver.observe(round.vm.id)).await.map_err(local_error)?;
        Ok(seen.observed == ObservedState::Stopped(EndReason::HandedOver))
    }

    /// Copies in both directions. Only the driver knows the outcome, so a broken link just ends its input.
    async fn carry(
        &self,
        round: &Round<'_>,
        driver: UnixStream,
        to_peer: mpsc::Sender<Vec<u8>>,
        mut from_peer: BoxStream<'static, Vec<u8>>,
    ) -> Result<(), DriverError> {
        let ((mut from_driver, mut to_driver), (progress, mut reports)) =
            (driver.into_split(), mpsc::channel(1));
        let receive = async move {
            while let Some(data) = from_peer.next().await
                && to_driver.write_all(&data).await.is_ok()
            {}
        };
        let report = async {
            while let Some(progress) = reports.recv().await {
                self.show(round, Some(progress), ACTIVITY.to_owned()).await;
            }
        };
        let mut send = pin!(async move {
            let mut is_linked = true;
            loop {
                match Frame::read(&mut from_driver).await? {
                    Frame::Message(Message::HandedOver) => return Ok(()),
                    Frame::Message(Message::Progress(latest)) => _ = progress.try_send(latest),
                    frame @ (Frame::Message(_) | Frame::Data(..)) => {
                        is_linked = is_linked
                            && to_peer.send_timeout(frame.encode(), TIMEOUT).await.is_ok();
                    }
                }
            }
        });
        tokio::select! {
            result = &mut send => result,
            _ = async { tokio::join!(receive, report) } => send.await,
        }
    }
}
