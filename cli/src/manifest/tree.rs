//! Parses YAML or JSON into a tree with line numbers. Scalars stay text: what `01` or `yes` means depends on the field.

use std::collections::{HashMap, HashSet};

use drivers::cloud_init::LineError;
use serde_saphyr::granit_parser::{Event, Options, Parser, ScalarStyle, ScanError, StrInput};

fn line_error<T>(line: usize, text: impl Into<String>) -> Result<T, LineError> {
    Err(LineError { line, text: text.into() })
}

/// A value with its line number.
#[derive(Clone, Debug)]
pub(super) struct Node {
    pub(super) line: usize,
    pub(super) value: Value,
}

impl Node {
    /// Returns the value of a key, ignoring case.
    pub(super) fn field(&self, name: &str) -> Option<&Node> {
        let Value::Fields(entries) = &self.value else { return None };
        entries.iter().find(|entry| entry.name.eq_ignore_ascii_case(name)).map(|it| &it.value)
    }
}

/// A YAML value.
#[derive(Clone, Debug)]
pub(super) enum Value {
    /// A scalar as written.
    Text(String),
    List(Vec<Node>),
    Fields(Vec<Entry>),
    /// `null`, `~`, or no value at all.
    Null,
}

/// A key with its value.
#[derive(Clone, Debug)]
pub(super) struct Entry {
    pub(super) line: usize,
    pub(super) name: String,
    pub(super) value: Node,
}

/// Parses all documents of a file.
pub(super) fn documents(text: &str) -> Result<Vec<Node>, LineError> {
    let mut reader = Reader { events: events(text), anchors: HashMap::new(), bytes: 0, depth: 0 };
    let mut documents = Vec::new();
    loop {
        let (event, line) = reader.next()?;
        if matches!(event, Event::StreamEnd { .. }) {
            return Ok(documents);
        }
        if matches!(
            event,
            Event::StreamStart { .. } | Event::DocumentStart { .. } | Event::DocumentEnd { .. }
        ) {
            continue;
        }
        documents.push(reader.node(event, line)?);
        reader.anchors.clear();
    }
}

fn events(text: &str) -> Parser<'_, StrInput<'_>> {
    let mut options = Options::default();
    options.set_emit_comments(false);
    Parser::new_from_str_with_options(text, options)
}

fn invalid_yaml(error: &ScanError) -> LineError {
    LineError {
        line: error.marker().line(),
        text: format!("this is not valid YAML: {}", error.info()),
    }
}

/// The memory of a node without its text, roughly.
const NODE_BYTES: usize = 64;

/// The deepest nesting, including that through aliases. Copying and dropping a node need stack for each level.
const DEPTH_MAX: usize = 64;

struct Reader<'a> {
    events: Parser<'a, StrInput<'a>>,
    /// The anchored nodes by id, for aliases.
    anchors: HashMap<usize, Node>,
    /// The memory of the nodes so far, including copies for aliases.
    bytes: usize,
    /// The number of lists and mappings around the next node.
    depth: usize,
}

impl<'a> Reader<'a> {
    fn next(&mut self) -> Result<(Event<'a>, usize), LineError> {
        match self.events.next() {
            Some(Ok((event, span))) => Ok((event, span.start.line())),
            Some(Err(error)) => Err(invalid_yaml(&error)),
            None => Ok((Event::stream_end(), 0)),
        }
    }

