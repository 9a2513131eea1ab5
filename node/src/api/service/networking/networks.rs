//! Networks.

use domain::{
    envelope::Command,
    network::{NetworkCommand, ProjectKey},
    rejected::Rejected,
    table::Resource,
};
use proto::{convert, v1, v1::networks_server::Networks};
use tonic::{Request, Response};

use crate::api::{
    Api, Reply,
    change::etag,
    list::{LazyRow, page},
    visible::CallerView,
};

/// The names of `NetworkPairRequest` in request digests. A join and a leave with one request id are no retry.
const JOIN: &str = "novacron::api::networks::Join";
const LEAVE: &str = "novacron::api::networks::Leave";

/// Reads the other network of a pair. It is not looked up, since a project may leave a network that it cannot see.
fn read_other(own: &ProjectKey, other: Option<&v1::NetworkName>) -> Result<ProjectKey, Rejected> {
    let other = other.ok_or_else(|| convert::invalid("other", "is missing"))?;
    let project = convert::optional_name("other.project", &other.project)?;
    Ok((project.unwrap_or_else(|| own.0.clone()), convert::name("other.name", &other.name)?))
}

impl Api {
    async fn change_pair(
        &self,
        request: Request<v1::NetworkPairRequest>,
        digest_name: &str,
        command: impl Fn(ProjectKey, ProjectKey) -> NetworkCommand + Send + Sync,
    ) -> Reply {
        let mut message = request.into_inner();
        let mutation = message.mutation.take();
        self.change_with_digest(digest_name, mutation, &message, |message, view, _| {
            let network = view.network(&message.project, &message.network)?.key();
            let other = read_other(&network, message.other.as_ref())?;
            Ok(Command::Network(command(network, other)))
        })
        .await
    }
}

impl CallerView {
    /// Builds the command for `CreateNetwork`.
    fn create_network(&self, message: &v1::CreateNetworkRequest) -> Result<Command, Rejected> {
        let network = self.new_key(&message.project, &message.name)?;
        let spec = convert::network::read_spec(message)?;
        Ok(Command::Network(NetworkCommand::Create { network, spec }))
    }

    /// Creates a network in this copy of the state, or gives the existing one its routed prefixes.
    pub(in crate::api) fn plan_network(
        &mut self,
        wanted: &v1::CreateNetworkRequest,
    ) -> Result<(), Rejected> {
        let command = match self.network(&wanted.project, &wanted.name) {
            Ok(row) => {
                let routed = convert::network::parse_all("routed", &wanted.routed)?;
                Command::Network(NetworkCommand::Update { network: row.key(), routed, etag: None })
            }
            Err(_) => self.create_network(wanted)?,
        };
        self.dry_run(None, command).map(drop)
    }
}

impl Networks for Api {
    async fn create_network(&self, request: Request<v1::CreateNetworkRequest>) -> Reply {
        self.change(request, |message, view, _| view.create_network(message)).await
    }

    async fn get_network(&self, request: Request<v1::GetNetworkRequest>) -> Reply<v1::Network> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        Ok(Response::new(view.show_network(view.network(&message.project, &message.network)?)))
    }

    async fn list_networks(
        &self,
        request: Request<v1::ListNetworksRequest>,
    ) -> Reply<v1::ListNetworksResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        view.check_list(&message.project, message.page.as_ref())?;
        let rows = view.networks(view.project_or_all(&message.project)?).map(|row| {
            LazyRow::new(format!("{}\0{}", row.project, row.name), || view.show_network(row))
        });
        let (networks, next_page_token) =
            page(message.page, "novacron.v1.Network", &message.project, rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListNetworksResponse { networks, next_page_token, revision }))
    }

    async fn update_network(&self, request: Request<v1::UpdateNetworkRequest>) -> Reply {
        let unchanged = |message: &v1::UpdateNetworkRequest, view: &CallerView| {
            let v1::Network { routed, etag, .. } =
                view.show_network(view.network(&message.project, &message.network)?);
            Ok(v1::UpdateNetworkRequest { routed, etag, ..Default::default() })
        };
        self.update(request, &["project", "network"], unchanged, |message, view| {
            Ok(Command::Network(NetworkCommand::Update {
                network: view.network(&message.project, &message.network)?.key(),
                routed: convert::network::parse_all("routed", &message.routed)?,
                etag: etag(message.etag),
            }))
        })
        .await
    }

    async fn delete_network(&self, request: Request<v1::DeleteNetworkRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let network = view.network(&message.project, &message.network)?.key();
            Ok(Command::Network(NetworkCommand::Delete { network, etag: etag(message.etag) }))
        })
        .await
    }

    async fn join_networks(&self, request: Request<v1::NetworkPairRequest>) -> Reply {
        let join = |network, other| NetworkCommand::Join { network, other };
        self.change_pair(request, JOIN, join).await
    }

    async fn leave_network(&self, request: Request<v1::NetworkPairRequest>) -> Reply {
        let leave = |network, other| NetworkCommand::Leave { network, other };
        self.change_pair(request, LEAVE, leave).await
    }

    async fn preview_nat_conversion(
        &self,
        request: Request<v1::PreviewNatConversionRequest>,
    ) -> Reply<v1::NatConversion> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        Ok(Response::new(view.nat_conversion(&message.project)?))
    }

    async fn convert_nat(&self, request: Request<v1::ConvertNatRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let project = view.project(&message.project)?;
            Ok(Command::Network(NetworkCommand::Convert { project }))
        })
        .await
    }

    async fn explain_connection(
        &self,
        request: Request<v1::ExplainConnectionRequest>,
    ) -> Reply<v1::ConnectionExplanation> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        Ok(Response::new(view.explain_connection(&message)?))
    }
}
