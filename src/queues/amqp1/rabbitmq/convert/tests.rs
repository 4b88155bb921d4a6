//! Conversions, with fe2o3-amqp-types as the client.

use std::sync::Arc;

use bytes::Bytes;
use fe2o3_amqp_types::messaging::message::__private::{Deserializable, Serializable};
use fe2o3_amqp_types::messaging::{self as theirs, Body, MessageId};
use fe2o3_amqp_types::primitives::{Symbol, Timestamp, Uuid};
use proptest::prelude::*;
use serde_amqp::Value as Their;
use tabmq_base::time::Instant;
use tabmq_queues::amqp1::{ENCODED, SECTIONS, drop_sections, shown_body};
use tabmq_queues::death::{Death, dead_letter};
use tabmq_queues::{
    DeathReason, Delivery, FAILURES, Message, Properties, Table, Value as Field, codec,
};

use super::incoming::{ENTRIES_MAX, PROPERTIES_BYTES_MAX};
use super::*;
use crate::error::{Condition, Error};
use crate::sections::Sections;
use crate::types::{Value, code};

const DATA: &[u8] = b"\0\x53\x75\xa0\x01x";
const URN: &str = "urn:uuid:abababab-abab-abab-abab-abababababab";

fn publish(payload: &[u8]) -> Result<Message, Error> {
    to_queues(&Sections::read(Bytes::copy_from_slice(payload))?)
}

fn deliver(message: &Message, extra_headers: Table) -> Bytes {
    let message = Arc::new(message.clone());
    let message_id = tabmq_queues::MessageId(1);
    from_queues(&Delivery {
        id: None,
        consumer: None,
        message,
        message_id,
        extra_headers,
        redelivered: false,
        remaining: 0,
    })
}

fn receive(message: &Message, extra_headers: Table) -> theirs::Message<Body<Their>> {
    serde_amqp::from_slice::<Deserializable<_>>(&deliver(message, extra_headers))
        .unwrap()
        .0
}

fn annotation<'a>(message: &'a theirs::Message<Body<Their>>, name: &str) -> Option<&'a Their> {
    let mut all = message.message_annotations.as_ref()?.0.iter();
    all.find(|(key, _)| **key == name.into())
        .map(|(_, value)| value)
}

/// One section before `DATA`.
fn with(section: u64, value: Value) -> Vec<u8> {
    let mut payload = Vec::new();
    Value::described(section, value).write(&mut payload);
    [&payload, DATA].concat()
}

fn sample() -> Vec<u8> {
    let properties = theirs::Properties::builder()
        .message_id(Uuid::from([0xab; 16]))
        .correlation_id(MessageId::Binary(vec![0, 255].into()))
        .user_id(b"ann".to_vec())
        .reply_to("/queues/a%20b")
        .subject("s")
        .group_id(String::from("g"))
        .creation_time(Timestamp::from(5_999));
    let annotations = theirs::MessageAnnotations::builder()
        .insert("x-own", Symbol::from("s"))
        .insert("x-changed", 1_u64)
        .insert("x-exchange", "forged")
        .insert("x-cc", Their::List(vec!["other".into()]))
        .insert(SECTIONS, "forged");
    let application = theirs::ApplicationProperties::builder()
        .insert("n", 7_u16)
        .insert("x-application", true)
        .insert("BCC", "bob")
        .insert("char", 'c')
        .insert("k".repeat(256), 1);
    let message = theirs::Message::builder()
        .header(
            theirs::Header::builder()
                .durable(true)
                .priority(7)
                .ttl(60)
                .delivery_count(9)
                .build(),
        )
        .message_annotations(annotations.build())
        .properties(properties.build())
        .application_properties(application.build())
        .value("text")
        .build();
    serde_amqp::to_vec(&Serializable(message)).unwrap()
}

#[test]
fn a_message_gets_the_properties_of_0_9_1() {
    let mut message = publish(&sample()).unwrap();
    drop_sections(&mut message.properties);
    let headers = [
        ("x-own", Field::text("s")),
        ("x-changed", Field::I64(1)),
        ("CC", Field::Array(vec![Field::text("other")])),
        ("x-correlation-id", Field::Binary(vec![0, 255].into())),
        ("n", Field::U16(7)),
        ("x-application", Field::Bool(true)),
        ("BCC", Field::text("bob")),
    ];
    let expected = Properties {
        headers: Some(headers.into_iter().collect()),
        delivery_mode: Some(2),
        priority: Some(7),
        reply_to: Some("a b".into()),
        expiration: Some("60".into()),
        message_id: Some(URN.into()),
        timestamp: Some(5),
        kind: Some(ENCODED.into()),
        user_id: Some("ann".into()),
        app_id: Some("g".into()),
        ..Properties::default()
    };
    assert_eq!(message.properties, expected);
    assert_eq!(
        (&message.body[..], shown_body(&message)),
        (&b"\0\x53\x77\xa1\x04text"[..], &b"text"[..])
    );
}

