//! Reports the state of the voters, carries out `notify` operations, and refreshes firing alerts at Alertmanagers.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use domain::{
    State,
    alert::{Alert, AlertCommand, AlertKey, AlertState, Notification, NotifiedState, VoterHealth},
    envelope::Command,
    id::{NodeId, OperationId},
    name::Name,
    operation::Class,
    table::Resource,
};
use newtype_uuid::GenericUuid;
use parking_lot::Mutex;
use raft_store::{Status, Store};
use tokio::{task::JoinHandle, time::Instant};

use crate::{
    context::{NodeContext, wall_ms},
    periodic::{PeriodicTask, RunsOn},
    receivers::{AlertReceiver, Payload, ReceiverKind},
};

/// First and longest delay before a failed notification is retried.
const RETRY_MIN: Duration = Duration::from_secs(2);
const RETRY_MAX: Duration = Duration::from_secs(60);
/// Refresh interval. Alertmanager resolves alerts that are not sent again.
const REFRESH_INTERVAL: Duration = Duration::from_secs(60);
/// A voter that has not responded for this long is reported as unreachable, ms.
const UNREACHABLE_AFTER_MS: u64 = 5_000;

#[derive(Default)]
pub(crate) struct Alerts {
    deliveries: BTreeMap<OperationId, Delivery>,
    delivered: LastDelivered,
    refreshing: Option<JoinHandle<()>>,
    next_refresh: Option<Instant>,
    /// The time of the first run in this term.
    leading_since: Option<Instant>,
}

struct Delivery {
    handle: JoinHandle<()>,
    retries: u32,
    started_at: Instant,
}

/// By receiver, with its URL, and alert: the state and firing time last delivered. So one receiver's failure causes no
/// duplicates at the others.
type LastDelivered = Arc<Mutex<BTreeMap<((Name, String), AlertKey), (AlertState, u64)>>>;

impl Drop for Alerts {
    fn drop(&mut self) {
        let deliveries = self.deliveries.values().map(|delivery| &delivery.handle);
        deliveries.chain(&self.refreshing).for_each(JoinHandle::abort);
    }
}

impl PeriodicTask for Alerts {
    const NAME: &str = "alerts";
    const EVERY: Duration = Duration::from_secs(1);
    const ON: RunsOn = RunsOn::Leader;

    /// Starts deliveries without waiting for them.
    async fn run(&mut self, context: &NodeContext) {
        let store = &context.store;
        let view = store.view();
        let state = &view.state;
        self.report_voters(store, state).await;
        let receivers = context.receivers.all(state);
        if receivers.is_empty() {
            return;
        }
        if self.next_refresh.is_none() {
            // Failures from an earlier term may be out of date.
            receivers.iter().for_each(|receiver| receiver.set_failure(None));
        }
        let pending = state.alerts_to_notify(wall_ms());
        if !pending.is_empty() {
            let operation = OperationId::from_untyped_uuid(uuid::Uuid::now_v7());
            propose(store, AlertCommand::Notify { operation, alerts: pending }).await;
        }
        if state.busy_workers(Class::MonitoringAlerts) > 0 {
            let notifications: Vec<Notification> = state.notifications().collect();
            self.deliveries.retain(|id, _| {
                notifications.iter().any(|notification| notification.operation == *id)
            });
            let mut delivered = self.delivered.lock();
            delivered.retain(|(_, alert), _| state.alerts.contains_key(alert));
            drop(delivered);
            for notification in notifications {
                self.notify(context, state, notification);
            }
        }
        if self.next_refresh.is_none_or(|next| Instant::now() >= next)
            && self.refreshing.as_ref().is_none_or(JoinHandle::is_finished)
        {
            self.next_refresh = Some(Instant::now() + REFRESH_INTERVAL);
            self.refreshing = Alerts::refresh(context, state);
        }
    }
}

impl Alerts {
    async fn report_voters(&mut self, store: &Store, state: &State) {
        // A new leader has not heard from all voters yet, and would report healthy ones.
        let led_for = self.leading_since.get_or_insert_with(Instant::now).elapsed();
        let status = store.status();
        let knows_all = status.voters.iter().all(|voter| status.silence_ms(*voter).is_some());
        if !knows_all && led_for < Duration::from_millis(Status::FAILED_AFTER_MS) {
            return;
        }

        let voters = voters(&status);
        if state.voters.as_ref() != Some(&voters) {
            let VoterHealth { unreachable, failure_tolerance, needed } = voters;
            propose(store, AlertCommand::Voters { unreachable, failure_tolerance, needed }).await;
        }
    }

