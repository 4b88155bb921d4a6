//! What a recording of RabbitMQ can't show: commits that are late, blocks, timeouts and clients
//! that misbehave.

use bytes::Bytes;
use tabmq_base::time::{Duration, Instant};
use tabmq_queues::{ConnectionId, Limits, Options, Queues, TopicRequest};

use super::Connection;
use crate::frame;
use crate::sections::{Sections, property};
use crate::types::{Fields, Value, code};
use Value::{Bool, Null, Uint};

const ID: ConnectionId = ConnectionId(1);
const NOTHING: [&str; 0] = [];

/// One client with one session.
struct Rig {
    now: Instant,
    queues: Queues,
    connection: Connection,
    /// While false, the journal commits nothing.
    is_committing: bool,
    next_offset: i64,
    next_id: u32,
}

impl Rig {
    /// Its link 0 sends to the durable queue `q`.
    fn new() -> Self {
        let mut rig = Self::without_links(Limits::new(
            Default::default(),
            None,
            Some(Duration::from_secs(20)),
        ));
        assert_eq!(rig.attach(0, false, "q"), ["attach", "flow 170"]);
        rig
    }

    fn without_links(limits: Limits) -> Self {
        let now = Instant(1_000_000);
        let mut queues = Queues::new(
            now,
            Options {
                seed: 1,
                cache_bytes: 1 << 30,
            },
        );
        queues.set_limits(limits);
        queues.loaded(now).expect("an empty journal loads");
        let connection = Connection::new(now, ID, "client -> rig".into(), false, &queues);
        let mut rig = Self {
            now,
            queues,
            connection,
            is_committing: true,
            next_offset: 0,
            next_id: 0,
        };
        let mut bytes = frame::SASL_HEADER.to_vec();
        frame::write(
            &mut bytes,
            0,
            code::SASL_INIT,
            vec![Value::symbol("ANONYMOUS")],
            &[],
        );
        bytes.extend(frame::HEADER);
        rig.connection.receive(now, &bytes, &mut rig.queues);
        rig.connection.take_bytes();
        assert_eq!(
            rig.frame(code::OPEN, vec![Value::string("client")], &[]),
            ["open"]
        );
        assert_eq!(
            rig.frame(
                code::BEGIN,
                vec![Null, Uint(0), Uint(u32::MAX), Uint(1000)],
                &[]
            ),
            ["begin"]
        );
        rig
    }

    fn write(&mut self, code: u64, fields: Vec<Value>, payload: &[u8]) {
        let mut bytes = Vec::new();
        frame::write(&mut bytes, 0, code, fields, payload);
        self.connection.receive(self.now, &bytes, &mut self.queues);
        self.run();
    }

    fn frame(&mut self, code: u64, fields: Vec<Value>, payload: &[u8]) -> Vec<String> {
        self.write(code, fields, payload);
        self.read()
    }

    /// Both termini are durable, and have this address.
    fn attach(&mut self, handle: u32, is_receiver: bool, address: &str) -> Vec<String> {
        let mut fields = vec![
            Value::string("link"),
            Uint(handle),
            Bool(is_receiver),
            Null,
            Null,
        ];
        let terminus = |code| Value::composite(code, vec![Value::string(address), Uint(1)]);
        fields.extend([code::SOURCE, code::TARGET].map(terminus));
        fields.resize(13, Null);
        fields.push(Value::Map(vec![(Value::symbol("paired"), Bool(true))]));
        self.frame(code::ATTACH, fields, &[])
    }

    /// Adds the link 1, which receives from `q` with this credit.
    fn consume(&mut self, credit: u32) -> Vec<String> {
        assert_eq!(self.attach(1, true, "/queues/q"), ["attach"]);
        self.flow(1, credit)
    }

    fn flow(&mut self, handle: u32, credit: u32) -> Vec<String> {
        self.frame(
            code::FLOW,
            [0, u32::MAX, 0, 1000, handle, 0, credit].map(Uint).into(),
            &[],
        )
    }

    fn transfer(&mut self, handle: u32, is_settled: bool, sections: &[Value]) {
        let mut payload = Vec::new();
        sections
            .iter()
            .for_each(|section| section.write(&mut payload));
        let mut parts = payload.chunks(100_000).peekable();
        while let Some(part) = parts.next() {
            let has_more = Bool(parts.peek().is_some());
            let fields = vec![
                Uint(handle),
                Uint(self.next_id),
                Null,
                Null,
                Bool(is_settled),
                has_more,
            ];
            self.write(code::TRANSFER, fields, part);
        }
        self.next_id += 1;
    }

    /// A durable message of this many bytes.
    fn publish(&mut self, bytes: usize) -> Vec<String> {
        let data = Value::described(code::DATA, Value::Binary(vec![0; bytes].into()));
        self.transfer(
            0,
            false,
            &[Value::composite(code::HEADER, vec![Bool(true)]), data],
        );
        self.read()
    }

