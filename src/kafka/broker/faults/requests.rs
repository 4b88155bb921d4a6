//! Finds the groups, topics and partitions in the requests of each API, so that a fault rule can
//! match them.

use tabmq_base::sorted::SortedSet;
use tabmq_controller::Resource;
use tabmq_protocol::messages::TopicName;
use tabmq_protocol::{ApiKey, Request, StrBytes};

use super::target::{Target, Topic, topic_of};

/// FindCoordinator's `KeyType` for groups.
const GROUP_KEY: i8 = 0;
/// An ACL's `ResourceType` for topics.
const ACL_TOPIC: i8 = 2;

/// The filters that can match the requests of an API.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FaultFilters {
    /// Its requests name groups.
    pub group: bool,
    /// Its requests name topics.
    pub topic: bool,
    /// Its requests name partitions, and its responses have an error for each.
    pub partition: bool,
    /// A topic in its requests belongs to a group, so both filters can match at once.
    pub topic_of_group: bool,
}

impl FaultFilters {
    /// The filters of an API that clients call.
    pub fn of(api: ApiKey) -> Self {
        use ApiKey::*;
        let none = Self {
            group: false,
            topic: false,
            partition: false,
            topic_of_group: false,
        };
        match api {
            Produce
            | Fetch
            | ListOffsets
            | DeleteRecords
            | OffsetForLeaderEpoch
            | DescribeProducers
            | AddPartitionsToTxn
            | WriteTxnMarkers
            | ElectLeaders
            | AlterPartitionReassignments
            | AlterReplicaLogDirs => Self {
                topic: true,
                partition: true,
                ..none
            },
            OffsetCommit
            | OffsetFetch
            | OffsetDelete
            | TxnOffsetCommit
            | ShareFetch
            | ShareAcknowledge
            | DescribeShareGroupOffsets
            | AlterShareGroupOffsets
            | InitializeShareGroupState
            | ReadShareGroupState
            | WriteShareGroupState
            | DeleteShareGroupState
            | ReadShareGroupStateSummary => Self {
                group: true,
                topic: true,
                partition: true,
                topic_of_group: true,
            },
            DeleteShareGroupOffsets => Self {
                group: true,
                topic: true,
                topic_of_group: true,
                ..none
            },
            DescribeConfigs | AlterConfigs | IncrementalAlterConfigs => Self {
                group: true,
                topic: true,
                ..none
            },
            Metadata
            | DescribeTopicPartitions
            | CreateTopics
            | DeleteTopics
            | CreatePartitions
            | DescribeLogDirs
            | DescribeAcls
            | CreateAcls
            | DeleteAcls
            | ListPartitionReassignments => Self {
                topic: true,
                ..none
            },
            FindCoordinator
            | JoinGroup
            | SyncGroup
            | Heartbeat
            | LeaveGroup
            | DescribeGroups
            | DeleteGroups
            | ConsumerGroupHeartbeat
            | ConsumerGroupDescribe
            | ShareGroupHeartbeat
            | ShareGroupDescribe
            | AddOffsetsToTxn => Self {
                group: true,
                ..none
            },
            _ => none,
        }
    }
}

/// Returns false to remove a group or a partition from the request.
type Keep<'a> = &'a mut dyn FnMut(Target) -> bool;

/// The innermost things that a request names: its partitions, its topics without partitions, and
/// its groups without topics.
pub(super) fn targets(request: &mut Request) -> Vec<Target> {
    let mut all = Vec::new();
    retain_partitions(request, &mut |target| {
        all.push(target);
        true
    });

    let groups_with_topics: SortedSet<StrBytes> = all
        .iter()
        .filter_map(|target| target.group.clone())
        .collect();
    let mut add = |target: Target| {
        if !target
            .group
            .as_ref()
            .is_some_and(|group| groups_with_topics.contains(group))
        {
            all.push(target);
        }
        true
    };
    if let Some(group) = only_group(request) {
        add(Target {
            group: Some(group),
            ..Target::default()
        });
    }
    retain_groups(request, &mut add);
    all
}

