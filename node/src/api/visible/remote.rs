//! Migrations between clusters, and standbys.

use std::{sync::Arc, time::Duration};

use actors::ImageFiles;
use cloud::PeerCluster;
use domain::{
    Fence,
    id::{HostId, VmId},
    image::Image,
    name::Name,
    provider::Provider,
    rejected::{Reason, Rejected},
    remote::{CLUSTER_KIND, Destination, Offer, Order, PeerVm, Standing, Term},
    standby::{Notification, Plan, Standby},
    vm::Vm,
};
use drivers::LaunchSpec;
use proto::{convert, v1};

use super::CallerView;
use crate::{
    api::{change::not_found, errors::Refused},
    clouds,
    sealing::Sealer,
};

/// A user waits for these calls.
const CALL_TIMEOUT: Duration = Duration::from_secs(4);

impl CallerView {
    /// Whether the target of a migration is another cluster. A name that a host has means the host.
    pub(in crate::api) fn is_cluster_target(&self, text: &str) -> bool {
        let is_host = || self.state().hosts.values().any(|host| host.name.as_str() == text);
        text.starts_with("cluster:") || self.cluster_named(text).is_some() && !is_host()
    }

    fn cluster_named(&self, text: &str) -> Option<&Provider> {
        let provider = self.state().provider_named(&Name::new(text).ok()?)?;
        let project = self.caller_project().and_then(|name| self.state().projects.get(name));
        let is_offered = project.is_none_or(|it| it.offers.providers.contains_key(&provider.name));
        (provider.kind.as_str() == CLUSTER_KIND && is_offered).then_some(provider)
    }

    /// Resolves `[cluster:]NAME[/PROJECT]`. The default is the only project there that is offered to `own`, or else `own`.
    pub(in crate::api) fn cluster_target(
        &self,
        text: &str,
        own: &Name,
    ) -> Result<(&Provider, Name), Refused> {
        let text = text.strip_prefix("cluster:").unwrap_or(text);
        let (name, project) = text.split_once('/').map_or((text, None), |it| (it.0, Some(it.1)));
        let provider = self.cluster_named(name).ok_or_else(|| {
            let message = not_found("cluster", name).message;
            let remedy = "add it with `novacron provider create --kind novacron`, and offer it to the project";
            Rejected::new(Reason::NotFound, format!("{message}; {remedy}"))
        })?;
        let zones = self.state().zones_of(provider.id).filter_map(|host| host.zone());
        let projects: Vec<&str> = zones.map(|zone| zone.region.as_str()).collect();
        let is_offered = |it: &&str| self.state().is_region_offered(own, provider, it);
        let offered: Vec<&str> = projects.iter().copied().filter(is_offered).collect();
        let wanted = match (project, &offered[..]) {
            (Some(wanted), _) | (None, &[wanted]) => wanted,
            (None, _) => own.as_str(),
        };
        let project = Name::new(wanted).ok().filter(|_| projects.contains(&wanted));
        let project = project.ok_or_else(|| {
            let visible = if self.caller_project().is_some() { &offered } else { &projects };
            let message = format!(
                "choose a project as in cluster:{name}/PROJECT; it has {}",
                if visible.is_empty() {
                    "none for this project".to_owned()
                } else {
                    visible.join(", ")
                }
            );
            Rejected::new(Reason::NotFound, message)
        })?;
        Ok((provider, project))
    }

    /// Opens the target of a migration. Returns its name too.
    pub(in crate::api) fn peer_cluster(
        &self,
        sealer: &Sealer,
        to: &Destination,
    ) -> Result<(Name, PeerCluster), String> {
        let provider =
            self.state().providers.get(&to.provider).ok_or("the provider was deleted")?;
        let peer = clouds::open_peer(sealer, self.state(), provider, &to.project, CALL_TIMEOUT)?;
        Ok((provider.name.clone(), peer))
    }

    /// The image on which a VM's disks are based.
    pub(in crate::api) fn base_image(&self, vm: &Vm) -> Result<Arc<Image>, Refused> {
        let image = self.state().images.get(&vm.image).cloned();
        Ok(image.ok_or_else(|| Rejected::not_found("image", &vm.spec.image))?)
    }

    pub(in crate::api) fn offer(&self, vm: &Vm, to: &Destination, image: Name) -> Offer {
        Offer { is_standby: false, ..self.state().offer(vm, to, image) }
    }

    /// The visible standbys, ordered by project.
    pub(in crate::api) fn standbys(&self) -> impl Iterator<Item = &Standby> {
        self.state().standbys.values().map(|row| &**row).filter(|row| self.sees_row(*row))
    }

    /// The plan that a project's standby sends.
    pub(in crate::api) fn standby_plan(&self, project: &Name) -> Option<Plan> {
        self.state().plan(self.standbys().find(|row| row.project == *project)?)
    }

