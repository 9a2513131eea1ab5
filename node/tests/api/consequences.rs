//! A change says what it takes away, and input is not misread in silence.
//!
//! `Shell` runs the real CLI as an admin. Exit codes: 1 declined, 2 invalid input, 4 not found.

use serde_json::{Value, json};

use crate::{
    call::{list, ok},
    harness::Lab,
    shell::Shell,
};

/// `db` has a replica, snapshots, a firewall, a published port and an external address.
async fn start(nodes: usize) -> (Lab, Shell) {
    let lab = Lab::start_with_networks(nodes, 3).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    for line in [
        "network create lab",
        "backup-policy set mirror --replica -l app=db",
        "backup-policy set hourly --snapshots -l tier=gold",
        "firewall create pg --to app=db --port 5432",
        "vm create db --image tiny --nic lab --label app=db --label tier=gold --publish 5432 --failover restart",
        "vm create web --image tiny --nic lab",
        "address pool set office --range 192.0.2.10-192.0.2.19 --quota default=2",
        "address create ip --pool office --vm db",
        "vm-group create pool --image tiny --min 3 --max 5",
    ] {
        shell.ok(line);
    }
    (lab, shell)
}

fn losses(outcome: &Value) -> Vec<String> {
    let name = |loss: &Value| format!("{} {}", loss["name"], loss["what"]).replace('"', "");
    list(&outcome["losses"]).iter().map(name).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn outcome_lists_what_a_change_takes_away() {
    let (lab, shell) = start(3).await;
    let shell = shell.accepting("all");
    // This policy takes no snapshot during the test. One would make the cluster refuse `--failover rebuild`.
    let in_three_days = jiff::Timestamp::now() + jiff::SignedDuration::from_hours(72);
    let day = in_three_days.strftime("%a").to_string().to_lowercase();
    shell.ok(&format!("backup-policy set weekly --snapshots -l tier=bronze --hours {day}"));

    let table: &[(&str, &[&str])] = &[
        ("vm update db --description notes", &[]),
        ("vm stop web --force", &[]),
        ("vm update db --label tier=silver", &["db snapshots"]),
        ("vm update web --label tier=bronze", &[]),
        ("vm update web --failover rebuild", &["web snapshots"]),
        ("backup-policy pause hourly", &[]),
        ("backup-policy delete hourly", &[]),
        ("firewall create all --to app=db --port 22", &[]),
        ("firewall delete all", &[]),
        ("firewall update pg --to app=database", &["db firewall"]),
        ("address update ip --vm web", &["web firewall", "db external_address"]),
        ("backup-policy delete mirror", &["db replica", "db failover"]),
        ("vm update db --publish none", &["db port"]),
        ("vm rename db old", &["db dns_name"]),
        ("vm-group create old --image tiny --nic lab --min 0 --max 1", &["old dns_name"]),
        ("vm update old --nic none", &["old nic", "old address"]),
        ("vm-group update pool --min 2 --max 2", &["pool vms"]),
        ("vm delete old", &[]),
    ];
    for (line, expected) in table {
        let output: Value =
            serde_json::from_str(&shell.ok(&format!("{line} -o json")).out).unwrap();
        assert_eq!(losses(output.get(0).unwrap_or(&output)), *expected, "{line}");
    }
    // An absent `max` is 0.
    let template = json!({"vcpus": 1, "memoryMib": 64, "image": "tiny"});
    let update = json!({"vmGroup": "pool", "spec": {"template": template}});
    let outcome = ok(&lab.client(), "UpdateVmGroup", update).await;
    assert_eq!(outcome["losses"][0]["message"], "VM group pool shrinks from 2 to 0");
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn loss_is_a_question_on_a_terminal_and_a_refusal_elsewhere() {
    let (lab, shell) = start(1).await;
    shell.write("db.yaml", "{kind: vm, name: db, spec: {labels: {tier: null}}}");
    let open = "loses its last firewall, and accepts every connection through its network, 192.0.2.10, its published";
    let cases = [
        ("vm update db --label no-backup=test", "VM db gets no more scheduled snapshots"),
        ("apply -f db.yaml", "VM db gets no more scheduled snapshots"),
        (
            "backup-policy set hourly --replica -l tier=gold",
            "VM db gets no more scheduled snapshots",
        ),
        ("backup-policy delete mirror", "VM db no longer fails over"),
        ("firewall update pg --to app=x", open),
        ("vm rename db other", "VM db loses its DNS name db.default.internal"),
        ("vm-group update pool --min 1 --max 1", "VM group pool shrinks from 3 to 1"),
    ];
    // Each change is declined, so it is asked about again.
    for (line, warning) in cases.iter().chain(&cases) {
        let asked = shell.on_terminal(line, "n\n");
        let is_asked = asked.out.contains(warning) && asked.out.contains("Continue? [y/N]");
        assert!(is_asked && asked.code == Some(1), "{line}: {}", asked.out);
    }
    for (line, input, warnings) in [
        ("vm update db --description notes", "", 0),
        ("vm rename web www", "y\n", 1),
        ("vm rename www web --yes", "", 1),
    ] {
        let done = shell.on_terminal(line, input);
        assert_eq!(
            (done.code, done.out.matches("warning").count()),
            (Some(0), warnings),
            "{}",
            done.out
        );
    }
    let warning = "warning: VM db gets no more scheduled snapshots";
    shell.check(&[
        ("plan -f db.yaml", 0, warning),
        ("backup-policy update hourly -l tier=x --dry-run", 0, warning),
        ("apply -f db.yaml", 1, "`--accept-loss snapshots`"),
        ("apply -f db.yaml --accept-loss snapshots", 0, warning),
    ]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn new_vm_is_told_what_it_does_not_get() {
    let (lab, shell) = start(1).await;
    for line in [
        "vm schedule db mon-fri 9-17",
        "vm delete db",
        "vm update web --publish 5432",
        "address update ip --vm web --accept-loss firewall",
        "vm-group create api --image tiny --nic lab --min 0 --max 1",
    ] {
        shell.ok(line);
    }
    let undeleted = shell.ok("vm undelete db --stopped").err;
    for line in [
        "VM db is back without its published port 5432; see `novacron vm update db --publish 5432`",
        "its external address ip; see `novacron address update ip --vm db`",
        "its schedule; see `novacron vm schedule db \"mon-fri 9-17\" --time-zone",
    ] {
        assert!(undeleted.contains(line), "{undeleted}");
    }
    let taken = "gets no DNS name: api.default.internal leads to VM group api";
    shell.check(&[
        ("vm rename web api", 0, taken),
        ("vm rename api web", 0, "renamed"),
        ("vm create api --image tiny --nic lab", 0, taken),
    ]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn policies_groups_and_projects_take_their_further_options() {
    let (lab, shell) = start(1).await;
    let shell = shell.accepting("snapshots");
    let policy = "backup-policy get hourly -o csv --no-headers --columns every,hours";
    let group = "vm-group get pool -o json";
    shell.check(&[
        ("backup-policy update hourly --hours 22-6 --must-freeze", 0, "hours: - → 22:00-06:00"),
        ("backup-policy update hourly --hours sun --must-freeze=false", 0, "must freeze: yes → no"),
        ("backup-policy pause hourly", 0, "paused"),
        (policy, 0, "1d (paused),sun 00:00-24:00"),
        ("backup-policy resume hourly", 0, "resumed"),
        ("backup-policy pause mirror", 2, "does not apply to replicas"),
        ("firewall create mixed --to a=b --port 443/TCP --port ICMP", 0, "created"),
        ("vm-group update pool --health AGENT --target CPU=80", 0, "updated"),
        ("vm-group update pool --label team=shop", 0, "it keeps its VMs"),
        (group, 0, "\"templateVersion\": 1"),
        ("vm-group replace pool", 0, "a fifth at a time"),
        (group, 0, "\"templateVersion\": 2"),
        ("vm update web --publish 9000-9002:8000-8002", 0, "updated"),
        ("vm get web -o json", 0, "\"9002:8002\""),
        ("vm update web --publish 1000-2000", 2, "at most 64 ports"),
        ("project update default --snapshots 0 --ports 443,8000-8999", 0, "updated"),
        ("project update default --vms 50", 0, "updated"),
        ("project get default -o csv --columns snapshots,ports", 0, "0 of 0,\"443,8000-8999\""),
        ("snapshot create web now", 1, "1 snapshots (0 now, 0 allowed)"),
    ]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn input_is_understood_or_refused() {
    let (lab, shell) = start(1).await;
    for (file, name, fields) in [
        ("no-prefixes", "new", "fromPrefixes: [], ports: [1]"),
        ("blank-prefixes", "new", "fromPrefixes: null, ports: [1]"),
        ("blank-from", "new", "from: null, ports: [1]"),
        ("blank-to", "new", "to: null, ports: [1]"),
        ("blank-ports", "new", "from: {}, ports: null"),
        ("one-source", "new", "from: {a: b}, fromPrefixes: [], ports: [1]"),
        ("exported", "new", "from: {}, ports: []"),
        ("last-port", "pg", "to: {app: db}, from: {}, ports: []"),
    ] {
        shell.write(file, &format!("{{kind: firewall, name: {name}, spec: {{{fields}}}}}"));
    }
    let policy = "backup-policy get hourly -o csv --no-headers --columns labels,every,hours,keep";
    shell.check(&[
        ("apply -f no-prefixes", 2, "`fromPrefixes` is empty, which would accept every source"),
        ("apply -f blank-prefixes", 2, "`fromPrefixes` is empty"),
        ("apply -f blank-from", 2, "`from` is empty"),
        ("apply -f blank-to", 2, "`to` is empty"),
        ("apply -f blank-ports", 2, "`ports` is empty"),
        ("plan -f one-source", 0, "create"),
        ("plan -f exported", 0, "warning: firewall new: `ports: []` opens all ports"),
        ("apply -f exported", 1, "`--accept-loss scope`"),
        ("apply -f last-port", 2, "`ports: []` opens all ports"),
        (
            "backup-policy set x --snapshots -l tier=gold -l tier=silver",
            2,
            "two values of the label",
        ),
        ("backup-policy set x --snapshots -l tier=gold,app=db", 0, "it applies to 1 VM"),
        ("vm update web --label a=1 --label a=2", 0, "keeps the last"),
        ("backup-policy update nosuch --every 1h", 4, "nosuch"),
        ("backup-policy update hourly --hours 22:00-06:00", 0, "hours: - → 22:00-06:00"),
        (
            "backup-policy update hourly --every 7d --keep-daily 3 --accept-loss snapshots",
            0,
            "every: 1d → 7d",
        ),
        (policy, 0, "tier=gold,7d,22:00-06:00,\"7 last, 3 daily\""),
        ("backup-policy update hourly --replica", 2, "add another one"),
        ("backup-policy update mirror --every 1h --accept-loss replica", 0, "every: 1m → 1h"),
        ("backup-policy set hourly --snapshots --keep-last 9", 0, "keep.last: 7 → 9"),
        (
            "backup-policy set x --snapshots --keep-daily 7d",
            2,
            "use a whole number, without a unit",
        ),
        ("project update default --budget 4.000", 2, "write 4000 for thousands"),
        ("project update default --budget 4000", 0, "its budget is 4000.00 USD a month"),
        ("price host host-0001 --purchase 14.000", 2, "write 14000 for thousands"),
        ("vm create job --image tiny --rent 50 --dry-run", 0, "read as 50.00/h (36500.00/month)"),
        (
            "vm schedule web mon-fri 9-5",
            0,
            "to 05:00 on the next day; to end in the afternoon, write 09:00-17:00",
        ),
        ("vm schedule web mon-fri 9-17", 0, "next stop: "),
        ("vm cp web:/tmp/a -", 2, "write ./-"),
        ("vm cp a root@web:~/", 2, "root@web:/home/USER/"),
        ("vm exec root@nosuch -- true", 4, "there is no VM nosuch"),
        ("address pool set all --range 198.51.100.0-198.51.100.255", 0, "network's own address"),
    ]);
    lab.cluster.stop().await;
}
