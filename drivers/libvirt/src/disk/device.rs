//! The `<disk>` element, for a definition, for hotplug and for the target of a mirror.

use std::{
    ffi::OsString,
    path::{Path, PathBuf},
};

use base64::{Engine, prelude::BASE64_STANDARD};
use domain::id::PoolId;
use drivers::{DriverError, ErrorKind, pool::ceph::CephPool};
use serde::Serialize;

use crate::{disk::encryption, host::CallContext, store::rbd};

#[derive(Clone, Debug, Serialize)]
#[serde(rename = "disk")]
pub(crate) struct DiskDevice {
    #[serde(rename = "@type")]
    kind: &'static str,
    #[serde(rename = "@device")]
    device: &'static str,
    driver: Driver,
    source: Source,
    #[serde(rename = "backingStore", skip_serializing_if = "Option::is_none")]
    backing: Option<Backing>,
    target: Target,
    #[serde(skip_serializing_if = "Option::is_none")]
    serial: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    readonly: Option<Empty>,
}

#[derive(Clone, Debug, Serialize)]
struct Empty {}

/// An encrypted layer below the top one, which libvirt would open without its key. Without fields: the chain's end.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(rename = "backingStore")]
struct Backing {
    #[serde(rename = "@type", skip_serializing_if = "Option::is_none")]
    kind: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    format: Option<Format>,
    #[serde(skip_serializing_if = "Option::is_none")]
    source: Option<Source>,
    #[serde(rename = "backingStore", skip_serializing_if = "Option::is_none")]
    backing: Option<Box<Backing>>,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct Format {
    #[serde(rename = "@type")]
    kind: &'static str,
}

impl Format {
    pub(crate) const QCOW2: Format = Format { kind: "qcow2" };
}

#[derive(Clone, Debug, Serialize)]
struct Encryption {
    #[serde(rename = "@format")]
    format: &'static str,
    secret: Secret,
}

#[derive(Clone, Debug, Serialize)]
struct Driver {
    #[serde(rename = "@name")]
    name: &'static str,
    #[serde(rename = "@type")]
    format: &'static str,
    #[serde(rename = "@cache", skip_serializing_if = "Option::is_none")]
    cache: Option<&'static str>,
    #[serde(rename = "@discard", skip_serializing_if = "Option::is_none")]
    discard: Option<&'static str>,
    /// libvirt applies it to reads too.
    #[serde(rename = "@error_policy", skip_serializing_if = "Option::is_none")]
    error_policy: Option<&'static str>,
}

#[derive(Clone, Debug, Serialize)]
struct Target {
    #[serde(rename = "@dev")]
    device: String,
    #[serde(rename = "@bus")]
    bus: &'static str,
}

/// A file or an RBD image.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct Source {
    #[serde(skip)]
    path: PathBuf,
    #[serde(skip)]
    is_pooled: bool,
    /// The names of the encrypted layers below it.
    #[serde(skip)]
    below: Vec<OsString>,
    #[serde(rename = "@file", skip_serializing_if = "Option::is_none")]
    file: Option<PathBuf>,
    #[serde(rename = "@protocol", skip_serializing_if = "Option::is_none")]
    protocol: Option<&'static str>,
    #[serde(rename = "@name", skip_serializing_if = "Option::is_none")]
    image: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    config: Option<Config>,
    #[serde(skip_serializing_if = "Option::is_none")]
    auth: Option<Auth>,
    #[serde(skip_serializing_if = "Option::is_none")]
    seclabel: Option<Label>,
    #[serde(skip_serializing_if = "Option::is_none")]
    encryption: Option<Encryption>,
}

#[derive(Clone, Debug, Serialize)]
struct Config {
    #[serde(rename = "@file")]
    file: PathBuf,
}

#[derive(Clone, Debug, Serialize)]
struct Auth {
    #[serde(rename = "@username")]
    user: String,
    secret: Secret,
}

#[derive(Clone, Debug, Serialize)]
struct Secret {
    #[serde(rename = "@type")]
    kind: &'static str,
    #[serde(rename = "@uuid")]
    id: String,
}

#[derive(Clone, Debug, Serialize)]
struct Label {
    #[serde(rename = "@model")]
    model: &'static str,
    #[serde(rename = "@relabel")]
    relabel: &'static str,
}

