//! VMs that were deleted and can be brought back.

use domain::{deleted_vm::DeletedVmCommand, envelope::Command};
use proto::{convert, v1, v1::deleted_vms_server::DeletedVms};
use tonic::{Request, Response};

use crate::api::{
    Api, Reply,
    change::new_id,
    list::{LazyRow, page},
};

impl DeletedVms for Api {
    async fn list_deleted_vms(
        &self,
        request: Request<v1::ListDeletedVmsRequest>,
    ) -> Reply<v1::ListDeletedVmsResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let projects = view.projects_of_deleted(&message.project, message.page.as_ref())?;
        let rows = projects.into_iter().flat_map(|project| view.deleted_vms(project)).map(|row| {
            let (vm, deleted) = (&row.vm, row.deleted.as_u64());
            let key = format!("{}\0{}\0{deleted:020}\0{}", vm.project, vm.name, vm.id);
            LazyRow::new(key, || view.show_deleted_vm(row))
        });
        let (deleted_vms, next_page_token) =
            page(message.page, "novacron.v1.DeletedVm", &message.project, rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListDeletedVmsResponse { deleted_vms, next_page_token, revision }))
    }

    async fn undelete_vm(&self, request: Request<v1::UndeleteVmRequest>) -> Reply {
        // A name means the VM that was deleted last, which an older view may lack.
        let newest = self.view(None).await?;
        self.change(request, |message, _, operation| {
            Ok(Command::DeletedVm(DeletedVmCommand::Undelete {
                vm: newest.deleted_vm(&message.project, &message.deleted_vm)?.vm.id,
                name: convert::optional_name("name", &message.name)?,
                stopped: message.stopped,
                operation,
                instance: new_id(),
            }))
        })
        .await
    }

    async fn purge_vm(&self, request: Request<v1::PurgeVmRequest>) -> Reply {
        let newest = self.view(None).await?;
        self.change(request, |message, _, _| {
            let vm = newest.deleted_vm(&message.project, &message.deleted_vm)?.vm.id;
            Ok(Command::DeletedVm(DeletedVmCommand::Purge { vm }))
        })
        .await
    }
}
