//! The gRPC server of the driver protocol, run by the driver's process.

use std::{pin::Pin, sync::Arc};

use domain::{
    Fence,
    disk::Layer,
    id::VmId,
    instance::Awaited,
    vm::{DiskLimits, RateLimits},
};
use futures_util::{Stream, StreamExt};
use proto::driver::{self as pb, driver_server::Driver as Service};
use tokio_stream::wrappers::BroadcastStream;
use tonic::{Request, Response, Status};

use super::{
    PROTOCOL,
    backup::{parse_disk, write_restore_files, write_snapshot_files},
    foreign::write_adoptable,
    guest_access::write_ssh_socket,
    hardware::{write_cpus, write_devices},
    host::{write_bridges, write_inventory, write_usage},
    listing::{read_listed, read_pool, write_inspected, write_listed},
    parse_vm, path_text, protocol_error, read_launch, read_outgoing,
    storage::{read_copy_task, read_files, read_owner, write_orphan, write_progress, write_space},
    transfer::{read_transfer, serve_read, serve_stream, serve_write},
    write_observation,
};
use crate::{DiskKey, Driver, DriverError, ForeignVm, ReleaseRequest, health::CheckResult};

pub(super) struct DriverService(pub(super) Arc<dyn Driver>);

type Reply<T> = Result<Response<T>, Status>;

fn done(result: Result<(), DriverError>) -> Reply<pb::Done> {
    result?;
    Ok(Response::new(pb::Done {}))
}

fn vm_and_fence(call: &pb::Call) -> Result<(VmId, Fence), Status> {
    Ok((parse_vm(&call.vm)?, Fence::from_u64(call.fence)))
}

#[tonic::async_trait]
impl Service for DriverService {
    async fn handshake(
        &self,
        request: Request<pb::HandshakeRequest>,
    ) -> Reply<pb::HandshakeResponse> {
        let version = request.into_inner().protocol;
        if version != PROTOCOL {
            let message = format!("the node speaks driver protocol {version}, not {PROTOCOL}");
            return Err(Status::failed_precondition(message));
        }
        Ok(Response::new(pb::HandshakeResponse { protocol: PROTOCOL }))
    }

    async fn get_inventory(&self, _: Request<pb::InventoryRequest>) -> Reply<pb::Inventory> {
        let inventory = self.0.inventory().await?;
        let lacks = self.0.lacks().await?;
        Ok(Response::new(write_inventory(inventory, &lacks)))
    }

    async fn observe(&self, request: Request<pb::ObserveRequest>) -> Reply<pb::Observation> {
        let id = parse_vm(&request.into_inner().vm)?;
        let seen = self.0.observe(id).await?;
        Ok(Response::new(write_observation(&seen)))
    }

    async fn observe_all(&self, _: Request<pb::ObserveAllRequest>) -> Reply<pb::Observations> {
        let seen = self.0.observe_all().await?;
        let unseen = seen.errors.into_iter().map(|(vm, error)| {
            let kind = error.kind.as_str().to_owned();
            pb::Unseen { vm: vm.to_string(), kind, message: error.message }
        });
        let bodies = seen.instances.iter().map(write_observation).collect();
        let problems = seen.problems.into_iter().map(|problem| pb::Problem {
            vm: problem.vm.map(|vm| vm.to_string()).unwrap_or_default(),
            activity: problem.activity,
            error: problem.error,
        });
        let (unseen, problems) = (unseen.collect(), problems.collect());
        Ok(Response::new(pb::Observations { bodies, unseen, problems }))
    }

    async fn count_layers(&self, request: Request<pb::ObserveRequest>) -> Reply<pb::LayerCount> {
        let layers = self.0.layers(parse_vm(&request.get_ref().vm)?).await?;
        Ok(Response::new(pb::LayerCount { layers }))
    }

    async fn prepare(&self, request: Request<pb::Order>) -> Reply<pb::Done> {
        done(self.0.prepare(&read_launch(request.get_ref())?).await)
    }

    async fn start(&self, request: Request<pb::Order>) -> Reply<pb::Done> {
        done(self.0.start(&read_launch(request.get_ref())?).await)
    }

