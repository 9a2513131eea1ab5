//! Caches the short-lived credential of a cloud, and sends requests with it.
//!
//! Each cloud supplies `log_in`: a function that fetches a token and returns it with its lifetime. The cache renews the
//! token before it expires and after the cloud has refused it, one renewal at a time. A valid token stays in use while
//! its renewal runs or fails.

use std::{sync::Arc, time::Duration};

use drivers::{DriverError, ErrorKind};
use parking_lot::{Mutex, MutexGuard};
use tokio::time::{Instant, timeout};

use super::{Http, Request, Response};

/// A token is renewed this long before it expires, so that no request outlasts it.
const RENEWAL_MARGIN: Duration = Duration::from_secs(300);
/// The longest that a request waits for the renewal of a token that is still valid.
const RENEWAL_TIMEOUT: Duration = Duration::from_secs(10);
/// The delay after a failed login, if the token is still valid or the credentials were refused: some clouds lock a user
/// after repeated failures.
const RETRY_DELAY: Duration = Duration::from_secs(60);
/// Limit on the lifetime that a cloud states, so that adding it to an `Instant` cannot overflow.
const LIFETIME_MAX: Duration = Duration::from_secs(24 * 3600);
/// The longest that a mutating request may wait for a token and for other lookups, since this node's lease on the zone
/// may expire meanwhile. Their results are cached, so the next attempt is faster.
pub(crate) const CHANGE_DELAY_MAX: Duration = Duration::from_secs(1);

type Outcome<T> = Result<Arc<T>, DriverError>;

/// A token, or the cloud's refusal to issue one.
struct Cached<T> {
    outcome: Outcome<T>,
    renew_at: Instant,
    expires_at: Instant,
}

/// The current token of type `T`.
pub(crate) struct TokenCache<T> {
    cached: Mutex<Option<Cached<T>>>,
    /// Locked during a login, so concurrent requests share one.
    login: tokio::sync::Mutex<()>,
    /// Whether a response refuses the request's token.
    is_refusal: fn(&Response) -> bool,
}

impl<T> TokenCache<T> {
    /// Creates the cache for a cloud that refuses tokens with 401.
    pub(crate) fn new() -> TokenCache<T> {
        TokenCache::with_refusal(|response| response.status == 401)
    }

    pub(crate) fn with_refusal(is_refusal: fn(&Response) -> bool) -> TokenCache<T> {
        TokenCache { cached: Mutex::new(None), login: tokio::sync::Mutex::new(()), is_refusal }
    }

