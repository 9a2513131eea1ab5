//! Manifests of a release keep their plans and exports.
//!
//! The transcripts in `released/` were recorded with that release's program. `< TEXT` writes the file `m.yaml`, `!` runs
//! a command that only has to succeed, and `$` runs one whose output follows, indented.

use crate::{
    harness::Lab,
    shell::{Shell, captured},
};

/// Splits an output into its warnings and its other lines, which lose their durations.
fn split_warnings<'a>(lines: impl Iterator<Item = &'a str>) -> (Vec<&'a str>, Vec<&'a str>) {
    let timeless = |line: &'a str| match line.rsplit_once(" in ") {
        Some((text, _)) if line.ends_with(" s") => text,
        Some(_) | None => line,
    };
    lines.map(timeless).partition(|line| line.starts_with("warning: "))
}

/// Runs a transcript. The commands may print more warnings than it has.
pub(crate) fn replay(shell: &Shell, transcript: &str) {
    // The changelog's upgrade step for scripts of that release.
    let run = |line: &str| {
        captured(shell.command(line).env("NOVACRON_ACCEPT_LOSSES", "all").output().unwrap())
    };

    let mut lines = transcript.lines().enumerate().peekable();
    while let Some((index, line)) = lines.next() {
        if let Some(text) = line.strip_prefix("< ") {
            shell.write("m.yaml", text);
        } else if let Some(command) = line.strip_prefix("! ") {
            let output = run(command);
            assert_eq!(output.code, Some(0), "{command}: {}", output.err);
        } else if let Some(command) = line.strip_prefix("$ ") {
            let output = run(command);
            let mut printed = output.out + &output.err;
            if let Some(code) = output.code.filter(|code| *code != 0) {
                printed += &format!("exit code {code}");
            }
            let (warnings, found) = split_warnings(printed.lines());

            let recorded = std::iter::from_fn(|| lines.next_if(|(_, line)| line.starts_with("  ")));
            let (old_warnings, expected) = split_warnings(recorded.map(|(_, line)| &line[2..]));

            assert_eq!(found, expected, "line {}", index + 1);
            for warning in old_warnings {
                assert!(warnings.contains(&warning), "line {}: {printed}", index + 1);
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn released_networks_firewalls_and_addresses_keep_their_plans() {
    let lab = Lab::start_with_networks(1, 2).await;
    replay(&Shell::new(&lab), include_str!("released/networks.txt"));
    lab.cluster.stop().await;
}
