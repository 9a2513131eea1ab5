//! Stores, backups, restores and deleted VMs, through the CLI.
//!
//! A `Machine` is a real `novacron run` with one simulated host, which starts the real `novacron-backup`. Simulated
//! disks have no data, so a backup holds only the VM's description and its image. `lab/` tests real disks.

mod object_lock;
mod recovery;
mod stores;

use std::{
    path::Path,
    process::{Child, Command, Stdio},
};

use eventually::blocking::until;
use serde_json::Value;
use tempfile::TempDir;

use crate::{
    monitoring::doctor::free_address,
    shell::{CommandOutput, captured},
};

const NOVACRON: &str = env!("CARGO_BIN_EXE_novacron");
const PASSWORD: &str = "planted-7be0a1";

struct Machine {
    directory: TempDir,
    node: Option<Child>,
}

impl Drop for Machine {
    fn drop(&mut self) {
        self.kill_node();
    }
}

impl Machine {
    /// Writes the configuration, and the files `password` and `wrong`. `None` if `novacron-backup` was not built.
    fn new(host: &str) -> Option<Machine> {
        if !Path::new(NOVACRON).with_file_name(backup_job::PROGRAM).exists() {
            println!("SKIPPED backups: run `scripts/cargo-all build` first");
            return None;
        }
        let machine = Machine { directory: tempfile::tempdir().unwrap(), node: None };
        let config = format!(
            "[cluster]\nname = \"c\"\n[node]\nname = \"node-{host}\"\ndata_directory = {:?}\n\
             peer_address = \"{}\"\napi_address = \"{}\"\n[[host]]\nname = \"{host}\"\ndriver = \"simulator\"\n",
            machine.directory.path().join("data"),
            free_address(),
            free_address(),
        );
        machine.write("cluster.toml", &config);
        machine.write("password", PASSWORD);
        machine.write("wrong", "another");
        Some(machine)
    }

    /// A new cluster with a data key.
    fn with_cluster(host: &str) -> Option<Machine> {
        let mut machine = Machine::new(host)?;
        machine.start("init");
        machine.ok("secret init");
        Some(machine)
    }

    /// A new cluster with the store `nas` at `url`, the image `disk` and the VM `web`.
    fn with_vm(url: &str) -> Option<Machine> {
        let machine = Machine::with_cluster("h1")?;
        machine.write("disk.raw", &"\0x".repeat(1 << 19));
        machine.ok("image create disk --raw disk.raw");
        machine.ok("vm create web --image disk --memory 64");
        machine
            .ok(&format!("store create nas {url} --password-file password --no-cluster-backups"));
        Some(machine)
    }

    fn start(&mut self, init: &str) {
        self.ok(init);
        self.run_node();
        until("the host", || self.run("host list -o json").out.contains("\"backup\""));
    }

    fn run_node(&mut self) {
        let log = std::fs::File::create(self.directory.path().join("log")).unwrap();
        let mut run = self.command("run");
        self.node = Some(run.stdout(log.try_clone().unwrap()).stderr(log).spawn().unwrap());
    }

    fn kill_node(&mut self) {
        if let Some(mut node) = self.node.take() {
            let _ = node.kill();
            let _ = node.wait();
        }
    }

    fn write(&self, name: &str, text: &str) {
        std::fs::write(self.directory.path().join(name), text).unwrap();
    }

    fn command(&self, line: &str) -> Command {
        let mut command = Command::new(NOVACRON);
        command.args(line.split(' ')).args(["--timeout", "120"]).stdin(Stdio::null());
        command.current_dir(self.directory.path()).env("XDG_CONFIG_HOME", self.directory.path());
        command
            .env("NOVACRON_ACCESS", "novacron-access.json")
            .env("NOVACRON_CONFIG", "cluster.toml");
        command.env("HOME", self.directory.path()).env_remove("SSH_AUTH_SOCK");
        command.env_remove("NOVACRON_PROJECT");
        command
    }

    fn run(&self, line: &str) -> CommandOutput {
        captured(self.command(line).output().unwrap())
    }

    #[track_caller]
    fn ok(&self, line: &str) -> String {
        let output = self.run(line);
        assert_eq!(output.code, Some(0), "{line}: {}", output.err);
        output.out
    }

    #[track_caller]
    fn refused(&self, line: &str, reason: &str) {
        let output = self.run(line);
        assert!(output.code != Some(0) && output.err.contains(reason), "{line}: {}", output.err);
    }

    #[track_caller]
    fn json(&self, line: &str) -> Value {
        serde_json::from_str(&self.ok(&format!("{line} -o json"))).unwrap()
    }

