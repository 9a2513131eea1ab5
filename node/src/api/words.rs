//! Case-insensitive text search.

use domain::rejected::Rejected;
use proto::convert::invalid;

/// Lower-case search terms, all of which must match.
#[derive(Debug, Default)]
pub(super) struct Words(Vec<String>);

impl Words {
    pub(super) fn read(field: &str, text: &str) -> Result<Words, Rejected> {
        const WORDS_MAX: usize = 16;
        const BYTES_MAX: usize = 256;
        let words: Vec<String> = text.split_whitespace().map(str::to_lowercase).collect();
        if text.len() > BYTES_MAX || words.len() > WORDS_MAX {
            let message = format!("has more than {WORDS_MAX} words, or {BYTES_MAX} bytes");
            return Err(invalid(field, message));
        }
        Ok(Words(words))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn all(&self, is_there: impl FnMut(&str) -> bool) -> bool {
        self.0.iter().map(String::as_str).all(is_there)
    }
}
