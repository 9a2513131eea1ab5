//! Refusals. Their reasons are part of the contract: clients match on them, so they never change.

use std::{fmt::Display, ops::RangeInclusive};

use serde::{Deserialize, Serialize};

use crate::{Revision, limit, name::Name};

/// The kind of a refusal. The API maps it to a status code.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Category {
    /// The request is not valid, whatever the state.
    Invalid,
    /// The named object does not exist.
    NotFound,
    /// The object already exists.
    Exists,
    /// Another caller changed the object in the meantime.
    Conflict,
    /// The current state does not allow it.
    Precondition,
    /// A limit is reached.
    Exhausted,
    /// The caller is not allowed to.
    Denied,
    /// A bug in this program.
    Bug,
}

macro_rules! reasons {
    ($(#[doc = $meaning:literal] #[doc = $remedy:literal] $variant:ident = $code:literal, $category:ident;)+) => {
        /// A stable reason of a refusal.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        pub enum Reason { $(#[doc = $meaning] #[doc = $remedy] #[serde(rename = $code)] $variant,)+ }

        impl Reason {
            /// Every reason, for documents and tests.
            pub const ALL: &'static [Reason] = &[$(Reason::$variant,)+];

            /// The code in the API, `UPPER_SNAKE_CASE`.
            #[must_use]
            pub const fn code(self) -> &'static str {
                match self { $(Reason::$variant => $code,)+ }
            }

            /// The category, which decides the status code.
            #[must_use]
            pub const fn category(self) -> Category {
                match self { $(Reason::$variant => Category::$category,)+ }
            }

            /// Returns the reason's meaning, for docs/reference/errors.md.
            #[must_use]
            pub const fn meaning(self) -> &'static str {
                match self { $(Reason::$variant => $meaning.trim_ascii(),)+ }
            }

            /// Returns advice for the user, for docs/reference/errors.md.
            #[must_use]
            pub const fn remedy(self) -> &'static str {
                match self { $(Reason::$variant => $remedy.trim_ascii(),)+ }
            }
        }
    };
}

