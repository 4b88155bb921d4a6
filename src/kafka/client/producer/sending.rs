//! Sends the batches that are ready in Produce requests, grouped by their partitions' leaders.

use bytes::Bytes;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerId, TopicName, TopicPartition};
use tabmq_protocol::ApiKey;
use tabmq_protocol::batch::sequence_after;
use tabmq_protocol::messages::ProduceRequest;
use tabmq_protocol::messages::produce_request::{PartitionProduceData, TopicProduceData};

use super::super::net::{Backoff, Lane};
use super::super::wire_topic;
use super::batch::BatchSequence;
use super::transaction::Transactions;
use super::{PartitionQueue, Producer};

/// Up to this version Produce names topics; later versions use topic ids.
const PRODUCE_VERSION_MAX: i16 = 12;
/// The most bytes of batches in one request; a single larger batch is sent alone.
const REQUEST_BYTES_MAX: usize = 1024 * 1024;

impl Producer {
    /// True if the queue's first batch has no reason to linger for more records.
    pub(super) fn is_full(&self, queue: &PartitionQueue) -> bool {
        queue.batches.len() > 1
            || queue
                .batches
                .front()
                .is_some_and(|batch| batch.builder.size_in_bytes() >= self.options.batch_bytes)
    }

    /// Sends every batch that is ready.
    pub(super) fn send_ready_batches(&mut self, now: Instant) {
        let mut ready: SortedMap<(BrokerId, i16), Vec<TopicPartition>> = SortedMap::new();
        let is_urgent =
            self.closing.is_some() || self.has_backlog || self.blocked_calls.lacked_room;
        for (tp, queue) in &self.queues {
            let Some(front) = queue.batches.front() else {
                continue;
            };

            let leader = self.net.leader(&tp.topic, tp.partition.0);
            // A new leader gets the batch at once, without the pause after the previous leader's
            // failure.
            let leadership =
                leader.map(|leader| (leader, self.net.leader_epoch(&tp.topic, tp.partition.0)));
            let is_backing_off =
                queue.retry_at.is_some_and(|at| at > now) && leadership == queue.last_leader;
            if is_backing_off {
                self.net.refresh_soon(now);
            }

            let waits =
                queue.in_flight.is_some() || is_backing_off || self.recreated.contains(&tp.topic);
            let lingers = front.attempts == 0
                && !self.is_full(queue)
                && !is_urgent
                && front.created_at + self.options.linger > now;
            let needs_sequence = self.options.idempotent && front.acks == -1;
            let lacks_producer_id = needs_sequence
                && (self.identity.is_none()
                    || self.needs_new_id && (front.producer.is_none() || front.refused));
            if waits || lingers || lacks_producer_id {
                continue;
            }

            match leader {
                Some(_)
                    if self
                        .transactions
                        .as_ref()
                        .is_some_and(|txns| txns.lacks(tp)) => {}
                Some(leader) => ready
                    .entry((leader, front.acks))
                    .or_default()
                    .push(tp.clone()),
                None => {
                    if self
                        .net
                        .topic(&tp.topic)
                        .is_none_or(|topic| topic.error.is_some())
                    {
                        self.net.is_missing(&tp.topic);
                    }
                    self.net.refresh_soon(now);
                }
            }
        }

        for ((leader, acks), partitions) in ready {
            self.send_requests(now, leader, acks, partitions);
        }
    }

