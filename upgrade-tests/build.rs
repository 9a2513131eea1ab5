//! Turns the sources of `domain` in the previous release and in a future one into modules of the test program.

use std::{
    env, fs, io,
    path::{Path, PathBuf},
    process::Command,
};

fn main() -> io::Result<()> {
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets OUT_DIR"));
    println!("cargo::rerun-if-changed=../domain/src");
    println!("cargo::rerun-if-changed=../scripts/release-source");
    println!("cargo::rustc-check-cfg=cfg(has_previous)");
    assert!(export("next", &out)?, "scripts/release-source has failed");
    // A shallow clone or a source archive does not have the previous release.
    if export("previous", &out)? {
        println!("cargo::rustc-cfg=has_previous");
    }
    Ok(())
}

/// Writes the module of a release to `out/RELEASE/domain/src`. Returns whether its sources were found.
fn export(release: &str, out: &Path) -> io::Result<bool> {
    let directory = out.join(release);
    if directory.exists() {
        fs::remove_dir_all(&directory)?;
    }
    let mut script = Command::new("../scripts/release-source");
    if !script.arg(release).arg(&directory).arg("domain/src").status()?.success() {
        return Ok(false);
    }
    into_module(&directory.join("domain/src"), release)?;
    Ok(true)
}

/// Rewrites a crate's files so that they compile as the module `name`, without their tests.
fn into_module(directory: &Path, name: &str) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        if path.is_dir() {
            into_module(&path, name)?;
            continue;
        }
        let text = fs::read_to_string(&path)?
            .replace("crate::", &format!("crate::{name}::"))
            .replace("#[cfg(test)]", "#[cfg(any())]")
            // `include!` takes no inner doc comments.
            .replace("//!", "//");
        fs::write(path, text)?;
    }
    Ok(())
}