reasons! {
    /// One or more fields are not valid.
    /// Correct them: the message names each field with what it accepts.
    Invalid = "INVALID", Invalid;
    /// The request is larger than one change may be: 1 MiB, or 1,024 rows.
    /// Split it into several requests.
    TooLarge = "TOO_LARGE", Invalid;
    /// Nothing has this name or id.
    /// List the objects of that kind, and check the project.
    NotFound = "NOT_FOUND", NotFound;
    /// The name is already in use.
    /// Choose another one.
    NameTaken = "NAME_TAKEN", Exists;
    /// The object has changed since you read its etag.
    /// Read it again and repeat the change with the new etag.
    EtagMismatch = "ETAG_MISMATCH", Conflict;
    /// This request_id belongs to another request.
    /// Use a new request_id for each new request.
    RequestIdReused = "REQUEST_ID_REUSED", Conflict;
    /// The cluster no longer remembers whether it has executed this request, so it was not executed now.
    /// Check whether the change was made. If not, repeat it with a new request_id.
    RequestTooOld = "REQUEST_TOO_OLD", Precondition;
    /// Another operation on the VM is in progress.
    /// Wait for it, or cancel it with `novacron operation cancel`.
    VmBusy = "VM_BUSY", Precondition;
    /// Too many operations of this class, or too many callers for this lock, are waiting.
    /// Try again later. `novacron operation queues` shows what is waiting.
    QueueFull = "QUEUE_FULL", Exhausted;
    /// The operation is not stuck, or its VM was given another operation since.
    /// Only stuck operations can be retried, resumed or abandoned. Request the change again instead.
    NotStuck = "NOT_STUCK", Precondition;
    /// The alert is already resolved.
    /// Nothing: there is nothing left to acknowledge.
    AlertEnded = "ALERT_ENDED", Precondition;
    /// Another owner holds the lock.
    /// Try again later, or wait for it: `--wait` on the command line, `wait_ms` in the API.
    LockHeld = "LOCK_HELD", Precondition;
    /// The VM is protected against deletion.
    /// Turn off its deletion_protection with an update, then delete it.
    DeletionProtected = "DELETION_PROTECTED", Precondition;
    /// The change has a loss that cannot be undone, such as that of a VM's last firewall.
    /// Avoid the loss, or accept it: `--accept-loss` on the command line, `mutation.accept_losses` in the API.
    LossNotAccepted = "LOSS_NOT_ACCEPTED", Precondition;
    /// The VM is being deleted.
    /// Wait until it is gone, then create a new one.
    VmDeleting = "VM_DELETING", Precondition;
    /// The VM's current state does not allow this.
    /// The message says what is in the way; change that first, such as by starting the VM.
    VmState = "VM_STATE", Precondition;
    /// This field of a VM cannot be changed.
    /// Create a new VM with the new value.
    FieldImmutable = "FIELD_IMMUTABLE", Precondition;
    /// VMs use the image.
    /// Delete them first.
    ImageInUse = "IMAGE_IN_USE", Precondition;
    /// The host is in service or still has VMs.
    /// Delete its VMs or migrate them away, and take it out of its node's configuration.
    HostInUse = "HOST_IN_USE", Precondition;
    /// The project has VMs, held locks, alert rules or migration policies, or is the default project.
    /// Delete what is in it first. The default project cannot be deleted.
    ProjectInUse = "PROJECT_IN_USE", Precondition;
    /// VMs run at the provider.
    /// Delete them first.
    ProviderInUse = "PROVIDER_IN_USE", Precondition;
    /// The pool has disks, or VMs on the host use it.
    /// Move them with `novacron vm move-disks` and `novacron volume move`, or delete them.
    PoolInUse = "POOL_IN_USE", Precondition;
    /// A VM has the volume, or it is being moved.
    /// Detach it first with `novacron vm detach`, or wait until it has moved.
    VolumeInUse = "VOLUME_IN_USE", Precondition;
    /// The state of the backup or of its store does not allow this.
    /// The message says what is in the way.
    BackupState = "BACKUP_STATE", Precondition;
    /// The placement rules of VMs name the territory or location.
    /// Change their rules first, or delete these VMs.
    PlaceInUse = "PLACE_IN_USE", Precondition;
    /// Prices or limits are in the cluster's currency already.
    /// Choose the currency before you create the first provider.
    CurrencyInUse = "CURRENCY_IN_USE", Precondition;
    /// Secrets cannot be stored or used: the cluster has no data key yet, or was restored from a backup.
    /// Run `novacron secret init` or `novacron secret unlock`: the message says which.
    SecretsLocked = "SECRETS_LOCKED", Precondition;
    /// Reserved: this version never returns it.
    /// Plan again.
    PlanStale = "PLAN_STALE", Conflict;
    /// The host cannot take the VM, or cannot be confirmed as dead.
    /// The message names the cause. `novacron vm why` shows which hosts can take the VM.
    HostUnfit = "HOST_UNFIT", Precondition;
    /// The host was confirmed to be off, but is back without having rebooted: its guests may now run twice.
    /// Reboot the host.
    HostSaidDead = "HOST_SAID_DEAD", Conflict;
    /// The caller has lost the lock, lease or task that it is acting on; another owner may have it now.
    /// Stop working on what it protects, then acquire the lock again.
    Fenced = "FENCED", Conflict;
    /// The operation has ended, or can no longer be undone.
    /// Wait for it to end, then request the opposite.
    NotCancellable = "NOT_CANCELLABLE", Precondition;
    /// The cluster has as many objects of this kind as it can hold.
    /// Delete some first. [Limits](limits.md) has the numbers.
    LimitReached = "LIMIT_REACHED", Exhausted;
    /// The project would use more than its quota allows.
    /// Delete or shrink what it no longer needs, or ask an admin of the cluster to raise the quota.
    QuotaExceeded = "QUOTA_EXCEEDED", Exhausted;
    /// The budget of the project or the provider does not cover the VM's machine for that long.
    /// Choose an earlier end, delete other rented VMs, or ask an admin for a larger budget.
    BudgetExceeded = "BUDGET_EXCEEDED", Exhausted;
    /// The storage pool has no room for disks of this size.
    /// Use another pool, or delete disks there. `novacron pool list` shows how full pools are.
    PoolFull = "POOL_FULL", Exhausted;
    /// The data disk of a node is nearly full, so requests that add data are refused.
    /// Free space on that node, or delete objects: deleting still works.
    DiskFull = "DISK_FULL", Exhausted;
    /// The credential is missing, unknown, expired or revoked.
    /// Use a valid one; `novacron credential create` makes it.
    Unauthenticated = "UNAUTHENTICATED", Denied;
    /// The credential's role does not allow this.
    /// Use a credential with the role that the message names.
    PermissionDenied = "PERMISSION_DENIED", Denied;
    /// This is the last credential with the role admin.
    /// Create another one first.
    LastAdmin = "LAST_ADMIN", Precondition;
    /// The cluster does not know this join token: it was revoked, or belongs to another cluster.
    /// Create a new one with `novacron token create`.
    TokenUnknown = "TOKEN_UNKNOWN", Denied;
    /// The join token has expired.
    /// Create a new one. If it is new already, compare the clocks of both machines.
    TokenExpired = "TOKEN_EXPIRED", Denied;
    /// Another machine has already joined with this token.
    /// Create a new one.
    TokenUsed = "TOKEN_USED", Denied;
    /// The join token is for a node with another name.
    /// Use that name, or create a token for this one.
    TokenScope = "TOKEN_SCOPE", Denied;
    /// The node was removed from the cluster.
    /// Run `novacron node reset` on it and join again.
    NodeRemoved = "NODE_REMOVED", Denied;
    /// Without this node the cluster would have no quorum.
    /// Add another voter first, or bring back the voters that are unreachable.
    LastVoter = "LAST_VOTER", Precondition;
    /// The cluster has already been initialized.
    /// Join it, or reset the node first.
    ClusterExists = "CLUSTER_EXISTS", Precondition;
    /// A maintenance, a shutdown or a rotation of the CA is in the way.
    /// Wait for its operation, or cancel it.
    ClusterBusy = "CLUSTER_BUSY", Precondition;
    /// A machine could not have its turn in the maintenance.
    /// `novacron cluster maintain --dry-run` shows why.
    MaintenanceBlocked = "MAINTENANCE_BLOCKED", Precondition;
    /// Some nodes run an older version that does not support this.
    /// Upgrade them first; `novacron cluster status` shows the versions.
    UpgradeFirst = "UPGRADE_FIRST", Precondition;
    /// NovaCron failed while deciding about the request. Nothing was changed.
    /// Please report it, with the output of `novacron debug bundle`.
    Bug = "BUG", Bug;
    /// VMs use the network, or projects have addresses of the address pool.
    /// The message names one of them. Remove that NIC or address first.
    NetworkInUse = "NETWORK_IN_USE", Precondition;
    /// The VM, the host or the prices have changed since the advice was given, or its status does not allow this.
    /// `novacron advice list` shows the current advice.
    AdviceOutdated = "ADVICE_OUTDATED", Precondition;
}

