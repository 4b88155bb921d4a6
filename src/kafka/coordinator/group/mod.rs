//! The group coordinator: consumer groups of both protocols, their committed offsets, and share
//! groups, kept on `__consumer_offsets`.
//!
//! A broker coordinates the groups of each partition of `__consumer_offsets` that it leads. The
//! runtime (`coordinator/runtime`) loads the partition, writes the changes that requests make, and
//! undoes them if the write fails. The response to a change is sent when its records are committed.
//! JoinGroup and SyncGroup wait for other members; they are answered even if the client has closed
//! its connection.
//!
//! | file | contents |
//! |---|---|
//! | `shard` | one partition: its hard state and its groups |
//! | `hard_state` | the durable state, which replaying the partition's log produces |
//! | `classic_group` | a group's state machine and its members |
//! | `join`, `sync`, `heartbeat`, `leave`, `rebalance` | the classic protocol (KIP-62, 345, 394, 800, 814) |
//! | `consumer_group` | a group of the new protocol (KIP-848), and how a member reaches its assignment |
//! | `consumer_heartbeat` | ConsumerGroupHeartbeat, the only request that such a member sends |
//! | `draft` | the changes that one request makes to such a group |
//! | `assignors` | which member gets which partitions |
//! | `matches` | the topics that the patterns of subscriptions match |
//! | `classic_members`, `migration` | classic members in such a group; a live group changes its type |
//! | `share_group` | ShareGroupHeartbeat, ShareGroupDescribe (KIP-932) |
//! | `offsets`, `expiry` | OffsetCommit, OffsetFetch; expiry of offsets |
//! | `describe` | DescribeGroups, ConsumerGroupDescribe, ListGroups, DeleteGroups |
//! | `progress` | the groups' progress, for `waitFor` and `drained` |
//! | `errors`, `responses` | checks of requests; parts of responses |
//! | `schema` | the records, in Kafka's own format |

mod assignors;
mod classic_group;
mod classic_members;
pub mod consumer_group;
mod consumer_heartbeat;
mod deleted_groups;
mod describe;
mod draft;
mod errors;
mod expiry;
mod hard_state;
#[cfg(test)]
mod harness;
mod heartbeat;
mod join;
pub(crate) mod leave;
mod matches;
mod migration;
pub(crate) mod offered_starts;
mod offsets;
pub(crate) mod progress;
mod rebalance;
mod responses;
pub mod schema;
mod shard;
mod share_group;
mod share_topics;
mod sync;
#[cfg(test)]
mod tests;

use tabmq_base::coded;
use tabmq_base::coded::Coded;
use tabmq_base::config::{BrokerConfig, GroupConfig, OFFSETS_TOPIC};
use tabmq_base::rng::Rng;
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Duration;
use tabmq_base::types::{PartitionIndex, TopicId, TopicName};
use tabmq_effects::{Effects, ReplyToken, Turn};
use tabmq_protocol::messages::{
    DeleteGroupsResponse, delete_groups_response::DeletableGroupResult,
    offset_fetch_response::OffsetFetchResponseGroup,
};
use tabmq_protocol::{ErrorCode, GroupRequest};

use super::runtime::{self, partition_for};
use shard::Shard;

/// Longest time that a new member's JoinGroup waits (Kafka's `group.new.member.join.timeout.ms`).
const NEW_MEMBER_JOIN_TIMEOUT: Duration = Duration::from_secs(5 * 60);

/// The coordinator of the groups whose partition this broker leads.
pub type GroupCoordinator = runtime::Runtime<Shard>;
/// The context in which a shard handles one request, timer or finished write.
type ShardTurn<'a> = runtime::ShardTurn<'a, Shard>;

/// The client that sent a request.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ClientInfo {
    /// The client id. Empty if the client sent none.
    pub client_id: String,
    /// The client's address, as Kafka writes it: `/10.0.0.1`.
    pub host: String,
    /// The number of the client's connection to this broker. `None` for a forwarded request.
    pub connection: Option<u64>,
}

/// Tells by a topic's name whether a client may know of it. `None` if all clients may know of all.
pub type MayDescribe<'a> = Option<&'a dyn Fn(&str) -> bool>;

/// State that the shards of all partitions share.
#[derive(Debug, Clone)]
pub struct Shared {
    settings: Settings,
    rng: Rng,
    /// The responses that still wait for a part from some partition.
    partial_responses: SortedMap<ReplyToken, PartialResponse>,
    /// The topics that exist. `None` before the first `topics_changed`.
    topics: Option<SortedMap<TopicName, KnownTopic>>,
    /// The names of these topics.
    topic_names: SortedMap<TopicId, TopicName>,
    matches: matches::Matches,
    /// The configs of groups that have some of their own.
    configured: SortedMap<String, GroupConfig>,
}

