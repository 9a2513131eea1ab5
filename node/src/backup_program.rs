//! Finds `novacron-backup`, the program that reads and writes backup stores.

use std::path::{Path, PathBuf};

use actors::backup_program::BackupProgram;
use backup_job::{PROGRAM, StoreSecret};
use proto::v1;

/// Returns the program with this name that is in a directory of `PATH`.
pub(crate) fn on_path(name: &str) -> Option<PathBuf> {
    let directories = std::env::var_os("PATH")?;
    std::env::split_paths(&directories).map(|path| path.join(name)).find(|path| path.is_file())
}

fn beside_this_program() -> Option<PathBuf> {
    std::env::current_exe().ok().map(|path| path.with_file_name(PROGRAM))
}

/// Returns the program beside `novacron`, or else on `PATH`.
pub(crate) fn find() -> Option<PathBuf> {
    beside_this_program().filter(|path| path.is_file()).or_else(|| on_path(PROGRAM))
}

/// Returns the program, with its temporary files in `work_directory`. If it is missing, jobs fail until it is installed
/// beside `novacron`.
#[must_use]
pub fn open(work_directory: &Path) -> BackupProgram {
    let program = find().or_else(beside_this_program).unwrap_or_else(|| PROGRAM.into());
    BackupProgram::new(program, work_directory.to_owned())
}

/// Returns `old` with the fields that are not empty in `new`.
#[must_use]
pub fn merge_secret(old: StoreSecret, new: v1::StoreSecret) -> StoreSecret {
    let pick = |new: String, old: String| if new.is_empty() { old } else { new };
    StoreSecret {
        password: pick(new.password, old.password),
        access_key_id: pick(new.access_key_id, old.access_key_id),
        secret_access_key: pick(new.secret_access_key, old.secret_access_key),
        region: pick(new.region, old.region),
        ca_pem: pick(new.ca_pem, old.ca_pem),
        ssh_key: pick(new.ssh_key, old.ssh_key),
        ssh_host_keys: pick(new.ssh_host_keys, old.ssh_host_keys),
    }
}
