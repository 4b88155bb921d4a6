//! The server's side of one socket, for OpenWire and for ActiveMQ's dialects of STOMP and AMQP 1.0.

use std::fmt::Debug;

use bytes::Bytes;
use dyn_clone::DynClone;
use tabmq_base::time::{Duration, Instant};
use tabmq_queues::flow::{Flow, Stall};
use tabmq_queues::{ConnectionId, Output, PortUsers};

use crate::limits::{
    HANDSHAKE_TIMEOUT, PENDING_ANSWERS_MAX, UNREAD_BYTES_MAX, UNSENT_ANSWER_BYTES_MAX,
};
use crate::{Client, Context, Event, Link};

/// What `Wire::read` has done.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Progress {
    /// It has handled a frame.
    Handled,
    /// The input has no whole frame.
    Incomplete,
    /// The next frame sends a message, and the link is blocked.
    Blocked,
}

/// The codec of one protocol. It turns frames into calls on the `Client`, and the client's events
/// into frames.
pub trait Wire: Debug + DynClone {
    /// Handles the next frame of the input.
    fn read(&mut self, link: &mut Link, client: &mut Client, context: &mut Context) -> Progress;
    /// Writes an event.
    fn event(&mut self, event: Event, link: &mut Link);
    /// Writes a heartbeat.
    fn heartbeat(&self, to: &mut Vec<u8>);
}

dyn_clone::clone_trait_object!(Wire);

/// One client's connection. It turns received bytes into calls on the queues, and their outputs
/// into bytes to send.
#[derive(Debug, Clone)]
pub struct Connection {
    wire: Box<dyn Wire>,
    link: Link,
    client: Client,
    flow: Flow,
    /// The bytes of answers in the output.
    answer_bytes: usize,
    has_received: bool,
}

impl Connection {
    /// A new connection. `name` has the form `127.0.0.1:50000 -> 127.0.0.1:61613`.
    pub fn new(now: Instant, id: ConnectionId, name: String, wire: Box<dyn Wire>) -> Self {
        let link = Link::new(now, HANDSHAKE_TIMEOUT);
        let client = Client::new(id, name);
        Self {
            wire,
            link,
            client,
            flow: Flow::new(now),
            answer_bytes: 0,
            has_received: false,
        }
    }

    /// Call it after a reset has deleted all messages.
    pub fn messages_deleted(&mut self, context: &mut Context) {
        self.client.free_prefetch(context);
    }

    /// Lets only these users log in. Call it before `receive`.
    pub fn set_port_users(&mut self, users: PortUsers) {
        self.client.port_users = Some(users);
    }

    /// Takes received bytes, in chunks of any size.
    pub fn receive(&mut self, bytes: &Bytes, context: &mut Context) {
        let is_first = !self.has_received;
        self.has_received = true;
        self.flow.receive(bytes.len());
        self.link.receive(context.now, bytes);
        self.read(context);

        // Artemis serves AMQP 1.0 on the port of OpenWire.
        let is_foreign = is_first && self.client.encode.is_none();
        if is_foreign && matches!(bytes[..], [b'A', b'M', b'Q', b'P', _, 1, 0, 0, ..]) {
            let text = "refused a client that speaks AMQP 1.0 on a port for OpenWire or STOMP. Open a port for it with --activemq-amqp-port, or with --amqp-port for RabbitMQ's dialect (in listen: activemqAmqpPort, amqpPort).";
            context
                .queues
                .warn("unsupported protocols", "AMQP 1.0 for JMS", text);
        }

        if self.link.input.len() > UNREAD_BYTES_MAX {
            let text =
                format!("More than {UNREAD_BYTES_MAX} bytes wait to be read; keep to the window");
            self.wire.event(Event::Closed(text), &mut self.link);
        }
    }

    /// Takes an output of the queues for this connection.
    pub fn output(&mut self, output: Output, context: &mut Context) {
        self.client.output(output, context);
        self.resume(context);
    }

