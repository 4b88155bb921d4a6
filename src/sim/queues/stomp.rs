//! A STOMP 1.2 client without I/O.

use bytes::{Buf, Bytes, BytesMut};
use tabmq_stomp::frame::{Frame, Splitter, Version, Writer};

/// The client's end of one STOMP connection. It writes the caller's frames, and splits the server's
/// bytes into frames.
#[derive(Debug, Clone, Default)]
pub struct StompClient {
    input: BytesMut,
    splitter: Splitter,
    output: Vec<u8>,
}

impl StompClient {
    /// Creates a client with a CONNECT frame ready to send, which has these additional headers.
    pub fn connecting(headers: &[(&str, &str)]) -> Self {
        let mut client = Self::default();
        client.send(
            "CONNECT",
            &[&[("accept-version", "1.2")], headers].concat(),
            &[],
        );
        client
    }

    /// Sends a frame.
    pub fn send(&mut self, command: &str, headers: &[(&str, &str)], body: &[u8]) {
        let mut frame = Writer::new(&mut self.output, Version::V1_2, command);
        for (name, value) in headers {
            frame.header(name, value);
        }
        frame.end(body);
    }

    /// The bytes for the server, if there are any.
    pub fn take_bytes(&mut self) -> Option<Bytes> {
        (!self.output.is_empty()).then(|| std::mem::take(&mut self.output).into())
    }

    /// Takes bytes of the server.
    pub fn receive(&mut self, bytes: &[u8]) {
        self.input.extend_from_slice(bytes);
    }

    /// The next whole frame of the server.
    pub fn pop(&mut self) -> Option<Frame> {
        const VALID: &str = "the server's frames are sound";
        self.input.advance(self.splitter.padding(&self.input));
        let (head, whole) = self.splitter.measure(&self.input).expect(VALID)?;
        Some(Frame::read(self.input.split_to(whole).freeze(), head, Version::V1_2).expect(VALID))
    }
}
