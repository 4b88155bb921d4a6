//! Random calls, commits, reads, trims, compactions, full disks and restarts. Whatever is
//! committed, loading it gives what memory had when those records were made. `QUEUES_SEEDS=1000`
//! runs more seeds.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use tabmq_base::rng::Rng;
use tabmq_queues::*;

use crate::harness::*;

const QUEUES: [&str; 7] = [
    "plain", "priority", "quorum", "short", "ttl", "dead", "memory",
];
const SESSIONS: [SessionId; 3] = [A, A2, B];

/// The durable part of the state.
#[derive(Debug, Clone, Default, PartialEq)]
struct Durable {
    definitions: Vec<String>,
    entries: BTreeSet<(Name, MessageId)>,
}

struct Run {
    h: Harness,
    rng: Rng,
    /// The entries of all queues, as the events tell them, and whether each is stored.
    entries: BTreeMap<(Name, MessageId), bool>,
    /// The beginning of each message's body.
    texts: BTreeMap<MessageId, String>,
    /// The entries that went without a successor.
    finished: BTreeSet<(Name, MessageId)>,
    /// The batches that were taken. The last of a turn has the state at that time.
    taken: VecDeque<(Vec<Record>, Option<Durable>)>,
    /// `None` within a turn's batches.
    committed: Option<Durable>,
    is_full: bool,
    /// True if the disk was full since all was last committed.
    has_trimmed_early: bool,
    held: Vec<(SessionId, DeliveryId)>,
    consumers: Vec<ConsumerId>,
    unconfirmed: BTreeSet<u64>,
}

#[test]
fn for_any_committed_prefix() {
    let seeds = std::env::var("QUEUES_SEEDS").map_or(18, |seeds| seeds.parse().unwrap());
    let mut fetches = 0;
    let mut trimmed = 0;
    for seed in 0..seeds {
        println!("seed {seed}");
        let mut run = Run::new(
            Harness::with_cache([0, 20 << 10, 8 << 20][seed as usize % 3]),
            Rng::new(seed),
        );
        for step in 0..1500 {
            run.call(step);
            run.serve();
        }
        fetches += run.h.fetches;
        trimmed += run.h.trim_offset();
        run.finish();
    }
    assert!(fetches > 0 && trimmed > 0);
}

fn spec(queue: &str) -> QueueSpec {
    match queue {
        "priority" => durable(&[
            ("x-max-priority", int(3)),
            ("x-dead-letter-exchange", text("amq.fanout")),
        ]),
        "quorum" => durable(&dead_to(
            "dead",
            &[
                ("x-queue-type", text("quorum")),
                ("x-delivery-limit", int(1)),
            ],
        )),
        "short" => durable(&dead_to("ttl", &[("x-max-length", int(3))])),
        "ttl" => durable(&dead_to("dead", &[("x-message-ttl", int(40))])),
        "memory" => QueueSpec {
            durable: false,
            ..durable(&dead_to("dead", &[]))
        },
        _ => durable(&[]),
    }
}

/// A body is `p` or `t` for persistent or transient, its length, and dots.
fn body_of(text: &str) -> String {
    let head = text.trim_end_matches('.');
    head.to_owned() + &".".repeat(head[1..].parse::<usize>().unwrap() - head.len())
}

fn definitions(queues: &Queues) -> Vec<String> {
    let is_durable = |name: &str| queues.exchange("/", name).unwrap().spec.durable;
    let is_stored = |(source, binding): &(&Name, &Binding)| match &binding.destination {
        Destination::Queue(name) => {
            is_durable(source) && queues.queue("/", name).unwrap().spec.durable
        }
        Destination::Exchange(name) => is_durable(source) && is_durable(name),
    };
    let mut all = Vec::from_iter(queues.users().map(|it| format!("{it:?}")));
    all.extend(
        queues
            .policies("/")
            .map(|(name, it)| format!("{name} {:?}", it.definition)),
    );
    all.extend(
        queues
            .exchanges("/")
            .filter(|it| it.spec.durable)
            .map(|it| format!("{} {:?}", it.name, it.spec)),
    );
    all.extend(
        queues
            .queues("/")
            .filter(|it| it.spec.durable)
            .map(|it| format!("{} {:?}", it.name, it.settings)),
    );
    all.extend(
        queues
            .bindings("/")
            .filter(is_stored)
            .map(|it| format!("{it:?}")),
    );
    all
}

fn list_no_topics(h: &mut Harness) {
    if let Some(TopicRequest::List { id }) = h.pop_topic_request() {
        h.topic_done(id, Ok(false));
    }
}

/// The entries of a server that has just loaded: the ready ones, and those that were rejected and
/// are still to be routed.
fn stored(loaded: &Harness) -> BTreeSet<(Name, MessageId)> {
    let ready = QUEUES.iter().flat_map(|name| {
        loaded
            .ready_messages("/", name)
            .map(|it| ((*name).into(), it.id))
    });
    let mut later = Harness {
        queues: loaded.queues.clone(),
        log: loaded.log.clone(),
        ..*loaded
    };
    later.set_tracing(true);
    list_no_topics(&mut later);
    later.outputs();
    let rejected = std::iter::from_fn(|| later.pop_event()).filter_map(|event| match event {
        Event::DeadLettered {
            queue,
            message,
            reason: DeathReason::Rejected | DeathReason::DeliveryLimit,
            ..
        } => Some((queue, message)),
        _ => None,
    });
    ready.chain(rejected).collect()
}

