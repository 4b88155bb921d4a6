//! The replicas of one broker (Kafka's `ReplicaManager`): passes requests, responses and completed
//! storage operations to the part that they concern.
//!
//! Each entry point notes the partitions that it changes (`Replicas::touched`), and ends with
//! `finish`, which raises high watermarks, wakes waiting requests, and sends fetches and ISR
//! changes.

use bytes::Bytes;

use tabmq_base::config::BrokerConfig;
use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::rng::Rng;
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Instant, earliest};
use tabmq_base::types::{
    BrokerEpoch, BrokerId, LeaderEpoch, LogId, Offset, ProducerEpoch, ProducerId, TopicPartition,
};
use tabmq_effects::{Call, PeerResult, RequestId, Turn};
use tabmq_log::io::{IoId, IoResult};
use tabmq_log::{Opened, PartitionLog};
use tabmq_protocol::compression::Meter;
use tabmq_protocol::messages::{
    AlterReplicaLogDirsRequest, DeleteRecordsRequest, DescribeLogDirsRequest,
    DescribeProducersRequest, FetchRequest, ListOffsetsRequest, OffsetForLeaderEpochRequest,
    ProduceRequest, WriteTxnMarkersRequest,
};
use tabmq_protocol::{ErrorCode, Serve};

use super::follower::follow::Followers;
use super::follower::repair::Repairs;
use super::maintenance::checkpoint::{Checkpoint, HIGH_WATERMARK_CHECKPOINT_KEY};
use super::maintenance::reclaim;
use super::maintenance::retention::{self, Deletions};
use super::maintenance::storage::{self, StoredLogs};
use super::maintenance::tails::Tails;
use super::maintenance::trimming::{self, LedLog, Trim};
use super::maintenance::{compaction, damage, flushing, isr_checks, loss};
use super::reads::describe::{self, Space};
use super::reads::fetch::Fetches;
use super::reads::fetch_entry::ReadRights;
use super::reads::list_offsets::{self, Lookups};
use super::reads::local::LocalReads;
use super::state::partition::AffectedRequests;
use super::state::replicas::{IoPurpose, PeriodicTask, Replicas};
use super::state::spec::{
    LiveBroker, LocalRead, LocalReadId, MarkerWritten, PartitionSpec, RoleChange,
};
use super::state::status::{ReplicaFingerprint, ReplicaStatus};
use super::writes::intake::{self, ProduceValidation};
use super::writes::markers::{self, Markers};
use super::writes::pacing::Pacing;
use super::writes::produce::{self, Produces};
use super::writes::transactions::{self, Unverified, Verified};

/// The replicas of one broker, with the requests that wait for them.
#[derive(Debug, Clone)]
pub struct ReplicaManager {
    pub(super) replicas: Replicas,
    stored: StoredLogs,
    tails: Tails,
    checkpoint: Checkpoint,
    followers: Followers,
    repairs: Repairs,
    produces: Produces,
    pacing: Pacing,
    markers: Markers,
    pub(super) fetches: Fetches,
    deletions: Deletions,
    lookups: Lookups,
    local_reads: LocalReads,
    /// High watermarks of partitions led here that moved since `take_progress`.
    progress: SortedMap<LogId, Offset>,
    /// The partitions that turns have touched since `take_changed_logs`.
    touched_logs: Vec<LogId>,
    /// The size of the storage, if the host knows it.
    space: Option<Space>,
    /// True from a start without the earlier storage until the replicas of that time are open.
    has_lost_storage: bool,
}

