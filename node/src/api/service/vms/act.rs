//! One action for many VMs.

use domain::{
    envelope::Command,
    limit::BATCH_MAX,
    rejected::Rejected,
    vm::{Action, Vm, VmCommand},
};
use proto::{convert::invalid, v1};
use serde::Deserialize;
use tonic::Request;

use super::{Api, MESSAGE};
use crate::api::{
    Reply,
    change::{mint, not_found},
    errors,
    filter::Filter,
    visible::Visible,
    words::Words,
};

impl Api {
    pub(super) async fn act_on_many(&self, request: Request<v1::ActOnVmsRequest>) -> Reply {
        let action = read_action(&request.get_ref().action).map_err(errors::rejected)?;
        // Select from the newest state: the state machine does not check the filter again.
        let newest = self.view(None).await?;
        self.change(request, |message, _, operation| {
            let project = newest.one_or_all(&message.project)?;
            let vms = chosen(&newest, message)?;
            let vms = vms.into_iter().map(|vm| (vm.id, mint())).collect();
            Ok(Command::Vm(VmCommand::Batch { operation, project, action, vms }))
        })
        .await
    }
}

fn read_action(text: &str) -> Result<Action, Rejected> {
    let read: Result<Action, serde::de::value::Error> =
        Action::deserialize(serde::de::value::StrDeserializer::new(text));
    read.map_err(|_| {
        let known = "start, stop, kill, reboot, reset, pause, resume, migrate or delete";
        invalid("action", format!("must be {known}"))
    })
}

/// Returns the named VMs, or those that match the filter and query.
fn chosen<'a>(seen: &'a Visible, message: &v1::ActOnVmsRequest) -> Result<Vec<&'a Vm>, Rejected> {
    let all = message.filter.is_empty() && message.query.is_empty();
    if all == message.vms.is_empty() {
        return Err(invalid("vms", "name VMs, or give a filter or a query that matches them"));
    }
    if all {
        let named = |text: &String| match message.project.as_str() {
            "-" => {
                text.parse().ok().and_then(|id| seen.vm_of(id)).ok_or_else(|| not_found("VM", text))
            }
            project => Ok(seen.vm(project, text)?),
        };
        return message.vms.iter().map(named).collect();
    }
    let (filter, words) =
        (Filter::parse(&message.filter, MESSAGE)?, Words::read("query", &message.query)?);
    if filter.is_empty() && words.is_empty() {
        return Err(invalid("filter", "is empty; `name:` selects all VMs"));
    }
    let passing = seen.projects_of(&message.project)?.into_iter();
    let passing = passing.flat_map(|project| seen.vms_from(project, None));
    let passing = passing.filter(|vm| seen.has_words(vm, &words));
    let passing = passing.filter(|vm| filter.is_empty() || filter.passes(&seen.show_vm(vm)));
    let vms: Vec<&Vm> = passing.take(BATCH_MAX + 1).collect();
    match vms.len() {
        0 => Err(invalid("filter", "matches no VM")),
        1..=BATCH_MAX => Ok(vms),
        _ => Err(invalid("filter", format!("matches more than {BATCH_MAX} VMs; narrow it"))),
    }
}