    async fn get_awaited(&self, request: Request<pb::AwaitedRequest>) -> Reply<pb::Awaited> {
        let awaited = self.0.awaited(parse_vm(&request.get_ref().vm)?).await?;
        let Awaited { reason, done_bytes, total_bytes } = awaited.unwrap_or_default();
        Ok(Response::new(pb::Awaited { reason, done_bytes, total_bytes }))
    }

    async fn receive(&self, request: Request<pb::Order>) -> Reply<pb::Landing> {
        let launch = read_launch(request.get_ref())?;
        let endpoint = self.0.migration()?.receive(&launch).await?;
        let (address, definition) = (endpoint.address, endpoint.definition);
        Ok(Response::new(pb::Landing { address, definition }))
    }

    async fn send(&self, request: Request<pb::Departure>) -> Reply<pb::Done> {
        let outgoing = read_outgoing(request.into_inner())?;
        done(self.0.migration()?.send(&outgoing).await)
    }

    async fn abort(&self, request: Request<pb::Call>) -> Reply<pb::Done> {
        let (id, fence) = vm_and_fence(request.get_ref())?;
        done(self.0.migration()?.abort(id, fence).await)
    }

    async fn get_progress(&self, request: Request<pb::ProgressRequest>) -> Reply<pb::Progress> {
        let id = parse_vm(&request.get_ref().vm)?;
        let seen = self.0.migration()?.progress(id).await?;
        Ok(Response::new(write_progress(seen)))
    }

    async fn get_answer(&self, request: Request<pb::AnswerRequest>) -> Reply<pb::Answer> {
        let id = parse_vm(&request.get_ref().vm)?;
        let ping = self.0.migration()?.ping_agent(id).await?;
        let (has_agent, answers) = (ping.is_some(), ping.unwrap_or_default());
        Ok(Response::new(pb::Answer { has_agent, answers }))
    }

    async fn shutdown(&self, request: Request<pb::Call>) -> Reply<pb::Done> {
        let (id, fence) = vm_and_fence(request.get_ref())?;
        done(self.0.shutdown(id, fence).await)
    }

    async fn kill(&self, request: Request<pb::Call>) -> Reply<pb::Done> {
        let (id, fence) = vm_and_fence(request.get_ref())?;
        done(self.0.kill(id, fence).await)
    }

    async fn reboot(&self, request: Request<pb::Call>) -> Reply<pb::Done> {
        let (id, fence) = vm_and_fence(request.get_ref())?;
        done(self.0.reboot(id, fence).await)
    }

    async fn pause(&self, request: Request<pb::Call>) -> Reply<pb::Done> {
        let (id, fence) = vm_and_fence(request.get_ref())?;
        done(self.0.pausing()?.pause(id, fence).await)
    }

    async fn resume(&self, request: Request<pb::Resumption>) -> Reply<pb::Done> {
        let pb::Resumption { vm, fence, lease } = request.into_inner();
        let (id, fence) = vm_and_fence(&pb::Call { vm, fence })?;
        done(self.0.resume(id, fence, Fence::from_u64(lease)).await)
    }

    async fn release(&self, request: Request<pb::Call>) -> Reply<pb::Done> {
        let (id, fence) = vm_and_fence(request.get_ref())?;
        done(self.0.release(id, fence).await)
    }

    async fn set_aside(&self, request: Request<pb::Aside>) -> Reply<pb::Done> {
        let pb::Aside { vm: id, fence, project, name, why: reason } = request.into_inner();
        let vm = parse_vm(&id)?;
        let release = ReleaseRequest { vm, project, name, reason };
        done(self.0.release_keep_disks(&release, Fence::from_u64(fence)).await)
    }

    async fn list_orphans(&self, request: Request<pb::OrphansRequest>) -> Reply<pb::Orphans> {
        let placed =
            request.get_ref().placed.iter().map(|id| parse_vm(id)).collect::<Result<_, _>>()?;
        let orphans = self.0.orphans(&placed).await?;
        let orphans = orphans.into_iter().map(write_orphan).collect();
        Ok(Response::new(pb::Orphans { orphans }))
    }

    async fn delete_orphan(&self, request: Request<pb::DeleteOrphanRequest>) -> Reply<pb::Done> {
        done(self.0.delete_orphan(&request.get_ref().id).await)
    }

