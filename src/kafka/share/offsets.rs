//! Client requests about how far share groups are: DescribeShareGroupOffsets 0-1,
//! AlterShareGroupOffsets 0 and DeleteShareGroupOffsets 0, and DeleteGroups for share groups. A
//! group's coordinator serves them. The share coordinators have the offsets, so the group
//! coordinator asks them first, and answers the client afterwards:
//!
//! | request | first | then |
//! |---|---|---|
//! | DeleteGroups | delete the group's states. Otherwise a new group of the same name would continue there | delete the group |
//! | Describe… | read where the group is | ask the partitions' leaders for their ends |
//! | Alter… | write the new offsets | raise the group's epoch; this creates the group if it is new |
//! | Delete… | read where the group is | delete those states |
//!
//! The share coordinators may have a state for any partition, so requests without partitions are
//! about all.

use tabmq_base::config::SHARES_TOPIC;
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Instant, earliest};
use tabmq_base::types::{BrokerId, LogId, PartitionIndex, TopicId, TopicName};
use tabmq_controller::Topic;
use tabmq_coordinator::{ShareKey, partition_for};
use tabmq_effects::{PeerResult, ReplyToken};
use tabmq_protocol::messages::alter_share_group_offsets_response::{
    AlterShareGroupOffsetsResponsePartition, AlterShareGroupOffsetsResponseTopic,
};
use tabmq_protocol::messages::delete_share_group_offsets_response::DeleteShareGroupOffsetsResponseTopic;
use tabmq_protocol::messages::delete_share_group_state_request as delete;
use tabmq_protocol::messages::describe_share_group_offsets_request::DescribeShareGroupOffsetsRequestGroup;
use tabmq_protocol::messages::describe_share_group_offsets_response::{
    DescribeShareGroupOffsetsResponseGroup, DescribeShareGroupOffsetsResponsePartition,
    DescribeShareGroupOffsetsResponseTopic,
};
use tabmq_protocol::messages::initialize_share_group_state_request as initialize;
use tabmq_protocol::messages::read_share_group_state_summary_request as summary;
use tabmq_protocol::messages::{
    self, AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse, DeleteGroupsRequest,
    DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse, DeleteShareGroupStateRequest,
    DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse,
    InitializeShareGroupStateRequest, ReadShareGroupStateSummaryRequest,
};
use tabmq_protocol::{ErrorCode, Refuse, Request, Response, StrBytes};

use super::internal_requests::{InternalRequest, LATEST, list_offsets};
use super::{Context, RETRY, Requester, Shares};

/// A client's request that waits for other brokers.
#[derive(Debug, Clone)]
pub(super) struct OffsetsJob {
    requester: Requester,
    request: Request,
    /// What the others have found.
    found: SortedMap<ShareKey, GroupPosition>,
    unanswered: usize,
    has_failed: bool,
    /// True in the second step.
    is_second_step: bool,
    /// When to begin again, after new offsets could not be written.
    retry_at: Option<Instant>,
    retries: u32,
}

/// How often new offsets are written again. The first such request of a cluster creates the share
/// coordinators' topic, and Kafka lets the request wait for it (`PersisterStateManager`).
const RETRIES_MAX: u32 = 20;

/// Where a group is in a partition.
#[derive(Debug, Clone, Copy)]
struct GroupPosition {
    /// The first offset that is not finished.
    start: i64,
    /// Number of finished offsets after it.
    finished: i32,
    leader_epoch: i32,
    /// The end of the partition, or an error code.
    end: Result<i64, i16>,
}

/// What to ask the share coordinators.
#[derive(Debug, Clone, Copy)]
enum StateOperation {
    Read,
    Delete,
    /// With the epoch of the new states.
    Write(i32),
}

impl Shares {
    /// Serves DescribeShareGroupOffsets.
    pub fn describe_offsets(
        &mut self,
        cx: &mut Context<'_>,
        requester: Requester,
        request: DescribeShareGroupOffsetsRequest,
    ) {
        let mut keys = Vec::new();
        for group in request
            .groups
            .iter()
            .filter(|group| cx.describe_error(group).is_none())
        {
            let Some(topics) = &group.topics else {
                keys.extend(cx.all_keys(&group.group_id));
                continue;
            };
            for topic in topics {
                let known = cx
                    .image
                    .topic_named(&TopicName::from(topic.topic_name.as_str()));
                let of_topic = known
                    .into_iter()
                    .flat_map(|(id, known)| keys_of(&group.group_id, id, known));
                keys.extend(
                    of_topic.filter(|(key, _)| topic.partitions.contains(&key.log.partition.0)),
                );
            }
        }
        if cx
            .image
            .topic_named(&TopicName::from(SHARES_TOPIC.name))
            .is_none()
        {
            keys.clear();
        }
        self.begin_job(cx, requester, request.into(), StateOperation::Read, keys);
    }

