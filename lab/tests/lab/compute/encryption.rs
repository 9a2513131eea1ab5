//! Encrypted disks of real guests. Each number that `db` writes is padded with spaces, which mark its plain text.

use std::{path::Path, process::Command};

use eventually::blocking::eventually;
use tokio::sync::watch;

use super::ceph::{Lab, can_run};
use crate::sites::remote::add_peer;

/// The files below a directory that have the guest's plain text.
fn plain_files(directory: &Path) -> String {
    let mut grep = Command::new("grep");
    grep.args(["-rlaF", "--devices=skip", &" ".repeat(400)]).arg(directory).env("LC_ALL", "C");
    String::from_utf8(grep.output().unwrap().stdout).unwrap()
}

impl Lab {
    /// Searches the files of all hosts and pools, and all images on Ceph with their snapshots.
    pub(super) fn plain_text(&self) -> String {
        let (exports, root) =
            (tempfile::tempdir().unwrap(), self.cluster.access_file().with_file_name(""));
        for image in self.ceph().images().unwrap() {
            let file = exports.path().join(&image);
            // An image that is being removed fails.
            _ = self.ceph().run(&format!(
                "rbd export --no-progress --export-format 2 vms/{image} {}",
                file.display()
            ));
        }
        plain_files(&root) + &plain_files(exports.path())
    }

    /// Runs commands while `db` writes, and checks that no plain text exists afterwards.
    #[track_caller]
    fn run_encrypted(&self, lines: &str) {
        self.run(lines);
        self.await_writes();
        assert_eq!(self.plain_text(), "", "after {lines}");
    }

    fn layers_of_db(&self) -> usize {
        let node = self.field("db", "host")[1..].parse::<usize>().unwrap() - 1;
        let files =
            std::fs::read_dir(self.cluster.instance_directory(node, &self.field("db", "id")))
                .unwrap();
        files
            .filter(|file| file.as_ref().unwrap().path().extension() == Some("qcow2".as_ref()))
            .count()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn no_layer_replica_or_copy_on_a_host_has_plain_text() {
    if !can_run("encrypted disks on hosts") {
        return;
    }
    let lab = Lab::start(2).await;
    lab.run("secret init; project update default --require-encryption true");
    let _store = lab.add_store();
    assert!(lab.try_run("volume create data --size 8M").unwrap_err().contains("add --encrypt"));
    lab.create_db("--encrypt");
    lab.run_encrypted("volume create data --size 8M --encrypt; vm attach db data");
    let first = lab.snapshot("first");
    lab.run_encrypted("snapshot create db second; snapshot create db third");
    lab.run("snapshot delete db second; snapshot delete db third");
    eventually(|| {
        (lab.layers_of_db() == 2).then_some(()).ok_or("the layers are not merged".to_owned())
    });
    lab.run_encrypted("secret rotate; vm migrate db; vm detach db data");
    let flushed = lab.await_writes();
    lab.run("vm stop db --force; vm migrate db");
    assert!(lab.found_after("vm start db", "db") >= flushed);

    lab.run("backup create db; backup-policy set mirror --replica");
    lab.await_output("replica list -o csv --columns state", "ok");
    lab.run("backup create db");
    lab.run_encrypted("backup-policy delete mirror --yes");
    assert!(first.contains(&lab.found_after("vm create copy --from db/first", "copy")));
    lab.run("vm delete copy --now; vm delete db --now; backup restore db --stopped");
    assert!(lab.found_after("vm start db", "db") >= flushed);
    assert_eq!(lab.plain_text(), "");
}

#[tokio::test(flavor = "multi_thread")]
async fn running_guest_is_encrypted_and_moves_through_all_pools() {
    if !can_run("encrypted disks in pools") {
        return;
    }
    let lab = Lab::start(2).await;
    lab.create_db("--failover stay");
    assert!(lab.try_run("vm move-disks db --encrypt").unwrap_err().contains("secret init"));
    let first = lab.snapshot("first");
    assert_ne!(lab.plain_text(), "");
    lab.run("secret init; vm move-disks db --encrypt");
    eventually(|| Some(lab.plain_text()).filter(|files| !files.is_empty()).map_or(Ok(()), Err));
    let _store = lab.add_store();

    lab.run_encrypted("vm move-disks db --to ceph; vm migrate db");
    let second = lab.snapshot("second");
    lab.run_encrypted("backup create db; backup create db; vm update db --disk 80");
    let flushed = lab.await_writes();
    lab.run("backup create db");
    lab.run_encrypted("vm move-disks db --to shared; vm migrate db");
    assert!(first.contains(&lab.found_after("vm rollback db first", "db")));
    assert!(second.contains(&lab.found_after("vm rollback db second", "db")));
    lab.run("vm delete db --now; backup restore db --stopped");
    assert!(lab.found_after("vm start db", "db") >= flushed);
    assert_eq!(lab.plain_text(), "");
}

#[tokio::test(flavor = "multi_thread")]
async fn other_cluster_encrypts_with_its_own_key_or_refuses() {
    if !can_run("encrypted disks in another cluster") {
        return;
    }
    let (ber, muc) = (Lab::start(1).await, Lab::start(1).await);
    let (_link, is_up) = watch::channel(true);
    add_peer(&ber.cluster, "muc", &muc.cluster, is_up);
    muc.run("setting set live-from-clusters 1");
    ber.create_db("--encrypt");
    let flushed = ber.await_writes();
    let refusal = ber.try_run("vm migrate db --to muc").unwrap_err();
    assert!(refusal.contains("secret init"), "{refusal}");
    muc.run("secret init");
    ber.run("vm migrate db --to muc --live");
    assert!(muc.await_writes() > flushed);
    muc.check_nothing_is_lost();
    assert_eq!(ber.plain_text() + &muc.plain_text(), "");
}
