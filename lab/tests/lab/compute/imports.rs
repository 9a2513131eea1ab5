//! Imports into real hosts, and files that the other side's programs read.

use std::{
    fs::{self, File},
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    time::Instant,
};

use eventually::blocking::eventually;
use novacron_lab::{ClusterOptions, Hosts};
use tempfile::TempDir;

use super::ceph::{Lab, can_run, concatenated};
use crate::harness::programs;

const MIB: usize = 1 << 20;

/// The files of another system.
struct Export(TempDir);

impl Export {
    fn new() -> Export {
        Export(tempfile::tempdir().unwrap())
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn write(&self, name: &str, data: impl AsRef<[u8]>) -> String {
        fs::create_dir_all(self.path(name).parent().unwrap()).unwrap();
        fs::write(self.path(name), data).unwrap();
        self.path(name).display().to_string()
    }

    /// Writes the configuration of `db`, and returns its path.
    fn configure(&self, lines: &str) -> String {
        self.write("100.conf", format!("name: db\nmemory: 256\n{lines}"))
    }

    #[track_caller]
    fn run(&self, script: &str) -> String {
        let output =
            Command::new("sh").args(["-ec", script]).current_dir(self.0.path()).output().unwrap();
        assert!(output.status.success(), "{script}: {output:?}");
        String::from_utf8_lossy(&output.stdout).into_owned()
    }
}

/// Random bytes, with the text by which `plain_text` finds them, and with some zeros.
fn content(mib: usize, seed: u64) -> Vec<u8> {
    let mut disk = vec![0; mib * MIB];
    fastrand::Rng::with_seed(seed).fill(&mut disk[..(mib - 1) * MIB]);
    disk[4_096..8_192].fill(b' ');
    disk
}

impl Lab {
    /// The disks of `db`, as restic restores its backup.
    fn backed_up_disks(&self, store: &Path) -> Vec<Vec<u8>> {
        self.run("backup create db");
        let restored = tempfile::tempdir().unwrap();

        let mut restic = Command::new("restic");
        restic.args([
            "restore",
            "latest",
            "-q",
            "--no-cache",
            "-r",
            "repository",
            "-p",
            "password",
            "--target",
        ]);
        assert!(restic.arg(restored.path()).current_dir(store).status().unwrap().success());

        let disks = ["root", "disk-0"].map(|name| restored.path().join("disks").join(name));
        disks.iter().filter(|it| it.exists()).map(|it| concatenated(it)).collect()
    }

    fn root_file(&self) -> PathBuf {
        self.cluster.instance_directory(0, &self.field("db", "id")).join("root.qcow2")
    }

