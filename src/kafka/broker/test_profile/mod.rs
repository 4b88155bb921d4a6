//! The profile `test`: it shortens the waits of clients that a test can't configure. It keeps to
//! Kafka's protocol, and to its session and rebalance timeouts.
//!
//! | module | the client's wait |
//! |---|---|
//! | `fetches` | for an idle fetch, before it stops or rejoins |
//! | `heartbeats` | for its next heartbeat, which tells it of a rebalance |
//! | `crate::deferred` | for its backoff, after an error that means "try again" |
//!
//! The profile is a layer around the broker's requests and replies, so the coordinators and
//! replicas don't know it. It is not stored, because earlier releases could not open a cluster with
//! an unknown profile.

mod fetches;
mod heartbeats;
#[cfg(test)]
mod tests;

use tabmq_base::event::ClusterEvent;
use tabmq_base::time::Instant;
use tabmq_effects::{Reply, ReplyToken};
use tabmq_protocol::{Request, Response};

use crate::{Broker, Conn, Origin, RequestContext};
use fetches::Fetchers;
use heartbeats::Heartbeats;

/// The configs in which the profile differs from `kafka`. A host applies them first, and then the
/// user's configs.
pub const TEST_PROFILE_CONFIGS: &[(&str, &str)] = &[
    ("group.consumer.assignment.interval.ms", "0"),
    ("group.consumer.heartbeat.interval.ms", "100"),
    ("group.consumer.min.heartbeat.interval.ms", "50"),
    // Members that start together then share the first generation. With 0, all but the first wait
    // for a rebalance.
    ("group.initial.rebalance.delay.ms", "5"),
    ("group.share.heartbeat.interval.ms", "100"),
    ("group.share.min.heartbeat.interval.ms", "50"),
];

/// The profile's state in one broker.
#[derive(Clone, Default)]
pub(super) struct TestProfile {
    fetchers: Fetchers,
    heartbeats: Heartbeats,
}

impl Broker {
    /// Gives a broker the profile's behaviour.
    pub fn use_test_profile(&mut self) {
        self.test_profile = Some(TestProfile::default());
    }

    /// Sees each request of a client that no fault has refused.
    pub(super) fn adapt_to_test_profile(
        &mut self,
        conn: Conn,
        context: &RequestContext,
        request: &mut Request,
    ) {
        let Some(profile) = &mut self.test_profile else {
            return;
        };

        // tabmq's own clients can stop while a fetch is waiting.
        let is_own = self.connections.is_own_client(conn);
        match request {
            Request::Fetch(fetch) if !is_own => {
                let fetcher = profile.fetchers.of(conn, context.now, &self.connections);
                fetcher.find_lost_topics(&self.image, fetch);
                fetch.max_wait_ms = fetch.max_wait_ms.min(fetcher.wait_ms(context.now));
            }
            Request::ShareFetch(fetch) if !is_own => {
                let fetcher = profile.fetchers.of(conn, context.now, &self.connections);
                fetch.max_wait_ms = fetch.max_wait_ms.min(fetcher.wait_ms(context.now));
            }
            Request::JoinGroup(join) => {
                profile
                    .heartbeats
                    .note_join(conn, context, join, &self.connections)
            }
            // A heartbeat that a fault has hit is not held, because that would postpone the fault.
            Request::Heartbeat(heartbeat) if !self.faults.has_hit(context.token) => {
                profile.heartbeats.note_heartbeat(conn, context, heartbeat);
            }
            _ => {}
        }
    }

    /// True if the connection's current request is a fetch that will get an error for a topic that
    /// was created again.
    pub(super) fn is_fetch_of_lost_topics(&self, conn: Conn) -> bool {
        self.test_profile
            .as_ref()
            .is_some_and(|profile| profile.fetchers.has_lost_topics(conn))
    }

    /// True for the events of short fetches, which would keep an idle cluster awake.
    pub(super) fn is_frequent_in_test_profile(&self, event: &ClusterEvent) -> bool {
        self.test_profile.is_some() && matches!(event, ClusterEvent::ConsumerFetched { .. })
    }

    /// Sees each reply before it is sent. Returns `None` if the profile keeps it for later.
    pub(super) fn reply_in_test_profile(
        &mut self,
        now: Instant,
        token: ReplyToken,
        mut reply: Reply,
    ) -> Option<Reply> {
        let Some(profile) = &mut self.test_profile else {
            return Some(reply);
        };
        let Reply::Response(response) = &mut reply else {
            return Some(reply);
        };

        match (self.origins.get(&token), response) {
            (Some(Origin::Conn(slot)), Response::Fetch(fetch)) => {
                profile.fetchers.complete_fetch(slot.conn, now, fetch);
            }
            (Some(Origin::Conn(slot)), Response::ShareFetch(fetch)) => {
                profile.fetchers.complete_share_fetch(slot.conn, now, fetch);
            }
            (_, Response::Heartbeat(heartbeat)) => {
                let is_held = profile
                    .heartbeats
                    .hold(now, token, heartbeat, &self.connections);
                return (!is_held).then_some(reply);
            }
            _ => {}
        }
        Some(reply)
    }

    /// When `release_heartbeats` must be called next.
    pub(super) fn test_profile_deadline(&self) -> Option<Instant> {
        self.test_profile
            .as_ref()?
            .heartbeats
            .next_deadline(&self.connections)
    }
}
