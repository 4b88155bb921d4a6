//! A member of a consumer group, as a stream of messages.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use futures_core::Stream;
use js_sys::Promise;
use serde::Serialize;
use wasm_bindgen::JsValue;

use super::js::{self, Reader, Shared};
use super::messages::{Client, Message, Messages};
use crate::error::{Error, ErrorKind};

/// The options of a [`Consumer`].
#[derive(Clone)]
#[must_use]
pub struct ConsumerBuilder {
    shared: Arc<Shared>,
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
    pub(super) fn new(shared: Arc<Shared>, group_id: String) -> Self {
        Self {
            shared,
            options: Options {
                group_id,
                max_poll_interval: None,
            },
            from_beginning: false,
        }
    }

    /// Reads a partition from its first record if the group has committed no offset for it. By
    /// default, the consumer then gets only the records that are sent after
    /// [`subscribe`](Self::subscribe).
    pub fn from_beginning(self) -> Self {
        Self {
            from_beginning: true,
            ..self
        }
    }

    /// Sets how long you may work on one message before the group gives your partitions to other
    /// members. The default is one minute, and a time above a day counts as a day.
    pub fn max_poll_interval(mut self, interval: Duration) -> Self {
        self.options.max_poll_interval = Some(js::ms_up_to_a_day(interval));
        self
    }

    /// Joins the group, and waits until partitions are assigned. Topics that do not exist are
    /// created.
    pub async fn subscribe(
        self,
        topics: impl IntoIterator<Item = impl AsRef<str>>,
    ) -> Result<Consumer, Error> {
        let Self {
            shared,
            options,
            from_beginning,
        } = self;
        let topics: Vec<String> = topics
            .into_iter()
            .map(|topic| topic.as_ref().to_owned())
            .collect();
        let messages = Messages::new(shared, &options)?;
        let Client { shared, reader } = &*messages.client;
        shared
            .wait(reader.subscribe(js::to_js(&topics)?, from_beginning))
            .await?;
        Ok(Consumer { messages })
    }
}

/// A member of a consumer group, and a `futures::Stream` of its messages. Dropping it leaves the
/// group.
///
/// Nothing is committed automatically. After a reload or a rebalance, the group reads again what
/// you have not committed. A rebalance waits until you have committed the current message or asked
/// for the next one.
pub struct Consumer {
    messages: Messages,
}
js::opaque_debug!(Consumer);

impl Consumer {
    /// Waits for the next message. Dropping the future loses no message.
    ///
    /// If the consumer cannot go on, for example because the cluster is closed, this returns that
    /// error once, and then `None`.
    pub async fn next(&mut self) -> Option<Result<Message, Error>> {
        self.messages.next().await
    }

    /// Marks this message, and all earlier ones of its partition, as processed by the group. As in
    /// Kafka, the last commit counts, so committing an older message moves the group back.
    ///
    /// This fails if the consumer has lost the partition, for example while its tab was paused.
    /// Keep reading in that case: the consumer joins again, and the group delivers the message
    /// again. It also fails, and commits nothing, if the message's topic was deleted since, even if
    /// a new topic has its name.
    pub fn commit(&self, message: &Message) -> impl Future<Output = Result<(), Error>> + use<> {
        commit_with(Reader::commit, &self.messages.client, message)
    }

    /// Returns a handle that commits messages which you process concurrently. Call this before you
    /// read them.
    pub fn committer(&self) -> Committer {
        self.messages.client.reader.track();
        Committer {
            client: Arc::clone(&self.messages.client),
        }
    }

    /// Makes the next message of a partition come from this position. The group's offset moves only
    /// with your next commit, so a rebalance before that undoes the seek.
    ///
    /// This fails with [`ErrorKind::InvalidInput`] if the partition is not in the
    /// [`assignment`](Self::assignment).
    pub fn seek(&self, topic: &str, partition: i32, position: Position) -> Result<(), Error> {
        #[derive(Serialize)]
        struct Target<'a> {
            topic: &'a str,
            partition: i32,
            offset: String,
        }

        let Client { shared, reader } = &*self.messages.client;
        shared.check_open()?;
        let invalid = |message| Err(Error::new(ErrorKind::InvalidInput, message));
        if !self.assignment().contains(&(topic.to_owned(), partition)) {
            return invalid(format!(
                "cannot seek in {topic}-{partition}, which is not assigned to this consumer"
            ));
        }

        // These are Kafka's numbers for the two ends.
        let offset = match position {
            Position::Beginning => -2,
            Position::End => -1,
            Position::Offset(offset @ 0..) => offset,
            Position::Offset(offset) => {
                return invalid(format!("offset: must not be negative, but is {offset}"));
            }
        };
        let target = Target {
            topic,
            partition,
            offset: offset.to_string(),
        };
        reader
            .seek(js::to_js(&target)?)
            .map_err(|thrown| shared.error(&thrown))
    }

    /// The topics and partitions that this member reads, sorted. The list is empty during a
    /// rebalance.
    pub fn assignment(&self) -> Vec<(String, i32)> {
        let mut partitions: Vec<_> =
            js::from_js(self.messages.client.reader.assignment()).unwrap_or_default();
        partitions.sort_unstable();
        partitions
    }

    /// Leaves the group, and waits until the coordinator knows.
    pub async fn close(self) -> Result<(), Error> {
        let Client { shared, reader } = &*self.messages.client;
        shared.wait(reader.close()).await.map(drop)
    }
}

impl Stream for Consumer {
    type Item = Result<Message, Error>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        Pin::new(&mut self.messages).poll_next(context)
    }
}

/// Where [`Consumer::seek`] goes on in a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Position {
    /// At the first record that the partition still has.
    Beginning,
    /// After its last record. The consumer looks that offset up soon after the call.
    End,
    /// At the record with this offset, or at the next one. As in Kafka, an offset beyond the end is
    /// out of range, and the consumer goes on where a new group would begin.
    Offset(i64),
}

/// Commits a [`Consumer`]'s messages in any order. A dropped consumer stays in its group until
/// the messages that it has delivered are committed, or its committers are dropped too.
#[derive(Clone)]
pub struct Committer {
    client: Arc<Client>,
}
js::opaque_debug!(Committer);

impl Committer {
    /// Marks only this message as processed. The group's offset stops at the partition's first
    /// unmarked message, so call this for every message. It can fail like [`Consumer::commit`].
    pub fn commit(&self, message: &Message) -> impl Future<Output = Result<(), Error>> + use<> {
        commit_with(Reader::finish, &self.client, message)
    }
}

/// Where a message was read, for reader.js.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Place<'a> {
    topic: &'a str,
    topic_id: Option<&'a str>,
    partition: i32,
    offset: f64,
}

fn commit_with(
    method: fn(&Reader, JsValue) -> Promise,
    client: &Arc<Client>,
    message: &Message,
) -> impl Future<Output = Result<(), Error>> + use<> {
    let client = Arc::clone(client);
    let place = js::to_js(&Place {
        topic: &message.topic,
        topic_id: message.topic_id.as_deref(),
        partition: message.partition,
        offset: message.offset as f64,
    });
    async move {
        let committed = method(&client.reader, place?);
        client.shared.wait(committed).await.map(drop)
    }
}
