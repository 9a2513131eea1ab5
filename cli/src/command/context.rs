//! Contexts: named copies of access files.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use clap::Subcommand;
use plumbing::{Durability, Replacement};
use serde_json::json;

use crate::{
    access::{Access, context_names, contexts_dir, current_context_in},
    output::{Column, Format, Output, at, column},
    text::read_text,
};

/// Subcommands for contexts.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Save an access file as a context, and make it the current one.
    Add {
        /// The name of the context.
        name: String,
        /// The access file. It is copied.
        file: PathBuf,
    },
    /// Make a context the current one.
    Use {
        /// The name of the context.
        name: String,
    },
    /// List contexts; a star marks the current one.
    List,
    /// Remove a context, with its copy of the access file.
    Remove {
        /// The name of the context.
        name: String,
    },
}

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    column("CURRENT", |row| if row["current"] == true { "yes" } else { "no" }.to_owned()),
];

pub(crate) fn run(verb: Verb, output: &Output) -> Result<()> {
    run_in(&contexts_dir()?, verb, output)
}

fn run_in(directory: &Path, verb: Verb, output: &Output) -> Result<()> {
    std::fs::create_dir_all(directory)
        .with_context(|| format!("cannot create {}", directory.display()))?;
    let path = |name: &str| directory.join(format!("{name}.json"));
    let choose = |name: &str| {
        std::fs::write(directory.join("current"), name).context("cannot select the context")
    };
    let ensure_exists = |name: &str| {
        let is_known = is_name(name) && path(name).exists();
        ensure!(is_known, "there is no context {name}; `novacron context list` shows all");
        Ok(())
    };
    match verb {
        Verb::Add { name, file } => {
            ensure!(is_name(&name), "{name:?} is not a name: use letters, digits and '-'");
            let is_link = file.to_string_lossy().contains("#invitation=");
            ensure!(
                !is_link,
                "that is an invitation; open it in a browser, and give the access file that the page offers"
            );

            let text =
                read_text(&file).with_context(|| format!("cannot read {}", file.display()))?;
            let _: Access = serde_json::from_str(&text)
                .with_context(|| format!("{} is not an access file", file.display()))?;
            // Write atomically, so that a full disk leaves the old file intact. Only the owner can read it.
            let written = Replacement::new(&path(&name), Durability::Content)
                .concurrent()
                .mode(0o600)
                .write(text.as_bytes());
            written.with_context(|| format!("cannot write {}", path(&name).display()))?;
            choose(&name)?;
            eprintln!("context {name} added; commands use it now");
            Ok(())
        }
        Verb::Use { name } => {
            ensure_exists(&name)?;
            choose(&name)?;
            eprintln!("commands use context {name} now");
            Ok(())
        }
        Verb::Remove { name } => {
            ensure_exists(&name)?;
            let file = path(&name);
            std::fs::remove_file(&file)
                .with_context(|| format!("cannot remove {}", file.display()))?;
            if current_context_in(directory)?.as_ref() == Some(&name) {
                std::fs::remove_file(directory.join("current"))?;
                eprintln!(
                    "no context is selected now; select one with `novacron context use NAME`"
                );
            }
            Ok(())
        }
        Verb::List => {
            let current = current_context_in(directory)?;
            let names = context_names(directory)?;
            if !matches!(output.format, Format::Table | Format::Wide) {
                let row = |name: &String| json!({ "name": name, "current": current.as_ref() == Some(name) });
                return output.rows(&names.iter().map(row).collect::<Vec<_>>(), COLUMNS);
            }
            for name in names {
                let mark = if current.as_ref() == Some(&name) { '*' } else { ' ' };
                println!("{mark} {name}");
            }
            Ok(())
        }
    }
}

fn is_name(name: &str) -> bool {
    !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Arguments {
        #[command(subcommand)]
        verb: Verb,
        #[command(flatten)]
        output: Output,
    }

    #[test]
    fn contexts_are_added_selected_and_removed() {
        let home = tempfile::tempdir().unwrap();
        let (contexts, file) = (home.path().join("contexts"), home.path().join("access.json"));
        let access = json!({"endpoints": [], "authority": "", "server_name": "", "bearer": ""});
        std::fs::write(&file, access.to_string()).unwrap();
        let file = file.to_str().unwrap();
        let check = |words: &[&str], works: bool, current: Option<&str>| {
            let line = Arguments::parse_from([&["context"], words].concat());
            let done = run_in(&contexts, line.verb, &line.output);
            assert_eq!(done.is_ok(), works, "{words:?}: {done:?}");
            assert_eq!(current_context_in(&contexts).unwrap().as_deref(), current, "{words:?}");
        };
        check(&["add", "lab", file], true, Some("lab"));
        check(&["add", "staging", file], true, Some("staging"));
        check(&["add", "../lab", file], false, Some("staging"));
        check(&["remove", "lab"], true, Some("staging"));
        check(&["remove", "lab"], false, Some("staging"));
        check(&["use", "lab"], false, Some("staging"));
        check(&["remove", "../access"], false, Some("staging"));
        check(&["remove", "staging"], true, None);
        check(&["list", "-o", "json"], true, None);
    }
}