impl ReplicaManager {
    /// Opens the logs found in storage. Each waits until the metadata log assigns its partition to
    /// this broker. The caller must have removed the metadata log itself from `recovered`.
    pub fn new(config: &BrokerConfig, recovered: Opened, rng: Rng, turn: &mut Turn<'_>) -> Self {
        let session_slots = config.fetch_session_cache_slots().max(0) as usize;
        let mut manager = Self {
            replicas: Replicas::new(config),
            stored: StoredLogs::default(),
            tails: Tails::default(),
            checkpoint: Checkpoint::new(recovered.meta.get(HIGH_WATERMARK_CHECKPOINT_KEY)),
            followers: Followers::default(),
            repairs: Repairs::new(&recovered.meta),
            produces: Produces::default(),
            pacing: Pacing::new(),
            markers: Markers::default(),
            fetches: Fetches::new(session_slots, rng),
            deletions: Deletions::default(),
            lookups: Lookups::default(),
            local_reads: LocalReads::default(),
            progress: SortedMap::new(),
            touched_logs: Vec::new(),
            space: None,
            has_lost_storage: false,
        };

        let replicas = &mut manager.replicas;
        for (id, mut found) in recovered.logs {
            found.note_stored(manager.checkpoint.high_watermark(id));
            manager.stored.recover(replicas, turn, id, found);
        }

        replicas.periodic_tasks.set(
            PeriodicTask::CheckIsrs,
            turn.now + replicas.isr_check_interval(),
        );
        replicas.periodic_tasks.set(
            PeriodicTask::Retention,
            turn.now + config.log_retention_check_interval(),
        );
        replicas
            .periodic_tasks
            .set(PeriodicTask::Clean, turn.now + config.log_cleaner_backoff());
        manager
    }

    /// True if opening has found no sign of lost records. Call it right after `new`.
    /// `has_metadata`: whether the storage had a metadata log.
    pub fn check_storage(&mut self, has_metadata: bool) -> bool {
        self.has_lost_storage =
            self.replicas.config.has_run && !has_metadata && self.stored.strays().is_empty();
        has_metadata && self.stored.are_intact(self.checkpoint.iter())
    }

    // --- metadata, configs and state from the broker ---

    /// The host has measured the storage.
    pub fn set_space(&mut self, space: Space) {
        self.space = Some(space);
    }

    /// The storage begins or ceases to refuse clients' records.
    pub fn set_storage_full(&mut self, full: bool) {
        self.replicas.storage_full = full;
        self.replicas.ios.journal_claims_reserve = full;
        if !full {
            self.replicas.tail_bytes = 0;
        }
    }

    /// Sets the message with which records are refused while the storage is full.
    pub fn set_storage_full_message(&mut self, message: String) {
        self.replicas.storage_full_message = message;
    }

    /// This broker's configs changed.
    pub fn set_config(&mut self, config: &BrokerConfig) {
        self.replicas.config = config.clone();
    }

    /// Applies changed partitions of the whole cluster. (Requests for partitions that are not
    /// replicated here are answered with NOT_LEADER_OR_FOLLOWER.) `removed`: the logs of deleted
    /// partitions. `broker_epoch`: this broker's epoch; `None` leaves it unchanged.
    pub fn apply(
        &mut self,
        turn: &mut Turn<'_>,
        changed: Vec<PartitionSpec>,
        removed: Vec<LogId>,
        broker_epoch: Option<BrokerEpoch>,
    ) {
        if broker_epoch.is_some() {
            self.replicas.broker_epoch = broker_epoch;
        }

        for log in removed {
            self.replicas.directory.forget(log);
            self.remove(turn, log);
        }
        for spec in changed {
            self.replicas.directory.learn(&spec);
            if spec.replicas.contains(&self.replicas.node_id) {
                self.assign(turn, &spec);
            } else {
                self.remove(turn, spec.log_id());
            }
        }
        self.finish(turn);
    }

