//! Connections to guests' serial consoles and screens.
//!
//! The node that drives the guest's host connects to the guest. Any other node forwards to that one, so a connection
//! may pass through two nodes.

use std::{
    collections::BTreeMap,
    path::PathBuf,
    pin::{Pin, pin},
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use actors::LocalHost;
use domain::{host::Capability, id::VmId, instance::Instance};
use futures_util::{Stream, StreamExt, future::BoxFuture, stream};
use proto::{v1, v1::consoles_client::ConsolesClient};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::UnixStream,
    sync::mpsc,
};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Status, metadata::MetadataMap};

use super::{
    Api, auth, errors,
    relay::{Driven, NODE_TIMEOUT, Neighbour, refused, within},
    visible::Visible,
};

/// Interval between checks that the caller's credential is still valid.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// Most open connections through one node.
const LINES_MAX: usize = 256;
/// Chunks buffered in each direction. A full buffer blocks the sender.
const PIECES: usize = 16;

/// The guest device to connect to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Port {
    Console,
    Screen,
}

impl Port {
    pub(super) const ALL: [Port; 2] = [Port::Console, Port::Screen];

    /// The name in the API.
    pub(super) const fn as_str(self) -> &'static str {
        match self {
            Port::Console => "console",
            Port::Screen => "screen",
        }
    }

    pub(super) const fn capability(self) -> Capability {
        match self {
            Port::Console => Capability::Console,
            Port::Screen => Capability::Screen,
        }
    }

    /// Most connections to this port of one guest. A serial console would mix the input of several users.
    const fn lines_max(self) -> usize {
        match self {
            Port::Console => 1,
            Port::Screen => 8,
        }
    }

    async fn socket(self, host: Arc<LocalHost>, vm: VmId) -> Result<PathBuf, Status> {
        within(async {
            match self {
                Port::Console => host.driver.console()?.console_socket(vm).await,
                Port::Screen => host.driver.screen()?.screen_socket(vm).await,
            }
        })
        .await
    }
}

/// Open connections through this node, by VM and port.
#[derive(Clone, Default)]
pub(crate) struct Lines(Arc<Mutex<BTreeMap<(VmId, Port), usize>>>);

/// A permit for one connection; released when dropped.
struct Place {
    lines: Lines,
    leads_to: (VmId, Port),
}

impl Lines {
    fn take(&self, vm: VmId, port: Port) -> Result<Place, Status> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let (total, here) = (all.values().sum::<usize>(), all.get(&(vm, port)).copied());
        let here = here.unwrap_or_default();
        if here >= port.lines_max() {
            return Err(Status::failed_precondition(match port {
                Port::Console => "another client is attached to the console",
                Port::Screen => "too many clients are connected to the screen",
            }));
        }
        if total >= LINES_MAX {
            let message = "this node has too many console and screen connections; try another node";
            return Err(Status::resource_exhausted(message));
        }
        all.insert((vm, port), here + 1);
        Ok(Place { lines: self.clone(), leads_to: (vm, port) })
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        let mut all = self.lines.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(count) = all.get_mut(&self.leads_to) {
            *count -= 1;
            if *count == 0 {
                all.remove(&self.leads_to);
            }
        }
    }
}

/// The guest's output. The stream ends when the guest does.
pub(super) type Shown =
    Pin<Box<dyn Stream<Item = Result<v1::AttachConsoleResponse, Status>> + Send>>;
type Answers = mpsc::Sender<Result<v1::AttachConsoleResponse, Status>>;

/// Returns a VM's instance, if its host's driver has this capability.
pub(super) fn guest<'a>(
    seen: &'a Visible,
    project: &str,
    vm: &str,
    capability: Capability,
) -> Result<&'a Instance, Status> {
    let off = || errors::status(Code::FailedPrecondition, "the VM is not running", "NOT_RUNNING");
    let instance = seen.instance(seen.vm(project, vm)?).ok_or_else(off)?;
    seen.expect(instance, capability)?;
    Ok(instance)
}

