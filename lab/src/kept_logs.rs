//! Keeps the logs and small disk layers of a failed test's labs in `target/failed-labs/`.

use std::{
    ffi::OsStr,
    fs,
    path::{Path, PathBuf},
};

/// Set for an isolated test, to the directory for its logs. Its labs always copy them, since a test can fail after its
/// lab has ended. The process that has started the test deletes them if it passes.
pub(crate) const VARIABLE: &str = "NOVACRON_LAB_LOGS";

/// Returns the directory for the logs of the test that runs on this thread.
pub(crate) fn directory(programs: &Path) -> PathBuf {
    let test = std::thread::current().name().unwrap_or("unnamed").replace("::", "-");
    programs.with_file_name("failed-labs").join(test)
}

/// Copies the logs of a lab that ends, if its test may have failed. Files that cannot be copied are left out.
pub(crate) fn keep(lab: &Path, programs: &Path) {
    let target = match std::env::var_os(VARIABLE) {
        Some(target) => PathBuf::from(target),
        None if std::thread::panicking() => directory(programs),
        None => return,
    };

    // A fault may have frozen a file system that is mounted in the lab.
    let mounts = fs::read_to_string("/proc/mounts").unwrap_or_default();
    let mounts: Vec<&Path> =
        mounts.lines().filter_map(|line| line.split(' ').nth(1)).map(Path::new).collect();
    copy_logs(lab, &target.join(lab.file_name().unwrap_or_default()), &mounts);
}

/// Whether a file is a log, or a small layer of a disk. Layers show where a guest's data was lost.
fn is_evidence(file: &Path) -> bool {
    const LAYER_BYTES_MAX: u64 = 4 << 20;
    match file.extension().and_then(OsStr::to_str) {
        Some("log") => true,
        Some("qcow2") => file.metadata().is_ok_and(|file| file.len() <= LAYER_BYTES_MAX),
        Some(_) | None => false,
    }
}

fn copy_logs(from: &Path, to: &Path, skipped: &[&Path]) {
    for entry in fs::read_dir(from).into_iter().flatten().flatten() {
        let path = entry.path();
        if skipped.contains(&path.as_path()) {
            continue;
        }

        let Ok(kind) = entry.file_type() else { continue };
        let copy = to.join(entry.file_name());
        if kind.is_dir() {
            copy_logs(&path, &copy, skipped);
        } else if kind.is_file() && is_evidence(&path) {
            let _ = fs::create_dir_all(to).and_then(|()| fs::copy(&path, copy));
        }
    }
}
