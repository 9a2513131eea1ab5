//! An audit export that 0.1.0 (commit 805f2c5b) wrote. Users keep exports for years, so its files never change.
//!
//! It is from the node in `raft-store/tests/released/protocol-7.tar.zst`.

use std::{fs, path::Path, process::Command};

use crate::shell::{CommandOutput, captured};

const EXPORT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/released/audit-0.1.0");

fn verify(directory: &Path) -> CommandOutput {
    let mut command = Command::new(env!("CARGO_BIN_EXE_novacron"));
    command.args(["audit", "verify"]).arg(directory).args(["--against", EXPORT]);
    captured(command.output().unwrap())
}

#[test]
fn export_of_a_release_is_verified() {
    let output = verify(Path::new(EXPORT));

    assert_eq!(output.code, Some(0), "{}{}", output.out, output.err);
    // One chain has the changes, and one has the node's accesses.
    assert_eq!(output.out.matches("records 1 to").count(), 2, "{}", output.out);
}

#[test]
fn changed_record_in_the_export_of_a_release_is_found() {
    let copy = tempfile::tempdir().unwrap();
    for file in fs::read_dir(EXPORT).unwrap() {
        let file = file.unwrap();
        let text = fs::read_to_string(file.path()).unwrap();
        fs::write(copy.path().join(file.file_name()), text.replace("alice", "carol")).unwrap();
    }

    let output = verify(copy.path());
    assert_ne!(output.code, Some(0));
    assert!(output.out.contains("differs from the other copy"), "{}{}", output.out, output.err);
}
