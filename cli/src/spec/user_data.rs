//! Reads a file with user data. The cluster checks it.

use std::path::Path;

use anyhow::{Context, Result};

use crate::text::{decode, read_file};

/// Returns user data as text or, if it is none, as bytes. Text becomes UTF-8 without a byte-order mark, which would hide
/// the first line from cloud-init.
pub(crate) fn read(path: &Path) -> Result<(String, Vec<u8>)> {
    let data = read_file(path).with_context(|| format!("cannot read {}", path.display()))?;
    Ok(match decode(&data) {
        Ok(text) => (text, Vec::new()),
        Err(_) => (String::new(), data),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn byte_order_mark_is_dropped() {
        let file = tempfile::NamedTempFile::new().unwrap();
        for (data, expected) in [
            (&b"\xef\xbb\xbf#!/bin/sh\n"[..], &b"#!/bin/sh\n"[..]),
            (b"\xff\xfe#\0!\0", b"#!"),
            (b"\x1f\x8b\xff", b"\x1f\x8b\xff"),
        ] {
            std::fs::write(file.path(), data).unwrap();
            let (text, bytes) = read(file.path()).unwrap();
            assert_eq!([text.into_bytes(), bytes].concat(), expected);
        }
    }
}
