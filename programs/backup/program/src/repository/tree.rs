//! restic's trees, and the layout of a backup in them.

use std::collections::BTreeMap;

use rustic_core::{Id, repofile::BlobType};
use serde::{Deserialize, Serialize};

use super::{index::Index, packer::Packer};
use crate::failure::{OrTransient, Result, damaged};

/// The backup's description.
pub const MANIFEST: &str = "manifest.json";
/// It has a directory for each disk, which has a file for each segment.
pub const DISKS: &str = "disks";
/// The content of a file in it follows from the file's name.
pub const IMAGES: &str = "images";
/// The most components of a path. It limits the recursion into a tree from a store.
pub const MAX_DEPTH: usize = 32;
/// `ModeDir` of Go's `fs.FileMode`.
const DIRECTORY_MODE: u32 = 1 << 31;

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum NodeType {
    File,
    Dir,
    /// Links and devices, which no backup has.
    #[serde(other)]
    Other,
}

/// A file or directory. It has no times, so an unchanged disk has the same tree in every backup.
#[derive(Clone, Serialize, Deserialize)]
pub struct Node {
    pub name: String,
    #[serde(rename = "type")]
    pub node_type: NodeType,
    #[serde(default)]
    pub mode: u32,
    #[serde(default)]
    pub size: u64,
    content: Option<Vec<Id>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub subtree: Option<Id>,
}

impl Node {
    pub fn file(name: &str, mode: u32, size: u64, content: Vec<Id>) -> Node {
        let (name, content) = (name.into(), Some(content));
        Node { name, node_type: NodeType::File, mode, size, content, subtree: None }
    }

    pub fn directory(name: &str, subtree: Id) -> Node {
        let (name, mode, subtree) = (name.into(), DIRECTORY_MODE | 0o700, Some(subtree));
        Node { name, node_type: NodeType::Dir, mode, size: 0, content: None, subtree }
    }

    /// The data blobs of a file, in order.
    pub fn content(&self) -> &[Id] {
        self.content.as_deref().unwrap_or_default()
    }
}

#[derive(Serialize, Deserialize)]
struct Tree {
    nodes: Vec<Node>,
}

pub fn segment_name(number: usize) -> String {
    format!("{number:08}")
}

/// Whether this can be a component of a path. restic would escape the excluded characters.
pub fn is_plain_name(name: &str) -> bool {
    !matches!(name, "" | "." | "..")
        && !name.contains(|c: char| c.is_control() || matches!(c, '/' | '\\' | '"'))
}

pub fn read(index: &Index, id: Id) -> Result<Vec<Node>> {
    parse(id, &index.read((BlobType::Tree, id))?)
}

pub fn parse(id: Id, json: &[u8]) -> Result<Vec<Node>> {
    let tree: Tree = serde_json::from_slice(json)
        .map_err(|error| damaged(format!("the store's tree {id} is invalid: {error}")))?;
    Ok(tree.nodes)
}

/// Finds the file or directory with this path below a tree.
pub fn find(index: &Index, root: Id, path: &str) -> Result<Option<Node>> {
    let mut node = Node::directory("", root);
    for name in path.split('/').filter(|name| !name.is_empty()) {
        let Some(subtree) = node.subtree else { return Ok(None) };
        match read(index, subtree)?.into_iter().find(|child| child.name == name) {
            Some(child) => node = child,
            None => return Ok(None),
        }
    }
    Ok(Some(node))
}

/// Lists the directory with this path below a tree. `None` if there is no such directory.
pub fn list(index: &Index, root: Id, path: &str) -> Result<Option<Vec<Node>>> {
    let subtree = find(index, root, path)?.and_then(|node| node.subtree);
    subtree.map(|id| read(index, id)).transpose()
}

pub fn write(packer: &Packer, mut nodes: Vec<Node>) -> Result<Id> {
    nodes.sort_by(|left, right| left.name.cmp(&right.name));
    let mut json = serde_json::to_vec(&Tree { nodes }).or_cannot("encode a tree")?;
    json.push(b'\n');
    packer.add(BlobType::Tree, &json)
}

/// Writes the trees for nodes that are given with the path of their directory, and returns the root.
pub fn write_all(packer: &Packer, nodes: Vec<(&str, Node)>) -> Result<Id> {
    let mut here = Vec::new();
    let mut below: BTreeMap<&str, Vec<_>> = BTreeMap::new();
    for (directory, node) in nodes {
        match directory.split_once('/').unwrap_or((directory, "")) {
            ("", _) => here.push(node),
            (first, rest) => below.entry(first).or_default().push((rest, node)),
        }
    }
    for (name, nodes) in below {
        here.push(Node::directory(name, write_all(packer, nodes)?));
    }
    write(packer, here)
}
