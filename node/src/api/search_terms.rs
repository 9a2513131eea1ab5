//! Case-insensitive text search.

use domain::rejected::Rejected;
use proto::convert::invalid;

/// Lower-case search terms, all of which must match.
#[derive(Debug, Default)]
pub(super) struct SearchTerms(Vec<String>);

impl SearchTerms {
    pub(super) fn parse(field: &str, text: &str) -> Result<SearchTerms, Rejected> {
        const TERMS_MAX: usize = 16;
        const BYTES_MAX: usize = 256;
        let terms: Vec<String> = text.split_whitespace().map(str::to_lowercase).collect();
        if text.len() > BYTES_MAX || terms.len() > TERMS_MAX {
            let message = format!("has more than {TERMS_MAX} words, or {BYTES_MAX} bytes");
            return Err(invalid(field, message));
        }
        Ok(SearchTerms(terms))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn all(&self, matches: impl FnMut(&str) -> bool) -> bool {
        self.0.iter().map(String::as_str).all(matches)
    }
}