    /// Adds the links 2 and 3 to `/management`.
    fn manage(&mut self, credit: u32) {
        assert_eq!(self.attach(2, false, "/management"), ["attach", "flow 170"]);
        assert_eq!(self.attach(3, true, "/management"), ["attach"]);
        self.flow(3, credit);
    }

    fn ask(&mut self, method: &str, path: &str) {
        self.ask_with(method, path, Vec::new());
    }

    /// The body comes first, as it does from RabbitMQ's Python client.
    fn ask_with(&mut self, method: &str, path: &str, body: Vec<(Value, Value)>) {
        let properties = vec![Null, Null, Value::string(path), Value::string(method)];
        let body = Value::described(code::VALUE, Value::Map(body));
        self.transfer(
            2,
            true,
            &[body, Value::composite(code::PROPERTIES, properties)],
        );
    }

    fn accept(&mut self, id: u32) -> Vec<String> {
        let accepted = Value::composite(code::ACCEPTED, Vec::new());
        self.frame(
            code::DISPOSITION,
            vec![Bool(true), Uint(id), Null, Bool(true), accepted],
            &[],
        )
    }

    fn block(&mut self, is_blocked: bool, is_alarm: bool) -> Vec<String> {
        self.connection
            .set_blocked(self.now, is_blocked, is_alarm, &mut self.queues);
        self.run();
        self.read()
    }

    fn commit(&mut self) -> Vec<String> {
        self.is_committing = true;
        self.run();
        self.read()
    }

    fn pass(&mut self, seconds: u64) -> Vec<String> {
        self.now = self.now + Duration::from_secs(seconds);
        self.queues.tick(self.now);
        if self.connection.deadline().is_some_and(|at| at <= self.now) {
            self.connection.tick(self.now, &mut self.queues);
        }
        self.run();
        self.read()
    }

    fn run(&mut self) {
        loop {
            if let Some(output) = self.queues.pop_output() {
                self.connection.output(self.now, output, &mut self.queues);
            } else if let Some(TopicRequest::List { id }) = self.queues.pop_topic_request() {
                self.queues.set_topics(vec![("new-topic".into(), 0)]);
                self.queues.topic_done(id, Ok(false));
            } else if let Some(batch) = self
                .is_committing
                .then(|| self.queues.take_batch())
                .flatten()
            {
                self.queues.committed(self.next_offset);
                self.next_offset += batch.len() as i64;
            } else {
                return;
            }
        }
    }

    /// The ready and the unacknowledged messages of `q`.
    fn counts(&self) -> (u64, u64) {
        self.queues
            .queue("/", "q")
            .map(|queue| (queue.ready, queue.unacked))
            .expect("q exists")
    }

    /// A line for each frame of the server.
    fn read(&mut self) -> Vec<String> {
        let mut bytes = Bytes::from(self.connection.take_bytes());
        let mut lines = Vec::new();
        let condition = |error: &Value| match Fields::of(error.clone()).unwrap() {
            Some(error) => format!(" {}", error.get(0).as_str().unwrap()),
            None => String::new(),
        };
        while let Some(length) = frame::measure(&bytes).unwrap() {
            let Some(frame) = frame::read(&bytes.split_to(length)).unwrap() else {
                continue;
            };
            let fields = &frame.performative;
            lines.push(match fields.code {
                code::OPEN => "open".into(),
                code::BEGIN => "begin".into(),
                code::ATTACH => "attach".into(),
                code::FLOW => format!("flow {}", fields.required(6).unwrap()),
                code::TRANSFER => {
                    let message = Sections::read(frame.payload).unwrap();
                    message
                        .properties
                        .get(property::SUBJECT)
                        .as_str()
                        .unwrap_or("message")
                        .into()
                }
                code::DISPOSITION
                    if *fields.get(4) == Value::composite(code::ACCEPTED, Vec::new()) =>
                {
                    format!(
                        "accepted {} to {}",
                        fields.required(1).unwrap(),
                        fields.required(2).unwrap()
                    )
                }
                code::DETACH => format!("detach{}", condition(fields.get(2))),
                code::END => format!("end{}", condition(fields.get(0))),
                code::CLOSE => format!("close{}", condition(fields.get(0))),
                _ => format!("{fields:?}"),
            });
        }
        lines
    }
}

