//! The protocol of one socket. This is the only file that names protocols.

use bytes::Bytes;
use tabmq_base::time::{Duration, Instant};
use tabmq_jms::{Context, Wire};
use tabmq_queues::{ConnectionId, Output, PortUsers};
use tabmq_stomp::rabbitmq;

use crate::jobs;

/// What a client speaks. The host says so, since only AMQP asks for a password.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProtocolKind {
    /// AMQP 0-9-1, or AMQP 1.0 in RabbitMQ's dialect. The client's header tells them apart.
    Amqp,
    /// STOMP 1.0 to 1.2.
    Stomp,
    /// The protocol of ActiveMQ's JMS client.
    OpenWire,
}

/// What the host knows of a new socket.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Peer {
    /// What the client speaks.
    pub kind: ProtocolKind,
    /// If it speaks STOMP, it does so in RabbitMQ's dialect instead of ActiveMQ's.
    pub has_rabbitmq_dialect: bool,
    /// If it speaks AMQP, that is version 1.0 in ActiveMQ's dialect.
    pub has_activemq_dialect: bool,
    /// The host reports the client's end in any case, so AMQP and STOMP need no heartbeats.
    pub is_in_process: bool,
    /// It is `tabmq/jobs`, whatever `kind` says.
    pub is_for_jobs: bool,
}

impl From<ProtocolKind> for Peer {
    fn from(kind: ProtocolKind) -> Self {
        Self {
            kind,
            has_rabbitmq_dialect: false,
            has_activemq_dialect: false,
            is_in_process: false,
            is_for_jobs: false,
        }
    }
}

/// Why publishers must wait.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Block {
    /// For clients, in RabbitMQ's words where it has any.
    pub reason: &'static str,
    /// True if it may last, so that clients are told.
    pub is_alarm: bool,
}

/// What a socket of AMQP keeps until its protocol header is whole, in case that names version 1.0.
#[derive(Debug, Clone)]
pub struct Undecided {
    id: ConnectionId,
    name: String,
    is_in_process: bool,
    users: Option<PortUsers>,
    block: Option<Block>,
    header: Vec<u8>,
}

/// A state machine: bytes in; bytes and calls on the queues out.
#[derive(Debug, Clone)]
pub enum Protocol {
    Amqp(Box<tabmq_amqp::Connection>, Option<Box<Undecided>>),
    Amqp1(Box<tabmq_amqp1::rabbitmq::Connection>),
    Jms(Box<tabmq_jms::Connection>),
    RabbitMqStomp(Box<rabbitmq::Connection>),
    Jobs(Box<jobs::Connection>),
}

impl Protocol {
    /// The protocol of a new socket. `name` has its addresses.
    pub fn new(now: Instant, id: ConnectionId, name: String, peer: Peer) -> Self {
        let wire: Box<dyn Wire> = match peer.kind {
            _ if peer.is_for_jobs => return Self::Jobs(Box::new(jobs::Connection::new(id, name))),
            ProtocolKind::Amqp if peer.has_activemq_dialect => {
                Box::new(tabmq_amqp1::ActiveMq::new(peer.is_in_process))
            }
            ProtocolKind::Amqp => {
                let mut amqp = tabmq_amqp::Connection::new(now, id, name.clone());
                let is_in_process = peer.is_in_process;
                if is_in_process {
                    amqp.set_in_process();
                }
                let undecided =
                    Undecided { id, name, is_in_process, users: None, block: None, header: Vec::new() };
                return Self::Amqp(Box::new(amqp), Some(Box::new(undecided)));
            }
            ProtocolKind::Stomp if peer.has_rabbitmq_dialect => {
                return Self::RabbitMqStomp(Box::new(rabbitmq::Connection::new(
                    now,
                    id,
                    name,
                    peer.is_in_process,
                )));
            }
            ProtocolKind::Stomp => Box::new(tabmq_stomp::Stomp::new(peer.is_in_process)),
            ProtocolKind::OpenWire => Box::<tabmq_openwire::OpenWire>::default(),
        };
        Self::Jms(Box::new(tabmq_jms::Connection::new(now, id, name, wire)))
    }

