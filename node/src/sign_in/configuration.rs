//! OpenID Connect discovery: the endpoints and signing keys of identity providers.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use jsonwebtoken::jwk::Jwk;
use parking_lot::Mutex;
use serde::Deserialize;
use tokio::time::Instant;

use super::http;

/// How long a configuration is cached.
pub(super) const CACHE_TTL: Duration = Duration::from_secs(3600);
/// Minimum age of the cached keys before an unknown key id causes a refetch, so that such tokens cannot cause constant
/// requests.
pub(super) const REFETCH_AGE_MIN: Duration = Duration::from_secs(60);
/// How long a failure is cached.
const FAILURE_TTL: Duration = Duration::from_secs(5);

/// The configuration of a provider.
#[derive(Debug, Deserialize)]
pub(super) struct Configuration {
    /// The `iss` of its tokens.
    pub(super) issuer: String,
    pub(super) authorization_endpoint: String,
    pub(super) token_endpoint: String,
    jwks_uri: String,
    pub(super) device_authorization_endpoint: Option<String>,
    pub(super) userinfo_endpoint: Option<String>,
    token_endpoint_auth_methods_supported: Option<Vec<String>>,
    /// The keys fetched from `jwks_uri`.
    #[serde(skip)]
    pub(super) keys: Vec<Jwk>,
}

#[derive(Deserialize)]
struct JwkSet {
    keys: Vec<serde_json::Value>,
}

impl Configuration {
    /// Fetches a provider's configuration and keys. Trailing slashes of the URL are ignored.
    pub(super) async fn fetch(url: &str) -> Result<Configuration, String> {
        http::check_url(url)?;
        let bare = url.trim_end_matches('/');
        let discovery_url = format!("{bare}/.well-known/openid-configuration");
        let mut found: Configuration = http::get(&discovery_url, None).await?;
        if found.issuer.trim_end_matches('/') != bare {
            return Err(format!("{discovery_url} names the issuer {}; use that URL", found.issuer));
        }
        found.check()?;
        let keys: JwkSet = http::get(&found.jwks_uri, None).await?;
        // Skip keys of unknown types.
        let known = keys.keys.into_iter().filter_map(|key| serde_json::from_value(key).ok());
        found.keys = known.collect();
        Ok(found)
    }

    /// Checks the endpoints' URLs. An HTTPS issuer must have only HTTPS endpoints.
    fn check(&self) -> Result<(), String> {
        let needed = [&self.authorization_endpoint, &self.token_endpoint, &self.jwks_uri];
        let others = [&self.device_authorization_endpoint, &self.userinfo_endpoint];
        for url in needed.into_iter().chain(others.into_iter().flatten()) {
            http::check_url(url)
                .map_err(|reason| format!("{} names {url}: {reason}", self.issuer))?;
            if self.issuer.starts_with("https:") && !url.starts_with("https:") {
                return Err(format!("{} names {url}, which has no TLS", self.issuer));
            }
        }
        Ok(())
    }

    /// Whether the client's secret goes in the form instead of a header.
    pub(super) fn takes_secret_in_form(&self) -> bool {
        /// Google advertises both methods, but documents only the form for its device flow.
        const GOOGLE: &str = "https://accounts.google.com";
        let methods = self.token_endpoint_auth_methods_supported.as_deref();
        self.issuer == GOOGLE
            || methods.is_some_and(|methods| !methods.iter().any(|it| it == "client_secret_basic"))
    }
}

/// The time and result of the last fetch.
type LastFetch = Option<(Instant, Result<Arc<Configuration>, String>)>;

/// Locked during a fetch.
type CacheSlot = Arc<tokio::sync::Mutex<LastFetch>>;

/// Cached configurations, by URL.
#[derive(Default)]
pub(super) struct ConfigurationCache(Mutex<BTreeMap<String, CacheSlot>>);

impl ConfigurationCache {
    fn slot(&self, url: &str) -> CacheSlot {
        let mut all = self.0.lock();
        all.entry(url.to_owned()).or_default().clone()
    }

    /// Returns a configuration that is at most `age_max` old. Concurrent callers share one fetch.
    pub(super) async fn get(
        &self,
        url: &str,
        age_max: Duration,
    ) -> Result<Arc<Configuration>, String> {
        let slot = self.slot(url);
        let mut last_fetch = slot.lock().await;
        if let Some((at, result)) = &*last_fetch {
            let age_max = if result.is_ok() { age_max } else { FAILURE_TTL };
            if at.elapsed() < age_max {
                return result.clone();
            }
        }
        let result = Configuration::fetch(url).await.map(Arc::new);
        *last_fetch = Some((Instant::now(), result.clone()));
        result
    }
}
