//! Smoke tests: every row can be measured. The results of such short runs are meaningless.
#![allow(clippy::unwrap_used, reason = "a panic fails the test")]

use std::process::Command;

use serde_json::Value;

/// Runs a short benchmark, and checks that it yields exactly these rows, with positive values unless `may_be_zero`
/// allows otherwise.
fn check(arguments: &[&str], rows: &[u64], may_be_zero: impl Fn(&Value) -> bool) {
    let out = tempfile::tempdir().unwrap();
    let (page, json) = (out.path().join("page.md"), out.path().join("figures.json"));
    std::fs::write(&page, format!("## {}. Old\n\n| stale |\n\nA remark.\n", rows[0])).unwrap();
    let mut run = Command::new(env!("CARGO_BIN_EXE_benchmarks"));
    run.arg("--short").args(arguments).arg("--page").arg(&page).arg("--json").arg(&json);
    let run = run.output().unwrap();
    let output = [run.stdout, run.stderr].concat();
    assert!(run.status.success(), "{}", String::from_utf8_lossy(&output));
    let page = std::fs::read_to_string(page).unwrap();
    let figures: Value = serde_json::from_slice(&std::fs::read(json).unwrap()).unwrap();
    assert!(page.matches("|\n\nA remark.\n").count() == 1 && !page.contains("| stale |"), "{page}");
    for row in rows {
        assert!(page.contains(&format!("\n## {row}. ")), "row {row} is not on the page");
    }
    for figure in figures[0]["figures"].as_array().unwrap() {
        assert!(rows.contains(&figure["row"].as_u64().unwrap()), "unexpected result {figure}");
        let ours = figure["ours"].as_array().unwrap();
        assert!(!ours.is_empty(), "{figure}");
        let positive = ours.iter().all(|figure| figure.as_f64().unwrap() > 0.0);
        assert!(positive || may_be_zero(figure), "{figure}");
    }
}

#[test]
fn every_row_is_measured() {
    if !lab::isolate_test() {
        return;
    }
    if Command::new("etcd").arg("--version").output().is_err() {
        println!("SKIPPED: etcd is not installed; `scripts/install-dependencies` installs it");
        assert!(std::env::var_os("REQUIRE_REAL_VMS").is_none(), "it must be installed here");
        return;
    }
    let guests = lab::is_possible();
    if let Err(reason) = &guests {
        println!("SKIPPED: real guests: {reason}");
        assert!(std::env::var_os("REQUIRE_REAL_VMS").is_none(), "they must be possible here");
    }
    // Incus takes minutes to install: row 15 is measured by `make bench`.
    let rows = (1..=20).filter(|row| *row != 15 && (![11, 17, 19].contains(row) || guests.is_ok()));
    // An idle process's usage may round to zero.
    check(&[], &rows.collect::<Vec<_>>(), |figure| {
        [9, 13].contains(&figure["row"].as_u64().unwrap())
    });
}

/// Row 6 also yields partial results for other rows, which would replace their complete ones.
#[test]
fn only_the_chosen_row_is_measured() {
    if !lab::isolate_test() {
        return;
    }
    check(&["--row", "6"], &[6], |_| false);
}

#[test]
fn a_comparison_of_builds_is_measured() {
    if !lab::isolate_test() {
        return;
    }
    let program = std::path::Path::new(env!("CARGO_BIN_EXE_benchmarks"));
    let build = program.parent().unwrap().display();
    let builds = format!("--compare={build},{build}");
    let run = Command::new(program).args(["--short", "--rounds=1", &builds]).output().unwrap();
    assert!(run.status.success(), "{}", String::from_utf8_lossy(&run.stderr));
    let table = String::from_utf8(run.stdout).unwrap();
    for name in ["create, 2 clients", "read, 2 clients", "idle: MiB"] {
        let row = table.lines().find(|line| line.starts_with(&format!("| {name}"))).unwrap();
        let cells: Vec<_> = row.split('|').map(str::trim).collect();
        assert!(cells[2].ends_with(", 1.00") && !cells[3].contains("NaN"), "{row}");
    }
}

#[test]
fn growth_is_measured() {
    if !lab::isolate_test() {
        return;
    }
    let links = lab::bridges_are_possible().and_then(|()| lab::late_packets_are_possible());
    if let Err(reason) = &links {
        println!("SKIPPED: network latency: {reason}");
        assert!(std::env::var_os("REQUIRE_REAL_VMS").is_none(), "they must be possible here");
    }
    let rows: &[u64] = if links.is_ok() { &[1, 2, 3, 4] } else { &[1, 2, 4] };
    // An idle process may use no CPU time, and there may be no election.
    check(&["--growth"], rows, |figure| {
        ["% of a core, nothing is asked", "terms meanwhile"]
            .contains(&figure["unit"].as_str().unwrap())
    });
}