/// One problem of a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Violation {
    /// The field, as a path in the API's message: `spec.disks[0].size_mib`.
    pub field: String,
    /// A message that describes the problem.
    pub message: String,
}

impl Violation {
    /// Returns the problem of a description that is too long, or that could control a terminal.
    pub(crate) fn check_description(field: &str, text: &str) -> Option<Violation> {
        let max = crate::limit::DESCRIPTION_BYTES_MAX;
        let message = if text.len() > max {
            format!("has {} bytes; at most {max} are allowed", text.len())
        } else if text.contains(|c: char| c.is_control() && !matches!(c, '\n' | '\r' | '\t')) {
            "contains a control character; remove it".to_owned()
        } else {
            return None;
        };
        Some(Violation::new(field, message))
    }

    /// A problem of `field`.
    #[must_use]
    pub fn new(field: impl Into<String>, message: impl Into<String>) -> Violation {
        let clip = |text: &str| limit::truncate_to(text, limit::VIOLATION_BYTES_MAX);
        Violation { field: clip(&field.into()), message: clip(&message.into()) }
    }

    /// Returns a problem of `field` unless its value is within the range.
    pub(crate) fn check_range<T>(
        field: &str,
        value: T,
        range: RangeInclusive<T>,
    ) -> Option<Violation>
    where
        T: PartialOrd + Display,
    {
        let message = || format!("is {value}; it must be {} to {}", range.start(), range.end());
        (!range.contains(&value)).then(|| Violation::new(field, message()))
    }
}

