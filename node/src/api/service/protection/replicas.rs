//! Replicas of VMs' disks.

use domain::{envelope::Command, replica::ReplicaCommand};
use proto::{v1, v1::replicas_server::Replicas};
use tonic::{Request, Response};

use crate::api::{
    Api, Reply,
    change::not_found,
    errors,
    list::{LazyRow, page_of_many, remaining},
};

impl Replicas for Api {
    async fn get_replica(&self, request: Request<v1::GetReplicaRequest>) -> Reply<v1::Replica> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let replica = view.show_replica(view.vm(&message.project, &message.vm)?);
        let missing = || errors::rejected(not_found("replica policy for VM", &message.vm));
        replica.map(Response::new).ok_or_else(missing)
    }

    async fn list_replicas(
        &self,
        request: Request<v1::ListReplicasRequest>,
    ) -> Reply<v1::ListReplicasResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        view.check_list(&message.project, message.page.as_ref())?;
        let projects = view.projects_of(&message.project)?;
        let rows = |after: Option<&str>| {
            let rest = remaining(&projects, after).into_iter();
            let vms = rest.flat_map(|(project, first)| view.vms_from(project, first));
            let rows = vms.filter_map(|vm| view.show_replica(vm));
            rows.map(|row| LazyRow::new(format!("{}\0{}", row.project, row.vm), || row))
        };
        let (replicas, next_page_token) = page_of_many(
            &self.cursors()?,
            message.page,
            ("novacron.v1.Replica", &message.project),
            rows,
        )?;
        let revision = view.revision();
        Ok(Response::new(v1::ListReplicasResponse { replicas, next_page_token, revision }))
    }

    async fn update_replica(&self, request: Request<v1::UpdateReplicaRequest>) -> Reply {
        self.change(request, |message, view, _| {
            Ok(Command::Replica(ReplicaCommand::Update(view.vm(&message.project, &message.vm)?.id)))
        })
        .await
    }

    async fn accept_replica(&self, request: Request<v1::AcceptReplicaRequest>) -> Reply {
        self.change(request, |message, view, _| {
            Ok(Command::Replica(ReplicaCommand::Accept(view.vm(&message.project, &message.vm)?.id)))
        })
        .await
    }
}
