//! The stored forms of backups. Stores keep a manifest for ever, so every release must read `manifest.json`.

use std::fmt::Write as _;

use novacron_domain::{
    backup::Manifest,
    codec::{decode, encode},
    event::Change,
    restore::{RestoreCommand, RestoreRequest, RestoreTarget},
    state::Record,
};

use super::*;
use crate::sample::backups::manifest;

/// Never regenerate this file. Add another for a later format.
const FIRST_MANIFEST: &str = include_str!("manifest.json");

#[test]
fn first_manifest_is_read_and_written_unchanged() {
    assert_eq!(serde_json::to_string_pretty(&manifest()).unwrap(), FIRST_MANIFEST.trim_end());
    assert_eq!(serde_json::from_str::<Manifest>(FIRST_MANIFEST).unwrap(), manifest());
    let newer = FIRST_MANIFEST.replacen('{', r#"{"later": 1,"#, 1);
    assert_eq!(serde_json::from_str::<Manifest>(&newer).unwrap(), manifest());
}

#[test]
fn manifest_with_any_spec_is_read_back() {
    let specs = crate::sample::commands().into_iter().filter_map(|command| match command {
        Command::Vm(VmCommand::Create { spec, .. }) => Some(spec),
        _ => None,
    });
    let compressed = VmSpec { user_data: [0x1f_u8, 0x8b, 0xff][..].into(), ..spec() };
    for spec in specs.chain([compressed.into(), crate::world::rented_spec(9).into()]) {
        let manifest = Manifest { spec, ..manifest() };
        let json = serde_json::to_vec(&manifest).unwrap();
        assert_eq!(serde_json::from_slice::<Manifest>(&json).unwrap(), manifest);
    }
}

#[test]
fn golden_rows() {
    let mut world = cluster_with(&[(1, 1), (2, 2)], &vm_spec());
    let operation = id(50);
    let create = NewStore { operation, ..new_store("offsite") };
    send(&mut world, Command::BackupStore(StoreCommand::Create(create.into()))).unwrap();
    set_policy(&mut world, Rules { copy_to: Some(name("offsite")), ..daily() });
    for n in [60, 70] {
        let (backup, operations) = (id(n), [id(n), id(n + 1)]);
        let create = BackupCommand::CreateByPolicy { backup, vm: id(1), operations };
        send(&mut world, Command::Backup(create)).unwrap();
        run_hosts(&mut world);
        if n == 60 {
            report_upload(&mut world, backup);
        }
    }
    let (mut ids, target) = (80.., RestoreTarget::Test(TestOptions::default()));
    let request =
        RestoreRequest::new(id(60), None, target, || Uuid::from_u128(ids.next().unwrap()));
    send(&mut world, Command::Restore(RestoreCommand::Begin(request.into()))).unwrap();
    let (host, fence, has) =
        (id(2), world.state.hosts[&id(2)].fence, [Capability::Undelete].into());
    send(&mut world, Command::Host(HostCommand::OptIns { host, fence, has })).unwrap();
    let delete = VmCommand::Delete { vm: id(2), etag: None, operation: id(200), now: false };
    send(&mut world, Command::Vm(delete)).unwrap();
    let row = world.state.instance_of(id(2)).unwrap();
    let report = Report { released: true, ..Report::new(row.id, row.fence, ObservedState::Absent) };
    send(&mut world, Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
    assert_eq!(world.state.deleted_vms.len(), 1);
    let mut golden = String::new();
    for record in world.state.records() {
        let kind = match &record {
            Record::Row(Change::BackupStore(_)) => "store",
            Record::Row(Change::BackupPolicy(_)) => "backup-policy",
            Record::Row(Change::Backup(_)) => "backup",
            Record::Row(Change::Snapshot(_)) => "snapshot",
            Record::Row(Change::Vm(_)) => "vm",
            Record::Row(Change::DeletedVm(_)) => "deleted-vm",
            _ => continue,
        };
        let bytes = encode(&record);
        assert_eq!(encode(&decode::<Record>(&bytes).unwrap()), bytes, "{kind}");
        let _ = writeln!(golden, "{kind} {}", crate::encoding::hex(&bytes));
    }
    insta::assert_snapshot!(golden);
}
