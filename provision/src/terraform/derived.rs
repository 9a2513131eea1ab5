//! Distinguishes an edit of user data from a new value that they only quote, such as another VM's address.
//!
//! Terraform sends a value without its expression, so the words that differ are the only evidence.

use std::{
    collections::{BTreeMap, BTreeSet},
    io::Read,
    net::IpAddr,
};

use base64::{Engine, engine::general_purpose::STANDARD};
use flate2::read::GzDecoder;
use md5::{Digest, Md5};
use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, SHA256, SHA512, digest};

const UNPACKED_BYTES_MAX: u64 = 16 << 20;
/// The shortest Base64 that is decoded. Shorter runs of its characters are mostly plain words.
const BASE64_CHARS_MIN: usize = 12;
/// The shortest start of a digest that counts as one.
const DIGEST_CHARS_MIN: usize = 6;
/// The characters that join words to a name or an address.
const JOINERS: [char; 3] = [':', '-', '.'];
/// The characters of YAML's quotes and flow style.
const YAML_PUNCTUATION: &str = "\"'[]{},";
/// The tokens that begin an item, a block of text or a document in YAML.
const YAML_MARKERS: [&str; 4] = ["-", "|", "|-", "---"];

/// The evidence that the user has edited a text.
pub(super) enum Evidence {
    /// The spelling, the order of words, or quoted values explain the difference.
    Missing,
    /// They do not explain it.
    Edit {
        /// The words that are neither quoted nor in the old text.
        new_words: BTreeSet<String>,
        /// Whether there is such a word, and no changed line has a quoted value.
        is_strong: bool,
        /// Whether the text has lost terms, and gained none.
        is_removal: bool,
    },
}

/// Compares two texts, which may have any of the `quoted` values or their digests.
///
/// A renamed object has its old name in the cluster until the apply, and its new one afterwards. So one known side of a
/// difference explains it.
pub(super) fn evidence(old: &[u8], new: &[u8], quoted: &BTreeSet<String>) -> Evidence {
    let old = readable(old);
    let new = readable(new);
    if tokens(&old) == tokens(&new) || is_reordered(&old, &new) {
        return Evidence::Missing;
    }

    let values = quoted | &renewed_bearers(&old, &new);
    let old = folded(&old);
    let new = folded(&new);
    let quoted = Quoted::new(values, &old, &new);

    let old_words = words(&old);
    let is_new = |word: &&str| !old_words.contains(word) && !quoted.has_word(word);
    let new_words: BTreeSet<_> = words(&new).into_iter().filter(is_new).collect();

    let mut changed_lines = surplus(old.lines(), new.lines());
    changed_lines.extend(surplus(new.lines(), old.lines()));
    let is_near_quote = changed_lines.into_iter().any(|line| quoted.is_in(line));

    let removed = surplus(terms(&old), terms(&new));
    let added: BTreeSet<_> =
        terms(&new).filter(|term| !words(term).is_disjoint(&new_words)).collect();
    let is_renamed = |new: &&str| removed.iter().any(|old| quoted.is_renamed(old, new));
    if is_near_quote && added.len() <= removed.len() && added.iter().all(is_renamed) {
        return Evidence::Missing;
    }

    Evidence::Edit {
        is_strong: !is_near_quote && !new_words.is_empty(),
        is_removal: !removed.is_empty() && surplus(terms(&new), terms(&old)).is_empty(),
        new_words: new_words.into_iter().map(str::to_owned).collect(),
    }
}

/// Whether two texts differ only in white space or, in a cloud-config, in the style of YAML.
pub(super) fn is_respelled(old: &[u8], new: &[u8]) -> bool {
    tokens(&readable(old)) == tokens(&readable(new))
}

/// Splits a text at white space. A cloud-config also loses the punctuation of YAML.
fn tokens(text: &str) -> Vec<&str> {
    if !text.trim_start().starts_with("#cloud-config") {
        return text.split_whitespace().collect();
    }

    let parts = text.split(|char: char| char.is_whitespace() || YAML_PUNCTUATION.contains(char));
    let parts = parts.map(|part| part.trim_end_matches(':'));
    parts.filter(|part| !part.is_empty() && !YAML_MARKERS.contains(part)).collect()
}

/// Returns the words of a name as [`evidence`] reports them.
pub(super) fn words_of(name: &str) -> BTreeSet<String> {
    words(&folded(name)).into_iter().map(str::to_owned).collect()
}

/// The values that two texts may quote.
struct Quoted {
    values: BTreeSet<String>,
    /// Those that one of the texts has, [`folded`].
    present: BTreeSet<String>,
    /// The words of these.
    words: BTreeSet<String>,
}

impl Quoted {
    fn new(values: BTreeSet<String>, old: &str, new: &str) -> Quoted {
        let mut present: BTreeSet<_> = values.iter().map(|value| folded(value)).collect();
        present.retain(|value| !value.is_empty() && (old.contains(value) || new.contains(value)));

        let words = present.iter().flat_map(|value| words_of(value)).collect();
        Quoted { values, present, words }
    }

    fn has_word(&self, word: &str) -> bool {
        self.words.contains(word) || is_digest_of_any(word, &self.values)
    }

    fn is_in(&self, line: &str) -> bool {
        // An empty map or list has no words.
        let is_empty_value = |value: &str| self.present.contains(value) && line.contains(value);
        words(line).into_iter().any(|word| self.has_word(word))
            || ["{}", "[]"].into_iter().any(is_empty_value)
    }

