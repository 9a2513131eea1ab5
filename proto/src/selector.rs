//! The grammar of selectors, which filters of the API and each `-l` share.
//!
//! ```text
//! selector = [ term { ("," | " AND ") term } ]
//! term     = key [ ("=" | "!=" | ":") [ word | JSON string ] ]
//! ```
//!
//! It refuses all else. Text that is taken for a value differs from every real one, so after `!=` a slip would select
//! everything.

use std::{fmt, str::FromStr};

/// The prefix of a key that names a label.
pub const LABEL_PREFIX: &str = "labels.";

/// Terms that an object must all pass.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Selector(pub Vec<Term>);

/// One comparison.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Term {
    /// A field or a label. That of a tag has [`LABEL_PREFIX`].
    pub key: String,
    /// How it is compared.
    pub comparison: Comparison,
    /// `None` if nothing follows the operator, as when a shell variable is unset. It compares as empty.
    pub value: Option<String>,
}

/// The operator of a term.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comparison {
    /// `=`
    Equals,
    /// `!=`
    Differs,
    /// `:`
    Contains,
}

/// Text that is not a selector. The message has the remedy.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct InvalidSelector(String);

impl Comparison {
    const ALL: [Comparison; 3] = [Comparison::Equals, Comparison::Differs, Comparison::Contains];

    const fn operator(self) -> &'static str {
        match self {
            Comparison::Equals => "=",
            Comparison::Differs => "!=",
            Comparison::Contains => ":",
        }
    }

    /// The punctuation of a value without quotes. After `!=`, it has nothing that could be meant to join two values.
    const fn punctuation(self) -> &'static str {
        match self {
            Comparison::Equals | Comparison::Contains => "._-/:@+",
            Comparison::Differs => "._-",
        }
    }

    fn is_plain(self, letter: char) -> bool {
        letter.is_alphanumeric() || self.punctuation().contains(letter)
    }
}

impl Term {
    /// Makes its key that of a label.
    pub fn qualify(&mut self) {
        if !self.key.starts_with(LABEL_PREFIX) {
            self.key.insert_str(0, LABEL_PREFIX);
        }
    }
}

impl Selector {
    /// Refuses a selector that an unset variable may have widened. Changes need this, and lists do not.
    ///
    /// # Errors
    /// If it has no term, or a term lacks its value. `name:""` selects everything.
    pub fn ensure_complete(&self) -> Result<(), InvalidSelector> {
        if self.0.is_empty() {
            return Err(InvalidSelector(r#"is empty; `name:""` selects all"#.to_owned()));
        }

        match self.0.iter().find(|term| term.value.is_none()) {
            Some(term) => Err(InvalidSelector(format!(
                "`{term}` has no value; to compare with an empty one, write `{term}\"\"`"
            ))),
            None => Ok(()),
        }
    }
}

impl FromStr for Selector {
    type Err = InvalidSelector;

    fn from_str(text: &str) -> Result<Selector, InvalidSelector> {
        let mut rest = text.trim();
        let mut terms: Vec<Term> = Vec::new();
        // The comparison whose list of values a tag would seem to continue.
        let mut before_comma = None;

        while !rest.is_empty() {
            let key = take_key(&mut rest)?;
            let comparison = take_comparison(&mut rest);
            let term = match (comparison, before_comma.take()) {
                (Some(comparison), _) => {
                    let value = take_value(&mut rest, comparison)?;
                    Term { key: key.to_owned(), comparison, value }
                }
                (None, None) => tag(key)?,
                (None, Some(earlier)) => return Err(list_of_values(&earlier, key)),
            };

            if take_join(&mut rest, &term)? == Join::Comma && comparison.is_some() {
                before_comma = Some(term.clone());
            }
            terms.push(term);
        }
        Ok(Selector(terms))
    }
}

fn take_while<'a>(rest: &mut &'a str, belongs: impl Fn(char) -> bool) -> &'a str {
    let (taken, after) = rest.split_at(rest.find(|letter| !belongs(letter)).unwrap_or(rest.len()));
    *rest = after;
    taken
}

