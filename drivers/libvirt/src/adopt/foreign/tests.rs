use super::*;

struct MockHost;

impl HostLookup for MockHost {
    fn bridge(&self, network: &str) -> Option<String> {
        (network == "default").then(|| "virbr0".to_owned())
    }

    fn disk(&self, file: &Path) -> Result<u32, String> {
        if file.starts_with("/far") { Err("is far".to_owned()) } else { Ok(20) }
    }
}

/// Builds and reads a definition with these devices and elements.
fn adoptable(os: &str, devices: &str, parts: &str) -> Adoptable {
    let definition = format!(
        "<domain type='kvm' id='3' xmlns:qemu='q'><name>Old Web</name><memory unit='KiB'>1048577</memory>\
         <vcpu placement='static' current='2'>4</vcpu>{os}<clock offset='utc'/>{parts}<devices>{devices}</devices></domain>"
    );
    let vm = "0199aabb-ccdd-7eef-8011-223344556677".parse().unwrap();
    to_adoptable(&definition, vm, Desired::Running, &MockHost).unwrap()
}

const Q35: &str = "<os><type arch='x86_64' machine='pc-q35-7.2'>hvm</type></os>";

fn disk(file: &str, target: &str, more: &str) -> String {
    let bus = if target.starts_with('v') { "virtio" } else { "ide" };
    format!(
        "<disk type='file' device='disk'><driver name='qemu' type='qcow2'/><source file='{file}' index='1'/>\
         <backingStore/><target dev='{target}' bus='{bus}'/>{more}</disk>"
    )
}

#[test]
fn supported_domain_converts_without_lost_settings() {
    let devices = [
        "<emulator>/usr/bin/qemu-system-x86_64</emulator>".to_owned(),
        disk("/a/data.qcow2", "vda", ""),
        disk("/a/system.qcow2", "vdb", "<boot order='1'/>"),
        "<disk type='file' device='cdrom'><target dev='sda' bus='sata'/><readonly/></disk>"
            .to_owned(),
        "<interface type='network'><mac address='52:54:00:aa:00:01'/><source network='default'/>\
         <model type='virtio'/></interface>"
            .to_owned(),
        "<interface type='bridge'><mac address='52:54:00:aa:00:02'/><source bridge='br_LAN.10'/>\
         <model type='virtio'/></interface>"
            .to_owned(),
    ];
    let adoptable = adoptable(Q35, &devices.concat(), "");
    assert_eq!((adoptable.lost_settings, adoptable.obstacles), (Vec::new(), Vec::new()));
    assert_eq!(
        adoptable.disk_paths,
        ["/a/system.qcow2", "/a/data.qcow2"],
        "the boot disk must come first"
    );
    let macs: Vec<String> = adoptable.macs.iter().map(ToString::to_string).collect();
    assert_eq!(macs, ["52:54:00:aa:00:01", "52:54:00:aa:00:02"]);
    let bridge = |name| Nic::on(Network::Bridge(BridgeName::new(name).unwrap()));
    let expected = VmSpec {
        root_disk_mib: 20,
        disks: vec![Disk { size_mib: 20 }],
        nics: vec![bridge("virbr0"), bridge("br_LAN.10")],
        ..VmSpec::new(Name::new("adopted").unwrap(), 2, 1_025)
    };
    assert_eq!((&*adoptable.name, adoptable.spec), ("Old Web", expected));
}

#[test]
fn windows_is_adopted_as_windows() {
    let parts = "<features><hyperv><relaxed state='on'/></hyperv></features>";
    let adoptable = adoptable(Q35, &disk("/a/root.qcow2", "vda", ""), parts);

    assert_eq!(adoptable.spec.os, domain::vm::Os::Windows);
    assert_eq!(adoptable.lost_settings, ["cores per socket 1: all vCPUs are cores of one socket"]);
}

/// Each case is a domain with a disk and one unsupported setting.
#[test]
fn unsupported_settings_are_listed_as_lost() {
    let nic = |kind: &str, more: &str| {
        format!("<interface type='{kind}'><mac address='52:54:00:aa:00:01'/>{more}</interface>")
    };
    let virtio = "<model type='virtio'/>";
    let cases: [(&str, String, &str, &[&str]); 14] = [
        (Q35, "<hostdev/><hostdev/>".to_owned(), "", &["hostdev: offer", "hostdev: offer"]),
        (Q35, "<rng/>".to_owned(), "", &["rng"]),
        (Q35, "<graphics/><graphics/>".to_owned(), "", &["graphics"]),
        (Q35, "<emulator>/opt/my-qemu</emulator>".to_owned(), "", &["emulator /opt/my-qemu"]),
        (Q35, nic("direct", virtio), "", &["interface 1 network"]),
        (
            Q35,
            nic("bridge", "<source bridge='br0'/><model type='e1000'/>"),
            "",
            &["e1000: it becomes"],
        ),
        (
            Q35,
            nic("bridge", &format!("<source bridge='br0'/>{virtio}<vlan/>")),
            "",
            &["interface 1 vlan"],
        ),
        (
            Q35,
            "<disk device='cdrom'><source file='/a.iso'/><target dev='sda'/></disk>".to_owned(),
            "",
            &["sda /a.iso"],
        ),
        (Q35, disk("/a", "hda", ""), "", &["hda bus ide: it becomes virtio"]),
        (Q35, String::new(), "<memoryBacking><hugepages/></memoryBacking>", &["huge pages"]),
        (Q35, String::new(), "<cpu mode='host-model'><numa/></cpu>", &["NUMA"]),
        (Q35, String::new(), "<qemu:commandline/>", &["arguments for QEMU"]),
        (
            "<os><type machine='pc-i440fx-7.2'>hvm</type><loader type='pflash'/></os>",
            String::new(),
            "",
            &["machine pc-i440fx-7.2", "its UEFI variables"],
        ),
        (Q35, "<tpm><backend type='passthrough'/></tpm>".to_owned(), "", &["a new TPM"]),
    ];
    for (os, devices, parts, expected) in cases {
        let adoptable = adoptable(os, &(disk("/a/root.qcow2", "vda", "") + &devices), parts);
        assert_eq!(adoptable.obstacles, [""; 0], "{devices}{parts}");
        let all = adoptable.lost_settings.len() == expected.len()
            && adoptable
                .lost_settings
                .iter()
                .zip(expected)
                .all(|(lost, expected)| lost.contains(expected));
        assert!(all, "{:?} and not {expected:?}", adoptable.lost_settings);
    }
}

#[test]
fn obstacles_are_reported_with_a_remedy() {
    let raw = disk("/a", "vda", "").replace("qcow2", "raw");
    for (os, devices, expected) in [
        (Q35, raw, "its disk vda is raw and not qcow2; shut the guest down"),
        (Q35, disk("/far/a", "vda", ""), "its disk vda is far"),
        (Q35, disk("/a", "vda", "<shareable/>"), "is shared with other guests"),
        (
            Q35,
            "<disk type='block'><source dev='/dev/sdb'/><target dev='vda'/></disk>".into(),
            "is not a file",
        ),
        (Q35, String::new(), "it has no disk"),
        ("<os><type arch='aarch64' machine='q35'/></os>", disk("/a", "vda", ""), "only x86_64"),
    ] {
        let adoptable = adoptable(os, &devices, "");
        assert!(
            adoptable.obstacles[0].contains(expected),
            "{:?} and not {expected}",
            adoptable.obstacles
        );
    }
}
