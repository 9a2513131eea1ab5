//! The `identity` directory of a node: its ids, its certificate, and the cluster's certificate authority.
//!
//! The authority's key is on every node, so that any node can admit others and renew its own certificate, and losing a
//! node loses nothing. That key gives full control of the cluster, so only root may read the directory.

use std::{
    io::Write,
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
    sync::Arc,
};

use anyhow::{Context, Result, bail};
use domain::{
    authority::Step,
    id::{ClusterId, NodeId, StoreId},
    name::Name,
};
use plumbing::{Durability, Replacement};
use raft_store::identity::{self, CertAuthority, Identity, Subject};
use serde::{Deserialize, Serialize};

use crate::keyring::{Keyring, Keys};

/// A node's identity, in `node.json`. It is written last and marks the directory as set up.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodeFile {
    /// The cluster's id.
    pub cluster: ClusterId,
    /// The cluster's name.
    pub cluster_name: Name,
    /// This node's id.
    pub node: NodeId,
    /// This node's name.
    pub name: Name,
    /// The id of its data directory.
    pub store: StoreId,
}

/// The loaded content of the `identity` directory.
pub struct IdentityFiles {
    directory: PathBuf,
    /// The node's ids and names.
    pub node: NodeFile,
    /// The cluster's CA: certificate and key.
    pub authority: Keyring,
    /// The certificate and key that the node shows to clients.
    pub identity: Arc<Identity>,
    /// Those that it shows to nodes. They differ only during a rotation of the CA.
    pub peer_identity: Arc<Identity>,
}

/// The new CA during a rotation. It is one file, so that a crash cannot separate its parts.
#[derive(Serialize, Deserialize)]
struct NextFile {
    certificate: String,
    key: String,
    step: Step,
}

const NODE_FILE: &str = "node.json";
const CERTIFICATE_FILE: &str = "node.crt";
const KEY_FILE: &str = "node.key";
const CA_FILE: &str = "ca.crt";
const CA_KEY_FILE: &str = "ca.key";
const NEXT_CA_FILE: &str = "ca-next.json";

fn identity_directory(data: &Path) -> PathBuf {
    data.join("identity")
}

/// Returns the directory with the node's copies of images.
pub(crate) fn images_directory(data: &Path) -> PathBuf {
    data.join("images")
}

/// Whether a data directory is set up already.
#[must_use]
pub fn is_set_up(data: &Path) -> bool {
    identity_directory(data).join(NODE_FILE).exists()
}

/// Stores the new CA of a rotation, with the step that the node has reached.
pub(crate) fn write_next_authority(data: &Path, next: &CertAuthority, step: Step) -> Result<()> {
    let (certificate, key) = (next.certificate_pem().to_owned(), next.key_pem().to_owned());
    let directory = identity_directory(data);
    make_directory(&directory)?;
    write(
        &directory.join(NEXT_CA_FILE),
        &serde_json::to_string(&NextFile { certificate, key, step })?,
    )
}

impl IdentityFiles {
    /// Writes the files of a node that is being set up.
    ///
    /// # Errors
    /// When a file cannot be written.
    pub fn create(
        data: &Path,
        node: &NodeFile,
        authority: &CertAuthority,
        certificate_pem: &str,
        key_pem: &str,
    ) -> Result<()> {
        let directory = identity_directory(data);
        make_directory(&directory)?;
        write(&directory.join(CA_FILE), authority.certificate_pem())?;
        write(&directory.join(CA_KEY_FILE), authority.key_pem())?;
        write(&directory.join(KEY_FILE), key_pem)?;
        write(&directory.join(CERTIFICATE_FILE), certificate_pem)?;
        write(&directory.join(NODE_FILE), &serde_json::to_string_pretty(node)?)
    }

