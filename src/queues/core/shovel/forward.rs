//! The message that a shovel publishes for a delivery.

use bytes::Bytes;
use tabmq_base::time::Instant;

use super::state::Shovel;
use crate::{Delivery, Message, Properties, Table, Value, amqp1};

const HOPS: &str = "x-shovelled";
/// The most entries of that header, which would grow without end in a cycle of shovels.
const HOPS_MAX: usize = 100;

impl Shovel {
    pub fn outgoing(&self, delivery: &Delivery, now: Instant, cluster: &str) -> Message {
        let spec = &self.spec;
        let old = &delivery.message;
        let mut properties = overlay(spec.properties.clone(), old.properties.clone());
        if changes_bare_message(&spec.properties, &old.properties) {
            amqp1::drop_sections(&mut properties);
        }
        let mut set =
            |name: &[u8], value| properties.headers.get_or_insert_default().set(name, value);
        delivery
            .extra_headers
            .0
            .iter()
            .for_each(|(name, value)| set(name, value.clone()));
        if spec.adds_forward_headers {
            let earlier = if let Some(Value::Array(hops)) = old.header(HOPS) {
                &hops[..]
            } else {
                &[]
            };
            let hops = std::iter::once(self.hop(cluster)).chain(earlier.iter().cloned());
            set(HOPS.as_bytes(), Value::Array(hops.take(HOPS_MAX).collect()));
        }
        if spec.adds_timestamp {
            set(b"x-shovelled-timestamp", Value::I64((now.0 / 1000) as i64));
        }
        let exchange = spec
            .queue
            .as_ref()
            .map(|_| "".into())
            .or_else(|| spec.exchange.clone());
        let key = spec.queue.as_ref().or(spec.key.as_ref());
        Message {
            exchange: exchange.unwrap_or_else(|| old.exchange.clone()),
            routing_key: key.map_or_else(
                || old.routing_key.clone(),
                |key| Bytes::copy_from_slice(key.as_bytes()),
            ),
            properties,
            body: old.body.clone(),
        }
    }

    fn hop(&self, cluster: &str) -> Value {
        let own = [
            ("shovelled-by", cluster),
            ("shovel-type", "dynamic"),
            ("shovel-name", &self.name),
            ("shovel-vhost", &self.vhost),
        ];
        let fields = own.into_iter().chain(self.spec.endpoints());
        Value::Table(Table::from_iter(
            fields.map(|(name, text)| (name.replace('_', "-"), Value::text(text))),
        ))
    }
}

/// In AMQP 1.0, the delivery mode, the priority and the expiration are outside the bare message.
fn changes_bare_message(set: &Properties, own: &Properties) -> bool {
    let set = Properties {
        delivery_mode: None,
        priority: None,
        expiration: None,
        ..set.clone()
    };
    amqp1::has_sections(own) && overlay(set, own.clone()) != *own
}

fn overlay(set: Properties, own: Properties) -> Properties {
    Properties {
        content_type: set.content_type.or(own.content_type),
        content_encoding: set.content_encoding.or(own.content_encoding),
        headers: own.headers,
        delivery_mode: set.delivery_mode.or(own.delivery_mode),
        priority: set.priority.or(own.priority),
        correlation_id: set.correlation_id.or(own.correlation_id),
        reply_to: set.reply_to.or(own.reply_to),
        expiration: set.expiration.or(own.expiration),
        message_id: set.message_id.or(own.message_id),
        timestamp: set.timestamp.or(own.timestamp),
        kind: set.kind.or(own.kind),
        user_id: set.user_id.or(own.user_id),
        app_id: set.app_id.or(own.app_id),
        cluster_id: set.cluster_id.or(own.cluster_id),
    }
}