#[test]
fn a_dead_letter_keeps_its_bare_message_and_the_types_of_its_annotations() {
    let mut message = Message {
        exchange: "first".into(),
        routing_key: "k".into(),
        ..publish(&sample()).unwrap()
    };
    message
        .properties
        .headers
        .as_mut()
        .unwrap()
        .set("x-changed", Field::text("modified"));
    let reason = DeathReason::Expired;
    let time = Instant(9_000);
    let exchange = "dead".into();
    let dead = dead_letter(
        tabmq_queues::RabbitMqVersion::default(),
        &message,
        Death {
            queue: "q",
            reason,
            time,
            exchange,
            key: None,
            has_died_before: false,
        },
    );
    let bare = Sections::read(sample().into()).unwrap().bare;
    assert!(deliver(&dead, Table::default()).ends_with(&sample()[bare..]));

    let extra = [
        (FAILURES, Field::I64(2)),
        ("x-stream-offset", Field::I64(3)),
    ];
    // serde_amqp can't read an array of maps, so the deaths are read with our own reader.
    let mut without_deaths = dead.clone();
    without_deaths
        .properties
        .headers
        .as_mut()
        .unwrap()
        .remove("x-death");
    let received = receive(&without_deaths, extra.into_iter().collect());
    assert_eq!(
        received.header,
        Some(
            theirs::Header::builder()
                .durable(true)
                .priority(7)
                .delivery_count(2)
                .build()
        )
    );
    for (name, expected) in [
        ("x-own", Some(Their::Symbol("s".into()))),
        ("x-changed", Some("modified".into())),
        ("x-exchange", Some("dead".into())),
        ("x-first-death-queue", Some("q".into())),
        ("x-stream-offset", Some(Their::Long(3))),
        ("x-application", None),
        ("x-correlation-id", None),
        (FAILURES, None),
    ] {
        assert_eq!(annotation(&received, name), expected.as_ref(), "{name}");
    }
    let again = publish(&deliver(&dead, Table::default())).unwrap();
    assert_eq!(
        again.properties.headers.unwrap().get("x-death"),
        dead.properties.headers.unwrap().get("x-death")
    );
}

#[test]
fn a_message_of_0_9_1_gets_sections() {
    let headers = [
        ("a", Field::text([0xff])),
        ("list", Field::Array(vec![])),
        ("x-routing-key", Field::Void),
    ];
    let properties = Properties {
        headers: Some(headers.into_iter().collect()),
        expiration: Some("9999999999".into()),
        message_id: Some(URN.into()),
        reply_to: Some("a/b".into()),
        timestamp: Some(u64::MAX),
        kind: Some("order".into()),
        ..Properties::default()
    };
    let message = Message {
        routing_key: vec![0xff].into(),
        properties,
        body: "x".into(),
        ..Message::default()
    };
    let received = receive(&message, Table::default());
    assert_eq!(
        annotation(&received, "x-routing-key"),
        Some(&"\u{fffd}".into())
    );
    assert_eq!(annotation(&received, "x-basic-type"), Some(&"order".into()));
    let header = received.header.unwrap();
    assert_eq!(
        (header.durable, header.ttl, header.first_acquirer),
        (false, Some(u32::MAX), true)
    );
    let expected = theirs::Properties::builder()
        .message_id(Uuid::from([0xab; 16]))
        .reply_to("/queues/a%2Fb");
    assert_eq!(
        received.properties,
        Some(expected.creation_time(Timestamp::from(i64::MAX)).build())
    );
    let expected = theirs::ApplicationProperties::builder()
        .insert("a", serde_amqp::primitives::Binary::from([0xff]));
    assert_eq!(received.application_properties, Some(expected.build()));
    assert!(received.body.is_data());
}

#[test]
fn a_consumer_sees_no_user_id_that_was_not_checked() {
    let claim = |id| with(code::PROPERTIES, Value::List(vec![Value::Null, id]));
    let forged = claim(Value::Binary("root".into()));
    let properties = Properties {
        kind: Some(ENCODED.into()),
        ..Properties::default()
    };
    let in_body = Message {
        properties,
        body: forged.clone().into(),
        ..Message::default()
    };
    let mut in_sections = publish(&forged).unwrap();
    in_sections.properties.user_id = None;
    for message in [in_body, in_sections] {
        assert_eq!(receive(&message, Table::default()).properties, None);
    }
    assert_eq!(
        publish(&claim(Value::string("root")))
            .unwrap()
            .properties
            .user_id
            .unwrap(),
        "root"
    );
    for id in [Value::Binary(vec![b'r'; 256].into()), Value::symbol("root")] {
        assert_eq!(
            publish(&claim(id)).unwrap_err().condition,
            Condition::INVALID_FIELD
        );
    }
}

