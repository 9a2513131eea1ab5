//! `scripts/plan`, which chooses the long suites of CI, on a small project with the suites `a`, `b` and `c`.

use std::{fs, path::Path, process::Command};

const TABLE: &str = "\
common paths core
a about one\na paths a*\na tests --lib
b about two\nb paths b*\nb tests --lib
c about three\nc paths c\nc tests --lib\nc setup 10
";

/// Each suite takes 10 minutes, and has passed this many days ago.
const PASSES: &str = r#"
    . scripts/suite-table
    for pass in "a 1" "b 2" "c $0"; do
        set -- $pass
        echo "$1 $(key "$1") $(key common) $(date -u -d "$2 days ago" +%F) 10"
    done >.ci/passed.tsv
"#;

/// Returns the suites that run in full, or the error.
fn plan(age_of_c_days: u32, change: &str, minute: u32) -> String {
    let project = tempfile::tempdir().unwrap();
    let (root, scripts) =
        (project.path(), Path::new(env!("CARGO_MANIFEST_DIR")).join("../scripts"));
    for folder in ["scripts", ".ci"] {
        fs::create_dir(root.join(folder)).unwrap();
    }
    fs::write(root.join(".ci/suites"), TABLE).unwrap();
    let script = format!(
        "cp \"$1/plan\" \"$1/suite-table\" scripts; touch a b c core; {PASSES} {change}; bash scripts/plan {minute}"
    );
    let mut shell = Command::new("bash");
    shell.args(["-ec", &script, &age_of_c_days.to_string()]).arg(scripts).current_dir(root);
    let output = shell.output().unwrap();
    if !output.status.success() {
        return String::from_utf8(output.stderr).unwrap();
    }
    let plan = String::from_utf8(output.stdout).unwrap();
    assert_eq!(plan.lines().count(), 3, "{plan}");
    plan.lines().filter_map(|line| Some(line.split_once(" run ")?.0)).collect::<Vec<_>>().join(" ")
}

#[test]
fn suites_are_chosen_by_the_content_of_their_files() {
    const REMEDY: &str = ". Run `make long` as root, and commit .ci/passed.tsv.\n";
    let too_long = format!(
        "FAILED: the files of c a have changed, and these suites would end at minute 81 of 80{REMEDY}"
    );
    let overdue =
        format!("FAILED: no time is left for c, which last passed more than 7 days ago{REMEDY}");
    // The age of c's pass, the change, the minute at which the suites begin, and the result.
    for (age, change, minute, expected) in [
        // Without a change, only the oldest pass that fits is repeated.
        (3, "true", 20, "c"),
        (3, "true", 40, "b"),
        (30, "touch README.md", 50, ""),
        // A suite whose own files have changed comes first, and may take longer.
        (3, "echo broken >a", 20, "a c"),
        (3, "echo broken >a", 70, "a"),
        (3, "touch a-new", 50, "a"),
        (3, "rm b", 50, "b"),
        (3, "echo 'a tests --bins' >>.ci/suites", 50, "a"),
        (3, "sed -i /^a/d .ci/passed.tsv", 50, "a"),
        (3, "echo broken | tee a c", 51, &too_long),
        // A change that is taken back is none.
        (3, "echo broken >a; : >a", 50, ""),
        // After a common change, the oldest passes get the time.
        (3, "echo new >core", 0, "c b a"),
        (3, "echo new >core", 25, "c b"),
        (6, "echo new >core", 45, "b"),
        (9, "echo new >core", 45, &overdue),
    ] {
        let change = format!("{{ {change}; }} >/dev/null");
        assert_eq!(plan(age, &change, minute), expected, "{change} at minute {minute}");
    }
}