/// A topic that exists.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KnownTopic {
    /// Its id.
    pub id: TopicId,
    /// Its number of partitions.
    pub partitions: usize,
}

/// The broker configs that the group coordinator uses.
#[derive(Debug, Clone)]
struct Settings {
    session_timeout_min: Duration,
    session_timeout_max: Duration,
    group_size_max: usize,
    initial_rebalance_delay: Duration,
    offset_metadata_max: usize,
    offsets_commit_timeout: Duration,
    /// How long the offsets of an empty group are kept.
    offsets_retention: Duration,
    offsets_retention_check_interval: Duration,
    /// The number of partitions of `__consumer_offsets` while it is not in `Shared::topics`.
    offsets_partitions: usize,
    consumer_group_size_max: usize,
    /// The configs of groups that have none of their own.
    group_config: GroupConfig,
    /// True if classic groups may become consumer groups.
    upgrades: bool,
    /// True if consumer groups may become classic groups.
    downgrades: bool,
    /// True if classic members may join consumer groups.
    migrates: bool,
}

/// The timers of a partition.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Timer {
    /// A member has not done something in time.
    Member {
        /// The group.
        group: String,
        /// The member's id.
        member: String,
        /// What it should have done.
        wait: Wait,
    },
    /// The end of a rebalance's join phase or of the initial delay.
    Join {
        /// The group.
        group: String,
    },
    /// The end of a rebalance's sync phase.
    Sync {
        /// The group.
        group: String,
    },
    /// The next check for expired offsets.
    Expiry,
}

/// The kind of a member's timeout: what the member must do before it expires.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Wait {
    /// Send any request. In a classic group, this timeout also limits how long a new member's
    /// JoinGroup waits, and how long an unused member id is kept.
    Session,
    /// Give up partitions.
    Revocation,
    /// Join again, as a classic member of a consumer group.
    Rejoin,
    /// Fetch its assignment, as a classic member of a consumer group.
    Sync,
}

impl Wait {
    const ALL: [Wait; 4] = [Wait::Session, Wait::Revocation, Wait::Rejoin, Wait::Sync];

    /// The reason that the group's event gives when a member is removed by this timeout.
    fn overdue(self, id: &str) -> Coded {
        match self {
            Wait::Session => coded!(
                "sessionEnded",
                "{id} was silent until its session ended",
                id
            ),
            Wait::Revocation => coded!(
                "notRevoked",
                "{id} did not give up its partitions in time",
                id
            ),
            Wait::Rejoin => coded!("notRejoined", "{id} did not rejoin in time", id),
            Wait::Sync => coded!("notSynced", "{id} did not fetch the assignment in time", id),
        }
    }
}

impl Timer {
    fn member(group: &str, member: &str, wait: Wait) -> Self {
        Timer::Member {
            group: group.to_owned(),
            member: member.to_owned(),
            wait,
        }
    }
}

/// A response that is collected from several partitions, because its request names several groups.
#[derive(Debug, Clone)]
enum PartialResponse {
    /// An OffsetFetch response. A group is `None` until its partition has answered.
    Fetch {
        version: i16,
        groups: Vec<Option<OffsetFetchResponseGroup>>,
    },
    /// A DeleteGroups response. `waiting` counts the partitions that have not finished.
    Delete {
        results: Vec<DeletableGroupResult>,
        waiting: usize,
    },
}

impl GroupCoordinator {
    /// A coordinator without partitions.
    pub fn new(config: &BrokerConfig, rng: Rng) -> Self {
        let policy = config.value("group.consumer.migration.policy");
        let settings = Settings {
            session_timeout_min: config.group_min_session_timeout(),
            session_timeout_max: config.group_max_session_timeout(),
            group_size_max: config.group_max_size().max(1) as usize,
            initial_rebalance_delay: config.group_initial_rebalance_delay(),
            offset_metadata_max: config.offset_metadata_max_bytes().max(0) as usize,
            offsets_commit_timeout: config.offsets_commit_timeout(),
            offsets_retention: Duration::from_secs(
                60 * config.offsets_retention_minutes().unsigned_abs(),
            ),
            offsets_retention_check_interval: config.offsets_retention_check_interval(),
            offsets_partitions: config.offsets_topic_num_partitions().max(1) as usize,
            consumer_group_size_max: config.group_consumer_max_size().max(1) as usize,
            group_config: GroupConfig::new(config, &SortedMap::new()),
            upgrades: matches!(policy.as_deref(), Some("bidirectional" | "upgrade")),
            downgrades: matches!(policy.as_deref(), Some("bidirectional" | "downgrade")),
            migrates: policy.as_deref() != Some("disabled"),
        };

        let partial_responses = SortedMap::new();
        let topic_names = SortedMap::new();
        let configured = SortedMap::new();
        let matches = matches::Matches::default();
        Self::leading_nothing(Shared {
            settings,
            rng,
            partial_responses,
            topics: None,
            topic_names,
            matches,
            configured,
        })
    }

