//! Operation classes. Each has its own queue and workers.

use serde::{Deserialize, Serialize};

use crate::{setting::Key, variants::variants};

/// The queue and worker pool of an operation, most urgent first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[derive(strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "kebab-case")]
pub enum Class {
    /// Lifecycle and disk operations on VMs.
    VmOperations,
    /// Migrations of VMs between hosts.
    Migrations,
    /// Probes and alert notifications.
    MonitoringAlerts,
    /// Background work that is not urgent.
    CostAnalysis,
}

variants!(Class: as_str, ALL);

impl Class {
    /// The name of its urgency relative to the other classes.
    #[must_use]
    pub const fn urgency(self) -> &'static str {
        match self {
            Class::VmOperations => "high",
            Class::Migrations => "medium",
            Class::MonitoringAlerts => "low",
            Class::CostAnalysis => "batch",
        }
    }

    /// The setting for its minimum number of workers.
    #[must_use]
    pub const fn workers_key(self) -> Key {
        match self {
            Class::VmOperations => Key::VmOperationsWorkers,
            Class::Migrations => Key::MigrationsWorkers,
            Class::MonitoringAlerts => Key::MonitoringAlertsWorkers,
            Class::CostAnalysis => Key::CostAnalysisWorkers,
        }
    }

    /// The setting for its maximum number of workers.
    #[must_use]
    pub const fn workers_max_key(self) -> Key {
        match self {
            Class::VmOperations => Key::VmOperationsWorkersMax,
            Class::Migrations => Key::MigrationsWorkersMax,
            Class::MonitoringAlerts => Key::MonitoringAlertsWorkersMax,
            Class::CostAnalysis => Key::CostAnalysisWorkersMax,
        }
    }

    /// The setting for its maximum queue length.
    #[must_use]
    pub const fn queued_max_key(self) -> Key {
        match self {
            Class::VmOperations => Key::VmOperationsQueuedMax,
            Class::Migrations => Key::MigrationsQueuedMax,
            Class::MonitoringAlerts | Class::CostAnalysis => Key::ProbesQueuedMax,
        }
    }

    /// The queue length above which its workers grow.
    #[must_use]
    pub const fn scale_up_threshold(self) -> usize {
        match self {
            Class::VmOperations => 20,
            Class::Migrations | Class::MonitoringAlerts | Class::CostAnalysis => 50,
        }
    }
}
