//! `vm-group` and `vm schedule`. Exit codes: 1 refused, 2 invalid input, 3 stuck, 4 not found, 5 name taken, 6 not
//! allowed.

use serde_json::Value;

use super::await_web;
use crate::{
    compute::failover::await_host, fault_env::host_name, harness::Lab,
    money::cost_cli::add_provider, shell::Shell,
};

const PAGE: &str = include_str!("../../../../../docs/vms/vm-groups.md");

fn json(shell: &Shell, line: &str) -> Value {
    serde_json::from_str(&shell.ok(&format!("{line} -o json")).out).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn walk_through_of_the_manual_works() {
    let lab = Lab::start_with_networks(1, 2).await;
    lab.create_image("debian-13").await;
    let shell = Shell::new(&lab);
    shell.write("web.yaml", PAGE.split("```").nth(1).unwrap().trim_start_matches("yaml\n"));
    let lines: Vec<&str> = PAGE.split("\n## ").nth(1).unwrap().lines().collect();
    for pair in lines.windows(2) {
        let Some(line) = pair[0].strip_prefix("$ novacron ") else { continue };
        shell.check(&[(line, 0, if pair[1].starts_with(['$', '`']) { "" } else { pair[1] })]);
        if line.starts_with("vm-group load") {
            await_web(&lab.client(), "GetVmGroup", |web| web["counts"]["healthy"] == 4).await;
            // Without draining, the rollout is quick.
            shell.check(&[
                ("vm-group update web --drain 0", 0, ""),
                ("vm-group get web", 0, "web.default.internal"),
                ("network why 192.0.2.7 web:8080", 0, "YES"),
            ]);
        }
    }
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn groups_and_schedules_are_managed_with_commands() {
    let lab = Lab::start(1, 2, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    shell.ok("vm create dev --image tiny --failover rebuild");
    shell.ok("vm-group create web --image tiny --max 3 --target load=5 --drain 0");
    let mut group = json(&shell, "vm-group get web");
    group["spec"]["template"]["failover"] = group["failover"].clone();
    assert_eq!(group["spec"]["template"], json(&shell, "vm get dev")["spec"]);
    shell.check(&[
        ("vm-group create web --image tiny", 5, "web"),
        ("vm-group create new", 2, "--image"),
        ("vm-group create new --image tiny --target cpu=90", 2, "--max 10"),
        ("vm-group create new --image tiny --min 3 --max 2", 2, "below min"),
        ("vm-group get wbe", 4, "there is no VM group wbe in project default"),
        ("vm list --group wbe", 4, "there is no VM group wbe"),
        ("vm-group update web --time-zone Asia/Tokyo", 2, "needs a schedule"),
        ("vm-group load web -1", 2, "from 0 to"),
        ("vm-group load web many", 2, "such as 340"),
        ("vm-group scale web +1", 2, "the number of VMs"),
        ("vm-group scale web 2 --until none", 2, "--min and --max"),
        ("vm-group retry web", 1, "no template that was rolled back"),
        ("vm-group scale web 2", 0, "set to 2 VMs until"),
        ("vm-group wait web", 0, "has 2 healthy VMs"),
        ("vm-group why web", 0, "manual"),
        ("vm-group pause web", 0, "paused"),
        ("vm-group wait web", 3, "`novacron vm-group resume web`"),
        ("vm-group resume web", 0, "resumed"),
        ("vm-group list -A", 0, "default"),
        ("vm-group history web --forecast", 0, "no forecast"),
        ("event list -l vm-group=web", 0, "created"),
        ("credential create queue --only load:web --role admin", 2, "cannot be used with"),
        ("credential create queue --only load:web --access-out queue.json", 0, ""),
        ("context add queue queue.json", 0, ""),
        ("credential list", 0, "load:web"),
        ("vm-group load web 0 --access queue.json", 0, "posted"),
        ("vm list --access queue.json", 6, "load of VM group web"),
        ("vm schedule dev mon-fri 7-20", 0, "runs mon-fri 7-20 UTC"),
        ("vm schedule dev mon 7-20 --time-zone Europe/Berlin", 0, ""),
        ("vm schedule dev tue 7-20", 0, ""),
        ("vm get dev", 0, "tue 7-20 Europe/Berlin"),
        ("vm schedule dev sun 2:30-6", 2, "skip"),
        ("vm schedule dev nights", 2, "mon-fri 7-20"),
        ("vm schedule dev none", 0, "removed"),
    ]);
    let members = shell.ok("vm list --group web -o name").out;
    assert_eq!(members.lines().count(), 2, "{members}");
    for member in members.lines() {
        for (verb, expected) in [("protect", Some(true)), ("unprotect", None)] {
            shell.ok(&format!("vm-group {verb} {member}"));
            let vm = json(&shell, &format!("vm get {member}"));
            assert_eq!(vm["membership"]["protected"].as_bool(), expected);
        }
    }
    let declined = shell.on_terminal("vm-group delete web", "n\n");
    assert!(declined.out.contains("and delete its 2 VMs?"), "{}", declined.out);
    shell.check(&[
        ("vm-group delete web --keep-vms", 0, "deleted"),
        ("vm list -o name", 0, &members),
    ]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn broken_template_fails_the_wait_until_it_is_dismissed() {
    let lab = Lab::start(1, 2, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    shell.write("broken.yaml", "#cloud-config\nhostname: simulate-unhealthy\n");
    shell.check(&[
        // A fifth of them are the three failures that cause a rollback.
        ("vm-group create web --image tiny --min 15 --health tcp:80 --grace 1 --drain 0", 0, ""),
        ("vm-group wait web", 0, ""),
        ("vm-group update web --user-data broken.yaml --health tcp:81", 0, "a fifth at a time"),
        ("vm-group wait web", 3, "is kept for inspection"),
        ("vm-group update web --max 20", 0, ""),
        ("vm-group get web -o json", 0, "hostname: simulate-unhealthy"),
        ("credential create looker --cluster --access-out looker.json", 0, ""),
    ]);
    let rollback = &json(&shell, "vm-group get web --access looker.json")["rollback"];
    assert!(rollback["template"].is_object() && rollback["template"]["userData"].is_null());
    shell.write("old.yaml", "{kind: vm-group, name: web, spec: {template: {image: tiny}}}");
    shell.write("max.yaml", "{kind: vm-group, name: web, spec: {max: 21}}");
    shell.check(&[
        ("vm-group retry web", 0, "a fifth at a time"),
        ("vm-group get web -o json", 0, "tcp:81"),
    ]);
    for (line, part) in [
        ("vm-group dismiss web", ""),
        ("apply -f old.yaml", "rollback open → dismissed"),
        ("vm-group update web --vcpus 1", "is dismissed"),
    ] {
        shell.check(&[
            ("vm-group wait web", 3, "rolled back"),
            ("apply -f max.yaml", 0, ""),
            (line, 0, part),
            ("vm-group wait web", 0, "has 15 healthy VMs"),
            ("vm-group update web --user-data broken.yaml --vcpus 2", 0, ""),
        ]);
    }
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn members_of_a_dead_host_are_replaced_by_default_and_others_are_reported() {
    let mut lab = Lab::start(3, 3, 0).await;
    lab.await_voters(3).await;
    lab.create_image("tiny").await;
    let (shell, client) = (Shell::new(&lab), lab.client());
    for host in 0..3 {
        await_host(&client, &host_name(host), |host| host.fencing == "watchdog").await;
    }
    shell.check(&[
        ("vm-group create web --image tiny --min 3", 0, ""),
        ("vm-group create db --image tiny --min 3 --failover stay", 0, ""),
        ("vm-group create pinned --image tiny --host host-0001", 0, ""),
        ("vm-group wait web", 0, ""),
        ("vm-group wait db", 0, ""),
        ("vm list --group web", 0, "host-0003"),
    ]);
    lab.cluster.stop_node(2).await;
    await_host(&client, "host-0003", |host| host.status == "lost").await;
    shell.check(&[
        ("vm-group wait web", 0, "has 3 healthy VMs"),
        ("vm-group get db", 0, "1 of 3 unreachable"),
        ("vm-group wait db --timeout 1", 3, "once its host is proven to be off"),
        ("host confirm-dead host-0003", 0, ""),
        ("vm-group wait db", 0, "has 3 healthy VMs"),
    ]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn published_port_leads_to_rented_members() {
    let lab = Lab::start_with_networks(1, 1).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    add_provider(&shell, "cloud-of-a-group").await;
    shell.check(&[
        ("vm-group create web --image tiny --rent 0.05/h --health tcp:80 --publish 8080:80", 0, ""),
        ("vm-group wait web", 0, ""),
        ("network why 192.0.2.7 web:8080", 0, "YES"),
        ("host cordon host-0001", 0, ""),
        ("vm-group update web --min 2 --max 2", 0, ""),
        ("vm-group wait web", 0, "has 2 healthy VMs"),
        ("vm-group get web", 0, "web.default.internal"),
    ]);
    let why = shell.run("network why 192.0.2.7 web:8080").out;
    assert!(why.contains("is rented at 198.19.") && why.contains("2 of its 2 VMs"), "{why}");
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn rented_members_come_home_unless_they_are_protected() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    add_provider(&shell, "cloud-during-an-outage").await;
    shell.check(&[
        ("host cordon host-0001", 0, ""),
        (
            "vm-group create web --image tiny --memory 64 --min 3 --max 3 --rent 0.05/h --drain 0",
            0,
            "",
        ),
        ("vm-group wait web", 0, "has 3 healthy VMs"),
    ]);
    let protected = shell.ok("vm list -o name").out.lines().next().unwrap().to_owned();
    shell.ok(&format!("vm-group protect {protected}"));

    shell.ok("host uncordon host-0001");
    let names = |selector: &str| shell.ok(&format!("vm list -l {selector} -o name")).out;
    let deadline = std::time::Instant::now() + std::time::Duration::from_secs(120);
    while names("host!=host-0001").trim() != protected {
        assert!(std::time::Instant::now() < deadline, "{}", shell.ok("vm-group get web").out);

        // One at a time, and the new one first.
        let running = names("phase=running").lines().count();
        assert!((3..=5).contains(&running), "{running}");
        tokio::time::sleep(std::time::Duration::from_millis(200)).await;
    }

    shell.check(&[
        ("vm-group wait web", 0, "has 3 healthy VMs"),
        ("vm-group get web", 0, "own host has room"),
    ]);
    assert_eq!(names("host=host-0001").lines().count(), 2);
    lab.cluster.stop().await;
}
