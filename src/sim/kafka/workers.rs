//! The members of a share group (KIP-932), which some runs have. They accept the records of the
//! topic `ledger`, or sometimes release them for another member. In some runs they also reject
//! records, with or without a dead-letter topic. A member's process may end at any moment. Now and
//! then a member stalls with a record for longer than its lock lasts. If the member renews its
//! locks, it accepts the record later; otherwise it forgets the record.

use std::collections::{BTreeMap, BTreeSet};

use tabmq_base::event::ClusterEvent;
use tabmq_base::rng::Rng;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{Offset, TopicName, TopicPartition};
use tabmq_client::{
    AdminCall, CallId, ClientOptions, ConsumerEvent, Outcome, ShareBatch, ShareCall, ShareConsumer,
    ShareOptions, ShareReply,
};

use super::clients::{Clients, Handle};
use super::invariants::{AcceptedIsFinal, Checked, Checker, DeadLetters, OneHolder, Violation};
use super::records::TraceLines;
use super::world::World;

/// The topic that they read. It has one partition.
pub(super) const LEDGER: &str = "ledger";
/// The topic for dead letters. It has one partition.
const DEAD_LETTER_TOPIC: &str = "dlq.ledger";
const GROUP: &str = "workers";
const MEMBERS: usize = 2;
/// The resource type of a group in `AlterConfigs`.
const GROUP_RESOURCE_TYPE: i8 = 32;
/// From this delivery count on, a record is not released at random, because a later delivery might
/// reach the limit.
const RELEASES_MAX: i16 = 3;
/// With a dead-letter topic, one record in this many is a poison message: it is released at every
/// delivery.
const POISON_EVERY: i64 = 29;
/// How long a member stalls. A lock lasts 2 s.
const STALL: Duration = Duration::from_millis(2500);

/// What the members do with bad records.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum RejectMode {
    Nothing,
    WithoutDeadLetters,
    WithDeadLetters,
}

impl RejectMode {
    /// How often a record may be delivered. With dead letters, the last delivery may fail.
    fn deliveries_max(self) -> i64 {
        if self == RejectMode::WithDeadLetters {
            3
        } else {
            10
        }
    }
}

/// One consumer of the share group.
struct Member {
    name: String,
    handle: Handle<ShareConsumer>,
    poll: Option<CallId>,
    renews_locks: bool,
    /// The records that the member is stalling with. Each has the time at which the stall ends, the
    /// delivery's id, and the offset.
    stalled: Vec<(Instant, u64, Offset)>,
    /// The offsets of the accepted records that the broker has not confirmed yet, by their call.
    accepting: BTreeMap<CallId, Offset>,
}

/// All members, and what they have accepted.
pub(super) struct Workers {
    rng: Rng,
    rejects: RejectMode,
    /// Chooses the records to reject.
    reject_rng: Rng,
    dead_letters: DeadLetters,
    one_holder: OneHolder,
    accepted_is_final: AcceptedIsFinal,
    /// The number of the world's events that were checked.
    events_checked: usize,
    client: ClientOptions,
    members: Vec<Member>,
    members_started: u64,
    accepted: BTreeSet<i64>,
    running: bool,
}

impl Workers {
    /// Starts no member yet.
    pub(super) fn new(rng: Rng, mut reject_rng: Rng, client: ClientOptions) -> Self {
        let members = Vec::new();
        let accepted = BTreeSet::new();
        let dead_letters = DeadLetters::default();
        let rejects = match reject_rng.below(3) {
            0 => RejectMode::Nothing,
            1 => RejectMode::WithoutDeadLetters,
            _ => RejectMode::WithDeadLetters,
        };
        Self {
            rng,
            rejects,
            reject_rng,
            dead_letters,
            one_holder: OneHolder::default(),
            accepted_is_final: AcceptedIsFinal::default(),
            events_checked: 0,
            client,
            members,
            members_started: 0,
            accepted,
            running: false,
        }
    }

