//! Updates the definition of a stopped guest whose disk layers may have changed.

use std::path::Path;

use drivers::{DriverError, ErrorKind};
use quick_xml::{
    Reader, Writer, XmlVersion,
    events::{BytesStart, Event},
};

use crate::disk::layer::{self, Disk};

/// Points each disk at its current top layer, and removes `backingStore` elements: libvirt detects the chain itself.
#[expect(clippy::wildcard_enum_match_arm, reason = "the enum belongs to another crate")]
pub(crate) fn with_top_layers(definition: &str) -> Result<String, DriverError> {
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
            Event::Start(element) => Event::Start(update_source(element)?),
            Event::Empty(element) => Event::Empty(update_source(element)?),
            other => other,
        };
        writer.write_event(event).map_err(|error| xml_error(&error))?;
    }
    String::from_utf8(writer.into_inner()).map_err(|error| xml_error(&error))
}

/// Removes the NICs.
pub(crate) fn without_nics(definition: &str) -> Result<String, DriverError> {
    let mut reader = Reader::from_str(definition);
    let mut writer = Writer::new(Vec::new());
    loop {
        let event = reader.read_event().map_err(|error| xml_error(&error))?;
        if let Event::Start(nic) = &event
            && nic.name().as_ref() == "interface"
        {
            reader.read_to_end(nic.name()).map_err(|error| xml_error(&error))?;
        } else if event == Event::Eof {
            return String::from_utf8(writer.into_inner()).map_err(|error| xml_error(&error));
        } else {
            writer.write_event(event).map_err(|error| xml_error(&error))?;
        }
    }
}

fn update_source(element: BytesStart<'_>) -> Result<BytesStart<'_>, DriverError> {
    let file = file_attribute(&element)?;
    let Some(file) = file.filter(|file| element.name().as_ref() == "source" && is_qcow2(file))
    else {
        return Ok(element);
    };
    let top_file = Disk::from_first_file(layer::split_path(Path::new(&file)).0).top_file()?;
    let mut updated = BytesStart::new("source");
    for attribute in element.attributes() {
        let attribute = attribute.map_err(|error| xml_error(&error))?;
        match attribute.key.as_ref() {
            "file" => updated.push_attribute(("file", &*top_file.to_string_lossy())),
            _ => updated.push_attribute(attribute),
        }
    }
    Ok(updated)
}

fn is_qcow2(file: &str) -> bool {
    Path::new(file).extension().is_some_and(|extension| extension == "qcow2")
}

/// The `file` attribute of an element.
pub(crate) fn file_attribute(element: &BytesStart) -> Result<Option<String>, DriverError> {
    let file = element.try_get_attribute("file").map_err(|error| xml_error(&error))?;
    let text = file
        .map(|file| file.normalized_value(XmlVersion::Implicit1_0).map(|text| text.into_owned()));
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
        assert_eq!(with_top_layers(&old).unwrap(), new);
    }

    #[test]
    fn only_nics_are_removed() {
        let old = "<devices><disk a='&amp;'/><interface type='bridge'><mac/></interface><video/></devices>";
        assert_eq!(without_nics(old).unwrap(), "<devices><disk a='&amp;'/><video/></devices>");
    }
}
