//! Standbys of projects in other clusters.

use cloud::PeerError;
use domain::{
    envelope::Command,
    name::Name,
    rejected::Rejected,
    standby::{StandbyCommand, Witness},
};
use proto::{convert, v1, v1::standbys_server::Standbys};
use tonic::{Request, Response, Status};

use super::remote::{peer_failed, read_json, unreachable_cluster};
use crate::{
    api::{
        Api, Reply,
        change::not_found,
        errors,
        list::{LazyRow, page},
        visible::CallerView,
    },
    clock::wall_ms,
    sealing::Sealer,
};

fn about(
    view: &CallerView,
    project: &str,
    command: impl FnOnce(Name) -> StandbyCommand,
) -> Result<Command, Rejected> {
    Ok(Command::Standby(command(view.existing_project(project)?)))
}

fn read_witness(
    view: &CallerView,
    spec: &v1::StandbySpec,
    own: &Name,
) -> Result<Option<Witness>, Status> {
    let ttl_s = match (spec.witness.as_str(), spec.lease_seconds) {
        ("", 0) => return Ok(None),
        ("", _) => {
            return Err(errors::rejected(convert::invalid("lease_seconds", "needs a witness")));
        }
        (_, 0) => Witness::DEFAULT_TTL_S,
        (_, seconds) => seconds,
    };
    let (provider, project) = view.cluster_target(&spec.witness, own)?;
    Ok(Some(Witness { provider: provider.id, project, ttl_s }))
}

impl Standbys for Api {
    async fn set_standby(&self, request: Request<v1::SetStandbyRequest>) -> Reply {
        let message = request.get_ref();
        if let Some(response) = self.previous_response(message).await? {
            return Ok(response);
        }
        let mut view = self.view(None).await?;
        let project = view.existing_project(&message.project)?;
        let spec = message.spec.as_ref().filter(|spec| !spec.to.is_empty());
        let spec =
            spec.ok_or_else(|| errors::rejected(convert::invalid("spec.to", "is required")))?;
        let (provider, there) = view.cluster_target(&spec.to, &project)?;
        let read = convert::standby::read(spec, (provider.id, there), wall_ms());
        let (to, rules) = read.map_err(errors::rejected)?;
        let opened = view.peer_cluster(&Sealer::new(&self.files.authority), &to);
        let (name, peer) = opened.map_err(|reason| unreachable_cluster(&reason))?;
        let witness = read_witness(&view, spec, &project)?;
        let command =
            Command::Standby(StandbyCommand::Set(project.clone(), to, Box::new(rules), witness));
        view.dry_run(None, command.clone()).map_err(errors::rejected)?;
        // An unreachable site is accepted, so that the way back can be set up after a failover.
        if let Some(plan) = view.standby_plan(&project)
            && let Err(error @ PeerError::Refused(_)) = peer.send_plan(&plan, true).await
        {
            return Err(peer_failed(&name, "the standby", error));
        }
        self.change(request, |_, _, _| Ok(command.clone())).await
    }

    async fn get_standby(&self, request: Request<v1::GetStandbyRequest>) -> Reply<v1::Standby> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let project = view.existing_project(&message.project)?;
        let row = view.standbys().find(|row| row.project == project);
        let missing = || errors::rejected(not_found("standby of project", project.as_str()));
        Ok(Response::new(view.show_standby(row.ok_or_else(missing)?)))
    }

    async fn list_standbys(
        &self,
        request: Request<v1::ListStandbysRequest>,
    ) -> Reply<v1::ListStandbysResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let rows = view.standbys().map(|row| LazyRow::new(&row.project, || view.show_standby(row)));
        let (standbys, next_page_token) = page(message.page, "novacron.v1.Standby", "", rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListStandbysResponse { standbys, next_page_token, revision }))
    }

    async fn delete_standby(&self, request: Request<v1::DeleteStandbyRequest>) -> Reply {
        self.change(request, |it, view, _| about(view, &it.project, StandbyCommand::Delete)).await
    }

    async fn rehearse_standby(&self, request: Request<v1::RehearseStandbyRequest>) -> Reply {
        self.change(request, |it, view, _| about(view, &it.project, StandbyCommand::Rehearse)).await
    }

    async fn fail_over_standby(&self, request: Request<v1::FailOverStandbyRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let force = message.force;
            let command = about(view, &message.project, |project| StandbyCommand::FailOver {
                project,
                force,
            })?;
            let remedy = "must be true; make sure that all hosts of the source cluster are off";
            message
                .source_is_off
                .then_some(command)
                .ok_or_else(|| convert::invalid("source_is_off", remedy))
        })
        .await
    }

    async fn switch_over_standby(&self, request: Request<v1::SwitchOverStandbyRequest>) -> Reply {
        self.change(request, |it, view, _| about(view, &it.project, StandbyCommand::SwitchOver))
            .await
    }

    async fn cancel_standby(&self, request: Request<v1::CancelStandbyRequest>) -> Reply {
        self.change(request, |it, view, _| about(view, &it.project, StandbyCommand::Cancel)).await
    }

    async fn confirm_standby(&self, request: Request<v1::ConfirmStandbyRequest>) -> Reply {
        self.change(request, |it, view, _| about(view, &it.project, StandbyCommand::Confirm)).await
    }

    async fn send_plan(&self, request: Request<v1::SendPlanRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let project = view.existing_project(&message.project)?;
            Ok(Command::Standby(StandbyCommand::Receive(
                project,
                read_json("plan", &message.plan)?,
            )))
        })
        .await
    }
}
