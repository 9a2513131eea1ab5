//! How commands call the API.

/// Calls `$client::$method` for every page of a list. Returns all `$rows` and the first page's revision.
macro_rules! all_pages {
    ($session:expr, $client:path, $method:ident, $request:expr, $rows:ident) => {{
        let mut all = Vec::new();
        // A watch from the first page's revision misses no change made while later pages were read.
        let mut first = None;
        let mut request = $request;
        request.page.get_or_insert_default().strict = true;
        if $session.stale {
            request.freshness = Some(client::v1::Freshness { stale: true, ..Default::default() });
        }
        loop {
            let response = $session
                .client
                .call(request.clone(), async |channel, request| {
                    <$client>::new(channel).$method(request).await
                })
                .await?;
            $session.client.record_revision(response.revision);
            let revision = *first.get_or_insert(response.revision);
            all.extend(response.$rows);
            if response.next_page_token.is_empty() {
                break (all, revision);
            }
            request.page.get_or_insert_default().page_token = response.next_page_token;
        }
    }};
}
pub(crate) use all_pages;

/// Calls `$client::$method` with `$request`.
macro_rules! call {
    ($session:expr, $client:path, $method:ident, $request:expr) => {
        $session
            .client
            .call($request, async |channel, request| <$client>::new(channel).$method(request).await)
    };
}
pub(crate) use call;

/// Returns what a `Get…` call has found; `None` if the object does not exist.
pub(crate) fn existing<T>(response: Result<T, client::Error>) -> Result<Option<T>, client::Error> {
    match response {
        Err(error) if error.code() == Some(client::Code::NotFound) => Ok(None),
        response => response.map(Some),
    }
}

/// Sends a change with a new mutation, and prints its losses and warnings. On a terminal a dry run finds them first, and
/// the user is asked at most once: the [`Question`](crate::confirm::Question), or else only if there are losses. The node
/// then makes the change only if it still has the objects and losses of the dry run.
macro_rules! change {
    ($session:expr, $client:path, $method:ident, $request:expr) => {
        $crate::change!($session, $client, $method, $request, $crate::confirm::Question::IfLosses)
    };
    ($session:expr, $client:path, $method:ident, $request:expr, $question:expr) => {
        async {
            let mut request = $request;
            let mut is_dry_run = $session.confirm.is_interactive();
            let mut fingerprint = 0;
            loop {
                request.mutation = $session.confirmed_mutation(is_dry_run, fingerprint).await?;
                let outcome = $crate::call!($session, $client, $method, request.clone()).await?;
                if !is_dry_run {
                    $session.warn_of(&outcome);
                    break anyhow::Ok(outcome);
                }

                fingerprint = $session.confirm_change(&outcome, $question).await?;
                is_dry_run = false;
            }
        }
    };
}
pub(crate) use change;
