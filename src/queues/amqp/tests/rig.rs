//! A server without a cluster, and the frames that its clients send.

use bytes::Bytes;
use tabmq_base::time::{Duration, Instant};
use tabmq_queues::{
    ConnectionId, Options, Output, Properties, Queues, Record, Table, TopicRequest, Value,
};

use crate::Connection;
use crate::frame::{self, ContentHeader, Kind, PROTOCOL_HEADER, Splitter};
use crate::method::Method;

pub(crate) const NOTHING: [&str; 0] = [];

/// Each client is an index.
pub(crate) struct Rig {
    pub now: Instant,
    pub queues: Queues,
    pub connections: Vec<Connection>,
    /// While false, the journal commits nothing and no topic request is answered.
    pub is_committing: bool,
    next_offset: i64,
}

impl Rig {
    pub(crate) fn new() -> Self {
        let now = Instant(1_000_000);
        let mut queues = Queues::new(
            now,
            Options {
                seed: 1,
                cache_bytes: 1 << 30,
            },
        );
        queues.loaded(now).expect("an empty journal loads");
        let mut rig = Self {
            now,
            queues,
            connections: Vec::new(),
            is_committing: true,
            next_offset: 0,
        };
        rig.run();
        rig
    }

    /// With client 0, whose channel 1 has declared the durable queue `q`.
    pub(crate) fn with_queue() -> Self {
        let mut rig = Self::new();
        let client = rig.open(131_072, 0);
        assert_eq!(
            rig.call(client, declare("q", Table::default())),
            ["1 queue.declare_ok q 0"]
        );
        rig
    }

    pub(crate) fn accept(&mut self) -> usize {
        let client = self.connections.len();
        self.connections.push(Connection::new(
            self.now,
            ConnectionId(client as u64),
            format!("{client} -> rig"),
        ));
        client
    }

    /// A client that has opened channel 1.
    pub(crate) fn open(&mut self, frame_max: u32, heartbeat: u16) -> usize {
        let client = self.accept();
        assert_eq!(
            self.talk(client, &opening(frame_max, heartbeat))
                .last()
                .unwrap(),
            "1 channel.open_ok"
        );
        client
    }

    pub(crate) fn send(&mut self, client: usize, bytes: &[u8]) {
        self.connections[client].receive(self.now, Bytes::copy_from_slice(bytes), &mut self.queues);
        self.run();
    }

    pub(crate) fn talk(&mut self, client: usize, bytes: &[u8]) -> Vec<String> {
        self.send(client, bytes);
        self.read(client)
    }

    /// Sends a method on channel 1.
    pub(crate) fn call(&mut self, client: usize, method: Method) -> Vec<String> {
        self.talk(client, &on(1, method))
    }

    pub(crate) fn read(&mut self, client: usize) -> Vec<String> {
        summary(self.connections[client].take_bytes())
    }

    /// Lets the journal commit from now on.
    pub(crate) fn commit(&mut self) {
        self.is_committing = true;
        self.run();
    }

    /// Commits the oldest batch that was taken.
    pub(crate) fn committed(&mut self, batch: &[Record]) {
        self.queues.committed(self.next_offset);
        self.next_offset += batch.len() as i64;
    }

    /// Ticks each connection at its deadlines, and at no other time.
    pub(crate) fn pass(&mut self, ms: u64) {
        let end = self.now + Duration::from_millis(ms);
        let next = |rig: &Self| {
            (0..rig.connections.len())
                .filter_map(|n| Some((rig.connections[n].deadline()?, n)))
                .min()
        };
        while let Some((at, client)) = next(self).filter(|(at, _)| *at <= end) {
            self.now = self.now.max(at);
            self.queues.tick(self.now);
            self.connections[client].tick(self.now, &mut self.queues);
            self.run();
        }
        self.now = end;
        self.queues.tick(end);
        self.run();
    }

    pub(crate) fn block(
        &mut self,
        client: usize,
        reason: Option<&'static str>,
        notify: bool,
    ) -> Vec<String> {
        self.connections[client].set_blocked(self.now, reason, notify, &mut self.queues);
        self.run();
        self.read(client)
    }

    /// The ready and the unacknowledged messages of `q`.
    pub(crate) fn counts(&self) -> (u64, u64) {
        let queue = self.queues.queue("/", "q").expect("q exists");
        (queue.ready, queue.unacked)
    }

