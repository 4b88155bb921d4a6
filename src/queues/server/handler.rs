//! The interface through which a socket drives its protocol, and its implementation for each
//! protocol.

use bytes::Bytes;
use tabmq_base::time::{Duration, Instant};
use tabmq_jms::Context;
use tabmq_queues::{Output, PortUsers};

use crate::jobs;

/// Why publishers must wait.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Block {
    /// The reason that clients are given, in RabbitMQ's words where it has any.
    pub reason: &'static str,
    /// True if the block may last long, so that clients are told of it.
    pub is_alarm: bool,
}

/// The server's side of one connection in some protocol. It is a state machine that turns received
/// bytes into calls on the queues, and their outputs into bytes to send.
pub trait ProtocolHandler {
    /// Sets who may log in.
    fn set_port_users(&mut self, users: PortUsers);
    /// Takes bytes of the client.
    fn receive(&mut self, bytes: Bytes, context: &mut Context);
    /// Takes an output of the queues.
    fn output(&mut self, output: Output, context: &mut Context);
    /// With a block, the handler stops reading at the next publish. With `None`, it reads on.
    fn set_block(&mut self, _: Option<Block>, _: &mut Context) {}
    /// True if it has stopped at a publish.
    fn is_held_up(&self) -> bool {
        false
    }
    /// Handles the timers that are due.
    fn tick(&mut self, _: &mut Context) {}
    /// A reset has deleted all messages, also those that the client holds.
    fn messages_deleted(&mut self, _: &mut Context) {}
    /// The socket is closed. The queues still have the connection.
    fn end(&mut self, _: &mut Context) {}
    /// When `tick` is due.
    fn deadline(&self) -> Option<Instant>;
    /// Moves the deadlines back.
    fn postpone(&mut self, _: Duration) {}
    /// The number of bytes that `take_bytes` would give.
    fn unsent_bytes(&self) -> usize;
    /// All bytes to send.
    fn take_bytes(&mut self) -> Vec<u8>;
    /// The number of received bytes that were used since the last call.
    fn take_read(&mut self) -> usize;
    /// True if the socket is to be closed after `take_bytes`.
    fn is_closed(&self) -> bool;
}

/// Implements the trait's methods that each connection type has itself, with the same signatures.
macro_rules! own_methods {
    () => {
        own_methods! {
            fn set_port_users(self: &mut Self, users: PortUsers);
            fn is_held_up(self: &Self) -> bool;
            fn deadline(self: &Self) -> Option<Instant>;
            fn postpone(self: &mut Self, by: Duration);
            fn unsent_bytes(self: &Self) -> usize;
            fn take_bytes(self: &mut Self) -> Vec<u8>;
            fn take_read(self: &mut Self) -> usize;
            fn is_closed(self: &Self) -> bool;
        }
    };
    ($(fn $name:ident($($argument:ident: $kind:ty),*) $(-> $result:ty)?;)+) => {
        $(fn $name($($argument: $kind),*) $(-> $result)? { Self::$name($($argument),*) })+
    };
}

fn is_alarm(block: Option<Block>) -> bool {
    block.is_some_and(|block| block.is_alarm)
}

impl ProtocolHandler for tabmq_amqp::Connection {
    own_methods!();

    fn receive(&mut self, bytes: Bytes, context: &mut Context) {
        self.receive(context.now, bytes, context.queues);
    }

    fn output(&mut self, output: Output, context: &mut Context) {
        self.output(context.now, output, context.queues);
    }

    fn set_block(&mut self, block: Option<Block>, context: &mut Context) {
        self.set_blocked(
            context.now,
            block.map(|it| it.reason),
            is_alarm(block),
            context.queues,
        );
    }

    fn tick(&mut self, context: &mut Context) {
        self.tick(context.now, context.queues);
    }
}

impl ProtocolHandler for tabmq_amqp1::rabbitmq::Connection {
    own_methods!();

    fn receive(&mut self, bytes: Bytes, context: &mut Context) {
        self.receive(context.now, &bytes, context.queues);
    }

    fn output(&mut self, output: Output, context: &mut Context) {
        self.output(context.now, output, context.queues);
    }

    fn set_block(&mut self, block: Option<Block>, context: &mut Context) {
        self.set_blocked(
            context.now,
            block.is_some(),
            is_alarm(block),
            context.queues,
        );
    }

    fn tick(&mut self, context: &mut Context) {
        self.tick(context.now, context.queues);
    }

    fn end(&mut self, context: &mut Context) {
        self.end(context.queues);
    }
}

impl ProtocolHandler for tabmq_stomp::rabbitmq::Connection {
    own_methods!();

    fn receive(&mut self, bytes: Bytes, context: &mut Context) {
        self.receive(context.now, &bytes, context.queues);
    }

    fn output(&mut self, output: Output, context: &mut Context) {
        self.output(context.now, output, context.queues);
    }

    fn set_block(&mut self, block: Option<Block>, context: &mut Context) {
        self.set_blocked(context.now, block.is_some(), context.queues);
    }

    fn tick(&mut self, context: &mut Context) {
        self.tick(context.now, context.queues);
    }

    fn end(&mut self, context: &mut Context) {
        self.end(context.queues);
    }
}

impl ProtocolHandler for tabmq_jms::Connection {
    own_methods!();

    fn receive(&mut self, bytes: Bytes, context: &mut Context) {
        self.receive(&bytes, context);
    }

    fn output(&mut self, output: Output, context: &mut Context) {
        self.output(output, context);
    }

    fn set_block(&mut self, block: Option<Block>, context: &mut Context) {
        self.set_blocked(block.is_some(), context);
    }

    fn tick(&mut self, context: &mut Context) {
        self.tick(context);
    }

    fn messages_deleted(&mut self, context: &mut Context) {
        self.messages_deleted(context);
    }

    fn end(&mut self, context: &mut Context) {
        self.end(context);
    }
}

/// The requests of jobs are not handled here, but in `Sockets::serve_jobs`.
impl ProtocolHandler for jobs::Connection {
    /// No port serves this protocol, so a connection that comes through one is closed.
    fn set_port_users(&mut self, _: PortUsers) {
        self.is_closed = true;
    }

    fn receive(&mut self, bytes: Bytes, _: &mut Context) {
        self.receive(&bytes);
    }

    fn output(&mut self, output: Output, context: &mut Context) {
        self.take_output(output, context.queues);
    }

    fn messages_deleted(&mut self, _: &mut Context) {
        self.cancel_deleted();
    }

    fn deadline(&self) -> Option<Instant> {
        self.deadline()
    }

    fn unsent_bytes(&self) -> usize {
        self.output.len()
    }

    fn take_bytes(&mut self) -> Vec<u8> {
        std::mem::take(&mut self.output)
    }

    fn take_read(&mut self) -> usize {
        std::mem::take(&mut self.read)
    }

    fn is_closed(&self) -> bool {
        self.is_closed
    }
}
