//! The members of a share group (KIP-932) in some runs. They accept the records of `ledger`, or
//! sometimes release them for another member. A member's process may end at any moment. In some of
//! these runs, they also reject records, and in some of those the group has a topic for dead
//! letters. Now and then a member stalls with a record for longer than its lock lasts. If the
//! member renews its locks, it accepts the record later; otherwise it forgets the record.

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
const DEAD: &str = "dlq.ledger";
const GROUP: &str = "workers";
const MEMBERS: usize = 2;
/// The type of a config resource.
const OF_GROUP: i8 = 32;
/// From this delivery on a record is not released. A later one may be its last.
const RELEASES_MAX: i16 = 3;
/// With dead letters, every member releases one in this many records at each delivery.
const POISON_EVERY: i64 = 29;
/// How long a member stalls. A lock lasts 2 s.
const STALL: Duration = Duration::from_millis(2500);

/// What the members do with bad records.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Rejects {
    Nothing,
    WithoutDeadLetters,
    WithDeadLetters,
}

impl Rejects {
    /// How often a record may be delivered. With dead letters, the last delivery may fail.
    fn deliveries_max(self) -> i64 {
        if self == Rejects::WithDeadLetters {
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
    renews: bool,
    /// The records with which it stalls: until when, the delivery, and the offset.
    stalled: Vec<(Instant, u64, Offset)>,
    /// The accepted records whose confirmation it waits for.
    accepting: BTreeMap<CallId, Offset>,
}

/// All members, and what they have accepted.
pub(super) struct Workers {
    rng: Rng,
    rejects: Rejects,
    /// Chooses the records to reject.
    bad: Rng,
    dead: DeadLetters,
    holders: OneHolder,
    finals: AcceptedIsFinal,
    /// The number of the world's events that were checked.
    events_checked: usize,
    client: ClientOptions,
    members: Vec<Member>,
    started: u64,
    accepted: BTreeSet<i64>,
    running: bool,
}

impl Workers {
    /// Starts no member yet.
    pub(super) fn new(rng: Rng, mut bad: Rng, client: ClientOptions) -> Self {
        let members = Vec::new();
        let accepted = BTreeSet::new();
        let dead = DeadLetters::default();
        let rejects = match bad.below(3) {
            0 => Rejects::Nothing,
            1 => Rejects::WithoutDeadLetters,
            _ => Rejects::WithDeadLetters,
        };
        Self {
            rng,
            rejects,
            bad,
            dead,
            holders: OneHolder::default(),
            finals: AcceptedIsFinal::default(),
            events_checked: 0,
            client,
            members,
            started: 0,
            accepted,
            running: false,
        }
    }

    /// The group begins with the first record, and a record may be delivered often: each process
    /// that ends costs one delivery.
    pub(super) fn configs(&self) -> AdminCall {
        let deliveries_max = self.rejects.deliveries_max().to_string();
        let mut configs = vec![
            ("share.auto.offset.reset", "earliest"),
            ("share.delivery.count.limit", &deliveries_max),
            ("share.record.lock.duration.ms", "2000"),
        ];
        if self.rejects == Rejects::WithDeadLetters {
            configs.push(("errors.deadletterqueue.topic.name", DEAD));
        }
        let configs = configs
            .into_iter()
            .map(|(name, value)| (name.to_owned(), Some(value.to_owned())));
        let configs = configs.collect();
        AdminCall::AlterConfigs {
            resources: vec![(OF_GROUP, GROUP.to_owned(), configs)],
            validate_only: false,
        }
    }

    pub(super) fn start(&mut self, world: &mut World, clients: &mut Clients) {
        self.running = true;
        for _ in 0..MEMBERS {
            let member = self.member(world, clients);
            self.members.push(member);
        }
    }

    /// Ends no more processes.
    pub(super) fn stop(&mut self) {
        self.running = false;
    }

    fn member(&mut self, world: &mut World, clients: &mut Clients) -> Member {
        self.started += 1;
        let name = format!("worker {}", self.started);
        let renews = self.rng.below(2) == 0;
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
            extends_locks: renews,
        };
        let handle = clients.add(ShareConsumer::new(options));
        handle.call(world, ShareCall::Subscribe(vec![TopicName::from(LEDGER)]));
        handle.call(world, ShareCall::Start);
        let mut member = Member {
            name,
            handle,
            poll: None,
            renews,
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
        for at in 0..self.members.len() {
            let Some(member) = self.members.get_mut(at) else {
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
            let mut polled = false;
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
                    self.finals.confirmed(offset.0, &checker.share_state);
                }
            }
            for (when, call, result) in replies {
                if poll != Some(call) {
                    continue;
                }
                polled = true;
                let Ok(ShareReply::Batches(batches)) = result else {
                    continue;
                };
                for batch in &batches {
                    let offsets = batch.batch.offsets();
                    trace.push((when, format!("{name}: gets {offsets:?} of {LEDGER}")));
                    self.finish(world, at, batch);
                }
            }
            if polled && self.running && self.rng.below(30) == 0 {
                let old = self.members.remove(at);
                trace.push((world.now(), format!("{}: its process ends", old.name)));
                clients.kill(world, &old.handle);
                let new = self.member(world, clients);
                self.members.insert(at, new);
            } else if polled && let Some(member) = self.members.get_mut(at) {
                member.poll(world);
            }
        }
        self.finals.written(&checker.share_state)
    }

    /// Checks the new dead letters, and the leaders' new events about the records that members
    /// have.
    fn check_brokers(&mut self, world: &World, checker: &Checker) -> Checked {
        if let Some(letters) = checker.history.named(&TopicPartition::new(DEAD, 0)) {
            self.dead.look(letters, self.rejects.deliveries_max())?;
        }
        for (.., event) in world.events().iter().skip(self.events_checked) {
            if let ClusterEvent::SharedRecords {
                leader_epoch, held, ..
            } = event
            {
                self.holders
                    .look(*leader_epoch, held, self.rejects.deliveries_max())?;
                self.finals.held(*leader_epoch, held)?;
            }
        }
        self.events_checked = world.events().len();
        Ok(())
    }

    /// The work that is still missing; `None` when the group has accepted every record.
    pub(super) fn waits_for(&self, checker: &Checker) -> Option<String> {
        let named = |tp: &tabmq_base::types::TopicPartition| tp.topic.as_str() == LEDGER;
        let log = checker
            .history
            .partitions()
            .find(|log| log.tp.as_ref().is_some_and(named))?;
        let is_done = |offset: &i64| match self.rejects {
            Rejects::WithDeadLetters => self.dead.has(*offset),
            _ => self.dead.is_rejected(*offset),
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
        let rejected = if self.dead.is_rejected(missing) {
            ", and its dead letter is missing"
        } else {
            ""
        };
        Some(format!(
            "no member has accepted record {missing} of {end} in {LEDGER}{rejected}"
        ))
    }

    fn finish(&mut self, world: &mut World, member: usize, batch: &ShareBatch) {
        for (delivery, record) in (batch.first_delivery..).zip(&batch.batch.records) {
            let stalls = self.running && batch.delivery_count == 1 && self.rng.below(50) == 0;
            let outcome = (!stalls).then(|| self.outcome(batch.delivery_count, record.offset));
            let Some(member) = self.members.get_mut(member) else {
                return;
            };
            match outcome {
                None if member.renews => member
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

    fn outcome(&mut self, deliveries: i16, offset: Offset) -> Outcome {
        if self.rejects == Rejects::WithDeadLetters && offset.0 % POISON_EVERY == 0 {
            return Outcome::Release;
        }
        if self.rejects != Rejects::Nothing && self.bad.below(12) == 0 {
            self.dead.rejects(offset);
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
