//! Every pending or firing alert has a rule. If an alert refers to a notification, that operation is unfinished.

use crate::{State, alert::AlertState, operation::Kind};

pub(super) fn check(state: &State) -> Result<(), String> {
    for alert in state.alerts.values() {
        if alert.state != AlertState::Resolved && !state.alert_rules.contains_key(&alert.rule) {
            return Err(format!(
                "the alert of {} has rule {}, which does not exist",
                alert.name, alert.rule
            ));
        }
        let Some(notification) = alert.notification else { continue };
        let is_notifying = state.operations.get(&notification).is_some_and(|operation| {
            operation.kind == Kind::Notify && !operation.status.is_final()
        });
        if !is_notifying {
            return Err(format!("alert of {} waits for operation {notification}", alert.name));
        }
    }
    Ok(())
}
