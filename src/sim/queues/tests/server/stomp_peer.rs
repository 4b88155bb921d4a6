//! A STOMP client in the harness, whose calls wait in virtual time.

use tabmq_queue_server::{ProtocolKind, SocketId};
use tabmq_queue_sim::{Harness, StompClient};
use tabmq_stomp::frame::Frame;

pub type Headers<'a> = &'a [(&'a str, &'a str)];

pub struct Stomp {
    pub socket: SocketId,
    client: StompClient,
}

impl Stomp {
    pub fn connect(h: &mut Harness) -> Self {
        let socket = h.host.connect_to(h.world.now(), ProtocolKind::Stomp);
        let mut peer = Self {
            socket,
            client: StompClient::connecting(&[]),
        };
        peer.flush(h);
        assert_eq!(peer.next(h).command, "CONNECTED");
        peer
    }

    /// Connects and subscribes with individual acks and these additional headers.
    pub fn reading(h: &mut Harness, destination: &str, headers: Headers) -> Self {
        let mut peer = Self::connect(h);
        let subscription = [
            ("id", "s"),
            ("destination", destination),
            ("ack", "client-individual"),
        ];
        assert_eq!(
            peer.call(h, "SUBSCRIBE", &[headers, &subscription].concat(), ""),
            None
        );
        peer
    }

    pub fn write(&mut self, h: &mut Harness, command: &str, headers: Headers, body: &str) {
        self.client.send(command, headers, body.as_bytes());
        self.flush(h);
    }

    /// Sends a persistent message, and does not wait.
    pub fn send(&mut self, h: &mut Harness, destination: &str, headers: Headers, body: &str) {
        self.write(
            h,
            "SEND",
            &[
                headers,
                &[("destination", destination), ("persistent", "true")],
            ]
            .concat(),
            body,
        );
    }

    /// Sends a frame and waits for its receipt. Returns the error's message if an ERROR comes
    /// instead.
    pub fn call(
        &mut self,
        h: &mut Harness,
        command: &str,
        headers: Headers,
        body: &str,
    ) -> Option<String> {
        self.write(h, command, &[headers, &[("receipt", "r")]].concat(), body);
        let answer = self.next(h);
        assert_eq!(
            answer.text("receipt-id").as_deref(),
            Some("r"),
            "{answer:?}"
        );
        answer.text("message")
    }

    /// Waits until all that it has sent is stored.
    pub fn disconnect(mut self, h: &mut Harness) {
        assert_eq!(self.call(h, "DISCONNECT", &[], ""), None);
    }

    /// The next frame, if one has come.
    pub fn poll(&mut self, h: &mut Harness) -> Option<Frame> {
        self.client.receive(&std::mem::take(
            &mut h.received.entry(self.socket).or_default().0,
        ));
        self.client.pop()
    }

    pub fn next(&mut self, h: &mut Harness) -> Frame {
        h.wait_for("a frame", |h| self.poll(h))
    }

    /// Acks the next message, and returns its body.
    pub fn take(&mut self, h: &mut Harness) -> String {
        let frame = self.next(h);
        self.write(
            h,
            "ACK",
            &[(
                "id",
                &frame.text("ack").unwrap_or_else(|| panic!("{frame:?}")),
            )],
            "",
        );
        String::from_utf8_lossy(&frame.body).into_owned()
    }

    fn flush(&mut self, h: &mut Harness) {
        h.host.send(
            h.world.now(),
            self.socket,
            self.client.take_bytes().unwrap_or_default(),
        );
    }
}

pub fn ready(h: &Harness, queue: &str) -> u64 {
    h.host
        .queues()
        .and_then(|queues| queues.queue("/", queue))
        .map_or(0, |queue| queue.ready)
}

pub fn wait_until_closed(h: &mut Harness, socket: SocketId) {
    h.run_until("the socket is closed", |h| {
        h.received
            .get(&socket)
            .is_some_and(|(_, is_closed)| *is_closed)
    });
}
