//! Finds the project's files, for tests that read them.
#![allow(clippy::unwrap_used, reason = "a panic fails the test")]

use std::path::{Path, PathBuf};

/// The root of the checkout.
pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).unwrap()
}

/// The files with this extension in a folder and below it, in order.
pub fn files_in(folder: &Path, extension: &str) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let files =
        entries.flat_map(|it| if it.is_dir() { files_in(&it, extension) } else { vec![it] });
    let mut files: Vec<_> =
        files.filter(|it| it.extension().is_some_and(|it| it == extension)).collect();
    files.sort();
    files
}

/// The pages of the manual.
pub fn pages() -> Vec<PathBuf> {
    let mut pages = files_in(&root().join("docs"), "md");
    pages.retain(|page| !page.parent().unwrap().ends_with("adr"));
    pages
}
