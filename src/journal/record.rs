//! The records of the journal: a stored format, version 1. A position, an entry of a JMS message, a
//! binding of a consistent-hash exchange and a policy with the rules of 0.3.0 have version 2, and
//! `format` has version 3 or 4. An entry has version 3 if a client of AMQP 1.0 has failed its delivery
//! or modified its annotations. A queue has version 2, with the same fields, if it is a stream
//! whose topic could have its name but is `amq.stream.…`.
//!
//! A key begins with its kind, and a value with the version. Loading refuses any other kind or
//! version. Numbers are big-endian; `short`, `long`, `table` and `properties` are as in `codec`. A
//! `list` is a u32 count and that many `long`. No record names an offset of the journal.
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
//!                                                      (not in version 1)
//!  9 format      nothing                               nothing; it says that the first vhost and user were made
//! 10 parameter   short vhost, short component,         short author (empty: none), short queue of a shovel's source exchange
//!                short name. A global one has an       (empty: none), table with the value under the empty name
//!                empty vhost and component
//! 11 topic       short vhost, short user,              long write, long read
//!    permission  short exchange
//! 16 content     u64 message id, u32 piece             u32 length of the whole value, short exchange, short routing key,
//!                                                      properties, body. The whole value, with its version, is cut into pieces
//!                                                      of 512 KiB, numbered from 0
//! 17 entry       u64 queue id, u64 message id          u8 flags (1 is a dead letter, 2 CC and BCC count no more,
//!                                                      4 was rejected, 8 is beyond its delivery limit, 16 is of JMS),
//!                                                      u8 priority level, u32 bytes of the body,
//!                                                      u32 returns, u64 expiry or due time (ms since 1970; all ones: none),
//!                                                      u64 group (not in version 1),
//!                                                      u32 failures and, if it has any, table annotations (only in version 3)
//! ```
//!
//! Kinds 1 to 11 are definitions. Each needs only those of lower kinds, so they are applied in the
//! order of their keys. A record whose vhost, user, exchange, queue or content is missing is left
//! over from a deletion, and is deleted at loading.
//!
//! A journal whose `format` has version 2 may also hold paged-out contents, which have no entries,
//! and copies of definitions. A copy is a position of queue 0, all zeros, followed by the
//! definition's key and value.
//! With version 3 it may also hold parameters, the exchange types of plugins, MD5 hashes, and
//! patterns that need backtracking.
//! With version 4 it may also hold topic permissions. A journal gets that version before its first
//! one and keeps it, so that older builds, which would not enforce them, refuse only such journals.
//!
//! A build that adds a kind must also raise the version of `format`. After a `restore`, an unknown
//! kind counts as another program's.

#![expect(
    missing_docs,
    reason = "kinds, versions and the functions that write values are named as above"
)]

use bytes::{Buf, BufMut, Bytes};
use sha2::Digest;

use crate::codec::{DecodeError, read_short, read_table, write_long, write_short, write_table};
use crate::{Name, Table, Value};

pub const VERSION: u8 = 1;
pub const POSITION_VERSION: u8 = 2;
pub const JMS_ENTRY_VERSION: u8 = 2;
/// An entry whose delivery an AMQP 1.0 client has failed, or whose annotations it has modified.
pub const AMENDED_ENTRY_VERSION: u8 = 3;
/// A binding with a rank: its order on a consistent-hash exchange's ring.
pub const RANKED_BINDING_VERSION: u8 = 2;
/// A policy that release 0.3.0 stored, and that keeps the rules of that release.
pub const OLD_RULES_POLICY_VERSION: u8 = 2;
/// A stream whose topic is `amq.stream.…` although the stream's own name would do.
pub const SEPARATE_STREAM_VERSION: u8 = 2;
/// The `format` of a journal that has never had a topic permission.
pub const FORMAT_VERSION: u8 = 3;
/// The newest `format`.
pub const TOPIC_PERMISSIONS_FORMAT_VERSION: u8 = 4;
/// The most bytes in the value of a content's record.
pub const PIECE_BYTES: usize = 512 << 10;

pub const VHOST: u8 = 1;
pub const USER: u8 = 2;
pub const PERMISSION: u8 = 3;
pub const POLICY: u8 = 4;
pub const EXCHANGE: u8 = 5;
pub const QUEUE: u8 = 6;
pub const BINDING: u8 = 7;
pub const POSITION: u8 = 8;
pub const FORMAT: u8 = 9;
pub const PARAMETER: u8 = 10;
pub const TOPIC_PERMISSION: u8 = 11;
pub const CONTENT: u8 = 16;
pub const ENTRY: u8 = 17;
const COPY_PREFIX: [u8; 13] = [POSITION, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];
const POSITION_BYTES: usize = 25;

/// Why the journal can't be loaded: a newer format, or damage.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LoadError(pub String);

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

/// True for a definition of which the journal keeps a backup copy. Positions change too often for
/// that; a queue that loses one only consumes its topic's records again.
pub fn needs_copy(key: &[u8]) -> bool {
    matches!(
        key.first().copied(),
        Some(VHOST..=BINDING | PARAMETER | TOPIC_PERMISSION)
    )
}

/// The key of a definition's backup copy.
pub fn copy_key(key: &[u8]) -> Bytes {
    [&COPY_PREFIX, key].concat().into()
}

/// The value of a definition's backup copy.
pub fn copy(value: &[u8]) -> Bytes {
    [&position(0, 0), value].concat().into()
}

