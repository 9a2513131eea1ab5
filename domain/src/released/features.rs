//! The changes of decisions, by the protocol that has brought them. Each has a gate that the replay of an older log
//! needs.

use crate::State;

macro_rules! features {
    ($($protocol:literal => { $($(#[$doc:meta])* $feature:ident,)+ })+) => {
        /// A change of a decision, which an older protocol lacks.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(crate) enum Feature { $($($(#[$doc])* $feature,)+)+ }

        impl Feature {
            /// The first protocol that has the feature.
            pub(super) const fn protocol(self) -> u32 {
                match self { $($(Feature::$feature)|+ => $protocol,)+ }
            }
        }
    };
}

features! {
    5 => {
        /// A rule that has reached its limit drops resolved alerts for new ones.
        AlertEviction,
        /// User data may hold any bytes.
        BinaryUserData,
        /// Hosts report their CPUs and what their drivers lack, and migrations respect that.
        Capabilities,
        /// The disks and NICs of a placed VM can be changed, cloned and moved.
        DiskChanges,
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
        /// The source of a migration keeps its disks while the target is unreachable.
        KeptSources,
        /// A node's condition records its wall time.
        NodeWallTime,
        /// A failover keeps the disks on the old host.
        OrphanedDisks,
        /// VMs get an event when their host becomes unreachable or reachable.
        ReachabilityEvents,
        /// A reboot shuts the guest down and starts it again, unless it is forced.
        Reboots,
        /// The response to a renewal lists the leases that were not renewed.
        RenewalResponses,
        /// VMs can run on machines that are rented in the zones of providers.
        Renting,
        /// A VM on an overcommitted host may keep or reduce its size.
        ResizeOnFullHost,
        /// A guest that its hypervisor has halted is resumed.
        ResumeHalted,
        /// A new VM gets stored MAC addresses, and always a cloud-init seed.
        StoredMacs,
        /// Old stuck operations are kept for a retry.
        StuckOperationsStay,
        /// Projects are isolated, and have quotas, credentials and images of their own.
        Tenants,
    }
    6 => {
        /// A node that returns ends its absence with a new lease.
        AbsenceEnds,
        /// VMs are backed up, deleted VMs are kept for a day, and snapshots and local volumes migrate.
        Backups,
        /// Cancelling a creation is refused where deleting the VM would be.
        CheckedCancel,
        /// A provider that may still have machines is deleted only with `abandon`.
        CheckedProviderDeletion,
        /// Stored messages and the default alert rules say "unreachable" and "recreated".
        CommonWords,
        /// Rented machines and own hosts are billed, budgets limit renting, and VMs can expire.
        Costs,
        /// A failed instance releases the volumes that are detached from it.
        DetachFromFailed,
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
        /// Only the newest stuck operation of each VM is kept for a retry.
        OneStuckOperation,
        /// Volumes that wait for removal leave their project when it is deleted.
        OrphanedVolumes,
        /// VMs can demand countries, agreements and round trips.
        PlaceRules,
        /// A failover still removes the old copies in pools.
        PoolCopiesSurviveFailover,
        /// One project can fill only a share of the VMs, snapshots and queues.
        ProjectShares,
        /// A VM can get a new root disk from another image.
        Rebuilds,
        /// A change to a provider reopens its closed machine types.
        ReopenZones,
        /// Reports and zones record why a provider refused a machine.
        Shortages,
        /// Snapshots name their volumes, which keep these layers whichever VM has them.
        SnapshotVolumes,
        /// Fingerprints cover only the fields that are set.
        SparseFingerprints,
        /// A deleted VM's disks in a pool are removed like other unused copies.
        UnifiedRemoval,
        /// Instances that an unreachable host has not prepared are placed again.
        WithdrawUnprepared,
    }
    7 => {
        /// A cloud migration accepts each firmware for which the disk has a loader.
        BootLoaders,
        /// Only a user's own choice says that a VM keeps no data.
        DataConsent,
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
        /// A new data key does not bring back a client secret that was removed in the meantime.
        RemovedSecrets,
        /// Rows declare their references, and deletions follow them.
        References,
        /// Each wait for another cluster has a remedy that needs no other cluster.
        Remedies,
        /// Replicas have volumes, and reuse the disks that a failover has left on the old host.
        ReplicaVolumes,
        /// A replica on a host where its VM could not start is blocked.
        ReplicaHosts,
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
        /// A copy to a lost host is rolled back, and a new host can take the name of one that is gone.
        VanishedHosts,
        /// A spec can choose a hardware version, the baseline CPU, CD drives, Windows and devices of its host.
        AnyGuest,
        /// Entries name the call that caused them, and each has a record in the audit trail.
        Audit,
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
        /// A rented machine can have a NIC on a network: a tunnel to a gate.
        Gates,
        /// Deleted VMs and volumes outlive their project, and yield only to a real lack of space. Groups keep theirs too.
        /// A lower retention of a policy waits for a day.
        LastingUndelete,
        /// A volume that is reserved for a passive copy changes its pool with the failover of its VM.
        ReservedVolumesFollow,
        /// SATA has ports for all disks that a VM can have.
        MoreSataPorts,
        /// A Windows VM can have a network configuration.
        NetworkConfigForWindows,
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
        /// Disks have rate limits, and NICs on bridges and VLANs a bandwidth.
        RateLimits,
        /// The VM that a cloud migration has left behind knows its successor by its id, also after further migrations.
        RecordedSuccessors,
        /// The VMs of lost hosts can be recovered under their ids, and that can be rehearsed.
        Recoveries,
        /// A stop or a suspend is done once its guest is known to have ended with its host.
        StopsOnLostHosts,
        /// The reason why a VM was unplaceable counts only while it needs a host.
        StalePlacementFailures,
        /// A shutdown records the hosts' boots at once, starts no guest, and gives each guest its whole time.
        ShutdownHolds,
        /// A rotation of the CA can answer a theft: it revokes credentials, and waits for a new data key.
        Thefts,
        /// A volume can be renamed.
        VolumeRenames,
    }
    9 => {
        /// A node's problem can be that of a host or a VM.
        HostAndVmProblems,
        /// By default, a guard without a watchdog proves nothing.
        WatchdogsRequired,
        /// A maintenance does not start a VM that its user has stopped meanwhile.
        StopsOutlastMaintenance,
        /// A VM that waits for its turn in the start order is not down.
        WaitingIsNotDown,
        /// A changed NIC is recognised by its address, and a change that could mean several is refused.
        NicsMatchedByAddress,
        /// A group replaces a rented member when an own host has room.
        MembersComeHome,
    }
}

impl State {
    /// Whether the protocol in force has the feature.
    pub(crate) const fn has(&self, feature: Feature) -> bool {
        self.protocol_version >= feature.protocol()
    }
}
