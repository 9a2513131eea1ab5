//! Transcripts: readable scripts for the state machine, one file per subject. A line that begins with `>` is a command,
//! and the lines below it are the reply. `UPDATE=1` rewrites the replies; review the difference.
//!
//! The scripts are in `tests/transcripts`. Each starts with a new cluster: hosts `h1` to `h3` and the image `tiny`. The
//! admin sends a user's command, unless the line begins with `viewer`, `operator` or `stranger` (an unknown
//! credential). Scripts name operations by number; see `Interpreter::operations`.

use std::{
    fmt::Write as _,
    fs,
    path::{Path, PathBuf},
};

use novacron_domain::{
    State,
    cluster::{PROTOCOL_OLDEST, PROTOCOL_PREVIOUS, PROTOCOL_VERSION},
    credential::CredentialCommand,
    envelope::{Command, Outcome},
    host::{Fencing, Grant, HostCommand, Schedule},
    id::{InstanceId, OperationId, VmId},
    image::ImageCommand,
    instance::{EndReason, Failure, InstanceCommand, ObservedState, PlacementProposal, Report},
    operation::{Class, Operation, OperationCommand, Subject},
    principal::Principal,
    project::ProjectCommand,
    rejected::Rejected,
    setting::{Key, SettingCommand},
    state::NewEpoch,
    vm::{Failover, RunPolicy, SpecPatch, VmCommand, why_unknown},
};

use crate::world::{World, default_fencing, grant, id, name, spec};

#[test]
fn transcripts() {
    for file in transcript_files() {
        let text = fs::read_to_string(&file).unwrap();
        let protocol = if text.starts_with("# Protocol 5") { 5 } else { PROTOCOL_VERSION };
        let actual = play(&text, &mut Interpreter::at_protocol(protocol));
        if std::env::var_os("UPDATE").is_some() {
            fs::write(&file, &actual).unwrap();
            continue;
        }
        assert_eq!(text, actual, "{}: run with UPDATE=1 and review", file.display());
    }
}

/// Older and newer releases must agree on the history, so the effect of an entry at a given protocol never changes. If
/// a change to a handler alters a hash here while the transcript is unchanged, it must wait for the next protocol.
#[test]
fn hashes_of_transcripts_are_stable() {
    let mut table = String::new();
    for file in transcript_files() {
        let text = fs::read_to_string(&file).unwrap();
        let subject = file.file_stem().unwrap().to_str().unwrap();
        for protocol in PROTOCOL_OLDEST..=PROTOCOL_PREVIOUS {
            let mut interpreter = Interpreter::at_protocol(protocol);
            play(&text, &mut interpreter);
            let _ = writeln!(table, "{subject} {protocol} {}", interpreter.world.state.chain);
        }
    }
    insta::assert_snapshot!(table);
}

fn transcript_files() -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/transcripts");
    let mut transcript_files: Vec<_> =
        fs::read_dir(&folder).unwrap().map(|f| f.unwrap().path()).collect();
    transcript_files.sort();
    assert!(!transcript_files.is_empty());
    transcript_files
}

/// Runs a script, and returns it with the actual replies in place of the recorded ones.
fn play(text: &str, interpreter: &mut Interpreter) -> String {
    let mut out = String::new();
    for line in text.lines() {
        match line.strip_prefix("> ") {
            Some(command) => {
                let _ = writeln!(out, "{line}");
                for reply_text in interpreter.execute(command) {
                    let _ = writeln!(out, "{reply_text}");
                }
            }
            None if line.starts_with('#') || line.is_empty() => {
                let _ = writeln!(out, "{line}");
            }
            None => {}
        }
    }
    out
}

struct Interpreter {
    world: World,
    /// The last operation id used. Every user's command takes the next one, even if it starts no operation. So do
    /// `relocate` and each host of a probe.
    operations: u128,
}

impl Interpreter {
    fn at_protocol(protocol: u32) -> Interpreter {
        Interpreter { world: World::at_protocol(protocol), operations: 0 }
    }