    /// Whether the term `new` is `old` with something else in place of a quoted value or its digest.
    fn is_renamed(&self, old: &str, new: &str) -> bool {
        let digests = words(old).into_iter().filter(|word| is_digest_of_any(word, &self.values));
        let mut parts = self.present.iter().map(String::as_str).chain(digests);

        parts.any(|part| {
            old.match_indices(part).any(|(start, _)| {
                let before = &old[..start];
                let after = &old[start + part.len()..];
                let is_whole = !before.ends_with(char::is_alphanumeric)
                    && !after.starts_with(char::is_alphanumeric);
                is_whole && new.starts_with(before) && new.ends_with(after)
            })
        })
    }
}

/// Returns a text without the differences that `upper` or `replace` make to a name.
fn folded(text: &str) -> String {
    text.to_lowercase().replace('_', "-")
}

/// Splits a text into terms: words with their [`JOINERS`], such as `db-2.shop.internal:5432`.
fn terms(text: &str) -> impl Iterator<Item = &str> {
    let is_separator = |char: char| !char.is_alphanumeric() && !JOINERS.contains(&char);
    text.split(is_separator).map(|term| term.trim_matches(JOINERS)).filter(|term| !term.is_empty())
}

/// Returns the items that `first` has more often than `second`.
fn surplus<'a>(
    first: impl Iterator<Item = &'a str>,
    second: impl Iterator<Item = &'a str>,
) -> BTreeSet<&'a str> {
    let mut counts = BTreeMap::<_, i64>::new();
    for item in first {
        *counts.entry(item).or_default() += 1;
    }
    for item in second {
        *counts.entry(item).or_default() -= 1;
    }
    counts.into_iter().filter(|(_, count)| *count > 0).map(|(item, _)| item).collect()
}

/// Whether two texts have the same terms in another order, as after a new key in `for_each`.
fn is_reordered(old: &str, new: &str) -> bool {
    terms(old).ne(terms(new))
        && surplus(terms(old), terms(new)).is_empty()
        && surplus(terms(new), terms(old)).is_empty()
}

/// Returns the bearers in `new` if `old` has some too. A credential expires, and another run or state may renew it.
fn renewed_bearers(old: &str, new: &str) -> BTreeSet<String> {
    let bearers = |text: &str| -> BTreeSet<String> {
        let parts = text.split(|char: char| !char.is_ascii_alphanumeric() && !"._-".contains(char));
        parts.filter(|part| part.starts_with("nct.")).map(str::to_owned).collect()
    };
    if bearers(old).is_empty() { BTreeSet::new() } else { bearers(new) }
}

/// Whether the word is a digest that Terraform's functions make of one of the values, or its start.
fn is_digest_of_any(word: &str, values: &BTreeSet<String>) -> bool {
    let matches = |bytes: &[u8]| hex::encode(bytes).starts_with(word);
    let is_source = |value: &String| {
        let mut algorithms = [&SHA1_FOR_LEGACY_USE_ONLY, &SHA256, &SHA512].into_iter();
        matches(Md5::digest(value.as_bytes()).as_slice())
            || algorithms.any(|algorithm| matches(digest(algorithm, value.as_bytes()).as_ref()))
    };
    word.len() >= DIGEST_CHARS_MIN && is_hex(word) && values.iter().any(is_source)
}

fn is_hex(word: &str) -> bool {
    word.chars().all(|char| char.is_ascii_hexdigit())
}

/// Returns data as text, without gzip and Base64.
fn readable(data: &[u8]) -> String {
    let is_separator = |char: char| !char.is_ascii_alphanumeric() && !"+/".contains(char);
    let mut text = String::new();

    for part in String::from_utf8_lossy(&unpacked(data)).split_inclusive(is_separator) {
        let (run, separator) = part.split_at(part.trim_end_matches(is_separator).len());
        text += decoded(run, separator).as_deref().unwrap_or(run);
        text += separator;
    }
    text
}

fn unpacked(data: &[u8]) -> Vec<u8> {
    let mut plain = Vec::new();
    let read = GzDecoder::new(data).take(UNPACKED_BYTES_MAX).read_to_end(&mut plain);
    if read.is_ok() { plain } else { data.to_vec() }
}

/// Decodes Base64 that has a text, or a SHA-256 or SHA-512 digest. A digest becomes hexadecimal.
fn decoded(run: &str, separator: &str) -> Option<String> {
    if run.len() < BASE64_CHARS_MIN {
        return None;
    }

    let width = run.len().next_multiple_of(4);
    let bytes = STANDARD.decode(format!("{run:=<width$}")).ok()?;
    String::from_utf8(unpacked(&bytes)).ok().or_else(|| {
        let is_digest = separator == "=" && [32, 64].contains(&bytes.len());
        is_digest.then(|| hex::encode(&bytes))
    })
}

/// Splits a text into words. An address stays whole.
fn words(text: &str) -> BTreeSet<&str> {
    let mut words: BTreeSet<_> = terms(text).collect();

    for joiner in JOINERS {
        let trimmed = words.into_iter().map(|word| word.trim_matches(JOINERS));
        let (whole, joined): (Vec<_>, Vec<_>) = trimmed.partition(|word| is_address(word));
        words = joined.into_iter().flat_map(|word| word.split(joiner)).chain(whole).collect();
    }
    words.remove("");
    words
}

/// Whether a word is an IP or MAC address.
fn is_address(word: &str) -> bool {
    word.parse::<IpAddr>().is_ok() || (word.split(':').count() == 6 && word.split(':').all(is_hex))
}
