//! Requests to the real `Queues`, whose journal commits at once.

mod definitions;
mod endpoints;
mod jms;
mod kafka_topics;
mod logins;
mod messages;
mod parameters;
mod patterns;
mod rates;
mod topic_permissions;

use serde_json::Value as Json;
use tabmq_base::time::Instant;
use tabmq_queues::{
    Client, ConnectionId, ConsumerSpec, Options, Output, Queues, Record, SessionId, Table,
    TopicRequest, Value,
};

use crate::{Management, Request};

/// The ids of requests begin here. Those of clients are lower.
const FIRST_REQUEST: u64 = 1000;

struct Server {
    queues: Queues,
    management: Management,
    journal: Vec<Record>,
    next: u64,
    login: Option<(String, String)>,
    /// While true, nothing is committed.
    is_stalled: bool,
    /// The outputs for clients.
    outputs: Vec<Output>,
}

impl Server {
    fn new() -> Self {
        Self::loading(Vec::new(), 1 << 20)
    }

    fn loading(journal: Vec<Record>, cache_bytes: usize) -> Self {
        let mut queues = Queues::new(
            Instant(0),
            Options {
                seed: 1,
                cache_bytes,
            },
        );
        for (offset, record) in (0..).zip(&journal) {
            queues.load(offset, record.clone()).unwrap();
        }
        queues.loaded(Instant(0)).unwrap();
        let management = Management::default();
        let login = Some(("guest".into(), "guest".into()));
        let mut server = Self {
            queues,
            management,
            journal,
            next: FIRST_REQUEST,
            login,
            is_stalled: false,
            outputs: Vec::new(),
        };
        server.run();
        server
    }

    fn log_in(&mut self, user: &str, password: &str) {
        self.login = Some((user.into(), password.into()));
    }

    /// `line`: the method, the path after `/api/`, and the body, with spaces between them.
    fn begin(&mut self, line: &str) {
        let mut parts = line.splitn(3, ' ').map(str::to_owned);
        let method = parts.next().unwrap();
        let path = format!("/api/{}", parts.next().unwrap());
        let request = Request {
            method,
            path,
            body: parts.next().unwrap_or_default(),
            login: self.login.clone(),
        };
        self.next += 1;
        self.management.request(
            Instant(0),
            ConnectionId(self.next),
            request,
            &mut self.queues,
        );
        self.run();
    }

    fn request(&mut self, line: &str) -> (u16, Json) {
        self.begin(line);
        let (id, response) = self
            .management
            .pop_response()
            .unwrap_or_else(|| panic!("no response to {line}"));
        assert_eq!((id.0, self.management.pop_response()), (self.next, None));
        assert!(
            self.queues.connection(id).is_none() && self.management.waiting.is_empty(),
            "{line}"
        );
        let body = if response.body.is_empty() {
            Json::Null
        } else {
            serde_json::from_str(&response.body).unwrap()
        };
        (response.status, body)
    }

    fn get(&mut self, path: &str) -> Json {
        let (status, body) = self.request(&format!("GET {path}"));
        assert_eq!(status, 200, "{path}: {body}");
        body
    }

    /// Each line is a request, `=>`, its status, and optionally its JSON or a part of its `reason`.
    #[track_caller]
    fn check(&mut self, table: &str) {
        for line in table.lines().map(str::trim).filter(|line| !line.is_empty()) {
            let (request, expected) = line.split_once(" => ").unwrap();
            let (status, body) = self.request(request);
            let (expected_status, expected) = expected.split_once(' ').unwrap_or((expected, ""));
            assert_eq!(status.to_string(), expected_status, "{request}: {body}");
            if expected.starts_with(['{', '[']) {
                assert_eq!(
                    body,
                    serde_json::from_str::<Json>(expected).unwrap(),
                    "{request}"
                );
            } else {
                assert!(
                    body["reason"].as_str().unwrap_or("").contains(expected),
                    "{request}: {body}"
                );
            }
        }
    }

    fn publish(&mut self, queue: &str, payload: &str) {
        self.check(&format!(
            r#"POST exchanges/%2F/amq.default/publish {{"routing_key":"{queue}","payload":"{payload}","payload_encoding":"string","properties":{{"delivery_mode":2}}}} => 200 {{"routed":true}}"#
        ));
    }

    /// A client in `/` with one channel. Its port is its number.
    fn connect(&mut self, number: u64, user: &str) -> SessionId {
        let session = SessionId {
            connection: ConnectionId(number),
            number: 1,
        };
        let client = Client {
            vhost: "/".into(),
            user: user.into(),
            name: format!("127.0.0.1:{number} -> 127.0.0.1:5672"),
            protocol: Some("AMQP 0-9-1"),
            properties: Table::from_iter([("connection_name", Value::text("worker"))]),
            is_checked: true,
        };
        self.queues.connect(session.connection, client).unwrap();
        self.queues.open_session(session);
        session
    }

    fn consume(&mut self, session: SessionId, queue: &str, prefetch: u32) {
        let spec = ConsumerSpec {
            tag: "tag".into(),
            prefetch,
            ..ConsumerSpec::default()
        };
        let consumer = self.queues.consume(session, queue, spec).unwrap();
        self.queues.start(consumer);
        self.run();
    }

    /// Does the work of the queue server until none is left.
    fn run(&mut self) {
        loop {
            if let Some(output) = self.queues.pop_output() {
                if crate::connection_of(&output).0 >= FIRST_REQUEST {
                    self.management.output(output, &mut self.queues);
                } else {
                    self.outputs.push(output);
                }
            } else if self.is_stalled {
                return;
            } else if let Some(batch) = self.queues.take_batch() {
                self.queues.committed(self.journal.len() as i64);
                self.journal.extend(batch);
            } else if let Some(from) = self.queues.wanted_offset() {
                for (offset, record) in (0..).zip(&self.journal).skip(from as usize).take(4) {
                    self.queues.read(offset, record.clone());
                }
                self.queues
                    .read_range(from..(from + 4).min(self.journal.len() as i64));
            } else if let Some(request) = self.queues.pop_topic_request() {
                match request {
                    TopicRequest::Create { id, topic, .. } if &*topic == "refused" => {
                        self.queues.topic_done(id, Err("too few brokers".into()));
                    }
                    TopicRequest::Create { id, .. }
                    | TopicRequest::Delete { id, .. }
                    | TopicRequest::Append { id, .. } => {
                        self.queues.topic_done(id, Ok(true));
                    }
                    _ => {}
                }
            } else {
                return;
            }
        }
    }
}
