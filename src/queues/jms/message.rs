//! A message as JMS has it, and its conversion to the one form of the queues.
//! `tabmq_queues::jms::fields` has the mapping.

use bytes::Bytes;
use tabmq_queues::amqp1::is_hidden;
use tabmq_queues::jms::{Address, AddressKind, fields};
use tabmq_queues::{Message, MessageId, Properties, Table, Value, codec};

use crate::limits::PROPERTY_BYTES_MAX;
use crate::{Advice, Error, Exception};

/// The most bytes of a name, and of a property of AMQP.
const SHORT_BYTES_MAX: usize = 255;
/// The JMS property that maps to AMQP's `content_type`.
const CONTENT_TYPE: &str = "content-type";

/// The class of a message.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum BodyKind {
    /// It has no body.
    #[default]
    None,
    /// UTF-8.
    Text,
    /// A TextMessage whose text is null.
    NoText,
    /// Any bytes.
    Bytes,
    /// Named values, in OpenWire's encoding.
    Map,
    /// A serialized object of Java, which the server never reads.
    Object,
    /// A series of values, in OpenWire's encoding.
    Stream,
}

/// Each kind with its name in `fields::BODY`, and its content type for AMQP.
const KINDS: [(BodyKind, &str, Option<&str>); 7] = [
    (BodyKind::None, "none", None),
    (BodyKind::Text, "text", Some("text/plain")),
    (BodyKind::NoText, "no-text", Some("text/plain")),
    (BodyKind::Bytes, "bytes", Some("application/octet-stream")),
    (BodyKind::Map, "map", Some("application/x-openwire-map")),
    (
        BodyKind::Object,
        "object",
        Some("application/x-java-serialized-object"),
    ),
    (
        BodyKind::Stream,
        "stream",
        Some("application/x-openwire-stream"),
    ),
];

/// A message. Its strings are UTF-8 if its sender's were.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[expect(missing_docs, reason = "the fields of JMS")]
pub struct JmsMessage {
    pub id: Bytes,
    pub is_persistent: bool,
    pub priority: u8,
    /// Both in ms since the Unix epoch; 0 for none.
    pub timestamp: i64,
    pub expiration: i64,
    pub correlation_id: Option<Bytes>,
    pub reply_to: Option<Address>,
    pub kind: Option<Bytes>,
    /// Empty unless the message was sent to a different destination from the one that delivers it.
    pub original_destination: Vec<Address>,
    /// The properties, including `JMSXGroupID` and `JMSXGroupSeq`.
    pub properties: Table,
    /// What an advisory is about.
    pub advice: Option<Advice>,
    pub body_kind: BodyKind,
    pub body: Bytes,
}

impl JmsMessage {
    /// Converts a message of the queues. If it has no id, one is derived from `number`.
    pub fn of(message: &Message, number: MessageId) -> Self {
        let Properties {
            content_type,
            message_id,
            headers,
            ..
        } = &message.properties;
        let all = headers.iter().flat_map(|headers| &headers.0);
        let mut properties = Table(
            all.filter(|(name, _)| !is_reserved(name) && !is_hidden(name))
                .cloned()
                .collect(),
        );

        let named = fields::text(message, fields::BODY)
            .and_then(|name| KINDS.iter().find(|kind| name == kind.1));
        if let (None, Some(content_type)) = (named, content_type) {
            properties.set(CONTENT_TYPE, Value::Text(content_type.clone()));
        }
        let original = fields::text(message, fields::ORIGINAL_DESTINATION)
            .map(|text| String::from_utf8_lossy(text));
        Self {
            id: message_id
                .clone()
                .filter(|id| !id.is_empty())
                .unwrap_or_else(|| fields::message_id(number.0).into()),
            is_persistent: message.properties.is_persistent(),
            priority: fields::priority(message),
            timestamp: fields::timestamp(message),
            expiration: fields::expiration(message),
            correlation_id: fields::correlation_id(message).cloned(),
            reply_to: fields::reply_to(message),
            kind: fields::kind(message).cloned(),
            original_destination: original.map_or(Vec::new(), |text| {
                Address::parse_list(&text, AddressKind::Queue)
            }),
            properties,
            advice: Advice::of(message),
            body_kind: named.map_or_else(|| kind_of_foreign(message), |kind| kind.0),
            body: message.body.clone(),
        }
    }

