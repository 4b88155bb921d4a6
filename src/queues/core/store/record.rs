//! Converts between the queues' types and the journal's records, which `src/journal/record.rs`
//! describes.

use bytes::{Buf, BufMut, Bytes};
use tabmq_base::time::Instant;
pub(crate) use tabmq_journal::record::*;

use crate::access::Hashing;
use crate::codec::{
    DecodeError, read_long, read_properties, read_short, read_table, write_long, write_properties,
    write_short, write_table,
};
use crate::entry::{Entry, QueueId};
use crate::parameter::{Parameter, ParameterKey};
use crate::{
    Binding, DeathReason, Destination, ExchangeSpec, Message, MessageId, Name, Permission, Policy,
    QueueSpec, Table, TopicPermission, User, VhostSpec,
};

/// All versions are below this, so a value that begins with text is not taken for a newer version.
const VERSION_LIMIT: u8 = 32;
/// The size of the failure count with which an entry's amendments begin. Amendments are the changes
/// that AMQP 1.0 links have made to a message: this count, and a table of annotations.
pub(crate) const FAILURES_BYTES: usize = 4;

impl From<crate::Error> for LoadError {
    fn from(error: crate::Error) -> Self {
        Self(format!("a definition is not valid: {error}"))
    }
}

/// What a key names.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Key {
    Definition,
    Content(MessageId, u32),
    Entry(QueueId, MessageId),
}

impl Key {
    pub(crate) fn read(mut key: &[u8]) -> Result<Self, LoadError> {
        Ok(match key.try_get_u8()? {
            VHOST..=TOPIC_PERMISSION => Self::Definition,
            CONTENT => Self::Content(MessageId(read_id(&mut key)?), key.try_get_u32()?),
            ENTRY => Self::Entry(QueueId(read_id(&mut key)?), MessageId(read_id(&mut key)?)),
            kind => return Err(newer(format!("the kind {kind}"))),
        })
    }
}

/// True if neither this release of the queue server nor a newer one can have written the record.
pub(crate) fn is_foreign(key: &Bytes, value: Option<&Bytes>) -> bool {
    let is_valid = |value: Bytes| match Key::read(key) {
        Ok(Key::Definition) => Definition::is_valid(key.clone(), value),
        Ok(Key::Content(_, 0)) => read_content_length(&value)
            .is_ok_and(|length| pieces(length) > 1 || read_content(value.clone(), None).is_ok()),
        Ok(Key::Entry(_, id)) => read_entry(id, &value).is_ok_and(|(decoded, amendments)| {
            !amendments.is_empty() || encode_entry(&decoded).1 == value.len()
        }),
        _ => true,
    };

    let is_newer = |value: &Bytes| match value.first() {
        Some(VERSION_LIMIT..) => {
            (1..=newest_version(key)).any(|known| is_valid([&[known], &value[1..]].concat().into()))
        }
        version => version > Some(&newest_version(key)),
    };

    is_key(key.clone()) != Some(true)
        || value.is_some_and(|value| !is_valid(value.clone()) && !is_newer(value))
}

/// The newest version of the values with this key. All earlier ones are read too.
fn newest_version(key: &[u8]) -> u8 {
    match key.first() {
        Some(&POLICY) => OLD_RULES_POLICY_VERSION,
        Some(&QUEUE) => SEPARATE_STREAM_VERSION,
        Some(&BINDING) => RANKED_BINDING_VERSION,
        Some(&POSITION) => POSITION_VERSION,
        Some(&FORMAT) => TOPIC_PERMISSIONS_FORMAT_VERSION,
        Some(&ENTRY) => AMENDED_ENTRY_VERSION,
        _ => VERSION,
    }
}

/// `Some(true)` if the bytes are exactly one well-formed key.
fn is_key(mut key: Bytes) -> Option<bool> {
    // The key of a definition's backup copy wraps the key of the definition itself.
    if let Some(original) = original_key(&key) {
        return is_key(original);
    }
    Key::read(&key).ok()?;
    let kind = key.get_u8();

    let (names, rest) = match kind {
        VHOST | USER => (1, 0),
        PERMISSION..=QUEUE => (2, 0),
        BINDING | PARAMETER | TOPIC_PERMISSION => (3, 0),
        POSITION | CONTENT => read_id(&mut key).map(|_| (0, 4)).ok()?,
        ENTRY => (0, 16),
        _ => (0, 0),
    };

    for _ in 0..names {
        read_short(&mut key).ok()?;
    }
    if kind == BINDING {
        key.try_get_u8().ok()?;
        read_short(&mut key)
            .and_then(|_| read_table(&mut key))
            .ok()?;
    }
    Some(key.len() == rest)
}