    /// Serves AlterShareGroupOffsets.
    pub fn alter_offsets(
        &mut self,
        cx: &mut Context<'_>,
        requester: Requester,
        request: AlterShareGroupOffsetsRequest,
    ) {
        let epoch = match cx.idle_share_group(&request.group_id) {
            Ok(epoch) => epoch.unwrap_or_default() + 1,
            Err((error, message)) => {
                return cx.turn.fx.reply(
                    requester.token,
                    request.refuse(requester.version, error, &message),
                );
            }
        };
        let mut keys = Vec::new();
        for topic in &request.topics {
            let known = cx
                .image
                .topic_named(&TopicName::from(topic.topic_name.as_str()));
            for (key, _) in known
                .into_iter()
                .flat_map(|(id, known)| keys_of(&request.group_id, id, known))
            {
                let mut requested = topic.partitions.iter();
                if let Some(requested) =
                    requested.find(|requested| requested.partition_index == key.log.partition.0)
                {
                    keys.push((key, requested.start_offset.max(-1)));
                }
            }
        }
        self.begin_job(
            cx,
            requester,
            request.into(),
            StateOperation::Write(epoch),
            keys,
        );
    }

    /// Serves DeleteShareGroupOffsets.
    pub fn delete_offsets(
        &mut self,
        cx: &mut Context<'_>,
        requester: Requester,
        request: DeleteShareGroupOffsetsRequest,
    ) {
        let group = &request.group_id;
        let found = cx.idle_share_group(group).and_then(|epoch| {
            epoch.ok_or_else(|| {
                (
                    ErrorCode::GroupIdNotFound,
                    format!("Group {} not found.", group.as_str()),
                )
            })
        });
        if let Err((error, message)) = found {
            return cx.turn.fx.reply(
                requester.token,
                request.refuse(requester.version, error, &message),
            );
        }
        let named = |topic: &TopicName| {
            request
                .topics
                .iter()
                .any(|requested| requested.topic_name.as_str() == topic.as_str())
        };
        let keys = cx.all_keys(group).into_iter().filter(|(key, _)| {
            cx.image
                .topic(key.log.topic_id)
                .is_some_and(|topic| named(&topic.name))
        });
        let keys = keys.collect();
        self.begin_job(cx, requester, request.into(), StateOperation::Read, keys);
    }

    /// Serves DeleteGroups: deletes the states of the share groups that it names, and then passes
    /// it to the group coordinator.
    pub fn delete_groups(
        &mut self,
        cx: &mut Context<'_>,
        requester: Requester,
        request: DeleteGroupsRequest,
    ) {
        let named = request.groups_names.iter().map(|name| name.as_str());
        let named = named.filter(|name| {
            cx.groups
                .idle_share_group(name)
                .is_ok_and(|epoch| epoch.is_some())
        });
        let keys: Vec<(ShareKey, i64)> = named.flat_map(|name| cx.all_keys(name)).collect();
        match keys.is_empty() {
            true => cx.delete_groups(requester, request),
            false => self.begin_job(cx, requester, request.into(), StateOperation::Delete, keys),
        }
    }

    fn begin_job(
        &mut self,
        cx: &mut Context<'_>,
        requester: Requester,
        request: Request,
        operation: StateOperation,
        keys: Vec<(ShareKey, i64)>,
    ) {
        let token = requester.token;
        // A partition's leader has found no state, and only asks whether the partition was added.
        let is_for_leader = requester.client.is_none();
        let end = if is_for_leader {
            Ok(0)
        } else {
            Err(ErrorCode::LeaderNotAvailable.code())
        };
        let mut found = SortedMap::new();
        for (key, _) in keys
            .iter()
            .filter(|(key, _)| cx.groups.was_added(&key.group, key.log))
        {
            found.insert(
                key.clone(),
                GroupPosition {
                    start: 0,
                    finished: 0,
                    leader_epoch: 0,
                    end,
                },
            );
        }
        let job = OffsetsJob {
            requester,
            request,
            found,
            unanswered: 0,
            has_failed: false,
            is_second_step: false,
            retry_at: None,
            retries: 0,
        };
        if is_for_leader {
            let has_failed = keys
                .first()
                .is_none_or(|(key, _)| cx.groups.serves(&key.group).is_err());
            return cx.end_job(OffsetsJob { has_failed, ..job });
        }
        self.jobs.insert(token, job);
        self.ask_coordinators(cx, token, operation, keys);
        self.go_on(cx, token);
    }

