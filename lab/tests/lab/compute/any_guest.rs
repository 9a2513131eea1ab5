//! Guests that boot from their own disks and CDs, with the commands that a user types. `lab/installer` builds their
//! system.

use std::{collections::BTreeSet, path::PathBuf};

use eventually::blocking::eventually;

use super::ceph::{self, Lab};
use crate::harness::programs;

const SMALL: &str = "--memory 320 --nic none --root-disk 64M";

fn installer() -> PathBuf {
    programs().with_file_name("installer/setup.iso")
}

/// A lab with the installer as the CD `setup` and as the disk `system`. Its VM is `db`.
struct Bench {
    lab: Lab,
    /// The lines that guests have printed at their boots.
    boots: BTreeSet<String>,
}

impl Bench {
    /// `None` if this machine cannot run the test.
    async fn start(what: &str, nodes: usize) -> Option<Bench> {
        if !ceph::can_run(what) {
            return None;
        }
        let file = installer();
        if !file.exists() {
            assert!(std::env::var_os("REQUIRE_REAL_VMS").is_none(), "run lab/installer");
            println!("SKIPPED {what}: lab/installer has not been run");
            return None;
        }
        let (lab, file) = (Lab::start(nodes).await, file.display());
        lab.run(&format!("image create setup --iso {file}; image create system --raw {file}"));
        Some(Bench { lab, boots: BTreeSet::new() })
    }

    fn console(&self, vm: &str) -> String {
        let file =
            self.lab.cluster.console_file(&self.lab.field(vm, "host"), &self.lab.field(vm, "id"));
        String::from_utf8_lossy(&std::fs::read(file).unwrap_or_default()).into_owned()
    }

    /// Waits for a VM's next boot, and returns what it has found.
    fn next_boot(&mut self, vm: &str) -> String {
        let line = eventually(|| {
            let console = self.console(vm);
            let lines = console.split_inclusive('\n').filter(|line| line.ends_with('\n'));
            let mut boots = lines.filter_map(|line| line.strip_prefix("boot ")).map(str::trim);
            boots.find(|it| !self.boots.contains(*it)).map(str::to_owned).ok_or(console.clone())
        });
        self.boots.insert(line.clone());
        line.split_once(' ').unwrap().1.to_owned()
    }

    /// Runs commands that boot `db`, and checks the start of what it finds.
    #[track_caller]
    fn check(&mut self, lines: &str, expected: &str) {
        self.lab.run(lines);
        let found = self.next_boot("db");
        assert!(found.starts_with(expected), "{lines}: {found}");
    }

    /// Waits until `db` prints this again.
    fn await_line(&self, line: &str) {
        let before = self.console("db").matches(line).count();
        eventually(|| {
            Some(self.console("db"))
                .filter(|it| it.matches(line).count() > before)
                .ok_or(line.to_owned())
        });
    }

    fn node(&self) -> usize {
        self.lab.field("db", "host")[1..].parse::<usize>().unwrap() - 1
    }

    fn generation_id(&self) -> String {
        let definition =
            self.lab.cluster.virsh(self.node(), &["dumpxml", &self.lab.field("db", "id")]).unwrap();
        definition.lines().find(|line| line.contains("<genid>")).unwrap().trim().to_owned()
    }

    /// Cuts the power of the host of `db`, and confirms that.
    fn lose_host(&mut self) {
        let node = self.node();
        self.lab.terminal = (node + 1) % 3;
        self.lab.cluster.power_off_host(node).unwrap();
        self.lab.await_output("vm get db", "unknown");
        self.lab.run(&format!("host confirm-dead h{}", node + 1));
    }
}

fn counts(boots: u32) -> String {
    format!("from=hd disk={boots} tpm={boots} uefi={boots}")
}

