//! Finds the groups, topics and partitions in the requests of each API, and takes them out.

use tabmq_base::config::KeyType;
use tabmq_base::sorted::SortedSet;
use tabmq_controller::Resource;
use tabmq_protocol::acl::ResourceType;
use tabmq_protocol::messages::TopicName;
use tabmq_protocol::{Request, StrBytes};

use super::target::{Target, Topic, topic_of};

/// Returns false to remove an item from the request.
type Keep<'a> = &'a mut dyn FnMut(Target) -> bool;

/// The innermost things that a request names: its partitions, its topics without partitions, and
/// its groups without topics.
pub(crate) fn targets(request: &mut Request) -> Vec<Target> {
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
    retain_batched(request, &mut add);
    all
}

/// The group of a request that is not batched.
pub(crate) fn only_group(request: &Request) -> Option<StrBytes> {
    let group: &StrBytes = match request {
        Request::FindCoordinator(it)
            if it.key_type == KeyType::Group as i8 && it.coordinator_keys.is_empty() =>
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

/// Visits the groups, transactional ids and config resources of a batched request.
pub(crate) fn retain_batched(request: &mut Request, keep: Keep<'_>) {
    let mut indexes = 0..;
    let mut visit = |target: Target| {
        let at = indexes.next().unwrap_or_default();
        keep(Target { at, ..target })
    };
    let group = |name: &StrBytes| Target {
        group: Some(name.clone()),
        ..Target::default()
    };
    let transaction = |id: &StrBytes| Target {
        transactional_id: Some(id.clone()),
        ..Target::default()
    };
    macro_rules! resources {
        ($request:ident) => {
            $request.resources.retain(|it| {
                visit(Target {
                    group: (it.resource_type == Resource::GROUP).then(|| it.resource_name.clone()),
                    config: Some((it.resource_type, it.resource_name.clone())),
                    ..Target::default()
                })
            })
        };
    }

    match request {
        Request::DescribeConfigs(it) => resources!(it),
        Request::AlterConfigs(it) => resources!(it),
        Request::IncrementalAlterConfigs(it) => resources!(it),
        Request::FindCoordinator(it) if it.key_type == KeyType::Group as i8 => {
            it.coordinator_keys.retain(|it| visit(group(it)))
        }
        Request::FindCoordinator(it) if it.key_type == KeyType::Transaction as i8 => {
            it.coordinator_keys.retain(|it| visit(transaction(it)))
        }
        Request::DescribeTransactions(it) => {
            it.transactional_ids.retain(|it| visit(transaction(it)))
        }
        Request::DescribeGroups(it) => it.groups.retain(|it| visit(group(it))),
        Request::DeleteGroups(it) => it.groups_names.retain(|it| visit(group(it))),
        Request::ConsumerGroupDescribe(it) => it.group_ids.retain(|it| visit(group(it))),
        Request::ShareGroupDescribe(it) => it.group_ids.retain(|it| visit(group(it))),
        Request::OffsetFetch(it) => it.groups.retain(|it| visit(group(&it.group_id))),
        Request::DescribeShareGroupOffsets(it) => it.groups.retain(|it| visit(group(&it.group_id))),
        _ => {}
    }
}

/// Visits the partitions of a request, and its topics without partitions. A topic is removed with
/// its last partition. The topics of Metadata, DescribeTopicPartitions and ACLs are only visited,
/// and so are config resources, which `retain_batched` removes.
pub(crate) fn retain_partitions(request: &mut Request, keep: Keep<'_>) {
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
            $topics.retain(|topic| visitor.topic(topic_of!(topic, $key)))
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
        Request::CreateTopics(it) => topics!(it.topics, [name;]),
        Request::CreatePartitions(it) => topics!(it.topics, [name;]),
        Request::DescribeLogDirs(it) => {
            if let Some(topics) = &mut it.topics {
                topics!(topics, [topic;]);
            }
        }
        Request::ListPartitionReassignments(it) => {
            if let Some(topics) = &mut it.topics {
                topics!(topics, [name;]);
            }
        }
        Request::DeleteShareGroupOffsets(it) => topics!(it.topics, [topic_name;]),
        Request::DeleteTopics(it) => {
            it.topics
                .retain(|it| visitor.topic(topic_from(&it.name, it.topic_id)));
            it.topic_names.retain(|it| {
                visitor.topic(Topic {
                    name: it.0.clone(),
                    ..Topic::default()
                })
            });
        }
        // Without its topics, such a request would ask for all.
        Request::DescribeTopicPartitions(it) => {
            for topic in &it.topics {
                visitor.topic(topic_of!(topic, [name;]));
            }
        }
        Request::Metadata(it) => {
            for topic in it.topics.iter().flatten() {
                visitor.topic(topic_from(&topic.name, topic.topic_id));
            }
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
            ..Target::default()
        })
    }

    fn topic(&mut self, topic: Topic) -> bool {
        let is_kept = self.visit(&topic, None, 0);
        self.at += 1;
        is_kept
    }

    fn acl(&mut self, resource_type: i8, name: Option<&StrBytes>) {
        if let Some(name) = name.filter(|_| resource_type == ResourceType::Topic as i8) {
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
            return self.topic(topic);
        }
        let mut indexes = 0..;
        partitions
            .retain(|it| self.visit(&topic, Some(index(it)), indexes.next().unwrap_or_default()));
        self.at += 1;
        !partitions.is_empty()
    }
}