    /// Reads the files of a node.
    ///
    /// # Errors
    /// If the directory is not set up, or a file is unreadable or damaged.
    pub fn load(data: &Path) -> Result<IdentityFiles> {
        if !is_set_up(data) {
            bail!(
                "{} is not set up; run `novacron init` for a new cluster or `novacron join TOKEN` \
                 for an existing one",
                data.display()
            );
        }
        let directory = identity_directory(data);
        let read = |name: &str| {
            let path = directory.join(name);
            std::fs::read_to_string(&path)
                .with_context(|| format!("cannot read {}", path.display()))
        };
        let node: NodeFile = serde_json::from_str(&read(NODE_FILE)?)
            .with_context(|| format!("{} is damaged", directory.join(NODE_FILE).display()))?;
        let mut next = None;
        if directory.join(NEXT_CA_FILE).exists() {
            let file: NextFile = serde_json::from_str(&read(NEXT_CA_FILE)?).with_context(|| {
                format!("{} is damaged", directory.join(NEXT_CA_FILE).display())
            })?;
            next = Some((Arc::new(CertAuthority::load(&file.certificate, &file.key)?), file.step));
        }
        let current = match &next {
            // A crash may have left the two files of the CA half replaced.
            Some((next, Step::Retire)) => next.clone(),
            Some(_) | None => CertAuthority::load(&read(CA_FILE)?, &read(CA_KEY_FILE)?)?.into(),
        };
        let key = read(KEY_FILE)?;
        let mut certificate = read(CERTIFICATE_FILE).unwrap_or_default();
        if !is_intact(&certificate, &key, &current) {
            // Sign the key again. The running node writes a new certificate.
            certificate = issue_certificate(&current, &node, &key, Vec::new())?;
        }
        let load = || Identity::load(&certificate, &key, current.certificate_pem());
        let (identity, peer_identity) = (load()?, load()?);
        let authority = Keys { current, next }.into();
        let files = IdentityFiles { directory, node, authority, identity, peer_identity };
        files.update_peer_identity(&certificate, &key)?;
        Ok(files)
    }

    /// Makes the certificate and the trust among nodes follow the keyring.
    fn update_peer_identity(&self, certificate: &str, key: &str) -> Result<()> {
        let keys = self.authority.keys();
        self.peer_identity
            .trust(&keys.trusted().map(|it| it.certificate_pem()).collect::<Vec<_>>())?;
        let issuer = keys.issuing();
        let certificate = match is_intact(certificate, key, issuer) {
            true => certificate.to_owned(),
            false => issue_certificate(issuer, &self.node, key, Vec::new())?,
        };
        Ok(self.peer_identity.replace(&certificate, key, issuer.certificate_pem())?)
    }

    /// Takes a step of a rotation, on disk first. `None` forgets the new CA. After [`Step::Retire`] it is the only one.
    ///
    /// # Errors
    /// If a file cannot be written. The call can be repeated.
    pub(crate) fn rotate(&self, next: Option<(Arc<CertAuthority>, Step)>) -> Result<()> {
        let mut keys = Keys { current: self.authority.keys().current.clone(), next };
        if let Some((next, step)) = &keys.next {
            write_next_authority(parent_of(&self.directory), next, *step)?;
        }
        if let Some((next, _)) = keys.next.take_if(|(_, step)| *step == Step::Retire) {
            write(&self.directory.join(CA_KEY_FILE), next.key_pem())?;
            write(&self.directory.join(CA_FILE), next.certificate_pem())?;
            keys.current = next;
        }
        let path = self.directory.join(NEXT_CA_FILE);
        if keys.next.is_none() && path.exists() {
            std::fs::remove_file(&path)
                .with_context(|| format!("cannot delete {}", path.display()))?;
        }
        let key = std::fs::read_to_string(self.directory.join(KEY_FILE))?;
        let certificate = std::fs::read_to_string(self.directory.join(CERTIFICATE_FILE));
        self.authority.set(keys);
        self.update_peer_identity(&certificate.unwrap_or_default(), &key)
    }

