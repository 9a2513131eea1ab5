//! The Ceph clients that have an image open.
//!
//! RBD's exclusive lock is cooperative: two clients take it in turn. So before a guest starts, the disk's earlier QEMUs
//! are put on Ceph's blocklist. An entry names one connection and not its host, which may serve Ceph or other guests.
//!
//! Ceph does not say which program a client is. A watcher on this host that appears while QEMU opens the image is taken
//! for QEMU.

use std::{
    collections::BTreeSet,
    net::{IpAddr, SocketAddr},
};

use drivers::{DriverError, ErrorKind, pool::ceph};
use serde::Deserialize;

use super::{
    Rbd, image_name,
    ledger::{Entries, Role},
};
use crate::store::{
    clients::{History, Opened},
    path::DiskPath,
};

/// How long a client stays on the blocklist, seconds. Ceph's default of an hour is shorter than a suspended host sleeps.
const BLOCKLIST_S: &str = "604800";

#[derive(Deserialize)]
struct Client {
    address: String,
}

#[derive(Deserialize)]
struct Status {
    watchers: Vec<Client>,
}

/// The addresses of an image's clients before a start.
struct Clients {
    recorded: Entries,
    watchers: Vec<String>,
    lockers: Vec<String>,
    mirrors: Vec<String>,
}

impl Clients {
    fn must_blocklist(&self, address: &String, history: History) -> bool {
        let watches = self.watchers.contains(address);
        let has_lock = self.lockers.contains(address);

        match self.recorded.role(address) {
            _ if self.mirrors.contains(address) => false,
            // With a claim it has ended on this host, but Ceph would wait 30 s for one that was killed.
            Some(Role::Qemu) => !history.is_claimed || watches || has_lock,
            _ if history.has_shut_down => false,
            Some(Role::Other) => has_lock,
            None if self.recorded.is_complete() => has_lock,
            Some(Role::Unknown) | None => {
                has_lock || !history.is_claimed || (watches && !history.is_guarded)
            }
        }
    }
}

impl Rbd {
    /// The addresses of the clients that have an image open. Ceph drops a client after 30 s of silence.
    fn all_watchers(&self, image: &str) -> Result<Vec<String>, DriverError> {
        // Not through `query`: the answer changes during a call.
        let status = match self.ceph().rbd(&["status", "--format=json", &self.ceph().spec(image)]) {
            // An image whose removal was interrupted cannot be opened.
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(Vec::new()),
            json => json.and_then(|json| ceph::parse::<Status>(&json)),
        };
        let status = status.map_err(|error| self.failed(&error))?;
        Ok(status.watchers.into_iter().map(|client| client.address).collect())
    }

    /// The addresses of the `rbd-mirror` daemons that read this pool.
    fn mirrors(&self) -> Result<Vec<String>, DriverError> {
        let watchers = self.rados(&["listwatchers", "rbd_mirroring"])?;
        let addresses =
            watchers.split_whitespace().filter_map(|word| word.strip_prefix("watcher="));
        Ok(addresses.map(str::to_owned).collect())
    }

    /// The addresses of the clients that have an image open, apart from `rbd-mirror`.
    pub(super) fn watchers(&self, image: &str) -> Result<Vec<String>, DriverError> {
        let mut watchers = self.all_watchers(image)?;
        if !watchers.is_empty() {
            let mirrors = self.mirrors()?;
            watchers.retain(|address| !mirrors.contains(address));
        }
        Ok(watchers)
    }

    /// Fails if a client that may be a guest has an image open.
    pub(super) fn check_no_guest(&self, image: &DiskPath) -> Result<(), DriverError> {
        for address in self.watchers(image_name(image))? {
            if self.ledger(image).read()?.role(&address) != Some(Role::Other) {
                return Err(in_use_error(ErrorKind::Conflict, image, &address));
            }
        }
        Ok(())
    }