impl Run {
    fn new(mut h: Harness, rng: Rng) -> Self {
        let entries = stored(&h).into_iter().map(|entry| (entry, true)).collect();
        h.set_tracing(true);
        list_no_topics(&mut h);
        Self {
            entries,
            h,
            rng,
            texts: BTreeMap::new(),
            finished: BTreeSet::new(),
            taken: VecDeque::new(),
            committed: None,
            is_full: false,
            has_trimmed_early: false,
            held: Vec::new(),
            consumers: Vec::new(),
            unconfirmed: BTreeSet::new(),
        }
    }

    fn pick<T: Copy>(&mut self, all: &[T]) -> T {
        all[self.rng.below(all.len() as u64) as usize]
    }

    fn chance(&mut self, one_in: u64) -> bool {
        self.rng.below(one_in) == 0
    }

    fn message(&mut self) -> Message {
        let length = if self.chance(150) {
            1_200_000
        } else {
            self.pick(&[10, 500, 9000])
        };
        let mode = self.pick(&[1, 2, 2, 2]);
        let key = self.pick(&QUEUES);
        let exchange = self.pick(&["", "", "x", "amq.fanout"]);
        let body = body_of(&format!("{}{length}", if mode == 2 { 'p' } else { 't' }));
        let priority = Some(self.rng.below(7) as u8);
        with(message(exchange, key, &body), |it| {
            (it.delivery_mode, it.priority) = (Some(mode), priority)
        })
    }

    /// One call of a client or an operator. Many are refused.
    fn call(&mut self, step: u64) {
        let session = self.pick(&SESSIONS);
        let queue = self.pick(&QUEUES);
        let source = self.pick(&["x", "amq.fanout"]);
        let flag = self.chance(2);
        match self.rng.below(100) {
            0..30 => {
                let message = self.message();
                if self.h.publish(A, message, Some(step)).is_ok() {
                    self.unconfirmed.insert(step);
                }
            }
            30..58 => self.settle(),
            58..61 => {
                let messages = [self.message(), self.message()];
                let acked = self.held.pop();
                self.h.atomically(|queues| {
                    acked.inspect(|(session, id)| queues.settle(*session, &[*id], Outcome::Ack));
                    messages.map(|message| queues.publish(A, message, None).is_ok())
                });
            }
            61..68 => drop(self.h.declare_queue(session, queue, Some(spec(queue)))),
            68..71 => drop(self.h.bind(session, source, to_queue(queue, "#"))),
            71..73 => drop(self.h.unbind(session, source, to_queue(queue, "#"))),
            73..75 => drop(self.h.declare_exchange(
                A,
                "x",
                Some(ExchangeSpec {
                    auto_delete: flag,
                    ..exchange("topic", &[])
                }),
            )),
            75..80 => drop(self.h.get(session, queue, flag)),
            80..83 => {
                let spec = if self.chance(3) {
                    no_ack()
                } else {
                    prefetch(self.pick(&[0, 1, 5]))
                };
                if let Ok(consumer) = self.h.consume(session, queue, spec) {
                    self.h.start(consumer);
                    self.consumers.push(consumer);
                }
            }
            83 => self
                .consumers
                .pop()
                .into_iter()
                .for_each(|consumer| self.h.cancel(consumer)),
            84 if session != A => {
                self.h.close_session(session);
                self.h.open_session(session);
            }
            85 if flag => drop(self.h.purge(session, queue)),
            86 if flag => drop(self.h.delete_queue(session, queue, false, false)),
            87 if flag => drop(self.h.delete_exchange(session, "x", false)),
            88 if flag => drop(self.h.put_policy(
                "/",
                "p",
                Policy::new("^p", "all", 0, table(&[("max-length", int(4))])).unwrap(),
            )),
            88 => drop(self.h.delete_policy("/", "p")),
            89 => drop(self.h.browse(session, queue, 1, 3)),
            90 => self.h.set_writable(session.connection, flag),
            _ => self.h.wait(10),
        }
    }

    fn settle(&mut self) {
        let outcome = self.pick(&[
            Outcome::Ack,
            Outcome::Ack,
            Outcome::Ack,
            Outcome::Requeue,
            Outcome::Reject,
        ]);
        for _ in 0..self.rng.below(4).min(self.held.len() as u64) {
            let (session, id) = self
                .held
                .swap_remove(self.rng.below(self.held.len() as u64) as usize);
            self.h.settle(session, &[id], outcome);
        }
    }

