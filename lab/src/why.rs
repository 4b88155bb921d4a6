//! Goes back from a fact to its cause, step by step.
//!
//! Each fact knows the input of its turn. That is not always the reason: the controller announces a
//! decision when a follower's fetch has committed it, and it fences a broker because of a heartbeat
//! that did *not* come. For such facts the rules here search the journal for what Kafka's design
//! names as the reason.

use std::rc::Rc;

use serde::{Deserialize, Serialize};
use tabmq_base::event::ClusterEvent::{self, *};
use tabmq_base::event::GroupMember;
use tabmq_base::types::{BrokerId, PartitionIndex, TopicName};
use tabmq_protocol::ApiKey;

use crate::command::{Command, Name, TopicSpec};
use crate::fact::{Fact, FactId, FactKind, Frame, FramePurpose, Node, Process};
use crate::frames::committing_group;

const STEPS_MAX: usize = 24;
/// The controller commits a decision within this time after its request, in ms, unless the quorum
/// is in trouble.
const DECISION_MS: i32 = 500;

/// How a fact explains the one before it in the chain.
#[derive(Clone, Copy, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Link {
    Because,
    /// It is the last sign of life before a timeout.
    LastHeard,
    /// It is the latest fault that concerns the silent node.
    Fault,
}

type Steps<'a> = Vec<(Link, &'a Fact)>;

/// The causes of a fact, the nearest first.
pub(crate) fn why(facts: &[Rc<Fact>], id: FactId) -> Steps<'_> {
    let mut chain: Steps<'_> = Vec::new();
    let mut last = id;
    while chain.len() < STEPS_MAX {
        let until_then = &facts[..facts.partition_point(|fact| fact.at <= facts[last].at)];
        let steps = Past {
            facts: &facts[..last],
            fact: &facts[last],
            until_then,
        }
        .reason()
        .unwrap_or_default();
        let Some(&(link, end)) = steps.last() else {
            break;
        };
        last = end.id;
        chain.extend(steps);
        if matches!(link, Link::LastHeard) {
            break;
        }
    }
    chain
}

/// Something that a partition has.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Property {
    Leader,
    /// Every change of the partition names it.
    Isr,
    HighWatermark,
    /// A group's committed offset.
    Group(String),
}

/// The latest fact that has set a property of a partition.
pub(crate) fn last_change<'a>(
    facts: &'a [Rc<Fact>],
    name: &TopicName,
    index: PartitionIndex,
    property: &Property,
) -> Option<&'a Fact> {
    let is = |topic: &TopicName, partition: &PartitionIndex| (topic, *partition) == (name, index);
    if let Property::Leader | Property::Isr = property {
        let epoch = |fact: &Fact| match fact.event()? {
            PartitionChanged {
                topic,
                partition,
                leader_epoch,
                partition_epoch,
                ..
            }
            | PartitionRole {
                topic,
                partition,
                leader_epoch,
                partition_epoch,
                ..
            } if is(topic, partition) => Some(if let Property::Leader = property {
                leader_epoch.0
            } else {
                partition_epoch.0
            }),
            _ => None,
        };
        let newest = facts.iter().filter_map(|fact| epoch(fact)).max()?;
        let mut reports = facts
            .iter()
            .map(Rc::as_ref)
            .filter(|fact| epoch(fact) == Some(newest));
        // A controller that is replaced before the commit never announces its decision. Then only
        // replicas tell of it.
        let is_announced = |fact: &&Fact| matches!(fact.event(), Some(PartitionChanged { elected, .. }) if *elected || matches!(property, Property::Isr));
        return reports
            .clone()
            .find(is_announced)
            .or_else(|| reports.next());
    }
    facts.iter().map(Rc::as_ref).rfind(|fact| match (property, fact.event()) {
        (
            Property::Group(of),
            Some(
                OffsetsCommitted { group, topic, partition, .. }
                | SharedRecords { group, topic, partition, .. },
            ),
        ) => group == of && is(topic, partition),
        (Property::HighWatermark, _) => {
            matches!(&fact.what, FactKind::Committed { place } if is(&place.tp.topic, &place.tp.partition))
        }
        _ => false,
    })
}

/// A fact with everything before it.
#[derive(Clone, Copy)]
struct Past<'a> {
    facts: &'a [Rc<Fact>],
    fact: &'a Fact,
    /// All facts to the end of the fact's ms, with the other results of its turn.
    until_then: &'a [Rc<Fact>],
}

fn because(fact: Option<&Fact>) -> Option<Steps<'_>> {
    Some(vec![(Link::Because, fact?)])
}

