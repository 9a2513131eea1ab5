//! Tests of the domain XML for different specs.

use std::sync::Arc;

use domain::{
    Fence,
    name::Name,
    vm::{Firmware, Network, Nic, VmSpec},
};

use super::*;

/// The definition of a guest with a disk, a seed and two NICs.
fn definition(change: fn(&mut VmSpec, &mut InstanceFiles)) -> String {
    let name = |text: &str| Name::new(text).unwrap();
    let mut spec = VmSpec::new(name("disk"), 1, 64);
    spec.nics = vec![Nic::on(Network::Nat), Nic::on(Network::Nat)];
    let mut files = InstanceFiles {
        kernel: None,
        initrd: None,
        disks: vec![Source::local("/vm/root.qcow2".into())],
        volumes: Vec::new(),
        nvram: None,
        seed: Some("/vm/seed.iso".into()),
        directory: "/vm".into(),
    };
    change(&mut spec, &mut files);
    let launch = LaunchSpec {
        name: name("web"),
        spec: Arc::new(spec),
        generation: 1,
        ..drivers::conformance::launch_spec(7, Fence::new(1, 1))
    };
    domain(&launch, &files, &crate::network::nics::desired(&launch).unwrap(), "qemu").unwrap()
}

#[test]
fn domain_xml_matches_the_spec() {
    type Change = fn(&mut VmSpec, &mut InstanceFiles);
    let uefi: Change = |spec, files| {
        spec.firmware = Firmware::Uefi;
        files.nvram = Some(Source::local("/vm/uefi.nvram".into()));
    };
    let secure: Change = |spec, files| {
        spec.firmware = Firmware::UefiSecure;
        files.nvram = Some(Source::pooled("/pool/uefi-secure.nvram".into(), true));
    };
    let cases: [(Change, &[&str], &[&str]); 6] = [
        (
            |_, _| (),
            &[
                "<disk type=\"file\" device=\"disk\">",
                "<target dev=\"vda\" bus=\"virtio\"/>",
                "<target dev=\"vdb\" bus=\"virtio\"/><readonly/>",
                "<graphics type=\"vnc\" sharePolicy=\"ignore\"><listen type=\"socket\" socket=\"/vm/qemu/screen\"/></graphics>",
                "<input type=\"tablet\" bus=\"usb\"/>",
                "<boot dev=\"hd\"/>",
            ],
            &["firmware", "nvram", "<tpm", "sata"],
        ),
        (
            uefi,
            &[
                "<os firmware=\"efi\">",
                "<feature enabled=\"no\" name=\"secure-boot\"/>",
                "<nvram type=\"file\"><source file=\"/vm/uefi.nvram\"/></nvram>",
            ],
            &["relabel"],
        ),
        (
            secure,
            &[
                "<feature enabled=\"yes\" name=\"enrolled-keys\"/><feature enabled=\"yes\" name=\"secure-boot\"/>",
                "<source file=\"/pool/uefi-secure.nvram\"><seclabel model=\"dac\" relabel=\"no\"/></source>",
            ],
            &[],
        ),
        (
            |spec, _| spec.tpm = true,
            &["<tpm model=\"tpm-crb\"><backend type=\"emulator\" version=\"2.0\"/></tpm>"],
            &[],
        ),
        (
            |spec, _| spec.disk_bus = DiskBus::Sata,
            &[
                "<target dev=\"sda\" bus=\"sata\"/>",
                "device=\"cdrom\"",
                "<target dev=\"sdb\" bus=\"sata\"/>",
            ],
            &["\"vd"],
        ),
        (
            |_, files| files.kernel = Some("/kernel".into()),
            &["<kernel>/kernel</kernel><cmdline>console=ttyS0"],
            &["<boot"],
        ),
    ];
    for (change, has, lacks) in cases {
        let text = definition(change);
        for part in has {
            assert!(text.contains(part), "no {part} in\n{text}");
        }
        for part in lacks {
            assert!(!text.contains(part), "{part} in\n{text}");
        }
    }
}

/// Every guest has the same number of spare ports. Each hotplugged device takes one.
#[test]
fn every_guest_has_twelve_spare_pcie_ports() {
    type Change = fn(&mut VmSpec, &mut InstanceFiles);
    // Ports in use: two disks, two NICs, the agent's channel and the balloon.
    let cases: [(Change, usize); 4] = [
        (|_, _| (), 6),
        (|spec, _| spec.nics.clear(), 4),
        (|_, files| files.disks.push(Source::local("/vm/disk-0.qcow2".into())), 7),
        (|spec, _| spec.disk_bus = DiskBus::Sata, 4),
    ];
    for (change, taken) in cases {
        let text = definition(change);
        assert_eq!(text.matches("pcie-root-port").count(), taken + 12, "{text}");
        assert!(text.contains(&format!("model=\"pcie-root-port\" index=\"{}\"", taken + 12)));
    }
}