fn newer(what: String) -> LoadError {
    LoadError(format!(
        "a record has {what}, which this tabmq does not know; use a newer one"
    ))
}

/// Reads the first byte of a value.
fn read_version(value: &mut impl Buf) -> Result<(), LoadError> {
    match value.try_get_u8()? {
        VERSION => Ok(()),
        version => Err(newer(format!("the format version {version}"))),
    }
}

/// Reads, checks and returns the version of a definition with this key.
pub(crate) fn read_definition_version(key: &[u8], value: &mut impl Buf) -> Result<u8, LoadError> {
    match value.try_get_u8()? {
        version if (VERSION..=newest_version(key)).contains(&version) => Ok(version),
        version => Err(newer(format!("the format version {version}"))),
    }
}

/// The number of records of a content of this length.
pub(crate) fn pieces(bytes: u32) -> u32 {
    bytes.div_ceil(PIECE_BYTES as u32)
}

/// The whole value of a content, in a buffer of its exact size. `head` is scratch space.
pub(crate) fn encode_content(message: &Message, head: &mut Vec<u8>) -> Bytes {
    head.clear();
    write_short(head, message.exchange.as_bytes());
    write_short(head, &message.routing_key);
    write_properties(head, &message.properties);

    let length = 5 + head.len() + message.body.len();
    let mut value = Vec::with_capacity(length);
    value.put_u8(VERSION);
    value.put_u32(length as u32);
    value.extend_from_slice(head);
    value.extend_from_slice(&message.body);
    value.into()
}

/// The length of a whole content, from its first piece.
pub(crate) fn read_content_length(mut piece: &[u8]) -> Result<u32, LoadError> {
    read_version(&mut piece)?;
    let rest = piece.len();
    let length = piece.try_get_u32()?;
    let has_expected_length = rest + 1 == PIECE_BYTES.min(length as usize);
    if has_expected_length {
        Ok(length)
    } else {
        Err(DecodeError::Cut.into())
    }
}

/// Decodes a content. The message shares the buffer of `value`. Passing the exchange, if it is
/// known, saves an allocation.
pub(crate) fn read_content(
    mut value: Bytes,
    exchange: Option<&Name>,
) -> Result<Message, LoadError> {
    read_version(&mut value)?;
    value.try_get_u32()?;
    let name = read_short(&mut value)?;
    Ok(Message {
        exchange: exchange
            .cloned()
            .unwrap_or_else(|| String::from_utf8_lossy(&name).into()),
        routing_key: read_short(&mut value)?,
        properties: read_properties(&mut value)?,
        body: value,
    })
}

/// Encodes an entry. Returns a buffer, and the length of the value at its start.
pub(crate) fn encode_entry(entry: &Entry) -> ([u8; 27], usize) {
    let (version, length) = if entry.is_jms || entry.group != 0 {
        (JMS_ENTRY_VERSION, 27)
    } else {
        (VERSION, 19)
    };
    let mut value = [version; 27];
    let mut to = &mut value[1..];

    let death = match entry.death {
        None => 0,
        Some(DeathReason::DeliveryLimit) => 8,
        Some(_) => 4,
    };
    to.put_u8(
        u8::from(entry.has_died)
            | u8::from(entry.ignores_cc) << 1
            | death
            | u8::from(entry.is_jms) << 4,
    );
    to.put_u8(entry.level);
    to.put_u32(entry.body_bytes);
    to.put_u32(entry.requeue_count);
    to.put_u64(entry.deadline.0);
    to.put_u64(entry.group);
    (value, length)
}

/// Decodes an entry, and returns it with its amendments. The journal does not record who has seen a
/// message, so every entry counts as redelivered.
pub(crate) fn read_entry(
    message: MessageId,
    mut value: &[u8],
) -> Result<(Entry, &[u8]), LoadError> {
    let is_amended = value.first() == Some(&AMENDED_ENTRY_VERSION);
    let has_group = is_amended || value.first() == Some(&JMS_ENTRY_VERSION);
    if has_group {
        value.advance(1)
    } else {
        read_version(&mut value)?
    }

    let flags = value.try_get_u8()?;
    let entry = Entry {
        message,
        has_died: flags & 1 != 0,
        ignores_cc: flags & 2 != 0,
        death: match flags & 12 {
            0 => None,
            4 => Some(DeathReason::Rejected),
            _ => Some(DeathReason::DeliveryLimit),
        },
        level: value.try_get_u8()?,
        body_bytes: value.try_get_u32()?,
        requeue_count: value.try_get_u32()?,
        deadline: Instant(value.try_get_u64()?),
        group: if has_group { value.try_get_u64()? } else { 0 },
        is_jms: flags & 16 != 0,
        is_stored: true,
        is_redelivered: true,
    };

    if is_amended && !are_amendments(value) {
        return Err(DecodeError::Cut.into());
    }
    Ok((entry, if is_amended { value } else { &[] }))
}

