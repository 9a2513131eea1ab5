//! Projects, and their networks.

use domain::{envelope::Command, project::ProjectCommand, rejected::Rejected};
use proto::{convert, v1, v1::projects_server::Projects};
use tonic::{Request, Response};

use crate::api::{
    Api, Reply,
    change::{etag, not_found},
    errors,
    list::{LazyRow, page},
    mask,
    visible::CallerView,
};

/// Returns the update that changes nothing. It has the present value of each whole field that `message` sets.
fn unchanged(
    message: &v1::UpdateProjectRequest,
    view: &CallerView,
) -> Result<v1::UpdateProjectRequest, Rejected> {
    let state = view.full_state()?;
    let row = state.projects.get(&convert::name("project", &message.project)?);
    let row = row.ok_or_else(|| not_found("project", &message.project))?;
    let v1::Project { quota, offers, advice, device_quota, disk_limits, etag, .. } =
        convert::project::project(state, row);
    Ok(v1::UpdateProjectRequest {
        quota: quota.filter(|_| message.quota.is_some()),
        offers: offers.filter(|_| message.offers.is_some()),
        advice: advice.filter(|_| message.advice.is_some()),
        device_quota: device_quota.filter(|_| message.device_quota.is_some()),
        disk_limits: disk_limits.filter(|_| message.disk_limits.is_some()),
        etag,
        ..Default::default()
    })
}

impl Projects for Api {
    async fn create_project(&self, request: Request<v1::CreateProjectRequest>) -> Reply {
        let name = convert::name("name", &request.get_ref().name).map_err(errors::rejected)?;
        self.change(request, |_, _, _| {
            Ok(Command::Project(ProjectCommand::Create { name: name.clone() }))
        })
        .await
    }

    async fn get_project(&self, request: Request<v1::GetProjectRequest>) -> Reply<v1::Project> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let name = view.project(&message.project)?;
        let row = view.projects().find(|row| row.name == name);
        let row = row.ok_or_else(|| errors::rejected(not_found("project", name.as_str())))?;
        Ok(Response::new(view.show_project(row)))
    }

    async fn list_projects(
        &self,
        request: Request<v1::ListProjectsRequest>,
    ) -> Reply<v1::ListProjectsResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let rows = view.projects().map(|row| LazyRow::new(&row.name, || view.show_project(row)));
        let (projects, next_page_token) = page(message.page, "novacron.v1.Project", "", rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListProjectsResponse { projects, next_page_token, revision }))
    }

    async fn update_project(&self, mut request: Request<v1::UpdateProjectRequest>) -> Reply {
        mask::keep_named(request.get_mut(), &["project"])?;
        self.update(request, &["project"], unchanged, |message, view| {
            let name = convert::name("project", &message.project)?;
            let read_policy =
                |policy| convert::advice::read_policy(policy, crate::clock::wall_ms());
            let advice = message.advice.as_ref().map(read_policy).transpose()?;
            let project = view.full_state()?.projects.get(&name);
            let device_quota = (message.device_quota.as_ref().zip(project))
                .map(|(quota, old)| convert::project::read_device_quota(quota, &old.device_quota));
            let disk_limits = message.disk_limits.map(convert::vm::read_disk_limits);
            let old = project.map(|project| &project.offers);
            let offers = message.offers.as_ref().map(|it| convert::project::read_offers(it, old));
            Ok(Command::Project(ProjectCommand::Update {
                name,
                quota: message.quota.map(convert::project::read_quota),
                offers: offers.transpose()?.map(Box::new),
                isolated: message.isolated,
                etag: etag(message.etag),
                budget_micros: convert::cost::read_budget(message.budget),
                cost_label: convert::project::read_cost_label(message.cost_label.as_deref())?,
                description: message.description.clone(),
                advice,
                requires_encryption: message.requires_encryption,
                device_quota: device_quota.transpose()?.unwrap_or_default(),
                disk_limits,
            }))
        })
        .await
    }

    async fn delete_project(&self, request: Request<v1::DeleteProjectRequest>) -> Reply {
        let name =
            convert::name("project", &request.get_ref().project).map_err(errors::rejected)?;
        self.change(request, |_, _, _| {
            Ok(Command::Project(ProjectCommand::Delete { name: name.clone() }))
        })
        .await
    }
}