impl Source {
    /// A file on the host.
    pub(crate) fn local(file: PathBuf) -> Source {
        Source { path: file.clone(), file: Some(file), ..Source::default() }
    }

    /// A file in a pool. With `keeps_owner`, libvirt leaves its owner unchanged.
    pub(crate) fn pooled(file: PathBuf, keeps_owner: bool) -> Source {
        let seclabel = keeps_owner.then_some(Label { model: "dac", relabel: "no" });
        Source { is_pooled: true, seclabel, ..Source::local(file) }
    }

    /// `secret` is the id under which libvirt has the user's key, if Ceph needs one.
    fn rbd(path: PathBuf, ceph: &CephPool, secret: Option<PoolId>) -> Source {
        let auth = |id: PoolId| Auth {
            user: ceph.user.clone(),
            secret: Secret { kind: "ceph", id: id.to_string() },
        };
        Source {
            protocol: Some("rbd"),
            image: rbd::split(&path).map(|(_, image)| ceph.spec(image)),
            config: Some(Config { file: ceph.conf.clone() }),
            auth: secret.map(auth),
            is_pooled: true,
            path,
            ..Source::default()
        }
    }

    /// The encrypted layers below it, if they are in the directory of `top`.
    fn backing(&self, top: &Path) -> Option<Backing> {
        self.below.iter().rev().fold(None, |backing, name| {
            let source = Source { file: Some(top.with_file_name(name)), ..self.clone() };
            let (kind, format) = (Some(source.kind()), Some(Format::QCOW2));
            Some(Backing { kind, format, source: Some(source), backing: backing.map(Box::new) })
        })
    }

    /// The `<backingStore>` element for a disk that has the same layers at `top`. Empty if libvirt needs none.
    pub(crate) fn backing_xml(&self, top: &Path) -> Result<String, DriverError> {
        let xml = self.backing(top).map(|backing| quick_xml::se::to_string(&backing)).transpose();
        Ok(xml
            .map_err(|error| DriverError::new(ErrorKind::Permanent, error.to_string()))?
            .unwrap_or_default())
    }

    pub(crate) const fn path(&self) -> &PathBuf {
        &self.path
    }

    /// The `type` of the element that has this source.
    pub(crate) const fn kind(&self) -> &'static str {
        if self.file.is_some() { "file" } else { "network" }
    }
}

impl DiskDevice {
    /// A writable virtio disk. In a pool it bypasses the page cache, because several hosts access it, and an error
    /// pauses the guest until the storage is back.
    pub(crate) fn new(target: String, source: Source) -> DiskDevice {
        DiskDevice {
            kind: source.kind(),
            device: "disk",
            driver: Driver {
                name: "qemu",
                format: if source.file.is_some() || source.encryption.is_some() {
                    "qcow2"
                } else {
                    "raw"
                },
                cache: source.is_pooled.then_some("none"),
                discard: Some("unmap"),
                error_policy: source.is_pooled.then_some("stop"),
            },
            backing: source.backing(&source.path),
            source,
            target: Target { device: target, bus: "virtio" },
            serial: None,
            readonly: None,
        }
    }

    /// A cloud-init seed. A SATA disk cannot be read-only, so there it is a CD.
    pub(crate) fn seed(
        target: String,
        file: PathBuf,
        bus: &'static str,
        is_cached: bool,
    ) -> DiskDevice {
        let disk = DiskDevice::new(target, Source::local(file)).on_bus(bus).read_only(true);
        let cache = (!is_cached).then_some("none");
        let driver = Driver { format: "raw", cache, discard: None, ..disk.driver };
        DiskDevice { device: if bus == "sata" { "cdrom" } else { "disk" }, driver, ..disk }
    }

    pub(crate) fn on_bus(self, bus: &'static str) -> DiskDevice {
        DiskDevice { target: Target { bus, ..self.target }, ..self }
    }

    pub(crate) fn with_serial(self, serial: String) -> DiskDevice {
        DiskDevice { serial: Some(serial), ..self }
    }

    /// Sets whether the guest can only read the disk.
    pub(crate) fn read_only(self, is_read_only: bool) -> DiskDevice {
        DiskDevice { readonly: is_read_only.then_some(Empty {}), ..self }
    }

    /// Sets whether libvirt ignores the file's backing file.
    pub(crate) fn without_backing(self, is_ignored: bool) -> DiskDevice {
        DiskDevice { backing: is_ignored.then(Backing::default).or(self.backing), ..self }
    }

