//! Sends the sample of each command, with the ids of a site's rows. A new command has a sample, so it gets into the walks.

use std::sync::LazyLock;

use newtype_uuid::GenericUuid;
use novacron_domain::conditional::Conditional;
use novacron_domain::{alert::RuleCondition, operation::Status, proposal};
use serde_json::{Value, json};
use uuid::Uuid;

use super::*;

/// The beginnings of the kinds that report facts, or that take a user's word. The other modules send these.
const MODELLED: &[&str] = &[
    "cluster.",
    "remote.",
    "standby.",
    "instance.place",
    "instance.reserve",
    "instance.report",
    "host.grant",
    "host.opt-ins",
    "host.fencing",
    "host.pools",
    "host.capabilities",
    "canary.",
    "maintenance.",
    "rotation.",
    "shutdown.",
    "link.report",
    "node.report",
    "node.set-far",
    "node.reached-stores",
    "rented-host.",
    "recovery.",
    "provider.trust-hosts",
    "replica.complete",
    "replica.removed",
    "replica.released",
    "restore.done",
    "volume.copied",
    "backup.uploaded",
];
/// The verbs that create their subject, and those whose operation exists.
const CREATING: &[&str] =
    &["create", "create-by-policy", "adopt", "import", "clone", "turn", "scale", "join"];
const CONTINUING: &[&str] = &[
    "cancel", "retry", "abandon", "probed", "progress", "failed", "job-done", "notified", "report",
];

/// Kinds that are accepted only in this order, and within a short time.
const SEQUENCES: &[&str] = &[
    "issuer.create issuer.update member.set credential.sign-in credential.sign-out",
    "credential.create session.invite session.open session.renew session.end",
    "network.create network.update network.join network.leave",
    "alert.set-rule alert.set-silence alert.delete-silence alert.delete-rule",
    "lock.acquire lock.release provider.set-currency data-key.create",
    "backup-store.create backup-store.job-done backup-store.delete",
    "backup-store.record backup-store.delete-cluster-backup backup.absent backup.accept-loss",
    "receiver.create receiver.update receiver.delete pool.create pool.set-hosts pool.delete",
    "host.confirm-dead host.remove",
    "volume.soft-delete volume.undelete volume.soft-delete volume.purge",
    "conditional.if-absent conditional.if-unchanged",
];

static SAMPLES: LazyLock<Vec<(String, Command)>> = LazyLock::new(|| {
    let all =
        crate::sample::commands().into_iter().map(|command| (command_name(&command), command));
    all.filter(|(kind, _)| !MODELLED.iter().any(|it| kind.starts_with(it))).collect()
});

impl Walk {
    /// Sends a few consecutive samples, or a sequence. A kind that this walk has accepted already gets fewer turns.
    pub(super) fn send_samples(&mut self, at: usize) {
        let (first, sequence) =
            (self.rng.below(SAMPLES.len()), SEQUENCES.get(self.rng.below(20 * SEQUENCES.len())));
        let mut samples: Vec<_> = SAMPLES.iter().cycle().skip(first).take(4).collect();
        samples.retain(|(kind, _)| self.kinds.get(kind) != Some(&Ok(())) || self.rng.one_in(8));
        for kind in sequence.iter().flat_map(|it| it.split(' ')) {
            samples.extend(SAMPLES.iter().filter(|it| it.0 == kind));
        }
        self.send_each(at, samples);
    }

    /// Sends the kinds that need a row which few walks have at the right moment.
    pub(super) fn send_rare_samples(&mut self, at: usize) {
        let kinds = ["issuer.create", "member.set", "member.remove", "deleted-vm.purge"];
        self.send_kinds(at, &kinds);
        self.purge_a_volume(at);
    }

    pub(super) fn send_kinds(&mut self, at: usize, kinds: &[&str]) {
        let samples = kinds.iter().flat_map(|kind| SAMPLES.iter().filter(move |it| it.0 == *kind));
        self.send_each(at, samples.collect());
    }

    fn send_each(&mut self, at: usize, samples: Vec<&(String, Command)>) {
        for (kind, sample) in samples {
            let mut command = sample.clone();
            if let Ok(mut value) = serde_json::to_value(sample) {
                self.retarget(at, kind, "", &mut value, &mut None);
                command = serde_json::from_value(value).expect(kind);
            }
            if let Command::Conditional(Conditional::IfUnchanged(_, etag, _)) = &mut command {
                let row = self.sites[at].state.projects.get(&name("conditional"));
                *etag = row.map_or(*etag, |row| row.revision);
            }
            if self.is_true(at, &command)
                && proposal::check(&self.sites[at].state, &command).is_ok()
            {
                self.try_send(at, command);
            }
        }
    }

    /// Whether a command says only what is true about hosts. Those of the witness never connect.
    fn is_true(&self, at: usize, command: &Command) -> bool {
        use novacron_domain::host::HostCommand::{ConfirmDead, PoweredOff, Remove};
        match command {
            Command::Host(ConfirmDead { host, .. } | PoweredOff { host, .. } | Remove { host }) => {
                at == WITNESS || !self.sites[at].boots.contains_key(host)
            }
            _ => true,
        }
    }