    /// Creates a replica here, or changes its state.
    fn assign(&mut self, turn: &mut Turn<'_>, spec: &PartitionSpec) {
        let id = spec.log_id();
        if !self.replicas.partitions.contains_key(&id) {
            if self.stored.is_stray(id) {
                compaction::reopened(&mut self.replicas, turn.now);
            }
            let mut partition = self
                .stored
                .open(turn, spec, self.checkpoint.high_watermark(id));
            partition.damage.has_lost_end |= self.has_lost_storage;
            if self.has_lost_storage {
                damage::storage_was_lost(spec, turn);
                loss::Missing::All.report(turn, id, &spec.tp, spec.replicas.len());
            }
            self.replicas.partitions.insert(id, partition);
        }

        let transition = self.replicas.assign(turn, spec);
        flushing::schedule(&mut self.replicas, turn.now, id);
        let Some(transition) = transition else {
            return;
        };
        if transition.changed {
            self.followers.follow(id, transition.follows);
        }
        self.repairs
            .update(&mut self.replicas, turn, id, transition.changed);
        isr_checks::maybe_expand_by_any(&mut self.replicas, turn.now, id);
    }

    /// Deletes a replica and its log.
    fn remove(&mut self, turn: &mut Turn<'_>, id: LogId) {
        let stray = self.stored.delete_stray(&mut self.replicas, turn, id);
        self.repairs.release(&mut self.replicas, turn, id);
        let partition = self.replicas.remove(id);
        if stray || partition.is_some() {
            self.checkpoint.forget(id);
        }
        if let Some(partition) = partition {
            self.followers.follow(id, None);
            self.progress.remove(&id);
            self.tails.forget(id);
            storage::delete(&mut self.replicas, turn, partition.log);
        }
    }

    /// Deletes the logs in storage that belong to no partition: their topics were deleted while
    /// this broker was down. Call it once, when the metadata log has been replayed up to this
    /// broker's registration.
    pub fn remove_strays(&mut self, turn: &mut Turn<'_>) {
        self.has_lost_storage = false;
        for log in self.stored.strays() {
            self.remove(turn, log);
        }
    }

    /// Sets the controller that decides on ISR changes.
    pub fn set_controller(&mut self, turn: &mut Turn<'_>, controller: Option<BrokerId>) {
        if self.replicas.isr_changes.set_controller(controller) {
            self.finish(turn);
        }
    }

    /// Sets the live brokers: registered, unfenced and not shutting down. They may join ISRs, and
    /// clients get their addresses.
    pub fn set_live_brokers(&mut self, turn: &mut Turn<'_>, brokers: Vec<LiveBroker>) {
        self.replicas.directory.set_live(brokers);
        self.followers.retry_now();
        for log in self.replicas.led() {
            self.replicas.touched.insert(log);
            isr_checks::maybe_expand_by_any(&mut self.replicas, turn.now, log);
        }
        self.finish(turn);
    }

    /// Until `resume` this broker appends nothing as leader, serves no consumer and acknowledges
    /// nothing. It was frozen, and other brokers may have become leaders.
    pub fn suspend(&mut self) {
        self.replicas.suspended = !mutated(Mutation::PausedLeaderActs);
    }

    /// True between `suspend` and `resume`.
    pub fn is_suspended(&self) -> bool {
        self.replicas.suspended
    }

    /// Ends `suspend`: the replayed metadata is current, so this broker may lead, serve and
    /// acknowledge.
    pub fn resume(&mut self, turn: &mut Turn<'_>) {
        self.replicas.suspended = false;
        self.replicas.touched.extend(self.produces.logs());
        self.replicas.touched.extend(self.markers.logs());
        self.finish(turn);
    }

    /// Treats each follower with a parked fetch as having fetched `now`, and lets these fetches
    /// wait until `at`.
    pub fn renew_followers(&mut self, now: Instant, at: Instant) {
        self.fetches.renew_followers(&mut self.replicas, now, at);
    }

    /// Writes the high watermark checkpoint before this broker stops.
    pub fn shut_down(&mut self, turn: &mut Turn<'_>) {
        self.checkpoint.write(&mut self.replicas, turn);
    }

    // --- responses of peers, storage and time ---

