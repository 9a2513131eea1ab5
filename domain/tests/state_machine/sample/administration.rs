//! Samples of the commands for an administrator's routine, such as receivers and pools.

use novacron_domain::{
    Revision,
    alert::{AlertCommand, Reading, Severity, Signal, Subject},
    credential::CredentialCommand,
    envelope::Command,
    id::Digest,
    pool::{PoolCommand, PoolDefinition},
    principal::Role,
    receiver::{Receiver, ReceiverCommand, ReceiverKind},
    snapshot::SnapshotCommand,
    vm::{Network, SpecPatch, VmCommand, VmSpec},
};

use crate::world::{id, name, spec};

pub fn receiver() -> Receiver {
    Receiver {
        name: name("ops"),
        kind: ReceiverKind::Mail,
        server: "smtp://mail.example.com".to_owned(),
        secret: None,
        from: "novacron@example.com".to_owned(),
        to: vec!["ops@example.com".to_owned()],
        user: "novacron".to_owned(),
        ca_pem: "PEM".to_owned(),
        min_severity: Severity::Warning,
        revision: Revision::ZERO,
    }
}

pub(super) fn commands() -> [Command; 7] {
    let pool = PoolDefinition {
        name: name("added"),
        id: id(99),
        location: "/mnt/added".to_owned(),
        only_hosts: [].into(),
        revision: Revision::ZERO,
    };
    let reading =
        Reading { signal: Signal::VmFileSystemPercent, subject: Subject::Vm(id(2)), value: 95 };
    [
        Command::Receiver(ReceiverCommand::Create(receiver().into())),
        Command::Receiver(ReceiverCommand::Update(receiver().into())),
        Command::Receiver(ReceiverCommand::Delete { name: name("ops") }),
        Command::Pool(PoolCommand::Create(pool.into())),
        Command::Pool(PoolCommand::SetHosts {
            name: name("added"),
            only_hosts: [].into(),
            etag: None,
        }),
        Command::Pool(PoolCommand::Delete { name: name("added") }),
        Command::Alert(AlertCommand::Measured { host: id(1), readings: vec![reading] }),
    ]
}

/// The commands for saved memory, start delays, moves between projects and invitations.
pub(super) fn weekly_tasks() -> [Command; 8] {
    let (vm, volume, operation) = (id(2), id(4), id(3));
    let [invitation_sha256, secret_sha256] = [b"one", b"two"].map(|it| Digest::sha256(it));

    let delayed = VmSpec { failover_after: vec![name("db")], start_delay_s: 30, ..spec() };
    let patch = SpecPatch { full_spec: Some(delayed.into()), ..SpecPatch::default() };
    [
        Command::Snapshot(SnapshotCommand::CreateWithMemory {
            vm,
            name: name("live"),
            volume,
            operation,
        }),
        Command::Snapshot(SnapshotCommand::Suspend { vm, volume, operation }),
        Command::Snapshot(SnapshotCommand::RollBackDisks { vm, name: name("live"), operation }),
        Command::Snapshot(SnapshotCommand::DiscardMemory { vm }),
        Command::Vm(VmCommand::Update { vm, patch: patch.into(), etag: None }),
        Command::Vm(VmCommand::Move {
            vm,
            project: name("p"),
            name: Some(name("shop")),
            network: Some(Network::Nat),
        }),
        Command::Credential(CredentialCommand::Create {
            credential: id(9),
            name: name("guest"),
            role: Role::Viewer,
            scope: Default::default(),
            secret_sha256: invitation_sha256,
            expires_wall_ms: 0,
            only: None,
            is_invitation: true,
        }),
        Command::Credential(CredentialCommand::AcceptInvitation {
            credential: id(9),
            invitation_sha256,
            secret_sha256,
        }),
    ]
}
