//! VM groups.

mod loads;
mod plan;

use domain::{
    envelope::Command,
    rejected::Rejected,
    vm_group::{ManualCount, Rollout, VmGroupCommand},
};
use proto::{convert, v1, v1::vm_groups_server::VmGroups};
use tonic::{Request, Response, Status};

use crate::{
    api::{
        Api, Reply,
        change::{etag, new_id},
        list::{LazyRow, page},
        visible::CallerView,
    },
    clock::wall_ms,
};

/// The time for which a manual count without an end holds.
const MANUAL_COUNT_DEFAULT_MS: u64 = 3_600_000;

impl VmGroups for Api {
    async fn create_vm_group(&self, request: Request<v1::CreateVmGroupRequest>) -> Reply {
        self.change(request, |message, view, _| {
            create_command(view, &message.project, &message.name, message.spec.as_ref())
        })
        .await
    }

    async fn get_vm_group(&self, request: Request<v1::GetVmGroupRequest>) -> Reply<v1::VmGroup> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let view = view.omitting_secrets(message.omit_secrets);
        let row = view.vm_group(&message.project, &message.vm_group)?;
        let activities = view.vm_group_activities(row);
        Ok(Response::new(v1::VmGroup { activities, ..view.show_vm_group(row, &self.group_loads) }))
    }

    async fn list_vm_groups(
        &self,
        request: Request<v1::ListVmGroupsRequest>,
    ) -> Reply<v1::ListVmGroupsResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let view = view.omitting_secrets(message.omit_secrets);
        view.check_list(&message.project, message.page.as_ref())?;
        let rows = view.vm_groups(view.project_or_all(&message.project)?).map(|row| {
            let key = format!("{}\0{}", row.project, row.name);
            LazyRow::new(key, || view.show_vm_group(row, &self.group_loads))
        });
        let (vm_groups, next_page_token) =
            page(message.page, "novacron.v1.VmGroup", &message.project, rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListVmGroupsResponse { vm_groups, next_page_token, revision }))
    }

    async fn update_vm_group(&self, request: Request<v1::UpdateVmGroupRequest>) -> Reply {
        let unchanged = |message: &v1::UpdateVmGroupRequest, view: &CallerView| {
            let row = view.vm_group(&message.project, &message.vm_group)?;
            let spec = Some(convert::vm_group::spec(&row.template.spec, &row.rules));
            Ok(v1::UpdateVmGroupRequest { spec, etag: row.etag.as_u64(), ..Default::default() })
        };
        self.update(
            request,
            &["project", "vmGroup", "dismissRollback", "relabel", "replaceVms"],
            unchanged,
            |message, view| {
                let row = view.vm_group(&message.project, &message.vm_group)?;
                let mut spec = message.spec.clone();
                if let Some(template) = spec.as_mut().and_then(|it| it.template.as_mut()) {
                    convert::vm::keep_hardware(template, &row.template.spec);
                }
                let (template, rules) =
                    view.read_group_spec(spec.as_ref(), Some(&row.template.spec))?;
                // The current template would dismiss a rollback.
                let keeps_rollback = row.rolled_back.is_some()
                    && !message.dismiss_rollback
                    && template == *row.template.spec;
                Ok(Command::VmGroup(VmGroupCommand::Update {
                    group: row.id,
                    template: (!keeps_rollback).then(|| template.into()),
                    rules: Some(rules.into()),
                    // The template was compared with that of this row, which may be outdated.
                    etag: etag(message.etag).or(keeps_rollback.then_some(row.etag)),
                    rollout: match (message.replace_vms, message.relabel) {
                        (true, _) => Rollout::Always,
                        (false, true) => Rollout::IfNeeded,
                        (false, false) => Rollout::IfChanged,
                    },
                }))
            },
        )
        .await
    }

    async fn plan_vm_group(
        &self,
        request: Request<v1::PlanVmGroupRequest>,
    ) -> Reply<v1::PlannedVm> {
        let view = self.view(None).await?;
        let planned =
            tokio::task::spawn_blocking(move || plan::plan(view, request.get_ref())).await;
        planned.map(Response::new).map_err(|_| Status::internal("planning failed unexpectedly"))
    }

    async fn scale_vm_group(&self, request: Request<v1::ScaleVmGroupRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let group = view.vm_group(&message.project, &message.vm_group)?.id;
            let until = convert::read_time("until", &message.until)?;
            let until_wall_ms = until.unwrap_or_else(|| wall_ms() + MANUAL_COUNT_DEFAULT_MS);
            let manual = message.count.map(|count| ManualCount { count, until_wall_ms });
            Ok(Command::VmGroup(VmGroupCommand::SetCount { group, manual }))
        })
        .await
    }

    async fn pause_vm_group(&self, request: Request<v1::PauseVmGroupRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let group = view.vm_group(&message.project, &message.vm_group)?.id;
            Ok(Command::VmGroup(VmGroupCommand::SetPaused { group, paused: true }))
        })
        .await
    }

    async fn resume_vm_group(&self, request: Request<v1::ResumeVmGroupRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let group = view.vm_group(&message.project, &message.vm_group)?.id;
            Ok(Command::VmGroup(VmGroupCommand::SetPaused { group, paused: false }))
        })
        .await
    }

    async fn protect_vm(&self, request: Request<v1::ProtectVmRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let vm = view.vm(&message.project, &message.vm)?.id;
            Ok(Command::VmGroup(VmGroupCommand::Protect { vm, protected: message.protected }))
        })
        .await
    }

    async fn post_vm_group_load(
        &self,
        request: Request<v1::PostVmGroupLoadRequest>,
    ) -> Reply<v1::PostVmGroupLoadResponse> {
        self.post_load(request.get_ref()).await?;
        Ok(Response::new(v1::PostVmGroupLoadResponse {}))
    }

    async fn explain_vm_group(
        &self,
        request: Request<v1::GetVmGroupRequest>,
    ) -> Reply<v1::VmGroupExplanation> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let row = view.vm_group(&message.project, &message.vm_group)?;
        Ok(Response::new(view.explain_vm_group(row, &self.group_loads)))
    }

    async fn get_vm_group_history(
        &self,
        request: Request<v1::GetVmGroupHistoryRequest>,
    ) -> Reply<v1::VmGroupHistory> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let row = view.vm_group(&message.project, &message.vm_group)?.clone();
        self.read_history(row, message.since_seconds).await
    }

    async fn delete_vm_group(&self, request: Request<v1::DeleteVmGroupRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let group = view.vm_group(&message.project, &message.vm_group)?.id;
            let (keep_vms, etag) = (message.keep_vms, etag(message.etag));
            Ok(Command::VmGroup(VmGroupCommand::Delete { group, keep_vms, etag }))
        })
        .await
    }
}

fn create_command(
    view: &CallerView,
    project: &str,
    name: &str,
    spec: Option<&v1::VmGroupSpec>,
) -> Result<Command, Rejected> {
    let (project, name) = view.new_key(project, name)?;
    let mut spec = spec.cloned();
    view.apply_defaults(&project, spec.as_mut().and_then(|spec| spec.template.as_mut()));

    let (template, rules) = view.read_group_spec(spec.as_ref(), None)?;
    let (group, template, rules) = (new_id(), template.into(), rules.into());
    Ok(Command::VmGroup(VmGroupCommand::Create { group, project, name, template, rules }))
}
