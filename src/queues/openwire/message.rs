//! The message of a client's frame, and the frame that dispatches a message.

use std::io::Read;

use bytes::{BufMut, Bytes};
use flate2::read::ZlibDecoder;
use tabmq_jms::limits::{BODY_BYTES_MAX, PROPERTY_BYTES_MAX};
use tabmq_jms::{Advice, BodyKind, Dispatch, Error, Exception, JmsMessage, Sending};
use tabmq_queues::Value;
use tabmq_queues::jms::fields;

use crate::codec::{Broken, Reader, Writer};
use crate::ids::{self, Id, MessageId};
use crate::{properties, text, types};

/// The bytes that a client counts for a message in addition to its content and its properties.
const OVERHEAD_BYTES: usize = 1024;

/// A decoded message command, as a client has sent it.
pub(crate) struct MessageCommand {
    pub producer: Id,
    pub transaction: Option<Result<String, Error>>,
    /// Its size in the producer's window.
    pub size: usize,
    pub sending: Result<Sending, Error>,
}

/// Reads the fields after the command's id and flag.
pub(crate) fn read(from: &mut Reader, kind: u8) -> Result<MessageCommand, Broken> {
    let bytes = from.0.len();
    let producer = Id::read(from, types::PRODUCER_ID)?;
    let to = ids::read_destination(from)?;
    let transaction = ids::read_transaction(from)?;
    let original_destination = ids::read_destination(from)?;
    let id = MessageId::read(from)?.ok_or(Broken("An id is missing"))?;
    from.skip("o")?;
    let group = from.string()?;
    let group_sequence = from.int()?;

    let mut message = JmsMessage {
        id: id.text.clone(),
        original_destination,
        correlation_id: from.string()?,
        is_persistent: from.bool()?,
        expiration: from.long()?,
        priority: from.byte()?,
        reply_to: ids::read_destination(from)?.into_iter().next(),
        timestamp: from.long()?,
        kind: from.string()?,
        ..JmsMessage::default()
    };

    let content = from.bytes()?;
    let encoded = from.bytes()?.unwrap_or_default();
    from.skip("oo")?;
    let is_compressed = from.bool()?;
    let size = OVERHEAD_BYTES + content.as_ref().map_or(0, Bytes::len) + encoded.len();

    let complete = || {
        (message.body_kind, message.body) = read_body(kind, content, is_compressed)?;
        if encoded.len() > PROPERTY_BYTES_MAX {
            return Err(malformed(&format!(
                "The properties of a message have at most {PROPERTY_BYTES_MAX} bytes"
            )));
        }
        if !encoded.is_empty() {
            message.properties =
                properties::read(&mut Reader(encoded)).map_err(|why| malformed(why.0))?;
        }
        group.inspect(|name| {
            message
                .properties
                .set(fields::GROUP_ID, Value::Text(name.clone()))
        });
        if group_sequence != 0 {
            message
                .properties
                .set(fields::GROUP_SEQUENCE, Value::I32(group_sequence));
        }
        Ok(Sending {
            to,
            bytes: bytes.max(message.body.len()),
            message,
            producer: id.origin(),
        })
    };
    Ok(MessageCommand {
        producer,
        transaction,
        size,
        sending: complete(),
    })
}

fn read_body(
    kind: u8,
    content: Option<Bytes>,
    is_compressed: bool,
) -> Result<(BodyKind, Bytes), Error> {
    let content = match content.filter(|content| !content.is_empty()) {
        // A compressed BytesMessage begins with its length. That is needed because the client
        // deflates its whole buffer, which is longer.
        Some(content) if is_compressed && kind == types::BYTES_MESSAGE => {
            let (length, deflated) = content.split_first_chunk().ok_or_else(damaged)?;
            Some(inflate(deflated, u32::from_be_bytes(*length).into())?)
        }
        Some(content) if is_compressed => Some(inflate(&content, u64::MAX)?),
        content => content,
    };

    let body_kind = match kind {
        types::TEXT_MESSAGE => {
            let Some(content) = content.filter(|content| content[..] != (-1_i32).to_be_bytes())
            else {
                return Ok((BodyKind::NoText, Bytes::new()));
            };
            return Ok((
                BodyKind::Text,
                text::to_utf8(Reader(content).sized().map_err(|why| malformed(why.0))?),
            ));
        }
        types::BYTES_MESSAGE => BodyKind::Bytes,
        types::MAP_MESSAGE => BodyKind::Map,
        types::OBJECT_MESSAGE => BodyKind::Object,
        types::STREAM_MESSAGE => BodyKind::Stream,
        types::MESSAGE => BodyKind::None,
        _ => return Err(Error::new("Blob messages are not supported by tabmq")),
    };
    Ok((body_kind, content.unwrap_or_default()))
}

