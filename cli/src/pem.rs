//! Reads certificates and keys in the forms in which CAs, Windows and `cat` produce them.

use std::{io, path::Path};

use base64::{Engine, engine::general_purpose::STANDARD};
use rustls::pki_types::{PrivateKeyDer, pem::PemObject};

use crate::text::{decode, read_file};

const BEGIN: &str = "-----BEGIN ";
/// The first byte of every binary certificate, key or container.
const SEQUENCE: u8 = 0x30;

const PKCS12: &str = "it is a PKCS #12 file (.pfx, .p12); convert it with `openssl pkcs12 -in FILE -noenc -out both.pem`, \
    and name the result as certificate and as key";
const PKCS7_DER: &str = "it is a PKCS #7 file (.p7b); convert it with `openssl pkcs7 -inform der -in FILE -print_certs -out chain.pem`";
const PKCS7_PEM: &str = "it is a PKCS #7 file (.p7b); convert it with `openssl pkcs7 -in FILE -print_certs -out chain.pem`";
const ENCRYPTED: &str =
    "the key has a password; remove that with `openssl pkey -in FILE -out key.pem`";

enum Contents {
    Pem(String),
    Der(Vec<u8>),
}

/// Reads a file of certificates, PEM or DER, and returns it as PEM.
///
/// # Errors
/// If it cannot be read, or is a container that must be converted first.
pub fn read_certificates(path: &Path) -> io::Result<String> {
    let der = match read(path)? {
        Contents::Pem(text) => return Ok(text),
        Contents::Der(der) => der,
    };

    // 48 bytes fill a line of 64 characters.
    let lines: Vec<String> = der.chunks(48).map(|chunk| STANDARD.encode(chunk)).collect();
    Ok(format!("{BEGIN}CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", lines.join("\n")))
}

/// Reads the first private key of a file, PEM or DER.
///
/// # Errors
/// If it cannot be read, or has no unencrypted key.
pub fn read_private_key(path: &Path) -> io::Result<PrivateKeyDer<'static>> {
    let key = match read(path)? {
        Contents::Pem(text) => match PrivateKeyDer::from_pem_slice(text.as_bytes()) {
            Err(_) if text.contains("ENCRYPTED") => return Err(io::Error::other(ENCRYPTED)),
            key => key.ok(),
        },
        Contents::Der(der) => PrivateKeyDer::try_from(der).ok(),
    };
    key.ok_or_else(|| io::Error::other("it has no unencrypted private key in PEM or DER"))
}

fn read(path: &Path) -> io::Result<Contents> {
    let bytes = read_file(path)?;
    let text = decode(&bytes);

    // PEM may begin with a `0`, which is also the first byte of DER.
    let is_pem = text.as_ref().is_ok_and(|text| text.contains(BEGIN));
    if !is_pem && let Some(contents) = sequence_contents(&bytes) {
        // PKCS #12 begins with its version, 3, and PKCS #7 with an object identifier.
        return match contents {
            [0x02, 0x01, 0x03, ..] => Err(io::Error::other(PKCS12)),
            [0x06, ..] => Err(io::Error::other(PKCS7_DER)),
            _ => Ok(Contents::Der(bytes)),
        };
    }

    let text = text?;
    if text.contains("-----BEGIN PKCS7") {
        return Err(io::Error::other(PKCS7_PEM));
    }
    Ok(Contents::Pem(clean(&text)))
}

/// Returns the bytes after the tag and the length of an ASN.1 sequence.
fn sequence_contents(bytes: &[u8]) -> Option<&[u8]> {
    let [SEQUENCE, length, rest @ ..] = bytes else { return None };
    rest.get(usize::from(length.saturating_sub(0x80))..)
}

/// Returns PEM without indentation, with each marker on a line of its own.
fn clean(text: &str) -> String {
    let text = text.replace(BEGIN, &format!("\n{BEGIN}"));
    let lines = text.split(['\r', '\n']).map(str::trim).filter(|line| !line.is_empty());
    lines.flat_map(|line| [line, "\n"]).collect()
}
