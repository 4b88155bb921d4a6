//! A body that is a value, such as a map or a list, for people to read.

use tabmq_queues::Message;
use tabmq_queues::amqp1::ENCODED;
use tabmq_queues::jms::fields;

use crate::sections::Sections;
use crate::types::{Value, code};
use crate::{activemq, stored};

/// What a whole body encodes, if that is a value of AMQP 1.0, or a map or a stream of JMS.
pub fn value_in(message: &Message) -> Option<Value> {
    let sections = match fields::text(message, fields::BODY).map(|kind| &kind[..]) {
        Some(kind @ (b"map" | b"stream")) => {
            let items = tabmq_openwire::read_body(message.body.clone(), kind == b"map").ok()?;
            return Some(activemq::of_item(&items));
        }
        // What JMS has no form for is stored as the bytes of the whole message.
        Some(b"bytes") => {
            stored::restore(message).filter(|all| all.payload.len() == message.body.len())?
        }
        _ if message.properties.kind.as_ref()? == ENCODED => {
            Sections::read(message.body.clone()).ok()?
        }
        _ => return None,
    };
    match &sections.parts[..] {
        [one] if one.code != code::DATA => sections.value().ok(),
        _ => None,
    }
}