    /// The call that configures the group. It begins at the first record. The delivery limit is
    /// high, unless dead letters are tested, because each process that ends uses up one delivery.
    pub(super) fn configs(&self) -> AdminCall {
        let deliveries_max = self.rejects.deliveries_max().to_string();
        let mut configs = vec![
            ("share.auto.offset.reset", "earliest"),
            ("share.delivery.count.limit", &deliveries_max),
            ("share.record.lock.duration.ms", "2000"),
        ];
        if self.rejects == RejectMode::WithDeadLetters {
            configs.push(("errors.deadletterqueue.topic.name", DEAD_LETTER_TOPIC));
        }
        let configs = configs
            .into_iter()
            .map(|(name, value)| (name.to_owned(), Some(value.to_owned())));
        let configs = configs.collect();
        AdminCall::AlterConfigs {
            resources: vec![(GROUP_RESOURCE_TYPE, GROUP.to_owned(), configs)],
            validate_only: false,
        }
    }

    pub(super) fn start(&mut self, world: &mut World, clients: &mut Clients) {
        self.running = true;
        for _ in 0..MEMBERS {
            let member = self.start_member(world, clients);
            self.members.push(member);
        }
    }

    /// Stops killing members and making them stall.
    pub(super) fn stop(&mut self) {
        self.running = false;
    }

    fn start_member(&mut self, world: &mut World, clients: &mut Clients) -> Member {
        self.members_started += 1;
        let name = format!("worker {}", self.members_started);
        let renews_locks = self.rng.below(2) == 0;
        let options = ShareOptions {
            client: ClientOptions {
                client_id: name.clone(),
                ..self.client.clone()
            },
            group_id: GROUP.to_owned(),
            member_id: self.rng.uuid().to_string(),
            records_max: 1 + self.rng.below(20) as i32,
            strict_limit: self.rng.below(2) == 0,
            fetch_wait: Duration::from_millis(300),
            create_topics: false,
            extends_locks: renews_locks,
            is_end_uncounted: false,
        };

        let handle = clients.add(ShareConsumer::new(options));
        handle.call(world, ShareCall::Subscribe(vec![TopicName::from(LEDGER)]));
        handle.call(world, ShareCall::Start);

        let mut member = Member {
            name,
            handle,
            poll: None,
            renews_locks,
            stalled: Vec::new(),
            accepting: BTreeMap::new(),
        };
        member.poll(world);
        member
    }

    /// Takes the members' records, and polls for more.
    pub(super) fn gather(
        &mut self,
        world: &mut World,
        clients: &mut Clients,
        trace: &mut TraceLines,
        checker: &Checker,
    ) -> Checked {
        self.check_brokers(world, checker)?;

        for index in 0..self.members.len() {
            let Some(member) = self.members.get_mut(index) else {
                continue;
            };
            for (_, event) in member.handle.take_events() {
                if let ConsumerEvent::PartitionFailed(error) | ConsumerEvent::Crashed(error) = event
                {
                    let what = format!("{} gave up: {error:?}", member.name);
                    return Err(Violation {
                        invariant: "progress",
                        what,
                    });
                }
            }

            let poll = member.poll;
            let name = member.name.clone();
            let mut has_poll_returned = false;
            let now = world.now();

            while let Some((_, delivery, offset)) =
                member.stalled.pop_if(|(until, ..)| *until <= now)
            {
                self.accepted.insert(offset.0);
                member.accept(world, delivery, offset);
            }

            let replies = member.handle.take_replies();
            for (_, call, result) in &replies {
                if let Some(offset) = member.accepting.remove(call).filter(|_| result.is_ok()) {
                    self.accepted_is_final
                        .confirmed(offset.0, &checker.share_state);
                }
            }

            for (when, call, result) in replies {
                if poll != Some(call) {
                    continue;
                }
                has_poll_returned = true;
                let Ok(ShareReply::Batches(batches)) = result else {
                    continue;
                };
                for batch in &batches {
                    let offsets = batch.batch.offsets();
                    trace.push((when, format!("{name}: gets {offsets:?} of {LEDGER}")));
                    self.settle_batch(world, index, batch);
                }
            }

            if has_poll_returned && self.running && self.rng.below(30) == 0 {
                let old = self.members.remove(index);
                trace.push((world.now(), format!("{}: its process ends", old.name)));
                clients.kill(world, &old.handle);
                let new = self.start_member(world, clients);
                self.members.insert(index, new);
            } else if has_poll_returned && let Some(member) = self.members.get_mut(index) {
                member.poll(world);
            }
        }
        self.accepted_is_final.written(&checker.share_state)
    }

