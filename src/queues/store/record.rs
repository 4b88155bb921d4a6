//! The records of the journal: a stored format, version 1. A position, an entry that JMS concerns, a binding of a
//! consistent-hash exchange and a policy with the rules of 0.3.0 have version 2, and `format` has version 3.
//! A queue has version 2, with the same fields, if it is a stream whose topic could have its name but is `amq.stream.…`.
//!
//! A key begins with its kind, and a value with the version. Loading refuses any other kind or version. Numbers are big-endian;
//! `short`, `long`, `table` and `properties` are as in `codec`. A `list` is a u32 count and that many `long`. No record names an offset
//! of the journal.
//!
//! ```text
//! kind           rest of the key                       value, after the version (u8)
//!  1 vhost       short name                            long description, list tags, short default queue type (empty: none)
//!  2 user        short name                            u8 hashing (0 SHA-256, 1 SHA-512), long salt and hash, list tags. With
//!                                                      hashing 0, a salt and hash of 20 bytes is MD5
//!  3 permission  short vhost, short user               long configure, long write, long read
//!  4 policy      short vhost, short name               long pattern, short apply-to, i64 priority, table definition
//!  5 exchange    short vhost, short name               u64 id of its queue of delayed messages (0: none),
//!                                                      u8 flags (1 auto-delete, 2 internal), short type, table arguments
//!  6 queue       short vhost, short name               u64 id, u8 flags (1 auto-delete, 2 has created its topic), table arguments
//!  7 binding     short vhost, short source,            u64 rank, by which the bindings are ordered on the hash ring
//!                short destination, u8 (0 a queue,     (not in version 1)
//!                1 an exchange), short key,
//!                table arguments, sorted
//!  8 position    u64 queue id, i32 partition           i64 next offset in the topic of `x-kafka-topic`, u128 id of that topic
//!                                                      (not in version 1). `src/files/positions.rs` reads and writes it too
//!  9 format      nothing                               nothing; it says that the first vhost and user were made
//! 10 parameter   short vhost, short component,         short author (empty: none), short queue of a shovel's source exchange
//!                short name. A global one has an       (empty: none), table with the value under the empty name
//!                empty vhost and component
//! 16 content     u64 message id, u32 piece             u32 length of the whole value, short exchange, short routing key,
//!                                                      properties, body. The whole value, with its version, is cut into pieces
//!                                                      of 512 KiB, numbered from 0
//! 17 entry       u64 queue id, u64 message id          u8 flags (1 is a dead letter, 2 CC and BCC count no more,
//!                                                      4 was rejected, 8 is beyond its delivery limit, 16 is of JMS),
//!                                                      u8 priority level, u32 bytes of the body,
//!                                                      u32 returns, u64 expiry or due time (ms since 1970; all ones: none),
//!                                                      u64 group (not in version 1)
//! ```
//!
//! Kinds 1 to 10 are definitions. Each needs only those of lower kinds, so they are applied in the order of their keys. A record
//! whose vhost, user, exchange, queue or content is missing is left over from a deletion, and is deleted at loading.
//!
//! A journal whose `format` has version 2 may also hold paged-out contents, which have no entries, and copies of definitions.
//! A copy is a position of queue 0, all zeros, followed by the definition's key and value.
//! With version 3 it may also hold parameters, the exchange types of plugins, MD5 hashes, and patterns that need backtracking.
//!
//! A build that adds a kind must also raise the version of `format`. After a `restore`, an unknown kind counts as another program's.

use bytes::{Buf, BufMut, Bytes};
use tabmq_base::time::Instant;

use crate::access::{Access, Hashing};
use crate::codec::{
    DecodeError, read_long, read_properties, read_short, read_table, write_long, write_properties,
    write_short, write_table,
};
use crate::entry::{Entry, QueueId};
use crate::parameter::{Parameter, ParameterKey};
use crate::{
    Binding, DeathReason, Destination, ExchangeSpec, LoadError, Message, MessageId, Name, Permission, Policy,
    QueueSpec, Table, User, VhostSpec,
};

const VERSION: u8 = 1;
const POSITION_VERSION: u8 = 2;
const JMS_ENTRY_VERSION: u8 = 2;
const RANKED_BINDING_VERSION: u8 = 2;
const OLD_RULES_POLICY_VERSION: u8 = 2;
const SEPARATE_STREAM_VERSION: u8 = 2;
const FORMAT_VERSION: u8 = 3;
/// The most bytes in the value of a content's record.
pub(crate) const PIECE_BYTES: usize = 512 << 10;

