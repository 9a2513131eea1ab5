//! `make score FILES=…` scores the planner's forecasts, sizes, VM groups, balancing and plans.
#![allow(clippy::print_stdout, clippy::print_stderr, reason = "the scores go to the terminal")]

#[path = "../tests/scenario/fleet.rs"]
#[expect(
    dead_code,
    clippy::unwrap_used,
    reason = "a test fixture, of which the tests use the rest"
)]
mod fleet;
#[path = "score/report.rs"]
mod report;

use std::process::ExitCode;

fn main() -> ExitCode {
    let files: Vec<String> = std::env::args().skip(1).collect();
    if files.is_empty() {
        eprintln!("usage: score FILE…\n\n{}", include_str!("score/formats.md"));
        return ExitCode::from(2);
    }
    for file in files {
        let bytes = std::fs::read(&file).map_err(|error| error.to_string());
        match bytes.and_then(|bytes| report::of(&bytes)) {
            Ok(report) => println!("{report}"),
            Err(error) => {
                eprintln!("{file}: {error}");
                return ExitCode::FAILURE;
            }
        }
    }
    ExitCode::SUCCESS
}
