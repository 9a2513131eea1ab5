//! Stores that lose or damage files, and the recovery of a cluster from one.

use std::fs;

use super::*;

#[test]
fn every_job_notices_lost_backups() {
    let (directory, url) = store_directory();
    let Some(machine) = Machine::with_vm(&url) else { return };
    machine.ok("backup create web");
    let (snapshots, away) = (Path::new(&url).join("snapshots"), directory.path().join("away"));
    for job in ["store check nas", "store prune nas", "store scan nas"] {
        fs::rename(&snapshots, &away).unwrap();
        let output = machine.run(job);
        assert!(output.err.contains("1 backup is missing"), "{job}: {}", output.err);
        assert_eq!(machine.column("backup list", "state"), ["missing"], "{job}");
        assert_eq!(machine.finding("store.nas")[0], "bad");
        fs::rename(&away, &snapshots).unwrap();
        machine.ok("store scan nas");
        assert_eq!(machine.column("backup list", "state"), ["complete"], "{job}");
    }
    fs::remove_dir_all(&snapshots).unwrap();
    machine.ok("store scan nas");
    machine.ok("store accept-loss nas");
    machine.ok("store prune nas");
    assert!(machine.column("backup list", "id").is_empty());
}

#[test]
fn damaged_image_reaches_no_new_backup_and_does_not_stop_a_recovery() {
    let (_store, url) = store_directory();
    let Some(machine) = Machine::with_vm(&url) else { return };
    let noise: String = std::iter::repeat_with(|| fastrand::char(..'\x7f')).take(1 << 20).collect();
    machine.write("large.raw", &noise);
    machine.ok("image create large --raw large.raw");
    machine.ok("cluster backup --store nas");
    let directories = fs::read_dir(Path::new(&url).join("data")).unwrap().flatten();
    let packs = directories.flat_map(|it| fs::read_dir(it.path()).unwrap().flatten());
    let pack = packs.max_by_key(|it| it.metadata().unwrap().len()).unwrap().path();
    let mut content = fs::read(&pack).unwrap();
    content[400_000] ^= 1;
    fs::write(pack, content).unwrap();

    let fetched = machine.run(&format!("node fetch-backup {url} --password-file password"));
    assert!(fetched.code == Some(0) && fetched.err.contains("images: large."), "{}", fetched.err);
    let of_cluster = |field: &str| {
        let all = machine.json("store get nas")["backupsOfClusters"].take();
        Vec::from_iter(
            all.as_array().unwrap().iter().map(|it| it[field].as_str().unwrap().to_owned()),
        )
    };
    for check in ["store check nas --read 100%", "store check nas"] {
        machine.refused(check, "cannot be restored: 1");
        assert_eq!(of_cluster("state"), ["damaged"]);
    }
    machine.ok(&format!("backup delete {}", of_cluster("id")[0]));
    machine.ok("cluster backup --store nas");
    until("the deletion", || of_cluster("state") == ["complete"]);
    machine.ok("store prune nas");
    machine.ok("store check nas --read 100%");
    assert_eq!(machine.finding("store.nas")[0], "");
}

#[test]
fn restored_cluster_finds_the_newest_backup_by_itself() {
    let (_store, url) = store_directory();
    let Some(mut lost) = Machine::with_vm(&url) else { return };
    let key = lost.ok("secret rotate");
    for line in ["backup create web", "cluster backup --store nas", "backup create web"] {
        lost.ok(line);
    }
    let newest = lost.json("backup get web")["id"].take();
    lost.kill_node();

    let mut machine = Machine::new("h1").unwrap();
    let fetch = format!("node fetch-backup {url} --password-file password");
    assert!(machine.ok(&format!("{fetch} --list")).contains("  c (cluster-"));
    machine.ok(&format!("{fetch} --out fetched"));
    machine.start("init --restore fetched");
    machine.refused("backup restore web", "may have newer backups");
    machine.write("key", &key);
    machine.ok("secret unlock --recovery-key key");
    until("the scan", || machine.run("backup get web").code == Some(0));
    assert_eq!(machine.json("backup get web")["id"], newest);

    machine.ok("store confirm nas");
    machine.ok("host confirm-dead h1");
    until("the new host", || machine.column("host list", "name") == ["h1", "h1-old"]);
    machine.ok("backup restore web --name again");

    // The original returns, so the store's newest backup is not the newest of the restored cluster.
    machine.ok("cluster backup --store nas");
    lost.run_node();
    until("the original's backup", || lost.run("cluster backup --store nas").code == Some(0));
    machine.refused(&format!("{fetch} --out again"), "Choose with --backup ID");

    let listed = machine.ok(&format!("{fetch} --list"));
    let restored = listed.lines().find(|line| line.ends_with("epoch 2")).unwrap();
    machine.ok(&format!("{fetch} --out again --backup {}", restored.split(' ').next().unwrap()));
}
