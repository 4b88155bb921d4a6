//! Turns the world's reports into facts, each with its cause.

use std::collections::BTreeMap;
use std::rc::Rc;

use bytes::Bytes;
use tabmq_base::types::{BrokerId, TopicPartition};
use tabmq_effects::Lane;
use tabmq_log::io::IoOp;
use tabmq_protocol::{ApiKey, decode_request, decode_response};
use tabmq_sim::{ClientConn, InFlightId, TapEvent, Wire, World};

use crate::command::Name;
use crate::fact::{Fact, FactId, FactKind, Frame, FramePurpose, Node, RecordId, run_time};
use crate::frames;

/// The most unanswered requests that are remembered for a connection. With acks=0 none is ever
/// answered.
const UNANSWERED_MAX: usize = 64;

/// Creates the facts of a run, and tracks their cause. A turn is the handling of one input by a
/// broker or a client, and that input causes all facts of the turn.
#[derive(Clone, Default)]
pub(crate) struct Recorder {
    /// The time of the facts, in ms.
    pub now: i32,
    /// The number of facts so far.
    pub count: usize,
    /// The size of all frames so far.
    pub bytes: usize,
    /// Facts that the run has not taken yet.
    pub fresh: Vec<Rc<Fact>>,
    pub cause: Cause,
    /// The client whose turn it is.
    pub client: Option<Name>,
    /// The frame that has arrived in this turn.
    pub arrived: Option<Rc<Fact>>,
    owners: BTreeMap<ClientConn, Name>,
    wires: BTreeMap<Wire, Exchange>,
    frames: BTreeMap<InFlightId, Rc<Fact>>,
    operations: BTreeMap<InFlightId, Operation>,
}

/// The input of the current turn.
#[derive(Clone, Default)]
pub(crate) enum Cause {
    #[default]
    Unknown,
    Fact(FactId),
    /// A timer was due. Most timers have no effect, so a timer only becomes a fact when it causes
    /// one.
    Timer(Node),
}

/// A connection's unanswered requests and its last response.
#[derive(Clone, Default)]
struct Exchange {
    /// The requests, each with its correlation id.
    unanswered: Vec<(i32, Rc<Fact>)>,
    last_response: Option<Rc<Fact>>,
}

/// A storage operation that is under way.
#[derive(Clone)]
struct Operation {
    broker: BrokerId,
    op: IoOp,
    since: i32,
    cause: Option<FactId>,
}

impl Recorder {
    /// Adds a fact that the current turn's input has caused.
    pub(crate) fn note(&mut self, node: Node, records: Vec<RecordId>, what: FactKind) -> Rc<Fact> {
        let cause = self.current_cause();
        self.add(node, cause, records, what)
    }

    pub(crate) fn add(
        &mut self,
        node: Node,
        cause: Option<FactId>,
        records: Vec<RecordId>,
        what: FactKind,
    ) -> Rc<Fact> {
        let fact = Rc::new(Fact {
            id: self.count,
            at: self.now,
            node,
            cause,
            records,
            what,
        });
        self.count += 1;
        self.fresh.push(fact.clone());
        fact
    }

    pub(crate) fn owner(&self, conn: ClientConn) -> Option<&Name> {
        self.owners.get(&conn)
    }

    /// Records a report of the world. Returns the new fact if the report is a frame or an event.
    pub(crate) fn hear(&mut self, world: &World, report: TapEvent) -> Option<Rc<Fact>> {
        match report {
            TapEvent::Sent {
                wire,
                is_request,
                bytes,
                arrives,
            } => {
                // Copy the frame, so that the fact does not keep a much larger buffer alive.
                let bytes = Bytes::copy_from_slice(&bytes);
                let at = arrives.map(|(_, at)| run_time(at));
                self.bytes += bytes.len();
                let fact = if is_request {
                    self.record_request(wire, bytes, at)?
                } else {
                    self.record_response(wire, bytes, at)?
                };
                self.frames
                    .extend(arrives.map(|(in_flight, _)| (in_flight, fact.clone())));
                return Some(fact);
            }
            TapEvent::Event(broker, event) => {
                return Some(self.note(
                    Node::Broker(broker),
                    Vec::new(),
                    FactKind::Event {
                        event: Box::new(event),
                    },
                ));
            }
            TapEvent::Submitted(in_flight, broker, op) => {
                let cause = self.current_cause();
                self.operations.insert(
                    in_flight,
                    Operation {
                        broker,
                        op,
                        since: self.now,
                        cause,
                    },
                );
            }
            TapEvent::Arrived(in_flight) => {
                self.arrived = self.frames.remove(&in_flight);
                let stored = self
                    .operations
                    .remove(&in_flight)
                    .map(|operation| self.record_stored(world, operation));
                self.cause = stored
                    .or(self.arrived.clone())
                    .map_or(Cause::Unknown, |fact| Cause::Fact(fact.id));
            }
            TapEvent::Dropped(in_flight) => {
                self.operations.remove(&in_flight);
                let frame = self.frames.remove(&in_flight)?;
                self.dropped(&frame);
            }
            TapEvent::Woke(broker) => self.cause = Cause::Timer(Node::Broker(broker)),
            TapEvent::Resumed(_) => self.cause = Cause::Unknown,
        }
        None
    }

