//! Decodes users' text files, whichever editor saved them.

use std::{
    fs::File,
    io::{self, Read},
    path::Path,
};

use anyhow::Context;
use encoding_rs::UTF_8;

/// The largest file that is read into memory, MiB.
const FILE_MIB_MAX: u64 = 64;

/// Reads to the end. Fails before a wrong file, such as a disk, has filled the memory.
pub(crate) fn read_limited(source: impl Read) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if source.take((FILE_MIB_MAX << 20) + 1).read_to_end(&mut bytes)? as u64 > FILE_MIB_MAX << 20 {
        return Err(io::Error::other(format!(
            "it is larger than {FILE_MIB_MAX} MiB; check that it is the right file"
        )));
    }
    Ok(bytes)
}

/// Like [`read_limited`], for a file.
pub(crate) fn read_file(path: &Path) -> io::Result<Vec<u8>> {
    read_limited(File::open(path)?)
}

/// Reads a text file. Also accepts UTF-16 and byte-order marks, which Notepad and PowerShell write.
///
/// # Errors
/// If the file cannot be read or is not text.
pub fn read_text(path: &Path) -> io::Result<String> {
    decode(&read_file(path)?)
}

/// Like [`read_text`], for standard input.
pub(crate) fn read_standard_input() -> anyhow::Result<String> {
    let text = read_limited(io::stdin()).and_then(|bytes| decode(&bytes));
    text.context("cannot read standard input")
}

/// Reads a secret from a file or standard input. It is never an argument, since all local users can read those.
pub(crate) fn read_secret(file: Option<&Path>) -> anyhow::Result<Option<String>> {
    let Some(path) = file else { return Ok(None) };
    let text = if path.as_os_str() == "-" {
        read_standard_input()?
    } else {
        read_text(path).with_context(|| format!("cannot read {}", path.display()))?
    };
    Ok(Some(text.trim().to_owned()))
}

/// Decodes UTF-8, or the encoding that a byte-order mark names, and drops that mark.
pub(crate) fn decode(bytes: &[u8]) -> io::Result<String> {
    let (text, _, has_errors) = UTF_8.decode(bytes);
    if has_errors {
        let problem = "the file is not UTF-8 text; save it as UTF-8";
        return Err(io::Error::new(io::ErrorKind::InvalidData, problem));
    }
    Ok(text.into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn utf16_and_byte_order_marks_are_decoded() {
        let utf16 = |unit: fn(u16) -> [u8; 2]| {
            let text = "\u{feff}kind: vm\r\n# ü 😀";
            text.encode_utf16().flat_map(unit).collect::<Vec<u8>>()
        };
        let table: [(&[u8], Option<&str>); 7] = [
            (b"kind: vm", Some("kind: vm")),
            (b"\xef\xbb\xbfkind: vm", Some("kind: vm")),
            (&utf16(u16::to_le_bytes), Some("kind: vm\r\n# ü 😀")),
            (&utf16(u16::to_be_bytes), Some("kind: vm\r\n# ü 😀")),
            (b"", Some("")),
            (b"caf\xe9", None),
            (b"\xff\xfea", None),
        ];
        for (bytes, text) in table {
            assert_eq!(decode(bytes).ok().as_deref(), text, "{bytes:?}");
        }
    }
}