#[test]
fn nothing_is_answered_before_its_commit() {
    let mut rig = Rig::new();
    rig.manage(9);
    rig.is_committing = false;
    assert_eq!([rig.publish(1), rig.publish(1)], [NOTHING; 2]);
    assert_eq!(rig.commit(), ["accepted 0 to 1"]);

    rig.is_committing = false;
    rig.ask("PUT", "/queues/made");
    rig.ask("GET", "/queues/made");
    assert_eq!(rig.read(), NOTHING);
    assert_eq!(rig.commit(), ["201", "200"]);

    rig.is_committing = false;
    assert_eq!(
        [
            rig.attach(4, true, "created"),
            rig.attach(5, false, "/queues/created")
        ],
        [NOTHING; 2]
    );
    assert_eq!(rig.commit(), ["attach", "attach", "flow 170"]);
}

#[test]
fn the_answer_to_a_deletion_precedes_the_detach_of_the_queues_links() {
    let mut rig = Rig::new();
    rig.consume(1);
    rig.manage(1);
    rig.is_committing = false;
    rig.ask("DELETE", "/queues/q");
    assert_eq!(rig.read(), NOTHING);
    assert_eq!(
        rig.commit(),
        [
            "200",
            "detach amqp:resource-deleted",
            "detach amqp:resource-deleted"
        ]
    );
}

#[test]
fn a_close_requeues_at_once_and_waits_for_the_commit_of_acks() {
    for is_stored in [true, false] {
        let mut rig = Rig::new();
        rig.publish(1);
        rig.publish(1);
        assert_eq!(rig.consume(2), ["message", "message"]);
        rig.is_committing = false;
        rig.accept(0);
        assert_eq!(rig.frame(code::CLOSE, Vec::new(), &[]), NOTHING);
        assert_eq!((rig.counts(), rig.connection.is_closed()), ((1, 0), false));
        match is_stored {
            true => assert_eq!(rig.commit(), ["close"]),
            false => assert_eq!(rig.pass(8), ["close amqp:internal-error"]),
        }
        assert!(rig.connection.is_closed() && rig.queues.connection(ID).is_none());
    }
}

#[test]
fn a_senders_detach_follows_its_outcomes() {
    let mut rig = Rig::new();
    rig.is_committing = false;
    rig.publish(1);
    assert_eq!(
        rig.frame(code::DETACH, vec![Uint(0), Bool(true)], &[]),
        NOTHING
    );
    assert_eq!(rig.commit(), ["accepted 0 to 0", "detach"]);
    assert_eq!(rig.queues.sessions(ID).count(), 0);
}

#[test]
fn an_alarm_withholds_credit_while_acks_and_management_go_on() {
    let mut rig = Rig::new();
    rig.block(true, true);
    let answers: Vec<_> = (0..170).flat_map(|_| rig.publish(1)).collect();
    assert!(answers.iter().all(|line| line.starts_with("accepted")) && rig.connection.is_held_up());
    assert_eq!(
        (rig.consume(1), rig.accept(0), rig.counts()),
        (vec!["message".into()], vec![], (169, 0))
    );
    rig.manage(1);
    rig.ask("DELETE", "/queues/q/messages");
    assert_eq!((rig.read(), rig.counts()), (vec!["200".into()], (0, 0)));
    assert_eq!(rig.block(false, false), ["flow 170"]);
    assert!(!rig.connection.is_held_up());
}

#[test]
fn a_block_bounds_what_the_remaining_credit_brings_in() {
    for (is_alarm, bytes, taken) in [(false, 1, 1), (true, 11 << 20, 3)] {
        let mut rig = Rig::new();
        rig.block(true, is_alarm);
        (0..taken).for_each(|_| drop(rig.publish(bytes)));
        (taken..4).for_each(|_| drop(rig.publish(1)));
        assert_eq!(
            (
                rig.counts().0,
                rig.connection.take_read(),
                rig.connection.is_held_up()
            ),
            (taken, 0, true)
        );
        // The server does not listen, so it can't blame the client for its silence.
        rig.pass(100);
        assert_eq!(rig.block(false, false), [format!("accepted {taken} to 3")]);
    }
}

#[test]
fn what_a_blocked_client_has_sent_takes_effect_after_its_end() {
    let mut rig = Rig::new();
    rig.block(true, false);
    (0..3).for_each(|_| drop(rig.publish(1)));
    rig.connection.end(&mut rig.queues);
    assert_eq!(rig.counts(), (3, 0));
}

#[test]
fn the_hosts_limits_apply() {
    let mut rig = Rig::new();
    rig.publish(1);
    rig.consume(1);
    // The time-out for acks is not for links.
    assert_eq!((rig.pass(20), rig.counts()), (vec![], (0, 1)));

    let mut rig = Rig::without_links(Limits::new(Default::default(), Some(1000), None));
    rig.attach(0, false, "q");
    assert_eq!(rig.publish(900), ["accepted 0 to 0"]);
    assert_eq!(
        rig.publish(1000),
        ["detach amqp:link:message-size-exceeded"]
    );
}

