//! Reads the file of a manifest, and reports all its problems at once.

use std::{path::Path, slice};

use anyhow::{Context, Result};
use drivers::cloud_init::find_unusual_space;

use super::{
    Described, Manifest,
    field::Problems,
    tree::{self, Node},
};
use crate::{
    exit::Exit,
    text::{decode, read_file, read_limited},
};

/// Reads and validates a manifest. `project` is the default project.
pub(crate) fn read(file: &Path, project: &str) -> Result<Manifest> {
    read_with(file, |bytes| parse(bytes, project))
}

/// Reads which objects a manifest has. They need no spec.
pub(crate) fn read_keys(file: &Path, project: &str) -> Result<Vec<Described>> {
    let keys = |documents: &[Node], problems: &mut Problems| {
        let mut found = Vec::new();
        for_each_object(documents, problems, |node, problems| {
            found.push(Described::parse(
                node,
                &format!("objects[{}]", found.len()),
                project,
                problems,
            ));
        });
        found.into_iter().flatten().collect()
    };
    read_with(file, |bytes| parse_with(bytes, keys))
}

fn read_with<T>(file: &Path, parse: impl FnOnce(&[u8]) -> Result<T, String>) -> Result<T> {
    let (name, bytes) = match file.as_os_str() == "-" {
        true => ("standard input".to_owned(), read_limited(std::io::stdin())),
        false => (file.display().to_string(), read_file(file)),
    };
    let bytes = bytes.with_context(|| format!("cannot read {name}"))?;
    parse(&bytes).map_err(|problem| Exit::Usage(format!("{name}: {problem}")).into())
}

pub(super) fn parse(bytes: &[u8], project: &str) -> Result<Manifest, String> {
    parse_with(bytes, |documents, problems| super::wanted(documents, project, problems))
}

fn parse_with<T: Default>(
    bytes: &[u8],
    read: impl FnOnce(&[Node], &mut Problems) -> T,
) -> Result<T, String> {
    let text = decode(bytes).map_err(|error| error.to_string())?;
    let (mut problems, mut found, mut is_empty) = (Problems::default(), T::default(), true);
    match tree::documents(&text) {
        Ok(documents) => {
            is_empty = documents.iter().all(|it| objects(it).is_empty());
            found = read(&documents, &mut problems);
        }
        Err(error) => problems.found.push(error),
    }
    // YAML's own errors about an unusual space are misleading.
    let space = find_unusual_space(&text);
    let space = space.filter(|space| problems.found.iter().any(|it| it.line >= space.line));
    if let Some(space) = space {
        problems.found = vec![space];
    }
    match problems.found.as_slice() {
        [] if is_empty => {
            Err("the file contains no VM; a VM begins with `kind: vm` and `name: …`".to_owned())
        }
        [] => Ok(found),
        [only] => Err(only.to_string()),
        found => {
            /// More errors would scroll the first ones off the screen.
            const ERRORS_MAX: usize = 20;
            let mut text = format!("{} errors", found.len());
            for error in found.iter().take(ERRORS_MAX) {
                text.push_str(&format!("\n  {error}"));
            }
            Err(text)
        }
    }
}

/// A document has one object or a list of them.
fn objects(document: &Node) -> &[Node] {
    match &document.value {
        tree::Value::List(nodes) => nodes,
        tree::Value::Null => &[],
        tree::Value::Text(_) | tree::Value::Fields(_) => slice::from_ref(document),
    }
}

pub(super) fn for_each_object(
    documents: &[Node],
    problems: &mut Problems,
    mut read: impl FnMut(&Node, &mut Problems),
) {
    for (index, document) in documents.iter().enumerate() {
        problems.document = (documents.len() > 1).then_some(index + 1);
        objects(document).iter().for_each(|node| read(node, problems));
    }
}