    /// Takes a leader's response to a fetch of this broker (`PeerRequester::Followers`).
    pub fn leader_answered(
        &mut self,
        turn: &mut Turn<'_>,
        id: RequestId,
        from: BrokerId,
        result: PeerResult,
    ) {
        self.repairs.answered(&mut self.replicas, turn, id, &result);
        self.followers
            .answered(&mut self.replicas, turn, (id, from), result);
        self.finish(turn);
    }

    /// Takes the controller's decisions on ISR changes (`PeerRequester::Leaders`).
    pub fn controller_answered(&mut self, turn: &mut Turn<'_>, id: RequestId, result: &PeerResult) {
        isr_checks::answered(&mut self.replicas, turn, id, result);
        self.finish(turn);
    }

    /// Takes the result of a storage operation.
    pub fn handle_io(&mut self, turn: &mut Turn<'_>, io: IoId, result: IoResult) {
        self.pacing.completed(io, result);
        self.take_results(turn);
    }

    /// Takes the results of one transaction. Followers then report all their partitions in one
    /// fetch.
    pub fn handle_ios(&mut self, turn: &mut Turn<'_>, results: Vec<(IoId, IoResult)>) {
        self.tails.completed = results.len();
        for (io, result) in results {
            self.pacing.completed(io, result);
        }
        self.take_results(turn);
    }

    /// Continues heavy work. Call it for each `Input::Tick`, and for no other input.
    pub fn step(&mut self, turn: &mut Turn<'_>) {
        self.pacing.renew();
        self.take_results(turn);
        while let Some(validated) = self.pacing.next_produce(&self.replicas, turn) {
            self.produces.serve(&mut self.replicas, turn, validated);
            self.finish(turn);
        }
    }

    /// Handles the results of storage operations, as far as this step's budget allows.
    fn take_results(&mut self, turn: &mut Turn<'_>) {
        // A series of successful writes needs only one call of `finish`, at its end.
        let mut is_unfinished = false;
        while let Some((io, result)) = self.pacing.next_result(turn.now) {
            let meter = Meter::start();
            let purpose = self.replicas.ios.ended(io);
            // A log's own reads count against the budget, because they follow each other without
            // waiting for a client.
            let bytes = match (purpose, &result) {
                (Some(IoPurpose::Log { .. } | IoPurpose::Lookup(_)), IoResult::Read(chunks)) => {
                    chunks.iter().map(|chunk| chunk.bytes.len()).sum()
                }
                _ => 0,
            };

            let is_written = matches!(
                (purpose, &result),
                (Some(IoPurpose::Log { .. }), IoResult::Done)
            );
            if std::mem::replace(&mut is_unfinished, is_written) && !is_written {
                self.finish(turn);
            }
            self.take_result(turn, purpose, result);
            if !is_written {
                self.finish(turn);
            }
            self.pacing
                .spend_on_result(meter.work().saturating_add(bytes));
        }
        if is_unfinished {
            self.finish(turn);
        }
    }

    /// Passes a result to the part that submitted the operation.
    fn take_result(&mut self, turn: &mut Turn<'_>, purpose: Option<IoPurpose>, result: IoResult) {
        let replicas = &mut self.replicas;
        match purpose {
            None => {}
            Some(IoPurpose::Log { log, incarnation }) => {
                let hosted = self
                    .stored
                    .log_io_ended(replicas, turn, (log, incarnation), &result);
                if hosted {
                    self.tails.written(replicas, turn.now, log);
                    compaction::progressed(replicas, turn, log);
                    self.followers.schedule_send();
                }
            }
            Some(IoPurpose::Deletion(log)) => {
                self.stored.deletion_ended(replicas, turn, log, &result)
            }
            Some(IoPurpose::Fetch { number, entry }) => {
                self.fetches
                    .storage_read(replicas, turn, (number, entry), result);
            }
            Some(IoPurpose::ReadAhead(id)) => {
                self.fetches.read_ahead_ended(replicas, turn, id, result)
            }
            Some(IoPurpose::Lookup(id)) => self.lookups.storage_read(replicas, turn, id, result),
            Some(IoPurpose::Local(id)) => self.local_reads.storage_read(replicas, turn, id, result),
            Some(IoPurpose::Repair(id)) => self.repairs.io_ended(replicas, turn.now, id, result),
            Some(IoPurpose::Checkpoint) => self.checkpoint.write_ended(&result),
        }
    }

