//! Guests' serial consoles and screens: logs, screenshots and connections.

use std::time::Duration;

use domain::host::Capability;
use futures_util::StreamExt;
use proto::{
    v1,
    v1::{consoles_server::Consoles, vms_client::VmsClient},
};
use tonic::{Request, Response, Status, Streaming};

use crate::api::{
    Api, Reply,
    line::{Port, Shown, guest},
    relay::{Driven, pass_on, within},
};

const BYTES_DEFAULT: u32 = 64 << 10;
const BYTES_MAX: u32 = 1 << 20;
/// Timeout for the stream's first message.
const FIRST_TIMEOUT: Duration = Duration::from_secs(10);

impl Api {
    pub(super) async fn console_log(
        &self,
        request: Request<v1::GetConsoleLogRequest>,
    ) -> Reply<v1::ConsoleLog> {
        let message = request.get_ref();
        let view = self.view(None).await?;
        let Some(instance) = view.instance(view.vm(&message.project, &message.vm)?) else {
            return Ok(Response::new(v1::ConsoleLog::default()));
        };
        let host = match self.driven(&view, instance.host, request.metadata())? {
            Driven::Here(host) => host,
            Driven::There(node) => {
                return pass_on!(node, VmsClient<_>, get_console_log, request);
            }
        };
        let bytes_max = match message.bytes_max {
            0 => BYTES_DEFAULT,
            bytes => bytes.min(BYTES_MAX),
        };
        let bytes_max = usize::try_from(bytes_max).unwrap_or(usize::MAX);
        let read = host.driver.console_log(instance.vm, message.offset, bytes_max);
        let (bytes, next_offset) = within(read).await?;
        let text = String::from_utf8_lossy(&bytes).into_owned();
        Ok(Response::new(v1::ConsoleLog { text, next_offset }))
    }

    pub(super) async fn picture(
        &self,
        request: Request<v1::GetPictureRequest>,
    ) -> Reply<v1::Picture> {
        let message = request.get_ref();
        let view = self.view(None).await?;
        let instance = guest(&view, &message.project, &message.vm, Capability::Screen)?;
        match self.driven(&view, instance.host, request.metadata())? {
            Driven::Here(host) => {
                let taken = async { host.driver.screen()?.picture(instance.vm).await };
                Ok(Response::new(v1::Picture { png: within(taken).await? }))
            }
            Driven::There(node) => pass_on!(node, VmsClient<_>, get_picture, request),
        }
    }

    /// Connects to the guest that the first message names.
    async fn attach(&self, port: Port, request: Request<Typed>) -> Reply<Shown> {
        let (metadata, _, mut typed) = request.into_parts();
        let none = || Status::invalid_argument("no VM was named");
        let first = tokio::time::timeout(FIRST_TIMEOUT, typed.message()).await;
        let first = first.map_err(|_| Status::deadline_exceeded("no VM was named"))??;
        // An unreadable message ends the input.
        let typed = typed.scan((), |(), message| std::future::ready(message.ok()));
        let shown = self.line(port, first.ok_or_else(none)?, typed, &metadata).await?;
        Ok(Response::new(shown))
    }
}

type Typed = Streaming<v1::AttachConsoleRequest>;

#[tonic::async_trait]
impl Consoles for Api {
    type AttachConsoleStream = Shown;
    type AttachScreenStream = Shown;

    async fn attach_console(&self, request: Request<Typed>) -> Reply<Shown> {
        self.attach(Port::Console, request).await
    }

    async fn attach_screen(&self, request: Request<Typed>) -> Reply<Shown> {
        self.attach(Port::Screen, request).await
    }
}