    async fn list_copies(
        &self,
        request: Request<pb::ListCopiesRequest>,
    ) -> Reply<pb::ListedCopies> {
        let pool = read_pool(request.get_ref())?;
        let copies = self.0.listing()?.list_copies(pool.as_ref()).await?;
        Ok(Response::new(pb::ListedCopies { copies: copies.iter().map(write_listed).collect() }))
    }

    async fn inspect_copy(&self, request: Request<pb::ListedCopy>) -> Reply<pb::InspectedCopy> {
        let copy = read_listed(request.into_inner())?;
        Ok(Response::new(write_inspected(&self.0.listing()?.inspect_copy(&copy).await?)))
    }

    async fn assign_copy(&self, request: Request<pb::AssignCopyRequest>) -> Reply<pb::Done> {
        let pb::AssignCopyRequest { from, to } = request.into_inner();
        let copy = read_listed(from.unwrap_or_default())?;
        let owner = read_files(&to.unwrap_or_default())?.owner;
        done(self.0.listing()?.assign_copy(&copy, owner).await)
    }

    async fn own(&self, request: Request<pb::Owner>) -> Reply<pb::Done> {
        let owner = read_owner(request.get_ref())?;
        done(self.0.set_owner(&owner).await)
    }

    async fn get_pools(&self, _: Request<pb::PoolsRequest>) -> Reply<pb::Pools> {
        let pools = self.0.pools().await?;
        let pools = pools.iter().map(|(name, id)| (name.to_string(), id.to_string())).collect();
        Ok(Response::new(pb::Pools { pools }))
    }

    async fn get_space(&self, _: Request<pb::SpaceRequest>) -> Reply<pb::Space> {
        let space = self.0.space().await?;
        Ok(Response::new(write_space(&space)))
    }

    async fn discard(&self, request: Request<pb::DiscardRequest>) -> Reply<pb::Done> {
        let request = request.into_inner();
        let id = parse_vm(&request.vm)?;
        let pool = domain::name::Name::new(&request.pool).map_err(protocol_error)?;
        let identity = request.identity.parse().map_err(protocol_error)?;
        done(self.0.discard(id, Fence::from_u64(request.fence), &pool, identity).await)
    }

    async fn reconfigure(&self, request: Request<pb::Order>) -> Reply<pb::Done> {
        let launch = read_launch(request.get_ref())?;
        done(self.0.reconfiguring()?.reconfigure(&launch).await)
    }

    async fn remove_volume(&self, request: Request<pb::VolumeFiles>) -> Reply<pb::Done> {
        let files = read_files(request.get_ref())?;
        done(self.0.reconfiguring()?.remove_volume(&files).await)
    }

    async fn copy_volume(&self, request: Request<pb::CopyVolumeRequest>) -> Reply<pb::Progress> {
        let task = read_copy_task(request.get_ref())?;
        let launch = request.get_ref().order.as_ref().map(read_launch).transpose()?;
        let driver = self.0.reconfiguring()?;
        let seen = driver.copy_volume(&task, launch.as_ref()).await?;
        Ok(Response::new(write_progress(seen)))
    }

    type ChangesStream = Pin<Box<dyn Stream<Item = Result<pb::Change, Status>> + Send>>;

    async fn changes(&self, _: Request<pb::ChangesRequest>) -> Reply<Self::ChangesStream> {
        // A subscriber that lags misses changes, but observes all instances anyway.
        let changes = BroadcastStream::new(self.0.changes()).filter_map(|change| async move {
            change.ok().map(|vm| Ok(pb::Change { vm: vm.to_string() }))
        });
        Ok(Response::new(Box::pin(changes)))
    }

    async fn get_console_log(
        &self,
        request: Request<pb::ConsoleLogRequest>,
    ) -> Reply<pb::ConsoleLog> {
        let request = request.into_inner();
        let id = parse_vm(&request.vm)?;
        let bytes_max = usize::try_from(request.bytes_max).unwrap_or(usize::MAX);
        let read = self.0.console_log(id, request.offset, bytes_max).await;
        let (data, next_offset) = read?;
        Ok(Response::new(pb::ConsoleLog { data: data.into(), next_offset }))
    }

    async fn get_console_socket(
        &self,
        request: Request<pb::ConsoleSocketRequest>,
    ) -> Reply<pb::ConsoleSocket> {
        let id = parse_vm(&request.get_ref().vm)?;
        let path = self.0.console()?.console_socket(id).await?;
        Ok(Response::new(pb::ConsoleSocket { path: path_text(&path) }))
    }