impl<'a> Past<'a> {
    fn reason(self) -> Option<Steps<'a>> {
        let node = &self.fact.node;
        let special = match &self.fact.what {
            FactKind::Event { event, .. } => self.of_event(event),
            // A fetch or a heartbeat follows the one before it, for ever.
            FactKind::Frame(frame)
                if frame.about == FramePurpose::Routine && frame.answers.is_none() =>
            {
                return None;
            }
            FactKind::Frame(frame) => self.of_frame(frame),
            FactKind::Lost { place, .. } => because(last_change(
                self.until_then,
                &place.tp.topic,
                place.tp.partition,
                &Property::Leader,
            )),
            FactKind::Violation { .. } => {
                because(self.find_in_same_turn(|fact| matches!(fact.what, FactKind::Lost { .. })))
            }
            FactKind::Delivered { .. } => because(
                self.with_record(|fact| fact.frame().is_some_and(|frame| frame.to == *node)),
            ),
            FactKind::Assigned { .. } if self.input()?.frame().is_some() => {
                let is_own = |member: &GroupMember| matches!(node, Node::Client(name) if **name == *member.client_id);
                let state = self.last(|fact| matches!(fact.event(), Some(GroupState { members, .. }) if members.iter().any(is_own)));
                Some([because(self.input())?, because(state).unwrap_or_default()].concat())
            }
            FactKind::Processed { .. } => {
                because(self.with_record(|fact| matches!(fact.what, FactKind::Delivered { .. })))
            }
            FactKind::Sent
                if !matches!(
                    self.input()?.what,
                    FactKind::Command { .. } | FactKind::Processed { .. }
                ) =>
            {
                because(self.process_of(node))
            }
            _ => None,
        };
        special.or_else(|| because(self.input()))
    }

    fn of_event(self, event: &ClusterEvent) -> Option<Steps<'a>> {
        use ApiKey::*;
        match event {
            PartitionChanged {
                topic,
                partition,
                isr,
                ..
            } => {
                let turn = |fact: &Fact| {
                    matches!(
                        fact.event(),
                        Some(
                            BrokerFenced { .. }
                                | BrokerUnfenced { .. }
                                | BrokerRegistered { .. }
                                | TopicCreated { .. }
                                | PartitionsCreated { .. }
                        )
                    )
                };
                because(self.find_in_same_turn(turn))
                    .or_else(|| self.of_change(topic, *partition, isr))
            }
            Truncated {
                topic, partition, ..
            } => Some(
                [
                    because(self.input())?,
                    because(last_change(
                        self.facts,
                        topic,
                        *partition,
                        &Property::Leader,
                    ))?,
                ]
                .concat(),
            ),
            BrokerFenced { id } => {
                self.silence(&Node::Broker(*id), |frame| frame.api == BrokerHeartbeat)
            }
            BrokerUnfenced { id } | BrokerRegistered { id } => {
                let asked = self.host_event(&Node::Broker(*id), |frame| {
                    matches!(frame.api, BrokerHeartbeat | BrokerRegistration)
                });
                let started = self.process_of(&Node::Broker(*id))?;
                let is_cut = |fact: &Fact| {
                    command(fact).is_some_and(|command| separates(command, *id, &self.fact.node))
                };
                let cut = self.last(is_cut);
                let healed =
                    cut.and_then(|cut| self.facts[cut.id..].iter().find(|fact| is_heal(fact)));
                let back = Some(
                    healed
                        .map(Rc::as_ref)
                        .filter(|healed| healed.id > started.id)
                        .unwrap_or(started),
                );
                Some([because(asked)?, because(back)?].concat())
            }
            TopicCreated { topic, .. }
            | PartitionsCreated { topic, .. }
            | ConfigChanged { topic, .. } => {
                because(
                    self.last(|fact| match (event, command(fact)) {
                        (
                            TopicCreated { .. },
                            Some(Command::Topic(TopicSpec { topic: named, .. })),
                        )
                        | (
                            PartitionsCreated { .. },
                            Some(Command::Partitions { topic: named, .. }),
                        )
                        | (
                            ConfigChanged { .. },
                            Some(Command::ConfigureTopic { topic: named, .. }),
                        ) => **named == *topic.as_str(),
                        _ => false,
                    }),
                )
            }
            ControllerActive { .. } => because(self.own_role(|role, _| role == "leader")),
            QuorumRole { role: "leader", .. } => Some(
                [
                    because(self.input())?,
                    because(self.own_role(|role, _| role == "candidate"))?,
                ]
                .concat(),
            ),
            QuorumRole {
                role: "candidate" | "prospective",
                ..
            } => {
                let Some(QuorumRole { leader, .. }) =
                    self.own_role(|_, leader| leader.is_some())?.event()
                else {
                    return None;
                };
                self.silence(&Node::Broker((*leader)?), |frame| {
                    frame.api == Fetch && frame.to == self.fact.node
                })
            }
            QuorumRole {
                role: "resigned", ..
            } => Some(vec![(Link::Fault, self.last(is_broker_fault)?)]),
            OffsetsCommitted { group, .. } => because(
                self.last(|fact| fact.frame().and_then(committing_group).as_ref() == Some(group)),
            ),
            GroupState {
                group,
                state: "Stable",
                kind: "classic",
                ..
            } => because(self.group_state(group)),
            GroupState { group, members, .. } => {
                let before = self.group_state(group);
                let earlier = match before.and_then(Fact::event) {
                    Some(GroupState { members, .. }) => members.as_slice(),
                    _ => &[],
                };
                let client = |member: &GroupMember| Node::Client(Name::of(&member.client_id));
                if let Some(gone) = earlier.iter().find(|member| !members.contains(member)) {
                    return self.silence(&client(gone), |_| true);
                }
                let Some(new) = members
                    .iter()
                    .find(|member| !earlier.contains(member))
                    .map(client)
                else {
                    return because(before);
                };
                let joined = self.host_event(&new, |frame| {
                    matches!(
                        frame.api,
                        JoinGroup | ConsumerGroupHeartbeat | ShareGroupHeartbeat
                    )
                });
                Some([because(joined)?, because(self.process_of(&new))?].concat())
            }
            _ => None,
        }
    }

    /// A change of a partition for which somebody has asked.
    fn of_change(
        self,
        topic: &TopicName,
        partition: PartitionIndex,
        isr: &[BrokerId],
    ) -> Option<Steps<'a>> {
        let before = self
            .facts
            .iter()
            .rev()
            .find_map(|fact| match fact.event()? {
                PartitionChanged {
                    topic: of,
                    partition: index,
                    isr: was,
                    leader,
                    ..
                }
                | PartitionRole {
                    topic: of,
                    partition: index,
                    isr: was,
                    leader,
                    ..
                } if (of, *index) == (topic, partition) && fact.at < self.fact.at => {
                    Some((was, Node::Broker((*leader)?)))
                }
                _ => None,
            });
        let is_recent = |fact: &&Fact| fact.at + DECISION_MS >= self.fact.at;
        let order = self.last(|fact| match command(fact) {
            Some(Command::Reassign {
                topic: named,
                partition: index,
                ..
            }) => **named == *topic.as_str() && index.0 == partition.0,
            Some(Command::ElectPreferred {}) => {
                matches!(
                    self.fact.event(),
                    Some(PartitionChanged { elected: true, .. })
                )
            }
            _ => false,
        });
        let ordered = because(order.filter(is_recent));
        let Some((was, leader)) = before.filter(|(was, _)| *was != isr) else {
            return ordered;
        };
        // A leader that is the controller asks without a frame.
        let asked = because(
            self.host_event(&leader, |frame| frame.api == ApiKey::AlterPartition)
                .filter(is_recent),
        );
        let fetch = |frame: &Frame| {
            frame.api == ApiKey::Fetch && frame.answers.is_none() && frame.to == leader
        };
        let follower = match was.iter().find(|id| !isr.contains(id)) {
            Some(gone) => ordered.or_else(|| self.silence(&Node::Broker(*gone), fetch)),
            None => because(self.host_event(
                &Node::Broker(*isr.iter().find(|id| !was.contains(id))?),
                fetch,
            )),
        };
        Some(asked.into_iter().chain(follower).flatten().collect())
    }

    fn of_frame(self, frame: &Frame) -> Option<Steps<'a>> {
        let is_own = |fact: &Fact| fact.node == self.fact.node;
        match (&self.fact.node, &frame.to) {
            // The record's send, or the end of the last attempt.
            (Node::Client(_), _) if frame.api == ApiKey::Produce => {
                because(self.with_record(|fact| {
                    fact.frame()
                        .map_or(is_own(fact), |earlier| earlier.to == self.fact.node)
                }))
            }
            (Node::Client(_), _)
                if matches!(frame.api, ApiKey::OffsetCommit | ApiKey::TxnOffsetCommit) =>
            {
                // The last record that the program has processed or fetched.
                because(self.last(|fact| {
                    !fact.records.is_empty()
                        && fact
                            .frame()
                            .map_or(is_own(fact), |earlier| earlier.to == self.fact.node)
                }))
            }
            (_, Node::Client(_)) => because(self.with_record(|fact| {
                is_own(fact) && matches!(fact.what, FactKind::Committed { .. })
            })),
            _ if frame.answers.is_some() => because(self.with_record(|fact| {
                is_own(fact) && matches!(fact.what, FactKind::Appended { .. })
            })),
            _ => None,
        }
    }

    /// The last frame that got through from a node, and the fault that may have silenced the node.
    fn silence(self, node: &Node, chosen: impl Fn(&Frame) -> bool) -> Option<Steps<'a>> {
        let host_event = self.host_event(node, chosen);
        let listener = host_event
            .and_then(Fact::frame)
            .map_or(&self.fact.node, |frame| &frame.to);
        let process = self.process_of(node).filter(|fact| {
            !matches!(
                fact.what,
                FactKind::Process {
                    state: Process::Running
                }
            )
        });
        let fault = process.or_else(|| {
            let Node::Broker(id) = node else { return None };
            let is_lagging = matches!(self.fact.event(), Some(PartitionChanged { .. }));
            let found = self.last(|fact| match command(fact) {
                Some(Command::HoldReplication { broker }) => {
                    is_lagging && [node, listener].contains(&&Node::Broker(BrokerId(broker.0)))
                }
                // What was healed before the last sign of life is no cause.
                Some(Command::Heal {}) => {
                    host_event.is_some_and(|host_event| fact.at + DECISION_MS < host_event.at)
                }
                Some(command) => separates(command, *id, listener),
                None => false,
            });
            found.filter(|fact| !matches!(command(fact), Some(Command::Heal {})))
        });
        let host_event = host_event.map(|fact| (Link::LastHeard, fact));
        Some(
            host_event
                .into_iter()
                .chain(fault.map(|fact| (Link::Fault, fact)))
                .collect(),
        )
    }

    fn process_of(self, node: &Node) -> Option<&'a Fact> {
        self.last(|fact| fact.node == *node && matches!(fact.what, FactKind::Process { .. }))
    }

    fn group_state(self, of: &str) -> Option<&'a Fact> {
        self.last(|fact| matches!(fact.event(), Some(GroupState { group, .. }) if group == of))
    }

    fn own_role(self, chosen: impl Fn(&str, Option<BrokerId>) -> bool) -> Option<&'a Fact> {
        self.last(|fact| {
            fact.node == self.fact.node
                && matches!(fact.event(), Some(QuorumRole { role, leader, .. }) if chosen(role, *leader))
        })
    }

    fn host_event(self, from: &Node, chosen: impl Fn(&Frame) -> bool) -> Option<&'a Fact> {
        let has_arrived = |frame: &Frame| frame.arrives.is_some_and(|at| at <= self.fact.at);
        self.last(|fact| {
            fact.node == *from
                && fact
                    .frame()
                    .is_some_and(|frame| has_arrived(frame) && chosen(frame))
        })
    }

    fn with_record(self, chosen: impl Fn(&Fact) -> bool) -> Option<&'a Fact> {
        let record = self.fact.records.last()?;
        self.last(|fact| fact.records.contains(record) && chosen(fact))
    }

    fn find_in_same_turn(self, chosen: impl Fn(&Fact) -> bool) -> Option<&'a Fact> {
        let same = |fact: &&Rc<Fact>| fact.cause == self.fact.cause;
        let turn = self
            .facts
            .iter()
            .rev()
            .take_while(same)
            .chain(self.until_then[self.fact.id..].iter().take_while(same));
        turn.map(Rc::as_ref).find(|fact| chosen(fact))
    }

    fn input(self) -> Option<&'a Fact> {
        self.facts.get(self.fact.cause?).map(Rc::as_ref)
    }

    fn last(self, chosen: impl Fn(&Fact) -> bool) -> Option<&'a Fact> {
        self.facts.iter().map(Rc::as_ref).rfind(|fact| chosen(fact))
    }
}

fn command(fact: &Fact) -> Option<&Command> {
    if let FactKind::Command { command } = &fact.what {
        Some(&command.command)
    } else {
        None
    }
}

/// True if a command harms the messages between two brokers.
fn separates(command: &Command, one: BrokerId, other: &Node) -> bool {
    let Node::Broker(other) = other else {
        return false;
    };
    match command {
        Command::Isolate { brokers } => {
            brokers.iter().any(|id| id.0 == one.0) != brokers.iter().any(|id| id.0 == other.0)
        }
        Command::Link {
            from,
            to,
            cut,
            delay_ms,
            loss_percent,
        } => {
            (*cut || delay_ms.0 > 0 || loss_percent.0 > 0)
                && [(one.0, other.0), (other.0, one.0)].contains(&(from.0, to.0))
        }
        _ => false,
    }
}

fn is_heal(fact: &Fact) -> bool {
    matches!(
        command(fact),
        Some(Command::Heal {} | Command::Link { cut: false, .. })
    )
}

fn is_broker_fault(fact: &Fact) -> bool {
    use Command::*;
    matches!(
        command(fact),
        Some(Crash { .. } | Stop { .. } | Freeze { .. } | Isolate { .. } | Link { .. })
    )
}
