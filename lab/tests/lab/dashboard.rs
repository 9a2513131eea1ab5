//! The dashboard in a browser, with a real guest behind it.

use std::{ffi::OsString, path::Path, process::Command};

use novacron_lab::Hosts;

use crate::{
    harness::{cluster_of, guest, programs},
    ticking_guest::can_run,
};

/// How long the browser may take, in seconds.
const TIMEOUT_S: &str = "600";

/// Returns the first program that the browser tests need and that is missing.
fn missing_program() -> Option<OsString> {
    let chromium = std::env::var_os("CHROMIUM").unwrap_or_else(|| "/usr/bin/chromium".into());
    let runs = |program: &OsString| Command::new(program).arg("--version").output().is_ok();
    [chromium, "node".into(), "npm".into()].into_iter().find(|program| !runs(program))
}

/// The browser's steps are in `web/test/real/`.
#[tokio::test(flavor = "multi_thread")]
async fn a_real_guest_is_used_in_the_dashboard() {
    if !can_run("the dashboard with a real guest") {
        return;
    }
    if let Some(program) = missing_program() {
        println!("SKIPPED the dashboard with a real guest: {} is missing", program.display());
        return;
    }
    let cluster = cluster_of(2, Hosts::Real).await;
    let output = Command::new("timeout")
        .args(["--kill-after=10", TIMEOUT_S])
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("../web/dev/run"))
        .arg("guests")
        .env("NOVACRON", programs().join("novacron"))
        .env("NOVACRON_ACCESS", cluster.access_file())
        .env("GUEST_DISK", &guest().disk)
        .output()
        .unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    println!("{text}");
    assert!(
        output.status.success(),
        "{}: {}",
        output.status,
        String::from_utf8_lossy(&output.stderr)
    );
}