    async fn get_screen_socket(
        &self,
        request: Request<pb::ScreenSocketRequest>,
    ) -> Reply<pb::ScreenSocket> {
        let id = parse_vm(&request.get_ref().vm)?;
        let path = self.0.screen()?.screen_socket(id).await?;
        Ok(Response::new(pb::ScreenSocket { path: path_text(&path) }))
    }

    async fn get_picture(&self, request: Request<pb::PictureRequest>) -> Reply<pb::Picture> {
        let id = parse_vm(&request.get_ref().vm)?;
        let png = self.0.screen()?.screenshot(id).await?;
        Ok(Response::new(pb::Picture { png: png.into() }))
    }

    async fn get_usage(&self, request: Request<pb::UsageRequest>) -> Reply<pb::Usage> {
        let id = parse_vm(&request.get_ref().vm)?;
        let usage = self.0.usage(id).await?;
        Ok(Response::new(write_usage(&usage)))
    }

    async fn get_cpus(&self, _: Request<pb::CpusRequest>) -> Reply<pb::Cpus> {
        Ok(Response::new(write_cpus(self.0.cpus().await?)))
    }

    async fn list_devices(&self, request: Request<pb::DevicesRequest>) -> Reply<pb::Devices> {
        Ok(Response::new(write_devices(self.0.devices(request.get_ref().all).await?)))
    }

    async fn set_rate_limits(&self, request: Request<pb::RateLimitsRequest>) -> Reply<pb::Done> {
        let request = request.into_inner();
        let vm = parse_vm(&request.vm)?;

        let disks =
            DiskLimits { iops: request.disk_iops, bandwidth_mib_s: request.disk_mib_per_second };
        let mut limits = RateLimits { disks, ..RateLimits::default() };
        for (mac, mbit) in request.nics_mbit {
            limits.nics_mbit.insert(mac.parse().map_err(protocol_error)?, mbit);
        }

        done(self.0.set_rate_limits(vm, Fence::from_u64(request.fence), &limits).await)
    }

    async fn mark_cleaned(&self, request: Request<pb::MarkCleanedRequest>) -> Reply<pb::Done> {
        done(self.0.mark_cleaned(&request.get_ref().address).await)
    }

    async fn get_addresses(&self, request: Request<pb::AddressesRequest>) -> Reply<pb::Addresses> {
        let id = parse_vm(&request.get_ref().vm)?;
        let found = self.0.addresses(id).await?;
        let addresses = found.iter().map(ToString::to_string).collect();
        Ok(Response::new(pb::Addresses { addresses }))
    }

    async fn list_foreign(&self, _: Request<pb::ForeignRequest>) -> Reply<pb::Foreigners> {
        let domains = self.0.foreign().await?.into_iter();
        let domains = domains.map(|ForeignVm { name, uuid, running, .. }| pb::Foreign {
            name,
            uuid,
            running,
        });
        Ok(Response::new(pb::Foreigners { domains: domains.collect() }))
    }

    async fn get_adoptable(&self, request: Request<pb::AdoptableRequest>) -> Reply<pb::Adoptable> {
        let found = self.0.adoptable(&request.get_ref().domain).await;
        Ok(Response::new(write_adoptable(found?)))
    }

    async fn get_snapshot_files(
        &self,
        request: Request<pb::SnapshotFilesRequest>,
    ) -> Reply<pb::SnapshotFiles> {
        let pb::SnapshotFilesRequest { order, snapshot, since } = request.into_inner();
        let launch = read_launch(&order.unwrap_or_default())?;
        let (snapshot, since) = (Layer::from_u64(snapshot), since.map(Layer::from_u64));
        let files = self.0.backup()?.snapshot_files(&launch, snapshot, since).await?;
        Ok(Response::new(write_snapshot_files(&files)))
    }

    async fn get_restore_files(
        &self,
        request: Request<pb::RestoreFilesRequest>,
    ) -> Reply<pb::RestoreFiles> {
        let pb::RestoreFilesRequest { order, disks } = request.into_inner();
        let launch = read_launch(&order.unwrap_or_default())?;
        let disks = disks.iter().map(|disk| parse_disk(disk)).collect::<Result<Vec<_>, _>>()?;
        let files = self.0.backup()?.restore_files(&launch, &disks).await?;
        Ok(Response::new(write_restore_files(&files)))
    }

