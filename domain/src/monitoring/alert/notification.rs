//! Notifications about alerts. Each is an operation of the kind `notify`.

use super::{Alert, AlertKey, AlertState, NotifiedState};
use crate::{
    Draft, State,
    id::OperationId,
    limit,
    operation::{Kind, Status, Subject, open_notification},
    principal::Principal,
    reconcile::Effect,
    rejected::{Reason, Rejected},
};

/// The alerts that one operation has to send.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notification {
    /// The running `notify` operation.
    pub operation: OperationId,
    /// The alerts, in their current state.
    pub alerts: Vec<Alert>,
}

impl State {
    /// Returns the notifications to send now.
    pub fn notifications(&self) -> impl Iterator<Item = Notification> {
        let running = self.unfinished_operations();
        let running = running.filter(|it| it.kind == Kind::Notify && it.status == Status::Running);
        running.map(|operation| Notification {
            operation: operation.id,
            alerts: alerts_of_notification(self, operation.id),
        })
    }

    /// Returns the alerts that are due for a notification, most severe first; at most
    /// [`limit::NOTIFICATION_ALERTS_MAX`].
    #[must_use]
    pub fn alerts_to_notify(&self, wall_ms: u64) -> Vec<AlertKey> {
        let alerts_to_notify =
            self.alerts.iter().filter(|(_, alert)| alert.needs_notification(self, wall_ms));
        let mut alerts_to_notify: Vec<_> = alerts_to_notify.collect();
        alerts_to_notify.sort_by_key(|(_, alert)| std::cmp::Reverse(alert.severity));
        alerts_to_notify
            .into_iter()
            .take(limit::NOTIFICATION_ALERTS_MAX)
            .map(|(key, _)| key.clone())
            .collect()
    }
}

pub(super) fn begin(
    draft: &mut Draft,
    id: OperationId,
    alerts: Vec<AlertKey>,
) -> Result<(), Rejected> {
    let wall_ms = draft.wall_ms();
    let state = draft.state();
    let due =
        alerts.iter().take(limit::NOTIFICATION_ALERTS_MAX).filter_map(|key| state.alerts.get(key));
    let due = due.filter(|alert| alert.needs_notification(state, wall_ms));
    let due: Vec<Alert> = due.map(|alert| Alert::clone(alert)).collect();
    if due.is_empty() {
        return Err(Rejected::new(Reason::Fenced, "there is nothing new to notify about"));
    }
    let count = u32::try_from(due.len()).unwrap_or(u32::MAX);
    let opened = open_notification(draft, id, Subject::Alerts { count })?;
    draft.add_effect(Effect::BeginOperation(Box::new(opened)));
    for alert in due {
        draft.put(Alert { notification: Some(id), ..alert });
    }
    draft.reply_operation(id);
    Ok(())
}

/// Records the result of a notification.
pub(super) fn record_result(
    draft: &mut Draft,
    id: OperationId,
    result: Result<String, String>,
    notified: &[(AlertKey, AlertState)],
) -> Result<(), Rejected> {
    if !matches!(draft.principal(), Principal::Node(_)) {
        return Err(Rejected::new(Reason::PermissionDenied, "only nodes can send notifications"));
    }
    let state = draft.state();
    let operation = state.operations.get(&id).filter(|it| it.kind == Kind::Notify);
    if operation.is_none_or(|it| it.status != Status::Running) {
        return Err(Rejected::new(Reason::Fenced, "no operation is waiting for this answer"));
    }
    let delivered = result.is_ok();
    for (key, sent_state) in notified {
        let existing = draft.state().alerts.get(key).filter(|alert| alert.notification == Some(id));
        let Some(alert) = existing.cloned() else { continue };
        let notified = match (sent_state, delivered) {
            (AlertState::Firing, true) => NotifiedState::Firing,
            (AlertState::Firing, false) => alert.notified.max(NotifiedState::Uncertain),
            (AlertState::Resolved, true) => NotifiedState::Nothing,
            // Some receivers may have been notified of the resolution.
            (AlertState::Resolved, false) => alert.notified.min(NotifiedState::Uncertain),
            (AlertState::Pending, _) => alert.notified,
        };
        if notified != alert.notified {
            draft.put(Alert { notified, ..Alert::clone(&alert) });
        }
    }
    draft.add_effect(Effect::Notified(id, result));
    Ok(())
}

fn alerts_of_notification(state: &State, notification: OperationId) -> Vec<Alert> {
    let alerts = state.alerts.values().filter(|alert| alert.notification == Some(notification));
    alerts.map(|alert| Alert::clone(alert)).collect()
}

/// Releases the alerts of a `notify` operation that has ended. The next operation sends any that changed in the
/// meantime.
pub(crate) fn notification_ended(draft: &mut Draft, id: OperationId, status: Status) {
    let (is_done, now_ms) = (status == Status::Done, draft.state().now_ms);
    for alert in alerts_of_notification(draft.state(), id) {
        // If the operation did not succeed, it is unknown which receivers it reached.
        let notified = if is_done { alert.notified } else { NotifiedState::Uncertain };
        let notify_not_before_ms = if is_done { 0 } else { now_ms + limit::NOTIFICATION_RETRY_MS };
        draft.put(Alert { notified, notification: None, notify_not_before_ms, ..alert });
    }
}
