//! The `<source>` element of a disk, with its keys and the backing chain that libvirt cannot detect.

use std::{
    ffi::OsString,
    fs::File,
    path::{Path, PathBuf},
};

use base64::{Engine, prelude::BASE64_STANDARD};
use domain::id::PoolId;
use drivers::{DriverError, ErrorKind, pool::ceph::CephPool};
use serde::Serialize;

use crate::{
    context::Stores,
    disk::{encryption, qcow2},
    libvirt::error::io,
    store::{
        path::{DiskPath, Kind},
        rbd,
    },
};

/// A file below the top layer. Without fields: the chain's end.
///
/// libvirt would open an encrypted layer without its key. Its helper for AppArmor may not read logical volumes, and would
/// leave their backing layers out of the guest's profile. That helper detects nothing once one file is named, so a chain
/// is named down to its image.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(rename = "backingStore")]
pub(crate) struct Backing {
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
    const RAW: Format = Format { kind: "raw" };
}

#[derive(Clone, Debug, Serialize)]
struct Encryption {
    #[serde(rename = "@format")]
    format: &'static str,
    secret: Secret,
}

/// A file, a logical volume or an RBD image.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct Source {
    #[serde(skip)]
    path: DiskPath,
    #[serde(skip)]
    pub(crate) is_pooled: bool,
    /// The names of the layers below it, if libvirt must be told.
    #[serde(skip)]
    below: Vec<OsString>,
    /// The image below those layers.
    #[serde(skip)]
    base: Option<(PathBuf, Format)>,
    #[serde(rename = "@file", skip_serializing_if = "Option::is_none")]
    file: Option<PathBuf>,
    #[serde(rename = "@dev", skip_serializing_if = "Option::is_none")]
    device: Option<PathBuf>,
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
        Source { path: file.clone().into(), file: Some(file), ..Source::default() }
    }

    /// A file in a pool. With `keeps_owner`, libvirt leaves its owner unchanged.
    pub(crate) fn pooled(file: PathBuf, keeps_owner: bool) -> Source {
        let seclabel = keeps_owner.then_some(Label { model: "dac", relabel: "no" });
        Source { is_pooled: true, seclabel, ..Source::local(file) }
    }

    /// A logical volume. libvirt gives QEMU's user a node of its own for it.
    pub(crate) fn volume(link: PathBuf) -> Source {
        Source {
            path: link.clone().into(),
            device: Some(link),
            is_pooled: true,
            ..Source::default()
        }
    }

    /// `secret` is the id under which libvirt has the user's key, if Ceph needs one.
    pub(crate) fn rbd(path: DiskPath, ceph: &CephPool, secret: Option<PoolId>) -> Source {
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

    /// Replaces the path of the image below it. With `None`, libvirt detects the image.
    pub(crate) fn with_image(self, path: impl Fn(&Path) -> Option<PathBuf>) -> Source {
        let base = self.base.and_then(|(image, format)| Some((path(&image)?, format)));
        Source { base, ..self }
    }

    /// Reads the chain below a layer.
    fn read_chain(&mut self, top: &Path) -> Result<(), DriverError> {
        let below = encryption::layers_below(top)?;
        self.below = below.iter().filter_map(|layer| layer.file_name()).map(Into::into).collect();
        let Some(lowest) = below.last() else { return Ok(()) };

        let read_base = || {
            let lowest = File::open(lowest)?;
            let image = qcow2::backing_file(&lowest)?.filter(|file| !encryption::is_layer(file));
            let format = if qcow2::has_raw_backing(&lowest)? { Format::RAW } else { Format::QCOW2 };
            Ok(image.map(|image| (image, format)))
        };
        self.base = read_base().map_err(io("a layer of the disk"))?;
        Ok(())
    }

    /// The chain below it, if its layers are in the directory of `top`.
    pub(crate) fn backing(&self, top: &Path) -> Option<Backing> {
        let image = self.base.clone().map(|(image, format)| Backing {
            kind: Some("file"),
            format: Some(format),
            source: Some(Source::local(image)),
            backing: Some(Box::default()),
        });

        self.below.iter().rev().fold(image, |backing, name| {
            let below = |path: &Option<PathBuf>| path.as_ref().map(|_| top.with_file_name(name));
            let source =
                Source { file: below(&self.file), device: below(&self.device), ..self.clone() };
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

    /// Whether it is that of an empty CD drive.
    pub(crate) fn is_empty(&self) -> bool {
        self.path == DiskPath::default()
    }

    pub(crate) const fn path(&self) -> &DiskPath {
        &self.path
    }

    /// Only a plain RBD image is raw.
    pub(crate) const fn format(&self) -> &'static str {
        if self.image.is_none() || self.encryption.is_some() { "qcow2" } else { "raw" }
    }

    /// The `type` of the element that has this source.
    pub(crate) const fn kind(&self) -> &'static str {
        match (&self.file, &self.device) {
            (Some(_), _) => "file",
            (None, Some(_)) => "block",
            (None, None) => "network",
        }
    }
}

impl Stores<'_> {
    /// Builds the `<source>` element for a file or an image, and gives libvirt the keys that it needs.
    pub(crate) fn source(&self, path: DiskPath) -> Result<Source, DriverError> {
        let layer_key = |file: &Path| {
            if encryption::is_layer(file) { encryption::key_of(file) } else { Ok(None) }
        };
        let (mut source, key) = match &path.0 {
            Kind::File(file) if self.files.is_pooled(&path) => (
                Source::pooled(file.clone(), self.libvirt.qemu_user()?.is_some()),
                layer_key(file)?,
            ),
            Kind::File(file) => (Source::local(file.clone()), layer_key(file)?),
            Kind::Lvm(link) => (Source::volume(link.clone()), layer_key(link)?),
            Kind::Rbd(_) => {
                let store = self.rbd(&path)?;
                let secret = self.define_secret(&path)?;
                (Source::rbd(path.clone(), store.ceph(), secret), store.key_at(&path)?)
            }
        };

        if let Some(key) = key {
            self.libvirt.define_key(key)?;
            let secret = Secret { kind: "passphrase", id: key.to_string() };
            source.encryption = Some(Encryption { format: "luks", secret });
        }

        if let Some(top) = path.as_path().filter(|top| encryption::is_layer(top))
            && (key.is_some() || source.device.is_some())
        {
            source.read_chain(top)?;
        }
        Ok(source)
    }

    /// Stores the Ceph user's key in libvirt under the pool's id, which is the same on a migration's target. libvirt
    /// keeps it only in memory, and never returns it. Returns `None` if the host has no key.
    fn define_secret(&self, image: &DiskPath) -> Result<Option<PoolId>, DriverError> {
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
        let stored = self
            .libvirt
            .connect()?
            .define_secret_xml(&xml, 0)
            .and_then(|secret| secret.set_value(&key, 0));
        stored.map_err(|error| failed(&self.libvirt.failed(&error).message))?;
        Ok(Some(id))
    }
}
