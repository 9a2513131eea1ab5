//! The table of what may happen to a VM at the same time. docs/reference/conflicts.md is rendered from it.
//!
//! A handler names its [`Act`], and knows none of the features that may block it. Each [`Condition`] has its check and
//! its message in its own feature.

use std::sync::Arc;

use crate::{
    Feature, State,
    advice::AdviceSubject,
    cloud_migration, device, disk,
    host::Capability,
    operation,
    rejected::{Reason, Rejected},
    remote, rented_host, restore, snapshot, standby,
    variants::variants,
    vm::{Failover, Vm, VmSpec},
    vm_group,
};

/// Something that a user or a policy does to a VM.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::VariantArray)]
pub enum Act {
    /// Start, rescue, shut down, reboot or resume the guest.
    Power,
    /// Cut its power.
    Kill,
    /// Pause the guest.
    Pause,
    /// Give it a schedule.
    Schedule,
    /// Rename it.
    Rename,
    /// Move it to another project.
    ChangeProject,
    /// Change anything in its spec.
    Update,
    /// Change more than its labels and its description.
    ChangeSpec,
    /// Change what applies at its next start.
    Resize,
    /// Change its disks, CDs, NICs or devices at once.
    Reconfigure,
    /// Change the rules for its place.
    ChangePlaces,
    /// Attach a volume.
    AttachVolume,
    /// Grow or detach one of its volumes.
    ChangeVolume,
    /// Move its disks, or one of its volumes.
    MoveDisks,
    /// Encrypt its disks, or one of its volumes, in a move.
    Encrypt,
    /// Take a snapshot, or roll back to one.
    Snapshot,
    /// Roll back to a snapshot.
    RollBack,
    /// Take a snapshot with the guest's memory.
    SaveMemory,
    /// Suspend the guest.
    Suspend,
    /// Delete a snapshot.
    DeleteSnapshot,
    /// Delete a snapshot that only this passive copy has.
    DeleteDivergedSnapshot,
    /// Create a clone from one of its snapshots.
    Clone,
    /// Replace its root disk by an image.
    Rebuild,
    /// Write the disks of a backup to its host.
    Restore,
    /// Replace its disks by those of a backup.
    RestoreInPlace,
    /// Migrate it to another host.
    Migrate,
    /// Migrate it to another cluster.
    RemoteMigrate,
    /// Migrate it to or from a cloud.
    CloudMigrate,
    /// Activate the copy that a cloud migration has left.
    Activate,
    /// Give or apply advice about it.
    Advise,
    /// Delete it.
    Delete,
}

/// A state of a VM that blocks some acts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::VariantArray)]
pub enum Condition {
    /// It is a passive copy.
    Passive,
    /// It is leaving a rehearsal.
    Rehearsal,
    /// It has an unfinished operation, or a stuck restore.
    Busy,
    /// It is migrating to another host.
    Migration,
    /// Running advice keeps it busy.
    Advice,
    /// A migration between clusters or to a cloud is sending or receiving its disks.
    InTransit,
    /// It is on its way to another site, which has not taken over.
    Handover,
    /// Its disks are being moved. That can outlast the operation.
    DiskMove,
    /// Its disks are not back at a snapshot yet. That can outlast the operation.
    Rollback,
    /// It has no host.
    Unplaced,
    /// Its host cannot do this.
    UnableHost,
    /// It belongs to a VM group.
    Member,
    /// It belongs to a VM group that may replace it.
    Replaceable,
    /// It has a replica or a standby copy.
    Replicated,
    /// Its guest has a device of its host.
    Devices,
    /// One of its volumes was found open after a restore, perhaps by another guest.
    UnknownUser,
    /// It is the machine of a rented host.
    HostMachine,
    /// Its next start continues its guest from saved memory.
    Suspended,
    /// One of its snapshots has memory that is not encrypted.
    PlainMemory,
}

variants!(Act: ALL);
variants!(Condition: ALL);

