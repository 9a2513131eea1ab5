//! Guests' serial consoles, screens and SSH servers: logs, screenshots and connections.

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
    guest_connection::{GuestOutput, GuestPort, find_instance},
    relay::{HostLocation, call_driver, forward},
};

const BYTES_DEFAULT: u32 = 64 << 10;
const BYTES_MAX: u32 = 1 << 20;
/// Timeout for the stream's first message.
const FIRST_MESSAGE_TIMEOUT: Duration = Duration::from_secs(10);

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
        self.record_access(view.vm_by_id(instance.vm), "console log", request.metadata()).await?;
        let host = match self.locate_host(&view, instance.host, request.metadata())? {
            HostLocation::Local(host) => host,
            HostLocation::Remote(node) => {
                return forward!(node, VmsClient, get_console_log, request);
            }
        };
        let bytes_max = match message.bytes_max {
            0 => BYTES_DEFAULT,
            bytes => bytes.min(BYTES_MAX),
        };
        let bytes_max = usize::try_from(bytes_max).unwrap_or(usize::MAX);
        let read = host.driver.console_log(instance.vm, message.offset, bytes_max);
        let (bytes, next_offset) = call_driver(read).await?;
        let text = String::from_utf8_lossy(&bytes).into_owned();
        Ok(Response::new(v1::ConsoleLog { text, next_offset }))
    }

    pub(super) async fn take_screenshot(
        &self,
        request: Request<v1::GetPictureRequest>,
    ) -> Reply<v1::Picture> {
        let message = request.get_ref();
        let view = self.view(None).await?;
        let instance = find_instance(&view, &message.project, &message.vm, Capability::Screen)?;
        self.record_access(view.vm_by_id(instance.vm), "screenshot", request.metadata()).await?;
        match self.locate_host(&view, instance.host, request.metadata())? {
            HostLocation::Local(host) => {
                let screenshot = async { host.driver.screen()?.screenshot(instance.vm).await };
                Ok(Response::new(v1::Picture { png: call_driver(screenshot).await? }))
            }
            HostLocation::Remote(node) => forward!(node, VmsClient, get_picture, request),
        }
    }

    /// Connects to the guest that the first message names.
    async fn attach(&self, port: GuestPort, request: Request<GuestInput>) -> Reply<GuestOutput> {
        let (metadata, _, mut input) = request.into_parts();
        let missing = || Status::invalid_argument("no VM was named");
        let first = tokio::time::timeout(FIRST_MESSAGE_TIMEOUT, input.message()).await;
        let first = first.map_err(|_| Status::deadline_exceeded("no VM was named"))??;
        // An unreadable message ends the input.
        let input = input.scan((), |(), message| std::future::ready(message.ok()));
        let output =
            self.open_connection(port, first.ok_or_else(missing)?, input, &metadata).await?;
        Ok(Response::new(output))
    }
}

type GuestInput = Streaming<v1::AttachConsoleRequest>;

impl Consoles for Api {
    async fn attach_console(&self, request: Request<GuestInput>) -> Reply<GuestOutput> {
        self.attach(GuestPort::Console, request).await
    }

    async fn attach_screen(&self, request: Request<GuestInput>) -> Reply<GuestOutput> {
        self.attach(GuestPort::Screen, request).await
    }

    async fn attach_ssh(&self, request: Request<GuestInput>) -> Reply<GuestOutput> {
        self.attach(GuestPort::Ssh, request).await
    }

    async fn attach_migration(&self, request: Request<GuestInput>) -> Reply<GuestOutput> {
        self.attach(GuestPort::Migration, request).await
    }
}