    pub(crate) fn run(&mut self) {
        loop {
            if let Some(output) = self.queues.pop_output() {
                let (Output::Barrier(session)
                | Output::Delivery(session, _)
                | Output::Cancelled(session, _)
                | Output::Failed(session, _)
                | Output::Confirm { session, .. }) = output
                else {
                    let Output::Evicted { connection, .. } = output else {
                        unreachable!()
                    };
                    self.connections[connection.0 as usize].output(
                        self.now,
                        output,
                        &mut self.queues,
                    );
                    continue;
                };
                self.connections[session.connection.0 as usize].output(
                    self.now,
                    output,
                    &mut self.queues,
                );
            } else if !self.is_committing {
                return;
            } else if let Some(batch) = self.queues.take_batch() {
                self.committed(&batch);
            } else if let Some(request) = self.queues.pop_topic_request() {
                if let TopicRequest::List { id } = request {
                    self.queues.topic_done(id, Ok(false));
                }
            } else {
                return;
            }
        }
    }
}

/// One line for each method, with its content.
pub(crate) fn summary(bytes: Vec<u8>) -> Vec<String> {
    let mut splitter = Splitter::default();
    splitter.push(bytes.into());
    let mut lines: Vec<String> = Vec::new();
    while let Some(frame) = splitter
        .next_frame(usize::MAX)
        .expect("the server's frames are whole")
    {
        match frame.kind {
            Kind::Method => lines.push(format!(
                "{} {}",
                frame.channel,
                line(Method::decode(frame.payload).unwrap())
            )),
            Kind::Header => {
                ContentHeader::decode(frame.payload).expect("a content header");
                lines.last_mut().unwrap().push(' ');
            }
            Kind::Body => lines
                .last_mut()
                .unwrap()
                .push_str(&String::from_utf8_lossy(&frame.payload)),
            _ => lines.push("heartbeat".into()),
        }
    }
    assert!(splitter.is_empty());
    lines
}

fn line(method: Method) -> String {
    let text = |bytes: &Bytes| String::from_utf8(bytes.to_vec()).expect("UTF-8");
    let mark = |is_set: &bool, word: &'static str| if *is_set { word } else { "" };
    let details = match &method {
        Method::ConnectionClose {
            reply_code,
            reply_text,
            class_id,
            method_id,
        }
        | Method::ChannelClose {
            reply_code,
            reply_text,
            class_id,
            method_id,
        } => {
            format!("{reply_code} {class_id}.{method_id} {}", text(reply_text))
        }
        Method::BasicAck {
            delivery_tag,
            multiple,
        }
        | Method::BasicNack {
            delivery_tag,
            multiple,
            ..
        } => {
            format!("{delivery_tag}{}", mark(multiple, " multiple"))
        }
        Method::BasicDeliver {
            delivery_tag,
            redelivered,
            ..
        }
        | Method::BasicGetOk {
            delivery_tag,
            redelivered,
            ..
        } => {
            format!("{delivery_tag}{}", mark(redelivered, " again"))
        }
        Method::QueueDeclareOk {
            queue,
            message_count,
            ..
        } => format!("{} {message_count}", text(queue)),
        Method::BasicReturn {
            reply_code,
            reply_text,
            ..
        } => format!("{reply_code} {}", text(reply_text)),
        Method::BasicConsumeOk {
            consumer_tag: detail,
        }
        | Method::BasicCancel {
            consumer_tag: detail,
            ..
        }
        | Method::ConnectionBlocked { reason: detail } => text(detail),
        _ => return method.name().into(),
    };
    format!("{} {details}", method.name())
}

pub(crate) fn text(text: &str) -> Bytes {
    Bytes::copy_from_slice(text.as_bytes())
}

pub(crate) fn on(channel: u16, method: Method) -> Vec<u8> {
    let mut bytes = Vec::new();
    frame::write_method(&mut bytes, channel, &method);
    bytes
}

pub(crate) fn raw(kind: u8, channel: u16, payload: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::new();
    frame::write_frame(&mut bytes, Kind::of(kind), channel, |to| {
        to.extend_from_slice(payload)
    });
    bytes
}

