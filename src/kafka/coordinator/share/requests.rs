//! InitializeShareGroupState 0, ReadShareGroupState 0, WriteShareGroupState 0-1,
//! DeleteShareGroupState 0 and ReadShareGroupStateSummary 0-1. As in Kafka, a partition's leader
//! reads or writes the state of one partition. The other requests may name several partitions, if
//! one partition of the share state topic holds all their states.

use tabmq_base::sorted::SortedSet;
use tabmq_base::types::{LogId, PartitionIndex, TopicId};
use tabmq_effects::{Call, ReplyToken};
use tabmq_protocol::error::code_of;
use tabmq_protocol::messages::read_share_group_state_response::{
    PartitionResult, ReadStateResult, StateBatch,
};
use tabmq_protocol::messages::{
    DeleteShareGroupStateRequest, DeleteShareGroupStateResponse, InitializeShareGroupStateRequest,
    InitializeShareGroupStateResponse, ReadShareGroupStateRequest, ReadShareGroupStateResponse,
    ReadShareGroupStateSummaryRequest, ReadShareGroupStateSummaryResponse,
    WriteShareGroupStateRequest, WriteShareGroupStateResponse,
    delete_share_group_state_response as deleted,
    initialize_share_group_state_response as initialized,
    read_share_group_state_summary_response as summary,
    write_share_group_state_response as written,
};
use tabmq_protocol::{ErrorCode, Refuse, Response, Serve, ShareRequest};

use super::{ShardTurn, ShareCoordinator, ShareKey, ShareState};

fn key(group: &str, topic: uuid::Uuid, partition: i32) -> ShareKey {
    let log = LogId {
        topic_id: TopicId(topic),
        partition: PartitionIndex(partition),
    };
    ShareKey {
        group: group.to_owned(),
        log,
    }
}

/// Answers when the writes of this turn are committed.
fn reply_when_committed<R: Refuse + Clone + 'static>(
    turn: &mut ShardTurn<'_>,
    token: ReplyToken,
    request: R,
    response: R::Answer,
) where
    R::Answer: Into<Response> + Clone + 'static,
{
    turn.then(move |_, turn, written| match written {
        Ok(()) => turn.reply(token, response),
        Err(_) => turn.reply(token, request.refuse(0, ErrorCode::NotCoordinator, "")),
    });
}

/// The partitions that a request names.
macro_rules! keys {
    ($request:expr) => {
        $request
            .topics
            .iter()
            .flat_map(|topic| {
                let asked = topic.partitions.iter();
                asked.map(|asked| key(&$request.group_id, topic.topic_id, asked.partition))
            })
            .collect::<SortedSet<ShareKey>>()
    };
}

impl ShareCoordinator {
    /// Serves a request, or refuses it if one of its partitions does not exist.
    pub fn handle(
        &mut self,
        request: ShareRequest,
        call: Call<'_>,
        exists: &dyn Fn(LogId) -> bool,
    ) {
        // A negative index passes here, because `partition_of` refuses it with its own error.
        let is_unknown = |topic, index| {
            index >= 0
                && !exists(LogId {
                    topic_id: TopicId(topic),
                    partition: PartitionIndex(index),
                })
        };
        macro_rules! refuse_unknown {
            ($request:expr, $error:ident) => {
                for topic in &$request.topics {
                    if topic
                        .partitions
                        .iter()
                        .any(|asked| is_unknown(topic.topic_id, asked.partition))
                    {
                        return call.reply($request.refuse(0, ErrorCode::$error, ""));
                    }
                }
            };
        }

        match &request {
            ShareRequest::ReadShareGroupState(asked) => refuse_unknown!(asked, InvalidRequest),
            ShareRequest::WriteShareGroupState(asked) => refuse_unknown!(asked, InvalidRequest),
            ShareRequest::InitializeShareGroupState(asked) => {
                refuse_unknown!(asked, UnknownTopicOrPartition)
            }
            ShareRequest::DeleteShareGroupState(asked) => {
                refuse_unknown!(asked, UnknownTopicOrPartition)
            }
            ShareRequest::ReadShareGroupStateSummary(asked) => {
                refuse_unknown!(asked, UnknownTopicOrPartition)
            }
        }
        request.serve_by(self, call);
    }

