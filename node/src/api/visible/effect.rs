//! The one table of what a change can do besides what its call says, with the verdict on each.

use domain::{
    rejected::{Reason, Rejected},
    table::Resource,
};
use proto::{ALL_LOSSES, convert, v1};

/// Whether an effect keeps its change from being made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Verdict {
    /// It cannot be undone, so the request must accept it.
    Refused,
    Undoable,
    /// The call asks for just that.
    Ordered,
    Harmless,
}

/// The list of an outcome in which an effect stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum List {
    Loss,
    Warning,
}

macro_rules! effects {
    ($(#[doc = $meaning:literal] $effect:ident = $list:ident $what:literal, $verdict:ident;)+) => {
        /// A kind of loss or warning.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(in crate::api) enum Effect { $(#[doc = $meaning] $effect,)+ }

        impl Effect {
            const ALL: &[Effect] = &[$(Effect::$effect,)+];

            /// The API's word.
            pub(in crate::api) const fn what(self) -> &'static str {
                match self { $(Effect::$effect => $what,)+ }
            }

            const fn list(self) -> List {
                match self { $(Effect::$effect => List::$list,)+ }
            }

            const fn verdict(self) -> Verdict {
                match self { $(Effect::$effect => Verdict::$verdict,)+ }
            }

            #[cfg(test)]
            const fn meaning(self) -> &'static str {
                match self { $(Effect::$effect => $meaning.trim_ascii(),)+ }
            }
        }
    };
}

effects! {
    /// A VM gets fewer backups or none, or its backups are out of reach.
    NoBackups = Loss "backups", Refused;
    /// A VM gets fewer scheduled snapshots, or none.
    NoSnapshots = Loss "snapshots", Refused;
    /// A VM loses its replica, or that is updated less often.
    NoReplica = Loss "replica", Refused;
    /// A VM is no longer copied to its standby site, or less often.
    NoStandby = Loss "standby", Refused;
    /// A VM loses its last firewall. Or it has none, and gets an external address, or is back with one or with a published port.
    Exposed = Loss "firewall", Refused;
    /// A port opens to every source, a firewall, member, policy or silence covers more objects, an alert rule covers other VMs, or a project or provider loses a limit.
    Widened = Loss "scope", Refused;
    /// The data of an encrypted VM reach a plain volume or an image, or a group stops encrypting.
    Unencrypted = Loss "encryption", Refused;
    /// A VM or group may run in more countries or without an attestation, or its disk becomes an image, which any node may store.
    Misplaced = Loss "place", Refused;
    /// A VM that migrates to a cloud leaves its network and its firewalls. `--drop-nic` accepts that.
    LeftNetwork = Loss "network", Refused;
    /// QEMU before 9.0 without KVM migrates a running guest, which can damage its memory.
    LostWrites = Loss "lost_writes", Refused;
    /// A VM is activated while its successor may still run.
    MayRunTwice = Loss "duplicate", Refused;
    /// The VMs on a rented host lose their power with it.
    PowerCut = Loss "power", Refused;
    /// A migration raises the price limit of a VM. `--rent` accepts that.
    RaisedPrice = Loss "price_limit", Refused;
    /// A policy deletes backups earlier.
    Expired = Loss "backups", Undoable;
    /// A snapshot is deleted with another object, or earlier.
    DeletedSnapshot = Loss "snapshots", Undoable;
    /// A volume is deleted with its VM, or a manifest gives a VM an earlier end.
    DeletedVolume = Loss "data", Undoable;
    /// A deleted VM or volume is purged earlier.
    Purged = Loss "undelete", Undoable;
    /// A volume or an address stays without its VM.
    Detached = Loss "vm", Undoable;
    /// A VM fails over in another way, or not at all.
    NoFailover = Loss "failover", Undoable;
    /// A VM loses a NIC.
    Nic = Loss "nic", Undoable;
    /// A VM loses an address.
    Address = Loss "address", Undoable;
    /// A VM loses its external address.
    ExternalAddress = Loss "external_address", Undoable;
    /// A VM loses a published port.
    Port = Loss "port", Undoable;
    /// A VM loses its DNS name.
    DnsName = Loss "dns_name", Undoable;
    /// A VM is back without its schedule.
    NoSchedule = Loss "schedule", Undoable;
    /// A VM is back without a volume.
    NoVolume = Loss "volume", Undoable;
    /// A VM is back without its deletion protection, or a manifest removes that.
    Deletable = Loss "deletion_protection", Undoable;
    /// A provider is deleted with the names of its images.
    MappedImages = Loss "mapped_images", Undoable;
    /// VMs of a group's minimum are paid only by the hour.
    PaidHourly = Loss "budget", Undoable;
    /// A group removes VMs, whose disks are temporary.
    Shrinks = Loss "vms", Ordered;
    /// A deletion is final.
    Purge = Warning "purge", Ordered;
    /// A guest loses its memory in a rollback, a rebuild or a stop.
    Reboot = Warning "reboot", Ordered;
    /// A running guest loses a volume.
    Detach = Warning "detach", Ordered;
    /// A VM gets an end, or an earlier one.
    Expiry = Warning "expiry", Ordered;
    /// A VM loses its deletion protection, or a provider is trusted with hosts.
    Unprotected = Warning "unprotected", Ordered;
    /// A rented host has this price.
    Price = Warning "price_limit", Ordered;
    /// A store's locks are no longer renewed, or its bucket lets them be bypassed.
    ObjectLock = Warning "object_lock", Ordered;
    /// A deletion or a rebuild keeps the disks for a time.
    Disks = Warning "disks", Undoable;
    /// A group replaces its VMs.
    Rollout = Warning "rollout", Undoable;
    /// An activated VM lacks the labels or the deletion protection of its successor.
    LacksProtection = Warning "unprotected", Undoable;
    /// A name, an address or a port no longer leads to a VM or a far node.
    Unreachable = Warning "network", Undoable;
    /// The successor of an activated VM loses its schedule.
    Schedule = Warning "schedule", Undoable;
    /// A guest gets a socket for each vCPU, where it had one for all.
    Sockets = Warning "sockets", Undoable;
    /// A disk or saved memory stays behind.
    KeptDisks = Warning "kept_disks", Harmless;
    /// A change takes effect at the next start.
    RestartNeeded = Warning "restart_needed", Harmless;
    /// Terraform manages the VM.
    Managed = Warning "managed", Harmless;
    /// No host could take a new VM.
    Unplaceable = Warning "unplaceable", Harmless;
    /// A start order is circular, or names a missing VM.
    StartOrder = Warning "start_order", Harmless;
    /// A guest may ignore its user data or its network configuration.
    CloudInit = Warning "cloud_init", Harmless;
    /// The project of a VM with a price limit may rent nowhere.
    MayNotRent = Warning "price_limit", Harmless;
}

