//! Makes an image from a VM: its node takes a snapshot, copies the root disk, and deletes the snapshot.

use std::{sync::Arc, time::Duration};

use actors::{Capture, LocalHost};
use domain::{
    envelope::Command,
    id::{OperationId, VmId},
    image::{File, ImageCommand, VM_ORIGIN},
    name::Name,
    setting::Key,
    snapshot::SnapshotCommand,
    vm::Vm,
};
use futures_util::stream;
use proto::{convert, v1, v1::images_client::ImagesClient};
use tokio::{sync::watch, time::timeout};
use tonic::{Code, Request, Response, Status};

use crate::{
    api::{
        Api, Reply, auth, call,
        change::new_id,
        errors,
        relay::{HostLocation, NODE_TIMEOUT, PeerClient, refused},
        visible::{Accepted, losses_of_image},
    },
    clock::wall_ms,
};

pub(super) type Responses = proto::Messages<v1::CaptureImageResponse>;
type Progress = watch::Sender<Result<v1::CaptureImageResponse, Status>>;

const PROGRESS_INTERVAL: Duration = Duration::from_millis(500);
/// The cluster ends the snapshot's operation before this time is over.
const SNAPSHOT_TIMEOUT: Duration = Duration::from_secs(3_600);

fn failed(message: &str) -> Status {
    errors::status(Code::FailedPrecondition, message, "VM_STATE")
}

/// One capture, from the moment at which its snapshot is requested.
struct Job {
    api: Api,
    vm: Vm,
    host: Arc<LocalHost>,
    image: Name,
    snapshot: Name,
    has_content: bool,
}

impl Api {
    pub(super) async fn begin_capture(
        &self,
        request: Request<v1::CaptureImageRequest>,
    ) -> Reply<Responses> {
        let (metadata, _, message) = request.into_parts();
        let view = self.view(None).await?;
        let vm = view.vm(&message.project, &message.vm)?.clone();
        let image = convert::name("name", &message.name).map_err(errors::rejected)?;
        let has_content = view.check_capture(&vm, &image)?;
        let accepted = Accepted::read(&message.accept_losses);
        accepted
            .and_then(|accepted| accepted.ensure(&losses_of_image(&vm)))
            .map_err(errors::rejected)?;

        let instance = view
            .instance(&vm)
            .ok_or_else(|| failed("the VM has no disks yet; wait until it has a host"))?;
        let host = match self.locate_host(&view, instance.host, &metadata)? {
            HostLocation::Local(host) => host,
            HostLocation::Remote(node) => return forward(node, message).await,
        };
        let busy = |_| {
            Status::resource_exhausted("the VM's node is making two other images; try again later")
        };
        let permit = self.capture_permits.clone().try_acquire_owned().map_err(busy)?;
        self.record_access(Some(&vm), &format!("disk for image {image}"), &metadata).await?;

        let snapshot =
            convert::name("name", &format!("image-{}", wall_ms())).map_err(errors::rejected)?;
        let operation = self.request_snapshot(vm.id, &snapshot).await?;

        // The job needs the caller's rights, and its changes name this call in the audit trail.
        let job = Job { api: self.clone(), vm, host, image, snapshot, has_content };
        let (progress, reports) = watch::channel(Ok(v1::CaptureImageResponse::default()));
        let work = auth::scope(auth::caller()?, async move {
            job.run(operation, &progress).await;
            drop(permit);
        });
        let call =
            call::current().ok_or_else(|| Status::internal("the capture belongs to no call"))?;
        tokio::spawn(call.scope(work));
        Ok(Response::new(follow(reports)))
    }

    async fn request_snapshot(&self, vm: VmId, name: &Name) -> Result<OperationId, Status> {
        let operation = new_id();
        let take =
            SnapshotCommand::Create { vm, name: name.clone(), must_freeze: false, operation };
        let outcome = self.store.propose(None, Command::Snapshot(take)).await?;

        // Later views must have the operation.
        let freshness =
            v1::Freshness { min_revision: outcome.revision.as_u64(), ..Default::default() };
        self.view(Some(&freshness)).await.map(|_| operation)
    }
}