/// The key of the definition, if this is the key of its backup copy (see `needs_copy`).
pub fn original_key(key: &[u8]) -> Option<Bytes> {
    key.strip_prefix(&COPY_PREFIX)
        .filter(|key| needs_copy(key))
        .map(Bytes::copy_from_slice)
}

/// The definition's value within the value of its backup copy.
pub fn original(copy: &[u8]) -> Bytes {
    Bytes::copy_from_slice(copy.get(POSITION_BYTES..).unwrap_or_default())
}

/// Reads an id. One that a JavaScript number can't hold exactly is an error.
pub fn read_id(from: &mut impl Buf) -> Result<u64, LoadError> {
    Some(from.try_get_u64()?)
        .filter(|id| *id < 1 << 53)
        .ok_or_else(|| LoadError("an id is too large".into()))
}

#[inline]
pub fn content_key(message: u64, piece: u32) -> [u8; 13] {
    let mut key = [CONTENT; 13];
    let mut to = &mut key[1..];
    to.put_u64(message);
    to.put_u32(piece);
    key
}

#[inline]
pub fn entry_key(queue: u64, message: u64) -> [u8; 17] {
    let mut key = [ENTRY; 17];
    let mut to = &mut key[1..];
    to.put_u64(queue);
    to.put_u64(message);
    key
}

/// The key of a definition that consists of names, each of at most 255 bytes.
pub fn key(kind: u8, names: &[&str]) -> Vec<u8> {
    let mut key = vec![kind];
    names
        .iter()
        .for_each(|name| write_short(&mut key, name.as_bytes()));
    key
}

pub fn position_key(queue: u64, partition: i32) -> Vec<u8> {
    [
        &[POSITION][..],
        &queue.to_be_bytes(),
        &partition.to_be_bytes(),
    ]
    .concat()
}

/// Encodes the value of a position record.
pub fn position(offset: i64, topic_id: u128) -> Vec<u8> {
    [
        &[POSITION_VERSION][..],
        &offset.to_be_bytes(),
        &topic_id.to_be_bytes(),
    ]
    .concat()
}

/// Encodes the value of a virtual host's definition.
pub fn vhost(description: &str, tags: &[String], default_queue_type: Option<&str>) -> Vec<u8> {
    let mut to = vec![VERSION];
    write_long(&mut to, description.as_bytes());
    write_list(&mut to, tags);
    write_short(&mut to, default_queue_type.unwrap_or("").as_bytes());
    to
}

/// Encodes the value of a user's definition.
pub fn user(is_sha512: bool, password_hash: &[u8], tags: &[String]) -> Vec<u8> {
    let mut to = vec![VERSION, is_sha512.into()];
    write_long(&mut to, password_hash);
    write_list(&mut to, tags);
    to
}

/// The salt and the hash, as RabbitMQ makes them.
pub fn password_hash<D: Digest>(salt: &[u8], password: &[u8]) -> Vec<u8> {
    [salt, &D::digest([salt, password].concat())].concat()
}

/// Encodes the value of a permission or a topic permission.
pub fn permission(patterns: &[&str]) -> Vec<u8> {
    let mut to = vec![VERSION];
    patterns
        .iter()
        .for_each(|pattern| write_long(&mut to, pattern.as_bytes()));
    to
}

/// Encodes the value of a queue's definition.
pub fn queue(
    id: u64,
    auto_delete: bool,
    owns_topic: bool,
    is_separate: bool,
    arguments: &Table,
) -> Vec<u8> {
    let mut to = vec![if is_separate {
        SEPARATE_STREAM_VERSION
    } else {
        VERSION
    }];
    to.put_u64(id);
    to.put_u8(u8::from(auto_delete) | u8::from(owns_topic) << 1);
    write_table(&mut to, arguments);
    to
}

fn write_list(to: &mut Vec<u8>, texts: &[String]) {
    to.put_u32(texts.len() as u32);
    texts
        .iter()
        .for_each(|text| write_long(to, text.as_bytes()));
}

/// Reads the fields with which both a queue and an exchange begin, after the kind and the version:
/// vhost, name, queue id and the two flags.
pub fn read_head(
    key: &mut Bytes,
    value: &mut Bytes,
) -> Result<(Name, Name, u64, [bool; 2]), LoadError> {
    let id = read_id(value)?;
    let flags = value.try_get_u8()?;
    Ok((
        short(key)?,
        short(key)?,
        id,
        [flags & 1 != 0, flags & 2 != 0],
    ))
}

/// Reads a position's offset and topic id, after the version. The id is 0 in version 1.
pub fn read_position(value: &mut impl Buf) -> Result<(i64, u128), LoadError> {
    Ok((
        value.try_get_i64()?,
        if value.has_remaining() {
            value.try_get_u128()?
        } else {
            0
        },
    ))
}

/// Reads a parameter, after the kind and the version. Returns `[vhost, component, name]`,
/// `[author, queue]` and the value.
pub fn read_parameter(
    key: &mut Bytes,
    from: &mut Bytes,
) -> Result<([Name; 3], [Name; 2], Value), LoadError> {
    let names = [short(from)?, short(from)?];
    let (_, value) = read_table(from)?
        .0
        .into_iter()
        .find(|it| it.0.is_empty())
        .ok_or(DecodeError::Cut)?;
    Ok(([short(key)?, short(key)?, short(key)?], names, value))
}

pub fn short(from: &mut Bytes) -> Result<Name, DecodeError> {
    Ok(String::from_utf8_lossy(&read_short(from)?).into())
}
