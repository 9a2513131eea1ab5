//! Tests with configurations as Proxmox VE writes them.

use super::*;

/// A file and the expected result. `size` is vCPUs and MiB, `disks` begins with the boot disk, and `skipped` has the
/// settings that are not taken over.
struct Case {
    text: &'static str,
    name: &'static str,
    size: (u32, u32),
    cpu: &'static str,
    nics: &'static [&'static str],
    disks: &'static [&'static str],
    skipped: &'static [&'static str],
}

const LINUX: &str = "\
#Web server%3A *production*
#call +49 30 1234 first
agent: 1
boot: order=scsi0;ide2;net0
cores: 2
cpu: x86-64-v2-AES
ide2: none,media=cdrom
memory: 4096
meta: creation-qemu=9.0.2,ctime=1724158113
name: web-01
net0: virtio=BC:24:11:2E:9D:01,bridge=vmbr0.100,firewall=1,mtu=9000
net1: virtio=BC:24:11:2E:9D:02,bridge=vmbr1,tag=5
numa: 0
onboot: 1
ostype: l26
parent: before-upgrade
scsi0: local-lvm:vm-100-disk-0,discard=on,iothread=1,mbps_wr=50,size=32G
scsi1: local:100/vm-100-disk-1.qcow2,size=100G
scsihw: virtio-scsi-single
smbios1: uuid=3e1a4b52-7b1c-4d02-9c7e-0f4b3a6d2e11
sockets: 2
tags: prod;web
vmgenid: 6c9d2f6e-53a1-4a0f-8f56-1f2a1f0b7c3d

[PENDING]
memory: 8192

[before-upgrade]
#taken before the upgrade
cores: 1
memory: 2048
scsi0: local-lvm:vm-100-disk-0,size=32G
snaptime: 1724159000
";

const WINDOWS: &str = "\u{20}
bios: ovmf\r
boot: order=sata0\r
cores: 4\r
cpu: host,flags=+aes\r
efidisk0: local-lvm:vm-201-disk-0,efitype=4m,pre-enrolled-keys=1,size=4M\r
machine: pc-q35-9.0\r
memory: current=8192\r
Name: Win_Server.Example.com\r
net0: e1000=BC:24:11:00:00:03,bridge=vmbr0,link_down=1\r
ostype: win11\r
protection: 1\r
sata0:\tlocal-lvm:vm-201-disk-1,size=64G\r
tpmstate0: local-lvm:vm-201-disk-2,size=4M,version=v2.0\r
";

/// A cloud-init template in the format of old versions.
const OLD: &str = "\
bootdisk: virtio0
cdrom: local:iso/debian-12.iso,media=cdrom
cipassword: $5$secret
ide3: local-lvm:vm-9000-cloudinit,media=cdrom
net0: model=virtio,macaddr=52:54:00:12:34:56
scsi3: local:9000/vm-9000-disk-1.raw
smp: 2
virtio0: file=nas:9000/base-9000-disk-0.qcow2,size=8G
unused0: nas:9000/vm-9000-disk-7.qcow2
#qmdump#map:virtio0:drive-virtio0:nas:qcow2:
what is this
";

