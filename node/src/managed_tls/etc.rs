//! libvirt's and QEMU's files in /etc. The node changes none of them if an admin has made one.

use std::{
    fs::Permissions,
    io::{self, Write},
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result, bail};
use domain::id::NodeId;
use plumbing::{Durability, Replacement};

use super::certificates::{Issuer, Program};
use crate::data_directory::{QEMU_GROUP, group_id};

/// The first line of the node's files, by which it recognises them. PEM readers skip it.
const HEADER: &str =
    "# Written by NovaCron, which overwrites changes as long as this line is here.\n";

#[derive(Clone, Copy)]
enum Content {
    Authorities,
    Certificate,
    Key,
}

const SERVER_CERTIFICATE: &str = "pki/libvirt/servercert.pem";
const LIBVIRT_FILES: [(&str, Content); 5] = [
    ("pki/CA/cacert.pem", Content::Authorities),
    ("pki/libvirt/private/serverkey.pem", Content::Key),
    ("pki/libvirt/private/clientkey.pem", Content::Key),
    ("pki/libvirt/clientcert.pem", Content::Certificate),
    (SERVER_CERTIFICATE, Content::Certificate),
];
const QEMU_FILES: [(&str, Content); 5] = [
    ("pki/qemu/ca-cert.pem", Content::Authorities),
    ("pki/qemu/server-key.pem", Content::Key),
    ("pki/qemu/client-key.pem", Content::Key),
    ("pki/qemu/client-cert.pem", Content::Certificate),
    ("pki/qemu/server-cert.pem", Content::Certificate),
];
/// libvirt uses these too if they exist. Only an admin creates them.
const ADMIN_PATHS: [&str; 3] = ["pki/libvirt-migrate", "pki/CA/cacrl.pem", "pki/qemu/ca-crl.pem"];

const LIBVIRTD_CONF: &str = "libvirt/libvirtd.conf";
const QEMU_CONF: &str = "libvirt/qemu.conf";
/// Settings that select other certificates or change who is admitted, each with its default.
const SETTINGS: [(&str, &str, Option<&str>); 13] = [
    (LIBVIRTD_CONF, "ca_file", Some("/etc/pki/CA/cacert.pem")),
    (LIBVIRTD_CONF, "cert_file", Some("/etc/pki/libvirt/servercert.pem")),
    (LIBVIRTD_CONF, "key_file", Some("/etc/pki/libvirt/private/serverkey.pem")),
    (LIBVIRTD_CONF, "crl_file", None),
    (LIBVIRTD_CONF, "auth_tls", Some("none")),
    (LIBVIRTD_CONF, "tls_allowed_dn_list", None),
    (LIBVIRTD_CONF, "tls_no_verify_certificate", Some("0")),
    (QEMU_CONF, "default_tls_x509_cert_dir", Some("/etc/pki/qemu")),
    (QEMU_CONF, "default_tls_x509_secret_uuid", None),
    (QEMU_CONF, "default_tls_x509_verify", Some("1")),
    (QEMU_CONF, "migrate_tls_x509_cert_dir", None),
    (QEMU_CONF, "migrate_tls_x509_secret_uuid", None),
    (QEMU_CONF, "migrate_tls_x509_verify", Some("1")),
];

/// The directory /etc, or a test's.
pub(crate) struct Etc(pub(super) PathBuf);

impl Etc {
    pub(crate) fn system() -> Etc {
        Etc("/etc".into())
    }

    /// Fails if an admin has installed a certificate or changed a TLS setting, or if that cannot be read.
    pub(crate) fn check_unclaimed(&self) -> Result<()> {
        if let Some(path) = self.admin_file()? {
            bail!("{} was not written by NovaCron", path.display());
        }
        for (file, name, default) in SETTINGS {
            if self.settings(file, name)?.iter().any(|value| Some(value.as_str()) != default) {
                bail!("{} sets {name}", self.0.join(file).display());
            }
        }
        Ok(())
    }

    /// Whether the node has written files, and an admin has neither written one nor given libvirtd other ones.
    pub(super) fn is_managed(&self) -> bool {
        self.paths().any(|path| path.exists())
            && matches!(self.admin_file(), Ok(None))
            && self.uses_default_certificates()
    }

    /// Whether libvirtd reads its certificates from the default paths; false if its configuration cannot be read.
    fn uses_default_certificates(&self) -> bool {
        const PATHS: [&str; 3] = ["ca_file", "cert_file", "key_file"];
        SETTINGS.iter().filter(|(_, name, _)| PATHS.contains(name)).all(|&(file, name, default)| {
            self.settings(file, name)
                .is_ok_and(|values| values.iter().all(|value| Some(value.as_str()) == default))
        })
    }