    /// Converts it to a message of the queues, which has no destination yet.
    pub fn into_message(self) -> Result<Message, Error> {
        let mut headers = self.properties;
        headers.0.retain(|(name, _)| !is_hidden(name));
        if let Some((name, _)) = headers
            .0
            .iter()
            .find(|(name, _)| is_reserved(name) || name.len() > SHORT_BYTES_MAX)
        {
            let name = String::from_utf8_lossy(&name[..name.len().min(SHORT_BYTES_MAX)]);
            return Err(refusal(format!(
                "A property's name has at most {SHORT_BYTES_MAX} bytes, and does not begin with {}: {name}",
                fields::PREFIX
            )));
        }

        let (_, body_name, usual_type) = KINDS[self.body_kind as usize];
        let content_type = match headers.get(CONTENT_TYPE) {
            Some(Value::Text(given)) if given.len() <= SHORT_BYTES_MAX => Some(given.clone()),
            _ => usual_type.map(Bytes::from),
        };

        let mut add = |name: &'static str, value: Option<Value>| {
            headers.0.extend(value.map(|it| (name.into(), it)))
        };
        add(fields::BODY, Some(Value::Text(body_name.into())));
        add(
            fields::TIMESTAMP,
            (self.timestamp != 0).then_some(Value::I64(self.timestamp)),
        );
        add(
            fields::EXPIRATION,
            (self.expiration > 0).then_some(Value::I64(self.expiration)),
        );
        add(Advice::HEADER, self.advice.map(Advice::into_value));
        let original = Some(&self.original_destination).filter(|parts| !parts.is_empty());
        add(
            fields::ORIGINAL_DESTINATION,
            original.map(|parts| Value::Text(Address::list(parts).into())),
        );

        // A value that is too long for an AMQP short string goes into a header instead.
        let mut short = |name, mut text: Option<Bytes>| {
            add(
                name,
                text.take_if(|text| text.len() > SHORT_BYTES_MAX)
                    .map(Value::Text),
            );
            text
        };
        let correlation_id = short(fields::CORRELATION_ID, self.correlation_id);
        let kind = short(fields::TYPE, self.kind);
        let reply_to = self.reply_to.map(|to| {
            if to.kind == AddressKind::Queue {
                to.name.to_string()
            } else {
                to.to_string()
            }
        });

        if self.id.len().max(reply_to.as_ref().map_or(0, String::len)) > SHORT_BYTES_MAX {
            return Err(refusal(format!(
                "JMSMessageID and JMSReplyTo have at most {SHORT_BYTES_MAX} bytes"
            )));
        }

        let mut encoded = Vec::with_capacity(256);
        codec::write_table(&mut encoded, &headers);
        if encoded.len() > PROPERTY_BYTES_MAX {
            return Err(refusal(format!(
                "The properties of a message have at most {PROPERTY_BYTES_MAX} bytes"
            )));
        }

        let properties = Properties {
            content_type,
            headers: Some(headers),
            delivery_mode: Some(1 + u8::from(self.is_persistent)),
            priority: Some(self.priority.min(9)),
            correlation_id,
            reply_to: reply_to.map(Bytes::from),
            message_id: Some(self.id),
            timestamp: u64::try_from(self.timestamp / 1000)
                .ok()
                .filter(|seconds| *seconds > 0),
            kind,
            ..Properties::default()
        };
        Ok(Message {
            properties,
            body: self.body,
            ..Message::default()
        })
    }
}

fn is_reserved(name: &[u8]) -> bool {
    name.starts_with(fields::PREFIX.as_bytes())
}

/// A message from AMQP or Kafka is text if its content type says so and its body is valid UTF-8.
fn kind_of_foreign(message: &Message) -> BodyKind {
    let Properties {
        content_type,
        content_encoding,
        ..
    } = &message.properties;
    let content_type = String::from_utf8_lossy(content_type.as_deref().unwrap_or_default());
    let media = content_type.split(';').next().unwrap_or("").trim_ascii();
    let says_text = media.starts_with("text/") || media.ends_with("json") || media.ends_with("xml");
    let is_plain = content_encoding
        .as_ref()
        .is_none_or(|encoding| encoding.eq_ignore_ascii_case(b"utf-8"));
    if says_text && is_plain && std::str::from_utf8(&message.body).is_ok() {
        BodyKind::Text
    } else {
        BodyKind::Bytes
    }
}

fn refusal(text: String) -> Error {
    Exception::MessageFormat.because(text)
}