    /// Replaces each id, and the values that go with them or with the time. `host` is the last host so far.
    fn retarget(
        &mut self,
        at: usize,
        kind: &str,
        key: &str,
        value: &mut Value,
        host: &mut Option<HostId>,
    ) {
        let state = &self.sites[at].state;
        let is_named = ["vm.", "volume.", "deleted-vm.", "restore.", "orphan."]
            .iter()
            .any(|it| kind.starts_with(it));
        *value = match (key, &mut *value) {
            ("etag", _) => Value::Null,
            ("revision", _) if kind == "issuer.update" => {
                json!(state.issuers.values().next().map(|it| it.revision).unwrap_or_default())
            }
            ("revision", _) if kind == "receiver.update" => {
                json!(state.receivers.values().next().map(|it| it.revision).unwrap_or_default())
            }
            ("key", _) if kind == "backup-store.create" => {
                json!(state.data_key().map(|it| it.version))
            }
            ("seen", _) => json!(state.revision()),
            ("test", _) if kind == "alert.set-rule" => json!(RuleCondition::Above(0)),
            ("expires_wall_ms" | "until_wall_ms", Value::Number(_)) => {
                json!(state.last_wall_ms + 300_000)
            }
            ("name", Value::String(text)) if is_named => json!(own_name(at, text)),
            ("fence", _) => {
                let lock = state.locks.get(&(project(), name("deploy"))).map(|it| it.holder.fence);
                json!(
                    host.and_then(|host| Some(state.hosts.get(&host)?.fence))
                        .or(lock)
                        .unwrap_or_default()
                )
            }
            (_, Value::String(text)) => {
                let sample = Uuid::parse_str(text).ok();
                json!(
                    sample
                        .and_then(|it| self.row_id(at, kind, (key, it.as_u128()), host))
                        .map_or(text.clone(), |it| it.to_string())
                )
            }
            (_, Value::Object(fields)) => {
                let mut fields: Vec<_> = fields.iter_mut().collect();
                fields.sort_by_key(|(key, _)| *key != "host");
                return fields
                    .into_iter()
                    .for_each(|(key, value)| self.retarget(at, kind, key, value, host));
            }
            (_, Value::Array(items)) => {
                return items
                    .iter_mut()
                    .for_each(|value| self.retarget(at, kind, key, value, host));
            }
            _ => return,
        }
    }

    /// The id for a field, or for a sample's id without a field. `None`: the sample's own.
    fn row_id(
        &mut self,
        at: usize,
        kind: &str,
        field: (&str, u128),
        host: &mut Option<HostId>,
    ) -> Option<Uuid> {
        fn uuids<'a, K: TypedUuidKind>(ids: impl Iterator<Item = &'a TypedUuid<K>>) -> Vec<Uuid> {
            ids.map(|id| id.into_untyped_uuid()).collect()
        }
        let state = self.state(at);
        let (resource, verb) = kind.split_once('.').unwrap();
        let is_created =
            |subject: &str| CREATING.contains(&verb) && [subject, "canary"].contains(&resource);
        let existing = match field {
            (_, 99) => return None,
            ("provider" | "image" | "token" | "credential" | "session", _) => return None,
            ("volume", _) if resource == "orphan" => Vec::new(),
            // Their hosts are new zones.
            _ if matches!(kind, "provider.create" | "provider.update") => return None,
            ("boot", _) => {
                return state.hosts.get(&(*host)?)?.boot().map(GenericUuid::into_untyped_uuid);
            }
            ("group", _) if verb != "create" => uuids(state.vm_groups.keys()),
            ("host" | "hosts" | "to", _) | (_, 1)
                if !matches!(field, ("group", _) | ("hosts", 2..)) =>
            {
                let is_lost = |host: &HostId| !self.sites[at].boots.contains_key(host);
                let lost = (1..=3).map(id).find(is_lost).filter(|_| resource == "host");
                *host = lost.or(Some(id(1 + self.rng.below(3) as u128)));
                return host.map(GenericUuid::into_untyped_uuid);
            }
            ("vm", _) if resource == "deleted-vm" => uuids(state.deleted_vms.keys()),
            ("vm", _) | (_, 2) if !is_created("vm") && !matches!(field.0, "ids" | "operation") => {
                uuids(state.vms.keys())
            }
            ("volume", _) if verb == "soft-delete" => {
                let has_data =
                    state.volumes.values().filter(|row| row.place.is_some() && !row.deleting);
                uuids(has_data.filter(|row| row.attached.is_none()).map(|row| &row.id))
            }
            ("volume", _) if matches!(verb, "undelete" | "purge") => uuids(
                state.volumes.values().filter(|row| row.can_be_undeleted()).map(|row| &row.id),
            ),
            ("volume", _) if !is_created("volume") => uuids(state.volumes.keys()),
            ("backup" | "backups" | "Expire", _) if !is_created("backup") => {
                uuids(state.backups.keys())
            }
            (_, 3) if CONTINUING.contains(&verb) || kind == "operation.resume" => {
                let is_open = |it: Status| {
                    !it.is_final() && kind != "operation.resume" || it == Status::Stuck
                };
                uuids(state.operations.values().filter(|it| is_open(it.status)).map(|it| &it.id))
            }
            _ => Vec::new(),
        };
        let new: VmId = self.new_id();
        Some(self.rng.choose(existing).unwrap_or(new.into_untyped_uuid()))
    }
}