    /// The command that imports a stopped VM, with its journal in `export`, and without a TMPDIR.
    fn import(&self, export: &Export, configuration: &str) -> Command {
        let mut command =
            self.cluster.host_command(0, programs().join("novacron").to_str().unwrap());
        command.args(["vm", "import", configuration, "--direct", "--stopped", "--access"]);
        command.arg(self.cluster.access_file().with_file_name("inside.json"));
        command.env("XDG_STATE_HOME", export.path("state")).env("TMPDIR", export.path("small"));
        command.stdin(Stdio::null()).stderr(Stdio::piped());
        command
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn disks_with_one_name_arrive_in_each_pool_and_encrypted() {
    if !can_run("imports into pools") {
        return;
    }
    let lab = Lab::start(1).await;
    lab.run("secret init");
    let store = lab.add_store();
    lab.run("store update nas --cluster-backups=false");

    let export = Export::new();
    let disks = [content(4, 1), content(8, 2)];
    let files = [
        export.write("ssd/vm-100-disk-0", &disks[0]),
        export.write("hdd/vm-100-disk-0", &disks[1]),
    ]
    .join(" ");
    let configuration =
        export.configure("scsi0: ssd:vm-100-disk-0,size=4M\nscsi1: hdd:vm-100-disk-0,size=8M");

    for options in [
        "--encrypt",
        "--encrypt --pool ceph",
        "--direct",
        "--direct --pool shared",
        "--direct --pool ceph",
    ] {
        lab.run(&format!("vm import {configuration} {files} --stopped {options}"));
        assert_eq!(lab.plain_text().is_empty(), options.contains("--encrypt"), "{options}");
        assert!(lab.backed_up_disks(store.path()) == disks, "{options}");

        let images = lab.json("image list").unwrap();
        assert!(images.as_array().unwrap().iter().all(|it| it["files"].is_null()), "{images}");
        lab.run("vm delete db --now");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn interrupted_import_goes_on_unless_its_source_has_changed() {
    if !can_run("an interrupted import") {
        return;
    }
    let lab = Lab::start(1).await;
    let export = Export::new();
    let configuration = export.configure("scsi0: disk,size=400M");
    export.run("head -c 400M /dev/urandom >disk");

    for change in ["true", "dd if=/dev/zero of=disk bs=1M count=1 seek=60 conv=notrunc"] {
        let mut first = lab.import(&export, &configuration).spawn().unwrap();
        eventually(|| {
            let journal = fs::read_dir(export.path("state/novacron/imports"))
                .ok()
                .and_then(|mut it| it.next()?.ok());
            journal
                .filter(|it| it.metadata().unwrap().len() >= 5 * 16)
                .ok_or("four stretches were not begun")
        });
        first.kill().unwrap();
        assert!(!first.wait().unwrap().success());

        let id = lab.field("db", "id");
        assert!(lab.try_run("vm start db").unwrap_err().contains("its import has not finished"));
        export.run(change);

        let second = lab.import(&export, &configuration).output().unwrap();
        assert!(second.status.success(), "{second:?}");
        assert_eq!(lab.field("db", "id") == id, change == "true");
        export.run(&format!("qemu-img compare disk {}", lab.root_file().display()));
        lab.run("vm delete db --now");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn sparse_disk_of_two_terabytes_needs_no_temporary_copy() {
    const SIZE: u64 = 2 << 40;
    if !can_run("a large import") {
        return;
    }
    let options = ClusterOptions {
        disk_mib: Some(1 << 26),
        ..ClusterOptions::new(1, Hosts::Real, programs())
    };
    let lab = Lab::start_as(options).await;

    let export = Export::new();
    export.run("mkdir small; mount -t tmpfs -o size=1m none small; truncate -s 2T raw");
    let raw = File::options().write(true).open(export.path("raw")).unwrap();
    for offset in [0, SIZE / 3, SIZE - 4 * MIB as u64] {
        raw.write_all_at(&content(4, offset), offset).unwrap();
    }
    export.run("qemu-img convert -f raw -O qcow2 raw disk.qcow2");

    for name in ["raw", "disk.qcow2"] {
        let output = lab
            .import(&export, &export.configure(&format!("scsi0: {name},size=2T")))
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        export.run(&format!("qemu-img compare disk.qcow2 {}", lab.root_file().display()));
        lab.run("vm delete db --now");
    }
    export.run("umount small");
}

/// Prints the time of an import beside that of `qemu-img convert` to a synced file.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "a benchmark"]
async fn dense_disk_is_measured_beside_qemu_img() {
    if !can_run("the benchmark of imports") {
        return;
    }
    let lab = Lab::start(1).await;
    let export = Export::new();
    let configuration = export.configure("scsi0: disk,size=2G");
    export.run("head -c 2G /dev/urandom >disk; sync disk");

    for _ in 0..3 {
        let begun = Instant::now();
        export.run("qemu-img convert -f raw -O qcow2 disk copy; sync copy");
        let converted = begun.elapsed();

        let begun = Instant::now();
        assert!(lab.import(&export, &configuration).output().unwrap().status.success());
        let imported = begun.elapsed();

        println!(
            "import {imported:.1?}, qemu-img {converted:.1?}: {:.2}",
            imported.div_duration_f64(converted)
        );
        export.run(&format!("qemu-img compare disk {}; rm copy", lab.root_file().display()));
        lab.run("vm delete db --now");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn uefi_guest_without_a_fallback_loader_boots_by_its_variables() {
    if !can_run("imported UEFI variables") {
        return;
    }
    let lab = Lab::start(1).await;
    let export = Export::new();

    // The firmware's own shell writes the boot entry, as an installer would.
    export.write(
        "esp/EFI/guest/linux.efi",
        fs::read(crate::harness::guest().kernel.with_file_name("vmlinuz")).unwrap(),
    );
    export.write(
        "esp/startup.nsh",
        "fs0:\r\nbcfg boot addp 0 EFI\\guest\\linux.efi guest\r\nreset -s\r\n",
    );
    export.run(
        "qemu-img convert -O raw fat:esp disk; cp /usr/share/OVMF/OVMF_VARS_4M.fd variables
        timeout 300 qemu-system-x86_64 -M q35 -m 256 -display none -nic none -drive file=disk,format=raw,if=virtio \
            -drive if=pflash,format=raw,readonly=on,file=/usr/share/OVMF/OVMF_CODE_4M.fd -drive if=pflash,format=raw,file=variables
        rm esp/startup.nsh; qemu-img convert -O raw fat:esp disk; truncate -s 4M variables",
    );

    let configuration =
        export.configure("bios: ovmf\nefidisk0: variables,efitype=4m,size=4M\nvirtio0: disk");
    for pool in ["", " --pool ceph"] {
        lab.run(&format!("vm import {configuration} --direct{pool}"));
        lab.await_output("vm logs db", r#"starting Boot0004 "guest" from HD("#);
        lab.run("vm delete db --now");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn cloudbase_init_and_virt_fw_vars_read_the_files_of_windows() {
    if !can_run("the files of Windows") {
        return;
    }
    let lab = Lab::start(1).await;
    let export = Export::new();

    let user_data = export.write(
        "user",
        "#cloud-config\npassword: open-sesame\nssh_authorized_keys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA]\n",
    );
    let network = "version: 2\nethernets:\n  lan: {addresses: [192.0.2.7/24], gateway4: 192.0.2.1, nameservers: {addresses: [192.0.2.2]}}\n";
    let network = export.write("network", network);
    lab.run(&format!(
        "vm create db --image empty --root-disk 8M --os windows --vcpus 1 --memory 256 --user-data {user_data} --network-config {network}"
    ));
    lab.await_output("vm logs db", "BdsDxe");

    let readers = Path::new(env!("CARGO_MANIFEST_DIR")).join("windows-readers");
    let directory = lab.root_file().with_file_name("");
    let found = export.run(&format!(
        "cd {}; {} seed.iso uefi-secure.nvram",
        directory.display(),
        readers.display()
    ));
    for expected in [
        "host db keys ['ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA'] password open-sesame",
        "address_cidr='192.0.2.7/24'",
        "dns_nameservers=['192.0.2.2']",
        "network_cidr='0.0.0.0/0', gateway='192.0.2.1'",
        "Windows UEFI CA 2023",
        "Microsoft UEFI CA 2023",
        "Microsoft Corporation KEK 2K CA 2023",
        "Microsoft Windows Production PCA 2011",
    ] {
        assert!(found.contains(expected), "{expected}: {found}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn default_cpu_migrates_both_ways_between_debian_12_and_13() {
    if !can_run("two releases of libvirt") {
        return;
    }
    let options = ClusterOptions {
        debian_13_host: Some(1),
        ..ClusterOptions::new(2, Hosts::Real, programs())
    };
    let lab = Lab::start_as(options).await;

    lab.create_db("--pool shared");
    lab.run("vm create big --image tiny --memory 1G --vcpus 2 --nic none --disk 64 --stopped");
    for _ in 0..2 {
        lab.run(
            "vm migrate big; vm start big; vm migrate big; vm migrate big; vm stop big --force",
        );
    }

    for first in ["h2", "h1"] {
        if lab.field("db", "host") != first {
            lab.run(&format!("vm stop db --force; vm migrate db --to {first}"));
        }
        lab.run("vm stop db --force; vm start db");

        for _ in 0..2 {
            lab.await_writes();
            lab.run("vm migrate db");
        }
        lab.await_writes();
    }
}
