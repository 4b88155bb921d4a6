//! The message that a shovel publishes for a delivery.

use bytes::Bytes;
use tabmq_base::time::Instant;

use super::state::Shovel;
use crate::{Delivery, Message, Properties, Table, Value, amqp1};

const HOPS: &str = "x-shovelled";
/// The most entries of that header, which would grow without end in a cycle of shovels.
const HOPS_MAX: usize = 100;

impl Shovel {
    pub(crate) fn outgoing(&self, delivery: &Delivery, now: Instant, cluster: &str) -> Message {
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
        let identity = [
            ("shovelled-by", cluster),
            ("shovel-type", "dynamic"),
            ("shovel-name", &self.name),
            ("shovel-vhost", &self.vhost),
        ];
        let fields = identity.into_iter().chain(self.spec.endpoints());
        Value::Table(Table::from_iter(
            fields.map(|(name, text)| (name.replace('_', "-"), Value::text(text))),
        ))
    }
}

/// True if the overrides change an AMQP 1.0 message's bare message. The delivery mode, the priority
/// and the expiration are not part of that.
fn changes_bare_message(overrides: &Properties, original: &Properties) -> bool {
    let overrides = Properties {
        delivery_mode: None,
        priority: None,
        expiration: None,
        ..overrides.clone()
    };
    amqp1::has_sections(original) && overlay(overrides, original.clone()) != *original
}

fn overlay(overrides: Properties, original: Properties) -> Properties {
    Properties {
        content_type: overrides.content_type.or(original.content_type),
        content_encoding: overrides.content_encoding.or(original.content_encoding),
        headers: original.headers,
        delivery_mode: overrides.delivery_mode.or(original.delivery_mode),
        priority: overrides.priority.or(original.priority),
        correlation_id: overrides.correlation_id.or(original.correlation_id),
        reply_to: overrides.reply_to.or(original.reply_to),
        expiration: overrides.expiration.or(original.expiration),
        message_id: overrides.message_id.or(original.message_id),
        timestamp: overrides.timestamp.or(original.timestamp),
        kind: overrides.kind.or(original.kind),
        user_id: overrides.user_id.or(original.user_id),
        app_id: overrides.app_id.or(original.app_id),
        cluster_id: overrides.cluster_id.or(original.cluster_id),
    }
}
