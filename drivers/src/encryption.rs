//! The keys of encrypted disks. A [`LaunchSpec`](crate::LaunchSpec) only names them. The client of the driver protocol
//! sends the keys before each call that needs them, so a driver keeps them only in memory.

use std::sync::Arc;

use domain::id::DiskKeyId;

/// The passphrase of a disk's LUKS header. It is random text.
#[derive(Clone, PartialEq, Eq)]
pub struct DiskKey(String);

impl DiskKey {
    /// Wraps a passphrase.
    #[must_use]
    pub const fn new(text: String) -> DiskKey {
        DiskKey(text)
    }

    /// Returns the passphrase.
    #[must_use]
    pub fn into_text(self) -> String {
        self.0
    }
}

impl std::fmt::Debug for DiskKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("DiskKey")
    }
}

/// Returns the key with an id, or a message for users.
pub type KeySource = Arc<dyn Fn(DiskKeyId) -> Result<DiskKey, String> + Send + Sync>;

/// Encrypts the disks for which a call names a key.
pub trait Encryption: Send + Sync {
    /// Keeps a key for later calls. It must never be stored or logged.
    fn add_key(&self, id: DiskKeyId, key: DiskKey);
}