    /// Sets who may log in.
    pub fn set_port_users(&mut self, users: PortUsers) {
        match self {
            Self::Amqp(amqp, undecided) => {
                undecided.iter_mut().for_each(|it| it.users = Some(users.clone()));
                amqp.set_port_users(users);
            }
            Self::Amqp1(amqp) => amqp.set_port_users(users),
            Self::Jms(jms) => jms.set_port_users(users),
            Self::RabbitMqStomp(stomp) => stomp.set_port_users(users),
            Self::Jobs(jobs) => jobs.is_closed = true,
        }
    }

    /// Takes bytes of the client.
    pub fn receive(&mut self, bytes: Bytes, context: &mut Context) {
        self.choose_version(&bytes, context);
        match self {
            Self::Amqp(amqp, _) => amqp.receive(context.now, bytes, context.queues),
            Self::Amqp1(amqp) => amqp.receive(context.now, &bytes, context.queues),
            Self::Jms(jms) => jms.receive(&bytes, context),
            Self::RabbitMqStomp(stomp) => stomp.receive(context.now, &bytes, context.queues),
            Self::Jobs(jobs) => jobs.receive(&bytes),
        }
    }

    /// Changes to AMQP 1.0 if these bytes complete its header. AMQP 0-9-1 does nothing before it has a whole one.
    fn choose_version(&mut self, bytes: &[u8], context: &mut Context) {
        let Self::Amqp(_, slot) = self else { return };
        let Some(undecided) = slot else { return };
        let earlier = undecided.header.len();
        undecided.header.extend(bytes.iter().take(8 - earlier));
        let Some(undecided) = slot.take_if(|it| it.header.len() == 8) else { return };
        if let [b'A', b'M', b'Q', b'P', _, 1, 0, 0] = undecided.header[..] {
            let Undecided { id, name, is_in_process, users, block, header } = *undecided;
            let amqp =
                tabmq_amqp1::rabbitmq::Connection::new(context.now, id, name, is_in_process, context.queues);
            *self = Self::Amqp1(Box::new(amqp));
            users.into_iter().for_each(|users| self.set_port_users(users));
            self.set_block(block, context);
            self.receive(Bytes::copy_from_slice(&header[..earlier]), context);
        }
    }

    /// Takes an output of the queues.
    pub fn output(&mut self, output: Output, context: &mut Context) {
        match self {
            Self::Amqp(amqp, _) => amqp.output(context.now, output, context.queues),
            Self::Amqp1(amqp) => amqp.output(context.now, output, context.queues),
            Self::Jms(jms) => jms.output(output, context),
            Self::RabbitMqStomp(stomp) => stomp.output(context.now, output, context.queues),
            Self::Jobs(jobs) => jobs.take_output(output, context.queues),
        }
    }

    /// Stops at the next publish, or goes on.
    pub fn set_block(&mut self, block: Option<Block>, context: &mut Context) {
        let is_alarm = block.is_some_and(|block| block.is_alarm);
        match self {
            Self::Amqp(amqp, undecided) => {
                undecided.iter_mut().for_each(|it| it.block = block);
                amqp.set_blocked(context.now, block.map(|it| it.reason), is_alarm, context.queues)
            }
            Self::Amqp1(amqp) => amqp.set_blocked(context.now, block.is_some(), is_alarm, context.queues),
            Self::Jms(jms) => jms.set_blocked(block.is_some(), context),
            Self::RabbitMqStomp(stomp) => stomp.set_blocked(context.now, block.is_some(), context.queues),
            Self::Jobs(_) => {}
        }
    }

    /// True if it has stopped at a publish.
    pub fn is_held_up(&self) -> bool {
        match self {
            Self::Amqp(amqp, _) => amqp.is_held_up(),
            Self::Amqp1(amqp) => amqp.is_held_up(),
            Self::Jms(jms) => jms.is_held_up(),
            Self::RabbitMqStomp(stomp) => stomp.is_held_up(),
            Self::Jobs(_) => false,
        }
    }

    /// Does what is due.
    pub fn tick(&mut self, context: &mut Context) {
        match self {
            Self::Amqp(amqp, _) => amqp.tick(context.now, context.queues),
            Self::Amqp1(amqp) => amqp.tick(context.now, context.queues),
            Self::Jms(jms) => jms.tick(context),
            Self::RabbitMqStomp(stomp) => stomp.tick(context.now, context.queues),
            Self::Jobs(_) => {}
        }
    }

