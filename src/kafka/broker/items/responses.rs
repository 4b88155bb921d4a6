//! Puts the error of one item into the response of each API.

use tabmq_protocol::messages::{
    BrokerId, GroupId, TopicName, TransactionalId, share_acknowledge_response, share_fetch_response,
};
use tabmq_protocol::{Response, StrBytes};

use super::target::{Failure, Target, Topic, topic_of};

/// Puts an item that was taken out of a request into the response.
pub(super) fn add(response: &mut Response, failure: &Failure) {
    match (&failure.target.topic, failure.target.partition) {
        (Some(topic), Some(index)) => add_partition(response, failure, topic, index),
        _ => add_entry(response, failure),
    }
}

fn add_entry(response: &mut Response, failure: &Failure) {
    let target = &failure.target;
    macro_rules! entry {
        ($list:expr $(, $field:ident: $value:expr)*) => {{
            let entry = insert(&mut $list, target.at);
            entry.error_code = failure.error.code();
            $(entry.$field = $value;)*
        }};
    }
    let key = target.group.as_ref().or(target.transactional_id.as_ref());
    let name = key.cloned().unwrap_or_default();
    let id = GroupId(name.clone());
    let topic = target.topic.clone().unwrap_or_default();
    let (config_type, config_name) = target.config.clone().unwrap_or_default();
    let error_message = failure.message.map(StrBytes::from_static_str);
    macro_rules! resource {
        ($list:expr) => {
            entry!($list, resource_type: config_type, resource_name: config_name, error_message: error_message)
        };
    }

    match response {
        Response::FindCoordinator(it) => {
            entry!(it.coordinators, key: name, node_id: BrokerId(-1), port: -1, error_message: error_message);
        }
        Response::DescribeGroups(it) => {
            entry!(it.groups, group_id: id, error_message: error_message)
        }
        Response::DeleteGroups(it) => {
            entry!(it.results, group_id: id, error_message: error_message)
        }
        Response::ConsumerGroupDescribe(it) => {
            entry!(it.groups, group_id: id, error_message: error_message)
        }
        Response::ShareGroupDescribe(it) => {
            entry!(it.groups, group_id: id, error_message: error_message)
        }
        Response::OffsetFetch(it) if target.topic.is_none() => entry!(it.groups, group_id: id),
        Response::DescribeShareGroupOffsets(it) if target.topic.is_none() => {
            entry!(it.groups, group_id: id, error_message: error_message)
        }
        Response::DescribeConfigs(it) => resource!(it.results),
        Response::AlterConfigs(it) => resource!(it.responses),
        Response::IncrementalAlterConfigs(it) => resource!(it.responses),
        Response::DescribeTransactions(it) => {
            entry!(it.transaction_states, transactional_id: TransactionalId(name))
        }
        Response::CreateTopics(it) => {
            entry!(it.topics, name: TopicName(topic.name), error_message: error_message)
        }
        Response::CreatePartitions(it) => {
            entry!(it.results, name: TopicName(topic.name), error_message: error_message)
        }
        Response::DeleteTopics(it) => {
            let is_named = topic.id.is_nil() || !topic.name.is_empty();
            let name = is_named.then_some(TopicName(topic.name));
            entry!(it.responses, name: name, topic_id: topic.id, error_message: error_message)
        }
        Response::DeleteShareGroupOffsets(it) => {
            entry!(it.responses, topic_name: TopicName(topic.name), error_message: error_message)
        }
        _ => {}
    }
}

