//! Every setting that the queue server accepts, with its effect or its warning. A setting that is
//! not listed warns as unknown.
//!
//! docs/reference/settings.md shows this table. `UPDATE_DOCS=1 cargo test -p tabmq-queues --lib
//! audit` writes it there.

use Place::*;

/// Where a client gives a setting.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Place {
    /// A queue argument, or without `x-` a policy key.
    Queue,
    /// An exchange argument or policy key.
    Exchange,
    /// A binding's arguments.
    Binding,
    /// An argument or a flag of basic.consume.
    Consumer,
    /// A section of a definitions file, or a field of an item.
    Definitions,
    /// A header of STOMP's CONNECT.
    Connect,
    /// A header of STOMP's SEND.
    Publish,
    /// A header of STOMP's SUBSCRIBE or UNSUBSCRIBE.
    Subscribe,
    /// A header of STOMP's NACK.
    Nack,
    /// A part of a STOMP destination.
    Destination,
    /// A header of SUBSCRIBE in RabbitMQ's dialect of STOMP. The STOMP places above belong to
    /// ActiveMQ's dialect.
    RabbitMqSubscribe,
    /// An option of an OpenWire consumer.
    OpenWire,
}

/// Settings that share an effect and a warning.
pub(crate) struct Row {
    place: Place,
    /// The settings' names, separated by spaces.
    names: &'static str,
    /// Without an effect, every use warns. Otherwise, the code that reads the setting decides when
    /// to warn.
    pub effect: Option<&'static str>,
    pub warning: Option<&'static str>,
}

const fn works(place: Place, names: &'static str, effect: &'static str) -> Row {
    Row {
        place,
        names,
        effect: Some(effect),
        warning: None,
    }
}

const fn ignored(place: Place, names: &'static str, warning: &'static str) -> Row {
    Row {
        place,
        names,
        effect: None,
        warning: Some(warning),
    }
}

impl Row {
    /// Adds the warning for the cases in which a working setting has no effect.
    const fn unless(self, warning: &'static str) -> Self {
        Self {
            warning: Some(warning),
            ..self
        }
    }

    pub(crate) fn find(place: Place, name: &str) -> Option<&'static Self> {
        SETTINGS
            .iter()
            .find(|row| row.place == place && row.names.split(' ').any(|listed| listed == name))
    }
}

const RETENTION: &str =
    "A stream sets it only when it creates its topic. Change the topic's configs instead.";
const BOOLEAN: &str = "It must be `true` or `false`.";
const DIALECT: &str =
    "It needs RabbitMQ's dialect: set `stompDialect: 'rabbitmq'` or `--stomp-dialect rabbitmq`.";

