//! The manual's links.

use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
};

use novacron_conventions::{files_in, pages, root};

/// The folders whose messages and comments can name a page, with the extension of their files.
const SOURCES: [(&str, &str); 5] = [
    (
        "actors chaos-tests cli client domain drivers lab node planner programs proto provision raft-store",
        "rs",
    ),
    ("web/src", "ts"),
    ("web/src", "tsx"),
    ("proto", "proto"),
    ("packaging", "yml"),
];

/// The lines of a page outside its code blocks.
fn prose(page: &Path) -> Vec<String> {
    let text = fs::read_to_string(page).unwrap();
    text.split("\n```").step_by(2).flat_map(str::lines).map(str::to_owned).collect()
}

/// The anchors that GitHub gives a page's headings.
fn anchors(page: &Path) -> BTreeSet<String> {
    let anchor = |line: &String| {
        let heading = line.strip_prefix('#')?.trim_start_matches('#').trim().to_lowercase();
        let is_kept = |it: &char| it.is_alphanumeric() || " -_".contains(*it);
        Some(heading.chars().filter(is_kept).collect::<String>().replace(' ', "-"))
    };
    prose(page).iter().filter_map(anchor).collect()
}

/// Whether a link such as `vms/storage.md#pools` leads anywhere from a folder. `own` is the page that it is on.
fn exists(folder: &Path, own: &Path, link: &str) -> bool {
    let (path, anchor) = link.split_once('#').unwrap_or((link, ""));
    let target = if path.is_empty() { own.to_owned() } else { folder.join(path) };
    target.exists() && (anchor.is_empty() || anchors(&target).contains(anchor))
}

#[test]
fn links_in_pages_lead_to_existing_headings() {
    let others = "README ARCHITECTURE CHANGELOG CONTRIBUTING SECURITY packaging/README web/README";
    let others = others.split(' ').map(|name| root().join(format!("{name}.md")));
    let (mut broken, mut count) = (Vec::new(), 0);
    for page in files_in(&root().join("docs"), "md").into_iter().chain(others) {
        let text = prose(&page).join("\n");
        let links = text.split("](").skip(1).filter_map(|rest| Some(rest.split_once(')')?.0));
        for link in links.filter(|link| !link.contains(':')) {
            count += 1;
            if !exists(page.parent().unwrap(), &page, link) {
                broken.push(format!("{}: {link}", page.display()));
            }
        }
    }
    assert!(broken.is_empty() && count > 500, "of {count} links: {broken:#?}");
}

#[test]
fn pages_that_the_code_names_exist() {
    let in_folders = |(folders, extension): (&'static str, &'static str)| {
        folders.split(' ').flat_map(move |folder| files_in(&root().join(folder), extension))
    };
    let files = SOURCES.into_iter().flat_map(in_folders);
    let (mut broken, mut count) = (Vec::new(), 0);
    for file in files.chain([root().join("cluster.toml")]) {
        let text = fs::read_to_string(&file).unwrap();
        let is_end = |it: char| !it.is_ascii_alphanumeric() && !"/-.#".contains(it);
        let links = text.split("docs/").skip(1).filter_map(|rest| rest.split(is_end).next());
        for link in links.map(|it| it.trim_end_matches('.')).filter(|it| it.contains(".md")) {
            count += 1;
            if !exists(&root().join("docs"), &file, link) {
                broken.push(format!("{}: docs/{link}", file.display()));
            }
        }
    }
    assert!(broken.is_empty() && count > 30, "of {count} links: {broken:#?}");
}

#[test]
fn index_lists_every_page() {
    let (docs, index) = (root().join("docs"), prose(&root().join("docs/README.md")).join("\n"));
    let is_listed = |page: &PathBuf| {
        let link = page.strip_prefix(&docs).unwrap().display().to_string();
        link == "README.md" || index.contains(&format!("({link})"))
    };
    assert_eq!(pages().into_iter().find(|page| !is_listed(page)), None);
}
