//! The server's side of one socket: the login, reading and its pauses, and the end.

use bytes::Bytes;
use tabmq_amqp::Rights;
use tabmq_amqp::limits::HANDSHAKE_TIMEOUT;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_jms::limits::{UNREAD_BYTES_MAX, UNSENT_ANSWER_BYTES_MAX};
use tabmq_queues::flow::{Flow, Stall};
use tabmq_queues::stats::Tuning;
use tabmq_queues::{Client, ConnectionId, Output, PortUsers, Queues, RabbitMqVersion};

use super::convert;
use super::links::{Context, Links};
use super::management::NODE;
use super::refusal::CONNECTION_FORCED;
use crate::endpoint::{Endpoint, Offer, Request, Socket};
use crate::error::Condition;
use crate::frame::HEARTBEAT;
use crate::limits::{FRAME_BYTES_MAX, IDLE_TIMEOUT_MS};
use crate::performatives::Open;
use crate::types::Value;

const CHANNEL_MAX: u16 = 63;
const HANDLE_MAX: u32 = 255;
/// During an alarm, the connection is still read until it has published this many bytes with its
/// remaining credit.
const ALARM_BYTES_MAX: usize = 32 << 20;

/// One client's connection: bytes in; bytes and calls on the queues out.
#[derive(Debug, Clone)]
pub struct Connection {
    endpoint: Endpoint,
    socket: Socket,
    links: Links,
    /// Filled during the handshake, and then given to the queues.
    client: Client,
    /// The users of its port, kept until the login.
    port_users: Option<PortUsers>,
    is_in_process: bool,
    /// The client's close waits for the end of its links.
    is_closing: bool,
    flow: Flow,
    /// While publishers are blocked, the bytes that it has published since the block began.
    blocked_bytes: Option<usize>,
    /// The bytes of deliveries in the output. The others are answers.
    delivery_bytes: usize,
}

impl Connection {
    /// `name` looks like `127.0.0.1:50000 -> 127.0.0.1:5672`. With `is_in_process`, the host
    /// reports when the client ends, so the client needs no heartbeats.
    pub fn new(
        now: Instant,
        id: ConnectionId,
        name: String,
        is_in_process: bool,
        queues: &Queues,
    ) -> Self {
        let message_bytes_max = queues.message_bytes_max();
        let offer = Offer {
            channel_max: CHANNEL_MAX,
            handle_max: HANDLE_MAX,
            message_bytes_max,
            is_in_process,
        };
        Self {
            endpoint: Endpoint::new(offer),
            socket: Socket::new(now, HANDSHAKE_TIMEOUT),
            links: Links::new(id),
            client: Client {
                name,
                protocol: Some("AMQP 1-0"),
                is_checked: true,
                ..Client::default()
            },
            port_users: None,
            is_in_process,
            is_closing: false,
            flow: Flow::new(now),
            blocked_bytes: None,
            delivery_bytes: 0,
        }
    }

    /// Lets these users log in too, and not guest with the password guest. Call it before
    /// `receive`.
    pub fn set_port_users(&mut self, users: PortUsers) {
        self.port_users = Some(users);
    }

    /// Received bytes, in chunks of any size.
    pub fn receive(&mut self, now: Instant, bytes: &[u8], queues: &mut Queues) {
        self.flow.receive(bytes.len());
        self.socket.receive(now, bytes);
        self.resume(now, queues);
        if self.socket.input.len() > UNREAD_BYTES_MAX {
            let text = format!("more than {UNREAD_BYTES_MAX} bytes wait to be read");
            self.endpoint.close(
                Some(&Condition::RESOURCE_LIMIT_EXCEEDED.because(text)),
                &mut self.socket,
            );
        }
    }

