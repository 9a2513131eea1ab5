//! Size limits for source files, functions and folders. Tests are exempt.

use std::{fs, path::Path};

use syn::{
    Block, ImplItemFn, ItemFn, ItemMod, Signature, TraitItemFn,
    visit::{self, Visit},
};

const FILE_LINES_MAX: usize = 400;
const FUNCTION_LINES_MAX: usize = 70;
const FOLDER_FILES_MAX: usize = 30;

/// Known offenders. A function is named by its crate's folder and its own name, so it may move within the crate.
/// Each line covers one item, even if several have that name.
const EXCEPTIONS: &[&str] = &[
    "fn actors: ensure_lease",
    "fn chaos-tests: inject",
    "fn chaos-tests: new",
    "fn chaos-tests: rent_plan",
    "fn chaos-tests: run_plan",
    "fn cli: run",
    "fn cli: run",
    "fn domain: apply",
    "fn domain: definition",
    "fn domain: record",
    "fn domain: sample",
    "fn lab: demo",
    "fn lab: prepare_node",
    "fn node: start",
    "fn raft-store: recover",
];

/// Collects the items of one crate that exceed a limit, with their sizes.
struct SizeChecker<'a> {
    member: &'a str,
    found: &'a mut Vec<(String, usize)>,
}

impl SizeChecker<'_> {
    fn folder(&mut self, path: &Path) {
        let name = |path: &Path| path.strip_prefix(root()).unwrap().display().to_string();
        let mut files = 0;
        for entry in fs::read_dir(path).unwrap() {
            let entry = entry.unwrap().path();
            if entry.file_stem().is_some_and(|stem| stem == "tests") {
                continue;
            }
            if entry.is_dir() {
                self.folder(&entry);
            } else if entry.extension().is_some_and(|extension| extension == "rs") {
                let text = fs::read_to_string(&entry).unwrap();
                self.check(format!("file {}", name(&entry)), text.lines().count(), FILE_LINES_MAX);
                self.visit_file(&syn::parse_file(&text).unwrap());
                files += 1;
            }
        }
        self.check(format!("folder {}", name(path)), files, FOLDER_FILES_MAX);
    }

    /// Counts from `fn` to the closing brace, with comments and blank lines.
    fn function(&mut self, signature: &Signature, body: &Block) {
        let first = signature.fn_token.span.start().line;
        let lines = body.brace_token.span.close().end().line - first + 1;
        self.check(format!("fn {}: {}", self.member, signature.ident), lines, FUNCTION_LINES_MAX);
    }

    fn check(&mut self, name: String, size: usize, limit: usize) {
        if size > limit {
            self.found.push((name, size));
        }
    }
}

impl Visit<'_> for SizeChecker<'_> {
    fn visit_item_mod(&mut self, module: &ItemMod) {
        if module.ident != "tests" {
            visit::visit_item_mod(self, module);
        }
    }

    fn visit_item_fn(&mut self, function: &ItemFn) {
        self.function(&function.sig, &function.block);
    }

    fn visit_impl_item_fn(&mut self, function: &ImplItemFn) {
        self.function(&function.sig, &function.block);
    }

    fn visit_trait_item_fn(&mut self, function: &TraitItemFn) {
        if let Some(body) = &function.default {
            self.function(&function.sig, body);
        }
    }
}

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap()
}

#[test]
fn only_the_known_exceptions_exceed_the_size_limits() {
    let manifest = fs::read_to_string(root().join("Cargo.toml")).unwrap();
    let manifest: toml::Table = manifest.parse().unwrap();
    let mut found = Vec::new();
    for member in manifest["workspace"]["members"].as_array().unwrap() {
        let member = member.as_str().unwrap();
        let sources = root().join(member).join("src");
        if sources.exists() {
            SizeChecker { member, found: &mut found }.folder(&sources);
        }
    }
    let mut problems = Vec::new();
    for exception in EXCEPTIONS {
        match found.iter().position(|(name, _)| name == exception) {
            Some(index) => drop(found.remove(index)),
            None => problems.push(format!("{exception} is within its limit; remove the exception")),
        }
    }
    problems
        .extend(found.iter().map(|(name, size)| format!("{name} is too large ({size}); split it")));
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}
