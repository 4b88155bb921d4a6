//! Builds the frames of an OpenWire client, for tests that need frames that Java's client does not
//! send.

use tabmq_openwire::codec::Writer;
use tabmq_openwire::types;

/// The id of the connection in all frames.
const CONNECTION: &[u8] = b"ID:client";

/// A command with the id 7, which asks for a response.
pub fn command(kind: u8, fields: impl FnOnce(&mut Writer)) -> Vec<u8> {
    let mut frame = Vec::new();
    Writer::frame(&mut frame, kind, |to| fields(to.int(7).byte(true)));
    frame
}

/// WireFormatInfo without options, and ConnectionInfo of a client that reconnects.
pub fn handshake(client_id: &str) -> Vec<u8> {
    let mut frames = Vec::new();
    Writer::frame(&mut frames, types::WIRE_FORMAT_INFO, |to| {
        to.0.extend(b"ActiveMQ");
        to.int(12).zeros("x");
    });
    frames.extend(command(types::CONNECTION_INFO, |to| {
        to.object(types::CONNECTION_ID).string(Some(CONNECTION));
        to.string(Some(client_id.as_bytes()))
            .zeros("ssabbb")
            .byte(true)
            .zeros("bs");
    }));
    frames
}

/// Writes the id of the only producer, or with `CONSUMER_ID` of the only consumer.
pub fn id<'a, 'b>(to: &'a mut Writer<'b>, kind: u8) -> &'a mut Writer<'b> {
    to.object(kind).string(Some(CONNECTION)).long(1).long(1)
}

/// Writes the id of the only transaction, or none.
pub fn transaction<'a, 'b>(to: &'a mut Writer<'b>, is_in_one: bool) -> &'a mut Writer<'b> {
    if !is_in_one {
        return to.zeros("o");
    }
    to.object(types::LOCAL_TRANSACTION_ID)
        .long(1)
        .object(types::CONNECTION_ID)
        .string(Some(CONNECTION))
}

/// Writes the id of a message of the only producer.
pub fn message_id<'a, 'b>(to: &'a mut Writer<'b>, sequence: i64) -> &'a mut Writer<'b> {
    id(to.object(types::MESSAGE_ID).zeros("s"), types::PRODUCER_ID)
        .long(sequence)
        .long(0)
}

/// A persistent message.
#[derive(Debug, Clone, Copy)]
pub struct Message<'a> {
    /// The type of its frame.
    pub kind: u8,
    /// A queue, or any destination with its scheme.
    pub to: &'a str,
    /// The producer's sequence number for it.
    pub sequence: i64,
    /// True if it is part of the transaction.
    pub is_transacted: bool,
    /// The encoded content.
    pub content: &'a [u8],
    /// The encoded properties.
    pub properties: &'a [u8],
    /// The encoded field `structure`, including the byte that says whether it is present.
    pub structure: &'a [u8],
    /// The message's flag `compressed`. The content is sent as it is, whatever the flag says.
    pub is_compressed: bool,
}

impl<'a> Message<'a> {
    /// A BytesMessage without properties.
    pub fn new(to: &'a str, sequence: i64, content: &'a [u8]) -> Self {
        let kind = types::BYTES_MESSAGE;
        let properties = &[];
        let structure = &[0];
        Self {
            kind,
            to,
            sequence,
            is_transacted: false,
            content,
            properties,
            structure,
            is_compressed: false,
        }
    }

    /// Its frame.
    pub fn frame(self) -> Vec<u8> {
        command(self.kind, |to| {
            id(to, types::PRODUCER_ID)
                .object(types::QUEUE)
                .string(Some(self.to.as_bytes()));
            message_id(
                transaction(to, self.is_transacted).zeros("o"),
                self.sequence,
            );
            to.zeros("osis").byte(true).zeros("lyols");
            for bytes in [self.content, self.properties] {
                to.byte(true).sized(|to| to.0.extend(bytes));
            }
            to.0.extend(self.structure);
            to.zeros("o").byte(self.is_compressed).zeros("ialsbballb");
        })
    }
}
