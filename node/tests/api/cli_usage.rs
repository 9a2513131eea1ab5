//! Everyday use of the CLI: output for scripts, the event log, and Ctrl-C.
//!
//! `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts and no driver failures. `Shell`
//! runs the real CLI as the credential `admin`. Exit codes: 2 invalid input, 4 not found, 5 name taken, 130 Ctrl-C.

use std::process::Command;

use client::v1::{self, events_client::EventsClient};
use eventually::{LIMIT, until};
use serde_json::{Value, json};

use crate::{
    harness::{Lab, create_vm, get_vm, spec, wait_done},
    shell::{Shell, captured},
};

#[tokio::test(flavor = "multi_thread")]
async fn commands_print_json_and_readable_output() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);

    // Checks a command's exit code, and its JSON output at some pointers. A failed command writes its JSON to stderr.
    let check = |line: &str, code: i32, pointers: &[(&str, Value)]| {
        let output = shell.run(line);
        assert_eq!(output.code, Some(code), "{line}: {}{}", output.out, output.err);
        let text = if code == 0 { &output.out } else { &output.err };
        let response: Value =
            serde_json::from_str(text).unwrap_or_else(|_| panic!("{line}: {text}"));
        for (pointer, expected) in pointers {
            assert_eq!(
                response.pointer(pointer),
                Some(expected),
                "{line}: {pointer} in {response}"
            );
        }
    };
    let done = json!("done");
    check(
        "vm create web --image tiny -o json",
        0,
        &[("/kind", json!("vm")), ("/name", json!("web")), ("/status", done.clone())],
    );
    check("vm create db --image tiny -o json", 0, &[("/status", done.clone())]);
    check(
        "vm create web --image tiny -o json",
        5,
        &[("/reason", json!("NAME_TAKEN")), ("/exitCode", json!(5))],
    );
    check("vm create Web --image tiny -o json", 2, &[("/fieldViolations/0/field", json!("name"))]);
    check("vm get none -o json", 4, &[("/reason", json!("NOT_FOUND"))]);
    check("vm restart web -o json", 0, &[("/0/status", done.clone())]);
    check("vm stop web db -o json", 0, &[("/0/status", done.clone()), ("/1/status", done.clone())]);
    check("vm start web db -o json", 0, &[("/0/name", json!("db")), ("/1/name", json!("web"))]);
    check("vm stop db --async -o json", 0, &[("/0/name", json!("db"))]);
    check("host cordon host-0001 -o json", 0, &[("/status", done.clone())]);
    check("host uncordon host-0001 -o json", 0, &[("/status", done.clone())]);
    check("vm rm -l name=web --dry-run -o json", 0, &[("/0/name", json!("web"))]);
    check("vm rm -l name=web -o json", 0, &[("/0/name", json!("web")), ("/0/status", done)]);
    check("event list --kind image --since 1h -o json", 0, &[("/0/changes/0/name", json!("tiny"))]);
    check("event list --by nobody -o json", 0, &[("", json!([]))]);
    check("event list --kind nonsense -o json", 2, &[("/fieldViolations/0/field", json!("kinds"))]);
    check(
        "credential create alice --cluster --ttl 90d --access-out alice.json -o json",
        0,
        &[("/kind", json!("credential"))],
    );
    check("vm ls --access alice.json -o json", 0, &[("/0/name", json!("db"))]);
    check("credential rm alice -o json", 0, &[]);
    check("alert -o json", 0, &[]);

    // Checks that a command's output contains these parts.
    let events = "event list --no-headers -o csv --columns kind,name,event,by";
    let check = |line: &str, parts: &[&str]| {
        let output = shell.run(line);
        let text = output.out + &output.err;
        assert!(parts.iter().all(|part| text.contains(part)), "{line}: {text}");
    };
    check(
        &format!("{events} -l vm=web"),
        &["vm,web,created,admin\n", "vm,web,rebooted,admin\n", "vm,web,deleted,admin\n"],
    );
    check(
        &format!("{events} --kind credential"),
        &["credential,alice,created,admin\n", "alice,revoked,admin\n"],
    );
    check("event list --limit 1", &["TIME", "KIND", "NAME", "EVENT", "BY", "DETAILS"]);
    check("vm list -l tier!=gold", &["did you mean the label \"labels.tier\"?"]);
    check("status", &["use 'novacron cluster status'"]);
    check("node list", &["voters", "n1"]);
    check("vm ssh db", &["novacron vm start db"]);

    // An update marks the VM as needing a reboot, and undoing the update clears the mark.
    assert_eq!(shell.run("vm start db").code, Some(0));
    // The new memory in MiB, and the column `reboot`. The guest was started with the default, 1024.
    for (memory, mark) in [("512", "needed"), ("1024", "-")] {
        assert_eq!(shell.run(&format!("vm update db --memory {memory}")).code, Some(0));
        let shown = shell.run("vm list --no-headers --columns name,reboot -o csv").out;
        assert_eq!(shown, format!("db,{mark}\n"));
    }
    let limited = shell.run("event list --limit 3 --no-headers");
    assert_eq!(limited.out.lines().count(), 3, "{}", limited.out);
    lab.cluster.stop().await;
}