impl Api {
    /// Connects the caller to the guest that `first` names. The future is boxed because the compiler cannot otherwise
    /// prove that it is `Send`.
    pub(super) fn line<'a>(
        &'a self,
        port: Port,
        first: v1::AttachConsoleRequest,
        typed: impl Stream<Item = v1::AttachConsoleRequest> + Send + 'static,
        metadata: &'a MetadataMap,
    ) -> BoxFuture<'a, Result<Shown, Status>> {
        Box::pin(async move {
            let view = self.view(None).await?;
            let instance = guest(&view, &first.project, &first.vm, port.capability())?;
            let driven = self.driven(&view, instance.host, metadata)?;
            let place = self.lines.take(instance.vm, port)?;
            let host = match driven {
                Driven::Here(host) => host,
                Driven::There(node) => return through(node, port, first, typed, place).await,
            };
            let socket = port.socket(host, instance.vm).await?;
            let guest = UnixStream::connect(socket).await.map_err(|error| {
                let what = port.as_str();
                Status::failed_precondition(format!("the {what} cannot be reached: {error}"))
            })?;
            self.connect(guest, typed, place)
        })
    }

    /// Copies bytes between a guest and the caller, as long as the caller's credential is valid.
    fn connect(
        &self,
        guest: UnixStream,
        typed: impl Stream<Item = v1::AttachConsoleRequest> + Send + 'static,
        place: Place,
    ) -> Result<Shown, Status> {
        let caller = auth::caller()?;
        let (shown, answers) = mpsc::channel(PIECES);
        let gate = self.gate.clone();
        tokio::spawn(async move {
            let valid = async {
                while gate.expect_valid(&caller).is_ok() {
                    tokio::time::sleep(CHECK_INTERVAL).await;
                }
            };
            // Ends when the guest or the client disconnects, or the credential becomes invalid.
            let revoked = tokio::select! {
                () = carry(guest, typed, &shown) => false,
                () = valid => true,
                () = shown.closed() => false,
            };
            drop(place);
            if revoked {
                // Do not wait for a client that is not reading.
                let gone = errors::unauthenticated("the credential is not valid any more");
                let _ = shown.try_send(Err(gone));
            }
        });
        Ok(Box::pin(ReceiverStream::new(answers)))
    }
}

/// Forwards the connection to the node that drives the guest's host.
async fn through(
    node: Neighbour,
    port: Port,
    first: v1::AttachConsoleRequest,
    typed: impl Stream<Item = v1::AttachConsoleRequest> + Send + 'static,
    place: Place,
) -> Result<Shown, Status> {
    let first = stream::once(std::future::ready(first));
    let (channel, request) = node.stream(first.chain(typed))?;
    let mut client = ConsolesClient::new(channel);
    let asked = async {
        match port {
            Port::Console => client.attach_console(request).await,
            Port::Screen => client.attach_screen(request).await,
        }
    };
    let late = |_| Status::deadline_exceeded("the node that drives the host does not respond");
    let shown = tokio::time::timeout(NODE_TIMEOUT, asked).await.map_err(late)?;
    let shown = shown.map_err(|status| refused(client::Error::Refused(Box::new(status))))?;
    Ok(Box::pin(shown.into_inner().inspect(move |_| {
        // The stream owns the permit.
        let _ = &place;
    })))
}

/// Copies input to the guest and output to the client, until either side disconnects.
async fn carry(
    guest: UnixStream,
    typed: impl Stream<Item = v1::AttachConsoleRequest>,
    shown: &Answers,
) {
    let (mut from, mut to) = guest.into_split();
    let mut typed = pin!(typed);
    let show = async {
        let mut data = Vec::new();
        loop {
            let answer = v1::AttachConsoleResponse { data: std::mem::take(&mut data) };
            if shown.send(Ok(answer)).await.is_err() {
                return;
            }
            data.reserve(16 << 10);
            if !from.read_buf(&mut data).await.is_ok_and(|count| count > 0) {
                return;
            }
        }
    };
    let carry = async {
        while let Some(message) = typed.next().await {
            if to.write_all(&message.data).await.is_err() {
                return;
            }
        }
        // The input has ended, but the client still wants the output.
        std::future::pending::<()>().await;
    };
    tokio::select! {
        () = show => {}
        () = carry => {}
    }
}
