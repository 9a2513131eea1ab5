//! The commands in docs/vms/storage.md restore a VM that was broken from inside.
//!
//! The VM `db` is a real guest on a single host, and prints `GUEST-UP` at each boot. Commands are typed at its console.
//! They end with `$((40 + 2))`, so that 42 in the output proves that they ran and were not just echoed.

use eventually::{Wait, eventually};
use novacron_lab::Hosts;

use crate::{
    compute::{real::type_at_console, screens::screenshot},
    harness::{await_phase, cluster_of, console_log, guest},
    ticking_guest::can_run,
};

const PAGE: &str = include_str!("../../../../docs/vms/storage.md");

/// The commands of the first block of a section, without `novacron` and comments.
fn documented_commands(section: &str) -> Vec<Vec<&'static str>> {
    let (_, rest) = PAGE.split_once(&format!("\n## {section}\n")).unwrap();
    let (_, rest) = rest.split_once("```sh\n").unwrap();
    let (block, _) = rest.split_once("```").unwrap();
    let words = |line: &'static str| line.split_whitespace().take_while(|word| *word != "#");
    block.lines().map(|line| words(line).skip(1).collect()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn rollback_restores_a_vm_that_was_broken_from_inside() {
    if !can_run("a VM that is broken from inside") {
        return;
    }
    let documented_commands = documented_commands("Snapshots");
    let [snapshot, rollback] = documented_commands.as_slice() else {
        panic!("the page begins with {documented_commands:?}")
    };
    let cluster = cluster_of(1, Hosts::Real).await;
    let client = cluster.client().unwrap();
    let run = |words: &[&str]| cluster.novacron(0, words).unwrap();
    run(&["image", "create", "disk", "--raw", guest().disk.to_str().unwrap()]);
    run(&["vm", "create", "db", "--image", "disk", "--memory", "128", "--nic", "none"]);
    let boots = async |count: usize| {
        let wait = Wait::start();
        while console_log(&client, "db").await.matches("GUEST-UP").count() < count {
            wait.pause("it does not boot").await;
        }
    };
    boots(1).await;
    run(snapshot);

    // Overwrite the start of the guest's own disk, with its boot loader.
    let destroy = "dd if=/dev/zero of=/dev/vda bs=1M count=8 && sync && echo broken-$((40 + 2))\n";
    let wait = Wait::start();
    while !type_at_console(&cluster, "db", destroy).contains("broken-42") {
        wait.pause("the console does not respond").await;
    }
    run(&["vm", "reboot", "db", "--force"]);
    eventually(async || {
        let shown = screenshot(&client, "db").await.text();
        if shown.contains("No bootable device") {
            return Ok(());
        }
        Err(format!("it is not broken:\n{shown}"))
    })
    .await;

    run(rollback);
    await_phase(&client, "db", "running").await;
    boots(2).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rollback_restores_a_volume_that_was_attached_again() {
    if !can_run("a rollback of a volume") {
        return;
    }
    let cluster = cluster_of(1, Hosts::Real).await;
    let run = |line: &str| cluster.novacron(0, &line.split(' ').collect::<Vec<_>>()).unwrap();
    // Repeats a command in the guest until it prints what is expected.
    let shell = |command: &str, expected: &str| {
        let wait = Wait::start();
        loop {
            let printed = type_at_console(&cluster, "db", &format!("{command}\n"));
            if printed.contains(expected) {
                return;
            }
            wait.block(format!("{command}: {printed}"));
        }
    };
    let write = |text: &str| {
        let command =
            format!("test -b /dev/vda && echo {text} >/dev/vda && sync && echo {text}-$((40 + 2))");
        shell(&command, &format!("{text}-42"));
    };
    guest().import(&cluster, "tiny").unwrap();
    run("vm create db --image tiny --memory 128 --nic none");
    run("volume create data --size 8M");
    run("vm attach db data");
    write("ONE");
    run("snapshot create db before");
    write("TWO");
    for line in ["vm attach db data", "vm detach db data", "vm attach db data"] {
        run(line);
    }
    run("vm rollback db before");
    shell("echo read-$(head -c 3 /dev/vda)", "read-ONE");
}
