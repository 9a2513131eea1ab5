//! Caches the access token of a cloud, and sends requests with it.
//!
//! Each cloud supplies `log_in`: a function that fetches a token and returns it with its lifetime.

use std::{sync::Arc, time::Duration};

use drivers::{DriverError, ErrorKind};
use tokio::{sync::Mutex, time::Instant};

use super::{Http, Request, Response};

/// A token is renewed this long before it expires, so that no request outlasts it.
const RENEWAL_MARGIN: Duration = Duration::from_secs(300);
/// Refused credentials are not tried again for this long: some clouds lock a user after repeated failures.
const REFUSAL_TTL: Duration = Duration::from_secs(60);
/// The longest that a mutating request may wait for a token and for other lookups, since this node's lease on the zone
/// may expire meanwhile. Their results are cached, so the next attempt is faster.
pub(crate) const CHANGE_DELAY_MAX: Duration = Duration::from_secs(1);

type Outcome<T> = Result<Arc<T>, DriverError>;

/// The current token of type `T`, or the cloud's refusal to issue one.
pub(crate) struct TokenCache<T> {
    /// The last outcome and its expiry. Locked during a login, so concurrent requests share one.
    cached: Mutex<Option<(Instant, Outcome<T>)>>,
}

impl<T> TokenCache<T> {
    pub(crate) fn new() -> TokenCache<T> {
        TokenCache { cached: Mutex::new(None) }
    }

    /// Returns the cached token, or logs in.
    pub(crate) async fn token<F>(&self, log_in: impl Fn() -> F) -> Outcome<T>
    where
        F: Future<Output = Result<(Duration, T), DriverError>>,
    {
        let mut cached = self.cached.lock().await;
        if let Some((_, outcome)) = cached.as_ref().filter(|(until, _)| Instant::now() < *until) {
            return outcome.clone();
        }
        let (valid_for, outcome) = match log_in().await {
            Ok((lifetime, token)) => {
                (lifetime - RENEWAL_MARGIN.min(lifetime / 2), Ok(Arc::new(token)))
            }
            Err(error) if error.kind == ErrorKind::Auth => (REFUSAL_TTL, Err(error)),
            // Do not pass on `NotFound`: the caller would conclude that its machine is missing.
            Err(error) if error.kind == ErrorKind::NotFound => {
                return Err(DriverError::new(ErrorKind::Transient, error.message));
            }
            Err(error) => return Err(error),
        };
        *cached = Some((Instant::now() + valid_for, outcome.clone()));
        outcome
    }

    /// Sends a request with the token. After a 401 the cloud has changed nothing, so the request is sent once more with
    /// a new token. A change has a `deadline`, after which it is not sent.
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
        if response.status != 401 {
            return Ok(response);
        }
        // Another request may have replaced the token already.
        let is_refused = |last: &Arc<T>| Arc::ptr_eq(last, &token);
        self.cached.lock().await.take_if(|(_, last)| last.as_ref().is_ok_and(is_refused));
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
}