    /// Asks the share coordinators, each for all its states at once. With each key goes the offset
    /// to write.
    fn ask_coordinators(
        &mut self,
        cx: &mut Context<'_>,
        token: ReplyToken,
        operation: StateOperation,
        keys: Vec<(ShareKey, i64)>,
    ) {
        let count = cx.image.topic_named(&TopicName::from(SHARES_TOPIC.name));
        let count = count.map_or(1, |(_, topic)| topic.partitions.len());
        // A handful of groups and of partitions of the topic.
        let mut keys_by_partition: Vec<(PartitionIndex, Vec<(ShareKey, i64)>)> = Vec::new();
        for key in keys {
            let state_partition = partition_for(&key.0.to_string(), count);
            let is_like = |keys: &[(ShareKey, i64)]| {
                keys.first()
                    .is_some_and(|(one, _)| one.group == key.0.group)
            };
            match keys_by_partition
                .iter_mut()
                .find(|(other, keys)| *other == state_partition && is_like(keys))
            {
                Some((_, keys)) => keys.push(key),
                None => keys_by_partition.push((state_partition, vec![key])),
            }
        }
        for (_, keys) in keys_by_partition {
            let Some((first, _)) = keys.first() else {
                continue;
            };
            let group = first.group.clone();
            let found = cx.coordinator(SHARES_TOPIC, &first.to_string());
            let Some(job) = self.jobs.get_mut(&token) else {
                return;
            };
            match found {
                None => job.has_failed = true,
                Some(coordinator) => {
                    job.unanswered += 1;
                    self.ask(
                        cx,
                        coordinator,
                        operation.body(&group, &keys),
                        InternalRequest::States(token, group),
                    );
                }
            }
        }
    }

    /// A share coordinator has answered.
    pub(super) fn states_answered(
        &mut self,
        cx: &mut Context<'_>,
        token: ReplyToken,
        group: &str,
        result: PeerResult,
    ) {
        let Some(job) = self.jobs.get_mut(&token) else {
            return;
        };
        job.unanswered -= 1;
        job.has_failed |= match result {
            Ok(Response::DeleteShareGroupState(response)) => {
                let mut partitions = response.results.iter().flat_map(|topic| &topic.partitions);
                partitions.any(|partition| partition.error_code != 0)
            }
            Ok(Response::InitializeShareGroupState(response)) => {
                let mut partitions = response.results.iter().flat_map(|topic| &topic.partitions);
                partitions.any(|partition| partition.error_code != 0)
            }
            Ok(Response::ReadShareGroupStateSummary(response)) => {
                let mut has_error = false;
                for topic in response.results {
                    for state in topic.partitions {
                        let id = TopicId(topic.topic_id);
                        let partition = PartitionIndex(state.partition);
                        let log = LogId {
                            topic_id: id,
                            partition,
                        };
                        has_error |= state.error_code != 0;
                        if state.start_offset >= 0 {
                            let found = GroupPosition {
                                start: state.start_offset,
                                finished: state.delivery_complete_count.max(0),
                                leader_epoch: state.leader_epoch,
                                end: Err(ErrorCode::LeaderNotAvailable.code()),
                            };
                            job.found.insert(
                                ShareKey {
                                    group: group.to_owned(),
                                    log,
                                },
                                found,
                            );
                        }
                    }
                }
                has_error
            }
            _ => true,
        };
        self.go_on(cx, token);
    }

    /// Asks the partitions' leaders for the ends of the partitions that were found.
    fn ask_ends(&mut self, cx: &mut Context<'_>, token: ReplyToken) {
        let Some(job) = self.jobs.get(&token) else {
            return;
        };
        let mut leaders: Vec<(BrokerId, Vec<LogId>)> = Vec::new();
        for log in job.found.keys().map(|key| key.log) {
            let state = cx.image.partition(log.topic_id, log.partition);
            let Some(leader) = state.and_then(|state| state.leader) else {
                continue;
            };
            match leaders.iter_mut().find(|(id, _)| *id == leader) {
                Some((_, logs)) if logs.contains(&log) => {}
                Some((_, logs)) => logs.push(log),
                None => leaders.push((leader, vec![log])),
            }
        }
        for (leader, logs) in leaders {
            let named = logs
                .iter()
                .filter_map(|log| Some((cx.image.topic(log.topic_id)?, log.partition)));
            let body =
                list_offsets(named.map(|(topic, partition)| (&topic.name, partition, LATEST)));
            if let Some(job) = self.jobs.get_mut(&token) {
                job.unanswered += 1;
            }
            self.ask(cx, leader, body, InternalRequest::Ends(token, logs));
        }
    }