fn take_key<'a>(rest: &mut &'a str) -> Result<&'a str, InvalidSelector> {
    let key = take_while(rest, |letter| letter.is_ascii_alphanumeric() || "._-/".contains(letter));
    if key.is_empty() {
        return Err(InvalidSelector(format!(
            "{} does not begin with a field or a label; write KEY=VALUE, KEY!=VALUE or KEY:PART",
            excerpt(rest)
        )));
    }
    Ok(key)
}

fn take_comparison(rest: &mut &str) -> Option<Comparison> {
    Comparison::ALL.into_iter().find_map(|comparison| {
        *rest = rest.trim_start().strip_prefix(comparison.operator())?;
        Some(comparison)
    })
}

fn take_value(rest: &mut &str, comparison: Comparison) -> Result<Option<String>, InvalidSelector> {
    if after_and(rest).is_some() {
        return Ok(None);
    }
    *rest = rest.trim_start();

    if !rest.starts_with('"') {
        let word = take_while(rest, |letter| comparison.is_plain(letter));
        return Ok(Some(word.to_owned()).filter(|word| !word.is_empty()));
    }

    let mut strings = serde_json::Deserializer::from_str(rest).into_iter::<String>();
    let Some(Ok(value)) = strings.next() else {
        return Err(InvalidSelector(format!(
            "{} lacks its closing quote; within quotes, write \\\" for a quote and \\\\ for a backslash",
            excerpt(rest)
        )));
    };
    *rest = &rest[strings.byte_offset()..];
    Ok(Some(value))
}

/// A key without a comparison is a tag: a label with the value `true`.
fn tag(key: &str) -> Result<Term, InvalidSelector> {
    // `KEY-` removes a label, and `AND` is left over from an empty term.
    if key.ends_with('-') || key == "AND" {
        return Err(InvalidSelector(format!("{key:?} is neither a comparison nor a tag")));
    }

    let value = Some("true".to_owned());
    let mut term = Term { key: key.to_owned(), comparison: Comparison::Equals, value };
    term.qualify();
    Ok(term)
}

#[derive(PartialEq, Eq)]
enum Join {
    Comma,
    And,
    End,
}

/// Reads what follows a term.
fn take_join(rest: &mut &str, term: &Term) -> Result<Join, InvalidSelector> {
    let (join, after) = if rest.is_empty() {
        return Ok(Join::End);
    } else if let Some(after) = rest.trim_start().strip_prefix(',') {
        (Join::Comma, after)
    } else if let Some(after) = after_and(rest) {
        (Join::And, after)
    } else {
        return Err(InvalidSelector(format!(
            "{} cannot follow `{term}`; join comparisons with a comma or AND, and put a value in double quotes if it \
             has more than letters, digits and {}",
            excerpt(rest),
            term.comparison.punctuation()
        )));
    };

    *rest = after.trim_start();
    if rest.is_empty() {
        return Err(InvalidSelector(format!("a comparison is missing after `{term}`")));
    }
    Ok(join)
}

/// Returns what follows, if the text begins with a space and the word `AND`.
fn after_and(text: &str) -> Option<&str> {
    let after = text.strip_prefix(char::is_whitespace)?.trim_start().strip_prefix("AND")?;
    (after.is_empty() || after.starts_with(char::is_whitespace)).then_some(after)
}

fn list_of_values(earlier: &Term, word: &str) -> InvalidSelector {
    let key = &earlier.key;
    let remedy = match earlier.comparison {
        Comparison::Differs => format!("write `{earlier},{key}!={word}`"),
        Comparison::Equals | Comparison::Contains => "there is no OR".to_owned(),
    };
    InvalidSelector(format!(
        "`{earlier},{word}` has several values; {remedy}. Put a value with a comma in double quotes, and join a tag \
         with AND"
    ))
}

/// Quotes the beginning of a text, without its control characters.
fn excerpt(text: &str) -> String {
    format!("{:?}", text.trim().chars().take(40).collect::<String>())
}

impl fmt::Display for Term {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.key, self.comparison.operator())?;

        let Some(value) = &self.value else { return Ok(()) };
        if !value.is_empty() && value.chars().all(|letter| self.comparison.is_plain(letter)) {
            f.write_str(value)
        } else {
            write!(f, "{}", serde_json::Value::from(value.as_str()))
        }
    }
}

impl fmt::Display for Selector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let terms: Vec<_> = self.0.iter().map(Term::to_string).collect();
        f.write_str(&terms.join(" AND "))
    }
}