    async fn release_retaining(&self, request: Request<pb::Call>) -> Reply<pb::Done> {
        let (id, fence) = vm_and_fence(request.get_ref())?;
        done(self.0.undelete()?.release_retaining(id, fence).await)
    }

    async fn check_layers(&self, request: Request<pb::Order>) -> Reply<pb::Done> {
        done(self.0.transfers()?.check_layers(&read_launch(request.get_ref())?).await)
    }

    async fn read_changes(&self, request: Request<pb::Transfer>) -> Reply<pb::TransferData> {
        let (launch, transfer, cursor) = read_transfer(request.into_inner())?;
        let chunk = self.0.transfers()?.read_changes(&launch, transfer, cursor.into()).await?;
        Ok(Response::new(pb::TransferData { data: Some(chunk) }))
    }

    async fn write_changes(&self, request: Request<pb::Transfer>) -> Reply<pb::TransferData> {
        let (launch, transfer, chunk) = read_transfer(request.into_inner())?;
        let cursor = self.0.transfers()?.write_changes(&launch, transfer, chunk).await?;
        Ok(Response::new(pb::TransferData { data: cursor.map(Into::into) }))
    }

    async fn read_blocks(&self, request: Request<pb::ReadBlocksRequest>) -> Reply<pb::Blocks> {
        Ok(Response::new(serve_read(self.0.transfers()?, request.into_inner()).await?))
    }

    async fn write_blocks(&self, request: Request<pb::WriteBlocksRequest>) -> Reply<pb::Done> {
        done(serve_write(self.0.transfers()?, request.into_inner()).await)
    }

    async fn open_stream(
        &self,
        request: Request<pb::OpenStreamRequest>,
    ) -> Reply<pb::StreamSocket> {
        Ok(Response::new(serve_stream(self.0.transfers()?, request.into_inner()).await?))
    }

    async fn remove_replica(&self, request: Request<pb::RemoveReplicaRequest>) -> Reply<pb::Done> {
        let pb::RemoveReplicaRequest { vm, replica } = request.into_inner();
        done(self.0.transfers()?.remove_replica(parse_vm(&vm)?, replica).await)
    }

    async fn release_volume(&self, request: Request<pb::ReleaseVolumeRequest>) -> Reply<pb::Done> {
        done(super::transfer::serve_release(self.0.transfers()?, request.into_inner()).await)
    }

    async fn get_bridges(&self, _: Request<pb::BridgesRequest>) -> Reply<pb::Bridges> {
        Ok(Response::new(write_bridges(self.0.bridges().await?)))
    }

    async fn get_ssh_socket(&self, request: Request<pb::SshSocketRequest>) -> Reply<pb::SshSocket> {
        let id = parse_vm(&request.get_ref().vm)?;
        Ok(Response::new(write_ssh_socket(self.0.guest_access()?.ssh_socket(id).await?)))
    }

    async fn check_health(&self, request: Request<pb::HealthRequest>) -> Reply<pb::HealthResult> {
        let pb::HealthRequest { vm, check } = request.into_inner();
        let (id, check) = (parse_vm(&vm)?, check.parse().map_err(protocol_error)?);
        Ok(Response::new(match self.0.check_health(id, &check).await? {
            CheckResult::Passed => pb::HealthResult { passed: true, problem: String::new() },
            CheckResult::Failed(problem) => pb::HealthResult { passed: false, problem },
        }))
    }

    async fn call_agent(&self, request: Request<pb::AgentRequest>) -> Reply<pb::AgentResponse> {
        let pb::AgentRequest { vm, action } = request.into_inner();
        let id = parse_vm(&vm)?;
        let action = action.ok_or_else(|| protocol_error("the request has no known action"))?;
        let result = self.0.guest_access()?.call_agent(id, action).await?;
        Ok(Response::new(pb::AgentResponse { result: Some(result) }))
    }

    async fn add_key(&self, request: Request<pb::DiskKey>) -> Reply<pb::Done> {
        let pb::DiskKey { id, key } = request.into_inner();
        self.0.encryption()?.add_key(id.parse().map_err(protocol_error)?, DiskKey::new(key));
        done(Ok(()))
    }
}
