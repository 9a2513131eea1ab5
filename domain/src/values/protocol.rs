//! Protocol versions, and the changes that each one brought.
//!
//! Nodes of two releases apply the same log during an upgrade, so new behaviour waits until its protocol is in force:
//! see [`State::has`]. New resources are not listed here; `resource.rs` has their protocol.
//!
//! Only protocol 4 needs the following:
//!
//! - the branches for a state that lacks a feature of protocol 5
//! - `host/encoded.rs`, the flat form of a host, which later protocols have inherited
//! - `image/size.rs`, for images without a size
//! - the MAC addresses that `vm/mac.rs` derives for VMs without stored ones
//! - `was_left_behind` in `instance/next_action.rs`
//! - unsealed frames in `raft-store/src/wal/frame.rs`
//!
//! Only protocols 4 and 5 need `disk/protocol5.rs`.
//!
//! Code that opens data of protocol 4 is never deleted: logs, snapshots and backups of every release must open.

use crate::State;

/// The newest protocol version that this program understands. Nothing newer than [`State::protocol_version`] is
/// proposed. A released protocol must not change.
pub const PROTOCOL_VERSION: u32 = 9;

/// The protocol of the previous release, 0.2.0. It is the oldest one at which a cluster serves.
pub const PROTOCOL_PREVIOUS: u32 = 8;

/// The oldest protocol version that was released.
pub const PROTOCOL_OLDEST: u32 = 4;

