//! ShareFetch and ShareAcknowledge: checks and responses. Both may acknowledge records. A
//! ShareFetch is answered when it has records for the member or when its time is over, and not
//! before its acknowledgements are written.
//!
//! From version 2 on, members may renew their locks (KIP-1222), and may ask for an exact number of
//! records (KIP-1206).

use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::Duration;
use tabmq_base::types::{BrokerId, LogId, PartitionIndex, TopicId};
use tabmq_coordinator::{SHARE_MEMBER_ID_MAX, ShareKey};
use tabmq_effects::ReplyToken;
use tabmq_protocol::messages::share_acknowledge_response::{
    self as acknowledged, ShareAcknowledgeTopicResponse,
};
use tabmq_protocol::messages::share_fetch_response::{
    self as fetched, AcquiredRecords, PartitionData, ShareFetchableTopicResponse,
};
use tabmq_protocol::messages::{
    self, GroupId, ShareAcknowledgeRequest, ShareAcknowledgeResponse, ShareFetchRequest,
    ShareFetchResponse,
};
use tabmq_protocol::{ErrorCode, Refuse, Response, StrBytes};

use super::partition::{Ack, RENEW};
use super::schedule::{SessionKey, Task};
use super::sessions::{CLOSES, OPENS};
use super::{AckResult, Context, Fetch, PendingRequest, Requester, Shares};

/// The first version in which members may hold records for longer.
const RENEW_VERSION: i16 = 2;
/// `ShareAcquireMode`: never more records than asked for.
const RECORD_LIMIT_MODE: i8 = 1;
/// The most bytes of records in a response, as for Fetch. Only its first batch may be larger.
const RESPONSE_BYTES_MAX: usize = 15 * 1024 * 1024;

/// The error code and message with which a whole request is refused.
type Refusal = (ErrorCode, String);

fn refused<T>(error: ErrorCode, message: &str) -> Result<T, Refusal> {
    Err((error, message.to_owned()))
}

fn message_if_any(message: &'static str) -> Option<StrBytes> {
    (!message.is_empty()).then(|| StrBytes::from_static_str(message))
}

/// The acknowledgements of a partition.
type Acks = (LogId, Vec<Ack>);

macro_rules! acks {
    ($topics:expr) => {
        $topics
            .iter()
            .flat_map(|topic| {
                topic.partitions.iter().map(|partition| {
                    let log = LogId {
                        topic_id: TopicId(topic.topic_id),
                        partition: PartitionIndex(partition.partition_index),
                    };
                    let acks = partition.acknowledgement_batches.iter().map(|batch| Ack {
                        first: batch.first_offset,
                        last: batch.last_offset,
                        types: batch.acknowledge_types.clone(),
                        is_uncounted: batch.is_uncounted,
                    });
                    (log, acks.collect())
                })
            })
            .collect::<Vec<Acks>>()
    };
}

fn forgotten_by(request: &ShareFetchRequest) -> impl Iterator<Item = LogId> {
    request.forgotten_topics_data.iter().flat_map(|topic| {
        let log = |index: &i32| LogId {
            topic_id: TopicId(topic.topic_id),
            partition: (*index).into(),
        };
        topic.partitions.iter().map(log)
    })
}

/// True if the acknowledgements are in order and have valid types. These checks do not need the
/// partition's state.
fn is_valid(acks: &[Ack], version: i16, renews: bool) -> bool {
    let highest_type = if version >= RENEW_VERSION {
        RENEW
    } else {
        RENEW - 1
    };
    let mut end = -1;
    acks.iter().all(|ack| {
        let in_order = ack.first <= ack.last && ack.first >= end;
        end = ack.last;
        let one_or_each = match ack.types.len() {
            0 => false,
            1 => true,
            count => ack.last.checked_sub(ack.first) == Some(count as i64 - 1),
        };
        let has_known_types = ack
            .types
            .iter()
            .all(|kind| (0..=highest_type).contains(kind) && (*kind != RENEW || renews));
        in_order && one_or_each && has_known_types
    })
}

