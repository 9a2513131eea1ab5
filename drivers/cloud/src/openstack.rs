//! OpenStack: nova's servers as machines, flavors as machine types, and availability zones as zones.
//!
//! Creation is not idempotent: a retry creates a second server. The key is in the metadata, which nova writes
//! atomically with the server, so every listing shows the owner. Tags would be written a moment later.

mod adoption;
mod call;
mod clouds_yaml;
mod credentials;
mod delete;
mod flavor;
mod image;
mod login;
mod network;
mod newest;
mod openrc;
mod port;
mod response;
mod server;
mod session;
#[cfg(test)]
mod tests;

use std::{
    collections::{BTreeMap, BTreeSet, HashSet},
    sync::Arc,
};

use async_trait::async_trait;
use base64::{Engine, engine::general_purpose::STANDARD};
use domain::{host::Capability, region::Offer};
use drivers::{DriverError, ErrorKind};
use http::Method;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::{sync::Mutex, time::Instant};

use self::{
    call::{Call, Service},
    flavor::Flavor,
    network::Attachment,
    server::Server,
    session::Session,
};
use crate::{
    Account, Adoption, Cloud, Credentials, ImageFilter, Images, Key, Machine, MachineRequest,
    Options,
};

pub(crate) use credentials::read;

/// Opens a region of an account.
pub(crate) fn open(
    credentials: &Credentials,
    endpoint: &str,
    region: &str,
    options: &Options,
) -> Result<Arc<dyn Cloud>, DriverError> {
    let mut options = options.clone();
    let from_file = credentials.field(credentials::NETWORK_FIELD);
    if options.network.is_none() && options.subnets.is_empty() && !from_file.is_empty() {
        options.network = Some(from_file.to_owned());
    }
    Ok(Arc::new(OpenStack {
        session: Session::new(credentials, endpoint, region, &options)?,
        options,
        params: Mutex::default(),
        volume_sizes_gib: Mutex::default(),
        ready_ports: Mutex::default(),
        deleted_volumes: Mutex::default(),
    }))
}

struct OpenStack {
    session: Session,
    options: Options,
    /// Launch parameters by machine type. Cached, since a create request must be sent before this node's lease on the
    /// zone expires.
    params: Mutex<BTreeMap<String, LaunchParams>>,
    /// The volume size that each image needs, GiB. Cached for the same reason.
    volume_sizes_gib: Mutex<BTreeMap<String, u32>>,
    /// The id of each port that waits for its server. Cached for the same reason.
    ready_ports: Mutex<BTreeMap<Key, String>>,
    /// The ids of the volumes that nova is to delete with the server of a key, until cinder has confirmed that.
    deleted_volumes: Mutex<BTreeSet<(Key, String)>>,
}

/// The lookups needed before creating a server.
#[derive(Clone)]
struct LaunchParams {
    flavor: Flavor,
    attachment: Attachment,
}

#[derive(Deserialize)]
struct Zones {
    #[serde(rename = "availabilityZoneInfo")]
    zones: Vec<Zone>,
}

#[derive(Deserialize)]
struct Zone {
    #[serde(rename = "zoneName")]
    name: String,
    #[serde(rename = "zoneState")]
    state: ZoneState,
}

#[derive(Deserialize)]
struct ZoneState {
    available: bool,
}

#[derive(Deserialize)]
struct ServerResponse<T> {
    server: T,
}

#[derive(Deserialize)]
struct Created {
    id: String,
}

#[derive(Deserialize)]
struct ConsoleOutput {
    output: String,
}

impl OpenStack {
    async fn flavors(&self) -> Result<Vec<Flavor>, DriverError> {
        let path = "/flavors/detail";
        let mut all = self.session.list("list-flavors", path, |flavor: &Flavor| &flavor.id).await?;
        let mut seen = HashSet::new();
        all.retain(|flavor| seen.insert(flavor.id.clone()));
        Ok(all)
    }

    async fn params(&self, machine_type: &str) -> Result<LaunchParams, DriverError> {
        let mut cache = self.params.lock().await;
        if let Some(params) = cache.get(machine_type) {
            return Ok(params.clone());
        }
        let flavor = self.flavors().await?.into_iter().find(|flavor| flavor.name == machine_type);
        let flavor = flavor.ok_or_else(|| {
            let message = format!("the cloud no longer has flavor {machine_type}");
            DriverError::new(ErrorKind::Capacity, message)
        })?;
        let attachment = network::resolve(&self.session, &self.options).await?;
        let params = LaunchParams { flavor, attachment };
        cache.insert(machine_type.to_owned(), params.clone());
        Ok(params)
    }

