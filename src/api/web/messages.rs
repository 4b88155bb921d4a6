//! Fetched records, as a stream of messages.

use std::borrow::Cow;
use std::fmt;
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::vec::IntoIter;

use bytes::Bytes;
use futures_core::Stream;
use js_sys::{Float64Array, Number, Uint8Array};
use serde::{Deserialize, Serialize};

use super::admin::Admin;
use super::js::{self, Reader, Shared, Waiter};
use crate::error::{Error, ErrorKind};

/// A record that was read from a topic. A unit test can make one with `Message::from(record)`.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Message {
    /// The record's topic.
    pub topic: String,
    /// The record's partition.
    pub partition: i32,
    /// The record's position in its partition.
    pub offset: i64,
    /// Milliseconds since the Unix epoch.
    pub timestamp: i64,
    /// The key, if the record has one.
    pub key: Option<Bytes>,
    /// The value, or `None` for a tombstone.
    pub value: Option<Bytes>,
    /// The headers, in the order in which they were sent. Only a header without a value can move,
    /// if names repeat or are numbers.
    pub headers: Vec<(String, Option<Bytes>)>,
    /// Tells the topic from a later one of the same name.
    pub(super) topic_id: Option<Arc<str>>,
}

impl Message {
    /// The value as UTF-8 text. Invalid bytes become U+FFFD, and a tombstone gives an empty text.
    pub fn text(&self) -> Cow<'_, str> {
        String::from_utf8_lossy(self.value.as_deref().unwrap_or_default())
    }

    /// Parses the value as JSON, or fails with [`ErrorKind::InvalidInput`]. A tombstone counts as
    /// `null`.
    pub fn json<'a, T: Deserialize<'a>>(&'a self) -> Result<T, Error> {
        let Self {
            topic,
            partition,
            offset,
            value,
            ..
        } = self;
        decode(
            value.as_deref(),
            format_args!("offset {offset} of {topic}-{partition}"),
        )
    }

    /// The value of the last header with this name.
    pub fn header(&self, name: &str) -> Option<&[u8]> {
        self.headers
            .iter()
            .rfind(|(other, _)| other == name)?
            .1
            .as_deref()
    }
}

/// Parses a value as JSON, and a tombstone as `null`. `what` names the record in the error.
pub(super) fn decode<'a, T: Deserialize<'a>>(
    value: Option<&'a [u8]>,
    what: fmt::Arguments<'_>,
) -> Result<T, Error> {
    serde_json::from_slice(value.unwrap_or(b"null")).map_err(|cause| {
        Error::new(
            ErrorKind::InvalidInput,
            format!("cannot decode {what}: {cause}"),
        )
    })
}

/// A `futures::Stream` of a topic's messages, from [`Cluster::read`](crate::Cluster::read) or
/// [`Cluster::read_to_end`](crate::Cluster::read_to_end).
pub struct Messages {
    pub(super) client: Arc<Client>,
    waiter: Waiter,
    batch: Batch,
}
js::opaque_debug!(Messages);

/// The package's consumer. It can outlive the stream, which combinators drop before their last
/// commits.
pub(super) struct Client {
    pub shared: Arc<Shared>,
    pub reader: Reader,
}

impl Messages {
    /// Waits for the next message, like [`Consumer::next`](crate::Consumer::next).
    pub async fn next(&mut self) -> Option<Result<Message, Error>> {
        poll_fn(|context| Pin::new(&mut *self).poll_next(context)).await
    }

    pub(super) fn new(shared: Arc<Shared>, options: &impl Serialize) -> Result<Self, Error> {
        shared.check_open()?;
        let waiter = Waiter::default();
        let reader = shared
            .clients
            .reader(js::to_js(options)?, waiter.callback());
        let reader = reader.map_err(|thrown| shared.error(&thrown))?;
        Ok(Self {
            client: Arc::new(Client { shared, reader }),
            waiter,
            batch: Batch::default(),
        })
    }

    pub(super) async fn without_group(
        admin: Admin,
        topic: &str,
        from: impl IntoIterator<Item = (i32, i64)>,
        stops_at_end: bool,
    ) -> Result<Self, Error> {
        #[derive(Serialize)]
        #[serde(rename_all = "camelCase")]
        struct Options<'a> {
            topic: &'a str,
            from: Vec<StartOffset>,
            to: Option<&'a str>,
            allow_auto_topic_creation: Option<bool>,
        }
        #[derive(Serialize)]
        struct StartOffset {
            partition: i32,
            offset: f64,
        }

