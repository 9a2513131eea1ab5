//! Detects that the host is shutting down.

use std::{
    path::Path,
    process::Command,
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

const TIMEOUT: Duration = Duration::from_secs(20);

/// Whether systemd is shutting the host down. Asks systemd each time, which is cheap because guests rarely power off.
pub(crate) fn is_in_progress() -> bool {
    // A shutdown is never cancelled, so a positive result is cached.
    static IS_STOPPING: AtomicBool = AtomicBool::new(false);
    if IS_STOPPING.load(Ordering::Relaxed) {
        return true;
    }
    let has_systemd = Path::new("/run/systemd/system").exists();
    let stopping = has_systemd
        && is_stopping(plumbing::with_deadline("systemctl", TIMEOUT).arg("is-system-running"));
    IS_STOPPING.store(stopping, Ordering::Relaxed);
    stopping
}

fn is_stopping(command: &mut Command) -> bool {
    let output = plumbing::run(command, TIMEOUT);
    output.is_ok_and(|output| output.stdout.trim_ascii() == b"stopping")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_state_stopping_means_shutdown() {
        for (output, stops) in
            [("stopping", true), ("running", false), ("degraded", false), ("", false)]
        {
            assert_eq!(is_stopping(Command::new("echo").arg(output)), stops, "{output}");
        }
        assert!(!is_stopping(&mut Command::new("/there/is/none")));
    }
}
