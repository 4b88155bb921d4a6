//! Consumers whose page is closed or frozen. They commit and leave without waiting for a response.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::rc::Rc;

use tabmq_base::rng::Rng;
use tabmq_base::time::Instant;
use tabmq_base::types::TopicName;
use tabmq_client::*;
use tabmq_sim::clients::Handle;

use super::load::*;
use super::rig::*;

/// Each step of a first join, and a settled member.
pub fn ages_ms() -> impl Iterator<Item = u64> {
    (0..40).chain([2000])
}

fn member_id(name: &str) -> String {
    Rng::new(u64::from(name.as_bytes()[0])).uuid().to_string()
}

/// The options of a member whose session outlasts the test, so only its leave removes it.
fn classic(name: &str) -> ConsumerOptions {
    ConsumerOptions {
        session_timeout: ms(60_000),
        ..consumer_options(name, Assignor::Range)
    }
}

/// The same for the new consumer protocol (KIP-848), whose session is the broker's config.
fn incremental(name: &str) -> ConsumerOptions {
    ConsumerOptions {
        protocol: GroupProtocol::Consumer {
            member_id: member_id(name),
            assignor: None,
        },
        ..classic(name)
    }
}

type OptionsOf = fn(&str) -> ConsumerOptions;

const PROTOCOLS: [(&str, OptionsOf); 2] = [("classic", classic), ("consumer", incremental)];

#[test]
fn a_consumer_whose_page_outlives_its_departure_holds_up_no_rebalance() {
    for (protocol, options) in PROTOCOLS {
        for age_ms in ages_ms() {
            let mut rig = Rig::with_topic(1, 6);
            let mut staying = Reader::start(&mut rig, options("staying"));
            run_all(&mut rig, None, &mut [&mut staying], ms(4000));

            let departing = Reader::start(&mut rig, options("departing"));
            rig.run_for(ms(age_ms));
            departing
                .consumer
                .call(&mut rig.bench.world, ConsumerCall::Depart);
            run_all(&mut rig, None, &mut [&mut staying], ms(1000));

            let mut new = Reader::start(&mut rig, options("new"));
            run_all(&mut rig, None, &mut [&mut staying, &mut new], ms(3000));
            assert_eq!(assigned_count(&new), 3, "{protocol}, after {age_ms} ms");
        }
    }
}

#[test]
fn the_successor_of_a_departed_consumer_repeats_no_record() {
    for (protocol, options) in PROTOCOLS {
        for seed in 0..10 {
            let mut rig = Rig::with_topic(seed, 2);
            let mut load = Load::new(rig.producer(producer_options()));
            // Only the departure commits what it has processed.
            let rarely_committing = ConsumerOptions {
                auto_commit: Some(ms(60_000)),
                ..options("departing")
            };
            let mut departing = Reader::start(&mut rig, rarely_committing);
            run_all(&mut rig, Some(&mut load), &mut [&mut departing], ms(3000));
            departing
                .consumer
                .call(&mut rig.bench.world, ConsumerCall::Depart);
            if seed % 2 == 0 {
                rig.clients.silence(&departing.consumer);
            } else {
                rig.clients.kill(&mut rig.bench.world, &departing.consumer);
            }

            let mut successor = Reader::start(&mut rig, options("successor"));
            load.finish(&mut rig);
            run_all(&mut rig, None, &mut [&mut successor], ms(3000));

            check_read(seed, &load, &[&departing, &successor]);
            let handled: BTreeSet<_> = departing.got.iter().collect();
            let repeated = successor.got.iter().filter(|got| handled.contains(got));
            assert!(!handled.is_empty(), "{protocol}, seed {seed}");
            assert_eq!(assigned_count(&successor), 2, "{protocol}, seed {seed}");
            assert_eq!(repeated.count(), 0, "{protocol}, seed {seed}");
        }
    }
}

/// A consumer whose host suspends and resumes it, as a page does.
struct Suspendable {
    consumer: Consumer,
    /// The host's next call of `set_suspended`.
    change: Rc<Cell<Option<bool>>>,
}

impl Client for Suspendable {
    type Call = ConsumerCall;
    type Reply = ConsumerReply;
    type Event = ConsumerEvent;

    fn take(&mut self, now: Instant, input: ClientInput<ConsumerCall>) {
        self.consumer.take(now, input);
    }

    fn turn(&mut self, now: Instant) {
        if let Some(is_suspended) = self.change.take() {
            self.consumer.set_suspended(now, is_suspended);
        }
        self.consumer.turn(now);
    }

    fn poll_output(&mut self) -> ClientOutput<ConsumerReply, ConsumerEvent> {
        self.consumer.poll_output()
    }
}

fn send_value(rig: &mut Rig, value: &str) {
    let producer = rig.producer(producer_options());
    rig.answer(&producer, send(vec![record("a", value)]), ms(5000))
        .unwrap();
}

/// Starts a consumer that processes one record, and is suspended before it has committed that.
fn suspend_after_a_record(rig: &mut Rig, options: ConsumerOptions) -> Handle<Suspendable> {
    send_value(rig, "apples");

    let change = Rc::default();
    let consumer = rig.clients.add(Suspendable {
        consumer: Consumer::new(ConsumerOptions {
            auto_commit: Some(ms(60_000)),
            ..options
        }),
        change: Rc::clone(&change),
    });
    let subscribe = ConsumerCall::Subscribe {
        topics: vec![TopicName::from(TOPIC)],
        from_beginning: true,
    };
    let poll = ConsumerCall::Poll {
        batches_max: 1,
        wait: ms(10_000),
    };
    for call in [subscribe, ConsumerCall::Start, poll] {
        rig.answer(&consumer, call, ms(10_000)).unwrap();
    }
    rig.run_for(ms(1000));

    change.set(Some(true));
    let processed = ConsumerCall::Processed {
        topic: TopicName::from(TOPIC),
        partition: 0,
        next: 1,
    };
    consumer.call(&mut rig.bench.world, processed);
    consumer
}

#[test]
fn the_successor_of_a_frozen_consumer_repeats_no_record() {
    for (protocol, options) in PROTOCOLS {
        for seed in 0..10 {
            let mut rig = Rig::with_topic(seed, 1);
            let frozen = suspend_after_a_record(&mut rig, options("frozen"));
            rig.clients.silence(&frozen);

            send_value(&mut rig, "pears");
            let mut successor = Reader::start(&mut rig, options("successor"));
            run_all(&mut rig, None, &mut [&mut successor], ms(3000));
            let only_new = [(0, 1, "pears".to_owned())];
            assert_eq!(successor.got, only_new, "{protocol}, seed {seed}");
        }
    }
}

#[test]
fn a_consumer_that_is_resumed_at_once_is_not_removed_by_its_own_leave() {
    for (protocol, options) in PROTOCOLS {
        for seed in 0..10 {
            let mut rig = Rig::with_topic(seed, 1);
            let resumed = suspend_after_a_record(&mut rig, options("resumed"));
            resumed.take_events();

            resumed.look().machine().change.set(Some(false));
            let poll = ConsumerCall::Poll {
                batches_max: 1,
                wait: ms(0),
            };
            resumed.call(&mut rig.bench.world, poll);
            rig.run_for(ms(3000));

            let events = resumed.take_events();
            let mut events = events.iter().map(|(_, event)| event);
            let is_assigned = events.any(|event| matches!(event, ConsumerEvent::Assigned { .. }));
            let is_lost_again = events.any(|event| matches!(event, ConsumerEvent::Lost));
            assert!(is_assigned && !is_lost_again, "{protocol}, seed {seed}");
        }
    }
}