    fn cached(&self) -> MutexGuard<'_, Option<Cached<T>>> {
        self.cached.lock()
    }

    /// Returns the cached outcome, unless it is due for renewal.
    fn fresh(&self) -> Option<Outcome<T>> {
        let cached = self.cached();
        cached.as_ref().filter(|it| Instant::now() < it.renew_at).map(|it| it.outcome.clone())
    }

    /// Returns the cached token, unless it has expired.
    fn valid(&self) -> Option<Arc<T>> {
        let cached = self.cached();
        cached.as_ref().filter(|it| Instant::now() < it.expires_at)?.outcome.clone().ok()
    }

    /// Returns the cached token, or logs in.
    pub(crate) async fn token<F>(&self, log_in: impl Fn() -> F) -> Outcome<T>
    where
        F: Future<Output = Result<(Duration, T), DriverError>>,
    {
        let _login = match (self.login.try_lock().ok(), self.valid()) {
            (Some(login), _) => login,
            (None, Some(token)) => return Ok(token),
            (None, None) => self.login.lock().await,
        };
        if let Some(outcome) = self.fresh() {
            return outcome;
        }
        let begun = Instant::now();
        let issued = if self.valid().is_some() {
            let timed_out = |_| Err(DriverError::new(ErrorKind::Transient, "the login timed out"));
            timeout(RENEWAL_TIMEOUT, log_in()).await.unwrap_or_else(timed_out)
        } else {
            log_in().await
        };
        let (lifetime, token) = match issued {
            Ok((lifetime, token)) => (lifetime.min(LIFETIME_MAX), Arc::new(token)),
            Err(error) => return self.record_failure(error),
        };
        let expires_at = begun + lifetime;
        let renew_at = expires_at - RENEWAL_MARGIN.min(lifetime / 2);
        *self.cached() = Some(Cached { outcome: Ok(token.clone()), renew_at, expires_at });
        Ok(token)
    }

    /// Returns the old token if it is still valid, or else the login's error.
    fn record_failure(&self, error: DriverError) -> Outcome<T> {
        let (mut cached, now) = (self.cached(), Instant::now());
        if let Some(old) = cached.as_mut().filter(|it| it.outcome.is_ok() && now < it.expires_at) {
            tracing::warn!(%error, "cannot renew the login to a cloud; using the current token until it expires");
            let delay = RETRY_DELAY.mul_f64(1.0 + fastrand::f64() / 4.0);
            old.renew_at = old.expires_at.min(now + delay);
            return old.outcome.clone();
        }
        if error.kind == ErrorKind::Auth {
            let (outcome, renew_at) = (Err(error.clone()), now + RETRY_DELAY);
            *cached = Some(Cached { outcome, renew_at, expires_at: renew_at });
        }
        // Do not pass on `NotFound`: the caller would conclude that its machine is missing.
        if error.kind == ErrorKind::NotFound {
            return Err(DriverError::new(ErrorKind::Transient, error.message));
        }
        Err(error)
    }

    /// Sends a request with the token. If the cloud refuses the token it has changed nothing, so the request is sent
    /// once more with a new one. A change has a `deadline`, after which it is not sent.
    pub(crate) async fn send<F>(
        &self,
        http: &Http,
        log_in: impl Fn() -> F,
        deadline: Option<Instant>,
        request: impl Fn(&T) -> Result<Request, DriverError>,
    ) -> Result<Response, DriverError>
    where
        F: Future<Output = Result<(Duration, T), DriverError>>,
    {
        let build_request = |token: &T| {
            if deadline.is_some_and(|deadline| Instant::now() > deadline) {
                let message =
                    "the login or lookups before a change took too long; retrying the change";
                return Err(DriverError::new(ErrorKind::Transient, message));
            }
            request(token)
        };
        let token = self.token(&log_in).await?;
        let response = http.send(build_request(&token)?).await?;
        if !(self.is_refusal)(&response) {
            return Ok(response);
        }
        // Another request may have replaced the token already.
        let is_refused = |last: &Arc<T>| Arc::ptr_eq(last, &token);
        self.cached().take_if(|last| last.outcome.as_ref().is_ok_and(is_refused));
        let token = self.token(&log_in).await?;
        http.send(build_request(&token)?).await
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn tokens_and_refusals_are_cached_and_other_failures_are_not() {
        use ErrorKind::{Auth, NotFound, Transient};
        // The login's result (lifetime, s), the caller's error, and how long the result is cached, s.
        for (issued, expected, cached_s) in [
            (Ok(3600), None, 3300),
            (Ok(100), None, 50),
            (Err(Auth), Some(Auth), 60),
            (Err(Transient), Some(Transient), 0),
            (Err(NotFound), Some(Transient), 0),
        ] {
            let (login, logins) = (TokenCache::new(), Cell::new(0));
            let log_in = || async {
                logins.set(logins.get() + 1);
                let lifetime_s = issued.map_err(|kind| DriverError::new(kind, "refused"))?;
                Ok((Duration::from_secs(lifetime_s), ()))
            };
            for _ in 0..cached_s.max(1) {
                assert_eq!(login.token(log_in).await.err().map(|error| error.kind), expected);
                tokio::time::advance(Duration::from_secs(1)).await;
            }
            assert_eq!(logins.get(), 1, "{issued:?}");
            drop(login.token(log_in).await);
            assert_eq!(logins.get(), 2, "{issued:?}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn valid_token_stays_in_use_while_its_renewal_fails() {
        for kind in [ErrorKind::Auth, ErrorKind::Transient] {
            let (login, logins) = (TokenCache::new(), Cell::new(0));
            let log_in = || async {
                logins.set(logins.get() + 1);
                let issued = (logins.get() == 1).then_some((Duration::from_secs(3600), ()));
                issued.ok_or_else(|| DriverError::new(kind, "refused"))
            };
            for _ in 0..3600 {
                login.token(log_in).await.unwrap();
                tokio::time::advance(Duration::from_secs(1)).await;
            }
            // The first login, and one attempt in each 60 to 75 s of the last 300.
            assert!((5..=6).contains(&logins.get()), "{kind:?}: {}", logins.get());
            assert_eq!(login.token(log_in).await.unwrap_err().kind, kind);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn concurrent_requests_share_one_login() {
        let (login, logins) = (TokenCache::new(), Cell::new(0));
        let log_in = || async {
            logins.set(logins.get() + 1);
            tokio::time::sleep(Duration::from_secs(1)).await;
            Ok((Duration::from_secs(3600), logins.get()))
        };
        // During the renewal, the second request gets the old token.
        for (wait_s, expected) in [(0, [1, 1]), (3400, [1, 2]), (4000, [3, 3])] {
            tokio::time::advance(Duration::from_secs(wait_s)).await;
            let (first, second) = tokio::join!(login.token(log_in), login.token(log_in));
            let mut tokens = [*first.unwrap(), *second.unwrap()];
            tokens.sort_unstable();
            assert_eq!(tokens, expected);
        }
    }
}