    /// One field of each row of a list.
    #[track_caller]
    fn column(&self, line: &str, field: &str) -> Vec<String> {
        let text = |row: &Value| row[field].as_str().unwrap_or_default().to_owned();
        self.json(line).as_array().unwrap().iter().map(text).collect()
    }

    /// The doctor's result of a check, and what it has found. Both are empty without a finding.
    fn finding(&self, check: &str) -> [String; 2] {
        let findings: Vec<Value> = serde_json::from_str(&self.run("doctor -o json").out).unwrap();
        let finding = findings.into_iter().find(|it| it["check"] == check).unwrap_or_default();
        ["verdict", "found"].map(|field| finding[field].as_str().unwrap_or_default().to_owned())
    }
}

/// A temporary directory, and the address of a store in it that does not exist yet.
fn store_directory() -> (TempDir, String) {
    let directory = tempfile::tempdir().unwrap();
    let url = directory.path().join("repository").display().to_string();
    (directory, url)
}

#[test]
fn refused_store_leaves_no_repository() {
    let Some(mut machine) = Machine::new("h1") else { return };
    machine.start("init");
    let ((_first, url), (_second, unused)) = (store_directory(), store_directory());
    let create = |arguments: &str| format!("store create {arguments} --password-file password");
    machine.refused(&create(&format!("nas {unused}")), "novacron secret init");
    machine.ok("secret init");
    machine.ok(&create(&format!("nas {url}")));
    for (line, reason) in [
        (create(&format!("nas {unused}")), "nas"),
        (create(&format!("../nas {unused}")), "name"),
        (create(&format!("other {unused} --label a={}", "b".repeat(999))), "labels.a"),
        (create(&format!("other {unused} --existing")), "no repository"),
        (create(&format!("other {url}")), "store nas is this repository already"),
        (format!("store create other {url} --password-file wrong"), "secret.password"),
        ("store update nas --password-file wrong".to_owned(), "secret.password"),
        (format!("store update nas --url {unused}"), "no repository"),
    ] {
        machine.refused(&line, reason);
        assert!(!Path::new(&unused).exists(), "{line}");
    }

    // An update with only the address keeps the password.
    std::fs::rename(&url, &unused).unwrap();
    machine.ok(&format!("store update nas --url {unused} --label country=DE"));
    let store = machine.json("store get nas");
    assert_eq!([&store["url"], &store["labels"]["country"]], [unused.as_str(), "DE"]);

    machine.ok("debug bundle --out bundle.tar.zst");
    let bundle = std::fs::File::open(machine.directory.path().join("bundle.tar.zst")).unwrap();
    let bundle = String::from_utf8_lossy(&zstd::decode_all(bundle).unwrap()).into_owned();
    for text in [bundle, store.to_string(), machine.ok("event list -o json")] {
        assert!(!text.contains(PASSWORD), "{text}");
    }
    let mut grep = Command::new("grep");
    grep.args(["--recursive", "--files-with-matches", PASSWORD]).current_dir(&machine.directory);
    assert_eq!(captured(grep.output().unwrap()).out.trim(), "password");
}

#[test]
fn backup_is_restored_in_each_mode_and_outlives_its_vm() {
    let (_store, url) = store_directory();
    let Some(machine) = Machine::with_vm(&url) else { return };
    let [verdict, found] = machine.finding("backups");
    assert!(verdict == "warning" && found.contains("default/web"), "{verdict}: {found}");
    machine.ok("volume create data --size 16");
    machine.ok("vm attach web data");
    machine.ok("backup create web");
    let backup = machine.json("backup get web");
    let id = backup["id"].as_str().unwrap();
    assert_eq!(backup["state"], "complete");
    assert_eq!(machine.column("snapshot list web", "takenForBackup"), [id]);
    assert_eq!(machine.finding("backups")[0], "good");

    // The store's password is encrypted with the new key.
    machine.ok("secret rotate");
    machine.ok(&format!("backup restore {} --name copy", &id[id.len() - 8..]));
    machine.ok("backup restore web --in-place");
    machine.ok("backup restore web --attach-to copy --disk root --read-only");
    machine.refused("backup restore web --attach-to copy --disk none", "use root, data");
    assert_eq!(machine.column("vm list", "phase"), ["running", "running"]);
    let volumes = machine.json("volume list");
    let volumes = volumes.as_array().unwrap().iter();
    let volumes: Vec<_> =
        volumes.map(|it| (it["vm"].as_str().unwrap(), it["readOnly"] == true)).collect();
    assert_eq!(volumes, [("copy", false), ("web", false), ("copy", true)]);

    machine.ok("vm delete web --now");
    machine.refused("vm undelete web", "web");
    machine.ok("backup restore web");
    assert_eq!(machine.json("vm get web")["phase"], "running");

    machine.ok(&format!("backup protect {id}"));
    machine.refused(&format!("backup delete {id}"), "is protected");
    machine.ok(&format!("backup unprotect {id}"));
    machine.ok(&format!("backup delete {id}"));
    until("the deletion", || machine.column("backup list", "id").is_empty());
}

