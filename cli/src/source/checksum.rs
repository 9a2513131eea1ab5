//! Parses published checksums: a bare one, a line, or a list that may be signed.

use std::fmt;

use sha2::Digest;

/// A file does not match its checksum.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct ChecksumMismatch(pub(crate) String);

/// The expected checksum of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Checksum {
    pub(crate) algorithm: Algorithm,
    hex: String,
}

/// The format that `--checksum` accepts.
impl fmt::Display for Checksum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let algorithm = match self.algorithm {
            Algorithm::Sha256 => "sha256",
            Algorithm::Sha512 => "sha512",
        };
        write!(f, "{algorithm}:{}", self.hex)
    }
}

/// The hash algorithms, the weaker one first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Algorithm {
    Sha256,
    Sha512,
}

impl Algorithm {
    pub(crate) const fn as_str(self) -> &'static str {
        match self {
            Algorithm::Sha256 => "SHA-256",
            Algorithm::Sha512 => "SHA-512",
        }
    }
}

impl Checksum {
    /// Infers the algorithm from the number of digits.
    fn from_hex(hex: &str) -> Result<Checksum, String> {
        let algorithm = match hex.len() {
            64 => Algorithm::Sha256,
            128 => Algorithm::Sha512,
            other => {
                return Err(format!("has {other} digits; a SHA-256 has 64 and a SHA-512 has 128"));
            }
        };
        Ok(Checksum { algorithm, hex: hex.to_ascii_lowercase() })
    }

    /// Finds a file's checksum in a text: a bare checksum, one with its algorithm in front, or lines in the GNU or BSD
    /// format of `sha256sum` and `sha512sum`.
    ///
    /// # Errors
    /// If there is none, or they conflict. The message is meant to follow the text's name.
    pub(crate) fn find_in(text: &str, file: &str) -> Result<Checksum, String> {
        let signed = text.split("-----BEGIN PGP SIGNATURE-----").next().unwrap_or_default();
        let lines: Vec<(&str, &str)> = signed.lines().filter_map(parse_line).collect();
        let named: Vec<_> = lines.iter().filter(|(_, name)| file_name(name) == file).collect();
        let candidates = match (named.as_slice(), lines.as_slice()) {
            (_, []) => return Err("has no checksum in it".to_owned()),
            // A single checksum applies even if it names another file.
            ([], [only]) => vec![only],
            ([], many) => {
                let names: Vec<_> = many.iter().take(3).map(|(_, name)| *name).collect();
                let (names, more) = (names.join(", "), if many.len() > 3 { " …" } else { "" });
                return Err(format!(
                    "has no checksum of {file}, only of {names}{more}; give the checksum itself"
                ));
            }
            (named, _) => named.to_vec(),
        };
        let sums: Vec<_> = candidates.into_iter().map(|(hex, _)| Checksum::from_hex(hex)).collect();
        let strongest = sums.iter().flatten().max_by_key(|sum| sum.algorithm);
        let Some(sum) = strongest else {
            return sums.into_iter().next().unwrap_or_else(|| Checksum::from_hex(""));
        };
        if sums.iter().flatten().any(|other| other.algorithm == sum.algorithm && other != sum) {
            return Err(format!("has several checksums of {file}; give the right one itself"));
        }
        Ok(sum.clone())
    }

    /// Compares it with the checksum of the hashed data.
    pub(crate) fn verify(&self, hashers: &Hashers) -> Result<(), String> {
        let found = match self.algorithm {
            Algorithm::Sha256 => hex::encode(hashers.sha256.clone().finalize()),
            Algorithm::Sha512 => hex::encode(hashers.sha512.clone().finalize()),
        };
        if found == self.hex {
            return Ok(());
        }
        Err(format!("has the {} {found}, not {}", self.algorithm.as_str(), self.hex))
    }
}

/// Parses a line into checksum and file name. The name may be empty.
fn parse_line(line: &str) -> Option<(&str, &str)> {
    let line = line.trim();
    let is_sum = |text: &str| text.len() >= 32 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    if let Some((before, hex)) = line.rsplit_once(") = ") {
        return before.split_once(" (").map(|(_, name)| (hex, name)).filter(|(hex, _)| is_sum(hex));
    }
    let (first, name) = line.split_once([' ', '\t']).unwrap_or((line, ""));
    let hex = first.rsplit_once(':').map_or(first, |(_, hex)| hex);
    is_sum(hex).then(|| (hex, name.trim_start().trim_start_matches('*')))
}

