//! Builds common AMQP 0-9-1 methods and messages, with default values in the fields that callers
//! don't set.

use bytes::Bytes;
use tabmq_amqp::method::Method;
use tabmq_queues::{Message, Properties, Table};

fn text(text: &str) -> Bytes {
    Bytes::copy_from_slice(text.as_bytes())
}

/// A persistent message.
pub fn message(exchange: &str, routing_key: &str, body: impl Into<Bytes>) -> Message {
    let properties = Properties {
        delivery_mode: Some(2),
        ..Properties::default()
    };
    Message {
        exchange: exchange.into(),
        routing_key: text(routing_key),
        properties,
        body: body.into(),
    }
}

/// Declares a durable queue.
pub fn declare_queue(queue: &str, arguments: Table) -> Method {
    queue_declare(queue, false, true, arguments)
}

/// Declares a queue that is not durable.
pub fn declare_transient_queue(queue: &str, arguments: Table) -> Method {
    queue_declare(queue, false, false, arguments)
}

/// Asks for a queue's counts.
pub fn check_queue(queue: &str) -> Method {
    queue_declare(queue, true, false, Table::default())
}

fn queue_declare(queue: &str, passive: bool, durable: bool, arguments: Table) -> Method {
    let exclusive = false;
    let auto_delete = false;
    let nowait = false;
    Method::QueueDeclare {
        queue: text(queue),
        passive,
        durable,
        exclusive,
        auto_delete,
        nowait,
        arguments,
    }
}

/// Declares a durable exchange.
pub fn declare_exchange(exchange: &str, kind: &str, arguments: Table) -> Method {
    let exchange = text(exchange);
    let kind = text(kind);
    let passive = false;
    let auto_delete = false;
    let internal = false;
    let nowait = false;
    Method::ExchangeDeclare {
        exchange,
        kind,
        passive,
        durable: true,
        auto_delete,
        internal,
        nowait,
        arguments,
    }
}

/// Binds a queue to an exchange.
pub fn bind(queue: &str, exchange: &str, routing_key: &str) -> Method {
    let queue = text(queue);
    let exchange = text(exchange);
    let routing_key = text(routing_key);
    Method::QueueBind {
        queue,
        exchange,
        routing_key,
        nowait: false,
        arguments: Table::default(),
    }
}

/// Deletes a queue.
pub fn delete_queue(queue: &str) -> Method {
    Method::QueueDelete {
        queue: text(queue),
        if_unused: false,
        if_empty: false,
        nowait: false,
    }
}

/// Removes a queue's ready messages.
pub fn purge(queue: &str) -> Method {
    Method::QueuePurge {
        queue: text(queue),
        nowait: false,
    }
}

/// Sets the prefetch of the channel's next consumers.
pub fn qos(prefetch_count: u16) -> Method {
    Method::BasicQos {
        prefetch_size: 0,
        prefetch_count,
        global: false,
    }
}

/// Starts a consumer, whose tag the server makes.
pub fn consume(queue: &str, no_ack: bool, arguments: Table) -> Method {
    let no_local = false;
    let exclusive = false;
    let nowait = false;
    let consumer_tag = Bytes::new();
    Method::BasicConsume {
        queue: text(queue),
        consumer_tag,
        no_local,
        no_ack,
        exclusive,
        nowait,
        arguments,
    }
}

/// Asks for one message.
pub(crate) fn get(queue: &str, no_ack: bool) -> Method {
    Method::BasicGet {
        queue: text(queue),
        no_ack,
    }
}

/// Acknowledges one delivery.
pub fn ack(delivery_tag: u64) -> Method {
    Method::BasicAck {
        delivery_tag,
        multiple: false,
    }
}

/// Rejects one delivery, with or without a requeue.
pub fn nack(delivery_tag: u64, requeue: bool) -> Method {
    Method::BasicNack {
        delivery_tag,
        multiple: false,
        requeue,
    }
}

/// Asks for confirms.
pub fn confirm_select() -> Method {
    Method::ConfirmSelect { nowait: false }
}

/// Closes a channel.
pub(crate) fn close_channel() -> Method {
    Method::ChannelClose {
        reply_code: 200,
        reply_text: Bytes::new(),
        class_id: 0,
        method_id: 0,
    }
}