pub(crate) const VHOST: u8 = 1;
pub(crate) const USER: u8 = 2;
pub(crate) const PERMISSION: u8 = 3;
pub(crate) const POLICY: u8 = 4;
pub(crate) const EXCHANGE: u8 = 5;
pub(crate) const QUEUE: u8 = 6;
const BINDING: u8 = 7;
const POSITION: u8 = 8;
pub(crate) const FORMAT: u8 = 9;
pub(crate) const PARAMETER: u8 = 10;
const CONTENT: u8 = 16;
const ENTRY: u8 = 17;
const COPY_PREFIX: [u8; 13] = [POSITION, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];
const POSITION_BYTES: usize = 25;
/// Versions stay below this. Text begins with a larger byte.
const VERSIONS: u8 = 32;

impl From<DecodeError> for LoadError {
    fn from(error: DecodeError) -> Self {
        Self(format!("a record is damaged: {error}"))
    }
}

impl From<bytes::TryGetError> for LoadError {
    fn from(_: bytes::TryGetError) -> Self {
        DecodeError::Cut.into()
    }
}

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
    pub fn read(mut key: &[u8]) -> Result<Self, LoadError> {
        Ok(match key.try_get_u8()? {
            VHOST..=PARAMETER => Self::Definition,
            CONTENT => Self::Content(MessageId(read_id(&mut key)?), key.try_get_u32()?),
            ENTRY => Self::Entry(QueueId(read_id(&mut key)?), MessageId(read_id(&mut key)?)),
            kind => return Err(newer(format!("the kind {kind}"))),
        })
    }
}

