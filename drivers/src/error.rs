//! How a driver fails.

use strum::{IntoStaticStr, VariantArray};

/// What a failure means for the one who asked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "snake_case")]
pub enum ErrorKind {
    /// It did not happen; trying again may help.
    Transient,
    /// It did not happen, and will not without a change.
    Permanent,
    /// The instance, or something it needs, is not there.
    NotFound,
    /// The instance is in a state in which this cannot be done; observe it.
    Conflict,
    /// An account's limit is reached.
    Quota,
    /// The host or the cloud is full.
    Capacity,
    /// Too many calls; wait.
    Throttled,
    /// Somebody else still holds a lock on what it needs, as a host that was lost does for a while. It did not
    /// happen; wait.
    Locked,
    /// The driver may not do this.
    Auth,
    /// A higher fence was seen: the caller is no longer the owner.
    Fenced,
    /// The other side answered what the driver does not understand.
    Protocol,
    /// It may have happened. Observe before acting again.
    Ambiguous,
}

impl ErrorKind {
    /// Every kind.
    pub const ALL: [ErrorKind; ErrorKind::VARIANTS.len()] =
        *ErrorKind::VARIANTS.first_chunk().expect("the lengths are equal");

    /// Whether trying the same again is useless.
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
    /// What it means.
    pub kind: ErrorKind,
    /// What happened, for people.
    pub message: String,
}

impl DriverError {
    /// A failure of `kind`.
    #[must_use]
    pub fn new(kind: ErrorKind, message: impl Into<String>) -> DriverError {
        DriverError { kind, message: message.into() }
    }
}