impl Effect {
    pub(super) fn is_loss(self) -> bool {
        self.list() == List::Loss
    }

    pub(super) fn needs_acceptance(self) -> bool {
        self.verdict() == Verdict::Refused
    }
}

/// An effect on one object.
#[derive(Clone, Debug)]
pub(in crate::api) struct Consequence {
    pub(in crate::api) effect: Effect,
    pub(in crate::api) kind: &'static str,
    /// Empty for an object of the whole cluster.
    pub(in crate::api) project: String,
    pub(in crate::api) name: String,
    pub(in crate::api) message: String,
}

pub(super) fn about<R: Resource>(row: &R, effect: Effect, message: String) -> Consequence {
    let project = row.project().map(ToString::to_string).unwrap_or_default();
    Consequence { effect, kind: R::KIND, project, name: row.name().to_owned(), message }
}

impl From<Consequence> for v1::Loss {
    fn from(Consequence { effect, kind, project, name, message }: Consequence) -> v1::Loss {
        let (kind, what) = (kind.to_owned(), effect.what().to_owned());
        v1::Loss { kind, project, name, what, message, needs_acceptance: effect.needs_acceptance() }
    }
}

impl From<Consequence> for v1::Warning {
    fn from(Consequence { effect, kind, project, name, message }: Consequence) -> v1::Warning {
        v1::Warning {
            kind: kind.to_owned(),
            project,
            name,
            what: effect.what().to_owned(),
            message,
        }
    }
}

/// The losses that a request accepts.
#[derive(Clone, Debug)]
pub(in crate::api) struct Accepted(Vec<String>);

impl Accepted {
    /// Reads `Mutation.accept_losses`.
    pub(in crate::api) fn read(words: &[String]) -> Result<Accepted, Rejected> {
        let known = || Effect::ALL.iter().filter(|effect| effect.needs_acceptance());
        let is_known =
            |word: &String| word == ALL_LOSSES || known().any(|effect| effect.what() == word);
        if words.iter().all(is_known) {
            return Ok(Accepted(words.to_vec()));
        }

        let known = known().map(|effect| effect.what()).collect::<Vec<_>>().join(", ");
        Err(convert::invalid("mutation.accept_losses", format!("use {known} or {ALL_LOSSES}")))
    }

    pub(in crate::api) fn is_all(&self) -> bool {
        self.0.iter().any(|word| word == ALL_LOSSES)
    }

    /// Shows which losses of an outcome the request has not accepted.
    pub(in crate::api) fn mark(&self, mut outcome: v1::Outcome) -> v1::Outcome {
        for loss in &mut outcome.losses {
            loss.needs_acceptance &= !self.is_all() && !self.0.contains(&loss.what);
        }
        outcome
    }

    /// Refuses a change with a loss that cannot be undone, and is not accepted.
    pub(in crate::api) fn ensure(&self, found: &[Consequence]) -> Result<(), Rejected> {
        let is_open = |Consequence { effect, .. }: &&Consequence| {
            effect.needs_acceptance() && !self.0.iter().any(|word| word == effect.what())
        };
        let mut open = found.iter().filter(is_open).peekable();
        if open.peek().is_none() || self.is_all() {
            return Ok(());
        }

        let losses = open.map(|loss| (loss.effect.what(), loss.message.as_str()));
        Err(Rejected::new(Reason::LossNotAccepted, convert::unaccepted_losses(losses)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn manual_has_every_effect_with_its_verdict() {
        let page = include_str!("../../../../docs/reference/losses.md");
        let written: Vec<_> = page.lines().filter(|line| line.starts_with("| `")).collect();

        let row = |effect: &Effect| {
            let words = format!("{:?} | {:?}", effect.list(), effect.verdict()).to_lowercase();
            format!("| `{}` | {words} | {} |", effect.what(), effect.meaning())
        };
        assert_eq!(written, Vec::from_iter(Effect::ALL.iter().map(row)));
    }

    #[test]
    fn api_lists_every_word() {
        let file = include_str!("../../../../proto/proto/novacron/v1/common.proto");
        for effect in Effect::ALL {
            let message = file.split(&format!("message {:?} {{", effect.list())).nth(1).unwrap();
            let mut words =
                message.split("string what").next().unwrap().split([' ', ',', '.', '\n']);
            assert!(words.any(|word| word == effect.what()), "{effect:?}");
        }
    }

    #[test]
    fn no_warning_refuses_a_change() {
        assert!(Effect::ALL.iter().all(|effect| effect.is_loss() || !effect.needs_acceptance()));
    }
}
