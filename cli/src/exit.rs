//! Exit codes.

use client::Error;
use tonic::Code;

/// An error of the command itself, as opposed to a failed API call.
#[derive(Debug, thiserror::Error)]
pub enum Exit {
    /// The arguments or the input are invalid.
    #[error("{0}")]
    Usage(String),
    /// The operation did not complete.
    #[error("{0}")]
    Stuck(String),
    /// The timeout expired.
    #[error("{0}")]
    Timeout(String),
    /// No object matches.
    #[error("{0}")]
    NotFound(String),
    /// The user pressed Ctrl-C. The text lists the operations that continue, if any.
    #[error("{0}")]
    Interrupted(String),
    /// The command has printed the error already; this is the exit code.
    #[error("exit code {0}")]
    Reported(u8),
}

impl Exit {
    /// The stable reason, for programs.
    pub(crate) const fn reason(&self) -> &'static str {
        match self {
            Exit::Usage(_) => "INVALID",
            Exit::Stuck(_) => "STUCK",
            Exit::Timeout(_) => "TIMEOUT",
            Exit::NotFound(_) => "NOT_FOUND",
            Exit::Interrupted(_) => "INTERRUPTED",
            Exit::Reported(_) => "FAILED",
        }
    }
}

/// The exit code for an error; see the crate's documentation.
#[must_use]
pub fn exit_code(error: &anyhow::Error) -> u8 {
    if let Some(exit) = error.downcast_ref::<Exit>() {
        return match exit {
            Exit::Usage(_) => 2,
            Exit::Stuck(_) => 3,
            Exit::NotFound(_) => 4,
            Exit::Timeout(_) => 7,
            Exit::Interrupted(_) => 130,
            Exit::Reported(code) => *code,
        };
    }
    if error.is::<provision::Invalid>() {
        return 2;
    }
    if error.is::<provision::Unfinished>() {
        return 3;
    }
    let Some(error) = error.downcast_ref::<Error>() else { return 1 };
    match error.code() {
        Some(Code::NotFound) => 4,
        Some(Code::Aborted | Code::AlreadyExists) => 5,
        Some(Code::PermissionDenied | Code::Unauthenticated) => 6,
        Some(Code::InvalidArgument) => 2,
        Some(_) => 1,
        None if matches!(error, Error::Timeout(_)) => 7,
        None => 1,
    }
}

/// Whether the error has been printed already.
#[must_use]
pub fn is_reported(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref::<Exit>(), Some(Exit::Reported(_)))
}