    pub(in crate::api) fn show_standby(&self, row: &Standby) -> v1::Standby {
        let mut row = row.clone();
        // The program is an admin's, and its output can contain a token.
        for run in row.runs.iter_mut().filter(|_| self.caller_project().is_some()) {
            if let Notification::Failed(reason) = &mut Arc::make_mut(run).notification {
                "an admin of the cluster can see why".clone_into(reason);
            }
        }
        let mut shown = convert::standby::standby(self.state(), &row);
        for run in &mut shown.runs {
            let messages = run.vms.iter_mut().map(|vm| &mut vm.message);
            messages.chain(&mut run.findings).for_each(|text| self.redact_message(text));
        }
        shown
    }

    /// Describes a VM of the caller's project, or its takeover, for another cluster.
    pub(in crate::api) fn show_incoming(&self, project: &Name, id: VmId) -> Option<v1::IncomingVm> {
        let state = self.state();
        let there = state.peer_vm(project, id)?;
        // The note about a passive copy would hide that nothing is wrong.
        let vm = self.vm_by_id(id).filter(|vm| vm.project == *project);
        let troubled = vm.filter(|vm| convert::vm::problem(state, vm).is_some());
        Some(v1::IncomingVm {
            term: there.term.as_u64(),
            phase: there.phase?.as_str().to_owned(),
            idle: there.is_idle,
            advancing: there.is_advancing,
            message: troubled
                .map(|vm| self.show_vm_without_secrets(vm).message)
                .unwrap_or_default(),
            snapshots: there.snapshots.iter().map(ToString::to_string).collect(),
            receiving: there.receiving.map(|(id, _)| id.to_string()).unwrap_or_default(),
            fence: vm.and_then(|vm| state.write_fence(vm)).map_or(0, Fence::as_u64),
            importing: vm.is_some_and(|vm| vm.is_being_imported()),
            active_in: there.active_in.map(|id| id.to_string()).unwrap_or_default(),
        })
    }

    /// Whether another cluster, in which a VM is active in `term`, must learn of this cluster's row.
    pub(in crate::api) fn is_contested(&self, project: &Name, id: VmId, term: Term) -> bool {
        self.state().peer_vm(project, id).is_some_and(|it| it.standing(term) != Standing::Owner)
    }

    /// Opens the clusters that may run a passive copy's VM, each with its name.
    pub(in crate::api) fn possible_sites(
        &self,
        sealer: &Sealer,
        vm: &Vm,
    ) -> Vec<(Name, PeerCluster)> {
        let state = self.state();
        let open = |(id, project)| {
            let provider = state.providers.get(&id)?;
            let peer = clouds::open_peer(sealer, state, provider, &project, CALL_TIMEOUT).ok()?;
            Some((provider.name.clone(), peer))
        };
        state.possible_sites(vm).into_iter().filter_map(open).collect()
    }

    pub(in crate::api) fn forbids_activation(&self, vm: &Vm, there: &PeerVm) -> bool {
        self.state().forbids_activation(vm, there)
    }

    /// Adds the image of a rebuild to an offer.
    pub(in crate::api) fn with_rebuild(
        &self,
        order: Order,
        image: &str,
    ) -> Result<Order, Rejected> {
        let Order::Offer(mut offer) = order else { return Ok(order) };
        if !image.is_empty() {
            offer.rebuilt_from = Some(convert::name("rebuilt_from", image)?);
        }
        Ok(Order::Offer(offer))
    }

    /// Returns the launch spec of a passive copy that expects a live migration.
    pub(in crate::api) fn streamable(
        &self,
        vm: VmId,
        images: &ImageFiles,
    ) -> Result<LaunchSpec, Refused> {
        let state = self.state();
        let instance = self
            .vm_by_id(vm)
            .filter(|vm| vm.expects_stream())
            .and_then(|vm| state.idle_instance(vm));
        let launch = instance.and_then(|it| actors::local_launch_spec(state, it, images));
        Ok(launch
            .ok_or_else(|| Rejected::new(Reason::VmBusy, "the VM expects no live migration"))?)
    }

    /// Returns the host and the launch spec of a passive copy that accepts blocks under this fence.
    pub(in crate::api) fn writable(
        &self,
        vm: &Vm,
        fence: Fence,
        images: &ImageFiles,
    ) -> Result<(HostId, LaunchSpec), Refused> {
        let state = self.state();
        let is_current = state.write_fence(vm) == Some(fence);
        let instance = state.instance_of(vm.id).filter(|_| is_current);
        let found =
            instance.and_then(|it| Some((it.host, actors::local_launch_spec(state, it, images)?)));
        let message = || format!("VM {} accepts no blocks under this fence", vm.name);
        Ok(found.ok_or_else(|| Rejected::new(Reason::Fenced, message()))?)
    }
}