/// The group of a request that is not batched.
fn only_group(request: &Request) -> Option<StrBytes> {
    let group: &StrBytes = match request {
        Request::FindCoordinator(it)
            if it.key_type == GROUP_KEY && it.coordinator_keys.is_empty() =>
        {
            &it.key
        }
        Request::JoinGroup(it) => &it.group_id,
        Request::SyncGroup(it) => &it.group_id,
        Request::Heartbeat(it) => &it.group_id,
        Request::LeaveGroup(it) => &it.group_id,
        Request::ConsumerGroupHeartbeat(it) => &it.group_id,
        Request::OffsetCommit(it) => &it.group_id,
        Request::OffsetFetch(it) if it.groups.is_empty() => &it.group_id,
        Request::OffsetDelete(it) => &it.group_id,
        Request::AddOffsetsToTxn(it) => &it.group_id,
        Request::TxnOffsetCommit(it) => &it.group_id,
        Request::ShareGroupHeartbeat(it) => &it.group_id,
        Request::ShareFetch(it) => it.group_id.as_ref()?,
        Request::ShareAcknowledge(it) => it.group_id.as_ref()?,
        Request::AlterShareGroupOffsets(it) => &it.group_id,
        Request::DeleteShareGroupOffsets(it) => &it.group_id,
        Request::InitializeShareGroupState(it) => &it.group_id,
        Request::ReadShareGroupState(it) => &it.group_id,
        Request::WriteShareGroupState(it) => &it.group_id,
        Request::DeleteShareGroupState(it) => &it.group_id,
        Request::ReadShareGroupStateSummary(it) => &it.group_id,
        _ => return None,
    };
    Some(group.clone())
}

/// Visits the groups of a batched request. A config resource that is no group is an empty `Target`.
pub(super) fn retain_groups(request: &mut Request, keep: Keep<'_>) {
    let mut indexes = 0..;
    let mut visit = |group: Option<&StrBytes>| {
        let at = indexes.next().unwrap_or_default();
        keep(Target {
            group: group.cloned(),
            at,
            ..Target::default()
        })
    };
    let mut resource = |kind, name: &StrBytes| visit((kind == Resource::GROUP).then_some(name));

    match request {
        Request::DescribeConfigs(it) => it
            .resources
            .retain(|it| resource(it.resource_type, &it.resource_name)),
        Request::AlterConfigs(it) => it
            .resources
            .retain(|it| resource(it.resource_type, &it.resource_name)),
        Request::IncrementalAlterConfigs(it) => {
            it.resources
                .retain(|it| resource(it.resource_type, &it.resource_name));
        }
        Request::FindCoordinator(it) if it.key_type == GROUP_KEY => {
            it.coordinator_keys.retain(|it| visit(Some(it)))
        }
        Request::DescribeGroups(it) => it.groups.retain(|it| visit(Some(it))),
        Request::DeleteGroups(it) => it.groups_names.retain(|it| visit(Some(it))),
        Request::ConsumerGroupDescribe(it) => it.group_ids.retain(|it| visit(Some(it))),
        Request::ShareGroupDescribe(it) => it.group_ids.retain(|it| visit(Some(it))),
        Request::OffsetFetch(it) => it.groups.retain(|it| visit(Some(&it.group_id))),
        Request::DescribeShareGroupOffsets(it) => it.groups.retain(|it| visit(Some(&it.group_id))),
        _ => {}
    }
}

