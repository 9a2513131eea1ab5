//! Territories and locations.

use domain::{
    envelope::Command, location::LocationCommand, rejected::Rejected, territory::TerritoryCommand,
};
use proto::{
    convert::{self, place},
    v1,
    v1::places_server::Places,
};
use tonic::{Request, Response};

use crate::api::{Api, Reply, change::found};

impl Places for Api {
    async fn get_territory(
        &self,
        request: Request<v1::GetTerritoryRequest>,
    ) -> Reply<v1::Territory> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let mut rows = view.show_territories().into_iter();
        found(
            rows.find(|it| it.name.eq_ignore_ascii_case(&message.territory)),
            "territory",
            &message.territory,
        )
    }

    async fn list_territories(
        &self,
        request: Request<v1::ListTerritoriesRequest>,
    ) -> Reply<v1::ListTerritoriesResponse> {
        let view = self.view(request.into_inner().freshness.as_ref()).await?;
        let (territories, revision) = (view.show_territories(), view.revision());
        Ok(Response::new(v1::ListTerritoriesResponse { territories, revision }))
    }

    async fn set_territory(&self, request: Request<v1::SetTerritoryRequest>) -> Reply {
        self.change(request, |message, _, _| {
            Ok(Command::Territory(TerritoryCommand::Set {
                name: convert::name("territory", &message.territory.to_ascii_lowercase())?,
                add: message.add.clone(),
                remove: message.remove.clone(),
            }))
        })
        .await
    }

    async fn delete_territory(&self, request: Request<v1::DeleteTerritoryRequest>) -> Reply {
        self.change(request, |message, _, _| {
            let name = convert::name("territory", &message.territory.to_ascii_lowercase())?;
            Ok(Command::Territory(TerritoryCommand::Delete { name }))
        })
        .await
    }

    async fn get_location(&self, request: Request<v1::GetLocationRequest>) -> Reply<v1::Location> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let mut rows = view.show_locations().into_iter();
        found(rows.find(|it| it.name == message.location), "location", &message.location)
    }

    async fn list_locations(
        &self,
        request: Request<v1::ListLocationsRequest>,
    ) -> Reply<v1::ListLocationsResponse> {
        let view = self.view(request.into_inner().freshness.as_ref()).await?;
        let (locations, revision) = (view.show_locations(), view.revision());
        Ok(Response::new(v1::ListLocationsResponse { locations, revision }))
    }

    async fn set_location(&self, request: Request<v1::SetLocationRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let state = view.full_state()?;
            let unset = message.unset.iter().map(|origin| ("unset", origin, None));
            let set = message.ms.iter().map(|(origin, ms)| ("ms", origin, Some(*ms)));
            let ms = unset.chain(set).map(|(field, origin, ms)| {
                Ok::<_, Rejected>((place::read_origin(state, field, origin)?, ms))
            });
            Ok(Command::Location(LocationCommand::Set {
                name: convert::name("location", &message.location)?,
                at: place::read_position(message.at.as_deref())?,
                address: place::read_address(message.address.as_deref()),
                ms: ms.collect::<Result<_, _>>()?,
            }))
        })
        .await
    }

    async fn delete_location(&self, request: Request<v1::DeleteLocationRequest>) -> Reply {
        self.change(request, |message, _, _| {
            let name = convert::name("location", &message.location)?;
            Ok(Command::Location(LocationCommand::Delete { name }))
        })
        .await
    }
}