fn inflate(deflated: &[u8], length: u64) -> Result<Bytes, Error> {
    // Allow 4 more bytes, because a text is preceded by its length.
    let mut content = Vec::new();
    let most = BODY_BYTES_MAX + 4;
    match ZlibDecoder::new(deflated)
        .take(length.min(most as u64 + 1))
        .read_to_end(&mut content)
    {
        Ok(length) if length <= most => Ok(content.into()),
        Ok(_) => Err(Error::new(format!(
            "message size is larger than configured max size {BODY_BYTES_MAX}"
        ))),
        Err(_) => Err(damaged()),
    }
}

fn damaged() -> Error {
    malformed("The compressed content is damaged")
}

fn malformed(text: &str) -> Error {
    Exception::MessageFormat.because(text)
}

/// Writes a MessageDispatch. Without a message it ends a browse or a pull.
pub(crate) fn write_dispatch(to: &mut Vec<u8>, consumer: &Id, dispatch: Option<Dispatch>) {
    Writer::frame(to, types::MESSAGE_DISPATCH, |to| {
        consumer.write_consumer(to.zeros("ib"));
        let Some(dispatch) = dispatch else {
            to.zeros("ooi");
            return;
        };
        let redeliveries = dispatch.redeliveries as i32;
        ids::write_destination(to, std::slice::from_ref(&dispatch.destination));
        write_message(to, dispatch);
        to.int(redeliveries);
    });
}

fn write_message(to: &mut Writer, dispatch: Dispatch) {
    let Dispatch {
        mut message,
        sequence,
        destination,
        number,
        redeliveries,
        is_first_of_group,
        ..
    } = dispatch;
    let parsed = ids::parse_message_id(&message.id);
    let given_id = parsed.is_none().then_some(&message.id[..]);
    let (producer, produced) = parsed
        .or_else(|| ids::parse_message_id(&fields::message_id(number).into()))
        .unwrap_or_default();
    let group = message
        .properties
        .remove(fields::GROUP_ID)
        .map(|name| name.to_string());
    let group_sequence = message
        .properties
        .remove(fields::GROUP_SEQUENCE)
        .and_then(|it| it.to_string().parse().ok());

    to.object(match message.body_kind {
        BodyKind::None => types::MESSAGE,
        BodyKind::Text | BodyKind::NoText => types::TEXT_MESSAGE,
        BodyKind::Bytes => types::BYTES_MESSAGE,
        BodyKind::Map => types::MAP_MESSAGE,
        BodyKind::Object => types::OBJECT_MESSAGE,
        BodyKind::Stream => types::STREAM_MESSAGE,
    });
    producer.write_producer(to.zeros("ib"));
    ids::write_destination(to, &[destination]);
    ids::write_destination(to.zeros("o"), &message.original_destination);
    producer.write_producer(to.object(types::MESSAGE_ID).string(given_id));
    to.long(produced).long(sequence as i64).zeros("o");
    to.string(group.as_ref().map(String::as_bytes))
        .int(group_sequence.unwrap_or(0));
    to.string(message.correlation_id.as_deref())
        .byte(message.is_persistent)
        .long(message.expiration)
        .byte(message.priority);
    ids::write_destination(to, message.reply_to.as_slice());
    to.long(message.timestamp).string(message.kind.as_deref());

    match message.body_kind {
        BodyKind::Text => to
            .byte(true)
            .sized(|to| _ = to.sized(|to| to.0.put_slice(&text::to_modified(&message.body)))),
        _ if message.body.is_empty() => to.zeros("x"),
        _ => to.byte(true).sized(|to| to.0.put_slice(&message.body)),
    };
    match message.properties.0.is_empty() {
        true => to.zeros("x"),
        false => to
            .byte(true)
            .sized(|to| properties::write(to, &message.properties)),
    };
    write_advice(to, message.advice);
    to.zeros("ob")
        .int(redeliveries as i32)
        .zeros("alsbball")
        .byte(is_first_of_group);
}

/// Writes an advisory's data structure, which is the command that has caused it.
fn write_advice(to: &mut Writer, advice: Option<Advice>) {
    let Some(Advice {
        destination,
        consumer,
        is_added,
    }) = advice
    else {
        to.zeros("o");
        return;
    };
    match consumer.map(|value| Id {
        connection: "ID:tabmq".into(),
        session: 1,
        value,
    }) {
        Some(consumer) if is_added => {
            consumer.write_consumer(to.object(types::CONSUMER_INFO).zeros("ib"));
            ids::write_destination(to.zeros("b"), &[destination]);
            to.zeros("iibsssbbbyaobbba");
        }
        Some(consumer) => {
            consumer.write_consumer(to.object(types::REMOVE_INFO).zeros("ib"));
            to.zeros("l");
        }
        None => {
            ids::write_destination(
                to.object(types::DESTINATION_INFO).zeros("ibo"),
                &[destination],
            );
            to.byte(!is_added).zeros("la");
        }
    }
}
