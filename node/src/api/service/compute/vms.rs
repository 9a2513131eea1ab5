//! VMs.

mod act;
mod adopt;
mod console;
mod create;
mod explain;
mod guest;
mod list;
pub(crate) mod plan;
mod update;
mod validate;

use std::time::Duration;

use domain::{
    Revision, State,
    disk::disk_wait,
    envelope::Command,
    host::Host,
    id::{OperationId, VmId},
    rejected::{Reason, Rejected},
    schedule::{Schedule, VmScheduleCommand},
    snapshot::SnapshotCommand,
    vm::{Vm, VmCommand, ensure_migratable},
};
use proto::{
    convert, v1,
    v1::{vms_client::VmsClient, vms_server::Vms},
};
use raft_store::Consistency;
use tonic::{Request, Response, Status};

use super::hosts::host;
use crate::api::visible::Effect;
use crate::api::{
    Api, Reply,
    change::{etag, new_id, not_found},
    cloud_init, errors,
    guest_connection::network_host,
    relay::{HostLocation, call_driver, forward},
    visible::CallerView,
};
use create::create_command;

const MESSAGE: &str = "novacron.v1.Vm";

impl Api {
    /// Gives a VM's host some time to apply a change that has no operation to wait for, such as another CD.
    async fn await_live_changes(&self, project: &str, vm: &str) -> Result<(), Status> {
        const TIMEOUT: Duration = Duration::from_secs(5);
        let mut views = self.store.views()?;
        let applied = views.wait_for(|view| {
            let is_behind = |vm: &Vm| view.instance(vm).is_some_and(|it| it.changes < vm.changes);
            !view.vm(project, vm).is_ok_and(|vm| vm.operation.is_none() && is_behind(vm))
        });
        // After the timeout, the state machine says what is unfinished.
        let _ = tokio::time::timeout(TIMEOUT, applied).await;
        Ok(())
    }
}

/// Accepts the losses that a migration's options ask for.
fn accept_ordered_losses(message: &mut v1::MigrateVmRequest) {
    let Some(cloud) = &message.cloud else { return };
    let accepted = &mut message.mutation.get_or_insert_default().accept_losses;

    if cloud.keep_nic == Some(false) {
        accepted.push(Effect::LeftNetwork.what().to_owned());
    }
    if cloud.rent.as_ref().is_some_and(|rent| rent.price_max_micros_per_hour > 0) {
        accepted.push(Effect::RaisedPrice.what().to_owned());
    }
}

impl Vms for Api {
    async fn create_vm(&self, request: Request<v1::CreateVmRequest>) -> Reply {
        let (id, message): (VmId, _) = (new_id(), request.get_ref());
        if message.awaits_blocks {
            let command = |message: &_, view: &_, operation| {
                create::import_command(message, view, id, operation).map(Command::Remote)
            };
            return self.change(request, command).await;
        }

        if !message.import_disks.is_empty() {
            let image =
                convert::name("spec.image", drivers::ADOPTED_IMAGE).map_err(errors::rejected)?;
            let is_dry_run = message.mutation.as_ref().is_some_and(|it| it.validate_only);
            let dry_run =
                |view: &CallerView| create_command(message, view, id, new_id()).map(Command::Vm);
            if let Some(outcome) =
                self.add_placeholder(&image, is_dry_run.then_some(&dry_run)).await?
            {
                return Ok(outcome);
            }
        }
        self.change(request, |message, view, operation| {
            create_command(message, view, id, operation).map(Command::Vm)
        })
        .await
    }

    async fn get_adoptable_vm(
        &self,
        request: Request<v1::GetAdoptableVmRequest>,
    ) -> Reply<v1::AdoptableVm> {
        self.adoptable_vm(request).await
    }

    async fn adopt_vm(&self, request: Request<v1::AdoptVmRequest>) -> Reply {
        self.adopt_or_forward(request).await
    }

