//! Commands for many VMs change those that the selector means, and no others.

use serde_json::Value;

use crate::{harness::Lab, shell::Shell};

async fn start() -> (Lab, Shell) {
    let lab = Lab::start(1, 2, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);

    shell.ok("project create shop");
    for (name, options) in [
        ("a", "--label tier=gold --label env=test"),
        ("b", "--label tier=silver --label env=test"),
        ("c", "--label tier=silver --label env=prod --label team"),
        ("c", "-p shop --label team"),
    ] {
        shell.ok(&format!("vm create {name} --image tiny --memory 64M {options}"));
    }
    (lab, shell)
}

#[tokio::test(flavor = "multi_thread")]
async fn slip_in_a_selector_changes_nothing() {
    let (lab, shell) = start().await;

    shell.check(&[
        ("vm delete --now -l labels.tier!=gold;labels.env=test", 2, "cannot follow"),
        ("vm delete --now -l labels.tier!=gold,silver", 2, "labels.tier!=gold,labels.tier!=silver"),
        ("vm delete --now -l labels.tier!='gold'", 2, "double quotes"),
        ("vm delete --now -l labels.tier!==gold", 2, "cannot follow"),
        ("vm delete --now -l labels.tier!=", 2, "has no value"),
        ("vm delete --now -l name:", 2, "has no value"),
        ("vm delete --now -l env=test,", 2, "is missing"),
        ("vm delete --now --selector=", 2, "is empty"),
        ("vm delete --now a -A", 2, "needs a selector"),
        ("vm delete --now -l team -A -p shop", 2, "conflicts with --project"),
        ("host label -l rack!=a|b hipaa=2999-01-01", 2, "cannot follow"),
        ("host label host-0001 host-0002 rack=a", 2, "host-0002 is a host"),
        ("backup-policy set x --snapshots -l tier!=gold", 2, "use KEY=VALUE"),
        (r#"api /v1/projects/-/vms:act --json {"action":"delete","filter":"labels.tier!=gold;x"}"#, 2, "cannot follow"),
        (r#"api /v1/projects/-/vms:act --json {"action":"delete","filter":"phase!=runing"}"#, 2, "did you mean"),
        (r#"api /v1/projects/-/vms:act --json {"action":"delete","filter":"labels.x="}"#, 2, "has no value"),
        ("host label host-0001 ssd", 0, "changed"),
        ("host label -l ssd rack=a", 0, "host-0001"),
        ("vm delete --now -l labels.tier!=gold,labels.env=test", 0, "VM b deleted"),
    ]);
    assert_eq!(shell.ok("vm list -A -o name").out, "a\nc\nc\n");
    assert_eq!(shell.ok("host list -l ssd,labels.rack=a -o name").out, "host-0001\n");
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn every_verb_takes_a_selector_in_all_projects() {
    let (lab, shell) = start().await;

    for command in [
        "snapshot create monday",
        "vm rollback monday",
        "snapshot delete monday",
        "vm update --description shared",
        "vm schedule mon-fri 7-20",
        "vm schedule none",
        "vm rebuild",
        "vm pause",
        "vm resume",
        "vm reboot --force",
        "vm migrate",
        "vm stop --force",
        "vm start",
        "vm delete",
    ] {
        let results = shell.ok(&format!("{command} -A -l team -o json")).out;
        let results: Vec<Value> = serde_json::from_str(&results).unwrap();
        assert_eq!(results.len(), 2, "{command}");
    }
    assert_eq!(shell.ok("vm list -A -o name").out, "a\nb\n");
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn power_of_many_vms_changes_in_one_request() {
    let (lab, shell) = start().await;
    let calls = || shell.ok("audit list -o csv --columns call").out;

    shell.check(&[
        ("vm stop -A -l name:\"\"", 0, "VM shop/c stopped"),
        ("vm stop a b", 0, "VM b stopped"),
        ("vm start a b", 0, "VM a started"),
        ("vm list -l phase=running -o name", 0, "a\nb\n"),
    ]);
    assert!(
        calls().contains("ActOnVms") && !calls().contains("StopVm") && !calls().contains("StartVm")
    );

    // A refusal has its reason, and holds up no other VM.
    shell.check(&[
        ("vm pause -l name:\"\"", 1, "(VM_STATE)"),
        ("vm list -l phase=paused -o name", 0, "a\nb\n"),
        ("vm stop a typo --force", 4, "VM a stopped"),
        (
            "credential create help --only power -l env=test -p default --access-out help.json",
            0,
            "",
        ),
        ("vm stop -l name:\"\" --force --access help.json", 0, "VM b stopped"),
    ]);
    lab.cluster.stop().await;
}