    /// Returns the start and end of the certificate's validity, Unix seconds.
    ///
    /// # Errors
    /// If it cannot be read.
    pub fn certificate_validity_s(&self) -> Result<(i64, i64)> {
        let path = self.directory.join(CERTIFICATE_FILE);
        Ok(identity::validity(&std::fs::read_to_string(&path)?)?)
    }

    /// Renews the certificate if it is damaged or from another CA, has a third of its validity left, or is not valid yet because a fast
    /// clock issued it. The new one is used at once. Returns whether it was renewed.
    ///
    /// # Errors
    /// If the new one cannot be created or written; the current one stays in use.
    pub fn renew_if_due(&self, addresses: Vec<String>, now_s: i64) -> Result<bool> {
        let third_s = i64::try_from(identity::NODE_VALIDITY.as_secs() / 3)?;
        let key = std::fs::read_to_string(self.directory.join(KEY_FILE))?;
        let path = self.directory.join(CERTIFICATE_FILE);
        let current = std::fs::read_to_string(&path).unwrap_or_default();
        let authority = &self.authority.keys().current;
        let is_fresh = |(begins_s, ends_s)| begins_s <= now_s && ends_s - now_s > third_s;
        if is_intact(&current, &key, authority) && self.certificate_validity_s().is_ok_and(is_fresh)
        {
            return Ok(false);
        }
        // Keep the key: with two files to replace, a crash or a full disk could leave a mismatched pair.
        let certificate = issue_certificate(authority, &self.node, &key, addresses)?;
        write(&path, &certificate)?;
        self.identity.replace(&certificate, &key, authority.certificate_pem())?;
        self.update_peer_identity(&certificate, &key)?;
        Ok(true)
    }
}

/// Whether a certificate is for this key, and from this CA.
fn is_intact(certificate: &str, key: &str, authority: &CertAuthority) -> bool {
    let authority = authority.certificate_pem();
    identity::is_issued_by(certificate, authority)
        && Identity::load(certificate, key, authority).is_ok()
}

/// Issues a certificate for a node's key.
fn issue_certificate(
    authority: &CertAuthority,
    node: &NodeFile,
    key: &str,
    addresses: Vec<String>,
) -> Result<String> {
    let subject = Subject { cluster: node.cluster, node: node.node, addresses };
    Ok(authority.sign(&identity::request_for(key)?, &subject)?)
}