macro_rules! features {
    ($($protocol:literal => { $($(#[$doc:meta])* $feature:ident,)+ })+) => {
        /// A change of behaviour, or a command or field, that an older protocol lacks.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Feature { $($($(#[$doc])* $feature,)+)+ }

        impl Feature {
            /// The first protocol that has the feature.
            #[must_use]
            pub const fn protocol(self) -> u32 {
                match self { $($(Feature::$feature)|+ => $protocol,)+ }
            }
        }
    };
}

features! {
    5 => {
        /// A node announces that it will be away, and its leases last longer.
        Absences,
        /// A foreign VM can be adopted.
        Adoption,
        /// A rule that has reached its limit drops resolved alerts for new ones.
        AlertEviction,
        /// One command acts on many VMs.
        Batches,
        /// User data may hold any bytes.
        BinaryUserData,
        /// Hosts report their CPUs and what their drivers lack, and migrations respect that.
        Capabilities,
        /// The disks and NICs of a placed VM can be changed, cloned and moved.
        DiskChanges,
        /// Hosts report how full their disks and pools are.
        DiskSpace,
        /// A drain that misses its deadline says "instances" instead of "bodies".
        DrainMessage,
        /// A VM is rechecked until nothing follows. Before, a migration took one step for each report.
        EagerRechecks,
        /// Events record the projects of deleted rows.
        EventProjects,
        /// Projects take turns in queues and failovers.
        FairQueues,
        /// The history's hash covers a compact form of each event instead of its stored bytes.
        Fingerprints,
        /// The full disk of a node that has stopped reporting no longer blocks growth.
        FullDiskExpiry,
        /// Hosts report the addresses of their guests.
        GuestAddresses,
        /// A spec can choose CPU, firmware, TPM, disk bus and network configuration.
        GuestHardware,
        /// Images record the size of their disk.
        ImageSizes,
        /// The source of a migration keeps its disks while the target is unreachable.
        KeptSources,
        /// Label keys may be more than names.
        LabelKeys,
        /// Alert rules can watch providers, zones, pools, host disks and emergency access.
        MoreSignals,
        /// A node that the quorum needs cannot be removed.
        NeededVoters,
        /// A node's condition records its wall time.
        NodeWallTime,
        /// A failover keeps the disks on the old host.
        OrphanedDisks,
        /// A proposal names the only leader that may append it.
        PinnedProposals,
        /// VMs get an event when their host becomes unreachable or reachable.
        ReachabilityEvents,
        /// A reboot shuts the guest down and starts it again, unless it is forced.
        Reboots,
        /// Nodes report the hosts that they refuse to drive.
        RefusedHosts,
        /// The response to a renewal lists the leases that were not renewed.
        RenewalResponses,
        /// VMs can run on machines that are rented in the zones of providers.
        Renting,
        /// A VM on an overcommitted host may keep or reduce its size.
        ResizeOnFullHost,
        /// A guest that its hypervisor has halted is resumed.
        ResumeHalted,
        /// The frames of the log are sealed with a value of the node's own.
        SealedLog,
        /// Users sign in through issuers, and root on a node gets emergency access.
        SignIn,
        /// A new VM gets stored MAC addresses, and always a cloud-init seed.
        StoredMacs,
        /// Old stuck operations are kept for a retry.
        StuckOperationsStay,
        /// Projects are isolated, and have quotas, credentials and images of their own.
        Tenants,
        /// Nodes record what their peers have acknowledged, to detect lost data.
        Witnesses,
    }
    6 => {
        /// A node that returns ends its absence with a new lease.
        AbsenceEnds,
        /// Projects have a policy for advice, and busy hosts are rebalanced.
        Advice,
        /// VMs are backed up, deleted VMs are kept for a day, and snapshots and local volumes migrate.
        Backups,
        /// Bridges have any name that Linux allows, hosts report them, and placement respects that.
        Bridges,
        /// Cancelling a creation is refused where deleting the VM would be.
        CheckedCancel,
        /// A provider that may still have machines is deleted only with `abandon`.
        CheckedProviderDeletion,
        /// Stored messages and the default alert rules say "unreachable" and "recreated".
        CommonWords,
        /// Rented machines and own hosts are billed, budgets limit renting, and VMs can expire.
        Costs,
        /// A host's CPU can count as several vCPUs.
        CpuOvercommit,
        /// Alert rules can watch the expiry of credentials.
        CredentialAlerts,
        /// VMs, hosts and projects have a description.
        Descriptions,
        /// A failed instance releases the volumes that are detached from it.
        DetachFromFailed,
        /// A setting chooses failover for the VMs that people create.
        FailoverByDefault,
        /// A report of removed files names the host and its fence.
        FencedRemovals,
        /// Disks grow only where the host has the free space.
        FreeSpaceChecks,
        /// A volume that is being detached is not deleted with its VM.
        KeptDetachingVolumes,
        /// A create that got stuck without a host is done when its VM is ready after all.
        LateCreates,
        /// Instances record their rented machine, and keep the rental of a missing one.
        MachineRecords,
        /// Networks span hosts, with firewalls, published ports and external addresses.
        Networks,
        /// A node can register an admin credential that ends with its membership.
        NodeCredentials,
        /// Offers record the size of their disk.
        OfferDisks,
        /// Regions record why their offers could not be read.
        OfferFailures,
        /// Only the newest stuck operation of each VM is kept for a retry.
        OneStuckOperation,
        /// Volumes that wait for removal leave their project when it is deleted.
        OrphanedVolumes,
        /// VMs can demand countries, agreements and round trips.
        PlaceRules,
        /// A failover still removes the old copies in pools.
        PoolCopiesSurviveFailover,
        /// VMs can prefer hosts without certain other VMs.
        PreferApart,
        /// One project can fill only a share of the VMs, snapshots and queues.
        ProjectShares,
        /// Providers have options, such as an existing network or a proxy.
        ProviderOptions,
        /// A VM can get a new root disk from another image.
        Rebuilds,
        /// VMs migrate to other clusters, and projects have a standby there.
        Remote,
        /// A VM can be renamed.
        Renames,
        /// A change to a provider reopens its closed machine types.
        ReopenZones,
        /// Policies keep replicas of disks on other hosts, and VMs restart from them.
        Replicas,
        /// Reports and zones record why a provider refused a machine.
        Shortages,
        /// Empty hosts can be powered off, and are woken when they are needed.
        SleepingHosts,
        /// Snapshots name their volumes, which keep these layers whichever VM has them.
        SnapshotVolumes,
        /// Fingerprints cover only the fields that are set.
        SparseFingerprints,
        /// After a restore, a guest found on another host can replace the restored instance.
        Strays,
        /// A deleted VM's disks in a pool are removed like other unused copies.
        UnifiedRemoval,
        /// VMs can form groups and follow schedules, and a credential can be limited to posting a load.
        VmGroups,
        /// Instances that an unreachable host has not prepared are placed again.
        WithdrawUnprepared,
    }
    7 => {
        /// A cloud migration accepts each firmware for which the disk has a loader.
        BootLoaders,
        /// A command can depend on the revision of a row, and a refusal names the operation to wait for.
        Conditions,
        /// Only a user's own choice says that a VM keeps no data.
        DataConsent,
        /// Disks can be encrypted, and a new data key keeps the secret from which their keys follow.
        Encryption,
        /// The end of a VM cancels its cloud migration.
        EndsCancelMigrations,
        /// A label such as `no-backup` has no effect with the value `false`, and `no-advice` exists.
        FlagLabels,
        /// A restored guest keeps its instance id, its host name and the serial numbers of its volumes.
        GuestIdentity,
        /// The money for a lost machine is held for its successor.
        HeldMoney,
        /// A second detach of a volume succeeds.
        IdempotentDetach,
        /// A VM is placed again if its machine ends before its guest has ever run.
        LateRefusals,
        /// Projects have a share of the ports and of the work in progress, offered ports, and a quota of snapshots.
        MoreShares,
        /// Another cluster acts with the rights of one project, and offers name its projects.
        PeerRights,
        /// The rules for places hold for every copy of a VM's data.
        PlacedCopies,
        /// Hosts report the kind of each pool and whether it responds, and VMs can be imported from a pool.
        PoolStates,
        /// A new data key does not bring back a client secret that was removed in the meantime.
        RemovedSecrets,
        /// Backup policies can pause, name days of the week, and expire the backups of deleted VMs.
        PolicyCalendar,
        /// Rows declare their references, and deletions follow them.
        References,
        /// Each wait for another cluster has a remedy that needs no other cluster.
        Remedies,
        /// Replicas have volumes, and reuse the disks that a failover has left on the old host.
        ReplicaVolumes,
        /// A replica on a host where its VM could not start is blocked.
        ReplicaHosts,
        /// A group can change the labels of its members in place, or replace them without a change.
        Rollouts,
        /// A sleeping host is not billed for power.
        SleepSavesPower,
        /// A VM is deleted automatically only with a proof that it is spare.
        SpareProofs,
        /// Stores record missing and foreign backups, damaged files and their space, and can limit their uploads.
        StoreRecords,
        /// A standby site remembers its takeovers, and responds to each plan with them.
        Takeovers,
        /// A VM that is undeleted as stopped loses its schedule.
        StoppedUndelete,
        /// Hosts report the features of their CPUs, and the most vCPUs and the memory overhead of a guest.
        KvmGuests,
        /// A copy to a lost host is rolled back, and a new host can take the name of one that is gone.
        VanishedHosts,
        /// A spec can choose a hardware version, the baseline CPU, CD drives, Windows and devices of its host.
        AnyGuest,
        /// Entries name the call that caused them, and each has a record in the audit trail.
        Audit,
        /// A grant can limit a credential or a member to some actions on some VMs.
        Grants,
        /// Operations maintain the machines, rotate the CA, and shut the cluster down.
        Upkeep,
    }
    8 => {
        /// Audit records say what has changed, a restore begins new chains, and peers copy each node's accesses.
        AuditDetails,
        /// Hosts give VMs away without a rest, advice can ask for another host, and rules can watch demand and pressure.
        Balancing,
        /// An answer file for Windows Setup must be one.
        CheckedAnswerFiles,
        /// Among different hosts, the baseline CPU is a model that all of them know.
        CommonCpuModels,
        /// A stop during a start ends only when the host has confirmed that the guest does not run.
        ConfirmedStops,
        /// The events of a burst are dropped after their grace period, even if no further event follows.
        ExpiringBursts,
        /// A node can be far: it never votes, and its hosts get only some VMs.
        FarNodes,
        /// A rented machine can have a NIC on a network: a tunnel to a gate.
        Gates,
        /// A VM can wait for an importer to write its disks.
        Imports,
        /// Deleted VMs and volumes outlive their project, and yield only to a real lack of space. Groups keep theirs too.
        /// A lower retention of a policy waits for a day.
        LastingUndelete,
        /// Hardware version 3, whose running guests get more vCPUs and memory.
        Hotplug,
        /// A volume that is reserved for a passive copy changes its pool with the failover of its VM.
        ReservedVolumesFollow,
        /// The page token of a sorted list can name the order that a node remembers.
        ListCursors,
        /// Hosts report whether their hypervisor can lose writes in a live migration.
        LostWrites,
        /// SATA has ports for all disks that a VM can have.
        MoreSataPorts,
        /// A Windows VM can have a network configuration.
        NetworkConfigForWindows,
        /// Nodes report failing tasks and audit receivers. Alert rules can watch them, rotations and shutdowns.
        NodeProblems,
        /// Stores renew the locks of their bucket, and can be read as of an earlier time.
        ObjectLock,
        /// Hosts list their disks after a restore, and orphans can become VMs and volumes.
        Orphans,
        /// A VM can be pinned to its host, and unpinned.
        PinChanges,
        /// A stop ends with "clean shutdown", and the default rules for budgets say "committed".
        PlainWords,
        /// A full pool has an alert rule, and a deletion records why a pool's disks cannot be removed.
        PoolProblems,
        /// A VM can move to another project.
        ProjectMoves,
        /// A credential can begin as an invitation.
        Invitations,
        /// Disks have rate limits, and NICs on bridges and VLANs a bandwidth.
        RateLimits,
        /// Receivers of alerts are rows, and their secrets are sealed again with the others.
        Receivers,
        /// The VM that a cloud migration has left behind knows its successor by its id, also after further migrations.
        RecordedSuccessors,
        /// The VMs of lost hosts can be recovered under their ids, and that can be rehearsed.
        Recoveries,
        /// Regions can be added to a provider, and removed from it.
        RegionChanges,
        /// Machines can be rented with nested virtualization, and as hosts.
        RentedHosts,
        /// An image that is in use can be retired, and is deleted with its last user.
        RetiredImages,
        /// A snapshot can have its guest's memory, and a guest can be suspended.
        SavedMemory,
        /// A guest's start can wait for other VMs.
        StartDelays,
        /// A stop or a suspend is done once its guest is known to have ended with its host.
        StopsOnLostHosts,
        /// The reason why a VM was unplaceable counts only while it needs a host.
        StalePlacementFailures,
        /// A shutdown records the hosts' boots at once, starts no guest, and gives each guest its whole time.
        ShutdownHolds,
        /// A rotation of the CA can answer a theft: it revokes credentials, and waits for a new data key.
        Thefts,
        /// Alert rules can watch the usage of CPUs, memory and guests' file systems.
        UsageSignals,
        /// A volume can be renamed.
        VolumeRenames,
        /// Deleted volumes are kept for a day.
        VolumeUndelete,
        /// Hosts report waits apart from failures, and progress restarts deadlines.
        Waits,
        /// The disks of a backup can be attached as writable volumes.
        WritableAttach,
    }
}

impl State {
    /// Whether the protocol in force has the feature.
    #[must_use]
    pub const fn has(&self, feature: Feature) -> bool {
        self.protocol_version >= feature.protocol()
    }
}
