//! A live migration between clusters on simulated hosts. Their guests have no memory, so only the messages travel.

use std::{path::PathBuf, sync::Arc};

use domain::instance::{EndReason, ObservedState};
use tokio::net::UnixStream;

use super::SharedHost;
use crate::{
    DriverError, ErrorKind, LaunchSpec,
    guest_access::offer_socket,
    stream::{Frame, Message, broken},
};

pub(super) fn open(
    host: Arc<SharedHost>,
    launch: LaunchSpec,
    is_source: bool,
) -> Result<PathBuf, DriverError> {
    let serve = move |mut link| async move {
        let result = match is_source {
            true => send(&host, &launch, &mut link).await,
            false => receive(&host, &launch, &mut link).await,
        };
        let last = result.unwrap_or_else(|error| Message::Failed(error.message));
        let _ = Frame::Message(last).write(&mut link).await;
    };
    offer_socket(&std::env::temp_dir(), serve).map_err(broken)
}

fn offer() -> Message {
    Message::Offer("simulator".into())
}

async fn send(
    host: &SharedHost,
    launch: &LaunchSpec,
    link: &mut UnixStream,
) -> Result<Message, DriverError> {
    Frame::Message(offer()).write(link).await?;
    Message::Arrived.expect(link).await?;
    change(
        host,
        launch,
        |it| it == ObservedState::Running,
        ObservedState::Stopped(EndReason::HandedOver),
    )?;
    Ok(Message::HandedOver)
}

async fn receive(
    host: &SharedHost,
    launch: &LaunchSpec,
    link: &mut UnixStream,
) -> Result<Message, DriverError> {
    offer().expect(link).await?;
    change(
        host,
        launch,
        |it| matches!(it, ObservedState::Ready | ObservedState::Stopped(_)),
        ObservedState::Paused,
    )?;
    Ok(Message::Arrived)
}

fn change(
    host: &SharedHost,
    launch: &LaunchSpec,
    is_expected: impl Fn(ObservedState) -> bool,
    to: ObservedState,
) -> Result<(), DriverError> {
    let mut state = host.state.lock();
    let domain = state.domain(launch.vm)?;
    if !is_expected(domain.state) {
        return Err(DriverError::new(
            ErrorKind::Conflict,
            format!("the guest is {:?}", domain.state),
        ));
    }
    domain.state = to;
    if to == ObservedState::Paused {
        (domain.starts, domain.generation) = (domain.starts + 1, Some(launch.generation));
    }
    state.persist(launch.vm, Some(launch.fence));
    state.changes.iter().for_each(|changes| _ = changes.send(launch.vm));
    Ok(())
}