    /// Runs one line and returns its reply. Lines that match nothing here are a user's commands.
    fn execute(&mut self, line: &str) -> Vec<String> {
        let words: Vec<&str> = line.split_whitespace().collect();
        match words.as_slice() {
            ["tick", seconds] => {
                self.world.tick(seconds.parse::<u64>().unwrap() * 1000);
                return vec!["ok".into()];
            }
            ["renew", host] => {
                let host = self.world.state.host_named(&name(host)).unwrap();
                let row = (host.id, host.fence);
                return reply_text(
                    self.world.apply_as_node(Command::Host(HostCommand::Renew(vec![row]))),
                );
            }
            // Sets the cluster's protocol directly, without a log entry.
            ["speak", protocol] => {
                self.world.state.protocol_version = protocol.parse().unwrap();
                return vec!["ok".into()];
            }
            // Recovers the cluster with its first node, in a new epoch.
            ["recover"] => {
                let (state, wall_ms) = (&self.world.state, 1_700_000_000_000);
                let node = novacron_domain::node::Node::clone(&state.nodes[&1]);
                let epoch = state.epoch + 1;
                let recovery = NewEpoch { node, epoch, credentials: vec![], tokens: vec![] };
                self.world.state =
                    state.with_single_member(recovery, wall_ms).skip(state.index + 1);
                return vec!["ok".into()];
            }
            // This host's lease expires while the others renew theirs.
            ["lapse", host] => {
                for _ in 0..3 {
                    self.world.tick(7_000);
                    let hosts = self.world.state.hosts.values();
                    let others = hosts.filter(|row| row.name != name(host));
                    let rows = others.map(|host| (host.id, host.fence)).collect();
                    self.world.apply_as_node(Command::Host(HostCommand::Renew(rows))).unwrap();
                }
                return vec!["ok".into()];
            }
            // Advances the time while all hosts renew their leases.
            ["pass", seconds] => {
                for _ in 0..seconds.parse::<u64>().unwrap() / 5 {
                    self.world.tick(5_000);
                    let hosts = self.world.state.hosts.values();
                    let rows = hosts.map(|host| (host.id, host.fence)).collect();
                    self.world.apply_as_node(Command::Host(HostCommand::Renew(rows))).unwrap();
                }
                return vec!["ok".into()];
            }
            // Registers host `n`, or gives it a new lease.
            ["grant", n] => return reply_text(self.world.apply_as_node(grant(n.parse().unwrap()))),
            // The same host under another name.
            ["grant", n, new] => {
                let Command::Host(HostCommand::Grant(row)) = grant(n.parse().unwrap()) else {
                    panic!("expected a grant")
                };
                let row = Grant { name: name(new), ..*row };
                return reply_text(
                    self.world.apply_as_node(Command::Host(HostCommand::Grant(Box::new(row)))),
                );
            }
            // The host returns after a reboot: a grant with a new boot id.
            ["boot", n] => {
                let boot = id(1_000 + u128::from(self.world.state.index));
                let command = match grant(n.parse().unwrap()) {
                    Command::Host(HostCommand::Grant(row)) => {
                        Command::Host(HostCommand::Grant(Box::new(Grant { boot, ..*row })))
                    }
                    other => other,
                };
                return reply_text(self.world.apply_as_node(command));
            }
            // The host reports how its guests are ended when its lease expires.
            [kind @ ("guard" | "bare-guard" | "watchdog"), host] => {
                let host = self.world.state.host_named(&name(host)).unwrap();
                let (host, fence) = (host.id, host.fence);
                let fencing = match *kind {
                    "guard" => default_fencing(&self.world.state),
                    "bare-guard" => Fencing::Guard,
                    _ => Fencing::Watchdog,
                };
                let command = HostCommand::Fencing { host, fence, fencing };
                return reply_text(self.world.apply_as_node(Command::Host(command)));
            }
            // The host reports its pools, each as `name=id`.
            ["pools", host, rest @ ..] => {
                let host = self.world.state.host_named(&name(host)).unwrap();
                let (host, fence) = (host.id, host.fence);
                let pools = rest.iter().map(|pool| {
                    let (pool, n) = pool.split_once('=').unwrap();
                    (name(pool), id(n.parse().unwrap()))
                });
                let command = HostCommand::Pools { host, fence, pools: pools.collect() };
                return reply_text(self.world.apply_as_node(Command::Host(command)));
            }
            ["power-off", host] => {
                let host = self.world.state.host_named(&name(host)).unwrap();
                let (host, boot, fence) = (host.id, host.boot().unwrap(), host.fence);
                let command = HostCommand::PoweredOff { host, boot, fence };
                return reply_text(self.world.apply_as_node(Command::Host(command)));
            }
            // Starts a failover of the VM.
            ["relocate", vm] => {
                self.operations += 1;
                let rows = vec![(vm_id(vm), id(self.operations))];
                return reply_text(
                    self.world.apply_as_node(Command::Instance(InstanceCommand::FailOver(rows))),
                );
            }
            ["why", vm] => {
                let state = &self.world.state;
                let vm = state.vms.get(&vm_id(vm)).unwrap();
                return vec![why_unknown(state, vm).unwrap_or_else(|| "it is known".into())];
            }
            ["place", vm, host] => {
                let host = self.world.state.host_named(&name(host)).unwrap().id;
                let (vm, mut instance) = (vm_id(vm), instance_id(vm));
                if self.world.state.instances.contains_key(&instance) {
                    instance = id(u128::from(self.world.state.index));
                }
                let place = InstanceCommand::Place(vec![PlacementProposal { vm, instance, host }]);
                return reply_text(self.world.apply_as_node(Command::Instance(place)));
            }
            ["report", vm, rest @ ..] => return self.report(vm, rest),
            // The result of probe operation `n`: `ok`, or an error message.
            ["answer", n, words @ ..] => {
                let operation = id(n.parse().unwrap());
                let result = if words == ["ok"] { Ok(7) } else { Err(words.join(" ")) };
                let command = OperationCommand::Probed { operation, result };
                return reply_text(self.world.apply_as_node(Command::Operation(command)));
            }
            ["queue", class] => return show_queue(&self.world.state, class),
            ["show", vm] => return show_vm(&self.world.state, vm),
            // Shows the VM's secondary instance on another host.
            ["left", vm] => {
                let state = &self.world.state;
                let secondary = state.secondary_of(vm_id(vm)).map(|instance| {
                    let host = &state.hosts[&instance.host].name;
                    format!("on {host}, next: {:?}", state.next_action(instance))
                });
                return vec![secondary.unwrap_or_else(|| "nothing".into())];
            }
            ["show-operations"] => {
                let operations = self.world.state.operations.values();
                return operations
                    .map(|o| {
                        format!(
                            "{} {}: {} {}",
                            o.kind.as_str(),
                            subject(o),
                            o.status.as_str(),
                            o.message
                        )
                        .trim_end()
                        .to_owned()
                    })
                    .collect();
            }
            _ => {}
        }
        let (caller, words) = match words.split_first() {
            Some((&"viewer", rest)) => (3, rest),
            Some((&"operator", rest)) => (2, rest),
            Some((&"stranger", rest)) => (99, rest),
            _ => (1, words.as_slice()),
        };
        let command = self.parse_user_command(words);
        reply_text(self.world.apply(Principal::Credential(id(caller)), None, command).reply)
    }