    /// Records that a frame did not reach its receiver, and makes that the current cause.
    pub(crate) fn dropped(&mut self, sent: &Fact) {
        if let Some(frame) = sent.frame() {
            self.cause = Cause::Fact(
                self.add(
                    frame.to.clone(),
                    Some(sent.id),
                    sent.records.clone(),
                    FactKind::Dropped,
                )
                .id,
            );
        }
    }

    fn current_cause(&mut self) -> Option<FactId> {
        if let Cause::Timer(node) = self.cause.clone() {
            self.cause = Cause::Fact(self.add(node, None, Vec::new(), FactKind::Timer).id);
        }
        if let Cause::Fact(id) = self.cause {
            Some(id)
        } else {
            None
        }
    }

    fn record_request(
        &mut self,
        wire: Wire,
        bytes: Bytes,
        arrives: Option<i32>,
    ) -> Option<Rc<Fact>> {
        let request = decode_request(frames::body(&bytes)).ok()?;
        let (from, to) = match wire {
            Wire::Client(conn, to) => (
                Node::Client(
                    self.owners
                        .entry(conn)
                        .or_insert(self.client.clone()?)
                        .clone(),
                ),
                to,
            ),
            Wire::Peer(from, to, _) => (Node::Broker(from), to),
        };
        let api = request.key;
        let version = request.version;
        // A follower's next fetch tells the leader that the records of the last one are stored.
        let last_response = self.wires.entry(wire).or_default().last_response.take();
        let (records, about) = match last_response
            .filter(|_| api == ApiKey::Fetch && matches!(wire, Wire::Peer(..)))
        {
            Some(last_response) => (last_response.records.clone(), last_response.frame()?.about),
            None => (frames::produced(&request.body), frames::about(api)),
        };

        let frame = Frame {
            to: Node::Broker(to),
            api,
            version,
            answers: None,
            arrives,
            about,
            error: None,
            bytes,
        };
        let fact = self.note(from, records, FactKind::Frame(frame));

        let unanswered = &mut self.wires.entry(wire).or_default().unanswered;
        unanswered.push((request.correlation_id, fact.clone()));
        unanswered.drain(..unanswered.len().saturating_sub(UNANSWERED_MAX));
        Some(fact)
    }

    fn record_response(
        &mut self,
        wire: Wire,
        bytes: Bytes,
        arrives: Option<i32>,
    ) -> Option<Rc<Fact>> {
        let correlation_id = i32::from_be_bytes(*frames::body(&bytes).first_chunk()?);
        let unanswered = &mut self.wires.get_mut(&wire)?.unanswered;
        let (_, request) = unanswered.remove(
            unanswered
                .iter()
                .rposition(|(id, _)| *id == correlation_id)?,
        );
        let Frame {
            to: from,
            api,
            version,
            ..
        } = request.frame()?;
        let api = *api;
        let version = *version;

        let (_, response) = decode_response(api, version, frames::body(&bytes)).ok()?;
        let fetched = frames::fetched(&response);
        let error = frames::error_in(&response);
        let records = if api == ApiKey::Produce {
            request.records.clone()
        } else {
            frames::ids_in(fetched.iter().copied())
        };

        let about = match (wire, api) {
            _ if !records.is_empty() => FramePurpose::Records,
            (Wire::Peer(.., Lane::QuorumFetch), _) if !fetched.is_empty() => FramePurpose::Cluster,
            (Wire::Client(..), ApiKey::Fetch) if error.is_some() => FramePurpose::Records,
            (_, ApiKey::Heartbeat) if error.is_some() => FramePurpose::Groups,
            _ => frames::about(api),
        };
        let to = request.node.clone();
        let answers = Some(request.id);

        let frame = Frame {
            to,
            api,
            version,
            answers,
            arrives,
            about,
            error,
            bytes,
        };
        let fact = self.note(from.clone(), records, FactKind::Frame(frame));
        self.wires.get_mut(&wire)?.last_response = arrives.map(|_| fact.clone());
        Some(fact)
    }

    fn record_stored(
        &mut self,
        world: &World,
        Operation {
            broker,
            op,
            since,
            cause,
        }: Operation,
    ) -> Rc<Fact> {
        let partition = op.log().and_then(|log| {
            let topic = world.broker(broker)?.image().topic(log.topic_id)?;
            Some(TopicPartition {
                topic: topic.name.clone(),
                partition: log.partition,
            })
        });

        let (op, records) = match &op {
            IoOp::Append { chunks, .. } => (
                "append",
                frames::ids_in(chunks.iter().map(|chunk| &chunk.bytes)),
            ),
            IoOp::Read { .. } => ("read", Vec::new()),
            IoOp::Truncate { .. } => ("truncate", Vec::new()),
            IoOp::Rewrite { .. } => ("rewrite", Vec::new()),
            IoOp::DeleteBefore { .. } | IoOp::DeleteLog { .. } => ("delete", Vec::new()),
            IoOp::WriteMeta { .. } => ("state", Vec::new()),
        };
        self.add(
            Node::Broker(broker),
            cause,
            records,
            FactKind::Stored {
                op,
                since,
                partition,
            },
        )
    }
}