impl Shares {
    /// Takes a ShareFetch. `tick` answers it, unless it is refused. With `only`, it acquires
    /// records of no other partitions.
    pub fn fetch(
        &mut self,
        cx: &mut Context<'_>,
        requester: Requester,
        request: ShareFetchRequest,
        only: Option<SortedSet<LogId>>,
    ) {
        match self.accept_share_fetch(cx, &requester, &request, only) {
            Ok(waiting) => self.park(requester.token, waiting),
            Err((error, message)) => cx.turn.fx.reply(
                requester.token,
                request.refuse(requester.version, error, &message),
            ),
        }
    }

    /// The partitions that a request fetches because they are in its session.
    pub fn session_partitions(&self, request: &ShareFetchRequest) -> Vec<LogId> {
        let (Some(group), Some(member)) = (&request.group_id, &request.member_id) else {
            return Vec::new();
        };
        let fetches = request.share_session_epoch > OPENS && !request.is_renew_ack;
        let session = self
            .sessions
            .get(&(group.to_string(), member.to_string()))
            .filter(|_| fetches);
        let forgotten: SortedSet<LogId> = forgotten_by(request).collect();
        let logs = session
            .into_iter()
            .flat_map(|session| session.partitions.iter().copied());
        logs.filter(|log| !forgotten.contains(log)).collect()
    }

    /// Takes a ShareAcknowledge. `tick` answers it, unless it is refused.
    pub fn acknowledge(
        &mut self,
        cx: &mut Context<'_>,
        requester: Requester,
        request: ShareAcknowledgeRequest,
    ) {
        match self.accept_share_acknowledge(cx, &requester, &request) {
            Ok(waiting) => self.park(requester.token, waiting),
            Err((error, message)) => cx.turn.fx.reply(
                requester.token,
                request.refuse(requester.version, error, &message),
            ),
        }
    }

    fn park(&mut self, token: ReplyToken, waiting: PendingRequest) {
        for (log, _) in &waiting.acks {
            self.schedule.watch(&waiting.session.0, *log, token);
        }
        if let Some(session) = self
            .sessions
            .get_mut(&waiting.session)
            .filter(|_| waiting.fetch.is_some())
        {
            session.waiting.push(token);
        }
        self.schedule.mark(Task::Request(token));
        self.waiting.insert(token, waiting);
    }

    /// Checks a request's group and member, and returns the key of their session. It also applies
    /// the group's newest configs.
    fn share_session(
        &mut self,
        cx: &Context<'_>,
        group: Option<&GroupId>,
        member: Option<&StrBytes>,
    ) -> Result<SessionKey, Refusal> {
        if cx.lacks_share_groups() {
            return refused(ErrorCode::UnsupportedVersion, "");
        }
        let Some(group) = group else {
            return refused(
                ErrorCode::InvalidRequest,
                "Invalid group id in the request.",
            );
        };
        match member.filter(|member| !member.is_empty() && member.len() <= SHARE_MEMBER_ID_MAX) {
            Some(member) => {
                self.configure(group.as_str(), cx.share_config(group.as_str()));
                Ok((group.to_string(), member.to_string()))
            }
            None => refused(
                ErrorCode::InvalidRequest,
                "Invalid member id in the request.",
            ),
        }
    }

    fn acknowledge_shared(
        &mut self,
        cx: &Context<'_>,
        (group, member): &SessionKey,
        (log, acks): &Acks,
    ) -> AckResult {
        if let Some(error) = cx.share_error(*log) {
            return AckResult::Failed(error, "");
        }
        self.touch(&ShareKey {
            group: group.clone(),
            log: *log,
        });
        let shared = self.shared(cx, group, *log);
        let Some((records, config)) =
            shared.and_then(|shared| Some((shared.records.as_mut()?, shared.config)))
        else {
            return AckResult::Failed(ErrorCode::InvalidRecordState, "The record is not acquired.");
        };
        match records.acknowledge(cx.turn.now, member, acks, &config) {
            Ok(_) if mutated(Mutation::AcceptBeforeWritten) => AckResult::Done,
            Ok(write) => write.map_or(AckResult::Done, AckResult::Writing),
            Err((error, message)) => AckResult::Failed(error, message),
        }
    }

