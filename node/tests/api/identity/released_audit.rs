//! Audit exports that releases wrote. Users keep exports for years, so these files never change.
//!
//! They are from the nodes in `raft-store/tests/released/`: 0.1.0 from that of protocol 7, and 0.2.0 from that of 8.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use crate::shell::{CommandOutput, captured};

fn exports() -> [PathBuf; 2] {
    let released = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released");
    ["audit-0.1.0", "audit-0.2.0"].map(|name| released.join(name))
}

fn verify(directory: &Path, against: &Path) -> CommandOutput {
    let mut command = Command::new(env!("CARGO_BIN_EXE_novacron"));
    command.args(["audit", "verify"]).arg(directory).arg("--against").arg(against);
    captured(command.output().unwrap())
}

#[test]
fn export_of_a_release_is_verified() {
    for export in exports() {
        let output = verify(&export, &export);

        assert_eq!(output.code, Some(0), "{}{}", output.out, output.err);
        // One chain has the changes, and one has the node's accesses.
        assert_eq!(output.out.matches("records 1 to").count(), 2, "{}", output.out);
    }
}

#[test]
fn changed_record_in_the_export_of_a_release_is_found() {
    for export in exports() {
        let copy = tempfile::tempdir().unwrap();
        for file in fs::read_dir(&export).unwrap() {
            let file = file.unwrap();
            let text = fs::read_to_string(file.path()).unwrap();
            fs::write(copy.path().join(file.file_name()), text.replace("alice", "carol")).unwrap();
        }

        let output = verify(copy.path(), &export);
        assert_ne!(output.code, Some(0));
        assert!(output.out.contains("differs from the other copy"), "{}{}", output.out, output.err);
    }
}
