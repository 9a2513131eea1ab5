//! Lists of VMs, with pagination, text search and counts.

use std::collections::{BTreeMap, BTreeSet};

use domain::{rejected::Rejected, vm::Vm};
use proto::{convert, v1};
use tonic::Status;

use super::{Api, MESSAGE};
use crate::api::{
    call, errors,
    filter::{Filter, nearest},
    list::{CallerCursors, LazyRow, page_of_many, remaining},
    search_terms::SearchTerms,
    visible::CallerView,
};

impl Api {
    pub(super) async fn list_vm_page(
        &self,
        message: v1::ListVmsRequest,
    ) -> Result<v1::ListVmsResponse, Status> {
        let view = self.view(message.freshness.as_ref()).await?;
        let cursors = self.cursors()?;
        let page = if message.counts {
            // Counting visits every VM, which may take long.
            let counted =
                tokio::task::spawn_blocking(move || list_vm_page(&view, &cursors, message));
            counted.await.map_err(|_| Status::internal("listing failed unexpectedly"))?
        } else {
            list_vm_page(&view, &cursors, message)
        }?;
        // Only the VMs of the page count, not those that its filter has seen.
        call::note(|facts| facts.user_data_of.clear());
        page.vms.iter().for_each(|vm| call::note_spec(&vm.project, vm.spec.as_ref()));
        Ok(page)
    }
}

fn list_vm_page(
    view: &CallerView,
    cursors: &CallerCursors,
    message: v1::ListVmsRequest,
) -> Result<v1::ListVmsResponse, Status> {
    view.check_list(&message.project, message.page.as_ref())?;
    if let Some(page) = message.page.as_ref().filter(|page| page.strict) {
        let filter = Filter::parse(&page.filter, MESSAGE);
        let checked =
            filter.and_then(|filter| ensure_exclusions_exist(view, &filter, "page.filter"));
        checked.map_err(errors::rejected)?;
    }

    let projects = view.projects_of(&message.project)?;
    let terms = SearchTerms::parse("query", &message.query).map_err(errors::rejected)?;
    let matching_vms = |project, first| {
        view.vms_from(project, first).filter(|vm: &&Vm| view.matches_terms(vm, &terms))
    };
    let rows = |after: Option<&str>| {
        remaining(&projects, after).into_iter().flat_map(|(project, first)| {
            matching_vms(project, first).map(move |vm| {
                LazyRow::new(format!("{project}\0{}", vm.name), move || view.show_vm(vm))
            })
        })
    };
    let filter = message.page.as_ref().map(|page| page.filter.clone()).unwrap_or_default();
    let scope = format!("{} {}", message.project, message.query);
    let (mut vms, next_page_token) =
        page_of_many(cursors, message.page, (MESSAGE, scope.trim_end()), rows)?;
    if message.omit_secrets {
        vms.iter_mut().for_each(convert::vm::omit_secrets);
    }
    let counts = message.counts.then(|| {
        let filter = Filter::parse(&filter, MESSAGE).map_err(errors::rejected)?;
        let all = projects.iter().copied().flat_map(|project| matching_vms(project, None));
        // Converting a VM is expensive; do it only for a filter.
        let passes = |vm: &&Vm| filter.is_empty() || filter.matches(&view.show_vm(vm));
        Ok::<_, Status>(count_vms(view, all.filter(passes)))
    });
    Ok(v1::ListVmsResponse {
        vms,
        next_page_token,
        revision: view.revision(),
        counts: counts.transpose()?,
    })
}

fn count_vms<'a>(view: &'a CallerView, vms: impl Iterator<Item = &'a Vm>) -> v1::VmCounts {
    let mut total = 0;
    let [mut phases, mut hosts, mut projects] = [(); 3].map(|()| BTreeMap::<&str, u32>::new());
    for vm in vms {
        total += 1;
        *phases.entry(view.phase(vm)).or_default() += 1;
        *projects.entry(vm.project.as_str()).or_default() += 1;
        if let Some((host, _)) = view.host(vm) {
            *hosts.entry(host.as_str()).or_default() += 1;
        }
    }
    let [phases, hosts, projects] = [phases, hosts, projects].map(|counts| {
        counts.into_iter().map(|(group, vm_count)| (group.to_owned(), vm_count)).collect()
    });
    v1::VmCounts { total, phases, hosts, projects }
}

/// Refuses a misspelt label, host or project with `!=`, which would spare no VM. `source` is the request's field.
pub(super) fn ensure_exclusions_exist(
    view: &CallerView,
    filter: &Filter,
    source: &str,
) -> Result<(), Rejected> {
    for key in filter.excluded_labels() {
        let vms =
            view.projects_of("-")?.into_iter().flat_map(|project| view.vms_from(project, None));
        let keys: BTreeSet<&str> =
            vms.flat_map(|vm| vm.spec.labels.keys()).map(|key| key.as_str()).collect();

        // A label that resembles no other may just not be in use yet.
        if !keys.contains(key)
            && let Some(found) = nearest(key, keys.into_iter())
        {
            let problem = format!("no VM has the label {key:?}; did you mean {found:?}?");
            return Err(convert::invalid(source, problem));
        }
    }

    // Other callers must not learn which names exist.
    let Ok(state) = view.full_state() else { return Ok(()) };

    let is_host = |name: &str| state.hosts.values().any(|host| host.name.as_str() == name);
    if let Some(name) = filter.excluded("host").find(|name| !name.is_empty() && !is_host(name)) {
        return Err(convert::invalid(source, format!("there is no host {name:?}")));
    }

    let is_project = |name: &str| state.projects.keys().any(|project| project.as_str() == name);
    if let Some(name) = filter.excluded("project").find(|name| !is_project(name)) {
        return Err(convert::invalid(source, format!("there is no project {name:?}")));
    }
    Ok(())
}