    /// Runs the periodic tasks that are due, and answers the requests whose timeout is over.
    pub fn tick(&mut self, turn: &mut Turn<'_>) {
        if self.next_deadline().is_none_or(|at| at > turn.now) {
            return;
        }

        self.followers.tick(turn.now);
        let replicas = &mut self.replicas;
        while let Some(at) = replicas.periodic_tasks.next()
            && let Some(task) = replicas.periodic_tasks.pop_due(turn.now)
        {
            match task {
                PeriodicTask::CheckIsrs => isr_checks::check(replicas, turn.now, at),
                PeriodicTask::Checkpoint => self.checkpoint.write(replicas, turn),
                PeriodicTask::RetryStorage => self.stored.retry(replicas, turn),
                PeriodicTask::Retention => retention::retain(replicas, turn),
                PeriodicTask::Reclaim => reclaim::check(replicas, turn),
                PeriodicTask::Clean => compaction::clean_dirtiest(replicas, turn),
                PeriodicTask::Flush(log) => flushing::flush(replicas, turn, log),
            }
        }
        self.finish(turn);

        self.produces.expire(&self.replicas, turn);
        self.markers.expire(&self.replicas, turn);
        self.fetches.expire(&mut self.replicas, turn);
        self.deletions.expire(turn);
    }

    /// When `tick` has something to do.
    pub fn next_deadline(&self) -> Option<Instant> {
        [
            self.replicas.periodic_tasks.next(),
            self.replicas.isr_changes.next_deadline(),
            self.followers.next_deadline(),
            self.repairs.next_deadline(),
            self.produces.next_deadline(),
            self.pacing.next_deadline(),
            self.markers.next_deadline(),
            self.fetches.next_deadline(),
            self.deletions.next_deadline(),
        ]
        .into_iter()
        .fold(None, earliest)
    }

    // --- requests ---

    /// Serves a Produce. `verified`: the transaction coordinator's answers for the partitions of
    /// `to_verify`.
    pub fn produce(&mut self, mut call: Call<'_>, request: ProduceRequest, verified: &Verified) {
        let validation = ProduceValidation::new(&self.replicas, &call, request, verified.clone());
        if let Some(validated) = self.pacing.admit(&self.replicas, &call.turn, validation) {
            self.produces
                .serve(&mut self.replicas, &mut call.turn, validated);
            self.finish(&mut call.turn);
        }
    }

    /// The partitions of a Produce that the transaction coordinator must verify first.
    pub fn to_verify(&self, version: i16, request: &ProduceRequest) -> Vec<Unverified> {
        transactions::to_verify(&self.replicas, intake::by_id(version), request)
    }

    /// The partition, if the transaction coordinator must verify it before the producer's records
    /// are appended.
    pub fn unverified(
        &self,
        tp: &TopicPartition,
        producer: (ProducerId, ProducerEpoch),
    ) -> Option<Unverified> {
        transactions::unverified(self.replicas.named(tp)?, producer)
    }

    /// Checks that a coordinator may write records of a transaction to a partition led here.
    /// `verified`: the end of the log when the partition was verified.
    pub fn check_transaction(
        &self,
        tp: &TopicPartition,
        (id, epoch): (ProducerId, ProducerEpoch),
        verified: Option<Offset>,
    ) -> Result<(), ErrorCode> {
        let partition = self
            .replicas
            .named(tp)
            .ok_or(ErrorCode::NotLeaderOrFollower)?;
        transactions::check(partition, id, epoch, verified.map(Ok).as_ref())
    }

