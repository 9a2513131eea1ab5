//! Volumes.

use domain::{envelope::Command, id::VolumeId, volume::VolumeCommand};
use newtype_uuid::GenericUuid;
use proto::{convert, v1, v1::volumes_server::Volumes};
use tonic::{Request, Response};

use crate::api::{
    Api, Reply,
    change::etag,
    errors,
    list::{LazyRow, page, page_of_many, remaining},
    mask,
};

impl Volumes for Api {
    async fn create_volume(&self, request: Request<v1::CreateVolumeRequest>) -> Reply {
        let message = request.get_ref();
        let name = convert::name("name", &message.name).map_err(errors::rejected)?;
        let pool = convert::pool(&message.pool).map_err(errors::rejected)?;
        // Random, since guests see only the beginning of the id, which time-ordered ids may share.
        let id = VolumeId::from_untyped_uuid(uuid::Uuid::new_v4());
        self.change(request, |message, view, _| {
            Ok(Command::Volume(VolumeCommand::Create {
                volume: id,
                project: view.project(&message.project)?,
                name: name.clone(),
                size_mib: message.size_mib,
                pool: pool.clone(),
                delete_with_vm: message.delete_with_vm,
                encrypt: message.encrypt,
            }))
        })
        .await
    }

    async fn get_volume(&self, request: Request<v1::GetVolumeRequest>) -> Reply<v1::Volume> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        Ok(Response::new(view.show_volume(view.volume(&message.project, &message.volume)?)))
    }

    async fn list_volumes(
        &self,
        request: Request<v1::ListVolumesRequest>,
    ) -> Reply<v1::ListVolumesResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        view.check_list(&message.project, message.page.as_ref())?;
        let projects = view.projects_of(&message.project)?;
        let rows = |after: Option<&str>| {
            let rest = remaining(&projects, after).into_iter();
            rest.flat_map(|(project, first)| view.volumes_from(project, first)).map(|row| {
                LazyRow::new(format!("{}\0{}", row.project, row.name), || view.show_volume(row))
            })
        };
        let (volumes, next_page_token) = page_of_many(
            &self.cursors()?,
            message.page,
            ("novacron.v1.Volume", &message.project),
            rows,
        )?;
        let revision = view.revision();
        Ok(Response::new(v1::ListVolumesResponse { volumes, next_page_token, revision }))
    }

    async fn update_volume(&self, mut request: Request<v1::UpdateVolumeRequest>) -> Reply {
        mask::keep_named(request.get_mut(), &["project", "volume"])?;
        self.change(request, |message, view, _| {
            let volume = view.volume(&message.project, &message.volume)?.id;
            Ok(Command::Volume(VolumeCommand::Update {
                volume,
                size_mib: message.size_mib,
                delete_with_vm: message.delete_with_vm,
                etag: etag(message.etag),
            }))
        })
        .await
    }

    async fn delete_volume(&self, request: Request<v1::DeleteVolumeRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let volume = view.volume(&message.project, &message.volume)?.id;
            let etag = etag(message.etag);
            Ok(Command::Volume(if message.now {
                VolumeCommand::Delete { volume, etag }
            } else {
                VolumeCommand::SoftDelete { volume, etag }
            }))
        })
        .await
    }

    async fn rename_volume(&self, request: Request<v1::RenameVolumeRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let volume = view.volume(&message.project, &message.volume)?.id;
            let name = convert::name("new_name", &message.new_name)?;
            Ok(Command::Volume(VolumeCommand::Rename { volume, name }))
        })
        .await
    }

    async fn list_deleted_volumes(
        &self,
        request: Request<v1::ListDeletedVolumesRequest>,
    ) -> Reply<v1::ListDeletedVolumesResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let projects = view.projects_of_deleted(&message.project, message.page.as_ref())?;

        let rows =
            projects.into_iter().flat_map(|project| view.deleted_volumes(project)).map(|row| {
                let deleted = row.retention.map_or(0, |retention| retention.deleted.as_u64());
                let key = format!("{}\0{}\0{deleted:020}\0{}", row.project, row.name, row.id);
                LazyRow::new(key, || view.show_deleted_volume(row))
            });
        let (deleted_volumes, next_page_token) =
            page(message.page, "novacron.v1.DeletedVolume", &message.project, rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListDeletedVolumesResponse {
            deleted_volumes,
            next_page_token,
            revision,
        }))
    }

    async fn undelete_volume(&self, request: Request<v1::UndeleteVolumeRequest>) -> Reply {
        // A name means the volume that was deleted last, which an older view may lack.
        let newest = self.view(None).await?;
        self.change(request, |message, _, _| {
            let volume = newest.deleted_volume(&message.project, &message.volume)?.id;
            let name = convert::optional_name("name", &message.name)?;
            Ok(Command::Volume(VolumeCommand::Undelete { volume, name }))
        })
        .await
    }

    async fn purge_volume(&self, request: Request<v1::PurgeVolumeRequest>) -> Reply {
        let newest = self.view(None).await?;
        self.change(request, |message, _, _| {
            let volume = newest.deleted_volume(&message.project, &message.volume)?.id;
            Ok(Command::Volume(VolumeCommand::Purge { volume }))
        })
        .await
    }

    async fn attach_volume(&self, request: Request<v1::AttachVolumeRequest>) -> Reply {
        self.change(request, |message, view, operation| {
            let volume = view.volume(&message.project, &message.volume)?.id;
            let vm = view.vm(&message.project, &message.vm)?.id;
            Ok(Command::Volume(VolumeCommand::Attach { volume, vm, operation }))
        })
        .await
    }

    async fn detach_volume(&self, request: Request<v1::DetachVolumeRequest>) -> Reply {
        self.change(request, |message, view, operation| {
            let volume = view.volume(&message.project, &message.volume)?;
            if message.for_deletion {
                view.ensure_unprotected(volume)?;
            }
            Ok(Command::Volume(VolumeCommand::Detach { volume: volume.id, operation }))
        })
        .await
    }

    async fn move_volume(&self, request: Request<v1::MoveVolumeRequest>) -> Reply {
        let pool = convert::pool(&request.get_ref().pool).map_err(errors::rejected)?;
        self.change(request, |message, view, operation| {
            let volume = view.volume(&message.project, &message.volume)?.id;
            Ok(Command::Volume(VolumeCommand::Move {
                volume,
                pool: pool.clone(),
                encrypt: message.encrypt,
                operation,
            }))
        })
        .await
    }
}
