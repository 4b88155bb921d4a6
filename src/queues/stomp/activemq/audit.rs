//! Warns of the headers and destinations that are accepted, but do not do what their sender
//! expects.

use tabmq_queues::Queues;
use tabmq_queues::audit::Place;
use tabmq_queues::jms::VHOST;

use super::destinations::Destinations;
use super::options;
use crate::frame::Frame;

const RABBITMQ_PREFIXES: [&str; 3] = ["/exchange/", "/amq/queue/", "/reply-queue/"];

/// Looks at a frame that was accepted. `had_login`: the port has checked this frame's password.
pub(crate) fn audit(frame: &Frame, had_login: bool, queues: &mut Queues) {
    let (place, owner) = match &frame.command[..] {
        b"CONNECT" | b"STOMP" => (Place::Connect, "a STOMP CONNECT frame"),
        b"SEND" => (Place::Publish, "a STOMP SEND frame"),
        b"SUBSCRIBE" => (Place::Subscribe, "a STOMP SUBSCRIBE frame"),
        b"UNSUBSCRIBE" => (Place::Subscribe, "a STOMP UNSUBSCRIBE frame"),
        b"NACK" => (Place::Nack, "a STOMP NACK frame"),
        _ => return,
    };
    for (name, value) in &frame.headers {
        let text = || String::from_utf8_lossy(value);
        let is_ignored = match (place, &name[..]) {
            (_, b"receipt" | b"content-length") => false,
            (_, b"destination") => {
                audit_destination(&text(), place, queues);
                false
            }
            (Place::Connect, b"host") => value != VHOST && queues.vhost(&text()).is_some(),
            (Place::Connect, b"login") => {
                !had_login && value != "guest" && queues.user(&text()).is_some()
            }
            (Place::Publish, b"persistent") => value != "true" && value != "false",
            (Place::Publish, b"transformation" | b"JMSXUserID") | (Place::Nack, b"requeue") => true,
            // The other headers are the message's.
            (Place::Publish | Place::Nack, _) => false,
            (Place::Subscribe, b"ack") => {
                !matches!(&value[..], b"auto" | b"client" | b"client-individual")
            }
            (Place::Subscribe, b"browser" | b"activemq.exclusive" | b"activemq.noLocal") => {
                !is_boolean(value)
            }
            _ => {
                queues.audit_setting(place, &String::from_utf8_lossy(name), &owner);
                false
            }
        };
        if is_ignored {
            queues.ignore_setting(place, &String::from_utf8_lossy(name), &owner);
        }
    }
}

fn audit_destination(text: &str, place: Place, queues: &mut Queues) {
    let owner = format_args!("the STOMP destination '{text:.255}'");
    for (name, _) in options::parts(text, Destinations::has_prefix) {
        if let Some(prefix) = RABBITMQ_PREFIXES
            .into_iter()
            .find(|prefix| name.starts_with(prefix))
        {
            queues.ignore_setting(Place::Destination, prefix, &owner);
        }
    }
    for (name, value) in options::options(text, Destinations::has_prefix) {
        // A program often has one name for its producers and its consumers, so `consumer.` on a
        // SEND is no mistake.
        let is_ignored = match options::header_of(name) {
            Some("activemq.exclusive" | "activemq.noLocal") => !is_boolean(&value),
            Some(_) => false,
            None => place != Place::Publish || !name.starts_with("consumer."),
        };
        if is_ignored {
            queues.ignore_setting(Place::Destination, name, &owner);
        }
    }
}

fn is_boolean(value: &[u8]) -> bool {
    value.eq_ignore_ascii_case(b"true") || value.eq_ignore_ascii_case(b"false")
}
