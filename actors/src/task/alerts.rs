//! Reports the state of the voters, carries out `notify` operations, and refreshes firing alerts at Alertmanagers.

mod payload;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use domain::{
    Feature, State,
    alert::{Alert, AlertCommand, AlertKey, AlertState, Notice, Told, Voters},
    envelope::Command,
    id::{NodeId, OperationId},
    operation::Class,
};
use newtype_uuid::GenericUuid;
use raft_store::Store;
use serde_json::Value;
use tokio::{task::JoinHandle, time::Instant};

use self::payload::Payload;
use crate::{
    context::{NodeContext, Receiver, ReceiverKind, wall_ms},
    periodic::{On, PeriodicTask},
};

/// Timeout of a request to a receiver.
const TIMEOUT: Duration = Duration::from_secs(10);
/// First and longest delay before a failed notification is retried.
const RETRY_MIN: Duration = Duration::from_secs(2);
const RETRY_MAX: Duration = Duration::from_secs(60);
/// Refresh interval. Alertmanager resolves alerts that are not sent again.
const REPEAT: Duration = Duration::from_secs(60);
/// How long Alertmanager keeps an alert firing without a refresh.
const ALERT_TTL: Duration = Duration::from_secs(300);
/// A voter that has not responded for this long is reported as unreachable, ms.
const SILENCE_MS_MAX: u64 = 5_000;

#[derive(Default)]
pub(super) struct Alerts {
    under_way: BTreeMap<OperationId, Telling>,
    heard: LastDelivered,
    repeating: Option<JoinHandle<()>>,
    next_repeat: Option<Instant>,
}

struct Telling {
    work: JoinHandle<()>,
    times: u32,
    at: Instant,
}

/// By receiver index and alert: the state and firing time last delivered. So one receiver's failure causes no
/// duplicates at the others.
type LastDelivered = Arc<Mutex<BTreeMap<(usize, AlertKey), (AlertState, u64)>>>;

impl Drop for Alerts {
    fn drop(&mut self) {
        let deliveries = self.under_way.values().map(|telling| &telling.work);
        deliveries.chain(&self.repeating).for_each(JoinHandle::abort);
    }
}

impl PeriodicTask for Alerts {
    const NAME: &str = "alerts";
    const EVERY: Duration = Duration::from_secs(1);
    const ON: On = On::Leader;

    /// Starts deliveries without waiting for them.
    async fn run(&mut self, context: &NodeContext) {
        let store = &context.store;
        let view = store.view();
        let state = &view.state;
        let mut voters = voters(store);
        if !state.has(Feature::NeededVoters) {
            voters.needed.clear();
        }
        if state.voters.as_ref() != Some(&voters) {
            let Voters { silent, losable, needed } = voters;
            propose(store, AlertCommand::Voters { silent, losable, needed }).await;
        }
        if context.receivers.is_empty() {
            return;
        }
        let news = state.news(wall_ms());
        if !news.is_empty() {
            let operation = OperationId::from_untyped_uuid(uuid::Uuid::now_v7());
            propose(store, AlertCommand::Notify { operation, alerts: news }).await;
        }
        if state.busy(Class::MonitoringAlerts) > 0 {
            let notices: Vec<Notice> = state.notices().collect();
            self.under_way.retain(|id, _| notices.iter().any(|notice| notice.operation == *id));
            let mut heard = self.heard.lock().unwrap_or_else(PoisonError::into_inner);
            heard.retain(|(_, alert), _| state.alerts.contains_key(alert));
            drop(heard);
            for notice in notices {
                self.notify(context, state, notice);
            }
        }
        if self.next_repeat.is_none_or(|next| Instant::now() >= next)
            && self.repeating.as_ref().is_none_or(JoinHandle::is_finished)
        {
            self.next_repeat = Some(Instant::now() + REPEAT);
            self.repeating = Alerts::repeat(context, state);
        }
    }
}

impl Alerts {
    fn notify(&mut self, context: &NodeContext, state: &State, notice: Notice) {
        let times = match self.under_way.get(&notice.operation) {
            Some(telling) => {
                let pause = (RETRY_MIN * 2_u32.saturating_pow(telling.times.min(8))).min(RETRY_MAX);
                if !telling.work.is_finished() || telling.at.elapsed() < pause {
                    return;
                }
                telling.times.saturating_add(1)
            }
            None => 0,
        };
        // Pending alerts are not sent. Alerts that were silenced in the meantime wait.
        let now_ms = wall_ms();
        let told = |alert: &&Alert| {
            alert.state != AlertState::Pending && state.silence_of(alert, now_ms).is_none()
        };
        let alerts: Vec<Alert> = notice.alerts.iter().filter(told).cloned().collect();
        let work = deliver(
            context.store.clone(),
            context.receivers.clone(),
            Payload::of(state, &alerts),
            notice.operation,
            self.heard.clone(),
        );
        let telling = Telling { work: tokio::spawn(work), times, at: Instant::now() };
        self.under_way.insert(notice.operation, telling);
    }

    /// Resends all firing alerts that Alertmanagers may know. That includes silenced ones, which they would otherwise
    /// resolve.
    fn repeat(context: &NodeContext, state: &State) -> Option<JoinHandle<()>> {
        let told =
            |alert: &&Arc<Alert>| alert.state == AlertState::Firing && alert.told != Told::Nothing;
        let alerts: Vec<Alert> =
            state.alerts.values().filter(told).map(|alert| Alert::clone(alert)).collect();
        if alerts.is_empty() {
            return None;
        }
        let (receivers, payload) = (context.receivers.clone(), Payload::of(state, &alerts));
        Some(tokio::spawn(async move {
            let hears = |receiver: &&Receiver| receiver.kind == ReceiverKind::Alertmanager;
            for receiver in receivers.iter().filter(hears) {
                let payload = payload.without(|alert| alert.severity < receiver.min_severity);
                if payload.alerts.is_empty() {
                    continue;
                }
                if let Err(why) = send(receiver, &payload, None).await {
                    tracing::warn!(receiver = %receiver.name, why = why, "cannot refresh firing alerts at a receiver; retrying");
                }
            }
        }))
    }
}