    /// Returns when libvirtd's certificate expires, Unix seconds.
    pub(crate) fn expiry_s(&self) -> Result<i64> {
        let path = self.0.join(SERVER_CERTIFICATE);
        let text = read(&path)?.with_context(|| format!("{} is missing", path.display()))?;
        let validity = raft_store::identity::validity(&text);
        Ok(validity.with_context(|| format!("{} is damaged", path.display()))?.1)
    }

    /// Writes the files that differ from the issuer's, and returns whether there were any.
    pub(super) fn write(&self, issuer: &Issuer, members: &[NodeId], now_s: u64) -> Result<bool> {
        self.check_unclaimed().context("managed_tls leaves an admin's TLS setup alone")?;
        let mut is_changed = false;
        for (program, files, key_mode, group) in [
            (Program::Libvirt, LIBVIRT_FILES, 0o600, None),
            (Program::Qemu, QEMU_FILES, 0o640, Some(self.qemu_gid()?)),
        ] {
            let credentials = issuer.issue(program, members, now_s)?;
            for (file, content) in files {
                let (pem, mode) = match content {
                    Content::Authorities => (&credentials.authorities, 0o644),
                    Content::Certificate => (&credentials.certificate, 0o644),
                    Content::Key => (&credentials.key, key_mode),
                };
                let (path, text) = (self.0.join(file), format!("{HEADER}{pem}"));
                if read(&path)?.as_ref() != Some(&text) {
                    replace(&path, &text, mode, group)
                        .with_context(|| format!("cannot write {}", path.display()))?;
                    is_changed = true;
                }
            }
        }
        Ok(is_changed)
    }

    /// Deletes the files. The caller has checked [`Etc::is_managed`].
    pub(super) fn remove(&self) -> Result<()> {
        for path in self.paths().filter(|path| path.exists()) {
            std::fs::remove_file(&path)
                .with_context(|| format!("cannot remove {}", path.display()))?;
        }
        Ok(())
    }

    fn paths(&self) -> impl Iterator<Item = PathBuf> {
        LIBVIRT_FILES.into_iter().chain(QEMU_FILES).map(|(file, _)| self.0.join(file))
    }

    fn admin_file(&self) -> Result<Option<PathBuf>> {
        for path in self.paths() {
            if path.is_symlink() || read(&path)?.is_some_and(|text| !text.starts_with(HEADER)) {
                return Ok(Some(path));
            }
        }
        Ok(ADMIN_PATHS.into_iter().map(|path| self.0.join(path)).find(|path| path.exists()))
    }

    /// Returns the values that a file of libvirt gives a setting, without quotes.
    fn settings(&self, file: &str, name: &str) -> Result<Vec<String>> {
        let text = read(&self.0.join(file))?.unwrap_or_default();
        let values = text.lines().filter_map(|line| {
            let (key, value) = line.split('#').next()?.split_once('=')?;
            (key.trim() == name).then(|| value.trim().trim_matches(['"', '\'']).to_owned())
        });
        Ok(values.collect())
    }

    /// Returns the group as which libvirt runs QEMU.
    fn qemu_gid(&self) -> Result<u32> {
        let groups = read(&self.0.join("group"))?.unwrap_or_default();
        let gid = match self.settings(QEMU_CONF, "group")?.first() {
            Some(group) => group_id(&groups, group).or_else(|| group.parse().ok()),
            None => group_id(&groups, QEMU_GROUP).or_else(|| group_id(&groups, "qemu")),
        };
        gid.context("QEMU's group is not in /etc/group; set `group` in /etc/libvirt/qemu.conf")
    }
}

/// Returns `None` if the file is missing.
fn read(path: &Path) -> Result<Option<String>> {
    match std::fs::read(path) {
        Ok(bytes) => Ok(Some(String::from_utf8_lossy(&bytes).into_owned())),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error).with_context(|| format!("cannot read {}", path.display())),
    }
}

/// Writes a file atomically and durably: libvirtd does not start with a partial one.
fn replace(path: &Path, text: &str, mode: u32, group: Option<u32>) -> io::Result<()> {
    let directory = path.parent().unwrap_or(Path::new("/"));
    let missing: Vec<&Path> = directory.ancestors().take_while(|it| !it.exists()).collect();
    for directory in missing.into_iter().rev() {
        std::fs::create_dir(directory)?;
        // QEMU must traverse it, whatever the umask is.
        std::fs::set_permissions(directory, Permissions::from_mode(0o755))?;
    }

    // The file is private until it has its group.
    let replacement = Replacement::new(path, Durability::Full)
        .temporary(path.with_extension("novacron-new"))
        .mode(0o600);
    Ok(replacement.write_with(|file| {
        std::os::unix::fs::fchown(&*file, None, group)?;
        file.set_permissions(Permissions::from_mode(mode))?;
        file.write_all(text.as_bytes())
    })?)
}