    fn parse_user_command(&mut self, words: &[&str]) -> Command {
        self.operations += 1;
        let operation: OperationId = id(self.operations);
        match words {
            ["create", vm, rest @ ..] => {
                let mut spec = spec();
                let mut start = true;
                for word in rest {
                    match word.split_once('=').unwrap_or((word, "")) {
                        ("stopped", _) => start = false,
                        ("vcpus", n) => spec.vcpus = n.parse().unwrap(),
                        ("memory", n) => spec.memory_mib = n.parse().unwrap(),
                        ("image", n) => spec.image = name(n),
                        ("host", n) => spec.host = Some(name(n)),
                        ("policy", "always") => spec.run_policy = RunPolicy::Always,
                        ("policy", "manual") => spec.run_policy = RunPolicy::Manual,
                        ("failover", "rebuild") => spec.failover = Failover::Rebuild,
                        ("failover", "restart") => spec.failover = Failover::Restart,
                        ("pool", n) => spec.pool = Some(name(n)),
                        ("protected", _) => spec.deletion_protection = true,
                        (other, _) => panic!("unknown word {other}"),
                    }
                }
                Command::Vm(VmCommand::Create {
                    vm: vm_id(vm),
                    project: name("default"),
                    name: name(vm),
                    spec: spec.into(),
                    start,
                    operation,
                })
            }
            ["update", vm, rest @ ..] => {
                let mut patch = SpecPatch::default();
                let mut etag = None;
                for word in rest {
                    match word.split_once('=').unwrap() {
                        ("memory", n) => patch.memory_mib = Some(n.parse().unwrap()),
                        ("protected", n) => patch.deletion_protection = Some(n == "true"),
                        ("failover", "stay") => patch.failover = Some(Failover::Stay),
                        ("failover", _) => patch.failover = Some(Failover::Rebuild),
                        ("image", n) => {
                            let mut whole = spec();
                            whole.image = name(n);
                            patch.full_spec = Some(Box::new(whole));
                        }
                        ("etag", "stale") => etag = Some(novacron_domain::Revision::new(1, 1)),
                        (other, _) => panic!("unknown word {other}"),
                    }
                }
                Command::Vm(VmCommand::Update { vm: vm_id(vm), patch: Box::new(patch), etag })
            }
            ["start", vm] => Command::Vm(VmCommand::Start { vm: vm_id(vm), operation }),
            ["stop", vm] => Command::Vm(VmCommand::Stop { vm: vm_id(vm), force: false, operation }),
            ["kill", vm] => Command::Vm(VmCommand::Stop { vm: vm_id(vm), force: true, operation }),
            ["reboot" | "reset", vm] => {
                let (vm, force) = (vm_id(vm), words[0] == "reset");
                Command::Vm(VmCommand::Reboot { vm, force, operation })
            }
            ["pause", vm] => Command::Vm(VmCommand::Pause { vm: vm_id(vm), operation }),
            ["resume", vm] => Command::Vm(VmCommand::Resume { vm: vm_id(vm), operation }),
            ["delete", vm] => {
                Command::Vm(VmCommand::Delete { vm: vm_id(vm), etag: None, operation, now: false })
            }
            ["cancel" | "retry" | "go-on" | "abandon", n] => {
                let operation = id(n.parse().unwrap());
                Command::Operation(match words[0] {
                    "cancel" => OperationCommand::Cancel { operation },
                    "retry" => OperationCommand::Retry { operation },
                    "go-on" => OperationCommand::Resume { operation },
                    _ => OperationCommand::Abandon { operation },
                })
            }
            ["probe", class, hosts @ ..] => {
                let class = Class::ALL.into_iter().find(|known| known.as_str() == *class).unwrap();
                let hosts = hosts.iter().map(|host| {
                    self.operations += 1;
                    (self.world.state.host_named(&name(host)).unwrap().id, id(self.operations))
                });
                let hosts = hosts.collect();
                Command::Operation(OperationCommand::Probe { operation, class, hosts })
            }
            ["drain" | "uncordon", host] => {
                let host = self.world.state.host_named(&name(host)).unwrap().id;
                let (schedule, operation) = match words[0] {
                    "drain" => (Schedule::Draining, Some(operation)),
                    _ => (Schedule::Open, None),
                };
                Command::Host(HostCommand::Schedule { host, schedule, operation })
            }
            ["delete-image", image] => {
                let image = self.world.state.image_named(&name(image)).unwrap().id;
                Command::Image(ImageCommand::Delete { image })
            }
            ["delete-project", project] => {
                Command::Project(ProjectCommand::Delete { name: name(project) })
            }
            ["confirm-dead", host] => {
                let host = self.world.state.host_named(&name(host)).unwrap();
                Command::Host(HostCommand::ConfirmDead {
                    host: host.id,
                    boot: host.boot().unwrap(),
                })
            }
            ["remove-host", host] => {
                let host = self.world.state.host_named(&name(host)).unwrap().id;
                Command::Host(HostCommand::Remove { host })
            }
            ["set", key, value] => Command::Setting(SettingCommand::Set {
                key: Key::named(key).unwrap(),
                value: value.parse().unwrap(),
            }),
            ["revoke", n] => Command::Credential(CredentialCommand::Revoke {
                credential: id(n.parse().unwrap()),
            }),
            other => panic!("unknown line {other:?}"),
        }
    }

