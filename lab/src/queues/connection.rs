//! A program's connection with the queue server: a real AMQP client with one channel, which connects again when it ends.

use std::collections::VecDeque;

use tabmq::queue_server::SocketId;
use tabmq::queue_sim::{AmqpClient, Heard, Host, Login, Method, Received};
use tabmq::queues::Message;

use crate::command::Name;
use crate::fact::instant;

const CHANNEL: u16 = 1;
/// The pause before the next attempt to connect, in ms.
const RECONNECT_MS: i32 = 200;

/// What a connection tells its program.
#[derive(Clone)]
pub enum Said {
    /// The channel is open.
    Opened,
    Received(Box<Received>),
    /// The server has closed the channel or the connection with this text. `Closed` follows.
    Refused(String),
    Closed,
}

#[derive(Clone)]
pub struct Connection {
    name: Name,
    open: Option<(SocketId, AmqpClient)>,
    /// When to connect, while there is no socket.
    connect_at: i32,
    said: VecDeque<Said>,
}

impl Connection {
    pub fn new(name: Name) -> Self {
        Self { name, open: None, connect_at: 0, said: VecDeque::new() }
    }

    /// Connects if that is due.
    pub fn connect(&mut self, host: &mut Host, now: i32) {
        if self.open.is_none() && self.connect_at <= now {
            let mut client = AmqpClient::new(Login { label: self.name.to_string(), ..Login::default() });
            client.send(CHANNEL, &Method::ChannelOpen);
            self.open = Some((host.connect(instant(now)), client));
        }
    }

    pub fn send(&mut self, method: &Method) {
        self.open.iter_mut().for_each(|(_, client)| client.send(CHANNEL, method));
    }

    pub fn publish(&mut self, message: &Message) {
        self.open.iter_mut().for_each(|(_, client)| client.publish(CHANNEL, message, false));
    }

    /// Writes what was sent into the socket.
    pub fn flush(&mut self, host: &mut Host, now: i32) {
        if let Some((socket, client)) = &mut self.open
            && let Some(bytes) = client.take_bytes()
        {
            host.send(instant(now), *socket, bytes);
        }
    }

    /// Closes the socket, as the end of the program's process does.
    pub fn hang_up(&mut self, host: &mut Host, now: i32) {
        self.flush(host, now);
        if let Some((socket, _)) = self.open.take() {
            host.close(instant(now), socket);
        }
    }

    /// Takes what has arrived. Returns false if it is for another connection.
    pub fn take(&mut self, host: &mut Host, now: i32, heard: &Heard) -> bool {
        let Some((own, client)) = &mut self.open else { return false };
        match heard {
            Heard::Bytes(socket, bytes) if socket == own => client.receive(bytes.clone()),
            Heard::Closed(socket) if socket == own => {
                (self.open, self.connect_at) = (None, now + RECONNECT_MS);
                self.said.push_back(Said::Closed);
            }
            _ => return false,
        }
        while let Some(received) = self.open.as_mut().and_then(|(_, client)| client.pop()) {
            match &received.method {
                Method::ChannelOpenOk => self.said.push_back(Said::Opened),
                Method::ChannelClose { reply_text, .. } | Method::ConnectionClose { reply_text, .. } => {
                    self.said
                        .extend([Said::Refused(String::from_utf8_lossy(reply_text).into()), Said::Closed]);
                    self.hang_up(host, now);
                }
                _ => self.said.push_back(Said::Received(Box::new(received))),
            }
        }
        true
    }

    /// The next thing that has happened.
    pub fn next(&mut self) -> Option<Said> {
        self.said.pop_front()
    }
}
