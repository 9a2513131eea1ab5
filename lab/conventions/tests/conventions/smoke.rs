//! cargo-nextest accepts a filter that matches no test, so a renamed test would leave `make smoke` unnoticed.

use std::fs;

use novacron_conventions::{files_in, root};

#[test]
fn smoke_tests_exist() {
    let config = fs::read_to_string(root().join(".config/nextest.toml")).unwrap();
    let (_, profile) = config.split_once("[profile.smoke]").unwrap();
    let filter = profile.split("'''").nth(1).unwrap();

    let folders = ["lab/tests", "chaos-tests/tests", "programs/net/program/tests"];
    let files: Vec<_> =
        folders.iter().flat_map(|folder| files_in(&root().join(folder), "rs")).collect();

    for term in filter.split('|') {
        let name = term.trim().strip_prefix("test(").unwrap().strip_suffix(')').unwrap();
        let (module, function) = name.rsplit_once("::").unwrap();
        let path = format!("{}.rs", module.replace("::", "/"));

        let mut modules = files.iter().filter(|file| file.ends_with(&path));
        let exists = modules
            .any(|file| fs::read_to_string(file).unwrap().contains(&format!("fn {function}")));
        assert!(exists, "there is no test {name}; correct .config/nextest.toml");
    }
}