#[test]
fn configurations_become_specs_and_disks() {
    let table = [
        Case {
            text: LINUX,
            name: "web-01",
            size: (4, 4096),
            cpu: "x86-64-v2-aes",
            nics: &["bridge:vmbr0.100", "nat"],
            disks: &["scsi0 local-lvm:vm-100-disk-0", "scsi1 local:100/vm-100-disk-1.qcow2"],
            skipped: &[
                "net0 firewall",
                "net0 mtu",
                "net1",
                "scsi0 mbps_wr",
                "smbios1",
                "tags",
                "[PENDING]",
                "[before-upgrade]",
            ],
        },
        Case {
            text: WINDOWS,
            name: "win-server-example-com",
            size: (4, 8192),
            cpu: "host",
            nics: &[],
            disks: &["sata0 local-lvm:vm-201-disk-1"],
            skipped: &["cpu flags", "efidisk0", "net0"],
        },
        Case {
            text: OLD,
            name: "vm-9000",
            size: (2, 512),
            cpu: "",
            nics: &["nat"],
            disks: &[
                "virtio0 nas:9000/base-9000-disk-0.qcow2",
                "scsi3 local:9000/vm-9000-disk-1.raw",
            ],
            skipped: &["ide2", "cipassword", "ide3", "unused0", "what is this"],
        },
    ];
    for case in table {
        let machine = read(case.text, "9000").unwrap();
        let spec = &machine.spec;
        assert_eq!(machine.name, case.name);
        assert_eq!((spec.vcpus, spec.memory_mib), case.size, "{}", case.name);
        assert_eq!(spec.cpu, case.cpu, "{}", case.name);
        assert_eq!(spec.deletion_protection, case.text == WINDOWS);
        let devices =
            if case.text == WINDOWS { ("uefi-secure", true, "sata") } else { ("", false, "") };
        assert_eq!((spec.firmware.as_str(), spec.tpm, spec.disk_bus.as_str()), devices);
        assert_eq!(spec.os == "windows", case.text == WINDOWS);
        let nics: Vec<&str> = spec.nics.iter().map(|nic| nic.network.as_str()).collect();
        assert_eq!(nics, case.nics, "{}", case.name);
        let disks = machine.disks.iter().map(|disk| format!("{} {}", disk.key, disk.location));
        assert_eq!(disks.collect::<Vec<_>>(), case.disks);
        let skipped = machine.settings.iter().filter(|setting| !setting.taken_over);
        assert_eq!(skipped.map(|setting| setting.key.as_str()).collect::<Vec<_>>(), case.skipped);
        assert!(machine.settings.iter().all(|setting| !setting.value.contains("secret")));
    }
}

#[test]
fn description_and_disk_file_names_are_parsed() {
    let machine = read(LINUX, "100").unwrap();
    assert_eq!(machine.spec.description, "Web server: *production*\ncall +49 30 1234 first");
    assert_eq!(machine.disks[0].files, ["vm-100-disk-0", "disk-drive-scsi0.raw"]);
    assert_eq!(machine.disks[1].files, ["vm-100-disk-1.qcow2", "disk-drive-scsi1.raw"]);
}

#[test]
fn macs_and_vlans_are_kept_on_request() {
    #[track_caller]
    fn check(text: &str, (macs, vlans): (bool, bool), expected: &[&str]) {
        let mut machine = read(text, "100").unwrap();
        machine.keep_nics(macs, vlans);
        let nics = machine.spec.nics.iter().map(|nic| format!("{} {}", nic.network, nic.mac));
        assert_eq!(nics.collect::<Vec<_>>(), expected);
    }
    check(LINUX, (false, false), &["bridge:vmbr0.100 ", "nat "]);
    check(
        LINUX,
        (true, true),
        &["bridge:vmbr0.100 bc:24:11:2e:9d:01", "vmbr1-vlan-5 bc:24:11:2e:9d:02"],
    );
    check(OLD, (true, false), &["nat 52:54:00:12:34:56"]);
}

#[test]
fn invalid_files_are_refused() {
    let table = [
        ("", "is not a VM configuration"),
        ("kind: vm\nname: web\n", "is not a VM configuration"),
        (
            "virtualHW.version = \"19\"\nscsi0:0.fileName = \"web.vmdk\"",
            "(vmx); export the VM as .ova",
        ),
        ("cores: two\n", "has cores: two, which is not a whole number"),
        ("memory: -1\n", "has memory: -1"),
    ];
    for (text, expected) in table {
        let error = read(text, "100").unwrap_err();
        assert!(error.contains(expected), "{text}: {error}");
    }
}