impl Act {
    /// The conditions that block it, in the order in which they are checked.
    ///
    /// The history's hash covers the reason of a refusal. So the order must stay, and a new entry needs a feature in
    /// `since`.
    #[must_use]
    pub const fn blockers(self) -> &'static [Condition] {
        use Condition::{
            Advice, Busy, Devices, DiskMove, Handover, HostMachine, InTransit, Member, Migration,
            Passive, PlainMemory, Rehearsal, Replaceable, Replicated, Rollback, Suspended,
            UnableHost, UnknownUser, Unplaced,
        };
        match self {
            Act::Power | Act::Rename => &[HostMachine, Passive, Rehearsal, Busy],
            Act::ChangeVolume => &[HostMachine, Passive, Rehearsal, Busy, Suspended],
            Act::ChangeProject => &[
                HostMachine,
                Passive,
                Rehearsal,
                Busy,
                Advice,
                InTransit,
                DiskMove,
                Rollback,
                Member,
                UnknownUser,
                Suspended,
            ],
            Act::Kill => &[HostMachine],
            Act::Pause => &[Passive, Rehearsal, Busy, UnableHost, Replaceable],
            Act::Schedule | Act::ChangeSpec => &[HostMachine, Member],
            Act::Rebuild => &[HostMachine, Member, Suspended],
            Act::RemoteMigrate => &[HostMachine, Member, UnknownUser, Suspended],
            Act::Update => &[HostMachine, Passive, Rehearsal, InTransit],
            // The target of a move in progress was checked against the old spec.
            Act::Resize => &[Migration, Suspended],
            Act::ChangePlaces => &[Migration, Advice, DiskMove],
            Act::Reconfigure | Act::MoveDisks | Act::Advise => {
                &[HostMachine, Passive, Rehearsal, Busy, DiskMove, Suspended]
            }
            Act::DeleteSnapshot => &[HostMachine, Passive, Rehearsal, Busy, DiskMove],
            // Updates would add encrypted layers to its plain text.
            Act::Encrypt => &[Replicated, PlainMemory],
            // A rollback would restore the volume too, without a snapshot of its present data.
            Act::AttachVolume => {
                &[Passive, Rehearsal, Busy, Replaceable, Unplaced, UnableHost, Rollback, Suspended]
            }
            Act::Snapshot => &[Passive, Rehearsal, Busy, DiskMove, Unplaced, UnableHost, Rollback],
            Act::RollBack => &[Suspended],
            Act::SaveMemory => &[
                Passive, Rehearsal, Busy, DiskMove, Unplaced, UnableHost, Rollback, Devices,
                Suspended,
            ],
            Act::Suspend => &[
                HostMachine,
                Passive,
                Rehearsal,
                Busy,
                InTransit,
                DiskMove,
                Unplaced,
                UnableHost,
                Rollback,
                Replaceable,
                Devices,
                Suspended,
            ],
            Act::DeleteDivergedSnapshot => &[Busy, DiskMove],
            Act::Clone => &[DiskMove],
            Act::Restore => &[Passive, Rehearsal, Busy, DiskMove, Rollback, UnknownUser, Suspended],
            Act::RestoreInPlace => &[Member],
            // A passive copy must not block the drain of its host.
            Act::Migrate => {
                &[HostMachine, Busy, InTransit, DiskMove, Devices, UnknownUser, Suspended]
            }
            Act::CloudMigrate => &[
                HostMachine,
                Passive,
                Rehearsal,
                Busy,
                InTransit,
                Member,
                Devices,
                UnknownUser,
                Suspended,
            ],
            Act::Activate => &[InTransit],
            Act::Delete => &[HostMachine, Handover],
        }
    }

    /// The feature from which on a condition blocks it. A condition needs none if it has always blocked the act, or if no
    /// VM could be in it before.
    fn since(self, condition: Condition) -> Option<Feature> {
        const LATER: &[(Act, Condition, Feature)] =
            &[(Act::AttachVolume, Condition::Rollback, Feature::SnapshotVolumes)];
        LATER.iter().find(|row| (row.0, row.1) == (self, condition)).map(|row| row.2)
    }

    /// The alternative for a member of a VM group.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the template is the usual alternative")]
    const fn remedy_for_member(self) -> &'static str {
        match self {
            Act::Schedule => "give the group a schedule instead",
            Act::ChangeProject => "create the group in the other project instead",
            Act::RestoreInPlace => "restore to a new VM instead",
            Act::RemoteMigrate => "create the group in the other cluster instead",
            Act::CloudMigrate => "let the group rent its members instead",
            _ => "change the group's template instead",
        }
    }
}