    /// Cuts off the clients that could write beside a new guest, and records the rest as other programs.
    pub(in crate::store) fn blocklist_clients(
        &self,
        image: &DiskPath,
        history: History,
        may_exclude: &dyn Fn() -> Result<(), DriverError>,
    ) -> Result<(), DriverError> {
        let waits = |error: DriverError| {
            let message = format!("cannot cut off the disk's earlier clients: {}", error.message);
            DriverError::new(ErrorKind::Locked, message)
        };
        let clients = self.clients(image).map_err(waits)?;
        let addresses: BTreeSet<&String> = clients
            .recorded
            .roles
            .keys()
            .chain(&clients.watchers)
            .chain(&clients.lockers)
            .collect();
        if addresses.is_empty() {
            return Ok(());
        }

        // Ask after the listing: if this host may still run the guest, no listed client is its successor.
        may_exclude()?;

        let ledger = self.ledger(image);
        let mut outdated = Vec::new();
        for address in addresses {
            let is_cut_off = clients.must_blocklist(address, history);
            if is_cut_off {
                self.blocklist(address).map_err(waits)?;
                tracing::warn!(disk = %image, what = address, "blocklisted an earlier client of the disk");
            }

            let is_other = !is_cut_off && clients.watchers.contains(address);
            match clients.recorded.role(address) {
                Some(Role::Other) if is_other => continue,
                Some(role) => outdated.push((address, role)),
                None => {}
            }
            if is_other {
                ledger.add(address, Role::Other).map_err(waits)?;
            }
        }

        // Entries go last, so that the next attempt comes to the same result.
        for (address, role) in outdated {
            ledger.remove(address, role).map_err(waits)?;
        }
        ledger.mark_incomplete(&clients.recorded).map_err(waits)
    }

    fn clients(&self, image: &DiskPath) -> Result<Clients, DriverError> {
        let lockers: Vec<Client> = self.query(&["lock", "ls"], image_name(image))?;
        let watchers = self.all_watchers(image_name(image))?;

        Ok(Clients {
            recorded: self.ledger(image).read()?,
            lockers: lockers.into_iter().map(|client| client.address).collect(),
            mirrors: if watchers.is_empty() { Vec::new() } else { self.mirrors()? },
            watchers,
        })
    }

    fn blocklist(&self, address: &str) -> Result<(), DriverError> {
        let added = self.ceph().run(
            "ceph",
            &["osd", "blocklist", "add", address, BLOCKLIST_S],
            ceph::TIMEOUT,
        );
        self.forget_answers();
        added.map(drop).map_err(|error| self.failed(&error))
    }

    /// Records an image's present clients, so that none is taken for the QEMU of a migration's target.
    pub(in crate::store) fn expect_qemu(&self, image: &DiskPath) -> Result<(), DriverError> {
        let ledger = self.ledger(image);
        let recorded = ledger.read()?;
        let watchers = self.all_watchers(image_name(image))?;

        let has_source = recorded.has_guest(&watchers);
        let role = if has_source { Role::Other } else { Role::Unknown };
        for address in watchers.iter().filter(|address| recorded.role(address).is_none()) {
            ledger.add(address, role)?;
        }

        // If the source watches, the other QEMUs are the sources of earlier migrations, which have ended.
        if has_source {
            for (address, role) in &recorded.roles {
                if !watchers.contains(address) {
                    ledger.remove(address, *role)?;
                }
            }
        }
        Ok(())
    }

    /// Prepares for a writer that is not recorded. Until a QEMU is recorded again, a start suspects every new watcher.
    pub(in crate::store) fn expect_writer(&self, image: &DiskPath) -> Result<(), DriverError> {
        let ledger = self.ledger(image);
        ledger.mark_incomplete(&ledger.read()?)
    }

    /// Records the client of the QEMU that has an image open, and marks the ledger as complete.
    pub(in crate::store) fn record_qemu(
        &self,
        image: &DiskPath,
        opened: Opened,
    ) -> Result<(), DriverError> {
        let ledger = self.ledger(image);
        let mut recorded = ledger.read()?;
        let mut candidates = self.all_watchers(image_name(image))?;
        candidates.retain(|address| recorded.role(address) != Some(Role::Other));

        // Behind NAT no client has one of the host's addresses.
        let own_addresses = own_addresses()?;
        let is_local =
            |address: &String| ip_of(address).is_some_and(|ip| own_addresses.contains(&ip));
        let has_local = candidates.iter().any(is_local);
        if has_local {
            candidates.retain(is_local);
        }

        // QEMU has one client for each image. A failover cuts off all candidates.
        let mut new: Vec<&String> =
            candidates.iter().filter(|address| recorded.role(address).is_none()).collect();
        match opened {
            Opened::Now if candidates.is_empty() => {
                let message = format!(
                    "Ceph does not list QEMU as a client of {image}; check `ceph osd blocklist ls`"
                );
                return Err(DriverError::new(ErrorKind::Transient, message));
            }
            Opened::Earlier if recorded.has_guest(&candidates) => new.clear(),
            Opened::Now | Opened::Earlier => {}
        }
        let role = match opened {
            Opened::Now if new.len() == 1 => Role::Qemu,
            Opened::Now | Opened::Earlier => Role::Unknown,
        };
        for address in new {
            ledger.add(address, role)?;
            recorded.roles.insert(address.clone(), role);
        }

        // Without a client on this host, QEMU may have lost its watch for a moment, and still lack an entry.
        if !has_local || candidates.iter().any(|address| recorded.is_marked(address)) {
            return Ok(());
        }
        match candidates.iter().find(|address| recorded.role(address).is_some()) {
            Some(guest) => ledger.mark_complete(guest),
            None => Ok(()),
        }
    }
}

