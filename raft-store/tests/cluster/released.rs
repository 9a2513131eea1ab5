//! Data directories and backups that released programs wrote.
//!
//! Each archive in `tests/released/` is from one node of a release: protocol 4 is commit 1233af9, 5 is a5b2af1b, 6 is
//! 7dfe8d85, 7 is 805f2c5b and 8 is 907d1eed. The node got the rows listed below and was backed up. Then it was
//! restarted, got the VM `late`, and was killed. Its keys are left out.

use std::{fs::File, path::Path};

use domain::{State, invariant, network::NAT};
use novacron_raft_store::offline::{OfflineDirectory, read_backup};

/// The VMs with their phases, and the names of the other rows that users created.
fn summary(state: &State) -> String {
    invariant::check(state).unwrap();
    let vms = state.vms.values().map(|vm| format!("{}:{}", vm.name, state.phase(vm).as_str()));
    let names = (state.projects.keys())
        .chain(state.images.values().map(|row| &row.name))
        .chain(state.credentials.values().map(|row| &row.name))
        .chain(state.migration_policies.keys())
        .chain(state.volumes.values().map(|row| &row.name))
        .chain(state.firewalls.values().map(|row| &row.name))
        .chain(state.networks.values().map(|row| &row.name))
        .chain(state.backup_policies.values().map(|row| &row.name))
        .chain(state.deleted_vms.values().map(|row| &row.vm.name))
        .chain(state.snapshots.values().map(|row| &row.name))
        .filter(|name| !name.as_str().starts_with("auto-") && name.as_str() != NAT);
    let mut words: Vec<String> = vms.chain(names.map(ToString::to_string)).collect();
    words.sort();
    words.join(" ")
}

fn check_features_of_protocol_7(state: &State) {
    let vm = |name| state.vms.values().find(|vm| vm.name.as_str() == name).unwrap();
    assert!(vm("vault").spec.encrypt);
    assert_eq!(vm("train").spec.devices.values().sum::<u32>(), 1);

    let grant = state.credentials.values().find_map(|row| row.only.as_ref()?.grant()).unwrap();
    assert_eq!(grant.to_string(), "power,console");
    assert!(state.grant_selects(grant, vm("web").id));
    assert!(!state.grant_selects(grant, vm("vault").id));

    assert_eq!(state.last_maintenance().unwrap().turns.len(), 1);
    assert!(state.audit_head.number > 0);
}

fn check_features_of_protocol_8(state: &State) {
    let vm = |name| state.vms.values().find(|vm| vm.name.as_str() == name).unwrap();
    assert_eq!(vm("web").spec.disk_limits.iops, 500);
    assert_eq!(vm("vault").spec.start_delay_s, 1);
    assert_eq!(vm("moved").project.as_str(), "shop");

    assert_eq!(state.receivers.len(), 1);
    assert_eq!(state.pool_definitions.len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn data_of_each_release_loads_completely() {
    // The protocol, and the sorted names in its backup: the credentials `admin` and `alice`, the VMs `db` and `web`,
    // the projects `default` and `shop`, the migration policy `night` and the image `tiny`. Protocol 5 adds the
    // snapshot `before` and the volume `data`. Protocol 6 adds the firewall `front`, the deleted VM `gone`, the
    // backup policy `hourly` and the network `inner`. Protocol 7 adds the credential `help` with a grant, the VM
    // `train` with a device, and the encrypted VM `vault`. Protocol 8 has no `train`. It adds the VM `moved`, the
    // suspended VM `asleep` with its snapshot, and a volume with the memory of each snapshot.
    for (protocol, saved) in [
        (4, "admin alice db:stopped default night shop tiny web:running"),
        (5, "admin alice before data db:stopped default night shop tiny web:running"),
        (
            6,
            "admin alice before data db:stopped default front gone hourly inner night shop tiny web:running",
        ),
        (
            7,
            "admin alice before data db:stopped default front gone help hourly inner night shop tiny train:running \
             vault:running web:running",
        ),
        (
            8,
            "admin alice asleep-suspended-20270108-1840-memory asleep:stopped before data db:stopped default front \
             gone help hourly inner moved:stopped night shop suspended-20270108-1840 tiny vault:running \
             web-before-memory web:running",
        ),
    ] {
        let name = format!("tests/released/protocol-{protocol}.tar.zst");
        let archive = File::open(Path::new(env!("CARGO_MANIFEST_DIR")).join(name)).unwrap();
        let root = tempfile::tempdir().unwrap();
        tar::Archive::new(zstd::Decoder::new(archive).unwrap()).unpack(&root).unwrap();

        let backup = read_backup(&root.path().join("backup")).unwrap();
        assert_eq!((backup.protocol_version, summary(&backup).as_str()), (protocol, saved));

        // Replaying the log fails if a hash differs from the one that the release computed.
        let node = OfflineDirectory::open(&root.path().join("data")).unwrap();
        let replayed = summary(node.state());

        // That node was killed during the start delay of `vault`.
        let saved = match protocol {
            8 => saved.replace("vault:running", "vault:starting"),
            _ => saved.to_owned(),
        };
        assert_eq!(
            replayed.split_once("late:running ").map(<[_; 2]>::from).unwrap().concat(),
            saved
        );

        for state in [&backup, node.state()] {
            match protocol {
                7 => check_features_of_protocol_7(state),
                8 => check_features_of_protocol_8(state),
                _ => {}
            }
        }
    }
}
