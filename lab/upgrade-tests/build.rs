//! Turns the sources of `domain` in a future release into a module of the test program.

use std::{
    env, fs, io,
    path::{Path, PathBuf},
    process::Command,
};

fn main() -> io::Result<()> {
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets OUT_DIR"));
    println!("cargo::rerun-if-changed=../../domain/src");
    println!("cargo::rerun-if-changed=../../scripts/release-source");
    println!("cargo::rustc-check-cfg=cfg(has_previous)");
    let next = out.join("next");
    if next.exists() {
        fs::remove_dir_all(&next)?;
    }
    assert!(export("next", &next, "domain/src")?, "scripts/release-source has failed");
    // A shallow clone or a source archive does not have the previous release.
    if export("previous", &out.join("previous"), "Cargo.toml")? {
        println!("cargo::rustc-cfg=has_previous");
    }
    into_module(&next.join("domain/src"), "next")
}

/// Writes a path of a release to a directory. Returns whether the release was found.
fn export(release: &str, directory: &Path, path: &str) -> io::Result<bool> {
    let mut script = Command::new("../../scripts/release-source");
    Ok(script.arg(release).arg(directory).arg(path).status()?.success())
}

/// Rewrites a crate's files so that they compile as the module `name`.
fn into_module(directory: &Path, name: &str) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        if path.is_dir() {
            into_module(&path, name)?;
            continue;
        }
        let text = fs::read_to_string(&path)?
            .replace("crate::", &format!("crate::{name}::"))
            // `include!` takes no inner doc comments.
            .replace("//!", "//");
        fs::write(path, text)?;
    }
    Ok(())
}