#[rustfmt::skip]
const SETTINGS: &[Row] = &[
    works(Queue, "x-queue-type", "Chooses `classic`, `quorum` or `stream`."),
    works(Queue, "x-expires expires", "Deletes the queue after it was unused for this many ms."),
    works(Queue, "x-message-ttl message-ttl", "Expires messages after this many ms."),
    works(Queue, "x-max-length max-length", "Limits the number of ready messages."),
    works(Queue, "x-max-length-bytes max-length-bytes", "Limits the bytes of ready messages, or sets a stream's `retention.bytes`.").unless(RETENTION),
    works(Queue, "x-overflow overflow", "Chooses what a full queue does.")
        .unless("A quorum queue has no `reject-publish-dlx`, and uses `drop-head` instead."),
    works(Queue, "x-dead-letter-exchange dead-letter-exchange", "Names the exchange for dead letters."),
    works(Queue, "x-dead-letter-routing-key dead-letter-routing-key", "Replaces a dead letter's routing key.").unless("It needs a dead-letter exchange."),
    works(Queue, "x-dead-letter-strategy dead-letter-strategy", "Chooses `at-most-once` or `at-least-once`.")
        .unless("`at-least-once` needs a dead-letter exchange and the overflow `reject-publish`."),
    works(Queue, "x-delivery-limit delivery-limit", "Limits the redeliveries of a message.").unless("It must be an integer."),
    works(Queue, "x-consumer-timeout consumer-timeout", "Limits the wait for an ack, in ms, except in AMQP 1.0.").unless("It must be an integer of at least 0."),
    works(Queue, "x-max-priority", "Enables message priorities."),
    works(Queue, "x-single-active-consumer", "Delivers only to the oldest consumer."),
    works(Queue, "x-max-age max-age", "Sets a stream's `retention.ms`.").unless(RETENTION),
    works(Queue, "x-stream-max-segment-size-bytes stream-max-segment-size-bytes", "Sets a stream's `segment.bytes`.")
        .unless("A stream sets it only when it creates its topic, and keeps it between 1 MiB and 2 GiB."),
    works(Queue, "x-kafka-topic", "Fills the queue from a topic."),
    works(Queue, "x-jms-selector", "Admits only messages that match a JMS selector.").unless("It must be a string."),
    works(Queue, "x-jms-no-local x-jms-topics x-jms-client-id x-jms-subscription", "Describe a JMS subscription. The server sets them."),
    ignored(Queue, "x-queue-mode queue-mode x-queue-version queue-version x-max-in-memory-length max-in-memory-length x-max-in-memory-bytes max-in-memory-bytes",
        "All queues share one journal and one message cache."),
    ignored(Queue, "x-quorum-initial-group-size x-quorum-target-group-size target-group-size x-initial-cluster-size initial-cluster-size",
        "The journal and the streams have up to three replicas."),
    ignored(Queue, "x-queue-leader-locator queue-leader-locator x-queue-master-locator queue-master-locator", "One server runs all queues."),
    ignored(Queue, "ha-mode ha-params ha-sync-mode ha-sync-batch-size ha-promote-on-shutdown ha-promote-on-failure",
        "The journal replicates all durable queues. RabbitMQ 4.2 refuses this key."),
    ignored(Queue, "x-stream-filter-size-bytes stream-filter-size-bytes", "Stream filters are exact, and use no Bloom filter."),
    ignored(Queue, "federation-upstream federation-upstream-set", "tabmq has no federation."),

    works(Exchange, "alternate-exchange", "Names the exchange for messages that match no binding. It is also a policy key."),
    works(Exchange, "x-delayed-type", "Chooses how a delayed exchange routes.").unless("It needs the exchange type `x-delayed-message`."),
    works(Exchange, "hash-header hash-property", "Choose what is hashed instead of the routing key.").unless("It needs the exchange type `x-consistent-hash`."),
    works(Exchange, "x-recent-history-length", "Limits the number of messages that are kept.").unless("It needs the exchange type `x-recent-history`."),
    works(Binding, "arguments", "Match headers, as `x-match` or a JMS selector says.")
        .unless("Only the exchange types `headers` and `x-jms-topic` read a binding's arguments."),

    works(Consumer, "x-priority", "Serves consumers with a higher value first.").unless("The single active consumer is always the oldest."),
    works(Consumer, "x-stream-offset", "Chooses where to start in a stream."),
    works(Consumer, "x-stream-filter", "Delivers only messages whose header `x-stream-filter-value` has one of these values.")
        .unless("It must be a string or an array of strings."),
    works(Consumer, "x-stream-match-unfiltered", "Also delivers messages without that header.").unless("It must be a boolean."),
    works(Consumer, "exclusive", "Refuses other consumers.").unless("Only classic queues have exclusive consumers."),
    ignored(Consumer, "no-local", "As in RabbitMQ, a connection also receives its own messages."),

    works(Definitions, "users vhosts permissions topic_permissions global_parameters policies exchanges queues bindings parameters", "Are imported."),
    ignored(Definitions, "limits", "tabmq has no limits for users and virtual hosts."),

    works(Connect, "accept-version heart-beat client-id", "Set the version, the heartbeats and the JMS client id."),
    works(Connect, "login passcode", "Log in to a port that has users.")
        .unless("A port without users checks neither the password nor the permissions of a user from the definitions."),
    works(Connect, "host", "May be any host name.").unless("It chooses a virtual host only with `stompDialect: 'rabbitmq'` or `--stomp-dialect rabbitmq`."),
    works(Publish, "destination transaction expires priority timestamp type correlation-id reply-to amq-msg-type", "Work as in ActiveMQ."),
    works(Publish, "persistent", "Stores the message in the journal.").unless("It must be `true` or `false`, in lower case."),
    ignored(Publish, "transformation", "tabmq does not convert message bodies."),
    ignored(Publish, "JMSXUserID", "A client can't set it."),
    works(Subscribe, "destination id selector activemq.prefetchSize activemq.priority activemq.subscriptionName", "Work as in ActiveMQ."),
    works(Subscribe, "browser activemq.exclusive activemq.noLocal", "Work as in ActiveMQ.").unless(BOOLEAN),
    works(Subscribe, "ack", "Chooses how messages are acknowledged.").unless("A value other than `client` or `client-individual` means `auto`."),
    ignored(Subscribe, "transformation activemq.retroactive activemq.maximumPendingMessageLimit activemq.dispatchAsync", "tabmq does not implement it."),
    ignored(Subscribe, "prefetch-count durable auto-delete x-queue-name", DIALECT),
    ignored(Nack, "requeue", DIALECT),
    ignored(Destination, "/exchange/ /amq/queue/ /reply-queue/", DIALECT),
    works(Destination, "consumer.prefetchSize consumer.priority consumer.selector", "Work like the headers of SUBSCRIBE."),
    works(Destination, "consumer.exclusive consumer.noLocal", "Work like the headers of SUBSCRIBE.").unless(BOOLEAN),
    ignored(Destination, "consumer.retroactive consumer.maximumPendingMessageLimit consumer.dispatchAsync", "tabmq does not implement it."),

    works(RabbitMqSubscribe, "destination id ack prefetch-count x-priority x-stream-filter", "Work as in RabbitMQ."),
    works(RabbitMqSubscribe, "x-stream-match-unfiltered", "Also delivers messages without a filter value.").unless(BOOLEAN),
    works(RabbitMqSubscribe, "x-stream-offset", "Chooses where to start in a stream.")
        .unless("It must be `first`, `last`, `next`, `offset=N` or `timestamp=SECONDS`."),
    works(RabbitMqSubscribe, "x-queue-name", "Names the subscription's queue.").unless("It applies only to `/topic` and `/exchange`."),
    works(RabbitMqSubscribe, "durable persistent auto-delete exclusive x-queue-type x-expires x-message-ttl x-max-length x-max-length-bytes x-max-priority \
        x-dead-letter-exchange x-dead-letter-routing-key x-max-age x-stream-max-segment-size-bytes x-stream-filter-size-bytes", "Describe the queue to declare.")
        .unless("`/amq/queue` and `/reply-queue` declare no queue."),
    ignored(RabbitMqSubscribe, "x-overflow x-delivery-limit x-dead-letter-strategy x-consumer-timeout x-single-active-consumer",
        "As in RabbitMQ, STOMP can't set this argument. Declare the queue in the definitions, and use `/amq/queue`."),
    ignored(RabbitMqSubscribe, "selector browser activemq.prefetchSize activemq.subscriptionName activemq.exclusive activemq.noLocal activemq.priority",
        "It belongs to ActiveMQ's dialect, which is the default of `stompDialect` and `--stomp-dialect`."),

    ignored(OpenWire, "retroactive maximumPendingMessageLimit", "tabmq does not implement it."),
];

