//! Tracks which client ids use which groups' offsets.
//!
//! A fetch names no group. So only the client id links two kinds of consumers to their group: one
//! that assigns itself partitions and commits without joining, and one that is no longer a member.

use serde::Serialize;

use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::Instant;
use tabmq_base::types::{TopicName, Uuid};
use tabmq_controller::MetadataImage;
use tabmq_protocol::Request;

use super::{CLOSED_MAX, topic_in_request};
use crate::connections::Connections;
use crate::{Broker, Conn};

/// Beyond this many pairs of a group and a client id, the one that was used longest ago is
/// forgotten.
const GROUP_CLIENTS_MAX: usize = 1000;

/// The clients that have used a group's offsets.
#[derive(Debug, Clone, Default)]
pub(super) struct GroupClients {
    all: SortedMap<Key, GroupClient>,
}

/// A group, and the id of a client that uses it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    group: String,
    client_id: String,
}

/// What one client id has done in one group.
#[derive(Debug, Clone)]
struct GroupClient {
    conn: Conn,
    used_at: Instant,
    /// False if it has never joined, or has since committed without being a member.
    has_joined: bool,
    /// When it first joined, since the group or its offsets were last deleted.
    member_since: Option<Instant>,
    /// When it said that it leaves. A member that was removed has not said so, and will join again.
    left_at: Option<Instant>,
    /// True if it has asked for stable offsets (KIP-447). The consumers of Java and librdkafka do
    /// that, and their admin clients by default don't.
    has_asked_as_consumer: bool,
    /// True if it has committed without being a member.
    has_committed: bool,
    /// The partitions whose offsets it has fetched, or has committed without being a member.
    partitions: SortedMap<TopicName, SortedSet<i32>>,
}

/// A `GroupClient` as the host gets it.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct GroupClientReport {
    group: String,
    client_id: String,
    is_connected: bool,
    has_joined: bool,
    has_asked_as_consumer: bool,
    has_committed: bool,
    used_at: u64,
    member_since: Option<u64>,
    left_at: Option<u64>,
    topics: Vec<TopicReport>,
}

/// The partitions of one topic whose offsets a client uses.
#[derive(Debug, Serialize)]
struct TopicReport {
    name: TopicName,
    partitions: Vec<i32>,
}

impl GroupClient {
    fn join(&mut self, sender: &Sender) {
        self.conn = sender.conn;
        self.member_since.get_or_insert(sender.date);
        self.has_joined = true;
        self.left_at = None;
    }

    /// Adds partitions of a topic. Those that don't exist are left out, and deleted topics are
    /// forgotten now and then, so that a client can't fill the memory.
    fn add(
        &mut self,
        image: &MetadataImage,
        name: &str,
        id: Uuid,
        indexes: &mut dyn Iterator<Item = i32>,
    ) {
        let Some((id, name)) = topic_in_request(image, name, id) else {
            return;
        };
        let count = image
            .topic(id)
            .map_or(0, |topic| topic.partitions.len() as i32);

        if !self.partitions.contains_key(&name) && self.partitions.len().is_power_of_two() {
            self.partitions
                .retain(|name, _| image.topic_id(name).is_some());
        }
        self.partitions
            .entry(name)
            .or_default()
            .extend(indexes.filter(|index| (0..count).contains(index)));
    }
}

/// The client that has sent a request.
struct Sender<'a> {
    conn: Conn,
    client_id: &'a str,
    date: Instant,
    connections: &'a Connections,
}

impl GroupClients {
    fn entry(&mut self, group: &str, sender: &Sender) -> &mut GroupClient {
        let key = Key {
            group: group.to_owned(),
            client_id: sender.client_id.to_owned(),
        };
        if !self.all.contains_key(&key) {
            self.forget_oldest(CLOSED_MAX, &|client| {
                !sender.connections.is_open(client.conn)
            });
            self.forget_oldest(GROUP_CLIENTS_MAX, &|_| true);
        }

        let client = self.all.entry(key).or_insert(GroupClient {
            conn: sender.conn,
            used_at: sender.date,
            has_joined: false,
            member_since: None,
            left_at: None,
            has_asked_as_consumer: false,
            has_committed: false,
            partitions: SortedMap::new(),
        });
        // An admin client with the same id says nothing about a consumer's connection.
        if !client.has_joined && !sender.connections.is_open(client.conn) {
            client.conn = sender.conn;
            client.has_asked_as_consumer = false;
        }
        client.used_at = sender.date;
        client
    }

    /// The entry of a client that asks for a group's offsets.
    fn asker(&mut self, group: &str, sender: &Sender, is_consumer: bool) -> &mut GroupClient {
        let client = self.entry(group, sender);
        if is_consumer {
            client.conn = sender.conn;
            client.has_asked_as_consumer = true;
        }
        client
    }

