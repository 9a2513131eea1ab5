//! Hosts.

mod devices;
mod examine;
mod orphans;
mod power;

use std::collections::BTreeMap;

use domain::{
    State,
    envelope::Command,
    host::{Host, HostCommand, Schedule},
    id::{HostId, VmId},
    label::LabelKey,
    limit,
    rejected::Rejected,
    vm::Vm,
};
use drivers::ForeignVm;
use planner::place::DrainOutcome;
use proto::{
    convert, v1,
    v1::{hosts_client::HostsClient, hosts_server::Hosts},
};
use tonic::{Request, Response};

use crate::api::{
    Api, Reply,
    change::{new_id, not_found},
    errors::Refused,
    find_by_id_or_name,
    list::{LazyRow, page},
    mask,
    relay::{HostLocation, call_driver, forward},
    visible::CallerView,
};

const MESSAGE: &str = "novacron.v1.Host";

pub(crate) fn host<'a>(state: &'a State, text: &str) -> Option<&'a Host> {
    find_by_id_or_name(
        text,
        |id: HostId| state.hosts.get(&id).map(|host| &**host),
        |name| state.host_named(&name).map(|host| &**host),
    )
}

/// Finds a host by name or id. Needs a cluster role.
pub(super) fn find_host<'a>(view: &'a CallerView, text: &str) -> Result<&'a Host, Refused> {
    host(view.full_state()?, text).ok_or_else(|| not_found("host", text).into())
}

/// Returns each VM's latest migration failure in the host's drain.
fn drain_failures(state: &State, host: &Host) -> BTreeMap<VmId, String> {
    let failed = host.drain.into_iter().flat_map(|drain| state.failed_children(drain));
    let mut reasons = BTreeMap::new();
    for child in failed {
        if let Some(vm) = child.vm() {
            reasons.entry(vm).or_insert_with(|| child.message.clone());
        }
    }
    reasons
}

pub(in crate::api) fn drain_row(
    state: &State,
    vm: &Vm,
    fate: DrainOutcome,
    failed: Option<String>,
) -> v1::DrainRow {
    let failed = failed.unwrap_or_default();
    let (fate, host, reason) = match fate {
        DrainOutcome::Leaving => ("leaving", None, failed),
        DrainOutcome::Waits => ("waits", None, "another operation on it must end first".to_owned()),
        DrainOutcome::MigratesTo(host) => ("leaves", state.hosts.get(&host), failed),
        DrainOutcome::Stays(_) if planner::place::can_wake_for_migration(state, vm) => {
            ("waits", None, "a sleeping host must wake first".to_owned())
        }
        DrainOutcome::Stays(reason) => ("stays", None, reason),
    };
    v1::DrainRow {
        project: vm.project.to_string(),
        vm: vm.name.to_string(),
        fate: fate.to_owned(),
        host: host.map(|host| host.name.to_string()).unwrap_or_default(),
        reason,
    }
}

impl Api {
    async fn schedule(
        &self,
        request: Request<v1::ScheduleHostRequest>,
        schedule: Schedule,
    ) -> Reply {
        let v1::ScheduleHostRequest { mutation, host } = request.into_inner();
        // Cordon, drain and uncordon share a request message. The digest includes the action, so the same request id
        // with another action is not a retry.
        let verb = Scheduling { host, schedule: schedule.as_str().to_owned() };
        self.change_with_digest(SCHEDULING, mutation, &verb, |verb, view, operation| {
            let row = find_host(view, &verb.host)?;
            let operation = (schedule == Schedule::Draining).then_some(operation);
            Ok(Command::Host(HostCommand::Schedule { host: row.id, schedule, operation }))
        })
        .await
    }
}

/// Returns the label changes; `None` removes a label.
fn labels(message: &v1::LabelHostRequest) -> Result<BTreeMap<LabelKey, Option<String>>, Rejected> {
    let mut labels = BTreeMap::new();
    for (label, value) in &message.set {
        let key = convert::label_key("set", label)?;
        labels.insert(key, Some(convert::line(&format!("set.{label}"), value.clone())?));
    }
    for label in &message.remove {
        if labels.insert(convert::label_key("remove", label)?, None).is_some() {
            return Err(convert::invalid("remove", format!("{label} is set as well")));
        }
    }
    Ok(labels)
}

/// The name of [`Scheduling`] in request digests.
const SCHEDULING: &str = "novacron::api::hosts::Scheduling";

