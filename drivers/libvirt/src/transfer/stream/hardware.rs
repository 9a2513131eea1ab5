//! The properties of a running guest's machine that its spec does not determine, such as the addresses of hotplugged
//! devices. The target takes only numbers and names from the source, and never any XML.

use std::{collections::BTreeMap, ops::Range};

use drivers::{DriverError, stream::broken};
use roxmltree::{Document, Node};
use serde::{Deserialize, Serialize};

use super::conflict;
use crate::guest::hotplug::{Plugged, Size};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Hardware {
    /// QEMU's versioned machine type.
    machine: String,
    /// The number of PCIe ports.
    ports: u8,
    /// The port of each device that needs one, by [`device_key`].
    devices: BTreeMap<String, u8>,
    /// Values that both sides must have arrived at by themselves.
    fixed: BTreeMap<String, String>,
    /// The CPU that `baseline` has meant at the guest's start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    cpu: Option<Cpu>,
    /// The vCPUs and memory that the guest has got since its start.
    #[serde(default, skip_serializing_if = "Plugged::is_empty")]
    pub(super) plugged: Plugged,
}

/// A CPU model, and the features that the guest has (true) or lacks in contrast to it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Cpu(String, BTreeMap<String, bool>);

impl Cpu {
    /// The start of a `<cpu>` element.
    fn to_xml(&self) -> Result<String, DriverError> {
        let Cpu(model, features) = self;
        let is_name =
            |it: &String| it.bytes().all(|it| it.is_ascii_alphanumeric() || b"._-".contains(&it));
        if !features.keys().chain([model]).all(is_name) {
            return Err(conflict("the guest's CPU has an invalid name"));
        }
        let feature = |(name, has): (&String, &bool)| {
            format!(
                "<feature policy='{}' name='{name}'/>",
                if *has { "require" } else { "disable" }
            )
        };
        let features: String = features.iter().map(feature).collect();
        Ok(format!(
            "<cpu mode='custom' match='exact' check='full'><model fallback='forbid'>{model}</model>{features}"
        ))
    }
}

fn child<'a>(node: Node<'a, 'a>, name: &str) -> Option<Node<'a, 'a>> {
    node.children().find(|it| it.has_tag_name(name))
}

fn devices<'a>(document: &'a Document) -> impl Iterator<Item = Node<'a, 'a>> {
    child(document.root_element(), "devices").into_iter().flat_map(|it| it.children())
}

fn is_port(node: &Node) -> bool {
    node.attribute("model") == Some("pcie-root-port")
}

const SERIAL_CONTROLLER: &str = "virtio-serial";

/// A name for a device that is the same on both sides.
fn device_key(node: Node) -> Option<String> {
    let key = match node.tag_name().name() {
        "disk" => child(node, "serial")
            .and_then(|it| it.text())
            .or(child(node, "target")?.attribute("dev"))?,
        "interface" => child(node, "mac")?.attribute("address")?,
        "controller" => node.attribute("type").filter(|kind| *kind == SERIAL_CONTROLLER)?,
        "memballoon" => "balloon",
        _ => return None,
    };
    Some(key.to_lowercase())
}

fn port_of(node: Node) -> Option<u8> {
    let address = child(node, "address").filter(|it| it.attribute("type") == Some("pci"))?;
    u8::from_str_radix(address.attribute("bus")?.strip_prefix("0x")?, 16).ok()
}

impl Hardware {
    /// Reads a definition that libvirt has completed.
    pub(super) fn of(definition: &str, has_baseline_cpu: bool) -> Result<Hardware, DriverError> {
        let document = Document::parse(definition).map_err(broken)?;
        let root = document.root_element();
        let text = |name| child(root, name).and_then(|it| it.text());
        let fixed = [
            ("virtualization", root.attribute("type")),
            ("memory", text("memory")),
            ("vCPUs", child(root, "vcpu").and_then(|it| it.attribute("current")).or(text("vcpu"))),
        ];
        let machine = child(root, "os").and_then(|os| child(os, "type")?.attribute("machine"));
        let feature = |it: Node| {
            Some((it.attribute("name")?.to_owned(), it.attribute("policy")? != "disable"))
        };
        let cpu = child(root, "cpu").filter(|_| has_baseline_cpu).and_then(|cpu| {
            Some(Cpu(
                child(cpu, "model")?.text()?.to_owned(),
                cpu.children().filter_map(feature).collect(),
            ))
        });
        Ok(Hardware {
            cpu,
            plugged: Size::parse(definition).map(|size| size.plugged).unwrap_or_default(),
            machine: machine.unwrap_or_default().to_owned(),
            ports: devices(&document).filter(is_port).count().try_into().map_err(broken)?,
            devices: devices(&document)
                .filter_map(|it| Some((device_key(it)?, port_of(it)?)))
                .collect(),
            fixed: fixed
                .map(|(name, value)| (name.to_owned(), value.unwrap_or_default().to_owned()))
                .into(),
        })
    }

