//! Exports the sources of `domain` in the previous release.

use std::{env, fs, io, path::PathBuf, process::Command};

fn main() -> io::Result<()> {
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets OUT_DIR")).join("release");
    println!("cargo::rerun-if-changed=../../../scripts/release-source");
    if out.exists() {
        fs::remove_dir_all(&out)?;
    }
    let root = out.join("domain/src/lib.rs");
    let mut export = Command::new("../../../scripts/release-source");
    if export.arg("previous").arg(&out).arg("domain/src").status()?.success() {
        // `include!` takes no inner doc comments.
        fs::write(&root, fs::read_to_string(&root)?.replace("//!", "//"))
    } else {
        // A shallow clone or a source archive does not have the release.
        fs::create_dir_all(out.join("domain/src"))?;
        fs::write(root, "")
    }
}
