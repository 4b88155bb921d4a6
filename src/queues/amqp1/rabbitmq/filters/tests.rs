//! tests/clients/rabbitmq/amqp1 compares more filters with RabbitMQ.

use tabmq_base::time::Instant;
use tabmq_queues::{Message, Properties};

use super::*;

fn set(entries: &[(&str, Value)]) -> Value {
    Value::Map(
        entries
            .iter()
            .map(|(key, value)| (Value::symbol(key), value.clone()))
            .collect(),
    )
}

fn by(code: u64, name: &str, value: Value) -> Value {
    Value::described(code, set(&[(name, value)]))
}

#[test]
fn filters_without_descriptors_are_found_by_their_keys() {
    let filters = read(&set(&[
        ("rabbitmq:stream-offset-spec", Value::Timestamp(7_999)),
        (
            "rabbitmq:stream-filter",
            Value::List(vec![Value::string("red")]),
        ),
        ("rabbitmq:stream-match-unfiltered", Value::string("wrong")),
    ]));
    let expected = [
        ("x-stream-filter", Field::Array(vec![Field::text("red")])),
        ("x-stream-offset", Field::Timestamp(7)),
    ];
    assert_eq!(filters.arguments, expected.into_iter().collect());
    let key = Value::symbol("rabbitmq:stream-offset-spec");
    assert_eq!(
        filters.in_effect[0],
        (
            key.clone(),
            Value::Described(Box::new((key, Value::Timestamp(7_999))))
        )
    );
    assert_eq!(filters.in_effect.len(), 2);
}

#[test]
fn a_message_of_0_9_1_is_filtered_as_it_would_be_delivered() {
    let headers = [
        ("n", Field::I8(2)),
        ("s", Field::text("&a")),
        ("x-n", Field::I8(2)),
    ]
    .into_iter()
    .collect();
    let properties = Properties {
        headers: Some(headers),
        reply_to: Some("q".into()),
        timestamp: Some(3),
        ..Properties::default()
    };
    let message = Message {
        properties,
        ..Message::default()
    };
    let own = code::PROPERTIES_FILTER;
    let application = code::APPLICATION_PROPERTIES_FILTER;
    let sql = |text: &str| Value::described(code::SQL_FILTER, Value::string(text));
    for (filter, expected) in [
        (
            by(own, "reply-to", Value::string("&p:/queues/")),
            Some(true),
        ),
        (by(own, "subject", Value::string("&s:")), Some(false)),
        (by(own, "reply_to", Value::string("q")), None),
        (by(own, "subject", Value::string("&x")), None),
        (by(application, "n", Value::Double(2.0)), Some(true)),
        (by(application, "s", Value::string("&&a")), Some(true)),
        (by(application, "x-n", Value::Null), Some(false)),
        (
            Value::described(application, set(&vec![("n", Value::Null); 17])),
            None,
        ),
        (sql("p.creation_time = UTC() - 1 AND n = 2"), Some(true)),
        (sql("h.priority <> 4"), Some(false)),
    ] {
        let filters = read(&set(&[("sql-filter", filter.clone())]));
        assert_eq!(
            filters.in_effect.len(),
            usize::from(expected.is_some()),
            "{filter:?}"
        );
        assert_eq!(
            filters
                .matcher
                .map(|it| it.matches(&message, Instant(3_001), &mut 0)),
            expected,
            "{filter:?}"
        );
    }
}