    /// Gives this layout to a definition that the driver has written.
    pub(super) fn apply(&self, definition: &str) -> Result<String, DriverError> {
        let is_version =
            |text: &str| text.bytes().all(|it| it.is_ascii_alphanumeric() || it == b'.');
        if !self.machine.strip_prefix("pc-q35-").is_some_and(is_version) {
            return Err(conflict("the guest's machine is no q35"));
        }
        let document = Document::parse(definition).map_err(broken)?;
        let address =
            |port: &u8| format!("<address type='pci' bus='{port}' slot='0' function='0'/>");
        let machine = child(document.root_element(), "os")
            .and_then(|os| child(os, "type")?.attribute_node("machine"));
        let mut edits: Vec<(Range<usize>, String)> =
            machine.map(|it| (it.range_value(), self.machine.clone())).into_iter().collect();
        let own = child(document.root_element(), "cpu")
            .filter(|it| it.attribute("mode") == Some("host-model"));
        if let Some((cpu, own)) = self.cpu.as_ref().zip(own) {
            let element = |name| child(own, name).map_or("", |it| &definition[it.range()]);
            let layout = ["topology", "maxphysaddr", "numa"].map(element).concat();
            edits.push((own.range(), format!("{}{layout}</cpu>", cpu.to_xml()?)));
        }

        let port =
            |index| format!("<controller type='pci' model='pcie-root-port' index='{index}'/>");
        let serial = self.devices.get(SERIAL_CONTROLLER);
        let serial = serial.map(|it| {
            format!("<controller type='{SERIAL_CONTROLLER}' index='0'>{}</controller>", address(it))
        });
        let mut controllers: String = (1..=self.ports).map(port).chain(serial).collect();
        for node in devices(&document) {
            if is_port(&node) {
                edits.push((node.range(), std::mem::take(&mut controllers)));
            } else if let Some(port) = device_key(node).and_then(|key| self.devices.get(&key)) {
                let (end, close) = (node.range().end, format!("</{}>", node.tag_name().name()));
                edits.push(match definition[..end].ends_with("/>") {
                    true => (end - 2..end, format!(">{}{close}", address(port))),
                    false => (end - close.len()..end, address(port) + &close),
                });
            }
        }
        let mut text = definition.to_owned();
        edits.into_iter().rev().for_each(|(range, new)| text.replace_range(range, &new));
        Ok(text)
    }

    /// Fails unless the target's machine equals this one.
    pub(super) fn ensure_same(&self, target: &Hardware) -> Result<(), DriverError> {
        let differing =
            target.fixed.iter().find(|(name, value)| self.fixed.get(*name) != Some(value));
        let what = differing.map_or("devices", |(name, _)| name);
        let message = format!("the guest and its new machine differ in their {what}");
        if (Hardware { cpu: None, ..self.clone() }) == *target {
            Ok(())
        } else {
            Err(conflict(message))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OWN: &str = "<domain><os><type machine='q35'/></os><devices><disk><target dev='vda'/></disk>\
        <controller model='pcie-root-port'/><controller model='pcie-root-port'/><memballoon/></devices></domain>";

    #[test]
    fn only_the_layout_is_taken_from_the_source() {
        let devices = [("vda", 7), ("balloon", 2), ("<hostdev/>", 3)]
            .map(|(key, port)| (key.to_owned(), port))
            .into();
        let mut hardware = Hardware {
            machine: "pc-q35-7.2".to_owned(),
            ports: 1,
            devices,
            fixed: [].into(),
            cpu: None,
            plugged: Plugged::default(),
        };
        let expected = "<domain><os><type machine='pc-q35-7.2'/></os><devices>\
            <disk><target dev='vda'/><address type='pci' bus='7' slot='0' function='0'/></disk>\
            <controller type='pci' model='pcie-root-port' index='1'/>\
            <memballoon><address type='pci' bus='2' slot='0' function='0'/></memballoon></devices></domain>";
        assert_eq!(hardware.apply(OWN).unwrap(), expected);
        for machine in ["pc-q35-7.2'/><loader", "pc-q35-7.2,kernel=a", "pc"] {
            hardware.machine = machine.to_owned();
            assert!(hardware.apply(OWN).is_err(), "{machine}");
        }
    }

    #[test]
    fn baseline_cpu_is_that_of_the_source() {
        let domain =
            |cpu: &str| format!("<domain><os><type machine='pc-q35-7.2'/></os>{cpu}</domain>");
        let source = "<cpu mode='custom' match='exact' check='full'><model fallback='forbid'>EPYC</model>\
            <feature policy='require' name='aes'/><feature policy='disable' name='svm'/><topology cores='2'/></cpu>";
        let own = domain("<cpu mode='host-model'><topology cores='2'/><feature name='avx'/></cpu>");
        let apply = |cpu: &str| Hardware::of(&domain(cpu), true).unwrap().apply(&own);
        assert_eq!(apply(source).unwrap(), domain(source));
        assert!(apply(&source.replace("EPYC", "&lt;a/>")).is_err());
    }
}
