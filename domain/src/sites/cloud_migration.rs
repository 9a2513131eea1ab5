//! Migrations to and from rented machines. The disk is copied to a second VM, and the switch gives that the VM's name.
//!
//! ```text
//!  Prepare ─► Connect ─► Copy ⇄ Wait ─► Stop ─► Final ─► PowerOff ─► switch ─► Boot ─► Check ─► Keep
//!  └────────────── a failure deletes the target ───────────────────┘           └─► Return ───┘
//! ```
//!
//! The target's disk cannot boot before the switch, and the switch needs the source to be off. A test goes from `Copy`
//! to `Boot`, and leaves the source alone. See docs/adr/0058-a-rented-machine-receives-its-own-disk.md.

mod activate;
mod begin;
mod command;
mod finish;
mod steps;

pub(crate) use activate::{activate, ensure_not_retired, is_last_copy, make_retainable, share_end};
pub use begin::Estimate;
pub use command::{CloudCommand, CloudReport};
pub(crate) use finish::hold_all;
pub(crate) use steps::{reconcile, tick};

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{
    Fence, Revision, State,
    disk::Layer,
    health_check::HealthCheck,
    host::Host,
    id::{HostId, OperationId, VmId},
    name::Name,
    network::{KeyLabel, MovableNic},
    rental::RentalPolicy,
    table::{Resource, identify},
    vm::Vm,
};

/// The time in [`Step::Keep`] of a VM that only a user deletes, because an older disk of its guest was activated.
pub const KEPT_FOR_EVER: u64 = u64::MAX;

/// A migration to or from a cloud, until the VM that it has left behind is deleted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CloudMigration {
    /// The id of its operation, which ends before the step `Keep`.
    pub id: OperationId,
    /// The project of both VMs.
    pub project: Name,
    /// The name of whichever VM is active.
    pub name: Name,
    /// The VM that has the disk.
    pub source: VmId,
    /// The VM that gets the disk. It is created once the guest has passed its check.
    pub target: VmId,
    /// The id for the operation that creates the target.
    pub creation: OperationId,
    /// The user's options.
    pub options: Arc<Options>,
    /// Whether the source is a rented machine.
    pub is_from_cloud: bool,
    /// The current step.
    pub step: Step,
    /// The start of the step or round: lease time, milliseconds.
    pub since_ms: u64,
    /// Its latest progress: lease time, milliseconds.
    pub advanced_ms: u64,
    /// The source's disk; zero in the step `Prepare`.
    pub disk: BootDisk,
    /// The session of the target's disk agent. No other process has the part of the disk that it keeps in memory.
    pub receiver: Option<u64>,
    /// The random number of the job that copies. The reports and writes of earlier jobs are refused.
    pub job: u64,
    /// The rounds so far.
    pub rounds: Rounds,
    /// The VMs that have or had the guest, also by other migrations. The last to get it comes first. Since protocol 8.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub relatives: Vec<VmId>,
    /// The NIC that the switch has given to the target.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub nic: Option<Arc<MovableNic>>,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// The options of a cloud migration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Options {
    /// The target's place.
    pub to: Place,
    /// The image from which the target is created, before its disk is overwritten. `None`: that of the source.
    pub image: Option<Name>,
    /// The address at which rented machines reach one node's API: `HOST:PORT`.
    pub via: String,
    /// Whether the target only boots for its check, and is then deleted.
    pub is_test: bool,
    /// The earliest time for the cut-over, Unix milliseconds.
    pub at_wall_ms: u64,
    /// The check that the guest must pass at the target.
    pub check: Option<HealthCheck>,
    /// The timeout of that check, seconds.
    pub timeout_s: u32,
    /// How long the source is kept, seconds.
    pub keep_s: u32,
    /// The bandwidth limit, MiB/s. 0: none.
    pub bandwidth_mib_s: u32,
    /// The longest round after which the guest is shut down, milliseconds. The last round takes about as long.
    pub round_ms_max: u32,
    /// Whether the rented target will boot by UEFI, if its provider reports that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub is_target_uefi: Option<bool>,
    /// Whether the target gets the source's NIC, instead of one on `nat`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_nic: bool,
}

impl Options {
    /// The default of `timeout_s`.
    pub const DEFAULT_TIMEOUT_S: u32 = 300;
    /// The default of `round_ms_max`.
    pub const DEFAULT_ROUND_MS_MAX: u32 = 600_000;

    /// The options that decide the target's spec and machine.
    #[must_use]
    pub const fn target(&self) -> Target<'_> {
        Target { to: &self.to, image: self.image.as_ref(), keeps_nic: self.keeps_nic }
    }
}

/// The options that decide a target's spec and machine.
#[derive(Clone, Copy, Debug)]
pub struct Target<'a> {
    /// See [`Options::to`].
    pub to: &'a Place,
    /// See [`Options::image`].
    pub image: Option<&'a Name>,
    /// See [`Options::keeps_nic`].
    pub keeps_nic: bool,
}

/// The place of a migration's target.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Place {
    /// A machine that is rented within these limits, which name the provider.
    Cloud(RentalPolicy),
    /// This own host, or any.
    Own(Option<HostId>),
}

impl Place {
    /// `None` for own hosts.
    #[must_use]
    pub const fn rent(&self) -> Option<&RentalPolicy> {
        if let Place::Cloud(rent) = self { Some(rent) } else { None }
    }

    /// The provider's name, or `own`.
    #[must_use]
    pub fn name(&self) -> &str {
        self.rent().and_then(|rent| rent.provider.as_ref()).map_or("own", Name::as_str)
    }

