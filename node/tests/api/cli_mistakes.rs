//! What the CLI says about everyday mistakes, and how it reads and shows units and times.
//!
//! `Shell` runs the real CLI as an admin. Exit codes: 2 invalid input, 3 no host can run the VM, 4 not found, 5 name
//! taken.

use crate::{
    harness::Lab,
    shell::{Shell, captured},
};

async fn start() -> (Lab, Shell) {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    shell.ok("vm create web --image tiny --label app=web");
    (lab, shell)
}

#[tokio::test(flavor = "multi_thread")]
async fn mistakes_are_named_with_their_remedy() {
    let (lab, shell) = start().await;
    shell.write("net.yaml", "version: 2\nethernets: {a: [}\n");
    shell.write("big.yaml", "kind: vm\nname: big\nspec: {image: tiny, memory: 2T}\n");
    shell.write("net-vm.yaml", "kind: vm\nname: n\nspec: {image: tiny, networkConfig: 'a: ['}\n");
    shell.write("100.conf", "name: old\ncores: 1\nscsi0: local:100/disk.raw\n");
    shell.write("disk.raw", "data");
    shell.check(&[
        ("vm", 2, "Commands:"),
        ("vm create", 2, "Usage: novacron vm create <NAME>"),
        ("vm edit web", 2, "use 'novacron vm update NAME'"),
        ("vm snapshot web", 2, "use 'novacron snapshot create VM'"),
        ("vm list -p rde", 4, "there is no project rde"),
        ("volume list -p rde", 4, "there is no project rde"),
        ("vm get web -p rde", 4, "there is no project rde"),
        ("vm get wbe", 4, "in project default"),
        ("vm list -A", 0, "PROJECT"),
        ("vm list -l app=web -o name", 0, "web"),
        ("vm delete -l phase!=runing", 2, "did you mean \"running\""),
        (
            "vm update web --label k=\u{1b}]0;X",
            2,
            "spec.labels.k: has a line break or another control",
        ),
        ("vm update web --host-label k=\"\\n\"", 2, "host_labels.k: has a line break"),
        ("host label host-0001 k=a\nb", 2, "has a line break"),
        (
            r#"api /v1/projects/default/locks/l:acquire --json {"owner":"\u001b","ttlMs":"60000"}"#,
            2,
            "owner: has a line break",
        ),
        ("vm list --columns spec.failovr", 2, "there is no column"),
        (
            "vm list -o csv --columns name,spec.failover,spec.tpm,labels.app,labels.x",
            0,
            "web,stay,false,web,-",
        ),
        ("vm update web --rent 0.50/h", 0, "project default may rent nowhere"),
        ("vm-group create far --image tiny --min 0 --max 1 --rent 0.50/h", 0, "may rent nowhere"),
        ("vm list --columns phse", 2, "there is no column"),
        ("vm update web", 0, "VM web unchanged"),
        ("vm update web --memory +64", 2, "without a sign"),
        ("host list", 0, "%  "),
        ("vm create n --image tiny --network-config net.yaml", 2, "spec.network_config: line "),
        ("plan -f net-vm.yaml", 1, "spec.network_config: line "),
        ("vm create huge --image tiny --memory 2T --timeout 3s", 3, "VM huge waits: no host"),
        ("apply -f big.yaml --timeout 3s", 3, "VM big waits: no host"),
        ("vm list", 0, "  MESSAGE\n"),
        ("project create red --vms 0", 0, ""),
        ("vm import 100.conf --failover restart", 2, "nothing was uploaded: spec."),
        ("vm import 100.conf -p red", 2, "nothing was uploaded: project red would exceed"),
        ("image get old", 4, ""),
        ("credential create ci -p red --ttl 1d", 0, ""),
        ("credential revoke ci", 4, "`novacron credential revoke ci -p red`"),
        ("credential list", 0, "EXPIRED"),
        ("vm delete web web", 0, "VM web deleted"),
    ]);
    assert!(!shell.run("vm start --all").err.contains("to pass"));
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn units_are_read_and_scripts_get_the_released_forms() {
    let (lab, shell) = start().await;
    shell.check(&[
        ("setting set stop-grace-ms 1.5m", 0, ""),
        ("setting set voter-grace-ms 120000", 0, ""),
        ("setting set canary-memory-mib 1G", 0, ""),
        ("setting set stop-grace-ms 1G", 2, "a time such as 20s"),
        ("setting set voters-max 5s", 2, "a whole number"),
        ("setting list -o csv", 0, "stop-grace-ms,90000,60000,"),
        ("setting list -o csv", 0, "voter-grace-ms,120000,"),
        ("setting list --columns value", 0, "\n90000\n"),
        ("setting list --columns value", 0, "\n1024\n"),
        ("migration-policy set p --bandwidth 1G --downtime 2s --deadline 10m", 0, ""),
        ("migration-policy get p -o csv --columns bandwidth,downtime", 0, "1024 MiB/s,2000 ms"),
        ("migration-policy get p -o csv --columns deadline", 0, "600000 ms"),
        ("alert-rule set r vm-running --below 1 --for 5m", 0, ""),
        ("alert-rule get r", 0, "300 s"),
        ("silence set s --rule r --for 30m --reason test", 0, ""),
        ("lock acquire l --ttl 1m --wait 1s", 0, ""),
        ("snapshot create web v9", 0, ""),
        ("snapshot create web v10", 0, ""),
        ("snapshot list web -o name", 0, "v9\nv10\n"),
    ]);
    for list in ["snapshot list --columns created", "event list --limit 1 --columns time"] {
        for format in ["table", "csv"] {
            let mut command = shell.command(&format!("{list} -o {format}"));
            let shown = captured(command.env("TZ", "IST-5:30").output().unwrap()).out;
            let is_local = list.starts_with("event") && format == "table";
            assert_eq!(shown.ends_with("Z\n"), !is_local, "{list}: {shown}");
            assert!(shown.contains(':') && !shown.contains('+'), "{list}: {shown}");
        }
    }
    lab.cluster.stop().await;
}
