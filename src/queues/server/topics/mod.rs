//! Serves the queues' `TopicRequest`s: streams, and queues that take their work from a topic. It
//! has connections of its own, so that no topic delays the journal.

mod catalog;
mod changes;
mod convert;
mod reader;
mod readers;
mod settings;

use std::convert::Infallible;

use tabmq_base::config::InternalTopic;
use tabmq_base::time::{Instant, Skew, earliest};
use tabmq_client::net::Net;
use tabmq_client::{ClientInput, ClientOptions};
use tabmq_protocol::ApiKey;
use tabmq_queues::{Queues, ReaderId, TopicRequest};

use crate::JOURNAL_TOPIC;
use crate::brokers::{Brokers, Owner};
use crate::creation::Creation;
use catalog::Catalog;
use changes::{Change, Changes};
pub(crate) use convert::to_message;
pub(crate) use reader::ReaderProgress;
pub(crate) use readers::LogStart;
use readers::Readers;
use settings::stream_settings;

/// The Kafka client that backs streams and `x-kafka-topic`.
#[derive(Debug, Clone)]
pub(crate) struct Topics {
    net: Net,
    catalog: Catalog,
    changes: Changes,
    readers: Readers,
}

impl Topics {
    /// Creates the client, which connects in its first `advance`.
    pub(crate) fn new(client: ClientOptions, seed: u64) -> Self {
        let mut net = Net::new(
            client.client_id.clone(),
            client.bootstrap.clone(),
            client.request_timeout,
        );
        net.forbid_creation();
        Self {
            net,
            catalog: Catalog::default(),
            changes: Changes::new(client, seed),
            readers: Readers::default(),
        }
    }

    /// An input for a connection of `Owner::Topics`.
    pub(crate) fn take(&mut self, now: Instant, input: ClientInput<Infallible>) {
        self.net.take(now, input);
    }

    /// An input for a connection of `Owner::Producer`.
    pub(crate) fn take_for_producer(
        &mut self,
        now: Instant,
        input: ClientInput<tabmq_client::ProducerCall>,
    ) {
        self.changes.take(now, input);
    }

    /// Sets the clock skew for the timestamps of the streams' records.
    pub(crate) fn set_skew(&mut self, skew: Skew) {
        self.changes.set_skew(skew);
    }

    /// Takes the requests of the queues. True if there were any.
    pub(crate) fn serve(&mut self, now: Instant, queues: &mut Queues) -> bool {
        let mut has_served = false;
        while let Some(request) = queues.pop_topic_request() {
            has_served = true;
            self.request(now, request, queues);
        }
        has_served
    }

    fn request(&mut self, now: Instant, request: TopicRequest, queues: &mut Queues) {
        match request {
            TopicRequest::Create { id, topic, .. }
            | TopicRequest::Delete { id, topic }
            | TopicRequest::Append { id, topic, .. }
            | TopicRequest::Open {
                reader: ReaderId(id),
                topic,
                ..
            } if *topic == *JOURNAL_TOPIC || InternalTopic::named(&topic).is_some() => {
                queues.topic_done(id, Err(format!("the topic '{topic}' is internal")));
            }
            TopicRequest::Create { id, topic, configs } => {
                let creation = Creation::new(&topic, stream_settings(configs));
                self.changes.push(now, id, topic, Change::Create(creation));
            }
            TopicRequest::Delete { id, topic } => self.changes.push(now, id, topic, Change::Delete),
            TopicRequest::Append { id, topic, message } => {
                self.changes.push(now, id, topic, Change::Append(message))
            }
            TopicRequest::Open {
                reader,
                topic,
                from,
            } => {
                self.readers.open(now, reader, (*topic).into(), from);
            }
            TopicRequest::List { id } => self.catalog.finish_after_round(now, id, false),
            TopicRequest::Credit { reader, records } => {
                self.readers.credit(now, reader, records, queues)
            }
            TopicRequest::Close(reader) => self.readers.close(&mut self.net, reader, queues),
        }
    }

    /// Takes the brokers' responses, and sends what is due.
    pub(crate) fn advance(&mut self, now: Instant, queues: &mut Queues, brokers: &mut Brokers) {
        let Self {
            net,
            catalog,
            changes,
            readers,
        } = self;
        net.tick(now);
        loop {
            while let Some((tag, answer)) = net.pop_result(now) {
                match tag.api {
                    _ if catalog.has_sent(tag) => catalog.handle_response(now, net, tag, answer),
                    ApiKey::Fetch | ApiKey::ListOffsets => {
                        readers.handle_response(now, net, tag, answer, queues)
                    }
                    _ => {
                        changes.handle_response(now, net, (tag, answer), catalog, queues);
                        readers.wake(now);
                    }
                }
            }
            changes.produce(now, queues, |output| brokers.push(Owner::Producer, output));
            changes.advance(now, net);
            catalog.advance(now, net, queues);
            readers.advance(now, net, queues, |topic| changes.is_busy(topic));
            if !net.has_results() {
                break;
            }
        }
        std::iter::from_fn(|| net.pop_output())
            .for_each(|output| brokers.push(Owner::Topics, output));
    }

    /// Lets the readers drop what they have fetched below these offsets.
    pub(crate) fn skip_to(&mut self, now: Instant, starts: &[LogStart]) {
        self.readers.skip_to(now, starts);
    }

    /// The next warning about a topic.
    pub(crate) fn pop_warning(&mut self) -> Option<String> {
        self.changes
            .warnings
            .pop()
            .or_else(|| self.readers.warnings.pop())
    }

    /// How far each reader is.
    pub(crate) fn progress(&self) -> Vec<ReaderProgress<'_>> {
        self.readers.progress()
    }

    /// True if no append is under way.
    pub(crate) fn is_idle(&self) -> bool {
        self.changes.appends() == 0
    }

    /// When `advance` is due.
    pub(crate) fn deadline(&self, now: Instant) -> Option<Instant> {
        let parts = [
            self.catalog.deadline(now),
            self.changes.deadline(now),
            self.readers.deadline(),
        ];
        parts.into_iter().fold(self.net.next_deadline(), earliest)
    }
}