#[derive(Clone, PartialEq, prost::Message)]
struct Scheduling {
    #[prost(string, tag = "1")]
    host: String,
    #[prost(string, tag = "2")]
    schedule: String,
}

impl Hosts for Api {
    async fn get_host(&self, request: Request<v1::GetHostRequest>) -> Reply<v1::Host> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let row = find_host(&view, &message.host)?;
        Ok(Response::new(convert::host::host(view.full_state()?, row)))
    }

    async fn list_hosts(
        &self,
        request: Request<v1::ListHostsRequest>,
    ) -> Reply<v1::ListHostsResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let state = view.full_state()?;
        let rows = state.hosts_by_name();
        let rows = rows.map(|row| LazyRow::new(&row.name, || convert::host::host(state, row)));
        let (hosts, next_page_token) = page(message.page, MESSAGE, "", rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListHostsResponse { hosts, next_page_token, revision }))
    }

    async fn list_foreign_vms(
        &self,
        request: Request<v1::ListForeignVmsRequest>,
    ) -> Reply<v1::ListForeignVmsResponse> {
        let message = request.get_ref();
        let view = self.view(None).await?;
        let row = find_host(&view, &message.host)?;
        match self.locate_host(&view, row.id, request.metadata())? {
            HostLocation::Local(host) => {
                let foreign = call_driver(host.driver.foreign()).await?.into_iter();
                let price = |machine_type: &str| {
                    Some(view.full_state().ok()?.matching_offer(row, machine_type)?.0)
                };
                let vms =
                    foreign.map(|ForeignVm { name, uuid, running, machine_type, cluster }| {
                        v1::ForeignVm {
                            name,
                            uuid,
                            running,
                            price_micros_per_hour: price(&machine_type).unwrap_or_default(),
                            machine: machine_type,
                            cluster: cluster.map(|cluster| cluster.to_string()).unwrap_or_default(),
                        }
                    });
                Ok(Response::new(v1::ListForeignVmsResponse { vms: vms.collect() }))
            }
            HostLocation::Remote(node) => forward!(node, HostsClient, list_foreign_vms, request),
        }
    }

    async fn examine_host(
        &self,
        request: Request<v1::ExamineHostRequest>,
    ) -> Reply<v1::ExamineHostResponse> {
        let view = self.view(None).await?;
        let row = find_host(&view, &request.get_ref().host)?;
        match self.locate_host(&view, row.id, request.metadata())? {
            HostLocation::Local(_) => Ok(Response::new(
                examine::run(view.full_state()?, row, self.config_file.as_deref()).await,
            )),
            HostLocation::Remote(node) => forward!(node, HostsClient, examine_host, request),
        }
    }

    async fn list_host_devices(
        &self,
        request: Request<v1::ListHostDevicesRequest>,
    ) -> Reply<v1::ListHostDevicesResponse> {
        let view = self.view(None).await?;
        let row = find_host(&view, &request.get_ref().host)?;
        devices::ensure_supported(row)?;
        match self.locate_host(&view, row.id, request.metadata())? {
            HostLocation::Local(host) => {
                devices::list(view.full_state()?, &host).await.map(Response::new)
            }
            HostLocation::Remote(node) => forward!(node, HostsClient, list_host_devices, request),
        }
    }

    async fn mark_device_cleaned(
        &self,
        request: Request<v1::MarkDeviceCleanedRequest>,
    ) -> Reply<v1::MarkDeviceCleanedResponse> {
        let view = self.view(None).await?;
        let row = find_host(&view, &request.get_ref().host)?;
        devices::ensure_supported(row)?;
        match self.locate_host(&view, row.id, request.metadata())? {
            HostLocation::Local(host) => {
                devices::mark_cleaned(&host, &request.get_ref().address).await.map(Response::new)
            }
            HostLocation::Remote(node) => forward!(node, HostsClient, mark_device_cleaned, request),
        }
    }

    async fn list_orphans(
        &self,
        request: Request<v1::ListOrphansRequest>,
    ) -> Reply<v1::ListOrphansResponse> {
        let view = self.view(None).await?;
        let message = request.get_ref();
        let row = find_host(&view, &message.host)?;
        match self.locate_host(&view, row.id, request.metadata())? {
            HostLocation::Local(host) => {
                orphans::list(view.full_state()?, &host).await.map(Response::new)
            }
            HostLocation::Remote(node) => forward!(node, HostsClient, list_orphans, request),
        }
    }

    async fn delete_orphan(
        &self,
        request: Request<v1::DeleteOrphanRequest>,
    ) -> Reply<v1::DeleteOrphanResponse> {
        let view = self.view(None).await?;
        let message = request.get_ref();
        let row = find_host(&view, &message.host)?;
        match self.locate_host(&view, row.id, request.metadata())? {
            HostLocation::Local(host) => {
                orphans::delete(view.full_state()?, &host, message).await.map(Response::new)
            }
            HostLocation::Remote(node) => forward!(node, HostsClient, delete_orphan, request),
        }
    }

    async fn cordon_host(&self, request: Request<v1::ScheduleHostRequest>) -> Reply {
        self.schedule(request, Schedule::Cordoned).await
    }

    async fn drain_host(&self, request: Request<v1::ScheduleHostRequest>) -> Reply {
        self.schedule(request, Schedule::Draining).await
    }

    async fn uncordon_host(&self, request: Request<v1::ScheduleHostRequest>) -> Reply {
        self.schedule(request, Schedule::Open).await
    }

    async fn sleep_host(&self, request: Request<v1::SleepHostRequest>) -> Reply {
        self.change(request, |message, view, operation| {
            power::sleep(view.full_state()?, find_host(view, &message.host)?, operation)
        })
        .await
    }

    async fn wake_host(&self, request: Request<v1::WakeHostRequest>) -> Reply {
        self.change(request, |message, view, _| {
            Ok(power::wake(find_host(view, &message.host)?, message.test))
        })
        .await
    }

    async fn preview_drain(
        &self,
        request: Request<v1::PreviewDrainRequest>,
    ) -> Reply<v1::PreviewDrainResponse> {
        let message = request.into_inner();
        let view = self.view(None).await?;
        let (state, row) = (view.full_state()?, find_host(&view, &message.host)?);
        let outcomes = planner::place::plan_drain(state, row.id).into_iter();
        let mut failed = drain_failures(state, row);
        let vms = outcomes.filter_map(|(vm, fate)| {
            Some(drain_row(state, state.vms.get(&vm)?, fate, failed.remove(&vm)))
        });
        Ok(Response::new(v1::PreviewDrainResponse { vms: vms.collect() }))
    }

    async fn restore_host(&self, request: Request<v1::ScheduleHostRequest>) -> Reply {
        let v1::ScheduleHostRequest { mutation, host } = request.into_inner();
        // The outcome names the last VM that returns.
        crate::api::call::note_subject(["", &host]);

        let verb = Scheduling { host, schedule: "restore".to_owned() };
        self.change_with_digest(SCHEDULING, mutation, &verb, |verb, view, operation| {
            let (state, row) = (view.full_state()?, find_host(view, &verb.host)?);
            let drained_vms = state.vms.values().filter(|vm| vm.home == Some(row.id));
            let moves = drained_vms.take(limit::BATCH_MAX).map(|vm| (vm.id, new_id())).collect();
            Ok(Command::Host(HostCommand::Restore { host: row.id, operation, moves }))
        })
        .await
    }

    async fn label_host(&self, request: Request<v1::LabelHostRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let row = find_host(view, &message.host)?;
            let labels = labels(message)?;
            Ok(Command::Host(HostCommand::Label { host: row.id, labels }))
        })
        .await
    }

    async fn update_host(&self, mut request: Request<v1::UpdateHostRequest>) -> Reply {
        mask::keep_named(request.get_mut(), &["host"])?;
        self.change(request, |message, view, _| {
            let host = find_host(view, &message.host)?.id;
            let missing = || convert::invalid("description", "is required; send \"\" to remove it");
            let description = message.description.clone().ok_or_else(missing)?;
            Ok(Command::Host(HostCommand::Describe { host, description }))
        })
        .await
    }

    async fn confirm_host_dead(&self, request: Request<v1::ConfirmHostDeadRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let row = find_host(view, &message.host)?;
            let boot = row.boot().unwrap_or_default();
            Ok(Command::Host(HostCommand::ConfirmDead { host: row.id, boot }))
        })
        .await
    }

    async fn remove_host(&self, request: Request<v1::RemoveHostRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let row = find_host(view, &message.host)?;
            Ok(Command::Host(HostCommand::Remove { host: row.id }))
        })
        .await
    }
}
