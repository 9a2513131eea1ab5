//! The programs that a lab uses.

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

/// Returns the directory in which cargo has built `novacron` for the running test.
///
/// # Panics
/// If it is not built.
#[must_use]
pub fn built_programs() -> PathBuf {
    let test = std::env::current_exe().expect("a test has a path");
    let directory = test.ancestors().find(|directory| directory.join("novacron").is_file());
    directory.expect("`scripts/cargo-all build` has built novacron").to_owned()
}