/// The IP address of a client, such as `10.0.0.1:0/7`.
fn ip_of(address: &str) -> Option<IpAddr> {
    let (socket, _nonce) = address.split_once('/')?;
    Some(socket.parse::<SocketAddr>().ok()?.ip())
}

fn own_addresses() -> Result<Vec<IpAddr>, DriverError> {
    let interfaces = nix::ifaddrs::getifaddrs().map_err(|error| {
        DriverError::new(ErrorKind::Transient, format!("cannot list the host's addresses: {error}"))
    })?;

    let mut addresses = Vec::new();
    for address in interfaces.filter_map(|interface| interface.address) {
        addresses.extend(address.as_sockaddr_in().map(|v4| IpAddr::from(v4.ip())));
        addresses.extend(address.as_sockaddr_in6().map(|v6| IpAddr::from(v6.ip())));
    }
    Ok(addresses)
}

pub(super) fn in_use_error(kind: ErrorKind, image: &DiskPath, address: &str) -> DriverError {
    DriverError::new(
        kind,
        format!("{image} is in use by the Ceph client {address}; end that program"),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn client_is_spared_only_if_it_cannot_be_a_guest() {
        let histories = [
            History { is_claimed: false, is_guarded: true, has_shut_down: false },
            History { is_claimed: true, is_guarded: true, has_shut_down: false },
            History { is_claimed: false, is_guarded: true, has_shut_down: true },
            History { is_claimed: true, is_guarded: false, has_shut_down: false },
        ];
        let address = "10.0.0.1:0/7".to_owned();

        for (keys, seen, expected) in [
            ("qemu=IT", "", [true, false, true, false]),
            ("qemu=IT", "lock", [true, true, true, true]),
            ("", "watch", [true, false, false, true]),
            ("", "lock", [true, true, false, true]),
            ("unknown=IT", "", [true, false, false, false]),
            ("other=IT", "watch", [false, false, false, false]),
            ("other=IT", "watch lock", [true, true, false, true]),
            ("qemu=IT", "watch mirror", [false, false, false, false]),
            // A complete ledger.
            ("qemu=a complete=a", "watch", [false, false, false, false]),
            ("unknown=a complete=a", "watch", [false, false, false, false]),
            ("qemu=a complete=a", "watch lock", [true, true, false, true]),
            ("unknown=IT complete=IT", "watch", [true, false, false, true]),
            // A guest of 0.1.0 may have followed the recorded one.
            ("qemu=a", "watch", [true, false, false, true]),
            // A driver of 0.2.0 has started a guest since.
            ("complete=a", "watch", [true, false, false, true]),
            ("qemu=b complete=a", "watch", [true, false, false, true]),
            ("other=a complete=a", "watch", [true, false, false, true]),
        ] {
            let list = |word| seen.contains(word).then(|| address.clone()).into_iter().collect();
            let clients = Clients {
                recorded: Entries::parse(&keys.replace("IT", &address).replace(' ', "\n")),
                watchers: list("watch"),
                lockers: list("lock"),
                mirrors: list("mirror"),
            };

            let found = histories.map(|history| clients.must_blocklist(&address, history));
            assert_eq!(found, expected, "{keys}: {seen}");
        }
    }

    #[test]
    fn addresses_of_both_families_are_read() {
        assert_eq!(ip_of("10.0.0.1:0/7"), "10.0.0.1".parse().ok());
        assert_eq!(ip_of("[fd00::1]:0/7"), "fd00::1".parse().ok());
        assert_eq!(ip_of("-"), None);
    }
}
