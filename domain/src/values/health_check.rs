//! Tests of whether a guest works.

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

use crate::limit;

/// A test of a guest, written as `tcp:PORT`, `http:PORT/PATH` or `agent`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "snake_case")]
pub enum HealthCheck {
    /// The guest accepts a connection.
    Tcp {
        /// The guest's port.
        port: u16,
    },
    /// The guest responds to a GET request with success.
    Http {
        /// The guest's port.
        port: u16,
        /// Begins with a slash, and has only visible ASCII characters.
        path: String,
    },
    /// The guest's agent responds.
    Agent,
}

impl HealthCheck {
    /// Whether it opens a connection to the guest.
    pub(crate) const fn connects(&self) -> bool {
        matches!(self, HealthCheck::Tcp { .. } | HealthCheck::Http { .. })
    }

    pub(crate) const EXPECTED: &str =
        "must be tcp:PORT, http:PORT/PATH or agent, such as http:80/health";

    pub(crate) fn is_valid(&self) -> bool {
        match self {
            HealthCheck::Tcp { port } => *port > 0,
            HealthCheck::Http { port, path } => {
                *port > 0
                    && path.starts_with('/')
                    && path.len() <= limit::LABEL_VALUE_BYTES_MAX
                    && path.bytes().all(|byte| byte.is_ascii_graphic())
            }
            HealthCheck::Agent => true,
        }
    }
}

impl FromStr for HealthCheck {
    type Err = String;

    fn from_str(text: &str) -> Result<HealthCheck, String> {
        let (kind, rest) = text.split_once(':').map_or((text, None), |it| (it.0, Some(it.1)));
        let parse = || match (kind.to_ascii_lowercase().as_str(), rest) {
            ("tcp", Some(port)) => Some(HealthCheck::Tcp { port: port.parse().ok()? }),
            ("http", Some(rest)) => {
                let (port, path) = rest.split_once('/').unwrap_or((rest, ""));
                Some(HealthCheck::Http { port: port.parse().ok()?, path: format!("/{path}") })
            }
            ("agent", None) => Some(HealthCheck::Agent),
            _ => None,
        };
        parse().filter(HealthCheck::is_valid).ok_or_else(|| HealthCheck::EXPECTED.to_owned())
    }
}

impl fmt::Display for HealthCheck {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            HealthCheck::Tcp { port } => write!(f, "tcp:{port}"),
            HealthCheck::Http { port, path } => write!(f, "http:{port}{path}"),
            HealthCheck::Agent => f.write_str("agent"),
        }
    }
}
