//! Adoption of foreign VMs: those on a host or at a provider that the cluster did not create.

use actors::LocalHost;
use domain::{
    State,
    envelope::Command,
    host::Host,
    id::OperationId,
    image::ImageCommand,
    name::Name,
    rejected::{Reason, Rejected, Violation},
    vm::{Adoption, Desired, VmCommand},
};
use drivers::{ADOPTED_IMAGE, Adoptable, ErrorKind};
use proto::{convert, v1, v1::vms_client::VmsClient};
use tonic::{Code, Request, Response, Status};

use super::Api;
use crate::api::{
    Reply,
    change::{new_id, not_found, to_response},
    errors::{self, Refused},
    relay::{HostLocation, call_driver, forward},
    service::compute::hosts::host,
    visible::CallerView,
};

fn find_host<'a>(view: &'a CallerView, text: &str) -> Result<&'a Host, Refused> {
    host(view.full_state()?, text).ok_or_else(|| not_found("host", text).into())
}

type MakeCommand<'a> = &'a (dyn Fn(&CallerView) -> Result<Command, Rejected> + Sync);

impl Api {
    pub(super) async fn adoptable_vm(
        &self,
        request: Request<v1::GetAdoptableVmRequest>,
    ) -> Reply<v1::AdoptableVm> {
        let view = self.view(None).await?;
        let message = request.get_ref();
        let row = find_host(&view, &message.host)?;
        match self.locate_host(&view, row.id, request.metadata())? {
            HostLocation::Local(local) => {
                let adoptable = inspect_domain(&local, &message.domain).await?;
                Ok(Response::new(show_adoptable(with_price_limit(
                    view.full_state()?,
                    row,
                    adoptable,
                ))))
            }
            HostLocation::Remote(node) => forward!(node, VmsClient, get_adoptable_vm, request),
        }
    }

    pub(super) async fn adopt_or_forward(&self, request: Request<v1::AdoptVmRequest>) -> Reply {
        let view = self.view(None).await?;
        let row = find_host(&view, &request.get_ref().host)?;
        match self.locate_host(&view, row.id, request.metadata())? {
            HostLocation::Local(local) => self.adopt_on_local_host(&local, request).await,
            HostLocation::Remote(node) => forward!(node, VmsClient, adopt_vm, request),
        }
    }

    async fn adopt_on_local_host(
        &self,
        local: &LocalHost,
        request: Request<v1::AdoptVmRequest>,
    ) -> Reply {
        let message = request.get_ref();
        // Check for a retry first: once adopted, the libvirt domain is no longer among the foreign ones.
        if let Some(outcome) = self.previous_response(message).await? {
            return Ok(outcome);
        }
        let view = self.view(None).await?;
        let adoptable = inspect_domain(local, &message.domain).await?;
        let adoptable = match view.full_state()?.hosts.get(&local.id) {
            Some(host) => with_price_limit(view.full_state()?, host, adoptable),
            None => adoptable,
        };
        ensure_adoptable(&adoptable, message.accept_losses).map_err(errors::rejected)?;
        let instance = new_id();
        let command = |message: &v1::AdoptVmRequest, seen: &CallerView, operation: OperationId| {
            let name = if message.name.is_empty() { &adoptable.name } else { &message.name };
            Ok(Command::Vm(VmCommand::Adopt(Box::new(Adoption {
                vm: adoptable.vm,
                project: seen.project(&message.project)?,
                name: convert::name("name", name)?,
                spec: adoptable.spec.clone().into(),
                macs: adoptable.macs.clone(),
                desired: adoptable.desired,
                host: local.id,
                instance,
                operation,
            }))))
        };
        let is_dry_run = message.mutation.as_ref().is_some_and(|mutation| mutation.validate_only);
        let dry_run = |view: &CallerView| command(message, view, new_id());
        match self.add_placeholder(&adoptable.spec.image, is_dry_run.then_some(&dry_run)).await? {
            Some(outcome) => Ok(outcome),
            None => self.change(request, command).await,
        }
    }