/// Visits the partitions of a request, and its topics without partitions. A topic is removed with
/// its last partition.
pub(super) fn retain_partitions(request: &mut Request, keep: Keep<'_>) {
    let mut visitor = Visitor {
        keep,
        group: only_group(request),
        list_at: 0,
        at: 0,
    };

    // The macro's arguments are the list of topics, a topic's `[name; id]`, its list of partitions,
    // and a partition's index.
    macro_rules! partitions {
        ($topics:expr, $key:tt, $partitions:ident $(. $index:ident)?) => {
            $topics.retain_mut(|topic| {
                let key = topic_of!(topic, $key);
                visitor.partitions(key, &mut topic.$partitions, |partition| (*partition)$(.$index)?)
            })
        };
    }
    macro_rules! topics {
        ($topics:expr, $key:tt) => {
            $topics.for_each(|topic| visitor.topic(topic_of!(topic, $key)))
        };
    }
    macro_rules! resources {
        ($request:ident) => {
            for resource in $request
                .resources
                .iter()
                .filter(|it| it.resource_type == Resource::TOPIC)
            {
                visitor.topic(Topic {
                    name: resource.resource_name.clone(),
                    ..Topic::default()
                });
            }
        };
    }
    let topic_from = |name: &Option<TopicName>, id| Topic {
        name: name.clone().unwrap_or_default().0,
        id,
    };

    match request {
        Request::Produce(it) => partitions!(it.topic_data, [name; topic_id], partition_data.index),
        Request::Fetch(it) => partitions!(it.topics, [topic; topic_id], partitions.partition),
        Request::ListOffsets(it) => partitions!(it.topics, [name;], partitions.partition_index),
        Request::DeleteRecords(it) => partitions!(it.topics, [name;], partitions.partition_index),
        Request::OffsetForLeaderEpoch(it) => partitions!(it.topics, [topic;], partitions.partition),
        Request::DescribeProducers(it) => partitions!(it.topics, [name;], partition_indexes),
        Request::AlterPartitionReassignments(it) => {
            partitions!(it.topics, [name;], partitions.partition_index)
        }
        Request::OffsetCommit(it) => {
            partitions!(it.topics, [name; topic_id], partitions.partition_index)
        }
        Request::TxnOffsetCommit(it) => {
            partitions!(it.topics, [name; topic_id], partitions.partition_index)
        }
        Request::OffsetDelete(it) => partitions!(it.topics, [name;], partitions.partition_index),
        Request::ShareFetch(it) => partitions!(it.topics, [; topic_id], partitions.partition_index),
        Request::ShareAcknowledge(it) => {
            partitions!(it.topics, [; topic_id], partitions.partition_index)
        }
        Request::AlterShareGroupOffsets(it) => {
            partitions!(it.topics, [topic_name;], partitions.partition_index)
        }
        Request::InitializeShareGroupState(it) => {
            partitions!(it.topics, [; topic_id], partitions.partition)
        }
        Request::ReadShareGroupState(it) => {
            partitions!(it.topics, [; topic_id], partitions.partition)
        }
        Request::WriteShareGroupState(it) => {
            partitions!(it.topics, [; topic_id], partitions.partition)
        }
        Request::DeleteShareGroupState(it) => {
            partitions!(it.topics, [; topic_id], partitions.partition)
        }
        Request::ReadShareGroupStateSummary(it) => {
            partitions!(it.topics, [; topic_id], partitions.partition)
        }
        Request::ElectLeaders(it) => {
            if let Some(topics) = &mut it.topic_partitions {
                partitions!(topics, [topic;], partitions);
            }
        }
        // The response has one list for all directories.
        Request::AlterReplicaLogDirs(it) => {
            it.dirs
                .iter_mut()
                .for_each(|dir| partitions!(dir.topics, [name;], partitions));
        }
        Request::AddPartitionsToTxn(it) => {
            partitions!(it.v3_and_below_topics, [name;], partitions);
            for (list_at, transaction) in it.transactions.iter_mut().enumerate() {
                visitor.begin_list(list_at, None);
                partitions!(transaction.topics, [name;], partitions);
            }
        }
        Request::WriteTxnMarkers(it) => {
            for (list_at, marker) in it.markers.iter_mut().enumerate() {
                visitor.begin_list(list_at, None);
                partitions!(marker.topics, [name;], partition_indexes);
            }
        }
        Request::OffsetFetch(it) => {
            if let Some(topics) = &mut it.topics {
                partitions!(topics, [name;], partition_indexes);
            }
            for (list_at, group) in it.groups.iter_mut().enumerate() {
                let Some(topics) = &mut group.topics else {
                    continue;
                };
                visitor.begin_list(list_at, Some(&group.group_id));
                partitions!(topics, [name; topic_id], partition_indexes);
            }
        }
        Request::DescribeShareGroupOffsets(it) => {
            for (list_at, group) in it.groups.iter_mut().enumerate() {
                let Some(topics) = &mut group.topics else {
                    continue;
                };
                visitor.begin_list(list_at, Some(&group.group_id));
                partitions!(topics, [topic_name;], partitions);
            }
        }
        Request::DescribeTopicPartitions(it) => topics!(it.topics.iter(), [name;]),
        Request::CreateTopics(it) => topics!(it.topics.iter(), [name;]),
        Request::CreatePartitions(it) => topics!(it.topics.iter(), [name;]),
        Request::DescribeLogDirs(it) => topics!(it.topics.iter().flatten(), [topic;]),
        Request::ListPartitionReassignments(it) => topics!(it.topics.iter().flatten(), [name;]),
        Request::DeleteShareGroupOffsets(it) => topics!(it.topics.iter(), [topic_name;]),
        Request::Metadata(it) => {
            it.topics
                .iter()
                .flatten()
                .for_each(|it| visitor.topic(topic_from(&it.name, it.topic_id)));
        }
        Request::DeleteTopics(it) => {
            it.topics
                .iter()
                .for_each(|it| visitor.topic(topic_from(&it.name, it.topic_id)));
            it.topic_names.iter().for_each(|it| {
                visitor.topic(Topic {
                    name: it.0.clone(),
                    ..Topic::default()
                })
            });
        }
        Request::DescribeConfigs(it) => resources!(it),
        Request::AlterConfigs(it) => resources!(it),
        Request::IncrementalAlterConfigs(it) => resources!(it),
        Request::DescribeAcls(it) => visitor.acl(it.resource_type, it.resource_name.as_ref()),
        Request::CreateAcls(it) => it
            .creations
            .iter()
            .for_each(|it| visitor.acl(it.resource_type, Some(&it.resource_name))),
        Request::DeleteAcls(it) => it
            .filters
            .iter()
            .for_each(|it| visitor.acl(it.resource_type, it.resource_name.as_ref())),
        _ => {}
    }
}

