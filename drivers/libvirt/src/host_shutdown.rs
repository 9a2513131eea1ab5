//! Detects that the host is shutting down.

use std::{
    path::Path,
    process::{Command, Stdio},
    sync::atomic::{AtomicBool, Ordering},
};

/// Whether systemd is shutting the host down. Asks systemd each time, which is cheap because guests rarely power off.
pub(crate) fn is_under_way() -> bool {
    // A shutdown is never cancelled, so a positive result is cached.
    static IT_DOES: AtomicBool = AtomicBool::new(false);
    if IT_DOES.load(Ordering::Relaxed) {
        return true;
    }
    let runs = Path::new("/run/systemd/system").exists();
    let does =
        runs && is_stopping(Command::new("timeout").args(["20", "systemctl", "is-system-running"]));
    IT_DOES.store(does, Ordering::Relaxed);
    does
}

fn is_stopping(question: &mut Command) -> bool {
    let answer = question.stdin(Stdio::null()).stderr(Stdio::null()).output();
    answer.is_ok_and(|answer| answer.stdout.trim_ascii() == b"stopping")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_state_stopping_means_shutdown() {
        for (answer, stops) in
            [("stopping", true), ("running", false), ("degraded", false), ("", false)]
        {
            assert_eq!(is_stopping(Command::new("echo").arg(answer)), stops, "{answer}");
        }
        assert!(!is_stopping(&mut Command::new("/there/is/none")));
    }
}
