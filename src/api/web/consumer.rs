//! A member of a consumer group, as a stream of messages.

use std::borrow::Cow;
use std::future::poll_fn;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll};
use std::time::Duration;
use std::vec::IntoIter;

use bytes::Bytes;
use futures_core::Stream;
use js_sys::{Float64Array, Uint8Array};
use serde::{Deserialize, Serialize};

use super::js::{self, Reader, Shared, Waiter};
use crate::error::{Error, ErrorKind};

/// A record that a [`Consumer`] has read.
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
    /// The headers, grouped by name. Those with the same name keep their order.
    pub headers: Vec<(String, Option<Bytes>)>,
}

impl Message {
    /// The value as UTF-8 text. Invalid bytes become U+FFFD, and a tombstone gives an empty text.
    pub fn text(&self) -> Cow<'_, str> {
        String::from_utf8_lossy(self.value.as_deref().unwrap_or_default())
    }

    /// The value of the last header with this name.
    pub fn header(&self, name: &str) -> Option<&[u8]> {
        self.headers.iter().rfind(|(other, _)| other == name)?.1.as_deref()
    }
}

/// The options of a [`Consumer`].
#[derive(Clone)]
#[must_use]
pub struct ConsumerBuilder {
    shared: Rc<Shared>,
    options: Options,
    from_beginning: bool,
}
js::opaque_debug!(ConsumerBuilder);

#[derive(Clone, Serialize)]
#[serde(rename_all = "camelCase")]
struct Options {
    group_id: String,
    max_poll_interval: Option<f64>,
}

impl ConsumerBuilder {
    pub(super) fn new(shared: Rc<Shared>, group_id: String) -> Self {
        Self { shared, options: Options { group_id, max_poll_interval: None }, from_beginning: false }
    }

    /// Reads a partition from its first record if the group has committed no offset for it. By default, the consumer then
    /// gets only the records that are sent after [`subscribe`](Self::subscribe).
    pub fn from_beginning(self) -> Self {
        Self { from_beginning: true, ..self }
    }

    /// Sets how long you may work on one message before the group gives your partitions to other members. The default is
    /// one minute, and the maximum is a day.
    pub fn max_poll_interval(mut self, interval: Duration) -> Self {
        self.options.max_poll_interval = Some(interval.as_millis() as f64);
        self
    }

    /// Joins the group, and waits until partitions are assigned. Topics that do not exist are created.
    pub async fn subscribe(
        self,
        topics: impl IntoIterator<Item = impl AsRef<str>>,
    ) -> Result<Consumer, Error> {
        let Self { shared, options, from_beginning } = self;
        shared.check_open()?;
        let topics: Vec<String> = topics.into_iter().map(|topic| topic.as_ref().to_owned()).collect();
        let waiter = Waiter::default();
        let reader = shared.clients.reader(js::to_js(&options)?, waiter.callback());
        let reader = reader.map_err(|thrown| shared.error(&thrown))?;
        let consumer = Consumer { shared, reader, waiter, batch: Batch::default() };
        consumer.shared.wait(consumer.reader.subscribe(js::to_js(&topics)?, from_beginning)).await?;
        Ok(consumer)
    }
}

/// A member of a consumer group, and a `futures::Stream` of its messages. Dropping it leaves the group.
///
/// Nothing is committed automatically. After a reload or a rebalance, the group reads again what you have not committed. A
/// rebalance waits until you have committed the current message or asked for the next one.
pub struct Consumer {
    shared: Rc<Shared>,
    reader: Reader,
    waiter: Waiter,
    batch: Batch,
}
js::opaque_debug!(Consumer);

impl Consumer {
    /// Waits for the next message. Dropping the future loses no message.
    ///
    /// If the consumer cannot go on, for example because the cluster is closed, this returns that error once, and then `None`.
    pub async fn next(&mut self) -> Option<Result<Message, Error>> {
        poll_fn(|context| Pin::new(&mut *self).poll_next(context)).await
    }

    /// Marks this message, and all earlier ones of its partition, as processed by the group. As in Kafka, the last commit
    /// counts, so committing an older message moves the group back.
    pub async fn commit(&self, message: &Message) -> Result<(), Error> {
        let committed = self.reader.commit(&message.topic, message.partition, message.offset as f64);
        self.shared.wait(committed).await.map(drop)
    }

    /// The topics and partitions that this member reads, sorted. The list is empty during a rebalance.
    pub fn assignment(&self) -> Vec<(String, i32)> {
        let mut partitions: Vec<_> = js::from_js(self.reader.assignment()).unwrap_or_default();
        partitions.sort_unstable();
        partitions
    }

    /// Leaves the group, and waits until the coordinator knows.
    pub async fn close(self) -> Result<(), Error> {
        self.shared.wait(self.reader.close()).await.map(drop)
    }

    fn take(&mut self) -> Result<Option<Message>, Error> {
        match self.reader.take().map_err(|thrown| self.shared.error(&thrown))? {
            ..0 => return Ok(None),
            0 => self.batch = js::from_js::<PackedBatch>(self.reader.batch())?.into(),
            _ => {}
        }
        self.batch
            .message()
            .map(Some)
            .ok_or_else(|| Error::new(ErrorKind::Other, "a fetched batch is incomplete"))
    }
}

impl Stream for Consumer {
    type Item = Result<Message, Error>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let next = self.take().transpose();
        if next.is_some() || self.reader.has_ended() {
            return Poll::Ready(next);
        }
        self.waiter.register(context);
        Poll::Pending
    }
}

impl Drop for Consumer {
    fn drop(&mut self) {
        js::detach(self.reader.close());
    }
}

/// What `batch` in clients.js returns.
#[derive(Deserialize)]
struct PackedBatch {
    topic: String,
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
    partition: i32,
    names: IntoIter<String>,
    bytes: Bytes,
    numbers: IntoIter<f64>,
}

impl From<PackedBatch> for Batch {
    fn from(PackedBatch { topic, partition, names, bytes, numbers }: PackedBatch) -> Self {
        Self {
            topic,
            partition,
            names: names.into_iter(),
            bytes: bytes.to_vec().into(),
            numbers: numbers.to_vec().into_iter(),
        }
    }
}

impl Batch {
    fn message(&mut self) -> Option<Message> {
        Some(Message {
            topic: self.topic.clone(),
            partition: self.partition,
            offset: self.numbers.next()? as i64,
            timestamp: self.numbers.next()? as i64,
            key: self.piece()?,
            value: self.piece()?,
            headers: (0..self.numbers.next()? as usize)
                .map(|_| Some((self.names.next()?, self.piece()?)))
                .collect::<Option<_>>()?,
        })
    }

    fn piece(&mut self) -> Option<Option<Bytes>> {
        let (start, length) = (self.numbers.next()?, self.numbers.next()? as usize);
        let range = start as usize..start as usize + length;
        (range.end <= self.bytes.len()).then(|| (start >= 0.0).then(|| self.bytes.slice(range)))
    }
}