#[test]
fn deleted_store_names_its_protected_backups_and_can_be_added_at_once() {
    let (_store, url) = store_directory();
    let Some(machine) = Machine::with_vm(&url) else { return };
    machine.ok("backup create web");
    let ids = machine.column("backup list", "id");
    machine.ok(&format!("backup protect {}", ids[0]));

    let warnings = machine.run("store delete nas --accept-loss backups").err;
    assert!(warnings.contains("the protected ones (1) lose their protection"), "{warnings}");
    machine.ok(&format!("store create nas {url} --password-file password --existing"));
    assert_eq!(machine.column("backup list", "id"), ids);
}

#[test]
fn deleted_vm_comes_back_with_its_id_and_snapshots() {
    let Some(machine) = Machine::with_cluster("h1") else { return };
    machine.ok("image create tiny");
    machine.ok("vm create web --image tiny --memory 64");
    machine.ok("snapshot create web first");
    let id = machine.json("vm get web")["id"].clone();
    machine.ok("vm delete web");
    assert_eq!(machine.run("vm get web").code, Some(4));
    assert_eq!(machine.column("vm list --deleted", "name"), ["web"]);

    machine.ok("vm create web --image tiny --memory 64");
    machine.refused("vm undelete web", "web");
    machine.ok("vm undelete web --name old");
    let old = machine.json("vm get old");
    assert_eq!((&old["id"], old["phase"].as_str()), (&id, Some("running")));
    assert_eq!(machine.column("snapshot list old", "name"), ["first"]);

    machine.ok("vm delete old");
    machine.ok("vm purge old");
    assert!(machine.column("vm list --deleted", "name").is_empty());
}

#[test]
fn members_see_their_own_backups_and_no_address() {
    let (_store, url) = store_directory();
    let Some(machine) = Machine::with_vm(&url) else { return };
    machine.ok("backup create web");
    let foreign = machine.column("backup list", "id").remove(0);
    machine.ok("project create blue");
    machine.ok("credential create ci --role operator --project blue --access-out blue.json");
    let member = |line: &str| format!("{line} --access blue.json");
    machine.ok(&member("vm create db --image disk --memory 64"));
    machine.refused(&member("backup create db"), "store of its backup policy");

    machine.ok("backup-policy set daily --project blue --store nas");
    until("the policy", || machine.column(&member("backup list -A"), "state") == ["complete"]);
    assert_eq!(machine.column(&member("backup list -A"), "policy"), ["daily"]);
    for (line, reason) in [
        (format!("backup get {foreign}"), "there is no backup"),
        (format!("backup restore {foreign}"), "there is no backup"),
        (format!("backup delete {foreign}"), "there is no backup"),
        ("backup get web".to_owned(), "there is no backup"),
        ("backup restore db --to-project default --name x".to_owned(), "default"),
        ("store list".to_owned(), "a role in the cluster"),
    ] {
        machine.refused(&member(&line), reason);
    }

    // The program's error names the directory.
    std::fs::rename(&url, format!("{url}.away")).unwrap();
    machine.ok(&member("backup create db --async"));
    until("the error", || machine.ok("operation list -o json").contains(&url));
    assert!(machine.ok(&member("operation list -o json")).contains("store nas: a job failed"));
    // This rule fires before the VM is overdue, with the reason why it has no backup.
    machine.ok(&member("vm create new --image disk --memory 64"));
    until("the failure", || machine.ok("backup status -A -o json").contains(&url));
    machine.ok("alert-rule set early vm-backup-overdue --below 1");
    until("the alert", || machine.ok("alert list -o json").contains(&url));
    assert!(machine.ok(&member("alert list -o json")).contains("store nas: a job failed"));
    for line in ["operation list", "event list", "backup list", "backup status", "alert list"] {
        let text = machine.ok(&member(&format!("{line} -o json")));
        assert!(!text.contains(&url) && !text.contains(&foreign), "{line}: {text}");
    }
}