    /// The top layer.
    pub(crate) const fn file(&self) -> &PathBuf {
        &self.source.path
    }

    pub(crate) fn is_virtio(&self) -> bool {
        self.target.bus == "virtio"
    }

    /// Serialises the element to XML.
    pub(crate) fn to_xml(&self) -> Result<String, DriverError> {
        quick_xml::se::to_string(self)
            .map_err(|error| DriverError::new(ErrorKind::Permanent, error.to_string()))
    }
}

impl CallContext {
    /// Builds the `<source>` element for a file or an image, and gives libvirt the keys that it needs.
    pub(crate) fn source(&self, path: PathBuf) -> Result<Source, DriverError> {
        let (mut source, key) = if rbd::is_rbd(&path) {
            let (store, secret) = (self.rbd(&path)?, self.define_secret(&path)?);
            (Source::rbd(path.clone(), store.ceph(), secret), store.key_at(&path)?)
        } else {
            let key = if encryption::is_layer(&path) { encryption::key_of(&path)? } else { None };
            match self.is_pooled(&path) {
                true => (Source::pooled(path, self.qemu_user()?.is_some()), key),
                false => (Source::local(path), key),
            }
        };
        let Some(key) = key else { return Ok(source) };
        self.define_key(key)?;
        let secret = Secret { kind: "passphrase", id: key.to_string() };
        source.encryption = Some(Encryption { format: "luks", secret });
        if let Some(file) = &source.file {
            let below = encryption::layers_below(file)?;
            source.below = below.iter().filter_map(|it| it.file_name()).map(Into::into).collect();
        }
        Ok(source)
    }

    /// Stores the Ceph user's key in libvirt under the pool's id, which is the same on a migration's target. libvirt
    /// keeps it only in memory, and never returns it. Returns `None` if the host has no key.
    fn define_secret(&self, image: &Path) -> Result<Option<PoolId>, DriverError> {
        let Some((name, key)) = self.pools.name_of(image).zip(self.rbd(image)?.user_key()?) else {
            return Ok(None);
        };
        let failed = |error: &dyn std::fmt::Display| {
            DriverError::new(
                ErrorKind::Transient,
                format!("cannot give libvirt the key of pool {name}: {error}"),
            )
        };
        let key = BASE64_STANDARD.decode(key).map_err(|error| failed(&error))?;
        let id = self.pools.id(name)?;
        let xml = format!(
            "<secret ephemeral='yes' private='yes'><uuid>{id}</uuid>\
             <usage type='ceph'><name>novacron-{id}</name></usage></secret>"
        );
        let stored =
            self.connect()?.define_secret_xml(&xml, 0).and_then(|secret| secret.set_value(&key, 0));
        stored.map_err(|error| failed(&self.failed(&error).message))?;
        Ok(Some(id))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn disk_in_a_pool_is_uncached_and_pauses_its_guest_on_errors() {
        let ceph = "rbd:vms?user=nc".parse().unwrap();
        let shared = "cache=\"none\" discard=\"unmap\" error_policy=\"stop\"/>";
        for (source, expected) in [
            (
                Source::pooled("/pool/disk.4.qcow2".into(), true),
                format!(
                    "<disk type=\"file\" device=\"disk\"><driver name=\"qemu\" type=\"qcow2\" {shared}\
                     <source file=\"/pool/disk.4.qcow2\"><seclabel model=\"dac\" relabel=\"no\"/></source>"
                ),
            ),
            (
                Source::rbd("rbd:vms/a_disk.4".into(), &ceph, Some(PoolId::nil())),
                format!(
                    "<disk type=\"network\" device=\"disk\"><driver name=\"qemu\" type=\"raw\" {shared}\
                     <source protocol=\"rbd\" name=\"vms/a_disk.4\"><config file=\"/etc/ceph/ceph.conf\"/>\
                     <auth username=\"nc\"><secret type=\"ceph\" uuid=\"{}\"/></auth></source>",
                    PoolId::nil()
                ),
            ),
        ] {
            let device =
                DiskDevice::new("vdab".into(), source).with_serial("0199".into()).read_only(true);
            let rest =
                "<target dev=\"vdab\" bus=\"virtio\"/><serial>0199</serial><readonly/></disk>";
            assert_eq!(device.to_xml().unwrap(), expected + rest);
        }
    }
}
