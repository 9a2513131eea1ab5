//! The network that a new server is in.

use drivers::{DriverError, ErrorKind};
use serde::Deserialize;
use serde_json::{Value, json};

use super::{call::Service, session::Session};

/// Advice on how to select a network.
const REMEDY: &str =
    "name one in clouds.yaml, beside `auth`: `networks: [{name: NAME, default_interface: true}]`";

#[derive(Deserialize)]
struct Networks {
    networks: Vec<Network>,
}

#[derive(Deserialize)]
struct Network {
    id: String,
    name: String,
}

/// Selects the network with the name or id `wanted`. If that is empty, nova uses the project's only network, creates
/// one if it may, or refuses if there are several.
pub(super) async fn choose_network(session: &Session, wanted: &str) -> Result<Value, DriverError> {
    if wanted.is_empty() {
        return Ok("auto".into());
    }
    let path = "/networks?fields=id&fields=name";
    let all: Networks = session.get("list-networks", Service::Network, path).await?;
    let is_wanted = |network: &&Network| network.id == wanted || network.name == wanted;
    let found: Vec<_> = all.networks.iter().filter(is_wanted).collect();
    if let [only] = found.as_slice() {
        return Ok(json!([{ "uuid": only.id }]));
    }
    let message = format!(
        "the project has {} networks named {wanted}; {REMEDY}, by its id if need be",
        found.len()
    );
    Err(DriverError::new(ErrorKind::Permanent, message))
}

/// Adds the remedy to nova's error for a project with several networks.
pub(super) fn add_remedy(error: DriverError) -> DriverError {
    if error.message.contains("Multiple possible networks") {
        return DriverError::new(error.kind, format!("the project has several networks; {REMEDY}"));
    }
    error
}
