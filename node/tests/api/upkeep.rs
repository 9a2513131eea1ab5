//! Operations on the whole cluster: maintenance, a new CA, and a shutdown.

mod authority;
mod certificates;
mod machine;
mod maintenance;
mod old_backups;
mod problems;
mod shutdown;
mod theft;
mod ups;

use std::path::Path;

use serde_json::Value;

use crate::shell::Shell;

fn json(shell: &Shell, line: &str) -> Value {
    serde_json::from_str(&shell.ok(line).out).unwrap()
}

/// Each VM's name with one of its columns, as `a,running b,stopped`.
fn vms(shell: &Shell, column: &str) -> String {
    shell
        .ok(&format!("vm list -o csv --no-headers --columns NAME,{column}"))
        .out
        .trim()
        .replace('\n', " ")
}

/// A program that runs a script in a directory.
fn script(directory: &Path, text: &str) -> Vec<String> {
    ["/bin/sh", "-c", &format!("cd {} && {text}", directory.display())].map(str::to_owned).into()
}
