//! The types of frames and of the objects in them.

#![expect(missing_docs, reason = "named as in ActiveMQ's `CommandTypes`")]

pub const WIRE_FORMAT_INFO: u8 = 1;
pub const BROKER_INFO: u8 = 2;
pub const CONNECTION_INFO: u8 = 3;
pub(crate) const SESSION_INFO: u8 = 4;
pub const CONSUMER_INFO: u8 = 5;
pub const PRODUCER_INFO: u8 = 6;
pub const TRANSACTION_INFO: u8 = 7;
pub const DESTINATION_INFO: u8 = 8;
pub const REMOVE_SUBSCRIPTION_INFO: u8 = 9;
pub(crate) const KEEP_ALIVE_INFO: u8 = 10;
pub const SHUTDOWN_INFO: u8 = 11;
pub const REMOVE_INFO: u8 = 12;
pub(crate) const CONTROL_COMMAND: u8 = 14;
pub(crate) const FLUSH_COMMAND: u8 = 15;
pub const CONNECTION_ERROR: u8 = 16;
pub const CONSUMER_CONTROL: u8 = 17;
pub(crate) const CONNECTION_CONTROL: u8 = 18;
pub(crate) const PRODUCER_ACK: u8 = 19;
pub const MESSAGE_PULL: u8 = 20;
pub const MESSAGE_DISPATCH: u8 = 21;
pub const MESSAGE_ACK: u8 = 22;
pub(crate) const MESSAGE: u8 = 23;
pub const BYTES_MESSAGE: u8 = 24;
pub const MAP_MESSAGE: u8 = 25;
pub(crate) const OBJECT_MESSAGE: u8 = 26;
pub(crate) const STREAM_MESSAGE: u8 = 27;
pub const TEXT_MESSAGE: u8 = 28;
pub const BLOB_MESSAGE: u8 = 29;
pub const RESPONSE: u8 = 30;
pub const EXCEPTION_RESPONSE: u8 = 31;
/// A topic, a temporary queue and a temporary topic follow.
pub const QUEUE: u8 = 100;
pub(crate) const TEMP_TOPIC: u8 = 103;
pub const MESSAGE_ID: u8 = 110;
pub const LOCAL_TRANSACTION_ID: u8 = 111;
pub const XA_TRANSACTION_ID: u8 = 112;
pub const CONNECTION_ID: u8 = 120;
pub(crate) const SESSION_ID: u8 = 121;
pub const CONSUMER_ID: u8 = 122;
pub const PRODUCER_ID: u8 = 123;
pub(crate) const BROKER_ID: u8 = 124;

/// The fields of an object that a client may put into another, in the letters of `codec`.
pub(crate) fn fields(kind: u8) -> Option<&'static str> {
    Some(match kind {
        CONNECTION_INFO => "ibosssabbbbbs",
        CONSUMER_INFO => "iboboiibsssbbbyaobbba",
        PRODUCER_INFO => "ibooabi",
        DESTINATION_INFO => "ibooyla",
        REMOVE_INFO => "ibol",
        MESSAGE..=TEXT_MESSAGE => "iboooooosisblyolsxxoobialsbballb",
        QUEUE..=TEMP_TOPIC | CONNECTION_ID | BROKER_ID => "s",
        MESSAGE_ID => "soll",
        LOCAL_TRANSACTION_ID => "lo",
        XA_TRANSACTION_ID => "ixx",
        SESSION_ID => "sl",
        CONSUMER_ID | PRODUCER_ID => "sll",
        _ => return None,
    })
}
