//! `recovery start` on a machine that is no node yet.

use super::*;

#[test]
fn one_command_brings_the_vms_back_on_a_new_machine() {
    let store = tempfile::tempdir().unwrap();
    let [url, moved] = ["nas", "moved"].map(|name| store.path().join(name).display().to_string());
    let Some(old) = Machine::with_vm(&url) else { return };

    let key = old.ok("secret rotate");
    for line in [
        "volume create data --size 16M",
        "vm attach web data",
        "backup create web --store nas",
        "vm create scratch --image disk --memory 64",
        "cluster backup --store nas",
        "vm create late --image disk --memory 64",
        "backup create late --store nas",
    ] {
        old.ok(line);
    }
    let ids =
        |machine: &Machine| [machine.column("vm list", "id"), machine.column("volume list", "id")];
    let before = ids(&old);
    drop(old);
    std::fs::rename(&url, &moved).unwrap();

    // The new machine has the lost one's name.
    let mut new = Machine::new("h1").unwrap();
    new.write("key", &key);
    let start = format!("recovery start {moved} --password-file password");
    new.refused(&start, "--site-is-off");
    new.refused(&format!("{start} --site-is-off"), "--recovery-key");
    new.refused(
        &format!("recovery start {moved} --password-file wrong --recovery-key key --dry-run"),
        "password",
    );

    let start = format!("{start} --site-is-off --recovery-key key");
    new.refused(&start, "start it with `novacron run");
    new.run_node();
    until("the refused host", || {
        new.run("cluster status -o json").out.contains("a host named h1 exists")
    });

    let output = new.run(&start);
    assert!(output.err.contains("1 VM did not come back"), "{}{}", output.out, output.err);
    assert_eq!(ids(&new), before);
    assert_eq!(new.column("vm list", "phase"), ["running", "unknown", "running"]);
    assert_eq!(new.json("recovery report")["vms"][1]["message"], "it has no backup in store nas");
    new.ok("backup create web --store nas");
}