    /// Serves a Fetch. `from_client`: false for a request of a broker, which may be a follower.
    pub fn fetch(
        &mut self,
        mut call: Call<'_>,
        request: FetchRequest,
        from_client: bool,
        rights: Option<ReadRights<'_>>,
    ) {
        let bytes_max = request.max_bytes;
        let Some(fetch) =
            self.fetches
                .accept(&self.replicas, &mut call, request, from_client, rights)
        else {
            return;
        };

        let turn = &mut call.turn;
        // A follower's fetch offset shows what it has stored, which may raise the high watermark.
        if let Some(follower) = fetch.requester.follower {
            self.replicas.reclaim.fetched(follower, bytes_max);
            self.settle(turn);
            fetch.note_progress(&mut self.replicas, turn.now, follower);
            self.settle(turn);
            self.fetches.release(&mut self.replicas, turn, follower);
        }

        self.fetches.serve(&mut self.replicas, turn, fetch);
        self.finish(turn);
    }

    /// Appends a coordinator's records as leader. Returns the end offset (exclusive): the records
    /// are committed when the high watermark reaches it in the same leader epoch. With `acks_all`,
    /// the append is refused below `min.insync.replicas`.
    ///
    /// Followers get the records only with `end_appends`: all appends until then in one response,
    /// and so in one write.
    pub fn append_as_leader(
        &mut self,
        turn: &mut Turn<'_>,
        tp: &TopicPartition,
        records: &Bytes,
        acks_all: bool,
    ) -> Result<Offset, ErrorCode> {
        produce::append_as_leader(&mut self.replicas, turn, tp, records, acks_all)
    }

    /// See `append_as_leader`.
    pub fn end_appends(&mut self, turn: &mut Turn<'_>) {
        self.finish(turn);
    }

    /// Reads a partition that this broker leads, for a coordinator. Reads up to the log end, so
    /// uncommitted records are included. Returns at least one batch if there is one.
    pub fn read_local(
        &mut self,
        turn: &mut Turn<'_>,
        tp: &TopicPartition,
        from: Offset,
        bytes_max: usize,
    ) -> Result<LocalRead, ErrorCode> {
        self.local_reads
            .read(&mut self.replicas, turn, tp, from, bytes_max)
    }

    // --- questions of the broker ---

    /// The coordinators' reads that storage has completed since the last call. Repeat a read after
    /// KAFKA_STORAGE_ERROR.
    pub fn take_local_reads(&mut self) -> Vec<(LocalReadId, Result<Bytes, ErrorCode>)> {
        self.local_reads.take()
    }

    /// Partitions led by this broker whose high watermark moved since the last call.
    pub fn take_progress(&mut self) -> Vec<(TopicPartition, Offset)> {
        let progress = std::mem::take(&mut self.progress);
        let partitions = &self.replicas.partitions;
        progress
            .into_iter()
            .filter_map(|(log, offset)| Some((partitions.get(&log)?.tp.clone(), offset)))
            .collect()
    }

    /// The partitions that are new or removed, or for which `led` gives another result than at the
    /// last call.
    pub fn take_changed_logs(&mut self) -> impl Iterator<Item = LogId> {
        let Replicas {
            touched,
            partitions,
            ..
        } = &mut self.replicas;
        let logs = self.touched_logs.drain(..).chain(touched.iter().copied());
        logs.filter(|log| {
            partitions
                .get_mut(log)
                .is_none_or(|partition| partition.led_changed())
        })
    }

    /// The role changes of internal topics' partitions since the last call, in order.
    pub fn take_role_changes(&mut self) -> Vec<RoleChange> {
        std::mem::take(&mut self.replicas.role_changes)
    }

    /// The transactions' markers appended to internal topics' partitions since the last call, in
    /// order.
    pub fn take_markers(&mut self) -> Vec<MarkerWritten> {
        std::mem::take(&mut self.replicas.markers_written)
    }

