//! Reads user data, and checks that cloud-init will accept it.

use std::{io::Read, path::Path};

use anyhow::{Context, Result};

use crate::{
    exit::Exit,
    manifest::{LineError, document_starts, find_unusual_space},
    text::{decode, read_file},
};

/// The prefixes that every version of cloud-init recognizes. It ignores anything else, except MIME messages.
const KNOWN_PREFIXES: &[&str] =
    &["#cloud-config", "#!", "#include", "#cloud-boothook", "#part-handler", "## template: jinja"];

/// Reads a file. Text becomes UTF-8 without a byte-order mark, which would hide the first line from cloud-init.
fn read(path: &Path) -> Result<Vec<u8>> {
    let data = read_file(path).with_context(|| format!("cannot read {}", path.display()))?;
    Ok(decode(&data).map_or(data, String::into_bytes))
}

/// Reads and checks user data, and prints any warning. Returns it as text or, if it is none, as bytes.
pub(crate) fn read_and_check(path: &Path) -> Result<(String, Vec<u8>)> {
    let data = read(path)?;
    report(path, check(&data))?;
    Ok(match String::from_utf8(data) {
        Ok(text) => (text, Vec::new()),
        Err(no_text) => (String::new(), no_text.into_bytes()),
    })
}

/// Prints the warning of a file's check, or returns its error.
pub(super) fn report(path: &Path, checked: Result<Option<String>, LineError>) -> Result<(), Exit> {
    let path = path.display();
    if let Some(warning) = checked.map_err(|error| Exit::Usage(format!("{path}, {error}")))? {
        eprintln!("warning: {path}: {warning}");
    }
    Ok(())
}

/// Checks that a text is at most one valid YAML document.
pub(super) fn check_yaml(text: &str) -> Result<(), LineError> {
    // YAML's own errors about an unusual space are misleading.
    let starts = document_starts(text).map_err(|error| {
        find_unusual_space(text).filter(|space| space.line <= error.line).unwrap_or(error)
    })?;
    let text = "a second document begins here, but cloud-init reads only one; merge them";
    starts.get(1).map_or(Ok(()), |line| Err(LineError { line: *line, text: text.to_owned() }))
}

/// Returns a warning if cloud-init would ignore the data.
///
/// # Errors
/// If the data begins with `#cloud-config` but is not a single valid YAML document.
pub(crate) fn check(data: &[u8]) -> Result<Option<String>, LineError> {
    if data.starts_with(b"\x1f\x8b") {
        return Ok(check_gzip(data));
    }
    let Ok(text) = std::str::from_utf8(data) else {
        return Ok(Some("cloud-init ignores it: it is neither text nor packed by gzip".to_owned()));
    };
    if text.split_whitespace().next() != Some("#cloud-config") {
        return Ok(check_prefix(text));
    }
    check_yaml(text)?;
    // Only a warning: in a script or a file's content the space may be meant.
    Ok(check_prefix(text).or_else(|| find_unusual_space(text).map(|space| space.to_string())))
}

fn check_gzip(data: &[u8]) -> Option<String> {
    /// Only the start is checked.
    const BYTES: u64 = 4096;
    let mut text = Vec::new();
    match flate2::read::MultiGzDecoder::new(data).take(BYTES).read_to_end(&mut text) {
        Ok(_) => check_prefix(&String::from_utf8_lossy(&text)),
        Err(error) => Some(format!("it cannot be unpacked ({error}); pack it again")),
    }
}

fn check_prefix(text: &str) -> Option<String> {
    let is_mime = || {
        let start: Vec<u8> = text.bytes().take(4096).collect();
        String::from_utf8_lossy(&start).to_lowercase().contains("mime-version:")
    };
    if text.trim().is_empty()
        || KNOWN_PREFIXES.iter().any(|known| text.starts_with(known))
        || is_mime()
    {
        return None;
    }
    let first = text.lines().find(|line| !line.trim().is_empty()).unwrap_or_default();

    // Warnings end up in the logs of CI systems, and any line but a comment may have a password after its first word.
    let is_comment = first.trim_start().starts_with('#');
    let first_word = first.trim_start().split([' ', '\t', ':', '=']).next().unwrap_or_default();
    let first: String = if is_comment { first } else { first_word }.chars().take(40).collect();

    let remedy = if text.lines().any(|line| line.starts_with("#cloud-config")) {
        "remove everything before the line `#cloud-config`"
    } else {
        "put `#cloud-config` on the first line, or `#!/bin/sh` if it is a script"
    };
    Some(format!("cloud-init ignores it, since it begins with {first:?}; {remedy}"))
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    #[test]
    fn data_that_cloud_init_ignores_gets_a_warning() {
        let gzip = |text: &str| {
            let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
            gzip.write_all(text.as_bytes()).unwrap();
            gzip.finish().unwrap()
        };
        let mime = "Content-Type: multipart/mixed; boundary=\"b\"\nMIME-Version: 1.0\n\n--b--\n";
        // User data, and a word of the warning or the error; empty for neither.
        let table: [(&[u8], &str); 19] = [
            (b"", ""),
            (b"#cloud-config\npackages: [nginx]\n", ""),
            (b"#cloud-config\r\n---\r\na: 1\r\na: 2\r\n", ""),
            (b"#cloud-config-archive\n- a\n", ""),
            (b"#!/bin/sh\necho [\n", ""),
            (b"#include\nhttps://example.org/a\n", ""),
            (b"## template: jinja\n#cloud-config\na: {{ b }}\n", ""),
            (mime.as_bytes(), ""),
            (&gzip("#cloud-config\n"), ""),
            (&gzip("packages: []\n"), "ignores it"),
            (b"\x1f\x8b\x08", "pack it again"),
            (b"packages: [nginx]\n", "put `#cloud-config` on the first line"),
            (b"# cloud-config\npackages: [nginx]\n", "put `#cloud-config` on the first line"),
            (b"---\n#cloud-config\na: 1\n", "begins with \"---\"; remove everything before"),
            (b"\n#cloud-config\na: 1\n", "remove everything before"),
            (b"\x00\xff", "neither text nor"),
            (b"#cloud-config\na: 1\nb:\xc2\xa02\nc: 3\n", "line 3: there is a no-break space"),
            (b"#cloud-config\na: 1\nb: [1\nc: 2\n", "line "),
            (b"#cloud-config\na: 1\n---\nb: 1\n", "line 3: a second document"),
        ];
        for (data, word) in table {
            let found = match check(data) {
                Ok(warning) => warning.unwrap_or_default(),
                Err(error) => error.to_string(),
            };
            let text = String::from_utf8_lossy(data);
            assert!(found.contains(word) && found.is_empty() == word.is_empty(), "{text}: {found}");
        }
    }

    #[test]
    fn byte_order_mark_is_dropped() {
        let file = tempfile::NamedTempFile::new().unwrap();
        for (data, expected) in [
            (&b"\xef\xbb\xbf#!/bin/sh\n"[..], &b"#!/bin/sh\n"[..]),
            (b"\xff\xfe#\0!\0", b"#!"),
            (b"\x1f\x8b\xff", b"\x1f\x8b\xff"),
        ] {
            std::fs::write(file.path(), data).unwrap();
            assert_eq!(read(file.path()).unwrap(), expected);
        }
    }
}
