//! A cluster is restored from a backup that is older than its disks: on Ceph, in a directory and on the host.

use super::{Lab, can_run};

const GUEST: &str =
    "--image tiny --memory 128 --nic none --cmdline g.tick=0~g.noshell=1~g.numbers=1";

/// The id of the orphan whose field has this value.
fn orphan(lab: &Lab, field: &str, value: impl Into<serde_json::Value>) -> String {
    let value = value.into();
    let rows = lab.json("orphan list --foreign").unwrap();
    let row = rows.as_array().unwrap().iter().find(|row| row[field] == value);
    row.unwrap_or_else(|| panic!("{rows:#}"))["orphan"].as_str().unwrap().to_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn restored_cluster_follows_moved_disks_and_adopts_unknown_ones() {
    if !can_run("a restore with newer disks") {
        return;
    }
    let mut lab = Lab::start(1).await;
    let directory = tempfile::tempdir().unwrap();
    let key = directory.path().join("key");
    std::fs::write(&key, lab.try_run("secret init").unwrap().lines().next().unwrap()).unwrap();
    lab.create_db("--pool shared");
    lab.run("cluster backup --out night.backup; vm move-disks db --to ceph --encrypt");

    let after = lab.snapshot("after");
    lab.run("vm pause db");
    for (vm, options) in [("local", "--disk 24"), ("late", "--disk 32 --pool ceph --encrypt")] {
        lab.run(&format!("vm create {vm} {GUEST} {options}"));
        lab.await_output(&format!("vm logs {vm}"), "numbers written");
        lab.run(&format!("vm pause {vm}"));
    }
    lab.run(
        "vm stop local --force; volume create data --size 8M --pool shared; vm attach local data",
    );
    lab.run(
        "volume create old --size 12M --encrypt; vm attach local old; snapshot create local kept",
    );

    // A failover sets a volume aside like this. The image is another cluster's.
    let local = lab.field("local", "id");
    let old = lab.json("volume get old").unwrap()["id"].as_str().unwrap().to_owned();
    let host = lab.cluster.instance_directory(0, &local).join("../..");
    let aside = host.join(format!("orphans/{local}.1"));
    std::fs::create_dir_all(&aside).unwrap();
    std::fs::rename(host.join("volumes").join(&old), aside.join(&old)).unwrap();
    lab.ceph()
        .run("rbd create --size=4M vms/novacron-vm-00000000-0000-0000-0000-000000000009.0_root")
        .unwrap();

    lab.cluster.kill(0).unwrap();
    lab.run("node reset --yes; init --restore night.backup --access-out new.json");
    lab.cluster.write_access(&lab.cluster.access_of(0, "new.json").unwrap()).unwrap();
    lab.cluster.start_node(0).unwrap();

    // The comparison needs no key.
    lab.await_output("snapshot list db", "found-1");
    lab.await_output("orphan list", "late");
    println!("{}", lab.try_run("orphan list --foreign").unwrap());
    lab.run(&format!("secret unlock --recovery-key {}", key.display()));
    let found = lab.found_after("vm rollback db found-1", "db");
    assert!(after.contains(&found), "{found} is not in {after:?}");
    lab.run("vm stop db --force");

    for (vm, size_mib) in [("local", "24"), ("late", "32")] {
        lab.run(&format!(
            "orphan adopt {} {vm} {GUEST} --end-guest --stopped",
            orphan(&lab, "sizeMib", size_mib)
        ));
        assert!(lab.found_after(&format!("vm start {vm}"), vm) > 0, "{vm} has lost its data");
        lab.run(&format!("vm stop {vm} --force"));
    }
    lab.run(&format!("orphan adopt {} old; vm attach local old", orphan(&lab, "sizeMib", "12")));
    lab.await_output("snapshot get local found-1 -o json", "\"old\"");
    lab.run("vm rollback local found-1; vm start local");

    let foreign = orphan(&lab, "foreign", true);
    assert!(!lab.try_run("orphan list").unwrap().contains(&foreign));
    assert!(
        lab.try_run(&format!("orphan delete {foreign}")).unwrap_err().contains("another cluster")
    );
    lab.run(&format!(
        "orphan delete {foreign} --force; orphan delete {}",
        orphan(&lab, "pool", "shared")
    ));
    lab.await_output("orphan list --foreign -o json", "[]");
}
