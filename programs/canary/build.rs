//! Compiles this crate a second time, as the guest. Cargo cannot: a program without an operating system needs other
//! settings for panics than the rest of the workspace. The usual target will do, since the guest uses only `core`.
#![allow(clippy::print_stdout, reason = "cargo reads a build script's output")]

use std::{env, error::Error, fs, path::PathBuf, process::Command};

const TARGET: &str = "x86_64-unknown-linux-gnu";

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rustc-check-cfg=cfg(is_guest)");
    println!("cargo::rerun-if-changed=src");
    let program = PathBuf::from(env::var("OUT_DIR")?).join("canary.bin");

    // Another toolchain lacks `core` for the guest.
    if env::var("TARGET")? != TARGET {
        return Ok(fs::write(program, [])?);
    }

    let mut rustc = Command::new(env::var("RUSTC")?);
    rustc.args(["src/lib.rs", "--edition=2024", "--crate-type=bin", "--cfg=is_guest"]);
    rustc.args(["--target", TARGET, "-Cpanic=abort", "-Copt-level=s", "-Clto"]);
    rustc.args(["-Crelocation-model=static", "-Clink-args=-static -nostdlib -nostartfiles"]);
    rustc.arg("-Clink-arg=-Wl,--oformat=binary,--build-id=none,-T,src/guest/layout.ld");

    if !rustc.arg("-o").arg(program).status()?.success() {
        return Err("cannot compile the guest".into());
    }
    Ok(())
}