    /// An output of the queues for this connection.
    pub fn output(&mut self, now: Instant, output: Output, queues: &mut Queues) {
        // The queues may have dropped the sessions, so there is nothing to wait for.
        if let Output::Evicted { reason, .. } = &output {
            // The text is RabbitMQ's. Its condition is `internal-error`, after which rhea would not
            // reconnect.
            let error = CONNECTION_FORCED.because(format!("Connection forced: \"{reason}\""));
            self.endpoint.close(Some(&error), &mut self.socket);
        }
        if self.is_closed() {
            return;
        }

        let is_delivery = matches!(output, Output::Delivery(..));
        let before = self.unsent_bytes();
        let context = &mut Context {
            now,
            endpoint: &mut self.endpoint,
            socket: &mut self.socket,
            queues,
        };
        self.links.output(output, context);
        if is_delivery {
            self.delivery_bytes += self.unsent_bytes() - before;
        }
        self.resume(now, queues);
    }

    /// While blocked, the connection is not read after its next message. An alarm may last long, so
    /// during one its senders get no more credit instead, and its receivers keep working.
    pub fn set_blocked(
        &mut self,
        now: Instant,
        is_blocked: bool,
        is_alarm: bool,
        queues: &mut Queues,
    ) {
        self.blocked_bytes = is_blocked.then(|| self.blocked_bytes.unwrap_or(0));
        if std::mem::replace(&mut self.socket.is_blocked, is_alarm) {
            self.endpoint.unblock(&mut self.socket);
        }
        self.resume(now, queues);
    }

    /// True if `set_blocked` keeps it from publishing.
    pub fn is_held_up(&self) -> bool {
        self.flow.stall == Some(Stall::Blocked)
            || self.socket.is_blocked && self.endpoint.is_starved()
    }

    /// Sends a heartbeat, ends what has timed out, and reads on after `take_bytes` has made room.
    pub fn tick(&mut self, now: Instant, queues: &mut Queues) {
        self.links.tick(&mut Context {
            now,
            endpoint: &mut self.endpoint,
            socket: &mut self.socket,
            queues,
        });
        self.resume(now, queues);
        if self.socket.tick(now) {
            self.socket.output.extend_from_slice(&HEARTBEAT);
        }
    }

    /// Handles the socket's close. What the client has sent still takes effect, because a client
    /// need not wait for answers.
    pub fn end(&mut self, queues: &mut Queues) {
        while self.endpoint.read(self.flow.now, &mut self.socket) {
            self.serve(queues);
        }
    }

    /// When `tick` is due. Each call may change it, `take_bytes` too.
    pub fn deadline(&self) -> Option<Instant> {
        let resumption = self.flow.deadline(self.has_unread_answers());
        earliest(
            earliest(self.socket.deadline(), self.links.deadline()),
            resumption,
        )
    }

    /// Moves the deadlines back after the process was paused.
    pub fn postpone(&mut self, by: Duration) {
        self.socket.postpone(by);
        self.links.postpone(by);
    }

    /// The number of bytes that `take_bytes` would give.
    pub fn unsent_bytes(&self) -> usize {
        self.socket.output.len()
    }

    /// All bytes to send. Take them only when the client can read them.
    pub fn take_bytes(&mut self) -> Vec<u8> {
        self.delivery_bytes = 0;
        self.socket.take_output(self.flow.now)
    }

    /// The number of received bytes that were consumed since the last call. This includes those of
    /// an incomplete frame, because a frame has its own size limit.
    pub fn take_read(&mut self) -> usize {
        self.flow.take_read()
    }

    /// True if the socket is to be closed after `take_bytes`. The server then calls
    /// `Queues::disconnect`.
    pub fn is_closed(&self) -> bool {
        self.socket.is_closed()
    }

    fn has_unread_answers(&self) -> bool {
        self.unsent_bytes() >= self.delivery_bytes + UNSENT_ANSWER_BYTES_MAX
    }

    fn resume(&mut self, now: Instant, queues: &mut Queues) {
        self.flow.now = now;
        if self.flow.excuses_silence() {
            self.socket.excuse_silence(now);
        }
        loop {
            self.serve(queues);
            if self.stalls() || !self.endpoint.read(now, &mut self.socket) {
                break;
            }
        }

        if self.is_closing && self.links.is_empty() {
            // Exclusive queues are gone before the client learns of the end.
            queues.disconnect(self.links.connection);
            self.endpoint
                .close(self.links.uncommitted.as_ref(), &mut self.socket);
        }
    }

