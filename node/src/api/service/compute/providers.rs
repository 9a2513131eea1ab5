//! Providers: cloud accounts. The API accepts their credentials but never returns them.

mod access;
mod account;
mod deletion;
mod regions;
mod upload;
mod zone_names;

use cloud::Kind;
use domain::{
    envelope::Command,
    id::ProviderId,
    provider::{Provider, ProviderCommand},
    region::Region,
    rental::Spend,
};
use proto::{convert, v1, v1::providers_server::Providers};
use tonic::{Code, Request, Response, Status};

use crate::{
    api::{
        Api, Reply, auth,
        change::{etag, found, new_id, not_found},
        errors::{self, Refused},
        find_by_id_or_name,
        list::{LazyRow, page},
        mask,
        visible::CallerView,
    },
    sealing::Sealer,
};
use access::AccessChange;
use account::{Account, AccountParams};

/// The provider of this name or id.
pub(crate) fn find_provider<'a>(view: &'a CallerView, text: &str) -> Result<&'a Provider, Refused> {
    let state = view.full_state()?;
    let found = find_by_id_or_name(
        text,
        |id: ProviderId| state.providers.get(&id).map(|row| &**row),
        |name| state.provider_named(&name).map(|row| &**row),
    );
    found.ok_or_else(|| not_found("provider", text).into())
}

fn read_kind(text: &str) -> Result<Kind, Status> {
    Kind::parse(text).ok_or_else(|| {
        let all = Kind::ALL.map(Kind::as_str).join(", ");
        errors::rejected(convert::invalid("kind", format!("use one of {all}")))
    })
}

impl Providers for Api {
    async fn create_provider(&self, mut request: Request<v1::CreateProviderRequest>) -> Reply {
        let message = request.get_mut();
        let sealer = Sealer::new(&self.files.authority);
        let access = AccessChange::take_from_create(&sealer, message);
        // A retry is answered without asking the cloud again.
        if let Some(previous) = self.previous_response(message).await? {
            return Ok(previous);
        }
        let name = convert::name("name", &message.name).map_err(errors::rejected)?;
        let limit = Spend {
            vcpus: message.vcpus_max,
            price_micros_per_hour: message.price_max_micros_per_hour,
        };
        for (field, max) in [
            ("vcpus_max", u64::from(limit.vcpus)),
            ("price_max_micros_per_hour", limit.price_micros_per_hour),
        ] {
            if max == 0 {
                let message = "must be more than 0: it limits what may be rented";
                return Err(errors::rejected(convert::invalid(field, message)));
            }
        }
        let (kind, view) = (read_kind(&message.kind)?, self.view(None).await?);
        let (credentials, options) =
            access.apply(kind, &sealer, view.full_state()?, None).map_err(errors::rejected)?;
        let params = AccountParams {
            kind,
            cluster: self.files.node.cluster,
            credentials,
            endpoint: &message.endpoint,
            regions: message.regions.iter().cloned().collect(),
            options,
            has_new_options: true,
        };
        let account = params.verify().await?;
        let provider: ProviderId = new_id();
        self.change(request, |message, view, _| {
            let (state, text) = (view.full_state()?, account.credentials.to_bytes());
            Ok(Command::Provider(ProviderCommand::Create {
                provider,
                name: name.clone(),
                kind: convert::name("kind", &message.kind)?,
                endpoint: account.endpoint.clone(),
                account: account.id.clone(),
                credentials: sealer.seal(state, &text, &provider.to_string())?,
                limit,
                zones: zone_names::new_zones(state, &name, &account.zones),
                options: account.options.clone(),
            }))
        })
        .await
    }