#[test]
fn a_settled_message_that_its_receiver_cannot_take_is_dropped_with_a_warning() {
    let mut rig = Rig::new();
    rig.publish(1000);
    let source = Value::composite(code::SOURCE, vec![Value::string("/queues/q")]);
    let mut attach = vec![
        Value::string("small"),
        Uint(1),
        Bool(true),
        Value::Ubyte(1),
        Null,
        source,
    ];
    attach.resize(10, Null);
    attach.push(Value::Ulong(500));
    rig.frame(code::ATTACH, attach, &[]);
    assert_eq!(rig.flow(1, 1), ["detach amqp:link:message-size-exceeded"]);
    assert!(
        rig.queues
            .warnings()
            .iter()
            .any(|text| text.starts_with("dropped a message"))
    );
}

#[test]
fn answers_that_nobody_takes_are_bounded() {
    let mut rig = Rig::new();
    rig.manage(0);
    rig.ask("GET", "/queues/q");
    assert_eq!((rig.read(), rig.flow(3, 1)), (vec![], vec!["200".into()]));
    (0..1000).for_each(|_| rig.ask("GET", "/queues/q"));
    assert_eq!(rig.read().last().unwrap(), "end amqp:precondition-failed");

    let mut rig = Rig::new();
    rig.manage(u32::MAX);
    let path = format!("/queues/{}", "q".repeat(900));
    (0..5000).for_each(|_| rig.ask("GET", &path));
    assert!(rig.connection.unsent_bytes() < 4_300_000 && rig.connection.take_read() == 0);
    rig.connection.take_bytes();
    assert!(rig.pass(0).contains(&"404".into()) && rig.connection.take_read() > 0);
}

#[test]
fn a_bad_message_ends_only_its_link() {
    let mut rig = Rig::new();
    rig.publish(1);
    rig.transfer(0, false, &[Value::string("no section")]);
    assert_eq!(rig.read(), ["detach amqp:decode-error"]);
    assert_eq!(
        (rig.publish(1), rig.consume(9)),
        (vec![], vec!["message".into()])
    );
    rig.manage(1);
    rig.ask("PUT", "/auth/tokens");
    assert_eq!(rig.read(), ["400"]);
}

#[test]
fn arguments_that_a_table_cannot_hold_are_refused() {
    let mut rig = Rig::new();
    rig.manage(9);
    let map = |name: &str, value| Value::Map(vec![(Value::string(name), value)]);
    for (arguments, status) in [
        (map(&"n".repeat(256), Null), "400"),
        (map("n", Value::Char(65)), "400"),
        (
            map("n", Value::List(vec![map("m", Value::Char(65))])),
            "400",
        ),
        (map("n", Value::List(vec![map("m", Uint(65))])), "201"),
    ] {
        rig.ask_with(
            "PUT",
            "/queues/new",
            vec![(Value::string("arguments"), arguments)],
        );
        assert_eq!(rig.commit(), [status]);
    }
}

#[test]
fn a_topic_that_was_just_made_is_found() {
    let mut rig = Rig::new();
    assert_eq!(
        rig.attach(1, false, "/queues/new-topic"),
        ["attach", "flow 170"]
    );
    let mut rig = Rig::new();
    rig.manage(2);
    rig.ask("GET", "/queues/new-topic");
    rig.ask("GET", "/queues/missing");
    assert_eq!(rig.read(), ["200", "404"]);
}

#[test]
fn the_old_format_warns_once_and_an_eviction_gives_its_cause() {
    let mut rig = Rig::new();
    assert_eq!(rig.attach(1, true, "/queue/q"), ["attach"]);
    assert!(matches!(rig.queues.warnings(), [one] if one.contains("'q' has the old format")));
    rig.queues.evict(ID, "enough");
    assert_eq!(rig.commit(), ["close amqp:connection:forced"]);
}

#[test]
fn the_pages_traffic_counts_the_client() {
    let mut rig = Rig::new();
    rig.queues.set_recording(true);
    rig.publish(1);
    rig.consume(1);
    rig.accept(0);
    let client = rig
        .queues
        .recording()
        .and_then(|it| it.clients().get(ID))
        .expect("it is recorded");
    assert_eq!(
        (client.party.protocol, client.party.is_jms),
        (Some("AMQP 1-0"), false)
    );
    assert_eq!(
        [
            client.counts.published,
            client.counts.delivered,
            client.counts.acked
        ],
        [1; 3]
    );
}

#[test]
fn a_target_with_too_long_a_routing_key_is_refused_at_its_attach() {
    let mut rig = Rig::new();
    let address = |bytes| format!("/exchanges/amq.topic/{}", "k".repeat(bytes));
    assert_eq!(rig.attach(1, false, &address(255)), ["attach", "flow 170"]);
    let answer = rig.attach(2, false, &address(256)).join(", ");
    assert!(answer.contains("precondition-failed"), "{answer}");
}