#[cfg(test)]
mod tests {
    use super::*;
    use crate::arguments::{OF_CONSUMERS, OF_QUEUES};

    const HEAD: &str = "| where | setting | effect | warning |\n| --- | --- | --- | --- |\n";

    /// The title of the section that lists a place, and the place's name there.
    fn listed(place: Place) -> (&'static str, &'static str) {
        match place {
            Queue => ("AMQP", "queue"),
            Exchange => ("AMQP", "exchange"),
            Binding => ("AMQP", "binding"),
            Consumer => ("AMQP", "consumer"),
            Definitions => ("Definitions", "definitions"),
            Connect => ("STOMP", "ActiveMQ: CONNECT"),
            Publish => ("STOMP", "ActiveMQ: SEND"),
            Subscribe => ("STOMP", "ActiveMQ: SUBSCRIBE"),
            Nack => ("STOMP", "ActiveMQ: NACK"),
            Destination => ("STOMP", "ActiveMQ: destination"),
            RabbitMqSubscribe => ("STOMP", "RabbitMQ: SUBSCRIBE"),
            OpenWire => ("OpenWire", "OpenWire consumer"),
        }
    }

    fn line(row: &Row) -> String {
        let place = listed(row.place).1;
        let names = row.names.replace(' ', "`, `");
        let warning = row.warning.map_or(String::new(), |text| format!("{text} "));
        format!(
            "| {place} | `{names}` | {} | {warning}|\n",
            row.effect.unwrap_or("None.")
        )
    }

    #[test]
    fn the_docs_have_the_table() {
        for title in ["AMQP", "Definitions", "STOMP", "OpenWire"] {
            let path = format!(
                "{}/../../../docs/reference/settings.md",
                env!("CARGO_MANIFEST_DIR")
            );
            let text = std::fs::read_to_string(&path).unwrap();
            let section = text.find(&format!("\n## {title}\n")).unwrap();
            let (before, rest) =
                text.split_at(section + text[section..].find(HEAD).unwrap() + HEAD.len());
            let shown: String = rest
                .split_inclusive('\n')
                .take_while(|line| line.starts_with('|'))
                .collect();
            let rows: String = SETTINGS
                .iter()
                .filter(|row| listed(row.place).0 == title)
                .map(line)
                .collect();
            if std::env::var_os("UPDATE_DOCS").is_some() {
                std::fs::write(path, [before, &rows, &rest[shown.len()..]].concat()).unwrap();
            } else {
                assert_eq!(shown, rows, "run this test with UPDATE_DOCS=1");
            }
        }
    }

    #[test]
    fn every_argument_that_is_validated_is_in_the_table() {
        for (place, rows) in [(Queue, OF_QUEUES), (Consumer, OF_CONSUMERS)] {
            rows.iter()
                .for_each(|(name, ..)| assert!(Row::find(place, name).is_some(), "{name}"));
        }
    }
}
