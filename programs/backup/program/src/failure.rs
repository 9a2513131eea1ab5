//! Constructors for the failures that the node receives.

use std::fmt::Display;

use backup_job::{Failure, FailureKind};

pub type Result<T> = std::result::Result<T, Failure>;

pub fn failure(kind: FailureKind, message: impl Display) -> Failure {
    Failure { kind, message: message.to_string() }
}

pub fn transient(message: impl Display) -> Failure {
    failure(FailureKind::Transient, message)
}

pub fn permanent(message: impl Display) -> Failure {
    failure(FailureKind::Permanent, message)
}

pub fn damaged(message: impl Display) -> Failure {
    failure(FailureKind::Damaged, message)
}

pub trait OrTransient<T> {
    /// Turns an error into a transient failure: "cannot `action`: error".
    fn or_cannot(self, action: impl Display) -> Result<T>;
}

impl<T, E: Display> OrTransient<T> for std::result::Result<T, E> {
    fn or_cannot(self, action: impl Display) -> Result<T> {
        self.map_err(|error| transient(format!("cannot {action}: {error}")))
    }
}

/// Separates damage, which the caller can work around, from failures that end the job.
pub fn catch_damage<T>(result: Result<T>) -> Result<std::result::Result<T, String>> {
    match result {
        Ok(value) => Ok(Ok(value)),
        Err(Failure { kind: FailureKind::Damaged, message }) => Ok(Err(message)),
        Err(failure) => Err(failure),
    }
}