async fn forward(node: PeerClient, message: v1::CaptureImageRequest) -> Reply<Responses> {
    let (channel, request) = node.stream(message)?;
    let mut client = ImagesClient::new(channel);

    let timed_out = |_| Status::deadline_exceeded("the node that drives the host does not respond");
    let response = timeout(NODE_TIMEOUT, client.capture_image(request)).await.map_err(timed_out)?;
    let response = response.map_err(|status| refused(client::Error::Refused(Box::new(status))))?;
    Ok(Response::new(Box::pin(response.into_inner())))
}

/// Sends the newest progress at an interval, until the job has ended.
fn follow(reports: watch::Receiver<Result<v1::CaptureImageResponse, Status>>) -> Responses {
    Box::pin(stream::unfold(Some(reports), async |reports| {
        let reports = reports?;
        tokio::time::sleep(PROGRESS_INTERVAL).await;

        let has_ended = reports.has_changed().is_err();
        let report = reports.borrow().clone();
        let is_last = has_ended || !report.as_ref().is_ok_and(|it| it.image.is_empty());
        Some((report, (!is_last).then_some(reports)))
    }))
}

impl Job {
    async fn run(self, operation: OperationId, progress: &Progress) {
        let created = self.create_image(operation, progress).await;
        if let Err(status) = &created {
            tracing::warn!(vm = %self.vm.id, error = status.message(), "cannot make an image from the VM");
        }

        let delete = SnapshotCommand::Delete { vm: self.vm.id, name: self.snapshot.clone() };
        if let Err(status) = self.api.store.propose(None, Command::Snapshot(delete)).await {
            tracing::warn!(vm = %self.vm.id, name = %self.snapshot, error = status.message(), "cannot delete the snapshot of an image");
        }

        progress.send_modify(|report| {
            let last = report.clone().unwrap_or_default();
            *report = created.map(|image| v1::CaptureImageResponse { image, ..last });
        });
    }

    /// Returns the image's id.
    async fn create_image(
        &self,
        operation: OperationId,
        progress: &Progress,
    ) -> Result<String, Status> {
        let mut views = self.api.store.views()?;
        let has_ended = views.wait_for(|view| {
            view.vm_by_id(self.vm.id).is_none_or(|vm| vm.operation != Some(operation))
        });
        timeout(SNAPSHOT_TIMEOUT, has_ended)
            .await
            .map_err(|_| failed("the VM's snapshot was not taken in time"))?;

        let (file, disk_mib) = match self.has_content {
            true => self.copy_disk(progress).await.map(|(file, mib)| (Some(file), mib))?,
            false => (None, 0),
        };
        let create = ImageCommand::Create {
            image: new_id(),
            name: self.image.clone(),
            project: Some(self.vm.project.clone()),
            holder: file.is_some().then(|| self.api.store.node()),
            files: file.into_iter().collect(),
            disk_mib,
            origin: format!("{VM_ORIGIN}{}", self.vm.name),
            os: self.vm.spec.os,
        };
        Ok(v1::Outcome::from(self.api.store.propose(None, Command::Image(create)).await?).object)
    }

    async fn copy_disk(&self, progress: &Progress) -> Result<(File, u32), Status> {
        let view = self.api.view(None).await?;
        let row = view.snapshot(&self.vm, self.snapshot.as_str())?;
        let (_, launch) = view.readable(row, &self.api.images)?;
        let total_bytes = u64::from(view.disk_of_snapshot(&self.vm, row, "root")?.1) << 20;

        let capture = Capture {
            host: &self.host,
            launch: &launch,
            layer: row.layer,
            size_bytes: total_bytes,
            images: &self.api.images,
            program: &self.api.backup_program,
            full_percent: view.setting(Key::DiskFullPercent),
        };
        let report = |done_bytes| {
            _ = progress.send_replace(Ok(v1::CaptureImageResponse {
                done_bytes,
                total_bytes,
                image: String::new(),
            }));
        };
        capture.run(report).await.map_err(|error| failed(&error.message))
    }
}
