//! The messages with which the server reports on the topics `ActiveMQ.Advisory.…`.

use tabmq_queues::jms::{ADVISORIES, Address, AddressKind, Notice};
use tabmq_queues::{Message, Queues, SessionId, Table, Value};

use crate::JmsMessage;

/// What an advisory is about. OpenWire sends it as the message's structure.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Advice {
    /// The destination that was created or deleted, or that the consumer reads.
    pub destination: Address,
    /// The number of a consumer that has begun or ended.
    pub consumer: Option<i64>,
    /// False if the destination was deleted, or the consumer has ended.
    pub is_added: bool,
}

impl Advice {
    pub(crate) const HEADER: &str = "x-jms-advice";

    pub(crate) fn into_value(self) -> Value {
        let consumer = self.consumer.map_or(Value::Void, Value::I64);
        Value::Array(vec![
            Value::text(self.destination.to_string()),
            consumer,
            Value::Bool(self.is_added),
        ])
    }

    pub(crate) fn of(message: &Message) -> Option<Self> {
        let Value::Array(values) = message.properties.headers.as_ref()?.get(Self::HEADER)? else {
            return None;
        };
        let [destination, consumer, is_added] = &values[..] else {
            return None;
        };
        Some(Self {
            destination: Address::parse(destination.as_str()?, AddressKind::Queue),
            consumer: consumer.as_integer(),
            is_added: *is_added == Value::Bool(true),
        })
    }
}

/// An advisory, and its topic.
pub(crate) struct Advisory {
    pub topic: Address,
    advice: Option<Advice>,
    properties: Table,
}

impl Advisory {
    pub(crate) fn of_destination(destination: &Address, is_added: bool) -> Self {
        let advice = Advice {
            destination: destination.clone(),
            consumer: None,
            is_added,
        };
        Self {
            topic: topic(kind_name(destination)),
            advice: Some(advice),
            properties: Table::default(),
        }
    }

    /// `count`: the consumers of the destination now.
    pub(crate) fn of_consumer(
        destination: &Address,
        consumer: SessionId,
        is_added: bool,
        count: u32,
    ) -> Self {
        let consumer = Some((consumer.connection.0 << 32 | u64::from(consumer.number)) as i64);
        Self {
            topic: topic_about("Consumer", destination),
            advice: Some(Advice {
                destination: destination.clone(),
                consumer,
                is_added,
            }),
            properties: Table::from_iter([("consumerCount", Value::I32(count as i32))]),
        }
    }

    pub(crate) fn of_notice(notice: &Notice) -> Self {
        let (what, destination, id) = match notice {
            Notice::Added(destination) => return Self::of_destination(destination, true),
            Notice::Removed(destination) => return Self::of_destination(destination, false),
            Notice::Expired(destination, id) => ("Expired", destination, id),
            Notice::DeadLettered(destination, id) => ("MessageDLQd", destination, id),
        };
        // The misspelled names are ActiveMQ's.
        let id = id.clone().map(|id| ("orignalMessageId", Value::Text(id)));
        let properties = id
            .into_iter()
            .chain([("orignalDestination", Value::text(destination.to_string()))]);
        Self {
            topic: topic_about(what, destination),
            advice: None,
            properties: properties.collect(),
        }
    }

    /// Sends it to all subscriptions of its topic, or only to the one with this queue.
    pub(crate) fn send(self, queues: &mut Queues, only: Option<&str>) {
        let Self {
            topic,
            advice,
            properties,
        } = self;
        let message = JmsMessage {
            kind: Some("Advisory".into()),
            advice,
            properties,
            ..JmsMessage::default()
        };
        if let (Ok(()), Ok(message)) = (topic.check(), message.into_message()) {
            queues.advise(&topic, message, only);
        }
    }
}

fn kind_name(destination: &Address) -> &'static str {
    ["Queue", "Topic", "TempQueue", "TempTopic"][destination.kind as usize]
}

fn topic(rest: &str) -> Address {
    Address {
        kind: AddressKind::Topic,
        name: format!("{ADVISORIES}.{rest}").into(),
    }
}

fn topic_about(what: &str, destination: &Address) -> Address {
    let kind = if destination.kind.is_queue() {
        "Queue"
    } else {
        "Topic"
    };
    topic(&format!("{what}.{kind}.{}", destination.name))
}