fn are_amendments(value: &[u8]) -> bool {
    let Some(mut table) = value.get(FAILURES_BYTES..).map(Bytes::copy_from_slice) else {
        return false;
    };
    table.is_empty() || read_table(&mut table).is_ok() && table.is_empty()
}

pub(crate) fn binding_key(vhost: &str, source: &str, binding: &Binding) -> Vec<u8> {
    let (Destination::Queue(destination) | Destination::Exchange(destination)) =
        &binding.destination;
    let mut key = key(BINDING, &[vhost, source, destination]);
    key.put_u8(matches!(binding.destination, Destination::Exchange(_)).into());
    write_short(&mut key, &binding.key);
    write_table(&mut key, &binding.arguments);
    key
}

/// True for the format record that 0.3.0 wrote.
pub(crate) fn is_first_format(key: &[u8], value: &[u8]) -> bool {
    key == [FORMAT] && value == [VERSION]
}

fn version_only() -> Vec<u8> {
    vec![VERSION]
}

/// `rank` is the binding's position on the ring of a consistent-hash exchange, and `None` for other
/// exchange types.
pub(crate) fn encode_binding(rank: Option<u64>) -> Vec<u8> {
    rank.map_or_else(version_only, |rank| {
        [&[RANKED_BINDING_VERSION][..], &rank.to_be_bytes()].concat()
    })
}

pub(crate) fn encode_parameter(parameter: &Parameter) -> Vec<u8> {
    let mut to = version_only();
    for name in [&parameter.author, &parameter.queue] {
        write_short(&mut to, name.as_deref().unwrap_or("").as_bytes());
    }
    write_table(&mut to, &Table::from_iter([("", parameter.value.clone())]));
    to
}

pub(crate) fn encode_policy(policy: &Policy) -> Vec<u8> {
    let mut to = vec![if policy.has_old_rules {
        OLD_RULES_POLICY_VERSION
    } else {
        VERSION
    }];
    write_long(&mut to, policy.pattern().as_bytes());
    write_short(&mut to, policy.apply_to.as_bytes());
    to.put_i64(policy.priority);
    write_table(&mut to, &policy.definition);
    to
}

pub(crate) fn encode_exchange(spec: &ExchangeSpec, delayed: Option<QueueId>) -> Vec<u8> {
    let mut to = version_only();
    to.put_u64(delayed.map_or(0, |queue| queue.0));
    to.put_u8(u8::from(spec.auto_delete) | u8::from(spec.internal) << 1);
    write_short(&mut to, spec.kind.as_bytes());
    write_table(&mut to, &spec.arguments);
    to
}

/// A definition that was read.
#[derive(Debug)]
pub(crate) enum Definition {
    Vhost {
        name: Name,
        spec: VhostSpec,
    },
    User {
        name: Name,
        user: User,
    },
    Permission {
        vhost: Name,
        user: Name,
        permission: Permission,
    },
    Policy {
        vhost: Name,
        name: Name,
        policy: Policy,
    },
    Exchange {
        vhost: Name,
        name: Name,
        spec: ExchangeSpec,
        delayed: QueueId,
    },
    Queue {
        vhost: Name,
        name: Name,
        id: QueueId,
        spec: QueueSpec,
        owns_topic: bool,
        is_separate: bool,
    },
    Binding {
        vhost: Name,
        source: Name,
        binding: Binding,
        rank: Option<u64>,
    },
    Position {
        queue: QueueId,
        partition: i32,
        offset: i64,
        topic_id: u128,
    },
    Format,
    Parameter {
        key: ParameterKey,
        parameter: Parameter,
    },
    TopicPermission {
        vhost: Name,
        user: Name,
        exchange: Name,
        permission: TopicPermission,
    },
}

impl Definition {
    pub(crate) fn read(mut key: Bytes, mut value: Bytes) -> Result<Self, LoadError> {
        Self::read_from(&mut key, &mut value)
    }

    fn is_valid(key: Bytes, mut value: Bytes) -> bool {
        let is_read = Self::read_from(&mut key.clone(), &mut value).is_ok();
        let Some(original) = original_key(&key) else {
            return is_read && value.is_empty();
        };
        is_read && Self::is_valid(original, value)
    }

