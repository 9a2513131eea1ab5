//! Rented hosts.

use actors::rented_host::{HostSecrets, Purpose};
use domain::{
    envelope::Command,
    id::{Digest, OperationId, VmId},
    name::Name,
    provider::ProviderCommand,
    rejected::{Reason, Rejected},
    rented_host::{NewRentedHost, RentedHost, RentedHostCommand},
};
use proto::{convert, v1, v1::rented_hosts_server::RentedHosts};
use tonic::{Request, Response};

use super::{hosts, providers::find_provider};
use crate::{
    api::{
        Api, Reply,
        change::{new_id, not_found},
        errors::Refused,
        find_by_id_or_name,
        list::{LazyRow, page},
        visible::CallerView,
    },
    clock::wall_ms,
    sealing::Sealer,
};

/// Finds a rented host by its name, its id or the id of its host.
fn find<'a>(view: &'a CallerView, text: &str) -> Result<&'a RentedHost, Refused> {
    let state = view.full_state()?;
    let found = find_by_id_or_name(
        text,
        |id: VmId| state.rented_hosts.get(&id).map(|row| &**row),
        |name| state.rented_host_named(&name).map(|row| &**row),
    );

    // An own host may have the name of one that has ended.
    let host = hosts::host(state, text);
    let found = host.map_or(found, |host| {
        host.machine().and(state.rented_host_of(host.node)).map(|row| &**row)
    });
    found.ok_or_else(|| not_found("rented host", text).into())
}

/// The usual name of the image of this machine's Debian release. Its programs and its guests run on that.
pub(crate) async fn default_image() -> Option<Name> {
    let release = tokio::fs::read_to_string("/etc/debian_version").await.ok()?;
    let major: u32 = release.trim().split('.').next()?.parse().ok()?;
    Name::new(&format!("debian-{major}")).ok()
}

impl Api {
    fn new_rented_host(
        &self,
        message: &v1::RentHostRequest,
        view: &CallerView,
        operation: OperationId,
        default_image: Option<&Name>,
    ) -> Result<NewRentedHost, Rejected> {
        let state = view.full_state()?;
        let provider = find_provider(view, &message.provider)?;

        let named = |field, text: &str, default: Option<Name>| match text {
            "" => default.ok_or_else(|| convert::invalid(field, "is required")),
            text => convert::name(field, text),
        };
        let text = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());

        let secrets = HostSecrets::open(state, &Sealer::new(&self.files.authority));
        let secrets = secrets.map_err(|message| Rejected::new(Reason::SecretsLocked, message))?;
        let vm = new_id();

        Ok(NewRentedHost {
            vm,
            operation,
            token: new_id(),
            secret_sha256: Digest::sha256(secrets.password(Purpose::Join, vm).as_bytes()),
            name: named("name", &message.name, state.next_rented_host_name(&provider.name))?,
            provider: provider.id,
            region: text(&message.region),
            zone: text(&message.zone),
            machine_type: text(&message.machine),
            image: named("image", &message.image, default_image.cloned())?,
            vcpus: message.vcpus,
            memory_mib: message.memory_mib,
            disk_mib: message.disk_mib,
            price_max_micros_per_hour: Some(message.price_max_micros_per_hour)
                .filter(|price| *price > 0),
            far: message.far.as_ref().map(convert::far::read_far).transpose()?.unwrap_or_default(),
            until_wall_ms: convert::read_time("until", &message.until)?,
            ignores_places: message.ignore_places,
        })
    }
}

impl RentedHosts for Api {
    async fn get_rented_host(
        &self,
        request: Request<v1::GetRentedHostRequest>,
    ) -> Reply<v1::RentedHost> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let row = find(&view, &message.host)?;
        Ok(Response::new(convert::rented_host::rented_host(view.full_state()?, row)))
    }

    async fn list_rented_hosts(
        &self,
        request: Request<v1::ListRentedHostsRequest>,
    ) -> Reply<v1::ListRentedHostsResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let state = view.full_state()?;

        let rows = state.rented_hosts.values();
        let rows =
            rows.map(|row| LazyRow::new(row.vm, || convert::rented_host::rented_host(state, row)));
        let (rented_hosts, next_page_token) =
            page(message.page, "novacron.v1.RentedHost", "", rows)?;
        Ok(Response::new(v1::ListRentedHostsResponse {
            rented_hosts,
            next_page_token,
            revision: view.revision(),
        }))
    }

    async fn rent_host(&self, request: Request<v1::RentHostRequest>) -> Reply {
        let image = default_image().await;
        self.change(request, |message, view, operation| {
            let new = self.new_rented_host(message, view, operation, image.as_ref())?;
            Ok(Command::RentedHost(RentedHostCommand::Rent(Box::new(new))))
        })
        .await
    }

    async fn return_host(&self, request: Request<v1::ReturnHostRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let vm = find(view, &message.host)?.vm;
            Ok(Command::RentedHost(RentedHostCommand::Return {
                vm,
                discards_disks: message.discard_disks,
            }))
        })
        .await
    }

    async fn keep_host(&self, request: Request<v1::KeepHostRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let row = find(view, &message.host)?;
            let until_wall_ms = match &message.until {
                Some(until) => convert::read_time("until", until)?,
                None if row.until_wall_ms.is_some_and(|end| end <= wall_ms()) => {
                    return Err(convert::invalid(
                        "until",
                        "has passed; give a later time, or none",
                    ));
                }
                None => row.until_wall_ms,
            };
            Ok(Command::RentedHost(RentedHostCommand::Keep { vm: row.vm, until_wall_ms }))
        })
        .await
    }

    async fn trust_provider(&self, request: Request<v1::TrustProviderRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let provider = find_provider(view, &message.provider)?.id;
            Ok(Command::Provider(ProviderCommand::TrustHosts {
                provider,
                trusts_hosts: message.hosts,
            }))
        })
        .await
    }
}
