//! Makes a classic member's heartbeat a long poll. Such a member learns of a rebalance only from a
//! heartbeat's response, so the broker holds back "nothing new" until the group changes, the client
//! sends another request, or its next heartbeat is near.
//!
//! That suits only clients that go on working meanwhile. kafkajs fetches nothing until it has the
//! response, and Sarama doesn't close.

use tabmq_base::event::ClusterEvent;
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_effects::ReplyToken;
use tabmq_protocol::messages::{HeartbeatRequest, HeartbeatResponse, JoinGroupRequest};

use crate::connections::Connections;
use crate::{Broker, Conn, RequestContext};

/// Just below the clients' default `heartbeat.interval.ms`, because librdkafka skips a heartbeat
/// while another is under way.
const HOLD_MAX: Duration = Duration::from_millis(2900);
/// A response is held for at most the session timeout divided by this, because the client watches
/// its session too.
const SESSION_DIVISOR: u32 = 10;

/// The heartbeats whose responses may be held, and the limit for each connection.
#[derive(Clone, Default)]
pub(super) struct Heartbeats {
    /// How long responses may be held, for each connection on which a suitable member has joined.
    hold_limits: SortedMap<Conn, Duration>,
    polls: SortedMap<ReplyToken, LongPoll>,
}

/// A heartbeat whose response may be held.
#[derive(Clone)]
struct LongPoll {
    conn: Conn,
    context: RequestContext,
    request: HeartbeatRequest,
    deadline: Instant,
    /// True once the coordinator has answered without an error.
    is_held: bool,
    /// True if the group has changed since the coordinator got the request.
    is_outdated: bool,
}

impl LongPoll {
    fn must_end(&self, now: Instant, connections: &Connections) -> bool {
        // Responses keep the order of their requests, so this one would delay the next.
        now >= self.deadline || connections.is_behind(self.conn) || !connections.is_open(self.conn)
    }

    /// True if the coordinator should get the heartbeat again. Not while the clients are held,
    /// because a member must not rejoin in the middle of a `reset`.
    fn should_ask_again(&self, connections: &Connections) -> bool {
        self.is_outdated && !connections.holds_clients()
    }
}

impl Heartbeats {
    pub(super) fn note_join(
        &mut self,
        conn: Conn,
        context: &RequestContext,
        join: &JoinGroupRequest,
        connections: &Connections,
    ) {
        self.hold_limits
            .retain(|known, _| *known != conn && connections.is_open(*known));

        // Java's client closes only after all responses. Static members and Kafka Streams send no
        // LeaveGroup that would end the hold.
        let is_streams = context
            .client
            .as_ref()
            .is_some_and(|it| it.client_id.contains("-StreamThread-"));
        let leaves_at_close = join.group_instance_id.is_none() && !is_streams;
        if leaves_at_close && heartbeats_in_background(connections.software(conn)) {
            let session = Duration::from_millis(join.session_timeout_ms.max(0) as u64);
            self.hold_limits
                .insert(conn, HOLD_MAX.min(session / SESSION_DIVISOR));
        }
    }

    pub(super) fn note_heartbeat(
        &mut self,
        conn: Conn,
        context: &RequestContext,
        request: &HeartbeatRequest,
    ) {
        let Some(limit) = self.hold_limits.get(&conn) else {
            return;
        };
        let poll = LongPoll {
            conn,
            context: context.clone(),
            request: request.clone(),
            deadline: context.now + *limit,
            is_held: false,
            is_outdated: false,
        };
        self.polls.insert(context.token, poll);
    }

    /// Returns true if the coordinator's response is held.
    pub(super) fn hold(
        &mut self,
        now: Instant,
        token: ReplyToken,
        response: &HeartbeatResponse,
        connections: &Connections,
    ) -> bool {
        let Some(poll) = self.polls.get_mut(&token) else {
            return false;
        };
        poll.is_held = response.error_code == 0 && !poll.must_end(now, connections);
        if poll.is_held {
            return true;
        }
        self.polls.remove(&token);
        false
    }

    pub(super) fn next_deadline(&self, connections: &Connections) -> Option<Instant> {
        let held = self.polls.values().filter(|poll| poll.is_held);
        held.map(|poll| {
            if poll.should_ask_again(connections) {
                poll.context.now
            } else {
                poll.deadline
            }
        })
        .min()
    }

    fn note_event(&mut self, event: &ClusterEvent) {
        let ClusterEvent::GroupState { group, .. } = event else {
            return;
        };
        for poll in self.polls.values_mut() {
            poll.is_outdated |= poll.request.group_id.as_str() == group;
        }
    }
}

/// True for Java's client, and for librdkafka under the names that its bindings give it (KIP-511).
fn heartbeats_in_background(software: &str) -> bool {
    software == "apache-kafka-java"
        || software.starts_with("confluent-kafka")
        || software.contains("rdkafka")
}

impl Broker {
    /// Asks the coordinator again for the members of groups that have changed, and sends the
    /// responses that must not wait any longer. Returns true if it has asked.
    pub(crate) fn release_heartbeats(&mut self, now: Instant) -> bool {
        let Some(profile) = &mut self.test_profile else {
            return false;
        };
        let heartbeats = &mut profile.heartbeats;
        self.fx
            .events
            .iter()
            .for_each(|event| heartbeats.note_event(event));

        let mut repeated = Vec::new();
        for poll in heartbeats.polls.values_mut().filter(|poll| poll.is_held) {
            let must_end = poll.must_end(now, &self.connections);
            if !must_end && !poll.should_ask_again(&self.connections) {
                continue;
            }

            poll.is_held = false;
            // A repetition renews the session, which a client that is gone must not get.
            if poll.should_ask_again(&self.connections) && self.connections.is_open(poll.conn) {
                poll.is_outdated = false;
                repeated.push((
                    RequestContext {
                        now,
                        ..poll.context.clone()
                    },
                    poll.request.clone(),
                ));
            } else {
                poll.deadline = now;
                self.fx
                    .reply(poll.context.token, HeartbeatResponse::default());
            }
        }

        let has_asked = !repeated.is_empty();
        for (context, request) in repeated {
            self.serve_here(context, request.into());
        }
        has_asked
    }
}