/// The protocol header and connection.start-ok.
pub(crate) fn login(mechanism: &str, response: &[u8], capabilities: &[&str]) -> Vec<u8> {
    let capabilities = capabilities
        .iter()
        .map(|name| (name, Value::Bool(true)))
        .collect();
    let start_ok = Method::ConnectionStartOk {
        client_properties: Table::from_iter([("capabilities", Value::Table(capabilities))]),
        mechanism: text(mechanism),
        response: Bytes::copy_from_slice(response),
        locale: text("en_US"),
    };
    [PROTOCOL_HEADER.to_vec(), on(0, start_ok)].concat()
}

pub(crate) fn guest() -> Vec<u8> {
    login(
        "PLAIN",
        b"\0guest\0guest",
        &["connection.blocked", "consumer_cancel_notify"],
    )
}

/// All from the protocol header to channel.open.
pub(crate) fn opening(frame_max: u32, heartbeat: u16) -> Vec<u8> {
    [
        guest(),
        tune(2047, frame_max, heartbeat),
        open_vhost("/"),
        on(1, Method::ChannelOpen),
    ]
    .concat()
}

pub(crate) fn tune(channel_max: u16, frame_max: u32, heartbeat: u16) -> Vec<u8> {
    on(
        0,
        Method::ConnectionTuneOk {
            channel_max,
            frame_max,
            heartbeat,
        },
    )
}

pub(crate) fn open_vhost(name: &str) -> Vec<u8> {
    on(
        0,
        Method::ConnectionOpen {
            virtual_host: text(name),
        },
    )
}

pub(crate) fn close_connection() -> Vec<u8> {
    on(
        0,
        Method::ConnectionClose {
            reply_code: 200,
            reply_text: text("bye"),
            class_id: 0,
            method_id: 0,
        },
    )
}

pub(crate) fn close_channel() -> Method {
    Method::ChannelClose {
        reply_code: 200,
        reply_text: text("bye"),
        class_id: 0,
        method_id: 0,
    }
}

/// A durable queue; an exclusive one if it has no name.
pub(crate) fn declare(name: &str, arguments: Table) -> Method {
    let queue = text(name);
    let exclusive = name.is_empty();
    let passive = false;
    let auto_delete = false;
    let nowait = false;
    Method::QueueDeclare {
        queue,
        passive,
        durable: !exclusive,
        exclusive,
        auto_delete,
        nowait,
        arguments,
    }
}

pub(crate) fn consume(queue: &str, tag: &str, no_ack: bool) -> Method {
    let no_local = false;
    let exclusive = false;
    let nowait = false;
    let arguments = Table::default();
    Method::BasicConsume {
        queue: text(queue),
        consumer_tag: text(tag),
        no_local,
        no_ack,
        exclusive,
        nowait,
        arguments,
    }
}

pub(crate) fn get(queue: &str) -> Method {
    Method::BasicGet {
        queue: text(queue),
        no_ack: false,
    }
}

pub(crate) fn ack(delivery_tag: u64, multiple: bool) -> Method {
    Method::BasicAck {
        delivery_tag,
        multiple,
    }
}

/// Mandatory, through the default exchange.
pub(crate) fn publish_method(key: &str) -> Method {
    Method::BasicPublish {
        exchange: Bytes::new(),
        routing_key: text(key),
        mandatory: true,
        immediate: false,
    }
}

/// A persistent message on channel 1.
pub(crate) fn publish(key: &str, body: &str) -> Vec<u8> {
    publish_with(key, body, 2, 131_072)
}

pub(crate) fn publish_with(key: &str, body: &str, delivery_mode: u8, frame_max: u32) -> Vec<u8> {
    let mut bytes = on(1, publish_method(key));
    let properties = Properties {
        delivery_mode: Some(delivery_mode),
        ..Properties::default()
    };
    frame::write_content(&mut bytes, 1, &properties, body.as_bytes(), frame_max);
    bytes
}

/// A header frame of the class `basic` without properties.
pub(crate) fn header(channel: u16, body_size: u64) -> Vec<u8> {
    raw(
        2,
        channel,
        &[&[0, 60, 0, 0][..], &body_size.to_be_bytes(), &[0, 0]].concat(),
    )
}

pub(crate) fn confirm_select() -> Method {
    Method::ConfirmSelect { nowait: false }
}