    /// The queue whose entries belong to this definition.
    pub(crate) fn queue(&self) -> Option<QueueId> {
        match self {
            Self::Queue { id, .. } | Self::Exchange { delayed: id, .. } => Some(*id),
            _ => None,
        }
    }

    fn read_from(key: &mut Bytes, value: &mut Bytes) -> Result<Self, LoadError> {
        let version = read_definition_version(key, value)?;
        Ok(match key.try_get_u8()? {
            VHOST => {
                let description = long(value)?;
                let tags = list(value)?;
                let kind = short(value)?;
                let default_queue_type = (!kind.is_empty()).then(|| kind.to_string());
                Self::Vhost {
                    name: short(key)?,
                    spec: VhostSpec {
                        description,
                        tags,
                        default_queue_type,
                    },
                }
            }
            USER => {
                let hashing = if value.try_get_u8()? == 0 {
                    Hashing::Sha256
                } else {
                    Hashing::Sha512
                };
                let user = User {
                    hashing,
                    password_hash: read_long(value)?.into(),
                    tags: list(value)?,
                };
                Self::User {
                    name: short(key)?,
                    user,
                }
            }
            PERMISSION => {
                let permission = Permission::stored(&long(value)?, &long(value)?, &long(value)?);
                Self::Permission {
                    vhost: short(key)?,
                    user: short(key)?,
                    permission,
                }
            }
            POLICY => {
                let mut policy = Policy::stored(
                    &long(value)?,
                    &short(value)?,
                    value.try_get_i64()?,
                    read_table(value)?,
                )?;
                policy.has_old_rules = version == OLD_RULES_POLICY_VERSION;
                Self::Policy {
                    vhost: short(key)?,
                    name: short(key)?,
                    policy,
                }
            }
            EXCHANGE => {
                let (vhost, name, id, [auto_delete, internal]) = read_head(key, value)?;
                let kind = short(value)?.to_string();
                let arguments = read_table(value)?;
                let spec = ExchangeSpec {
                    kind,
                    durable: true,
                    auto_delete,
                    internal,
                    arguments,
                };
                Self::Exchange {
                    vhost,
                    name,
                    spec,
                    delayed: QueueId(id),
                }
            }
            QUEUE => {
                let (vhost, name, id, [auto_delete, owns_topic]) = read_head(key, value)?;
                let arguments = read_table(value)?;
                let is_separate = version == SEPARATE_STREAM_VERSION;
                let spec = QueueSpec {
                    durable: true,
                    exclusive: false,
                    auto_delete,
                    arguments,
                };
                Self::Queue {
                    vhost,
                    name,
                    id: QueueId(id),
                    spec,
                    owns_topic,
                    is_separate,
                }
            }
            BINDING => {
                let vhost = short(key)?;
                let source = short(key)?;
                let name = short(key)?;
                let destination = if key.try_get_u8()? == 0 {
                    Destination::Queue(name)
                } else {
                    Destination::Exchange(name)
                };
                let binding = Binding {
                    destination,
                    key: read_short(key)?,
                    arguments: read_table(key)?,
                };
                let rank = (version == RANKED_BINDING_VERSION)
                    .then(|| read_id(value))
                    .transpose()?;
                Self::Binding {
                    vhost,
                    source,
                    binding,
                    rank,
                }
            }
            POSITION => {
                let queue = QueueId(read_id(key)?);
                let (offset, topic_id) = read_position(value)?;
                Self::Position {
                    queue,
                    partition: key.try_get_i32()?,
                    offset,
                    topic_id,
                }
            }
            PARAMETER => {
                let (key, names, value) = read_parameter(key, value)?;
                let [author, queue] = names.map(|name| Some(name).filter(|it| !it.is_empty()));
                Self::Parameter {
                    key,
                    parameter: Parameter {
                        value,
                        author,
                        queue,
                    },
                }
            }
            TOPIC_PERMISSION => {
                let vhost = short(key)?;
                let user = short(key)?;
                Self::TopicPermission {
                    permission: TopicPermission::stored(
                        &vhost,
                        &user,
                        [&long(value)?, &long(value)?],
                    ),
                    exchange: short(key)?,
                    vhost,
                    user,
                }
            }
            _ => Self::Format,
        })
    }
}

fn long(from: &mut Bytes) -> Result<String, DecodeError> {
    Ok(String::from_utf8_lossy(&read_long(from)?).into())
}

fn list(from: &mut Bytes) -> Result<Vec<String>, DecodeError> {
    (0..from.try_get_u32()?).map(|_| long(from)).collect()
}