    async fn server(&self, id: &str) -> Result<Server, DriverError> {
        let path = format!("/servers/{id}");
        let body: ServerResponse<Server> =
            self.session.get("get-server", Service::Compute, path).await?;
        Ok(body.server)
    }

    async fn change(&self, name: &'static str, id: &str, action: Value) -> Result<(), DriverError> {
        self.session.run_action(name, id, action, Some(Instant::now())).await.map(drop)
    }

    async fn create_server(&self, wanted: &MachineRequest) -> Result<Machine, DriverError> {
        let begun = Instant::now();
        let params = self.params(&wanted.machine_type).await?;
        let volume_gib = match wanted.disk_mib.div_ceil(1024) {
            // Only the cloud's operators may boot a diskless flavor directly from an image.
            0 if params.flavor.disk == 0 => Some(self.volume_gib(&wanted.image).await?),
            disk => (disk > params.flavor.disk).then_some(disk),
        };
        let port = self.port(&wanted.key, &params.attachment).await?;
        let call = Call {
            name: "create-server",
            service: Service::Compute,
            method: Method::POST,
            path: "/servers".to_owned(),
            body: Some(request(wanted, params, port.as_deref(), volume_gib)),
            change_started: Some(begun),
        };
        let response = self.session.send(&call).await?;
        let created: ServerResponse<Created> = response::parse(&response, true)?;
        Ok(Machine::requested(wanted, created.server.id))
    }
}

/// Builds the request for a server. It boots from a volume of `volume_gib`, or else from the flavor's disk.
fn request(
    wanted: &MachineRequest,
    LaunchParams { flavor, attachment }: LaunchParams,
    port: Option<&str>,
    volume_gib: Option<u32>,
) -> Value {
    let networks = match (port, &attachment.network) {
        (Some(port), _) => json!([{ "port": port }]),
        (None, Some(network)) => json!([{ "uuid": network }]),
        (None, None) => json!("auto"),
    };
    // Keys in nova's metadata have no slash, and at most 255 characters.
    let labels = wanted.labels.iter().filter(|(key, _)| key.len() <= 255);
    let labels = labels.map(|(key, value)| (key.replace('/', ":"), value.clone()));
    let key_tags = wanted.key.tags().map(|(name, value)| (name.to_owned(), value));
    let metadata: BTreeMap<_, _> = labels.chain(key_tags).collect();
    let mut server = json!({
        "name": wanted.machine_name(),
        "flavorRef": flavor.id,
        "availability_zone": wanted.zone,
        "networks": networks,
        "metadata": metadata,
    });
    // nova applies groups only to the ports that it creates. It accepts an id as the name.
    if port.is_none() && !attachment.security_groups.is_empty() {
        let groups = attachment.security_groups.iter().map(|id| json!({ "name": id }));
        server["security_groups"] = groups.collect();
    }
    if !wanted.user_data.is_empty() {
        server["user_data"] = STANDARD.encode(&wanted.user_data).into();
    }
    match volume_gib {
        None => server["imageRef"] = wanted.image.as_str().into(),
        Some(size) => {
            server["block_device_mapping_v2"] = json!([{
                "boot_index": 0,
                "source_type": "image",
                "uuid": wanted.image,
                "destination_type": "volume",
                "volume_size": size,
                "delete_on_termination": true,
            }]);
        }
    }
    json!({ "server": server })
}

#[async_trait]
impl Cloud for OpenStack {
    async fn account(&self) -> Result<Account, DriverError> {
        let id = self.session.token().await?.project.clone();
        let path = "/os-availability-zone";
        let zones: Zones = self.session.get("list-zones", Service::Compute, path).await?;
        let zones = zones.zones.into_iter().filter(|zone| zone.state.available);
        Ok(Account { id, zones: zones.map(|zone| zone.name).collect() })
    }

    async fn check_options(&self) -> Result<(), DriverError> {
        network::resolve(&self.session, &self.options).await.map(drop)
    }

    async fn offers(&self) -> Result<Vec<Offer>, DriverError> {
        Ok(self.flavors().await?.iter().filter_map(Flavor::offer).collect())
    }

    /// nova lists the newest first, so a server created during pagination is on no later page. A server that is being
    /// built may be listed twice.
    async fn machines(&self) -> Result<Vec<Machine>, DriverError> {
        let path = "/servers/detail";
        let servers = self.session.list("list-servers", path, |server: &Server| &server.id).await?;
        // Convert before dropping duplicates: only one of them may show that the server's cell is down.
        let machines: Vec<_> =
            servers.into_iter().map(Server::machine).collect::<Result<_, _>>()?;
        let mut seen = HashSet::new();
        Ok(machines.into_iter().rev().filter(|machine| seen.insert(machine.id.clone())).collect())
    }

