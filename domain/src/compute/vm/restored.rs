//! The identity of a guest whose disks were written elsewhere.

use newtype_uuid::GenericUuid;
use serde::{Deserialize, Deserializer, Serialize, de};

use super::Vm;
use crate::id::VmId;

/// Whether a VM's disks come from a backup or from elsewhere. Protocol 6 stores only the flag.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum Restored {
    /// Its guest knows it by its own id.
    Flag(bool),
    /// It is restored, and its guest knows it by the id of this earlier VM.
    As(VmId),
}

impl Default for Restored {
    fn default() -> Restored {
        Restored::Flag(false)
    }
}

impl<'de> Deserialize<'de> for Restored {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Restored, D::Error> {
        struct FlagOrIdVisitor;

        impl de::Visitor<'_> for FlagOrIdVisitor {
            type Value = Restored;

            fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str("a flag or the id of a VM")
            }
            fn visit_bool<E: de::Error>(self, flag: bool) -> Result<Restored, E> {
                Ok(Restored::Flag(flag))
            }
            fn visit_bytes<E: de::Error>(self, bytes: &[u8]) -> Result<Restored, E> {
                let id = uuid::Uuid::from_slice(bytes).map_err(E::custom)?;
                Ok(Restored::As(VmId::from_untyped_uuid(id)))
            }
            fn visit_str<E: de::Error>(self, text: &str) -> Result<Restored, E> {
                text.parse().map(Restored::As).map_err(E::custom)
            }
        }
        deserializer.deserialize_any(FlagOrIdVisitor)
    }
}

impl Vm {
    /// The id by which its guest knows it, if that is not its own. With another id, cloud-init repeats the first boot.
    #[must_use]
    pub const fn first_id(&self) -> Option<VmId> {
        match self.restored {
            Restored::As(id) => Some(id),
            Restored::Flag(_) => None,
        }
    }
}