/// Returns the health of the voters, as the leader sees it.
fn voters(store: &Store) -> Voters {
    /// A voter that has not responded for longer counts as failed, as in
    /// [`Status::losable`](raft_store::Status::losable).
    const COUNTED_ON_MS: u64 = 2_000;
    let status = store.status();
    let silent_for = |voter: &NodeId, ms_max: u64| {
        let follower = status.followers.get(voter);
        let heard = follower.and_then(|follower| follower.silent_ms);
        *voter != status.node && heard.is_none_or(|ms| ms > ms_max)
    };
    let silent = status.voters.iter().filter(|voter| silent_for(voter, SILENCE_MS_MAX)).count();
    let there = status.voters.iter().copied().filter(|voter| !silent_for(voter, COUNTED_ON_MS));
    let there: BTreeSet<NodeId> = there.collect();
    let losable = status.losable();
    let is_short = losable == 0 && there != status.voters;
    Voters {
        silent: u32::try_from(silent).unwrap_or(u32::MAX),
        losable: u32::try_from(losable).unwrap_or(u32::MAX),
        needed: if is_short { there } else { BTreeSet::new() },
    }
}

async fn propose(store: &Store, command: AlertCommand) {
    if let Err(error) = store.propose_as_node(Command::Alert(command)).await {
        tracing::debug!(%error, "cannot commit a command about alerts");
    }
}

/// Sends each receiver the alerts that it has not accepted yet, and reports the result to the cluster.
async fn deliver(
    store: Store,
    receivers: Arc<[Receiver]>,
    payload: Payload,
    operation: OperationId,
    heard: LastDelivered,
) {
    let (mut took, mut failures) = (Vec::new(), Vec::new());
    for (number, receiver) in receivers.iter().enumerate() {
        let news = payload.without(|alert| {
            let heard = heard.lock().unwrap_or_else(PoisonError::into_inner);
            let last = heard.get(&(number, (alert.rule.clone(), alert.of)));
            alert.severity < receiver.min_severity
                || last == Some(&(alert.state, alert.fired_wall_ms))
        });
        if news.alerts.is_empty() {
            continue;
        }
        match send(receiver, &news, Some(news.key(operation))).await {
            Ok(()) => {
                took.push(receiver.name.as_str());
                let mut heard = heard.lock().unwrap_or_else(PoisonError::into_inner);
                heard.extend(news.alerts.iter().map(|(alert, _)| {
                    let key = (number, (alert.rule.clone(), alert.of));
                    (key, (alert.state, alert.fired_wall_ms))
                }));
            }
            Err(why) => failures.push(format!("{}: {why}", receiver.name)),
        }
    }
    let answer = match (failures.is_empty(), took.is_empty()) {
        (true, true) => Ok("no receiver needed a notification".to_owned()),
        (true, false) => Ok(format!("notified {}", took.join(", "))),
        (false, _) => Err(failures.join("; ")),
    };
    if let Err(why) = &answer {
        tracing::warn!(%operation, why = why, "cannot send a notification about alerts to all receivers");
    }
    let told = payload.alerts.iter();
    let told = told.map(|(alert, _)| ((alert.rule.clone(), alert.of), alert.state)).collect();
    propose(&store, AlertCommand::Notified { operation, answer, told }).await;
}

/// Sends a payload to one receiver. `key` is the idempotency key, which is the same for a retry.
async fn send(receiver: &Receiver, payload: &Payload, key: Option<String>) -> Result<(), String> {
    let failed = |error: reqwest::Error| {
        // The URL may contain a secret.
        let why = error.without_url();
        let mut text = why.to_string();
        let mut cause = std::error::Error::source(&why);
        while let Some(error) = cause {
            text = format!("{text}: {error}");
            cause = error.source();
        }
        text
    };
    let client = client(receiver).map_err(failed)?;
    let (url, body) = match receiver.kind {
        ReceiverKind::Alertmanager => {
            let url = format!("{}/api/v2/alerts", receiver.url.trim_end_matches('/'));
            (url, Value::Array(payload.for_alertmanager(wall_ms())))
        }
        ReceiverKind::Webhook => (receiver.url.clone(), payload.for_webhook()),
    };
    let mut request =
        client.post(url).header("content-type", "application/json").body(body.to_string());
    if let Some(key) = key {
        request = request.header("idempotency-key", key);
    }
    if let Some(bearer) = &receiver.bearer {
        request = request.bearer_auth(bearer);
    }
    let answer = request.send().await.map_err(failed)?;
    let status = answer.status();
    if status.is_success() {
        return Ok(());
    }
    // Leave out the response body: it may echo the request, including the credential.
    Err(format!("the receiver responded with {status}"))
}

fn client(receiver: &Receiver) -> Result<reqwest::Client, reqwest::Error> {
    // Another part of the program may have installed the same provider already.
    let _ = rustls::crypto::ring::default_provider().install_default();
    // A redirect counts as a failed delivery.
    let redirect = reqwest::redirect::Policy::none();
    let mut builder = reqwest::Client::builder().timeout(TIMEOUT).redirect(redirect);
    if let Some(authority) = &receiver.authority {
        builder = builder.tls_certs_only([reqwest::Certificate::from_pem(authority.as_bytes())?]);
    }
    builder.build()
}