    async fn get_vm(&self, request: Request<v1::GetVmRequest>) -> Reply<v1::Vm> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let view = view.omitting_secrets(message.omit_secrets);
        let vm = view.vm(&message.project, &message.vm)?;
        let shown = v1::Vm { predecessors: view.predecessors(vm), ..view.show_vm(vm) };
        Ok(Response::new(update::with_spec_etag(shown, &vm.spec)))
    }

    async fn list_vms(&self, request: Request<v1::ListVmsRequest>) -> Reply<v1::ListVmsResponse> {
        let mut response = self.list_vm_page(request.into_inner()).await?;

        // An admin needs the list most when a disk is full. Each VM's `hidden` names what is left out.
        if let Some(call) = crate::api::call::current()
            && self.recorder.record_user_data(&call).await.is_err()
        {
            response.vms.iter_mut().for_each(convert::vm::omit_secrets);
        }
        Ok(Response::new(response))
    }

    async fn update_vm(&self, mut request: Request<v1::UpdateVmRequest>) -> Reply {
        update::mask_for_spec_etag(request.get_mut());
        self.update(request, &["project", "vm", "specEtag"], update::unchanged, update::command)
            .await
    }

    async fn rename_vm(&self, request: Request<v1::RenameVmRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let vm = view.vm(&message.project, &message.name)?.id;
            let name = convert::name("new_name", &message.new_name)?;
            Ok(Command::Vm(VmCommand::Rename { vm, name }))
        })
        .await
    }

    async fn move_vm(&self, request: Request<v1::MoveVmRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let network = Some(&message.network).filter(|name| !name.is_empty());
            Ok(Command::Vm(VmCommand::Move {
                vm: view.vm(&message.project, &message.vm)?.id,
                project: convert::name("to_project", &message.to_project)?,
                name: convert::optional_name("new_name", &message.new_name)?,
                network: network
                    .map(|name| convert::vm::read_network("network", name))
                    .transpose()?,
            }))
        })
        .await
    }

    async fn suspend_vm(&self, request: Request<v1::VmActionRequest>) -> Reply {
        let suspend = |vm, operation| {
            Command::Snapshot(SnapshotCommand::Suspend { vm, volume: new_id(), operation })
        };
        self.change_vm(request, "suspend", suspend).await
    }

    async fn discard_vm_memory(&self, request: Request<v1::VmActionRequest>) -> Reply {
        self.change_vm(request, "discard-memory", |vm, _| {
            Command::Snapshot(SnapshotCommand::DiscardMemory { vm })
        })
        .await
    }

    async fn schedule_vm(&self, request: Request<v1::ScheduleVmRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let vm = view.vm(&message.project, &message.vm)?.id;
            let parse = |it: &v1::VmSchedule| {
                Schedule::parse(&it.times, &it.time_zone, crate::clock::wall_ms())
            };
            let schedule = message.schedule.as_ref().map(parse).transpose();
            let schedule = schedule.map_err(|problem| convert::invalid("schedule", problem))?;
            Ok(Command::VmSchedule(VmScheduleCommand::Set { vm, schedule }))
        })
        .await
    }

    async fn rebuild_vm(&self, request: Request<v1::RebuildVmRequest>) -> Reply {
        self.change(request, |message, view, operation| {
            let vm = view.vm(&message.project, &message.name)?;
            let (image, user_data) = convert::vm::read_rebuild(message)?;
            if let Some(data) = user_data.as_ref().filter(|data| **data != vm.spec.user_data) {
                cloud_init::check_user_data("user_data", data)?;
            }

            let etag = etag(message.etag);
            Ok(Command::Vm(VmCommand::Rebuild { vm: vm.id, image, user_data, etag, operation }))
        })
        .await
    }

    async fn get_vm_defaults(
        &self,
        request: Request<v1::GetVmDefaultsRequest>,
    ) -> Reply<v1::VmDefaults> {
        let view = self.view(None).await?;
        Ok(Response::new(view.vm_defaults(&request.get_ref().project)?))
    }

    async fn start_vm(&self, request: Request<v1::VmActionRequest>) -> Reply {
        self.act_on_vm(request, "start", |vm, operation| VmCommand::Start { vm, operation }).await
    }

    async fn rescue_vm(&self, request: Request<v1::VmActionRequest>) -> Reply {
        self.act_on_vm(request, "rescue", |vm, operation| VmCommand::Rescue { vm, operation }).await
    }

    async fn stop_vm(&self, request: Request<v1::StopVmRequest>) -> Reply {
        self.change(request, |message, view, operation| {
            let vm = view.vm(&message.project, &message.vm)?.id;
            Ok(Command::Vm(VmCommand::Stop { vm, force: message.force, operation }))
        })
        .await
    }

    async fn reboot_vm(&self, request: Request<v1::RebootVmRequest>) -> Reply {
        let v1::RebootVmRequest { mutation, project, vm, force } = request.into_inner();
        let name = if force { "reset" } else { "reboot" };
        let request = Request::new(v1::VmActionRequest { mutation, project, vm });
        self.act_on_vm(request, name, |vm, operation| VmCommand::Reboot { vm, force, operation })
            .await
    }

    async fn pause_vm(&self, request: Request<v1::VmActionRequest>) -> Reply {
        self.act_on_vm(request, "pause", |vm, operation| VmCommand::Pause { vm, operation }).await
    }

    async fn resume_vm(&self, request: Request<v1::VmActionRequest>) -> Reply {
        self.act_on_vm(request, "resume", |vm, operation| VmCommand::Resume { vm, operation }).await
    }

    async fn act_on_vms(&self, request: Request<v1::ActOnVmsRequest>) -> Reply {
        self.act_on_many(request).await
    }

    async fn get_console_log(
        &self,
        request: Request<v1::GetConsoleLogRequest>,
    ) -> Reply<v1::ConsoleLog> {
        self.console_log(request).await
    }

    async fn get_picture(&self, request: Request<v1::GetPictureRequest>) -> Reply<v1::Picture> {
        self.take_screenshot(request).await
    }

    async fn create_ticket(&self, request: Request<v1::CreateTicketRequest>) -> Reply<v1::Ticket> {
        self.ticket(request).await
    }

    async fn get_vm_usage(&self, request: Request<v1::GetVmUsageRequest>) -> Reply<v1::VmUsage> {
        let message = request.get_ref();
        let view = self.view(None).await?;
        let instance = view.instance(view.vm(&message.project, &message.vm)?);
        let Some(instance) = instance else { return Ok(Response::new(v1::VmUsage::default())) };
        match self.locate_host(&view, network_host(instance)?, request.metadata())? {
            HostLocation::Local(host) => {
                let (usage, disk_layers) = match view.tunnelled_guest(instance.vm, &host) {
                    Some(rented) => (call_driver(rented.refresh()).await?, None),
                    None => (
                        call_driver(host.driver.usage(instance.vm)).await?,
                        call_driver(host.driver.layers(instance.vm)).await.ok(),
                    ),
                };
                Ok(Response::new(v1::VmUsage {
                    cpu_ns: usage.cpu_ns,
                    memory_mib: usage.memory_mib,
                    disk_read_bytes: usage.disk_read_bytes,
                    disk_written_bytes: usage.disk_written_bytes,
                    network_received_bytes: usage.network_received_bytes,
                    network_sent_bytes: usage.network_sent_bytes,
                    disk_layers,
                }))
            }
            HostLocation::Remote(node) => forward!(node, VmsClient, get_vm_usage, request),
        }
    }

    async fn migrate_vm(&self, mut request: Request<v1::MigrateVmRequest>) -> Reply {
        accept_ordered_losses(request.get_mut());
        let message = request.get_ref();
        let since = Revision::from_u64(message.mutation.as_ref().map_or(0, |it| it.since_revision));
        let view = self.store.read(Consistency::AtLeast(since)).await;
        self.await_live_changes(&message.project, &message.vm).await?;
        if let Ok(view) = view {
            if view.is_cluster_target(&message.host) {
                return Box::pin(self.migrate_to_cluster(request)).await;
            }
            if let Ok(vm) = view.vm(&message.project, &message.vm)
                && let Some(to) = view.cloud_place(vm, &message.host, message.cloud.as_ref())?
            {
                return Box::pin(self.migrate_disk(request, to)).await;
            }
        }
        let (overrides, priority) =
            convert::vm::read_migration(request.get_ref()).map_err(errors::rejected)?;
        self.change(request, |message, view, operation| {
            let row = view.vm(&message.project, &message.vm)?;
            let to = match message.host.as_str() {
                "" => None,
                text => {
                    let state = view.full_state()?;
                    let to = host(state, text).ok_or_else(|| not_found("host", text))?;
                    ensure_host_fits(state, row, to)?;
                    Some(to.id)
                }
            };
            Ok(Command::Vm(VmCommand::Migrate { vm: row.id, to, overrides, priority, operation }))
        })
        .await
    }

    async fn move_vm_disks(&self, request: Request<v1::MoveVmDisksRequest>) -> Reply {
        let pool = convert::pool(&request.get_ref().pool).map_err(errors::rejected)?;
        self.change(request, |message, view, operation| {
            let vm = view.vm(&message.project, &message.vm)?.id;
            Ok(Command::Vm(VmCommand::MoveDisks {
                vm,
                pool: pool.clone(),
                encrypt: message.encrypt,
                operation,
            }))
        })
        .await
    }

    async fn explain_vm(
        &self,
        request: Request<v1::ExplainVmRequest>,
    ) -> Reply<v1::ExplainVmResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let (state, row) = (view.full_state()?, view.vm(&message.project, &message.vm)?);
        let host_filter = match message.host.as_str() {
            "" => None,
            text => {
                let found = host(state, text).map(|host| host.id);
                Some(found.ok_or_else(|| errors::rejected(not_found("host", text)))?)
            }
        };
        let results = planner::place::host_fits(state, row).into_iter();
        let results = results
            .filter(|result| host_filter.is_none_or(|host_filter| host_filter == result.host));
        let hosts = results.filter_map(|result| explain::show_host_fit(state, row, result));
        Ok(Response::new(v1::ExplainVmResponse {
            message: convert::vm::problem(state, row)
                .or_else(|| domain::network::tunnel_problem(state, row))
                .unwrap_or_default(),
            hosts: hosts.collect(),
            budgets: explain::budgets(state, row),
        }))
    }

    async fn plan_vms(&self, request: Request<v1::PlanVmsRequest>) -> Reply<v1::PlanVmsResponse> {
        Ok(Response::new(self.plan(request.into_inner()).await?))
    }

    async fn delete_vm(&self, request: Request<v1::DeleteVmRequest>) -> Reply {
        self.change(request, |message, view, operation| {
            let vm = view.vm(&message.project, &message.vm)?.id;
            let now = message.now;
            Ok(Command::Vm(VmCommand::Delete { vm, etag: etag(message.etag), operation, now }))
        })
        .await
    }
}