/// A refused command. Nothing was changed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("{message}")]
pub struct Rejected {
    /// The stable reason that clients match on.
    pub reason: Reason,
    /// The message for users: what is wrong with which object, and what to do.
    pub message: String,
    /// The invalid fields, if any, all at once.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub violations: Vec<Violation>,
    /// The operation after whose end the same request may succeed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub operation: Option<crate::id::OperationId>,
    /// Whether the obstacle is background work that ends by itself, such as a policy's snapshot. Only the node that has
    /// computed the refusal knows this: it is neither stored nor sent to peers.
    #[serde(skip)]
    pub is_background: bool,
}

impl Rejected {
    /// Creates a refusal with a message about this specific case.
    #[must_use]
    pub fn new(reason: Reason, message: impl Into<String>) -> Rejected {
        Rejected {
            reason,
            message: message.into(),
            violations: Vec::new(),
            operation: None,
            is_background: false,
        }
    }

    /// Nothing called `name` exists.
    #[must_use]
    pub fn not_found(kind: &str, name: impl Display) -> Rejected {
        Rejected::new(Reason::NotFound, format!("there is no {kind} {name}"))
    }

    /// Refuses a command with more than [`limit::BATCH_MAX`](crate::limit::BATCH_MAX) items, such as `hosts`.
    pub(crate) fn check_batch(items: &str, count: usize) -> Result<(), Rejected> {
        let max = crate::limit::BATCH_MAX;
        if count <= max {
            return Ok(());
        }
        Err(Rejected::new(
            Reason::TooLarge,
            format!("{count} {items}; at most {max} fit in one command"),
        ))
    }

    /// Another object has the name. For names within a project, see [`Rejected::name_taken_in`].
    pub(crate) fn name_taken(kind: &str, name: &Name) -> Rejected {
        Rejected::new(
            Reason::NameTaken,
            format!("{kind} {name} exists already; choose another name"),
        )
    }

    /// Another object of the project has the name.
    pub(crate) fn name_taken_in(project: &Name, kind: &str, name: &Name) -> Rejected {
        let message =
            format!("{kind} {name} exists already in project {project}; choose another name");
        Rejected::new(Reason::NameTaken, message)
    }

    /// Refuses if the client sent an etag that is not the row's revision.
    pub(crate) fn check_etag(
        kind: &str,
        name: &Name,
        revision: Revision,
        etag: Option<Revision>,
    ) -> Result<(), Rejected> {
        if etag.is_none_or(|etag| etag == revision) {
            return Ok(());
        }
        let message = format!("{kind} {name} has changed since you read it; read it again");
        Err(Rejected::new(Reason::EtagMismatch, message))
    }

    /// Refuses when there are violations.
    ///
    /// # Errors
    /// [`Reason::Invalid`] with all of them.
    pub fn check_violations(mut violations: Vec<Violation>) -> Result<(), Rejected> {
        let Some(first) = violations.first() else { return Ok(()) };
        let more = match violations.len() - 1 {
            0 => String::new(),
            n => format!(" (and {n} more)"),
        };
        let message = format!("{}: {}{more}", first.field, first.message);
        violations.truncate(limit::VIOLATIONS_MAX);
        Err(Rejected { violations, ..Rejected::new(Reason::Invalid, message) })
    }
}
