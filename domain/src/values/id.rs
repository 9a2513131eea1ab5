//! Typed identifiers. Passing a host's id where an instance's is wanted does not compile.

use newtype_uuid::{TypedUuid, TypedUuidKind, TypedUuidTag};
use twox_hash::XxHash3_128;

macro_rules! uuid_kinds {
    ($($(#[$doc:meta])* $kind:ident = $tag:literal => $id:ident;)+) => {$(
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum $kind {}

        impl TypedUuidKind for $kind {
            fn tag() -> TypedUuidTag {
                const TAG: TypedUuidTag = TypedUuidTag::new($tag);
                TAG
            }
        }

        $(#[$doc])*
        pub type $id = TypedUuid<$kind>;
    )+};
}

// The proposer generates ids (UUID v7), with few exceptions. The state machine has no randomness, and an id derived from a
// log index alone could repeat after a recovery that loses the end of the log.
uuid_kinds! {
    /// A VM, as the user defined it.
    VmKind = "vm" => VmId;
    /// A group of VMs from one template.
    VmGroupKind = "vm_group" => VmGroupId;
    /// An instance: a VM's guest and disks on one host.
    InstanceKind = "instance" => InstanceId;
    /// A machine that runs VMs.
    HostKind = "host" => HostId;
    /// A disk image or a kernel with its initrd.
    ImageKind = "image" => ImageId;
    /// A long-running task that clients can wait for.
    OperationKind = "operation" => OperationId;
    /// A bearer credential of the API.
    CredentialKind = "credential" => CredentialId;
    /// A token with which a node may join.
    TokenKind = "token" => TokenId;
    /// A request to hold a lock.
    TicketKind = "ticket" => TicketId;
    /// The cluster itself; part of every certificate and every message between nodes.
    ClusterKind = "cluster" => ClusterId;
    /// The identity of a data directory: a wiped node is a new node.
    StoreKind = "store" => StoreId;
    /// One boot of a host's hypervisor: a newer boot proves that older instances ended.
    BootKind = "boot" => BootId;
    /// A storage pool. The id is stored in the pool, so it does not depend on hosts' names for it.
    PoolKind = "pool" => PoolId;
    /// A disk that exists independently of VMs.
    VolumeKind = "volume" => VolumeId;
    /// The key of encrypted disks. It is the id of the VM or volume that first had them.
    DiskKeyKind = "disk_key" => DiskKeyId;
    /// A point-in-time state of a VM's disks.
    SnapshotKind = "snapshot" => SnapshotId;
    /// A backup of a VM.
    BackupKind = "backup" => BackupId;
    /// An account at a cloud.
    ProviderKind = "provider" => ProviderId;
    /// A client's idempotency key.
    RequestKind = "request" => RequestId;
}

/// The id of a node in the Raft group: the log index of the entry that admitted it, so no id is reused. The node that
/// creates the cluster is 1.
pub type NodeId = u64;

/// A 32-byte digest. It is SHA-256 everywhere except in the history's hash, which uses the faster [`Digest::fast_hash`].
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize,
)]
pub struct Digest(#[serde(with = "serde_bytes")] [u8; 32]);

impl Digest {
    /// The digest before anything was hashed.
    pub const ZERO: Digest = Digest([0; 32]);

    /// Hashes `parts` as one sequence of bytes; each part is preceded by its length, so that no two
    /// different sequences of parts hash alike.
    #[must_use]
    pub fn of(parts: &[&[u8]]) -> Digest {
        use sha2::Digest as _;
        let mut hasher = sha2::Sha256::new();
        for part in parts {
            hasher.update((part.len() as u64).to_be_bytes());
            hasher.update(part);
        }
        Digest(hasher.finalize().into())
    }

    /// Computes a fast, non-cryptographic hash: XXH3 of each part, then of those hashes together. It detects accidental
    /// differences, but an attacker can construct collisions.
    #[must_use]
    pub fn fast_hash(parts: &[&[u8]]) -> Digest {
        let part_hashes = parts.iter().flat_map(|part| XxHash3_128::oneshot(part).to_be_bytes());
        let part_hashes: Vec<u8> = part_hashes.collect();
        let mut halves = [0; 32];
        for (seed, half) in (0..).zip(halves.as_chunks_mut().0) {
            *half = XxHash3_128::oneshot_with_seed(seed, &part_hashes).to_be_bytes();
        }
        Digest(halves)
    }

    /// The digest of exactly these bytes, as other tools compute SHA-256.
    #[must_use]
    pub fn sha256(bytes: &[u8]) -> Digest {
        use sha2::Digest as _;
        Digest(sha2::Sha256::digest(bytes).into())
    }

    /// Wraps an existing digest without hashing it.
    #[must_use]
    pub const fn from_bytes(bytes: [u8; 32]) -> Digest {
        Digest(bytes)
    }

    /// The 32 bytes.
    #[must_use]
    pub const fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }

    /// Reads 64 hexadecimal digits.
    #[must_use]
    pub fn from_hex(text: &str) -> Option<Digest> {
        let mut bytes = [0; 32];
        if text.len() != 64 || !text.is_ascii() {
            return None;
        }
        for (byte, pair) in bytes.iter_mut().zip(text.as_bytes().as_chunks::<2>().0) {
            *byte = u8::from_str_radix(std::str::from_utf8(pair).ok()?, 16).ok()?;
        }
        Some(Digest(bytes))
    }
}

impl std::fmt::Display for Digest {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // Each audit record has one, and formatting byte by byte took a third of its time.
        let mut text = [0; 64];
        for (pair, byte) in text.as_chunks_mut().0.iter_mut().zip(self.0) {
            *pair = [byte >> 4, byte & 15].map(|it| b"0123456789abcdef"[usize::from(it)]);
        }
        f.write_str(str::from_utf8(&text).map_err(|_| std::fmt::Error)?)
    }
}

impl std::fmt::Debug for Digest {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{self}")
    }
}
