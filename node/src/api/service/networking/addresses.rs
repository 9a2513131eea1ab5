//! External addresses and their pools.

use domain::{
    envelope::Command,
    id::VmId,
    network::{AddressCommand, AddressPoolCommand},
    table::Resource,
};
use proto::{convert, v1, v1::addresses_server::Addresses};
use tonic::{Request, Response};

use crate::api::{
    Api, Reply,
    change::{etag, found},
    errors::Refused,
    list::{LazyRow, page},
    visible::CallerView,
};

fn optional_vm(view: &CallerView, project: &str, text: &str) -> Result<Option<VmId>, Refused> {
    (!text.is_empty()).then(|| view.vm(project, text).map(|vm| vm.id)).transpose()
}

impl Addresses for Api {
    async fn create_address(&self, request: Request<v1::CreateAddressRequest>) -> Reply {
        self.change(request, |message, view, _| {
            Ok(Command::Address(AddressCommand::Create {
                address: view.new_key(&message.project, &message.name)?,
                vm: optional_vm(view, &message.project, &message.vm)?,
                pool: convert::name("pool", &message.pool)?,
                ip: convert::network::read_ipv4("ip", &message.ip)?,
            }))
        })
        .await
    }

    async fn get_address(&self, request: Request<v1::GetAddressRequest>) -> Reply<v1::Address> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        Ok(Response::new(view.show_address(view.address(&message.project, &message.address)?)))
    }

    async fn list_addresses(
        &self,
        request: Request<v1::ListAddressesRequest>,
    ) -> Reply<v1::ListAddressesResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        view.check_list(&message.project, message.page.as_ref())?;
        let rows = view.addresses(view.project_or_all(&message.project)?).map(|row| {
            LazyRow::new(format!("{}\0{}", row.project, row.name), || view.show_address(row))
        });
        let (addresses, next_page_token) =
            page(message.page, "novacron.v1.Address", &message.project, rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListAddressesResponse { addresses, next_page_token, revision }))
    }

    async fn update_address(&self, request: Request<v1::UpdateAddressRequest>) -> Reply {
        let unchanged = |message: &v1::UpdateAddressRequest, view: &CallerView| {
            let v1::Address { vm_id, etag, .. } =
                view.show_address(view.address(&message.project, &message.address)?);
            Ok(v1::UpdateAddressRequest { vm: vm_id, etag, ..Default::default() })
        };
        self.update(request, &["project", "address"], unchanged, |message, view| {
            Ok(Command::Address(AddressCommand::Update {
                address: view.address(&message.project, &message.address)?.key(),
                vm: optional_vm(view, &message.project, &message.vm)?,
                etag: etag(message.etag),
            }))
        })
        .await
    }

    async fn delete_address(&self, request: Request<v1::DeleteAddressRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let address = view.address(&message.project, &message.address)?.key();
            Ok(Command::Address(AddressCommand::Delete { address, etag: etag(message.etag) }))
        })
        .await
    }

    async fn set_address_pool(&self, request: Request<v1::SetAddressPoolRequest>) -> Reply {
        self.change(request, |message, _, _| {
            convert::network::read_pool(message).map(Command::AddressPool)
        })
        .await
    }

    async fn get_address_pool(
        &self,
        request: Request<v1::GetAddressPoolRequest>,
    ) -> Reply<v1::AddressPool> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let row = view.address_pools().find(|row| row.name.as_str() == message.name);
        found(row.map(|row| view.show_address_pool(row)), "address pool", &message.name)
    }

    async fn list_address_pools(
        &self,
        request: Request<v1::ListAddressPoolsRequest>,
    ) -> Reply<v1::ListAddressPoolsResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let rows = view.address_pools();
        let rows = rows.map(|row| LazyRow::new(&row.name, || view.show_address_pool(row)));
        let (pools, next_page_token) = page(message.page, "novacron.v1.AddressPool", "", rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListAddressPoolsResponse { pools, next_page_token, revision }))
    }

    async fn delete_address_pool(&self, request: Request<v1::DeleteAddressPoolRequest>) -> Reply {
        self.change(request, |message, _, _| {
            let name = convert::name("name", &message.name)?;
            Ok(Command::AddressPool(AddressPoolCommand::Delete { name }))
        })
        .await
    }
}