/// Numbers the topics and partitions of a request.
struct Visitor<'a> {
    keep: Keep<'a>,
    group: Option<StrBytes>,
    /// The index of the current list of topics, in a request that has several.
    list_at: usize,
    /// The index of the current topic in its list.
    at: usize,
}

impl Visitor<'_> {
    fn begin_list(&mut self, list_at: usize, group: Option<&StrBytes>) {
        self.list_at = list_at;
        self.at = 0;
        self.group = group.cloned();
    }

    fn visit(&mut self, topic: &Topic, partition: Option<i32>, partition_at: usize) -> bool {
        let Self { list_at, at, .. } = *self;
        let group = self.group.clone();
        let topic = Some(topic.clone());
        (self.keep)(Target {
            group,
            topic,
            partition,
            at,
            partition_at,
            list_at,
        })
    }

    fn topic(&mut self, topic: Topic) {
        self.visit(&topic, None, 0);
        self.at += 1;
    }

    fn acl(&mut self, resource_type: i8, name: Option<&StrBytes>) {
        if let (ACL_TOPIC, Some(name)) = (resource_type, name) {
            self.topic(Topic {
                name: name.clone(),
                ..Topic::default()
            });
        }
    }

    /// Returns false if the topic has lost all its partitions.
    fn partitions<P>(
        &mut self,
        topic: Topic,
        partitions: &mut Vec<P>,
        index: fn(&P) -> i32,
    ) -> bool {
        if partitions.is_empty() {
            self.topic(topic);
            return true;
        }
        let mut indexes = 0..;
        partitions
            .retain(|it| self.visit(&topic, Some(index(it)), indexes.next().unwrap_or_default()));
        self.at += 1;
        !partitions.is_empty()
    }
}
