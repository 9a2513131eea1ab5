//! Crate layering: no crate depends on a higher layer, and risky or heavy libraries are confined to a few crates.

use std::{
    collections::{BTreeMap, BTreeSet},
    process::Command,
};

use novacron_conventions::root;
use serde_json::Value;

/// Each crate's layer, lowest first.
const LAYERS: &[(&str, u8)] = &[
    ("novacron-domain", 0),
    ("novacron-previous-domain", 0),
    ("novacron-plumbing", 0),
    ("novacron-guard", 0),
    ("novacron-canary", 0),
    ("novacron-disk-agent", 0),
    ("novacron-backup-job", 0),
    ("novacron-backup", 1),
    ("novacron-foreign", 1),
    ("novacron-net-protocol", 1),
    ("novacron-net", 1),
    ("novacron-telemetry", 1),
    ("novacron-planner", 1),
    ("novacron-proto", 1),
    ("novacron-drivers", 2),
    ("novacron-raft-store", 2),
    ("novacron-client", 2),
    ("novacron-driver-libvirt", 3),
    ("novacron-driver-cloud", 3),
    ("novacron-actors", 3),
    ("novacron-provision", 3),
    ("novacron-cli", 3),
    ("novacron", 4),
    ("novacron-conventions", 5),
    ("novacron-eventually", 5),
    ("novacron-lab", 5),
    ("novacron-chaos-tests", 6),
    ("novacron-benchmarks", 6),
    ("novacron-upgrade-tests", 6),
];

/// Libraries, and the only crates that may use them.
const RESTRICTED_LIBRARIES: &[(&str, &[&str])] = &[
    ("ractor", &["novacron-actors"]),
    ("openraft", &["novacron-raft-store"]),
    ("sled", &["novacron-raft-store"]),
    ("virt", &["novacron-driver-libvirt"]),
    ("rustic_core", &["novacron-backup"]),
    ("opendal", &["novacron-backup"]),
    ("netlink-packet-route", &["novacron-net"]),
    ("dhcproto", &["novacron-net"]),
    ("hickory-proto", &["novacron-net"]),
    ("metrics", &["novacron-telemetry"]),
    ("metrics-exporter-prometheus", &["novacron-telemetry"]),
    ("opentelemetry", &["novacron-telemetry"]),
    ("opentelemetry_sdk", &["novacron-telemetry"]),
    ("opentelemetry-otlp", &["novacron-telemetry"]),
    ("rest_over_grpc", &["novacron-proto", "novacron"]),
    (
        "tonic",
        &[
            "novacron-proto",
            "novacron-raft-store",
            "novacron-drivers",
            "novacron-driver-libvirt",
            "novacron-client",
            "novacron-provision",
            // Only the status codes, to choose an exit code.
            "novacron-cli",
            "novacron",
            // For etcd's gRPC API.
            "novacron-benchmarks",
        ],
    ),
];

#[test]
fn dependencies_respect_layers_and_library_limits() {
    let output = Command::new(env!("CARGO"))
        .args(["metadata", "--format-version", "1", "--no-deps", "--offline"])
        .current_dir(env!("CARGO_MANIFEST_DIR"))
        .output()
        .unwrap();
    let metadata: Value = serde_json::from_slice(&output.stdout).unwrap();
    let layers: BTreeMap<&str, u8> = LAYERS.iter().copied().collect();
    let mut seen = 0;
    for package in metadata["packages"].as_array().unwrap() {
        let name = package["name"].as_str().unwrap();
        let layer = layers.get(name).unwrap_or_else(|| panic!("{name} has no layer"));
        for dependency in package["dependencies"].as_array().unwrap() {
            if dependency["kind"] == "dev" {
                continue;
            }
            let used = dependency["name"].as_str().unwrap();
            if let Some(below) = layers.get(used) {
                assert!(below <= layer, "{name} may not use {used}, which is in a higher layer");
                let domain = name == "novacron-domain";
                assert!(!domain, "novacron-domain may not use other crates of the workspace");
            }
            if let Some((_, allowed)) =
                RESTRICTED_LIBRARIES.iter().find(|(library, _)| *library == used)
            {
                assert!(allowed.contains(&name), "{name} may not use {used}");
            }
            seen += 1;
        }
    }
    assert!(seen > 50, "only {seen} dependencies were seen");
}

/// Code that deletes a row on which others depend, and the only files in `domain/src` that may contain it.
const DELETIONS: &[(&str, &str)] = &[
    ("vm.deleting = true", "compute/vm/deletion.rs"),
    ("delete::<Vm>", "compute/vm/deletion.rs"),
    ("deleting: true", "compute/volume/deletion.rs"),
    // A deleted VM takes over the rows of the volumes that are deleted with it.
    ("delete::<Volume>", "compute/deleted_vm/retain.rs compute/volume/deletion.rs"),
    ("delete::<Snapshot>", "compute/snapshot/decide.rs"),
    // A failed move puts the row back at once, with another role.
    ("delete::<Instance>", "automation/advice/replace.rs compute/instance/removal.rs"),
    ("delete::<Image>", "compute/image/decide.rs"),
    ("delete::<Project>", "compute/project/decide.rs"),
    ("delete::<Provider>", "compute/provider/decide.rs"),
];

#[test]
fn each_kind_of_row_is_deleted_in_one_file() {
    for (code, files) in DELETIONS {
        let found = Command::new("grep")
            .args(["--recursive", "--files-with-matches", "--fixed-strings", code])
            .current_dir(root().join("domain/src"))
            .output()
            .unwrap();
        let found = String::from_utf8_lossy(&found.stdout);
        let found: BTreeSet<_> = found.lines().collect();
        assert_eq!(found, files.split(' ').collect(), "{code}");
    }
}

/// A test in a target with `test = false` would never run.
#[test]
fn targets_without_unit_tests_have_none() {
    const SOURCES: &str = "domain/src proto/src planner/src provision/src lab/benchmarks/src lab/src/bin \
                           chaos-tests/src/main.rs programs/net/program/src programs/disk-agent/src/main.rs";
    let found = Command::new("grep")
        .args(["--recursive", "--extended-regexp", r"#\[((tokio::)?test|cfg\(test)"])
        .args(SOURCES.split(' '))
        .current_dir(root())
        .output()
        .unwrap();
    assert_eq!(found.status.code(), Some(1), "move them to the crate's tests/: {found:?}");
}