    /// Checks the new dead letters, and the leaders' new events about which member holds which
    /// record.
    fn check_brokers(&mut self, world: &World, checker: &Checker) -> Checked {
        if let Some(letters) = checker
            .history
            .named(&TopicPartition::new(DEAD_LETTER_TOPIC, 0))
        {
            self.dead_letters
                .look(letters, self.rejects.deliveries_max())?;
        }
        for (.., event) in world.events().iter().skip(self.events_checked) {
            if let ClusterEvent::SharedRecords {
                leader_epoch, held, ..
            } = event
            {
                self.one_holder
                    .look(*leader_epoch, held, self.rejects.deliveries_max())?;
                self.accepted_is_final.held(*leader_epoch, held)?;
            }
        }
        self.events_checked = world.events().len();
        Ok(())
    }

    /// Describes what the run still waits for, or returns `None` when the group has finished every
    /// record.
    pub(super) fn waits_for(&self, checker: &Checker) -> Option<String> {
        let is_ledger = |tp: &tabmq_base::types::TopicPartition| tp.topic.as_str() == LEDGER;
        let log = checker
            .history
            .partitions()
            .find(|log| log.tp.as_ref().is_some_and(is_ledger))?;
        let is_done = |offset: &i64| match self.rejects {
            RejectMode::WithDeadLetters => self.dead_letters.has(*offset),
            _ => self.dead_letters.is_rejected(*offset),
        };

        let start = checker.share_state.start;
        if start < log.end().0 {
            return Some(format!(
                "the share group has not finished record {start} of {LEDGER}"
            ));
        }

        let mut offsets = 0..log.end().0;
        let missing = offsets.find(|offset| !self.accepted.contains(offset) && !is_done(offset))?;
        let end = log.end();
        let rejected = if self.dead_letters.is_rejected(missing) {
            ", and its dead letter is missing"
        } else {
            ""
        };
        Some(format!(
            "no member has accepted record {missing} of {end} in {LEDGER}{rejected}"
        ))
    }

    /// Has a member accept, release or reject each record of a batch, or stall with it.
    fn settle_batch(&mut self, world: &mut World, member: usize, batch: &ShareBatch) {
        for (delivery, record) in (batch.first_delivery..).zip(&batch.batch.records) {
            let stalls = self.running && batch.delivery_count == 1 && self.rng.below(50) == 0;
            let outcome =
                (!stalls).then(|| self.choose_outcome(batch.delivery_count, record.offset));
            let Some(member) = self.members.get_mut(member) else {
                return;
            };
            match outcome {
                None if member.renews_locks => member
                    .stalled
                    .insert(0, (world.now() + STALL, delivery, record.offset)),
                None => {}
                Some(Outcome::Accept) if self.rng.below(2) == 0 => {
                    member.accept(world, delivery, record.offset)
                }
                Some(outcome) => drop(
                    member
                        .handle
                        .call(world, ShareCall::Finish { delivery, outcome }),
                ),
            }
        }
    }

    fn choose_outcome(&mut self, deliveries: i16, offset: Offset) -> Outcome {
        if self.rejects == RejectMode::WithDeadLetters && offset.0 % POISON_EVERY == 0 {
            return Outcome::Release;
        }
        if self.rejects != RejectMode::Nothing && self.reject_rng.below(12) == 0 {
            self.dead_letters.rejects(offset);
            return Outcome::Reject;
        }
        if deliveries < RELEASES_MAX && self.rng.below(8) == 0 {
            return Outcome::Release;
        }
        self.accepted.insert(offset.0);
        Outcome::Accept
    }
}

impl Member {
    /// Accepts a record, and asks for the broker's confirmation.
    fn accept(&mut self, world: &mut World, delivery: u64, offset: Offset) {
        let call = self.handle.call(
            world,
            ShareCall::Acknowledge {
                delivery,
                outcome: Outcome::Accept,
            },
        );
        self.accepting.insert(call, offset);
    }

    fn poll(&mut self, world: &mut World) {
        let call = ShareCall::Poll {
            records_max: 10,
            wait: Duration::from_millis(500),
        };
        self.poll = Some(self.handle.call(world, call));
    }
}
