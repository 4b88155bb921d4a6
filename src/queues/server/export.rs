//! The batches of a journal or a topic as messages that a client can publish to RabbitMQ.
//!
//! Messages are packed one after the other, for `www/sdk/node/migrate/rabbitmq/backlog.js`:
//!
//! ```text
//! f64 id or offset, f64 expiration or delay in ms (infinite: none), u8 flags, short exchange, short routing key,
//! long properties as AMQP sends them, long body
//! ```

use bytes::{BufMut, Bytes};
use tabmq_base::time::Instant;
use tabmq_files::journal::Marker;
use tabmq_protocol::batch::batches;
use tabmq_protocol::marker::is_filler;
use tabmq_protocol::records::decode_records;
use tabmq_queues::codec::{write_long, write_properties, write_short, write_sized};
use tabmq_queues::jms::fields;
use tabmq_queues::settings::expiration;
use tabmq_queues::{Export, Message, Record, Value, Waiting, amqp1};

use crate::topics::to_message;

const IS_PERSISTENT: u8 = 1;
const HAS_MORE_KEYS: u8 = 2;
const HAS_OTHER_USER: u8 = 4;
const HAS_OPENWIRE_BODY: u8 = 8;
const LACKS_JOB_FILES: u8 = 16;
const LOSES_SECTIONS: u8 = 32;
/// RabbitMQ's limit: ten years.
const EXPIRATION_MS_MAX: u64 = 315_360_000_000;

/// Loads these batches of the journal into `export`, from the offset `from` on, and returns the
/// offset after them. `markers` collects the keys of the unfinished migrations into this journal.
pub fn load_batches(
    export: &mut Export,
    markers: &mut Vec<Bytes>,
    bytes: &Bytes,
    from: i64,
) -> Result<i64, String> {
    let mut next = from;
    for (header, range) in batches(bytes).flatten() {
        let damaged = |error| {
            format!(
                "the batch at offset {} is damaged: {error}",
                header.base_offset.0
            )
        };
        let records = decode_records(&bytes.slice(range)).map_err(damaged)?;
        for stored in records
            .into_iter()
            .filter(|stored| stored.offset.0 >= next && !header.is_control())
        {
            let record = Record {
                key: stored.key.unwrap_or_default(),
                value: stored.value,
            };
            if Marker::source_in(&record.key).is_some() {
                markers.retain(|key| *key != record.key);
                markers.extend(record.value.map(|_| record.key));
            } else if !record.is_foreign() {
                // Fences count as foreign too.
                export
                    .load(record)
                    .map_err(|why| format!("at offset {}, {}", stored.offset.0, why.0))?;
            }
        }
        next = next.max(header.next_offset().0);
    }
    Ok(next)
}

/// True if one of these batches stands for records that damage has destroyed.
pub fn has_hole(bytes: &Bytes) -> bool {
    batches(bytes)
        .flatten()
        .any(|(header, _)| is_filler(&header))
}

/// Packs the messages of a queue, with the time that they have left as their expiration or
/// `x-delay`. `user` is the only `user_id` that the target accepts, if it checks them.
pub fn pack_messages(
    messages: Vec<Waiting>,
    is_delayed: bool,
    now: Instant,
    user: Option<&str>,
) -> Vec<u8> {
    let mut packed = Vec::new();
    for Waiting {
        id,
        deadline,
        mut message,
        ..
    } in messages
    {
        let properties = &mut message.properties;
        let left_ms = deadline.map(|at| at.0.saturating_sub(now.0));
        match left_ms {
            Some(ms) if is_delayed => {
                properties
                    .headers
                    .get_or_insert_default()
                    .set("x-delay", Value::I64(ms.max(1) as i64));
            }
            Some(ms) => properties.expiration = Some(ms.min(EXPIRATION_MS_MAX).to_string().into()),
            None => {}
        }
        pack(
            &mut packed,
            id.0,
            message,
            left_ms.filter(|_| is_delayed),
            user,
        );
    }
    packed
}

/// Packs the records of one batch of a topic.
pub fn pack_records(batch: &Bytes, user: Option<&str>) -> Result<Vec<u8>, String> {
    let mut packed = Vec::new();
    for record in decode_records(batch).map_err(|error| error.to_string())? {
        pack(
            &mut packed,
            record.offset.0 as u64,
            to_message(record),
            None,
            user,
        );
    }
    Ok(packed)
}

fn pack(
    to: &mut Vec<u8>,
    position: u64,
    mut message: Message,
    delay_ms: Option<u64>,
    user: Option<&str>,
) {
    let body = fields::text(&message, fields::BODY);
    let has_openwire_body =
        body.is_some_and(|kind| matches!(&kind[..], b"map" | b"stream" | b"object"));
    let lacks_job_files = fields::text(&message, fields::JOB_FILES).is_some();

    let properties = &mut message.properties;
    let loses_sections = amqp1::has_sections(properties);
    amqp1::drop_sections(properties);

    let mut has_more_keys = false;
    for (name, value) in properties
        .headers
        .iter_mut()
        .flat_map(|headers| &mut headers.0)
    {
        match (&name[..], value) {
            (b"CC" | b"BCC", Value::Array(_)) => has_more_keys = true,
            // This is a JMS property or a Kafka header. RabbitMQ refuses a message whose CC or BCC
            // is not an array, so rename it.
            (b"CC" | b"BCC", _) => *name = [b"x-original-", &name[..]].concat().into(),
            _ => {}
        }
    }

    let other_user = properties
        .user_id
        .take_if(|id| user.is_some_and(|user| id != user));
    let flags = [
        (IS_PERSISTENT, properties.is_persistent()),
        (HAS_MORE_KEYS, has_more_keys),
        (HAS_OTHER_USER, other_user.is_some()),
        (HAS_OPENWIRE_BODY, has_openwire_body),
        (LACKS_JOB_FILES, lacks_job_files),
        (LOSES_SECTIONS, loses_sections),
    ];
    if let Some(id) = other_user {
        properties
            .headers
            .get_or_insert_default()
            .set("x-original-user-id", Value::Text(id));
    }

    let ttl = properties
        .expiration
        .as_deref()
        .and_then(|text| expiration(text).ok());
    if ttl.is_none() {
        // A Kafka record may have an invalid expiration, which RabbitMQ would refuse.
        properties.expiration = None;
    }

    to.put_f64(position as f64);
    let ttl_ms = ttl.map_or(f64::INFINITY, |ttl| ttl.as_millis() as f64);
    to.put_f64(delay_ms.map_or(ttl_ms, |ms| ms as f64));
    to.put_u8(
        flags
            .iter()
            .filter(|(_, is_set)| *is_set)
            .map(|(flag, _)| flag)
            .sum(),
    );
    write_short(to, message.exchange.as_bytes());
    write_short(to, &message.routing_key);
    write_sized(to, |to| write_properties(to, &message.properties));
    write_long(to, &message.body);
}
