//! Plans the VM groups of a manifest.

use anyhow::{Context, Result};
use client::v1::{self, vm_groups_client::VmGroupsClient};

use super::{Change, objects::Step};
use crate::{
    Session, call,
    command::{automation::vm_group, networking::network::if_exists},
    manifest::vm_group::{GroupManifest, KIND},
};

/// Asks the cluster what applying a group would do, once the manifest's `networks` exist.
pub(super) async fn plan(
    session: &Session,
    wanted: &GroupManifest,
    networks: Vec<v1::CreateNetworkRequest>,
) -> Result<Step> {
    let (project, name) = (wanted.project.clone(), wanted.name.clone());
    let old = if_exists(vm_group::get(session, &project, &name).await)?;
    let spec = wanted.spec(old.as_ref().and_then(|old| old.spec.as_ref()))?;
    let request = v1::PlanVmGroupRequest {
        project: project.clone(),
        name: name.clone(),
        spec: Some(spec.clone()),
        networks,
        omit_secrets: true,
    };
    let row = call!(session, VmGroupsClient, plan_vm_group, request).await;
    let mut row = row.with_context(|| format!("VM group {name}"))?;

    // A manifest with the template that is back in use gives the failed one up.
    let ends_rollback =
        wanted.sets_template() && old.as_ref().is_some_and(|old| old.rollback.is_some());
    if ends_rollback
        && (row.action == "unchanged" || (row.action == "update" && row.takes == "live"))
    {
        let [field, old, new] = ["rollback", "open", "dismissed"].map(str::to_owned);
        (row.action, row.takes) = ("update".to_owned(), "live".to_owned());
        row.fields.push(field.clone());
        row.changes.push(v1::FieldChange { field, old, new });
    }
    let change = match old {
        _ if row.action == "unchanged" => None,
        Some(old) => {
            Some(Change::UpdateVmGroup(vm_group::update_request(&old, spec, ends_rollback).into()))
        }
        None => {
            let request =
                v1::CreateVmGroupRequest { mutation: None, project, name, spec: Some(spec) };
            Some(Change::CreateVmGroup(request.into()))
        }
    };
    Ok(Step { changes: Vec::from_iter(change), ..Step::new(KIND, row) })
}
