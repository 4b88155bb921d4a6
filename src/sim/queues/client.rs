//! A small AMQP 0-9-1 client without I/O: methods and messages in, bytes out, and the reverse.
//!
//! It does the handshake, answers the server's closes and heartbeats, and buffers what is sent
//! before the connection is open. It panics if the server breaks the protocol, because that is a
//! bug in the server.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use tabmq_amqp::frame::{self, ContentHeader, Frame, Kind, Splitter};
use tabmq_amqp::method::Method;
use tabmq_queues::{Message, Properties, Table, Value, codec};

/// How a client connects.
#[derive(Debug, Clone)]
pub struct Login {
    /// The user's name; `guest` by default.
    pub user: String,
    /// The password; `guest` by default.
    pub password: String,
    /// The virtual host; `/` by default.
    pub vhost: String,
    /// The client property `connection_name`.
    pub label: String,
    /// The heartbeat interval in seconds, or 0 for none. The client answers each heartbeat with
    /// one, and `AmqpClient::heartbeat` sends more.
    pub heartbeat: u16,
    /// The largest frame, in bytes.
    pub frame_max: u32,
}

impl Default for Login {
    fn default() -> Self {
        let user = "guest".to_owned();
        let password = "guest".to_owned();
        let vhost = "/".to_owned();
        Self {
            user,
            password,
            vhost,
            label: String::new(),
            heartbeat: 0,
            frame_max: 131_072,
        }
    }
}

/// A method of the server. Of the handshake, only `ConnectionOpenOk` is passed on.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Received {
    /// The channel, or 0 for the connection itself.
    pub channel: u16,
    /// The method.
    pub method: Method,
    /// The message of a deliver, get-ok or return.
    pub message: Option<Message>,
}

/// A message whose frames are arriving.
#[derive(Debug, Clone)]
struct PartialMessage {
    method: Method,
    /// The size of the body, and the properties.
    header: Option<(usize, Properties)>,
    body: Vec<u8>,
}

/// The client's end of one AMQP 0-9-1 connection.
#[derive(Debug, Clone)]
pub struct AmqpClient {
    login: Login,
    splitter: Splitter,
    partials: BTreeMap<u16, PartialMessage>,
    received: VecDeque<Received>,
    unsent: Vec<u8>,
    /// The bytes that wait for the end of the handshake; `None` after it.
    sent_before_open: Option<Vec<u8>>,
}

impl AmqpClient {
    /// Creates a client with the protocol header ready to send.
    pub fn new(login: Login) -> Self {
        Self {
            login,
            splitter: Splitter::default(),
            partials: BTreeMap::new(),
            received: VecDeque::new(),
            unsent: frame::PROTOCOL_HEADER.to_vec(),
            sent_before_open: Some(Vec::new()),
        }
    }

    /// True after the handshake.
    pub(crate) fn is_open(&self) -> bool {
        self.sent_before_open.is_none()
    }

    /// Sends a method. The caller opens channels.
    pub fn send(&mut self, channel: u16, method: &Method) {
        frame::write_method(
            self.sent_before_open.as_mut().unwrap_or(&mut self.unsent),
            channel,
            method,
        );
    }

    /// Sends basic.publish and the message.
    pub fn publish(&mut self, channel: u16, message: &Message, mandatory: bool) {
        let exchange = Bytes::copy_from_slice(message.exchange.as_bytes());
        let routing_key = message.routing_key.clone();
        self.send(
            channel,
            &Method::BasicPublish {
                exchange,
                routing_key,
                mandatory,
                immediate: false,
            },
        );
        let out = self.sent_before_open.as_mut().unwrap_or(&mut self.unsent);
        frame::write_content(
            out,
            channel,
            &message.properties,
            &message.body,
            self.login.frame_max,
        );
    }

    /// Sends a heartbeat.
    pub(crate) fn heartbeat(&mut self) {
        frame::write_heartbeat(&mut self.unsent);
    }

    /// The bytes to send, if there are any.
    pub fn take_bytes(&mut self) -> Option<Bytes> {
        (!self.unsent.is_empty()).then(|| std::mem::take(&mut self.unsent).into())
    }

    /// Takes the server's bytes, in chunks of any size.
    pub fn receive(&mut self, bytes: Bytes) {
        self.splitter.push(bytes);
        let payload_max = self.login.frame_max as usize - frame::OVERHEAD;
        while let Some(frame) = self
            .splitter
            .next_frame(payload_max)
            .expect("the server sends a valid frame")
        {
            self.on_frame(frame);
        }
    }

