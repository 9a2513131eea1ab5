//! Sealed (encrypted) secrets. The state, the log and backups never hold the plaintext.

use serde::{Deserialize, Serialize};

use crate::{
    State,
    rejected::{Reason, Rejected},
};

/// A sealed secret. Nodes seal it before they propose it, and open it only to use it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Sealed {
    /// The version of the key that it is sealed with.
    pub key: u32,
    /// The nonce, then the ciphertext with its tag.
    #[serde(with = "serde_bytes")]
    pub bytes: Vec<u8>,
}

impl Sealed {
    /// Refuses a secret sealed with a data key that has since been replaced: no node could open it.
    pub(crate) fn check(&self, state: &State) -> Result<(), Rejected> {
        if state.data_key().is_none_or(|key| key.version == self.key) {
            return Ok(());
        }
        let message = "the key that encrypts secrets was replaced in the meantime; try again";
        Err(Rejected::new(Reason::EtagMismatch, message))
    }
}

impl std::fmt::Debug for Sealed {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Sealed(key {}, {} bytes)", self.key, self.bytes.len())
    }
}