#[test]
fn policy_copies_to_a_second_store_which_outlives_the_first() {
    let ((first, url), (_second, far)) = (store_directory(), store_directory());
    let Some(machine) = Machine::with_vm(&url) else { return };
    machine.write("other", "its own password");
    machine.ok(&format!("store create far {far} --password-file other --no-cluster-backups"));
    machine.ok("backup-policy set daily --store nas --copy-to far");
    until("the copy", || {
        let copies = &machine.json("backup list")[0]["copies"];
        [0, 1].iter().all(|at| copies[at]["state"] == "complete")
    });
    drop(first);
    machine.ok("backup restore web --from far --name copy");
    assert_eq!(machine.json("vm get copy")["phase"], "running");
}

#[test]
fn new_cluster_restores_a_vm_from_the_store_alone() {
    let (_store, url) = store_directory();
    let Some(lost) = Machine::with_vm(&url) else { return };
    lost.ok("project create shop");
    lost.ok("vm create db --project shop --image disk --memory 64");
    lost.ok("backup create db --project shop");
    drop(lost);

    let machine = Machine::with_cluster("h2").unwrap();
    machine.ok(&format!("store create found {url} --existing --password-file password"));
    assert_eq!(machine.column("backup list -A", "project"), ["shop"]);
    assert_eq!(machine.finding("store.found")[0], "warning");
    machine.refused("backup restore db --project shop", "shop");
    machine.ok("backup restore db --project shop --to-project default");
    assert_eq!(machine.json("vm get db")["phase"], "running");
    machine.ok("project create shop");
    machine.ok("credential create ci --role operator --project shop --access-out shop.json");
    machine.refused("backup get db --access shop.json", "there is no backup");
    assert!(machine.column("backup list --access shop.json", "id").is_empty());
    machine.ok("store assign found shop");
    machine.ok("backup get db --access shop.json");
    machine.ok("store confirm found");
    assert_eq!(machine.finding("store.found")[0], "");
}

#[test]
fn restore_by_the_id_of_a_backup_is_audited_under_its_vm() {
    let (_store, url) = store_directory();
    let Some(machine) = Machine::with_vm(&url) else { return };
    machine.ok("backup create web --store nas");
    machine.ok("vm stop web");
    let backup = machine.column("backup list", "id").remove(0);
    machine.ok(&format!("backup restore {backup} --in-place --yes"));

    for object in ["web", &backup] {
        let records = machine.json(&format!("audit list --call restore --object {object}"));
        assert_eq!(records[0]["object"], "web", "{records}");
        assert_eq!(records[0]["requestedId"], backup, "{records}");
    }
}

#[test]
fn cluster_is_restored_from_the_store_with_its_images() {
    let (_store, url) = store_directory();
    let Some(lost) = Machine::with_vm(&url) else { return };
    let mut machine = Machine::new("h2").unwrap();
    let fetch = |options: &str| format!("node fetch-backup {url} --password-file {options}");
    machine.refused(&fetch("password"), "has no backup of a cluster");
    lost.ok("cluster backup --store nas");
    lost.ok("project create late");
    lost.ok("cluster backup --store nas");
    drop(lost);

    machine.refused(&fetch("wrong"), "password");
    machine.refused(&fetch("password --backup none"), "--list");
    assert_eq!(machine.ok(&fetch("password --list")).lines().count(), 2);
    machine.ok(&fetch("password --out fetched"));
    machine.start("init --restore fetched");
    assert_eq!(machine.column("project list", "name"), ["default", "late"]);
    until("the new host", || machine.run("host get h2").code == Some(0));
    machine.ok("vm create again --image disk --memory 64 --host h2");
}

#[test]
fn restore_of_a_deleted_vm_names_what_it_leaves_out_and_its_backups_can_be_deleted() {
    let (_directory, url) = store_directory();
    let Some(machine) = Machine::with_vm(&url) else { return };
    for line in [
        "vm schedule web daily 0-23:59",
        "backup create web",
        "backup create web",
        "vm delete web --now",
    ] {
        machine.ok(line);
    }
    let restored = machine.run("backup restore web --network").err;
    assert!(restored.contains("VM web is back without its schedule"), "{restored}");
    machine.refused("backup restore web --in-place", "the backup is of an earlier VM web");
    assert!(machine.ok("backup list web").contains("its VM was deleted"));
    let ids = machine.column("backup list", "id");
    machine.ok(&format!("backup protect {}", ids[0]));
    assert_eq!(machine.column("backup delete --filter vm_exists=false --dry-run", "id"), ids[1..]);
    machine.ok("backup delete --vm web");
    until("the deletion", || machine.column("backup list", "id") == ids[..1]);
    machine.refused("backup delete --vm web", "no backup matches");
}
