//! Chooses the protocol handler of a socket. Only this file and `handler.rs` name protocols.

use std::ops::{Deref, DerefMut};

use bytes::Bytes;
use tabmq_base::time::Instant;
use tabmq_jms::{Context, Wire};
use tabmq_queues::{ConnectionId, PortUsers};
use tabmq_stomp::rabbitmq;

use crate::handler::{Block, ProtocolHandler};
use crate::jobs;

/// The protocol of a client. The host chooses it, since only AMQP asks for a password.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProtocolKind {
    /// AMQP 0-9-1, or AMQP 1.0 in RabbitMQ's dialect. The client's header tells them apart.
    Amqp,
    /// STOMP 1.0 to 1.2 in RabbitMQ's dialect.
    RabbitMqStomp,
    /// AMQP 1.0 in ActiveMQ's dialect.
    ActiveMqAmqp,
    /// STOMP 1.0 to 1.2 in ActiveMQ's dialect.
    Stomp,
    /// The protocol of ActiveMQ's JMS client.
    OpenWire,
    /// The protocol of `tabmq/jobs`.
    Jobs,
}

impl ProtocolKind {
    /// The protocol that a host calls by this name.
    pub fn parse(name: &str) -> Option<Self> {
        Some(match name {
            "amqp" => Self::Amqp,
            "rabbitmq-stomp" => Self::RabbitMqStomp,
            "activemq-amqp" => Self::ActiveMqAmqp,
            "stomp" => Self::Stomp,
            "openwire" => Self::OpenWire,
            "jobs" => Self::Jobs,
            _ => return None,
        })
    }

    /// The port on which a broker usually serves this protocol.
    pub fn usual_port(self) -> u16 {
        match self {
            Self::Amqp | Self::ActiveMqAmqp => 5672,
            Self::RabbitMqStomp | Self::Stomp => 61613,
            Self::OpenWire => 61616,
            Self::Jobs => 0,
        }
    }
}

/// What the host knows of a new socket.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Peer {
    /// The protocol that the client speaks.
    pub protocol: ProtocolKind,
    /// The host reports the client's end in any case, so AMQP and STOMP need no heartbeats.
    pub is_in_process: bool,
}

impl Peer {
    /// A client in another process.
    pub fn remote(protocol: ProtocolKind) -> Self {
        Self {
            protocol,
            is_in_process: false,
        }
    }

    /// A client in the server's process.
    pub fn in_process(protocol: ProtocolKind) -> Self {
        Self {
            protocol,
            is_in_process: true,
        }
    }
}

/// What an AMQP socket keeps until its protocol header is complete. If the header names version
/// 1.0, a new handler is made from this.
#[derive(Debug, Clone)]
pub(crate) struct VersionDetection {
    id: ConnectionId,
    name: String,
    is_in_process: bool,
    users: Option<PortUsers>,
    block: Option<Block>,
    header: Vec<u8>,
}

/// The `ProtocolHandler` of a socket.
#[derive(Debug, Clone)]
pub(crate) enum Protocol {
    Amqp(Box<tabmq_amqp::Connection>, Option<Box<VersionDetection>>),
    Amqp1(Box<tabmq_amqp1::rabbitmq::Connection>),
    Jms(Box<tabmq_jms::Connection>),
    RabbitMqStomp(Box<rabbitmq::Connection>),
    Jobs(Box<jobs::Connection>),
}

impl Deref for Protocol {
    type Target = dyn ProtocolHandler;

    fn deref(&self) -> &Self::Target {
        match self {
            Self::Amqp(amqp, _) => &**amqp,
            Self::Amqp1(amqp) => &**amqp,
            Self::Jms(jms) => &**jms,
            Self::RabbitMqStomp(stomp) => &**stomp,
            Self::Jobs(jobs) => &**jobs,
        }
    }
}

impl DerefMut for Protocol {
    fn deref_mut(&mut self) -> &mut Self::Target {
        match self {
            Self::Amqp(amqp, _) => &mut **amqp,
            Self::Amqp1(amqp) => &mut **amqp,
            Self::Jms(jms) => &mut **jms,
            Self::RabbitMqStomp(stomp) => &mut **stomp,
            Self::Jobs(jobs) => &mut **jobs,
        }
    }
}

