//! The one form of a message. Each protocol converts to it and from it.

use bytes::Bytes;

use crate::{Name, Table, Value};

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

/// The properties of a message. A string has at most 255 bytes, which need not be UTF-8.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Properties {
    /// The body's MIME type.
    pub content_type: Option<Bytes>,
    /// The body's compression or other encoding.
    pub content_encoding: Option<Bytes>,
    /// The application's own properties.
    pub headers: Option<Table>,
    /// 2 asks a durable queue to store the message.
    pub delivery_mode: Option<u8>,
    /// In a queue with priorities, higher ones are delivered first.
    pub priority: Option<u8>,
    /// Pairs a reply with its request.
    pub correlation_id: Option<Bytes>,
    /// The queue for a reply.
    pub reply_to: Option<Bytes>,
    /// The time to live: ms, as decimal text.
    pub expiration: Option<Bytes>,
    /// The application's id of the message.
    pub message_id: Option<Bytes>,
    /// Seconds since the Unix epoch, set by the application.
    pub timestamp: Option<u64>,
    /// The application's type of the message.
    pub kind: Option<Bytes>,
    /// Must be the publisher's user.
    pub user_id: Option<Bytes>,
    /// The application that has published it.
    pub app_id: Option<Bytes>,
    /// Has no meaning, and is passed on.
    pub cluster_id: Option<Bytes>,
}

impl Message {
    pub(crate) fn header(&self, name: impl AsRef<[u8]>) -> Option<&Value> {
        self.properties.headers.as_ref()?.get(name)
    }
}

impl Properties {
    /// True if the publisher asks that the message is stored.
    pub fn is_persistent(&self) -> bool {
        self.delivery_mode == Some(2)
    }
}
