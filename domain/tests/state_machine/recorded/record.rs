//! Records histories for a release, from the entries that other tests apply. At the released commit:
//!
//! ```text
//! export RECORD=$(mktemp -d)
//! SEEDS=0..2 scripts/cargo-all test --test state_machine -- --skip random_walks --skip recorded::
//! scripts/cargo-all test --test state_machine -- --ignored recorded::
//! ```
//!
//! It keeps the entries that have a new kind of effect. Whenever a VM is in a new condition, it tries every act on it.
//!
//! If `PROTOCOL_VERSION` was raised already, `RECORD_PROTOCOL` names the released protocol. In both cases,
//! `--test releases` must then confirm the file with the release's own code.

use std::{collections::BTreeSet, fs, io::Write as _, mem::discriminant, path::Path};

use novacron_domain::{
    Applied, State,
    audit::Origin,
    cluster::PROTOCOL_VERSION,
    codec::{decode, encode},
    envelope::Envelope,
    principal::{Access, Principal},
    state::Loader,
    vm::Vm,
};

use super::{
    acts::acts,
    history::{Entry, History},
};
use crate::world::id;

/// After this many entries without a new kind of effect, a new history begins.
const GAP_MAX: usize = 20;
const HASH_BYTES: usize = 3;
/// The tests of which every entry is kept, because their cases differ in ways that `effect` does not see.
const KEPT_WHOLE: [&str; 4] = [
    "automation::maintenance::",
    "compute::any_guest::",
    "compute::encryption::",
    "identity::grants::",
];

#[derive(Default)]
struct Recorder {
    /// The protocol of the release.
    protocol: u32,
    histories: Vec<History>,
    /// The kinds of effects, and the conditions of VMs.
    seen: BTreeSet<String>,
}

impl Recorder {
    fn add_log(&mut self, name: &str, mut log: &[u8]) {
        let mut values = std::iter::from_fn(|| {
            let (length, rest) = log.split_first_chunk()?;
            let value;
            (value, log) = rest.split_at(usize::from_le_bytes(*length));
            Some(value)
        });
        let (records, mut loader) = (decode::<Vec<_>>(values.next().unwrap()), Loader::default());
        records.unwrap().into_iter().for_each(|record| loader.push(record).unwrap());
        // Some tests change a state by hand, so that it cannot be loaded.
        let Ok(mut state) = loader.finish() else { return };
        state.protocol_version = state.protocol_version.min(self.protocol);

        let keeps_all = KEPT_WHOLE.iter().any(|module| name.starts_with(module));
        // The entries since the last one that was kept.
        let mut gap: Option<Vec<Entry>> = None;
        for envelope in values.map(|value| decode::<Envelope>(value).unwrap()) {
            let (entry, applied) = apply(&state, &envelope, false);

            // Older protocols have their own files, and the release cannot switch to a newer one.
            if applied.state.protocol_version != self.protocol {
                state = applied.state;
                state.protocol_version = state.protocol_version.min(self.protocol);
                gap = None;
                continue;
            }

            let is_new = self.seen.insert(effect(&envelope, &applied));
            let (trials, further) = self.try_acts(name, &applied.state, &envelope);
            if keeps_all || is_new || !trials.is_empty() {
                self.histories.extend(gap.is_none().then(|| history(name, &state, Vec::new())));
                let entries = gap.replace(Vec::new()).into_iter().flatten().chain([entry]);
                self.histories.last_mut().unwrap().entries.extend(entries.chain(trials));
                gap = gap.filter(|_| further.is_empty());
                self.histories.extend(further);
            } else if let Some(entries) = gap.as_mut().filter(|it| it.len() < GAP_MAX) {
                entries.push(entry);
            } else {
                gap = None;
            }
            state = applied.state;
        }
    }

    /// Returns the trials on VMs in new conditions, and histories for the new conditions that those lead to.
    fn try_acts(
        &mut self,
        name: &str,
        state: &State,
        last: &Envelope,
    ) -> (Vec<Entry>, Vec<History>) {
        let (mut trials, mut further) = (Vec::new(), Vec::new());
        for vm in state.vms.values() {
            if !self.seen.insert(condition(state, vm)) {
                continue;
            }
            for command in acts(state, vm) {
                let principal = match command.access() {
                    Access::Node => Principal::Node(1),
                    _ => Principal::Credential(id(1)),
                };
                let origin = Origin {
                    call: "Trial".to_owned(),
                    address: "192.0.2.1".to_owned(),
                    object: vm.name.to_string(),
                };
                let envelope = Envelope {
                    principal,
                    request: None,
                    origin: Some(origin.into()),
                    command,
                    ..last.clone()
                };
                let (trial, applied) = apply(state, &envelope, true);
                trials.push(trial);
                let (next, later) = self.try_acts(name, &applied.state, last);
                further.extend((!next.is_empty()).then(|| history(name, &applied.state, next)));
                further.extend(later);
            }
        }
        (trials, further)
    }
}