        let start_offset = |(partition, offset)| StartOffset {
            partition,
            offset: Number::MAX_SAFE_INTEGER.min(offset as f64),
        };
        let options = Options {
            topic,
            from: from.into_iter().map(start_offset).collect(),
            to: stops_at_end.then_some("latest"),
            // With `to`, the package creates no topic, and would warn of this option.
            allow_auto_topic_creation: (!stops_at_end).then_some(false),
        };
        let messages = Self::new(Arc::clone(&admin.shared), &options)?;

        let count = admin.partitions(topic).await?.len();
        let mut partitions = options.from.iter().map(|start| start.partition);
        if let Some(missing) = partitions.find(|partition| *partition as usize >= count) {
            let message = format!("Topic '{topic}' has no partition {missing}.");
            return Err(Error::kafka("UNKNOWN_TOPIC_OR_PARTITION", message));
        }

        let Client { shared, reader } = &*messages.client;
        let started = if stops_at_end {
            reader.run_to_end()
        } else {
            reader.run()
        };
        shared.wait(started).await?;
        Ok(messages)
    }

    fn take(&mut self) -> Result<Option<Message>, Error> {
        match self
            .client
            .reader
            .take()
            .map_err(|thrown| self.client.shared.error(&thrown))?
        {
            ..0 => return Ok(None),
            0 => self.batch = js::from_js::<PackedBatch>(self.client.reader.batch())?.into(),
            _ => {}
        }
        self.batch
            .next_message()
            .map(Some)
            .ok_or_else(|| Error::new(ErrorKind::Other, "a fetched batch is incomplete"))
    }
}

impl Stream for Messages {
    type Item = Result<Message, Error>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let next = self.take().transpose();
        if next.is_some() || self.client.reader.has_ended() {
            return Poll::Ready(next);
        }
        self.waiter.register(context);
        Poll::Pending
    }
}

impl Drop for Messages {
    fn drop(&mut self) {
        self.client.reader.release();
    }
}

impl Drop for Client {
    fn drop(&mut self) {
        js::detach(self.reader.close());
    }
}

/// What `batch` in reader.js returns.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct PackedBatch {
    topic: String,
    topic_id: Option<Arc<str>>,
    partition: i32,
    names: Vec<String>,
    #[serde(with = "serde_wasm_bindgen::preserve")]
    bytes: Uint8Array,
    #[serde(with = "serde_wasm_bindgen::preserve")]
    numbers: Float64Array,
}

/// The messages of a batch that are not delivered yet.
#[derive(Default)]
struct Batch {
    topic: String,
    topic_id: Option<Arc<str>>,
    partition: i32,
    names: IntoIter<String>,
    bytes: Vec<u8>,
    numbers: IntoIter<f64>,
}

impl From<PackedBatch> for Batch {
    fn from(
        PackedBatch {
            topic,
            topic_id,
            partition,
            names,
            bytes,
            numbers,
        }: PackedBatch,
    ) -> Self {
        Self {
            topic,
            topic_id,
            partition,
            names: names.into_iter(),
            bytes: bytes.to_vec(),
            numbers: numbers.to_vec().into_iter(),
        }
    }
}

impl Batch {
    fn next_message(&mut self) -> Option<Message> {
        Some(Message {
            topic: self.topic.clone(),
            topic_id: self.topic_id.clone(),
            partition: self.partition,
            offset: self.numbers.next()? as i64,
            timestamp: self.numbers.next()? as i64,
            key: self.next_bytes()?,
            value: self.next_bytes()?,
            headers: (0..self.numbers.next()? as usize)
                .map(|_| Some((self.names.next()?, self.next_bytes()?)))
                .collect::<Option<_>>()?,
        })
    }

    fn next_bytes(&mut self) -> Option<Option<Bytes>> {
        let start = self.numbers.next()?;
        let length = self.numbers.next()? as usize;
        let range = start as usize..start as usize + length;
        // The bytes are copied. Otherwise each message that the app keeps would keep its whole
        // batch in memory.
        self.bytes
            .get(range)
            .map(|piece| (start >= 0.0).then(|| Bytes::copy_from_slice(piece)))
    }
}
