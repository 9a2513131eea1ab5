//! Reads YAML as cloud-init does. Its library, PyYAML, has version 1.1 of the language, and refuses some of 1.2.

use std::{fmt, ops::Range};

use serde_saphyr::granit_parser::{Event, Options, Parser, ScalarStyle, Span, StructureStyle};

/// The tags that cloud-init knows, after `!!`.
const TAGS: &str = "binary bool float int map null omap pairs python/unicode seq set str timestamp";

/// An error with its line number.
#[derive(Debug, PartialEq, Eq)]
pub struct LineError {
    /// The first line is 1.
    pub line: usize,
    /// What is wrong, and the remedy.
    pub text: String,
}

impl LineError {
    pub(super) fn new(line: usize, text: impl Into<String>) -> LineError {
        LineError { line, text: text.into() }
    }
}

impl fmt::Display for LineError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.text)
    }
}

/// A step on the way from the document's root to a value.
#[derive(PartialEq, Eq)]
pub(super) enum Step {
    /// Into a list.
    Item,
    /// Into a mapping, whose next key is not read yet.
    NextKey,
    Key(String),
}

/// A value that is neither a list nor a mapping.
pub(super) struct Scalar<'a> {
    pub(super) path: &'a [Step],
    pub(super) text: &'a str,
    pub(super) line: usize,
    /// Whether it has neither quotes nor a tag, so that its form decides its type.
    pub(super) is_plain: bool,
}

