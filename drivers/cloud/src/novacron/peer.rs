//! Another cluster as the target of a remote migration, as a standby site, or as a witness.

mod locks;

pub use domain::remote::PeerVm;

use std::{collections::BTreeMap, path::PathBuf, time::Duration};

use client::{
    Client, Error, Upload,
    v1::{
        self, consoles_client::ConsolesClient, images_client::ImagesClient,
        remote_migrations_client::RemoteMigrationsClient, standbys_client::StandbysClient,
    },
};
use domain::{
    Fence,
    id::{Digest, VmId},
    image::{File, Image},
    limit,
    name::Name,
    remote::{Order, Term},
    standby::Plan,
    vm::Phase,
};
use drivers::{Blocks, DriverError, Part};
use futures_util::{
    FutureExt, StreamExt,
    stream::{self, BoxStream},
};

use super::{CONTACT_TIMEOUT, access, image::remote_name};
use crate::Credentials;

/// The reasons of refusals that end by themselves.
const TRANSIENT_REASONS: [&str; 8] = [
    "VM_BUSY",
    "QUEUE_FULL",
    "RATE_LIMITED",
    "NOT_FRESH",
    "NOT_RUNNING",
    "HOST_UNREACHABLE",
    "HOST_SILENT",
    "FENCED",
];

/// A project of another cluster.
#[derive(Clone)]
pub struct PeerCluster {
    client: Client,
    project: String,
}

/// A failed call to another cluster, with the message for users.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PeerError {
    /// The outcome is unknown, and a retry can succeed.
    Transient(String),
    /// The call has not taken effect, and a retry would fail too.
    Refused(String),
}

impl From<Error> for PeerError {
    fn from(error: Error) -> PeerError {
        if !matches!(error, Error::Refused(_)) {
            return PeerError::Transient(error.to_string());
        }

        let others = error.violations().into_iter().skip(1);
        let text =
            others.fold(error.to_string(), |text, (field, it)| format!("{text}; {field}: {it}"));
        let reason = error.reason();
        match reason.is_empty() || TRANSIENT_REASONS.contains(&reason.as_str()) {
            true => PeerError::Transient(text),
            false => PeerError::Refused(text),
        }
    }
}

/// Turns `NOT_FOUND` into `None`.
fn found<T>(response: Result<T, Error>) -> Result<Option<T>, PeerError> {
    match response {
        Err(error) if error.reason() == "NOT_FOUND" => Ok(None),
        response => Ok(Some(response?)),
    }
}

fn read_vm(vm: v1::IncomingVm) -> PeerVm {
    PeerVm {
        term: Term::from_u64(vm.term),
        phase: Phase::ALL.into_iter().find(|known| known.as_str() == vm.phase),
        active_in: vm.active_in.parse().ok(),
        is_idle: vm.idle,
        is_advancing: vm.advancing,
        snapshots: vm.snapshots.iter().filter_map(|id| Digest::from_hex(id)).collect(),
        receiving: Digest::from_hex(&vm.receiving).map(|id| (id, Fence::from_u64(vm.fence))),
        message: vm.message,
    }
}

impl PeerCluster {
    /// Prepares the connections to a provider of the kind `novacron`. `timeout` is that of each call.
    ///
    /// # Errors
    /// If the credentials are not those of an access file.
    pub fn open(
        credentials: &Credentials,
        endpoint: &str,
        project: &Name,
        timeout: Duration,
    ) -> Result<PeerCluster, DriverError> {
        let client = access::connect(credentials, endpoint)?.with_timeout(timeout);
        Ok(PeerCluster { client, project: project.to_string() })
    }

    /// Finds a node that responds, and learns the others from it.
    ///
    /// # Errors
    /// If none responds.
    pub async fn discover(&self) -> Result<(), PeerError> {
        Ok(self.client.discover(CONTACT_TIMEOUT).await.map(drop)?)
    }

    /// Returns the VM, if the project has it.
    ///
    /// # Errors
    /// If the cluster refuses or does not respond. The same holds for all other calls.
    pub async fn vm(&self, id: VmId) -> Result<Option<PeerVm>, PeerError> {
        let request =
            v1::GetIncomingVmRequest { project: self.project.clone(), vm: id.to_string() };
        let response = self.client.call(request, async |channel, request| {
            RemoteMigrationsClient::new(channel).get_incoming_vm(request).await
        });
        Ok(found(response.await)?.map(read_vm))
    }

    /// Returns at least those VMs that are active there too, or were taken over there in a later term.
    pub async fn check_terms(
        &self,
        terms: &[(VmId, Term)],
    ) -> Result<BTreeMap<VmId, PeerVm>, PeerError> {
        let mut vms = BTreeMap::new();
        for chunk in terms.chunks(limit::BATCH_MAX) {
            let request = v1::CheckTermsRequest {
                project: self.project.clone(),
                terms: chunk.iter().map(|(id, term)| (id.to_string(), term.as_u64())).collect(),
            };
            let response = self.client.call(request, async |channel, request| {
                RemoteMigrationsClient::new(channel).check_terms(request).await
            });
            let contested = response.await?.vms.into_iter();
            vms.extend(contested.filter_map(|(id, vm)| Some((id.parse().ok()?, read_vm(vm)))));
        }
        Ok(vms)
    }

