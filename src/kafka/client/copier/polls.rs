//! Waits for new records in any partition of a topic, with one long fetch for each leader.

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerId, Offset, TopicName};
use tabmq_protocol::Response;
use tabmq_protocol::messages::FetchRequest;
use tabmq_protocol::messages::fetch_request::{FetchPartition, FetchTopic};

use super::super::net::{Lane, Net, RETRY, Tag};
use super::super::{CallId, NetError, wire_topic};

/// Up to this version Fetch names topics; later versions use topic ids.
pub(super) const FETCH_VERSION_MAX: i16 = 12;
const WAIT: Duration = Duration::from_millis(1000);

/// The calls that wait for new records, and the fetches in flight for them.
#[derive(Debug, Default)]
pub(super) struct Polls {
    /// The fetch in flight at each leader. The first response ends a call. The other fetches then
    /// serve the next call.
    fetches: SortedMap<BrokerId, Tag>,
    calls: Vec<CallId>,
    ends_at: Instant,
}

impl Polls {
    /// Begins a call that waits for records at `offsets`, which has an offset for each partition.
    pub(crate) fn begin(
        &mut self,
        now: Instant,
        net: &mut Net,
        call: CallId,
        (topic, offsets): (&TopicName, &[Offset]),
        request_timeout: Duration,
    ) {
        self.calls.push(call);
        self.ends_at = now + WAIT;
        net.want_topic(now, topic);

        let mut by_leader: SortedMap<BrokerId, Vec<FetchPartition>> = SortedMap::new();
        for (partition, offset) in (0..).zip(offsets) {
            let Some(leader) = net.leader(topic, partition) else {
                self.ends_at = now + RETRY;
                net.refresh_soon(now);
                continue;
            };
            let asked = FetchPartition::default()
                .with_partition(partition)
                .with_fetch_offset(offset.0);
            by_leader
                .entry(leader)
                .or_default()
                .push(asked.with_partition_max_bytes(1));
        }

        for (leader, partitions) in by_leader {
            if self.fetches.contains_key(&leader) {
                continue;
            }
            let topic = FetchTopic::default()
                .with_topic(wire_topic(topic.as_str()))
                .with_partitions(partitions);
            let body = FetchRequest::default()
                .with_max_wait_ms(WAIT.as_millis() as i32)
                .with_min_bytes(1)
                .with_max_bytes(1)
                .with_isolation_level(1)
                .with_session_epoch(-1)
                .with_topics(vec![topic]);
            // This long fetch does not use `Lane::Fetch`, because reads would have to wait behind
            // it there.
            let tag = net.send(
                now,
                leader,
                Lane::Join,
                body.into(),
                FETCH_VERSION_MAX,
                request_timeout + WAIT,
            );
            self.fetches.insert(leader, tag);
        }
    }

    /// Returns false if this is the result of another request.
    pub(crate) fn on_result(
        &mut self,
        now: Instant,
        net: &mut Net,
        tag: Tag,
        result: &Result<Response, NetError>,
    ) -> bool {
        let Some(leader) = self
            .fetches
            .iter()
            .find(|(_, asked)| **asked == tag)
            .map(|(leader, _)| *leader)
        else {
            return false;
        };
        self.fetches.remove(&leader);

        let is_ok = matches!(result, Ok(Response::Fetch(body))
            if body.responses.iter().flat_map(|topic| &topic.partitions).all(|data| data.error_code == 0));
        if !is_ok {
            net.refresh_soon(now);
        }
        self.ends_at = self.ends_at.min(if is_ok { now } else { now + RETRY });
        true
    }

    /// The calls to answer now.
    pub(crate) fn finished(&mut self, now: Instant) -> Vec<CallId> {
        if self.ends_at <= now {
            self.end_all()
        } else {
            Vec::new()
        }
    }

    pub(crate) fn end_all(&mut self) -> Vec<CallId> {
        std::mem::take(&mut self.calls)
    }

    pub(crate) fn next_deadline(&self) -> Option<Instant> {
        (!self.calls.is_empty()).then_some(self.ends_at)
    }
}