/// True for a record that no queue server has written, of this version or a newer one.
pub(crate) fn is_foreign(key: &Bytes, value: Option<&Bytes>) -> bool {
    let is_valid = |value: Bytes| match Key::read(key) {
        Ok(Key::Definition) => Definition::is_valid(key.clone(), value),
        Ok(Key::Content(_, 0)) => read_content_length(&value)
            .is_ok_and(|length| pieces(length) > 1 || read_content(value.clone(), None).is_ok()),
        Ok(Key::Entry(_, id)) => read_entry(id, &value).is_ok_and(|read| entry(&read).1 == value.len()),
        _ => true,
    };
    let is_newer = |value: &Bytes| match value.first() {
        Some(VERSIONS..) => {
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
        Some(&FORMAT) => FORMAT_VERSION,
        Some(&ENTRY) => JMS_ENTRY_VERSION,
        _ => VERSION,
    }
}

fn is_key(mut key: Bytes) -> Option<bool> {
    if let Some(original) = original_key(&key) {
        return is_key(original);
    }
    Key::read(&key).ok()?;
    let kind = key.get_u8();
    let (names, rest) = match kind {
        VHOST | USER => (1, 0),
        PERMISSION..=QUEUE => (2, 0),
        BINDING | PARAMETER => (3, 0),
        POSITION | CONTENT => read_id(&mut key).map(|_| (0, 4)).ok()?,
        ENTRY => (0, 16),
        _ => (0, 0),
    };
    for _ in 0..names {
        read_short(&mut key).ok()?;
    }
    if kind == BINDING {
        key.try_get_u8().ok()?;
        read_short(&mut key).and_then(|_| read_table(&mut key)).ok()?;
    }
    Some(key.len() == rest)
}

/// Positions change too often for a copy. Without one, a queue takes its topic's records in again.
pub(crate) fn needs_copy(key: &[u8]) -> bool {
    matches!(key.first().copied(), Some(VHOST..=BINDING | PARAMETER))
}

pub(crate) fn copy_key(key: &[u8]) -> Bytes {
    [&COPY_PREFIX, key].concat().into()
}

pub(crate) fn copy(value: &[u8]) -> Bytes {
    [&position(0, 0), value].concat().into()
}

/// The key of the definition, if this is the key of a copy.
pub(crate) fn original_key(key: &[u8]) -> Option<Bytes> {
    key.strip_prefix(&COPY_PREFIX).filter(|key| needs_copy(key)).map(Bytes::copy_from_slice)
}

pub(crate) fn original(copy: &[u8]) -> Bytes {
    Bytes::copy_from_slice(copy.get(POSITION_BYTES..).unwrap_or_default())
}

fn read_id(from: &mut impl Buf) -> Result<u64, LoadError> {
    Some(from.try_get_u64()?).filter(|id| *id < 1 << 53).ok_or_else(|| LoadError("an id is too large".into()))
}

fn newer(what: String) -> LoadError {
    LoadError(format!("a record has {what}, which this tabmq does not know; use a newer one"))
}

/// Reads the first byte of a value.
fn read_version(value: &mut impl Buf) -> Result<(), LoadError> {
    match value.try_get_u8()? {
        VERSION => Ok(()),
        version => Err(newer(format!("the format version {version}"))),
    }
}

/// The same for a definition with this key. Returns the version.
pub(crate) fn read_definition_version(key: &[u8], value: &mut impl Buf) -> Result<u8, LoadError> {
    match value.try_get_u8()? {
        version if (VERSION..=newest_version(key)).contains(&version) => Ok(version),
        version => Err(newer(format!("the format version {version}"))),
    }
}

pub(crate) fn content_key(message: MessageId, piece: u32) -> [u8; 13] {
    let mut key = [CONTENT; 13];
    let mut to = &mut key[1..];
    to.put_u64(message.0);
    to.put_u32(piece);
    key
}

/// The number of records of a content of this length.
pub(crate) fn pieces(bytes: u32) -> u32 {
    bytes.div_ceil(PIECE_BYTES as u32)
}

/// The whole value of a content, in a buffer of its exact size. `head` is scratch space.
pub(crate) fn content(message: &Message, head: &mut Vec<u8>) -> Bytes {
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
    let is_whole = rest + 1 == PIECE_BYTES.min(length as usize);
    if is_whole { Ok(length) } else { Err(DecodeError::Cut.into()) }
}

/// The message shares the buffer of `value`. A caller that knows the exchange saves an allocation.
pub(crate) fn read_content(mut value: Bytes, exchange: Option<&Name>) -> Result<Message, LoadError> {
    read_version(&mut value)?;
    value.try_get_u32()?;
    let name = read_short(&mut value)?;
    Ok(Message {
        exchange: exchange.cloned().unwrap_or_else(|| String::from_utf8_lossy(&name).into()),
        routing_key: read_short(&mut value)?,
        properties: read_properties(&mut value)?,
        body: value,
    })
}

pub(crate) fn entry_key(queue: QueueId, message: MessageId) -> [u8; 17] {
    let mut key = [ENTRY; 17];
    let mut to = &mut key[1..];
    to.put_u64(queue.0);
    to.put_u64(message.0);
    key
}

/// The value is the first so many bytes.
pub(crate) fn entry(entry: &Entry) -> ([u8; 27], usize) {
    let (version, length) =
        if entry.is_jms || entry.group != 0 { (JMS_ENTRY_VERSION, 27) } else { (VERSION, 19) };
    let mut value = [version; 27];
    let mut to = &mut value[1..];
    let death = match entry.death {
        None => 0,
        Some(DeathReason::DeliveryLimit) => 8,
        Some(_) => 4,
    };
    to.put_u8(
        u8::from(entry.has_died) | u8::from(entry.has_one_key) << 1 | death | u8::from(entry.is_jms) << 4,
    );
    to.put_u8(entry.level);
    to.put_u32(entry.body_bytes);
    to.put_u32(entry.returns);
    to.put_u64(entry.deadline.0);
    to.put_u64(entry.group);
    (value, length)
}

/// The journal does not know who has seen a message, so each counts as redelivered.
pub(crate) fn read_entry(message: MessageId, mut value: &[u8]) -> Result<Entry, LoadError> {
    let has_group = value.first() == Some(&JMS_ENTRY_VERSION);
    if has_group {
        value.advance(1)
    } else {
        read_version(&mut value)?
    }
    let flags = value.try_get_u8()?;
    Ok(Entry {
        message,
        has_died: flags & 1 != 0,
        has_one_key: flags & 2 != 0,
        death: match flags & 12 {
            0 => None,
            4 => Some(DeathReason::Rejected),
            _ => Some(DeathReason::DeliveryLimit),
        },
        level: value.try_get_u8()?,
        body_bytes: value.try_get_u32()?,
        returns: value.try_get_u32()?,
        deadline: Instant(value.try_get_u64()?),
        group: if has_group { value.try_get_u64()? } else { 0 },
        is_jms: flags & 16 != 0,
        is_stored: true,
        is_redelivered: true,
    })
}

/// The key of a definition that consists of names, each of at most 255 bytes.
pub(crate) fn key(kind: u8, names: &[&str]) -> Vec<u8> {
    let mut key = vec![kind];
    names.iter().for_each(|name| write_short(&mut key, name.as_bytes()));
    key
}

pub(crate) fn binding_key(vhost: &str, source: &str, binding: &Binding) -> Vec<u8> {
    let (Destination::Queue(destination) | Destination::Exchange(destination)) = &binding.destination;
    let mut key = key(BINDING, &[vhost, source, destination]);
    key.put_u8(matches!(binding.destination, Destination::Exchange(_)).into());
    write_short(&mut key, &binding.key);
    write_table(&mut key, &binding.arguments);
    key
}

pub(crate) fn position_key(queue: QueueId, partition: i32) -> Vec<u8> {
    [&[POSITION][..], &queue.0.to_be_bytes(), &partition.to_be_bytes()].concat()
}

pub(crate) fn format() -> Vec<u8> {
    vec![FORMAT_VERSION]
}

/// True for the `format` that 0.3.0 wrote.
pub(crate) fn is_first_format(key: &[u8], value: &[u8]) -> bool {
    key == [FORMAT] && value == [VERSION]
}

fn nothing() -> Vec<u8> {
    vec![VERSION]
}

pub(crate) fn binding(rank: Option<u64>) -> Vec<u8> {
    rank.map_or_else(nothing, |rank| [&[RANKED_BINDING_VERSION][..], &rank.to_be_bytes()].concat())
}

pub(crate) fn parameter(parameter: &Parameter) -> Vec<u8> {
    let mut to = nothing();
    for name in [&parameter.author, &parameter.queue] {
        write_short(&mut to, name.as_deref().unwrap_or("").as_bytes());
    }
    write_table(&mut to, &Table::from_iter([("", parameter.value.clone())]));
    to
}

pub(crate) fn vhost(spec: &VhostSpec) -> Vec<u8> {
    let mut to = nothing();
    write_long(&mut to, spec.description.as_bytes());
    write_list(&mut to, &spec.tags);
    write_short(&mut to, spec.default_queue_type.as_deref().unwrap_or("").as_bytes());
    to
}

pub(crate) fn user(user: &User) -> Vec<u8> {
    let mut to = vec![VERSION, (user.hashing == Hashing::Sha512).into()];
    write_long(&mut to, &user.password_hash);
    write_list(&mut to, &user.tags);
    to
}

pub(crate) fn permission(permission: &Permission) -> Vec<u8> {
    let mut to = nothing();
    for access in [Access::Configure, Access::Write, Access::Read] {
        write_long(&mut to, permission.pattern(access).as_bytes());
    }
    to
}

pub(crate) fn policy(policy: &Policy) -> Vec<u8> {
    let mut to = vec![if policy.has_old_rules { OLD_RULES_POLICY_VERSION } else { VERSION }];
    write_long(&mut to, policy.pattern().as_bytes());
    write_short(&mut to, policy.apply_to.as_bytes());
    to.put_i64(policy.priority);
    write_table(&mut to, &policy.definition);
    to
}

pub(crate) fn exchange(spec: &ExchangeSpec, delayed: Option<QueueId>) -> Vec<u8> {
    let mut to = nothing();
    to.put_u64(delayed.map_or(0, |queue| queue.0));
    to.put_u8(u8::from(spec.auto_delete) | u8::from(spec.internal) << 1);
    write_short(&mut to, spec.kind.as_bytes());
    write_table(&mut to, &spec.arguments);
    to
}

pub(crate) fn queue(id: QueueId, spec: &QueueSpec, owns_topic: bool, is_separate: bool) -> Vec<u8> {
    let mut to = vec![if is_separate { SEPARATE_STREAM_VERSION } else { VERSION }];
    to.put_u64(id.0);
    to.put_u8(u8::from(spec.auto_delete) | u8::from(owns_topic) << 1);
    write_table(&mut to, &spec.arguments);
    to
}

pub(crate) fn position(offset: i64, topic_id: u128) -> Vec<u8> {
    [&[POSITION_VERSION][..], &offset.to_be_bytes(), &topic_id.to_be_bytes()].concat()
}

fn write_list(to: &mut Vec<u8>, texts: &[String]) {
    to.put_u32(texts.len() as u32);
    texts.iter().for_each(|text| write_long(to, text.as_bytes()));
}

/// A definition that was read.
#[derive(Debug)]
pub(crate) enum Definition {
    Vhost { name: Name, spec: VhostSpec },
    User { name: Name, user: User },
    Permission { vhost: Name, user: Name, permission: Permission },
    Policy { vhost: Name, name: Name, policy: Policy },
    Exchange { vhost: Name, name: Name, spec: ExchangeSpec, delayed: QueueId },
    Queue { vhost: Name, name: Name, id: QueueId, spec: QueueSpec, owns_topic: bool, is_separate: bool },
    Binding { vhost: Name, source: Name, binding: Binding, rank: Option<u64> },
    Position { queue: QueueId, partition: i32, offset: i64, topic_id: u128 },
    Format,
    Parameter { key: ParameterKey, parameter: Parameter },
}

impl Definition {
    pub fn read(mut key: Bytes, mut value: Bytes) -> Result<Self, LoadError> {
        Self::read_from(&mut key, &mut value)
    }

    fn is_valid(key: Bytes, mut value: Bytes) -> bool {
        let is_read = Self::read_from(&mut key.clone(), &mut value).is_ok();
        let Some(original) = original_key(&key) else { return is_read && value.is_empty() };
        is_read && Self::is_valid(original, value)
    }

    /// The queue whose entries belong to this definition.
    pub fn queue(&self) -> Option<QueueId> {
        match self {
            Self::Queue { id, .. } | Self::Exchange { delayed: id, .. } => Some(*id),
            _ => None,
        }
    }

    fn read_from(key: &mut Bytes, value: &mut Bytes) -> Result<Self, LoadError> {
        let version = read_definition_version(key, value)?;
        Ok(match key.try_get_u8()? {
            VHOST => {
                let (description, tags, kind) = (long(value)?, list(value)?, short(value)?);
                let default_queue_type = (!kind.is_empty()).then(|| kind.to_string());
                Self::Vhost { name: short(key)?, spec: VhostSpec { description, tags, default_queue_type } }
            }
            USER => {
                let hashing = if value.try_get_u8()? == 0 { Hashing::Sha256 } else { Hashing::Sha512 };
                let user = User { hashing, password_hash: read_long(value)?.into(), tags: list(value)? };
                Self::User { name: short(key)?, user }
            }
            PERMISSION => {
                let permission = Permission::new(&long(value)?, &long(value)?, &long(value)?)?;
                Self::Permission { vhost: short(key)?, user: short(key)?, permission }
            }
            POLICY => {
                let mut policy =
                    Policy::new(&long(value)?, &short(value)?, value.try_get_i64()?, read_table(value)?)?;
                policy.has_old_rules = version == OLD_RULES_POLICY_VERSION;
                Self::Policy { vhost: short(key)?, name: short(key)?, policy }
            }
            EXCHANGE => {
                let (delayed, flags) = (QueueId(read_id(value)?), value.try_get_u8()?);
                let (kind, arguments) = (short(value)?.to_string(), read_table(value)?);
                let (auto_delete, internal) = (flags & 1 != 0, flags & 2 != 0);
                let spec = ExchangeSpec { kind, durable: true, auto_delete, internal, arguments };
                Self::Exchange { vhost: short(key)?, name: short(key)?, spec, delayed }
            }
            QUEUE => {
                let (id, flags, arguments) =
                    (QueueId(read_id(value)?), value.try_get_u8()?, read_table(value)?);
                let spec =
                    QueueSpec { durable: true, exclusive: false, auto_delete: flags & 1 != 0, arguments };
                let (owns_topic, is_separate) = (flags & 2 != 0, version == SEPARATE_STREAM_VERSION);
                Self::Queue { vhost: short(key)?, name: short(key)?, id, spec, owns_topic, is_separate }
            }
            BINDING => {
                let (vhost, source, name) = (short(key)?, short(key)?, short(key)?);
                let destination = if key.try_get_u8()? == 0 {
                    Destination::Queue(name)
                } else {
                    Destination::Exchange(name)
                };
                let binding = Binding { destination, key: read_short(key)?, arguments: read_table(key)? };
                let rank = (version == RANKED_BINDING_VERSION).then(|| read_id(value)).transpose()?;
                Self::Binding { vhost, source, binding, rank }
            }
            POSITION => Self::Position {
                queue: QueueId(read_id(key)?),
                partition: key.try_get_i32()?,
                offset: value.try_get_i64()?,
                topic_id: if value.is_empty() { 0 } else { value.try_get_u128()? },
            },
            PARAMETER => {
                let [author, queue] =
                    [short(value)?, short(value)?].map(|name| Some(name).filter(|it| !it.is_empty()));
                let value = read_table(value)?.remove("").ok_or(DecodeError::Cut)?;
                let key = [short(key)?, short(key)?, short(key)?];
                Self::Parameter { key, parameter: Parameter { value, author, queue } }
            }
            _ => Self::Format,
        })
    }
}

fn short(from: &mut Bytes) -> Result<Name, DecodeError> {
    Ok(String::from_utf8_lossy(&read_short(from)?).into())
}

fn long(from: &mut Bytes) -> Result<String, DecodeError> {
    Ok(String::from_utf8_lossy(&read_long(from)?).into())
}

fn list(from: &mut Bytes) -> Result<Vec<String>, DecodeError> {
    (0..from.try_get_u32()?).map(|_| long(from)).collect()
}