fn add_partition(response: &mut Response, failure: &Failure, topic: &Topic, index: i32) {
    let Failure {
        target,
        error,
        message,
        has_acknowledgements,
    } = failure;
    let code = error.code();
    // The macro's arguments are the list of topics, a topic's `[name; id]`, its list of partitions,
    // a partition's index, and other fields.
    macro_rules! entry {
        ($topics:expr, [$($name:ident)?; $($id:ident)?], $partitions:ident . $index:ident $(, $field:ident: $value:expr)*) => {{
            let searched = if target.at == Target::LAST { 1 } else { usize::MAX };
            let found = ($topics).iter().enumerate().rev().take(searched)
                .find(|(_, it)| topic.is(&topic_of!(it, [$($name)?; $($id)?])));
            let parent = match found.map(|(at, _)| at) {
                Some(at) => &mut ($topics)[at],
                None => insert(&mut $topics, target.at),
            };
            $(parent.$name = TopicName(topic.name.clone());)?
            $(parent.$id = topic.id;)?
            let entry = insert(&mut parent.$partitions, target.partition_at);
            entry.$index = index;
            $(entry.$field = $value;)*
        }};
    }
    macro_rules! with_message {
        ($($row:tt)*) => { entry!($($row)*, error_code: code, error_message: message.map(StrBytes::from_static_str)) };
    }
    let is_group = |id: &GroupId| target.group.as_ref() == Some(&id.0);

    match response {
        Response::Produce(it) => {
            with_message!(it.responses, [name; topic_id], partition_responses.index, base_offset: -1);
        }
        Response::Fetch(it) => {
            entry!(it.responses, [topic; topic_id], partitions.partition_index, error_code: code, high_watermark: -1);
        }
        Response::ListOffsets(it) => {
            entry!(it.topics, [name;], partitions.partition_index, error_code: code)
        }
        Response::DeleteRecords(it) => {
            entry!(it.topics, [name;], partitions.partition_index, error_code: code, low_watermark: -1);
        }
        Response::OffsetForLeaderEpoch(it) => {
            entry!(it.topics, [topic;], partitions.partition, error_code: code)
        }
        Response::DescribeProducers(it) => {
            with_message!(it.topics, [name;], partitions.partition_index)
        }
        Response::AlterPartitionReassignments(it) => {
            with_message!(it.responses, [name;], partitions.partition_index)
        }
        Response::ElectLeaders(it) => {
            with_message!(it.replica_election_results, [topic;], partition_result.partition_id);
        }
        Response::AlterReplicaLogDirs(it) => {
            entry!(it.results, [topic_name;], partitions.partition_index, error_code: code);
        }
        Response::OffsetCommit(it) => {
            entry!(it.topics, [name; topic_id], partitions.partition_index, error_code: code)
        }
        Response::TxnOffsetCommit(it) => {
            entry!(it.topics, [name; topic_id], partitions.partition_index, error_code: code);
        }
        Response::OffsetDelete(it) if it.error_code == 0 => {
            entry!(it.topics, [name;], partitions.partition_index, error_code: code)
        }
        // Each version has only one of the two lists on the wire.
        Response::OffsetFetch(it) => {
            entry!(it.topics, [name;], partitions.partition_index, error_code: code, committed_offset: -1);
            if let Some(group) =
                nth_or_first(&mut it.groups, target.list_at, |it| is_group(&it.group_id))
            {
                entry!(group.topics, [name; topic_id], partitions.partition_index, error_code: code, committed_offset: -1);
            }
        }
        Response::AddPartitionsToTxn(it) => {
            let topics = match it.results_by_transaction.get_mut(target.list_at) {
                Some(transaction) => &mut transaction.topic_results,
                None => &mut it.results_by_topic_v3_and_below,
            };
            entry!(*topics, [name;], results_by_partition.partition_index, partition_error_code: code);
        }
        Response::WriteTxnMarkers(it) => {
            if let Some(marker) = it.markers.get_mut(target.list_at) {
                entry!(marker.topics, [name;], partitions.partition_index, error_code: code);
            }
        }
        Response::ShareFetch(it) => {
            let acknowledge_code = if *has_acknowledgements { code } else { 0 };
            // The default would name broker 0 as the new leader.
            let unknown_leader = share_fetch_response::LeaderIdAndEpoch {
                leader_id: -1,
                leader_epoch: -1,
            };
            with_message!(it.responses, [; topic_id], partitions.partition_index,
                acknowledge_error_code: acknowledge_code, current_leader: unknown_leader);
        }
        Response::ShareAcknowledge(it) => {
            let unknown_leader = share_acknowledge_response::LeaderIdAndEpoch {
                leader_id: -1,
                leader_epoch: -1,
            };
            with_message!(it.responses, [; topic_id], partitions.partition_index, current_leader: unknown_leader);
        }
        Response::DescribeShareGroupOffsets(it) => {
            if let Some(group) =
                nth_or_first(&mut it.groups, target.list_at, |it| is_group(&it.group_id))
            {
                with_message!(group.topics, [topic_name; topic_id], partitions.partition_index, start_offset: -1);
            }
        }
        Response::AlterShareGroupOffsets(it) => {
            with_message!(
                it.responses,
                [topic_name; topic_id],
                partitions.partition_index
            );
        }
        Response::InitializeShareGroupState(it) => {
            with_message!(it.results, [; topic_id], partitions.partition)
        }
        Response::ReadShareGroupState(it) => {
            with_message!(it.results, [; topic_id], partitions.partition)
        }
        Response::WriteShareGroupState(it) => {
            with_message!(it.results, [; topic_id], partitions.partition)
        }
        Response::DeleteShareGroupState(it) => {
            with_message!(it.results, [; topic_id], partitions.partition)
        }
        Response::ReadShareGroupStateSummary(it) => {
            with_message!(it.results, [; topic_id], partitions.partition)
        }
        _ => {}
    }
}

/// Inserts an entry with default fields.
fn insert<T: Default>(list: &mut Vec<T>, at: usize) -> &mut T {
    let at = at.min(list.len());
    list.insert(at, T::default());
    &mut list[at]
}

/// The entry at `at` if it fits, or else the first one that does. A request may name a group twice.
fn nth_or_first<T>(list: &mut [T], at: usize, fits: impl Fn(&T) -> bool) -> Option<&mut T> {
    let at = if list.get(at).is_some_and(&fits) {
        at
    } else {
        list.iter().position(fits)?
    };
    list.get_mut(at)
}
