//! A server for tests: it commits, reads and trims when it is told to.

use std::collections::BTreeMap;

use bytes::Bytes;
use tabmq_base::time::{Duration, Instant};
use tabmq_queues::*;

pub const START: Instant = Instant(1_700_000_000_000);
/// Two sessions of one connection, and one of another. All are guest's.
pub const A: SessionId = SessionId {
    connection: ConnectionId(1),
    number: 1,
};
pub const A2: SessionId = SessionId {
    connection: ConnectionId(1),
    number: 2,
};
pub const B: SessionId = SessionId {
    connection: ConnectionId(2),
    number: 1,
};

pub type Arguments<'a> = &'a [(&'a str, Value)];

#[derive(Clone, Default)]
pub struct Log {
    pub records: BTreeMap<i64, Record>,
    pub end: i64,
}

impl Log {
    pub fn append(&mut self, batch: Vec<Record>) -> i64 {
        assert!(batch.iter().map(size).sum::<usize>() <= 900 << 10);
        // A gap, as another writer's record leaves one.
        let base = self.end + self.end % 2;
        self.end = base + batch.len() as i64;
        self.records.extend((base..).zip(batch));
        base
    }

    pub fn trim(&mut self, offset: i64) {
        assert!(offset <= self.end);
        self.records = self.records.split_off(&offset);
    }

    /// Keeps the latest value of each key, and no tombstone.
    pub fn compact(&mut self) {
        let latest: BTreeMap<Bytes, i64> = self
            .records
            .iter()
            .map(|(at, it)| (it.key.clone(), *at))
            .collect();
        self.records
            .retain(|at, record| latest[&record.key] == *at && record.value.is_some());
    }

    pub fn bytes(&self) -> usize {
        self.records.values().map(size).sum()
    }
}

fn size(record: &Record) -> usize {
    16 + record.key.len() + record.value.as_ref().map_or(0, Bytes::len)
}

pub struct Harness {
    pub queues: Queues,
    pub log: Log,
    pub cache_bytes: usize,
    pub fetches: u32,
}

impl std::ops::Deref for Harness {
    type Target = Queues;
    fn deref(&self) -> &Queues {
        &self.queues
    }
}

impl std::ops::DerefMut for Harness {
    fn deref_mut(&mut self) -> &mut Queues {
        &mut self.queues
    }
}

impl Harness {
    pub fn new() -> Self {
        Self::with_cache(32 << 20)
    }

    pub fn with_cache(cache_bytes: usize) -> Self {
        let mut harness = Self::load(Log::default(), START, cache_bytes);
        harness.flush();
        harness
    }

    pub fn load(log: Log, now: Instant, cache_bytes: usize) -> Self {
        let mut queues = Queues::new(
            now,
            Options {
                seed: 1,
                cache_bytes,
            },
        );
        log.records
            .iter()
            .for_each(|(offset, record)| queues.load(*offset, record.clone()).unwrap());
        queues.loaded(now).unwrap();
        let mut harness = Self {
            queues,
            log,
            cache_bytes,
            fetches: 0,
        };
        for session in [A, A2, B] {
            harness.open(session, "/", "guest").unwrap();
        }
        harness
    }

    /// Ends the server without a commit, and starts another.
    pub fn restart(&mut self) {
        *self = Self::load(
            self.log.clone(),
            self.now() + Duration::from_millis(1),
            self.cache_bytes,
        );
    }

    pub fn open(&mut self, session: SessionId, vhost: &str, user: &str) -> Result<(), Error> {
        if self.connection(session.connection).is_none() {
            let client = Client {
                vhost: vhost.into(),
                user: user.into(),
                is_checked: true,
                ..Client::default()
            };
            self.connect(session.connection, client)?;
        }
        self.open_session(session);
        Ok(())
    }

    /// Commits one batch. False if there is none.
    pub fn commit(&mut self) -> bool {
        let Some(batch) = self.take_batch() else {
            return false;
        };
        let base = self.log.append(batch);
        self.committed(base);
        true
    }

    /// Answers one wish for a record, with about 256 KiB. False if there is none.
    pub fn fetch(&mut self) -> bool {
        let Some(from) = self.wanted_offset() else {
            return false;
        };
        let mut bytes = 0;
        let mut end = self.log.end;
        for (offset, record) in self.log.records.range(from..) {
            if bytes > 256 << 10 {
                end = *offset;
                break;
            }
            bytes += size(record);
            self.queues.read(*offset, record.clone());
        }
        self.read_range(from..end);
        self.fetches += 1;
        true
    }

    pub fn trim(&mut self) {
        self.log.trim(self.queues.trim_offset());
    }

    /// The outputs that need no commit.
    pub fn outputs(&mut self) -> Vec<Output> {
        let mut outputs = Vec::new();
        loop {
            self.queues.tick(self.queues.now());
            outputs.extend(std::iter::from_fn(|| self.pop_output()));
            if !self.fetch() && self.deadline().is_none_or(|at| at > self.now()) {
                return outputs;
            }
        }
    }

    /// Commits until nothing more happens, and returns all outputs.
    pub fn flush(&mut self) -> Vec<Output> {
        let mut outputs = self.outputs();
        while self.commit() {
            outputs.extend(self.outputs());
        }
        outputs
    }

    pub fn deliveries(&mut self) -> Vec<Delivery> {
        deliveries(self.flush())
    }

    /// All outputs, as text.
    pub fn seen(&mut self) -> String {
        show(&self.flush())
    }

    pub fn wait(&mut self, ms: u64) {
        let until = self.now() + Duration::from_millis(ms);
        while let Some(at) = self.deadline().filter(|at| *at < until) {
            self.tick(at);
        }
        self.tick(until);
    }

    /// Declares a durable queue.
    pub fn declare(&mut self, name: &str, arguments: Arguments) {
        self.declare_queue(A, name, Some(durable(arguments)))
            .unwrap();
    }

    /// Declares a durable exchange.
    pub fn declare_x(&mut self, name: &str, kind: &str, arguments: Arguments) {
        self.declare_exchange(A, name, Some(exchange(kind, arguments)))
            .unwrap();
    }

    /// Publishes persistent messages to a queue, one for each word.
    pub fn send(&mut self, queue: &str, words: &str) {
        for word in words.split(' ') {
            self.put(message("", queue, word));
        }
    }

    /// True if it was routed.
    pub fn put(&mut self, message: Message) -> bool {
        self.publish(A, message, None).unwrap().is_none()
    }

    pub fn subscribe(&mut self, session: SessionId, queue: &str, spec: ConsumerSpec) -> ConsumerId {
        let consumer = self.consume(session, queue, spec).unwrap();
        self.start(consumer);
        consumer
    }

    /// Gets one message, which is still to be settled by `A`.
    pub fn take(&mut self, queue: &str) -> Delivery {
        assert!(self.get(A, queue, false).unwrap(), "{queue} is empty");
        self.deliveries().pop().unwrap()
    }

    pub fn end(&mut self, session: SessionId, deliveries: &[Delivery], outcome: Outcome) {
        self.settle(
            session,
            &Vec::from_iter(deliveries.iter().map(|it| it.id.unwrap())),
            outcome,
        );
    }

    /// Gets a message and rejects it.
    pub fn reject(&mut self, queue: &str) {
        let delivery = self.take(queue);
        self.end(A, &[delivery], Outcome::Reject);
    }

    /// A queue's ready messages.
    pub fn peek(&mut self, queue: &str) -> Vec<Delivery> {
        self.flush();
        let count = self.browse(A, queue, 0, u32::MAX).unwrap();
        let deliveries = self.deliveries();
        assert_eq!(deliveries.len(), count as usize);
        deliveries
    }

    /// Their bodies; one that is redelivered has a `*`.
    pub fn bodies(&mut self, queue: &str) -> String {
        Vec::from_iter(self.peek(queue).iter().map(body)).join(" ")
    }

    /// The queue and the reason of each drop among the events.
    pub fn drops(&mut self) -> Vec<String> {
        let line = |event| match event {
            Event::Dropped { queue, reason, .. } => Some(format!("{queue} {reason:?}")),
            _ => None,
        };
        std::iter::from_fn(|| self.pop_event())
            .filter_map(line)
            .collect()
    }

    pub fn counts(&self, queue: &str) -> (u64, u64) {
        self.queue("/", queue)
            .map(|queue| (queue.ready, queue.unacked))
            .unwrap()
    }
}

pub fn deliveries(outputs: Vec<Output>) -> Vec<Delivery> {
    outputs
        .into_iter()
        .filter_map(|it| {
            if let Output::Delivery(_, it) = it {
                Some(it)
            } else {
                None
            }
        })
        .collect()
}

pub fn body(delivery: &Delivery) -> String {
    format!(
        "{}{}",
        String::from_utf8_lossy(&delivery.message.body),
        if delivery.redelivered { "*" } else { "" }
    )
}

pub fn show(outputs: &[Output]) -> String {
    let word = |output: &Output| match output {
        Output::Barrier(_) => "barrier".into(),
        Output::Delivery(B, delivery) => format!("B:{}", body(delivery)),
        Output::Delivery(_, delivery) => body(delivery),
        Output::Cancelled(..) => "cancelled".into(),
        Output::Confirm {
            ticket, accepted, ..
        } => {
            format!("{}{ticket}", if *accepted { "ack" } else { "nack" })
        }
        Output::Failed(_, error) => format!("failed({error})"),
        Output::Evicted { connection, reason } => format!("evicted{}({reason})", connection.0),
    };
    Vec::from_iter(outputs.iter().map(word)).join(" ")
}

pub fn table(arguments: Arguments) -> Table {
    arguments.iter().cloned().collect()
}

pub fn text(text: &str) -> Value {
    Value::text(text)
}

pub fn int(number: i64) -> Value {
    Value::I64(number)
}

pub fn durable(arguments: Arguments) -> QueueSpec {
    QueueSpec {
        durable: true,
        arguments: table(arguments),
        ..QueueSpec::default()
    }
}

pub fn exchange(kind: &str, arguments: Arguments) -> ExchangeSpec {
    ExchangeSpec {
        kind: kind.into(),
        durable: true,
        arguments: table(arguments),
        ..ExchangeSpec::default()
    }
}

pub fn prefetch(prefetch: u32) -> ConsumerSpec {
    ConsumerSpec {
        prefetch,
        ..ConsumerSpec::default()
    }
}

pub fn no_ack() -> ConsumerSpec {
    ConsumerSpec {
        no_ack: true,
        ..ConsumerSpec::default()
    }
}

pub fn to_queue(name: &str, key: &str) -> Binding {
    Binding {
        destination: Destination::Queue(name.into()),
        key: key.to_owned().into(),
        arguments: Table::default(),
    }
}

pub fn to_exchange(name: &str, key: &str) -> Binding {
    Binding {
        destination: Destination::Exchange(name.into()),
        ..to_queue(name, key)
    }
}

/// The arguments that send dead letters to this queue, and more.
pub fn dead_to<'a>(queue: &str, more: Arguments<'a>) -> Vec<(&'a str, Value)> {
    [
        &[
            ("x-dead-letter-exchange", text("")),
            ("x-dead-letter-routing-key", text(queue)),
        ],
        more,
    ]
    .concat()
}

/// A persistent message.
pub fn message(exchange: &str, key: &str, body: &str) -> Message {
    Message {
        exchange: exchange.into(),
        routing_key: key.to_owned().into(),
        properties: Properties {
            delivery_mode: Some(2),
            ..Properties::default()
        },
        body: body.to_owned().into(),
    }
}

pub fn with(mut message: Message, change: impl FnOnce(&mut Properties)) -> Message {
    change(&mut message.properties);
    message
}

pub fn with_headers(message: Message, headers: Arguments) -> Message {
    with(message, |it| it.headers = Some(table(headers)))
}

/// The queue, reason and count of each of a message's deaths.
pub fn deaths(delivery: &Delivery) -> Vec<String> {
    let Some(Value::Array(deaths)) = delivery
        .message
        .properties
        .headers
        .as_ref()
        .and_then(|it| it.get("x-death"))
    else {
        return Vec::new();
    };
    let line = |death: &Value| match death {
        Value::Table(death) => ["queue", "reason", "count"]
            .map(|name| death.get(name).unwrap().to_string())
            .join(" "),
        other => panic!("{other:?}"),
    };
    deaths.iter().map(line).collect()
}
