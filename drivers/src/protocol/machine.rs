//! Describes a VM in plain protobuf fields, which a driver in any language can read.

use std::collections::BTreeMap;

use domain::{
    image::FileKind,
    network::Vlan,
    vm::{BridgeName, CPU_DEFAULT, Network, Nic, Os, VmSpec},
};
use proto::driver as pb;

use super::{path_text, protocol_error};
use crate::{Connection, DriverError, LaunchSpec, RoutedNic};

/// Destructures the whole spec, so that each new field forces a decision on whether drivers get it.
pub(super) fn write_machine(launch: &LaunchSpec) -> pb::Machine {
    let VmSpec {
        vcpus,
        memory_mib,
        image,
        root_disk_mib,
        disks,
        pool: _,
        encrypt: _,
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
        hardware_version,
        // `Hardware` has the choice and the files.
        machine_type: _,
        cdroms: _,
        os,
        time_zone,
        unattend,
        devices,
        // `SetRateLimits` has them.
        disk_limits: _,
        start_delay_s: _,
    } = &*launch.spec;
    let root_disk = file(launch, &[FileKind::Raw, FileKind::Qcow2]).map(|(image, part)| {
        let format = part.as_str().to_owned();
        pb::Disk { size_mib: *root_disk_mib, image, format }
    });
    let data_disks =
        disks.iter().map(|disk| pb::Disk { size_mib: disk.size_mib, ..pb::Disk::default() });
    let path = |part| file(launch, &[part]).map(|(path, _)| path).unwrap_or_default();
    pb::Machine {
        vcpus: *vcpus,
        memory_mib: *memory_mib,
        disks: root_disk.into_iter().chain(data_disks).collect(),
        cards: (0..).zip(nics).map(|(index, nic)| write_card(launch, index, nic)).collect(),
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
        hardware_version: Some(*hardware_version as u32).filter(|it| *it > 1).unwrap_or(0),
        windows: *os == Os::Windows,
        time_zone: time_zone.clone(),
        unattend: unattend.clone(),
        devices: devices.iter().map(|(kind, count)| (kind.to_string(), *count)).collect(),
    }
}

fn write_card(launch: &LaunchSpec, index: u8, nic: &Nic) -> pb::Card {
    pb::Card {
        network: match &nic.network {
            Network::Nat => "nat".to_owned(),
            Network::Bridge(name) => format!("bridge:{name}"),
            Network::Named(name) => name.to_string(),
        },
        mac: launch.mac(index).to_string(),
        connection: write_connection(launch, index),
    }
}

fn write_connection(launch: &LaunchSpec, nic: u8) -> Option<pb::card::Connection> {
    match launch.connections.get(&nic)? {
        Connection::HostNat | Connection::Bridge(_) => None,
        Connection::Vlan(vlan) => Some(pb::card::Connection::Vlan(pb::Vlan {
            bridge: vlan.bridge.to_string(),
            id: vlan.id.into(),
        })),
        Connection::Routed(routed) => Some(pb::card::Connection::Routed(pb::Routed {
            device: launch.mac(nic).tap_name(),
            mtu: routed.mtu.into(),
            ipv4: routed.ipv4.to_string(),
            namespace: routed.namespace,
        })),
    }
}

pub(super) fn read_connections(order: &pb::Order) -> Result<BTreeMap<u8, Connection>, DriverError> {
    let cards = order.machine.iter().flat_map(|machine| &machine.cards);
    let given = (0..=u8::MAX).zip(cards);
    let given = given.filter_map(|(nic, card)| Some((nic, card.connection.as_ref()?)));
    given.map(|(nic, connection)| Ok((nic, read_connection(connection)?))).collect()
}

fn read_connection(connection: &pb::card::Connection) -> Result<Connection, DriverError> {
    Ok(match connection {
        pb::card::Connection::Vlan(vlan) => Connection::Vlan(Vlan {
            bridge: BridgeName::new(&vlan.bridge).map_err(protocol_error)?,
            id: vlan.id.try_into().map_err(protocol_error)?,
        }),
        pb::card::Connection::Routed(routed) => Connection::Routed(RoutedNic {
            mtu: routed.mtu.try_into().map_err(protocol_error)?,
            ipv4: routed.ipv4.parse().map_err(protocol_error)?,
            namespace: routed.namespace,
        }),
    })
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
        vm::Disk,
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
            connections: BTreeMap::new(),
            always_seed: true,
            first_id: None,
            image_paths: files.iter().map(path).collect(),
            rebuild_from: None,
            nic_script: String::new(),
            image: Arc::new(Image {
                id: TypedUuid::from_untyped_uuid(uuid::Uuid::nil()),
                name: name("debian"),
                project: None,
                files,
                disk_mib: 0,
                origin: String::new(),
                holders: Default::default(),
                revision: Revision::ZERO,
                os: Default::default(),
                retired: false,
                kept_until_ms: 0,
            }),
            hardware: Default::default(),
        }
    }

    #[test]
    fn connections_survive_the_protocol() {
        let name = |text: &str| Name::new(text).unwrap();
        let named = |text| Network::Named(name(text));
        let networks = [Network::Nat, Network::Nat, named("office"), named("unknown")];
        let nics = networks.map(Nic::on).into();
        let routed = RoutedNic { mtu: 1_370, ipv4: [10, 192, 16, 2].into(), namespace: 1 };
        let routed = Connection::Routed(routed);
        let vlan = Connection::Vlan(Vlan { bridge: name("br0").into(), id: 7 });
        let mut sent = launch(VmSpec { nics, ..VmSpec::new(name("debian"), 1, 64) }, &[]);
        sent.connections = [(1, routed.clone()), (2, vlan.clone())].into();
        let received = super::super::read_launch(&super::super::write_launch(&sent)).unwrap();
        let connections = [0, 1, 2, 3].map(|nic| received.connection(nic).ok());
        assert_eq!(connections, [Some(Connection::HostNat), Some(routed), Some(vlan), None]);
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
                connection: None,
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
