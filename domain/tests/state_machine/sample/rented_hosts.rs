//! One of each command about rented hosts.

use novacron_domain::{
    Revision,
    envelope::Command,
    id::Digest,
    node::Far,
    provider::ProviderCommand,
    rented_host::{NewRentedHost, RentedHostCommand},
};

use crate::world::{id, name};

/// The request for `cloud-1`, with 4 CPUs, for the default project. Its machine is VM 50.
pub fn new_host() -> NewRentedHost {
    NewRentedHost {
        vm: id(50),
        operation: id(50),
        token: id(50),
        secret_sha256: Digest::sha256(b"host"),
        name: name("cloud-1"),
        provider: id(1),
        region: None,
        zone: None,
        machine_type: None,
        image: name("debian-13"),
        vcpus: 4,
        memory_mib: 2_048,
        disk_mib: 10_240,
        price_max_micros_per_hour: None,
        far: Far { projects: [name("default")].into(), ..Far::default() },
        until_wall_ms: None,
        ignores_places: false,
    }
}

pub fn commands() -> impl Iterator<Item = Command> {
    let vm = id(50);
    let revision = Revision::new(1, 2);
    let commands = [
        RentedHostCommand::Rent(Box::new(new_host())),
        RentedHostCommand::Keep { vm, until_wall_ms: Some(3) },
        RentedHostCommand::Advance { vm, operation: id(3) },
        RentedHostCommand::PowerOff { vm, fence: revision },
        RentedHostCommand::SetupFailed { vm, message: "why".to_owned() },
        RentedHostCommand::Inspected { vm, etag: revision, leftovers: 1 },
        RentedHostCommand::Return { vm, discards_disks: true },
    ];

    let trust = ProviderCommand::TrustHosts { provider: id(1), trusts_hosts: true };
    [Command::Provider(trust)].into_iter().chain(commands.map(Command::RentedHost))
}
