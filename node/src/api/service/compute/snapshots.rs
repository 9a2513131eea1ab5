//! Snapshots of VMs.

use domain::{
    envelope::Command,
    id::{OperationId, VmId},
    name::Name,
    snapshot::SnapshotCommand,
};
use drivers::{Blocks, Extent, Part};
use proto::{
    convert, v1,
    v1::{snapshots_client::SnapshotsClient, snapshots_server::Snapshots},
};
use tonic::{Request, Response};

use crate::api::{
    Api, Reply,
    change::new_id,
    errors,
    list::{LazyRow, page_of_many, remaining},
    relay::{HostLocation, call_driver, forward},
};

impl Api {
    async fn change_snapshot(
        &self,
        request: Request<v1::SnapshotRequest>,
        command: impl Fn(VmId, Name, OperationId) -> SnapshotCommand + Send + Sync,
    ) -> Reply {
        let name =
            convert::name("snapshot", &request.get_ref().snapshot).map_err(errors::rejected)?;
        self.change(request, |message, view, operation| {
            let vm = view.vm(&message.project, &message.vm)?.id;
            Ok(Command::Snapshot(command(vm, name.clone(), operation)))
        })
        .await
    }
}

impl Snapshots for Api {
    async fn create_snapshot(&self, request: Request<v1::CreateSnapshotRequest>) -> Reply {
        let name = convert::name("name", &request.get_ref().name).map_err(errors::rejected)?;
        self.change(request, |message, view, operation| {
            let vm = view.vm(&message.project, &message.vm)?.id;
            let (name, must_freeze) = (name.clone(), message.must_freeze);
            Ok(Command::Snapshot(match (message.with_memory, must_freeze) {
                (false, _) => SnapshotCommand::Create { vm, name, must_freeze, operation },
                (true, false) => {
                    SnapshotCommand::CreateWithMemory { vm, name, volume: new_id(), operation }
                }
                (true, true) => {
                    return Err(convert::invalid(
                        "must_freeze",
                        "conflicts with with_memory, which needs no freeze",
                    ));
                }
            }))
        })
        .await
    }

    async fn get_snapshot(&self, request: Request<v1::GetSnapshotRequest>) -> Reply<v1::Snapshot> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let view = view.omitting_secrets(message.omit_secrets);
        let vm = view.vm(&message.project, &message.vm)?;
        Ok(Response::new(view.show_snapshot(view.snapshot(vm, &message.snapshot)?)))
    }

    async fn read_snapshot(
        &self,
        request: Request<v1::ReadSnapshotRequest>,
    ) -> Reply<v1::ReadSnapshotResponse> {
        let (message, view) = (request.get_ref(), self.view(None).await?);
        let vm = view.vm(&message.project, &message.vm)?;
        let row = view.snapshot(vm, &message.snapshot)?;
        let (host, launch) = view.readable(row, &self.images)?;
        let (disk, size_mib) = view.disk_of_snapshot(vm, row, &message.disk)?;
        self.record_access(Some(vm), &format!("disk of snapshot {}", row.name), request.metadata())
            .await?;
        let host = match self.locate_host(&view, host, request.metadata())? {
            HostLocation::Local(host) => host,
            HostLocation::Remote(node) => {
                return forward!(node, SnapshotsClient, read_snapshot, request);
            }
        };
        // Equal layers stand for the whole content.
        let (part, layers) = (Part::Disk(disk), (row.layer, row.layer));
        let read = async {
            host.driver.transfers()?.read_blocks(&launch, part, layers, message.offset).await
        };
        let Blocks { extents, data, next } = call_driver(read).await?;
        let extent =
            |it: Extent| v1::BlockExtent { offset: it.offset, length: it.length, zero: it.is_zero };
        Ok(Response::new(v1::ReadSnapshotResponse {
            extents: extents.into_iter().map(extent).collect(),
            data: data.into(),
            next_offset: next.unwrap_or(0),
            size_mib,
        }))
    }

    async fn list_snapshots(
        &self,
        request: Request<v1::ListSnapshotsRequest>,
    ) -> Reply<v1::ListSnapshotsResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let view = view.omitting_secrets(message.omit_secrets);
        view.check_list(&message.project, message.page.as_ref())?;
        let project = view.project_or_all(&message.project)?;
        let (projects, one) = match message.vm.as_str() {
            "-" => (view.projects_of(&message.project)?, None),
            one => (Vec::new(), Some(view.vm(&message.project, one)?)),
        };
        // The keys of one project lack its name.
        let prefix = project.as_ref().map(|name| format!("{name}\0")).unwrap_or_default();
        let rows = |after: Option<&str>| {
            let after = after.map(|key| format!("{prefix}{key}"));
            let rest = remaining(&projects, after.as_deref()).into_iter();
            let vms = rest.flat_map(|(project, first)| view.vms_from(project, first)).chain(one);
            vms.flat_map(|vm| view.snapshots(vm).map(move |row| (vm, row))).map(|(vm, row)| {
                let key = format!("{}\0{}\0{}", vm.project, vm.name, row.name);
                LazyRow::new(key.strip_prefix(&prefix).unwrap_or(&key), || view.show_snapshot(row))
            })
        };
        let scope = format!("{}/{}", project.as_ref().map_or("-", Name::as_str), message.vm);
        let (snapshots, next_page_token) =
            page_of_many(&self.cursors()?, message.page, ("novacron.v1.Snapshot", &scope), rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListSnapshotsResponse { snapshots, next_page_token, revision }))
    }

    async fn delete_snapshot(&self, request: Request<v1::SnapshotRequest>) -> Reply {
        if request.get_ref().discard_memory {
            return Err(errors::rejected(convert::invalid(
                "discard_memory",
                "applies only to a rollback",
            )));
        }
        self.change_snapshot(request, |vm, name, _| SnapshotCommand::Delete { vm, name }).await
    }

    async fn roll_back_vm(&self, request: Request<v1::SnapshotRequest>) -> Reply {
        let discards_memory = request.get_ref().discard_memory;
        self.change_snapshot(request, |vm, name, operation| match discards_memory {
            true => SnapshotCommand::RollBackDisks { vm, name, operation },
            false => SnapshotCommand::RollBack { vm, name, operation },
        })
        .await
    }
}