    fn stalls(&mut self) -> bool {
        if self.socket.input.is_empty() || !self.socket.is_open() {
            self.flow.stall = None;
            return false;
        }
        // The bytes that the client may still publish while publishers are blocked.
        let allowance = if self.socket.is_blocked {
            ALARM_BYTES_MAX
        } else {
            0
        };
        let is_blocked = self.blocked_bytes.is_some_and(|bytes| bytes > allowance);
        self.flow
            .stalls(self.has_unread_answers(), self.links.is_busy(), is_blocked)
    }

    fn serve(&mut self, queues: &mut Queues) {
        while let Some(request) = self.endpoint.pop_request() {
            if let (Some(bytes), Request::Message { link, payload, .. }) =
                (&mut self.blocked_bytes, &request)
                && self.links.publishes(*link)
            {
                *bytes += payload.len();
            }
            match request {
                Request::SkippedLogin => crate::endpoint::warn_of_skipped_login(queues),
                Request::Login(login) => self.log_in(login, queues),
                Request::Open(open) => self.open(open, queues),
                Request::Close => self.is_closing = true,
                request => {
                    let now = self.flow.now;
                    let steps = queues.filter_steps();
                    let endpoint = &mut self.endpoint;
                    let socket = &mut self.socket;
                    self.links.request(
                        request,
                        &mut Context {
                            now,
                            endpoint,
                            socket,
                            queues,
                        },
                    );
                    self.flow.charge(queues.filter_steps() - steps);
                }
            }
        }
    }

    fn log_in(&mut self, login: Option<(String, Bytes)>, queues: &Queues) {
        // RabbitMQ's defaults for `anonymous_login_user` and `anonymous_login_pass`.
        let (user, password) =
            login.unwrap_or_else(|| ("guest".into(), Bytes::from_static(b"guest")));
        let rights = Rights::of(&user, &password, self.port_users.take().as_ref(), queues);
        self.client.user = user.into();
        self.client.is_checked = rights != Some(Rights::All);
        self.endpoint
            .answer_login(self.flow.now, rights.is_some(), &mut self.socket);
    }

    fn open(&mut self, open: Open, queues: &mut Queues) {
        let vhost = open
            .hostname
            .as_deref()
            .and_then(|name| name.strip_prefix("vhost:"));
        self.links.vhost = vhost.unwrap_or("/").into();
        let id = self.links.connection;
        let mut client = std::mem::take(&mut self.client);
        client.vhost = self.links.vhost.clone();
        client.properties = convert::table(&open.properties);
        client
            .properties
            .set("container_id", tabmq_queues::Value::text(open.container_id));

        if let Err(error) = queues.connect(id, client) {
            // Just close the socket, as RabbitMQ does. A close frame would have to follow an open
            // frame, and after that RabbitMQ's Python client reconnects for ever.
            let text = format!("refused an AMQP 1.0 client: {:.600}.", error.text);
            queues.warn("refused AMQP 1.0 clients", &text, &text);
            return self.socket.close();
        }

        let idle = Duration::from_millis(if self.is_in_process {
            0
        } else {
            IDLE_TIMEOUT_MS.into()
        });
        queues.set_tuning(id, Tuning::new(CHANNEL_MAX, FRAME_BYTES_MAX, idle));

        let properties = [
            ("product", "RabbitMQ"),
            ("version", RabbitMqVersion::of(queues).release()),
            ("node", NODE),
            ("cluster_name", "tabmq"),
            ("platform", "Rust"),
        ];
        let properties = properties.map(|(key, value)| (Value::symbol(key), Value::string(value)));
        self.endpoint.open(
            &["ANONYMOUS-RELAY", "LINK_PAIR_V1_0"],
            properties.into(),
            &mut self.socket,
        );
    }
}