#[tokio::test(flavor = "multi_thread")]
async fn cd_installs_to_an_empty_disk() {
    let Some(mut bench) = Bench::start("installing from a CD", 2).await else { return };
    for firmware in ["bios", "uefi"] {
        bench.check(
            &format!("vm create db {SMALL} --cdrom setup --firmware {firmware}"),
            "from=cd disk=1",
        );
        bench.check("vm reboot db --force", "from=hd disk=2");
        bench.check("vm stop db --force; vm start db --boot cdrom", "from=cd disk=3");
        bench.lab.run("vm migrate db");
        bench.await_line("has a CD");
        assert!(bench.lab.try_run("image delete setup").unwrap_err().contains("eject it"));
        bench.lab.run("vm update db --cdrom none");
        bench.await_line("has no CD");
        eventually(|| bench.lab.try_run("vm migrate db"));
        bench.await_line("has no CD");
        bench.lab.run("vm update db --cdrom setup");
        bench.await_line("has a CD");
        bench.check("vm stop db --force; vm start db", "from=hd disk=4");
        bench.lab.run("vm delete db --now");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn tpm_and_uefi_variables_follow_the_disks() {
    let Some(mut bench) = Bench::start("the firmware disk", 3).await else { return };
    bench.lab.run("secret init");
    let _store = bench.lab.add_store();
    let options = "--image system --cdrom none --firmware uefi --tpm";
    bench.check(&format!("vm create db {SMALL} {options}"), &counts(1));
    let first = bench.generation_id();
    bench.check("snapshot create db first; vm migrate db; vm reboot db --force", &counts(2));
    assert_eq!(bench.generation_id(), first);
    bench.check("snapshot create db second; vm rollback db first", &counts(2));
    assert_ne!(bench.generation_id(), first);

    bench.lab.run("vm stop db --force; vm move-disks db --to ceph --encrypt; vm migrate db");
    bench.check("vm rollback db second; vm start db", &counts(3));
    bench.lab.run("vm update db --failover restart; backup create db");
    bench.check("vm reboot db --force", &counts(4));
    bench.lab.run("backup restore db --name copy");
    assert_eq!(bench.next_boot("copy"), counts(4));
    bench.check(
        "vm delete copy --now; vm stop db --force; backup restore db --in-place; vm start db",
        &counts(4),
    );

    bench.lose_host();
    assert_eq!(bench.next_boot("db"), counts(5));
    bench.lab.run("vm delete db --now");
    bench.lab.await_images(0);
}

#[tokio::test(flavor = "multi_thread")]
async fn tpm_fails_over_with_a_replica() {
    let Some(mut bench) = Bench::start("a replica of a TPM", 3).await else { return };
    let options = "--image system --firmware uefi --tpm";
    bench.check(&format!("vm create db {SMALL} {options}"), &counts(1));
    bench
        .lab
        .run("backup-policy set mirror --replica --max-age 10m; vm update db --failover restart");
    bench.lab.await_output("replica list -o csv --no-headers --columns state", "ok");
    bench.lose_host();
    assert_eq!(bench.next_boot("db"), counts(2));
}

#[tokio::test(flavor = "multi_thread")]
async fn windows_server_is_imported_with_its_disks_and_mac_address() {
    let Some(mut bench) = Bench::start("an import", 1).await else { return };
    let directory = tempfile::tempdir().unwrap();
    let path = |name| directory.path().join(name);
    let configuration = "name: db\nmemory: 320\nostype: win11\nbios: ovmf\nboot: order=sata0\n\
        sata0: local:100/vm-100-disk-0.qcow2,size=64M\nsata1: local:100/vm-100-disk-1.raw,size=1M\n\
        net0: e1000=BC:24:11:00:00:01,bridge=vmbr0\n";
    std::fs::write(path("100.conf"), configuration).unwrap();
    std::fs::write(path("answers.xml"), "<unattend/>").unwrap();
    let mut convert = std::process::Command::new("qemu-img");
    convert
        .args(["convert", "-f", "raw", "-O", "qcow2"])
        .args([installer(), path("vm-100-disk-0.qcow2")]);
    assert!(convert.status().unwrap().success());
    let mut resize = std::process::Command::new("qemu-img");
    resize.arg("resize").arg(path("vm-100-disk-0.qcow2")).arg("64M");
    assert!(resize.status().unwrap().success());
    let data = [&b"the data\n"[..], &vec![0; (1 << 20) - 9]].concat();
    std::fs::write(path("vm-100-disk-1.raw"), data).unwrap();
    let add = ["link", "add", "vmbr0", "up", "type", "bridge"];
    assert!(bench.lab.cluster.host_command(0, "ip").args(add).status().unwrap().success());

    let [configuration, answers] =
        ["100.conf", "answers.xml"].map(|it| path(it).display().to_string());
    let options =
        format!("--direct=false --keep-macs --clock-zone Europe/Berlin --unattend {answers}");
    bench.check(&format!("vm import {configuration} {options}"), "from=hd disk=1");
    let console = bench.console("db");
    for expected in ["second disk: the data", "mac bc:24:11:00:00:01", "autounattend.xml"] {
        assert!(console.contains(expected), "{expected}: {console}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn answer_file_is_only_for_the_installation() {
    let Some(mut bench) = Bench::start("an answer file", 1).await else { return };
    let answers = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&answers, "<unattend/>").unwrap();

    let options =
        "--os windows --vcpus 1 --firmware bios --tpm=false --disk-bus sata --cdrom setup";
    let disks = ["--disk 1M"; 7].join(" ");
    let create =
        format!("vm create db {SMALL} {options} {disks} --unattend {}", answers.path().display());

    for (lines, boot, has_answers) in [
        (create.as_str(), "from=cd disk=1", true),
        ("vm stop db --force; vm start db", "from=hd disk=2", false),
        ("vm stop db --force; vm start db --boot cdrom", "from=cd disk=3", false),
    ] {
        bench.check(lines, boot);
        let console = bench.console("db");
        let seed =
            console.lines().rfind(|line| line.starts_with("files") && line.contains("openstack"));
        assert_eq!(seed.unwrap().contains("autounattend.xml"), has_answers, "{lines}: {console}");
    }
}