    async fn machine(&self, id: &str) -> Result<Machine, DriverError> {
        self.server(id).await?.machine()
    }

    async fn newest_image(&self, filter: &ImageFilter) -> Result<String, DriverError> {
        self.find_newest(filter).await
    }

    async fn create(&self, wanted: &MachineRequest) -> Result<Machine, DriverError> {
        let created = self.create_server(wanted).await;
        let failure = created.as_ref().err().map(|error| error.kind);
        if failure == Some(ErrorKind::Permanent) {
            // Drop the cached ids: an operator may have recreated the flavor or the network.
            self.params.lock().await.remove(&wanted.machine_type);
        }
        if !matches!(failure, Some(ErrorKind::Transient | ErrorKind::Throttled)) {
            self.ready_ports.lock().await.remove(&wanted.key);
        }
        if matches!(failure, Some(ErrorKind::Permanent | ErrorKind::Capacity | ErrorKind::Quota)) {
            // This key is not used again, so nothing would find its port later.
            self.delete_ports(&wanted.key, None).await?;
        }
        created.map_err(network::add_remedy)
    }

    fn is_idempotent(&self) -> bool {
        false
    }

    async fn start(&self, id: &str) -> Result<(), DriverError> {
        let refusal = match self.change("start-server", id, json!({ "os-start": null })).await {
            Err(error) if error.kind == ErrorKind::Conflict => error,
            started => return started,
        };
        let action = self.server(id).await?.wake_action().ok_or(refusal)?;
        self.change("start-server", id, json!({ action: null })).await
    }

    /// nova signals the guest first, and cuts its power after a timeout that the operator sets. It has no forced stop.
    async fn stop(&self, id: &str, _force: bool) -> Result<(), DriverError> {
        self.change("stop-server", id, json!({ "os-stop": null })).await
    }

    async fn reboot(&self, id: &str) -> Result<(), DriverError> {
        self.change("reboot-server", id, json!({ "reboot": { "type": "HARD" } })).await
    }

    fn has_graceful_reboot(&self) -> bool {
        true
    }

    /// nova falls back to a hard reboot if the guest does not respond.
    async fn reboot_gracefully(&self, id: &str) -> Result<(), DriverError> {
        self.change("reboot-server", id, json!({ "reboot": { "type": "SOFT" } })).await
    }

    /// A resize must be confirmed, and nova reserves the old type's capacity until then. Meanwhile the machine shows no
    /// type, so the caller repeats this call, which confirms it.
    async fn resize(&self, id: &str, machine_type: &str) -> Result<(), DriverError> {
        let begun = Instant::now();
        let action =
            json!({ "resize": { "flavorRef": self.params(machine_type).await?.flavor.id } });
        match self.session.run_action("resize-server", id, action, Some(begun)).await {
            Err(error) if error.kind == ErrorKind::Conflict => {
                self.change("confirm-resize", id, json!({ "confirmResize": null })).await
            }
            // An earlier resize to this flavor was already confirmed.
            Err(error) if error.message.contains("must change flavor") => Ok(()),
            response => response.map(drop),
        }
    }

    /// nova deletes the ports and volumes that it created for a server, and keeps those that were attached later.
    async fn delete(&self, key: &Key, id: Option<&str>) -> Result<(), DriverError> {
        if let Some(id) = id {
            return self.delete_server(key, id).await;
        }
        let machines = self.machines().await?.into_iter();
        for machine in machines.filter(|machine| machine.key.as_ref() == Some(key)) {
            self.delete_server(key, &machine.id).await?;
        }
        self.delete_ports(key, None).await?;
        self.delete_volumes(key).await
    }

    async fn finish_delete(&self, key: &Key) -> Result<(), DriverError> {
        self.delete_volumes(key).await
    }

    async fn delete_addresses(&self, key: &Key, id: Option<&str>) -> Result<(), DriverError> {
        self.delete_ports(key, id).await
    }

    async fn console_log(&self, id: &str) -> Result<Vec<u8>, DriverError> {
        let action = json!({ "os-getConsoleOutput": {} });
        let response = self.session.run_action("get-console-log", id, action, None).await?;
        response::parse::<ConsoleOutput>(&response, false).map(|it| it.output.into_bytes())
    }

    fn adoption(&self) -> Option<&dyn Adoption> {
        Some(self)
    }

    fn lacks(&self) -> BTreeSet<Capability> {
        Capability::ALL.into()
    }

    fn images(&self) -> Option<&dyn Images> {
        Some(self)
    }
}
