//! Records say what has changed, by name.

use domain::audit::Record;

use super::{SECRET, text_below, use_cluster};
use crate::harness::{Lab, get_vm};

#[tokio::test(flavor = "multi_thread")]
async fn records_name_objects_and_fields_but_no_free_text() {
    let lab = Lab::start(1, 1, 0).await;
    let shell = use_cluster(&lab).await;
    let id = get_vm(&lab.client(), "web").await.unwrap().id;
    let host = get_vm(&lab.client(), "web").await.unwrap().host;
    shell.write("other-data", &format!("#cloud-config\npassword: {SECRET}b\n"));
    shell.ok("vm create db --image tiny --memory 64 --label team=hr");

    // The command, the object to search for, and a part of its records.
    for (command, object, expected) in [
        ("vm update web --label team=hr", "web", "updated vm web (spec.labels.team=hr)"),
        ("vm stop -l team=hr", "db", "updated vm db (desired=running->stopped)"),
        (
            &format!("vm update {id} --memory 128"),
            "web",
            "web,updated vm web (spec.memory_mib=64->128)",
        ),
        ("vm rebuild web --image tiny --user-data other-data --yes", "web", "spec.user_data"),
        (&format!("vm update web --description {SECRET}"), "web", "(spec.description)"),
        ("volume create data --size 1G", "data", "created volume data (size_mib=1024)"),
        ("vm attach web data", "data", "attached.vm=web"),
        ("vm rename db people", "people", "name=db->people"),
        ("vm delete people --yes", "people", "deleting=false->true"),
        (
            "credential create boss --cluster --role admin",
            "boss",
            "created credential boss (role=admin",
        ),
        ("credential revoke boss", "boss", "revoked=false->true"),
        ("setting set stop-grace-ms 7000", "stop-grace-ms", "value=7000"),
        ("setting set stop-grace-ms 8000", "stop-grace-ms", "value=7000->8000"),
        (&format!("host cordon {host}"), &host, "schedule=open->cordoned"),
    ] {
        shell.ok(command);
        let list = format!("audit list --object {object} -o csv --columns OBJECT,CHANGES");
        shell.check(&[(&list, 0, expected)]);
    }
    assert!(!shell.ok("audit list -o csv --columns OBJECT").out.contains(&id));

    // An id must not tell a project the name of another project's VM.
    shell.check(&[(&format!("--access eve.json vm rename {id} mine"), 4, "")]);
    assert!(!shell.ok("--access eve.json audit list -o json").out.contains("web"));
    assert!(!text_below(&lab.directory().join("n1/audit")).contains(SECRET));
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn large_change_continues_in_records_that_syslog_does_not_cut() {
    let lab = Lab::start(1, 1, 0).await;
    let shell = use_cluster(&lab).await;
    let labels: Vec<_> = (0..30).map(|n| format!("--label k{n:060}=v{n:060}")).collect();
    shell.ok(&format!("vm update web {}", labels.join(" ")));
    shell.check(&[("audit export a", 0, ""), ("audit verify a", 0, "")]);

    let text = text_below(&shell.path("a/changes.jsonl"));
    let lines: Vec<_> = text.lines().filter(|line| line.contains("UpdateVm")).collect();
    assert!(lines.len() > 1 && lines.iter().all(|line| line.len() < 4_096), "{lines:?}");
    let changes = lines.iter().flat_map(|line| Record::parse(line).unwrap().changes);
    assert_eq!(changes.flat_map(|changed| changed.fields).count(), labels.len());
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn restore_of_a_host_is_recorded_for_that_host() {
    let lab = Lab::start(1, 2, 0).await;
    let shell = use_cluster(&lab).await;
    let host = get_vm(&lab.client(), "web").await.unwrap().host;

    shell.ok(&format!("host drain {host}"));
    shell.ok(&format!("host restore {host}"));
    shell.check(&[("audit list -o csv --columns CALL,OBJECT", 0, &format!("RestoreHost,{host}"))]);
    lab.cluster.stop().await;
}