    /// Some of what a server and its cluster do.
    fn serve(&mut self) {
        self.take_outputs();
        if self.chance(3) {
            self.take_batches();
        }
        while !self.is_full && self.chance(2) && self.commit() {}
        if self.chance(3) {
            self.h.fetch();
        }
        if self.chance(if self.is_full { 60 } else { 400 }) {
            self.is_full = !self.is_full;
            self.has_trimmed_early = true;
            self.h.queues.set_disk_full(self.is_full);
        }
        if self.chance(4) {
            self.h.trim();
        }
        if self.chance(200) {
            self.h.log.compact();
        }
        if self.chance(40) {
            self.check_load();
        }
        if self.chance(500) {
            let mut h = Harness::load(self.h.log.clone(), self.h.now(), self.h.cache_bytes);
            h.fetches = self.h.fetches;
            self.follow_events();
            *self = Self {
                texts: std::mem::take(&mut self.texts),
                ..Self::new(h, self.rng.clone())
            };
        }
    }

    fn take_outputs(&mut self) {
        while let Some(output) = self.h.pop_output() {
            self.follow_events();
            match output {
                Output::Delivery(session, delivery) => {
                    assert!(delivery.message.body == body_of(&self.texts[&delivery.message_id]));
                    self.held.extend(delivery.id.map(|id| (session, id)));
                }
                Output::Confirm { ticket, .. } => assert!(self.unconfirmed.remove(&ticket)),
                _ => {}
            }
        }
    }

    fn follow_events(&mut self) {
        while let Some(event) = self.h.pop_event() {
            match event {
                Event::Routed {
                    message,
                    text,
                    queues,
                    ..
                } => {
                    for queue in queues {
                        let is_stored =
                            &*queue == "quorum" || &*queue != "memory" && text.starts_with('p');
                        assert_eq!(self.entries.insert((queue, message), is_stored), None);
                    }
                    self.texts.insert(message, text);
                }
                Event::DeadLettered { queue, message, .. } => {
                    assert!(self.entries.remove(&(queue, message)).is_some())
                }
                Event::Acked { queue, message, .. } | Event::Dropped { queue, message, .. } => {
                    assert!(self.entries.remove(&(queue.clone(), message)).is_some());
                    self.finished.insert((queue, message));
                }
                Event::Delivered { queue, message, .. }
                | Event::Requeued { queue, message, .. } => {
                    assert!(self.entries.contains_key(&(queue, message)));
                }
            }
        }
    }

    fn take_batches(&mut self) {
        self.follow_events();
        let batches = Vec::from_iter(std::iter::from_fn(|| self.h.take_batch()));
        let is_new = !batches.is_empty();
        self.taken
            .extend(batches.into_iter().map(|batch| (batch, None)));
        if let Some((_, state)) = self.taken.back_mut().filter(|_| is_new) {
            let entries = self
                .entries
                .iter()
                .filter(|(_, is_stored)| **is_stored)
                .map(|(entry, _)| entry.clone());
            *state = Some(Durable {
                definitions: definitions(&self.h),
                entries: entries.collect(),
            });
        }
    }

    fn commit(&mut self) -> bool {
        let Some((batch, state)) = self.taken.pop_front() else {
            return false;
        };
        let base = self.h.log.append(batch);
        self.h.committed(base);
        self.committed = state;
        self.has_trimmed_early &= self.h.uncommitted_bytes() > 0;
        true
    }

    fn check_load(&mut self) {
        self.follow_events();
        let mut loaded = Harness::load(self.h.log.clone(), self.h.now(), self.h.cache_bytes);
        let mut found = Durable {
            definitions: definitions(&loaded),
            entries: stored(&loaded),
        };
        if let Some(expected) = &self.committed {
            if self.has_trimmed_early {
                found
                    .entries
                    .extend(expected.entries.intersection(&self.finished).cloned());
            }
            assert_eq!(&found, expected);
        }
        QUEUES
            .iter()
            .for_each(|queue| drop(loaded.browse(A, queue, 0, 5)));
        for delivery in deliveries(loaded.outputs()) {
            assert!(delivery.message.body == body_of(&self.texts[&delivery.message_id]));
        }
    }

    /// Nothing hangs, and when all is deleted, nothing is left.
    fn finish(mut self) {
        self.h.set_disk_full(false);
        loop {
            self.take_outputs();
            self.take_batches();
            if !self.commit() && !self.h.fetch() {
                break;
            }
        }
        self.check_load();
        assert_eq!(self.unconfirmed, BTreeSet::new());
        for name in QUEUES {
            let count = self
                .h
                .queue("/", name)
                .map_or(0, |queue| queue.ready + queue.unacked);
            assert_eq!(
                self.entries
                    .keys()
                    .filter(|(queue, _)| **queue == *name)
                    .count() as u64,
                count
            );
        }
        QUEUES
            .iter()
            .for_each(|queue| drop(self.h.delete_queue(A, queue, false, false)));
        self.h.flush();
        assert_eq!((self.h.cached_bytes(), self.h.transient_bytes()), (0, 0));
        let start = self.h.trim_offset();
        self.h.log.compact();
        assert!(self.h.log.records.values().all(|record| record.key[0] < 16));
        assert_eq!(
            self.h
                .log
                .records
                .first_key_value()
                .map(|(offset, _)| *offset),
            Some(start)
        );
    }
}
