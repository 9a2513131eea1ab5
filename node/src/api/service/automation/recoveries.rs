//! Recoveries and their rehearsals.

use std::sync::Arc;

use actors::rented_host::{HostSecrets, Purpose};
use domain::{
    State,
    envelope::Command,
    id::Digest,
    name::Name,
    recovery::{Cloud, HostIds, NewRecovery, Recovery, RecoveryCommand, RecoveryRequest},
    rejected::{Reason, Rejected},
};
use proto::{convert, v1, v1::recoveries_server::Recoveries};
use tonic::{Request, Response};

use crate::{
    api::{
        Api, Reply,
        change::{new_id, not_found},
        errors,
        list::{LazyRow, page},
        service::compute::{providers::find_provider, rented_hosts::default_image},
        visible::CallerView,
    },
    sealing::Sealer,
};

/// The default of `within_seconds` in a rehearsal, whose hosts are billed meanwhile.
const REHEARSAL_S: u32 = 4 * 3_600;
/// The same in a recovery.
const RECOVERY_S: u32 = 48 * 3_600;

fn read_cloud(
    view: &CallerView,
    options: &v1::RecoveryOptions,
    default_image: Option<&Name>,
) -> Result<Option<Cloud>, Rejected> {
    let text = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());

    if options.provider.is_empty() {
        let has_choices = [&options.region, &options.machine, &options.image]
            .into_iter()
            .any(|it| !it.is_empty());
        return match has_choices {
            true => Err(convert::invalid(
                "provider",
                "is required with a region, a machine or an image",
            )),
            false => Ok(None),
        };
    }

    let image = convert::optional_name("image", &options.image)?.or_else(|| default_image.cloned());
    Ok(Some(Cloud {
        provider: find_provider(view, &options.provider)?.id,
        region: text(&options.region),
        machine_type: text(&options.machine),
        image: image.ok_or_else(|| convert::invalid("image", "is required"))?,
        ignores_places: options.ignore_places,
    }))
}

fn plan(
    view: &CallerView,
    options: Option<&v1::RecoveryOptions>,
    default_image: Option<&Name>,
) -> Result<Recovery, Rejected> {
    let state = view.full_state()?;
    let options = options.ok_or_else(|| convert::invalid("options", "is required"))?;

    let projects = options.projects.iter().map(|project| convert::name("projects", project));
    let request = RecoveryRequest {
        is_rehearsal: options.rehearsal,
        store: convert::name("store", &options.store)?,
        projects: projects.collect::<Result<_, _>>()?,
        cloud: read_cloud(view, options, default_image)?,
        ignores_newer_state: options.ignore_newer_state,
        checks: convert::recovery::read_checks(options)?,
        within_s: match options.within_seconds {
            0 if options.rehearsal => REHEARSAL_S,
            0 => RECOVERY_S,
            seconds => seconds,
        },
    };
    state.plan_recovery(Arc::new(request))
}

impl Api {
    fn host_ids(&self, state: &State, plan: &Recovery) -> Result<Vec<HostIds>, Rejected> {
        let Some(machines) = &plan.machines else { return Ok(Vec::new()) };
        let secrets = HostSecrets::open(state, &Sealer::new(&self.files.authority));
        let secrets = secrets.map_err(|message| Rejected::new(Reason::SecretsLocked, message))?;

        let ids = |vm| HostIds {
            vm,
            operation: new_id(),
            token: new_id(),
            secret_sha256: Digest::sha256(secrets.password(Purpose::Join, vm).as_bytes()),
        };
        Ok(std::iter::repeat_with(new_id).take(machines.count).map(ids).collect())
    }
}

impl Recoveries for Api {
    async fn get_recovery(&self, request: Request<v1::GetRecoveryRequest>) -> Reply<v1::Recovery> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let state = view.full_state()?;

        let row = state.recoveries.get(&u64::from(message.number));
        let row = row
            .ok_or_else(|| errors::rejected(not_found("recovery", &message.number.to_string())))?;
        Ok(Response::new(convert::recovery::recovery(state, row)))
    }

    async fn list_recoveries(
        &self,
        request: Request<v1::ListRecoveriesRequest>,
    ) -> Reply<v1::ListRecoveriesResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let state = view.full_state()?;

        let rows = state.recoveries.values();
        let rows = rows.map(|row| {
            LazyRow::new(format!("{:020}", row.number), || convert::recovery::recovery(state, row))
        });
        let (recoveries, next_page_token) = page(message.page, "novacron.v1.Recovery", "", rows)?;
        Ok(Response::new(v1::ListRecoveriesResponse {
            recoveries,
            next_page_token,
            revision: view.revision(),
        }))
    }

    async fn plan_recovery(
        &self,
        request: Request<v1::PlanRecoveryRequest>,
    ) -> Reply<v1::Recovery> {
        let image = default_image().await;
        let view = self.view(None).await?;

        let row = plan(&view, request.get_ref().options.as_ref(), image.as_ref())
            .map_err(errors::rejected)?;
        Ok(Response::new(convert::recovery::plan(view.full_state()?, &row)))
    }

    async fn start_recovery(&self, request: Request<v1::StartRecoveryRequest>) -> Reply {
        let image = default_image().await;

        self.change(request, |message, view, _| {
            let row = plan(view, message.options.as_ref(), image.as_ref())?;
            let has_lost_site = view.full_state()?.hosts_of_lost_site().next().is_some();
if has_lost_site && !row.request.is_rehearsal && !message.site_is_off {
                let text = "must be set once you have checked that the lost hosts are off; otherwise their VMs run twice";
                return Err(convert::invalid("site_is_off", text));
            }

            Ok(Command::Recovery(RecoveryCommand::Begin(Box::new(NewRecovery {
                hosts: self.host_ids(view.full_state()?, &row)?,
                request: row.request,
                price_max_micros_per_hour: message.price_max_micros_per_hour,
            }))))
        })
        .await
    }

    async fn cancel_recovery(&self, request: Request<v1::CancelRecoveryRequest>) -> Reply {
        self.change(request, |message, _, _| {
            Ok(Command::Recovery(RecoveryCommand::Cancel { number: message.number.into() }))
        })
        .await
    }
}