    async fn get_provider(&self, request: Request<v1::GetProviderRequest>) -> Reply<v1::Provider> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let row = find_provider(&view, &message.provider)?;
        Ok(Response::new(convert::provider::provider(view.full_state()?, row)))
    }

    async fn list_providers(
        &self,
        request: Request<v1::ListProvidersRequest>,
    ) -> Reply<v1::ListProvidersResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let state = view.full_state()?;
        let rows = state
            .providers_by_name()
            .map(|row| LazyRow::new(&row.name, || convert::provider::provider(state, row)));
        let (providers, next_page_token) = page(message.page, "novacron.v1.Provider", "", rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListProvidersResponse { providers, next_page_token, revision }))
    }

    async fn update_provider(&self, mut request: Request<v1::UpdateProviderRequest>) -> Reply {
        mask::keep_named(request.get_mut(), &["provider"])?;
        let message = request.get_mut();
        let sealer = Sealer::new(&self.files.authority);
        let access = AccessChange::take_from_update(&sealer, message);

        let mut account = None;
        let mut based_on = None;
        let mut region_change = None;
        if !access.is_empty() || !message.regions.is_empty() {
            if let Some(previous) = self.previous_response(message).await? {
                return Ok(previous);
            }
            let view = self.view(None).await?;
            let row = find_provider(&view, &message.provider)?;
            let state = view.full_state()?;
            let wanted = regions::wanted(state, row, &message.regions).map_err(errors::rejected)?;

            // Options are merged and regions are compared here, so a concurrent update would be undone.
            let is_merged =
                !row.options.is_empty() || !message.options.is_empty() || wanted.is_some();
            based_on = is_merged.then_some(row.revision);

            let verified = self.verify_change(state, row, &access, wanted.as_ref()).await?;
            if let Some(wanted) = &wanted {
                region_change = Some(self.region_change(state, row, wanted, &verified).await?);
            }
            account = Some(verified);
        }

        let (with_secrets, with_options) = (
            account.as_ref().filter(|_| access.changes_secrets()),
            account.as_ref().filter(|_| !message.options.is_empty()),
        );
        self.change(request, |message, view, _| {
            let (state, row) = (view.full_state()?, find_provider(view, &message.provider)?);
            let seal = |account: &Account| {
                sealer.seal(state, &account.credentials.to_bytes(), &row.id.to_string())
            };
            let (vcpus, price) = (message.vcpus_max, message.price_max_micros_per_hour);
            let limit = Spend {
                vcpus: vcpus.unwrap_or(row.limit.vcpus),
                price_micros_per_hour: price.unwrap_or(row.limit.price_micros_per_hour),
            };
            Ok(Command::Provider(ProviderCommand::Update {
                provider: row.id,
                credentials: with_secrets.map(seal).transpose()?,
                // A limit would make an update of the budget accept prices that were held back.
                limit: (limit != row.limit).then_some(limit),
                etag: etag(message.etag).or(based_on),
                budget_micros: convert::cost::read_budget(message.budget),
                options: with_options.map(|account| account.options.clone()),
                regions: region_change.clone().map(Box::new),
            }))
        })
        .await
    }

    async fn get_mapped_image(
        &self,
        request: Request<v1::GetMappedImageRequest>,
    ) -> Reply<v1::MappedImage> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let (provider, image) =
            (find_provider(&view, &message.provider)?, view.image("", &message.image)?);
        let mut rows = convert::provider::images(view.full_state()?, provider).into_iter();
        let row = rows.find(|it| it.region == message.region && it.image == image.name.as_str());
        found(row, "mapping of image", &message.image)
    }

    async fn map_image(&self, request: Request<v1::MapImageRequest>) -> Reply {
        self.check_image_filter(request.get_ref()).await?;
        self.change(request, |message, view, _| {
            Ok(Command::Provider(ProviderCommand::MapImage {
                provider: find_provider(view, &message.provider)?.id,
                region: message.region.clone(),
                image: view.image("", &message.image)?.id,
                provider_image_id: Some(message.called.clone())
                    .filter(|remote_name| !remote_name.is_empty()),
            }))
        })
        .await
    }

    async fn adjust_prices(&self, request: Request<v1::AdjustPricesRequest>) -> Reply {
        self.change(request, |message, view, _| {
            Ok(Command::Provider(ProviderCommand::AdjustPrices {
                provider: find_provider(view, &message.provider)?.id,
                percent: message.percent,
            }))
        })
        .await
    }

    async fn set_price(&self, request: Request<v1::SetPriceRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let price = message.price_micros_per_hour;
            Ok(Command::Provider(ProviderCommand::SetPrice {
                provider: find_provider(view, &message.provider)?.id,
                region: message.region.clone(),
                machine_type: message.machine.clone(),
                price_micros_per_hour: (price > 0).then_some(price),
            }))
        })
        .await
    }

    async fn set_extra_price(&self, request: Request<v1::SetExtraPriceRequest>) -> Reply {
        self.change(request, |message, view, _| {
            Ok(Command::Provider(ProviderCommand::SetExtraPrice {
                provider: find_provider(view, &message.provider)?.id,
                extra: convert::provider::read_extra(&message.extra)?,
                micros: message.micros,
            }))
        })
        .await
    }

    async fn get_currency(&self, request: Request<v1::GetCurrencyRequest>) -> Reply<v1::Currency> {
        let view = self.view(request.into_inner().freshness.as_ref()).await?;
        Ok(Response::new(convert::provider::currency(&view.full_state()?.currency())))
    }

    async fn set_currency(&self, request: Request<v1::SetCurrencyRequest>) -> Reply {
        self.change(request, |message, _, _| {
            let (code, dollar_micros) = (message.code.to_ascii_uppercase(), message.dollar_micros);
            Ok(Command::Provider(ProviderCommand::SetCurrency { code, dollar_micros }))
        })
        .await
    }

    async fn confirm_provider(&self, request: Request<v1::ConfirmProviderRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let provider = find_provider(view, &message.provider)?.id;
            Ok(Command::Provider(ProviderCommand::Confirm { provider }))
        })
        .await
    }

    async fn delete_provider(&self, request: Request<v1::DeleteProviderRequest>) -> Reply {
        let message = request.get_ref();
        if let Some(previous) = self.previous_response(message).await? {
            return Ok(previous);
        }
        let abandon = self.check_deletion(message).await?;
        self.change(request, |message, view, _| {
            let row = find_provider(view, &message.provider)?;
            Ok(Command::Provider(ProviderCommand::Delete { provider: row.id, abandon }))
        })
        .await
    }

    async fn upload_image(&self, request: Request<v1::UploadImageRequest>) -> Reply {
        let message = request.into_inner();
        let _permit = self.upload_permits.acquire(&auth::caller()?)?;
        let map_to_remote = |remote_name: &str, validate_only| {
            let v1::UploadImageRequest { provider, region, image } = message.clone();
            // No request id: an upload may outlast the time for which ids are remembered, and mapping is idempotent.
            let mutation = Some(v1::Mutation { validate_only, ..Default::default() });
            let remote_name = remote_name.to_owned();
            self.map_image(Request::new(v1::MapImageRequest {
                mutation,
                provider,
                region,
                image,
                called: remote_name,
            }))
        };
        // Dry-run the mapping with a placeholder name, so that an invalid request fails before the upload.
        map_to_remote("it", true).await?;
        let view = self.view(None).await?;
        let row = find_provider(&view, &message.provider)?;
        let image = view.image("", &message.image)?;
        let remote_name =
            self.upload_to_cloud(view.full_state()?, row, &message.region, image).await;
        let remote_name = remote_name.map_err(|reason| {
            errors::status(Code::FailedPrecondition, &reason, "IMAGE_NOT_UPLOADED")
        })?;
        map_to_remote(&remote_name, false).await
    }

    async fn list_offers(
        &self,
        request: Request<v1::ListOffersRequest>,
    ) -> Reply<v1::ListOffersResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let (state, row) = (view.full_state()?, find_provider(&view, &message.provider)?);
        let is_wanted_region = |region: &str| message.region.is_empty() || message.region == region;
        let mut zones = state.hosts.values().filter_map(|host| host.zone());
        if !zones.any(|zone| zone.provider == row.id && is_wanted_region(&zone.region)) {
            return Err(errors::rejected(not_found("region", &message.region)));
        }
        let currency = state.currency();
        let is_wanted =
            |region: &&Region| region.provider == row.id && is_wanted_region(&region.name);
        let regions = state.regions.values().map(|region| &**region).filter(is_wanted);
        let offers = regions.flat_map(|region| {
            let large_enough = region.offers.iter().filter(|offer| {
                offer.vcpus >= message.vcpus && offer.memory_mib >= message.memory_mib
            });
            large_enough.map(|offer| convert::provider::offer(row, &region.name, offer, &currency))
        });
        let mut offers: Vec<_> = offers.collect();
        // Offers without a known price come last.
        offers.sort_by_key(|offer| (offer.price_micros_per_hour == 0, offer.price_micros_per_hour));
        Ok(Response::new(v1::ListOffersResponse { offers }))
    }
}
