//! Puts batches into Produce requests.

use bytes::Bytes;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerId, TopicName};
use tabmq_protocol::ApiKey;
use tabmq_protocol::batch::sequence_after;
use tabmq_protocol::messages::ProduceRequest;
use tabmq_protocol::messages::produce_request::{PartitionProduceData, TopicProduceData};

use super::super::net::{Backoff, Lane};
use super::super::wire_topic;
use super::transaction::Transactions;
use super::{Place, Producer, Queue};

/// Up to this version Produce names topics; later versions use topic ids.
const PRODUCE_VERSION_MAX: i16 = 12;
/// The most bytes of batches in one request; a single larger batch is sent alone.
const REQUEST_BYTES_MAX: usize = 1024 * 1024;

impl Producer {
    pub(super) fn is_full(&self, queue: &Queue) -> bool {
        queue.batches.len() > 1
            || queue
                .batches
                .front()
                .is_some_and(|b| b.builder.size_in_bytes() >= self.options.batch_bytes)
    }

    /// Sends every batch that is ready.
    pub(super) fn dispatch(&mut self, now: Instant) {
        let mut ready: SortedMap<(BrokerId, i16), Vec<Place>> = SortedMap::new();
        let is_urgent = self.closing.is_some() || self.has_backlog || self.tried.lacked_room;
        for (place, queue) in &self.queues {
            let Some(front) = queue.batches.front() else {
                continue;
            };
            let leader = self.net.leader(&place.0, place.1);
            // A new leader gets the batch at once, without the pause after the previous leader's
            // failure.
            let term = leader.map(|leader| (leader, self.net.leader_epoch(&place.0, place.1)));
            let patient = queue.retry_at.is_some_and(|at| at > now) && term == queue.asked;
            if patient {
                self.net.refresh_soon(now);
            }
            let waits = queue.in_flight.is_some() || patient || self.recreated.contains(&place.0);
            let lingers = front.attempts == 0
                && !self.is_full(queue)
                && !is_urgent
                && front.created_at + self.options.linger > now;
            let numbered = self.options.idempotent && front.acks == -1;
            let nameless = numbered
                && (self.identity.is_none()
                    || self.reset && (front.producer.is_none() || front.refused));
            if waits || lingers || nameless {
                continue;
            }
            match leader {
                Some(_)
                    if self
                        .transactions
                        .as_ref()
                        .is_some_and(|txns| txns.lacks(place)) => {}
                Some(leader) => ready
                    .entry((leader, front.acks))
                    .or_default()
                    .push(place.clone()),
                None => {
                    if self
                        .net
                        .topic(&place.0)
                        .is_none_or(|topic| topic.error.is_some())
                    {
                        self.net.is_missing(&place.0);
                    }
                    self.net.refresh_soon(now);
                }
            }
        }
        for ((leader, acks), places) in ready {
            self.send_requests(now, leader, acks, places);
        }
    }

    fn send_requests(&mut self, now: Instant, leader: BrokerId, acks: i16, places: Vec<Place>) {
        let mut request: Vec<(Place, Bytes)> = Vec::new();
        let mut size = 0;
        let mut patience = Duration::ZERO;
        for place in places {
            let Some((bytes, deadline)) = self.seal(&place) else {
                continue;
            };
            if size + bytes.len() > REQUEST_BYTES_MAX && !request.is_empty() {
                self.send_request(now, leader, acks, std::mem::take(&mut request), patience);
                size = 0;
                patience = Duration::ZERO;
            }
            size += bytes.len();
            patience = patience.max(deadline.since(now));
            request.push((place, bytes));
        }
        if !request.is_empty() {
            self.send_request(now, leader, acks, request, patience);
        }
    }

    /// The bytes of the first batch. Its first attempt gives it a sequence number.
    fn seal(&mut self, place: &Place) -> Option<(Bytes, Instant)> {
        self.drop_abandoned(place, 0);
        let identity = self.identity.filter(|_| self.options.idempotent);
        let queue = self.queues.get_mut(place)?;
        let front = queue.batches.front_mut()?;
        if front.acks == -1
            && front.producer.is_none()
            && let Some((id, epoch)) = identity
        {
            let count = front.builder.record_count() as i32;
            front.builder.set_producer(id, epoch, queue.next_sequence);
            front.producer = Some((id, epoch, queue.next_sequence));
            queue.next_sequence = sequence_after(queue.next_sequence, count);
        }
        front.attempts += 1;
        queue.retry_at = None;
        if let Some(route) = self.routes.get_mut(&place.0) {
            route.spread.batch_done(self.options.partitioner, place.1);
        }
        Some(((self.build)(&front.builder), front.last_deadline))
    }

    fn send_request(
        &mut self,
        now: Instant,
        leader: BrokerId,
        acks: i16,
        batches: Vec<(Place, Bytes)>,
        patience: Duration,
    ) {
        let mut topics: SortedMap<TopicName, Vec<PartitionProduceData>> = SortedMap::new();
        let places: Vec<Place> = batches.iter().map(|(place, _)| place.clone()).collect();
        for ((topic, partition), bytes) in batches {
            let data = PartitionProduceData::default()
                .with_index(partition)
                .with_records(Some(bytes));
            topics.entry(topic).or_default().push(data);
        }
        let topics = topics.into_iter().map(|(topic, data)| {
            TopicProduceData::default()
                .with_name(wire_topic(topic.as_str()))
                .with_partition_data(data)
        });
        let patience = patience.min(self.options.client.request_timeout);
        let mut version_max = PRODUCE_VERSION_MAX;
        if let Some(transactions) = &mut self.transactions {
            transactions.sends();
            version_max = transactions.protocol().version_max(ApiKey::Produce);
        }
        let body = ProduceRequest::default()
            .with_transactional_id(self.transactions.as_ref().map(Transactions::id))
            .with_acks(acks)
            .with_timeout_ms(patience.as_millis() as i32)
            .with_topic_data(topics.collect());
        // The broker answers within its own timeout; this longer one is for a broker that does not
        // answer at all.
        let timeout = patience + Duration::from_millis(500);
        let tag = self.net.send(
            now,
            leader,
            Lane::Produce,
            body.into(),
            version_max,
            timeout,
        );
        for place in &places {
            if let Some(queue) = self.queues.get_mut(place) {
                queue.in_flight = Some(tag);
                let term = Some((leader, self.net.leader_epoch(&place.0, place.1)));
                if std::mem::replace(&mut queue.asked, term) != term {
                    queue.backoff = Backoff::default();
                }
            }
        }
        self.requests.insert(tag, places);
    }
}
