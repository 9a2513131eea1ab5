//! The data key, which encrypts secrets. The API returns its recovery key once, and the secrets never.

use domain::envelope::Command;
use proto::{convert, v1, v1::secrets_server::Secrets};
use tonic::{Request, Response};

use crate::{
    api::{Api, Reply, errors},
    sealing::Sealer,
};

impl Secrets for Api {
    async fn get_data_key(&self, request: Request<v1::GetDataKeyRequest>) -> Reply<v1::DataKey> {
        let view = self.view(request.into_inner().freshness.as_ref()).await?;
        let state = view.full_state()?;
        let status = Sealer::new(&self.files.authority).status(state);
        Ok(Response::new(convert::data_key::data_key(state, status)))
    }

    async fn create_data_key(
        &self,
        request: Request<v1::CreateDataKeyRequest>,
    ) -> Reply<v1::CreateDataKeyResponse> {
        let message = request.get_ref();
        // Use the newest state, so that every secret is re-encrypted.
        let view = self.view(None).await?;
        let sealer = Sealer::new(&self.files.authority);
        let (key, recovery_key) = sealer
            .create_key(view.full_state()?, message.replaces, message.discard_secrets)
            .map_err(errors::rejected)?;
        let created = self.change(request, |_, _, _| Ok(Command::DataKey(key.clone()))).await?;
        // A retry returns the first request's key, whose recovery key is no longer known.
        let view = self.view(None).await?;
        let is_new = sealer.unlock(view.full_state()?, &recovery_key).is_ok();
        let recovery_key = if is_new { recovery_key } else { String::new() };
        let outcome = Some(created.into_inner());
        Ok(Response::new(v1::CreateDataKeyResponse { outcome, recovery_key }))
    }

    async fn unlock_secrets(&self, request: Request<v1::UnlockSecretsRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let sealer = Sealer::new(&self.files.authority);
            Ok(Command::DataKey(sealer.unlock(view.full_state()?, &message.recovery_key)?))
        })
        .await
    }
}
