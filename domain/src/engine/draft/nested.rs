//! Commands that an operation on the whole cluster gives as its steps.

use newtype_uuid::{GenericUuid, TypedUuid, TypedUuidKind};

use super::Draft;
use crate::{envelope::Command, id::Digest, rejected::Rejected};

impl Draft {
    /// Decides a command and applies its effects, without authorization. No effect may be queued.
    pub(crate) fn run_command(&mut self, command: Command) -> Result<(), Rejected> {
        let mut result = Ok(());
        self.step(|draft| result = draft.run_nested(|draft| command.decide(draft)));
        result
    }

    /// Returns a new id for something that this entry does to `subject`. The revision includes the epoch, so the id
    /// does not repeat after a recovery.
    pub(crate) fn derive_id<K: TypedUuidKind>(&self, subject: impl GenericUuid) -> TypedUuid<K> {
        let (revision, kind) = (self.revision().as_u64().to_be_bytes(), K::tag());
        let hash = Digest::of(&[
            &revision,
            subject.as_untyped_uuid().as_bytes(),
            kind.as_str().as_bytes(),
        ]);
        let random = hash.as_bytes().first_chunk().unwrap_or(&[0; 10]);
        let uuid = uuid::Builder::from_unix_timestamp_millis(self.wall_ms, random).into_uuid();
        TypedUuid::from_untyped_uuid(uuid)
    }
}
