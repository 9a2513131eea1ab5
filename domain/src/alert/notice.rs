//! Notifications about alerts. Each is an operation of the kind `notify`.

use super::{Alert, AlertKey, AlertState, Told};
use crate::{
    Draft, State,
    follow::Consequence,
    id::OperationId,
    limit,
    operation::{Kind, Status, Subject, open_notice},
    principal::Principal,
    rejected::{Reason, Rejected},
};

/// The alerts that one operation has to send.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    /// The running `notify` operation.
    pub operation: OperationId,
    /// The alerts, in their current state.
    pub alerts: Vec<Alert>,
}

impl State {
    /// Returns the notifications to send now.
    pub fn notices(&self) -> impl Iterator<Item = Notice> {
        let running = self.unfinished_operations();
        let running = running.filter(|it| it.kind == Kind::Notify && it.status == Status::Running);
        running.map(|operation| Notice {
            operation: operation.id,
            alerts: held_by(self, operation.id),
        })
    }

    /// Returns the alerts that are due for a notification, most severe first; at most [`limit::NOTICE_ALERTS_MAX`].
    #[must_use]
    pub fn news(&self, wall_ms: u64) -> Vec<AlertKey> {
        let news = self.alerts.iter().filter(|(_, alert)| alert.is_news(self, wall_ms));
        let mut news: Vec<_> = news.collect();
        news.sort_by_key(|(_, alert)| std::cmp::Reverse(alert.severity));
        news.into_iter().take(limit::NOTICE_ALERTS_MAX).map(|(key, _)| key.clone()).collect()
    }
}

pub(super) fn begin(
    draft: &mut Draft,
    id: OperationId,
    alerts: Vec<AlertKey>,
) -> Result<(), Rejected> {
    let wall_ms = draft.wall_ms();
    let state = draft.state();
    let news = alerts.iter().take(limit::NOTICE_ALERTS_MAX).filter_map(|key| state.alerts.get(key));
    let news = news.filter(|alert| alert.is_news(state, wall_ms));
    let news: Vec<Alert> = news.map(|alert| Alert::clone(alert)).collect();
    if news.is_empty() {
        return Err(Rejected::new(Reason::Fenced, "there is nothing new to notify about"));
    }
    let count = u32::try_from(news.len()).unwrap_or(u32::MAX);
    let opened = open_notice(draft, id, Subject::Alerts { count })?;
    draft.then(Consequence::Begin(Box::new(opened)));
    for alert in news {
        draft.put(Alert { notice: Some(id), ..alert });
    }
    draft.reply_operation(id);
    Ok(())
}

/// Records the result of a notification.
pub(super) fn note(
    draft: &mut Draft,
    id: OperationId,
    answer: Result<String, String>,
    told: &[(AlertKey, AlertState)],
) -> Result<(), Rejected> {
    if !matches!(draft.principal(), Principal::Node(_)) {
        return Err(Rejected::new(Reason::PermissionDenied, "only nodes can send notifications"));
    }
    let state = draft.state();
    let operation = state.operations.get(&id).filter(|it| it.kind == Kind::Notify);
    if operation.is_none_or(|it| it.status != Status::Running) {
        return Err(Rejected::new(Reason::Fenced, "no operation is waiting for this answer"));
    }
    let took_it = answer.is_ok();
    for (key, was) in told {
        let known = draft.state().alerts.get(key).filter(|alert| alert.notice == Some(id));
        let Some(alert) = known.cloned() else { continue };
        let told = match (was, took_it) {
            (AlertState::Firing, true) => Told::Firing,
            (AlertState::Firing, false) => alert.told.max(Told::Perhaps),
            (AlertState::Resolved, true) => Told::Nothing,
            // Some receivers may have been notified of the resolution.
            (AlertState::Resolved, false) => alert.told.min(Told::Perhaps),
            (AlertState::Pending, _) => alert.told,
        };
        if told != alert.told {
            draft.put(Alert { told, ..Alert::clone(&alert) });
        }
    }
    draft.then(Consequence::Notified(id, answer));
    Ok(())
}

fn held_by(state: &State, notice: OperationId) -> Vec<Alert> {
    let alerts = state.alerts.values().filter(|alert| alert.notice == Some(notice));
    alerts.map(|alert| Alert::clone(alert)).collect()
}

/// Releases the alerts of a `notify` operation that has ended. The next operation sends any that changed in the
/// meantime.
pub(crate) fn ended(draft: &mut Draft, id: OperationId, status: Status) {
    let (done, now_ms) = (status == Status::Done, draft.state().now_ms);
    for alert in held_by(draft.state(), id) {
        // If the operation did not succeed, it is unknown which receivers it reached.
        let told = if done { alert.told } else { Told::Perhaps };
        let untold_until_ms = if done { 0 } else { now_ms + limit::NOTICE_PAUSE_MS };
        draft.put(Alert { told, notice: None, untold_until_ms, ..alert });
    }
}
