//! One action for many VMs.

use domain::{
    envelope::Command,
    limit::BATCH_MAX,
    rejected::Rejected,
    vm::{BatchAction, Vm, VmCommand},
};
use proto::{convert::invalid, v1};
use serde::Deserialize;
use tonic::Request;

use super::{Api, MESSAGE, list::ensure_exclusions_exist};
use crate::api::{
    Reply,
    change::{new_id, not_found},
    errors,
    filter::Filter,
    search_terms::SearchTerms,
    visible::CallerView,
};

impl Api {
    pub(super) async fn act_on_many(&self, request: Request<v1::ActOnVmsRequest>) -> Reply {
        let action = read_action(&request.get_ref().action).map_err(errors::rejected)?;
        // Select from the newest state: the state machine does not check the filter again.
        let newest = self.view(None).await?;
        self.change(request, |message, _, operation| {
            let project = newest.project_or_all(&message.project)?;
            let action = match (action, message.now) {
                (BatchAction::Delete, true) => BatchAction::DeleteNow,
                (_, false) => action,
                (_, true) => return Err(invalid("now", "applies only to delete; leave it out")),
            };
            let vms = select_vms(&newest, message)?;
            let vms = vms.into_iter().map(|vm| (vm.id, new_id())).collect();
            Ok(Command::Vm(VmCommand::Batch { operation, project, action, vms }))
        })
        .await
    }
}

fn read_action(text: &str) -> Result<BatchAction, Rejected> {
    let read: Result<BatchAction, serde::de::value::Error> =
        BatchAction::deserialize(serde::de::value::StrDeserializer::new(text));
    read.ok().filter(|action| *action != BatchAction::DeleteNow).ok_or_else(|| {
        let known = "start, stop, kill, reboot, reset, pause, resume, migrate or delete";
        invalid("action", format!("must be {known}"))
    })
}

/// Returns the named VMs, or those that match the filter and query.
fn select_vms<'a>(
    view: &'a CallerView,
    message: &v1::ActOnVmsRequest,
) -> Result<Vec<&'a Vm>, Rejected> {
    let by_name = message.filter.is_empty() && message.query.is_empty();
    if by_name == message.vms.is_empty() {
        return Err(invalid("vms", "name VMs, or give a filter or a query that matches them"));
    }
    if by_name {
        let named = |text: &String| match message.project.as_str() {
            "-" => text
                .parse()
                .ok()
                .and_then(|id| view.vm_by_id(id))
                .ok_or_else(|| not_found("VM", text)),
            project => Ok(view.vm(project, text)?),
        };
        return message.vms.iter().map(named).collect();
    }
    let terms = SearchTerms::parse("query", &message.query)?;
    let filter = match message.filter.as_str() {
        "" => Filter::default(),
        text => Filter::parse_for_change(text, MESSAGE)?,
    };
    if filter.is_empty() && terms.is_empty() {
        return Err(invalid("filter", r#"is empty; `name:""` selects all VMs"#));
    }
    ensure_exclusions_exist(view, &filter, "filter")?;

    let matching = view.projects_of(&message.project)?.into_iter();
    let matching = matching.flat_map(|project| view.vms_from(project, None));
    let matching = matching.filter(|vm| view.matches_terms(vm, &terms));
    let matching = matching.filter(|vm| filter.is_empty() || filter.matches(&view.show_vm(vm)));
    let vms: Vec<&Vm> = matching.take(BATCH_MAX + 1).collect();
    match vms.len() {
        0 => Err(invalid("filter", "matches no VM")),
        1..=BATCH_MAX => Ok(vms),
        _ => Err(invalid("filter", format!("matches more than {BATCH_MAX} VMs; narrow it"))),
    }
}