    fn node(&mut self, event: Event<'a>, line: usize) -> Result<Node, LineError> {
        self.count(NODE_BYTES, line)?;
        let (value, anchor) =
            if let Event::Scalar { value: text, style, anchor_id, tag, .. } = event {
                let bare = matches!(style, ScalarStyle::Plain { .. }) && tag.is_none();
                let null = bare && matches!(&*text, "" | "~" | "null" | "Null" | "NULL");
                (if null { Value::Null } else { Value::Text(text.into_owned()) }, anchor_id)
            } else if let Event::SequenceStart { anchor_id, .. } = event {
                (Value::List(self.nested(line, Reader::list)?), anchor_id)
            } else if let Event::MappingStart { anchor_id, .. } = event {
                (Value::Fields(self.nested(line, Reader::fields)?), anchor_id)
            } else if let Event::Alias { anchor_id: id, .. } = event {
                let Some(target) = self.anchors.get(&id) else {
                    return line_error(line, "an alias refers to itself; write the value out");
                };
                check_depth(self.depth + depth_of(target), line)?;
                self.count(bytes_of(target), line)?;
                (self.anchors[&id].value.clone(), 0)
            } else {
                return line_error(line, "a value is missing");
            };
        let node = Node { line, value };
        if anchor != 0 {
            self.count(bytes_of(&node), line)?;
            self.anchors.insert(anchor, node.clone());
        }
        Ok(node)
    }

    fn nested<T>(
        &mut self,
        line: usize,
        read: fn(&mut Self) -> Result<T, LineError>,
    ) -> Result<T, LineError> {
        self.depth += 1;
        check_depth(self.depth, line)?;

        let content = read(self);
        self.depth -= 1;
        content
    }

    fn list(&mut self) -> Result<Vec<Node>, LineError> {
        let mut items = Vec::new();
        loop {
            let (event, line) = self.next()?;
            if matches!(event, Event::SequenceEnd { .. }) {
                return Ok(items);
            }
            items.push(self.node(event, line)?);
        }
    }

    fn fields(&mut self) -> Result<Vec<Entry>, LineError> {
        let (mut entries, mut names, mut merged) = (Vec::new(), HashSet::new(), Vec::new());
        loop {
            let (event, line) = self.next()?;
            if matches!(event, Event::MappingEnd { .. }) {
                break;
            }
            let Value::Text(name) = self.node(event, line)?.value else {
                return line_error(line, "a name is needed before the colon");
            };
            let (event, at) = self.next()?;
            let value = self.node(event, at)?;
            if name == "<<" {
                merged.push(value);
            } else if names.insert(name.clone()) {
                entries.push(Entry { line, name, value });
            } else {
                return line_error(line, format!("`{name}` appears twice; remove one"));
            }
        }
        // Explicit keys override merged ones.
        while let Some(Node { line, value }) = merged.pop() {
            match value {
                Value::Fields(fields) => {
                    entries.extend(fields.into_iter().filter(|it| names.insert(it.name.clone())));
                }
                Value::List(items) => merged.extend(items.into_iter().rev()),
                Value::Text(_) | Value::Null => {
                    return line_error(line, "`<<` takes names and values, or a list of them");
                }
            }
        }
        Ok(entries)
    }

    /// Limits the memory before it is allocated: nested aliases could otherwise exhaust it.
    fn count(&mut self, bytes: usize, line: usize) -> Result<(), LineError> {
        const BYTES_MAX: usize = 4_000_000 * NODE_BYTES;
        self.bytes += bytes;
        if self.bytes > BYTES_MAX {
            return line_error(
                line,
                "the file has too many values, or its aliases repeat too much; split it",
            );
        }
        Ok(())
    }
}

fn check_depth(depth: usize, line: usize) -> Result<(), LineError> {
    if depth > DEPTH_MAX {
        return line_error(line, format!("values are nested more than {DEPTH_MAX} levels deep"));
    }
    Ok(())
}

fn depth_of(node: &Node) -> usize {
    match &node.value {
        Value::List(items) => 1 + items.iter().map(depth_of).max().unwrap_or(0),
        Value::Fields(entries) => {
            1 + entries.iter().map(|entry| depth_of(&entry.value)).max().unwrap_or(0)
        }
        Value::Text(_) | Value::Null => 0,
    }
}

fn bytes_of(node: &Node) -> usize {
    let content: usize = match &node.value {
        Value::List(items) => items.iter().map(bytes_of).sum(),
        Value::Fields(entries) => {
            entries.iter().map(|it| it.name.len() + bytes_of(&it.value)).sum()
        }
        Value::Text(text) => text.len(),
        Value::Null => 0,
    };
    content + NODE_BYTES
}