    /// A leader has answered.
    pub(super) fn ends_answered(
        &mut self,
        cx: &mut Context<'_>,
        token: ReplyToken,
        logs: &[LogId],
        result: PeerResult,
    ) {
        let Some(job) = self.jobs.get_mut(&token) else {
            return;
        };
        job.unanswered -= 1;
        if let Ok(Response::ListOffsets(response)) = result {
            // In the order of the request, with one partition a topic.
            let ends = response.topics.iter().flat_map(|topic| &topic.partitions);
            for (log, end) in logs.iter().zip(ends) {
                let end = if end.error_code == 0 {
                    Ok(end.offset)
                } else {
                    Err(end.error_code)
                };
                let of_log = job.found.iter_mut().filter(|(key, _)| key.log == *log);
                of_log.for_each(|(_, found)| found.end = end);
            }
        }
        self.go_on(cx, token);
    }

    /// Takes the next step when all have answered.
    fn go_on(&mut self, cx: &mut Context<'_>, token: ReplyToken) {
        let Some(job) = self.jobs.get_mut(&token).filter(|job| job.unanswered == 0) else {
            return;
        };
        if job.has_failed && matches!(job.request, Request::AlterShareGroupOffsets(_)) {
            job.retry_at = Some(cx.turn.now + RETRY);
            self.next_deadline = earliest(self.next_deadline, job.retry_at);
            return;
        }
        let is_first = !std::mem::replace(&mut job.is_second_step, true);
        if is_first && !job.has_failed {
            match job.request {
                Request::DescribeShareGroupOffsets(_) => {
                    self.ask_ends(cx, token);
                    return self.go_on(cx, token);
                }
                Request::DeleteShareGroupOffsets(_) => {
                    let keys = job.found.keys().map(|key| (key.clone(), 0)).collect();
                    self.ask_coordinators(cx, token, StateOperation::Delete, keys);
                    return self.go_on(cx, token);
                }
                _ => {}
            }
        }
        if let Some(job) = self.jobs.remove(&token) {
            cx.end_job(job);
        }
    }

    /// Begins failed jobs again. Returns when the next one is due.
    pub(super) fn retry_jobs(&mut self, cx: &mut Context<'_>) -> Option<Instant> {
        let due = self
            .jobs
            .iter()
            .filter(|(_, job)| job.retry_at.is_some_and(|at| at <= cx.turn.now));
        let due: Vec<ReplyToken> = due.map(|(token, _)| *token).collect();
        for token in due {
            let Some(job) = self.jobs.remove(&token) else {
                continue;
            };
            match job.request {
                Request::AlterShareGroupOffsets(request) if job.retries < RETRIES_MAX => {
                    // From the beginning, because the group may have members by now.
                    self.alter_offsets(cx, job.requester, request);
                    if let Some(again) = self.jobs.get_mut(&token) {
                        again.retries = job.retries + 1;
                    }
                }
                _ => cx.end_job(job),
            }
        }
        self.jobs.values().filter_map(|job| job.retry_at).min()
    }
}

