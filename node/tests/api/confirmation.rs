//! Commands that delete data ask first on a terminal, and never without one.
//!
//! `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts and no driver failures. `Shell`
//! runs the real CLI as an admin; `ok` asserts exit code 0. `on_terminal` types its second argument. Exit codes: 1
//! declined, 4 not found.

use crate::{harness::Lab, shell::Shell};

#[tokio::test(flavor = "multi_thread")]
async fn deleting_data_asks_on_a_terminal() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    for line in [
        "image create spare",
        "vm create web --image tiny",
        "vm create db --image tiny",
        "vm create old --image tiny",
        "volume create scratch --size 1G --delete-with-vm",
        "volume create data --size 1G",
        "vm attach web scratch",
        "vm attach web data",
        "snapshot create web golden",
        "snapshot create db monday",
    ] {
        shell.ok(line);
    }
    let web = "VMs: web (running)\nSnapshots deleted too: web/golden\nDelete VM web of project default and its disks? [y/N]";
    // A command, its question, and a command that finds the object.
    let cases = [
        ("snapshot delete db monday", "snapshot monday of VM db? [y/N]", "snapshot get db monday"),
        ("vm delete web", web, "vm get web"),
        ("vm delete -l name=db", "VMs: db (running)\nDelete VM db of", "vm get db"),
        ("volume delete data", "volume data of project default", "volume get data"),
        ("image delete spare", "Delete image spare? [y/N]", "image get spare"),
    ];
    for (line, question, get_line) in cases {
        let declined = shell.on_terminal(line, "n\n");
        let screen = declined.out.replace('\r', "");
        assert!(screen.contains(question), "{line}: {screen}");
        // After "n" the command fails and the object exists. After "y" it succeeds and the object is missing.
        assert_eq!(
            (declined.code, shell.run(get_line).code),
            (Some(1), Some(0)),
            "{line}: {screen}"
        );
        let agreed = shell.on_terminal(line, "y\n");
        assert_eq!((agreed.code, shell.run(get_line).code), (Some(0), Some(4)), "{}", agreed.out);
    }
    let orphan = shell.on_terminal("host delete-orphan host-0001 x", "n\n").out;
    assert!(orphan.contains("[y/N]") && orphan.contains("nothing was deleted"), "{orphan}");

    // One mistyped name fails the whole command.
    assert_eq!(shell.on_terminal("vm delete old nosuch", "y\n").code, Some(4));
    let forced = shell.on_terminal("vm delete old --yes", "");
    assert!(forced.code == Some(0) && !forced.out.contains("[y/N]"), "{}", forced.out);
    shell.ok("vm create web --image tiny");
    assert!(!shell.ok("vm delete web").err.contains("[y/N]"));
    assert_eq!(shell.ok("vm list -o name").out, "");
    lab.cluster.stop().await;
}
