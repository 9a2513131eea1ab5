//! Checks that a subscription can rent machines, so that an admin learns of a problem before the first VM fails.

use drivers::{DriverError, ErrorKind};
use serde::de::IgnoredAny;
use serde_json::Value;

use super::{Azure, GROUPS_API, NETWORK_API, response::REGISTRATION_REMEDY};
use crate::Account;

/// The regions of Azure in China and for the US government begin with these.
const SOVEREIGN_PREFIXES: [&str; 5] = ["china", "usdod", "usgov", "usnat", "ussec"];

impl Azure {
    pub(super) async fn check_account(&self) -> Result<Account, DriverError> {
        if SOVEREIGN_PREFIXES.iter().any(|prefix| self.region.starts_with(prefix)) {
            let message = "region: Azure in China and for the US government is not supported, since its prices are unknown";
            return Err(DriverError::new(ErrorKind::Permanent, message));
        }
        let (subscription, zones) = (self.subscription().await?, self.zones().await?);
        for namespace in ["Microsoft.Compute", "Microsoft.Network"] {
            let path = format!("{subscription}/providers/{namespace}?api-version={GROUPS_API}");
            // A narrow role may rent machines without the permission to read this.
            let found: Value = self.session.get("get-provider", path).await.unwrap_or_default();
            if matches!(found["registrationState"].as_str(), Some("NotRegistered" | "Unregistered"))
            {
                let message = format!("the subscription lacks {namespace}; {REGISTRATION_REMEDY}");
                return Err(DriverError::new(ErrorKind::Permanent, message));
            }
        }
        Ok(Account { id: subscription.trim_start_matches("/subscriptions/").to_owned(), zones })
    }

    /// Checks that the options' subnet and security group exist.
    pub(super) async fn check_network(&self) -> Result<(), DriverError> {
        let network = &self.network;
        for (call, id) in
            [("get-subnet", &network.subnet), ("get-security-group", &network.security_group)]
        {
            let Some(id) = id else { continue };
            match self
                .session
                .get::<IgnoredAny>(call, format!("{id}?api-version={NETWORK_API}"))
                .await
            {
                Err(error) if error.kind == ErrorKind::NotFound => return Err(error),
                // The permission to use it does not include the one to read it.
                Ok(_) | Err(_) => {}
            }
        }
        Ok(())
    }
}