    /// A group whose commits are deleted no longer shows which of its records it has finished.
    fn forget_membership(&mut self, group: &str) {
        for (_, client) in self.all.iter_mut().filter(|(key, _)| key.group == group) {
            client.member_since = None;
        }
    }

    pub(super) fn reset(&mut self, connections: &Connections) {
        self.all.retain(|_, client| {
            client.has_committed &= client.has_asked_as_consumer;
            connections.is_open(client.conn)
        });
    }

    /// Forgets the least recently used client of a kind, if there are `count_max` or more of that
    /// kind.
    fn forget_oldest(&mut self, count_max: usize, is_of_kind: &dyn Fn(&GroupClient) -> bool) {
        let of_kind = || self.all.iter().filter(|(_, client)| is_of_kind(client));
        if of_kind().count() >= count_max
            && let Some(oldest) = of_kind()
                .min_by_key(|(_, client)| client.used_at)
                .map(|(key, _)| key.clone())
        {
            self.all.remove(&oldest);
        }
    }

    pub(super) fn report(&self, connections: &Connections) -> Vec<GroupClientReport> {
        let reports = self.all.iter().map(|(key, client)| {
            let topics = client
                .partitions
                .iter()
                .map(|(name, partitions)| TopicReport {
                    name: name.clone(),
                    partitions: partitions.iter().copied().collect(),
                });
            GroupClientReport {
                group: key.group.clone(),
                client_id: key.client_id.clone(),
                is_connected: connections.is_open(client.conn),
                used_at: client.used_at.0,
                has_joined: client.has_joined,
                has_asked_as_consumer: client.has_asked_as_consumer,
                has_committed: client.has_committed,
                member_since: client.member_since.map(|date| date.0),
                left_at: client.left_at.map(|date| date.0),
                topics: topics.collect(),
            }
        });
        reports.collect()
    }
}

impl Broker {
    pub(super) fn note_group_client(
        &mut self,
        date: Instant,
        conn: Conn,
        client_id: &str,
        request: &Request,
    ) {
        let sender = &Sender {
            conn,
            client_id,
            date,
            connections: &self.connections,
        };
        let clients = &mut self.activity.group_clients;
        let image = &self.image;
        let is_own = self.connections.is_own_client(conn);

        match request {
            Request::JoinGroup(join) => clients.entry(&join.group_id, sender).join(sender),
            Request::LeaveGroup(leave) => {
                clients.entry(&leave.group_id, sender).left_at = Some(date)
            }
            Request::DeleteGroups(delete) => {
                for group in &delete.groups_names {
                    clients.forget_membership(group);
                }
            }
            Request::OffsetDelete(delete) => clients.forget_membership(&delete.group_id),
            // A member joins with epoch 0, and leaves with a negative one (KIP-848).
            Request::ConsumerGroupHeartbeat(heartbeat) => match heartbeat.member_epoch {
                0 => clients.entry(&heartbeat.group_id, sender).join(sender),
                ..0 => clients.entry(&heartbeat.group_id, sender).left_at = Some(date),
                _ => {}
            },
            // tabmq's consumers commit only as members, so such a commit of its own is an admin's.
            Request::OffsetCommit(commit)
                if commit.generation_id_or_member_epoch < 0 && !is_own =>
            {
                let client = clients.entry(&commit.group_id, sender);
                client.has_joined = false;
                client.has_committed = true;
                for topic in &commit.topics {
                    let indexes = &mut topic.partitions.iter().map(|it| it.partition_index);
                    client.add(image, &topic.name, topic.topic_id, indexes);
                }
            }
            Request::OffsetFetch(fetch) => {
                for group in fetch
                    .groups
                    .iter()
                    .map(|it| &it.group_id)
                    .chain([&fetch.group_id])
                {
                    if let Some(dates) = self.activity.group_dates.get_mut(group.as_str()) {
                        dates.first_offset_fetch_at.get_or_insert(date.0);
                    }
                }

                let is_consumer = fetch.require_stable && !is_own;
                // Up to version 7, a request has one group.
                for topic in fetch.topics.iter().flatten() {
                    let indexes = &mut topic.partition_indexes.iter().copied();
                    clients.asker(&fetch.group_id, sender, is_consumer).add(
                        image,
                        &topic.name,
                        Uuid::nil(),
                        indexes,
                    );
                }
                for group in &fetch.groups {
                    for topic in group.topics.iter().flatten() {
                        let indexes = &mut topic.partition_indexes.iter().copied();
                        clients.asker(&group.group_id, sender, is_consumer).add(
                            image,
                            &topic.name,
                            topic.topic_id,
                            indexes,
                        );
                    }
                }
            }
            _ => {}
        }
    }
}
