//! Firewalls.

use domain::{envelope::Command, network::FirewallCommand, table::Resource};
use proto::{convert::network::read_firewall, v1, v1::firewalls_server::Firewalls};
use tonic::{Request, Response};

use crate::api::{
    Api, Reply,
    change::etag,
    list::{LazyRow, page},
    visible::CallerView,
};

impl Firewalls for Api {
    async fn create_firewall(&self, request: Request<v1::CreateFirewallRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let firewall = view.new_key(&message.project, &message.name)?;
            let spec = read_firewall(message.spec.as_ref())?;
            Ok(Command::Firewall(FirewallCommand::Create { firewall, spec }))
        })
        .await
    }

    async fn get_firewall(&self, request: Request<v1::GetFirewallRequest>) -> Reply<v1::Firewall> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        Ok(Response::new(view.show_firewall(view.firewall(&message.project, &message.firewall)?)))
    }

    async fn list_firewalls(
        &self,
        request: Request<v1::ListFirewallsRequest>,
    ) -> Reply<v1::ListFirewallsResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        view.check_list(&message.project, message.page.as_ref())?;
        let rows = view.firewalls(view.project_or_all(&message.project)?).map(|row| {
            LazyRow::new(format!("{}\0{}", row.project, row.name), || view.show_firewall(row))
        });
        let (firewalls, next_page_token) =
            page(message.page, "novacron.v1.Firewall", &message.project, rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListFirewallsResponse { firewalls, next_page_token, revision }))
    }

    async fn update_firewall(&self, request: Request<v1::UpdateFirewallRequest>) -> Reply {
        let unchanged = |message: &v1::UpdateFirewallRequest, view: &CallerView| {
            let v1::Firewall { spec, etag, .. } =
                view.show_firewall(view.firewall(&message.project, &message.firewall)?);
            Ok(v1::UpdateFirewallRequest { spec, etag, ..Default::default() })
        };
        self.update(request, &["project", "firewall"], unchanged, |message, view| {
            Ok(Command::Firewall(FirewallCommand::Update {
                firewall: view.firewall(&message.project, &message.firewall)?.key(),
                spec: read_firewall(message.spec.as_ref())?,
                etag: etag(message.etag),
            }))
        })
        .await
    }

    async fn delete_firewall(&self, request: Request<v1::DeleteFirewallRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let firewall = view.firewall(&message.project, &message.firewall)?.key();
            Ok(Command::Firewall(FirewallCommand::Delete { firewall, etag: etag(message.etag) }))
        })
        .await
    }
}