    /// Sends an order. With `is_dry_run` the cluster only checks it.
    pub async fn order(
        &self,
        (vm, term): (VmId, Term),
        order: &Order,
        is_dry_run: bool,
    ) -> Result<(), PeerError> {
        let order =
            serde_json::to_string(order).map_err(|error| PeerError::Refused(error.to_string()))?;
        let request = v1::SendOrderRequest {
            mutation: Some(v1::Mutation { validate_only: is_dry_run, ..Default::default() }),
            project: self.project.clone(),
            vm: vm.to_string(),
            term: term.as_u64(),
            order,
            ..Default::default()
        };
        let response = self.client.call(request, async |channel, request| {
            RemoteMigrationsClient::new(channel).send_order(request).await
        });
        Ok(response.await.map(drop)?)
    }

    /// Sends the plan of a standby. With `is_dry_run` the cluster only checks it.
    pub async fn send_plan(&self, plan: &Plan, is_dry_run: bool) -> Result<(), PeerError> {
        let plan = serde_json::to_string(plan).map_err(|it| PeerError::Refused(it.to_string()))?;
        let mutation = Some(v1::Mutation { validate_only: is_dry_run, ..Default::default() });
        let request = v1::SendPlanRequest { mutation, project: self.project.clone(), plan };
        let response = self.client.call(request, async |channel, request| {
            StandbysClient::new(channel).send_plan(request).await
        });
        Ok(response.await.map(drop)?)
    }

    /// Writes blocks to the passive copy.
    pub async fn write(
        &self,
        (vm, fence): (VmId, Fence),
        part: Part,
        blocks: Blocks,
    ) -> Result<(), PeerError> {
        let extents = blocks.extents.iter();
        let extents = extents.map(|it| v1::BlockExtent {
            offset: it.offset,
            length: it.length,
            zero: it.is_zero,
        });
        let request = v1::WriteBlocksRequest {
            project: self.project.clone(),
            vm: vm.to_string(),
            fence: fence.as_u64(),
            part: part.to_string(),
            extents: extents.collect(),
            data: blocks.data,
            last: blocks.next.is_none(),
        };
        let response = self.client.call(request, async |channel, request| {
            RemoteMigrationsClient::new(channel).write_blocks(request).await
        });
        Ok(response.await.map(drop)?)
    }

    /// Connects to the driver of a copy that expects a live migration. Returns that driver's bytes.
    pub async fn open_stream(
        &self,
        vm: VmId,
        mut input: tokio::sync::mpsc::Receiver<Vec<u8>>,
    ) -> Result<BoxStream<'static, Vec<u8>>, PeerError> {
        let first = v1::AttachConsoleRequest {
            project: self.project.clone(),
            vm: vm.to_string(),
            data: Vec::new(),
        };
        let rest = stream::poll_fn(move |context| input.poll_recv(context))
            .map(|data| v1::AttachConsoleRequest { data, ..Default::default() });
        let (channel, request) =
            self.client.with_own_connections()?.stream(stream::iter([first]).chain(rest));
        let call =
            async move { ConsolesClient::new(channel).attach_migration(request).await }.boxed();
        let response = tokio::time::timeout(drivers::stream::TIMEOUT, call).await;
        let response =
            response.map_err(|_| PeerError::Transient("it does not respond".to_owned()))?;
        let output = response.map_err(|status| Error::Refused(Box::new(status)))?.into_inner();
        Ok(output
            .scan((), |(), message| std::future::ready(message.ok().map(|it| it.data)))
            .boxed())
    }

    /// Returns the name that the image has or gets there, and whether it exists. It keeps its name unless another
    /// image has that.
    pub async fn image_name(&self, image: &Image) -> Result<(Name, bool), PeerError> {
        let other = image.files.first().map(|file| remote_name(image.name.as_str(), file));
        let other = other.and_then(|name| Name::new(&name).ok());
        for name in [image.name.clone()].into_iter().chain(other) {
            let project = self.project.clone();
            let request = v1::GetImageRequest { image: name.to_string(), freshness: None, project };
            let response = self.client.call(request, async |channel, request| {
                ImagesClient::new(channel).get_image(request).await
            });
            let Some(there) = found(response.await)? else { return Ok((name, false)) };
            let has = |file: &File| there.files.contains(&image_file(file));
            if there.files.len() == image.files.len() && image.files.iter().all(has) {
                return Ok((name, true));
            }
        }
        Err(PeerError::Refused(format!("its image {} has other files; delete it", image.name)))
    }

    /// Creates the image under `name`. `path_of` returns where this node has a file.
    pub async fn upload_image(
        &self,
        image: &Image,
        name: &Name,
        path_of: impl Fn(Digest) -> PathBuf,
    ) -> Result<(), PeerError> {
        let upload = |file: &File| Upload {
            path: path_of(file.sha256),
            sha256: file.sha256.to_string(),
            size_bytes: file.size_bytes,
        };
        let uploads: Vec<_> = image.files.iter().map(upload).collect();
        let holder = match uploads.is_empty() {
            true => String::new(),
            false => self.client.upload(&uploads, |_| ()).await?,
        };
        let request = v1::CreateImageRequest {
            mutation: self.client.new_mutation().await?,
            name: name.to_string(),
            files: image.files.iter().map(image_file).collect(),
            origin: format!("image {} of another cluster", image.name),
            holder,
            project: self.project.clone(),
            os: String::new(),
        };
        let response = self.client.call(request, async |channel, request| {
            ImagesClient::new(channel).create_image(request).await
        });
        match response.await {
            // Another migration has uploaded it meanwhile.
            Err(error) if error.reason() == "NAME_TAKEN" => Ok(()),
            response => Ok(response.map(drop)?),
        }
    }
}

pub(super) fn image_file(file: &File) -> v1::ImageFile {
    v1::ImageFile {
        part: file.kind.as_str().to_owned(),
        sha256: file.sha256.to_string(),
        size_bytes: file.size_bytes,
    }
}
