//! The profile `test`: it shortens the waits of clients that a test can't configure. Each response is one that Kafka's protocol
//! allows at that moment, and no session or rebalance timeout is shorter.
//!
//! | file | the client's wait |
//! |---|---|
//! | `fetches` | for an idle fetch, before it stops or rejoins |
//! | `heartbeats` | for its next heartbeat, which tells it of a rebalance |
//! | `rejoins` | for its backoff, after its group has removed it |
//! | `retries` | for its backoff, after an error that means "try again" |

mod fetches;
mod heartbeats;
mod rejoins;
mod retries;
#[cfg(test)]
mod tests;

use tabmq_base::time::{Instant, earliest};
use tabmq_effects::{Reply, ReplyToken};
use tabmq_protocol::any::AnyRequest::{self, Frozen};
use tabmq_protocol::{Request, Response};

use crate::{Asked, Broker, Origin};
use fetches::Fetchers;
use heartbeats::Heartbeats;
use rejoins::Members;
use retries::Deferrals;

/// The configs in which the profile differs from `kafka`. A host sets them before those of its user.
pub const TEST_PROFILE_CONFIGS: &[(&str, &str)] = &[
    ("group.consumer.assignment.interval.ms", "0"),
    ("group.consumer.heartbeat.interval.ms", "100"),
    ("group.consumer.min.heartbeat.interval.ms", "50"),
    // Members that start together then share the first generation. With 0, all but the first wait for a rebalance.
    ("group.initial.rebalance.delay.ms", "5"),
    ("group.share.heartbeat.interval.ms", "100"),
    ("group.share.min.heartbeat.interval.ms", "50"),
];

/// The profile's state in one broker.
#[derive(Clone, Default)]
pub(super) struct TestProfile {
    fetchers: Fetchers,
    heartbeats: Heartbeats,
    members: Members,
    deferrals: Deferrals,
}

/// Gives a broker the profile's behaviour. It is no method, so that the released `Broker` gets none.
pub fn use_test_profile(broker: &mut Broker) {
    broker.test_profile = Some(TestProfile::default());
}

impl Broker {
    /// Serves a client's request that no fault has refused. Returns the request if the profile leaves it to the usual path.
    pub(super) fn serve_in_test_profile(&mut self, asked: &Asked, body: AnyRequest) -> Option<AnyRequest> {
        let conn = self.conn_of(asked.token);
        let (Some(profile), Some(conn)) = (&mut self.test_profile, conn) else { return Some(body) };
        let Frozen(mut request) = body else { return Some(body) };

        // tabmq's own clients don't wait for their fetches.
        let is_own = self.connections.is_own_client(conn);
        match &mut request {
            Request::Fetch(fetch) if !is_own => {
                let fetcher = profile.fetchers.of(conn, asked.now, &self.connections);
                fetcher.shorten(asked.now, &self.image, fetch);
                if fetcher.has_lost_topics() {
                    // `waitFor` must not take this fetch for one of the new topic.
                    self.serve_here(asked.clone(), Frozen(request));
                    return None;
                }
            }
            Request::ShareFetch(fetch) if !is_own => {
                let fetcher = profile.fetchers.of(conn, asked.now, &self.connections);
                fetch.max_wait_ms = fetch.max_wait_ms.min(fetcher.wait_ms(asked.now));
            }
            Request::JoinGroup(join) => profile.heartbeats.note_join(conn, asked, join, &self.connections),
            Request::Heartbeat(heartbeat) => profile.heartbeats.note_heartbeat(conn, asked, heartbeat),
            _ => {}
        }

        if !retries::may_be_retried(&request) {
            return Some(Frozen(request));
        }
        if let Some(client) = &asked.client {
            self.note_request(asked.now, asked.token, &client.client_id, &request);
        }
        self.serve_or_defer(asked.clone(), request);
        None
    }

    /// Sees each reply before it is sent. Returns `None` if the profile keeps it for later.
    pub(super) fn reply_in_test_profile(
        &mut self,
        now: Instant,
        token: ReplyToken,
        mut reply: Reply,
    ) -> Option<Reply> {
        let Some(profile) = &mut self.test_profile else { return Some(reply) };
        let Reply::Response(response) = &mut reply else { return Some(reply) };

        match (self.origins.get(&token), response) {
            (Some(Origin::Conn(place)), Response::Fetch(fetch)) => {
                profile.fetchers.complete_fetch(place.conn, now, fetch);
            }
            (Some(Origin::Conn(place)), Response::ShareFetch(fetch)) => {
                profile.fetchers.complete_share_fetch(place.conn, now, fetch);
            }
            (Some(Origin::Conn(place)), Response::JoinGroup(join)) if join.error_code == 0 => {
                profile.members.note_joined(place.conn, &join.member_id, &self.connections);
            }
            (Some(Origin::Creating { .. }), Response::CreateTopics(created)) => {
                profile.deferrals.note_creation(now, created);
            }
            (_, Response::Heartbeat(heartbeat)) => {
                let is_held = profile.heartbeats.hold(now, token, heartbeat, &self.connections);
                return (!is_held).then_some(reply);
            }
            _ => {}
        }
        Some(reply)
    }

    /// Continues with the requests whose wait is over. Returns true if there were any.
    pub(super) fn tick_test_profile(&mut self, now: Instant) -> bool {
        // A deferred JoinGroup may begin a rebalance, so the heartbeats come second.
        let has_resumed = self.resume_deferred(now);
        self.release_heartbeats(now) || has_resumed
    }

    /// Takes back the reply that a part has just given.
    fn drop_reply(&mut self, token: ReplyToken) {
        self.fx.replies.retain(|(other, _)| *other != token);
    }

    /// When `tick_test_profile` must be called next.
    pub(super) fn test_profile_deadline(&self) -> Option<Instant> {
        let profile = self.test_profile.as_ref()?;
        earliest(profile.deferrals.next_deadline(), profile.heartbeats.next_deadline(&self.connections))
    }
}