    pub(crate) fn admits(&self, host: &Host) -> bool {
        match self {
            Place::Cloud(_) => host.zone().is_some(),
            Place::Own(wanted) => host.zone().is_none() && wanted.is_none_or(|id| id == host.id),
        }
    }
}

/// A disk, as its machine sees it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BootDisk {
    /// The size of the whole disk.
    pub size_bytes: u64,
    /// Whether the machine boots by UEFI.
    pub is_uefi: bool,
    /// Whether the disk has a boot loader for the other firmware too.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_both_loaders: bool,
}

impl BootDisk {
    const fn boots_by(self, is_uefi: bool) -> bool {
        self.has_both_loaders || self.is_uefi == is_uefi
    }
}

/// The state of the copying.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rounds {
    /// The number of the current round, from 1.
    pub number: u32,
    /// On an own host: the layer of the round's checkpoint.
    pub checkpoint: Layer,
    /// On an own host: the layer of the checkpoint that the target has.
    pub delivered: Option<Layer>,
    /// The duration of the round that has directly preceded this one, milliseconds.
    pub previous_ms: Option<u64>,
    /// The result of the latest complete round, for users.
    pub summary: String,
}

/// A step of a cloud migration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Step {
    /// The guest is checked and prepared.
    Prepare,
    /// The target is created, and becomes ready for blocks.
    Connect,
    /// A round is sent while the guest runs.
    Copy,
    /// The copy is up to date, and the time for the cut-over has not come.
    Wait,
    /// The guest shuts down.
    Stop,
    /// The last round is sent.
    Final,
    /// The source's provider confirms that the machine is off.
    PowerOff,
    /// The target's disk is made bootable.
    Boot,
    /// The guest boots, and is checked.
    Check,
    /// The target is powered off for this reason, so that the source can start again.
    Return(String),
    /// This VM stays passive until that time, Unix milliseconds.
    Keep(VmId, u64),
}

impl Step {
    /// Whether the target has never been able to boot.
    #[must_use]
    pub const fn is_before_boot(&self) -> bool {
        matches!(self, Step::Prepare | Step::Connect | Step::Copy | Step::Wait)
            || self.is_cut_over()
    }

    const fn is_cut_over(&self) -> bool {
        matches!(self, Step::Stop | Step::Final | Step::PowerOff)
    }
}

/// A VM's part in a cloud migration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// It sends its disk.
    Source,
    /// It receives the disk.
    Target,
    /// The migration has ended, and has left it behind as a passive copy.
    Retired,
}

impl Resource for CloudMigration {
    identify! {
        "cloud migration", |row| key: OperationId = row.id,
        name: row.name.as_str(), project: Some(&row.project)
    }

    // Its VMs block the deletion of the project.
    const BLOCKS_PROJECT_DELETION: bool = false;

    fn text_bytes(&self) -> usize {
        self.options.via.len()
            + self.rounds.summary.len()
            + self.relatives.len() * size_of::<VmId>()
    }
}

impl CloudMigration {
    /// The VMs that have or had its guest, the latest first.
    fn lineage(&self) -> impl Iterator<Item = VmId> {
        self.relatives.iter().copied().chain([self.target, self.source])
    }

    /// Whether the disk agent of this side has work, now or later.
    #[must_use]
    pub fn needs_agent(&self, role: Role) -> bool {
        match role {
            Role::Source => {
                self.step == Step::Prepare || self.is_from_cloud && self.step.is_before_boot()
            }
            Role::Target => {
                self.options.to.rent().is_some()
                    && (self.step.is_before_boot() || self.step == Step::Boot)
            }
            Role::Retired => false,
        }
    }

    /// Whether the VM is its target, and has yet to get the whole disk.
    #[must_use]
    pub fn is_arriving(&self, vm: &Vm) -> bool {
        vm.id == self.target && self.step.is_before_boot()
    }
}

impl Vm {
    /// Its part in a migration to or from a cloud.
    #[must_use]
    pub fn cloud_role(&self) -> Option<Role> {
        Some(self.remote.as_ref()?.cloud?.1)
    }
}

impl State {
    /// Lists `latest`, and then those of `earlier` that exist or can be undeleted, each once.
    fn relatives(&self, latest: VmId, earlier: impl Iterator<Item = VmId>) -> Vec<VmId> {
        let mut relatives = vec![latest];
        for id in earlier {
            let exists = self.vms.contains_key(&id) || self.deleted_vms.contains_key(&id);
            if exists && !relatives.contains(&id) {
                relatives.push(id);
            }
        }
        relatives
    }

    /// The cloud migration in which the VM has a part.
    #[must_use]
    pub fn cloud_migration_of(&self, vm: &Vm) -> Option<&Arc<CloudMigration>> {
        self.cloud_migrations.get(&vm.remote.as_ref()?.cloud?.0)
    }

    /// The label of the keys with which a rented target keeps the NIC. A guest that has a tunnel keeps its keys.
    #[must_use]
    pub fn target_key_label(&self, row: &CloudMigration) -> Option<KeyLabel> {
        row.options.to.rent().filter(|_| row.options.keeps_nic)?;
        let present = self.instance_of(row.source).and_then(|instance| self.key_label(instance));
        Some(present.unwrap_or(KeyLabel { vm: row.target, since: Fence::ZERO }))
    }

    /// The kind of the provider at a place. `None` for own hosts.
    #[must_use]
    pub fn kind_at(&self, place: &Place) -> Option<&str> {
        Some(self.provider_named(place.rent()?.provider.as_ref()?)?.kind.as_str())
    }

    /// Whether the VM's guest must not restart, because its last writes are being sent.
    pub(crate) fn is_cutting_over(&self, vm: &Vm) -> bool {
        self.cloud_migration_of(vm).is_some_and(|row| row.source == vm.id && row.step.is_cut_over())
    }
}