    /// Sends a host's report about the VM's instance. Each word sets a part of it.
    fn report(&mut self, vm: &str, words: &[&str]) -> Vec<String> {
        let Some(row) = self.world.state.instance_of(vm_id(vm)).cloned() else {
            return vec!["no instance".into()];
        };
        let instance = row.id;
        let vm_row = self.world.state.vms[&row.vm].clone();
        let mut report = Report {
            reboots: row.reboots,
            starts: row.starts,
            ..Report::new(instance, row.fence, ObservedState::Absent)
        };
        for word in words {
            match *word {
                "absent" => report.observed = ObservedState::Absent,
                "released" => {
                    report.observed = ObservedState::Absent;
                    report.released = true;
                }
                "ready" => report.observed = ObservedState::Ready,
                "running" => {
                    report.observed = ObservedState::Running;
                    report.generation = Some(vm_row.generation);
                }
                "paused" => report.observed = ObservedState::Paused,
                "shutdown" => report.observed = ObservedState::Stopped(EndReason::Shutdown),
                "killed" => report.observed = ObservedState::Stopped(EndReason::Killed),
                "crashed" => report.observed = ObservedState::Stopped(EndReason::Crashed),
                "rebooted" => report.reboots += 1,
                // The guest has started once more than the cluster knows.
                "unseen" => report.starts += 1,
                // An outdated fencing token.
                "stale" => report.fence = novacron_domain::Revision::new(1, 1),
                "failing" => {
                    report.failure = Some(Failure {
                        permanent: false,
                        message: "try again".into(),
                        refused: false,
                    });
                }
                "failed" => {
                    report.failure =
                        Some(Failure { permanent: true, message: "no use".into(), refused: false });
                }
                other => panic!("unknown word {other}"),
            }
        }
        reply_text(
            self.world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![report]))),
        )
    }
}

