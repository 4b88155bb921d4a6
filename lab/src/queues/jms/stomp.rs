//! The client's side of STOMP 1.2: the frames that senders and receivers write, and those that they
//! read.

use bytes::Bytes;
use tabmq_stomp::frame::{Frame, Splitter, Version, Writer};

use super::spec::{Destination, ReceiverSpec, SenderSpec};
use crate::queues::publisher::{Outgoing, POISON};
use crate::queues::worker::{ROUTE, Task};

#[derive(Clone, Default)]
pub(crate) struct StompClient {
    /// True once CONNECTED has come.
    pub is_connected: bool,
    input: Vec<u8>,
    splitter: Splitter,
    output: Vec<u8>,
}

impl StompClient {
    /// Creates a client with a CONNECT frame ready to send.
    pub(crate) fn new(client_id: &str) -> Self {
        let mut client = Self::default();
        Writer::new(&mut client.output, Version::V1_0, "CONNECT")
            .header("accept-version", Version::V1_2.as_str())
            .header("host", "/")
            .header("client-id", client_id)
            .end(b"");
        client
    }

    /// Sends a message. With a `receipt`, the server answers when it has taken responsibility for
    /// it.
    pub(crate) fn send(&mut self, spec: &SenderSpec, message: &Outgoing, receipt: Option<u64>) {
        let key = Some(&*message.key).filter(|key| !key.is_empty());
        let mut frame = self.frame("SEND");
        frame
            .header("destination", spec.destination.to_string())
            .header("persistent", spec.persistent.to_string())
            .optional("receipt", receipt.map(|number| number.to_string()))
            .optional("type", message.is_poison.then_some(POISON))
            .optional("key", key)
            .optional("JMSXGroupID", key.filter(|_| spec.grouped));
        if let Some((name, value)) = spec.property_of(message.index) {
            frame.header(name, value);
        }
        frame.end(message.body.as_bytes());
    }

    /// Sends a copy of a delivery, and asks for a receipt.
    pub(crate) fn forward(&mut self, to: &Destination, copy: &Task) {
        self.frame("SEND")
            .header("destination", to.to_string())
            .header("persistent", "true")
            .header("receipt", "copy")
            .header(ROUTE, &*copy.route)
            .optional("type", copy.is_poison.then_some(POISON))
            .optional("JMSXGroupID", copy.group.as_deref())
            .end(&copy.body);
    }

    pub(crate) fn subscribe(&mut self, spec: &ReceiverSpec) {
        self.frame("SUBSCRIBE")
            .header("id", &*spec.client)
            .header("destination", spec.destination.to_string())
            .header(
                "ack",
                if spec.auto_ack {
                    "auto"
                } else {
                    "client-individual"
                },
            )
            .header("activemq.prefetchSize", spec.prefetch.0.to_string())
            .optional(
                "activemq.subscriptionName",
                spec.durable.then_some(&*spec.client),
            )
            .optional("selector", spec.selector.as_deref())
            .end(b"");
    }

    /// Sends an ACK or a NACK. `id` is the header `ack` of the MESSAGE.
    pub(crate) fn settle(&mut self, id: &[u8], is_done: bool) {
        self.frame(if is_done { "ACK" } else { "NACK" })
            .header("id", id)
            .end(b"");
    }

    /// What is to be written into the socket.
    pub(crate) fn take_bytes(&mut self) -> Option<Bytes> {
        (!self.output.is_empty()).then(|| std::mem::take(&mut self.output).into())
    }

    pub(crate) fn receive(&mut self, bytes: &[u8]) {
        self.input.extend_from_slice(bytes);
    }

    /// The next whole frame, or what is wrong with it.
    pub(crate) fn pop(&mut self) -> Result<Option<Frame>, &'static str> {
        self.input.drain(..self.splitter.padding(&self.input));
        let Some((head, whole)) = self.splitter.measure(&self.input)? else {
            return Ok(None);
        };
        let version = if self.is_connected {
            Version::V1_2
        } else {
            Version::V1_0
        };
        let frame = Frame::read(self.input.drain(..whole).collect(), head, version)?;
        self.is_connected |= frame.command == "CONNECTED";
        Ok(Some(frame))
    }

    fn frame(&mut self, command: &str) -> Writer<'_> {
        Writer::new(&mut self.output, Version::V1_2, command)
    }
}
