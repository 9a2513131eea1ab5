//! Settings of the cluster.

use domain::{
    envelope::Command,
    setting::{DEFINITIONS, Key, SettingCommand},
};
use proto::{convert, v1, v1::settings_server::Settings};
use tonic::{Request, Response};

use crate::api::{
    Api, Reply,
    change::{found, not_found},
};

impl Settings for Api {
    async fn get_setting(&self, request: Request<v1::GetSettingRequest>) -> Reply<v1::Setting> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let state = view.full_state()?;
        let row = DEFINITIONS.iter().find(|row| row.name == message.setting);
        found(row.map(|row| convert::setting::setting(state, row)), "setting", &message.setting)
    }

    async fn list_settings(
        &self,
        request: Request<v1::ListSettingsRequest>,
    ) -> Reply<v1::ListSettingsResponse> {
        let view = self.view(request.into_inner().freshness.as_ref()).await?;
        let state = view.full_state()?;
        let settings = DEFINITIONS.iter().map(|row| convert::setting::setting(state, row));
        let revision = view.revision();
        Ok(Response::new(v1::ListSettingsResponse { settings: settings.collect(), revision }))
    }

    async fn set_setting(&self, request: Request<v1::SetSettingRequest>) -> Reply {
        self.change(request, |message, _, _| {
            let key = Key::named(&message.setting)
                .ok_or_else(|| not_found("setting", &message.setting))?;
            Ok(Command::Setting(match message.value {
                Some(value) => SettingCommand::Set { key, value },
                None => SettingCommand::Reset { key },
            }))
        })
        .await
    }
}