    /// The next method of the server.
    pub fn pop(&mut self) -> Option<Received> {
        self.received.pop_front()
    }

    fn on_frame(
        &mut self,
        Frame {
            kind,
            channel,
            payload,
        }: Frame,
    ) {
        match (kind, self.partials.get_mut(&channel)) {
            (Kind::Heartbeat, _) => frame::write_heartbeat(&mut self.unsent),
            (Kind::Method, None) => {
                self.on_method(
                    channel,
                    Method::decode(payload).expect("the server sends a valid method"),
                );
            }
            (
                Kind::Header,
                Some(PartialMessage {
                    header: header @ None,
                    ..
                }),
            ) => {
                let mut read =
                    ContentHeader::decode(payload).expect("the server sends a valid header");
                let properties =
                    codec::read_properties(&mut read.properties).expect("valid properties");
                *header = Some((read.body_size as usize, properties));
                self.deliver_if_complete(channel);
            }
            (
                Kind::Body,
                Some(PartialMessage {
                    header: Some((size, _)),
                    body,
                    ..
                }),
            ) => {
                body.extend_from_slice(&payload);
                assert!(body.len() <= *size, "a body is longer than its header says");
                self.deliver_if_complete(channel);
            }
            _ => panic!("the server has sent a frame out of place: {kind:?} on channel {channel}"),
        }
    }

    fn deliver_if_complete(&mut self, channel: u16) {
        let is_complete = |partial: &PartialMessage| {
            partial
                .header
                .as_ref()
                .is_some_and(|(size, _)| *size == partial.body.len())
        };
        let completed = self
            .partials
            .extract_if(channel..=channel, |_, partial| is_complete(partial))
            .next();
        if let Some((
            _,
            PartialMessage {
                method,
                header: Some((_, properties)),
                body,
            },
        )) = completed
            && let Method::BasicDeliver {
                exchange,
                routing_key,
                ..
            }
            | Method::BasicGetOk {
                exchange,
                routing_key,
                ..
            }
            | Method::BasicReturn {
                exchange,
                routing_key,
                ..
            } = &method
        {
            let exchange = String::from_utf8_lossy(exchange).into();
            let routing_key = routing_key.clone();
            let message = Some(Message {
                exchange,
                routing_key,
                properties,
                body: body.into(),
            });
            self.received.push_back(Received {
                channel,
                method,
                message,
            });
        }
    }

    fn on_method(&mut self, channel: u16, method: Method) {
        let out = &mut self.unsent;
        match method {
            Method::ConnectionStart { .. } => {
                return frame::write_method(out, 0, &start_ok(&self.login));
            }
            Method::ConnectionTune { channel_max, .. } => {
                let Login {
                    frame_max,
                    heartbeat,
                    ..
                } = self.login;
                frame::write_method(
                    out,
                    0,
                    &Method::ConnectionTuneOk {
                        channel_max,
                        frame_max,
                        heartbeat,
                    },
                );
                let virtual_host = self.login.vhost.clone().into();
                return frame::write_method(out, 0, &Method::ConnectionOpen { virtual_host });
            }
            Method::ConnectionOpenOk => {
                out.extend(self.sent_before_open.take().unwrap_or_default())
            }
            Method::ConnectionClose { .. } => {
                frame::write_method(out, 0, &Method::ConnectionCloseOk)
            }
            Method::ChannelClose { .. } => {
                frame::write_method(out, channel, &Method::ChannelCloseOk)
            }
            _ if method.has_content() => {
                self.partials.insert(
                    channel,
                    PartialMessage {
                        method,
                        header: None,
                        body: Vec::new(),
                    },
                );
                return;
            }
            _ => {}
        }
        self.received.push_back(Received {
            channel,
            method,
            message: None,
        });
    }
}

fn start_ok(login: &Login) -> Method {
    let capabilities = [
        "authentication_failure_close",
        "connection.blocked",
        "consumer_cancel_notify",
    ];
    let capabilities = capabilities
        .into_iter()
        .map(|name| (name, Value::Bool(true)))
        .collect();
    let mut client_properties = Table::from_iter([("capabilities", Value::Table(capabilities))]);
    if !login.label.is_empty() {
        client_properties.set("connection_name", Value::text(&login.label));
    }
    Method::ConnectionStartOk {
        client_properties,
        mechanism: "PLAIN".into(),
        response: format!("\0{}\0{}", login.user, login.password).into(),
        locale: "en_US".into(),
    }
}