/// For every kind of `by` filter, a watch gets the same changes as a list.
#[tokio::test(flavor = "multi_thread")]
async fn watch_filtered_by_author_matches_the_list() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let (alice, _) = lab.client_as("operator", "alice").await;
    wait_done(&alice, &create_vm(&alice, "web", spec()).await.unwrap()).await;
    let client = lab.client();
    let list = async |by: &str| {
        let request =
            v1::ListEventsRequest { by: by.to_owned(), limit: 1000, ..Default::default() };
        let listed = client.call(request, async |channel, request| {
            EventsClient::new(channel).list_events(request).await
        });
        listed.await.unwrap().events
    };
    let since_revision = list("").await[0].revision;
    let created = list("admin").await.into_iter().flat_map(|event| event.changes);
    let id = created.filter(|change| change.name == "alice").map(|change| change.object).next();
    for by in ["alice", &id.unwrap(), "admin", "node n1"] {
        let listed = list(by).await;
        assert!(!listed.is_empty(), "{by}");
        let by = by.to_owned();
        let mut watch = client.watch(v1::WatchRequest { since_revision, by, ..Default::default() });
        for event in listed {
            let next = tokio::time::timeout(LIMIT, watch.next());
            let next = next.await.expect("the event is not sent").unwrap();
            assert_eq!((next.revision, next.changes.len()), (event.revision, event.changes.len()));
        }
    }
    lab.cluster.stop().await;
}

/// Whether the process has a handler for SIGINT.
fn handles_interrupts(pid: &str) -> bool {
    const SIGINT_BIT: u64 = 1 << 1;
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap();
    let caught = status.lines().find_map(|line| line.strip_prefix("SigCgt:")).unwrap();
    u64::from_str_radix(caught.trim(), 16).unwrap() & SIGINT_BIT != 0
}

/// After Ctrl-C, the CLI lists the operations that continue.
#[tokio::test(flavor = "multi_thread")]
async fn interrupted_command_lists_the_operations_that_continue() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    // Starts a command, interrupts it once `vm` exists (if one is named), and checks that stderr has these parts.
    let check = async |line: &str, vm: &str, parts: &[&str]| {
        let mut child = shell.command(line).spawn().unwrap();
        let pid = child.id().to_string();
        until("the CLI handles Ctrl-C", async || handles_interrupts(&pid)).await;
        until("the VM exists", async || vm.is_empty() || get_vm(&lab.client(), vm).await.is_ok())
            .await;
        if !line.contains(" -o ") {
            // Once the CLI knows the operation, it prints why that waits.
            std::io::Read::read_exact(child.stderr.as_mut().unwrap(), &mut [0]).unwrap();
        }

        assert!(Command::new("kill").args(["-INT", &pid]).status().unwrap().success());
        let output = captured(child.wait_with_output().unwrap());
        assert_eq!(output.code, Some(130), "{line}: {}", output.err);
        assert!(parts.iter().all(|part| output.err.contains(part)), "{line}: {}", output.err);
        assert!(!parts.is_empty() || output.err.is_empty(), "{line}: {}", output.err);
    };
    // No host has this label, so the command waits until it is interrupted.
    let unplaceable = "--image tiny --host-label rack=none";
    check(
        &format!("vm create web {unplaceable}"),
        "web",
        &["VM web is not created yet", "novacron operation wait", "novacron operation cancel"],
    )
    .await;
    check(&format!("vm create db {unplaceable} -o json"), "db", &["\"INTERRUPTED\"", "130"]).await;
    check("event list -f -o name", "", &[]).await;
    lab.cluster.stop().await;
}
