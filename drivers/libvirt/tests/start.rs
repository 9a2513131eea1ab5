//! The driver exits at once with a clear message if its options are wrong.
#![allow(clippy::unwrap_used, reason = "a panic fails the test")]

use std::process::Command;

#[test]
fn invalid_options_fail_at_startup() {
    let state = tempfile::tempdir().unwrap();
    for (option, value, expected) in [
        ("--virt-type", "xen", "[possible values: kvm, qemu]"),
        ("--pool", "fast", "--pool"),
        ("--uri", "nowhere:///system", "libvirt does not answer"),
    ] {
        let mut driver = Command::new(env!("CARGO_BIN_EXE_novacron-driver-libvirt"));
        driver.arg("--state").arg(state.path()).arg("--socket").arg(state.path().join("socket"));
        let output = driver.args([option, value]).output().unwrap();
        let text =
            [output.stdout, output.stderr].map(|text| String::from_utf8(text).unwrap()).concat();
        assert!(!output.status.success(), "{option} {value}");
        assert!(text.contains(expected), "{option} {value}: {text}");
    }
}