impl Protocol {
    /// The protocol of a new socket. `name` has its addresses.
    pub(crate) fn new(
        now: Instant,
        id: ConnectionId,
        name: String,
        Peer {
            protocol,
            is_in_process,
        }: Peer,
    ) -> Self {
        let wire: Box<dyn Wire> = match protocol {
            ProtocolKind::Jobs => return Self::Jobs(Box::new(jobs::Connection::new(id, name))),
            ProtocolKind::Amqp => {
                let mut amqp = tabmq_amqp::Connection::new(now, id, name.clone());
                if is_in_process {
                    amqp.set_in_process();
                }
                let detection = VersionDetection {
                    id,
                    name,
                    is_in_process,
                    users: None,
                    block: None,
                    header: Vec::new(),
                };
                return Self::Amqp(Box::new(amqp), Some(Box::new(detection)));
            }
            ProtocolKind::RabbitMqStomp => {
                let stomp = rabbitmq::Connection::new(now, id, name, is_in_process);
                return Self::RabbitMqStomp(Box::new(stomp));
            }
            ProtocolKind::ActiveMqAmqp => Box::new(tabmq_amqp1::ActiveMq::new(is_in_process)),
            ProtocolKind::Stomp => Box::new(tabmq_stomp::Stomp::new(is_in_process)),
            ProtocolKind::OpenWire => Box::<tabmq_openwire::OpenWire>::default(),
        };
        Self::Jms(Box::new(tabmq_jms::Connection::new(now, id, name, wire)))
    }

    /// Passes the users to the handler, and keeps them in case an AMQP 1.0 handler replaces it.
    pub(crate) fn set_port_users(&mut self, users: PortUsers) {
        if let Self::Amqp(_, Some(detection)) = self {
            detection.users = Some(users.clone());
        }
        self.deref_mut().set_port_users(users);
    }

    /// Passes the block to the handler, and keeps it in case an AMQP 1.0 handler replaces it.
    pub(crate) fn set_block(&mut self, block: Option<Block>, context: &mut Context) {
        if let Self::Amqp(_, Some(detection)) = self {
            detection.block = block;
        }
        self.deref_mut().set_block(block, context);
    }

    /// Takes bytes of the client.
    pub(crate) fn receive(&mut self, bytes: Bytes, context: &mut Context) {
        self.choose_version(&bytes, context);
        self.deref_mut().receive(bytes, context);
    }

    /// Changes to AMQP 1.0 if these bytes complete that version's protocol header. Nothing is lost,
    /// because the handler of AMQP 0-9-1 does nothing before it has a whole header.
    fn choose_version(&mut self, bytes: &[u8], context: &mut Context) {
        let Self::Amqp(_, slot) = self else { return };
        let Some(detection) = slot else { return };

        let earlier = detection.header.len();
        detection.header.extend(bytes.iter().take(8 - earlier));
        let Some(detection) = slot.take_if(|it| it.header.len() == 8) else {
            return;
        };

        if let [b'A', b'M', b'Q', b'P', _, 1, 0, 0] = detection.header[..] {
            let VersionDetection {
                id,
                name,
                is_in_process,
                users,
                block,
                header,
            } = *detection;
            let amqp = tabmq_amqp1::rabbitmq::Connection::new(
                context.now,
                id,
                name,
                is_in_process,
                context.queues,
            );
            *self = Self::Amqp1(Box::new(amqp));

            users
                .into_iter()
                .for_each(|users| self.set_port_users(users));
            self.set_block(block, context);
            self.receive(Bytes::copy_from_slice(&header[..earlier]), context);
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
        let queues = &mut Queues::new(
            now,
            Options {
                seed: 1,
                cache_bytes: 0,
            },
        );
        let context = &mut Context {
            now,
            broker: &mut Default::default(),
            queues,
        };
        // The answers are the header of SASL, and the frame of connection.start.
        for (header, answer) in [
            (b"AMQP\x03\x01\0\0", &b"AMQP\x03"[..]),
            (b"AMQP\0\0\x09\x01", &[1, 0, 0]),
        ] {
            for size in 1..=8 {
                let mut protocol = Protocol::new(
                    now,
                    ConnectionId(1),
                    String::new(),
                    Peer::remote(ProtocolKind::Amqp),
                );
                let mut read = 0;
                for piece in header.chunks(size) {
                    protocol.receive(Bytes::copy_from_slice(piece), context);
                    read += protocol.take_read();
                }
                assert!(
                    protocol.take_bytes().starts_with(answer) && !protocol.is_closed() && read == 8
                );
            }
        }
    }
}