    fn notify(&mut self, context: &NodeContext, state: &State, notification: Notification) {
        let retries = match self.deliveries.get(&notification.operation) {
            Some(delivery) => {
                let delay =
                    (RETRY_MIN * 2_u32.saturating_pow(delivery.retries.min(8))).min(RETRY_MAX);
                if !delivery.handle.is_finished() || delivery.started_at.elapsed() < delay {
                    return;
                }
                delivery.retries.saturating_add(1)
            }
            None => 0,
        };
        // Pending alerts are not sent. Alerts that were silenced in the meantime wait.
        let now_ms = wall_ms();
        let is_sendable = |alert: &&Alert| {
            alert.state != AlertState::Pending && state.silence_of(alert, now_ms).is_none()
        };
        let alerts: Vec<Alert> = notification.alerts.iter().filter(is_sendable).cloned().collect();
        let handle = deliver(
            context.store.clone(),
            context.receivers.all(state),
            Payload::of(state, context.store.node(), &alerts),
            notification.operation,
            self.delivered.clone(),
        );
        let delivery =
            Delivery { handle: tokio::spawn(handle), retries, started_at: Instant::now() };
        self.deliveries.insert(notification.operation, delivery);
    }

    /// Resends all firing alerts that Alertmanagers may know, including silenced ones, which they would otherwise
    /// resolve.
    fn refresh(context: &NodeContext, state: &State) -> Option<JoinHandle<()>> {
        let was_sent = |alert: &&Arc<Alert>| {
            alert.state == AlertState::Firing && alert.notified != NotifiedState::Nothing
        };
        let alerts: Vec<Alert> =
            state.alerts.values().filter(was_sent).map(|alert| Alert::clone(alert)).collect();
        if alerts.is_empty() {
            return None;
        }
        let receivers = context.receivers.all(state);
        let payload = Payload::of(state, context.store.node(), &alerts);
        Some(tokio::spawn(async move {
            let is_alertmanager =
                |receiver: &&AlertReceiver| matches!(receiver.kind, ReceiverKind::Alertmanager);
            for receiver in receivers.iter().filter(is_alertmanager) {
                let payload = payload.without(|alert| alert.severity < receiver.min_severity);
                if payload.alerts.is_empty() {
                    continue;
                }
                if let Err(reason) = receiver.send(&payload, None).await {
                    tracing::warn!(receiver = %receiver.name, why = reason, "cannot refresh firing alerts at a receiver; retrying");
                }
            }
        }))
    }
}

/// Returns the health of the voters, as the leader sees it.
fn voters(status: &Status) -> VoterHealth {
    let unreachable_for =
        |voter: &NodeId, ms_max: u64| status.silence_ms(*voter).is_none_or(|ms| ms > ms_max);
    let unreachable_count =
        status.voters.iter().filter(|voter| unreachable_for(voter, UNREACHABLE_AFTER_MS)).count();
    let reachable = status
        .voters
        .iter()
        .copied()
        .filter(|voter| !unreachable_for(voter, Status::FAILED_AFTER_MS));
    let reachable: BTreeSet<NodeId> = reachable.collect();
    let tolerance = status.failure_tolerance();
    let has_no_margin = tolerance == 0 && reachable != status.voters;
    VoterHealth {
        unreachable: u32::try_from(unreachable_count).unwrap_or(u32::MAX),
        failure_tolerance: u32::try_from(tolerance).unwrap_or(u32::MAX),
        needed: if has_no_margin { reachable } else { BTreeSet::new() },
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
    receivers: Vec<AlertReceiver>,
    payload: Payload,
    operation: OperationId,
    delivered: LastDelivered,
) {
    let (mut accepted, mut failures) = (Vec::new(), Vec::new());
    for receiver in &receivers {
        let id = (receiver.name.clone(), receiver.url.clone());
        let pending = payload.without(|alert| {
            let delivered = delivered.lock();
            let last = delivered.get(&(id.clone(), alert.key()));
            alert.severity < receiver.min_severity
                || last == Some(&(alert.state, alert.fired_wall_ms))
        });
        if pending.alerts.is_empty() {
            continue;
        }
        match receiver.send(&pending, Some(pending.idempotency_key(operation))).await {
            Ok(()) => {
                accepted.push(receiver.name.as_str());
                let mut delivered = delivered.lock();
                delivered.extend(pending.alerts.iter().map(|(alert, _)| {
                    let key = (id.clone(), alert.key());
                    (key, (alert.state, alert.fired_wall_ms))
                }));
            }
            Err(reason) => failures.push(format!("{}: {reason}", receiver.name)),
        }
    }
    let result = match (failures.is_empty(), accepted.is_empty()) {
        (true, true) => Ok("no receiver needed a notification".to_owned()),
        (true, false) => Ok(format!("notified {}", accepted.join(", "))),
        (false, _) => Err(failures.join("; ")),
    };
    if let Err(reason) = &result {
        tracing::warn!(%operation, why = reason, "cannot send a notification about alerts to all receivers");
    }
    let states = payload.alerts.iter();
    let states = states.map(|(alert, _)| (alert.key(), alert.state)).collect();
    propose(&store, AlertCommand::Notified { operation, result, sent: states }).await;
}