    /// Sends the first batch of each partition to one leader, in as few requests as
    /// `REQUEST_BYTES_MAX` allows.
    fn send_requests(
        &mut self,
        now: Instant,
        leader: BrokerId,
        acks: i16,
        partitions: Vec<TopicPartition>,
    ) {
        let mut request: Vec<(TopicPartition, Bytes)> = Vec::new();
        let mut size = 0;
        let mut broker_timeout = Duration::ZERO;
        for tp in partitions {
            let Some((bytes, deadline)) = self.seal(&tp) else {
                continue;
            };

            if size + bytes.len() > REQUEST_BYTES_MAX && !request.is_empty() {
                self.send_request(
                    now,
                    leader,
                    acks,
                    std::mem::take(&mut request),
                    broker_timeout,
                );
                size = 0;
                broker_timeout = Duration::ZERO;
            }
            size += bytes.len();
            broker_timeout = broker_timeout.max(deadline.since(now));
            request.push((tp, bytes));
        }

        if !request.is_empty() {
            self.send_request(now, leader, acks, request, broker_timeout);
        }
    }

    /// Encodes a partition's first batch for an attempt, and returns it with the last deadline of
    /// its calls. An idempotent producer gives the batch a sequence number at its first attempt.
    fn seal(&mut self, tp: &TopicPartition) -> Option<(Bytes, Instant)> {
        self.drop_abandoned(tp, 0);
        let identity = self.identity.filter(|_| self.options.idempotent);
        let queue = self.queues.get_mut(tp)?;
        let front = queue.batches.front_mut()?;

        if front.acks == -1
            && front.producer.is_none()
            && let Some((id, epoch)) = identity
        {
            let count = front.builder.record_count() as i32;
            front.builder.set_producer(id, epoch, queue.next_sequence);
            front.producer = Some(BatchSequence {
                producer_id: id,
                epoch,
                base_sequence: queue.next_sequence,
            });
            queue.next_sequence = sequence_after(queue.next_sequence, count);
        }

        front.attempts += 1;
        queue.retry_at = None;
        if let Some(route) = self.routes.get_mut(&tp.topic) {
            route
                .keyless
                .on_batch_sent(self.options.partitioner, tp.partition.0);
        }
        Some(((self.build)(&front.builder), front.last_deadline))
    }

    fn send_request(
        &mut self,
        now: Instant,
        leader: BrokerId,
        acks: i16,
        batches: Vec<(TopicPartition, Bytes)>,
        broker_timeout: Duration,
    ) {
        let mut topics: SortedMap<TopicName, Vec<PartitionProduceData>> = SortedMap::new();
        let partitions: Vec<TopicPartition> = batches.iter().map(|(tp, _)| tp.clone()).collect();
        for (tp, bytes) in batches {
            let data = PartitionProduceData::default()
                .with_index(tp.partition.0)
                .with_records(Some(bytes));
            topics.entry(tp.topic).or_default().push(data);
        }
        let topics = topics.into_iter().map(|(topic, data)| {
            TopicProduceData::default()
                .with_name(wire_topic(topic.as_str()))
                .with_partition_data(data)
        });

        let broker_timeout = broker_timeout.min(self.options.client.request_timeout);
        let mut version_max = PRODUCE_VERSION_MAX;
        if let Some(transactions) = &mut self.transactions {
            transactions.sends();
            version_max = transactions.protocol().version_max(ApiKey::Produce);
        }
        let body = ProduceRequest::default()
            .with_transactional_id(self.transactions.as_ref().map(Transactions::id))
            .with_acks(acks)
            .with_timeout_ms(broker_timeout.as_millis() as i32)
            .with_topic_data(topics.collect());

        // The broker answers within its own timeout; this longer one is for a broker that does not
        // answer at all.
        let timeout = broker_timeout + Duration::from_millis(500);
        let tag = self.net.send(
            now,
            leader,
            Lane::Produce,
            body.into(),
            version_max,
            timeout,
        );

        for tp in &partitions {
            if let Some(queue) = self.queues.get_mut(tp) {
                queue.in_flight = Some(tag);
                let leadership = Some((leader, self.net.leader_epoch(&tp.topic, tp.partition.0)));
                if std::mem::replace(&mut queue.last_leader, leadership) != leadership {
                    queue.backoff = Backoff::default();
                }
            }
        }
        self.requests.insert(tag, partitions);
    }
}
