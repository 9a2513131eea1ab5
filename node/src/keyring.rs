//! The cluster's CA on one node, and its successor during a rotation. [`domain::authority`] has the steps.

use std::sync::{Arc, Weak};

use domain::authority::Step;
use parking_lot::{Mutex, MutexGuard};
use raft_store::identity::CertAuthority;

/// The CAs at one moment.
pub struct Keys {
    /// The CA that clients see.
    pub current: Arc<CertAuthority>,
    /// The new CA, and the step that this node has reached with it.
    pub next: Option<(Arc<CertAuthority>, Step)>,
}

impl Keys {
    /// The CA that the nodes use among themselves, and from which keys are derived.
    #[must_use]
    pub fn issuing(&self) -> &Arc<CertAuthority> {
        let next = self.next.as_ref().filter(|(_, step)| *step >= Step::Issue);
        next.map_or(&self.current, |(next, _)| next)
    }

    /// All CAs, the old one first.
    pub fn all(&self) -> impl Iterator<Item = &Arc<CertAuthority>> {
        std::iter::once(&self.current).chain(self.next.iter().map(|(next, _)| next))
    }

    /// The CAs whose key proves that a caller is a node.
    pub fn trusted(&self) -> impl Iterator<Item = &Arc<CertAuthority>> {
        let is_old_dropped = self.next.as_ref().is_some_and(|(_, step)| *step >= Step::Wait);
        self.all().skip(is_old_dropped.into())
    }
}

/// The node's current [`Keys`]. Its clones follow a rotation together.
#[derive(Clone)]
pub struct Keyring(Arc<Mutex<Shared>>);

struct Shared {
    keys: Arc<Keys>,
    /// The keys that libvirt has loaded. `None` if the node does not manage its certificates.
    in_libvirt: Option<Weak<Keys>>,
}

impl From<Keys> for Keyring {
    fn from(keys: Keys) -> Keyring {
        Keyring(Arc::new(Mutex::new(Shared { keys: keys.into(), in_libvirt: None })))
    }
}

impl From<CertAuthority> for Keyring {
    fn from(authority: CertAuthority) -> Keyring {
        Keys { current: authority.into(), next: None }.into()
    }
}

impl Keyring {
    fn lock(&self) -> MutexGuard<'_, Shared> {
        self.0.lock()
    }

    /// The CAs now.
    #[must_use]
    pub fn keys(&self) -> Arc<Keys> {
        self.lock().keys.clone()
    }

    /// The certificates that a client should trust, PEM.
    #[must_use]
    pub fn client_pem(&self) -> String {
        self.keys().all().map(|authority| authority.certificate_pem()).collect()
    }

    pub(crate) fn set(&self, keys: Keys) {
        self.lock().keys = keys.into();
    }

    pub(crate) fn set_in_libvirt(&self, keys: Weak<Keys>) {
        self.lock().in_libvirt = Some(keys);
    }

    /// Whether libvirt has the current keys, or needs none.
    pub(crate) fn is_in_libvirt(&self) -> bool {
        let shared = self.lock();
        shared.in_libvirt.as_ref().is_none_or(|keys| keys.as_ptr() == Arc::as_ptr(&shared.keys))
    }
}
