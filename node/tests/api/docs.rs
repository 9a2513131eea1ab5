//! Tests the commands in the documentation.
//!
//! The `sh` blocks of each page in docs/ run in order, in one shell, against an empty cluster. Commands that need root,
//! several machines or a long time are in `console` blocks, after `$ ` or `# `. For these the test only checks that
//! `novacron` parses them. sample.rs runs the README's tour.

use std::{
    path::Path,
    process::{Command, Output},
    sync::Arc,
};

use conventions::{pages, root};
use domain::{State, host::Host, limit::REQUEST_WINDOW_MS};
use eventually::until;

use crate::{harness::Lab, shell::Shell};

/// With a name to look up in a new `PATH`, `Command` would fork this large process, which is slow.
const BASH: &str = "/bin/bash";

/// The code blocks of a page that have this language.
pub fn blocks(page: &str, language: &str) -> Vec<String> {
    let begin = format!("```{language}");
    let mut blocks = Vec::new();
    let mut block: Option<String> = None;
    for line in page.lines() {
        match (&mut block, line) {
            (None, line) if line == begin => block = Some(String::new()),
            (Some(text), "```") => {
                blocks.push(std::mem::take(text));
                block = None;
            }
            (Some(text), line) => {
                text.push_str(line);
                text.push('\n');
            }
            (None, _) => {}
        }
    }
    blocks
}

/// The commands in a `console` block with this prompt: `$ ` for a user, `# ` for root.
fn commands_in<'a>(block: &'a str, prompt: &str) -> Vec<&'a str> {
    block.lines().filter_map(|line| line.strip_prefix(prompt)).collect()
}

/// The directory of the built binaries.
pub fn binary_dir() -> &'static Path {
    Path::new(env!("CARGO_BIN_EXE_novacron")).parent().unwrap()
}

/// A `PATH` that includes the built binaries.
fn path() -> String {
    format!("{}:{}", binary_dir().display(), std::env::var("PATH").unwrap())
}

fn assert_success(what: &str, output: &Output) {
    assert!(
        output.status.success(),
        "{what}: {}\n{}\n{}",
        output.status,
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr),
    );
}

/// Makes a new cluster forget a request, as every cluster has after ten minutes.
pub async fn old_cluster(lab: Lab) -> Lab {
    let (shell, store) = (Shell::new(&lab), &lab.cluster.daemons[0].as_ref().unwrap().store);
    shell.ok("project create forgotten");
    shell.ok("project delete forgotten");
    store.skip_lease_time(REQUEST_WINDOW_MS + 1);
    let is_old = |state: &State| {
        let has_lease = |host: &Arc<Host>| host.is_reachable() && !state.misses_renewals(host.id);
        state.requests.floor() > 0 && state.hosts.values().all(has_lease)
    };
    until("a forgotten request", async || is_old(&store.view().state)).await;
    lab
}

#[tokio::test(flavor = "multi_thread")]
async fn shell_examples_in_the_docs_work() {
    let mut ran = 0;
    for page in pages() {
        let blocks = blocks(&std::fs::read_to_string(&page).unwrap(), "sh");
        if blocks.is_empty() {
            continue;
        }
        let lab = old_cluster(Lab::start(1, 3, 0).await).await;
        let directory = tempfile::tempdir().unwrap();
        let access = directory.path().join("access.json");
        std::fs::write(&access, serde_json::to_vec(&lab.cluster.access).unwrap()).unwrap();
        std::fs::copy(root().join("cluster.toml"), directory.path().join("cluster.toml")).unwrap();
        let mut script = Command::new(BASH);
        script
            .args(["-euo", "pipefail", "-c", &blocks.concat()])
            .current_dir(directory.path())
            .env("PATH", path())
            .env("XDG_CONFIG_HOME", directory.path())
            .env("HOME", directory.path())
            .env_remove("SSH_AUTH_SOCK")
            .env("NOVACRON_ACCESS", &access);
        let output = tokio::task::spawn_blocking(move || script.output()).await.unwrap().unwrap();
        assert_success(&page.display().to_string(), &output);
        ran += blocks.len();
        lab.cluster.stop().await;
    }
    println!("{ran} blocks ran");
    assert!(ran >= 50, "the pages have too few examples");
}

/// Appends `--help` to each documented command, which fails if a subcommand or option is unknown.
#[test]
fn console_examples_use_existing_commands() {
    // Each of these ends the `novacron` command in a line.
    const TERMINATORS: [&str; 7] = [" #", " >", " | ", "; ", " && ", " || ", " -- "];
    let mut pages = pages();
    pages.push(root().join("README.md"));
    let mut checked = 0;
    for page in pages {
        let text = std::fs::read_to_string(&page).unwrap();
        for block in blocks(&text, "console") {
            let all = commands_in(&block, "$ ").into_iter().chain(commands_in(&block, "# "));
            for line in all.filter(|line| line.starts_with("novacron ")) {
                let ends = TERMINATORS.iter().filter_map(|end| line.find(*end));
                let end = ends.min().unwrap_or(line.len());
                let help = format!("{} --help", &line[..end]);
                let output =
                    Command::new(BASH).args(["-c", &help]).env("PATH", path()).output().unwrap();
                assert_success(&format!("{}: {line}", page.display()), &output);
                checked += 1;
            }
        }
    }
    assert!(checked >= 30, "only {checked} commands were found");
}