    /// True if it has stopped at a message or waits for credit, after `set_blocked`.
    pub fn is_held_up(&self) -> bool {
        self.link.is_blocked
            && (matches!(self.flow.stall, Some(Stall::Busy | Stall::Blocked))
                || self.client.is_starved)
    }

    /// While blocked, the connection stops at its next message.
    pub fn set_blocked(&mut self, is_blocked: bool, context: &mut Context) {
        self.link.is_blocked = is_blocked;
        self.resume(context);
    }

    /// Sends a heartbeat, ends what has timed out, and reads on after `take_bytes` has made room.
    pub fn tick(&mut self, context: &mut Context) {
        let now = context.now;
        if self.flow.excuses_silence() {
            self.link.excuse_silence(now);
        }
        if self.link.tick(now) {
            self.wire.heartbeat(&mut self.link.output);
        }
        if self.link.is_closed() {
            return;
        }

        self.client.end_pulls(context);
        self.resume(context);
    }

    /// The socket is closed. What the client has sent still takes effect, also while blocked, since
    /// it need not wait for answers.
    pub fn end(&mut self, context: &mut Context) {
        self.link.is_blocked = false;
        while self.link.is_open()
            && self.wire.read(&mut self.link, &mut self.client, context) == Progress::Handled
        {
        }
        self.client.close(context);
    }

    /// When `tick` is due. Each call may change it, `take_bytes` too.
    pub fn deadline(&self) -> Option<Instant> {
        let resumption = self.flow.deadline(self.has_unread_answers());
        [self.link.deadline(), self.client.deadline(), resumption]
            .into_iter()
            .flatten()
            .min()
    }

    /// Moves the deadlines back after the process was paused.
    pub fn postpone(&mut self, by: Duration) {
        self.link.postpone(by);
    }

    /// The number of bytes that `take_bytes` would give.
    pub fn unsent_bytes(&self) -> usize {
        self.link.output.len()
    }

    /// All bytes to send. Take them only when the client can read them.
    pub fn take_bytes(&mut self) -> Vec<u8> {
        self.answer_bytes = 0;
        self.link.take_output(self.flow.now)
    }

    /// The number of received bytes that were used since the last call. The bytes of an incomplete
    /// frame are included, because a frame has its own size limit.
    pub fn take_read(&mut self) -> usize {
        self.flow.take_read()
    }

    /// True if the socket is to be closed after `take_bytes`. The server then calls `end` and
    /// `Queues::disconnect`.
    pub fn is_closed(&self) -> bool {
        self.link.is_closed()
    }

    fn has_unread_answers(&self) -> bool {
        self.answer_bytes >= UNSENT_ANSWER_BYTES_MAX
    }

    fn resume(&mut self, context: &mut Context) {
        if self.flow.excuses_silence() {
            self.link.excuse_silence(context.now);
        }
        let must_read = self.flow.stall.is_some() || self.client.encode.is_some();
        if must_read {
            self.read(context)
        } else {
            self.write_events(context.now)
        }
    }

    fn read(&mut self, context: &mut Context) {
        self.flow.stall = loop {
            self.write_events(context.now);
            if !self.link.is_open() {
                self.link.input.clear();
                break None;
            }

            let is_busy = self.client.pending_answers() >= PENDING_ANSWERS_MAX;
            // Only the wire knows whether its next frame is a message.
            if self.flow.stalls(self.has_unread_answers(), is_busy, false) {
                return;
            }

            let steps = context.queues.filter_steps();
            match self.wire.read(&mut self.link, &mut self.client, context) {
                Progress::Handled => self.flow.charge(context.queues.filter_steps() - steps),
                Progress::Incomplete => break None,
                Progress::Blocked => break Some(Stall::Blocked),
            }
        };
    }

    fn write_events(&mut self, now: Instant) {
        self.flow.now = now;
        while let Some(event) = self.client.pop_event().filter(|_| !self.is_closed()) {
            let before = self.link.output.len();
            let is_answer = !matches!(event, Event::Message(_));
            self.wire.event(event, &mut self.link);
            self.answer_bytes += if is_answer {
                self.link.output.len() - before
            } else {
                0
            };
        }
    }
}
