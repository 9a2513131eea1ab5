//! A store's Object Lock, and the time as of which it is read.

use client::v1;

use crate::{Session, when};

/// Parses `--as-of` to the API's text.
pub(super) fn as_of(text: &str) -> Result<String, String> {
    if text == "none" {
        return Ok(String::new());
    }
    when::moment(text).map(|time| format!("{time:.3}"))
}

/// Prints whether a store is read-only, and for how long it is locked.
pub(super) fn show(session: &Session, store: &v1::Store) {
    if !session.output.is_table() {
        return;
    }

    if !store.as_of.is_empty() {
        session.hint(&format!("it is read-only, as of {}", when::local(&store.as_of)));
        if store.missing_backups > 0 {
            session
                .hint(&format!("backups that it lacked at that time: {}", store.missing_backups));
        }
    }

    if store.object_lock {
        let mode = if store.lock_governance { "governance" } else { "compliance" };
        let state = match store.locked_until.as_str() {
            "" => "its locks await their first renewal".to_owned(),
            until => format!("all files are locked until {} or later", when::local(until)),
        };
        session.hint(&format!("{state} ({} days, {mode} mode)", store.lock_days));
    }
}