    fn acknowledge_all(
        &mut self,
        cx: &Context<'_>,
        requester: &Requester,
        session: &SessionKey,
        acks: Vec<Acks>,
        renews: bool,
    ) -> Vec<(LogId, AckResult)> {
        let results = acks.into_iter().map(|partition_acks| {
            let result = match is_valid(&partition_acks.1, requester.version, renews) {
                true if partition_acks.1.is_empty() => AckResult::Done,
                true => self.acknowledge_shared(cx, session, &partition_acks),
                false => AckResult::Failed(ErrorCode::InvalidRequest, ""),
            };
            (partition_acks.0, result)
        });
        results.collect()
    }

    fn accept_share_fetch(
        &mut self,
        cx: &Context<'_>,
        requester: &Requester,
        request: &ShareFetchRequest,
        only: Option<SortedSet<LogId>>,
    ) -> Result<PendingRequest, Refusal> {
        let session =
            self.share_session(cx, request.group_id.as_ref(), request.member_id.as_ref())?;

        let limits = [
            ("maxBytes", request.max_bytes),
            ("minBytes", request.min_bytes),
            ("maxRecords", request.max_records),
            ("maxWaitMs", request.max_wait_ms),
        ];
        if request.is_renew_ack && limits.iter().any(|(_, value)| *value != 0) {
            let wrong = limits.iter().filter(|(_, value)| *value != 0);
            let wrong: String = wrong
                .map(|(name, _)| format!("{name} must be set to 0, "))
                .collect();
            return refused(
                ErrorCode::InvalidRequest,
                &format!("{wrong}if isRenewAck is true."),
            );
        }

        let named = acks!(request.topics);
        let epoch = request.share_session_epoch;
        let acks: Vec<Acks> = named
            .iter()
            .filter(|(_, acks)| !acks.is_empty())
            .cloned()
            .collect();
        if epoch == OPENS && !acks.is_empty() {
            return refused(ErrorCode::InvalidRequest, "");
        }

        let forgotten: Vec<LogId> = forgotten_by(request).collect();
        let conn = requester.conn;
        let first_partition = if epoch == CLOSES {
            self.sessions.acknowledge(&session, epoch).map(|()| None)
        } else {
            let added = named.into_iter().map(|(log, _)| log).collect();
            self.sessions
                .fetch(&mut self.schedule, &session, epoch, conn, added, &forgotten)
        };
        let first_partition = first_partition.map_err(|error| (error, String::new()))?;
        if let Some(session) = self.sessions.get_mut(&session) {
            session.is_end_uncounted = request.is_end_uncounted;
        }

        let results = self.acknowledge_all(cx, requester, &session, acks, request.is_renew_ack);
        let bytes_max = (request.max_bytes.max(0) as usize).min(RESPONSE_BYTES_MAX);
        let fetch = Fetch {
            first: first_partition,
            deadline: cx.turn.now + Duration::from_millis(request.max_wait_ms.max(0) as u64),
            // No response has more than `max_bytes`.
            bytes_min: (request.min_bytes.max(0) as usize).min(bytes_max),
            bytes_max,
            records_max: request.max_records.into(),
            batch_size: request.batch_size.into(),
            is_strict_limit: request.share_acquire_mode == RECORD_LIMIT_MODE,
            only,
            reading: Vec::new(),
            found: Vec::new(),
        };
        let closes = epoch == CLOSES;
        Ok(PendingRequest {
            session,
            conn,
            closes,
            acks: results,
            fetch: Some(fetch),
        })
    }

    fn accept_share_acknowledge(
        &mut self,
        cx: &Context<'_>,
        requester: &Requester,
        request: &ShareAcknowledgeRequest,
    ) -> Result<PendingRequest, Refusal> {
        let session =
            self.share_session(cx, request.group_id.as_ref(), request.member_id.as_ref())?;
        let epoch = request.share_session_epoch;
        self.sessions
            .acknowledge(&session, epoch)
            .map_err(|error| (error, String::new()))?;
        let acks = self.acknowledge_all(
            cx,
            requester,
            &session,
            acks!(request.topics),
            request.is_renew_ack,
        );
        let conn = requester.conn;
        let closes = epoch == CLOSES;
        Ok(PendingRequest {
            session,
            conn,
            closes,
            acks,
            fetch: None,
        })
    }

