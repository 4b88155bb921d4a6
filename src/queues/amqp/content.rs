//! Puts a published message together from its method, header and body frames.
//!
//! The message is copied out of the received chunks, since a queue may keep it for long and a chunk
//! holds many messages.

use bytes::Bytes;
use tabmq_queues::{Message, Name, codec};

use crate::exception::{Code, Exception};
use crate::frame::{BASIC_CLASS, ContentHeader, Frame, Kind};
use crate::limits::FRAME_BYTES_MAX;

/// The class and number of basic.publish.
pub(crate) const PUBLISH: (u16, u16) = (BASIC_CLASS, 40);
/// The estimated memory of a held message, besides its bytes.
const OVERHEAD_BYTES: usize = 256;
/// Room for the usual properties, so that they need no second allocation.
const PROPERTIES_BYTES_USUAL: usize = 16;

/// A whole publish. Its properties are not decoded, so that a transaction holds no more than was
/// sent.
#[derive(Debug, Clone)]
pub(crate) struct Publish {
    pub mandatory: bool,
    exchange: Name,
    routing_key: Bytes,
    properties: Bytes,
    body: Bytes,
}

impl Publish {
    pub(crate) fn held_bytes(&self) -> usize {
        OVERHEAD_BYTES
            + self.exchange.len()
            + self.routing_key.len()
            + self.properties.len()
            + self.body.len()
    }

    pub(crate) fn into_message(mut self) -> Result<Message, Exception> {
        let wrong = |cause: &dyn std::fmt::Display| {
            Code::FRAME_ERROR.because(format!("cannot decode the properties: {cause}"))
        };
        let mut properties =
            codec::read_properties(&mut self.properties).map_err(|cause| wrong(&cause))?;
        if !self.properties.is_empty() {
            return Err(wrong(&"bytes follow the last one"));
        }

        tabmq_queues::amqp1::drop_sections(&mut properties);

        Ok(Message {
            exchange: self.exchange,
            routing_key: self.routing_key,
            properties,
            body: self.body,
        })
    }
}

/// Collects the header and body frames of a publish until its content is complete.
#[derive(Debug, Clone)]
pub(crate) struct ContentAssembler {
    mandatory: bool,
    exchange: Name,
    /// The routing key, then the properties.
    head: Vec<u8>,
    key_bytes: usize,
    /// `None` until the header frame has come.
    body_bytes: Option<u64>,
    /// The number of body bytes received. If the message is too large, they are counted but not
    /// kept.
    received: u64,
    body: Vec<u8>,
}

impl ContentAssembler {
    pub(crate) fn new(exchange: Name, routing_key: &[u8], mandatory: bool) -> Self {
        let mut head = Vec::with_capacity(routing_key.len() + PROPERTIES_BYTES_USUAL);
        head.extend_from_slice(routing_key);
        Self {
            mandatory,
            exchange,
            head,
            key_bytes: routing_key.len(),
            body_bytes: None,
            received: 0,
            body: Vec::new(),
        }
    }

    pub(crate) fn held_bytes(&self) -> usize {
        self.head.len() + self.body.capacity()
    }

    /// Takes the channel's next frame. True if the message is whole.
    pub(crate) fn add(&mut self, frame: Frame, body_bytes_max: u64) -> Result<bool, Exception> {
        let size = match (self.body_bytes, frame.kind) {
            (None, Kind::Header) => self.add_header(frame.payload)?,
            (None, _) => return Err(expected_header("non content header frame")),
            (Some(size), Kind::Body) => self
                .add_body(&frame.payload, size, body_bytes_max)
                .map(|()| size)?,
            (Some(_), _) => {
                return Err(Code::UNEXPECTED_FRAME
                    .because("expected content body, got non content body frame instead"));
            }
        };

        // An oversized message is refused only after its last frame, as in RabbitMQ, because
        // amqplib reuses the number of a closed channel while it still sends.
        if self.received == size && size > body_bytes_max {
            return Err(Code::PRECONDITION_FAILED.because(format!(
                "message size {size} is larger than configured max size {body_bytes_max}"
            )));
        }
        Ok(self.received == size)
    }

    pub(crate) fn finish(self) -> Publish {
        let mut properties = Bytes::from(self.head);
        let routing_key = properties.split_to(self.key_bytes);
        Publish {
            mandatory: self.mandatory,
            exchange: self.exchange,
            routing_key,
            properties,
            body: self.body.into(),
        }
    }

    /// Takes the content header, and returns the size of the body that it announces.
    fn add_header(&mut self, payload: Bytes) -> Result<u64, Exception> {
        let header = ContentHeader::decode(payload)
            .map_err(|_| expected_header("non content header frame"))?;
        if header.class != BASIC_CLASS {
            return Err(expected_header(&format!("one for class {}", header.class)));
        }
        self.head.reserve_exact(header.properties.len());
        self.head.extend_from_slice(&header.properties);
        Ok(*self.body_bytes.insert(header.body_size))
    }

    fn add_body(&mut self, part: &[u8], size: u64, body_bytes_max: u64) -> Result<(), Exception> {
        self.received += part.len() as u64;
        if self.received > size {
            let text = format!(
                "the body frames have more than the {size} bytes that the content header gives"
            );
            return Err(Code::FRAME_ERROR.because(text));
        }

        if size > body_bytes_max {
            return Ok(());
        }

        let length = self.received as usize;
        let size = size as usize;
        // The buffer grows with the bytes that have arrived, so an announced size alone costs no
        // memory. It ends with exactly that size.
        if length > self.body.capacity() {
            let capacity = (length * 4).max(FRAME_BYTES_MAX as usize / 4).min(size);
            self.body.reserve_exact(capacity - self.body.len());
        }
        self.body.extend_from_slice(part);
        Ok(())
    }
}

fn expected_header(got: &str) -> Exception {
    Code::UNEXPECTED_FRAME.because(format!(
        "expected content header for class {BASIC_CLASS}, got {got} instead"
    ))
}
