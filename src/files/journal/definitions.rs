//! What a migration must know of the journal's definitions.

use bytes::{Buf, Bytes};
use sha2::{Digest, Sha256};

const VHOST: u8 = 1;
const USER: u8 = 2;
const PERMISSION: u8 = 3;
const EXCHANGE: u8 = 5;
const QUEUE: u8 = 6;
const POSITION: u8 = 8;
const FORMAT: u8 = 9;
const PARAMETER: u8 = 10;
/// A journal with a newer `format` may refer to offsets in other places.
const FORMAT_VERSION: u8 = 3;
/// The copy of a definition is a position of queue 0, followed by the definition's key and value.
const COPY_PREFIX: [u8; 13] = [POSITION, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];
const POSITION_BYTES: usize = 25;

/// What holds messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum QueueKind {
    /// A queue, a destination of JMS or a durable subscription.
    Queue,
    /// Its messages are in its topic.
    Stream,
    /// An exchange with delayed or scheduled messages.
    Exchange,
}

/// A durable queue.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Queue {
    /// Its id in the journal.
    pub id: u64,
    /// Its virtual host.
    pub vhost: String,
    /// Its name.
    pub name: String,
    /// See `QueueKind`.
    pub kind: QueueKind,
    /// The topic of a stream, or `x-kafka-topic`.
    pub topic: Option<String>,
}

impl Queue {
    /// `None` for other definitions.
    pub(super) fn read(whole_key: &Bytes, mut value: Bytes) -> Option<Self> {
        let mut key = whole_key.clone();
        let kind = key.try_get_u8().ok().filter(|kind| matches!(*kind, EXCHANGE | QUEUE))?;
        let (vhost, name) = (text(&short(&mut key)?), text(&short(&mut key)?));
        // After the version and the id come the flags.
        let (version, id, _) = (value.try_get_u8().ok()?, value.try_get_u64().ok()?, value.try_get_u8());
        if kind == EXCHANGE {
            return (id != 0).then_some(Self { id, vhost, name, kind: QueueKind::Exchange, topic: None });
        }
        let arguments = long(&mut value)?;
        if text_in(arguments.clone(), "x-queue-type").is_some_and(|kind| kind == "stream") {
            let topic = Some(stream_topic(&vhost, &name, whole_key, version > 1));
            return Some(Self { id, vhost, name, kind: QueueKind::Stream, topic });
        }
        Some(Self { id, vhost, name, kind: QueueKind::Queue, topic: text_in(arguments, "x-kafka-topic") })
    }
}

/// True for the key of a definition, a copy or a position.
pub(super) fn is_definition(key: &[u8]) -> bool {
    matches!(key, [VHOST..=PARAMETER, ..])
}

/// The key and the value of the definition, if this is a copy.
pub(super) fn original(key: &Bytes, value: &Bytes) -> Option<(Bytes, Bytes)> {
    (key.starts_with(&COPY_PREFIX) && key.len() > COPY_PREFIX.len() && value.len() >= POSITION_BYTES)
        .then(|| (key.slice(COPY_PREFIX.len()..), value.slice(POSITION_BYTES..)))
}

/// True for a `format` that this build does not know.
pub(super) fn is_newer(key: &[u8], value: &[u8]) -> bool {
    key == [FORMAT] && value.first() > Some(&FORMAT_VERSION)
}

/// True for what a server puts into an empty journal: the format, `/`, and guest with the password guest and all permissions.
pub(super) fn is_default(key: &[u8], value: &[u8]) -> bool {
    match key {
        [FORMAT] => true,
        [VHOST, 1, b'/'] => value == b"\x01\0\0\0\x14Default virtual host\0\0\0\0\0",
        [PERMISSION, names @ ..] => {
            names == b"\x01/\x05guest" && value == b"\x01\0\0\0\x02.*\0\0\0\x02.*\0\0\0\x02.*"
        }
        [USER, name @ ..] if name == b"\x05guest" => {
            let hash = value.strip_prefix(b"\x01\0\0\0\0\x24");
            let hash = hash.and_then(|rest| rest.strip_suffix(b"\0\0\0\x01\0\0\0\x0dadministrator"));
            let parts = hash.and_then(|hash| hash.split_at_checked(4));
            parts.is_some_and(|(salt, hash)| *Sha256::digest([salt, b"guest"].concat()) == *hash)
        }
        _ => false,
    }
}

/// The virtual host and the name, if this is a shovel that begins to read a stream at a numbered offset.
pub(super) fn shovel_with_offset(key: &Bytes, value: &Bytes) -> Option<(String, String)> {
    let mut key = key.slice(key.starts_with(&[PARAMETER]).then_some(1)?..);
    let (vhost, component, name) = (short(&mut key)?, short(&mut key)?, short(&mut key)?);
    let mut value = value.slice(value.len().min(1)..);
    // The author and the queue come first.
    let mut table = short(&mut value).and(short(&mut value)).and(long(&mut value))?;
    for name in ["", "src-consumer-args"] {
        table = field(table, name).filter(|(letter, _)| *letter == b'F')?.1;
    }
    let (letter, _) = field(table, "x-stream-offset")?;
    (component == "shovel" && b"bBsuIilL".contains(&letter)).then(|| (text(&vhost), text(&name)))
}

/// As `topic_of` in `queues/calls/streams.rs`.
fn stream_topic(vhost: &str, name: &str, key: &[u8], is_separate: bool) -> String {
    let is_plain = (1..=249).contains(&name.len())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte))
        && !matches!(name, "." | "..")
        && !name.starts_with("__")
        && !name.starts_with("amq.");
    if vhost == "/" && is_plain && !is_separate {
        return name.to_owned();
    }
    let [vhost, name] = [vhost, name].map(|text| -> String {
        text.chars()
            .take(100)
            .map(|letter| if letter.is_ascii_alphanumeric() { letter } else { '-' })
            .collect()
    });
    format!("amq.stream.{vhost}.{name}.{:016x}", (&Sha256::digest(key)[..]).get_u64())
}

fn text_in(table: Bytes, name: &str) -> Option<String> {
    field(table, name).filter(|(letter, _)| *letter == b'S').map(|(_, value)| text(&value))
}

/// The type and the bytes of a field in a table of AMQP.
fn field(mut table: Bytes, wanted: &str) -> Option<(u8, Bytes)> {
    loop {
        let (name, letter) = (short(&mut table)?, table.try_get_u8().ok()?);
        let value = match letter {
            b'V' => Bytes::new(),
            b't' | b'b' | b'B' => take(&mut table, 1)?,
            b's' | b'u' => take(&mut table, 2)?,
            b'I' | b'i' | b'f' => take(&mut table, 4)?,
            b'D' => take(&mut table, 5)?,
            b'l' | b'L' | b'd' | b'T' => take(&mut table, 8)?,
            _ => long(&mut table)?,
        };
        if name == wanted {
            return Some((letter, value));
        }
    }
}

fn short(from: &mut Bytes) -> Option<Bytes> {
    let length = from.try_get_u8().ok()?;
    take(from, length.into())
}

fn long(from: &mut Bytes) -> Option<Bytes> {
    let length = from.try_get_u32().ok()?;
    take(from, length as usize)
}

fn take(from: &mut Bytes, length: usize) -> Option<Bytes> {
    (length <= from.len()).then(|| from.split_to(length))
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}
