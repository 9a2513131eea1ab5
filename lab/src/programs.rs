//! The system's programs that a lab uses.

use std::{ffi::OsString, path::PathBuf};

/// Returns PATH with the sbin directories, which an ordinary user's PATH lacks.
pub(crate) fn path() -> OsString {
    let mut path = std::env::var_os("PATH").unwrap_or_default();
    path.push(":/usr/sbin:/sbin");
    path
}

/// Returns a program's path, if it is installed.
pub(crate) fn find(program: &str) -> Option<PathBuf> {
    std::env::split_paths(&path()).map(|at| at.join(program)).find(|at| at.exists())
}

/// Fails with the name of the first missing program.
pub(crate) fn require(programs: &[&str]) -> Result<(), String> {
    match programs.iter().find(|program| find(program).is_none()) {
        None => Ok(()),
        Some(missing) => {
            Err(format!("{missing} is not installed; `scripts/install-dependencies` installs it"))
        }
    }
}