/// Derives the id from the name, so that transcripts are stable.
fn vm_id(name: &str) -> VmId {
    id(name.bytes().fold(0, |sum, byte| sum * 256 + u128::from(byte)))
}

fn instance_id(name: &str) -> InstanceId {
    id(name.bytes().fold(1, |sum, byte| sum * 256 + u128::from(byte)))
}

fn reply_text(reply: Result<Outcome, Rejected>) -> Vec<String> {
    match reply {
        Ok(_) => vec!["ok".into()],
        Err(rejected) => {
            let mut lines = vec![format!("{}: {rejected}", rejected.reason.code())];
            for violation in rejected.violations.iter().skip(1) {
                lines.push(format!("  also {}: {}", violation.field, violation.message));
            }
            lines
        }
    }
}

/// Shows a class's busy workers and waiting operations.
fn show_queue(state: &State, class: &str) -> Vec<String> {
    let class = Class::ALL.into_iter().find(|known| known.as_str() == class).unwrap();
    let waiting: Vec<_> = state.waiting(class).map(|operation| subject(operation)).collect();
    let (busy, workers) = (state.busy_workers(class), state.workers(class));
    vec![format!("{busy} of {workers} workers busy; waiting: {}", waiting.join(" ")).trim().into()]
}

fn subject(operation: &Operation) -> &str {
    match &operation.subject {
        Subject::Vm { name, .. } | Subject::Host { name, .. } | Subject::Volume { name, .. } => {
            name.as_str()
        }
        Subject::Cluster => "the cluster",
        Subject::Alerts { .. } => "alerts",
        Subject::Vms { .. } => "VMs",
        Subject::Backup { .. } => "a backup",
        Subject::Store { name } => name.as_str(),
    }
}

fn show_vm(state: &State, vm: &str) -> Vec<String> {
    let Some(vm) = state.vm_named(&name("default"), &name(vm)) else {
        return vec!["gone".into()];
    };
    let mut line = state.phase(vm).as_str().to_owned();
    if let Some(instance) = state.instance_of(vm.id) {
        let host = &state.hosts[&instance.host].name;
        let _ = write!(line, " on {host}, next: {:?}", state.next_action(instance));
    }
    if let Some(operation) = vm.operation {
        let _ = write!(line, ", busy with {}", state.operations[&operation].kind.as_str());
    }
    if let Some(failure) = &vm.placement_failure {
        let _ = write!(line, ", not placed: {failure}");
    }
    vec![line]
}