    /// Sets the configs of the `groups` that have their own, and the defaults for all `others`.
    pub fn configure(&mut self, others: GroupConfig, groups: SortedMap<String, GroupConfig>) {
        self.shared.settings.group_config = others;
        self.shared.configured = groups;
    }

    /// Updates the known topics, and deletes the offsets of the topics that are `gone`. `changed`
    /// has the new and changed topics, or all topics in the first call.
    ///
    /// Commits to unknown topics are refused with UNKNOWN_TOPIC_OR_PARTITION. Before the first call
    /// every topic counts as known, and `__consumer_offsets` has the configured number of
    /// partitions.
    pub fn topics_changed(
        &mut self,
        turn: &mut Turn<'_>,
        changed: SortedMap<TopicName, KnownTopic>,
        gone: &[TopicName],
    ) {
        let topics = self.shared.topics.get_or_insert_default();
        let names = &mut self.shared.topic_names;
        if !gone.is_empty() || changed.keys().any(|name| !topics.contains_key(name)) {
            self.shared.matches = matches::Matches::default();
        }

        for topic in gone {
            topics
                .remove(topic)
                .and_then(|topic| names.remove(&topic.id));
        }
        for (name, topic) in changed {
            names.insert(topic.id, name.clone());
            // A topic that was deleted and created again has a new id.
            if let Some(old) = topics.insert(name, topic).filter(|old| old.id != topic.id) {
                names.remove(&old.id);
            }
        }

        if gone.is_empty() {
            return;
        }
        for partition in self.led() {
            self.on_shard(turn, partition, |shard, turn| {
                shard.topics_deleted(turn, gone)
            });
        }
    }

    /// The number of partitions of `__consumer_offsets`.
    pub fn offsets_partitions(&self) -> usize {
        let topics = self.shared.topics.as_ref();
        let actual = topics.and_then(|topics| topics.get(&TopicName::from(OFFSETS_TOPIC.name)));
        actual.map_or(self.shared.settings.offsets_partitions, |topic| {
            topic.partitions
        })
    }

    /// Makes the next heartbeats find out anew which topics their patterns may match.
    pub fn rights_changed(&mut self) {
        self.shared.matches.forget_visible();
    }

