//! Log queries depend on the names of fields. `tracing`'s shorthand takes a variable's name, so renaming a variable
//! can rename a field by accident.

use std::{collections::BTreeSet, fs, path::Path};

/// Each crate with the fields that commit 805f2c5b logs, which must stay, and those added since.
const FIELDS: &[(&str, &str, &str)] = &[
    (
        "actors",
        "action actor change count dest_provider error file files for_s from guests host image instance \
         killed left_s machine of operation part pause_ms program provider receiver region source_provider to vm why \
         cluster group location policy project store zone",
        "",
    ),
    ("drivers/cloud", "cloud disk error force kept kind machine region vm zone node why", ""),
    (
        "drivers/libvirt",
        "body directory disk disks error file name path pid uri vm what why files reused_bytes total_bytes layer",
        "",
    ),
    (
        "node",
        "credential duration_ms ended error file host name node_id orphan phase reason secret_of signal state to vm_id \
         provider vm why address",
        "program",
    ),
    ("raft-store", "address directory error file heard offset voters", ""),
    ("telemetry", "error", ""),
];

#[test]
fn log_fields_keep_their_names() {
    let root = novacron_conventions::root();
    for (member, released, added) in FIELDS {
        let expected = released.split_whitespace().chain(added.split_whitespace());
        let expected: BTreeSet<_> = expected.map(str::to_owned).collect();
        assert_eq!(
            fields_in(&root.join(member).join("src")),
            expected,
            "the log fields of {member} have changed; keep a name with `old = new`, or list a new one"
        );
    }
}

/// Returns the fields that a source file or a folder logs.
fn fields_in(path: &Path) -> BTreeSet<String> {
    if path.is_dir() {
        let entries = fs::read_dir(path).unwrap();
        return entries.flat_map(|entry| fields_in(&entry.unwrap().path())).collect();
    }
    let source = String::from_utf8_lossy(&fs::read(path).unwrap()).into_owned();
    let macros = ["trace!(", "debug!(", "info!(", "warn!(", "error!("];
    let calls = macros.iter().flat_map(|name| source.split(name).skip(1));
    calls.flat_map(fields_of).collect()
}

/// Returns the names of a macro's arguments before its message.
fn fields_of(arguments: &str) -> Vec<String> {
    let mut depth = 0;
    let ends_argument = |character| {
        depth += i32::from(character == '(') - i32::from(character == ')');
        character == ',' && depth == 0
    };
    let mut fields: Vec<_> = arguments.split('"').next().unwrap().split(ends_argument).collect();
    fields.pop();
    let name = |field: &str| {
        field.split('=').next().unwrap().trim().trim_start_matches(['%', '?']).to_owned()
    };
    fields.into_iter().map(name).collect()
}
