//! The trace of an operation.

use newtype_uuid::GenericUuid;

use super::Operation;
use crate::trace::{Trace, TraceId};

impl Operation {
    /// The operation's own span, the parent of its children's spans. It is derived from the operation's id and the time
    /// it was accepted or resumed, so every node computes the same. An operation that no request started, such as a
    /// failover, has its own sampled trace.
    #[must_use]
    pub fn span_context(&self) -> Trace {
        let id = self.id.as_untyped_uuid();
        let span = (id.as_u64_pair().1 ^ self.accepted_ms).max(1);
        let own = Trace { id: TraceId(id.as_u128()), span, sampled: true };
        self.trace.map_or(own, |request| Trace { span, ..request })
    }

    /// Makes the operation a child of `parent`, in the same trace.
    #[must_use]
    pub(crate) fn child_of(self, parent: &Operation) -> Operation {
        Operation { parent: Some(parent.id), trace: Some(parent.span_context()), ..self }
    }
}