    /// Serves a request. The response goes to `fx`, at once or later.
    pub fn handle(
        &mut self,
        turn: &mut Turn<'_>,
        token: ReplyToken,
        version: i16,
        client: ClientInfo,
        may_describe: MayDescribe<'_>,
        request: GroupRequest,
    ) {
        if let GroupRequest::ConsumerGroupHeartbeat(heartbeat) = &request
            && let Err((error, message)) = consumer_heartbeat::malformed(version, heartbeat)
        {
            return turn
                .fx
                .reply(token, consumer_heartbeat::heartbeat_error(error, &message));
        }
        if let GroupRequest::ShareGroupHeartbeat(heartbeat) = &request
            && let Err((error, message)) = share_group::malformed(heartbeat)
        {
            return turn
                .fx
                .reply(token, share_group::heartbeat_error(error, &message));
        }

        // The request is refused if it is invalid, if this broker does not coordinate its group, or
        // if the group is a share group and the request is for another kind.
        let refused = errors::unservable(&request, version, &self.shared.settings).or_else(|| {
            let partition = errors::group_of(&request).map(|group| self.partition_of(group));
            partition.and_then(Result::err)
        });
        let refused = refused.or_else(|| {
            let group = errors::group_of(&request)?;
            let shard = self.shard(partition_for(group, self.offsets_partitions()))?;
            shard
                .hard
                .share_group(group)
                .and_then(|_| errors::for_share_group(&request))
        });
        if let Some(error) = refused {
            return turn
                .fx
                .reply(token, responses::error_response(&request, version, error));
        }

        let partition = partition_for(
            errors::group_of(&request).unwrap_or_default(),
            self.offsets_partitions(),
        );
        match request {
            GroupRequest::OffsetFetch(request) => self.fetch_offsets(turn, token, version, request),
            GroupRequest::DescribeGroups(request) => {
                self.describe_groups(turn, token, version, request)
            }
            GroupRequest::ListGroups(request) => self.list_groups(turn, token, request),
            GroupRequest::DeleteGroups(request) => self.delete_groups(turn, token, request),
            GroupRequest::JoinGroup(request) => self.on_shard(turn, partition, |shard, turn| {
                shard.join(turn, token, version, &client, request);
            }),
            GroupRequest::SyncGroup(request) => self.on_shard(turn, partition, |shard, turn| {
                shard.sync(turn, token, version, request);
            }),
            GroupRequest::Heartbeat(request) => {
                self.on_shard(turn, partition, |shard, turn| {
                    shard.heartbeat(turn, token, request)
                });
            }
            GroupRequest::LeaveGroup(request) => self.on_shard(turn, partition, |shard, turn| {
                shard.leave(turn, token, version, request);
            }),
            GroupRequest::OffsetCommit(request) => self.on_shard(turn, partition, |shard, turn| {
                shard.commit_offsets(turn, token, version, request, None);
            }),
            GroupRequest::OffsetDelete(request) => {
                self.on_shard(turn, partition, |shard, turn| {
                    shard.delete_offsets(turn, token, request)
                });
            }
            GroupRequest::ConsumerGroupHeartbeat(request) => {
                self.on_shard(turn, partition, |shard, turn| {
                    shard.consumer_heartbeat(turn, token, &client, may_describe, request);
                })
            }
            GroupRequest::ConsumerGroupDescribe(request) => {
                self.describe_consumer_groups(turn, token, request);
            }
            GroupRequest::ShareGroupHeartbeat(request) => {
                self.on_shard(turn, partition, |shard, turn| {
                    shard.share_heartbeat(turn, token, &client, request);
                })
            }
            GroupRequest::ShareGroupDescribe(request) => {
                self.describe_share_groups(turn, token, request)
            }
        }
    }

    /// The partition that has `group`, or the reason why this broker does not serve it.
    fn partition_of(&self, group: &str) -> Result<PartitionIndex, ErrorCode> {
        let partition = partition_for(group, self.offsets_partitions());
        self.check_serves(partition).map(|()| partition)
    }
}

impl Shared {
    fn config_of(&self, group: &str) -> &GroupConfig {
        self.configured
            .get(group)
            .unwrap_or(&self.settings.group_config)
    }

    /// Adds one group's part to an OffsetFetch response. The response is sent when it is complete.
    fn add_fetch_part(
        &mut self,
        fx: &mut Effects,
        token: ReplyToken,
        slot: usize,
        group: OffsetFetchResponseGroup,
    ) {
        let Some(PartialResponse::Fetch { version, groups }) =
            self.partial_responses.get_mut(&token)
        else {
            return;
        };
        let version = *version;
        if let Some(part) = groups.get_mut(slot) {
            *part = Some(group);
        }

        // The parts mostly come in order, so the last one is the likeliest to be missing.
        if groups.iter().rev().any(Option::is_none) {
            return;
        }

        if let Some(PartialResponse::Fetch { groups, .. }) = self.partial_responses.remove(&token) {
            let mut groups: Vec<OffsetFetchResponseGroup> = groups.into_iter().flatten().collect();
            if version >= offsets::BY_ID {
                groups
                    .iter_mut()
                    .for_each(|group| self.add_topic_ids(group));
            }
            fx.reply(token, responses::fetch_response(version, groups));
        }
    }

    /// Notes that one partition has finished its part of a DeleteGroups request. The response is
    /// sent when all have.
    fn add_delete_part(
        &mut self,
        fx: &mut Effects,
        token: ReplyToken,
        slots: &[usize],
        error: Option<ErrorCode>,
    ) {
        let Some(PartialResponse::Delete { results, waiting }) =
            self.partial_responses.get_mut(&token)
        else {
            return;
        };

        if let Some(error) = error {
            for slot in slots {
                if let Some(result) = results.get_mut(*slot) {
                    result.error_code = error.code();
                }
            }
        }

        *waiting = waiting.saturating_sub(1);
        if *waiting > 0 {
            return;
        }
        if let Some(PartialResponse::Delete { results, .. }) = self.partial_responses.remove(&token)
        {
            fx.reply(token, DeleteGroupsResponse::default().with_results(results));
        }
    }
}