    /// The socket is closed. Takes the connection from the queues.
    pub fn end(&mut self, id: ConnectionId, context: &mut Context) {
        match self {
            Self::Amqp(..) => {}
            Self::Amqp1(amqp) => amqp.end(context.queues),
            Self::Jms(jms) => jms.end(context),
            Self::RabbitMqStomp(stomp) => stomp.end(context.queues),
            Self::Jobs(_) => {}
        }
        context.queues.disconnect(id);
    }

    /// When `tick` is due.
    pub fn deadline(&self) -> Option<Instant> {
        match self {
            Self::Amqp(amqp, _) => amqp.deadline(),
            Self::Amqp1(amqp) => amqp.deadline(),
            Self::Jms(jms) => jms.deadline(),
            Self::RabbitMqStomp(stomp) => stomp.deadline(),
            Self::Jobs(jobs) => jobs.deadline(),
        }
    }

    /// Moves the deadlines back.
    pub fn postpone(&mut self, by: Duration) {
        match self {
            Self::Amqp(amqp, _) => amqp.postpone(by),
            Self::Amqp1(amqp) => amqp.postpone(by),
            Self::Jms(jms) => jms.postpone(by),
            Self::RabbitMqStomp(stomp) => stomp.postpone(by),
            Self::Jobs(_) => {}
        }
    }

    /// The number of bytes that `take_bytes` would give.
    pub fn unsent_bytes(&self) -> usize {
        match self {
            Self::Amqp(amqp, _) => amqp.unsent_bytes(),
            Self::Amqp1(amqp) => amqp.unsent_bytes(),
            Self::Jms(jms) => jms.unsent_bytes(),
            Self::RabbitMqStomp(stomp) => stomp.unsent_bytes(),
            Self::Jobs(jobs) => jobs.output.len(),
        }
    }

    /// All bytes to send.
    pub fn take_bytes(&mut self) -> Bytes {
        match self {
            Self::Amqp(amqp, _) => amqp.take_bytes().into(),
            Self::Amqp1(amqp) => amqp.take_bytes().into(),
            Self::Jms(jms) => jms.take_bytes().into(),
            Self::RabbitMqStomp(stomp) => stomp.take_bytes().into(),
            Self::Jobs(jobs) => std::mem::take(&mut jobs.output).into(),
        }
    }

    /// The number of received bytes that were used since the last call.
    pub fn take_read(&mut self) -> usize {
        match self {
            Self::Amqp(amqp, _) => amqp.take_read(),
            Self::Amqp1(amqp) => amqp.take_read(),
            Self::Jms(jms) => jms.take_read(),
            Self::RabbitMqStomp(stomp) => stomp.take_read(),
            Self::Jobs(jobs) => std::mem::take(&mut jobs.read),
        }
    }

    /// True if the socket is to be closed after `take_bytes`.
    pub fn is_closed(&self) -> bool {
        match self {
            Self::Amqp(amqp, _) => amqp.is_closed(),
            Self::Amqp1(amqp) => amqp.is_closed(),
            Self::Jms(jms) => jms.is_closed(),
            Self::RabbitMqStomp(stomp) => stomp.is_closed(),
            Self::Jobs(jobs) => jobs.is_closed,
        }
    }
}

#[cfg(test)]
mod tests {
    use tabmq_queues::{Options, Queues};

    use super::*;

    #[test]
    fn the_header_chooses_the_version_of_amqp_however_it_is_split() {
        let now = Instant(0);
        let queues = &mut Queues::new(now, Options { seed: 1, cache_bytes: 0 });
        let context = &mut Context { now, broker: &mut Default::default(), queues };
        // The answers are the header of SASL, and the frame of connection.start.
        for (header, answer) in [(b"AMQP\x03\x01\0\0", &b"AMQP\x03"[..]), (b"AMQP\0\0\x09\x01", &[1, 0, 0])] {
            for size in 1..=8 {
                let mut protocol =
                    Protocol::new(now, ConnectionId(1), String::new(), ProtocolKind::Amqp.into());
                let mut read = 0;
                for piece in header.chunks(size) {
                    protocol.receive(Bytes::copy_from_slice(piece), context);
                    read += protocol.take_read();
                }
                assert!(protocol.take_bytes().starts_with(answer) && !protocol.is_closed() && read == 8);
            }
        }
    }
}
