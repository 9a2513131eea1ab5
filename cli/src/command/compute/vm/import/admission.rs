//! Asks the cluster whether it would take imported VMs, before any data is sent.

use anyhow::Result;
use client::v1::{self, vms_client::VmsClient};
use domain::vm::EMPTY_IMAGE;

use super::{Context, Way, copy, nics, plan::Plan, upload};
use crate::{Session, call, command::compute::vm, exit::Exit, output::plain, spec::nic};

/// Plans the VMs together, each as if those before it existed.
pub(super) async fn plan_vms(
    session: &Session,
    context: &Context,
    plans: &[&Plan],
) -> Result<Vec<v1::PlannedVm>> {
    let request = request(session, context, plans).await?;
    Ok(call!(session, VmsClient, plan_vms, request).await?.vms)
}

async fn request(
    session: &Session,
    context: &Context,
    plans: &[&Plan],
) -> Result<v1::PlanVmsRequest> {
    let mut request = v1::PlanVmsRequest { exact: true, ..Default::default() };

    for plan in plans {
        let mut spec = plan.spec.clone();
        let missing =
            nics::resolve_vlans(session, &context.project, &plan.vlans, &mut spec).await?;
        let missing: Vec<_> =
            missing.into_iter().filter(|it| !request.networks.contains(it)).collect();
        request.networks.extend(missing);

        // The empty image stands in for the one that is yet to be uploaded, from which the VM could be rebuilt or rented.
        if context.way == Way::Images && spec.image == EMPTY_IMAGE && spec.failover == "rebuild" {
            spec.failover.clear();
        }
        request.vms.push(v1::WantedVm {
            project: context.project.clone(),
            name: plan.name.clone(),
            spec: Some(spec),
            from: None,
        });
    }
    Ok(request)
}

/// Returns why an interrupted import could not begin again, before its VM is deleted for that. That VM still has the
/// name, the addresses and the room, so only the other fields are checked.
pub(super) async fn refusal_of_restart(
    session: &Session,
    context: &Context,
    plan: &Plan,
) -> Result<Option<String>> {
    let mut request = request(session, context, &[plan]).await?;
    for wanted in &mut request.vms {
        wanted.name = format!("import-{}", jiff::Timestamp::now().as_nanosecond());
        wanted.spec.iter_mut().for_each(nic::remove_unique);
    }

    let planned = call!(session, VmsClient, plan_vms, request).await?.vms.pop();
    Ok(planned.filter(|planned| !planned.violations.is_empty()).map(|planned| planned.message))
}

/// Returns why a planned VM cannot be imported. A VM that is created from images can wait for a host.
pub(super) fn refusal(planned: &v1::PlannedVm, way: Way) -> Option<String> {
    let has_no_host = planned.host.is_empty() && !planned.message.is_empty() && way == Way::Direct;
    match planned.action.as_str() {
        "create" if has_no_host => Some(format!("no host can take it: {}", planned.message)),
        "create" if planned.rental.is_some() && way == Way::Direct => Some(
            "it cannot be imported into a rented machine directly; add --direct=false".to_owned(),
        ),
        "create" => None,
        "refused" => Some(planned.message.clone()),
        _ => Some(format!("VM {} exists already", planned.name)),
    }
}

/// Returns the VM's host, if the cluster names one.
pub(super) async fn ensure_admitted(
    session: &Session,
    context: &Context,
    plan: &Plan,
) -> Result<Option<String>> {
    let project = &context.project;
    if copy::unfinished(session, project, plan).await?.is_some() {
        return ensure_resumable(session, context, plan).await.map(|()| None);
    }

    vm::ensure_name_free(session, project, &plan.name, " with --name").await?;
    if context.way == Way::Images {
        upload::ensure_names_free(session, project, plan).await?;
    }
    let vms = vm::list(session, project, v1::Page::default(), true).await?;
    if let Some(earlier) = vms.iter().find(|vm| plan.is_origin_of(vm)) {
        eprintln!(
            "warning: VM {} has come from this configuration too; run only one of them",
            earlier.name
        );
    }

    let Some(planned) = plan_vms(session, context, &[plan]).await?.pop() else { return Ok(None) };
    if let Some(reason) = refusal(&planned, context.way) {
        return Err(Exit::Usage(format!("nothing was uploaded: {}", plain(&reason))).into());
    }
    if planned.host.is_empty() && !planned.message.is_empty() {
        eprintln!(
            "warning: no host can take the VM now, so it waits after the upload: {}",
            plain(&planned.message)
        );
    }
    Ok(Some(planned.host).filter(|host| !host.is_empty()))
}

async fn ensure_resumable(session: &Session, context: &Context, plan: &Plan) -> Result<()> {
    let left = format!("VM {} is left from an interrupted import", plan.name);
    if context.way != Way::Direct {
        return Err(
            Exit::Usage(format!("{left}; go on with a direct import, or delete the VM")).into()
        );
    }
    if let Some(reason) = refusal_of_restart(session, context, plan).await? {
        return Err(Exit::Usage(format!("{left}, and stays as it is: {}", plain(&reason))).into());
    }

    session.hint(&format!("{left}, which goes on."));
    Ok(())
}