    /// The partition of the share state topic that holds the states of all `keys`. Fails if they
    /// are not all in the same one.
    fn partition_of_all(&self, keys: &SortedSet<ShareKey>) -> Result<PartitionIndex, ErrorCode> {
        let mut all = keys.iter().map(|key| self.partition_of(key));
        let first = all.next().unwrap_or(Err(ErrorCode::InvalidRequest))?;
        if all.all(|other| other == Ok(first)) {
            Ok(first)
        } else {
            Err(ErrorCode::InvalidRequest)
        }
    }
}

impl Serve<ReadShareGroupStateRequest, Call<'_>, ()> for ShareCoordinator {
    fn serve(&mut self, request: ReadShareGroupStateRequest, call: Call<'_>) {
        let one = request
            .topics
            .first()
            .and_then(|topic| Some((topic.topic_id, topic.partitions.first()?)));
        let Some((topic_id, asked)) = one else {
            return call.reply(ReadShareGroupStateResponse::default());
        };
        let key = key(&request.group_id, topic_id, asked.partition);

        let epoch = asked.leader_epoch;
        let index = asked.partition;
        let partition = match self.partition_of(&key) {
            Ok(partition) => partition,
            Err(error) => return call.reply(request.refuse(0, error, "")),
        };
        let Call {
            mut turn, token, ..
        } = call;
        self.on_shard(&mut turn, partition, |shard, turn| {
            match shard.read(turn, &key, epoch) {
                Err(error) => turn.reply(token, request.refuse(0, error, "")),
                Ok(state) => {
                    let batches = state.batches.iter().map(|batch| {
                        StateBatch::default()
                            .with_first_offset(batch.first)
                            .with_last_offset(batch.last)
                            .with_delivery_state(batch.state)
                            .with_delivery_count(batch.deliveries)
                    });
                    let result = PartitionResult::default()
                        .with_partition(index)
                        .with_state_epoch(state.epoch)
                        .with_start_offset(state.start)
                        .with_state_batches(batches.collect());
                    let topic = ReadStateResult::default()
                        .with_topic_id(topic_id)
                        .with_partitions(vec![result]);
                    let response = ReadShareGroupStateResponse::default().with_results(vec![topic]);
                    reply_when_committed(turn, token, request, response);
                }
            }
        });
    }
}

impl Serve<WriteShareGroupStateRequest, Call<'_>, ()> for ShareCoordinator {
    fn serve(&mut self, request: WriteShareGroupStateRequest, call: Call<'_>) {
        let one = request
            .topics
            .first()
            .and_then(|topic| Some((topic.topic_id, topic.partitions.first()?)));
        let Some((topic_id, asked)) = one else {
            return call.reply(WriteShareGroupStateResponse::default());
        };

        let result = written::PartitionResult::default().with_partition(asked.partition);
        let topic = written::WriteStateResult::default()
            .with_topic_id(topic_id)
            .with_partitions(vec![result]);
        let done = WriteShareGroupStateResponse::default().with_results(vec![topic]);
        let key = key(&request.group_id, topic_id, asked.partition);

        let batches = asked.state_batches.iter().map(|batch| super::StateBatch {
            first: batch.first_offset,
            last: batch.last_offset,
            state: batch.delivery_state,
            deliveries: batch.delivery_count,
        });
        let state = ShareState {
            epoch: asked.state_epoch,
            leader_epoch: asked.leader_epoch,
            start: asked.start_offset,
            finished: asked.delivery_complete_count,
            batches: batches.collect(),
        };
        let partition = match self.partition_of(&key) {
            Ok(partition) => partition,
            Err(error) => return call.reply(request.refuse(0, error, "")),
        };
        let Call {
            mut turn, token, ..
        } = call;
        self.on_shard(&mut turn, partition, |shard, turn| {
            match shard.write(turn, &key, state) {
                Err(error) => turn.reply(token, request.refuse(0, error, "")),
                Ok(()) => reply_when_committed(turn, token, request, done),
            }
        });
    }
}

