//! The objects that operations act on.

use serde::{Deserialize, Serialize};

use crate::{
    id::{BackupId, HostId, VmId, VolumeId},
    name::Name,
};

/// The object of an operation. It includes the name, since the operation may outlive the object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Subject {
    /// A VM.
    Vm {
        /// The VM's id.
        id: VmId,
        /// The VM's project.
        project: Name,
        /// The VM's name, unique in the project.
        name: Name,
    },
    /// A host.
    Host {
        /// The host's id.
        id: HostId,
        /// The host's name.
        name: Name,
    },
    /// The hosts of the cluster.
    Cluster,
    /// Alerts.
    Alerts {
        /// The number of alerts.
        count: u32,
    },
    /// Several VMs, of one project or of any.
    Vms {
        /// The VMs' project. `None`: any project.
        project: Option<Name>,
    },
    /// A volume.
    Volume {
        /// The volume's id.
        id: VolumeId,
        /// The volume's project.
        project: Name,
        /// The volume's name, unique in the project.
        name: Name,
    },
    /// A backup. Its VM is not busy with the operation.
    Backup {
        /// The backup's id.
        id: BackupId,
        /// The VM's project.
        project: Name,
        /// The VM's name.
        name: Name,
    },
    /// A backup store.
    Store {
        /// The store's name.
        name: Name,
    },
}

impl Subject {
    /// Its name; empty if it has none.
    pub(super) fn name(&self) -> &str {
        match self {
            Subject::Vm { name, .. }
            | Subject::Host { name, .. }
            | Subject::Volume { name, .. }
            | Subject::Backup { name, .. }
            | Subject::Store { name } => name.as_str(),
            Subject::Cluster | Subject::Alerts { .. } | Subject::Vms { .. } => "",
        }
    }

    pub(super) fn project(&self) -> Option<&Name> {
        match self {
            Subject::Vm { project, .. }
            | Subject::Volume { project, .. }
            | Subject::Backup { project, .. } => Some(project),
            Subject::Vms { project } => project.as_ref(),
            Subject::Host { .. }
            | Subject::Cluster
            | Subject::Alerts { .. }
            | Subject::Store { .. } => None,
        }
    }
}