impl Context<'_> {
    /// As `GroupCoordinator::idle_share_group`, with an error if the cluster has no share groups.
    fn idle_share_group(&self, group: &str) -> Result<Option<i32>, (ErrorCode, String)> {
        match self.lacks_share_groups() {
            true => Err((ErrorCode::UnsupportedVersion, String::new())),
            false => self.groups.idle_share_group(group),
        }
    }

    /// Each partition of each topic, if there are states of share groups.
    fn all_keys(&self, group: &str) -> Vec<(ShareKey, i64)> {
        let exists = self
            .image
            .topic_named(&TopicName::from(SHARES_TOPIC.name))
            .is_some();
        let topics = self.image.topics().filter(|_| exists);
        topics
            .flat_map(|(id, topic)| keys_of(group, id, topic))
            .collect()
    }

    fn end_job(
        &mut self,
        OffsetsJob {
            requester,
            request,
            found,
            has_failed,
            ..
        }: OffsetsJob,
    ) {
        let token = requester.token;
        let version = requester.version;
        let response: Response = match request {
            request if has_failed => {
                request.refuse(version, ErrorCode::CoordinatorNotAvailable, "")
            }
            Request::DescribeShareGroupOffsets(request) => {
                let groups = request
                    .groups
                    .into_iter()
                    .map(|group| self.described(group, &found));
                DescribeShareGroupOffsetsResponse::default()
                    .with_groups(groups.collect())
                    .into()
            }
            Request::DeleteShareGroupOffsets(request) => {
                let stays = |id| found.keys().all(|key| key.log.topic_id != id);
                self.groups
                    .forget_share_topics(&mut self.turn, &request.group_id, &stays);
                self.deleted(&request, &found).into()
            }
            Request::AlterShareGroupOffsets(request) => {
                let refusal = request.refuse(version, ErrorCode::NotCoordinator, "");
                let answers = (self.altered(&request), refusal);
                return self.groups.raise_share_group(
                    &mut self.turn,
                    token,
                    &request.group_id,
                    answers,
                );
            }
            Request::DeleteGroups(request) => {
                return self.delete_groups(requester, request);
            }
            // No other request begins a job.
            _ => return,
        };
        self.turn.fx.reply(token, response);
    }

    fn described(
        &self,
        group: DescribeShareGroupOffsetsRequestGroup,
        found: &SortedMap<ShareKey, GroupPosition>,
    ) -> DescribeShareGroupOffsetsResponseGroup {
        let answer =
            DescribeShareGroupOffsetsResponseGroup::default().with_group_id(group.group_id.clone());
        if let Some(error) = self.describe_error(&group) {
            return answer.with_error_code(error.code());
        }
        let partition = |log: Option<LogId>, index: i32| {
            let empty =
                DescribeShareGroupOffsetsResponsePartition::default().with_partition_index(index);
            let key = log.map(|log| ShareKey {
                group: group.group_id.to_string(),
                log,
            });
            match key.and_then(|key| found.get(&key)) {
                None => empty.with_start_offset(-1),
                Some(GroupPosition {
                    end: Err(error), ..
                }) => empty.with_error_code(*error),
                Some(GroupPosition {
                    start,
                    finished,
                    leader_epoch,
                    end: Ok(end),
                }) => empty
                    .with_start_offset(*start)
                    .with_leader_epoch(*leader_epoch)
                    .with_lag(
                        end.saturating_sub(*start)
                            .saturating_sub((*finished).into())
                            .max(0),
                    ),
            }
        };
        let topics = match &group.topics {
            Some(topics) => topics
                .iter()
                .map(|topic| {
                    let id = self
                        .image
                        .topic_named(&TopicName::from(topic.topic_name.as_str()));
                    let id = id.map(|(id, _)| id);
                    let partitions = topic.partitions.iter().map(|index| {
                        partition(
                            id.map(|topic_id| LogId {
                                topic_id,
                                partition: (*index).into(),
                            }),
                            *index,
                        )
                    });
                    DescribeShareGroupOffsetsResponseTopic::default()
                        .with_topic_name(topic.topic_name.clone())
                        .with_topic_id(id.map(|id| id.0).unwrap_or_default())
                        .with_partitions(partitions.collect())
                })
                .collect(),
            None => {
                let mut topics: Vec<DescribeShareGroupOffsetsResponseTopic> = Vec::new();
                for log in found
                    .keys()
                    .filter(|key| key.group == group.group_id.as_str())
                    .map(|key| key.log)
                {
                    let Some(topic) = self.image.topic(log.topic_id) else {
                        continue;
                    };
                    let partition = partition(Some(log), log.partition.0);
                    match topics
                        .last_mut()
                        .filter(|topic| topic.topic_id == log.topic_id.0)
                    {
                        Some(topic) => topic.partitions.push(partition),
                        None => topics.push(
                            DescribeShareGroupOffsetsResponseTopic::default()
                                .with_topic_name(wire(&topic.name))
                                .with_topic_id(log.topic_id.0)
                                .with_partitions(vec![partition]),
                        ),
                    }
                }
                topics
            }
        };
        answer.with_topics(topics)
    }

    /// As in Kafka, any broker describes offsets of named partitions. All offsets are described
    /// only by the coordinator.
    fn describe_error(&self, group: &DescribeShareGroupOffsetsRequestGroup) -> Option<ErrorCode> {
        match self.lacks_share_groups() {
            true => Some(ErrorCode::UnsupportedVersion),
            false if group.topics.is_none() => self.groups.serves(&group.group_id).err(),
            false => None,
        }
    }

    /// The answer when the new offsets are written.
    fn altered(&self, request: &AlterShareGroupOffsetsRequest) -> AlterShareGroupOffsetsResponse {
        let topics = request.topics.iter().map(|topic| {
            let known = self
                .image
                .topic_named(&TopicName::from(topic.topic_name.as_str()));
            let partitions = topic.partitions.iter().map(|requested| {
                let index = PartitionIndex(requested.partition_index);
                let exists = known.is_some_and(|(_, topic)| topic.partitions.contains_key(&index));
                let error = (!exists).then_some(ErrorCode::UnknownTopicOrPartition);
                AlterShareGroupOffsetsResponsePartition::default()
                    .with_partition_index(index.0)
                    .with_error_code(tabmq_protocol::error::code_of(error))
            });
            AlterShareGroupOffsetsResponseTopic::default()
                .with_topic_name(topic.topic_name.clone())
                .with_topic_id(known.map(|(id, _)| id.0).unwrap_or_default())
                .with_partitions(partitions.collect())
        });
        AlterShareGroupOffsetsResponse::default().with_responses(topics.collect())
    }

    fn deleted(
        &self,
        request: &DeleteShareGroupOffsetsRequest,
        found: &SortedMap<ShareKey, GroupPosition>,
    ) -> DeleteShareGroupOffsetsResponse {
        let topics = request.topics.iter().map(|topic| {
            let answer = DeleteShareGroupOffsetsResponseTopic::default()
                .with_topic_name(topic.topic_name.clone());
            let unknown = ErrorCode::UnknownTopicOrPartition.code();
            match self
                .image
                .topic_named(&TopicName::from(topic.topic_name.as_str()))
            {
                None => answer.with_error_code(unknown),
                Some((id, _)) if found.keys().any(|key| key.log.topic_id == id) => {
                    answer.with_topic_id(id.0)
                }
                Some(_) => answer.with_error_code(unknown).with_error_message(Some(
                    StrBytes::from_static_str("There is no offset information to delete."),
                )),
            }
        });
        DeleteShareGroupOffsetsResponse::default().with_responses(topics.collect())
    }

    fn delete_groups(
        &mut self,
        Requester {
            token,
            version,
            client,
            ..
        }: Requester,
        request: DeleteGroupsRequest,
    ) {
        self.groups.handle(
            &mut self.turn,
            token,
            version,
            client.unwrap_or_default(),
            None,
            request.into(),
        );
    }
}

