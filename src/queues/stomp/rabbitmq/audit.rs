//! Warns of the headers of SUBSCRIBE that RabbitMQ accepts and ignores.

use tabmq_queues::Queues;
use tabmq_queues::audit::Place;

use super::declaration::{describes_queue, stream_offset};
use super::destination::Destination;
use super::headers::boolean;
use crate::frame::Frame;

pub(crate) fn audit_subscribe(frame: &Frame, from: &Destination, queues: &mut Queues) {
    for (name, value) in &frame.headers {
        let name = String::from_utf8_lossy(name);
        let has_effect = match &*name {
            "destination" | "id" | "ack" | "prefetch-count" | "x-priority" | "x-stream-filter" => {
                true
            }
            "receipt" | "content-length" => true,
            "x-stream-match-unfiltered" => boolean(value).is_some(),
            "x-stream-offset" => stream_offset(frame).is_ok_and(|offset| offset.is_some()),
            "x-queue-name" => matches!(from, Destination::Exchange { .. } | Destination::Topic(_)),
            name => describes_queue(name) && !matches!(from, Destination::ExistingQueue(_)),
        };
        if !has_effect {
            queues.ignore_setting(Place::RabbitMqSubscribe, &name, &"a STOMP SUBSCRIBE frame");
        }
    }
}
