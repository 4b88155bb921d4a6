//! The one form of a message. Each protocol converts to it and from it.

use bytes::Bytes;

use crate::amqp1::is_hidden;
use crate::{Name, Properties, Value};

/// A message, as it was published or dead-lettered.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Message {
    /// The first exchange that it went to.
    pub exchange: Name,
    /// At most 255 bytes, which need not be UTF-8.
    pub routing_key: Bytes,
    /// Its properties.
    pub properties: Properties,
    /// Its body.
    pub body: Bytes,
}

impl Message {
    /// A header's value. It hides the reserved headers of AMQP 1.0, so nothing routes or selects by
    /// them.
    pub(crate) fn header(&self, name: impl AsRef<[u8]>) -> Option<&Value> {
        self.properties
            .headers
            .as_ref()
            .filter(|_| !is_hidden(name.as_ref()))?
            .get(name)
    }
}