fn keys_of(group: &str, topic_id: TopicId, topic: &Topic) -> impl Iterator<Item = (ShareKey, i64)> {
    let partitions = topic.partitions.keys().copied();
    partitions.map(move |partition| {
        (
            ShareKey {
                group: group.to_owned(),
                log: LogId {
                    topic_id,
                    partition,
                },
            },
            0,
        )
    })
}

fn wire(topic: &TopicName) -> messages::TopicName {
    messages::TopicName(StrBytes::from_string(topic.to_string()))
}

impl StateOperation {
    /// The request, with a topic for each partition.
    fn body(self, group: &str, keys: &[(ShareKey, i64)]) -> Request {
        macro_rules! body {
            ($request:ident, $module:ident, $topic:ident, |$start:ident, $partition:ident| $set:expr) => {{
                let topics = keys.iter().map(|(key, $start)| {
                    let $partition =
                        $module::PartitionData::default().with_partition(key.log.partition.0);
                    $module::$topic::default()
                        .with_topic_id(key.log.topic_id.0)
                        .with_partitions(vec![$set])
                });
                let group = StrBytes::from_string(group.to_owned());
                $request::default()
                    .with_group_id(group)
                    .with_topics(topics.collect())
                    .into()
            }};
        }
        match self {
            StateOperation::Read => {
                body!(
                    ReadShareGroupStateSummaryRequest,
                    summary,
                    ReadStateSummaryData,
                    |_start, requested| requested
                )
            }
            StateOperation::Delete => {
                body!(
                    DeleteShareGroupStateRequest,
                    delete,
                    DeleteStateData,
                    |_start, requested| requested
                )
            }
            StateOperation::Write(epoch) => {
                body!(
                    InitializeShareGroupStateRequest,
                    initialize,
                    InitializeStateData,
                    |start, requested| requested.with_state_epoch(epoch).with_start_offset(*start)
                )
            }
        }
    }
}
