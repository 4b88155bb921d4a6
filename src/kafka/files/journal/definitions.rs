//! What a migration must know of the journal's definitions.

use bytes::{Buf, Bytes};
use sha2::Sha256;
use tabmq_journal::codec::{read_long, read_table};
use tabmq_journal::record::{
    self, EXCHANGE, FORMAT, PARAMETER, PERMISSION, QUEUE, TOPIC_PERMISSION, USER, VHOST,
};
use tabmq_journal::{Value, streams};

/// The kinds of definitions that hold messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum QueueKind {
    /// A queue, a destination of JMS or a durable subscription.
    Queue,
    /// A stream, whose messages are in its topic.
    Stream,
    /// An exchange with delayed or scheduled messages.
    Exchange,
}

/// A durable queue.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Queue {
    /// Its id in the journal.
    pub id: u64,
    /// Its virtual host.
    pub vhost: String,
    /// Its name.
    pub name: String,
    /// The kind of definition: a queue, a stream or an exchange.
    pub kind: QueueKind,
    /// The topic of a stream, or `x-kafka-topic`.
    pub topic: Option<String>,
}

impl Queue {
    /// Reads a definition. Returns `None` if it holds no messages.
    pub(super) fn read(mut key: Bytes, mut value: Bytes) -> Option<Self> {
        let kind = key
            .try_get_u8()
            .ok()
            .filter(|kind| matches!(*kind, EXCHANGE | QUEUE))?;
        let is_separate = value.try_get_u8().ok()? >= record::SEPARATE_STREAM_VERSION;
        let (vhost, name, id, _) = record::read_head(&mut key, &mut value).ok()?;

        let queue = |kind, topic: Option<&str>| Self {
            id,
            vhost: (*vhost).into(),
            name: (*name).into(),
            kind,
            topic: topic.map(str::to_owned),
        };
        if kind == EXCHANGE {
            return (id != 0).then(|| queue(QueueKind::Exchange, None));
        }

        let arguments = read_table(&mut value).ok()?;
        let text = |name| arguments.get(name).and_then(Value::as_str);
        Some(match text("x-queue-type") {
            Some("stream") => queue(
                QueueKind::Stream,
                Some(&streams::topic_of(&vhost, &name, is_separate)),
            ),
            _ => queue(QueueKind::Queue, text("x-kafka-topic")),
        })
    }
}

/// True for the key of a definition, a copy or a position.
pub(super) fn is_definition(key: &[u8]) -> bool {
    matches!(key, [VHOST..=TOPIC_PERMISSION, ..])
}

/// True for a `format` that this build does not know. Such a journal may refer to offsets in other
/// places.
pub(super) fn is_newer(key: &[u8], value: &[u8]) -> bool {
    key == [FORMAT] && value.first() > Some(&record::TOPIC_PERMISSIONS_FORMAT_VERSION)
}

/// True for what a server puts into an empty journal: the format, `/`, and guest with the password
/// guest and all permissions.
pub(super) fn is_default(key: &[u8], value: &Bytes) -> bool {
    let is = |kind, names: &[&str], default: Vec<u8>| {
        key == record::key(kind, names) && *value == default
    };
    // A user's salt follows the version and the hashing.
    let stored = read_long(&mut value.slice(value.len().min(2)..)).unwrap_or_default();
    let hash = record::password_hash::<Sha256>(stored.get(..4).unwrap_or_default(), b"guest");
    key == [FORMAT]
        || is(
            VHOST,
            &["/"],
            record::vhost("Default virtual host", &[], None),
        )
        || is(PERMISSION, &["/", "guest"], record::permission(&[".*"; 3]))
        || is(
            USER,
            &["guest"],
            record::user(false, &hash, &["administrator".into()]),
        )
}

/// The virtual host and the name, if this is a shovel that begins to read a stream at a numbered
/// offset.
pub(super) fn shovel_with_offset(mut key: Bytes, mut value: Bytes) -> Option<(String, String)> {
    let (Ok(PARAMETER), Ok(_version)) = (key.try_get_u8(), value.try_get_u8()) else {
        return None;
    };
    let ([vhost, component, name], _, value) = record::read_parameter(&mut key, &mut value).ok()?;
    let Value::Table(shovel) = value else {
        return None;
    };
    let Value::Table(arguments) = shovel.get("src-consumer-args")? else {
        return None;
    };
    arguments.get("x-stream-offset")?.as_integer()?;
    (&*component == "shovel").then(|| ((*vhost).into(), (*name).into()))
}