fn history(name: &str, state: &State, entries: Vec<Entry>) -> History {
    let records = state.records().map(|record| encode(&record).into()).collect();
    History { name: name.to_owned(), records, entries }
}

fn apply(state: &State, envelope: &Envelope, is_trial: bool) -> (Entry, Applied) {
    let applied = state.apply(state.index + 1, envelope.clone());
    let hash = applied.state.chain.as_bytes()[..HASH_BYTES].to_vec().into();
    let audit_hash = applied.state.audit_head.hash.as_bytes()[..HASH_BYTES].to_vec().into();
    (Entry { envelope: encode(envelope).into(), is_trial, hash, audit_hash }, applied)
}

/// Returns the kind of command, and its refusal or the kinds of rows that it has changed.
fn effect(envelope: &Envelope, Applied { state, reply }: &Applied) -> String {
    let text = format!("{:?}", envelope.command);
    let command: Vec<_> = text.split(['(', ' ', ')']).take(2).collect();
    let event = state.events.iter().last().filter(|it| it.revision == state.revision());
    let changes = event.iter().flat_map(|it| &it.changes);
    let kinds: BTreeSet<_> = changes.map(|it| format!("{:?}", discriminant(it))).collect();

    // Many checks share a reason. The first plain words of the message tell them apart, without ids and numbers.
    let refusal = reply.as_ref().err().map(|refusal| {
        let words = refusal.message.split(' ').filter(|word| word.chars().all(char::is_alphabetic));
        (refusal.reason, words.take(8).collect::<Vec<_>>())
    });
    format!("{command:?} {refusal:?} {kinds:?}")
}

/// Returns all that may keep an act from happening to the VM.
fn condition(state: &State, vm: &Vm) -> String {
    let operation = vm.operation.and_then(|it| state.operations.get(&it)).map(|it| it.kind);
    let remote = vm.remote.as_deref().cloned().unwrap_or_default();
    let flags = [
        state.host_of(vm).is_some(),
        vm.rollback.is_some(),
        vm.restore.is_some(),
        vm.copies.moving.is_some() || state.volumes_of(vm.id).any(|it| it.copies.moving.is_some()),
        state.volumes_of(vm.id).next().is_some(),
        state.replicas.contains_key(&vm.id),
        state.phase(vm).as_str() == "running",
        remote.passive.is_some(),
        vm.incoming().is_some(),
        remote.replication.is_some(),
        remote.isolation.is_some(),
        vm.spec.encrypt,
        state.instance_of(vm.id).is_some_and(|instance| !instance.spec.devices.is_empty()),
    ];
    let (step, cloud) =
        (remote.outgoing.map(|it| discriminant(&it.step)), remote.cloud.map(|it| it.1));
    let is_protected = vm.group.as_ref().map(|it| it.protected);
    format!("{operation:?} {flags:?} {step:?} {cloud:?} {is_protected:?}")
}

#[test]
#[ignore = "it writes the file of a release; see the top of this file"]
fn record() {
    let logs = fs::read_dir(std::env::var("RECORD").unwrap()).unwrap();
    let protocol =
        std::env::var("RECORD_PROTOCOL").map_or(PROTOCOL_VERSION, |text| text.parse().unwrap());
    let mut recorder = Recorder { protocol, ..Recorder::default() };
    for path in logs.map(|entry| entry.unwrap().path()).collect::<BTreeSet<_>>() {
        recorder.add_log(path.file_name().unwrap().to_str().unwrap(), &fs::read(&path).unwrap());
    }
    let entries: usize = recorder.histories.iter().map(|it| it.entries.len()).sum();
    println!("{} histories have {entries} entries", recorder.histories.len());

    let bytes = rmp_serde::to_vec(&recorder.histories).unwrap();
    let path = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join(format!("tests/recorded/protocol-{protocol}.zst"));
    let compressed = zstd::encode_all(&bytes[..], 19).unwrap();
    let mut file = fs::File::create_new(path).expect("the file of a release is never replaced");
    file.write_all(&compressed).unwrap();
}