/// Returns the file name in a path or URL.
pub(crate) fn file_name(path: &str) -> &str {
    let path =
        if path.contains("://") { path.split(['?', '#']).next().unwrap_or(path) } else { path };
    path.rsplit('/').next().unwrap_or(path)
}

/// Computes the checksums and size of a stream.
#[derive(Clone, Default)]
pub(crate) struct Hashers {
    sha256: sha2::Sha256,
    /// Updated only if `wants_sha512` is set.
    sha512: sha2::Sha512,
    pub(crate) wants_sha512: bool,
    pub(crate) size_bytes: u64,
}

impl Hashers {
    pub(crate) fn update(&mut self, chunk: &[u8]) {
        self.sha256.update(chunk);
        if self.wants_sha512 {
            self.sha512.update(chunk);
        }
        self.size_bytes += chunk.len() as u64;
    }

    pub(crate) fn sha256(&self) -> String {
        hex::encode(self.sha256.clone().finalize())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn checksums_are_found_in_each_published_format() {
        let (a, b, long) = ("a1".repeat(32), "b2".repeat(32), "c3".repeat(64));
        let table = [
            // A checksum that is bare, has its algorithm, is in a line, or is for a renamed file.
            (a.clone(), Ok(&a)),
            (a.to_uppercase(), Ok(&a)),
            (format!("sha256:{a}"), Ok(&a)),
            (format!("sha512:{long}\n"), Ok(&long)),
            (format!("{a}  disk.qcow2"), Ok(&a)),
            (format!("{a}  ./images/other.qcow2\n"), Ok(&a)),
            // Debian's SHA512SUMS and Ubuntu's SHA256SUMS.
            (format!("{}  disk.raw\n{long}  disk.qcow2\n", "d4".repeat(64)), Ok(&long)),
            (format!("{b} *disk.img\r\n{a} *disk.qcow2\r\n"), Ok(&a)),
            // Rocky's CHECKSUM, and Fedora's, which is signed.
            (format!("# disk.qcow2: 12 bytes\nSHA256 (disk.qcow2) = {a}\n"), Ok(&a)),
            (
                format!(
                    "-----BEGIN PGP SIGNED MESSAGE-----\nHash: SHA256\n\n# other.qcow2: 5 bytes\nSHA256 \
                     (other.qcow2) = {b}\n# disk.qcow2: 12 bytes\nSHA256 (disk.qcow2) = {a}\n-----BEGIN PGP \
                     SIGNATURE-----\n\n{b}\n-----END PGP SIGNATURE-----\n"
                ),
                Ok(&a),
            ),
            (format!("SHA256 (disk.qcow2) = {a}\nSHA512 (disk.qcow2) = {long}\n"), Ok(&long)),
            (format!("{a}  x/disk.qcow2\n{b}  y/disk.qcow2\n"), Err("several checksums")),
            (format!("{a}  one\n{b}  two\n"), Err("no checksum of disk.qcow2, only of one, two")),
            ("e5".repeat(20), Err("has 40 digits")),
            (format!("{}  disk.qcow2", "e5".repeat(16)), Err("has 32 digits")),
            (a[1..].to_owned(), Err("has 63 digits")),
            ("SHA256SUMS".to_owned(), Err("no checksum in it")),
            ("<html>404</html>".to_owned(), Err("no checksum in it")),
        ];
        for (text, expected) in table {
            match (Checksum::find_in(&text, "disk.qcow2"), expected) {
                (Err(found), Err(expected)) => assert!(found.contains(expected), "{text}: {found}"),
                (found, expected) => {
                    let found = found.map(|sum| sum.hex);
                    assert_eq!(found, expected.cloned().map_err(str::to_owned), "{text}");
                }
            }
        }
    }

    #[test]
    fn file_name_is_the_last_path_segment() {
        let table = [
            ("disk.qcow2", "disk.qcow2"),
            ("./a/disk.qcow2", "disk.qcow2"),
            ("https://host/a/disk.qcow2?token=a/b#c", "disk.qcow2"),
        ];
        for (path, expected) in table {
            assert_eq!(file_name(path), expected);
        }
    }
}
