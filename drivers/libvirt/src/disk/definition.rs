//! Updates the definition of a stopped guest whose disk layers may have changed.

use std::path::Path;

use drivers::{DriverError, ErrorKind};
use quick_xml::{
    Reader, Writer, XmlVersion,
    events::{BytesStart, Event},
};

use crate::{
    guest::cdrom,
    store::{disk::Disk, path::DiskPath},
};

/// Returns the file or image of a disk that is written.
type Written<'a> = &'a dyn Fn(&Disk) -> Result<DiskPath, DriverError>;

/// Points each disk at its current top layer, and removes `backingStore` elements: libvirt detects the chain itself.
#[expect(clippy::wildcard_enum_match_arm, reason = "the enum belongs to another crate")]
pub(crate) fn with_top_layers(definition: &str, written: Written) -> Result<String, DriverError> {
    let mut reader = Reader::from_str(definition);
    let mut writer = Writer::new(Vec::new());
    loop {
        let event = match reader.read_event().map_err(|error| xml_error(&error))? {
            Event::Eof => break,
            Event::Start(chain) if chain.name().as_ref() == "backingStore" => {
                reader.read_to_end(chain.name()).map_err(|error| xml_error(&error))?;
                continue;
            }
            Event::Empty(chain) if chain.name().as_ref() == "backingStore" => continue,
            Event::Start(element) => Event::Start(update_source(element, written)?),
            Event::Empty(element) => Event::Empty(update_source(element, written)?),
            other => other,
        };
        writer.write_event(event).map_err(|error| xml_error(&error))?;
    }
    String::from_utf8(writer.into_inner()).map_err(|error| xml_error(&error))
}

/// Adds the backing chains that libvirt cannot detect: those of encrypted disks and of logical volumes. `backing` returns
/// one as XML for a disk's top file.
pub(crate) fn with_backing_chains(
    definition: &str,
    backing: &dyn Fn(&Path) -> Result<String, DriverError>,
) -> Result<String, DriverError> {
    let document = roxmltree::Document::parse(definition).map_err(|error| xml_error(&error))?;
    let mut completed = definition.to_owned();
    let disks = document.descendants().rev().filter(|node| node.has_tag_name("disk"));
    for source in disks.flat_map(|disk| disk.children()).filter(|node| node.has_tag_name("source"))
    {
        let is_encrypted = source.children().any(|node| node.has_tag_name("encryption"));
        if let Some(file) =
            source.attribute("dev").or(source.attribute("file").filter(|_| is_encrypted))
        {
            completed.insert_str(source.range().end, &backing(file.as_ref())?);
        }
    }
    Ok(completed)
}

/// Removes the elements that depend on a host: NICs, CD drives, host devices and the CPU. It also removes the elements
/// for memory hotplug, which need the CPU's NUMA node.
pub(crate) fn for_offline_migration(definition: &str) -> Result<String, DriverError> {
    let document = roxmltree::Document::parse(definition).map_err(|error| xml_error(&error))?;
    let mut rest = definition.to_owned();
    for node in document.descendants().rev() {
        if matches!(node.tag_name().name(), "interface" | "hostdev" | "cpu" | "maxMemory")
            || (node.has_tag_name("memory") && node.has_attribute("model"))
            || cdrom::drive_number(node).is_some()
        {
            rest.replace_range(node.range(), "");
        }
    }
    Ok(rest)
}

fn update_source<'a>(
    element: BytesStart<'a>,
    written: Written,
) -> Result<BytesStart<'a>, DriverError> {
    let path = source_path(&element)?.filter(DiskPath::is_layer);
    let Some(path) = path.filter(|_| element.name().as_ref() == "source") else {
        return Ok(element);
    };
    let top = written(&Disk::from_first_file(path.split_layer().0))?;
    let (key, value) = top.to_source();
    let mut updated = BytesStart::new("source");
    for attribute in element.attributes() {
        let attribute = attribute.map_err(|error| xml_error(&error))?;
        match attribute.key.as_ref() == key {
            true => updated.push_attribute((key, &*value)),
            false => updated.push_attribute(attribute),
        }
    }
    Ok(updated)
}

/// The file, logical volume or RBD image that a `<source>` element names.
pub(crate) fn source_path(element: &BytesStart) -> Result<Option<DiskPath>, DriverError> {
    Ok(DiskPath::from_source(
        attribute(element, "protocol")?.as_deref(),
        attribute(element, "name")?.as_deref(),
        attribute(element, "file")?.as_deref(),
        attribute(element, "dev")?.as_deref(),
    ))
}

fn attribute(element: &BytesStart, name: &str) -> Result<Option<String>, DriverError> {
    let value = element.try_get_attribute(name).map_err(|error| xml_error(&error))?;
    let text =
        value.map(|it| it.normalized_value(XmlVersion::Implicit1_0).map(|text| text.into_owned()));
    text.transpose().map_err(|error| xml_error(&error))
}

fn xml_error(error: &dyn std::fmt::Display) -> DriverError {
    DriverError::new(ErrorKind::Protocol, format!("libvirt's definition: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn definition_is_updated_to_the_top_layers() {
        let directory = tempfile::tempdir().unwrap();
        for name in ["root.qcow2", "root.4.qcow2"] {
            std::fs::write(directory.path().join(name), [0; 104]).unwrap();
        }
        let at = directory.path().display();
        let old = format!(
            "<disk><source file='{at}/root.9.qcow2' index='1'/><backingStore type='file'>\
             <source file='{at}/root.qcow2'/></backingStore></disk><disk><source file='{at}/seed.iso'/></disk>"
        );
        let new = format!(
            "<disk><source file=\"{at}/root.4.qcow2\" index=\"1\"/></disk><disk><source file='{at}/seed.iso'/></disk>"
        );
        let written = |disk: &Disk| Ok(disk.require_layered()?.top_file()?.into());
        assert_eq!(with_top_layers(&old, &written).unwrap(), new);
    }

    #[test]
    fn offline_migration_needs_no_nics_drives_or_devices() {
        let old = "<devices><disk a='&amp;'/><interface type='bridge'><mac/></interface><video/>\
            <disk><alias name='ua-cdrom-1'/></disk><hostdev/><cpu><topology/></cpu>\
            <maxMemory/><memory model='dimm'/></devices>";
        assert_eq!(
            for_offline_migration(old).unwrap(),
            "<devices><disk a='&amp;'/><video/></devices>"
        );
    }
}
