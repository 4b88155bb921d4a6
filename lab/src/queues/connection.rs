//! A program's connection with the queue server: a real AMQP client with one channel, or a real
//! STOMP client. It connects again when it ends.

use std::collections::VecDeque;

use tabmq_queue_server::{ProtocolKind, SocketId};
use tabmq_queue_sim::{AmqpClient, Host, HostEvent, Login, Method, Received};
use tabmq_queues::Message;
use tabmq_stomp::frame::Frame;

use super::jms::stomp::StompClient;
use crate::command::Name;
use crate::fact::instant;

const CHANNEL: u16 = 1;
/// The pause before the next attempt to connect, in ms.
const RECONNECT_MS: i32 = 200;

/// An event that a connection reports to its program.
#[derive(Clone)]
pub(crate) enum ConnectionEvent {
    /// The channel is open, or CONNECTED has come.
    Opened,
    Received(Box<Received>),
    /// A MESSAGE or a RECEIPT.
    Frame(Frame),
    /// The server has closed the channel or the connection with this text. `Closed` follows.
    Refused(String),
    Closed,
}

/// A connection to the queue server that reopens itself.
#[derive(Clone)]
pub(crate) struct Connection {
    name: Name,
    protocol: ProtocolKind,
    open: Option<(SocketId, Wire)>,
    /// When to connect, while there is no socket.
    connect_at: i32,
    events: VecDeque<ConnectionEvent>,
}

/// The protocol client of an open connection.
#[derive(Clone)]
enum Wire {
    Amqp(Box<AmqpClient>),
    Stomp(StompClient),
}

impl Connection {
    pub(crate) fn new(name: Name, protocol: ProtocolKind) -> Self {
        Self {
            name,
            protocol,
            open: None,
            connect_at: 0,
            events: VecDeque::new(),
        }
    }

    /// Connects if that is due.
    pub(crate) fn connect(&mut self, host: &mut Host, now: i32) {
        if self.open.is_none() && self.connect_at <= now {
            let wire = if matches!(self.protocol, ProtocolKind::Stomp) {
                Wire::Stomp(StompClient::new(&self.name))
            } else {
                let mut client = AmqpClient::new(Login {
                    label: self.name.to_string(),
                    ..Login::default()
                });
                client.send(CHANNEL, &Method::ChannelOpen);
                Wire::Amqp(Box::new(client))
            };
            self.open = Some((host.connect_to(instant(now), self.protocol), wire));
        }
    }

    pub(crate) fn send(&mut self, method: &Method) {
        if let Some((_, Wire::Amqp(client))) = &mut self.open {
            client.send(CHANNEL, method);
        }
    }

    pub(crate) fn publish(&mut self, message: &Message) {
        if let Some((_, Wire::Amqp(client))) = &mut self.open {
            client.publish(CHANNEL, message, false);
        }
    }

    /// Writes frames, if this is an open connection of STOMP.
    pub(crate) fn write(&mut self, frames: impl FnOnce(&mut StompClient)) {
        if let Some((_, Wire::Stomp(client))) = &mut self.open {
            frames(client);
        }
    }

    /// Writes what was sent into the socket.
    pub(crate) fn flush(&mut self, host: &mut Host, now: i32) {
        let Some((socket, wire)) = &mut self.open else {
            return;
        };
        let bytes = match wire {
            Wire::Amqp(client) => client.take_bytes(),
            Wire::Stomp(client) => client.take_bytes(),
        };
        if let Some(bytes) = bytes {
            host.send(instant(now), *socket, bytes);
        }
    }

    /// Closes the socket, as the end of the program's process does.
    pub(crate) fn hang_up(&mut self, host: &mut Host, now: i32) {
        self.flush(host, now);
        if let Some((socket, _)) = self.open.take() {
            host.close(instant(now), socket);
        }
    }

    /// Takes what has arrived. Returns false if it is for another connection.
    pub(crate) fn take(&mut self, host: &mut Host, now: i32, host_event: &HostEvent) -> bool {
        let Some((own, wire)) = &mut self.open else {
            return false;
        };
        match host_event {
            HostEvent::Bytes(socket, bytes) if socket == own => match wire {
                Wire::Amqp(client) => client.receive(bytes.clone()),
                Wire::Stomp(client) => client.receive(bytes),
            },
            HostEvent::Closed(socket) if socket == own => {
                self.open = None;
                self.connect_at = now + RECONNECT_MS;
                self.events.push_back(ConnectionEvent::Closed);
            }
            _ => return false,
        }
        self.read_methods(host, now);
        self.read_frames(host, now);
        true
    }

    fn read_methods(&mut self, host: &mut Host, now: i32) {
        while let Some((_, Wire::Amqp(client))) = &mut self.open
            && let Some(received) = client.pop()
        {
            match &received.method {
                Method::ChannelOpenOk => self.events.push_back(ConnectionEvent::Opened),
                Method::ChannelClose { reply_text, .. }
                | Method::ConnectionClose { reply_text, .. } => {
                    self.refused(host, now, String::from_utf8_lossy(reply_text).into());
                }
                _ => self
                    .events
                    .push_back(ConnectionEvent::Received(Box::new(received))),
            }
        }
    }

    fn read_frames(&mut self, host: &mut Host, now: i32) {
        while let Some((_, Wire::Stomp(client))) = &mut self.open
            && let Some(read) = client.pop().transpose()
        {
            match read {
                Ok(frame) if frame.command == "CONNECTED" => {
                    self.events.push_back(ConnectionEvent::Opened)
                }
                Ok(frame) if frame.command != "ERROR" => {
                    self.events.push_back(ConnectionEvent::Frame(frame))
                }
                // Its last connection may still have the client id. The server closes this one, and
                // another follows.
                Ok(_) if !client.is_connected => {}
                Ok(error) => self.refused(host, now, error.text("message").unwrap_or_default()),
                Err(fault) => self.refused(host, now, fault.to_owned()),
            }
        }
    }

    fn refused(&mut self, host: &mut Host, now: i32, text: String) {
        self.events
            .extend([ConnectionEvent::Refused(text), ConnectionEvent::Closed]);
        self.hang_up(host, now);
    }

    /// The next thing that has happened.
    pub(crate) fn next(&mut self) -> Option<ConnectionEvent> {
        self.events.pop_front()
    }
}
