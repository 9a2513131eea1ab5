//! Messages that are sent to many receivers.

use std::{
    ops::Deref,
    sync::{Arc, OnceLock},
};

use prost::{
    DecodeError, Message,
    bytes::{Buf, BufMut},
    encoding::{DecodeContext, WireType},
};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::v1::Event;

/// A message that is encoded once, however many receivers it has.
#[derive(Clone, Debug, Default)]
pub struct Shared<M>(Arc<Encoded<M>>);

#[derive(Clone, Debug, Default)]
struct Encoded<M> {
    message: M,
    bytes: OnceLock<Vec<u8>>,
}

impl<M: Clone> Shared<M> {
    /// Unwraps the message, cloning it if it is still shared.
    #[must_use]
    pub fn into_inner(self) -> M {
        Arc::unwrap_or_clone(self.0).message
    }
}

impl<M: Message> Shared<M> {
    fn bytes(&self) -> &[u8] {
        self.0.bytes.get_or_init(|| self.0.message.encode_to_vec())
    }
}

impl<M> From<M> for Shared<M> {
    fn from(message: M) -> Shared<M> {
        Shared(Arc::new(Encoded { message, bytes: OnceLock::new() }))
    }
}

impl<M> Deref for Shared<M> {
    type Target = M;

    fn deref(&self) -> &M {
        &self.0.message
    }
}

impl<M: PartialEq> PartialEq for Shared<M> {
    fn eq(&self, other: &Shared<M>) -> bool {
        **self == **other
    }
}

impl<M: Message + Clone + Default> Message for Shared<M> {
    fn encode_raw(&self, buffer: &mut impl BufMut) {
        buffer.put_slice(self.bytes());
    }

    fn merge_field(
        &mut self,
        tag: u32,
        wire_type: WireType,
        buffer: &mut impl Buf,
        context: DecodeContext,
    ) -> Result<(), DecodeError> {
        let Encoded { message, bytes } = Arc::make_mut(&mut self.0);
        bytes.take();
        message.merge_field(tag, wire_type, buffer, context)
    }

    fn encoded_len(&self) -> usize {
        self.bytes().len()
    }

    fn clear(&mut self) {
        *self = Shared::default();
    }
}

impl<M: Serialize> Serialize for Shared<M> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (**self).serialize(serializer)
    }
}

impl<'de, M: Deserialize<'de>> Deserialize<'de> for Shared<M> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Shared<M>, D::Error> {
        M::deserialize(deserializer).map(Shared::from)
    }
}

/// A message of a watch. It must match `event.proto`.
#[derive(Clone, PartialEq, Message)]
pub struct WatchResponse {
    /// The event; `None` in a bookmark.
    #[prost(message, optional, tag = "1")]
    pub event: Option<Shared<Event>>,
    /// In a bookmark, the revision up to which all events were sent; otherwise 0.
    #[prost(uint64, tag = "2")]
    pub bookmark: u64,
}
