//! Driver errors.

use strum::{IntoStaticStr, VariantArray};

/// The class of an error, which tells the caller how to react.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "snake_case")]
pub enum ErrorKind {
    /// Nothing was changed; a retry may succeed.
    Transient,
    /// Nothing was changed, and a retry fails too until the cause is fixed.
    Permanent,
    /// The instance, or something that it needs, is missing.
    NotFound,
    /// The instance's state does not allow the call; observe it.
    Conflict,
    /// An account's limit is reached.
    Quota,
    /// The host or the cloud is full.
    Capacity,
    /// Too many calls; wait.
    Throttled,
    /// Another process, such as one on a lost host, holds a lock that the call needs. Nothing was changed; retry later.
    Locked,
    /// The driver lacks permission.
    Auth,
    /// A higher fence was seen: the caller is no longer the owner.
    Fenced,
    /// The driver cannot understand a response.
    Protocol,
    /// The call may have taken effect. Observe before acting again.
    Ambiguous,
}

impl ErrorKind {
    /// Every kind.
    pub const ALL: [ErrorKind; ErrorKind::VARIANTS.len()] =
        *ErrorKind::VARIANTS.first_chunk().expect("the lengths are equal");

    /// Whether retrying the same call is useless.
    #[must_use]
    pub const fn is_permanent(self) -> bool {
        match self {
            ErrorKind::Permanent | ErrorKind::Auth | ErrorKind::Protocol => true,
            ErrorKind::Transient
            | ErrorKind::NotFound
            | ErrorKind::Conflict
            | ErrorKind::Quota
            | ErrorKind::Capacity
            | ErrorKind::Throttled
            | ErrorKind::Locked
            | ErrorKind::Fenced
            | ErrorKind::Ambiguous => false,
        }
    }

    /// The name in messages and metrics.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// A driver's failure.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message} ({})", kind.as_str())]
pub struct DriverError {
    /// How the caller should react.
    pub kind: ErrorKind,
    /// A message for users.
    pub message: String,
}

impl DriverError {
    /// A failure of `kind`.
    #[must_use]
    pub fn new(kind: ErrorKind, message: impl Into<String>) -> DriverError {
        DriverError { kind, message: message.into() }
    }
}