    /// True once after a leader found damage or got stuck: other brokers must take over this
    /// broker's leaderships.
    pub fn take_steps_aside(&mut self) -> bool {
        std::mem::take(&mut self.replicas.steps_aside)
    }

    /// Partitions led here with fewer in-sync replicas than `min.insync.replicas`.
    pub fn under_min_isr(&self) -> usize {
        self.replicas.under_min_isr()
    }

    /// A replica on this broker.
    pub fn status(&self, tp: &TopicPartition) -> Option<ReplicaStatus> {
        self.replicas.named(tp).map(ReplicaStatus::of)
    }

    /// The leader epoch, the log start offset and the high watermark of a partition that this
    /// broker leads.
    pub fn led(&self, log: LogId) -> Option<(LeaderEpoch, Offset, Offset)> {
        self.replicas.partitions.get(&log)?.led()
    }

    /// A replica's log.
    pub fn log(&self, tp: &TopicPartition) -> Option<&PartitionLog> {
        self.replicas.named(tp).map(|partition| &partition.log)
    }

    /// A fingerprint of each replica on this broker. It differs from the previous one if the
    /// replica has changed.
    pub fn fingerprints(
        &self,
    ) -> impl Iterator<Item = (LogId, &TopicPartition, ReplicaFingerprint)> {
        let partitions = self.replicas.partitions.values();
        partitions.map(|partition| {
            (
                partition.id,
                &partition.tp,
                ReplicaFingerprint::at(partition),
            )
        })
    }

    /// A partition that a fetch session skips although it has changed. That would be a bug, for
    /// which the simulator looks.
    pub fn overlooked_by_a_session(&self) -> Option<LogId> {
        self.fetches.sessions.overlooked(&self.replicas)
    }

    /// Names of all replicas on this broker.
    pub fn hosted(&self) -> impl Iterator<Item = &TopicPartition> {
        self.replicas
            .partitions
            .values()
            .map(|partition| &partition.tp)
    }

    // --- the end of a turn ---

    /// Does the work that follows from any input: raises high watermarks, answers waiting requests,
    /// and sends the fetches and ISR changes that are due. Every entry point ends with this.
    fn finish(&mut self, turn: &mut Turn<'_>) {
        self.repairs.advance(&mut self.replicas, turn);
        self.settle(turn);
        reclaim::watch(&mut self.replicas, turn.now);
        self.followers.send(&self.replicas, turn);
        isr_checks::send(&mut self.replicas, turn);
        self.checkpoint.plan(&mut self.replicas, turn);
    }

    /// Raises high watermarks, and wakes the requests that wait for the partitions changed in this
    /// turn.
    fn settle(&mut self, turn: &mut Turn<'_>) {
        // The requests that wake up may touch more partitions. Those wait for the next round.
        while !self.replicas.touched.is_empty() {
            for log in std::mem::take(&mut self.replicas.touched) {
                loss::settle_lost_end(&mut self.replicas, turn, log);
                if self
                    .replicas
                    .partitions
                    .get(&log)
                    .is_none_or(|partition| partition.leading().is_none())
                {
                    self.followers.mark_changed(log);
                }

                if let Some((partition, before)) = self.replicas.advance(turn, log) {
                    self.checkpoint
                        .moved(&partition.log, before..partition.high_watermark);
                    if partition.leading().is_some() {
                        self.progress.insert(log, partition.high_watermark);
                    }
                }
                let Replicas {
                    partitions,
                    suspended,
                    ..
                } = &mut self.replicas;
                if let Some(partition) = partitions.get_mut(&log) {
                    loss::report_stale(partition, turn);
                }

                match partitions
                    .get_mut(&log)
                    .map_or(AffectedRequests::All, |partition| {
                        partition.affected_requests(*suspended)
                    }) {
                    AffectedRequests::Nothing => continue,
                    AffectedRequests::Readers => {}
                    AffectedRequests::All => {
                        self.produces.wake(&self.replicas, turn, log);
                        self.markers.wake(&self.replicas, turn, log);
                    }
                }

                self.fetches.wake(&self.replicas, turn.now, log);
                self.deletions.wake(&self.replicas, turn, log);
                self.touched_logs.push(log);
            }
            self.fetches.serve_woken(&mut self.replicas, turn);
        }
    }

