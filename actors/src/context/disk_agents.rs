//! The keys of disk agents, and their connections between the API, which accepts them, and the jobs that use them.

use std::{collections::BTreeMap, io, time::Duration};

use disk_agent::{HELLO_BYTES_MAX, Hello, MESSAGE_BYTES_MAX, Request, Response, Segments, script};
use domain::{
    State,
    cloud_migration::{BootDisk, CloudMigration, Role},
    id::{Digest, OperationId},
};
use parking_lot::{Mutex, MutexGuard};
use serde::de::DeserializeOwned;
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt},
    time::timeout,
};

use crate::{backup_program::Secrets, gate};

/// The timeout of one request, with its data.
const TIMEOUT: Duration = Duration::from_secs(60);

/// A stream of bytes in both directions, such as an upgraded HTTP connection.
pub trait Connection: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Connection for T {}

type Side = (OperationId, Role);
type Sign = Box<dyn Fn(&str) -> String + Send + Sync>;
type Authorities = Box<dyn Fn() -> String + Send + Sync>;

/// The disk agents that have connected to this node.
pub struct DiskAgents {
    server_name: String,
    ca_pem: Authorities,
    sign: Sign,
    /// The newest connection of each side, until its job takes it.
    waiting: Mutex<BTreeMap<Side, DiskAgent>>,
}

/// A connected agent. Everything that it sends is untrusted.
pub(crate) struct DiskAgent {
    pub(crate) hello: Hello,
    connection: Box<dyn Connection>,
}

pub(crate) enum AgentError {
    /// The connection is broken, and the agent will open another one.
    Disconnected,
    /// The agent cannot read or write its disk.
    Failed(String),
}

impl DiskAgents {
    /// `server_name` and `ca_pem` let agents verify the node. `sign` returns a text's signature by a secret of the cluster.
    #[must_use]
    pub fn new(server_name: String, ca_pem: Authorities, sign: Sign) -> DiskAgents {
        DiskAgents { server_name, ca_pem, sign, waiting: Mutex::default() }
    }

    fn key(&self, (id, role): Side) -> String {
        let side = format!("{id}.{}", if role == Role::Target { "target" } else { "source" });
        format!("{side}.{}", (self.sign)(&side))
    }

    /// Returns the migration and the side to which a key belongs.
    #[must_use]
    pub fn authenticate(&self, key: &str) -> Option<Side> {
        let id = key.split('.').next()?.parse().ok()?;
        // The time that a comparison of hashes takes reveals nothing about the key.
        let hash = |key: &str| Digest::of(&[key.as_bytes()]);
        [(id, Role::Source), (id, Role::Target)]
            .into_iter()
            .find(|side| hash(&self.key(*side)) == hash(key))
    }

    /// Returns the user data that start the target's agent.
    pub(crate) fn target_script(&self, row: &CloudMigration) -> String {
        self.with_access(row, Role::Target, script::target)
    }

    /// Returns the script that prepares the source's guest, and starts its agent.
    ///
    /// # Errors
    /// If the guest needs the keys of a tunnel, and this node cannot derive them.
    pub fn source_script(
        &self,
        state: &State,
        row: &CloudMigration,
        secrets: &dyn Secrets,
    ) -> Result<String, String> {
        let ips = state.instance_of(row.source).into_iter().flat_map(|it| &it.addresses);
        // A provider chooses the MAC addresses of its machines.
        let macs =
            state.vms.get(&row.source).filter(|_| !row.is_from_cloud).map(|vm| vm.nic_macs());
        let macs = macs.iter().flatten().map(ToString::to_string);
        let addresses = &ips.map(ToString::to_string).chain(macs).collect::<Vec<_>>().join(" ");
        let guest = script::Guest { addresses, is_rented: row.is_from_cloud };

        let nic_script = gate::arrival_script(state, row, secrets)?;
        let place = place(state, row, &nic_script);
        Ok(self.with_access(row, Role::Source, |access| script::source(guest, place, access)))
    }

    /// Returns the script that a node runs through the guest's agent. An own host sends the disk itself.
    pub(crate) fn preparation(
        &self,
        state: &State,
        row: &CloudMigration,
        secrets: &dyn Secrets,
    ) -> Result<String, String> {
        if row.is_from_cloud {
            return self.source_script(state, row, secrets);
        }
        Ok(script::prepare(place(state, row, &gate::arrival_script(state, row, secrets)?)))
    }

    fn with_access(
        &self,
        row: &CloudMigration,
        role: Role,
        render: impl FnOnce(script::Access) -> String,
    ) -> String {
        let ca_pem = &(self.ca_pem)();
        let key = &self.key((row.id, role));
        render(script::Access {
            address: &row.options.via,
            server_name: &self.server_name,
            ca_pem,
            key,
        })
    }

    /// Keeps an authenticated connection for its job. That of a second machine with the target's user data is closed.
    pub async fn accept(
        &self,
        row: &CloudMigration,
        role: Role,
        mut connection: Box<dyn Connection>,
    ) {
        let hello = timeout(TIMEOUT, read::<Hello>(&mut connection, HELLO_BYTES_MAX));
        let Ok(Ok(hello)) = hello.await else { return };
        if role == Role::Source || row.receiver.is_none_or(|session| session == hello.session) {
            self.waiting().insert((row.id, role), DiskAgent { hello, connection });
        }
    }

    pub(crate) fn waiting(&self) -> MutexGuard<'_, BTreeMap<Side, DiskAgent>> {
        self.waiting.lock()
    }
}

fn place<'a>(state: &'a State, row: &CloudMigration, nic_script: &'a str) -> script::Place<'a> {
    let kind = state.kind_at(&row.options.to);
    script::Place { kind, is_uefi: row.options.is_target_uefi, nic_script }
}

async fn read<T: DeserializeOwned>(from: &mut impl Connection, bytes_max: usize) -> io::Result<T> {
    let mut body = disk_agent::buffer_for(from.read_u32().await?.to_be_bytes(), bytes_max)?;
    from.read_exact(&mut body).await?;
    disk_agent::decode(&body)
}

impl DiskAgent {
    pub(crate) const fn disk(&self) -> BootDisk {
        let Hello { size_bytes, is_uefi, has_both_loaders, .. } = self.hello;
        BootDisk { size_bytes, is_uefi, has_both_loaders }
    }

    pub(crate) async fn call(&mut self, request: &Request) -> Result<Segments, AgentError> {
        let exchange = async {
            self.connection.write_all(&disk_agent::encode(request)?).await?;
            self.connection.flush().await?;
            read::<Response>(&mut self.connection, MESSAGE_BYTES_MAX).await
        };
        let Ok(Ok(response)) = timeout(TIMEOUT, exchange).await else {
            return Err(AgentError::Disconnected);
        };
        response.map_err(AgentError::Failed)
    }
}