/// Calls `visit` for each value. Fails unless the text is one mapping, or empty, and PyYAML loads it.
pub(super) fn visit_scalars(
    text: &str,
    mut visit: impl FnMut(Scalar<'_>) -> Result<(), LineError>,
) -> Result<(), LineError> {
    check_characters(text)?;

    // Only version 1.2 refuses a lone dash in brackets, as in `[wget, -O, -, URL]`.
    let text = &text.replace(" -,", " _,").replace(" -]", " _]");

    let mut options = Options::default();
    options.set_emit_comments(false);
    let mut reader = Reader::default();

    for event in Parser::new_from_str_with_options(text, options) {
        let (event, span) = event.map_err(|error| {
            // YAML's own errors about an unusual space are misleading.
            let line = error.marker().line();
            let space = find_unusual_space(text).filter(|space| space.line <= line);
            space.unwrap_or(LineError::new(
                line,
                format!("this is not valid YAML: {}", error.info()),
            ))
        })?;

        let line = span.start.line();
        if let Some(problem) = reader.problem(&event) {
            return Err(LineError::new(line, problem));
        }
        if let Some((text, style)) = event.scalar()
            && reader.path.last() != Some(&Step::NextKey)
        {
            let is_plain = matches!(style, ScalarStyle::Plain { .. }) && event.tag().is_none();
            visit(Scalar { path: &reader.path, text, line, is_plain })?;
        }
        reader.advance(&event, span);
    }
    check_tabs(text, &reader.quoted)
}

#[derive(Default)]
struct Reader {
    path: Vec<Step>,
    /// How many of the open lists and mappings are in brackets.
    brackets: usize,
    has_document: bool,
    /// The bytes of the scalars in quotes, and of blocks, in order.
    quoted: Vec<Range<usize>>,
}

impl Reader {
    /// Returns why PyYAML would stop at this event.
    fn problem(&self, event: &Event<'_>) -> Option<&'static str> {
        let is_key = self.path.last() == Some(&Step::NextKey);
        let is_mapping = matches!(event, Event::MappingStart { .. });
        let is_list = matches!(event, Event::SequenceStart { .. });
        let plain = event.scalar().filter(|(_, style)| matches!(style, ScalarStyle::Plain { .. }));
        let plain = plain.map(|(text, _)| text);
        let has_unknown_tag = event.tag().is_some_and(|tag| {
            let name = tag.suffix_in_namespace("tag:yaml.org,2002:");
            tag.original() != "!"
                && !name.is_some_and(|name| TAGS.split(' ').any(|known| known == name))
        });

        if self.has_document && matches!(event, Event::DocumentStart { .. }) {
            Some("a second document begins here, but cloud-init reads only one; merge them")
        } else if has_unknown_tag {
            Some("a value begins with `!`; put it in quotes")
        } else if is_key && (is_mapping || is_list) {
            Some(
                "a key is in brackets; put the value in quotes, or begin a template with `## template: jinja`",
            )
        } else if self.path.is_empty()
            && event.is_node()
            && !is_mapping
            && !matches!(plain, Some("" | "~" | "null"))
        {
            Some("cloud-init needs `KEY: VALUE` here")
        } else if self.brackets > 0
            && plain.is_some_and(|text| text.contains('?') || text.starts_with(':'))
        {
            Some("a value in brackets has `?`, or begins with `:`; put it in quotes")
        } else if !is_key && event.tag().is_none() && matches!(plain, Some("=" | "<<")) {
            Some("cloud-init takes this value for an operator; put it in quotes")
        } else {
            None
        }
    }

    fn advance(&mut self, event: &Event<'_>, span: Span) {
        if let Event::SequenceStart { style, .. } | Event::MappingStart { style, .. } = event {
            if self.brackets > 0 || matches!(style, StructureStyle::Flow) {
                self.brackets += 1;
            }
            let is_list = matches!(event, Event::SequenceStart { .. });
            self.path.push(if is_list { Step::Item } else { Step::NextKey });
        } else if let Event::SequenceEnd { .. } | Event::MappingEnd { .. } = event {
            self.brackets = self.brackets.saturating_sub(1);
            self.path.pop();
            self.end_node("");
        } else if let Some((text, style)) = event.scalar() {
            if !matches!(style, ScalarStyle::Plain { .. }) {
                self.quoted.extend(span.byte_range());
            }
            self.end_node(text);
        } else if event.is_alias() {
            self.end_node("");
        } else if let Event::DocumentStart { .. } = event {
            self.has_document = true;
        }
    }

    /// In a mapping, keys and values take turns.
    fn end_node(&mut self, text: &str) {
        match self.path.last_mut() {
            Some(step @ Step::NextKey) => *step = Step::Key(text.to_owned()),
            Some(step @ Step::Key(_)) => *step = Step::NextKey,
            Some(Step::Item) | None => {}
        }
    }
}

fn line_at(text: &str, offset: usize) -> usize {
    text[..offset].matches('\n').count() + 1
}

fn check_characters(text: &str) -> Result<(), LineError> {
    match text.find(|letter: char| letter.is_control() && !"\t\n\r\u{85}".contains(letter)) {
        Some(at) => {
            Err(LineError::new(line_at(text, at), "there is a control character; remove it"))
        }
        None => Ok(()),
    }
}

/// PyYAML takes tabs only in quotes, blocks and comments.
fn check_tabs(text: &str, quoted: &[Range<usize>]) -> Result<(), LineError> {
    let mut quoted = quoted.iter().peekable();
    let mut is_comment = false;

    for (at, letter) in text.char_indices() {
        while quoted.next_if(|range| range.end <= at).is_some() {}
        let is_quoted = quoted.peek().is_some_and(|range| range.contains(&at));

        match letter {
            '\n' => is_comment = false,
            _ if is_quoted || is_comment => {}
            '#' => is_comment = at == 0 || text[..at].ends_with([' ', '\n']),
            '\t' => return Err(LineError::new(line_at(text, at), "there is a tab; use spaces")),
            _ => {}
        }
    }
    Ok(())
}

/// Whether YAML 1.1 reads a value without quotes as a number in base 60, such as `52:54:00`.
pub(super) fn is_base_60(text: &str) -> bool {
    let is_number = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
    let Some((first, rest)) = text.split_once(':') else { return false };

    is_number(first)
        && !first.starts_with('0')
        && rest
            .split(':')
            .all(|part| is_number(part) && part.parse().is_ok_and(|digit: u8| digit < 60))
}

/// Finds the first unusual space where YAML needs an ordinary one, as in text copied from a web page.
#[must_use]
pub fn find_unusual_space(text: &str) -> Option<LineError> {
    let is_unusual = |c: char| {
        matches!(c, '\u{200b}' | '\u{feff}') || (c.is_whitespace() && !matches!(c, ' ' | '\t'))
    };
    text.lines().enumerate().find_map(|(index, line)| {
        let space = line.chars().find(|c| is_unusual(*c))?;
        let before = line.split(space).next()?.trim();
        let place = match before {
            "" => "at the start of the line".to_owned(),
            before if before.ends_with([':', '-']) => format!("after `{before}`"),
            _ => return None,
        };
        let name = match space {
            '\u{a0}' => "a no-break space".to_owned(),
            space => format!("the unusual space U+{:04X}", u32::from(space)),
        };
        let text = format!("there is {name} {place}; type an ordinary space instead");
        Some(LineError { line: index + 1, text })
    })
}