    /// Call it when the coordinator has verified a write. True if there was a stale transaction, so
    /// the write must be repeated.
    ///
    /// The coordinator lets a producer write in a new epoch only after all its markers were
    /// committed. If a transaction of an older epoch is still open then, it is *stale*: its marker
    /// is lost, and the next commit would apply to its records.
    pub fn abort_stale(&mut self, turn: &mut Turn<'_>, next: &Unverified) -> bool {
        markers::abort_stale(&mut self.replicas, turn, next)
            .inspect(|()| self.finish(turn))
            .is_some()
    }

    /// `None` unless this broker leads the log.
    pub fn led_log(&self, log: LogId) -> Option<LedLog> {
        trimming::led_log(self.replicas.partitions.get(&log)?)
    }

    /// Removes from `trims` those that are done. Call it with the others after each turn.
    pub fn trim(&mut self, turn: &mut Turn<'_>, trims: &mut Vec<Trim>) {
        let followers = trimming::apply(&mut self.replicas, turn, trims);
        self.settle(turn);

        // A follower needs the high watermark to do the same, and would hear of it only when its
        // fetch times out.
        for follower in followers {
            self.fetches.release(&mut self.replicas, turn, follower);
        }
        self.finish(turn);
    }

    /// Where a consumer reads that asks for `offset`. That is further on if a reset has deleted the
    /// records there.
    pub fn read_offset(&self, log: LogId, offset: Offset) -> Offset {
        self.replicas
            .partitions
            .get(&log)
            .map_or(offset, |partition| partition.read_offset(offset))
    }
}

impl Serve<WriteTxnMarkersRequest, Call<'_>, ()> for ReplicaManager {
    fn serve(&mut self, request: WriteTxnMarkersRequest, mut call: Call<'_>) {
        self.markers.serve(&mut self.replicas, &mut call, &request);
        self.finish(&mut call.turn);
    }
}

impl Serve<DeleteRecordsRequest, Call<'_>, ()> for ReplicaManager {
    fn serve(&mut self, request: DeleteRecordsRequest, mut call: Call<'_>) {
        self.deletions.serve(&mut self.replicas, &mut call, request);
        self.finish(&mut call.turn);
    }
}

impl Serve<ListOffsetsRequest, Call<'_>, ()> for ReplicaManager {
    fn serve(&mut self, request: ListOffsetsRequest, mut call: Call<'_>) {
        self.lookups.serve(&mut self.replicas, &mut call, request);
    }
}

impl Serve<OffsetForLeaderEpochRequest, Call<'_>, ()> for ReplicaManager {
    fn serve(&mut self, request: OffsetForLeaderEpochRequest, call: Call<'_>) {
        call.reply(list_offsets::offsets_for_leader_epoch(
            &self.replicas,
            request,
        ));
    }
}

impl Serve<DescribeLogDirsRequest, Call<'_>, ()> for ReplicaManager {
    fn serve(&mut self, request: DescribeLogDirsRequest, call: Call<'_>) {
        call.reply(describe::log_dirs(&self.replicas, self.space, &request));
    }
}

impl Serve<AlterReplicaLogDirsRequest, Call<'_>, ()> for ReplicaManager {
    fn serve(&mut self, request: AlterReplicaLogDirsRequest, call: Call<'_>) {
        call.reply(describe::alter_log_dirs(&self.replicas, &request));
    }
}

impl Serve<DescribeProducersRequest, Call<'_>, ()> for ReplicaManager {
    fn serve(&mut self, request: DescribeProducersRequest, call: Call<'_>) {
        call.reply(describe::producers(&self.replicas, &request));
    }
}
