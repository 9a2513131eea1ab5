//! Bad input is refused with its remedy, and changes nothing.

use serde_json::json;

use super::{advise, json, next_month, set_window, start};
use crate::{call::check_refusals, harness::Lab, shell::Shell};

#[tokio::test(flavor = "multi_thread")]
async fn bad_policies_are_refused() {
    let lab = Lab::start(1, 0, 0).await;
    let shell = Shell::new(&lab);
    let before = json(&shell, "project get default")["etag"].clone();
    for (window, expected) in [
        ("", "it would never open"),
        (";", "advice.window: must have 1 to"),
        ("sat 02:00-02:00", "two different times"),
        ("sat 24:00-00:00", "two different times"),
        ("sat 02:00-02:05", "give it at least 10 minutes"),
        ("sat 05:00-02:00", "ends before it begins; swap the times"),
        ("sat 02:00-25:00", "such as \"mon-fri 7-20\""),
        ("someday 2-5", "such as \"mon-fri 7-20\""),
        ("sat", "such as \"mon-fri 7-20\""),
        ("sat 2-5=4", "leave it out"),
    ] {
        let output = set_window(&shell, window);
        assert!(
            output.code == Some(2) && output.err.contains(expected),
            "{window}: {}",
            output.err
        );
    }
    shell.check(&[
        ("project update default --advice yes", 2, "off, advise, apply"),
        ("project update default --advice-share 0", 2, "from 1 to 100"),
        ("project update default --advice-share 101", 2, "from 1 to 100"),
        ("project update default --time-zone Europe/Berlin", 2, "needs a window"),
        ("project update default --window 4-5 --time-zone Moon/Base", 2, "no time zone"),
        // The clocks skip these minutes in spring.
        ("project update default --window 2:10-2:50 --time-zone Europe/Berlin", 2, "advice.window"),
        ("project update none --advice apply", 4, "there is no project none"),
    ]);
    let update = |advice| json!({"project": "default", "advice": advice});
    let refusals = [
        ("UpdateProject", update(json!({"mode": "yes"})), "advice.mode: use off"),
        ("UpdateProject", update(json!({"dailyPercent": 101})), "advice.daily_percent: must"),
    ];
    check_refusals(&lab.client(), &refusals).await;
    assert_eq!(json(&shell, "project get default")["etag"], before);
    shell.check(&[
        ("project update default --window 22-4 --time-zone Asia/Tokyo", 0, "22-4 Asia/Tokyo"),
        ("project update default --window 23-4", 0, "23-4 Asia/Tokyo"),
        ("project update default --window none", 0, "quiet hour"),
    ]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn unknown_and_outdated_advice_is_refused() {
    let (lab, shell) = start("advice-out-of-date").await;
    advise(&shell, &["kept", "resized", "stopped", "deleted", "repriced"]);
    let missing = "does not exist, or is out of date; see `novacron advice list`";
    shell.check(&[
        ("advice apply", 2, "<ID>"),
        ("advice apply kept", 2, "use a number from the column ID"),
        ("advice get 0", 2, "use a number from the column ID"),
        ("advice get 99999999999999999999", 2, "use a number from the column ID"),
        ("advice get 99", 4, missing),
        ("advice undo 99", 4, missing),
        ("advice apply 1 99", 4, missing),
        ("advice dismiss 1 99", 4, missing),
        ("advice apply 1 --when tomorrow", 2, "now, quiet-hour, window"),
        ("advice apply 1 --when window", 2, "project default has no window; set one with"),
        ("advice undo 1", 1, "cannot be undone: its status is proposed"),
        ("advice list -p none", 4, "there is no project none"),
        ("advice savings -p none", 4, "there is no project none"),
        // Plans withdraw only proposed advice, so an hourly one cannot change the errors below.
        ("advice dismiss 2 3 5", 0, ""),
        ("vm update resized --memory 1536", 0, ""),
        ("advice apply 1 2", 1, "advice 2 is out of date: the VM has changed; see `novacron"),
        ("advice get 2", 0, "out of date: the VM has changed"),
        ("vm stop stopped", 0, ""),
        ("advice apply 3", 1, "out of date: the VM is not running"),
        ("vm delete deleted", 0, ""),
        ("advice apply 4", 4, missing),
        ("advice get 1", 0, "status       proposed"),
        ("advice apply 1", 0, "applied"),
        ("advice apply 1", 1, "cannot be applied: its status is applied"),
        ("advice dismiss 1", 1, "cannot be dismissed: its status is applied"),
        ("vm update kept --memory 1536", 0, ""),
        ("advice undo 1", 1, "cannot be undone: the VM has changed since"),
        ("price set cloud/sim-1/medium-2 none", 0, ""),
        ("advice apply 5", 1, "out of date: it would save nothing"),
    ]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn bad_commitments_are_refused() {
    let (lab, shell) = start("advice-with-bad-commitments").await;
    let add = |name: &str, vcpus: &str, until: &str| {
        format!("commitment add {name} --vcpus {vcpus} --until {until}")
    };
    let (name, day) = ("cloud/sim-1/medium", &next_month());
    shell.check(&[
        (&add("cloud/sim-1/m7i", "4", day), 2, "sim-1 has no family m7i; name one such as medium"),
        (&add("cloud/sim-1/small-1", "4", day), 2, "name one such as small"),
        (&add("cloud/moon/medium", "4", day), 2, "no prices for region moon"),
        (&add("none/sim-1/medium", "4", day), 4, "there is no provider none"),
        (&add("cloud/medium", "4", day), 2, "as in aws/eu-central-1/m7i"),
        (&add("cloud//medium", "4", day), 2, "as in aws/eu-central-1/m7i"),
        (&add(&(name.to_owned() + &"m".repeat(5_000)), "4", day), 2, "family: must have 1 to"),
        (&add(name, "0", day), 2, "vcpus: "),
        (&add(name, "1000001", day), 2, "vcpus: "),
        (&add(name, "4", "2020-01-01"), 2, "until: must be in the future"),
        (&add(name, "4", "2999-01-01"), 2, "at most 10 years from now"),
        (&add(name, "4", "2030-02-30"), 2, "use a date such as"),
        (&format!("commitment add {name} --vcpus 4"), 2, "--until"),
        (&format!("commitment remove {name}"), 4, "there is no commitment cloud/sim-1/medium"),
        ("commitment list", 0, "nothing found"),
    ]);
    lab.cluster.stop().await;
}
