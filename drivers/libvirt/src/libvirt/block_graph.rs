//! Layers that QEMU has open for writing although its guest only reads them.
//!
//! To merge what a guest writes into the layer below, QEMU opens that for writing, and before 9.1 it leaves it so when the merge
//! is called off. Its lock then keeps out every other QEMU: that of a clone, and in a pool that of the host to which the guest
//! migrates. libvirt knows nothing of it and has no call for it.

use std::collections::HashMap;

use drivers::{DriverError, ErrorKind};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::{Value, json};
use virt::domain::Domain;

use crate::libvirt::{error::libvirt, live::Attached};

/// A part of QEMU's block graph.
#[derive(Deserialize)]
struct Node {
    #[serde(rename = "node-name")]
    name: String,
    #[serde(rename = "ro")]
    is_read_only: bool,
    cache: Cache,
}

#[derive(Deserialize)]
struct Cache {
    direct: bool,
    #[serde(rename = "no-flush")]
    no_flush: bool,
}

#[derive(Deserialize)]
struct Answer<T> {
    #[serde(rename = "return")]
    result: T,
}

/// Has QEMU open the layer below the written one for reading.
pub(crate) fn for_reading(domain: &Domain, disk: &Attached) -> Result<(), DriverError> {
    let [layer, below @ ..] = disk.below.as_slice() else { return Ok(()) };
    let nodes: Vec<Node> = ask(domain, "query-named-block-nodes", &json!({ "flat": true }))?;
    let nodes: HashMap<&str, &Node> = nodes.iter().map(|it| (it.name.as_str(), it)).collect();
    // Raw files have no node for their format with libvirt 10 and later.
    let name = |index: &u32| {
        let names = [format!("libvirt-{index}-format"), format!("libvirt-{index}-storage")];
        names.into_iter().find(|name| nodes.contains_key(name.as_str()))
    };
    let Some(name_of_layer) = name(layer) else { return Ok(()) };
    let node = nodes[name_of_layer.as_str()];
    if node.is_read_only {
        return Ok(());
    }
    let options = json!({
        "node-name": name_of_layer,
        "driver": "qcow2",
        "read-only": true,
        "discard": "unmap",
        "cache": { "direct": node.cache.direct, "no-flush": node.cache.no_flush },
        "file": format!("libvirt-{layer}-storage"),
        "backing": below.first().and_then(name),
    });
    ask::<Value>(domain, "blockdev-reopen", &json!({ "options": [options] })).map(drop)
}

fn ask<T: DeserializeOwned>(
    domain: &Domain,
    what: &str,
    arguments: &Value,
) -> Result<T, DriverError> {
    let command = json!({ "execute": what, "arguments": arguments }).to_string();
    let answer = domain.qemu_monitor_command(&command, 0).map_err(|error| libvirt(&error))?;
    let answer: Answer<T> = serde_json::from_str(&answer).map_err(|_| {
        DriverError::new(ErrorKind::Protocol, format!("QEMU refuses {what}: {answer}"))
    })?;
    Ok(answer.result)
}