impl Serve<DeleteShareGroupStateRequest, Call<'_>, ()> for ShareCoordinator {
    fn serve(&mut self, request: DeleteShareGroupStateRequest, call: Call<'_>) {
        let topics = request.topics.iter().map(|topic| {
            let partitions = topic.partitions.iter();
            let results = partitions
                .map(|asked| deleted::PartitionResult::default().with_partition(asked.partition));
            deleted::DeleteStateResult::default()
                .with_topic_id(topic.topic_id)
                .with_partitions(results.collect())
        });
        let done = DeleteShareGroupStateResponse::default().with_results(topics.collect());

        let keys = keys!(request);
        let partition = match self.partition_of_all(&keys) {
            Ok(partition) => partition,
            Err(error) => return call.reply(request.refuse(0, error, "")),
        };
        let Call {
            mut turn, token, ..
        } = call;
        self.on_shard(&mut turn, partition, |shard, turn| {
            shard.delete(turn, |key| keys.contains(key));
            reply_when_committed(turn, token, request, done);
        });
    }
}

impl Serve<InitializeShareGroupStateRequest, Call<'_>, ()> for ShareCoordinator {
    fn serve(&mut self, request: InitializeShareGroupStateRequest, call: Call<'_>) {
        let partition = match self.partition_of_all(&keys!(request)) {
            Ok(partition) => partition,
            Err(error) => return call.reply(request.refuse(0, error, "")),
        };
        let Call {
            mut turn, token, ..
        } = call;
        self.on_shard(&mut turn, partition, |shard, turn| {
            let mut results = Vec::new();
            for topic in &request.topics {
                let partitions = topic.partitions.iter().map(|asked| {
                    let key = key(&request.group_id, topic.topic_id, asked.partition);
                    let result =
                        shard.initialize(turn, &key, asked.state_epoch, asked.start_offset);
                    initialized::PartitionResult::default()
                        .with_partition(asked.partition)
                        .with_error_code(code_of(result.err()))
                });
                let result =
                    initialized::InitializeStateResult::default().with_topic_id(topic.topic_id);
                results.push(result.with_partitions(partitions.collect()));
            }
            let done = InitializeShareGroupStateResponse::default().with_results(results);
            reply_when_committed(turn, token, request, done);
        });
    }
}

impl Serve<ReadShareGroupStateSummaryRequest, Call<'_>, ()> for ShareCoordinator {
    fn serve(&mut self, request: ReadShareGroupStateSummaryRequest, call: Call<'_>) {
        let partition = match self.partition_of_all(&keys!(request)) {
            Ok(partition) => partition,
            Err(error) => return call.reply(request.refuse(0, error, "")),
        };
        let Call {
            mut turn, token, ..
        } = call;
        self.on_shard(&mut turn, partition, |shard, turn| {
            let topics = request.topics.iter().map(|topic| {
                let partitions = topic.partitions.iter().map(|asked| {
                    let state =
                        shard
                            .states
                            .get(&key(&request.group_id, topic.topic_id, asked.partition));
                    let result =
                        summary::PartitionResult::default().with_partition(asked.partition);
                    match state {
                        None => result.with_start_offset(-1),
                        Some(state) => result
                            .with_state_epoch(state.epoch)
                            .with_leader_epoch(state.leader_epoch)
                            .with_start_offset(state.start)
                            .with_delivery_complete_count(state.finished),
                    }
                });
                summary::ReadStateSummaryResult::default()
                    .with_topic_id(topic.topic_id)
                    .with_partitions(partitions.collect())
            });
            let found =
                ReadShareGroupStateSummaryResponse::default().with_results(topics.collect());
            turn.reply(token, found);
        });
    }
}