#[test]
fn a_consumer_sees_only_the_servers_exchange_however_many_headers_there_are() {
    let keys = [
        Value::symbol(EXCHANGE),
        Value::symbol(EXCHANGE),
        Value::string(EXCHANGE),
    ];
    let own = Value::Map(keys.map(|key| (key, Value::string("own"))).into());
    let mut message = publish(&with(code::MESSAGE_ANNOTATIONS, own)).unwrap();
    let more = (0..20_000).map(|at| (format!("x-{at}").into(), Field::Void));
    let headers = message.properties.headers.as_mut().unwrap();
    headers
        .0
        .extend(more.chain([(EXCHANGE.into(), Field::Void)]));
    let annotations = Sections::read(deliver(&message, Table::default()))
        .unwrap()
        .annotations;
    assert_eq!(
        (annotations.entries().len(), annotations.get(EXCHANGE)),
        (20_002, Some(&Value::string("")))
    );
}

#[test]
fn what_the_queues_cannot_hold_is_refused() {
    let annotated = |name: &str, value| {
        with(
            code::MESSAGE_ANNOTATIONS,
            Value::Map(vec![(Value::symbol(name), value)]),
        )
    };
    let entries = |count| {
        let all = (0..count).map(|at: usize| (Value::string(at.to_string()), Value::Null));
        with(code::APPLICATION_PROPERTIES, Value::Map(all.collect()))
    };
    assert!(publish(&entries(ENTRIES_MAX)).is_ok());
    for (payload, expected) in [
        (entries(ENTRIES_MAX + 1), Condition::MESSAGE_SIZE_EXCEEDED),
        (
            annotated("other", Value::string("a".repeat(PROPERTIES_BYTES_MAX))),
            Condition::MESSAGE_SIZE_EXCEEDED,
        ),
        // Each has 2 bytes here, and 9 in a table.
        (
            annotated("x-grows", Value::List(vec![Value::Ulong(1); 20_000])),
            Condition::MESSAGE_SIZE_EXCEEDED,
        ),
        (
            annotated("x-cc", Value::string("key")),
            Condition::INVALID_FIELD,
        ),
        (b"\0\x53\x70\x45".to_vec(), Condition::DECODE_ERROR),
    ] {
        assert_eq!(publish(&payload).unwrap_err().condition, expected);
    }
}

fn any_value() -> impl Strategy<Value = Value> {
    let bytes = || prop::collection::vec(any::<u8>(), 0..300).prop_map(Bytes::from);
    let leaf = prop_oneof![
        Just(Value::Null),
        any::<u64>().prop_map(Value::Ulong),
        any::<i64>().prop_map(Value::Timestamp),
        any::<[u8; 16]>().prop_map(Value::Uuid),
        bytes().prop_map(Value::Binary),
        bytes().prop_map(Value::String),
        "x-[a-c]".prop_map(Value::symbol),
    ];
    leaf.prop_recursive(3, 12, 4, |inner| {
        let map = prop::collection::vec((inner.clone(), inner.clone()), 0..4).prop_map(Value::Map);
        prop_oneof![
            map,
            prop::collection::vec(inner, 0..4).prop_map(Value::List)
        ]
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn any_bare_message_passes_the_journal_byte_for_byte(
        mut properties in prop::collection::vec(any_value(), 2..13),
        application in prop::collection::vec((any_value(), any_value()), 0..4),
        parts in prop::collection::vec(prop::collection::vec(any::<u8>(), 0..9), 0..3),
        value in any_value(),
    ) {
        properties[1] = Value::Null;
        let mut sections = vec![(code::PROPERTIES, Value::List(properties)), (code::APPLICATION_PROPERTIES, Value::Map(application.clone()))];
        sections.extend(parts.iter().map(|part| (code::DATA, Value::Binary(part.clone().into()))));
        sections.extend(parts.is_empty().then_some((code::VALUE, value)));
        sections.push((code::FOOTER, Value::Map(application)));
        let mut bare = Vec::new();
        sections.into_iter().for_each(|(code, value)| Value::described(code, value).write(&mut bare));

        let message = publish(&bare).unwrap();
        let mut journal = Vec::new();
        codec::write_properties(&mut journal, &message.properties);
        prop_assert_eq!(&codec::read_properties(&mut journal.into()).unwrap(), &message.properties);
        prop_assert!(parts.is_empty() || message.body == parts.concat());
        let delivered = Sections::read(deliver(&message, Table::default())).unwrap();
        prop_assert_eq!(&delivered.payload[delivered.bare..], &bare[..]);
        prop_assert_eq!(delivered.annotations.entries().len(), 2);
    }
}