    /// Answers a member's request, and closes its session if it asked for that.
    pub(super) fn answer_member(&mut self, cx: &mut Context<'_>, token: ReplyToken) {
        let Some(waiting) = self.waiting.remove(&token) else {
            return;
        };
        for (log, _) in &waiting.acks {
            self.schedule.unwatch(&waiting.session.0, *log, token);
        }

        let mut candidates = Vec::new();
        if let Some(session) = self.sessions.get_mut(&waiting.session) {
            session.waiting.retain(|other| *other != token);
            if waiting
                .fetch
                .as_ref()
                .is_some_and(|fetch| fetch.first.is_some())
            {
                candidates.extend(&session.candidates);
            }
        }

        let lock_ms = cx
            .share_config(&waiting.session.0)
            .lock_duration
            .as_millis() as i32;
        let response: Response = match waiting.fetch {
            Some(fetch) => cx
                .fetched(fetch, &candidates, &waiting.acks, lock_ms)
                .into(),
            None => cx.acknowledged(&waiting.acks, lock_ms).into(),
        };
        cx.turn.fx.reply(token, response);

        if waiting.closes {
            self.gone
                .extend(self.sessions.close(&mut self.schedule, &waiting.session));
        }
    }
}

impl Context<'_> {
    fn fetched(
        &self,
        fetch: Fetch,
        candidates: &[LogId],
        acks: &[(LogId, AckResult)],
        lock_ms: i32,
    ) -> ShareFetchResponse {
        let mut partitions: SortedMap<LogId, PartitionData> = SortedMap::new();
        let empty = |log: &LogId| PartitionData::default().with_partition_index(log.partition.0);
        let mut leaders = Vec::new();
        for log in candidates {
            if let Some(error) = self.share_error(*log) {
                let (id, epoch) = self.leader_of(*log);
                leaders.push(id);
                let leader = fetched::LeaderIdAndEpoch::default()
                    .with_leader_id(id.0)
                    .with_leader_epoch(epoch);
                let data = empty(log)
                    .with_error_code(error.code())
                    .with_current_leader(leader);
                partitions.insert(*log, data);
            }
        }

        for found in fetch.found {
            let acquired = found.acquired.iter().map(|range| {
                AcquiredRecords::default()
                    .with_first_offset(range.first)
                    .with_last_offset(range.last)
                    .with_delivery_count(range.deliveries)
            });
            let data = empty(&found.log)
                .with_records(found.records)
                .with_acquired_records(acquired.collect());
            partitions.insert(found.log, data);
        }

        for (log, result) in acks {
            let data = partitions.entry(*log).or_insert_with(|| empty(log));
            if let AckResult::Failed(error, message) = result {
                data.acknowledge_error_code = error.code();
                data.acknowledge_error_message = message_if_any(message);
            }
        }

        let mut topics: Vec<ShareFetchableTopicResponse> = Vec::new();
        for (log, data) in partitions {
            match topics
                .last_mut()
                .filter(|topic| topic.topic_id == log.topic_id.0)
            {
                Some(topic) => topic.partitions.push(data),
                None => topics.push(
                    ShareFetchableTopicResponse::default()
                        .with_topic_id(log.topic_id.0)
                        .with_partitions(vec![data]),
                ),
            }
        }

        let nodes = self
            .endpoints(&leaders)
            .into_iter()
            .map(|(id, host, port)| {
                fetched::NodeEndpoint::default()
                    .with_node_id(id)
                    .with_host(host)
                    .with_port(port)
            });
        ShareFetchResponse::default()
            .with_acquisition_lock_timeout_ms(lock_ms)
            .with_responses(topics)
            .with_node_endpoints(nodes.collect())
    }

    fn acknowledged(&self, acks: &[(LogId, AckResult)], lock_ms: i32) -> ShareAcknowledgeResponse {
        let mut topics: Vec<ShareAcknowledgeTopicResponse> = Vec::new();
        let mut leaders = Vec::new();
        for (log, result) in acks {
            let mut data =
                acknowledged::PartitionData::default().with_partition_index(log.partition.0);
            if let AckResult::Failed(error, message) = result {
                data.error_code = error.code();
                data.error_message = message_if_any(message);
                if *error == ErrorCode::NotLeaderOrFollower {
                    let (id, epoch) = self.leader_of(*log);
                    leaders.push(id);
                    data.current_leader = acknowledged::LeaderIdAndEpoch::default()
                        .with_leader_id(id.0)
                        .with_leader_epoch(epoch);
                }
            }
            match topics
                .iter_mut()
                .find(|topic| topic.topic_id == log.topic_id.0)
            {
                Some(topic) => topic.partitions.push(data),
                None => topics.push(
                    ShareAcknowledgeTopicResponse::default()
                        .with_topic_id(log.topic_id.0)
                        .with_partitions(vec![data]),
                ),
            }
        }

        let nodes = self
            .endpoints(&leaders)
            .into_iter()
            .map(|(id, host, port)| {
                acknowledged::NodeEndpoint::default()
                    .with_node_id(id)
                    .with_host(host)
                    .with_port(port)
            });
        ShareAcknowledgeResponse::default()
            .with_acquisition_lock_timeout_ms(lock_ms)
            .with_responses(topics)
            .with_node_endpoints(nodes.collect())
    }

    /// The error if this broker can't share the partition.
    fn share_error(&self, log: LogId) -> Option<ErrorCode> {
        match self
            .image
            .topic(log.topic_id)
            .map(|topic| topic.partitions.contains_key(&log.partition))
        {
            None => Some(ErrorCode::UnknownTopicId),
            Some(false) => Some(ErrorCode::UnknownTopicOrPartition),
            Some(true) if self.replicas.led(log).is_none() => Some(ErrorCode::NotLeaderOrFollower),
            Some(true) => None,
        }
    }

    fn leader_of(&self, log: LogId) -> (BrokerId, i32) {
        let topic = self.image.topic(log.topic_id);
        let state = topic.and_then(|topic| topic.partitions.get(&log.partition));
        let leader = state.and_then(|state| state.leader).unwrap_or(BrokerId(-1));
        (leader, state.map_or(-1, |state| state.leader_epoch.0))
    }

    fn endpoints(&self, leaders: &[BrokerId]) -> Vec<(messages::BrokerId, StrBytes, i32)> {
        let named = self.image.brokers().filter(|(id, _)| leaders.contains(id));
        let endpoint = |(id, broker): (BrokerId, &tabmq_controller::BrokerRegistration)| {
            (
                messages::BrokerId(id.0),
                StrBytes::from_string(broker.host.clone()),
                i32::from(broker.port),
            )
        };
        named.map(endpoint).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn acknowledgements_are_in_order_and_have_one_type_or_one_for_each_offset() {
        let valid = |batches: &[(i64, i64, &[i8])], renews| {
            let ack = |(first, last, types): &(i64, i64, &[i8])| Ack {
                first: *first,
                last: *last,
                types: types.to_vec(),
                is_uncounted: false,
            };
            is_valid(
                &batches.iter().map(ack).collect::<Vec<_>>(),
                RENEW_VERSION,
                renews,
            )
        };
        assert!(valid(&[(0, 9, &[1]), (10, 11, &[1, 3])], false));
        assert!(valid(&[(0, 0, &[RENEW])], true));
        for wrong in [
            &[(0, 0, &[RENEW][..])][..],
            &[(1, 0, &[1])],
            &[(5, 6, &[1]), (0, 1, &[1])],
            &[(0, 1, &[])],
            &[(0, 2, &[1, 1])],
            &[(0, 0, &[9])],
            &[(i64::MIN, i64::MAX, &[1, 1])],
        ] {
            assert!(!valid(wrong, false), "{wrong:?}");
        }
    }
}