/// An action on a VM, for the request digest. It includes the verb, so the same request id with another verb is not a
/// retry.
#[derive(Clone, PartialEq, prost::Message)]
struct Verb {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(string, tag = "2")]
    project: String,
    #[prost(string, tag = "3")]
    vm: String,
}

impl Api {
    async fn act_on_vm(
        &self,
        request: Request<v1::VmActionRequest>,
        verb: &str,
        command: impl Fn(VmId, OperationId) -> VmCommand + Send + Sync,
    ) -> Reply {
        self.change_vm(request, verb, |vm, operation| Command::Vm(command(vm, operation))).await
    }

    async fn change_vm(
        &self,
        request: Request<v1::VmActionRequest>,
        verb: &str,
        command: impl Fn(VmId, OperationId) -> Command + Send + Sync,
    ) -> Reply {
        let v1::VmActionRequest { mutation, project, vm } = request.into_inner();
        let verb = Verb { name: verb.to_owned(), project, vm };
        self.change_with_digest(
            "novacron::api::vms::Verb",
            mutation,
            &verb,
            |verb, view, operation| Ok(command(view.vm(&verb.project, &verb.vm)?.id, operation)),
        )
        .await
    }
}

/// Refuses a target host that cannot take the VM, since the migration would wait until an admin intervenes. Hosts that
/// are unreachable or stopped for maintenance pass, because they come back by themselves. Unfinished work on the VM's
/// disks is no reason to refuse either. The state machine reports all other problems.
fn ensure_host_fits(state: &State, vm: &Vm, to: &Host) -> Result<(), Rejected> {
    let is_available = to.is_reachable()
        && !state.misses_renewals(to.id)
        && state.absence_left_ms(to.id).is_none();
    if !is_available || ensure_migratable(state, vm).is_err() {
        return Ok(());
    }

    let mut results = planner::place::host_fits(state, vm).into_iter();
    let result = results.find(|it| it.host == to.id && !it.is_current);
    let mut refusals = result.map(|it| it.refusals).unwrap_or_default();
    let wait = disk_wait(state, vm, to);
    refusals.retain(|refusal| Some(refusal) != wait.as_ref());
    if refusals.is_empty() {
        return Ok(());
    }

    let message = format!("host {} cannot run VM {}: {}", to.name, vm.name, refusals.join(", "));
    Err(Rejected::new(Reason::HostUnfit, message))
}
