//! Tests of the domain XML for different specs.

use std::sync::Arc;

use domain::{
    Fence,
    name::Name,
    vm::{DiskBus, Firmware, Network, Nic, VmSpec},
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
        has_direct_io: true,
        devices: Vec::new(),
        directory: "/vm".into(),
    };
    change(&mut spec, &mut files);
    let hardware = drivers::Hardware {
        cdroms: spec.cdroms.iter().map(|it| Some(format!("/{}", it.as_ref()?).into())).collect(),
        hidden_features: (spec.cpu == "baseline").then(|| "svm".to_owned()).into_iter().collect(),
        machine_type: spec.machine_type.clone(),
        ..drivers::Hardware::default()
    };
    let launch = LaunchSpec {
        hardware,
        name: name("web"),
        spec: Arc::new(spec),
        generation: 1,
        ..drivers::conformance::launch_spec(7, Fence::new(1, 1))
    };
    domain(&launch, &files, &crate::network::nics::desired(&launch).unwrap(), "kvm").unwrap()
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
            &[
                "firmware", "nvram", "<tpm", "sata", "topology", "timer", "iothread", "cache",
                "rng", "genid",
            ],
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

#[test]
fn new_hardware_is_in_the_definition() {
    #[track_caller]
    fn check(change: fn(&mut VmSpec, &mut InstanceFiles), has: &[&str], lacks: &[&str]) {
        let text = definition(change).replace('"', "'");
        assert!(has.iter().all(|part| text.contains(part)), "{text}");
        assert!(!lacks.iter().any(|part| text.contains(part)), "{text}");
    }
    check(
        |spec, _| {
            (spec.hardware_version, spec.vcpus, spec.cpu) =
                (HardwareVersion::V2, 12, "baseline".into())
        },
        &[
            "<feature policy='disable' name='svm'/><topology sockets='1' cores='12' threads='1'/>",
            "cache='none' discard='unmap' error_policy='stop' io='native' iothread='1'/>",
            "<driver queues='8'/>",
            "<timer name='hpet' present='no'/>",
            "freePageReporting='on'",
            "/dev/urandom",
        ],
        &["hyperv"],
    );
    check(
        |spec, _| (spec.hardware_version, spec.vcpus) = (HardwareVersion::V3, 12),
        &["<vcpu current='12'>32</vcpu>"],
        &["topology"],
    );
    check(
        |spec, _| {
            (spec.hardware_version, spec.vcpus) = (HardwareVersion::V3, 12);
            spec.os = vm::Os::Windows;
        },
        &["<topology sockets='1' cores='12' threads='1'/>"],
        &[],
    );
    check(
        |spec, files| (spec.hardware_version, files.has_direct_io) = (HardwareVersion::V2, false),
        &["iothread='1'"],
        &["cache=", "native", "queues"],
    );
    check(
        |spec, _| {
            (spec.os, spec.disk_bus) = (vm::Os::Windows, DiskBus::Sata);
            (spec.time_zone, spec.machine_type) = ("Asia/Tokyo".into(), "pc-q35-7.1".into());
        },
        &[
            "<spinlocks state='on' retries='8191'/><vpindex state='on'/>",
            "<clock offset='timezone' timezone='Asia/Tokyo'>",
            "<timer name='hypervclock' present='yes'/>",
            "<model type='e1000e'/>",
            "machine='pc-q35-7.1'",
        ],
        &[],
    );
    check(
        |spec, _| spec.cdroms = vec![Name::new("setup").ok()],
        &[
            "<target dev='vda' bus='virtio'/><boot order='1'/>",
            "<source file='/setup'/><target dev='sde' bus='sata'/><readonly/><boot order='2'/>",
            "type='raw'/><target dev='sdf' bus='sata'/>",
        ],
        &["<boot dev"],
    );
    check(
        |spec, files| {
            let device = |functions: &[&str]| drivers::device::Device {
                functions: functions.iter().map(ToString::to_string).collect(),
                ..Default::default()
            };
            spec.hardware_version = HardwareVersion::V2;
            files.devices = vec![
                (device(&["0000:01:00.0", "0000:01:00.1"]), None),
                (device(&["0000:05:0a.3"]), Some(7)),
            ];
        },
        &[
            "<address bus='19' function='0' multifunction='on' type='pci'/>",
            "<address bus='0x01' domain='0x0000' function='0x1' slot='0x00'/></source><address bus='19' function='1'",
            "<interface type='hostdev' managed='no'>",
            "<vlan><tag id='7'/></vlan><address bus='20'",
            "index='20'",
        ],
        &["freePageReporting"],
    );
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
