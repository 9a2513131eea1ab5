//! An XML tree that remembers what a reader has looked at. Names are compared without namespace and letter case, since
//! each program chooses its own.

use std::{cell::RefCell, collections::HashSet};

use roxmltree::{Document, Node, NodeId, ParsingOptions};

use crate::{Setting, Unreadable};

/// A part of an element that a reader has seen.
#[derive(PartialEq, Eq, Hash)]
enum Mark {
    /// The element, but not yet its attributes and children.
    Opened,
    /// The attribute with this name, in lower case.
    Attribute(String),
    /// The element with all that it contains.
    Whole,
}

pub(crate) struct Tree<'a> {
    document: Document<'a>,
    marks: RefCell<HashSet<(NodeId, Mark)>>,
}

#[derive(Clone, Copy)]
pub(crate) struct Element<'a> {
    node: Node<'a, 'a>,
    marks: &'a RefCell<HashSet<(NodeId, Mark)>>,
}

impl<'a> Tree<'a> {
    pub(crate) fn parse(text: &'a str) -> Result<Tree<'a>, Unreadable> {
        // Each use of an entity copies it, so a small file could fill the memory. No hypervisor writes any.
        if text.contains("<!ENTITY") {
            let problem = "defines XML entities, which are not supported; write their text out";
            return Err(Unreadable::Invalid(problem.to_owned()));
        }

        let options = ParsingOptions { allow_dtd: true, ..ParsingOptions::default() };
        let document = Document::parse_with_options(text, options);
        let document = document
            .map_err(|error| Unreadable::Invalid(format!("is not well-formed XML: {error}")))?;

        Ok(Tree { document, marks: RefCell::default() })
    }

    pub(crate) fn root(&'a self) -> Element<'a> {
        Element { node: self.document.root_element(), marks: &self.marks }.open()
    }
}

impl<'a> Element<'a> {
    fn mark(self, mark: Mark) {
        self.marks.borrow_mut().insert((self.node.id(), mark));
    }

    fn has_mark(self, mark: Mark) -> bool {
        self.marks.borrow().contains(&(self.node.id(), mark))
    }

    /// Marks it as seen. Its attributes and children are listed unless they are read too.
    pub(crate) fn open(self) -> Element<'a> {
        self.mark(Mark::Opened);
        self
    }

    /// Marks it as read, with all that it contains.
    pub(crate) fn consume(self) {
        self.mark(Mark::Whole);
    }

    pub(crate) fn is_consumed(self) -> bool {
        self.has_mark(Mark::Whole)
    }

    /// Its name. OVF 0.9 calls each element `Content` or `Section`, and has the name in its type.
    pub(crate) fn name(self) -> &'a str {
        let name = self.node.tag_name().name();
        let kind = self.peek("type").filter(|_| matches!(name, "Content" | "Section"));
        kind.and_then(|it| it.rsplit(':').next()?.strip_suffix("_Type")).unwrap_or(name)
    }

    pub(crate) fn is(self, name: &str) -> bool {
        self.name().eq_ignore_ascii_case(name)
    }

    /// Returns an attribute without marking it.
    pub(crate) fn peek(self, name: &str) -> Option<&'a str> {
        self.node
            .attributes()
            .find(|it| it.name().eq_ignore_ascii_case(name))
            .map(|it| it.value().trim())
    }

    pub(crate) fn attribute(self, name: &str) -> Option<&'a str> {
        self.mark(Mark::Attribute(name.to_lowercase()));
        self.peek(name)
    }

    /// Its child elements, without marking them.
    pub(crate) fn elements(self) -> impl Iterator<Item = Element<'a>> {
        self.node.children().filter(Node::is_element).map(move |node| Element { node, ..self })
    }

    /// All elements with this name below it, without marking them.
    pub(crate) fn search(self, name: &str) -> impl Iterator<Item = Element<'a>> {
        let all = self.node.descendants().filter(Node::is_element);
        all.map(move |node| Element { node, ..self }).filter(move |it| it.is(name))
    }

    /// Returns a child without marking it.
    pub(crate) fn find(self, name: &str) -> Option<Element<'a>> {
        self.elements().find(|it| it.is(name))
    }

    /// Opens the first child with this name.
    pub(crate) fn child(self, name: &str) -> Option<Element<'a>> {
        self.find(name).map(Element::open)
    }

    /// Opens all children with this name.
    pub(crate) fn children(self, name: &str) -> impl Iterator<Item = Element<'a>> {
        self.elements().filter(move |it| it.is(name)).map(Element::open)
    }

    /// Opens the elements that contain it.
    pub(crate) fn open_parents(self) {
        self.node.ancestors().for_each(|node| Element { node, ..self }.mark(Mark::Opened));
    }

    pub(crate) fn own_text(self) -> &'a str {
        self.node
            .children()
            .filter(Node::is_text)
            .filter_map(|it| it.text())
            .map(str::trim)
            .find(|it| !it.is_empty())
            .unwrap_or_default()
    }

    /// Reads the text of a child. Empty if it is missing.
    pub(crate) fn text(self, name: &str) -> &'a str {
        // These attributes only say how to read the text.
        self.child(name).map_or("", |it| it.ignore("@required @msgid @lang @nil").own_text())
    }

    /// Reads an attribute of a child. Empty if it is missing.
    pub(crate) fn at(self, child: &str, attribute: &str) -> &'a str {
        self.child(child).and_then(|it| it.attribute(attribute)).unwrap_or_default()
    }

    /// Marks children, and attributes such as `@id`, that change nothing for the guest.
    pub(crate) fn ignore(self, names: &str) -> Element<'a> {
        for name in names.split_whitespace() {
            match name.strip_prefix('@') {
                Some(attribute) => self.mark(Mark::Attribute(attribute.to_lowercase())),
                None => self.elements().filter(|it| it.is(name)).for_each(Element::consume),
            }
        }
        self
    }

    /// Marks the children that match.
    pub(crate) fn ignore_if(self, name: &str, is_ignored: impl Fn(Element<'a>) -> bool) {
        self.elements().filter(|it| it.is(name) && is_ignored(*it)).for_each(Element::consume);
    }

    /// Lists all below it that was not read, and marks that. Each key begins with `prefix`.
    pub(crate) fn unread(self, prefix: &str, remedies: &[(&str, &str)]) -> Vec<Setting> {
        if self.is_consumed() {
            return Vec::new();
        }
        self.consume();

        let row = |name: &str, value: &str| Setting {
            key: format!("{prefix} {name}").trim().to_owned(),
            ..Setting::unread(name, value, remedies)
        };
        let attributes = self
            .node
            .attributes()
            .filter(|it| !self.has_mark(Mark::Attribute(it.name().to_lowercase())));
        let mut rows: Vec<_> = attributes.map(|it| row(it.name(), it.value())).collect();

        for child in self.elements().filter(|it| !it.is_consumed()) {
            if child.has_mark(Mark::Opened) {
                rows.extend(child.unread(format!("{prefix} {}", child.name()).trim(), remedies));
            } else {
                rows.push(row(child.name(), child.summary()));
            }
        }
        rows
    }

    /// A word that tells it from its like. Other attributes may be secrets.
    fn summary(self) -> &'a str {
        let attributes = ["name", "model", "type", "state", "mode", "enabled", "id"].into_iter();
        let attribute = || attributes.filter_map(|name| self.peek(name)).next();
        Some(self.own_text()).filter(|it| !it.is_empty()).or_else(attribute).unwrap_or_default()
    }
}