    /// Creates an image without files, unless the cluster has one of that name. For a dry run it creates none, and
    /// returns the outcome of the run's command with such an image.
    pub(super) async fn add_placeholder(
        &self,
        name: &Name,
        dry_run: Option<MakeCommand<'_>>,
    ) -> Result<Option<Response<v1::Outcome>>, Status> {
        let mut view = self.view(None).await?;
        if view.full_state()?.image_named(name).is_some() {
            return Ok(None);
        }
        let image = placeholder_image(name.clone());
        if let Some(command) = dry_run {
            view.dry_run(None, image).map_err(errors::rejected)?;
            let command = command(&view).map_err(errors::rejected)?;
            return view
                .dry_run(None, command)
                .map(|it| Some(to_response(it)))
                .map_err(errors::rejected);
        }
        match self.store.propose(None, image).await {
            // A concurrent request has created it.
            Err(refused) if refused.code() == Code::AlreadyExists => Ok(None),
            result => Ok(result.map(|_| None)?),
        }
    }
}

/// Asks the driver for the spec that a foreign domain would have as a VM.
async fn inspect_domain(local: &LocalHost, domain: &str) -> Result<Adoptable, Status> {
    let call = async {
        match local.driver.adoptable(domain).await {
            Err(error) if error.kind == ErrorKind::NotFound => Ok(None),
            adoptable => adoptable.map(Some),
        }
    };
    let adoptable = call_driver(call).await?;
    adoptable.ok_or_else(|| errors::rejected(not_found("adoptable domain", domain)))
}

/// Sets a rented machine's price limit to its current price.
fn with_price_limit(state: &State, host: &Host, mut adoptable: Adoptable) -> Adoptable {
    let Some(rent) = &mut adoptable.spec.rent else { return adoptable };
    let machine = rent.machine_type.as_deref().unwrap_or_default();
    match state.matching_offer(host, machine) {
        Some((offer_price, _)) => rent.price_max_micros_per_hour = offer_price,
        None => adoptable.obstacles.push(format!(
            "the price of machine type {machine} is not known; set it with `novacron price set`"
        )),
    }
    adoptable
}

/// Refuses a VM that cannot be adopted, or that would lose features without the caller's consent.
fn ensure_adoptable(adoptable: &Adoptable, accepts_losses: bool) -> Result<(), Rejected> {
    let name = &adoptable.name;
    if !adoptable.obstacles.is_empty() {
        let message = format!("{name} cannot be adopted: {}", adoptable.obstacles.join("; "));
        return Err(Rejected::new(Reason::VmState, message));
    }
    if accepts_losses || adoptable.lost_settings.is_empty() {
        return Ok(());
    }
    let message = format!(
        "must be true, since {name} would lose features: {}",
        adoptable.lost_settings.join("; ")
    );
    Rejected::check_violations(vec![Violation::new("accept_losses", message)])
}

/// Returns the command that creates the placeholder image of adopted VMs, which already have their disks.
fn placeholder_image(name: Name) -> Command {
    Command::Image(ImageCommand::Create {
        image: new_id(),
        name,
        project: None,
        files: Vec::new(),
        disk_mib: 0,
        origin: format!("{ADOPTED_IMAGE} VMs: their disks come from no image"),
        holder: None,
        os: Default::default(),
    })
}

fn show_adoptable(adoptable: Adoptable) -> v1::AdoptableVm {
    v1::AdoptableVm {
        uuid: adoptable.vm.to_string(),
        name: adoptable.name,
        phase: match adoptable.desired {
            Desired::Running => "running",
            Desired::Paused => "paused",
            Desired::Stopped | Desired::Killed => "stopped",
        }
        .to_owned(),
        spec: Some(convert::vm::spec(&adoptable.spec)),
        macs: adoptable.macs.iter().map(ToString::to_string).collect(),
        disks: adoptable.disk_paths,
        lost: adoptable.lost_settings,
        obstacles: adoptable.obstacles,
    }
}
