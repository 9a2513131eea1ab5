//! Describes a VM in plain protobuf fields, which a driver in any language can read.

use domain::{
    image::FileKind,
    vm::{CPU_DEFAULT, Network, VmSpec},
};
use proto::driver as pb;

use super::path_text;
use crate::LaunchSpec;

/// Destructures the whole spec, so that each new field forces a decision on whether drivers get it.
pub(super) fn write_machine(launch: &LaunchSpec) -> pb::Machine {
    let VmSpec {
        vcpus,
        memory_mib,
        image,
        root_disk_mib,
        disks,
        pool: _,
        nics,
        cmdline,
        cpu,
        firmware,
        tpm,
        disk_bus,
        user_data,
        network_config,
        run_policy: _,
        failover: _,
        failover_priority: _,
        failover_after: _,
        deletion_protection: _,
        host: _,
        labels,
        placement: _,
        rent: _,
        until_wall_ms: _,
        description: _,
        publish: _,
    } = &*launch.spec;
    let root_disk = file(launch, &[FileKind::Raw, FileKind::Qcow2]).map(|(image, part)| {
        let format = part.as_str().to_owned();
        pb::Disk { size_mib: *root_disk_mib, image, format }
    });
    let data_disks =
        disks.iter().map(|disk| pb::Disk { size_mib: disk.size_mib, ..pb::Disk::default() });
    let cards = (0..).zip(nics).map(|(index, nic)| pb::Card {
        network: match &nic.network {
            Network::Nat => "nat".to_owned(),
            Network::Bridge(name) => format!("bridge:{name}"),
            Network::Named(name) => name.to_string(),
        },
        mac: launch.mac(index).to_string(),
    });
    let path = |part| file(launch, &[part]).map(|(path, _)| path).unwrap_or_default();
    pb::Machine {
        vcpus: *vcpus,
        memory_mib: *memory_mib,
        disks: root_disk.into_iter().chain(data_disks).collect(),
        cards: cards.collect(),
        kernel: path(FileKind::Kernel),
        initrd: path(FileKind::Initrd),
        cmdline: cmdline.clone(),
        user_data: user_data.as_bytes().to_vec().into(),
        network_config: network_config.clone(),
        labels: labels.iter().map(|(key, value)| (key.to_string(), value.clone())).collect(),
        cpu: if cpu.is_empty() { CPU_DEFAULT } else { cpu }.to_owned(),
        firmware: firmware.as_str().to_owned(),
        tpm: *tpm,
        disk_bus: disk_bus.as_str().to_owned(),
        image: image.to_string(),
    }
}

/// Finds the image's file of one of these kinds. The path is empty if no call has needed the file yet.
fn file(launch: &LaunchSpec, wanted: &[FileKind]) -> Option<(String, FileKind)> {
    let file = launch.image.files.iter().find(|file| wanted.contains(&file.kind))?;
    let path = launch.image_paths.get(&file.sha256);
    Some((path.map(|path| path_text(path)).unwrap_or_default(), file.kind))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use domain::{
        Fence, Revision,
        id::{Digest, VmId},
        image::{File, Image},
        label::LabelKey,
        name::Name,
        vm::{Disk, Nic},
    };
    use newtype_uuid::{GenericUuid, TypedUuid};

    use super::*;

    fn launch(spec: VmSpec, parts: &[FileKind]) -> LaunchSpec {
        let name = |text: &str| Name::new(text).unwrap();
        let file = |part: &FileKind| {
            let sha256 = Digest::sha256(part.as_str().as_bytes());
            File { kind: *part, sha256, size_bytes: 1 }
        };
        let files: Vec<File> = parts.iter().map(file).collect();
        let path = |file: &File| (file.sha256, format!("/images/{}", file.kind.as_str()).into());
        LaunchSpec {
            vm: VmId::from_untyped_uuid(uuid::Uuid::nil()),
            fence: Fence::ZERO,
            lease_fence: Fence::ZERO,
            project: name("red"),
            isolated: false,
            name: name("web"),
            spec: Arc::new(spec),
            generation: 1,
            reboots: 0,
            pool: None,
            rental: None,
            disks_created: false,
            disks: Default::default(),
            macs: vec!["52:54:00:00:00:01".parse().unwrap()],
            always_seed: true,
            image_paths: files.iter().map(path).collect(),
            rebuild_from: None,
            image: Arc::new(Image {
                id: TypedUuid::from_untyped_uuid(uuid::Uuid::nil()),
                name: name("debian"),
                project: None,
                files,
                disk_mib: 0,
                origin: String::new(),
                holders: Default::default(),
                revision: Revision::ZERO,
            }),
        }
    }

    #[test]
    fn machine_fields_match_the_spec() {
        let name = |text: &str| Name::new(text).unwrap();
        let spec = VmSpec {
            root_disk_mib: 2048,
            disks: vec![Disk { size_mib: 64 }],
            nics: vec![Nic::on(Network::Bridge(name("br0").into()))],
            cmdline: "quiet".to_owned(),
            user_data: "#cloud-config".to_owned().into(),
            labels: [(LabelKey::new("tier").unwrap(), "front".to_owned())].into(),
            ..VmSpec::new(name("debian"), 2, 512)
        };
        let disk = |size_mib, image: &str, format: &str| pb::Disk {
            size_mib,
            image: image.to_owned(),
            format: format.to_owned(),
        };
        let machine = pb::Machine {
            vcpus: 2,
            memory_mib: 512,
            disks: vec![disk(2048, "/images/qcow2", "qcow2"), disk(64, "", "")],
            cards: vec![pb::Card {
                network: "bridge:br0".to_owned(),
                mac: "52:54:00:00:00:01".to_owned(),
            }],
            cmdline: "quiet".to_owned(),
            user_data: "#cloud-config".into(),
            labels: [("tier".to_owned(), "front".to_owned())].into(),
            cpu: "x86-64-v2".to_owned(),
            firmware: "bios".to_owned(),
            disk_bus: "virtio".to_owned(),
            image: "debian".to_owned(),
            ..pb::Machine::default()
        };
        assert_eq!(write_machine(&launch(spec.clone(), &[FileKind::Qcow2])), machine);
        let machine = pb::Machine {
            disks: vec![disk(64, "", "")],
            kernel: "/images/kernel".to_owned(),
            initrd: "/images/initrd".to_owned(),
            ..machine
        };
        assert_eq!(write_machine(&launch(spec, &[FileKind::Kernel, FileKind::Initrd])), machine);
    }
}