/// The directory that contains `path`. For a bare name [`Path::parent`] returns an empty path, which cannot be opened.
fn parent_of(path: &Path) -> &Path {
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

/// Creates a directory and its parents durably, with mode 0700.
pub(crate) fn make_directory(path: &Path) -> Result<()> {
    if path.is_dir() {
        return Ok(());
    }
    let parent = parent_of(path);
    make_directory(parent)?;
    std::fs::DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(path)
        .and_then(|()| std::fs::File::open(parent)?.sync_all())
        .with_context(|| format!("cannot create {}", path.display()))
}

/// Writes a file with mode 0600, atomically and durably.
pub(crate) fn write(path: &Path, text: &str) -> Result<()> {
    Replacement::new(path, Durability::Full)
        .mode(0o600)
        .write_with(|file| file.write_all(text.as_bytes()))
        .map_err(|error| {
            anyhow::Error::new(error.source)
                .context(format!("cannot write {}", error.path.display()))
        })
}

#[cfg(test)]
mod tests {
    use newtype_uuid::{GenericUuid, TypedUuid};

    use super::*;

    const DAY_S: i64 = 86_400;

    fn now_s() -> i64 {
        i64::try_from(crate::clock::wall_ms() / 1_000).unwrap()
    }

    /// A node's files, with a certificate made now.
    fn node(data: &Path) -> IdentityFiles {
        let authority = CertAuthority::create("c").unwrap();
        let id = uuid::Uuid::from_u128(1);
        let node = NodeFile {
            cluster: TypedUuid::from_untyped_uuid(id),
            cluster_name: Name::new("c").unwrap(),
            node: 1,
            name: Name::new("n1").unwrap(),
            store: TypedUuid::from_untyped_uuid(id),
        };
        let (_, key) = identity::signing_request().unwrap();
        let certificate = issue_certificate(&authority, &node, &key, Vec::new()).unwrap();
        IdentityFiles::create(data, &node, &authority, &certificate, &key).unwrap();
        IdentityFiles::load(data).unwrap()
    }

    #[test]
    fn the_parent_of_a_bare_name_is_the_working_directory() {
        for (path, parent) in [("dev", "."), ("target/dev", "target"), ("/dev", "/")] {
            assert_eq!(parent_of(Path::new(path)), Path::new(parent), "{path}");
        }
    }

    #[test]
    fn certificate_is_renewed_if_it_expires_soon_or_is_not_valid_yet() {
        let directory = tempfile::tempdir().unwrap();
        let files = node(directory.path());
        let key = std::fs::read(identity_directory(directory.path()).join(KEY_FILE)).unwrap();
        // Only the time of the check varies; certificates are issued with the real clock.
        for (days, renewed) in [(0, false), (59, false), (61, true), (-1, true), (-70, true)] {
            let done = files.renew_if_due(vec!["10.0.0.1:7401".into()], now_s() + days * DAY_S);
            assert_eq!(done.unwrap(), renewed, "{days}");
        }
        assert_eq!(
            std::fs::read(identity_directory(directory.path()).join(KEY_FILE)).unwrap(),
            key
        );
        let (begins_s, ends_s) = files.certificate_validity_s().unwrap();
        assert!(begins_s <= now_s() && ends_s > now_s() + 89 * DAY_S);
        // The authority is backdated, so it is valid even if a fast clock created it.
        let authority = &files.authority.client_pem();
        assert!(identity::validity(authority).unwrap().0 < now_s() - 365 * DAY_S);
    }

    #[test]
    fn restart_continues_a_rotation_at_its_step() {
        let directory = tempfile::tempdir().unwrap();
        let old = node(directory.path()).authority.client_pem();
        let new = Arc::new(CertAuthority::create("c 1").unwrap());
        let name =
            |it: &Arc<CertAuthority>| if it.certificate_pem() == old { "old" } else { "new" };
        // The CAs for clients and for nodes, and the trusted ones.
        for (step, expected) in [
            (Some(Step::Trust), "old old old new"),
            (None, "old old old"),
            (Some(Step::Issue), "old new old new"),
            (Some(Step::Wait), "old new new"),
            (Some(Step::Retire), "new new new"),
        ] {
            let load = || IdentityFiles::load(directory.path()).unwrap();
            load().rotate(step.map(|step| (new.clone(), step))).unwrap();
            let keys = load().authority.keys();
            let all = [&keys.current, keys.issuing()].into_iter().chain(keys.trusted());
            assert_eq!(all.map(name).collect::<Vec<_>>().join(" "), expected, "{step:?}");
            let is_renewed = load().renew_if_due(Vec::new(), now_s()).unwrap();
            assert_eq!(is_renewed, step == Some(Step::Retire));
        }
    }

    #[test]
    fn missing_or_mismatched_certificate_is_replaced() {
        let directory = tempfile::tempdir().unwrap();
        drop(node(directory.path()));
        let at = identity_directory(directory.path());
        let (_, other) = identity::signing_request().unwrap();
        let corruptions: [&dyn Fn(); 3] = [
            &|| std::fs::write(at.join(KEY_FILE), &other).unwrap(),
            &|| std::fs::write(at.join(CERTIFICATE_FILE), "").unwrap(),
            &|| std::fs::remove_file(at.join(CERTIFICATE_FILE)).unwrap(),
        ];
        for corrupt in corruptions {
            corrupt();
            let files = IdentityFiles::load(directory.path()).unwrap();
            assert!(files.renew_if_due(Vec::new(), now_s()).unwrap());
            assert!(!files.renew_if_due(Vec::new(), now_s()).unwrap());
        }
    }
}