impl Condition {
    fn check(self, state: &State, vm: &Vm, act: Act) -> Result<(), Rejected> {
        let check_if =
            |applies: bool| if applies { Condition::Busy.check(state, vm, act) } else { Ok(()) };
        match self {
            Condition::Passive => {
                cloud_migration::ensure_not_retired(state, vm)?;
                remote::ensure_active(vm)
            }
            Condition::Rehearsal => standby::ensure_connected(vm),
            Condition::Busy => {
                restore::ensure_not_stuck(vm)?;
                operation::ensure_none(vm).map_err(|refusal| Rejected {
                    operation: vm.operation,
                    is_background: state.is_taking_automatic_snapshot(vm),
                    ..refusal
                })
            }
            Condition::Migration => check_if(state.migration_of(vm.id).is_some()),
            Condition::Advice => {
                check_if(state.running_advice_about(AdviceSubject::Vm(vm.id)).is_some())
            }
            Condition::InTransit => remote::ensure_not_in_transit(vm),
            Condition::Handover => remote::ensure_deletable(vm),
            Condition::DiskMove => disk::ensure_no_disk_move(state, vm),
            Condition::Rollback => snapshot::ensure_no_rollback(vm),
            Condition::Unplaced if state.host_of(vm).is_some() => Ok(()),
            Condition::Unplaced => {
                let problem = match act == Act::AttachVolume {
                    true => "has no host yet; attach the volume once it has one",
                    false => "has no disks yet; wait until it has a host",
                };
                Err(Rejected::new(Reason::VmState, format!("VM {} {problem}", vm.name)))
            }
            Condition::UnableHost => {
                let needed = if act == Act::Pause { Capability::Pause } else { Capability::Disks };
                state.host_of(vm).map_or(Ok(()), |host| host.require(needed))
            }
            Condition::Member => vm_group::ensure_not_member(state, vm, act.remedy_for_member()),
            Condition::Replaceable => vm_group::ensure_not_replaceable(state, vm),
            Condition::Devices if matches!(act, Act::SaveMemory | Act::Suspend) => {
                device::ensure_none_in_use(state, vm, "the state of a device cannot be saved")
            }
            Condition::Devices => {
                device::ensure_none_in_use(state, vm, "moves only while it is stopped")
            }
            Condition::HostMachine => rented_host::ensure_not_machine(state, vm),
            Condition::UnknownUser => state.ensure_no_unknown_user(vm),
            Condition::Suspended if act == Act::Migrate => snapshot::ensure_migratable(state, vm),
            Condition::Suspended => snapshot::ensure_not_suspended(vm),
            Condition::PlainMemory => snapshot::ensure_no_plain_memory(state, vm),
            Condition::Replicated => {
                let (copy, remedy) = if state.replicas.contains_key(&vm.id) {
                    ("replica", "take the VM out of the policy that replicates it".to_owned())
                } else if vm.replication().is_some() {
                    ("standby copy", format!("give the VM the label {}", standby::EXEMPT_LABEL))
                } else {
                    return Ok(());
                };
                let message =
                    format!("the {copy} of VM {} would stay unencrypted; {remedy} first", vm.name);
                Err(Rejected::new(Reason::VmState, message))
            }
        }
    }
}

impl State {
    /// Refuses an act with the first condition of the VM that blocks it.
    pub(crate) fn ensure_allowed(&self, vm: &Vm, act: Act) -> Result<(), Rejected> {
        let is_in_force = |it: &&Condition| act.since(**it).is_none_or(|feature| self.has(feature));
        act.blockers().iter().filter(is_in_force).try_for_each(|it| it.check(self, vm, act))
    }
}

impl State {
    /// Whether the cluster has created the VM for a boot test or as a canary, and deletes it by itself.
    #[must_use]
    pub fn is_temporary(&self, vm: &Vm) -> bool {
        let canary = self.host_of(vm).and_then(|host| self.canaries.get(&host.id)?.vm);
        let mut tested = self.backups_under_test().filter_map(|backup| backup.test_vm());
        canary == Some(vm.id) || tested.any(|(id, _)| id == vm.id)
    }
}

// The roles of a VM, for rules that do not care which feature has given it the role.
impl Vm {
    /// Whether it is a copy of a VM that is active elsewhere.
    pub(crate) fn is_passive(&self) -> bool {
        self.passive().is_some()
    }

    /// Whether its image can replace its disks at any time, so that they need no copy. Failover `rebuild` says so,
    /// except for a protected member: that failover is the default of groups, and a default is no consent.
    #[must_use]
    pub fn keeps_no_data(&self, state: &State) -> bool {
        let is_protected = self.group.as_ref().is_some_and(|member| member.protected);
        self.spec.failover == Failover::Rebuild
            && !(is_protected && state.has(Feature::DataConsent))
    }

    /// Whether it has failover `rebuild`, but keeps data. It then waits for its host as with `stay`.
    pub(crate) fn is_spared_rebuild(&self, state: &State) -> bool {
        self.spec.failover == Failover::Rebuild && !self.keeps_no_data(state)
    }

    /// Its spec for a snapshot or a backup. A clone or a restored VM needs a failover that keeps its disks.
    pub(crate) fn spec_for_copy(&self, state: &State) -> Arc<VmSpec> {
        match self.is_spared_rebuild(state) {
            true => Arc::new(VmSpec { failover: Failover::Stay, ..VmSpec::clone(&self.spec) }),
            false => self.spec.clone(),
        }
    }

    /// Whether its disks are being written from a backup or from another cluster.
    pub(crate) fn is_receiving_disks(&self) -> bool {
        self.restore.is_some() || self.incoming().is_some()
    }
}
